/* Descriptors of processes. Each holds an ID, which no other process gets before the next boot. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/proc/proc.h"

struct pidfd {
    struct file file;
    struct pidfd *next; /* of its computer */
    int id;
};

static uint32_t pidfd_ready(struct file *file, const struct thread *thread)
{
    const struct process *const process = process_find(thread, ((struct pidfd *)file)->id);

    return process == NULL || process->threads == NULL ? POLLIN : 0;
}

static void pidfd_release(struct file *file)
{
    struct pidfd **link = &file->computer->pidfds;

    while (&(*link)->file != file)
        link = &(*link)->next;
    *link = (*link)->next;
}

static const struct file_kind pidfd_kind = {
    .name = "pidfd", .ready = pidfd_ready, .release = pidfd_release};

int pidfd_add(struct process *holder, int id, int flags)
{
    struct computer *const computer = holder->computer;
    struct pidfd *const pidfd = file_create(computer, &pidfd_kind, sizeof *pidfd, O_RDWR | flags);

    octo_assert(id > 0);
    pidfd->id = id;
    pidfd->next = computer->pidfds;
    computer->pidfds = pidfd;
    return descriptor_add(holder, &pidfd->file, O_CLOEXEC);
}

int pidfd_process(const struct file *file)
{
    return file != NULL && file->kind == &pidfd_kind ? ((const struct pidfd *)file)->id : -EBADF;
}

void pidfds_notify(const struct process *process)
{
    for (struct pidfd *pidfd = process->computer->pidfds; pidfd != NULL; pidfd = pidfd->next) {
        if (pidfd->id == process->id)
            file_changed(&pidfd->file, POLLIN);
    }
}

int64_t call_pidfd_open(struct thread *thread, int id, int flags)
{
    if (id <= 0 || (flags & ~O_NONBLOCK) != 0)
        return -EINVAL;
    if (process_find(thread, id) != NULL)
        return pidfd_add(thread->process, id, flags);
    return thread_find(thread->computer, id) != NULL ? -EINVAL : -ESRCH;
}

int64_t call_pidfd_send_signal(struct thread *thread, int descriptor, int signal, guest_ptr about,
                               uint32_t flags)
{
    const struct file *const file = descriptor_usable(thread->process, descriptor);
    const struct inode *const folder = file != NULL ? file->inode : NULL; /* may be /proc/PID */
    const int id =
        folder != NULL && folder->proc.entry == &proc_process_entry && folder->proc.thread == 0
            ? folder->proc.process
            : pidfd_process(file);

    if (flags != 0)
        return -EINVAL;
    if (id < 0)
        return id;
    return about != 0 ? call_rt_sigqueueinfo(thread, id, signal, about)
                      : call_kill(thread, id, signal);
}

/* Open files, the descriptors that refer to them, and the calls that apply to every kind. */
#include "sim/programs/linux/calls.h"

#include <linux/close_range.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

#define STATUS_FLAGS \
    (O_ASYNC | O_APPEND | O_NONBLOCK | O_DIRECT | O_NOATIME) /* F_SETFL changes these. */
#define OPENING_FLAGS (O_CLOEXEC | O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC)

void *file_create(struct computer *computer, const struct file_kind *kind, size_t size, int flags)
{
    struct file *const file = model_alloc(computer->model, size);

    *file = (struct file){.kind = kind, .computer = computer, .flags = flags & ~OPENING_FLAGS};
    return file;
}

void file_release(struct file *file)
{
    struct linux_model *const model = file->computer->model;

    octo_assert(file->references > 0);
    if (--file->references > 0)
        return;
    epoll_forget(file);
    locks_drop(file, file);
    if (file->kind->release != NULL)
        file->kind->release(file);
    model_free(model, file);
}

void file_changed(struct file *file, uint32_t events)
{
    file->edges_in += (events & POLLIN) != 0;
    file->edges_out += (events & POLLOUT) != 0;
    computer_wake(file->computer, file);
    if ((file->flags & O_ASYNC) == 0)
        return;
    for (struct process *process = file->computer->processes; process != NULL;
         process = process->next) {
        const siginfo_t info = signal_info(SIGIO, SI_KERNEL, 0);
        /* Without a handler, the signal would close files that the caller is using. */
        if (process->id == file->owner && process->actions[SIGIO].handler != (uintptr_t)SIG_DFL)
            signal_process(process, &info);
    }
}

uint32_t file_ready(struct file *file, const struct thread *thread)
{
    const uint32_t ready =
        file->kind->ready != NULL ? file->kind->ready(file, thread) : POLLIN | POLLOUT;

    return ready | ((ready & POLLIN) != 0 ? POLLRDNORM : 0u) |
           ((ready & POLLOUT) != 0 ? POLLWRNORM : 0u);
}

/* ---- The table ------------------------------------------------------------------------------- */

struct file *descriptor_file(const struct process *process, uint64_t descriptor)
{
    return (uint32_t)descriptor < process->descriptor_count
               ? process->descriptors[(uint32_t)descriptor].file
               : NULL;
}

struct file *call_file(struct thread *thread, uint64_t descriptor)
{
    if (thread->file == NULL &&
        (thread->file = descriptor_file(thread->process, descriptor)) != NULL)
        thread->file->references++;
    return thread->file;
}

static void descriptor_close(struct process *process, uint32_t descriptor)
{
    struct file *const file = descriptor_file(process, descriptor);

    if (file == NULL)
        return;
    process->descriptors[descriptor].file = NULL;
    locks_drop(file, process);
    file_release(file);
}

static void descriptor_set(struct process *process, uint32_t descriptor, struct file *file,
                           bool closes_on_exec)
{
    struct linux_model *const model = process->computer->model;

    if (descriptor >= process->descriptor_count) {
        const uint32_t count = (uint32_t)octo_align_up(descriptor + 1, 64);
        struct descriptor *const table = model_alloc(model, count * sizeof *table);
        if (process->descriptors != NULL)
            memcpy(table, process->descriptors, process->descriptor_count * sizeof *table);
        model_free(model, process->descriptors);
        process->descriptors = table;
        process->descriptor_count = count;
    }
    file->references++;
    descriptor_close(process, descriptor);
    process->descriptors[descriptor] = (struct descriptor){file, closes_on_exec};
}

static int descriptor_add_from(struct process *process, uint32_t descriptor, struct file *file,
                               bool closes_on_exec)
{
    while (descriptor_file(process, descriptor) != NULL)
        descriptor++;
    if (descriptor >= process->limits[RLIMIT_NOFILE].rlim_cur) {
        file->references++;
        file_release(file);
        return -EMFILE;
    }
    descriptor_set(process, descriptor, file, closes_on_exec);
    return (int)descriptor;
}

int descriptor_add(struct process *process, struct file *file, int flags)
{
    return descriptor_add_from(process, 0, file, (flags & O_CLOEXEC) != 0);
}

int descriptors_pair(struct thread *thread, struct file *const files[2], int flags,
                     uint64_t address)
{
    int pair[2];

    pair[0] = descriptor_add(thread->process, files[0], flags);
    pair[1] = descriptor_add(thread->process, files[1], flags);
    const int error = pair[1] < 0 ? pair[1] : guest_write(thread, address, pair, sizeof pair);
    for (uint32_t i = 0; i < 2 && error != 0; i++)
        descriptor_close(thread->process, (uint32_t)pair[i]);
    return error;
}

void descriptors_copy(struct process *to, const struct process *from)
{
    for (uint32_t i = from->descriptor_count; i-- > 0;) {
        if (from->descriptors[i].file != NULL)
            descriptor_set(to, i, from->descriptors[i].file, from->descriptors[i].closes_on_exec);
    }
}

void descriptors_close(struct process *process, bool exec)
{
    for (uint32_t i = 0; i < process->descriptor_count; i++) {
        if (!exec || process->descriptors[i].closes_on_exec)
            descriptor_close(process, i);
    }
    if (exec)
        return;
    model_free(process->computer->model, process->descriptors);
    process->descriptor_count = 0;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

int64_t call_close(struct thread *thread, const uint64_t *arg)
{
    if (thread->retry)
        return socket_linger(thread);
    if (descriptor_file(thread->process, arg[0]) == NULL)
        return -EBADF;
    const bool lingers = socket_lingers(descriptor_file(thread->process, arg[0])) &&
                         call_file(thread, arg[0]) != NULL;
    descriptor_close(thread->process, (uint32_t)arg[0]);
    return lingers ? socket_linger(thread) : 0;
}

int64_t call_close_range(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = thread->process;

    if ((uint32_t)arg[0] > (uint32_t)arg[1])
        return -EINVAL;
    for (uint32_t i = (uint32_t)arg[0]; i <= (uint32_t)arg[1] && i < process->descriptor_count;
         i++) {
        if ((arg[2] & CLOSE_RANGE_CLOEXEC) != 0)
            process->descriptors[i].closes_on_exec = true;
        else
            descriptor_close(process, i);
    }
    return 0;
}

int64_t call_dup(struct thread *thread, const uint64_t *arg)
{
    struct file *const file = descriptor_file(thread->process, arg[0]);

    return file == NULL ? -EBADF : descriptor_add(thread->process, file, 0);
}

int64_t call_dup3(struct thread *thread, const uint64_t *arg)
{
    struct file *const file = descriptor_file(thread->process, arg[0]);
    const uint32_t to = (uint32_t)arg[1];

    if ((uint32_t)arg[0] == to || ((int)arg[2] & ~O_CLOEXEC) != 0)
        return -EINVAL;
    if (file == NULL || to >= thread->process->limits[RLIMIT_NOFILE].rlim_cur)
        return -EBADF;
    descriptor_set(thread->process, to, file, (int)arg[2] != 0);
    return to;
}

int64_t call_dup2(struct thread *thread, const uint64_t *arg)
{
    if ((int)arg[0] == (int)arg[1])
        return descriptor_file(thread->process, arg[0]) != NULL ? (int)arg[0] : -EBADF;
    return call_dup3(thread, (const uint64_t[]){arg[0], arg[1], 0});
}

static int64_t flags_set(struct file *file, int flags)
{
    file->flags = (file->flags & ~STATUS_FLAGS) | (flags & STATUS_FLAGS);
    return 0;
}

int64_t call_fcntl(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = thread->process;
    struct file *const file = call_file(thread, arg[0]);
    const int command = (int)arg[1];

    if (file == NULL)
        return -EBADF;
    switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
        if ((uint32_t)arg[2] >= process->limits[RLIMIT_NOFILE].rlim_cur)
            return -EINVAL;
        return descriptor_add_from(process, (uint32_t)arg[2], file, command == F_DUPFD_CLOEXEC);
    case F_GETFD:
        return process->descriptors[(uint32_t)arg[0]].closes_on_exec;
    case F_SETFD:
        process->descriptors[(uint32_t)arg[0]].closes_on_exec = (arg[2] & FD_CLOEXEC) != 0;
        return 0;
    case F_GETFL:
        return file->flags;
    case F_SETFL:
        return flags_set(file, (int)arg[2]);
    case F_GETLK:
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_GETLK:
    case F_OFD_SETLK:
    case F_OFD_SETLKW:
        return locks_control(thread, file, command, arg[2]);
    case F_GETPIPE_SZ:
    case F_SETPIPE_SZ:
        return pipe_capacity(file, command == F_SETPIPE_SZ ? (uint32_t)arg[2] : 0);
    case F_GETOWN:
        return file->owner;
    case F_SETOWN:
        file->owner = (int)arg[2];
        return file->owner < 0
                   ? model_undecided(thread,
                                     "asks for SIGIO for a process group, which is not simulated")
                   : 0;
    case F_GET_SEALS:
    case F_ADD_SEALS:
        return -EINVAL;
    case F_SET_RW_HINT:
        return 0;
    default:
        return model_undecided(thread, "calls fcntl with the command %d, which is not simulated",
                               command);
    }
}

static int64_t unread_write(struct thread *thread, const struct file *file, uint64_t address)
{
    if (file->kind->unread == NULL)
        return -ENOTTY;
    return guest_write(thread, address,
                       &(int){(int)octo_min_u64(file->kind->unread(file), INT32_MAX)}, sizeof(int));
}

/* A request that a kind of file does not know fails with ENOTTY, as on Linux. */
int64_t call_ioctl(struct thread *thread, const uint64_t *arg)
{
    struct file *const file = descriptor_file(thread->process, arg[0]);
    const uint32_t request = (uint32_t)arg[1];
    int on;

    if (file == NULL)
        return -EBADF;
    switch (request) {
    case FIOCLEX:
    case FIONCLEX:
        thread->process->descriptors[(uint32_t)arg[0]].closes_on_exec = request == FIOCLEX;
        return 0;
    case FIONBIO:
    case FIOASYNC:
        if (guest_read(thread, arg[2], &on, sizeof on) != 0)
            return -EFAULT;
        const int flag = request == FIONBIO ? O_NONBLOCK : O_ASYNC;
        return flags_set(file, on != 0 ? file->flags | flag : file->flags & ~flag);
    case FIONREAD:
        return unread_write(thread, file, arg[2]);
    case FICLONE:
    case FICLONERANGE:
        return -EOPNOTSUPP;
    default:
        if (file->kind == &terminal_kind)
            return terminal_control(thread, request, arg[2]);
        return file->kind->type == S_IFSOCK ? socket_control(thread, file, request, arg[2])
                                            : -ENOTTY;
    }
}

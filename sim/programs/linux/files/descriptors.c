/* Open files, and the descriptors that refer to them. */
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/files/files.h"

#include <linux/close_range.h>

#define TABLE_LEAST   64u
#define OPENING_FLAGS (O_CLOEXEC | O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC)

void *file_create(struct computer *computer, const struct file_kind *kind, size_t size, int flags)
{
    struct file *const file = model_alloc(computer->model, size);

    *file = (struct file){.kind = kind,
                          .computer = computer,
                          .flags = flags & ~OPENING_FLAGS,
                          .number = ++computer->model->file_numbers};
    return file;
}

void file_release(struct file *file)
{
    struct linux_model *const model = file->computer->model;

    octo_assert(file->references > 0);
    if (--file->references > 0)
        return;
    epoll_forget(file);
    octo_assert(file->watches == NULL);
    file->flags &= ~O_ASYNC;
    locks_drop(file, file);
    if (file->kind->release != NULL)
        file->kind->release(file);
    if (file->inode != NULL && file->kind != &path_kind)
        notify_use(file->computer, file->inode,
                   file_allows(file, true) ? IN_CLOSE_WRITE : IN_CLOSE_NOWRITE);
    if (file->inode != NULL)
        notify_release(file->computer, file->inode);
    model_free(model, file);
}

/* Linux signals space for output only after a write has found none, which the model does not
 * track. Such a signal must therefore not end a process that has no handler. */
static void owner_signal(const struct file *file, uint32_t events)
{
    const struct f_owner_ex owner = file->async.owner;
    const bool input = (events & POLLIN) != 0;
    siginfo_t info = signal_info(SIGIO, SI_KERNEL, 0);
    struct thread *const thread =
        owner.type == F_OWNER_TID ? thread_find(file->computer, owner.pid) : NULL;

    if (file->async.signal != 0) {
        info = signal_info(file->async.signal, input ? POLL_IN : POLL_OUT, 0);
        info.si_band = input ? POLLIN | POLLRDNORM : POLLOUT | POLLWRNORM | POLLWRBAND;
        info.si_fd = file->async.descriptor;
    }
    for (struct process *process = file->computer->processes; process != NULL;
         process = process->next) {
        const bool owns = (owner.type == F_OWNER_PID && process->id == owner.pid) ||
                          (owner.type == F_OWNER_PGRP && process->group == owner.pid) ||
                          (thread != NULL && thread->process == process);
        if (owns && (input || process->actions[info.si_signo].handler != (uintptr_t)SIG_DFL))
            signal_post(process, thread, &info);
    }
}

void file_changed(struct file *file, uint32_t events)
{
    file->edges_in += (events & POLLIN) != 0;
    file->edges_out += (events & POLLOUT) != 0;
    computer_wake(file->computer, file);
    if ((file->flags & O_ASYNC) != 0 && events != 0)
        owner_signal(file, events);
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
    process->first_free = (uint32_t)octo_min_u64(process->first_free, descriptor);
    locks_drop(file, process);
    file_release(file);
}

static void descriptor_set(struct process *process, uint32_t descriptor, struct file *file,
                           bool closes_on_exec)
{
    struct linux_model *const model = process->computer->model;

    octo_assert(descriptor < DESCRIPTORS_MAX);
    if (descriptor >= process->descriptor_count) {
        uint32_t count = TABLE_LEAST;
        while (count <= descriptor)
            count *= 2;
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

int descriptor_add_from(struct process *process, uint32_t lowest, struct file *file,
                        bool closes_on_exec)
{
    while (descriptor_file(process, process->first_free) != NULL)
        process->first_free++;
    uint32_t descriptor = (uint32_t)octo_max_u64(lowest, process->first_free);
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

bool descriptors_exhausted(const struct process *process)
{
    for (uint64_t descriptor = process->limits[RLIMIT_NOFILE].rlim_cur; descriptor-- > 0;) {
        if (descriptor_file(process, descriptor) == NULL)
            return false;
    }
    return true;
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
    process->descriptors = NULL;
    process->descriptor_count = 0;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

int64_t call_close(struct thread *thread, uint32_t descriptor)
{
    if (thread->retry)
        return socket_linger(thread);
    if (descriptor_file(thread->process, descriptor) == NULL)
        return -EBADF;
    socket_before_close(descriptor_file(thread->process, descriptor));
    if (descriptor_file(thread->process, descriptor)->references == 1)
        socket_step_trace(descriptor_file(thread->process, descriptor), "closes its connection to");
    const bool lingers = socket_lingers(descriptor_file(thread->process, descriptor)) &&
                         call_file(thread, descriptor) != NULL;
    descriptor_close(thread->process, descriptor);
    return lingers ? socket_linger(thread) : 0;
}

int64_t call_close_range(struct thread *thread, uint32_t first, uint32_t last, uint32_t flags)
{
    struct process *const process = thread->process;

    if (first > last || (flags & ~(CLOSE_RANGE_CLOEXEC | CLOSE_RANGE_UNSHARE)) != 0)
        return -EINVAL;
    if ((flags & CLOSE_RANGE_UNSHARE) != 0 && process->threads->next != NULL)
        return model_refuse(thread, EINVAL, "CLOSE_RANGE_UNSHARE");
    for (uint32_t i = first; i <= last && i < process->descriptor_count; i++) {
        if ((flags & CLOSE_RANGE_CLOEXEC) != 0)
            process->descriptors[i].closes_on_exec = true;
        else
            descriptor_close(process, i);
    }
    return 0;
}

int64_t call_dup(struct thread *thread, uint32_t descriptor)
{
    struct file *const file = descriptor_file(thread->process, descriptor);

    return file == NULL ? -EBADF : descriptor_add(thread->process, file, 0);
}

int64_t call_dup3(struct thread *thread, uint32_t from, uint32_t to, int flags)
{
    struct file *const file = descriptor_file(thread->process, from);

    if (from == to || (flags & ~O_CLOEXEC) != 0)
        return -EINVAL;
    if (file == NULL || to >= thread->process->limits[RLIMIT_NOFILE].rlim_cur)
        return -EBADF;
    descriptor_set(thread->process, to, file, flags != 0);
    return to;
}

int64_t call_dup2(struct thread *thread, uint32_t from, uint32_t to)
{
    if (from == to)
        return descriptor_file(thread->process, from) != NULL ? (int64_t)from : -EBADF;
    return call_dup3(thread, from, to, 0);
}

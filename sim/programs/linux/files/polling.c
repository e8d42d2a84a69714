/* Readiness: epoll, poll and select. */
#include "sim/programs/linux/calls.h"

#include <sys/epoll.h>

#define ALWAYS_REPORTED (POLLERR | POLLHUP)
#define WANTS_INPUT     (EPOLLIN | EPOLLRDNORM | EPOLLRDHUP | EPOLLPRI)
#define MAY_BE_EXCLUSIVE \
    (EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET | EPOLLEXCLUSIVE)
#define NESTING_MAX 4u

static uint64_t milliseconds(int timeout)
{
    return timeout < 0 ? OCTO_NEVER : (uint32_t)timeout * OCTO_MS;
}

/* A call that does not wait is not interrupted either. */
static int64_t readiness_wait(struct thread *thread, enum wait wait, uint64_t ns)
{
    thread_timeout(thread, ns);
    thread->found_nothing = !thread->retry && ns == 0;
    return thread->found_nothing && !thread->restores_mask
               ? 0
               : thread_wait(thread, wait, INTERRUPT_FAILS, 0);
}

/* ---- epoll ----------------------------------------------------------------------------------- */

struct watch {
    struct watch *next, **link; /* in its set */
    struct watch *next_of_file;
    struct epoll *set;
    struct file *file; /* without a reference */
    uint32_t descriptor;
    struct epoll_event event;
    bool disabled, fresh;         /* after a one-shot event; not reported since it was set */
    uint64_t edges_in, edges_out; /* when it was last reported */
};

struct epoll {
    struct file file;
    struct watch *watches, **end;
};

static const struct file_kind epoll_kind;

static uint32_t watch_events(const struct watch *watch, const struct thread *thread)
{
    struct file *const file = watch->file;
    const uint32_t wanted = watch->event.events;

    if (watch->disabled)
        return 0;
    const uint32_t ready = file_ready(file, thread) & (wanted | ALWAYS_REPORTED);
    const bool closed = (ready & ALWAYS_REPORTED) != 0;
    const bool edge =
        watch->fresh || file->kind == &epoll_kind ||
        (watch->edges_in != file->edges_in && (closed || (wanted & WANTS_INPUT) != 0)) ||
        (watch->edges_out != file->edges_out && (closed || (wanted & EPOLLOUT) != 0));
    return (wanted & EPOLLET) == 0 || edge ? ready : 0;
}

bool epoll_is_ready(struct file *file, const struct thread *thread)
{
    for (const struct watch *watch = file->kind == &epoll_kind ? ((struct epoll *)file)->watches
                                                               : NULL;
         watch != NULL; watch = watch->next) {
        if (watch_events(watch, thread) != 0)
            return true;
    }
    return false;
}

static uint32_t epoll_ready(struct file *file, const struct thread *thread)
{
    return epoll_is_ready(file, thread) ? POLLIN : 0;
}

static void watch_append(struct watch *watch)
{
    watch->next = NULL;
    watch->link = watch->set->end;
    *watch->link = watch;
    watch->set->end = &watch->next;
}

static void watch_unlink(struct watch *watch)
{
    *watch->link = watch->next;
    *(watch->next != NULL ? &watch->next->link : &watch->set->end) = watch->link;
}

static void watch_remove(struct watch *watch)
{
    struct watch **link = &watch->file->watches;

    while (*link != watch)
        link = &(*link)->next_of_file;
    *link = watch->next_of_file;
    watch_unlink(watch);
    model_free(watch->file->computer->model, watch);
}

static void epoll_release(struct file *file)
{
    const struct epoll *const epoll = (struct epoll *)file;

    while (epoll->watches != NULL)
        watch_remove(epoll->watches);
}

static const struct file_kind epoll_kind = {
    .name = "epoll", .ready = epoll_ready, .release = epoll_release};

void epoll_forget(struct file *file)
{
    while (file->watches != NULL)
        watch_remove(file->watches);
}

int64_t call_epoll_create1(struct thread *thread, int flags)
{
    if ((flags & ~EPOLL_CLOEXEC) != 0)
        return -EINVAL;
    struct epoll *const epoll = file_create(thread->computer, &epoll_kind, sizeof *epoll, O_RDWR);
    epoll->end = &epoll->watches;
    return descriptor_add(thread->process, &epoll->file, flags);
}

int64_t call_epoll_create(struct thread *thread, int size)
{
    return size <= 0 ? -EINVAL : call_epoll_create1(thread, 0);
}

static bool would_loop(const struct file *added, const struct file *set, uint32_t depth)
{
    for (const struct watch *watch =
             added->kind == &epoll_kind ? ((const struct epoll *)added)->watches : NULL;
         watch != NULL; watch = watch->next) {
        if (watch->file == set || depth == NESTING_MAX || would_loop(watch->file, set, depth + 1))
            return true;
    }
    return false;
}

/* An exclusive watch may wake more than one waiter, and here it wakes all. */
static int watch_check(const struct file *set, const struct file *file, int operation,
                       uint32_t events)
{
    if (set == NULL || file == NULL || set->kind == &path_kind || file->kind == &path_kind)
        return -EBADF;
    if (file->kind->ready == NULL)
        return -EPERM;
    if (set->kind != &epoll_kind || set == file || operation < EPOLL_CTL_ADD ||
        operation > EPOLL_CTL_MOD)
        return -EINVAL;
    if ((events & EPOLLEXCLUSIVE) != 0 &&
        (operation == EPOLL_CTL_MOD || file->kind == &epoll_kind ||
         (events & ~(uint32_t)MAY_BE_EXCLUSIVE) != 0))
        return -EINVAL;
    return operation == EPOLL_CTL_ADD && would_loop(file, set, 0) ? -ELOOP : 0;
}

int64_t call_epoll_ctl(struct thread *thread, uint32_t epoll, int operation, uint32_t descriptor,
                       guest_ptr wanted)
{
    struct file *const set = descriptor_file(thread->process, epoll);
    struct file *const file = descriptor_file(thread->process, descriptor);
    struct epoll_event event = {0};

    if (operation != EPOLL_CTL_DEL && guest_read(thread, wanted, &event, sizeof event) != 0)
        return -EFAULT;
    const int error = watch_check(set, file, operation, event.events);
    if (error != 0)
        return error;
    struct watch *watch = file->watches;
    while (watch != NULL && (&watch->set->file != set || watch->descriptor != descriptor))
        watch = watch->next_of_file;
    if (watch != NULL && operation == EPOLL_CTL_ADD)
        return -EEXIST;
    if (watch == NULL && operation != EPOLL_CTL_ADD)
        return -ENOENT;
    if (operation == EPOLL_CTL_DEL) {
        watch_remove(watch);
        return 0;
    }
    if (watch == NULL) {
        watch = model_alloc(model_of(thread), sizeof *watch);
        *watch = (struct watch){.next_of_file = file->watches,
                                .set = (struct epoll *)set,
                                .file = file,
                                .descriptor = descriptor};
        watch_append(file->watches = watch);
    } else if ((watch->event.events & EPOLLEXCLUSIVE) != 0) {
        return -EINVAL;
    }
    watch->event = event;
    watch->disabled = false;
    watch->fresh = true;
    if (watch_events(watch, thread) != 0)
        computer_wake(thread->computer, file);
    return 0;
}

/* Those that were reported move to the end, so that no watch starves. */
static int epoll_collect(struct epoll *epoll, const struct thread *thread,
                         struct byte_string *events, int most)
{
    const struct watch *first_reported = NULL;
    int count = 0;

    for (struct watch *watch = epoll->watches, *next;
         watch != NULL && watch != first_reported && count < most; watch = next) {
        const uint32_t ready = watch_events(watch, thread);
        next = watch->next;
        if (ready == 0)
            continue;
        first_reported = count == 0 ? watch : first_reported;
        string_append(model_of(thread), events, &(struct epoll_event){ready, watch->event.data},
                      sizeof(struct epoll_event));
        count++;
        watch->disabled = (watch->event.events & EPOLLONESHOT) != 0;
        watch->fresh = false;
        watch->edges_in = watch->file->edges_in;
        watch->edges_out = watch->file->edges_out;
        watch_unlink(watch);
        watch_append(watch);
    }
    return count;
}

/* Unlike poll and select, this fails if the process is stopped and continued. */
static int64_t epoll_await(struct thread *thread, uint32_t epoll, guest_ptr events, int most,
                           uint64_t ns)
{
    struct byte_string ready = {0};
    struct file *const set = call_file(thread, epoll);

    if (set == NULL)
        return -EBADF;
    if (set->kind != &epoll_kind || most <= 0 || most > INT32_MAX / (int)sizeof(struct epoll_event))
        return -EINVAL;
    if (thread->continued)
        return -EINTR;
    const int count = epoll_collect((struct epoll *)set, thread, &ready, most);
    if (count == 0)
        return readiness_wait(thread, WAIT_FILE, ns);
    const int error = guest_write(thread, events, ready.bytes, ready.size);
    model_free(model_of(thread), ready.bytes);
    return error != 0 ? error : count;
}

int64_t call_epoll_wait(struct thread *thread, uint32_t epoll, guest_ptr events, int most,
                        int timeout)
{
    return epoll_await(thread, epoll, events, most, milliseconds(timeout));
}

int64_t call_epoll_pwait(struct thread *thread, uint32_t epoll, guest_ptr events, int most,
                         int timeout, guest_ptr mask, size_t set_size)
{
    const int error = signals_mask_call(thread, mask, set_size);

    return error != 0 ? error : call_epoll_wait(thread, epoll, events, most, timeout);
}

/* Reads the timeout of a call, and sets its signal mask. Both matter only at its first attempt. */
static int waiting_prepare(struct thread *thread, guest_ptr timeout, guest_ptr mask,
                           size_t set_size, uint64_t *ns)
{
    *ns = 0;
    const int error = thread->retry ? 0 : guest_time(thread, timeout, 1, ns);
    return error != 0 ? error : signals_mask_call(thread, mask, set_size);
}

int64_t call_epoll_pwait2(struct thread *thread, uint32_t epoll, guest_ptr events, int most,
                          guest_ptr timeout, guest_ptr mask, size_t set_size)
{
    uint64_t ns;
    const int error = waiting_prepare(thread, timeout, mask, set_size, &ns);

    return error != 0 ? error : epoll_await(thread, epoll, events, most, ns);
}

/* ---- poll and select ------------------------------------------------------------------------- */

/* Returns the POLL bits of a descriptor. */
static uint32_t descriptor_ready(const struct thread *thread, uint32_t descriptor)
{
    struct file *const file = descriptor_file(thread->process, descriptor);

    return file == NULL || file->kind == &path_kind ? POLLNVAL : file_ready(file, thread);
}

static int64_t poll_await(struct thread *thread, guest_ptr polled, uint32_t count, uint64_t ns)
{
    struct linux_model *const model = model_of(thread);
    struct pollfd *entries = (struct pollfd *)(void *)model->scratch;
    const size_t size = count * sizeof *entries;
    int64_t result = 0;

    if (count > thread->process->limits[RLIMIT_NOFILE].rlim_cur)
        return -EINVAL;
    if (size > SCRATCH_BYTES)
        model_free(model, entries = model_alloc(model, size));
    if (guest_read(thread, polled, entries, size) != 0)
        return -EFAULT;
    for (struct pollfd *entry = entries; entry < entries + count; entry++) {
        const uint32_t wanted = (uint16_t)entry->events | ALWAYS_REPORTED | POLLNVAL;
        entry->revents =
            (short)(entry->fd < 0 ? 0 : descriptor_ready(thread, (uint32_t)entry->fd) & wanted);
        result += entry->revents != 0;
    }
    if (result == 0 && (result = readiness_wait(thread, WAIT_COMPUTER, ns)) == CALL_WAITS)
        return result;
    return guest_write(thread, polled, entries, size) != 0 ? -EFAULT : result;
}

/* The three sets are for reading, writing and exceptions. */
static int64_t select_await(struct thread *thread, int limit, const guest_ptr addresses[3],
                            uint64_t ns)
{
    static const uint32_t wanted[3] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};
    uint64_t sets[3][DESCRIPTORS_MAX / 64];
    const uint32_t count = (uint32_t)octo_min_u64(
        (uint32_t)limit, octo_max_u64(thread->process->descriptor_count, 1024));
    const size_t bytes = octo_align_up(count, 64) / 8;
    int64_t result = 0;

    octo_assert(bytes <= sizeof sets[0]);
    if (limit < 0)
        return -EINVAL;
    for (uint32_t set = 0; set < 3; set++) {
        if (addresses[set] != 0 && guest_read(thread, addresses[set], sets[set], bytes) != 0)
            return -EFAULT;
        for (uint32_t i = 0; addresses[set] != 0 && i < 8 * bytes; i++) {
            if ((sets[set][i / 64] >> i % 64 & 1) == 0)
                continue;
            const uint32_t ready = i < count ? descriptor_ready(thread, i) : 0;
            if (ready == POLLNVAL)
                return -EBADF;
            if ((ready & wanted[set]) != 0)
                result++;
            else
                sets[set][i / 64] &= ~(1ull << i % 64);
        }
    }
    if (result == 0 && (result = readiness_wait(thread, WAIT_COMPUTER, ns)) != 0)
        return result;
    for (uint32_t set = 0; set < 3; set++) {
        if (guest_write_if(thread, addresses[set], sets[set], bytes) != 0)
            return -EFAULT;
    }
    return result;
}

/* Leaves what remains of a timeout in the program's memory, and returns `result`. */
static int64_t timeout_update(struct thread *thread, guest_ptr timeout, uint64_t unit,
                              int64_t result)
{
    if (result != CALL_WAITS && thread->deadline != OCTO_NEVER)
        (void)guest_write_time(thread, timeout, unit, thread_time_left(thread));
    return result;
}

int64_t call_poll(struct thread *thread, guest_ptr entries, uint32_t count, int timeout)
{
    return poll_await(thread, entries, count, milliseconds(timeout));
}

int64_t call_ppoll(struct thread *thread, guest_ptr entries, uint32_t count, guest_ptr timeout,
                   guest_ptr mask, size_t set_size)
{
    uint64_t ns;
    const int error = waiting_prepare(thread, timeout, mask, set_size, &ns);

    if (error != 0)
        return error;
    return timeout_update(thread, timeout, 1, poll_await(thread, entries, count, ns));
}

int64_t call_select(struct thread *thread, int limit, guest_ptr reading, guest_ptr writing,
                    guest_ptr exceptions, guest_ptr timeout)
{
    const guest_ptr sets[3] = {reading, writing, exceptions};
    uint64_t ns = 0;
    const int error = thread->retry ? 0 : guest_time(thread, timeout, US, &ns);

    if (error != 0)
        return error;
    return timeout_update(thread, timeout, US, select_await(thread, limit, sets, ns));
}

int64_t call_pselect6(struct thread *thread, int limit, guest_ptr reading, guest_ptr writing,
                      guest_ptr exceptions, guest_ptr timeout, guest_ptr mask_and_size)
{
    const guest_ptr sets[3] = {reading, writing, exceptions};
    uint64_t mask[2] = {0}, ns;

    if (mask_and_size != 0 && guest_read(thread, mask_and_size, mask, sizeof mask) != 0)
        return -EFAULT;
    const int error = waiting_prepare(thread, timeout, mask[0], mask[1], &ns);
    if (error != 0)
        return error;
    return timeout_update(thread, timeout, 1, select_await(thread, limit, sets, ns));
}

/* Linux's asynchronous I/O. io_submit performs each request before it returns, as Linux does for
 * files without O_DIRECT.
 *
 * On Linux, a sync or a write with O_DIRECT is still in flight then, so a power loss could break a
 * promise that does not wait for its event. That gets a warning. A program with several requests in
 * flight may promise those that have completed, and Octo cannot tell which one a line is about. So
 * each event that the process takes covers one promise, and a promise counts as early if it follows
 * a new request and no event covers it. The event of a plain write does not stand for a sync. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/memory/maps.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <linux/aio_abi.h>

#define EVENTS_LEAST 128u
#define EVENTS_MOST  65536u /* fs.aio-max-nr */

/* Its ID is the address of a page of zeros. Libraries look for Linux's ring of events there, and
 * make the system call if they do not recognize it. */
/* What a request would still be doing on Linux after io_submit. A write with O_DSYNC is a sync. */
enum flight { FLIGHT_NONE = 0, FLIGHT_WRITE, FLIGHT_SYNC, FLIGHTS };

struct aio_context {
    struct aio_context *next; /* of its address space */
    guest_ptr id;
    uint32_t capacity;
    struct byte_queue events; /* Each chunk is a struct completion. */
    /* The highest flight among the requests since the latest promise, and the file of that one. */
    enum flight submitted;
    char changed[OCTO_FS_PATH_BYTES];
    /* For each flight, the promises that the latest events of it, or of a higher one, cover. */
    uint64_t covered[FLIGHTS];
    bool has_promised[FLIGHTS]; /* since the latest such event; the next begins a new count */
};

struct completion {
    struct io_event event;
    uint64_t flight; /* an enum flight */
};

/* Returns the link to a context, which holds NULL if there is none. */
static struct aio_context **context_find(const struct thread *thread, guest_ptr id)
{
    struct aio_context **link = &thread->process->space->aio_contexts;

    while (*link != NULL && (*link)->id != id)
        link = &(*link)->next;
    return link;
}

static void context_remove(struct linux_model *model, struct aio_context **link)
{
    struct aio_context *const context = *link;

    *link = context->next;
    byte_queue_clear(model, &context->events);
    model_free(model, context);
}

void aio_drop(struct address_space *space)
{
    while (space->aio_contexts != NULL)
        context_remove(space->computer->model, &space->aio_contexts);
}

int64_t call_io_setup(struct thread *thread, uint32_t capacity, guest_ptr id_address)
{
    struct address_space *const space = thread->process->space;
    guest_ptr id;

    if (guest_read(thread, id_address, &id, sizeof id) != 0)
        return -EFAULT;
    if (id != 0 || capacity == 0)
        return -EINVAL;
    if (capacity > EVENTS_MOST)
        return -EAGAIN;
    const int64_t page = call_mmap(thread, 0, PAGE_BYTES, PROT_READ | PROT_WRITE,
                                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page < 0)
        return page;
    struct aio_context *const context = model_alloc(model_of(thread), sizeof *context);
    *context = (struct aio_context){.next = space->aio_contexts,
                                    .id = (guest_ptr)page,
                                    .capacity = (uint32_t)octo_max_u64(capacity, EVENTS_LEAST)};
    space->aio_contexts = context;
    return guest_write(thread, id_address, &context->id, sizeof context->id);
}

int64_t call_io_destroy(struct thread *thread, guest_ptr id)
{
    struct aio_context **const link = context_find(thread, id);

    if (*link == NULL)
        return -EINVAL;
    context_remove(model_of(thread), link);
    computer_wake(thread->computer, NULL);
    return memory_unmap(thread, (struct span){id, id + PAGE_BYTES});
}

/* ---- Requests -------------------------------------------------------------------------------- */

static bool request_syncs(const struct iocb *request)
{
    return request->aio_lio_opcode == IOCB_CMD_FSYNC || request->aio_lio_opcode == IOCB_CMD_FDSYNC;
}

static bool request_writes(const struct iocb *request)
{
    return request->aio_lio_opcode == IOCB_CMD_PWRITE ||
           request->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

static bool request_has_vector(const struct iocb *request)
{
    return request->aio_lio_opcode == IOCB_CMD_PREADV ||
           request->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

static enum flight request_flight(const struct iocb *request, const struct file *file,
                                  const struct transfer *transfer)
{
    if (file->inode->disk == NULL || file->inode->node == NULL)
        return FLIGHT_NONE;
    if (request_syncs(request))
        return FLIGHT_SYNC;
    if (!request_writes(request) || (file->flags & O_DIRECT) == 0)
        return FLIGHT_NONE;
    return ((file->flags | transfer->open_flags) & O_SYNC) != 0 ? FLIGHT_SYNC : FLIGHT_WRITE;
}

/* Returns 0 and completes the transfer, or returns the error that io_submit itself gives. */
static int64_t request_check(const struct iocb *request, const struct file *file,
                             struct transfer *transfer)
{
    if (request->aio_lio_opcode == IOCB_CMD_POLL)
        return model_refuse(transfer->thread, EINVAL, "IOCB_CMD_POLL");
    if (request_syncs(request)) {
        const bool plain = request->aio_buf == 0 && request->aio_offset == 0 &&
                           request->aio_nbytes == 0 && request->aio_rw_flags == 0;
        return plain && (file->kind == &regular_kind || file->kind == &directory_kind) ? 0
                                                                                       : -EINVAL;
    }
    if (request->aio_lio_opcode > IOCB_CMD_PWRITE && !request_has_vector(request))
        return -EINVAL;
    if (!file_allows(file, request_writes(request)))
        return -EBADF;
    if (file->kind != &regular_kind)
        return model_refuse(transfer->thread, EINVAL, "io_submit for what is no regular file");
    if (request->aio_offset < 0)
        return -EINVAL;
    transfer->position = (uint64_t)request->aio_offset;
    return transfer_flags_set(file, transfer, request_writes(request),
                              (uint32_t)request->aio_rw_flags);
}

static int64_t request_perform(const struct iocb *request, struct file *file,
                               struct transfer *transfer)
{
    const struct sync sync = {
        .inode = file->inode, .file = file, .data = request->aio_lio_opcode == IOCB_CMD_FDSYNC};

    if (request_syncs(request))
        return sync_at_once(transfer->thread, &sync);
    transfer->thread->progress = 0;
    return (request_has_vector(request) ? transfer_vector : transfer_buffer)(
        file, transfer, request_writes(request), request->aio_buf, request->aio_nbytes);
}

/* Returns 0, a negative errno, or CALL_SETTLED if the process or the run has ended meanwhile. */
static int64_t request_submit(struct thread *thread, struct aio_context *context, guest_ptr entry)
{
    struct transfer transfer = {.thread = thread};
    struct iocb request;
    guest_ptr address;

    if (guest_read(thread, entry, &address, sizeof address) != 0 ||
        guest_read(thread, address, &request, sizeof request) != 0)
        return -EFAULT;
    if (request.aio_reserved2 != 0)
        return -EINVAL;
    if (context->events.count >= context->capacity)
        return -EAGAIN;
    const bool signals = (request.aio_flags & IOCB_FLAG_RESFD) != 0;
    struct file *const file = descriptor_usable(thread->process, (int)request.aio_fildes);
    struct file *const counter = descriptor_usable(thread->process, (int)request.aio_resfd);
    if (file == NULL || (signals && counter == NULL))
        return -EBADF;
    if (signals && counter->kind != &counter_kind)
        return -EINVAL;
    const int64_t error = request_check(&request, file, &transfer);
    if (error != 0)
        return error;
    const enum flight flight = request_flight(&request, file, &transfer);
    if (flight > context->submitted) {
        context->submitted = flight;
        memcpy(context->changed, file->inode->node->path, sizeof context->changed);
    }
    const struct io_event event = {.data = request.aio_data,
                                   .obj = address,
                                   .res = request_perform(&request, file, &transfer)};
    if (event.res == CALL_SETTLED || thread->process == NULL)
        return CALL_SETTLED;
    const struct completion completion = {event, flight};
    byte_queue_add(&context->events,
                   chunk_create(model_of(thread), (const uint8_t *)&completion, sizeof completion));
    if (signals)
        (void)counter_kind.write(counter, &(struct transfer){.bytes = (uint8_t *)&(uint64_t){1},
                                                             .size = sizeof(uint64_t)});
    computer_wake(thread->computer, NULL);
    return 0;
}

int64_t call_io_submit(struct thread *thread, guest_ptr id, int64_t count, guest_ptr requests)
{
    struct aio_context *const context = *context_find(thread, id);
    int64_t done = 0;

    if (context == NULL || count < 0)
        return -EINVAL;
    for (; done < count && !thread->computer->powerless; done++) {
        const int64_t error =
            request_submit(thread, context, requests + (uint64_t)done * sizeof(guest_ptr));
        if (error != 0)
            return done > 0 && error != CALL_SETTLED ? done : error;
    }
    return done;
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void event_taken(struct aio_context *context, enum flight flight)
{
    for (enum flight each = FLIGHT_WRITE; each <= flight; each++) {
        context->covered[each] = 1 + (context->has_promised[each] ? 0 : context->covered[each]);
        context->has_promised[each] = false;
    }
}

int64_t call_io_getevents(struct thread *thread, guest_ptr id, int64_t least, int64_t most,
                          guest_ptr events, guest_ptr timeout)
{
    struct aio_context *const context = *context_find(thread, id);
    uint64_t ns;
    int64_t done = 0;

    const int error = guest_time(thread, timeout, 1, &ns);
    if (error != 0)
        return error;
    if (context == NULL || least < 0 || least > most)
        return -EINVAL;
    thread->found_nothing = context->events.count == 0 && (least == 0 || ns == 0);
    if (context->events.count < (uint64_t)least) {
        thread_timeout(thread, ns);
        const int64_t waited = thread_wait(thread, WAIT_COMPUTER, INTERRUPT_FAILS, 0);
        if (waited == CALL_WAITS || context->events.count == 0)
            return waited;
    }
    for (; done < most && context->events.count > 0; done++) {
        struct completion completion;
        memcpy(&completion, context->events.first->bytes, sizeof completion);
        if (guest_write(thread, events + (uint64_t)done * sizeof(struct io_event),
                        &completion.event, sizeof completion.event) != 0)
            return done > 0 ? done : -EFAULT;
        event_taken(context, (enum flight)completion.flight);
        chunk_free(model_of(thread), byte_queue_pop(&context->events));
    }
    return done;
}

void aio_promise(const struct transfer *transfer, size_t size)
{
    const struct thread *const thread = transfer->thread;
    const struct linux_model *const model = model_of(thread);

    if (thread->process == NULL || !model->settings.keeps_output)
        return;
    struct aio_context *const first = thread->process->space->aio_contexts;
    bool covered[FLIGHTS] = {[FLIGHT_NONE] = true};
    for (struct aio_context *context = first; context != NULL; context = context->next) {
        for (enum flight flight = FLIGHT_WRITE; flight < FLIGHTS; flight++) {
            covered[flight] |= context->covered[flight] > 0;
            context->covered[flight] -= context->covered[flight] > 0;
            context->has_promised[flight] = true;
        }
    }
    for (struct aio_context *context = first; context != NULL; context = context->next) {
        if (!covered[context->submitted])
            model->settings.observer->promised_early(model->world, context->changed,
                                                     (const char *)transfer->bytes, size);
        context->submitted = FLIGHT_NONE;
    }
}

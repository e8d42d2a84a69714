/* Shipments in the event loop. This connects octo_ship to the lane, to the program, and to two
 * worker threads for files. */
#include "shim/system/clock.h"
#include "shim/system/log.h"
#include "shim/library/ships_state.h"
#include "shim/transport/transport.h"

#include <stdio.h>
#include <stdlib.h>

#define PIECE_BYTES   (128u * 1024u)
#define WINDOW_PIECES 32u
#define USUAL_MAX     8u
#define USUAL_SILENCE 60000u
#define LEAST_SILENCE 1000u
#define PROBE_SHARE   100u /* the probe interval is the silence timeout divided by this */
#define TURN_NS       (300 * OCTO_MS / 1000) /* time budget per loop iteration */
#define STOP_NS       (5 * OCTO_SECOND)

enum task_kind { TASK_READ = 1, TASK_WRITE, TASK_KEEP, TASK_CLOSE };

struct task {
    struct octo_task task; /* must be the first field */
    struct cargo *cargo;
    enum task_kind kind;
    bool good, stays;
    uint32_t job, size;
    uint64_t offset;
    const uint8_t *bytes;
    uint8_t *space;
};

static void wake(void *context)
{
    const struct octo_ships *ships = context;

    octo_service_wake(ships->service);
}

/* ---- Cargoes and their files ----------------------------------------------------------------- */

/* Reports the outcome to the program, and frees the cargo. */
static void cargo_end(struct octo_ships *ships, struct cargo *cargo)
{
    pthread_mutex_lock(&ships->lock);
    const bool opens = cargo->opens;
    if (!opens)
        cargo_remove(ships, cargo);
    pthread_mutex_unlock(&ships->lock);
    if (opens)
        return;
    if (cargo->done != NULL)
        cargo->done(cargo->context, cargo->number, cargo->end,
                    cargo->digested ? cargo->digest : NULL);
    if (!ships->hangs)
        free(cargo);
}

static void run(struct octo_task *given)
{
    struct task *const task = (struct task *)given;
    struct ship_file *const file = &task->cargo->file;

    switch (task->kind) {
    case TASK_READ:
        task->good = task->cargo->receives
                         ? ship_file_read(file, task->offset, task->space, task->size)
                         : ship_file_read_source(file, task->offset, task->space, task->size);
        break;
    case TASK_WRITE:
        task->good = ship_file_write(file, task->offset, task->bytes, task->size);
        break;
    case TASK_KEEP:
        task->good = ship_file_keep(file);
        break;
    case TASK_CLOSE:
        ship_file_close(file, task->stays);
        break;
    }
}

static bool task_give(struct octo_ships *ships, struct cargo *cargo, const struct task *what)
{
    struct task *const task = malloc(sizeof *task);

    if (task == NULL)
        return false;
    *task = *what;
    task->task.run = run;
    task->cargo = cargo;
    octo_worker_give(cargo->receives ? ships->writer : ships->reader, &task->task);
    return true;
}

/* A partial file is kept if the same shipment may come again. */
static bool part_stays(enum octo_ship_end end)
{
    return end == OCTO_SHIP_SILENT || end == OCTO_SHIP_COMPLETE;
}

static void tasks_back(struct octo_ships *ships, octo_time_ns now, struct octo_worker *worker)
{
    struct octo_task *next = octo_worker_back(worker);

    while (next != NULL) {
        struct task *const task = (struct task *)next;
        next = next->next;
        if (task->kind == TASK_CLOSE)
            cargo_end(ships, task->cargo);
        else
            octo_ship_done(ships->ship, now, task->job, task->good);
        free(task);
    }
}

/* ---- What octo_ship wants -------------------------------------------------------------------- */

static void bytes_move(struct octo_ships *ships, octo_time_ns now, struct cargo *cargo,
                       const struct octo_ship_event *event)
{
    const struct task task = {.kind = event->kind == OCTO_SHIP_READ    ? TASK_READ
                                      : event->kind == OCTO_SHIP_WRITE ? TASK_WRITE
                                                                       : TASK_KEEP,
                              .job = event->job,
                              .size = event->size,
                              .offset = event->offset,
                              .bytes = event->bytes,
                              .space = event->room};

    if (cargo->has_file) {
        if (!task_give(ships, cargo, &task))
            octo_ship_done(ships->ship, now, event->job, false);
        return;
    }
    if (event->kind == OCTO_SHIP_READ)
        memcpy(event->room, cargo->source + event->offset, event->size);
    else if (event->kind == OCTO_SHIP_WRITE)
        memcpy(cargo->target + event->offset, event->bytes, event->size);
    octo_ship_done(ships->ship, now, event->job, true);
}

static void offered(struct octo_ships *ships, octo_time_ns now, const struct octo_ship_event *event)
{
    struct cargo *const cargo = cargo_make(&event->offer);

    ships->places[octo_ship_place(event->shipment)] = cargo;
    if (cargo == NULL) {
        octo_ship_refuse(ships->ship, now, event->shipment);
        return;
    }
    cargo->receives = true;
    cargo->state = CARGO_OFFERED;
    cargo->inner = event->shipment;
    pthread_mutex_lock(&ships->lock);
    cargo_add(ships, cargo);
    pthread_mutex_unlock(&ships->lock);
    ships->options.offered(ships->options.context, cargo->number, &cargo->offer);
}

static void failure_log(const struct cargo *cargo)
{
    char name[OCTO_LOG_QUOTE_BYTES];

    if (cargo->file.error == 0)
        return;
    octo_log(OCTO_SHIM_WARNING, "shipment-file", "name=%s node=%u end=%s why=\"%s\"",
             octo_log_quote(cargo->name, strlen(cargo->name), name), cargo->offer.node,
             octo_ship_end_word(cargo->end), strerror(cargo->file.error));
}

static void ended(struct octo_ships *ships, const struct octo_ship_event *event)
{
    struct cargo *const cargo = ships->places[octo_ship_place(event->shipment)];

    ships->places[octo_ship_place(event->shipment)] = NULL;
    if (cargo == NULL)
        return;
    pthread_mutex_lock(&ships->lock);
    cargo->state = CARGO_CLOSES;
    ships->sending -= !cargo->receives;
    pthread_mutex_unlock(&ships->lock);
    cargo->end = event->end;
    cargo->digested = event->end == OCTO_SHIP_COMPLETE && event->digest != NULL;
    if (cargo->digested)
        memcpy(cargo->digest, event->digest, sizeof cargo->digest);
    if (cargo->has_file) {
        const struct task task = {.kind = TASK_CLOSE, .stays = part_stays(event->end)};
        failure_log(cargo);
        if (task_give(ships, cargo, &task))
            return;
        ship_file_close(&cargo->file, task.stays);
    }
    cargo_end(ships, cargo);
}

static void handle(struct octo_ships *ships, octo_time_ns now, const struct octo_ship_event *event)
{
    switch (event->kind) {
    case OCTO_SHIP_SEND:
        octo_ship_sent(ships->ship, now,
                       octo_server_send(ships->host->server, octo_clock(), event->node,
                                        OCTO_LANE_SHIP, event->bytes, event->size) == OCTO_ERR_OK);
        break;
    case OCTO_SHIP_READ:
    case OCTO_SHIP_WRITE:
    case OCTO_SHIP_KEEP:
        bytes_move(ships, now, ships->places[octo_ship_place(event->shipment)], event);
        break;
    case OCTO_SHIP_OFFERED:
        offered(ships, now, event);
        break;
    case OCTO_SHIP_ENDED:
        ended(ships, event);
        break;
    }
}

/* ---- What the program wants ------------------------------------------------------------------ */

static void begin(struct octo_ships *ships, octo_time_ns now, struct cargo *cargo)
{
    if (cargo->receives) {
        octo_ship_accept(ships->ship, now, cargo->inner, cargo->has_file ? cargo->file.durable : 0);
        return;
    }
    const enum octo_err err = octo_ship_offer(ships->ship, now, &cargo->offer, &cargo->inner);
    octo_assert(err == OCTO_ERR_OK); /* octo_service_ship has validated the offer */
    ships->places[octo_ship_place(cargo->inner)] = cargo;
}

/* This holds the lock, which is safe because no callback runs inside it. */
static void orders_take(struct octo_ships *ships, octo_time_ns now)
{
    pthread_mutex_lock(&ships->lock);
    for (struct cargo *cargo = ships->cargoes; cargo != NULL; cargo = cargo->next) {
        if (cargo->state == CARGO_ORDERED) {
            begin(ships, now, cargo);
            cargo->state = CARGO_GOES;
        }
        if (cargo->state != CARGO_CLOSES && cargo->to_decline)
            octo_ship_refuse(ships->ship, now, cargo->inner);
        if (cargo->state != CARGO_CLOSES && cargo->to_stop)
            octo_ship_cancel(ships->ship, now, cargo->inner);
        cargo->to_decline = cargo->to_stop = false;
        cargo->taken = octo_ship_taken(ships->ship, cargo->inner);
    }
    ships->ordered = false;
    pthread_mutex_unlock(&ships->lock);
}

/* ---- The lane -------------------------------------------------------------------------------- */

static void on_message(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                       uint32_t size)
{
    const struct octo_ships *ships = context;

    octo_ship_received(ships->ship, now, from, bytes, size);
}

static void on_up(void *context, octo_time_ns now, octo_node_id node, bool up)
{
    const struct octo_ships *ships = context;

    if (up)
        octo_ship_up(ships->ship, now, node);
    else
        octo_ship_down(ships->ship, node);
}

static void on_iteration(void *context, octo_time_ns now)
{
    struct octo_ships *ships = context;
    struct octo_ship_event event;

    if (ships->closed)
        return;
    tasks_back(ships, now, ships->reader);
    tasks_back(ships, now, ships->writer);
    orders_take(ships, now);
    const octo_time_ns end = octo_clock() + TURN_NS;
    octo_time_ns at = now;
    ships->more = true;
    while (ships->more && at < end) {
        at = octo_clock();
        ships->more = octo_ship_next(ships->ship, at, &event);
        if (ships->more)
            handle(ships, at, &event);
    }
}

static octo_time_ns on_deadline(const void *context)
{
    const struct octo_ships *ships = context;

    if (ships->closed)
        return OCTO_NEVER;
    return ships->more ? 0 : octo_ship_deadline(ships->ship);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static bool options_fill(struct octo_ships_options *options, char *why, size_t why_bytes)
{
    if (options->sending_max == 0)
        options->sending_max = USUAL_MAX;
    if (options->receiving_max == 0)
        options->receiving_max = USUAL_MAX;
    if (options->silence_ms == 0)
        options->silence_ms = USUAL_SILENCE;
    if (options->sending_max > OCTO_SHIP_TABLE_MAX || options->receiving_max > OCTO_SHIP_TABLE_MAX)
        (void)snprintf(why, why_bytes, "ships: no more than %u shipments at a time",
                       OCTO_SHIP_TABLE_MAX);
    else if (options->silence_ms < LEAST_SILENCE)
        (void)snprintf(why, why_bytes, "ships: silence-ms: %u is less than %u", options->silence_ms,
                       LEAST_SILENCE);
    else
        return true;
    return false;
}

static bool ship_make(struct octo_ships *ships)
{
    struct octo_ship_options options = {
        .sending_max = ships->options.sending_max,
        .receiving_max = ships->options.offered == NULL ? 0 : ships->options.receiving_max,
        .piece_bytes = PIECE_BYTES,
        .window_pieces = WINDOW_PIECES,
        .rate_bytes = ships->options.rate_bytes,
        .probe_ns = ships->options.silence_ms * OCTO_MS / PROBE_SHARE,
        .silence_ns = ships->options.silence_ms * OCTO_MS};

    octo_key_random(&options.start, sizeof options.start);
    options.start |= 1;
    const size_t bytes = octo_ship_bytes(&options);
    octo_assert(bytes > 0);
    ships->block = aligned_alloc(64, octo_align_up(bytes, 64));
    return ships->block != NULL &&
           octo_ship_init(ships->block, bytes, &options, octo_clock(), &ships->ship) == OCTO_ERR_OK;
}

/* Discards the tasks that a worker has finished. */
static void tasks_forget(struct octo_worker *worker)
{
    struct octo_task *next = worker == NULL ? NULL : octo_worker_back(worker);

    while (next != NULL) {
        struct octo_task *const task = next;
        next = next->next;
        free(task);
    }
}

/* Ends all local shipments and calls their final callbacks. The other nodes wait for this node's
 * next start. */
static void on_end(void *context)
{
    struct octo_ships *ships = context;

    if (ships->closed)
        return;
    pthread_mutex_lock(&ships->lock);
    ships->closed = true;
    pthread_mutex_unlock(&ships->lock);
    const bool reader_ended = octo_worker_stop(ships->reader, STOP_NS);
    const bool writer_ended = octo_worker_stop(ships->writer, STOP_NS);
    ships->hangs = !reader_ended || !writer_ended;
    if (ships->hangs)
        octo_log(OCTO_SHIM_WARNING, "disk-hangs", "why=\"files of shipments\"");
    if (reader_ended)
        tasks_forget(ships->reader);
    if (writer_ended)
        tasks_forget(ships->writer);
    struct cargo *next = ships->cargoes;
    while (next != NULL) {
        struct cargo *const cargo = next;
        next = next->next;
        if (cargo->end == OCTO_SHIP_END_NONE)
            cargo->end = OCTO_SHIP_CANCELLED;
        if (cargo->has_file && !ships->hangs)
            ship_file_close(&cargo->file, true);
        cargo_end(ships, cargo);
    }
}

static void on_free(void *context)
{
    struct octo_ships *ships = context;

    on_end(ships);
    if (ships->hangs)
        return;
    octo_worker_free(ships->reader);
    octo_worker_free(ships->writer);
    pthread_mutex_destroy(&ships->lock);
    free(ships->block);
    free(ships);
}

enum octo_err octo_ships_open(struct octo_service *service, struct octo_host *host,
                              const struct octo_ships_options *options, char *why, size_t why_bytes)
{
    struct octo_ships *const ships = calloc(1, sizeof *ships);
    enum octo_err err = OCTO_ERR_OK;

    (void)snprintf(why, why_bytes, "no memory or thread for shipments");
    if (ships == NULL)
        return OCTO_ERR_FULL;
    (void)pthread_mutex_init(&ships->lock, NULL);
    ships->service = service;
    ships->host = host;
    ships->options = *options;
    if (!options_fill(&ships->options, why, why_bytes)) {
        err = OCTO_ERR_RANGE;
    } else if (ship_make(ships)) {
        ships->reader = octo_worker_start(wake, ships);
        ships->writer = octo_worker_start(wake, ships);
    }
    if (err == OCTO_ERR_OK && (ships->reader == NULL || ships->writer == NULL))
        err = OCTO_ERR_FULL;
    if (err != OCTO_ERR_OK) {
        on_free(ships);
        return err;
    }
    host->lane_handlers[OCTO_LANE_SHIP] = (struct octo_lane_handler){.context = ships,
                                                                     .message = on_message,
                                                                     .up = on_up,
                                                                     .iteration = on_iteration,
                                                                     .deadline = on_deadline,
                                                                     .end = on_end,
                                                                     .free = on_free};
    return OCTO_ERR_OK;
}

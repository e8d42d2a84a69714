/* A node as a part of a program: requests from any thread to the loop, and their fates back.
 *
 * A request has a place of its own from octo_service_ask until its fate is known, with a caller of
 * the gateway, whose session the next request in that place goes on with. Places that were free
 * last are taken first, so that there are no more sessions than there were requests at a time. */
#include "shim/system/clock.h"
#include "server/process/halt.h"
#include "shim/host/host.h"
#include "shim/system/log.h"
#include "shim/library/rpc_loop.h"
#include "shim/service.h"
#include "shim/library/ships.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#define REQUESTS_USUAL 1024u
#define REQUESTS_MOST  100000u
#define KEPT_BYTES     4096u /* of a command: the room for a longer one is given back */
#define METRICS_NS     (10 * OCTO_MS)

struct request {
    struct request *next; /* free, or waiting for the loop */
    octo_caller caller;   /* 0: none yet */
    enum octo_ask how;
    bool carried; /* by the gateway */
    uint8_t *bytes;
    uint32_t size, capacity;
    octo_service_done *done;
    void *context;
};

struct octo_service {
    struct octo_host *host;
    struct octo_service_options options;
    struct request *requests; /* requests_max of them */
    pthread_t thread;
    uv_async_t wake;

    /* The loop's alone. */
    uint8_t *result; /* of stale reads */
    octo_node_id leader;
    octo_term term;
    uint32_t carried;
    octo_time_ns measured; /* when `metrics` was filled */
    bool over;             /* `ended` was called */

    /* Everybody's, under the lock. */
    pthread_mutex_t lock;
    struct request *free;
    struct request *first, **last; /* waiting for the loop */
    bool woken;                    /* it will look */
    bool closed;                   /* no more requests */
    bool gone;                     /* the loop takes no more turns */
    bool to_stop;
    struct octo_service_metrics metrics;
    struct octo_histogram syncs, commits;
};

/* ---- From any thread ------------------------------------------------------------------------- */

/* Under the lock. */
static void wake(struct octo_service *service)
{
    if (!service->woken)
        (void)uv_async_send(&service->wake);
    service->woken = true;
}

static void give_back(struct octo_service *service, struct request *request)
{
    request->next = service->free;
    service->free = request;
}

static enum octo_err place_take(struct octo_service *service, struct request **request)
{
    enum octo_err err = OCTO_ERR_OK;

    pthread_mutex_lock(&service->lock);
    *request = service->free;
    if (service->closed)
        err = OCTO_ERR_NOT_READY;
    else if (service->free == NULL)
        err = OCTO_ERR_FULL;
    else
        service->free = service->free->next;
    pthread_mutex_unlock(&service->lock);
    return err;
}

static bool room_make(struct request *request, uint32_t size)
{
    if (size <= request->capacity)
        return true;
    const uint32_t capacity = (uint32_t)octo_max_u64(size, 64);
    free(request->bytes);
    request->bytes = malloc(capacity);
    request->capacity = request->bytes == NULL ? 0 : capacity;
    return request->bytes != NULL;
}

static bool only_reads(enum octo_ask how)
{
    return how == OCTO_QUERY || how == OCTO_QUERY_STALE;
}

enum octo_err octo_service_ask(struct octo_service *service, enum octo_ask how,
                               const uint8_t *command, uint32_t size, octo_service_done *done,
                               void *context)
{
    const bool known = how >= OCTO_PROPOSE && how <= OCTO_QUERY_STALE;
    struct request *request;

    if (!known || size == 0 || size > service->host->options.request_bytes_max)
        return OCTO_ERR_RANGE;
    if (only_reads(how) && service->host->core.machine->query == NULL)
        how = OCTO_PROPOSE;
    const uint32_t mark = only_reads(how) ? service->host->read_mark_bytes : 0;
    enum octo_err err = place_take(service, &request);
    if (err != OCTO_ERR_OK)
        return err;
    if (room_make(request, mark + size)) {
        memset(request->bytes, 0, mark);
        memcpy(request->bytes + mark, command, size);
        request->size = mark + size;
        request->how = how;
        request->done = done;
        request->context = context;
        request->next = NULL;
    } else {
        err = OCTO_ERR_FULL;
    }
    pthread_mutex_lock(&service->lock);
    if (service->closed)
        err = OCTO_ERR_NOT_READY;
    if (err == OCTO_ERR_OK) {
        *service->last = request;
        service->last = &request->next;
        wake(service);
    } else {
        give_back(service, request);
    }
    pthread_mutex_unlock(&service->lock);
    return err;
}

void *octo_service_tenant(const struct octo_service *service, enum octo_lane lane)
{
    return service->host->tenants[lane].context;
}

void octo_service_wake(struct octo_service *service)
{
    pthread_mutex_lock(&service->lock);
    if (!service->gone)
        wake(service);
    pthread_mutex_unlock(&service->lock);
}

void octo_service_stop(struct octo_service *service)
{
    pthread_mutex_lock(&service->lock);
    service->to_stop = true;
    if (!service->closed)
        wake(service);
    pthread_mutex_unlock(&service->lock);
}

void octo_service_metrics(struct octo_service *service, struct octo_service_metrics *metrics)
{
    pthread_mutex_lock(&service->lock);
    *metrics = service->metrics;
    metrics->sync_usual = octo_histogram_reach(&service->syncs, 50);
    metrics->sync_slow = octo_histogram_reach(&service->syncs, 99);
    metrics->commit_usual = octo_histogram_reach(&service->commits, 50);
    metrics->commit_slow = octo_histogram_reach(&service->commits, 99);
    pthread_mutex_unlock(&service->lock);
}

/* ---- One that waits -------------------------------------------------------------------------- */

struct call {
    pthread_mutex_t lock;
    pthread_cond_t told;
    enum octo_fate fate;
    struct octo_buffer *result;
};

static void on_called(void *context, enum octo_fate fate, const uint8_t *result, uint32_t size)
{
    struct call *call = context;

    pthread_mutex_lock(&call->lock);
    if (call->result != NULL) {
        call->result->size = size;
        if (size > 0)
            memcpy(call->result->bytes, result, octo_min_u64(size, call->result->capacity));
    }
    call->fate = fate;
    pthread_cond_signal(&call->told);
    pthread_mutex_unlock(&call->lock);
}

enum octo_fate octo_service_call(struct octo_service *service, enum octo_ask how,
                                 const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    struct call call = {
        .lock = PTHREAD_MUTEX_INITIALIZER, .told = PTHREAD_COND_INITIALIZER, .result = result};

    /* Nobody would be left to answer. */
    octo_assert(!service->options.own_loop);
    octo_assert(!pthread_equal(pthread_self(), service->thread));
    if (result != NULL)
        result->size = 0;
    const enum octo_err err = octo_service_ask(service, how, command, size, on_called, &call);
    if (err != OCTO_ERR_OK)
        return err == OCTO_ERR_RANGE  ? OCTO_FATE_TOO_LARGE
               : err == OCTO_ERR_FULL ? OCTO_FATE_BUSY
                                      : OCTO_FATE_NOT_READY;
    pthread_mutex_lock(&call.lock);
    while (call.fate == OCTO_FATE_NONE)
        pthread_cond_wait(&call.told, &call.lock);
    pthread_mutex_unlock(&call.lock);
    pthread_cond_destroy(&call.told);
    pthread_mutex_destroy(&call.lock);
    return call.fate;
}

/* ---- The loop -------------------------------------------------------------------------------- */

/* The place is free before the callback, which may want it. */
static void settle(struct octo_service *service, struct request *request, enum octo_fate fate,
                   const uint8_t *result, uint32_t size)
{
    octo_service_done *done = request->done;
    void *context = request->context;

    if (request->capacity > KEPT_BYTES) {
        free(request->bytes);
        request->bytes = NULL;
        request->capacity = 0;
    }
    pthread_mutex_lock(&service->lock);
    give_back(service, request);
    pthread_mutex_unlock(&service->lock);
    if (done != NULL)
        done(context, fate, result, size);
}

/* The same for a request that the gateway had no part in. */
static void answer(struct octo_service *service, struct request *request, enum octo_fate fate,
                   const struct octo_buffer *result)
{
    service->host->core.meter.fates[fate]++;
    settle(service, request, fate, result == NULL ? NULL : result->bytes,
           result == NULL ? 0 : result->size);
}

static void on_done(void *context, void *connection, enum octo_fate fate, const uint8_t *result,
                    uint32_t size)
{
    struct octo_service *service = context;
    struct request *request = connection;

    request->carried = false;
    service->carried--;
    settle(service, request, fate, result, size);
}

static void begin(struct octo_service *service, struct request *request)
{
    struct octo_host *host = service->host;
    struct octo_buffer result = {.bytes = service->result,
                                 .capacity = host->core.config.result_bytes_max};

    if (request->how == OCTO_QUERY_STALE) {
        if (octo_host_query(host, request->bytes, request->size, &result))
            answer(service, request, OCTO_FATE_DONE, &result);
        else
            answer(service, request, OCTO_FATE_NOT_READY, NULL);
        return;
    }
    if (request->caller == 0)
        request->caller = octo_gateway_attach(host->gateway, request);
    if (request->caller == 0) { /* many sessions wait to be closed */
        answer(service, request, OCTO_FATE_BUSY, NULL);
        return;
    }
    request->carried = true;
    service->carried++;
    octo_gateway_begin(host->gateway, request->caller, octo_clock(),
                       &(struct octo_gateway_request){.command = request->bytes,
                                                      .size = request->size,
                                                      .reads = request->how == OCTO_QUERY,
                                                      .frees = request->how == OCTO_PROPOSE_FREES});
}

static void leader_tell(struct octo_service *service)
{
    const struct octo_node_view *view = &service->host->core.view;
    const bool knows = view->role != OCTO_ROLE_STARTING && view->role != OCTO_ROLE_HALTED;
    const octo_node_id leader = knows ? view->leader : 0;

    if (leader == service->leader && (leader == 0 || view->term == service->term))
        return;
    service->leader = leader;
    service->term = view->term;
    if (service->options.leader != NULL)
        service->options.leader(service->options.context, leader, view->term);
}

static void measure(struct octo_service *service)
{
    const struct octo_host *host = service->host;
    struct octo_service_metrics metrics;

    octo_host_measure(host, &metrics);
    metrics.leader = service->leader;
    metrics.requests_waiting = service->carried;
    pthread_mutex_lock(&service->lock);
    service->metrics = metrics;
    service->syncs = host->core.meter.syncs;
    service->commits = host->core.meter.commits;
    pthread_mutex_unlock(&service->lock);
}

/* Takes what waits for the loop. */
static struct request *waiting_take(struct octo_service *service)
{
    struct request *first = service->first;

    service->first = NULL;
    service->last = &service->first;
    service->woken = false;
    return first;
}

static void on_turn(void *context)
{
    struct octo_service *service = context;
    const octo_time_ns now = octo_clock();

    leader_tell(service);
    if (now >= service->measured + METRICS_NS) {
        service->measured = now;
        measure(service);
    }
    pthread_mutex_lock(&service->lock);
    struct request *request = waiting_take(service);
    const bool to_stop = service->to_stop && !service->host->stopping;
    pthread_mutex_unlock(&service->lock);
    while (request != NULL) {
        struct request *next = request->next;
        begin(service, request);
        request = next;
    }
    if (to_stop)
        octo_host_stop(service->host, "asked by the program");
}

static void on_stop(void *context)
{
    struct octo_service *service = context;

    pthread_mutex_lock(&service->lock);
    service->closed = true;
    pthread_mutex_unlock(&service->lock);
    octo_tenants_stop(service->host);
}

static bool on_quiet(const void *context)
{
    const struct octo_service *service = context;

    return service->carried == 0 && service->first == NULL && /* closed: nothing is added */
           octo_tenants_quiet(service->host);
}

/* The loop only has to look: on_turn follows. */
static void on_wake(uv_async_t *handle)
{
    (void)handle;
}

/* ---- The end --------------------------------------------------------------------------------- */

/* What was not answered in time. A command may have reached a leader. */
static void rest_tell(struct octo_service *service)
{
    pthread_mutex_lock(&service->lock);
    service->closed = service->gone = true;
    struct request *request = waiting_take(service);
    pthread_mutex_unlock(&service->lock);
    while (request != NULL) {
        struct request *next = request->next;
        answer(service, request, OCTO_FATE_NOT_READY, NULL);
        request = next;
    }
    for (uint32_t i = 0; i < service->options.requests_max && service->carried > 0; i++) {
        request = &service->requests[i];
        if (!request->carried)
            continue;
        octo_gateway_detach(service->host->gateway, request->caller, octo_clock());
        request->carried = false;
        service->carried--;
        answer(service, request,
               request->how == OCTO_QUERY ? OCTO_FATE_NOT_READY : OCTO_FATE_UNKNOWN, NULL);
    }
    octo_tenants_end(service->host);
}

static void end(struct octo_service *service)
{
    const struct octo_host *host = service->host;
    const bool asked = !host->halted_for_good;
    const struct octo_halt halt = octo_halt_explain(host->halt_reason);
    char why[OCTO_SHIM_WHY_BYTES];

    rest_tell(service);
    measure(service);
    octo_host_close(service->host);
    service->over = true;
    (void)snprintf(why, sizeof why, "%s: %s. %s", host->options.directory, halt.happened,
                   halt.todo);
    octo_log(OCTO_SHIM_INFO, "stopped", "node=%u", host->options.node_id);
    if (service->options.ended != NULL)
        service->options.ended(service->options.context, asked ? OCTO_ERR_OK : host->halt_reason,
                               asked ? "stopped as asked" : why);
}

static void *run(void *context)
{
    struct octo_service *service = context;

    (void)uv_run(&service->host->loop, UV_RUN_DEFAULT);
    end(service);
    return NULL;
}

static void destroy(struct octo_service *service)
{
    if (service->host != NULL) {
        octo_tenants_free(service->host);
        octo_host_free(service->host);
    }
    for (uint32_t i = 0; service->requests != NULL && i < service->options.requests_max; i++)
        free(service->requests[i].bytes);
    free(service->requests);
    free(service->result);
    pthread_mutex_destroy(&service->lock);
    free(service);
}

void octo_service_free(struct octo_service *service)
{
    if (service == NULL)
        return;
    octo_service_stop(service);
    if (service->options.own_loop) {
        if (!service->over)
            (void)run(service);
    } else {
        octo_assert(!pthread_equal(pthread_self(), service->thread)); /* not by a callback */
        (void)pthread_join(service->thread, NULL);
    }
    destroy(service);
}

/* ---- The program's own loop ------------------------------------------------------------------ */

int octo_service_descriptor(const struct octo_service *service)
{
    return uv_backend_fd(&service->host->loop);
}

int octo_service_timeout_ms(const struct octo_service *service)
{
    return service->over ? -1 : uv_backend_timeout(&service->host->loop);
}

void octo_service_turn(struct octo_service *service)
{
    if (service->over)
        return;
    (void)uv_run(&service->host->loop, UV_RUN_NOWAIT);
    octo_host_round(service->host);
    uv_update_time(&service->host->loop);
    if (service->host->ended)
        end(service);
}

/* ---- The start ------------------------------------------------------------------------------- */

static bool memory_take(struct octo_service *service)
{
    service->requests = calloc(service->options.requests_max, sizeof *service->requests);
    service->result = malloc(service->host->core.config.result_bytes_max);
    service->last = &service->first;
    for (uint32_t i = service->options.requests_max; service->requests != NULL && i > 0; i--)
        give_back(service, &service->requests[i - 1]);
    return service->requests != NULL && service->result != NULL;
}

static enum octo_err start(struct octo_service *service, char *why, size_t why_bytes)
{
    struct octo_host *host = service->host;

    host->callers_max = service->options.requests_max;
    host->read_mark_bytes = host->core.machine == &octo_machine_kv ? 0 : 1;
    host->front = (struct octo_front){
        .context = service, .turn = on_turn, .stop = on_stop, .quiet = on_quiet, .done = on_done};
    (void)snprintf(why, why_bytes, "no memory");
    if (!memory_take(service) || uv_async_init(&host->loop, &service->wake, on_wake) != 0)
        return OCTO_ERR_FULL;
    enum octo_err err = OCTO_ERR_OK;
    if (service->options.rpc != NULL)
        err = octo_rpc_desk_open(service, host, service->options.rpc, why, why_bytes);
    if (err == OCTO_ERR_OK && service->options.ships != NULL)
        err = octo_ships_open(service, host, service->options.ships, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = octo_host_open(host, why, why_bytes);
    if (err == OCTO_ERR_OK)
        err = octo_host_serve(host, why, why_bytes);
    if (err != OCTO_ERR_OK || service->options.own_loop)
        return err;
    if (pthread_create(&service->thread, NULL, run, service) == 0)
        return OCTO_ERR_OK;
    (void)snprintf(why, why_bytes, "the system has no thread for the node");
    return OCTO_ERR_FULL;
}

/* Writing to a connection that broke must not end a program that has its own thread do it. */
static void broken_pipes_ignore(void)
{
    struct sigaction action;

    if (sigaction(SIGPIPE, NULL, &action) == 0 && action.sa_handler == SIG_DFL)
        (void)signal(SIGPIPE, SIG_IGN);
}

enum octo_err octo_service_start(const struct octo_shim_options *node,
                                 const struct octo_service_options *options,
                                 struct octo_service **started, char *why, size_t why_bytes)
{
    struct octo_service *service = calloc(1, sizeof *service);
    sigset_t all, former;

    *started = NULL;
    if (service == NULL) {
        (void)snprintf(why, why_bytes, "no memory");
        return OCTO_ERR_FULL;
    }
    (void)pthread_mutex_init(&service->lock, NULL);
    if (options != NULL)
        service->options = *options;
    if (service->options.requests_max == 0)
        service->options.requests_max = REQUESTS_USUAL;
    enum octo_err err = OCTO_ERR_RANGE;
    if (service->options.requests_max > REQUESTS_MOST)
        (void)snprintf(why, why_bytes, "requests-max: %u is not within 1 .. %u",
                       service->options.requests_max, REQUESTS_MOST);
    else
        service->host = octo_host_create(node, why, why_bytes);
    if (service->host != NULL) {
        if (service->options.own_loop)
            broken_pipes_ignore();
        /* Signals are for the program's threads, not for those that begin here. */
        (void)sigfillset(&all);
        (void)pthread_sigmask(SIG_SETMASK, &all, &former);
        *started = service; /* the first callback may want it */
        err = start(service, why, why_bytes);
        (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
        if (err != OCTO_ERR_OK)
            octo_host_close(service->host);
    }
    if (err != OCTO_ERR_OK) {
        *started = NULL;
        destroy(service);
    }
    return err;
}

/* A node inside a program. Requests pass from any thread to the loop, which gives them to the
 * server as calls, and their outcomes pass back. */
#include "shim/system/clock.h"
#include "shim/control/loops.h"
#include "shim/library/admin.h"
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
#define KEPT_BYTES     4096u /* larger command buffers are freed after use */
#define METRICS_NS     (10 * OCTO_MS)
#define IDLE_TURN_MS   50u

struct request {
    struct request *next; /* in the free list, or in the queue for the loop */
    enum octo_ask how;
    uint8_t *bytes; /* The command follows OCTO_CALL_HEADROOM_BYTES. */
    uint32_t size, capacity;
    octo_service_done *done;
    void *context;
};

struct octo_service {
    struct octo_host *host;
    struct octo_service_options options;
    struct request *requests; /* requests_max of them */
    pthread_t thread;
    struct octo_loop loop;
    struct octo_admin_jobs admin;
    uv_async_t wake;
    uv_timer_t idle; /* This refreshes the metrics of a node that has nothing else to do. */

    /* Only the loop uses these. */
    octo_node_id leader;
    bool stopping;
    octo_time_ns measured; /* when `metrics` was filled */
    bool over;             /* `ended` was called */

    /* Shared between threads, under the lock. */
    pthread_mutex_t lock;
    struct request *free;
    struct request *first, **last; /* waiting for the loop */
    bool woken;                    /* the loop has been woken */
    bool closed;                   /* no more requests are accepted */
    bool gone;                     /* the loop has ended */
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

static bool space_make(struct request *request, uint32_t size)
{
    if (size <= request->capacity)
        return true;
    const uint32_t capacity = (uint32_t)octo_max_u64(size, 64);
    free(request->bytes);
    request->bytes = malloc(capacity);
    request->capacity = request->bytes == NULL ? 0 : capacity;
    return request->bytes != NULL;
}

enum octo_err octo_service_ask(struct octo_service *service, enum octo_ask how,
                               const uint8_t *command, uint32_t size, octo_service_done *done,
                               void *context)
{
    const bool known = how >= OCTO_PROPOSE && how <= OCTO_QUERY_STALE;
    struct request *request;

    if (!known || size == 0 || size > service->host->options.request_bytes_max)
        return OCTO_ERR_RANGE;
    enum octo_err err = place_take(service, &request);
    if (err != OCTO_ERR_OK)
        return err;
    if (space_make(request, OCTO_CALL_HEADROOM_BYTES + size)) {
        memcpy(request->bytes + OCTO_CALL_HEADROOM_BYTES, command, size);
        request->size = size;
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

void *octo_service_lane_handler(const struct octo_service *service, enum octo_lane lane)
{
    return service->host->lane_handlers[lane].context;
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

enum octo_err octo_service_admin(struct octo_service *service,
                                 const struct octo_service_admin_request *request,
                                 octo_service_admin_done *done, void *context)
{
    return octo_admin_jobs_add(&service->admin, request, done, context);
}

/* ---- One that waits -------------------------------------------------------------------------- */

bool octo_service_may_wait(const struct octo_service *service, const char *instead)
{
    if (!octo_loop_is_own(&service->loop))
        return true;
    octo_log(OCTO_SHIM_ERROR, "call-refused",
             "why=\"this thread runs the node, so it cannot wait for it\" do=\"Use %s, or another "
             "thread.\"",
             instead);
    return false;
}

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

    if (result != NULL)
        result->size = 0;
    if (!octo_service_may_wait(service, "octo_service_ask"))
        return OCTO_FATE_NOT_READY;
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

/* The request is released before the callback, which may start another one. */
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

static void begin(struct octo_service *service, struct request *request)
{
    static const enum octo_call_kind kinds[] = {[OCTO_PROPOSE] = OCTO_CALL_WRITE,
                                                [OCTO_PROPOSE_FREES] = OCTO_CALL_WRITE_FREES,
                                                [OCTO_QUERY] = OCTO_CALL_READ,
                                                [OCTO_QUERY_STALE] = OCTO_CALL_READ_STALE};
    struct octo_server_event event = {.kind = OCTO_SERVER_CALL,
                                      .call = {.token = request,
                                               .kind = kinds[request->how],
                                               .command = request->bytes + OCTO_CALL_HEADROOM_BYTES,
                                               .size = request->size}};

    if (service->host->ended)
        settle(service, request, OCTO_FATE_NOT_READY, NULL, 0);
    else
        (void)octo_host_step(service->host, &event);
}

static void measure(struct octo_service *service)
{
    const struct octo_node *node = octo_server_kernel(service->host->server);
    struct octo_node_report report = {.things = 0};
    struct octo_members members = {.index = 0};
    struct octo_server_view view;

    octo_server_look(service->host->server, &view);
    if (node != NULL) {
        octo_node_tell(node, octo_shim_machine(&service->host->options), &report);
        octo_node_members(node, &members);
    }
    struct octo_service_metrics metrics = {.role = view.kernel.role,
                                           .leader = service->leader,
                                           .term = view.kernel.term,
                                           .last = view.kernel.last,
                                           .commit = view.kernel.commit,
                                           .applied = view.kernel.applied,
                                           .snapshot = view.kernel.snapshot,
                                           .nodes_connected = octo_members_count(view.connected),
                                           .requests_waiting = view.calls,
                                           .things = report.things,
                                           .things_bytes = report.things_bytes,
                                           .disk_errors = view.meter->disk_errors,
                                           .restarts = view.restarts,
                                           .voters = octo_members_voting(&members),
                                           .learners = members.learners,
                                           .disk_waiting = view.disk_pending};
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        metrics.members[i] = members.items[i].id;
        metrics.match[i] = report.nodes[i].match;
    }
    memcpy(metrics.fates, view.meter->fates, sizeof metrics.fates);
    memcpy(metrics.elections, view.meter->elections, sizeof metrics.elections);
    pthread_mutex_lock(&service->lock);
    service->metrics = metrics;
    service->syncs = view.meter->syncs;
    service->commits = view.meter->commits;
    pthread_mutex_unlock(&service->lock);
}

/* Takes all requests that are queued for the loop. */
static struct request *waiting_take(struct octo_service *service)
{
    struct request *first = service->first;

    service->first = NULL;
    service->last = &service->first;
    service->woken = false;
    return first;
}

static void begin_all(struct octo_service *service, struct request *request)
{
    while (request != NULL) {
        struct request *next = request->next;
        begin(service, request);
        request = next;
    }
}

static bool on_iteration(void *context)
{
    struct octo_service *service = context;
    const octo_time_ns now = octo_clock();

    if (now >= service->measured + METRICS_NS) {
        service->measured = now;
        measure(service);
    }
    pthread_mutex_lock(&service->lock);
    struct request *waiting = waiting_take(service);
    const bool to_stop = service->to_stop && !service->stopping;
    pthread_mutex_unlock(&service->lock);
    begin_all(service, waiting);
    octo_admin_jobs_report(&service->admin);
    if (to_stop)
        octo_host_stop(service->host, "asked by the program");
    octo_lane_handlers_iteration(service->host, octo_clock());
    return service->stopping && !octo_lane_handlers_quiet(service->host);
}

static void on_effect(void *context, const struct octo_server_effect *effect)
{
    struct octo_service *service = context;

    if (effect->kind == OCTO_SERVER_ANSWER) {
        settle(service, effect->answer.token, effect->answer.fate, effect->answer.result,
               effect->answer.size);
    } else if (effect->kind == OCTO_SERVER_LEADER) {
        service->leader = effect->leader.node;
        if (service->options.leader != NULL)
            service->options.leader(service->options.context, effect->leader.node,
                                    effect->leader.term);
    } else if (effect->kind == OCTO_SERVER_APPLIED) {
        if (service->options.applied != NULL)
            service->options.applied(service->options.context, effect->applied);
    } else {
        octo_assert(effect->kind == OCTO_SERVER_STOPPING);
        service->stopping = true;
        pthread_mutex_lock(&service->lock);
        service->closed = true;
        pthread_mutex_unlock(&service->lock);
        octo_lane_handlers_stop(service->host);
    }
}

/* Waking the loop is enough, because on_iteration follows. */
static void on_wake(uv_async_t *handle)
{
    (void)handle;
}

static void on_idle(uv_timer_t *timer)
{
    (void)timer;
}

/* ---- The end --------------------------------------------------------------------------------- */

static void end(struct octo_service *service)
{
    struct octo_host *host = service->host;

    pthread_mutex_lock(&service->lock);
    service->closed = service->gone = true;
    struct request *waiting = waiting_take(service);
    pthread_mutex_unlock(&service->lock);
    begin_all(service, waiting); /* The server has exited, so they are refused. */
    octo_lane_handlers_end(host);
    measure(service);
    octo_host_close(host);
    octo_loop_remove(&service->loop);
    octo_admin_jobs_end(&service->admin);
    service->over = true;
    octo_log(OCTO_SHIM_INFO, "stopped", "node=%u", host->options.node_id);
    if (service->options.ended != NULL)
        service->options.ended(service->options.context, host->reason, host->why);
}

static void *run(void *context)
{
    struct octo_service *service = context;

    octo_loop_claim(&service->loop, pthread_self());
    (void)uv_run(&service->host->loop, UV_RUN_DEFAULT);
    end(service);
    return NULL;
}

static void destroy(struct octo_service *service)
{
    if (service->host != NULL) {
        octo_lane_handlers_free(service->host);
        octo_host_free(service->host);
    }
    for (uint32_t i = 0; service->requests != NULL && i < service->options.requests_max; i++)
        free(service->requests[i].bytes);
    free(service->requests);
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
        octo_assert(!pthread_equal(pthread_self(), service->thread)); /* not from a callback */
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
    octo_loop_claim(&service->loop, pthread_self()); /* The program may move its loop. */
    (void)uv_run(&service->host->loop, UV_RUN_NOWAIT);
    octo_host_iteration(service->host);
    uv_update_time(&service->host->loop);
    if (service->host->ended)
        end(service);
}

/* ---- The start ------------------------------------------------------------------------------- */

static bool memory_take(struct octo_service *service)
{
    service->requests = calloc(service->options.requests_max, sizeof *service->requests);
    service->last = &service->first;
    for (uint32_t i = service->options.requests_max; service->requests != NULL && i > 0; i--)
        give_back(service, &service->requests[i - 1]);
    return service->requests != NULL;
}

static enum octo_err start(struct octo_service *service, char *why, size_t why_bytes)
{
    struct octo_host *host = service->host;

    host->program = (struct octo_host_program){
        .context = service, .iteration = on_iteration, .effect = on_effect};
    octo_admin_jobs_init(&service->admin, service, &host->options);
    octo_loop_add(&service->loop, host->options.directory);
    (void)snprintf(why, why_bytes, "no memory");
    if (!memory_take(service) || uv_async_init(&host->loop, &service->wake, on_wake) != 0)
        return OCTO_ERR_FULL;
    (void)uv_timer_init(&host->loop, &service->idle);
    (void)uv_timer_start(&service->idle, on_idle, IDLE_TURN_MS, IDLE_TURN_MS);
    enum octo_err err = OCTO_ERR_OK;
    if (service->options.rpc != NULL)
        err = octo_rpc_endpoint_open(service, host, service->options.rpc, why, why_bytes);
    if (err == OCTO_ERR_OK && service->options.ships != NULL)
        err = octo_ships_open(service, host, service->options.ships, why, why_bytes);
    uint32_t clients_max = 0;
    if (err == OCTO_ERR_OK && service->options.listen) {
        clients_max = octo_host_clients_fit(host, why, why_bytes);
        err = clients_max > 0 ? OCTO_ERR_OK : OCTO_ERR_RANGE;
    }
    if (err == OCTO_ERR_OK)
        err = octo_host_open(host, clients_max, service->options.requests_max, why, why_bytes);
    if (err != OCTO_ERR_OK || service->options.own_loop)
        return err;
    if (pthread_create(&service->thread, NULL, run, service) == 0) {
        octo_loop_claim(&service->loop, service->thread); /* The thread may start late. */
        return OCTO_ERR_OK;
    }
    (void)snprintf(why, why_bytes, "the system has no thread for the node");
    return OCTO_ERR_FULL;
}

/* When the program's own thread runs the loop, a write to a broken connection must not kill the
 * program. */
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
        /* The threads that start here block all signals, which are for the program's threads. */
        (void)sigfillset(&all);
        (void)pthread_sigmask(SIG_SETMASK, &all, &former);
        *started = service; /* the first callback may need it */
        err = start(service, why, why_bytes);
        (void)pthread_sigmask(SIG_SETMASK, &former, NULL);
        if (err != OCTO_ERR_OK) {
            octo_host_close(service->host);
            octo_loop_remove(&service->loop);
            octo_admin_jobs_end(&service->admin);
        }
    }
    if (err != OCTO_ERR_OK) {
        *started = NULL;
        destroy(service);
    }
    return err;
}

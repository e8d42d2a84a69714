#include "server/process/state.h"

/* However many clients wait, their queries take a bounded share of the event loop. */
#define CHECK_NS      OCTO_MS
#define CHECK_QUERIES 64u
#define CHECK_BYTES   (256u * 1024u)
#define SWEEP_NS      (10 * OCTO_MS)

static void list_append(struct server_waits *waits, struct server_wait *wait)
{
    octo_assert(!wait->parked);
    octo_assert((waits->count == 0) == (waits->last == NULL));
    wait->parked = true;
    wait->next = NULL;
    wait->previous = waits->last;
    *(waits->last != NULL ? &waits->last->next : &waits->first) = wait;
    waits->last = wait;
    waits->count++;
}

static void list_remove(struct server_waits *waits, struct server_wait *wait)
{
    octo_assert(wait->parked);
    octo_assert(waits->count > 0);
    octo_assert((wait->previous == NULL) == (waits->first == wait));
    octo_assert((wait->next == NULL) == (waits->last == wait));
    *(wait->previous != NULL ? &wait->previous->next : &waits->first) = wait->next;
    *(wait->next != NULL ? &wait->next->previous : &waits->last) = wait->previous;
    wait->parked = false;
    waits->count--;
    waits->unchecked = (uint32_t)octo_min_u64(waits->unchecked, waits->count);
}

/* The read sees all that this node has applied. Later entries are checked when the wait is parked,
 * so a change that races with the read is not missed. */
static void read_begin(struct octo_server *server, struct server_wait *wait)
{
    octo_assert(wait->client != NULL);
    if (wait->parked)
        list_remove(&server->waits, wait);
    wait->read_at = server->now;
    wait->checked = server->kernel.view.applied;
    octo_gateway_begin(server->gateway, wait->gateway_client, server->now,
                       &(struct octo_gateway_request){
                           .command = wait->command, .size = wait->size, .reads = true});
}

void server_wait_begin(struct octo_server *server, struct server_wait *wait,
                       struct redis_client *client, octo_gateway_client gateway_client,
                       const struct octo_resp_request *request)
{
    *wait = (struct server_wait){.client = client,
                                 .gateway_client = gateway_client,
                                 .command = request->command,
                                 .size = request->size,
                                 .tag = request->tag,
                                 .until = server->now + request->wait_ms * OCTO_MS};
    read_begin(server, wait);
}

/* A node that has lost its leader applies nothing, so its waits read again from time to time. */
static octo_time_ns poll_at(const struct octo_server *server, const struct server_wait *wait)
{
    return wait->read_at + server->kernel.config.election_timeout_ns;
}

bool server_wait_parks(struct octo_server *server, struct server_wait *wait, enum octo_fate fate,
                       const uint8_t *result, uint32_t size)
{
    struct server_waits *waits = &server->waits;

    octo_assert(!wait->parked);
    if (wait->client == NULL || fate != OCTO_FATE_DONE || wait->read_at >= wait->until ||
        octo_resp_tag(result, size) != wait->tag) {
        wait->client = NULL;
        return false;
    }
    list_append(waits, wait);
    if (wait->checked != server->kernel.view.applied)
        waits->unchecked = waits->count;
    const octo_time_ns due = octo_min_u64(wait->until, poll_at(server, wait));
    waits->sweep_at = waits->count == 1 ? due : octo_min_u64(waits->sweep_at, due);
    return true;
}

void server_wait_shorten(struct octo_server *server, struct server_wait *wait)
{
    wait->until = 0;
    if (wait->parked)
        read_begin(server, wait);
}

void server_wait_cancel(struct octo_server *server, struct server_wait *wait)
{
    if (wait->parked)
        list_remove(&server->waits, wait);
    wait->client = NULL;
}

static void changes_check(struct octo_server *server)
{
    struct server_waits *waits = &server->waits;
    uint32_t queries = 0;
    uint64_t bytes = 0;

    while (waits->unchecked > 0 && queries < CHECK_QUERIES && bytes < CHECK_BYTES) {
        struct server_wait *wait = waits->first;
        struct octo_buffer result = {.size = 0};
        octo_assert(wait != NULL); /* `unchecked` never exceeds `count`. */
        waits->unchecked--;
        list_remove(waits, wait);
        if (wait->checked != waits->applied) {
            const bool readable = server_read_stale(server, wait->command, wait->size, &result);
            waits->check_at = server->now + CHECK_NS;
            queries++;
            bytes += (uint64_t)wait->size + result.size;
            wait->checked = waits->applied;
            if (!readable || octo_resp_tag(result.bytes, result.size) != wait->tag) {
                read_begin(server, wait);
                continue;
            }
        }
        list_append(waits, wait);
    }
}

static void sweep(struct octo_server *server)
{
    const bool unready = octo_server_unready(server) != NULL;
    octo_time_ns due = server->now + server->kernel.config.election_timeout_ns;
    struct server_wait *next;

    for (struct server_wait *wait = server->waits.first; wait != NULL; wait = next) {
        next = wait->next;
        if (server->now >= wait->until || (unready && server->now >= poll_at(server, wait)))
            read_begin(server, wait);
        else
            due = octo_min_u64(due, wait->until);
    }
    server->waits.sweep_at = octo_max_u64(due, server->now + SWEEP_NS);
}

void server_waits_iteration(struct octo_server *server)
{
    struct server_waits *waits = &server->waits;

    octo_assert(waits->unchecked <= waits->count);
    octo_assert(waits->count <= server->redis.count);
    while (server->lifecycle.stopping && waits->first != NULL) {
        struct redis_client *client = waits->first->client;
        server_wait_cancel(server, waits->first);
        server_redis_done(server, client, OCTO_FATE_NOT_READY, NULL, 0);
    }
    if (waits->applied != server->kernel.view.applied) {
        waits->applied = server->kernel.view.applied;
        waits->unchecked = waits->count;
    }
    if (server->now >= waits->check_at)
        changes_check(server);
    if (waits->count > 0 && server->now >= waits->sweep_at)
        sweep(server);
}

octo_time_ns server_waits_deadline(const struct octo_server *server)
{
    const struct server_waits *waits = &server->waits;

    if (waits->count == 0)
        return OCTO_NEVER;
    return octo_min_u64(waits->sweep_at, waits->unchecked > 0 ? waits->check_at : OCTO_NEVER);
}

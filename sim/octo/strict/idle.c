/* The strict phase requires that an idle node holds on to nothing that its work has needed. */
#include "sim/octo/server/clients/state.h"
#include "sim/octo/strict/strict.h"

#include <stdio.h>
#include <stdlib.h>

#define SEGMENTS_BEYOND 3u /* One is reserved beyond segments_max, and two wait to be recycled. */
#define SNAPSHOT_FILES  3u /* These are the newest, the one before, and space for the next. */
#define PAGE_BYTES      (64u << 10)

/* Returns true, and says so, if a node has more of something than its bound. */
static bool exceeds(octo_node_id id, const char *what, uint64_t count, uint64_t bound, char *why,
                    size_t size)
{
    if (count > bound)
        (void)snprintf(why, size, SAY_NODE " is idle, and has %" PRIu64 " %s instead of %" PRIu64,
                       id, count, what, bound);
    return count > bound;
}

static uint32_t sessions_count(const struct octo_world *world, octo_node_id id)
{
    struct octo_node_report report;

    octo_node_tell(replicas_of(world)->nodes[id].node, &(const struct octo_machine){.usage = NULL},
                   &report);
    return report.sessions;
}

static bool kernel_busy(const struct octo_world *world, octo_node_id id, char *why, size_t size)
{
    const struct octo_config *const config = &replicas_of(world)->config;
    const struct octo_simdisk *const disk = world->hosts[id].disk;
    const uint32_t segments = config->segments_max + SEGMENTS_BEYOND;
    struct octo_node_view view;

    (void)replica_look(world, id, &view);
    /* With snapshot_log_bytes, a large state defers its snapshots. */
    const bool counted = config->snapshot_entries != 0 && config->snapshot_log_bytes == 0 &&
                         world->machine->snapshot != NULL && world->machine->restore != NULL;
    return exceeds(id, "main segments", octo_simdisk_listed(disk, OCTO_FILE_MAIN), segments, why,
                   size) ||
           exceeds(id, "recovery segments", octo_simdisk_listed(disk, OCTO_FILE_RECOVERY), segments,
                   why, size) ||
           exceeds(id, "snapshot files", octo_simdisk_listed(disk, OCTO_FILE_SNAPSHOT),
                   SNAPSHOT_FILES, why, size) ||
           (counted && exceeds(id, "entries after its snapshot", view.applied - view.snapshot,
                               2 * (uint64_t)config->snapshot_entries, why, size));
}

/* Returns the value of a gauge, or 0 if the page has none. */
static uint64_t gauge(const char *page, const char *line)
{
    const char *const at = strstr(page, line);

    return at != NULL ? strtoull(at + strlen(line), NULL, 10) : 0;
}

static bool tables_busy(struct octo_world *world, const struct machine *machine, char *why,
                        size_t size)
{
    struct block_pool *const pool = &servers_of(world)->pool;
    struct octo_buffer page = {.bytes = pool_take(pool, PAGE_BYTES), .capacity = PAGE_BYTES - 1};
    const char *const text = (const char *)page.bytes;
    struct octo_server_view view;

    octo_server_look(machine->process.server, &view);
    octo_server_metrics_page(machine->process.server, &page);
    page.bytes[page.size] = '\0';
    const uint64_t waiting = gauge(text, "\nocto_requests_waiting ") + view.calls + view.waits;
    const uint64_t clients = gauge(text, "\nocto_client_connections ");
    pool_give(pool, page.bytes, PAGE_BYTES);
    return exceeds(machine->id, "waiting requests", waiting, 0, why, size) ||
           exceeds(machine->id, "clients", clients, 0, why, size);
}

static bool has_clients(const struct octo_world *world, octo_node_id id, char *why, size_t size)
{
    const struct machine *const machine = machine_of(world, id);
    uint32_t others = 0;

    for (uint32_t i = 0; i < machine->connection_capacity; i++) {
        const struct connection *const connection = machine->connections[i];
        others += connection != NULL && connection->socket != NULL &&
                  octo_connection_port(i) != OCTO_PORT_PEER;
    }
    return exceeds(id, "connections of clients", others, 0, why, size);
}

static bool serves_clients(struct octo_world *world, octo_node_id id, char *why, size_t size)
{
    return has_clients(world, id, why, size) ||
           tables_busy(world, machine_of(world, id), why, size);
}

static bool server_busy(struct octo_world *world, octo_node_id id, char *why, size_t size)
{
    const struct machine *const machine = machine_of(world, id);

    return serves_clients(world, id, why, size) ||
           exceeds(id, "sessions", sessions_count(world, id), replicas_of(world)->strict.sessions,
                   why, size) ||
           exceeds(id, "bytes of its heap", machine->heap.blocks.bytes,
                   servers_of(world)->idle_bytes[machine->capacity], why, size);
}

/* Sessions expire only when another one is opened, so those of crashed nodes may still be there.
 * The library keeps a session for each concurrent call, so each member may add one for the requests
 * of the strict phase. A call that its client has given up is still in flight, and may yet open a
 * session. The sessions are therefore counted when no server has a request, and all have applied
 * the same entries. */
bool strict_clients_left(struct octo_world *world, char *why, size_t size)
{
    if (replicas_of(world)->server == NULL)
        return true;
    server_clients_leave(world);
    for (uint32_t set = strict_members(world); set != 0; set &= set - 1) {
        if (serves_clients(world, (octo_node_id)__builtin_ctz(set), why, size))
            return false;
    }
    if (replicas_leader(world) == 0 || !world->engine->at_rest(world, why, size))
        return false;
    replicas_of(world)->strict.sessions =
        sessions_count(world, strict_pick(world, strict_members(world))) +
        (cluster_speaks_redis(world) ? 0 : host_count(strict_members(world)));
    return true;
}

enum strict_result strict_idle(struct octo_world *world, bool first, char *why, size_t size)
{
    const bool servers = replicas_of(world)->server != NULL;

    if (first && servers)
        server_clients_leave(world);
    for (uint32_t set = strict_members(world); set != 0; set &= set - 1) {
        const octo_node_id id = (octo_node_id)__builtin_ctz(set);
        if (kernel_busy(world, id, why, size) || (servers && server_busy(world, id, why, size)))
            return STRICT_WAITS;
    }
    return STRICT_DONE;
}

/* This is an engine for test_availability.py. Any node passes a request to all nodes, each of which
 * appends to a file, and it replies once a majority has done so.
 *
 * WITHIN_MS and FAULTS are the claim of availability. With NEEDS_ALL, a node waits for all nodes.
 * REPLY_MS delays each reply. With VOTERS, only that set of nodes counts. With EXITS, a node exits
 * at each request while it cannot reach all others.
 */
#include "sim/engine_raft.h"
#include "sim/farm/farm.h"

#include <stdlib.h>

#define OPERATIONS_MAX 16384u
#define TICK_NS        (70 * OCTO_MS)

enum { WRITE, WRITTEN, REPLY, TICK }; /* A token is operation << 16 | node << 8 | one of these. */

struct node {
    struct octo_at *at;
    uint32_t nodes, voters;
    int file;
    uint64_t size;
    octo_time_ns tick_at;
    uint16_t written[OPERATIONS_MAX];
};

static uint64_t setting(const char *name)
{
    return getenv(name) != NULL ? strtoull(getenv(name), NULL, 0) : 0;
}

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *node = memset(octo_heap_alloc(at, sizeof *node), 0, sizeof *node);

    (void)id;
    node->at = at;
    node->nodes = nodes;
    node->voters = setting("VOTERS") != 0 ? (uint32_t)setting("VOTERS") : (2u << nodes) - 2;
    node->file = octo_fs_open(at, "log", OCTO_FS_O_CREATE | OCTO_FS_O_TRUNCATE);
    if (setting("VOTERS") != 0)
        octo_raft_voters(at, node->voters);
    octo_after(at, 0, TICK);
    return node;
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *node = context;
    const uint64_t word = operation->id << 16 | WRITE;

    for (uint32_t to = 1; to <= node->nodes; to++) {
        if (setting("EXITS") != 0 && !octo_reachable(node->at, to))
            octo_exit(node->at, "a node is missing");
        if ((node->voters >> to & 1) != 0)
            octo_send(node->at, to, &word, sizeof word);
    }
}

static void message(void *context, uint32_t from, const void *bytes, size_t size)
{
    static const uint8_t block[4096];
    struct node *node = context;
    const uint64_t operation = *(const uint64_t *)bytes >> 16;
    const int voters = __builtin_popcount(node->voters);

    (void)size;
    if ((uint8_t) * (const uint64_t *)bytes == WRITE) {
        const struct octo_fs_request append = {
            .op = OCTO_FS_WRITE, .fd = node->file, .data = block, .size = 1, .offset = node->size};
        node->size += sizeof block;
        octo_fs_submit(node->at, &append, operation << 16 | from << 8 | WRITTEN);
        return;
    }
    node->written[operation] |= (uint16_t)(1u << from);
    if (__builtin_popcount(node->written[operation]) ==
        (setting("NEEDS_ALL") != 0 ? voters : voters / 2 + 1))
        octo_after(node->at, setting("REPLY_MS") * OCTO_MS, operation << 16 | REPLY);
}

static void wake(void *context, uint64_t token, int64_t result)
{
    struct node *node = context;

    if ((uint8_t)token == TICK) {
        octo_always(node->at, octo_now(node->at) >= node->tick_at, "no timer expires early");
        node->tick_at = octo_now(node->at) + TICK_NS - 2; /* Clocks are rounded. */
        octo_after(node->at, TICK_NS, TICK);
    } else if ((uint8_t)token == REPLY) {
        octo_reply(node->at, token >> 16, "ok", 2);
    } else if (result > 0) {
        octo_send(node->at, (uint8_t)(token >> 8), &token, sizeof token);
    }
}

int main(int argc, char **argv)
{
    const struct octo_model model = {.size = sizeof model,
                                     .generate = octo_model_counters.generate};
    const bool serves = setting("NO_REQUEST") == 0;
    const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "quorum",
        .survives = (uint32_t)setting("SURVIVES"),
        .nodes_max = (uint32_t)setting("NODES_MAX"),
        .operations = 16,
        .start = start,
        .message = message,
        .request = serves ? request : NULL,
        .wake = wake,
        .model = serves ? &model : NULL,
    };

    if (getenv("WITHIN_MS") != NULL)
        octo_engine_availability(setting("WITHIN_MS") * OCTO_MS, (uint32_t)setting("FAULTS"));
    octo_farm_use();
    return octo_engine_main(argc, argv, &engine);
}

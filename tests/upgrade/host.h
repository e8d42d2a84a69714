/* A node behind an interface that hides its kernel. host.c is compiled once against each release,
 * and node.c runs any of them as a process. */
#ifndef OCTO_TESTS_UPGRADE_HOST_H
#define OCTO_TESTS_UPGRADE_HOST_H

#include <stdbool.h>
#include <stdint.h>

#define CLIENTS 4u

/* What a node does, told to whoever runs the cluster. */
struct world_calls {
    void (*send)(uint32_t from, uint32_t to, const uint8_t *bytes, uint32_t size);
    /* applied: how many commands of that client this node had applied with this one. */
    void (*reply)(uint32_t from, uint64_t client, uint64_t sequence, bool ok, uint64_t applied);
    void (*halt)(uint32_t id, const char *reason);
};

struct host_state {
    bool leads;
    uint64_t applied;
    uint64_t base; /* The log begins after this index. */
    uint64_t digest;
};

struct host;

struct host_calls {
    /* The node's files are in the working directory. */
    struct host *(*start)(uint32_t id, uint32_t nodes, uint64_t seed, bool format, uint64_t now,
                          const struct world_calls *world);
    void (*message)(struct host *host, uint64_t now, const uint8_t *bytes, uint32_t size);
    void (*request)(struct host *host, uint64_t now, uint64_t client, uint64_t sequence);
    uint64_t (*timer)(struct host *host, uint64_t now); /* returns when it wants the next */
    void (*look)(const struct host *host, struct host_state *state);
};

#endif

/* A node behind calls that say nothing of its kernel: host.c is compiled once against
 * each release, and nodes of all of them are one cluster in main.c, or as processes (node.c). */
#ifndef OCTO_TESTS_UPGRADE_HOST_H
#define OCTO_TESTS_UPGRADE_HOST_H

#include <stdbool.h>
#include <stdint.h>

#define CLIENTS 4u

/* What a node leaves on its disk. Each operation is durable at once. */
struct disk_file {
    uint8_t kind;
    uint32_t number;
    uint32_t size;
    uint8_t *bytes;
};

struct disk {
    struct disk_file files[256];
    uint32_t count;
};

/* What a node does, told to whoever runs the cluster. */
struct world_calls {
    void (*send)(uint32_t from, uint32_t to, const uint8_t *bytes, uint32_t size);
    /* applied: how many commands of that client this node had applied with this one. */
    void (*reply)(uint32_t from, uint64_t client, uint64_t sequence, bool ok, uint64_t applied);
    void (*halt)(uint32_t id, const char *reason);
};

struct host_state {
    bool leads;
    uint64_t applied, commit, snapshot, base;
    uint64_t digest;
};

struct host;

struct host_calls {
    /* disk NULL: the working directory. */
    struct host *(*start)(uint32_t id, uint32_t nodes, uint64_t seed, bool format, uint64_t now,
                          struct disk *disk, const struct world_calls *world);
    void (*stop)(struct host *host); /* as a kill does: nothing is asked of the node */
    void (*message)(struct host *host, uint64_t now, const uint8_t *bytes, uint32_t size);
    void (*request)(struct host *host, uint64_t now, uint64_t client, uint64_t sequence);
    uint64_t (*timer)(struct host *host, uint64_t now); /* returns when it wants the next */
    void (*look)(const struct host *host, struct host_state *state);
};

#endif

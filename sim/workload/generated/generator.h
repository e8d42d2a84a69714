/* This chooses the operations of a workload for programs, their times and their nodes. The shape of
 * the load is part of the swarm configuration, and each operation is a decision of its client.
 * Private to sim/. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_GENERATOR_H
#define OCTO_SIM_WORKLOAD_GENERATED_GENERATOR_H

#include "sim/sim.h"
#include "sim/workload/generated/answer.h"

#define GENERATOR_CLIENTS_MAX   64u
#define GENERATOR_KEYS_MAX      8u /* are in use at a time */
#define GENERATOR_REMOVABLE_MAX 4u /* elements that a client takes from one read */

/* An impatient client begins its next operation this soon after one that has not succeeded. */
#define GENERATOR_RETRY_NS (50 * OCTO_MS)

struct generator_settings {
    enum generated_kind kind;
    uint32_t functions; /* bits of enum generated_function */
    uint32_t clients;
    uint32_t nodes;       /* The operations go to those of this set that are in service. */
    octo_time_ns time_ns; /* The clients work for about this long. */
    octo_time_ns gap_ns;  /* Their operations are at least this far apart, on average. */
    bool impatient;       /* Their waits are judged, so they soon try another node. */
};

enum generator_role {
    ROLE_MIXED = 0,
    ROLE_READER,
    ROLE_FOLLOWER, /* It reads at once what has just been written on another node. */
};

struct generator_client {
    enum generator_role role;
    octo_node_id node;
    octo_time_ns due, began, moved;
    uint32_t sequence;
    uint32_t refusals; /* writes in a row that have not succeeded */
    uint32_t moves;    /* to other nodes since one has */
    int64_t offset;    /* of its next poll */
    int64_t follows;   /* It reads this key next. 0: any. */
    /* It may remove these elements at the node that has returned them in its latest read. */
    int64_t removable[GENERATOR_REMOVABLE_MAX];
    uint32_t removable_count;
    octo_node_id removable_at;
};

struct generator {
    struct generator_settings settings;
    octo_time_ns period_ns; /* A client performs `burst` operations in about this time. */
    octo_time_ns spread_ns; /* If this is not 0, all bursts begin within it. */
    uint32_t burst;
    uint32_t write_ppm;
    uint32_t remove_ppm; /* of the writes; 0 without `remove` or `delete` */
    uint32_t parts_max;
    uint32_t key_count, key_writes; /* A key is retired after so many writes. */
    bool skewed;                    /* Each key is used half as often as the one before it. */
    struct generator_key {
        int64_t key, value; /* The value is the latest that has been written or read. */
        uint32_t writes;
    } keys[GENERATOR_KEYS_MAX];
    int64_t last_key, last_value; /* Both count from 1. */
    int64_t probes;
    uint32_t abandoned; /* elements of a queue, since the shape was drawn */
    /* The load first visits the nodes on which no client begins, to see whether they serve. Those
     * that are still `silent` at `revisit_at` get one more visit. */
    uint32_t unvisited, silent;
    octo_time_ns revisit_at;
    struct generator_client clients[GENERATOR_CLIENTS_MAX];
};

/* generator_init draws the shape of the load. Clients are numbered from 0. */
void generator_init(struct generator *generator, struct octo_world *world,
                    const struct generator_settings *settings);
/* generator_redraw draws it again, with new keys. The clients stay on their nodes. */
void generator_redraw(struct generator *generator, struct octo_world *world);

/* generator_probe returns an operation that finds out whether the cluster serves. It depends on no
 * operation of generator_next. `attempt` counts the client's probes. */
struct generated_op generator_probe(struct generator *generator, const struct octo_world *world,
                                    uint32_t client, uint32_t attempt);

/* generator_writes says whether the workload's functions include a write, or an acquire.
 * generator_probes_write says whether all of its probes are such operations. */
bool generator_writes(const struct generator *generator);
bool generator_probes_write(const struct generator *generator);
/* generator_write returns such an operation for key 0, with a value above all earlier ones, or a
 * small transfer. The
 * caller sets `node`, and `expected` if it is a compare-and-set. */
struct generated_op generator_write(struct generator *generator);

/* generator_next returns the operation that a client begins now, at or after its `due`. A client
 * that `holds` the lock releases it. */
struct generated_op generator_next(struct generator *generator, struct octo_world *world,
                                   uint32_t number, bool holds);

/* generator_ended follows each such operation. It sets `due` of the client, and may bring that of
 * others forward. The client's process is `lost` if it has exited or timed out. */
void generator_ended(struct generator *generator, struct octo_world *world, uint32_t number,
                     const struct generated_op *op, const struct answer *answer, bool lost);

struct generator_aim {
    octo_node_id node;
    bool writes; /* This holds as far as the workload's functions allow. */
    int64_t key; /* 0: any. A compare-and-set keeps a key whose value is known. */
};

/* generator_fresh_key returns a key that has not been used, or 0 if the workload has no such keys.
 */
int64_t generator_fresh_key(struct generator *generator);

/* generator_aimed is generator_next at any time, for a client that holds nothing. */
struct generated_op generator_aimed(struct generator *generator, struct octo_world *world,
                                    uint32_t number, struct generator_aim aim);

#endif

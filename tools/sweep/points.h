/* What the sweeps share. Private to tools/sweep/. */
#ifndef OCTO_TOOLS_SWEEP_POINTS_H
#define OCTO_TOOLS_SWEEP_POINTS_H

#include "tools/sweep/sweep.h"

#define SWEEP_WORLD_BYTES ((size_t)32 << 20)

enum sweep_copy {
    SWEEP_COPY_BEFORE, /* before an event of the base run */
    SWEEP_COPY_AFTER,
    SWEEP_COPY_AGAIN, /* before an event of the recovery after a crash */
    SWEEP_COPY_LATER,
    SWEEP_COPIES,
};

struct sweep_sums {
    uint64_t crashes, kills, halts;
    uint64_t faults[OCTO_CHANCE_COUNT];
    uint64_t probes[OCTO_MARK_COUNT];
};

/* A hash map. All zeros is an empty one. */
struct sweep_same {
    uint64_t *keys;
    uint64_t *values;
    size_t count, capacity;
};

struct sweep_run {
    struct sweep_row *row;
    const struct sweep_options *options;
    uint64_t *point;
    FILE *out;
    void *block; /* the world's memory */
    void *copies[SWEEP_COPIES];
    struct sweep_world *world;
    struct sweep_same runs;               /* states that power losses have left so far */
    struct sweep_same recoveries;         /* those states, with their recovery's number of points */
    void (*judge)(struct sweep_run *run); /* NULL: just run to the end */
    uint64_t salt;                        /* mixed into the keys; identifies the damage done */
    const void *context;                  /* passed to judge */
};

double sweep_clock(void);
const char *sweep_name(enum sweep_kind sweep);

void sweep_run_open(struct sweep_run *run);
void sweep_run_close(struct sweep_run *run);

/* sweep_point_wanted counts a point and returns whether it is to be run. */
bool sweep_point_wanted(struct sweep_run *run);

/* sweep_point_run runs a world whose fault is injected or scheduled, and records the result. */
void sweep_point_run(struct sweep_run *run, const char *what);

/* sweep_step_guarded is sweep_world_step; a failed assert is a verdict. */
bool sweep_step_guarded(struct sweep_world *world);

/* sweep_base_end checks the base run, which has no injected fault. */
void sweep_base_end(struct sweep_run *run);

/* sweep_same_key hashes the state from which a run continues after a power loss of the affected
 * node: the bytes on its disk, the roles, terms and logs of the others, the clients' requests, and
 * the committed entries. It ignores the time, messages in flight and election jitter. */
uint64_t sweep_same_key(const struct sweep_world *world, octo_node_id affected);

/* sweep_same_at returns a pointer to a key's value, which is 0 for a new key, valid until the next
 * call. *seen (may be NULL) is set to whether the key existed. */
uint64_t *sweep_same_at(struct sweep_same *same, uint64_t key, bool *seen);
void sweep_same_free(struct sweep_same *same);

/* sweep_recovery_run runs the recovery of the affected node, which is down, and injects a power
 * loss at each of its disk operations. `first` describes the earlier fault. */
void sweep_recovery_run(struct sweep_run *run, const char *first);

/* sweep_damage runs the sweep `damage` or `mend` for one row. */
void sweep_damage(struct sweep_run *run);

#endif

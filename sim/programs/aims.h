/* Faults that Octo aims by itself (docs/search.md): outages that outlast the timeouts of programs,
 * and faults just after moments that any program shows. What they inject are timed lines of a plan,
 * so a replay needs none of this state. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_AIMS_H
#define OCTO_SIM_PROGRAMS_AIMS_H

#include "sim/world/world.h"

#define MOMENT_SLOTS 2048u

enum moment_kind {
    MOMENT_OUTAGE = 0, /* the start of a window, which has no name */
    MOMENT_LOG,
    MOMENT_FILE,
    MOMENT_CONNECTION,
    MOMENT_RESTART,
};

struct moment {
    enum moment_kind kind;
    octo_node_id node, peer; /* `peer` is the other end of a connection, or 0. */
    uint64_t name;           /* Moments of one kind that are alike have the same. */
};

/* The counts are over all nodes, and saturate. */
struct moment_count {
    uint64_t name; /* 0: the slot is free */
    uint16_t in_run, in_faults;
    uint8_t faults;
};

/* This is the fault that is about to occur. There is none if `at_ns` is 0. */
struct aimed_fault {
    octo_time_ns at_ns;
    octo_time_ns length_ns;
    enum octo_fault kind;
    octo_node_id node;
    uint64_t bits;
};

struct aims {
    bool on; /* The scenario leaves the schedule to Octo. */

    /* The seed draws these. */
    bool outages;
    uint32_t log_ppm;   /* This share of the log lines is selected. 0: no moment of any kind is. */
    uint64_t selection; /* random bits that say which */

    octo_node_id server; /* This node has answered the latest operation that succeeded. */
    struct aimed_fault next;
    uint32_t fault_count; /* after moments */
    uint32_t outage_count;
    octo_time_ns outage_ends_ns; /* of the latest one */
    bool outage_cuts;            /* It is a partition. */
    uint32_t name_count;
    struct moment_count counts[MOMENT_SLOTS];
};

/* ---- aims.c ---------------------------------------------------------------------------------- */

/* aims_draw follows the drawing of the kinds of fault. It returns how much longer than `time` the
 * faults of this seed last. */
octo_time_ns aims_draw(struct octo_world *world);
/* aims_follow queues a fault shortly after a moment. False: none is possible now. */
bool aims_follow(struct octo_world *world, const struct moment *moment, uint64_t bits);
/* These are `window` and `aimed` of struct octo_engine_cluster. */
bool aims_window(struct octo_world *world);
bool aims_inject(struct octo_world *world);

/* ---- moments.c: a computer has shown a moment. They ignore computers that are no nodes. ------ */

void moment_logged(struct octo_world *world, uint32_t computer, const char *line);
void moment_unlinked(struct octo_world *world, uint32_t computer, const char *name);
void moment_connected(struct octo_world *world, uint32_t computer, uint32_t dialer, uint16_t port);
void moment_restarted(struct octo_world *world, octo_node_id id);

#endif

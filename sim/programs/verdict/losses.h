/* With `may-lose`, a kill or a power loss of any node may take the latest writes, and those that
 * were never acknowledged (docs/programs/checks.md). This marks them in the history, so that the
 * checkers need no times. A write that has survived the crash loses its mark again, or a mistake in
 * the recovery could lose it unnoticed. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_LOSSES_H
#define OCTO_SIM_PROGRAMS_VERDICT_LOSSES_H

#include "sim/history/read.h"
#include "sim/sim.h"

/* A zeroed one is empty. operations_end frees it. */
struct losses {
    octo_time_ns clock, read_at; /* what losses_clock has last returned, and when */
    struct node_crash {
        octo_time_ns time, clock;
        size_t event_count; /* of the history, at that time */
        octo_node_id node;
        bool loses_power;
    } * crashes;
    size_t crash_count;
    /* These are the marked changes, except dequeues. */
    struct marked_write {
        uint32_t event; /* of its completion */
        int64_t value;
        bool removes;
        bool is_undone;     /* A read has shown that, so the mark stays. */
        uint32_t witnesses; /* These nodes have shown its effect since the last crash. */
    } * marked;
    size_t marked_count;
};

/* losses_clock returns the time by which writes age. It stands still while any node is paused, or
 * its disk is slow or failing. Call it periodically: it may also stand for one period before. */
octo_time_ns losses_clock(struct octo_world *world);
/* losses_fault follows each fault of the world, whose actor may be no node, and the kill of a node
 * that has not stopped after SIGTERM. losses_answered follows a completion, which is the last event
 * of the history. */
void losses_fault(struct octo_world *world, enum octo_fault kind, uint32_t actor);
void losses_answered(struct octo_world *world);
/* losses_unmark follows the survival of marked[index], and moves the last one to its place. The
 * write's age begins again, because its node may have had no time to sync it. */
void losses_unmark(struct octo_world *world, size_t index);

/* losses_explain adds to the evidence how old a lost write was at the first crash between two
 * offsets of the history's text: where it was last known to be stored, and where it was missed. */
void losses_explain(struct octo_world *world, const struct history_source *write, uint32_t seen,
                    uint32_t missed);

#endif

/* This counts the nodes that serve together, compares them with those that do after the faults,
 * and says whether a run has the evidence to pass. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_CENSUS_H
#define OCTO_SIM_PROGRAMS_VERDICT_CENSUS_H

#include "sim/programs/verdict/streaks.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/generator.h"

/* A set of nodes has bit n for node n. A zeroed census is empty. */
struct census {
    const struct generator *generator; /* It says which operations are probes. NULL: all are. */
    bool closed;                       /* A fault or an action has occurred. */
    uint32_t before;                   /* the most nodes that have served at one time */
    uint32_t prompt;                   /* These have served before they refused anything. */
    uint32_t refused;
    uint32_t steady; /* These have refused nothing since they last served, */
    uint64_t served_event[OCTO_SIM_NODES_MAX + 1]; /* which was at this event. */
    uint32_t after;                                /* These have served since the faults ended. */
    uint32_t excused;                              /* These have been counted as excused. */
    uint32_t sent_before, sent_after; /* Data from these has reached another computer. */
    bool writes, wrote, wrote_after;  /* A write has ended; succeeded; done so after the faults. */
    octo_node_id writer;              /* It has taken the latest one; 0: not known. */
    bool operated;                    /* An operation has succeeded. */
    bool asserted;                    /* An assertion of a `client` has held. */
    octo_time_ns recovered_at; /* An operation that began after healing succeeded then. 0: none. */
    struct streaks streaks;    /* once it is closed */

    /* The latest write that succeeded began then. Until one has ended, any operation counts. */
    octo_time_ns worked_from;
    octo_time_ns write_began;       /* The first write began then. 0: none has. */
    bool was_refused;               /* A write has ended before the first one succeeded. */
    struct fault_counts had_before; /* The run had these faults when that succeeded. */
    octo_time_ns awaited_ns;        /* The faults have been put off for so long, to follow it. */
};

/* An operation that has ended. */
struct census_operation {
    octo_node_id node; /* 0: not known */
    octo_time_ns began;
    bool ok;
    bool writes; /* An acquire does, and a dequeue does not. */
};

/* census_begin names the generator of a workload. census_close follows a fault that the world does
 * not count. */
void census_begin(struct octo_world *world, const struct generator *generator);
void census_close(struct octo_world *world);
void census_note(struct octo_world *world, const struct census_operation *operation);
/* census_write_begins follows the start of the first write. census_await notes that the faults are
 * put off. census_idle_faults returns the classes of fault that have only preceded the first
 * successful write. */
void census_write_begins(struct octo_world *world);
void census_await(struct octo_world *world, octo_time_ns ns);
fault_set census_idle_faults(const struct octo_world *world);
/* census_answered also follows each generated operation. */
void census_answered(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                     const struct answer *answer);
/* census_sent follows the arrival of a node's data at another computer. */
void census_sent(struct octo_world *world, octo_node_id id);

/* These return the nodes in service whose disks have rotted or were erased, and those whose disks
 * have returned EIO since their start. */
uint32_t census_damaged(const struct octo_world *world);
uint32_t census_failing(const struct octo_world *world);
/* census_in_doubt returns the nodes in service that an action has failed to remove or to add. Its
 * request may have taken effect all the same, so they may or may not be members. */
uint32_t census_in_doubt(const struct octo_world *world);

/* census_is_stated says whether `min-serving` demands its number, whatever has served before. */
bool census_is_stated(const struct octo_world *world);
/* census_required returns how many nodes have to serve, if those of `serving` do: at least 1.
 * census_suffices says whether they are enough, counts the excuses, and describes the lack. */
uint32_t census_required(const struct octo_world *world, uint32_t serving);
bool census_suffices(struct octo_world *world, uint32_t serving, char lack[OCTO_WHY_BYTES]);

/* census_excuses_stall says whether so many disks are damaged that no progress is due, and counts
 * that excuse. If the cluster still `reads`, disks that have returned errors count too. */
bool census_excuses_stall(struct octo_world *world, bool reads);
/* census_needs_restart returns the nodes of census_failing whose errors alone would excuse a stall.
 */
uint32_t census_needs_restart(const struct octo_world *world);

/* census_judge follows the check of the history. It ends a run that lacks evidence, and then
 * returns false. census_observe adds the warnings of a run that has come to its end. */
bool census_judge(struct octo_world *world);
void census_observe(const struct octo_world *world, struct observations *out);

#endif

/* A plan inside a world, and the recorder. Private to sim/. */
#ifndef OCTO_SIM_DECISIONS_TABLE_H
#define OCTO_SIM_DECISIONS_TABLE_H

#include "sim/plan/waits.h"
#include "sim/world/world.h"

#define PLAN_NO_LINE UINT32_MAX

/* The world's copy of a line that has a time or named values, or is an operation. */
struct plan_entry {
    struct octo_plan_line line;
    uint32_t number;           /* of the line in its plan */
    struct plan_bytes command; /* bytes == NULL: the line gives no command */
    /* An operation of programs began then, and has these bits OP_* of sim/plan/tries.h. */
    octo_time_ns began_ns;
    uint8_t course;
};

/* Decisions are found in an open-addressing table, by the hash of their keys. */
struct plan_slot {
    uint64_t name; /* 0: free */
    uint64_t bits;
    const struct plan_entry *entry; /* NULL: the line has only bits */
    octo_time_ns matched_ns;
    uint32_t hits; /* of a line that floats, or a preemption that names its function */
    uint32_t number;
    uint8_t fault;
    bool none;
    bool matched;
};

/* The `branch` lines. */
struct plan_branches {
    struct octo_plan_line *lines; /* those that change the seed */
    uint32_t count;
    octo_time_ns lines_until; /* After this time the other lines of the plan are ignored. */
    octo_time_ns no_return;   /* OCTO_NEVER: there is none, or it is already in the trace */
};

/* How the clock and the names of a plan differ from those of its run (sim/faults/timed.h). */
struct plan_course {
    bool follows;                          /* A wait has ended. */
    octo_time_ns plan_ns, run_ns;          /* These two were the same moment. */
    octo_time_ns listens_ns;               /* The run has last given up a wait then. */
    uint8_t nodes[OCTO_SIM_NODES_MAX + 1]; /* by their names in the plan */
    uint32_t matches;                      /* of the next line's trigger */
    uint32_t missed;  /* 1 more than the index in `faults` of the first wait in vain, or 0 */
    uint16_t crashed; /* Bit n says that a timed line has crashed node n. */
    uint8_t exceeded; /* Timed lines have exceeded these limits (enum timed_limit). */
};

struct octo_world_plan {
    struct octo_plan source; /* for programs, a copy from which the run can be repeated */
    enum octo_plan_base base;
    uint64_t schedule_seed;
    octo_time_ns quiet_ns, stage_ns;
    uint32_t mask;
    bool probes[OCTO_MARK_COUNT]; /* coverage probes that the run must reach */
    char expect[OCTO_SIGNATURE_BYTES];
    struct plan_slot *slots;
    uint8_t *data;
    struct plan_entry *faults; /* the timed ones, by time and then by line */
    uint32_t fault_count, faults_done;
    uint32_t next_wait;     /* in `faults`; fault_count: none is left */
    struct trigger trigger; /* of that line */
    struct plan_course course;
    struct plan_slot *floating; /* the lines with `from=` in place of a count, behind `slots` */
    uint32_t floating_count;
    struct plan_entry *operations; /* the `op` lines */
    uint32_t operation_count;
    bool has_commands;
    struct plan_branches branches;
    uint32_t stale_line; /* the first line that was not followed, or PLAN_NO_LINE */
    char stale_why[OCTO_PLAN_ERROR_BYTES];
};

/* plan_slot_of returns the slot of a key, or a free one if the plan has no line for it. */
static inline struct plan_slot *plan_slot_of(const struct octo_world_plan *plan,
                                             const struct octo_key *key)
{
    const uint64_t name = octo_key_hash(0, key) | 1;
    uint32_t at = (uint32_t)(name >> 32) & plan->mask;

    while (plan->slots[at].name != 0 && plan->slots[at].name != name)
        at = (at + 1) & plan->mask;
    return &plan->slots[at];
}

/* plan_wait_find sets `next_wait` and `trigger`, once `faults_done` has changed. */
void plan_wait_find(struct octo_world *world);
/* plan_clock returns the plan's time now. plan_shifted returns the run's time for one of the plan.
 * plan_due does too, or returns OCTO_NEVER while a wait holds that time back. */
octo_time_ns plan_clock(const struct octo_world *world);
octo_time_ns plan_shifted(const struct octo_world_plan *plan, octo_time_ns time);
octo_time_ns plan_due(const struct octo_world_plan *plan, octo_time_ns time);
/* plan_node returns the node that has a name of the plan now, and plan_name_of is its reverse. Both
 * return other actors unchanged. */
uint8_t plan_node(const struct octo_world_plan *plan, uint64_t name);
uint8_t plan_name_of(const struct octo_world_plan *plan, uint64_t node);

/* plan_stale notes that a line did not do what it says. Only the first note is kept. */
__attribute__((format(printf, 3, 4))) void plan_stale(struct octo_world *world,
                                                      const struct plan_entry *entry,
                                                      const char *format, ...);

/* branches_install returns false if the arena is full. branches_record adds the plan's branches to
 * a recording of programs, for the choices that no line records. The world must have a plan. */
bool branches_install(struct octo_world *world, const struct octo_plan *plan) OCTO_MUST_USE;
void branches_record(struct octo_plan *plan, const struct octo_world *world);

/* If this is not NULL, it is told each key that is asked of a plan (past.h). */
extern _Thread_local void (*plan_key_asked)(const struct octo_key *key);

/* plan_current returns the entry of the latest decision, or NULL if it has none. */
const struct plan_entry *plan_current(void);

/* plan_recorder returns the plan that is being recorded, or NULL. plan_record_line adds a line
 * to it and returns the index. */
struct octo_plan *plan_recorder(void);
uint32_t plan_record_line(const struct octo_plan_line *line);
/* plan_record_text adds a value to its last line, if there is a recording. */
void plan_record_text(enum plan_value name, const char *text);

/* workload_record_end removes the commands and results that a replay must not rely on. */
void workload_record_end(struct octo_plan *plan, const struct octo_world *world,
                         enum octo_property violated);

#endif

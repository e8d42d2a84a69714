/* How seeds of programs go around a known defect. Private to sim/.
 *
 * A minimized plan needs each of its faults, so preventing one is enough. The rule is the first of
 * these that the plan has, which is the narrowest:
 *
 *     rule         the plan has                  seeds do not
 *     loss         a power loss that names what  lose or damage those changes
 *                  it loses
 *     window       a header `window`, or a fault inject that kind shortly after that event
 *                  behind a wait
 *     operation    a line `crash-at-io`          cut the power at that operation on such a file
 *     combination  only faults at fixed times    inject one kind after and during the others
 *     classes      single resets, or the last    have any reset, or any last restart
 *                  restart
 *     loss         only the power loss of the    lose what the header `loses` names, or without it
 *                  final check                   any change, in any power loss
 *
 * Only what a seed draws is prevented, so a recorded plan replays without any rule. */
#ifndef OCTO_SIM_PLAN_AVOIDANCE_H
#define OCTO_SIM_PLAN_AVOIDANCE_H

#include "sim/base/fault_sets.h"
#include "sim/plan/values.h"
#include "sim/scenario/programs.h"

#define AVOIDANCES_MAX       32u
#define AVOIDANCE_FAULTS_MAX 16u /* A plan with more is not minimized. */
#define AVOIDANCE_TEXT_BYTES 640u
#define OMISSION_RULES_MAX   16u

enum avoidance_rule {
    AVOID_LOSS = 1,
    AVOID_WINDOW,
    AVOID_OPERATION,
    AVOID_COMBINATION,
    AVOID_CLASSES,
    AVOID_COMMAND, /* Only a list of defects of linked code has this. */
};

/* This has no pointers, because processes share it. */
struct avoidance {
    char name[32];                        /* of the plan's file, in reports */
    char signature[OCTO_SIGNATURE_BYTES]; /* of its failure */
    enum avoidance_rule rule;
    char files[PLAN_PATTERN_BYTES]; /* LOSS: as `loses=`; OPERATION: one pattern; COMMAND: its kind
                                     */
    uint8_t operation;              /* OPERATION: the detail of a CRASH_AT_IO decision */

    fault_set classes; /* CLASSES leaves these out, because the plan needs `fault`. */

    /* WINDOW and COMBINATION prevent this fault. An empty name matches all. */
    enum fault_class fault;
    char role[PROGRAMS_NAME_BYTES], action[PROGRAMS_NAME_BYTES];

    /* WINDOW: the plan's fault came delay_ns after this event, on such a node. */
    struct trigger event;
    enum avoided_node { ON_ANY_NODE, ON_THAT_NODE, ON_ANOTHER_NODE } node;

    /* COMBINATION: so many faults had begun, and so many of those still lasted. */
    uint8_t begun[FAULT_CLASS_COUNT], lasting[FAULT_CLASS_COUNT];
    bool early; /* The cluster did not serve yet. */
};

/* These apply to one scenario. `path` is the file of --known, as a replay command names it. */
struct avoidances {
    const char *path;
    uint32_t count;
    struct avoidance items[AVOIDANCES_MAX];
};

/* What one run of a seed leaves out, besides what --known says: see struct run_request. It has no
 * pointers, and a zeroed one changes nothing.
 *
 * The seed draws no fault of the `classes`, and takes other kinds where it has a choice. Each class
 * stands for itself, so without KILL there may still be a LAST_KILL (see fault_set_whole). Without
 * FINAL_POWER_LOSS, the power still fails for the final check, but no change is lost. The seed also
 * follows the `rules`, which come from avoidance_derive and need no name. A shared start is not
 * affected, and its events open no window of these rules.
 *
 * Steps, and the kinds that `require` still lacks, are never left out. Neither are the restarts
 * that are no faults, such as the kill before a store's last reads. So ask result.faults what a run
 * has had. The omission appears in no report and no replay command: to repeat or minimize such a
 * run, make it again with a `recording` in the readable form, which replays exactly without it. */
struct omission {
    fault_set classes;
    uint32_t rule_count; /* at most OMISSION_RULES_MAX */
    struct avoidance rules[OMISSION_RULES_MAX];
    bool is_brief; /* A seed that shares its start has no outage that lengthens its run. */
    uint64_t step; /* The reference run becomes the step run with this step_run_id, or 0. */
};

/* A rule about kills is one about all crashes, and so includes power losses. */
static inline enum fault_class avoided_family(enum fault_class fault)
{
    return fault == FAULT_CLASS_POWER_LOSS ? FAULT_CLASS_KILL : fault;
}

/* avoidance_derive fills all of *out but its name. It returns NULL, or a static text that says why
 * the plan gives no rule. */
const char *avoidance_derive(const struct octo_plan *plan, struct avoidance *out);

/* avoidance_last_fault returns the line that a header `window` is about, or NULL. */
const struct octo_plan_line *avoidance_last_fault(const struct octo_plan *plan);

/* avoidance_text says in words what is prevented, and returns `text`. Rules that differ have
 * different texts. */
const char *avoidance_text(const struct avoidance *avoidance, char text[AVOIDANCE_TEXT_BYTES]);

/* avoidances_of returns what a seed avoids with the options of any host, or NULL for nothing. Two
 * seeds of each start group avoid nothing, so that the defects still show. */
const struct avoidances *avoidances_of(const struct octo_sim_options *options, uint64_t seed);

/* avoidance_sets_scene says whether a wait is for an election, an answer or a printed number. Any
 * other event is more likely to open the window of a defect. */
bool avoidance_sets_scene(const struct trigger *trigger);

#endif

/* Sets and counts of the classes of fault in fault_kinds.h. All is pure. Private to sim/.
 *
 * sim/plan/fault_classes.h counts the faults of a plan, and struct run_result has those of a run.
 * struct omission (sim/plan/avoidance.h) makes a seed leave a set out. */
#ifndef OCTO_SIM_BASE_FAULT_SETS_H
#define OCTO_SIM_BASE_FAULT_SETS_H

#include "sim/base/fault_kinds.h"

/* Bit n stands for enum fault_class n, and bit 0 is never set. The numbers may change with a
 * release, so store fault_set_text instead. */
typedef uint64_t fault_set;

#define FAULT_SET(id)   ((fault_set)1 << FAULT_CLASS_##id)
#define FAULT_SET_LAST  (FAULT_SET(LAST_SIGTERM) | FAULT_SET(LAST_KILL) | FAULT_SET(LAST_POWER_LOSS))
#define FAULT_SET_BYTES 1024u /* for the words or the text of any set */

/* These mostly change the timing, so a plan often keeps one by chance. */
#define FAULT_SET_TIMING                                                                     \
    (FAULT_SET(MESSAGE) | FAULT_SET(CLOCK_SKEW) | FAULT_SET(SLOW_DISK) | FAULT_SET(THREAD) | \
     FAULT_SET(DELAY))

static inline fault_set fault_set_of(enum fault_class which)
{
    return which != FAULT_CLASS_NONE ? (fault_set)1 << which : 0;
}

static inline bool fault_set_has(fault_set set, enum fault_class which)
{
    return (set >> which & 1) != 0;
}

/* A set of enum octo_fault. Those numbers are released, so plans store the words. */
struct kind_set {
    uint64_t words[2];
};
static_assert(OCTO_FAULT_COUNT <= 128, "a set has a bit for each kind");

static inline bool kind_set_has(struct kind_set set, enum octo_fault kind)
{
    return (set.words[kind / 64] >> kind % 64 & 1) != 0;
}

static inline void kind_set_add(struct kind_set *set, enum octo_fault kind)
{
    set->words[kind / 64] |= (uint64_t)1 << kind % 64;
}

struct fault_counts {
    uint32_t of[FAULT_CLASS_COUNT];
};

/* fault_counts_set returns the classes that have a count. */
fault_set fault_counts_set(const struct fault_counts *counts);

/* kind_set_classes returns the classes that these kinds have in a run of linked code. */
fault_set kind_set_classes(struct kind_set kinds);

/* The last restart and the final check have classes of their own. fault_set_whole adds those that
 * stop a node in a way that the set has, so SIGTERM gains LAST_SIGTERM. */
fault_set fault_set_whole(fault_set set);

/* These write and return `text`. The words are "a kill, and a step of a clock", or "no fault". The
 * text is "kill,clock-step", or "". fault_set_parse reads such a text. It returns false, and leaves
 * *set alone, if a word is no class. */
const char *fault_set_words(fault_set set, char text[FAULT_SET_BYTES]);
const char *fault_set_text(fault_set set, char text[FAULT_SET_BYTES]);
bool fault_set_parse(const char *text, fault_set *set) OCTO_MUST_USE;

#endif

/* What tells defects of programs apart. This is pure. Private to sim/.
 *
 * A signature names a symptom, and one symptom may have several causes. A *cause* adds the classes
 * of fault that a plan needs, and the file operations that those faults hit. The same struct
 * describes all that a run had, so that a cause can *explain* a run without minimizing it. */
#ifndef OCTO_SIM_MIN_CAUSE_H
#define OCTO_SIM_MIN_CAUSE_H

#include "sim/base/fault_sets.h"
#include "sim/run/run.h"
#include "sim/world/survey.h"

#define CAUSE_PLACES_BYTES 512u
#define CAUSE_TEXT_BYTES   768u

/* These mostly change the timing, so a plan often keeps one by chance. */
#define FAULT_SET_TIMING \
    (FAULT_SET(MESSAGE) | FAULT_SET(CLOCK_SKEW) | FAULT_SET(SLOW_DISK) | FAULT_SET(THREAD))

/* This has no pointers, so processes can exchange it. */
struct cause {
    char symptom[OCTO_SIGNATURE_BYTES];
    fault_set classes;
    uint64_t fault_count; /* without those that only change the timing */
    /* Each item ends with a comma, as in "failed write of log,lost rename of *.tmp,". Those that do
     * not fit are left out. */
    char places[CAUSE_PLACES_BYTES];
};

/* cause_survey clears *cause, and returns a survey that collects its places during one run, also
 * from a checkpoint. cause_take then adds the rest of that run, which has this signature. */
struct run_survey cause_survey(struct cause *cause);
void cause_take(struct cause *cause, const struct run_result *result, const char *signature);

/* cause_reduce turns the description of a minimized plan's run into a cause. `needs_losses` says
 * whether the failure needs what the power loss of a final check has lost. */
void cause_reduce(struct cause *cause, bool needs_losses);

/* cause_symptom removes from a signature what varies within one defect: the texts that wrap an
 * inner error, the exit status, the offsets of a crash site, and the stage at which a recovery
 * stalls. */
void cause_symptom(const char *signature, char symptom[OCTO_SIGNATURE_BYTES]);

/* cause_is_specific says whether the symptom is a crash with its own message or site. That mostly
 * has one cause, which many faults can reach. */
bool cause_is_specific(const struct cause *cause);

/* cause_explains says whether a run has the symptom, the faults and the places of a cause. With
 * `wide`, SIGTERM stands for a kill even if the cause needs nothing else, and for a crash with its
 * own message any fault of the network stands for any other. */
bool cause_explains(const struct cause *cause, const struct cause *run, bool wide);

/* cause_is_same says whether two causes are one defect. They have one symptom, and one of these:
 * - They need the same faults, at the same places.
 * - They have lost or failed the same file operation.
 * - One explains the other, and that is a crash with its own message, or has a *rough* plan: one
 *   that has kept many more faults than it has needs.
 * cause_clocks_differ overrides these. It says whether, without such a message, both have places
 * and only one needs a step of a clock. */
bool cause_is_same(const struct cause *a, const struct cause *b);
bool cause_clocks_differ(const struct cause *a, const struct cause *b);
uint32_t cause_need_count(const struct cause *cause);

/* cause_shares_file says whether both have a place at one file, and cause_loses_names whether a
 * cause has places, and all are lost changes of a directory. */
bool cause_shares_file(const struct cause *a, const struct cause *b);
bool cause_loses_names(const struct cause *cause);

/* cause_is_milder orders runs by their harshest fault, and then by the number of their faults. */
bool cause_is_milder(const struct cause *a, const struct cause *b);

/* cause_preventer returns the classes that a seed has to leave out to lack one need of a cause, or
 * 0 if there is none. It chooses the need that was met in the fewest runs, or of a rough plan the
 * harshest; `runs_with` has a count for each class. It takes restarts or partitions only if nothing
 * else is needed, and then sets *is_broad. */
fault_set cause_preventer(const struct cause *cause, bool wide,
                          const uint64_t runs_with[FAULT_CLASS_COUNT], bool *is_broad);
const char *cause_preventer_words(fault_set classes, char text[FAULT_SET_BYTES]);

/* cause_title puts the symptom into plain words, and cause_text the faults. Both return `text`. */
const char *cause_title(const struct cause *cause, char text[CAUSE_TEXT_BYTES]);
const char *cause_text(const struct cause *cause, char text[CAUSE_TEXT_BYTES]);

#endif

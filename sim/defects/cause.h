/* What tells defects apart. This is pure. Private to sim/.
 *
 * A signature names a symptom, and one symptom may have several causes. A *cause* adds the classes
 * of fault that a plan needs, and the file operations that those faults hit. The same struct
 * describes all that a run had, so that a cause can *explain* a run without minimizing it. */
#ifndef OCTO_SIM_DEFECTS_CAUSE_H
#define OCTO_SIM_DEFECTS_CAUSE_H

#include "sim/base/fault_sets.h"
#include "sim/scenario/trigger.h"

constexpr uint32_t CAUSE_PLACES_MAX = 24;
constexpr uint32_t CAUSE_TEXT_BYTES = 768;
constexpr uint32_t PLACE_TEXT_BYTES = TRIGGER_TEXT_BYTES + 40;

/* A file operation that a fault has hit. For a state machine, it is the kind of command at which
 * that has failed, or the last other kind before a read whose answer is wrong. */
struct place {
    enum place_harm { PLACE_LOST = 1, PLACE_FAILED, PLACE_AT_COMMAND, PLACE_AFTER_COMMAND } harm;
    char operation[24];             /* "write", "rename" ...; "" for a command */
    char files[TRIGGER_TEXT_BYTES]; /* a pattern, "the directory", or the kind of command */
};

/* This has no pointers, so processes can exchange it. */
struct cause {
    char symptom[OCTO_SIGNATURE_BYTES];
    fault_set classes;
    uint64_t fault_count; /* without those that only change the timing */
    uint32_t place_count;
    struct place places[CAUSE_PLACES_MAX];
};

/* cause_place_add ignores a place that the cause has already, or has no space for. */
void cause_place_add(struct cause *cause, const struct place *place);

/* place_text writes and returns "lost rename of *.tmp". place_read takes such a text. */
const char *place_text(const struct place *place, char text[PLACE_TEXT_BYTES]);
[[nodiscard]] bool place_read(const char *text, struct place *place);

/* cause_reduce turns the description of a minimized plan's run into a cause. `needs_losses` says
 * whether the failure needs what the power loss of a final check has lost. */
void cause_reduce(struct cause *cause, bool needs_losses);

/* cause_symptom removes from a signature what varies within one defect: the texts that wrap an
 * inner error, the exit status, the offsets of a crash site, and the stage at which a recovery
 * stalls. */
void cause_symptom(const char *signature, char symptom[OCTO_SIGNATURE_BYTES]);

/* cause_is_specific says whether the symptom is a crash with its own message or site, or a failed
 * assertion or state machine. That mostly has one cause, which many faults can reach. */
bool cause_is_specific(const struct cause *cause);

/* cause_explains says whether a run has the symptom, the faults and the places of a cause. With
 * `wide`, SIGTERM stands for a kill even if the cause needs nothing else, and for a crash with its
 * own message any fault of the network stands for any other. */
bool cause_explains(const struct cause *cause, const struct cause *run, bool wide);

/* cause_is_met says the same of the faults and places alone, and cause_has_places of the places. */
bool cause_is_met(const struct cause *cause, const struct cause *run, bool wide);
bool cause_has_places(const struct cause *cause, const struct cause *run);

/* cause_is_harsher says whether a run or a plan has faults that can show a mistake which those of
 * the cause cannot, as a power loss shows a missing sync and a kill does not. A failed test and a
 * crash with its own message name their mistake, so nothing is harsher than their causes. */
bool cause_is_harsher(const struct cause *run, const struct cause *cause);
bool cause_names_mistake(const struct cause *cause);

/* cause_is_same says whether two causes are one defect. They have one symptom, and one of these:
 * - They need the same faults, at the same places.
 * - They have lost or failed the same file operation.
 * - One explains the other, and that is a crash with its own message, or has a *rough* plan: one
 *   that has kept many more faults than it has needs, but no harsher ones.
 * cause_clocks_differ overrides these. It says whether, without such a message, only one needs a
 * step of a clock. The relation is not transitive. */
bool cause_is_same(const struct cause *a, const struct cause *b);
bool cause_clocks_differ(const struct cause *a, const struct cause *b);

/* cause_needs returns all classes that meet a need, and cause_need_count the number of needs. */
fault_set cause_needs(const struct cause *cause);
uint32_t cause_need_count(const struct cause *cause);

/* cause_shares_file says whether both have a place at one file, and cause_loses_names whether a
 * cause has places, and all are lost changes of a directory. */
bool cause_shares_file(const struct cause *a, const struct cause *b);
bool cause_loses_names(const struct cause *cause);

/* cause_command returns the kind of command without which a cause cannot occur, or NULL. Of two, it
 * is the earlier, because the read may show other defects too. */
const char *cause_command(const struct cause *cause);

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

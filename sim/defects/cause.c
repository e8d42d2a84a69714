#include "sim/defects/cause.h"

#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/results/signatures.h"
#include "sim/results/tests.h"

#include <stdio.h>

#define KILLS    (FAULT_SET(KILL) | FAULT_SET(LAST_KILL))
#define SIGTERMS (FAULT_SET(SIGTERM) | FAULT_SET(LAST_SIGTERM))
#define POWER_LOSSES \
    (FAULT_SET(POWER_LOSS) | FAULT_SET(LAST_POWER_LOSS) | FAULT_SET(FINAL_POWER_LOSS))
#define CONNECTIONS (FAULT_SET(RESET) | FAULT_SET(LINK_RESET) | FAULT_SET(CONNECTION))
#define NETWORK     (CONNECTIONS | FAULT_SET(PARTITION) | FAULT_SET(MESSAGE) | FAULT_SET(CLIENT))

#define PLACES_SHOWN 3u

/* A state machine sees only commands, and an assertion names its place. So the faults that have led
 * there tell nothing apart. A prediction recurs whatever faults break it. */
static bool is_of_any_faults(const struct cause *cause)
{
    return begins_with(cause->symptom, "machine: ") || begins_with(cause->symptom, "assert: ") ||
           sim_signature_is_suspicion(cause->symptom);
}

bool cause_is_specific(const struct cause *cause)
{
    return is_of_any_faults(cause) ||
           (begins_with(cause->symptom, "crash: ") && (strstr(cause->symptom, " exits: ") != NULL ||
                                                       strstr(cause->symptom, " at <") != NULL));
}

/* ---- Places ---------------------------------------------------------------------------------- */

static const char *const harms[] = {[PLACE_LOST] = "lost ",
                                    [PLACE_FAILED] = "failed ",
                                    [PLACE_AT_COMMAND] = "at the command ",
                                    [PLACE_AFTER_COMMAND] = "after the command "};

const char *place_text(const struct place *place, char text[PLACE_TEXT_BYTES])
{
    (void)snprintf(text, PLACE_TEXT_BYTES, "%s%s%s%s", harms[place->harm], place->operation,
                   place->harm <= PLACE_FAILED ? " of " : "", place->files);
    return text;
}

bool place_read(const char *text, struct place *place)
{
    *place = (struct place){PLACE_AFTER_COMMAND, "", ""};
    while (place->harm > PLACE_LOST && !begins_with(text, harms[place->harm]))
        place->harm--;
    if (!begins_with(text, harms[place->harm]))
        return false;
    text += strlen(harms[place->harm]);
    if (place->harm <= PLACE_FAILED) {
        const char *const joint = strstr(text, " of ");
        if (joint == nullptr || (size_t)(joint - text) >= sizeof place->operation)
            return false;
        memcpy(place->operation, text, (size_t)(joint - text));
        text = joint + strlen(" of ");
    }
    return (size_t)snprintf(place->files, sizeof place->files, "%s", text) < sizeof place->files;
}

static bool has_place(const struct cause *cause, enum place_harm harm, const char *operation,
                      const char *files)
{
    for (const struct place *at = cause->places; at < cause->places + cause->place_count; at++) {
        if (at->harm == harm && strcmp(at->operation, operation) == 0 &&
            strcmp(at->files, files) == 0)
            return true;
    }
    return false;
}

void cause_place_add(struct cause *cause, const struct place *place)
{
    if (cause->place_count < CAUSE_PLACES_MAX &&
        !has_place(cause, place->harm, place->operation, place->files))
        cause->places[cause->place_count++] = *place;
}

static const char *command_of(const struct cause *cause, enum place_harm harm)
{
    for (const struct place *at = cause->places; at < cause->places + cause->place_count; at++) {
        if (at->harm == harm)
            return at->files;
    }
    return nullptr;
}

const char *cause_command(const struct cause *cause)
{
    const char *const earlier = command_of(cause, PLACE_AFTER_COMMAND);

    return earlier != nullptr ? earlier : command_of(cause, PLACE_AT_COMMAND);
}

/* A disk that is full for a time may have failed any operation. A write is also gone if its file
 * is. A run that is not minimized may have had any command before. */
static bool is_implied(const struct place *place, const struct cause *cause,
                       const struct cause *run, bool may_be_full)
{
    switch (place->harm) {
    case PLACE_LOST:
        return cause_is_specific(cause) && strcmp(place->operation, "write") == 0 &&
               has_place(run, PLACE_LOST, "create", place->files);
    case PLACE_FAILED:
        return may_be_full;
    case PLACE_AT_COMMAND:
        return false;
    case PLACE_AFTER_COMMAND:
        break;
    }
    return command_of(run, PLACE_AFTER_COMMAND) == nullptr;
}

static bool places_occur(const struct cause *cause, const struct cause *run, bool may_be_full)
{
    for (const struct place *at = cause->places; at < cause->places + cause->place_count; at++) {
        if (!is_implied(at, cause, run, may_be_full) &&
            !has_place(run, at->harm, at->operation, at->files))
            return false;
    }
    return true;
}

bool cause_has_places(const struct cause *cause, const struct cause *run)
{
    return places_occur(cause, run, fault_set_has(run->classes, FAULT_CLASS_FULL_DISK));
}

bool cause_shares_file(const struct cause *a, const struct cause *b)
{
    for (uint32_t i = 0; i < a->place_count; i++) {
        for (uint32_t k = 0; k < b->place_count; k++) {
            if (strcmp(a->places[i].files, b->places[k].files) == 0)
                return true;
        }
    }
    return false;
}

bool cause_loses_names(const struct cause *cause)
{
    for (const struct place *at = cause->places; at < cause->places + cause->place_count; at++) {
        if (at->harm != PLACE_LOST ||
            (strcmp(at->operation, "create") != 0 && strcmp(at->operation, "rename") != 0 &&
             strcmp(at->operation, "unlink") != 0))
            return false;
    }
    return cause->place_count > 0;
}

/* A power loss that has lost nothing is a kill. */
static fault_set classes_in_effect(const struct cause *cause)
{
    bool has_lost = false;

    for (uint32_t i = 0; i < cause->place_count; i++)
        has_lost |= cause->places[i].harm == PLACE_LOST;
    return has_lost || (cause->classes & POWER_LOSSES) == 0
               ? cause->classes
               : (cause->classes & ~POWER_LOSSES) | FAULT_SET(KILL);
}

void cause_reduce(struct cause *cause, bool needs_losses)
{
    uint32_t kept = 0;

    cause->classes &= needs_losses ? ~(fault_set)0 : ~FAULT_SET(FINAL_POWER_LOSS);
    for (uint32_t i = 0; i < cause->place_count; i++) {
        if (cause->places[i].harm != PLACE_LOST || (cause->classes & POWER_LOSSES) != 0)
            cause->places[kept++] = cause->places[i];
    }
    cause->place_count = kept;
    cause->classes = classes_in_effect(cause);
    if ((cause->classes & ~FAULT_SET_TIMING) != 0)
        cause->classes &= ~FAULT_SET_TIMING;
}

/* ---- Comparisons ----------------------------------------------------------------------------- */

/* The classes of a row are one need. */
static const struct {
    fault_set classes;
    const char *words;
} needs[] = {
    {KILLS, "kills"},
    {SIGTERMS, "SIGTERM"},
    {POWER_LOSSES, "power losses"},
    {FAULT_SET(FAILED_WRITE) | FAULT_SET(FULL_DISK), "failed writes and full disks"},
    {CONNECTIONS, "broken connections"},
    {FAULT_SET(PARTITION), "partitions"},
    {FAULT_SET(DUPLICATE), "duplicates"},
    {KILLS | POWER_LOSSES, "kills and power losses"},
    {KILLS | POWER_LOSSES | SIGTERMS, "all restarts"},
};
#define NEEDS (sizeof needs / sizeof needs[0])

/* Returns the classes that are one need with this one. With `coarse`, the network is one. */
static fault_set need_of(enum fault_class which, bool coarse)
{
    if (coarse && fault_set_has(NETWORK, which))
        return NETWORK;
    for (size_t i = 0; i < NEEDS; i++) {
        if (fault_set_has(needs[i].classes, which))
            return needs[i].classes;
    }
    return which != FAULT_CLASS_THREAD && which != FAULT_CLASS_DELAY ? fault_set_of(which) : 0;
}

/* A power loss includes a kill, so a cause with both needs only the first. */
static fault_set needs_of(const struct cause *cause, bool coarse)
{
    fault_set all = 0;

    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT; which++)
        all |= fault_set_has(cause->classes, which) ? need_of(which, coarse) : 0;
    return (all & POWER_LOSSES) != 0 ? all & ~KILLS : all;
}

/* Returns the classes of which a run must have one for the sake of `which`, or 0. */
static fault_set demand_of(const struct cause *cause, enum fault_class which, bool wide,
                           bool coarse)
{
    const fault_set all = needs_of(cause, coarse), need = need_of(which, coarse) & all;

    return need != KILLS ? need : KILLS | POWER_LOSSES | (wide || all != KILLS ? SIGTERMS : 0);
}

bool cause_is_met(const struct cause *cause, const struct cause *run, bool wide)
{
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT && !is_of_any_faults(cause);
         which++) {
        const fault_set demand = demand_of(cause, which, wide, wide && cause_is_specific(cause));
        if (demand != 0 && (run->classes & demand) == 0)
            return false;
    }
    return cause_has_places(cause, run);
}

bool cause_explains(const struct cause *cause, const struct cause *run, bool wide)
{
    return strcmp(cause->symptom, run->symptom) == 0 && cause_is_met(cause, run, wide);
}

fault_set cause_needs(const struct cause *cause)
{
    return needs_of(cause, false);
}

uint32_t cause_need_count(const struct cause *cause)
{
    fault_set seen = 0;
    uint32_t count = 0;

    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT; which++) {
        const fault_set need = need_of(which, false) & needs_of(cause, false);
        count += (need & ~seen) != 0;
        seen |= need;
    }
    return count;
}

static bool is_rough(const struct cause *cause)
{
    return cause->fault_count > cause_need_count(cause) + 1;
}

static enum fault_harshness harshness_of(fault_set classes)
{
    enum fault_harshness most = HARSH_NONE;

    for (enum fault_kind kind = 0; kind < FAULT_KIND_NONE; kind++) {
        const fault_set need = need_of(fault_rows[kind].in_class, false) & ~FAULT_SET_TIMING;
        if ((classes & need) != 0 && fault_rows[kind].harshness > most)
            most = fault_rows[kind].harshness;
    }
    return most;
}

bool cause_names_mistake(const struct cause *cause)
{
    return cause_is_specific(cause) || test_of_signature(cause->symptom) != nullptr;
}

bool cause_is_harsher(const struct cause *run, const struct cause *cause)
{
    return !cause_names_mistake(cause) &&
           harshness_of(classes_in_effect(run)) > harshness_of(cause->classes);
}

/* Most faults only lead a program to a file operation. A step of its clock rather makes it skip
 * one, such as a periodic sync, which is another mistake at the same place. */
bool cause_clocks_differ(const struct cause *a, const struct cause *b)
{
    return !cause_is_specific(a) && fault_set_has(a->classes ^ b->classes, FAULT_CLASS_CLOCK_STEP);
}

/* Says whether the further faults of `more` are taken to be spare. */
static bool covers(const struct cause *fewer, const struct cause *more)
{
    return cause_is_specific(more) ? cause_explains(fewer, more, true)
                                   : is_rough(more) && !cause_is_harsher(more, fewer) &&
                                         cause_explains(fewer, more, false);
}

bool cause_is_same(const struct cause *a, const struct cause *b)
{
    if (strcmp(a->symptom, b->symptom) != 0 || cause_clocks_differ(a, b))
        return false;
    return covers(a, b) || covers(b, a) ||
           ((needs_of(a, false) == needs_of(b, false) ||
             (a->place_count > 0 && b->place_count > 0)) &&
            (places_occur(a, b, false) || places_occur(b, a, false)));
}

bool cause_is_milder(const struct cause *a, const struct cause *b)
{
    return harshness_of(a->classes) != harshness_of(b->classes)
               ? harshness_of(a->classes) < harshness_of(b->classes)
               : a->fault_count < b->fault_count;
}

fault_set cause_preventer(const struct cause *cause, bool wide,
                          const uint64_t runs_with[FAULT_CLASS_COUNT], bool *is_broad)
{
    fault_set best = 0;
    uint64_t fewest = UINT64_MAX;

    *is_broad = true;
    for (enum fault_class which = FAULT_CLASS_NONE + 1; which < FAULT_CLASS_COUNT; which++) {
        const fault_set demand = demand_of(cause, which, wide, false);
        const bool broad = (demand & (KILLS | FAULT_SET(PARTITION))) != 0;
        uint64_t runs = 0;
        for (enum fault_class other = FAULT_CLASS_NONE + 1; other < FAULT_CLASS_COUNT; other++)
            runs += (demand & fault_set_of(other)) != 0 ? runs_with[other] : 0;
        if (is_rough(cause) && harshness_of(fault_set_of(which)) < harshness_of(cause->classes))
            continue;
        if (demand == 0 || (broad == *is_broad ? runs >= fewest : broad))
            continue;
        best = demand;
        fewest = runs;
        *is_broad = broad;
    }
    return best != 0 ? best : cause->classes & FAULT_SET(DELAY);
}

/* ---- Words ----------------------------------------------------------------------------------- */

const char *cause_preventer_words(fault_set classes, char text[FAULT_SET_BYTES])
{
    for (size_t i = 0; i < NEEDS; i++) {
        if (needs[i].classes == classes)
            return needs[i].words;
    }
    return classes == FAULT_SET(DELAY) ? "delays, lost messages and partitions"
                                       : fault_set_words(classes, text);
}

const char *cause_text(const struct cause *cause, char text[CAUSE_TEXT_BYTES])
{
    struct octo_text out = {text, CAUSE_TEXT_BYTES, 0};
    char classes[FAULT_SET_BYTES], place[PLACE_TEXT_BYTES];

    octo_text_add(&out, "%s", fault_set_words(cause->classes, classes));
    for (uint32_t i = 0; i < PLACES_SHOWN && i < cause->place_count; i++)
        octo_text_add(&out, "%s%s", i == 0 ? " (" : ", ", place_text(&cause->places[i], place));
    if (cause->place_count > 0)
        octo_text_add(&out, "%s", cause->place_count > PLACES_SHOWN ? ", and more)" : ")");
    return text;
}

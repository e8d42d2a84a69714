#include "sim/min/cause.h"

#include "sim/base/texts.h"
#include "sim/files/volume.h"
#include "sim/min/follow.h"
#include "sim/plan/parse.h"

#define KILLS    (FAULT_SET(KILL) | FAULT_SET(LAST_KILL))
#define SIGTERMS (FAULT_SET(SIGTERM) | FAULT_SET(LAST_SIGTERM))
#define POWER_LOSSES \
    (FAULT_SET(POWER_LOSS) | FAULT_SET(LAST_POWER_LOSS) | FAULT_SET(FINAL_POWER_LOSS))
#define CONNECTIONS (FAULT_SET(RESET) | FAULT_SET(LINK_RESET) | FAULT_SET(CONNECTION))
#define NETWORK     (CONNECTIONS | FAULT_SET(PARTITION) | FAULT_SET(MESSAGE) | FAULT_SET(CLIENT))

#define PLACES_SHOWN 3u

#define LOST   "lost "
#define FAILED "failed "

bool cause_is_specific(const struct cause *cause)
{
    return begins_with(cause->symptom, "crash: ") &&
           (strstr(cause->symptom, " exits: ") != NULL || strstr(cause->symptom, " at <") != NULL);
}

/* ---- Places ---------------------------------------------------------------------------------- */

static size_t place_size(const char *place)
{
    const size_t size = strcspn(place, ",");

    return size + (place[size] == ',');
}

static bool has_place(const char *places, const char *place)
{
    while (*places != '\0' && strncmp(places, place, place_size(place)) != 0)
        places += place_size(places);
    return *places != '\0';
}

/* A write is also gone if its file is. */
static bool has_lost_file(const char *places, const char *place)
{
    char creation[CAUSE_PLACES_BYTES];

    if (!begins_with(place, LOST "write of "))
        return false;
    place += strlen(LOST "write");
    (void)snprintf(creation, sizeof creation, LOST "create%.*s", (int)place_size(place), place);
    return has_place(places, creation);
}

/* A disk that is full for a time may have failed any operation. */
static bool places_occur(const struct cause *cause, const struct cause *run, bool may_be_full)
{
    for (const char *place = cause->places; *place != '\0'; place += place_size(place)) {
        if (!has_place(run->places, place) && !(may_be_full && begins_with(place, FAILED)) &&
            !(cause_is_specific(cause) && has_lost_file(run->places, place)))
            return false;
    }
    return true;
}

bool cause_shares_file(const struct cause *a, const struct cause *b)
{
    for (const char *at = a->places; (at = strstr(at, " of ")) != NULL; at++) {
        if (memmem(b->places, strlen(b->places), at, place_size(at)) != NULL)
            return true;
    }
    return false;
}

bool cause_loses_names(const struct cause *cause)
{
    for (const char *place = cause->places; *place != '\0'; place += place_size(place)) {
        if (!begins_with(place, LOST "create ") && !begins_with(place, LOST "rename ") &&
            !begins_with(place, LOST "unlink "))
            return false;
    }
    return cause->places[0] != '\0';
}

static void place_add(struct cause *cause, const char *how, const char *operation, const char *path)
{
    const size_t used = strlen(cause->places);
    char files[TRIGGER_TEXT_BYTES], place[2 * TRIGGER_TEXT_BYTES];

    min_files_of(path != NULL ? path : "", files);
    const size_t size = (size_t)snprintf(place, sizeof place, "%s%.20s of %s,", how, operation,
                                         files[0] != '\0' ? files : "the directory");
    if (!has_place(cause->places, place) && used + size < sizeof cause->places)
        memcpy(cause->places + used, place, size + 1);
}

/* A write that is torn and one that is lost lack the same sync. */
static void loss_take(void *context, octo_time_ns now, octo_node_id node, const char *word,
                      const char *path)
{
    const bool damaged =
        begins_with(word, "torn") || begins_with(word, "zeros") || begins_with(word, "garbage");

    (void)now;
    (void)node;
    place_add(context, LOST, damaged ? "write" : word, path);
}

static void failure_take(void *context, uint32_t detail, const char *path)
{
    const char *const operation = simfs_detail_text(detail);

    place_add(context, FAILED, operation != NULL ? operation : "use", path);
}

struct run_survey cause_survey(struct cause *cause)
{
    *cause = (struct cause){.classes = 0};
    return (struct run_survey){.context = cause,
                               .context_bytes = sizeof *cause,
                               .lost = loss_take,
                               .failed = failure_take};
}

/* ---- Runs and plans -------------------------------------------------------------------------- */

/* The minimizer turns the stall of a test into a pause. */
void cause_take(struct cause *cause, const struct run_result *result, const char *signature)
{
    const bool has_stalls = options_kind(&result->options)->has_stalls;

    cause_symptom(signature, cause->symptom);
    cause->classes = 0;
    cause->fault_count = 0;
    for (enum fault_class which = FAULT_CLASS_NONE + 1; which < FAULT_CLASS_COUNT; which++) {
        const fault_set bit =
            has_stalls && which == FAULT_CLASS_PAUSE ? FAULT_SET(THREAD) : fault_set_of(which);
        cause->classes |= result->faults.of[which] > 0 ? bit : 0;
        cause->fault_count += (bit & FAULT_SET_TIMING) == 0 ? result->faults.of[which] : 0;
    }
}

void cause_reduce(struct cause *cause, bool needs_losses)
{
    cause->classes &= needs_losses ? ~(fault_set)0 : ~FAULT_SET(FINAL_POWER_LOSS);
    const bool loses = (cause->classes & POWER_LOSSES) != 0;
    char *kept = cause->places;
    bool has_lost = false;

    for (const char *place = cause->places; *place != '\0';) {
        const size_t size = place_size(place);
        const bool is_loss = begins_with(place, LOST);
        has_lost |= is_loss && loses;
        if (!is_loss || loses)
            kept = (char *)memmove(kept, place, size) + size;
        place += size;
    }
    *kept = '\0';
    if (!has_lost && (cause->classes & POWER_LOSSES) != 0)
        cause->classes = (cause->classes & ~POWER_LOSSES) | FAULT_SET(KILL);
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
    return which != FAULT_CLASS_THREAD ? fault_set_of(which) : 0;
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

bool cause_explains(const struct cause *cause, const struct cause *run, bool wide)
{
    if (strcmp(cause->symptom, run->symptom) != 0)
        return false;
    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT; which++) {
        const fault_set demand = demand_of(cause, which, wide, wide && cause_is_specific(cause));
        if (demand != 0 && (run->classes & demand) == 0)
            return false;
    }
    return places_occur(cause, run, fault_set_has(run->classes, FAULT_CLASS_FULL_DISK));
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

/* Most faults only lead a program to a file operation. A step of its clock rather makes it skip
 * one, such as a periodic sync, which is another mistake at the same place. */
bool cause_clocks_differ(const struct cause *a, const struct cause *b)
{
    return !cause_is_specific(a) && a->places[0] != '\0' && b->places[0] != '\0' &&
           fault_set_has(a->classes ^ b->classes, FAULT_CLASS_CLOCK_STEP);
}

bool cause_is_same(const struct cause *a, const struct cause *b)
{
    if (cause_clocks_differ(a, b))
        return false;
    if (((cause_is_specific(b) || is_rough(b)) && cause_explains(a, b, true)) ||
        ((cause_is_specific(a) || is_rough(a)) && cause_explains(b, a, true)))
        return true;
    return strcmp(a->symptom, b->symptom) == 0 &&
           (needs_of(a, false) == needs_of(b, false) ||
            (a->places[0] != '\0' && b->places[0] != '\0')) &&
           (places_occur(a, b, false) || places_occur(b, a, false));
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
    return best;
}

/* ---- Words ----------------------------------------------------------------------------------- */

const char *cause_preventer_words(fault_set classes, char text[FAULT_SET_BYTES])
{
    for (size_t i = 0; i < NEEDS; i++) {
        if (needs[i].classes == classes)
            return needs[i].words;
    }
    return fault_set_words(classes, text);
}

const char *cause_text(const struct cause *cause, char text[CAUSE_TEXT_BYTES])
{
    struct octo_text out = {text, CAUSE_TEXT_BYTES, 0};
    char classes[FAULT_SET_BYTES];
    const char *place = cause->places;

    octo_text_add(&out, "%s", fault_set_words(cause->classes, classes));
    for (uint32_t i = 0; i < PLACES_SHOWN && *place != '\0'; i++, place += place_size(place))
        octo_text_add(&out, "%s%.*s", i == 0 ? " (" : ", ", (int)strcspn(place, ","), place);
    octo_text_add(&out, "%s", *place != '\0' ? ", and more)" : cause->places[0] != '\0' ? ")" : "");
    return text;
}

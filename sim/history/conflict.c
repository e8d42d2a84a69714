/* The search ends with the longest order that it found, and an operation that cannot follow it.
 * That operation has usually found a value that is out of date, or that never existed. A sentence
 * states only what the history shows in real time, and so holds for every order. */
#include "sim/history/conflict.h"
#include "common/text/text.h"
#include "sim/history/explain.h"
#include "sim/history/lost_append.h"
#include "sim/history/reader.h"

#include <inttypes.h>
#include <stdarg.h>

#define NONE       UINT32_MAX
#define LAST_CITED 3u /* operations of the order, if nothing simpler explains the conflict */
#define US         UINT64_C(1000)

struct finder {
    const struct history *history;
    const struct history_judgement *judgement;
    const struct history_voice *voice;
    struct conflict *conflict;
    const struct octo_history_operation *blocked;
    struct octo_history_value found; /* what the blocked operation has read, or has expected */
    bool has_appends;
    bool has_held; /* The key holds `found` somewhere in the order, or at its start. */

    /* These are operations of the order, or NONE. All but the first follow `origin`. */
    uint32_t origin; /* the last that writes `found` */
    uint32_t rival;  /* the first write, if it is a compare-and-set that expects `found` */
    uint32_t newer;  /* as in struct conflict */
    uint32_t seen;   /* the last read of another value that ends before the blocked one begins */
};

struct words {
    char text[HISTORY_LOCATION_BYTES];
};

static bool is_same(struct octo_history_value one, struct octo_history_value other)
{
    return one.hash == other.hash && one.size == other.size;
}

static bool is_absent(struct octo_history_value value)
{
    return value.size == OCTO_HISTORY_ABSENT;
}

static bool changes(const struct octo_history_operation *operation)
{
    return operation->kind != OCTO_HISTORY_READ && (operation->outcomes & OCTO_OUTCOME_OK) != 0;
}

/* The outcome is not asked for, because a write that has failed has none. */
static bool stores(const struct octo_history_operation *operation, struct octo_history_value value)
{
    if (operation->kind == OCTO_HISTORY_DELETE)
        return is_absent(value);
    return (operation->kind == OCTO_HISTORY_WRITE || operation->kind == OCTO_HISTORY_CAS) &&
           is_same(operation->value, value);
}

/* ---- Words ----------------------------------------------------------------------------------- */

static struct words client_of(const struct finder *finder, uint32_t number)
{
    const struct history_source *const source = &finder->history->sources[number];
    char shown[HISTORY_SHOWN_BYTES];
    struct words words;

    if (finder->voice != NULL)
        finder->voice->client(finder->voice->context, source, words.text);
    else
        (void)snprintf(words.text, sizeof words.text, "client %s",
                       history_shown(finder->history, source->client, shown));
    return words;
}

static struct words key_of(const struct finder *finder)
{
    const struct history_slice key = finder->history->sources[finder->judgement->blocked].key;
    char shown[HISTORY_SHOWN_BYTES];
    struct words words = {"the register"};

    if (key.size > 0)
        (void)snprintf(words.text, sizeof words.text, "key %s",
                       history_shown(finder->history, key, shown));
    return words;
}

static struct words words_of(const struct finder *finder, struct history_slice slice, bool absent)
{
    struct words words = {"nothing"};

    if (!absent && slice.size > 0)
        (void)history_shown(finder->history, slice, words.text);
    return words;
}

/* Returns what an operation writes, appends or reads. */
static struct words value_of(const struct finder *finder, uint32_t number)
{
    const struct octo_history_operation *const operation = &finder->history->operations[number];
    const struct history_source *const source = &finder->history->sources[number];

    return words_of(finder, source->value,
                    source->is_delete || operation->kind == OCTO_HISTORY_DELETE ||
                        is_absent(operation->value));
}

static struct words found_of(const struct finder *finder)
{
    const struct history_source *const source =
        &finder->history->sources[finder->judgement->blocked];

    return words_of(finder,
                    finder->blocked->kind == OCTO_HISTORY_CAS ? source->expected : source->value,
                    is_absent(finder->found));
}

/* Returns how long before the blocked operation began another one has ended. */
static struct words gap_of(const struct finder *finder, uint32_t earlier)
{
    const struct history_voice *const voice = finder->voice;
    const struct history_source *const sources = finder->history->sources;
    struct words words = {" before"};

    if (voice == NULL)
        return words;
    const uint64_t us =
        (voice->time_ns(voice->context, sources[finder->judgement->blocked].called) -
         voice->time_ns(voice->context, sources[earlier].answered)) /
        US;
    if (us >= 10 * US * US)
        (void)snprintf(words.text, sizeof words.text, ", %" PRIu64 " s earlier", us / US / US);
    else if (us >= US)
        (void)snprintf(words.text, sizeof words.text, ", %" PRIu64 " ms earlier", us / US);
    else
        words = (struct words){" just before"};
    return words;
}

#define say(finder, ...) octo_append((finder)->conflict->why, CONFLICT_WHY_BYTES, __VA_ARGS__)

/* An operation keeps the first role that it gets. */
__attribute__((format(printf, 3, 4))) static void cite(const struct finder *finder, uint32_t number,
                                                       const char *format, ...)
{
    struct conflict *const conflict = finder->conflict;
    va_list list;

    if (number == NONE)
        return;
    for (uint32_t i = 0; i < conflict->count; i++) {
        if (conflict->cited[i].source == &finder->history->sources[number])
            return;
    }
    octo_assert(conflict->count < CONFLICT_CITED_MAX);
    struct conflict_citation *const citation = &conflict->cited[conflict->count++];
    citation->operation = &finder->history->operations[number];
    citation->source = &finder->history->sources[number];
    va_start(list, format);
    (void)vsnprintf(citation->role, sizeof citation->role, format, list);
    va_end(list);
}

/* Begins the sentence with what the blocked read or compare-and-set has done. */
static void deed_say(const struct finder *finder)
{
    const uint32_t number = finder->judgement->blocked;

    say(finder, "%s ", client_of(finder, number).text);
    if (finder->blocked->kind == OCTO_HISTORY_CAS)
        say(finder, "succeeded with a compare-and-set of %s from %s to %s", key_of(finder).text,
            found_of(finder).text, value_of(finder, number).text);
    else if (is_absent(finder->found))
        say(finder, "found %s absent", key_of(finder).text);
    else
        say(finder, "read %s from %s", found_of(finder).text, key_of(finder).text);
}

/* ---- The order ------------------------------------------------------------------------------- */

static void order_read(struct finder *finder)
{
    bool changed = false; /* since the key has last held `found` */

    finder->has_held = is_same(finder->found, finder->history->initial.value);
    for (uint32_t i = 0; i < finder->judgement->explained; i++) {
        const uint32_t number = finder->judgement->order[i];
        const struct octo_history_operation *const operation = &finder->history->operations[number];
        const bool reads = operation->kind == OCTO_HISTORY_READ, writes = changes(operation);
        if (writes ? stores(operation, finder->found)
                   : reads && is_same(operation->value, finder->found)) {
            finder->origin = writes ? number : finder->origin;
            finder->rival = finder->newer = finder->seen = NONE;
            finder->has_held = true;
            changed = false;
            continue;
        }
        if (writes && !changed && operation->kind == OCTO_HISTORY_CAS &&
            is_same(operation->expected, finder->found))
            finder->rival = number;
        changed |= writes;
        if (operation->returned >= finder->blocked->invoked)
            continue;
        if (writes || (reads && finder->newer == NONE))
            finder->newer = number;
        finder->seen = reads ? number : finder->seen;
    }
}

/* Returns the last operation of the key that writes a value and begins before a time, or NONE. */
static uint32_t writer_find(const struct finder *finder, struct octo_history_value value,
                            octo_time_ns until)
{
    uint32_t writer = NONE;

    for (uint32_t i = 0; i < finder->judgement->count; i++) {
        const uint32_t number = finder->judgement->operations[i];
        const struct octo_history_operation *const operation = &finder->history->operations[number];
        if (number != finder->judgement->blocked && changes(operation) &&
            stores(operation, value) && operation->invoked <= until)
            writer = number;
    }
    return writer;
}

/* ---- Conflicts ------------------------------------------------------------------------------- */

/* Each of these returns false unless it has explained the conflict. */

static bool append_explain(const struct finder *finder)
{
    struct lost_append lost;

    if (!lost_append_find(finder->history, finder->judgement, &lost))
        return false;
    const struct words value = value_of(finder, lost.append);
    const bool seen = lost.witness != lost.append;
    say(finder, "the append of %s to %s by %s is lost: ", value.text, key_of(finder).text,
        client_of(finder, lost.append).text);
    if (seen)
        say(finder, "%s read it", client_of(finder, lost.witness).text);
    else
        say(finder, "it was acknowledged");
    say(finder, ", but a later read of %s lacks it", client_of(finder, lost.read).text);
    cite(finder, lost.append, "%s %s", seen ? "appends" : "acknowledges", value.text);
    cite(finder, lost.witness, "is the last read that has %s", value.text);
    cite(finder, lost.read, "begins after that, and lacks %s", value.text);
    finder->conflict->is_lost_append = true;
    return true;
}

static const struct history_failure *failure_find(const struct finder *finder)
{
    for (uint32_t i = finder->history->failure_count; i-- > 0;) {
        const struct history_failure *const failure = &finder->history->failures[i];
        if (failure->operation.key == finder->blocked->key &&
            stores(&failure->operation, finder->found) &&
            failure->operation.invoked <= finder->blocked->returned)
            return failure;
    }
    return NULL;
}

/* No write can have supplied the value. */
static bool invention_explain(const struct finder *finder)
{
    if (is_same(finder->found, finder->history->initial.value) || is_absent(finder->found) ||
        writer_find(finder, finder->found, finder->blocked->returned) != NONE)
        return false;
    const struct history_failure *const failure = failure_find(finder);
    const uint32_t later = writer_find(finder, finder->found, OCTO_NEVER);
    const struct words found = found_of(finder);

    if (finder->has_appends && failure == NULL) /* They may have made the value together. */
        return false;
    deed_say(finder);
    if (failure != NULL) {
        say(finder, ", but the write of %s had failed", found.text);
        finder->conflict->cited[finder->conflict->count++] = (struct conflict_citation){
            &failure->operation, &failure->source, "fails, and so must have no effect"};
    } else if (later != NONE) {
        say(finder, ", but nobody had begun to write %s", found.text);
        cite(finder, later, "writes %s, but begins too late", found.text);
    } else {
        say(finder, ", but nobody ever writes the value %s to it", found.text);
    }
    if (finder->newer != NONE && !finder->has_appends)
        cite(finder, finder->newer, "leaves %s there", value_of(finder, finder->newer).text);
    if (finder->blocked->kind == OCTO_HISTORY_CAS)
        cite(finder, finder->judgement->blocked, "succeeds, although the key cannot hold %s",
             found.text);
    else
        cite(finder, finder->judgement->blocked, "finds %s", found.text);
    return true;
}

static void write_cite(const struct finder *finder, uint32_t number,
                       struct octo_history_value value, struct words words)
{
    if (is_absent(value))
        cite(finder, number, "deletes the key");
    else
        cite(finder, number, "writes %s", words.text);
}

static void origin_cite(const struct finder *finder)
{
    write_cite(finder, finder->origin, finder->found, found_of(finder));
}

static bool rival_explain(const struct finder *finder)
{
    if (finder->blocked->kind != OCTO_HISTORY_CAS || finder->rival == NONE ||
        finder->history->operations[finder->rival].returned == OCTO_NEVER)
        return false;
    const bool earlier =
        finder->history->operations[finder->rival].returned < finder->blocked->invoked;
    const struct words found = found_of(finder), other = value_of(finder, finder->rival);

    deed_say(finder);
    say(finder, ", but %s %s it from %s to %s%s", client_of(finder, finder->rival).text,
        earlier ? "had already changed" : "also changed", found.text, other.text,
        earlier ? gap_of(finder, finder->rival).text : " at the same time");
    origin_cite(finder);
    cite(finder, finder->rival, "replaces %s with %s", found.text, other.text);
    cite(finder, finder->judgement->blocked, "replaces %s too, which only one of them can",
         found.text);
    return true;
}

static bool staleness_explain(const struct finder *finder)
{
    if (finder->newer == NONE || !finder->has_held ||
        (finder->has_appends && finder->origin == NONE))
        return false;
    const struct octo_history_operation *const operations = finder->history->operations;
    const struct octo_history_operation *const newer = &operations[finder->newer];
    const struct words found = found_of(finder), other = value_of(finder, finder->newer);
    const bool deletes = stores(newer, (struct octo_history_value){.size = OCTO_HISTORY_ABSENT}) ||
                         finder->history->sources[finder->newer].is_delete;
    const bool reads = newer->kind == OCTO_HISTORY_READ,
               appends = newer->kind == OCTO_HISTORY_APPEND;

    deed_say(finder);
    say(finder, ", but %s had ", client_of(finder, finder->newer).text);
    if (deletes)
        say(finder, "deleted it");
    else if (reads && is_absent(newer->value))
        say(finder, "already found it absent");
    else
        say(finder, "%s %s",
            reads                      ? "already read"
            : appends                  ? "appended"
            : is_absent(finder->found) ? "set it to"
                                       : "changed it to",
            other.text);
    say(finder, "%s", gap_of(finder, finder->newer).text);
    origin_cite(finder);
    if (reads) {
        write_cite(finder, writer_find(finder, newer->value, newer->returned), newer->value, other);
        cite(finder, finder->newer, "shows that this has taken effect");
    } else {
        cite(finder, finder->newer, "%s%s, and is acknowledged",
             deletes   ? "deletes "
             : appends ? "appends "
                       : "writes ",
             deletes ? "the key" : other.text);
    }
    /* If the two writes overlap, only a read shows which of them came last. */
    if (finder->origin != NONE && operations[finder->origin].returned >= newer->invoked)
        cite(finder, finder->seen, "shows that %s has been replaced", found.text);
    cite(finder, finder->judgement->blocked, "begins after that, and still finds %s", found.text);
    return true;
}

/* The operations overlap, or the blocked one has found no definite value. */
static void order_explain(const struct finder *finder, bool has_found)
{
    const struct history_judgement *const judgement = finder->judgement;
    char text[EXPLAIN_TEXT_BYTES];
    struct explain_need need;

    explain_need(finder->history, judgement, &need);
    if (has_found)
        deed_say(finder);
    else
        say(finder, "%s got '%.80s' for %s", client_of(finder, judgement->blocked).text,
            explain_operation(finder->history, finder->blocked,
                              &finder->history->sources[judgement->blocked], text),
            key_of(finder).text);
    say(finder, ", but the longest order of the other operations leaves %.80s there", need.holds);
    if (has_found) {
        origin_cite(finder);
        if (finder->origin == NONE)
            cite(finder, writer_find(finder, finder->found, finder->blocked->returned),
                 "would leave %s there, but has no place in that order", found_of(finder).text);
        cite(finder, finder->rival, "also expects %s", found_of(finder).text);
    }
    for (uint32_t left = (uint32_t)octo_min_u64(judgement->explained, LAST_CITED); left > 0; left--)
        cite(finder, judgement->order[judgement->explained - left], "is number %u of that order",
             judgement->explained - left + 1);
    cite(finder, judgement->blocked, "needs %.120s, and cannot come next", need.needs);
}

static void witnesses_sort(struct conflict *conflict)
{
    for (uint32_t i = 1; i + 1 < conflict->count; i++) {
        const struct conflict_citation moved = conflict->cited[i];
        uint32_t at = i;
        for (; at > 0 && conflict->cited[at - 1].operation->invoked > moved.operation->invoked;
             at--)
            conflict->cited[at] = conflict->cited[at - 1];
        conflict->cited[at] = moved;
    }
}

void conflict_find(const struct history *history, const struct history_judgement *judgement,
                   const struct history_voice *voice, struct conflict *conflict)
{
    const struct octo_history_operation *const blocked = &history->operations[judgement->blocked];
    const bool is_cas = blocked->kind == OCTO_HISTORY_CAS;
    const bool has_found = is_cas ? changes(blocked) : blocked->kind == OCTO_HISTORY_READ;
    struct finder finder = {.history = history,
                            .judgement = judgement,
                            .voice = voice,
                            .conflict = conflict,
                            .blocked = blocked,
                            .found = is_cas ? blocked->expected : blocked->value,
                            .origin = NONE,
                            .rival = NONE,
                            .newer = NONE,
                            .seen = NONE};

    octo_assert(judgement->verdict == OCTO_NOT_LINEARIZABLE);
    octo_assert(judgement->count > 0);
    *conflict = (struct conflict){.count = 0};
    for (uint32_t i = 0; i < judgement->count; i++)
        finder.has_appends |=
            history->operations[judgement->operations[i]].kind == OCTO_HISTORY_APPEND;
    order_read(&finder);
    conflict->origin = finder.origin != NONE ? &history->sources[finder.origin] : NULL;
    conflict->newer = finder.newer != NONE ? &history->sources[finder.newer] : NULL;
    if (!append_explain(&finder) &&
        !(has_found &&
          (invention_explain(&finder) || rival_explain(&finder) || staleness_explain(&finder))))
        order_explain(&finder, has_found);
    witnesses_sort(conflict);
}

void conflict_print(FILE *out, const struct history *history, const struct conflict *conflict,
                    int indent, const struct history_voice *voice)
{
    for (const struct conflict_citation *citation = conflict->cited;
         citation < conflict->cited + conflict->count; citation++) {
        char location[HISTORY_LOCATION_BYTES], key[HISTORY_SHOWN_BYTES], text[EXPLAIN_TEXT_BYTES];
        const bool keyed = citation->source->key.size > 0;
        history_locate(history, voice, citation->source, location);
        (void)fprintf(out, "%*s%s: %s%s%s%s\n%*s%s\n", indent, "", location, keyed ? "key " : "",
                      history_shown(history, citation->source->key, key), keyed ? ": " : "",
                      explain_operation(history, citation->operation, citation->source, text),
                      indent + 2, "", citation->role);
    }
}

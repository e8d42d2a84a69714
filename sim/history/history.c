/* Parses a history: detects its format, and sorts its operations by invocation. */
#include "sim/history/appends.h"
#include "sim/history/finding.h"
#include "sim/history/ops.h"

#include <stdlib.h>
#include <string.h>

struct octo_history_operation *history_add(struct history *history, struct history_source **source)
{
    if (history->count == history->capacity) {
        const size_t capacity = (size_t)history->capacity + history->capacity / 4 + 1024;
        struct octo_history_operation *operations =
            realloc(history->operations, capacity * sizeof *operations);
        if (operations == NULL)
            return NULL;
        history->operations = operations;
        struct history_source *sources = realloc(history->sources, capacity * sizeof *sources);
        if (sources == NULL)
            return NULL;
        history->sources = sources;
        history->capacity = (uint32_t)capacity;
    }
    history->operations[history->count] = (struct octo_history_operation){.kind = 0};
    history->sources[history->count] = (struct history_source){.called = 0};
    *source = &history->sources[history->count];
    return &history->operations[history->count++];
}

void history_free(struct history *history)
{
    while (history->places != NULL) {
        struct history_places *next = history->places->next;
        free(history->places);
        history->places = next;
    }
    ops_free(history);
    free(history->text);
    free(history->operations);
    free(history->sources);
    free(history->failures);
    free(history->settings.initial);
    *history = (struct history){.text = NULL};
}

/* ---- Formats --------------------------------------------------------------------------------- */

/* The first line that is neither blank nor a comment. */
static struct history_slice first_line(const struct history *history)
{
    uint32_t at = 0;

    while (at < history->size) {
        const char *end = memchr(history->text + at, '\n', history->size - at);
        const uint32_t next = end == NULL ? history->size : (uint32_t)(end - history->text);
        while (at < next && strchr(" \t\r", history->text[at]) != NULL)
            at++;
        const char first = history->text[at];
        const bool comment =
            first == ';' ||
            (first == '#' && (at + 1 >= next || strchr(" \t\r", history->text[at + 1])));
        if (at < next && !comment)
            return (struct history_slice){at, next - at};
        at = next + 1;
    }
    return (struct history_slice){history->size, 0};
}

/* Returns the first byte from `at` on that is not white space or a comma. */
static char byte_behind(const struct history *history, uint32_t at)
{
    while (at < history->size && strchr(" \t\r\n,", history->text[at]) != NULL)
        at++;
    return (char)(at < history->size ? history->text[at] : '\0');
}

static bool is_json(const struct history *history, uint32_t at)
{
    if (history->text[at] == '[')
        at++;
    while (at < history->size && strchr(" \t\r\n", history->text[at]) != NULL)
        at++;
    return at < history->size && history->text[at] == '{' && byte_behind(history, at + 1) == '"';
}

static enum history_format format_see(const struct history *history, struct history_slice line)
{
    static const char octo[] = "octo-history";
    const char *text = history->text + line.at;
    const size_t size = sizeof octo - 1;

    if (line.size >= size && memcmp(text, octo, size) == 0)
        return HISTORY_FORMAT_OCTO;
    if (is_json(history, line.at))
        return HISTORY_FORMAT_JSON;
    if (text[0] == '{' || text[0] == '(' || text[0] == '#')
        return HISTORY_FORMAT_EDN;
    if (text[0] == '[' && strchr("{(#;]", byte_behind(history, line.at + 1)) != NULL)
        return HISTORY_FORMAT_EDN; /* and not "[jepsen worker 3] ..." */
    return HISTORY_FORMAT_LOG;
}

/* ---- Order ----------------------------------------------------------------------------------- */

static bool is_left_out(const struct octo_history_operation *operation)
{
    return operation->outcomes == 0;
}

/* Moves the failed writes to a separate array. */
static bool failures_keep(struct history *history)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < history->count; i++)
        count += is_left_out(&history->operations[i]) &&
                 history->operations[i].kind != OCTO_HISTORY_READ;
    if (count == 0)
        return true;
    history->failures = malloc(count * sizeof *history->failures);
    if (history->failures == NULL)
        return history_exhausted(history);
    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_history_operation *operation = &history->operations[i];
        if (!is_left_out(operation) || operation->kind == OCTO_HISTORY_READ)
            continue;
        history->failures[history->failure_count] =
            (struct history_failure){*operation, history->sources[i]};
        history->failure_count++;
    }
    return true;
}

/* Removes the operations that are left out. Returns true if the rest is sorted by invocation. */
static bool compact(struct history *history)
{
    uint32_t kept = 0;
    bool sorted = true;

    for (uint32_t i = 0; i < history->count; i++) {
        if (is_left_out(&history->operations[i]))
            continue;
        history->operations[kept] = history->operations[i];
        history->sources[kept] = history->sources[i];
        sorted = sorted && (kept == 0 || history->operations[kept - 1].invoked <=
                                             history->operations[kept].invoked);
        kept++;
    }
    history->count = kept;
    return sorted;
}

struct place {
    uint64_t invoked;
    uint32_t from;
};

static int by_call(const void *a, const void *b)
{
    const struct place *one = a;
    const struct place *other = b;

    if (one->invoked != other->invoked)
        return one->invoked < other->invoked ? -1 : 1;
    return one->from < other->from ? -1 : 1;
}

/* Moves item places[i].from to position i, one cycle of the permutation at a time. */
static void permute(struct history *history, struct place *places)
{
    for (uint32_t begin = 0; begin < history->count; begin++) {
        const struct octo_history_operation operation = history->operations[begin];
        const struct history_source source = history->sources[begin];
        uint32_t to = begin;
        for (uint32_t from = places[to].from; from != begin && from != to; from = places[to].from) {
            history->operations[to] = history->operations[from];
            history->sources[to] = history->sources[from];
            places[to].from = to; /* done */
            to = from;
        }
        if (to == begin)
            continue;
        history->operations[to] = operation;
        history->sources[to] = source;
        places[to].from = to;
    }
}

static bool sort(struct history *history)
{
    struct place *places = malloc(history->count * sizeof *places);

    if (places == NULL)
        return history_exhausted(history);
    for (uint32_t i = 0; i < history->count; i++)
        places[i] = (struct place){.invoked = history->operations[i].invoked, .from = i};
    qsort(places, history->count, sizeof *places, by_call);
    permute(history, places);
    free(places);
    return true;
}

/* ---- All ------------------------------------------------------------------------------------- */

static bool parse(struct history *history, const struct history_options *options)
{
    switch (history->format) {
    case HISTORY_FORMAT_OCTO:
        return history_parse_octo(history, options);
    case HISTORY_FORMAT_EDN:
    case HISTORY_FORMAT_JSON:
        return history_parse_edn(history, options);
    case HISTORY_FORMAT_LOG:
        return history_parse_log(history, options);
    case HISTORY_FORMAT_SEEN:
        break;
    }
    return false;
}

bool history_parse(struct history *history, const struct history_options *options)
{
    const struct history_slice line = first_line(history);

    if (line.size == 0)
        return history_refuse(history, 0, "is empty: nothing to judge");
    history->format =
        options->format == HISTORY_FORMAT_SEEN ? format_see(history, line) : options->format;
    if (history->format != HISTORY_FORMAT_JSON && is_json(history, line.at))
        return history_refuse(history, line.at, "is JSON: use --format json");
    if (history->format == HISTORY_FORMAT_OCTO && options->model >= HISTORY_MODEL_SET)
        return history_refuse(history, line.at, "the Octo format has only the model kv");
    if (!parse(history, options))
        return false;
    if (history->count == 0)
        return history_refuse(history, line.at, "has no operation: nothing to judge");
    if (history_has_ops(history))
        return true;
    if (!failures_keep(history) || (!compact(history) && !sort(history)))
        return false;
    return appends_place(history) || history_exhausted(history);
}

/* Explains why a history is not linearizable: the longest valid order, and the operation that
 * cannot follow it. */
#include "sim/history/explain.h"
#include "oracle/verdict/verdict.h"
#include "sim/history/conflict.h"
#include "sim/history/lines.h"
#include "sim/history/reader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN_LAST    10u /* the text shows this many operations of the order */
#define TEXT_BYTES    EXPLAIN_TEXT_BYTES
#define CONTEXT_BYTES 16u /* bytes shown before the first difference of two long values */

/* ---- Values ---------------------------------------------------------------------------------- */

/* A value as the file writes it, without the quotes of a string. */
struct word {
    const char *at;
    size_t size;
    bool quoted;
};

static struct word word_make(const struct history *history, const char *at, size_t size)
{
    if (history->format == HISTORY_FORMAT_OCTO)
        return (struct word){at, size == 1 && at[0] == '%' ? 0 : size, false};
    if (size >= 2 && at[0] == '"')
        return (struct word){at + 1, size - 2, true};
    return (struct word){at, size, size == 0};
}

static struct word word_of(const struct history *history, struct history_slice slice)
{
    return word_make(history, history->text + slice.at, slice.size);
}

/* The value that the key holds. */
struct held {
    char *bytes;
    size_t size;
    bool quoted;
    bool absent;
};

static void held_join(struct held *held, struct word word)
{
    char *longer = realloc(held->bytes, held->size + word.size + 1);

    if (longer == NULL)
        return; /* the explanation is then less precise */
    held->bytes = longer;
    memcpy(longer + held->size, word.at, word.size);
    held->size += word.size;
    held->quoted = word.quoted;
    held->absent = false;
}

static void held_take(struct held *held, const struct history *history, uint32_t number)
{
    const struct octo_history_operation *operation = &history->operations[number];
    const bool looks =
        operation->kind == OCTO_HISTORY_READ || (operation->outcomes & OCTO_OUTCOME_OK) == 0;

    if (looks)
        return;
    if (operation->kind != OCTO_HISTORY_APPEND)
        held->size = 0;
    held_join(held, word_of(history, history->sources[number].value));
    held->absent =
        operation->kind == OCTO_HISTORY_DELETE || operation->value.size == OCTO_HISTORY_ABSENT;
}

/* Returns the key's value after the order. */
static struct held held_make(const struct history *history,
                             const struct history_judgement *judgement)
{
    const char *initial = history->initial.text;
    struct held held = {.bytes = NULL};

    held_join(&held, word_make(history, initial == NULL ? "" : initial,
                               initial == NULL ? 0 : strlen(initial)));
    held.absent = initial == NULL;
    for (uint32_t i = 0; i < judgement->explained; i++)
        held_take(&held, history, judgement->order[i]);
    return held;
}

/* Formats a value for display. Of a long value, it shows the part around `from`. */
static const char *shown(struct word word, size_t from, char out[TEXT_BYTES])
{
    const size_t begin = from > 2 * CONTEXT_BYTES ? from - CONTEXT_BYTES : 0;
    const size_t count = octo_min_u64(word.size - begin, 3 * CONTEXT_BYTES);
    const char *quote = word.quoted ? "\"" : "";

    if (word.size == 0 && !word.quoted)
        return "%";
    (void)snprintf(out, TEXT_BYTES, "%s%s%.*s%s%s", quote, begin > 0 ? "..." : "", (int)count,
                   word.at + begin, begin + count < word.size ? "..." : "", quote);
    for (char *at = out; *at != '\0'; at++)
        *at = (char)((uint8_t)*at < ' ' ? ' ' : *at);
    verdict_text_clean(out);
    return out;
}

/* ---- Operations ------------------------------------------------------------------------------ */

static const char *name_of(const struct history *history, uint8_t kind)
{
    static const char *const octo[] = {"", "get", "set", "del", "cas", "append"};
    static const char *const kv[] = {"", "get", "put", "delete", "cas", "append"};
    static const char *const registers[] = {"", "read", "write", "delete", "cas", "append"};

    if (history->format == HISTORY_FORMAT_OCTO)
        return octo[kind];
    return history->model == HISTORY_MODEL_KV ? kv[kind] : registers[kind];
}

static const char *answer_of(const struct octo_history_operation *operation)
{
    if (operation->outcomes == 0)
        return " (failed)";
    if (operation->returned == OCTO_NEVER)
        return " (never answered)";
    if (operation->kind == OCTO_HISTORY_CAS && (operation->outcomes & OCTO_OUTCOME_OK) == 0)
        return " -> refused";
    if (operation->kind == OCTO_HISTORY_DELETE)
        return operation->outcomes == OCTO_OUTCOME_MISSING ? " -> 0" : " -> 1";
    return "";
}

const char *explain_operation(const struct history *history,
                              const struct octo_history_operation *operation,
                              const struct history_source *source, char out[EXPLAIN_TEXT_BYTES])
{
    char expected[HISTORY_SHOWN_BYTES];
    char value[HISTORY_SHOWN_BYTES];
    const bool is_cas = operation->kind == OCTO_HISTORY_CAS;
    const bool has_value = operation->kind != OCTO_HISTORY_DELETE && !source->is_delete;

    (void)snprintf(out, TEXT_BYTES, "%s%s%s%s%s%s",
                   source->is_delete ? "delete" : name_of(history, operation->kind),
                   is_cas ? " " : "",
                   is_cas ? history_shown(history, source->expected, expected) : "",
                   operation->kind == OCTO_HISTORY_READ ? " -> "
                   : has_value                          ? " "
                                                        : "",
                   !has_value                ? ""
                   : source->value.size == 0 ? "nil"
                                             : history_shown(history, source->value, value),
                   answer_of(operation));
    return out;
}

/* ---- What it needs --------------------------------------------------------------------------- */

static size_t common_prefix(struct word a, struct word b)
{
    size_t same = 0;

    while (same < a.size && same < b.size && a.at[same] == b.at[same])
        same++;
    return same;
}

void explain_need(const struct history *history, const struct history_judgement *judgement,
                  struct explain_need *need)
{
    const struct octo_history_operation *operation = &history->operations[judgement->blocked];
    const struct history_source *source = &history->sources[judgement->blocked];
    const bool is_cas = operation->kind == OCTO_HISTORY_CAS;
    const bool refused = is_cas && (operation->outcomes & OCTO_OUTCOME_OK) == 0;
    const bool absent =
        (is_cas ? operation->expected.size : operation->value.size) == OCTO_HISTORY_ABSENT;
    const struct word wanted = word_of(history, is_cas ? source->expected : source->value);
    struct held held = held_make(history, judgement);
    const struct word word = {held.bytes, held.size, held.quoted};
    const size_t same = common_prefix(word, wanted);
    char text[TEXT_BYTES];

    (void)snprintf(need->holds, TEXT_BYTES, "%.200s",
                   held.absent ? "nothing" : shown(word, same, text));
    if (operation->kind == OCTO_HISTORY_APPEND && (operation->length < operation->value.size ||
                                                   operation->length == HISTORY_LENGTH_IMPOSSIBLE))
        (void)snprintf(need->needs, TEXT_BYTES, "an answer that is not less than its own length");
    else if (operation->kind == OCTO_HISTORY_APPEND)
        (void)snprintf(need->needs, TEXT_BYTES, "a value of %" PRIu64 " bytes",
                       (uint64_t)operation->length - operation->value.size);
    else if (operation->kind == OCTO_HISTORY_DELETE)
        (void)snprintf(need->needs, TEXT_BYTES, "%s",
                       operation->outcomes == OCTO_OUTCOME_MISSING ? "nothing" : "something");
    else
        (void)snprintf(need->needs, TEXT_BYTES, "%s%.200s", refused ? "anything but " : "",
                       absent ? "nothing" : shown(wanted, same, text));
    free(held.bytes);
}

/* ---- For people ------------------------------------------------------------------------------ */

static void print_operation(FILE *out, const struct history *history, const struct lines *lines,
                            uint32_t number)
{
    const struct history_source *source = &history->sources[number];
    char client[HISTORY_SHOWN_BYTES];
    char text[TEXT_BYTES];

    (void)fprintf(out, "    line %-7" PRIu32 " client %-5s %s\n",
                  history_lines_find(lines, source->called),
                  history_shown(history, source->client, client),
                  explain_operation(history, &history->operations[number], source, text));
}

/* Names the flag for a convention of Jepsen tests that would explain the violation. */
static void print_hint(FILE *out, const struct history *history,
                       const struct history_judgement *judgement)
{
    const struct octo_history_operation *blocked = &history->operations[judgement->blocked];

    if (history->format == HISTORY_FORMAT_OCTO || judgement->verdict != OCTO_NOT_LINEARIZABLE)
        return;
    if (blocked->outcomes == OCTO_OUTCOME_MISSING && history_has_maps(history))
        (void)fputs("  If nil stands for an unknown value, use --nil-read nothing.\n", out);
    if (blocked->outcomes == OCTO_OUTCOME_OK && judgement->explained == 0 &&
        history->initial.text == NULL)
        (void)fputs("  If every key starts with that value, set it with --initial.\n", out);
}

void explain_text(FILE *out, const struct history *history,
                  const struct history_judgement *judgement)
{
    const struct history_source *source = &history->sources[judgement->blocked];
    const uint32_t explained = judgement->explained;
    const uint32_t hidden = explained > SHOWN_LAST ? explained - SHOWN_LAST : 0;
    const bool keyed = source->key.size > 0;
    struct lines lines = history_lines_make(history);
    char key[HISTORY_SHOWN_BYTES];
    struct explain_need need;

    if (judgement->verdict == OCTO_NOT_LINEARIZABLE) {
        struct conflict conflict;
        conflict_find(history, judgement, NULL, &conflict);
        (void)fprintf(out, "  %s\n", conflict.why);
        conflict_print(out, history, &conflict, 4, NULL);
    }
    explain_need(history, judgement, &need);
    (void)fprintf(out, "  %s%s%s longest order explains %" PRIu32 " of %" PRIu32 " operations%s\n",
                  keyed ? "Key " : "", keyed ? history_shown(history, source->key, key) : "",
                  keyed ? ": the" : "The", explained, judgement->count,
                  explained == 0 ? "."
                  : hidden > 0   ? "; the last of them:"
                                 : ":");
    for (uint32_t i = hidden; i < explained; i++)
        print_operation(out, history, &lines, judgement->order[i]);
    (void)fputs("  The next operation does not fit:\n", out);
    print_operation(out, history, &lines, judgement->blocked);
    (void)fprintf(out, "  It needs %s; the %s holds %s.", need.needs, keyed ? "key" : "register",
                  need.holds);
    if (source->answered != source->called)
        (void)fprintf(out, " Its answer is in line %" PRIu32 ".",
                      history_lines_find(&lines, source->answered));
    (void)fputc('\n', out);
    print_hint(out, history, judgement);
    free(lines.ends);
}

/* ---- For programs ---------------------------------------------------------------------------- */

void explain_json(struct octo_json *object, const struct history *history,
                  const struct history_judgement *judgement)
{
    const struct history_source *source = &history->sources[judgement->blocked];
    struct lines lines = history_lines_make(history);
    uint64_t *order = malloc((judgement->explained + (size_t)1) * sizeof *order);
    char text[TEXT_BYTES];
    struct explain_need need;

    explain_need(history, judgement, &need);
    octo_json_text(object, "key",
                   source->key.size == 0 ? NULL : history_shown(history, source->key, text));
    octo_json_number(object, "key_operations", judgement->count);
    for (uint32_t i = 0; i < judgement->explained && order != NULL; i++)
        order[i] = history_lines_find(&lines, history->sources[judgement->order[i]].called);
    octo_json_numbers(object, "order", order, order == NULL ? 0 : judgement->explained);
    octo_json_text(object, "holds", need.holds);
    octo_json_text(
        object, "operation",
        explain_operation(history, &history->operations[judgement->blocked], source, text));
    octo_json_text(object, "client", history_shown(history, source->client, text));
    octo_json_number(object, "called_line", history_lines_find(&lines, source->called));
    octo_json_number(object, "answered_line", history_lines_find(&lines, source->answered));
    octo_json_text(object, "needs", need.needs);
    free(order);
    free(lines.ends);
}

/* ---- For pictures ---------------------------------------------------------------------------- */

/* Adds one operation as a bar with a label: "client 0  get x -> 1". */
static bool picture_add(struct view *view, const struct history *history, uint32_t number,
                        uint32_t line, uint32_t place)
{
    const struct octo_history_operation *operation = &history->operations[number];
    const struct history_source *source = &history->sources[number];
    char client[HISTORY_SHOWN_BYTES], key[HISTORY_SHOWN_BYTES], words[TEXT_BYTES], text[640];
    const bool keyed = source->key.size > 0;

    (void)history_shown(history, source->client, client);
    (void)snprintf(text, sizeof text, "line %" PRIu32 "  client %s%s%s  %s", line, client,
                   keyed ? "  key " : "", keyed ? history_shown(history, source->key, key) : "",
                   explain_operation(history, operation, source, words));
    const struct view_operation bar = {
        .client = strtoull(client, NULL, 10),
        .asked = (double)operation->invoked,
        .answered = operation->returned == OCTO_NEVER ? -1 : (double)operation->returned,
        .read = operation->kind == OCTO_HISTORY_READ,
        .place = place,
        .text = text,
    };
    return view_operation(view, &bar);
}

static bool picture_judge(struct view *view, const struct history *history,
                          const struct history_judgement *judgement, uint32_t blocked)
{
    static const char *const results[] = {"", "ok", "broken", "undecided"};
    struct explain_need need;
    struct conflict conflict = {.why = ""};
    char why[CONFLICT_WHY_BYTES + 3 * TEXT_BYTES] = "";

    if (judgement->count > 0) {
        if (judgement->verdict == OCTO_NOT_LINEARIZABLE)
            conflict_find(history, judgement, NULL, &conflict);
        explain_need(history, judgement, &need);
        (void)snprintf(why, sizeof why,
                       "%s%sthe longest order explains %" PRIu32 " of %" PRIu32
                       " operations; what must come next needs %s, and there is %s",
                       conflict.why, conflict.count > 0 ? "; " : "", judgement->explained,
                       judgement->count, need.needs, need.holds);
    }
    return view_judge(view, results[judgement->verdict], "linearizable", why, blocked);
}

bool explain_picture(struct view *view, const struct history *history,
                     const struct history_judgement *judgement)
{
    const bool some = judgement->count > 0;
    const uint32_t count = some ? judgement->count : history->count;
    struct lines lines = history_lines_make(history);
    uint32_t *places = malloc((history->count + (size_t)1) * sizeof *places);
    uint32_t blocked = UINT32_MAX;
    bool good = places != NULL && lines.ends != NULL;

    for (uint32_t i = 0; good && i < history->count; i++)
        places[i] = UINT32_MAX;
    for (uint32_t i = 0; good && i < judgement->explained; i++)
        places[judgement->order[i]] = i;
    for (uint32_t i = 0; good && i < count; i++) {
        const uint32_t number = some ? judgement->operations[i] : i;
        if (some && number == judgement->blocked)
            blocked = i;
        good = picture_add(view, history, number,
                           history_lines_find(&lines, history->sources[number].called),
                           places[number]);
    }
    free(places);
    free(lines.ends);
    return good && picture_judge(view, history, judgement, blocked);
}

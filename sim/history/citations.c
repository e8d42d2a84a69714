/* The operations that a finding cites, as text, as JSON and as a diagram. */
#include "sim/history/explain.h"
#include "sim/history/finding.h"
#include "sim/history/lines.h"
#include "sim/history/ops.h"

#include <stdlib.h>

#define VALUE_BYTES     200u
#define PRINTED_MAX     40u
#define OPERATION_BYTES HISTORY_OPERATION_BYTES
static_assert(OPERATION_BYTES >= VALUE_BYTES + 2 * HISTORY_SHOWN_BYTES + 48u, "the parts fit");

/* The checker of stores takes these three functions for one. */
static const char *change_name(const struct octo_op *op)
{
    if (op->count != 1)
        return "batch";
    return op->list[1] == OCTO_OP_NIL ? "delete" : "put";
}

/* "add 7", "poll 0 -> [[0 7]]", "txn [[:r 1 [3]]]", "send 8 (failed)". */
static const char *operation_text(const struct history *history, uint32_t number,
                                  char out[OPERATION_BYTES])
{
    static const char *const names[] = {"",         "txn",     "add",     "read",    "send",
                                        "poll",     "enqueue", "dequeue", "acquire", "release",
                                        "transfer", "abandon", "remove",  "",        "get",
                                        "scan",     "sync",    "compact", "open"};
    static const char *const outcomes[] = {"", "", " (failed)", " (indeterminate)"};
    static_assert(sizeof names / sizeof names[0] == OCTO_OP_OPEN + 1, "every function has a name");
    const struct octo_op *const op = &history->ops[number];
    const struct history_source *const source = &history->sources[number];
    const bool transaction = op->function == OCTO_OP_TXN || op->function == OCTO_OP_CHANGE ||
                             op->function == OCTO_OP_GET;
    const bool returns = op->outcome == OCTO_OP_OK &&
                         (op->result != OCTO_OP_NIL || op->function == OCTO_OP_READ ||
                          op->function == OCTO_OP_POLL || op->function == OCTO_OP_SCAN ||
                          op->function == OCTO_OP_DEQUEUE);
    const struct history_slice nothing = {0, 0};
    char key[HISTORY_SHOWN_BYTES], argument[HISTORY_SHOWN_BYTES], value[VALUE_BYTES];

    (void)history_shown(history, source->key, key);
    (void)history_shown(history, op->value != OCTO_OP_NIL ? source->expected : nothing, argument);
    history_excerpt(history,
                    transaction &&
                            (source->value.size == 0 || history->text[source->value.at] == 'n')
                        ? source->expected
                    : transaction || returns ? source->value
                                             : nothing,
                    value, sizeof value);
    (void)snprintf(out, OPERATION_BYTES, "%s%s%s%s%s%s%s%s%s", key[0] != '\0' ? "key " : "", key,
                   key[0] != '\0' ? ": " : "",
                   op->drains                       ? "drain"
                   : op->function == OCTO_OP_CHANGE ? change_name(op)
                                                    : names[op->function],
                   argument[0] != '\0' ? " " : "", argument,
                   returns       ? " -> "
                   : transaction ? " "
                                 : "",
                   returns && value[0] == '\0' ? "nil" : value, outcomes[op->outcome]);
    return out;
}

/* A whole history may be one line, so an event far from the start of its line gets a column. */
void history_locate(const struct history *history, const struct history_voice *voice,
                    const struct history_source *source, char text[HISTORY_LOCATION_BYTES])
{
    if (voice != NULL) {
        voice->locate(voice->context, source, text);
        return;
    }
    const char *const end = memrchr(history->text, '\n', source->called);
    const uint32_t start = end == NULL ? 0 : (uint32_t)(end - history->text) + 1;
    char column[16] = "", process[HISTORY_SHOWN_BYTES];

    if (memchr(history->text + start, '}', source->called - start) != NULL &&
        history->format != HISTORY_FORMAT_LOG)
        (void)snprintf(column, sizeof column, ":%u", source->called - start + 1);
    (void)snprintf(text, HISTORY_LOCATION_BYTES, "line %u%s%s%.60s",
                   history_line(history, source->called), column,
                   source->client.size > 0 ? ", process " : "",
                   history_shown(history, source->client, process));
}

void history_finding_print(FILE *out, const struct history *history,
                           const struct octo_ops_finding *finding, int indent,
                           const struct history_voice *voice)
{
    for (uint32_t i = 0; i < finding->citation_count; i++) {
        const struct octo_citation *const citation = &finding->citations[i];
        const struct history_source *const source = &history->sources[citation->op];
        char location[HISTORY_LOCATION_BYTES], operation[OPERATION_BYTES];
        if (i == PRINTED_MAX) {
            (void)fprintf(out, "%*s... and %u more\n", indent, "", finding->citation_count - i);
            break;
        }
        history_locate(history, voice, source, location);
        if (voice != NULL && voice->operation != NULL)
            voice->operation(voice->context, source, operation);
        else
            (void)operation_text(history, citation->op, operation);
        (void)fprintf(out, "%*s", indent, "");
        if (history->model == HISTORY_MODEL_LIST_APPEND)
            (void)fprintf(out, "T%u, ", i + 1);
        (void)fprintf(out, "%s: %s\n%*s", location, operation, indent + 2, "");
        if (citation->edge != NULL)
            (void)fprintf(out, "%s -> T%u: ", citation->edge,
                          (i + 1) % finding->citation_count + 1);
        (void)fprintf(out, "%s\n", citation->text);
    }
}

void explain_finding_json(struct octo_json *object, const struct history *history,
                          const struct octo_ops_finding *finding)
{
    struct lines lines = history_lines_make(history);
    char text[OPERATION_BYTES];

    octo_json_text(object, "anomaly", finding->anomaly);
    octo_json_text(object, "why", finding->why);
    octo_json_bool(object, "cycle", finding->cycle);
    struct octo_json list = octo_json_open_list(object, "citations");
    for (uint32_t i = 0; i < finding->citation_count; i++) {
        const struct octo_citation *const citation = &finding->citations[i];
        const struct history_source *const source = &history->sources[citation->op];
        struct octo_json item = octo_json_open(&list, NULL);
        octo_json_text(&item, "operation", operation_text(history, citation->op, text));
        octo_json_text(&item, "client", history_shown(history, source->client, text));
        octo_json_number(&item, "called_line", history_lines_find(&lines, source->called));
        octo_json_number(&item, "answered_line", history_lines_find(&lines, source->answered));
        octo_json_text(&item, "edge", citation->edge);
        octo_json_text(&item, "reason", citation->text);
        octo_json_close(&item);
    }
    octo_json_close(&list);
    free(lines.ends);
}

/* ---- Diagrams -------------------------------------------------------------------------------- */

/* `place` is the index of the operation's citation, or UINT32_MAX. */
static bool bar_add(struct view *view, const struct lines *lines, uint32_t number,
                    const struct octo_ops_finding *finding, uint32_t place)
{
    const struct history *const history = lines->history;
    const struct octo_op *const op = &history->ops[number];
    const struct history_source *const source = &history->sources[number];
    char client[HISTORY_SHOWN_BYTES], operation[OPERATION_BYTES];
    char text[OPERATION_BYTES + HISTORY_SHOWN_BYTES + OCTO_CITATION_BYTES + 48];

    (void)snprintf(text, sizeof text, "line %u  client %s  %s%s%s",
                   history_lines_find(lines, source->called),
                   history_shown(history, source->client, client),
                   operation_text(history, number, operation), place == UINT32_MAX ? "" : "  | ",
                   place == UINT32_MAX ? "" : finding->citations[place].text);
    const struct view_operation bar = {
        .client = client[0] >= '0' && client[0] <= '9' ? strtoull(client, NULL, 10) : op->process,
        .asked = op->invoked,
        .answered = op->completed == OCTO_OP_NEVER ? -1 : (double)op->completed,
        .read = op->function == OCTO_OP_READ || op->function == OCTO_OP_POLL,
        .place = place,
        .text = text,
    };
    return view_operation(view, &bar);
}

bool explain_finding_picture(struct view *view, const struct history *history,
                             const struct octo_ops_finding *finding)
{
    static const char *const results[] = {"", "ok", "broken", "undecided"};
    const uint32_t *const keys = history->store->keys;
    const uint32_t count = finding->citation_count;
    const uint32_t key = keys[count > 0 ? finding->citations[0].op : 0];
    struct lines lines = history_lines_make(history);
    const uint32_t wrong = finding->cycle ? count - 1 : history_finding_wrong(history, finding);
    uint32_t bars = 0, marked = UINT32_MAX;
    uint32_t *const cited = calloc(history->count, sizeof *cited); /* 1 + the place */
    bool good = lines.ends != NULL && cited != NULL;

    for (uint32_t i = 0; good && i < count; i++)
        cited[finding->citations[i].op] = i + 1;
    for (uint32_t i = 0; good && i < history->count; i++) {
        if (keys[i] != key)
            continue;
        marked = count > 0 && cited[i] == wrong + 1 ? bars : marked;
        good = bar_add(view, &lines, i, finding, cited[i] == 0 ? UINT32_MAX : cited[i] - 1);
        bars++;
    }
    free(cited);
    free(lines.ends);
    return good &&
           view_judge(view, results[finding->verdict], finding->anomaly, finding->why, marked);
}

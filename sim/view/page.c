/* Writes the page: its template, with the run in one base64 block of little-endian data:
 * - the size of the header (u32)
 * - the header (JSON), padded to a multiple of 8 bytes
 * - the columns, whose offsets are in the header
 * - the compressed lines
 *
 * The logs follow once more as plain text, for readers without a browser. */
#include "sim/view/page.h"

#include "common/json/json.h"
#include "sim/base/fault_kinds.h"
#include "sim/base/save.h"
#include "sim/view/story.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- Columns --------------------------------------------------------------------------------- */

enum column_type {
    U8 = 1,
    U32 = 4,
    F64 = 8,
};

struct column {
    const char *name;
    size_t table; /* offset in struct view */
    size_t member;
    enum column_type type;
};

#define COLUMN(table, text, row, member, type)                                     \
    {                                                                              \
        (text), offsetof(struct view, table), offsetof(struct row, member), (type) \
    }

static const struct column columns[] = {
    COLUMN(lines, "line.time", line_row, time, F64),
    COLUMN(lines, "line.event", line_row, event, U32),
    COLUMN(lines, "line.cause", line_row, cause, U32),
    COLUMN(lines, "line.node", line_row, node, U8),
    COLUMN(lines, "line.what", line_row, what, U8),
    COLUMN(messages, "message.sent", message_row, sent, F64),
    COLUMN(messages, "message.arrived", message_row, arrived, F64),
    COLUMN(messages, "message.term", message_row, term, F64),
    COLUMN(messages, "message.entries", message_row, entries, U32),
    COLUMN(messages, "message.sent_line", message_row, sent_line, U32),
    COLUMN(messages, "message.arrived_line", message_row, arrived_line, U32),
    COLUMN(messages, "message.from", message_row, from, U8),
    COLUMN(messages, "message.to", message_row, to, U8),
    COLUMN(messages, "message.kind", message_row, kind, U8),
    COLUMN(messages, "message.fate", message_row, delivery, U8),
    COLUMN(states, "state.from", state_row, from, F64),
    COLUMN(states, "state.to", state_row, to, F64),
    COLUMN(states, "state.term", state_row, term, F64),
    COLUMN(states, "state.line", state_row, line, U32),
    COLUMN(states, "state.node", state_row, node, U8),
    COLUMN(states, "state.role", state_row, role, U8),
    COLUMN(bands, "band.from", band_row, from, F64),
    COLUMN(bands, "band.to", band_row, to, F64),
    COLUMN(bands, "band.line", band_row, line, U32),
    COLUMN(bands, "band.kind", band_row, kind, U8),
    COLUMN(bands, "band.node", band_row, node, U8),
    COLUMN(links, "link.band", link_row, band, U32),
    COLUMN(links, "link.from", link_row, from, U8),
    COLUMN(links, "link.to", link_row, to, U8),
    COLUMN(operations, "operation.client", operation_row, client, F64),
    COLUMN(operations, "operation.asked", operation_row, asked, F64),
    COLUMN(operations, "operation.answered", operation_row, answered, F64),
    COLUMN(operations, "operation.asked_line", operation_row, asked_line, U32),
    COLUMN(operations, "operation.answered_line", operation_row, answered_line, U32),
    COLUMN(operations, "operation.node", operation_row, node, U8),
    COLUMN(operations, "operation.status", operation_row, status, U8),
    COLUMN(operations, "operation.read", operation_row, read, U8),
    COLUMN(operations, "operation.function", operation_row, function, U8),
    COLUMN(outputs, "output.line", output_row, line, U32),
    COLUMN(outputs, "output.level", output_row, level, U8),
    COLUMN(attempts, "attempt.operation", attempt_row, operation, U32),
    COLUMN(attempts, "attempt.line", attempt_row, line, U32),
    COLUMN(attempts, "attempt.says", attempt_row, says, U32),
    COLUMN(attempts, "attempt.kind", attempt_row, kind, U8),
    COLUMN(attempts, "attempt.status", attempt_row, status, U8),
    COLUMN(commits, "commit.time", commit_row, time, F64),
    COLUMN(commits, "commit.index", commit_row, index, F64),
    COLUMN(commits, "commit.line", commit_row, line, U32),
    COLUMN(commits, "commit.node", commit_row, node, U8),
    COLUMN(logs, "log.time", log_row, time, F64),
    COLUMN(logs, "log.first", log_row, first, F64),
    COLUMN(logs, "log.last", log_row, last, F64),
    COLUMN(logs, "log.term", log_row, term, F64),
    COLUMN(logs, "log.line", log_row, line, U32),
    COLUMN(logs, "log.node", log_row, node, U8),
    COLUMN(logs, "log.kind", log_row, kind, U8),
    COLUMN(marks, "mark.time", mark_row, time, F64),
    COLUMN(marks, "mark.first", mark_row, first, F64),
    COLUMN(marks, "mark.last", mark_row, last, F64),
    COLUMN(marks, "mark.line", mark_row, line, U32),
    COLUMN(marks, "mark.node", mark_row, node, U8),
    COLUMN(marks, "mark.kind", mark_row, kind, U8),
    {"order.place", offsetof(struct view, places), 0, U32},
    COLUMN(packed.blocks, "text.block_at", block_row, at, U32),
    COLUMN(packed.blocks, "text.block_bytes", block_row, bytes, U32),
    COLUMN(packed.blocks, "text.block_line", block_row, line, U32),
};
#define COLUMNS (sizeof columns / sizeof columns[0])

static const struct table *table_of(const struct view *view, const struct column *column)
{
    return (const struct table *)(const void *)((const char *)view + column->table);
}

static size_t column_bytes(const struct view *view, const struct column *column)
{
    return ((size_t)table_of(view, column)->count * column->type + 7) / 8 * 8;
}

/* Writes a cell in little-endian order, regardless of the computer's byte order. */
static void cell_put(uint8_t *out, const char *cell, enum column_type type)
{
    uint64_t value = 0;
    uint32_t half;
    switch (type) {
    case U8:
        value = *(const uint8_t *)cell;
        break;
    case U32:
        memcpy(&half, cell, sizeof half);
        value = half;
        break;
    case F64:
        memcpy(&value, cell, sizeof value);
        break;
    }
    for (uint32_t i = 0; i < sizeof value; i++)
        out[i] = (uint8_t)(value >> 8 * i);
}

static void column_write(const struct view *view, const struct column *column,
                         struct base64 *base64)
{
    const struct table *const table = table_of(view, column);
    uint8_t cell[sizeof(double)];
    static const uint8_t zeros[8];

    for (uint32_t row = 0; row < table->count; row++) {
        const char *const cells = (const char *)table->rows + (size_t)row * table->row_bytes;
        cell_put(cell, cells + column->member, column->type);
        base64_add(base64, cell, column->type);
    }
    base64_add(base64, zeros, column_bytes(view, column) - (size_t)table->count * column->type);
}

/* ---- Header ---------------------------------------------------------------------------------- */

static void words_write(struct octo_json *object, const char *name, const struct words *words)
{
    struct octo_json list = octo_json_open_list(object, name);

    for (uint32_t i = 0; i < words->count; i++)
        octo_json_slice(&list, NULL, words->text[i], words->sizes[i]);
    octo_json_close(&list);
}

static void vocabulary_write(struct octo_json *header, const struct view *view)
{
    struct octo_json words = octo_json_open(header, "words");
    struct octo_json list = octo_json_open_list(&words, "what");

    for (uint32_t what = 0; what < WHAT_COUNT; what++)
        octo_json_text(&list, NULL, what == 0 ? "other" : view_what_text((enum view_what)what));
    octo_json_close(&list);
    words_write(&words, "message", &view->message_words);
    list = octo_json_open_list(&words, "fate");
    for (uint32_t delivery = 0; delivery < DELIVERY_COUNT; delivery++)
        octo_json_text(&list, NULL, view_delivery_text((enum delivery)delivery));
    octo_json_close(&list);
    words_write(&words, "fault", &view->fault_words);
    words_write(&words, "status", &view->status_words);
    words_write(&words, "function", &view->function_words);
    words_write(&words, "mark", &view->mark_words);
    if (view->hosts[1][0] != '\0') {
        list = octo_json_open_list(&words, "host");
        for (uint32_t id = 0; id < VIEW_NODES; id++)
            octo_json_text(&list, NULL, view->hosts[id]);
        octo_json_close(&list);
    }
    octo_json_close(&words);
}

/* The verdict is "broken PROPERTY event=N: why", "undecided: why" or "ok". */
static void verdict_write(struct octo_json *header, const struct view *view)
{
    struct text text = {view->verdict, strlen(view->verdict)};
    const char *const colon = strstr(view->verdict, ": ");
    struct text result = text_word(&text);
    const bool broken = text_is(result, "broken");
    struct text property = broken ? text_word(&text) : (struct text){"", 0};
    const bool is_there = view->broke_line != VIEW_NONE;
    const struct line_row *const line = is_there ? view_line_at(view, view->broke_line) : NULL;

    result.size -= result.size > 0 && result.at[result.size - 1] == ':';
    property.size -= property.size > 0 && property.at[property.size - 1] == ':';
    struct octo_json verdict = octo_json_open(header, "verdict");
    octo_json_slice(&verdict, "result", result.size == 0 ? "none" : result.at,
                    result.size == 0 ? 4 : result.size);
    octo_json_slice(&verdict, "property", property.at, property.size);
    octo_json_text(&verdict, "why", colon == NULL ? "" : colon + 2);
    octo_json_number(&verdict, "event", view->verdict_event);
    octo_json_number(&verdict, "line", view->broke_line);
    octo_json_number(&verdict, "node", is_there ? line->node : 0u);
    octo_json_format(&verdict, "time", "%.3f", is_there ? line->time : -1.0);
    octo_json_close(&verdict);
}

/* The transactions of a cycle lie in the right half, beside their texts. */
static void cited_opens_write(struct octo_json *header, const struct story *story)
{
    const struct operation_row *const operations = story->view->operations.rows;
    double from = operations[story->citations[0].operation].asked, to = from;

    for (uint32_t i = 0; i < story->citation_count; i++) {
        const struct operation_row *const operation = &operations[story->citations[i].operation];
        from = operation->asked < from ? operation->asked : from;
        to = operation->asked > to ? operation->asked : to;
        to = operation->answered > to ? operation->answered : to;
    }
    const double span = to - from + 1;
    const double before = story->citations[0].to != 0 ? 1.5 * span : span / 50;
    octo_json_format(header, "opens", "[%.3f,%.3f]", from > before ? from - before : 0,
                     to + before / 6);
}

/* Writes the time range that the page shows first: the whole run, or the last second before the
 * verdict. */
static void opens_write(struct octo_json *header, const struct view *view, bool whole)
{
    const double end = view->lines.count == 0 ? 0 : view_line_at(view, view->lines.count - 1)->time;
    const double broke =
        view->broke_line == VIEW_NONE ? end : view_line_at(view, view->broke_line)->time;
    const double from = whole || view->untimed || broke < 2e6 ? 0 : broke - 1e6;
    const double to = whole || view->untimed ? end : broke + (broke - from) / 20;
    octo_json_format(header, "opens", "[%.3f,%.3f]", from, to > end ? end : to);
}

static void citations_write(struct octo_json *object, const struct story *story)
{
    struct octo_json list = octo_json_open_list(object, "cited");

    for (uint32_t i = 0; i < story->citation_count; i++) {
        const struct citation *const citation = &story->citations[i];
        struct octo_json item = octo_json_open(&list, NULL);
        octo_json_number(&item, "operation", citation->operation);
        octo_json_number(&item, "transaction", citation->transaction);
        octo_json_number(&item, "to", citation->to);
        octo_json_bool(&item, "witness", citation->is_witness);
        octo_json_text(&item, "edge", citation->edge);
        octo_json_text(&item, "text", citation->text);
        octo_json_close(&item);
    }
    octo_json_close(&list);
}

static void sentences_write(struct octo_json *object, const char *name,
                            const struct sentence *sentences, uint32_t count)
{
    struct octo_json list = octo_json_open_list(object, name);

    for (uint32_t i = 0; i < count; i++) {
        struct octo_json step = octo_json_open(&list, NULL);
        octo_json_number(&step, "line", sentences[i].line);
        octo_json_text(&step, "text", sentences[i].text);
        octo_json_close(&step);
    }
    octo_json_close(&list);
}

static void story_write(struct octo_json *header, struct story *story)
{
    char text[SENTENCE_BYTES];
    struct octo_json object = octo_json_open(header, "story");

    octo_json_number(&object, "operation", story->operation);
    octo_json_bool(&object, "incomplete", story->incomplete);
    if (story->citation_count > 0)
        citations_write(&object, story);
    struct octo_json list = octo_json_open_list(&object, "events");
    for (uint32_t i = 0; i < story->subject.events.count; i++)
        octo_json_number(&list, NULL, story->subject.events.items[i]);
    octo_json_close(&list);
    sentences_write(&object, "lead", story->lead, story->lead_count);
    sentences_write(&object, "steps", story->sentences, story->count);
    list = octo_json_open_list(&object, "stacks");
    for (uint32_t line = 0; (line = story_stacks_next(story, line, text)) != VIEW_NONE; line++)
        octo_json_text(&list, NULL, text);
    octo_json_close(&list);
    octo_json_close(&object);
}

static void fault_names_write(struct octo_json *header)
{
    struct octo_json object = octo_json_open(header, "faults");

    for (enum fault_kind kind = 0; kind < FAULT_KINDS_COUNTED; kind++)
        octo_json_text(&object, fault_rows[kind].name, fault_rows[kind].one);
    octo_json_close(&object);
}

/* These are the counts of the summary that octo-sim prints. */
static void counts_write(struct octo_json *header, const struct view *view)
{
    static const char *const names[] = {"acknowledged", "failed", "unknown", "elections"};
    struct octo_json object = octo_json_open(header, "counts");

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint64_t count = 0;
        (void)text_number((struct text){view->counts, strlen(view->counts)}, names[i], &count);
        octo_json_number(&object, names[i], count);
    }
    octo_json_close(&object);
}

static void header_write(FILE *out, const struct view *view, struct story *story,
                         const struct view_about *about)
{
    static const char *const types[] = {[U8] = "u8", [U32] = "u32", [F64] = "f64"};
    struct octo_json header = octo_json_to(out);
    size_t at = 0;

    octo_json_number(&header, "version", 1);
    octo_json_text(&header, "title", about->title);
    octo_json_text(&header, "command", view->run);
    verdict_write(&header, view);
    story_write(&header, story);
    if (view->counts[0] != '\0')
        counts_write(&header, view);
    octo_json_number(&header, "nodes", view->node_count);
    octo_json_bool(&header, "untimed", view->untimed);
    octo_json_bool(&header, "history", view->is_history);
    if (view->of_programs) {
        octo_json_bool(&header, "programs", true);
        fault_names_write(&header);
    }
    if (story->citation_count > 0 && !about->despite_citations)
        cited_opens_write(&header, story);
    else
        opens_write(&header, view, about->whole);
    vocabulary_write(&header, view);
    struct octo_json arrays = octo_json_open(&header, "arrays");
    for (size_t i = 0; i < COLUMNS; i++) {
        octo_json_format(&arrays, columns[i].name, "{\"type\":\"%s\",\"at\":%zu,\"count\":%u}",
                         types[columns[i].type], at, table_of(view, &columns[i])->count);
        at += column_bytes(view, &columns[i]);
    }
    octo_json_close(&arrays);
    octo_json_format(&header, "text", "{\"at\":%zu,\"bytes\":%zu,\"blocks\":%u}", at,
                     view->packed.size, view->packed.blocks.count);
    octo_json_close(&header);
}

/* ---- Logs ------------------------------------------------------------------------------------ */

/* Only "</" and "<!" can act as markup within a script. A control character or invalid UTF-8 would
 * make grep take the page for a binary file. */
static void log_text_write(struct text text, FILE *out)
{
    for (size_t at = 0; at < text.size;) {
        char character[5] = "";
        memcpy(character, text.at + at, text.size - at < 4 ? text.size - at : 4);
        const size_t size = (unsigned char)character[0] < ' ' || character[0] == 0x7f
                                ? 0
                                : octo_utf8_size(character);
        (void)fwrite(size > 0 ? character : " ", 1, size > 0 ? size : 1, out);
        if (character[0] == '<' && (character[1] == '/' || character[1] == '!'))
            fputc('\\', out);
        at += size > 0 ? size : 1;
    }
}

/* This ends the element of the run, and the page's tail ends the new one. */
static bool logs_write(const struct view *view, FILE *out)
{
    const struct output_row *const outputs = view->outputs.rows;
    const struct block_row *const blocks = view->packed.blocks.rows;
    char *const block = malloc(BLOCK_BYTES);
    uint32_t row = 0;

    if (block == NULL)
        return false;
    fputs("</script>\n<script id=\"plain-logs\" type=\"text/plain\">\n", out);
    for (uint32_t number = 0; number < view->packed.blocks.count && row < view->outputs.count;
         number++) {
        struct text rest = {block, packed_read(&view->packed, number, block)};
        for (uint32_t line = blocks[number].line; rest.size > 0 && row < view->outputs.count;
             line++) {
            const char *const end = memchr(rest.at, '\n', rest.size);
            const struct text text = {rest.at, (size_t)(end - rest.at)};
            rest = (struct text){end + 1, rest.size - text.size - 1};
            struct parts parts;
            if (line != outputs[row].line)
                continue;
            row++;
            (void)line_parse(text, &parts);
            fprintf(out, "%.3f ms ", parts.time / 1000);
            if (parts.node != 0) /* The line of a client or an action begins with its name. */
                fprintf(out, "n%u ", parts.node);
            log_text_write(parts.detail, out);
            fputc('\n', out);
        }
    }
    free(block);
    return true;
}

/* ---- The page -------------------------------------------------------------------------------- */

bool view_page(struct view *view, const struct view_about *about, FILE *out)
{
    char *header = NULL;
    size_t size = 0;
    struct base64 base64 = {.out = out};

    struct story *const story = view_end(view) ? story_create(view) : NULL;
    FILE *const memory = story == NULL ? NULL : open_memstream(&header, &size);
    if (memory != NULL)
        header_write(memory, view, story, about);
    story_destroy(story);
    if (memory == NULL)
        return false;
    while ((ftell(memory) + 4) % 8 != 0)
        fputc(' ', memory);
    if (fclose(memory) != 0) {
        free(header);
        return false;
    }
    view_page_begin(out);
    const uint8_t length[] = {(uint8_t)size, (uint8_t)(size >> 8), (uint8_t)(size >> 16),
                              (uint8_t)(size >> 24)};
    base64_add(&base64, length, sizeof length);
    base64_add(&base64, header, size);
    free(header);
    for (size_t i = 0; i < COLUMNS; i++)
        column_write(view, &columns[i], &base64);
    base64_add(&base64, view->packed.bytes, view->packed.size);
    base64_end(&base64);
    if (view->outputs.count > 0 && !logs_write(view, out))
        return false;
    view_page_end(out);
    return fflush(out) == 0 && ferror(out) == 0;
}

bool view_save(struct view *view, const struct view_about *about, view_writer write,
               const char *path)
{
    struct save save;

    if (!save_begin(&save, path))
        return false;
    errno = 0;
    return save_end(&save, write(view, about, save.file));
}

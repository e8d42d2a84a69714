/* The page: its template with the run in one block of data,
 *
 *     u32 size of the header, header (JSON), zeros up to a multiple of 8, columns, packed lines
 *
 * little-endian, as base64. The header says where each column stands. */
#include "sim/view/page.h"
#include "sim/view/story.h"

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
    COLUMN(messages, "message.fate", message_row, fate, U8),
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
    COLUMN(marks, "mark.first", mark_row, first, U32),
    COLUMN(marks, "mark.last", mark_row, last, U32),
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

/* As little-endian numbers, whatever the machine has. */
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
    for (uint32_t i = 0; i < (uint32_t)type; i++)
        out[i] = (uint8_t)(value >> 8 * i);
}

static void column_write(const struct view *view, const struct column *column,
                         struct base64 *base64)
{
    const struct table *const table = table_of(view, column);
    uint8_t piece[3 * 1024 * sizeof(double)];
    static const uint8_t zeros[8];
    size_t used = 0;

    for (uint32_t row = 0; row < table->count; row++) {
        const char *const cells = (const char *)table->rows + (size_t)row * table->row_bytes;
        cell_put(piece + used, cells + column->member, column->type);
        used += column->type;
        if (used == sizeof piece) {
            base64_add(base64, piece, used);
            used = 0;
        }
    }
    base64_add(base64, piece, used);
    base64_add(base64, zeros, column_bytes(view, column) - (size_t)table->count * column->type);
}

/* ---- Header ---------------------------------------------------------------------------------- */

void json_text(FILE *out, const char *text, size_t size)
{
    fputc('"', out);
    for (size_t i = 0; i < size; i++) {
        const unsigned char letter = (unsigned char)text[i];
        if (letter == '"' || letter == '\\')
            fprintf(out, "\\%c", letter);
        else if (letter < 32)
            fprintf(out, "\\u%04x", letter);
        else
            fputc(letter, out);
    }
    fputc('"', out);
}

static void member(FILE *out, const char *name, const char *text, size_t size)
{
    fprintf(out, ",\"%s\":", name);
    json_text(out, text, size);
}

static void words_write(FILE *out, const char *name, const struct words *words)
{
    fprintf(out, ",\"%s\":[", name);
    for (uint32_t i = 0; i < words->count; i++) {
        if (i > 0)
            fputc(',', out);
        json_text(out, words->text[i], words->sizes[i]);
    }
    fputc(']', out);
}

/* "broken PROPERTY event=N: why", "undecided: why", "ok". */
static void verdict_write(FILE *out, const struct view *view)
{
    struct text text = {view->verdict, strlen(view->verdict)};
    const char *const colon = strstr(view->verdict, ": ");
    const struct text why = {colon == NULL ? "" : colon + 2, colon == NULL ? 0 : strlen(colon + 2)};
    struct text result = text_word(&text);
    const bool broken = text_is(result, "broken");
    struct text property = broken ? text_word(&text) : (struct text){"", 0};
    const bool is_there = view->broke_line != VIEW_NONE;
    const struct line_row *const line = is_there ? view_line_at(view, view->broke_line) : NULL;

    result.size -= result.size > 0 && result.at[result.size - 1] == ':';
    property.size -= property.size > 0 && property.at[property.size - 1] == ':';
    fputs(",\"verdict\":{\"result\":", out);
    json_text(out, result.size == 0 ? "none" : result.at, result.size == 0 ? 4 : result.size);
    member(out, "property", property.at, property.size);
    member(out, "why", why.at, why.size);
    fprintf(out, ",\"event\":%llu,\"line\":%u,\"node\":%u,\"time\":%.3f}",
            (unsigned long long)view->verdict_event, view->broke_line, is_there ? line->node : 0u,
            is_there ? line->time : -1.0);
}

/* Where the page opens: all of it, or the last second before the verdict. */
static void opens_write(FILE *out, const struct view *view, bool whole)
{
    const double end = view->lines.count == 0 ? 0 : view_line_at(view, view->lines.count - 1)->time;
    const double broke =
        view->broke_line == VIEW_NONE ? end : view_line_at(view, view->broke_line)->time;
    const double from = whole || view->untimed || broke < 2e6 ? 0 : broke - 1e6;
    const double to = whole || view->untimed ? end : broke + (broke - from) / 20;
    fprintf(out, ",\"opens\":[%.3f,%.3f]", from, to > end ? end : to);
}

static void story_write(FILE *out, const struct story *story)
{
    fprintf(out, ",\"story\":{\"operation\":%u,\"incomplete\":%s,\"events\":[", story->operation,
            story->incomplete ? "true" : "false");
    for (uint32_t i = 0; i < story->subject.events.count; i++)
        fprintf(out, "%s%u", i == 0 ? "" : ",", story->subject.events.items[i]);
    fputs("],\"steps\":[", out);
    for (uint32_t i = 0; i < story->count; i++) {
        const struct sentence *const sentence = &story->sentences[i];
        fprintf(out, "%s{\"line\":%u", i == 0 ? "" : ",", sentence->line);
        member(out, "text", sentence->text, strlen(sentence->text));
        fputc('}', out);
    }
    fputs("]}", out);
}

static void header_write(FILE *out, const struct view *view, const struct story *story,
                         const struct view_about *about)
{
    static const char *const types[] = {[U8] = "u8", [U32] = "u32", [F64] = "f64"};
    size_t at = 0;

    fputs("{\"version\":1", out);
    member(out, "title", about->title, strlen(about->title));
    member(out, "command", view->run, strlen(view->run));
    verdict_write(out, view);
    story_write(out, story);
    fprintf(out, ",\"nodes\":%u,\"untimed\":%s,\"history\":%s", view->node_count,
            view->untimed ? "true" : "false", view->is_history ? "true" : "false");
    fputs(view->of_programs ? ",\"programs\":true" : "", out);
    opens_write(out, view, about->whole);
    fputs(",\"words\":{\"what\":[\"other\"", out);
    for (uint32_t what = 1; what < WHAT_COUNT; what++)
        fprintf(out, ",\"%s\"", view_what_text((enum view_what)what));
    fputc(']', out);
    words_write(out, "message", &view->message_words);
    fputs(",\"fate\":[", out);
    for (uint32_t fate = 0; fate < FATE_COUNT; fate++)
        fprintf(out, "%s\"%s\"", fate == 0 ? "" : ",", view_fate_text((enum fate)fate));
    fputc(']', out);
    words_write(out, "fault", &view->fault_words);
    words_write(out, "status", &view->status_words);
    words_write(out, "mark", &view->mark_words);
    fputs("},\"arrays\":{", out);
    for (size_t i = 0; i < COLUMNS; i++) {
        fprintf(out, "%s\"%s\":{\"type\":\"%s\",\"at\":%zu,\"count\":%u}", i == 0 ? "" : ",",
                columns[i].name, types[columns[i].type], at, table_of(view, &columns[i])->count);
        at += column_bytes(view, &columns[i]);
    }
    fprintf(out, "},\"text\":{\"at\":%zu,\"bytes\":%zu,\"blocks\":%u}}", at, view->packed.size,
            view->packed.blocks.count);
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
    (void)fwrite(view_page_head, 1, view_page_head_bytes, out);
    const uint8_t length[] = {(uint8_t)size, (uint8_t)(size >> 8), (uint8_t)(size >> 16),
                              (uint8_t)(size >> 24)};
    base64_add(&base64, length, sizeof length);
    base64_add(&base64, header, size);
    free(header);
    for (size_t i = 0; i < COLUMNS; i++)
        column_write(view, &columns[i], &base64);
    base64_add(&base64, view->packed.bytes, view->packed.size);
    base64_end(&base64);
    (void)fwrite(view_page_tail, 1, view_page_tail_bytes, out);
    return fflush(out) == 0 && ferror(out) == 0;
}

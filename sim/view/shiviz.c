/* Writes a log for ShiViz. Each event has its node, its vector clock and its text from the trace.
 * ShiViz reads the parsing expression from the first line, and the delimiter between runs from the
 * second, which is empty here. */
#include "sim/view/model.h"

#include <stdlib.h>
#include <string.h>

struct clocks {
    uint32_t now[VIEW_NODES][VIEW_NODES]; /* the vector clock of each node */
    struct table sent;                    /* the sender's vector clock at each send */
    struct map by_line;                   /* from the line of a send to its row in `sent` */
};

/* Disk and timer events are omitted: they are numerous, and local to one node. */
static bool is_event(const struct line_row *line)
{
    switch ((enum view_what)line->what) {
    case WHAT_BOOT:
    case WHAT_MESSAGE:
    case WHAT_SEND:
    case WHAT_REQUEST:
    case WHAT_REPLY:
    case WHAT_TRACE:
    case WHAT_HALT:
        return line->node != 0;
    case WHAT_OTHER:
    case WHAT_OTHER_DONE:
    case WHAT_TIMER:
    case WHAT_DISK:
    case WHAT_SESSION:
    case WHAT_READ:
    case WHAT_SNAPSHOT:
    case WHAT_DISK_DO:
    case WHAT_READ_DONE:
    case WHAT_LEAVES:
    case WHAT_SESSION_DONE:
    case WHAT_FAULT:
    case WHAT_CALM:
    case WHAT_RUN:
    case WHAT_VERDICT:
    case WHAT_NOTE:
    case WHAT_SUBJECT:
    case WHAT_COUNT:
        break;
    }
    return false;
}

/* Merges a received message's clock into the node's clock, and increments that. Returns false if
 * memory is exhausted. */
static bool clocks_step(struct clocks *clocks, const struct line_row *line, uint32_t number)
{
    uint32_t *const now = clocks->now[line->node];
    if (line->what == WHAT_MESSAGE && line->cause != VIEW_NONE) {
        const uint32_t *const row = map_at(&clocks->by_line, line->cause + 1ull);
        if (row == NULL)
            return false;
        const uint32_t *const sent =
            (const uint32_t *)clocks->sent.rows + (size_t)*row * VIEW_NODES;
        for (uint32_t id = 0; id < VIEW_NODES && *row != VIEW_NONE; id++)
            now[id] = sent[id] > now[id] ? sent[id] : now[id];
    }
    now[line->node]++;
    if (line->what != WHAT_SEND)
        return true;
    uint32_t *const row = map_at(&clocks->by_line, number + 1ull);
    uint32_t *const sent = table_add(&clocks->sent);
    if (row == NULL || sent == NULL)
        return false;
    *row = clocks->sent.count - 1;
    memcpy(sent, now, sizeof clocks->now[0]);
    return true;
}

static void event_write(const struct clocks *clocks, const struct line_row *line, struct text text,
                        FILE *out)
{
    struct parts parts;
    const char *before = "";

    fprintf(out, "n%u {", line->node);
    for (uint32_t id = 1; id < VIEW_NODES; id++) {
        if (clocks->now[line->node][id] == 0)
            continue;
        fprintf(out, "%s\"n%u\":%u", before, id, clocks->now[line->node][id]);
        before = ", ";
    }
    (void)line_parse(text, &parts);
    const char *const what = view_what_text((enum view_what)line->what);
    fprintf(out, "}\n%.3f ms %s %.*s\n", line->time / 1000, what + (what[0] == ' ' ? 2 : 0),
            (int)parts.detail.size, parts.detail.at);
}

static bool block_write(const struct view *view, uint32_t number, struct clocks *clocks,
                        char *bytes, FILE *out)
{
    uint32_t line = ((const struct block_row *)view->packed.blocks.rows)[number].line;
    const char *const end = bytes + packed_read(&view->packed, number, bytes);

    for (const char *at = bytes; at < end; line++) {
        const char *const stop = memchr(at, '\n', (size_t)(end - at));
        const struct line_row *const row = view_line_at(view, line);
        if (is_event(row)) {
            if (!clocks_step(clocks, row, line))
                return false;
            event_write(clocks, row, (struct text){at, (size_t)(stop - at)}, out);
        }
        at = stop + 1;
    }
    return true;
}

bool view_shiviz(struct view *view, FILE *out)
{
    struct clocks clocks = {.sent = {.row_bytes = sizeof clocks.now[0]}};
    char *const bytes = malloc(BLOCK_BYTES);
    bool good = view_end(view) && bytes != NULL;

    fputs("(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n", out);
    for (uint32_t i = 0; good && i < view->packed.blocks.count; i++)
        good = block_write(view, i, &clocks, bytes, out);
    free(bytes);
    free(clocks.sent.rows);
    free(clocks.by_line.slots);
    return good && fflush(out) == 0 && ferror(out) == 0;
}

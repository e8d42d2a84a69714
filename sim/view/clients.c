/* Client operations. An operation lasts from when a node first received it to the first successful
 * reply that was not lost. The trace covers only nodes, so the request's time in the network is not
 * included. */
#include "sim/view/model.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define UNANSWERED 0u /* the first word of status_words */

static struct operation_row *operation_at(const struct view *view, uint32_t row)
{
    return (struct operation_row *)view->operations.rows + row;
}

/* Returns an operation's key, made of its client and its sequence or read number, or 0 if the line
 * has none. */
static uint64_t name_of(const struct parts *parts, bool read, double *client)
{
    uint64_t id, number;
    if (!text_number(parts->detail, "client", &id) ||
        !text_number(parts->detail, read ? "read" : "sequence", &number))
        return 0;
    *client = (double)id;
    /* The shift drops a bit, which must not be the one that marks an opened session. */
    return ((id ^ id >> 32) * 0x100000001b3u ^ number) << 1 | read;
}

static bool attempt_add(struct view *view, uint32_t operation, enum attempt_kind kind,
                        uint8_t status, uint64_t says, uint32_t line)
{
    struct attempt_row *const attempt = table_add(&view->attempts);
    if (attempt == NULL)
        return false;
    *attempt = (struct attempt_row){.operation = operation,
                                    .line = line,
                                    .says = says < VIEW_NONE ? (uint32_t)says : VIEW_NONE,
                                    .kind = (uint8_t)kind,
                                    .status = status};
    return true;
}

/* An operation's function is the first word of its text, if that is a name. */
static uint8_t function_of(struct view *view, struct text detail, bool read)
{
    while (detail.size > 0 && !text_is(text_word(&detail), "|"))
        continue;
    struct text name = text_word(&detail);
    if (name.size == 0 || isdigit((unsigned char)name.at[0]))
        name = read ? (struct text){"read", 4} : (struct text){"write", 5};
    return words_find(&view->function_words, name.at, name.size);
}

bool clients_asked(struct view *view, const struct parts *parts, uint32_t line)
{
    const bool read = parts->what == WHAT_READ;
    double client = 0;
    const uint64_t name = name_of(parts, read, &client);
    if (name == 0)
        return true;
    uint32_t *const row = map_at(&view->by_operation, name);
    if (row == NULL)
        return false;
    /* Read numbers may be reused. */
    if (*row != VIEW_NONE && !(read && operation_at(view, *row)->status != UNANSWERED))
        return attempt_add(view, *row, ATTEMPT_ASKED, UNANSWERED, 0, line);
    struct operation_row *const operation = table_add(&view->operations);
    if (operation == NULL)
        return false;
    *operation = (struct operation_row){
        .client = client,
        .asked = parts->time,
        .asked_line = line,
        .answered_line = VIEW_NONE,
        .node = parts->node,
        .read = read,
        .function = function_of(view, parts->detail, read),
    };
    *row = view->operations.count - 1;
    return attempt_add(view, *row, ATTEMPT_ASKED, UNANSWERED, 0, line);
}

uint32_t clients_find(struct view *view, const struct parts *parts, bool read)
{
    double client = 0;
    const uint64_t name = name_of(parts, read, &client);
    const uint32_t *const row = name == 0 ? NULL : map_at(&view->by_operation, name);
    return row == NULL ? VIEW_NONE : *row;
}

struct text clients_status(struct text detail)
{
    (void)text_word(&detail);
    (void)text_word(&detail);
    while (detail.size > 0 && detail.at[0] == ' ') {
        detail.at++;
        detail.size--;
    }
    struct text rest = detail;
    for (struct text word = text_word(&rest); word.size > 0; word = text_word(&rest)) {
        if (memchr(word.at, '=', word.size) == NULL)
            continue;
        detail.size = (size_t)(word.at - detail.at);
        break;
    }
    while (detail.size > 0 && strchr(" ,", detail.at[detail.size - 1]) != NULL)
        detail.size--;
    return detail;
}

bool clients_answered(struct view *view, const struct parts *parts, uint32_t line)
{
    const bool read = parts->what == WHAT_READ_DONE;
    double client = 0;
    uint64_t says = 0;
    const uint64_t name = name_of(parts, read, &client);
    const uint32_t *const row = name == 0 ? NULL : map_at(&view->by_operation, name);
    if (row == NULL)
        return name == 0;
    if (*row == VIEW_NONE)
        return true;
    struct operation_row *const operation = operation_at(view, *row);
    const struct text text = clients_status(parts->detail);
    const uint8_t status = words_find(&view->status_words, text.at, text.size);
    (void)text_number(parts->detail, read ? "index" : "size", &says);
    if (operation->answered_line == VIEW_NONE) {
        operation->status = status;
        if (text_is(text, "ok")) {
            operation->answered = parts->time;
            operation->answered_line = line;
        }
    }
    return attempt_add(view, *row, ATTEMPT_ANSWERED, status, says, line);
}

void clients_missed(struct view *view, uint8_t node, uint64_t client)
{
    const uint32_t event = view_line_at(view, view->lines.count - 1)->event;
    for (uint32_t row = view->attempts.count; row-- > 0;) {
        struct attempt_row *const attempt = (struct attempt_row *)view->attempts.rows + row;
        const struct line_row *const line = view_line_at(view, attempt->line);
        struct operation_row *const operation = operation_at(view, attempt->operation);
        if (line->event != event)
            return;
        if (attempt->kind != ATTEMPT_ANSWERED || line->node != node ||
            operation->client != (double)client)
            continue;
        attempt->kind = ATTEMPT_LOST;
        if (operation->answered_line == attempt->line) {
            operation->answered = 0;
            operation->answered_line = VIEW_NONE;
        }
        return;
    }
}

static int by_operation(const void *a, const void *b)
{
    const struct attempt_row *const one = a, *const other = b;
    if (one->operation != other->operation)
        return one->operation < other->operation ? -1 : 1;
    return one->line < other->line ? -1 : one->line > other->line;
}

void clients_end(struct view *view)
{
    if (view->attempts.count > 0)
        qsort(view->attempts.rows, view->attempts.count, sizeof(struct attempt_row), by_operation);
}

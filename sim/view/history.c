/* Recorded client histories, with one line for each operation. */
#include "sim/view/model.h"

#include <string.h>

bool view_operation(struct view *view, const struct view_operation *operation)
{
    const uint32_t line = view->lines.count;
    const bool answered = operation->answered >= operation->asked;
    const struct text text = {operation->text, strlen(operation->text)};

    if (view->failed || line == VIEW_LINES_MAX)
        return false;
    struct line_row *const row = table_add(&view->lines);
    struct operation_row *const bar = table_add(&view->operations);
    uint32_t *const place = table_add(&view->places);
    view->failed =
        row == NULL || bar == NULL || place == NULL || !packed_add(&view->packed, line, text);
    if (view->failed)
        return false;
    view->is_history = view->untimed = true;
    *row = (struct line_row){
        .time = operation->asked, .event = line + 1, .cause = VIEW_NONE, .what = WHAT_REQUEST};
    *bar = (struct operation_row){
        .client = (double)operation->client,
        .asked = operation->asked,
        .answered = answered ? operation->answered : 0,
        .asked_line = line,
        .answered_line = answered ? line : VIEW_NONE,
        .status = answered ? words_find(&view->status_words, "ok", 2) : 0,
        .read = operation->read,
    };
    *place = operation->place;
    return true;
}

bool view_judge(struct view *view, const char *result, const char *property, const char *why,
                uint32_t blocked)
{
    const bool broken = strcmp(result, "broken") == 0;

    (void)snprintf(view->verdict, sizeof view->verdict, "%s%s%s%s%s", result, broken ? " " : "",
                   broken ? property : "", why[0] == '\0' ? "" : ": ", why);
    if (blocked >= view->lines.count)
        return !view->failed;
    view->verdict_event = view_line_at(view, blocked)->event;
    view->broke_line = blocked;
    return mark_add(view, "broke", 0, view_line_at(view, blocked)->time, blocked);
}

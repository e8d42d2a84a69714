/* Builds the model, by dispatching each line of the trace to its handler. */
#include "sim/view/model.h"
#include "sim/view/no_return.h"
#include "sim/view/output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EPISODE_LINE_US 1000.0 /* episodes have no times */

struct line_row *view_line_at(const struct view *view, uint32_t line)
{
    return (struct line_row *)view->lines.rows + line;
}

static void tables_init(struct view *view)
{
    view->lines.row_bytes = sizeof(struct line_row);
    view->messages.row_bytes = view->copies.row_bytes = sizeof(struct message_row);
    view->states.row_bytes = sizeof(struct state_row);
    view->bands.row_bytes = sizeof(struct band_row);
    view->links.row_bytes = sizeof(struct link_row);
    view->operations.row_bytes = sizeof(struct operation_row);
    view->attempts.row_bytes = sizeof(struct attempt_row);
    view->commits.row_bytes = sizeof(struct commit_row);
    view->logs.row_bytes = sizeof(struct log_row);
    view->places.row_bytes = sizeof(uint32_t);
    view->outputs.row_bytes = sizeof(struct output_row);
    view->marks.row_bytes = sizeof(struct mark_row);
    view->packed.blocks.row_bytes = sizeof(struct block_row);
}

struct view *view_create(void)
{
    static const char unanswered[] = "unanswered";
    struct view *const view = calloc(1, sizeof *view);
    if (view == NULL)
        return NULL;
    tables_init(view);
    (void)words_find(&view->status_words, unanswered, strlen(unanswered));
    (void)words_find(&view->function_words, "others", strlen("others"));
    view->event_line = view->send_line = view->partition = VIEW_NONE;
    view->verdict_line = view->broke_line = VIEW_NONE;
    for (uint32_t id = 0; id < VIEW_NODES; id++)
        view->nodes[id].state = view->nodes[id].crash = view->nodes[id].waits = VIEW_NONE;
    return view;
}

void view_destroy(struct view *view)
{
    if (view == NULL)
        return;
    void *const parts[] = {view->lines.rows,         view->messages.rows,      view->copies.rows,
                           view->states.rows,        view->bands.rows,         view->links.rows,
                           view->operations.rows,    view->commits.rows,       view->attempts.rows,
                           view->logs.rows,          view->places.rows,        view->marks.rows,
                           view->packed.blocks.rows, view->packed.open,        view->packed.bytes,
                           view->by_words.slots,     view->by_operation.slots, view->outputs.rows};
    for (uint32_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        free(parts[i]);
    free(view);
}

bool mark_add(struct view *view, const char *kind, uint8_t node, double time, uint32_t line)
{
    struct mark_row *const mark = table_add(&view->marks);
    if (mark == NULL)
        return false;
    *mark = (struct mark_row){.time = time,
                              .line = line,
                              .node = node,
                              .kind = words_find(&view->mark_words, kind, strlen(kind))};
    return true;
}

/* ---- States ---------------------------------------------------------------------------------- */

static bool state_set(struct view *view, uint8_t id, char role, uint64_t term, double time,
                      uint32_t line)
{
    struct node *const node = &view->nodes[id];
    struct state_row *const states = view->states.rows; /* NULL: there is none yet */
    if (role == '-' && view->of_programs && !node->in_service)
        role = 'O';
    if (states != NULL && node->state != VIEW_NONE) {
        struct state_row *const state = &states[node->state];
        if (state->role == (uint8_t)role && state->term == (double)term)
            return true;
        state->to = time;
    }
    struct state_row *const state = table_add(&view->states);
    if (state == NULL)
        return false;
    *state = (struct state_row){.from = time,
                                .to = time,
                                .term = (double)term,
                                .line = line,
                                .node = id,
                                .role = (uint8_t)role};
    node->state = view->states.count - 1;
    return true;
}

/* A fault's line precedes its effect: the line of a crash still shows the node as up. */
static bool state_take(struct view *view, const struct parts *parts, uint32_t line)
{
    struct node *const node = &view->nodes[parts->node];
    if (parts->node == 0 || parts->role == 0)
        return true;
    if (parts->node > view->node_count)
        view->node_count = parts->node;
    if (node->state == VIEW_NONE && parts->time > 0 && view->is_exact &&
        !state_set(view, parts->node, 'O', 0, 0, line))
        return false;
    if (parts->what == WHAT_FAULT)
        return node->state != VIEW_NONE || state_set(view, parts->node, '-', 0, parts->time, line);
    const struct state_row *const before =
        node->state == VIEW_NONE ? NULL : (struct state_row *)view->states.rows + node->state;
    const bool led = before != NULL && before->role == 'L' && before->term == (double)parts->term;
    if (!state_set(view, parts->node, parts->role, parts->term, parts->time, line))
        return false;
    if (parts->role != 'L' || led)
        return true;
    /* Programs have one leader, but the former one may have no line for a while. */
    for (uint8_t id = 1; id < VIEW_NODES && view->of_programs; id++) {
        const uint32_t row = view->nodes[id].state;
        if (id != parts->node && row != VIEW_NONE &&
            ((struct state_row *)view->states.rows)[row].role == 'L' &&
            !state_set(view, id, 'F', 0, parts->time, line))
            return false;
    }
    return mark_add(view, "elected", parts->node, parts->time, line);
}

/* ---- Lines ----------------------------------------------------------------------------------- */

static bool boot(struct view *view, const struct parts *parts, uint32_t line)
{
    struct node *const node = &view->nodes[parts->node];
    view_line_at(view, line)->cause = node->crash;
    node->crash = VIEW_NONE;
    node->in_service = true;
    return mark_add(view, "boot", parts->node, parts->time, line);
}

static bool crashed(struct view *view, const struct parts *parts, uint32_t line)
{
    const struct node *const node = &view->nodes[parts->node];
    return parts->node == 0 || node->crash != line ||
           state_set(view, parts->node, '-', 0, parts->time, line);
}

/* Returns false if memory is exhausted. */
static bool log_take(struct view *view, const struct parts *parts, uint32_t line)
{
    static const struct {
        const char *trace, *first, *last;
    } kinds[] = {
        [LOG_APPEND] = {"append", "first", "last"},
        [LOG_TRUNCATE] = {"truncate", "from", "last"},
        [LOG_READY] = {"ready", "last", "last"},
        [LOG_INSTALLED] = {"snapshot-installed", "index", "index"},
        [LOG_COMPACT] = {"compact", "base", "base"},
    };
    struct text words = parts->detail;
    const struct text name = text_word(&words);
    uint32_t kind = 0;
    while (kind < sizeof kinds / sizeof kinds[0] && !text_is(name, kinds[kind].trace))
        kind++;
    if (kind == sizeof kinds / sizeof kinds[0])
        return true;
    uint64_t first = 0, last = 0, term = 0;
    (void)text_number(words, kinds[kind].first, &first);
    (void)text_number(words, kinds[kind].last, &last);
    (void)text_number(words, "term", &term);
    struct log_row *const row = table_add(&view->logs);
    if (row == NULL)
        return false;
    *row = (struct log_row){.time = parts->time,
                            .first = (double)first,
                            .last = (double)last,
                            .term = (double)term,
                            .line = line,
                            .node = parts->node,
                            .kind = (uint8_t)kind};
    return true;
}

/* Tracks the term and vote on a node's disk. It adds a mark when the node votes, and when it
 * changes or forgets its vote or returns to an older term, which it must never do. */
static bool vote_take(struct view *view, const struct parts *parts, uint32_t line)
{
    struct node *const node = &view->nodes[parts->node];
    const uint64_t term_before = node->term;
    const uint8_t vote_before = node->vote;
    uint64_t vote = 0;
    char name[sizeof "votes for n255"];
    (void)text_number(parts->detail, "vote", &vote);
    (void)text_number(parts->detail, "term", &node->term);
    node->vote = vote < VIEW_NODES ? (uint8_t)vote : 0;
    if (node->term < term_before)
        return mark_add(view, "back in an older term", parts->node, parts->time, line);
    if (node->vote == vote_before && node->term == term_before)
        return true;
    if (node->vote == 0)
        return node->term != term_before ||
               mark_add(view, "forgets its vote", parts->node, parts->time, line);
    (void)snprintf(name, sizeof name, "votes for n%u", node->vote);
    return mark_add(view, name, parts->node, parts->time, line);
}

/* Adds marks for the trace records about a node's log, with the entries that they concern. */
static bool log_mark(struct view *view, const struct parts *parts, uint32_t line)
{
    static const struct {
        const char *trace, *first, *last;
    } told[] = {
        {"truncate", "from", "last"},
        {"snapshot-saved", "index", "index"},
        {"snapshot-failed", "index", "index"},
        {"snapshot-installed", "index", "index"},
        {"recovering", "lost-from", "floor-index"},
        {"recovered", "last", "last"},
        {"no-space", "", ""},
    };
    struct text words = parts->detail;
    const struct text kind = text_word(&words);
    for (uint32_t i = 0; i < sizeof told / sizeof told[0]; i++) {
        if (!text_is(kind, told[i].trace))
            continue;
        uint64_t first = 0, last = 0;
        (void)text_number(words, told[i].first, &first);
        (void)text_number(words, told[i].last, &last);
        if (!mark_add(view, told[i].trace, parts->node, parts->time, line))
            return false;
        struct mark_row *const mark = (struct mark_row *)view->marks.rows + view->marks.count - 1;
        mark->first = (double)first;
        mark->last = (double)last;
    }
    return true;
}

static bool trace(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    const struct text kind = text_word(&words);
    uint64_t index = 0;
    if (!log_take(view, parts, line) || !log_mark(view, parts, line))
        return false;
    if (text_is(kind, "vote-saved") || text_is(kind, "ready"))
        return vote_take(view, parts, line);
    if (!text_is(kind, "commit") || !text_number(words, "to", &index))
        return true;
    struct commit_row *const commit = table_add(&view->commits);
    if (commit == NULL)
        return false;
    *commit = (struct commit_row){parts->time, (double)index, line, parts->node};
    return true;
}

/* Marks a server's exit, and each administration command that it receives. */
static bool server_mark(struct view *view, const struct parts *parts, uint32_t line)
{
    const char *const quote = memchr(parts->detail.at, '"', parts->detail.size);
    char name[WORD_BYTES];
    uint64_t nodes;

    if (parts->node != 0 && text_is(parts->word, "exit")) {
        view->nodes[parts->node].crash = line;
        return faults_down(view, parts->node, parts->time) && crashed(view, parts, line) &&
               mark_add(view, "exit", parts->node, parts->time, line);
    }
    if (text_is(parts->word, "log"))
        return output_take(view, parts, line);
    if (text_is(parts->word, "implied") && view->marks.count > 0 &&
        ((struct mark_row *)view->marks.rows)[view->marks.count - 1].line + 1 == line)
        view->marks.count--;
    if (text_is(parts->word, "programs") && text_number(parts->detail, "nodes", &nodes))
        view->planned_nodes = nodes < VIEW_NODES ? (uint32_t)nodes : 0;
    if (text_is(parts->word, "spare") && text_is(parts->detail, "is taken out of service")) {
        view->nodes[parts->node].in_service = false;
        if (!state_take(view, parts, line))
            return false;
    }
    if (text_is(parts->word, "holds"))
        faults_held(view, parts);
    view->of_programs |= text_is(parts->word, "programs");
    if (view->of_programs && !roles_line(view, parts, line))
        return false;
    if (!text_is(parts->word, "received") || quote == NULL || parts->detail.at[0] != 'a')
        return true;
    const char *end = quote + 1;
    while (end < parts->detail.at + parts->detail.size && *end >= 'a' && *end <= 'z')
        end++;
    (void)snprintf(name, sizeof name, "admin: %.*s", (int)(end - quote - 1), quote + 1);
    return mark_add(view, name, parts->node, parts->time, line);
}

static void text_keep(struct text text, char *out, size_t bytes)
{
    (void)snprintf(out, bytes, "%.*s", (int)text.size, text.at);
}

/* These lines tell the outcome of earlier ones, and are no events. */
static bool is_aside(const struct parts *parts)
{
    return parts->what == WHAT_OTHER && parts->node == 0 &&
           (text_is(parts->word, "dropped") || text_is(parts->word, "ends") ||
            text_is(parts->word, "resumes") || text_is(parts->word, "format"));
}

/* A process may end without a fault. A node that has halted is shown as that until it starts. */
static bool process_ended(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    const bool is_process = text_is(text_word(&words), "process");
    const uint8_t id = text_node(text_word(&words));
    const uint32_t state = view->nodes[id].state;

    return !is_process || state == VIEW_NONE ||
           ((const struct state_row *)view->states.rows)[state].role == 'H' ||
           state_set(view, id, '-', 0, parts->time, line);
}

static bool aside_take(struct view *view, const struct parts *parts, uint32_t line)
{
    if (text_is(parts->word, "format"))
        view->is_exact = true;
    else if (text_is(parts->word, "dropped"))
        messages_dropped(view, parts, line);
    else
        return faults_ended(view, parts, line) && process_ended(view, parts, line);
    return true;
}

static bool deal(struct view *view, const struct parts *parts, uint32_t line)
{
    switch (parts->what) {
    case WHAT_BOOT:
        return boot(view, parts, line);
    case WHAT_MESSAGE:
        return messages_arrived(view, parts, line);
    case WHAT_SEND:
        return messages_sent(view, parts, line);
    case WHAT_DISK:
    case WHAT_DISK_DO:
        return faults_disk(view, parts, line);
    case WHAT_REQUEST:
    case WHAT_READ:
        return clients_asked(view, parts, line);
    case WHAT_REPLY:
    case WHAT_READ_DONE:
        return clients_answered(view, parts, line);
    case WHAT_TRACE:
        return trace(view, parts, line);
    case WHAT_HALT:
        return mark_add(view, "halt", parts->node, parts->time, line);
    case WHAT_FAULT:
        return faults_affected(view, parts, line) && crashed(view, parts, line);
    case WHAT_NOTE:
        return mark_add(view, "note", 0, parts->time, line);
    case WHAT_CALM:
        if (!view->is_exact)
            faults_calm(view, parts->time);
        return true;
    case WHAT_RUN:
        text_keep(parts->detail, view->run, sizeof view->run);
        return true;
    case WHAT_SUBJECT:
        text_keep(parts->detail, view->subject, sizeof view->subject);
        return true;
    case WHAT_VERDICT:
        text_keep(parts->detail, view->verdict, sizeof view->verdict);
        view->verdict_line = line;
        (void)text_number(parts->detail, "event", &view->verdict_event);
        return true;
    case WHAT_OTHER:
    case WHAT_OTHER_DONE:
        view->needs_losses |= text_is(parts->word, "needed");
        view->is_minimized |= text_is(parts->word, "minimized");
        if (text_is(parts->word, "counts"))
            text_keep(parts->detail, view->counts, sizeof view->counts);
        if (text_is(parts->word, "routine"))
            text_keep(parts->detail, view->routine_kinds, sizeof view->routine_kinds);
        return (text_is(parts->word, "noreturn") ? no_return_take : server_mark)(view, parts, line);
    case WHAT_TIMER:
    case WHAT_SESSION:
    case WHAT_SNAPSHOT:
    case WHAT_LEAVES:
    case WHAT_SESSION_DONE:
    case WHAT_COUNT:
        break;
    }
    return true;
}

/* A line that cannot be parsed gets the time of the previous line. */
static bool take(struct view *view, struct text text)
{
    struct parts parts;
    const uint32_t line = view->lines.count;
    const bool known = line_parse(text, &parts);
    struct line_row *const row = table_add(&view->lines);
    if (row == NULL || !packed_add(&view->packed, line, text))
        return false;
    const struct line_row *const before = line == 0 ? NULL : row - 1;
    view->untimed |= known && parts.untimed;
    if (parts.untimed) {
        parts.time = view->untimed ? line * EPISODE_LINE_US : before == NULL ? 0 : before->time;
        parts.event =
            before == NULL ? 0 : before->event + (view->untimed && !is_effect(parts.what));
    }
    if (before != NULL && parts.time < before->time)
        parts.time = before->time; /* time never decreases */
    const bool effect = known && is_effect(parts.what);
    /* A step that was aborted has effects, but no line for its event. */
    const bool caused = effect && view->event_line != VIEW_NONE &&
                        view_line_at(view, view->event_line)->event == (uint32_t)parts.event;
    *row = (struct line_row){.time = parts.time,
                             .event = (uint32_t)parts.event,
                             .cause = caused ? view->event_line : VIEW_NONE,
                             .node = parts.node,
                             .what = known ? (uint8_t)parts.what : WHAT_OTHER};
    if (!known)
        return true;
    view->known = true;
    if (is_aside(&parts))
        return aside_take(view, &parts, line);
    if (!effect && parts.what != WHAT_FAULT) {
        view->event_line = line;
        view->send_line = VIEW_NONE;
    }
    return state_take(view, &parts, line) && deal(view, &parts, line);
}

bool view_line(struct view *view, const char *text, size_t size)
{
    if (!view->failed && !view->ended)
        view->failed =
            view->lines.count == VIEW_LINES_MAX || !take(view, (struct text){text, size});
    return !view->failed;
}

/* ---- The end --------------------------------------------------------------------------------- */

static bool states_end(struct view *view, double time)
{
    if (view->is_exact && view->planned_nodes > view->node_count)
        view->node_count = view->planned_nodes;
    for (uint8_t id = 1; id < VIEW_NODES; id++) {
        if (view->is_exact && id <= view->node_count && view->nodes[id].state == VIEW_NONE &&
            !state_set(view, id, 'O', 0, 0, 0))
            return false;
        if (view->nodes[id].state != VIEW_NONE)
            ((struct state_row *)view->states.rows)[view->nodes[id].state].to = time;
    }
    return true;
}

/* Marks the violation at the node that handled the event. A step that was aborted has no line for
 * its event, only lines for its effects. */
static bool mark_verdict(struct view *view)
{
    for (uint32_t line = view->verdict_line; line-- > 0;) {
        const struct line_row *const row = view_line_at(view, line);
        const enum view_what what = (enum view_what)row->what;
        if (row->event < view->verdict_event)
            break;
        if (row->event != view->verdict_event || row->node == 0 || what == WHAT_FAULT)
            continue;
        if (view->broke_line == VIEW_NONE || !is_effect(what))
            view->broke_line = line;
        if (!is_effect(what))
            break;
    }
    if (view->broke_line == VIEW_NONE)
        return true;
    const struct line_row *const row = view_line_at(view, view->broke_line);
    return mark_add(view, "broke", row->node, row->time, view->broke_line);
}

bool view_end(struct view *view)
{
    if (view->ended || view->failed)
        return !view->failed;
    view->ended = true;
    const double time =
        view->lines.count == 0 ? 0 : view_line_at(view, view->lines.count - 1)->time;
    view->failed = !packed_end(&view->packed);
    for (uint8_t id = 1; id < VIEW_NODES; id++)
        view->failed |= !faults_down(view, id, time);
    faults_calm(view, time);
    view->failed |= !states_end(view, time);
    clients_end(view);
    view->failed |= !messages_end(view) || !faults_end(view, time);
    if (view->verdict_line != VIEW_NONE && view->verdict_event != 0)
        view->failed |= !mark_verdict(view);
    return !view->failed;
}

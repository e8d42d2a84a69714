/* Where the search for causes starts: at the violating event, at what the verdict names, and at
 * the faults and restarts around them. A stall has no violating event; its story starts at what
 * the nodes and the waiting client were still repeating when the run ended. */
#include "sim/view/story.h"
#include "sim/base/arrays.h"

#include <stdlib.h>
#include <string.h>

#define BYSTANDER    2u  /* the added distance of a node that the verdict does not name */
#define COMMANDS_PER 12u /* number of commands that share one distance */
#define RETRIES_TOLD 2u

static bool is_named(const struct story *story, uint8_t node)
{
    return story->subject.nodes == 0 || (story->subject.nodes >> node & 1) != 0;
}

static bool is_success(const struct story *story, const struct step *step)
{
    return strcmp(story->view->status_words.text[step->outcome], "ok") == 0;
}

/* The first of the verdict's entries that a step covers, or 0. */
static uint64_t entry_named(const struct story *story, const struct step *step)
{
    for (uint32_t i = 0; i < story->subject.entries.count; i++) {
        const uint64_t index = story->subject.entries.items[i];
        if (step->first <= index && index <= step->last)
            return index;
    }
    return 0;
}

/* ---- Events ---------------------------------------------------------------------------------- */

/* Whether the verdict can refer to this step of an event that it names. */
static bool is_meant(const struct story *story, const struct step *step)
{
    const enum step_kind kind = (enum step_kind)step->kind;

    if (kind == STEP_CLIENT_IO || kind == STEP_ADMIN_IO)
        return story_about(story, kind == STEP_CLIENT_IO ? TOPIC_CLIENTS : TOPIC_ADMIN);
    if (kind == STEP_REQUEST || kind == STEP_REPLY)
        return story->subject.client == 0 && story_about(story, TOPIC_STATE) &&
               !story_about(story, TOPIC_READ | TOPIC_MACHINE);
    if (kind == STEP_READ || kind == STEP_READ_REPLY || kind == STEP_ANSWER)
        return story_about(story, TOPIC_READ);
    if (kind == STEP_APPLY)
        return story_about(story, TOPIC_STATE) && !story_about(story, TOPIC_READ);
    if (kind >= STEP_BOOT && kind <= STEP_COMPACT && kind != STEP_SEGMENT)
        return true;
    if (story_about(story, TOPIC_MACHINE | TOPIC_READ))
        return false;
    if (step_is_message(step))
        return step->received ||
               (kind != STEP_ENTRIES && kind != STEP_CONFIRM_REQUEST && kind != STEP_MESSAGE);
    if (kind == STEP_APPEND && story_about(story, TOPIC_ELECTION))
        return false; /* a new leader's empty entry */
    return kind < STEP_BOOT && kind != STEP_VOTE_COUNTED;
}

static uint32_t event_start(const struct story *story, uint64_t event)
{
    uint32_t at = 0;

    BINARY_SEARCH(at, story->end, view_line_at(story->view, at)->event >= event);
    return at;
}

/* Adds one step of each kind in the event: the first that covers a named entry, or else the
 * last. */
static void event_add(struct story *story, uint64_t event)
{
    uint32_t chosen[2 * STEP_KINDS];

    memset(chosen, 0xff, sizeof chosen);
    for (uint32_t line = event_start(story, event);
         line < story->end && view_line_at(story->view, line)->event == event; line++) {
        const struct step *const step = &story->steps[line];
        uint32_t *const slot = &chosen[2 * step->kind + step->received];
        if (is_meant(story, step) && (*slot == VIEW_NONE || step->kind >= STEP_REQUEST ||
                                      entry_named(story, &story->steps[*slot]) == 0))
            *slot = line;
    }
    for (uint32_t i = 0; i < 2 * STEP_KINDS; i++) {
        if (chosen[i] != VIEW_NONE)
            story_tell(story, chosen[i], 0, entry_named(story, &story->steps[chosen[i]]));
    }
}

/* ---- Entries and commands -------------------------------------------------------------------- */

static void entries_add(struct story *story, uint8_t node)
{
    for (uint32_t i = 0; i < story->subject.entries.count; i++) {
        const uint64_t index = story->subject.entries.items[i];
        const uint32_t commit =
            story_after(story, 0, story->end, (struct query){STEP_COMMIT, .index = index});
        if (story_about(story, TOPIC_READ)) {
            story_tell(story, commit, 1, index);
        } else if (!story_about(story, TOPIC_SNAPSHOT) || !story_about(story, TOPIC_STATE)) {
            story_tell_entry(story, node, index, story->end, i == 0 ? 1 : 4);
            story_tell(story, i == 0 ? commit : VIEW_NONE, 2, index);
        }
    }
}

/* Adds the commands that produced the node's state: those that it applied itself, and the earlier
 * ones that it received in a snapshot. */
static void commands_add(struct story *story, uint8_t node)
{
    const struct named *const entries = &story->subject.entries;
    uint64_t below = entries->count > 0 ? entries->items[0] + 1 : UINT64_MAX;
    uint32_t told = 0;

    for (uint32_t pass = 0; pass < 2; pass++) {
        const struct query applies = {STEP_APPLY, .node = pass == 0 ? node : 0};
        for (uint32_t at = story_before(story, story->end, applies);
             at != VIEW_NONE && told < VIEW_STORY_LINES; at = story_before(story, at, applies)) {
            if (!story->steps[at].described || story->steps[at].first >= below)
                continue;
            below = story->steps[at].first;
            story_tell(story, at, 1 + 2 * (told++ / COMMANDS_PER), below);
        }
    }
}

/* Commands that the log holds twice are the usual cause of a wrong state. Returns false if memory
 * is exhausted. */
static bool retries_add(struct story *story)
{
    uint64_t *const indexes = calloc(story->view->operations.count + 1, sizeof *indexes);
    const struct query applies = {.kind = STEP_APPLY};
    uint32_t told = 0;

    if (indexes == NULL)
        return false;
    for (uint32_t at = story_after(story, 0, story->end, applies);
         at != VIEW_NONE && told < RETRIES_TOLD; at = story_after(story, at, story->end, applies)) {
        const struct step *const step = &story->steps[at];
        if (step->link == VIEW_NONE || step->first <= indexes[step->link])
            continue;
        if (indexes[step->link] != 0)
            story_tell(story, at, 1 + 4 * told++, step->first);
        indexes[step->link] = step->first;
    }
    free(indexes);
    return true;
}

static void request_add(struct story *story)
{
    const struct query query = {STEP_RPC, .index = story->subject.request};
    uint32_t at = story_before(story, story->end, query);

    for (uint32_t told = 0; at != VIEW_NONE && told < VIEW_STORY_LINES; told++) {
        story_tell(story, at, 0, 0);
        /* These messages have no lines of their own, but their faults do. */
        const struct query faults = {STEP_MESSAGE_FAULT, story_node(story, at),
                                     .peer = story->steps[at].peer};
        const uint32_t near[] = {story_before(story, at, faults),
                                 story_after(story, at, story->end, faults)};
        for (uint32_t i = 0; i < 2; i++) {
            if (near[i] != VIEW_NONE && story_time(story, near[i]) == story_time(story, at))
                story_tell(story, near[i], 1, 0);
        }
        at = story_before(story, at, query);
    }
}

/* ---- The operation at fault ------------------------------------------------------------------ */

/* The operation that the verdict names by client and command, or the read or command that the
 * violating event answered or applied. */
static uint32_t operation_at_fault(struct story *story)
{
    const struct subject *const subject = &story->subject;
    char name[64];

    if (subject->client != 0 && subject->command != 0) {
        const int size =
            snprintf(name, sizeof name, "client=%llu sequence=%llu",
                     (unsigned long long)subject->client, (unsigned long long)subject->command);
        return clients_find(story->view, &(struct parts){.detail = {name, (size_t)size}}, false);
    }
    const uint64_t event = subject->at_event           ? story->view->verdict_event
                           : subject->events.count > 0 ? subject->events.items[0]
                                                       : UINT64_MAX;
    for (uint32_t line = event_start(story, event);
         line < story->end && view_line_at(story->view, line)->event == event; line++) {
        const struct step *const step = &story->steps[line];
        if (story_about(story, TOPIC_READ) && step->kind == STEP_READ_REPLY &&
            is_success(story, step) && (subject->client == 0 || step->first == subject->client))
            return step->link;
        if (step->kind == STEP_APPLY && !story_about(story, TOPIC_READ | TOPIC_SNAPSHOT) &&
            subject->entries.count > 0 && step->first == subject->entries.items[0])
            return step->link;
    }
    return VIEW_NONE;
}

/* The call in which a state machine failed, or VIEW_NONE. The failure ends the trace, so this is
 * the last entry applied, the last read answered, or the first read that got no answer. */
static uint32_t call_at_fault(const struct story *story)
{
    const uint32_t start = event_start(story, story->view->verdict_event);
    uint32_t call = VIEW_NONE;

    if (story->subject.call == STEP_NONE || !story->subject.at_event)
        return VIEW_NONE;
    for (uint32_t line = start; line < story->end; line++) {
        const struct step *const step = &story->steps[line];
        const struct query answers = {STEP_ANSWER, .index = step->first};
        if (step->kind != story->subject.call)
            continue;
        if (step->kind != STEP_READ_REPLY)
            call = line;
        else if (is_success(story, step) &&
                 story_after(story, start, story->end, answers) == VIEW_NONE)
            return line;
    }
    return call;
}

/* Returns false if memory is exhausted. */
static bool operation_add(struct story *story)
{
    if (story_about(story, TOPIC_MACHINE)) {
        const uint32_t call = call_at_fault(story);
        story_tell(story, call, 0, 0);
        story->operation = call == VIEW_NONE ? VIEW_NONE : story->steps[call].link;
        return true;
    }
    story->operation = operation_at_fault(story);
    if (!story_about(story, TOPIC_STATE))
        return true;
    if (story->operation == VIEW_NONE)
        return retries_add(story);
    story_tell_operation(story, story->operation, 0);
    return true;
}

/* ---- Stalls ---------------------------------------------------------------------------------- */

/* Adds the last message of each form on each link: those of the later half of the stall, and older
 * ones of the current term after which the sender fell silent. */
static void traffic_add(struct story *story)
{
    const double end = story_time(story, story->end);
    const uint32_t commit = story_before(story, story->end, (struct query){.kind = STEP_COMMIT});
    const double half = (end - (commit == VIEW_NONE ? 0 : story_time(story, commit))) / 2;
    const double since = end - (half > STALL_US ? half : STALL_US);
    const uint32_t leader = story_before(story, story->end, (struct query){.kind = STEP_LEADER});
    uint16_t told[UINT8_MAX + 1][VIEW_NODES] = {{0}};

    for (uint32_t line = story->end;
         line-- > 0 && (story_time(story, line) >= since || line > leader);) {
        const struct step *const step = &story->steps[line];
        const uint8_t node = story_node(story, line);
        /* A message that is still in flight has no outcome to report. */
        if (!step_is_message(step) || step->received || step->link == VIEW_NONE ||
            (told[step->form][node] >> step->peer & 1) != 0)
            continue;
        told[step->form][node] |= (uint16_t)(1u << step->peer);
        const bool near = is_named(story, node) && is_named(story, step->peer);
        if (story_time(story, line) >= since)
            story_tell(story, line, near ? 1 : 1 + BYSTANDER, 0);
        else if (story_falls_silent(story, line))
            story_tell(story, line, near ? 2 : 2 + BYSTANDER, 0);
    }
}

struct waiter {
    uint32_t first, asks; /* since the client's last success */
};

/* Finds the first request of the client that has sent the most requests since its last success.
 * Clients that stopped sending may have crashed or given up. Returns false if memory is
 * exhausted. */
static bool waiter_find(const struct story *story, uint32_t *first)
{
    const uint32_t steps = story->starts[STEP_READ_REPLY + 1] - story->starts[STEP_REQUEST];
    struct waiter *const waiters = calloc(steps + 1, sizeof *waiters);
    struct map by_client = {0};
    uint32_t count = 0;
    bool good = waiters != NULL;

    for (uint32_t line = 0; line < story->end && good; line++) {
        const struct step *const step = &story->steps[line];
        if (step->kind < STEP_REQUEST || step->kind > STEP_READ_REPLY)
            continue;
        uint32_t *const row = map_at(&by_client, step->first);
        good = row != NULL;
        if (!good)
            break;
        *row = *row == VIEW_NONE ? count++ : *row;
        struct waiter *const waiter = &waiters[*row];
        if (step->kind == STEP_REQUEST || step->kind == STEP_READ)
            waiter->first = waiter->asks++ == 0 ? line : waiter->first;
        else if (is_success(story, step))
            waiter->asks = 0;
    }
    *first = VIEW_NONE;
    for (uint32_t row = 0, most = 0; row < count; row++) {
        *first = waiters[row].asks > most ? waiters[row].first : *first;
        most = waiters[row].asks > most ? waiters[row].asks : most;
    }
    free(waiters);
    free(by_client.slots);
    return good;
}

/* Adds the start of a client's wait, and each node's last step for that client. */
static bool waiter_add(struct story *story)
{
    uint32_t first;

    if (!waiter_find(story, &first))
        return false;
    if (first == VIEW_NONE)
        return true;
    story->operation = story->steps[first].link;
    story->waits_since = first;
    story_tell(story, first, 0, 0);
    for (uint8_t node = 1; node < VIEW_NODES; node++) {
        uint32_t last = VIEW_NONE;
        for (uint32_t kind = STEP_REQUEST; kind <= STEP_READ_REPLY; kind++) {
            const struct query query = {(enum step_kind)kind, node,
                                        .index = story->steps[first].first};
            last = story_later(last, story_before(story, story->end, query));
        }
        if (last != VIEW_NONE && last > first)
            story_tell(story, last, story->steps[last].leads ? 1 : 2, 0);
    }
    return true;
}

/* ---- Context --------------------------------------------------------------------------------- */

/* Faults act by preventing events, so no chain of messages leads back to them. The search therefore
 * also starts at the most recent steps of these kinds. */
static const struct context {
    enum step_kind kind;
    uint8_t count, distance;
    uint32_t topics; /* the row applies only to these topics; 0: to all */
} contexts[] = {
    {STEP_HALT, 1, 1, 0},
    {STEP_CRASH, 4, 2, 0},
    {STEP_READY, 4, 2, 0},
    {STEP_CRASH, 1, 1, TOPIC_DISK},
    {STEP_READY, 1, 1, TOPIC_STATE},
    {STEP_FAULT, 4, 1, 0},
    {STEP_RECOVERY, 2, 1, 0},
    {STEP_DISK_FAULT, 3, 2, 0},
    {STEP_DISK_FAILED, 3, 2, 0},
    {STEP_NO_SPACE, 1, 2, 0},
    {STEP_LEADER, 2, 3, 0},
    {STEP_SNAPSHOT_INSTALLED, 1, 2, 0},
    {STEP_SNAPSHOT_FAILED, 1, 2, 0},
    {STEP_SNAPSHOT_SAVED, 1, 4, 0},
    {STEP_SNAPSHOT_SAVED, 2, 1, TOPIC_SNAPSHOT},
    {STEP_COMPACT, 1, 4, TOPIC_DISK | TOPIC_STALL | TOPIC_SNAPSHOT},
    {STEP_SEGMENT, 1, 4, TOPIC_DISK},
    {STEP_TRUNCATE, 1, 4, TOPIC_DISK | TOPIC_STALL},
    {STEP_MEMBERS, 1, 3, 0},
    {STEP_LIMITS, 1, 5, TOPIC_STATE},
    {STEP_HANDOVER, 1, 3, TOPIC_ELECTION | TOPIC_READ | TOPIC_STALL},
    {STEP_RESIGN, 1, 3, TOPIC_ELECTION | TOPIC_STALL},
    {STEP_CLOCK, 2, 2, TOPIC_TIME},
    {STEP_RPC, 2, 2, TOPIC_MACHINE},
    {STEP_DRIFT, 1, 2, TOPIC_TIME | TOPIC_READ},
    {STEP_CLIENT_IO, 3, 1, TOPIC_CLIENTS},
    {STEP_OPERATION, 2, 2, TOPIC_CLIENTS},
    {STEP_ADMIN_IO, 4, 0, TOPIC_ADMIN},
    {STEP_ADMIN_IO, 2, 3, 0},
    {STEP_PEER_CLOSED, 1, 3, TOPIC_CLIENTS},
    {STEP_LOG, 2, 2, 0},
    {STEP_MEMBERS, 1, 0, TOPIC_STALL},
    {STEP_COMMIT, 1, 5, TOPIC_STALL},
};

/* Adds the last `count` matches. The distance grows by one for every second match. */
static void recent_add(struct story *story, struct query query, uint32_t count, uint32_t distance)
{
    const uint32_t first_term =
        story_after(story, 0, story->end, (struct query){.kind = STEP_TERM});
    uint32_t at = story->end;

    for (uint32_t i = 0; i < count && at != VIEW_NONE; i++) {
        at = story_before(story, at, query);
        /* What happened to a node that had no state yet rarely matters. */
        const bool early = query.node != 0 && first_term != VIEW_NONE && at < first_term;
        const bool restart = query.kind == STEP_CRASH || query.kind == STEP_READY;
        story_tell(story, at,
                   distance + i / 2 +
                       (!early    ? 0
                        : restart ? 2 * BYSTANDER
                                  : BYSTANDER),
                   0);
    }
}

static uint32_t last_of(const struct story *story, enum step_kind kind, uint8_t node)
{
    return story_before(story, story->end, (struct query){kind, .node = node});
}

/* Adds `start` unless `finish` came after it. */
static void unfinished_add(struct story *story, uint32_t start, uint32_t finish, uint32_t distance)
{
    if (story_later(start, finish) == start)
        story_tell(story, start, distance, 0);
}

static void context_add(struct story *story, uint8_t node)
{
    const uint32_t base = is_named(story, node) ? 0 : BYSTANDER;
    const bool stall = story_about(story, TOPIC_STALL);

    for (uint32_t i = 0; i < sizeof contexts / sizeof contexts[0]; i++) {
        const struct context *const context = &contexts[i];
        /* In a stall, the state at the end matters more than how it came about. */
        const uint32_t count = stall && context->count > 2 ? 2 : context->count;
        if (context->topics == 0 || story_about(story, context->topics))
            recent_add(story, (struct query){context->kind, .node = node}, count,
                       base + context->distance + (stall && story->subject.nodes == 0));
    }
    unfinished_add(story, last_of(story, STEP_BOOT, node), last_of(story, STEP_READY, node),
                   base + 2);
    const uint32_t begun = last_of(story, STEP_SNAPSHOT_BEGUN, node);
    const uint32_t saved = story_later(last_of(story, STEP_SNAPSHOT_SAVED, node),
                                       last_of(story, STEP_SNAPSHOT_INSTALLED, node));
    unfinished_add(story, begun, saved, base + 3);
    /* A compaction during a snapshot may rely on one that is not durable yet. */
    if (begun != VIEW_NONE && story_later(begun, saved) == begun)
        unfinished_add(story, last_of(story, STEP_COMPACT, node), begun, base + 2);
}

/* Adds the last messages that were lost or damaged. Delays and duplicates are added when the search
 * reaches them. */
static void losses_add(struct story *story)
{
    const struct query faults = {.kind = STEP_MESSAGE_FAULT};
    uint32_t at = story->end;

    for (uint32_t told = 0; told < 4; told++) {
        at = story_before(story, at, faults);
        if (at == VIEW_NONE)
            return;
        const uint32_t sent = view_line_at(story->view, at)->cause;
        if (sent != VIEW_NONE && story->steps[sent].outcome == DELIVERY_LOST)
            story_tell(story, sent, 4 + told / 2, 0);
    }
}

static void node_add(struct story *story, uint8_t node)
{
    if (story_about(story, TOPIC_DISK))
        story_tell_disk(story, node, story->end, 1);
    if (story_about(story, TOPIC_DISK) && story_about(story, TOPIC_ELECTION))
        recent_add(story, (struct query){STEP_VOTE_SAVED, .node = node}, 2, 2);
    if (story_about(story, TOPIC_MEMBERS))
        story_tell_members(story, node, story->end, 1);
    if (!story_about(story, TOPIC_MACHINE | TOPIC_STALL))
        entries_add(story, node);
}

bool story_roots(struct story *story)
{
    const struct subject *const subject = &story->subject;
    uint8_t first = 0;

    if (subject->at_event)
        event_add(story, story->view->verdict_event);
    /* The events of a named command are those at its client, which the trace does not have. */
    for (uint32_t i = 0; i < subject->events.count && subject->command == 0; i++)
        event_add(story, subject->events.items[i]);
    for (uint8_t node = 1; node <= (uint8_t)story->view->node_count; node++) {
        context_add(story, node);
        if (!is_named(story, node))
            continue;
        node_add(story, node);
        first = first == 0 ? node : first;
    }
    recent_add(story, (struct query){.kind = STEP_PARTITION}, 4, 2);
    recent_add(story, (struct query){.kind = STEP_OPERATOR}, 2,
               story_about(story, TOPIC_ADMIN) ? 0 : 2);
    losses_add(story);
    for (uint32_t i = 0; i < subject->operations.count; i++)
        recent_add(story, (struct query){STEP_OPERATION, .index = subject->operations.items[i]}, 3,
                   0);
    if (subject->request != 0)
        request_add(story);
    if (story_about(story, TOPIC_STALL)) {
        recent_add(story, (struct query){.kind = STEP_CALM}, 1, 1);
        traffic_add(story);
        return subject->entries.count > 0 || waiter_add(story);
    }
    if (story_about(story, TOPIC_STATE))
        commands_add(story, subject->at_event ? story_node(story, story->view->broke_line) : first);
    return operation_add(story);
}

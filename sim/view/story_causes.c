/* The search for causes. Each kind of step has a rule that names the earlier steps it depends on: a
 * commit depends on acknowledgements, an acknowledgement on an append, an append on a message. Each
 * dependency adds to the distance from the violation, and the story reports the nearest steps. */
#include "sim/view/story.h"

#define DISK_LOOKED_AT 48u /* the most recent disk operations of each kind */
#define DISK_TOLD      3u  /* most non-durable operations that are reported */
#define ATTEMPTS_TOLD  6u
#define CHANGES_TOLD   3u

static void add(struct story *story, struct cause cause, uint32_t distance)
{
    if (cause.line >= story->end || distance > DISTANCE_MAX)
        return;
    cause.distance = (uint8_t)distance;
    for (uint32_t i = 0; i < story->cause_count; i++) {
        struct cause *const known = &story->causes[i];
        if (known->line != cause.line || known->told != cause.told)
            continue;
        if (!known->followed && distance < known->distance)
            *known = cause;
        return;
    }
    if (story->cause_count < CAUSES_MAX)
        story->causes[story->cause_count++] = cause;
}

void story_tell(struct story *story, uint32_t line, uint32_t distance, uint64_t index)
{
    if (line < story->end && story->steps[line].kind != STEP_NONE)
        add(story, (struct cause){.line = line, .index = index, .told = true}, distance);
}

static void pass_through(struct story *story, uint32_t line, uint32_t distance, uint64_t index)
{
    add(story, (struct cause){.line = line, .index = index}, distance);
}

/* Adds the last match before `line` to the story, and returns it. */
static uint32_t tell_last(struct story *story, uint32_t line, struct query query, uint32_t distance)
{
    const uint32_t found = story_before(story, line, query);
    story_tell(story, found, distance, query.index);
    return found;
}

/* ---- Parts of a node's state ----------------------------------------------------------------- */

void story_tell_entry(struct story *story, uint8_t node, uint64_t index, uint32_t line,
                      uint32_t distance)
{
    if (index == 0)
        return;
    const uint32_t append =
        tell_last(story, line, (struct query){STEP_APPEND, node, .index = index}, distance);
    if (append == VIEW_NONE) {
        story_tell(story, story_log_end(story, node, line), distance + 1, 0);
        return;
    }
    const struct query removals = {STEP_TRUNCATE, node, .index = index};
    story_tell(story, story_after(story, append, story->end, removals), distance, index);
    (void)tell_last(story, append, removals, distance + 1);
}

/* The files that the verdict is about, as bits. */
static uint32_t files_meant(const struct story *story)
{
    const uint32_t log = 1u << FILE_MAIN | 1u << FILE_RECOVERY;

    if (story_about(story, TOPIC_SNAPSHOT))
        return 1u << FILE_SNAPSHOT;
    if (story->subject.entries.count > 0)
        return log;
    return 1u << FILE_VOTE | (story_about(story, TOPIC_ELECTION) ? 0 : log);
}

/* Adds the most recent operations that were not durable at `line`, and the last durable write to
 * each relevant file. */
static void disk_scan(struct story *story, struct query query, uint32_t line, uint32_t distance)
{
    uint32_t files = files_meant(story);
    uint32_t at = story_before(story, line, query), told = 0, until;

    for (uint32_t i = 0; i < DISK_LOOKED_AT && at != VIEW_NONE; i++) {
        const uint32_t file = 1u << story->steps[at].first;
        const enum durability durability = story_durability(story, at, &until);
        /* A write that the last event submitted is an effect of the violation, not a cause. */
        const bool fresh = view_line_at(story->view, at)->event == story->view->verdict_event &&
                           until == story->end;
        if (durability != WRITE_DURABLE && !(fresh && query.kind == STEP_DISK_WRITE) &&
            told++ < DISK_TOLD) {
            story_tell(story, at, distance + (until < line ? 2 : 0), 0);
        } else if (durability == WRITE_DURABLE && (files & file) != 0) {
            if (query.kind == STEP_DISK_WRITE || story->steps[at].first == FILE_SNAPSHOT)
                story_tell(story, at, distance + 1, 0);
            files &= ~file;
        }
        at = story_before(story, at, query);
    }
}

void story_tell_disk(struct story *story, uint8_t node, uint32_t line, uint32_t distance)
{
    disk_scan(story, (struct query){STEP_DISK_WRITE, .node = node}, line, distance);
    disk_scan(story, (struct query){STEP_DISK_NAME, .node = node}, line, distance);
}

/* Adds the membership that the node uses, the most recent changes in the cluster, and whether the
 * node's log holds their entries. */
void story_tell_members(struct story *story, uint8_t node, uint32_t line, uint32_t distance)
{
    const struct query changes = {.kind = STEP_MEMBERS};
    uint64_t below = UINT64_MAX;
    uint32_t told = 0;

    (void)tell_last(story, line, (struct query){STEP_MEMBERS, .node = node}, distance);
    (void)tell_last(story, line, (struct query){.kind = STEP_MEMBERS_REQUEST}, distance + 1);
    for (uint32_t at = story_before(story, line, changes); at != VIEW_NONE && told < CHANGES_TOLD;
         at = story_before(story, at, changes)) {
        const struct step *const step = &story->steps[at];
        if (step->first >= below || !step->leads)
            continue;
        below = step->first;
        story_tell(story, at, distance + told, 0);
        if (story_node(story, at) != node)
            story_tell_entry(story, node, step->first, line, distance + told + 1);
        told++;
    }
}

void story_tell_operation(struct story *story, uint32_t operation, uint32_t distance)
{
    const struct attempt_row *const attempts = story->view->attempts.rows;
    const struct query applies = {.kind = STEP_APPLY};
    uint32_t told = 0, first = VIEW_NONE;
    uint64_t index = 0;

    for (uint32_t row = story->view->attempts.count; row-- > 0;) {
        if (attempts[row].operation != operation)
            continue;
        first = attempts[row].line;
        /* A node that does not lead only redirects the client. */
        if (first < story->end && (told == 0 || story->steps[first].leads) &&
            told++ < ATTEMPTS_TOLD)
            story_tell(story, first, distance + (told > 1), 0);
    }
    story_tell(story, first, distance + 1, 0);
    for (uint32_t at = story_after(story, first, story->end, applies); at != VIEW_NONE;
         at = story_after(story, at, story->end, applies)) {
        if (story->steps[at].link != operation || story->steps[at].first <= index)
            continue;
        index = story->steps[at].first;
        story_tell(story, at, distance + 1, index);
    }
}

/* ---- Rules ----------------------------------------------------------------------------------- */

/* The step whose causes are wanted. */
struct effect {
    const struct step *step;
    uint32_t line, distance;
    uint64_t index; /* the entry of the step that matters most */
    uint8_t node;
};

/* Adds the message whose arrival caused the step. */
static void tell_arrival(struct story *story, const struct effect *effect, bool only_unusual)
{
    const uint32_t trigger = story_trigger(story, effect->line);

    if (trigger != VIEW_NONE && story->steps[trigger].received &&
        (!only_unusual || story_unusual(story, trigger)))
        story_tell(story, trigger, effect->distance + 1, effect->index);
}

static void tell_election(struct story *story, const struct effect *effect, uint32_t distance)
{
    (void)tell_last(story, effect->line, (struct query){STEP_LEADER, .node = effect->node},
                    distance);
}

static void of_arrival(struct story *story, const struct effect *effect)
{
    const uint32_t sent = view_line_at(story->view, effect->line)->cause;

    /* The sentence of the arrival already says what was sent. */
    if (effect->step->kind == STEP_VOTE)
        story_tell(story, sent, effect->distance, 0);
    else
        pass_through(story, sent, effect->distance, effect->index);
}

static void of_entries(struct story *story, const struct effect *effect)
{
    tell_election(story, effect, effect->distance + 2);
    if (effect->step->first <= effect->step->last && !story_about(story, TOPIC_STALL))
        story_tell_entry(story, effect->node, effect->index, effect->line, effect->distance + 2);
}

static void of_ack(struct story *story, const struct effect *effect)
{
    if (story_about(story, TOPIC_STALL))
        return;
    story_tell_entry(story, effect->node, effect->index, effect->line, effect->distance + 1);
    tell_arrival(story, effect, true);
}

static void of_vote(struct story *story, const struct effect *effect)
{
    const bool real = effect->step->kind == STEP_VOTE;
    const struct query request = {real ? STEP_VOTE_REQUEST : STEP_PRE_VOTE_REQUEST,
                                  effect->step->peer, .peer = effect->node};
    const struct query earlier = {STEP_VOTE, effect->node, .term = effect->step->term};

    (void)tell_last(story, effect->line, request, effect->distance + 1);
    if (real)
        (void)tell_last(story, effect->line, earlier, effect->distance + 1);
}

static void of_vote_request(struct story *story, const struct effect *effect)
{
    const struct query heartbeats = {STEP_ENTRIES, effect->node, .received = true};

    if (effect->distance == 0)
        (void)tell_last(story, effect->line, heartbeats, 2);
    (void)tell_last(story, effect->line, (struct query){STEP_MEMBERS, .node = effect->node},
                    effect->distance + 2);
}

static void of_chunk(struct story *story, const struct effect *effect)
{
    const struct query saved = {STEP_SNAPSHOT_SAVED, effect->node, .index = effect->step->last};
    (void)tell_last(story, effect->line, saved, effect->distance + 1);
}

static void of_leader(struct story *story, const struct effect *effect)
{
    if (!story_about(story, TOPIC_ELECTION | TOPIC_MEMBERS))
        return;
    story_tell_members(story, effect->node, effect->line, effect->distance + 1);
    if (effect->distance > 1)
        return;
    /* Every answer that arrived since the node asked for votes, whatever its term. */
    const struct query requests = {STEP_VOTE_REQUEST, effect->node, .term = effect->step->term};
    const uint32_t asked = tell_last(story, effect->line, requests, effect->distance + 1);
    for (uint32_t kind = STEP_PRE_VOTE; kind <= STEP_VOTE; kind += STEP_VOTE - STEP_PRE_VOTE) {
        const struct query votes = {(enum step_kind)kind, effect->node, .received = true};
        for (uint32_t at = story_after(story, asked, effect->line, votes); at != VIEW_NONE;
             at = story_after(story, at, effect->line, votes))
            story_tell(story, at, effect->distance + (kind == STEP_VOTE ? 1 : 3), 0);
    }
}

/* A change of term or role comes from a message, or from the lack of one. */
static void of_term(struct story *story, const struct effect *effect)
{
    const uint32_t trigger = story_trigger(story, effect->line);

    if (effect->distance > 1 || trigger == VIEW_NONE)
        return;
    tell_arrival(story, effect, false);
    for (uint8_t peer = 1; peer < VIEW_NODES && story->steps[trigger].kind == STEP_TIMER; peer++)
        (void)tell_last(story, effect->line,
                        (struct query){STEP_ACK, effect->node, peer, .received = true},
                        effect->distance + 2);
}

static void of_append(struct story *story, const struct effect *effect)
{
    if (effect->step->leads) {
        tell_election(story, effect, effect->distance + 1);
        return;
    }
    tell_arrival(story, effect, true);
    story_tell(story, story_origin(story, effect->node, effect->index, effect->line + 1),
               effect->distance + 1, effect->index);
}

static void of_truncate(struct story *story, const struct effect *effect)
{
    const struct query acks = {STEP_ACK, effect->node, .index = effect->index};

    tell_arrival(story, effect, false);
    story_tell_entry(story, effect->node, effect->index, effect->line, effect->distance + 1);
    (void)tell_last(story, effect->line, acks, effect->distance + 2);
}

static void of_durable(struct story *story, const struct effect *effect)
{
    story_tell_entry(story, effect->node, effect->index, effect->line, effect->distance + 1);
}

static void of_commit(struct story *story, const struct effect *effect)
{
    const uint32_t next = effect->distance + 1;

    /* only the commit matters, not its causes */
    if (story_about(story, TOPIC_READ | TOPIC_STALL)) {
        if (effect->step->leads)
            tell_election(story, effect, next);
        return;
    }
    story_tell_entry(story, effect->node, effect->index, effect->line, next);
    if (effect->step->first > effect->step->last) /* the commit index falls */
        (void)tell_last(story, effect->line, (struct query){STEP_COMMIT, .node = effect->node},
                        next);
    if (!effect->step->leads) {
        tell_arrival(story, effect, false);
        return;
    }
    tell_election(story, effect, next);
    (void)tell_last(story, effect->line, (struct query){STEP_MEMBERS, .node = effect->node}, next);
    for (uint8_t peer = 1; peer < VIEW_NODES; peer++) {
        const struct query acks = {STEP_ACK, effect->node,  peer,
                                   true,     effect->index, effect->step->term};
        const uint32_t ack = story_before(story, effect->line, acks);
        if (ack != VIEW_NONE)
            story_tell(story, effect->distance == 0 ? ack : view_line_at(story->view, ack)->cause,
                       next + (effect->distance > 0), effect->index);
    }
}

static void of_apply(struct story *story, const struct effect *effect)
{
    const uint32_t earlier = story_applied_before(story, effect->line);

    story_tell(story, earlier, effect->distance, 0);
    if (earlier != VIEW_NONE)
        story_tell_operation(story, effect->step->link, effect->distance + 1);
    if (effect->distance == 0 && !story_about(story, TOPIC_MACHINE))
        (void)tell_last(story, effect->line, (struct query){STEP_APPLY, .node = effect->node}, 2);
}

static void of_members(struct story *story, const struct effect *effect)
{
    const uint32_t trigger = story_trigger(story, effect->line);

    if (trigger != VIEW_NONE && story->steps[trigger].kind == STEP_MEMBERS_REQUEST)
        story_tell(story, trigger, effect->distance + 1, 0);
    const struct query removals = {STEP_TRUNCATE, effect->node, .index = effect->index};
    story_tell(story, story_after(story, effect->line, story->end, removals), effect->distance + 1,
               effect->index);
    if (effect->distance == 0 && effect->step->leads) {
        tell_election(story, effect, 1);
        (void)tell_last(story, effect->line, (struct query){STEP_COMMIT, .node = effect->node}, 1);
    }
}

static void of_boot(struct story *story, const struct effect *effect)
{
    (void)tell_last(story, effect->line, (struct query){STEP_CRASH, .node = effect->node},
                    effect->distance);
    story_tell(story, story_restored(story, effect->line), effect->distance + 1, 0);
}

static void of_crash(struct story *story, const struct effect *effect)
{
    if (story_about(story, TOPIC_DISK) && effect->distance <= 1)
        story_tell_disk(story, effect->node, effect->line, effect->distance + 2);
}

/* A node that halts while it boots has found what its last crash left on the disk. */
static void of_halt(struct story *story, const struct effect *effect)
{
    const uint32_t crash =
        tell_last(story, effect->line, (struct query){STEP_CRASH, .node = effect->node},
                  effect->distance + 1);

    if (crash != VIEW_NONE)
        story_tell_disk(story, effect->node, crash, effect->distance + 2);
}

static void of_write(struct story *story, const struct effect *effect)
{
    story_tell(story, story_unsynced_name(story, effect->line), effect->distance, 0);
}

static void of_compact(struct story *story, const struct effect *effect)
{
    const struct query names = {STEP_DISK_NAME, .node = effect->node};
    const uint32_t next = story_after(story, effect->line, story->end, names);

    if (story_about(story, TOPIC_DISK) && next != VIEW_NONE &&
        (story->steps[next].first == FILE_MAIN || story->steps[next].first == FILE_RECOVERY))
        story_tell(story, next, effect->distance + 1, 0);
}

static void of_snapshot(struct story *story, const struct effect *effect)
{
    const struct query begun = {STEP_SNAPSHOT_BEGUN, effect->node, .index = effect->step->last};
    const struct query chunks = {STEP_CHUNK, .peer = effect->node, .index = effect->step->last};

    if (effect->step->kind != STEP_SNAPSHOT_SAVED)
        (void)tell_last(story, effect->line, chunks, effect->distance + 1);
    else
        (void)tell_last(story, effect->line, begun,
                        effect->distance + (story_about(story, TOPIC_SNAPSHOT) ? 1 : 3));
    if (effect->step->kind == STEP_SNAPSHOT_INSTALLED && !story_about(story, TOPIC_MACHINE))
        story_tell_entry(story, effect->node, effect->step->last, effect->line,
                         effect->distance + 2);
}

/* A read depends on what made the node sure that its state was current, and is judged against
 * what the cluster had committed when the read arrived. */
static void of_read_reply(struct story *story, const struct effect *effect)
{
    const uint32_t asked = story_read_asked(story, effect->line), next = effect->distance + 1;

    if (!story_about(story, TOPIC_STALL))
        story_tell(story, asked, effect->distance, 0);
    if (!story_about(story, TOPIC_READ) || effect->distance > 0)
        return;
    if (effect->step->leads)
        tell_election(story, effect, next);
    (void)tell_last(story, effect->line, (struct query){.kind = STEP_LEADER}, next);
    (void)tell_last(story, effect->line, (struct query){STEP_COMMIT, .node = effect->node}, next);
    for (uint8_t peer = 1; peer < VIEW_NODES; peer++)
        (void)tell_last(story, effect->line,
                        (struct query){STEP_CONFIRMATION, effect->node, peer, .received = true},
                        next + 1);
}

static void (*const rules[STEP_KINDS])(struct story *, const struct effect *) = {
    [STEP_PRE_VOTE_REQUEST] = of_vote_request,
    [STEP_PRE_VOTE] = of_vote,
    [STEP_VOTE_REQUEST] = of_vote_request,
    [STEP_VOTE] = of_vote,
    [STEP_ENTRIES] = of_entries,
    [STEP_ACK] = of_ack,
    [STEP_CHUNK] = of_chunk,
    [STEP_LEADER] = of_leader,
    [STEP_RESIGN] = of_term,
    [STEP_TERM] = of_term,
    [STEP_APPEND] = of_append,
    [STEP_TRUNCATE] = of_truncate,
    [STEP_DURABLE] = of_durable,
    [STEP_COMMIT] = of_commit,
    [STEP_APPLY] = of_apply,
    [STEP_MEMBERS] = of_members,
    [STEP_BOOT] = of_boot,
    [STEP_READY] = of_boot,
    [STEP_SNAPSHOT_SAVED] = of_snapshot,
    [STEP_SNAPSHOT_FAILED] = of_snapshot,
    [STEP_SNAPSHOT_INSTALLED] = of_snapshot,
    [STEP_READ_REPLY] = of_read_reply,
    [STEP_DISK_WRITE] = of_write,
    [STEP_COMPACT] = of_compact,
    [STEP_CRASH] = of_crash,
    [STEP_HALT] = of_halt,
};

/* ---- The search ------------------------------------------------------------------------------ */

static void follow(struct story *story, const struct cause *cause)
{
    const struct step *const step = &story->steps[cause->line];
    const bool covered = cause->index >= step->first && cause->index <= step->last;
    const struct effect effect = {.step = step,
                                  .line = cause->line,
                                  .distance = cause->distance,
                                  .index = covered && cause->index != 0 ? cause->index : step->last,
                                  .node = story_node(story, cause->line)};

    if (step->received)
        of_arrival(story, &effect);
    else if (rules[step->kind] != NULL)
        rules[step->kind](story, &effect);
}

/* The nearest cause that was not followed yet; of equally near ones, the latest. */
static struct cause *nearest(struct story *story)
{
    struct cause *best = NULL;

    for (uint32_t i = 0; i < story->cause_count; i++) {
        struct cause *const cause = &story->causes[i];
        if (!cause->followed && (best == NULL || cause->distance < best->distance ||
                                 (cause->distance == best->distance && cause->line > best->line)))
            best = cause;
    }
    return best;
}

/* Whether the sentence of a step that is already in the story counts this step among its
 * repeats. */
static bool is_repeat(const struct story *story, uint32_t line, const uint32_t *lines,
                      uint32_t count)
{
    uint32_t since;

    for (uint32_t i = 0; i < count && story_about(story, TOPIC_STALL); i++) {
        if (line < lines[i] && story_alike(story, line, lines[i]) &&
            story_repeats(story, lines[i], &since) >= REPEATS_MIN)
            return true;
    }
    return false;
}

uint32_t story_follow(struct story *story, uint32_t *lines, uint32_t most)
{
    uint32_t count = 0;

    for (struct cause *cause = nearest(story); cause != NULL; cause = nearest(story)) {
        cause->followed = true;
        if (cause->told && cause->distance > 0 && is_repeat(story, cause->line, lines, count))
            continue;
        if (cause->told && count == most) {
            story->incomplete = true;
            break;
        }
        if (cause->told)
            lines[count++] = cause->line;
        follow(story, cause);
    }
    return count;
}

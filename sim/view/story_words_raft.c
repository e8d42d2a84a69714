/* Phrases about logs, elections and membership. */
#include "sim/view/story_words.h"

/* ---- The log and elections ------------------------------------------------------------------- */

static void entries(struct writer *out)
{
    if (out->step->first == out->step->last)
        put(out, "entry %llu", (unsigned long long)out->step->first);
    else
        put(out, "entries %llu to %llu", (unsigned long long)out->step->first,
            (unsigned long long)out->step->last);
}

static void source(struct writer *out)
{
    const uint32_t origin = story_origin(out->story, out->node, out->step->first, out->line + 1);
    const uint32_t trigger = story_trigger(out->story, out->line);

    if (origin != VIEW_NONE && out->story->steps[origin].term != out->step->term)
        put(out, " (terms %llu to", field_of(out, origin, "term"));
    else
        put(out, " (term");
    put(out, " %llu)", field(out, "term"));
    if (out->step->peer != 0)
        put(out, " from n%u", out->step->peer);
    if (trigger != VIEW_NONE && out->story->steps[trigger].kind == STEP_MEMBERS_REQUEST)
        put(out, " for the membership change");
    if (trigger != VIEW_NONE && out->story->steps[trigger].kind == STEP_REQUEST) {
        put(out, " for ");
        put_client(out, trigger);
    }
}

static void put_log_end(struct writer *out, bool past)
{
    const uint32_t line = story_log_end(out->story, out->node, out->line);
    if (line == VIEW_NONE)
        return;
    const struct step *const step = &out->story->steps[line];
    if (step->kind == STEP_SNAPSHOT_INSTALLED)
        return; /* the node may have kept entries after the snapshot */
    const uint64_t last = step->kind == STEP_TRUNCATE ? step->first - 1 : step->last;
    const uint32_t origin = story_origin(out->story, out->node, last, out->line);
    if (last == 0)
        put(out, "; its log %s empty", past ? "was" : "is");
    else
        put(out, "; its log %s at entry %llu", past ? "had ended" : "ends",
            (unsigned long long)last);
    if (origin != VIEW_NONE)
        put(out, " (term %llu)", field_of(out, origin, "term"));
}

static void log_end(struct writer *out)
{
    put_log_end(out, false);
}

static void old_log_end(struct writer *out)
{
    put_log_end(out, true);
}

/* Says so if a node commits or acknowledges more than it has reported as durable. */
static void durable(struct writer *out)
{
    const uint32_t line = story_later(last_of(out, STEP_DURABLE), last_of(out, STEP_READY));
    const uint64_t index = line == VIEW_NONE ? 0 : out->story->steps[line].last;
    const bool promise = out->step->kind == STEP_COMMIT ? out->step->leads : !out->step->received;

    if (story_about(out->story, TOPIC_DISK) && promise && index < out->step->last)
        put(out, "; it knows its own log to be durable only up to entry %llu",
            (unsigned long long)index);
}

/* What a voter knew when it answered. */
static void voter(struct writer *out)
{
    const struct query heartbeats = {STEP_ENTRIES, out->node, .received = true};
    const uint32_t heard = story_before(out->story, out->line, heartbeats);

    if (out->step->received)
        return;
    log_end(out);
    if (out->step->leads)
        put(out, "; it is the leader");
    else if (out->step->kind == STEP_PRE_VOTE && since_boot(out, heard))
        put(out, "; it heard from leader n%u %.0f ms before", out->story->steps[heard].peer,
            ms_of(out, out->line) - ms_of(out, heard));
}

static void votes(struct writer *out)
{
    const struct query query = {STEP_VOTE_COUNTED, out->node, .term = out->step->term};
    uint32_t set = 0;

    for (uint32_t at = story_before(out->story, out->line, query); at != VIEW_NONE;
         at = story_before(out->story, at, query)) {
        if (out->story->steps[at].last == 0) /* not a pre-vote */
            set |= 1u << out->story->steps[at].peer;
    }
    if ((set & ~(1u << out->node)) == 0) {
        put(out, "%s",
            out->story->view->node_count > 1 && set != 0 ? " with only its own vote" : "");
        return;
    }
    put(out, " with votes from ");
    put_set(out, set, "n");
}

static void vote(struct writer *out)
{
    const unsigned long long id = field(out, "vote");
    put(out, id == 0 ? "no vote" : "a vote for n%llu", id <= SLOTS ? id : (id - 1) / SLOTS);
}

static void term(struct writer *out)
{
    if (out->step->first != out->step->last) {
        put(out, "moves from term %llu to term %llu", field(out, "from"), field(out, "to"));
        return;
    }
    put(out, "decides on ");
    vote(out);
    put(out, " in term %llu", field(out, "to"));
}

static void trigger(struct writer *out)
{
    const uint32_t line = story_trigger(out->story, out->line);

    if (line != VIEW_NONE && out->story->steps[line].kind == STEP_TIMER)
        put(out, " after a timeout");
    else if (line != VIEW_NONE && out->story->steps[line].received)
        put(out, " after a message from n%u", out->story->steps[line].peer);
}

/* ---- Membership ------------------------------------------------------------------------------ */

static void put_members(struct writer *out, const char *before, uint32_t line, const char *name)
{
    const uint32_t set = (uint32_t)field_of(out, line, name) & ~1u;

    if (set == 0)
        return;
    put(out, "%s%s", before, out->story->slots_reused ? "in slots " : "");
    put_set(out, set, out->story->slots_reused ? "" : "n");
}

static void sets(struct writer *out)
{
    put_members(out, "voters ", out->line, "voters");
    put_members(out, ", jointly with the old voters ", out->line, "outgoing");
    put_members(out, "; learners ", out->line, "learners");
}

static void members(struct writer *out)
{
    const struct query any = {.kind = STEP_MEMBERS};
    const uint32_t line = last_of(out, STEP_MEMBERS);

    if (since_boot(out, line))
        put(out, "; it last switched to the membership of entry %llu",
            (unsigned long long)out->story->steps[line].first);
    else if (story_before(out->story, out->line, any) != VIEW_NONE)
        put(out, "; it has not switched from the initial membership");
}

static void change(struct writer *out)
{
    static const char *const verbs[] = {"add", "promote", "demote", "remove"};
    const unsigned long long kind = field(out, "change"), id = field(out, "id");

    if (kind >= 1 && kind <= 4) {
        put(out, "change the membership: %s n%llu", verbs[kind - 1],
            id <= SLOTS ? id : (id - 1) / SLOTS);
        return;
    }
    put(out, "change the membership to ");
    sets(out);
}

const struct phrase story_raft_phrases[] = {
    {"Change", change},   {"Durable", durable},    {"Entries", entries}, {"Log", log_end},
    {"Members", members}, {"OldLog", old_log_end}, {"Sets", sets},       {"Source", source},
    {"Term", term},       {"Trigger", trigger},    {"Vote", vote},       {"Voter", voter},
    {"Votes", votes},     {"Role", put_role},      {NULL, NULL},
};

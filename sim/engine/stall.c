/* This finds out why the nodes of a user's engine do not come to rest. */
#include "common/text/text.h"
#include "sim/engine/node.h"

#include <stdio.h>
#include <stdlib.h>

#define PENDING_BYTES 96u

/* Returns false unless a node has exited twice lately. Of several, the first reason in the order of
 * the alphabet counts, so that the choice does not depend on the numbers of the nodes. */
static bool exits_explain(const struct octo_world *world, struct stall_cause *cause)
{
    const struct octo_at *first = NULL;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_at *const at = &user_of(world)->nodes[id];
        if (at->exited[1] > cause->since &&
            (first == NULL || strcmp(at->exit_why, first->exit_why) < 0))
            first = at;
    }
    if (first != NULL)
        (void)snprintf(cause->text, sizeof cause->text, SAY_NODE " keeps exiting: %s", first->id,
                       first->exit_why);
    return first != NULL;
}

/* A node that campaigns votes for itself, or at least enters a new epoch. If the engine reports its
 * votes, a campaign without the vote of another node has been refused. */
static void elections_explain(const struct octo_world *world, struct stall_cause *cause)
{
    const struct user_engine *const user = user_of(world);
    struct verdict_elections elections = user->elections;
    const struct octo_at *candidate = &user->nodes[0];
    char who[32] = "";

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (user->nodes[id].campaigned > octo_max_u64(candidate->campaigned, cause->since))
            candidate = &user->nodes[id];
    }
    elections.refused = candidate->campaigned;
    if (candidate->id != 0)
        (void)snprintf(who, sizeof who, " (" SAY_NODE " tried last)", candidate->id);
    /* Requests for a pre-vote look like any other message. */
    const bool talking = user->sent > cause->since && elections.campaigned <= cause->since &&
                         elections.elected <= cause->since;
    (void)snprintf(cause->text, sizeof cause->text, "%s%s" SAY_NOTE("%s"),
                   verdict_elections_fail(&elections, cause->since),
                   talking ? " beyond a pre-vote or other messages" : "", who);
}

struct pending {
    char text[PENDING_BYTES];
    octo_node_id id;
};

static void pending_body(struct octo_at *at, void *context)
{
    const char *const text = user_of(at->world)->table->pending(at->node);

    (void)snprintf(context, PENDING_BYTES, "%s", text != NULL ? text : "");
}

static int by_text(const void *left, const void *right)
{
    const struct pending *const a = left, *const b = right;
    const int order = strcmp(a->text, b->text);

    return order != 0 ? order : (int)a->id - (int)b->id;
}

/* Adds each text once, in the order of the alphabet. */
static void pending_explain(struct octo_world *world, struct stall_cause *cause)
{
    struct pending all[OCTO_SIM_NODES_MAX];
    uint32_t count = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_at *const at = &user_of(world)->nodes[id];
        all[count].id = id;
        if (at->host->up && at->host->ready_seen &&
            octo_at_call(at, "'pending' or 'digest'", pending_body, all[count].text))
            count += all[count].text[0] != '\0';
    }
    qsort(all, count, sizeof all[0], by_text);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(all[i].text, all[i - 1].text) != 0)
            octo_append(cause->text, sizeof cause->text, "%s%s%.*s" SAY_NOTE(" (" SAY_NODE ")"),
                        cause->text[0] != '\0' ? ", " : "", i == 0 ? "pending: " : "",
                        (int)PENDING_BYTES, all[i].text, all[i].id);
    }
}

void user_stall_explain(struct octo_world *world, struct stall_cause *cause)
{
    const struct user_engine *const user = user_of(world);
    const bool leaderless = world->engine->leader != NULL && host_leader(world) == 0;

    cause->suffices = exits_explain(world, cause);
    if (cause->suffices)
        return;
    if (leaderless)
        elections_explain(world, cause);
    /* A node that does not settle has already said what is pending. */
    if (user->table->pending != NULL && (leaderless || user->phase < AUDIT_SETTLING))
        pending_explain(world, cause);
}

enum stall_load user_item_load(const struct octo_item *item, octo_node_id *id)
{
    if (item->kind == ITEM_REQUEST || item->kind == ITEM_REPLY)
        return STALL_CLIENTS;
    if (item->kind != ITEM_WAKE && item->kind < ITEM_PART)
        return STALL_OTHER;
    *id = item->subject & OCTO_SIM_NODES_MAX;
    return item->kind == ITEM_WAKE ? STALL_TIMERS : STALL_DISK;
}

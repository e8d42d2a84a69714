#include "server/process/state.h"

#define LAG_ELECTION_TIMEOUTS      2u /* A ready node is at most this far behind the leader. */
/* A node that is behind blames its disk for this long after an operation has found it full. */
#define NO_SPACE_ELECTION_TIMEOUTS 10u

static const struct octo_machine unmeasured; /* A report then leaves out the size of the state. */

const char *admin_condition_text(enum admin_condition condition)
{
#define CONDITION_TEXT(name, text) text,
    static const char *const texts[] = {ADMIN_CONDITIONS(CONDITION_TEXT)};
#undef CONDITION_TEXT

    octo_assert(condition < ADMIN_NODE_COUNT);
    return texts[condition];
}

/* ---- The leader's commit index --------------------------------------------------------------- */

static void sample(struct octo_server *server, octo_index commit)
{
    struct admin_readiness *state = &server->admin.readiness;
    const struct octo_config *config = &server->kernel.config;
    const struct octo_node_view *view = &server->kernel.view;

    if (state->term != view->term) {
        state->term = view->term;
        state->goal = state->goal_until = 0;
    }
    state->leader_commit = commit;
    server->membership.fresh = 0;
    state->sample_at = server->now + config->heartbeat_ns / 2;
    if (view->applied < state->goal)
        return;
    state->reached_until = state->goal_until;
    state->goal = commit;
    state->goal_until = server->now + LAG_ELECTION_TIMEOUTS * config->election_timeout_ns;
}

static bool sample_due(const struct octo_server *server)
{
    const struct admin_readiness *state = &server->admin.readiness;

    return server->now >= state->sample_at || state->term != server->kernel.view.term;
}

/* A follower that is sent a snapshot gets no such message, so its samples expire. */
void server_readiness_message(struct octo_server *server, const uint8_t *bytes, uint32_t size)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_message message;

    if (sample_due(server) && octo_message_begins(bytes, size, OCTO_MESSAGE_APPEND_REQUEST) &&
        octo_message_decode(bytes, size, server->kernel.config.cluster_id, &message) ==
            OCTO_ERR_OK &&
        message.term == view->term && message.from == view->leader)
        sample(server, message.append_request.commit);
}

void admin_readiness_iteration(struct octo_server *server)
{
    struct admin_readiness *state = &server->admin.readiness;
    const struct octo_node *node = server->kernel.node;
    const uint64_t no_space = octo_meter_probe(
        &server->meter, node == NULL ? NULL : octo_node_marks(node), OCTO_MARK_NO_SPACE);

    if (no_space != state->no_space_count)
        state->no_space_at = server->now;
    state->no_space_count = no_space;
    if (server->kernel.view.role == OCTO_ROLE_LEADER && sample_due(server))
        sample(server, server->kernel.view.commit);
}

/* ---- The condition --------------------------------------------------------------------------- */

/* A new leader's commit index says nothing until it covers an entry of the leader's own term. */
static bool term_applied(const struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_entry entry;

    if (octo_node_entry(server->kernel.node, view->applied, &entry))
        return entry.term == view->term;
    return view->applied == view->base && view->base_term == view->term;
}

static bool caught_up(const struct octo_server *server)
{
    const struct admin_readiness *state = &server->admin.readiness;
    const struct octo_node_view *view = &server->kernel.view;

    if (view->floor_index != 0 || !term_applied(server))
        return false;
    if (view->role == OCTO_ROLE_LEADER && view->applied == view->commit)
        return true;
    octo_assert(state->reached_until <= state->goal_until);
    return state->term == view->term &&
           server->now < (view->applied >= state->goal ? state->goal_until : state->reached_until);
}

/* The log may have space in its own files, while there is none for the leader's snapshot. */
static bool lacks_space(const struct octo_server *server)
{
    const struct admin_readiness *state = &server->admin.readiness;

    return state->no_space_count != 0 &&
           server->now - state->no_space_at <
               NO_SPACE_ELECTION_TIMEOUTS * server->kernel.config.election_timeout_ns;
}

enum admin_condition admin_condition_of(const struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_node_report report;

    if (!server_kernel_runs(server))
        return ADMIN_NODE_HALTED;
    if (server->lifecycle.stopping)
        return ADMIN_NODE_STOPPING;
    if (view->role == OCTO_ROLE_STARTING)
        return ADMIN_NODE_STARTING;
    octo_node_tell(server->kernel.node, &unmeasured, &report);
    if (report.disk != OCTO_DISK_STATE_GOOD)
        return report.disk == OCTO_DISK_STATE_FULL ? ADMIN_NODE_DISK_FULL : ADMIN_NODE_DISK_FAILED;
    if (view->leader == 0)
        return ADMIN_NODE_NO_LEADER;
    if (view->role != OCTO_ROLE_LEADER && !server_peers_up(server, view->leader))
        return ADMIN_NODE_CUT_OFF;
    if (caught_up(server))
        return ADMIN_NODE_READY;
    return lacks_space(server) ? ADMIN_NODE_DISK_FULL : ADMIN_NODE_BEHIND;
}

const char *octo_server_unready(const struct octo_server *server)
{
#define CONDITION_SENTENCE(name, text) "the node " text,
    static const char *const sentences[] = {ADMIN_CONDITIONS(CONDITION_SENTENCE)};
#undef CONDITION_SENTENCE
    const enum admin_condition condition = admin_condition_of(server);

    return condition == ADMIN_NODE_READY ? NULL : sentences[condition];
}

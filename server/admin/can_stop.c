/* The command `can-stop`. The node asks the other voters whether they are ready, and agrees once
 * those that are contain a quorum whose nodes reach each other (links.h). Only answers to this poll
 * count, because a node that has only just failed still looks sound to the leader. A leader makes
 * the same poll before it demotes or removes itself.
 *
 * The question is a forwarded command. The answer is:
 *
 *      0  zero       u8   which no answer in JSON begins with
 *      1  condition  u8   an enum admin_condition
 *      2  may lead   u8
 *      3  held       u64  the last index that is committed and durable on the node
 *     11  members    u64  the index of its membership
 *     19  reports    u8   always 1; releases before 0.8.0 end before this byte
 */
#include "server/base/text.h"
#include "server/process/state.h"

#define ROUNDS       4u /* Together, the rounds take one election timeout. */
#define AT_REPORTS   19u
#define REASON_BYTES 80u /* This is enough for a node's ID and condition. */

static const char question[] = ADMIN_QUESTION;

bool admin_can_stop_asked(struct octo_server *server, octo_node_id from, uint64_t token,
                          const uint8_t *line, uint32_t size)
{
    const struct octo_node_view *view = &server->kernel.view;
    struct octo_members members;

    if (size != sizeof question - 1 || memcmp(line, question, size) != 0)
        return false;
    uint8_t answer[ADMIN_CONDITION_BYTES] = {0, (uint8_t)admin_condition_of(server),
                                             !server->options.never_leads, [AT_REPORTS] = 1};
    server_kernel_members(server, &members);
    octo_put_u64(answer + 3, octo_min_u64(view->commit, view->durable));
    octo_put_u64(answer + 11, members.index);
    (void)admin_frame_send(server, from, SERVER_FRAME_ANSWER, token, answer, sizeof answer);
    admin_links_asked(server, from, token);
    return true;
}

/* ---- The node that is to stop ---------------------------------------------------------------- */

static uint32_t others_of(const struct octo_server *server, const struct octo_members *members)
{
    return octo_members_voting(members) & ~octo_members_find(members, server->options.node_id);
}

static uint32_t slots_in(const struct admin_poll *poll, enum admin_condition condition)
{
    uint32_t slots = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        slots |= poll->conditions[slot - 1] == condition ? octo_members_bit(slot) : 0;
    return slots;
}

static void refuse(struct octo_server *server, struct admin_connection *connection,
                   const struct octo_members *members, uint32_t counted)
{
    const bool quorum = octo_members_majority(members, counted);
    char why[OCTO_SHIM_WHY_BYTES] = "";
    struct octo_buffer out = {.bytes = (uint8_t *)why, .capacity = sizeof why};
    const char *separator = ": ";

    octo_put(&out, "without this node, %s",
             quorum ? "no ready node may lead" : "no majority is ready");
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX && out.size + REASON_BYTES < sizeof why;
         slot++) {
        if ((others_of(server, members) & ~counted & octo_members_bit(slot)) == 0)
            continue;
        octo_put(&out, "%snode %u %s", separator, members->items[slot - 1].id,
                 admin_condition_text(connection->poll.conditions[slot - 1]));
        separator = "; ";
    }
    admin_refuse(server, connection, quorum ? OCTO_ERR_NO_CANDIDATE : OCTO_ERR_NO_MAJORITY,
                 server->kernel.view.leader, why);
}

static void unverified_put(struct octo_buffer *out, const struct octo_members *members,
                           uint32_t slots)
{
    const char *before = ",\"unverified\":[";

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if ((slots & octo_members_bit(slot)) == 0)
            continue;
        octo_put(out, "%s%u", before, members->items[slot - 1].id);
        before = ",";
    }
    if (slots != 0)
        octo_put(out, "]");
}

static void links_refuse(struct octo_server *server, struct admin_connection *connection,
                         const struct octo_members *members, uint32_t counted)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    struct octo_buffer out = {.bytes = (uint8_t *)why, .capacity = sizeof why};

    octo_put(&out, "without node %u, no majority is connected: ", server->options.node_id);
    admin_links_put(&out, &connection->poll.links, members, counted, sizeof ADMIN_FORCE_HINT);
    if (connection->poll.leaves)
        octo_put(&out, ADMIN_FORCE_HINT);
    admin_refuse(server, connection, OCTO_ERR_NO_MAJORITY, server->kernel.view.leader, why);
}

static void agree(struct octo_server *server, struct admin_connection *connection,
                  const struct octo_members *members, uint32_t counted)
{
    if (connection->poll.leaves) {
        admin_change_begin(server, connection);
        return;
    }
    octo_put(&connection->answer, "{\"ready\":%u", octo_members_count(counted));
    unverified_put(&connection->answer, members,
                   others_of(server, members) & server_quic_unverified(&server->peers.quic));
    octo_put(&connection->answer, ADMIN_LINKS_CHECKED "}");
    admin_answer_send(server, connection);
}

/* Judges the answers so far, and returns as `decide` does. A leader that leaves has time to bring
 * the others up to date, and they then need a majority only among themselves. */
static bool answers_judge(struct octo_server *server, struct admin_connection *connection,
                          struct octo_members *members, bool last)
{
    const struct admin_poll *poll = &connection->poll;
    const uint32_t others = others_of(server, members);
    const uint32_t lagging =
        slots_in(poll, ADMIN_NODE_BEHIND) | slots_in(poll, ADMIN_NODE_OTHER_MEMBERS);
    const uint32_t counted =
        (slots_in(poll, ADMIN_NODE_READY) | (poll->leaves ? lagging : 0)) & others;
    const uint32_t candidates = counted & poll->leading;

    if (poll->leaves)
        members->voters = others;
    const bool quorum = octo_members_majority(members, counted);
    if (admin_links_quorum(&poll->links, members, counted, candidates))
        agree(server, connection, members, counted);
    else if (!last)
        return false;
    else if (quorum && candidates != 0)
        links_refuse(server, connection, members, counted);
    else if (poll->leaves)
        admin_change_refuse(server, connection,
                            quorum ? OCTO_ERR_NO_CANDIDATE : OCTO_ERR_NO_MAJORITY, 0,
                            quorum ? others : others & ~counted);
    else
        refuse(server, connection, members, counted);
    return true;
}

/* This returns true if the poll has ended, which it always has in the `last` call. */
static bool decide(struct octo_server *server, struct admin_connection *connection, bool last)
{
    const struct admin_poll *poll = &connection->poll;
    struct octo_members members;

    octo_assert(connection->state == ADMIN_AWAITS_POLL);
    server_kernel_members(server, &members);
    if (server->lifecycle.stopping) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0, "the node is already stopping");
    } else if (poll->leaves && server->kernel.view.role != OCTO_ROLE_LEADER) {
        admin_change_begin(server, connection); /* That gives the usual refusal. */
    } else if (!server_kernel_runs(server) || members.voters == 0) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0,
                     "the node has halted, is starting or has not joined yet, so it cannot tell");
    } else if (members.index != poll->members_index) {
        admin_refuse(server, connection, OCTO_ERR_CHANGING, 0, "the members are changing");
    } else if (!octo_members_majority(&members, others_of(server, &members))) {
        admin_refuse(server, connection, OCTO_ERR_LAST_VOTER, 0,
                     "the other voters are too few to form a majority");
    } else {
        return answers_judge(server, connection, &members, last);
    }
    return true;
}

void admin_can_stop_round(struct octo_server *server, struct admin_connection *connection)
{
    struct admin_poll *poll = &connection->poll;
    struct octo_members members;

    octo_assert(!connection->remote || poll->leaves);
    octo_assert(connection->token != 0);
    server_kernel_members(server, &members);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = members.items[slot - 1].id;
        uint8_t *condition = &poll->conditions[slot - 1];
        if ((others_of(server, &members) & octo_members_bit(slot)) == 0)
            continue;
        if (!server_peers_up(server, id))
            *condition = ADMIN_NODE_DOWN;
        else if (*condition == ADMIN_NODE_DOWN)
            *condition = ADMIN_NODE_SILENT;
        const uint64_t token = admin_links_question_token(&poll->links, connection->token, slot,
                                                          others_of(server, &members));
        if (poll->rounds < ROUNDS && *condition != ADMIN_NODE_DOWN)
            (void)admin_frame_send(server, id, SERVER_FRAME_COMMAND, token, question,
                                   sizeof question - 1);
    }
    if (decide(server, connection, poll->rounds == ROUNDS))
        return;
    octo_assert(poll->rounds < ROUNDS);
    poll->rounds++;
    connection->deadline = server->now + server->kernel.config.election_timeout_ns / ROUNDS;
}

static enum admin_condition condition_decode(const struct admin_poll *poll, const uint8_t *answer)
{
    if (answer[1] != ADMIN_NODE_READY)
        return answer[1] < ADMIN_NODE_COUNT ? (enum admin_condition)answer[1] : ADMIN_NODE_SILENT;
    if (octo_get_u64(answer + 11) != poll->members_index)
        return ADMIN_NODE_OTHER_MEMBERS;
    return octo_get_u64(answer + 3) >= poll->commit ? ADMIN_NODE_READY : ADMIN_NODE_BEHIND;
}

void admin_can_stop_answered(struct octo_server *server, struct admin_connection *connection,
                             octo_node_id from, const uint8_t *answer, uint32_t size)
{
    struct admin_poll *poll = &connection->poll;
    const uint32_t slot = octo_slot(from);
    struct octo_members members;

    server_kernel_members(server, &members);
    admin_links_note(&poll->links, &members, from, answer, size);
    if (size >= ADMIN_CONDITION_BYTES && answer[0] == 0) {
        poll->conditions[slot - 1] = (uint8_t)condition_decode(poll, answer);
        poll->leading |= answer[2] != 0 ? octo_members_bit(slot) : 0;
    }
    (void)decide(server, connection, false);
}

static void poll_begin(struct octo_server *server, struct admin_connection *connection,
                       struct admin_poll poll)
{
    struct octo_members members;

    server_kernel_members(server, &members);
    poll.commit = server->kernel.view.commit;
    poll.members_index = members.index;
    connection->state = ADMIN_AWAITS_POLL;
    connection->token = admin_links_token(server);
    connection->poll = poll;
    admin_can_stop_round(server, connection);
}

bool admin_can_stop_begin(struct octo_server *server, struct admin_connection *connection)
{
    /* `octoctl can-stop --trust-old` of release 0.8.0 sends the second form. */
    if (strcmp(connection->line, "can-stop") != 0 &&
        strcmp(connection->line, "can-stop trust-old") != 0)
        return false;
    poll_begin(server, connection, (struct admin_poll){.leaves = false});
    return true;
}

void admin_can_leave_begin(struct octo_server *server, struct admin_connection *connection)
{
    poll_begin(server, connection, (struct admin_poll){.leaves = true});
}

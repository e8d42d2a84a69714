/* The commands that change the members: add, promote, demote, remove and move; and `dial`,
 * which is a move for this process alone. */
#include "server/base/text.h"
#include "server/process/state.h"
#include "server/transport/transport.h"

#include <stdio.h>

/* Ends the first word of *rest and returns it. *rest becomes NULL after the last word. */
static char *word_take(char **rest)
{
    char *word = *rest;

    *rest = word == NULL ? NULL : strchr(word, ' ');
    if (*rest != NULL)
        *(*rest)++ = '\0';
    return word;
}

/* Parses "KEY ADDRESS" or "KEY ADDRESS CLIENT-ADDRESS". */
static bool node_parse(char *words, struct octo_shim_node *node)
{
    const char *key = word_take(&words);
    const char *error;

    node->address = word_take(&words);
    node->client_address = words;
    return octo_key_parse(OCTO_KEY_PUBLIC, key, strlen(key), node->public_key, &error);
}

/* Parses "VERB N ADDRESS" or "VERB N ADDRESS CLIENT-ADDRESS" in the first `size` bytes. The line
 * stays as it is unless it has that form. */
static bool move_parse(char *line, size_t size, const char *verb, struct octo_shim_node *node)
{
    const size_t word = strlen(verb) + 1;
    char *space = size > word ? memchr(line + word, ' ', size - word) : NULL;

    if (space == NULL)
        return false;
    *space = '\0';
    if (!octo_command_number(line, verb, &node->id)) {
        *space = ' ';
        return false;
    }
    char *words = space + 1;
    line[size] = '\0';
    node->address = word_take(&words);
    node->client_address = words;
    return true;
}

bool admin_change_parse(struct admin_connection *connection)
{
    static const struct {
        const char *word;
        enum octo_members_change_kind kind;
    } commands[] = {{"promote", OCTO_MEMBERS_PROMOTE},
                    {"demote", OCTO_MEMBERS_DEMOTE},
                    {"remove", OCTO_MEMBERS_REMOVE}};
    struct octo_admin_change *change = &connection->change;
    char line[sizeof connection->line];

    *change = (struct octo_admin_change){.kind = OCTO_MEMBERS_ADD};
    if (strncmp(connection->line, "add ", 4) == 0)
        return node_parse(connection->line + 4, &change->node);
    (void)snprintf(line, sizeof line, "%s", connection->line);
    char *last = strrchr(line, ' ');
    change->force = last != NULL && strcmp(last, " force") == 0;
    if (change->force)
        *last = '\0';
    for (uint32_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        change->kind = commands[i].kind;
        if (octo_command_number(line, commands[i].word, &change->node.id))
            return true;
    }
    change->kind = OCTO_MEMBERS_MOVE;
    return move_parse(connection->line, strlen(line), "move", &change->node);
}

/* Returns false if the command has been refused. */
static bool form_admit(struct octo_server *server, struct admin_connection *connection)
{
    enum octo_err err;
    const char *why = octo_admin_change_check(&connection->change, &err);

    if (why != NULL)
        admin_refuse(server, connection, err, 0, why);
    return why == NULL;
}

/* Checks that the leader can add the node, and describes it in `member`. Returns false if the
 * command has been refused or has to wait. */
static bool newcomer_admit(struct octo_server *server, struct admin_connection *connection,
                           const struct octo_members *members, struct octo_member *member)
{
    const struct octo_shim_node *node = &connection->change.node;
    char why[OCTO_SHIM_WHY_BYTES];

    if (!form_admit(server, connection))
        return false;
    const bool encoded = octo_about_encode(node, member);
    octo_assert(encoded);
    if (octo_members_next(members, OCTO_NODES_MAX) == 0) {
        (void)snprintf(why, sizeof why, "a cluster has at most %u members: remove one first",
                       OCTO_NODES_MAX);
        admin_refuse(server, connection, OCTO_ERR_FULL, 0, why);
        return false;
    }
    if (server->peers.endpoint == NULL) {
        connection->state = ADMIN_AWAITS_PORT;
        server_port_open(server);
        return false;
    }
    const octo_node_id twin =
        octo_peer_table_duplicate(&server->membership.table, octo_members_all(members), node);
    if (twin == 0)
        return true;
    (void)snprintf(
        why, sizeof why,
        "node %u has that key or that address: if the new one takes its place, remove it first",
        twin);
    admin_refuse(server, connection, OCTO_ERR_IDENTITY, 0, why);
    return false;
}

/* The log does not describe the initial members until the first change. A member whose address is
 * too long for the log stays known through the settings alone. An address from `dial` or from an
 * introduced move stays out, or the move that follows would not replace the one in the settings. */
static void known_fill(const struct octo_peer_table *table, const struct octo_members *members,
                       struct octo_member known[OCTO_NODES_MAX])
{
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        struct octo_shim_node node = table->nodes[i];
        node.address = table->moves[i].address;
        node.client_address = table->moves[i].client_address;
        known[i].about_size = 0;
        if (!octo_peer_table_has(table, members->items[i].id) ||
            octo_about_encode(&node, &known[i]))
            continue;
        node.client_address = NULL;
        (void)octo_about_encode(&node, &known[i]);
    }
}

/* Describes the member at its new addresses in `member`. Returns false if the command has been
 * refused. */
static bool move_admit(struct octo_server *server, struct admin_connection *connection,
                       const struct octo_members *members, const struct octo_member *known,
                       struct octo_member *member)
{
    const struct octo_shim_node *node = &connection->change.node;
    const uint32_t bit = octo_members_find(members, node->id);
    char why[OCTO_SHIM_WHY_BYTES];

    if (bit == 0) /* The kernel refuses that. */
        return true;
    if (!form_admit(server, connection))
        return false;
    const struct octo_member *logged = &members->items[octo_slot(node->id) - 1];
    const struct octo_member *before =
        logged->about_size != 0 ? logged : &known[octo_slot(node->id) - 1];
    if (before->about_size == 0) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0,
                     "the log has no address of that node: change it in the settings");
        return false;
    }
    if (!octo_about_move(before, node, server->kernel.view.term, member)) {
        (void)snprintf(why, sizeof why,
                       "the addresses must be HOST:PORT, of up to %u bytes together",
                       OCTO_MOVE_ADDRESSES_MAX - 1);
        admin_refuse(server, connection, OCTO_ERR_RANGE, 0, why);
        return false;
    }
    const octo_node_id twin = octo_peer_table_duplicate(&server->membership.table,
                                                        octo_members_all(members) & ~bit, node);
    if (twin == 0)
        return true;
    (void)snprintf(why, sizeof why, "node %u has that address", twin);
    admin_refuse(server, connection, OCTO_ERR_IDENTITY, 0, why);
    return false;
}

/* A leader that stays a voter needs only its own links, which the kernel probes. A single voter
 * needs none. The kernel refuses a change during a joint one. */
static bool needs_poll(const struct octo_server *server, const struct admin_connection *connection,
                       const struct octo_members *members)
{
    const octo_node_id self = server->options.node_id;

    return connection->state != ADMIN_AWAITS_POLL && octo_admin_change_polls(&connection->change) &&
           connection->change.node.id == self && server->kernel.view.role == OCTO_ROLE_LEADER &&
           (octo_members_find(members, self) & members->voters) != 0 &&
           octo_members_count(members->voters) > 2 && members->outgoing == 0;
}

void admin_change_begin(struct octo_server *server, struct admin_connection *connection)
{
    const struct octo_admin_change *wanted = &connection->change;
    const bool adds = wanted->kind == OCTO_MEMBERS_ADD;
    struct octo_member known[OCTO_NODES_MAX];
    struct octo_member member = {.id = 0};
    struct octo_members members;

    if (!server_kernel_runs(server) || server->lifecycle.stopping) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0,
                     "the node is not running, or is stopping");
        return;
    }
    /* The previous change may be from this iteration of the event loop. */
    server_membership_follow_log(server);
    octo_node_members(server->kernel.node, &members);
    if (needs_poll(server, connection, &members)) {
        admin_can_leave_begin(server, connection);
        return;
    }
    /* A kernel that does not lead refuses the change by itself. */
    if (adds && server->kernel.view.role == OCTO_ROLE_LEADER &&
        !newcomer_admit(server, connection, &members, &member))
        return;
    known_fill(&server->membership.table, &members, known);
    if (wanted->kind == OCTO_MEMBERS_MOVE && server->kernel.view.role == OCTO_ROLE_LEADER &&
        !move_admit(server, connection, &members, known, &member))
        return;
    const struct octo_members_change change = {
        .kind = wanted->kind,
        .id = adds ? octo_members_next(&members, OCTO_NODES_MAX) : wanted->node.id,
        .about = member.about,
        .about_size = member.about_size,
        .known = known,
        .check = wanted->force ? OCTO_MEMBERS_CHECK_NONE : OCTO_MEMBERS_CHECK_PROBE};
    connection->state = ADMIN_AWAITS_MEMBERS;
    connection->token = ++server->admin.last_token;
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = connection->token, .change = &change}};
    server_kernel_step(server, &event);
}

/* Before the log is read, the table cannot tell which move the address overrules. */
bool admin_dial_execute(struct octo_server *server, struct admin_connection *connection)
{
    struct octo_admin_change *change = &connection->change;
    struct octo_members members;

    *change = (struct octo_admin_change){.kind = OCTO_MEMBERS_MOVE, .local = true};
    if (!move_parse(connection->line, strlen(connection->line), "dial", &change->node))
        return false;
    if (!server_kernel_runs(server) || server->kernel.view.role == OCTO_ROLE_STARTING) {
        admin_refuse(server, connection, OCTO_ERR_NOT_READY, 0,
                     "the node has halted, or is still reading its log");
        return true;
    }
    if (!form_admit(server, connection))
        return true;
    server_membership_follow_log(server);
    if (change->node.id == server->options.node_id) {
        admin_refuse(server, connection, OCTO_ERR_IDENTITY, 0,
                     "a node takes its own address from its settings: ask the other members");
    } else if (!octo_peer_table_has(&server->membership.table, change->node.id)) {
        admin_refuse(server, connection, OCTO_ERR_NOT_FOUND, 0, OCTO_ADMIN_NO_MEMBER);
    } else {
        server_membership_give(server, change->node.id, change->node.address);
        octo_node_members(server->kernel.node, &members);
        octo_put(&connection->answer, "{\"last\":%u}", members.id_last);
        admin_answer_send(server, connection);
    }
    return true;
}

void admin_put_nodes(const struct octo_server *server, struct octo_buffer *out, uint32_t nodes)
{
    const char *separator = octo_members_count(nodes) == 1 ? "node " : "nodes ";
    struct octo_members members;

    octo_assert(nodes != 0);
    octo_node_members(server->kernel.node, &members);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if ((nodes & octo_members_bit(slot)) == 0)
            continue;
        octo_put(out, "%s%u", separator, members.items[slot - 1].id);
        separator = ", ";
    }
}

void admin_change_refuse(struct octo_server *server, struct admin_connection *connection,
                         enum octo_err status, octo_node_id leader, uint32_t nodes)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    struct octo_buffer out = {.bytes = (uint8_t *)why, .capacity = sizeof why - 1};

    octo_assert(status != OCTO_ERR_OK);
    octo_put(&out, "%s", octo_err_text(status));
    if (nodes != 0 && connection->change.kind == OCTO_MEMBERS_MOVE) {
        out.size = 0;
        octo_put(&out, "every member must be able to follow a move, but ");
        admin_put_nodes(server, &out, nodes);
        octo_put(&out, status == OCTO_ERR_OLD_RELEASE ? " must be upgraded first"
                                                      : " did not respond" ADMIN_FORCE_HINT);
    } else if (nodes != 0) {
        octo_put(&out, ": ");
        admin_put_nodes(server, &out, nodes);
        octo_put(&out, " %s" ADMIN_FORCE_HINT,
                 status == OCTO_ERR_BEHIND        ? "lagged behind or did not respond"
                 : status == OCTO_ERR_NO_MAJORITY ? "did not respond, or had a bad disk"
                 : status == OCTO_ERR_OLD_RELEASE ? "cannot read the cluster's log"
                                                  : "may not lead, or did not respond");
    }
    admin_refuse(server, connection, status, leader, why);
}

/* Administration commands. A connection carries one line and its answer, which is one JSON object.
 * Private to server/. */
#ifndef OCTO_SERVER_ADMIN_COMMANDS_H
#define OCTO_SERVER_ADMIN_COMMANDS_H

#include "server/admin/readiness.h"
#include "server/admin/snapshots.h"
#include "server/peers/connections.h"
#include "server/server.h"

#define ADMIN_FORCE_HINT " (--force overrides this check)"

#define ADMIN_CONNECTIONS_MAX    8u
#define ADMIN_SHORT_ANSWER_BYTES (OCTO_SHIM_WHY_BYTES + 128u) /* Only a status is longer. */

enum admin_state {
    ADMIN_FREE = 0,
    ADMIN_READING,
    ADMIN_AWAITS_SNAPSHOT,
    ADMIN_AWAITS_LEADER,
    ADMIN_AWAITS_PORT, /* A node that was alone must listen for peers before it adds one. */
    ADMIN_AWAITS_MEMBERS,
    ADMIN_AWAITS_FORWARD, /* The leader has the command. */
    ADMIN_AWAITS_UPGRADE,
    ADMIN_AWAITS_POLL, /* The other voters are asked whether they can do without this one. */
    ADMIN_WRITING,
};

struct admin_connection {
    enum admin_state state;
    uint64_t token; /* This identifies the kernel's answer. */
    char line[OCTO_ADMIN_REQUEST_BYTES];
    uint32_t line_size;
    struct octo_admin_change change; /* Its strings point into `line`. */
    struct octo_buffer answer;
    uint32_t written;
    /* A forwarded command went to `peer`. A remote one came from there, and has no socket. */
    bool remote;
    octo_node_id peer;
    uint64_t remote_token;
    octo_time_ns deadline; /* This ends the wait for the leader, or a round of the poll. */
    struct admin_poll poll;
};

struct server_admin {
    struct admin_connection connections[ADMIN_CONNECTIONS_MAX];
    uint32_t count;
    uint64_t last_token;
    struct admin_snapshots snapshots;
    struct admin_readiness readiness;
    uint64_t version_logged; /* 1 + the last version in force that was logged */
};

void server_admin_init(struct octo_server *server);
void server_admin_free(struct octo_server *server);

void server_admin_event(struct octo_server *server, const struct octo_server_event *event);
/* server_admin_effect takes the kernel's LEAD and MEMBERS effects. */
void server_admin_effect(struct octo_server *server, const struct octo_effect *effect);
/* server_admin_listening continues the commands that waited for the port for peers. */
void server_admin_listening(struct octo_server *server, enum octo_err status, const char *why);
void server_admin_iteration(struct octo_server *server);

/* forward.c. server_admin_frame takes the frames COMMAND and ANSWER. server_admin_lost reports that
 * the connection to a peer broke. The deadline is OCTO_NEVER unless a command waits for a peer. */
void server_admin_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                        uint32_t size);
void server_admin_lost(struct octo_server *server, octo_node_id node);
octo_time_ns server_admin_forward_deadline(const struct octo_server *server);
/* admin_frame_send sends a COMMAND or an ANSWER, and returns false if the transport refuses it. */
bool admin_frame_send(struct octo_server *server, octo_node_id to, enum server_frame kind,
                      uint64_t token, const void *text, size_t size);
/* admin_forward sends the line to the leader. It returns false if this node has to answer it. */
bool admin_forward(struct octo_server *server, struct admin_connection *connection) OCTO_MUST_USE;
void admin_forward_answer(struct octo_server *server, struct admin_connection *connection);
void admin_forward_iteration(struct octo_server *server);

/* commands.c. admin_open returns a free connection, or NULL. admin_execute executes its line, and
 * returns false if memory is exhausted. admin_answer_send sends what was appended to its answer. */
struct admin_connection *admin_open(struct octo_server *server);
void admin_release(struct octo_server *server, struct admin_connection *connection);
bool admin_execute(struct octo_server *server, struct admin_connection *connection) OCTO_MUST_USE;
void admin_answer_send(struct octo_server *server, struct admin_connection *connection);

/* admin_refuse answers with an error. `leader` is a hint, or 0. */
void admin_put_refusal(struct octo_buffer *answer, enum octo_err status, octo_node_id leader,
                       const char *why);
void admin_refuse(struct octo_server *server, struct admin_connection *connection,
                  enum octo_err status, octo_node_id leader, const char *why);

/* members.c. admin_change_parse parses the connection's line, and returns false if it is no
 * membership change. admin_change_begin executes the change. */
bool admin_change_parse(struct admin_connection *connection) OCTO_MUST_USE;
void admin_change_begin(struct octo_server *server, struct admin_connection *connection);
/* admin_dial_execute executes the command `dial`, and returns false if the line is another one. */
bool admin_dial_execute(struct octo_server *server,
                        struct admin_connection *connection) OCTO_MUST_USE;
/* admin_change_refuse answers with one of the kernel's refusals, and names the set of members that
 * are its cause. `leader` is a hint, or 0. */
void admin_change_refuse(struct octo_server *server, struct admin_connection *connection,
                         enum octo_err status, octo_node_id leader, uint32_t nodes);

/* members.c. admin_put_nodes appends "node 2" or "nodes 2, 3" for a set of members. */
void admin_put_nodes(const struct octo_server *server, struct octo_buffer *out, uint32_t nodes);

/* upgrade.c. admin_versions returns zeros if there is no kernel. admin_upgrade_begin executes the
 * command `upgrade`. admin_upgrade_iteration answers it, and logs the version in force. */
struct octo_node_versions admin_versions(const struct octo_server *server);
void admin_upgrade_begin(struct octo_server *server, struct admin_connection *connection);
void admin_upgrade_iteration(struct octo_server *server);

/* status.c. admin_status appends the node's status as a JSON object. admin_disk_text names the
 * state of a disk, such as "full". */
void admin_status(const struct octo_server *server, struct octo_buffer *out);
const char *admin_disk_text(uint8_t disk);

#endif

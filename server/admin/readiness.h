/* Whether a node is ready, and whether the cluster can do without it. Private to server/.
 *
 * A ready node can acknowledge the next write: it follows or is the leader, its disk takes entries,
 * and it has applied what the leader had committed a moment ago. A follower's own commit index
 * cannot tell that, because it never exceeds the follower's log.
 */
#ifndef OCTO_SERVER_ADMIN_READINESS_H
#define OCTO_SERVER_ADMIN_READINESS_H

#include "server/admin/links.h"

/* The table lists the conditions of a node as (name, description). Nodes send these numbers to each
 * other, so new ones go before COUNT. SILENT and the last two apply only to peers. */
#define ADMIN_CONDITIONS(C)                                 \
    C(SILENT, "does not answer")                            \
    C(READY, "is ready")                                    \
    C(HALTED, "has halted")                                 \
    C(STOPPING, "is stopping")                              \
    C(STARTING, "is starting")                              \
    C(DISK_FULL, "cannot write: its disk is full")          \
    C(DISK_FAILED, "cannot write: its disk fails or hangs") \
    C(NO_LEADER, "knows of no leader")                      \
    C(CUT_OFF, "cannot reach the leader")                   \
    C(BEHIND, "has not caught up with the leader")          \
    C(DOWN, "is not connected")                             \
    C(OTHER_MEMBERS, "has another list of members")

enum admin_condition {
#define CONDITION_ENUM(name, text) ADMIN_NODE_##name,
    ADMIN_CONDITIONS(CONDITION_ENUM)
#undef CONDITION_ENUM
        ADMIN_NODE_COUNT,
};

/* The node uses a sample of the leader's commit index as its goal, and takes the next goal once it
 * has applied that far. A node that keeps up under load therefore stays ready, although it always
 * lags. */
struct admin_readiness {
    octo_term term;           /* The samples are from the leader of this term. */
    octo_index leader_commit; /* the latest sample */
    octo_time_ns sample_at;   /* the earliest time of the next sample */
    octo_index goal;
    octo_time_ns goal_until;    /* Applying the goal makes the node ready until this time. */
    octo_time_ns reached_until; /* likewise for the previous goal, which was applied */

    uint64_t no_space_count;  /* number of operations that found the file system full */
    octo_time_ns no_space_at; /* time of the last such operation */
};

/* The state of the command `can-stop`, or of a change that takes the leader from the voters. */
struct admin_poll {
    octo_index commit;        /* The other nodes must hold the log up to this index. */
    octo_index members_index; /* They must have the membership of this index. */
    uint32_t rounds;
    uint32_t leading;                   /* These slots have said that they may lead. */
    bool leaves;                        /* The poll is for a change. */
    uint8_t conditions[OCTO_NODES_MAX]; /* enum admin_condition, by slot - 1 */
    struct admin_links links;
};

struct admin_connection;

/* readiness.c. server_readiness_message observes a message after the kernel has received it. */
void server_readiness_message(struct octo_server *server, const uint8_t *bytes, uint32_t size);
void admin_readiness_iteration(struct octo_server *server);
enum admin_condition admin_condition_of(const struct octo_server *server);
const char *admin_condition_text(enum admin_condition condition);

/* can_stop.c. admin_can_stop_begin returns false if the connection's line is another command. */
bool admin_can_stop_begin(struct octo_server *server,
                          struct admin_connection *connection) OCTO_MUST_USE;
/* admin_can_leave_begin polls the other voters before the leader demotes or removes itself. It then
 * refuses the connection's change, or calls admin_change_begin again. */
void admin_can_leave_begin(struct octo_server *server, struct admin_connection *connection);
/* admin_can_stop_round is called at the connection's deadline. */
void admin_can_stop_round(struct octo_server *server, struct admin_connection *connection);
/* admin_can_stop_asked answers a peer's command, and returns false if that is not a poll.
 * admin_can_stop_answered takes such an answer, or a report of a link. */
bool admin_can_stop_asked(struct octo_server *server, octo_node_id from, uint64_t token,
                          const uint8_t *line, uint32_t size) OCTO_MUST_USE;
void admin_can_stop_answered(struct octo_server *server, struct admin_connection *connection,
                             octo_node_id from, const uint8_t *answer, uint32_t size);

#endif

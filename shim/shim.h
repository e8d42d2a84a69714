/* This is the public interface of the shim, which runs one node of a cluster on a real disk and
 * real sockets. The node is either embedded in your program with your own state machine
 * (shim/service.h), or is a process that serves Redis clients:
 *
 *     struct octo_shim_options options;
 *     octo_shim_defaults(&options);
 *     options.directory = "octo-data/n1";   ...also set the identity and addresses...
 *     if (octo_shim_check(&options, why, sizeof why) != OCTO_ERR_OK)
 *         ...report why, exit with status 2...
 *     return octo_shim_run(&options);
 *
 * Like the simulator, the shim executes the effects of the pure server and makes no decisions of
 * its own. When a function with a `why` parameter fails, it writes a message of at most why_bytes
 * bytes there.
 *
 * A function that waits for the node in `directory` returns LOCKED at once if the calling thread
 * runs that node: in a callback, or with own_loop. Use octo_service_admin there.
 */
#ifndef OCTO_SHIM_SHIM_H
#define OCTO_SHIM_SHIM_H

#include "server/backup/metadata.h"
#include "shim/journal/journal.h"
#include "shim/local.h"
#include "shim/node.h"
#include "shim/rpc.h"
#include "shim/service.h"

OCTO_C_BEGIN

/* A node's directory contains these files in addition to those of its disk. */
/* This file holds the process ID in decimal and a newline. It exists while the node runs. */
#define OCTO_SHIM_PID_FILE "pid"
/* This is the UNIX socket for octo_shim_ask. It has mode 0600. */
#define OCTO_SHIM_SOCKET   "control"

/* octo_shim_snapshot asks the node running in `directory` to take a snapshot that contains at least
 * all acknowledged commands, and waits until it is durable. *index is set to the last entry in the
 * snapshot. The errors are:
 * - NOT_FOUND: no node is running there.
 * - NOT_READY: the cluster has no leader, or the node is stopping.
 * - IO, FULL: see octo_shim_ask. */
enum octo_err octo_shim_snapshot(const char *directory, octo_index *index, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_transfer asks the node running in `directory` to transfer leadership to node `to`, or
 * to the best candidate if `to` is 0. On success, *leader is the new leader. The errors are:
 * - NOT_LEADER: another node is the leader. *leader is that node, or 0 if it is unknown.
 * - NOT_FOUND: no node is running there, or node `to` does not exist.
 * - RANGE: `to` is that node itself, which is already the leader.
 * - NOT_CONNECTED, CANNOT_LEAD: `to` cannot take over now.
 * - TIMED_OUT: `to` did not take over within an election timeout, and the node remains leader.
 * - FULL: another transfer is in progress.
 * - NOT_READY: the node is starting or stopping.
 * - IO: see octo_shim_ask. */
enum octo_err octo_shim_transfer(const char *directory, octo_node_id to, octo_node_id *leader,
                                 char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_campaign asks the node running in `directory` to start an election without waiting for
 * its election timeout. On success, the node is a candidate or is already the leader (*leader). The
 * errors are:
 * - NOT_LEADER: the node has heard from a leader within an election timeout. *leader is that
 *   leader, or 0 if the next one is being elected.
 * - CANNOT_LEAD: the node is unable or not allowed to lead.
 * - NOT_FOUND: no node is running there.
 * - NOT_READY: the node is starting or stopping.
 * - IO: see octo_shim_ask. */
enum octo_err octo_shim_campaign(const char *directory, octo_node_id *leader, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_add asks the leader, which must be running in `directory`, to add `node` as a learner,
 * and waits until the change is committed. All members learn the node's key and addresses. node->id
 * is ignored. *id is set to the assigned ID, with which the new node must be formatted (option
 * `joins`). In addition to the errors of octo_shim_change, the function returns:
 * - RANGE: the key or an address is invalid or a wildcard, the addresses exceed
 *   OCTO_SHIM_ADDRESSES_MAX, or the leader was the only node and cannot listen for peers.
 * - IDENTITY: a member already has that key or address.
 * - FULL: no ID is available. */
enum octo_err octo_shim_add(const char *directory, const struct octo_shim_node *node,
                            octo_node_id *id, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_change asks the leader, which must be running in `directory`, to make node `id` a voter
 * (OCTO_MEMBERS_PROMOTE), to make it a learner (DEMOTE), or to remove it permanently (REMOVE). It
 * waits until the change is committed. `why` is then empty.
 *
 * After these errors, nothing has changed:
 * - NOT_LEADER: the node is not the leader.
 * - NOT_READY, CHANGING, FULL, NO_SPACE: retry later.
 * - BEHIND: the learner has not caught up, or does not respond.
 * - NO_MAJORITY, NO_CANDIDATE: the resulting voters would lack a responsive, connected majority, or
 *   a node that may lead. `why` names the nodes.
 * - NOT_FOUND: no node is running there, or `id` is not a member to which the change applies.
 * - LAST_VOTER: no voter would remain.
 * - OLD_RELEASE: a member may run a release that cannot read the change.
 * - RANGE: `kind` is not one of the three above.
 *
 * After these errors, the outcome is indeterminate:
 * - TIMED_OUT: the node lost leadership.
 * - IO: no answer arrived within a minute.
 */
enum octo_err octo_shim_change(const char *directory, enum octo_members_change_kind kind,
                               octo_node_id id, char *why, size_t why_bytes) OCTO_MUST_USE;

enum octo_shim_flag {
    /* This suppresses the errors BEHIND, NO_MAJORITY and NO_CANDIDATE. The cluster may be
     * unavailable afterwards, until the missing nodes return. octo_shim_change_with takes it, and
     * so does octo_shim_move, where it suppresses NOT_CONNECTED. */
    OCTO_SHIM_FORCE = 1,
    /* A node that does not lead passes the request to the leader. The error is still NOT_LEADER if
     * it cannot reach one. It is TIMED_OUT if the leader's answer is lost. */
    OCTO_SHIM_FORWARD = 2,
    OCTO_SHIM_LOCAL = 4, /* Only octo_shim_move takes this. */
};

/* These are the functions above, with a set of enum octo_shim_flag. */
enum octo_err octo_shim_transfer_with(const char *directory, octo_node_id to, uint32_t flags,
                                      octo_node_id *leader, char *why,
                                      size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_shim_add_with(const char *directory, const struct octo_shim_node *node,
                                 uint32_t flags, octo_node_id *id, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_shim_change_with(const char *directory, enum octo_members_change_kind kind,
                                    octo_node_id id, uint32_t flags, char *why,
                                    size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_move changes the address of member node->id in the log, and waits until that is
 * committed. It changes the client address unless that is NULL, and ignores the key. The other
 * members use the new address for their next connections, unless their options list a third one.
 * The node itself needs a restart with the new address. The errors are those of octo_shim_change,
 * and:
 * - RANGE: an address is invalid or a wildcard, or the two have more than 80 bytes.
 * - IDENTITY: another member has that address.
 * - OLD_RELEASE: the members that `why` names run a release without this function.
 * - NOT_CONNECTED: those members have not told this leader their release.
 *
 * With OCTO_SHIM_LOCAL it needs no leader, and changes only the node in `directory`, until that
 * stops or learns of a later move. The client address must be NULL. IDENTITY then means that the
 * member is that node itself, and NOT_READY that the node has halted or is starting. */
enum octo_err octo_shim_move(const char *directory, const struct octo_shim_node *node,
                             uint32_t flags, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_upgrade asks the cluster of the node running in `directory` to raise the state
 * machine's version in force to that of the members' code, and waits until that is committed. It is
 * needed only with the option defer_upgrade. Any node passes the request to the leader. On success,
 * *version is the version in force, which may be unchanged. The errors are:
 * - OLD_RELEASE: members run older code than others, or report no version. `why` names them.
 * - NOT_CONNECTED: members did not answer. `why` names them.
 * - NOT_LEADER: the node cannot reach a leader.
 * - TIMED_OUT: the leader has changed or cannot write. The version may have risen or not.
 * - NOT_FOUND: no node is running there.
 * - NOT_READY: the node is starting or stopping.
 * - IO, FULL: see octo_shim_ask. */
enum octo_err octo_shim_upgrade(const char *directory, uint32_t *version, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_backup writes the state of the node in `directory` to `file`, replacing any existing
 * file, and fills *told. If the node is running, the backup contains all commands that were
 * acknowledged before the call. If it is stopped, the backup contains everything in its log. The
 * file gets its name only after it is complete, verified and durable.
 *
 * Here and in the functions below that write a backup, symbolic links are followed. `file` may also
 * be a pipe, a device, a descriptor such as /dev/stdout, or "-" for standard output. The backup is
 * then made in $TMPDIR or /var/tmp, and sent when it is complete. The errors are:
 * - NOT_FOUND: the directory holds no node.
 * - RANGE: the file name is too long, or names a terminal or one of a node's own files.
 * - IO, NO_SPACE: the system reported an error, or the reader of a pipe has gone.
 * - NOT_READY: the cluster has no leader, or the node cannot take a snapshot.
 * - DAMAGED: the node has lost acknowledged entries. See octo_shim_recover_from.
 * - STALE: the node is stopped, and is not its cluster's only voter, so it may lack acknowledged
 *   commands. Or `file` is a newer backup of this cluster. See OCTO_BACKUP_ACCEPT_STALE. */
enum octo_err octo_shim_backup(const char *directory, const char *file,
                               struct octo_shim_backup *told, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_backup_before_crash is for a stopped node whose process died while it applied an entry.
 * The backup holds the state before that entry. The function applies nothing, so it works for any
 * state machine. The errors are RANGE, IO, NO_SPACE and STALE as above, and:
 * - NOT_FOUND: no process has died in an entry there.
 * - NOT_READY: the node has not been started since, and so has no snapshot of that state.
 * - LOCKED: the node is running. */
enum octo_err octo_shim_backup_before_crash(const char *directory, const char *file,
                                            struct octo_shim_backup *told, char *why,
                                            size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_recover is for a cluster that has permanently lost its quorum. It writes a backup of
 * the surviving node with the most recent log to `file`. `places` lists `count` paths, each of
 * which is the directory of a stopped node or a backup of another node. told[i] describes
 * places[i], and *best is the index of the one that was chosen. The errors are:
 * - RANGE: `count` is 0, or the directories form a majority, so nothing has been lost.
 * - CLUSTER: the places belong to different clusters.
 * - Any other error comes from octo_shim_backup or, for a backup file, from octo_shim_restore. */
enum octo_err octo_shim_recover(const char *const *places, uint32_t count, const char *file,
                                struct octo_shim_backup *told, uint32_t *best, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* The log of a stopped node has to be applied, so octo_shim_backup and octo_shim_recover return
 * IDENTITY for the data of your own state machine. These two take that state machine, and call it
 * on the caller's thread. NULL selects the key-value store. */
enum octo_err octo_shim_backup_with(const struct octo_machine *machine, const char *directory,
                                    const char *file, struct octo_shim_backup *told, char *why,
                                    size_t why_bytes) OCTO_MUST_USE;
enum octo_err octo_shim_recover_with(const struct octo_machine *machine, const char *const *places,
                                     uint32_t count, const char *file,
                                     struct octo_shim_backup *told, uint32_t *best, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;
/* octo_shim_backup_flags is octo_shim_backup_with, with any of these flags. */
#define OCTO_BACKUP_ACCEPT_STALE 1u /* It writes the backup in place of returning STALE. */
#define OCTO_BACKUP_BEFORE_CRASH 2u /* It does what octo_shim_backup_before_crash does. */
enum octo_err octo_shim_backup_flags(const struct octo_machine *machine, const char *directory,
                                     const char *file, uint32_t flags,
                                     struct octo_shim_backup *told, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;
/* This is octo_shim_recover_with for directories that may have lost acknowledged entries. */
enum octo_err octo_shim_recover_from(const struct octo_machine *machine,
                                     struct octo_survivors *survivors, const char *file, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_restore creates the directory of a new node from a backup, in the way that
 * octo_shim_format creates an empty one, and fills *told. All nodes that are restored from the same
 * file with the same cluster_id form a new cluster. They do not communicate with nodes of any other
 * cluster, including the old cluster and newly formatted nodes.
 *
 * The founding members are the members in the backup. If they had never changed, or if cluster_id
 * is not that of the old cluster, the options must list exactly the backup's voters, and learners
 * are left out. A backup of an earlier release may not record its members; see
 * OCTO_FOUNDERS_OPTIONS. octo_shim_restore_founders restores onto other nodes.
 *
 * After an error, the directory is unchanged. The errors are:
 * - RANGE: the options are invalid or list other nodes, this node is not a founding member, or
 *   `joins` is set although the members had never changed.
 * - MALFORMED, CHECKSUM, TRUNCATED, TRAILING: the file is damaged or is not a backup.
 * - VERSION: a newer release made the backup.
 * - ROOM_SESSIONS, ROOM_RESULTS, ROOM_MEMORY: the options give less capacity than the old cluster
 *   had. See OCTO_RESTORE_LOWER_LIMITS.
 * - IDENTITY: the directory already holds a node's data.
 * - DAMAGED: the new node did not find the restored state.
 * - FULL: memory is exhausted.
 * - Any other error comes from the file system, or is an error of octo_shim_format.
 */
enum octo_err octo_shim_restore(const struct octo_shim_options *options, const char *file,
                                struct octo_shim_backup *told, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_restore_founders works like octo_shim_restore, but the founding members are the `count`
 * voters in `founders`, unless `count` is 0. All nodes must be restored with the same founders. It
 * also returns RANGE if neither the options nor the backup have the address of a founder. */
enum octo_err octo_shim_restore_founders(const struct octo_shim_options *options, const char *file,
                                         const octo_node_id *founders, uint32_t count,
                                         struct octo_shim_backup *told, char *why,
                                         size_t why_bytes) OCTO_MUST_USE;

enum octo_restore_flag {
    /* If the backup's log time is later than the clock of the host that took it (`time` and `taken`
     * in *told), the new cluster continues from that clock's time. Keys keep their remaining
     * lifetimes. Your own state machine sees its time fall, and the times in its state stay as they
     * are. */
    OCTO_RESTORE_RESET_TIME = 1,
    /* Where the options give less capacity than the old cluster had, the new one gets those lower
     * limits, which must be the same on all nodes. If the state does not fit, the error is
     * ROOM_MEMORY, or ROOM_RESULTS for a value of the key-value store, and `why` names the size.
     * Your own state machine must check in `restore` whatever else it needs of its allocator, and
     * cope with a smaller buffer for results. */
    OCTO_RESTORE_LOWER_LIMITS = 2,
};

/* octo_shim_restore_with is octo_shim_restore_founders with a set of enum octo_restore_flag, which
 * must be the same for all nodes. */
enum octo_err octo_shim_restore_with(const struct octo_shim_options *options, const char *file,
                                     const octo_node_id *founders, uint32_t count, uint32_t flags,
                                     struct octo_shim_backup *told, char *why,
                                     size_t why_bytes) OCTO_MUST_USE;

/* Each kind of request does the work of the function that is named here. */
enum octo_service_admin_kind {
    OCTO_SERVICE_TRANSFER = 1, /* octo_shim_transfer_with */
    OCTO_SERVICE_CAMPAIGN = 2, /* octo_shim_campaign */
    OCTO_SERVICE_ADD = 3,      /* octo_shim_add_with */
    OCTO_SERVICE_CHANGE = 4,   /* octo_shim_change_with */
    OCTO_SERVICE_UPGRADE = 5,  /* octo_shim_upgrade */
    OCTO_SERVICE_SNAPSHOT = 6, /* octo_shim_snapshot */
    OCTO_SERVICE_BACKUP = 7,   /* octo_shim_backup */
    OCTO_SERVICE_STATUS = 8,   /* octo_shim_ask with "status" */
    OCTO_SERVICE_MOVE = 9,     /* octo_shim_move */
};

/* The members are the arguments of that function. The others are ignored. */
struct octo_service_admin_request {
    enum octo_service_admin_kind kind;
    octo_node_id node;                    /* This is `to` of a transfer, and `id` of a change. */
    enum octo_members_change_kind change; /* This is `kind` of a change. */
    uint32_t flags;                       /* This is a set of enum octo_shim_flag. */
    const struct octo_shim_node *added;   /* This node is added or moved. */
    const char *file;                     /* The backup is written here. */
};

/* The members are the results of that function. The others are 0 or NULL. */
struct octo_service_admin_result {
    enum octo_err status;
    const char *why;   /* This describes the error, or is empty. */
    octo_node_id node; /* This is the leader, or the ID of the node that was added. */
    uint32_t version;  /* This version is in force after an upgrade. */
    octo_index index;  /* The snapshot ends with this entry. */
    const struct octo_shim_backup *backup;
    const char *json; /* This is the node's status. */
};

/* The result, and what it points to, is valid until the callback returns. */
typedef void octo_service_admin_done(void *context, const struct octo_service_admin_result *result);

/* octo_service_admin starts an administrative request for this node, and returns immediately. Any
 * thread and any callback may call it. The request is copied, and a helper thread waits for it.
 * `done` may be NULL. It is called exactly once, like the callbacks of shim/service.h: never from
 * within this call, and before `ended`, which therefore waits for a backup that is being copied.
 * After an error, no request was started. The errors are:
 * - RANGE: the kind is unknown, or needs a pointer that is NULL.
 * - FULL: four requests are in flight, or the system has no memory or thread.
 * - NOT_READY: the node has ended. */
enum octo_err octo_service_admin(struct octo_service *service,
                                 const struct octo_service_admin_request *request,
                                 octo_service_admin_done *done, void *context) OCTO_MUST_USE;

/* octo_shim_run runs the node until it receives SIGTERM, SIGINT or a `stop` request, and returns
 * the exit status for the process:
 * - 0: the node stopped as requested, or was removed from the cluster.
 * - 1: the node cannot continue, and a restart would not help.
 * - 2: the options, the directory or the key are unusable.
 *
 * An internal error aborts the process. The node logs one line per event to standard error, with
 * the time, the level, the message and key=value pairs.
 */
int octo_shim_run(const struct octo_shim_options *options);

/* A reload function reads the settings again and overwrites *options, whose strings must stay valid
 * until the next call. After an error, it returns false and describes the error in `why`. */
typedef bool octo_shim_reload(void *context, struct octo_shim_options *options, char *why,
                              size_t why_bytes);

/* octo_shim_serve is octo_shim_run with a reaction to SIGHUP: it calls `reader`, and applies the
 * options password, second_password, tls_certificate, tls_key, log_level and log_json, and the
 * peers' keys in `nodes`. If they are invalid, it logs the error and keeps the old ones. It also
 * logs which other options have changed, and are ignored. With a `reader` of NULL, SIGHUP is only
 * logged.
 *
 * Both functions report to a service manager that sets NOTIFY_SOCKET, as sd_notify(3) describes. */
int octo_shim_serve(const struct octo_shim_options *options, octo_shim_reload *reader,
                    void *context);

/* octo_shim_ask sends one control request to the node running in `directory`. It writes the reply
 * to `answer` as one NUL-terminated JSON object without a newline. The requests are:
 * - "status" returns the status of the node.
 * - "snapshot" takes a snapshot of all acknowledged commands and replies when it is durable.
 * - "transfer" or "transfer N" replies when another node is the leader or the transfer has failed.
 * - "campaign" asks the node to start an election.
 * - "upgrade" asks the leader to raise the state machine's version.
 * - "stop" replies immediately. The node has ended once its pid file is gone.
 *
 * The errors are:
 * - NOT_FOUND: no node is running there.
 * - IO: no reply arrived within timeout_ms, or the system reported an error.
 * - FULL: the reply does not fit in `answer`; 64 KiB is enough.
 */
enum octo_err octo_shim_ask(const char *directory, const char *request, uint32_t timeout_ms,
                            struct octo_buffer *answer, char *why, size_t why_bytes) OCTO_MUST_USE;

OCTO_C_END

#endif

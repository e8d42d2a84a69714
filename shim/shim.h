/* The shim's door: one node of a cluster, on a real disk and real sockets. It is a part of a
 * program of your own, with a machine of your own (shim/service.h), or a process that serves Redis
 * clients:
 *
 *     struct octo_shim_options options;
 *     octo_shim_defaults(&options);
 *     options.directory = "octo-data/n1";          ...who the node is, where it listens...
 *     if (octo_shim_check(&options, why, sizeof why) != OCTO_ERR_OK)
 *         ...say why, exit 2...
 *     return octo_shim_run(&options);
 *
 * The shim executes the kernel's effects as the simulator's host does, and decides nothing.
 */
#ifndef OCTO_SHIM_SHIM_H
#define OCTO_SHIM_SHIM_H

#include "shim/journal/journal.h"
#include "shim/local.h"
#include "shim/node.h"
#include "shim/rpc.h"
#include "shim/service.h"

OCTO_C_BEGIN

/* Files in a node's directory beside those of its disk. */
#define OCTO_SHIM_PID_FILE "pid"     /* decimal, a newline; there as long as the node runs */
#define OCTO_SHIM_SOCKET   "control" /* UNIX socket for octo_shim_ask, mode 0600 */

/* octo_shim_snapshot has the node that runs on directory take a snapshot of at least all that
 * clients were told is done, and waits until it is durable. *index: of the last entry in it.
 * NOT_FOUND: no node runs there; NOT_READY: the cluster has no leader, or the node stops; IO, FULL,
 * as octo_shim_ask. */
enum octo_err octo_shim_snapshot(const char *directory, octo_index *index, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_transfer has the node that runs on directory hand its lead over: to node `to`, 0: to
 * the one that can take over best. OK: *leader leads now. NOT_LEADER: it is another one that leads,
 * *leader, 0 if that is not known. NOT_FOUND: no node runs there, or there is no node `to`; RANGE:
 * it is that node itself, which leads; NOT_CONNECTED, CANNOT_LEAD: `to` cannot take over now;
 * TIMED_OUT: it has not within an election time-out, and the node leads on; FULL: another transfer
 * is under way; NOT_READY: the node starts, or stops; IO as octo_shim_ask. */
enum octo_err octo_shim_transfer(const char *directory, octo_node_id to, octo_node_id *leader,
                                 char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_campaign has that node stand for election at once, without waiting any longer for a
 * leader. OK: it does, or leads (*leader). NOT_LEADER: a leader was heard within an election
 * time-out, *leader, 0 if the next one is being elected; CANNOT_LEAD; NOT_FOUND, NOT_READY, IO as
 * above. */
enum octo_err octo_shim_campaign(const char *directory, octo_node_id *leader, char *why,
                                 size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_add has the leader, which runs on directory, make a learner of `node`, and waits until
 * that is committed. node->id is not read: *id is the number that it was given, to be formatted
 * with (`joins`). All members learn its key and addresses. RANGE: one of these is none, they are
 * longer than OCTO_SHIM_ADDRESSES_MAX, or the leader was alone and cannot listen for others;
 * IDENTITY: a member has that key or address; FULL: all numbers were given; else as
 * octo_shim_change. */
enum octo_err octo_shim_add(const char *directory, const struct octo_shim_node *node,
                            octo_node_id *id, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_change likewise has node `id` vote (OCTO_MEMBERS_PROMOTE), learn (DEMOTE) or leave for
 * good (REMOVE). Nothing has changed after NOT_LEADER; NOT_READY, CHANGING, FULL, NO_SPACE: not
 * now; BEHIND: it has not caught up; NOT_FOUND: no node runs there, or `id` is no such member;
 * LAST_VOTER; OLD_RELEASE; RANGE: another kind. It may be done or not after TIMED_OUT: the node
 * leads no more; and IO: no answer within a minute. Not from a callback of that node. */
enum octo_err octo_shim_change(const char *directory, enum octo_members_change_kind kind,
                               octo_node_id id, char *why, size_t why_bytes) OCTO_MUST_USE;

/* What is known of a backup. Times in ns since 1970. */
struct octo_shim_backup {
    uint64_t cluster;  /* whose state it is */
    octo_node_id node; /* which of the nodes gave it */
    octo_index index;  /* of the last entry that it holds, and its term */
    octo_term term;
    octo_time_ns time;  /* log time then, 0 if there was none */
    octo_time_ns taken; /* when the backup was made */
    uint64_t bytes;     /* of the snapshot in it */
    uint64_t restored;  /* octo_shim_restore: the new cluster's identity */
    /* octo_shim_backup of a node that does not run: who voted, [slot - 1], else 0. All 0: not
     * known, or that was changing. */
    octo_node_id voters[OCTO_NODES_MAX];
};

/* octo_shim_backup makes `file`, which it may replace, of the state of the node on directory. All
 * that clients had been told was done when it began is in it; or, if the node does not run, all
 * that its log holds. The file is whole, was verified and is durable when it gets its name.
 * NOT_FOUND: there is no node; IO, NO_SPACE: what the system says; NOT_READY: the cluster has no
 * leader, or the node cannot take a snapshot; DAMAGED: it has lost entries that others have. */
enum octo_err octo_shim_backup(const char *directory, const char *file,
                               struct octo_shim_backup *told, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_recover is for a cluster that has lost its majority for good: `file` becomes a backup
 * of the node that lacks the least, of those that are left. `places` are directories of nodes that
 * do not run, and backups of others; told[i] says what places[i] holds, and *best which one it was.
 * RANGE: the directories are a majority, which has lost nothing; CLUSTER: they are of several
 * clusters; else as octo_shim_backup and, of a backup, octo_shim_restore. */
enum octo_err octo_shim_recover(const char *const *places, uint32_t count, const char *file,
                                struct octo_shim_backup *told, uint32_t *best, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_restore makes a new node's directory of a backup, as octo_shim_format does of nothing.
 * The node is of a new cluster, with all others that are restored from the same file under the same
 * cluster_id; no node of another cluster, of the old one or formatted, talks to it. On an error the
 * directory is as it was. */
enum octo_err octo_shim_restore(const struct octo_shim_options *options, const char *file,
                                struct octo_shim_backup *told, char *why,
                                size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_run runs the node until SIGTERM, SIGINT or a `stop` ends it, and returns the process's
 * exit status: 0: stopped as asked; 1: it cannot go on, and a restart would not help; 2: the
 * options, the directory or the key are not usable. (An internal error aborts the process.) It
 * logs to standard error, a line each: time, level, what, key=value ... */
int octo_shim_run(const struct octo_shim_options *options);

/* octo_shim_ask sends one request to the node that runs on directory, and writes its answer, one
 * JSON object without the newline, to `answer`, ended by a zero byte. Requests are "status",
 * "snapshot" (takes one of all that clients were told is done; answered when it is durable),
 * "transfer" or "transfer N" (answered when another node leads, or none has taken over), "campaign"
 * and "stop" (answered at once; the node has ended when its pid file is gone). NOT_FOUND: no node
 * runs there; IO: no answer within timeout_ms, or what the system says; FULL: it does not fit (64
 * KiB is plenty). `why` tells which. */
enum octo_err octo_shim_ask(const char *directory, const char *request, uint32_t timeout_ms,
                            struct octo_buffer *answer, char *why, size_t why_bytes) OCTO_MUST_USE;

OCTO_C_END

#endif

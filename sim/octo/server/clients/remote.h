/* Simulated clients that use the commands of docs/kernel/library.md.
 *
 *     remote_commands.c   how such commands are written and told to the oracles; PROPOSE and QUERY
 *     request_ids.c       SESSION and ONCE: clients that send a write again
 *     watcher.c           AWAIT: a connection that waits for changes
 *
 * Each such command is a request of its own, and may be sent on several connections. The oracles
 * therefore take it for a call of the library, and these files find it by its position.
 */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_REMOTE_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_REMOTE_H

#include "sim/octo/server/clients/state.h"

/* ---- remote_commands.c ----------------------------------------------------------------------- */

/* remote_create requires the pool of the clients. */
void remote_create(struct octo_world *world);

/* remote_write sends the client's operation, or returns false and leaves that to redis_write. */
bool remote_write(struct octo_world *world, struct redis_connection *connection, uint32_t number);

/* remote_say writes the words of `text`, and then those of a call if `calls` is not NULL. */
void remote_say(struct octo_world *world, struct redis_connection *connection, const char *text,
                struct octo_kv_calls *calls);

/* remote_send writes a command of the state machine behind a prefix such as "ONCE 7-1f 3", which
 * may be empty, and expects its reply. The server must send it under `session` and `sequence` if
 * sent->remote is REMOTE_ONCE. */
void remote_send(struct octo_world *world, struct redis_connection *connection, const char *prefix,
                 const struct octo_buffer *command, const struct sent *sent);

/* remote_attempted checks an attempt. If it is for such a command, it sets the number in `seen`. */
void remote_attempted(struct octo_world *world, struct redis_connection *connection,
                      const struct octo_server_attempt *attempt, struct octo_outcome_attempt *seen);

/* ---- request_ids.c --------------------------------------------------------------------------- */

void once_create(struct octo_world *world);

/* once_write sends the operation with a request ID, or returns false. It may write a command that
 * concerns the client's session in either case. */
bool once_write(struct octo_world *world, struct redis_connection *connection, uint32_t number,
                const struct octo_buffer *command);

/* once_repeats returns true if the client has sent its current operation with a request ID. */
bool once_repeats(const struct octo_world *world, uint32_t number);

/* once_told takes the outcome of SESSION, SESSION CLOSE or ONCE. It returns true if that is the
 * final outcome of an operation, which it may have changed. */
bool once_told(struct octo_world *world, const struct sent *sent, enum octo_fate *outcome,
               const uint8_t *result, uint32_t size);

/* once_closes judges a server that asks its kernel to close a session. */
void once_closes(struct octo_world *world, octo_node_id machine, octo_client_id session);

/* once_restart ends the repeats at a restore, and makes all sessions obsolete. */
void once_restart(struct octo_world *world);

/* ---- watcher.c ------------------------------------------------------------------------------- */

void watcher_create(struct octo_world *world);

/* watcher_consider may start to watch the result of a client's read. */
void watcher_consider(struct octo_world *world, uint32_t number, const struct octo_buffer *read);

/* These report what the watched server does. watcher_told takes the outcome of an AWAIT. */
void watcher_attempted(struct octo_world *world, const struct redis_connection *connection);
void watcher_stepped(struct octo_world *world, octo_node_id machine,
                     const struct octo_effects *effects);
void watcher_queried(struct octo_world *world, octo_node_id machine,
                     const struct octo_buffer *command, const struct octo_buffer *result);
void watcher_told(struct octo_world *world, const struct sent *sent, enum octo_fate outcome,
                  const uint8_t *result, uint32_t size);

static inline octo_time_ns election_ns(const struct octo_world *world)
{
    return replicas_of(world)->config.election_timeout_ns;
}

#endif

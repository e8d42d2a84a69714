/* These are the clients of a user's engine, and the history of their operations. This is private to
 * sim/engine/.
 *
 * An operation lasts from when a node first gets it until a node replies. That is the shortest time
 * that any client could observe, so the check of linearizability is as strict as it can be.
 */
#ifndef OCTO_SIM_ENGINE_HISTORY_H
#define OCTO_SIM_ENGINE_HISTORY_H

#include "sim/engine/node.h"

#define AUDIT_COMMANDS_MAX 256u
#define AUDIT_TRIES_MAX    4096u /* of all of its commands together */
#define REPEATS_MAX        4096u /* of all operations together; see clients.c */
#define PAUSE_STEPS        8u /* The pause of a client grows to a whole timeout in so many steps. */

struct operation {
    const uint8_t *command, *result;
    uint32_t command_size, result_size;
    uint64_t invoked, returned; /* These are ticks of the history, or 0. */
    uint64_t event;             /* The reply was given in this event. */
    uint64_t part;
    uint32_t open; /* This many deliveries have not been refused. */
    uint32_t client, sequence;
    uint32_t first; /* This is the index of the operation that it repeats, or else its own. */
    bool audits;
};

struct history {
    struct operation *operations;
    uint32_t count;
    uint64_t ticks;
    uint32_t audited, audit_tries; /* This many commands of the audit were answered, and sent. */
    bool audit_done;
    uint32_t repeats;
    uint32_t current[]; /* Each client is at this operation. */
};

/* clients.c. user_requests_item handles the items of clients, and user_requests_audit sends the
 * audit. */
bool user_requests_create(struct octo_world *world) OCTO_MUST_USE;
void user_requests_item(struct octo_world *world, const struct octo_item *item);
void user_requests_audit(struct octo_world *world);

/* linearizable.c. user_history_check returns false after it has recorded a violation. */
bool user_history_check(struct octo_world *world);

#endif

/* What the replies on a Redis connection say about their commands. */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_REDIS_RESULTS_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_REDIS_RESULTS_H

#include "sim/octo/server/clients/state.h"

struct reply {
    const uint8_t *bytes;
    uint32_t size;
};

static inline bool begins_with(struct reply reply, const char *prefix)
{
    const size_t size = strlen(prefix);

    return reply.size >= size && memcmp(reply.bytes, prefix, size) == 0;
}

/* reply_matches is octo_reply_matches, and counts a judged reply. */
bool reply_matches(struct octo_world *world, struct reply reply, uint32_t protocol,
                   const char *pattern);

/* The others take the reply to the first command that the connection waits for. result_take puts
 * the state machine's result into the clients' scratch buffer, and returns false if the reply does
 * not fit the command. */
bool result_take(struct octo_world *world, struct redis_connection *connection, struct reply reply);

/* watch_refused returns true if the reply is a refusal that only a command with a role can get, and
 * has then told the oracles. */
bool watch_refused(struct octo_world *world, struct redis_connection *connection,
                   struct reply reply);

#endif

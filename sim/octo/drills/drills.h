/* A drill exercises one pure part by itself, with inputs that the clients of a cluster cannot
 * afford, and with an environment that is known exactly. It takes no virtual time, and leaves no
 * mark on the run unless it fails. A run with FEATURE_CLIENT_DRILLS has one.
 *
 *     store.c      the key-value store against its model: limits, bad commands, snapshots
 *     sampler.c    the commands that the store generates for simulated clients
 *     protocol.c   a Redis connection, through the dialogs of dialogs.c
 */
#ifndef OCTO_SIM_OCTO_DRILLS_DRILLS_H
#define OCTO_SIM_OCTO_DRILLS_DRILLS_H

#include "server/resp/resp.h"
#include "sim/octo/replicas.h"

#define LENGTH(array)     ((uint32_t)(sizeof(array) / sizeof *(array)))
#define PICK(drill, list) ((list)[drill_draw(drill, LENGTH(list))])

struct drill {
    struct octo_world *world;
    struct octo_arena arena; /* This is free again after the drill. */
    uint64_t bits;
};

static inline uint32_t drill_draw(struct drill *drill, uint64_t bound)
{
    drill->bits = octo_mix(drill->bits + 1);
    return (uint32_t)octo_range(drill->bits, bound);
}

struct octo_buffer drill_buffer(struct drill *drill, uint32_t capacity);

/* drill_require ends the run unless the store keeps a rule. `rule` says what the store did wrong.
 */
void drill_require(struct drill *drill, bool kept, const char *rule);

/* drill_store_init creates an empty key-value store in `memory`. */
struct octo_machine_context drill_store_init(struct octo_buffer memory);

void drill_of_store(struct drill *drill);
void drill_of_sampler(struct drill *drill);
void drill_of_protocol(struct drill *drill);

/* dialogs.c explains these. The last line has no `input`. */
extern const struct dialog_line {
    const char *input, *output;
} DIALOGS[];
extern const struct octo_resp_limits DIALOG_LIMITS;
extern const struct octo_resp_facts DIALOG_FACTS;

#endif

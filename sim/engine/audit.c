/* When faults have stopped and all operations have ended, the engine must answer the commands of
 * the audit, settle, and stop in good order. The world reports a phase that takes too long as a
 * violation of liveness. */
#include "sim/engine/history.h"

#include "sim/faults/exempt.h"
#include "sim/workload/clients.h"

#include <stdio.h>

#define LOOKS_PER_TIMEOUT 4u

#define WAITS_FOR(user, ...) \
    ((void)snprintf((user)->waits_for, sizeof(user)->waits_for, __VA_ARGS__), false)

struct look {
    const char *pending;
    uint64_t digest;
};

static void look_body(struct octo_at *at, void *context)
{
    struct user_engine *const user = user_of(at->world);
    struct look *const look = context;

    look->pending = user->table->pending != NULL ? user->table->pending(at->node) : NULL;
    look->digest =
        user->table->digest != NULL &&
                (at->world->options.tuning.unjudged >> OCTO_PROPERTY_CONVERGENCE & 1) == 0
            ? user->table->digest(at->node)
            : 0;
    if (look->pending != NULL)
        (void)WAITS_FOR(user, SAY_NODE " does not settle: %s", at->id, look->pending);
}

static bool settled(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    octo_node_id first = 0;
    uint64_t digest = 0;

    if (world->engine->leader != NULL && host_leader(world) == 0)
        return false;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_at *const at = &user->nodes[id];
        struct look look = {.pending = NULL};
        if (!at->host->up || !at->host->ready_seen || host_is_paused(world, id))
            return WAITS_FOR(user, SAY_NODE " does not %s", id,
                             at->stopping ? "stop" : "become ready");
        if (!octo_at_call(at, "'pending' or 'digest'", look_body, &look) || look.pending != NULL)
            return false;
        if (look.digest != 0 && digest != 0 && look.digest != digest)
            return WAITS_FOR(user, "the digests of " SAY_NODE " and " SAY_NODE " stay different",
                             first, id);
        if (look.digest != 0) {
            first = id;
            digest = look.digest;
        }
    }
    user->checks |= digest != 0 ? 1u << CHECK_CONVERGENCE : 0;
    return true;
}

static bool stopped(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    bool all = true;

    user_table_choose(world, false); /* There need not be a leader any more. */
    for (octo_node_id id = 1; user->table->stop != NULL && id <= world->options.node_count; id++) {
        struct octo_at *const at = &user->nodes[id];
        if (!at->host->held) /* The world counts only the nodes that still run at the end. */
            case_judged(world, CHECK_RECOVERY);
        if ((world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0)
            check_relied_on(world, CHECK_RECOVERY);
        at->host->held = true;
        if (at->host->up && !at->stopping && !world->over)
            octo_at_stop(at, 1);
        if (at->host->up)
            all = WAITS_FOR(user, SAY_NODE " does not stop", id);
    }
    return all;
}

static bool phase_over(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);

    switch (user->phase) {
    case AUDIT_WAITING:
        return clients_done(world);
    case AUDIT_READING:
        if (user->table->request != NULL && user->history->audit_tries == 0)
            user_requests_audit(world);
        return user->table->request == NULL || user->history->audit_done ||
               WAITS_FOR(user, "no node answers a new command");
    case AUDIT_SETTLING:
        return settled(world);
    case AUDIT_STOPPING:
        return stopped(world);
    case AUDIT_OVER:
        break;
    }
    return false;
}

void user_audit_item(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);

    while (!world->over && phase_over(world))
        user->phase++;
    if (user->phase != AUDIT_OVER)
        user_audit_begin(world);
}

void user_audit_begin(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);

    if (user->table->request != NULL || user->table->pending != NULL)
        user->checks |= 1u << CHECK_PROGRESS;
    if (world->quiet)
        world_at(world, world->now + user->table->timeout_ns / LOOKS_PER_TIMEOUT, ITEM_AUDIT, 0, 0);
}

/* A fault-free interval within the run needs only a leader, and the end of its operations. */
bool user_audit_at_rest(const struct octo_world *world, char *why, size_t size)
{
    (void)snprintf(why, size, "%s", user_of(world)->waits_for);
    return !world->quiet || user_of(world)->phase == AUDIT_OVER;
}

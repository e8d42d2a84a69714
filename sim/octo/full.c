/* Clients try again after FULL, and an election often ends it, so a kernel that gives this answer
 * wrongly is hard to notice. Each one is therefore compared with the kernel's log, or with the
 * number of its waiting reads. No fault exempts that. */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

#define NOOP_SHARE 16u /* One in so many slots is reserved for no-ops. */

/* Returns the size of the entries after `from`, up to `last`. */
static uint64_t entry_bytes(const struct replica *replica, octo_index from, octo_index last)
{
    struct octo_entry entry;
    uint64_t bytes = 0;

    for (octo_index i = from + 1; i <= last && octo_node_entry(replica->node, i, &entry); i++)
        bytes += entry.size;
    return bytes;
}

/* A log may grow to a multiple of its size, but its uncommitted entries may not. */
static bool log_full(const struct octo_config *config, const struct replica *replica,
                     const struct octo_node_view *view, uint32_t size)
{
    const uint64_t growth = octo_max_u64(config->log_growth, 1);
    const uint64_t slots = growth * config->log_entries_max;
    const uint64_t limit = slots - slots / NOOP_SHARE;

    return view->last - view->base >= limit || view->last - view->commit >= limit / growth ||
           entry_bytes(replica, view->base, view->last) + size > growth * config->log_bytes_max ||
           entry_bytes(replica, view->commit, view->last) + size > config->log_bytes_max;
}

/* A leader whose log had no space for its no-op knows no read index. */
static bool reads_full(const struct octo_config *config, const struct replica *replica,
                       const struct octo_node_view *view)
{
    struct octo_entry last = {.term = view->base_term};

    (void)octo_node_entry(replica->node, view->last, &last);
    return replica->reads_waiting >=
               (config->reads_max != 0 ? config->reads_max : OCTO_READS_USUAL) ||
           (view->role == OCTO_ROLE_LEADER && last.term != view->term);
}

__attribute__((noinline)) static void full_judge(struct octo_world *world, octo_node_id id,
                                                 const struct octo_event *event,
                                                 const struct octo_node_view *before)
{
    const struct octo_config *const config = &replicas_of(world)->config;
    const struct replica *const replica = &replicas_of(world)->nodes[id];
    const bool read = event->kind == OCTO_EVENT_READ;
    const uint32_t size = event->kind == OCTO_EVENT_REQUEST ? event->request.size : 0;
    struct octo_node_view after;

    (void)replica_look(world, id, &after);
    /* The entries that the step has compacted cannot be measured any more. */
    if (after.base != before->base) {
        case_not_judged(world, CHECK_FULL);
        return;
    }
    case_judged(world, CHECK_FULL);
    if (read ? reads_full(config, replica, before) : log_full(config, replica, before, size))
        return;
    world_break(world, OCTO_PROPERTY_LIVENESS,
                SAY_NODE " refuses a %s as full, with %" PRIu64
                         " entries in its log and %u waiting reads",
                id, read ? "read" : "request", before->last - before->base, replica->reads_waiting);
    world->over = true;
}

static bool says_full(const struct octo_effect *effect)
{
    return (effect->kind == OCTO_EFFECT_REPLY && effect->reply.status == OCTO_ERR_FULL) ||
           (effect->kind == OCTO_EFFECT_SESSION && effect->session.status == OCTO_ERR_FULL) ||
           (effect->kind == OCTO_EFFECT_READ && effect->read.status == OCTO_ERR_FULL);
}

void full_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                 const struct octo_effects *effects, const struct octo_node_view *before)
{
    uint32_t answered = 0;

    for (uint32_t i = 0; i < effects->count; i++) {
        answered += effects->items[i].kind == OCTO_EFFECT_READ;
        if (before != NULL && says_full(&effects->items[i]))
            full_judge(world, id, event, before);
    }
    replicas_of(world)->nodes[id].reads_waiting += (event->kind == OCTO_EVENT_READ) - answered;
}

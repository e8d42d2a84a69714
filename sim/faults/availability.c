/* Measures how long clients wait while a sound majority exists. A wait lasts from a request to the
 * next answer that its client gets. It may span several attempts, so an outage is still detected if
 * the client gives up early or is told that there is no leader. */
#include "sim/faults/exempt.h"
#include "sim/workload/clients.h"

#define SAMPLE_NS (200 * OCTO_MS)

static bool checked(const struct octo_world *world)
{
    return world->engine->checks->survey != NULL && !world->options.unbounded;
}

octo_time_ns availability_bound(const struct octo_world *world)
{
    return world->engine->checks->answer_bound(world);
}

static octo_time_ns node_since(const struct octo_world *world, octo_node_id node,
                               octo_time_ns enough)
{
    return octo_max_u64(health_since(world, 1u << node, enough),
                        world->availability.health.detached_until[node]);
}

octo_time_ns availability_since(const struct octo_world *world, octo_node_id node)
{
    const octo_time_ns since = node_since(world, node, 0);

    return since < world->harms->looked ? since : OCTO_NEVER;
}

/* ---- Waits ----------------------------------------------------------------------------------- */

/* Returns the time since which the current attempt's node and link have been free of faults. */
static octo_time_ns endpoints_since(const struct octo_world *world,
                                    const struct octo_waiter *waiter)
{
    const struct harms *const harms = world->harms;
    const octo_node_id node = waiter->node;
    const octo_time_ns detached = world->availability.health.detached_until[node];

    return octo_max_u64(octo_max_u64(waiter->asked, harms->node_until[node]),
                        octo_max_u64(harms->link_until[0][node], detached));
}

/* Returns the part of a wait, up to now, that was spent at nodes of a sound majority. Earlier
 * attempts count only if the majority has been sound since the first of them; *first is updated. */
static octo_time_ns sound_wait(const struct octo_world *world, const struct octo_waiter *waiter,
                               octo_time_ns *first)
{
    const octo_time_ns link = world->harms->link_until[0][waiter->node];
    const octo_time_ns since = octo_max_u64(octo_max_u64(waiter->asked, link),
                                            node_since(world, waiter->node, waiter->asked));
    const bool continues = waiter->waited != 0 && health_since(world, 0, *first) <= *first;

    if (!continues)
        *first = octo_min_u64(since, world->now);
    return (continues ? waiter->waited : 0) + (since < world->now ? world->now - since : 0);
}

/* If the run goes on, a wait that goes on too is overdue again. */
static void violate(struct octo_world *world)
{
    if (!world->engine->checks->check_waited(world, world->availability.overdue_ns))
        world->over = true;
    else if (world->harms->doubts.are_allowed)
        world->availability.overdue_at = world->availability.overdue_ns = 0;
}

/* A scenario that does not require recovery from its faults does not require answers during them
 * either. The permanent-fault phase is checked unless availability itself is exempt. */
static bool judged(const struct octo_world *world)
{
    const uint32_t unjudged = world->options.tuning.unjudged;

    if (!checked(world) || (unjudged >> OCTO_PROPERTY_AVAILABILITY & 1) != 0)
        return false;
    return (world->permanent.begun && !world->quiet) ||
           ((unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0 && finish_too_slow(world) == NULL);
}

/* Returns the length up to which a wait is neither the longest nor overdue. Only a late run has had
 * a wait beyond the bound. */
static octo_time_ns harmless_ns(const struct octo_world *world)
{
    const octo_time_ns longest = world->availability.counts.longest_ns;

    return world->harms->doubts.is_late ? octo_min_u64(longest, availability_bound(world))
                                        : longest;
}

static void wait_judge(struct octo_world *world, const struct octo_waiter *waiter)
{
    struct octo_availability *const availability = &world->availability;
    octo_time_ns first = waiter->first;

    if (waiter->asked == 0)
        return;
    /* This upper bound avoids most searches for a sound majority. */
    const octo_time_ns earliest = octo_min_u64(endpoints_since(world, waiter), world->now);
    const octo_time_ns harmless = harmless_ns(world);
    if (waiter->waited + (world->now - earliest) <= harmless || !judged(world))
        return;
    const octo_time_ns waited = sound_wait(world, waiter, &first);
    if (waited <= harmless)
        return;
    availability->counts.longest_ns = octo_max_u64(availability->counts.longest_ns, waited);
    if (waited <= availability_bound(world))
        return;
    availability->overdue_until = world->now;
    availability->overdue_ns = octo_max_u64(availability->overdue_ns, waited);
    if (availability->overdue_at == 0)
        availability->overdue_at = world->now;
}

static struct octo_waiter *waiter_of(struct octo_world *world, uint32_t number)
{
    octo_assert(number <= OCTO_WAITER_OPERATOR);
    return &world->availability.waiters[number];
}

void availability_unanswered(struct octo_world *world, uint32_t number)
{
    struct octo_waiter *const waiter = waiter_of(world, number);

    if (waiter->asked == 0 || !checked(world))
        return;
    wait_judge(world, waiter);
    waiter->waited = sound_wait(world, waiter, &waiter->first);
    waiter->asked = 0;
}

void availability_asks(struct octo_world *world, uint32_t number, octo_node_id node)
{
    struct octo_waiter *const waiter = waiter_of(world, number);

    availability_unanswered(world, number);
    waiter->asked = octo_max_u64(world->now, 1);
    waiter->node = node;
}

bool availability_waits(const struct octo_world *world, uint32_t number)
{
    return world->availability.waiters[number].asked != 0;
}

void availability_excused(struct octo_world *world, uint32_t number)
{
    *waiter_of(world, number) = (struct octo_waiter){.asked = 0};
}

/* A request counts as judged if its node and its link were sound while it waited, and a sound
 * majority existed at the last sample. */
static void answer_count(struct octo_world *world, const struct octo_waiter *waiter)
{
    const struct octo_health *const health = &world->availability.health;

    if (!judged(world) || health->quorums.candidates == 0)
        case_not_judged(world, CHECK_AVAILABILITY);
    else if (endpoints_since(world, waiter) == waiter->asked &&
             (world->availability.sound || health_since(world, 0, waiter->asked) <= waiter->asked))
        case_judged(world, CHECK_AVAILABILITY);
    else
        case_exempted(world, CHECK_AVAILABILITY);
}

void availability_answered(struct octo_world *world, uint32_t number)
{
    struct octo_availability *const availability = &world->availability;
    const struct octo_waiter *const waiter = waiter_of(world, number);

    if (waiter->asked == 0)
        return;
    wait_judge(world, waiter);
    answer_count(world, waiter);
    availability->counts.requests += availability->sound;
    availability_excused(world, number);
}

/* ---- Looking --------------------------------------------------------------------------------- */

static bool minority_faulty(const struct octo_world *world, octo_time_ns from)
{
    const struct harms *const harms = world->harms;
    const uint32_t members = world->availability.health.quorums.members;

    for (octo_node_id a = 1; a <= world->options.node_count; a++) {
        for (octo_node_id b = a; (members >> a & 1) != 0 && b <= world->options.node_count; b++) {
            const octo_time_ns until = a == b ? harms->node_until[a] : harms->link_until[a][b];
            if ((members >> b & 1) != 0 && until > from)
                return true;
        }
    }
    return false;
}

static void sample(struct octo_world *world)
{
    struct octo_availability *const availability = &world->availability;
    const octo_time_ns from = availability->sampled;

    availability->sampled = world->now;
    availability->sound = judged(world) && health_since(world, 0, from) <= from;
    if (judged(world) && availability->health.quorums.candidates != 0)
        check_relied_on(world, CHECK_AVAILABILITY);
    if (!availability->sound)
        return;
    availability->counts.bound_ns = availability_bound(world);
    availability->counts.sound_ns += world->now - from;
    if (minority_faulty(world, from))
        availability->counts.degraded_ns += world->now - from;
}

void availability_look(struct octo_world *world)
{
    struct octo_availability *const availability = &world->availability;

    if (!checked(world))
        return;
    health_look(world);
    if (world->now >= availability->sampled + SAMPLE_NS)
        sample(world);
    for (uint32_t number = 0; number < world->clients->count; number++)
        wait_judge(world, &availability->waiters[number]);
    wait_judge(world, &availability->waiters[OCTO_WAITER_OPERATOR]);
    if (availability->overdue_at == 0)
        return;
    /* If a cluster without faults never recovers, `liveness` is the more useful verdict. */
    if (!world_rests(world) || clients_progress(world) >= availability->overdue_at)
        violate(world);
}

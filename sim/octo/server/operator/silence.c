/* The operator asks `can-stop` while a member is silent, which must then not count (links.c). */
#include "sim/octo/server/operator/state.h"
#include "sim/world/network.h"

#define SEED_PPM 100000u /* The operator asks in this share of the runs, */
#define ASK_PPM  700000u /* and in this share of the election timeouts with a silent member. */

/* Returns the running members to which another member cannot answer. */
static uint32_t machines_unanswered(const struct octo_world *world)
{
    const uint32_t members = machines_members(world);
    uint32_t machines = 0;

    for (octo_node_id asked = 1; asked <= world->options.node_count; asked++) {
        if ((members >> asked & 1) == 0 || !world->hosts[asked].up ||
            host_is_paused(world, asked) || operator_of(world)->processes[asked].requests != NULL)
            continue;
        for (octo_node_id other = 1; other <= world->options.node_count; other++) {
            if (other != asked && (members >> other & 1) != 0 &&
                (!world->hosts[other].up || host_is_paused(world, other) ||
                 network_is_cut(world, other, asked) || network_is_cut(world, asked, other)))
                machines |= 1u << asked;
        }
    }
    return machines;
}

static void on_timer(struct octo_world *world, void *context)
{
    const octo_time_ns period = replicas_of(world)->config.election_timeout_ns;
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_SILENCE_ASKS,
                                 .identity = {world->now / period}};
    uint64_t bits;

    if (world->quiet)
        return;
    timer_set(world, context, world->now + period);
    if (!operator_on_duty(world) || world->strict)
        return;
    const uint32_t machines = machines_unanswered(world);
    if (machines != 0 && world_chance(world, &key, ASK_PPM, false, &bits))
        (void)request_send(world,
                           &(struct command){.verb = VERB_CAN_STOP,
                                             .machine = machines_pick(machines, octo_mix(bits)),
                                             .aside = true});
}

void silence_create(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_SILENCE};
    struct timer *timer = &operator_of(world)->silence_timer;
    uint64_t bits;

    if (world->options.node_count < 3 || !churn_usual(&world->options) ||
        feature_on(world, FEATURE_OVERLOAD) || !world_chance(world, &key, SEED_PPM, false, &bits))
        return;
    timer_init(timer, on_timer, timer, 0x6f700010);
    timer_set(world, timer, replicas_of(world)->config.election_timeout_ns);
}

/* This passes what nodes do to the triggers, the policies and the table of exits. */
#include "sim/faults/timed.h"
#include "sim/programs/debug/debug.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/faults/faults.h"
#include "sim/world/survey.h"

static bool run_hears(const struct octo_world *world, enum event_kind kind, bool before)
{
    const struct programs_run *const run = run_of(world);
    const uint32_t aimed = run->policies->aims && !before ? MOMENT_EVENTS : 0;

    return ((run->programs->cluster.awaited | aimed) >> kind & 1) != 0 ||
           episode_awaits(run->policies, kind) || timed_awaits(world, kind) ||
           SURVEYS(world, event);
}

bool events_heard(const struct octo_world *world, enum event_kind kind, bool before)
{
    return run_hears(world, kind, before) || follow_hears(world) || avoid_hears(world, kind);
}

static uint32_t rank_of(const struct octo_world *world, octo_node_id id)
{
    const octo_node_id leader = host_leader(world);

    if (leader == 0 || (roles_peers(world, leader) >> id & 1) == 0)
        return 0;
    return leader == id ? OCTO_SIM_LEADER : OCTO_SIM_FOLLOWER;
}

static bool follows_setup(const struct octo_world *world, const struct node_event *event)
{
    return node_is_set_up(world, event->node) || event->kind == EVENT_SERVING;
}

static void triggers_tell(struct octo_world *world, const struct node_event *event)
{
    const octo_node_id leader = host_leader(world);
    const uint32_t rank = rank_of(world, event->node);

    if (world_healed(world) || !follows_setup(world, event))
        return;
    struct node_event shown = *event;
    shown.text = event->masked != nullptr ? event->masked : event->text;
    shown.masked = nullptr;
    SURVEY_TELL(world, event, world->now, &shown, leader, world->events);
    steps_listen(world, event, rank);
    if (timed_listen(world, event, rank) && timed_is_due(world))
        linux_interrupt(run_of(world)->model);
}

void event_tell(struct octo_world *world, const struct node_event *event)
{
    if (event->node == 0 || event->node > LINUX_CLIENT || event->peer > LINUX_CLIENT ||
        event->peer == event->node)
        return;
    if (event->kind == EVENT_LINE)
        exits_listen(world, event->node, event->text);
    if (follow_hears(world) && follows_setup(world, event))
        follow_event(event, rank_of(world, event->node));
    if (avoid_hears(world, event->kind) && follows_setup(world, event))
        avoid_listen(world, event, rank_of(world, event->node));
    if (!run_hears(world, event->kind, event->before))
        return;
    triggers_tell(world, event);
    search_listen(world, event);
}

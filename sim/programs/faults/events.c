/* This passes what nodes do to the triggers of steps, the policies and the table of exits. */
#include "sim/programs/state.h"

bool events_heard(const struct octo_world *world, enum event_kind kind, bool before)
{
    const struct programs_run *const run = run_of(world);
    const uint32_t aimed = run->policies.aims && !before ? MOMENT_EVENTS : 0;

    return ((run->programs->cluster.awaited | aimed) >> kind & 1) != 0;
}

void event_tell(struct octo_world *world, const struct node_event *event)
{
    if (event->node == 0 || event->node > LINUX_CLIENT || event->peer > LINUX_CLIENT ||
        event->peer == event->node)
        return;
    if (event->kind == EVENT_LINE)
        exits_listen(world, event->node, event->text);
    if (!events_heard(world, event->kind, event->before))
        return;
    steps_listen(world, event);
    if (!event->before)
        search_listen(world, event);
}

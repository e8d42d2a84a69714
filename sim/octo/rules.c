/* This applies the rules of kernel/check/ to the steps of a run. The verdict waits until the
 * cluster rests, because a consequence that clients see is the more useful one. */
#include "kernel/check/check.h"
#include "sim/octo/replicas.h"

/* After this many events, only one in SAMPLE of the frequent ones is checked. */
#define ALL_EVENTS 1024u
#define SAMPLE     5u

void rule_break(struct octo_world *world, octo_node_id id, const char *text)
{
    struct broken_rule *const rule = &replicas_of(world)->broken_rule;

    if (rule->text == NULL)
        *rule = (struct broken_rule){text, id, world->events};
    if (world->options.unbounded && !world->over) /* Such a run may never come to rest. */
        world->over = !rules_kept(world);
}

void rules_step(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                struct octo_effects *effects)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct replica *const replica = &replicas->nodes[id];
    const bool frequent = event->kind <= OCTO_EVENT_SESSION;

    if (!rules_apply(world) ||
        (frequent && world->events > ALL_EVENTS && world->events % SAMPLE != 0)) {
        octo_node_step(replica->node, event, effects);
        return;
    }
    const char *const broken = octo_node_step_checked(replica->node, event, effects);
    if (broken != NULL)
        rule_break(world, id, broken);
}

bool rules_kept(struct octo_world *world)
{
    const struct broken_rule *const rule = &replicas_of(world)->broken_rule;

    if (rule->text != NULL)
        world_break(world, OCTO_PROPERTY_ASSERT,
                    SAY_NODE " has broken a rule at event " SAY_EVENT ": %s", rule->node,
                    rule->event, rule->text);
    return rule->text == NULL;
}

/* In an upgrade, the nodes begin with the kernel of the first release (sim/release/). A scenario
 * step restarts a node with the current kernel on the same disk.
 *
 * The old kernel ignores events that it does not know. If a client waits for an answer to one, this
 * file supplies it. */
#include "sim/octo/kernel/engine.h"

__typeof__(octo_node_bytes) octo_first_node_bytes;
__typeof__(octo_node_init) octo_first_node_init;
__typeof__(octo_node_step) octo_first_node_step;
__typeof__(octo_node_look) octo_first_node_look;
__typeof__(octo_node_entry) octo_first_node_entry;
__typeof__(octo_node_digest) octo_first_node_digest;
__typeof__(octo_node_marks) octo_first_node_marks;
__typeof__(octo_node_check) octo_first_node_check;

static void host_says(struct octo_effects *effects, struct octo_effect effect)
{
    octo_assert(effects->count < effects->capacity);
    effects->items[effects->count++] = effect;
}

/* The term that the node leads; 0: none. */
static octo_term term_led(const struct octo_node *node)
{
    struct octo_node_view view;

    octo_first_node_look(node, &view);
    return view.role == OCTO_ROLE_LEADER ? view.term : 0;
}

static void first_step(struct octo_node *node, const struct octo_event *event,
                       struct octo_effects *effects)
{
    const octo_term led = term_led(node);
    const struct octo_machine *const present = effects->machine;
    struct octo_machine oldest = *present;

    /* That kernel knows no version in force, so its state machine must be the oldest version. */
    oldest.version = octo_machine_oldest(present);
    effects->machine = &oldest;
    octo_first_node_step(node, event, effects);
    effects->machine = present;
    if (led != 0 && term_led(node) != led)
        host_says(effects, (struct octo_effect){.kind = OCTO_EFFECT_ABANDONED, .abandoned = {led}});
    if (event->kind == OCTO_EVENT_SESSION)
        host_says(effects, (struct octo_effect){.kind = OCTO_EFFECT_SESSION,
                                                .session = {.token = event->session.token,
                                                            .status = OCTO_ERR_OLD_RELEASE,
                                                            .client = event->session.close}});
}

static const struct octo_release first_release = {
    .entry_last = OCTO_ENTRY_COMMAND,
    .bytes = octo_first_node_bytes,
    .init = octo_first_node_init,
    .step = first_step,
    .look = octo_first_node_look,
    .entry = octo_first_node_entry,
    .digest = octo_first_node_digest,
    .marks = octo_first_node_marks,
    .check = octo_first_node_check,
};

void upgrade_begin(struct octo_world *world)
{
    if (tuning_has(&world->options.tuning, OCTO_TUNE_RELEASE))
        replicas_of(world)->outdated = (2u << churn_voters(world)) - 2;
    world->clients->reads_off =
        replicas_of(world)->outdated != 0; /* The first release has no reads. */
}

const struct octo_release *upgrade_release(const struct octo_world *world, octo_node_id id)
{
    return (replicas_of(world)->outdated >> id & 1) != 0 ? &first_release : &octo_release_present;
}

bool upgrade_possible(const struct octo_world *world, uint32_t nodes)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (((nodes & replicas_of(world)->outdated) >> id & 1) != 0 && !world->hosts[id].formatted)
            return false;
    }
    return true;
}

void upgrade_nodes(struct octo_world *world, uint32_t nodes)
{
    replicas_of(world)->outdated &= ~nodes;
    world->clients->reads_off = replicas_of(world)->outdated != 0;
}

/* What the operator does about a process that has exited with status 1 or 2, which systemd does not
 * restart (docs/kernel/troubleshooting.md, "When a node halts"). Such an exit needs an injected
 * cause. */
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

#define START_NS   (50 * OCTO_MS)    /* The operator takes this long to start a node, */
#define INSTALL_NS (2 * OCTO_SECOND) /* and this long if it first has to change the program. */

/* Returns the harms that can make a node halt for a reason whose remedy is to replace it. A log
 * that has lost its truncation records may be too long for the node. */
static uint32_t causes_of(enum octo_err reason)
{
    const bool damage =
        reason == OCTO_ERR_VOTE_UNKNOWN || reason == OCTO_ERR_DAMAGED || reason == OCTO_ERR_FULL;

    return damage ? HARM_DATA_LOST : HARM_DISK_LOST;
}

/* Within the fault budget, only an impaired node loses data, and only to faults of its own disk. */
static bool loss_explained(const struct machine *machine, enum octo_err reason)
{
    struct octo_world *const world = machine->world;

    if (!operator_judges(world, OCTO_PROPERTY_LIVENESS)) {
        case_not_judged(world, CHECK_EXIT);
        return true;
    }
    return exempt(world, CHECK_EXIT, world->budget.impaired & 1u << machine->id, causes_of(reason),
                  machine->disk_since);
}

/* Every seed leaves the node down. In a plan that does not say so, its computer keeps rebooting. */
static bool stays_down(const struct machine *machine)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_STAYS_DOWN,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    uint64_t bits;

    return world_chance(machine->world, &key, 1000000, false, &bits);
}

/* These files judge the causes that have another remedy, and apply it:
 *
 *     a failed allocation or open   checks/contract.c   none; the cause has passed
 *     a corrupted state             checks/digests.c    `digest-check: alarm`
 *     a later or moved directory    host/directory.c    the right program; the original
 *     a lowered limit               host/varied.c       the earlier settings
 *     an older release              rollout.c           the next release
 *     a forgotten --joins           stray.c             `init --joins`, and a start of its own
 */
octo_time_ns operator_exit_handle(struct octo_world *world, octo_node_id id)
{
    struct machine *const machine = machine_of(world, id);
    const enum octo_err reason = machine->process.exit.exit.reason;

    if (machine->process.exit.exit.status == OCTO_EXIT_NOT_STARTED ||
        directory_explains_exit(machine) || digests_exited(machine) ||
        varied_settings_explain_exit(machine))
        return START_NS;
    if (reason == OCTO_ERR_OLD_MACHINE && replicas_of(world)->rollout.on)
        return INSTALL_NS;
    if (operator_expects_halt(world, id, reason))
        return OCTO_NEVER;
    if (!loss_explained(machine, reason)) {
        BREACH(machine, LIVENESS,
               ABOUT_DISK SAY_NODE " exits for good, although no fault has destroyed its data: %s",
               id, octo_err_text(reason));
        return OCTO_NEVER;
    }
    return stays_down(machine) ? OCTO_NEVER : INSTALL_NS;
}

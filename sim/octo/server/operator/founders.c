/* The operator wants two more members. It lists them as founders beside a member, initializes them
 * without --joins, and starts them before `members add`. They are a majority of their own list, but
 * must not begin a second cluster while that member refuses them (host/rollback.h). */
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/state.h"

static constexpr uint32_t WINDOW_PPM = 150000;
static constexpr uint32_t FOUNDERS = 3;

/* Returns the spare machines whose address no other machine has. */
static uint32_t spares_apart(struct octo_world *world)
{
    uint32_t spares = machines_spare(world);

    for (octo_node_id a = 1; a <= world->options.node_count; a++) {
        for (octo_node_id b = 1; b <= world->options.node_count; b++) {
            if (world->hosts[a].up ||
                (a != b && newcomer_of(world, a).address_of == newcomer_of(world, b).address_of))
                spares &= ~(1u << a);
        }
    }
    return spares;
}

static void founder_start(struct octo_world *world, const octo_node_id machines[FOUNDERS],
                          octo_node_id id)
{
    const octo_node_id machine = machines[id - 1];
    struct machine_settings *settings = cluster_settings(world, machine);

    for (octo_node_id other = 1; other <= FOUNDERS; other++) {
        const struct newcomer about = newcomer_of(world, machines[other - 1]);
        settings->nodes[other - 1] = cluster_node(world, other, about.address_of, about.key_of);
    }
    settings->options.node_id = id;
    settings->options.node_count = settings->founders = FOUNDERS;
    settings->options.joins = false;
    rollback_found(world, machine, machines[0]);
    text_request(world, machine, "operator", "starts the node as a founder beside n%u",
                 machines[0]);
    cluster_start(world, machine);
}

void founders_decide(struct octo_world *world, uint64_t window)
{
    struct operator_state *state = operator_of(world);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_FOUNDERS, .identity = {window}};
    uint64_t bits;

    /* The false founders have the IDs of members, which would not refuse their disks. */
    if (world->swarm.on[OCTO_FAULT_DISK_SWAP])
        return;
    if (!world->swarm.on[OCTO_FAULT_OPERATOR_MISTAKE] || !churn_usual(&world->options) ||
        world->permanent.drawn || replicas_of(world)->rollout.on || state->founded_again ||
        host_count(spares_apart(world)) < 2 || !world_chance(world, &key, WINDOW_PPM, false, &bits))
        return;
    const octo_node_id first = machines_pick(spares_apart(world), operator_bits(bits, 0));
    const octo_node_id machines[FOUNDERS] = {
        machines_pick(machines_members(world), operator_bits(bits, 1)), first,
        machines_pick(spares_apart(world) & ~(1u << first), operator_bits(bits, 2))};

    state->founded_again = true;
    state->procedure = (struct procedure){.kind = OCTO_FAULT_OPERATOR_MISTAKE,
                                          .window = window,
                                          .bits = bits,
                                          .steps = {{STEP_AWAIT_REFUSAL, machines[1]},
                                                    {STEP_KILL, machines[1]},
                                                    {STEP_KILL, machines[2]},
                                                    {STEP_UNFOUND, machines[1]},
                                                    {STEP_UNFOUND, machines[2]}},
                                          .step_count = 5};
    procedure_start(world, &state->procedure);
    for (uint32_t i = 1; i < FOUNDERS; i++) { /* No member has ever had the new keys. */
        struct machine_settings *settings = cluster_settings(world, machines[i]);
        state->spare_settings[i - 1] = *settings;
        settings->key_of = newcomer_absent(world).key_of;
    }
    for (octo_node_id id = 2; id <= FOUNDERS; id++)
        founder_start(world, machines, id);
}

void founder_undo(struct octo_world *world, octo_node_id machine)
{
    struct machine_settings *settings = cluster_settings(world, machine);

    text_request(world, machine, "operator", "makes the machine spare again");
    *settings = operator_of(world)->spare_settings[settings->options.node_id - 2];
    backups_erase(world, machine);
    replica_replace(world, machine, 0);
}

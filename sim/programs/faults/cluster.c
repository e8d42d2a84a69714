/* This tells the world the roles, draws how often an operator acts, and counts what it does. */
#include "sim/programs/faults/faults.h"

#define ACTION_PPM   750000u /* This share of the seeds has a given action. */
#define SURVIVED_PPM 500000u
#define RATE_LEAST   200000u
#define RATE_MOST    900000u

void cluster_create(struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct programs_cluster *const cluster = &programs->cluster;
    struct octo_roles *const roles = &world->roles;

    roles->count = 0;
    for (octo_node_id id = 1; cluster->role_count > 0 && id <= world->options.node_count; id++) {
        const uint32_t peers = programs_peers(&world->options, id);
        if (nodes_nth(peers, 0) == id)
            roles->nodes[roles->count++] = (uint16_t)peers;
    }
    roles->spared = (uint16_t)programs_spared(&world->options);
    roles->off = programs->makes_images ? 0 : (uint16_t)programs_spares(&world->options);
    for (enum target_family family = 0; family < TARGET_FAMILIES; family++) {
        const struct programs_computers *const named = &cluster->targets[family];
        roles->listed[family] = named->nodes != 0 || named->clients != 0;
        roles->clients[family] = (uint8_t)__builtin_popcountll(named->clients);
        roles->barred[family] =
            (uint16_t)(roles->spared | (roles->listed[family] ? ~named->nodes & ~1u : 0));
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        world->hosts[id].held = node_of(world, id)->joins = (roles->off >> id & 1) != 0;
}

/* ---- The swarm configuration ----------------------------------------------------------------- */

/* `share` is that of the seeds which have it, if the scenario leaves that to them. */
static uint32_t rate_draw(const struct octo_world *world, const struct programs_request *request,
                          uint32_t share, uint64_t bits)
{
    const enum octo_sim_faults mix = world->options.faults;
    const bool drawn = request->kind == OCTO_SIM_KIND_DRAWN && share != 0 &&
                       mix != OCTO_SIM_FAULTS_NONE &&
                       (mix == OCTO_SIM_FAULTS_ALL || octo_strikes(bits, share));

    if (!drawn && request->kind != OCTO_SIM_KIND_ON)
        return 0;
    return request->ppm != 0
               ? request->ppm
               : RATE_LEAST + (uint32_t)octo_range(octo_mix(bits), RATE_MOST - RATE_LEAST);
}

void cluster_draw(struct octo_world *world)
{
    static const enum octo_fault likes[PROGRAMS_UPGRADE] = {OCTO_FAULT_KILL, OCTO_FAULT_PAUSE,
                                                            OCTO_FAULT_PARTITION_CLIENTS};
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    struct cluster_run *const own = run_of(world)->cluster;

    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++) {
        struct programs_request request = cluster->faults[fault];
        if (request.ppm == 0 &&
            (fault == PROGRAMS_CLIENT_CRASH || fault == PROGRAMS_CLIENT_PARTITION))
            tune_small(tuning,
                       fault == PROGRAMS_CLIENT_CRASH ? OCTO_TUNE_CRASH_RATE
                                                      : OCTO_TUNE_PARTITION_RATE,
                       &request.ppm);
        const bool network = fault >= PROGRAMS_FIRST_NETWORK_FAULT;
        own->ppm[fault] = rate_draw(world, &request, request.survived ? SURVIVED_PPM : 0,
                                    swarm_bits(world, ITEM_FAULT, fault + network));
        if (fault < PROGRAMS_UPGRADE && own->ppm[fault] != 0)
            world->swarm.kinds_of_clients |= 1ull << likes[fault];
    }
    if (own->ppm[PROGRAMS_UPGRADE] == 0 &&
        cluster->faults[PROGRAMS_ROLLBACK].kind == OCTO_SIM_KIND_ON)
        own->ppm[PROGRAMS_UPGRADE] = own->ppm[PROGRAMS_ROLLBACK];
    for (uint32_t i = 0; i < cluster->action_count; i++)
        own->actions[i].ppm = rate_draw(world, &cluster->actions[i].request, ACTION_PPM,
                                        swarm_bits(world, ITEM_ACTION, i));
    world->swarm.on[OCTO_FAULT_CLIENT_CRASH] = own->ppm[PROGRAMS_CLIENT_CRASH] != 0;
    /* The world wipes no disk of fewer than three nodes, but a scenario may state that budget. */
    const struct programs_request wipes = {.kind = tuning->kinds[OCTO_FAULT_DISK_WIPE]};
    world->swarm.on[OCTO_FAULT_DISK_WIPE] =
        rate_draw(world, &wipes,
                  programs_survive(&world->options, OCTO_FAULT_DISK_WIPE) ? SURVIVED_PPM : 0,
                  swarm_bits(world, ITEM_FAULT, PROGRAMS_FIRST_NETWORK_FAULT)) != 0;
}

uint32_t cluster_windows(const struct octo_world *world)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    uint32_t actions = 0, clients = 0, releases = 0, network = 0;

    for (uint32_t i = 0; i < cluster->action_count; i++)
        actions += cluster->actions[i].request.kind == OCTO_SIM_KIND_ON;
    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++)
        *(fault < PROGRAMS_UPGRADE               ? &clients
          : fault < PROGRAMS_FIRST_NETWORK_FAULT ? &releases
                                                 : &network) +=
            cluster->faults[fault].kind == OCTO_SIM_KIND_ON;
    releases *= 2 * host_count(roles_in_service(world) & ~(uint32_t)world->roles.spared);
    return 2 * (uint32_t)octo_max_u64(octo_max_u64(actions, clients),
                                      octo_max_u64(releases, 2 * network));
}

/* ---- What has happened ----------------------------------------------------------------------- */

void cluster_count(struct octo_world *world, enum programs_fault fault)
{
    run_of(world)->cluster->counts[fault]++;
    if (fault != PROGRAMS_CLIENT_CRASH) /* The world counts that kind. */
        probe_count(run_of(world), programs_fault_text(fault));
}

void cluster_result(const struct octo_world *world, struct octo_sim_result *result)
{
    const struct cluster_run *const own = run_of(world)->cluster;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        result->faults[fault] = world->faults[fault] - own->taken[fault];
    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++) {
        const struct fault_row *const row = &fault_rows[programs_fault_kind(fault)];
        result->faults[row->counter] += row->is_own ? own->counts[fault] : 0;
    }
}

bool cluster_busy(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    bool busy = actions_run(world) || run->cluster->rolling != 0 ||
                (run->cluster->to_upgrade | run->cluster->to_roll_back) != 0;

    for (uint32_t i = 0; i < run->client_count; i++)
        busy |= client_is_harmed(world, i);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        busy |= node_is_restarting(world, id);
    return busy;
}

void cluster_look(struct octo_world *world)
{
    if (cluster_busy(world))
        run_of(world)->cluster->busy_at = world->now;
    actions_look(world);
    release_look(world);
}

bool nodes_are_back(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->hosts[id].held ? world->hosts[id].up : !node_works(world, id))
            return false;
    }
    return !cluster_busy(world);
}

octo_time_ns healed_at(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    return octo_max_u64(octo_max_u64(world->quiet_since, run->judgement->rescued_at),
                        octo_max_u64(host_late(world), run->cluster->busy_at));
}

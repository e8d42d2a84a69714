/* This tells the world the roles, draws how often an operator acts, and passes the world's
 * decisions and steps on to the files that perform them. */
#include "sim/programs/state.h"

#define ACTION_PPM   750000u /* This share of the seeds has a given action. */
#define SURVIVED_PPM 500000u
#define RATE_LEAST   200000u
#define RATE_MOST    900000u
#define RESTART_NS   (100 * OCTO_MS)

enum { ITEM_FAULT = 245, ITEM_ACTION }; /* details of DRAWING decisions */

void cluster_create(struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct programs_cluster *const cluster = &programs->cluster;
    struct octo_roles *const roles = &world->roles;

    roles->count = cluster->role_count;
    for (uint32_t i = 0; i < roles->count; i++)
        roles->nodes[i] = (uint16_t)cluster->roles[i].nodes;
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
        world->hosts[id].held = run_of(world)->computers[id].joins = (roles->off >> id & 1) != 0;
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
    struct cluster_run *const own = &run_of(world)->cluster;

    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++) {
        struct programs_request request = cluster->faults[fault];
        if (request.ppm == 0 &&
            (fault == PROGRAMS_CLIENT_CRASH || fault == PROGRAMS_CLIENT_PARTITION))
            tune_small(tuning,
                       fault == PROGRAMS_CLIENT_CRASH ? OCTO_TUNE_CRASH_RATE
                                                      : OCTO_TUNE_PARTITION_RATE,
                       &request.ppm);
        own->ppm[fault] = rate_draw(world, &request, request.survived ? SURVIVED_PPM : 0,
                                    swarm_bits(world, ITEM_FAULT, fault));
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
                  swarm_bits(world, ITEM_FAULT, PROGRAMS_FAULT_COUNT)) != 0;
}

uint32_t cluster_windows(const struct octo_world *world)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    uint32_t actions = 0, clients = 0, releases = 0;

    for (uint32_t i = 0; i < cluster->action_count; i++)
        actions += cluster->actions[i].request.kind == OCTO_SIM_KIND_ON;
    for (enum programs_fault fault = 0; fault < PROGRAMS_FAULT_COUNT; fault++)
        *(fault < PROGRAMS_UPGRADE ? &clients : &releases) +=
            cluster->faults[fault].kind == OCTO_SIM_KIND_ON;
    releases *= 2 * host_count(roles_in_service(world) & ~(uint32_t)world->roles.spared);
    return 2 * (uint32_t)octo_max_u64(octo_max_u64(actions, clients), releases);
}

/* ---- What has happened ----------------------------------------------------------------------- */

void cluster_count(struct octo_world *world, enum programs_fault fault)
{
    run_of(world)->cluster.counts[fault]++;
    if (fault != PROGRAMS_CLIENT_CRASH) /* The world counts that kind. */
        probe_count(run_of(world), programs_fault_text(fault));
}

bool cluster_missed(const struct octo_world *world, enum programs_fault fault)
{
    const struct programs_run *const run = run_of(world);

    return run->programs->cluster.faults[fault].kind == OCTO_SIM_KIND_ON && !plan_calm(world) &&
           run->cluster.counts[fault] < (fault == PROGRAMS_CLIENT_CRASH
                                             ? world_required(world, OCTO_FAULT_CLIENT_CRASH)
                                             : 1);
}

void cluster_result(const struct octo_world *world, struct octo_sim_result *result)
{
    const struct cluster_run *const own = &run_of(world)->cluster;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        result->faults[fault] = world->faults[fault] - own->taken[fault];
    result->faults[OCTO_FAULT_PAUSE] += own->counts[PROGRAMS_CLIENT_PAUSE];
    result->faults[OCTO_FAULT_PARTITION_CLIENTS] += own->counts[PROGRAMS_CLIENT_PARTITION];
    result->faults[OCTO_FAULT_OPERATOR_RESTART] +=
        own->counts[PROGRAMS_UPGRADE] + own->counts[PROGRAMS_ROLLBACK];
}

bool cluster_busy(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    bool busy = actions_run(world) || run->cluster.rolling != 0 ||
                (run->cluster.waiting[0] | run->cluster.waiting[1]) != 0;

    for (uint32_t i = 0; i < run->clients; i++)
        busy |= client_is_harmed(world, i);
    return busy;
}

void cluster_look(struct octo_world *world)
{
    if (cluster_busy(world))
        run_of(world)->cluster.busy_at = world->now;
    actions_look(world);
    release_look(world);
}

/* ---- The world's calls ----------------------------------------------------------------------- */

static bool draws(const struct octo_world *world, enum octo_decision family)
{
    const struct cluster_run *const own = &run_of(world)->cluster;
    uint32_t ppm = 0;

    if (family == OCTO_DECIDE_RELEASE)
        return own->ppm[PROGRAMS_UPGRADE] != 0;
    if (family == OCTO_DECIDE_CLIENT_FAULT)
        return world->swarm.kinds_of_clients != 0;
    for (uint32_t i = 0; i < PROGRAMS_ACTIONS_MAX; i++)
        ppm |= own->actions[i].ppm;
    return ppm != 0;
}

/* Nobody operates a cluster that does not serve yet. */
static void draw(struct octo_world *world, enum octo_decision family, uint64_t bits)
{
    if (run_of(world)->phase == PHASE_WORK)
        (family == OCTO_DECIDE_ACTION    ? action_draw
         : family == OCTO_DECIDE_RELEASE ? release_draw
         : family == OCTO_DECIDE_DAMAGE  ? erase_draw
                                         : client_fault_draw)(world, bits);
}

static void inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const uint8_t family = line->key.purpose;

    if (run_of(world)->phase == PHASE_WORK)
        (family == OCTO_DECIDE_ACTION    ? action_inject
         : family == OCTO_DECIDE_RELEASE ? release_inject
         : family == OCTO_DECIDE_DAMAGE  ? erase_inject
                                         : client_fault_inject)(world, line);
}

static bool step_possible(struct octo_world *world, uint32_t number, uint32_t whom)
{
    const uint8_t action = world->options.tuning.steps[number].action;

    if (action == OCTO_SIM_DAMAGE)
        return damage_step_possible(world, number, whom);
    return action == OCTO_SIM_RUN ? action_step_target(world, number, whom) != 0
                                  : action != OCTO_SIM_ERASE_LOG || erase_allowed(world, whom);
}

static bool step_begin(struct octo_world *world, uint32_t number, uint32_t whom)
{
    const struct octo_sim_step *const step = &world->options.tuning.steps[number];
    const uint8_t action = step->action;

    client_faults_step(world, number);
    if (action == OCTO_SIM_RUN)
        action_begin(world, run_of(world)->programs->cluster.steps[number].action,
                     action_step_target(world, number, whom));
    else if (action == OCTO_SIM_UPGRADE || action == OCTO_SIM_ROLL_BACK)
        release_step(world, whom, action == OCTO_SIM_UPGRADE);
    for (octo_node_id id = 1; id <= world->options.node_count && !world->over; id++) {
        if ((whom >> id & 1) == 0)
            continue;
        if (action == OCTO_SIM_START && (step->whom & OCTO_SIM_NODE(id)) != 0) {
            spare_start(world, id);
        } else if (action == OCTO_SIM_ERASE_LOG && !world->hosts[id].held) {
            node_erase(world, id, RESTART_NS);
        } else if (action == OCTO_SIM_DAMAGE) {
            damage_step(world, number, id);
        } else if (action == OCTO_SIM_TERMINATE && world->hosts[id].up) {
            record_fault(world, OCTO_FAULT_TERMINATE, id, 0, world->hosts[id].incarnation);
            node_terminate(world, id, 1);
        }
    }
    return action == OCTO_SIM_UPGRADE || action == OCTO_SIM_ERASE_LOG;
}

static void step_end(struct octo_world *world, uint32_t number)
{
    run_of(world)->cluster.steps[number] = (struct programs_step){.clients = 0};
    client_faults_look(world);
}

const struct octo_engine_cluster programs_cluster_table = {.draws = draws,
                                                           .draw = draw,
                                                           .hit_client = client_fault_hit,
                                                           .inject = inject,
                                                           .step_possible = step_possible,
                                                           .step_begin = step_begin,
                                                           .step_end = step_end,
                                                           .heal = client_faults_heal,
                                                           .window = aims_window,
                                                           .aimed = aims_inject};

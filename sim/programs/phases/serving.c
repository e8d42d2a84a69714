/* With `workload`, `ready` or an ordered start, the times of a scenario count from when the cluster
 * serves. This waits for the services, then for `setup-cluster`, and then for `ready` or a first
 * operation. Then it moves the faults and the steps there. */
#include "sim/programs/phases/phases.h"

#include <inttypes.h>

#define FAR_NS         (OCTO_NEVER / 4)    /* Sums of such times do not overflow. */
#define START_NS       (120 * OCTO_SECOND) /* The cluster has this long, or `recovery`. */
#define EARLY_NS       (10 * OCTO_SECOND)  /* Faults before it serves last at most this long. */
#define EARLY_PPM      250000u
#define READY_PAUSE_NS (100 * OCTO_MS)

enum { ITEM_EARLY = 220 }; /* the detail of a DRAWING decision */

static void faults_between(struct octo_world *world, octo_time_ns from, octo_time_ns to)
{
    world->swarm.faults_from_ns = from;
    world->swarm.faults_to_ns = to;
    world_faults_update(world);
}

/* The scenario has `ready: antithesis_setup`, which is no command. */
static bool awaits_setup(const struct programs_run *run)
{
    const char *const ready = run->programs->texts[PROGRAMS_READY];

    return ready != NULL && strcmp(ready, PROGRAMS_SDK_SETUP) == 0;
}

bool serving_awaited(const struct octo_world *world)
{
    return kind_of_run(world)->drives_clients ||
           run_of(world)->programs->texts[PROGRAMS_READY] != NULL || supervisor_orders(world);
}

static bool early_faults_drawn(struct octo_world *world)
{
    const uint64_t start = programs_value(world, PROGRAMS_START);

    return start == PROGRAMS_START_OWN ? swarm_chance(world, ITEM_EARLY, EARLY_PPM)
                                       : start == PROGRAMS_START_FAULTY;
}

/* With `disk-errors`, most seeds have none. */
static bool disks_may_fail(const struct octo_world *world)
{
    bool fail = !run_of(world)->programs->disk_errors || world->options.tuning.step_count > 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        fail |= programs_kind_is_error(kind) && world->swarm.on[kind];
    return fail && programs_disks_fail(&world->options);
}

/* A program need not start on a disk that has errors, so those runs have no early faults. */
void serving_configure(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct octo_swarm *const swarm = &world->swarm;

    run->phases->faults_from_ns = swarm->faults_from_ns;
    run->phases->faults_to_ns = swarm->faults_to_ns;
    if (!serving_awaited(world))
        return;
    if (world->options.faults != OCTO_SIM_FAULTS_NONE && !world->is_reference &&
        !disks_may_fail(world) && !tuning_has(&world->options.tuning, OCTO_TUNE_FAULTS_FROM) &&
        !awaits_setup(run) && !programs_start_is_calm(run->programs) && early_faults_drawn(world))
        run->phases->early_ns = octo_min_u64(EARLY_NS, swarm->faults_to_ns);
    /* A window has to begin among the faults, wherever they come to lie. */
    swarm->window_ns = octo_min_u64(swarm->window_ns, swarm->faults_to_ns - swarm->faults_from_ns);
    swarm->origin_ns = OCTO_NEVER;
    swarm->faults_from_ns = swarm->faults_to_ns = swarm->faults_end_ns = FAR_NS;
}

/* Says whether only `ready` or a first operation is still awaited. */
static bool serving_is_prepared(const struct octo_world *world)
{
    return run_of(world)->cluster->services_up &&
           (run_of(world)->phases->cluster_set_up || !has(world, PROGRAMS_SETUP_CLUSTER));
}

/* Begins what follows the services or `setup-cluster`. */
static void stage_begin(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    run->phases->awaited_since = octo_max_u64(run->phases->awaited_since, world->now);
    if (!serving_is_prepared(world)) {
        command_start(world, FIRST_CLIENT, PROGRAMS_SETUP_CLUSTER);
    } else if (awaits_setup(run)) {
        if (!run->kind->drives_clients) /* Often it is a client that finds the system ready. */
            KIND_CALL(clients_start, world);
    } else if (has(world, PROGRAMS_READY)) {
        command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    } else if (kind_of_run(world)->drives_clients) {
        KIND_CALL(wake, world);
    } else {
        serving_begin(world);
        KIND_CALL(clients_start, world);
    }
}

void serving_await(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    phase_begin(world, PHASE_STARTING);
    run->phases->awaited_since = world->now + run->phases->early_ns;
    faults_between(world, run->phases->early_ns != 0 ? world->now : FAR_NS,
                   run->phases->early_ns != 0 ? world->now + run->phases->early_ns : FAR_NS);
    supervisor_begin(world);
    if (run->cluster->services_up)
        stage_begin(world);
}

void serving_begin(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    octo_assert(run->phase == PHASE_STARTING);
    text_request(world, 0, "serves", "the cluster serves");
    /* Few entry points sync what their first start has written. */
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (service_of(world, id)->container && node_is_set_up(world, id) &&
            node_of(world, id)->computer == COMPUTER_ON)
            linux_sync(run->model, id);
    }
    phase_begin(world, PHASE_WORK);
    world->swarm.origin_ns = world->now;
    world->swarm.faults_end_ns = world->now + run->time_ns;
    faults_between(world, world->now + run->phases->faults_from_ns,
                   world->now + run->phases->faults_to_ns);
    steps_begin(world);
    event_tell(world, &(struct node_event){.kind = EVENT_SERVING,
                                           .node = run->leader != 0 ? run->leader : 1});
}

/* A fault may leave `ready` waiting for long or for ever, as on a half-open connection. That says
 * nothing about the cluster. Partitions and pauses can outlast the time in which faults begin. */
static bool ready_began_in_faults(const struct programs_run *run)
{
    return run->phases->early_ns != 0 && run->computers[FIRST_CLIENT].started <
                                             run->phase_since + run->phases->early_ns + EARLY_NS;
}

void serving_ready_exited(struct octo_world *world, const struct linux_exit *exit)
{
    struct programs_run *const run = run_of(world);
    char why[COMPLAINT_BYTES];

    run->phases->ready = exit->status == 0;
    if (run->phases->ready)
        return;
    if (ready_began_in_faults(run))
        run->phases->awaited_since = octo_max_u64(run->phases->awaited_since, world->now);
    exit_describe(world, exit,
                  serving_is_prepared(world) ? "the command 'ready'"
                                             : "the command 'setup-cluster'",
                  why, sizeof why);
    service_failed(world, exit->computer, why);
}

void serving_ready_ended(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    if (!run->phases->ready || run->phase != PHASE_STARTING)
        return;
    if (serving_is_prepared(world)) {
        serving_begin(world);
        KIND_CALL(clients_start, world);
    } else {
        run->phases->cluster_set_up = true;
        run->phases->ready = false;
        stage_begin(world);
    }
}

static const char *stage_text(const struct octo_world *world)
{
    if (!serving_is_prepared(world))
        return "the command 'setup-cluster' has not passed";
    if (awaits_setup(run_of(world)))
        return "no program has written " PROGRAMS_SDK_SETUP;
    return has(world, PROGRAMS_READY) ? "the command 'ready' has not passed"
                                      : "no operation has succeeded";
}

static void serving_fail(struct octo_world *world)
{
    const uint64_t seconds = (world->now - run_of(world)->phase_since) / (uint64_t)OCTO_SECOND;
    char why[OCTO_WHY_BYTES] = "the cluster does not serve; ", complaint[COMPLAINT_BYTES];
    const size_t used = strlen(why);

    if (run_of(world)->cluster->services_up)
        (void)snprintf(why + used, sizeof why - used, "%s within %" PRIu64 " s", stage_text(world),
                       seconds);
    else
        supervisor_explain(world, why + used, sizeof why - used);
    if (serving_is_prepared(world) &&
        programs_errexit(run_of(world)->programs, run_of(world)->programs->texts[PROGRAMS_READY]))
        demand_note(world, DEMAND_ERREXIT);
    if (liveness_is_on(world))
        commands_stalled(world, why);
    else
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "%s%s", why,
                    service_complaint(world, complaint));
}

/* A command runs less and less often while a cluster takes long to start. */
void serving_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const bool prepared = serving_is_prepared(world);
    const bool asks = !prepared || (has(world, PROGRAMS_READY) && !awaits_setup(run));
    const octo_time_ns lasted = world->now - run->phase_since;
    const octo_time_ns limit = octo_max_u64(START_NS, programs_value(world, PROGRAMS_RECOVERY));
    const bool overdue = world->now >= run->phases->awaited_since + limit;

    if (run->judgement->sdk.set_up && !asks) {
        serving_begin(world);
        KIND_CALL(wake, world);
    } else if (overdue && asks && linux_runs(run->model, FIRST_CLIENT) &&
               ready_began_in_faults(run)) {
        run->phases->awaited_since = world->now;
        linux_kill(run->model, FIRST_CLIENT);
        command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    } else if (overdue || (!run->cluster->services_up && supervisor_gives_up(world))) {
        serving_fail(world);
    } else if (!run->cluster->services_up) {
        if (supervisor_look(world))
            run->phases->awaited_since = world->now;
        if (run->cluster->services_up)
            stage_begin(world);
    } else if (asks && !linux_runs(run->model, FIRST_CLIENT) && !run->phases->ready &&
               world->now >= run->computers[FIRST_CLIENT].started + READY_PAUSE_NS + lasted / 8) {
        command_start(world, FIRST_CLIENT, prepared ? PROGRAMS_READY : PROGRAMS_SETUP_CLUSTER);
    }
}

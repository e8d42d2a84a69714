/* With `workload` or `ready`, the times of a scenario count from when the cluster serves. This
 * waits for that, and then moves the faults and the steps there. */
#include "sim/programs/state.h"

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
    return generates(world) || run_of(world)->programs->texts[PROGRAMS_READY] != NULL;
}

static bool early_faults_drawn(struct octo_world *world)
{
    const uint64_t start = programs_value(world, PROGRAMS_START);

    return start == PROGRAMS_START_OWN ? swarm_chance(world, ITEM_EARLY, EARLY_PPM)
                                       : start == PROGRAMS_START_FAULTY;
}

/* A program need not start on a disk that has errors, so those runs have no early faults. */
void serving_configure(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct octo_swarm *const swarm = &world->swarm;

    run->faults_from_ns = swarm->faults_from_ns;
    run->faults_to_ns = swarm->faults_to_ns;
    if (!serving_awaited(world))
        return;
    if (world->options.faults != OCTO_SIM_FAULTS_NONE && !programs_disks_fail(&world->options) &&
        !tuning_has(&world->options.tuning, OCTO_TUNE_FAULTS_FROM) && !awaits_setup(run) &&
        early_faults_drawn(world))
        run->early_ns = octo_min_u64(EARLY_NS, swarm->faults_to_ns);
    /* A window has to begin among the faults, wherever they come to lie. */
    swarm->window_ns = octo_min_u64(swarm->window_ns, swarm->faults_to_ns - swarm->faults_from_ns);
    swarm->origin_ns = OCTO_NEVER;
    swarm->faults_from_ns = swarm->faults_to_ns = swarm->faults_end_ns = FAR_NS;
}

void serving_await(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    phase_begin(world, PHASE_STARTING);
    run->awaited_since = world->now + run->early_ns;
    faults_between(world, run->early_ns != 0 ? world->now : FAR_NS,
                   run->early_ns != 0 ? world->now + run->early_ns : FAR_NS);
    if (run->programs->texts[PROGRAMS_READY] == NULL)
        driver_wake(world);
    else if (!awaits_setup(run))
        command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    else if (!generates(world)) /* Often it is a client that finds the system ready. */
        clients_start(world);
}

void serving_begin(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    octo_assert(run->phase == PHASE_STARTING);
    text_request(world, 0, "serves", "the cluster serves");
    phase_begin(world, PHASE_WORK);
    world->swarm.origin_ns = world->now;
    world->swarm.faults_end_ns = world->now + run->time_ns;
    faults_between(world, world->now + run->faults_from_ns, world->now + run->faults_to_ns);
    steps_begin(world);
}

/* A fault may leave `ready` waiting for long or for ever, as on a half-open connection. That says
 * nothing about the cluster. Partitions and pauses can outlast the time in which faults begin. */
static bool ready_began_in_faults(const struct programs_run *run)
{
    return run->early_ns != 0 &&
           run->computers[FIRST_CLIENT].started < run->phase_since + run->early_ns + EARLY_NS;
}

void serving_ready_exited(struct octo_world *world, const struct linux_exit *exit)
{
    struct programs_run *const run = run_of(world);
    char why[COMPLAINT_BYTES];

    run->ready = exit->status == 0;
    if (run->ready)
        return;
    if (ready_began_in_faults(run))
        run->awaited_since = octo_max_u64(run->awaited_since, world->now);
    exit_describe(world, exit, "the command 'ready'", why, sizeof why);
    service_failed(world, exit->computer, why);
}

/* `ready` runs less and less often while a cluster takes long to start. */
void serving_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const bool asks = run->programs->texts[PROGRAMS_READY] != NULL && !awaits_setup(run);
    const octo_time_ns lasted = world->now - run->phase_since;
    const octo_time_ns limit = octo_max_u64(START_NS, programs_value(world, PROGRAMS_RECOVERY));
    const bool overdue = world->now >= run->awaited_since + limit;
    char why[OCTO_WHY_BYTES], complaint[COMPLAINT_BYTES];

    if (run->sdk.set_up && !asks) {
        serving_begin(world);
        if (generates(world))
            driver_wake(world);
    } else if (overdue && asks && linux_runs(run->model, FIRST_CLIENT) &&
               ready_began_in_faults(run)) {
        run->awaited_since = world->now;
        linux_kill(run->model, FIRST_CLIENT);
        command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    } else if (overdue) {
        (void)snprintf(why, sizeof why, "the cluster does not serve; %s within %" PRIu64 " s",
                       asks                ? "the command 'ready' has not passed"
                       : awaits_setup(run) ? "no program has written " PROGRAMS_SDK_SETUP
                                           : "no operation has succeeded",
                       lasted / (uint64_t)OCTO_SECOND);
        if (liveness_is_on(world))
            commands_stalled(world, why);
        else
            world_break(world, OCTO_PROPERTY_NON_VACUOUS, "%s%s", why,
                        service_complaint(world, complaint));
    } else if (asks && !linux_runs(run->model, FIRST_CLIENT) && !run->ready &&
               world->now >= run->computers[FIRST_CLIENT].started + READY_PAUSE_NS + lasted / 8) {
        command_start(world, FIRST_CLIENT, PROGRAMS_READY);
    }
}

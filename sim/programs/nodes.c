/* This starts and stops the commands of the nodes, and judges how their processes end. */
#include "sim/engine/registry.h"
#include "sim/programs/state.h"
#include "sim/world/vacuous.h"

#include <signal.h>
#include <sys/wait.h>

#define NODE_STOP_NS (10 * OCTO_SECOND) /* from SIGTERM to SIGKILL */
#define RESTART_NS   (500 * OCTO_MS)    /* after an exit that is due to a disk error */

static const char *setup_name(const struct octo_world *world)
{
    return run_of(world)->programs->makes_images ? "the command 'setup-once'"
                                                 : "the command 'setup'";
}

/* ---- Starts and stops ------------------------------------------------------------------------ */

/* Returns false if the run has ended. */
static bool directory_prepare(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    if (run->phase == PHASE_SETUP)
        world->swarm.faults_from_ns = world->swarm.faults_to_ns;
    linux_wipe(run->model, id); /* A step may have interrupted an earlier attempt. */
    if (node_has(world, id, PROGRAMS_SETUP_ONCE) && !setup_load(world, id))
        return false;
    if (!node_has(world, id, PROGRAMS_SETUP)) {
        run->computers[id].set_up = true;
        linux_sync(run->model, id);
    }
    return true;
}

static void first_line_trace(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct programs_cluster *const cluster = &run->programs->cluster;
    struct text_line roles = {.size = 0};

    for (uint32_t i = 0; i < cluster->role_count; i++)
        text_add(&roles, "%s%s:%u", i == 0 ? " roles=" : ",", cluster->roles[i].name,
                 cluster->roles[i].count);
    text_request(world, 0, "programs", "nodes=%u clients=%u file-system=%s%s",
                 world->options.node_count, run->clients, run->file_system, roles.text);
}

void node_start(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[id];

    if (world->events++ == 0)
        first_line_trace(world);
    world->hosts[id].ready_seen = true;
    output_trace(world, id, "boot", "incarnation=%u", world->hosts[id].incarnation);
    if (computer_state->set_up)
        moment_restarted(world, id);
    const bool checks = node_has(world, id, PROGRAMS_CHECK_NODE) && computer_state->set_up;
    computer_state->set_up |= !node_has(world, id, PROGRAMS_SETUP) &&
                              !node_has(world, id, PROGRAMS_SETUP_ONCE) && !computer_state->joins;
    if (!computer_state->set_up && !directory_prepare(world, id))
        return;
    command_start(world, id,
                  !computer_state->set_up ? PROGRAMS_SETUP
                  : checks                ? PROGRAMS_CHECK_NODE
                                          : PROGRAMS_NODE);
    if (run->phase == PHASE_SETUP)
        work_begin_maybe(world);
}

void node_kill(struct octo_world *world, octo_node_id id)
{
    linux_kill(run_of(world)->model, id);
    actions_node_killed(world, id);
}

void node_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[id];

    computer_state->stop_by = 0;
    if (power_loss || computer_state->powerless) {
        linux_unplug(run->model, id);
        run->aims.nodes[id].power_lost_at = world->now;
    }
    node_kill(world, id);
    operations_holder_ended(world, id);
    if (power_loss || computer_state->powerless)
        linux_power_off(run->model, id);
    computer_state->powerless = false;
}

void node_power_fails(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    struct computer_state *const computer_state = &run_of(world)->computers[id];

    computer_state->powerless = true;
    computer_state->down_ns = down;
    world_at(world, world->now, ITEM_POWER, id, computer_state->incarnation);
}

void node_power_cut(struct octo_world *world, octo_node_id id)
{
    host_crash(world, id, true, OCTO_FAULT_CRASH_AT_IO);
    world_at(world, world->now + run_of(world)->computers[id].down_ns, OCTO_ITEM_START, id,
             world->hosts[id].incarnation);
}

void node_stopped(struct octo_world *world, octo_node_id id, const char *how)
{
    output_trace(world, id, "exit", "%s", how);
    host_end(world, id, false);
    world_at(world, world->now + (world->quiet ? 0 : run_of(world)->computers[id].down_ns),
             OCTO_ITEM_START, id, world->hosts[id].incarnation);
}

void node_terminate(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    const struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run_of(world)->computers[id];

    if (!world->hosts[id].up || computer_state->powerless)
        return;
    computer_state->down_ns = down;
    if (!computer_state->set_up || !linux_runs(run->model, id)) {
        node_stopped(world, id, "it has been stopped");
    } else if (computer_state->stop_by == 0) {
        computer_state->stop_by = world->now + NODE_STOP_NS;
        linux_signal(run->model, id, SIGTERM);
    }
}

bool node_works(const struct octo_world *world, octo_node_id id)
{
    const struct computer_state *const node = &run_of(world)->computers[id];

    return world->hosts[id].up && node->stop_by == 0 && node->command == PROGRAMS_NODE &&
           !host_is_paused(world, id);
}

static void terminate_maybe(struct octo_world *world, uint64_t tick)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_ENGINE, .detail = ENGINE_RESTART, .identity = {tick}};
    const bool due = vacuous_fault_due(world, OCTO_FAULT_TERMINATE);
    /* A plan does not hold this downtime, so it cannot be shortened as that of a crash is. */
    const uint32_t ppm = swarm->down_ns <= crash_down_limit(world, 0) ? swarm->terminate_ppm : 0;
    uint64_t bits;

    if (world_faults_off(world) || !world_chance(world, &key, ppm, due, &bits))
        return;
    const uint64_t target = octo_mix(bits + 1);
    const octo_node_id leader = host_leader(world);
    const uint32_t allowed = roles_allowed(world, TARGET_CRASH);
    const octo_node_id id = (allowed >> leader & 1) != 0 && octo_strikes(target, 500000)
                                ? leader
                                : nodes_pick(allowed, octo_mix(target));
    const struct computer_state *const computer_state = &run_of(world)->computers[id];
    if (!world->hosts[id].up || host_is_paused(world, id) || computer_state->stop_by != 0 ||
        !computer_state->set_up)
        return;
    record_fault(world, OCTO_FAULT_TERMINATE, id, 0, world->hosts[id].incarnation);
    node_terminate(world, id, crash_down(world, octo_mix(bits + 2)));
}

void nodes_look(struct octo_world *world, uint64_t tick)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const octo_time_ns stop_by = run_of(world)->computers[id].stop_by;
        if (stop_by != 0 && world->now >= stop_by)
            node_stopped(world, id, "it is killed, because it has not stopped after SIGTERM");
    }
    linux_clocks_look(run_of(world)->model);
    terminate_maybe(world, tick);
}

/* ---- The ends of processes ------------------------------------------------------------------- */

static bool is_crash(int status)
{
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    return signal == SIGSEGV || signal == SIGABRT || signal == SIGBUS || signal == SIGILL ||
           signal == SIGFPE || signal == SIGTRAP;
}

/* No program gives up by an invalid access or a division by zero. */
static bool is_excusable(const struct programs *programs, int status)
{
    const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    return (signal != SIGSEGV || programs->excuses_sigsegv) &&
           (signal != SIGFPE || programs->excuses_sigfpe);
}

/* A program may give up after an injected disk error, and `node` also on a rotten disk or after a
 * text of `excused-exits`. */
bool node_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const struct programs_run *const run = run_of(world);
    const struct computer_state *const computer_state = &run->computers[exit->computer];
    const bool failed = exit->first && exit->status != 0;
    const bool checks = computer_state->command == PROGRAMS_CHECK_NODE;
    const bool stops = computer_state->stop_by != 0 || (computer_state->leaving && !checks);
    const bool alone = works_alone(world, exit->computer);
    const bool erred = computer_state->gives_up ||
                       (computer_state->set_up && linux_disk_failed(run->model, exit->computer));
    const bool rotten = is_rotten(world, exit->computer) && !checks && !stops;
    const bool unexpected =
        is_crash(exit->status) || (!stops && (failed || (exit->last && !checks && !alone)));

    if ((erred || rotten) && is_excusable(run->programs, exit->status)) {
        if (unexpected)
            case_exempted(world, CHECK_EXIT);
        return erred ? failed || exit->last || (checks && exit->first) : unexpected;
    }
    if (exit->first || unexpected)
        case_judged(world, CHECK_EXIT);
    if (is_crash(exit->status))
        exit_break(world, exit, OCTO_PROPERTY_CRASH, exit->name);
    else if (stops && computer_state->set_up)
        return exit->last;
    else if (failed && !computer_state->set_up)
        exit_break(world, exit, OCTO_PROPERTY_CRASH, setup_name(world));
    else if (failed && checks)
        exit_break(world, exit, OCTO_PROPERTY_ALWAYS, "the command 'check-node'");
    else if (checks || !computer_state->set_up)
        return exit->first;
    else if (failed || (exit->last && !alone))
        exit_break(world, exit, OCTO_PROPERTY_CRASH, "the command 'node'");
    return false;
}

static void setup_ended(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    run->computers[id].set_up = true;
    if (run->programs->makes_images) {
        setup_save(world, id);
        return;
    }
    linux_sync(run->model, id);
    command_start(world, id, PROGRAMS_NODE);
    if (run->phase == PHASE_SETUP)
        work_begin_maybe(world);
}

/* What `setup` or a check has left running ends with it. */
void node_command_ended(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[id];

    if (!world->hosts[id].up || computer_state->powerless)
        return;
    node_kill(world, id);
    if (!computer_state->set_up) {
        setup_ended(world, id);
    } else if (computer_state->stop_by != 0) {
        node_stopped(world, id, "it has stopped in good order");
    } else if (computer_state->leaving && computer_state->command == PROGRAMS_NODE) {
        node_stopped(world, id, "it has ended, as an action takes it out of service");
        spare_stop(world, id);
    } else if (is_rotten(world, id) && world->quiet && computer_state->command == PROGRAMS_NODE) {
        output_trace(world, id, "exit", "it has ended on a rotten disk, and stays down");
    } else if (linux_disk_failed(run->model, id) || computer_state->command == PROGRAMS_NODE) {
        computer_state->down_ns = RESTART_NS;
        computer_state->late_exits += computer_state->gives_up && world->quiet;
        node_stopped(world, id,
                     computer_state->gives_up ? "it has given up"
                                              : "it has ended after a disk error");
    } else {
        output_trace(world, id, "exit", "the command 'check-node' passes");
        check_passed(world, PROGRAMS_CHECKED_NODE);
        computer_state->command = PROGRAMS_NODE;
        if (!run->last_check || has(world, PROGRAMS_CHECK))
            command_start(world, id, PROGRAMS_NODE);
    }
}

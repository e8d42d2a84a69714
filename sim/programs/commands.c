/* This starts and ends the commands of a scenario, and judges how their processes end. */
#include "sim/engine/registry.h"
#include "sim/faults/exempt.h"
#include "sim/programs/state.h"
#include "sim/workload/clients.h"
#include "sim/world/vacuous.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#define LOOK_NS        (100 * OCTO_MS)
#define NODE_STOP_NS   (10 * OCTO_SECOND) /* from SIGTERM to SIGKILL */
#define CLIENT_STOP_NS OCTO_SECOND
#define OBSERVED_NS    (2 * OCTO_SECOND) /* Clients go on for this long after the recovery. */
#define SETUP_NS       (600 * OCTO_SECOND)
#define RESTART_NS     (500 * OCTO_MS) /* after an exit that is due to a disk error */

void command_start(struct octo_world *world, uint32_t computer, enum programs_text command)
{
    struct programs_run *const run = run_of(world);

    run->computers[computer].incarnation++;
    run->computers[computer].last_line[0] = '\0';
    run->computers[computer].exception = (struct exception){.at = 0};
    run->computers[computer].operates |= command == PROGRAMS_CLIENT;
    run->computers[computer].command = command;
    run->computers[computer].started = world->now;
    const bool has_history = command == PROGRAMS_CHECK && programs_have_clients(run->programs);
    char *text;
    const int size = asprintf(&text, "%s%s",
                              command == PROGRAMS_CHECK_NODE ? "exec <" LINUX_OUTPUT "; "
                              : has_history ? "export OCTO_HISTORY=/tmp/" HISTORY_NAME "; "
                                            : "",
                              run->programs->texts[command]);
    octo_assert(size >= 0);
    if (has_history)
        operations_offer(world, computer);
    (command == PROGRAMS_INVOKE ? linux_start_piped : linux_start)(run->model, computer, text);
    free(text);
}

static bool has(const struct octo_world *world, enum programs_text command)
{
    return run_of(world)->programs->texts[command] != NULL;
}

static bool has_clients(const struct octo_world *world)
{
    return programs_have_clients(run_of(world)->programs);
}

/* The nodes do some work by themselves, and `check-node` judges it. */
static bool works_alone(const struct octo_world *world)
{
    return has(world, PROGRAMS_CHECK_NODE) && !has_clients(world);
}

/* A sector of the node's disk has rotted or become unreadable. */
static bool is_rotten(const struct octo_world *world, octo_node_id id)
{
    return harmed(world, 1u << id, HARM_DAMAGE, 0);
}

static const char *setup_name(const struct octo_world *world)
{
    return run_of(world)->programs->makes_images ? "the command 'setup-once'"
                                                 : "the command 'setup'";
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

void clients_start(struct octo_world *world)
{
    for (uint32_t i = 0; i < run_of(world)->clients && has(world, PROGRAMS_CLIENT) && !world->over;
         i++)
        command_start(world, FIRST_CLIENT + i, PROGRAMS_CLIENT);
    if (generates(world))
        driver_wake(world);
}

/* Clients do not wait for a node that a step holds back. It runs its setup when it can. */
static void work_begin_maybe(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!run->computers[id].set_up && !steps_affect(world, id, OCTO_SIM_STOP) &&
            !host_is_paused(world, id))
            return;
    }
    if (serving_awaited(world)) {
        serving_await(world);
        return;
    }
    phase_begin(world, PHASE_WORK);
    world->swarm.faults_from_ns = run->faults_from_ns;
    clients_start(world);
}

/* Returns false if the run has ended. */
static bool directory_prepare(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    if (run->phase == PHASE_SETUP)
        world->swarm.faults_from_ns = world->swarm.faults_to_ns;
    linux_wipe(run->model, id); /* A step may have interrupted an earlier attempt. */
    if (has(world, PROGRAMS_SETUP_ONCE) && !setup_load(world, id))
        return false;
    if (!has(world, PROGRAMS_SETUP)) {
        run->computers[id].set_up = true;
        linux_sync(run->model, id);
    }
    return true;
}

void node_start(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[id];

    if (world->events++ == 0)
        text_request(world, 0, "programs", "nodes=%u clients=%u file-system=%s",
                     world->options.node_count, run->clients, run->file_system);
    world->hosts[id].ready_seen = true;
    output_trace(world, id, "boot", "incarnation=%u", world->hosts[id].incarnation);
    computer_state->set_up |= !has(world, PROGRAMS_SETUP) && !has(world, PROGRAMS_SETUP_ONCE);
    if (!computer_state->set_up && !directory_prepare(world, id))
        return;
    const bool checks = has(world, PROGRAMS_CHECK_NODE) && computer_state->incarnation > 0;
    command_start(world, id,
                  !computer_state->set_up ? PROGRAMS_SETUP
                  : checks                ? PROGRAMS_CHECK_NODE
                                          : PROGRAMS_NODE);
    if (run->phase == PHASE_SETUP)
        work_begin_maybe(world);
}

void node_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[id];

    computer_state->stop_by = 0;
    if (power_loss || computer_state->powerless)
        linux_unplug(run->model, id);
    linux_kill(run->model, id);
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

static void power_cut(struct octo_world *world, octo_node_id id)
{
    host_crash(world, id, true, OCTO_FAULT_CRASH_AT_IO);
    world_at(world, world->now + run_of(world)->computers[id].down_ns, OCTO_ITEM_START, id,
             world->hosts[id].incarnation);
}

static void node_stopped(struct octo_world *world, octo_node_id id, const char *how)
{
    output_trace(world, id, "exit", "%s", how);
    host_end(world, id, false);
    world_at(world, world->now + (world->quiet ? 0 : run_of(world)->computers[id].down_ns),
             OCTO_ITEM_START, id, world->hosts[id].incarnation);
}

static void terminate_maybe(struct octo_world *world, uint64_t tick)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_ENGINE, .detail = ENGINE_RESTART, .identity = {tick}};
    const bool due = vacuous_fault_due(world, OCTO_FAULT_TERMINATE);
    uint64_t bits;

    if (world_faults_off(world) || !world_chance(world, &key, swarm->terminate_ppm, due, &bits))
        return;
    const uint64_t target = octo_mix(bits + 1);
    const octo_node_id leader = host_leader(world);
    const octo_node_id id =
        leader != 0 && octo_strikes(target, 500000)
            ? leader
            : 1 + (octo_node_id)octo_range(octo_mix(target), world->options.node_count);
    struct computer_state *const computer_state = &run_of(world)->computers[id];
    if (!world->hosts[id].up || host_is_paused(world, id) || computer_state->stop_by != 0 ||
        !computer_state->set_up)
        return;
    record_fault(world, OCTO_FAULT_TERMINATE, id, 0, world->hosts[id].incarnation);
    computer_state->stop_by = world->now + NODE_STOP_NS;
    computer_state->down_ns = crash_down(world, octo_mix(bits + 2));
    linux_signal(run_of(world)->model, id, SIGTERM);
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

/* Returns whether the command has ended in a way that is allowed. A program may give up after an
 * injected disk error, and `node` also on a rotten disk. */
static bool node_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const struct programs_run *const run = run_of(world);
    const struct computer_state *const computer_state = &run->computers[exit->computer];
    const bool failed = exit->first && exit->status != 0;
    const bool checks = computer_state->command == PROGRAMS_CHECK_NODE;
    const bool stops = computer_state->stop_by != 0;
    const bool erred = computer_state->set_up && linux_disk_failed(run->model, exit->computer);
    const bool rotten = is_rotten(world, exit->computer) && !checks && !stops;
    const bool unexpected = is_crash(exit->status) ||
                            (!stops && (failed || (exit->last && !checks && !works_alone(world))));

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
    else if (failed || (exit->last && !works_alone(world)))
        exit_break(world, exit, OCTO_PROPERTY_CRASH, "the command 'node'");
    return false;
}

static bool client_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const enum phase phase = run_of(world)->phase;
    const enum programs_text command = run_of(world)->computers[exit->computer].command;

    if (command == PROGRAMS_INVOKE) {
        driver_exited(world, exit);
        return false;
    }
    if (command == PROGRAMS_READY) {
        if (exit->first && phase == PHASE_STARTING)
            serving_ready_exited(world, exit);
        return exit->first && phase == PHASE_STARTING;
    }
    if (!exit->first || exit->status == 0 || phase == PHASE_STOPPING)
        return exit->first && phase == PHASE_CHECK;
    if (phase == PHASE_CHECK)
        exit_break(world, exit, OCTO_PROPERTY_ALWAYS, "the command 'check'");
    else
        exit_break(world, exit, OCTO_PROPERTY_CRASH, "the command 'client'");
    return false;
}

void command_exited(struct octo_world *world, const struct linux_exit *exit)
{
    if (!world->over && (exit->computer <= LINUX_CLIENT ? node_exited : client_exited)(world, exit))
        world_at(world, world->now, ITEM_ENDED, exit->computer,
                 run_of(world)->computers[exit->computer].incarnation);
}

/* Without a client, a check that passes counts as an operation. */
static void check_passed(struct octo_world *world, enum programs_check check)
{
    run_of(world)->checks |= 1u << check;
    world->clients->begun += !has_clients(world);
    world->clients->acked += !has_clients(world);
}

static void ready_ended(struct octo_world *world)
{
    if (!run_of(world)->ready || run_of(world)->phase != PHASE_STARTING)
        return;
    serving_begin(world);
    clients_start(world);
}

/* What `setup` or a check has left running ends with it. */
static void command_ended(struct octo_world *world, uint32_t computer)
{
    struct programs_run *const run = run_of(world);
    struct computer_state *const computer_state = &run->computers[computer];

    if (computer <= LINUX_CLIENT && (!world->hosts[computer].up || computer_state->powerless))
        return;
    linux_kill(run->model, computer);
    if (computer_state->command == PROGRAMS_READY) {
        ready_ended(world);
    } else if (computer > LINUX_CLIENT && run->stall[0] != '\0') {
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s; the command 'check' passes", run->stall);
    } else if (computer > LINUX_CLIENT) {
        check_passed(world, PROGRAMS_CHECKED_COMMAND);
        phase_begin(world, PHASE_DONE);
    } else if (run->programs->makes_images) {
        computer_state->set_up = true;
        setup_save(world, computer);
    } else if (!computer_state->set_up) {
        computer_state->set_up = true;
        linux_sync(run->model, computer);
        command_start(world, computer, PROGRAMS_NODE);
        if (run->phase == PHASE_SETUP)
            work_begin_maybe(world);
    } else if (computer_state->stop_by != 0) {
        node_stopped(world, computer, "it has stopped in good order");
    } else if (is_rotten(world, computer) && world->quiet &&
               computer_state->command == PROGRAMS_NODE) {
        output_trace(world, computer, "exit", "it has ended on a rotten disk, and stays down");
    } else if (linux_disk_failed(run->model, computer) ||
               computer_state->command == PROGRAMS_NODE) {
        computer_state->down_ns = RESTART_NS;
        node_stopped(world, computer, "it has ended after a disk error");
    } else {
        output_trace(world, computer, "exit", "the command 'check-node' passes");
        check_passed(world, PROGRAMS_CHECKED_NODE);
        computer_state->command = PROGRAMS_NODE;
        if (!run->last_check || has(world, PROGRAMS_CHECK))
            command_start(world, computer, PROGRAMS_NODE);
    }
}

/* ---- The end of a run ------------------------------------------------------------------------ */

static bool clients_run(const struct programs_run *run)
{
    for (uint32_t i = 0; i < run->clients; i++) {
        if (linux_runs(run->model, FIRST_CLIENT + i))
            return true;
    }
    return false;
}

static bool nodes_are_back(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (!world->hosts[id].up || run_of(world)->computers[id].stop_by != 0 ||
            run_of(world)->computers[id].command != PROGRAMS_NODE || host_is_paused(world, id))
            return false;
    }
    return true;
}

static octo_time_ns recovery_ns(const struct octo_world *world)
{
    return world->options.tuning.engine_values[PROGRAMS_RECOVERY];
}

/* Returns false if the nodes have been stopped for one more check. A scenario that turns power
 * losses on gets one here, after all that the nodes have promised. */
static bool nodes_checked(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    if (!works_alone(world) || run->last_check)
        return true;
    run->last_check = true;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->options.tuning.kinds[OCTO_FAULT_POWER_LOSS] == OCTO_SIM_KIND_ON) {
            schedule_crash(world, id, true, 1);
        } else {
            linux_kill(run->model, id);
            command_start(world, id, PROGRAMS_CHECK_NODE);
        }
    }
    return false;
}

/* Writes a clause about the last line of a command that does not end, or "". */
static const char *last_line_clause(const struct octo_world *world, uint32_t computer,
                                    char text[OCTO_WHY_BYTES])
{
    const char *const line = run_of(world)->computers[computer].last_line;

    (void)snprintf(text, OCTO_WHY_BYTES, "%s%s", *line != '\0' ? "; its last line: " : "", line);
    return text;
}

static void node_checks_look(struct octo_world *world)
{
    char line[OCTO_WHY_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count && world->quiet; id++) {
        const struct computer_state *const computer_state = &run_of(world)->computers[id];
        const octo_time_ns lasted =
            world->now - octo_max_u64(computer_state->started, world->quiet_since);
        if (computer_state->command == PROGRAMS_CHECK_NODE && lasted > recovery_ns(world))
            world_break(world, OCTO_PROPERTY_LIVENESS,
                        "the command 'check-node' does not end; it has run on n%u for %" PRIu64
                        " ms%s",
                        id, lasted / (uint64_t)OCTO_MS, last_line_clause(world, id, line));
    }
}

/* Nobody repairs a disk, so only a majority of sound ones is bound to make progress. */
static bool progress_is_due(const struct octo_world *world)
{
    uint32_t rotten = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        rotten += is_rotten(world, id);
    return 2 * rotten < world->options.node_count &&
           (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0;
}

static void clients_stop(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    phase_begin(world, PHASE_STOPPING);
    for (uint32_t i = 0; i < run->clients; i++) {
        linux_input_end(run->model, FIRST_CLIENT + i);
        linux_signal(run->model, FIRST_CLIENT + i, SIGTERM);
    }
}

/* A violation in the history says more than a lack of progress. */
void commands_stalled(struct octo_world *world, const char *why)
{
    struct programs_run *const run = run_of(world);
    char complaint[COMPLAINT_BYTES];

    if (!operations_judge(world))
        return;
    (void)snprintf(run->stall, sizeof run->stall, "%.280s%s", why,
                   service_complaint(world, complaint));
    if (has(world, PROGRAMS_CHECK))
        clients_stop(world);
    else
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", run->stall);
}

static void recovery_fail(struct octo_world *world, octo_time_ns healed)
{
    char why[OCTO_WHY_BYTES];

    (void)snprintf(
        why, sizeof why, "%s; %" PRIu64 " ms have passed, and %u of %u operations succeeded before",
        run_of(world)->recovered_at == 0 ? "no operation succeeds after healing"
                                         : "no node completes the final reads",
        (world->now - healed) / (uint64_t)OCTO_MS, world->clients->acked, world->clients->begun);
    commands_stalled(world, world->clients->begun > 0
                                ? why
                                : "no client has printed an operation; only lines such as "
                                  "'0 :invoke :read nil' and '0 :ok :read nil' show progress");
}

/* The final reads of a workload begin when all other operations have ended. */
static void workload_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    bool read = false;

    if (!driver_finished(world) || (run->phase == PHASE_WORK && !nodes_are_back(world)))
        return;
    if (run->phase == PHASE_WORK) {
        text_request(world, 0, "final", "the final reads begin");
        phase_begin(world, PHASE_FINAL);
        final_reads_begin(&run->driver.reads);
        driver_wake(world);
        return;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        read |= run->driver.nodes[id].complete;
    run->checks |= (uint32_t)read << PROGRAMS_CHECKED_PROGRESS;
    if (!read && progress_is_due(world))
        recovery_fail(world, run->phase_since);
    else
        clients_stop(world);
}

static void recovery_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const octo_time_ns healed =
        octo_max_u64(octo_max_u64(world->quiet_since, run->phase_since), host_late(world));
    const bool overdue = run->recovered_at == 0 && world->now >= healed + recovery_ns(world);

    if (!nodes_are_back(world) || !nodes_checked(world) ||
        (clients_run(run) && !overdue &&
         (run->recovered_at == 0 || world->now < run->recovered_at + OBSERVED_NS)))
        return;
    if (overdue && clients_run(run) && progress_is_due(world)) {
        recovery_fail(world, healed);
        return;
    }
    run->checks |= (uint32_t)(run->recovered_at != 0) << PROGRAMS_CHECKED_PROGRESS;
    clients_stop(world);
}

static void check_begin(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    for (uint32_t i = 0; i < run->clients; i++)
        linux_kill(run->model, FIRST_CLIENT + i);
    phase_begin(world, has(world, PROGRAMS_CHECK) ? PHASE_CHECK : PHASE_DONE);
    if (run->phase == PHASE_CHECK) {
        output_trace(world, FIRST_CLIENT, "check", "starts");
        command_start(world, FIRST_CLIENT, PROGRAMS_CHECK);
    }
}

static void check_overdue(struct octo_world *world, octo_time_ns lasted)
{
    const char *const stall = run_of(world)->stall;
    char line[OCTO_WHY_BYTES];

    if (operations_judge(world))
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    "%s%sthe command 'check' does not end; it has run for %" PRIu64 " ms%s", stall,
                    *stall != '\0' ? "; " : "", lasted / (uint64_t)OCTO_MS,
                    last_line_clause(world, FIRST_CLIENT, line));
}

static bool setup_overdue(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run_of(world)->computers[id];
        if (!node->set_up && world->hosts[id].up && world->now - node->started > SETUP_NS)
            return true;
    }
    return false;
}

static void phase_look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns lasted = world->now - run->phase_since;

    if (setup_overdue(world))
        world->engine->checks->undecided(world, "the setup has not ended after 600 s");
    else if (run->phase == PHASE_SETUP)
        work_begin_maybe(world);
    else if (run->phase == PHASE_STARTING)
        serving_look(world);
    else if ((run->phase == PHASE_WORK || run->phase == PHASE_FINAL) && world->quiet)
        (generates(world) ? workload_look : recovery_look)(world);
    else if (run->phase == PHASE_STOPPING && (lasted >= CLIENT_STOP_NS || !clients_run(run)))
        check_begin(world);
    else if (run->phase == PHASE_CHECK && lasted > recovery_ns(world))
        check_overdue(world, lasted);
}

void commands_begin(struct octo_world *world)
{
    if (generates(world))
        driver_create(world);
    world_at(world, LOOK_NS, ITEM_LOOK, 0, 1);
}

void commands_item(struct octo_world *world, const struct octo_item *item)
{
    const struct programs_run *const run = run_of(world);

    if (item->kind == ITEM_CLIENT) {
        driver_item(world, item->subject);
        return;
    }
    if (item->kind == ITEM_POWER) {
        if (run->computers[item->subject].powerless)
            power_cut(world, item->subject);
        return;
    }
    if (item->kind == ITEM_ENDED) {
        if (item->token == run->computers[item->subject].incarnation)
            command_ended(world, item->subject);
        return;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (run->computers[id].stop_by != 0 && world->now >= run->computers[id].stop_by)
            node_stopped(world, id, "it is killed, because it has not stopped after SIGTERM");
    }
    linux_clocks_look(run->model);
    terminate_maybe(world, item->token);
    node_checks_look(world);
    if (!world->over)
        phase_look(world);
    world_at(world, world->now + LOOK_NS, ITEM_LOOK, 0, item->token + 1);
}

/* This leads a node through its states (node.h). */
#include "sim/programs/faults/avoid.h"
#include "sim/programs/faults/faults.h"

#define NODE_STOP_NS     (10 * OCTO_SECOND) /* from SIGTERM to SIGKILL */
#define EXCUSED_NS       (500 * OCTO_MS)    /* after a disk error or a text of `excused-exits` */
#define REOPEN_NS        (10 * OCTO_MS)     /* for an adapter that has ended by itself */
#define BACK_OFF_NS      (100 * OCTO_MS)    /* A supervisor doubles this at each restart, */
#define BACK_OFF_MOST_NS (5 * OCTO_SECOND)
#define STABLE_NS        (10 * OCTO_SECOND) /* unless the command has run for this long. */

/* ---- Starts and stops ------------------------------------------------------------------------ */

/* Returns false if the run has ended. */
static bool directory_prepare(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);

    if (run->phase == PHASE_SETUP)
        world->swarm.faults_from_ns = world->swarm.faults_to_ns;
    linux_wipe(run->model, id); /* A step may have interrupted an earlier attempt. */
    avoid_disk_watch(world, id);
    if (node_has(world, id, PROGRAMS_SETUP_ONCE) && !image_load(world, id))
        return false;
    if (!node_has(world, id, PROGRAMS_SETUP)) {
        node_of(world, id)->set_up = true;
        linux_sync(run->model, id);
    }
    return true;
}

static void first_line_trace(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const struct programs_cluster *const cluster = &run->programs->cluster;
    struct text_line roles = {.size = 0};

    for (uint32_t i = 0; i < cluster->role_count; i++) {
        const struct programs_role *const role = &cluster->roles[i];
        text_add(&roles, "%s", i == 0 ? " roles=" : ",");
        if (role->service.hostname != NULL)
            text_add(&roles, "%.24s", role->service.hostname);
        else
            text_add(&roles, "%s:%u", role->name, role->count);
    }
    text_request(world, 0, "programs", "nodes=%u clients=%u file-system=%s%s%s",
                 world->options.node_count,
                 run->kind->has_clients ? (uint32_t)programs_value(world, PROGRAMS_CLIENTS) : 1,
                 run->file_system, roles.text, run->kind->reports_tests ? " test" : "");
}

static void command_begin(struct octo_world *world, octo_node_id id, enum node_state state)
{
    static const enum programs_text commands[] = {[NODE_SETTING_UP] = PROGRAMS_SETUP,
                                                  [NODE_CHECKING] = PROGRAMS_CHECK_NODE,
                                                  [NODE_RUNNING] = PROGRAMS_NODE};
    struct node *const node = node_of(world, id);

    if (state == NODE_RUNNING && node->reached[SERVICE_COMPLETED])
        state = NODE_FINISHED;
    else if (state == NODE_RUNNING && supervisor_holds(world, id))
        state = NODE_WAITING;
    node->state = state;
    node->reached[SERVICE_STARTED] |= state == NODE_RUNNING;
    node->health_runs = false;
    node->health_failures = 0;
    node->announced_at = node->panicked_at = 0;
    if (state == NODE_CHECKING && run_of(world)->programs->checks_on_copy &&
        !linux_scratch_begin(run_of(world)->model, id, true))
        (void)operations_refuse(world, "the host lacks memory or open files for 'check-on-copy'");
    if (state != NODE_FINISHED && state != NODE_WAITING)
        command_start(world, id, commands[state]);
    if (state == NODE_RUNNING) {
        KIND_CALL(node_started, world);
        event_tell(world, &(struct node_event){.kind = EVENT_START, .node = id});
    }
    if (run_of(world)->phase == PHASE_SETUP)
        work_begin_maybe(world);
}

void node_proceed(struct octo_world *world, octo_node_id id)
{
    if (node_of(world, id)->state == NODE_WAITING && !supervisor_holds(world, id)) {
        output_trace(world, id, "health", "its dependencies are met");
        command_begin(world, id, NODE_RUNNING);
    }
}

void node_start(struct octo_world *world, octo_node_id id)
{
    struct node *const node = node_of(world, id);
    const bool checks = node_has(world, id, PROGRAMS_CHECK_NODE) && node->set_up;

    octo_assert(node->state == NODE_DOWN);
    if (world->events++ == 0)
        first_line_trace(world);
    world->hosts[id].ready_seen = true;
    output_trace(world, id, "boot", "incarnation=%u", world->hosts[id].incarnation);
    KIND_CALL(node_boots, world, id);
    if (node->moves)
        network_move(world, id);
    node->computer = COMPUTER_ON;
    node->state = NODE_SETTING_UP;
    node->down_until = node->waits_until = node->down_ns = 0;
    node->set_up |= !node_has(world, id, PROGRAMS_SETUP) &&
                    !node_has(world, id, PROGRAMS_SETUP_ONCE) && !node->joins;
    if (node->set_up || directory_prepare(world, id))
        command_begin(world, id,
                      !node->set_up ? NODE_SETTING_UP
                      : checks      ? NODE_CHECKING
                                    : NODE_RUNNING);
}

static void processes_end(struct octo_world *world, octo_node_id id)
{
    linux_kill(run_of(world)->model, id);
    actions_node_killed(world, id);
    linux_scratch_end(run_of(world)->model, id);
}

void node_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct node *const node = node_of(world, id);

    node->state = NODE_DOWN;
    node->restarts = 0;
    node->signal_is_due = false;
    if (node->is_killed) {
        node->is_killed = false;
        node->computer = COMPUTER_ON;
        linux_release(run_of(world)->model, id);
    }
    if (power_loss || node->computer == COMPUTER_FAILING) {
        linux_unplug(run_of(world)->model, id);
        node->computer = COMPUTER_OFF;
        run_of(world)->computers[id].power_lost_at = world->now;
    }
    processes_end(world, id);
    operations_holder_ended(world, id);
    KIND_CALL(node_ended, world);
    if (node->computer == COMPUTER_OFF)
        linux_power_off(run_of(world)->model, id);
}

void node_keep_down(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    struct node *const node = node_of(world, id);

    octo_assert(node->state == NODE_DOWN);
    node->down_until = octo_max_u64(node->down_until, world->now + down);
    world_at(world, world->now + down, OCTO_ITEM_START, id, world->hosts[id].incarnation);
}

void node_start_if_due(struct octo_world *world, octo_node_id id)
{
    const struct node *const node = node_of(world, id);

    if (world->now >= octo_max_u64(node->down_until, node->waits_until) &&
        !steps_affect(world, id, OCTO_SIM_STOP))
        host_start(world, id);
}

void node_power_fails(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    node_of(world, id)->computer = COMPUTER_FAILING;
    node_of(world, id)->down_ns = down;
    world_at(world, world->now, ITEM_POWER, id, run_of(world)->computers[id].incarnation);
}

void node_io_fault(struct octo_world *world, octo_node_id id, uint32_t fault)
{
    search_io_fault(world, id, fault >= IO_KILL);
    if (fault == IO_TERMINATE) {
        node_of(world, id)->signal_is_due = true;
        world_at(world, world->now, ITEM_POWER, id, run_of(world)->computers[id].incarnation);
    }
    if (fault != IO_KILL)
        return;
    node_of(world, id)->is_killed = true;
    node_power_fails(world, id, FAULT_RESTART_NS);
}

static void end_inject(struct octo_world *world, octo_node_id id, enum octo_fault kind,
                       octo_time_ns down)
{
    const char *const obstacle =
        fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                            .action = kind == OCTO_FAULT_KILL ? OCTO_SIM_STOP
                                                                              : OCTO_SIM_POWER_LOSS,
                                            .kind = kind,
                                            .node = id,
                                            .length_ns = down});

    octo_assert(obstacle == NULL);
}

void node_power_cut(struct octo_world *world, octo_node_id id)
{
    struct node *const node = node_of(world, id);
    const bool signals = node->signal_is_due;

    node->signal_is_due = false;
    if (node->computer == COMPUTER_FAILING)
        end_inject(world, id, node->is_killed ? OCTO_FAULT_KILL : OCTO_FAULT_CRASH_AT_IO,
                   node->down_ns);
    else if (signals)
        (void)fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                                  .action = OCTO_SIM_TERMINATE,
                                                  .kind = OCTO_FAULT_TERMINATE,
                                                  .node = id,
                                                  .length_ns = FAULT_RESTART_NS});
}

static uint64_t losses_count(const struct octo_world *world)
{
    uint64_t count = 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        count += fault_row_of(kind)->is_loss ? world->faults[kind] : 0;
    return count;
}

void node_unplug(struct octo_world *world, octo_node_id id)
{
    const bool only_at_io = fault_is_ruled_out(world, OCTO_FAULT_POWER_LOSS);
    const uint64_t losses = losses_count(world);

    run_of(world)->cluster->unplugs = true;
    end_inject(world, id, only_at_io ? OCTO_FAULT_CRASH_AT_IO : OCTO_FAULT_POWER_LOSS, 1);
    run_of(world)->cluster->unplugs = false;
    world->had.of[FAULT_CLASS_FINAL_POWER_LOSS] |= losses_count(world) > losses;
}

void node_finish(struct octo_world *world, octo_node_id id)
{
    linux_kill(run_of(world)->model, id);
    node_of(world, id)->state = NODE_FINISHED;
}

void node_check_last(struct octo_world *world, octo_node_id id)
{
    run_of(world)->cluster->last_check = true;
    if (world->options.tuning.kinds[OCTO_FAULT_POWER_LOSS] == OCTO_SIM_KIND_ON &&
        host_may_crash(world, id)) {
        node_unplug(world, id);
    } else {
        processes_end(world, id);
        command_begin(world, id, NODE_CHECKING);
    }
}

void node_stopped(struct octo_world *world, octo_node_id id, octo_time_ns down, const char *how)
{
    output_trace(world, id, "exit", "%s", how);
    host_end(world, id, false);
    node_keep_down(world, id, world->quiet ? 0 : down);
}

static octo_time_ns stop_ns(const struct octo_world *world, octo_node_id id)
{
    return service_of(world, id)->stop_ns != 0 ? service_of(world, id)->stop_ns : NODE_STOP_NS;
}

void node_terminate(struct octo_world *world, octo_node_id id, octo_time_ns down)
{
    struct node *const node = node_of(world, id);

    if (node->state == NODE_DOWN || node->computer == COMPUTER_FAILING)
        return;
    node->down_ns = octo_max_u64(node->down_ns, down);
    if (node->state == NODE_SETTING_UP || !linux_runs(run_of(world)->model, id)) {
        node_stopped(world, id, node->down_ns, "it has been stopped");
    } else if (node->state != NODE_STOPPING) {
        node->state = NODE_STOPPING;
        node->stop_by = world->now + stop_ns(world, id);
        linux_signal(run_of(world)->model, id, supervisor_stop_signal(world, id));
    }
}

/* ---- The state ------------------------------------------------------------------------------- */

bool node_works(const struct octo_world *world, octo_node_id id)
{
    const enum node_state state = node_of(world, id)->state;

    return (state == NODE_RUNNING || state == NODE_FINISHED) && !host_is_paused(world, id);
}

bool node_can_terminate(const struct octo_world *world, octo_node_id id)
{
    return node_works(world, id) ||
           (node_of(world, id)->state == NODE_CHECKING && !host_is_paused(world, id));
}

bool node_is_restarting(const struct octo_world *world, octo_node_id id)
{
    return node_of(world, id)->back_off_ns != 0 &&
           world->now <
               run_of(world)->computers[id].started + programs_value(world, PROGRAMS_SETTLE);
}

/* A node may wait for its disk, its peers or its clients while it stops. A peer that only has its
 * own signal still runs. The last three kinds of fault leave no record of when their harm ends. */
static bool stop_is_hindered(const struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns since = node_of(world, id)->stop_by - stop_ns(world, id);
    bool hindered = harmed(world, EVERY_NODE, HARM_ANY & ~(uint32_t)HARM_STOP, since) ||
                    harmed(world, 1u << id, HARM_LINK, since) ||
                    harmed(world, 1u << id, HARM_DISK_ERROR, run->computers[id].started) ||
                    is_rotten(world, id);

    for (uint32_t rest = roles_in_service(world) & ~(1u << id); rest != 0; rest &= rest - 1) {
        const octo_node_id peer = nodes_nth(rest, 0);
        hindered |= !world->hosts[peer].up || run->computers[peer].started > since;
    }
    return hindered || run->cluster->counts[PROGRAMS_CONNECTION_LOST] > 0 ||
           run->cluster->counts[PROGRAMS_CLIENT_PAUSE] > 0 || world->hosts[id].clock_steps_ns != 0;
}

void nodes_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct node *const node = node_of(world, id);
        if (run->cluster->services_up) /* A step has held it back during the start. */
            node_proceed(world, id);
        /* A node cannot stop while it is paused. */
        if (host_is_paused(world, id))
            node->stop_by = world->now + stop_ns(world, id);
        if (node->state != NODE_STOPPING || world->now < node->stop_by)
            continue;
        observations_add(&run->reached, OBSERVED_KILLED_SHUTDOWN, linux_name(run->model, id), 1);
        if (run->programs->hangs_fail && liveness_is_on(world) &&
            run->computers[id].command == PROGRAMS_NODE && !stop_is_hindered(world, id))
            unstopped_note(world, id);
        losses_fault(world, OCTO_FAULT_KILL, id);
        node_stopped(world, id, node->down_ns,
                     service_of(world, id)->stated
                         ? "it is killed, because it has not stopped after its signal"
                         : "it is killed, because it has not stopped after SIGTERM");
    }
    linux_clocks_look(run->model);
}

void nodes_check(const struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct node *const node = node_of(world, id);
        octo_assert(world->hosts[id].up == (node->state != NODE_DOWN));
        octo_assert(node->computer != COMPUTER_OFF || node->state == NODE_DOWN);
        octo_assert(node->state != NODE_DOWN || !linux_runs(run_of(world)->model, id));
        octo_assert(node->set_up || node->state <= NODE_SETTING_UP);
    }
}

/* ---- The end of a command -------------------------------------------------------------------- */

static void setup_ended(struct octo_world *world, octo_node_id id)
{
    node_of(world, id)->set_up = true;
    if (run_of(world)->programs->makes_images) {
        image_save(world, id);
        return;
    }
    linux_sync(run_of(world)->model, id);
    command_begin(world, id, NODE_RUNNING);
}

static void check_ended(struct octo_world *world, octo_node_id id)
{
    output_trace(world, id, "exit", "the command 'check-node' passes");
    check_passed(world, PROGRAMS_CHECKED_NODE);
    run_of(world)->computers[id].command = PROGRAMS_NODE;
    node_of(world, id)->state = NODE_FINISHED;
    if (run_of(world)->programs->checks_on_copy && !run_of(world)->cluster->last_check)
        demand_note(world, DEMAND_CHECK_ON_COPY);
    if (!run_of(world)->cluster->last_check || has(world, PROGRAMS_CHECK) ||
        health_is_demanded(world) || ready_again_is_due(world))
        command_begin(world, id, NODE_RUNNING);
}

/* Its wait is no fault, so the healing phase does not shorten it. */
static void supervisor_restart(struct octo_world *world, octo_node_id id)
{
    struct programs_run *const run = run_of(world);
    struct node *const node = node_of(world, id);
    const uint32_t restarts = node->restarts + (node->excuse == EXIT_RESTART_ON_FAILURE);
    char name[OBSERVATION_NAME_BYTES];

    if (node->excuse == EXIT_ANNOUNCED)
        node->back_off_ns = EXCUSED_NS;
    else if (node->back_off_ns == 0 || world->now >= run->computers[id].started + STABLE_NS)
        node->back_off_ns = BACK_OFF_NS;
    else
        node->back_off_ns = octo_min_u64(2 * node->back_off_ns, BACK_OFF_MOST_NS);
    (void)snprintf(name, sizeof name, "restarts of %s", linux_name(run->model, id));
    observations_add(&run->reached, OBSERVED_EXCUSE, name, 1);
    flapping_exited(world, id);
    node_stopped(world, id, 0, "it has given up");
    node->restarts = restarts;
    node->waits_until = world->now + node->back_off_ns;
    world_at(world, node->waits_until, OCTO_ITEM_START, id, world->hosts[id].incarnation);
}

/* What a command has left running ends with it. */
void node_command_ended(struct octo_world *world, octo_node_id id)
{
    struct node *const node = node_of(world, id);
    const enum node_state state = node->state;

    if (state == NODE_DOWN || state == NODE_WAITING || state == NODE_FINISHED ||
        node->computer == COMPUTER_FAILING)
        return;
    processes_end(world, id);
    if (run_of(world)->computers[id].command == PROGRAMS_NODE)
        event_tell(world, &(struct node_event){.kind = EVENT_EXIT, .node = id});
    if (state == NODE_SETTING_UP) {
        setup_ended(world, id);
    } else if (state == NODE_STOPPING) {
        node_stopped(world, id, node->down_ns, "it has stopped in good order");
    } else if (node->excuse == EXIT_JOB_DONE) {
        output_trace(world, id, "health", "its job has completed");
        node->reached[SERVICE_COMPLETED] = true;
        node->state = NODE_FINISHED;
    } else if (node->excuse == EXIT_IN_CHECK) {
        check_ended(world, id);
    } else if (state == NODE_RUNNING && world->now < run_of(world)->computers[id].leaves_until) {
        node_stopped(world, id, 0, "it has ended, as an action takes it out of service");
        spare_stop(world, id);
    } else if (state == NODE_RUNNING && is_rotten(world, id) && world->quiet) {
        output_trace(world, id, "exit", "it has ended on a rotten disk, and stays down");
        node->state = NODE_FINISHED;
    } else if (node->excuse == EXIT_IN_CLOSE) {
        node_stopped(world, id, REOPEN_NS, "it has closed the store");
    } else if (node->excuse == EXIT_DISK_ERROR || node->excuse == EXIT_ROTTEN_DISK) {
        node_stopped(world, id, command_answers(world, PROGRAMS_NODE) ? REOPEN_NS : EXCUSED_NS,
                     "it exits, which is allowed after a disk error");
    } else {
        supervisor_restart(world, id);
    }
}

/* This runs the actions of the operator, each on its own computer or on its target. */
#include "sim/programs/linux/meter.h"
#include "sim/programs/faults/faults.h"

#include <stdlib.h>

#define LEAVING_NS (10 * OCTO_SECOND) /* A removal that fails may take effect for this long. */

static const struct programs_action *action_of(const struct octo_world *world, uint32_t number)
{
    octo_assert(number < run_of(world)->programs->cluster.action_count);
    return &run_of(world)->programs->cluster.actions[number];
}

static struct action_state *state_of(const struct octo_world *world, uint32_t number)
{
    return &run_of(world)->cluster->actions[number];
}

static uint32_t action_count(const struct octo_world *world)
{
    return run_of(world)->programs->cluster.action_count;
}

bool actions_run(const struct octo_world *world)
{
    bool runs = false;

    for (uint32_t i = 0; i < action_count(world); i++)
        runs |= state_of(world, i)->target != 0;
    return runs;
}

/* ---- Targets --------------------------------------------------------------------------------- */

/* A role keeps one node, and unless a step says otherwise, all but `stop-budget` of those that it
 * began with. A node that an action has tried to take out of service counts as gone. */
static bool may_leave(const struct octo_world *world, octo_node_id id, bool budgeted)
{
    const struct programs_counts counts = programs_counts(&world->options, id);
    const uint32_t began = host_count(programs_peers(&world->options, id)) - counts.spares;
    uint32_t left = 0;

    for (uint32_t rest = roles_peers(world, id) & ~(1u << id); rest != 0; rest &= rest - 1)
        left += run_of(world)->computers[nodes_nth(rest, 0)].leaves_until == 0;
    return left >= 1 && (!budgeted || left + counts.stop_budget >= began);
}

/* Says whether no client has been in an operation since a time, and whether all nodes have worked
 * without a fault since `settle` before that. Only then does `check` have to pass. */
static bool is_settled(const struct octo_world *world, octo_time_ns since)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns from = since - octo_min_u64(since, programs_value(world, PROGRAMS_SETTLE));
    bool settled = run->policies->harmed_until <= from &&
                   !harmed(world, roles_in_service(world), HARM_ANY, from);

    for (uint32_t rest = roles_in_service(world); rest != 0; rest &= rest - 1)
        settled &= node_works(world, nodes_nth(rest, 0)) &&
                   run->computers[nodes_nth(rest, 0)].started <= from;
    settled &= KIND_ASK(idle_since, world) <= since;
    for (uint32_t i = 0; i < action_count(world); i++)
        settled &= action_of(world, i)->effect == ACTION_CHECKS ||
                   run->computers[FIRST_ACTION + i].started <= from;
    return settled;
}

static bool target_fits(const struct octo_world *world, enum action_effect effect, octo_node_id id,
                        bool budgeted)
{
    const struct octo_host_node *const host = &world->hosts[id];

    switch (effect) {
    case ACTION_RUNS_THERE:
        return node_works(world, id) && node_of(world, id)->computer == COMPUTER_ON;
    case ACTION_STARTS_BEFORE:
    case ACTION_STARTS_AFTER:
        return host->held && !host->up;
    case ACTION_STOPS_AFTER:
        return !host->held && may_leave(world, id, budgeted);
    case ACTION_CHECKS:
        return !host->held && is_settled(world, world->now);
    case ACTION_PLAIN:
        break;
    }
    return !host->held;
}

static uint32_t usual_targets(const struct octo_world *world, const struct programs_action *action)
{
    const octo_node_id leader = host_leader(world);

    if (action->aim == 0)
        return action->targets;
    if (leader == 0)
        return 0;
    return action->aim == OCTO_SIM_LEADER ? 1u << leader
                                          : roles_peers(world, leader) & ~(1u << leader);
}

uint32_t action_targets(const struct octo_world *world, uint32_t number, uint32_t nodes,
                        bool budgeted)
{
    const struct programs_action *const action = action_of(world, number);
    uint32_t fitting = 0;

    if (budgeted ? actions_run(world) : state_of(world, number)->target != 0)
        return 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        fitting |= (uint32_t)target_fits(world, action->effect, id, budgeted) << id;
    return fitting & (nodes != 0 ? nodes : usual_targets(world, action));
}

uint32_t actions_to_try(const struct octo_world *world)
{
    uint32_t all = 0;

    for (uint32_t i = 0; i < action_count(world); i++)
        all |= (uint32_t)(action_of(world, i)->effect != ACTION_CHECKS &&
                          action_of(world, i)->request.kind != OCTO_SIM_KIND_OFF)
               << i;
    return all;
}

/* A follower comes first, because a transfer to the leader would show nothing. */
octo_node_id action_next_target(const struct octo_world *world, uint32_t targets,
                                octo_node_id failed)
{
    const uint32_t followers = targets & ~(1u << host_leader(world));

    return failed != 0 ? nodes_next(targets, failed)
                       : nodes_nth(followers != 0 ? followers : targets, 0);
}

bool action_is_hopeless(const struct octo_world *world, uint32_t number, uint32_t failures)
{
    constexpr uint32_t ATTEMPTS_LEAST = 3;
    const uint32_t targets = host_count(action_targets(world, number, 0, true));

    return targets == 0 || failures >= octo_max_u64(targets, ATTEMPTS_LEAST);
}

/* ---- Running --------------------------------------------------------------------------------- */

/* The caller frees the text. */
static char *command_of(const struct octo_world *world, const struct programs_action *action,
                        octo_node_id target)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    command_variables(world, action->effect == ACTION_RUNS_THERE ? target : 0, out);
    command_members(world, target, out);
    if (action->effect == ACTION_CHECKS)
        fputs("export OCTO_HISTORY=/tmp/" HISTORY_NAME "; ", out);
    fprintf(out, "export OCTO_TARGET=%s OCTO_TARGET_ADDRESS=10.0.%u.%u; %s%s",
            linux_name(run_of(world)->model, target),
            linux_address(run_of(world)->model, target) >> 8 & 0xff, target,
            programs_errexit(run_of(world)->programs, action->command) ? "set -e; " : "",
            action->command);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    return text;
}

void action_begin(struct octo_world *world, uint32_t number, octo_node_id target)
{
    struct programs_run *const run = run_of(world);
    const struct programs_action *const action = action_of(world, number);
    struct action_state *const state = state_of(world, number);
    const uint32_t computer = FIRST_ACTION + number;

    octo_assert(state->target == 0);
    octo_assert(target != 0);
    state->target = target;
    state->succeeded = false;
    state->runs++;
    output_trace(world, target, "action", "%s begins", action->name);
    if (action->effect == ACTION_STOPS_AFTER)
        run_of(world)->computers[target].leaves_until = OCTO_NEVER;
    if (action->effect == ACTION_STARTS_BEFORE) {
        run->computers[target].is_joining = true;
        spare_start(world, target);
    }
    if (action->effect == ACTION_CHECKS)
        operations_offer(world, computer);
    command_reset(world, computer);
    meter_command(world->hooks.cost, computer, "action", action->name, START_UNTIL_CONNECT);
    char *const text = command_of(world, action, target);
    if (action->effect == ACTION_RUNS_THERE)
        linux_start_guest(run->model, target, computer, text);
    else
        linux_start(run->model, computer, text);
    free(text);
    event_tell(world,
               &(struct node_event){.kind = EVENT_ACTION, .node = target, .text = action->name});
}

static void failure_note(struct octo_world *world, uint32_t number, const char *why)
{
    (void)snprintf(state_of(world, number)->failure, ACTION_FAILURE_BYTES, "%.*s",
                   (int)ACTION_FAILURE_BYTES - 1, why);
}

bool action_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const uint32_t number = exit->computer - FIRST_ACTION;
    char why[COMPLAINT_BYTES];

    if (!exit->first)
        return false;
    struct computer_state *const target =
        &run_of(world)->computers[state_of(world, number)->target];
    if (action_of(world, number)->effect == ACTION_STOPS_AFTER && target->leaves_until != 0)
        target->leaves_until = world->now + LEAVING_NS;
    if (action_of(world, number)->effect == ACTION_CHECKS && exit->status != 0 &&
        is_settled(world, run_of(world)->computers[exit->computer].started)) {
        exit_break(world, exit, OCTO_PROPERTY_ALWAYS, "the command 'check'");
        return false;
    }
    state_of(world, number)->succeeded = exit->status == 0;
    exit_describe(world, exit, "it", why, sizeof why);
    failure_note(world, number, why);
    output_trace(world, state_of(world, number)->target, "action", "%s %s%s",
                 action_of(world, number)->name, exit->status == 0 ? "succeeds" : "fails; ",
                 exit->status == 0 ? "" : why);
    return true;
}

/* What the command has left running ends with it. */
void action_ended(struct octo_world *world, uint32_t computer)
{
    const struct programs_action *const action = action_of(world, computer - FIRST_ACTION);
    struct action_state *const state = state_of(world, computer - FIRST_ACTION);
    const octo_node_id target = state->target;
    char probe[OBSERVATION_NAME_BYTES];

    if (target == 0)
        return;
    state->target = 0;
    search_action_ended(world, target);
    linux_kill_guests(run_of(world)->model, action->effect == ACTION_RUNS_THERE ? target : computer,
                      computer);
    if (!state->succeeded)
        return;
    state->successes++;
    (void)snprintf(probe, sizeof probe, "action-%s", action->name);
    probe_count(run_of(world), probe);
    if (action->effect == ACTION_CHECKS)
        check_passed(world, PROGRAMS_CHECKED_COMMAND);
    else if (action->effect == ACTION_STARTS_BEFORE)
        run_of(world)->computers[target].is_joining = false;
    else if (action->effect == ACTION_STARTS_AFTER)
        spare_start(world, target);
    else if (action->effect == ACTION_STOPS_AFTER)
        spare_stop(world, target);
}

static void action_abort(struct octo_world *world, uint32_t number, const char *why)
{
    failure_note(world, number, why);
    if (!state_of(world, number)->succeeded)
        output_trace(world, state_of(world, number)->target, "action", "%s fails; %s",
                     action_of(world, number)->name, why);
    action_ended(world, FIRST_ACTION + number);
}

void actions_node_killed(struct octo_world *world, octo_node_id id)
{
    for (uint32_t i = 0; i < action_count(world); i++) {
        if (state_of(world, i)->target == id && action_of(world, i)->effect == ACTION_RUNS_THERE)
            action_abort(world, i, "its node has stopped");
    }
}

void actions_look(struct octo_world *world)
{
    for (uint32_t i = 0; i < action_count(world); i++) {
        const octo_time_ns lasted = world->now - run_of(world)->computers[FIRST_ACTION + i].started;
        if (state_of(world, i)->target != 0 && lasted >= action_of(world, i)->timeout_ns)
            action_abort(world, i, "it is killed after its 'timeout'");
    }
}

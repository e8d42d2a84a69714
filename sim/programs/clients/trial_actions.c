/* The stage of --try that runs each action once (trial.h).
 *
 * They run in the order of the scenario, `settle` apart. One that has no target yet, such as a join
 * without a spare, lets later ones go first. An action may suit only some nodes, so it fails the
 * trial only after it has failed on each of its targets. */
#include "sim/programs/clients/clients.h"

static const struct programs_cluster *scenario_of(const struct octo_world *world)
{
    return &run_of(world)->programs->cluster;
}

static void attempt_begin(struct octo_world *world, struct trial *trial, uint32_t number,
                          uint32_t targets)
{
    trial->action = number;
    trial->target = action_next_target(world, targets, trial->failures > 0 ? trial->target : 0);
    output_trace(world, trial->target, "try", "is the target of the action '%s'",
                 scenario_of(world)->actions[number].name);
    (void)fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                              .action = OCTO_SIM_RUN,
                                              .kind = OCTO_FAULT_COUNT,
                                              .node = trial->target,
                                              .number = number});
    trial->acting = true;
}

static void attempt_end(struct octo_world *world, struct trial *trial)
{
    const struct action_state *const state = &run_of(world)->cluster->actions[trial->action];
    const char *const name = scenario_of(world)->actions[trial->action].name;

    trial->acting = false;
    if (state->successes > 0) {
        output_trace(world, 0, "try", "the action '%s' succeeds", name);
        trial->acted |= 1u << trial->action;
        trial->failures = 0;
        return;
    }
    output_trace(world, 0, "try", "the action '%s' fails: %s", name, state->failure);
    if (programs_may_fail(run_of(world)->programs, name))
        trial->acted |= 1u << trial->action;
    else if (action_is_hopeless(world, trial->action, ++trial->failures))
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "the action '%s' fails without any fault; %s; repair it, or remove it from "
                    "'actions'",
                    name, state->failure);
}

static const char *lack_of(const struct octo_world *world, const struct programs_action *action)
{
    if (action->aim != 0 && host_leader(world) == 0)
        return "no node has printed the text of 'leader'";
    if (action->effect == ACTION_STARTS_BEFORE || action->effect == ACTION_STARTS_AFTER)
        return "none of its nodes is a spare; see 'spares'";
    if (action->effect == ACTION_STOPS_AFTER)
        return "none of its nodes may leave; see 'stop-budget'";
    return "none of its nodes is running";
}

bool trial_actions_look(struct octo_world *world, struct trial *trial)
{
    if (trial->acting)
        trial->since = world->now;
    if (trial->acting && !actions_run(world))
        attempt_end(world, trial);
    const uint32_t left = actions_to_try(world) & ~trial->acted;
    if ((left | trial->acted) != 0 &&
        world->now <= trial->since + programs_value(world, PROGRAMS_SETTLE))
        return false;
    for (uint32_t rest = trial->failures > 0 ? 1u << trial->action : left; rest != 0;
         rest &= rest - 1) {
        const uint32_t number = (uint32_t)__builtin_ctz(rest);
        const uint32_t targets = action_targets(world, number, 0, true);
        if (targets != 0) {
            attempt_begin(world, trial, number, targets);
            return false;
        }
    }
    if (left != 0 && world->now > trial->since + recovery_time(world)) {
        const struct programs_action *const action =
            &scenario_of(world)
                 ->actions[trial->failures > 0 ? (int)trial->action : __builtin_ctz(left)];
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "the action '%s' finds no target; %s",
                    action->name, lack_of(world, action));
    }
    return left == 0;
}

/* This passes the ends of commands, and the engine's items, to those who deal with them. */
#include "sim/programs/debug/debug.h"
#include "sim/programs/phases/phases.h"

#define LOOK_NS (100 * OCTO_MS)

/* ---- Ending ---------------------------------------------------------------------------------- */

/* A check that changes something may fail only because it is repeated, so the report says that. */
static void check_failed(struct octo_world *world, const struct linux_exit *exit)
{
    struct programs_run *const run = run_of(world);

    if (timers_excuse(world, "the command 'check' fails")) {
        run->phases->check_repeats = true;
        return;
    }
    if (run->phases->check_is_repeated)
        evidence_set(world,
                     "  hint      'check' has also failed while a TCP keep-alive was pending, "
                     "and was repeated; it must be able to run twice\n");
    tests_break(world, exit, "the command 'check'");
}

static bool client_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const enum phase phase = run_of(world)->phase;
    const enum programs_text command = run_of(world)->computers[exit->computer].command;

    if (command == PROGRAMS_READY && phase == PHASE_READY && exit->first) {
        ready_again_exited(world, exit);
        return true;
    }
    if (command == PROGRAMS_READY || command == PROGRAMS_SETUP_CLUSTER) {
        if (exit->first && phase == PHASE_STARTING)
            serving_ready_exited(world, exit);
        return exit->first && phase == PHASE_STARTING;
    }
    if (!exit->first || exit->status == 0 || phase == PHASE_STOPPING)
        return exit->first && phase == PHASE_CHECK;
    if (phase != PHASE_CHECK)
        exit_break(world, exit, OCTO_PROPERTY_CRASH, "the command 'client'");
    else
        check_failed(world, exit);
    return run_of(world)->phases->check_repeats;
}

void command_exited(struct octo_world *world, const struct linux_exit *exit)
{
    if (exit->computer > LINUX_HEALTH) {
        health_exited(world, exit);
        return;
    }
    if (run_of(world)->computers[exit->computer].command != PROGRAMS_HANGS) {
        follow_exit(world, exit);
        clues_exited(world, exit);
    }
    if (!KIND_ASK(exited, world, exit) && !world->over &&
        (exit->computer <= LINUX_CLIENT  ? node_exited
         : exit->computer < FIRST_ACTION ? client_exited
                                         : action_exited)(world, exit))
        world_at(world, world->now, ITEM_ENDED, exit->computer,
                 run_of(world)->computers[exit->computer].incarnation);
}

/* What `ready` or `check` has left running ends with it. */
static void client_command_ended(struct octo_world *world, uint32_t computer)
{
    struct programs_run *const run = run_of(world);

    linux_kill(run->model, computer);
    if (run->phases->check_repeats)
        return;
    if (run->computers[computer].command == PROGRAMS_READY ||
        run->computers[computer].command == PROGRAMS_SETUP_CLUSTER) {
        serving_ready_ended(world);
    } else if (run->judgement->stall[0] != '\0') {
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s; the command 'check' passes",
                    run->judgement->stall);
    } else if (!tests_none_ran(world,
                               true)) { /* It may skip its tests, and check something else. */
        check_reach_note(world);
        check_passed(world, PROGRAMS_CHECKED_COMMAND);
        checks_end(world);
    }
}

/* ---- Items ----------------------------------------------------------------------------------- */

void commands_begin(struct octo_world *world)
{
    KIND_CALL(create, world);
    world_at(world, LOOK_NS, ITEM_LOOK, 0, 1);
}

void commands_item(struct octo_world *world, const struct octo_item *item)
{
    const uint32_t computer = item->subject;
    const struct computer_state *const state = &run_of(world)->computers[computer];

    switch ((enum programs_item)item->kind) {
    case ITEM_CLIENT:
    case ITEM_TEST_PAUSE:
        KIND_CALL(item, world, item);
        return;
    case ITEM_CLIENT_FAULT:
        client_faults_look(world);
        return;
    case ITEM_START_ENDS:
        start_item(world, item);
        return;
    case ITEM_POWER:
        node_power_cut(world, computer);
        return;
    case ITEM_ENDED:
        if (kind_of_run(world)->ends_with_command)
            KIND_CALL(item, world, item);
        else if (item->token == state->incarnation)
            (computer <= LINUX_CLIENT  ? node_command_ended
             : computer < FIRST_ACTION ? client_command_ended
                                       : action_ended)(world, computer);
        return;
    case ITEM_LOOK:
        stacks_exercise(world);
        (void)losses_clock(world);
        nodes_look(world);
        first_write_look(world, LOOK_NS);
        search_tick(world, item->token);
        cluster_look(world);
        trial_look(world);
        phase_look(world);
        world_at(world, world->now + LOOK_NS, ITEM_LOOK, 0, item->token + 1);
        return;
    }
}

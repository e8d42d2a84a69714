/* This starts the commands of a scenario with their variables, and passes their ends and the
 * engine's items on. */
#include "sim/programs/debug/debug.h"
#include "sim/programs/linux/meter.h"
#include "sim/programs/phases/supervisor.h"

#include <ctype.h>
#include <stdlib.h>

#define LOOK_NS (100 * OCTO_MS)

/* ---- Starting -------------------------------------------------------------------------------- */

static void hosts_export(const struct octo_world *world, uint32_t nodes, FILE *out)
{
    fputs("='", out);
    for (uint32_t rest = nodes; rest != 0; rest &= rest - 1)
        fprintf(out, "%s%s", rest != nodes ? " " : "",
                linux_name(run_of(world)->model, nodes_nth(rest, 0)));
    fputs("'; ", out);
}

/* The names of roles have no character that means anything to a shell. */
void command_variables(const struct octo_world *world, octo_node_id id, FILE *out)
{
    const struct programs_run *const run = run_of(world);
    const struct programs_cluster *const cluster = &run->programs->cluster;
    const struct programs_role *const own = programs_role(run->programs, id);

    for (const struct programs_role *role = cluster->roles;
         role < cluster->roles + cluster->role_count; role++) {
        fputs("export OCTO_HOSTS_", out);
        for (const char *at = role->name; *at != '\0'; at++)
            fputc(*at == '-' ? '_' : toupper(*at), out);
        hosts_export(world, role->nodes, out);
    }
    if (own != NULL)
        fprintf(out, "export OCTO_ROLE=%s OCTO_ROLE_INDEX=%u; ", own->name,
                id + 1 - nodes_nth(own->nodes, 0));
    if (id != 0)
        fprintf(out, "export OCTO_RELEASE=%d OCTO_JOINS=%d; ", 1 + run->nodes[id].upgraded,
                run->nodes[id].joins);
}

void command_members(const struct octo_world *world, octo_node_id id, FILE *out)
{
    fputs("export OCTO_MEMBERS", out);
    hosts_export(world, roles_peers(world, id), out);
}

void command_reset(struct octo_world *world, uint32_t computer)
{
    struct computer_state *const state = &run_of(world)->computers[computer];

    state->incarnation++;
    state->last_line[0] = '\0';
    state->fatal = (struct fatal_line){.at = 0};
    state->started = world->now;
    state->senders = 0;
}

bool command_answers(const struct octo_world *world, enum programs_text command)
{
    return command == (drives_store(world) ? PROGRAMS_NODE : PROGRAMS_INVOKE);
}

static void shell_start(struct octo_world *world, uint32_t computer, enum programs_text command)
{
    struct programs_run *const run = run_of(world);
    const octo_node_id id = computer <= LINUX_CLIENT ? computer : 0;
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    command_variables(world, id, out);
    if (id != 0)
        command_members(world, id, out);
    if (command == PROGRAMS_CLIENT)
        fprintf(out, "export OCTO_RESTARTS=%u; ",
                run->cluster.clients[computer - FIRST_CLIENT].starts++);
    if (command == PROGRAMS_CHECK_NODE)
        fputs("exec <" LINUX_OUTPUT "; ", out);
    if (command == PROGRAMS_CHECK && programs_have_clients(run->programs)) {
        fputs("export OCTO_HISTORY=/tmp/" HISTORY_NAME "; ", out);
        operations_offer(world, computer);
    }
    if (command == PROGRAMS_HANGS && node_has(world, id, PROGRAMS_SETUP))
        fprintf(out, "(%s\n) || exit\n", programs_text(run->programs, id, PROGRAMS_SETUP));
    fputs(programs_text(run->programs, id, command == PROGRAMS_HANGS ? PROGRAMS_NODE : command),
          out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    (command_answers(world, command) ? linux_start_piped : linux_start)(run->model, computer, text);
    free(text);
}

static void command_meter(const struct programs *programs, uint32_t computer,
                          enum programs_text command)
{
#define TEXT_KEY(name, key) key,
    static const char *const keys[] = {PROGRAMS_TEXTS(TEXT_KEY)};
#undef TEXT_KEY
    const struct programs_role *const role =
        programs_role(programs, computer <= LINUX_CLIENT ? computer : 0);

    meter_command(
        computer, keys[programs->makes_images ? PROGRAMS_SETUP_ONCE : command],
        role != NULL ? role->name : "",
        command == PROGRAMS_NODE
            ? (programs->workload == GENERATED_STORE ? START_UNTIL_INPUT : START_UNTIL_LISTEN)
        : command == PROGRAMS_INVOKE ? START_UNTIL_INPUT
                                     : START_UNTIL_CONNECT);
}

void command_start(struct octo_world *world, uint32_t computer, enum programs_text command)
{
    struct computer_state *const state = &run_of(world)->computers[computer];

    command_reset(world, computer);
    state->operates |= command == PROGRAMS_CLIENT;
    state->command = command;
    command_meter(run_of(world)->programs, computer, command);
    supervisor_prepare(world, computer);
    if (node_has(world, computer, command) || command == PROGRAMS_HANGS)
        shell_start(world, computer, command);
    else if (has(world, PROGRAMS_TEST))
        test_start(world);
    else
        supervisor_launch(world, computer);
}

/* ---- Ending ---------------------------------------------------------------------------------- */

static bool client_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const enum phase phase = run_of(world)->phases.current;
    const enum programs_text command = run_of(world)->computers[exit->computer].command;

    if (command == PROGRAMS_INVOKE) {
        driver_exited(world, exit);
        return false;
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
    else if (!timers_excuse(world, "the command 'check' fails"))
        tests_break(world, exit, "the command 'check'");
    return false;
}

void command_exited(struct octo_world *world, const struct linux_exit *exit)
{
    if (exit->computer > LINUX_HEALTH) {
        health_exited(world, exit);
        return;
    }
    if (run_of(world)->computers[exit->computer].command == PROGRAMS_HANGS) {
        hangs_control_exited(world, exit);
        return;
    }
    follow_exit(world, exit);
    clues_exited(world, exit);
    if (exit->last && exit->status == 0)
        promises_end(world, exit->computer);
    if (!world->over && (has(world, PROGRAMS_TEST)        ? test_exited
                         : exit->computer <= LINUX_CLIENT ? node_exited
                         : exit->computer < FIRST_ACTION  ? client_exited
                                                          : action_exited)(world, exit))
        world_at(world, world->now, ITEM_ENDED, exit->computer,
                 run_of(world)->computers[exit->computer].incarnation);
}

/* What `ready` or `check` has left running ends with it. */
static void client_command_ended(struct octo_world *world, uint32_t computer)
{
    struct programs_run *const run = run_of(world);

    linux_kill(run->model, computer);
    if (run->computers[computer].command == PROGRAMS_READY ||
        run->computers[computer].command == PROGRAMS_SETUP_CLUSTER) {
        serving_ready_ended(world);
    } else if (run->judgement.stall[0] != '\0') {
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s; the command 'check' passes",
                    run->judgement.stall);
    } else if (!tests_none_ran(world)) {
        check_reach_note(world);
        check_passed(world, PROGRAMS_CHECKED_COMMAND);
        phase_begin(world, PHASE_DONE);
    }
}

/* ---- Items ----------------------------------------------------------------------------------- */

void commands_begin(struct octo_world *world)
{
    if (generates(world))
        driver_create(world);
    else if (drives_store(world))
        store_create(world);
    world_at(world, LOOK_NS, ITEM_LOOK, 0, 1);
}

void commands_item(struct octo_world *world, const struct octo_item *item)
{
    const uint32_t computer = item->subject;
    const struct computer_state *const state = &run_of(world)->computers[computer];

    switch ((enum programs_item)item->kind) {
    case ITEM_CLIENT:
        if (drives_store(world))
            store_item(world);
        else
            driver_item(world, computer);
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
    case ITEM_TEST_PAUSE:
        test_pause(world, item->token);
        return;
    case ITEM_ENDED:
        if (has(world, PROGRAMS_TEST))
            test_ended(world);
        else if (item->token == state->incarnation)
            (computer <= LINUX_CLIENT  ? node_command_ended
             : computer < FIRST_ACTION ? client_command_ended
                                       : action_ended)(world, computer);
        return;
    case ITEM_LOOK:
        nodes_look(world);
        search_tick(world, item->token);
        cluster_look(world);
        trial_look(world);
        phase_look(world);
        world_at(world, world->now + LOOK_NS, ITEM_LOOK, 0, item->token + 1);
        return;
    }
}

/* This starts the commands of a scenario, with their variables and the images of `setup-once`. */
#include "sim/programs/faults/faults.h"
#include "sim/programs/linux/meter.h"

#include <ctype.h>
#include <stdlib.h>

#define IMAGE_BYTES (1ull << 36)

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
    state->wrappers = (struct wrappers){};
    state->fatal = (struct fatal_line){.at = 0};
    uncaught_restart(&state->uncaught);
    state->started = world->now;
    state->senders = 0;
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
                run->cluster->clients[computer - FIRST_CLIENT].starts++);
    if (command == PROGRAMS_CHECK_NODE)
        fputs("exec <" LINUX_OUTPUT "; ", out);
    if (command == PROGRAMS_READY || command == PROGRAMS_SETUP_CLUSTER) {
        fputs("export OCTO_MEMBERS", out);
        hosts_export(world, programs_serving(&world->options) & roles_in_service(world), out);
    }
    if (command == PROGRAMS_CHECK && run->kind->has_clients) {
        fputs("export OCTO_HISTORY=/tmp/" HISTORY_NAME "; ", out);
        operations_offer(world, computer);
    }
    if ((command == PROGRAMS_CHECK || command == PROGRAMS_CHECK_NODE ||
         command == PROGRAMS_READY) &&
        programs_errexit(run->programs, programs_text(run->programs, id, command)))
        fputs("set -e; ", out);
    if (command == PROGRAMS_HANGS && node_has(world, id, PROGRAMS_SETUP))
        fprintf(out, "(%s\n) || exit\n", programs_text(run->programs, id, PROGRAMS_SETUP));
    fputs(programs_text(run->programs, id, command == PROGRAMS_HANGS ? PROGRAMS_NODE : command),
          out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    (command_answers(world, command) ? linux_start_piped : linux_start)(run->model, computer, text);
    free(text);
}

static void command_meter(const struct octo_world *world, uint32_t computer,
                          enum programs_text command)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct programs_role *const role =
        programs_role(programs, computer <= LINUX_CLIENT ? computer : 0);

    meter_command(world->hooks.cost, computer,
                  programs_text_key(programs->makes_images ? PROGRAMS_SETUP_ONCE : command),
                  role != NULL ? role->name : "",
                  command_answers(world, command) ? START_UNTIL_INPUT
                  : command == PROGRAMS_NODE      ? START_UNTIL_LISTEN
                                                  : START_UNTIL_CONNECT);
}

void command_start(struct octo_world *world, uint32_t computer, enum programs_text command)
{
    struct computer_state *const state = &run_of(world)->computers[computer];

    command_reset(world, computer);
    state->operates |= command == PROGRAMS_CLIENT;
    state->command = command;
    command_meter(world, computer, command);
    supervisor_prepare(world, computer);
    if (node_has(world, computer, command) || command == PROGRAMS_HANGS)
        shell_start(world, computer, command);
    else
        KIND_OR(supervisor_launch(world, computer), launch, world);
}

uint64_t image_offset(const struct octo_world *world, octo_node_id id)
{
    return (run_of(world)->programs->cache->region * (OCTO_SIM_NODES_MAX + 1) + id) * IMAGE_BYTES;
}

void image_refuse(struct octo_world *world)
{
    world->engine->checks->undecided(
        world, "the host lacks processes, memory or open files for the command 'setup-once'");
}

void image_save(struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);
    bool all = true;

    if (!linux_image_save(run->model, id, run->programs->cache->images, image_offset(world, id)))
        image_refuse(world);
    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        all &= run->nodes[other].set_up;
    world->over |= all;
}

bool image_load(struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);

    if (!linux_image_load(run->model, id, run->programs->cache->images, image_offset(world, id)))
        image_refuse(world);
    return !world->over;
}

/* This starts commands, with an environment that is the same wherever the simulator runs. */
#include "sim/programs/linux/processes/launch.h"
#include "common/text/text.h"
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/disk/disk_calls.h"

#include <stdarg.h>
#include <stdlib.h>

#define SEARCHED          "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:" INPUTS_TOOLS
#define OWN_VARIABLES_MAX 16u
#define SHELL(command)    ((char *const[]){"/bin/sh", "-c", (char *)(command), NULL})

/* ---- The environment ------------------------------------------------------------------------- */

/* `items` ends with NULL. The list and its texts last until the model's next item. */
struct variables {
    struct linux_model *model;
    char **items;
    size_t count;
    bool unique; /* A variable replaces an earlier one. Otherwise the shell sees to that. */
};

static size_t list_count(char *const *list)
{
    size_t count = 0;

    while (list != NULL && list[count] != NULL)
        count++;
    return count;
}

void linux_environment(struct linux_model *model, uint32_t node, char *const *variables)
{
    struct computer *const computer = model->computers[node];

    for (char **old = computer->environment; old != NULL && *old != NULL; old++)
        model_free(model, *old);
    model_free(model, computer->environment);
    computer->environment = model_alloc(model, (list_count(variables) + 1) * sizeof *variables);
    for (size_t i = 0; variables[i] != NULL; i++)
        computer->environment[i] = model_string(model, variables[i]);
}

/* Returns the place of the variable that NAME or NAME=VALUE names, or else the end of the list. */
static char **variable_find(const struct variables *variables, const char *text)
{
    const size_t size = strcspn(text, "=");
    char **item = variables->items;

    while (*item != NULL && (strncmp(*item, text, size) != 0 || (*item)[size] != '='))
        item++;
    return item;
}

__attribute__((format(printf, 2, 3))) static void variable_set(struct variables *variables,
                                                               const char *format, ...)
{
    char *text;
    va_list list;

    va_start(list, format);
    const int size = vasprintf(&text, format, list);
    va_end(list);
    octo_assert(size >= 0);
    char **const old = variable_find(variables, text);
    if (variables->unique && *old != NULL)
        memmove(old, old + 1, (size_t)(variables->items + variables->count-- - old) * sizeof *old);
    if (strchr(text, '=') != NULL) {
        variables->items[variables->count] = model_string(variables->model, text);
        model_free(variables->model, variables->items[variables->count++]);
    }
    free(text);
}

/* An image need not have the locale or the user that other computers get. */
static void system_variables_set(struct computer *computer, struct variables *variables)
{
    static const char *const plain[] = {"HOME=/octo/work", "USER=octo", "LOGNAME=octo",
                                        "LC_ALL=C.UTF-8",  "TZ=UTC",    "TERM=dumb"};

    variable_set(variables, "PATH=" SEARCHED);
    if (computer_service(computer)->container) {
        variable_set(variables, "HOME=%s", container_home(computer));
        variable_set(variables, "HOSTNAME=%s", computer->name);
    } else {
        for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++)
            variable_set(variables, "%s", plain[i]);
    }
    variable_set(variables, "NO_COLOR=1");
    variable_set(variables, "LSAN_OPTIONS=detect_leaks=0"); /* That check needs ptrace. */
}

static void octo_variables_set(const struct computer *computer, struct variables *variables)
{
    const uint32_t nodes = computer->model->world->options.node_count;
    const char *const other = computer->number > LINUX_ACTION ? "OPERATOR" : "CLIENT";
    char all[32 + 12 * OCTO_SIM_NODES_MAX] = "";

    for (uint32_t id = 1; id <= nodes; id++)
        octo_append(all, sizeof all, "%s10.0.%u.%u", id > 1 ? " " : "",
                    linux_address(computer->model, id) >> 8 & 0xff, id);
    variable_set(variables, "OCTO_FILES=" INPUTS_FILES);
    variable_set(variables, "OCTO_%s=%s", computer->node != 0 ? "NODE" : other,
                 computer->label + 1);
    variable_set(variables, "OCTO_ADDRESS=10.0.%u.%s", computer->address >> 8 & 0xff,
                 computer->label + 1);
    variable_set(variables, "OCTO_NODES=%u", nodes);
    variable_set(variables, "OCTO_ADDRESSES=%s", all);
    variable_set(variables, "OCTO_CLIENTS=%u", computer->model->settings.clients);
}

static struct variables variables_of(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    const size_t stated = list_count(computer->environment);
    const size_t most = OWN_VARIABLES_MAX + stated + LINUX_VARIABLES_MAX;
    struct variables variables = {.model = model,
                                  .items = model_alloc(model, (most + 1) * sizeof(char *)),
                                  .unique = computer->environment != NULL};

    model_free(model, variables.items);
    system_variables_set(computer, &variables);
    octo_variables_set(computer, &variables);
    octo_assert(variables.count <= OWN_VARIABLES_MAX);
    for (size_t i = 0; i < stated; i++)
        variable_set(&variables, "%s", computer->environment[i]);
    for (size_t i = 0; i < LINUX_VARIABLES_MAX && model->settings.environment[i] != NULL; i++)
        variable_set(&variables, "%s", model->settings.environment[i]);
    return variables;
}

/* ---- Commands -------------------------------------------------------------------------------- */

static void first_start(struct computer *computer, uint32_t owner, char *const *argv, bool piped)
{
    struct octo_world *const world = computer->model->world;
    const struct variables variables = variables_of(computer);
    const char *const path = *variable_find(&variables, "PATH");
    struct launch launch = {.argv = argv,
                            .environment = variables.items,
                            .searched = path != NULL ? path + strlen("PATH=") : SEARCHED};

    model_random(computer, launch.random, sizeof launch.random);
    struct tracee *const tracee = tracer_spawn(computer->model->tracer, computer->clock, argv,
                                               variables.items, launch.random);
    if (tracee != NULL) {
        program_launch(process_first(computer, owner, tracee, piped), &launch);
        return;
    }
    char why[OCTO_WHY_BYTES];
    (void)snprintf(why, sizeof why, "the host cannot start another process: %s",
                   tracer_refusal(computer->model->tracer));
    world->engine->checks->undecided(world, why);
}

static void command_run(struct linux_model *model, uint32_t number, char *const *argv, bool piped)
{
    struct computer *const computer = model->computers[number];

    octo_assert(computer->processes == NULL);
    linux_input_end(model, number);
    computer->incarnation++;
    computer->draws = 0;
    computer->lack_count = 0;
    disk_faults_end(computer);
    (void)computer_wall(computer);
    memset(computer->dialed, 0, sizeof computer->dialed);
    memset(computer->datagrams, 0, sizeof computer->datagrams);
    if (computer_service(computer)->container && !computer_service(computer)->init)
        computer->next_id = INIT_ID;
    if (container_start(computer))
        first_start(computer, number, argv, piped || computer_service(computer)->tty);
}

void linux_start(struct linux_model *model, uint32_t number, const char *command)
{
    command_run(model, number, SHELL(command), false);
}

void linux_start_piped(struct linux_model *model, uint32_t number, const char *command)
{
    command_run(model, number, SHELL(command), true);
}

static void guest_run(struct computer *computer, uint32_t owner, char *const *argv)
{
    (void)computer_wall(computer);
    first_start(computer, owner, argv, false);
}

void linux_start_guest(struct linux_model *model, uint32_t node, uint32_t owner,
                       const char *command)
{
    guest_run(model->computers[node], owner, SHELL(command));
}

void linux_start_program(struct linux_model *model, uint32_t node, uint32_t owner,
                         char *const *argv)
{
    if (owner == node)
        command_run(model, node, argv, false);
    else
        guest_run(model->computers[node], owner, argv);
}

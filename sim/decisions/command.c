/* Commands as text in a plan. A user's state machine supplies `text` and `parse` in its tests. A
 * command that has no text is stored as bytes. */
#include "sim/decisions/command.h"

#include "sim/plan/kv_text.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"
#include "sim/world/trap.h"
#include "sim/world/world.h"

#include <stdlib.h>

#define SEARCH_TRIES (1u << 20) /* commands that the workload generates in a search */

uint32_t plan_command_text(struct octo_world *world, const struct octo_machine *machine,
                           struct plan_bytes command, char text[PLAN_TEXT_BYTES])
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    struct octo_buffer out = {.bytes = (uint8_t *)text, .capacity = PLAN_TEXT_BYTES - 1};
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command.bytes,
                                      .size = command.size};

    if (machine == &octo_machine_kv)
        kv_text(command, &out);
    else if (tests == NULL || tests->text == NULL)
        return 0;
    else if (world == NULL)
        tests->text(command.bytes, command.size, NULL, 0, &out);
    else if (!trap_text(world, tests, &asked, &(struct octo_buffer){.bytes = NULL}, &out))
        return 0;
    return (uint32_t)octo_min_u64(out.size, out.capacity);
}

static bool has_parser(const struct octo_machine *machine)
{
    return machine == &octo_machine_kv ||
           (octo_machine_tests() != NULL && octo_machine_tests()->parse != NULL);
}

bool plan_command_parse(const struct octo_machine *machine, struct plan_bytes text,
                        struct octo_buffer *command)
{
    char terminated[PLAN_TEXT_BYTES];

    command->size = 0;
    if (machine == &octo_machine_kv)
        return kv_parse(text, command);
    if (!has_parser(machine) || text.size >= sizeof terminated)
        return false;
    memcpy(terminated, text.bytes, text.size);
    terminated[text.size] = '\0';
    return octo_machine_tests()->parse(terminated, command) && command->size <= command->capacity;
}

void plan_command_generate(const struct octo_machine *machine, uint32_t number, void *state,
                           struct octo_buffer *command)
{
    static const struct octo_workload workload = {.mixed = false};
    const struct octo_machine_tests *tests = octo_machine_tests();
    const uint64_t random = octo_mix(number + OCTO_SPLITMIX_STEP);

    command->size = 0;
    if (tests == NULL || tests->ask == NULL) {
        machine->sample(&workload, random, plan_usual_choice(random), command);
        return;
    }
    const struct octo_client client = {
        .state = state, .number = number % 8, .count = 8, .workload = &workload};
    memset(state, 0, tests->client_bytes);
    tests->ask(&client, random, command);
}

bool plan_command_find(const struct octo_machine *machine, struct plan_bytes text,
                       struct octo_buffer *command)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    char other[PLAN_TEXT_BYTES];
    bool found = false;

    if (has_parser(machine))
        return plan_command_parse(machine, text, command);
    if (tests == NULL || tests->text == NULL)
        return false;
    void *state = malloc((size_t)tests->client_bytes + 1);
    for (uint32_t i = 0; state != NULL && i < SEARCH_TRIES && !found; i++) {
        plan_command_generate(machine, i, state, command);
        const struct plan_bytes generated = {command->bytes, command->size};
        found = command->size <= command->capacity &&
                plan_command_text(NULL, machine, generated, other) == text.size &&
                memcmp(other, text.bytes, text.size) == 0;
    }
    free(state);
    return found;
}

bool plan_line_set_command(struct octo_plan *plan, struct octo_plan_line *line,
                           struct octo_world *world, struct plan_bytes command)
{
    const struct octo_machine *machine = world->machine;
    char text[PLAN_TEXT_BYTES];
    uint8_t bytes[PLAN_COMMAND_BYTES];
    struct octo_buffer parsed = {.bytes = bytes, .capacity = sizeof bytes};
    const uint32_t size = plan_command_text(world, machine, command, text);
    const bool enough =
        size > 0 &&
        plan_command_parse(machine, (struct plan_bytes){(uint8_t *)text, size}, &parsed) &&
        parsed.size == command.size && memcmp(bytes, command.bytes, command.size) == 0;

    line->readable = true;
    plan_line_unset(line, VALUE_COMMAND);
    plan_line_unset(line, VALUE_BYTES);
    return (size == 0 || plan_line_set_bytes(plan, line, VALUE_COMMAND, text, size)) &&
           (enough || plan_line_set_bytes(plan, line, VALUE_BYTES, command.bytes, command.size));
}

static bool line_is_for_machine(const struct octo_plan_line *line,
                                char error[OCTO_PLAN_ERROR_BYTES])
{
    static const enum plan_value foreign[] = {VALUE_NODE, VALUE_SLOT, VALUE_ID, VALUE_TIMEOUT};

    for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
        if (line->key.purpose != OCTO_PLAN_OP || !plan_line_has(line, foreign[i]))
            continue;
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "op accepts %s= only in a scenario of programs with a 'workload'",
                       plan_value_info(foreign[i])->name);
        return false;
    }
    return true;
}

bool octo_plan_fits(const struct octo_plan *plan, const struct octo_machine *machine,
                    char error[OCTO_PLAN_ERROR_BYTES])
{
    uint8_t bytes[PLAN_COMMAND_BYTES];
    struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};

    if (plan->machine[0] != '\0' && strcmp(plan->machine, machine->name) != 0) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "the plan is for the state machine '%.47s', and this program has '%.47s': "
                       "replay it with the program that made it",
                       plan->machine, machine->name);
        return false;
    }
    if (options_kind(&plan->options)->generates_operations)
        return op_lines_fit(plan, error);
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        if (!line_is_for_machine(line, error))
            return false;
        if (!plan_line_has(line, VALUE_COMMAND) || plan_line_has(line, VALUE_BYTES))
            continue;
        const struct plan_bytes text = plan_line_bytes(plan->data, line, VALUE_COMMAND);
        if (plan_command_find(machine, text, &command))
            continue;
        char quoted[PLAN_QUOTE_BYTES];
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s is not a command of '%.47s'%s",
                       plan_quote(text, quoted), machine->name,
                       has_parser(machine) ? ""
                                           : " that its workload generates: add bytes=, or `parse` "
                                             "to its tests");
        return false;
    }
    return true;
}

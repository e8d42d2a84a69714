#include "sim/min/cause_survey.h"

#include "sim/base/child.h"
#include "sim/base/patterns.h"
#include "sim/base/texts.h"
#include "sim/decisions/command.h"
#include "sim/files/volume.h"
#include "sim/min/follow.h"
#include "sim/scenario/masks.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

constexpr uint32_t SAMPLED_COMMANDS = 8 * KINDS_MAX;
constexpr uint64_t SAMPLING_NS = 10 * OCTO_SECOND;

/* A cause has no pointers, so this is beside it. A process surveys one run at a time. */
static const struct programs *surveyed;

static void world_take(void *, struct octo_world *world)
{
    surveyed = programs_of(&world->options);
}

/* The mask comes first, because it would not find what a pattern has kept of a secret. */
static void place_add(struct cause *cause, enum place_harm harm, const char *operation,
                      const char *path)
{
    struct place place = {.harm = harm};
    char masked[PATH_MAX];

    (void)snprintf(place.operation, sizeof place.operation, "%.20s", operation);
    (void)snprintf(masked, sizeof masked, "%s", path != nullptr ? path : "");
    text_mask_secrets(surveyed, masked, sizeof masked);
    pattern_of_files(masked, place.files);
    if (place.files[0] == '\0')
        (void)snprintf(place.files, sizeof place.files, "the directory");
    cause_place_add(cause, &place);
}

/* A write that is torn and one that is lost lack the same sync. */
static void loss_take(void *context, octo_time_ns, octo_node_id, const char *word, const char *path)
{
    const bool damaged =
        begins_with(word, "torn") || begins_with(word, "zeros") || begins_with(word, "garbage");

    place_add(context, PLACE_LOST, damaged ? "write" : word, path);
}

static void failure_take(void *context, uint32_t detail, const char *path)
{
    const char *const operation = simfs_detail_text(detail);

    place_add(context, PLACE_FAILED, operation != nullptr ? operation : "use", path);
}

struct run_survey cause_survey(struct cause *cause)
{
    *cause = (struct cause){};
    return (struct run_survey){.context = cause,
                               .context_bytes = sizeof *cause,
                               .begins = world_take,
                               .lost = loss_take,
                               .failed = failure_take};
}

struct run_survey cause_survey_of(struct cause *cause, const struct octo_sim_options *options)
{
    struct run_survey survey = cause_survey(cause);

    surveyed = programs_of(options);
    survey.begins = nullptr;
    return survey;
}

static void command_add(struct cause *cause, enum place_harm harm, const char *kind)
{
    struct place place = {.harm = harm};

    (void)snprintf(place.files, sizeof place.files, "%s", kind);
    cause_place_add(cause, &place);
}

/* Only an engine's own files tell a survey what a power loss has lost. */
static void linked_take(struct cause *cause, const struct run_result *result)
{
    bool has_lost = false;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        has_lost |= kind_set_has(result->kinds, kind) && fault_row_of(kind)->is_loss;
    for (uint32_t i = 0; i < cause->place_count; i++)
        has_lost &= cause->places[i].harm != PLACE_LOST;
    if (has_lost)
        cause_place_add(cause, &(struct place){PLACE_LOST, "write", "the disk"});
    if (result->sim.verdict.property == OCTO_PROPERTY_MACHINE) /* It sees only commands. */
        cause->place_count = 0;
    if (result->command[0] != '\0')
        command_add(cause, PLACE_AT_COMMAND, result->command);
}

/* The minimizer turns the stall of a test into a pause. */
void cause_take(struct cause *cause, const struct run_result *result, const char *signature)
{
    const bool has_stalls = options_kind(&result->options)->has_stalls;

    cause_symptom(signature, cause->symptom);
    cause->classes = 0;
    cause->fault_count = 0;
    for (enum fault_class which = FAULT_CLASS_NONE + 1; which < FAULT_CLASS_COUNT; which++) {
        const fault_set bit =
            has_stalls && which == FAULT_CLASS_PAUSE ? FAULT_SET(THREAD) : fault_set_of(which);
        cause->classes |= result->faults.of[which] > 0 ? bit : 0;
        cause->fault_count += (bit & FAULT_SET_TIMING) == 0 ? result->faults.of[which] : 0;
    }
    if (result->options.host != OCTO_SIM_HOST_PROGRAMS)
        linked_take(cause, result);
}

static void line_kind(const struct octo_plan *plan, const struct octo_plan_line *line,
                      char name[KIND_NAME_BYTES])
{
    const struct plan_bytes none = {};
    const struct plan_bytes bytes =
        plan_line_has(line, VALUE_BYTES) ? plan_line_bytes(plan->data, line, VALUE_BYTES) : none;

    kind_name(bytes,
              plan_line_has(line, VALUE_COMMAND) ? plan_line_bytes(plan->data, line, VALUE_COMMAND)
                                                 : none,
              name);
}

static void kinds_sample(const void *machine, void *kinds)
{
    const struct octo_machine_tests *const tests = octo_machine_tests();
    void *const state = malloc((tests != nullptr ? (size_t)tests->client_bytes : 0) + 1);
    uint8_t bytes[PLAN_COMMAND_BYTES];
    char name[KIND_NAME_BYTES];

    sim_child_silence();
    sim_child_end_at(sim_clock_ns() + SAMPLING_NS);
    kinds_watch(kinds);
    for (uint32_t i = 0; state != nullptr && i < SAMPLED_COMMANDS; i++) {
        struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};
        plan_command_generate(machine, i, state, &command);
        if (command.size > command.capacity)
            continue;
        kind_name((struct plan_bytes){command.bytes, command.size}, (struct plan_bytes){}, name);
        kinds_note(name, false);
    }
    free(state);
}

/* Without `text`, a command's first byte or word is its kind, but that may be a key or an amount. A
 * minimized plan has too few commands to tell, so a child asks the workload, which may crash. */
static bool kinds_are_data(const struct octo_machine *machine)
{
    struct command_kinds kinds = {};

    if (octo_machine_tests() == nullptr || octo_machine_tests()->text == nullptr)
        (void)run_in_child(kinds_sample, machine, &kinds, sizeof kinds);
    return kinds.abandoned;
}

/* A wrong answer of a read is mostly the mistake of an earlier write. Without `reads`, any command
 * may be a read. */
void cause_plan_take(struct cause *cause, const struct octo_plan *plan,
                     const struct octo_machine *machine)
{
    const char *const culprit = cause_command(cause);
    uint8_t bytes[PLAN_COMMAND_BYTES];
    char name[KIND_NAME_BYTES];

    if (culprit != nullptr && kinds_are_data(machine))
        cause->place_count = 0;
    if (cause_command(cause) == nullptr || strstr(cause->symptom, " answers otherwise ") == nullptr)
        return;
    for (uint32_t i = plan->count; i-- > 0;) {
        const struct octo_plan_line *const line = &plan->lines[i];
        struct octo_buffer parsed = {.bytes = bytes, .capacity = sizeof bytes};
        if (!plan_line_has_command(line))
            continue;
        line_kind(plan, line, name);
        if (strcmp(name, culprit) != 0) {
            command_add(cause, PLACE_AFTER_COMMAND, name);
            return;
        }
        struct plan_bytes command = {bytes, 0};
        if (plan_line_has(line, VALUE_BYTES))
            command = plan_line_bytes(plan->data, line, VALUE_BYTES);
        else if (plan_command_find(machine, plan_line_bytes(plan->data, line, VALUE_COMMAND),
                                   &parsed))
            command.size = parsed.size;
        if (machine->reads != nullptr && !machine->reads(command.bytes, command.size))
            return;
    }
}

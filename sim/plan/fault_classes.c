#include "sim/plan/fault_classes.h"

#include "sim/plan/file_words.h"
#include "sim/plan/key_words.h"
#include "sim/plan/tries.h"
#include "sim/plan/vocabulary.h"
#include "sim/plan/waits.h"
#include "sim/scenario/programs.h"

static enum fault_class network_class(uint64_t fault)
{
    return fault_rows[programs_fault_kind((enum programs_fault)fault)].in_class;
}

static enum fault_class step_class(const struct octo_sim_options *options, uint64_t number)
{
    static const enum fault_class classes[OCTO_SIM_ACTION_COUNT] = {
        [OCTO_SIM_STOP] = FAULT_CLASS_KILL,         [OCTO_SIM_POWER_LOSS] = FAULT_CLASS_POWER_LOSS,
        [OCTO_SIM_RESTART] = FAULT_CLASS_KILL,      [OCTO_SIM_TERMINATE] = FAULT_CLASS_SIGTERM,
        [OCTO_SIM_PAUSE] = FAULT_CLASS_PAUSE,       [OCTO_SIM_CUT] = FAULT_CLASS_PARTITION,
        [OCTO_SIM_MUTE] = FAULT_CLASS_PARTITION,    [OCTO_SIM_FILL] = FAULT_CLASS_FULL_DISK,
        [OCTO_SIM_FAIL] = FAULT_CLASS_DISK_ERROR,   [OCTO_SIM_SLOW] = FAULT_CLASS_SLOW_DISK,
        [OCTO_SIM_CLOCK] = FAULT_CLASS_CLOCK_STEP,  [OCTO_SIM_UPGRADE] = FAULT_CLASS_RELEASE,
        [OCTO_SIM_ROLL_BACK] = FAULT_CLASS_RELEASE, [OCTO_SIM_ERASE_LOG] = FAULT_CLASS_WIPE,
        [OCTO_SIM_RUN] = FAULT_CLASS_ACTION,        [OCTO_SIM_DAMAGE] = FAULT_CLASS_DAMAGE};

    if (number >= options->tuning.step_count)
        return FAULT_CLASS_NONE;
    const struct octo_sim_step *const step = &options->tuning.steps[number];
    const struct programs_step *const details = &programs_of(options)->cluster.steps[number];
    if (step->action == OCTO_SIM_NETWORK)
        return network_class(details->action);
    const bool only_clients = details->clients != 0 && (step->whom & ~STEP_OF_ENGINE) == 0;
    return only_clients && classes[step->action] != FAULT_CLASS_NONE ? FAULT_CLASS_CLIENT
                                                                     : classes[step->action];
}

static enum fault_class restart_class(const struct octo_plan_line *line, uint64_t how)
{
    const char *const what = vocabulary_detail(line->key.purpose, line->key.detail);

    if (what != NULL && strcmp(what, "last-restart") == 0 &&
        how <= FAULT_KIND_LAST_POWER_LOSS - FAULT_KIND_LAST_SIGTERM)
        return fault_rows[FAULT_KIND_LAST_SIGTERM + how].in_class;
    return what != NULL && strcmp(what, "restart") == 0 ? FAULT_CLASS_SIGTERM : FAULT_CLASS_NONE;
}

static enum fault_class clock_class(const struct octo_plan_line *line)
{
    if (!line->timed && line->key.detail != CLOCK_STEP)
        return FAULT_CLASS_CLOCK_SKEW;
    return !line->timed && plan_line_value(line, VALUE_STEP) == 0 ? FAULT_CLASS_NONE
                                                                  : FAULT_CLASS_CLOCK_STEP;
}

enum fault_class plan_decision_class(const struct octo_sim_options *options,
                                     const struct octo_plan_line *line)
{
    static const enum fault_class classes[UINT8_MAX + 1] = {
        [OCTO_DECIDE_MESSAGE_LOST] = FAULT_CLASS_MESSAGE,
        [OCTO_DECIDE_MESSAGE_DUPLICATED] = FAULT_CLASS_MESSAGE,
        [OCTO_DECIDE_MESSAGE_DELAYED] = FAULT_CLASS_MESSAGE,
        [OCTO_DECIDE_CRASH_AT_IO] = FAULT_CLASS_POWER_LOSS,
        [OCTO_DECIDE_CONNECTION_RESET] = FAULT_CLASS_RESET,
        [OCTO_DECIDE_LOOK_UP] = FAULT_CLASS_LOOK_UP,
        [OCTO_DECIDE_ACTION] = FAULT_CLASS_ACTION,
        [OCTO_DECIDE_RELEASE] = FAULT_CLASS_RELEASE,
        [OCTO_DECIDE_CLIENT_FAULT] = FAULT_CLASS_CLIENT,
        [OCTO_DECIDE_PREEMPTION] = FAULT_CLASS_THREAD};
    const uint64_t how = plan_line_has(line, VALUE_HOW) ? plan_line_value(line, VALUE_HOW) : 0;
    const uint8_t detail = line->key.detail;

    if (line->none)
        return FAULT_CLASS_NONE;
    if (line->fault != 0)
        return fault_row_of((enum octo_fault)line->fault)->in_class;
    switch (line->key.purpose) {
    case OCTO_DECIDE_CRASH: /* It follows an event, such as the start of a new node. */
        return detail != 0 && detail != OCTO_CRASH_OUTLASTS ? FAULT_CLASS_POWER_LOSS
                                                            : FAULT_CLASS_NONE;
    case OCTO_DECIDE_MESSAGE_LATENCY: /* Without a message, it is about a slow link. */
        return detail == 0 ? FAULT_CLASS_MESSAGE : FAULT_CLASS_NONE;
    case OCTO_DECIDE_DISK:
        return detail == OCTO_CHANCE_WRITE_ERROR  ? FAULT_CLASS_FAILED_WRITE
               : detail == OCTO_CHANCE_SYNC_ERROR ? FAULT_CLASS_FAILED_SYNC
               : detail == OCTO_CHANCE_READ_ERROR ? FAULT_CLASS_DISK_ERROR
                                                  : FAULT_CLASS_NONE;
    case OCTO_DECIDE_IO_FAULT:
        return plan_line_value(line, VALUE_HOW) < IO_FAULTS
                   ? fault_row_of(io_fault_kind((enum io_fault)how))->in_class
                   : FAULT_CLASS_NONE;
    case OCTO_DECIDE_NETWORK:
        return network_class(how == PLAN_HOW_RESET ? PROGRAMS_CONNECTION_RESET
                                                   : PROGRAMS_FIRST_NETWORK_FAULT + how);
    case OCTO_DECIDE_CLOCK:
        return clock_class(line);
    case OCTO_DECIDE_STEP:
        return step_class(options, line->key.identity[0] - 1);
    case OCTO_DECIDE_ENGINE:
        return restart_class(line, how);
    default:
        return classes[line->key.purpose];
    }
}

enum fault_class plan_line_class(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const struct programs *const programs = programs_of(&plan->options);
    char name[PLAN_PATTERN_BYTES];

    if (programs == NULL)
        return FAULT_CLASS_NONE;
    for (uint32_t i = 0;
         line->key.purpose == OCTO_DECIDE_ACTION && i < programs->cluster.action_count; i++) {
        const struct programs_action *const action = &programs->cluster.actions[i];
        if (action->effect == ACTION_CHECKS &&
            strcmp(action->name, plan_line_text(plan->data, line, VALUE_NAME, name)) == 0)
            return FAULT_CLASS_NONE;
    }
    return plan_decision_class(&plan->options, line);
}

/* These are the conditions under which the two kinds of test call node_unplug. */
static bool has_final_power_loss(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    if (programs != NULL && test_kind_of(programs)->id == KIND_STORE)
        return programs_enable(options, OCTO_FAULT_POWER_LOSS) ||
               programs_enable(options, OCTO_FAULT_CRASH_AT_IO);
    return programs != NULL && test_kind_of(programs)->id == KIND_CRASH &&
           options->tuning.kinds[OCTO_FAULT_POWER_LOSS] == OCTO_SIM_KIND_ON;
}

struct fault_counts plan_fault_counts(const struct octo_plan *plan)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    struct fault_counts counts = {.of = {0}};

    for (uint32_t i = 0; i < plan->count; i++)
        counts.of[plan_line_class(plan, &plan->lines[i])]++;
    counts.of[FAULT_CLASS_NONE] = 0;
    counts.of[FAULT_CLASS_FINAL_POWER_LOSS] =
        fault_counts_set(&counts) == 0 && plan->expect[0] != '\0' &&
        has_final_power_loss(&plan->options) && (rate == NULL || rate->needs_losses);
    return counts;
}

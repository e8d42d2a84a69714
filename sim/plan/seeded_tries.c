/* The tries of a plan of linked code. A line about one message or one disk operation has a key that
 * nearly any change of the code shifts, so a pass of the plan itself shows nothing. A try therefore
 * has no such line: a seed draws those faults anew, and only of the kinds that the plan has. */
#include "sim/plan/tries.h"

#include "sim/plan/key_words.h"

static enum try_form form_of(const struct plan_rate *rate, uint32_t number)
{
    uint32_t forms = rate != nullptr && rate->forms != 0 ? rate->forms : (1u << TRY_FORMS) - 1;

    for (uint32_t skips = number % (uint32_t)__builtin_popcount(forms); skips > 0; skips--)
        forms &= forms - 1;
    return (enum try_form)__builtin_ctz(forms);
}

enum try_form plan_try_form(const struct octo_plan *plan, uint32_t number)
{
    return form_of(plan_rate_of(plan), number);
}

static bool is_shifted_by_changes(const struct octo_key *key)
{
    return plan_key_is_message(key) || plan_key_is_disk(key) ||
           key->purpose == OCTO_DECIDE_STREAM || key->purpose == OCTO_DECIDE_CONNECTION_RESET ||
           key->purpose == OCTO_DECIDE_TIE || key->purpose == OCTO_DECIDE_ALLOCATION;
}

static bool is_setting(const struct octo_plan_line *line)
{
    return !line->timed && line->key.purpose != OCTO_PLAN_OP && line->key.actor == 0 &&
           line->key.identity[0] == 0;
}

static bool stays(const struct octo_plan_line *line, enum try_form form)
{
    if (line->key.purpose == OCTO_DECIDE_BRANCH || is_shifted_by_changes(&line->key) ||
        (line->key.purpose == OCTO_DECIDE_DRAWING && line->key.detail >= PLAN_KINDS_OFF))
        return false;
    return form <= TRY_WITH_MORE_FAULTS || (form == TRY_UNDER_LOAD && is_setting(line));
}

static bool kinds_switch(struct octo_plan *try, enum plan_kinds_detail detail,
                         struct kind_set kinds)
{
    bool added = true;

    for (uint32_t i = 0; i < 2 && added; i++) {
        const struct octo_plan_line line = {
            .key = {.purpose = OCTO_DECIDE_DRAWING, .detail = (uint8_t)detail, .identity = {i}},
            .bits = kinds.words[i]};
        added = line.bits == 0 || octo_plan_add(try, &line);
    }
    return added;
}

static bool has_timed_line(const struct octo_plan *plan, enum octo_fault kind)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].timed && plan->lines[i].fault == kind && kind != 0)
            return true;
    }
    return false;
}

static bool kinds_choose(struct octo_plan *try, struct kind_set had, enum try_form form)
{
    struct kind_set on = {}, off = {};

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        const bool is_drawn =
            kind_set_has(had, kind) && (form != TRY_AS_PLANNED || !has_timed_line(try, kind));
        /* Other seeds keep the delays that they draw, since any of them may do. */
        if (is_drawn || form != TRY_OTHER_SEED || fault_linked_class(kind) != FAULT_CLASS_DELAY)
            kind_set_add(is_drawn ? &on : &off, kind);
    }
    return kinds_switch(try, PLAN_KINDS_ON, on) && kinds_switch(try, PLAN_KINDS_OFF, off) &&
           (form > TRY_WITH_MORE_FAULTS || kinds_switch(try, PLAN_KINDS_DENSE, on));
}

bool plan_try_seed(struct octo_plan *try, const struct octo_plan *plan, uint32_t number)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    const enum try_form form = form_of(rate, number);
    const uint32_t count = try->count;

    try->base = OCTO_BASE_SEEDED;
    memset(try->marks, 0, sizeof try->marks);
    try->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (stays(&try->lines[i], form))
            try->lines[try->count++] = try->lines[i];
    }
    if (form == TRY_OTHER_SEED)
        try->options.seed += number;
    if (rate == nullptr)
        return true;
    if (form >= TRY_UNDER_LOAD)
        try->options.operations = rate->operations;
    if (form == TRY_OTHER_SEED)
        try->options.node_count = rate->nodes;
    return kinds_choose(try, rate->kinds, form);
}

struct octo_sim_options plan_tries_largest(const struct octo_plan *plan)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    struct octo_sim_options options = plan->options;

    if (rate != nullptr) {
        options.node_count = (uint32_t)octo_max_u64(options.node_count, rate->nodes);
        options.operations = (uint32_t)octo_max_u64(options.operations, rate->operations);
    }
    return options;
}

#include "sim/decisions/past.h"

#include "sim/plan/parse.h"
#include "sim/decisions/table.h"
#include "sim/scenario/programs.h"
#include "sim/plan/preemptions.h"

#include <stdlib.h>

#define KEY_HASHES 3u

static uint8_t *asked_keys;

static uint32_t key_bit(const struct octo_key *key, uint32_t number)
{
    return (uint32_t)(octo_key_hash(number, key) % PAST_KEY_BITS);
}

static void key_note(const struct octo_key *key)
{
    for (uint32_t i = 0; i < KEY_HASHES; i++) {
        const uint32_t bit = key_bit(key, i);
        asked_keys[bit / 8] |= (uint8_t)(1u << bit % 8);
    }
}

static bool key_was_asked(const struct run_past *past, const struct octo_key *key)
{
    bool asked = true;

    for (uint32_t i = 0; i < KEY_HASHES; i++) {
        const uint32_t bit = key_bit(key, i);
        asked &= (past->keys[bit / 8] >> bit % 8 & 1) != 0;
    }
    return asked;
}

void past_watch(void)
{
    octo_assert(asked_keys == NULL);
    asked_keys = calloc(1, PAST_KEY_BITS / 8);
    octo_assert(asked_keys != NULL);
    plan_key_asked = key_note;
}

/* ---- The digest ------------------------------------------------------------------------------ */

static uint64_t line_hash(const struct octo_plan *plan, const struct octo_plan_line *line,
                          uint64_t before)
{
    char text[PLAN_TEXT_LINE_BYTES];

    plan_line_put(&(struct octo_text){text, sizeof text, 0}, plan, line);
    return octo_hash(text, strlen(text), before);
}

/* A client performs its lines in order, and a line without a time waits for the one before it.
 * After the faults, the end of a run depends on whether any line is left. */
static uint64_t operations_digest(const struct run_past *past, const struct octo_plan *plan)
{
    bool all = past->quiet, clients[UINT8_MAX + 1] = {false};
    uint64_t digest = plan_operations(plan) > 0;

    for (uint32_t i = plan->count; i-- > 0;) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (line->key.purpose != OCTO_PLAN_OP)
            continue;
        all |= !line->timed;
        clients[line->key.actor] |= line->at_ns <= past->clock;
        if (all || clients[line->key.actor])
            digest = line_hash(plan, line, digest);
    }
    return digest;
}

static bool line_is_past(const struct run_past *past, const struct octo_plan_line *line)
{
    if (line->key.purpose == OCTO_PLAN_OP || plan_line_is_branch(line, PLAN_BRANCH_NO_RETURN))
        return false;
    if (line->key.purpose == OCTO_DECIDE_BRANCH)
        return plan_line_value(line, VALUE_FROM) < past->now;
    if (plan_key_names_function(&line->key)) /* It sets its breakpoints ahead of its time. */
        return true;
    if (plan_line_floats(line))
        return plan_line_from(line) <= past->clock;
    struct octo_key key = line->key;
    /* The site of such a line is armed when its period begins, which asks for this key. */
    if (key.purpose == OCTO_DECIDE_PREEMPTION && key.detail == PLAN_PREEMPTION_AT_SITE)
        key.identity[0] = key.attempt = 0;
    return line->timed ? line->at_ns <= past->clock : key_was_asked(past, &key);
}

/* The stall of a thread is cut short at its beginning, if healing comes before its end. A branch
 * may have drawn any stall. */
static octo_time_ns horizon_of(const struct run_past *past, const struct octo_plan_line *line)
{
    if (plan_line_is_branch(line, PLAN_BRANCH_ALL))
        return OCTO_NEVER;
    if (line->key.purpose != OCTO_DECIDE_PREEMPTION)
        return 0;
    return plan_line_has(line, VALUE_DELAY) ? past->clock + plan_line_value(line, VALUE_DELAY)
                                            : OCTO_NEVER;
}

/* The next timed line may be a wait that listens already. Its time is still to come, and so has had
 * no effect. */
static uint64_t listener_digest(const struct run_past *past, const struct octo_plan *plan)
{
    const struct octo_plan_line *next = NULL;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        if (line->timed && line->key.purpose != OCTO_PLAN_OP && line->at_ns > past->clock &&
            (next == NULL || line->at_ns < next->at_ns))
            next = line;
    }
    if (next == NULL || !plan_line_is_wait(next) || plan_line_from(next) > past->clock)
        return 0;
    struct octo_plan_line listener = *next;
    listener.at_ns = 0;
    return line_hash(plan, &listener, 0);
}

static uint64_t plan_digest(const struct run_past *past, const struct octo_plan *plan)
{
    const bool calm = plan->base == OCTO_BASE_CALM;
    uint64_t digest = operations_digest(past, plan);
    octo_time_ns horizon = past->clock + 1;

    for (uint32_t i = 0; i < plan->count; i++) {
        if (!line_is_past(past, &plan->lines[i]))
            continue;
        digest = line_hash(plan, &plan->lines[i], digest);
        horizon = octo_max_u64(horizon, horizon_of(past, &plan->lines[i]));
    }
    const uint64_t header[] = {plan->base, plan->luck, listener_digest(past, plan),
                               calm ? octo_min_u64(plan->quiet_ns, horizon) : 0,
                               calm ? octo_min_u64(plan->stage_ns, past->clock + 1) : 0};
    return octo_hash(header, sizeof header, digest);
}

/* Padding that differs would only make two pasts differ. */
static uint64_t source_digest(const struct run_past *past, struct run_source source)
{
    struct octo_sim_options options;

    memcpy(&options, source.options, sizeof options);
    options.tuning.engine_values[PLAN_RATE_NUMBER] = 0;
    if (past->shared)
        options.seed = programs_start_seed(&options);
    return octo_hash(&options, sizeof options,
                     source.plan != NULL ? plan_digest(past, source.plan) : 0);
}

void past_take(struct run_past *past, const struct octo_world *world, struct run_source source)
{
    octo_assert(queue_next_time(world->queue) > world->now);
    past->now = world->now;
    past->clock = world->plan != NULL ? octo_max_u64(plan_clock(world), world->plan->course.plan_ns)
                                      : world->now;
    past->quiet = world->quiet;
    past->shared = world->start.shared;
    if (source.plan != NULL)
        memcpy(past->keys, asked_keys, sizeof past->keys);
    past->digest = source_digest(past, source);
}

bool past_fits(const struct run_past *past, struct run_source source)
{
    return source_digest(past, source) == past->digest;
}

/* ---- Going on -------------------------------------------------------------------------------- */

/* The new table learns what the run has done with the lines that both have. */
static void progress_move(struct octo_world *world, const struct octo_world_plan *former,
                          const struct octo_plan *plan)
{
    struct octo_world_plan *const table = world->plan;

    table->faults_done = plan_branched(world) ? table->fault_count : former->faults_done;
    table->course = former->course;
    if (former->stale_line < plan->count) {
        table->stale_line = former->stale_line;
        memcpy(table->stale_why, former->stale_why, sizeof table->stale_why);
    }
    octo_assert(table->faults_done <= table->fault_count);
    plan_wait_find(world);
    for (uint32_t old = 0, i = 0; old < former->floating_count; old++) {
        const struct plan_slot *const slot = &former->floating[old];
        for (bool sought = slot->hits > 0; sought && i < table->floating_count; i++) {
            struct plan_slot *const own = &table->floating[i];
            sought = own->name != slot->name ||
                     plan_line_from(&own->entry->line) != plan_line_from(&slot->entry->line);
            own->matched = !sought && slot->matched;
            own->hits = sought ? 0 : slot->hits;
        }
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        struct plan_slot *const slot = plan_slot_of(table, &plan->lines[i].key);
        const struct plan_slot *const old = plan_slot_of(former, &plan->lines[i].key);
        if (slot->name == 0)
            continue;
        slot->matched = old->matched;
        slot->matched_ns = old->matched_ns;
        slot->hits = old->hits;
    }
}

bool past_continue(struct octo_world *world, struct run_source source)
{
    const struct octo_world_plan *const former = world->plan;

    world->start.own_seed = source.options->seed;
    if (source.plan == NULL)
        return true;
    schedule_timed_drop(world);
    if (!plan_install(world, source.plan))
        return false;
    progress_move(world, former, source.plan);
    schedule_timed_queue(world);
    world->engine->copier->plan_changed(world, former);
    return true;
}

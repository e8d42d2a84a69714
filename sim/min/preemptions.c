/* A recording names a preemption by an address or a count, which the next build changes. This
 * replaces it by a line that names a function. The loosest forms come first: a line for every site
 * and every hit still holds when the function has been edited.
 *
 * A function deep in a standard library says little, and may serve every thread. The dynamic loader
 * has no names at all. So for such a place this first tries the program's own functions that the
 * thread would have reached next. */
#include "sim/plan/preemptions.h"
#include "sim/min/follow.h"
#include "sim/plan/tries.h"
#include "sim/scenario/programs.h"

#define FEW_PREEMPTIONS 4u
#define SCHEDULES       5u
#define NTH_MOST        4u
#define EFFORT_RUNS     10u /* for each pass */
#define AHEAD_MOST      8u
#define LINES_MOST      16u
#define DELAY_NS        (10 * OCTO_MS)
#define LATE_NS         OCTO_SECOND    /* A later line gets `from=`, */
#define LEAD_NS         (20 * OCTO_MS) /* which is so much earlier. */

enum pass {
    PASS_GUESS, /* The loosest form of one line replaces all preemptions. */
    PASS_ALONE, /* Any form for every hit does. */
    PASS_EACH,  /* Any form replaces its own line. */
    PASS_NEXT,  /* A line for the next lock that the thread takes or releases replaces all. */
};

struct form {
    const struct code_place *place;
    uint8_t detail;
    uint64_t site, how, steps, nth;
};

struct naming {
    struct min_search *search;
    struct octo_plan_line line; /* that is replaced */
    /* where it began, where the thread stopped, and the caller of that function */
    struct code_place places[3];
    uint32_t place_count;
    struct code_place ahead[AHEAD_MOST];
    uint32_t ahead_count;
    struct code_place next; /* the first site ahead in a library that the program has called */
    struct octo_plan best, candidate;
    uint32_t failures, failing; /* of `best`; the number of a try that fails */
    uint32_t number;            /* of the candidate's next try */
};

static void place_take(void *context, const struct octo_key *key, const struct code_place *place)
{
    struct naming *const naming = context;

    if (octo_key_hash(0, key) == octo_key_hash(0, &naming->line.key) && naming->place_count < 2)
        naming->places[naming->place_count++] = *place;
}

/* Half of the entries are kept for calls, which follow the returns from a library's callers. */
static void ahead_take(void *context, const struct octo_key *key, const struct code_place *place)
{
    struct naming *const naming = context;
    uint32_t alike = 0;

    (void)key;
    if (place->caller[0] != '\0') {
        if (naming->next.function[0] == '\0')
            naming->next = *place;
        return;
    }
    for (uint32_t i = 0; i < naming->ahead_count; i++) {
        if (strcmp(naming->ahead[i].function, place->function) == 0)
            return;
        alike += naming->ahead[i].is_entry == place->is_entry;
    }
    if (alike < AHEAD_MOST / 2)
        naming->ahead[naming->ahead_count++] = *place;
}

static bool is_of_process(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_HOW) && plan_line_value(line, VALUE_HOW) == HOW_PROCESS;
}

octo_time_ns min_stall_from(octo_time_ns at)
{
    return at > LATE_NS ? at - LEAD_NS : 0;
}

/* The plan gets the texts of the line. */
static struct octo_plan_line line_make(struct octo_plan *plan, const struct form *form,
                                       octo_time_ns delay, octo_time_ns from)
{
    struct octo_plan_line line = {.key = {.purpose = OCTO_DECIDE_PREEMPTION,
                                          .detail = form->detail,
                                          .identity = {form->site, form->nth}},
                                  .at_ns = from,
                                  .readable = true};

    min_text_set(plan, &line, VALUE_IN, form->place->function);
    if (form->place->caller[0] != '\0')
        min_text_set(plan, &line, VALUE_CALLER, form->place->caller);
    plan_line_set(&line, VALUE_HOW, form->how);
    plan_line_set(&line, VALUE_STEPS, form->steps);
    plan_line_set(&line, VALUE_DELAY, delay);
    if (from != 0)
        plan_line_set(&line, VALUE_FROM, from);
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_key_names_function(&plan->lines[i].key) &&
            plan->lines[i].key.attempt >= line.key.attempt)
            line.key.attempt = plan->lines[i].key.attempt + 1;
    }
    return line;
}

/* Returns one of the forms that need no address. The loosest comes first. */
static struct form form_of(const struct code_place *place, uint32_t number, uint64_t nth)
{
    const uint8_t within = PLAN_PREEMPTION_IN_FUNCTION, call = PLAN_PREEMPTION_AT_CALL;
    const struct form forms[MIN_STALL_FORMS] = {{place, within, 0, HOW_STALL, 0, nth},
                                                {place, within, 0, HOW_STALL, 1, nth},
                                                {place, within, 0, HOW_STORE, 1, nth},
                                                {place, call, 0, HOW_STALL, 0, nth},
                                                {place, call, 0, HOW_STORE, 0, nth}};
    return forms[number];
}

void min_function_stall(struct octo_plan *plan, const struct code_place *place, uint32_t number,
                        octo_time_ns from)
{
    const struct form form = form_of(place, number, 0);
    const struct octo_plan_line line = line_make(plan, &form, DELAY_NS, from);

    min_line_insert(plan, &line);
}

/* If it is `alone`, the new line also replaces the other preemptions by number. */
static struct octo_plan candidate_make(const struct naming *naming, const struct form *form,
                                       bool alone)
{
    const struct octo_plan_line *const old = &naming->line;
    struct octo_plan plan = min_plan_copy(&naming->search->best);
    const octo_time_ns delay = octo_max_u64(plan_line_value(old, VALUE_DELAY), DELAY_NS);
    const bool is_timed = old->key.actor < OCTO_ACTOR_CLIENT || delay > DELAY_NS;
    struct octo_plan_line line =
        line_make(&plan, form, delay, is_timed ? min_stall_from(old->at_ns) : 0);

    line.at_ns = old->at_ns;
    if (is_of_process(old))
        plan_line_set(&line, VALUE_HOW, HOW_PROCESS);
    for (uint32_t i = 0; i < plan.count; i++) {
        if (octo_key_hash(0, &plan.lines[i].key) == octo_key_hash(0, &old->key))
            plan.lines[i] = line;
    }
    if (alone)
        (void)min_lines_drop(&plan, plan_line_preempts_by_number);
    return plan;
}

static bool try_make(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct naming *const naming = context;

    return number == 0 &&
           plan_try_make(plan, &naming->candidate, (struct plan_try){.number = naming->number});
}

static bool try_fails(struct naming *naming, uint32_t number)
{
    const struct min_search *const search = naming->search;
    struct octo_plan plan = {.count = 0};
    struct min_replay replay;

    naming->number = number;
    const bool failed = min_pool_first(search->pool, search->signature, min_bound(search), try_make,
                                       naming, &plan, &replay) == 0;
    octo_plan_free(&plan);
    return failed;
}

/* A form has to fail under the plan's own schedule, or the next one. */
static void form_try(struct naming *naming, const struct form *form, bool alone)
{
    uint32_t failures = 0, failing = 0;

    if (naming->failures == SCHEDULES || form->place->function[0] == '\0' || min_stop ||
        min_effort_is_spent(naming->search))
        return;
    naming->candidate = candidate_make(naming, form, alone);
    for (uint32_t i = 0;
         i < SCHEDULES && (i < 2 || failures > 0) && failures + SCHEDULES - i > naming->failures;
         i++) {
        if (try_fails(naming, i == 0 ? 0 : PLAN_TRY_CHOOSING + i) && failures++ == 0)
            failing = naming->number;
    }
    min_progress(naming->search, "naming functions");
    if (failures <= naming->failures) {
        octo_plan_free(&naming->candidate);
        return;
    }
    octo_plan_free(&naming->best);
    naming->best = naming->candidate;
    naming->failures = failures;
    naming->failing = failing;
}

static void forms_try(struct naming *naming, uint64_t nth, bool alone)
{
    const struct code_place *const places = naming->places;

    for (uint32_t i = places[0].site != 0 ? 0 : 1; i < 3; i++) {
        for (uint32_t k = 0; k < MIN_STALL_FORMS; k++) {
            const struct form form = form_of(&places[i], k, nth);
            form_try(naming, &form, alone);
        }
    }
    if (places[0].site != 0)
        form_try(naming,
                 &(struct form){&places[0], PLAN_PREEMPTION_IN_FUNCTION, places[0].site,
                                plan_line_value(&naming->line, VALUE_HOW),
                                plan_line_value(&naming->line, VALUE_STEPS), nth},
                 alone);
}

static bool is_named(const struct naming *naming)
{
    return 2 * naming->failures > SCHEDULES;
}

static void ahead_survey(struct naming *naming)
{
    (void)min_survey(
        naming->search,
        (struct run_survey){.context = naming, .place = ahead_take, .followed = &naming->line.key});
}

/* A function that the thread calls comes before one that it returns to. */
static void ahead_try(struct naming *naming, bool alone)
{
    if (is_named(naming) || min_stop || min_effort_is_spent(naming->search))
        return;
    ahead_survey(naming);
    for (uint32_t i = 0; i < 2 * naming->ahead_count; i++) {
        const struct code_place *const place = &naming->ahead[i % naming->ahead_count];
        const struct form form = {.place = place,
                                  .detail = place->is_entry ? PLAN_PREEMPTION_AT_CALL
                                                            : PLAN_PREEMPTION_IN_FUNCTION};
        if (place->is_entry == (i < naming->ahead_count))
            form_try(naming, &form, alone);
    }
}

static void places_try(struct naming *naming, enum pass pass)
{
    const struct form loosest = {.place = naming->places, .detail = PLAN_PREEMPTION_IN_FUNCTION};

    (void)min_survey(naming->search, (struct run_survey){.context = naming, .place = place_take});
    memcpy(naming->places[2].function, naming->places[1].caller, PLAN_FUNCTION_BYTES);
    const bool is_own = naming->places[0].is_own;
    const bool in_library = !is_own && naming->places[0].function[0] != '\0';
    if (!is_own)
        ahead_try(naming, pass != PASS_EACH);
    if (pass == PASS_GUESS && naming->line.key.detail == PLAN_PREEMPTION_AT_SITE && !in_library)
        form_try(naming, &loosest, true);
    for (uint64_t nth = 0;
         pass >= PASS_ALONE && nth <= (pass == PASS_EACH ? NTH_MOST : 0) && !is_named(naming);
         nth++)
        forms_try(naming, nth, pass == PASS_ALONE);
    if (pass >= PASS_ALONE && is_own)
        ahead_try(naming, pass == PASS_ALONE);
}

/* A thread that was stopped between two sites mostly harms as one that waits at the second. */
static void next_try(struct naming *naming)
{
    ahead_survey(naming);
    form_try(naming, &(struct form){.place = &naming->next, .detail = PLAN_PREEMPTION_IN_FUNCTION},
             true);
}

static void line_name(struct min_search *search, const struct octo_plan_line *line, enum pass pass)
{
    struct naming naming = {.search = search, .line = *line};

    if (pass == PASS_NEXT)
        next_try(&naming);
    else
        places_try(&naming, pass);
    const uint64_t effort_ends = search->effort_ends;
    search->effort_ends = 0;
    naming.candidate = naming.best;
    naming.number = naming.failing;
    if (naming.failures > (pass == PASS_EACH ? 0 : SCHEDULES / 2))
        (void)min_take_first(search, try_make, &naming, min_bound(search));
    search->effort_ends = effort_ends;
    octo_plan_free(&naming.best);
}

/* Lists the last ones first, and of those at one site only one. Returns how many it has listed. */
static uint32_t lines_list(const struct octo_plan *plan, struct octo_plan_line lines[LINES_MOST])
{
    uint32_t count = 0;

    for (uint32_t i = plan->count; i-- > 0 && count < LINES_MOST;) {
        const struct octo_key *const key = &plan->lines[i].key;
        bool is_new = plan_line_preempts_by_number(&plan->lines[i]);
        for (uint32_t k = 0; k < count && key->detail == PLAN_PREEMPTION_AT_SITE; k++)
            is_new &= lines[k].key.identity[0] != key->identity[0];
        if (is_new)
            lines[count++] = plan->lines[i];
    }
    return count;
}

static void pass_make(struct min_search *search, enum pass pass)
{
    struct octo_plan_line lines[LINES_MOST], left[LINES_MOST];
    const uint32_t count = lines_list(&search->best, lines);

    if (pass == PASS_EACH && count > FEW_PREEMPTIONS)
        return;
    min_effort_bound(search, EFFORT_RUNS);
    for (uint32_t i = 0; i < count && lines_list(&search->best, left) > 0 && !min_stop &&
                         !min_effort_is_spent(search);
         i++) {
        /* Without any line, a lucky schedule may still fail a test, but cannot show its fix. */
        if (pass >= PASS_ALONE || lines[i].key.detail == PLAN_PREEMPTION_AT_SITE ||
            (i < FEW_PREEMPTIONS && options_kind(&search->best.options)->has_stalls))
            line_name(search, &lines[i], pass);
    }
    search->effort_ends = 0;
}

/* A long stall of a node's thread mostly harms as a pause of that node would. Returns whether there
 * was one. */
static bool stalls_replace(struct octo_plan *plan)
{
    bool any = false;

    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        const struct octo_plan_line stall = *line;
        if (!plan_line_preempts_by_number(line) || line->key.actor > plan->options.node_count ||
            !plan_line_has(line, VALUE_DELAY) || plan_line_value(line, VALUE_DELAY) <= DELAY_NS)
            continue;
        *line = plan_timed_line(OCTO_DECIDE_PAUSE, OCTO_FAULT_PAUSE, stall.key.actor);
        line->at_ns = stall.at_ns + 1;
        plan_line_set(line, VALUE_FOR, plan_line_value(&stall, VALUE_DELAY));
        any = true;
    }
    return any;
}

void min_preemptions_drop(struct min_search *search)
{
    const uint32_t tries = search->tries;
    bool taken = false;

    search->tries = MIN_ORDERS;
    for (uint32_t pauses = 0; pauses < 2 && !taken; pauses++) {
        struct octo_plan plan = min_plan_copy(&search->best);
        const bool changed =
            pauses ? stalls_replace(&plan) : min_purpose_drop(&plan, OCTO_DECIDE_PREEMPTION);
        (void)min_purpose_drop(&plan, OCTO_DECIDE_PREEMPTION);
        taken = min_try(search, &plan, changed ? MIN_ORDERS : 0, "deleting");
    }
    search->tries = tries;
}

void min_preemptions_guess(struct min_search *search)
{
    if (min_faults(&search->best) > 0 || options_kind(&search->best.options)->has_clients)
        return;
    pass_make(search, PASS_GUESS);
}

void min_preemptions_name(struct min_search *search)
{
    if (min_lines(&search->best) > LINES_MOST)
        return;
    pass_make(search, PASS_ALONE);
    pass_make(search, PASS_EACH);
    pass_make(search, PASS_NEXT);
}

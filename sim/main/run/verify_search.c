/* The search that `fixed` needs. A minimal plan has only one way to its failure, and a wrong fix
 * often closes just that one. So this runs the plan's faults under a generated load, the seed that
 * the plan came from, and the scenario's first seeds. */
#include "sim/main/run/verify_stages.h"

#include "sim/plan/avoidance.h"
#include "sim/plan/folder.h"
#include "sim/plan/stalls.h"
#include "sim/plan/values.h"
#include "sim/run/failed_tests.h"

#define LOAD_TRIES  4u /* times the verifier's factor */
#define RECORDS_MAX 4096u

struct verify_seeds {
    uint32_t count;
    struct seed_record {
        uint64_t scenario, seed; /* The first is a digest of all that the run depends on. */
        struct try_report report;
    } records[RECORDS_MAX];
};

struct verify_seeds *verify_seeds_create(void)
{
    return sim_shared_map(sizeof(struct verify_seeds));
}

void verify_seeds_destroy(struct verify_seeds *seeds)
{
    sim_shared_unmap(seeds, sizeof *seeds);
}

struct search {
    struct verifier *verifier;
    struct octo_plan scenario; /* It has no lines. */
    uint64_t digest;
    struct octo_plan loaded;
    const char *load_text;
    uint64_t seeds[1 + VERIFY_SEEDS_MOST]; /* The plan's own is the first. */
    uint32_t done;
};

/* ---- The plan's faults ----------------------------------------------------------------------- */

static bool load_take(void *context, uint32_t index, const struct try_report *report)
{
    struct search *const search = context;

    (void)index;
    return verifier_take(search->verifier,
                         (struct verify_run){STAGE_LOAD, .variant = search->load_text}, report,
                         &search->loaded);
}

/* A plan that today's scenario refuses, for a node or a value that is gone, keeps its copy. Tries
 * with one start would also have the same generated operations. */
static void load_run(struct search *search, const char *changed)
{
    const struct verifier *const verifier = search->verifier;
    struct octo_plan *const plan = &search->loaded;
    char error[OCTO_PLAN_ERROR_BYTES];
    const uint32_t done = verifier->evidence->loaded, wanted = LOAD_TRIES * verifier->factor;

    if (done >= wanted)
        return;
    if (changed == NULL || !plan_reread(plan, &verifier->plan, changed, PLAN_WHOLE, error)) {
        octo_plan_free(plan);
        if (plan_operations(&verifier->plan) == 0 || !octo_plan_copy(plan, &verifier->plan))
            return;
    }
    const uint32_t count = plan->count;
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (plan->lines[i].key.purpose != OCTO_PLAN_OP)
            plan->lines[plan->count++] = plan->lines[i];
    }
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    *clients =
        octo_max_u64(*clients, search->scenario.options.tuning.engine_values[PROGRAMS_CLIENTS]);
    search->load_text = plan->count < count ? "of the plan's faults under a generated load"
                                            : "of the plan with today's scenario";
    batch_run(&verifier->request->batch,
              &(struct batch){BATCH_TRIES, plan, .first = 1 + done, .count = wanted - done,
                              .any_counts = true, .own_starts = true, .take = load_take,
                              .context = search});
}

/* ---- Seeds ----------------------------------------------------------------------------------- */

static uint64_t text_mix(uint64_t digest, const char *text)
{
    return text != NULL ? octo_hash(text, strlen(text) + 1, digest) : octo_mix(digest);
}

static uint64_t scenario_digest(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    uint64_t digest = octo_mix(octo_mix(options->node_count) + options->faults);

    digest = octo_mix(octo_mix(digest + options->io_error_ppm) + options->tuning.file_system);
    if (programs == nullptr) /* Equal options may differ in unused bytes, which only costs runs. */
        return octo_hash(options, sizeof *options, digest);
    digest = text_mix(text_mix(digest, scenario_entry_of(options)->text), programs->folder);
    for (uint32_t i = 0; i < programs->environment.count; i++)
        digest = text_mix(digest, programs->environment.settings[i]);
    return digest;
}

/* Two equal omissions may differ in their unused bytes, which only costs runs. */
static uint64_t omission_digest(const struct omission *omission)
{
    return omission == nullptr
               ? 0
               : octo_hash(omission->rules, omission->rule_count * sizeof *omission->rules,
                           omission->classes);
}

static const struct try_report *record_find(const struct search *search, uint64_t seed)
{
    const struct verify_seeds *const seeds = search->verifier->request->seeds;

    for (uint32_t i = 0; seeds != NULL && i < seeds->count; i++) {
        if (seeds->records[i].scenario == search->digest && seeds->records[i].seed == seed)
            return &seeds->records[i].report;
    }
    return NULL;
}

/* Returns whether the search goes on. */
static bool seed_add(struct search *search, const struct try_report *report)
{
    const struct verify_run run = {search->done == 0 ? STAGE_OWN_SEED : STAGE_SEED,
                                   .number = search->seeds[search->done]};

    search->done++;
    return verifier_take(search->verifier, run, report, &search->scenario) &&
           verify_wants_seed(search->verifier->evidence);
}

static bool seed_take(void *context, uint32_t index, const struct try_report *report)
{
    struct search *const search = context;
    struct verify_seeds *const seeds = search->verifier->request->seeds;

    (void)index;
    if (seeds != NULL && seeds->count < RECORDS_MAX && report->ending != TRY_NOT_MADE)
        seeds->records[seeds->count++] =
            (struct seed_record){search->digest, search->seeds[search->done], *report};
    return seed_add(search, report);
}

static void seeds_run(struct search *search)
{
    const struct verifier *const verifier = search->verifier;
    const uint64_t own = search->seeds[0] = verifier->plan.options.seed;

    for (uint64_t i = 1; i <= VERIFY_SEEDS_MOST; i++)
        search->seeds[i] = i + (own != 0 && i >= own);
    search->digest = scenario_digest(&search->scenario.options);
    search->digest ^= failed_tests_sought(&verifier->request->batch.run); /* Reports tell of it. */
    search->digest += search->scenario.options.tuning.engine_values[PROGRAMS_STALL];
    search->digest ^= omission_digest(verifier->request->batch.run.omission);
    search->done = verifier->evidence->own_seed_ran + verifier->evidence->seeds;
    while (verifier_goes_on(verifier) && verify_wants_seed(verifier->evidence)) {
        const uint64_t *const next = search->seeds + search->done;
        struct batch batch = {BATCH_SEEDS, &search->scenario, next, .take = seed_take,
                              .context = search};
        while (search->done + batch.count <= VERIFY_SEEDS_MOST &&
               record_find(search, next[batch.count]) == NULL)
            batch.count++;
        if (batch.count > 0)
            batch_run(&verifier->request->batch, &batch);
        else
            (void)seed_add(search, record_find(search, *next));
    }
}

/* ---- The whole ------------------------------------------------------------------------------- */

/* Most seeds go around the known defects that have a plan, as in any other search. */
static void known_avoid(const struct verifier *verifier, struct octo_sim_options *options)
{
    const struct sim_known *const known = verifier->request->batch.run.known;
    struct octo_scenario scenario = {.options = *options};

    if (known == NULL)
        return;
    memcpy(scenario.name, scenario_entry_of(options)->name, sizeof scenario.name);
    sim_known_avoid(known, "", &scenario, 1, NULL);
    *options = scenario.options;
}

static void linked_scenario_take(struct octo_plan *scenario, const struct octo_plan *plan)
{
    *scenario = (struct octo_plan){.options = plan_tries_largest(plan)};
    scenario->options.seed = 0;
    scenario->options.tuning.engine_values[PLAN_RATE_NUMBER] = 0;
    memcpy(scenario->scenario, plan->scenario, sizeof plan->scenario);
}

void verifier_search(struct verifier *verifier, const char *changed)
{
    struct verification *const result = verifier->result;
    struct search search = {.verifier = verifier};
    char error[OCTO_PLAN_ERROR_BYTES];

    if (verifier->evidence->is_seeded) {
        linked_scenario_take(&search.scenario, &verifier->plan);
        seeds_run(&search);
    } else if (plan_reread(&search.scenario, &verifier->given, changed, PLAN_SCENARIO, error) &&
               programs_of(&search.scenario.options) != NULL) {
        if (plan_longest_stall(&verifier->plan) == 0) /* A stall would show another failure. */
            search.scenario.options.tuning.engine_values[PROGRAMS_STALL] = 0;
        known_avoid(verifier, &search.scenario.options);
        load_run(&search, changed);
        seeds_run(&search);
    } else {
        (void)snprintf(result->note, sizeof result->note, "cannot search its scenario: %s", error);
    }
    octo_plan_free(&search.loaded);
    octo_plan_free(&search.scenario);
}

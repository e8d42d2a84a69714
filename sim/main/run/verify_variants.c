/* Collects the variants of a plan, and runs them as one batch: those that change a quantity
 * (sim/plan/variants.h), and those that move an operation or a fault to an event. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/host_memory.h"
#include "sim/plan/variants.h"
#include "sim/run/tries/moved_loss.h"
#include "sim/run/tries/moved_operation.h"
#include "sim/run/tries/replacement.h"

#include <stdlib.h>

/* Each count is multiplied by the verifier's factor. */
#define QUANTITIES      8u
#define OPERATION_MOVES 4u
#define CRASH_MOVES     8u
#define WIDER_MOVES     2u /* of a crash that loses more */
#define WIDER_LOSSES    2u /* notches */
#define QUANTITIES_MAX  64u

struct variants {
    struct verifier *verifier;
    struct octo_plan *plans;
    struct verify_run *runs; /* the first three members for each plan */
    uint32_t count, capacity;
    uint32_t skips; /* So many further runs were made before the verification was resumed. */
    uint32_t first; /* of the batch */
};

/* Returns the place for the plan. */
static struct octo_plan *variant_add(struct variants *variants, struct verify_run run)
{
    octo_assert(variants->count < variants->capacity);
    variants->runs[variants->count] = run;
    return &variants->plans[variants->count++];
}

static void quantities_add(struct variants *variants)
{
    const struct verifier *const verifier = variants->verifier;
    struct plan_variant list[QUANTITIES_MAX];
    const uint32_t count =
        plan_variants_list(&verifier->plan, list,
                           (uint32_t)octo_min_u64(QUANTITIES * verifier->factor, QUANTITIES_MAX));

    for (uint32_t i = 0; i < count; i++) {
        const struct verify_run run = {STAGE_VARIANT, .variant = plan_variant_text(&list[i])};
        const bool made = plan_variant_make(variant_add(variants, run), &verifier->plan, &list[i]);
        octo_assert(made);
    }
}

static void operations_add(struct variants *variants, struct moved_operation *moved)
{
    const struct verify_run run = {STAGE_VARIANT, .variant = "that moves a cited operation"};
    struct octo_plan plan;

    for (uint32_t i = 0;
         i < OPERATION_MOVES * variants->verifier->factor && moved_operation_next(moved, &plan);
         i++)
        *variant_add(variants, run) = plan;
}

static bool variant_take(void *context, uint32_t index, const struct try_report *report)
{
    const struct variants *const variants = context;

    return verifier_take(variants->verifier, variants->runs[variants->first + index], report,
                         &variants->plans[variants->first + index]);
}

/* Runs the variants so far, and forgets them. */
static void variants_run(struct variants *variants)
{
    const uint32_t first = (uint32_t)octo_min_u64(variants->skips, variants->count);
    const struct batch batch = {BATCH_PLANS, variants->plans + first,
                                .count = variants->count - first, .take = variant_take,
                                .context = variants};

    variants->first = first;
    variants->skips -= first;
    if (verifier_goes_on(variants->verifier) && batch.count > 0)
        batch_run(&variants->verifier->request->batch, &batch);
    while (variants->count > 0)
        octo_plan_free(&variants->plans[--variants->count]);
}

/* ---- Replacements ---------------------------------------------------------------------------- */

/* The plan names the changes that the old programs had. So a power loss loses those of any file,
 * and in a second run everything. This takes over `aimed`. */
static void aim_add(struct variants *variants, struct octo_plan *aimed)
{
    const struct verify_run run = {STAGE_VARIANT,
                                   .variant = "that aims the fault at the file's replacement"};
    struct octo_plan wider;

    if (variants->count + WIDER_LOSSES > variants->capacity)
        variants_run(variants);
    if (plan_variant_make(&wider, aimed, &(struct plan_variant){.quantity = QUANTITY_LOSSES})) {
        octo_plan_free(aimed);
        *aimed = wider;
    }
    *variant_add(variants, run) = *aimed;
    if (plan_variant_make(&wider, aimed, &(struct plan_variant){QUANTITY_LOSSES, .notch = 1}))
        *variant_add(variants, run) = wider;
}

/* The first save has no old file, so a second one is tried too. */
static void replacements_run(struct variants *variants, const struct verifier_replaced *replaced)
{
    const uint32_t numbers[] = {replaced->chosen, replaced->chosen == 0};
    struct octo_plan aimed;

    for (uint32_t i = 0; i < 2 && i < replacements_count(replaced->found); i++) {
        for (uint32_t operation = 0; replacement_aim(replaced->found, numbers[i], operation,
                                                     &variants->verifier->plan, &aimed);
             operation++)
            aim_add(variants, &aimed);
    }
    variants_run(variants);
}

/* ---- The last crash -------------------------------------------------------------------------- */

struct scout {
    struct run_survey own;
    struct run_survey watch;
};

static void scout_begins(void *context, struct octo_world *world)
{
    const struct scout *const scout = context;

    scout->own.begins(scout->own.context, world);
}

static void scout_hears(void *context, octo_time_ns now, const struct node_event *event,
                        octo_node_id leader, uint64_t number)
{
    const struct scout *const scout = context;

    scout->own.event(scout->own.context, now, event, leader, number);
}

static void scout_sees(void *context, const struct fs_volume *volume, uint64_t first)
{
    const struct scout *const scout = context;

    scout->own.changed(scout->own.context, volume, first);
}

static void scout_ends(void *context, struct octo_world *world, const struct run_result *result)
{
    const struct scout *const scout = context;

    scout->watch.ends(scout->watch.context, world, result);
}

/* Returns false if the plan has no crash. */
static bool crashes_add(struct variants *variants, const struct octo_plan *plan, uint32_t moves)
{
    struct verifier *const verifier = variants->verifier;
    const struct verify_evidence *const evidence = verifier->evidence;
    struct moved_loss *const moved = moved_loss_create(plan, evidence->waived);
    const uint32_t step = moved != NULL ? moved_loss_step(moved) : 0;
    struct try_report report, *own = &report;
    struct scout scout = {.watch = try_watch(NULL, &own)};

    if (moved == NULL)
        return false;
    /* A moved step can only turn `fixed` into `cannot tell`. */
    if (step == 0 || (evidence->needed != 0 && evidence->survived >= evidence->needed)) {
        const struct octo_plan *next = moved_loss_scout(moved, &scout.own);
        const struct verify_run run = {step != 0 ? STAGE_MOVED_STEP : STAGE_VARIANT, step,
                                       .variant = "that moves the last crash"};
        verifier_scout(verifier, next,
                       &(struct run_survey){&scout, .begins = scout_begins, .event = scout_hears,
                                            .changed = scout_sees, .ends = scout_ends},
                       &report);
        if (step == 0 && variants->skips > 0)
            variants->skips--;
        else if (step == 0)
            (void)verifier_take(
                verifier, (struct verify_run){STAGE_VARIANT, .variant = "without the last crash"},
                &report, next);
        for (moves *= verifier->factor; moves > 0 && (next = moved_loss_next(moved)) != NULL;
             moves--)
            host_memory_require(octo_plan_copy(variant_add(variants, run), next));
    }
    moved_loss_free(moved);
    return true;
}

void verifier_vary(struct verifier *verifier, struct moved_operation *moved)
{
    const uint32_t capacity = verifier->factor * (QUANTITIES + OPERATION_MOVES + CRASH_MOVES +
                                                  WIDER_LOSSES * WIDER_MOVES);
    struct variants variants = {verifier, calloc(capacity, sizeof *variants.plans),
                                calloc(capacity, sizeof *variants.runs), .capacity = capacity,
                                .skips = verifier->evidence->varied};

    host_memory_require(variants.plans != NULL && variants.runs != NULL);
    for (uint32_t i = 0; i < verifier->replaced_count; i++)
        replacements_run(&variants, &verifier->replaced[i]);
    operations_add(&variants, moved);
    quantities_add(&variants);
    variants_run(&variants);
    const bool crashes =
        verifier_goes_on(verifier) && crashes_add(&variants, &verifier->plan, CRASH_MOVES);
    for (uint32_t notch = 0; crashes && notch < WIDER_LOSSES && verifier_goes_on(verifier);
         notch++) {
        struct octo_plan wider;
        if (plan_variant_make(&wider, &verifier->plan,
                              &(struct plan_variant){QUANTITY_LOSSES, .notch = notch}))
            (void)crashes_add(&variants, &wider, WIDER_MOVES);
        octo_plan_free(&wider);
    }
    verifier->evidence->unmoved = crashes && variants.count == 0;
    variants_run(&variants);
    free(variants.plans);
    free(variants.runs);
}

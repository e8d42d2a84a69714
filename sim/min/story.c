/* The story of a plan: its run is replayed into a view, which finds the causes of the violation
 * (sim/view/story.h). */
#include "sim/min/min.h"

#include "sim/view/view.h"

#include <stdlib.h>

#define TAIL_EVENTS 200000u /* events kept if a run has too many lines for a view */

struct reader {
    struct view *view;
    uint64_t from; /* the first event that the view gets */
    bool failed;
};

static void take_line(void *context, uint64_t event, const char *text)
{
    struct reader *const reader = context;

    if (event >= reader->from)
        reader->failed = !view_line(reader->view, text, strlen(text));
}

/* Returns false if the replay ran out of memory. If only the view did, it sets reader->failed. */
static bool replay_read(const struct octo_plan *plan, const struct octo_machine *machine,
                        struct reader *reader, struct octo_sim_result *result)
{
    const struct octo_watch watch = {.context = reader, .line = take_line};

    reader->view = view_create();
    if (reader->view == NULL || !min_run(plan, machine, UINT64_MAX, &watch, result))
        return false;
    octo_sim_last_lines(result, min_simulator, &watch);
    return true;
}

static void routine_watch(void *context, uint64_t event, const char *text)
{
    (void)event;
    view_routine_add(context, text);
}

/* Without its failure, a run may go on for much longer. */
struct view_routine *min_routine(const struct min_search *search)
{
    const struct octo_plan *const plan = &search->best;
    struct octo_plan calm;
    struct octo_sim_result result;

    if (plan->options.host != OCTO_SIM_HOST_PROGRAMS || min_lines(plan) == 0 ||
        !octo_plan_copy(&calm, plan))
        return NULL;
    calm.count = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose == OCTO_PLAN_OP)
            calm.lines[calm.count++] = plan->lines[i];
    }
    struct view_routine *routine = calloc(1, sizeof *routine);
    const struct octo_watch watch = {.context = routine, .line = routine_watch};
    /* If that run fails too, what it prints is not routine. */
    if (routine != NULL &&
        (!min_run(&calm, search->machine, 2 * search->cost.events, &watch, &result) ||
         (result.verdict.property != OCTO_PROPERTY_NONE &&
          result.verdict.property != OCTO_PROPERTY_NON_VACUOUS))) {
        free(routine);
        routine = NULL;
    }
    octo_plan_free(&calm);
    return routine;
}

char *min_story(const struct octo_plan *plan, const struct octo_machine *machine,
                const struct view_routine *routine)
{
    struct reader reader = {.from = 0};
    struct octo_sim_result result;
    char *text = NULL;
    size_t size = 0;

    bool told = replay_read(plan, machine, &reader, &result);
    if (told && reader.failed && result.events > TAIL_EVENTS) {
        view_destroy(reader.view);
        reader = (struct reader){.from = result.events - TAIL_EVENTS};
        told = replay_read(plan, machine, &reader, &result);
    }
    if (told)
        view_routine_use(reader.view, routine);
    FILE *const out = told ? open_memstream(&text, &size) : NULL;
    told = out != NULL && view_story(reader.view, result.verdict.why, out);
    told = out != NULL && fclose(out) == 0 && told;
    view_destroy(reader.view);
    if (told)
        return text;
    free(text);
    return NULL;
}

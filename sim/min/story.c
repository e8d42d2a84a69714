/* The story of a plan: its run is replayed into a view, which finds the causes of the violation
 * (sim/view/story.h). A view reads a trace, whether that comes from a run or from a file. */
#include "sim/min/replay.h"

#include "sim/min/follow.h"
#include "sim/plan/routine.h"
#include "sim/plan/tries.h"

#include <ctype.h>
#include <stdlib.h>

#define COMMAND_BYTES 1024u
#define TAIL_EVENTS   200000u /* events kept if a run has too many lines for a view */

struct reader {
    struct view *view;
    uint64_t from; /* the first event that the view gets */
    const char *command;
    bool failed;
};

static void take_line(void *context, uint64_t event, const char *text)
{
    struct reader *const reader = context;

    if (event >= reader->from)
        reader->failed = !view_line(reader->view, text, strlen(text));
}

static void cause_finish(const struct min_search *search, struct cause *cause,
                         const struct run_result *result, bool needs_losses)
{
    cause_take(cause, result, search->signature);
    if (search->job != nullptr)
        cause_plan_take(cause, &search->best, search->machine);
    cause_reduce(cause, needs_losses);
}

static bool plan_survey(const struct min_search *search, const struct octo_plan *plan,
                        struct cause *cause, struct run_result *result)
{
    const struct run_survey survey = cause_survey_of(cause, &plan->options);

    return min_replay_make((struct run_request){search->machine, plan, .survey = &survey}, result);
}

bool min_slips(const struct min_search *search, const struct octo_plan *plan)
{
    const struct cause *const own = search->cause;
    struct run_result result;
    struct cause found;

    if (own == nullptr || own->place_count == 0 || !plan_survey(search, plan, &found, &result))
        return false;
    cause_take(&found, &result, search->signature);
    cause_reduce(&found, true);
    found.fault_count = 0;
    return found.place_count > 0
               ? !cause_shares_file(own, &found)
               : cause_is_harsher(own, &found) && min_job_lists(search->job, &found);
}

bool min_cause_find(struct min_search *search, struct cause *cause)
{
    struct run_result result;

    if (!plan_survey(search, &search->best, cause, &result))
        return false;
    cause_finish(search, cause, &result,
                 search->best.options.host == OCTO_SIM_HOST_PROGRAMS &&
                     result.faults.of[FAULT_CLASS_FINAL_POWER_LOSS] > 0 &&
                     min_events_update(search) && min_losses_are_needed(search));
    cause->fault_count = 0;
    *search->job->cause = *cause;
    return true;
}

/* Returns false if the replay ran out of memory. If only the view did, it sets reader->failed. */
static bool replay_read(const struct min_search *search, struct reader *reader,
                        struct run_result *result)
{
    struct cause own, *const cause = search->job != NULL ? search->job->cause : &own;
    const struct run_survey survey = cause_survey(cause);
    const struct octo_watch watch = {.context = reader, .line = take_line};
    const struct run_request request = {search->machine, &search->best, .watch = &watch,
                                        .survey = &survey};

    reader->view = view_create();
    if (reader->view == NULL || !min_replay_make(request, result))
        return false;
    cause_finish(search, cause, result, search->needs_losses);
    if (!search->is_partial)
        view_is_minimized(reader->view);
    if (search->needs_losses)
        view_losses_are_needed(reader->view);
    octo_sim_last_lines(&result->sim, reader->command, &watch);
    return true;
}

static void routine_take(void *context, const struct trace_event *event)
{
    if (trace_is(event, "log"))
        view_routine_add(context, event->node, event->text);
}

/* Returns what the programs print without faults, or NULL. Without its failure, a run may go on for
 * much longer. */
static struct view_routine *routine_find(const struct min_search *search)
{
    const struct octo_plan *const plan = &search->best;
    struct octo_plan calm;
    struct octo_sim_result result;

    if (plan->options.host != OCTO_SIM_HOST_PROGRAMS || min_lines(plan) == 0 ||
        search->depth == MIN_NOTHING || !octo_plan_copy(&calm, plan))
        return NULL;
    const octo_time_ns start_end = plan_start_end(plan);
    calm.count = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        /* With the wait for the start, the run can begin at the checkpoint there. */
        if (plan->lines[i].key.purpose == OCTO_PLAN_OP ||
            (plan_line_is_wait(&plan->lines[i]) && plan->lines[i].at_ns < start_end))
            calm.lines[calm.count++] = plan->lines[i];
    }
    struct view_routine *routine = calloc(1, sizeof *routine);
    const struct run_survey survey = {.context = routine, .traced = routine_take};
    /* If that run fails too, what it prints is not routine. */
    if (routine != NULL &&
        (!min_run(&calm, search->machine, 2 * search->cost.events, &survey, &result) ||
         (result.verdict.property != OCTO_PROPERTY_NONE &&
          result.verdict.property != OCTO_PROPERTY_NON_VACUOUS))) {
        free(routine);
        routine = NULL;
    }
    octo_plan_free(&calm);
    return routine;
}

/* The page offers this command for a shell. */
static void command_write(const char *path, char command[COMMAND_BYTES])
{
    size_t size = (size_t)snprintf(command, COMMAND_BYTES, "%.200s --replay ", min_simulator);

    for (; *path != '\0' && size + 2 < COMMAND_BYTES; path++) {
        if (!isalnum((unsigned char)*path) && (unsigned char)*path < 0x80 &&
            strchr("/._-+", *path) == NULL)
            command[size++] = '\\';
        command[size++] = *path;
    }
    command[size] = '\0';
}

struct view *min_view(struct min_search *search, const char *path, struct min_replay *replay)
{
    char command[COMMAND_BYTES];
    struct reader reader = {.command = command};
    struct run_result result;

    command_write(path != NULL ? path : "PLAN", command);
    bool read = replay_read(search, &reader, &result);
    if (read && reader.failed && result.sim.events > TAIL_EVENTS) {
        view_destroy(reader.view);
        reader = (struct reader){.from = result.sim.events - TAIL_EVENTS, .command = command};
        read = replay_read(search, &reader, &result);
    }
    if (read)
        min_replay_take(&result, replay);
    struct view_routine *const routine = read ? routine_find(search) : NULL;
    if (routine != NULL)
        read = plan_routine_set(&search->best, view_routine_learn(reader.view, routine));
    free(routine);
    if (read)
        return reader.view;
    view_destroy(reader.view);
    return NULL;
}

char *min_story(struct view *view)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = view != NULL ? open_memstream(&text, &size) : NULL;
    const bool told = out != NULL && view_story(view, out);

    if (out != NULL && fclose(out) == 0 && told)
        return text;
    free(text);
    return NULL;
}

const char *min_plan_story(const char *text)
{
    const char *story = text;

    for (const char *line = text; *line != '\0' && strncmp(line, "# What happens:", 15) != 0;) {
        const bool is_comment = line[0] == '#' || line[0] == '\n';
        line += strcspn(line, "\n");
        line += *line == '\n';
        if (!is_comment)
            story = line;
    }
    return story + strspn(story, "\n");
}

/* Keeps what a run of programs does, as typed events. */
#include "sim/min/follow.h"
#include "sim/base/arrays.h"
#include "sim/min/replay.h"

#include <stdlib.h>

#define EVENTS_MAX (1u << 20)

static void event_add(struct min_events *events, struct min_event added)
{
    struct node_event *const event = &added.event;
    const size_t text = event->text != NULL ? strlen(event->text) + 1 : 0;
    const size_t target = event->target != NULL ? strlen(event->target) + 1 : 0;

    if (events->count == EVENTS_MAX)
        return;
    events->items = array_grown(events->items, events->count, sizeof *events->items);
    added.texts = malloc(text + target + 1);
    octo_assert(added.texts != NULL);
    if (event->text != NULL)
        event->text = memcpy(added.texts, event->text, text);
    if (event->target != NULL)
        event->target = memcpy(added.texts + text, event->target, target);
    events->items[events->count++] = added;
}

static void event_take(void *context, octo_time_ns now, const struct node_event *event,
                       octo_node_id leader, uint64_t number)
{
    struct min_events *const events = context;

    event_add(events, (struct min_event){.at = now, .leader = leader, .event = *event});
    if (event->kind == EVENT_SERVING) {
        events->cited.serves = now;
        events->cited.start_events = number;
    }
}

static void citation_take(void *context, uint32_t client, octo_time_ns began)
{
    struct min_citations *const cited = &((struct min_events *)context)->cited;

    if (cited->count == MIN_CITED_MAX)
        return;
    cited->items[cited->count].client = client;
    cited->items[cited->count++].began = began;
}

static void loss_take(void *context, octo_time_ns now, octo_node_id node, const char *word,
                      const char *path)
{
    event_add(context,
              (struct min_event){.at = now, .event = {.node = node, .text = word, .target = path}});
}

static void site_take(void *context, octo_time_ns now, const struct octo_key *key, uint32_t faults)
{
    struct min_events *const events = context;

    (void)faults;
    if (events->site_count == EVENTS_MAX)
        return;
    events->sites = array_grown(events->sites, events->site_count, sizeof *events->sites);
    events->sites[events->site_count++] = (struct min_site){*key, now, events->count, false};
}

static void failure_take(void *context, uint32_t fault)
{
    struct min_events *const events = context;

    (void)fault;
    if (events->site_count < EVENTS_MAX && events->count < EVENTS_MAX)
        events->sites[events->site_count - 1].failed = true;
}

static void time_take(void *context, const struct trace_event *event)
{
    min_times_take(((struct min_events *)context)->times, event);
}

void min_events_free(struct min_events *events)
{
    for (size_t i = 0; i < events->count; i++)
        free(events->items[i].texts);
    free(events->items);
    free(events->sites);
    *events = (struct min_events){.count = 0};
}

bool min_events_record(struct min_search *search, const struct octo_plan *from,
                       struct min_times *times, struct octo_plan *plan, struct min_replay *replay)
{
    const struct run_survey survey = {.context = search->events,
                                      .traced = times != NULL ? time_take : NULL,
                                      .event = event_take,
                                      .cited = citation_take,
                                      .lost = loss_take,
                                      .may_fail = site_take,
                                      .injects = failure_take};

    min_events_free(search->events);
    search->events->cited.keys = search->cited.keys;
    search->events->times = times;
    if (times != NULL)
        min_times_begin(times, from);
    /* Only a seed leaves faults out, and a plan ignores the omission. */
    const bool is_seed = search->job != NULL && from->base == OCTO_BASE_SEEDED && from->count == 0;
    const struct run_request request = {search->machine,  is_seed ? NULL : from,
                                        &from->options,   is_seed ? search->job->omission : NULL,
                                        .sought = from,   .recording = plan,
                                        .survey = &survey};
    static struct run_result result;
    const bool ran = min_replay_make(request, &result);
    if (ran)
        min_replay_take(&result, replay);
    search->cited = search->events->cited;
    return ran;
}

static octo_time_ns last_wait_time(const struct octo_plan *plan, uint32_t most, uint32_t *count)
{
    octo_time_ns at = 0;

    *count = 0;
    for (uint32_t i = 0; i < plan->count && *count < most; i++) {
        at = plan_line_is_wait(&plan->lines[i]) ? plan->lines[i].at_ns : at;
        *count += plan_line_is_wait(&plan->lines[i]);
    }
    return at;
}

octo_time_ns min_time_recorded(const struct octo_plan *recording, const struct octo_plan *plan,
                               octo_time_ns time)
{
    uint32_t fired;
    const octo_time_ns is = last_wait_time(recording, UINT32_MAX, &fired);
    const octo_time_ns was = last_wait_time(plan, fired, &fired);

    return time >= was ? time - was + is : time;
}

/* A plan without operations has them generated. So it gets none, and another keeps at least one. */
bool min_programs_confirm(struct min_search *search, struct min_times *times)
{
    struct octo_plan plan = {.form = OCTO_PLAN_READABLE};
    struct min_replay replay;
    const struct octo_plan *const best = &search->best;
    const bool alike =
        min_events_record(search, best, times, &plan, &replay) && min_alike(search, &replay);

    min_plan_header(&plan, best);
    plan.quiet_ns = min_time_recorded(&plan, best, best->quiet_ns);
    plan.stage_ns = min_time_recorded(&plan, best, best->stage_ns);
    if (plan_operations(best) == 0)
        (void)min_lines_drop(&plan, min_is_operation);
    if (alike && (plan_operations(&plan) > 0 || plan_operations(best) == 0))
        min_adopt(search, &plan, &replay);
    search->events->name = alike ? min_plan_name(best, 0) : 0;
    octo_plan_free(&plan);
    return alike;
}

bool min_events_update(struct min_search *search)
{
    return !min_stop && (search->events->name == min_plan_name(&search->best, 0) ||
                         min_programs_confirm(search, NULL));
}

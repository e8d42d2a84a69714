#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/files/volume.h"
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>
#include <stdlib.h>

#define MARK       ":may-lose"
#define HINDRANCES (HARM_PAUSE | HARM_DISK_SLOW | HARM_DISK_FULL | HARM_DISK_ERROR | HARM_MEMORY)

static struct losses *losses_of(const struct octo_world *world)
{
    return &run_of(world)->judgement->losses;
}

static bool is_allowed(const struct octo_world *world)
{
    return run_of(world)->programs->texts[PROGRAMS_MAY_LOSE] != NULL;
}

/* ---- The clock ------------------------------------------------------------------------------- */

/* An error that goes on for further operations is recorded only at each of them. */
static bool some_disk_fails(const struct octo_world *world)
{
    const struct linux_model *const model = run_of(world)->model;
    bool fails = false;

    for (octo_node_id id = 1; id <= world->options.node_count && !world_healed(world); id++)
        fails |= linux_disk_failed(model, id) && linux_volume(model, id)->lasting_count > 0;
    return fails;
}

/* The record of harms has only their ends, so each counts as if it had begun at the last call. */
octo_time_ns losses_clock(struct octo_world *world)
{
    struct losses *const losses = losses_of(world);
    const octo_time_ns until =
        some_disk_fails(world) ? world->now : harmed_until(world, EVERY_NODE, HINDRANCES);

    losses->clock += world->now - octo_min_u64(octo_max_u64(until, losses->read_at), world->now);
    losses->read_at = world->now;
    return losses->clock;
}

/* ---- Marks ----------------------------------------------------------------------------------- */

/* An answer that was still in flight at the crash has the age 0. */
static octo_time_ns age_at(const struct history_event *answer, const struct node_crash *crash)
{
    return crash->clock - octo_min_u64(answer->clock, crash->clock);
}

/* Returns the first crash after an event of the history, or NULL. */
static const struct node_crash *crash_after(const struct losses *losses, size_t event)
{
    size_t at = 0;

    BINARY_SEARCH(at, losses->crash_count, losses->crashes[at].event_count > event);
    return at < losses->crash_count ? &losses->crashes[at] : NULL;
}

static void marked_add(struct octo_world *world, uint32_t number)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;
    const char *const line = history->text + history->events[history->events[number].operation].at;
    const char *const function = strchr(strchr(line, ':') + 1, ':');
    struct losses *const losses = losses_of(world);

    if (begins_with(function, ":dequeue "))
        return;
    losses->marked = array_grown(losses->marked, losses->marked_count, sizeof *losses->marked);
    losses->marked[losses->marked_count++] =
        (struct marked_write){.event = number,
                              .value = strtoll(strchr(function, ' '), NULL, 10),
                              .removes = begins_with(function, ":remove ")};
}

/* Marks an event if it ends a change that the crash may take. */
static void event_judge(struct octo_world *world, uint32_t number, const struct node_crash *crash)
{
    struct programs_run *const run = run_of(world);
    struct history_event *const event = &run->judgement->history.events[number];
    const octo_time_ns limit = run->programs->may_lose_ns;

    if (event->change == CHANGE_NONE || event->may_be_lost || crash == NULL)
        return;
    if (event->change == CHANGE_ACKNOWLEDGED &&
        (limit == 0 || octo_max_u64(event->clock, event->survived_clock) + limit < crash->clock))
        return;
    event->may_be_lost = true;
    operations_mark(world, number, MARK);
    marked_add(world, number);
    observations_add(&run->reached, OBSERVED_EXCUSE, "writes that 'may-lose' lets a crash take", 1);
}

void losses_answered(struct octo_world *world)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;
    const uint32_t last = (uint32_t)history->event_count - 1;

    if (is_allowed(world))
        event_judge(world, last, crash_after(losses_of(world), history->events[last].operation));
}

void losses_unmark(struct octo_world *world, size_t index)
{
    struct losses *const losses = losses_of(world);
    const uint32_t number = losses->marked[index].event;
    struct history_event *const event = &run_of(world)->judgement->history.events[number];

    event->may_be_lost = false;
    event->survived_clock = losses_clock(world);
    operations_unmark(world, number, " " MARK);
    losses->marked[index] = losses->marked[--losses->marked_count];
}

void losses_fault(struct octo_world *world, enum octo_fault kind, uint32_t actor)
{
    struct losses *const losses = losses_of(world);
    const size_t event_count = run_of(world)->judgement->history.event_count;
    const bool loses_power = kind == OCTO_FAULT_POWER_LOSS || kind == OCTO_FAULT_CRASH_AT_IO;

    if (actor == 0 || actor > world->options.node_count ||
        !(loses_power || kind == OCTO_FAULT_KILL ||
          (kind == OCTO_FAULT_DISK_WIPE && world->hosts[actor].up)))
        return;
    losses->crashes = array_grown(losses->crashes, losses->crash_count, sizeof *losses->crashes);
    losses->crashes[losses->crash_count++] = (struct node_crash){.time = world->now,
                                                                 .clock = losses_clock(world),
                                                                 .event_count = event_count,
                                                                 .node = actor,
                                                                 .loses_power = loses_power};
    for (size_t i = 0; i < losses->marked_count; i++)
        losses->marked[i].witnesses = 0;
    for (uint32_t i = 0; i < event_count && is_allowed(world); i++)
        event_judge(world, i, &losses->crashes[losses->crash_count - 1]);
}

/* ---- Reports --------------------------------------------------------------------------------- */

static void key_name(struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;

    if (is_allowed(world))
        evidence_add(world, "            that is more than 'may-lose: %.32s' allows\n",
                     programs->texts[PROGRAMS_MAY_LOSE]);
    else if (programs->workload == GENERATED_SET || programs->workload == GENERATED_LOG ||
             programs->workload == GENERATED_QUEUE)
        evidence_add(world, "            if the system's manual lets a crash take such a write, "
                            "add 'may-lose' under 'programs'\n");
}

void losses_explain(struct octo_world *world, const struct history_source *write, uint32_t seen,
                    uint32_t missed)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;
    const struct history_event *const answer = event_at(history, write->answered);
    const struct node_crash *const crash =
        crash_after(losses_of(world), (size_t)(event_at(history, seen) - history->events));

    if (crash == NULL || crash->time > event_at(history, missed)->time) {
        if (is_allowed(world))
            evidence_add(world, "  age       no kill or power loss explains this, so 'may-lose' "
                                "does not apply\n");
        return;
    }
    const octo_time_ns age = crash->time - octo_min_u64(answer->time, crash->time);
    if (strncmp(strchr(history->text + answer->at, ':'), ":ok ", 4) != 0)
        evidence_add(world, "  age       the write had not been acknowledged");
    else
        evidence_add(world, "  age       the write was %" PRIu64 " ms old",
                     age / (uint64_t)OCTO_MS);
    evidence_add(world, " when %s %s at %" PRIu64 " ms",
                 linux_name(run_of(world)->model, crash->node),
                 crash->loses_power ? "lost power" : "was killed", crash->time / (uint64_t)OCTO_MS);
    if (answer->change == CHANGE_ACKNOWLEDGED && age >= age_at(answer, crash) + OCTO_MS)
        evidence_add(world, ", or %" PRIu64 " ms without pauses and slow or failing disks",
                     age_at(answer, crash) / (uint64_t)OCTO_MS);
    evidence_add(world, "\n");
    key_name(world);
}

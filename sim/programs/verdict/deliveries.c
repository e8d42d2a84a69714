#include "sim/programs/verdict/verdict.h"

/* A process that sends between its operations may have queued the requests that it gave up. With
 * `concurrency` or `deadlines`, it may also send them during its other operations. */
void deliveries_sent(struct octo_world *world, uint32_t computer)
{
    struct programs_run *const run = run_of(world);
    struct delivery_client *const client = &run->judgement->deliveries.computers[computer];
    const bool overlaps = run->programs->concurrency > 1 || run->programs->deadlines;

    client->delivered_at = world->now;
    if (client->first == 0 || (client->pending > 0 && !overlaps) ||
        !linux_runs(run->model, computer) ||
        client->incarnation != run->computers[computer].incarnation)
        return;
    for (size_t i = client->first - 1; i < run->judgement->history.event_count; i++) {
        struct history_event *const event = &run->judgement->history.events[i];
        if (event->computer == computer && event->undelivered) {
            event->undelivered = false;
            run->judgement->deliveries.unmarked--;
        }
    }
    client->first = 0;
}

static const struct history_event *last_invocation(const struct printed_history *history)
{
    return &history->events[history->events[history->event_count - 1].operation];
}

void deliveries_dequeued(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct history_event *const call = last_invocation(&run->judgement->history);

    run->judgement->deliveries.blind |=
        run->judgement->deliveries.computers[call->computer].delivered_at <= call->time;
}

void deliveries_unknown(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct history_event *const call = last_invocation(&run->judgement->history);
    const uint32_t computer = call->computer;
    struct delivery_client *const client = &run->judgement->deliveries.computers[computer];

    run->judgement->deliveries.indeterminate++;
    if (computer < FIRST_CLIENT || client->delivered_at > call->time ||
        service_heard(world, computer, call->event) != 0)
        return;
    const bool lives = !run->computers[computer].is_lost;
    if (linux_may_deliver(run->model, computer, call->time, lives))
        return;
    run->judgement->history.events[run->judgement->history.event_count - 1].undelivered = true;
    run->judgement->deliveries.unmarked++;
    if (client->first == 0 || client->incarnation != run->computers[computer].incarnation)
        client->first = (uint32_t)run->judgement->history.event_count;
    client->incarnation = run->computers[computer].incarnation;
}

uint32_t deliveries_excuses(const struct octo_world *world)
{
    const struct deliveries *const deliveries = &run_of(world)->judgement->deliveries;

    return deliveries->indeterminate - (deliveries->blind ? 0 : deliveries->unmarked);
}

void deliveries_mark(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    for (uint32_t i = 0;
         run->judgement->deliveries.unmarked > 0 && !run->judgement->deliveries.blind; i++) {
        octo_assert(i < run->judgement->history.event_count);
        if (!run->judgement->history.events[i].undelivered)
            continue;
        run->judgement->history.events[i].undelivered = false;
        run->judgement->deliveries.unmarked--;
        run->judgement->deliveries.indeterminate--;
        operations_mark(world, i, ":undelivered");
    }
}

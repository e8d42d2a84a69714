#include "server/gateway/window.h"

/* These are times in twelfths of the horizon. */
#define SLOW         2u /* A full window whose requests queue for this long means overload. */
#define PERIOD       2u
#define TARGET_LEAST 3u /* A node with half of the entries or more aims at this latency, */
#define TARGET_MOST  7u /* and one with a quarter or less at this one. */
#define PROBED       5u /* A node whose target is below this measures the base latency. */
#define DISTANCE_MOST                                                                          \
    6u                /* From this least latency on, only a probe can tell distance from load. \
                       */
#define START_MOST 8u /* Slow start aims at this latency at most. */
#define LATE       9u
#define WHOLE      12u

#define PROBE_HORIZONS  4u         /* horizons between two probes, at least */
#define ALONE           2u         /* A request that saw no more entries than this did not queue. */
#define ONE             256u       /* Factors are in fixed point. */
#define GAIN_MAX        (1u << 24) /* This keeps their products within 64 bits. */
/* Other nodes see the same spare capacity, so each takes only 1 / GROWTH of it. */
#define GROWTH          4u
#define BACKOFF         4u  /* Repeated elections divide the window by this. */
#define NEAR_SHARE      24u /* A latency below this part of the horizon needs no slow start. */
#define START_GAIN      2u  /* Slow start multiplies the window by this in a round trip, */
#define START_GAIN_MOST 4u  /* or by this if it has seen that the load does not matter. */

static octo_time_ns span(const struct window *window, uint32_t twelfths)
{
    return window->horizon_ns * twelfths / WHOLE;
}

/* An idle node forgets what it has measured. */
static bool is_fresh(const struct window *window, octo_time_ns now)
{
    return now - window->measured_at <= 2 * window->timeout_ns;
}

static octo_time_ns slowest(const struct window *window)
{
    return octo_max_u64(window->slowest[0], window->slowest[1]);
}

static bool is_below(struct load load, struct load limit)
{
    return load.count < limit.count && load.bytes < limit.bytes;
}

static struct load load_min(struct load a, struct load b)
{
    return (struct load){octo_min_u64(a.count, b.count), octo_min_u64(a.bytes, b.bytes)};
}

static struct load load_max(struct load a, struct load b)
{
    return (struct load){octo_max_u64(a.count, b.count), octo_max_u64(a.bytes, b.bytes)};
}

static struct load limit_of(const struct window *window, octo_time_ns now)
{
    const struct load limit =
        is_fresh(window, now) ? load_max(window->best[0], window->best[1]) : window->initial;

    return window->strained ? limit : load_max(limit, window->initial);
}

/* This rounds up, so that small windows can grow. */
static struct load load_times(struct load load, uint64_t gain)
{
    return (struct load){(load.count * gain + ONE - 1) / ONE, (load.bytes * gain + ONE - 1) / ONE};
}

/* Returns the load at which the latency would be `target`. */
static struct load load_for(struct load load, octo_time_ns latency, octo_time_ns target)
{
    uint64_t gain = octo_min_u64(target * ONE / octo_max_u64(latency, 1), GAIN_MAX);

    if (gain > ONE)
        gain = ONE + (gain - ONE) / GROWTH;
    return load_times(load, gain);
}

/* Answers come in batches. A request that is admitted near one counts it as in flight, although
 * its work is done, and so overrates the cluster. The age of that load may be what it really costs,
 * or only a stall. So the window may grow until that cost would be a third of the timeout,
 * or exceed every target. */
static uint32_t gain_limit(const struct window *window, octo_time_ns now)
{
    const uint64_t count = window->flying.count;
    const octo_time_ns mean_age = (count * now - window->admitted_sum) / count;
    const octo_time_ns most = octo_min_u64(window->timeout_ns / 3, span(window, TARGET_MOST));
    const uint64_t gain = most * ONE / octo_max_u64(mean_age, 1);

    return (uint32_t)octo_max_u64(ONE, octo_min_u64(gain, GAIN_MAX));
}

/* The slope is steep, because a follower may see twice the leader's latency: its answers wait
 * behind the entries on the link. */
static octo_time_ns fair_target(const struct window *window, const struct ticket *ticket)
{
    const uint64_t own = window->ended - ticket->ended;
    const uint64_t all = octo_max_u64(window->entries, ticket->entries + own) - ticket->entries;
    const octo_time_ns most = span(window, TARGET_MOST);

    octo_assert(window->ended > ticket->ended);
    if (window->entries == 0 || 4 * own <= all)
        return most;
    return most - span(window, TARGET_MOST - TARGET_LEAST) / all * octo_min_u64(4 * own - all, all);
}

/* A cluster that is slow without any load needs a larger window, not a smaller one. */
static octo_time_ns target_of(const struct window *window, octo_time_ns fair, octo_time_ns latency)
{
    const octo_time_ns base = window->base_ns;

    if (latency <= base + base / 8 && latency < span(window, LATE))
        return octo_max_u64(fair, 3 * latency);
    return octo_min_u64(octo_max_u64(fair, base + (window->base_alone ? base : base / 2)),
                        span(window, TARGET_MOST));
}

/* ---- Slow start ------------------------------------------------------------------------------ */

/* Returns 0 if the distance is unknown, or so short that the usual estimate grows as fast. */
static octo_time_ns distance_of(const struct window *window)
{
    const octo_time_ns least = window->start.least_ns;

    return least >= window->horizon_ns / NEAR_SHARE && least < span(window, DISTANCE_MOST) ? least
                                                                                           : 0;
}

static bool in_slow_start(const struct window *window, octo_time_ns now)
{
    return !window_saturated(window, now) && distance_of(window) != 0;
}

/* Slow start may add as much latency as a cluster without any distance would have. */
static octo_time_ns start_target(const struct window *window)
{
    const octo_time_ns least = window->start.least_ns;

    return octo_min_u64(least + octo_max_u64(least, span(window, TARGET_LEAST)),
                        span(window, START_MOST));
}

/* Returns the part of a load that exceeds an earlier one, in fixed point. */
static uint64_t part_added(uint64_t load, uint64_t earlier)
{
    return load > earlier ? (load - earlier) * ONE / load : 0;
}

/* The least latency may itself have been spent in a queue. So the first gain reaches the target
 * only if all of the latency grows with the load. The second extends the line from the first answer
 * through this one. */
static struct load start_load(const struct window *window, struct load load, octo_time_ns latency)
{
    const struct slow_start *start = &window->start;
    const octo_time_ns target = start_target(window);

    octo_assert(latency > 0 && latency >= start->least_ns);
    if (latency >= target)
        return (struct load){0};
    const uint64_t sure = octo_min_u64(target * ONE / latency, START_GAIN * ONE);
    const uint64_t added = octo_min_u64(part_added(load.count, start->first.count),
                                        part_added(load.bytes, start->first.bytes));
    const uint64_t seen =
        ONE + added * (target - latency) / octo_max_u64(latency - start->least_ns, 1);
    /* A link shows no queue until it is full. Even then, no request must time out. */
    const uint64_t most =
        octo_min_u64(window->timeout_ns / 2 * ONE / latency, START_GAIN_MOST * ONE);
    return load_times(load, octo_max_u64(sure, octo_min_u64(seen, most)));
}

static void start_note(struct window *window, octo_time_ns now, const struct ticket *ticket,
                       octo_time_ns latency)
{
    if (window->start.least_ns == OCTO_NEVER) {
        window->start.first = load_max(window->flying, ticket->with);
        window->start.first_at = now;
    }
    window->start.least_ns = octo_min_u64(window->start.least_ns, latency);
}

/* Returns true if this request has queued for long, and so had one that was answered before it was
 * sent. */
static bool start_ends(struct window *window, octo_time_ns now, const struct ticket *ticket)
{
    struct slow_start *start = &window->start;

    if (now - ticket->at < start->least_ns + span(window, SLOW))
        return false;
    if (start->queued_at == 0 || now - start->queued_at > window->timeout_ns)
        start->queued_since = now;
    start->queued_at = now;
    return ticket->at >= start->queued_since;
}

/* ---- Measurements ---------------------------------------------------------------------------- */

static void estimate_add(struct window *window, octo_time_ns now, struct load load)
{
    if (!is_fresh(window, now)) {
        window->best[0] = (struct load){0};
        window->slowest[0] = 0;
        window->strained = window->probes = false;
    }
    /* An overload that has ended in an idle period does not return with the next answer. */
    window->saturated = window_saturated(window, now);
    if (now - window->period_at >= span(window, PERIOD)) {
        window->best[1] = window->best[0];
        window->best[0] = (struct load){0};
        window->slowest[1] = window->slowest[0];
        window->slowest[0] = 0;
        window->period_at = now;
    }
    window->best[0] = load_max(window->best[0], load);
    window->measured_at = now;
}

static void lateness_note(struct window *window, octo_time_ns now, const struct ticket *ticket)
{
    if (window->late_at == 0 || now - window->late_at > 2 * window->timeout_ns)
        window->late_since = now;
    window->late_at = now;
    window->strained = window->strained || ticket->at >= window->late_since;
    window->best[1] = (struct load){0};
}

/* A distant cluster is slow without any load. Its overload is over once no request has to wait. */
static bool overload_is_over(const struct window *window, octo_time_ns now)
{
    const bool calm = now - window->waited_at > window->horizon_ns;

    return slowest(window) < span(window, SLOW) + (calm ? distance_of(window) : 0);
}

static void measure(struct window *window, octo_time_ns now, const struct ticket *ticket,
                    bool timed_out)
{
    const octo_time_ns latency = octo_max_u64(now - ticket->at, timed_out ? window->horizon_ns : 0);
    const octo_time_ns fair = fair_target(window, ticket);

    octo_assert(ticket->with.count > 0);
    window->base_ns = octo_min_u64(window->base_ns, latency);
    octo_time_ns target = target_of(window, fair, latency);
    struct load load = load_for(ticket->with, latency, target);
    if (!timed_out)
        start_note(window, now, ticket, latency);
    const bool starts = in_slow_start(window, now) && latency < span(window, LATE);
    if (starts) {
        load = load_max(load, start_load(window, ticket->with, latency));
        target = octo_max_u64(target, start_target(window));
    }
    estimate_add(window, now, load_min(load, load_times(ticket->with, ticket->gain_max)));
    if (latency >= span(window, SLOW))
        window->slow_at = now;
    if (ticket->waited)
        window->waited_at = now;
    window->strained = window->strained || (ticket->waited && latency > target);
    if (latency >= span(window, LATE))
        lateness_note(window, now, ticket);
    window->slowest[0] = octo_max_u64(window->slowest[0], latency);
    if (latency >= span(window, SLOW) && (ticket->waited || timed_out) &&
        (!starts || start_ends(window, now, ticket)))
        window->saturated = true;
    else if (overload_is_over(window, now))
        window->saturated = false;
    if (is_below(window->initial, window->best[0]))
        window->strained = false;
    if (window->saturated && latency > target && fair < span(window, PROBED) &&
        now >= window->probe_at)
        window->probes = true;
}

/* Returns true if the ticket was the probe. */
static bool probe_ended(struct window *window, octo_time_ns now, const struct ticket *ticket)
{
    if (!window->probes || ticket->with.count > 1)
        return false;
    window->probes = false;
    window->probe_at = now + PROBE_HORIZONS * window->horizon_ns;
    return true;
}

/* ---- The interface --------------------------------------------------------------------------- */

void window_init(struct window *window, octo_time_ns timeout_ns, octo_time_ns horizon_ns,
                 struct load initial)
{
    *window = (struct window){.timeout_ns = timeout_ns,
                              .horizon_ns = horizon_ns,
                              .initial = initial,
                              .start = {.least_ns = OCTO_NEVER}};
}

void window_leader_changed(struct window *window)
{
    window->start.least_ns = OCTO_NEVER;
}

/* Every new leader gets all that is in flight at once. If that is what makes it yield, no request
 * is ever measured, and the elections go on for as long as the load does. */
void window_leader_lost(struct window *window, octo_time_ns now)
{
    const struct load sent = load_max(window->flying, window->opening);

    if (sent.count == 0)
        return;
    if (!window->leader_lost) {
        window->leader_lost = true;
        return;
    }
    const struct load limit = load_min(limit_of(window, now), load_max(sent, window->initial));
    estimate_add(window, now, (struct load){0});
    window->slow_at = now;
    window->best[0] = window->best[1] = load_times(limit, ONE / BACKOFF);
    window->strained = true;
}

bool window_open(const struct window *window, octo_time_ns now)
{
    const struct load limit = limit_of(window, now);

    if (window->flying.count + window->opening.count == 0)
        return true;
    return !(window->probes && is_fresh(window, now)) && is_below(window->flying, limit) &&
           is_below(window->opening, limit);
}

void window_admit(struct window *window, octo_time_ns now, uint32_t command_bytes,
                  struct ticket *ticket)
{
    struct load *load = ticket->opens ? &window->opening : &window->flying;

    /* A node that has been idle for long is not overloaded. Now and then, it measures the distance
     * anew, because routes change. */
    if (window->flying.count + window->opening.count == 0 && !ticket->waited) {
        window->saturated = window->saturated && now - window->measured_at <= window->horizon_ns;
        if (!window->saturated && now - window->start.first_at > window->timeout_ns)
            window->start.least_ns = OCTO_NEVER;
    }
    ticket->bytes = command_bytes + window->result_bytes;
    load->count++;
    load->bytes += ticket->bytes;
    ticket->with = window->flying;
    ticket->ended = window->ended;
    ticket->entries = window->entries;
    ticket->at = now;
    if (ticket->opens)
        return;
    window->admitted_sum += now;
    ticket->gain_max = gain_limit(window, now);
}

void window_end(struct window *window, octo_time_ns now, const struct ticket *ticket,
                enum ending ending, uint32_t result_bytes)
{
    struct load *load = ticket->opens ? &window->opening : &window->flying;

    octo_assert(load->count > 0);
    octo_assert(load->bytes >= ticket->bytes);
    load->count--;
    load->bytes -= ticket->bytes;
    octo_assert(load->count > 0 || load->bytes == 0);
    window->admitted_sum -= ticket->opens ? 0 : ticket->at;
    window->ended++;
    switch (ticket->opens ? ENDING_OTHER : ending) {
    case ENDING_OTHER:
        break;
    case ENDING_ANSWERED:
        if (probe_ended(window, now, ticket)) {
            window->base_ns = now - ticket->at;
            window->base_alone = window->entries <= ticket->entries + ALONE;
            break;
        }
        window->result_bytes = (7 * window->result_bytes + result_bytes) / 8;
        /* A repeated request is answered from its session, ahead of the others. */
        if (4 * (window->ended - ticket->ended) < 3 * ticket->with.count)
            break;
        window->answered_at = now;
        window->answered_ticket_at = ticket->at;
        measure(window, now, ticket, false);
        break;
    case ENDING_TIMED_OUT:
        (void)probe_ended(window, now, ticket);
        /* A timeout says nothing about the load during an outage, or if the request was admitted
         * very late. */
        if (now - ticket->at >= span(window, TARGET_MOST) &&
            (window->entries > ticket->entries || window->answered_at > ticket->at))
            measure(window, now, ticket, true);
        break;
    case ENDING_ABANDONED:
        (void)probe_ended(window, now, ticket);
        /* Clients may have a shorter timeout of their own. This estimate matters only if no request
         * is answered. */
        if (now - ticket->at >= span(window, 1)) {
            estimate_add(window, now, load_for(ticket->with, 2, 1));
            window->slow_at = now;
        }
        break;
    }
}

bool window_saturated(const struct window *window, octo_time_ns now)
{
    return window->saturated && now - window->slow_at <= window->timeout_ns;
}

uint64_t window_count(const struct window *window)
{
    return window->probes ? octo_max_u64(window->best[0].count, window->flying.count)
                          : window->flying.count;
}

octo_time_ns window_needed_ns(const struct window *window, octo_time_ns now)
{
    const octo_time_ns latency = is_fresh(window, now) ? slowest(window) : 0;
    const octo_time_ns usual = octo_max_u64(distance_of(window), span(window, SLOW));

    /* Unless the cluster is overloaded, a latency beyond the distance was a stall, which is over.
     */
    if (!window_saturated(window, now))
        return octo_min_u64(2 * octo_min_u64(latency, usual), window->timeout_ns / 3);
    return octo_min_u64(latency + latency / 2, window->timeout_ns / 4 * 3);
}

#include "server/gateway/window.h"

/* These are times in twelfths of the horizon. */
#define SLOW         2u /* From this latency on, a full window means overload. */
#define PERIOD       2u
#define TARGET_LEAST 3u /* A node with half of the entries or more aims at this latency, */
#define TARGET_MOST  7u /* and one with a quarter or less at this one. */
#define PROBED       5u /* A node whose target is below this measures the base latency. */
#define LATE         9u
#define WHOLE        12u

#define PROBE_HORIZONS 4u         /* It is measured at most once in this time. */
#define ALONE          2u         /* A request that saw no more entries than this did not queue. */
#define ONE            256u       /* Factors are in fixed point. */
#define GAIN_MAX       (1u << 24) /* This keeps their products within 64 bits. */
#define GROWTH         4u /* Other nodes see the same spare capacity, so each takes this part of it. */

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

static struct load load_max(struct load a, struct load b)
{
    return (struct load){octo_max_u64(a.count, b.count), octo_max_u64(a.bytes, b.bytes)};
}

/* Returns the load at which the latency would be `target`. It rounds up, so that small windows can
 * grow. */
static struct load load_for(struct load load, octo_time_ns latency, octo_time_ns target)
{
    uint64_t gain = octo_min_u64(target * ONE / octo_max_u64(latency, 1), GAIN_MAX);

    if (gain > ONE)
        gain = ONE + (gain - ONE) / GROWTH;
    return (struct load){(load.count * gain + ONE - 1) / ONE, (load.bytes * gain + ONE - 1) / ONE};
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

static void measure(struct window *window, octo_time_ns now, const struct ticket *ticket,
                    bool timed_out)
{
    const octo_time_ns latency = octo_max_u64(now - ticket->at, timed_out ? window->horizon_ns : 0);
    const octo_time_ns fair = fair_target(window, ticket);

    octo_assert(ticket->with.count > 0);
    window->base_ns = octo_min_u64(window->base_ns, latency);
    const octo_time_ns target = target_of(window, fair, latency);
    estimate_add(window, now, load_for(ticket->with, latency, target));
    window->strained = window->strained || (ticket->waited && latency > target);
    if (latency >= span(window, LATE))
        lateness_note(window, now, ticket);
    window->slowest[0] = octo_max_u64(window->slowest[0], latency);
    if (latency >= span(window, SLOW) && (ticket->waited || timed_out))
        window->saturated = true;
    else if (slowest(window) < span(window, SLOW))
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

void window_init(struct window *window, octo_time_ns timeout_ns, octo_time_ns horizon_ns,
                 struct load initial)
{
    *window =
        (struct window){.timeout_ns = timeout_ns, .horizon_ns = horizon_ns, .initial = initial};
}

bool window_open(const struct window *window, octo_time_ns now)
{
    const bool fresh = is_fresh(window, now);
    struct load limit = fresh ? load_max(window->best[0], window->best[1]) : window->initial;

    if (!window->strained)
        limit = load_max(limit, window->initial);
    if (window->flying.count + window->opening.count == 0)
        return true;
    return !(window->probes && fresh) && is_below(window->flying, limit) &&
           is_below(window->opening, limit);
}

void window_admit(struct window *window, octo_time_ns now, uint32_t command_bytes,
                  struct ticket *ticket)
{
    struct load *load = ticket->opens ? &window->opening : &window->flying;

    ticket->bytes = command_bytes + window->result_bytes;
    load->count++;
    load->bytes += ticket->bytes;
    ticket->with = window->flying;
    ticket->ended = window->ended;
    ticket->entries = window->entries;
    ticket->at = now;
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
        /* An outage shows nothing, and neither does a request that was admitted very late. */
        if (now - ticket->at >= span(window, TARGET_MOST) &&
            (window->entries > ticket->entries || window->answered_at > ticket->at))
            measure(window, now, ticket, true);
        break;
    case ENDING_ABANDONED:
        (void)probe_ended(window, now, ticket);
        /* Clients may have a shorter timeout of their own. This counts only if none is answered. */
        if (now - ticket->at >= span(window, 1))
            estimate_add(window, now, load_for(ticket->with, 2, 1));
        break;
    }
}

bool window_saturated(const struct window *window, octo_time_ns now)
{
    return window->saturated && now - window->measured_at <= window->timeout_ns;
}

uint64_t window_count(const struct window *window)
{
    return window->probes ? octo_max_u64(window->best[0].count, window->flying.count)
                          : window->flying.count;
}

octo_time_ns window_needed_ns(const struct window *window, octo_time_ns now)
{
    const octo_time_ns latency = is_fresh(window, now) ? slowest(window) : 0;

    /* Unless the cluster is overloaded, a long latency was a stall, which is over. */
    if (!window_saturated(window, now))
        return 2 * octo_min_u64(latency, span(window, SLOW));
    return octo_min_u64(latency + latency / 2, window->timeout_ns / 4 * 3);
}

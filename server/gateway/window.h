/* An admission window: how much a node may have in flight so that it is answered in time. Private
 * to server/gateway/.
 *
 * Requests are answered in order. If one had F requests or bytes in flight with it and took the
 * time L, the cluster handles at least F in L, whether a link, a disk or a processor limits it
 * (Little's law). The window is what that rate completes in a target latency. A healthy cluster
 * answers in milliseconds, so a few answers open the window beyond any load.
 *
 * That estimate is far too low if most of L is distance, or the time for a sync. So until such a
 * node is overloaded, its window is in *slow start*: the least latency counts as distance, and only
 * what exceeds it as queueing. The window doubles in each round trip, and quadruples once a higher
 * load has shown no higher latency. Two rounds with long queues end that; one may have been a
 * stall.
 *
 * Each node has its own window, and all see about the same latency. They converge to equal shares
 * because a node's target is the lower, the more of the log's entries are its own.
 */
#ifndef OCTO_SERVER_GATEWAY_WINDOW_H
#define OCTO_SERVER_GATEWAY_WINDOW_H

#include "kernel/kernel.h"

struct load {
    uint64_t count, bytes;
};

/* A request holds a ticket while it is in flight. */
struct ticket {
    uint64_t bytes;
    struct load with;        /* load in flight just after its admission */
    uint64_t ended, entries; /* the window's values at that time */
    octo_time_ns at;
    uint32_t gain_max; /* Its answer may set the window to this many 256ths of `with`. */
    bool opens;        /* The request needs a session first, and will then get another ticket. */
    bool waited;       /* The window was full when the request arrived. */
};

enum ending {
    ENDING_OTHER = 1, /* This says nothing about the cluster's speed. */
    ENDING_ANSWERED,
    ENDING_TIMED_OUT,
    ENDING_ABANDONED, /* Its client has gone. */
};

struct window {
    octo_time_ns timeout_ns; /* the request timeout */
    octo_time_ns horizon_ns; /* No request should take this long. It is at most `timeout_ns`. */
    struct load initial;     /* load that is admitted without any measurement */
    struct load flying;
    uint64_t admitted_sum; /* sum of their times of admission, modulo 2^64 */
    /* These requests will join `flying`. They have the same limit, and are not measured, because
     * a session can cost far less than a command. */
    struct load opening;
    uint64_t ended;   /* number of requests that have ended */
    uint64_t entries; /* The owner sets this to the applied index, if the requests are writes. */
    uint64_t result_bytes; /* moving average */

    /* The window is the highest estimate of the current period and the previous one. */
    struct load best[2];
    octo_time_ns slowest[2]; /* longest latencies of those periods */
    octo_time_ns period_at;
    octo_time_ns measured_at;
    octo_time_ns slow_at; /* the last measurement that was not a fast answer */
    octo_time_ns answered_at, answered_ticket_at; /* times of the latest answer and its ticket */

    struct slow_start {
        octo_time_ns least_ns; /* This is the least latency since `first_at`, or OCTO_NEVER. */
        octo_time_ns first_at;
        struct load first;                    /* This was in flight then. */
        octo_time_ns queued_since, queued_at; /* Answers have shown long queues in this interval. */
    } start;
    octo_time_ns waited_at; /* A request that had waited for admission was last measured then. */

    /* A probe drains the window and sends one request, whose latency becomes the base latency. */
    octo_time_ns base_ns, probe_at;
    bool probes;
    bool base_alone; /* No other node's requests were ahead of the latest probe. */

    bool saturated;   /* The window limits the load, and cannot grow much. */
    bool leader_lost; /* The owner clears this whenever a command is answered. */

    /* Latencies have been near the horizon since `late_since`. If a second round of requests is
     * also late, the cause was not a stall, and the window is strained: it may shrink below the
     * initial one. It is also strained if a request misses the target after waiting for
     * admission. */
    bool strained;
    octo_time_ns late_since, late_at;
};

void window_init(struct window *window, octo_time_ns timeout_ns, octo_time_ns horizon_ns,
                 struct load initial);

/* window_leader_changed forgets the distance to the previous leader. */
void window_leader_changed(struct window *window);

/* window_leader_lost shrinks the window if requests are in flight, and no command was answered
 * since the previous such loss. */
void window_leader_lost(struct window *window, octo_time_ns now);

/* window_open returns true if one more request may be admitted. That is always so if none is in
 * flight. */
bool window_open(const struct window *window, octo_time_ns now);

/* window_admit fills in the ticket, whose `opens` and `waited` are set. window_end takes it back.
 */
void window_admit(struct window *window, octo_time_ns now, uint32_t command_bytes,
                  struct ticket *ticket);
void window_end(struct window *window, octo_time_ns now, const struct ticket *ticket,
                enum ending ending, uint32_t result_bytes);

/* window_saturated returns true if recent measurements show that the cluster is overloaded. */
bool window_saturated(const struct window *window, octo_time_ns now);

/* window_count returns how many requests are in flight, or would be without a probe. */
uint64_t window_count(const struct window *window);

/* window_needed_ns returns the time that a request must have left to be worth admitting. */
octo_time_ns window_needed_ns(const struct window *window, octo_time_ns now);

#endif

/* A gateway that leads, before a mock of a kernel which applies one command after the other. */
#include "heap.h"
#include "server/gateway/gateway.h"
#include "server/gateway/window.h"

#include <criterion/criterion.h>

#define CLIENTS 400u
#define BURST   1500u
#define QUEUE   4096u
#define FIRST   (1ull << 63)
#define TIMEOUT (2 * OCTO_SECOND)

struct client {
    octo_gateway_client gateway_client;
    bool waits;
    octo_time_ns began;
    uint32_t done;
};

static struct {
    struct octo_gateway *gateway;
    octo_time_ns now, stopwatch;
    octo_time_ns service_ns, latency_ns; /* Commands queue for the former, but not the latter. */
    octo_time_ns busy_until;
    bool reconnects; /* Odd clients reconnect after a refusal. */
    struct client clients[BURST];
    struct {
        octo_time_ns at;
        struct octo_effect effect;
    } queue[QUEUE];
    uint32_t proposed, applied;
    uint32_t fates[OCTO_FATE_COUNT], prompt, queries;
} world;

static void done(void *context, void *gateway_client, enum octo_fate fate, const uint8_t *result,
                 uint32_t size)
{
    struct client *client = gateway_client;

    (void)context, (void)result, (void)size;
    client->waits = false;
    client->done += fate == OCTO_FATE_DONE;
    world.fates[fate]++;
    world.prompt += fate == OCTO_FATE_BUSY && world.now - client->began <= OCTO_GATEWAY_TICK_NS;
    if (fate == OCTO_FATE_BUSY && world.reconnects && (client - world.clients) % 2 == 1) {
        octo_gateway_detach(world.gateway, client->gateway_client, world.now);
        client->gateway_client = 0;
    }
}

static void query(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    (void)context, (void)command, (void)size, (void)result;
    world.stopwatch += 10 * OCTO_MS;
    world.queries++;
}

static octo_time_ns stopwatch(void *context)
{
    (void)context;
    return world.stopwatch;
}

static void world_make_with(octo_time_ns service_ns, octo_time_ns latency_ns,
                            octo_time_ns timeout_ns)
{
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .clients_max = BURST,
                                                 .inbound_max = 2 * BURST,
                                                 .command_bytes_max = 1,
                                                 .timeout_ns = timeout_ns,
                                                 .attempt_ns = OCTO_SECOND,
                                                 .session_idle_ns = OCTO_SECOND,
                                                 .query_ns_max = 25 * OCTO_MS};
    const struct octo_gateway_host host = {
        .heap = TEST_HEAP, .done = done, .query = query, .stopwatch = stopwatch};

    memset(&world, 0, sizeof world);
    world.now = OCTO_SECOND;
    world.service_ns = service_ns;
    world.latency_ns = latency_ns;
    world.gateway = octo_gateway_create(&options, &host);
    octo_gateway_leader(world.gateway, world.now, 1);
}

static void world_make(octo_time_ns service_ns, octo_time_ns latency_ns)
{
    world_make_with(service_ns, latency_ns, TIMEOUT);
}

static void begin(struct client *client, bool reads)
{
    static const uint8_t command[1];

    if (client->gateway_client == 0)
        client->gateway_client = octo_gateway_attach(world.gateway, client);
    client->waits = true;
    client->began = world.now;
    octo_gateway_begin(
        world.gateway, client->gateway_client, world.now,
        &(struct octo_gateway_request){.command = command, .size = 1, .reads = reads});
}

static void propose(const struct octo_event *event)
{
    struct octo_effect effect = {.kind = OCTO_EFFECT_REPLY};

    world.busy_until = octo_max_u64(world.busy_until, world.now);
    if (event->kind == OCTO_EVENT_REQUEST) {
        effect.reply.client = event->request.client;
        effect.reply.sequence = event->request.sequence;
        world.busy_until += world.service_ns;
    } else {
        effect.kind = OCTO_EFFECT_SESSION;
        effect.session.token = event->session.token;
        effect.session.client =
            event->session.token != 0 ? FIRST + world.proposed : event->session.close;
    }
    cr_assert(world.proposed - world.applied < QUEUE);
    world.queue[world.proposed % QUEUE].at = world.busy_until + world.latency_ns;
    world.queue[world.proposed++ % QUEUE].effect = effect;
}

/* The clients write without a pause. Returns how many writes were acknowledged. */
static uint32_t run(uint32_t clients, octo_time_ns span)
{
    const uint32_t before = world.fates[OCTO_FATE_DONE];
    struct octo_event event;

    for (const octo_time_ns end = world.now + span; world.now < end; world.now += OCTO_MS) {
        for (uint32_t i = 0; i < clients; i++) {
            if (!world.clients[i].waits)
                begin(&world.clients[i], false);
        }
        while (octo_gateway_event(world.gateway, &event))
            propose(&event);
        while (world.applied < world.proposed &&
               world.queue[world.applied % QUEUE].at <= world.now) {
            octo_gateway_applied(world.gateway, world.applied + 1);
            octo_gateway_effect(world.gateway, world.now,
                                &world.queue[world.applied++ % QUEUE].effect);
        }
        if (world.now % OCTO_GATEWAY_TICK_NS == 0)
            octo_gateway_tick(world.gateway, world.now);
    }
    return world.fates[OCTO_FATE_DONE] - before;
}

Test(admission, overloaded_clients_take_turns_and_are_refused_at_once)
{
    world_make(20 * OCTO_MS, OCTO_MS);
    const uint32_t acknowledged = run(200, 20 * OCTO_SECOND);
    cr_assert_geq(acknowledged, 950, "%u", acknowledged);
    cr_assert_eq(world.fates[OCTO_FATE_UNKNOWN], 0);
    cr_assert_geq(world.prompt, world.fates[OCTO_FATE_BUSY] / 10 * 9);
    for (uint32_t i = 0; i < 200; i++)
        cr_assert(world.clients[i].done >= 3 && world.clients[i].done <= 7, "client %u: %u", i,
                  world.clients[i].done);
    octo_gateway_free(world.gateway);
}

Test(admission, clients_that_reconnect_neither_starve_nor_starve_the_others)
{
    uint32_t acknowledged[2] = {0};

    world_make(20 * OCTO_MS, OCTO_MS);
    world.reconnects = true;
    cr_assert_geq(run(100, 30 * OCTO_SECOND), 1400);
    for (uint32_t i = 0; i < 100; i++) {
        cr_assert(i % 2 == 1 || world.clients[i].done > 0, "client %u", i);
        acknowledged[i % 2] += world.clients[i].done;
    }
    cr_assert(acknowledged[0] >= 150 && acknowledged[1] >= 150, "%u and %u", acknowledged[0],
              acknowledged[1]);
    octo_gateway_free(world.gateway);
}

Test(admission, a_burst_or_a_stall_is_no_overload)
{
    world_make(0, OCTO_MS);
    cr_assert_geq(run(CLIENTS, 10 * OCTO_MS), CLIENTS);
    world.busy_until = world.now + TIMEOUT / 4 * 3;
    (void)run(CLIENTS, TIMEOUT);
    cr_assert_geq(run(CLIENTS, 20 * OCTO_MS), 9 * CLIENTS);
    cr_assert_eq(world.fates[OCTO_FATE_BUSY] + world.fates[OCTO_FATE_UNKNOWN], 0);
    octo_gateway_free(world.gateway);
}

/* A smaller window would not make these commits any faster. */
Test(admission, a_slow_commit_is_no_overload)
{
    for (octo_time_ns latency = 100 * OCTO_MS; latency <= 800 * OCTO_MS; latency += 100 * OCTO_MS) {
        world_make(0, latency);
        (void)run(200, 20 * OCTO_SECOND);
        const uint32_t acknowledged = run(200, 10 * latency);
        cr_assert_geq(acknowledged, 9 * 200, "%u ms: %u", (unsigned)(latency / OCTO_MS),
                      acknowledged);
        octo_gateway_free(world.gateway);
    }
}

/* Each client writes once. Returns how many writes were acknowledged. */
static uint32_t burst(octo_time_ns stall_ns)
{
    const uint32_t before = world.fates[OCTO_FATE_DONE];

    for (uint32_t i = 0; i < BURST; i++)
        begin(&world.clients[i], false);
    (void)run(0, 3 * world.latency_ns + OCTO_MS);
    world.busy_until = world.now + stall_ns;
    while (octo_gateway_counts(world.gateway)->busy > 0)
        (void)run(0, OCTO_GATEWAY_TICK_NS);
    return world.fates[OCTO_FATE_DONE] - before;
}

/* The timeouts are the defaults of the library. The second burst finds the sessions open. */
Test(admission, an_idle_cluster_serves_a_burst_at_any_distance)
{
    for (octo_time_ns latency = 10 * OCTO_MS; latency <= 700 * OCTO_MS; latency += 30 * OCTO_MS) {
        world_make_with(OCTO_MS / 20, latency, 10 * OCTO_SECOND);
        cr_assert_eq(burst(0), BURST, "%u ms", (unsigned)(latency / OCTO_MS));
        world.now += 30 * OCTO_SECOND;
        cr_assert_eq(burst(0), BURST, "%u ms, again", (unsigned)(latency / OCTO_MS));
        octo_gateway_free(world.gateway);
    }
}

Test(admission, one_stall_does_not_end_a_slow_start)
{
    world_make_with(0, 150 * OCTO_MS, 10 * OCTO_SECOND);
    cr_assert_eq(burst(600 * OCTO_MS), BURST);
    octo_gateway_free(world.gateway);
}

Test(admission, the_distance_is_measured_anew_for_a_new_leader)
{
    world_make_with(0, OCTO_MS, 10 * OCTO_SECOND);
    (void)run(1, OCTO_MS);
    (void)run(0, 10 * OCTO_MS);
    octo_gateway_leader(world.gateway, world.now, 0);
    octo_gateway_leader(world.gateway, world.now, 1);
    world.latency_ns = 300 * OCTO_MS;
    cr_assert_eq(burst(0), BURST);
    octo_gateway_free(world.gateway);
}

Test(admission, a_distant_cluster_sheds_an_overload_and_then_serves_a_burst)
{
    for (octo_time_ns latency = 100 * OCTO_MS; latency <= 500 * OCTO_MS; latency += 200 * OCTO_MS) {
        world_make_with(20 * OCTO_MS, latency, 10 * OCTO_SECOND);
        cr_assert_geq(run(CLIENTS, 30 * OCTO_SECOND), 1100, "%u ms", (unsigned)(latency / OCTO_MS));
        cr_assert_eq(world.fates[OCTO_FATE_UNKNOWN], 0);
        cr_assert_gt(world.prompt, world.fates[OCTO_FATE_BUSY] / 10 * 9);
        world.service_ns = 0;
        (void)run(1, 5 * OCTO_SECOND);
        (void)run(0, OCTO_SECOND);
        cr_assert_eq(burst(0), BURST, "%u ms", (unsigned)(latency / OCTO_MS));
        octo_gateway_free(world.gateway);
    }
}

Test(admission, the_window_follows_a_cluster_that_slows_down_and_recovers)
{
    world_make(0, OCTO_MS);
    (void)run(200, OCTO_SECOND);
    world.service_ns = 20 * OCTO_MS;
    (void)run(200, 10 * OCTO_SECOND);
    const uint32_t unknown = world.fates[OCTO_FATE_UNKNOWN];
    cr_assert_geq(run(200, 10 * OCTO_SECOND), 475);
    cr_assert_eq(world.fates[OCTO_FATE_UNKNOWN], unknown);
    world.service_ns = 0;
    (void)run(200, OCTO_SECOND);
    cr_assert_geq(run(200, 20 * OCTO_MS), 9 * 200);
    octo_gateway_free(world.gateway);
}

static void round_confirm(void)
{
    struct octo_event event;

    cr_assert(octo_gateway_event(world.gateway, &event));
    octo_gateway_effect(world.gateway, world.now,
                        &(struct octo_effect){.kind = OCTO_EFFECT_READ, .read.id = event.read.id});
}

Test(admission, slow_queries_are_spread_over_iterations)
{
    world_make(0, 0);
    octo_gateway_applied(world.gateway, 5);
    for (uint32_t i = 0; i < 8; i++)
        begin(&world.clients[i], true);
    round_confirm();
    octo_gateway_reads(world.gateway, world.now, true);
    cr_assert_eq(world.queries, 3);
    octo_gateway_reads(world.gateway, ++world.now, true);
    cr_assert_eq(world.queries, 6);

    /* The kernel has restarted, and its state is older than the round. */
    octo_gateway_applied(world.gateway, 4);
    octo_gateway_reads(world.gateway, ++world.now, true);
    cr_assert_eq(world.queries, 6);
    cr_assert_not(octo_gateway_reads_wait(world.gateway));
    round_confirm();
    cr_assert_eq(world.fates[OCTO_FATE_DONE], 8);
    octo_gateway_free(world.gateway);
}

/* Returns the time of the answer. */
static octo_time_ns request_time(struct window *window, octo_time_ns now, octo_time_ns latency)
{
    struct ticket ticket = {.waited = true};

    window_admit(window, now, 10, &ticket);
    window_end(window, now + latency, &ticket, ENDING_ANSWERED, 10);
    return now + latency;
}

Test(admission, an_overload_does_not_return_after_an_idle_period)
{
    struct window window;

    window_init(&window, TIMEOUT, TIMEOUT, (struct load){24, 4096});
    octo_time_ns now = request_time(&window, OCTO_SECOND, TIMEOUT / 2);
    cr_assert(window_saturated(&window, now));
    now += TIMEOUT + TIMEOUT / 4;
    cr_assert_not(window_saturated(&window, now));
    now = request_time(&window, now, OCTO_MS);
    cr_assert_not(window_saturated(&window, now));

    struct ticket stalled = {.waited = false};
    window_admit(&window, now, 10, &stalled);
    now += TIMEOUT / 4;
    window_end(&window, now, &stalled, ENDING_ANSWERED, 10);
    cr_assert_not(window_saturated(&window, now), "one stall is no overload");
}

Test(admission, a_fast_answer_does_not_prolong_an_overload)
{
    struct window window;

    window_init(&window, TIMEOUT, TIMEOUT, (struct load){24, 4096});
    const octo_time_ns slow_at = request_time(&window, OCTO_SECOND, TIMEOUT / 2);
    (void)request_time(&window, slow_at + TIMEOUT / 4 * 3, OCTO_MS);
    cr_assert(window_saturated(&window, slow_at + TIMEOUT));
    cr_assert_not(window_saturated(&window, slow_at + TIMEOUT + 1));
}

Test(admission, a_probe_that_is_answered_times_out_or_is_abandoned_reopens_the_window)
{
    for (enum ending ending = ENDING_ANSWERED; ending <= ENDING_ABANDONED; ending++) {
        struct window window;
        struct ticket probe = {0}, next = {0};
        window_init(&window, TIMEOUT, TIMEOUT, (struct load){24, 4096});
        const octo_time_ns now = request_time(&window, OCTO_SECOND, OCTO_MS);
        window.probes = true;
        window_admit(&window, now, 10, &probe);
        cr_assert_not(window_open(&window, now));
        window_end(&window, now + OCTO_MS, &probe, ending, 10);
        window_admit(&window, now + OCTO_MS, 10, &next);
        cr_assert(window_open(&window, now + OCTO_MS), "ending %d", ending);
    }
}

static uint32_t room_of(struct window window, octo_time_ns now)
{
    uint32_t room = 0;

    for (; window_open(&window, now); room++)
        window_admit(&window, now, 10, &(struct ticket){0});
    return room;
}

/* A batch takes longer than any target. Another request is admitted when `ended` of it have ended,
 * and takes only the time `alone`. Returns the size of the window after that. */
static uint32_t room_after_batch(octo_time_ns timeout, octo_time_ns alone, uint32_t ended,
                                 enum ending ending)
{
    struct window window;
    struct ticket batch[23] = {0}, next = {0};

    window_init(&window, timeout, TIMEOUT, (struct load){24, 4096});
    octo_time_ns now = request_time(&window, OCTO_SECOND, alone);
    for (uint32_t i = 0; i < 23; i++)
        window_admit(&window, now, 10, &batch[i]);
    now += TIMEOUT / 3 * 2;
    for (uint32_t i = 0; i < 23; i++) {
        if (i == ended)
            window_admit(&window, now, 10, &next);
        window_end(&window, now, &batch[i], ending, 10);
    }
    window_end(&window, now + alone, &next, ENDING_ANSWERED, 10);
    return room_of(window, now + alone);
}

Test(admission, a_request_that_is_admitted_as_a_batch_ends_does_not_widen_the_window)
{
    for (enum ending ending = ENDING_OTHER; ending <= ENDING_ABANDONED; ending++) {
        for (uint32_t ended = 0; ended < 2; ended++) {
            cr_expect_eq(room_after_batch(TIMEOUT, TIMEOUT / 40, ended, ending), 24, "ending %d",
                         ending);
            cr_expect_eq(room_after_batch(TIMEOUT, TIMEOUT / 16, ended, ending), 24,
                         "ending %d in slow start", ending);
            cr_expect_eq(room_after_batch(7 * TIMEOUT, TIMEOUT / 40, ended, ending), 24,
                         "ending %d with a long request timeout", ending);
        }
    }
}

/* Returns how many requests a new leader gets from 100 clients. It answers none. */
static uint32_t requests_of_lost_leader(void)
{
    struct octo_event event;
    uint32_t requests = 0;

    for (uint32_t i = 0; i < 100; i++)
        begin(&world.clients[i], false);
    while (octo_gateway_event(world.gateway, &event))
        requests++;
    octo_gateway_leader(world.gateway, world.now, 0);
    octo_gateway_tick(world.gateway, world.now += TIMEOUT);
    octo_gateway_leader(world.gateway, world.now, 1);
    return requests;
}

Test(admission, the_window_shrinks_from_the_second_lost_leader_until_one_answers)
{
    static const uint32_t expected[] = {24, 24, 6, 2, 1, 1};

    world_make(0, OCTO_MS);
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        cr_expect_eq(requests_of_lost_leader(), expected[i], "leader %zu", i);
    run(100, 20 * OCTO_MS);
    run(0, 20 * OCTO_MS);
    cr_expect_eq(requests_of_lost_leader(), 100);
    cr_expect_eq(requests_of_lost_leader(), 100, "one failover changes nothing");
    octo_gateway_free(world.gateway);
}

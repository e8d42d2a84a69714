/* Requests between nodes over a network that loses, doubles and reorders, and nodes that restart.
 */
#include "draw.h"
#include "kernel/kernel.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define NODES     3u
#define WAYS      4096u /* frames under way */
#define LABELS    4000u
#define BYTES_MAX 300u

struct way {
    octo_time_ns when; /* 0: free */
    octo_node_id from, to;
    uint32_t size;
    uint8_t bytes[BYTES_MAX + OCTO_RPC_HEADER_BYTES];
};

/* What became of a request. */
struct fate {
    octo_node_id from;
    uint32_t life; /* of that node when it asked */
    octo_time_ns deadline;
    uint32_t runs; /* of its handler */
    uint32_t ends;
    enum octo_rpc_end end;
};

struct net {
    octo_time_ns now;
    uint64_t chance;
    uint32_t loss, doubling, late; /* of 100 */
    struct octo_rpc_config config;
    struct octo_rpc *nodes[NODES + 1];
    uint32_t lives[NODES + 1];
    struct way ways[WAYS];
    octo_node_id sender;
    struct fate fates[LABELS];
    uint32_t labels;
    uint64_t owed[64]; /* tasks that are answered later, by node 3 alone */
    uint32_t owed_labels[64], owed_count;
    uint32_t told;
    struct octo_rpc_event last;
};

static void way_add(struct net *net, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    uint32_t i = 0;
    while (i < WAYS && net->ways[i].when != 0)
        i++;
    cr_assert_lt(i, WAYS);
    struct way *const way = &net->ways[i];
    *way = (struct way){.when = net->now + OCTO_MS + draw_below(&net->chance, 1000),
                        .from = net->sender,
                        .to = to,
                        .size = size};
    if (draw_below(&net->chance, 100) < net->late)
        way->when += draw_below(&net->chance, 2000) * OCTO_MS;
    memcpy(way->bytes, bytes, size);
}

static enum octo_err net_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct net *const net = context;
    if (draw_below(&net->chance, 100) >= net->loss)
        way_add(net, to, bytes, size);
    if (draw_below(&net->chance, 100) < net->doubling)
        way_add(net, to, bytes, size);
    return OCTO_ERR_OK;
}

static struct octo_rpc_link link_of(struct net *net, octo_node_id id)
{
    net->sender = id;
    return (struct octo_rpc_link){.context = net, .send = net_send};
}

static void node_start(struct net *net, octo_node_id id)
{
    struct octo_rpc_config config = net->config;
    config.node_id = id;
    config.seed = 100 * id + ++net->lives[id];
    const size_t size = octo_rpc_bytes(&config);
    cr_assert_gt(size, 0);
    free(net->nodes[id]);
    void *const block = aligned_alloc(64, octo_align_up(size, 64));
    memset(block, 0xa5, size);
    cr_assert_eq(octo_rpc_init(block, size, &config, &net->nodes[id]), OCTO_ERR_OK);
    cr_assert_eq(octo_rpc_serve(net->nodes[id], 1), OCTO_ERR_OK);
    for (octo_node_id other = 1; other <= NODES; other++)
        octo_rpc_up(net->nodes[id], net->now, other, true);
}

static struct net *net_make(uint64_t seed)
{
    struct net *const net = calloc(1, sizeof *net);
    net->now = OCTO_SECOND;
    net->chance = seed;
    net->config = (struct octo_rpc_config){
        .cluster_id = 7, .requests_max = 16, .tasks_max = 8, .bytes_max = BYTES_MAX};
    return net;
}

static void net_free(struct net *net)
{
    for (octo_node_id id = 1; id <= NODES; id++)
        free(net->nodes[id]);
    free(net);
}

/* A request carries its label, and its answer the label's mix. */
static uint32_t question(uint32_t label, uint8_t out[BYTES_MAX])
{
    const uint32_t size = 8 + label % (BYTES_MAX - 8);
    memset(out, (int)(label & 0xff), size);
    octo_put_u64(out, label);
    return size;
}

static void answer(struct net *net, octo_node_id id, uint64_t task, uint32_t label)
{
    const struct octo_rpc_link link = link_of(net, id);
    uint8_t bytes[8];
    octo_put_u64(bytes, octo_mix(label));
    const enum octo_err err =
        octo_rpc_answer(net->nodes[id], &link, net->now, task, bytes, sizeof bytes);
    cr_assert(err == OCTO_ERR_OK || err == OCTO_ERR_STALE);
    cr_assert_eq(octo_rpc_answer(net->nodes[id], &link, net->now, task, bytes, sizeof bytes),
                 OCTO_ERR_STALE, "an answer is given once");
}

static void on_task(struct net *net, octo_node_id id, const struct octo_rpc_event *event)
{
    uint8_t wanted[BYTES_MAX];
    const uint32_t label = (uint32_t)octo_get_u64(event->bytes);
    cr_assert_lt(label, net->labels);
    cr_assert_eq(event->size, question(label, wanted));
    cr_assert_eq(memcmp(event->bytes, wanted, event->size), 0);
    cr_assert_eq(++net->fates[label].runs, 1, "the handler of request %u ran twice", label);
    if (id == 3 && net->owed_count < 64) {
        net->owed[net->owed_count] = event->task;
        net->owed_labels[net->owed_count++] = label;
    } else {
        answer(net, id, event->task, label);
    }
}

static void on_end(struct net *net, octo_node_id id, const struct octo_rpc_event *event)
{
    struct fate *const fate = &net->fates[event->label];
    cr_assert_eq(fate->from, id);
    cr_assert_eq(fate->life, net->lives[id], "it is for another life");
    cr_assert_eq(++fate->ends, 1);
    cr_assert_leq(net->now, fate->deadline);
    fate->end = event->end;
    if (event->end != OCTO_RPC_ANSWERED)
        return;
    cr_assert_eq(event->size, 8);
    cr_assert_eq(octo_get_u64(event->bytes), octo_mix(event->label), "another one's answer");
    cr_assert_eq(fate->runs, 1);
}

static void drain(struct net *net, octo_node_id id)
{
    struct octo_rpc_event event;
    struct octo_rpc_link link = link_of(net, id);
    while (octo_rpc_next(net->nodes[id], &link, net->now, &event)) {
        net->last = event;
        if (event.kind == OCTO_RPC_EVENT_TASK)
            on_task(net, id, &event);
        else if (event.kind == OCTO_RPC_EVENT_END)
            on_end(net, id, &event);
        else
            net->told++;
        link = link_of(net, id);
    }
}

/* The next thing that is due, until `end`. */
static bool net_step(struct net *net, octo_time_ns end)
{
    struct way *first = NULL;
    octo_node_id node = 0;
    octo_time_ns when = end;
    for (uint32_t i = 0; i < WAYS; i++) {
        if (net->ways[i].when != 0 && net->ways[i].when < when) {
            first = &net->ways[i];
            when = first->when;
        }
    }
    for (octo_node_id id = 1; id <= NODES; id++) {
        if (net->nodes[id] != NULL && octo_rpc_deadline(net->nodes[id]) < when) {
            node = id;
            when = octo_rpc_deadline(net->nodes[id]);
        }
    }
    net->now = octo_max_u64(net->now, when);
    if (node != 0) {
        drain(net, node);
    } else if (first != NULL) {
        first->when = 0;
        if (net->nodes[first->to] == NULL)
            return true;
        const struct octo_rpc_link link = link_of(net, first->to);
        octo_rpc_received(net->nodes[first->to], &link, net->now, first->from, first->bytes,
                          first->size);
        drain(net, first->to);
    }
    return node != 0 || first != NULL;
}

static void net_pass(struct net *net, octo_time_ns time)
{
    const octo_time_ns end = net->now + time;
    while (net_step(net, end))
        continue;
}

static enum octo_err ask(struct net *net, octo_node_id from, octo_node_id to, uint32_t handler,
                         octo_time_ns patience)
{
    uint8_t bytes[BYTES_MAX];
    const uint32_t label = net->labels;
    const struct octo_rpc_request request = {.to = to,
                                             .handler = handler,
                                             .bytes = bytes,
                                             .size = question(label, bytes),
                                             .deadline = net->now + patience,
                                             .label = label};
    const struct octo_rpc_link link = link_of(net, from);
    const enum octo_err err = octo_rpc_ask(net->nodes[from], &link, net->now, &request);
    if (err == OCTO_ERR_OK)
        net->fates[net->labels++] =
            (struct fate){.from = from, .life = net->lives[from], .deadline = request.deadline};
    return err;
}

static void cluster_start(struct net *net)
{
    for (octo_node_id id = 1; id <= NODES; id++)
        node_start(net, id);
    net_pass(net, 5 * OCTO_SECOND);
}

/* ---- The usual ------------------------------------------------------------------------------- */

Test(rpc, a_request_is_answered)
{
    struct net *const net = net_make(1);
    for (octo_node_id id = 1; id <= NODES; id++)
        node_start(net, id);
    cr_assert_eq(ask(net, 1, 2, 1, OCTO_SECOND), OCTO_ERR_NOT_READY, "nobody said hello yet");
    net_pass(net, 5 * OCTO_SECOND);
    for (octo_node_id to = 1; to <= NODES; to++) { /* itself, too */
        cr_assert(octo_rpc_reached(net->nodes[1], to));
        cr_assert_eq(ask(net, 1, to, 1, OCTO_SECOND), OCTO_ERR_OK);
    }
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].end, OCTO_RPC_ANSWERED);
    cr_assert_eq(net->fates[1].end, OCTO_RPC_ANSWERED);
    cr_assert_eq(net->fates[2].ends, 0, "node 3 takes its time");
    answer(net, 3, net->owed[0], net->owed_labels[0]);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[2].end, OCTO_RPC_ANSWERED);
    net_free(net);
}

Test(rpc, every_refusal_has_its_name)
{
    struct net *const net = net_make(2);
    cluster_start(net);
    cr_assert_eq(ask(net, 1, 2, 5, OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].end, OCTO_RPC_NO_HANDLER);
    for (uint32_t i = 0; i < 9; i++) /* node 3 answers none, and has room for 8 */
        cr_assert_eq(ask(net, 1, 3, 1, OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(octo_rpc_counts(net->nodes[1])->ends[OCTO_RPC_BUSY], 1);
    for (uint32_t i = 0; i < 8; i++)
        cr_assert_eq(ask(net, 1, 2, 1, OCTO_SECOND), OCTO_ERR_OK);
    cr_assert_eq(ask(net, 1, 2, 1, OCTO_SECOND), OCTO_ERR_FULL);
    cr_assert_eq(ask(net, 1, 0, 1, OCTO_SECOND), OCTO_ERR_RANGE);
    cr_assert_eq(ask(net, 1, 2, OCTO_RPC_HANDLERS_MAX, OCTO_SECOND), OCTO_ERR_RANGE);
    cr_assert_eq(ask(net, 1, 2, 1, 0), OCTO_ERR_RANGE);
    cr_assert_eq(octo_rpc_serve(net->nodes[1], OCTO_RPC_HANDLERS_MAX), OCTO_ERR_RANGE);
    net_pass(net, 2 * OCTO_SECOND);
    cr_assert_eq(octo_rpc_counts(net->nodes[1])->ends[OCTO_RPC_EXPIRED], 8);
    cr_assert_eq(octo_rpc_counts(net->nodes[1])->waiting, 0);
    cr_assert_eq(octo_rpc_counts(net->nodes[3])->tasks, 0, "what nobody answers is forgotten");
    net_free(net);
}

Test(rpc, what_is_told_arrives)
{
    struct net *const net = net_make(3);
    cluster_start(net);
    struct octo_rpc_link link = link_of(net, 1);
    struct octo_rpc_request told = {
        .to = 2, .handler = 1, .bytes = (const uint8_t *)"news", .size = 4};
    cr_assert_eq(octo_rpc_tell(net->nodes[1], &link, &told), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->told, 1);
    cr_assert_eq(net->last.kind, OCTO_RPC_EVENT_TOLD);
    cr_assert_eq(net->last.size, 4);
    told.handler = 9;
    link = link_of(net, 1);
    cr_assert_eq(octo_rpc_tell(net->nodes[1], &link, &told), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->told, 1);
    cr_assert_eq(octo_rpc_counts(net->nodes[2])->refused, 1);
    net_free(net);
}

/* Who asked before the node restarted hears so when it is back, long before the deadline. */
Test(rpc, a_restart_ends_what_the_node_was_asked)
{
    struct net *const net = net_make(4);
    cluster_start(net);
    cr_assert_eq(ask(net, 1, 3, 1, 60 * OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].runs, 1);
    node_start(net, 3);
    octo_rpc_up(net->nodes[1], net->now, 3, false);
    octo_rpc_up(net->nodes[1], net->now, 3, true);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].end, OCTO_RPC_LOST);
    node_start(net, 2); /* and without word of the connection, by the next request */
    cr_assert_eq(ask(net, 1, 2, 1, 60 * OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, OCTO_SECOND);
    cr_assert_eq(net->fates[1].end, OCTO_RPC_LOST);
    cr_assert_eq(net->fates[1].runs, 0);
    cr_assert_eq(ask(net, 1, 2, 1, 60 * OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, OCTO_SECOND);
    cr_assert_eq(net->fates[2].end, OCTO_RPC_ANSWERED);
    net_free(net);
}

Test(rpc, a_node_that_takes_a_slot_ends_what_the_former_one_was_asked)
{
    struct net *const net = net_make(4);
    cluster_start(net);
    cr_assert_eq(ask(net, 1, 3, 1, 60 * OCTO_SECOND), OCTO_ERR_OK);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].runs, 1);
    cr_assert(octo_rpc_reached(net->nodes[1], 3));
    cr_assert_eq(octo_slot(18), octo_slot(3));
    octo_rpc_up(net->nodes[1], net->now, 18, false);
    net_pass(net, 100 * OCTO_MS);
    cr_assert_eq(net->fates[0].end, OCTO_RPC_LOST);
    cr_assert_not(octo_rpc_reached(net->nodes[1], 3));
    cr_assert_not(octo_rpc_reached(net->nodes[1], 18));
    net_free(net);
}

/* ---- Whatever happens ------------------------------------------------------------------------ */

static void owed_pay(struct net *net)
{
    if (net->owed_count == 0)
        return;
    const uint32_t i = draw_below(&net->chance, net->owed_count);
    answer(net, 3, net->owed[i], net->owed_labels[i]);
    net->owed_count--;
    net->owed[i] = net->owed[net->owed_count];
    net->owed_labels[i] = net->owed_labels[net->owed_count];
}

static void one_thing(struct net *net)
{
    const octo_node_id node = 1 + draw_below(&net->chance, NODES);
    const uint32_t what = draw_below(&net->chance, 100);
    if (what < 2) {
        net->owed_count = node == 3 ? 0 : net->owed_count;
        node_start(net, node);
    } else if (what < 40) {
        owed_pay(net);
    } else {
        (void)ask(net, node, 1 + draw_below(&net->chance, NODES), draw_below(&net->chance, 20) != 0,
                  1 + draw_below(&net->chance, 1500) * OCTO_MS);
    }
    net_pass(net, draw_below(&net->chance, 30) * OCTO_MS);
}

/* A handler runs once or not at all, every request ends once and in time with an answer of its own,
 * and in the end nothing is left. The asserts are in on_task and on_end. */
Test(rpc, whatever_the_network_does)
{
    uint64_t doubled = 0, late = 0, outdated = 0;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        uint64_t ends[OCTO_RPC_END_COUNT] = {0};
        struct net *const net = net_make(seed);
        net->loss = seed % 4 * 5;
        net->doubling = seed % 3 * 20;
        net->late = seed % 5 * 10;
        cluster_start(net);
        for (uint32_t i = 0; i < 600; i++)
            one_thing(net);
        net_pass(net, 10 * OCTO_SECOND);
        for (octo_node_id id = 1; id <= NODES; id++) {
            cr_assert_eq(octo_rpc_counts(net->nodes[id])->waiting, 0, "seed %d", (int)seed);
            cr_assert_eq(octo_rpc_counts(net->nodes[id])->tasks, 0, "seed %d", (int)seed);
            doubled += octo_rpc_counts(net->nodes[id])->doubled;
            late += octo_rpc_counts(net->nodes[id])->late;
            outdated += octo_rpc_counts(net->nodes[id])->outdated;
        }
        for (uint32_t i = 0; i < net->labels; i++) {
            const struct fate *const fate = &net->fates[i];
            ends[fate->end]++;
            cr_assert(fate->ends == 1 || fate->life != net->lives[fate->from], "seed %d: %u",
                      (int)seed, i);
            if (fate->end == OCTO_RPC_BUSY || fate->end == OCTO_RPC_NO_HANDLER)
                cr_assert_eq(fate->runs, 0);
        }
        cr_assert_gt(ends[OCTO_RPC_ANSWERED], 50, "seed %d", (int)seed);
        net_free(net);
    }
    cr_assert(doubled > 100 && late > 100 && outdated > 100, "it did not come to that");
}

/* Bytes that are altered are refused, whichever. */
Test(rpc, altered_frames_are_refused)
{
    struct net *const net = net_make(5);
    cluster_start(net);
    cr_assert_eq(ask(net, 1, 2, 1, OCTO_SECOND), OCTO_ERR_OK);
    struct way *way = net->ways;
    while (way->when == 0)
        way++;
    const struct octo_rpc_link link = link_of(net, 2);
    for (uint32_t i = 0; i < way->size; i++) {
        way->bytes[i] ^= 0x10;
        octo_rpc_received(net->nodes[2], &link, net->now, 1, way->bytes, way->size);
        way->bytes[i] ^= 0x10;
    }
    for (uint32_t size = 0; size < way->size; size++)
        octo_rpc_received(net->nodes[2], &link, net->now, 1, way->bytes, size);
    cr_assert_eq(octo_rpc_counts(net->nodes[2])->refused, 2ull * way->size);
    net_pass(net, OCTO_SECOND / 2);
    cr_assert_eq(net->fates[0].end, OCTO_RPC_ANSWERED);
    net_free(net);
}

/* The gateways of three nodes over a mock of their cluster: frames are lost, late and doubled,
 * leaders change and forget, and every request's fate has to be true. */
#include "heap.h"
#include "server/gateway/frames.h"
#include "server/gateway/gateway.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define NODES       3u
#define CONNECTIONS 5u /* of each node */
#define SESSIONS    4096u
#define REQUESTS    20000u
#define FRAMES      4096u
#define PROPOSALS   512u
#define FIRST       (1ull << 63)
#define NEAR        3u /* its clients read there, whoever leads */

/* What a command did: which one it is stands in its 4 bytes. */
struct request {
    uint32_t applied;
    enum octo_fate fate;
    octo_time_ns begun;
};

struct frame {
    octo_node_id from, to;
    octo_time_ns at;
    uint32_t size;
    uint8_t bytes[128];
};

struct proposal {
    octo_time_ns at;
    struct octo_event event;
    uint8_t command[4];
};

struct connection {
    uint32_t node;
    octo_gateway_client gateway_client;
    uint32_t request; /* 0: none on its way */
    uint32_t count;
    uint8_t command[4];
    bool reads;
    bool gone; /* for good */
};

struct node {
    struct octo_gateway *gateway;
    struct proposal proposals[PROPOSALS];
    uint32_t proposal_count;
    uint64_t reads[PROPOSALS];
    uint32_t read_count;
    struct connection connections[CONNECTIONS];
};

static struct {
    uint64_t random;
    octo_time_ns now;
    octo_node_id leader;
    bool quiet;       /* no faults any more */
    bool slow;        /* nor any before, but commits take longer than an attempt */
    octo_node_id cut; /* nothing reaches it, until `mended` */
    octo_time_ns mended;
    struct node nodes[NODES + 1];
    struct frame frames[FRAMES];
    uint32_t frame_count;
    struct request requests[REQUESTS];
    uint32_t request_count;
    uint64_t sequences[SESSIONS]; /* of each session, the last that was applied */
    uint32_t results[SESSIONS];
    bool closed[SESSIONS];
    uint32_t session_count;
    uint32_t near;  /* reads that a follower has taken */
    uint64_t value; /* counts what was applied: reads see it */
    uint32_t fates[16];
} world;

static uint64_t draw(uint64_t below)
{
    world.random += 0x9e3779b97f4a7c15ull;
    return octo_mix(world.random) % below;
}

static bool faulty(void)
{
    return !world.quiet && !world.slow;
}

static bool chance(uint32_t percent)
{
    return faulty() && draw(100) < percent;
}

/* ---- The network ----------------------------------------------------------------------------- */

static bool send_frame(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    const struct node *node = context;

    const bool cut = to == world.cut || node == &world.nodes[world.cut];

    if (chance(5) || world.frame_count + 2 > FRAMES)
        return false;
    if (cut && world.now < world.mended)
        return true;
    cr_assert(size <= sizeof world.frames[0].bytes);
    for (uint32_t copies = chance(5) ? 2 : chance(5) ? 0 : 1; copies > 0; copies--) {
        struct frame *frame = &world.frames[world.frame_count++];
        *frame = (struct frame){.from = (octo_node_id)(node - world.nodes),
                                .to = to,
                                .at = world.now + draw(chance(5) ? 3000 : 3) * OCTO_MS,
                                .size = size};
        memcpy(frame->bytes, bytes, size);
    }
    return true;
}

static void frames_deliver(void)
{
    for (uint32_t i = 0; i < world.frame_count;) {
        const struct frame frame = world.frames[i];
        if (frame.at > world.now) {
            i++;
            continue;
        }
        world.frames[i] = world.frames[--world.frame_count];
        octo_gateway_received(world.nodes[frame.to].gateway, world.now, frame.from, frame.bytes,
                              frame.size);
    }
}

/* ---- The cluster ----------------------------------------------------------------------------- */

static void query(void *context, const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    (void)context;
    cr_assert_eq(size, 4);
    cr_assert(octo_get_u32(command) <= world.request_count);
    octo_put_u64(result->bytes, world.value);
    result->size = 8;
}

static struct octo_effect session_apply(const struct octo_event *event)
{
    struct octo_effect effect = {.kind = OCTO_EFFECT_SESSION};

    effect.session.token = event->session.token;
    if (event->session.token != 0) {
        cr_assert(world.session_count < SESSIONS);
        effect.session.client = FIRST + world.session_count++;
        return effect;
    }
    const uint64_t at = event->session.close - FIRST;
    effect.session.client = event->session.close;
    effect.session.status = world.closed[at] ? OCTO_ERR_SESSION_GONE : OCTO_ERR_OK;
    world.closed[at] = true;
    return effect;
}

static struct octo_effect command_apply(const struct proposal *proposal, uint8_t result[4])
{
    const uint64_t at = proposal->event.request.client - FIRST;
    const uint64_t sequence = proposal->event.request.sequence;
    struct octo_effect effect = {.kind = OCTO_EFFECT_REPLY};

    cr_assert(at < world.session_count);
    cr_assert(proposal->event.request.opened);
    effect.reply.client = proposal->event.request.client;
    effect.reply.sequence = sequence;
    effect.reply.result = result;
    effect.reply.size = 4;
    if (world.closed[at]) {
        effect.reply.status = OCTO_ERR_SESSION_GONE;
    } else if (sequence < world.sequences[at]) {
        effect.reply.status = OCTO_ERR_SUPERSEDED;
    } else if (sequence > world.sequences[at]) {
        world.sequences[at] = sequence;
        world.results[at] = octo_get_u32(proposal->command);
        world.requests[world.results[at]].applied++;
        world.value++;
    }
    octo_put_u32(result, world.results[at]);
    return effect;
}

static void proposal_apply(const struct proposal *proposal, struct node *node)
{
    uint8_t result[4];
    const struct octo_effect effect = proposal->event.kind == OCTO_EVENT_SESSION
                                          ? session_apply(&proposal->event)
                                          : command_apply(proposal, result);

    if (node != NULL)
        octo_gateway_effect(node->gateway, world.now, &effect);
}

static struct octo_effect refusal(const struct octo_event *event, enum octo_err status)
{
    const octo_node_id hint = status == OCTO_ERR_NOT_LEADER && draw(2) == 0 ? world.leader : 0;
    struct octo_effect effect = {.kind = OCTO_EFFECT_REPLY};

    if (event->kind == OCTO_EVENT_REQUEST) {
        effect.reply.client = event->request.client;
        effect.reply.sequence = event->request.sequence;
        effect.reply.status = status;
        effect.reply.leader = hint;
    } else if (event->kind == OCTO_EVENT_SESSION) {
        effect.kind = OCTO_EFFECT_SESSION;
        effect.session.token = event->session.token;
        effect.session.client = event->session.close;
        effect.session.status = status;
        effect.session.leader = hint;
    } else {
        effect.kind = OCTO_EFFECT_READ;
        effect.read.id = event->read.id;
        effect.read.status = status;
        effect.read.leader = hint;
    }
    return effect;
}

static void node_step(struct node *node, const struct octo_event *event)
{
    const bool leads = node == &world.nodes[world.leader];
    const bool full =
        chance(2) || node->proposal_count == PROPOSALS || node->read_count == PROPOSALS;

    /* A follower has to ask the leader, which may not answer. */
    const bool near =
        !leads && event->kind == OCTO_EVENT_READ && event->read.anywhere && !chance(25);

    cr_assert(event->kind != OCTO_EVENT_READ ||
              event->read.anywhere == (node == &world.nodes[NEAR]));
    world.near += near && !full;
    if ((!leads && !near) || full) {
        const struct octo_effect effect =
            refusal(event, full && (leads || near) ? OCTO_ERR_FULL : OCTO_ERR_NOT_LEADER);
        octo_gateway_effect(node->gateway, world.now, &effect);
        return;
    }
    if (event->kind == OCTO_EVENT_READ) {
        node->reads[node->read_count++] = event->read.id;
        return;
    }
    struct proposal *proposal = &node->proposals[node->proposal_count++];
    *proposal = (struct proposal){.at = world.now + (world.slow ? 350 : draw(20)) * OCTO_MS,
                                  .event = *event};
    if (event->kind == OCTO_EVENT_REQUEST)
        memcpy(proposal->command, event->request.command, 4);
}

/* In order, as a log is. */
static void node_commit(struct node *node)
{
    uint32_t done = 0;

    while (done < node->proposal_count && node->proposals[done].at <= world.now)
        proposal_apply(&node->proposals[done++], node);
    node->proposal_count -= done;
    memmove(node->proposals, node->proposals + done,
            node->proposal_count * sizeof *node->proposals);
    for (uint32_t i = 0; i < node->read_count && draw(3) == 0;) {
        const struct octo_effect effect = {.kind = OCTO_EFFECT_READ,
                                           .read = {.id = node->reads[i]}};
        node->reads[i] = node->reads[--node->read_count];
        octo_gateway_effect(node->gateway, world.now, &effect);
    }
}

/* The next leader has some of what the last one had taken, a beginning of it. */
static void leader_change(void)
{
    struct node *old = &world.nodes[world.leader];
    const uint32_t kept = old->proposal_count == 0 ? 0 : (uint32_t)draw(old->proposal_count + 1);
    const uint32_t had = old->proposal_count;
    const uint32_t read_count = old->read_count;
    const struct octo_effect abandoned = {.kind = OCTO_EFFECT_ABANDONED};

    old->proposal_count = 0;
    old->read_count = 0;
    world.leader = 1 + (octo_node_id)draw(NODES);
    for (uint32_t i = 0; i < had && i < kept; i++)
        proposal_apply(&old->proposals[i], NULL);
    for (uint32_t i = 0; i < read_count; i++) {
        const struct octo_event read = {.kind = OCTO_EVENT_READ, .read = {.id = old->reads[i]}};
        const struct octo_effect effect = refusal(&read, OCTO_ERR_NOT_LEADER);
        octo_gateway_effect(old->gateway, world.now, &effect);
    }
    octo_gateway_effect(old->gateway, world.now, &abandoned);
}

/* ---- Clients --------------------------------------------------------------------------------- */

static void done(void *context, void *gateway_client, enum octo_fate fate, const uint8_t *result,
                 uint32_t size)
{
    struct connection *connection = gateway_client;
    struct request *request = &world.requests[connection->request];

    (void)context;
    cr_assert_neq(connection->request, 0);
    cr_assert_eq(request->fate, OCTO_FATE_NONE);
    cr_assert(world.now <= request->begun + 1020 * OCTO_MS);
    request->fate = fate;
    world.fates[fate]++;
    if (fate == OCTO_FATE_DONE && connection->reads) {
        cr_assert_eq(size, 8);
        cr_assert(octo_get_u64(result) <= world.value);
    } else if (fate == OCTO_FATE_DONE) {
        cr_assert_eq(size, 4);
        cr_assert_eq(octo_get_u32(result), connection->request);
        cr_assert_eq(request->applied, 1);
    } else if (fate != OCTO_FATE_UNKNOWN) {
        cr_assert_eq(request->applied, 0);
    }
    memset(connection->command, 0xff, sizeof connection->command); /* nobody may read it any more */
    connection->request = 0;
}

static void connection_act(struct connection *connection)
{
    struct octo_gateway *gateway = world.nodes[connection->node].gateway;

    if (connection->gateway_client != 0 && chance(1)) {
        octo_gateway_detach(gateway, connection->gateway_client, world.now);
        connection->gateway_client = 0;
        connection->request = 0;
    }
    if (connection->gateway_client == 0 && !connection->gone)
        connection->gateway_client = octo_gateway_attach(gateway, connection);
    if (connection->gateway_client == 0 || connection->request != 0 || world.quiet)
        return;
    connection->request = ++world.request_count;
    cr_assert(world.request_count < REQUESTS);
    const struct octo_gateway_request request = {
        .command = connection->command, .size = 4, .reads = draw(3) == 0};
    connection->reads = request.reads;
    world.requests[connection->request].begun = world.now;
    octo_put_u32(connection->command, connection->request);
    octo_gateway_begin(gateway, connection->gateway_client, world.now, &request);
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static void world_make(uint64_t seed)
{
    memset(&world, 0, sizeof world);
    world.random = seed;
    world.leader = 1;
    for (uint32_t i = 1; i <= NODES; i++) {
        const struct octo_gateway_options options = {.node_id = i,
                                                     .seed = draw(UINT64_MAX),
                                                     .clients_max = CONNECTIONS,
                                                     .inbound_max = 2 * NODES * CONNECTIONS,
                                                     .inbound_bytes_max = 1000,
                                                     .command_bytes_max = 4,
                                                     .result_bytes_max = 8,
                                                     .timeout_ns = OCTO_SECOND,
                                                     .attempt_ns = 100 * OCTO_MS,
                                                     .session_idle_ns = 50 * OCTO_MS,
                                                     .reads_here = i == NEAR};
        const struct octo_gateway_host host = {.context = &world.nodes[i],
                                               .heap = TEST_HEAP,
                                               .send = send_frame,
                                               .done = done,
                                               .query = query};
        world.nodes[i].gateway = octo_gateway_create(&options, &host);
        for (uint32_t k = 0; k < CONNECTIONS; k++)
            world.nodes[i].connections[k].node = i;
    }
}

static void world_free(void)
{
    for (uint32_t i = 1; i <= NODES; i++)
        octo_gateway_free(world.nodes[i].gateway);
}

/* What happens to all of them: a node is cut off, a session expires. */
static void world_fault(void)
{
    if (world.now >= world.mended && draw(1000) == 0) {
        world.cut = 1 + (octo_node_id)draw(NODES);
        world.mended = world.now + draw(1500) * OCTO_MS;
    }
    if (world.session_count > 0 && draw(200) == 0)
        world.closed[draw(world.session_count)] = true;
}

static void world_turn(void)
{
    world.now += OCTO_MS;
    if (faulty())
        world_fault();
    frames_deliver();
    if (draw(300) == 0 && faulty())
        leader_change();
    if (chance(1))
        octo_gateway_lost(world.nodes[1 + draw(NODES)].gateway, world.now,
                          1 + (octo_node_id)draw(NODES));
    for (uint32_t i = 1; i <= NODES; i++) {
        struct node *node = &world.nodes[i];
        struct octo_event event;
        if (!chance(90)) /* it hears of a new leader late */
            octo_gateway_leader(node->gateway, world.now, chance(10) ? 0 : world.leader);
        for (uint32_t k = 0; k < CONNECTIONS; k++)
            connection_act(&node->connections[k]);
        if (octo_gateway_deadline(node->gateway, world.now) != OCTO_NEVER)
            octo_gateway_tick(node->gateway, world.now);
        while (octo_gateway_event(node->gateway, &event))
            node_step(node, &event);
        node_commit(node);
    }
}

Test(gateway, every_fate_is_true)
{
    uint32_t fates[16] = {0};
    uint32_t near = 0;

    for (uint64_t seed = 1; seed <= 60; seed++) {
        world_make(seed);
        for (uint32_t turn = 0; turn < 3000; turn++)
            world_turn();
        world.quiet = true;
        for (uint32_t turn = 0; turn < 4500; turn++)
            world_turn();
        for (uint32_t i = 1; i <= NODES; i++) {
            const struct octo_gateway_counts *counts = octo_gateway_counts(world.nodes[i].gateway);
            cr_assert_eq(counts->busy, 0, "seed %d", (int)seed);
            cr_assert_eq(counts->waiting, 0, "seed %d", (int)seed);
            cr_assert_eq(counts->frames_refused, 0);
        }
        for (uint32_t i = 1; i <= world.request_count; i++) {
            const struct request *request = &world.requests[i];
            const bool none = request->fate != OCTO_FATE_DONE &&
                              request->fate != OCTO_FATE_UNKNOWN && request->fate != OCTO_FATE_NONE;
            cr_assert(request->applied <= 1, "seed %d, request %u", (int)seed, i);
            cr_assert(!none || request->applied == 0, "seed %d, request %u: %s", (int)seed, i,
                      octo_fate_text(request->fate));
        }
        for (uint32_t i = 0; i < 16; i++)
            fates[i] += world.fates[i];
        near += world.near;
        world_free();
    }
    cr_assert(fates[OCTO_FATE_DONE] > 100000, "%u", fates[OCTO_FATE_DONE]);
    cr_assert(near > 1000, "%u", near);
    cr_assert(fates[OCTO_FATE_UNKNOWN] > 0);
    cr_assert(fates[OCTO_FATE_UNKNOWN] < fates[OCTO_FATE_DONE] / 100);
}

/* Who opens a session has asked several times when the answer comes, or has given up. */
Test(gateway, no_session_is_left_behind)
{
    world_make(1);
    world.slow = true;
    for (uint32_t turn = 0; turn < 2000; turn++) {
        world_turn();
        struct connection *connection =
            &world.nodes[1 + draw(NODES)].connections[draw(CONNECTIONS)];
        if (draw(50) == 0 && connection->gateway_client != 0) {
            octo_gateway_detach(world.nodes[connection->node].gateway, connection->gateway_client,
                                world.now);
            connection->gateway_client = 0;
            connection->request = 0;
        }
    }
    world.quiet = true;
    for (uint32_t i = 0; i < NODES * CONNECTIONS; i++) {
        struct connection *connection = &world.nodes[1 + i % NODES].connections[i / NODES];
        if (connection->gateway_client != 0)
            octo_gateway_detach(world.nodes[connection->node].gateway, connection->gateway_client,
                                world.now);
        connection->gateway_client = 0;
        connection->gone = true;
    }
    for (uint32_t turn = 0; turn < 4500; turn++)
        world_turn();
    cr_assert(world.session_count >= NODES * CONNECTIONS);
    for (uint32_t i = 0; i < world.session_count; i++)
        cr_assert(world.closed[i], "session %u of %u", i, world.session_count);
    world_free();
}

Test(gateway, frames_that_make_no_sense_are_refused)
{
    static const struct {
        uint8_t bytes[40];
        uint32_t size;
        bool good;
    } frames[] = {
        {{0}, 0, false},
        {{1}, 1, false},
        {{1, 3, [19] = 1}, 35, true},     /* opens a session */
        {{1, 3, [19] = 1}, 34, false},    /* cut */
        {{1, 3, [19] = 1}, 36, false},    /* with a command */
        {{1, 3, 1, [19] = 1}, 35, false}, /* that frees space */
        {{1, 3}, 35, false},              /* without a token */
        {{1, 0, [19] = 1}, 35, false},    /* of no kind */
        {{1, 5, [19] = 1}, 35, false},
        {{1, 2}, 36, true},  /* a read */
        {{1, 2}, 35, false}, /* of nothing */
        {{1, 1, [19] = 1, [27] = 1}, 36, true},
        {{1, 1, [19] = 1}, 36, false}, /* without a sequence */
        {{1, 1, 2, [19] = 1, [27] = 1}, 36, false},
        {{2}, 24, true}, /* an answer to nobody */
        {{2}, 23, false},
        {{2, 0, 2}, 24, false},
        {{2, 0, 0, 16}, 24, true}, /* node 16 leads */
        {{3}, 40, false},
    };

    world_make(1);
    for (uint32_t i = 0; i < sizeof frames / sizeof *frames; i++) {
        const struct octo_gateway_counts *counts = octo_gateway_counts(world.nodes[1].gateway);
        const uint64_t refused = counts->frames_refused;
        octo_gateway_received(world.nodes[1].gateway, 0, 2, frames[i].bytes, frames[i].size);
        cr_assert_eq(counts->frames_refused - refused, !frames[i].good, "frame %u", i);
    }
    world_free();
}

/* ---- Restarts -------------------------------------------------------------------------------- */

struct process {
    struct octo_gateway *gateway;
    uint8_t answer[ANSWER_HEADER_BYTES]; /* This answers its latest request. */
    uint32_t ended;
    enum octo_err status; /* The answer has this status. */
    enum octo_fate expected;
};

static bool process_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    struct process *process = context;
    struct answer answer;
    struct request_frame request_frame;

    cr_assert_eq(to, 2);
    cr_assert_eq(frame_decode(bytes, size, &request_frame, &answer), 1);
    answer_encode(&(struct answer){.status = process->status,
                                   .id = request_frame.id,
                                   .attempt = request_frame.attempt},
                  process->answer);
    return true;
}

static void process_done(void *context, void *gateway_client, enum octo_fate fate,
                         const uint8_t *result, uint32_t size)
{
    struct process *process = context;

    (void)gateway_client;
    (void)result;
    (void)size;
    cr_assert_eq(fate, process->expected);
    process->ended++;
}

/* Starts a process of node 1, which forwards one request to node 2. Without a session, that is a
 * read. With one, it is a write, and the session has expired. */
static void process_start(struct process *process, uint64_t seed, octo_client_id session)
{
    static const uint8_t command[1];
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .seed = seed,
                                                 .clients_max = 1,
                                                 .inbound_max = 1,
                                                 .command_bytes_max = sizeof command,
                                                 .result_bytes_max = 8,
                                                 .timeout_ns = OCTO_SECOND,
                                                 .attempt_ns = OCTO_SECOND};
    const struct octo_gateway_host host = {
        .context = process, .heap = TEST_HEAP, .send = process_send, .done = process_done};

    *process = (struct process){.gateway = octo_gateway_create(&options, &host),
                                .status = session != 0 ? OCTO_ERR_SESSION_GONE : OCTO_ERR_OK,
                                .expected = OCTO_FATE_DONE};
    cr_assert_not_null(process->gateway);
    octo_gateway_leader(process->gateway, 0, 2);
    octo_gateway_begin(process->gateway, octo_gateway_attach(process->gateway, process), 0,
                       &(struct octo_gateway_request){.command = command,
                                                      .size = sizeof command,
                                                      .reads = session == 0,
                                                      .session = session,
                                                      .sequence = session != 0});
}

Test(gateway, an_answer_to_the_previous_process_is_ignored)
{
    struct process before, after;

    process_start(&before, 1, 0);
    octo_gateway_free(before.gateway);
    process_start(&after, 2, 0);
    octo_gateway_received(after.gateway, 0, 2, before.answer, sizeof before.answer);
    cr_assert_eq(after.ended, 0);
    octo_gateway_received(after.gateway, 0, 2, after.answer, sizeof after.answer);
    cr_assert_eq(after.ended, 1);
    octo_gateway_free(after.gateway);
}

Test(gateway, an_expired_session_is_a_refusal_only_if_no_attempt_is_unanswered)
{
    for (int retried = 0; retried <= 1; retried++) {
        struct process process;

        process_start(&process, 1, FIRST + 1);
        if (retried) {
            octo_gateway_lost(process.gateway, 0, 2);
            octo_gateway_tick(process.gateway, 100 * OCTO_MS);
        }
        process.expected = retried ? OCTO_FATE_UNKNOWN : OCTO_GATEWAY_SESSION_GONE;
        octo_gateway_received(process.gateway, 100 * OCTO_MS, 2, process.answer,
                              sizeof process.answer);
        cr_assert_eq(process.ended, 1);
        octo_gateway_free(process.gateway);
    }
}

Test(gateway, the_pause_after_a_refusal_doubles_up_to_a_limit)
{
    static const uint32_t pauses_ms[] = {5, 10, 20, 40, 80, 100, 100};
    struct process process;
    octo_time_ns now = 0;

    process_start(&process, 1, 0);
    process.status = OCTO_ERR_NOT_LEADER;
    octo_gateway_lost(process.gateway, now, 2);
    for (uint32_t i = 0; i < sizeof pauses_ms / sizeof *pauses_ms; i++) {
        now += pauses_ms[i] * OCTO_MS;
        octo_gateway_tick(process.gateway, now - 1);
        cr_assert_eq(octo_gateway_counts(process.gateway)->attempts, i + 1, "pause %u", i);
        octo_gateway_tick(process.gateway, now);
        cr_assert_eq(octo_gateway_counts(process.gateway)->attempts, i + 2, "pause %u", i);
        octo_gateway_received(process.gateway, now, 2, process.answer, sizeof process.answer);
    }
    octo_gateway_free(process.gateway);
}

static void command_forward(struct octo_gateway *gateway, octo_time_ns now, uint64_t session)
{
    const struct request_frame request_frame = {.kind = REQUEST_COMMAND,
                                                .id = session,
                                                .patience_ms = 1000,
                                                .session = session,
                                                .sequence = 1};
    uint8_t frame[REQUEST_FRAME_HEADER_BYTES + 1] = {0};

    request_frame_encode(&request_frame, frame);
    octo_gateway_received(gateway, now, 2, frame, sizeof frame);
}

/* Returns the session of the next command for the kernel, or 0. */
static uint64_t command_next(struct octo_gateway *gateway)
{
    struct octo_event event;

    return octo_gateway_event(gateway, &event) ? event.request.client : 0;
}

static bool send_if_connected(void *connected, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    (void)to;
    (void)bytes;
    (void)size;
    return *(const bool *)connected;
}

/* Its client will ask again, and get another session each time. */
Test(gateway, a_session_whose_answer_cannot_be_sent_is_closed)
{
    const struct octo_gateway_options options = {.node_id = 1, .clients_max = 1, .inbound_max = 1};
    const struct request_frame open = {.kind = REQUEST_OPEN, .patience_ms = 1000, .session = 7};
    bool connected;
    struct octo_gateway *gateway = octo_gateway_create(
        &options, &(struct octo_gateway_host){
                      .context = &connected, .heap = TEST_HEAP, .send = send_if_connected});
    uint8_t frame[REQUEST_FRAME_HEADER_BYTES];
    struct octo_event event;

    request_frame_encode(&open, frame);
    for (uint64_t i = 0; i < 2; i++) {
        connected = i == 0;
        octo_gateway_received(gateway, 0, 2, frame, sizeof frame);
        cr_assert(octo_gateway_event(gateway, &event));
        cr_assert_eq(event.session.token, 7);
        octo_gateway_effect(gateway, 0,
                            &(struct octo_effect){.kind = OCTO_EFFECT_SESSION,
                                                  .session = {.token = 7, .client = FIRST + i}});
        cr_assert_eq(octo_gateway_event(gateway, &event), !connected);
    }
    cr_assert_eq(event.session.close, FIRST + 1);
    octo_gateway_free(gateway);
}

Test(gateway, an_overloaded_leader_drains_its_log_and_drops_abandoned_commands)
{
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .clients_max = 1,
                                                 .inbound_max = 8,
                                                 .inbound_bytes_max = 8,
                                                 .timeout_ns = OCTO_SECOND};
    struct octo_gateway *gateway =
        octo_gateway_create(&options, &(struct octo_gateway_host){.heap = TEST_HEAP});

    octo_gateway_backlog(gateway, 0, 100, 10);
    octo_gateway_backlog(gateway, 999 * OCTO_MS, 200, 50);
    command_forward(gateway, 999 * OCTO_MS, FIRST + 1);
    cr_assert_eq(command_next(gateway), FIRST + 1);

    octo_gateway_backlog(gateway, 1000 * OCTO_MS, 201, 50);
    for (uint64_t i = 2; i <= 4; i++)
        command_forward(gateway, 500 * i * OCTO_MS, FIRST + i);
    octo_gateway_backlog(gateway, 2100 * OCTO_MS, 202, 200);
    cr_assert_eq(command_next(gateway), 0);
    octo_gateway_backlog(gateway, 2200 * OCTO_MS, 202, 201);
    cr_assert_eq(command_next(gateway), FIRST + 4);
    cr_assert_eq(command_next(gateway), FIRST + 3);
    cr_assert_eq(command_next(gateway), 0);

    /* A node that has stopped leading holds nothing back, so that callers are redirected. */
    octo_gateway_backlog(gateway, 4000 * OCTO_MS, 300, 201);
    command_forward(gateway, 4000 * OCTO_MS, FIRST + 5);
    cr_assert_eq(command_next(gateway), 0);
    octo_gateway_backlog(gateway, 4001 * OCTO_MS, 0, 0);
    cr_assert_eq(command_next(gateway), FIRST + 5);
    octo_gateway_free(gateway);
}

Test(gateway, commands_gather_behind_a_large_batch_for_a_limited_time)
{
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .clients_max = 1,
                                                 .inbound_max = 8,
                                                 .inbound_bytes_max = 8,
                                                 .timeout_ns = OCTO_SECOND,
                                                 .gather_entries = 8,
                                                 .gather_ns = OCTO_MS};
    /* The log has 10 applied entries at first. The second report is at `now`. */
    static const struct {
        octo_index batch_end, last, applied;
        octo_time_ns now;
        bool held;
    } cases[] = {
        {17, 17, 10, 1, false},          /* The batch is small. */
        {18, 18, 17, OCTO_MS - 1, true}, /* Its last entry waits. */
        {18, 18, 18, 1, false},          /* It is applied. */
        {18, 18, 10, OCTO_MS, false},    /* The time is over. */
        {18, 19, 10, OCTO_MS, false},    /* An entry of the kernel does not extend it. */
        {18, 0, 0, 1, false},            /* The node has stopped leading. */
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct octo_gateway *gateway =
            octo_gateway_create(&options, &(struct octo_gateway_host){.heap = TEST_HEAP});
        octo_gateway_backlog(gateway, 0, cases[i].batch_end, 10);
        cr_assert_eq(octo_gateway_gathers_until(gateway), OCTO_NEVER, "case %zu", i);
        command_forward(gateway, 0, FIRST + 1);
        octo_gateway_backlog(gateway, cases[i].now, cases[i].last, cases[i].applied);
        cr_assert_eq(octo_gateway_gathers_until(gateway), cases[i].held ? OCTO_MS : OCTO_NEVER,
                     "case %zu", i);
        cr_assert_eq(command_next(gateway), cases[i].held ? 0 : FIRST + 1, "case %zu", i);
        octo_gateway_free(gateway);
    }
}

static void outcome_keep(void *context, void *gateway_client, enum octo_fate fate,
                         const uint8_t *result, uint32_t size)
{
    (void)context;
    (void)result;
    (void)size;
    *(enum octo_fate *)gateway_client = fate;
}

static struct octo_gateway *one_request(enum octo_fate *outcome, octo_gateway_client *client)
{
    static const uint8_t command[1];
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .clients_max = 1,
                                                 .inbound_max = 8,
                                                 .command_bytes_max = sizeof command,
                                                 .timeout_ns = OCTO_SECOND,
                                                 .attempt_ns = OCTO_SECOND};
    struct octo_gateway *gateway = octo_gateway_create(
        &options, &(struct octo_gateway_host){.heap = TEST_HEAP, .done = outcome_keep});

    *client = octo_gateway_attach(gateway, outcome);
    octo_gateway_begin(
        gateway, *client, 0,
        &(struct octo_gateway_request){
            .command = command, .size = sizeof command, .session = FIRST + 1, .sequence = 7});
    return gateway;
}

Test(gateway, a_write_is_not_sent_after_a_stall_beyond_its_timeout)
{
    for (octo_time_ns now = OCTO_SECOND - 1; now <= OCTO_SECOND; now++) {
        enum octo_fate outcome = OCTO_FATE_NONE;
        octo_gateway_client client;
        struct octo_gateway *gateway = one_request(&outcome, &client);
        octo_gateway_leader(gateway, now, 1);
        cr_assert_eq(command_next(gateway), now < OCTO_SECOND ? FIRST + 1 : 0);
        octo_gateway_tick(gateway, OCTO_SECOND);
        cr_assert_eq(outcome, now < OCTO_SECOND ? OCTO_FATE_UNKNOWN : OCTO_FATE_NO_LEADER);
        octo_gateway_free(gateway);
    }
}

/* The leader keeps one request for a session and a sequence number. */
Test(gateway, two_connections_with_one_request_id_both_get_the_answer)
{
    static const uint8_t command[1];
    const struct octo_gateway_request request = {
        .command = command, .size = sizeof command, .session = FIRST + 1, .sequence = 7};
    const struct octo_effect reply = {.kind = OCTO_EFFECT_REPLY,
                                      .reply = {.client = FIRST + 1, .sequence = 7}};
    const struct octo_gateway_options options = {.node_id = 1,
                                                 .clients_max = 3,
                                                 .inbound_max = 8,
                                                 .command_bytes_max = sizeof command,
                                                 .timeout_ns = OCTO_SECOND,
                                                 .attempt_ns = OCTO_SECOND};
    struct octo_gateway *gateway = octo_gateway_create(
        &options, &(struct octo_gateway_host){.heap = TEST_HEAP, .done = outcome_keep});
    enum octo_fate outcomes[3] = {0};
    octo_gateway_client clients[3];

    octo_gateway_leader(gateway, 0, 1);
    for (uint32_t i = 0; i < 3; i++) {
        clients[i] = octo_gateway_attach(gateway, &outcomes[i]);
        octo_gateway_begin(gateway, clients[i], 0, &request);
        cr_assert_eq(command_next(gateway), FIRST + 1);
    }
    octo_gateway_detach(gateway, clients[0], 0); /* This must not drop the others' request. */
    octo_gateway_effect(gateway, 0, &reply);
    cr_assert_eq(outcomes[2], OCTO_FATE_DONE);
    octo_gateway_tick(gateway, OCTO_GATEWAY_TICK_NS);
    cr_assert_eq(command_next(gateway), FIRST + 1);
    octo_gateway_effect(gateway, OCTO_GATEWAY_TICK_NS, &reply);
    cr_assert_eq(outcomes[1], OCTO_FATE_DONE);
    cr_assert_eq(outcomes[0], OCTO_FATE_NONE);
    octo_gateway_tick(gateway, 10 * OCTO_SECOND);
    cr_assert_eq(octo_gateway_counts(gateway)->waiting, 0); /* Nobody closes the session. */
    octo_gateway_free(gateway);
}

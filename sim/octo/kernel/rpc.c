/* Nodes that send each other requests, and an oracle that tracks every request.
 *
 * Every request and every answer begins with a number that the simulator adds, and that the node's
 * program never sees. It identifies the request that a handler runs for, and the request that an
 * answer belongs to. */
#include "sim/faults/exempt.h"
#include "sim/world/network.h"
#include "sim/octo/kernel/rpc.h"
#include "sim/machine/guard.h"
#include "sim/rpc_tests.h"
#include "sim/octo/kernel/streams.h"

#include <stdio.h>

#define NUMBER_BYTES  8u
#define CONTENT_BYTES (NUMBER_BYTES + OCTO_RPC_TESTS_BYTES)
#define FRAME_BYTES   (OCTO_RPC_HEADER_BYTES + CONTENT_BYTES)

#define REQUESTS_MAX 32u /* in flight per node */
#define TASKS_MAX    24u /* pending at a node */

#define TICK_NS      (4 * OCTO_MS) /* a node may send a request at this interval */
#define IDLE_TICK_NS (50 * OCTO_MS)
#define ASKS_PPM     600000u /* the chance that it does */
#define PATIENCE_MS  800u    /* the longest request timeout */
#define TOLD_PPM     120000u /* share of the requests that are one-way messages */
#define LATER_PPM    300000u /* share of the answers that are delayed */
#define LATER_MS     400u    /* the longest such delay */

#define DETAIL_RPC 32u /* key detail, plus the frame's kind; above all message types */
#define KIND_AT    9u  /* offset in a frame */
#define NUMBER_AT  24u

#define SEED_SALT 0x6173632072706371ull
#define NONE      UINT32_MAX

/* What the oracle knows of a request. */
struct asked {
    uint64_t question, answer; /* hashes of the bytes sent; answer 0: none was given */
    octo_time_ns deadline;     /* on the sender's clock */
    uint32_t incarnation;      /* the sender's incarnation */
    uint16_t handler;
    uint8_t from, to;
    uint8_t end; /* enum octo_rpc_end; NONE: it is in flight, or its sender is gone */
    bool told, ran;
};

/* A delayed answer. */
struct owed {
    uint64_t task; /* 0: none */
    octo_time_ns when;
    uint32_t size;
    uint8_t bytes[CONTENT_BYTES];
};

struct asker {
    struct octo_rpc *rpc; /* NULL: the node is down */
    void *block, *state;
    uint32_t live[REQUESTS_MAX]; /* numbers of its requests in flight; 0: a free slot */
    struct owed owed[TASKS_MAX];
    uint64_t ticks;             /* in this incarnation */
    octo_time_ns ask_at, armed; /* virtual times */
    uint64_t generation;
    uint16_t heard; /* bit id: that node has answered in the healing phase */
};

struct octo_world_rpc {
    const struct octo_rpc_tests *tests; /* a constant of the program */
    struct octo_rpc_config config;
    struct asker askers[OCTO_SIM_NODES_MAX + 1];
    uint32_t asked_max, asked_count; /* numbers begin at 1 */
    uint32_t no_handler;             /* a handler number that is not in use */
    struct asked *asked;
    uint64_t answered;
};

/* The link's context, which identifies the sending node. */
struct sender {
    struct octo_world *world;
    octo_node_id id;
};

/* ---- What nodes ask by themselves ------------------------------------------------------------ */

static bool echo(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    uint64_t *const count = context;
    ++*count;
    answer->size = asked->size / 2;
    memcpy(answer->bytes, asked->bytes + asked->size / 2, answer->size);
    return true;
}

static bool silent(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    (void)context;
    (void)asked;
    (void)answer;
    return false;
}

static bool ask_echo(void *state, octo_node_id node, uint32_t node_count, uint64_t random,
                     struct octo_rpc_request *request, struct octo_buffer *bytes)
{
    static const uint8_t handlers[16] = {1, 1, 1, 1, 1, 1, 1, 1,
                                         1, 1, 1, 1, 1, 2, 2, 3}; /* 3 has no handler */
    (void)state;
    (void)node;
    request->to = 1 + (octo_node_id)octo_range(random, node_count);
    request->handler = handlers[octo_mix(random) % 16];
    bytes->size = (uint32_t)(octo_mix(random + 1) % bytes->capacity);
    memset(bytes->bytes, (int)(random & 0xff), bytes->size);
    return true;
}

static const struct octo_rpc_tested echoes[] = {{1, echo}, {2, silent}};

static const struct octo_rpc_tests own_tests = {.size = sizeof own_tests,
                                                .state_bytes = sizeof(uint64_t),
                                                .handlers = echoes,
                                                .handler_count = 2,
                                                .ask = ask_echo};

static const struct octo_rpc_tests *used = &own_tests;

void octo_rpc_tests_use(const struct octo_rpc_tests *tests)
{
    /* the struct has only one version so far */
    octo_assert(tests == NULL || tests->size == sizeof *tests);
    used = tests == NULL ? &own_tests : tests;
}

bool rpc_tests_given(void)
{
    return used != &own_tests;
}

/* Returns NULL if there is no such handler. */
static octo_rpc_handler *handler_find(const struct octo_rpc_tests *tests, uint32_t number)
{
    for (uint32_t i = 0; i < tests->handler_count; i++) {
        if (tests->handlers[i].number == number)
            return tests->handlers[i].run;
    }
    return NULL;
}

/* ---- Memory ---------------------------------------------------------------------------------- */

static struct octo_rpc_config config_of(const struct octo_sim_options *options, octo_node_id id)
{
    return (struct octo_rpc_config){
        .cluster_id = octo_mix(options->seed ^ SEED_SALT),
        .node_id = id,
        .requests_max = REQUESTS_MAX,
        .tasks_max = TASKS_MAX,
        .bytes_max = CONTENT_BYTES,
    };
}

static uint32_t asked_max(const struct octo_sim_options *options, uint64_t wanted)
{
    /* This adds the requests of the healing phase. */
    return wanted == 0 ? 0 : (uint32_t)wanted + 200 * options->node_count * options->node_count;
}

size_t rpc_bytes(const struct octo_sim_options *options)
{
    const struct octo_rpc_config config = config_of(options, 1);
    const uint32_t max = asked_max(options, options->tuning.values[OCTO_TUNE_NODE_REQUESTS]);
    if (max == 0)
        return 0;
    return sizeof(struct octo_world_rpc) + max * sizeof(struct asked) +
           options->node_count * (octo_rpc_bytes(&config) + used->state_bytes) + 4096;
}

bool rpc_create(struct octo_world *world)
{
    const uint32_t max = asked_max(&world->options, replicas_of(world)->node_requests);
    if (max == 0)
        return true;
    struct octo_world_rpc *const rpc = octo_arena_alloc(&world->arena, sizeof *rpc);
    if (rpc == NULL)
        return false;
    memset(rpc, 0, sizeof *rpc);
    rpc->tests = used;
    rpc->config = config_of(&world->options, 1);
    rpc->asked_max = max;
    rpc->asked = octo_arena_alloc(&world->arena, max * sizeof *rpc->asked);
    while (handler_find(rpc->tests, rpc->no_handler) != NULL)
        rpc->no_handler++;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct asker *const asker = &rpc->askers[id];
        asker->block = octo_arena_alloc(&world->arena, octo_rpc_bytes(&rpc->config));
        asker->state = octo_arena_alloc(&world->arena, octo_max_u64(rpc->tests->state_bytes, 1));
        if (asker->block == NULL || asker->state == NULL)
            return false;
    }
    kernel_of(world)->rpc = rpc;
    return rpc->asked != NULL;
}

/* ---- The network ----------------------------------------------------------------------------- */

/* The `send` function of struct octo_rpc_link. */
static enum octo_err frame_send(void *context, octo_node_id to, const uint8_t *bytes, uint32_t size)
{
    const struct sender *const sender = context;
    struct octo_world *const world = sender->world;
    const struct octo_key key = {
        .detail = (uint8_t)(DETAIL_RPC + bytes[KIND_AT]),
        .actor = (uint8_t)sender->id,
        .target = (uint8_t)to,
        .incarnation = world->hosts[sender->id].incarnation,
        .identity = {octo_get_u64(bytes + NUMBER_AT)},
    };

    if (kernel_of(world)->streams != NULL && to != sender->id)
        return streams_send_lane(world, sender->id, to, OCTO_LANE_RPC, bytes, size);
    network_carry(world, OCTO_LANE_RPC, key, bytes, size);
    return OCTO_ERR_OK;
}

/* ---- The oracle ------------------------------------------------------------------------------ */

static void broken(struct octo_world *world, octo_node_id id, uint32_t number, const char *what)
{
    const struct asked *const asked = &kernel_of(world)->rpc->asked[number];
    world->over = true;
    octo_oracles_break(replicas_of(world)->oracles, OCTO_PROPERTY_REQUESTS, world->events,
                       SAY_NODE ": request " SAY_REQUEST ", by " SAY_NODE " to " SAY_NODE
                                " for handler %u: %s",
                       id, number, asked->from, asked->to, asked->handler, what);
}

/* Returns the number of the request that the bytes belong to. If there is none, it ends the run and
 * returns 0. */
static uint32_t number_of(struct octo_world *world, octo_node_id id, const uint8_t *bytes,
                          uint32_t size)
{
    const uint64_t number = size < NUMBER_BYTES ? 0 : octo_get_u64(bytes);
    if (number >= 1 && number <= kernel_of(world)->rpc->asked_count)
        return (uint32_t)number;
    world->over = true;
    octo_oracles_break(replicas_of(world)->oracles, OCTO_PROPERTY_REQUESTS, world->events,
                       SAY_NODE " is brought what nobody has sent", id);
    return 0;
}

/* Checks a request whose handler is about to run. It must arrive unchanged, run for the first time,
 * and not run after its sender was told that it never would. */
static bool judge_run(struct octo_world *world, octo_node_id id, uint32_t number,
                      const struct octo_rpc_event *event)
{
    struct asked *const asked = &kernel_of(world)->rpc->asked[number];
    const char *wrong = NULL;
    if (asked->from != event->node || asked->to != id || asked->handler != event->handler ||
        asked->told != (event->kind == OCTO_RPC_EVENT_TOLD) ||
        asked->question != octo_hash(event->bytes, event->size, 0))
        wrong = "it arrives as another one";
    else if (asked->ran)
        wrong = "its handler runs twice";
    else if (asked->end == OCTO_RPC_NO_HANDLER || asked->end == OCTO_RPC_BUSY)
        wrong = "its handler runs after a refusal";
    asked->ran = true;
    if (wrong != NULL)
        broken(world, id, number, wrong);
    return wrong == NULL;
}

static bool judge_end(struct octo_world *world, octo_node_id id, const struct octo_rpc_event *event)
{
    struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    const uint32_t number = (uint32_t)event->label;
    struct asked *const asked = &rpc->asked[number];
    const char *wrong = NULL;
    octo_assert(number >= 1);
    octo_assert(number <= rpc->asked_count);
    if (asked->end != OCTO_RPC_NONE)
        wrong = "it ends twice";
    else if (asked->from != id || asked->incarnation != world->hosts[id].incarnation ||
             asked->to != event->node)
        wrong = "somebody else is told how it ends";
    else if (event->end == OCTO_RPC_ANSWERED &&
             (asked->answer == 0 || asked->answer != octo_hash(event->bytes, event->size, 0)))
        wrong = "its answer is not what its handler gave";
    else if (event->end == OCTO_RPC_NO_HANDLER && handler_find(rpc->tests, asked->handler) != NULL)
        wrong = "its handler is said not to exist";
    else if (event->end == OCTO_RPC_EXPIRED && asked->deadline > host_clock(world, id))
        wrong = "it expires before its deadline";
    asked->end = (uint8_t)event->end;
    for (uint32_t i = 0; i < REQUESTS_MAX; i++) {
        if (rpc->askers[id].live[i] == number)
            rpc->askers[id].live[i] = 0;
    }
    property_judged(world, OCTO_PROPERTY_REQUESTS, 1);
    if (wrong != NULL)
        broken(world, id, number, wrong);
    return wrong == NULL;
}

/* Checks that every request whose deadline has passed has ended. */
static void judge_deadlines(struct octo_world *world, octo_node_id id)
{
    const struct asker *const asker = &kernel_of(world)->rpc->askers[id];
    const octo_time_ns clock = host_clock(world, id);
    for (uint32_t i = 0; i < REQUESTS_MAX && !world->over; i++) {
        const uint32_t number = asker->live[i];
        if (number != 0 && kernel_of(world)->rpc->asked[number].deadline <= clock)
            broken(world, id, number, "its deadline has passed, and it has not ended");
    }
}

/* ---- A node's program ------------------------------------------------------------------------ */

static void answer_send(struct octo_world *world, octo_node_id id, const struct owed *owed)
{
    struct sender sender = {world, id};
    const struct octo_rpc_link link = {.context = &sender, .send = frame_send};
    /* If the answer is too late, or its connection is gone, the request expires. */
    const enum octo_err err =
        octo_rpc_answer(kernel_of(world)->rpc->askers[id].rpc, &link, host_clock(world, id),
                        owed->task, owed->bytes, owed->size);
    octo_assert(err != OCTO_ERR_RANGE);
}

/* Runs the handler. The request's number decides whether the answer is sent at once or later. */
static void on_asked(struct octo_world *world, octo_node_id id, struct octo_rpc_event *event)
{
    struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    const uint32_t number = number_of(world, id, event->bytes, event->size);
    if (number == 0 || !judge_run(world, id, number, event))
        return;
    struct owed owed = {.task = event->task};
    struct octo_buffer answer = {.bytes = owed.bytes + NUMBER_BYTES,
                                 .capacity = OCTO_RPC_TESTS_BYTES};
    event->bytes += NUMBER_BYTES;
    event->size -= NUMBER_BYTES;
    text_request(world, id, "runs", "n%u request=%u handler=%u size=%u", event->node, number,
                 event->handler, event->size);
    octo_rpc_handler *const run = handler_find(rpc->tests, event->handler);
    octo_assert(run != NULL);
    guard_rpc_begin("an RPC handler");
    const bool answers = run(rpc->askers[id].state, event, &answer);
    guard_rpc_end();
    if (!answers || event->kind == OCTO_RPC_EVENT_TOLD)
        return;
    octo_assert(answer.size <= answer.capacity);
    octo_put_u64(owed.bytes, number);
    owed.size = NUMBER_BYTES + answer.size;
    rpc->asked[number].answer = octo_hash(owed.bytes, owed.size, 0);
    const uint64_t bits = octo_mix(number + world->options.seed);
    uint32_t place = 0;
    while (place < TASKS_MAX && rpc->askers[id].owed[place].task != 0)
        place++;
    if (place == TASKS_MAX || !octo_strikes(bits, LATER_PPM)) {
        answer_send(world, id, &owed);
        return;
    }
    owed.when = world->now + octo_mix(bits) % LATER_MS * OCTO_MS;
    rpc->askers[id].owed[place] = owed;
}

static void on_end(struct octo_world *world, octo_node_id id, struct octo_rpc_event *event)
{
    struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    struct asker *const asker = &rpc->askers[id];
    const uint8_t end[2] = {(uint8_t)event->end, (uint8_t)id};
    record_answer(world, end, sizeof end);
    text_request(world, id, "ended", "n%u request=%u %s", event->node, (uint32_t)event->label,
                 octo_rpc_end_text(event->end));
    if (!judge_end(world, id, event))
        return;
    if (world->quiet && event->end == OCTO_RPC_NO_HANDLER)
        asker->heard |= (uint16_t)(1u << event->node);
    if (event->end == OCTO_RPC_ANSWERED) {
        rpc->answered++;
        event->bytes += NUMBER_BYTES;
        event->size -= NUMBER_BYTES;
    }
    if (rpc->tests->ended == NULL)
        return;
    guard_rpc_begin("the RPC tests' 'ended'");
    const char *const wrong = rpc->tests->ended(asker->state, id, event);
    guard_rpc_end();
    if (wrong != NULL)
        broken(world, id, (uint32_t)event->label, wrong);
}

static void arm(struct octo_world *world, octo_node_id id)
{
    struct asker *const asker = &kernel_of(world)->rpc->askers[id];
    const octo_time_ns due =
        octo_min_u64(asker->ask_at, host_clock_reaches(world, id, octo_rpc_deadline(asker->rpc)));
    if (due >= asker->armed)
        return;
    asker->armed = octo_max_u64(due, world->now);
    world_at(world, asker->armed, OCTO_ITEM_RPC, id, ++asker->generation);
}

static void drain(struct octo_world *world, octo_node_id id)
{
    struct asker *const asker = &kernel_of(world)->rpc->askers[id];
    struct sender sender = {world, id};
    const struct octo_rpc_link link = {.context = &sender, .send = frame_send};
    struct octo_rpc_event event;
    while (!world->over && octo_rpc_next(asker->rpc, &link, host_clock(world, id), &event)) {
        if (event.kind == OCTO_RPC_EVENT_END)
            on_end(world, id, &event);
        else
            on_asked(world, id, &event);
    }
    if (!world->over)
        arm(world, id);
}

/* ---- Asking ---------------------------------------------------------------------------------- */

/* Sends the request that the node's program generates. With `to`, it sends one that only tests
 * whether that node answers. */
static void ask(struct octo_world *world, octo_node_id id, uint64_t bits, octo_node_id to)
{
    struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    struct asker *const asker = &rpc->askers[id];
    struct sender sender = {world, id};
    const struct octo_rpc_link link = {.context = &sender, .send = frame_send};
    const octo_time_ns clock = host_clock(world, id);
    uint8_t content[CONTENT_BYTES];
    struct octo_buffer bytes = {.bytes = content + NUMBER_BYTES, .capacity = OCTO_RPC_TESTS_BYTES};
    struct octo_rpc_request request = {.to = to, .handler = rpc->no_handler};
    uint32_t place = 0;
    while (place < REQUESTS_MAX && asker->live[place] != 0)
        place++;
    guard_rpc_begin("the RPC tests' 'ask'");
    const bool asks = rpc->asked_count + 1 < rpc->asked_max &&
                      (to != 0 || rpc->tests->ask(asker->state, id, world->options.node_count, bits,
                                                  &request, &bytes));
    guard_rpc_end();
    if (!asks)
        return;
    octo_assert(bytes.size <= bytes.capacity);
    const uint32_t number = rpc->asked_count + 1;
    const bool told = to == 0 && octo_strikes(octo_mix(bits + 2), TOLD_PPM);
    octo_put_u64(content, number);
    request.bytes = content;
    request.size = NUMBER_BYTES + bytes.size;
    request.label = number;
    request.deadline = clock + (1 + octo_mix(bits + 3) % PATIENCE_MS) * OCTO_MS;
    const enum octo_err err = told ? octo_rpc_tell(asker->rpc, &link, &request)
                                   : octo_rpc_ask(asker->rpc, &link, clock, &request);
    octo_assert(err != OCTO_ERR_RANGE);
    octo_assert(err != OCTO_ERR_FULL || place == REQUESTS_MAX || kernel_of(world)->streams != NULL);
    if (err != OCTO_ERR_OK)
        return;
    text_request(world, id, told ? "tells" : "asks", "n%u request=%u handler=%u size=%u",
                 request.to, number, request.handler, bytes.size);
    rpc->asked_count = number;
    rpc->asked[number] = (struct asked){
        .question = octo_hash(content, request.size, 0),
        .deadline = request.deadline,
        .incarnation = world->hosts[id].incarnation,
        .handler = (uint16_t)request.handler,
        .from = (uint8_t)id,
        .to = (uint8_t)request.to,
        .told = told,
    };
    if (told)
        return;
    octo_assert(place < REQUESTS_MAX);
    asker->live[place] = number;
}

/* In the healing phase, probes the nodes that have not answered yet, one after the other. */
static void ask_quietly(struct octo_world *world, octo_node_id id)
{
    const struct asker *const asker = &kernel_of(world)->rpc->askers[id];
    const octo_node_id to = 1 + (octo_node_id)(asker->ticks % world->options.node_count);
    if ((asker->heard >> to & 1) == 0 && world->hosts[to].up)
        ask(world, id, octo_mix(world->options.seed + asker->ticks), to);
}

static void ask_loudly(struct octo_world *world, octo_node_id id)
{
    const struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    const struct octo_key key = {.purpose = OCTO_DECIDE_NODE_ASKS,
                                 .actor = (uint8_t)id,
                                 .incarnation = world->hosts[id].incarnation,
                                 .identity = {rpc->askers[id].ticks}};
    uint64_t bits = 0;
    if (rpc->asked_count < replicas_of(world)->node_requests &&
        world_chance(world, &key, ASKS_PPM, false, &bits))
        ask(world, id, octo_mix(bits), 0);
}

void rpc_turn(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    struct asker *const asker = &kernel_of(world)->rpc->askers[id];
    if (asker->rpc == NULL || item->token != asker->generation)
        return;
    if (host_is_paused(world, id)) {
        world_put_off(world, world->hosts[id].paused_until, item);
        return;
    }
    asker->armed = OCTO_NEVER;
    drain(world, id);
    if (world->over || world->now < asker->ask_at)
        return;
    judge_deadlines(world, id);
    const bool idle = feature_on(world, FEATURE_NODE_REQUESTS) &&
                      kernel_of(world)->rpc->asked_count >= replicas_of(world)->node_requests;
    asker->ask_at = world->now + (idle ? IDLE_TICK_NS : TICK_NS);
    asker->ticks++;
    for (uint32_t i = 0; i < TASKS_MAX; i++) {
        struct owed *const owed = &asker->owed[i];
        if (owed->task == 0 || owed->when > world->now)
            continue;
        answer_send(world, id, owed);
        owed->task = 0;
    }
    if (world->quiet)
        ask_quietly(world, id);
    else
        ask_loudly(world, id);
    drain(world, id);
}

/* ---- What arrives ---------------------------------------------------------------------------- */

void rpc_received(struct octo_world *world, octo_node_id id, octo_node_id from,
                  const uint8_t *bytes, uint32_t size)
{
    struct sender sender = {world, id};
    const struct octo_rpc_link link = {.context = &sender, .send = frame_send};
    record_answer(world, bytes, size);
    octo_rpc_received(kernel_of(world)->rpc->askers[id].rpc, &link, host_clock(world, id), from,
                      bytes, size);
    drain(world, id);
}

void rpc_connected(struct octo_world *world, octo_node_id id, octo_node_id other, bool up)
{
    octo_rpc_up(kernel_of(world)->rpc->askers[id].rpc, host_clock(world, id), other, up);
    arm(world, id); /* not drained here, because this may be inside one of the node's own calls */
}

/* ---- A node's life --------------------------------------------------------------------------- */

void rpc_start(struct octo_world *world, octo_node_id id)
{
    struct octo_world_rpc *const rpc = kernel_of(world)->rpc;
    if (rpc == NULL)
        return;
    struct asker *const asker = &rpc->askers[id];
    struct octo_rpc_config config = config_of(&world->options, id);
    config.seed = octo_mix(world->options.seed + id) ^ world->hosts[id].incarnation;
    const enum octo_err err =
        octo_rpc_init(asker->block, octo_rpc_bytes(&config), &config, &asker->rpc);
    octo_assert(err == OCTO_ERR_OK);
    memset(asker->state, 0, rpc->tests->state_bytes);
    memset(asker->live, 0, sizeof asker->live);
    memset(asker->owed, 0, sizeof asker->owed);
    asker->ticks = 0;
    asker->heard = 0;
    asker->ask_at = world->now + TICK_NS;
    asker->armed = OCTO_NEVER;
    for (uint32_t i = 0; i < rpc->tests->handler_count; i++) {
        const enum octo_err served = octo_rpc_serve(asker->rpc, rpc->tests->handlers[i].number);
        octo_assert(served == OCTO_ERR_OK);
    }
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (kernel_of(world)->streams == NULL || other == id)
            octo_rpc_up(asker->rpc, host_clock(world, id), other, true);
    }
    arm(world, id);
}

void rpc_stop(struct octo_world *world, octo_node_id id)
{
    if (kernel_of(world)->rpc != NULL)
        kernel_of(world)->rpc->askers[id].rpc = NULL;
}

/* ---- The end --------------------------------------------------------------------------------- */

bool rpc_at_rest(const struct octo_world *world, char *why, size_t size)
{
    for (octo_node_id id = 1; kernel_of(world)->rpc != NULL && id <= world->options.node_count;
         id++) {
        const struct asker *const asker = &kernel_of(world)->rpc->askers[id];
        if (asker->rpc == NULL)
            continue;
        for (octo_node_id other = 1; other <= world->options.node_count; other++) {
            if (world->hosts[other].up && (asker->heard >> other & 1) == 0) {
                (void)snprintf(why, size, SAY_NODE " has had no answer of " SAY_NODE, id, other);
                return false;
            }
        }
        const struct octo_rpc_counts *const counts = octo_rpc_counts(asker->rpc);
        if (counts->waiting + counts->tasks > 0) {
            (void)snprintf(why, size, SAY_NODE " waits for %u answers of nodes, and owes %u", id,
                           counts->waiting, counts->tasks);
            return false;
        }
    }
    return true;
}

bool rpc_vacuous(const struct octo_world *world)
{
    return tuning_has(&world->options.tuning, OCTO_TUNE_NODE_REQUESTS) &&
           kernel_of(world)->rpc->answered == 0;
}

/* Ships of three nodes over a mock of network and files: frames are lost, late, doubled and
 * damaged, reads and writes take their time, connections break and processes start anew. What is
 * complete is byte for byte what was sent, everything ends, and what was there is not sent again.
 */
#include "kernel/ship/frames.h"
#include "kernel/ship/ship.h"
#include "tests/unit/draw.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define NODES     3u
#define SENDING   4u
#define RECEIVING 3u
#define PLACES    (SENDING + RECEIVING)
#define FRAMES    2048u
#define JOBS      512u
#define CARGOES   24u
#define SIZE_MAX_ 60000u
#define PIECE     512u
#define PROBE     (20 * OCTO_MS)
#define SILENCE   (4 * OCTO_SECOND)

struct cargo {
    octo_node_id from, to;
    uint32_t size;
    uint64_t version;
    octo_shipment shipment; /* 0: not on its way */
    enum octo_ship_end sent_end, got_end;
    uint8_t part[SIZE_MAX_]; /* what the receiver's file holds */
    uint32_t written;        /* from its beginning */
    uint64_t writes;         /* bytes, all told */
    uint32_t completes;
};

struct frame_ {
    octo_node_id from, to;
    octo_time_ns at;
    uint32_t size;
    uint8_t bytes[2 * PIECE];
};

struct job {
    octo_time_ns at;
    octo_node_id node;
    uint32_t number;
    octo_shipment shipment;
    bool good;
    uint32_t cargo;
    uint64_t offset;
    uint32_t size;
    uint8_t *space; /* READ */
    bool source;
    const uint8_t *bytes; /* WRITE */
};

static struct {
    uint64_t random;
    octo_time_ns now;
    uint32_t faults; /* of frames, in a thousand */
    struct octo_ship *ships[NODES + 1];
    void *blocks[NODES + 1];
    uint32_t starts[NODES + 1];
    uint32_t carried[NODES + 1][PLACES]; /* the cargo at a place */
    struct cargo cargoes[CARGOES];
    uint32_t cargo_count;
    struct frame_ frames[FRAMES];
    uint32_t frame_count;
    struct job jobs[JOBS];
    uint32_t job_count;
    uint64_t rate;
    uint64_t piece_bytes_sent;
    bool refuses, waits, receives_nothing;
} world;

static uint8_t byte_of(const struct cargo *cargo, uint64_t offset)
{
    return (uint8_t)(octo_mix(cargo->version * 1000003 + offset / 8) >> (offset % 8 * 8));
}

static struct octo_ship_options options_of(octo_node_id node)
{
    return (struct octo_ship_options){.start = octo_mix(node * 1000 + world.starts[node]) | 1,
                                      .sending_max = SENDING,
                                      .receiving_max = world.receives_nothing ? 0 : RECEIVING,
                                      .piece_bytes = PIECE + node * 64,
                                      .window_pieces = 4 + node,
                                      .rate_bytes = world.rate,
                                      .probe_ns = PROBE,
                                      .silence_ns = SILENCE};
}

static void node_start(octo_node_id node)
{
    world.starts[node]++;
    const struct octo_ship_options options = options_of(node);
    const size_t bytes = octo_ship_bytes(&options);
    cr_assert_gt(bytes, 0);
    free(world.blocks[node]);
    world.blocks[node] = aligned_alloc(64, octo_align_up(bytes, 64));
    memset(world.blocks[node], 0xa5, bytes);
    cr_assert_eq(octo_ship_init(world.blocks[node], bytes, &options, world.now, &world.ships[node]),
                 OCTO_ERR_OK);
    for (octo_node_id other = 1; other <= NODES; other++)
        if (other != node)
            octo_ship_up(world.ships[node], world.now, other);
}

/* All that the process had on its way is gone; its files stay. */
static void node_crash(octo_node_id node)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < world.job_count; i++)
        if (world.jobs[i].node != node)
            world.jobs[kept++] = world.jobs[i];
    world.job_count = kept;
    node_start(node);
}

static void offer(uint32_t number)
{
    struct cargo *cargo = &world.cargoes[number];
    const struct octo_ship_offer what = {.node = cargo->to,
                                         .name = (const uint8_t *)&cargo->version,
                                         .name_bytes = sizeof cargo->version,
                                         .size = cargo->size,
                                         .version = cargo->version,
                                         .tag = number};

    cargo->sent_end = OCTO_SHIP_END_NONE;
    if (octo_ship_offer(world.ships[cargo->from], world.now, &what, &cargo->shipment) ==
        OCTO_ERR_OK)
        world.carried[cargo->from][octo_ship_place(cargo->shipment)] = number;
    else
        cr_assert_eq(cargo->shipment, 0);
}

static uint32_t cargo_add(octo_node_id from, octo_node_id to, uint32_t size)
{
    struct cargo *cargo = &world.cargoes[world.cargo_count];

    cr_assert_lt(world.cargo_count, CARGOES);
    *cargo = (struct cargo){.from = from, .to = to, .size = size, .version = world.cargo_count + 1};
    offer(world.cargo_count);
    return world.cargo_count++;
}

static void frame_send(octo_node_id from, const struct octo_ship_event *event)
{
    const uint32_t chance = draw_below(&world.random, 1000);
    const uint32_t copies = chance < world.faults ? 0 : chance < 2 * world.faults ? 2 : 1;

    cr_assert_leq(event->size,
                  octo_max_u64(OCTO_SHIP_FRAME_MIN, PIECE + NODES * 64 + OCTO_SHIP_FRAME_EXTRA));
    if (event->size > PIECE / 2)
        world.piece_bytes_sent += event->size;
    for (uint32_t i = 0; i < copies && world.frame_count < FRAMES; i++) {
        struct frame_ *frame = &world.frames[world.frame_count++];
        frame->from = from;
        frame->to = event->node;
        frame->at = world.now + OCTO_MS;
        if (world.faults > 0)
            frame->at += draw_below(&world.random, 5) * OCTO_MS;
        frame->size = event->size;
        memcpy(frame->bytes, event->bytes, event->size);
        if (draw_below(&world.random, 1000) < world.faults)
            frame->bytes[draw_below(&world.random, event->size)] ^=
                (uint8_t)(1 + draw_below(&world.random, 255));
    }
}

static void job_add(octo_node_id node, uint32_t number, const struct octo_ship_event *event)
{
    cr_assert_lt(world.job_count, JOBS);
    world.jobs[world.job_count++] =
        (struct job){.at = world.now + draw_below(&world.random, 3) * OCTO_MS,
                     .node = node,
                     .number = event->job,
                     .shipment = event->shipment,
                     .good = true,
                     .cargo = number,
                     .offset = event->offset,
                     .size = event->size,
                     .source = octo_ship_place(event->shipment) < SENDING,
                     .space = event->room,
                     .bytes = event->bytes};
}

static void ended(octo_node_id node, struct cargo *cargo, const struct octo_ship_event *event)
{
    cr_assert_neq(event->end, OCTO_SHIP_END_NONE);
    if (octo_ship_place(event->shipment) < SENDING) {
        cr_assert_eq(cargo->shipment, event->shipment);
        cargo->shipment = 0;
        cargo->sent_end = event->end;
        cr_assert(event->end != OCTO_SHIP_COMPLETE || cargo->completes > 0);
        return;
    }
    cr_assert_eq(node, cargo->to);
    cargo->got_end = event->end;
    if (event->end != OCTO_SHIP_COMPLETE)
        return;
    cargo->completes++;
    for (uint32_t i = 0; i < cargo->size; i++)
        cr_assert_eq(cargo->part[i], byte_of(cargo, i), "byte %u of cargo %llu", i,
                     (unsigned long long)cargo->version);
}

static void handle(octo_node_id node, const struct octo_ship_event *event)
{
    struct octo_ship *ship = world.ships[node];

    if (event->kind == OCTO_SHIP_SEND) {
        const bool taken = world.faults == 0 || draw_below(&world.random, 20) != 0;
        if (taken)
            frame_send(node, event);
        octo_ship_sent(ship, world.now, taken);
        return;
    }
    cr_assert_lt(octo_ship_place(event->shipment), PLACES);
    if (event->kind == OCTO_SHIP_OFFERED) {
        const uint32_t number = (uint32_t)event->offer.tag;
        struct cargo *cargo = &world.cargoes[number];
        cr_assert_eq(event->offer.node, cargo->from);
        cr_assert_eq(event->offer.size, cargo->size);
        cr_assert_eq(event->offer.version, cargo->version);
        world.carried[node][octo_ship_place(event->shipment)] = number;
        if (world.refuses)
            octo_ship_refuse(ship, world.now, event->shipment);
        else if (!world.waits)
            octo_ship_accept(ship, world.now, event->shipment, cargo->written);
        return;
    }
    const uint32_t number = world.carried[node][octo_ship_place(event->shipment)];
    if (event->kind == OCTO_SHIP_ENDED)
        ended(node, &world.cargoes[number], event);
    else
        job_add(node, number, event);
}

static void job_do(const struct job *job)
{
    struct cargo *cargo = &world.cargoes[job->cargo];

    cr_assert_leq(job->offset + job->size, cargo->size);
    for (uint32_t i = 0; job->space != NULL && i < job->size; i++)
        job->space[i] =
            job->source ? byte_of(cargo, job->offset + i) : cargo->part[job->offset + i];
    if (job->bytes != NULL) {
        memcpy(cargo->part + job->offset, job->bytes, job->size);
        cargo->writes += job->size;
    }
    octo_ship_done(world.ships[job->node], world.now, job->number, job->good);
    if (job->bytes != NULL)
        cargo->written = (uint32_t)octo_ship_taken(world.ships[job->node], job->shipment);
}

/* A millisecond. */
static void turn(void)
{
    struct octo_ship_event event;

    world.now += OCTO_MS;
    for (uint32_t i = 0; i < world.frame_count;) {
        if (world.frames[i].at > world.now) {
            i++;
            continue;
        }
        const struct frame_ frame = world.frames[i];
        memmove(&world.frames[i], &world.frames[i + 1],
                (--world.frame_count - i) * sizeof world.frames[0]);
        uint8_t *copy = malloc(frame.size); /* so that its end is guarded */
        memcpy(copy, frame.bytes, frame.size);
        octo_ship_received(world.ships[frame.to], world.now, frame.from, copy, frame.size);
        free(copy);
    }
    for (uint32_t i = 0; i < world.job_count;) {
        if (world.jobs[i].at > world.now) {
            i++;
            continue;
        }
        const struct job job = world.jobs[i];
        world.jobs[i] = world.jobs[--world.job_count];
        job_do(&job);
    }
    for (octo_node_id node = 1; node <= NODES; node++) {
        uint32_t events = 0;
        if (octo_ship_deadline(world.ships[node]) > world.now && world.faults > 0 &&
            draw_below(&world.random, 4) == 0)
            continue;
        while (octo_ship_next(world.ships[node], world.now, &event)) {
            handle(node, &event);
            cr_assert_lt(events++, 10000, "node %u is never done", node);
        }
        cr_assert_gt(octo_ship_deadline(world.ships[node]), world.now);
    }
}

static void begin(uint64_t seed, uint32_t faults)
{
    for (octo_node_id node = 1; node <= NODES; node++)
        free(world.blocks[node]);
    memset(&world, 0, sizeof world);
    world.random = seed;
    world.faults = faults;
    world.now = OCTO_SECOND;
    for (octo_node_id node = 1; node <= NODES; node++)
        node_start(node);
}

static bool idle(void)
{
    for (uint32_t i = 0; i < world.cargo_count; i++)
        if (world.cargoes[i].shipment != 0)
            return false;
    for (octo_node_id node = 1; node <= NODES; node++)
        if (octo_ship_deadline(world.ships[node]) != OCTO_NEVER)
            return false;
    return world.frame_count == 0 && world.job_count == 0;
}

static octo_time_ns run(octo_time_ns most)
{
    const octo_time_ns began = world.now;

    while (!idle()) {
        turn();
        cr_assert_lt(world.now - began, most, "not over after %llu ms",
                     (unsigned long long)((world.now - began) / OCTO_MS));
    }
    return world.now - began;
}

Test(ship, arrives_whole)
{
    static const uint32_t sizes[] = {0, 1, 575, 576, 577, 5000, 50000};

    begin(1, 0);
    for (uint32_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        const uint32_t number = cargo_add(1, 2, sizes[i]);
        run(OCTO_SECOND);
        cr_assert_eq(world.cargoes[number].sent_end, OCTO_SHIP_COMPLETE, "%u bytes", sizes[i]);
        cr_assert_eq(world.cargoes[number].got_end, OCTO_SHIP_COMPLETE);
        cr_assert_eq(world.cargoes[number].completes, 1);
        cr_assert_eq(world.cargoes[number].writes, sizes[i]);
    }
    /* Nothing went twice. */
    cr_assert_lt(world.piece_bytes_sent, 70000);
}

/* Whatever the network does, and however often processes start anew. */
Test(ship, arrives_through_faults)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        begin(seed, (uint32_t)(seed % 6) * 20);
        for (uint32_t i = 0; i < 12; i++) {
            const octo_node_id from = 1 + draw_below(&world.random, NODES);
            const octo_node_id to = 1 + (from + draw_below(&world.random, NODES - 1)) % NODES;
            cargo_add(from, to, draw_below(&world.random, 20000));
        }
        for (uint32_t crash = 0; crash < seed % 4; crash++) {
            const uint32_t turns = 5 + draw_below(&world.random, 100);
            for (uint32_t i = 0; i < turns; i++)
                turn();
            const octo_node_id node = 1 + draw_below(&world.random, NODES);
            node_crash(node);
            for (uint32_t i = 0; i < world.cargo_count; i++)
                if (world.cargoes[i].from == node && world.cargoes[i].shipment != 0)
                    offer(i);
        }
        /* Those that found no room. */
        for (bool left = true; left;) {
            run(120 * OCTO_SECOND);
            left = false;
            for (uint32_t i = 0; i < world.cargo_count; i++) {
                if (world.cargoes[i].sent_end != OCTO_SHIP_END_NONE)
                    continue;
                offer(i);
                left = true;
            }
        }
        for (uint32_t i = 0; i < world.cargo_count; i++)
            cr_assert_eq(world.cargoes[i].sent_end, OCTO_SHIP_COMPLETE, "seed %llu, cargo %u: %s",
                         (unsigned long long)seed, i,
                         octo_ship_end_word(world.cargoes[i].sent_end));
    }
}

/* What the receiver has is not sent again, whichever side starts anew. */
Test(ship, goes_on_after_a_restart)
{
    for (octo_node_id node = 1; node <= 2; node++) {
        begin(node, 0);
        const uint32_t number = cargo_add(1, 2, 50000);
        struct cargo *cargo = &world.cargoes[number];
        while (cargo->written < 30000)
            turn();
        const uint32_t written = cargo->written;
        node_crash(node);
        if (node == 1)
            offer(number);
        run(2 * OCTO_SECOND);
        cr_assert_eq(cargo->sent_end, OCTO_SHIP_COMPLETE);
        cr_assert_eq(cargo->completes, 1);
        cr_assert_lt(cargo->writes, 50000 + 8 * 1024, "node %u: %u of it were there", node,
                     written);
        cr_assert_lt(world.piece_bytes_sent, 50000 + 16 * 1024);
    }
}

/* A part of other content is found out by the hash, and forgotten. */
Test(ship, forgets_a_part_that_does_not_fit)
{
    begin(3, 0);
    const uint32_t number = cargo_add(1, 2, 20000);
    struct cargo *cargo = &world.cargoes[number];
    cargo->written = 9000;
    memset(cargo->part, 'x', 9000);
    run(2 * OCTO_SECOND);
    cr_assert_eq(cargo->sent_end, OCTO_SHIP_COMPLETE);
    cr_assert_eq(cargo->completes, 1);
    cr_assert_geq(cargo->writes, 20000 + 11000);
}

Test(ship, ends_by_name)
{
    /* The source changes under way. */
    begin(4, 0);
    uint32_t number = cargo_add(1, 2, 50000);
    struct cargo *cargo = &world.cargoes[number];
    while (cargo->written < 30000)
        turn();
    octo_ship_down(world.ships[1], 2);
    world.frame_count = 0; /* what is lost is read again, and is something else then */
    cargo->version = 99;
    octo_ship_up(world.ships[1], world.now, 2);
    run(2 * OCTO_SECOND);
    cr_assert_eq(cargo->sent_end, OCTO_SHIP_ALTERED);
    cr_assert_eq(cargo->got_end, OCTO_SHIP_ALTERED);

    /* Either side gives up. */
    for (octo_node_id node = 1; node <= 2; node++) {
        begin(5, 0);
        world.waits = node == 2;
        number = cargo_add(1, 2, 50000);
        cargo = &world.cargoes[number];
        for (uint32_t i = 0; i < 10; i++)
            turn();
        octo_ship_cancel(world.ships[node], world.now,
                         node == 1 ? cargo->shipment : (1ull << 8 | SENDING));
        run(OCTO_SECOND);
        cr_assert_eq(node == 1 ? cargo->sent_end : cargo->got_end, OCTO_SHIP_CANCELLED);
        cr_assert_eq(node == 1 ? cargo->got_end : cargo->sent_end, OCTO_SHIP_GIVEN_UP);
    }

    begin(6, 0);
    world.refuses = true;
    number = cargo_add(1, 2, 50000);
    run(OCTO_SECOND);
    cr_assert_eq(world.cargoes[number].sent_end, OCTO_SHIP_REFUSED);
    cr_assert_eq(world.cargoes[number].writes, 0);

    /* Nobody is there: both sides learn it in time, and not before. */
    begin(7, 0);
    number = cargo_add(1, 2, 50000);
    cargo = &world.cargoes[number];
    for (uint32_t i = 0; i < 10; i++)
        turn();
    octo_ship_down(world.ships[1], 2);
    octo_ship_down(world.ships[2], 1);
    const octo_time_ns gone = world.now;
    run(2 * SILENCE);
    cr_assert_eq(cargo->sent_end, OCTO_SHIP_SILENT);
    cr_assert_eq(cargo->got_end, OCTO_SHIP_SILENT);
    cr_assert_geq(world.now - gone, SILENCE - 10 * OCTO_MS);

    /* A read, a write, and making it last fail. */
    for (uint32_t kind = OCTO_SHIP_READ; kind <= OCTO_SHIP_KEEP; kind++) {
        begin(8, 0);
        number = cargo_add(1, 2, 3000);
        cargo = &world.cargoes[number];
        bool failed = false;
        while (!idle()) {
            turn();
            for (uint32_t i = 0; i < world.job_count; i++) {
                const struct job *job = &world.jobs[i];
                const uint32_t is = job->space != NULL   ? OCTO_SHIP_READ
                                    : job->bytes != NULL ? OCTO_SHIP_WRITE
                                                         : OCTO_SHIP_KEEP;
                if (is == kind && !failed)
                    failed = true, world.jobs[i].good = false;
            }
        }
        if (failed)
            cr_assert_eq(cargo->sent_end,
                         kind == OCTO_SHIP_READ ? OCTO_SHIP_UNREADABLE : OCTO_SHIP_UNWRITABLE);
        cr_assert_eq(cargo->sent_end, cargo->got_end);
    }

    /* A receiver that takes nothing. */
    begin(9, 0);
    world.receives_nothing = true;
    node_start(2);
    number = cargo_add(1, 2, 10);
    run(OCTO_SECOND);
    cr_assert_eq(world.cargoes[number].sent_end, OCTO_SHIP_NOBODY);
}

/* More is offered than the receiver has room for: it waits, and nobody gives up. */
Test(ship, waits_for_space)
{
    begin(10, 0);
    for (uint32_t i = 0; i < SENDING; i++) {
        cargo_add(1, 2, 20000);
        cargo_add(3, 2, 20000);
    }
    octo_shipment none = 7;
    const struct octo_ship_offer more = {.node = 2};
    cr_assert_eq(octo_ship_offer(world.ships[1], world.now, &more, &none), OCTO_ERR_FULL);
    cr_assert_eq(none, 0);
    run(20 * OCTO_SECOND);
    for (uint32_t i = 0; i < world.cargo_count; i++)
        cr_assert_eq(world.cargoes[i].sent_end, OCTO_SHIP_COMPLETE);
}

Test(ship, keeps_to_its_rate)
{
    begin(11, 0);
    world.rate = 100000;
    node_start(1);
    const uint32_t number = cargo_add(1, 2, 50000);
    const octo_time_ns took = run(2 * OCTO_SECOND);
    cr_assert_eq(world.cargoes[number].sent_end, OCTO_SHIP_COMPLETE);
    cr_assert_geq(took, 450 * OCTO_MS);
    cr_assert_leq(took, 700 * OCTO_MS);
}

/* The test plays node 2, and reports this state of the first shipment of node 1. Nothing that node
 * 1 sends arrives. Returns how many probes it sends within `wait`. */
static uint32_t state_tell(struct frame state, octo_time_ns wait)
{
    uint8_t bytes[FRAME_STATE_BYTES];
    uint32_t probes = 0;

    state.kind = FRAME_STATE;
    state.name = (struct frame_name){.start = options_of(1).start, .generation = 1};
    state.epoch = state.asked = 1;
    state.piece_bytes = PIECE;
    octo_ship_received(world.ships[1], world.now, 2, bytes, ship_frame_encode(&state, bytes));
    for (const octo_time_ns end = world.now + wait; world.now < end;) {
        world.frame_count = 0;
        turn();
        for (uint32_t i = 0; i < world.frame_count; i++) {
            struct frame sent;
            cr_assert(ship_frame_decode(world.frames[i].bytes, world.frames[i].size, &sent));
            cr_assert(sent.kind != FRAME_PIECE || sent.index * PIECE < world.cargoes[0].size);
            probes += sent.kind == FRAME_OFFER;
        }
    }
    return probes;
}

Test(ship, only_progress_ends_the_backoff_of_probes)
{
    static const struct {
        struct frame state;
        uint32_t probes;
    } rows[] = {{{.limit = 8, .got = 4}, 0},
                {{.limit = 7}, 0},
                {{.limit = 9, .got = 4}, 2},
                {{.limit = 8, .got = 2}, 2},
                {{.base = 3, .limit = 8}, 2}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(13, 0);
        cargo_add(1, 2, 50000);
        turn();
        cr_assert_eq(state_tell(rows[0].state, 17 * PROBE), 5); /* after 1, 2, 4, 8 and 16 */
        cr_assert_eq(state_tell(rows[i].state, 3 * PROBE), rows[i].probes, "row %zu", i);
    }
}

Test(ship, sends_nothing_beyond_the_end_whatever_the_window)
{
    for (uint32_t size = 2 * PIECE - 1; size <= 2 * PIECE + 1; size++) {
        begin(14, 0);
        cargo_add(1, 2, size);
        turn();
        state_tell((struct frame){.limit = OCTO_SHIP_WINDOW_MAX}, PROBE);
        cr_assert_geq(world.piece_bytes_sent, 2 * PIECE);
    }
}

Test(ship, an_offer_is_decoded_only_if_every_field_is_valid)
{
    static const struct {
        uint32_t at; /* after the header */
        uint8_t byte;
        bool valid;
    } rows[] = {
        {8, 1, true},                     /* any version */
        {7, 0xff, false},                 /* too large */
        {25, 0, false},   {27, 1, false}, /* pieces too small, too large */
        {28, 0, false},                   /* question 0 */
        {32, 1, true},    {32, 2, false}, /* hashed */
        {33, 1, false},                   /* a name that is missing */
        {34, 1, false},   {35, 1, false}, /* padding */
        {36, 1, false},   {67, 1, false}, /* a digest, though not hashed */
    };
    const struct frame good = {.kind = FRAME_OFFER,
                               .name = {.start = 1, .generation = 1},
                               .piece_bytes = PIECE,
                               .asked = 1};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint8_t bytes[FRAME_OFFER_BYTES];
        struct frame frame;
        const uint32_t size = ship_frame_encode(&good, bytes);
        bytes[FRAME_HEADER_BYTES + rows[i].at] = rows[i].byte;
        octo_put_u64(bytes, octo_hash(bytes + 8, size - 8, 0));
        cr_assert_eq(ship_frame_decode(bytes, size, &frame), rows[i].valid, "row %zu", i);
    }
}

Test(ship, refuses_what_is_out_of_range)
{
    begin(12, 0);
    const struct octo_ship_options good = options_of(1);
    struct octo_ship_options bad[9];
    octo_shipment shipment;

    for (uint32_t i = 0; i < 9; i++)
        bad[i] = good;
    bad[0].start = 0;
    bad[1].sending_max = 0;
    bad[2].receiving_max = OCTO_SHIP_TABLE_MAX + 1;
    bad[3].piece_bytes = OCTO_SHIP_PIECE_MIN - 1;
    bad[4].piece_bytes = OCTO_SHIP_PIECE_MAX + 1;
    bad[5].window_pieces = 0;
    bad[6].window_pieces = OCTO_SHIP_WINDOW_MAX + 1;
    bad[7].probe_ns = 0;
    bad[8].silence_ns = 16 * bad[8].probe_ns;
    for (uint32_t i = 0; i < 9; i++) {
        struct octo_ship *ship = NULL;
        cr_assert_eq(octo_ship_bytes(&bad[i]), 0, "option %u", i);
        cr_assert_eq(octo_ship_init(world.blocks[1], SIZE_MAX, &bad[i], 0, &ship), OCTO_ERR_RANGE);
    }
    const struct octo_ship_offer offers[] = {{.node = 0},
                                             {.node = OCTO_NODE_ID_MAX + 1},
                                             {.node = 2, .size = OCTO_SHIP_SIZE_MAX + 1},
                                             {.node = 2, .name_bytes = OCTO_SHIP_NAME_MAX + 1}};
    for (uint32_t i = 0; i < 4; i++)
        cr_assert_eq(octo_ship_offer(world.ships[1], world.now, &offers[i], &shipment),
                     OCTO_ERR_RANGE);
    static const uint8_t name[OCTO_SHIP_NAME_MAX];
    const struct octo_ship_offer largest = {.node = OCTO_NODE_ID_MAX,
                                            .name = name,
                                            .name_bytes = sizeof name,
                                            .size = OCTO_SHIP_SIZE_MAX};
    cr_assert_eq(octo_ship_offer(world.ships[1], world.now, &largest, &shipment), OCTO_ERR_OK);
    octo_ship_cancel(world.ships[1], world.now, 12345);
    octo_ship_accept(world.ships[1], world.now, SENDING, 0);
    cr_assert_eq(octo_ship_taken(world.ships[1], 12345), 0);
}

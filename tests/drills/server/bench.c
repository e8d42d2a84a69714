/* The host of the server on a bench. */
#include "tests/drills/server/bench.h"

#include "server/transport/transport.h"
#include "server/quic/quic.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define DIRTY_BYTES (192u << 10) /* A block begins with garbage, as far as its tables reach. */
#define PAGE_BYTES  4096u

/* ---- Memory ---------------------------------------------------------------------------------- */

static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size > 0)
        return realloc(block, size);
    free(block);
    return NULL;
}

static void *reserve(void *context, size_t size, bool dense)
{
    struct bench *const bench = context;
    void *const block = aligned_alloc(PAGE_BYTES, octo_align_up(size, PAGE_BYTES));

    octo_assert(block != NULL);
    if (!dense) {
        octo_assert(size >= DIRTY_BYTES);
        bench->transport_block = memset(block, 0xa5, DIRTY_BYTES);
    }
    return block;
}

static void release(void *context, void *block, size_t size)
{
    (void)context;
    octo_memory_unpoison(block, size);
    free(block);
}

bool bench_keeps(const struct bench *bench, const uint8_t *key)
{
    octo_memory_unpoison(bench->transport_block, DIRTY_BYTES);
    return memmem(bench->transport_block, DIRTY_BYTES, key, 32) != NULL;
}

/* ---- Effects --------------------------------------------------------------------------------- */

__attribute__((format(printf, 2, 3))) static void note(struct bench *bench, const char *format, ...)
{
    va_list arguments;

    octo_assert(bench->line_count < LENGTH(bench->lines));
    va_start(arguments, format);
    (void)vsnprintf(bench->lines[bench->line_count++], sizeof *bench->lines, format, arguments);
    va_end(arguments);
}

bool bench_saw(struct bench *bench, const char *format, ...)
{
    char wanted[sizeof *bench->lines];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(wanted, sizeof wanted, format, arguments);
    va_end(arguments);
    for (uint32_t i = 0; i < bench->line_count; i++) {
        if (strncmp(bench->lines[i], wanted, strlen(wanted)) == 0) {
            memmove(bench->lines[i], bench->lines[--bench->line_count], sizeof wanted);
            return true;
        }
    }
    return false;
}

void bench_refused(struct bench *bench, const struct wire *wire, enum octo_refusal refusal,
                   octo_node_id node, const char *detail)
{
    const bool refusal_is_logged = bench_saw(
        bench, "warning node-refused reason=%s address=%s node=%u%s why=\"%s\"",
        octo_refusal_word(refusal), wire->address, node, detail, octo_refusal_text(refusal));

    octo_assert(refusal_is_logged);
    octo_assert(wire->open == (refusal == OCTO_REFUSAL_SENDER));
    bench->refusals[refusal]++;
}

static struct wire *wire_new(struct bench *bench)
{
    octo_assert(bench->wire_count < LENGTH(bench->wires));
    return memset(&bench->wires[bench->wire_count++], 0, sizeof *bench->wires);
}

static void connection_execute(struct bench *bench, const struct octo_server_effect *effect)
{
    struct wire *wire = NULL;

    for (uint32_t i = 0; i < bench->wire_count; i++) {
        if (bench->wires[i].open && bench->wires[i].number == effect->connection)
            wire = &bench->wires[i];
    }
    if (effect->kind == OCTO_SERVER_CLOSE && effect->connection == bench->look_up) {
        note(bench, "cancel");
    } else if (effect->kind == OCTO_SERVER_CLOSE) {
        octo_assert(wire != NULL);
        wire->open = false;
    } else if (effect->kind == OCTO_SERVER_WRITE) {
        octo_assert(wire != NULL && wire->connected && wire->writing_size == 0);
        wire->writing = effect->write.bytes;
        wire->writing_size = effect->write.size;
    } else {
        octo_assert(wire == NULL);
        wire = effect->kind == OCTO_SERVER_ADOPT ? bench->accepting : wire_new(bench);
        wire->open = true;
        wire->number = effect->connection;
        if (effect->kind == OCTO_SERVER_CONNECT) {
            wire->dialled = effect->dial.node;
            (void)octo_address_text(effect->dial.address, wire->address);
        }
    }
}

static void emit(void *context, const struct octo_server_effect *effect)
{
    static const char *const levels[] = {"", "error", "warning", "info", "debug"};
    struct bench *const bench = context;
    const enum octo_server_effect_kind kind = effect->kind;
    char text[OCTO_END_BYTES];

    if (kind == OCTO_SERVER_LOG) {
        note(bench, "%s %s %s", levels[effect->log.level], effect->log.event, effect->log.fields);
    } else if (kind == OCTO_SERVER_LISTEN) {
        note(bench, "listen %s.", octo_address_text(effect->dial.address, text));
    } else if (kind == OCTO_SERVER_UNLISTEN) {
        note(bench, "unlisten %d", effect->port);
    } else if (kind == OCTO_SERVER_LOOK_UP) {
        note(bench, "look-up %s of %u.", effect->dial.address->host, effect->dial.node);
        bench->look_up = effect->connection;
    } else if (kind == OCTO_SERVER_LANE_STATE) {
        note(bench, "lane %d to %u is %s", effect->lane.lane, effect->lane.node,
             effect->lane.up ? "up" : "down");
    } else if (kind == OCTO_SERVER_LANE_MESSAGE) {
        note(bench, "lane %d from %u has %u.", effect->lane.lane, effect->lane.node,
             effect->lane.size);
        memcpy(bench->message, effect->lane.bytes, octo_min_u64(effect->lane.size, RECORD_BYTES));
    } else if (kind == OCTO_SERVER_SEND) {
        link_send(bench->link, effect->datagram);
    } else if (kind == OCTO_SERVER_EXIT) {
        note(bench, "exit %d: %s", effect->exit.status, effect->exit.why);
        bench->exited = true;
    } else if (effect->connection != 0) {
        connection_execute(bench, effect);
    }
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void step(struct bench *bench, struct octo_server_event event)
{
    struct octo_server_effects effects = {.context = bench, .emit = emit};

    event.now = bench->now;
    octo_server_step(bench->server, &event, &effects);
    bench->deadline = effects.deadline;
}

/* The system takes some writes in two parts. */
static void writes_complete(struct bench *bench, struct wire *wire)
{
    while (wire->open && !wire->stalled && wire->writing_size > 0) {
        const uint32_t size =
            drill_draw(bench->drill, 3) == 0 ? (wire->writing_size + 1) / 2 : wire->writing_size;
        octo_assert(wire->in_size + size <= sizeof wire->in);
        memcpy(wire->in + wire->in_size, wire->writing, size);
        wire->in_size += size;
        wire->writing_size = 0;
        bench->written_bytes += size;
        step(bench, (struct octo_server_event){.kind = OCTO_SERVER_WRITTEN,
                                               .connection = wire->number,
                                               .written = {size}});
    }
}

void bench_deliver(struct bench *bench, struct octo_server_event event)
{
    for (uint32_t turns = 0; turns == 0 || bench->deadline <= bench->now; turns++) {
        octo_assert(turns < 100);
        step(bench, event);
        for (uint32_t i = 0; i < bench->wire_count; i++)
            writes_complete(bench, &bench->wires[i]);
        event = (struct octo_server_event){.kind = OCTO_SERVER_ITERATION};
    }
}

void bench_pass(struct bench *bench, octo_time_ns span)
{
    const octo_time_ns end = bench->now + span;

    while (bench->deadline <= end) {
        bench->now = bench->deadline;
        bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_ITERATION});
    }
    bench->now = end;
}

struct wire *wire_accept(struct bench *bench, uint32_t host)
{
    struct wire *const wire = bench->accepting = wire_new(bench);

    wire->connected = true;
    (void)snprintf(wire->address, sizeof wire->address, "10.0.0.%u:%u", host,
                   40000 + bench->wire_count);
    bench_deliver(bench, (struct octo_server_event){
                             .kind = OCTO_SERVER_ACCEPTED,
                             .accepted = {OCTO_PORT_PEER, wire->address, .local = "0.0.0.0:7000"}});
    octo_assert(wire->open);
    return wire;
}

struct wire *wire_dialled(struct bench *bench, octo_node_id node)
{
    for (uint32_t i = 0; i < bench->wire_count; i++) {
        if (bench->wires[i].open && !bench->wires[i].connected && bench->wires[i].dialled == node)
            return &bench->wires[i];
    }
    return NULL;
}

/* The bytes arrive in parts. */
void wire_write(struct bench *bench, struct wire *wire, const uint8_t *bytes, uint32_t size)
{
    for (uint32_t at = 0; at < size && wire->open && !bench->exited;) {
        const uint32_t most =
            drill_draw(bench->drill, 2) == 0 ? size : 1 + drill_draw(bench->drill, 3);
        const uint32_t part = (uint32_t)octo_min_u64(most, size - at);
        bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_RECEIVED,
                                                        .connection = wire->number,
                                                        .received = {bytes + at, part}});
        at += part;
    }
}

void wire_break(struct bench *bench, struct wire *wire)
{
    wire->open = false;
    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_CLOSED,
                                                    .connection = wire->number,
                                                    .closed = {"reset"}});
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

void bench_boot(struct bench *bench)
{
    struct octo_server_sizes sizes = octo_server_sizes(&bench->options);
    struct octo_server_setup setup = {.options = &bench->options,
                                      .sizes = &sizes,
                                      .allocator = {bench, resize, reserve, release, NULL},
                                      .quic = octo_quic_transport(),
                                      .calls_max = 1,
                                      .lanes = 1u << OCTO_LANE_RPC};
    struct octo_config *const kernel = &sizes.kernel;

    kernel->message_bytes_max = kernel->command_bytes_max + 512;
    kernel->snapshot_chunk_bytes = PAGE_BYTES;
    kernel->log_entries_max = kernel->snapshot_entries = 1024;
    kernel->log_keep_entries = kernel->append_entries_max = 16;
    kernel->log_bytes_max = kernel->read_bytes;
    drill_draw_bytes(bench->drill, setup.random, sizeof setup.random);
    bench->server = octo_server_create(&setup);
    octo_assert(bench->server != NULL);
    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_START});
    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_OPENED});
}

void bench_start(struct bench *bench)
{
    bench_boot(bench);
    EXPECT(bench_saw(bench, "listen 10.0.0.%u:%u.", bench->self, BENCH_PORT));
    bench_deliver(bench, (struct octo_server_event){
                             .kind = OCTO_SERVER_LISTENING,
                             .listening = {.secret = bench->secrets[bench->self - 1]}});
}

static bool page_has(const char *page, const char *name, const char *reason, uint64_t value)
{
    char line[128];

    (void)snprintf(line, sizeof line, "\n%s%s%s %" PRIu64 "\n", name, reason,
                   *reason != '\0' ? "\"}" : "", value);
    return strstr(page, line) != NULL;
}

/* Attempts that nobody answers count as slow, and are logged as not reached. */
static void leftovers_judge(struct bench *bench)
{
    char page[OCTO_ADMIN_ANSWER_BYTES];
    struct octo_buffer out = {.bytes = (uint8_t *)page, .capacity = sizeof page};

    while (bench_saw(bench, "warning node-not-reached") || bench_saw(bench, "warning disk-hangs"))
        continue;
    const bool every_line_had_a_cause = bench->line_count == 0;
    octo_assert(every_line_had_a_cause);
    if (bench->exited)
        return;
    octo_server_metrics_page(bench->server, &out);
    bool counters_are_true = page_has(page, "octo_peer_sent_bytes_total", "", bench->written_bytes);
    for (enum octo_refusal i = OCTO_REFUSAL_FLOOD; i < OCTO_REFUSAL_COUNT; i++)
        counters_are_true &=
            i == OCTO_REFUSAL_SLOW || page_has(page, "octo_peer_refusals_total{reason=\"",
                                               octo_refusal_word(i), bench->refusals[i]);
    octo_assert(counters_are_true);
}

void bench_run(struct drill *drill, void (*script)(struct bench *bench))
{
    static const char *const addresses[] = {"10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"};
    struct bench *const bench = calloc(1, sizeof *bench);

    octo_assert(bench != NULL);
    bench->now = OCTO_SECOND + drill_draw(drill, UINT32_MAX);
    bench->self = 1 + drill_draw(drill, BENCH_FOUNDERS);
    bench->peer = 1 + (bench->self + drill_draw(drill, 2)) % BENCH_FOUNDERS;
    bench->third = 1 + 2 + 3 - bench->self - bench->peer;
    for (uint32_t i = 0; i < BENCH_FOUNDERS; i++) {
        bench->nodes[i] = (struct octo_shim_node){.id = i + 1, .address = addresses[i]};
        drill_draw_bytes(drill, bench->secrets[i], sizeof bench->secrets[i]);
        if (i + 1 == bench->third) /* It never speaks. */
            drill_draw_bytes(drill, bench->nodes[i].public_key, OCTO_KEY_BYTES);
        else
            octo_key_public(bench->secrets[i], bench->nodes[i].public_key);
    }
    bench->options = (struct octo_shim_options){.directory = "/data",
                                                .cluster_id = drill->bits | 1,
                                                .node_id = bench->self,
                                                .nodes = bench->nodes,
                                                .node_count = BENCH_FOUNDERS,
                                                .memory_bytes = 1u << 20,
                                                .sessions_max = 16,
                                                .request_bytes_max = PAGE_BYTES};
    bench->drill = drill;
    script(bench);
    leftovers_judge(bench);
    octo_server_free(bench->server);
    free(bench);
}

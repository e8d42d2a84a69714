/* A follower's append, through octo_node_step alone. */
#include "bench/bench.h"

#include "bench/memory_cluster.h"

#include <stdio.h>
#include <stdlib.h>

#define CLUSTER_ID    7u
#define LEADER        1u
#define FOLLOWER      2u
#define MESSAGE_BYTES 8192u

#define HEARTBEAT_SAMPLES 200u
#define HEARTBEATS        1000u /* each */

struct follower {
    struct memory_node node;
    uint32_t steps;
    octo_index acked; /* of the last acknowledgement that was sent */
    octo_time_ns now;
};

/* A disk that is empty, fast and good. */
struct octo_event bench_completion(const struct octo_disk_op *op)
{
    struct octo_event event = {.kind = OCTO_EVENT_DISK,
                               .disk = {.id = op->id, .result = OCTO_ERR_OK}};
    if (op->kind == OCTO_DISK_WRITE)
        event.disk.length = op->length;
    if (op->kind == OCTO_DISK_READ)
        event.disk.result = OCTO_ERR_NOT_FOUND;
    return event;
}

static void look_at_send(struct follower *follower, const struct octo_effect *effect)
{
    struct octo_message message;
    if (octo_message_decode(effect->send.bytes, effect->send.size, CLUSTER_ID, &message) ==
            OCTO_ERR_OK &&
        message.type == OCTO_MESSAGE_APPEND_RESPONSE && message.append_response.granted != 0)
        follower->acked = message.append_response.index;
}

static void step(struct follower *follower, struct octo_event *event)
{
    event->now = ++follower->now;
    memory_node_step(&follower->node, event);
    follower->steps++;
}

/* What the step asked for; not measured. */
static void take_effects(struct follower *follower)
{
    for (uint32_t i = 0; i < follower->node.effects.count; i++) {
        const struct octo_effect *effect = &follower->node.effects.items[i];
        if (effect->kind == OCTO_EFFECT_SEND)
            look_at_send(follower, effect);
    }
}

/* Returns the time spent in steps. */
static uint64_t timed_step(struct follower *follower, struct octo_event *event)
{
    const uint64_t begin = bench_clock_ns();
    step(follower, event);
    const uint64_t spent = bench_clock_ns() - begin;
    take_effects(follower);
    return spent;
}

static uint64_t drain(struct follower *follower)
{
    uint64_t spent = 0;
    while (follower->node.op_count > 0) {
        const struct octo_disk_op op = memory_node_take_op(&follower->node);
        struct octo_event event = bench_completion(&op);
        spent += timed_step(follower, &event);
    }
    return spent;
}

static void follower_make(struct follower *follower, uint32_t rounds)
{
    memset(follower, 0, sizeof *follower);
    octo_config_small(&follower->node.config, CLUSTER_ID, FOLLOWER, 3,
                      rounds * BENCH_APPEND_ENTRIES + 1);
    /* Nothing but appends: the log, in memory and on the disk, holds all there is to come. */
    follower->node.config.snapshot_entries = 0;
    follower->node.config.segments_max =
        8 + rounds * MESSAGE_BYTES / follower->node.config.segment_bytes;
    memory_node_init(&follower->node, &octo_machine_kv);
}

/* The leader's message number round, from 0; returns its size. */
static uint32_t message_make(uint32_t round, uint8_t *out)
{
    static const uint8_t command[BENCH_APPEND_BYTES] = "a command of sixty-four bytes";
    const octo_index previous = (octo_index)round * BENCH_APPEND_ENTRIES;
    struct octo_message message = {
        .type = OCTO_MESSAGE_APPEND_REQUEST,
        .from = LEADER,
        .to = FOLLOWER,
        .term = 1,
        .append_request = {.prev_index = previous,
                           .prev_term = previous == 0 ? 0 : 1,
                           .round = 1,
                           .entry_count = BENCH_APPEND_ENTRIES},
        .entries = out + octo_message_entries_offset(OCTO_MESSAGE_APPEND_REQUEST),
    };
    for (uint32_t i = 0; i < BENCH_APPEND_ENTRIES; i++) {
        const struct octo_entry entry = {.index = previous + i + 1,
                                         .term = 1,
                                         .kind = OCTO_ENTRY_COMMAND,
                                         .client = 1,
                                         .sequence = previous + i + 1,
                                         .command = command,
                                         .size = BENCH_APPEND_BYTES};
        const uint32_t at =
            octo_message_entries_offset(OCTO_MESSAGE_APPEND_REQUEST) + message.entries_bytes;
        message.entries_bytes += octo_entry_encode(&entry, out + at, MESSAGE_BYTES - at);
    }
    return octo_message_encode(&message, CLUSTER_ID, out, MESSAGE_BYTES);
}

static bool rounds_run(struct follower *follower, uint32_t rounds, uint64_t *samples,
                       struct bench_append *result)
{
    static uint8_t bytes[MESSAGE_BYTES];
    uint64_t spent = 0;
    follower->steps = 0;
    for (uint32_t round = 0; round < rounds; round++) {
        struct octo_event event = {.kind = OCTO_EVENT_MESSAGE};
        event.message.bytes = bytes;
        event.message.size = message_make(round, bytes);
        samples[round] = timed_step(follower, &event);
        spent += samples[round] + drain(follower);
    }
    result->rounds = rounds;
    result->steps = follower->steps / rounds;
    result->round_ns = spent / rounds;
    result->step_ns = bench_median(samples, rounds);
    result->p99_ns = samples[(size_t)rounds * 99 / 100];
    return follower->acked == (octo_index)rounds * BENCH_APPEND_ENTRIES;
}

/* Heartbeats, many at a time: a look at the clock takes as long as a step. */
static uint64_t heartbeats_run(struct follower *follower, octo_index last)
{
    uint64_t samples[HEARTBEAT_SAMPLES];
    uint8_t bytes[128];
    struct octo_message message = {
        .type = OCTO_MESSAGE_APPEND_REQUEST,
        .from = LEADER,
        .to = FOLLOWER,
        .term = 1,
        .append_request = {.prev_index = last, .prev_term = 1, .round = 1},
    };
    const uint32_t size = octo_message_encode(&message, CLUSTER_ID, bytes, sizeof bytes);

    for (uint32_t sample = 0; sample < HEARTBEAT_SAMPLES; sample++) {
        const uint64_t begin = bench_clock_ns();
        for (uint32_t i = 0; i < HEARTBEATS; i++) {
            struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                                       .message = {.bytes = bytes, .size = size}};
            step(follower, &event);
        }
        samples[sample] = (bench_clock_ns() - begin) / HEARTBEATS;
    }
    return bench_median(samples, HEARTBEAT_SAMPLES);
}

bool bench_append_run(uint32_t rounds, struct bench_append *result)
{
    struct follower follower;
    uint64_t *samples = calloc(rounds, sizeof *samples);
    bool good = samples != NULL;
    follower_make(&follower, rounds);
    if (good) {
        struct octo_event boot = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = 1, .format = true}};
        (void)timed_step(&follower, &boot);
        (void)drain(&follower);
        good = rounds_run(&follower, rounds, samples, result);
        result->heartbeat_ns = heartbeats_run(&follower, follower.acked);
    }
    memory_node_free(&follower.node);
    free(samples);
    return good;
}

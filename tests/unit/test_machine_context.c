/* What a node tells its state machine, when it compacts it, and what follows from a failure. */
#include "kernel/lower/lower.h"
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

/* The test's state machine finds all of this through context->machine. */
struct observed {
    struct octo_machine machine;
    octo_index fails_at; /* The call for a command, or with `in_timer` for `due`, fails here. */
    bool in_timer;
    octo_index index, timer_index; /* These come from the latest calls. */
    uint32_t inits, snapshots, compactions;
    octo_index compacted; /* The latest compact came after this command. */
    bool busy;            /* A snapshot is being written or restored. */
    bool compact_fails;
    uint64_t snapshot_fails_at; /* snapshot fails before this byte, unless it is 0. */
    octo_time_ns stopwatch, compact_ns;
    uint32_t extra_bytes; /* init makes the state larger by this much. */
};

static struct observed *observed_of(const struct octo_machine_context *context)
{
    return (struct observed *)(uintptr_t)context->machine;
}

static enum octo_err observed_init(struct octo_machine_context *context)
{
    observed_of(context)->inits++;
    if (observed_of(context)->extra_bytes != 0)
        cr_assert_not_null(octo_alloc(context->allocator, observed_of(context)->extra_bytes));
    return raft_machine_init(context);
}

static void observed_apply(struct octo_machine_context *context, const uint8_t *command,
                           uint32_t size, struct octo_buffer *result)
{
    struct observed *const observed = observed_of(context);

    *(command == NULL ? &observed->timer_index : &observed->index) = context->index;
    if (command != NULL)
        raft_machine_apply(context, command, size, result);
    context->due = command == NULL ? 0 : context->time + OCTO_SECOND;
    if (context->index == observed->fails_at && observed->in_timer == (command == NULL))
        context->failure = OCTO_ERR_NO_SPACE;
}

static void observed_query(const struct octo_machine_context *context, const uint8_t *command,
                           uint32_t size, struct octo_buffer *result)
{
    cr_assert_eq(context->failure, OCTO_ERR_OK);
    raft_machine_query(context, command, size, result);
}

/* It writes one byte in each call. */
static bool observed_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                              struct octo_buffer *out)
{
    struct octo_buffer byte = {.bytes = out->bytes, .capacity = 1};

    if (*cursor != 0 && *cursor == observed_of(context)->snapshot_fails_at) {
        octo_machine_fail(context, OCTO_ERR_NO_SPACE);
        observed_of(context)->busy = false;
        out->size = UINT32_MAX;
        return *cursor % 2 == 0;
    }
    observed_of(context)->snapshots += *cursor == 0;
    observed_of(context)->busy = !raft_machine_snapshot(context, cursor, &byte);
    out->size = byte.size;
    return !observed_of(context)->busy;
}

static enum octo_err observed_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                      uint32_t size, bool last)
{
    observed_of(context)->busy = !last;
    return raft_machine_restore(context, bytes, size, last);
}

static void observed_compact(struct octo_machine_context *context)
{
    struct raft_machine_state *const moved = octo_alloc(context->allocator, sizeof *moved);

    cr_assert_not(observed_of(context)->busy);
    observed_of(context)->compactions++;
    observed_of(context)->compacted = observed_of(context)->index;
    *moved = *(struct raft_machine_state *)context->state;
    memset(context->state, 0xdd, sizeof *moved);
    context->state = moved;
    observed_of(context)->stopwatch += observed_of(context)->compact_ns;
    if (observed_of(context)->compact_fails) {
        moved->count /= 2;
        context->failure = OCTO_ERR_IO;
    }
}

/* The tests apply nothing while a snapshot is written, so there is nothing to save. */
static void observed_freeze(struct octo_machine_context *context)
{
    (void)context;
}

/* The only node of a cluster leads. */
static void start(struct bench *bench)
{
    bench_boot(bench);
    bench_settle(bench);
    while (bench_view(bench).role != OCTO_ROLE_LEADER || bench_view(bench).applied == 0) {
        bench_timer(bench);
        bench_settle(bench);
    }
    bench_forget(bench);
}

static struct bench *bench_of(struct observed *observed, uint32_t snapshot_entries)
{
    struct bench *bench = bench_new(1, 1);

    *observed = (struct observed){.machine = raft_machine};
    observed->machine.init = observed_init;
    observed->machine.apply = observed_apply;
    observed->machine.query = observed_query;
    observed->machine.snapshot = observed_snapshot;
    observed->machine.restore = observed_restore;
    observed->machine.compact = observed_compact;
    bench->machine = &observed->machine;
    bench->config.snapshot_entries = snapshot_entries;
    return bench;
}

/* Returns the number of commands that the state machine has applied. */
static uint64_t command(struct bench *bench, uint64_t sequence)
{
    struct octo_effect reply;

    bench_forget(bench);
    bench_request(bench, 7, sequence, 10);
    bench_settle(bench);
    cr_assert_eq(bench_replied(bench, &reply), 1);
    cr_assert_eq(reply.reply.status, OCTO_ERR_OK);
    return octo_get_u64(reply.reply.result);
}

Test(machine_context, compact_precedes_each_snapshot_and_may_move_the_state)
{
    struct observed observed;
    struct bench *bench = bench_of(&observed, 4);

    start(bench);
    cr_assert_gt(observed.inits, 0);
    for (uint64_t sequence = 1; sequence <= 40; sequence++) {
        cr_assert_eq(command(bench, sequence), sequence);
        cr_assert_eq(observed.index, bench_view(bench).applied);
        if (sequence == 20)
            start(bench);
    }
    cr_assert_geq(observed.snapshots, 5);
    cr_assert_eq(observed.compactions, observed.snapshots);
    bench_free(bench);
}

Test(machine_context, a_failure_halts_the_node_before_a_result_or_a_snapshot)
{
    for (uint32_t in_timer = 0; in_timer <= 1; in_timer++) {
        struct observed observed;
        struct octo_apply_record applying = {.owner = 0};
        struct bench *bench = bench_of(&observed, 1);
        struct octo_effect reply;

        bench->applying = &applying;
        bench->wall = 1000 * OCTO_SECOND;
        start(bench);
        observed.in_timer = in_timer != 0;
        cr_assert_eq(command(bench, 1), 1);
        const octo_index index = observed.fails_at = bench_view(bench).last + 1;
        const uint32_t snapshots = observed.snapshots;
        bench_forget(bench);
        bench->now += 2 * OCTO_SECOND;
        bench_request(bench, 7, 2, 10);
        bench_settle(bench);

        cr_assert_eq(bench_view(bench).role, OCTO_ROLE_HALTED);
        cr_assert_eq(bench->all[bench->all_count - 1].halt.reason, OCTO_ERR_APPLY);
        cr_assert_eq(bench_traced(bench, OCTO_TRACE_APPLY_FAILED), 1);
        cr_assert_eq(observed.timer_index, index);
        cr_assert_eq(observed.index, index - in_timer, "no command follows a failed timer");
        cr_assert_eq(bench_view(bench).applied, index - 1);
        cr_assert_eq(bench_replied(bench, &reply), 0);
        cr_assert_eq(observed.snapshots, snapshots);
        cr_assert_not(octo_node_readable(bench->node));
        cr_assert_eq(applying.applying.index, 0, "the process has not died");

        observed.fails_at = 0;
        start(bench);
        cr_assert_eq(command(bench, 2), 2, "the command has taken effect once");
        cr_assert_eq(command(bench, 3), 3);
        bench_free(bench);
    }
}

static void snapshot_request(struct bench *bench)
{
    bench_forget(bench);
    bench_step(bench, &(struct octo_event){.kind = OCTO_EVENT_SNAPSHOT});
}

Test(machine_context, a_failure_in_compact_or_snapshot_halts_the_node_and_loses_nothing)
{
    static const struct {
        uint64_t snapshot_fails_at; /* 0: compact fails. */
        bool freezes;
    } cases[] = {{0, false}, {0, true}, {3, false}, {4, false}, {3, true}, {4, true}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct observed observed;
        struct bench *bench = bench_of(&observed, 100);

        observed.machine.freeze = cases[i].freezes ? observed_freeze : NULL;
        bench->config.snapshot_frozen_bytes = 4096;
        start(bench);
        for (uint64_t sequence = 1; sequence <= 6; sequence++)
            cr_assert_eq(command(bench, sequence), sequence);
        observed.snapshot_fails_at = cases[i].snapshot_fails_at;
        observed.compact_fails = cases[i].snapshot_fails_at == 0;
        snapshot_request(bench);
        if (!observed.compact_fails) {
            bench_settle(bench);
            cr_assert_eq(bench_traced(bench, OCTO_TRACE_SNAPSHOT_FAILED), 1);
            uint8_t count[8]; /* The host may still answer the reads of that step. */
            octo_node_query(bench->node, bench->machine, count, 0,
                            &(struct octo_buffer){.bytes = count, .capacity = sizeof count});
            cr_assert_eq(octo_get_u64(count), 6);
            bench_timer(bench);
        }
        cr_assert_eq(bench_traced(bench, OCTO_TRACE_COMPACT_FAILED), observed.compact_fails);
        cr_assert_eq(bench->all[bench->all_count - 1].halt.reason, OCTO_ERR_APPLY);
        cr_assert_not(octo_node_readable(bench->node));

        bench_settle(bench);
        observed.compact_fails = false;
        observed.snapshot_fails_at = 0;
        start(bench);
        cr_assert_eq(bench_view(bench).snapshot, 0);
        cr_assert_eq(command(bench, 7), 7);
        bench_free(bench);
    }
}

static octo_time_ns stopwatch(void *observed)
{
    return ((struct observed *)observed)->stopwatch;
}

Test(machine_context, a_slow_compact_is_traced)
{
    struct observed observed;
    struct bench *bench = bench_of(&observed, 100);

    bench->config.apply_ns_max = OCTO_MS;
    bench->stopwatch = stopwatch;
    bench->stopwatch_context = &observed;
    start(bench);
    for (uint32_t slow = 0; slow <= 1; slow++) {
        cr_assert_eq(command(bench, slow + 1), slow + 1);
        observed.compact_ns = OCTO_MS - 1 + slow;
        snapshot_request(bench);
        bench_settle(bench);
        cr_assert_eq(observed.compactions, slow + 1);
        cr_assert_eq(bench_traced(bench, OCTO_TRACE_SLOW_COMPACT), slow);
    }
    bench_free(bench);
}

/* The node follows node 2 of five, or node 1 if it is node 2. */
static struct bench *follower_of(struct observed *observed, octo_node_id id)
{
    struct bench *bench = bench_of(observed, 32);

    bench->config.node_id = id;
    bench->config.node_count = 5;
    bench->config.snapshot_log_bytes = 1u << 20;
    bench->config.snapshot_frozen_bytes = 4096;
    return bench;
}

static void follow(struct bench *bench, octo_term term, octo_index after, const char *terms)
{
    bench_settle(bench);
    bench_forget(bench);
    bench_append(bench, &(struct bench_append){.from = bench->config.node_id == 2 ? 1 : 2,
                                               .term = term,
                                               .prev_index = after,
                                               .prev_term = after != 0 ? term : 0,
                                               .commit = after + strlen(terms),
                                               .terms = terms});
}

/* A member that is 0 selects a value that is too large to make a snapshot due. */
struct trigger {
    const char *name;
    uint32_t entries, log_bytes, extra_bytes, segment_bytes, log_entries_max;
    bool freezes;
};

static uint32_t or_else(uint32_t value, uint32_t otherwise)
{
    return value != 0 ? value : otherwise;
}

/* Returns the index at which the node compacts first. */
static octo_index first_compaction(const struct trigger *trigger, octo_node_id id)
{
    struct observed observed;
    struct bench *bench = follower_of(&observed, id);
    struct octo_config *config = &bench->config;

    observed.machine.freeze = trigger->freezes ? observed_freeze : NULL;
    observed.extra_bytes = trigger->extra_bytes;
    config->snapshot_entries = or_else(trigger->entries, 100000);
    config->snapshot_log_bytes = or_else(trigger->log_bytes, 1u << 20);
    config->segment_bytes = or_else(trigger->segment_bytes, 256 * 1024);
    config->log_entries_max = or_else(trigger->log_entries_max, config->log_entries_max);
    bench_boot(bench);
    for (octo_index index = 0; observed.compactions == 0; index++) {
        cr_assert_lt(index, 1000, "%s", trigger->name);
        follow(bench, 1, index, "1");
    }
    bench_free(bench);
    return observed.compacted;
}

Test(machine_context, nodes_compact_at_different_indexes_whatever_makes_a_snapshot_due)
{
    static const struct trigger triggers[] = {
        {.name = "entries", .entries = 32},
        {.name = "entries, with freeze", .entries = 32, .freezes = true},
        {.name = "twice the entries, for a large state", .entries = 32, .extra_bytes = 8192},
        {.name = "bytes", .log_bytes = 8192},
        {.name = "half of the state", .log_bytes = 1024, .extra_bytes = 16384},
        {.name = "half of the segments", .segment_bytes = 4096},
        {.name = "half of the log in memory", .log_entries_max = 256},
    };

    for (size_t i = 0; i < sizeof triggers / sizeof *triggers; i++) {
        octo_index indexes[6];
        for (octo_node_id id = 1; id <= 5; id++) {
            indexes[id] = first_compaction(&triggers[i], id);
            for (octo_node_id other = 1; other < id; other++)
                cr_expect_neq(indexes[id], indexes[other], "%s: nodes %u and %u", triggers[i].name,
                              other, id);
        }
    }
}

Test(machine_context, the_snapshot_that_all_nodes_take_for_a_version_has_no_compact)
{
    static const uint8_t version[4] = {1};
    struct observed observed;
    struct bench *bench = follower_of(&observed, 1);

    bench_boot(bench);
    follow(bench, 1, 0, "1");
    bench_next_term(bench, (struct octo_entry){.kind = OCTO_ENTRY_VERSION,
                                               .command = version,
                                               .size = sizeof version});
    follow(bench, 2, 2, "");
    follow(bench, 2, 2, "2");
    cr_assert_eq(bench_view(bench).snapshot, 2);
    cr_assert_eq(observed.compactions, 0);
    snapshot_request(bench);
    cr_assert_eq(observed.compactions, 1);
    bench_free(bench);
}

Test(machine_context, the_measurement_of_a_backup_passes_the_pointer_too)
{
    static const uint8_t no_snapshot[OCTO_SNAPSHOT_HEADER_BYTES];
    struct observed observed;
    struct bench *bench = bench_of(&observed, 0);
    void *room = aligned_alloc(64, octo_align_up(octo_adopt_bytes(), 64));
    void *memory = aligned_alloc(64, 4096);
    struct octo_state_size size;

    cr_assert_neq(octo_snapshot_measure(no_snapshot, sizeof no_snapshot, room, &observed.machine,
                                        octo_allocator_init(memory, 4096), &size),
                  OCTO_ERR_OK);
    cr_assert_eq(observed.inits, 1);
    free(memory);
    free(room);
    bench_free(bench);
}

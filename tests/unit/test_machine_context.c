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
    bool busy; /* A snapshot is being written or restored. */
};

static struct observed *observed_of(const struct octo_machine_context *context)
{
    return (struct observed *)(uintptr_t)context->machine;
}

static enum octo_err observed_init(struct octo_machine_context *context)
{
    observed_of(context)->inits++;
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

/* It writes one byte in each call. */
static bool observed_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                              struct octo_buffer *out)
{
    struct octo_buffer byte = {.bytes = out->bytes, .capacity = 1};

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
    *moved = *(struct raft_machine_state *)context->state;
    memset(context->state, 0xdd, sizeof *moved);
    context->state = moved;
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

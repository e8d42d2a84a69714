/* A leader's log time: when it begins, whom it believes, what it stamps, and what falls due. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

#define WALL (1700000000 * OCTO_SECOND)

/* A peer answers the confirm round that it was asked last. */
static void confirm(struct bench *bench, octo_node_id from, octo_time_ns wall)
{
    struct octo_message asked = {.from = 0};

    cr_assert_gt(bench_sent(bench, OCTO_MESSAGE_CONFIRM_REQUEST, from, &asked), 0);
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                          .from = from,
                          .term = bench_view(bench).term,
                          .confirm_response = {
                              .round = asked.confirm_request.round, .wall = wall, .formats = 1}});
}

static struct octo_entry last_entry(const struct bench *bench)
{
    struct octo_entry entry;

    cr_assert(octo_node_entry(bench->node, bench_view(bench).last, &entry));
    return entry;
}

/* All that it has is committed. */
static void acknowledge(struct bench *bench)
{
    bench_settle(bench);
    for (octo_node_id peer = 2; peer <= bench->config.node_count; peer++)
        bench_ack(bench, peer, bench_view(bench).term, bench_view(bench).last);
    bench_settle(bench);
}

Test(log_time, counts_the_last_clock_of_the_largest_cluster)
{
    struct bench *bench = bench_open(1, OCTO_NODES_MAX);

    bench->wall = WALL;
    bench_lead(bench);
    for (octo_node_id i = 0; i < OCTO_NODES_MAX / 2; i++) {
        bench_request(bench, 7, 1, 10);
        cr_assert_eq(last_entry(bench).kind, OCTO_ENTRY_NOOP);
        confirm(bench, OCTO_NODES_MAX - i, WALL + bench->now);
    }
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(last_entry(bench).time, WALL + bench->now);
    bench_free(bench);
}

Test(log_time, begins_with_a_majority)
{
    static const struct {
        octo_time_ns own, first, second; /* how far each clock is ahead, in seconds */
        octo_time_ns begins;             /* after the first answer */
        octo_time_ns follows;            /* and after the second */
    } rows[] = {{50, 50, 50, 50, 50}, {0, 50, 50, 0, 50}, {90, 50, 50, 50, 50}, {50, 0, 90, 0, 50}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_open(1, 3);
        bench->wall = WALL + rows[i].own * OCTO_SECOND;
        bench_lead(bench);
        bench_request(bench, 7, 1, 10);
        cr_assert_eq(bench_status(bench), OCTO_ERR_NOT_READY, "row %zu", i);
        const octo_time_ns from = WALL + bench->now;
        confirm(bench, 2, from + rows[i].first * OCTO_SECOND);
        bench_request(bench, 7, 1, 10);
        cr_assert_eq(last_entry(bench).kind, OCTO_ENTRY_TIMED);
        cr_assert_eq(last_entry(bench).time, from + rows[i].begins * OCTO_SECOND, "row %zu", i);
        confirm(bench, 3, from + rows[i].second * OCTO_SECOND);
        bench_request(bench, 8, 1, 10);
        cr_assert_eq(last_entry(bench).time, from + rows[i].follows * OCTO_SECOND, "row %zu", i);
        bench_free(bench);
    }
}

/* Who is heard late finds locks that were given by the time that others had: it moves on slowly. */
Test(log_time, catches_up_slowly)
{
    struct bench *bench = bench_open(1, 3);

    bench->wall = WALL;
    bench_lead(bench);
    confirm(bench, 2, WALL + bench->now);
    const octo_time_ns heard = bench->now + bench->config.election_timeout_ns;
    bench->now = heard;
    bench->wall = WALL + 50 * OCTO_SECOND; /* set right, as that of node 3 is */
    confirm(bench, 3, WALL + heard + 50 * OCTO_SECOND);
    bench_request(bench, 8, 1, 10);
    cr_assert_eq(last_entry(bench).time, WALL + heard);
    bench->now += 3 * OCTO_MS;
    bench_request(bench, 9, 1, 10);
    cr_assert_eq(last_entry(bench).time, WALL + heard + 3 * OCTO_MS + 3 * OCTO_MS / 1000);
    bench_free(bench);
}

static struct bench *carrier_open(octo_time_ns wall)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.members_max = 3;
    bench->config.versions = true;
    bench->wall = wall;
    bench_boot(bench);
    bench_settle(bench);
    return bench;
}

static void report(struct bench *bench, octo_node_id from, uint32_t formats, octo_time_ns wall)
{
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_CONFIRM_RESPONSE,
                          .from = from,
                          .term = bench_view(bench).term,
                          .confirm_response = {.round = 1, .wall = wall, .formats = formats}});
}

Test(log_time, continues_from_a_peer_and_is_told_only_to_new_releases)
{
    struct bench *bench = carrier_open(WALL + 120 * OCTO_SECOND);
    struct octo_message told;

    bench_lead(bench);
    const octo_time_ns carried = (WALL + bench->now) | 1;
    report(bench, 2, OCTO_FORMATS_SAFEGUARDS, carried);
    report(bench, 3, OCTO_FORMATS_MOVES, bench->wall + bench->now);
    cr_assert_eq(bench_view(bench).clock, carried);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_LOG_TIME, 2, &told), 1);
    cr_assert_eq(told.log_time.time, carried);
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_LOG_TIME, 3, &told), 0);
    bench_free(bench);
}

/* Its own clock drives it, whatever becomes of the wall clock. */
Test(log_time, goes_on_monotonically)
{
    struct bench *bench = bench_open(1, 3);

    bench->wall = WALL;
    bench_lead(bench);
    const octo_time_ns from = bench->now;
    confirm(bench, 2, WALL + bench->now);
    bench->wall = WALL / 2;
    bench->now += 3 * OCTO_MS;
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(last_entry(bench).time, WALL + from + 3 * OCTO_MS);
    bench_free(bench);
}

Test(log_time, none_without_wall_clocks)
{
    struct bench *bench = bench_open(1, 3);

    bench_lead(bench);
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(last_entry(bench).kind, OCTO_ENTRY_COMMAND);
    bench_free(bench);

    bench = bench_open(1, 3); /* the peers' hosts have none */
    bench->wall = WALL;
    bench_lead(bench);
    confirm(bench, 2, 0);
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(last_entry(bench).kind, OCTO_ENTRY_COMMAND);
    bench_free(bench);
}

/* Wherever a command of command_bytes_max had room it has it with its log time: in memory, in a
 * batch, in a message. */
Test(log_time, space_for_the_longest_command)
{
    for (uint32_t size = 1; size <= 1100; size += size < 8 || size % 512 > 490 ? 1 : 7) {
        struct bench *bench = bench_new(1, 3);
        struct octo_config *config = &bench->config;
        config->command_bytes_max = size;
        config->log_bytes_max = size;
        config->message_bytes_max = (uint32_t)octo_max_u64(size, 512) + 512;
        config->snapshot_chunk_bytes = 512;
        config->flush_bytes_max = (uint32_t)octo_align_up(size + 1024, 512);
        config->read_bytes = config->flush_bytes_max;
        config->segment_bytes = 2048;
        bench->wall = WALL;
        bench_boot(bench);
        bench_settle(bench);
        bench_lead(bench);
        confirm(bench, 2, WALL + bench->now);
        acknowledge(bench);
        bench_forget(bench);
        bench_request(bench, 7, 1, size);
        cr_assert_eq(bench_view(bench).last, 2, "size %u: %s", size,
                     octo_err_text(bench_status(bench)));
        struct octo_message message;
        cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_APPEND_REQUEST, 2, &message), 1);
        cr_assert_eq(message.append_request.entry_count, 1);
        acknowledge(bench);
        cr_assert_eq(bench_view(bench).durable, 2, "size %u", size);
        cr_assert_eq(bench_status(bench), OCTO_ERR_OK);
        bench_free(bench);
    }
}

/* ---- What falls due -------------------------------------------------------------------------- */

static uint32_t calls;

static void due_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    if (command == NULL) {
        cr_assert_eq(size, 0);
        cr_assert_geq(context->time, context->due);
        calls++;
        context->due = 0;
    } else {
        context->due = context->time + 10 * OCTO_SECOND;
    }
    result->size = 0;
}

Test(log_time, an_idle_leader_commits_what_falls_due)
{
    struct octo_machine machine = raft_machine;
    struct bench *bench = bench_open(1, 1);

    machine.apply = due_apply;
    bench->effects.machine = &machine;
    bench->wall = WALL;
    bench_lead(bench);
    bench_request(bench, 7, 1, 10);
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).applied, 2);
    const octo_time_ns due = bench_view(bench).due;
    cr_assert_eq(due, last_entry(bench).time + 10 * OCTO_SECOND);
    cr_assert_eq(bench->deadline, bench->now + 10 * OCTO_SECOND);
    bench->now += OCTO_SECOND;
    bench_step(bench, &(struct octo_event){.kind = OCTO_EVENT_TIMER}); /* too early: nothing */
    cr_assert_eq(bench_view(bench).last, 2);
    bench_timer(bench);
    cr_assert_eq(last_entry(bench).kind, OCTO_ENTRY_TICK);
    cr_assert_geq(last_entry(bench).time, due);
    cr_assert_eq(calls, 0, "it is not committed yet");
    bench_settle(bench);
    cr_assert_eq(calls, 1);
    cr_assert_eq(bench->deadline, OCTO_NEVER, "nothing else is due");
    cr_assert_eq(bench_view(bench).last, 3);
    bench_free(bench);
}

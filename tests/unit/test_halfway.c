/* Completions that end no batch bring the next sync and nothing else, and hold nothing up. */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

static void expect_sync_alone(struct bench *bench, enum octo_file_kind log_copy)
{
    cr_assert(bench_disk(bench, log_copy));
    cr_assert_eq(bench->effects.count, 1);
    cr_assert_eq(bench->effects.items[0].kind, OCTO_EFFECT_DISK);
    cr_assert_eq(bench->effects.items[0].disk.kind, OCTO_DISK_SYNC);
    cr_assert_eq(bench->effects.items[0].disk.file.kind, log_copy);
}

Test(halfway, the_deadline_stays_and_the_last_sync_is_news)
{
    struct bench *bench = bench_open(2, 3);

    bench_append(bench, &(struct bench_append){.from = 1, .term = 1});
    bench_settle(bench);
    bench_append(bench, &(struct bench_append){.from = 1, .term = 1, .terms = "1"});
    const octo_time_ns deadline = bench->deadline;
    cr_assert_neq(deadline, OCTO_NEVER);
    bench_forget(bench);

    expect_sync_alone(bench, OCTO_FILE_RECOVERY);
    cr_assert_eq(bench->deadline, deadline);
    expect_sync_alone(bench, OCTO_FILE_MAIN);
    cr_assert(bench_disk(bench, OCTO_FILE_MAIN));
    cr_assert_eq(bench->effects.count, 0);
    cr_assert_eq(bench->deadline, deadline);

    struct octo_message answer;
    cr_assert(bench_disk(bench, OCTO_FILE_RECOVERY));
    cr_assert_eq(bench_sent(bench, OCTO_MESSAGE_APPEND_RESPONSE, 1, &answer), 1);
    cr_assert_eq(answer.append_response.hint_term, 1, "stored");
    bench_free(bench);
}

Test(halfway, the_second_write_lets_the_next_batch_begin)
{
    struct bench *bench = bench_open(1, 3);

    bench_lead(bench);
    bench_request(bench, 7, 1, 10);
    bench_request(bench, 8, 1, 10);
    cr_assert_eq(bench->disk->op_count, 2, "the second command waits");
    expect_sync_alone(bench, OCTO_FILE_MAIN);
    cr_assert(bench_disk(bench, OCTO_FILE_RECOVERY));
    cr_assert_eq(bench->disk->op_count, 4, "two syncs, two writes");
    bench_free(bench);
}

/* A step sends a peer two messages at most. */
Test(halfway, a_leader_with_more_to_send_goes_on)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.append_entries_max = 1;
    bench_boot(bench);
    bench_settle(bench);
    bench_lead(bench);
    for (octo_client_id client = 1; client <= 3; client++)
        bench_request(bench, client, 1, 10);
    bench_forget(bench);
    bench_ack(bench, 2, bench_view(bench).term, 1);
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_APPEND_REQUEST, 2), 2);
    cr_assert(bench_disk(bench, OCTO_FILE_MAIN));
    cr_assert_eq(bench_count(bench, OCTO_MESSAGE_APPEND_REQUEST, 2), 3);
    bench_free(bench);
}

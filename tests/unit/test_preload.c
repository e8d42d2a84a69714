/* An empty node loads a snapshot while it receives it, and must be able to take that back. */
#include <criterion/criterion.h>

#include "kernel/snapshot/codec.h"
#include "tests/unit/raft_bench.h"

/* Node 2 sends the first bytes of a snapshot, and then nothing. */
static void snapshot_begins(struct bench *bench)
{
    const struct octo_snapshot_header header = {
        .position = {.index = 50, .term = 1, .chain = 7}, .machine_version = 1, .in_force = 1};
    uint8_t bytes[OCTO_SNAPSHOT_HEADER_BYTES];

    octo_snapshot_header_encode(bytes, bench->config.cluster_id, &header);
    bench_tell(bench, (struct octo_message){.type = OCTO_MESSAGE_CHUNK_REQUEST,
                                            .from = 2,
                                            .term = 1,
                                            .chunk_request = {.index = 50,
                                                              .snapshot_term = 1,
                                                              .chain = 7,
                                                              .content = 1,
                                                              .file_bytes = 4096},
                                            .bytes = bytes,
                                            .bytes_size = sizeof bytes});
    bench_settle(bench);
}

static struct bench *follower(void)
{
    struct bench *bench = bench_new(1, 3);

    bench->config.snapshot_entries = 100;
    bench->config.snapshot_sync_bytes = 4096;
    bench_boot(bench);
    bench_settle(bench);
    return bench;
}

Test(preload, gives_way_to_the_log_of_the_next_leader)
{
    struct bench *bench = follower();

    snapshot_begins(bench);
    cr_assert_not(octo_node_readable(bench->node));
    bench_append(bench, &(struct bench_append){3, 2, 0, 0, 2, "22"});
    bench_settle(bench);
    cr_assert_eq(bench_view(bench).applied, 2);
    cr_assert(octo_node_readable(bench->node));
    bench_free(bench);
}

Test(preload, leaves_a_state_alone)
{
    struct bench *bench = follower();

    bench_append(bench, &(struct bench_append){2, 1, 0, 0, 1, "1"});
    bench_settle(bench);
    snapshot_begins(bench);
    cr_assert(octo_node_readable(bench->node));
    cr_assert_eq(bench_view(bench).applied, 1);
    bench_free(bench);
}

/* Code that is ahead of the version in force (kernel/node/versions.c). */
#include "tests/unit/raft_bench.h"

#include <criterion/criterion.h>

Test(versions, code_that_is_ahead_serves_nobody_while_a_member_is_silent)
{
    struct bench *bench = bench_new(1, 3);
    struct octo_machine newer = raft_machine;
    struct octo_node_versions versions;

    bench->config.members_max = 3;
    bench->config.versions = true;
    bench->config.check_quorum = false;
    bench_boot(bench);
    bench_settle(bench);
    newer.version++;
    bench->effects.machine = &newer;
    bench_lead(bench);
    bench->now += 3 * bench->config.election_timeout_ns;
    bench_step(bench, &(struct octo_event){.kind = OCTO_EVENT_TIMER});
    octo_node_versions(bench->node, &versions);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    cr_assert(versions.withholds);
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(bench_status(bench), OCTO_ERR_NOT_READY);
    bench_free(bench);
}

static struct bench *newer_open(bool defers_upgrade)
{
    static struct octo_machine newer;
    struct bench *bench = bench_new(1, 3);

    newer = raft_machine;
    newer.version++;
    bench->machine = &newer;
    bench->config.members_max = 3;
    bench->config.versions = true;
    bench->config.defers_upgrade = defers_upgrade;
    bench_boot(bench);
    bench_settle(bench);
    return bench;
}

static void older_version_append(struct bench *bench)
{
    uint8_t version[OCTO_VERSION_ENTRY_BYTES];

    octo_put_u32(version, raft_machine.version);
    bench_next_term(bench, (struct octo_entry){.kind = OCTO_ENTRY_VERSION,
                                               .command = version,
                                               .size = sizeof version});
}

Test(versions, a_follower_refuses_a_waiting_read_once_it_finds_its_code_ahead)
{
    struct bench *bench = newer_open(false);

    older_version_append(bench);
    bench_step(bench,
               &(struct octo_event){.kind = OCTO_EVENT_READ, .read = {.id = 1, .anywhere = true}});
    cr_assert_eq(bench_probe(bench, OCTO_MARK_READ_REFUSED), 0);
    bench_append(bench, &(struct bench_append){
                            .from = 2, .term = 1, .prev_index = 1, .prev_term = 1, .commit = 1});
    bench_settle(bench);
    cr_assert_eq(bench_probe(bench, OCTO_MARK_READ_REFUSED), 1);
    bench_free(bench);
}

Test(versions, a_leader_without_a_recorded_version_polls_although_it_defers_upgrades)
{
    struct bench *bench = newer_open(true);

    bench_lead(bench);
    bench_formats(bench, 2, 1, OCTO_FORMATS_VERSIONS);
    bench_timer(bench);
    cr_assert_gt(bench_count(bench, OCTO_MESSAGE_VERSION_REQUEST, 2), 0);
    bench_free(bench);
}

Test(versions, code_is_ahead_before_it_has_applied_the_first_version)
{
    struct bench *bench = newer_open(false);

    older_version_append(bench);
    bench_lead(bench);
    cr_assert_eq(bench_view(bench).role, OCTO_ROLE_LEADER);
    cr_assert_eq(bench_view(bench).applied, 0);
    bench_request(bench, 7, 1, 10);
    cr_assert_eq(bench_status(bench), OCTO_ERR_NOT_READY);
    bench_free(bench);
}

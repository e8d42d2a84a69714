/* What a node counts and times, and the log's two forms. */
#include "shim/system/log.h"
#include "server/process/meter.h"

#include <criterion/criterion.h>
#include <sys/resource.h>
#include <unistd.h>

static struct octo_meter meter;

static void trace(octo_time_ns now, enum octo_trace_kind kind, uint64_t a, uint64_t b, uint64_t c)
{
    const struct octo_trace record = {.kind = kind, .words = {a, b, c}};

    octo_meter_trace(&meter, now, &record);
}

Test(shim_meter, commits_are_timed_while_the_node_leads)
{
    trace(0, OCTO_TRACE_APPEND, 1, 3, 1); /* as a follower */
    trace(OCTO_MS, OCTO_TRACE_COMMIT, 0, 3, 1);
    cr_assert_eq(octo_histogram_count(&meter.commits), 0);
    trace(OCTO_MS, OCTO_TRACE_ROLE, OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER, 2);
    trace(2 * OCTO_MS, OCTO_TRACE_APPEND, 4, 5, 2);
    trace(3 * OCTO_MS, OCTO_TRACE_COMMIT, 3, 4, 2);
    trace(12 * OCTO_MS, OCTO_TRACE_COMMIT, 4, 5, 2);
    cr_assert_eq(octo_histogram_count(&meter.commits), 2);
    cr_assert_eq(meter.commits.sum, 11 * OCTO_MS);
    cr_assert_eq(octo_histogram_reach(&meter.commits, 50), OCTO_MS);
    cr_assert_eq(octo_histogram_reach(&meter.commits, 99), 10 * OCTO_MS);
    trace(13 * OCTO_MS, OCTO_TRACE_APPEND, 6, 6, 2);
    trace(14 * OCTO_MS, OCTO_TRACE_ROLE, OCTO_ROLE_LEADER, OCTO_ROLE_FOLLOWER, 3);
    trace(15 * OCTO_MS, OCTO_TRACE_COMMIT, 5, 6, 3); /* by whoever leads now */
    cr_assert_eq(octo_histogram_count(&meter.commits), 2);
}

/* A new leader's first commit may cover any number of entries. */
Test(shim_meter, a_long_commit_times_its_last_entries_with_bounded_work)
{
    const octo_index last = 1ull << 60;

    cr_assert_eq(setrlimit(RLIMIT_CPU, &(struct rlimit){5, 5}), 0);
    trace(0, OCTO_TRACE_ROLE, OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER, 2);
    trace(0, OCTO_TRACE_APPEND, last - OCTO_METER_ENTRIES, last, 2);
    trace(OCTO_MS, OCTO_TRACE_COMMIT, 0, last, 2);
    cr_assert_eq(octo_histogram_count(&meter.commits), OCTO_METER_ENTRIES);
}

Test(shim_meter, syncs_are_timed_and_errors_counted)
{
    const struct octo_disk_op sync = {
        .id = 100, .kind = OCTO_DISK_SYNC, .file = {OCTO_FILE_SNAPSHOT, 0}};
    const struct octo_disk_op write = {
        .id = 101, .kind = OCTO_DISK_WRITE, .file = {OCTO_FILE_SNAPSHOT, 0}};
    const struct octo_disk_op failing = {
        .id = 102, .kind = OCTO_DISK_WRITE, .file = {OCTO_FILE_MAIN, 1}};

    octo_meter_submitted(&meter, 0, &sync);
    octo_meter_submitted(&meter, 0, &write);
    octo_meter_submitted(&meter, 0, &failing);
    octo_meter_completed(&meter, 100, write.id, OCTO_ERR_OK);
    octo_meter_completed(&meter, 20 * OCTO_SECOND, sync.id, OCTO_ERR_OK);
    octo_meter_completed(&meter, 200, failing.id, OCTO_ERR_IO);
    octo_meter_completed(&meter, 300, sync.id, OCTO_ERR_OK); /* nobody's */
    cr_assert_eq(octo_histogram_count(&meter.syncs), 1);
    cr_assert_eq(octo_histogram_reach(&meter.syncs, 50), OCTO_NEVER);
    cr_assert_eq(meter.disk_errors, 1);
}

Test(shim_meter, probes_add_up_over_incarnations_and_change_nothing_else)
{
    uint32_t probes[OCTO_MARK_COUNT + 1];

    for (uint32_t i = 0; i <= OCTO_MARK_COUNT; i++)
        probes[i] = i + 1;
    trace(0, OCTO_TRACE_ROLE, OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER, 2);
    octo_meter_ended(&meter, probes);
    octo_meter_ended(&meter, probes);
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++) {
        cr_assert_eq(octo_meter_probe(&meter, NULL, i), 2 * probes[i]);
        cr_assert_eq(octo_meter_probe(&meter, probes, i), 3 * probes[i]);
    }
    cr_assert_eq(meter.led, 2);
}

static const char *line_of(const char *format, const char *words)
{
    static char line[4096];
    int ends[2];

    cr_assert_eq(pipe(ends), 0);
    const int error = dup(STDERR_FILENO);
    dup2(ends[1], STDERR_FILENO);
    octo_log(OCTO_SHIM_WARNING, "what", format, words);
    dup2(error, STDERR_FILENO);
    const ssize_t size = read(ends[0], line, sizeof line - 1);
    cr_assert_gt(size, 0);
    line[size] = '\0';
    return strchr(line, 'Z');
}

Test(shim_meter, a_line_of_the_log_is_text_or_json)
{
    char quoted[OCTO_LOG_QUOTE_BYTES];
    char long_one[3000];

    octo_log_quote("a \"b\"\n", 6, quoted);
    cr_assert_str_eq(line_of("node=1 name=%s end=x", quoted),
                     "Z warning what node=1 name=\"a \\x22b\\x22\\x0a\" end=x\n");
    octo_log_json(true);
    cr_assert_str_eq(line_of("node=1 name=%s end=x", quoted),
                     "Z\",\"level\":\"warning\",\"event\":\"what\",\"node\":1,"
                     "\"name\":\"a \\u0022b\\u0022\\u000a\",\"end\":\"x\"}\n");
    cr_assert_str_eq(line_of("zero=007 big=%s none= stray", "12345678901234567890"),
                     "Z\",\"level\":\"warning\",\"event\":\"what\",\"zero\":\"007\","
                     "\"big\":\"12345678901234567890\",\"none\":\"\"}\n");
    memset(long_one, 'x', sizeof long_one - 1);
    long_one[sizeof long_one - 1] = '\0';
    const char *line = line_of("text=%s", long_one);
    cr_assert_str_eq(line + strlen(line) - 4, "x\"}\n");
}

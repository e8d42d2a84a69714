#include "tools/load/report.h"

#include "common/json/json.h"

#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>

#define MS_NS     UINT64_C(1000000)
#define SECOND_NS UINT64_C(1000000000)

/* One line of the report, for one kind of operation or for all. */
struct sum {
    uint64_t ok, failed, unknown;
    uint64_t per_second;
    uint64_t median, p99, p999, largest; /* in microseconds */
};

static uint64_t microseconds(uint64_t ns)
{
    return (ns + 500) / 1000;
}

static struct sum sum_of(const struct tally *tally, const struct tally_kind *kind)
{
    const uint64_t passed = tally->end - tally->begin;
    const struct histogram *latencies = &kind->latencies;

    return (struct sum){
        .ok = kind->ok,
        .failed = kind->failed,
        .unknown = kind->unknown,
        .per_second = passed / MS_NS > 0 ? kind->in_time * 1000 / (passed / MS_NS) : 0,
        .median = microseconds(histogram_at(latencies, 500000)),
        .p99 = microseconds(histogram_at(latencies, 990000)),
        .p999 = microseconds(histogram_at(latencies, 999000)),
        .largest = microseconds(latencies->largest),
    };
}

static struct sum sum_all(const struct tally *tally)
{
    static struct tally_kind all;

    memset(&all, 0, sizeof all);
    for (uint32_t i = 0; i < LOAD_KIND_COUNT; i++) {
        all.ok += tally->kinds[i].ok;
        all.in_time += tally->kinds[i].in_time;
        all.failed += tally->kinds[i].failed;
        all.unknown += tally->kinds[i].unknown;
        histogram_merge(&all.latencies, &tally->kinds[i].latencies);
    }
    return sum_of(tally, &all);
}

/* Processor time of this program, in ms. */
static uint64_t processor_ms(void)
{
    struct rusage usage;

    if (getrusage(RUSAGE_SELF, &usage) != 0)
        return 0;
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000;
}

/* ---- For people ------------------------------------------------------------------------------ */

static void row(FILE *out, const char *name, const struct sum *sum)
{
    const uint64_t times[] = {sum->median, sum->p99, sum->p999, sum->largest};

    fprintf(out, "%-8s %10" PRIu64 " %8" PRIu64 " %8" PRIu64 " %10" PRIu64, name, sum->ok,
            sum->failed, sum->unknown, sum->per_second);
    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
        fprintf(out, " %6" PRIu64 ".%03" PRIu64, times[i] / 1000, times[i] % 1000);
    fputc('\n', out);
}

/* Prints a time in seconds since the start of the run. */
static void since_print(const struct tally *tally, uint64_t when, FILE *out)
{
    const uint64_t tenths = when > tally->begin ? (when - tally->begin) / (SECOND_NS / 10) : 0;

    fprintf(out, " from %" PRIu64 ".%" PRIu64 " s on", tenths / 10, tenths % 10);
}

static void nodes_print(const struct report *report, FILE *out)
{
    fprintf(out, "\n%-24s %10s %8s  %s\n", "node", "ok", "broken", "longest silence");
    for (uint32_t i = 0; i < report->nodes->count; i++) {
        const struct node *node = &report->nodes->items[i];
        fprintf(out, "%-24s %10" PRIu64 " %8" PRIu64 "  %" PRIu64 " ms", node->address->name,
                node->ok, node->broken, node->gap.longest / MS_NS);
        since_print(report->tally, node->gap.began, out);
        fputs(node == report->nodes->leader ? "; leads\n" : "\n", out);
    }
}

void report_table(const struct report *report, FILE *out)
{
    const struct tally *tally = report->tally;
    const struct sum all = sum_all(tally);

    fprintf(out, "%-8s %10s %8s %8s %10s %10s %10s %10s %10s\n", "", "ok", "failed", "unknown",
            "a second", "p50 ms", "p99 ms", "p99.9 ms", "most ms");
    for (uint32_t i = 0; i < LOAD_KIND_COUNT; i++) {
        const struct sum sum = sum_of(tally, &tally->kinds[i]);
        if (report->options->weights[i] > 0)
            row(out, load_kind_name((enum load_kind)i), &sum);
    }
    row(out, "all", &all);
    nodes_print(report, out);
    fprintf(out, "\nlongest time without an operation that succeeded: %" PRIu64 " ms",
            tally->gap.longest / MS_NS);
    since_print(tally, tally->gap.began, out);
    fputc('\n', out);
    if (tally->unsent > 0)
        fprintf(out, "not sent, because no client was free: %" PRIu64 "\n", tally->unsent);
    for (uint32_t i = 0; i < tally->complaint_count; i++)
        fprintf(out, "%8" PRIu64 " x %s\n", tally->complaints[i].count, tally->complaints[i].text);
}

/* ---- For programs ---------------------------------------------------------------------------- */

static void members(struct octo_json *object, const struct sum *sum)
{
    octo_json_number(object, "operations", sum->ok + sum->failed + sum->unknown);
    octo_json_number(object, "ok", sum->ok);
    octo_json_number(object, "failed", sum->failed);
    octo_json_number(object, "unknown", sum->unknown);
    octo_json_number(object, "per_second", sum->per_second);
    octo_json_number(object, "p50_us", sum->median);
    octo_json_number(object, "p99_us", sum->p99);
    octo_json_number(object, "p999_us", sum->p999);
    octo_json_number(object, "max_us", sum->largest);
}

static void nodes_write(struct octo_json *object, const struct report *report)
{
    struct octo_json nodes = octo_json_open(object, "nodes");

    for (uint32_t i = 0; i < report->nodes->count; i++) {
        const struct node *node = &report->nodes->items[i];
        struct octo_json one = octo_json_open(&nodes, node->address->name);
        octo_json_number(&one, "ok", node->ok);
        octo_json_number(&one, "broken", node->broken);
        octo_json_number(&one, "longest_gap_ms", node->gap.longest / MS_NS);
        octo_json_number(&one, "longest_gap_at_ms",
                         (node->gap.began - report->tally->begin) / MS_NS);
        octo_json_bool(&one, "leader", node == report->nodes->leader);
        octo_json_close(&one);
    }
    octo_json_close(&nodes);
}

void report_json(const struct report *report, FILE *out)
{
    const struct tally *tally = report->tally;
    const struct sum all = sum_all(tally);
    struct octo_json object = octo_json_to(out);

    members(&object, &all);
    octo_json_number(&object, "longest_gap_ms", tally->gap.longest / MS_NS);
    octo_json_number(&object, "longest_gap_at_ms", (tally->gap.began - tally->begin) / MS_NS);
    octo_json_number(&object, "unsent", tally->unsent);
    octo_json_number(&object, "time_ms", (tally->end - tally->begin) / MS_NS);
    octo_json_number(&object, "processor_ms", processor_ms());
    octo_json_number(&object, "clients", report->options->clients);
    octo_json_number(&object, "seed", report->options->seed);
    struct octo_json kinds = octo_json_open(&object, "kinds");
    for (uint32_t i = 0; i < LOAD_KIND_COUNT; i++) {
        const struct sum sum = sum_of(tally, &tally->kinds[i]);
        if (report->options->weights[i] == 0)
            continue;
        struct octo_json kind = octo_json_open(&kinds, load_kind_name((enum load_kind)i));
        members(&kind, &sum);
        octo_json_close(&kind);
    }
    octo_json_close(&kinds);
    nodes_write(&object, report);
    struct octo_json errors = octo_json_open(&object, "errors");
    for (uint32_t i = 0; i < tally->complaint_count; i++)
        octo_json_number(&errors, tally->complaints[i].text, tally->complaints[i].count);
    octo_json_close(&errors);
    octo_json_line(&object);
}

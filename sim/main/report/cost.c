#include "sim/main/report/cost.h"

#include "common/json/json.h"
#include "sim/base/texts.h"
#include "sim/results/cost.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>

#define ROWS_PRINTED     6u /* of threads and of sites */
#define ROWS_IN_JSON     40u
#define DOMINANT_PERCENT 25u
#define REMEDY_BYTES     400u

enum measure { MEASURE_TIME, MEASURE_START, MEASURE_STOPS };

/* A remedy is named if the rows that match its patterns dominate together. */
static const struct remedy {
    enum cost_table table;
    enum measure measure;
    const char *name, *detail;
    const char *cause, *advice;
} remedies[] = {
    {COST_COMMANDS, MEASURE_START, "node", "*", "starting nodes",
     "move preparations to 'setup-once', and give a JVM an archive of its classes"},
    {COST_COMMANDS, MEASURE_START, "invoke", "*", "starting clients",
     "set 'client-nodes: any', answer errors instead of exiting, and load less"},
    {COST_COMMANDS, MEASURE_START, "client", "*", "starting clients",
     "keep a client running after an error, and load less"},
    {COST_COMMANDS, MEASURE_TIME, "setup", "*", "'setup'",
     "use 'setup-once', which runs once for all seeds"},
    {COST_COMMANDS, MEASURE_TIME, "setup-once", "*", "'setup-once'",
     "run more seeds with one command, because they share its result"},
    {COST_COMMANDS, MEASURE_TIME, "action", "*", "actions",
     "send their requests with a small tool, such as curl"},
    {COST_COMMANDS, MEASURE_TIME, "@(ready|health)", "*", "'ready' and health checks",
     "ask less often, or with a small tool"},
    {COST_COMMANDS, MEASURE_TIME, "check?(-node)", "*", "checks",
     "read the data with one process, and keep less of it"},
    {COST_THREADS, MEASURE_TIME, "*", "C# Compiler*", "compiling Java",
     "give java -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5"},
    {COST_SITES, MEASURE_STOPS, "*", "@(*nanosleep|sched_yield|loop)", "sleeps and waiting loops",
     "lengthen the intervals at which the program polls"},
    {COST_SITES, MEASURE_STOPS, "*", "@(rdtsc|clock_gettime|getrusage|times)", "readings of clocks",
     "turn the program's profiling off, or let it use CLOCK_MONOTONIC"},
    {COST_SITES, MEASURE_STOPS, "*", "?(p)@(read|write)?(v|64)", "reads and writes",
     "log less, and use smaller files or larger buffers"},
    {COST_SITES, MEASURE_STOPS, "*", "@(futex|gettid)", "switches between threads",
     "use smaller pools of threads, and turn periodic tasks off that the test does not need"},
    {COST_SITES, MEASURE_STOPS, "*", "breakpoint", "breakpoints",
     "set 'preemption: off' if races between threads are not the subject"},
};
#define REMEDIES (sizeof remedies / sizeof remedies[0])

struct summary {
    struct cost_account *account;
    uint64_t total_ns, commands_ns, rest_ns, stops;
    size_t counts[COST_TABLES]; /* of the rows in use, which come first */
    size_t remedy_count;
    char remedies[REMEDIES + 1][REMEDY_BYTES];
};

static unsigned percent(uint64_t part, uint64_t whole)
{
    return whole == 0 ? 0 : (unsigned)((100 * part + whole / 2) / whole);
}

/* ---- The summary ----------------------------------------------------------------------------- */

static int row_compare(const void *left, const void *right)
{
    const struct cost_row *const one = left, *const other = right;

    if (one->ns != other->ns)
        return one->ns < other->ns ? 1 : -1;
    if (one->stops != other->stops)
        return one->stops < other->stops ? 1 : -1;
    return memcmp(&one->names, &other->names, sizeof one->names);
}

static size_t rows_sort(struct cost_row *rows)
{
    size_t count = 0;

    for (struct cost_row *row = rows; row <= rows + COST_ROWS; row++) {
        if (row->ns == 0 && row->stops == 0)
            continue;
        /* Programs choose these names. */
        name_clean(row->names.name);
        name_clean(row->names.detail);
        name_clean(row->names.place);
        memmove(&rows[count++], row, sizeof *row);
    }
    qsort(rows, count, sizeof *rows, row_compare);
    return count;
}

static void remedy_offer(struct summary *summary, const struct remedy *remedy, uint64_t amount)
{
    const bool of_stops = remedy->measure == MEASURE_STOPS;
    const unsigned share = percent(amount, of_stops ? summary->stops : summary->total_ns);
    const uint64_t handling_ns = summary->commands_ns - summary->account->programs_ns;

    /* Fewer stops do not help a program that mostly computes. */
    if (share < DOMINANT_PERCENT ||
        (of_stops && percent(handling_ns, summary->commands_ns) < DOMINANT_PERCENT))
        return;
    (void)snprintf(summary->remedies[summary->remedy_count++], REMEDY_BYTES,
                   "%u %% of the %s %s: %s", share, of_stops ? "stops are" : "time goes to",
                   remedy->cause, remedy->advice);
}

static uint64_t remedy_amount(const struct summary *summary, const struct remedy *remedy)
{
    uint64_t amount = 0;

    for (size_t i = 0; i < summary->counts[remedy->table]; i++) {
        const struct cost_row *const row = &summary->account->rows[remedy->table][i];
        const uint64_t amounts[] = {[MEASURE_TIME] = row->ns,
                                    [MEASURE_START] = row->start_ns,
                                    [MEASURE_STOPS] = row->stops};
        if (fnmatch(remedy->name, row->names.name, FNM_EXTMATCH) == 0 &&
            fnmatch(remedy->detail, row->names.detail, FNM_EXTMATCH) == 0)
            amount += amounts[remedy->measure];
    }
    return amount;
}

static void summarize(struct summary *summary)
{
    static const struct remedy known = {.cause = "confirming failures",
                                        .advice = "list those that you know in a file for --known"};
    const uint64_t total_ns = cost_total_ns() - summary->account->opened_ns;

    for (size_t table = 0; table < COST_TABLES; table++)
        summary->counts[table] = rows_sort(summary->account->rows[table]);
    for (size_t i = 0; i < summary->counts[COST_COMMANDS]; i++) {
        summary->commands_ns += summary->account->rows[COST_COMMANDS][i].ns;
        summary->stops += summary->account->rows[COST_COMMANDS][i].stops;
    }
    /* The system's total lacks the children of a process that was killed. */
    const uint64_t booked_ns = summary->commands_ns + summary->account->confirmed_ns;
    summary->total_ns = octo_max_u64(total_ns, booked_ns);
    summary->rest_ns = summary->total_ns - booked_ns;
    for (size_t i = 0; i < REMEDIES; i++)
        remedy_offer(summary, &remedies[i], remedy_amount(summary, &remedies[i]));
    remedy_offer(summary, &known, summary->account->confirmed_ns);
}

/* ---- Text ------------------------------------------------------------------------------------ */

static void names_print(FILE *out, const struct cost_names *names)
{
    fprintf(out, "  %s%s%s%s%s\n", names->name, names->detail[0] != '\0' ? ": " : "", names->detail,
            names->place[0] != '\0' ? " in " : "", names->place);
}

static void commands_print(FILE *out, const struct summary *summary)
{
    const uint64_t total_ns = summary->total_ns;

    fputs("\n   start    work    starts  command\n", out);
    for (size_t i = 0; i < summary->counts[COST_COMMANDS]; i++) {
        const struct cost_row *const row = &summary->account->rows[COST_COMMANDS][i];
        fprintf(out, "%6u %%%6u %%%10" PRIu64, percent(row->start_ns, total_ns),
                percent(row->ns - row->start_ns, total_ns), (uint64_t)row->starts);
        names_print(out, &row->names);
    }
    if (summary->account->confirmed_ns != 0)
        fprintf(out, "%14u %%%10" PRIu64 "  (confirming failures)\n",
                percent(summary->account->confirmed_ns, total_ns),
                (uint64_t)summary->account->confirmations);
    fprintf(out, "%14u %%%10s  (creating and ending processes, checkpoints, verdicts)\n",
            percent(summary->rest_ns, total_ns), "");
}

static void text_print(FILE *out, const struct summary *summary)
{
    const uint64_t ms = summary->total_ns / OCTO_MS;

    fprintf(out,
            "\ncost: %" PRIu64 ".%02u s of CPU time, %u %% of it in the programs; %" PRIu64
            " stops\n",
            ms / 1000, (unsigned)(ms % 1000 / 10),
            percent(summary->account->programs_ns, summary->total_ns), summary->stops);
    commands_print(out, summary);
    fputs("\n    time     stops  program: thread\n", out);
    for (size_t i = 0; i < summary->counts[COST_THREADS] && i < ROWS_PRINTED; i++) {
        const struct cost_row *const row = &summary->account->rows[COST_THREADS][i];
        fprintf(out, "%6u %%%10" PRIu64, percent(row->ns, summary->total_ns), (uint64_t)row->stops);
        names_print(out, &row->names);
    }
    fputs("\n   share     stops  program: stop\n", out);
    for (size_t i = 0; i < summary->counts[COST_SITES] && i < ROWS_PRINTED; i++) {
        const struct cost_row *const row = &summary->account->rows[COST_SITES][i];
        fprintf(out, "%6u %%%10" PRIu64, percent(row->stops, summary->stops), (uint64_t)row->stops);
        names_print(out, &row->names);
    }
    for (size_t i = 0; i < summary->remedy_count; i++)
        fprintf(out, "%sremedy: %s\n", i == 0 ? "\n" : "", summary->remedies[i]);
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static void row_put(struct octo_json *list, enum cost_table table, const struct cost_row *row)
{
    static const char *const details[COST_TABLES] = {"name", "thread", "stop"};
    struct octo_json item = octo_json_open(list, NULL);

    octo_json_text(&item, table == COST_COMMANDS ? "command" : "program", row->names.name);
    octo_json_text(&item, details[table], row->names.detail);
    if (table == COST_COMMANDS) {
        octo_json_number(&item, "starts", row->starts);
        octo_json_number(&item, "start_ns", row->start_ns);
        octo_json_number(&item, "work_ns", row->ns - row->start_ns);
    } else if (table == COST_THREADS) {
        octo_json_number(&item, "cpu_ns", row->ns);
    } else {
        octo_json_text(&item, "site", row->names.place);
    }
    octo_json_number(&item, "stops", row->stops);
    octo_json_close(&item);
}

static void json_print(FILE *out, const struct summary *summary)
{
    static const char *const names[COST_TABLES] = {"commands", "threads", "sites"};
    struct octo_json line = octo_json_to(out), cost = octo_json_open(&line, "cost"), list;

    octo_json_number(&cost, "cpu_ns", summary->total_ns);
    octo_json_number(&cost, "programs_ns", summary->account->programs_ns);
    octo_json_number(&cost, "confirming_ns", summary->account->confirmed_ns);
    octo_json_number(&cost, "confirming_runs", summary->account->confirmations);
    octo_json_number(&cost, "rest_ns", summary->rest_ns);
    octo_json_number(&cost, "stops", summary->stops);
    for (enum cost_table table = COST_COMMANDS; table < COST_TABLES; table++) {
        const size_t most = table == COST_COMMANDS ? SIZE_MAX : ROWS_IN_JSON;
        list = octo_json_open_list(&cost, names[table]);
        for (size_t i = 0; i < summary->counts[table] && i < most; i++)
            row_put(&list, table, &summary->account->rows[table][i]);
        octo_json_close(&list);
    }
    list = octo_json_open_list(&cost, "remedies");
    for (size_t i = 0; i < summary->remedy_count; i++)
        octo_json_text(&list, NULL, summary->remedies[i]);
    octo_json_close(&list);
    octo_json_close(&cost);
    octo_json_line(&line);
}

void sim_cost_report(const struct sim_program *program)
{
    struct summary summary = {.account = program->cost};

    summarize(&summary);
    if (program->arguments.json)
        json_print(program->out, &summary);
    else
        text_print(program->out, &summary);
}

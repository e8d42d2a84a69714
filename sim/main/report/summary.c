#include "sim/main/report/summary.h"

#include "sim/engine/registry.h"

#include <inttypes.h>
#include <string.h>

#define COLUMNS 100
#define INDENT  12

/* A list follows its label, and continues on further lines. */
struct list {
    FILE *out;
    const char *label;
    int column; /* This is 0 before the first item. */
};

static void item_add(struct list *list, const char *item)
{
    if (list->column == 0)
        list->column = fprintf(list->out, "  %-*s", INDENT - 2, list->label);
    else if (list->column + 3 + (int)strlen(item) > COLUMNS)
        list->column = fprintf(list->out, ",\n%*s", INDENT, "") - 2;
    else
        list->column += fprintf(list->out, ", ");
    list->column += fprintf(list->out, "%s", item);
}

static void count_add(struct list *list, uint64_t count, const char *one, const char *many)
{
    char item[COLUMNS];

    (void)snprintf(item, sizeof item, "%" PRIu64 " %s", count, count == 1 ? one : many);
    item_add(list, item);
}

static void ran_print(FILE *out, const struct run_result *outcome)
{
    struct list list = {.out = out, .label = "ran"};
    char times[COLUMNS];

    (void)snprintf(times, sizeof times, "%.1f s of virtual time in %.2f s",
                   (double)outcome->sim.virtual_ns / 1e9, (double)outcome->wall_ns / 1e9);
    item_add(&list, times);
    count_add(&list, outcome->sim.events, "event", "events");
    if (outcome->sim.elections > 0)
        count_add(&list, outcome->sim.elections, "election", "elections");
    fputc('\n', out);
}

/* A kind of fault belongs to the first group that lists a prefix of its name. */
static const struct {
    const char *one, *many, *words[5];
} groups[] = {
    {"crash", "crashes", {"power-loss", "kill", "crash-", "majority-crash", "apply-crash"}},
    {"pause", "pauses", {"pause"}},
    {"partition", "partitions", {"partition-", "node-"}},
    {"network fault", "network faults", {"message-", "connection-", "look-up-"}},
    {"disk fault", "disk faults", {"disk-", "open-failed"}},
    {"clock fault", "clock faults", {"clock-"}},
    {"client fault", "client faults", {"client-"}},
    {"operator action", "operator actions", {"operator-", "terminate"}},
    {"other fault", "other faults", {""}},
};
#define GROUPS (sizeof groups / sizeof groups[0])

static size_t group_of(const char *name)
{
    for (size_t group = 0;; group++) {
        const char *const *const words = groups[group].words;
        for (size_t i = 0; i < sizeof groups[0].words / sizeof *words && words[i] != NULL; i++) {
            if (strncmp(name, words[i], strlen(words[i])) == 0)
                return group;
        }
    }
}

static void faults_print(FILE *out, const struct octo_sim_result *result)
{
    struct list list = {.out = out, .label = "injected"};
    uint64_t counts[GROUPS] = {0};

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        counts[group_of(octo_fault_text(fault))] += result->faults[fault];
    for (size_t group = 0; group < GROUPS; group++) {
        if (counts[group] > 0)
            count_add(&list, counts[group], groups[group].one, groups[group].many);
    }
    if (list.column == 0)
        item_add(&list, "no faults");
    fputc('\n', out);
}

static void clients_print(FILE *out, const struct octo_sim_result *result)
{
    if (user_engine() != NULL && user_engine()->request == NULL)
        return;
    fprintf(out,
            "  clients   operations: %" PRIu64 " acknowledged, %" PRIu64 " failed, %" PRIu64
            " with an unknown outcome\n",
            (uint64_t)result->acked, (uint64_t)result->failed, (uint64_t)result->unknown);
    if (result->failed + result->unknown > 0)
        fprintf(out, "%*sfailures and unknown outcomes are allowed; wrong answers are not\n",
                INDENT, "");
}

void sim_summary_print(FILE *out, const struct run_result *outcome)
{
    ran_print(out, outcome);
    faults_print(out, &outcome->sim);
    clients_print(out, &outcome->sim);
}

void sim_summary_checks(const struct sim_program *program, const struct run_result *outcome)
{
    const uint32_t off = outcome->options.tuning.unjudged;
    struct list list = {.out = program->out, .label = "checked"};

    if (outcome->options.unbounded) {
        item_add(
            &list,
            "only that no node answers wrongly, crashes or diverges, because damage is unbounded");
    } else {
        item_add(&list, "no acknowledged write is lost");
        item_add(&list, "Raft's safety properties");
        if (program->machine == &octo_machine_kv && (off >> OCTO_PROPERTY_LINEARIZABLE & 1) == 0)
            item_add(&list, "linearizability");
        if ((off >> OCTO_PROPERTY_CONVERGENCE & 1) == 0)
            item_add(&list, "equal replicas at the end");
        if ((off >> OCTO_PROPERTY_LIVENESS & 1) == 0)
            item_add(&list, "progress after the faults");
    }
    fputc('\n', program->out);
    if (outcome->excuses[OCTO_EXCUSE_NODE_HALTED] > 0)
        fprintf(program->out, "%*snodes that halted with a damaged disk need not catch up\n",
                INDENT, "");
}

void sim_summary_next(const struct sim_program *program, const struct run_result *outcome)
{
    struct list list = {.out = program->out, .label = "next"};

    if (run_status(outcome) == SIM_EXIT_BROKEN)
        item_add(&list, "--record PLAN saves the run for the minimizer");
    else if (program->arguments.replay == NULL)
        item_add(&list, "--seeds 1..100 runs more seeds");
    item_add(&list, "--html FILE draws this run");
    item_add(&list, "--counters prints every count");
    fputc('\n', program->out);
}

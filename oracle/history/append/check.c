/* The list-append checker: which anomalies a level of isolation forbids, and which is reported. */
#include "oracle/history/append/append.h"

static void judge(struct check *check, enum octo_isolation isolation)
{
    struct graph graph;
    struct cycle cycle;

    if (!octo_append_index(check) || !octo_append_orders(check))
        return;
    const bool reported = isolation >= OCTO_SNAPSHOT_ISOLATION && !octo_append_snapshots(check);
    if (!octo_append_graph(check, &graph) || !octo_append_cycle(check, &graph, isolation, &cycle))
        return;
    if (cycle.length == 0)
        return;
    /* Lost updates and non-repeatable reads are the special cases of G-single on one key. They are
     * reported unless a cycle shows more than that. */
    const bool shows_more = !cycle.realtime && (cycle.shape < SHAPE_SINGLE ||
                                                (cycle.shape == SHAPE_SINGLE && !cycle.one_key));
    if (!reported || shows_more)
        octo_append_explain_cycle(check, &cycle);
}

/* A history without a read, or without a committed append, passes whatever the system does. */
static uint32_t evidence_count(const struct check *check)
{
    bool reads = false, appends = false;
    uint32_t count = 0;

    for (uint32_t i = 0; i < check->access_count; i++) {
        const struct access *access = &check->accesses[i];
        reads |= !access->micro->appends;
        appends |= access->micro->appends && check->committed[access->op];
    }
    for (uint32_t op = 0; op < check->op_count; op++)
        count += check->committed[op];
    return (reads && appends) || check->finding->verdict == OCTO_OPS_VIOLATED ? count : 0;
}

void octo_check_list_append(const struct octo_ops *history, const struct octo_ops_options *options,
                            struct octo_arena scratch, struct octo_ops_finding *finding)
{
    struct check check = {
        .ops = history->ops, .op_count = history->count, .scratch = scratch, .finding = finding};

    octo_assert(options->isolation >= OCTO_READ_COMMITTED);
    octo_assert(options->isolation <= OCTO_STRICT_SERIALIZABLE);
    *finding = (struct octo_ops_finding){.verdict = OCTO_OPS_VALID};
    check.citations = check_alloc(&check, CITATIONS_MAX, sizeof *check.citations);
    if (!check.exhausted)
        judge(&check, options->isolation);
    if (check.exhausted)
        *finding = (struct octo_ops_finding){.verdict = OCTO_OPS_UNDECIDED,
                                             .why = "the checker ran out of memory"};
    if (finding->verdict != OCTO_OPS_UNDECIDED)
        finding->checked = evidence_count(&check);
}

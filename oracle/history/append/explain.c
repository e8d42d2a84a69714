/* The texts of a finding. */
#include "oracle/history/append/append.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define SHOWN_MAX 5u /* elements of a list */

struct list_text {
    char text[SHOWN_MAX * sizeof "-9223372036854775808" + sizeof "[... ...]"];
};

static struct list_text list_text(const struct octo_micro_op *read, uint32_t focus)
{
    const uint64_t wanted = octo_max_u64((uint64_t)focus + SHOWN_MAX / 2 + 1, SHOWN_MAX);
    const uint32_t end = (uint32_t)octo_min_u64(wanted, read->count);
    const uint32_t first = end > SHOWN_MAX ? end - SHOWN_MAX : 0;
    struct list_text list;
    size_t used = (size_t)snprintf(list.text, sizeof list.text, "[%s", first > 0 ? "..." : "");

    for (uint32_t i = first; i < end; i++)
        used += (size_t)snprintf(list.text + used, sizeof list.text - used, "%s%" PRId64,
                                 i > 0 ? " " : "", read->list[i]);
    (void)snprintf(list.text + used, sizeof list.text - used, "%s]",
                   end < read->count ? " ..." : "");
    return list;
}

void octo_append_violated(struct check *check, const char *anomaly, const char *format, ...)
{
    struct octo_ops_finding *finding = check->finding;
    va_list arguments;

    *finding = (struct octo_ops_finding){
        .verdict = OCTO_OPS_VIOLATED, .anomaly = anomaly, .citations = check->citations};
    va_start(arguments, format);
    (void)vsnprintf(finding->why, sizeof finding->why, format, arguments);
    va_end(arguments);
}

void octo_append_cite(struct check *check, uint32_t op, const char *format, ...)
{
    octo_assert(check->finding->cycle || check->finding->citation_count < CITATIONS_MAX);
    struct octo_citation *citation = &check->citations[check->finding->citation_count++];
    va_list arguments;

    *citation = (struct octo_citation){.op = op};
    va_start(arguments, format);
    (void)vsnprintf(citation->text, sizeof citation->text, format, arguments);
    va_end(arguments);
}

void octo_append_cite_access(struct check *check, uint32_t access, uint32_t focus)
{
    const uint32_t op = check->accesses[access].op;
    const struct octo_micro_op *micro = check->accesses[access].micro;

    if (micro->appends)
        octo_append_cite(check, op, "appended %" PRId64 " to key %" PRId64, micro->value,
                         micro->key);
    else
        octo_append_cite(check, op, "read key %" PRId64 " as %s", micro->key,
                         list_text(micro, focus).text);
}

/* Cites the source of a dependency as T<source>, and returns the name of the edge. */
static const char *dependency_cite(struct check *check, const struct edge *edge, uint32_t source,
                                   uint32_t target)
{
    const struct access *from = &check->accesses[edge->from], *to = &check->accesses[edge->to];
    const int64_t key = from->micro->key;

    if (edge->kind == EDGE_WW) {
        octo_append_cite(check, from->op,
                         "T%" PRIu32 " appended %" PRId64 " to key %" PRId64 ", and T%" PRIu32
                         " appended %" PRId64 " after it%s",
                         source, from->micro->value, key, target, to->micro->value,
                         to->position == NONE ? ": a read has the first without the second" : "");
        return "ww";
    }
    if (edge->kind == EDGE_WR) {
        octo_append_cite(check, from->op,
                         "T%" PRIu32 " appended %" PRId64 " to key %" PRId64 ", and T%" PRIu32
                         " read that key as %s",
                         source, from->micro->value, key, target, list_text(to->micro, NONE).text);
        return "wr";
    }
    octo_append_cite(check, from->op,
                     "T%" PRIu32 " read key %" PRId64 " as %s, without the %" PRId64
                     " that T%" PRIu32 " appended%s",
                     source, key, list_text(from->micro, NONE).text, to->micro->value, target,
                     edge->kind == EDGE_OVERWRITE
                         ? ", and appended to what it had read, so its append comes first"
                         : "");
    return edge->kind == EDGE_OVERWRITE ? "ww" : "rw";
}

static const struct {
    const char *name, *realtime_name, *edges;
} shapes[] = {
    [SHAPE_G0] = {"G0", "G0-realtime", "only write dependencies (ww)"},
    [SHAPE_G1C] = {"G1c", "G1c-realtime", "only write and read dependencies (ww, wr)"},
    [SHAPE_SINGLE] = {"G-single", "G-single-realtime", "one anti-dependency (rw)"},
    [SHAPE_NONADJACENT] = {"G-nonadjacent", "G-nonadjacent-realtime",
                           "several anti-dependencies (rw), none directly after another"},
    [SHAPE_G2] = {"G2-item", "G2-item-realtime", "consecutive anti-dependencies (rw)"},
};

void octo_append_explain_cycle(struct check *check, const struct cycle *cycle)
{
    const uint32_t length = cycle->length;
    uint32_t last = 0; /* The last edge leads to T1, the transaction that was invoked first. */

    check->citations = check_alloc(check, length, sizeof *check->citations);
    if (check->citations == NULL)
        return;
    octo_append_violated(
        check, cycle->realtime ? shapes[cycle->shape].realtime_name : shapes[cycle->shape].name,
        "each of %" PRIu32 " transactions must precede the next, in a cycle with %s%s", length,
        shapes[cycle->shape].edges, cycle->realtime ? ", which real time (rt) closes" : "");
    check->finding->cycle = true;
    for (uint32_t i = 1; i < length; i++)
        if (cycle->edges[i].target < cycle->edges[last].target)
            last = i;
    for (uint32_t i = 0; i < length; i++) {
        const struct edge *edge = &cycle->edges[(last + 1 + i) % length];
        const uint32_t source = i + 1, target = source % length + 1;
        const char *name = "rt";
        if (edge->kind == EDGE_RT)
            octo_append_cite(check, cycle->edges[(last + i) % length].target,
                             "T%" PRIu32 " completed before T%" PRIu32 " was invoked", source,
                             target);
        else
            name = dependency_cite(check, edge, source, target);
        check->citations[i].edge = name;
    }
}

/* Runs the list-append checker, and verifies each finding against the history itself. The checks
 * are octo_assert, because they run too often for Criterion's assertions. */
#ifndef OCTO_TESTS_UNIT_APPEND_RIG_H
#define OCTO_TESTS_UNIT_APPEND_RIG_H

#include "oracle/history/operations.h"

#include <stdlib.h>
#include <string.h>

#define RIG_SCRATCH_BYTES (128u << 20)

static inline bool read_has(const struct octo_micro_op *read, int64_t value)
{
    for (uint32_t i = 0; i < read->count; i++)
        if (read->list[i] == value)
            return true;
    return false;
}

/* Returns whether the two transactions have the accesses that an edge of this kind needs. */
static inline bool edge_is_plausible(const char *edge, const struct octo_op *source,
                                     const struct octo_op *target)
{
    if (strcmp(edge, "rt") == 0)
        return source->outcome == OCTO_OP_OK && source->completed < target->invoked;
    for (uint32_t i = 0; i < source->count; i++) {
        for (uint32_t k = 0; k < target->count; k++) {
            const struct octo_micro_op *from = &source->micro_ops[i], *to = &target->micro_ops[k];
            if (from->key != to->key || from->appends != (edge[0] == 'w') ||
                to->appends != (edge[1] == 'w'))
                continue;
            if (from->appends ? to->appends || read_has(to, from->value)
                              : source->outcome == OCTO_OP_OK && !read_has(from, to->value))
                return true;
        }
    }
    return false;
}

static inline void cycle_verify(const struct octo_ops *history,
                                const struct octo_ops_finding *finding)
{
    const uint32_t count = finding->citation_count;
    bool *cited = calloc(history->count, sizeof *cited);
    bool adjacent = false, reads = false, realtime = false;
    uint32_t anti = 0;

    octo_assert(count >= 2);
    for (uint32_t i = 0; i < count; i++) {
        const struct octo_citation *at = &finding->citations[i];
        const struct octo_citation *next = &finding->citations[(i + 1) % count];
        octo_assert(!cited[at->op]);
        cited[at->op] = true;
        octo_assert(history->ops[at->op].outcome != OCTO_OP_FAIL);
        octo_assert(edge_is_plausible(at->edge, &history->ops[at->op], &history->ops[next->op]));
        anti += strcmp(at->edge, "rw") == 0;
        adjacent |= strcmp(at->edge, "rw") == 0 && strcmp(next->edge, "rw") == 0;
        reads |= strcmp(at->edge, "wr") == 0;
        realtime |= strcmp(at->edge, "rt") == 0;
    }
    free(cited);
    const char *name = anti == 0   ? (reads ? "G1c" : "G0")
                       : anti == 1 ? "G-single"
                       : adjacent  ? "G2-item"
                                   : "G-nonadjacent";
    octo_assert(strncmp(finding->anomaly, name, strlen(name)) == 0);
    octo_assert(strcmp(finding->anomaly + strlen(name), realtime ? "-realtime" : "") == 0);
}

/* The finding's citations are valid until the next call. */
static inline struct octo_ops_finding judge_within(const struct octo_ops *history,
                                                   enum octo_isolation isolation, size_t bytes)
{
    static void *memory;
    struct octo_ops_finding finding;
    struct octo_arena scratch;

    if (memory == NULL)
        memory = aligned_alloc(64, RIG_SCRATCH_BYTES);
    octo_arena_init(&scratch, memory, bytes);
    octo_check_list_append(history, &(struct octo_ops_options){.isolation = isolation}, scratch,
                           &finding);
    octo_assert((finding.anomaly != NULL) == (finding.verdict == OCTO_OPS_VIOLATED));
    octo_assert(finding.anomaly == NULL || finding.citation_count > 0);
    for (uint32_t i = 0; i < finding.citation_count; i++)
        octo_assert(finding.citations[i].op < history->count);
    if (finding.cycle)
        cycle_verify(history, &finding);
    return finding;
}

static inline struct octo_ops_finding judge(const struct octo_ops *history,
                                            enum octo_isolation isolation)
{
    return judge_within(history, isolation, RIG_SCRATCH_BYTES);
}

#endif

#include "sim/programs/verdict/verdict.h"

#define TOGETHER_NS OCTO_SECOND /* at least; a streak has no gap that long */
#define OUTAGES     (HARM_STOP | HARM_PAUSE | HARM_CLOCK | HARM_LINK | HARM_DISK_SLOW)

static struct streaks *streaks_of(const struct octo_world *world)
{
    return &run_of(world)->census->streaks;
}

static void streak_end(struct octo_world *world, octo_node_id id)
{
    struct streak *const nodes = streaks_of(world)->nodes;

    nodes[id] = (struct streak){.since = 0};
    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        nodes[other].peers &= ~(1u << id);
}

/* A node that nobody has asked may have been a standby meanwhile. */
static void probe_pass(struct octo_world *world, octo_node_id id, octo_time_ns began)
{
    struct streak *const streak = &streaks_of(world)->nodes[id];

    if (streak->since != 0 && began >= streak->until + TOGETHER_NS)
        streak_end(world, id);
    streak->since = streak->since != 0 ? streak->since : world->now;
    streak->until = octo_max_u64(streak->until, began);
}

/* A node that serves may refuse these for what it holds. */
static bool is_conflict(const struct generated_op *op, const struct answer *answer)
{
    return answer->type == ANSWER_FAIL &&
           (op->function == FUNCTION_CAS || op->function == FUNCTION_TRANSFER ||
            op->function == FUNCTION_ACQUIRE || generated_op_removes(op));
}

/* A poll returns offsets and values in turn. */
static bool answer_has(const struct generated_op *op, const struct answer *answer, int64_t value)
{
    const size_t step = op->function == FUNCTION_POLL ? 2 : 1;

    for (size_t i = step - 1; i < answer->count && op->function != FUNCTION_SEND; i += step) {
        if (answer->numbers[i] == value)
            return true;
    }
    return false;
}

static void values_note(struct streaks *streaks, const struct generated_op *op, octo_time_ns began,
                        const struct answer *answer)
{
    struct streak *const own = &streaks->nodes[op->node];

    for (uint32_t i = 0; i < STREAK_WRITES_KEPT && own->since != 0; i++) {
        const struct streak_write *const write = &streaks->writes[i];
        struct streak *const other = &streaks->nodes[write->node];
        if (other == own || other->since == 0 || (own->peers >> write->node & 1) != 0 ||
            write->began < octo_max_u64(own->since, other->since) ||
            !answer_has(op, answer, write->value))
            continue;
        own->peers |= 1u << write->node;
        other->peers |= 1u << op->node;
    }
    for (uint32_t i = 0; i < op->count; i++) {
        if (op->parts[i].writes && !generated_op_removes(op))
            streaks->writes[streaks->write_count++ % STREAK_WRITES_KEPT] =
                (struct streak_write){op->parts[i].value, began, op->node};
    }
}

/* Returns the nodes whose streaks cover the time `length` before `end`. */
static uint32_t nodes_covering(const struct octo_world *world, octo_time_ns end,
                               octo_time_ns length)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct streak *const streak = &streaks_of(world)->nodes[id];
        if (streak->since != 0 && streak->since + length <= end && streak->until >= end)
            nodes |= 1u << id;
    }
    return nodes;
}

/* Returns the nodes that have served together until the latest probe of one of them. */
static uint32_t nodes_together(const struct octo_world *world, octo_node_id id)
{
    const struct streak *const nodes = streaks_of(world)->nodes;
    const octo_time_ns end = nodes[id].until;
    const octo_time_ns settled_ns =
        octo_max_u64(programs_value(world, PROGRAMS_RECOVERY) / 2, TOGETHER_NS);
    const uint32_t all = (2u << world->options.node_count) - 2;
    const uint32_t covering = nodes_covering(world, end, TOGETHER_NS);
    const uint32_t settled = nodes_covering(world, end, settled_ns);
    uint32_t linked = covering & 1u << id;

    for (uint32_t known = 0; known != linked;) {
        const octo_node_id next = nodes_nth(linked & ~known, 0);
        known |= 1u << next;
        linked |= nodes[next].peers & covering;
    }
    return host_count(settled) > host_count(linked) &&
                   !harmed(world, all, OUTAGES, end - settled_ns)
               ? settled
               : linked;
}

uint32_t streaks_note(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                      const struct answer *answer)
{
    const struct programs_run *const run = run_of(world);
    const enum generated_kind kind = run->programs->workload;
    const bool ok = answer->type == ANSWER_OK;
    const bool writes = generated_op_writes(op) || op->function == FUNCTION_ACQUIRE;
    const bool probes = writes == generator_probes_write(run->census->generator);
    struct streak *const streak = &streaks_of(world)->nodes[op->node];
    uint32_t largest = 0;

    if (ok && probes)
        probe_pass(world, op->node, began);
    else if (!ok && (probes || (writes && streak->wrote)) && !is_conflict(op, answer))
        streak_end(world, op->node);
    streak->wrote |= ok && writes;
    if (ok && kind != GENERATED_BANK && kind != GENERATED_LOCK) /* Their numbers are not unique. */
        values_note(streaks_of(world), op, began, answer);
    for (octo_node_id id = 1; ok && id <= world->options.node_count; id++) {
        const uint32_t together = nodes_together(world, id);
        largest = host_count(together) > host_count(largest) ? together : largest;
    }
    return largest;
}

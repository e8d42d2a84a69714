/* A new leader may miss a write only for a few milliseconds after its election. A seed that hits
 * those has had luck, and no cut makes that likelier. So this guesses the whole plan: the leader is
 * cut off as it answers the write, and its successor as it is elected, before the later operation
 * goes there. */
#include "sim/base/host_memory.h"
#include "sim/min/follow.h"
#include "sim/plan/tries.h"
#include "sim/scenario/programs.h"
#include "sim/workload/generated/op_lines.h"

#define WARM_NS   (500 * OCTO_MS) /* from the start to the write */
#define ANSWER_NS (50 * OCTO_MS)  /* The write is expected to take so long. */
#define HELD_NS   (300 * OCTO_MS) /* The successor is cut off for so long. */

struct handover {
    const struct octo_plan_line *write, *later;
    octo_node_id leader, successor;
    octo_time_ns election_ns; /* from the write */
};

/* Seeds have to be free to cut off any node. */
static bool partitions_are_allowed(const struct octo_sim_options *options)
{
    const uint8_t kind = options->tuning.kinds[OCTO_FAULT_PARTITION_LEADER];
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;

    return (kind == OCTO_SIM_KIND_ON ||
            (kind == OCTO_SIM_KIND_DRAWN && options->faults != OCTO_SIM_FAULTS_NONE &&
             options->faults != OCTO_SIM_FAULTS_DISK)) &&
           options->tuning.partition_target == OCTO_SIM_TARGET_DRAWN &&
           cluster->targets[TARGET_PARTITION].nodes == 0 && programs_spared(options) == 0;
}

/* Takes the last cited operation, and the last cited write before it. */
static void operations_find(struct handover *handover, const struct min_search *search)
{
    const struct octo_plan *const best = &search->best;
    struct generated_op op;

    for (const struct octo_plan_line *line = best->lines + best->count;
         line-- > best->lines && handover->write == NULL;) {
        if (!min_is_operation(line) || min_citations_of(&search->cited, line) == 0)
            continue;
        if (handover->later == NULL)
            handover->later = line;
        else if (op_line_read(programs_workload(&best->options), best->data, line, &op) &&
                 generated_op_writes(&op))
            handover->write = line;
    }
}

/* Returns false unless a node was elected after the write. */
static bool handover_find(struct handover *handover, const struct min_search *search)
{
    const struct min_events *const events = search->events;

    operations_find(handover, search);
    for (size_t i = 0; handover->write != NULL && i < events->count; i++) {
        const struct min_event *const one = &events->items[i];
        if (one->event.kind == EVENT_SERVING)
            handover->leader = one->leader;
        if (one->event.kind == EVENT_LEADER && one->at > handover->write->at_ns &&
            handover->election_ns == 0)
            handover->election_ns = one->at - handover->write->at_ns;
    }
    if (handover->leader == 0 || handover->election_ns == 0)
        return false;
    const uint32_t peers =
        programs_peers(&search->best.options, handover->leader) & ~(1u << handover->leader);
    handover->successor = peers != 0 ? (octo_node_id)__builtin_ctz(peers) : 0;
    return peers != 0;
}

static void line_add(struct octo_plan *plan, struct octo_plan_line line, octo_time_ns at)
{
    line.at_ns = at;
    host_memory_require(octo_plan_add(plan, &line));
}

static void wait_add(struct octo_plan *plan, struct octo_plan_line line, const char *trigger,
                     octo_time_ns at)
{
    min_text_set(plan, &line, VALUE_TRIGGER, trigger);
    line_add(plan, line, at);
}

static void isolation_add(struct octo_plan *plan, octo_node_id id, octo_time_ns at,
                          octo_time_ns length)
{
    struct octo_plan_line line =
        plan_timed_line(OCTO_DECIDE_PARTITION, OCTO_FAULT_PARTITION_LEADER, 0);
    uint16_t links[OCTO_SIM_NODES_MAX + 1] = {0};

    for (octo_node_id other = 1; other <= plan->options.node_count; other++) {
        if (other == id)
            continue;
        links[id] = (uint16_t)(links[id] | 1u << other);
        links[other] = (uint16_t)(1u << id);
    }
    plan_line_set_links(&line, links);
    plan_line_set(&line, VALUE_FOR, length);
    plan_outage_limit(plan, &line, NULL);
    line_add(plan, line, at);
}

static void operation_add(struct octo_plan *plan, struct octo_plan_line line, octo_node_id id,
                          octo_time_ns at)
{
    plan_line_set(&line, VALUE_NODE, id);
    line_add(plan, line, at);
}

bool min_handover_guess(const struct min_search *search, struct octo_plan *plan)
{
    struct handover handover = {.write = NULL};

    if (!partitions_are_allowed(&search->best.options) || !handover_find(&handover, search))
        return false;
    const octo_time_ns written = (search->cited.serves + WARM_NS) / OCTO_MS * OCTO_MS;
    const octo_time_ns answered = written + ANSWER_NS;
    const octo_time_ns elected = answered + handover.election_ns / OCTO_MS * OCTO_MS + OCTO_MS;
    struct octo_plan_line serves = plan_timed_line(OCTO_DECIDE_WAIT, 0, 0);
    struct octo_plan_line answers = plan_timed_line(OCTO_DECIDE_WAIT, 0, handover.leader);

    *plan = min_plan_copy(&search->best);
    plan->count = 0;
    plan->quiet_ns = plan->stage_ns = elected + 2 * HELD_NS;
    plan_line_set(&serves, VALUE_LEADER, handover.leader);
    plan_line_set(&answers, VALUE_FROM, written);
    wait_add(plan, serves, "when the cluster serves", search->cited.serves);
    wait_add(plan, answers, "when the leader answers", answered);
    isolation_add(plan, handover.leader, answered, 3 * (elected - answered) + HELD_NS);
    wait_add(plan, plan_timed_line(OCTO_DECIDE_WAIT, 0, handover.successor), "when any node leads",
             elected);
    isolation_add(plan, handover.successor, elected, HELD_NS);
    operation_add(plan, *handover.write, handover.leader, written);
    operation_add(plan, *handover.later, handover.successor, elected + OCTO_MS);
    return true;
}

bool min_handover_try(struct min_search *search)
{
    struct octo_plan plan, other;

    if (!min_handover_guess(search, &plan))
        return false;
    host_memory_require(plan_try_make(
        &other, &plan, (struct plan_try){PLAN_TRY_CHOOSING, .shared_ns = plan_start_end(&plan)}));
    search->guessed = min_try(search, &plan, min_fails(search, &other), "guessing");
    return search->guessed;
}

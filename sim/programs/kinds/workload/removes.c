/* A correct replica may ignore the remove of an element that it has not seen, and still answer
 * `ok`. So a remove counts only at a node that has the element. Whatever has chosen the operation,
 * be it the generator, a trial or an edited plan, it passes through here. */
#include "sim/programs/kinds/workload/driver.h"

/* A node may forget in a restart what it has only learned from its peers. */
static bool has_restarted(const struct octo_world *world, octo_node_id id, octo_time_ns since)
{
    return run_of(world)->computers[id].started >= since;
}

void remove_guard(const struct octo_world *world, struct generated_op *op)
{
    const struct driver *const driver = driver_of(world);
    const octo_node_id id = op->node;

    if (op->function != FUNCTION_REMOVE || (final_reads_may_remove(&driver->recovery.reads, op) &&
                                            !has_restarted(world, id, driver->read_began[id])))
        return;
    *op = generated_op_of(FUNCTION_READ_SET, 0, 0);
    op->node = id;
}

void remove_answered(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                     struct answer *answer)
{
    if (answer->type != ANSWER_OK)
        return;
    if (op->function == FUNCTION_READ_SET)
        driver_of(world)->read_began[op->node] = began;
    if (op->function == FUNCTION_REMOVE && has_restarted(world, op->node, began) &&
        !run_of(world)->programs->linearizable) {
        answer->type = ANSWER_INFO;
        answer_error_set(answer, "the answer is ok, but the node has restarted meanwhile, and may "
                                 "not have had the element");
    }
}

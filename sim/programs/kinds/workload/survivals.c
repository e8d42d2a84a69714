/* This follows the writes that a crash may have taken (verdict/losses.h) through the reads. One has
 * survived once every node has shown it. A single node is not enough: it may be a deposed primary,
 * or a cache in front of the node that has crashed. */
#include "sim/programs/kinds/workload/driver.h"

void survivals_release(struct octo_world *world)
{
    const struct losses *const losses = &run_of(world)->judgement->losses;

    for (size_t i = 0; i < losses->marked_count; i++)
        final_reads_release(&driver_of(world)->recovery.reads, losses->marked[i].value,
                            losses->marked[i].removes);
}

static bool answer_has(const struct answer *answer, size_t stride, int64_t value)
{
    for (size_t end = answer->count; end >= stride; end -= stride) {
        if (answer->numbers[end - 1] == value)
            return true;
    }
    return false;
}

void survivals_take(struct octo_world *world, const struct generated_op *op,
                    const struct answer *answer, octo_node_id source, bool is_final)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;
    const struct losses *const losses = &run_of(world)->judgement->losses;
    struct final_reads *const reads = &driver_of(world)->recovery.reads;
    const bool polls = op->function == FUNCTION_POLL;

    if (losses->marked_count == 0 || (!polls && op->function != FUNCTION_READ_SET))
        return;
    const bool follows_crash = history->events[history->event_count - 1].operation >=
                               losses->crashes[losses->crash_count - 1].event_count;
    for (size_t i = losses->marked_count; i-- > 0;) {
        struct marked_write *const write = &losses->marked[i];
        if (write->is_undone)
            continue;
        if (answer_has(answer, polls ? 2 : 1, write->value) == write->removes) {
            /* A poll may end anywhere, unless it is final. */
            write->is_undone =
                !polls || (is_final && !final_reads_precedes(reads, write->value, op));
            continue;
        }
        write->witnesses |= (uint32_t)follows_crash << source;
        if ((roles_in_service(world) & ~write->witnesses) != 0)
            continue;
        final_reads_demand(reads, write->value, write->removes,
                           history->events[write->event].change == CHANGE_ACKNOWLEDGED);
        losses_unmark(world, i);
    }
}

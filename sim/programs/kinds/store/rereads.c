#include "sim/programs/kinds/store/rereads.h"
#include "sim/programs/state.h"

#define SAMPLED_KEYS 256u

void store_rereads_note(struct store_rereads *rereads, const struct generated_op *op)
{
    for (uint32_t i = 0; i < op->count && generated_op_writes(op); i++) {
        uint32_t at = 0;
        while (at < rereads->key_count && rereads->keys[at] != op->parts[i].key)
            at++;
        if (at == rereads->key_count && at < STORE_KEYS_MAX)
            rereads->keys[rereads->key_count++] = op->parts[i].key;
    }
}

/* A store with `scan` is read by its keys too at the end, since the two may disagree. Before the
 * end, a large one without `scan` gets a sample. */
void store_rereads_begin(struct store_rereads *rereads, const struct octo_world *world,
                         bool is_last)
{
    const uint32_t functions = run_of(world)->programs->functions;
    const bool scans = (functions >> FUNCTION_SCAN & 1) != 0;
    const bool gets = (functions >> FUNCTION_GET & 1) != 0 && (!scans || is_last);

    rereads->scan_is_due = scans && rereads->key_count > 0;
    rereads->unread = gets ? rereads->key_count : 0;
    rereads->stride = is_last ? 1 : 1 + rereads->key_count / SAMPLED_KEYS;
}

struct generated_op store_rereads_next(const struct store_rereads *rereads)
{
    octo_assert(store_rereads_are_due(rereads));
    return rereads->scan_is_due
               ? generated_op_of(FUNCTION_SCAN, 0, 0)
               : generated_op_of(FUNCTION_GET, rereads->keys[rereads->unread - 1], 0);
}

void store_rereads_advance(struct store_rereads *rereads)
{
    if (!rereads->scan_is_due)
        rereads->unread -= (uint32_t)octo_min_u64(rereads->stride, rereads->unread);
    rereads->scan_is_due = false;
}

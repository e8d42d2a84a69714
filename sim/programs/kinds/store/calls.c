#include "sim/programs/kinds/store/calls.h"
#include "sim/workload/generated/store_text.h"

#include <stdlib.h>

uint32_t store_calls_free_slot(const struct store_calls *calls)
{
    uint32_t slot = 0;

    while (slot < GENERATED_SLOTS_MAX && calls->slots[slot].purpose != STORE_IDLE)
        slot++;
    return slot;
}

const struct store_call *store_calls_oldest(const struct store_calls *calls)
{
    const struct store_call *oldest = NULL;

    for (uint32_t slot = 0; slot < GENERATED_SLOTS_MAX; slot++) {
        const struct store_call *const call = &calls->slots[slot];
        if (call->purpose != STORE_IDLE && (oldest == NULL || call->began < oldest->began))
            oldest = call;
    }
    return oldest;
}

static bool write_the_same_key(const struct generated_op *a, const struct generated_op *b)
{
    bool same = false;

    for (uint32_t i = 0; i < a->count; i++) {
        for (uint32_t k = 0; k < b->count; k++)
            same |= a->parts[i].key == b->parts[k].key;
    }
    return same && generated_op_writes(a) && generated_op_writes(b);
}

static void request_send(struct octo_world *world, const struct generated_op *op)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    store_op_json(op, out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    linux_input(run_of(world)->model, STORE_NODE, text, size);
    free(text);
}

void store_calls_begin(struct octo_world *world, struct store_calls *calls, struct generated_op op,
                       enum store_purpose purpose)
{
    struct store_call call = {.op = op, .purpose = purpose, .began = world->now};

    octo_assert(calls->slots[op.slot].purpose == STORE_IDLE);
    call.op.node = 0;
    callers_complete(&run_of(world)->clients->callers, world, &call.op);
    for (uint32_t slot = 0; slot < GENERATED_SLOTS_MAX; slot++) {
        struct store_call *const other = &calls->slots[slot];
        if (other->purpose != STORE_IDLE && write_the_same_key(&other->op, &op))
            other->is_contested = call.is_contested = true;
    }
    calls->slots[op.slot] = call;
    calls->count++;
    adapter_history_add(world, 0, &call.op, NULL, NULL);
    request_send(world, &call.op);
}

enum answer_result store_calls_read(struct octo_world *world, const struct store_calls *calls,
                                    const char *text, size_t size)
{
    const struct generated_op *ops[GENERATED_SLOTS_MAX] = {NULL};
    uint32_t count = 0;

    for (uint32_t slot = 0; slot < GENERATED_SLOTS_MAX; slot++) {
        if (calls->slots[slot].purpose != STORE_IDLE)
            ops[count++] = &calls->slots[slot].op;
    }
    return adapter_read(world, STORE_NODE, ops, count, text, size);
}

void store_calls_end(struct octo_world *world, struct store_calls *calls, uint32_t slot,
                     struct answer *answer)
{
    struct store_call *const call = &calls->slots[slot];

    octo_assert(call->purpose != STORE_IDLE);
    if (answer->type == ANSWER_OK && answer->foreign[0] != '\0')
        answer_error_set(answer, answer->foreign);
    adapter_history_add(world, 0, &call->op, answer, NULL);
    trial_answered(world, STORE_NODE, &call->op, answer);
    call->purpose = STORE_IDLE;
    calls->count--;
}

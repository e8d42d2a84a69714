#include "kernel/lower/lower.h"

#include "kernel/kv/frozen.h"
#include "kernel/kv/state.h"
#include "kernel/snapshot/adopt.h"

struct octo_limits octo_limits_lowered(const struct octo_limits *limits,
                                       const struct octo_config *config)
{
    struct octo_limits lowered = *limits;

    lowered.sessions_max = (uint32_t)octo_min_u64(limits->sessions_max, config->sessions_max);
    lowered.result_bytes_max =
        (uint32_t)octo_min_u64(limits->result_bytes_max, config->result_bytes_max);
    if (octo_config_memory(config) < octo_limits_memory(limits))
        octo_limits_memory_set(&lowered, octo_config_memory(config));
    return lowered;
}

static uint32_t longest_value(const struct octo_machine_context *context)
{
    const struct kv_view view = {context->allocator, &((const struct kv *)context->state)->store,
                                 NULL};
    struct kv_walk walk;
    uint64_t longest = 0;

    octo_kv_walk_begin(&walk, &view, 0);
    for (kv_at at = octo_kv_walk_next(&walk); at != 0; at = octo_kv_walk_next(&walk))
        longest = octo_max_u64(longest, octo_kv_value_size(context->allocator, at));
    return (uint32_t)longest;
}

enum octo_err octo_snapshot_measure(const uint8_t *file, uint64_t size, void *room,
                                    const struct octo_machine *machine,
                                    struct octo_allocator *allocator,
                                    struct octo_state_size *measured)
{
    struct octo_machine_context context = {
        .allocator = allocator, .version = octo_machine_oldest(machine), .machine = machine};
    const struct octo_conversion conversion = {.machine = machine, .state = &context};
    struct octo_snapshot_facts facts;

    *measured = (struct octo_state_size){.memory_bytes = 0};
    enum octo_err err = machine->init(&context);
    if (err != OCTO_ERR_OK)
        return err;
    err = octo_snapshot_convert(file, size, room, &conversion, &facts);
    measured->memory_bytes = (uint64_t)allocator->used_units * OCTO_ALLOCATOR_UNIT;
    if (err == OCTO_ERR_OK && machine == &octo_machine_kv)
        measured->value_bytes = longest_value(&context);
    if (machine->destroy != NULL)
        machine->destroy(&context);
    return err;
}

enum octo_err octo_snapshot_lower(const uint8_t *file, uint64_t size, void *room,
                                  const struct octo_adoption *adoption,
                                  const struct octo_rewind *to, const struct octo_limits *limits)
{
    const struct octo_conversion conversion = {.adoption = adoption, .to = to, .limits = limits};
    struct octo_snapshot_facts facts;

    octo_assert(octo_limits_ok(limits));
    return octo_snapshot_convert(file, size, room, &conversion, &facts);
}

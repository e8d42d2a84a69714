/* The operator's steps of the strict phase. Each is a procedure, which has to succeed. */
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/strict/strict.h"

/* A new node may take as long as it needs to catch up, provided that it keeps getting nearer. */
static enum strict_result procedure_awaited(struct octo_world *world, char *why, size_t size)
{
    struct procedure *procedure = &operator_of(world)->procedure;
    const uint64_t reached = world->engine->checks->progress(world);

    if (reached > procedure->reached)
        strict_progress(world);
    procedure->reached = octo_max_u64(procedure->reached, reached);
    return world->engine->at_rest(world, why, size) ? STRICT_DONE : STRICT_WAITS;
}

/* Returns the machines whose node cannot return by itself. */
static uint32_t machines_failed(const struct octo_world *world)
{
    uint32_t machines = world->budget.out;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if (host_excused(world, machine) || cluster_failed(world, machine))
            machines |= 1u << machine;
    }
    return machines;
}

enum strict_result operator_repair(struct octo_world *world, bool first, char *why, size_t size)
{
    struct operator_state *state = operator_of(world);

    if (!first && procedure_awaited(world, why, size) == STRICT_WAITS)
        return STRICT_WAITS;
    const uint32_t failed = machines_failed(world);
    const uint32_t members = machines_members(world);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if (((failed & ~members) >> machine & 1) != 0)
            machine_renew(world, machine);
    }
    if ((failed & members) == 0 && member_absent(world) == 0)
        return STRICT_DONE;
    state->active = true;
    procedure_repair(world, failed & members, replicas_of(world)->strict.bits);
    return procedure_awaited(world, why, size);
}

enum strict_result operator_strict_backup(struct octo_world *world, bool first, char *why,
                                          size_t size)
{
    if (first)
        procedure_begin(world, OCTO_FAULT_OPERATOR_BACKUP, 0, replicas_of(world)->strict.bits);
    return operator_at_rest(world, why, size) ? STRICT_DONE : STRICT_WAITS;
}

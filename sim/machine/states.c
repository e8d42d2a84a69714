#include "sim/machine/states.h"

#include "sim/machine/guard.h"
#include "sim/machine/user_checks.h"
#include "sim/octo/replicas.h"

/* Returns the size of each sparse region, or 0 if the states stay at home. */
static size_t sparse_bytes(const struct octo_config *config)
{
    const struct octo_machine_tests *const tests = octo_machine_tests();

    if (config->machine_memory_bytes > OCTO_SPARSE_BYTES_MAX ||
        (tests != NULL && tests->memory_dense) || !octo_memory_checked())
        return 0;
    return (size_t)OCTO_SPARSE_FACTOR * config->machine_memory_bytes;
}

size_t states_bytes(const struct octo_sim_options *options, const struct octo_config *config)
{
    return (options->node_count + STATES_EXTRA) * sparse_bytes(config);
}

bool states_create(struct octo_world *world, struct states *states)
{
    const size_t bytes = sparse_bytes(&replicas_of(world)->config);

    states->count = world->options.node_count + STATES_EXTRA;
    for (uint32_t i = 0; i < states->count && bytes > 0; i++) {
        states->slots[i].sparse = octo_arena_alloc(&world->arena, bytes);
        if (states->slots[i].sparse == NULL)
            return false;
    }
    return true;
}

/* The slot is freed first, because the call may fail and not return. No state is destroyed after
 * that: a run has one trap (sim/world/trap.h), and the next call would probably crash too. */
static void state_destroy(struct states *states, struct machine_state *state,
                          struct octo_machine_context *context)
{
    const struct octo_machine *const machine = state->machine;

    state->machine = NULL;
    if (machine->destroy == NULL || state->busy || states->destroying)
        return;
    states->destroying = true;
    guard_calls_for(context, "destroy");
    if (context->frozen != NULL && machine->thaw != NULL) /* Its node was killed. */
        machine->thaw(context);
    context->frozen = NULL;
    machine->destroy(context);
    guard_returns();
    states->destroying = false;
}

static struct machine_state *state_of(struct states *states,
                                      const struct octo_machine_context *context)
{
    uint32_t i = 0;

    while (i < states->count && (states->slots[i].machine == NULL ||
                                 states->slots[i].context.allocator != context->allocator))
        i++;
    const bool state_exists = i < states->count;
    octo_assert(state_exists);
    return &states->slots[i];
}

/* Slots are taken in turn, so that successive states have different addresses. */
static struct machine_state *slot_take(struct states *states)
{
    for (uint32_t tried = 0;; tried++) {
        const bool states_are_destroyed = tried < states->count;
        octo_assert(states_are_destroyed);
        struct machine_state *const state = &states->slots[states->next];
        states->next = (states->next + 1) % states->count;
        if (state->machine == NULL)
            return state;
    }
}

void states_begin(struct octo_world *world, const struct octo_machine *machine,
                  struct octo_machine_context *context)
{
    struct states *const states = guard_states(world);
    struct octo_allocator *const home = context->allocator;

    for (uint32_t i = 0; i < states->count; i++) {
        const struct machine_state *const old = &states->slots[i];
        const bool state_is_destroyed_before_init = old->machine == NULL || old->home != home;
        octo_assert(state_is_destroyed_before_init);
    }
    struct machine_state *const state = slot_take(states);
    if (state->sparse != NULL)
        context->allocator = octo_allocator_init_sparse(state->sparse, home->size);
    *state = (struct machine_state){
        machine, *context, home, state->sparse, machine->destroy != NULL, {}};
    state->host.number = ++states->begun;
    states->destroys |= machine->destroy != NULL;
}

void states_note(struct states *states, const struct octo_machine_context *context, bool busy)
{
    struct machine_state *const state = state_of(states, context);

    state->context = *context;
    state->busy = busy;
}

/* Free slots count too, and an earlier state may have had the same allocator. */
struct host_view *states_host(struct states *states, const struct octo_machine_context *context)
{
    struct host_view *latest = NULL;

    for (uint32_t i = 0; i < states->count; i++) {
        struct machine_state *const state = &states->slots[i];
        if (state->context.allocator == context->allocator &&
            (latest == NULL || state->host.number > latest->number))
            latest = &state->host;
    }
    return latest;
}

void states_destroy(struct octo_machine_context *context)
{
    struct states *const states = guard_states(guard_place()->world);

    state_destroy(states, state_of(states, context), context);
}

uint32_t states_discard(struct octo_world *world, const void *block, size_t size)
{
    uint32_t count = 0;

    if (world->guard == NULL)
        return 0;
    struct states *const states = guard_states(world);
    for (uint32_t i = 0; i < states->count; i++) {
        struct machine_state *const state = &states->slots[i];
        if (state->machine == NULL || (uintptr_t)state->home - (uintptr_t)block >= size)
            continue;
        state_destroy(states, state, &state->context);
        count++;
    }
    return count;
}

static void all_destroy(struct octo_world *world)
{
    struct states *const states = guard_states(world);

    (void)states_discard(world, world, world->arena.size);
    if (states->destroying)
        return;
    states->destroying = true;
    models_destroy(&guard_own(world)->models);
}

void octo_world_destroy(struct octo_world *world)
{
    jmp_buf jump;

    if (world->engine->destroy != NULL)
        world->engine->destroy(world);
    if (world->guard == NULL)
        return;
    guard_enter(world);
    if (setjmp(jump) == 0) {
        panic_arm(&jump);
        all_destroy(world);
        panic_arm(NULL);
    } else {
        char why[VERDICT_REPORT_BYTES];
        const bool blamed = guard_blames(panic_text(), why);
        world_break(world, OCTO_PROPERTY_MACHINE, "%s", blamed ? why : panic_text());
    }
    guard_enter(NULL);
}

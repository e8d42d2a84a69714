/* The states of a user's machine that exist in a world. Private to sim/.
 *
 * The kernel and the oracles destroy their own states. This list is for the others: those of a
 * simulated process that crashes, and those that are left when the run ends. It also checks that no
 * state is overwritten or released without `destroy`.
 *
 * Under a memory checker, each state is moved from the region that its owner has provided to a
 * sparse allocator (kernel/memory.h).
 */
#ifndef OCTO_SIM_MACHINE_STATES_H
#define OCTO_SIM_MACHINE_STATES_H

#include "sim/machine/host_reads.h"
#include "sim/world/world.h"

/* Beside those of the nodes: two of the oracles, and one of a backup command. */
#define STATES_EXTRA 3u

struct machine_state {
    const struct octo_machine *machine;  /* NULL: the slot is free */
    struct octo_machine_context context; /* a copy, because an oracle has it on the stack */
    const void *home;                    /* the region that the owner has provided */
    void *sparse;                        /* NULL: the state stays at home */
    bool busy; /* in a call; if that never returns, the state may be inconsistent */
    struct host_view host;
};

struct states {
    struct machine_state slots[OCTO_SIM_NODES_MAX + STATES_EXTRA];
    uint32_t count, next;
    uint64_t begun;  /* states so far */
    bool destroying; /* A call of `destroy` has not returned, or the world has ended. */
    bool destroys;   /* One of the machines has a `destroy`, so the copies must be up to date. */
};

/* states_bytes returns what states_create takes from the world. states_create returns false if
 * that is not available. */
size_t states_bytes(const struct octo_sim_options *options, const struct octo_config *config);
bool states_create(struct octo_world *world, struct states *states) OCTO_MUST_USE;

/* states_begin comes before init, and may replace context->allocator. states_call comes before any
 * other call that changes the state. states_returned comes after either. */
void states_begin(struct octo_world *world, const struct octo_machine *machine,
                  struct octo_machine_context *context);
void states_note(struct states *states, const struct octo_machine_context *context, bool busy);

static inline void states_call(struct states *states, const struct octo_machine_context *context)
{
    if (states->destroys)
        states_note(states, context, true);
}

static inline void states_returned(struct states *states,
                                   const struct octo_machine_context *context)
{
    if (states->destroys)
        states_note(states, context, false);
}

/* states_host returns the host that a state sees, also in its `destroy`; NULL for another context.
 */
struct host_view *states_host(struct states *states, const struct octo_machine_context *context);

/* states_destroy is the `destroy` of the guarded machine. */
void states_destroy(struct octo_machine_context *context);

/* states_discard destroys the states whose owners are in memory that a crash has taken. It returns
 * their number. */
uint32_t states_discard(struct octo_world *world, const void *block, size_t size);

#endif

#include "sim/machine/previous.h"

#include "sim/machine/guard_state.h"
#include "sim/octo/replicas.h"

#include <stdio.h>

const char *previous_unfit(const struct octo_machine *machine)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    const struct octo_machine *previous = tests != NULL ? tests->previous : NULL;

    if (previous == NULL)
        return NULL;
    if (previous->name == NULL || strcmp(previous->name, machine->name) != 0)
        return "the tests' .previous must have the same .name as the state machine";
    if (previous->version >= machine->version)
        return "the tests' .previous must have a lower .version than the state machine";
    if (previous->init == NULL || previous->apply == NULL || previous->digest == NULL ||
        previous->snapshot == NULL || previous->restore == NULL || machine->snapshot == NULL ||
        machine->restore == NULL)
        return "the tests' .previous and the state machine need init, apply, digest, snapshot and "
               "restore";
    if ((previous->query == NULL) != (machine->query == NULL))
        return "the tests' .previous and the state machine must both have query, or neither";
    return NULL;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

/* This switches the guard to the previous release, until guard_code(NULL). */
static const struct octo_machine *switched(void)
{
    guard_code(octo_machine_tests()->previous);
    return guard_machine(guard_place()->world);
}

static enum octo_err previous_init(struct octo_machine_context *context)
{
    const enum octo_err err = switched()->init(context);

    guard_code(NULL);
    return err;
}

static void previous_apply(struct octo_machine_context *context, const uint8_t *command,
                           uint32_t size, struct octo_buffer *result)
{
    switched()->apply(context, command, size, result);
    guard_code(NULL);
}

static void previous_query(const struct octo_machine_context *context, const uint8_t *command,
                           uint32_t size, struct octo_buffer *result)
{
    switched()->query(context, command, size, result);
    guard_code(NULL);
}

static bool previous_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                              struct octo_buffer *out)
{
    const bool done = switched()->snapshot(context, cursor, out);

    guard_code(NULL);
    return done;
}

static enum octo_err previous_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                      uint32_t size, bool last)
{
    const enum octo_err err = switched()->restore(context, bytes, size, last);

    guard_code(NULL);
    return err;
}

static void previous_compact(struct octo_machine_context *context)
{
    (void)switched();
    guarded_compact(context);
    guard_code(NULL);
}

static void previous_freeze(struct octo_machine_context *context)
{
    (void)switched();
    guarded_freeze(context);
    guard_code(NULL);
}

static void previous_thaw(struct octo_machine_context *context)
{
    switched()->thaw(context);
    guard_code(NULL);
}

static uint64_t previous_digest(const struct octo_machine_context *context)
{
    const uint64_t digest = switched()->digest(context);

    guard_code(NULL);
    return digest;
}

/* It runs as its own version only: the simulated cluster was created with it. */
struct octo_machine previous_guarded(void)
{
    struct octo_machine machine = *octo_machine_tests()->previous;

    machine.version_oldest = 0;
    machine.freeze = octo_machine_freezes(&machine) ? previous_freeze : NULL;
    machine.thaw = previous_thaw;
    machine.init = previous_init;
    machine.apply = previous_apply;
    machine.query = machine.query != NULL ? previous_query : NULL;
    machine.snapshot = previous_snapshot;
    machine.restore = previous_restore;
    machine.compact = machine.compact != NULL ? previous_compact : NULL;
    machine.digest = previous_digest;
    machine.destroy = states_destroy;
    return machine;
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

/* The oracles replay the whole log with the current release. */
void previous_explain(const struct octo_world *world, struct octo_verdict *verdict)
{
    const struct rollout *rollout = &replicas_of(world)->rollout;
    const enum octo_property property = verdict->property;
    char after[OCTO_WHY_BYTES];

    if (!rollout->on ||
        (property != OCTO_PROPERTY_NO_LOST_WRITE && property != OCTO_PROPERTY_LINEARIZABLE &&
         property != OCTO_PROPERTY_CONVERGENCE && property != OCTO_PROPERTY_BACKUP &&
         property != OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX))
        return;
    (void)snprintf(after, sizeof after,
                   " (does version %u behave exactly as version %u until it is in force?)",
                   rollout->next.version, rollout->previous.version);
    verdict_extend(verdict, property, "", after);
}

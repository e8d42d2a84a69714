#include "sim/world/trap.h"

#include "sim/world/trace.h"

_Thread_local struct trap_state trap_state;

void trap_set(const struct traps *traps)
{
    trap_state.traps = traps != NULL ? *traps : (struct traps){.call.number = 0};
}

const struct traps *trap_get(void)
{
    return &trap_state.traps;
}

void trap_publish(volatile struct trap_call *call)
{
    trap_state.published = call;
}

static void publish(const char *name, uint64_t number, bool text)
{
    if (trap_state.published == NULL)
        return;
    trap_state.published->serial++;
    trap_state.published->number = number;
    trap_state.published->text = text;
    trap_state.published->name = name;
}

bool trap_text_reached(const struct octo_world *world)
{
    return trap_state.traps.text.number != 0 && world->text_calls >= trap_state.traps.text.number;
}

bool trap_text_call(struct octo_world *world, const char *name, void (*body)(void *context),
                    void *context)
{
    const char *const outer = trap_state.published != NULL ? trap_state.published->name : NULL;

    world->text_calls++;
    if (trap_text_reached(world))
        return false;
    publish(name, world->text_calls, true);
    body(context);
    publish(outer, world->calls, false);
    return true;
}

struct text_call {
    const struct octo_machine_tests *tests;
    const struct octo_buffer *command, *result;
    struct octo_buffer *out;
};

static void text_body(void *context)
{
    const struct text_call *const call = context;
    const bool suspended = octo_wrap_suspended;

    octo_wrap_suspended = true; /* A traced run must read the same simulated host. */
    call->tests->text(call->command->bytes, call->command->size, call->result->bytes,
                      call->result->size, call->out);
    octo_wrap_suspended = suspended;
}

bool trap_text(struct octo_world *world, const struct octo_machine_tests *tests,
               const struct octo_buffer *command, const struct octo_buffer *result,
               struct octo_buffer *out)
{
    return trap_text_call(world, TRAP_TEXT_CALL, text_body,
                          &(struct text_call){tests, command, result, out});
}

/* The model's state comes with a fork of the simulator. This says when that is not enough. */
#include "sim/programs/linux/memory/maps.h"

static const char *process_obstacle(const struct process *process)
{
    if (process->space != NULL && process->space->users > 1)
        return "two processes share their memory, as after vfork";
    /* The real kernel keeps the details of a fault for the frame of its handler. */
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        if (thread->call.kind == STOP_FAULT)
            return "a thread is about to handle a fault of the processor";
    }
    return NULL;
}

const char *linux_copy_obstacle(const struct linux_model *model)
{
    for (uint32_t number = 1; number < LINUX_COMPUTERS; number++) {
        const struct computer *const computer = model->computers[number];
        for (const struct process *process = computer != NULL ? computer->processes : NULL;
             process != NULL; process = process->next) {
            const char *const obstacle = process_obstacle(process);
            if (obstacle != NULL)
                return obstacle;
        }
    }
    return NULL;
}

struct tracer *linux_tracer(const struct linux_model *model)
{
    return model->tracer;
}

uint64_t linux_stored_bytes(const struct linux_model *model)
{
    return model->stored_bytes;
}

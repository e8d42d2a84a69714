/* The first process of a command, and what a role's keys change in the model. Private to
 * sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_LAUNCH_H
#define OCTO_SIM_PROGRAMS_LINUX_LAUNCH_H

#include "sim/programs/linux/model.h"
#include "sim/scenario/programs.h"

/* Both lists end with NULL. */
struct launch {
    char *const *argv, *const *environment;
    const char *searched; /* the value of PATH */
    uint8_t random[TRACER_RANDOM_BYTES];
};

static inline const struct service *computer_service(const struct computer *computer)
{
    return programs_service(computer->model->settings.inputs, computer->node);
}

/* Says whether process 1 is a real one, which is the command of a container. */
static inline bool computer_has_init(const struct computer *computer)
{
    return computer->processes != NULL && computer->processes->id == INIT_ID;
}

/* process_first makes the first process of a command, and returns its thread. program_launch loads
 * the program into that, or makes the run undecided. */
struct thread *process_first(struct computer *computer, uint32_t owner, struct tracee *tracee,
                             bool piped);
void program_launch(struct thread *thread, const struct launch *launch);

#endif

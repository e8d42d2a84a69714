/* The first process of a command. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_LAUNCH_H
#define OCTO_SIM_PROGRAMS_LINUX_LAUNCH_H

#include "sim/programs/linux/model.h"

/* process_first makes the first process of a command. */
void process_first(struct computer *computer, uint32_t owner, struct tracee *tracee, bool piped);
/* shell_load loads /bin/sh into that, or makes the run undecided. */
void shell_load(struct thread *thread);

#endif

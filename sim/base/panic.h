/* What a failed octo_assert does in the simulator. Private to sim/. */
#ifndef OCTO_SIM_BASE_PANIC_H
#define OCTO_SIM_BASE_PANIC_H

#include "oracle/verdict/verdict.h"

#include <setjmp.h>

/* No code of a user runs in the process that simulates programs, so an assertion there is a defect
 * of the simulator. The run is undecided, and its reason begins with these words. */
#define PANIC_INTERNAL_ERROR VERDICT_INTERNAL_ERROR
/* An assertion that fails outside a step ends its process with this status. */
#define PANIC_EXIT_STATUS    3

/* After panic_arm, a failed assertion jumps to `jump`, and panic_text returns its expression and
 * place. NULL disarms it. */
void panic_arm(jmp_buf *jump);
const char *panic_text(void);
/* panic_lacked_memory says whether the last call that failed before it had found no memory. */
bool panic_lacked_memory(void);

#endif

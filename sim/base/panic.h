/* What a failed octo_assert does in the simulator. Private to sim/. */
#ifndef OCTO_SIM_BASE_PANIC_H
#define OCTO_SIM_BASE_PANIC_H

#include <setjmp.h>

/* After panic_arm, a failed assertion jumps to `jump`, and panic_text returns its expression and
 * place. NULL disarms it. */
void panic_arm(jmp_buf *jump);
const char *panic_text(void);

#endif

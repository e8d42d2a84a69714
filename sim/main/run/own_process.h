/* What --check-determinism needs to know about its own process. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_RUN_OWN_PROCESS_H
#define OCTO_SIM_MAIN_RUN_OWN_PROCESS_H

#include <stddef.h>

/* sim_heap_used returns the bytes that malloc has handed out, or 0 if the C library cannot tell. */
size_t sim_heap_used(void);

/* sim_exec_again executes the program again, so that it calls the simulator with `argv`. It returns
 * only if that fails. */
void sim_exec_again(char **argv);

#endif

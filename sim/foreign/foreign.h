/* This connects the simulator with libocto-wrap.a (wrap.c), which a program may lack. It is private
 * to sim/. */
#ifndef OCTO_SIM_FOREIGN_FOREIGN_H
#define OCTO_SIM_FOREIGN_FOREIGN_H

#include <stddef.h>

extern const bool octo_wrap_real_files;

/* octo_wrap_globals names the memory of which each node has its own copy. */
void octo_wrap_globals(void *start, size_t size);

#endif

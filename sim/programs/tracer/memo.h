/* The memo keeps results that are slow to compute, such as the scan of a library, for all runs. A
 * run from a checkpoint has a process of its own, so the memo is in memory that forks share.
 * Nothing is ever removed. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_MEMO_H
#define OCTO_SIM_PROGRAMS_TRACER_MEMO_H

#include <stddef.h>
#include <stdint.h>

/* After memo_share, all later forks of this process have one memo. */
void memo_share(void);

/* memo_find returns the result that has this key, or NULL. */
const void *memo_find(uint64_t key);

/* memo_keep copies a result into the memo, and returns the copy. A result may point only to what
 * memo_move has returned. That moves memory of the heap into the memo, and frees it. */
const void *memo_keep(uint64_t key, const void *result, size_t size);
void *memo_move(void *bytes, size_t size);

#endif

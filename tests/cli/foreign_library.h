#ifndef OCTO_TESTS_CLI_FOREIGN_LIBRARY_H
#define OCTO_TESTS_CLI_FOREIGN_LIBRARY_H

#include <stdint.h>

#define FOREIGN_FIRST_CALL 7u
#define FOREIGN_BLOCKS     8u
#define FOREIGN_TIMES      5u

/* foreign_count numbers its calls in a global, or returns 0 if the first one had another caller. */
unsigned foreign_count(const char *caller);
void foreign_close(void);

/* foreign_allocate gets 40 bytes from each allocator, and returns whether those work. */
bool foreign_allocate(void *blocks[FOREIGN_BLOCKS]);
uint64_t foreign_random(void);
/* The times are the monotonic clock in ns, and the wall clock in ns, ns, us and s. */
void foreign_times(uint64_t times[FOREIGN_TIMES]);
bool foreign_thread(bool c11);
uint64_t foreign_process(void);

#endif

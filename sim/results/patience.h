/* Some limits end a run of programs only after half a minute of CPU time or more. A search pays for
 * each of them once. It remembers where a run has reached the limit, and a later run gets a small
 * part of the limit at that place, or twice as much as any work that has ended by itself.
 *
 * A search also gives up a loop that repeats the same calls, in any run
 * (sim/programs/linux/threads/rounds.c).
 *
 * A single run always has the full limits. Private to sim/. */
#ifndef OCTO_SIM_RESULTS_PATIENCE_H
#define OCTO_SIM_RESULTS_PATIENCE_H

#include <stdint.h>

enum patience_limit {
    PATIENCE_LOOP,   /* nanoseconds of CPU time without a system call */
    PATIENCE_SECOND, /* nanoseconds of CPU time in one second of virtual time */
    PATIENCE_CALLS,  /* system calls in a row during which virtual time hardly passes */
    PATIENCE_LIMITS,
};

/* The reason of a run that had less than a full limit contains the mark, mostly in this clause. */
#define PATIENCE_MARK "--seed runs it in full"
#define PATIENCE_CLAUSE \
    "; an earlier run has reached the limit there, so this one was stopped early; " PATIENCE_MARK

/* patience_begin starts a search, in this process and its later forks. Any of them calls `show`,
 * unless that is NULL, while a run is on its way to a limit. The first text that must not wait for
 * the next line of progress is `urgent`. Without shared memory, all runs have the full limits. */
void patience_begin(void (*show)(void *context, const char *text, bool urgent), void *context);
void patience_end(void);
bool patience_is_on(void);

/* A process that repeats a run of the search must not pay again, and has to give up where that run
 * did. patience_bequeath precedes its exec, and it calls patience_inherit first. Both do nothing
 * without a search. */
void patience_bequeath(void);
void patience_inherit(void);

/* patience_scale returns a limit, or the part of it that a test has left with OCTO_SECOND_PERCENT
 * or OCTO_CALLS_PERCENT. */
uint64_t patience_scale(enum patience_limit limit, uint64_t full);

/* patience_reached notes that a run has reached a limit at a place, which is any hash.
 * patience_sufficed notes that some work has ended by itself after `used` of the limit's unit. */
void patience_reached(enum patience_limit limit, uint64_t place);
void patience_sufficed(enum patience_limit limit, uint64_t used);

/* patience_short returns the limit for the places that patience_knows, or `full` without any. */
uint64_t patience_short(enum patience_limit limit, uint64_t full);
bool patience_knows(enum patience_limit limit, uint64_t place);

/* patience_tell offers a line of progress about work that has `used` a part of its limit. */
__attribute__((format(printf, 3, 4))) void patience_tell(uint64_t used, uint64_t full,
                                                         const char *format, ...);

#endif

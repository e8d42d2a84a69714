/* Decides when operations are due. Without a rate, one is due whenever a client is free. */
#ifndef OCTO_TOOLS_LOAD_PACE_H
#define OCTO_TOOLS_LOAD_PACE_H

#include <stdint.h>

/* With a rate, operations become due in ticks. At a high rate, a tick has several. */
#define PACE_TICK_NS 200000u

struct pace {
    uint64_t rate; /* operations per second; 0: unlimited */
    uint64_t begin;
    uint64_t taken;
};

void pace_begin(struct pace *pace, uint64_t rate, uint64_t now);

/* pace_take takes the next operation if it is due. *due is the time at which it was or will be
 * due. */
bool pace_take(struct pace *pace, uint64_t now, uint64_t *due);

/* pace_next returns when the next operation is due, or 0 without a rate. */
uint64_t pace_next(const struct pace *pace);

/* pace_left returns how many operations were due by `now` and have not been taken. */
uint64_t pace_left(const struct pace *pace, uint64_t now);

#endif

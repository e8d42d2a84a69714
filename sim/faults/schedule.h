/* Declarations shared by the files of the fault schedule, and private to them. */
#ifndef OCTO_SIM_FAULTS_SCHEDULE_H
#define OCTO_SIM_FAULTS_SCHEDULE_H

#include "sim/world/world.h"

/* Tokens of OCTO_ITEM_SCHEDULE. A token for WHAT_AGAIN also holds the node and its incarnation. */
enum schedule_what {
    WHAT_WINDOW = 1,
    WHAT_CRASH = 2,
    WHAT_AGAIN = 3, /* a second crash, while the node recovers from the first */
    WHAT_PARTITION = 4,
    WHAT_FLAP = 5,
    WHAT_HEAL = 6,
    WHAT_PAUSE = 7,
    WHAT_FORMAT = 8, /* power loss while a new node formats its directory */
    WHAT_DAMAGE = 9,
    WHAT_AIMED = 10,
    WHAT_ACTION = 11,
    WHAT_RELEASE = 12,
    WHAT_CLIENT_FAULT = 13,
};

/* Derives independent 64-bit words from one decision. */
static inline uint64_t schedule_part(uint64_t bits, uint32_t number)
{
    return octo_mix(bits ^ octo_mix(number));
}

enum {
    PART_KIND = 100,
    PART_OFFSET,
    PART_LENGTH,
    PART_TARGET,
    PART_POWER,
    PART_AGAIN,
    PART_AGAIN_POWER,
    PART_AGAIN_DOWN,
    PART_COUNT,
    PART_FORMAT_DOWN,
    PART_SCOPE,
    PART_CLIENT,
    PART_NEAR,
    PART_MEMBER = 200,      /* + node */
    PART_MEMBER_DOWN = 300, /* + node */
};

/* schedule_leader returns the current leader, or else the last one, or 0 if there never was one. */
octo_node_id schedule_leader(struct octo_world *world);

/* schedule_offset returns a random time within the window that begins now, and within the faults.
 */
octo_time_ns schedule_offset(const struct octo_world *world, uint64_t bits);

/* schedule_inject injects the fault of a timed line now. aimed_inject handles WHAT_AIMED. */
void schedule_inject(struct octo_world *world, const struct octo_plan_line *line);
void aimed_inject(struct octo_world *world);

/* schedule_item_of makes the item of a timed line, or returns false if its purpose has none. */
bool schedule_item_of(const struct octo_world *world, uint8_t purpose, octo_time_ns at_ns,
                      struct octo_item *item);
/* schedule_timed_inject injects the lines of the plan that are due now, in their order. */
void schedule_timed_inject(struct octo_world *world);

/* These functions of crashes.c handle WHAT_CRASH, WHAT_AGAIN and WHAT_FORMAT. crash_format_begin
 * draws which nodes lose power while they format. */
void crash_inject_drawn(struct octo_world *world);
void crash_again(struct octo_world *world, uint32_t window, uint64_t token);
void crash_format_begin(struct octo_world *world);
void crash_format_inject(struct octo_world *world, uint64_t token);

/* crash_inject injects the crash of a timed line, if its node is up. crash_majority_count is called
 * after the crashes of a majority, and counts the fault if a majority is down or recovering. */
void crash_inject(struct octo_world *world, const struct octo_plan_line *line);
void crash_majority_count(struct octo_world *world);

/* The usual fix for an ignored disk error is to exit. A stop that meets this obstacle has nothing
 * left to do, so its plan is still followed. */
#define OBSTACLE_EXITED "the node had exited after a disk error"

#endif

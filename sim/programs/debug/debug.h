/* This stops and inspects a run (docs/programs/debugging.md). Private to sim/programs/.
 *
 * A run passes *marks*: one before each item of the world, and one at each enum linux_moment. They
 * are numbered from 1, and are the same whenever the run is repeated.
 *
 * The first pass finds the mark of --until, and gives the report. Everything after it is a *job*: a
 * new runner (sim/world/holder.h) repeats the run from the nearest checkpoint, does its work, and
 * exits. So a job may change its run freely, and can stop at an exit or an answer that only later
 * turned out to be the failure. Jobs and their owner exchange data through timeline_share.
 *
 *     follow.c     numbers the marks, and passes them to a listener
 *     until.c      the first pass
 *     timeline.c   checkpoints and runners
 *     travel.h     positions between two marks, and searches for earlier ones
 *     exec.c, stacks.c and ../gdb/ have the jobs
 */
#ifndef OCTO_SIM_PROGRAMS_DEBUG_DEBUG_H
#define OCTO_SIM_PROGRAMS_DEBUG_DEBUG_H

#include "sim/programs/linux/debug.h"
#include "sim/world/inspector.h"

#include <sys/types.h>

struct mark {
    uint64_t number;
    uint64_t item;            /* the number of the latest mark before an item */
    enum linux_moment moment; /* 0: it is that one */
    uint64_t hash;
    octo_time_ns time;
    uint32_t computer; /* These describe the thread that runs, or are 0. */
    int thread, process, parent;
};

extern const struct inspector debug_inspector; /* inspector.c */

/* ---- follow.c -------------------------------------------------------------------------------- */

/* Only `mark` is required. `event` and `exited` are called in the middle of a system call. */
struct listener {
    void (*mark)(void);
    void (*event)(const struct node_event *event, uint32_t rank);
    void (*exited)(const struct linux_exit *exit);
};

struct followed {
    struct octo_world *world;
    struct linux_model *model;
    const struct listener *listener;
    struct mark mark, previous;
    struct linux_thread thread; /* of the mark */
};
extern struct followed followed;

/* follow_run runs a new world to its end, or until the listener calls follow_stop. */
void follow_run(struct octo_world *world);
[[noreturn]] void follow_stop(void);

/* The engine calls these for any world. If follow_hears, it passes events to follow_event. */
bool follow_hears(const struct octo_world *world);
void follow_event(const struct node_event *event, uint32_t rank);
void follow_exit(const struct octo_world *world, const struct linux_exit *exit);

/* ---- until.c --------------------------------------------------------------------------------- */

/* until_follow is until_run. If that returns true, *stop is the mark to look at. */
bool until_follow(struct octo_world *world, struct until *until, struct mark *stop);
/* until_blame precedes a verdict on the history of any world. The wrong operation completes in that
 * line, from 1. */
void until_blame(const struct octo_world *world, size_t line);

/* ---- timeline.c ------------------------------------------------------------------------------ */

/* timeline_open makes this process the owner, and keeps the pointer. timeline_close ends all
 * checkpoints. timeline_share returns zeroed memory that all runners share, if it precedes them. It
 * lasts as long as the process. */
void timeline_open(const struct inspection *inspection);
void timeline_close(void);
void *timeline_share(size_t size) __attribute__((returns_nonnull));
const struct inspection *timeline_inspection(void);

/* timeline_first makes the first pass, and sets its exit status. timeline_job calls `begin` in a
 * runner whose next mark is at most `from`. That sets the listener, which ends with timeline_done.
 * If a copy fails, the job begins again without checkpoints. False: an error has been printed. */
bool timeline_first(int *status) OCTO_MUST_USE;
bool timeline_job(const struct mark *from, void (*begin)(void)) OCTO_MUST_USE;
[[noreturn]] void timeline_done(void);
/* timeline_is_at says whether the runner has reached a mark. It ends a run that differs there. */
bool timeline_is_at(const struct mark *mark);
/* timeline_before returns the latest checkpoint's mark below a number, or else the first mark. */
struct mark timeline_before(uint64_t number);
/* timeline_item precedes the listener at the mark of an item. It may return in a copy. */
void timeline_item(void);
/* timeline_leave precedes a change of the run, after which the runner makes no checkpoints. */
void timeline_leave(void);

/* ---- The jobs -------------------------------------------------------------------------------- */

/* These are for a runner at the stop. exec_begin replaces the listener, and ends the job later. */
void stacks_print(FILE *out);

struct command_job {
    uint32_t computer;
    const char *command;
    octo_time_ns time; /* It begins no sooner. */
    uint64_t lines;    /* that an earlier attempt has printed */
    enum inspected result;
};
void exec_begin(struct command_job *job);

/* sources.c. source_lines_print writes a line for a frame, after one for each function that is
 * inlined there. source_is_frameless says whether the return address is on top of the stack. Both
 * change the run, and keep memory and files until the process ends. */
void source_lines_print(const struct linux_thread *thread, uint64_t address, FILE *out);
bool source_is_frameless(const struct linux_thread *thread, uint64_t address);

#endif

/* Where a run stops, and what the user looks at there (docs/programs/debugging.md). The engine for
 * programs implements the inspector. Private to sim/. */
#ifndef OCTO_SIM_WORLD_INSPECTOR_H
#define OCTO_SIM_WORLD_INSPECTOR_H

#include "sim/scenario/programs.h"
#include "sim/scenario/trigger.h"

#include <stdio.h>

#define INSPECTION_COMMANDS_MAX 16u

struct until {
    enum { UNTIL_END = 0, UNTIL_EVENT, UNTIL_TIME, UNTIL_FAILURE, UNTIL_TRIGGER, UNTIL_LINE } kind;
    uint64_t
        value; /* the event, the virtual time in nanoseconds, or a line of the history from 1 */
    struct trigger trigger;
    uint64_t line_event; /* These two say when that line was printed. */
    octo_time_ns line_time;
};

/* This is "COMPUTERS: TEXT" on the command line. */
struct addressed {
    struct programs_computers computers;
    const char *text;
};

struct inspection {
    const char *name; /* of the program, for messages */
    FILE *out;
    struct until until;
    bool stacks;
    struct addressed commands[INSPECTION_COMMANDS_MAX];
    uint32_t command_count;
    struct addressed debugged; /* one computer, and a process or ""; the text is NULL without gdb */
    char *const *gdb_words;    /* up to NULL */
    uint64_t memory_bytes;     /* for checkpoints; 0 turns them off */

    /* These are called in other processes. `run` makes the run with until_run, reports it, and
     * returns the exit status. It may be cut off and called again unless it `writes_files`.
     * `create` returns another world of that run, or NULL. */
    int (*run)(void *context);
    struct octo_world *(*create)(void *context);
    void *context;
    bool writes_files;
};

enum inspected { INSPECTED = 0, INSPECTION_REFUSED, INSPECTION_FAILED };

struct inspector {
    bool (*run)(struct octo_world *world, struct until *until); /* as until_run */
    /* This sets *status to the result of `run`, and then looks at the stop if there was one. It
     * prints its errors. The process must have no children. */
    enum inspected (*inspect)(const struct inspection *inspection, int *status);
};
extern const struct inspector *programs_inspector;

/* until_run runs a world to its stop, after which it must not be stepped again. False: the run has
 * ended before, without a failure. An anomaly in the history of programs is found only after its
 * stop. Then *until changes from UNTIL_FAILURE to UNTIL_LINE, which stops another world there. */
bool until_run(struct octo_world *world, struct until *until);

#endif

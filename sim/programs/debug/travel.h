/* This moves a debugger through the life of one process, in both directions. Private to
 * sim/programs/.
 *
 * Nothing counts instructions. A position within a stretch is the way to it from its mark instead:
 * legs such as "the 7th time at this address" and "then 3 instructions". To go back, runners repeat
 * ever earlier parts of the run, until one has seen a hit. */
#ifndef OCTO_SIM_PROGRAMS_DEBUG_TRAVEL_H
#define OCTO_SIM_PROGRAMS_DEBUG_TRAVEL_H

#include "sim/programs/debug/debug.h"
#include "sim/programs/tracer/observe.h"

#define POINTS_MAX      256u
#define POINT_BYTES_MAX 4096u
#define LEGS_MAX        (1u << 20)

enum point_kind {
    AT_ADDRESS = 1, /* A thread is about to execute it. */
    AT_CHANGE,      /* These bytes have just got another value. */
    AT_STEP,        /* A thread is about to execute any instruction, */
    AT_FIRST_STEP,  /* or the first of its stretch. */
};

struct travel_point {
    enum point_kind kind;
    int thread; /* 0: any */
    uint64_t address, size;
};

struct leg {
    struct travel_point point;
    uint64_t count;
};

struct position {
    struct mark mark;
    uint32_t leg_count;
    struct leg legs[LEGS_MAX];
};

enum arrival {
    ARRIVED_AT_POINT = 0,
    ARRIVED_AT_BEGINNING, /* of the process's program */
    ARRIVED_AT_END,       /* of that, or of the run */
    ARRIVED_INTERRUPTED,
};

/* This is in shared memory. The debugger sets the first group, and reads the second. */
struct journey {
    uint32_t computer;
    int process;
    uint64_t space;
    struct travel_point points[POINTS_MAX];
    uint32_t point_count;
    int stepping;                  /* This thread stops at its next instruction; or 0. */
    bool steps_alone;              /* Meanwhile, the others pass their breakpoints. */
    bool (*holds)(uint32_t point); /* It says whether the thread that runs meets a condition. */
    bool (*interrupted)(void);
    /* This is called in a runner at each arrival. It returns to go forward, or ends the job. */
    void (*arrived)(void);

    enum arrival arrival;
    int thread;       /* that has caused it */
    char ending[160]; /* with ARRIVED_AT_END, a line about that */
    int signal;       /* of a crash that has just been reached, or 0 */
    struct position position;
};
extern struct journey *journey;

/* travel_prepare makes `journey`, before any runner. */
void travel_prepare(void);

/* These are for the owner. travel_visit goes to the position, and returns when `arrived` has ended
 * a job. The others change the position: to the last hit of a point, where a change counts before
 * its instruction; and to the previous instruction of a thread. False: as timeline_job. */
bool travel_visit(void) OCTO_MUST_USE;
bool travel_back(void) OCTO_MUST_USE;
bool travel_step_back(int thread) OCTO_MUST_USE;

/* ---- For runners (cursor.c) ------------------------------------------------------------------ */

/* travel_thread returns a thread of the process, its first one for 0, or a zeroed struct. */
struct linux_thread travel_thread(int id);
/* travel_value hashes the bytes of an AT_CHANGE. */
uint64_t travel_value(const struct travel_point *point);

#endif

/* Pure readers of the stacks that a language keeps for itself, and their summary for a report.
 * A program's memory may hold any bytes, so every walk is bounded. Private to sim/programs/.
 *
 *     guest.c      the memory of a process that stands still
 *     python.c     the threads and tasks of CPython
 *     go.c         goroutines, also of a stripped program
 *     java.c       the threads of HotSpot
 *     summary.c    what each stack waits for, and which ones a report shows
 */
#ifndef OCTO_SIM_PROGRAMS_STACKS_STACKS_H
#define OCTO_SIM_PROGRAMS_STACKS_STACKS_H

#include "kernel/kernel.h"

#define SOURCE_FRAMES_MAX 64u

struct source_frame {
    char function[160];
    char file[256]; /* the end of its path, or "" */
    uint32_t line;
    bool is_own; /* It is not of the language's runtime or standard library. */
};

enum stack_owner { OWNER_THREAD = 1, OWNER_GOROUTINE, OWNER_TASK };

struct source_stack {
    enum stack_owner owner;
    uint64_t id;    /* A task has none. */
    int thread;     /* the thread that it is on, or 0 */
    bool is_parked; /* It is on none, and cannot run. */
    bool is_cut;    /* It has more frames. */
    bool is_java;
    bool awaits_lock; /* Its runtime says so. */
    uint32_t count;
    struct source_frame frames[SOURCE_FRAMES_MAX]; /* the innermost first */
};

/* ---- guest.c --------------------------------------------------------------------------------- */

#define GUEST_PAGE_BYTES 4096u

struct guest_thread {
    int id;
    uint64_t address, stack, self; /* rip, rsp, and the base of fs, which is pthread_self() */
    uint64_t base;                 /* rbp */
};

struct guest {
    bool (*page_read)(void *context, uint64_t address, uint8_t page[GUEST_PAGE_BYTES]);
    void (*visit)(void *context, const struct source_stack *stack); /* gets what a reader finds */
    void *context;
    const struct guest_thread *threads;
    uint32_t thread_count;
    bool skips_tasks;         /* Finding those of Python takes a walk of its heap. */
    uint64_t steps_left;      /* Each read takes some, and fails if there are none. */
    struct guest_page *pages; /* NULL at first; guest_release frees them. */
};

void guest_release(struct guest *guest);
/* guest_number reads 1 to 8 bytes, and guest_word 8. What cannot be read is 0. guest_text reads the
 * end of a terminated string, as much as fits. */
uint64_t guest_number(struct guest *guest, uint64_t address, size_t size);
uint64_t guest_word(struct guest *guest, uint64_t address);
void guest_text(struct guest *guest, uint64_t address, char *text, size_t capacity);
/* stack_push returns a new, zeroed frame, or NULL if the stack is full. */
struct source_frame *stack_push(struct source_stack *stack);

/* ---- python.c, go.c -------------------------------------------------------------------------- */

#define PYTHON_FIRST 9u
#define PYTHON_LAST  15u

/* python_read visits the threads and then the suspended tasks of Python 3.`minor`, given the
 * address of _PyRuntime. False: that version is unknown, or its memory is not as expected. */
bool python_read(struct guest *guest, uint64_t runtime, uint32_t minor);

/* go_module_find searches the data of a program for the runtime's description of it. 0: it is not
 * written in Go. go_read visits its goroutines, and returns false like python_read. */
uint64_t go_module_find(struct guest *guest, uint64_t from, uint64_t to);
bool go_read(struct guest *guest, uint64_t module);

/* ---- java.c ---------------------------------------------------------------------------------- */

constexpr uint32_t JAVA_MEMBERS_MAX = 64;

/* Where a JVM has its data. This holds for all processes that have its file at one address. */
struct java_layout {
    bool is_known;
    uint64_t found; /* a bit for each of `values` */
    uint64_t values[JAVA_MEMBERS_MAX];
};

/* java_layout_read takes the values of gHotSpotVMStructs and gHotSpotVMTypes. java_read visits
 * those of guest->threads that have frames of Java. */
void java_layout_read(struct guest *guest, uint64_t fields, uint64_t types,
                      struct java_layout *layout);
void java_read(struct guest *guest, const struct java_layout *layout);

/* ---- summary.c ------------------------------------------------------------------------------- */

/* What the thread of a stack does. */
struct thread_activity {
    const char *call; /* the system call in which it waits; NULL: it runs */
    bool has_timeout;
    bool reads_input; /* The call reads the standard input. */
    bool is_overdue;  /* It has waited much longer than ever before. */
    bool is_stuck;    /* It spins, or is part of a deadlock. */
    bool is_helper;   /* It is native, and waits for a condition beside an event loop or Python. */
    int holder, joined; /* It waits for the lock that this thread holds, or for its end; or 0. */
};

/* A zeroed summary is empty. */
struct stack_summary {
    struct stack_group *groups;
    uint32_t count;
    uint64_t dropped; /* stacks that have found no space */
};

#define SUMMARY_COMPUTERS 128u

struct stack_origin {
    uint32_t computer; /* below SUMMARY_COMPUTERS */
    const char *program;
};

/* summary_add takes a stack; `activity` is NULL unless that is on a thread. summary_note takes a
 * sentence about a whole program instead, such as "is a JVM". */
void summary_add(struct stack_summary *summary, struct stack_origin origin,
                 const struct source_stack *stack, const struct thread_activity *activity);
void summary_note(struct stack_summary *summary, struct stack_origin origin, const char *text);

/* summary_end writes the stacks that are most likely to be stuck, and empties the summary. A stack
 * is a line with 4 spaces in front, and one with 6 for each frame. It returns the number of stacks
 * that are neither shown nor idle. `names` has the name of each computer. */
uint64_t summary_end(struct stack_summary *summary, const char *const *names, char *text,
                     size_t capacity);

#endif

/* The state of the tracer. Private to sim/programs/tracer/. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_STATE_H
#define OCTO_SIM_PROGRAMS_TRACER_STATE_H

#include "sim/programs/tracer/tracer.h"

#include <sched.h>
#include <sys/types.h>
#include <sys/user.h>
#include <time.h>

/* Every process maps its computer's area at AREA_ADDRESS, from its descriptor AREA_DESCRIPTOR.
 *
 *     offset   contents
 *     0        the vDSO
 *     0x1000   struct shared_clock
 *     0x2000   arguments of the calls that the tracer has a thread make
 */
#define AREA_ADDRESS    0x7ffff8000000ull /* between the stack and the other maps */
#define AREA_CLOCK      0x1000u
#define AREA_SCRATCH    0x2000u
#define AREA_BYTES      0x100000u
#define AREA_DESCRIPTOR 0
#define FILE_DESCRIPTOR 1 /* the file that was last mapped or executed */

#define PAGE_BYTES 4096u
#define SIGNALS    64

struct area {
    struct area *next;
    int descriptor;
    uint8_t *bytes;
};

struct traced_process {
    struct traced_process *next;
    struct tracer *tracer;
    struct area *area;
    struct tracee *threads;
    pid_t pid;
    bool leader_parked; /* The first thread has exited for the model, but lives on. */
    struct mapped_file file;
    struct signal_action installed[SIGNALS + 1]; /* what the real kernel knows */
};

struct tracee {
    struct tracee *next;
    struct traced_process *process;
    pid_t tid;
    bool changed;   /* `registers` must be stored before the thread runs. */
    bool lost;      /* It has ended unexpectedly. */
    uint8_t length; /* of the instruction that reads the counter */
    struct user_regs_struct registers;
};

struct tracer {
    struct traced_process *processes;
    struct area *areas;
    cpu_set_t cores; /* that this process had before */
    uint64_t memory_tick;
};

/* ---- run.c ---- */

/* tracee_resume resumes a thread with a ptrace request, and returns its next wait status. It marks
 * a thread that is ending as lost. tracee_load fetches its registers. */
int tracee_resume(struct tracee *tracee, int request, int signal);
void tracee_load(struct tracee *tracee);
/* tracee_wait returns the next wait status of a thread, or of any in a process group if `tid` is
 * negative. It is 0 if there is no such thread. */
int tracee_wait(pid_t tid);
/* status_is says whether a wait status is a stop with this ptrace event. */
bool status_is(int status, int event);
/* tracee_prepare sets a thread up to make a call in the real kernel; tracee_call also makes it,
 * restores the registers, and returns the result. */
void tracee_prepare(struct tracee *tracee, uint64_t number, const uint64_t arguments[6]);
int64_t tracee_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6]);

/* ---- vdso.c ---- */

/* vdso_write writes the vDSO to a zeroed page. The filter lets the call at vdso_native() pass, and
 * the thread stops again right after it. */
void vdso_write(uint8_t *page);
uint64_t vdso_native(void);

/* ---- spin.c ---- */

/* The watchdog sends SIGSTOP to a thread that has used `limit_ns` of CPU time since
 * watchdog_begin. watchdog_end returns the time that it had used then, or 0 if it sent none.
 * watchdog_ticks counts the watchdog's looks. */
bool watchdog_start(void);
void watchdog_stop(void);
uint64_t watchdog_first_limit(void);
void watchdog_begin(const struct tracee *tracee, uint64_t limit_ns);
uint64_t watchdog_end(void);
uint64_t watchdog_ticks(void);
/* spin_probe returns true if a thread is in a loop that changes nothing. */
bool spin_probe(struct tracee *tracee);

/* ---- inspect.c ---- */

uint64_t memory_hash(pid_t pid, bool shared_too);
uint64_t memory_resident(pid_t pid); /* in bytes */

#endif

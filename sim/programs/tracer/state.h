/* The state of the tracer. Private to sim/programs/tracer/. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_STATE_H
#define OCTO_SIM_PROGRAMS_TRACER_STATE_H

#include "sim/programs/tracer/tracer.h"

#include <sched.h>
#include <stdio.h>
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
#define AREA_ADDRESS    TRACER_AREA
#define AREA_CLOCK      0x1000u
#define AREA_SCRATCH    0x2000u
#define AREA_BYTES      TRACER_AREA_BYTES
#define AREA_DESCRIPTOR 0
#define FILE_DESCRIPTOR 1 /* the file that was last mapped */
#define STUB_DESCRIPTOR 2 /* the only program that the real kernel executes */

/* FILE_DESCRIPTOR is open, but must not be used again. */
#define FILE_OUTDATED UINT64_MAX

#define TRACE_OPTIONS                                                                       \
    (PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | \
     PTRACE_O_TRACEEXEC | PTRACE_O_TRACEEXIT)

#define CPUID_VARIABLE "OCTO_CPUID"

#define PAGE_BYTES 4096u
#define SIGNALS    64

#define TRAP_FLAG    0x100u
#define RESUME_FLAG  0x10000u
#define STATUS_FLAGS 0xcd5u /* carry, parity, adjust, zero, sign, direction and overflow */

/* The simulated processor has the x87, SSE and AVX. */
#define VECTOR_COMPONENTS 7u
#define VECTOR_AVX_OFFSET 576u
#define VECTOR_BYTES      832u

/* This is the vector state of a thread on the host, in the format of xsave. */
struct vectors {
    long kind; /* of ptrace's sets of registers */
    size_t size;
    uint8_t bytes[16384];
};

struct code_range {
    uint64_t from, to; /* whole pages */
    uint64_t rights;   /* as the program has set them, with PROT_EXEC */
};

#define WATCHES_MAX 64u
enum watch_kind { WATCH_DOUBTFUL, WATCH_GENERATED, WATCH_KINDS };

struct watches {
    struct watch {
        struct code_range range;
        enum watch_kind kind;
        bool armed; /* The range lacks PROT_EXEC. */
    } items[WATCHES_MAX];
    uint32_t count;
    uint32_t steps[WATCH_KINDS]; /* that have been spent */
    uint64_t first_gap;          /* the first address that was left unwatched, or 0 */
    bool gap_told;
};

#define CYCLES_KEPT 16u
#define PAUSE_SLOTS 61u

struct pauses {
    uint16_t spent[PAUSE_SLOTS]; /* by the address of the instruction */
    int64_t budget;              /* of the clock, at the latest one */
};

#define COUNTER_SITES 32u
#define COUNTER_SLOTS 251u

/* These are the hot instructions that read the time-stamp counter. */
struct counters {
    struct counter_site {
        uint64_t address, landing, stub; /* The last two are in one page. */
        uint8_t original[7], jump[7];    /* They differ only in the instruction's own bytes. */
        uint8_t length, jump_length;
    } sites[COUNTER_SITES];
    uint32_t count;
    uint16_t stops[COUNTER_SLOTS]; /* of the others, by their address */
};

#define TRAPPED_MAX 128u

/* These are the maps of images (traps.h), the oldest first. */
struct traps {
    struct trapped {
        uint64_t from, to; /* around its points */
        uint64_t base;     /* the address of offset 0 */
        struct coverage_module *module;
        bool replaced; /* Some of it has been unmapped. */
    } items[TRAPPED_MAX];
    uint32_t count;
    const uint64_t *seed;
};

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
    bool traps_cpuid;
    bool has_handler; /* in the real kernel, for frames.c */
    uint64_t random;  /* the state of rdrand */
    uint8_t first_random[TRACER_RANDOM_BYTES];
    struct first_strings *strings; /* from program_begin to tracer_enter; one block of malloc */
    uint64_t auxiliary[21][2];     /* the vector that its program began with */
    struct traps traps;
    struct watches watches;
    struct pauses pauses;
    struct counters counters;
    uint64_t cycles[CYCLES_KEPT];            /* hashes of the loops in which it has spun */
    uint64_t marked_cpu_ns, marked_clock_ns; /* for STOP_SLOW */
    uint64_t used_ns;                        /* of CPU time since that mark, at the latest look */
    const char *program;                     /* its name, during tracer_run */
};

static inline struct shared_clock *clock_of(const struct traced_process *process)
{
    return (struct shared_clock *)(void *)(process->area->bytes + AREA_CLOCK);
}

struct tracee {
    struct tracee *next;
    struct traced_process *process;
    pid_t tid;
    bool changed;                     /* `registers` must be stored before the thread runs. */
    bool lost;                        /* It has ended unexpectedly. */
    const char *loss;                 /* why, if the tracer has ended it */
    int fatal_signal;                 /* with which the host has ended it, or 0 */
    uint8_t length;                   /* of the instruction that reads the counter */
    bool spins;                       /* Its latest stop was STOP_SPIN. */
    bool has_long_turns;              /* Only PROBE_LONG has found that loop. */
    bool asks_core;                   /* That instruction is rdtscp. */
    uint64_t watched[TRACER_WATCHES]; /* the addresses in its debug registers, or 0 */
    struct user_regs_struct registers;
    /* While `call_tid` equals `tid`, it is stopped in a call, and the kernel has these registers.
     */
    pid_t call_tid;
    struct user_regs_struct call_registers;
    struct alternate_stack stack;
};

struct tracer {
    struct traced_process *processes;
    struct area *areas;
    cpu_set_t cores; /* that this process had before */
    const char *refusal;
    uint64_t memory_tick;
    bool never_traps;             /* cpuid, even if the host can */
    struct vectors first_vectors; /* of a new program */
};

/* ---- rewind.c ---- */

/* rewinds_end ends the copy of the simulator that waits for another rewind, if there is one. */
void rewinds_end(void);

/* ---- run.c ---- */

/* tracee_resume resumes a thread with a ptrace request, and returns its next wait status. It marks
 * a thread that is ending as lost. tracee_load fetches its registers.
 *
 * A program's own code must run only under PTRACE_SYSEMU or PTRACE_SYSEMU_SINGLESTEP. With any
 * other request, its calls would reach the host. */
int tracee_resume(struct tracee *tracee, int request, int signal);
void tracee_load(struct tracee *tracee);
/* tracee_abandon kills a thread's process, and marks the thread as lost for this reason. */
void tracee_abandon(struct tracee *tracee, const char *why);
/* tracee_wait returns the next wait status of a thread, or of any in a process group if `tid` is
 * negative. It is 0 if there is no such thread. */
int tracee_wait(pid_t tid);
/* stop_describe returns false if the model need not know of the stop with this wait status. */
bool stop_describe(struct tracee *tracee, int status, struct stop *stop);
/* race_undo follows a stop that the watchdog's signal has raced with. It undoes that stop, which
 * will then occur again, and takes the signal. */
void race_undo(struct tracee *tracee, int status);
/* status_is says whether a wait status is a stop with this ptrace event. */
bool status_is(int status, int event);
/* tracee_prepare sets a thread up to make a call in the real kernel; tracee_call also makes it,
 * restores the registers, and returns the result. */
void tracee_prepare(struct tracee *tracee, uint64_t number, const uint64_t arguments[6]);
int64_t tracee_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6]);
/* tracee_step executes one instruction. It returns false, with nothing changed, if that would enter
 * the kernel or cause a stop. */
bool tracee_step(struct tracee *tracee);
/* tracee_step_once is its bare step, over an instruction with this opcode. It returns the wait
 * status, and loads the registers. */
int tracee_step_once(struct tracee *tracee, uint8_t opcode);
/* tracee_is_at_watch says whether tracer_watch will stop the thread before its next instruction. */
bool tracee_is_at_watch(const struct tracee *tracee);
bool debug_registers_work(struct tracee *tracee);
bool debug_register_set(const struct tracee *tracee, uint32_t number, uint64_t value);

/* ---- trial.c ---- */

/* These are the exit statuses of a child that cannot become a tracee. */
enum refusal { REFUSED_PTRACE = 1, REFUSED_STACK, REFUSED_FILTER, REFUSED_COUNTER, REFUSED_OTHER };

/* These return a cause and its remedy, valid until the next call. The second is for a valid system
 * call that has failed with a positive errno. */
const char *refusal_text(enum refusal refusal);
const char *call_refusal(uint64_t number, int error);

/* ---- vsyscall.c ---- */

/* vsyscall_close is for a new child. vsyscall_redirect follows tracee_load, and returns true if the
 * thread has entered the page. It can then run on. */
bool vsyscall_close(void);
bool vsyscall_redirect(struct tracee *tracee, int status);

/* ---- startup.c ---- */

/* stub_create returns a descriptor for STUB_DESCRIPTOR, or -1. */
int stub_create(void);
/* program_begin prepares a thread that is stopped at the end of execve. It may be lost then. */
void program_begin(struct tracee *tracee, const uint8_t *random);

/* ---- processor.c ---- */

/* After processor_claim, this thread switches faster to a tracee. That lasts until
 * processor_release, or until it runs cpuid or rdtsc itself. A child of fork does not inherit it.
 */
void processor_claim(bool cpuid_too);
void processor_release(void);

struct instruction;
/* processor_fetch decodes a thread's next instruction, as it was before any patch, and gives the
 * first byte of its opcode. False: it cannot be read, or is unknown. */
bool processor_fetch(const struct tracee *tracee, struct instruction *instruction, uint8_t *opcode);
/* processor_answer performs that instruction if it asks for the processor or for random bits. */
bool processor_answer(struct tracee *tracee, const struct instruction *instruction);
uint64_t processor_random(struct traced_process *process);
uint32_t processor_capabilities(void); /* for AT_HWCAP */

/* ---- patches.c, watches.c ---- */

/* patches_apply follows a private map of the file `handle`, from `offset` on. */
void patches_apply(struct tracee *tracee, const struct code_range *range, int handle,
                   uint64_t offset);
/* code_replace changes a byte of code, if it is `before`. */
bool code_replace(const struct tracee *tracee, uint64_t address, uint8_t before, uint8_t after);

/* A view has the contents of a file of storage.h, and is empty if that cannot be read. */
struct file_view {
    const uint8_t *bytes;
    size_t size;
    bool is_kept;
};

struct file_view view_open(int handle);
void view_close(struct file_view view);
/* view_keep is view_open for the many small reads of stacks. A fixed file stays mapped after
 * view_close, at most until views_release. */
struct file_view view_keep(int handle);
void views_release(void);

/* watch_add does nothing if the process traps cpuid. The watch takes effect with watches_arm.
 * watches_drop must precede any call that changes the maps or the rights of a range. */
void watch_add(struct traced_process *process, enum watch_kind kind,
               const struct code_range *range);
void watches_arm(struct tracee *tracee);
void watches_drop(struct tracee *tracee, uint64_t from, uint64_t size);
/* watch_step is tracee_step as it would be on a host that traps cpuid. watches_arm must follow. */
bool watch_step(struct tracee *tracee);
/* watch_enter returns false unless a watch has caused the fault. Then the thread can run on. */
bool watch_enter(struct tracee *tracee, const siginfo_t *fault);

/* ---- counters.c ---- */

/* counter_site_of returns the hot site at which a thread is about to read the counter, or NULL.
 * counter_step performs that reading, or returns false if it must be a stop. counter_trap does so
 * after a fault there, but returns true for a stop, which is then STOP_COUNTER. */
const struct counter_site *counter_site_of(const struct tracee *tracee);
bool counter_step(struct tracee *tracee, const struct counter_site *site);
bool counter_trap(struct tracee *tracee, const struct counter_site *site);
/* counters_lift must precede a breakpoint in code that has run, and leaves no mark on the run.
 * counters_drop must precede any call that changes the maps or the rights of whole pages. */
void counters_lift(const struct tracee *tracee, uint64_t from, uint64_t to);
void counters_drop(struct tracee *tracee, uint64_t from, uint64_t size);

/* ---- traps.c ---- */

/* traps_pass returns true if a wait status is that of a trap. The thread must then be resumed as it
 * was before. traps_hide removes the traps from bytes that have been read at an address. */
bool traps_pass(const struct tracee *tracee, int status);
void traps_hide(const struct traced_process *process, uint64_t address, void *bytes, size_t size);
void traps_unmap(struct traced_process *process, uint64_t from, uint64_t size);

/* ---- frames.c ---- */

void vectors_load(const struct tracee *tracee, struct vectors *vectors);
bool vectors_store(const struct tracee *tracee, const struct vectors *vectors);
void vectors_load_first(const struct tracee *tracee, struct vectors *vectors);
/* vectors_normalize removes what depends on the host, and returns how many bytes matter. */
size_t vectors_normalize(const struct tracer *tracer, struct vectors *vectors);

/* ---- vdso.c ---- */

/* vdso_write writes the vDSO to a zeroed page. The code at vdso_native() makes the call of
 * tracee_prepare, and stops NATIVE_BYTES further with the result in r12. That at vdso_call() is
 * `syscall; ret`. */
#define NATIVE_BYTES 10u
void vdso_write(uint8_t *page);
uint64_t vdso_native(void);
uint64_t vdso_call(void);

/* A program can write to its vDSO. This undoes that for the code whose calls reach the host. */
void vdso_native_restore(uint8_t *page);

/* ---- spin.c ---- */

/* The watchdog sends SIGSTOP to a thread that has used `limit_ns` of CPU time since
 * watchdog_begin. watchdog_end returns the time that it had used then, or 0 if it sent none.
 * After that 0, watchdog_continue goes on counting. watchdog_ticks counts the watchdog's looks. */
bool watchdog_start(void);
void watchdog_stop(void);
uint64_t watchdog_first_limit(void);
void watchdog_begin(const struct tracee *tracee, uint64_t limit_ns);
uint64_t watchdog_end(void);
void watchdog_continue(const struct tracee *tracee);
uint64_t watchdog_ticks(void);
uint64_t process_cpu_ns(pid_t pid);
/* spin_probe returns true if a thread is in a loop that changes nothing, and is short enough. */
enum probe { PROBE_SHORT, PROBE_THOROUGH, PROBE_LONG };
bool spin_probe(struct tracee *tracee, enum probe probe);
/* spin_is_likely says whether a thorough probe is worth its time. */
bool spin_is_likely(const struct tracee *tracee, uint64_t computed_ns);
/* pause_answer performs a thread's next instruction, if that is a patched `pause`. With `runs_on`,
 * it may also perform the further turns of a loop that only counts them. */
bool pause_answer(struct tracee *tracee, bool runs_on);

/* ---- observe.c ---- */

bool tracee_is_observed(const struct tracee *tracee);

/* ---- loops.c ---- */

#define LOOP_SAMPLES 4u
struct loop_samples;

/* loop_sample steps a thread for a while, and returns whether the samples suffice for loop_locate.
 * They are NULL at first, and the caller frees them. */
bool loop_sample(struct tracee *tracee, struct loop_samples **samples);
void loop_locate(const struct tracee *tracee, struct loop_samples *samples, struct loop *loop);
/* These follow loop_locate of a loop with a period. The first two set and remove a breakpoint
 * behind each jump that no sample has taken. If the thread has trapped at one, loop_exits_disarm
 * returns true, and loop_phase_add takes a sample there, which may change *loop. It returns false
 * when it has taken enough. */
void loop_exits_arm(const struct tracee *tracee, struct loop_samples *samples);
bool loop_exits_disarm(struct tracee *tracee, struct loop_samples *samples, bool has_trapped);
bool loop_phase_add(struct tracee *tracee, struct loop_samples *samples, struct loop *loop);

/* ---- inspect.c ---- */

/* This is a line of /proc/PID/maps. */
struct region {
    uint64_t from, to, offset;
    char rights[8]; /* "rw-p" */
    bool of_file;
    const char *name; /* valid until the next region */
};

struct memory {
    pid_t pid;
    FILE *maps;
    int pages; /* /proc/PID/pagemap, or -1 */
    char *line;
    size_t capacity;
};

int proc_open(pid_t pid, const char *name);
struct memory memory_open(pid_t pid, bool pages_too);
bool region_next(struct memory *memory, struct region *region);
void memory_close(const struct memory *memory);
uint64_t memory_hash(pid_t pid, bool shared_too);
/* memory_copy makes the memory of a process equal to that of another with the same maps. */
bool memory_copy(const struct tracee *tracee, pid_t from);
uint64_t memory_resident(pid_t pid); /* in bytes */
/* memory_grows says whether a process has grown well beyond *peak_bytes, and then raises that. One
 * that keeps growing is to meet the limit on memory, so its time does not count as computing. */
bool memory_grows(pid_t pid, uint64_t *peak_bytes);

#endif

/* The tracer runs real processes, one thread at a time, and stops them at every system call that
 * could bring them anything from the host. It knows the processor (x86-64), and nothing of what a
 * call means. Together with storage.h it is the only part of sim/programs/ that makes system calls.
 *
 * A traced process has no descriptors, signal mask or process ID that it could use: the model of
 * Linux (sim/programs/linux/) has them, and decides each change of its memory maps.
 *
 * A process has one tracer at a time, and uses it from one thread.
 */
#ifndef OCTO_SIM_PROGRAMS_TRACER_TRACER_H
#define OCTO_SIM_PROGRAMS_TRACER_TRACER_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>

#define TRACER_SLOW_SECONDS 60u   /* of a process's CPU time, in one second of its clock */
#define TRACER_MEMORY_MIB   4096u /* that one process may keep resident */
#define TRACER_STACK_BYTES  (8u << 20)
#define TRACER_STACK_END    0x7ffffffff000ull
#define TRACER_AREA         0x7ffff8000000ull /* the vDSO and the clocks, below the stack */
#define TRACER_AREA_BYTES   0x100000u
#define TRACER_USER         1000u /* the user and group ID outside of containers */
#define TRACER_READING_NS   20u   /* Each reading of a clock advances it by this much. */
#define TRACER_TICKS_PER_NS 2u    /* of the time-stamp counter */

struct tracer;
struct tracee; /* a thread, which is stopped except during tracer_run */

/* The processes of one computer read their clocks from this page, without a system call. Each
 * reading takes one from the budget. Without budget, a reading calls sched_yield first.
 *
 * Some readings are slow, as after an interrupt. Runtimes double an amount of work until the clock
 * shows that it has taken a microsecond, and work takes no time here. The period is odd, so a slow
 * reading soon ends such a measurement. */
#define TRACER_SLOW_PERIOD 7u
#define TRACER_SLOW_NS     2000u
struct shared_clock {
    uint64_t monotonic_ns;
    uint64_t wall_offset_ns;
    int64_t budget;
    uint64_t until_slow;    /* readings */
    uint64_t free_readings; /* of the time-stamp counter at hot sites, before one is a stop */
};

/* tracer_unsupported returns why this system cannot trace programs, or NULL if it can. */
const char *tracer_unsupported(void);

/* tracer_create binds this process and its tracees to one core until tracer_destroy, which also
 * kills all tracees. With `first_core` it is always the same one: programs keep the core's number
 * in their memory. NULL: the host lacks resources. */
struct tracer *tracer_create(bool first_core);
void tracer_destroy(struct tracer *tracer);
/* tracer_clock returns a new clock, which the tracer owns, or NULL. */
struct shared_clock *tracer_clock(struct tracer *tracer);

/* ---- Running ---- */

enum stop_kind {
    STOP_CALL,      /* number, arguments */
    STOP_COUNTER,   /* It reads the time-stamp counter; answer with tracer_counter. */
    STOP_FAULT,     /* signal */
    STOP_SPIN,      /* It is in a loop that only another thread can end. */
    STOP_ENDLESS,   /* loop; it has computed for too long; see tracer_run. */
    STOP_SLOW,      /* slow_seconds, loop.is_early; see TRACER_SLOW_SECONDS. */
    STOP_PREEMPTED, /* Only the model gives a stop this kind. */
    STOP_MEMORY,    /* Its process exceeds TRACER_MEMORY_MIB. */
    STOP_LOST,      /* It cannot run on this host; see tracer_loss. */
};

#define LOOP_REGISTERS 6u

/* A stop only locates a loop: it gives `address`, `code` and whether there is a period. The rest
 * may depend on when it was looked at, unless tracer_loop_recognize has described it. */
struct loop {
    uint64_t address; /* of an instruction that it runs in every turn; 0: none was found */
    uint8_t code[8];  /* that is there */
    uint64_t registers[LOOP_REGISTERS];
    uint32_t varying; /* These of the registers, as bits, differ between turns. */
    bool only_waits;  /* None of its jumps tests anything that it changes. */
    uint32_t period;  /* the instructions of one turn; 0: turns differ */
    uint64_t path;    /* a hash of their addresses */
    bool is_early;    /* It has had less than the full limit (sim/results/patience.h). */
};

struct stop {
    enum stop_kind kind;
    uint64_t address; /* of the next instruction */
    uint64_t number, arguments[6];
    siginfo_t signal;
    struct loop loop;
    uint32_t slow_seconds;
};

/* tracer_run lets a thread run until its next stop. That is STOP_ENDLESS after
 * tracer_endless_seconds of CPU time. It comes far sooner if the loop only waits, and `may_wait`
 * says that something else can change the thread's memory. `program` is its name for progress. */
void tracer_run(struct tracee *tracee, const char *program, bool may_wait, struct stop *stop);
uint32_t tracer_endless_seconds(void);
/* tracer_loss returns NULL unless a thread is lost. tracer_refusal says why tracer_spawn or
 * tracer_clone has just failed. Each text names a cause and its remedy, until the next call. */
const char *tracer_loss(const struct tracee *tracee);
const char *tracer_refusal(const struct tracer *tracer);
/* After STOP_CALL, tracer_return sets the result, and tracer_repeat has the thread make the call
 * with this number again. */
void tracer_return(struct tracee *tracee, int64_t result);
void tracer_repeat(struct tracee *tracee, uint64_t number);
/* After STOP_COUNTER, tracer_counter reads the clock for the thread. Before that,
 * tracer_counter_count may count the stop, and says whether its site is hot. The code must be at
 * this offset of a file of storage.h, in a read-only private map that no other process shares. */
void tracer_counter(struct tracee *tracee);
bool tracer_counter_count(struct tracee *tracee, int handle, uint64_t offset);

/* These return false if any part of the range is not mapped suitably. */
bool tracer_read(const struct tracee *tracee, uint64_t address, void *bytes, size_t size);
bool tracer_write(const struct tracee *tracee, uint64_t address, const void *bytes, size_t size);

/* tracer_call_name returns the name of a system call, valid until the next call. */
const char *tracer_call_name(uint64_t number);

/* ---- Breakpoints ---- */

/* A thread that reaches a breakpoint stops with SIGTRAP and SI_KERNEL, one byte after it.
 * tracer_breakpoint_set returns false if the code cannot be changed. */
bool tracer_breakpoint_set(const struct tracee *tracee, uint64_t address, uint8_t *before);
void tracer_breakpoint_clear(const struct tracee *tracee, uint64_t address, uint8_t before);
/* tracer_watch has the processor stop a thread before it executes an address, whatever code is
 * there by then: with SIGTRAP and TRAP_HWBKPT. The thread then passes it, unless it gets
 * tracer_jump. The address 0 ends that. A host without debug registers loses the thread.
 * tracer_watched returns the address that a register has. */
#define TRACER_WATCHES 4u
void tracer_watch(struct tracee *tracee, uint32_t number, uint64_t address);
uint64_t tracer_watched(const struct tracee *tracee, uint32_t number);
/* These get and set the address of a thread's next instruction. */
uint64_t tracer_address(const struct tracee *tracee);
void tracer_jump(struct tracee *tracee, uint64_t address);
/* tracer_step executes that instruction. It returns false if that would cause a stop. */
bool tracer_step(struct tracee *tracee);
/* tracer_access says how it uses memory. */
struct memory_access {
    bool stores;      /* It writes to memory that other threads may use. */
    uint64_t address; /* of its operand, if it is atomic and may be a lock; otherwise 0 */
    bool exchanges;   /* It is an exchange, with or without a comparison, */
    uint8_t stored;   /* and this is the low byte of its new value. */
    bool compares;    /* It is a compare-and-exchange, */
    uint8_t expected; /* and this is the low byte of the value that it expects. */
};
struct memory_access tracer_access(const struct tracee *tracee);
/* tracer_in_loop says whether a thread is at the address of a loop, with its registers. */
bool tracer_in_loop(const struct tracee *tracee, const struct loop *loop);
/* tracer_loop_recognize steps a thread from the address of a loop. If the thread loops there, with
 * any registers, and on the same path unless that is 0, this describes the loop and returns true.
 * tracer_loop_only_counts steps through one more turn, and says whether the loop only waits, and
 * changes no register by more than 1. */
bool tracer_loop_recognize(struct tracee *tracee, const struct loop *known, struct loop *loop);
bool tracer_loop_only_counts(struct tracee *tracee, const struct loop *loop);

/* tracer_rewind undoes what a thread has computed since its last stop. It calls `repeat` in a copy
 * of this process, which must make the same run up to that stop, and call tracer_hand_over there.
 * If an earlier copy still waits in that call, it returns instead, with the `news`.
 * False: the two hashes differ, or the host lacks resources; the thread cannot run on then. */
struct rewind {
    uint64_t hash;
    void (*repeat)(void *context);
    void *context;
    const void *news;
    size_t size;
};
bool tracer_rewind(struct tracee *tracee, const struct rewind *rewind);
void tracer_hand_over(struct tracee *tracee, uint64_t hash, void *news, size_t size);

/* These are the places in a part of a file where threads meet: its atomic instructions and, in Go,
 * the calls that operate on channels, locks and goroutines. They stay valid in this process. */
struct tracer_sites {
    const size_t *offsets; /* They ascend. */
    size_t count;
    bool is_go;
};

struct tracer_sites tracer_sites(int handle, uint64_t from, uint64_t to);

/* ---- Stacks ---- */

struct stack_frame {
    uint64_t address, stack, base; /* rip, rsp and rbp */
};

/* tracer_frame returns a thread's innermost frame. tracer_unwind replaces a frame with that of its
 * caller, given the file of its code, or -1, and the offset there. False: none was found. */
struct stack_frame tracer_frame(const struct tracee *tracee);
bool tracer_unwind(const struct tracee *tracee, int handle, uint64_t offset,
                   struct stack_frame *frame);
/* If a frame is the return from a signal's handler, tracer_unwind_signal replaces it with the frame
 * that was interrupted. Otherwise it returns false. */
bool tracer_unwind_signal(const struct tracee *tracee, struct stack_frame *frame);
/* tracer_goroutine returns the address of the goroutine that a thread runs, or 0. After
 * tracer_goroutine_yield, that goes to the end of the run queue at its next call of a function. */
uint64_t tracer_goroutine(const struct tracee *tracee);
void tracer_goroutine_yield(const struct tracee *tracee);

/* tracer_thread_pointer returns the base of fs, at which the C library describes the thread. */
uint64_t tracer_thread_pointer(const struct tracee *tracee);
/* tracer_export is elf_export_find (sim/elf/elf.h) for a file of storage.h. */
bool tracer_export(int handle, const char *name, uint64_t *distance);

/* tracer_function writes the name of the function at an offset of a file of storage.h. False: the
 * file has no name for it. */
bool tracer_function(int handle, uint64_t offset, char *name, size_t capacity);

/* tracer_function_ranges is its reverse: it returns the offsets of the first functions that get
 * this name within `capacity`, which is at most 256. They stay valid in this process. */
#define TRACER_RANGES_MAX 32u
struct tracer_ranges {
    uint32_t count;
    uint64_t from[TRACER_RANGES_MAX], to[TRACER_RANGES_MAX];
};
const struct tracer_ranges *tracer_function_ranges(int handle, const char *name, size_t capacity);

/* ---- Processes ---- */

#define TRACER_RANDOM_BYTES 16u /* A new program finds so many in its auxiliary vector. */

/* tracer_spawn starts a process that has only the area and a stack, for these strings. The caller
 * maps a program, and then calls tracer_enter. NULL: the host lacks resources. */
struct tracee *tracer_spawn(struct tracer *tracer, struct shared_clock *clock, char *const *argv,
                            char *const *environment, const uint8_t *random);

/* tracer_clone makes a thread or a process as clone(2) does, in which the call returns 0. Of the
 * flags, it heeds CLONE_VM, CLONE_VFORK, CLONE_THREAD and CLONE_SETTLS. NULL: the host lacks
 * resources. */
struct tracee *tracer_clone(struct tracee *parent, uint64_t flags, uint64_t stack, uint64_t tls);

/* This is a file of storage.h. Equal identities mean the same file. */
struct mapped_file {
    int handle;
    uint64_t identity; /* not 0 */
    bool writable;
};

#define TRACER_ARGUMENTS_MAX 65536u
struct exec {
    const char *const *words; /* These arguments come first. Together they have at most 32 KiB. */
    uint32_t word_count;
    const uint64_t *arguments; /* These follow. They are addresses in the tracee. */
    uint32_t argument_count;
    uint64_t environment; /* the address of its array */
    const uint8_t *random;
};

/* tracer_exec leaves a process as tracer_spawn does. Its other threads must have exited. It returns
 * 0 or a negative errno. */
int64_t tracer_exec(struct tracee *tracee, const struct exec *exec);

/* These are addresses in a program that has been mapped. */
struct program_start {
    uint64_t first; /* instruction, which is the interpreter's if there is one */
    uint64_t entry, headers, interpreter; /* AT_ENTRY, AT_PHDR and AT_BASE */
    uint32_t header_count;
    uint32_t users[2], groups[2]; /* the real and the effective ID */
    const char *path;             /* for AT_EXECFN */
};

/* These are addresses on the first stack of a program. */
struct stack_layout {
    uint64_t stack;                       /* the number of arguments */
    uint64_t vector, vector_end;          /* the auxiliary vector */
    uint64_t arguments, environment, end; /* their strings */
};

/* tracer_enter writes the first stack, fills in *layout, and lets the thread begin. False: it
 * cannot run. */
bool tracer_enter(struct tracee *tracee, const struct program_start *start,
                  struct stack_layout *layout);

/* tracer_map is mmap(2) with its six arguments, of `file` or, if that is NULL, of no file. */
int64_t tracer_map(struct tracee *tracee, const uint64_t *arguments,
                   const struct mapped_file *file);
/* tracer_memory_call makes one of the calls madvise, mprotect, mremap and munmap. */
int64_t tracer_memory_call(struct tracee *tracee, uint64_t number, const uint64_t arguments[6]);

/* tracer_exit ends one thread of several, and tracer_kill a process. They free the tracees. */
void tracer_exit(struct tracee *tracee);
void tracer_kill(struct tracee *tracee);

/* ---- The processor ---- */

#define TRACER_PROCESSOR_NAME "Octo simulated processor @ 2.00GHz"
#define TRACER_CORES          2u
#define TRACER_LINE_BYTES     64u
#define TRACER_CACHES         4u
#define TRACER_WATCHED_STEPS  8192u /* of a process, in each kind of code that has no patches */

struct tracer_cache {
    uint32_t level;
    enum { CACHE_DATA = 1, CACHE_INSTRUCTION, CACHE_UNIFIED } type;
    uint32_t kib, ways;
    uint32_t cores; /* that share it */
};
extern const struct tracer_cache tracer_caches[TRACER_CACHES];

/* tracer_features returns the flags of /proc/cpuinfo, as a static string. They are the model's,
 * without those that the host lacks. tracer_processor hashes what cpuid says. */
const char *tracer_features(void);
uint64_t tracer_processor(void);
bool tracer_traps_cpuid(void); /* False: it is patched instead. */
/* tracer_unwatched returns, once for a program, the address of code in which a cpuid would from now
 * on reach the host's processor. Otherwise it returns 0, as always if the host can trap cpuid. */
uint64_t tracer_unwatched(struct tracee *tracee);

/* ---- Signals ---- */

/* This is the kernel's stack_t. */
struct alternate_stack {
    uint64_t base;
    uint32_t flags, padding;
    uint64_t size;
};

/* These are the two halves of sigaltstack(2). The second returns 0 or a negative errno. */
struct alternate_stack tracer_stack(const struct tracee *tracee);
int tracer_stack_set(struct tracee *tracee, const struct alternate_stack *stack);

/* This is the kernel's struct sigaction. */
struct signal_action {
    uint64_t handler, flags, restorer, mask;
};

/* tracer_handle makes a thread enter a handler, whose frame holds `mask`. `trapped` says that the
 * signal is that of its last STOP_FAULT. False: the frame cannot be written. */
bool tracer_handle(struct tracee *tracee, const siginfo_t *signal, bool trapped,
                   const struct signal_action *action, uint64_t mask);
/* tracer_leave_handler performs rt_sigreturn, and gives the mask in the frame. False: it is bad. */
bool tracer_leave_handler(struct tracee *tracee, uint64_t *mask);

/* ---- Inspection (inspect.c) ---- */

/* tracer_memory_hash hashes the private writable memory of a thread's process. */
uint64_t tracer_memory_hash(const struct tracee *tracee);
/* tracer_core writes a core file of the process, with this thread first. False: errno. */
bool tracer_core(const struct tracee *tracee, int signal, const char *path);

#endif

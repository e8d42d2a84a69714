/* What stops a thread between two system calls. Private to sim/programs/linux/.
 *
 * A *stretch* is what a thread executes from one stop of the model to the next. A breakpoint ends a
 * stretch only if its owner says so. Any other hit leaves no mark on the run. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_THREADS_H
#define OCTO_SIM_PROGRAMS_LINUX_THREADS_H

#include "sim/programs/linux/debug.h"
#include "sim/programs/linux/memory/maps.h"

/* ---- breakpoints.c --------------------------------------------------------------------------- */

enum breakpoint_owner { FOR_LOOP = 1, FOR_SEED = 2, FOR_PLAN = 4, FOR_SCOUT = 8, FOR_NAME = 16 };

#define WATCH_OF_LOOPS WATCHED_SITES /* the number of a debug register */
#define WEIGHT_SHARED  4u

struct breakpoint {
    uint64_t address;
    uint8_t owners; /* bits of enum breakpoint_owner; without any, the code is as it was */
    uint8_t before; /* the byte that it replaces */
    /* The rest is for a site. */
    bool is_generated; /* It needs a debug register, and is not armed if none is free. */
    uint8_t weight; /* 0 until a thread has reached it, then 1, and WEIGHT_SHARED after a second */
    uint32_t visitor;                        /* the latest thread or goroutine */
    uint32_t hits, last_planned, named_hits; /* in this period */
};

/* A pointer to a breakpoint is valid until its table changes. breakpoint_find returns NULL if there
 * is none at the address, and breakpoint_add makes one then. */
struct breakpoint *breakpoint_find(const struct address_space *space, uint64_t address);
struct breakpoint *breakpoint_add(struct address_space *space, uint64_t address);
void breakpoint_arm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owner);
void breakpoint_disarm(const struct thread *thread, struct breakpoint *breakpoint, unsigned owners);
/* breakpoints_watch loads a thread's debug registers, before it runs. stop_is_watched says whether
 * one of them has caused a stop. */
void breakpoints_watch(const struct thread *thread);
bool stop_is_watched(const struct stop *stop);
/* breakpoint_reached returns the breakpoint that has caused a thread's stop, or NULL. The thread is
 * then about to execute that instruction. */
struct breakpoint *breakpoint_reached(struct thread *thread);
/* A program may copy its code with a breakpoint in it, as .NET does with its write barrier. If the
 * thread has stopped at such a copy, this restores the instruction there, and returns true. */
bool breakpoint_copy_repair(struct thread *thread);
/* thread_execute executes one instruction, even if it has a breakpoint. It returns false, and
 * disarms that breakpoint, if the instruction would cause a stop. */
bool thread_execute(struct thread *thread);
/* thread_access is tracer_access for the instruction as it is without a breakpoint. */
struct memory_access thread_access(const struct thread *thread);
/* breakpoints_forget follows the removal of a span of memory, and breakpoints_inherit a fork. */
void breakpoints_forget(struct address_space *space, struct span span);
void breakpoints_inherit(struct address_space *child, const struct address_space *parent);

/* ---- loops.c --------------------------------------------------------------------------------- */

/* These surround a stretch. */
void loops_begin(struct thread *thread);
void loops_end(struct thread *thread);
/* loop_learn follows STOP_ENDLESS. If it returns true, the thread is back at the start of its
 * stretch, and will stop in its loop. */
bool loop_learn(struct thread *thread);
/* loop_may_wait says whether a thread shares its process or a mapped file with another. */
bool loop_may_wait(const struct thread *thread);
/* loop_reached says whether the stretch ends at the address of a loop. */
bool loop_reached(struct thread *thread);
/* loop_report makes the run undecided because a thread computes in a loop. */
void loop_report(const struct thread *thread, const struct loop *loop);
/* loops_judge does that if a thread of the process is in a loop that may be a finite computation,
 * or with `all` in any loop. */
void loops_judge(const struct process *process, bool all);

/* ---- spins.c --------------------------------------------------------------------------------- */

#define POLLS_FREE 1000u /* After so many idle polls in a row, each takes longer than the last. */

/* spin_pace follows each call that has ended, and delays a thread that repeats it in vain. */
void spin_pace(struct thread *thread, int64_t result, bool waited);
/* spin_add appends a sentence about a thread that spins, or returns false. */
bool spin_add(struct byte_string *text, const struct thread *thread);
/* spins_judge precedes the end of a process or a run, and warns of threads that still spin. */
void spins_judge(const struct process *process);
/* spin_warn warns of one. Without `what`, the evidence is its call. */
void spin_warn(const struct thread *thread, const char *what);
/* call_moves_data says whether the call that has just ended has moved bytes or taken a connection.
 */
bool call_moves_data(const struct thread *thread, int64_t result);
/* calls_are_exhausted precedes a thread's turn. If it returns true, it has called calls_give_up,
 * which is model_undecided for a run that may have shown a failure. burst_end follows the run. */
bool calls_are_exhausted(const struct thread *thread);
__attribute__((format(printf, 2, 3))) void calls_give_up(const struct thread *thread,
                                                         const char *format, ...);
void burst_end(struct linux_model *model);

/* ---- rounds.c -------------------------------------------------------------------------------- */

/* rounds_note follows each call that has ended, and rounds_restart any other sign of progress.
 * rounds_are_exhausted is like calls_are_exhausted. */
void rounds_restart(struct rounds *rounds);
void rounds_note(struct thread *thread, int64_t result, bool waited);
bool rounds_are_exhausted(const struct thread *thread);

/* ---- sites.c --------------------------------------------------------------------------------- */

#define STEP_COST 32 /* of a single step, in a computer's credit */

/* sites_prepare precedes each stretch of a process with threads. It returns true if it has begun a
 * period. */
bool sites_prepare(struct thread *thread);
/* site_key returns the key of the next hit of a site, or of the whole period if that is NULL. */
struct octo_key site_key(const struct thread *thread, const struct breakpoint *site);
/* site_count counts a hit by a thread or goroutine, and may disarm the site. */
void site_count(const struct thread *thread, struct breakpoint *site, uint64_t visitor);
/* sites_afford_steps pays for single steps, and returns how many there is credit for. */
uint64_t sites_afford_steps(struct computer *computer, uint64_t steps);
/* sites_renew lets a new period begin, which counts as an early one. */
void sites_renew(struct address_space *space);
/* sites_forget removes all breakpoints, and all that hits in the present stretch have changed. */
void sites_forget(const struct thread *thread);

/* ---- named_sites.c --------------------------------------------------------------------------- */

/* named_sites_arm arms the functions that the plan names, for a period. named_site_hit follows a
 * hit there, and returns the line that preempts the thread, or NULL. It then sets *delay. */
void named_sites_arm(const struct thread *thread, octo_time_ns period_ns);
const struct octo_plan_line *named_site_hit(const struct thread *thread, struct breakpoint *site,
                                            octo_time_ns *delay);
/* named_sites_arm_alone precedes each stretch of a test's process that has one thread. */
void named_sites_arm_alone(const struct thread *thread);
/* These serve a survey. named_follow_begins says whether it follows this preemption, and
 * named_follow precedes each stretch. */
void named_place_tell(const struct thread *thread, const struct octo_key *key);
bool named_follow_begins(const struct thread *thread, const struct octo_key *key);
void named_follow(struct thread *thread);

/* ---- generated.c ----------------------------------------------------------------------------- */

/* map_is_generated also takes NULL. */
bool map_is_generated(const struct map *map);
/* generated_draw arms sites of generated code for a period, and generated_scout for a stretch. */
void generated_draw(const struct thread *thread, uint64_t bits);
void generated_scout(const struct thread *thread, uint64_t bits);
void generated_disarm(const struct thread *thread, unsigned owners);

/* ---- preemptions.c --------------------------------------------------------------------------- */

/* preemptions_style chooses how often this seed preempts, from random bits. preemptions_are_drawn
 * returns false if only the lines of a plan do. */
void preemptions_style(struct linux_model *model, uint64_t bits);
bool preemptions_are_drawn(const struct linux_model *model);
/* These return true if they have ended the stretch, with STOP_PREEMPTED. */
bool preemption_at_start(struct thread *thread);
bool preemption_at_site(struct thread *thread, struct breakpoint *site);
/* preemption_before_call may turn the STOP_CALL of a stretch that began at `from` into
 * STOP_PREEMPTED. The thread then makes the call later. */
void preemption_before_call(struct thread *thread, uint64_t from);
/* preemption_leave takes a thread past the site at which it was preempted, if it is still there. */
void preemption_leave(struct thread *thread);

/* ---- locks.c --------------------------------------------------------------------------------- */

/* locks_are_aimed_at says whether this seed preempts threads where they release a lock, and at no
 * other site. */
bool locks_are_aimed_at(const struct linux_model *model);
/* lock_use follows the hit of a site by a thread or goroutine. lock_pause follows a preemption that
 * it has offered. */
struct lock_chance {
    uint32_t ppm;   /* of a preemption */
    uint32_t steps; /* after so many instructions */
    uint64_t rank;  /* 0: there is no chance */
};
struct lock_chance lock_use(const struct thread *thread, uint64_t visitor);
void lock_pause(const struct thread *thread, uint64_t rank, octo_time_ns delay);

/* ---- stalls.c: these do nothing unless the scenario has a `test` ---- */

/* stalls_spare_sites says whether this seed arms no site. stalls_chance_ppm is called once at the
 * start of a stretch, and returns what it adds to the chance of a preemption. stall_draw returns
 * the length of a preemption if that is a stall, and otherwise 0. */
bool stalls_spare_sites(const struct linux_model *model);
uint32_t stalls_chance_ppm(const struct thread *thread);
octo_time_ns stall_draw(const struct thread *thread, enum point point, uint64_t bits);
/* stall_takes_process says whether such a stall holds all threads of the process. */
bool stall_takes_process(const struct thread *thread, uint64_t bits);
/* call_may_race says whether a thread may be preempted before the call at which it has stopped, and
 * call_chance_ppm how likely that is. */
bool call_may_race(const struct thread *thread);
uint32_t call_chance_ppm(const struct thread *thread);

/* ---- client_stalls.c ---- */

/* client_may_stall says whether a computer is a client whose preemptions may be long. The other two
 * are like stalls_chance_ppm and stall_draw, for such a client. */
bool client_may_stall(const struct computer *computer);
uint32_t client_stall_ppm(const struct thread *thread);
octo_time_ns client_stall_draw(const struct thread *thread, uint64_t bits);

/* ---- stacks.c -------------------------------------------------------------------------------- */

/* place_name writes "function (file)", or what is known instead, and returns `text`. */
#define PLACE_BYTES 160u
const char *place_name(const struct process *process, uint64_t address, char text[PLACE_BYTES]);
/* thread_place does so for a thread. If that is in a library of locks, it adds the caller. */
void thread_place(const struct thread *thread, char *text, size_t size);
/* thread_own_place names only the nearest caller outside of such libraries and of Go's packages
 * for I/O, and returns `text`. */
const char *thread_own_place(const struct thread *thread, char text[PLACE_BYTES]);
/* place_is_library says whether such a text names the runtime or standard library of a language. */
bool place_is_library(const char *place);
/* stack_read writes at least one frame, the innermost first, and returns how many. The addresses of
 * callers lie within their call instructions. */
uint32_t stack_read(const struct thread *thread, struct stack_frame *frames, uint32_t most);
/* thread_state_add appends what a thread does, such as "waits in read". */
void thread_state_add(struct byte_string *text, const struct thread *thread);
/* thread_activity says the same as data. Its call is valid like that of tracer_call_name. */
struct thread_activity thread_activity(const struct thread *thread);
/* names_clean replaces what is not printable ASCII, because programs choose their names. */
void names_clean(char *text);

/* ---- stuck.c --------------------------------------------------------------------------------- */

/* language_stacks is linux_language_stacks for a process that has threads. If `only` is a thread,
 * it may leave out all other stacks. */
enum language { LANGUAGE_NATIVE = 1, LANGUAGE_PYTHON, LANGUAGE_GO, LANGUAGE_JAVA, LANGUAGE_UNREAD };
enum language language_stacks(const struct process *process, const struct thread *only,
                              linux_stack_visitor *visit, void *context,
                              char note[LINUX_NOTE_BYTES]);

#endif

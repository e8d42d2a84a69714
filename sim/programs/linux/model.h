/* The computers, processes and threads of the model. Private to sim/programs/linux/.
 *
 * A system call is a function of the calling thread and its arguments (calls.def). A call that has
 * to wait returns what thread_wait gives it, and is made again from its start whenever the thread
 * wakes up. thread->retry tells the later attempts from the first.
 */
#ifndef OCTO_SIM_PROGRAMS_LINUX_MODEL_H
#define OCTO_SIM_PROGRAMS_LINUX_MODEL_H

#include "sim/programs/linux/processes/credentials.h"
#include "sim/programs/linux/linux.h"
#include "sim/programs/linux/threads/spins.h"
#include "sim/programs/tracer/tracer.h"

#include <errno.h>
#include <sys/resource.h>

#define US 1000ull /* nanoseconds */

/* This is an address in the memory of a program. */
typedef uint64_t guest_ptr;

#define CORES           2u
#define MEMORY_BYTES    (4ull << 30) /* that a computer claims to have */
#define PAGE_BYTES      4096u
#define SIGNALS         64
#define PROCESSES_MAX   256u  /* on one computer, with zombies */
#define THREADS_MAX     4096u /* in a world */
#define DESCRIPTORS_MAX 65536u
#define PATH_BYTES      4096u
#define NAME_BYTES      16u
#define DNS_HOST        0x0a000235u /* 10.0.2.53 */
#define SCRATCH_BYTES   (256u << 10)
#define LINUX_RELEASE   "6.1.0"
#define LINUX_BUILD     "#1 SMP"
#define SEGMENTS_MAX    4096u /* of System V shared memory */
#define PIPE_BYTES_MAX  (1u << 20)
#define ALL_CORES       ((1u << CORES) - 1)
#define INIT_ID         1 /* Outside of containers, that process exists only in /proc. */
#define CAPABILITY_LAST 40u
#define SLACK_NS        (50 * US) /* A timeout ends this much late, unless the thread says otherwise. */
#define TICK_NS         (10 * OCTO_MS) /* the unit of times and of /proc */
#define LACKS_KEPT      32u
#define LACK_NAME_BYTES 96u

/* These results of a call are no results for the program. */
#define CALL_WAITS    INT64_MIN
#define CALL_RESTARTS (INT64_MIN + 1) /* after a signal handler */
#define CALL_SETTLED                                                             \
    (INT64_MIN + 2) /* The thread has its registers, or it or the run has ended. \
                     */

enum model_item {
    ITEM_STREAM = LINUX_ITEM_TIMER,
    ITEM_THREAD,
    ITEM_TIMERS,
    ITEM_DATAGRAM,
    ITEM_DNS
};

/* These are the purposes of model_draw. */
enum draw {
    DRAW_LATENCY = 1,
    DRAW_PREEMPTION,
    DRAW_BYTES,
    DRAW_SYNC,
    DRAW_TRANSIT,
    DRAW_SPLIT,
    DRAW_STYLE,
    DRAW_BOOT_ID,
    DRAW_SITES,
    DRAW_STALLS
};

/* Each computer has its own of these. */
enum mount {
    MOUNT_WORK,
    MOUNT_SDK,
    MOUNT_TMP,
    MOUNT_VAR_TMP,
    MOUNT_SHM,
    MOUNT_HOST_NAME,
    MOUNT_HOSTS,
    MOUNT_OUTPUT,
    MOUNTS
};

/* See struct linux_lack. */
struct lack {
    char name[LACK_NAME_BYTES];
    octo_time_ns at;
    uint64_t cpu_ns; /* of the computer, by then */
    int process, error;
};

struct traffic {
    uint64_t bytes, packets;
};

struct computer {
    struct linux_model *model;
    uint32_t number;
    octo_node_id node; /* 0 for a client: that is its endpoint of the world's links */
    uint8_t actor;     /* in the keys of decisions */
    char name[LINUX_HOST_BYTES];
    char **environment;        /* of linux_environment, or NULL */
    char label[8];             /* "n2" or "c1", even if it has a role */
    octo_time_ns paused_until; /* of a client; the world pauses nodes */
    struct {
        uint64_t hash, event;
    } sends[16]; /* for the trace: a ring of what a client has sent lately, and when first */
    uint32_t send_count;
    uint32_t address;
    uint32_t incarnation; /* This counts the calls of linux_start. */
    uint64_t draws;
    struct inode *root, *mount_points[MOUNTS]; /* Computers with the same `root` share these. */
    struct shared_clock *clock;
    uint64_t clock_base_ns;     /* The monotonic clock is so much behind the host's, modulo 2^64. */
    uint32_t clock_incarnation; /* of the host, when that was set */
    octo_time_ns clock_read_at;
    bool halted;     /* It has lost power, and its clock has not started again. */
    uint32_t boots;  /* before the present one */
    uint64_t cpu_ns; /* of all processes since the boot */
    uint64_t boot_id[2];
    struct traffic traffic[2][2]; /* since the boot: on lo and eth0; sent and received */
    uint32_t datagrams_in_transit;
    uint32_t thread_count, queued_signals, posix_timers;
    struct process *processes; /* by ID, with zombies */
    uint32_t process_count;
    int next_id;
    struct timer *timers;
    octo_time_ns timers_due; /* the virtual time of their item */
    struct inode *mounts[MOUNTS];
    struct inode *hidden_work;   /* See linux_scratch_begin. */
    struct container *container; /* NULL: it is none */
    struct disk *disk;           /* under MOUNT_WORK, or NULL */
    bool spared;                 /* Its disk gets no errors, and its operations are not traced. */
    bool powerless, disk_failed;
    struct segment *segments; /* of System V shared memory */
    struct semaphore_set *semaphores;
    int last_ipc_id; /* of a segment or a set */
    struct endpoint *sockets, *named_sockets;
    struct ports *ports;
    struct membership *memberships;
    struct notifier *notifiers; /* instances of inotify */
    uint32_t renames;           /* the latest cookie of their events */
    struct pidfd *pidfds;
    struct pty *ptys;
    uint64_t dns_answers;          /* so far */
    octo_time_ns dns_faulty_until; /* Its queries fail or wait until then. */
    bool dns_fails;
    struct file *input; /* It holds the writing end of linux_start_piped, or NULL. */
    uint16_t next_port;
    uint32_t dialed[LINUX_COMPUTERS],
        datagrams[LINUX_COMPUTERS]; /* by target, in this incarnation */
    struct lack lacks[LACKS_KEPT];  /* the latest of this incarnation, as a ring */
    uint32_t lack_count;
    int64_t credit; /* for breakpoints; see sites.c */
    uint32_t credit_incarnation;
    octo_time_ns stalls_from; /* No long stall is drawn before. */
    uint32_t stall_ppm;       /* See linux_stalls_allow. */
    uint32_t handshake_sends; /* So many more count as part of its latest connect. */
};

struct descriptor {
    struct file *file; /* NULL: free */
    bool closes_on_exec;
};

/* Equal keys mean the same futex. The object is the ID of an address space or an inode's number. */
struct futex_key {
    enum { FUTEX_OF_PROCESS, FUTEX_OF_PAGE, FUTEX_OF_INODE } scope;
    uint64_t object, offset;
};

struct futex_waiter {
    struct futex_key key;
    guest_ptr address;
    uint64_t order;
    uint32_t bits;
    int owner; /* of the lock with priority inheritance that it waits for, or 0 */
    bool woken;
};

struct lock {
    struct lock *next;
    const void *owner;               /* a process or an open file */
    const struct computer *computer; /* It counts only there. NULL: everywhere */
    int process;                     /* the ID of the process that took it; -1 for an OFD lock */
    uint64_t from, to;
    bool exclusive, whole_file;
};

struct pending_signal {
    struct pending_signal *next;
    siginfo_t info;
};

struct byte_string {
    char *bytes;
    size_t size, capacity;
};

/* A child inherits these settings of prctl and /proc. */
struct process_options {
    bool dumpable, keeps_capabilities, no_new_privileges, no_huge_pages;
    uint32_t personality;
    int oom_adjustment;
    uint32_t dump_filter_changes; /* the bits that differ from the default */
};

struct process_io {
    uint64_t bytes[2], calls[2]; /* of reads and of writes */
    uint64_t stored_bytes;       /* written to regular files */
};

struct process {
    struct process *next, *parent; /* The parent is NULL if it is init. */
    struct computer *computer;
    struct thread *threads; /* by ID; NULL: it is a zombie */
    struct thread *vfork_parent;
    const struct thread *parent_thread; /* parent_death_signal is sent when this one ends. */
    int id, group, session;
    int status; /* as wait gives it; 0 while a live process has nothing to report */
    int exit_signal, parent_death_signal;
    uint32_t owner; /* the computer whose command it belongs to; see linux_start_guest */
    bool first, stopped, reaps_orphans, leads_session, execed;
    struct process_options options;
    struct credentials user; /* of the thread that has last changed its own */
    char name[NAME_BYTES];
    struct inode *program, *directory;
    uint32_t umask;
    struct descriptor *descriptors;
    uint32_t descriptor_count, first_free; /* No descriptor below first_free is free. */
    struct signal_action actions[SIGNALS + 1];
    struct pending_signal *pending;
    struct address_space *space; /* NULL: it is a zombie */
    struct rlimit limits[RLIM_NLIMITS];
    uint64_t started_ns;              /* on the monotonic clock */
    uint64_t cpu_ns, children_cpu_ns; /* The latter counts those that it has waited for. */
    struct process_io io;
    const struct inode *used_mount; /* Its latest operation on a file of its own was there. */
    int used_by;                    /* This thread has just made it, or 0. */
    uint64_t uses;                  /* so far */
    int stepped;                    /* This thread has run last. */
    octo_time_ns held_until;        /* None of its threads runs before. */
    bool has_cpu_timers;
    int next_timer;
    struct byte_string lines[2]; /* that it has begun to print, by `errors` of the file */
};

enum wait {
    WAIT_NONE = 0,
    WAIT_FILE,     /* for thread->file */
    WAIT_COMPUTER, /* for any file, lock or child of its computer */
    WAIT_FUTEX,
    WAIT_SLEEP,
};

/* This is what a signal with a handler does to a call that waits. */
enum interruption { INTERRUPT_FAILS, INTERRUPT_MAY_RESTART, INTERRUPT_NEVER };

/* A new thread or process inherits these. */
struct thread_options {
    int nice, policy;
    uint16_t io_priority;
    uint64_t cores, slack_ns;
};

struct thread {
    struct thread *next;
    struct process *process; /* NULL: it has ended */
    struct computer *computer;
    struct tracee *tracee;
    int id;
    uint32_t slot;
    char comm[NAME_BYTES]; /* its name, as programs see it */
    char name[NAME_BYTES]; /* the same for reports, without the secrets of a test */
    uint64_t steps;        /* its calls and other stops */
    uint64_t clear_id_at;  /* set_tid_address */
    guest_ptr robust_list;
    const struct loop *loop; /* Its latest stop was in this loop, or NULL. */
    bool is_examined;        /* That stop was an examination of loops.c. */
    uint64_t spins;          /* its latest stops in a row that were in a loop */
    uint64_t held_at;        /* It has been preempted at this site, whose hit is counted; or 0. */
    uint64_t forced_ns;      /* Its next stretch begins with a stall of this length, or 0. */
    uint64_t late_ns;        /* With a low priority, it wakes this much later, */
    uint32_t late_wakes;     /* so many more times. */
    uint64_t idle_polls;     /* its latest calls in a row that found nothing and did not wait */
    struct spin spin;
    uint64_t cpu_ns;
    struct past_waits { /* only for reports */
        octo_time_ns began,
            longest_ns; /* the start of its latest wait; the longest that has ended */
        uint64_t count;
    } waits;
    struct thread_options options;
    struct credentials user;

    octo_time_ns wake, queued; /* virtual: when it runs next, and the time of its item */
    uint64_t token;            /* of that item */

    uint64_t mask, saved_mask;
    bool restores_mask; /* The call has replaced saved_mask for its duration. */
    uint64_t awaited;   /* These signals end its wait although they are blocked. */
    struct pending_signal *pending;
    struct caught_signal {
        struct stack_frame frame;
        int signal;
    } caught[2]; /* the latest fatal signals whose handlers it has entered */

    /* The present call */
    struct stop call;
    bool retry;
    bool waited;        /* It has had to wait in its latest one. */
    bool found_nothing; /* It polls in vain, or only reads a timer or its CPU time. */
    bool continued;     /* Its process has been stopped and continued during the call. */
    bool logged;        /* It has written to the terminal, which does not count in `steps`. */
    bool put_back;      /* Its call ends without effect, and is made again. */
    bool announced;     /* The observer has heard that it is about to make that call. */
    enum wait wait;
    uint64_t deadline; /* on its computer's clock, or OCTO_NEVER */
    bool deadline_is_wall;
    struct file *file; /* The call holds this reference. */
    uint64_t progress; /* The call may count here. It begins at 0. */
    struct futex_waiter futex;
    struct map_syncs *map_syncs; /* of msync, or NULL */
    struct lock lock;            /* It waits for this on `file`, if there is an owner. */
    uint32_t messages;           /* that sendmmsg or recvmmsg has moved */
};

struct linux_model {
    struct octo_world *world;
    struct linux_settings settings;
    struct tracer *tracer;
    uint64_t seed;
    uint32_t preemption_ppm, split_ppm;
    uint32_t preempts_first_ppm, preempts_least_ppm, yields_in_four; /* See preemptions.c. */
    struct test_stalls {
        uint64_t pauses;        /* so far */
        uint64_t recent, sends; /* pauses and sends since the latest test has begun */
        octo_time_ns repaid_at; /* Earlier stalls shorten one that begins before. */
    } stalls;
    struct followed_thread { /* for a survey */
        int id;
        const struct computer *computer;
        uint32_t steps_left;
    } followed;
    struct computer *computers[LINUX_COMPUTERS]; /* NULL: there is none */
    struct thread *threads[THREADS_MAX];
    const struct thread *stepping; /* the latest to run, which may have been freed */
    struct latest_crash {
        struct linux_crash crash;
        const struct computer *computer;
        int parent; /* of its process */
        octo_time_ns at;
    } latest_crash;
    uint64_t serial; /* This orders waiters, and identifies items. */
    struct tree *tree;
    struct inode *inodes;
    struct inode *root; /* the one that root_create is making; see computer->root */
    uint64_t own_inodes, stored_bytes;
    struct shared_volume *shared_volumes;
    struct disk *shared_disks;
    uint64_t file_numbers;         /* the latest of struct file */
    struct input_answers *answers; /* of inputs.c, or NULL */
    uint64_t memory_hash;
    struct loops *loops; /* NULL: no thread has computed for too long */
    struct burst burst;
    bool has_met_dead_end; /* A thread has used up its calls at one; see threads/spins.c. */
    struct block *blocks, *freed;
    char path[PATH_BYTES]; /* the latest that the present call has read */
    bool path_is_lacked;   /* It has a name that /proc or /sys may have on another Linux. */
    alignas(8) uint8_t scratch[SCRATCH_BYTES];
    bool interrupted; /* See linux_interrupt. */
};

static inline struct linux_model *model_of(const struct thread *thread)
{
    return thread->computer->model;
}

/* ---- model.c --------------------------------------------------------------------------------- */

/* model_alloc returns zeroed memory, which linux_destroy frees. After model_free it stays readable
 * until the next item, so a call need not fear for a thread or a file that ends meanwhile. */
void *model_alloc(struct linux_model *model, size_t size) __attribute__((returns_nonnull));
void model_free(struct linux_model *model, void *memory);
char *model_string(struct linux_model *model, const char *text);
/* These append to a string, which they keep terminated. The caller frees string->bytes. */
void string_append(struct linux_model *model, struct byte_string *string, const void *bytes,
                   size_t size);
__attribute__((format(printf, 3, 4))) void string_add(struct linux_model *model,
                                                      struct byte_string *string,
                                                      const char *format, ...);

/* computer_halt follows a loss of power. The clock and the process IDs then start again. */
void computer_halt(struct computer *computer);

uint64_t model_draw(const struct computer *computer, enum draw purpose, uint64_t a, uint64_t b);
void model_random(struct computer *computer, uint8_t *bytes, size_t size);

/* model_undecided ends the run because of a limit of the simulator, and returns CALL_SETTLED. The
 * message follows the name of the thread's program and computer. */
__attribute__((format(printf, 2, 3))) int64_t model_undecided(const struct thread *thread,
                                                              const char *format, ...);

/* These return 0 or -EFAULT. What is written to a program enters the trace hash. guest_write_if
 * ignores the address 0. guest_string also returns -ENAMETOOLONG. */
int guest_read(const struct thread *thread, uint64_t address, void *bytes, size_t size);
int guest_write(const struct thread *thread, uint64_t address, const void *bytes, size_t size);
int guest_write_if(const struct thread *thread, uint64_t address, const void *bytes, size_t size);
int guest_string(const struct thread *thread, uint64_t address, char *text, size_t size);
void model_hash(struct linux_model *model, const void *bytes, size_t size);

/* ---- refusals.c ------------------------------------------------------------------------------ */

/* A table of these ends with a name that is NULL. */
struct named_number {
    uint32_t number;
    const char *name;
};
#define NAMED(constant)                 \
    {                                   \
        (uint32_t)(constant), #constant \
    }

/* number_name returns NULL if the table does not have the number. */
const char *number_name(const struct named_number *names, uint32_t number);
/* model_refuse returns -error, as a Linux without the feature `what` would, and tells the user.
 * model_refuse_number takes the name from a table, or else makes one such as "KIND 0x2a". */
int64_t model_refuse(const struct thread *thread, int error, const char *what);
int64_t model_refuse_number(const struct thread *thread, int error,
                            const struct named_number *names, const char *kind, uint32_t number);
/* model_misses notes that a file of /proc or /sys was not found. */
void model_misses(const struct thread *thread, const char *path);

/* ---- scheduler.c ----------------------------------------------------------------------------- */

/* thread_wake lets a thread run soon. thread_sleep lets it run after `ns` of its clock. */
void thread_wake(struct thread *thread);
void thread_sleep(struct thread *thread, uint64_t ns);
/* thread_delay lets it run after so much virtual time. */
void thread_delay(struct thread *thread, octo_time_ns ns);
void thread_item(struct linux_model *model, const struct octo_item *item);
/* computer_wake wakes the threads that wait for anything, or for `file`, which may be NULL. */
void computer_wake(struct computer *computer, const struct file *file);

/* These set the deadline of a call at its first attempt. OCTO_NEVER sets none. */
void thread_timeout(struct thread *thread, uint64_t ns);
void thread_deadline(struct thread *thread, uint64_t time, bool wall);
/* thread_wait returns `timed_out` if the deadline has passed, -EINTR or CALL_RESTARTS for a signal,
 * and otherwise CALL_WAITS. */
int64_t thread_wait(struct thread *thread, enum wait wait, enum interruption interruption,
                    int64_t timed_out);

/* ---- clocks.c -------------------------------------------------------------------------------- */

/* computer_clock returns the monotonic time, and computer_wall the time of day. */
uint64_t computer_clock(struct computer *computer);
uint64_t computer_wall(struct computer *computer);
/* computer_reaches returns the virtual time at which the monotonic clock shows `clock`. */
octo_time_ns computer_reaches(struct computer *computer, uint64_t clock);

enum clock_kind { CLOCK_KIND_MONOTONIC = 1, CLOCK_KIND_WALL, CLOCK_KIND_CPU };

struct clock_source {
    enum clock_kind kind;
    struct process *process; /* whose CPU time it shows */
    struct thread *thread;   /* NULL: that of all its threads */
};

/* clock_find returns false if there is no clock with this ID. clock_check_timers returns 0, or the
 * negative errno for a clock that cannot be waited for. */
bool clock_find(struct thread *thread, int id, struct clock_source *source);
int clock_check_timers(int id);
uint64_t clock_read(struct computer *computer, const struct clock_source *source);
/* thread_charge adds to a thread's CPU time. guest_write_usage ignores the address 0. */
void thread_charge(struct thread *thread, uint64_t ns);
int guest_write_usage(const struct thread *thread, guest_ptr address, uint64_t cpu_ns);

/* guest_time reads a timespec, or a timeval if `unit` is US. The address 0 gives OCTO_NEVER. */
int guest_time(const struct thread *thread, guest_ptr address, uint64_t unit, uint64_t *ns);
int guest_write_time(const struct thread *thread, guest_ptr address, uint64_t unit, uint64_t ns);
/* thread_time_left returns the time until the deadline of its call. */
uint64_t thread_time_left(struct thread *thread);

/* ---- timers.c -------------------------------------------------------------------------------- */

void timers_item(struct computer *computer);
void timers_wall_stepped(struct computer *computer);
/* timers_cpu_check expires the timers on the CPU time of a process, which may end by that. */
void timers_cpu_check(struct process *process);
/* timers_forget stops the timers on the CPU time of a thread that ends. */
void timers_forget(const struct thread *thread);
/* timers_drop deletes the timers of a process. Those of setitimer survive exec. */
void timers_drop(struct process *process, bool exec);

/* ---- signals.c ------------------------------------------------------------------------------- */

#define SIGNAL_FIRST_QUEUED 32 /* Lower signals are pending at most once. */

/* These send a signal. A process may end by it at once. */
void signal_process(struct process *process, const siginfo_t *info);
void signal_thread(struct thread *thread, const siginfo_t *info);
/* signal_post sends a signal to a process, or to one of its threads, that cannot end it before it
 * next runs. */
void signal_post(struct process *process, struct thread *thread, const siginfo_t *info);
/* signals_exhausted says whether the pending signals and the POSIX timers of its computer have
 * reached a process's RLIMIT_SIGPENDING. */
bool signals_exhausted(const struct process *process);
/* signal_of_timer returns the pending signal of a POSIX timer, or NULL. */
siginfo_t *signal_of_timer(struct pending_signal *pending, int id);
siginfo_t signal_info(int number, int code, int sender);
/* signal_fault handles a signal that an instruction has caused. */
void signal_fault(struct thread *thread, const siginfo_t *info);
/* signals_deliver makes a thread that is between two calls enter its handlers. */
void signals_deliver(struct thread *thread);
/* signal_interrupting returns the action of a signal that the thread has to handle, or NULL. */
const struct signal_action *signal_interrupting(const struct thread *thread);
/* signals_reassign wakes the threads that can take a signal that is pending for their process. */
void signals_reassign(const struct process *process);
/* signals_mask_call replaces the mask for the present call, unless `address` is 0. */
int signals_mask_call(struct thread *thread, guest_ptr address, uint64_t size);
void signals_drop(struct computer *computer, struct pending_signal **list);

/* ---- processes.c ----------------------------------------------------------------------------- */

/* process_exit makes a process a zombie, and tells
 * the observer if `reported`. thread_end ends one thread of several. */
void process_exit(struct process *process, int status, bool reported);
/* These are in crashes.c. crash_caught precedes the entry into a handler. crash_examine precedes
 * the end of a process, and returns false if that is no crash. */
void crash_caught(struct thread *thread, int signal);
bool crash_examine(const struct process *process, int status, struct linux_crash *crash);
/* core_save (inspect.c) writes PREFIX.PROGRAM.PID.core, in which a debugger first shows this thread
 * and its signal, which may be 0. It returns 0 or an errno. */
int core_save(const struct thread *thread, int signal, const char *prefix,
              char path[LINUX_PATH_BYTES]);
/* memory_hash_add adds a process that is about to end to the memory hash, if the run has one. */
void memory_hash_add(const struct process *process);
void thread_end(struct thread *thread);
/* process_find returns the process with this ID, or NULL. 0 is the caller's. */
struct process *process_find(const struct thread *caller, int id);
struct thread *thread_find(const struct computer *computer, int id);
/* process_of_group returns a process of a process group, or NULL. */
const struct process *process_of_group(const struct computer *computer, int group);
/* group_is_orphaned says whether no shell is left that could continue a process group. groups_check
 * follows the end of a process, before its children are adopted, and hangs up the stopped groups
 * that this has orphaned. */
bool group_is_orphaned(const struct computer *computer, int group);
void groups_check(const struct process *ended);
void group_signal(struct computer *computer, int group, int signal);
/* child_info describes the latest change of a child. zombie_reap frees one that has ended. */
siginfo_t child_info(const struct process *child, int signal);
void zombie_reap(struct process *process);
/* process_stop stops a process or, with SIGCONT, lets it continue. */
void process_stop(struct process *process, int signal);
/* process_release_parent lets a parent return from vfork. */
void process_release_parent(struct process *process);

/* ---- futexes.c, maps.h, resources.c ---------------------------------------------------------- */

/* futex_wake_shared wakes one thread that waits at an address without FUTEX_PRIVATE_FLAG. */
void futex_wake_shared(struct thread *thread, guest_ptr address);
/* These free the robust and PI locks of threads that are about to end, and whose memory is still
 * there. They return true if there was such a lock. */
bool futexes_release(struct thread *thread);
bool futexes_release_all(struct process *process);

/* space_begin gives a process an address space without a program. space_inherit gives a child
 * that of its parent, or a copy. */
void space_begin(struct thread *thread);
void space_inherit(struct process *child, const struct process *parent, bool shares);
void space_release(struct process *process);
/* map_syncs_drop ends the msync of a thread, if it is in one. */
void map_syncs_drop(struct thread *thread);
/* pages_guard must precede each run of a thread. pages_fault looks at a fault first, and may change
 * its signal. It returns false if the program is not to get one. */
void pages_guard(struct thread *thread);
bool pages_fault(struct thread *thread, siginfo_t *info);
/* memory_used returns how many bytes of its memory a computer shows as used. */
uint64_t memory_used(const struct computer *computer);
/* stack_fit gives the first thread's stack the size of RLIMIT_STACK, but a smaller one only if
 * `shrinks`. */
void stack_fit(struct thread *thread, bool shrinks);
void segments_drop(struct computer *computer);
/* semaphores_forget ends the semop of a thread, if it is in one. semaphores_undo applies SEM_UNDO
 * to a process that has ended. semaphores_drop removes all sets. */
void semaphores_forget(const struct thread *thread);
void semaphores_undo(const struct process *process);
void semaphores_drop(struct computer *computer);
void limits_init(struct process *process);
/* limits_cpu_check signals a process that has used up its CPU time, which may end it. */
void limits_cpu_check(struct process *process);

/* ---- processor.c ----------------------------------------------------------------------------- */

/* processor_gap_report tells the user if a thread's process may now see the host's processor. */
void processor_gap_report(const struct thread *thread);

/* ---- calls.c --------------------------------------------------------------------------------- */

/* call_perform makes one attempt at the thread's call. call_record adds a call that has ended to
 * the trace and its hash. */
int64_t call_perform(struct thread *thread);
void call_record(struct thread *thread, int64_t result);
/* call_argument_count returns how many arguments the thread's call always has. */
uint32_t call_argument_count(const struct thread *thread);

#endif

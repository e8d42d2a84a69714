/* This is a model of Linux for the programs of one world: computers with processes, clocks, files
 * and sockets. It makes no system call. It reaches real processes and files only through
 * tracer/ and inputs/, and time, links and faults only through the world.
 *
 * The order of threads, the latency of the network and all random bytes follow from the seed and
 * the plan's schedule seed. They are not lines of a plan, because they shift when a fault is
 * removed.
 */
#ifndef OCTO_SIM_PROGRAMS_LINUX_LINUX_H
#define OCTO_SIM_PROGRAMS_LINUX_LINUX_H

#include "sim/plan/key_words.h"
#include "sim/files/volume.h"
#include "sim/programs/inputs/inputs.h"
#include "sim/scenario/trigger.h"
#include "sim/world/world.h"

#define LINUX_CLIENTS_MAX   64u
#define LINUX_ACTIONS_MAX   16u
#define LINUX_HOST_BYTES    64u
#define LINUX_VARIABLES_MAX 32u
#define LINUX_LINE_MIB      64u /* A longer line of output makes the run undecided. */
#define LINUX_ITEMS         8u  /* It uses so many kinds of item, from OCTO_ITEM_ENGINE. */
#define LINUX_OUTPUT        "/octo/output" /* A node finds the lines of linux_output_add here. */
/* Each computer has this folder and file for Antithesis's SDKs. */
#define LINUX_SDK_FOLDER    "/octo/antithesis"
#define LINUX_SDK_NAME      "sdk.jsonl"
#define LINUX_SDK_FILE      LINUX_SDK_FOLDER "/" LINUX_SDK_NAME

#define LINUX_ITEM_TIMER  OCTO_ITEM_ENGINE /* the engine's timer_kind */
#define LINUX_STREAMS_MIB 256u /* The world's streams may take this much of its arena. */

struct linux_model;
struct fs_site;

/* Computers 1 .. node_count are the nodes. Client c has the computer LINUX_CLIENT + c, from c = 1.
 * Action a of the operator has LINUX_ACTION + a, from a = 1. It is like that of a client. */
#define LINUX_CLIENT    OCTO_SIM_NODES_MAX
#define LINUX_ACTION    (LINUX_CLIENT + LINUX_CLIENTS_MAX)
#define LINUX_COMPUTERS (LINUX_ACTION + LINUX_ACTIONS_MAX + 1)
/* The health check of node n has the owner LINUX_HEALTH + n, which is no computer. */
#define LINUX_HEALTH    128u

#define LINUX_SITE_BYTES  104u
#define LINUX_STACK_BYTES 4400u
#define LINUX_PATH_BYTES  4096u

/* A signal such as SIGSEGV has ended a process, or the handler of that signal has. */
struct linux_crash {
    int signal;
    char site[LINUX_SITE_BYTES];   /* the function, for a signature; "": it is not known */
    char stack[LINUX_STACK_BYTES]; /* indented lines */
    char core[LINUX_PATH_BYTES];   /* the path of its core file, or "" */
    int core_error;                /* an errno, if that could not be written */
};

struct linux_exit {
    uint32_t computer;
    const char *name;                /* of its program */
    int status;                      /* as wait(2) gives it */
    bool first;                      /* linux_start started it. */
    bool last;                       /* No other process of its command is left on the computer. */
    const struct linux_crash *crash; /* or NULL; it is valid during the observer's call */
};

/* What a program does that may explain why a test does not start. */
enum linux_clue_kind {
    /* The text of these is an address of TCP, such as "10.0.0.1:6379". */
    CLUE_LISTENS,
    CLUE_DIALS,
    CLUE_CONNECTS,
    CLUE_FOREIGN_ADDRESS, /* It cannot bind that. */
    /* That of these is a name. */
    CLUE_NO_NAME,    /* in DNS */
    CLUE_NO_PROGRAM, /* in any folder of PATH */
    /* That of these is a path. The first two are below the working directory. */
    CLUE_MISSES,
    CLUE_FINDS,
    CLUE_EXECUTES,
    CLUE_READ_ONLY,
    CLUE_SYNCS_MEMORY, /* It syncs a file in this folder, which a power loss empties. */
    CLUE_READS_AGAIN,  /* It waits for the input of linux_start_piped, and has read all of it. */
    /* These say what faults have hit, for the report of any failure. */
    CLUE_LOSES,      /* A power loss has lost or damaged an unsynced change of this file. */
    CLUE_DISK_FAULT, /* The text is a clause, such as "write of db failed with EIO". */
    CLUE_DELAYED,    /* A thread is preempted. The text says how and where, or is empty. */
    LINUX_CLUE_KINDS,
};

struct linux_clue {
    enum linux_clue_kind kind;
    uint32_t computer;
    const char *text; /* It is valid during the observer's call. */
    /* These are for an address. */
    uint32_t owner; /* the computer that has it, or 0 */
    uint16_t port;
    bool is_any, is_loopback;
};

/* These are called in the middle of a system call, so they must not start or end a process. */
struct socket;

struct linux_observer {
    /* A process has printed a line, which is given without its end. `errors` is set if it went to
     * the standard error of a command of linux_start_piped. */
    void (*line)(struct octo_world *world, uint32_t computer, char *text, size_t size, bool errors);
    /* A process has ended, other than by linux_kill. */
    void (*exited)(struct octo_world *world, const struct linux_exit *exit);
    /* The run depends on the input with this key: a program, a library, or a file of the scenario.
     * The key of any other begins with an enum input_use. */
    void (*input)(struct octo_world *world, const char *path);
    /* The power of a node fails at a file operation. Nothing runs there until linux_power_off. */
    void (*power_fails)(struct octo_world *world, octo_node_id id, octo_time_ns down);
    /* Bytes from another computer have reached a socket. */
    void (*received)(struct octo_world *world, uint32_t computer, uint32_t sender);
    /* A program has got the error of a Linux that lacks the call or option `what`. */
    void (*refused)(struct octo_world *world, const char *what, const char *program);
    /* A program has code in which cpuid would show the host's processor. */
    void (*unwatched)(struct octo_world *world, const char *program);
    /* A line has been written to LINUX_SDK_FILE. Unless it has `ended`, the file was closed. The
     * lines that an SDK gives to its native library come here too. */
    void (*sdk_line)(struct octo_world *world, uint32_t computer, const char *text, size_t size,
                     bool ended);
    /* In a copy of the simulator, this makes the same run again, with linux_repeats. */
    void (*repeat)(const struct octo_world *world);
    /* A computer makes a file operation, or gets a TCP connection. It need not be told unless that
     * kind is `heard`. */
    bool (*heard)(const struct octo_world *world, enum event_kind kind, bool before);
    void (*event)(struct octo_world *world, const struct node_event *event);
    /* A process ends in the middle of a line, which `line` gets next. */
    void (*unfinished)(struct octo_world *world, uint32_t computer);
    /* A file operation gets an aimed fault, which is an enum io_fault. After IO_KILL, nothing runs
     * on the node until linux_release. After IO_TERMINATE, the thread's turn ends. */
    void (*io_fault)(struct octo_world *world, octo_node_id id, uint32_t fault);
    /* A proxy has closed a connection after so many bytes of a computer's write. */
    void (*severed)(struct octo_world *world, uint32_t computer, uint32_t peer, uint32_t size);
    /* A program makes a call on a TCP connection. If this returns true, a reset comes first. */
    bool (*resets)(struct octo_world *world, struct socket *socket, enum connection_call call);
    void (*clue)(struct octo_world *world, const struct linux_clue *clue);
    /* A node has printed these bytes, a promise, and not awaited its io_submit for this file. */
    void (*promised_early)(struct octo_world *world, const char *path, const char *text,
                           size_t size);
    /* A thread spins. The text names its computer, the evidence and the function. */
    void (*spins)(struct octo_world *world, const char *text);
    /* A thread of the computer has met a limit on calls. This must end the run. */
    void (*gives_up)(struct octo_world *world, uint32_t computer, const char *why);
};

struct linux_settings {
    const struct linux_observer *observer;
    const struct programs *inputs; /* for the functions of inputs/inputs.h */
    const char *shown; /* the names in the host's /tmp that programs see, each between slashes */
    /* Every command also gets these, which have the form NAME=VALUE, up to the first NULL. */
    const char *environment[LINUX_VARIABLES_MAX];
    char hosts[LINUX_CLIENT + 1][LINUX_HOST_BYTES]; /* Nodes have these names, and "nN" too. */
    uint32_t clients, actions;
    uint64_t date_ns;  /* since 1970, at which wall clocks start */
    bool traces_calls; /* The trace has a line for each system call. */
    bool hashes_memory;
    const char *cores;       /* Each crash leaves a core file in this folder, unless it is NULL. */
    bool preempts;           /* Seeds preempt threads between system calls. */
    bool tests_threads;      /* The scenario has only short tests, so preemption may cost more. */
    bool keeps_output;       /* LINUX_OUTPUT exists, and what a node prints is a promise. */
    struct block_pool *pool; /* for the nodes' disks; NULL: they have none, and lose nothing */
    enum octo_fs_profile file_system;
    bool disks_fail; /* File operations may get errors. */
    uint32_t (*disk_guide)(struct fs_volume *, uint32_t, const char *, uint32_t); /* or NULL */
    uint32_t (*error_guide)(struct fs_volume *, struct fs_site *); /* NULL: none is aimed */
};

/* linux_create returns NULL if the host lacks resources. linux_destroy kills all processes. */
struct linux_model *linux_create(struct octo_world *world, const struct linux_settings *settings);
void linux_destroy(struct linux_model *model);

/* linux_reseed lets the world's present seed decide the order of threads and the random bytes. */
void linux_reseed(struct linux_model *model);
/* linux_preempt_none keeps that seed from preempting threads between system calls. */
void linux_preempt_none(struct linux_model *model);
/* linux_stall_caller stalls the thread of a node that is in a system call, after that call. */
void linux_stall_caller(struct linux_model *model, uint32_t node, octo_time_ns length_ns);
/* linux_stops returns how often the living threads of a computer have stopped, mostly at calls. */
uint64_t linux_stops(const struct linux_model *model, uint32_t computer);
/* linux_copy_obstacle returns why the processes cannot be copied at this moment, or NULL. It
 * depends only on the run. linux_tracer returns what copies them, and linux_stored_bytes the most
 * memory that the programs' files take. */
const char *linux_copy_obstacle(const struct linux_model *model);
struct tracer *linux_tracer(const struct linux_model *model);
uint64_t linux_stored_bytes(const struct linux_model *model);
/* linux_repeats tells a new model that it repeats the run of another. It then ends the process
 * where that run is now. */
void linux_repeats(struct linux_model *model, const struct linux_model *original);
/* linux_loops_judge precedes a verdict. It makes the run undecided if a thread is still in a loop
 * that may be a long computation, or with `all` in any loop that has computed for too long. The
 * observer hears of threads that spin. */
void linux_loops_judge(const struct linux_model *model, bool all);

/* linux_item handles one of the model's items. */
void linux_item(struct linux_model *model, const struct octo_item *item);
/* linux_interrupt ends the turn of the thread that runs, after its present call. If the observer
 * has been told that the call is about to be made, it is made in the thread's next turn instead. */
void linux_interrupt(struct linux_model *model);
/* linux_clocks_look lets nodes whose threads all wait notice a step of their wall clock. */
void linux_clocks_look(struct linux_model *model);

/* linux_start runs a shell command on a computer that has no processes. It makes the run undecided
 * if that is impossible. */
void linux_start(struct linux_model *model, uint32_t number, const char *command);
/* linux_start_piped does so with a pipe on standard input. linux_input writes to it. The bytes
 * are lost if it has no reader, and a full pipe grows. linux_input_end closes it, if it is open. A
 * computer must always get the same such command. */
void linux_start_piped(struct linux_model *model, uint32_t number, const char *command);
void linux_input(struct linux_model *model, uint32_t number, const char *text, size_t size);
void linux_input_end(struct linux_model *model, uint32_t number);
/* linux_start_guest runs a command on a node, beside what runs there. Its output and its exits are
 * reported as those of the computer `owner`. linux_kill_guests ends its processes. */
void linux_start_guest(struct linux_model *model, uint32_t node, uint32_t owner,
                       const char *command);
void linux_kill_guests(struct linux_model *model, uint32_t node, uint32_t owner);
/* linux_start_program is linux_start if `owner` is the node, and otherwise linux_start_guest, but
 * without a shell: it looks for argv[0] in PATH. linux_environment copies the variables that all
 * later commands of a node get, each as NAME=VALUE, or as NAME to remove one. Later ones win, and
 * those of the settings win over all. Both lists end with NULL. */
void linux_start_program(struct linux_model *model, uint32_t node, uint32_t owner,
                         char *const *argv);
void linux_environment(struct linux_model *model, uint32_t node, char *const *variables);
/* linux_pause keeps the threads of a client from running until that virtual time. */
void linux_pause(struct linux_model *model, uint32_t computer, octo_time_ns until);
/* linux_signal sends a signal to every process of a computer, or only to the first of a container.
 * linux_kill ends them at once. */
void linux_signal(struct linux_model *model, uint32_t computer, int signal);
void linux_kill(struct linux_model *model, uint32_t number);
/* linux_unplug precedes linux_kill if the power fails. All connections vanish without a packet. */
void linux_unplug(struct linux_model *model, uint32_t number);
bool linux_runs(const struct linux_model *model, uint32_t computer);
/* linux_may_deliver says whether bytes that a computer has sent at `since` or later may still reach
 * another one. With `connects`, a connection that it is still opening counts too. */
bool linux_may_deliver(const struct linux_model *model, uint32_t computer, octo_time_ns since,
                       bool connects);
/* linux_wipe empties the working directory of a computer that has no processes. Its disk then gets
 * no errors until linux_sync. */
void linux_wipe(struct linux_model *model, uint32_t computer);
/* linux_upgrade selects the image for a node's next start. A change gives a container a new root.
 */
void linux_upgrade(struct linux_model *model, uint32_t node, bool upgraded);
/* These copy a node's working directory to or from a handle of tracer/storage.h, at offset `at`.
 * Loading follows linux_wipe. They return false if the host lacks resources. */
bool linux_image_save(struct linux_model *model, uint32_t node, int handle, uint64_t at);
bool linux_image_load(struct linux_model *model, uint32_t node, int handle, uint64_t at);
/* linux_scratch_begin hides the working directory of a node without processes behind one in memory,
 * which is empty or a copy. False: the host lacks resources. linux_scratch_end undoes that, if it
 * has been done. */
bool linux_scratch_begin(struct linux_model *model, uint32_t node, bool copies);
void linux_scratch_end(struct linux_model *model, uint32_t node);

/* linux_address returns the IPv4 address of a computer. linux_move gives a node without processes
 * one that nobody has, and returns false if the host lacks resources. */
uint32_t linux_address(const struct linux_model *model, uint32_t computer);
bool linux_move(struct linux_model *model, uint32_t node);

/* linux_stalled_until returns when the latest long stall of a node's threads ends. */
octo_time_ns linux_stalled_until(const struct linux_model *model, uint32_t node);

/* linux_stalls_allow gives a client this chance of a long stall after an ordinary system call,
 * while faults last. It needs `deadlines`, unless the chance is 0. */
void linux_stalls_allow(struct linux_model *model, uint32_t computer, uint32_t ppm);

/* These are for the scenario's `test` (stalls.c). linux_pause_draw gives the time until the next
 * pause of its node, and its length, or returns false if this run draws none. linux_test_begins
 * renews the budget of preemptions, for the next test of a suite. */
bool linux_pause_draw(struct linux_model *model, octo_time_ns *gap_ns, octo_time_ns *length_ns);
void linux_test_begins(struct linux_model *model);

/* linux_stall_grant returns how much of a stall that begins now fits within `stall`, and counts it.
 */
octo_time_ns linux_stall_grant(struct linux_model *model, octo_time_ns length_ns);

/* linux_next_wake returns when a thread of that node runs next, or OCTO_NEVER if that is not known.
 */
octo_time_ns linux_next_wake(const struct linux_model *model);

/* linux_cpu_ns returns the CPU time that a computer has shown since its boot. */
uint64_t linux_cpu_ns(const struct linux_model *model, uint32_t computer);

/* linux_output_add appends a line to a node's LINUX_OUTPUT. */
void linux_output_add(struct linux_model *model, uint32_t computer, const char *text, size_t size);
/* linux_tmp_add puts a file into a computer's /tmp. False: the host lacks resources. */
bool linux_tmp_add(struct linux_model *model, uint32_t computer, const char *name,
                   const char *text);

/* linux_sync makes all files of a node durable. linux_power_off applies a
 * power loss to a node that has a disk and no processes. linux_disk_failed says whether a file
 * operation has got an injected error since linux_start. */
void linux_sync(struct linux_model *model, uint32_t number);
void linux_power_off(struct linux_model *model, uint32_t number);
bool linux_disk_failed(const struct linux_model *model, uint32_t computer);
void linux_release(struct linux_model *model, uint32_t node); /* See `io_fault`. */

/* linux_volume returns the disk of a node that has one. linux_rot damages the sector that a plan's
 * line names, and returns false if there is no such sector. It does not tell the plan. */
struct fs_volume *linux_volume(const struct linux_model *model, uint32_t node);
bool linux_rot(struct linux_model *model, const struct octo_plan_line *line);

/* linux_name returns the host name, such as "n2", "db1" or "c1". */
const char *linux_name(const struct linux_model *model, uint32_t computer);

/* This is a call or an option that was refused, or a missing file of /proc or /sys. */
struct linux_lack {
    const char *name; /* It is valid until a program runs. */
    int error;        /* the errno of a refusal; 0 for a file */
    octo_time_ns at;  /* when the process first asked for it */
    bool just_now;    /* The computer has done next to nothing since. */
};

/* linux_lacked gives one of the latest lacks of a computer's incarnation, the last one for an `age`
 * of 0. False: there are no more. */
bool linux_lacked(const struct linux_model *model, uint32_t number, uint32_t age,
                  struct linux_lack *lack);

/* ---- Inspection (inspect.c) ------------------------------------------------------------------ */

/* linux_memory_hash hashes the memory of all processes that have exited or that linux_kill has
 * ended, and of those that run. It needs settings.hashes_memory. */
uint64_t linux_memory_hash(const struct linux_model *model);
/* linux_deadlock writes a sentence about threads of a computer that wait for each other, or else
 * about one that spins, or returns false. linux_stacks is summary_end (stacks/stacks.h) for the
 * processes of some computers. */
bool linux_deadlock(struct linux_model *model, uint32_t computer, char *text, size_t size);
uint64_t linux_stacks(struct linux_model *model, const bool computers[LINUX_COMPUTERS], char *text,
                      size_t size);
/* linux_unfinished_lines passes on the start of each line that a process of a computer has begun to
 * print, as a string that `take` may change. The lines stay unfinished. */
void linux_unfinished_lines(const struct linux_model *model, uint32_t computer,
                            void (*take)(void *context, char *text), void *context);
/* linux_dump describes the processes, threads and descriptors of a computer. */
void linux_dump(const struct linux_model *model, uint32_t computer, const struct octo_watch *watch);
/* linux_save copies the working directory of a computer to a new directory of the host, and of a
 * container all files that it has written.
 * linux_save_cores writes PREFIX.PROGRAM.PID.core for each process. They return 0 or an errno. */
int linux_save(const struct linux_model *model, uint32_t computer, const char *path);
int linux_save_cores(const struct linux_model *model, uint32_t computer, const char *prefix);
/* linux_written_read gives a reader the files that a container has written, and does not change the
 * run. Each file arrives as a terminated copy of at most its first 256 MiB. */
struct linux_file_reader {
    const char *extension; /* of the files, with its dot */
    void (*take)(void *context, char *text, size_t size);
    void *context;
};
void linux_written_read(const struct linux_model *model, uint32_t computer,
                        const struct linux_file_reader *reader);

#endif

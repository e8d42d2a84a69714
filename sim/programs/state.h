/* The state of a world that runs programs. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_STATE_H
#define OCTO_SIM_PROGRAMS_STATE_H

#include "sim/faults/exempt.h"
#include "sim/programs/census.h"
#include "sim/programs/deliveries.h"
#include "sim/programs/faults/node.h"
#include "sim/programs/faults/policies.h"
#include "sim/programs/driver.h"
#include "sim/programs/promises.h"
#include "sim/programs/recovery.h"
#include "sim/programs/fatal_line.h"
#include "sim/programs/sanitizers.h"
#include "sim/programs/linux/linux.h"
#include "sim/scenario/programs.h"

_Static_assert(PROGRAMS_CLIENTS_MAX <= LINUX_CLIENTS_MAX, "every client has a computer");

#define LAST_LINE_BYTES 280u
#define COMPLAINT_BYTES 224u
#define FIRST_CLIENT    (LINUX_CLIENT + 1) /* This is its computer. */

enum programs_item {
    ITEM_LOOK = OCTO_ITEM_ENGINE + LINUX_ITEMS,
    ITEM_ENDED,
    ITEM_POWER,
    ITEM_CLIENT,
    ITEM_START_ENDS,
    ITEM_CLIENT_FAULT,
};

enum phase {
    PHASE_SETUP,    /* Nodes run `setup`. No fault is injected, and no client runs. */
    PHASE_STARTING, /* The run waits until the cluster serves; see serving_awaited. */
    PHASE_WORK,     /* Clients work, through the faults and then until the cluster has recovered. */
    PHASE_FINAL,    /* The clients of a workload show that it has recovered. */
    PHASE_STOPPING, /* Clients have been asked to end. */
    PHASE_CHECK,
    PHASE_DONE,
};

/* What the engine knows of one computer. */
struct computer_state {
    enum programs_text command; /* It runs this one, or has run it last. */
    octo_time_ns started;       /* That began then. */
    uint32_t incarnation;       /* This counts the commands that it has started. */
    char last_line[LAST_LINE_BYTES];
    octo_time_ns last_line_at;
    struct fatal_line fatal;
    struct sanitizer_report sanitizer;
    bool operates;        /* It is a client that has been started to make operations. */
    bool served;          /* It has made or answered an operation that succeeded. */
    bool connected;       /* It has exchanged data with another computer. */
    octo_node_id heard;   /* The latest data from a node came from this one, */
    uint64_t heard_event; /* at this event. */
    uint32_t senders;     /* Its present command has got data from these nodes. */
    bool changes_node;    /* One of its commands has got data from several. */
    FILE *log;            /* for programs_inspection.keep */
};

/* A line that a client has printed about an operation. */
struct history_event {
    octo_time_ns time;
    uint64_t event;     /* of the world */
    uint32_t at;        /* in the text of the history */
    uint32_t operation; /* the number of its invocation among the events */
    uint32_t computer;
    octo_node_id node; /* that a generated operation was sent to; otherwise 0 */
    bool undelivered;  /* It waits for that mark (deliveries.h). */
};

/* A process of a client, in Jepsen's sense, which has an operation in flight or may begin one. */
struct history_process {
    uint32_t computer, incarnation;
    uint64_t printed; /* the number that the client gives it */
    uint32_t number;  /* in the history */
    uint32_t pending; /* the event of its invocation, plus 1; 0: none */
    bool holds;       /* It has acquired a lock. */
};

struct printed_history {
    char *text; /* in the log format of octo-check, with numbers of processes that are unique */
    size_t size, capacity;
    struct history_event *events;
    size_t event_count, event_capacity;
    struct history_process *processes;
    size_t process_count, process_capacity;
    uint32_t next_number;
    uint32_t prompt; /* This many operations completed at the very event of their invocation. */
    uint64_t invoked_event;
    bool keyless_read, keyed_write; /* Such an operation has been invoked. */
    bool failed_cas;                /* One has found another value. */
    bool has_final;                 /* An operation is marked as final. */
    bool unread;                    /* A workload has ended without a final read. */
    bool counted;                   /* Its stale reads and excuses have been counted. */
};

/* What programs have written for Antithesis, besides their assertions. */
struct sdk_state {
    bool set_up;                     /* They have written antithesis_setup. */
    char unreadable[OCTO_WHY_BYTES]; /* why the run cannot pass, or "" */
    struct sdk_piece {
        char *text; /* an unfinished line, on the heap */
        size_t size;
        uint32_t incarnation; /* of the computer */
    } pieces[LINUX_COMPUTERS];
};

struct programs_run {
    struct programs *programs;
    struct linux_model *model; /* NULL: it has been destroyed, or could not be made */
    struct octo_verdict verdict;
    uint32_t clients;
    enum phase phase;
    octo_time_ns phase_since;
    octo_time_ns faults_from_ns, faults_to_ns; /* as the scenario counts them */
    octo_time_ns time_ns;                      /* This is `time`, or more: see strategy_draw. */
    octo_time_ns early_ns;      /* Faults last this long before the cluster serves. */
    octo_time_ns awaited_since; /* Its time to do so counts from then. */
    bool start_is_late;         /* The end of the shared start has been put off. */
    bool services_up;    /* All nodes have started and are healthy, and all jobs have ended. */
    bool cluster_set_up; /* The command `setup-cluster` has passed. */
    bool ready;          /* The command `ready` has passed. */
    octo_time_ns recovered_at; /* An operation that began after healing succeeded then. 0: none. */
    bool last_check;           /* The nodes have been stopped for their last `check-node`. */
    struct block_pool pool;    /* for the disks */
    const char *file_system;   /* the name of their profile, or "none" */
    octo_node_id leader;
    uint32_t leader_incarnation; /* in which it has said so */
    uint32_t checks;             /* bits of enum programs_check */
    uint64_t output_bytes;
    char shown[INPUTS_SHOWN_BYTES];      /* as in struct linux_settings */
    uint64_t probes[OCTO_OWN_MARKS_MAX]; /* those that the scenario requires */
    struct observations reached;         /* what is noted while it runs */
    char last_error[COMPLAINT_BYTES];    /* of an operation, as service_complaint returns it */
    octo_time_ns last_error_at;
    char stall[OCTO_WHY_BYTES]; /* Liveness is violated for this reason, once `check` has run. */
    struct computer_state computers[LINUX_COMPUTERS];
    struct cluster_run cluster;
    struct node nodes[OCTO_SIM_NODES_MAX + 1];
    struct link_faults links[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    struct step_run steps[OCTO_SIM_STEPS_MAX];
    struct policies policies;
    struct avoid_run *avoid;        /* NULL: no known defect is avoided */
    octo_time_ns wakes[SLOT_COUNT]; /* Items are queued for the intents of these times. */
    struct printed_history history;
    struct census census;
    struct promises promises;
    struct deliveries deliveries;
    struct recovery recovery; /* with `workload` */
    struct sdk_state sdk;
    struct driver driver;                   /* with `workload` */
    char evidence[PROGRAMS_EVIDENCE_BYTES]; /* lines about the operations that show an anomaly */
};

static inline struct programs_run *run_of(const struct octo_world *world)
{
    return world->engine_state;
}

static inline struct node *node_of(const struct octo_world *world, octo_node_id id)
{
    octo_assert(id <= OCTO_SIM_NODES_MAX);
    return &run_of(world)->nodes[id];
}

static inline bool node_is_set_up(const struct octo_world *world, octo_node_id id)
{
    return node_of(world, id)->set_up;
}

static inline uint64_t programs_value(const struct octo_world *world, enum programs_value value)
{
    return world->options.tuning.engine_values[value];
}

static inline bool generates(const struct octo_world *world)
{
    return run_of(world)->programs->workload != GENERATED_NONE;
}

static inline bool liveness_is_on(const struct octo_world *world)
{
    return (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0;
}

static inline bool has(const struct octo_world *world, enum programs_text command)
{
    return programs_any(run_of(world)->programs, command);
}

static inline bool node_has(const struct octo_world *world, octo_node_id id,
                            enum programs_text command)
{
    return programs_text(run_of(world)->programs, id, command) != NULL;
}

/* The node does some work by itself, and `check-node` judges it. */
static inline bool works_alone(const struct octo_world *world, octo_node_id id)
{
    return node_has(world, id, PROGRAMS_CHECK_NODE) &&
           !programs_have_clients(run_of(world)->programs);
}

/* A sector of the node's disk has rotted or become unreadable. */
static inline bool is_rotten(const struct octo_world *world, octo_node_id id)
{
    return harmed(world, 1u << id, HARM_DAMAGE, 0);
}

static inline void phase_begin(struct octo_world *world, enum phase phase)
{
    run_of(world)->phase = phase;
    run_of(world)->phase_since = world->now;
}

/* programs_configure is `configure` of the engine (swarm.c). It calls programs_draw, which fills a
 * zeroed world->swarm, and runs again at the end of a shared start. */
bool programs_configure(struct octo_world *world);
void programs_draw(struct octo_world *world);

extern const struct world_copier programs_copier; /* copier.c */

/* start_look follows each item of the engine, and start_item handles ITEM_START_ENDS (start.c). */
void start_look(struct octo_world *world);
void start_item(struct octo_world *world, const struct octo_item *item);

/* ---- availability.c: the first three are members of the engine's checks ---------------------- */

void programs_survey(struct octo_world *world, struct octo_quorums *quorums);
octo_time_ns programs_answer_bound(const struct octo_world *world);
bool programs_check_waited(struct octo_world *world, octo_time_ns waited);
/* programs_client_printed follows each line about an operation, once the history has it. */
void programs_client_printed(struct octo_world *world, uint32_t computer, bool answered);

/* ---- commands.c: the commands of a scenario, from their start to their end ------------------- */

void commands_begin(struct octo_world *world);
void command_start(struct octo_world *world, uint32_t computer, enum programs_text command);
/* command_reset prepares a computer for its next command. command_variables writes shell code that
 * exports the variables of a node, or with 0 those of other computers. command_members does so for
 * OCTO_MEMBERS. */
void command_reset(struct octo_world *world, uint32_t computer);
void command_variables(const struct octo_world *world, octo_node_id id, FILE *out);
void command_members(const struct octo_world *world, octo_node_id id, FILE *out);
void commands_item(struct octo_world *world, const struct octo_item *item);
void command_exited(struct octo_world *world, const struct linux_exit *exit);

/* ---- phases.c -------------------------------------------------------------------------------- */

/* work_begin_maybe ends PHASE_SETUP if the nodes are ready. phase_look is called periodically. */
void work_begin_maybe(struct octo_world *world);
void clients_start(struct octo_world *world);
void check_passed(struct octo_world *world, enum programs_check check);
void phase_look(struct octo_world *world);
/* commands_stalled reports a violation of liveness, with the clients' last error. The run goes on
 * until `check` has ended, because that may say what is lost. */
void commands_stalled(struct octo_world *world, const char *why);

/* ---- exit_report.c --------------------------------------------------------------------------- */

/* exit_break ends the run because `who`, a program or a command, has failed. */
void exit_break(struct octo_world *world, const struct linux_exit *exit,
                enum octo_property property, const char *who);

/* exit_describe writes how such a command has ended, and its error or else its last line. */
void exit_describe(const struct octo_world *world, const struct linux_exit *exit, const char *who,
                   char *text, size_t size);

/* ---- serving.c: the wait until the cluster serves -------------------------------------------- */

/* serving_awaited says whether the run has PHASE_STARTING. serving_await begins that phase,
 * serving_look is called during it, and serving_begin ends it. */
bool serving_awaited(const struct octo_world *world);
void serving_configure(struct octo_world *world);
void serving_await(struct octo_world *world);
void serving_look(struct octo_world *world);
void serving_ready_exited(struct octo_world *world, const struct linux_exit *exit);
void serving_begin(struct octo_world *world);
/* serving_ready_ended follows serving_ready_exited in an item; both also serve `setup-cluster`.
 * serving_is_prepared says whether only `ready` or a first operation is still awaited. */
void serving_ready_ended(struct octo_world *world);
bool serving_is_prepared(const struct octo_world *world);

/* ---- service.c: which clients and nodes take part -------------------------------------------- */

/* An operation of a computer has succeeded at `node`, which is 0 if it is not known. Or it has not,
 * and `error` is one clean line that says why, or "". */
void service_succeeded(struct octo_world *world, uint32_t computer, octo_node_id node);
void service_failed(struct octo_world *world, uint32_t computer, const char *error);
/* service_received is the observer's `received`. service_heard returns the node from which a
 * computer has last got data, or 0 if that was not after the event `since`. */
void service_received(struct octo_world *world, uint32_t computer, uint32_t sender);
octo_node_id service_heard(const struct octo_world *world, uint32_t computer, uint64_t since);
/* These are the observer's `refused` and `unwatched`. */
void service_refused(struct octo_world *world, const char *what, const char *program);
void service_unwatched(struct octo_world *world, const char *program);
/* service_complaint returns a clause for the end of a reason, "; the last error, of c1 ...", or
 * "". */
const char *service_complaint(const struct octo_world *world, char text[COMPLAINT_BYTES]);
/* service_fault_missed says whether the scenario asks for a kind that has not occurred. */
bool service_fault_missed(const struct octo_world *world, enum octo_fault fault);
void service_observe(const struct octo_world *world, struct observations *out);
/* check_judged adds to the cases of a check and of its property, whether they held or not. */
void check_judged(struct octo_world *world, enum programs_check check, uint64_t cases);

/* ---- setup.c: the command `setup-once` ------------------------------------------------------- */

bool setup_prepare(struct programs *programs);
/* setup_combination hashes the number of nodes and the values of `vary`. It never returns 0. */
uint64_t setup_combination(const struct octo_world *world);
/* setup_begin makes the images unless they exist, and ends the run if the command fails. setup_load
 * returns false if it has ended the run. setup_save is for the world that makes them. */
void setup_begin(struct octo_world *world);
bool setup_load(struct octo_world *world, octo_node_id id);
void setup_save(struct octo_world *world, octo_node_id id);

/* run_repeat (repeat.c) is the observer's `repeat`. */
void run_repeat(const struct octo_world *original);

/* ---- output.c -------------------------------------------------------------------------------- */

void output_line(struct octo_world *world, uint32_t computer, char *text, size_t size, bool errors);
/* probe_count counts the probe whose name is the first word of `name`. */
void probe_count(struct programs_run *run, const char *name);
/* output_trace writes a line of the trace about a node or a client. */
__attribute__((format(printf, 4, 5))) void output_trace(const struct octo_world *world,
                                                        uint32_t computer, const char *what,
                                                        const char *format, ...);
/* output_keep writes the directories and the core files of programs_inspection, and closes the
 * logs. */
void output_keep(struct octo_world *world);
void inspection_fail(const char *path, int error);

/* ---- assertions.c ---------------------------------------------------------------------------- */

/* assertions_line is the observer's `sdk_line`. assertions_judge is called at the end of a run, and
 * returns false if it has made it undecided. assertions_end frees their memory. */
void assertions_line(struct octo_world *world, uint32_t computer, const char *text, size_t size,
                     bool ended);
bool assertions_judge(struct octo_world *world);
void assertions_end(struct octo_world *world);
/* assertions_printed looks for "octo: violated" and "octo: reached" in a clean line of output. */
void assertions_printed(struct octo_world *world, uint32_t computer, const char *text);

/* ---- operations.c ---------------------------------------------------------------------------- */

/* operations_take returns false if a line is not about an operation. `node` is as in the event. */
bool operations_take(struct octo_world *world, uint32_t computer, octo_node_id node,
                     const char *text);
/* operations_holder_ended notes that the command of a computer has been killed or, if Octo drives
 * it, has exited. Its processes may have released their locks at any time. */
void operations_holder_ended(struct octo_world *world, uint32_t computer);
/* operations_mark adds a word such as ":final" behind the value of an event. */
void operations_mark(struct octo_world *world, uint32_t event, const char *mark);
/* operations_seal is called before the history is read. */
void operations_seal(struct octo_world *world);
/* operations_lane returns the number of a computer's lane in the trace. */
uint32_t operations_lane(uint32_t computer);
/* operations_refuse makes the run undecided, and returns false. */
__attribute__((format(printf, 2, 3))) bool operations_refuse(struct octo_world *world,
                                                             const char *format, ...);
/* operations_offer puts the history into a computer's /tmp, in Jepsen's EDN. */
#define HISTORY_NAME "octo-history.edn"
void operations_offer(struct octo_world *world, uint32_t computer);
/* operations_end writes the history of programs_inspection, and frees it. */
void operations_end(struct octo_world *world);

/* ---- judge.c --------------------------------------------------------------------------------- */

/* operations_judge returns false if it has ended the run. */
bool operations_judge(struct octo_world *world);
/* operations_show_anomaly says whether that would find `consistency` violated now. */
bool operations_show_anomaly(struct octo_world *world);
/* operations_model returns the name of the history's model, or NULL if it is to be detected. */
const char *operations_model(const struct octo_world *world);
/* operations_initial returns the initial value of that model in EDN, or NULL for its default. */
const char *operations_initial(const struct octo_world *world);

#endif

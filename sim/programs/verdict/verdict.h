/* The evidence of a run, and its verdict: operations, promises, assertions and exits. Private to
 * sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_VERDICT_H
#define OCTO_SIM_PROGRAMS_VERDICT_VERDICT_H

#include "sim/history/read.h"
#include "sim/programs/kind.h"
#include "sim/programs/logs/test_lines.h"
#include "sim/programs/verdict/census.h"
#include "sim/programs/verdict/clues.h"
#include "sim/programs/verdict/deliveries.h"
#include "sim/programs/verdict/losses.h"

#define COMPLAINT_BYTES  224u
#define NODE_NAMES_BYTES 160u
#define STACKS_BYTES     4096u

/* A line that a client has printed about an operation. */
struct history_event {
    octo_time_ns time;
    octo_time_ns clock, survived_clock; /* of losses_clock: then, and at losses_unmark or 0 */
    uint64_t event;                     /* of the world */
    uint32_t at;                        /* in the text of the history */
    uint32_t operation;                 /* the number of its invocation among the events */
    uint32_t computer;
    octo_node_id node; /* that a generated operation was sent to; otherwise 0 */
    bool undelivered;  /* It waits for that mark (deliveries.h). */
    enum history_change {
        CHANGE_NONE = 0,
        CHANGE_ACKNOWLEDGED,
        CHANGE_UNKNOWN
    } change;         /* that it ends */
    bool may_be_lost; /* It has that mark (losses.h). */
    bool lacks_reply; /* It is a `fail`, although no reply to the client's request has come. */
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
    size_t event_count;
    struct history_process *processes;
    size_t process_count;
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

/* A failure may be due to one of these defaults. Its report names the key that relaxes it. */
enum demand {
    DEMAND_READY_AGAIN,
    DEMAND_ERREXIT,
    DEMAND_CHECK_ON_COPY,
    DEMAND_STOP,
    DEMAND_END,
    DEMAND_HEALTH,
    DEMAND_MIN_SERVING,
    DEMAND_COUNT,
};

struct judgement {
    struct octo_verdict verdict;
    uint32_t checks;               /* bits of enum programs_check */
    char stall[OCTO_WHY_BYTES];    /* Liveness is violated for this reason, once `check` has run. */
    char withheld[OCTO_WHY_BYTES]; /* The run is undecided for this reason, unless it fails. */
    uint32_t demands;              /* bits of enum demand */
    octo_node_id unstopped;        /* the first node that was killed after its signal, or 0 */
    octo_time_ns unstopped_at;     /* the time of that */
    octo_time_ns final_since;      /* The latest final reads of a workload began then, or 0. */
    octo_time_ns restarted_at;     /* `last-restart` has last taken a node down then, or 0. */
    struct printed_history history;
    enum history_gap gap; /* what the final reads have left out */
    struct deliveries deliveries;
    struct losses losses;
    struct test_reader tests;         /* of `test` or `check` */
    char last_error[COMPLAINT_BYTES]; /* of an operation, as service_complaint returns it */
    octo_time_ns last_error_at;
    /* A keep-alive that the run has waited for fires then, or stalled nodes restart; or 0. */
    octo_time_ns rescued_at;
    struct sdk_state sdk;
    uint64_t missing;                       /* as in struct programs_failure */
    char evidence[PROGRAMS_EVIDENCE_BYTES]; /* lines about the operations that show an anomaly */
    char stacks[STACKS_BYTES];              /* lines about where the programs wait */
    char warned_stacks[STACKS_BYTES];       /* the same for a warning */
    char *kept_stacks[LINUX_COMPUTERS];     /* on the heap, or NULL */
};

/* ---- verdict.c ---- */

/* These two are members of the engine's checks. verdict_adopt ends the run with the verdict of
 * `setup-once`. */
void run_violated(struct octo_world *world, enum octo_property property, const char *why);
void run_undecided(struct octo_world *world, const char *why);
void verdict_adopt(struct octo_world *world, const struct octo_verdict *verdict);
/* run_give_up ends a run in which a computer makes too many calls. The run keeps a failure that it
 * has shown so far, and is otherwise undecided. */
void run_give_up(struct octo_world *world, uint32_t computer, const char *why);
/* check_passed is check_judged for a command that has passed. */
void check_passed(struct octo_world *world, enum programs_check check);
/* stall_note keeps a violation of liveness in `stall`, with its cause or the clients' last error.
 * It returns false if a violation in the history, which says more, has ended the run. */
bool stall_note(struct octo_world *world, const char *why);
/* demand_note says that a failure of the run is, or may be, due to a demand. */
void demand_note(struct octo_world *world, enum demand demand);
/* unstopped_note precedes the kill of a node that has not stopped after its signal, although no
 * fault has hindered it. The run goes on, because a loss that follows says more. unstopped_judge
 * then ends it, and returns false. */
void unstopped_note(struct octo_world *world, octo_node_id id);
bool unstopped_judge(struct octo_world *world);
/* evidence_set replaces the indented lines that follow the verdict in a report. */
__attribute__((format(printf, 2, 3))) void evidence_set(struct octo_world *world,
                                                        const char *format, ...);
__attribute__((format(printf, 2, 3))) void evidence_add(struct octo_world *world,
                                                        const char *format, ...);
/* verdict_withhold lets a run go on, but keeps it from passing. */
__attribute__((format(printf, 2, 3))) void verdict_withhold(struct octo_world *world,
                                                            const char *format, ...);
/* These set `final_since`, `restarted_at` and `rescued_at`. */
void verdict_final_note(struct octo_world *world);
void verdict_restart_note(struct octo_world *world);
void verdict_rescue_note(struct octo_world *world);
/* nodes_name writes and returns the names of a set, as in "n1, n2 and n3". */
const char *nodes_name(const struct octo_world *world, uint32_t nodes, char text[NODE_NAMES_BYTES]);
/* deadlock_clause calls stacks_look, and writes a clause about the computer's
 * deadlock, or "". last_line_clause writes one about its last line, or "". */
const char *deadlock_clause(const struct octo_world *world, uint32_t computer,
                            char text[OCTO_WHY_BYTES]);
const char *last_line_clause(const struct octo_world *world, uint32_t computer,
                             char text[OCTO_WHY_BYTES]);

/* ---- stacks.c: where stuck programs wait. Looking changes no run. ---- */

/* These replace the stacks that explain a violation of liveness or availability: with those of one
 * computer; with those of all that may have caused a stall; with those of all; with those that
 * stacks_keep has read at its first call for a computer; or with none. */
void stacks_look(const struct octo_world *world, uint32_t computer);
void stacks_look_for_stall(const struct octo_world *world);
void stacks_look_at_all(const struct octo_world *world);
void stacks_recall(const struct octo_world *world, uint32_t computer);
void stacks_drop(const struct octo_world *world);
void stacks_keep(const struct octo_world *world, uint32_t computer);
/* stacks_warn warns that a set of nodes hangs, and keeps their stacks for a run that passes. */
void stacks_warn(struct octo_world *world, uint32_t nodes);
/* stacks_exercise is called periodically. For tests, OCTO_STACKS_ALWAYS makes it read all stacks.
 */
void stacks_exercise(const struct octo_world *world);
/* stacks_text returns their lines for the report, or "" if they explain no verdict or warning.
 * stacks_end writes those to the trace, and frees what was kept. */
const char *stacks_text(const struct octo_world *world);
void stacks_end(const struct octo_world *world);

/* ---- tests.c: the tests that `test` or `check` runs ---- */

/* tests_begin follows the start of `test`. tests_line reads a clean line, and returns true if a
 * test begins with it. tests_break is exit_break for the command. tests_none_ran is asked when the
 * command has passed, and returns true if it has made the run undecided. */
void tests_begin(struct octo_world *world);
void tests_raw_line(struct octo_world *world, const char *text); /* before it is cleaned */
bool tests_line(struct octo_world *world, const char *text);
void tests_break(struct octo_world *world, const struct linux_exit *exit, const char *who);
bool tests_none_ran(struct octo_world *world, bool may_skip);
/* check_reach_note warns, when `check` has passed, if only idle nodes have had the faults. */
void check_reach_note(struct octo_world *world);

/* ---- participation.c: which clients and nodes take part -------------------------------------- */

/* An operation of a computer has succeeded at `node`, which is 0 if it is not known. Or it has not,
 * and `error` is one clean line that says why, or "". */
void service_succeeded(struct octo_world *world, uint32_t computer, octo_node_id node);
void service_failed(struct octo_world *world, uint32_t computer, const char *error);
/* service_received follows the arrival of data. service_heard returns the node from which a
 * computer has last got data, or 0 if that was not after the event `since`. */
void service_received(struct octo_world *world, uint32_t computer, uint32_t sender);
octo_node_id service_heard(const struct octo_world *world, uint32_t computer, uint64_t since);
/* These are the observer's `refused`, `unwatched` and `promised_early`. */
void service_refused(struct octo_world *world, const char *what, const char *program);
void service_unwatched(struct octo_world *world, const char *program);
void service_promised_early(struct octo_world *world, const char *path, const char *text,
                            size_t size);
/* service_complaint returns a clause for the end of a reason, "; the last error, of c1 ...", or
 * "". */
const char *service_complaint(const struct octo_world *world, char text[COMPLAINT_BYTES]);
/* service_fault_missed says whether the scenario asks for a kind that has not occurred. */
bool service_fault_missed(const struct octo_world *world, enum octo_fault fault);

/* ---- timers.c: a keep-alive of Linux ends a connection that a middlebox has forgotten ---- */

/* These are asked before a lack of progress is blamed on the programs. They return false unless
 * such a timer is pending on a computer, or with 0 on any. timers_await then moves healed_at to the
 * time at which it fires, or makes the run undecided if that is too late. timers_excuse does the
 * same for any computer, and `failure` says what has happened. */
bool timers_are_pending(const struct octo_world *world);
bool timers_await(struct octo_world *world, uint32_t computer);
bool timers_excuse(struct octo_world *world, const char *failure);

/* ---- exit_report.c --------------------------------------------------------------------------- */

/* exit_break ends the run because `who`, a program or a command, has failed. */
void exit_break(struct octo_world *world, const struct linux_exit *exit,
                enum octo_property property, const char *who);

/* exit_describe writes how such a command has ended, and its error or else its last line. */
void exit_describe(const struct octo_world *world, const struct linux_exit *exit, const char *who,
                   char *text, size_t size);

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
/* operations_take_limited also tells the trace of a short time limit, unless that is 0. */
bool operations_take_limited(struct octo_world *world, uint32_t computer, octo_node_id node,
                             uint32_t timeout_ms, const char *text);
/* operations_holder_ended notes that the command of a computer has been killed or, if Octo drives
 * it, has exited. Its processes may have released their locks at any time. */
void operations_holder_ended(struct octo_world *world, uint32_t computer);
/* operations_mark adds a word such as ":final" behind the value of an event. operations_unmark
 * removes `words`, which are such a mark of that event with its leading space. */
void operations_mark(struct octo_world *world, uint32_t event, const char *mark);
void operations_unmark(struct octo_world *world, uint32_t event, const char *words);
/* operations_gap_set says what the final reads have left out of the history. */
void operations_gap_set(struct octo_world *world, enum history_gap gap);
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
/* operations_end writes the history for --history, and frees it. */
void operations_end(struct octo_world *world);

/* ---- history_check.c ------------------------------------------------------------------------- */

/* operations_judge returns false if it has ended the run. */
bool operations_judge(struct octo_world *world);
/* operations_show_anomaly says whether that would find `consistency` violated now, and
 * operations_lack_order whether it would find `linearizable` violated. */
bool operations_show_anomaly(struct octo_world *world);
bool operations_lack_order(struct octo_world *world);
/* event_at returns the event that has an offset of the history's text. */
const struct history_event *event_at(const struct printed_history *history, uint32_t offset);
/* operations_model returns the name of the history's model, or NULL if it is to be detected. */
const char *operations_model(const struct octo_world *world);
/* operations_initial returns the initial value of that model in EDN, or NULL for its default. */
const char *operations_initial(const struct octo_world *world);
/* check_judged adds to the cases of a check and of its property, whether they held or not. */
void check_judged(struct octo_world *world, enum programs_check check, uint64_t cases);

/* ---- holders.c ------------------------------------------------------------------------------- */

/* These add to the evidence which nodes have a write that a final read lacks, and how old it was
 * at a crash. The read `blocked` of a register has begun after the operation `newer`, or NULL. */
void holders_explain(struct octo_world *world, const struct history *history,
                     const struct octo_ops_finding *finding);
void holders_explain_register(struct octo_world *world, const struct history *history,
                              uint32_t blocked, const struct history_source *newer);

#endif

/* The evidence of a run, and its verdict: operations, promises, assertions and exits. Private to
 * sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_VERDICT_H
#define OCTO_SIM_PROGRAMS_VERDICT_VERDICT_H

#include "sim/programs/linux/linux.h"
#include "sim/programs/verdict/promises.h"
#include "sim/scenario/programs.h"

/* A line that a client has printed about an operation. */
struct history_event {
    octo_time_ns time;
    uint64_t event;     /* of the world */
    uint32_t at;        /* in the text of the history */
    uint32_t operation; /* the number of its invocation among the events */
    uint32_t computer;
    octo_node_id node; /* that a generated operation was sent to; otherwise 0 */
    bool undelivered;  /* It waits for that mark (deliveries.h). */
    bool lacks_reply;  /* It is a `fail`, although no reply to the client's request has come. */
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

/* A crash test whose command `node` may hang after a disk error. */
struct hang {
    enum { HANG_UNSEEN = 0, HANG_AWAITED, HANG_IN_CONTROL, HANG_JUDGED } stage;
    octo_node_id node;
    octo_time_ns since; /* The stage began then, */
    uint64_t changes;   /* when the node's disk had had so many. */
    bool control_passed;
    char why[OCTO_WHY_BYTES];
};

struct judgement {
    struct octo_verdict verdict;
    uint32_t checks;            /* bits of enum programs_check */
    char stall[OCTO_WHY_BYTES]; /* Liveness is violated for this reason, once `check` has run. */
    struct printed_history history;
    struct promises promises;
    struct hang hang;
    struct sdk_state sdk;
    uint64_t missing;                       /* as in struct programs_failure */
    char evidence[PROGRAMS_EVIDENCE_BYTES]; /* lines about the operations that show an anomaly */
};

/* ---- availability.c: the first three are members of the engine's checks ---------------------- */

void programs_survey(struct octo_world *world, struct octo_quorums *quorums);
octo_time_ns programs_answer_bound(const struct octo_world *world);
bool programs_check_waited(struct octo_world *world, octo_time_ns waited);
/* programs_client_printed follows each line about an operation, once the history has it. */
void programs_client_printed(struct octo_world *world, uint32_t computer, bool answered);

/* ---- hangs.c ---- */

/* hangs_look is called periodically in the healing phase, and returns true while the last check of
 * the nodes has to wait. hangs_control_exited follows each exit of the command PROGRAMS_HANGS. */
bool hangs_look(struct octo_world *world);
void hangs_control_exited(struct octo_world *world, const struct linux_exit *exit);

/* ---- timers.c: a keep-alive of Linux ends a connection that a middlebox has forgotten ---- */

/* These are asked before a lack of progress is blamed on the programs. They return false unless
 * such a timer is pending on a computer, or with 0 on any. timers_await then moves healed_at to the
 * time at which it fires, or makes the run undecided if that is too late. timers_excuse always
 * makes it undecided, and `failure` says what has happened. */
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

/* ---- history_check.c ------------------------------------------------------------------------- */

/* operations_judge returns false if it has ended the run. */
bool operations_judge(struct octo_world *world);
/* operations_show_anomaly says whether that would find `consistency` violated now. */
bool operations_show_anomaly(struct octo_world *world);
/* operations_model returns the name of the history's model, or NULL if it is to be detected. */
const char *operations_model(const struct octo_world *world);
/* operations_initial returns the initial value of that model in EDN, or NULL for its default. */
const char *operations_initial(const struct octo_world *world);
/* check_judged adds to the cases of a check and of its property, whether they held or not. */
void check_judged(struct octo_world *world, enum programs_check check, uint64_t cases);

#endif

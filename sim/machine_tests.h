/* This header defines the workload and the checks with which the simulator tests your state
 * machine.
 *
 * struct octo_machine is the code that runs in production. struct octo_machine_tests is used only
 * by the simulator. Register it before calling any other simulator function:
 *
 *     static const struct octo_machine_tests tests = {
 *         .size = sizeof tests,
 *         .client_bytes = sizeof(struct client),
 *         .ask = ask,
 *         .invariant = holds,
 *     };
 *
 *     int main(int argc, char **argv)
 *     {
 *         octo_machine_tests_use(&tests);
 *         return octo_sim_main(argc, argv, &lease);
 *     }
 *
 * Members that are omitted keep their default behavior. All functions must follow the rules of
 * kernel/machine.h: they use no clock, randomness or global variables, because runs would not be
 * reproducible otherwise. examples/lease.c uses most of the members.
 */
#ifndef OCTO_SIM_MACHINE_TESTS_H
#define OCTO_SIM_MACHINE_TESTS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* These are the possible outcomes of a client's previous operation. */
enum octo_asked {
    OCTO_ASKED_NOTHING = 0, /* The client is new, or has restarted after a crash. */
    OCTO_ASKED_ANSWERED,
    /* No reply arrived, so the outcome is indeterminate. The operation may have taken effect, may
     * take effect later, or may never do so. */
    OCTO_ASKED_IN_VAIN,
    OCTO_ASKED_REFUSED, /* The operation has not taken effect and never will. */
};

/* This describes a client that is about to send a request. The pointers are valid only during the
 * call. */
struct octo_client {
    /* The client owns these client_bytes bytes. They are zeroed at the start and after a crash. */
    void *state;
    uint32_t number; /* The range is 0 .. count - 1. */
    uint32_t count;  /* This is the number of clients. */
    /* This is the client's clock, in ns since 1970. The clocks of clients differ. */
    octo_time_ns time;
    enum octo_asked ended; /* `ended`, `command` and `answer` describe the previous operation. */
    const uint8_t *command;
    uint32_t command_size;
    const uint8_t *answer; /* This is the result if `ended` is ANSWERED, and NULL otherwise. */
    uint32_t answer_size;
    const struct octo_workload *workload; /* octo_machine.sample receives the same workload. */
};

/* This describes a command that a replica has just applied. */
struct octo_applied {
    /* This holds the state and the log time after the command. */
    const struct octo_machine_context *context;
    /* This is a copy of the first before_bytes bytes of context->state before the command. */
    const void *before;
    /* This is NULL if the state machine was called because its timer (`due`) expired. */
    const uint8_t *command;
    uint32_t command_size;
    const uint8_t *result;
    uint32_t result_size;
};

#define OCTO_OWN_MARKS_MAX 32u

/* In a quarter of the seeds, clients truncate, alter or extend some of their commands, as faulty
 * real clients do. apply, query and reads must survive them, and all replicas must still agree. */
enum octo_malformed {
    /* The tests never see such a command. The clients send them only near the end of a run, and
     * from the first one on, `invariant`, `reached` and the model are no longer called. */
    OCTO_MALFORMED_UNCHECKED = 0,
    OCTO_MALFORMED_NEVER = 1, /* The state machine trusts its callers, so none is sent. */
    /* The tests accept any bytes as a command. Malformed ones are sent throughout a run, and are
     * checked like all others. */
    OCTO_MALFORMED_CHECKED = 2,
};

struct octo_machine_tests {
    size_t size; /* Set this to the size of the struct. Later versions may add members. */

    /* ask writes the client's next command and replaces octo_machine.sample. `random` is a
     * uniformly distributed word, and octo_mix(random + 1) yields another. The simulator stores the
     * command, so retries and duplicates carry the same bytes. */
    void (*ask)(const struct octo_client *client, uint64_t random, struct octo_buffer *command);
    uint32_t client_bytes;

    /* invariant is called on every replica after every command. It returns NULL if the invariant
     * holds, or a short description of the violation. The description should contain no numbers,
     * because it is used to group similar failures. */
    const char *(*invariant)(const struct octo_applied *applied);
    /* This many bytes of context->state are copied to applied->before. The state must be at least
     * this large. */
    uint32_t before_bytes;

    /* `marks` names the coverage probes: conditions that should occur in some runs. A name consists
     * of lowercase letters, digits and '-'. `reached` returns a bit set in which bit n means that
     * this command hit marks[n]. Reports of multiple runs and of farms show how often each probe
     * was hit, and which were never hit. A scenario can `require` a probe by name. */
    const char *marks[OCTO_OWN_MARKS_MAX];
    uint32_t (*reached)(const struct octo_applied *applied);

    /* The reference model is a state machine that defines the correct results as simply as
     * possible. Its init and apply are called, in commit order, and must give the same results as
     * the state machine under test. The results of query are compared with the model's query, or
     * with its apply if it has no query. If `model` is NULL, the state machine is its own model. */
    const struct octo_machine *model;

    /* text formats a command and its result as one line for traces, failure reports and messages.
     * `result` is NULL if there is no result. The output has no terminating '\0'. */
    void (*text)(const uint8_t *command, uint32_t command_size, const uint8_t *result,
                 uint32_t result_size, struct octo_buffer *out);

    /* The state machine gets at least this much memory unless --machine-memory is given. 0 selects
     * 64 KiB. */
    uint32_t memory_bytes;

    /* part writes the name of the partition of the state that a command accesses, such as "printer"
     * or "account 3". The name has at most 64 bytes. Each partition has its own instance of the
     * model, which sees only the commands for that partition. The model therefore describes a
     * single lock or account, and a verdict names the partition.
     *
     * Partitions must be independent: a bank with transfers between accounts is one partition. If
     * `part` is set and `model` is NULL, the state machine itself is the model, which checks that
     * commands for other partitions change no result. If `part` is NULL, the whole state is one
     * partition.
     */
    void (*part)(const uint8_t *command, uint32_t size, struct octo_buffer *part);

    /* A run fails when apply has been called for `due` this many times in a row on one node without
     * changing the state or moving `due` past log time. Eight times as many calls are allowed if
     * they change the state, as when apply works through a backlog. 0 selects 1000. */
    uint32_t overdue_calls_max;

    /* parse is the inverse of `text` for a command without a result. It writes the command and
     * returns true, or returns false if the '\0'-terminated text is not a command. With it, plans
     * store commands as text alone, so they survive a change of the encoding. Without it, plans
     * store the bytes as well (docs/plans.md). */
    bool (*parse)(const char *text, struct octo_buffer *command);

    /* This is the previous release of the state machine. It must have the same name, a lower
     * version, and snapshots. Most simulated servers then begin with it, and are upgraded one by
     * one under faults. Some are rolled back, if the state machine's version_oldest allows that.
     * Both releases must give the same results, digests and snapshots until the version rises.
     *
     * Clients send the same commands to both, and the model sees the version in its context.
     * `invariant` and `reached` are not called for the previous release, whose state may have
     * another layout. */
    const struct octo_machine *previous;

    /* This selects whether clients send malformed commands. `ask` is told that the outcome of such
     * an operation is indeterminate. */
    enum octo_malformed malformed;

    /* A run fails if a replica has more than four times as much memory allocated as one that is
     * restored from its snapshot, plus this many bytes. 0 selects 8 KiB, and UINT32_MAX disables
     * the check. */
    uint32_t memory_slack_bytes;

    /* Under AddressSanitizer and valgrind, the simulator leaves gaps between the blocks of
     * octo_alloc. Set this if the state machine relies on blocks being adjacent. */
    bool memory_dense;
};

/* octo_machine_tests_use registers the tests for all worlds that are created afterwards. NULL
 * removes them. The struct must stay valid and unchanged while the program runs. */
void octo_machine_tests_use(const struct octo_machine_tests *tests);
/* octo_machine_tests returns the registered tests, or NULL if there are none. */
const struct octo_machine_tests *octo_machine_tests(void);

/* octo_own_mark_text returns the name of coverage probe number `mark` of the registered tests, or
 * NULL if there is no such probe. */
const char *octo_own_mark_text(uint32_t mark);

OCTO_C_END

#endif

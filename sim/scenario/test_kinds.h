/* The kinds of test that a scenario of programs can be, and their properties. Private to sim/.
 *
 * Code asks for the property that it needs, and not for the kind. What a kind does during a run is
 * in sim/programs/kinds/. */
#ifndef OCTO_SIM_SCENARIO_TEST_KINDS_H
#define OCTO_SIM_SCENARIO_TEST_KINDS_H

#include "sim/sim.h"

struct programs;

/* A scenario has the first kind whose key it states. */
enum test_kind_id {
    KIND_NONE = 0, /* The options run no programs. All properties are false. */
    KIND_EXISTING, /* `test`: a command that runs the user's own tests */
    KIND_STORE,    /* `workload: store`: Octo drives the command `node` */
    KIND_WORKLOAD, /* any other `workload`: Octo drives the command `invoke` */
    KIND_CLIENTS,  /* `client`: clients that print their own history */
    KIND_CRASH,    /* `check-node`: nodes that work alone, and are checked at each restart */
    KIND_SERVICES, /* none of these: `check`, health checks and assertions judge the nodes */
    KIND_COUNT,
};

struct test_kind {
    enum test_kind_id id;

    /* Its computers and operations */
    bool has_one_node;
    bool has_clients;          /* Commands on the clients' computers make operations. */
    bool generates_operations; /* Octo chooses the operations, and a plan has a line for each. */
    bool drives_clients;       /* The command `invoke` takes those operations on its input. */
    bool drives_node;          /* The command `node` does. */

    /* Its faults */
    bool needs_disks;   /* Its nodes always have simulated disks. */
    bool tests_storage; /* Its nodes have no peers, so only their disks and their ends matter. */
    bool tears_writes;  /* Its power losses tear writes in seeds without episodes too. */
    bool has_stalls;    /* Its only faults are stalls and pauses, of at most `stall`. */

    /* Its length. With neither of these, faults last for `time`. */
    bool ends_with_operations; /* Faults end with the last operation. */
    bool ends_with_command;    /* The run ends with its one command; `time` is only a limit. */

    /* Its inputs and its output */
    bool runs_in_place; /* It sees the host's root, the user's folder and the named variables. */
    bool reports_tests; /* Its output is that of a test runner, and a report names failed tests. */
};

/* test_kind_of returns the kind of a section, which may be NULL or still be read. options_kind does
 * so for the options of any host. The result is a constant, and never NULL. */
const struct test_kind *test_kind_of(const struct programs *programs);
const struct test_kind *options_kind(const struct octo_sim_options *options);

#endif

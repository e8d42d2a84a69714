/* The life of a node: the state of its computer, that of its command, and the exits that are
 * allowed. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_FAULTS_NODE_H
#define OCTO_SIM_PROGRAMS_FAULTS_NODE_H

#include "sim/programs/linux/linux.h"
#include "sim/scenario/service.h"

enum node_computer {
    COMPUTER_OFF,
    COMPUTER_ON,      /* It keeps its page cache, even while its command is down. */
    COMPUTER_FAILING, /* Its power has failed at a file operation in this instant, or it
                         `is_killed`. */
};

/*     DOWN --> [SETTING_UP | CHECKING] --> [WAITING] --> RUNNING --> [STOPPING] --> DOWN
 *
 * A fault leads from any state to DOWN. */
enum node_state {
    NODE_DOWN,
    NODE_SETTING_UP,
    NODE_CHECKING,
    NODE_WAITING, /* Its dependencies hold its first start back. */
    NODE_RUNNING,
    NODE_STOPPING, /* It has got its stop signal. */
    NODE_FINISHED, /* Its job or its last check has passed, or it has given up on a rotten disk. */
};

/* These say why a command may end. The first that applies is its row in the table of exits.c. */
enum exit_context {
    EXIT_JOB_DONE,  /* or an optional job has failed for good */
    EXIT_ANNOUNCED, /* It has printed a text of `excused-exits`. */
    EXIT_DISK_ERROR,
    EXIT_IN_SETUP,
    EXIT_IN_CLOSE, /* The input of a store has ended. */
    EXIT_IN_SHUTDOWN,
    EXIT_IN_CHECK,
    EXIT_IN_REMOVAL,
    EXIT_ROTTEN_DISK,
    EXIT_RESTART_ALWAYS,
    EXIT_RESTART_ON_FAILURE,
    EXIT_UNASKED,
};

/* How a service has fared since the faults have ended; see flapping.c. */
struct relapses {
    uint32_t unhealthy_count, exit_count;
    uint64_t failures; /* of its latest health checks in a row */
    bool is_unhealthy;
    octo_time_ns failing_since, latest_at, ended_at;
    octo_time_ns steady_ns; /* the longest time that has ended in a relapse */
    char evidence[96];      /* of the latest */
};

struct node {
    enum node_computer computer;
    enum node_state state;
    octo_time_ns down_until;  /* DOWN: faults keep it so until then, */
    octo_time_ns waits_until; /* and its supervisor until then. */
    octo_time_ns stop_by;     /* STOPPING: it is killed then. */
    octo_time_ns down_ns;     /* STOPPING or FAILING: it will be down for this long. */

    bool set_up;        /* Its disk has been through `setup`, or needs none. */
    bool joins;         /* It has got that disk after the start of the run. */
    bool is_killed;     /* at a file operation */
    bool signal_is_due; /* A file operation has brought SIGTERM in this instant. */
    bool moves;         /* It gets another address at its next start. */
    bool upgraded;      /* OCTO_RELEASE is 2. */

    /* Its command has printed a text of `excused-exits`, or a panic, then. 0: it has not. */
    octo_time_ns announced_at, panicked_at;
    enum exit_context excuse; /* of its latest exit */
    octo_time_ns exited_at;   /* the time of that */
    octo_time_ns back_off_ns; /* Its supervisor has last waited this long. */
    uint32_t restarts;        /* by `on-failure`, since anything else has taken it down */

    bool reached[SERVICE_CONDITIONS]; /* Each stays true for the rest of the run. */
    bool health_runs;
    octo_time_ns health_took;   /* from its start until it was first healthy */
    octo_time_ns health_passed; /* Its latest check began then, and has passed. 0: that failed. */
    uint32_t health_failures;   /* since the start period of its present command */
    octo_time_ns health_since;  /* Its latest health check has begun or ended then. */
    char health_line[160];      /* what that has last printed, or how it has ended */
    struct relapses relapses;
};

/* ---- node.c ---------------------------------------------------------------------------------- */

/* These two are members of the engine. node_stop also cuts the power of a node that is down. */
void node_start(struct octo_world *world, octo_node_id id);
void node_stop(struct octo_world *world, octo_node_id id, bool power_loss);
/* node_keep_down adds a downtime to a node that is down. node_start_if_due starts it unless a
 * fault, a step or its supervisor holds it back, or it is a spare. */
void node_keep_down(struct octo_world *world, octo_node_id id, octo_time_ns down);
void node_start_if_due(struct octo_world *world, octo_node_id id);
/* The first two are called in a file operation, and node_power_cut handles their ITEM_POWER. */
void node_io_fault(struct octo_world *world, octo_node_id id, uint32_t fault);
void node_power_fails(struct octo_world *world, octo_node_id id, octo_time_ns down);
void node_power_cut(struct octo_world *world, octo_node_id id);
/* node_terminate begins an orderly stop. node_stopped takes a node that is up down now. */
void node_terminate(struct octo_world *world, octo_node_id id, octo_time_ns down);
void node_stopped(struct octo_world *world, octo_node_id id, octo_time_ns down, const char *how);
/* node_proceed starts the command of a node that is WAITING, if it may start now. */
void node_proceed(struct octo_world *world, octo_node_id id);
/* node_unplug cuts the power of a node for an instant, as the last test of a run. The scenario
 * must allow `power-loss` or `crash-at-io`. */
void node_unplug(struct octo_world *world, octo_node_id id);

/* node_check_last ends a node that works alone, for its last `check-node`. */
void node_check_last(struct octo_world *world, octo_node_id id);
/* node_finish ends the processes of a node for good, because its command has passed. */
void node_finish(struct octo_world *world, octo_node_id id);
/* node_command_ended follows node_exited in an item. */
void node_command_ended(struct octo_world *world, octo_node_id id);

/* node_works says whether `node` runs there, and is neither paused nor asked to stop.
 * node_can_terminate says whether SIGTERM would reach a command other than `setup` now.
 * node_is_restarting says whether it has yet to run for `settle` after a supervisor's restart. */
bool node_works(const struct octo_world *world, octo_node_id id);
bool node_can_terminate(const struct octo_world *world, octo_node_id id);
bool node_is_restarting(const struct octo_world *world, octo_node_id id);

/* nodes_look is called periodically. nodes_check asserts that the states agree with the world. */
void nodes_look(struct octo_world *world);
void nodes_check(const struct octo_world *world);

/* ---- exits.c --------------------------------------------------------------------------------- */

/* exits_listen reads a line of a node. node_exited judges the end of one of its processes, and
 * returns whether the command has thereby ended in a way that is allowed. */
void exits_listen(struct octo_world *world, octo_node_id id, const char *line);
bool node_exited(struct octo_world *world, const struct linux_exit *exit);

#endif

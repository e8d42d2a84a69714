/* The state that all parts of a world of programs share. Private to sim/programs/.
 *
 *     phases/ --> kinds/ --> clients/ --> faults/ --> verdict/ --> this file and kind.h
 *
 * A folder may call those to its right, and read their state. Only the folder itself changes that
 * state. Calls to the left are the hooks of kind.h, and the three events at the end of this file.
 * tools/lint/headers.py enforces this. */
#ifndef OCTO_SIM_PROGRAMS_STATE_H
#define OCTO_SIM_PROGRAMS_STATE_H

#include "sim/faults/exempt.h"
#include "sim/programs/linux/linux.h"
#include "sim/programs/logs/fatal_line.h"
#include "sim/programs/logs/sanitizers.h"
#include "sim/programs/logs/uncaught.h"
#include "sim/programs/logs/wrappers.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/test_kinds.h"

static_assert(PROGRAMS_CLIENTS_MAX <= LINUX_CLIENTS_MAX, "every client has a computer");

#define LAST_LINE_BYTES 280u
#define FIRST_CLIENT    (LINUX_CLIENT + 1) /* This is its computer. */
#define FIRST_ACTION    (LINUX_ACTION + 1)

enum phase {
    PHASE_SETUP,    /* Nodes run `setup`. No fault is injected, and no client runs. */
    PHASE_STARTING, /* The run waits until the cluster serves; see serving_awaited. */
    PHASE_WORK,     /* Clients work, through the faults and then until the cluster has recovered. */
    PHASE_READY, /* `ready` has to pass again. Without a workload, this follows PHASE_STOPPING. */
    PHASE_FINAL, /* The clients of a workload show that it has recovered. */
    PHASE_STOPPING, /* Clients have been asked to end. */
    PHASE_HEALTH,   /* The services have to be healthy again; see supervisor.h. */
    PHASE_CHECK,
    PHASE_WATCH, /* The services show whether they have settled; see faults/flapping.c. */
    PHASE_DONE,
};

enum programs_item {
    ITEM_LOOK = OCTO_ITEM_ENGINE + LINUX_ITEMS,
    ITEM_ENDED,
    ITEM_POWER,
    ITEM_CLIENT,
    ITEM_START_ENDS,
    ITEM_CLIENT_FAULT,
    ITEM_TEST_PAUSE,
};

/* What the engine knows of one computer. */
struct computer_state {
    enum programs_text command; /* It runs this one, or has run it last. */
    octo_time_ns started;       /* That began then. */
    uint32_t incarnation;       /* This counts the commands that it has started. */
    char last_line[LAST_LINE_BYTES];
    octo_time_ns last_line_at;
    struct wrappers wrappers;
    struct fatal_line fatal;
    struct uncaught uncaught; /* of a node, until a stall is found */
    struct sanitizer_report sanitizer;
    bool operates;              /* It is a client that has been started to make operations. */
    bool served;                /* It has made or answered an operation that succeeded. */
    bool connected;             /* It has exchanged data with another computer. */
    octo_node_id heard;         /* The latest data from a node came from this one, */
    uint64_t heard_event;       /* at this event. */
    uint32_t senders;           /* Its present command has got data from these nodes. */
    bool changes_node;          /* A process of `invoke` has got data from several. */
    bool is_lost;               /* Its adapter has exited or been killed in its latest operation. */
    octo_time_ns power_lost_at; /* most recently; 0: never */
    octo_time_ns leaves_until;  /* An action takes it out of service. 0: none has tried. */
    bool is_joining;            /* An action has started it as a spare, and has not succeeded. */
    FILE *log;                  /* for --keep */
};

struct programs_run {
    const struct programs *programs;
    const struct test_kind *kind;
    const struct kind_hooks *hooks;
    struct linux_model *model; /* NULL: it has been destroyed, or could not be made */
    struct computer_state computers[LINUX_COMPUTERS];
    struct block_pool pool;         /* for the disks */
    const char *file_system;        /* the name of their profile, or "none" */
    char shown[INPUTS_SHOWN_BYTES]; /* as in struct linux_settings */

    uint32_t client_count; /* of the clients' computers */
    uint64_t start_stops;  /* A process of `invoke` has needed so many for its first answer. */

    enum phase phase;
    octo_time_ns phase_since;
    octo_time_ns time_ns; /* This is `time`, or more: see strategy_draw. */

    /* output.c */
    octo_node_id leader;
    uint32_t leader_incarnation; /* in which it has said so */
    uint64_t output_bytes;
    uint64_t probes[OCTO_OWN_MARKS_MAX]; /* those that the scenario requires */
    struct observations reached;         /* what is noted while it runs */

    struct judgement *judgement; /* verdict/ */
    struct census *census;
    struct clues *clues;
    struct cluster_run *cluster; /* faults/ */
    struct node *nodes;
    struct policies *policies;
    struct avoid_run *avoid;     /* NULL on the calm base */
    struct client_side *clients; /* clients/ */
    void *kind_state;            /* kinds/ */
    struct phases *phases;       /* phases/ */
};

static inline struct programs_run *run_of(const struct octo_world *world)
{
    return world->engine_state;
}

static inline const struct test_kind *kind_of_run(const struct octo_world *world)
{
    return run_of(world)->kind;
}

static inline const struct service *service_of(const struct octo_world *world, octo_node_id id)
{
    return programs_service(run_of(world)->programs, id);
}

static inline uint64_t programs_value(const struct octo_world *world, enum programs_value value)
{
    return world->options.tuning.engine_values[value];
}

/* A plan on the calm base and the reference run do not, so they lack no kind of fault. */
static inline bool world_draws_faults(const struct octo_world *world)
{
    return !plan_calm(world) && !world->draws_no_fault;
}

static inline bool liveness_is_on(const struct octo_world *world)
{
    return (world->options.tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) == 0;
}

static inline bool ready_again_is_due(const struct octo_world *world)
{
    return run_of(world)->programs->ready_again && liveness_is_on(world);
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

/* A reserve client is one of those that programs_client_count adds. They count from 0. */
static inline bool client_is_reserve(const struct octo_world *world, uint32_t client)
{
    return client >= programs_value(world, PROGRAMS_CLIENTS);
}

/* Says whether a command gets operations on its input. */
static inline bool command_answers(const struct octo_world *world, enum programs_text command)
{
    return command == (kind_of_run(world)->drives_node ? PROGRAMS_NODE : PROGRAMS_INVOKE);
}

/* ---- state.c ---- */

/* Sockets and the keys of decisions name a computer by its actor. */
uint8_t network_actor(uint32_t computer);
uint32_t network_computer(uint8_t actor);
/* has_had_faults ignores the offsets and drifts of clocks, which differ from the start of a run. */
bool has_had_faults(const struct octo_world *world);
/* computer_name is linux_name for a node or a client, but needs no model. */
const char *computer_name(const struct programs_run *run, uint32_t computer,
                          char name[SERVICE_HOST_BYTES]);
/* probe_count counts the probe whose name is the first word of `name`. */
void probe_count(struct programs_run *run, const char *name);
/* output_trace writes a line of the trace about a node or a client. */
__attribute__((format(printf, 4, 5))) void output_trace(const struct octo_world *world,
                                                        uint32_t computer, const char *what,
                                                        const char *format, ...);
/* inspection_fail notes that a diagnostic file cannot be written, unless `error` is 0. */
void inspection_fail(const struct octo_world *world, const char *path, int error);

/* ---- Events, which any folder may announce ---- */

/* event_tell (faults/events.c) passes an event to its listeners, and ignores computers that are no
 * nodes. It may be called during a system call. */
void event_tell(struct octo_world *world, const struct node_event *event);
/* work_begin_maybe (phases/phases.c) ends PHASE_SETUP if all nodes are set up. serving_begin
 * (phases/serving.c) ends PHASE_STARTING, because the cluster serves. */
void work_begin_maybe(struct octo_world *world);
void serving_begin(struct octo_world *world);

#endif

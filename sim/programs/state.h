/* The state of a world that runs programs. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_STATE_H
#define OCTO_SIM_PROGRAMS_STATE_H

#include "sim/faults/exempt.h"
#include "sim/programs/clients/clients.h"
#include "sim/programs/clients/existing_test.h"
#include "sim/programs/faults/node.h"
#include "sim/programs/faults/policies.h"
#include "sim/programs/linux/linux.h"
#include "sim/programs/logs/fatal_line.h"
#include "sim/programs/logs/sanitizers.h"
#include "sim/programs/phases/phases.h"
#include "sim/programs/phases/trial.h"
#include "sim/programs/verdict/clues.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/scenario/programs.h"

_Static_assert(PROGRAMS_CLIENTS_MAX <= LINUX_CLIENTS_MAX, "every client has a computer");

#define LAST_LINE_BYTES 280u
#define FIRST_CLIENT    (LINUX_CLIENT + 1) /* This is its computer. */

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
    struct fatal_line fatal;
    struct sanitizer_report sanitizer;
    bool operates;        /* It is a client that has been started to make operations. */
    bool served;          /* It has made or answered an operation that succeeded. */
    bool connected;       /* It has exchanged data with another computer. */
    octo_node_id heard;   /* The latest data from a node came from this one, */
    uint64_t heard_event; /* at this event. */
    uint32_t senders;     /* Its present command has got data from these nodes. */
    bool changes_node;    /* A process of `invoke` has got data from several. */
    FILE *log;            /* for programs_inspection.wanted.keep */
};

struct programs_run {
    const struct programs *programs;
    struct linux_model *model; /* NULL: it has been destroyed, or could not be made */
    struct computer_state computers[LINUX_COMPUTERS];
    struct block_pool pool;         /* for the disks */
    const char *file_system;        /* the name of their profile, or "none" */
    char shown[INPUTS_SHOWN_BYTES]; /* as in struct linux_settings */

    struct phases phases;
    struct client_side clients;
    struct existing_test test;
    struct judgement judgement;
    struct clues clues;
    struct trial trial;

    /* output.c */
    octo_node_id leader;
    uint32_t leader_incarnation; /* in which it has said so */
    uint64_t output_bytes;
    uint64_t probes[OCTO_OWN_MARKS_MAX]; /* those that the scenario requires */
    struct observations reached;         /* what is noted while it runs */

    /* faults/ */
    struct cluster_run cluster;
    struct node nodes[OCTO_SIM_NODES_MAX + 1];
    struct link_faults links[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    struct step_run steps[OCTO_SIM_STEPS_MAX];
    struct policies policies;
    struct avoid_run *avoid;        /* NULL: no known defect is avoided */
    octo_time_ns wakes[SLOT_COUNT]; /* Items are queued for the intents of these times. */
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

static inline bool has_workload(const struct octo_world *world)
{
    return run_of(world)->programs->workload != GENERATED_NONE;
}

static inline bool drives_store(const struct octo_world *world)
{
    return run_of(world)->programs->workload == GENERATED_STORE;
}

/* The operations of the workload go to the command `invoke`. */
static inline bool generates(const struct octo_world *world)
{
    return has_workload(world) && !drives_store(world);
}

/* Programs may have backed off for as long as an outage has lasted. */
static inline octo_time_ns recovery_time(const struct octo_world *world)
{
    return programs_value(world, PROGRAMS_RECOVERY) + run_of(world)->phases.outage_ns;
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

/* The nodes need no other computer, so only their disks and their ends matter. */
static inline bool tests_storage(const struct octo_world *world)
{
    return drives_store(world) ||
           (has(world, PROGRAMS_CHECK_NODE) && !programs_have_clients(run_of(world)->programs));
}

/* A sector of the node's disk has rotted or become unreadable. */
static inline bool is_rotten(const struct octo_world *world, octo_node_id id)
{
    return harmed(world, 1u << id, HARM_DAMAGE, 0);
}

static inline void phase_begin(struct octo_world *world, enum phase phase)
{
    run_of(world)->phases.current = phase;
    run_of(world)->phases.since = world->now;
}

/* programs_configure is `configure` of the engine (swarm.c). It calls programs_draw, which fills a
 * zeroed world->swarm, and runs again at the end of a shared start. */
bool programs_configure(struct octo_world *world);
void programs_draw(struct octo_world *world);

extern const struct world_copier programs_copier; /* copier.c */

/* run_repeat (repeat.c) is the observer's `repeat`. */
void run_repeat(const struct octo_world *original);

/* ---- output.c -------------------------------------------------------------------------------- */

void output_line(struct octo_world *world, uint32_t computer, char *text, size_t size, bool errors);
/* computer_name is linux_name for a node or a client, but needs no model. */
const char *computer_name(const struct programs_run *run, uint32_t computer,
                          char name[SERVICE_HOST_BYTES]);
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

#endif

/* What a kind of test does in a run. Each file or folder of kinds/ fills one such table, and
 * sim/scenario/test_kinds.h has its properties. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_KIND_H
#define OCTO_SIM_PROGRAMS_KIND_H

#include "sim/programs/state.h"

/* What a kind expects of the command `node` at present. A zeroed one describes a server. */
struct node_status {
    const char *name;      /* in the report of its exit; NULL: the usual one */
    bool works_alone;      /* It may end when its work is done, and `check-node` judges it. */
    bool opens, closes;    /* It has not answered since its start; its input has ended. */
    bool has_to_go_on;     /* No disk error excuses its exit. */
    bool stops_anyhow;     /* SIGTERM may come at a file operation. */
    bool is_spared;        /* It gets no drawn fault, also none at a file operation. */
    const char *obstacle;  /* why a policy must not hit it, or NULL */
    uint64_t faults_limit; /* of each sort at file operations, so far; 0: none */
};

/* Only `look` is required. Clients count from 0. */
struct kind_hooks {
    size_t bytes; /* of `kind_state`, which begins zeroed */

    /* The run */
    void (*draw)(struct octo_world *world); /* It adapts the swarm configuration. */
    void (*create)(struct octo_world *world);
    void (*destroy)(struct octo_world *world);
    /* A shared start has ended, and the run's own seed has added so much time. */
    void (*redraw)(struct octo_world *world, octo_time_ns added_ns);
    void (*look)(struct octo_world *world); /* periodically, in PHASE_WORK and PHASE_FINAL */
    void (*item)(struct octo_world *world, const struct octo_item *item);
    /* The run is given up. This reports a failure that would have waited for its end. */
    void (*given_up)(struct octo_world *world);

    /* Its nodes */
    void (*launch)(struct octo_world *world); /* It starts a node that has no `node`. */
    void (*node_boots)(struct octo_world *world, octo_node_id id);
    void (*node_started)(struct octo_world *world); /* the command `node` */
    void (*node_ended)(struct octo_world *world);
    struct node_status (*status)(const struct octo_world *world, octo_node_id id);

    /* Its operations */
    void (*clients_start)(struct octo_world *world);
    void (*wake)(struct octo_world *world);  /* Idle clients may have something to do. */
    void (*moved)(struct octo_world *world); /* The times of a plan's lines have changed. */
    void (*aim)(struct octo_world *world);   /* An episode wants operations. */
    void (*client_kill)(struct octo_world *world,
                        uint32_t client); /* NULL: its command is killed */
    void (*client_pause)(struct octo_world *world, uint32_t client, octo_time_ns from,
                         octo_time_ns until);
    bool (*client_rests)(const struct octo_world *world,
                         uint32_t client);                      /* It awaits no answer. */
    octo_time_ns (*idle_since)(const struct octo_world *world); /* all clients; or OCTO_NEVER */

    /* What programs do, possibly during a system call. True: the kind has dealt with it. */
    void (*line)(struct octo_world *world, uint32_t computer, const char *text);
    void (*line_unfinished)(struct octo_world *world, uint32_t computer);
    bool (*answer)(struct octo_world *world, uint32_t computer, const char *text, size_t size);
    bool (*exited)(struct octo_world *world, const struct linux_exit *exit);

    /* Its report: indented lines about a failure, in place of start_explain; and the warnings of a
     * run that has come to its end. The world may have been destroyed. */
    void (*explain)(const struct octo_world *world, FILE *out);
    void (*observe)(const struct octo_world *world, struct observations *out);
};

extern const struct kind_hooks existing_test_hooks, store_hooks, workload_hooks, own_clients_hooks,
    crash_test_hooks, services_hooks;

/* These call a hook with the world and its other arguments. Without the hook, KIND_ASK is 0. */
#define KIND_HOOK(hook, world, ...) (run_of(world)->hooks->hook)
#define KIND_OR(otherwise, hook, ...)                                                       \
    (KIND_HOOK(hook, __VA_ARGS__, 0) != NULL ? KIND_HOOK(hook, __VA_ARGS__, 0)(__VA_ARGS__) \
                                             : (otherwise))
#define KIND_CALL(hook, ...) KIND_OR((void)0, hook, __VA_ARGS__)
#define KIND_ASK(hook, ...)  KIND_OR(0, hook, __VA_ARGS__)

static inline struct node_status node_status(const struct octo_world *world, octo_node_id id)
{
    return KIND_OR((struct node_status){.name = NULL}, status, world, id);
}

#endif

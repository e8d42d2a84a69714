/* The section `programs` of a scenario (docs/scenarios.md), and what the rest of the simulator
 * knows of the engine that runs it. Private to sim/ and to the minimizer.
 *
 * That engine is sim/programs/. Only Octo's own programs link and register it, so that a user's
 * simulator gets neither its code nor its symbols. */
#ifndef OCTO_SIM_SCENARIO_PROGRAMS_H
#define OCTO_SIM_SCENARIO_PROGRAMS_H

#include "sim/base/fault_sets.h"
#include "sim/base/fault_kinds.h"
#include "sim/scenario/settings.h"
#include "sim/scenario.h"
#include "sim/scenario/bundles.h"
#include "sim/scenario/service.h"
#include "sim/scenario/table.h"
#include "sim/scenario/test.h"
#include "sim/scenario/test_kinds.h"
#include "sim/scenario/trigger.h"
#include "sim/scenario/environment.h"
#include "sim/scenario/vary.h"
#include "sim/plan/operation.h"
#include "sim/results/input_log.h"
#include "sim/results/observations.h"
#include "sim/results/tests.h"

#include <stdio.h>

#define PROGRAMS_PATTERN_BYTES 160u
#define PROGRAMS_CLIENTS_MAX   64u

/* These tell Antithesis's SDKs where to write. */
#define PROGRAMS_SDK_FILE_VARIABLE   "ANTITHESIS_SDK_LOCAL_OUTPUT"
#define PROGRAMS_SDK_FOLDER_VARIABLE "ANTITHESIS_OUTPUT_DIR"
/* As the value of `ready`, this waits for their signal of that name. */
#define PROGRAMS_SDK_SETUP           "antithesis_setup"

/* Seeds 1 to 16 form start group 0, and so on. The seeds of a group share their start. Seed 0 has
 * that of group 0. */
#define PROGRAMS_GROUP_SEEDS 16u
static inline uint64_t programs_start_group(uint64_t seed)
{
    return (seed - (seed != 0)) / PROGRAMS_GROUP_SEEDS;
}

/* These are the keys whose texts are kept. programs_text_key returns the name of one. */
enum programs_text {
#define KEY(...)
#define SWITCH(...)
#define TEXT(id, ...) PROGRAMS_##id,
#include "sim/scenario/keys.def"
    PROGRAMS_TEXT_COUNT,
};
const char *programs_text_key(enum programs_text text);

/* These are the indexes of tuning.engine_values. */
enum programs_value {
    PROGRAMS_CLIENTS,
    PROGRAMS_TIME,
    PROGRAMS_RECOVERY,
    PROGRAMS_AVAILABILITY, /* 0 if the scenario makes no such claim */
    PROGRAMS_TIMEOUT,
    PROGRAMS_SETTLE,
    PROGRAMS_START, /* an enum programs_start */
    PROGRAMS_VARY,  /* This and the next have a byte for each variable; see vary_pin. */
    PROGRAMS_VARY_LAST,
    PROGRAMS_RULES, /* a plan's header `rules`, less 1 */
    PROGRAMS_STALL, /* the longest that a seed draws for `test`, whose limit is PROGRAMS_TIME */
    /* These describe a run, and affect none; see sim/run/failed_tests.h. */
    PROGRAMS_TRACE_HASH,     /* a plan's header `trace-hash`, or 0 */
    PROGRAMS_NAMED_BY_KNOWN, /* 1 if the failure would have another signature without --known */
};

/* A plan's header `rules` says which release's language it is written in (docs/plans.md). Every
 * plan runs in the same simulator. To change what a stored plan would mean, raise this number, and
 * migrate older plans when they are read. */
enum { PROGRAMS_NEWEST_RULES = 7 };

/* programs_rules returns 1 for a plan without the header. */
static inline uint64_t programs_rules(const struct octo_sim_options *options)
{
    return options->tuning.engine_values[PROGRAMS_RULES] + 1;
}

/* A plan without the header `start` has the first of these. */
enum programs_start {
    PROGRAMS_START_OWN,    /* The run's seed decides from time 0, also about early faults. */
    PROGRAMS_START_SHARED, /* Its start is that of its group, and has no random faults. */
    PROGRAMS_START_FAULTY, /* Its seed decides, and faults may come before the cluster serves. */
};

/* programs_start_choose sets PROGRAMS_START for options->seed. programs_start_seed returns the seed
 * that decides the start. All three accept the options of any host. */
void programs_start_choose(struct octo_sim_options *options);
bool programs_start_is_shared(const struct octo_sim_options *options);
uint64_t programs_start_seed(const struct octo_sim_options *options);

/* programs_aim says whether seeds aim faults. programs_profile returns the profile of the file
 * system, or OCTO_FS_ANY if the run draws it. */
bool programs_aim(const struct octo_sim_options *options);
enum octo_fs_profile programs_profile(const struct octo_sim_options *options);
/* programs_have_episodes says whether some seeds may have episodes, and programs_vary_conditions
 * whether those also draw their conditions. programs_client_count returns the number of clients'
 * computers. Those beyond PROGRAMS_CLIENTS are reserve clients: they get only the operations of
 * episodes and of plans, and have no process until then. */
bool programs_have_episodes(const struct octo_sim_options *options);
bool programs_vary_conditions(const struct octo_sim_options *options);
uint32_t programs_client_count(const struct octo_sim_options *options);

/* ---- Roles and actions (docs/programs/clusters.md). A set of nodes has bit n for node n. ---- */

#define PROGRAMS_NAME_BYTES  32u /* of a role or an action */
#define PROGRAMS_ACTIONS_MAX 16u
#define PROGRAMS_UNSTATED    UINT32_MAX

/* These count nodes of one role. A budget may be PROGRAMS_UNSTATED. */
struct programs_counts {
    uint32_t spares, erase_budget, stop_budget;
};

struct programs_role {
    char name[PROGRAMS_NAME_BYTES];
    uint32_t line, count, nodes;
    struct programs_counts counts;
    bool spared, serves;
    char *texts[PROGRAMS_TEXT_COUNT]; /* NULL: that of the section `programs` applies */
    struct service service;
};

/* These are the computers that a step or a target names. Client c is bit c - 1. */
struct programs_computers {
    uint32_t nodes;
    uint64_t clients;
};

/* This says how seeds draw something that only programs have. */
struct programs_request {
    uint8_t kind; /* enum octo_sim_kind, from the section `faults` */
    bool survived;
    bool is_claimed; /* The scenario's own `survives` has it, and not only the default. */
    uint32_t ppm;    /* for each window; 0: the seed selects it */
};

/* A scenario can request these kinds of sim/base/fault_kinds.def. Trace hashes have the numbers. */
/* clang-format off */
#define PROGRAMS_FAULTS(F) \
    F(CLIENT_CRASH) F(CLIENT_PAUSE) F(CLIENT_PARTITION) F(UPGRADE) F(ROLLBACK) F(CONNECTION_LOST) \
    F(CONNECTION_CUT) F(LINK_SLOW) F(ADDRESS_CHANGE) F(CLOCK_STEP)
/* clang-format on */
enum programs_fault {
#define PROGRAMS_FAULT_ENUM(name) PROGRAMS_##name,
    PROGRAMS_FAULTS(PROGRAMS_FAULT_ENUM)
#undef PROGRAMS_FAULT_ENUM
        PROGRAMS_FAULT_COUNT,
    /* Steps and timed lines have this fault of the network too. The world's kind requests it. */
    PROGRAMS_CONNECTION_RESET,
};

#define PROGRAMS_FIRST_NETWORK_FAULT PROGRAMS_CONNECTION_LOST
#define PROGRAMS_LAST_NETWORK_FAULT  PROGRAMS_ADDRESS_CHANGE

/* An action may do one of these with its target. */
enum action_effect {
    ACTION_PLAIN = 0,
    ACTION_RUNS_THERE,
    ACTION_STARTS_BEFORE,
    ACTION_STARTS_AFTER,
    ACTION_STOPS_AFTER,
    ACTION_CHECKS, /* It is the command `check`, for `check-episodes`, and ignores its target. */
};

struct programs_action {
    char name[PROGRAMS_NAME_BYTES];
    char *command;
    uint32_t targets;
    uint32_t aim; /* 0, OCTO_SIM_LEADER or OCTO_SIM_FOLLOWER */
    enum action_effect effect;
    octo_time_ns timeout_ns;
    struct programs_request request;
};

/* What a struct octo_sim_step cannot hold. */
struct programs_step {
    uint64_t clients, from_clients;
    uint32_t action; /* its number; for OCTO_SIM_NETWORK, an enum programs_fault */
    uint8_t peer;    /* of such a fault, as `to=` of its line; 0: any computer */
    char files[PROGRAMS_PATTERN_BYTES]; /* the pattern of `corrupt` or `truncate` */
    bool truncates;
    uint64_t size;          /* that is left; UINT64_MAX: the seed chooses */
    struct trigger trigger; /* With one, the times of the step count from when it is due. */
    char name[OBSERVATION_NAME_BYTES]; /* of the trigger, in reports */
};

struct programs_cluster {
    uint32_t role_count, action_count;
    struct programs_role roles[OCTO_SIM_NODES_MAX];
    struct programs_counts counts; /* of the section `programs` */
    struct programs_action actions[PROGRAMS_ACTIONS_MAX];
    struct programs_request faults[PROGRAMS_FAULT_COUNT];
    struct programs_computers targets[TARGET_FAMILIES]; /* empty: the target is no list */
    uint32_t faulted;                                   /* `fault-target`; 0: all nodes */
    struct programs_step steps[OCTO_SIM_STEPS_MAX];
    uint32_t awaited; /* the kinds of their triggers, as bits of enum event_kind */
};

/* This is what sim/plan/folder.c knows of a plan. Each text may be NULL. */
struct programs_place {
    char *plan, *recorded; /* the folder that it is in; its header `folder` */
    char *note;
    bool embedded; /* It has the text of its scenario. */
    bool portable; /* It has the header `project`. */
};

/* What this process has found out about a scenario's programs. It changes no run. */
struct programs_cache {
    char *inputs;        /* the paths that its runs have depended on, one per line, or NULL */
    char *project;       /* See programs_project. */
    struct masks *masks; /* See masks.h; or NULL. */
    int images;          /* an in-memory file for the output of `setup-once` */
    uint64_t region;     /* of `images`, for the world of this process */
};

enum client_recovery { CLIENTS_ARE_REPLACED = 0, CLIENTS_RECOVER, CLIENTS_ARE_SUPERVISED };

/* This is a part of an entry of table.h. A plan that is read gets one of its own. */
struct programs {
    char *texts[PROGRAMS_TEXT_COUNT]; /* NULL: not given */
#define KEY(...)
#define SWITCH(member, ...) bool member;
#define TEXT(...)
#include "sim/scenario/keys.def"
    enum scenario_use use;
    bool sealed; /* It has been read, and is constant. */
    struct programs_cache *cache;
    char *folder;  /* of the scenario, absolute; NULL: it was not found */
    char *changes; /* how the host differs from the plan's, one difference per line, or NULL */
    struct programs_place place;
    struct bundle *bundle; /* All inputs come from it. NULL: they come from the host. */
    char *bundle_path;     /* absolute, or NULL */
    bool owns_bundle;      /* A plan may name a scenario twice, and the first has taken both. */
    bool packed;           /* The plan is the bundle's own. */
    bool survives[OCTO_FAULT_COUNT]; /* Seeds may draw these disk errors and permanent faults. */
    bool excuses_sigsegv, excuses_sigfpe; /* after a disk error */
    bool makes_images;                    /* This process runs that command, as `setup`. */
    enum generated_kind workload;
    uint32_t functions;   /* that are generated, as bits of enum generated_function */
    bool compares;        /* `functions` also has `local`. */
    uint32_t odd_inputs;  /* of a store, as bits of enum odd_input */
    uint64_t min_serving; /* 0: not given */
    uint64_t concurrency; /* 0: not given, so operations have no `id` */
    bool preempts, aims, power_losses, hangs_fail, has_long_outages; /* from their keys */
    bool time_is_stated, recovery_is_stated, clients_are_stated, last_restart_is_stated;
    enum client_recovery client_recovery;
    octo_time_ns load_gap_ns;    /* between operations, on average; 0: `load` is not given */
    octo_time_ns long_outage_ns; /* the most that one adds; 0: the search decides */
    octo_time_ns may_lose_ns;    /* 0 also if `may-lose` is not given; see its text */
    bool is_trial;               /* The run is that of --try. */
    uint32_t rot_kinds;          /* bits of enum rot_how; 0: the usual ones */
    char **images_paths;         /* This is `images`, as a list of service.h. */
    char *ignored; /* the keys of the compose file that have no effect, as a sentence, or NULL */
    char *contradictions;             /* between its keys, one sentence per line, or NULL */
    const struct avoidances *avoided; /* by its seeds; see sim/plan/avoidance.h; may be NULL */
    struct vary vary;
    struct environment environment; /* of --env and of a plan */
    struct programs_test test;
    struct programs_cluster cluster;
};

/* programs_project (test.c) returns the top of the project that an existing test runs in, or NULL.
 * programs_project_has says whether an input is a part of it that the user edits or builds. */
const char *programs_project(const struct programs *programs);
bool programs_project_has(const struct programs *programs, const char *path);

/* test_variables_named (test.c) returns the names in `test-environment` that have no value there,
 * or those of them that this process lacks, with spaces between them. The caller frees that. */
char *test_variables_named(const struct programs *programs, bool only_unset);

/* If this is false, only health checks and assertions judge a run. */
static inline bool programs_check_data(const struct programs *programs)
{
    return test_kind_of(programs)->id != KIND_SERVICES || programs->texts[PROGRAMS_CHECK] != NULL;
}

/* programs_of returns the section of options whose host is OCTO_SIM_HOST_PROGRAMS, or else NULL.
 * programs_draft is the same for its readers, until programs_seal. programs_derive gives the
 * options a copy of their section, which the caller may change before their first run. */
const struct programs *programs_of(const struct octo_sim_options *options);
/* contradictions_warn prints a scenario's `contradictions`, if any, as warnings of that command. */
void contradictions_warn(const struct octo_sim_options *options, const char *command);
struct programs *programs_draft(const struct octo_sim_options *options);
void programs_seal(const struct octo_sim_options *options);
struct programs *programs_derive(struct octo_sim_options *options);
/* programs_workload returns the workload that Octo generates for programs, or GENERATED_NONE. */
enum generated_kind programs_workload(const struct octo_sim_options *options);

/* These are in roles.c. programs_role returns the role of a node, or NULL if there are no roles.
 * programs_text returns a node's command or other text: that of its role, or else that of the
 * section, or NULL. programs_any says whether some node has one. */
const struct programs_role *programs_role(const struct programs *programs, octo_node_id id);
const char *programs_text(const struct programs *programs, octo_node_id id,
                          enum programs_text text);
bool programs_any(const struct programs *programs, enum programs_text text);
/* programs_host writes and returns the host name of a node: "db2", or "n2" without roles. */
const char *programs_host(const struct programs *programs, octo_node_id id,
                          char name[SERVICE_HOST_BYTES]);
/* programs_service never returns NULL: without a role, all is zero. programs_named returns the
 * nodes that have a name as their `hostname`, among their `aliases` or as their `fault-group`. */
const struct service *programs_service(const struct programs *programs, octo_node_id id);
uint32_t programs_named(const struct programs *programs, const char *name);
/* programs_start_is_ordered says whether there is a health check, a dependency, a job or
 * `setup-cluster`. programs_start_is_calm is also true of containers: no random fault may then come
 * before the cluster serves. */
bool programs_start_is_ordered(const struct programs *programs);
bool programs_start_is_calm(const struct programs *programs);
/* These return sets: the nodes with the role or the `fault-group` of a node, those that serve,
 * those that are off at the start, and those that get no random faults. */
uint32_t programs_peers(const struct octo_sim_options *options, octo_node_id id);
uint32_t programs_serving(const struct octo_sim_options *options);
uint32_t programs_spares(const struct octo_sim_options *options);
uint32_t programs_spared(const struct octo_sim_options *options);
/* programs_counts returns those of a node's role, with the default for each unstated budget. */
struct programs_counts programs_counts(const struct octo_sim_options *options, octo_node_id id);
/* These are in actions.c, and return the row and the name of a kind. Only the first accepts
 * PROGRAMS_CONNECTION_RESET. */
enum fault_kind programs_fault_kind(enum programs_fault fault);
const char *programs_fault_text(enum programs_fault fault);
/* programs_command returns the next of all commands, or NULL. *at is 0 at first. */
const char *programs_command(const struct programs *programs, uint32_t *at);

/* has_several_lines ignores blank ones. programs_errexit says whether a check, `ready` or an action
 * runs with `set -e`; its command may be NULL. */
bool has_several_lines(const char *command);
bool programs_errexit(const struct programs *programs, const char *command);

/* These are in roots.c. programs_root returns the `root` of a node, or of all other computers if
 * `id` is 0; NULL is the host's. programs_root_path returns where the host has it, which the caller
 * frees, or NULL. programs_root_exists says why if it returns false. */
const char *programs_root(const struct programs *programs, octo_node_id id);
char *programs_root_path(const struct programs *programs, const char *root);
bool programs_root_exists(const struct programs *programs, const char *root,
                          char error[OCTO_SCENARIO_ERROR_BYTES]);

/* programs_add_line adds a line to `inputs` or `changes`, unless it is there already. */
void programs_add_line(char **lines, const char *line);

/* programs_have_disks says whether a scenario asks for anything that needs the simulated file
 * system, and programs_disks_fail whether that includes errors. programs_survive says whether its
 * programs can suffer a kind of fault. */
bool programs_have_disks(const struct octo_sim_options *options);
bool programs_disks_fail(const struct octo_sim_options *options);
bool programs_survive(const struct octo_sim_options *options, enum octo_fault fault);
/* programs_claim says whether the scenario itself names a kind, under `faults` or `survives`.
 * programs_enable says whether some seeds have it, or would with any `mix`. */
bool programs_claim(const struct octo_sim_options *options, enum octo_fault fault);
bool programs_enable(const struct octo_sim_options *options, enum octo_fault fault);

/* The *reference run* of a scenario is its seed 0, which draws no fault (sim/results/steps.h).
 * programs_have_reference says whether a scenario has one, and programs_are_reference whether these
 * options are of that run or of a plan of it. */
bool programs_have_reference(const struct octo_sim_options *options);
bool programs_are_reference(const struct octo_sim_options *options);

/* programs_may_fail says whether `meant-to-fail` lists an action or a function. */
bool programs_may_fail(const struct programs *programs, const char *name);

/* programs_kind_is_error says whether `disk-errors` covers a kind. */
bool programs_kind_is_error(enum octo_fault fault);

/* programs_steps_have says whether any step has this action. programs_damage_fits says whether
 * `nodes` may lose data, after `damaged` and those that steps name. That is a minority of each role
 * but one node at least, or its `erase-budget`. Without `nodes`, it checks every role. */
bool programs_steps_have(const struct octo_sim_options *options, enum octo_sim_action action);
bool programs_damage_fits(const struct octo_sim_options *options, uint32_t damaged, uint32_t nodes);
/* programs_fit returns false, and says why, if these options or this system cannot run programs. */
bool programs_fit(const struct octo_sim_options *options,
                  char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

/* ---- The engine ---- */

/* These are the bits of octo_sim_result.engine_checks, the checks that judged something, as (name,
 * text, what it needs, property). */
/* clang-format off */
#define PROGRAMS_CHECKS(C) \
    C(LINEARIZABLE, "linearizability", "clients that print writes and reads", LINEARIZABLE) \
    C(PROGRESS, "progress", "a client that still works after the faults", LIVENESS) \
    C(COMMAND, "the final check", "the command 'check'", ALWAYS) \
    C(NODE, "the check of each restart", "the command 'check-node'", ALWAYS) \
    C(AVAILABILITY, "availability", "the key 'availability'", AVAILABILITY) \
    C(CONSISTENCY, "consistency", "a set, list-append, log, queue, lock or store that is written and read", CONSISTENCY) \
    C(ASSERTIONS, "assertions", "programs that use an SDK of Antithesis", ALWAYS) \
    C(HEALTH, "health", "services with health checks, and 'health-recovery'", LIVENESS) \
    C(CONVERGENCE, "convergence", "a workload with the function 'local'", CONVERGENCE)
/* clang-format on */
enum programs_check {
#define PROGRAMS_CHECK_ENUM(name, text, how, property) PROGRAMS_CHECKED_##name,
    PROGRAMS_CHECKS(PROGRAMS_CHECK_ENUM)
#undef PROGRAMS_CHECK_ENUM
        PROGRAMS_CHECK_COUNT,
};

#define PROGRAMS_EVIDENCE_BYTES 16384u

/* What the faults of a run have hit. */
struct programs_harms {
    uint32_t nodes[OCTO_FAULT_COUNT]; /* that have had each kind, as far as it is known */
    uint32_t delays;                  /* Threads were preempted or stalled so often. */
    char lines[768];                  /* about files and threads, each with its newline */
};

/* What the engine knows of a failure besides its verdict. */
struct programs_failure {
    uint64_t missing;   /* 1 more than the value that is lost or skipped, or 0 */
    uint64_t assertion; /* assertion_hash of the SDK's `always` that was false, or 0 */
    /* These two describe any run: the classes of fault that only preceded its first successful
     * write, and whether it has had the fault of its omission's step. */
    fault_set idle_faults;
    bool has_struck;
    struct programs_harms harms;
    char evidence[PROGRAMS_EVIDENCE_BYTES]; /* indented lines, or "" */
    struct test_results tests;              /* of `test` or `check`, also if they pass */
};

struct programs_support {
    /* This returns why the system cannot run programs, or NULL. */
    const char *(*unsupported)(void);
    const struct world_engine *engine, *engine_led;
    /* This hashes a file or folder that is an input. False: it cannot be read. */
    bool (*digest)(const struct programs *programs, const char *path, uint64_t *digest);
    uint64_t (*processor)(void);
    /* This creates `images`, before any process is forked. It may be NULL. */
    bool (*prepare)(struct programs_cache *cache);
    /* This tells what a world has shown so far. The world may have been destroyed. */
    void (*observe)(const struct octo_world *world, struct observations *observations);
    void (*failure)(const struct octo_world *world, struct programs_failure *failure);
    const struct bundle_support *bundles;
    /* This returns the digest that a fact would have now. */
    uint64_t (*fact_digest)(const struct input_fact *fact);
    /* This reads all images, and says why if it returns false. It may be NULL. */
    bool (*containers_check)(const struct programs *programs,
                             char error[OCTO_SCENARIO_ERROR_BYTES]);
    /* This writes a scenario for the compose project in the current folder, and the lines of shell
     * that save its images. If it returns false, it says why, and both are void. It may be NULL. */
    bool (*compose_init)(FILE *scenario, FILE *commands, char error[OCTO_SCENARIO_ERROR_BYTES]);
};

void programs_support_use(const struct programs_support *support);
const struct programs_support *programs_support(void); /* NULL: none is registered */

/* programs_output_add names a file or folder that this process writes, so that programs do not find
 * it in a listing even while it is empty. The path must stay valid. NULL, "" and "-" are ignored.
 * programs_outputs returns them as a list that ends with NULL. Its caller may cut that short. */
void programs_output_add(const char *path);
const char **programs_outputs(void);

#endif

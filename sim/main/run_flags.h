/* The flags that select a run, shared by the simulator, the minimizer and the farm. */
#ifndef OCTO_SIM_MAIN_RUN_FLAGS_H
#define OCTO_SIM_MAIN_RUN_FLAGS_H

#include "common/command/command.h"
#include "sim/sim.h"

/* Groups of flags. A plan replaces all. */
#define SIM_GIVEN_SEED   (1u << 0)
#define SIM_GIVEN_RUN    (1u << 1)
#define SIM_GIVEN_FAULTS (1u << 2)

/* The rows need a macro INTO(field), for a struct with a member `struct octo_sim_options options`.
 */
/* clang-format off */
#define SIM_SEED_FLAG                                                                              \
    {"seed", 0, "N", "the seed of the run: any unsigned 64-bit number (default 1)",                \
     COMMAND_NUMBER, INTO(options.seed), 0, UINT64_MAX, .groups = SIM_GIVEN_SEED}
#define SIM_CHECKPOINTS_FLAG /* This one needs a member `bool no_checkpoints`. */                  \
    {"no-checkpoints", 0, "", "start the programs anew for every run; the results are the same",   \
     COMMAND_SWITCH, INTO(no_checkpoints)}
#define SIM_HOST_FLAG(help, into)                                                                  \
    {"host", 0, "ENGINE", (help), COMMAND_CUSTOM, into, .take = sim_host_take,                     \
     .wants = "kernel, server or any", .groups = SIM_GIVEN_RUN}
#define SIM_RUN_FLAGS                                                                              \
    COMMAND_HEADING("Cluster and faults (these override the scenario)"),                           \
    {"nodes", 0, "N", "the number of nodes: 1 to 15 (default 5)", COMMAND_CUSTOM, INTO(options),   \
     .take = sim_nodes_take, .wants = "a whole number from 1 to 15", .groups = SIM_GIVEN_RUN},     \
    {"ops", 0, "N", "the number of client operations: 1 to 100000 (default 1000); not for "        \
     "programs", COMMAND_CUSTOM, INTO(options), .take = sim_ops_take,                              \
     .wants = "a whole number from 1 to 100000", .groups = SIM_GIVEN_RUN},                         \
    {"faults", 0, "MIX", "which faults to inject besides those that the scenario names: swarm "    \
     "(default; each seed chooses some kinds), none, all, or disk (disk faults and crashes)",      \
     COMMAND_CUSTOM, INTO(options.faults),                                                         \
     .take = sim_faults_take, .wants = "swarm, none, all or disk", .groups = SIM_GIVEN_FAULTS},    \
    {"io-errors", 0, "PERCENT",                                                                    \
     "fail this share of reads, writes and syncs, and tear unsynced sectors: 1 to 50",             \
     COMMAND_NUMBER, INTO(options.io_error_ppm), 1, 50, .scale = 10000, .groups = SIM_GIVEN_RUN},  \
    {"crash-cycles", 0, "N",                                                                       \
     "crash and restart every node at least N times: 1 to 100; not for programs",                  \
     COMMAND_NUMBER, INTO(options.crash_cycles), 1, 100, .groups = SIM_GIVEN_RUN},                 \
    {"file-system", 0, "PROFILE",                                                                  \
     "what a power loss may do to the files of engines and programs: " OCTO_FS_PROFILE_NAMES,      \
     COMMAND_CUSTOM, INTO(options.tuning.file_system), .take = sim_file_system_take,               \
     .wants = OCTO_FS_PROFILE_NAMES, .groups = SIM_GIVEN_RUN},                                     \
    COMMAND_HEADING("Octo's own kernel"),                                                          \
    SIM_HOST_FLAG("what runs on each node: server (the code of octod), kernel (only the "          \
                  "replica), or any (the seed chooses; default without a scenario)",               \
                  INTO(options.host)),                                                             \
    {"unbounded", 0, "", "allow more damage than a cluster can survive, and check only that no "   \
     "node gives a wrong answer, crashes or diverges",                                             \
     COMMAND_SWITCH, INTO(options.unbounded), .groups = SIM_GIVEN_RUN},                            \
    {"machine-memory", 0, "SIZE",                                                                  \
     "the minimum memory of the state machine: 64KiB to 256MiB (default: the seed chooses)",       \
     COMMAND_CUSTOM, INTO(options.tuning), .take = sim_machine_memory_take,                        \
     .wants = "a size from 64KiB to 256MiB, as in 4MiB", .groups = SIM_GIVEN_RUN}
/* clang-format on */

bool sim_host_take(void *host, const char *value);
bool sim_nodes_take(void *member, const char *value);
bool sim_ops_take(void *member, const char *value);
bool sim_duration_take(void *member, const char *word); /* 90s, 10m or 2h, into nanoseconds */
bool sim_faults_take(void *faults, const char *value);
bool sim_machine_memory_take(void *member, const char *value);
bool sim_file_system_take(void *profile, const char *value);

/* --faults replaces only the key `mix` of a scenario. sim_faults_note returns true, and says so, if
 * `given` has that flag, its value is none, and the options still ask for faults. */
#define SIM_FAULTS_NOTE_BYTES 512u
bool sim_faults_note(const struct octo_sim_options *options, uint32_t given,
                     char note[SIM_FAULTS_NOTE_BYTES]);

#endif

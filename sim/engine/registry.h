/* This is what the rest of the simulator knows of a user's engine. It is private to sim/ and to the
 * minimizer. A process runs either that engine or Octo's own. */
#ifndef OCTO_SIM_ENGINE_REGISTRY_H
#define OCTO_SIM_ENGINE_REGISTRY_H

#include "sim/scenario/user_code.h"

#include <stdio.h>

/* user_model returns the engine's model, which is zeroed if it has none. */
const struct octo_model *user_model(void);

/* user_claim returns the arguments of octo_engine_availability. */
struct user_claim {
    bool made;
    octo_time_ns within_ns;
    uint32_t faults;
};
const struct user_claim *user_claim(void);

/* user_survives returns whether the engine claims to survive a kind of fault. */
bool user_survives(enum octo_fault fault);

/* user_false_assertion returns the hash of the name of the octo_always that has ended the run, or
 * 0. user_assertion_held says whether one with that hash has held; it very rarely errs towards
 * true. */
struct octo_world;
uint64_t user_false_assertion(const struct octo_world *world);
bool user_assertion_held(const struct octo_world *world, uint64_t hash);

/* These are the details of ENGINE decisions. */
enum user_decision {
    ENGINE_REORDERING = 1,
    ENGINE_QUEUE_KEPT = 2, /* Queued writes of the Raft store survive a crash. */
    ENGINE_RESTART = 3,
    ENGINE_LAST_RESTART = 4, /* of programs */
    ENGINE_ACTION = 8,       /* Each action adds its index. */
};

/* The table lists the bits of octo_sim_result.engine_checks, as (name, text, what turns it on,
 * property). */
#define ENGINE_CHECKS(C)                                                              \
    C(ALWAYS, "always", "octo_always", ALWAYS)                                        \
    C(SOMETIMES, "sometimes", "octo_sometimes", NONE)                                 \
    C(AGREEMENT, "agreement", "octo_agree", AGREEMENT)                                \
    C(LINEARIZABLE, "linearizability", "a model with `apply`", LINEARIZABLE)          \
    C(AUDIT, "lost-writes", "a model with `apply` and `audit`", NO_LOST_WRITE)        \
    C(PROMISES, "promises", "octo_promise and octo_recovered", DURABLE_ACK)           \
    C(PROGRESS, "progress", "`request`, `pending` or octo_role", LIVENESS)            \
    C(CONVERGENCE, "convergence", "`digest`", CONVERGENCE)                            \
    C(LEAKS, "leaks", "`stop`", HEAP)                                                 \
    C(RAFT_LEADERS, "raft-leaders", "octo_raft_state", ELECTION_SAFETY)               \
    C(RAFT_VOTES, "raft-votes", "octo_raft_voted", VOTE_ONCE)                         \
    C(RAFT_LOGS, "raft-logs", "octo_raft_appended", LOG_MATCHING)                     \
    C(RAFT_DISKS, "raft-disks", "octo_raft_synced and octo_raft_voters", DURABLE_ACK) \
    C(ANSWERS, "availability", "octo_engine_availability, and three nodes", AVAILABILITY)

enum engine_check {
#define ENGINE_CHECK_ENUM(name, text, how, property) CHECK_##name,
    ENGINE_CHECKS(ENGINE_CHECK_ENUM)
#undef ENGINE_CHECK_ENUM
        CHECK_COUNT,
};

/* The table lists the further bits of engine_checks, as (name, text). They are the file system that
 * a seed has drawn, a limit that has changed the run, and calls that have reached the real disk. */
#define ENGINE_NOTICES(N)                \
    N(EXT4, "ext4")                      \
    N(XFS, "xfs")                        \
    N(BTRFS, "btrfs")                    \
    N(WRITTEN_BACK, "written-back")      \
    N(OPEN, "open")                      \
    N(OPENAT, "openat")                  \
    N(CREAT, "creat")                    \
    N(FOPEN, "fopen")                    \
    N(FREOPEN, "freopen")                \
    N(TEMPORARY, "mkstemp or tmpfile")   \
    N(OPENDIR, "opendir")                \
    N(RENAME, "rename")                  \
    N(UNLINK, "unlink or remove")        \
    N(MKDIR, "mkdir or rmdir")           \
    N(LINK, "link or symlink")           \
    N(TRUNCATE, "truncate or ftruncate") \
    N(WRITE, "write or pwrite")          \
    N(FSYNC, "fsync or fdatasync")

enum engine_notice {
    NOTICE_BEFORE_FIRST = CHECK_COUNT - 1,
#define ENGINE_NOTICE_ENUM(name, text) NOTICE_##name,
    ENGINE_NOTICES(ENGINE_NOTICE_ENUM)
#undef ENGINE_NOTICE_ENUM
        NOTICE_END,
};

/* user_notices_print writes the lines of a report for the notices in engine_checks, if it has any.
 * user_real_calls_text lists the calls that have reached the real disk, or returns NULL. */
#define NOTICE_TEXT_BYTES 256u
void user_notices_print(uint32_t checks, FILE *out);
bool user_notices_warn(uint32_t checks);
const char *user_real_calls_text(uint32_t checks, char text[NOTICE_TEXT_BYTES]);

/* octo_sim_result.engine_causes has the bits of enum octo_survives, one for all permanent faults,
 * and then one for each action. user_causes_text lists their names, or writes "none". */
#define CAUSE_PERMANENT   23u
#define CAUSE_ACTIONS     24u
#define CAUSES_TEXT_BYTES 640u
const char *user_causes_text(uint32_t causes, char text[CAUSES_TEXT_BYTES]);
/* user_cause_of returns the bit of engine_causes to which a fault belongs, or 0. */
uint32_t user_cause_of(enum octo_fault fault);

#endif

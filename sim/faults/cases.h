/* The checks that a fault can exempt or a run can omit, and their counts. A *case* is one occasion
 * on which a check applies. Private to sim/.
 *
 * A check of timeouts, refusals or progress may fail a run during faults only if a planted bug
 * needs that. tests/bugs/README.md lists those bugs. */
#ifndef OCTO_SIM_FAULTS_CASES_H
#define OCTO_SIM_FAULTS_CASES_H

#include "sim/sim.h"

enum check_kind {
    CHECK_PROMISE,    /* A violation ends the run. Each check outside the table is one too. */
    CHECK_TIME_BOUND, /* A promise of progress, whose bound is an estimate; see doubts.h. */
    CHECK_PREDICTION, /* It says what the product will decide. */
    CHECK_RATE,       /* It fails no run. A success is judged, and a failure exempted. */
};

/* The table lists (name, text, kind). Farm databases store the counts under the texts, and
 * docs/simulator.md shows the kinds. A check that has caught a bug of the product is no prediction,
 * unless another check catches that bug. */
/* clang-format off */
#define COUNTED_CHECKS(C)                                                                          \
    /* Every engine */                                                                             \
    C(RECOVERY, "recovery", TIME_BOUND) /* A node is back in service when the run ends. */         \
    C(AVAILABILITY, "availability", TIME_BOUND) /* A request is answered in time. */               \
    C(EXERCISED, "exercised", RATE) /* A run reaches what only a search has to reach. */           \
    /* Octo's kernels */                                                                           \
    C(IN_TIME, "in-time", RATE) /* A run keeps every time bound. */                                \
    C(HALT, "halt", PROMISE) /* A kernel does not halt. */                                         \
    C(REPAIR, "repair", PROMISE) /* A node finds nothing to repair. */                             \
    C(REFUSAL, "refusal", PROMISE) /* A node refuses no valid message. */                          \
    C(CATCH_UP, "catch-up", PROMISE) /* A follower needs one copy of the state. */                 \
    C(STEADY_LEADER, "steady-leader", PREDICTION) /* A leader yields only for a known cause. */    \
    C(LEASE, "lease", PROMISE) /* A node keeps the promise of a lease. */                          \
    C(LEASE_RESTART, "lease-restart", PROMISE) /* It does so after a restart. */                   \
    C(LOG_RESERVE, "log-reserve", PROMISE) /* The log has the space that its recovery needs. */    \
    C(LOCK, "lock", PROMISE) /* No two clients hold a lock at once. */                             \
    C(LOG_TIME, "log-time", PROMISE) /* A leader's log time is close to the clocks. */             \
    C(LATENCY, "latency", PROMISE) /* Without faults, no request waits for a timer. */             \
    C(FULL, "full", PROMISE) /* A leader that answers FULL has no space. */                        \
    C(QUORUM, "check-quorum", PREDICTION) /* A leader that hears no majority steps down. */        \
    /* Octo's servers */                                                                           \
    C(OUTCOME_TIME, "outcome-time", PROMISE) /* A request has an outcome within its timeout. */    \
    C(EARLY_TIMEOUT, "early-timeout", PROMISE) /* It does not time out before that. */             \
    C(NO_TIMEOUT, "no-timeout", PROMISE) /* It does not time out under a steady leader. */         \
    C(NEW_LEADER, "new-leader", PREDICTION) /* It follows a new leader at once. */                 \
    C(OVERLOAD, "overload", TIME_BOUND) /* Too many clients get most of the peak throughput. */    \
    C(CONNECTION, "connection", PROMISE) /* A server keeps the connection of a client. */          \
    C(REPLY, "reply", PROMISE) /* A reply is the one that the connection's model gives. */         \
    C(PEER, "peer", PREDICTION) /* A server takes no peer for silent, and dials in time. */        \
    C(CLONE, "clone", PROMISE) /* It prefers a peer's live connection to that of a clone. */       \
    C(ADMIN_TIME, "admin-time", TIME_BOUND) /* A command of the operator is answered in time. */   \
    C(ADMIN_RESULT, "admin-result", PREDICTION) /* It does not fail without a cause. */            \
    C(APPLY_RETRY, "apply-retry", PROMISE) /* The state is saved before a crash may recur. */      \
    C(EXIT, "exit", PROMISE) /* No process exits permanently. */                                   \
    C(BACKUP, "backup", PROMISE) /* A backup or a recovery succeeds. */                            \
    C(DIVERGENCE, "divergence", PROMISE) /* A node whose state differs is stopped in time. */      \
    C(NO_TIMEOUT_IN_FAULTS, "no-timeout-in-faults", RATE)                                          \
    C(ADMIN_RESULT_IN_FAULTS, "admin-result-in-faults", RATE)                                      \
    /* The steps of the strict phase, which no fault exempts */                                    \
    C(STRICT_MEMBERS, "strict-members", TIME_BOUND)                                                \
    C(STRICT_SERVICE, "strict-service", TIME_BOUND)                                                \
    C(STRICT_FAILOVER, "strict-failover", TIME_BOUND)                                              \
    C(STRICT_BACKUP, "strict-backup", TIME_BOUND)                                                  \
    C(STRICT_DIVERGENCE, "strict-divergence", TIME_BOUND)                                          \
    C(STRICT_STEADY, "strict-steady", TIME_BOUND)                                                  \
    C(STRICT_PILE, "strict-pile", TIME_BOUND)                                                      \
    C(STRICT_IDLE, "strict-idle", TIME_BOUND)
/* clang-format on */

enum counted_check {
#define COUNTED_CHECK_ENUM(name, text, kind) CHECK_##name,
    COUNTED_CHECKS(COUNTED_CHECK_ENUM)
#undef COUNTED_CHECK_ENUM
        COUNTED_CHECK_COUNT,
};

struct case_counts {
    /* The number of cases that were judged, that a fault exempted, and that could not be judged
     * with this host or cluster size. */
    uint64_t judged[COUNTED_CHECK_COUNT], exempted[COUNTED_CHECK_COUNT],
        not_judged[COUNTED_CHECK_COUNT];
    /* The set of checks that the run's options and features require. */
    uint64_t relied_on;
    /* If the check `exercised` has not judged the run, this static text may name what it missed. */
    const char *missed;
    const char
        *late; /* the text of the first check whose time bound the run has exceeded, or NULL */
    /* Writes resumed this long after the strict phase had killed the leader, in thousandths of the
     * election timeout. It is 0 if that step was not judged. */
    uint64_t failover_permille;
    /* The set of properties that the engine can judge, and the cases of each that it has judged. */
    uint64_t properties, of_property[OCTO_PROPERTY_COUNT];
};

/* cases_add adds to the cases of a property, and makes reports list it. */
static inline void cases_add(struct case_counts *counts, enum octo_property property,
                             uint64_t cases)
{
    static_assert(OCTO_PROPERTY_COUNT <= 64, "a set of properties is one word");
    counts->properties |= 1ull << property;
    counts->of_property[property] += cases;
}

/* counted_check_text returns the text of a check from the table, as a static string. */
const char *counted_check_text(size_t check);

#endif

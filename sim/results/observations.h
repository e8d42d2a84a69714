/* What a run of programs shows besides its verdict: the probes that they print, what they were
 * refused, and what the run left untested. Private to sim/ and to the farm. */
#ifndef OCTO_SIM_RESULTS_OBSERVATIONS_H
#define OCTO_SIM_RESULTS_OBSERVATIONS_H

#include "sim/results/assertions.h"

#include <stddef.h>

#define OBSERVATION_NAME_BYTES 64u
#define OBSERVED_NAMES_MAX     128u  /* of each kind */
#define OBSERVED_FUNCTIONS_MAX 32u   /* of each outcome of operations */
#define OBSERVATIONS_MAX       1536u /* eight full kinds, functions, computers, faults and steps */
#define OBSERVED_OTHERS        "(others)" /* counts what is beyond OBSERVED_NAMES_MAX */

/* The table lists (name, key in JSON and in a farm's database, heading in reports). */
/* clang-format off */
#define OBSERVATION_KINDS(K) \
    K(OK, "ok", "acknowledged") \
    K(FAIL, "fail", "failed") \
    K(INFO, "info", "unknown") \
    K(EXCUSE, "excused_cases", "cases that were excused") \
    K(PROBE, "probes", "probes reached") \
    K(REFUSAL, "refused_calls", "calls and options that were refused") \
    K(AVOIDED, "avoided", "known defects that are avoided") \
    K(SEARCH_OFF, "search_off", "parts of the search that are off") \
    K(CLIENT_START, "client_starts", "starts of 'invoke'") \
    K(REPLACED_CLIENT, "replaced_clients", "clients that were replaced; 'client-recovery: on' tests them instead") \
    K(UNINJECTED, "uninjected_faults", "faults that are claimed, but were not injected") \
    K(IDLE_CLIENT, "idle_clients", "clients without a successful operation") \
    K(IDLE_NODE, "idle_nodes", "nodes that served no operation") \
    K(UNREAD_NODE, "unread_nodes", "nodes that did not complete the final reads") \
    K(ISOLATED_NODE, "isolated_nodes", "nodes that exchanged no data with another computer") \
    K(ABSENT_NODE, "absent_nodes", "nodes that took part before the faults, but not after them") \
    K(MISSING_EVIDENCE, "missing_evidence", "evidence that is missing") \
    K(MISSED_FAULT, "missed_faults", "faults that the scenario turns on, but that never occurred") \
    K(MISSED_TRIGGER, "missed_triggers", "triggers that never came") \
    K(MISSED_STEP, "missed_steps", "steps that had no effect") \
    K(KILLED_SHUTDOWN, "killed_shutdowns", "nodes that were killed, because they did not stop after SIGTERM") \
    K(FAILED_ACTION, "failed_actions", "actions that ran, but never succeeded") \
    K(CPUID_LEAK, "cpuid_leaks", "programs with code in which cpuid would show the host's processor") \
    K(VANISHED, "vanished_failures", "failures that vanished") /* Only release 0.5.0 had any. */ \
    K(LATE_SIGNAL, "late_signals", "signals that came after a fault, since 'ready' does not name them") \
    K(FAILING_FUNCTION, "failing_functions", "functions that never succeeded") \
    K(SPIN, "spinning_programs", "programs that spin") \
    K(FLAPPING, "flapping_services", "services that do not settle after the faults") \
    K(FIXED_CLIENT, "fixed_clients", "clients that keep to one node in spite of 'client-nodes: any'") \
    K(STORE_ERROR, "store_errors", "errors of a store whose disk has never failed") \
    K(LOST_AT_CLOSE, "lost_at_close", "acknowledged writes that an orderly close has lost") \
    K(EARLY_PROMISE, "early_promises", "promises before a request of io_submit had completed, whose loss is not simulated") \
    K(HUNG_NODE, "hung_nodes", "nodes that hang after a disk error")
/* clang-format on */

enum observation_kind {
#define OBSERVATION_ENUM(name, key, heading) OBSERVED_##name,
    OBSERVATION_KINDS(OBSERVATION_ENUM)
#undef OBSERVATION_ENUM
        OBSERVATION_KIND_COUNT,
};

/* The kinds before this one count the operations of each function that had that outcome. OK lists
 * every function that was invoked. */
#define OBSERVED_FIRST_TABLE   OBSERVED_EXCUSE
/* The kinds before this one count occurrences. The others are warnings, and count runs. */
#define OBSERVED_FIRST_WARNING OBSERVED_IDLE_CLIENT

struct observation {
    enum observation_kind kind;
    char name[OBSERVATION_NAME_BYTES]; /* of a probe, a call, a computer, a fault or a program */
    uint64_t count;
};

/* This has no pointers, because processes share it. A zeroed one is empty. The items are sorted by
 * kind and name, with n2 before n10. */
struct observations {
    uint32_t count;
    struct observation items[OBSERVATIONS_MAX];
    struct assertion_sets assertions;
};

/* observations_add adds to the count of a name, which is cut to fit. */
void observations_add(struct observations *all, enum observation_kind kind, const char *name,
                      uint64_t count);
void observations_merge(struct observations *all, const struct observations *more);
/* observations_of returns the first item of a kind, and in *count how many there are. */
const struct observation *observations_of(const struct observations *all,
                                          enum observation_kind kind, uint32_t *count);
/* observations_warn says whether any of them is a warning. */
bool observations_warn(const struct observations *all);

/* observations_unmet says whether a trigger, or a kind that the scenario turns on, came in none of
 * the `runs` runs of a search. If so, it writes that to `why`. */
bool observations_unmet(const struct observations *all, uint64_t runs, char *why, size_t size);

const char *observation_key(enum observation_kind kind);
const char *observation_heading(enum observation_kind kind);

#endif

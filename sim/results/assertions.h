/* The assertions that programs have written with Antithesis's SDKs. Private to sim/ and to the
 * farm.
 *
 * There may be thousands, so a run's outcome has only two bits for each. Their names are in one
 * table, which a process shares with all that it forks. A name's place there depends on other runs,
 * so it must affect neither a run nor the order of a report. */
#ifndef OCTO_SIM_RESULTS_ASSERTIONS_H
#define OCTO_SIM_RESULTS_ASSERTIONS_H

#include <stdint.h>

#define ASSERTION_NAME_BYTES 256u
#define OWN_PROBE_BYTES      160u /* of a probe or an assertion that `require` names */
#define ASSERTION_PLACES     32768u
#define ASSERTION_NAMES_MAX  30000u
/* This stands for the names beyond that limit, and never holds. */
#define ASSERTION_OTHERS     "(others, beyond the limit of 30000 names)"

/* A zeroed one is empty. Each assertion has the bit of its place. */
struct assertion_sets {
    uint64_t seen[ASSERTION_PLACES / 64];
    uint64_t held[ASSERTION_PLACES / 64]; /* It has held, or need not. */
    uint64_t first_false; /* the hash of the `always` that is a run's verdict, or 0; not merged */
};

/* assertion_hash returns the hash of a name, which is not 0. Plans store it. */
uint64_t assertion_hash(const char *name);

/* assertions_prepare creates the table unless it exists, and returns false without memory. Call it
 * before any process is forked. */
bool assertions_prepare(void);

/* assertions_add needs that table. The name is cut to fit. */
void assertions_add(struct assertion_sets *sets, const char *name, bool held);
void assertions_merge(struct assertion_sets *sets, const struct assertion_sets *more);

struct assertion_list {
    uint32_t count, unheld;
    /* The first `unheld` have never held. Each of the two parts is sorted. */
    const char *names[ASSERTION_PLACES];
};

/* assertions_list returns a list that is valid until the next call. */
const struct assertion_list *assertions_list(const struct assertion_sets *sets);

#endif

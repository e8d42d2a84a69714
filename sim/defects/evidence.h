/* What the searches of a list have tested with one version of the programs, and what they have not.
 * This is pure, apart from its heap. Private to sim/. */
#ifndef OCTO_SIM_DEFECTS_EVIDENCE_H
#define OCTO_SIM_DEFECTS_EVIDENCE_H

#include "sim/defects/keys.h"
#include "sim/results/steps.h"
#include "sim/scenario/shard.h"

/* The members of an item mean this:
 *
 *     kind        name                   due                 done               weight
 *     ACTION      its name               EVIDENCE_ bits      1: has succeeded
 *     OPERATION   its function           the same            the same
 *                 or a kind of command   0                   the same
 *     FAULT       the words of a class   EVIDENCE_TRIED      1: has met data
 *     STEP        of a program_step      its faults          those tried        its weight
 *     LIMIT       a whole gap
 *     PROBE       its name                                   1: was hit
 *     FILE        a source file          its functions       those reached      unreached bytes
 *
 * A table whose runs were measured has the file EVIDENCE_MEASURED. One of linked code has a probe
 * of that name, because an empty table means that no run was made. */
enum evidence_kind : uint8_t {
    EVIDENCE_ACTION,
    EVIDENCE_OPERATION,
    EVIDENCE_FAULT,
    EVIDENCE_STEP,
    EVIDENCE_LIMIT,
    EVIDENCE_PROBE,
    EVIDENCE_FILE,
};
extern const char *const evidence_kinds[]; /* their names in state.txt, up to NULL */

constexpr uint64_t EVIDENCE_TRIED = 1;
constexpr uint64_t EVIDENCE_FAILS_CALMLY = 2; /* in a run without faults */
constexpr size_t EVIDENCE_ITEMS_MAX = 2048;   /* Further ones are dropped. */
#define EVIDENCE_MEASURED "(measured)"

struct evidence_item {
    enum evidence_kind kind;
    char name[STEP_NAME_BYTES];
    uint64_t due, done, weight;
};

/* A zeroed one is empty. */
struct evidence {
    uint64_t programs; /* a digest of the reference run and its inputs; 0: there is none */
    struct evidence_item *items; /* by kind and name */
    size_t count;
};

/* ---- evidence.c ------------------------------------------------------------------------------ */

/* evidence_note joins an item to the one with its kind and name, or inserts it. evidence_join does
 * so for all items of a table, but keeps only the files that both have left unreached. Neither
 * changes `programs`. */
void evidence_note(struct evidence *evidence, const struct evidence_item *item);
void evidence_join(struct evidence *evidence, const struct evidence *more);
void evidence_clear(struct evidence *evidence);

/* evidence_lack returns an action or an operation that fails without faults and has never
 * succeeded, or NULL. With one, a search is undecided. */
const struct evidence_item *evidence_lack(const struct evidence *evidence);

/* evidence_next_step returns the step_run_id that a shard tries next, or 0 if it has tried or
 * `begun` all of its share. evidence_step_done notes that such a run has had a verdict. */
uint64_t evidence_next_step(const struct evidence *evidence, const struct shard *shard,
                            const struct keys *begun);
void evidence_step_done(struct evidence *evidence, uint64_t id);

/* ---- gaps.c ---------------------------------------------------------------------------------- */

constexpr size_t GAPS_MAX = 12;
constexpr size_t GAP_BYTES = 640;

/* Each gap says what was not tested and what to change, and the most important is the first. */
struct gaps {
    size_t count;
    char texts[GAPS_MAX][GAP_BYTES];
};
void evidence_gaps(const struct evidence *evidence, struct gaps *gaps);

#endif

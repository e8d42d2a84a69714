/* The file of --known: the signatures of failures that are accepted for now. Private to sim/.
 *
 * An entry is a line with a signature, or with a shell pattern that matches signatures. Blank lines
 * and those that begin with '#' are comments. Offsets in crash sites differ between builds, and are
 * ignored. An entry may leave out the description in braces. No signature has a semicolon, so
 * limits follow after one, and all must hold:
 *
 *     consistency: lost; scenario restarts, upgrades; faults kill, crash-*
 *
 * An entry `avoid PLAN` stands for the signature of a minimized plan, whose path counts from the
 * file's folder. Without a limit `scenario`, it applies to the scenario of that plan. Most seeds
 * there go around the defect. */
#ifndef OCTO_SIM_RUN_KNOWN_KNOWN_H
#define OCTO_SIM_RUN_KNOWN_KNOWN_H

#include "sim/plan/avoidance.h"
#include "sim/sim.h"
#include "sim/results/signatures.h"

#include <limits.h>
#include <stdio.h>

#define SIM_KNOWN_BYTES       65536u
#define SIM_KNOWN_ERROR_BYTES 512u
#define SIM_KNOWN_NO_FAULT    "none"

struct sim_known_plan {
    uint32_t line; /* of its entry */
    char scenario[OCTO_SCENARIO_NAME_BYTES];
    struct avoidance rule;
};

/* This has no pointers, because processes share it. A zeroed one has no entries. */
struct sim_known {
    char text[SIM_KNOWN_BYTES];        /* the lines, each ended by '\0' */
    uint8_t used[SIM_KNOWN_BYTES / 8]; /* a bit for the first byte of each entry */
    uint32_t size, plan_count;
    struct sim_known_plan plans[AVOIDANCES_MAX];
};

struct sim_known_entry {
    const char *text; /* points into the struct sim_known */
    uint32_t line;    /* from 1 */
    uint32_t next;    /* the offset of the following line */
};

/* sim_known_read reads a file. If that fails, it returns false and says why in `error`. */
bool sim_known_read(struct sim_known *known, const char *path,
                    char error[SIM_KNOWN_ERROR_BYTES]) OCTO_MUST_USE;

/* sim_known_plan_read (known_plan.c) fills all of *known but its line, or says why it cannot. */
bool sim_known_plan_read(struct sim_known_plan *known, const char *path,
                         char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* sim_known_plan_path writes the path of plans[index], for entries that were read from `file`. It
 * returns false if that entry does not apply to the scenario. */
bool sim_known_plan_path(const struct sim_known *known, uint32_t index, const char *file,
                         const char *scenario, char path[PATH_MAX]) OCTO_MUST_USE;

/* sim_known_avoid changes the options of these scenarios, so that their seeds avoid the plans that
 * apply to each. `path` names the file in replay commands, and must last as the process does.
 * Unless `teller` is NULL, a note of that program says what each entry does. */
void sim_known_avoid(const struct sim_known *known, const char *path,
                     struct octo_scenario *scenarios, uint32_t count, const char *teller);

/* This is what the limits of an entry ask about. */
struct sim_known_run {
    const char *scenario;   /* its name, or "" */
    const uint64_t *faults; /* OCTO_FAULT_COUNT counts; NULL: they are not known */
};

/* sim_known_lists says whether an entry matches the signature of a run. If `run` is NULL, only
 * entries without limits count. sim_known_use does the same, and marks all entries that match as
 * used. */
bool sim_known_lists(const struct sim_known *known, const char *signature,
                     const struct sim_known_run *run);
bool sim_known_use(struct sim_known *known, const char *signature, const struct sim_known_run *run);

/* sim_known_use_avoided marks the entries `avoid` as used that have prevented a fault or a loss,
 * according to the sum of the observations of a search. */
void sim_known_use_avoided(struct sim_known *known, const struct observations *all);

/* sim_known_next_unused advances *entry, which starts zeroed, to the next entry that was not used.
 * It returns false after the last. */
bool sim_known_next_unused(const struct sim_known *known, struct sim_known_entry *entry);

/* sim_harshest_sort (known_offer.c) returns the harshest sort among a run's counts of faults: 0 for
 * none, and more for a harsher one. sim_sort_text names a sort. */
uint32_t sim_harshest_sort(const uint64_t *faults);
const char *sim_sort_text(uint32_t sort);

/* The faults of the runs of one failure (known_offer.c). A zeroed one has no runs. */
struct sim_offer {
    bool kinds[OCTO_FAULT_COUNT], unknown;
    uint32_t lacking; /* Some run had no fault of these sorts. */
};

/* sim_offer_add adds the `faults` of a struct sim_known_run. sim_offer_print writes an entry that
 * matches all of those runs, without a newline. `scenarios` is a list of names, or "". */
void sim_offer_add(struct sim_offer *offer, const uint64_t *faults);
void sim_offer_print(FILE *out, const struct sim_offer *offer, const char *signature,
                     const char *scenarios);

#endif

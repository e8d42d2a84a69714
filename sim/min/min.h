/* The minimizer's private interface.
 *
 * - main.c orders the phases, and program.h lists its other parts. output.c writes files.
 * - pool.c replays candidates on every core, and search.c keeps the best one.
 * - shrink.c deletes and simplifies the lines of a plan. reseed.c looks for another run.
 * - operations.c turns the workload into `op` lines, and fewer.c removes and simplifies those.
 * - waiting.c and settings.c remove the operations that only pass time or reach a threshold.
 * - perturb.c removes the last few, by changing times and settings at random.
 * - crashes.c removes crashes that later lines count, and losses.c the lost changes of files.
 * - programs.c is the search for unmodified programs, and workload.c for their operations.
 * - readable.c replaces bits by named values.
 * - no_return.c finds the time from which the failure was nearly certain.
 * - story.c and picture.c describe the minimized run, in words or as a page.
 *
 *     seed or plan -> plan on the calm base -> shorter plans that break alike -> plan, story
 *
 * A candidate is a plan; a replay says whether it breaks in the same way (octo_sim_signature). The
 * search takes the first candidate of a list that does, and lists are replayed ahead on every core,
 * so the result does not depend on how many cores there are, nor on their speed.
 */
#ifndef OCTO_SIM_MIN_MIN_H
#define OCTO_SIM_MIN_MIN_H

#include <limits.h>
#include <signal.h>
#include <stdio.h>

#include "sim/plan/values.h"
#include "sim/sim.h"

struct min_cost {
    uint64_t events, deliveries;
    octo_time_ns ns; /* when the run ended; this is no part of a bound */
};

struct min_replay {
    struct min_cost cost;
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t symptom, culprit; /* see struct octo_sim_result */
};

#define MIN_TRACE_WHAT 37u        /* the column of a trace line that says what happens */
#define MIN_LINES_MAX  (1u << 22) /* of a plan */
#define MIN_DATA_MAX   (1u << 26) /* bytes of its commands */

/* ---- Pool ------------------------------------------------------------------------------------ */

struct min_pool; /* processes that replay */

/* min_pool_create forks `jobs` processes for worlds of up to these options' size. `usual_ns` is
 * what the recording took of a core: a replay that takes many times as much counts as one that does
 * not break. NULL: errno. */
struct min_pool *min_pool_create(uint32_t jobs, const struct octo_sim_options *largest,
                                 const struct octo_machine *machine, uint64_t usual_ns);
void min_pool_destroy(struct min_pool *pool);

/* What candidate `number` of a list is; false if there is none. It may be called ahead of, and more
 * often than, what is needed. *plan is the callee's to fill (lines and all) and the pool's to free.
 */
typedef bool (*min_candidate)(void *context, uint32_t number, struct octo_plan *plan);

/* min_pool_first replays candidates 0, 1, 2 ... until one breaks with `signature`, in no more
 * events and deliveries than `bound`, and returns its number (UINT32_MAX: none did); *plan and
 * *replay are then that candidate, its plan the caller's to free. Stops early, with UINT32_MAX and
 * without the replays that are under way, when min_stop is set. */
uint32_t min_pool_first(struct min_pool *pool, const char *signature, struct min_cost bound,
                        min_candidate candidate, void *context, struct octo_plan *plan,
                        struct min_replay *replay);

/* min_pool_require sets the symptom that a candidate must have as well, and its culprit (0: any).
 */
void min_pool_require(struct min_pool *pool, uint64_t symptom, uint64_t culprit);

/* min_pool_budget sets min_stop once the following candidates have taken this many events. Unlike a
 * time limit, that gives the same result on every host. */
void min_pool_budget(struct min_pool *pool, uint64_t events);

uint64_t min_pool_replays(const struct min_pool *pool); /* so far, cached verdicts left out */
uint64_t min_pool_cached(const struct min_pool *pool);

extern volatile sig_atomic_t min_stop; /* set by a signal, or when time is over */

/* The program that replays, for what people are told. */
extern const char *min_simulator;

/* min_record replays `from` in this process and records it, on the calm base, into *plan. False: no
 * memory. */
bool min_record(const struct octo_plan *from, const struct octo_machine *machine,
                struct octo_plan *plan, struct min_replay *replay);

/* min_normalize replays plan in this process and leaves in it the lines that were asked for and
 * differ from the calm base, each with when it took effect. *replay is what that came to. False: no
 * memory. */
bool min_normalize(struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
                   struct min_replay *replay);

/* min_confirm checks that a plan for an endless loop also exceeds the full limit on a callback's
 * CPU time, not only the search's short one. It returns true for every other failure. */
bool min_confirm(const struct octo_plan *plan, const struct octo_machine *machine);

/* min_run replays in this process, with a watcher if there is one (NULL: none). False: no memory.
 */
bool min_run(const struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
             const struct octo_watch *watch, struct octo_sim_result *result);

/* ---- Shrinking ------------------------------------------------------------------------------- */

struct min_search {
    struct min_pool *pool;
    const struct octo_machine *machine;
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t symptom;
    uint64_t culprit;      /* of best */
    bool any_culprit;      /* another operation may fail instead */
    bool moved;            /* best comes from another run than the given one */
    struct octo_plan best; /* arranged: see min_plan_arrange */
    struct min_cost cost;  /* of best */
    void (*progress)(void *context, const struct min_search *search, const char *phase);
    void *context;
};

/* min_plan_arrange moves the lines that give commands to the end, and counts the operations.
 * min_lines returns the number of other lines, and min_operations that of the operations of a
 * run. min_plan_header copies all but the lines. */
void min_plan_arrange(struct octo_plan *plan);
uint32_t min_lines(const struct octo_plan *plan);
uint32_t min_operations(const struct octo_plan *plan);
void min_plan_header(struct octo_plan *plan, const struct octo_plan *from);

/* min_machine_fails: the failure is one of the state machine. min_alike: the replay has the same
 * failure. min_bound returns the cost that a candidate may usually have. */
bool min_machine_fails(const struct min_search *search);
bool min_alike(const struct min_search *search, const struct min_replay *replay);
struct min_cost min_bound(const struct min_search *search);

/* min_adopt makes *plan the best one, and leaves it empty. min_take_first does so with the first
 * candidate that has the same failure, and returns its number, or UINT32_MAX if there is none. */
void min_adopt(struct min_search *search, struct octo_plan *plan, const struct min_replay *replay);
uint32_t min_take_first(struct min_search *search, min_candidate candidate, void *context,
                        struct min_cost bound);
void min_progress(const struct min_search *search, const char *phase);

/* min_random_below returns a number below `bound`, and advances the state. */
static inline uint32_t min_random_below(uint64_t *state, uint32_t bound)
{
    *state += OCTO_SPLITMIX_STEP;
    return (uint32_t)octo_range(octo_mix(*state), bound);
}

/* min_copy makes an independent copy of a search, whose plan the caller frees. False: no memory.
 * min_keep_if_fewer ends an experiment that began with such a copy: it keeps the search only if its
 * plan has fewer operations now, returns whether it has, and frees the other plan. */
bool min_copy(struct min_search *copy, const struct min_search *search) OCTO_MUST_USE;
void min_exchange(struct min_search *a, struct min_search *b);
bool min_keep_if_fewer(struct min_search *search, struct min_search *before);

/* These two turn the workload of best into `op` lines, and return false if the failure does not
 * survive that. min_list_operations keeps the faults and the start times. min_run_in_sequence is
 * for a failure of the state machine: it sends the commands one after another, without any fault.
 */
bool min_list_operations(struct min_search *search);
bool min_run_in_sequence(struct min_search *search);

/* min_fewer_operations removes `op` lines, which best must have, and returns whether it did. A
 * thorough pass also replaces and simplifies commands. */
bool min_fewer_operations(struct min_search *search, bool thorough);

/* min_operations_remove removes `count` operations of a plan that has more: number `from`, and then
 * every `step`th. */
void min_operations_remove(struct octo_plan *plan, uint32_t from, uint32_t count, uint32_t step);

/* min_operations_timed records best with the start time of every operation. False: no memory. */
bool min_operations_timed(const struct min_search *search, struct octo_plan *script);

/* min_wait replaces operations that only pass time by waiting. min_smaller_settings lowers the
 * settings that make the failure need many operations. Both need `op` lines, and return whether
 * fewer are left. */
bool min_wait(struct min_search *search);
bool min_smaller_settings(struct min_search *search);

/* min_perturb removes operations of a short plan while it changes start times and settings at
 * random, and returns whether it did. It needs `op` lines. */
bool min_perturb(struct min_search *search);

/* min_settings_of lists the settings of a plan's run. min_setting_set adds or changes the line of
 * one, and returns false if memory is exhausted. */
void min_settings_of(const struct min_search *search, struct plan_settings *settings);
bool min_setting_set(struct octo_plan *plan, uint8_t detail, uint64_t value) OCTO_MUST_USE;

/* min_make_readable records best with named values, commands and results. It returns false, and
 * changes nothing, if that recording does not have the same failure. min_round_times then rounds
 * its times and durations. */
bool min_make_readable(struct min_search *search);
void min_round_times(struct min_search *search);

/* min_profile_fix replaces the profile `any` by what the plan's seed draws, because the search
 * tries other seeds. */
void min_profile_fix(struct octo_plan *plan, const struct octo_machine *machine);

/* min_fewer_crashes removes crashes that later lines depend on only by their
 * numbers, moves the others to earlier operations, and returns whether it did anything.
 * min_fewer_losses is the last step: the power losses then keep every unsynced change that the
 * failure does not need to lose. */
bool min_fewer_crashes(struct min_search *search);
void min_fewer_losses(struct min_search *search);

/* min_shrink makes best as short as it can. min_programs does so for unmodified programs. */
void min_shrink(struct min_search *search);
void min_programs(struct min_search *search);

/* These are for the generated workload of programs, and need a readable recording. The first keeps
 * what the verdict cites, if that is enough, and returns when the cluster served. The second moves
 * the operations of a plan without faults to that time. The third removes operations, parts of
 * transactions and clients. */
octo_time_ns min_workload_guess(struct min_search *search);
void min_workload_sooner(struct min_search *search, octo_time_ns serves_ns);
void min_workload_shrink(struct min_search *search);

/* min_fewer_commands leaves out commands where a machine does wrong on a single node, without any
 * fault. */
void min_fewer_commands(struct min_search *search);

/* min_reseed looks for a smaller run with the same failure: with other schedule seed under the same
 * swarm configuration, and under other seeds. If it finds one, that becomes best, and it returns
 * true. */
bool min_reseed(struct min_search *search);

/* ---- The point of no return ------------------------------------------------------------------ */

struct min_no_return {
    octo_time_ns at_ns; /* Nearly every future from this time fails. OCTO_NEVER: unknown. */
    /* If the bisection was not completed, futures from this earlier time passed. Otherwise this is
     * OCTO_NEVER. */
    octo_time_ns after_ns;
};

struct min_no_return min_no_return_find(const struct min_search *search);

/* ---- Story ----------------------------------------------------------------------------------- */

/* min_story tells the events of a replay that matter, in words, and what breaks in the end: lines,
 * the caller's to free. NULL: no memory. */
char *min_story(const struct octo_plan *plan, const struct octo_machine *machine);

/* ---- Output ---------------------------------------------------------------------------------- */

struct min_output {
    const char *path; /* NULL: standard output */
    char place[PATH_MAX], beside[PATH_MAX + 8];
    bool moves;
    FILE *file; /* to write to */
};

/* min_output_open begins a file; what stands at `path` stays. False: errno. */
bool min_output_open(struct min_output *output, const char *path) OCTO_MUST_USE;

/* min_output_drop forgets it. min_output_close puts it in its place if it was written well. False:
 * errno, and what stood there is there still. */
void min_output_drop(struct min_output *output);
bool min_output_close(struct min_output *output, bool wrote) OCTO_MUST_USE;

/* ---- Picture --------------------------------------------------------------------------------- */

/* min_picture writes a replay as a page, and closes it. path: where the plan is; NULL: nowhere.
 * False: errno. */
bool min_picture(const struct octo_plan *plan, const struct octo_machine *machine, const char *path,
                 struct min_output *page) OCTO_MUST_USE;

#endif

/* The minimizer's private interface.
 *
 * - phases.c orders the phases, and program.h lists the rest of the program. output.c writes files.
 * - pool.c replays candidates on every core, and search.c keeps the best one.
 * - replay.c replays and records a plan in this process.
 * - shrink.c deletes and simplifies the lines of a plan. reseed.c looks for another run.
 * - operations.c turns the workload into `op` lines, and fewer.c removes and simplifies those.
 * - waiting.c and settings.c remove the operations that only pass time or reach a threshold.
 * - perturb.c removes the last few, by changing times and settings at random.
 * - crashes.c removes crashes that later lines count, and losses.c the lost changes of files.
 * - programs.c is the search for unmodified programs. cuts.c removes their faults and operations,
 *   and workload.c simplifies the operations. follow.h lists the steps that tie faults to events.
 * - guess.c tries only the operations that the verdict cites, before a job cuts anything.
 * - job.h offers that search to other commands, and cause.h tells the defects of its plans apart.
 * - changes.c finds the time from which such a candidate differs from the best plan.
 * - variables.c finds the values of `vary` that their failure needs.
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

#include "sim/base/save.h"
#include "sim/min/job.h"
#include "sim/plan/values.h"
#include "sim/scenario/vary.h"
#include "sim/sim.h"
#include "sim/view/view.h"
#include "sim/world/survey.h"
#include "sim/world/trace.h"

struct min_search;
struct min_times;

struct min_cost {
    uint64_t events, deliveries;
    octo_time_ns ns; /* when the run ended; ignored in a bound */
};

/* The search keeps thousands of these extracts of a struct run_result. */
struct min_replay {
    struct min_cost cost;
    enum octo_property property;
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t symptom, culprit; /* see struct octo_sim_result */
    uint64_t missing;          /* 1 more than the value that is lost or skipped, or 0 */
    bool missed;               /* The plan has given up a wait. */
    bool internal_error;       /* See judge_is_internal_error. `signature` then has the reason. */
    uint64_t overhead;         /* the work of the workers that it has ended, as events */
};

#define MIN_LOST      "consistency: lost"
#define MIN_LINES_MAX (1u << 22) /* most lines in a plan */
#define MIN_DATA_MAX  (1u << 26) /* most bytes of a plan's commands */

/* The operations of programs that the verdict of the given run cites. */
#define MIN_CITED_MAX 64u
struct min_citations {
    struct {
        uint32_t client;
        octo_time_ns began;
    } items[MIN_CITED_MAX];
    uint32_t count;
    octo_time_ns serves;   /* The cluster serves from then on, or from 0. */
    uint64_t start_events; /* until then */
    uint64_t keys;         /* Bit k % 64 is set if a cited operation has the key k. */
};

/* ---- Pool ------------------------------------------------------------------------------------ */

struct min_pool; /* worker processes that replay plans */

/* min_pool_create forks `jobs` processes for worlds no larger than `largest`. `usual_ns` is the CPU
 * time that the recording took; a replay that takes many times as long counts as not failing. On an
 * error it returns NULL and sets errno. */
struct min_pool *min_pool_create(uint32_t jobs, const struct octo_sim_options *largest,
                                 const struct octo_machine *machine, uint64_t usual_ns);
void min_pool_destroy(struct min_pool *pool);

/* min_pool_follow names the plan that candidates for programs are derived from, and its cost. All
 * must stay valid. A replay then leaves checkpoints up to its first change. min_pool_note returns,
 * once, why replays have begun at the start, or NULL. */
void min_pool_follow(struct min_pool *pool, const struct octo_plan *best,
                     const struct min_cost *cost, const struct min_citations *cited);
const char *min_pool_note(struct min_pool *pool);
/* min_pool_internal_error returns the reason of a candidate's internal error, or NULL. */
const char *min_pool_internal_error(const struct min_pool *pool);
/* min_pool_effort estimates the events of all such candidates after their first change. It depends
 * neither on checkpoints nor on the number of processes. */
uint64_t min_pool_effort(const struct min_pool *pool);

/* Builds candidate `number` of a list, or returns false if there is none. It may be called
 * speculatively, and more often than needed. The callee fills *plan, including its lines, and the
 * pool frees it. */
typedef bool (*min_candidate)(void *context, uint32_t number, struct octo_plan *plan);

/* min_pool_first replays candidates 0, 1, 2 ... until one fails with `signature` within the events
 * and deliveries of `bound`. It returns that candidate's number, or UINT32_MAX if there is none. On
 * success *plan and *replay describe the candidate, and the caller frees the plan. If min_stop is
 * set, it abandons the replays in progress and returns UINT32_MAX. */
uint32_t min_pool_first(struct min_pool *pool, const char *signature, struct min_cost bound,
                        min_candidate candidate, void *context, struct octo_plan *plan,
                        struct min_replay *replay);

/* min_pool_require sets the symptom that a candidate must have as well, and its culprit (0: any).
 */
void min_pool_require(struct min_pool *pool, uint64_t symptom, uint64_t culprit);

/* min_pool_admit lets a candidate pass for the failure if it has MIN_LOST with this `missing`. */
void min_pool_admit(struct min_pool *pool, uint64_t missing);

/* min_pool_budget sets min_stop once the following candidates have taken this many events. Unlike a
 * time limit, that gives the same result on every host. min_pool_work returns those so far. For
 * programs, both count as min_pool_effort does. */
void min_pool_budget(struct min_pool *pool, uint64_t events);
uint64_t min_pool_work(const struct min_pool *pool);

uint64_t min_pool_replays(const struct min_pool *pool); /* excludes cached verdicts */
uint64_t min_pool_cached(const struct min_pool *pool);

extern volatile sig_atomic_t min_stop; /* set by a signal, or when a limit is reached */

/* The name of the program that replays plans, for use in messages. */
extern const char *min_simulator;

/* min_record replays `from` in this process and records it, on the calm base, into *plan. It
 * returns false if memory is exhausted. With an `omission`, `from` must be a bare seed. */
bool min_record(const struct octo_plan *from, const struct octo_machine *machine,
                const struct omission *omission, struct octo_plan *plan, struct min_replay *replay);

/* min_normalize replays the plan in this process. It keeps only the lines that the run used and
 * that differ from the calm base, each with the time at which it took effect. *replay receives the
 * result. It returns false if memory is exhausted. */
bool min_normalize(struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
                   struct min_replay *replay);

/* min_confirm checks that a plan for an endless loop also exceeds the full limit on a callback's
 * CPU time, not only the search's short one. It returns true for every other failure. */
bool min_confirm(const struct octo_plan *plan, const struct octo_machine *machine);

/* min_run replays a plan in this process. `survey` may be NULL. It returns false if memory is
 * exhausted. */
bool min_run(const struct octo_plan *plan, const struct octo_machine *machine, uint64_t events,
             const struct run_survey *survey, struct octo_sim_result *result);
/* min_survey replays search->best to its end for a survey, and fails likewise. */
bool min_survey(const struct min_search *search, struct run_survey survey);

/* ---- Shrinking ------------------------------------------------------------------------------- */

/* What the best plan does with another value of a variable of `vary`. */
enum min_value { MIN_VALUE_UNTRIED, MIN_VALUE_FAILS, MIN_VALUE_PASSES, MIN_VALUE_UNCLEAR };

struct min_search {
    struct min_pool *pool;
    const struct octo_machine *machine;
    const struct min_job *job;   /* NULL: the search is that of a command line */
    enum min_depth depth;        /* of the present phase */
    const struct cause *cause;   /* NULL, or what each better plan keeps: see min_slips */
    bool needs_losses;           /* as min_losses_are_needed has said of the final plan */
    bool is_partial;             /* The plan of programs may have faults to spare. */
    enum octo_property property; /* of the failure */
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t symptom;
    uint64_t culprit;      /* of best */
    bool any_culprit;      /* another operation may fail instead */
    bool moved;            /* best comes from another run than the given one */
    struct octo_plan best; /* arranged: see min_plan_arrange */
    struct min_cost cost;  /* of best */
    uint8_t values[VARY_VARIABLES_MAX][VARY_VALUES_MAX]; /* Each is an enum min_value. */
    struct min_citations cited;
    struct min_events *events; /* for programs: see follow.h */
    uint64_t given_events;     /* of their given run */
    uint32_t given_nodes,
        given_operations; /* of the search that has found the failure of linked code */
    uint32_t tries;       /* A change to a plan of programs gets this many orders of threads. */
    bool guessed;         /* The waits of best are those of a guess, and not of the given run. */
    bool is_examined;     /* min_classes has tried each fault of best. */
    bool is_cited;        /* A guess has left only the operations that matter. */
    bool thorough;        /* No step has a limit of effort. */
    uint64_t
        effort_ends; /* Unless this is 0, nothing is tried once min_pool_effort has reached it, */
    bool sufficed;   /* and then this is set. */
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

/* min_purpose_count counts the lines of a purpose. min_purpose_drop removes them, and returns
 * whether there were any. min_lines_remove removes the lines from one index up to another. */
uint32_t min_purpose_count(const struct octo_plan *plan, uint8_t purpose);
bool min_purpose_drop(struct octo_plan *plan, uint8_t purpose);
void min_lines_remove(struct octo_plan *plan, uint32_t from, uint32_t to);

/* min_machine_fails returns true if the failure is in the state machine. min_alike returns true if
 * the replay has the same failure. min_bound returns the usual limit on a candidate's cost. */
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

/* min_copy makes an independent copy of a search, whose plan the caller frees. It returns false if
 * memory is exhausted. min_keep_if_fewer ends an experiment that began with such a copy: it keeps
 * the search only if its plan now has fewer operations, returns whether it does, and frees the
 * other plan. */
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

/* min_operations_timed records best with the start time of every operation. It returns false if
 * memory is exhausted. */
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
 * its times and durations. It begins with min_round_all, which tries all of them at once, and
 * returns true if the coarsest grain works. */
bool min_make_readable(struct min_search *search);
bool min_round_all(struct min_search *search);
void min_round_times(struct min_search *search);

/* min_profile_fix replaces the profile `any` by the one that the plan's seed draws, because the
 * search tries other seeds. */
void min_profile_fix(struct octo_plan *plan, const struct octo_machine *machine);

/* min_fewer_crashes removes crashes on which later lines depend only through their incarnation and
 * operation numbers, moves the others to earlier operations, and returns whether it changed
 * anything. min_fewer_losses is the last step for an engine: the power losses then keep every
 * unsynced change that the failure does not need to lose. */
bool min_fewer_crashes(struct min_search *search);
void min_fewer_losses(struct min_search *search);

/* min_power_losses_kill turns each power loss of linked code into a kill, if that is enough.
 * min_seeded_rate gives its final plan a rate. */
struct batch_settings;
void min_power_losses_kill(struct min_search *search);
void min_seeded_rate(struct min_search *search, struct batch_settings settings);

/* min_linked_record turns a readable plan of linked code back into a recording that min_shrink can
 * take. It returns false, and changes nothing, if that does not have the failure. */
[[nodiscard]] bool min_linked_record(struct min_search *search);

/* min_programs_losses names the lost changes that a plan of programs needs, and keeps all others.
 */
void min_programs_losses(struct min_search *search);

/* min_losses_are_needed says whether the failure of such a plan is gone if any one of its power
 * losses loses nothing. The events must be those of that plan. */
bool min_losses_are_needed(const struct min_search *search);

/* min_programs_confirm replaces the plan of programs by the recording of its run.
 * It returns false if the failure is gone. It also fills *times, unless that is NULL. */
bool min_programs_confirm(struct min_search *search, struct min_times *times);

/* min_shrink makes best as short as it can. min_programs does so for a readable recording of
 * unmodified programs. */
void min_shrink(struct min_search *search);
void min_programs(struct min_search *search);

/* A plan of programs is short if it has at most so many lines and operations. */
#define MIN_SHORT_LINES      3u
#define MIN_SHORT_OPERATIONS 10u

/* min_effort_bound lets the next steps cost as much as so many of the given run. */
void min_effort_bound(struct min_search *search, uint32_t runs);
bool min_effort_is_spent(struct min_search *search);

/* min_cuts removes lines of a plan of programs, and with `operations` those too, for as long as
 * that seems promising. The last fault stays. */
void min_cuts(struct min_search *search, bool operations);

/* min_try tries a changed copy of such a plan, and frees it. It tries at most `orders` orders of
 * threads, and at most search->tries. */
#define MIN_ORDERS 3u
bool min_try(struct min_search *search, struct octo_plan *plan, uint32_t orders, const char *phase);

/* min_start_end returns a time at which the first election is over. min_line_end returns when the
 * fault of a line ends. */
octo_time_ns min_start_end(const struct min_search *search);
octo_time_ns min_line_end(const struct octo_plan_line *line);

/* min_is_small says whether a line of programs concerns one message, file, clock or thread, and
 * min_is_luck whether it only changes the order of threads. */
bool min_is_small(const struct octo_plan_line *line);
bool min_is_luck(const struct octo_plan_line *line);

/* min_first_change estimates the time from which the runs of two such plans differ, or returns
 * OCTO_NEVER. */
octo_time_ns min_first_change(const struct octo_plan *a, const struct octo_plan *b);

/* min_citations_of counts how often the operation of a line is cited. min_operation_relevance is at
 * least 1, and higher for an operation that writes, or that has a key of a cited one. */
uint32_t min_citations_of(const struct min_citations *cited, const struct octo_plan_line *line);
uint32_t min_operation_relevance(const struct min_search *search,
                                 const struct octo_plan_line *line);

/* min_clients_remove makes the clients that have operations the first ones, and the only ones. It
 * returns false, and changes nothing, unless that leaves fewer. */
bool min_clients_remove(struct octo_plan *plan);

/* min_operation_is_cited says whether a guess keeps that line of best. */
bool min_operation_is_cited(const struct min_search *search, const struct octo_plan_line *line,
                            bool only_writes);

/* These are for the generated workload of programs. The first keeps what the verdict cites, if that
 * is enough. The second moves the operations of a plan without faults to the start. The last
 * removes their parts, and clients. */
void min_workload_guess(struct min_search *search);
void min_workload_sooner(struct min_search *search);
void min_workload_shrink(struct min_search *search);

/* min_variables fills search->values, once best has its rate. min_variables_write prints them, with
 * `before` in front of each line. */
void min_variables(struct min_search *search);
void min_variables_write(const struct min_search *search, const char *before, FILE *out);

/* min_fewer_commands removes commands if a state machine fails on a single node, without any
 * fault. */
void min_fewer_commands(struct min_search *search);

/* min_reseed looks for a smaller run with the same failure: with other schedule seeds under the
 * same swarm configuration, and with other seeds. If it finds one, that becomes best, and it
 * returns true. */
bool min_reseed(struct min_search *search);

/* ---- The point of no return ------------------------------------------------------------------ */

struct min_no_return {
    octo_time_ns at_ns; /* Nearly every future from this time fails. OCTO_NEVER: unknown. */
    /* If the bisection was not completed, futures from this earlier time passed. Otherwise this is
     * OCTO_NEVER. */
    octo_time_ns after_ns;
};

/* The times at which the point is sought, ascending. The caller frees `items`. */
struct min_times {
    octo_time_ns *items;
    size_t count, capacity;
    bool failed;
    bool coarse;        /* Only faults and operations count, */
    octo_time_ns first; /* from this time on, */
    bool ended;         /* until the final reads begin. */
    bool of_test;       /* The delays of threads count as faults. */
};

/* min_times_begin prepares *times for a run of the plan, and min_times_take is its survey's
 * `traced`, with `times` as the context. min_no_return_find makes that run itself unless *times has
 * been filled. */
void min_times_begin(struct min_times *times, const struct octo_plan *plan);
void min_times_take(void *context, const struct trace_event *event);
struct min_no_return min_no_return_find(const struct min_search *search, struct min_times *times);

/* min_no_return_mark gives the plan the point, unless it is only known within a wide interval. It
 * returns false if memory is exhausted. */
bool min_no_return_mark(struct octo_plan *plan, struct min_no_return point) OCTO_MUST_USE;

/* ---- Story ----------------------------------------------------------------------------------- */

/* min_view replays best, which must have its final form, into a view that the caller destroys. For
 * programs it also runs best without faults, and gives it the header `routine`. `path` is the
 * plan's file, or NULL if it has none. It returns NULL if memory is exhausted, and otherwise sets
 * *replay to the outcome of best, which runs from the start. */
struct view *min_view(struct min_search *search, const char *path, struct min_replay *replay);

/* min_cause_find describes the run of best, and also gives a job that cause. Its plan need not be
 * final, so it counts no faults. False: memory is exhausted. */
[[nodiscard]] bool min_cause_find(struct min_search *search, struct cause *cause);

/* The search keeps only the signature, so it may slip to other files, or to a listed defect that
 * needs no file operation. min_slips says whether a candidate that fails has left search->cause. */
bool min_slips(const struct min_search *search, const struct octo_plan *plan);

/* min_story returns the lines of the story, for the caller to free. It returns NULL if the view is
 * NULL or memory is exhausted. */
char *min_story(struct view *view);

/* ---- Picture --------------------------------------------------------------------------------- */

/* min_picture writes the view of best as a page, and closes the page. On an error, or if the view
 * is NULL, it returns false and sets errno. */
bool min_picture(const struct min_search *search, struct view *view,
                 struct save *page) OCTO_MUST_USE;

#endif

/* The steps that make a plan of programs follow them (docs/failures.md).
 *
 * - events.c runs the best plan, and keeps its events.
 * - anchors.c chooses the events that faults wait for, and patterns.c describes them.
 * - follow.c frees a recording from its counts, so that lines can be cut, and errors.c does so for
 *   disk errors.
 * - rates.c chooses the form of a small plan that fails under the most schedules.
 * - retreat.c goes back to a larger plan if that one fails under hardly any. */
#ifndef OCTO_SIM_MIN_FOLLOW_H
#define OCTO_SIM_MIN_FOLLOW_H

#include "sim/min/min.h"
#include "sim/plan/variants.h"
#include "sim/plan/waits.h"

#define MIN_FEW_FAULTS 5u
#define MIN_MANY_OPERATIONS \
    30u /* A failure that needs more needs load, which is better generated. */

/* ---- events.c -------------------------------------------------------------------------------- */

/* An entry without a kind is a lost change: `text` is its word, and `target` its path. */
struct min_event {
    octo_time_ns at;
    octo_node_id leader;
    struct node_event event;
    char *texts; /* This holds those of `event`. */
};

/* A file operation that could have had an `io-fault`. */
struct min_site {
    struct octo_key key;
    octo_time_ns at;
    size_t events_before;
    bool failed;
};

struct min_events {
    struct min_event *items; /* in their order; only the first million */
    size_t count;
    struct min_site *sites; /* likewise */
    size_t site_count;
    struct min_citations cited;
    struct min_times *times; /* only during min_events_record */
    uint64_t loose; /* Bit n: the nth fault from the last needs no event (min_anchors_probe). */
    uint64_t name;  /* of the plan that has the times and the nodes of these events */
};

/* min_events_record is min_record, and also replaces search->events and search->cited. It fills
 * *times, unless that is NULL. */
bool min_events_record(struct min_search *search, const struct octo_plan *from,
                       struct min_times *times, struct octo_plan *plan, struct min_replay *replay);
/* min_events_update makes them those of the best plan, unless they are. False: its failure is gone,
 * or the search is stopped. */
bool min_events_update(struct min_search *search);
/* min_time_recorded moves a time after the waits of a plan to the clock of its recording. */
octo_time_ns min_time_recorded(const struct octo_plan *recording, const struct octo_plan *plan,
                               octo_time_ns time);
void min_events_free(struct min_events *events);

/* ---- patterns.c: these leave out the words with digits, which differ between runs ------------ */

/* min_trigger_of returns false if nothing is left of an event's text. min_numbered_trigger_of
 * then takes the first number of a line, which may count the program's work. */
bool min_trigger_of(const struct node_event *event, struct trigger *trigger);
bool min_numbered_trigger_of(const struct node_event *event, struct trigger *trigger);

/* ---- anchors.c: the plan must have the times and the nodes of the events --------------------- */

enum min_anchor {
    ANCHOR_RARE = 1u << 0,      /* The last fault follows a rare event, */
    ANCHOR_NEAR = 1u << 1,      /* and the last event of its node, */
    ANCHOR_ANSWER = 1u << 2,    /* and the last answer to a client. */
    ANCHOR_EARLIER = 1u << 3,   /* Other faults follow events that are hardly near by chance. */
    ANCHOR_ELECTIONS = 1u << 4, /* Elections are awaited, and answers that operations follow. */
    ANCHOR_FOR_CUTS = 1u << 5,  /* No trigger or error relies on an earlier fault. */
    ANCHOR_COUNTED = 1u << 6,   /* No wait has `from=`. A frequent event follows a counted sync, */
    ANCHOR_LINES = 1u << 7,     /* or rather a line of output. */
    ANCHOR_ERRORS = 1u << 8,    /* Each disk error follows an event, instead of a count. */
};

/* min_start_anchor gives a plan without waits one for the cluster's start. Its run stays the same.
 * min_anchors_set replaces all other waits. A `crash-at-io` line that gets one becomes timed. */
void min_start_anchor(struct octo_plan *plan, const struct min_events *events);
void min_anchors_set(struct octo_plan *plan, const struct min_events *events, uint32_t wanted);
/* min_anchors_probe finds out which of the last `count` faults of the best plan are near an event
 * only by chance. */
void min_anchors_probe(struct min_search *search, uint32_t count);
/* min_is_anchor says whether a line is such another wait. */
bool min_is_anchor(const struct octo_plan_line *line);

/* ---- errors.c: the plan must have the times and the nodes of the events ---------------------- */

/* min_error_site returns the operation that a line has made fail, or NULL. min_error_event returns
 * the event from which to count up to that, or NULL. */
bool min_is_error(const struct octo_plan_line *line);
const struct min_site *min_error_site(const struct min_events *events,
                                      const struct octo_plan_line *line);
const struct min_event *min_error_event(const struct min_events *events,
                                        const struct min_site *site);

/* min_error_float lets such a line count the operations that come from a time on, and after so many
 * events. min_errors_float lets each count from the client's operation before it, which keeps the
 * run as it is. min_errors_count lets all of them count from the start of a life again. */
void min_error_float(struct octo_plan_line *line, const struct min_events *events,
                     octo_time_ns from, size_t events_before);
void min_errors_float(struct octo_plan *plan, const struct min_events *events);
void min_errors_count(struct octo_plan *plan, const struct min_events *events);

/* ---- follow.c -------------------------------------------------------------------------------- */

/* min_is_fault says whether a line is neither small, an operation, a wait nor a branch. min_faults
 * counts those. min_fault_at and min_last_fault return the index of one, or the count of lines. */
bool min_is_fault(const struct octo_plan_line *line);
bool min_is_operation(const struct octo_plan_line *line);
uint32_t min_faults(const struct octo_plan *plan);
uint32_t min_fault_at(const struct octo_plan *plan, uint32_t number);
uint32_t min_last_fault(const struct octo_plan *plan);

/* These three end the program if memory is exhausted. min_line_insert puts a line before the others
 * of its time. */
struct octo_plan min_plan_copy(const struct octo_plan *plan);
void min_line_insert(struct octo_plan *plan, const struct octo_plan_line *line);
void min_text_set(struct octo_plan *plan, struct octo_plan_line *line, enum plan_value name,
                  const char *text);
/* min_fails says whether a plan has the failure, and frees it. The best one stays. */
bool min_fails(const struct min_search *search, struct octo_plan *plan);
/* min_lines_drop returns whether it has removed any. */
bool min_lines_drop(struct octo_plan *plan, bool (*drops)(const struct octo_plan_line *line));
/* min_fault_remove removes a line with the waits that depend on it. After a crash, it also removes
 * what is counted within the life that this began, and lowers later incarnations. */
void min_fault_remove(struct octo_plan *plan, uint32_t index);
/* min_crash_time turns a `crash-at-io` line into a power loss just after its instant. */
void min_crash_time(struct octo_plan_line *line);
/* min_time_insert moves all that comes after a time, and the ends of the faults that span it. */
void min_time_insert(struct octo_plan *plan, octo_time_ns at, int64_t ns);

/* min_operation_before returns the time of the operation with which the line of a message or a
 * file moves, or else the line's own. */
octo_time_ns min_operation_before(const struct octo_plan *plan, const struct octo_plan_line *line);

/* min_tail_cut removes the faults after the last needed one. min_loosen anchors that, and drops the
 * small lines; the events must be those of the best plan up to there. min_lines_float frees the
 * faults of messages and files from their counts. */
void min_tail_cut(struct min_search *search);
void min_loosen(struct min_search *search);
void min_lines_float(struct min_search *search);
/* min_faults_spare tries a plan with few faults without each of them, once its operations are cut.
 */
void min_faults_spare(struct min_search *search);

/* ---- losses.c -------------------------------------------------------------------------------- */

/* min_losses_name gives a timed power loss the patterns of all that it has lost, if they fit. */
void min_losses_name(struct octo_plan *plan, uint32_t index, const struct min_events *events);
/* min_final_losses_name puts them into the rate, if the final check has the only fault. */
void min_final_losses_name(struct min_search *search);

/* ---- preemptions.c --------------------------------------------------------------------------- */

/* min_preemptions_drop removes all of them at once, or else all but the long stalls, which become
 * pauses. */
void min_preemptions_drop(struct min_search *search);

/* min_preemptions_name lets the last few preemptions name functions, if the failure survives.
 * min_preemptions_guess tries that briefly for a test of threads, which can save all cuts. */
void min_preemptions_guess(struct min_search *search);
void min_preemptions_name(struct min_search *search);

/* min_function_stall adds a line that stalls threads in a function, from a time on. `number`
 * chooses one of the forms of such a line, of which 0 is the loosest. min_stall_from returns that
 * time for a preemption of a recording, which is 0 unless it is late. */
#define MIN_STALL_FORMS 5u
void min_function_stall(struct octo_plan *plan, const struct code_place *place, uint32_t number,
                        octo_time_ns from);
octo_time_ns min_stall_from(octo_time_ns at);

/* ---- guess.c --------------------------------------------------------------------------------- */

/* min_guess tries only the operations that the verdict cites, with the faults near them, and says
 * whether that has become the best plan. The events must be those of the best plan. */
bool min_guess(struct min_search *search);

/* min_last_fault_guess tries all operations with only the last fault, which min_tail_cut has shown
 * to be needed. The events must be those of the best plan up to there. */
bool min_last_fault_guess(struct min_search *search);

/* min_lines_sooner (programs.c) moves all lines of a candidate to just after the start, and says
 * whether that saves a second. */
bool min_lines_sooner(const struct min_search *search, struct octo_plan *plan);

/* ---- victim.c -------------------------------------------------------------------------------- */

/* min_victim_guess tries only the last crashes of one node, if many faults end in a `crash`. The
 * events must be those of the best plan up to its last fault. */
void min_victim_guess(struct min_search *search);

/* If a node has exited as it started again, min_restart_guess tries only the crash before that, and
 * says whether that has become the best plan. The events must be those of the best plan. */
bool min_restart_guess(struct min_search *search);

/* ---- classes.c ------------------------------------------------------------------------------- */

/* min_classes examines the failure of a job, before min_programs shrinks it. min_end_cut
 * (programs.c) removes the end of the run. */
void min_classes(struct min_search *search, fault_set suspects);
void min_end_cut(struct min_search *search);

/* min_restarts_kill turns power losses, SIGTERMs and disk errors into kills if the failure stays.
 */
void min_restarts_kill(struct min_search *search);

/* ---- handover.c ------------------------------------------------------------------------------ */

/* If the verdict cites a write before an election and an operation after it, min_handover_guess
 * writes a plan with only those, which the caller frees. The events must be those of the best plan.
 */
bool min_handover_guess(const struct min_search *search, struct octo_plan *plan) OCTO_MUST_USE;
/* min_handover_try makes that the best plan if it fails under two schedules, and says whether. */
bool min_handover_try(struct min_search *search);

/* ---- rates.c --------------------------------------------------------------------------------- */

/* `clients` is their number in the given run. Unless `rate` is NULL, the most promising form first
 * becomes the best plan, and stays if that function can give it a high rate. */
void min_most_failing(struct min_search *search, uint64_t clients,
                      bool (*rate)(struct min_search *search));
/* min_is_counted says whether a line concerns one message or thread. */
bool min_is_counted(const struct octo_plan_line *line);

/* ---- retreat.c ------------------------------------------------------------------------------- */

/* The best plans between the steps of a search, from the given one on. */
#define MIN_MILESTONES 4u
struct min_milestones {
    struct octo_plan plans[MIN_MILESTONES];
    uint32_t count;
};

void min_milestone_add(struct min_milestones *milestones, const struct min_search *search);
void min_milestones_free(struct min_milestones *milestones);

/* min_retreat replaces the best plan by one that fails under other schedules too, and says whether
 * it has found one. That plan then needs min_programs_confirm. */
bool min_retreat(struct min_search *search, const struct min_milestones *milestones);

/* ---- window.c -------------------------------------------------------------------------------- */

/* min_window_find adds `window` to the rate of the best plan, if its last fault has one. The events
 * must be those of that plan. */
void min_window_find(struct min_search *search);

#endif

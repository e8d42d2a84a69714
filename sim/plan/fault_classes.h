/* The classes of the faults in a plan of programs. All is pure. Private to sim/. */
#ifndef OCTO_SIM_PLAN_FAULT_CLASSES_H
#define OCTO_SIM_PLAN_FAULT_CLASSES_H

#include "sim/base/fault_sets.h"
#include "sim/plan.h"

/* plan_line_class returns the class of a line's fault. That is FAULT_CLASS_NONE for a wait, an
 * operation, a line with `none`, the steps `start` and `heal`, the action for `check-episodes`, and
 * the outcome of another fault, such as a lost change. A step has the class of what it does, though
 * no seed can leave it out. A power loss has its class even if it loses nothing. A last restart
 * without `how=` counts as one with SIGTERM. */
enum fault_class plan_line_class(const struct octo_plan *plan, const struct octo_plan_line *line);

/* plan_decision_class is the same without the plan's texts, so it takes any action for a fault.
 * Only a step needs `options`. */
enum fault_class plan_decision_class(const struct octo_sim_options *options,
                                     const struct octo_plan_line *line);

/* plan_fault_counts counts the lines of each class, in a recorded or a minimized plan. A base other
 * than `calm` has further faults, which it cannot count. For other hosts, all counts are 0.
 *
 * The power loss of a final check has no line. It counts only if the plan expects a failure that
 * nothing else explains: there is no other fault, and no `rate` denies that losses are needed. The
 * result of a replay says whether that power loss has lost anything. */
struct fault_counts plan_fault_counts(const struct octo_plan *plan);

#endif

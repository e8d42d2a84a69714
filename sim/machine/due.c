#include "sim/machine/due.h"

#include <inttypes.h>
#include <stdio.h>

#define OVERDUE_CALLS 16u /* fewer than these explain nothing */
#define CALLS_MAX     1000u
#define BACKLOG_TIMES 8u
#define CAUSE_BYTES   256u

#define NO_PROGRESS (PROPERTY_BIT(LIVENESS) | PROPERTY_BIT(AVAILABILITY) | PROPERTY_BIT(BOUNDED))

void due_restored(struct due_notes *notes, octo_node_id node, uint64_t event, octo_time_ns saved,
                  const struct octo_machine_context *context)
{
    if (context->due == saved || notes->lost.noted)
        return;
    notes->lost.noted = true;
    notes->lost.node = node;
    notes->lost.event = event;
    notes->lost.saved = saved;
    notes->lost.restored = context->due;
}

static bool lost_cause(const struct due_notes *notes, char cause[CAUSE_BYTES])
{
    char who[32] = "a backup command";

    if (!notes->lost.noted)
        return false;
    if (notes->lost.node != 0)
        (void)snprintf(who, sizeof who, SAY_NODE, notes->lost.node);
    (void)snprintf(cause, CAUSE_BYTES,
                   ABOUT_RESTORE "restore does not set context->due as apply did; %s"
                                 " restored a snapshot at event " SAY_EVENT " and had due %" PRIu64
                                 ", but the state that wrote it had due %" PRIu64,
                   who, notes->lost.event, notes->lost.restored, notes->lost.saved);
    return true;
}

static void overdue_text(const struct due_notes *notes, octo_node_id node, char cause[CAUSE_BYTES])
{
    (void)snprintf(
        cause, CAUSE_BYTES,
        "apply never moves context->due past log time; " SAY_NODE " was called for it %" PRIu64
        " times in a row (the limit is overdue_calls_max), and due is %" PRIu64
        " at log time %" PRIu64,
        node, notes->overdue[node].calls, notes->overdue[node].due, notes->overdue[node].time);
}

static bool overdue_cause(const struct due_notes *notes, char cause[CAUSE_BYTES])
{
    octo_node_id most = 1;

    for (octo_node_id node = 2; node <= OCTO_SIM_NODES_MAX; node++) {
        if (notes->overdue[node].calls > notes->overdue[most].calls)
            most = node;
    }
    if (notes->overdue[most].calls < OVERDUE_CALLS)
        return false;
    overdue_text(notes, most, cause);
    return true;
}

bool due_overdue(struct due_notes *notes, octo_node_id node,
                 const struct octo_machine_context *context, bool changed, char why[OCTO_WHY_BYTES])
{
    const struct octo_machine_tests *const tests = octo_machine_tests();
    const uint64_t most =
        tests != NULL && tests->overdue_calls_max != 0 ? tests->overdue_calls_max : CALLS_MAX;
    notes->overdue[node].calls++;
    notes->overdue[node].idle = changed ? 0 : notes->overdue[node].idle + 1;
    notes->overdue[node].due = context->due;
    notes->overdue[node].time = context->time;
    if (notes->overdue[node].idle < most && notes->overdue[node].calls < BACKLOG_TIMES * most)
        return true;
    overdue_text(notes, node, why);
    return false;
}

void due_explain(const struct due_notes *notes, bool diverged, struct octo_verdict *verdict)
{
    const uint32_t property = 1u << verdict->property;
    char cause[CAUSE_BYTES];
    char why[OCTO_WHY_BYTES];

    if (!((diverged || (property & DIVERGENCE) != 0) && lost_cause(notes, cause)) &&
        !((property & NO_PROGRESS) != 0 && overdue_cause(notes, cause)))
        return;
    (void)snprintf(why, sizeof why, "%s; then %.24s: ", cause,
                   octo_property_text(verdict->property));
    verdict_extend(verdict, OCTO_PROPERTY_MACHINE, why, "");
}

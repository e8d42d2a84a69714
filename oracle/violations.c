/* Records the first violation, and the first check that could not finish. */
#include "oracle/oracle_state.h"

#include <stdarg.h>
#include <stdio.h>

static void report_write(char report[VERDICT_REPORT_BYTES], const char *format, va_list arguments)
{
    (void)vsnprintf(report, VERDICT_REPORT_BYTES, format, arguments);
}

static void verdict_break(struct octo_oracles *oracles, enum octo_property property, uint64_t event,
                          const char *format, va_list arguments)
{
    struct octo_verdict *verdict = &oracles->verdict;
    char report[VERDICT_REPORT_BYTES];

    octo_assert(property != OCTO_PROPERTY_NONE);
    if (verdict->property != OCTO_PROPERTY_NONE || !oracle_judges(oracles, property))
        return; /* only the first violation counts */
    verdict->event = event;
    report_write(report, format, arguments);
    verdict_set(verdict, property, report, false);
    oracles->stopped = true;
}

void octo_oracles_break(struct octo_oracles *oracles, enum octo_property property, uint64_t event,
                        const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    verdict_break(oracles, property, event, format, arguments);
    va_end(arguments);
}

/* Returns true if the property depends on the state machine, and that is not deterministic. */
static bool machine_unsteady(struct octo_oracles *oracles, enum octo_property property)
{
    const uint32_t machines = 1u << OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX |
                              1u << OCTO_PROPERTY_CONVERGENCE | 1u << OCTO_PROPERTY_NO_LOST_WRITE |
                              1u << OCTO_PROPERTY_EXACTLY_ONCE | 1u << OCTO_PROPERTY_REPLIES |
                              1u << OCTO_PROPERTY_LINEARIZABLE | 1u << OCTO_PROPERTY_OUTCOME;

    if ((machines >> property & 1) == 0)
        return false;
    oracles->asking = true;
    const bool steady = oracle_machine_steady(oracles);
    oracles->asking = false;
    return !steady;
}

void oracle_break(struct octo_oracles *oracles, enum octo_property property, const char *format,
                  ...)
{
    va_list arguments;

    /* A violation found after the oracles ran out of memory is not the kernel's fault. */
    if (oracles->stopped || oracles->asking)
        return;
    const bool unsteady = machine_unsteady(oracles, property);
    va_start(arguments, format);
    verdict_break(oracles, property, oracles->event, format, arguments);
    va_end(arguments);
    if (unsteady && oracles->verdict.property == property)
        verdict_extend(&oracles->verdict, property,
                       ABOUT_STATE
                       "the machine is not deterministic: the same commands, applied twice, end in "
                       "different states or results" SAY_SIGNATURE_ENDS SAY_NOTE(" ("),
                       SAY_NOTE(")"));
}

void oracle_undecided(struct octo_oracles *oracles, const char *format, ...)
{
    struct octo_verdict *verdict = &oracles->verdict;
    char report[VERDICT_REPORT_BYTES];
    va_list arguments;

    if (verdict->undecided)
        return;
    va_start(arguments, format);
    report_write(report, format, arguments);
    va_end(arguments);
    verdict_undecided(verdict, report);
}

void oracle_disagreement(struct octo_oracles *oracles, const char *format, ...)
{
    char report[VERDICT_REPORT_BYTES],
        why[VERDICT_REPORT_BYTES + sizeof VERDICT_INTERNAL_ERROR + 2];
    va_list arguments;

    va_start(arguments, format);
    report_write(report, format, arguments);
    va_end(arguments);
    (void)snprintf(why, sizeof why, VERDICT_INTERNAL_ERROR ": %s", report);
    verdict_undecided(&oracles->verdict, why);
}

void octo_oracles_undecided(struct octo_oracles *oracles, const char *why)
{
    oracle_undecided(oracles, "%s", why);
    oracles->stopped = true;
}

#include "sim/main/report/cases.h"

#include <inttypes.h>

#define NAME_COLUMNS 24

#define VACUOUS_RUNS_LEAST 10u /* Fewer may be chance, */
#define VACUOUS_ONE_IN     4u  /* and so may a smaller share. */

/* A correct kernel is late in far fewer runs, and so few late runs may be chance. */
constexpr uint64_t LATE_RUNS_LEAST = 4;
constexpr uint64_t LATE_ONE_IN = 500;

struct sim_cases sim_cases_of(const struct case_counts *counts, size_t check)
{
    octo_assert(check < COUNTED_CHECK_COUNT);
    return (struct sim_cases){counts->judged[check], counts->exempted[check],
                              counts->not_judged[check]};
}

bool sim_cases_any(struct sim_cases cases)
{
    return (cases.judged | cases.exempted | cases.not_judged) != 0;
}

double sim_cases_percent(struct sim_cases cases)
{
    const double exempted = (double)cases.exempted;

    return cases.exempted == 0 ? 0 : 100 * exempted / (exempted + (double)cases.judged);
}

bool sim_cases_often_missed(struct sim_cases exercised)
{
    return exercised.not_judged != 0 &&
           exercised.not_judged * VACUOUS_ONE_IN >= exercised.not_judged + exercised.judged;
}

bool sim_cases_vacuous(struct sim_cases exercised, char *why, size_t why_bytes)
{
    const uint64_t vacuous = exercised.not_judged, runs = vacuous + exercised.judged;

    if (vacuous < VACUOUS_RUNS_LEAST || !sim_cases_often_missed(exercised))
        return false;
    (void)snprintf(why, why_bytes,
                   "non-vacuous: %" PRIu64 " of %" PRIu64
                   " runs acknowledged no operation, or missed a fault or a required event",
                   vacuous, runs);
    return true;
}

bool sim_cases_often_late(struct sim_cases in_time)
{
    return in_time.exempted >= LATE_RUNS_LEAST &&
           in_time.exempted * LATE_ONE_IN >= in_time.exempted + in_time.judged;
}

bool sim_cases_late(struct sim_cases in_time, uint64_t seed, char *why, size_t why_bytes)
{
    const uint64_t late = in_time.exempted, runs = late + in_time.judged;

    if (!sim_cases_often_late(in_time))
        return false;
    (void)snprintf(why, why_bytes,
                   "late: %" PRIu64 " of %" PRIu64 " runs exceeded a time bound; --seed %" PRIu64
                   " --strict shows one",
                   late, runs, seed);
    return true;
}

void sim_cases_heading(FILE *out, int indent)
{
    fprintf(out, "%*s%-*s %14s %12s %8s %11s\n", indent, "", NAME_COLUMNS, "cases of checks",
            "judged", "exempted", "share", "not judged");
}

void sim_cases_row(FILE *out, int indent, const char *name, struct sim_cases cases)
{
    fprintf(out, "%*s  %-*s %14" PRIu64 " %12" PRIu64 " %6.1f %% %11" PRIu64 "\n", indent, "",
            NAME_COLUMNS - 2, name, cases.judged, cases.exempted, sim_cases_percent(cases),
            cases.not_judged);
}

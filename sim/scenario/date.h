/* The day on which the wall clocks of programs start, at midnight in UTC. A date is a count of
 * nanoseconds since 1970. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_DATE_H
#define OCTO_SIM_SCENARIO_DATE_H

#include "sim/scenario/programs.h"

#define DAY_NS       (86400 * OCTO_SECOND)
#define DATE_DEFAULT "2026-01-01"
#define DATE_BYTES   sizeof DATE_DEFAULT
#define DATE_WANTS   "a date from 1980-01-01 to 2199-12-31"

/* date_parse accepts only the form that date_text writes, and the range of DATE_WANTS. */
bool date_parse(const char *text, uint64_t *date_ns) OCTO_MUST_USE;
void date_text(uint64_t date_ns, char text[DATE_BYTES]);

/* programs_date returns that of the key `date`, or DATE_DEFAULT. */
uint64_t programs_date(const struct programs *programs);

#endif

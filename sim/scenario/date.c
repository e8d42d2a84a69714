#include "sim/scenario/date.h"

#include "sim/scenario/keys.h"

#include <time.h>

void date_text(uint64_t date_ns, char text[DATE_BYTES])
{
    const time_t seconds = (time_t)(date_ns / OCTO_SECOND);
    struct tm day;
    const bool fits =
        gmtime_r(&seconds, &day) != NULL && strftime(text, DATE_BYTES, "%Y-%m-%d", &day) > 0;

    octo_assert(fits);
}

/* timegm turns February 30 into a day of March, so the text has to come out again. */
bool date_parse(const char *text, uint64_t *date_ns)
{
    struct tm day = {.tm_year = 0};
    char again[DATE_BYTES];

    if (strptime(text, "%Y-%m-%d", &day) == NULL || day.tm_year < 80 || day.tm_year > 299)
        return false;
    *date_ns = (uint64_t)timegm(&day) * OCTO_SECOND;
    date_text(*date_ns, again);
    return strcmp(again, text) == 0;
}

bool date_key_read(const struct apply *apply)
{
    uint64_t date_ns;

    return date_parse(entry_text(apply->entry), &date_ns) || value_refuse(apply, DATE_WANTS);
}

uint64_t programs_date(const struct programs *programs)
{
    const char *const stated = programs->texts[PROGRAMS_DATE];
    uint64_t date_ns = 0;
    const bool is_valid = date_parse(stated != NULL ? stated : DATE_DEFAULT, &date_ns);

    octo_assert(is_valid);
    return date_ns;
}

#include "sim/main/test_inputs.h"

#include "sim/scenario/date.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define DATE_VARIABLE "OCTO_DATE"

bool test_date_take(void *member, const char *value)
{
    struct test_time *const date = member;

    date->given = true;
    return date_parse(value, &date->ns);
}

/* A terminal has no input for the test, nor has the idle pipe that a CI system leaves open. */
bool test_input_is_unread(const struct test_command *test)
{
    struct stat input, null;
    int waiting = 0;

    if (test->words == NULL || test->reads_input || isatty(STDIN_FILENO) == 1 ||
        fstat(STDIN_FILENO, &input) != 0)
        return false;
    if (S_ISCHR(input.st_mode))
        return stat("/dev/null", &null) == 0 && input.st_rdev != null.st_rdev;
    if (S_ISREG(input.st_mode))
        return input.st_size > lseek(STDIN_FILENO, 0, SEEK_CUR);
    return ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 && waiting > 0;
}

bool test_input_may_come(const struct test_command *test)
{
    struct stat input;

    return test->words != NULL && !test->reads_input && fstat(STDIN_FILENO, &input) == 0 &&
           (S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)) &&
           poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) == 0;
}

bool test_inputs_take(struct test_command *test, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const char *const stated = getenv(DATE_VARIABLE);
    char text[DATE_BYTES];

    if (test_input_is_unread(test)) {
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, TEST_INPUT_REFUSAL);
        return false;
    }
    if (test->date.given)
        return true;
    /* A process that this one starts with the same words needs the same date, even after midnight.
     */
    date_text(((uint64_t)time(NULL) * OCTO_SECOND / DAY_NS + 1) * DAY_NS, text);
    if (stated == NULL || stated[0] == '\0')
        (void)setenv(DATE_VARIABLE, text, 1);
    if (date_parse(stated != NULL && stated[0] != '\0' ? stated : text, &test->date.ns))
        return true;
    (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, DATE_VARIABLE " needs " DATE_WANTS);
    return false;
}

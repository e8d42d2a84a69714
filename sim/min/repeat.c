/* Replays the final plan in a fresh process. The search runs many worlds in each of its processes,
 * so a user's global variable may be all that makes its plan fail. */
#include "sim/main/run/confirm.h"
#include "sim/min/program.h"

#include <stdlib.h>

#define PROGRAM_VARIABLE "OCTO_MIN_PROGRAM" /* The shell gets the path without any quoting. */

bool min_repeats(const struct min_search *search)
{
    FILE *const file = tmpfile();
    enum sim_repeats repeats = SIM_REPEATS_UNKNOWN;
    char command[80];

    if (file != NULL && octo_plan_write(&search->best, file, "octo-min") &&
        fseek(file, 0, SEEK_SET) == 0 && setenv(PROGRAM_VARIABLE, min_simulator, 1) == 0) {
        (void)snprintf(command, sizeof command,
                       "\"$" PROGRAM_VARIABLE "\" --replay /proc/self/fd/%d", fileno(file));
        repeats = sim_confirm(command, search->signature, 0);
    }
    if (file != NULL)
        (void)fclose(file);
    if (sim_repeats_warning(repeats) != NULL)
        min_complain("warning: %s", sim_repeats_warning(repeats));
    return repeats == SIM_REPEATS_ALIKE || repeats == SIM_REPEATS_UNKNOWN;
}

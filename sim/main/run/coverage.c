#include "sim/main/run/coverage.h"

#include "common/output/output.h"
#include "sim/base/clock.h"
#include "sim/base/save.h"
#include "sim/coverage/coverage.h"

#include <errno.h>

#define PAUSE_FACTOR 100u /* Between two updates pass so many times the duration of one. */

static struct coverage_summary saved;
static uint64_t due_ns;

static bool complain(const struct sim_program *program)
{
    sim_complain(program, "cannot write the coverage to %s: %s", program->arguments.coverage,
                 strerror(errno));
    return false;
}

bool sim_coverage_begin(const struct sim_program *program)
{
    if (program->arguments.coverage == NULL)
        return true;
    return (command_output_check(program->arguments.coverage) && coverage_open()) ||
           complain(program);
}

static bool file_save(const struct sim_arguments *arguments, uint64_t runs)
{
    struct save save;

    if (!save_begin(&save, arguments->coverage))
        return false;
    coverage_summarize(coverage_modules(), arguments->coverage_only, save.file, &saved);
    saved.runs = runs;
    saved.runs_after = arguments->many ? arguments->first + runs - 1 - saved.last_seed : 0;
    return save_end(&save, true);
}

bool sim_coverage_save(const struct sim_program *program, uint64_t runs)
{
    return !coverage_is_open() || file_save(&program->arguments, runs) || complain(program);
}

void sim_coverage_update(const struct sim_program *program, uint64_t runs)
{
    if (!coverage_is_open() || sim_clock_ns() < due_ns ||
        !save_is_whole(program->arguments.coverage))
        return;
    const uint64_t begin_ns = sim_clock_ns();
    (void)file_save(&program->arguments, runs); /* sim_coverage_save reports errors. */
    due_ns = begin_ns + PAUSE_FACTOR * (sim_clock_ns() - begin_ns);
}

void sim_coverage_print(const struct sim_program *program)
{
    if (saved.runs > 0 && !program->arguments.json && !program->arguments.quiet)
        coverage_print(program->out, &saved);
}

void sim_coverage_json(struct octo_json *object)
{
    if (saved.runs > 0)
        coverage_json(object, &saved);
}

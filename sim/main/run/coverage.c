#include "sim/main/run/coverage.h"

#include "common/output/output.h"
#include "sim/base/clock.h"
#include "sim/coverage/coverage.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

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

static bool file_write(const struct sim_arguments *arguments, FILE *file, uint64_t runs)
{
    if (file == NULL)
        return false;
    coverage_summarize(coverage_modules(), arguments->coverage_only, file, &saved);
    saved.runs = runs;
    saved.runs_after = arguments->many ? arguments->first + runs - 1 - saved.last_seed : 0;
    const bool written = ferror(file) == 0;
    return fclose(file) == 0 && written;
}

/* A rename must not replace a link or a device. */
static bool file_replace(const struct sim_arguments *arguments, uint64_t runs)
{
    char path[PATH_MAX + 32];
    struct stat status;

    if (lstat(arguments->coverage, &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    (void)snprintf(path, sizeof path, "%s.%d.new", arguments->coverage, getpid());
    if (file_write(arguments, fopen(path, "wxe"), runs) && rename(path, arguments->coverage) == 0)
        return true;
    (void)remove(path);
    return false;
}

bool sim_coverage_save(const struct sim_program *program, uint64_t runs)
{
    const struct sim_arguments *const arguments = &program->arguments;

    return !coverage_is_open() || file_replace(arguments, runs) ||
           file_write(arguments, command_output_open(arguments->coverage), runs) ||
           complain(program);
}

void sim_coverage_update(const struct sim_program *program, uint64_t runs)
{
    if (!coverage_is_open() || sim_clock_ns() < due_ns)
        return;
    const uint64_t begin_ns = sim_clock_ns();
    (void)file_replace(&program->arguments, runs); /* sim_coverage_save reports errors. */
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

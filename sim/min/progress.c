/* What the minimizer shows and saves while it searches. */
#include "sim/run/world_memory.h"
#include "sim/min/program.h"

#include <octo_version.h>
#include <inttypes.h>

/* Without a terminal, a slow search writes a line now and then, and ever less often. */
#define LINE_MS 10000u

uint64_t min_elapsed_ms(const struct program *program)
{
    return (sim_clock_ns() - program->began_ns) / OCTO_MS;
}

void min_progress_clear(const struct program *program)
{
    if (program->terminal && !program->arguments->quiet)
        fputs("\r\033[K", stderr);
}

static void line_show(struct program *program, const struct min_search *search, const char *phase)
{
    const uint64_t ms = min_elapsed_ms(program), replays = min_pool_replays(search->pool);
    const struct octo_plan *const best = &search->best;

    if (best->options.host != OCTO_SIM_HOST_PROGRAMS) {
        if (program->terminal)
            fprintf(stderr,
                    "\r\033[K%5.1f s  %-16s %u lines, %" PRIu64 " events, %" PRIu64
                    " messages, %" PRIu64 " replays",
                    (double)ms / 1000.0, phase, min_lines(best), search->cost.events,
                    search->cost.deliveries, replays);
    } else if (program->terminal || ms >= program->shown_ms + LINE_MS + program->shown_ms / 2) {
        program->shown_ms = ms;
        min_progress_clear(program);
        fprintf(stderr, "%5.1f s  %-16s %u line%s, %u operation%s, %" PRIu64 " replays%s",
                (double)ms / 1000.0, phase, min_lines(best), min_lines(best) == 1 ? "" : "s",
                plan_operations(best), plan_operations(best) == 1 ? "" : "s", replays,
                program->terminal ? "" : "\n");
    }
    (void)fflush(stderr);
}

/* A failure to save is reported at the end, when the result is written to the same place. */
void min_best_save(struct program *program, const struct min_search *search)
{
    const uint64_t name = plan_hash(&search->best) ^ search->best.quiet_ns;
    struct save *const output = program->output;

    if (output == NULL || name == program->saved || !save_begin(output, output->path))
        return;
    const bool wrote = octo_plan_write(&search->best, output->file,
                                       "octo-min " OCTO_VERSION "\n# The search had not finished.");
    if (save_end(output, wrote))
        program->saved = name;
}

void min_progress_report(void *context, const struct min_search *search, const char *phase)
{
    struct program *const program = context;
    const char *const note = min_pool_note(search->pool);

    if (min_is_of_programs(&search->best))
        min_best_save(program, search);
    if (program->arguments->quiet)
        return;
    if (note != NULL) {
        min_progress_clear(program);
        min_complain("note: %s", note);
    }
    line_show(program, search, phase);
}

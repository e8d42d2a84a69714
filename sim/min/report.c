/* What the minimizer writes: its figures, the plan and the story. */
#include "sim/engine/registry.h"
#include "common/json/json.h"
#include "sim/min/program.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#define NOTE_BYTES 256u
#define PRINTED_NS 1000u /* Times are printed with this precision. */

/* Describes a move to another run. Returns false if the plan still belongs to the given run. */
static bool move_describe(const struct min_search *search, const struct summary *summary,
                          char note[NOTE_BYTES])
{
    const uint64_t seed = search->best.options.seed;
    const int size =
        seed == summary->seed
            ? snprintf(note, NOTE_BYTES, "Moved to another run of seed %" PRIu64, seed)
            : snprintf(note, NOTE_BYTES, "Moved from seed %" PRIu64 " to seed %" PRIu64,
                       summary->seed, seed);

    (void)snprintf(note + size, NOTE_BYTES - (size_t)size,
                   ", which has the same signature but may show another bug; see --same-seed.");
    return search->moved;
}

static void no_return_write(FILE *out, const struct min_no_return *point)
{
    if (point->at_ns == OCTO_NEVER) {
        fputs("  the search stopped before it found the point of no return\n", out);
        return;
    }
    fprintf(out, "  point of no return: %.3f ms", (double)point->at_ns / OCTO_MS);
    if (point->after_ns != OCTO_NEVER && point->at_ns - point->after_ns >= PRINTED_NS)
        fprintf(out, " or earlier, but after %.3f ms", (double)point->after_ns / OCTO_MS);
    fputc('\n', out);
}

static void report_json(FILE *out, const struct min_search *search, const struct summary *summary)
{
    const struct octo_sim_options *options = &search->best.options;
    struct octo_json object = octo_json_to(out);

    octo_json_text(&object, "signature", search->signature);
    octo_json_text(&object, "host", octo_sim_host_text(options->host));
    octo_json_number(&object, "nodes", options->node_count);
    octo_json_number(&object, "ops", min_operations(&search->best));
    octo_json_number(&object, "lines_before", summary->lines);
    octo_json_number(&object, "lines", min_lines(&search->best));
    octo_json_number(&object, "events_before", summary->replay.cost.events);
    octo_json_number(&object, "events", search->cost.events);
    octo_json_number(&object, "deliveries_before", summary->replay.cost.deliveries);
    octo_json_number(&object, "deliveries", search->cost.deliveries);
    octo_json_number(&object, "replays", min_pool_replays(search->pool));
    octo_json_number(&object, "cached", min_pool_cached(search->pool));
    octo_json_format(&object, "seconds", "%.1f", summary->seconds);
    octo_json_number(&object, "seed", options->seed);
    octo_json_bool(&object, "moved", search->moved);
    if (summary->no_return.at_ns == OCTO_NEVER)
        octo_json_text(&object, "no_return_ns", NULL);
    else
        octo_json_number(&object, "no_return_ns", summary->no_return.at_ns);
    octo_json_line(&object);
}

static void report(FILE *out, const struct arguments *arguments, const struct min_search *search,
                   const struct summary *summary)
{
    const uint32_t lines = min_lines(&search->best);
    const double factor = (double)summary->lines / (lines == 0 ? 1.0 : (double)lines);
    char note[NOTE_BYTES];

    if (arguments->json) {
        report_json(out, search, summary);
        return;
    }
    fprintf(out, "%s\n", search->signature);
    fprintf(out, "                    before      after\n");
    fprintf(out, "  lines         %10u %10u   (%.0f times fewer)\n", summary->lines, lines, factor);
    if (search->best.options.host != OCTO_SIM_HOST_PROGRAMS || plan_operations(&search->best) > 0)
        fprintf(out, "  operations    %10u %10u\n", summary->operations,
                min_operations(&search->best));
    fprintf(out, "  events        %10llu %10llu\n", (unsigned long long)summary->replay.cost.events,
            (unsigned long long)search->cost.events);
    fprintf(out, "  deliveries    %10llu %10llu\n",
            (unsigned long long)summary->replay.cost.deliveries,
            (unsigned long long)search->cost.deliveries);
    fprintf(out, "  %llu replays, %llu known, %.1f s\n",
            (unsigned long long)min_pool_replays(search->pool),
            (unsigned long long)min_pool_cached(search->pool), summary->seconds);
    no_return_write(out, &summary->no_return);
    if (move_describe(search, summary, note))
        fprintf(out, "%s\n", note);
    fputc('\n', out);
}

int min_cannot_write(const struct min_output *output)
{
    min_complain("cannot write '%s': %s", output->path == NULL ? "-" : output->path,
                 strerror(errno));
    return EXIT_USAGE;
}

static void story_write(const char *story, const char *before, FILE *out)
{
    for (const char *line = story; *line != '\0';) {
        const size_t length = strcspn(line, "\n") + 1;
        fprintf(out, "%s%.*s", before, (int)length, line);
        line += length;
    }
}

/* For an engine, this names the faults and actions that are left in the plan. For programs, it
 * names the values of `vary`. */
static void needs_write(const struct min_search *search, const char *before, FILE *out)
{
    struct octo_sim_result result;
    char causes[CAUSES_TEXT_BYTES];

    if (user_engine() != NULL && min_run(&search->best, search->machine, UINT64_MAX, NULL, &result))
        fprintf(out, "\n%sFaults that it needs: %s\n", before,
                user_causes_text(result.engine_causes, causes));
    min_variables_write(search, before, out);
}

int min_result_write(const struct arguments *arguments, struct min_output *output,
                     const struct min_search *search, const struct summary *summary)
{
    const bool words = output->path != NULL || (!arguments->quiet && !arguments->json);
    char *story = words ? min_story(&search->best, search->machine) : NULL;
    char note[NOTE_BYTES], build[NOTE_BYTES + 64];
    const bool moved = move_describe(search, summary, note);
    bool wrote = true;

    /* The plan's first comment has the note, so that it is also seen with --quiet. */
    (void)snprintf(build, sizeof build, "octo-min %s%s%s", OCTO_VERSION, moved ? "\n# " : "",
                   moved ? note : "");
    if (!arguments->quiet)
        report(stdout, arguments, search, summary);
    if (output->path != NULL || !arguments->json)
        wrote = octo_plan_write(&search->best, output->file, build);
    if (output->path != NULL && story != NULL) {
        needs_write(search, "# ", output->file);
        fputs("\n# What happens:\n", output->file);
        story_write(story, "# ", output->file);
    }
    if (!arguments->quiet && !arguments->json && story != NULL) {
        needs_write(search, "", stdout);
        puts("\nWhat happens:");
        story_write(story, "", stdout);
    }
    const int status = min_output_close(output, wrote) ? EXIT_OK : min_cannot_write(output);
    if (status != EXIT_OK && output->path != NULL) { /* do not lose the search's result */
        min_complain("the plan goes to standard output instead");
        if (!octo_plan_write(&search->best, stdout, build))
            min_complain("that cannot be written, either: %s", strerror(errno));
    }
    if (words && story == NULL)
        min_complain("no memory for another replay: the plan has no story");
    const bool told = !words || story != NULL;
    free(story);
    return status == EXIT_OK && !told ? EXIT_HARNESS : status;
}

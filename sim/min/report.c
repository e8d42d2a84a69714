/* What the minimizer writes: its figures, the plan and the story. */
#include "sim/engine/registry.h"
#include "common/json/json.h"
#include "sim/min/program.h"
#include "sim/plan/parse.h"
#include "sim/min/tests.h"
#include "sim/plan/preemptions.h"
#include "sim/plan/tries.h"

#include <octo_version.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define NOTE_BYTES 256u
#define PRINTED_NS 1000u /* Times are printed with this precision. */

/* Describes a move to another run or signature. Returns false if there was none. */
static bool move_describe(const struct min_search *search, const struct summary *summary,
                          char note[NOTE_BYTES])
{
    const uint64_t seed = search->best.options.seed;

    if (strcmp(search->signature, summary->replay.signature) != 0) {
        (void)snprintf(note, NOTE_BYTES,
                       "Moved from '%.60s' to the loss of the same value; see --same-seed.",
                       summary->replay.signature);
        return true;
    }
    const int size =
        seed == summary->seed
            ? snprintf(note, NOTE_BYTES, "Moved to another run of seed %" PRIu64, seed)
            : snprintf(note, NOTE_BYTES, "Moved from seed %" PRIu64 " to seed %" PRIu64,
                       summary->seed, seed);

    (void)snprintf(note + size, NOTE_BYTES - (size_t)size,
                   ", which has the same signature but may show another bug; see --same-seed.");
    return search->moved;
}

/* Returns why a longer search may find a shorter plan, or NULL. */
static const char *ending_text(const struct min_search *search, const struct summary *summary)
{
    if (summary->ending == SEARCH_TIMED_OUT)
        return "Time ran out before the search had finished. To go on, give it this plan and "
               "--for.";
    if (summary->ending == SEARCH_EXHAUSTED)
        return "The search reached its limit of work. To go on, give it this plan, or a time with "
               "--for.";
    if (summary->ending == SEARCH_INTERRUPTED)
        return "The search was interrupted before it had finished. To go on, give it this plan.";
    return search->sufficed ? "The search left out some small changes. With --for 0 it tries all."
                            : NULL;
}

/* Returns why --verify cannot call a plan fixed, and what to do about that; or NULL. */
static const char *obstacle_text(const struct octo_plan *plan)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    bool by_count = false, by_address = false;

    if (plan->options.host != OCTO_SIM_HOST_PROGRAMS)
        return NULL;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_preempts_by_number(&plan->lines[i]))
            *(plan->lines[i].key.detail == PLAN_PREEMPTION_AT_SITE ? &by_address : &by_count) =
                true;
    }
    if (rate == NULL)
        return "This plan cannot show a fix, because it has no rate. Minimize it again, without "
               "--for.";
    if (rate->failed == 0)
        return "This plan cannot show a fix, because it fails under no other schedule. Minimize it "
               "again with --for 0, or minimize another seed.";
    if (by_count || (by_address && rate->code_count == 0))
        return "This plan cannot show a fix, because a preemption names no function. Build with "
               "symbols and minimize it again with --for 0, or minimize another seed.";
    return by_address ? "This plan cannot show a fix in a file in which it preempts by address. "
                        "For that, build with symbols and minimize it again with --for 0."
                      : NULL;
}

static void no_return_write(FILE *out, const struct min_no_return *point)
{
    if (point->at_ns == OCTO_NEVER) {
        fputs("  the search stopped before it found the point of no return\n", out);
        return;
    }
    fputs("  point of no return: ", out);
    if (point->after_ns != OCTO_NEVER && point->at_ns - point->after_ns >= PRINTED_NS)
        fprintf(out, "between %.3f and ", (double)point->after_ns / OCTO_MS);
    fprintf(out, "%.3f ms\n", (double)point->at_ns / OCTO_MS);
}

static void rate_write(FILE *out, const struct plan_rate *rate)
{
    if (rate != NULL)
        fprintf(out, "  fails under %u of %u other schedules\n", rate->failed, rate->tries);
    if (rate != NULL && rate->failed > 0 && 2 * rate->failed < rate->tries)
        fprintf(out, "  --verify will need %u tries; a wait for a rarer event may raise the rate\n",
                plan_rate_needs(rate));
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
    octo_json_bool(&object, "finished", summary->ending == SEARCH_FINISHED);
    octo_json_bool(&object, "moved", search->moved);
    if (options->host == OCTO_SIM_HOST_PROGRAMS)
        octo_json_text(&object, "cannot_verify", obstacle_text(&search->best));
    if (summary->no_return.at_ns == OCTO_NEVER)
        octo_json_text(&object, "no_return_ns", NULL);
    else
        octo_json_number(&object, "no_return_ns", summary->no_return.at_ns);
    if (summary->no_return.at_ns != OCTO_NEVER && summary->no_return.after_ns != OCTO_NEVER)
        octo_json_number(&object, "no_return_after_ns", summary->no_return.after_ns);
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
    fprintf(out, "  lines         %10u %10u", summary->lines, lines);
    if (factor >= 1.5 && lines > 0)
        fprintf(out, "   (%.0f times fewer)", factor);
    fputc('\n', out);
    if (search->best.options.host != OCTO_SIM_HOST_PROGRAMS || plan_operations(&search->best) > 0)
        fprintf(out, "  operations    %10u %10u\n", summary->operations,
                min_operations(&search->best));
    if (search->best.options.host != OCTO_SIM_HOST_PROGRAMS) {
        fprintf(out, "  events        %10llu %10llu\n",
                (unsigned long long)summary->replay.cost.events,
                (unsigned long long)search->cost.events);
        fprintf(out, "  deliveries    %10llu %10llu\n",
                (unsigned long long)summary->replay.cost.deliveries,
                (unsigned long long)search->cost.deliveries);
    }
    fprintf(out, "  %llu replays, %llu cached, %.1f s\n",
            (unsigned long long)min_pool_replays(search->pool),
            (unsigned long long)min_pool_cached(search->pool), summary->seconds);
    if (search->best.options.host == OCTO_SIM_HOST_PROGRAMS)
        rate_write(out, plan_rate_of(&search->best));
    if (summary->retreated)
        fputs("  a smaller plan was not kept, because it hardly failed under other schedules\n",
              out);
    no_return_write(out, &summary->no_return);
    if (move_describe(search, summary, note))
        fprintf(out, "%s\n", note);
    if (ending_text(search, summary) != NULL)
        fprintf(out, "%s\n", ending_text(search, summary));
    if (obstacle_text(&search->best) != NULL)
        fprintf(out, "%s\n", obstacle_text(&search->best));
    fputc('\n', out);
}

int min_cannot_write(const struct save *output)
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
    if (search->depth == MIN_WHOLE || search->depth == MIN_EXTRAS)
        min_variables_write(search, before, out);
    min_stalls_write(search, before, out);
}

bool min_tells_story(const struct arguments *arguments)
{
    return arguments->output != NULL || (!arguments->quiet && !arguments->json);
}

/* Between the report and the story, a plan of programs has only the lines that a replay on this
 * computer needs. The last two kinds stand in for a scenario's file that is missing. */
static bool brief_write(const struct octo_plan *plan, const char *build)
{
    static const char *const omitted[] = {"# ",      "machine ",    "host ",      "ops ",
                                          "input ",  "host-files ", "processor ", "confirmed ",
                                          "folder ", "| "};
    const size_t count =
        sizeof omitted / sizeof omitted[0] - (access(plan->scenario, R_OK) != 0 ? 2 : 0);
    char *text = NULL;
    size_t size = 0;
    FILE *const whole = open_memstream(&text, &size);
    bool wrote = whole != NULL && octo_plan_write(plan, whole, build);

    wrote = whole != NULL && fclose(whole) == 0 && wrote;
    for (const char *line = text; wrote && *line != '\0'; line = strchr(line, '\n') + 1) {
        size_t i = 0;
        while (i < count && strncmp(line, omitted[i], strlen(omitted[i])) != 0)
            i++;
        if (i == count)
            printf("%.*s\n", (int)strcspn(line, "\n"), line);
    }
    free(text);
    return wrote;
}

static bool told_write(const struct min_search *search, const char *story, const char *build,
                       FILE *file)
{
    char *text = nullptr;
    size_t size = 0;
    FILE *const comment = open_memstream(&text, &size);

    if (comment == nullptr)
        return false;
    needs_write(search, "# ", comment);
    fputs("\n# What happens:\n", comment);
    story_write(story, "# ", comment);
    const bool wrote = fclose(comment) == 0 && plan_write_told(&search->best, file, build, text);
    free(text);
    return wrote;
}

int min_result_write(const struct arguments *arguments, struct save *output,
                     const struct min_search *search, const struct summary *summary)
{
    const bool words = min_tells_story(arguments) && !summary->is_listed;
    const bool programs = search->best.options.host == OCTO_SIM_HOST_PROGRAMS;
    char *story = words ? min_story(summary->view) : NULL;
    char note[NOTE_BYTES], build[3 * NOTE_BYTES];
    const bool moved = move_describe(search, summary, note);
    const bool brief = programs && output->path == NULL && words;
    const bool unfinished = programs && summary->ending != SEARCH_FINISHED && !brief;
    const char *const obstacle = brief ? NULL : obstacle_text(&search->best);
    bool wrote = true;

    /* The plan's first comment has the notes, so that they are also seen with --quiet. */
    (void)snprintf(build, sizeof build, "octo-min %s%s%s%s%s%s%s", OCTO_VERSION,
                   moved ? "\n# " : "", moved ? note : "", unfinished ? "\n# " : "",
                   unfinished ? ending_text(search, summary) : "", obstacle != NULL ? "\n# " : "",
                   obstacle != NULL ? obstacle : "");
    if (!arguments->quiet)
        report(stdout, arguments, search, summary);
    if (brief)
        wrote = brief_write(&search->best, build);
    else if (output->path != NULL && story != NULL)
        wrote = told_write(search, story, build, output->file);
    else if (output->path != NULL || !arguments->json)
        wrote = octo_plan_write(&search->best, output->file, build);
    if (!arguments->quiet && !arguments->json && story != NULL) {
        needs_write(search, "", stdout);
        puts("\nWhat happens:");
        story_write(story, "", stdout);
    }
    const int status = save_end(output, wrote) ? EXIT_OK : min_cannot_write(output);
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

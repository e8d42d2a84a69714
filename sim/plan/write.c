/* Writes plans as text: docs/plans.md. */
#include "sim/scenario/programs.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"
#include "sim/plan/routine.h"
#include "sim/plan/tries.h"

static void probes_write(const struct octo_plan *plan, FILE *file)
{
    const char *before = "marks ";

    for (uint32_t probe = 0; probe < OCTO_MARK_COUNT; probe++) {
        if (!plan->marks[probe])
            continue;
        fprintf(file, "%s%s", before, octo_mark_text((enum octo_mark)probe));
        before = " ";
    }
    if (before[1] == '\0')
        fputc('\n', file);
}

/* Writes a line, followed by a comment with the time at which it took effect and the nodes that it
 * affected. */
static void line_write(const struct octo_plan *plan, const struct octo_plan_line *line, FILE *file)
{
    char text[PLAN_TEXT_LINE_BYTES];
    struct octo_text out = {text, sizeof text, 0};

    plan_line_put_named(&out, plan, line);
    fputs(text, file);
    if (line->at_ns != 0 && !line->timed)
        fprintf(file, "  # at %llu.%03llu ms", (unsigned long long)(line->at_ns / OCTO_MS),
                (unsigned long long)(line->at_ns % OCTO_MS / 1000));
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++) {
        if ((line->struck & 1u << id) != 0)
            fprintf(file, ", n%u", id);
    }
    fputc('\n', file);
}

static bool operations_equal(const struct octo_plan *plan, const struct octo_plan_line *a,
                             const struct octo_plan_line *b)
{
    char first[PLAN_TEXT_LINE_BYTES], second[PLAN_TEXT_LINE_BYTES];

    if (b->key.purpose != OCTO_PLAN_OP)
        return false;
    plan_line_put(&(struct octo_text){first, sizeof first, 0}, plan, a);
    plan_line_put(&(struct octo_text){second, sizeof second, 0}, plan, b);
    return strcmp(first, second) == 0;
}

/* The operations come last, in a paragraph of their own. */
static void lines_write(const struct octo_plan *plan, FILE *file)
{
    const uint32_t operations = plan_operations(plan);
    bool others = false;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        if (line->key.purpose == OCTO_PLAN_OP || plan_line_is_branch(line, PLAN_BRANCH_NO_RETURN))
            continue;
        line_write(plan, line, file);
        others = true;
    }
    if (operations > 0 && others)
        fputc('\n', file);
    for (uint32_t i = 0, repeat = 1; i < plan->count; i += repeat, repeat = 1) {
        struct octo_plan_line line = plan->lines[i];
        if (line.key.purpose != OCTO_PLAN_OP)
            continue;
        while (i + repeat < plan->count && operations_equal(plan, &line, &plan->lines[i + repeat]))
            repeat++;
        if (repeat > 1)
            plan_line_set(&line, VALUE_REPEAT, repeat);
        line_write(plan, &line, file);
    }
}

static bool has_permanent_phase(const struct octo_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose == OCTO_DECIDE_STAGE)
            return true;
    }
    return false;
}

/* Embeds the text of a user's scenario file, so that the plan can be replayed anywhere. A compose
 * file is part of what is tested, like a program, so only a bundle gets its translation. A plan
 * needs the folder at once to read it. */
static void scenario_write(const struct octo_plan *plan, bool unbound, FILE *file)
{
    const char *const name = plan->scenario;
    const struct programs *const programs = programs_of(&plan->options);
    const struct scenario_entry *const source = plan_source(plan);
    char *const composed = programs != NULL && programs->bundle == NULL && !unbound
                               ? plan_source_composed(source)
                               : NULL;
    const char *const text = composed != NULL ? composed : source != NULL ? source->text : NULL;

    fprintf(file, "scenario %s\n", name);
    for (const char *line = text; line != NULL && *line != '\0';) {
        const size_t length = strcspn(line, "\n") + 1;
        fprintf(file, "| %.*s", (int)length, line);
        line += length;
    }
    if (programs != NULL && !unbound && programs->folder != NULL &&
        strpbrk(programs->folder, "#\n\r") == NULL)
        fprintf(file, "folder %s\n", programs->folder);
    free(composed);
}

/* Earlier releases do not know the `host` header, so a kernel's plan has it only to override its
 * scenario. */
static bool names_host(const struct octo_plan *plan)
{
    struct octo_scenario scenario;
    char error[OCTO_SCENARIO_ERROR_BYTES];

    if (plan->options.host != OCTO_SIM_HOST_KERNEL)
        return true;
    if (plan->scenario[0] == '\0')
        return false;
    if (plan_source(plan) != NULL)
        return plan_source(plan)->host != OCTO_SIM_HOST_KERNEL;
    return octo_scenario_load(plan->scenario, &scenario, error) &&
           scenario.options.host != OCTO_SIM_HOST_KERNEL;
}

static void expect_write(const struct octo_plan *plan, FILE *file)
{
    if (plan->expect[0] != '\0')
        fprintf(file, "expect %s\n", plan->expect);
}

static void headers_write(const struct octo_plan *plan, bool unbound, FILE *file)
{
    const struct octo_sim_options *options = &plan->options;
    const bool programs = options->host == OCTO_SIM_HOST_PROGRAMS;
    char kinds[VIEW_KINDS_BYTES];

    if (plan->machine[0] != '\0' && !programs)
        fprintf(file, "machine %s\n", plan->machine);
    if (programs)
        fprintf(file, "rules %d\n", PROGRAMS_NEWEST_RULES);
    if (!unbound)
        plan_bundle_header(options, file);
    if (plan->scenario[0] != '\0')
        scenario_write(plan, unbound, file);
    if (names_host(plan))
        fprintf(file, "host %s\n", octo_sim_host_text(options->host));
    fprintf(file, "seed %" PRIu64 "\nnodes %u\n", options->seed, options->node_count);
    if (!programs)
        fprintf(file, "ops %u\n", options->operations);
    fprintf(file, "faults %s\n", octo_sim_faults_text(options->faults));
    plan_programs_write(options, file);
    if (options->io_error_ppm != 0)
        fprintf(file, "io-errors-ppm %u\n", options->io_error_ppm);
    if (options->crash_cycles != 0)
        fprintf(file, "crash-cycles %u\n", options->crash_cycles);
    if (options->unbounded)
        fprintf(file, "unbounded 1\n");
    if (options->tuning.values[OCTO_TUNE_MACHINE_MEMORY] != 0)
        fprintf(file, "machine-memory %" PRIu64 "\n",
                options->tuning.values[OCTO_TUNE_MACHINE_MEMORY]);
    if (options->tuning.file_system != OCTO_FS_DEFAULT)
        fprintf(file, "file-system %s\n", octo_fs_profile_text(options->tuning.file_system));
    fprintf(file, "base %s\n", plan_base_text(plan->base));
    if (plan->luck != 0)
        fprintf(file, "luck %" PRIu64 "\n", plan->luck);
    if (plan->base == OCTO_BASE_CALM)
        fprintf(file, "quiet-ns %" PRIu64 "\n", plan->quiet_ns);
    if (plan->base == OCTO_BASE_CALM && has_permanent_phase(plan))
        fprintf(file, "stage-ns %" PRIu64 "\n", plan->stage_ns);
    if (plan_no_return(plan) != OCTO_NEVER)
        fprintf(file, "no-return-ns %" PRIu64 "\n", plan_no_return(plan));
    if (plan_routine(plan, kinds))
        fprintf(file, "routine %s\n", kinds);
    if (plan->bug[0] != '\0')
        fprintf(file, "bug %s\n", plan->bug);
    if (!programs)
        expect_write(plan, file);
    plan_rate_write(plan, file);
    probes_write(plan, file);
}

/* The headers of programs fill several screens, so they come last, and their digests last of all.
 */
static bool text_write(const struct octo_plan *plan, bool unbound, FILE *file, const char *build,
                       const char *story)
{
    const bool programs = plan->options.host == OCTO_SIM_HOST_PROGRAMS;

    fprintf(file, "octo-plan %u\n# made by %s\n", OCTO_PLAN_VERSION, build);
    if (programs)
        expect_write(plan, file);
    else
        headers_write(plan, unbound, file);
    if (!programs || plan->count > 0)
        fputc('\n', file);
    lines_write(plan, file);
    fputs(story, file);
    if (programs) {
        fputc('\n', file);
        headers_write(plan, unbound, file);
        plan_inputs_write(&plan->options, file);
    }
    return fflush(file) == 0 && ferror(file) == 0;
}

bool plan_write_told(const struct octo_plan *plan, FILE *file, const char *build, const char *story)
{
    char *text = NULL;
    size_t size = 0;

    if (programs_of(&plan->options) == NULL)
        return text_write(plan, false, file, build, story);
    FILE *const local = open_memstream(&text, &size);
    bool wrote = local != NULL && text_write(plan, false, local, build, story);
    wrote = local != NULL && fclose(local) == 0 && wrote;
    if (wrote)
        plan_portable_write(plan, text, file);
    free(text);
    return wrote && fflush(file) == 0 && ferror(file) == 0;
}

bool octo_plan_write(const struct octo_plan *plan, FILE *file, const char *build)
{
    return plan_write_told(plan, file, build, "");
}

bool plan_write_local(const struct octo_plan *plan, FILE *file)
{
    return text_write(plan, false, file, "", "");
}

bool plan_write_unbound(const struct octo_plan *plan, FILE *file, const char *build)
{
    return text_write(plan, true, file, build, "");
}

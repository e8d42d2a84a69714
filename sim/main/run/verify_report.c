/* The command --verify: its plans, its report and its exit status. */
#include "common/json/json.h"
#include "sim/main/report/observations.h"
#include "sim/main/report/progress.h"
#include "sim/main/run/interruption.h"
#include "sim/main/run/plan_folder.h"
#include "sim/main/run/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

/* A folder of plans does not include files with this ending. */
#define SAVED_ENDING ".failed"

static const struct {
    const char *text, *key;
    enum sim_exit status;
} answers[VERIFY_ANSWERS] = {
    [VERIFY_SKIPPED] = {"skipped", "skipped", SIM_EXIT_OK},
    [VERIFY_FIXED] = {"fixed", "fixed", SIM_EXIT_OK},
    [VERIFY_KNOWN] = {"known", "known", SIM_EXIT_OK},
    [VERIFY_UNFINISHED] = {"unfinished", "unfinished", SIM_EXIT_UNDECIDED},
    [VERIFY_CANNOT_TELL] = {"cannot tell", "cannot_tell", SIM_EXIT_UNDECIDED},
    [VERIFY_INVALID] = {"invalid", "invalid", SIM_EXIT_USAGE},
    [VERIFY_NO_VERDICT] = {"no verdict", "no_verdict", SIM_EXIT_HARNESS},
    [VERIFY_FAILS_DIFFERENTLY] = {"fails differently", "fails_differently", SIM_EXIT_BROKEN},
    [VERIFY_STILL_FAILS] = {"still fails", "still_fails", SIM_EXIT_BROKEN},
};

const char *verify_answer_text(enum verify_answer answer)
{
    return answers[answer].text;
}

/* The result is valid until the next call. */
static const struct observations *warnings_of(const struct verification *result)
{
    static struct observations all;

    all.count = 0;
    for (uint32_t i = 0; i < result->warnings.count; i++) {
        const struct observation *const item = &result->warnings.items[i];
        observations_add(&all, item->kind, item->name, item->count);
    }
    return &all;
}

static void warnings_json(struct octo_json *object, const struct verification *result)
{
    const struct observations *const all = warnings_of(result);
    struct octo_json map = octo_json_open(object, "warnings");

    for (uint32_t i = 0; i < all->count; i++) {
        if (i == 0 || all->items[i].kind != all->items[i - 1].kind)
            sim_observations_map(&map, all, all->items[i].kind);
    }
    octo_json_close(&map);
}

static void json_print(FILE *out, const struct verify_request *request,
                       const struct verification *result)
{
    struct octo_json object = octo_json_to(out);
    const struct verify_evidence *const evidence = &result->evidence;
    const bool failed = result->signature[0] != '\0';

    octo_json_text(&object, "plan", request->path);
    octo_json_text(&object, "answer", answers[result->answer].key);
    octo_json_text(&object, "why", failed ? result->why : result->summary);
    octo_json_text(&object, "signature", failed ? result->signature : NULL);
    octo_json_text(&object, "saved", result->saved ? request->saves : NULL);
    octo_json_text(&object, "hint", result->hint[0] != '\0' ? result->hint : NULL);
    octo_json_number(&object, "failed_before", evidence->failed_before);
    octo_json_number(&object, "tries_before", evidence->tries_before);
    octo_json_number(&object, "tries", evidence->tries);
    octo_json_number(&object, "survived", evidence->survived);
    octo_json_number(&object, "needed", evidence->needed);
    octo_json_number(&object, "variants_passed", evidence->variants);
    octo_json_number(&object, "loads_passed", evidence->loads);
    octo_json_number(&object, "seeds", evidence->seeds);
    octo_json_number(&object, "seeds_passed", evidence->seeds_passed);
    if (failed && evidence->finding.stage >= STAGE_OWN_SEED)
        octo_json_number(&object, "seed", evidence->finding.number);
    else
        octo_json_text(&object, "seed", NULL);
    octo_json_text(&object, "known_entry", result->entry[0] != '\0' ? result->entry : NULL);
    octo_json_number(&object, "runs", result->runs);
    warnings_json(&object, result);
    octo_json_line(&object);
}

static void text_print(const struct sim_program *program, const struct verify_request *request,
                       const struct verification *result)
{
    struct sim_program single = *program;
    char text[PATH_MAX + sizeof result->summary + 32];

    (void)snprintf(text, sizeof text, "%.*s: %s: %s", PATH_MAX, request->path,
                   answers[result->answer].text, result->summary);
    sim_line_print(program->out, "", text);
    if (result->hint[0] != '\0')
        sim_line_print(program->out, "  hint", result->hint);
    sim_observations_warn(program->out, warnings_of(result), result->runs);
    if (result->signature[0] == '\0')
        return;
    sim_line_print(program->out, "  failure", result->signature);
    sim_line_print(program->out, "  why", result->why);
    if (result->entry[0] != '\0')
        sim_line_print(program->out, "  --known", result->entry);
    if (!result->saved)
        return;
    single.arguments.replay = request->saves;
    sim_replay_text(&single, &single.arguments.options, text);
    sim_line_print(program->out, "  replay", text);
}

/* This is in shared memory, because the tries of each plan run in a child. */
struct course {
    const struct sim_program *program;
    struct sim_progress progress;
    size_t counts[VERIFY_ANSWERS], done, plans;
    const char *path;
    uint32_t tries, survived; /* of that plan, so far */
    struct verify_seeds *seeds;
    struct judge_search search;
};

static void counts_print(const struct sim_program *program, const struct course *course,
                         bool interrupted)
{
    const size_t *const counts = course->counts, plans = course->done;
    struct octo_json object = octo_json_to(program->out);

    if (program->arguments.json) {
        octo_json_bool(&object, "summary", true);
        octo_json_number(&object, "plans", plans);
        for (size_t answer = VERIFY_FIXED; answer < VERIFY_ANSWERS; answer++) {
            if (answer != VERIFY_UNFINISHED) /* This command sets no limit. */
                octo_json_number(&object, answers[answer].key, counts[answer]);
        }
        if (interrupted)
            octo_json_bool(&object, "interrupted", true);
        octo_json_line(&object);
    } else if (!program->arguments.quiet) {
        fprintf(program->out, "%zu plan%s: %zu fixed", plans, plans == 1 ? "" : "s",
                counts[VERIFY_FIXED]);
        for (size_t answer = VERIFY_FIXED + 1; answer < VERIFY_ANSWERS; answer++) {
            if (counts[answer] != 0)
                fprintf(program->out, ", %zu %s", counts[answer], answers[answer].text);
        }
        fputc('\n', program->out);
    }
}

static void interruption_report(const struct sim_program *program, void *context)
{
    const struct course *const course = context;
    char text[PATH_MAX + 80];

    if (course->progress.on && course->progress.terminal && program->colour)
        fputs("\r\033[K", program->out);
    if (program->arguments.json || course->done > 0)
        counts_print(program, course, true);
    (void)snprintf(text, sizeof text,
                   "%.*s: interrupted without an answer; survived %u of %u tries so far", PATH_MAX,
                   course->path, course->survived, course->tries);
    if (!program->arguments.json)
        sim_line_print(program->out, "", text);
}

static void progress_show(void *context, const struct verify_evidence *so_far)
{
    struct course *const course = context;

    course->tries = so_far->tries;
    course->survived = so_far->survived;
    sim_interruption_prepare(course->program, interruption_report, course);
    char later[64] = "";
    if (so_far->variants + so_far->seeds > 0)
        (void)snprintf(later, sizeof later, ", %u variants and %u seeds",
                       so_far->variants + so_far->loads, so_far->seeds_passed);
    (void)sim_progress_show(&course->progress, "plan %zu of %zu, survived %u of %u tries%s",
                            course->done + 1, course->plans, course->survived, course->tries,
                            later);
}

static void plan_verify(struct course *course, const struct sim_known *known, const char *path)
{
    const struct sim_program *const program = course->program;
    const struct sim_arguments *const arguments = &program->arguments;
    char beside[PATH_MAX + sizeof SAVED_ENDING];
    struct verify_request request = {.batch = {sim_request(program), arguments->jobs,
                                               .no_checkpoints = arguments->no_checkpoints},
                                     .path = path,
                                     .saves =
                                         arguments->record != NULL ? arguments->record : beside,
                                     .tries = arguments->tries,
                                     .no_search = arguments->no_search,
                                     .seeds = course->seeds,
                                     .progress = progress_show,
                                     .context = course};
    struct verification result = {.saved = false};

    (void)snprintf(beside, sizeof beside, "%.*s" SAVED_ENDING, PATH_MAX, path);
    request.batch.run.known = known;
    request.command = arguments->test.words != NULL ? &arguments->test : NULL;
    course->path = path;
    progress_show(course, &result.evidence);
    sim_plan_verify(&request, &result);
    sim_progress_clear(&course->progress);
    if (result.note[0] != '\0')
        sim_complain(program, "note: %s: %s", path, result.note);
    if (arguments->json)
        json_print(program->out, &request, &result);
    else if (!arguments->quiet || answers[result.answer].status != SIM_EXIT_OK ||
             (arguments->fail_on_warning && result.warnings.count > 0))
        text_print(program, &request, &result);
    course->counts[result.answer]++;
    course->search.found[FOUND_WARNING] |= result.warnings.count > 0;
    judge_note(&course->search, answers[result.answer].status);
}

static enum sim_exit plans_verify(struct course *course)
{
    const struct sim_program *const program = course->program;
    static struct sim_known known;
    const struct sim_arguments *const arguments = &program->arguments;
    char error[SIM_KNOWN_ERROR_BYTES];
    struct sim_plans plans;

    if (arguments->known != NULL && !sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return SIM_EXIT_USAGE;
    }
    if (!sim_is_folder(arguments->verify)) {
        plan_verify(course, &known, arguments->verify);
        return sim_judge(program, &course->search);
    }
    if (!sim_plans_find(&plans, arguments->verify)) {
        sim_complain(program, "cannot read all of '%s': %s", arguments->verify, strerror(errno));
        sim_plans_free(&plans);
        return SIM_EXIT_USAGE;
    }
    if (plans.count == 0) /* This is no error: a project's CI begins without plans. */
        sim_complain(program, "warning: nothing was verified: '%s' has no plan or bundle",
                     arguments->verify);
    for (course->plans = plans.count; course->done < plans.count; course->done++)
        plan_verify(course, &known, plans.paths[course->done]);
    counts_print(program, course, false);
    sim_plans_free(&plans);
    return sim_judge(program, &course->search);
}

enum sim_exit sim_verify(const struct sim_program *program)
{
    struct course *const course = sim_shared_map(sizeof *course);

    if (course == NULL) {
        sim_complain(program, "cannot map shared memory: %s", strerror(errno));
        return SIM_EXIT_HARNESS;
    }
    *course = (struct course){
        .program = program,
        .plans = 1,
        .search = sim_search(program, JUDGE_VERIFY),
        .seeds = verify_seeds_create(),
        .progress = sim_progress_begin(program->arguments.quiet, program->arguments.json)};
    /* The children discard their own standard error. */
    course->progress.descriptor = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    sim_interruption_watch(program);
    const enum sim_exit status = plans_verify(course);
    sim_interruption_prepare(program, NULL, NULL);
    sim_interruption_unwatch();
    (void)close(course->progress.descriptor);
    verify_seeds_destroy(course->seeds);
    sim_shared_unmap(course, sizeof *course);
    return status;
}

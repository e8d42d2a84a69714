#include "sim/main/run/plan_folder.h"

#include "sim/main/run/replay.h"
#include "sim/run/known/known.h"
#include "common/json/json.h"

#include <errno.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>

bool sim_is_folder(const char *path)
{
    struct stat status;

    return path != NULL && strcmp(path, "-") != 0 && stat(path, &status) == 0 &&
           S_ISDIR(status.st_mode);
}

/* ---- The files ------------------------------------------------------------------------------- */

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static bool plans_add(struct sim_plans *plans, const char *path)
{
    char **const paths = realloc(plans->paths, (plans->count + 1) * sizeof *paths);

    if (paths == NULL)
        return false;
    plans->paths = paths;
    paths[plans->count] = strdup(path);
    return paths[plans->count++] != NULL;
}

static bool is_plan(const char *name)
{
    const char *const dot = strrchr(name, '.');

    return dot != NULL && dot != name && (strcmp(dot, ".plan") == 0 || strcmp(dot, ".bundle") == 0);
}

bool sim_plans_find(struct sim_plans *plans, const char *folder)
{
    char *const roots[] = {(char *)(uintptr_t)folder, NULL};
    FTS *const walk = fts_open(roots, FTS_LOGICAL, by_name);
    int problem = walk == NULL ? errno : 0;

    *plans = (struct sim_plans){.count = 0};
    for (FTSENT *file; walk != NULL && problem == 0 && (file = fts_read(walk)) != NULL;) {
        if (file->fts_info == FTS_DNR || file->fts_info == FTS_ERR || file->fts_info == FTS_NS)
            problem = file->fts_errno;
        else if ((file->fts_info == FTS_F || file->fts_info == FTS_SLNONE) &&
                 is_plan(file->fts_name) && !plans_add(plans, file->fts_path))
            problem = ENOMEM;
    }
    if (walk != NULL)
        (void)fts_close(walk);
    errno = problem;
    return problem == 0;
}

void sim_plans_free(struct sim_plans *plans)
{
    for (size_t i = 0; i < plans->count; i++)
        free(plans->paths[i]);
    free(plans->paths);
    *plans = (struct sim_plans){.count = 0};
}

/* ---- The report ------------------------------------------------------------------------------ */

enum result { PASSED, FAILED, KNOWN, STALE, UNDECIDED, INVALID, RESULT_COUNT };

static const char *const result_texts[RESULT_COUNT] = {"passed", "failed",    "known",
                                                       "stale",  "undecided", "invalid"};

static enum result result_of(const struct sim_program *program, const struct run_result *trial)
{
    switch (run_status(trial)) {
    case SIM_EXIT_OK:
        return program->arguments.fail_on_warning && run_warns(trial) ? FAILED : PASSED;
    case SIM_EXIT_BROKEN:
        return trial->known ? KNOWN : FAILED;
    case SIM_EXIT_HARNESS:
        return FAILED;
    case SIM_EXIT_STALE:
        return STALE;
    case SIM_EXIT_UNDECIDED:
        return UNDECIDED;
    case SIM_EXIT_USAGE:
        break;
    }
    return INVALID;
}

void sim_line_print(FILE *out, const char *label, const char *text)
{
    fprintf(out, "%-*s", *label != '\0' ? 11 : 0, label);
    for (; *text != '\0'; text++)
        fputc((unsigned char)*text < ' ' ? '?' : *text, out);
    fputc('\n', out);
}

static void trial_print(const struct sim_program *program, const char *path,
                        const struct run_result *trial, enum result result)
{
    const char *const why = run_status(trial) == SIM_EXIT_OK ? SIM_WARNINGS_FAIL : run_why(trial);
    struct sim_program single = *program;
    char replay[SIM_REPLAY_BYTES], signature[OCTO_SIGNATURE_BYTES] = "";

    if (run_status(trial) == SIM_EXIT_BROKEN)
        octo_sim_signature(&trial->sim.verdict, signature);
    single.arguments.replay = path;
    sim_replay_text(&single, &single.arguments.options, replay);
    if (program->arguments.json) {
        struct octo_json object = octo_json_to(program->out);
        octo_json_text(&object, "plan", path);
        octo_json_text(&object, "result", result_texts[result]);
        octo_json_text(&object, "signature", signature[0] != 0 ? signature : NULL);
        octo_json_text(&object, "why", result != PASSED ? why : NULL);
        if (trial->replay.caveat[0] != '\0')
            octo_json_text(&object, "caveat", trial->replay.caveat);
        octo_json_text(&object, "replay", replay);
        octo_json_line(&object);
        return;
    }
    if (program->arguments.quiet && (result == PASSED || result == KNOWN) &&
        trial->replay.caveat[0] == '\0')
        return;
    sim_line_print(program->out, result_texts[result], path);
    if (trial->replay.caveat[0] != '\0') {
        sim_line_print(program->out, "  warning", trial->replay.caveat);
        sim_verify_advise(program, "  next     ", path);
    }
    if (signature[0] != '\0')
        sim_line_print(program->out, "  failure", signature);
    if (result == PASSED || result == KNOWN)
        return;
    sim_line_print(program->out, "  why", why);
    sim_line_print(program->out, "  replay", replay);
}

static void counts_print(const struct sim_program *program, const uint64_t counts[RESULT_COUNT],
                         size_t plans)
{
    struct octo_json object = octo_json_to(program->out);

    if (program->arguments.json) {
        octo_json_bool(&object, "summary", true);
        octo_json_number(&object, "plans", plans);
        for (enum result result = 0; result < RESULT_COUNT; result++)
            octo_json_number(&object, result_texts[result], counts[result]);
        octo_json_line(&object);
    } else if (!program->arguments.quiet) {
        fprintf(program->out, "%zu plan%s:", plans, plans == 1 ? "" : "s");
        for (enum result result = 0; result < RESULT_COUNT; result++) {
            if (result == PASSED || result == FAILED || result == STALE || counts[result] != 0)
                fprintf(program->out, "%s %llu %s", result == PASSED ? "" : ",",
                        (unsigned long long)counts[result], result_texts[result]);
        }
        fputc('\n', program->out);
    }
}

enum sim_exit sim_folder(const struct sim_program *program)
{
    static struct sim_known known;
    const struct sim_arguments *const arguments = &program->arguments;
    char error[SIM_KNOWN_ERROR_BYTES];
    uint64_t counts[RESULT_COUNT] = {0};
    struct judge_search search = sim_search(program, JUDGE_FOLDER);
    struct run_request request = sim_request(program);
    struct sim_plans plans;

    if (arguments->record != NULL || arguments->trace != NULL || arguments->html != NULL ||
        sim_stops(arguments) || arguments->dump != 0) {
        sim_complain(
            program,
            "--record, --trace, --html, --until and --dump are for one plan, not a folder");
        return SIM_EXIT_USAGE;
    }
    if (arguments->known != NULL && !sim_known_read(&known, arguments->known, error)) {
        sim_complain(program, "%s", error);
        return SIM_EXIT_USAGE;
    }
    if (!sim_plans_find(&plans, arguments->replay)) {
        sim_complain(program, "cannot read all of '%s': %s", arguments->replay, strerror(errno));
        sim_plans_free(&plans);
        return SIM_EXIT_USAGE;
    }
    if (plans.count == 0 && arguments->file != NULL) { /* The user may mean a scenario in it. */
        sim_complain(program,
                     "the folder '%s' has no plan or bundle; to run a scenario, give its file",
                     arguments->replay);
        sim_plans_free(&plans);
        return SIM_EXIT_USAGE;
    }
    request.known = &known;
    for (size_t i = 0; i < plans.count; i++) {
        struct run_result trial;
        run_plan_file(&request, plans.paths[i], &trial);
        const enum result result = result_of(program, &trial);
        if (result != KNOWN)
            judge_note(&search, run_status(&trial));
        search.found[FOUND_WARNING] |= run_status(&trial) == SIM_EXIT_OK && run_warns(&trial);
        search.found[FOUND_INTERNAL_ERROR] |= judge_is_internal_error(&trial.sim.verdict);
        counts[result]++;
        if (trial.replay.note[0] != '\0')
            sim_complain(program, "note: %s: %s", plans.paths[i], trial.replay.note);
        trial_print(program, plans.paths[i], &trial, result);
    }
    counts_print(program, counts, plans.count);
    sim_plans_free(&plans);
    return judge_search(&search).status;
}

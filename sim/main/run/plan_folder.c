#include "sim/main/run/plan_folder.h"

#include "sim/main/isolation/supervisor.h"
#include "sim/main/isolation/isolate.h"
#include "sim/main/report/known.h"
#include "common/json/json.h"
#include "sim/main/run/replay.h"
#include "sim/plan/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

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

/* ---- One plan -------------------------------------------------------------------------------- */

struct attempt {
    struct sim_program program;
    struct octo_plan plan;
    struct sim_trial *trial; /* in shared memory */
};

static void trial_end(struct sim_trial *trial, enum sim_exit status, const char *why)
{
    trial->status = status;
    (void)snprintf(trial->why, sizeof trial->why, "%.*s", (int)sizeof trial->why - 1, why);
}

static enum sim_exit attempt_run(void *context)
{
    const struct attempt *const attempt = context;
    const struct octo_plan *const plan = &attempt->plan;
    struct sim_block block;
    struct sim_outcome outcome;

    struct octo_world *const world =
        sim_block_map(&block, &plan->options, plan->count, NULL)
            ? octo_world_create_planned(block.base, block.size, plan, attempt->program.machine)
            : NULL;
    if (world == NULL) {
        trial_end(attempt->trial, SIM_EXIT_HARNESS, "cannot create its world");
        return SIM_EXIT_HARNESS;
    }
    octo_world_run(world, UINT64_MAX);
    octo_world_destroy(world);
    sim_outcome_take(&outcome, world, &plan->options, 0);
    (void)sim_crash_settle(&outcome);
    sim_replay_judge(&attempt->program, world, plan, &outcome);
    const struct octo_verdict *const verdict = &outcome.result.verdict;
    const enum sim_exit status = sim_outcome_exit(&outcome);
    attempt->trial->warns = status == SIM_EXIT_OK && sim_outcome_warns(&outcome);
    memcpy(attempt->trial->caveat, outcome.caveat, sizeof outcome.caveat);
    if (status == SIM_EXIT_BROKEN) {
        const struct verdict_finding finding = verdict_finding(verdict);
        memcpy(attempt->trial->signature, finding.signature, sizeof finding.signature);
        memcpy(attempt->trial->former, finding.former, sizeof finding.former);
        memcpy(attempt->trial->faults, outcome.result.faults, sizeof outcome.result.faults);
    }
    trial_end(attempt->trial, status,
              status == SIM_EXIT_STALE       ? outcome.stale
              : status == SIM_EXIT_UNDECIDED ? verdict->undecided_why
              : status == SIM_EXIT_BROKEN    ? verdict->why
                                             : "");
    return status;
}

static void attempt_make(const struct octo_machine *machine, const char *path,
                         struct sim_trial *trial)
{
    static struct attempt attempt;
    struct octo_plan *const plan = &attempt.plan;
    char error[OCTO_PLAN_ERROR_BYTES];

    attempt.trial = trial;
    attempt.program = (struct sim_program){.path = "octo-sim",
                                           .name = "octo-sim",
                                           .machine = machine,
                                           .arguments = {.replay = path, .strict = true},
                                           .out = stdout};
    if (!octo_plan_load(plan, path, error)) {
        trial_end(trial, SIM_EXIT_USAGE, error);
    } else if (!octo_plan_fits(plan, machine, error)) {
        /* The plan is stale if it is for this state machine, but one of its commands no longer
         * exists. */
        const bool stale = strcmp(plan->machine, machine->name) == 0;
        trial_end(trial, stale ? SIM_EXIT_STALE : SIM_EXIT_USAGE, error);
    } else {
        attempt.program.arguments.options = plan->options;
        (void)snprintf(trial->scenario, sizeof trial->scenario, "%s", plan_scenario_name());
        const char *const note = plan_folder_note(plan);
        (void)snprintf(trial->note, sizeof trial->note, "%s", note != NULL ? note : "");
        if (sim_crash_supervise(&attempt.program, attempt_run, &attempt) == SIM_EXIT_USAGE)
            trial_end(trial, SIM_EXIT_USAGE, "OCTO_ISOLATE or OCTO_CALLBACK_LIMIT is invalid");
    }
}

void sim_plan_try(const struct octo_machine *machine, const char *path, struct sim_trial *trial)
{
    struct sim_trial *const shared = sim_shared_map(sizeof *shared);
    const pid_t child = shared != NULL ? sim_child_fork() : -1;

    if (child == 0) {
        sim_child_silence();
        trial_end(shared, SIM_EXIT_HARNESS, "the replay ended its process without a verdict");
        attempt_make(machine, path, shared);
        _exit(0);
    }
    *trial = (struct sim_trial){.status = SIM_EXIT_HARNESS};
    if (child < 0) {
        trial_end(trial, SIM_EXIT_HARNESS, strerror(errno));
    } else if (WIFSIGNALED(sim_child_wait(child))) {
        trial_end(trial, SIM_EXIT_HARNESS, "a signal killed the replay");
    } else {
        *trial = *shared;
    }
    if (shared != NULL)
        sim_shared_unmap(shared, sizeof *shared);
}

/* ---- The report ------------------------------------------------------------------------------ */

enum result { PASSED, FAILED, KNOWN, STALE, UNDECIDED, INVALID, RESULT_COUNT };

static const char *const result_texts[RESULT_COUNT] = {"passed", "failed",    "known",
                                                       "stale",  "undecided", "invalid"};

static enum result result_of(const struct sim_trial *trial, const struct sim_known *known)
{
    const struct sim_known_run run = {trial->scenario, trial->faults};

    switch (trial->status) {
    case SIM_EXIT_OK:
        return PASSED;
    case SIM_EXIT_BROKEN:
        return sim_known_lists(known, trial->signature, &run) ||
                       sim_known_lists(known, trial->former, NULL)
                   ? KNOWN
                   : FAILED;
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
                        const struct sim_trial *trial, enum result result)
{
    struct sim_program single = *program;
    char replay[SIM_REPLAY_BYTES];

    single.arguments.replay = path;
    sim_replay_text(&single, &single.arguments.options, replay);
    if (program->arguments.json) {
        struct octo_json object = octo_json_to(program->out);
        octo_json_text(&object, "plan", path);
        octo_json_text(&object, "result", result_texts[result]);
        octo_json_text(&object, "signature", trial->signature[0] != 0 ? trial->signature : NULL);
        octo_json_text(&object, "why", result != PASSED ? trial->why : NULL);
        if (trial->caveat[0] != '\0')
            octo_json_text(&object, "caveat", trial->caveat);
        octo_json_text(&object, "replay", replay);
        octo_json_line(&object);
        return;
    }
    if (program->arguments.quiet && (result == PASSED || result == KNOWN) &&
        trial->caveat[0] == '\0')
        return;
    sim_line_print(program->out, result_texts[result], path);
    if (trial->caveat[0] != '\0')
        sim_line_print(program->out, "  warning", trial->caveat);
    if (trial->signature[0] != '\0')
        sim_line_print(program->out, "  failure", trial->signature);
    if (result == PASSED || result == KNOWN)
        return;
    sim_line_print(program->out, "  why", trial->why);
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

static enum sim_exit status_of(const struct sim_program *program,
                               const uint64_t counts[RESULT_COUNT])
{
    if (counts[FAILED] != 0)
        return SIM_EXIT_BROKEN;
    if (counts[INVALID] != 0)
        return SIM_EXIT_USAGE;
    if (counts[UNDECIDED] != 0)
        return SIM_EXIT_UNDECIDED;
    return counts[STALE] != 0 && program->arguments.strict ? SIM_EXIT_STALE : SIM_EXIT_OK;
}

enum sim_exit sim_folder(const struct sim_program *program)
{
    static struct sim_known known;
    const struct sim_arguments *const arguments = &program->arguments;
    char error[SIM_KNOWN_ERROR_BYTES];
    uint64_t counts[RESULT_COUNT] = {0};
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
    for (size_t i = 0; i < plans.count; i++) {
        struct sim_trial trial;
        sim_plan_try(program->machine, plans.paths[i], &trial);
        enum result result = result_of(&trial, &known);
        if (trial.warns && arguments->fail_on_warning) {
            trial_end(&trial, SIM_EXIT_BROKEN, SIM_WARNINGS_FAIL);
            result = FAILED;
        }
        counts[result]++;
        if (trial.note[0] != '\0')
            sim_complain(program, "note: %s: %s", plans.paths[i], trial.note);
        trial_print(program, plans.paths[i], &trial, result);
    }
    counts_print(program, counts, plans.count);
    sim_plans_free(&plans);
    return status_of(program, counts);
}

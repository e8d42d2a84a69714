#include "sim/farm/run/minimize.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sim/farm/database/known.h"
#include "sim/farm/database/rows.h"
#include "sim/farm/run/plans.h"
#include "sim/main/run/plan_folder.h"
#include "sim/min/job.h"
#include "sim/plan/tries.h"
#include "sim/run/search/search.h"

#define WORDS_MAX          28  /* of a command line */
#define SECONDS_EACH       20u /* longest time for minimizing one group */
#define SECONDS_IN_ALL     400u
/* So many groups of programs get the minimizer's own limit, which depends on the cost of a run. */
#define SLOW_GROUPS        20u
#define SLOW_BUDGETS       110u
#define RUNS_SURVEYED      32u /* most runs of one group that are repeated to look for defects */
#define RUNS_MINIMIZED     5u  /* most of those that are minimized */
#define MINIMIZER_JOBS_MAX 64u
#define KILLED             (-1)

/* The work for one group. The strings are the job's own, because the query has ended by then. */
struct job {
    char *signature;
    struct farm_seed first;
    char *plan, *picture; /* paths; NULL without --pictures */
    struct defect {
        char *kept, *text;  /* the path of its plan in the folder, or NULL; and the plan */
        struct cause cause; /* empty for linked code, whose plans are thus all one defect */
    } defects[FARM_PLANS_MAX];
    uint32_t defect_count;
    bool too_large, known, programs;
    bool slow;   /* It is one of the SLOW_GROUPS. */
    bool splits; /* The folder gets a plan for each of its defects. */
};

/* What one worker does. The worker is forked after this is set, so the pointers are valid there. */
struct step {
    enum { STEP_MINIMIZE = 1, STEP_CLASSES, STEP_SURVEY, STEP_DRAW, STEP_REPLAY } kind;
    const struct job *job;       /* NULL for STEP_REPLAY */
    const struct farm_seed *run; /* likewise */
    const char *plan, *picture;  /* the paths that it writes, or the plan that it replays */
};

struct maker {
    const struct farm_arguments *arguments;
    struct sim_progress *progress;
    const volatile sig_atomic_t *stop;
    uint64_t seconds; /* of minimizing, for each group */
    char doing[96];   /* for the lines of progress */
    FILE *errors;     /* the standard error of the present step */
    struct outcome {
        int status;                           /* an exit status, or KILLED */
        char signature[OCTO_SIGNATURE_BYTES]; /* of STEP_REPLAY */
        struct cause cause;
    } last;
    char reason[256]; /* why the last step did not succeed */
};

/* ---- Steps are made in workers, because a run may crash, or never end ------------------------ */

/* Writes the command line that selects the step's run, and returns the number of its words. A
 * database is untrusted input, so it supplies only the values of these settings. */
static int words_begin(const struct maker *maker, const struct step *step, char *words[WORDS_MAX])
{
    static const char *const settings[] = {"--scenario", "--known", "--nodes", "--ops", "--host"};
    int count = 0;

    words[count++] = sqlite3_mprintf("%s", maker->arguments->simulator);
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        const char *value = farm_replay_value(step->run->replay, settings[i]);
        if (value == NULL && i == 0) {
            fputs("the replay command has unexpected arguments\n", stderr);
            _exit(SIM_EXIT_HARNESS);
        }
        if (value == NULL)
            continue;
        /* A plan for the repository names its scenario by a relative path, which works in every
         * checkout. */
        if (i == 0 && maker->arguments->plans != NULL)
            value = farm_from_here(value);
        words[count++] = sqlite3_mprintf("%s", settings[i]);
        words[count++] = sqlite3_mprintf("%s", value);
    }
    words[count++] = sqlite3_mprintf("--seed=%llu", (unsigned long long)step->run->seed);
    words[count++] = sqlite3_mprintf("--quiet");
    return count;
}

static int command_run(const struct maker *maker, const struct step *step)
{
    const struct farm_arguments *const arguments = maker->arguments;
    char *words[WORDS_MAX] = {NULL};
    int count = words_begin(maker, step, words);

    if (step->picture != NULL)
        words[count++] = sqlite3_mprintf("--html=%s", step->picture);
    if (step->kind == STEP_DRAW)
        return octo_sim_main(count, words, arguments->machine);
    words[count++] = sqlite3_mprintf("--output=%s", step->plan);
    /* A plan in the folder is found by the signature of its group. */
    if (step->job->programs && arguments->plans != NULL)
        words[count++] = sqlite3_mprintf("--same-seed");
    if (!step->job->slow) {
        words[count++] = sqlite3_mprintf("--for=%u", (unsigned)maker->seconds);
        words[count++] = sqlite3_mprintf(
            "--jobs=%u", (unsigned)octo_min_u64(arguments->jobs, MINIMIZER_JOBS_MAX));
    }
    return octo_min_main(count, words, arguments->machine);
}

static int survey(const struct maker *maker, const struct octo_plan *plan, const char *signature,
                  struct cause *cause)
{
    const struct run_survey hooks = cause_survey(cause);
    static struct run_result result;

    if (!run_make(&(struct run_request){maker->arguments->machine, plan, .survey = &hooks},
                  &result))
        return SIM_EXIT_HARNESS;
    cause_take(cause, &result, signature);
    return SIM_EXIT_OK;
}

static int examine(const struct maker *maker, const struct step *step, struct cause *cause)
{
    const struct farm_arguments *const arguments = maker->arguments;
    char *words[WORDS_MAX] = {NULL};
    const int count = words_begin(maker, step, words);
    struct octo_plan seeded = {.options = min_options_parse(count, words, arguments->machine),
                               .base = OCTO_BASE_SEEDED};
    const struct min_job job = {.depth = step->kind == STEP_CLASSES ? MIN_CLASSES : MIN_WHOLE,
                                .options = &seeded.options,
                                .scenario = words[2],
                                .expect = step->job->signature,
                                .no_checkpoints = arguments->no_checkpoints,
                                .all_cores = arguments->jobs > 1,
                                .output = step->plan,
                                .html = step->picture,
                                .cause = cause};

    (void)snprintf(seeded.expect, sizeof seeded.expect, "%s", job.expect);
    return step->kind == STEP_SURVEY ? survey(maker, &seeded, job.expect, cause)
                                     : (int)min_job_run(&job, arguments->machine).status;
}

static int replay(const struct maker *maker, const char *path, struct outcome *outcome)
{
    static struct run_result result;
    static struct octo_plan plan;
    char error[OCTO_PLAN_ERROR_BYTES];

    run_plan_file(&(struct run_request){.machine = maker->arguments->machine}, path, &result);
    octo_sim_signature(&result.sim.verdict, outcome->signature);
    if (run_status(&result) == SIM_EXIT_BROKEN && result.options.host == OCTO_SIM_HOST_PROGRAMS &&
        octo_plan_load(&plan, path, error) &&
        survey(maker, &plan, outcome->signature, &outcome->cause) == SIM_EXIT_OK)
        cause_reduce(&outcome->cause,
                     plan_rate_of(&plan) == NULL || plan_rate_of(&plan)->needs_losses);
    return (int)run_status(&result);
}

static bool work(void *context, const struct search_worker *worker, const void *task, void *result)
{
    const struct maker *const maker = context;
    const struct step *const step = task;
    struct outcome *const outcome = result;

    (void)worker;
    (void)setpgid(0, 0); /* At Ctrl-C, the minimizer would hand in an unfinished plan. */
    (void)dup2(fileno(maker->errors), STDERR_FILENO);
    *outcome = (struct outcome){.status = KILLED};
    outcome->status = step->kind == STEP_REPLAY ? replay(maker, step->plan, outcome)
                      : step->kind != STEP_DRAW && step->job->splits
                          ? examine(maker, step, &outcome->cause)
                          : command_run(maker, step);
    return true;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    struct maker *const maker = context;

    if (run->ending == SEARCH_DONE)
        maker->last = *(const struct outcome *)run->result;
    else if (run->ending == SEARCH_DIED && WIFEXITED(run->status))
        maker->last.status = run->status != 0 ? WEXITSTATUS(run->status) : SIM_EXIT_HARNESS;
    else if (run->ending != SEARCH_NOT_MADE)
        (void)snprintf(maker->reason, sizeof maker->reason, "%s",
                       run->ending == SEARCH_TOO_LONG    ? "it took too long"
                       : run->ending == SEARCH_TOO_LARGE ? "it needed too much memory"
                                                         : strsignal(WTERMSIG(run->status)));
    return SEARCH_GO_ON;
}

static bool goes_on(void *context)
{
    struct maker *const maker = context;

    (void)sim_progress_show(maker->progress, "%s", maker->doing);
    if (*maker->stop)
        (void)snprintf(maker->reason, sizeof maker->reason, "the farm was interrupted");
    return !*maker->stop;
}

/* Returns maker->last.status, and sets maker->reason. The minimizer makes a few whole runs besides
 * its search, and holds more than one in memory. It has globals, so no worker makes two steps. */
static int step_make(struct maker *maker, struct step step)
{
    const struct farm_arguments *const arguments = maker->arguments;
    const uint64_t budget_ns =
        step.job == NULL || step.job->slow
            ? SLOW_BUDGETS * arguments->programs_budget_ns + SECONDS_IN_ALL * OCTO_SECOND
            : maker->seconds * OCTO_SECOND + 3 * arguments->budget_ns;
    struct search *const search = search_open(&(struct search_settings){
        .context = maker,
        .task_bytes = sizeof step,
        .result_bytes = sizeof maker->last,
        .work = work,
        .take = take,
        .goes_on = goes_on,
        .jobs = 1,
        .block = &(struct sim_block){.size = 0}, /* The steps map their own. */
        .no_checkpoints = true,
        .memory_bytes = 2 * arguments->memory_bytes});

    maker->last = (struct outcome){.status = KILLED};
    (void)snprintf(maker->reason, sizeof maker->reason, "cannot start a process");
    maker->errors = tmpfile();
    if (search != NULL && maker->errors != NULL && goes_on(maker)) {
        search_add(search, &step, (struct search_order){.budget_ns = budget_ns});
        (void)search_finish(search);
    }
    search_close(search);
    if (maker->errors == NULL)
        return KILLED;
    if (maker->last.status != KILLED &&
        (fseek(maker->errors, 0, SEEK_SET) != 0 ||
         fgets(maker->reason, sizeof maker->reason, maker->errors) == NULL))
        maker->reason[0] = '\0';
    maker->reason[strcspn(maker->reason, "\n")] = '\0';
    (void)fclose(maker->errors);
    return maker->last.status;
}

/* ---- Groups ---------------------------------------------------------------------------------- */

/* Unlike a line of progress, this stays, and is written at once. */
#define say(maker, ...)                     \
    (sim_progress_clear((maker)->progress), \
     (maker)->progress->on ? farm_complain(__VA_ARGS__) : (void)0)

static void record(struct farm_store *store, const struct job *job, bool has_plan, bool has_picture,
                   const char *reason)
{
    const char *const texts[] = {job->signature, has_plan ? job->plan : NULL,
                                 has_picture ? job->picture : NULL, reason};
    sqlite3_stmt *put =
        farm_store_prepare(store, "INSERT INTO temp.picture VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
    for (int i = 0; i < 4 && put != NULL; i++)
        (void)sqlite3_bind_text(put, i + 1, texts[i], -1, SQLITE_TRANSIENT);
    for (int i = 0; i < (int)job->defect_count && put != NULL; i++) {
        (void)sqlite3_bind_text(put, 5 + 2 * i, job->defects[i].kept, -1, SQLITE_TRANSIENT);
        (void)sqlite3_bind_text(put, 6 + 2 * i, job->defects[i].text, -1, SQLITE_TRANSIENT);
    }
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

/* Says whether the job has space for another defect, and has none that is this cause or, with
 * `is_run`, that explains it. */
static bool is_new(const struct job *job, const struct cause *cause, bool is_run)
{
    for (const struct defect *at = job->defects; at < job->defects + job->defect_count; at++) {
        if (is_run ? cause_explains(&at->cause, cause, false) : cause_is_same(&at->cause, cause))
            return false;
    }
    return job->defect_count < (job->splits ? FARM_PLANS_MAX : 1);
}

/* The plan goes next to the page, or else through a temporary file. It is kept if it is new. */
static int minimize(struct maker *maker, struct job *job, struct step step)
{
    const char *const folder = getenv("TMPDIR"), *const plans = maker->arguments->plans;
    char temporary[PATH_MAX];

    (void)snprintf(temporary, sizeof temporary, "%s/octo-farm-XXXXXX",
                   folder != NULL && folder[0] != '\0' ? folder : "/tmp");
    if (step.plan == NULL && close(mkstemp(temporary)) != 0) {
        (void)snprintf(maker->reason, sizeof maker->reason, "cannot create a temporary file");
        return KILLED;
    }
    step.plan = step.plan != NULL ? step.plan : temporary;
    const int status = step_make(maker, step);
    if (status == SIM_EXIT_OK && step.kind == STEP_MINIMIZE &&
        is_new(job, &maker->last.cause, false)) {
        struct defect *const defect = &job->defects[job->defect_count++];
        *defect = (struct defect){.text = farm_plan_read(step.plan), .cause = maker->last.cause};
        if (plans != NULL && !job->known && defect->text != NULL)
            defect->kept = farm_plan_keep(plans, job->signature, defect->text);
        if (defect->kept != NULL)
            say(maker, "wrote %s", defect->kept);
    }
    if (step.plan == temporary)
        (void)unlink(temporary);
    return status;
}

/* Minimizes the runs that no plan explains, the mildest first. A few runs tell whether another one
 * would only give a plan that is there already. */
static void defects_seek(struct maker *maker, struct farm_store *store, struct job *job)
{
    struct farm_seed runs[RUNS_SURVEYED];
    const uint32_t count = farm_unknown_sample(store, job->signature, runs, RUNS_SURVEYED);
    uint32_t minimized = 0;
    int status = SIM_EXIT_OK;

    for (uint32_t i = 0; i < count && job->defect_count < FARM_PLANS_MAX &&
                         minimized < RUNS_MINIMIZED && status != KILLED;
         i++) {
        struct step step = {STEP_SURVEY, job, .run = &runs[i]};
        const bool is_first = job->defect_count == 0;
        if (!is_first && ((status = step_make(maker, step)) != SIM_EXIT_OK ||
                          !is_new(job, &maker->last.cause, true)))
            continue;
        minimized++;
        say(maker, "minimizing seed %" PRIu64 ", which no plan explains", runs[i].seed);
        step.kind = STEP_CLASSES;
        status = is_first ? SIM_EXIT_OK : minimize(maker, job, step);
        step.kind = STEP_MINIMIZE;
        if (status == SIM_EXIT_OK && (is_first || is_new(job, &maker->last.cause, false)))
            status = minimize(maker, job, step);
        if (status != SIM_EXIT_OK)
            say(maker, "seed %" PRIu64 " is not minimized: %s", runs[i].seed, maker->reason);
    }
    for (uint32_t i = 0; i < count; i++)
        sqlite3_free(runs[i].replay);
}

/* A failure that the minimizer refuses, such as a vacuous run, gets a diagram of the whole run. */
static void make(struct maker *maker, struct farm_store *store, struct job *job)
{
    struct step step = {STEP_MINIMIZE, job, &job->first, job->plan, job->picture};
    const bool takes_first = job->picture != NULL || !job->splits;
    const int status = takes_first ? minimize(maker, job, step) : SIM_EXIT_OK;
    char reason[sizeof maker->reason];

    if (job->splits && status == SIM_EXIT_OK)
        defects_seek(maker, store, job);
    if (status == SIM_EXIT_OK && job->defect_count > 0) {
        const bool wanted = maker->arguments->plans != NULL && !job->known;
        record(store, job, true, true,
               wanted && job->defects[job->defect_count - 1].kept == NULL
                   ? "its plan cannot be written to the folder"
                   : NULL);
        return;
    }
    memcpy(reason, maker->reason, sizeof reason);
    step.kind = STEP_DRAW;
    const bool drawn =
        job->picture != NULL && status != KILLED && step_make(maker, step) == SIM_EXIT_BROKEN;
    if (!drawn && job->picture != NULL)
        (void)unlink(job->picture);
    record(store, job, false, drawn, reason);
}

/* For the page farm.html, the files are farm-SCENARIO-SEED.plan and farm-SCENARIO-SEED.html. */
static char *path_of(const char *page, const struct farm_group *group, const char *extension)
{
    const size_t size = strlen(page);
    const bool ends = size > 5 && strcmp(page + size - 5, ".html") == 0;
    const int stem = (int)(ends ? size - 5 : size);
    char *path = sqlite3_mprintf("%.*s-%.60s-%llu.%s", stem, page, group->scenario,
                                 (unsigned long long)group->seed, extension);

    for (int i = stem; path != NULL && path[i] != '\0'; i++)
        path[i] = (char)(path[i] == '/' ? '_' : path[i]);
    return path;
}

static uint32_t read_jobs(struct job *jobs, struct farm_store *store,
                          const struct farm_arguments *arguments)
{
    const char *const page = arguments->pictures ? arguments->outputs[FARM_HTML] : NULL;
    struct farm_rows rows;
    struct farm_group group;
    uint32_t count = 0;

    farm_groups_open(&rows, store);
    while (count < FARM_GROUPS_SHOWN && farm_groups_next(&rows, &group)) {
        const bool programs = farm_replay_host(group.replay) == OCTO_SIM_HOST_PROGRAMS;
        jobs[count] = (struct job){.signature = sqlite3_mprintf("%s", group.signature),
                                   .first = {group.seed, sqlite3_mprintf("%s", group.replay)},
                                   .plan = page != NULL ? path_of(page, &group, "plan") : NULL,
                                   .picture = page != NULL ? path_of(page, &group, "html") : NULL,
                                   .known = group.notes.known,
                                   .too_large = strcmp(group.verdict, "memory") == 0,
                                   .programs = programs,
                                   .slow = programs && count < SLOW_GROUPS &&
                                           strcmp(group.verdict, "broken") == 0};
        jobs[count].splits = jobs[count].slow && !group.notes.known && arguments->plans != NULL;
        count++;
    }
    farm_rows_close(&rows);
    return count;
}

/* Returns why the job cannot be attempted, or NULL. */
static const char *obstacle(const struct maker *maker, const struct job *job, const char *machine)
{
    if (job->signature == NULL || job->first.replay == NULL ||
        (maker->arguments->pictures && (job->plan == NULL || job->picture == NULL)))
        return "no memory left";
    if (strcmp(machine, maker->arguments->machine->name) != 0)
        return "this program has another state machine than the database";
    if (job->too_large)
        return "the run exceeds the memory limit";
    return *maker->stop ? "the farm was interrupted" : NULL;
}

/* A plan in the folder is a defect of the group with whose signature it fails now. A plan that once
 * did, but passes now, belongs to an earlier bug with the same signature. */
static void find_kept(struct maker *maker, struct job *jobs, uint32_t count)
{
    const struct outcome *const last = &maker->last;
    struct sim_plans plans;

    const bool found = sim_plans_find(&plans, maker->arguments->plans);
    for (size_t i = 0; found && i < plans.count && !*maker->stop; i++) {
        (void)snprintf(maker->doing, sizeof maker->doing, "replaying plan %zu of %zu", i + 1,
                       plans.count);
        if (step_make(maker, (struct step){STEP_REPLAY, .plan = plans.paths[i]}) != SIM_EXIT_BROKEN)
            continue;
        for (struct job *job = jobs; job < jobs + count; job++) {
            if (job->signature != NULL && sim_signatures_equal(last->signature, job->signature) &&
                is_new(job, &last->cause, false))
                job->defects[job->defect_count++] =
                    (struct defect){sqlite3_mprintf("%s", plans.paths[i]),
                                    farm_plan_read(plans.paths[i]), last->cause};
        }
    }
    sim_plans_free(&plans);
}

static bool needs_minimizing(const struct farm_arguments *arguments, const struct job *job)
{
    return arguments->pictures ||
           (!job->known && job->defect_count < (job->splits ? FARM_PLANS_MAX : 1));
}

static void job_free(struct job *job)
{
    char *const texts[] = {job->signature, job->first.replay, job->plan, job->picture};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        sqlite3_free(texts[i]);
    for (uint32_t i = 0; i < job->defect_count; i++) {
        sqlite3_free(job->defects[i].kept);
        sqlite3_free(job->defects[i].text);
    }
}

void farm_pictures_make(struct farm_store *store, const struct farm_arguments *arguments,
                        struct sim_progress *progress, const volatile sig_atomic_t *stop)
{
    static struct job jobs[FARM_GROUPS_SHOWN];
    struct maker maker = {.arguments = arguments, .progress = progress, .stop = stop};
    char machine[256];
    uint32_t searches = 0, begun = 0;

    if (store->failed || (!arguments->pictures && arguments->plans == NULL &&
                          arguments->outputs[FARM_MARKDOWN] == NULL))
        return;
    farm_store_says(store, "machine", machine, sizeof machine);
    const uint32_t count = read_jobs(jobs, store, arguments);
    if (count != 0 && arguments->plans != NULL)
        find_kept(&maker, jobs, count);
    for (uint32_t i = 0; i < count; i++)
        searches += needs_minimizing(arguments, &jobs[i]);
    maker.seconds = octo_min_u64(SECONDS_IN_ALL / octo_max_u64(searches, 1),
                                 octo_min_u64(SECONDS_EACH, arguments->budget_ns / OCTO_SECOND));
    for (struct job *job = jobs; job < jobs + count; job++) {
        const bool needed = needs_minimizing(arguments, job);
        const char *const reason = needed ? obstacle(&maker, job, machine) : NULL;
        (void)snprintf(maker.doing, sizeof maker.doing, "%s failure group %u of %u",
                       job->defect_count > 0 && !arguments->pictures ? "looking for more defects in"
                                                                     : "minimizing",
                       begun += needed, searches);
        if (needed && reason == NULL) {
            say(&maker, "%s: %s", maker.doing, job->signature);
            make(&maker, store, job);
        } else {
            record(store, job, false, false,
                   arguments->pictures || job->defect_count == 0 ? reason : NULL);
        }
        job_free(job);
    }
    sim_progress_clear(progress);
}

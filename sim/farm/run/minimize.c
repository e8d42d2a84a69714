#include "sim/farm/run/minimize.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sim/base/child.h"
#include "sim/main/run/plan_folder.h"
#include "sim/run/search/cpus.h"
#include "sim/farm/run/plans.h"
#include "sim/farm/database/rows.h"

#define EXTRA_WORDS        12  /* most words besides those that select the run */
#define SECONDS_EACH       20u /* longest time for minimizing one group */
#define SECONDS_IN_ALL     400u
/* So many groups of programs get the minimizer's own limit, which depends on the cost of a run. */
#define SLOW_GROUPS        20u
#define SLOW_BUDGETS       110u
#define MINIMIZER_JOBS_MAX 64u
#define POLL_MS            10
#define KILLED             (-1)

/* The work for one group. The strings are the job's own, because the query has ended by then. */
struct job {
    char *signature, *replay;
    uint64_t seed;
    char *plan, *picture; /* paths; NULL without --pictures */
    char *kept, *text;    /* the path of its plan in the folder, and the plan; NULL: none yet */
    bool too_large, known, programs;
    bool slow; /* It is one of the SLOW_GROUPS. */
};

struct maker {
    const struct farm_arguments *arguments;
    const volatile sig_atomic_t *stop;
    uint64_t seconds; /* of minimizing, for each group */
    char reason[256]; /* why the last child process did not succeed */
};

/* ---- Child processes: a run may crash, or never end ------------------------------------------ */

typedef int (*program_main)(int argc, char **argv, const struct octo_machine *machine);

/* Runs the program for the job's seed, with the extra flags, which end with NULL. A database is
 * untrusted input, so it supplies only the values of these settings. */
static _Noreturn void child_main(const struct maker *maker, program_main program,
                                 const struct job *job, const char *const *extra)
{
    static const char *const settings[] = {"--scenario", "--known", "--nodes", "--ops", "--host"};
    char *words[3 + 2 * sizeof settings / sizeof settings[0] + EXTRA_WORDS] = {
        sqlite3_mprintf("%s", maker->arguments->simulator), sqlite3_mprintf("--seed"),
        sqlite3_mprintf("%llu", (unsigned long long)job->seed)};
    int count = 3;

    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        const char *value = farm_replay_value(job->replay, settings[i]);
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
    for (; *extra != NULL; extra++)
        words[count++] = sqlite3_mprintf("%s", *extra);
    words[count] = NULL;
    _exit(program(count, words, maker->arguments->machine));
}

/* Waits for the child to end, without reaping it. Returns why it has to be killed, or NULL. The
 * minimizer makes a few whole runs besides its search, and holds more than one in memory. */
static const char *watch(const struct maker *maker, const struct job *job, pid_t child)
{
    const uint64_t limit_ns =
        job->slow
            ? SLOW_BUDGETS * maker->arguments->programs_budget_ns + SECONDS_IN_ALL * OCTO_SECOND
            : maker->seconds * OCTO_SECOND + 3 * maker->arguments->budget_ns;
    struct child_meter meter = child_meter_start(child, 0);
    for (;;) {
        siginfo_t ended = {0};
        if (waitid(P_PID, (id_t)child, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
            ended.si_pid != 0)
            return NULL;
        if (*maker->stop)
            return "the farm was interrupted";
        if (child_meter_read(&meter) > limit_ns)
            return "it took too long";
        if (child_is_too_large(child, 2 * maker->arguments->memory_bytes))
            return "it needed too much memory";
        (void)poll(NULL, 0, POLL_MS);
    }
}

/* Returns the exit status of the program, or KILLED. Sets maker->reason. */
static int run_child(struct maker *maker, program_main program, const struct job *job,
                     const char *const *extra)
{
    int status = 0;
    FILE *errors = tmpfile();
    const pid_t child = errors == NULL ? -1 : sim_child_fork();
    if (child == 0) {
        (void)setpgid(0, 0);
        sim_child_silence();
        (void)dup2(fileno(errors), STDERR_FILENO);
        child_main(maker, program, job, extra);
    }
    const char *reason = child < 0 ? strerror(errno) : watch(maker, job, child);
    if (child > 0) {
        (void)kill(-child, SIGKILL); /* the minimizer's own workers */
        status = sim_child_kill(child);
    }
    if (reason == NULL && WIFSIGNALED(status))
        reason = strsignal(WTERMSIG(status));
    (void)snprintf(maker->reason, sizeof maker->reason, "%s", reason == NULL ? "" : reason);
    if (reason == NULL && fseek(errors, 0, SEEK_SET) == 0 &&
        fgets(maker->reason, sizeof maker->reason, errors) != NULL)
        maker->reason[strcspn(maker->reason, "\n")] = '\0';
    if (errors != NULL)
        (void)fclose(errors);
    return reason == NULL ? WEXITSTATUS(status) : KILLED;
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static void record(struct farm_store *store, const struct job *job, bool has_plan, bool has_picture,
                   const char *reason)
{
    const char *const texts[] = {job->signature,
                                 has_plan ? job->plan : NULL,
                                 has_picture ? job->picture : NULL,
                                 reason,
                                 job->kept,
                                 job->text};
    sqlite3_stmt *put =
        farm_store_prepare(store, "INSERT INTO temp.picture VALUES(?, ?, ?, ?, ?, ?)");
    for (int i = 0; i < 6 && put != NULL; i++)
        (void)sqlite3_bind_text(put, i + 1, texts[i], -1, SQLITE_TRANSIENT);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

/* The plan goes next to the page, or else through a temporary file. */
static int minimize(struct maker *maker, struct job *job)
{
    char seconds[24], jobs[24], temporary[PATH_MAX];
    const char *const path = job->plan != NULL ? job->plan : temporary;
    const char *flags[EXTRA_WORDS] = {"--output", path, "--quiet"}, **next = flags + 3;
    const char *const folder = getenv("TMPDIR");

    if (job->picture != NULL) {
        *next++ = "--html";
        *next++ = job->picture;
    }
    /* A plan in the folder is found by the signature of its group. */
    if (job->programs && maker->arguments->plans != NULL)
        *next++ = "--same-seed";
    if (!job->slow)
        memcpy(next, (const char *[]){"--for", seconds, "--jobs", jobs}, 4 * sizeof *next);
    (void)snprintf(seconds, sizeof seconds, "%" PRIu64, maker->seconds);
    (void)snprintf(jobs, sizeof jobs, "%" PRIu64,
                   octo_min_u64(maker->arguments->jobs, MINIMIZER_JOBS_MAX));
    (void)snprintf(temporary, sizeof temporary, "%s/octo-farm-XXXXXX",
                   folder != NULL && folder[0] != '\0' ? folder : "/tmp");
    if (job->plan == NULL && close(mkstemp(temporary)) != 0) {
        (void)snprintf(maker->reason, sizeof maker->reason, "cannot create a temporary file");
        return KILLED;
    }
    const int status = run_child(maker, octo_min_main, job, flags);
    if (status == SIM_EXIT_OK && job->text == NULL)
        job->text = farm_plan_read(path);
    if (job->plan == NULL)
        (void)unlink(temporary);
    return status;
}

/* A failure that the minimizer refuses, such as a vacuous run, gets a diagram of the whole run. */
static void make(struct maker *maker, struct farm_store *store, struct job *job)
{
    char reason[sizeof maker->reason];
    const char *const draw[] = {"--html", job->picture, "--quiet", NULL};
    const char *const folder = maker->arguments->plans;

    const int status = minimize(maker, job);
    if (status == SIM_EXIT_OK) {
        const bool wanted = folder != NULL && !job->known && job->kept == NULL;
        if (wanted && job->text != NULL)
            job->kept = farm_plan_keep(folder, job->signature, job->text);
        record(store, job, true, true,
               wanted && job->kept == NULL ? "its plan cannot be written to the folder" : NULL);
        return;
    }
    memcpy(reason, maker->reason, sizeof reason);
    const bool drawn = job->picture != NULL && status != KILLED &&
                       run_child(maker, octo_sim_main, job, draw) == SIM_EXIT_BROKEN;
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
        path[i] = path[i] == '/' ? '_' : path[i];
    return path;
}

static uint32_t read_jobs(struct job *jobs, struct farm_store *store, const char *page)
{
    struct farm_rows rows;
    struct farm_group group;
    uint32_t count = 0;

    farm_groups_open(&rows, store);
    while (count < FARM_GROUPS_SHOWN && farm_groups_next(&rows, &group)) {
        const bool programs = farm_replay_host(group.replay) == OCTO_SIM_HOST_PROGRAMS;
        jobs[count] = (struct job){.signature = sqlite3_mprintf("%s", group.signature),
                                   .replay = sqlite3_mprintf("%s", group.replay),
                                   .seed = group.seed,
                                   .plan = page != NULL ? path_of(page, &group, "plan") : NULL,
                                   .picture = page != NULL ? path_of(page, &group, "html") : NULL,
                                   .known = group.notes.known,
                                   .too_large = strcmp(group.verdict, "memory") == 0,
                                   .programs = programs,
                                   .slow = programs && count < SLOW_GROUPS &&
                                           strcmp(group.verdict, "broken") == 0};
        count++;
    }
    farm_rows_close(&rows);
    return count;
}

/* Returns why the job cannot be attempted, or NULL. */
static const char *obstacle(const struct maker *maker, const struct job *job, const char *machine)
{
    if (job->signature == NULL || job->replay == NULL ||
        (maker->arguments->pictures && (job->plan == NULL || job->picture == NULL)))
        return "no memory left";
    if (strcmp(machine, maker->arguments->machine->name) != 0)
        return "this program has another state machine than the database";
    if (job->too_large)
        return "the run exceeds the memory limit";
    return *maker->stop ? "the farm was interrupted" : NULL;
}

/* A group needs no new plan if a plan in the folder currently fails with its signature. A plan that
 * once did, but passes now, belongs to an earlier bug with the same signature. */
static void find_kept(const struct maker *maker, struct job *jobs, uint32_t count)
{
    struct sim_plans plans;
    const struct run_request request = {.machine = maker->arguments->machine};
    struct run_result result;
    char signature[OCTO_SIGNATURE_BYTES];

    const bool found = sim_plans_find(&plans, maker->arguments->plans);
    for (size_t i = 0; found && i < plans.count && !*maker->stop; i++) {
        run_plan_file(&request, plans.paths[i], &result);
        octo_sim_signature(&result.sim.verdict, signature);
        for (struct job *job = jobs; job < jobs + count; job++) {
            if (run_status(&result) != SIM_EXIT_BROKEN || job->kept != NULL ||
                job->signature == NULL || !sim_signatures_equal(signature, job->signature))
                continue;
            job->kept = sqlite3_mprintf("%s", plans.paths[i]);
            job->text = farm_plan_read(plans.paths[i]);
        }
    }
    sim_plans_free(&plans);
}

static bool needs_minimizing(const struct farm_arguments *arguments, const struct job *job)
{
    return arguments->pictures || (!job->known && job->kept == NULL);
}

static void job_free(struct job *job)
{
    char *const texts[] = {job->signature, job->replay, job->plan,
                           job->picture,   job->kept,   job->text};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        sqlite3_free(texts[i]);
}

void farm_pictures_make(struct farm_store *store, const struct farm_arguments *arguments,
                        const volatile sig_atomic_t *stop)
{
    static struct job jobs[FARM_GROUPS_SHOWN];
    struct maker maker = {.arguments = arguments, .stop = stop};
    char machine[256];
    uint32_t searches = 0;

    if (store->failed || (!arguments->pictures && arguments->plans == NULL &&
                          arguments->outputs[FARM_MARKDOWN] == NULL))
        return;
    farm_store_says(store, "machine", machine, sizeof machine);
    const uint32_t count =
        read_jobs(jobs, store, arguments->pictures ? arguments->outputs[FARM_HTML] : NULL);
    if (count != 0 && arguments->plans != NULL)
        find_kept(&maker, jobs, count);
    for (uint32_t i = 0; i < count; i++)
        searches += needs_minimizing(arguments, &jobs[i]);
    maker.seconds = octo_min_u64(SECONDS_IN_ALL / octo_max_u64(searches, 1),
                                 octo_min_u64(SECONDS_EACH, arguments->budget_ns / OCTO_SECOND));
    for (uint32_t i = 0; i < count; i++) {
        struct job *job = &jobs[i];
        const bool needed = needs_minimizing(arguments, job);
        const char *const reason = needed ? obstacle(&maker, job, machine) : NULL;
        if (needed && !arguments->quiet && isatty(STDERR_FILENO) == 1)
            fprintf(stderr, "minimizing failure group %u of %u\n", i + 1, count);
        if (needed && reason == NULL)
            make(&maker, store, job);
        else
            record(store, job, false, false, reason);
        job_free(job);
    }
}

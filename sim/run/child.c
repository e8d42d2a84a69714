/* Runs in child processes. */
#include "sim/run/run.h"

#include "oracle/verdict/verdict.h"
#include "sim/base/child.h"
#include "sim/base/panic.h"
#include "sim/plan/folder.h"
#include "sim/run/isolation/isolate.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/run/stale.h"

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

int run_in_child(void (*body)(const void *context, void *data), const void *context, void *data,
                 size_t size)
{
    void *const shared = sim_shared_map(size);

    if (shared == NULL)
        return -1;
    memcpy(shared, data, size);
    const pid_t child = sim_child_fork();
    if (child == 0) {
        sim_child_silence();
        body(context, shared);
        _exit(0);
    }
    const int problem = errno, status = child > 0 ? sim_child_wait(child) : -1;
    memcpy(data, shared, size);
    sim_shared_unmap(shared, size);
    errno = problem;
    return status;
}

static void probe_run(void *request)
{
    static struct run_result result;

    if (!run_make(request, &result))
        _exit(SIM_EXIT_HARNESS); /* The real run reports it. */
}

bool run_isolated(const struct run_request *request, struct run_result *result)
{
    struct run_request probe = *request;
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    trap_set(nullptr);
    if (sim_isolation_read(&isolation, request->machine, error) && isolation.wanted)
        (void)sim_isolate_probe(probe_run, &probe, isolation.limit_ns);
    const bool made = run_make(request, result);
    trap_set(nullptr);
    return made;
}

struct replay {
    struct run_request request;
    const char *path;
    struct run_result *result; /* in shared memory */
};

static void error_set(struct run_result *result, enum sim_exit status, const char *text)
{
    result->error = status;
    (void)snprintf(result->error_text, sizeof result->error_text, "%s", text);
}

static enum sim_exit replay_supervised(void *context)
{
    const struct replay *const replay = context;
    static struct run_result result; /* A process that dies must leave no partial one. */

    if (run_make(&replay->request, &result))
        *replay->result = result;
    else
        error_set(replay->result, SIM_EXIT_HARNESS, "cannot create its world");
    return run_status(replay->result);
}

static void replay_load(const void *context, void *data)
{
    struct replay replay = *(const struct replay *)context;
    const struct octo_machine *const machine = replay.request.machine;
    struct run_result *const result = replay.result = data;
    char error[OCTO_PLAN_ERROR_BYTES];
    static struct octo_plan plan;

    replay.request.plan = &plan;
    replay.request.supervised = replay.request.compares = replay.request.strict = true;
    if (!plan_load_with(&plan, replay.path, replay.request.environment, error)) {
        error_set(result, SIM_EXIT_USAGE, error);
    } else if (octo_plan_fits(&plan, machine, error)) {
        stale_note_take(&plan, result);
        result->options.host = plan.options.host;
        if (sim_crash_supervise(machine, replay_supervised, &replay) == SIM_EXIT_USAGE)
            error_set(result, SIM_EXIT_USAGE, "OCTO_ISOLATE or OCTO_CALLBACK_LIMIT is invalid");
    } else if (strcmp(plan.machine, machine->name) != 0 &&
               (plan.machine[0] != '\0' || programs_of(&plan.options) == NULL)) {
        error_set(result, SIM_EXIT_USAGE, error);
    } else { /* The plan is for this state machine, but one of its commands no longer exists. */
        error_set(result, SIM_EXIT_OK, "");
        result->replay.strict = true;
        (void)snprintf(result->replay.stale, sizeof result->replay.stale, "%s", error);
    }
}

void run_plan_file(const struct run_request *request, const char *path, struct run_result *result)
{
    const struct replay replay = {.request = *request, .path = path};

    run_result_clear(result);
    error_set(result, SIM_EXIT_HARNESS, "the replay ended its process without a verdict");
    const int status = run_in_child(replay_load, &replay, result, sizeof *result);
    /* An assertion that fails before the first step or after the last ends the process. */
    if (status >= 0 && WIFEXITED(status) && WEXITSTATUS(status) == SIM_EXIT_HARNESS &&
        result->options.host == OCTO_SIM_HOST_PROGRAMS) {
        run_result_clear(result);
        verdict_undecided(&result->sim.verdict,
                          PANIC_INTERNAL_ERROR ": replay this plan alone to see the assertion");
    }
    if (status >= 0 && !WIFSIGNALED(status))
        return;
    run_result_clear(result);
    error_set(result, SIM_EXIT_HARNESS,
              status < 0 ? strerror(errno) : "a signal killed the replay");
}

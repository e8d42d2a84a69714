/* This reads the plan of a line `avoid PLAN`. */
#include "sim/run/known/known.h"

#include "sim/base/child.h"
#include "sim/run/world_memory.h"
#include "sim/plan/folder.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct answer {
    struct sim_known_plan plan;
    char error[OCTO_PLAN_ERROR_BYTES];
};

/* A handwritten plan may name its scenario from the top of its project. The error is that of the
 * current folder. */
static bool plan_find(struct octo_plan *plan, const char *path, char error[OCTO_PLAN_ERROR_BYTES])
{
    char *const whole = realpath(path, NULL), *const folder = realpath(path, NULL);
    char other[OCTO_PLAN_ERROR_BYTES];
    bool found = plan_skim(plan, path, error);

    while (!found && whole != NULL && folder != NULL && strrchr(folder, '/') != NULL) {
        *strrchr(folder, '/') = '\0';
        octo_plan_free(plan);
        found = chdir(folder) == 0 && plan_skim(plan, whole, other);
    }
    free(whole);
    free(folder);
    return found;
}

static void answer_make(const char *path, struct answer *answer)
{
    const char *const name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    struct avoidance *const rule = &answer->plan.rule;
    struct octo_plan plan;

    if (!plan_find(&plan, path, answer->error))
        return;
    const char *const flaw = avoidance_derive(&plan, rule);
    (void)snprintf(answer->error, sizeof answer->error, "%s", flaw != NULL ? flaw : "");
    (void)snprintf(answer->plan.scenario, sizeof answer->plan.scenario, "%s", plan_scenario_name());
    /* The names of a farm's plans differ at their ends. */
    if ((size_t)snprintf(rule->name, sizeof rule->name, "%s", name) >= sizeof rule->name)
        (void)snprintf(rule->name, sizeof rule->name, "%.12s...%.16s", name,
                       name + strlen(name) - 16);
}

/* Reading a plan registers its scenario, which would replace the text of the one that is searched.
 * So a child does that. */
bool sim_known_plan_read(struct sim_known_plan *plan, const char *path,
                         char error[OCTO_PLAN_ERROR_BYTES])
{
    struct stat status;
    const bool exists = stat(path, &status) == 0;

    if (!exists || !S_ISREG(status.st_mode)) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s",
                       exists ? "it is no regular file" : strerror(errno));
        return false;
    }
    struct answer *const answer = sim_shared_map(sizeof *answer);
    const pid_t child = answer != NULL ? sim_child_fork() : -1;
    if (child == 0) {
        answer_make(path, answer);
        _exit(EXIT_SUCCESS);
    }
    if (child < 0 || sim_child_wait(child) != 0) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s",
                       child < 0 ? strerror(errno) : "the process that read it has died");
    } else {
        *plan = answer->plan;
        memcpy(error, answer->error, sizeof answer->error);
    }
    if (answer != NULL)
        sim_shared_unmap(answer, sizeof *answer);
    return error[0] == '\0';
}

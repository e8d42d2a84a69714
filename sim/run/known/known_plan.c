/* This reads the plan of a line `avoid PLAN`. */
#include "sim/run/known/known.h"

#include "sim/plan/folder.h"

#include <errno.h>
#include <sys/stat.h>

static bool rule_take(struct sim_known_plan *known, const struct octo_plan *plan, const char *path,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    const char *const name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    struct avoidance *const rule = &known->rule;
    const char *const flaw = avoidance_derive(plan, rule);

    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s", flaw != NULL ? flaw : "");
    (void)snprintf(known->scenario, sizeof known->scenario, "%.*s", (int)sizeof known->scenario - 1,
                   plan_scenario_name(plan));
    /* The names of a farm's plans differ at their ends. */
    if ((size_t)snprintf(rule->name, sizeof rule->name, "%s", name) >= sizeof rule->name)
        (void)snprintf(rule->name, sizeof rule->name, "%.12s...%.16s", name,
                       name + strlen(name) - 16);
    return flaw == NULL;
}

/* Only the rule is kept: a scenario may come with a large bundle. */
bool sim_known_plan_read(struct sim_known_plan *known, const char *path,
                         char error[OCTO_PLAN_ERROR_BYTES])
{
    const uint64_t scenarios = scenario_table_size();
    struct octo_plan plan;
    struct stat status;
    const bool exists = stat(path, &status) == 0;

    if (!exists || !S_ISREG(status.st_mode)) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s",
                       exists ? "it is no regular file" : strerror(errno));
        return false;
    }
    const bool taken = plan_skim(&plan, path, error) && rule_take(known, &plan, path, error);
    octo_plan_free(&plan);
    scenario_table_cut(scenarios);
    return taken;
}

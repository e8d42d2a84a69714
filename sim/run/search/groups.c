#include "sim/run/search/groups.h"

#include "oracle/verdict/verdict.h"
#include "sim/run/failed_tests.h"

static bool is_same_bug(const struct sim_group *one, const struct sim_group *other)
{
    return strcmp(one->signature, other->signature) == 0 && one->limited == other->limited;
}

/* A bug may have had many former signatures, and any of them makes all its runs known. */
static void known_share(struct sim_groups *groups, struct sim_group *added)
{
    for (struct sim_group *group = groups->groups; group < groups->groups + groups->count;
         group++) {
        if (!is_same_bug(group, added))
            continue;
        groups->known_runs += added->known && !group->known ? group->runs : 0;
        group->known = added->known |= group->known;
    }
}

/* Returns the group like *added. If that is new and does not fit, it is *added itself, so that
 * further failures are reported one by one. */
static struct sim_group *group_get(struct sim_groups *groups, struct sim_group *added,
                                   enum sim_novelty *novelty)
{
    struct sim_group *group = groups->groups, *const end = groups->groups + groups->count;

    *novelty = SIM_FAILURE_NEW;
    for (; group < end && group->sort <= added->sort; group++) {
        if (!is_same_bug(group, added))
            continue;
        *novelty = group->sort == added->sort ? SIM_FAILURE_REPEATED : SIM_FAILURE_HARSHER;
        if (*novelty == SIM_FAILURE_REPEATED)
            return group;
    }
    if (groups->count == SIM_GROUPS_MAX)
        return added;
    memmove(group + 1, group, (size_t)(end - group) * sizeof *group);
    groups->count++;
    *group = *added;
    return group;
}

struct sim_group *sim_groups_get(struct sim_groups *groups, const char *signature)
{
    struct sim_group added = {.sort = 0};
    enum sim_novelty novelty;

    (void)snprintf(added.signature, sizeof added.signature, "%s", signature);
    struct sim_group *const group = group_get(groups, &added, &novelty);
    return group != &added ? group : NULL;
}

static enum sim_novelty finding_add(struct sim_groups *groups, const struct run_result *outcome,
                                    struct verdict_finding finding)
{
    const struct sim_known_run run = {groups->scenario, outcome->sim.faults};
    struct sim_group added = {.seed = outcome->options.seed,
                              .causes = outcome->sim.engine_causes,
                              .sort = sim_harshest_sort(run.faults)};
    enum sim_novelty novelty;

    memcpy(added.signature, finding.signature, sizeof added.signature);
    added.known = sim_known_use(&groups->known, finding.signature, NULL);
    added.known |= sim_known_use(&groups->known, finding.former, NULL);
    added.limited = sim_known_use(&groups->known, finding.signature, &run) && !added.known;
    added.known |= added.limited;
    known_share(groups, &added);
    struct sim_group *const group = group_get(groups, &added, &novelty);
    groups->known_runs += group->known;
    group->runs++;
    group->causes &= outcome->sim.engine_causes;
    sim_offer_add(&group->offer, run.faults);
    sim_vary_count(&group->vary, &outcome->options);
    return group->known ? SIM_FAILURE_KNOWN : novelty;
}

/* The verdict is known only if all failed tests are, so it decides for the run. */
enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct run_result *outcome)
{
    const struct verdict_finding own = verdict_finding(&outcome->sim.verdict);
    const enum sim_novelty novelty = finding_add(groups, outcome, own);
    const uint64_t known_runs = groups->known_runs;
    const bool by_old_entry =
        novelty == SIM_FAILURE_KNOWN && test_of_signature(own.signature) == NULL;

    for (uint32_t i = 0; i < outcome->failure.tests.failed_count && !by_old_entry; i++) {
        struct verdict_finding other = {.signature = ""};
        failed_test_signature(&outcome->failure.tests.failed[i], other.signature);
        memcpy(other.former, other.signature, sizeof other.former);
        if (strcmp(other.signature, own.signature) != 0)
            (void)finding_add(groups, outcome, other);
    }
    groups->known_runs = known_runs;
    return novelty;
}

#include "sim/run/search/groups.h"

#include "sim/defects/cause.h"
#include "sim/run/failed_tests.h"

static bool is_same_bug(const struct sim_group *one, const struct sim_group *other)
{
    return strcmp(one->symptom, other->symptom) == 0 && one->listing == other->listing;
}

static bool names_its_mistake(const struct sim_group *group)
{
    static struct cause cause;

    memcpy(cause.symptom, group->symptom, sizeof cause.symptom);
    return cause_names_mistake(&cause);
}

/* Moves the runs of a harsher group with such a symptom, from `from` on, into *added. */
static void harsher_absorb(struct sim_groups *groups, struct sim_group *from,
                           struct sim_group *added)
{
    for (struct sim_group *group = from; group < groups->groups + groups->count; group++) {
        if (!is_same_bug(group, added))
            continue;
        added->runs = group->runs;
        added->causes = group->causes;
        added->offer = group->offer;
        added->vary = group->vary;
        groups->count--;
        memmove(group, group + 1, (size_t)(groups->groups + groups->count - group) * sizeof *group);
        return;
    }
}

static void wording_add(struct sim_groups *groups, const char signature[OCTO_SIGNATURE_BYTES])
{
    for (uint32_t i = 0; i < groups->wording_count; i++) {
        if (sim_signatures_equal(groups->wordings[i], signature))
            return;
    }
    if (groups->wording_count < SIM_WORDINGS_MAX)
        memcpy(groups->wordings[groups->wording_count++], signature, OCTO_SIGNATURE_BYTES);
}

uint32_t sim_groups_number(const struct sim_groups *groups, const char *signature)
{
    char symptom[OCTO_SIGNATURE_BYTES];

    cause_symptom(signature, symptom);
    for (uint32_t i = 0; i < groups->count; i++) {
        if (strcmp(groups->groups[i].symptom, symptom) == 0)
            return groups->groups[i].number;
    }
    return groups->symptom_count;
}

struct sim_group sim_groups_sum(const struct sim_groups *groups, uint32_t number)
{
    struct sim_group sum = {};

    for (uint32_t i = 0; i < groups->count; i++) {
        if (groups->groups[i].number == number && sum.runs == 0)
            sum = groups->groups[i];
        else if (groups->groups[i].number == number)
            sum.runs += groups->groups[i].runs;
    }
    return sum;
}

/* Returns the group like *added. If that is new and does not fit, it is *added itself, so that
 * further failures are reported one by one. */
static struct sim_group *group_get(struct sim_groups *groups, struct sim_group *added,
                                   enum sim_novelty *novelty)
{
    struct sim_group *group = groups->groups;

    cause_symptom(added->signature, added->symptom);
    const bool is_one = names_its_mistake(added);
    *novelty = SIM_FAILURE_NEW;
    for (; group < groups->groups + groups->count && group->sort <= added->sort; group++) {
        if (!is_same_bug(group, added))
            continue;
        *novelty =
            is_one || group->sort == added->sort ? SIM_FAILURE_REPEATED : SIM_FAILURE_HARSHER;
        if (*novelty == SIM_FAILURE_REPEATED)
            return group;
    }
    added->number = sim_groups_number(groups, added->signature);
    if (is_one)
        harsher_absorb(groups, group, added);
    if (groups->count == SIM_GROUPS_MAX)
        return added;
    memmove(group + 1, group, (size_t)(groups->groups + groups->count - group) * sizeof *group);
    groups->count++;
    groups->symptom_count += added->number == groups->symptom_count;
    *group = *added;
    return group;
}

enum sim_novelty sim_groups_add_one(struct sim_groups *groups, const struct run_result *outcome,
                                    const char signature[OCTO_SIGNATURE_BYTES])
{
    const struct sim_known_run run = {groups->scenario, outcome->sim.faults};
    struct sim_group added = {.seed = outcome->options.seed,
                              .causes = outcome->sim.engine_causes,
                              .sort = sim_harshest_sort(run.faults)};
    enum sim_novelty novelty;

    memcpy(added.signature, signature, sizeof added.signature);
    added.known = sim_known_use(&groups->known, signature, &run);
    added.listing = !added.known                                       ? GROUP_UNLISTED
                    : sim_known_lists(&groups->known, signature, NULL) ? GROUP_LISTED
                                                                       : GROUP_LIMITED;
    if (!added.known)
        wording_add(groups, signature);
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
    struct run_failure failure = {};
    enum sim_novelty novelty = SIM_FAILURE_NEW;

    if (run_failure_next(outcome, &failure))
        novelty = sim_groups_add_one(groups, outcome, failure.signature);
    const uint64_t known_runs = groups->known_runs;
    while (run_failure_next(outcome, &failure))
        (void)sim_groups_add_one(groups, outcome, failure.signature);
    groups->known_runs = known_runs;
    return novelty;
}

#include "sim/main/report/groups.h"

#include "oracle/verdict/verdict.h"
#include "sim/engine/registry.h"
#include "sim/run/failed_tests.h"

bool sim_groups_read(const struct sim_program *program, struct sim_groups *groups)
{
    const char *const path = program->arguments.known;
    char error[SIM_KNOWN_ERROR_BYTES];

    if (program->arguments.scenario_name != NULL)
        memcpy(groups->scenario, program->arguments.scenario.name, sizeof groups->scenario);
    if (path == NULL || sim_known_read(&groups->known, path, error))
        return true;
    sim_complain(program, "%s", error);
    return false;
}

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

bool sim_groups_wanted(const struct sim_program *program)
{
    return program->arguments.known != NULL ||
           ((user_engine() != NULL || program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS) &&
            program->arguments.keep_going);
}

static void offers_print(FILE *out, const struct sim_groups *groups)
{
    const char *heading = "entries for --known\n";

    for (uint32_t i = 0; i < groups->count; i++) {
        const struct sim_group *const group = &groups->groups[i];
        if (group->known)
            continue;
        fprintf(out, "%s  ", heading);
        sim_offer_print(out, &group->offer, group->signature, groups->scenario);
        fputc('\n', out);
        heading = "";
    }
}

void sim_groups_report(const struct sim_program *program, const struct sim_groups *groups,
                       const struct sim_vary_tally *runs)
{
    const char *heading =
        "failures by signature, the mildest faults first\n      runs  first seed  harshest fault\n";
    char causes[CAUSES_TEXT_BYTES];

    for (uint32_t i = 0; i < groups->count; i++) {
        const struct sim_group *const group = &groups->groups[i];
        if (program->tests != NULL || (group->known && program->arguments.quiet))
            continue;
        fprintf(program->out, "%s%10llu  %10llu  %-18s  %s%s\n", heading,
                (unsigned long long)group->runs, (unsigned long long)group->seed,
                sim_sort_text(group->sort), group->signature, group->known ? "  (known)" : "");
        if (user_engine() != NULL)
            fprintf(program->out, "%24sfaults in all of these: %s\n", "",
                    user_causes_text(group->causes, causes));
        if (runs != NULL)
            sim_variation_print(program->out,
                                sim_variation_of(&program->arguments.options, runs, &group->vary),
                                26);
        heading = "";
    }
    offers_print(program->out, groups);
}

void sim_groups_json(struct octo_json *object, const struct sim_groups *groups)
{
    if (groups->count == 0)
        return;
    struct octo_json list = octo_json_open_list(object, "failures");
    for (const struct sim_group *group = groups->groups; group < groups->groups + groups->count;
         group++) {
        struct octo_json item = octo_json_open(&list, NULL);
        octo_json_text(&item, "signature", group->signature);
        octo_json_text(&item, "harshest_fault", sim_sort_text(group->sort));
        octo_json_number(&item, "runs", group->runs);
        octo_json_number(&item, "seed", group->seed);
        octo_json_bool(&item, "known", group->known);
        octo_json_close(&item);
    }
    octo_json_close(&list);
}

void sim_groups_report_unused(const struct sim_program *program, const struct sim_groups *groups)
{
    FILE *const out = program->arguments.json || program->arguments.quiet ? stderr : program->out;

    for (struct sim_known_entry entry = {.line = 0}; sim_known_next_unused(&groups->known, &entry);)
        fprintf(out, "%s:%u: unused, because no run failed like this: %s\n",
                program->arguments.known, entry.line, entry.text);
}

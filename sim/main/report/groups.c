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

static enum sim_novelty finding_add(struct sim_groups *groups, const struct run_result *outcome,
                                    struct verdict_finding finding)
{
    struct sim_group added = {
        .runs = 1, .seed = outcome->options.seed, .causes = outcome->sim.engine_causes};

    memcpy(added.signature, finding.signature, sizeof added.signature);
    added.known = sim_known_use(&groups->known, finding.signature, NULL);
    added.known |= sim_known_use(&groups->known, finding.former, NULL);
    const struct sim_known_run run = {groups->scenario, outcome->sim.faults};
    added.limited = sim_known_use(&groups->known, finding.signature, &run) && !added.known;
    added.known |= added.limited;
    for (uint32_t i = 0; i < groups->count; i++) {
        struct sim_group *const group = &groups->groups[i];
        if (strcmp(group->signature, added.signature) != 0 || group->limited != added.limited)
            continue;
        /* A bug may have had many former signatures, and any of them makes all its runs known. */
        groups->known_runs += added.known && !group->known ? group->runs : 0;
        group->known |= added.known;
        groups->known_runs += group->known;
        group->runs++;
        sim_offer_add(&group->offer, run.faults);
        sim_vary_count(&group->vary, &outcome->options);
        group->causes &= added.causes;
        return group->known ? SIM_FAILURE_KNOWN : SIM_FAILURE_REPEATED;
    }
    groups->known_runs += added.known;
    sim_offer_add(&added.offer, run.faults);
    sim_vary_count(&added.vary, &outcome->options);
    if (groups->count < SIM_GROUPS_MAX) /* Further failures are reported one by one. */
        groups->groups[groups->count++] = added;
    return added.known ? SIM_FAILURE_KNOWN : SIM_FAILURE_NEW;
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
    const char *heading = "failures by signature\n      runs  first seed\n";
    char causes[CAUSES_TEXT_BYTES];

    for (uint32_t i = 0; i < groups->count; i++) {
        const struct sim_group *const group = &groups->groups[i];
        if (program->tests != NULL || (group->known && program->arguments.quiet))
            continue;
        fprintf(program->out, "%s%10llu  %10llu  %s%s\n", heading, (unsigned long long)group->runs,
                (unsigned long long)group->seed, group->signature, group->known ? "  (known)" : "");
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

void sim_groups_report_unused(const struct sim_program *program, const struct sim_groups *groups)
{
    FILE *const out = program->arguments.json || program->arguments.quiet ? stderr : program->out;

    for (struct sim_known_entry entry = {.line = 0}; sim_known_next_unused(&groups->known, &entry);)
        fprintf(out, "%s:%u: unused, because no run failed like this: %s\n",
                program->arguments.known, entry.line, entry.text);
}

#include "sim/main/report/groups.h"

#include "sim/defects/cause.h"
#include "sim/engine/registry.h"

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

bool sim_groups_wanted(const struct sim_program *program)
{
    return program->arguments.known != NULL ||
           ((program->machine != &octo_machine_kv ||
             program->arguments.options.host == OCTO_SIM_HOST_PROGRAMS) &&
            program->arguments.keep_going);
}

static void wordings_print(FILE *out, const struct sim_groups *groups,
                           const struct sim_group *group)
{
    char symptom[OCTO_SIGNATURE_BYTES];

    for (uint32_t i = 0; i < groups->wording_count; i++) {
        cause_symptom(groups->wordings[i], symptom);
        if (strcmp(symptom, group->symptom) != 0 ||
            sim_signatures_equal(groups->wordings[i], group->signature))
            continue;
        fputs("  ", out);
        sim_offer_print(out, &group->offer, groups->wordings[i], groups->scenario);
        fputc('\n', out);
    }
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
        wordings_print(out, groups, group);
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

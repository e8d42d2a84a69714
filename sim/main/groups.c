#include "sim/main/groups.h"

#include "sim/engine/registry.h"

#include <errno.h>
#include <fnmatch.h>

bool sim_groups_read(const struct sim_program *program, struct sim_groups *groups)
{
    const char *const path = program->arguments.known;

    if (path == NULL)
        return true;
    FILE *const file = fopen(path, "r");
    const size_t size = file != NULL ? fread(groups->known, 1, sizeof groups->known, file) : 0;
    const int problem = file == NULL || ferror(file) != 0 ? errno : 0;
    if (file != NULL)
        (void)fclose(file);
    if (problem != 0)
        sim_complain(program, "cannot read the known failures '%s': %s", path, strerror(problem));
    else if (size == sizeof groups->known || memchr(groups->known, '\0', size) != NULL)
        sim_complain(program, "--known wants a text file of less than 64 KiB, not '%s'", path);
    else
        return true;
    return false;
}

/* Each line is a pattern of the shell. No signature begins with '#', so that begins a comment. */
static bool is_known(const struct sim_groups *groups, const char *signature)
{
    for (const char *line = groups->known; *line != '\0'; line += strspn(line, "\n")) {
        char pattern[2 * OCTO_SIGNATURE_BYTES];
        size_t size = strcspn(line, "\n");
        const char *const end = line + size;
        for (; size > 0 && strchr(" \t\r", line[size - 1]) != NULL; size--) {
        }
        (void)snprintf(pattern, sizeof pattern, "%.*s", (int)size, line);
        if (strcmp(pattern, signature) == 0 || fnmatch(pattern, signature, 0) == 0)
            return true;
        line = end;
    }
    return false;
}

enum sim_novelty sim_groups_add(struct sim_groups *groups, const struct sim_outcome *outcome)
{
    struct sim_group added = {
        .runs = 1, .seed = outcome->options.seed, .causes = outcome->result.engine_causes};

    octo_sim_signature(&outcome->result.verdict, added.signature);
    for (uint32_t i = 0; i < groups->count; i++) {
        struct sim_group *const group = &groups->groups[i];
        if (strcmp(group->signature, added.signature) != 0)
            continue;
        group->runs++;
        group->causes &= added.causes;
        return group->known ? SIM_FAILURE_KNOWN : SIM_FAILURE_REPEATED;
    }
    added.known = is_known(groups, added.signature);
    if (groups->count < SIM_GROUPS_MAX) /* Further failures are reported one by one. */
        groups->groups[groups->count++] = added;
    return added.known ? SIM_FAILURE_KNOWN : SIM_FAILURE_NEW;
}

bool sim_groups_wanted(const struct sim_program *program)
{
    return program->arguments.known != NULL ||
           (user_engine() != NULL && program->arguments.keep_going);
}

void sim_groups_report(const struct sim_program *program, const struct sim_groups *groups)
{
    const char *heading = "failures by signature\n      runs  first seed\n";
    char causes[CAUSES_TEXT_BYTES];

    for (uint32_t i = 0; i < groups->count; i++) {
        const struct sim_group *const group = &groups->groups[i];
        if (group->known && program->arguments.quiet)
            continue;
        fprintf(program->out, "%s%10llu  %10llu  %s%s\n", heading, (unsigned long long)group->runs,
                (unsigned long long)group->seed, group->signature, group->known ? "  (known)" : "");
        if (user_engine() != NULL)
            fprintf(program->out, "%24sfaults in all of these: %s\n", "",
                    user_causes_text(group->causes, causes));
        heading = "";
    }
}

#include "sim/main/run/replay.h"

#include "sim/plan/bundle.h"

void sim_verify_advise(const struct sim_program *program, const char *label, const char *path)
{
    char tool[PATH_MAX], plan[PATH_MAX];

    sim_shell_word(program->path, tool, sizeof tool);
    sim_shell_word(path, plan, sizeof plan);
    fprintf(program->out, "%s%s --verify %s\n", label, tool, plan);
}

/* --verify cannot read standard input. */
static void next_print(const struct sim_program *program)
{
    const char *const path = program->arguments.replay;

    if (path != NULL && strcmp(path, "-") != 0)
        sim_verify_advise(program, "  next      ", path);
    else
        fputs("  next      --verify in place of --replay says whether it is fixed\n", program->out);
}

void sim_replay_warn(const struct sim_program *program, const struct run_result *outcome)
{
    if (outcome->replay.variables[0] != '\0')
        sim_complain(program, "note: %s", outcome->replay.variables);
    if (program->arguments.json || outcome->replay.caveat[0] == '\0')
        return;
    fprintf(program->out, "warning: %s\n", outcome->replay.caveat);
    next_print(program);
}

void sim_replay_notes(const struct sim_program *program, const struct octo_plan *plan)
{
    enum { NOTES_MAX = 40 }; /* Another release of Python differs in hundreds of files. */
    const struct programs *const programs = programs_of(&plan->options);
    uint32_t count = 0;

    if (programs == NULL)
        return;
    (void)fflush(program->out);
    if (programs_rules(&plan->options) < PROGRAMS_NEWEST_RULES &&
        plan_packed_run(&plan->options) == NULL) /* A bundle names its release below. */
        sim_complain(program, "note: the plan has the rules of an earlier release; its faults are "
                              "injected under today's, so its run may differ");
    if (programs->place.note != NULL)
        sim_complain(program, "note: %s", programs->place.note);
    if (programs->texts[PROGRAMS_TEST_BUILD] != NULL)
        sim_complain(program,
                     "note: a replay builds nothing; --verify builds and tests today's code");
    for (const char *line = programs->changes; line != NULL && *line != '\0';
         line = strchr(line, '\n') + 1) {
        if (++count <= NOTES_MAX)
            sim_complain(program, "note: since the plan was made, %.*s", (int)strcspn(line, "\n"),
                         line);
    }
    if (count > NOTES_MAX)
        sim_complain(program, "note: %u more inputs differ", count - NOTES_MAX);
}

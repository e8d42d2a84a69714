#include "sim/main/run/replay.h"

void sim_replay_warn(const struct sim_program *program, const struct run_result *outcome)
{
    if (outcome->replay.variables[0] != '\0')
        sim_complain(program, "note: %s", outcome->replay.variables);
    if (!program->arguments.json && outcome->replay.caveat[0] != '\0')
        fprintf(program->out,
                "warning: %s\n  next      --verify in place of --replay says whether it is fixed\n",
                outcome->replay.caveat);
}

void sim_replay_notes(const struct sim_program *program, const struct octo_plan *plan)
{
    const struct programs *const programs = programs_of(&plan->options);

    if (programs == NULL)
        return;
    (void)fflush(program->out);
    if (programs->place.note != NULL)
        sim_complain(program, "note: %s", programs->place.note);
    if (programs->changes == NULL)
        return;
    for (const char *line = programs->changes; *line != '\0'; line = strchr(line, '\n') + 1)
        sim_complain(program, "note: since the plan was made, %.*s", (int)strcspn(line, "\n"),
                     line);
}

#include "sim/main/run/inspection.h"

#include "sim/run/checkpoints.h"
#include "sim/plan/values.h"
#include "sim/scenario/values.h"

#define QUOTED_BYTES   72u
#define SENTENCE_BYTES 512u
#define COMMAND_BYTES  65536u

static_assert(SIM_COMMANDS_MAX <= INSPECTION_COMMANDS_MAX, "every --exec fits");

static bool refuse(const struct sim_program *program, const char *flag, const char *value,
                   const char *why)
{
    char quoted[QUOTED_BYTES];

    (void)command_quote(value, quoted, sizeof quoted);
    sim_complain(program, "%s '%s': %s", flag, quoted, why);
    return false;
}

/* Returns what is wrong, or NULL. A trigger needs no "when" here. */
static const char *until_parse(const struct octo_sim_options *options, const char *text,
                               struct until *until)
{
    char sentence[SENTENCE_BYTES];
    const char *rest = sentence;

    if (strcmp(text, "failure") == 0)
        until->kind = UNTIL_FAILURE;
    else if (command_number(text, 1, UINT64_MAX, &until->value))
        until->kind = UNTIL_EVENT;
    else if (text[strspn(text, "0123456789")] != '\0' &&
             command_measure(text, COMMAND_TIME, &until->value) && until->value <= PLAN_TIME_MAX)
        until->kind = UNTIL_TIME;
    if (until->kind != UNTIL_END)
        return NULL;
    if (strchr(text, ' ') == NULL)
        return "it needs 'failure', an event from 1 to 18446744073709551615, a time such as 4.2s, "
               "or a trigger";
    if (options->host != OCTO_SIM_HOST_PROGRAMS)
        return "triggers are for scenarios with 'host: programs'";
    if ((size_t)snprintf(sentence, sizeof sentence, "%s%s", trigger_begins(text) ? "" : "when ",
                         text) >= sizeof sentence)
        return "a trigger has at most 500 bytes";
    until->kind = UNTIL_TRIGGER;
    const char *const flaw = trigger_parse(options, &rest, &until->trigger);
    return flaw != NULL || *rest == '\0'
               ? flaw
               : "more words follow the trigger; a text with blanks needs quotes";
}

static bool addressed_parse(const struct octo_sim_options *options, const char *text,
                            struct addressed *addressed)
{
    const size_t size = strcspn(text, ":");
    char name[PROGRAMS_NAME_BYTES];

    if (size >= sizeof name)
        return false;
    memcpy(name, text, size);
    name[size] = '\0';
    text += size + (text[size] == ':');
    addressed->text = text + strspn(text, " \t");
    return computers_named(options, name, &addressed->computers);
}

static bool is_one(const struct programs_computers *computers)
{
    return __builtin_popcountll(computers->nodes) + __builtin_popcountll(computers->clients) == 1;
}

bool sim_inspection_read(const struct sim_program *program, struct inspection *inspection)
{
    const struct sim_arguments *const arguments = &program->arguments;
    const struct octo_sim_options *const options = &arguments->options;

    *inspection = (struct inspection){
        .name = program->name,
        .out = arguments->json ? stderr : program->out,
        .stacks = arguments->stacks,
        .command_count = arguments->command_count,
        .gdb_words = arguments->gdb_words,
        .memory_bytes =
            sim_inspects(arguments) && !arguments->no_checkpoints ? checkpoints_memory(1) : 0,
        .writes_files = arguments->trace != NULL || arguments->html != NULL ||
                        arguments->record != NULL || arguments->history != NULL ||
                        arguments->keep != NULL};
    const char *const flaw = arguments->until != NULL
                                 ? until_parse(options, arguments->until, &inspection->until)
                                 : NULL;
    if (flaw != NULL)
        return refuse(program, "--until", arguments->until, flaw);
    if (sim_inspects(arguments) && options->host != OCTO_SIM_HOST_PROGRAMS) {
        sim_complain(program, "--exec, --stacks and --gdb are for scenarios with 'host: programs'");
        return false;
    }
    for (uint32_t i = 0; i < arguments->command_count; i++) {
        struct addressed *const command = &inspection->commands[i];
        if (!addressed_parse(options, arguments->commands[i], command) ||
            command->text[0] == '\0' || strlen(command->text) > COMMAND_BYTES)
            return refuse(program, "--exec", arguments->commands[i],
                          "it needs a node, role or client of the scenario and a command of up to "
                          "64 KiB, as in 'n1: ls -l'");
    }
    if (arguments->gdb != NULL &&
        !(addressed_parse(options, arguments->gdb, &inspection->debugged) &&
          is_one(&inspection->debugged.computers)))
        return refuse(
            program, "--gdb", arguments->gdb,
            "it needs one node or client of the scenario, as in n1, n1:PROGRAM or n1:PID");
    return true;
}

enum sim_exit sim_inspection_missed(const struct sim_program *program, const struct until *until,
                                    enum sim_exit status)
{
    const bool inspects = sim_inspects(&program->arguments);

    if (!inspects && until->kind != UNTIL_TRIGGER)
        return status;
    (void)fflush(program->out);
    (void)refuse(program, "--until", program->arguments.until,
                 inspects ? "the run has ended without it, so there is nothing to look at"
                          : "the run has ended without it");
    return status == SIM_EXIT_OK && until->kind != UNTIL_FAILURE ? SIM_EXIT_USAGE : status;
}

enum sim_exit sim_inspect(const struct inspection *inspection)
{
    int status = SIM_EXIT_HARNESS;
    const enum inspected result = programs_inspector->inspect(inspection, &status);

    if (result == INSPECTED)
        return (enum sim_exit)status;
    return result == INSPECTION_REFUSED ? SIM_EXIT_USAGE : SIM_EXIT_HARNESS;
}

/* octo_sim_main is the whole program octo-sim, for any state machine. */
#include "common/output/output.h"
#include "sim/base/texts.h"
#include "sim/findings/findings.h"
#include "sim/machine/previous.h"
#include "sim/main/arguments.h"
#include "sim/main/init.h"
#include "sim/results/patience.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/main/run/coverage.h"
#include "sim/main/run/determinism.h"
#include "sim/main/run/interruption.h"
#include "sim/main/run/plan_folder.h"
#include "sim/main/run/seed_range.h"
#include "sim/main/report/cost.h"
#include "sim/main/report/scenario_list.h"
#include "sim/main/run/single.h"
#include "sim/main/run/sweep.h"
#include "sim/main/run/trial.h"
#include "sim/main/run/verify.h"
#include "sim/main/test_inputs.h"
#include "sim/results/cost.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

static bool wants_colour(FILE *out)
{
    const char *no_colour = getenv("NO_COLOR");
    const char *terminal = getenv("TERM");
    return (no_colour == NULL || *no_colour == '\0') && terminal != NULL &&
           strcmp(terminal, "dumb") != 0 && isatty(fileno(out)) == 1;
}

static enum sim_exit single_run(struct sim_program *program)
{
    const enum sim_exit status = sim_single(program);

    if (status == SIM_EXIT_USAGE || !sim_coverage_save(program, 1))
        return SIM_EXIT_USAGE;
    sim_coverage_print(program);
    return status;
}

static enum sim_exit dispatch(struct sim_program *program)
{
    const struct sim_arguments *arguments = &program->arguments;
    int status;
    if (arguments->shown)
        return SIM_EXIT_OK;
    if (arguments->init != NULL)
        return sim_init(program);
    if (arguments->list_scenarios) {
        sim_scenarios_print(program);
        return SIM_EXIT_OK;
    }
    if (arguments->trial)
        return sim_trial(program);
    if (arguments->verify != NULL) {
        program->colour = wants_colour(program->out);
        return sim_verify(program);
    }
    if (sim_is_folder(arguments->replay))
        return sim_folder(program);
    sim_crash_watch(program->name);
    sim_run_announce(program, &arguments->options);
    if (sim_determinism_witness(program, &status))
        return (enum sim_exit)status;
    const char *const outputs[] = {arguments->trace,   arguments->html, arguments->record,
                                   arguments->history, arguments->pack, arguments->coverage};
    for (size_t i = 0; i < sizeof outputs / sizeof outputs[0]; i++) {
        if (outputs[i] != NULL && command_output_is_standard(outputs[i]))
            program->stdout_is_taken = true;
    }
    if (program->stdout_is_taken || (sim_runs_test(arguments) && !arguments->json))
        program->out = stderr;
    program->colour = wants_colour(program->out);
    if (!sim_coverage_begin(program))
        return SIM_EXIT_USAGE;
    program->began_ns = sim_clock_ns();
    if (arguments->findings != NULL && !arguments->test.lists)
        return sim_findings(program);
    if (arguments->sweep != NULL || arguments->many)
        sim_interruption_watch(program);
    const enum sim_exit done = arguments->sweep != NULL ? sim_sweep(program)
                               : arguments->many        ? sim_many(program)
                                                        : single_run(program);
    sim_interruption_unwatch();
    if (!arguments->quiet && program->machine->query != NULL && program->machine->reads == NULL)
        sim_complain(program,
                     "note: the machine's 'query' is never called: 'reads' has to say which "
                     "commands only read (kernel/machine.h)");
    return done;
}

static enum sim_exit dispatch_metered(struct sim_program *program)
{
    if ((program->cost = cost_open()) == NULL) {
        sim_complain(program, "there is no memory for --cost");
        return SIM_EXIT_HARNESS;
    }
    const enum sim_exit status = dispatch(program);
    if (status != SIM_EXIT_USAGE)
        sim_cost_report(program);
    cost_close(program->cost);
    return status;
}

static int (*farm_main)(int argc, char **argv, const struct octo_machine *machine);

void octo_sim_farm_use(int (*farm)(int argc, char **argv, const struct octo_machine *machine))
{
    farm_main = farm;
}

/* Runs `PROGRAM min ...` or `PROGRAM farm ...` for the same state machine. The tools get the
 * program's name, for the commands that replay a run. */
static bool tool_run(struct sim_program *program, int argc, char **argv, int *status)
{
    const bool min = argc > 1 && strcmp(argv[1], "min") == 0;
    const bool farm = argc > 1 && strcmp(argv[1], "farm") == 0;

    if (!min && !farm)
        return false;
    argv[1] = argv[0];
    if (min) {
        sim_crash_watch(program->name);
        *status = octo_min_main(argc - 1, argv + 1, program->machine);
    } else if (farm_main != NULL) {
        *status = farm_main(argc - 1, argv + 1, program->machine);
    } else {
        sim_complain(program, "this program was built without a farm: link octo-farm, with the "
                              "flags of pkg-config (docs/searching.md)");
        *status = SIM_EXIT_USAGE;
    }
    return true;
}

int octo_sim_main(int argc, char **argv, const struct octo_machine *machine)
{
    const char *path = argc > 0 && argv[0][0] != '\0' ? argv[0] : "octo-sim";
    struct sim_program program = {
        .path = path, .name = last_name(path), .argv = argv, .machine = machine, .out = stdout};
    const char *unfit = previous_unfit(machine);
    int tool_status;

    if (unfit != NULL) {
        sim_complain(&program, "%s", unfit);
        return SIM_EXIT_USAGE;
    }
    patience_inherit();
    if (!sim_confirm_asked() && tool_run(&program, argc, argv, &tool_status))
        return tool_status;
    if (!sim_arguments_parse(&program, argc, argv)) {
        test_dashes_advise(&program.arguments.test, program.name, program.arguments.file);
        return SIM_EXIT_USAGE;
    }
    if (sim_confirm_asked() && program.arguments.many) /* The program ignores its command line. */
        return SIM_EXIT_USAGE;
    const enum sim_exit status = program.arguments.cost && !program.arguments.shown
                                     ? dispatch_metered(&program)
                                     : dispatch(&program);
    if (status == SIM_EXIT_OK && program.arguments.record == NULL && !program.arguments.shown)
        test_command_drop(&program.arguments.test);
    if (status == SIM_EXIT_OK && !program.arguments.shown &&
        test_input_is_unread(&program.arguments.test)) {
        sim_complain(&program, TEST_INPUT_REFUSAL);
        return SIM_EXIT_USAGE;
    }
    if (status == SIM_EXIT_OK && !program.arguments.shown &&
        test_input_may_come(&program.arguments.test))
        sim_complain(&program, TEST_INPUT_NOTE);
    errno = 0;
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        sim_complain(&program, "cannot write to standard output: %s",
                     errno == 0 ? "the write was incomplete" : strerror(errno));
        return SIM_EXIT_HARNESS;
    }
    return (int)status;
}

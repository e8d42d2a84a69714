#include "sim/main/flag_checks.h"

#include "sim/main/run/plan_folder.h"
#include "sim/main/run/sweep.h"
#include "sim/main/run/trial.h"
#include "sim/main/run_flags.h"
#include "sim/plan.h"
#include "sim/scenario/programs.h"

struct sim_quoted sim_quote(const char *word)
{
    struct sim_quoted quoted;

    (void)command_quote(word, quoted.text, sizeof quoted.text);
    return quoted;
}

/* An output file must not overwrite an input or another output. */
static bool files_differ(const struct sim_program *program)
{
    const struct sim_arguments *arguments = &program->arguments;
    const char *const files[] = {arguments->replay,  arguments->record,  arguments->trace,
                                 arguments->html,    arguments->history, arguments->pack,
                                 arguments->coverage};

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        for (size_t j = 0; j < i; j++) {
            if (files[i] == NULL || files[j] == NULL || strcmp(files[i], "-") == 0 ||
                !command_same_file(files[i], files[j]))
                continue;
            sim_complain(program,
                         "'%s' is named twice: --replay, --record, --trace and --html need a "
                         "file each",
                         sim_quote(files[i]).text);
            return false;
        }
    }
    return true;
}

/* Returns why there can be no sweep, or NULL. */
static const char *sweep_flaw(const struct sim_arguments *arguments)
{
    if (arguments->options.host != OCTO_SIM_HOST_PROGRAMS ||
        (!programs_enable(&arguments->options, OCTO_FAULT_CRASH_AT_IO) &&
         sim_sweep_faults(&arguments->options) == 0))
        return "--sweep needs a scenario with 'host: programs', and with 'crash-at-io: on' in its "
               "section 'faults', or with disk errors";
    if (arguments->record != NULL || arguments->trace != NULL || arguments->html != NULL ||
        sim_stops(arguments) || arguments->dump != 0 || arguments->branches ||
        arguments->check_determinism || arguments->history != NULL || arguments->keep != NULL)
        return "--sweep makes many runs: to record or inspect one, replay the plan that it writes";
    return NULL;
}

/* Returns why --pack or --near does not go with the other flags, or NULL. */
static const char *bundle_flaw(const struct sim_arguments *arguments)
{
    const bool folder = sim_is_folder(arguments->replay);

    if (arguments->pack_secrets && arguments->pack == nullptr)
        return "--pack-secrets needs --pack";
    if (arguments->pack != NULL && (arguments->many || arguments->sweep != NULL || folder))
        return "--pack is for one run: give --seed or --replay PLAN";
    if (arguments->pack != NULL && (sim_stops(arguments) || arguments->check_determinism))
        return "--pack stores one whole run, so it cannot be combined with --until and "
               "--check-determinism";
    if (arguments->near != 0 && (arguments->replay == NULL || folder))
        return "--near is for one plan or bundle: give --replay PLAN";
    if (arguments->near != 0 &&
        (arguments->trace != NULL || arguments->html != NULL || sim_stops(arguments) ||
         arguments->dump != 0 || arguments->branches || arguments->history != NULL ||
         arguments->keep != NULL))
        return "--near makes many runs: to inspect one, save it with --record or --pack";
    return NULL;
}

/* Returns why --verify or --tries does not go with the other flags, or NULL. */
static const char *verify_flaw(const struct sim_arguments *arguments, uint32_t given)
{
    const char *const record = arguments->record;

    if (arguments->verify == NULL)
        return arguments->tries != 0  ? "--tries is for --verify PLAN"
               : arguments->no_search ? "--no-search is for --verify PLAN"
                                      : NULL;
    if (given != 0 || arguments->many || arguments->scenario_name != NULL ||
        arguments->replay != NULL || arguments->near != 0 || arguments->sweep != NULL ||
        arguments->branches || arguments->check_determinism || arguments->strict)
        return "--verify takes its runs from the plan, so it cannot be combined with --seed, "
               "--scenario, --replay, --strict and the like";
    if (arguments->trace != NULL || arguments->html != NULL || sim_stops(arguments) ||
        arguments->dump != 0 || arguments->history != NULL || arguments->keep != NULL ||
        arguments->pack != NULL)
        return "--verify makes many runs: to inspect or pack one, replay the plan that it saves";
    if (strcmp(arguments->verify, "-") == 0)
        return "--verify needs a file or a folder, not standard input";
    if (record != NULL && (sim_is_folder(arguments->verify) || strcmp(record, "-") == 0 ||
                           command_same_file(record, arguments->verify)))
        return "with --verify, --record is for one plan, and needs another file";
    return NULL;
}

/* Returns why --coverage does not go with the other flags, or NULL. */
static const char *coverage_flaw(const struct sim_arguments *arguments)
{
    const char *const file = arguments->coverage;

    if (file == NULL)
        return arguments->coverage_only != NULL ? "--coverage-only is for --coverage FILE" : NULL;
    if (arguments->verify != NULL || arguments->sweep != NULL || arguments->near != 0 ||
        sim_is_folder(arguments->replay))
        return "--coverage is for seeds or one plan, and cannot be combined with --verify, --sweep "
               "and --near";
    if (strcmp(file, "-") == 0 ||
        (arguments->known != NULL && command_same_file(file, arguments->known)) ||
        (arguments->scenario_name != NULL && command_same_file(file, arguments->scenario_name)))
        return "--coverage needs a file of its own";
    return NULL;
}

/* Returns why --findings does not go with the other flags, or NULL. */
static const char *findings_flaw(const struct sim_arguments *arguments)
{
    struct octo_plan plan;

    if (arguments->findings == NULL)
        return arguments->junit != NULL || arguments->markdown != NULL || arguments->sarif != NULL
                   ? "--junit, --markdown and --sarif report a list of defects: give --findings"
                   : NULL;
    if (arguments->options.host != OCTO_SIM_HOST_PROGRAMS)
        return "--findings needs a scenario of programs, or a command after --";
    if (arguments->sweep != NULL || arguments->check_determinism || arguments->coverage != NULL ||
        arguments->cost)
        return "--findings cannot be combined with --sweep, --check-determinism, --coverage and "
               "--cost";
    return octo_plan_named(&plan, arguments->scenario_name) ? NULL : OCTO_PLAN_NAMED_WANTS;
}

/* Returns why --jobs does not go with the other flags, or NULL. */
static const char *jobs_flaw(const struct sim_arguments *arguments)
{
    if (arguments->jobs <= 1 || arguments->verify != NULL)
        return NULL;
    if (!arguments->many && arguments->sweep == NULL && arguments->near == 0)
        return "--jobs is for a range of seeds, --sweep and --near: give one of those";
    if (arguments->check_determinism || arguments->coverage != NULL || arguments->cost)
        return "--jobs cannot be combined with --check-determinism, --coverage and --cost";
    return NULL;
}

/* Returns why --for does not go with the other flags, or NULL. */
static const char *for_flaw(const struct sim_arguments *arguments)
{
    if (arguments->for_ns == 0)
        return NULL;
    if (arguments->replay != NULL || arguments->verify != NULL || arguments->trial)
        return "--for limits a search of seeds or a sweep, so it cannot be combined with a plan, "
               "--verify and --try";
    if (!arguments->many && arguments->sweep == NULL)
        return "--for is for many runs, and --seed makes one: leave it out, or give --seeds A..B";
    if (arguments->record != NULL || arguments->pack != NULL || arguments->trace != NULL ||
        arguments->html != NULL || arguments->history != NULL || arguments->keep != NULL ||
        sim_stops(arguments) || arguments->dump != 0 || arguments->branches)
        return "--for makes many runs: to record or inspect one, give --seed N in its place";
    return NULL;
}

bool sim_flags_fit(const struct sim_program *program, uint32_t given)
{
    const struct sim_arguments *arguments = &program->arguments;
    const bool looks = sim_stops(arguments) || arguments->dump != 0;
    const bool several = arguments->many || arguments->sweep != NULL;
    const char *text = NULL;

    if (for_flaw(arguments) != NULL)
        text = for_flaw(arguments);
    else if (findings_flaw(arguments) != NULL)
        text = findings_flaw(arguments);
    else if (arguments->trial && sim_trial_flaw(arguments) != NULL)
        text = sim_trial_flaw(arguments);
    else if (verify_flaw(arguments, given) != NULL)
        text = verify_flaw(arguments, given);
    else if (arguments->sweep != NULL && sweep_flaw(arguments) != NULL)
        text = sweep_flaw(arguments);
    else if (sim_inspects(arguments) && (arguments->many || sim_is_folder(arguments->replay) ||
                                         arguments->pack != NULL || arguments->check_determinism))
        text = "--exec, --stacks and --gdb are for one run: give --seed or --replay PLAN, without "
               "--pack and --check-determinism";
    else if (coverage_flaw(arguments) != NULL)
        text = coverage_flaw(arguments);
    else if (bundle_flaw(arguments) != NULL)
        text = bundle_flaw(arguments);
    else if (jobs_flaw(arguments) != NULL)
        text = jobs_flaw(arguments);
    else if (arguments->many && (given & SIM_GIVEN_SEED) != 0)
        text = "--seed and --seeds exclude each other: give one run or a range";
    else if (arguments->replay != NULL &&
             (arguments->many || given != 0 || arguments->scenario_name != NULL))
        text = "--replay takes the run from the plan, so it cannot be combined with --seed, "
               "--seeds, --scenario, --host, --nodes, --ops, --faults and the like";
    else if (arguments->strict && arguments->replay == NULL)
        text = "--strict is for a replay: give --replay PLAN";
    else if (arguments->many && arguments->record != NULL)
        text = "--record is for one run: give --seed, not --seeds";
    else if (arguments->check_determinism &&
             (arguments->record != NULL || arguments->replay != NULL))
        text = "--check-determinism cannot be combined with --record and --replay";
    else if (arguments->many && arguments->trace != NULL)
        text = "--trace is for one run: give --seed, not --seeds";
    else if (arguments->many && arguments->html != NULL)
        text = "--html is for one run: give --seed, not --seeds";
    else if (arguments->branches &&
             (arguments->many || arguments->check_determinism || sim_is_folder(arguments->replay)))
        text = "--branch is for one run: give --seed or --replay PLAN, without --check-determinism";
    else if (arguments->many && looks)
        text = "--until and --dump are for one run: give --seed, not --seeds";
    else if (arguments->known != NULL && !several && arguments->verify == NULL &&
             arguments->replay == NULL && programs_of(&arguments->options) == NULL)
        text = "--known is for many runs: give --seeds A..B, or --replay FOLDER";
    else if (arguments->keep_going && !several)
        text = "--keep-going is for many runs: give --seeds A..B";
    else if (arguments->check_determinism &&
             (arguments->trace != NULL || arguments->html != NULL || looks))
        text = "--check-determinism cannot be combined with --trace, --html, --until and --dump";
    else if ((arguments->history != NULL || arguments->keep != NULL) &&
             arguments->check_determinism)
        text = "--check-determinism cannot be combined with --history and --keep";
    else if ((arguments->history != NULL || arguments->keep != NULL) &&
             (arguments->many || sim_is_folder(arguments->replay)))
        text = "--history and --keep are for one run: give --seed or --replay PLAN";
    else if (arguments->cost && (arguments->check_determinism || sim_inspects(arguments)))
        text = "--cost cannot be combined with --check-determinism, --exec, --stacks and --gdb";
    else if (arguments->json && arguments->dump != 0)
        text = "--dump prints text, and cannot be combined with --json";
    if (text != NULL) {
        sim_complain(program, "%s", text);
        return false;
    }
    if (!files_differ(program))
        return false;
    struct octo_plan plan;
    if ((arguments->record != NULL || arguments->pack != NULL || arguments->check_determinism ||
         arguments->sweep != NULL) &&
        arguments->scenario_name != NULL && !octo_plan_named(&plan, arguments->scenario_name)) {
        sim_complain(program, OCTO_PLAN_NAMED_WANTS ", not '%s'",
                     sim_quote(arguments->scenario_name).text);
        return false;
    }
    if (arguments->dump > arguments->options.node_count) {
        sim_complain(program, "--dump needs a node of the cluster, 1 to %u, not '%u'",
                     arguments->options.node_count, arguments->dump);
        return false;
    }
    return true;
}

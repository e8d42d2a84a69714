#include "sim/main/flag_checks.h"

#include "sim/defects/marks.h"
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
    if (arguments->sweep != NULL || arguments->check_determinism || arguments->coverage != NULL ||
        arguments->cost)
        return "--findings cannot be combined with --sweep, --check-determinism, --coverage and "
               "--cost";
    return arguments->scenario_name == nullptr || octo_plan_named(&plan, arguments->scenario_name)
               ? NULL
               : OCTO_PLAN_NAMED_WANTS;
}

/* Returns why the flags for a shared list do not go with the others, or NULL. */
static const char *sharing_flaw(const struct sim_arguments *arguments)
{
    if (arguments->why != nullptr)
        return "--why is the reason for --mark";
    if (arguments->findings == nullptr &&
        (arguments->baseline != nullptr || arguments->shards != 0 || arguments->only_new))
        return "--baseline, --shard and --only-new need --findings FOLDER";
    if (arguments->only_new && arguments->baseline == nullptr)
        return "--only-new needs --baseline FOLDER, which has the defects that are not new";
    if (arguments->shards != 0 && arguments->last - arguments->first < arguments->shards - 1)
        return "--seeds has fewer seeds than there are shards";
    return nullptr;
}

static const char *mark_flaw(const struct sim_arguments *arguments)
{
    struct triage triage;

    if (arguments->merge)
        return arguments->mark != nullptr || arguments->why != nullptr
                   ? "--merge cannot be combined with --mark and --why"
               : arguments->merged_count == 0 ? "--merge needs the folders of the lists"
                                              : nullptr;
    if (arguments->why != nullptr)
        return strlen(arguments->why) >= DEFECT_WHY_BYTES ? "--why takes at most 511 bytes"
                                                          : nullptr;
    return mark_parse(arguments->mark, &(uint64_t){0}, &triage) &&
                   (triage.mark == MARK_KNOWN || triage.mark == MARK_FIXED)
               ? "this mark needs a reason: give --why TEXT"
               : nullptr;
}

bool sim_edit_flags_fit(const struct sim_program *program, uint32_t given)
{
    const struct sim_arguments *const arguments = &program->arguments;
    const char *text = mark_flaw(arguments);

    if (arguments->findings == nullptr)
        text = "--merge and --mark change a list: give --findings FOLDER";
    else if (given != 0 || arguments->file != nullptr || arguments->scenario_name != nullptr ||
             arguments->test.words != nullptr || arguments->many || arguments->for_ns != 0 ||
             arguments->replay != nullptr || arguments->verify != nullptr || arguments->trial ||
             arguments->sweep != nullptr || arguments->coverage != nullptr || arguments->cost ||
             arguments->check_determinism || arguments->known != nullptr ||
             arguments->baseline != nullptr || arguments->shards != 0 || arguments->only_new)
        text = "--merge and --mark run nothing, so they take no scenario, and no flag of a search";
    if (text != nullptr)
        sim_complain(program, "%s", text);
    return text == nullptr;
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
    else if (sharing_flaw(arguments) != nullptr)
        text = sharing_flaw(arguments);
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
    else if (arguments->strict && arguments->replay == NULL &&
             (arguments->findings != nullptr || arguments->options.host == OCTO_SIM_HOST_PROGRAMS))
        text = "--strict is for --replay PLAN, or for --seed or --seeds of Octo's kernel";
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

/* The engine's part is sim/programs/clients/trial.c. */
#include "sim/main/run/trial.h"

#include "sim/main/report/observations.h"
#include "sim/main/run/outcome.h"
#include "sim/scenario/programs.h"
#include "sim/world/survey.h"
#include "sim/world/trace.h"

#include <inttypes.h>

#define TIME_NS (3600 * OCTO_SECOND) /* The engine ends it when it has done its steps. */

const char *sim_trial_flaw(const struct sim_arguments *arguments)
{
    if (arguments->replay != NULL || arguments->verify != NULL ||
        programs_of(&arguments->options) == NULL)
        return "--try needs a scenario of programs, such as the one that --init writes";
    if (sim_runs_test(arguments))
        return "--try is for clusters and stores; --seed 1 --stall 0 runs a test once";
    if (arguments->many || arguments->sweep != NULL || arguments->record != NULL ||
        arguments->pack != NULL || arguments->trace != NULL || arguments->html != NULL ||
        arguments->coverage != NULL || arguments->known != NULL || sim_stops(arguments) ||
        arguments->dump != 0 || arguments->branches || arguments->check_determinism ||
        arguments->json || arguments->calls || arguments->counters)
        return "--try makes one run of its own: give it only --seed, --nodes, --env, --keep, "
               "--history and the like";
    return NULL;
}

/* ---- The scenario without its faults --------------------------------------------------------- */

/* `terminate` stays off only if the scenario allows no end of a node's process. */
static void tuning_calm(struct octo_sim_tuning *tuning)
{
    const struct octo_sim_tuning given = *tuning;

    *tuning = (struct octo_sim_tuning){
        .set = given.set & (1ull << OCTO_TUNE_LATENCY | 1ull << OCTO_TUNE_JITTER |
                            1ull << OCTO_TUNE_BANDWIDTH | 1ull << OCTO_TUNE_DISK_LATENCY),
        .unjudged = given.unjudged,
        .file_system = given.file_system,
        .node_counts = given.node_counts};
    memcpy(tuning->values, given.values, sizeof given.values);
    memcpy(tuning->engine_values, given.engine_values, sizeof given.engine_values);
    memset(tuning->kinds, OCTO_SIM_KIND_OFF, sizeof tuning->kinds);
    if (given.kinds[OCTO_FAULT_KILL] != OCTO_SIM_KIND_OFF ||
        given.kinds[OCTO_FAULT_TERMINATE] != OCTO_SIM_KIND_OFF)
        tuning->kinds[OCTO_FAULT_TERMINATE] = OCTO_SIM_KIND_DRAWN;
    tuning->engine_values[PROGRAMS_TIME] = TIME_NS;
    tuning->engine_values[PROGRAMS_AVAILABILITY] = 0;
}

static void options_calm(struct octo_sim_options *options)
{
    static char off[] = "off";
    struct programs *const programs = programs_derive(options);

    options->faults = OCTO_SIM_FAULTS_NONE;
    options->io_error_ppm = 0;
    tuning_calm(&options->tuning);
    octo_sim_options_seed(options, options->seed);
    options->tuning.engine_values[PROGRAMS_START] = PROGRAMS_START_OWN;
    programs->is_trial = true;
    programs->texts[PROGRAMS_PREEMPTION] = programs->texts[PROGRAMS_AIM] = off;
    programs->preempts = programs->aims = false;
    memset(programs->survives, 0, sizeof programs->survives);
    memset(programs->cluster.faults, 0, sizeof programs->cluster.faults);
    programs->cluster.awaited = 0;
    for (uint32_t i = 0; i < programs->cluster.action_count; i++) {
        struct programs_request *const request = &programs->cluster.actions[i].request;
        if (request->kind != OCTO_SIM_KIND_OFF) /* Only the trial runs them. */
            *request = (struct programs_request){.kind = OCTO_SIM_KIND_DRAWN};
    }
    if (test_kind_of(programs)->generates_operations)
        options->tuning.engine_values[PROGRAMS_CLIENTS] = 1;
    /* The only client has to be able to look for the primary. */
    if (!programs->clients_move && __builtin_popcount(programs_serving(options)) > 1)
        programs->client_recovery = CLIENTS_ARE_REPLACED;
}

/* ---- Its steps ------------------------------------------------------------------------------- */

struct transcript {
    const struct sim_program *program;
    uint64_t health[OCTO_SIM_NODES_MAX + 1]; /* the hash of a node's latest line of that kind */
};

/* Returns the words for an event, or NULL if it is not shown. */
static const char *step_text(struct transcript *transcript, const struct trace_event *event)
{
    const char *const text = event->text;
    uint64_t *const health = &transcript->health[event->node];

    if (trace_is(event, "boot")) {
        *health = 0;
        return event->incarnation > 1 ? "starts again" : "starts";
    }
    if (trace_is(event, "health")) {
        const uint64_t before = *health;
        *health = octo_hash(text, strlen(text), 0);
        return *health == before                       ? NULL
               : strcmp(text, "the check passes") == 0 ? "is healthy"
                                                       : text;
    }
    if (trace_is(event, "check"))
        return "the command 'check' starts";
    if (!trace_is(event, "try") && !trace_is(event, "exit") && !trace_is(event, "close") &&
        !trace_is(event, "serves") && !trace_is(event, "leader") && !trace_is(event, "spare"))
        return NULL;
    return strncmp(text, "it ", 3) == 0 ? text + 3 : text;
}

static void step_print(void *context, const struct trace_event *event)
{
    struct transcript *const transcript = context;
    const struct sim_program *const program = transcript->program;
    const char *const text = step_text(transcript, event);
    const uint64_t ms = event->at / OCTO_MS;
    char name[SERVICE_HOST_BYTES];

    if (text == NULL)
        return;
    fprintf(program->out, "%4" PRIu64 ".%03" PRIu64 " s  ", ms / 1000, ms % 1000);
    if (event->node != 0)
        fprintf(program->out, "%s%s ",
                programs_host(programs_of(&program->arguments.options), event->node, name),
                strncmp(text, "the ", 4) == 0 || strncmp(text, "its ", 4) == 0 ? ":" : "");
    fprintf(program->out, "%s\n", text);
    (void)fflush(program->out);
}

/* ---- The verdict ----------------------------------------------------------------------------- */

static void word_print(FILE *out, const char *word)
{
    char quoted[SIM_REPLAY_BYTES];

    sim_shell_word(word, quoted, sizeof quoted);
    fprintf(out, " %s", quoted);
}

static void next_print(const struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;

    fputs("  next     ", program->out);
    word_print(program->out, program->path);
    word_print(program->out, arguments->scenario_name);
    if (arguments->options.node_count != arguments->scenario.options.node_count)
        fprintf(program->out, " --nodes %u", (unsigned)arguments->options.node_count);
    for (uint32_t i = 0; i < arguments->environment.count; i++) {
        fputs(" --env", program->out);
        word_print(program->out, arguments->environment.settings[i]);
    }
    fputs(" --findings findings --for 10m\n", program->out);
}

/* A seed would not repeat this run, so the report has no line `replay`. */
static void verdict_print(const struct sim_program *program, const struct run_result *outcome)
{
    const enum octo_property property = outcome->sim.verdict.property;
    const bool passes = run_status(outcome) == SIM_EXIT_OK;

    if (passes && program->arguments.quiet && !run_warns(outcome))
        return;
    fprintf(program->out, "try: %s%s%s (scenario %s, without faults)\n", sim_outcome_text(outcome),
            property != OCTO_PROPERTY_NONE ? ": " : "",
            property != OCTO_PROPERTY_NONE ? octo_property_text(property) : "",
            program->arguments.scenario.name);
    if (!passes) {
        fprintf(program->out, "  why       %s\n%s", run_why(outcome), outcome->failure.evidence);
        return;
    }
    sim_observations_warn(program->out, &outcome->observations, 0);
    next_print(program);
}

enum sim_exit sim_trial(struct sim_program *program)
{
    struct transcript transcript = {.program = program};
    const struct run_survey survey = {.context = &transcript, .traced = step_print};
    struct judge_search search = sim_search(program, JUDGE_SINGLE);
    struct run_result outcome;
    char unwritten[OCTO_SCENARIO_ERROR_BYTES] = "";

    options_calm(&program->arguments.options);
    struct run_request request = sim_request(program);
    request.survey = program->arguments.quiet ? NULL : &survey;
    request.diagnostics.error = unwritten;
    if (!run_make(&request, &outcome)) {
        sim_complain(program, "cannot create a world of %u nodes",
                     program->arguments.options.node_count);
        return SIM_EXIT_HARNESS;
    }
    verdict_print(program, &outcome);
    if (unwritten[0] != '\0') {
        sim_complain(program, "%s", unwritten);
        return SIM_EXIT_USAGE;
    }
    judge_note(&search, run_status(&outcome));
    search.found[FOUND_INTERNAL_ERROR] = judge_is_internal_error(&outcome.sim.verdict);
    search.found[FOUND_WARNING] = run_warns(&outcome);
    return sim_judge(program, &search);
}

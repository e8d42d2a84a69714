#include "sim/main/report/json.h"
#include "sim/main/report/observations.h"
#include "sim/main/report/tests.h"

#include "oracle/verdict/verdict.h"
#include "sim/engine/registry.h"
#include "sim/findings/findings.h"
#include "sim/main/run/coverage.h"
#include "common/json/json.h"

static void put_map(struct octo_json *object, const char *name, size_t count,
                    const char *(*text)(size_t), const uint64_t *values)
{
    struct octo_json map = octo_json_open(object, name);
    for (size_t i = 0; i < count; i++)
        octo_json_number(&map, text(i), values[i]);
    octo_json_close(&map);
}

const char *sim_fault_name(size_t fault)
{
    return octo_fault_text((enum octo_fault)fault);
}

const char *sim_probe_name(size_t probe)
{
    return octo_mark_text((enum octo_mark)probe);
}

const char *sim_excuse_name(size_t excuse)
{
    return sim_excuse_text((enum octo_excuse)excuse);
}

static void put_maps(struct octo_json *object, const uint64_t *faults, const uint64_t *probes,
                     const uint64_t *excuses)
{
    put_map(object, "faults", OCTO_FAULT_COUNT, sim_fault_name, faults);
    put_map(object, "marks", OCTO_MARK_COUNT, sim_probe_name, probes);
    put_map(object, "excuses", OCTO_EXCUSE_COUNT, sim_excuse_name, excuses);
}

static void put_cases(struct octo_json *object, const struct case_counts *cases)
{
    struct octo_json checks = octo_json_open(object, "checks");

    for (size_t check = 0; check < COUNTED_CHECK_COUNT; check++) {
        struct octo_json counts = octo_json_open(&checks, counted_check_text(check));
        octo_json_number(&counts, "judged", cases->judged[check]);
        octo_json_number(&counts, "exempted", cases->exempted[check]);
        octo_json_number(&counts, "not_judged", cases->not_judged[check]);
        octo_json_close(&counts);
    }
    octo_json_close(&checks);
}

static void put_availability(struct octo_json *object, const struct octo_sim_availability *counts)
{
    struct octo_json inner = octo_json_open(object, "availability");

#define AVAILABILITY_PUT(name) octo_json_number(&inner, #name, counts->name);
    SIM_AVAILABILITY_FIELDS(AVAILABILITY_PUT)
#undef AVAILABILITY_PUT
    octo_json_close(&inner);
}

static void put_own_probes(struct octo_json *object, const uint64_t *counts)
{
    if (octo_own_mark_text(0) == NULL)
        return;
    struct octo_json map = octo_json_open(object, "own_marks");
    for (uint32_t i = 0; octo_own_mark_text(i) != NULL; i++)
        octo_json_number(&map, octo_own_mark_text(i), counts[i]);
    octo_json_close(&map);
}

/* For each kind of command, whether it has ever succeeded. */
static void put_commands(struct octo_json *object, const struct command_kinds *kinds)
{
    if (kinds->count == 0 || kinds->abandoned)
        return;
    struct octo_json map = octo_json_open(object, "commands");
    for (uint32_t i = 0; i < kinds->count; i++)
        octo_json_bool(&map, kinds->kinds[i].name, kinds->kinds[i].succeeded);
    octo_json_close(&map);
}

static void put_cluster(struct octo_json *object, const struct sim_program *program,
                        const struct octo_sim_options *options)
{
    octo_json_number(object, "nodes", options->node_count);
    octo_json_text(object, "scenario",
                   program->arguments.scenario_name != NULL ? program->arguments.scenario.name
                                                            : "default");
    octo_json_text(object, "host", octo_sim_host_text(options->host));
    octo_json_text(object, "fault_mix", octo_sim_faults_text(options->faults));
    octo_json_number(object, "ops", options->operations);
    octo_json_text(object, "machine", program->machine->name);
    octo_json_text(object, "build", sim_build_text());
}

static void put_verdict(struct octo_json *object, const struct sim_program *program,
                        const struct run_result *outcome)
{
    const struct octo_verdict *verdict = &outcome->sim.verdict;
    const bool broken = verdict->property != OCTO_PROPERTY_NONE;
    const char *why = broken ? verdict->why : verdict->undecided ? verdict->undecided_why : NULL;
    const struct verdict_finding finding = verdict_finding(verdict);
    char replay[SIM_REPLAY_BYTES];
    sim_replay_text(program, &outcome->options, replay);

    octo_json_text(object, "verdict", sim_outcome_text(outcome));
    octo_json_text(object, "property", broken ? octo_property_text(verdict->property) : NULL);
    if (broken)
        octo_json_number(object, "event", verdict->event);
    else
        octo_json_text(object, "event", NULL);
    octo_json_text(object, "why", why);
    octo_json_text(object, "replay", replay);
    octo_json_text(object, "signature", broken ? finding.signature : NULL);
    if (outcome->repeats != SIM_REPEATS_UNTRIED)
        octo_json_bool(object, "repeats", outcome->repeats == SIM_REPEATS_ALIKE);
    if (sim_repeats_warning(outcome->repeats) != NULL)
        octo_json_text(object, "warning", sim_repeats_warning(outcome->repeats));
    if (user_engine() != NULL) {
        char text[CAUSES_TEXT_BYTES];
        octo_json_text(object, "causes", user_causes_text(outcome->sim.engine_causes, text));
        const uint32_t notices = outcome->sim.engine_checks;
        octo_json_text(object, "real_calls", user_real_calls_text(notices, text));
        octo_json_bool(object, "written_back", (notices >> NOTICE_WRITTEN_BACK & 1) != 0);
    }
    if (outcome->options.host == OCTO_SIM_HOST_PROGRAMS) {
        char text[17];
        (void)snprintf(text, sizeof text, "%016llx", (unsigned long long)outcome->memory_hash);
        octo_json_text(object, "memory_hash", outcome->memory_hash != 0 ? text : NULL);
    }
    octo_json_bool(object, "complete", !outcome->stopped);
    if (outcome->cases.late != nullptr)
        octo_json_text(object, "late", outcome->cases.late);
    if (program->arguments.replay != NULL && outcome->options.host == OCTO_SIM_HOST_PROGRAMS)
        octo_json_text(object, "caveat",
                       outcome->replay.caveat[0] != '\0' ? outcome->replay.caveat : NULL);
    if (program->arguments.replay != NULL)
        octo_json_text(object, "stale",
                       outcome->replay.stale[0] != '\0' ? outcome->replay.stale : NULL);
}

static void put_difference(struct octo_json *object, const struct sim_difference *difference)
{
    octo_json_bool(object, "deterministic", !difference->found);
    if (!difference->found)
        return;
    octo_json_text(object, "differs_in", difference->where);
    octo_json_number(object, "differs_at", difference->event);
    octo_json_text(object, "differs_first", difference->first);
    octo_json_text(object, "differs_second", difference->second);
}

void sim_json_run(const struct sim_program *program, const struct run_result *outcome,
                  const struct sim_difference *difference)
{
    const struct octo_sim_result *result = &outcome->sim;
    struct octo_json object = octo_json_to(program->out);

    octo_json_number(&object, "seed", outcome->options.seed);
    put_cluster(&object, program, &outcome->options);
    sim_vary_json(&object, &outcome->options);
    put_verdict(&object, program, outcome);
    sim_tests_json(&object, outcome, program->tests);
    octo_json_hash(&object, "hash", result->hash);
    octo_json_number(&object, "events", result->events);
    octo_json_number(&object, "deliveries", result->deliveries);
    octo_json_number(&object, "virtual_ns", result->virtual_ns);
    octo_json_number(&object, "wall_ns", outcome->wall_ns);
    octo_json_number(&object, "cpu_ns", outcome->cpu_ns);
    octo_json_number(&object, "used_bytes", result->used_bytes);
    octo_json_number(&object, "acked", result->acked);
    octo_json_number(&object, "failed", result->failed);
    octo_json_number(&object, "unknown", result->unknown);
    octo_json_number(&object, "elections", result->elections);
    octo_json_number(&object, "crashes", result->crashes);
    octo_json_number(&object, "restarts", result->restarts);
    octo_json_number(&object, "impaired", result->impaired);
    octo_json_number(&object, "lies_told", result->lies_told);
    octo_json_number(&object, "lies_ended", result->lies_ended);
    put_maps(&object, result->faults, result->marks, outcome->excuses);
    put_own_probes(&object, result->own_marks);
    if (outcome->options.host == OCTO_SIM_HOST_PROGRAMS)
        sim_observations_json(&object, &outcome->observations);
    put_availability(&object, &result->availability);
    const struct sim_properties properties = sim_outcome_properties(outcome);
    sim_properties_json(&object, &properties);
    put_cases(&object, &outcome->cases);
    octo_json_number(&object, "failover_permille", outcome->cases.failover_permille);
    if (difference != NULL)
        put_difference(&object, difference);
    octo_json_line(&object);
}

/* Sums up the groups with the signature of one. It returns false unless that is their first. */
static bool signature_sum(const struct sim_groups *groups, const struct sim_group *first,
                          struct sim_group *sum)
{
    *sum = (struct sim_group){.runs = 0};
    for (const struct sim_group *group = groups->groups; group < groups->groups + groups->count;
         group++) {
        if (strcmp(group->signature, first->signature) != 0)
            continue;
        if (group < first)
            return false;
        sum->runs += group->runs;
        for (uint32_t i = 0; i < VARY_VARIABLES_MAX; i++) {
            for (uint32_t j = 0; j < VARY_VALUES_MAX; j++)
                sum->vary.runs[i][j] += group->vary.runs[i][j];
        }
    }
    return true;
}

/* Only a scenario with `vary` has these members. */
static void put_variation(struct octo_json *object, const struct octo_sim_options *options,
                          const struct sim_sums *sums, const struct sim_groups *groups)
{
    if (vary_of(options)->count == 0)
        return;
    sim_variation_json(object, sim_variation_of(options, &sums->vary_runs, &sums->vary_broken));
    struct octo_json map = octo_json_open(object, "groups");
    for (const struct sim_group *group = groups->groups; group < groups->groups + groups->count;
         group++) {
        struct sim_group sum;
        if (!signature_sum(groups, group, &sum))
            continue;
        struct octo_json member = octo_json_open(&map, group->signature);
        octo_json_number(&member, "runs", sum.runs);
        sim_variation_json(&member, sim_variation_of(options, &sums->vary_runs, &sum.vary));
        octo_json_close(&member);
    }
    octo_json_close(&map);
}

void sim_json_sums(const struct sim_program *program, const struct sim_sums *sums,
                   const struct sim_groups *groups)
{
    const struct sim_arguments *arguments = &program->arguments;
    struct octo_json object = octo_json_to(program->out);

    octo_json_bool(&object, "summary", true);
    octo_json_number(&object, "first", arguments->first);
    octo_json_number(&object, "last", sums->last);
    octo_json_bool(&object, "complete", sums->complete);
    if (sums->interrupted)
        octo_json_bool(&object, "interrupted", true);
    put_cluster(&object, program, &arguments->options);
    octo_json_number(&object, "runs", sums->runs);
    octo_json_number(&object, "server_runs", sums->server_runs);
    octo_json_number(&object, "ok", sums->ok);
    octo_json_number(&object, "broken", sums->broken);
    if (arguments->known != NULL)
        octo_json_number(&object, "known", sums->known);
    if (sums->suspected > 0)
        octo_json_number(&object, "suspected", sums->suspected);
    octo_json_number(&object, "undecided", sums->undecided);
    octo_json_number(&object, "without_faults", sums->calm);
    octo_json_number(&object, "events", sums->events);
    octo_json_number(&object, "virtual_ns", sums->virtual_ns);
    octo_json_number(&object, "wall_ns", sums->wall_ns);
    octo_json_number(&object, "used_bytes", sums->used_bytes);
    octo_json_number(&object, "acked", sums->acked);
    octo_json_number(&object, "failed", sums->failed);
    octo_json_number(&object, "unknown", sums->unknown);
    octo_json_number(&object, "elections", sums->elections);
    octo_json_number(&object, "crashes", sums->crashes);
    octo_json_number(&object, "restarts", sums->restarts);
    octo_json_number(&object, "impaired", sums->impaired);
    octo_json_number(&object, "lies_told", sums->lies_told);
    octo_json_number(&object, "lies_ended", sums->lies_ended);
    put_maps(&object, sums->faults, sums->probes, sums->excuses);
    put_own_probes(&object, sums->own_probes);
    put_commands(&object, &sums->kinds);
    if (arguments->options.host == OCTO_SIM_HOST_PROGRAMS)
        sim_observations_json(&object, &sums->observations);
    if (program->findings != NULL) {
        findings_json(&object, program->findings);
    } else {
        sim_groups_json(&object, groups);
        put_variation(&object, &arguments->options, sums, groups);
    }
    if (program->tests != NULL)
        sim_findings_json(&object, program->tests);
    put_availability(&object, &sums->availability);
    sim_properties_json(&object, &sums->properties);
    put_cases(&object, &sums->cases);
    sim_coverage_json(&object);
    octo_json_text(&object, "unmet", sums->unmet[0] != '\0' ? sums->unmet : NULL);
    if (arguments->check_determinism)
        octo_json_number(&object, "different", sums->different);
    octo_json_line(&object);
}

void sim_json_scenario(const struct sim_program *program, const struct octo_scenario *scenario)
{
    struct octo_json object = octo_json_to(program->out);

    octo_json_text(&object, "scenario", scenario->name);
    octo_json_text(&object, "summary", scenario->summary);
    octo_json_number(&object, "nodes", scenario->options.node_count);
    octo_json_number(&object, "ops", scenario->options.operations);
    octo_json_text(&object, "host", octo_sim_host_text(scenario->options.host));
    octo_json_number(&object, "seeds", scenario->seeds);
    octo_json_text(&object, "fault_mix", octo_sim_faults_text(scenario->options.faults));
    octo_json_number(&object, "excused_max_ppm", scenario->excused_max_ppm);
    octo_json_number(&object, "undecided_max_ppm", scenario->undecided_max_ppm);
    octo_json_line(&object);
}

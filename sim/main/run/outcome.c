#include "sim/main/run/outcome.h"

#include "common/command/command.h"
#include "common/text/text.h"
#include "sim/plan/avoidance.h"
#include "sim/results/cost.h"
#include "sim/scenario/masks.h"

struct run_request sim_request(const struct sim_program *program)
{
    const struct sim_arguments *const arguments = &program->arguments;

    return (struct run_request){
        .machine = program->machine,
        .options = &arguments->options,
        .known = program->known,
        .environment = &arguments->environment,
        .strict = arguments->strict,
        .doubts = arguments->strict && arguments->replay == nullptr ? DOUBTS_END_RUN : DOUBTS_USUAL,
        .varied = arguments->branches || arguments->near != 0 || arguments->environment.count > 0,
        .diagnostics = {.calls = arguments->calls,
                        .memory = arguments->memory_hash,
                        .history = arguments->history,
                        .keep = arguments->keep,
                        .cores = arguments->dump},
        .cost = program->cost};
}

struct search_settings sim_search_settings(const struct sim_program *program,
                                           const struct sim_block *block)
{
    const struct sim_arguments *const arguments = &program->arguments;

    return (struct search_settings){.jobs = arguments->jobs > 1 ? arguments->jobs : 0,
                                    .ordered = true,
                                    .falls_back = true,
                                    .machine = program->machine,
                                    .name = program->name,
                                    .block = block,
                                    .no_checkpoints = arguments->no_checkpoints};
}

void sim_run_announce(const struct sim_program *program, const struct octo_sim_options *options)
{
    char command[SIM_REPLAY_BYTES];

    (void)fflush(program->out);
    sim_replay_text(program, options, command);
    sim_crash_expect(options->seed, command);
}

void sim_failure_confirm(const struct sim_program *program, struct run_result *outcome)
{
    char command[SIM_REPLAY_BYTES], signature[OCTO_SIGNATURE_BYTES];

    if (run_status(outcome) != SIM_EXIT_BROKEN)
        return;
    sim_replay_text(program, &outcome->options, command);
    octo_sim_signature(&outcome->sim.verdict, signature);
    const uint64_t before_ns = cost_total_ns();
    outcome->repeats = sim_confirm(command, signature, 0);
    cost_confirmation_add(program->cost, before_ns);
}

struct judge_search sim_search(const struct sim_program *program, enum judge_command command)
{
    return (struct judge_search){.command = command,
                                 .strict = program->arguments.strict,
                                 .fail_on_warning = program->arguments.fail_on_warning};
}

enum sim_exit sim_judge(const struct sim_program *program, const struct judge_search *search)
{
    const struct judge_ruling ruling = judge_search(search);

    if (ruling.reason == FOUND_WARNING) {
        (void)fflush(program->out);
        sim_complain(program, SIM_WARNINGS_FAIL);
    } else if (search->found[FOUND_INTERNAL_ERROR]) {
        (void)fflush(program->out);
        sim_complain(program, "a run has ended with an internal error, which is a defect of the "
                              "simulator and says nothing about the code under test");
    }
    return ruling.status;
}

struct sim_properties sim_outcome_properties(const struct run_result *outcome)
{
    struct sim_properties properties = {0};

    sim_properties_add(&properties, &outcome->cases, outcome->sim.verdict.property);
    return properties;
}

const char *sim_outcome_text(const struct run_result *outcome)
{
    static const char *const texts[] = {[SIM_EXIT_OK] = "ok",
                                        [SIM_EXIT_BROKEN] = "broken",
                                        [SIM_EXIT_UNDECIDED] = "undecided",
                                        [SIM_EXIT_STALE] = "stale"};

    octo_assert(outcome->error == SIM_EXIT_OK);
    return outcome->is_suspected ? "suspected" : texts[run_status(outcome)];
}

uint64_t sim_outcome_faults(const struct run_result *outcome)
{
    uint64_t sum = 0;
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        sum += outcome->sim.faults[fault];
    return sum;
}

uint64_t sim_rate(uint64_t count, uint64_t wall_ns)
{
    return wall_ns == 0 ? 0 : (uint64_t)((double)count * 1e9 / (double)wall_ns);
}

const char *sim_excuse_text(enum octo_excuse excuse)
{
    static const char *const texts[] = {
#define EXCUSE_TEXT(name, text) [OCTO_EXCUSE_##name] = (text),
        OCTO_EXCUSES(EXCUSE_TEXT)
#undef EXCUSE_TEXT
    };
    octo_assert(excuse < OCTO_EXCUSE_COUNT);
    return texts[excuse];
}

static bool is_plain(const char *word)
{
    const size_t plain = strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                      "0123456789_./+-@%:,");
    return plain > 0 && word[plain] == '\0';
}

void sim_shell_word(const char *word, char *out, size_t capacity)
{
    size_t used = 0;

    if (is_plain(word) && strlen(word) < capacity) {
        memcpy(out, word, strlen(word) + 1);
        return;
    }
    out[used++] = '\'';
    for (; *word != '\0' && used + 6 < capacity; word++) {
        if (*word == '\'') {
            memcpy(out + used, "'\\''", 4);
            used += 4;
        } else {
            out[used++] = *word;
        }
    }
    out[used++] = '\'';
    out[used] = '\0';
}

static void known_add(struct octo_text *line, const char *path)
{
    char word[500];

    sim_shell_word(path, word, sizeof word);
    octo_text_add(line, " --known %s", word);
}

/* Options that have their default values are omitted. */
void sim_replay_text(const struct sim_program *program, const struct octo_sim_options *options,
                     char *out)
{
    const struct sim_arguments *arguments = &program->arguments;
    struct octo_sim_options usual = octo_sim_options_default();
    struct octo_text line = {out, SIM_REPLAY_BYTES, 0};
    char word[156];
    char error[OCTO_SCENARIO_ERROR_BYTES];

    usual.host = OCTO_SIM_HOST_USUAL;
    sim_shell_word(program->path, word, sizeof word);
    octo_text_add(&line, "%s", word);
    if (sim_crash_needs_trace())
        octo_text_add(&line, " --trace /dev/null");
    if (arguments->branches) {
        command_measure_text(COMMAND_TIME, arguments->branch_ns, word, sizeof word);
        octo_text_add(&line, " --branch %s:%llu", word, (unsigned long long)arguments->branch_seed);
    }
    for (uint32_t i = 0; i < arguments->environment.count; i++) {
        char setting[4 * VARY_SETTING_BYTES + 8];
        const char *const given = arguments->environment.settings[i];
        const int name = (int)environment_name_size(given);
        if (setting_secrets(given, nullptr, nullptr))
            (void)snprintf(setting, sizeof setting, "%.*s=\"$%.*s\"", name, given, name, given);
        else
            sim_shell_word(given, setting, sizeof setting);
        octo_text_add(&line, " --env %s", setting);
    }
    if (arguments->replay != NULL) {
        char path[1024];
        sim_shell_word(arguments->replay, path, sizeof path);
        octo_text_add(&line, " --replay %s", path);
        return;
    }
    if (arguments->strict)
        octo_text_add(&line, " --strict");
    if (arguments->scenario_name != NULL) {
        usual = arguments->scenario.options;
        sim_shell_word(arguments->scenario_name, word, sizeof word);
        octo_text_add(&line, " --scenario %s", word);
        const struct avoidances *const avoided = avoidances_of(options, options->seed);
        if (avoided != NULL)
            known_add(&line, avoided->path);
    }
    octo_text_add(&line, " --seed %llu --nodes %u", (unsigned long long)options->seed,
                  options->node_count);
    if (options->host != OCTO_SIM_HOST_PROGRAMS)
        octo_text_add(&line, " --ops %u", options->operations);
    if (options->faults != usual.faults)
        octo_text_add(&line, " --faults %s", octo_sim_faults_text(options->faults));
    if (options->io_error_ppm != usual.io_error_ppm)
        octo_text_add(&line, " --io-errors %u", options->io_error_ppm / 10000);
    if (options->crash_cycles != usual.crash_cycles)
        octo_text_add(&line, " --crash-cycles %u", options->crash_cycles);
    if (options->unbounded != usual.unbounded)
        octo_text_add(&line, " --unbounded");
    const uint64_t memory = options->tuning.values[OCTO_TUNE_MACHINE_MEMORY];
    if (memory != usual.tuning.values[OCTO_TUNE_MACHINE_MEMORY]) {
        command_measure_text(COMMAND_BYTES, memory, word, sizeof word);
        octo_text_add(&line, " --machine-memory %s", word);
    }
    if (options->tuning.file_system != usual.tuning.file_system)
        octo_text_add(&line, " --file-system %s",
                      octo_fs_profile_text(options->tuning.file_system));
    if (options->host == OCTO_SIM_HOST_PROGRAMS) {
        if (options->tuning.engine_values[PROGRAMS_NAMED_BY_KNOWN] != 0 &&
            arguments->known != NULL && avoidances_of(options, options->seed) == NULL)
            known_add(&line, arguments->known);
        return;
    }
    /* A server is always named, and named last: see SIM_REPLAY_SERVER. */
    usual.unbounded = options->unbounded;
    if (octo_sim_host_narrow(&usual, error))
        octo_sim_options_seed(&usual, options->seed);
    if (options->host != OCTO_SIM_HOST_KERNEL || usual.host != OCTO_SIM_HOST_KERNEL)
        octo_text_add(&line, " --host %s", octo_sim_host_text(options->host));
}

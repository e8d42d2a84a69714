#include "sim/main/run/outcome.h"

#include <stdarg.h>

#include "sim/engine/registry.h"
#include "sim/faults/exempt.h"
#include "sim/main/isolation/supervisor.h"
#include "sim/plan/avoidance.h"
#include "sim/scenario/programs.h"
#include "common/command/command.h"

void sim_outcome_take(struct sim_outcome *outcome, const struct octo_world *world,
                      const struct octo_sim_options *options, uint64_t wall_ns)
{
    *outcome = (struct sim_outcome){
        .options = *options, .wall_ns = wall_ns, .stopped = !octo_world_over(world)};
    octo_world_result(world, &outcome->result);
    outcome->cases = cases_so_far(world);
    outcome->memory_hash = programs_inspection.memory_hash;
    if (options->host == OCTO_SIM_HOST_PROGRAMS) {
        programs_support()->observe(world, &outcome->observations);
        (void)snprintf(outcome->evidence, sizeof outcome->evidence, "%s",
                       programs_support()->evidence(world));
    }
    verdict_text_clean(outcome->evidence);
    memcpy(outcome->excuses, world->excuses, sizeof outcome->excuses);
}

void sim_outcome_finish(struct sim_outcome *outcome, struct octo_world *world,
                        struct sim_pairs *pairs)
{
    const struct octo_sim_options options = outcome->options;

    if (pairs != NULL)
        sim_pairs_run(pairs, world);
    else
        octo_world_run(world, UINT64_MAX);
    octo_world_destroy(world);
    sim_outcome_take(outcome, world, &options, 0);
}

bool sim_outcome_make(struct sim_outcome *outcome, const struct sim_block *block,
                      const struct octo_sim_options *options, const struct octo_machine *machine)
{
    const uint64_t begin = sim_clock_ns();
    struct octo_world *world = octo_world_create(block->base, block->size, options, machine);
    if (world == NULL)
        return false;
    outcome->options = *options;
    sim_outcome_finish(outcome, world, NULL);
    outcome->wall_ns = sim_clock_ns() - begin;
    return true;
}

enum sim_exit sim_outcome_exit(const struct sim_outcome *outcome)
{
    if (outcome->only_stale)
        return SIM_EXIT_STALE;
    if (outcome->result.verdict.property != OCTO_PROPERTY_NONE)
        return SIM_EXIT_BROKEN;
    return outcome->result.verdict.undecided ? SIM_EXIT_UNDECIDED : SIM_EXIT_OK;
}

struct sim_properties sim_outcome_properties(const struct sim_outcome *outcome)
{
    struct sim_properties properties = {0};

    sim_properties_add(&properties, &outcome->cases, outcome->result.verdict.property);
    return properties;
}

bool sim_outcome_warns(const struct sim_outcome *outcome)
{
    return observations_warn(&outcome->observations) ||
           user_notices_warn(outcome->result.engine_checks) || outcome->caveat[0] != '\0';
}

enum sim_exit sim_exit_warned(const struct sim_program *program, enum sim_exit status, bool warned)
{
    if (status != SIM_EXIT_OK || !warned || !program->arguments.fail_on_warning)
        return status;
    (void)fflush(program->out);
    sim_complain(program, SIM_WARNINGS_FAIL);
    return SIM_EXIT_BROKEN;
}

const char *sim_outcome_text(const struct sim_outcome *outcome)
{
    if (outcome->only_stale)
        return "stale";
    if (outcome->result.verdict.property != OCTO_PROPERTY_NONE)
        return "broken";
    return outcome->result.verdict.undecided ? "undecided" : "ok";
}

uint64_t sim_outcome_faults(const struct sim_outcome *outcome)
{
    uint64_t sum = 0;
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        sum += outcome->result.faults[fault];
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

/* Writes a word for a shell, in single quotes if necessary. A very long word is truncated. */
static void shell_word(const char *word, char *out, size_t capacity)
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

/* The command line that is being written. It must fit in SIM_REPLAY_BYTES. */
struct command_text {
    char *out;
    size_t used;
};

__attribute__((format(printf, 2, 3))) static void line_add(struct command_text *line,
                                                           const char *format, ...)
{
    va_list list;
    va_start(list, format);
    const int size = vsnprintf(line->out + line->used, SIM_REPLAY_BYTES - line->used, format, list);
    va_end(list);
    octo_assert(size >= 0 && line->used + (size_t)size < SIM_REPLAY_BYTES);
    line->used += (size_t)size;
}

static void known_add(struct command_text *line, const char *path)
{
    char word[500];

    shell_word(path, word, sizeof word);
    line_add(line, " --known %s", word);
}

/* Options that have their default values are omitted. */
void sim_replay_text(const struct sim_program *program, const struct octo_sim_options *options,
                     char *out)
{
    const struct sim_arguments *arguments = &program->arguments;
    struct octo_sim_options usual = octo_sim_options_default();
    struct command_text line = {.out = out};
    char word[156];
    char error[OCTO_SCENARIO_ERROR_BYTES];

    usual.host = OCTO_SIM_HOST_USUAL;
    shell_word(program->path, word, sizeof word);
    line_add(&line, "%s", word);
    if (sim_crash_needs_trace())
        line_add(&line, " --trace /dev/null");
    if (arguments->branches) {
        command_measure_text(COMMAND_TIME, arguments->branch_ns, word, sizeof word);
        line_add(&line, " --branch %s:%llu", word, (unsigned long long)arguments->branch_seed);
    }
    for (uint32_t i = 0; i < environment_given.count; i++) {
        char setting[4 * VARY_SETTING_BYTES + 8];
        shell_word(environment_given.settings[i], setting, sizeof setting);
        line_add(&line, " --env %s", setting);
    }
    if (arguments->replay != NULL) {
        shell_word(arguments->replay, word, sizeof word);
        line_add(&line, " --replay %s", word);
        return;
    }
    if (arguments->scenario_name != NULL) {
        usual = arguments->scenario.options;
        shell_word(arguments->scenario_name, word, sizeof word);
        line_add(&line, " --scenario %s", word);
        const struct avoidances *const avoided = avoidances_of(options, options->seed);
        if (avoided != NULL)
            known_add(&line, avoided->path);
    }
    line_add(&line, " --seed %llu --nodes %u", (unsigned long long)options->seed,
             options->node_count);
    if (options->host != OCTO_SIM_HOST_PROGRAMS)
        line_add(&line, " --ops %u", options->operations);
    if (options->faults != usual.faults)
        line_add(&line, " --faults %s", octo_sim_faults_text(options->faults));
    if (options->io_error_ppm != usual.io_error_ppm)
        line_add(&line, " --io-errors %u", options->io_error_ppm / 10000);
    if (options->crash_cycles != usual.crash_cycles)
        line_add(&line, " --crash-cycles %u", options->crash_cycles);
    if (options->unbounded != usual.unbounded)
        line_add(&line, " --unbounded");
    const uint64_t memory = options->tuning.values[OCTO_TUNE_MACHINE_MEMORY];
    if (memory != usual.tuning.values[OCTO_TUNE_MACHINE_MEMORY]) {
        command_measure_text(COMMAND_BYTES, memory, word, sizeof word);
        line_add(&line, " --machine-memory %s", word);
    }
    if (options->tuning.file_system != usual.tuning.file_system)
        line_add(&line, " --file-system %s", octo_fs_profile_text(options->tuning.file_system));
    if (options->host == OCTO_SIM_HOST_PROGRAMS)
        return;
    /* A server is always named, and named last: see SIM_REPLAY_SERVER. */
    usual.unbounded = options->unbounded;
    if (octo_sim_host_narrow(&usual, error))
        octo_sim_options_seed(&usual, options->seed);
    if (options->host != OCTO_SIM_HOST_KERNEL || usual.host != OCTO_SIM_HOST_KERNEL)
        line_add(&line, " --host %s", octo_sim_host_text(options->host));
}

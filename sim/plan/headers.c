/* Reads the headers of a plan that need no other line. */
#include "sim/plan/parse.h"

#define MACHINE_LEAST 65536u /* in bytes, as for --machine-memory */
#define MACHINE_MOST  268435456u

static const char *const bases[] = {
    [OCTO_BASE_SEEDED] = "seeded",
    [OCTO_BASE_CALM] = "calm",
    [OCTO_BASE_STEADY] = "steady",
};
#define BASES (sizeof bases / sizeof bases[0])

const char *plan_base_text(enum octo_plan_base base)
{
    return bases[base];
}

static bool base_parse(const char *value, struct octo_plan *plan)
{
    for (uint32_t i = 0; i < BASES; i++) {
        if (strcmp(value, bases[i]) == 0) {
            plan->base = (enum octo_plan_base)i;
            return true;
        }
    }
    return false;
}

static bool probes_take(char *value, struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES])
{
    char *rest = value;

    for (char *word = strtok_r(value, " \t", &rest); word != NULL;
         word = strtok_r(NULL, " \t", &rest)) {
        uint32_t probe = 0;
        while (probe < OCTO_MARK_COUNT && strcmp(word, octo_mark_text((enum octo_mark)probe)) != 0)
            probe++;
        if (probe == OCTO_MARK_COUNT)
            return plan_refuse(error, word,
                               "marks needs names of coverage probes, as octo-sim prints them");
        plan->marks[probe] = true;
    }
    return true;
}

bool plan_is_header(const char *text, const char *name)
{
    const size_t length = strlen(name);
    return strcspn(text, " ") == length && strncmp(text, name, length) == 0;
}

/* Copies the value of a text header. Returns false if it does not fit. */
static bool text_take(const char *value, char *to, size_t size)
{
    return (size_t)snprintf(to, size, "%s", value) < size;
}

int plan_header_parse(const char *text, struct octo_plan *plan, octo_time_ns *no_return,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    struct octo_sim_options *options = &plan->options;
    const struct {
        const char *name;
        uint64_t least, most;
        uint64_t *wide;
        uint32_t *narrow;
    } numbers[] = {
        {"seed", 0, UINT64_MAX, &options->seed, NULL},
        {"nodes", 1, OCTO_SIM_NODES_MAX, NULL, &options->node_count},
        {"ops", 1, 100000, NULL, &options->operations},
        {"io-errors-ppm", 1, 500000, NULL, &options->io_error_ppm},
        {"crash-cycles", 1, 100, NULL, &options->crash_cycles},
        {"luck", 0, UINT64_MAX, &plan->luck, NULL},
        {"quiet-ns", 0, OCTO_NEVER - 1, &plan->quiet_ns, NULL},
        {"stage-ns", 0, OCTO_NEVER - 1, &plan->stage_ns, NULL},
        {"no-return-ns", 0, PLAN_TIME_MAX, no_return, NULL},
        {"machine-memory", MACHINE_LEAST, MACHINE_MOST,
         &options->tuning.values[OCTO_TUNE_MACHINE_MEMORY], NULL},
    };
    const char *space = strchr(text, ' ');
    const size_t length = space == NULL ? strlen(text) : (size_t)(space - text);
    const char *value = space == NULL ? "" : space + 1;

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        uint64_t number;
        if (strlen(numbers[i].name) != length || strncmp(text, numbers[i].name, length) != 0)
            continue;
        if (!plan_number(value, 10, numbers[i].most, &number) || number < numbers[i].least) {
            (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                           "%s needs a whole number from %" PRIu64 " to %" PRIu64 ", not '%.40s'",
                           numbers[i].name, numbers[i].least, numbers[i].most, value);
            return -1;
        }
        octo_assert(numbers[i].wide != NULL || numbers[i].narrow != NULL);
        if (numbers[i].wide != NULL)
            *numbers[i].wide = number;
        else
            *numbers[i].narrow = (uint32_t)number;
        if (options->tuning.values[OCTO_TUNE_MACHINE_MEMORY] != 0)
            options->tuning.set |= 1ull << OCTO_TUNE_MACHINE_MEMORY;
        return 1;
    }
    if (strncmp(text, "scenario ", 9) == 0)
        return text_take(value, plan->scenario, sizeof plan->scenario)
                   ? 1
                   : (plan_refuse(error, value,
                                  "scenario needs a name or a path of less than 128 bytes"),
                      -1);
    if (strncmp(text, "faults ", 7) == 0)
        return octo_sim_faults_parse(value, &options->faults)
                   ? 1
                   : (plan_refuse(error, value, "faults needs swarm, none, all or disk"), -1);
    if (plan_is_header(text, "host"))
        return octo_sim_host_parse(value, &options->host) && options->host != OCTO_SIM_HOST_DRAWN
                   ? 1
                   : (plan_refuse(error, value, "host needs kernel, server or programs"), -1);
    if (plan_is_header(text, "file-system"))
        return octo_fs_profile_parse(value, &options->tuning.file_system)
                   ? 1
                   : (plan_refuse(error, value, "file-system needs " OCTO_FS_PROFILE_NAMES), -1);
    if (plan_is_header(text, "unbounded")) {
        options->unbounded = strcmp(value, "1") == 0;
        return options->unbounded ? 1 : (plan_refuse(error, value, "unbounded needs 1"), -1);
    }
    if (strncmp(text, "base ", 5) == 0)
        return base_parse(value, plan)
                   ? 1
                   : (plan_refuse(error, value, "base needs seeded, calm or steady"), -1);
    if (strncmp(text, "bug ", 4) == 0)
        return text_take(value, plan->bug, sizeof plan->bug)
                   ? 1
                   : (plan_refuse(error, value, "bug needs a name of less than 64 bytes"), -1);
    if (strncmp(text, "machine ", 8) == 0)
        return text_take(value, plan->machine, sizeof plan->machine)
                   ? 1
                   : (plan_refuse(error, value, "machine needs a name of less than 48 bytes"), -1);
    if (strncmp(text, "marks ", 6) == 0) {
        char words[PLAN_TEXT_LINE_BYTES];
        (void)text_take(value, words, sizeof words);
        return probes_take(words, plan, error) ? 1 : -1;
    }
    if (plan_is_header(text, "expect"))
        return value[0] != '\0' && text_take(value, plan->expect, sizeof plan->expect)
                   ? 1
                   : (plan_refuse(error, value, "expect needs a text of less than 192 bytes"), -1);
    return plan_programs_header(text, plan, error);
}

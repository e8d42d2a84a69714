/* This reads the section `programs`, and refuses what programs cannot do. */
#include "sim/scenario/programs.h"

#include "sim/scenario/accepted.h"
#include "sim/scenario/values.h"

#include <stdlib.h>
#include <unistd.h>

#define CLIENTS_DEFAULT  3u
#define TIME_DEFAULT     (20 * OCTO_SECOND)
#define RECOVERY_DEFAULT (60 * OCTO_SECOND)
#define SETTLE_DEFAULT   OCTO_SECOND
#define TIMEOUT_DEFAULT  (5 * OCTO_SECOND)

struct programs_inspection programs_inspection;

static const struct programs_support *registered;

void programs_support_use(const struct programs_support *support)
{
    registered = support;
}

const struct programs_support *programs_support(void)
{
    return registered;
}

enum generated_kind programs_workload(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    return programs != NULL ? programs->workload : GENERATED_NONE;
}

const char *programs_command(const struct programs *programs, uint32_t *at)
{
    const struct programs_cluster *const cluster = &programs->cluster;
    const uint32_t texts = (1 + cluster->role_count) * PROGRAMS_LEADER;

    while (*at < texts) {
        const uint32_t role = *at / PROGRAMS_LEADER, text = (*at)++ % PROGRAMS_LEADER;
        char *const *const own = role == 0 ? programs->texts : cluster->roles[role - 1].texts;
        if (own[text] != NULL)
            return own[text];
    }
    return *at - texts < cluster->action_count ? cluster->actions[(*at)++ - texts].command : NULL;
}

char *file_folder(const char *path)
{
    const char *const slash = strrchr(path, '/');

    if (access(path, F_OK) != 0)
        return NULL;
    char *const given = slash == NULL ? strdup(".") : strndup(path, (size_t)(slash - path) + 1);
    char *const folder = given != NULL ? realpath(given, NULL) : NULL;
    free(given);
    return folder;
}

void programs_add_line(char **lines, const char *line)
{
    const size_t used = *lines != NULL ? strlen(*lines) : 0, size = strlen(line);

    for (const char *at = *lines; at != NULL && *at != '\0'; at = strchr(at, '\n') + 1) {
        if (strncmp(at, line, size) == 0 && at[size] == '\n')
            return;
    }
    char *const longer = realloc(*lines, used + size + 2);
    octo_assert(longer != NULL);
    (void)snprintf(longer + used, size + 2, "%s\n", line);
    *lines = longer;
}

void programs_output_add(const char *path)
{
    struct programs_inspection *const inspection = &programs_inspection;

    if (registered == NULL || path == NULL || strcmp(path, "-") == 0)
        return;
    octo_assert(inspection->output_count <
                sizeof inspection->outputs / sizeof *inspection->outputs);
    inspection->outputs[inspection->output_count++] = path;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static const char *const text_keys[PROGRAMS_TEXT_COUNT] = {
#define TEXT_KEY(name, key) key,
    PROGRAMS_TEXTS(TEXT_KEY)
#undef TEXT_KEY
};

static const struct {
    const char *key;
    enum programs_value value;
    enum value_unit unit;
    uint64_t least, most;
} number_keys[] = {
    {"clients", PROGRAMS_CLIENTS, UNIT_COUNT, 1, PROGRAMS_CLIENTS_MAX},
    {"time", PROGRAMS_TIME, UNIT_NS, 100 * OCTO_MS, 3600 * OCTO_SECOND},
    {"recovery", PROGRAMS_RECOVERY, UNIT_NS, 100 * OCTO_MS, 3600 * OCTO_SECOND},
    {"availability", PROGRAMS_AVAILABILITY, UNIT_NS, CLAIM_LEAST_NS, CLAIM_MOST_NS},
    {"timeout", PROGRAMS_TIMEOUT, UNIT_NS, 10 * OCTO_MS, 600 * OCTO_SECOND},
    {"settle", PROGRAMS_SETTLE, UNIT_NS, 0, 600 * OCTO_SECOND},
};
#define NUMBER_KEYS (sizeof number_keys / sizeof number_keys[0])

const char *programs_key(size_t number)
{
    if (number < PROGRAMS_TEXT_COUNT)
        return text_keys[number];
    number -= PROGRAMS_TEXT_COUNT;
    if (number < NUMBER_KEYS)
        return number_keys[number].key;
    number -= NUMBER_KEYS;
    return number < sizeof count_keys / sizeof count_keys[0] ? count_keys[number] : NULL;
}

bool programs_begin(const struct entries *entries, struct scenario_origin *origin,
                    struct scenario_entry *entry, struct octo_scenario *scenario)
{
    uint64_t *const values = scenario->options.tuning.engine_values;

    if (registered == NULL)
        return entries_refuse(entries, 0,
                              "'host: programs' needs octo-sim, octo-min or octo-farm, not a "
                              "simulator with code of your own");
    struct programs *const programs = calloc(1, sizeof *programs);
    if (programs == NULL || (origin->use != USE_SKIMMED && !assertions_prepare()) ||
        (programs->cache = calloc(1, sizeof *programs->cache)) == NULL) {
        free(programs);
        return entries_refuse(entries, 0, "no memory for a scenario");
    }
    octo_assert(entry != NULL); /* No built-in scenario has programs. */
    entry->programs = programs;
    programs->use = origin->use;
    if (origin->environment != NULL)
        programs->environment = *origin->environment;
    programs->environment.given = programs->environment.count;
    programs->bundle = origin->bundle;
    programs->bundle_path = origin->bundle_path;
    programs->packed = origin->packed;
    programs->owns_bundle = origin->bundle != NULL && !origin->taken;
    origin->taken = true;
    if (programs->bundle == NULL)
        programs->folder = file_folder(entries->file);
    scenario->options.host = OCTO_SIM_HOST_PROGRAMS;
    scenario->options.node_count = 3;
    programs->cluster.counts = (struct programs_counts){0, PROGRAMS_UNSTATED, PROGRAMS_UNSTATED};
    values[PROGRAMS_SETTLE] = SETTLE_DEFAULT;
    values[PROGRAMS_CLIENTS] = CLIENTS_DEFAULT;
    values[PROGRAMS_TIME] = TIME_DEFAULT;
    values[PROGRAMS_RECOVERY] = RECOVERY_DEFAULT;
    values[PROGRAMS_TIMEOUT] = TIMEOUT_DEFAULT;
    return true;
}

/* Reads a list of fault kinds, separated by commas or spaces. */
static bool survives_read(const struct apply *apply, const char *text, struct programs *programs)
{
    for (size_t size; *(text += strspn(text, ", \t\n")) != '\0'; text += size) {
        size = strcspn(text, ", \t\n");
        enum octo_fault fault = 0;
        while (fault < OCTO_FAULT_COUNT && (strncmp(octo_fault_text(fault), text, size) != 0 ||
                                            octo_fault_text(fault)[size] != '\0'))
            fault++;
        struct programs_request *const request = request_of(programs, text, size);
        if (!kind_is_on_request(fault) && request == NULL)
            return value_refuse(apply,
                                "disk errors such as disk-write-error, disk-full or disk-rot, "
                                "permanent faults such as node-deaf, or look-up-failed, "
                                "client-pause, upgrade, connection-lost or address-change");
        *(kind_is_on_request(fault) ? &programs->survives[fault] : &request->survived) = true;
    }
    return true;
}

static bool signals_read(const struct apply *apply, const char *text, struct programs *programs)
{
    for (size_t size; *(text += strspn(text, ", \t\n")) != '\0'; text += size) {
        size = strcspn(text, ", \t\n");
        if (size == strlen("SIGSEGV") && strncmp(text, "SIGSEGV", size) == 0)
            programs->excuses_sigsegv = true;
        else if (size == strlen("SIGFPE") && strncmp(text, "SIGFPE", size) == 0)
            programs->excuses_sigfpe = true;
        else
            return value_refuse(apply, "SIGSEGV, SIGFPE or both");
    }
    return true;
}

bool programs_read(const struct apply *apply, size_t number)
{
    struct programs *const programs = programs_draft(&apply->scenario->options);

    if (programs == NULL)
        return entries_refuse(apply->entries, apply->entry->line,
                              "the section 'programs' needs 'host: programs'");
    if (number >= PROGRAMS_TEXT_COUNT + NUMBER_KEYS)
        return counts_read(apply, number - PROGRAMS_TEXT_COUNT - NUMBER_KEYS,
                           &programs->cluster.counts);
    if (number >= PROGRAMS_TEXT_COUNT) {
        number -= PROGRAMS_TEXT_COUNT;
        programs->time_is_stated |= number_keys[number].value == PROGRAMS_TIME;
        programs->clients_are_stated |= number_keys[number].value == PROGRAMS_CLIENTS;
        programs->recovery_is_stated |= number_keys[number].value == PROGRAMS_RECOVERY;
        return value_number(
            apply, number_keys[number].unit, number_keys[number].least, number_keys[number].most,
            &apply->scenario->options.tuning.engine_values[number_keys[number].value]);
    }
    return programs_text_read(apply, (enum programs_text)number, &programs->texts[number]);
}

/* The folder of a plan's scenario is known only after its last header. */
static bool root_check(const struct apply *apply)
{
    const struct programs *const programs = programs_of(&apply->scenario->options);
    char error[OCTO_SCENARIO_ERROR_BYTES];

    return programs->use != USE_ALONE ||
           programs_root_exists(programs, entry_text(apply->entry), error) ||
           entries_refuse(apply->entries, apply->entry->line, "%s", error);
}

static bool is_restart_policy(const char *text)
{
    int size = 0;

    (void)sscanf(text, "on-failure:%*9[0123456789]%n", &size);
    return (size > 0 && text[size] == '\0') || strcmp(text, "on-failure") == 0 ||
           strcmp(text, "always") == 0 || strcmp(text, "no") == 0;
}

bool programs_text_read(const struct apply *apply, enum programs_text number, char **to)
{
    struct programs *const programs = programs_draft(&apply->scenario->options);
    const bool prepares = number == PROGRAMS_SETUP_ONCE && registered->prepare != NULL &&
                          programs->use != USE_SKIMMED &&
                          !programs_any(programs, PROGRAMS_SETUP_ONCE);
    const char *text = entry_text(apply->entry);

    if (!workload_key_read(apply, number, &text) || !damage_key_read(apply, number) ||
        !demand_key_read(apply, number) || !test_key_read(apply, number))
        return false;
    if (number == PROGRAMS_AIM && !value_switch(apply, &programs->aims))
        return false;
    if (number == PROGRAMS_HEALTH_RECOVERY && !value_switch(apply, &programs->health_recovers))
        return false;
    if (number == PROGRAMS_RESTART && !is_restart_policy(text))
        return value_refuse(apply, "always, on-failure or no, or a limit such as on-failure:3");
    if (number == PROGRAMS_SURVIVES && !survives_read(apply, text, programs))
        return false;
    if (number == PROGRAMS_PREEMPTION && !value_switch(apply, &programs->preempts))
        return false;
    if (number == PROGRAMS_EXCUSED_SIGNALS && !signals_read(apply, text, programs))
        return false;
    if (text[strspn(text, " \t\n")] == '\0')
        return value_refuse(apply, number < PROGRAMS_LEADER ? "a shell command" : "a text");
    if (number == PROGRAMS_ROOT && !root_check(apply))
        return false;
    if (number == PROGRAMS_IMAGES)
        programs->images_paths = value_list(apply->entry, "\n");
    free(*to); /* That was the default of an edition. */
    *to = strdup(text);
    return (*to != NULL && (!prepares || registered->prepare(programs->cache))) ||
           entries_refuse(apply->entries, 0, "no memory for a scenario");
}

/* ---- What fits ------------------------------------------------------------------------------- */

/* Returns a setting that means nothing to programs, or NULL. */
static const char *foreign_setting(const struct octo_sim_options *options)
{
    static const char *const keys[OCTO_TUNE_COUNT] = {
#define TUNE_KEY(name, section, key, unit, least, most) [OCTO_TUNE_##name] = (key),
        OCTO_TUNES(TUNE_KEY)
#undef TUNE_KEY
    };
#define TUNE(name) | 1ull << OCTO_TUNE_##name
    static const uint64_t known = 0 TUNE(WINDOW) TUNE(FAULTS_FROM) TUNE(FAULTS_TO) TUNE(CRASH_RATE)
        TUNE(CRASH_COUNT) TUNE(PARTITION_RATE) TUNE(DOWN) TUNE(CUT) TUNE(PAUSE) TUNE(LATENCY)
            TUNE(JITTER) TUNE(DELAY) TUNE(BANDWIDTH) TUNE(DISK_LATENCY) TUNE(DISK_JITTER)
                TUNE(CLOCK_OFFSET) TUNE(ANSWERED_WITHIN) TUNE(DAMAGE) TUNE(DAMAGE_RATE);
#undef TUNE
    const struct octo_sim_tuning *const tuning = &options->tuning;

    if ((tuning->set & ~known) != 0)
        return keys[__builtin_ctzll(tuning->set & ~known)];
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (!programs_survive(options, fault) && kind_is_asked(tuning, fault))
            return octo_fault_text(fault);
    }
    for (uint32_t i = 0; i < tuning->step_count; i++) {
        const uint8_t action = tuning->steps[i].action;
        if (action == OCTO_SIM_HANG)
            return "a step that hangs a disk";
    }
    if (options->operations != octo_sim_options_default().operations ||
        options->tuning.operation_counts[0] != 0)
        return "operations";
    return options->crash_cycles > 0                            ? "crash-cycles"
           : options->unbounded                                 ? "unbounded"
           : options->transport || options->quic                ? "transport"
           : tuning->pre_vote != 0 || tuning->check_quorum != 0 ? "consensus"
           : tuning->engine_set != 0                            ? "workload"
                                                                : NULL;
}

static bool names_leader(const struct programs *programs, const struct octo_sim_tuning *tuning)
{
    for (uint32_t i = 0; i < tuning->step_count; i++) {
        const struct trigger *const trigger = &programs->cluster.steps[i].trigger;
        if (trigger->kind == EVENT_LEADER ||
            ((tuning->steps[i].whom | tuning->steps[i].from | trigger->rank) &
             (OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER)) != 0)
            return true;
    }
    return tuning_targets(tuning, OCTO_SIM_TARGET_LEADER) ||
           tuning_targets(tuning, OCTO_SIM_TARGET_FOLLOWER);
}

/* Says whether a node that serves is spared, or may be out of service. */
static bool members_vary(const struct octo_sim_options *options)
{
    const struct programs_cluster *const cluster = &programs_of(options)->cluster;
    uint32_t nodes = programs_spared(options) | programs_spares(options);

    for (uint32_t i = 0; i < cluster->action_count; i++)
        nodes |= cluster->actions[i].effect == ACTION_STOPS_AFTER ? cluster->actions[i].targets : 0;
    return (nodes & programs_serving(options)) != 0;
}

static const char *claim_flaw(const struct octo_sim_options *options)
{
    bool asks_permanent = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        asks_permanent |= fault_is_permanent(fault) && programs_survive(options, fault);
    if (options->tuning.engine_values[PROGRAMS_AVAILABILITY] == 0)
        return asks_permanent ? "a permanent fault needs 'availability' in the section 'programs': "
                                "the time within which a client must get an answer"
                              : NULL;
    if (!programs_have_clients(programs_of(options)))
        return "'availability' needs a 'client' or a 'workload'";
    if (asks_permanent && members_vary(options))
        return "a permanent fault needs nodes that serve from start to end, and are not spared";
    return claim_lacks_nodes(options) || host_count(programs_serving(options)) < CLAIM_NODES_MIN
               ? "'availability' needs at least three nodes, so that a "
                 "majority remains when one fails"
               : NULL;
}

static bool has_services(const struct programs *programs)
{
    bool has = false;

    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        has |= programs->cluster.roles[i].service.stated;
    return has;
}

/* Returns what is wrong with a scenario as a whole, or NULL. */
static const char *flaw(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    const struct octo_sim_tuning *const tuning = &options->tuning;
    const octo_time_ns time = tuning->engine_values[PROGRAMS_TIME];

    if (programs == NULL)
        return "the engine 'programs' needs a scenario with 'host: programs' (docs/scenarios.md)";
    if (programs_have_test(programs))
        return test_flaw(options);
    if (programs->cluster.role_count == 0 && programs->texts[PROGRAMS_NODE] == NULL)
        return "the section 'programs' needs the command 'node'";
    if (programs->cluster.role_count > 0 &&
        programs->cluster.roles[programs->cluster.role_count - 1].nodes >> options->node_count != 1)
        return "with 'roles', the number of nodes is the sum of their counts";
    if (programs->cluster.counts.spares >= options->node_count ||
        (tuning->node_counts & ((2u << programs->cluster.counts.spares) - 1)) != 0)
        return "there have to be more nodes than 'spares'";
    if (programs->workload == GENERATED_STORE &&
        (options->node_count != 1 || tuning->node_counts != 0))
        return "the workload 'store' has one node";
    if (!programs_check_data(programs) && !(programs->health_recovers && has_services(programs)))
        return "the section 'programs' needs a 'client' or a 'check' or 'check-node', or nothing "
               "would be tested; with 'workload' and 'invoke', Octo makes the operations";
    if (programs->texts[PROGRAMS_LEADER] == NULL && names_leader(programs, tuning))
        return "faults can aim at the leader or a follower only if the section 'programs' has "
               "'leader'";
    if (tuning_has(tuning, OCTO_TUNE_FAULTS_FROM) && tuning->values[OCTO_TUNE_FAULTS_FROM] >= time)
        return "'from' has to come before the programs' 'time'";
    for (uint32_t i = 0; i < tuning->step_count; i++) {
        if (octo_max_u64(tuning->steps[i].at, tuning->steps[i].until) > time)
            return "every step has to end within the programs' 'time'";
    }
    return claim_flaw(options);
}

bool programs_fit(const struct octo_sim_options *options, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const char *why = flaw(options);

    if (why != NULL)
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "%s", why);
    else if ((why = foreign_setting(options)) != NULL)
        (void)snprintf(
            error, OCTO_SCENARIO_ERROR_BYTES,
            "programs do not support '%s'; docs/scenarios.md lists their faults and settings", why);
    else if ((why = registered->unsupported()) != NULL)
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "programs cannot be simulated here: %s",
                       why);
    /* The images of a plan are read after its last header. */
    return why == NULL &&
           (programs_of(options)->use != USE_ALONE || registered->containers_check == NULL ||
            registered->containers_check(programs_of(options), error));
}

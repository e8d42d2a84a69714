/* This reads the section `programs`, and refuses what programs cannot do. */
#include "sim/scenario/programs.h"

#include "sim/scenario/accepted.h"
#include "sim/scenario/keys.h"

#include <stdlib.h>
#include <unistd.h>

static const char *outputs[16 + 1];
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

bool has_several_lines(const char *command)
{
    static constexpr char blanks[] = " \t\r\n";
    const char *const rest = strchr(command + strspn(command, blanks), '\n');

    return rest != nullptr && rest[strspn(rest, blanks)] != '\0';
}

bool programs_errexit(const struct programs *programs, const char *command)
{
    return programs->errexit && command != nullptr && has_several_lines(command);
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
    char *const longer = realloc(*lines, used + size + 2);

    octo_assert(longer != NULL);
    (void)snprintf(longer + used, size + 2, "%s\n", line);
    if (used > 0 && (memcmp(longer, longer + used, size + 1) == 0 ||
                     memmem(longer, used, longer + used - 1, size + 2) != NULL))
        longer[used] = '\0';
    *lines = longer;
}

void programs_output_add(const char *path)
{
    size_t count = 0;

    if (registered == NULL || path == NULL || path[0] == '\0' || strcmp(path, "-") == 0)
        return;
    while (outputs[count] != NULL)
        count++;
    octo_assert(count + 1 < sizeof outputs / sizeof *outputs);
    outputs[count] = path;
    outputs[count + 1] = NULL;
}

const char **programs_outputs(void)
{
    return outputs;
}

/* ---- Reading --------------------------------------------------------------------------------- */

const char *programs_text_key(enum programs_text text)
{
    static const char *const names[] = {
#define KEY(...)
#define SWITCH(...)
#define TEXT(id, name, ...) name,
#include "sim/scenario/keys.def"
    };

    return names[text];
}

bool programs_begin(const struct entries *entries, struct scenario_origin *origin,
                    struct scenario_entry *entry, struct octo_scenario *scenario)
{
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
    programs->time_is_stated = entry_line(entries, "time") != 0;
    programs->clients_are_stated = entry_line(entries, "clients") != 0;
    programs->last_restart_is_stated = entry_line(entries, "last-restart") != 0;
    programs->recovery_is_stated = entry_line(entries, "recovery") != 0;
    return true;
}

/* Reads a list of fault kinds, separated by commas or spaces. It adds to the default. */
bool survives_key_read(const struct apply *apply)
{
    const char *text = entry_text(apply->entry);

    for (size_t size = 0; value_part_next(&text, &size);) {
        enum octo_fault fault = 0;
        while (fault < OCTO_FAULT_COUNT && (strncmp(octo_fault_text(fault), text, size) != 0 ||
                                            octo_fault_text(fault)[size] != '\0'))
            fault++;
        struct programs_request *const request = request_of(apply->programs, text, size);
        if (!kind_is_on_request(fault) && request == NULL)
            return value_refuse(apply,
                                "disk errors such as disk-write-error, disk-full or disk-rot, "
                                "permanent faults such as node-deaf, or look-up-failed, "
                                "client-pause, upgrade, connection-lost, address-change or "
                                "clock-step");
        *(kind_is_on_request(fault) ? &apply->programs->survives[fault] : &request->survived) =
            true;
        if (!kind_is_on_request(fault))
            request->is_claimed = apply->entry->line != 0;
    }
    return true;
}

bool signals_key_read(const struct apply *apply)
{
    const char *text = entry_text(apply->entry);

    for (size_t size = 0; value_part_next(&text, &size);) {
        if (size == strlen("SIGSEGV") && strncmp(text, "SIGSEGV", size) == 0)
            apply->programs->excuses_sigsegv = true;
        else if (size == strlen("SIGFPE") && strncmp(text, "SIGFPE", size) == 0)
            apply->programs->excuses_sigfpe = true;
        else
            return value_refuse(apply, "SIGSEGV, SIGFPE or both");
    }
    return true;
}

/* The folder of a plan's scenario is known only after its last header. */
bool root_key_read(const struct apply *apply)
{
    char error[OCTO_SCENARIO_ERROR_BYTES];

    return apply->programs->use != USE_ALONE || entry_is_blank(apply->entry) ||
           programs_root_exists(apply->programs, entry_text(apply->entry), error) ||
           ENTRY_REFUSE(apply, "%s", error);
}

bool restart_key_read(const struct apply *apply)
{
    const char *const text = entry_text(apply->entry);
    int size = 0;

    (void)sscanf(text, "on-failure:%*9[0123456789]%n", &size);
    return (size > 0 && text[size] == '\0') || strcmp(text, "on-failure") == 0 ||
           strcmp(text, "always") == 0 || strcmp(text, "no") == 0 ||
           value_refuse(apply, "always, on-failure or no, or a limit such as on-failure:3");
}

bool setup_once_key_read(const struct apply *apply)
{
    return registered->prepare == NULL || apply->programs->use == USE_SKIMMED ||
           programs_any(apply->programs, PROGRAMS_SETUP_ONCE) || entry_is_blank(apply->entry) ||
           registered->prepare(apply->programs->cache) ||
           entries_refuse(apply->entries, 0, "no memory for a scenario");
}

/* ---- What fits ------------------------------------------------------------------------------- */

/* Returns a setting that means nothing to programs, or NULL. */
static const char *foreign_setting(const struct octo_sim_options *options)
{
#define TUNE(name) | 1ull << OCTO_TUNE_##name
    static const uint64_t known = 0 TUNE(WINDOW) TUNE(FAULTS_FROM) TUNE(FAULTS_TO) TUNE(CRASH_RATE)
        TUNE(CRASH_COUNT) TUNE(PARTITION_RATE) TUNE(DOWN) TUNE(CUT) TUNE(PAUSE) TUNE(LATENCY)
            TUNE(JITTER) TUNE(DELAY) TUNE(BANDWIDTH) TUNE(DISK_LATENCY) TUNE(DISK_JITTER)
                TUNE(CLOCK_OFFSET) TUNE(ANSWERED_WITHIN) TUNE(DAMAGE) TUNE(DAMAGE_RATE);
#undef TUNE
    const struct octo_sim_tuning *const tuning = &options->tuning;

    if ((tuning->set & ~known) != 0)
        return tune_key_name((enum octo_tune)__builtin_ctzll(tuning->set & ~known));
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
    if (!options_kind(options)->has_clients)
        return "'availability' needs a 'client' or a 'workload'";
    if (asks_permanent && members_vary(options))
        return "a permanent fault needs nodes that serve from start to end, and are not spared";
    return claim_lacks_nodes(options) || host_count(programs_serving(options)) < CLAIM_NODES_MIN
               ? "'availability' needs at least three nodes, so that a "
                 "majority remains when one fails"
               : NULL;
}

/* Earlier releases have lowered the number, and their plans must open. */
static const char *min_serving_flaw(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);
    const uint32_t counts = options->tuning.node_counts;
    struct octo_sim_options fewest = *options;

    if (programs->min_serving == 0 || programs->use != USE_ALONE)
        return nullptr;
    if ((options->tuning.unjudged >> OCTO_PROPERTY_LIVENESS & 1) != 0)
        return "'min-serving' is checked by the oracle 'liveness', which is off";
    if (counts != 0)
        fewest.node_count = (uint32_t)__builtin_ctz(counts);
    return programs->min_serving > host_count(programs_serving(&fewest) & ~programs_spares(&fewest))
               ? "'min-serving' exceeds the number of nodes that serve, without the spares"
               : nullptr;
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
    if (test_kind_of(programs)->has_stalls)
        return test_flaw(options);
    if (programs->cluster.role_count == 0 && programs->texts[PROGRAMS_NODE] == NULL)
        return "the section 'programs' needs the command 'node'";
    if (programs->cluster.role_count > 0 &&
        programs->cluster.roles[programs->cluster.role_count - 1].nodes >> options->node_count != 1)
        return "with 'roles', the number of nodes is the sum of their counts";
    if (programs->cluster.counts.spares >= options->node_count ||
        (tuning->node_counts & ((2u << programs->cluster.counts.spares) - 1)) != 0)
        return "there have to be more nodes than 'spares'";
    if (test_kind_of(programs)->has_one_node &&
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
    const char *const why = min_serving_flaw(options);
    return why != NULL ? why : claim_flaw(options);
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

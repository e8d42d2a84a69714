#include "sim/octo/server/state.h"

#define EDITED_PPM         750000u
#define REQUEST_BYTES_LOW  1024u
#define SESSIONS_AMPLE     128u /* Three quarters of this many still serve all clients. */
#define MEMORY_BYTES_AMPLE (64u << 10)

enum choice {
    CHOICE_ELECTION,
    CHOICE_LEASE,
    CHOICE_REQUEST_TIMEOUT,
    CHOICE_SESSION_TIMEOUT,
    CHOICE_STOP_TIMEOUT,
    CHOICE_FOLLOWER_READS,
    CHOICE_PRIORITY,
    CHOICE_NEVER_LEADS,
    CHOICE_DIGESTS,
    CHOICE_REQUEST,
    CHOICE_REPLY,
    CHOICE_SESSIONS,
    CHOICE_MEMORY,
    CHOICE_MISTAKE,
    CHOICE_DEFERS,
};

/* Returns a number below `count`. It is 0, the world's value, if the settings are not edited. */
static uint32_t choose(uint64_t bits, enum choice choice, uint32_t count)
{
    return bits == 0 ? 0 : (uint32_t)octo_range(octo_mix(bits + octo_mix(choice + 1u)), count);
}

static void times_choose(struct machine *machine, uint64_t bits)
{
    static const uint32_t drift_factors[] = {1, 1, 2, 0};
    const struct octo_shim_options *const usual = &servers_of(machine->world)->options;
    struct octo_shim_options *const options = &machine->settings.options;
    struct octo_config *const kernel = &machine->sizes.kernel;
    const uint32_t quarters = 4 - choose(bits, CHOICE_ELECTION, 3);
    const uint32_t session_factor = 1 + choose(bits, CHOICE_SESSION_TIMEOUT, 2);

    options->election_timeout_ms = usual->election_timeout_ms * quarters / 4;
    kernel->election_timeout_ns = options->election_timeout_ms * OCTO_MS;
    kernel->heartbeat_ns = kernel->heartbeat_ns * quarters / 4;
    options->lease_drift_ppm = (uint32_t)octo_min_u64(
        (uint64_t)usual->lease_drift_ppm * drift_factors[choose(bits, CHOICE_LEASE, 4)],
        OCTO_LEASE_DRIFT_MAX);
    options->request_timeout_ms = choose(bits, CHOICE_REQUEST_TIMEOUT, 2) == 1
                                      ? VARIED_SHORTER(usual->request_timeout_ms)
                                      : usual->request_timeout_ms;
    options->session_timeout_ms = usual->session_timeout_ms * session_factor;
    kernel->session_idle_ns *= session_factor;
    options->stop_timeout_ms = usual->stop_timeout_ms * (1 + choose(bits, CHOICE_STOP_TIMEOUT, 2));
}

/* At most one machine is set never to lead, and only if two other founders may. */
static void roles_choose(struct machine *machine, uint64_t bits)
{
    const struct octo_world *const world = machine->world;
    const struct octo_shim_options *const usual = &servers_of(world)->options;
    struct octo_shim_options *const options = &machine->settings.options;
    const uint32_t may_lead = machines_may_lead(world) | 1u << machine->id;

    options->follower_reads =
        usual->follower_reads != (choose(bits, CHOICE_FOLLOWER_READS, 3) == 1);
    const uint32_t priority = choose(bits, CHOICE_PRIORITY, 8) == 1;
    if (priority < options->priority)
        machine->demoted_at = world->now;
    options->priority = priority;
    options->never_leads = choose(bits, CHOICE_NEVER_LEADS, 8) == 1 &&
                           cluster_founders(world) >= 3 &&
                           (uint32_t)__builtin_popcount(may_lead) == world->options.node_count;
    if (!replicas_of(world)->rollout.on) /* Otherwise operator/rollout.c sets it. */
        options->defer_upgrade = usual->defer_upgrade || choose(bits, CHOICE_DEFERS, 16) == 1;
    options->digest_check = usual->digest_check;
    if (usual->digest_check != OCTO_DIGEST_OFF && choose(bits, CHOICE_DIGESTS, 8) == 1)
        options->digest_check = OCTO_DIGEST_ALARM;
}

static void limits_choose(struct machine *machine, uint64_t bits, bool lowest)
{
    const struct server_engine *const servers = servers_of(machine->world);
    const struct octo_shim_options *const usual = &servers->options;
    const uint32_t extra = servers->sizes.kernel.command_bytes_max - usual->request_bytes_max;
    struct octo_shim_options *const options = &machine->settings.options;
    struct octo_config *const kernel = &machine->sizes.kernel;
    const uint32_t lower = lowest ? 1 : choose(bits, CHOICE_REQUEST, 3);

    options->request_bytes_max = lower != 0 ? lower * REQUEST_BYTES_LOW : usual->request_bytes_max;
    options->reply_bytes_max =
        !lowest && choose(bits, CHOICE_REPLY, 4) == 1 ? usual->request_bytes_max : 0;
    machine->sizes.client_command_bytes = options->request_bytes_max + extra;
    kernel->command_bytes_max = kernel->result_bytes_max =
        (uint32_t)octo_max_u64(options->request_bytes_max, options->reply_bytes_max) + extra;
    options->sessions_max = usual->sessions_max;
    if (usual->sessions_max >= SESSIONS_AMPLE && choose(bits, CHOICE_SESSIONS, 4) == 1)
        options->sessions_max = usual->sessions_max / 4 * 3;
    kernel->sessions_max = options->sessions_max;
    options->memory_bytes = usual->memory_bytes;
    if (usual->memory_bytes >= MEMORY_BYTES_AMPLE && choose(bits, CHOICE_MEMORY, 4) == 1)
        options->memory_bytes = usual->memory_bytes / 4 * 3;
    kernel->machine_memory_bytes = (uint32_t)options->memory_bytes;
    machine->capacity = 4 * (options->reply_bytes_max != 0 ? 0 : lower) +
                        (options->sessions_max != usual->sessions_max ? 2u : 0u) +
                        (options->memory_bytes != usual->memory_bytes ? 1u : 0u);
}

/* Returns true if the settings are below the committed limit that `halt` stands for. */
static bool falls_short(const struct machine *machine, enum octo_err halt)
{
    const struct octo_limits *const limits =
        octo_oracles_limits_committed(replicas_of(machine->world)->oracles);
    const struct octo_config *const own = &machine->sizes.kernel;

    return (halt == OCTO_ERR_ROOM_SESSIONS && own->sessions_max < limits->sessions_max) ||
           (halt == OCTO_ERR_ROOM_RESULTS && own->result_bytes_max < limits->result_bytes_max) ||
           (halt == OCTO_ERR_ROOM_MEMORY &&
            own->machine_memory_bytes < limits->machine_memory_bytes);
}

/* Before a node's first snapshot, nothing but a long command in its log tells it that a limit is
 * too low. Few restarts fall in that time, so the operator aims at it. */
static bool only_log_shows_limit(const struct machine *machine)
{
    return machine->host->formatted &&
           replicas_of(machine->world)->longest_command > 2 * REQUEST_BYTES_LOW &&
           octo_simdisk_files(machine->host->disk, OCTO_FILE_SNAPSHOT, NULL, 0) <=
               1; /* the spare */
}

/* The limits of a user's state machine stay as kernel/machine.h promises them. The operator rarely
 * makes the mistake of going below the cluster's. */
static void limits_edit(struct machine *machine, uint64_t bits)
{
    if (machine->world->machine != &octo_machine_kv)
        return;
    const bool aimed = bits != 0 && only_log_shows_limit(machine);
    limits_choose(machine, bits, aimed);
    if (!aimed && choose(bits, CHOICE_MISTAKE, 3) != 1 &&
        (falls_short(machine, OCTO_ERR_ROOM_SESSIONS) ||
         falls_short(machine, OCTO_ERR_ROOM_RESULTS) || falls_short(machine, OCTO_ERR_ROOM_MEMORY)))
        limits_choose(machine, 0, false);
}

void varied_settings_draw(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct octo_shim_options *const options = &machine->settings.options;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_SETTINGS,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    uint64_t bits;

    machine->sizes = servers_of(world)->sizes;
    if (!feature_on(world, FEATURE_VARIED_SETTINGS))
        return;
    if (machine->takes_back || machine->rollback.active || world_faults_off(world) ||
        !world_chance(world, &key, EDITED_PPM, false, &bits))
        bits = 0;
    machine->takes_back = false;
    machine->edited_at = world->now;
    times_choose(machine, bits);
    roles_choose(machine, bits);
    limits_edit(machine, bits);
    octo_oracles_election_timeout(replicas_of(world)->oracles, machine->id,
                                  machine->sizes.kernel.election_timeout_ns);
    text_request(
        world, machine->id, "operator",
        "sets election-timeout=%ums lease-drift=%u request-bytes-max=%u reply-bytes-max=%u "
        "sessions-max=%u memory-bytes=%u request-timeout=%ums priority=%u%s%s",
        options->election_timeout_ms, options->lease_drift_ppm, options->request_bytes_max,
        options->reply_bytes_max, options->sessions_max, (uint32_t)options->memory_bytes,
        options->request_timeout_ms, options->priority, options->never_leads ? " never-leads" : "",
        options->follower_reads ? " follower-reads" : "");
}

bool varied_settings_explain_exit(struct machine *machine)
{
    machine->takes_back = falls_short(machine, machine->process.exit.exit.reason);
    return machine->takes_back;
}

bool varied_settings_too_low(const struct octo_world *world, octo_node_id id)
{
    return feature_on(world, FEATURE_VARIED_SETTINGS) &&
           falls_short(machine_of(world, id), OCTO_ERR_ROOM_RESULTS);
}

static void entries_judge(struct machine *machine, const struct octo_node *node, octo_index first,
                          bool appended)
{
    const struct octo_oracles *const oracles = replicas_of(machine->world)->oracles;
    const uint32_t limit = appended ? octo_oracles_limits_committed(oracles)->result_bytes_max
                                    : machine->sizes.kernel.result_bytes_max;
    struct octo_entry entry;

    for (octo_index index = first; octo_node_entry(node, index, &entry); index++) {
        if (entry.kind == OCTO_ENTRY_CALL && entry.size > limit)
            BREACH(machine, BOUNDED,
                   SAY_NODE " %s: entry " SAY_ENTRY " has %u bytes, and the limit is %u",
                   machine->id,
                   appended ? "appends a command that not all members can store"
                            : "starts with a command that it cannot replicate",
                   index, entry.size, limit);
    }
}

void varied_settings_stepped(struct machine *machine, const struct octo_node *node,
                             const struct octo_effects *effects)
{
    if (!feature_on(machine->world, FEATURE_VARIED_SETTINGS) || machine->rollback.active)
        return;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *const effect = &effects->items[i];
        if (effect->kind != OCTO_EFFECT_TRACE)
            continue;
        if (effect->trace.kind == OCTO_TRACE_APPEND) {
            entries_judge(machine, node, effect->trace.words[0], true);
        } else if (effect->trace.kind == OCTO_TRACE_READY) {
            struct octo_node_view view;
            octo_node_look(node, &view);
            entries_judge(machine, node, view.base + 1, false);
        }
    }
}

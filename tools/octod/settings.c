#include "tools/octod/settings.h"

#include "common/cluster_id/cluster_id.h"
#include "shim/transport/transport.h"

#include <stdlib.h>
#include <strings.h>

#define ROW(name, letter, value, kind, field, least, most, help)                                  \
    {                                                                                             \
        (name), (letter), (value), (help), (kind), COMMAND_INTO(struct settings, field), (least), \
            (most)                                                                                \
    }

#define MIB (UINT64_C(1) << 20)

const struct command_flag settings_flags[] = {
    COMMAND_HEADING("The node"),
    ROW("config", 'c', "FILE", COMMAND_LINE_ONLY, config, 0, 0,
        "read settings from this file, which may hold any other flag as 'flag: value'"),
    {"cluster-id", 0, "N",
     "the unique ID of the cluster, the same on all its nodes; hexadecimal after 0x",
     COMMAND_CUSTOM, COMMAND_INTO(struct settings, cluster_id), .take = cluster_id_take,
     .wants = CLUSTER_ID_WANTS},
    ROW("node-id", 0, "N", COMMAND_NUMBER, node_id, 1, OCTO_NODE_ID_MAX, "the ID of this node"),
    ROW("directory", 0, "DIR", COMMAND_TEXT, directory, 0, 0,
        "the data directory, which octoctl init creates"),
    ROW("joins", 0, "", COMMAND_SWITCH, joins, 0, 0,
        "for octoctl init: the node will join a running cluster (see octoctl members)"),
    ROW("allow-tmpfs", 0, "", COMMAND_SWITCH, allow_tmpfs, 0, 0,
        "for octoctl init and restore: the directory may be in memory, where a reboot loses it"),

    COMMAND_HEADING("Network"),
    ROW("client-listen", 0, "HOST:PORT", COMMAND_TEXT, client_listen, 0, 0,
        "the address for Redis clients (default 127.0.0.1:7001); remote clients need a password"),
    ROW("sentinel-listen", 0, "HOST:PORT", COMMAND_TEXT, sentinel_listen, 0, 0,
        "the address for clients that require a Redis Sentinel, such as redis-rs (default: none)"),
    ROW("node-listen", 0, "HOST:PORT", COMMAND_TEXT, node_listen, 0, 0,
        "the address for other nodes (default: this node's entry in 'nodes')"),
    ROW("transport", 0, "NAME", COMMAND_TEXT, transport, 0, 0,
        "the protocol between nodes: tcp (default), or quic where both nodes choose it"),
    ROW("metrics-listen", 0, "HOST:PORT", COMMAND_TEXT, metrics_listen, 0, 0,
        "the address for /metrics, /health and /ready; a port alone means loopback (default: "
        "none)"),

    COMMAND_HEADING("Security"),
    ROW("key-file", 0, "FILE", COMMAND_TEXT, key_file, 0, 0,
        "this node's private key (default: 'key' in the data directory)"),
    ROW("keys", 0, "DIR", COMMAND_TEXT, keys, 0, 0,
        "the folder with the nodes' public keys, 1.pub, 2.pub and so on (default: keys)"),
    ROW("password-file", 0, "FILE", COMMAND_TEXT, password_file, 0, 0,
        "clients must authenticate with the first line of this file"),
    ROW("second-password-file", 0, "FILE", COMMAND_TEXT, second_password_file, 0, 0,
        "another password that AUTH accepts, while you rotate the first"),
    ROW("tls-certificate", 0, "FILE", COMMAND_TEXT, tls_certificate, 0, 0,
        "a PEM certificate chain; clients must then use TLS (rediss://)"),
    ROW("tls-key", 0, "FILE", COMMAND_TEXT, tls_key, 0, 0,
        "the PEM private key of that certificate"),
    ROW("trust-local-users", 0, "", COMMAND_SWITCH, trust_local_users, 0, 0,
        "without a password, admit all users of this computer, not only the node's and root"),
    ROW("allow-old-ngtcp2", 0, "", COMMAND_SWITCH, allow_old_ngtcp2, 0, 0,
        "use QUIC although ngtcp2 is older than 1.0 and has known flaws"),

    COMMAND_HEADING("Limits"),
    ROW("memory-bytes", 0, "SIZE", COMMAND_SIZE, memory_bytes, MIB, OCTO_ALLOCATOR_BYTES_MAX,
        "the memory for keys and values (default 256MiB)"),
    ROW("sessions-max", 0, "N", COMMAND_NUMBER, sessions_max, 16, 1000000,
        "the number of writing clients in the whole cluster (default 16384)"),
    ROW("clients-max", 0, "N", COMMAND_NUMBER, clients_max, 1, 1000000,
        "the number of client connections to this node (default 10000)"),
    ROW("request-bytes-max", 0, "SIZE", COMMAND_SIZE, request_bytes_max, 4096, 16 * MIB,
        "the size of a command (default 1MiB)"),
    ROW("reply-bytes-max", 0, "SIZE", COMMAND_SIZE, reply_bytes_max, 4096, 16 * MIB,
        "the size of a reply, such as that of MGET (default: request-bytes-max)"),
    ROW("output-bytes-max", 0, "SIZE", COMMAND_SIZE, output_bytes_max, 65536, UINT32_MAX,
        "the unread replies of one client (default 32MiB)"),

    COMMAND_HEADING("Timeouts"),
    ROW("request-timeout", 0, "TIME", COMMAND_DURATION, request_timeout_ns, 100 * OCTO_MS,
        3600 * OCTO_SECOND, "after this time, reply that the outcome is unknown (default 2500ms)"),
    ROW("session-timeout", 0, "TIME", COMMAND_DURATION, session_timeout_ns, 100 * OCTO_MS,
        24 * 3600 * OCTO_SECOND, "expire a session after this time without a write (default 30s)"),
    ROW("idle-timeout", 0, "TIME", COMMAND_DURATION, idle_timeout_ns, OCTO_SECOND,
        86400 * OCTO_SECOND, "disconnect a client that is idle for this time (default: never)"),
    ROW("election-timeout", 0, "TIME", COMMAND_DURATION, election_timeout_ns, 50 * OCTO_MS,
        60 * OCTO_SECOND,
        "start an election if the leader is silent for this time (default 500ms)"),
    ROW("stop-timeout", 0, "TIME", COMMAND_DURATION, stop_timeout_ns, 100 * OCTO_MS,
        600 * OCTO_SECOND, "the time limit of a graceful shutdown (default 5s)"),

    COMMAND_HEADING("Replication"),
    ROW("priority", 0, "N", COMMAND_NUMBER, priority, 0, 1000,
        "the node with the highest priority is preferred as leader (default 0)"),
    ROW("never-leads", 0, "", COMMAND_SWITCH, never_leads, 0, 0,
        "vote and store data, but lead only if no other node can"),
    ROW("lease-drift", 0, "N", COMMAND_NUMBER, lease_drift_ppm, 0, OCTO_LEASE_DRIFT_MAX,
        "serve reads under a leader lease, assuming that clocks drift by at most N parts per "
        "million (default 0: no leases)"),
    ROW("follower-reads", 0, "", COMMAND_SWITCH, follower_reads, 0, 0,
        "serve reads on this node, even if it is a follower"),
    ROW("defer-upgrade", 0, "", COMMAND_SWITCH, defer_upgrade, 0, 0,
        "keep the data's version until octoctl upgrade, so that nodes can be rolled back"),
    ROW("digest-check", 0, "MODE", COMMAND_TEXT, digest_check, 0, 0,
        "what to do if this node's state differs from the majority's: stop (default), alarm or "
        "off"),

    COMMAND_HEADING("Logging"),
    ROW("log-level", 0, "LEVEL", COMMAND_TEXT, log_level, 0, 0,
        "error, warning, info (default) or debug"),
    ROW("log-format", 0, "FORMAT", COMMAND_TEXT, log_format, 0, 0,
        "text (default), or json with one object per line"),
};
const uint32_t settings_flag_count = sizeof settings_flags / sizeof settings_flags[0];

/* ---- Paths ----------------------------------------------------------------------------------- */

/* A relative path in the settings file is resolved against the file's folder. One on the command
 * line is relative to the working directory. */
static bool path_settle(const struct command *command, const struct settings *settings,
                        const char *on_line, const char **path, char *space)
{
    const char *slash = settings->config == NULL ? NULL : strrchr(settings->config, '/');

    if (*path == NULL || *path == on_line || (*path)[0] == '/' || slash == NULL)
        return true;
    const int folder = (int)(slash - settings->config + 1);
    const int size =
        snprintf(space, SETTINGS_PATH_BYTES, "%.*s%s", folder, settings->config, *path);
    if (size < 0 || (size_t)size >= SETTINGS_PATH_BYTES) {
        command_complain(command, "the path of %.60s... is too long", *path);
        return false;
    }
    *path = space;
    return true;
}

/* ---- Sections -------------------------------------------------------------------------------- */

static bool refuse(const struct command *command, const struct settings *settings,
                   const struct entry *entry, const char *wants)
{
    char quoted[80];

    command_complain(command, "%s:%u: %s%s'%s' %s", settings->entries.file, entry->line,
                     entry->section, entry->section[0] != '\0' ? ": " : "",
                     command_quote(entry->key, quoted, sizeof quoted), wants);
    return false;
}

/* `nodes` lists the nodes' addresses for peers, and `clients` their addresses for clients. */
static bool section_take(const struct command *command, struct settings *settings,
                         const struct entry *entry)
{
    const bool is_nodes = strcmp(entry->section, "nodes") == 0;
    uint64_t id;

    if (!is_nodes && strcmp(entry->section, "clients") != 0)
        return refuse(command, settings, entry, "is in an unknown section");
    if (!command_number(entry->key, 1, OCTO_NODE_ID_MAX, &id))
        return refuse(command, settings, entry, "is not a node ID from 1 to 999999999");
    struct octo_shim_node *node = &settings->nodes[octo_slot((octo_node_id)id) - 1];
    if (node->id != 0 && node->id != id)
        return refuse(command, settings, entry,
                      "differs from another node by a multiple of 15: leave the earlier one out");
    node->id = (octo_node_id)id;
    *(is_nodes ? &node->address : &node->client_address) = entry->value;
    return true;
}

static bool sections_take(const struct command *command, struct settings *settings)
{
    const struct entries *entries = &settings->entries;

    for (uint32_t i = 0; i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        if (!entry->is_section && entry->section[0] != '\0' &&
            !section_take(command, settings, entry))
            return false;
    }
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        if (settings->nodes[i].address != NULL)
            settings->nodes[settings->options.node_count++] = settings->nodes[i];
    }
    return true;
}

/* ---- Files that the settings name ------------------------------------------------------------ */

static bool keys_read(const struct command *command, struct settings *settings)
{
    if (settings->options.node_count < 2)
        return true;
    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        char error[OCTO_KEY_ERROR_BYTES];
        char path[SETTINGS_PATH_BYTES + 16];
        (void)snprintf(path, sizeof path, "%s/%u.pub", settings->keys, settings->nodes[i].id);
        if (!octo_key_read(OCTO_KEY_PUBLIC, path, settings->nodes[i].public_key, error)) {
            command_complain(command, "%s", error);
            return false;
        }
    }
    return true;
}

/* A password is the first line of its file. */
static bool password_read(const struct command *command, struct settings *settings)
{
    if (settings->password_file != NULL) {
        settings->options.password = settings->password;
        if (!command_password(command, settings->password_file, settings->password,
                              sizeof settings->password))
            return false;
    }
    if (settings->second_password_file == NULL)
        return true;
    settings->options.second_password = settings->second_password;
    return command_password(command, settings->second_password_file, settings->second_password,
                            sizeof settings->second_password);
}

/* ---- All of it ------------------------------------------------------------------------------- */

static bool log_level(const struct command *command, struct settings *settings)
{
    static const char *const words[] = {NULL, "error", "warning", "info", "debug"};
    char quoted[80];

    if (settings->log_level == NULL)
        return true;
    for (uint32_t i = 1; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(settings->log_level, words[i]) == 0) {
            settings->options.log_level = (enum octo_shim_level)i;
            return true;
        }
    }
    command_complain(command, "log-level needs error, warning, info or debug, not '%s'",
                     command_quote(settings->log_level, quoted, sizeof quoted));
    return false;
}

static bool log_format(const struct command *command, struct settings *settings)
{
    const char *format = settings->log_format == NULL ? "text" : settings->log_format;
    char quoted[80];

    settings->options.log_json = strcasecmp(format, "json") == 0;
    if (settings->options.log_json || strcasecmp(format, "text") == 0)
        return true;
    command_complain(command, "log-format needs text or json, not '%s'",
                     command_quote(format, quoted, sizeof quoted));
    return false;
}

static bool transport(const struct command *command, struct settings *settings)
{
    const char *name = settings->transport == NULL ? "tcp" : settings->transport;
    char quoted[80];

    settings->options.transport = strcasecmp(name, "quic") == 0 ? OCTO_SHIM_QUIC : OCTO_SHIM_TCP;
    if (settings->options.transport == OCTO_SHIM_QUIC || strcasecmp(name, "tcp") == 0)
        return true;
    command_complain(command, "transport needs tcp or quic, not '%s'",
                     command_quote(name, quoted, sizeof quoted));
    return false;
}

static bool digest_check(const struct command *command, struct settings *settings)
{
    static const char *const words[] = {
        [OCTO_DIGEST_STOP] = "stop", [OCTO_DIGEST_ALARM] = "alarm", [OCTO_DIGEST_OFF] = "off"};
    char quoted[80];

    if (settings->digest_check == NULL)
        return true;
    for (uint32_t mode = OCTO_DIGEST_STOP; mode <= OCTO_DIGEST_OFF; mode++) {
        settings->options.digest_check = (enum octo_digest_check)mode;
        if (strcasecmp(settings->digest_check, words[mode]) == 0)
            return true;
    }
    command_complain(command, "digest-check needs stop, alarm or off, not '%s'",
                     command_quote(settings->digest_check, quoted, sizeof quoted));
    return false;
}

static void options_fill(struct settings *settings)
{
    struct octo_shim_options *options = &settings->options;

    options->directory = settings->directory;
    options->cluster_id = settings->cluster_id;
    options->node_id = (octo_node_id)settings->node_id;
    options->nodes = settings->nodes;
    options->key_file = settings->key_file;
    options->tls_certificate = settings->tls_certificate;
    options->tls_key = settings->tls_key;
    options->client_listen = settings->client_listen;
    options->node_listen = settings->node_listen;
    options->metrics_listen = settings->metrics_listen;
    options->memory_bytes = settings->memory_bytes;
    options->sessions_max = (uint32_t)settings->sessions_max;
    options->clients_max = (uint32_t)settings->clients_max;
    options->request_bytes_max = (uint32_t)settings->request_bytes_max;
    options->output_bytes_max = settings->output_bytes_max;
    options->reply_bytes_max = (uint32_t)settings->reply_bytes_max;
    options->request_timeout_ms = (uint32_t)(settings->request_timeout_ns / OCTO_MS);
    options->session_timeout_ms = (uint32_t)(settings->session_timeout_ns / OCTO_MS);
    options->idle_timeout_ms = (uint32_t)(settings->idle_timeout_ns / OCTO_MS);
    options->election_timeout_ms = (uint32_t)(settings->election_timeout_ns / OCTO_MS);
    options->stop_timeout_ms = (uint32_t)(settings->stop_timeout_ns / OCTO_MS);
    options->priority = (uint32_t)settings->priority;
    options->never_leads = settings->never_leads;
    options->lease_drift_ppm = (uint32_t)settings->lease_drift_ppm;
    options->follower_reads = settings->follower_reads;
    options->defer_upgrade = settings->defer_upgrade;
    options->joins = settings->joins;
    options->trust_local_users = settings->trust_local_users;
    options->allow_tmpfs = settings->allow_tmpfs;
    options->allow_old_ngtcp2 = settings->allow_old_ngtcp2;
}

/* The paths that were given on the command line; NULL: not given. */
struct line_paths {
    const char *directory, *key_file, *keys, *password_file, *second_password_file;
    const char *tls_certificate, *tls_key;
};

static bool paths_settle(const struct command *command, struct settings *settings,
                         const struct line_paths *line)
{
    if (settings->keys == NULL)
        settings->keys = "keys";
    return path_settle(command, settings, line->directory, &settings->directory,
                       settings->paths[0]) &&
           path_settle(command, settings, line->key_file, &settings->key_file,
                       settings->paths[1]) &&
           path_settle(command, settings, line->keys, &settings->keys, settings->paths[2]) &&
           path_settle(command, settings, line->password_file, &settings->password_file,
                       settings->paths[3]) &&
           path_settle(command, settings, line->second_password_file,
                       &settings->second_password_file, settings->paths[4]) &&
           path_settle(command, settings, line->tls_certificate, &settings->tls_certificate,
                       settings->paths[5]) &&
           path_settle(command, settings, line->tls_key, &settings->tls_key, settings->paths[6]);
}

enum command_verdict settings_read(const struct command *command, int argc, char **argv,
                                   struct settings *settings, struct command_given *given)
{
    char why[OCTO_SHIM_WHY_BYTES];

    memset(settings, 0, sizeof *settings);
    enum command_verdict verdict = command_parse(command, argc, argv, settings, given);
    if (verdict != COMMAND_RUN)
        return verdict;
    if (settings->config == NULL) {
        command_complain(command, "needs --config FILE; see --help");
        return COMMAND_REFUSED;
    }
    const struct line_paths line = {settings->directory,
                                    settings->key_file,
                                    settings->keys,
                                    settings->password_file,
                                    settings->second_password_file,
                                    settings->tls_certificate,
                                    settings->tls_key};
    if (!command_load(command, settings->config, &settings->entries) ||
        !command_settle(command, &settings->entries, settings))
        return COMMAND_REFUSED;
    verdict = command_parse(command, argc, argv, settings, given);
    if (verdict != COMMAND_RUN || !sections_take(command, settings) ||
        !paths_settle(command, settings, &line) || !keys_read(command, settings) ||
        !password_read(command, settings) || !log_level(command, settings) ||
        !log_format(command, settings) || !transport(command, settings) ||
        !digest_check(command, settings))
        return COMMAND_REFUSED;
    options_fill(settings);
    if (octo_shim_check(&settings->options, why, sizeof why) == OCTO_ERR_OK)
        return COMMAND_RUN;
    command_complain(command, "%s: %s", settings->config, why);
    return COMMAND_REFUSED;
}

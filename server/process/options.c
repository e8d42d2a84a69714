/* The defaults of the options, and their validation. */
#include "server/base/address.h"
#include "server/process/options.h"

#include <stdarg.h>
#include <stdio.h>

#define MIB (1024u * 1024u)

#define PASSWORD_BYTES     512u
#define MACHINE_NAME_BYTES 64u

#define SESSION_TIMEOUT_MOST (24u * 3600u * 1000u)

/* The smallest capacities that a node can be given. */
#define MEMORY_LEAST   MIB
#define SESSIONS_LEAST 16u
#define REQUEST_LEAST  4096u

void octo_shim_defaults(struct octo_shim_options *options)
{
    *options = (struct octo_shim_options){
        .client_listen = "127.0.0.1:7001",
        .memory_bytes = 256 * MIB,
        .sessions_max = 16384,
        .clients_max = 10000,
        .request_bytes_max = MIB,
        .output_bytes_max = 32 * MIB,
        .election_timeout_ms = 500,
        .stop_timeout_ms = 5000,
        .log_level = OCTO_SHIM_INFO,
    };
}

struct octo_shim_options octo_shim_filled(const struct octo_shim_options *options)
{
    struct octo_shim_options filled = *options;
    struct octo_shim_options defaults;

    octo_shim_defaults(&defaults);
#define FILL(member)        \
    if (filled.member == 0) \
    filled.member = defaults.member
    FILL(client_listen);
    FILL(memory_bytes);
    FILL(sessions_max);
    FILL(clients_max);
    FILL(request_bytes_max);
    FILL(output_bytes_max);
    FILL(election_timeout_ms);
    FILL(stop_timeout_ms);
    FILL(log_level);
#undef FILL
    /* Client libraries send a command again after 3 to 5 s without a reply, which can apply it
     * twice. The default is shorter, unless a request would then not outlast an election. */
    if (filled.request_timeout_ms == 0)
        filled.request_timeout_ms =
            (uint32_t)octo_min_u64(octo_max_u64(2500, 5ull * filled.election_timeout_ms), 10000);
    if (filled.nodes == NULL) /* octo_shim_check reports that. */
        return filled;
    for (uint32_t i = 0; i < filled.node_count && filled.node_listen == NULL; i++)
        if (filled.nodes[i].id == filled.node_id)
            filled.node_listen = filled.nodes[i].address;
    return filled;
}

const struct octo_machine *octo_shim_machine(const struct octo_shim_options *options)
{
    return options->machine != NULL ? options->machine : &octo_machine_kv;
}

/* ---- Complaints ------------------------------------------------------------------------------ */

struct complaint {
    char *why;
    size_t bytes;
};

__attribute__((format(printf, 2, 3))) static enum octo_err complain(
    const struct complaint *complaint, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(complaint->why, complaint->bytes, format, arguments);
    va_end(arguments);
    return OCTO_ERR_RANGE;
}

struct bound {
    const char *name;
    uint64_t value, least, most;
};

static enum octo_err bounds_check(const struct octo_shim_options *options,
                                  const struct complaint *complaint)
{
    const struct bound bounds[] = {
        {"memory-bytes", options->memory_bytes,
         octo_shim_machine(options) == &octo_machine_kv ? MEMORY_LEAST : OCTO_MACHINE_MEMORY_FIRST,
         OCTO_ALLOCATOR_BYTES_MAX},
        {"sessions-max", options->sessions_max, SESSIONS_LEAST, 1000000},
        {"clients-max", options->clients_max, 1, 1000000},
        {"request-bytes-max", options->request_bytes_max, REQUEST_LEAST, OCTO_REQUEST_BYTES_MOST},
        {"output-bytes-max", options->output_bytes_max, 65536, UINT32_MAX},
        {"request-timeout-ms", options->request_timeout_ms, 100, 3600000},
        {"session-timeout-ms", options->session_timeout_ms, 0, SESSION_TIMEOUT_MOST},
        {"election-timeout-ms", options->election_timeout_ms, 50, 60000},
        {"stop-timeout-ms", options->stop_timeout_ms, 100, 600000},
        {"priority", options->priority, 0, 1000},
        {"lease-drift", options->lease_drift_ppm, 0, OCTO_LEASE_DRIFT_MAX},
        {"transport", options->transport, OCTO_SHIM_TCP, OCTO_SHIM_QUIC},
        {"log-level", options->log_level, OCTO_SHIM_ERROR, OCTO_SHIM_DEBUG},
        {"digest-check", options->digest_check, OCTO_DIGEST_DEFAULT, OCTO_DIGEST_OFF},
    };

    for (uint32_t i = 0; i < sizeof bounds / sizeof *bounds; i++)
        if (bounds[i].value < bounds[i].least || bounds[i].value > bounds[i].most)
            return complain(complaint, "%s: %llu is not within %llu .. %llu", bounds[i].name,
                            (unsigned long long)bounds[i].value,
                            (unsigned long long)bounds[i].least,
                            (unsigned long long)bounds[i].most);
    if (options->session_timeout_ms != 0 &&
        options->session_timeout_ms < options->request_timeout_ms)
        return complain(complaint,
                        "session-timeout-ms: %u is less than request-timeout-ms, %u, so a session "
                        "could expire during a request",
                        options->session_timeout_ms, options->request_timeout_ms);
    const uint64_t reply_most =
        octo_min_u64(OCTO_REQUEST_BYTES_MOST, options->output_bytes_max / 2);
    if (options->reply_bytes_max != 0 && (options->reply_bytes_max < options->request_bytes_max ||
                                          options->reply_bytes_max > reply_most))
        return complain(complaint,
                        "reply-bytes-max: %u is not within %u .. %llu: at least request-bytes-max, "
                        "and at most half of output-bytes-max",
                        options->reply_bytes_max, options->request_bytes_max,
                        (unsigned long long)reply_most);
    /* Otherwise the reply to one GET would disconnect a client that has not yet read the previous
     * reply. */
    if (options->output_bytes_max < 2ull * options->request_bytes_max)
        return complain(
            complaint,
            "output-bytes-max: %llu is too little: at least %llu, twice request-bytes-max",
            (unsigned long long)options->output_bytes_max, 2ull * options->request_bytes_max);
    return OCTO_ERR_OK;
}

static bool key_absent(const uint8_t *key)
{
    uint8_t any = 0;

    for (uint32_t i = 0; i < OCTO_SHIM_KEY_BYTES; i++)
        any |= key[i];
    return any == 0;
}

static enum octo_err node_check(const struct octo_shim_options *options, uint32_t at,
                                const struct complaint *complaint)
{
    const struct octo_shim_node *node = &options->nodes[at];
    struct octo_address address;

    if (node->id == 0 || node->id > OCTO_NODE_ID_MAX)
        return complain(complaint, "nodes: id %u is not within 1 .. %u", node->id,
                        OCTO_NODE_ID_MAX);
    if (node->address == NULL || octo_address_parse(node->address, &address) != OCTO_ERR_OK ||
        address.port == 0)
        return complain(complaint, "nodes: node %u: \"%s\" is not HOST:PORT", node->id,
                        node->address == NULL ? "" : node->address);
    if (options->node_count > 1 && key_absent(node->public_key))
        return complain(complaint, "nodes: node %u has no public key", node->id);
    for (uint32_t i = 0; i < at; i++) {
        const struct octo_shim_node *other = &options->nodes[i];
        if (other->id == node->id)
            return complain(complaint, "nodes: node %u is there twice", node->id);
        if (octo_slot(other->id) == octo_slot(node->id))
            return complain(
                complaint,
                "nodes: %u and %u are never members at the same time: leave the earlier one out",
                other->id, node->id);
        if (strcmp(other->address, node->address) == 0)
            return complain(complaint, "nodes: nodes %u and %u have one address, %s", other->id,
                            node->id, node->address);
        if (memcmp(other->public_key, node->public_key, OCTO_SHIM_KEY_BYTES) == 0)
            return complain(complaint, "nodes: nodes %u and %u have the same public key", other->id,
                            node->id);
    }
    return OCTO_ERR_OK;
}

static bool named(const struct octo_shim_options *options, octo_node_id id)
{
    for (uint32_t i = 0; i < options->node_count; i++)
        if (options->nodes[i].id == id)
            return true;
    return false;
}

static enum octo_err cluster_check(const struct octo_shim_options *options,
                                   const struct complaint *complaint)
{
    if (options->cluster_id == 0)
        return complain(complaint, "cluster-id: needed, and not 0");
    if (options->nodes == NULL || options->node_count == 0)
        return complain(complaint, "nodes: needed: every node of the cluster, this one too");
    if (options->node_count > OCTO_NODES_MAX)
        return complain(complaint, "nodes: %u of them; a cluster has at most %u",
                        options->node_count, OCTO_NODES_MAX);
    if (!named(options, options->node_id))
        return complain(complaint, "node-id: %u is not one of the nodes", options->node_id);
    for (uint32_t i = 0; i < options->node_count; i++) {
        const enum octo_err err = node_check(options, i, complaint);
        if (err != OCTO_ERR_OK)
            return err;
    }
    return OCTO_ERR_OK;
}

static enum octo_err listening_check(const struct octo_shim_options *options,
                                     const struct complaint *complaint)
{
    struct octo_address address;

    if (octo_address_listen(options->node_listen, &address) != OCTO_ERR_OK)
        return complain(complaint, "node-listen: \"%s\" is not HOST:PORT", options->node_listen);
    if (octo_address_listen(options->client_listen, &address) != OCTO_ERR_OK)
        return complain(complaint, "client-listen: \"%s\" is not HOST:PORT",
                        options->client_listen);
    struct octo_address metrics;
    if (options->metrics_listen != NULL &&
        octo_address_listen(options->metrics_listen, &metrics) != OCTO_ERR_OK)
        return complain(complaint, "metrics-listen: \"%s\" is neither HOST:PORT nor PORT",
                        options->metrics_listen);
    if (options->password != NULL &&
        (options->password[0] == 0 || strlen(options->password) > PASSWORD_BYTES))
        return complain(complaint, "password: it has 1 .. %u bytes", PASSWORD_BYTES);
    if (options->second_password != NULL &&
        (options->password == NULL || options->second_password[0] == 0 ||
         strlen(options->second_password) > PASSWORD_BYTES))
        return complain(complaint, "second-password: it has 1 .. %u bytes, and needs a first one",
                        PASSWORD_BYTES);
    if ((options->tls_certificate == NULL) != (options->tls_key == NULL))
        return complain(complaint, "tls-certificate: it must be set together with tls-key");
    if (options->password == NULL && !octo_address_loopback(&address))
        return complain(complaint,
                        "client-listen: %s can be reached from other computers, so a password is "
                        "needed; without one a node listens on loopback (127.0.0.1) only",
                        options->client_listen);
    return OCTO_ERR_OK;
}

/* The state machine's name is stored in a file, where it must be distinguishable from that of
 * octod's data. */
static enum octo_err machine_check(const struct octo_shim_options *options,
                                   const struct complaint *complaint)
{
    const struct octo_machine *machine = octo_shim_machine(options);
    const size_t size = machine->name == NULL ? 0 : strlen(machine->name);

    if (size == 0 || size > MACHINE_NAME_BYTES ||
        strspn(machine->name, "abcdefghijklmnopqrstuvwxyz0123456789-") != size)
        return complain(complaint, "machine: its name has 1 .. %u letters of a-z, 0-9 and -",
                        MACHINE_NAME_BYTES);
    if (machine != &octo_machine_kv && strcmp(machine->name, octo_machine_kv.name) == 0)
        return complain(complaint, "machine: \"%s\" is the name of octod's", machine->name);
    if (machine->init == NULL || machine->apply == NULL || machine->snapshot == NULL ||
        machine->restore == NULL || machine->digest == NULL)
        return complain(complaint, "machine: \"%s\" lacks init, apply, snapshot, restore or digest",
                        machine->name);
    return OCTO_ERR_OK;
}

enum octo_err octo_shim_check(const struct octo_shim_options *options, char *why, size_t why_bytes)
{
    const struct octo_shim_options filled = octo_shim_filled(options);
    const struct complaint complaint = {why, why_bytes};

    if (filled.directory == NULL || filled.directory[0] == 0)
        return complain(&complaint, "directory: needed");
    enum octo_err err = cluster_check(&filled, &complaint);
    if (err == OCTO_ERR_OK)
        err = bounds_check(&filled, &complaint);
    if (err == OCTO_ERR_OK)
        err = listening_check(&filled, &complaint);
    if (err == OCTO_ERR_OK)
        err = machine_check(&filled, &complaint);
    if (err == OCTO_ERR_OK && filled.never_leads && filled.node_count == 1)
        err = complain(&complaint, "never-leads: the only node of a cluster has to lead");
    return err;
}

enum octo_err octo_shim_quic_check(const struct octo_shim_options *options, uint32_t ngtcp2,
                                   char *why, size_t why_bytes)
{
    const struct complaint complaint = {why, why_bytes};

    if (options->transport != OCTO_SHIM_QUIC)
        return OCTO_ERR_OK;
    if (ngtcp2 == 0)
        return complain(&complaint, "transport: this build has no QUIC (Meson option quic)");
    if (ngtcp2 >= 0x010000 || options->allow_old_ngtcp2)
        return OCTO_ERR_OK;
    return complain(&complaint,
                    "transport: ngtcp2 0.%u.%u has assertions that a peer can trigger before it is "
                    "authenticated. Use TCP, or build with ngtcp2 1.x. If only the members can "
                    "reach the UDP port, set allow-old-ngtcp2",
                    ngtcp2 >> 8, ngtcp2 & 0xff);
}

struct octo_shim_options octo_shim_space(const struct octo_limits *limits)
{
    struct octo_shim_options options;

    octo_shim_defaults(&options);
    options.memory_bytes = octo_max_u64(octo_limits_memory(limits), MEMORY_LEAST);
    options.sessions_max = (uint32_t)octo_max_u64(limits->sessions_max, SESSIONS_LEAST);
    options.request_bytes_max = REQUEST_LEAST;
    if (limits->result_bytes_max > OCTO_COMMAND_EXTRA_BYTES + REQUEST_LEAST)
        options.request_bytes_max = limits->result_bytes_max - OCTO_COMMAND_EXTRA_BYTES;
    return options;
}

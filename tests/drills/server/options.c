/* The options have the defaults and the ranges that server/options.h states. A complaint begins
 * with the name of the wrong one, and a reload names those that it ignores. */
#include "tests/drills/server/bench.h"

#include <stddef.h>

#define MIB (1ull << 20)
#define MEMBER(name) \
    offsetof(struct octo_shim_options, name), sizeof(((struct octo_shim_options *)NULL)->name)

struct setup {
    struct octo_shim_options options;
    struct octo_shim_node nodes[OCTO_NODES_MAX];
    struct octo_machine machine;
};

static const struct number {
    const char *name;
    size_t offset, size;
    uint64_t least, most, usual;
} numbers[] = {
    {"memory-bytes", MEMBER(memory_bytes), MIB, 32768 * MIB, 256 * MIB},
    {"sessions-max", MEMBER(sessions_max), 16, 1000000, 16384},
    {"clients-max", MEMBER(clients_max), 1, 1000000, 10000},
    {"request-bytes-max", MEMBER(request_bytes_max), 4096, 16 * MIB, MIB},
    {"output-bytes-max", MEMBER(output_bytes_max), 2 * MIB, UINT32_MAX, 32 * MIB},
    {"reply-bytes-max", MEMBER(reply_bytes_max), MIB, 16 * MIB, 0},
    {"request-timeout", MEMBER(request_timeout_ms), 100, 3600000, 2500},
    {"session-timeout", MEMBER(session_timeout_ms), 2500, 86400000, 0},
    {"election-timeout", MEMBER(election_timeout_ms), 50, 60000, 500},
    {"stop-timeout", MEMBER(stop_timeout_ms), 100, 600000, 5000},
    {"priority", MEMBER(priority), 0, 1000, 0},
    {"lease-drift", MEMBER(lease_drift_ppm), 0, 200000, 0},
    {"transport", MEMBER(transport), 0, OCTO_SHIM_QUIC, 0},
    {"digest-check", MEMBER(digest_check), 0, OCTO_DIGEST_OFF, 0},
};

static void setup_make(struct setup *setup)
{
    *setup = (struct setup){
        .options = {.directory = "d", .cluster_id = 1, .node_id = 2, .node_count = 3},
        .nodes = {{1, "a:1", {1}, NULL}, {2, "b:1", {[31] = 2}, "b:2"}, {3, "c:1", {3}, NULL}},
        .machine = octo_machine_kv};
    setup->options.nodes = setup->nodes;
}

/* `name` is NULL for valid options, which must give a valid configuration with their values. */
static void check_expect(const struct octo_shim_options *options, const char *name)
{
    const struct octo_shim_options filled = octo_shim_filled(options);
    char why[OCTO_SHIM_WHY_BYTES] = "";
    struct octo_config config;

    EXPECT(octo_shim_check(options, why, sizeof why) == (name ? OCTO_ERR_RANGE : OCTO_ERR_OK));
    if (name != NULL) {
        EXPECT(strncmp(why, name, strlen(name)) == 0);
        return;
    }
    memset(&config, 0xa5, sizeof config);
    octo_shim_config(options, &config);
    EXPECT(octo_config_check(&config) == OCTO_ERR_OK);
    EXPECT(config.priority == filled.priority && config.never_leads == filled.never_leads);
    EXPECT(config.lease_drift_ppm == filled.lease_drift_ppm);
    EXPECT(config.defers_upgrade == filled.defer_upgrade);
    EXPECT(config.election_timeout_ns == filled.election_timeout_ms * OCTO_MS);
    EXPECT(config.sessions_max == filled.sessions_max);
    EXPECT(config.command_bytes_max >
           octo_max_u64(filled.request_bytes_max, filled.reply_bytes_max));
    EXPECT(config.session_idle_ns / OCTO_MS ==
           (filled.session_timeout_ms != 0 ? filled.session_timeout_ms
                                           : octo_max_u64(30000, 3 * filled.request_timeout_ms)));
    EXPECT(config.pre_vote && config.check_quorum && config.detects_rollback && config.gathers &&
           config.batches_overlap && config.versions && config.limits_from_log);
}

/* `name` is NULL if a reload of these options in place of the usual ones ignores nothing. */
static void ignored_expect(const struct octo_shim_options *options, const char *name)
{
    char text[OCTO_IGNORED_BYTES];
    struct setup usual;

    setup_make(&usual);
    for (uint32_t back = 0; back < 2; back++) {
        struct octo_buffer names = {.bytes = (uint8_t *)text, .capacity = sizeof text};
        octo_shim_ignored(back ? options : &usual.options, back ? &usual.options : options, &names);
        EXPECT(name == NULL ? names.size == 0 : names.size > 0 && strcmp(text + 1, name) == 0);
    }
}

static void number_try(const struct number *number, uint64_t value)
{
    const bool valid = value == 0 || (value >= number->least && value <= number->most);
    const uint32_t narrow = (uint32_t)value;
    struct setup setup;

    setup_make(&setup);
    if (strcmp(number->name, "election-timeout") == 0) /* The default would follow it. */
        setup.options.request_timeout_ms = 2500;
    memcpy((char *)&setup.options + number->offset,
           number->size == sizeof value ? (const void *)&value : &narrow, number->size);
    check_expect(&setup.options, valid ? NULL : number->name);
    ignored_expect(&setup.options, value == 0 || value == number->usual ? NULL : number->name);
}

/* TRY changes the usual options, and expects a complaint and an ignored setting, or NULL. */
#define TRY(complaint, ignored, ...)          \
    do {                                      \
        setup_make(&setup);                   \
        (void)(__VA_ARGS__);                  \
        check_expect(options, (complaint));   \
        if ((complaint) == NULL)              \
            ignored_expect(options, ignored); \
    } while (0)

static void nodes_drill(struct drill *drill)
{
    struct setup setup;
    struct octo_shim_options *const options = &setup.options;
    struct octo_shim_node *const other = &setup.nodes[2 * drill_draw(drill, 2)],
                                 *own = &setup.nodes[1];

    TRY("directory", NULL, options->directory = NULL);
    TRY("directory", NULL, options->directory = "");
    TRY(NULL, "directory", options->directory = "e");
    TRY("cluster-id", NULL, options->cluster_id = 0);
    TRY(NULL, "cluster-id", options->cluster_id = drill->bits | 2);
    TRY("node-id", NULL, options->node_id = 4);
    TRY("nodes: needed", NULL, options->nodes = NULL);
    TRY("nodes: needed", NULL, options->node_count = 0);
    TRY("nodes: 16 of", NULL, options->node_count = 16, options->node_listen = "1");
    TRY("nodes: id 0", NULL, options->node_count = OCTO_NODES_MAX);
    TRY("nodes: id", NULL, other->id = OCTO_NODE_ID_MAX + 1);
    TRY(NULL, "nodes", other->id = OCTO_NODE_ID_MAX);
    TRY("nodes: node 2 is there twice", NULL, other->id = own->id);
    TRY("nodes: 2 and 17 are never", NULL, setup.nodes[2].id = own->id + OCTO_NODES_MAX);
    TRY("nodes: node", NULL, other->address = NULL);
    TRY("nodes: node", NULL, other->address = "a");
    TRY("nodes: node", NULL, other->address = "a:0");
    TRY("nodes: nodes 1 and 2 have one", NULL, setup.nodes[0].address = own->address);
    TRY("nodes: node", NULL, other->public_key[0] = 0);
    TRY("nodes: nodes 1 and 3 have the same", NULL, setup.nodes[2].public_key[0] = 1);
    TRY(NULL, NULL, other->public_key[1] = 1);
    TRY(NULL, "own-key", own->public_key[1] = 1);
    TRY(NULL, "nodes", own->address = "b:3");
    TRY(NULL, "nodes", options->node_count = 2);
    TRY(NULL, "clients", other->client_address = "a:2");
    TRY(NULL, "never-leads", options->never_leads = true);
    TRY("never-leads", NULL, options->never_leads = true, options->nodes = own,
        options->node_count = 1, own->public_key[31] = 0);
}

static void others_drill(struct drill *drill)
{
    char longest[514] = "";
    struct setup setup;
    struct octo_shim_options *const options = &setup.options;

    memset(longest, 'a', sizeof longest - 1);
    TRY("node-listen", NULL, options->node_listen = "a");
    TRY(NULL, "node-listen", options->node_listen = "1");
    TRY(NULL, NULL, options->node_listen = "b:1");
    TRY("client-listen: \"", NULL, options->client_listen = "a");
    TRY("client-listen: a:1", NULL, options->client_listen = "a:1");
    TRY(NULL, "client-listen", options->client_listen = "a:1", options->password = longest + 1);
    TRY("metrics-listen", NULL, options->metrics_listen = "a");
    TRY(NULL, "metrics-listen", options->metrics_listen = "a:1");
    TRY("password", NULL, options->password = "");
    TRY("password", NULL, options->password = longest);
    TRY("second-password", NULL, options->second_password = "a");
    TRY("second-password", NULL, options->password = "a", options->second_password = "");
    TRY("second-password", NULL, options->password = "a", options->second_password = longest);
    TRY(NULL, NULL, options->password = "a", options->second_password = longest + 1);
    TRY("tls-certificate", NULL, options->tls_key = "a");
    TRY(NULL, NULL, options->tls_key = options->tls_certificate = "a");
    TRY("log-level", NULL, options->log_level = (enum octo_shim_level)(OCTO_SHIM_DEBUG + 1));
    TRY(NULL, NULL, options->log_level = OCTO_SHIM_DEBUG);
    TRY(NULL, "defer-upgrade", options->defer_upgrade = true);
    TRY(NULL, "trust-local-users", options->trust_local_users = true);
    TRY("reply-bytes-max", NULL, options->reply_bytes_max = 2 * MIB,
        options->output_bytes_max = 4 * MIB - 1);

    struct octo_machine *const machine = &setup.machine;
    const char *const wrong[] = {NULL, "", "A", longest + 513 - 65, octo_machine_kv.name};
    for (uint32_t i = 0; i < LENGTH(wrong); i++)
        TRY("machine", NULL, options->machine = machine, machine->name = wrong[i]);
    TRY(NULL, NULL, options->machine = machine, machine->name = longest + 513 - 64);
    TRY("memory-bytes", NULL, options->machine = machine, options->memory_bytes = 16 * MIB - 1);
    const uint32_t lacks = drill_draw(drill, 5);
    TRY("machine: \"a\" lacks", NULL, options->machine = machine, machine->name = "a",
        machine->init = lacks == 0 ? NULL : machine->init,
        machine->apply = lacks == 1 ? NULL : machine->apply,
        machine->snapshot = lacks == 2 ? NULL : machine->snapshot,
        machine->restore = lacks == 3 ? NULL : machine->restore,
        machine->digest = lacks == 4 ? NULL : machine->digest);
}

static void quic_drill(void)
{
    static const struct {
        enum octo_shim_transport transport;
        uint32_t ngtcp2;
        bool allows;
        const char *says;
    } rows[] = {{OCTO_SHIM_TCP, 0, false, nullptr},
                {OCTO_SHIM_TCP, 0x000c01, false, nullptr},
                {OCTO_SHIM_QUIC, 0, true, "no QUIC"},
                {OCTO_SHIM_QUIC, 0x000c01, false, "ngtcp2 0.12.1 has"},
                {OCTO_SHIM_QUIC, 0x000c01, true, nullptr},
                {OCTO_SHIM_QUIC, 0x010000, false, nullptr}};

    for (uint32_t i = 0; i < LENGTH(rows); i++) {
        const struct octo_shim_options options = {.transport = rows[i].transport,
                                                  .allow_old_ngtcp2 = rows[i].allows};
        char why[OCTO_SHIM_WHY_BYTES] = "";
        const enum octo_err err = octo_shim_quic_check(&options, rows[i].ngtcp2, why, sizeof why);
        EXPECT(err == (rows[i].says != nullptr ? OCTO_ERR_RANGE : OCTO_ERR_OK));
        EXPECT(rows[i].says == nullptr || strstr(why, rows[i].says) != nullptr);
    }
}

void drill_of_options(struct drill *drill)
{
    for (const struct number *number = numbers; number < numbers + LENGTH(numbers); number++) {
        const uint64_t values[] = {0,
                                   number->usual,
                                   number->least - (number->least != 0),
                                   number->least,
                                   number->most,
                                   number->most + 1};
        for (uint32_t i = 0; i < LENGTH(values); i++)
            number_try(number, values[i]);
    }
    nodes_drill(drill);
    others_drill(drill);
    quic_drill();
}

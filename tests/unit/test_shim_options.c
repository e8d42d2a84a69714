/* What a node is told: defaults, complaints, the kernel's configuration. */
#include "server/base/address.h"
#include "server/process/options.h"
#include "shim/shim.h"

#include <criterion/criterion.h>

static struct octo_shim_node nodes[3];

static struct octo_shim_options usual(void)
{
    struct octo_shim_options options;
    static const char *const addresses[] = {"127.0.0.1:8001", "127.0.0.1:8002", "[::1]:8003"};

    octo_shim_defaults(&options);
    for (uint32_t i = 0; i < 3; i++)
        nodes[i] = (struct octo_shim_node){
            .id = i + 1, .address = addresses[i], .public_key = {(uint8_t)(i + 1)}};
    options.directory = "n1";
    options.cluster_id = 7;
    options.node_id = 1;
    options.nodes = nodes;
    options.node_count = 3;
    return options;
}

Test(shim_options, addresses)
{
    static const struct {
        const char *text, *host;
        uint16_t port;
        bool loopback;
    } good[] = {
        {"127.0.0.1:7001", "127.0.0.1", 7001, true},
        {"127.8.9.1:0", "127.8.9.1", 0, true},
        {"0.0.0.0:65535", "0.0.0.0", 65535, false},
        {"localhost:1", "localhost", 1, true},
        {"localhost.example.org:1", "localhost.example.org", 1, false},
        {"[::1]:7001", "::1", 7001, true},
        {"[::]:7001", "::", 7001, false},
    };
    static const char *const bad[] = {
        "",         ":",        "7001",         ":7001",      "host",        "host:",
        "host:x",   "host:-1",  "host:65536",   "h:000001",   "::1:7001",    "[::1]",
        "[h]:7001", "a b:7001", "[::1]7001:80", "host:7001 ", "host:7001:80"};

    for (uint32_t i = 0; i < sizeof good / sizeof *good; i++) {
        struct octo_address address;
        cr_assert_eq(octo_address_parse(good[i].text, &address), OCTO_ERR_OK, "%s", good[i].text);
        cr_assert_str_eq(address.host, good[i].host);
        cr_assert_eq(address.port, good[i].port);
        cr_assert_eq(octo_address_loopback(&address), good[i].loopback, "%s", good[i].text);
    }
    for (uint32_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct octo_address address;
        cr_assert_eq(octo_address_parse(bad[i], &address), OCTO_ERR_RANGE, "%s", bad[i]);
    }
}

/* Not by memcmp of the whole: what lies between the members may be anything. */
static bool same(const struct octo_config *a, const struct octo_config *b)
{
#define SAME(member) (a->member == b->member)
    return SAME(cluster_id) && SAME(node_id) && SAME(node_count) && SAME(election_timeout_ns) &&
           SAME(heartbeat_ns) && SAME(disk_retry_ns) && SAME(command_bytes_max) &&
           SAME(message_bytes_max) && SAME(log_bytes_max) && SAME(flush_bytes_max) &&
           SAME(read_bytes) && SAME(snapshot_reserve_bytes) && SAME(sessions_max) &&
           SAME(result_bytes_max) && SAME(machine_memory_bytes) && SAME(session_idle_ns);
#undef SAME
}

Test(shim_options, the_defaults_do_and_zeros_mean_them)
{
    struct octo_shim_options options = usual();
    struct octo_config filled;
    struct octo_config zeros;
    char why[OCTO_SHIM_WHY_BYTES];

    cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_OK, "%s", why);
    octo_shim_config(&options, &filled);
    options = (struct octo_shim_options){
        .directory = "n1", .cluster_id = 7, .node_id = 1, .nodes = nodes, .node_count = 3};
    cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_OK, "%s", why);
    octo_shim_config(&options, &zeros);
    cr_assert(same(&filled, &zeros));
}

Test(shim_options, a_count_without_nodes_is_an_error)
{
    struct octo_shim_options options = usual();
    char why[OCTO_SHIM_WHY_BYTES] = "";

    options.nodes = NULL;
    cr_assert_neq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_OK);
    cr_assert_eq(strncmp(why, "nodes: needed", 13), 0, "%s", why);
}

Test(shim_options, a_recovery_without_places_is_an_error)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    uint32_t best = 0;

    cr_assert_eq(octo_shim_recover(NULL, 0, "unused", NULL, &best, why, sizeof why),
                 OCTO_ERR_RANGE);
    cr_assert_str_eq(why, "no directory or backup was given");
}

Test(shim_options, what_is_wrong_is_named)
{
    static const struct {
        const char *begin;
        uint32_t what;
    } cases[] = {{"directory:", 0},
                 {"cluster-id:", 1},
                 {"node-id:", 2},
                 {"nodes:", 3},
                 {"nodes: node 2 is there twice", 4},
                 {"nodes: nodes 1", 5},
                 {"memory-bytes:", 6},
                 {"client-listen: 0.0.0.0", 7},
                 {"password:", 8},
                 {"node-listen:", 9},
                 {"nodes: node 3 has no public", 10}};

    for (uint32_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct octo_shim_options options = usual();
        char why[OCTO_SHIM_WHY_BYTES] = "";
        switch (cases[i].what) {
        case 0:
            options.directory = NULL;
            break;
        case 1:
            options.cluster_id = 0;
            break;
        case 2:
            options.node_id = 4;
            break;
        case 3:
            options.node_count = 0;
            break;
        case 4:
            nodes[2].id = 2;
            break;
        case 5:
            nodes[1].address = nodes[0].address;
            break;
        case 6:
            options.memory_bytes = 1;
            break;
        case 7:
            options.client_listen = "0.0.0.0:7001";
            break;
        case 8:
            options.password = "";
            break;
        case 9:
            options.node_listen = "nowhere";
            break;
        default:
            memset(nodes[2].public_key, 0, sizeof nodes[2].public_key);
            break;
        }
        cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_RANGE);
        cr_assert_eq(strncmp(why, cases[i].begin, strlen(cases[i].begin)), 0, "%s", why);
    }
}

Test(shim_options, each_password_has_1_to_512_bytes)
{
    static const size_t sizes[] = {0, 1, 512, 513};

    for (uint32_t i = 0; i < 8; i++) {
        struct octo_shim_options options = usual();
        const size_t size = sizes[i / 2];
        char password[514] = "";
        char why[OCTO_SHIM_WHY_BYTES];
        memset(password, 'x', size);
        options.password = i % 2 == 0 ? password : "first";
        options.second_password = i % 2 == 0 ? NULL : password;
        cr_assert_eq(octo_shim_check(&options, why, sizeof why),
                     size >= 1 && size <= 512 ? OCTO_ERR_OK : OCTO_ERR_RANGE, "case %u", i);
    }
}

/* Longer than anything is repeated, but the clients of killed nodes make room soon. */
Test(shim_options, sessions_outlive_requests)
{
    static const uint32_t timeouts_ms[] = {100, 10000, 3600000};

    for (uint32_t i = 0; i < sizeof timeouts_ms / sizeof *timeouts_ms; i++) {
        struct octo_shim_options options = usual();
        struct octo_config config;
        options.request_timeout_ms = timeouts_ms[i];
        octo_shim_config(&options, &config);
        cr_assert_eq(octo_config_check(&config), OCTO_ERR_OK);
        cr_assert_geq(config.session_idle_ns, 2 * timeouts_ms[i] * OCTO_MS);
        cr_assert_eq(config.session_idle_ns, octo_max_u64(30000, 3 * timeouts_ms[i]) * OCTO_MS);
    }
}

Test(shim_options, requests_time_out_before_clients_resend)
{
    static const uint32_t rows[][2] = {{0, 2500}, {50, 2500}, {700, 3500}, {60000, 10000}};

    for (uint32_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct octo_shim_options options;
        octo_shim_defaults(&options);
        options.election_timeout_ms = rows[i][0];
        cr_assert_eq(octo_shim_filled(&options).request_timeout_ms, rows[i][1], "row %u", i);
    }
}

Test(shim_options, the_session_timeout_is_a_setting)
{
    struct octo_shim_options options = usual();
    struct octo_config config;
    char why[OCTO_SHIM_WHY_BYTES];

    options.request_timeout_ms = 2000;
    options.session_timeout_ms = 2000;
    cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_OK);
    octo_shim_config(&options, &config);
    cr_assert_eq(config.session_idle_ns, 2 * OCTO_SECOND);
    options.session_timeout_ms = 1999;
    cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_RANGE);
    cr_assert_not_null(strstr(why, "session-timeout-ms: 1999 is less than"));
    options.session_timeout_ms = 24 * 3600 * 1000 + 1;
    cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_RANGE);
}

Test(shim_options, the_kernel_takes_every_size_that_may_be_asked_for)
{
    static const uint64_t memory[] = {1 << 20, (1 << 20) + 1, 1 << 28, 1 << 30};
    static const uint32_t request[] = {4096, 4097, 1 << 20, 16 << 20};

    for (uint32_t i = 0; i < 16; i++) {
        struct octo_shim_options options = usual();
        struct octo_config config;
        uint32_t items;
        uint32_t bytes;
        char why[OCTO_SHIM_WHY_BYTES];
        options.memory_bytes = memory[i / 4];
        options.request_bytes_max = request[i % 4];
        options.sessions_max = i % 2 == 0 ? 16 : 1000000;
        options.election_timeout_ms = i % 2 == 0 ? 50 : 60000;
        cr_assert_eq(octo_shim_check(&options, why, sizeof why), OCTO_ERR_OK, "%s", why);
        octo_shim_config(&options, &config);
        cr_assert_eq(octo_config_check(&config), OCTO_ERR_OK);
        octo_effects_limits(&config, &items, &bytes);
        cr_assert(bytes >= config.result_bytes_max);
    }
}

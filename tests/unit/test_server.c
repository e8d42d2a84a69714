/* The parts of a server, one at a time. The kernel is a follower on the bench, and the transport
 * reports that every peer is up. */
#include "heap.h"
#include "raft_bench.h"
#include "server/backup/backup_file.h"
#include "server/process/state.h"
#include "server/transport/transport.h"

#include <criterion/criterion.h>

#define ROWS(rows) (sizeof(rows) / sizeof *(rows))
#define BIT        octo_members_bit
#define SELF       3u

static struct octo_server *server;
static struct bench *bench;
static struct octo_transport transport;
static enum octo_err send_result;
static uint32_t sent; /* The transport has taken messages for these slots. */
static char text[OCTO_ADMIN_ANSWER_BYTES];

/* ---- The rig --------------------------------------------------------------------------------- */

static void *reserve(void *context, size_t bytes, bool dense)
{
    (void)context, (void)dense;
    return aligned_alloc(4096, octo_align_up(bytes, 4096));
}

static void release(void *context, void *block, size_t bytes)
{
    (void)context, (void)bytes;
    free(block);
}

static void emit(void *context, const struct octo_server_effect *effect)
{
    (void)context;
    if (effect->kind == OCTO_SERVER_WRITE)
        snprintf(text, sizeof text, "%.*s", (int)effect->write.size,
                 (const char *)effect->write.bytes);
}

static bool peer_up(const struct octo_endpoint *endpoint, octo_node_id node, enum octo_lane lane)
{
    (void)endpoint, (void)lane;
    return node != SELF;
}

static enum octo_err peer_send(struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                               enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    (void)endpoint, (void)now, (void)lane, (void)bytes, (void)size;
    sent |= send_result == OCTO_ERR_OK ? BIT(to) : 0;
    return send_result;
}

/* This is node 3 of three, and node 1 leads. */
static void setup(void)
{
    static struct octo_shim_node nodes[] = {{.id = 1, .address = "10.0.0.1:1"},
                                            {.id = 2, .address = "10.0.0.2:1"},
                                            {.id = 3, .address = "10.0.0.3:1"}};
    static struct octo_server_effects effects = {.emit = emit};
    const struct octo_shim_options options = {
        .cluster_id = BENCH_CLUSTER, .node_id = SELF, .nodes = nodes, .node_count = 3};
    uint8_t secret[OCTO_TRANSPORT_KEY_BYTES];

    transport = octo_transport_noise;
    transport.up = peer_up;
    transport.send = peer_send;
    for (uint8_t i = 0; i < SELF; i++)
        transport.key_make((const uint8_t[32]){[1] = i + 1}, secret, nodes[i].public_key);
    server = octo_server_create(&(struct octo_server_setup){
        .options = &options,
        .allocator = {.resize = test_heap_resize, .reserve = reserve, .release = release},
        .transport = &transport,
        .redis = true,
        .callers_max = 1});
    bench = bench_open(SELF, 3);
    bench_append(bench, &(struct bench_append){.from = 1, .term = 1});
    bench_settle(bench);
    server->now = bench->now;
    server->effects = &effects;
    server->kernel.node = bench->node;
    server->kernel.view = bench_view(bench);
    octo_assert(server_peers_create(server, secret) == OCTO_ERR_OK);
    server_peers_renew(server);
    server->peers.current = BIT(1) | BIT(2);
}

static void teardown(void)
{
    server->kernel.node = NULL;
    octo_server_free(server);
    bench_free(bench);
}

TestSuite(server, .init = setup, .fini = teardown);

static const char *page(void (*write)(const struct octo_server *, struct octo_buffer *))
{
    struct octo_buffer out = {.bytes = (uint8_t *)text, .capacity = sizeof text};

    write(server, &out);
    text[out.size] = '\0';
    return text;
}

static struct admin_connection *command(const char *line)
{
    struct admin_connection *connection = admin_open(server);

    sent = 0;
    strcpy(connection->line, line);
    cr_assert(admin_execute(server, connection));
    return connection;
}

/* ---- Operators ------------------------------------------------------------------------------- */

Test(server, can_stop_says_what_is_missing)
{
    static const struct {
        enum admin_condition second;
        bool may_lead;
        const char *answer;
    } rows[] = {
        {ADMIN_NODE_READY, true, "{\"ready\":2,\"trusted\":0}"},
        {ADMIN_NODE_READY, false, "\"without this node, no ready node may lead\""},
        {ADMIN_NODE_HALTED, true, "\"without this node, no majority is ready: node 2 has halted\""},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        const uint8_t answers[2][19] = {{0, ADMIN_NODE_READY, rows[i].may_lead},
                                        {0, rows[i].second, rows[i].may_lead}};
        struct admin_connection *connection = command("can-stop");
        for (octo_node_id id = 1; id <= 2; id++)
            admin_can_stop_answered(server, connection, id, answers[id - 1], sizeof answers[0]);
        while (connection->state == ADMIN_AWAITS_POLL) {
            server->now = server_admin_forward_deadline(server);
            admin_forward_turn(server);
        }
        cr_assert_not_null(strstr(text, rows[i].answer), "row %zu: %s", i, text);
    }
}

Test(server, only_a_running_node_forwards_and_only_to_a_current_leader)
{
    static const struct {
        bool halted, stopping, old, full;
    } rows[] = {{0}, {.halted = true}, {.stopping = true}, {.old = true}, {.full = true}};

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct admin_connection connection = {.line = "transfer 2"};
        server->kernel.halted = rows[i].halted ? OCTO_ERR_IO : OCTO_ERR_OK;
        server->life.stopping = rows[i].stopping;
        server->peers.current = rows[i].old ? 0 : BIT(1);
        send_result = rows[i].full ? OCTO_ERR_FULL : OCTO_ERR_OK;
        sent = 0;
        cr_assert_eq(admin_forward(server, &connection), i == 0, "row %zu", i);
        cr_assert_eq(sent, i == 0 ? BIT(1) : 0, "row %zu", i);
    }
}

Test(server, metrics_list_each_peer_once_and_none_without_a_port)
{
    cr_assert_not_null(strstr(page(octo_server_metrics_page),
                              "gauge\nocto_peer_connected{peer=\"1\"} 1\n"
                              "octo_peer_connected{peer=\"2\"} 1\n#"),
                       "%s", text);
    cr_assert_null(strstr(text, "octo_peer_match_index"));
    server_peers_close(server);
    cr_assert_null(strstr(page(octo_server_metrics_page), "octo_peer_"));
}

Test(server, the_status_lists_only_refusals_that_have_happened)
{
    cr_assert_not_null(strstr(page(admin_status), "\"refused\":{}"), "%s", text);
    const octo_stream stream = transport.accept(server->peers.endpoint, server->now, 0);
    (void)transport.receive(server->peers.endpoint, server->now, stream, (const uint8_t *)"\0", 2);
    cr_assert_not_null(strstr(page(admin_status), "\"refused\":{\"greeting\":1}"), "%s", text);
    server_peers_close(server);
    cr_assert_null(strstr(page(admin_status), "\"transport\""));
}

/* ---- Clients --------------------------------------------------------------------------------- */

Test(server, a_new_node_has_nobody_to_dismiss_and_nothing_to_announce)
{
    cr_assert_eq(failover_deadline(server), OCTO_NEVER);
    const struct failover_actions actions = failover_actions(server);
    cr_assert_not(actions.dismiss);
    cr_assert_null(actions.lost);
}

/* ---- Peers ----------------------------------------------------------------------------------- */

Test(server, a_name_keeps_its_address_or_else_starts_from_the_first)
{
    static const struct {
        const char *found; /* Each letter is an address. */
        uint32_t failures;
        const char *next;
    } steps[] = {{"abc", 0, "a"}, {"cab", 1, "b"}, {"", 0, "b"},   {"cb", 0, "b"},
                 {"bcd", 2, "d"}, {"cb", 0, "b"},  {"bc", 3, "c"}, {"e", 0, "e"}};
    struct octo_address address;

    for (size_t i = 0; i < ROWS(steps); i++) {
        struct octo_address found[3] = {0};
        struct octo_server_event event = {.kind = OCTO_SERVER_LOOKED_UP,
                                          .connection = octo_connection_of(OCTO_PORT_PEER, 1),
                                          .looked_up = {found, strlen(steps[i].found), "none"}};
        for (uint32_t at = 0; at < event.looked_up.count; at++)
            found[at].host[0] = steps[i].found[at];
        server_name_refresh(server, 1, &(struct octo_address){.host = "one", .port = 1}, 1);
        server_name_resolved(server, &event, "one:1");
        for (uint32_t failed = 0; failed < steps[i].failures; failed++) {
            cr_assert(server_name_address(server, 1, &address));
            server_name_failed(server, 1, server_host_hash(address.host));
        }
        cr_assert(server_name_address(server, 1, &address));
        cr_assert_str_eq(address.host, steps[i].next, "step %zu", i);
    }
}

Test(server, a_founder_halts_only_if_its_peer_says_that_it_joined_later)
{
    static const struct {
        uint32_t founders, members;
        bool halts;
    } rows[] = {{2, 3, true}, {1, 3, true}, {2, 2, false}, {3, 3, false}, {4, 4, false}};

    for (size_t i = 0; i < ROWS(rows); i++) {
        uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX] = {SERVER_FRAME_INTRODUCTION};
        struct octo_members members;
        octo_members_first(&members, rows[i].members);
        const struct octo_transport_event message = {
            .node = 1,
            .tag = 0x80 | rows[i].founders,
            .lane = OCTO_LANE_REQUEST,
            .bytes = frame,
            .size = 1 + octo_members_encode(&members, frame + 1)};
        server->kernel.halted = OCTO_ERR_OK;
        cr_assert_eq(server_founders_admit(server, &message), rows[i].founders == 3, "row %zu", i);
        cr_assert_eq(server->kernel.halted, rows[i].halts ? OCTO_ERR_FOUNDERS : OCTO_ERR_OK,
                     "row %zu", i);
    }
}

static void members_append(void)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX], entries[2 * OCTO_MEMBERS_BYTES_MAX];
    struct octo_members members;

    octo_members_first(&members, 3);
    members.index = 1;
    const struct octo_entry entry = {.term = 1,
                                     .kind = OCTO_ENTRY_MEMBERS,
                                     .command = bytes,
                                     .size = octo_members_encode(&members, bytes)};
    bench_tell(bench, (struct octo_message){
                          .type = OCTO_MESSAGE_APPEND_REQUEST,
                          .from = 1,
                          .term = 1,
                          .append_request = {.round = 1, .entry_count = 1},
                          .entries = entries,
                          .entries_bytes = octo_entry_encode(&entry, entries, sizeof entries)});
}

Test(server, an_introduction_waits_for_space_in_the_queue_and_is_sent_once)
{
    server_membership_connected(server, 2);
    server_membership_turn(server);
    cr_assert_eq(sent, 0, "the members have never changed");
    members_append();
    server_membership_connected(server, 2);
    for (uint32_t turn = 0; turn < 4; turn++) {
        send_result = turn < 2 ? OCTO_ERR_FULL : OCTO_ERR_OK;
        sent = 0;
        server_membership_turn(server);
        cr_assert_eq(sent, turn == 2 ? BIT(2) : 0, "turn %u", turn);
    }
}

static void quic_tick(struct octo_quic_endpoint *endpoint, octo_time_ns now)
{
    (void)endpoint, (void)now;
}

static bool quic_next(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                      struct octo_quic_event *event)
{
    (void)endpoint, (void)now, (void)event;
    return false;
}

static bool quic_output(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                        struct octo_datagram *datagram)
{
    (void)endpoint, (void)now, (void)datagram;
    return false;
}

Test(server, the_head_start_of_quic_ends_at_its_deadline)
{
    static const struct octo_quic idle = {
        .tick = quic_tick, .next = quic_next, .output = quic_output};
    struct server_quic *quic = &server->peers.quic;

    server->setup.quic = &idle;
    *quic = (struct server_quic){.endpoint = (void *)text,
                                 .waiting = BIT(1) | BIT(2),
                                 .tcp_at = {[1] = server->now, [2] = server->now + 1}};
    server_quic_turn(server);
    quic->endpoint = NULL;
    cr_assert_eq(quic->waiting, BIT(2));
}

/* ---- Digests --------------------------------------------------------------------------------- */

static void kernel_step(void *context, struct octo_node *node, struct octo_event *event,
                        struct octo_effects *effects)
{
    (void)context, (void)node;
    cr_assert_eq(event->kind, OCTO_EVENT_DIVERGED);
    effects->count = 0;
    server->kernel.halted = OCTO_ERR_DIVERGED;
}

Test(server, newer_code_waits_for_a_missing_digest_until_its_deadline)
{
    const octo_time_ns due = server->now + OCTO_SECOND;

    server->setup.kernel_step = kernel_step;
    server->digests = (struct server_digests){
        .round = {.term = 1,
                  .slots = BIT(1) | BIT(2) | BIT(SELF),
                  .reports = {{.node = 1, .code = 1, .digest = 'a'},
                              [SELF - 1] = {.node = SELF, .code = 2, .digest = 'b'}}},
        .digest = 'b',
        .unjudged = true,
        .sample_at = due};
    server->now = due - 1;
    cr_assert_not(server_digests_turn(server));
    cr_assert_eq(server_digests_deadline(server), due);
    server->now = due;
    cr_assert(server_digests_turn(server));
}

/* ---- Backups --------------------------------------------------------------------------------- */

static enum octo_err resize_fail(void *context, const char *path, uint64_t size)
{
    (void)context, (void)path, (void)size;
    return OCTO_ERR_IO;
}

static const char *error_text(void *context)
{
    (void)context;
    return "";
}

Test(server, the_name_of_a_backup_leaves_space_for_its_suffix)
{
    static const struct octo_storage_calls calls = {.error = error_text, .resize = resize_fail};
    const struct octo_storage storage = {.calls = &calls, .why = text, .why_bytes = sizeof text};
    const size_t longest = OCTO_PATH_BYTES_MAX - sizeof ".part";
    struct octo_shim_backup told;

    for (size_t size = longest; size <= longest + 2; size++) {
        char file[OCTO_PATH_BYTES_MAX] = "";
        memset(file, 'x', size);
        cr_assert_eq(octo_backup_file_write(&storage, "node", 0, file, &told),
                     size == longest ? OCTO_ERR_IO : OCTO_ERR_RANGE, "%zu bytes", size);
    }
}

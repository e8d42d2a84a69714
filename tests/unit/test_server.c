/* The parts of a server, one at a time. The kernel is a follower on the bench, and the transport
 * reports that every peer is up. */
#include "heap.h"
#include "raft_bench.h"
#include "server/backup/backup_file.h"
#include "server/process/state.h"
#include "server/transport/endpoint.h"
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
static char logged[2048]; /* This is the last line of the log. */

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
    if (effect->kind == OCTO_SERVER_EXIT)
        snprintf(text, sizeof text, "%s", effect->exit.why);
    if (effect->kind == OCTO_SERVER_LOG)
        snprintf(logged, sizeof logged, "%s %s", effect->log.event, effect->log.fields);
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
    transport.send = peer_send;
    for (uint8_t i = 0; i < SELF; i++)
        transport.key_make((const uint8_t[32]){[1] = i + 1}, secret, nodes[i].public_key);
    server = octo_server_create(&(struct octo_server_setup){
        .options = &options,
        .allocator = {.resize = test_heap_resize, .reserve = reserve, .release = release},
        .transport = &transport,
        .redis = true,
        .clients_max = 1});
    bench = bench_open(SELF, 3);
    bench_append(bench, &(struct bench_append){.from = 1, .term = 1});
    bench_settle(bench);
    server->now = bench->now;
    server->effects = &effects;
    server->options.log_level = OCTO_SHIM_INFO;
    server->machine = &raft_machine;
    server->kernel.node = bench->node;
    server->kernel.view = bench_view(bench);
    octo_assert(server_peers_create(server, secret) == OCTO_ERR_OK);
    server_peers_renew(server);
    server->peers.endpoint->up[lane_kind(OCTO_LANE_KERNEL)] = (uint16_t)~BIT(SELF);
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
        {ADMIN_NODE_READY, true, "{\"ready\":2,\"unchecked\":[]}"},
        {ADMIN_NODE_READY, false, "\"without this node, no ready node may lead\""},
        {ADMIN_NODE_HALTED, true, "\"without this node, no majority is ready: node 2 has halted\""},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        const uint8_t answers[2][ADMIN_CONDITION_BYTES] = {{0, ADMIN_NODE_READY, rows[i].may_lead},
                                                           {0, rows[i].second, rows[i].may_lead}};
        struct admin_connection *connection = command("can-stop");
        admin_can_stop_answered(server, connection, 1, (const uint8_t[]){1, 2, 0, 0, 0}, 5);
        for (octo_node_id id = 1; id <= 2; id++)
            admin_can_stop_answered(server, connection, id, answers[id - 1], sizeof answers[0]);
        while (connection->state == ADMIN_AWAITS_POLL) {
            server->now = server_admin_forward_deadline(server);
            admin_forward_iteration(server);
        }
        cr_assert_not_null(strstr(text, rows[i].answer), "row %zu: %s", i, text);
    }
}

/* Every graph of five nodes, beside a search of all subsets. Only node 4 may lead. */
Test(server, a_linked_quorum_is_found_if_there_is_one)
{
    static const struct octo_members shapes[] = {
        {.voters = 0x3e}, {.voters = 0x3c}, {.voters = 0x0e, .outgoing = 0x38}};

    for (uint32_t graph = 0; graph < 1u << 10; graph++) {
        struct admin_links links = {};
        for (uint32_t a = 1, edge = 0; a <= 5; a++) {
            for (uint32_t b = a + 1; b <= 5; b++, edge++) {
                links.reached[a - 1] |= (graph >> edge & 1) << b;
                links.reached[b - 1] |= (graph >> edge & 1) << a;
            }
        }
        for (size_t i = 0; i < ROWS(shapes); i++) {
            bool exists = false;
            for (uint32_t set = 2; set <= 0x3e; set += 2) {
                bool linked = (set & BIT(4)) != 0 && octo_members_majority(&shapes[i], set);
                for (uint32_t a = 1; a <= 5; a++)
                    linked &= (set & BIT(a)) == 0 || (set & ~links.reached[a - 1]) == BIT(a);
                exists |= linked;
            }
            if (admin_links_quorum(&links, &shapes[i], 0x3e, BIT(4)) != exists)
                cr_assert_fail("graph %u, shape %zu", graph, i);
        }
    }
}

Test(server, a_long_list_of_missing_links_is_cut)
{
    const struct admin_links links = {};
    struct octo_members members = {.voters = 0xfffe};
    struct octo_buffer out = {.bytes = (uint8_t *)text, .capacity = OCTO_SHIM_WHY_BYTES};

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        members.items[i].id = OCTO_NODE_ID_MAX - i;
    admin_links_put(&out, &links, &members, members.voters, sizeof ADMIN_FORCE_HINT);
    octo_put(&out, ADMIN_FORCE_HINT);
    cr_assert_not_null(strstr(text, "each other; ... (--force"), "%s", text);
}

Test(server, only_a_running_node_forwards_and_only_to_a_leader_that_it_has_heard)
{
    static const struct {
        bool halted, stopping, unheard, full;
    } rows[] = {{0}, {.halted = true}, {.stopping = true}, {.unheard = true}, {.full = true}};

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct admin_connection connection = {.line = "transfer 2"};
        server->kernel.halted = rows[i].halted ? OCTO_ERR_IO : OCTO_ERR_OK;
        server->lifecycle.stopping = rows[i].stopping;
        server->peers.current = rows[i].unheard ? 0 : BIT(1);
        send_result = rows[i].full ? OCTO_ERR_FULL : OCTO_ERR_OK;
        sent = 0;
        cr_assert_eq(admin_forward(server, &connection), i == 0, "row %zu", i);
        cr_assert_eq(sent, i == 0 ? BIT(1) : 0, "row %zu", i);
    }
}

/* Node 1 answers the question about its release with `size` bytes that begin with `first`. */
static void release_answer(uint8_t first, uint32_t size)
{
    uint8_t frame[64] = {SERVER_FRAME_ANSWER, [8] = 0x20, [ADMIN_FRAME_HEADER_BYTES] = first};

    server_peers_report(server,
                        &(struct octo_transport_event){.kind = OCTO_TRANSPORT_MESSAGE,
                                                       .node = 1,
                                                       .lane = OCTO_LANE_REQUEST,
                                                       .tag = server_founders_tag(server),
                                                       .bytes = frame,
                                                       .size = ADMIN_FRAME_HEADER_BYTES + size});
}

Test(server, a_peer_before_0_8_0_stays_refused_until_it_shows_a_later_release)
{
    struct octo_transport_event up = {.node = 1, .detail = TRANSPORT_PEER_MAY_BE_OLD};
    const struct octo_transport_event message = {.node = 1, .lane = OCTO_LANE_KERNEL};

    sent = 0;
    server_releases_connected(server, &up);
    cr_assert_eq(sent, BIT(1));
    release_answer(0, ADMIN_CONDITION_BYTES - 1);
    cr_assert_not(server_peers_up(server, 1) || server_releases_admit(server, &message));
    server_releases_connected(server, &up);
    cr_assert_not(server_releases_admit(server, &message));
    release_answer(0, ADMIN_CONDITION_BYTES);
    cr_assert(server_peers_up(server, 1) && server_releases_admit(server, &message));
    release_answer('{', 40);
    cr_assert_not(server_releases_admit(server, &message));

    up.detail = sent = 0;
    server_releases_connected(server, &up);
    cr_assert(server_releases_admit(server, &message));
    cr_assert_eq(sent, 0);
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

Test(server, a_full_cluster_refuses_a_new_member_and_says_why)
{
    struct admin_connection *connection = admin_open(server);

    connection->answer =
        (struct octo_buffer){.bytes = malloc(sizeof text), .capacity = sizeof text};
    bench_free(bench);
    bench = bench_open(SELF, OCTO_NODES_MAX);
    server->kernel.node = bench->node;
    server->kernel.view.role = OCTO_ROLE_LEADER;
    connection->change = (struct octo_admin_change){
        .kind = OCTO_MEMBERS_ADD, .node = {.address = "10.0.0.16:1", .public_key = {16}}};
    admin_change_begin(server, connection);
    cr_assert_not_null(strstr(text, "at most 15 members: remove one first"), "%s", text);
}

/* Keeps the addresses that a change of the members gives for node 1. */
static void addresses_keep(void *context, struct octo_node *node, struct octo_event *event,
                           struct octo_effects *effects)
{
    struct octo_shim_node first;
    char addresses[OCTO_SHIM_ADDRESSES_MAX + 1];

    (void)context, (void)node;
    effects->count = 0;
    strcpy(text, "none");
    if (octo_about_decode(&event->members.change->known[0], &first, addresses))
        strcpy(text, first.client_address == NULL ? "peer" : "both");
}

Test(server, the_first_change_records_the_addresses_that_fit)
{
    static char longest[OCTO_SHIM_ADDRESSES_MAX + 1];
    const char *rows[][3] = {{"a:1", "b:1", "both"},
                             {"a:1", NULL, "peer"},
                             {"a:1", longest, "peer"},
                             {longest, "b:1", "peer"}};
    struct admin_connection connection = {.change = {.kind = OCTO_MEMBERS_DEMOTE, .node.id = 2}};

    memset(longest, 'x', sizeof longest - 3);
    strcat(longest, ":1");
    server->setup.kernel_step = addresses_keep;
    server_membership_follow_log(server);
    for (size_t i = 0; i < ROWS(rows); i++) {
        server->membership.table.moves[0].address = rows[i][0];
        server->membership.table.moves[0].client_address = rows[i][1];
        admin_change_begin(server, &connection);
        cr_assert_str_eq(text, rows[i][2], "row %zu", i);
    }
}

Test(server, the_log_names_roles_and_gives_other_words_as_numbers)
{
    server_log_trace(server,
                     &(struct octo_trace){.kind = OCTO_TRACE_ROLE,
                                          .words = {OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER, 2, 3}});
    cr_assert_str_eq(logged, "role from=candidate to=leader term=2 leader=3");
}

Test(server, a_disk_that_hangs_is_logged_once_and_so_is_its_return)
{
    static const struct {
        uint32_t second, pending;
        const char *line;
    } steps[] = {{4, 2, ""},
                 {5, 2, "disk-hangs operations=2 ms=5000 do=\"See the system's log (dmesg).\""},
                 {6, 2, ""},
                 {7, 0, "disk-responds ms=7000"},
                 {8, 0, ""}};
    const octo_time_ns began = server->now | 1;

    server->diagnostics.disk_active = began;
    for (size_t i = 0; i < ROWS(steps); i++) {
        logged[0] = '\0';
        server->now = began + steps[i].second * OCTO_SECOND;
        server->kernel.disk_pending = steps[i].pending;
        server_diagnostics_iteration(server);
        cr_assert_str_eq(logged, steps[i].line, "step %zu", i);
    }
}

/* ---- Halts ----------------------------------------------------------------------------------- */

static void halt(enum octo_err reason)
{
    server->options.directory = "n3";
    server->lifecycle = (struct server_lifecycle){
        .started = true, .restart_at = OCTO_NEVER, .restart_pause = server->sizes.restart_pause_ns};
    server->kernel.halted = reason;
    server_lifecycle_iteration(server, false);
}

Test(server, a_final_halt_exits_with_the_reason_and_the_remedy)
{
    halt(OCTO_ERR_VERSION);
    cr_assert(server->lifecycle.exited);
    cr_assert_str_eq(text, "n3: the data were written by a newer version of octod. Start that "
                           "version, or a newer one, on this directory.");
}

Test(server, a_restart_begins_at_its_deadline_and_logs_why_it_fails)
{
    server->kernel.node = NULL;
    halt(OCTO_ERR_IO);
    for (uint32_t attempt = 0; attempt < 2; attempt++) {
        const octo_time_ns due = server_lifecycle_deadline(server);
        cr_assert_eq(due - server->now, server->sizes.restart_pause_ns << attempt);
        for (octo_time_ns now = due - 1; now <= due; now++) {
            server->now = now;
            server_lifecycle_iteration(server, false);
            cr_assert_eq(server->lifecycle.opening, now == due);
        }
        server_opened(server, &(struct octo_server_event){
                                  .opened = {.status = OCTO_ERR_IO, .why = "no\ndisk"}});
        cr_assert_str_eq(logged, "not-restarted why=\"no\\x0adisk\"");
    }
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

Test(server, a_node_that_has_joined_is_none_of_the_founders)
{
    static const struct {
        uint32_t own, says;
        octo_node_id node;
        bool admitted;
    } rows[] = {{3, 0, 1, false}, {4, 0, 4, false}, {4, 0, 5, true},
                {0, 2, 1, true},  {0, 3, 1, false}, {0, 0, 1, true}};

    for (size_t i = 0; i < ROWS(rows); i++) {
        const struct octo_transport_event message = {
            .node = rows[i].node, .tag = 0x80 | rows[i].says, .lane = OCTO_LANE_KERNEL};
        server->kernel.config.node_count = rows[i].own;
        cr_assert_eq(server_founders_admit(server, &message), rows[i].admitted, "row %zu", i);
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
    server_membership_iteration(server);
    cr_assert_eq(sent, 0, "the members have never changed");
    members_append();
    server_membership_connected(server, 2);
    for (uint32_t turn = 0; turn < 4; turn++) {
        send_result = turn < 2 ? OCTO_ERR_FULL : OCTO_ERR_OK;
        sent = 0;
        server_membership_iteration(server);
        cr_assert_eq(sent, turn == 2 ? BIT(2) : 0, "turn %u", turn);
    }
}

Test(server, a_node_without_a_leader_passes_on_an_introduction_that_is_ahead_of_its_log)
{
    const octo_time_ns due = server->now + 4 * server->kernel.config.election_timeout_ns;
    uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX] = {SERVER_FRAME_INTRODUCTION};
    struct octo_members members;
    const struct {
        octo_time_ns now;
        octo_node_id leader;
        uint32_t sent;
    } turns[] = {{server->now, 1, 0}, {due - 1, 0, 0}, {due, 0, BIT(1) | BIT(2)}, {due, 0, 0}};

    for (uint32_t count = 4; count >= 3; count--) { /* An older one does not replace it. */
        octo_members_first(&members, count);
        cr_assert(server_membership_frame(server, 1, frame,
                                          1 + octo_members_encode(&members, frame + 1)));
    }
    for (uint32_t i = 0; i < ROWS(turns); i++) {
        server->now = turns[i].now;
        server->kernel.view.leader = turns[i].leader;
        sent = 0;
        server_membership_iteration(server);
        cr_assert_eq(sent, turns[i].sent, "turn %u", i);
        cr_assert_eq(server->membership.due, i == 1 ? due : OCTO_NEVER, "turn %u", i);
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
    server_quic_iteration(server);
    quic->endpoint = NULL;
    cr_assert_eq(quic->waiting, BIT(2));
}

static struct octo_quic_counts counted;

static const struct octo_transport_counts *tcp_counts(const struct octo_endpoint *endpoint)
{
    (void)endpoint;
    return &counted.transport;
}

static const struct octo_quic_counts *quic_counts(const struct octo_quic_endpoint *endpoint)
{
    (void)endpoint;
    return &counted;
}

Test(server, every_count_is_the_sum_of_both_transports)
{
    static const struct octo_quic counting = {.counts = quic_counts};
    struct octo_transport_counts sum, twice;

    memset(&counted.transport, 1, sizeof counted.transport);
    memset(&twice, 2, sizeof twice);
    transport.counts = tcp_counts;
    server->setup.quic = &counting;
    server->peers.quic.endpoint = (void *)text;
    (void)server_peers_counts(server, &sum);
    server->peers.quic.endpoint = NULL;
    cr_assert_arr_eq(&sum, &twice, sizeof sum);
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
    cr_assert_not(server_digests_iteration(server));
    cr_assert_eq(server_digests_deadline(server), due);
    server->now = due;
    cr_assert(server_digests_iteration(server));
}

/* ---- Backups --------------------------------------------------------------------------------- */

static enum octo_err kind_absent(void *, const char *, enum octo_path_kind *)
{
    return OCTO_ERR_NOT_FOUND;
}

static enum octo_err create_fail(void *, const char *)
{
    return OCTO_ERR_IO;
}

static const char *error_text(void *context)
{
    (void)context;
    return "";
}

Test(server, the_name_of_a_backup_leaves_space_for_its_suffix)
{
    static const struct octo_storage_calls calls = {
        .error = error_text, .kind = kind_absent, .create = create_fail};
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

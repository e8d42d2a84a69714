/* Drills of what a server does above its transport: introductions, founders, names, its port, a
 * reload and a lost request. */
#include "tests/drills/server/bench.h"

#define INCARNATION 7u
#define ELECTION_NS (500 * OCTO_MS)

enum { FRAME_REQUEST = 1, FRAME_INTRODUCTION = 3, FRAME_REMOVED = 16 };

static struct wire *peer_enters(struct bench *bench, uint8_t tag)
{
    struct hello hello = hello_of(bench, 0, INCARNATION);

    hello.tag = tag;
    struct wire *const wire = peer_dials(bench, bench->peer, &hello);
    (void)welcome_hear(bench, wire, 1);
    return wire;
}

/* Returns the size of the next frame in the lane of requests, which begins at text[1], or 0. */
static uint32_t frame_hear(struct wire *wire, uint8_t text[RECORD_BYTES])
{
    uint32_t size;

    while ((size = hear(wire, text)) != 0 && text[0] == TYPE_PING)
        continue;
    EXPECT(size == 0 || text[0] == OCTO_LANE_REQUEST);
    return size - (size != 0);
}

static struct octo_members founders_of(const struct bench *bench)
{
    struct octo_members members = {.index = 0};

    for (uint32_t i = 0; i < BENCH_FOUNDERS; i++)
        member_put(&members, &bench->nodes[i], true);
    return members;
}

static uint32_t introduce(struct bench *bench, struct wire *wire,
                          const struct octo_members *members, uint8_t *frame)
{
    const uint32_t size = 1 + octo_members_encode(members, frame + 1);

    frame[0] = FRAME_INTRODUCTION;
    say(bench, wire, OCTO_LANE_REQUEST, frame, size);
    return size;
}

/* ---- Members --------------------------------------------------------------------------------- */

/* A node dials the voters that are introduced. After four election timeouts without a leader, it
 * passes on each introduction that adds or promotes one. */
static void introductions(struct bench *bench)
{
    const struct octo_shim_node fourth = {4, "10.0.0.4:7000", {4}, NULL};
    const struct octo_shim_node fifth = {5, "10.0.0.5:7000", {5}, NULL};
    struct octo_members members = founders_of(bench);
    uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX], text[RECORD_BYTES];

    bench_start(bench);
    struct wire *const out = peer_comes_up(bench, INCARNATION << 8);
    struct wire *const in = peer_enters(bench, BENCH_TAG);
    member_put(&members, &fourth, true);
    member_put(&members, &fifth, false);
    const struct octo_members earlier = members;
    uint32_t size = introduce(bench, in, &members, frame);
    EXPECT(wire_dialled(bench, fourth.id) != NULL && wire_dialled(bench, fifth.id) == NULL);
    bench_pass(bench, 4 * ELECTION_NS - 1);
    EXPECT(frame_hear(out, text) == 0);
    bench_pass(bench, 1);
    EXPECT(frame_hear(out, text) == size && memcmp(text + 1, frame, size) == 0);
    member_put(&members, &fifth, true);
    size = introduce(bench, in, &members, frame);
    EXPECT(frame_hear(out, text) == size && memcmp(text + 1, frame, size) == 0);
    EXPECT(strcmp(wire_dialled(bench, fifth.id)->address, fifth.address) == 0);
    (void)introduce(bench, in, &members, frame);
    (void)introduce(bench, in, &earlier, frame);
    EXPECT(frame_hear(out, text) == 0);
}

/* A node that has joined may have the slot and the key of a founder, which it then replaces. */
static void successor(struct bench *bench)
{
    struct octo_members members = founders_of(bench);
    struct octo_shim_node node = bench->nodes[bench->peer - 1];
    uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX];

    bench_start(bench);
    struct wire *const wire = peer_enters(bench, BENCH_TAG - BENCH_FOUNDERS);
    (void)introduce(bench, wire, &members, frame);
    EXPECT(wire->open);
    node.id += OCTO_NODES_MAX;
    member_put(&members, &node, true);
    (void)introduce(bench, wire, &members, frame);
    EXPECT(octo_server_peer(bench->server, bench->peer) == node.id && !wire->open);
    EXPECT(wire_dialled(bench, node.id) != NULL && wire_dialled(bench, bench->peer) == NULL);
}

/* Only a peer that agrees about the founders can report a removal. */
static void removal(struct bench *bench)
{
    static const uint8_t wrong[] = {0, BENCH_FOUNDERS - 1, BENCH_FOUNDERS + 1};
    const uint8_t founders = wrong[drill_draw(bench->drill, LENGTH(wrong))];
    const uint8_t frame[6] = {FRAME_REMOVED, (uint8_t)bench->self};
    const uint8_t other[5] = {FRAME_REMOVED, (uint8_t)bench->third};

    bench_start(bench);
    struct wire *wire = peer_enters(bench, BENCH_TAG - BENCH_FOUNDERS + founders);
    say(bench, wire, OCTO_LANE_REQUEST, frame, 5);
    say(bench, wire, OCTO_LANE_REQUEST, frame, 5);
    EXPECT(bench_saw(bench, "warning node-refused reason=founders node=%u says=%u own=%u ",
                     bench->peer, founders, BENCH_FOUNDERS));
    wire = peer_enters(bench, BENCH_TAG);
    say(bench, wire, OCTO_LANE_REQUEST, other, sizeof other);
    say(bench, wire, OCTO_LANE_REQUEST, frame, sizeof frame);
    EXPECT(bench->line_count == 0);
    say(bench, wire, OCTO_LANE_REQUEST, frame, 5);
    EXPECT(bench_saw(bench, "warning removed node=%u ", bench->self));
    EXPECT(bench_saw(bench, "info stopping why=\"removed"));
    EXPECT(bench_saw(bench, "unlisten %d", OCTO_PORT_PEER) && !wire->open);
    bench_pass(bench, 5 * OCTO_SECOND - 1); /* The disk holds up the shutdown. */
    EXPECT(!bench->exited);
    bench_pass(bench, 1);
    EXPECT(bench_saw(bench, "warning stopped-early "));
    EXPECT(bench_saw(bench, "exit %d: removed", OCTO_EXIT_STOPPED));
}

/* A reload takes the log level and the new keys of peers, whose connections it closes. */
static void reload(struct bench *bench)
{
    struct octo_shim_options options = bench->options;
    struct octo_shim_node nodes[BENCH_FOUNDERS];
    const struct octo_server_event event = {.kind = OCTO_SERVER_RELOAD, .reload = &options};

    bench_start(bench);
    const struct wire *const wire = peer_enters(bench, BENCH_TAG);
    options.nodes = memcpy(nodes, bench->nodes, sizeof nodes);
    options.password = "first";
    nodes[bench->self - 1].public_key[0]++;
    nodes[bench->third - 1].public_key[0]++;
    bench_deliver(bench, event);
    EXPECT(bench_saw(bench, "info key-changed node=%u", bench->third) && wire->open);
    EXPECT(bench_saw(bench, "info reloaded passwords=1"));
    options.log_level = OCTO_SHIM_WARNING;
    nodes[bench->peer - 1].public_key[0]++;
    bench_deliver(bench, event);
    EXPECT(!wire->open);
}

/* A request that was on a broken connection is repeated long before its attempt times out. */
static void request_lost(struct bench *bench)
{
    uint8_t command[OCTO_CALL_HEADROOM_BYTES + 1] = {0}, text[RECORD_BYTES];

    bench_start(bench);
    struct wire *wire = peer_comes_up(bench, INCARNATION << 8);
    welcome_say(bench, peer_answers(bench, 1), 1, INCARNATION << 8);
    bench_deliver(bench, (struct octo_server_event){
                             .kind = OCTO_SERVER_CALL,
                             .call = {bench, OCTO_CALL_WRITE, command + sizeof command - 1, 1}});
    EXPECT(frame_hear(wire, text) != 0 && text[1] == FRAME_REQUEST);
    wire_break(bench, wire);
    EXPECT(bench_saw(bench, "warning node-down node=%u", bench->peer));
    wire = peer_comes_up(bench, INCARNATION << 8);
    bench_pass(bench, ELECTION_NS / 2);
    EXPECT(frame_hear(wire, text) != 0 && text[1] == FRAME_REQUEST);
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* Each digit of `hosts` selects an address of the answer. */
static void resolve(struct bench *bench, const char *name, octo_node_id node, const char *hosts)
{
    static const struct octo_address addresses[] = {
        {"127.0.1.1", 0}, {"10.0.1.1", 0}, {"10.0.1.2", 0}, {"10.0.1.3", 0}};
    struct octo_address found[LENGTH(addresses)];
    const uint32_t count = (uint32_t)strlen(hosts);

    EXPECT(bench_saw(bench, "look-up %s of %u.", name, node));
    for (uint32_t i = 0; i < count; i++)
        found[i] = addresses[hosts[i] - '0'];
    bench_deliver(bench, (struct octo_server_event){.kind = OCTO_SERVER_LOOKED_UP,
                                                    .connection = bench->look_up,
                                                    .looked_up = {found, count, "unknown"}});
    if (count == 0)
        EXPECT(bench_saw(bench, "warning name-not-resolved address=%s:7000 ms=0 why=\"unknown\"",
                         name));
}

static struct wire *dialled_at(struct bench *bench, const char *address)
{
    struct wire *const wire = wire_dialled(bench, bench->peer);

    EXPECT(wire != NULL && strcmp(wire->address, address) == 0);
    return wire;
}

/* A node tries each address of a name, however the answers rotate. It keeps them while look-ups
 * fail, and gives up an attempt at an address that the name no longer has. */
static void peer_is_named(struct bench *bench)
{
    bench->nodes[bench->peer - 1].address = "peer:7000";
    bench_start(bench);
    resolve(bench, "peer", bench->peer, "123");
    (void)peer_comes_up(bench, INCARNATION << 8);
    wire_break(bench, dialled_at(bench, "10.0.1.1:7000"));
    EXPECT(bench_saw(bench, "warning node-not-reached node=%u address=10.0.1.1:7000 why=\"reset\"",
                     bench->peer));
    resolve(bench, "peer", bench->peer, "3211");
    wire_break(bench, dialled_at(bench, "10.0.1.2:7000"));
    EXPECT(!bench_saw(bench, "warning node-not-reached"));
    bench_pass(bench, REDIAL_NS / 16);
    resolve(bench, "peer", bench->peer, "");
    wire_break(bench, dialled_at(bench, "10.0.1.3:7000"));
    bench_pass(bench, REDIAL_NS / 8);
    (void)dialled_at(bench, "10.0.1.1:7000");
    resolve(bench, "peer", bench->peer, "32");
    (void)dialled_at(bench, "10.0.1.2:7000");
}

/* A node waits until its own name leads to its host. Any other failure to listen ends it. */
static void port_is_named(struct bench *bench)
{
    const uint32_t how = drill_draw(bench->drill, 3);
    struct octo_server_event event = {.kind = OCTO_SERVER_LISTENING,
                                      .listening = {.why = "no address", .foreign = true}};

    bench->options.node_listen = "self:7000";
    bench_boot(bench);
    resolve(bench, "self", bench->self, "");
    bench_pass(bench, OCTO_SECOND - 1);
    EXPECT(bench->line_count == 0);
    bench_pass(bench, 1);
    resolve(bench, "self", bench->self, "10");
    EXPECT(bench_saw(bench, "listen 10.0.1.1:7000."));
    bench_deliver(bench, event);
    EXPECT(bench_saw(bench, "warning nodes-not-reached why=\"no address\""));
    bench_pass(bench, OCTO_SECOND);
    resolve(bench, "self", bench->self, "10");
    EXPECT(bench_saw(bench, "warning listens-on-loopback name=self address=127.0.1.1 "));
    EXPECT(bench_saw(bench, "listen 127.0.1.1:7000."));
    event.listening.foreign = false;
    event.listening.secret =
        how == 0 ? NULL : bench->secrets[(how == 1 ? bench->peer : bench->third) - 1];
    bench_deliver(bench, event);
    EXPECT(how == 0 || bench_saw(bench, "unlisten %d", OCTO_PORT_PEER));
    EXPECT(bench_saw(bench, "exit %d: %s", OCTO_EXIT_NOT_STARTED,
                     how == 0 ? "no address" : "the private key does not belong"));
}

void drill_of_peers(struct drill *drill)
{
    static void (*const scripts[])(struct bench *) = {
        introductions, successor, removal, reload, request_lost, peer_is_named, port_is_named};

    for (uint32_t i = 0; i < LENGTH(scripts); i++)
        bench_run(drill, scripts[i]);
}

/* The peer table keeps to the precedence of its sources (server/peers/table.h), and the meter
 * counts what it is told (server/process/meter.h). */
#include "tests/drills/server/bench.h"

void member_put(struct octo_members *members, const struct octo_shim_node *node, bool votes)
{
    const uint32_t bit = octo_members_bit(octo_slot(node->id));
    struct octo_member *const member = &members->items[octo_slot(node->id) - 1];

    member->id = node->id;
    EXPECT(octo_about_encode(node, member));
    members->voters = votes ? members->voters | bit : members->voters & ~bit;
    members->learners = votes ? members->learners & ~bit : members->learners | bit;
    members->used |= bit;
    members->id_last = (octo_node_id)octo_max_u64(members->id_last, node->id);
}

/* ---- The peer table -------------------------------------------------------------------------- */

/* The key of a node is the number of its host. */
static struct octo_shim_node node_at(octo_node_id id, const char *address)
{
    return (struct octo_shim_node){id, address, {(uint8_t)address[0]}, NULL};
}

static void put(struct octo_members *members, octo_node_id id, const char *address, bool votes)
{
    const struct octo_shim_node node = node_at(id, address);

    member_put(members, &node, votes);
}

static bool is_at(const struct octo_peer_table *table, octo_node_id id, const char *address)
{
    return octo_peer_table_has(table, id) &&
           strcmp(table->nodes[octo_slot(id) - 1].address, address) == 0;
}

/* The table begins with the nodes `self` and `a`. */
static void sources_drill(struct octo_peer_table *table, octo_node_id a, octo_node_id b,
                          octo_node_id c)
{
    const octo_node_id later = OCTO_NODES_MAX;
    struct octo_members log = {.index = 0};

    put(&log, table->self, "s:2", true);
    put(&log, a, "a:2", true);
    put(&log, b, "b:2", true);
    struct octo_members other = log;
    put(&other, c + later, "c:2", false);
    octo_peer_table_log(table, &other);
    EXPECT(is_at(table, table->self, "s:1") && is_at(table, a, "a:1") && is_at(table, b, "b:2"));
    EXPECT(is_at(table, c + later, "c:2"));
    octo_peer_table_log(table, &log); /* The entry that added the learner was truncated. */
    put(&other, b, "b:3", true);
    octo_peer_table_introduce(table, &other);
    octo_peer_table_log(table, &log);
    EXPECT(octo_peer_table_at(table, c) == 0 && is_at(table, a, "a:1") && is_at(table, b, "b:3"));

    struct octo_shim_node node = node_at(b, "a:9");
    EXPECT(octo_peer_table_duplicate(table, UINT32_MAX, &node) == a);
    EXPECT(octo_peer_table_duplicate(table, ~octo_members_bit(a), &node) == 0);
    EXPECT(!octo_peer_table_rekey(table, &node));
    node = (struct octo_shim_node){b, "b:3", {'k'}, NULL};
    EXPECT(octo_peer_table_duplicate(table, UINT32_MAX, &node) == b);
    EXPECT(octo_peer_table_rekey(table, &node) && table->nodes[b - 1].public_key[0] == 'k');

    /* A newer node replaces one with its slot or its key, but never this one. */
    put(&other, a + later, "d:2", true);
    put(&other, c + later, "k:2", true);
    octo_peer_table_log(table, &other);
    octo_peer_table_introduce(table, &log);
    EXPECT(is_at(table, a + later, "d:2") && is_at(table, c + later, "k:2"));
    EXPECT(!octo_peer_table_has(table, b));
    put(&other, b + later, "s:3", true);
    octo_peer_table_remove(table, a + later);
    octo_peer_table_remove(table, a);
    octo_peer_table_introduce(table, &other);
    EXPECT(table->present == (octo_members_bit(table->self) | octo_members_bit(c)));
}

static void move(struct octo_members *members, octo_node_id id, const char *address,
                 const char *client_address, octo_term term)
{
    const struct octo_member before = members->items[id - 1];
    const struct octo_shim_node node = {.address = address, .client_address = client_address};

    memset(members->items[id - 1].about, 0xa5, sizeof before.about);
    EXPECT(octo_about_move(&before, &node, term, &members->items[id - 1]));
    EXPECT(octo_about_moved(&members->items[id - 1]));
    EXPECT(!octo_about_moved(&before) || (octo_about_later(&members->items[id - 1], &before) &&
                                          !octo_about_later(&before, &members->items[id - 1])));
}

static void moves_drill(struct octo_peer_table *table, octo_node_id a, octo_node_id b,
                        octo_term term)
{
    struct octo_members log = {.index = 0};

    put(&log, table->self, "s:1", true);
    put(&log, a, "a:2", true);
    put(&log, b, "b:2", true);
    move(&log, table->self, "s:3", NULL, term);
    move(&log, a, "a:1", "a:7", term);
    move(&log, b, "b:3", "b:7", term);
    octo_peer_table_log(table, &log);
    EXPECT(is_at(table, table->self, "s:1") && is_at(table, b, "b:3"));
    EXPECT(table->nodes[a - 1].client_address == NULL && table->news == table->present);
    table->news = 0;

    struct octo_members other = log;
    move(&other, a, "a:4", "a:8", term);
    move(&other, a, "a:5", NULL, term + 1);
    EXPECT(octo_about_replaces(&other.items[a - 1], "a:7"));
    EXPECT(!octo_about_replaces(&other.items[a - 1], "a:8"));
    octo_peer_table_introduce(table, &other);
    octo_peer_table_introduce(table, &log);
    EXPECT(is_at(table, a, "a:5") && table->news == octo_members_bit(a));
    EXPECT(octo_peer_table_confirm(table, term + 1) && !octo_peer_table_confirm(table, term + 1));
    move(&log, b, "b:4", NULL, term);
    octo_peer_table_log(table, &log);
    EXPECT(is_at(table, a, "a:5") && is_at(table, b, "b:4"));
    EXPECT(strcmp(table->nodes[b - 1].client_address, "b:7") == 0);
    EXPECT(octo_peer_table_confirm(table, term + 2)); /* The introduced move never committed. */
    octo_peer_table_log(table, &log);
    EXPECT(is_at(table, a, "a:1") && table->unconfirmed == 0);
}

/* The metadata of a member holds valid addresses up to the stated sizes. */
static void about_drill(void)
{
    char longest[OCTO_SHIM_ADDRESSES_MAX + 2], text[OCTO_SHIM_ADDRESSES_MAX + 1];
    const char *const end = longest + sizeof longest - 1;
    const struct octo_shim_node wrong[] = {{1, "a:1", {0}, NULL},
                                           {1, NULL, {1}, NULL},
                                           {1, "a:0", {1}, NULL},
                                           {1, "a:1", {1}, "a"},
                                           {1, longest, {1}, NULL}};
    struct octo_shim_node node = {1, longest + 1, {1}, NULL};
    struct octo_member member, moved;

    memset(longest, 'a', sizeof longest);
    memcpy(longest + sizeof longest - sizeof ":1", ":1", sizeof ":1");
    for (uint32_t i = 0; i < LENGTH(wrong); i++) {
        EXPECT(octo_about_encode(&node, &member) && octo_about_decode(&member, &node, text));
        EXPECT(!octo_about_encode(&wrong[i], &member) && member.about_size == 0);
        EXPECT(!octo_about_decode(&member, &node, text));
        EXPECT(!octo_about_move(&member, &wrong[0], 1, &moved));
    }
    EXPECT(octo_about_encode(&node, &member) && strcmp(node.address, longest + 1) == 0);
    node.address = end - OCTO_MOVE_ADDRESSES_MAX - 1;
    EXPECT(!octo_about_move(&member, &node, 1, &moved));
    for (uint32_t i = 0; i < 4; i++, member = moved) { /* The third move overflows the record. */
        const char *const before = i == 0 ? longest + 1 : node.address;
        node.address = end - OCTO_MOVE_ADDRESSES_MAX + 3 - i;
        EXPECT(octo_about_move(&member, &node, 1, &moved) && octo_about_replaces(&moved, before));
        EXPECT(octo_about_replaces(&moved, longest + 1));
        EXPECT(octo_about_replaces(&moved, "b:1") == (i >= 2));
    }
    for (uint32_t cut = 1; cut < OCTO_MOVE_HEAD_BYTES + 2 * OCTO_MOVE_HASH_BYTES; cut++) {
        moved.about_size = member.about_size - cut;
        EXPECT(octo_about_moved(&moved) == (cut == 4 || cut == 8));
    }
}

/* ---- The meter ------------------------------------------------------------------------------- */

static void trace_give(struct octo_meter *meter, octo_time_ns now, enum octo_trace_kind kind,
                       uint64_t first, uint64_t second)
{
    octo_meter_trace(meter, now, &(struct octo_trace){.kind = kind, .words = {first, second, 1}});
}

static void meter_drill(struct octo_meter *meter, struct drill *drill)
{
    const uint32_t bucket = drill_draw(drill, OCTO_METER_BOUNDS), count = 2 + drill_draw(drill, 20);
    const octo_time_ns took = octo_meter_bounds[bucket], start = 1 + drill_draw(drill, UINT32_MAX);

    EXPECT(octo_histogram_reach(&meter->syncs, 50) == 0);
    for (uint32_t i = 0; i < 5; i++) { /* The first four make data durable, but one fails. */
        static const uint8_t files[] = {OCTO_FILE_MAIN, OCTO_FILE_RECOVERY, OCTO_FILE_SNAPSHOT,
                                        OCTO_FILE_VOTE, OCTO_FILE_SNAPSHOT};
        const struct octo_disk_op op = {.id = start + i,
                                        .kind = i == 2 ? OCTO_DISK_SYNC : OCTO_DISK_WRITE,
                                        .file.kind = files[i]};
        octo_meter_submitted(meter, start, &op);
        EXPECT(octo_meter_oldest_sync(meter) == (i < 4 ? start : OCTO_NEVER));
        octo_meter_completed(meter, start + (i == 2 ? 11 * OCTO_SECOND : took), op.id,
                             i == 3 ? OCTO_ERR_IO : OCTO_ERR_OK);
    }
    EXPECT(octo_histogram_count(&meter->syncs) == 3 && meter->syncs.buckets[bucket] == 2);
    EXPECT(meter->syncs.sum == 2 * took + 11 * OCTO_SECOND && meter->disk_errors == 1);
    EXPECT(octo_histogram_reach(&meter->syncs, 66) == took);
    EXPECT(octo_histogram_reach(&meter->syncs, 67) == OCTO_NEVER);

    /* A leader times the entries of its own term. */
    trace_give(meter, start, OCTO_TRACE_ROLE, OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER);
    trace_give(meter, start, OCTO_TRACE_APPEND, start + 1, start + count + 2);
    trace_give(meter, start + took, OCTO_TRACE_COMMIT, 0, start + count);
    trace_give(meter, start + took, OCTO_TRACE_ROLE, OCTO_ROLE_LEADER, OCTO_ROLE_FOLLOWER);
    trace_give(meter, start + took, OCTO_TRACE_COMMIT, start + count, start + count + 1);
    trace_give(meter, start + took, OCTO_TRACE_ROLE, OCTO_ROLE_CANDIDATE, OCTO_ROLE_LEADER);
    trace_give(meter, start + took, OCTO_TRACE_COMMIT, start + count + 1, start + count + 2);
    EXPECT(meter->commits.buckets[bucket] == count && meter->commits.sum == count * took);
    EXPECT(octo_histogram_reach(&meter->commits, 100) == took);
}

void drill_of_tables(struct drill *drill)
{
    octo_node_id ids[4] = {1 + drill_draw(drill, OCTO_NODES_MAX)};
    struct {
        struct octo_peer_table table;
        struct octo_meter meter;
    } *const tables = memset(drill_alloc(drill, sizeof *tables), 0, sizeof *tables);

    for (uint32_t i = 1; i < LENGTH(ids); i++)
        ids[i] = octo_slot(ids[i - 1] + 1 + drill_draw(drill, 4));
    const struct octo_shim_node nodes[] = {node_at(ids[0], "s:1"), node_at(ids[1], "a:1")};
    const struct octo_shim_options options = {.node_id = ids[0], .nodes = nodes, .node_count = 2};
    octo_peer_table_init(&tables->table, &options);
    sources_drill(&tables->table, ids[1], ids[2], ids[3]);
    octo_peer_table_init(&tables->table, &options);
    moves_drill(&tables->table, ids[1], ids[2], drill_draw(drill, 2) == 0 ? 5 : UINT32_MAX);
    about_drill();
    meter_drill(&tables->meter, drill);
}

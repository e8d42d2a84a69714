/* Whom a node talks to, by its settings, its log, and what others say. */
#include "draw.h"
#include "server/peers/table.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define BIT octo_members_bit

static struct octo_peer_table peer_table;

/* Node 1, whose settings name node 2 as well; and the three that began its cluster. */
static struct octo_members begin(void)
{
    static const struct octo_shim_node nodes[] = {{.id = 2, .address = "two:2", .public_key = {2}},
                                                  {.id = 1, .address = "one:1", .public_key = {1}}};
    struct octo_members members;

    octo_peer_table_init(
        &peer_table, &(struct octo_shim_options){.node_id = 1, .nodes = nodes, .node_count = 2});
    octo_members_first(&members, 3);
    return members;
}

static struct octo_members with(struct octo_members members, octo_node_id id, bool votes,
                                const char *address, uint8_t key)
{
    const struct octo_shim_node node = {.address = address, .public_key = {key}};

    cr_assert(octo_about_encode(&node, &members.items[octo_slot(id) - 1]));
    members.items[octo_slot(id) - 1].id = id;
    members.id_last = id > members.id_last ? id : members.id_last;
    *(votes ? &members.voters : &members.learners) |= BIT(octo_slot(id));
    return members;
}

Test(server_peer_table, settings_go_before_the_log)
{
    const struct octo_members members =
        with(with(begin(), 2, true, "far:2", 2), 3, true, "three:3", 3);

    octo_peer_table_log(&peer_table, &members);
    cr_assert_eq(peer_table.present, BIT(1) | BIT(2) | BIT(3));
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");
    cr_assert_str_eq(peer_table.nodes[2].address, "three:3");
    octo_peer_table_remove(&peer_table, 1);
    octo_peer_table_remove(&peer_table, 2);
    octo_peer_table_introduce(&peer_table, &members);
    cr_assert_eq(peer_table.present, BIT(1) | BIT(3));
}

Test(server_peer_table, a_learner_whose_entry_is_lost_makes_way)
{
    const struct octo_members first = begin();
    const struct octo_members lost = with(first, 4, false, "lost:4", 40);
    const struct octo_members kept = with(first, 4, true, "kept:4", 41);

    octo_peer_table_introduce(&peer_table, &lost);
    cr_assert(!octo_peer_table_has(&peer_table, 4));
    octo_peer_table_log(&peer_table, &lost);
    cr_assert(octo_peer_table_has(&peer_table, 4));
    octo_peer_table_log(&peer_table, &first);
    cr_assert(!octo_peer_table_has(&peer_table, 4));
    octo_peer_table_log(&peer_table, &lost);
    octo_peer_table_introduce(&peer_table, &kept);
    octo_peer_table_log(&peer_table, &lost);
    cr_assert(octo_peer_table_has(&peer_table, 4));
    cr_assert_str_eq(peer_table.nodes[3].address, "kept:4");
}

/* The membership that a restore begins with has no addresses. */
Test(server_peer_table, an_introduction_without_addresses_erases_none)
{
    const struct octo_members restored = begin();
    const struct octo_members logged = with(restored, 3, true, "three:3", 3);

    octo_peer_table_log(&peer_table, &logged);
    octo_peer_table_introduce(&peer_table, &restored);
    cr_assert(octo_peer_table_has(&peer_table, 3));
    cr_assert_str_eq(peer_table.nodes[2].address, "three:3");
}

Test(server_peer_table, a_key_stands_for_its_newest_number_or_for_this_node)
{
    const struct octo_members members =
        with(with(begin(), 4, true, "two:2", 2), 5, true, "one:1", 1);

    octo_peer_table_introduce(&peer_table, &members);
    cr_assert_eq(peer_table.present, BIT(1) | BIT(4));
}

Test(server_peer_table, of_two_with_one_slot_the_later_one_counts)
{
    const struct octo_members first = with(begin(), 3, true, "three:3", 3);
    const struct octo_members later =
        with(with(first, 17, true, "two:17", 17), 18, true, "three:18", 3);

    octo_peer_table_log(&peer_table, &later);
    octo_peer_table_introduce(&peer_table, &first);
    octo_peer_table_remove(&peer_table, 3);
    cr_assert(octo_peer_table_has(&peer_table, 17) && octo_peer_table_has(&peer_table, 18));
    cr_assert(!octo_peer_table_has(&peer_table, 2) && !octo_peer_table_has(&peer_table, 3));
    cr_assert_str_eq(peer_table.nodes[1].address, "two:17", "whatever the settings say of node 2");
    octo_peer_table_introduce(&peer_table, &later);
    octo_peer_table_log(&peer_table, &first);
    cr_assert(octo_peer_table_has(&peer_table, 18),
              "a log that is behind does not bring node 3 back");

    const struct octo_members without = with(later, 31, true, "one:31", 31);
    octo_peer_table_introduce(&peer_table, &without);
    cr_assert(octo_peer_table_has(&peer_table, 1), "this node keeps its own slot");
}

Test(server_peer_table, a_node_stays_until_its_removal_is_committed)
{
    for (octo_node_id id = 4; id <= 5; id++) {
        struct octo_members members =
            with(with(begin(), 4, true, "four:4", 4), 5, true, "five:5", 5);

        octo_peer_table_log(&peer_table, &members);
        members.voters &= ~BIT(id);
        members.items[id - 1] = (struct octo_member){.id = 0};
        octo_peer_table_log(&peer_table, &members);
        cr_assert(octo_peer_table_has(&peer_table, id), "node %u", id);
        octo_peer_table_remove(&peer_table, id);
        cr_assert_not(octo_peer_table_has(&peer_table, id), "node %u", id);
    }
}

Test(server_peer_table, a_node_without_an_address_does_not_inherit_that_of_its_slot)
{
    for (uint32_t source = 0; source < 3; source++) {
        const octo_node_id id = source == 0 ? 2 : 3; /* The settings name node 2. */
        const struct octo_members first = with(begin(), 3, true, "three:3", 3);
        struct octo_members later = with(first, id + OCTO_NODES_MAX, true, "new:1", 9);

        (source == 1 ? octo_peer_table_introduce : octo_peer_table_log)(&peer_table, &first);
        later.items[id - 1].about_size = 0;
        octo_peer_table_log(&peer_table, &later);
        cr_assert_eq(octo_peer_table_at(&peer_table, id), 0, "source %u", source);
    }
}

Test(server_peer_table, only_a_peer_gets_a_new_key_and_only_an_unused_one)
{
    static const struct {
        octo_node_id id;
        uint8_t key;
        bool changes;
    } rows[] = {{2, 9, true},   {3, 9, true},  {1, 9, false}, {4, 9, false},
                {17, 9, false}, {2, 1, false}, {2, 2, false}, {2, 3, false}};

    for (uint32_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct octo_members members = with(begin(), 3, true, "three:3", 3);
        const struct octo_shim_node node = {.id = rows[i].id, .public_key = {rows[i].key}};

        octo_peer_table_log(&peer_table, &members);
        cr_assert_eq(octo_peer_table_rekey(&peer_table, &node), rows[i].changes, "row %u", i);
        octo_peer_table_log(&peer_table, &members);
        cr_assert_eq(peer_table.present, BIT(1) | BIT(2) | BIT(3), "row %u", i);
        for (octo_node_id id = 1; id <= 3; id++)
            cr_assert_eq(peer_table.nodes[id - 1].public_key[0],
                         rows[i].changes && id == rows[i].id ? rows[i].key : id, "row %u", i);
    }
}

static struct octo_members moved(struct octo_members members, octo_node_id id, const char *address,
                                 octo_term term)
{
    struct octo_member *member = &members.items[octo_slot(id) - 1];
    const struct octo_member before = *member;

    cr_assert(octo_about_move(&before, &(struct octo_shim_node){.address = address}, term, member));
    return members;
}

static struct octo_members described(void)
{
    return with(with(with(begin(), 1, true, "one:1", 1), 2, true, "two:2", 2), 3, true, "three:3",
                3);
}

Test(server_peer_table, settings_override_a_move_except_with_a_replaced_address)
{
    struct octo_members members = moved(moved(described(), 2, "new:2", 5), 1, "new:1", 5);

    octo_peer_table_log(&peer_table, &members);
    cr_assert_str_eq(peer_table.nodes[1].address, "new:2");
    cr_assert_str_eq(peer_table.nodes[0].address, "one:1", "this node listens where it did");
    cr_assert_eq(peer_table.news, BIT(1) | BIT(2));

    members = moved(members, 2, "newer:2", 5);
    (void)begin(); /* The node restarts, and finds only the second move in a snapshot. */
    octo_peer_table_log(&peer_table, &members);
    cr_assert_str_eq(peer_table.nodes[1].address, "newer:2");

    members = moved(with(begin(), 2, true, "far:2", 2), 2, "new:2", 5);
    octo_peer_table_log(&peer_table, &members);
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");
}

Test(server_peer_table, the_operators_address_lasts_until_a_later_move)
{
    const struct octo_members first = moved(described(), 2, "new:2", 5);
    const struct octo_members wrong = moved(first, 2, "wrong:2", 5);
    const struct octo_members later = moved(first, 2, "later:2", 6);

    octo_peer_table_log(&peer_table, &wrong);
    cr_assert(octo_peer_table_replaced(&peer_table, 2, "two:2"));
    octo_peer_table_give(&peer_table, 2, "two:2");
    cr_assert_not(octo_peer_table_replaced(&peer_table, 2, "two:2"));
    octo_peer_table_introduce(&peer_table, &first);
    octo_peer_table_log(&peer_table, &first);
    octo_peer_table_log(&peer_table, &wrong);
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");
    octo_peer_table_log(&peer_table, &later);
    cr_assert_str_eq(peer_table.nodes[1].address, "later:2");
}

/* The low bits of this term are 0. */
Test(server_peer_table, only_a_restore_lets_a_replaced_address_take_turns)
{
    struct octo_members members = moved(described(), 2, "new:2", UINT32_MAX + 1ull);

    octo_peer_table_log(&peer_table, &members);
    cr_assert_not(octo_peer_table_missed(&peer_table, 2));
    cr_assert_str_eq(peer_table.nodes[1].address, "new:2");

    octo_about_restore(&members.items[1]);
    octo_peer_table_log(&peer_table, &members);
    for (uint32_t turn = 0; turn < 4; turn++) {
        cr_assert_str_eq(peer_table.nodes[1].address, turn % 2 == 0 ? "two:2" : "new:2");
        cr_assert(octo_peer_table_missed(&peer_table, 2));
    }
    octo_peer_table_found(&peer_table, 2);
    cr_assert_not(octo_peer_table_missed(&peer_table, 2));
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");

    members = moved(members, 2, "newer:2", UINT32_MAX + 2ull);
    octo_peer_table_log(&peer_table, &members);
    cr_assert_str_eq(peer_table.nodes[1].address, "newer:2");
}

Test(server_peer_table, the_latest_move_counts_whatever_its_source)
{
    const struct octo_members first = described();
    const struct octo_members second = moved(first, 3, "second:3", UINT32_MAX);
    const struct octo_members third = moved(second, 3, "third:3", UINT32_MAX);
    const struct octo_members rival = moved(first, 3, "rival:3", UINT32_MAX + 1ull);

    octo_peer_table_introduce(&peer_table, &first);
    octo_peer_table_log(&peer_table, &second);
    cr_assert_str_eq(peer_table.nodes[2].address, "second:3");
    octo_peer_table_introduce(&peer_table, &third);
    octo_peer_table_introduce(&peer_table, &second);
    octo_peer_table_introduce(&peer_table, &first);
    cr_assert_str_eq(peer_table.nodes[2].address, "third:3");
    octo_peer_table_log(&peer_table, &rival);
    cr_assert_str_eq(peer_table.nodes[2].address, "rival:3");
}

Test(server_peer_table, a_move_that_is_truncated_is_taken_back)
{
    const struct octo_members first = described();
    const struct octo_members lost = moved(moved(first, 2, "lost:2", 5), 3, "lost:3", 5);

    octo_peer_table_log(&peer_table, &lost);
    octo_peer_table_log(&peer_table, &first);
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");
    cr_assert_str_eq(peer_table.nodes[2].address, "three:3");

    octo_peer_table_introduce(&peer_table, &lost);
    cr_assert_not(octo_peer_table_confirm(&peer_table, 5), "it may still commit");
    octo_peer_table_log(&peer_table, &first);
    cr_assert_str_eq(peer_table.nodes[1].address, "lost:2");
    cr_assert(octo_peer_table_confirm(&peer_table, 6));
    octo_peer_table_log(&peer_table, &first);
    cr_assert_str_eq(peer_table.nodes[1].address, "two:2");
    cr_assert_str_eq(peer_table.nodes[2].address, "three:3");
}

Test(server_peer_table, a_moved_node_stays_while_it_is_being_removed)
{
    const struct octo_members before = moved(moved(described(), 2, "new:2", 5), 3, "new:3", 5);
    struct octo_members after = before;

    after.voters &= ~(BIT(2) | BIT(3));
    after.items[1] = after.items[2] = (struct octo_member){.id = 0};
    octo_peer_table_introduce(&peer_table, &before);
    cr_assert(octo_peer_table_confirm(&peer_table, 6));
    octo_peer_table_log(&peer_table, &after);
    cr_assert(octo_peer_table_has(&peer_table, 3));
    cr_assert_str_eq(peer_table.nodes[1].address, "new:2", "the settings have the replaced one");
    cr_assert_str_eq(peer_table.nodes[2].address, "new:3");
    octo_peer_table_remove(&peer_table, 3);
    cr_assert_not(octo_peer_table_has(&peer_table, 3));
}

Test(server_peer_table, a_record_that_has_overflowed_replaces_every_address)
{
    struct octo_members members = described();
    const struct octo_member *member = &members.items[2];
    char address[OCTO_SHIM_ADDRESSES_MAX + 1];
    struct octo_member after;

    for (uint32_t port = 100; port < 130; port++) { /* The record has space for 20 addresses. */
        (void)snprintf(address, sizeof address, "host:%u", port);
        members = moved(members, 3, address, 5);
        cr_assert_eq(octo_about_replaces(member, "other:1"), port >= 120, "%u", port);
        cr_assert(octo_about_replaces(member, "three:3"));
    }
    members = moved(members, 3, "h:1", 5); /* A shorter address makes space. */
    cr_assert(octo_about_replaces(member, "host:112"));
    for (int size = OCTO_MOVE_ADDRESSES_MAX; size <= (int)OCTO_MOVE_ADDRESSES_MAX + 1; size++) {
        (void)snprintf(address, sizeof address, "%0*d:1", size - 2, 0);
        cr_assert_eq(
            octo_about_move(member, &(struct octo_shim_node){.address = address}, 5, &after),
            size == OCTO_MOVE_ADDRESSES_MAX);
    }
}

Test(server_peer_table, whatever_is_read_is_written_alike)
{
    const struct octo_shim_node whole = {
        .address = "[::1]:7101", .client_address = "db.example:7001", .public_key = {9}};
    uint64_t seed = 1;
    uint32_t read = 0;

    for (uint32_t i = 0; i < 20000; i++) {
        struct octo_member member = {.id = 0}, again;
        struct octo_shim_node node;
        char text[OCTO_SHIM_ADDRESSES_MAX + 1];
        cr_assert(octo_about_encode(&whole, &member));
        if (i % 2 == 0)
            member.about_size = draw_below(&seed, OCTO_MEMBER_ABOUT_MAX + 1);
        const uint32_t at = draw_below(&seed, 64);
        draw_bytes(&seed, member.about + at, draw_below(&seed, 3));
        if (!octo_about_decode(&member, &node, text) || octo_about_moved(&member))
            continue;
        read++;
        cr_assert(octo_about_encode(&node, &again), "%u", i);
        cr_assert(again.about_size == member.about_size &&
                      memcmp(again.about, member.about, member.about_size) == 0,
                  "%u", i);
    }
    cr_assert(read > 1000 && read < 19000);
}

/* Members as a value: majorities, changes, bytes. */
#include "kernel/members.h"

#include <criterion/criterion.h>

static struct octo_members changed(const struct octo_members *members,
                                   struct octo_members_change change)
{
    struct octo_members next;

    cr_assert_eq(octo_members_change(members, &change, 15, &next), OCTO_ERR_OK);
    return next;
}

static struct octo_members finished(const struct octo_members *members)
{
    struct octo_members next;

    octo_members_finish(members, &next);
    return next;
}

Test(members, majority_of_each_half)
{
    static const struct {
        uint32_t voters, outgoing, set;
        bool majority;
    } cases[] = {
        {0xe, 0, 0x6, true},      {0xe, 0, 0x2, false},    {0xe, 0, 0xf0, false},
        {0x1e, 0, 0x6, false},    {0x1e, 0, 0xe, true},    {0x2, 0, 0x2, true},
        {0x32, 0xe, 0x32, false}, {0x32, 0xe, 0x36, true}, {0x32, 0xe, 0xe, false},
        {0x2, 0xe, 0x2, false},   {0x2, 0xe, 0xc, false},  {0x2, 0xe, 0x6, true},
        {0, 0, 0xfffe, false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct octo_members members = {.voters = cases[i].voters,
                                             .outgoing = cases[i].outgoing};
        cr_assert_eq(octo_members_majority(&members, cases[i].set), cases[i].majority, "case %zu",
                     i);
    }
}

/* What a majority has reached is the highest value whose holders are one. */
Test(members, reach_is_the_highest_value_of_a_majority)
{
    uint64_t random = 1;

    for (uint32_t round = 0; round < 20000; round++) {
        uint64_t values[OCTO_NODES_MAX];
        struct octo_members members = {.index = 0};
        uint64_t highest = 0;
        members.voters = (random = octo_mix(random + 1)) & 0xfffe;
        members.outgoing = round % 2 == 0 ? 0 : (random = octo_mix(random + 1)) & 0xfffe;
        for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
            values[i] = (random = octo_mix(random + 1)) % 8;
        for (uint64_t value = 1; value < 8; value++) {
            uint32_t holders = 0;
            for (octo_node_id slot = 1; slot <= OCTO_NODES_MAX; slot++)
                holders |= values[slot - 1] >= value ? octo_members_bit(slot) : 0;
            highest = octo_members_majority(&members, holders) ? value : highest;
        }
        const uint64_t reach = octo_members_reach(&members, values);
        const uint64_t none = octo_members_reach(&(struct octo_members){.index = 0}, values);
        cr_assert_eq(reach, highest, "round %u", round);
        cr_assert_eq(none, 0, "round %u, without voters", round);
    }
}

Test(members, lost_node_is_replaced)
{
    struct octo_members members;
    const uint8_t about[] = "10.0.0.4:7000";

    octo_members_first(&members, 3);
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD,
                                                             .id = 49,
                                                             .about = about,
                                                             .about_size = sizeof about});
    cr_assert_eq(members.outgoing, 0);
    cr_assert_eq(members.voters, 0xe);
    cr_assert_eq(members.learners, 0x10);
    members =
        changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_SET, .voters = 0x1a});
    cr_assert_eq(members.voters, 0x1a);
    cr_assert_eq(members.outgoing, 0xe);
    cr_assert_eq(members.items[1].id, 2, "it still votes");
    members = finished(&members);
    cr_assert_eq(octo_members_all(&members), 0x1a);
    cr_assert_eq(members.items[1].id, 0);
    cr_assert_eq(members.items[3].id, 49);
    cr_assert_arr_eq(members.items[3].about, about, sizeof about);
    cr_assert_eq(octo_members_next(&members, 15), 50);
    cr_assert_eq(octo_members_next(&members, 4), 62, "the first of slot 2");
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD, .id = 62});
    cr_assert_eq(members.learners, 0x04);
    cr_assert_eq(octo_members_find(&members, 62), 0x04);
    cr_assert_eq(octo_members_find(&members, 2), 0);
    cr_assert_eq(octo_members_next(&members, 4), 0);
    members.id_last = OCTO_NODE_ID_MAX;
    cr_assert_eq(octo_members_next(&members, 15), 0);
}

Test(members, voter_becomes_a_learner_and_returns)
{
    struct octo_members members;

    octo_members_first(&members, 2);
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_DEMOTE, .id = 1});
    cr_assert_eq(members.voters, 0x4);
    cr_assert_eq(members.outgoing, 0x6);
    members = finished(&members);
    cr_assert_eq(members.learners, 0x2);
    cr_assert_eq(members.items[0].id, 1);
    members =
        changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_PROMOTE, .id = 1});
    cr_assert_eq(finished(&members).voters, 0x6);
}

Test(members, a_result_belongs_to_no_entry_yet)
{
    struct octo_members members;

    octo_members_first(&members, 3);
    members.index = 7;
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD, .id = 4});
    cr_assert_eq(members.index, 0);
    members.index = 8;
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_REMOVE, .id = 1});
    cr_assert_eq(members.index, 0);
    members.index = 9;
    cr_assert_eq(finished(&members).index, 0);
}

Test(members, refusals)
{
    struct octo_members members;
    struct octo_members next;
    const struct {
        struct octo_members_change change;
        enum octo_err err;
    } cases[] = {
        {{.kind = OCTO_MEMBERS_ADD, .id = 4}, OCTO_ERR_ID_USED},
        {{.kind = OCTO_MEMBERS_ADD, .id = 18}, OCTO_ERR_FULL},
        {{.kind = OCTO_MEMBERS_ADD, .id = 31}, OCTO_ERR_FULL},
        {{.kind = OCTO_MEMBERS_ADD, .id = OCTO_NODE_ID_MAX + 1}, OCTO_ERR_RANGE},
        {{.kind = OCTO_MEMBERS_REMOVE, .id = 2}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_ADD, .id = 18, .about_size = 129}, OCTO_ERR_RANGE},
        {{.kind = OCTO_MEMBERS_PROMOTE, .id = 1}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_PROMOTE, .id = 7}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_PROMOTE}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_DEMOTE, .id = 17}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_DEMOTE, .id = 1}, OCTO_ERR_LAST_VOTER},
        {{.kind = OCTO_MEMBERS_REMOVE, .id = 1}, OCTO_ERR_LAST_VOTER},
        {{.kind = OCTO_MEMBERS_REMOVE, .id = 3}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_SET, .voters = 0}, OCTO_ERR_LAST_VOTER},
        {{.kind = OCTO_MEMBERS_SET, .voters = 0x2, .learners = 0x4}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_SET, .voters = 0x8}, OCTO_ERR_NOT_FOUND},
        {{.kind = OCTO_MEMBERS_SET, .voters = 0x2, .learners = 0x2}, OCTO_ERR_RANGE},
        {{.id = 1}, OCTO_ERR_RANGE},
    };

    octo_members_first(&members, 1);
    members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD, .id = 17});
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        cr_assert_eq(octo_members_change(&members, &cases[i].change, 2, &next), cases[i].err,
                     "case %zu", i);
}

Test(members, bytes_come_back)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];
    uint8_t about[OCTO_MEMBER_ABOUT_MAX];
    struct octo_members members;
    struct octo_members read;

    memset(about, 0xab, sizeof about);
    octo_members_first(&members, 0);
    members.voters = members.used = 0x2;
    members.items[0].id = members.id_last = 1;
    for (octo_node_id id = 2; id <= OCTO_NODES_MAX; id++)
        members = changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_ADD,
                                                                 .id = 16 * id,
                                                                 .about = about,
                                                                 .about_size = 128});
    members =
        changed(&members, (struct octo_members_change){.kind = OCTO_MEMBERS_SET, .voters = 0xfffc});
    const uint32_t size = octo_members_encode(&members, bytes);
    cr_assert_eq(octo_members_decode(bytes, size, &read), OCTO_ERR_OK);
    cr_assert_arr_eq(&read, &members, sizeof read);

    for (uint32_t cut = 0; cut < size; cut++)
        cr_assert_eq(octo_members_decode(bytes, cut, &read), OCTO_ERR_MALFORMED, "%u bytes", cut);
    cr_assert_eq(octo_members_decode(bytes, size + 1, &read), OCTO_ERR_MALFORMED);
}

Test(members, what_nobody_writes_is_refused)
{
    static const struct {
        uint32_t at;
        uint8_t value;
    } cases[] = {
        {0, 0},     /* nobody votes */
        {0, 0x0f},  /* slot 0 */
        {0, 0x1e},  /* one who was never given a slot */
        {2, 0x0e},  /* joint with itself */
        {4, 0x02},  /* a voter learns */
        {8, 2},     /* an id above all that were given */
        {16, 0},    /* no id */
        {16, 2},    /* an id of another slot */
        {12, 1},    /* the last id is too high */
        {20, 1},    /* a member's is */
        {24, 1},    /* bytes that are not there */
        {25, 0xff}, /* too many */
    };
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX];
    struct octo_members members;

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        octo_members_first(&members, 3);
        const uint32_t size = octo_members_encode(&members, bytes);
        cr_assert_eq(size, 16 + 3 * 12);
        bytes[cases[i].at] = cases[i].value;
        cr_assert_eq(octo_members_decode(bytes, size, &members), OCTO_ERR_MALFORMED, "case %zu", i);
    }
}

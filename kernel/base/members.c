/* Members of a cluster: docs/internals/formats.md, "Members". */
#include "kernel/members.h"

#define SLOTS ((2u << OCTO_NODES_MAX) - 2) /* all slots, as a bit set */

enum {
    AT_VOTERS = 0,
    AT_OUTGOING = 2,
    AT_LEARNERS = 4,
    AT_USED = 6,
    AT_ID_LAST = 8,
    AT_MEMBERS = 16,
};
static_assert(AT_MEMBERS == OCTO_MEMBERS_HEADER_BYTES, "the header of docs/internals/formats.md");

void octo_members_first(struct octo_members *members, uint32_t node_count)
{
    octo_assert(node_count <= OCTO_NODES_MAX);
    memset(members, 0, sizeof *members);
    members->voters = (2u << node_count) - 2;
    members->used = members->voters;
    members->id_last = node_count;
    for (uint32_t slot = 1; slot <= node_count; slot++)
        members->items[slot - 1].id = slot;
}

/* ---- Majorities ---------------------------------------------------------------------------- */

static bool half_majority(uint32_t half, uint32_t set)
{
    return octo_members_count(half & set) > octo_members_count(half) / 2;
}

bool octo_members_majority(const struct octo_members *members, uint32_t set)
{
    return half_majority(members->voters, set) &&
           (members->outgoing == 0 || half_majority(members->outgoing, set));
}

/* Returns the highest value that a majority of the voters in `half` has reached. */
static uint64_t half_reach(uint32_t half, const uint64_t *values)
{
    uint64_t sorted[1 + OCTO_NODES_MAX]; /* descending, after a sentinel */
    size_t count = 0;

    sorted[0] = UINT64_MAX;
    sorted[1] = 0;
    for (; half != 0; half &= half - 1) {
        const uint64_t value = values[__builtin_ctz(half) - 1];
        uint64_t *at = &sorted[++count];
        for (; at[-1] < value; at--)
            *at = at[-1];
        *at = value;
    }
    return sorted[1 + count / 2];
}

uint64_t octo_members_reach(const struct octo_members *members, const uint64_t *values)
{
    const uint64_t reach = half_reach(members->voters, values);

    return members->outgoing == 0 ? reach
                                  : octo_min_u64(reach, half_reach(members->outgoing, values));
}

/* ---- Changes ------------------------------------------------------------------------------- */

static bool slot_free(const struct octo_members *members, octo_node_id id, uint32_t slot_count)
{
    return octo_slot(id) <= slot_count && members->items[octo_slot(id) - 1].id == 0;
}

octo_node_id octo_members_next(const struct octo_members *members, uint32_t slot_count)
{
    const uint64_t last = octo_min_u64(members->id_last + OCTO_NODES_MAX, OCTO_NODE_ID_MAX);

    for (octo_node_id id = members->id_last + 1; id <= last; id++) {
        if (slot_free(members, id, slot_count))
            return id;
    }
    return 0;
}

static void others_forget(struct octo_members *members)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if ((octo_members_all(members) & octo_members_bit(slot)) == 0)
            members->items[slot - 1] = (struct octo_member){.id = 0};
    }
}

static enum octo_err learner_add(struct octo_members *members,
                                 const struct octo_members_change *change, uint32_t slot_count)
{
    const uint32_t slot = octo_slot(change->id);

    if (change->about_size > OCTO_MEMBER_ABOUT_MAX || change->id > OCTO_NODE_ID_MAX)
        return OCTO_ERR_RANGE;
    if (change->id <= members->id_last)
        return OCTO_ERR_ID_USED;
    if (!slot_free(members, change->id, slot_count))
        return OCTO_ERR_FULL;
    struct octo_member *member = &members->items[slot - 1];
    *member = (struct octo_member){.id = change->id, .about_size = change->about_size};
    if (change->about_size > 0)
        memcpy(member->about, change->about, change->about_size);
    members->id_last = change->id;
    members->learners |= octo_members_bit(slot);
    members->used |= octo_members_bit(slot);
    return OCTO_ERR_OK;
}

static enum octo_err member_move(struct octo_members *members,
                                 const struct octo_members_change *change)
{
    if (octo_members_find(members, change->id) == 0)
        return OCTO_ERR_NOT_FOUND;
    if (change->about_size == 0 || change->about_size > OCTO_MEMBER_ABOUT_MAX)
        return OCTO_ERR_RANGE;
    struct octo_member *moved = &members->items[octo_slot(change->id) - 1];
    *moved = (struct octo_member){.id = change->id, .about_size = change->about_size};
    memcpy(moved->about, change->about, change->about_size);
    return OCTO_ERR_OK;
}

static enum octo_err abouts_complete(struct octo_members *members, const struct octo_member *known)
{
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        struct octo_member *member = &members->items[i];
        if (member->id == 0 || member->about_size != 0)
            continue;
        if (known[i].about_size > OCTO_MEMBER_ABOUT_MAX)
            return OCTO_ERR_RANGE;
        member->about_size = known[i].about_size;
        memcpy(member->about, known[i].about, member->about_size);
    }
    return OCTO_ERR_OK;
}

/* Computes the new voters and learners. Both stay unchanged if there is nothing to do. */
static enum octo_err roles_change(const struct octo_members *members,
                                  const struct octo_members_change *change, uint32_t *voters,
                                  uint32_t *learners)
{
    const uint32_t bit = octo_members_find(members, change->id);

    switch (change->kind) {
    case OCTO_MEMBERS_PROMOTE:
        *voters |= *learners & bit;
        *learners &= ~bit;
        return OCTO_ERR_OK;
    case OCTO_MEMBERS_DEMOTE:
        *learners |= *voters & bit;
        *voters &= ~bit;
        return OCTO_ERR_OK;
    case OCTO_MEMBERS_REMOVE:
        *learners &= ~bit;
        *voters &= ~bit;
        return OCTO_ERR_OK;
    case OCTO_MEMBERS_SET:
        if (((change->voters | change->learners) & ~octo_members_all(members)) != 0)
            return OCTO_ERR_NOT_FOUND;
        if ((change->voters & change->learners) != 0)
            return OCTO_ERR_RANGE;
        *voters = change->voters;
        *learners = change->learners;
        return OCTO_ERR_OK;
    case OCTO_MEMBERS_ADD:
    case OCTO_MEMBERS_MOVE:
        break;
    }
    return OCTO_ERR_RANGE;
}

enum octo_err octo_members_change(const struct octo_members *members,
                                  const struct octo_members_change *change, uint32_t slot_count,
                                  struct octo_members *next)
{
    octo_assert(members->outgoing == 0);
    *next = *members;
    next->index = 0;
    if (change->known != NULL && abouts_complete(next, change->known) != OCTO_ERR_OK)
        return OCTO_ERR_RANGE;
    if (change->kind == OCTO_MEMBERS_ADD)
        return learner_add(next, change, slot_count);
    if (change->kind == OCTO_MEMBERS_MOVE)
        return member_move(next, change);
    const enum octo_err err = roles_change(members, change, &next->voters, &next->learners);
    if (err != OCTO_ERR_OK)
        return err;
    if (next->voters == members->voters && next->learners == members->learners)
        return OCTO_ERR_NOT_FOUND;
    if (next->voters == 0)
        return OCTO_ERR_LAST_VOTER;
    if (next->voters != members->voters)
        next->outgoing = members->voters;
    others_forget(next);
    return OCTO_ERR_OK;
}

void octo_members_finish(const struct octo_members *members, struct octo_members *next)
{
    octo_assert(members->outgoing != 0);
    *next = *members;
    next->index = 0;
    next->outgoing = 0;
    others_forget(next);
}

/* ---- Bytes --------------------------------------------------------------------------------- */

uint32_t octo_members_encode(const struct octo_members *members, uint8_t at[OCTO_MEMBERS_BYTES_MAX])
{
    uint32_t size = AT_MEMBERS;

    octo_put_u16(at + AT_VOTERS, (uint16_t)members->voters);
    octo_put_u16(at + AT_OUTGOING, (uint16_t)members->outgoing);
    octo_put_u16(at + AT_LEARNERS, (uint16_t)members->learners);
    octo_put_u16(at + AT_USED, (uint16_t)members->used);
    octo_put_u64(at + AT_ID_LAST, members->id_last);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_member *member = &members->items[slot - 1];
        if ((octo_members_all(members) & octo_members_bit(slot)) == 0)
            continue;
        octo_put_u64(at + size, member->id);
        octo_put_u32(at + size + 8, member->about_size);
        memcpy(at + size + OCTO_MEMBER_HEADER_BYTES, member->about, member->about_size);
        size += OCTO_MEMBER_HEADER_BYTES + member->about_size;
    }
    return size;
}

/* Reads the next member, and returns its size, or 0 if it is invalid. */
static uint32_t member_decode(const uint8_t *at, uint32_t size, struct octo_member *member)
{
    if (size < OCTO_MEMBER_HEADER_BYTES)
        return 0;
    const uint32_t about_size = octo_get_u32(at + 8);
    if (about_size > OCTO_MEMBER_ABOUT_MAX || about_size > size - OCTO_MEMBER_HEADER_BYTES ||
        octo_get_u64(at) > OCTO_NODE_ID_MAX)
        return 0;
    member->id = octo_get_u32(at);
    member->about_size = about_size;
    memcpy(member->about, at + OCTO_MEMBER_HEADER_BYTES, about_size);
    return OCTO_MEMBER_HEADER_BYTES + about_size;
}

static bool sets_ok(const struct octo_members *members)
{
    const uint32_t all = octo_members_all(members);

    return members->voters != 0 && members->voters != members->outgoing &&
           (members->learners & members->voters) == 0 && (all & ~members->used) == 0 &&
           (members->used & ~SLOTS) == 0;
}

enum octo_err octo_members_decode(const uint8_t *at, uint32_t size, struct octo_members *members)
{
    memset(members, 0, sizeof *members);
    if (size < AT_MEMBERS || octo_get_u64(at + AT_ID_LAST) > OCTO_NODE_ID_MAX)
        return OCTO_ERR_MALFORMED;
    members->voters = octo_get_u16(at + AT_VOTERS);
    members->outgoing = octo_get_u16(at + AT_OUTGOING);
    members->learners = octo_get_u16(at + AT_LEARNERS);
    members->used = octo_get_u16(at + AT_USED);
    members->id_last = octo_get_u32(at + AT_ID_LAST);
    if (!sets_ok(members))
        return OCTO_ERR_MALFORMED;
    uint32_t used = AT_MEMBERS;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        struct octo_member member = {.id = 0};
        if ((octo_members_all(members) & octo_members_bit(slot)) == 0)
            continue;
        const uint32_t bytes = member_decode(at + used, size - used, &member);
        if (bytes == 0 || octo_slot(member.id) != slot || member.id > members->id_last)
            return OCTO_ERR_MALFORMED;
        members->items[slot - 1] = member;
        used += bytes;
    }
    return used == size ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

/* This applies random changes, valid or not, to a membership, and compares the results with
 * kernel/members.h and docs/internals/formats.md. */
#include "tests/drills/drills.h"

#define CHANGES 60u

static bool same(const struct octo_members *a, const struct octo_members *b)
{
    return a->index == b->index && a->id_last == b->id_last && a->voters == b->voters &&
           a->outgoing == b->outgoing && a->learners == b->learners && a->used == b->used &&
           memcmp(a->items, b->items, sizeof a->items) == 0;
}

static void departed_forget(struct octo_members *members)
{
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        if ((octo_members_all(members) >> (i + 1) & 1) == 0)
            memset(&members->items[i], 0, sizeof members->items[i]);
    }
}

/* Applies an ADD or a MOVE. */
static enum octo_err item_model(struct octo_members *model,
                                const struct octo_members_change *change, uint32_t slots)
{
    const uint32_t slot = octo_slot(change->id);
    const bool adds = change->kind == OCTO_MEMBERS_ADD;

    if (!adds && octo_members_find(model, change->id) == 0)
        return OCTO_ERR_NOT_FOUND;
    if (change->about_size > OCTO_MEMBER_ABOUT_MAX || change->id > OCTO_NODE_ID_MAX ||
        (!adds && change->about_size == 0))
        return OCTO_ERR_RANGE;
    if (adds && change->id <= model->id_last)
        return OCTO_ERR_ID_USED;
    if (adds && (slot > slots || model->items[slot - 1].id != 0))
        return OCTO_ERR_FULL;
    model->items[slot - 1] = (struct octo_member){change->id, change->about_size, {0}};
    memcpy(model->items[slot - 1].about, change->about, change->about_size);
    model->id_last = adds ? change->id : model->id_last;
    model->learners |= (uint32_t)adds << slot;
    model->used |= 1u << slot;
    return OCTO_ERR_OK;
}

/* Applies any other change, which gives each member a role or none. */
static enum octo_err roles_model(struct octo_members *model,
                                 const struct octo_members_change *change)
{
    const uint32_t bit = octo_members_find(model, change->id);
    const bool sets = change->kind == OCTO_MEMBERS_SET;
    const uint32_t voters =
        sets ? change->voters
             : (model->voters & ~bit) | (change->kind == OCTO_MEMBERS_PROMOTE) * bit;
    const uint32_t learners =
        sets ? change->learners
             : (model->learners & ~bit) | (change->kind == OCTO_MEMBERS_DEMOTE) * bit;

    if (((voters | learners) & ~octo_members_all(model)) != 0)
        return OCTO_ERR_NOT_FOUND;
    if (change->kind > OCTO_MEMBERS_MOVE || (voters & learners) != 0)
        return OCTO_ERR_RANGE;
    if (voters == model->voters && learners == model->learners)
        return OCTO_ERR_NOT_FOUND;
    model->outgoing = voters == model->voters ? 0 : model->voters;
    model->voters = voters;
    model->learners = learners;
    departed_forget(model);
    return voters == 0 ? OCTO_ERR_LAST_VOTER : OCTO_ERR_OK;
}

static bool sane(const struct octo_members *members)
{
    bool ok = members->voters != 0 && members->voters != members->outgoing &&
              (members->voters & members->learners) == 0 && members->used % 2 == 0 &&
              (octo_members_all(members) & ~members->used) == 0 &&
              members->id_last <= OCTO_NODE_ID_MAX;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const struct octo_member *const item = &members->items[slot - 1];
        if ((octo_members_all(members) >> slot & 1) != 0)
            ok = ok && octo_slot(item->id) == slot && item->id <= members->id_last &&
                 item->about_size <= OCTO_MEMBER_ABOUT_MAX;
    }
    return ok;
}

/* Bytes are accepted only if they are the encoding of a sane membership. */
static void bytes_judge(struct drill *drill, const struct octo_members *members)
{
    uint8_t bytes[OCTO_MEMBERS_BYTES_MAX + 1] = {0}, again[OCTO_MEMBERS_BYTES_MAX];
    struct octo_members read;
    const uint32_t size = octo_members_encode(members, bytes);

    memset(&read, 0xa5, sizeof read);
    EXPECT(octo_members_decode(bytes, size, &read) == OCTO_ERR_OK && same(&read, members));
    EXPECT(octo_members_decode(bytes, size + 1, &read) == OCTO_ERR_MALFORMED);
    EXPECT(octo_members_decode(bytes, drill_draw(drill, size), &read) == OCTO_ERR_MALFORMED);
    if (drill_draw(drill, 4) == 0)
        memcpy(bytes + 2, bytes, 2);
    else
        bytes[drill_draw(drill, 28)] ^= (uint8_t)(1u << drill_draw(drill, 8));
    if (octo_members_decode(bytes, size, &read) == OCTO_ERR_OK)
        EXPECT(sane(&read) && octo_members_encode(&read, again) == size &&
               memcmp(again, bytes, size) == 0);
}

static void next_judge(const struct octo_members *members, uint32_t slots)
{
    octo_node_id lowest = 0;

    for (octo_node_id id = members->id_last + OCTO_NODES_MAX; id > members->id_last; id--) {
        if (id <= OCTO_NODE_ID_MAX && octo_slot(id) <= slots &&
            members->items[octo_slot(id) - 1].id == 0)
            lowest = id;
    }
    EXPECT(octo_members_next(members, slots) == lowest);
}

static struct octo_members_change change_draw(struct drill *drill,
                                              const struct octo_members *members, uint32_t slots)
{
    static const uint8_t about[OCTO_MEMBER_ABOUT_MAX + 1] = "an address and a key";
    const uint32_t all = octo_members_all(members);
    const octo_node_id member = members->items[drill_draw(drill, slots)].id;
    const octo_node_id fresh = members->id_last + drill_draw(drill, 17);
    struct octo_members_change change = {.about = about};

    change.kind = (enum octo_members_change_kind)drill_among(drill, 1, 1, 1, 2, 2, 3, 4, 5, 6, 7);
    change.id = change.kind == OCTO_MEMBERS_ADD || member == 0 ? fresh : member;
    if (drill_draw(drill, 2 * CHANGES) == 0)
        change.id = OCTO_NODE_ID_MAX - drill_draw(drill, 3) + 1;
    change.about_size =
        (uint32_t)drill_among(drill, 0, 1, 20, OCTO_MEMBER_ABOUT_MAX, OCTO_MEMBER_ABOUT_MAX + 1);
    change.voters = all & drill_draw(drill, 1u << 16);
    change.learners = (uint32_t)drill_among(drill, all & ~change.voters, 0, all, 1u << slots);
    return change;
}

void drill_of_members(struct drill *drill)
{
    const uint32_t slots = (uint32_t)drill_among(drill, 2, 5, OCTO_NODES_MAX);
    struct octo_members members, model, next;

    memset(&members, 0xa5, sizeof members);
    octo_members_first(&members, 1 + drill_draw(drill, slots));
    for (uint32_t i = 0; i < CHANGES; i++) {
        EXPECT(sane(&members));
        const struct octo_members_change change = change_draw(drill, &members, slots);
        next_judge(&members, slots);
        bytes_judge(drill, &members);
        model = members;
        const enum octo_err err =
            change.kind == OCTO_MEMBERS_ADD || change.kind == OCTO_MEMBERS_MOVE
                ? item_model(&model, &change, slots)
                : roles_model(&model, &change);
        members.index = 1 + i;
        EXPECT(octo_members_change(&members, &change, slots, &next) == err);
        members.index = 0;
        if (err != OCTO_ERR_OK)
            continue;
        EXPECT(same(&next, &model));
        members = next;
        if (next.outgoing == 0)
            continue;
        bytes_judge(drill, &next);
        next.index = 1 + i;
        octo_members_finish(&next, &members);
        model.outgoing = 0;
        departed_forget(&model);
        EXPECT(same(&members, &model));
    }
}

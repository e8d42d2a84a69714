/* The members of a cluster: who votes, who learns, and what a majority of them is.
 *
 * A value, derived from log and snapshot: a MEMBERS entry brings the next one, and the newest entry
 * in a node's log counts, committed or not (Raft, section 6). Where it is truncated away, the one
 * before counts again. A cluster whose log has none has the voters 1 .. node_count that it was
 * formatted with.
 *
 * A member has an *id*, given once and never again: messages, votes and directories name it by
 * that. Its *slot* (octo_slot) is its place in sets and tables, and free for a later id when it has
 * left.
 *
 *     voters 1 2 3 ──> joint: 1 2 3 and 1 2 4 ──> voters 1 2 4
 *
 * Who votes changes in two entries. While the first, a *joint* one, is the newest, everything takes
 * a majority of the voters before (`outgoing`) and one of those after (`voters`). Learners get all
 * entries and never count, so that they come and go in one.
 */
#ifndef OCTO_KERNEL_MEMBERS_H
#define OCTO_KERNEL_MEMBERS_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_MEMBER_ABOUT_MAX 128u

struct octo_member {
    octo_node_id id;                      /* 0: nobody has this slot */
    uint32_t about_size;                  /* bytes */
    uint8_t about[OCTO_MEMBER_ABOUT_MAX]; /* the host's: an address and a key, say */
};

/* Sets of slots are bits: 1 << slot. */
struct octo_members {
    octo_index index;     /* of the entry that brought it; 0: the directory was formatted so */
    octo_node_id id_last; /* the highest id that was ever given */
    uint32_t voters;      /* none: this node has joined, and its log does not say yet whom */
    uint32_t outgoing;    /* joint: those who voted before; else 0 */
    uint32_t learners;
    uint32_t used;                            /* all slots that were ever given */
    struct octo_member items[OCTO_NODES_MAX]; /* [slot - 1] */
};

static inline uint32_t octo_members_bit(uint32_t slot)
{
    return 1u << slot;
}

/* octo_members_find: the set of the member with this id; empty if there is none, whoever has its
 * slot. */
static inline uint32_t octo_members_find(const struct octo_members *members, octo_node_id id)
{
    return id != 0 && members->items[octo_slot(id) - 1].id == id ? octo_members_bit(octo_slot(id))
                                                                 : 0;
}

/* octo_members_count: how many slots a set holds. */
static inline uint32_t octo_members_count(uint32_t set)
{
    uint32_t count = 0;
    for (; set != 0; set &= set - 1)
        count++;
    return count;
}

/* octo_members_voting: those whose votes count, in a joint state of both halves. octo_members_all:
 * these and the learners. */
static inline uint32_t octo_members_voting(const struct octo_members *members)
{
    return members->voters | members->outgoing;
}

static inline uint32_t octo_members_all(const struct octo_members *members)
{
    return octo_members_voting(members) | members->learners;
}

/* octo_members_first makes the voters 1 .. node_count, whose ids are their slots; 0: nobody. */
void octo_members_first(struct octo_members *members, uint32_t node_count);

/* octo_members_majority: whether `set` holds more than half of the voters, and in a joint state
 * more than half of those before, too. */
bool octo_members_majority(const struct octo_members *members, uint32_t set);

/* octo_members_reach is the highest value that such a majority has reached, of one value for each
 * slot (values[slot - 1]); 0 if nobody votes. */
uint64_t octo_members_reach(const struct octo_members *members, const uint64_t *values);

/* ---- Changes ------------------------------------------------------------------------------- */

enum octo_members_change_kind {
    OCTO_MEMBERS_ADD = 1,     /* a new learner */
    OCTO_MEMBERS_PROMOTE = 2, /* a learner votes */
    OCTO_MEMBERS_DEMOTE = 3,  /* a voter becomes a learner */
    OCTO_MEMBERS_REMOVE = 4,  /* a voter or a learner is no member any more */
    OCTO_MEMBERS_SET = 5,     /* exactly these vote, and exactly those learn; all others go */
};

struct octo_members_change {
    enum octo_members_change_kind kind;
    octo_node_id id;      /* of the member; ADD: octo_members_next, or a later one. Not of SET */
    uint32_t voters;      /* SET: slots of members, as bits */
    uint32_t learners;    /* SET: likewise */
    uint32_t about_size;  /* ADD */
    const uint8_t *about; /* ADD: valid during the call */
    /* NULL, or one for each slot, [slot - 1]: members without an `about`, as those are that began
     * the cluster, get it from here. */
    const struct octo_member *known;
};

/* octo_members_next is the least id above all that were given whose slot is free, of the slots
 * 1 .. slot_count; 0: there is none. */
octo_node_id octo_members_next(const struct octo_members *members, uint32_t slot_count);

/* octo_members_change makes the set that follows upon `members`, which is not joint, by a change:
 * joint if it is about who votes. Slots are 1 .. slot_count.
 *   ID_USED     ADD: the id is not above all that were given before
 *   FULL        ADD: its slot is taken, or above slot_count
 *   NOT_FOUND   no such member, or none that this can be done to
 *   LAST_VOTER  nobody would vote
 *   RANGE       no such change or id, or `about` is too long */
enum octo_err octo_members_change(const struct octo_members *members,
                                  const struct octo_members_change *change, uint32_t slot_count,
                                  struct octo_members *next) OCTO_MUST_USE;

/* octo_members_finish makes the set that follows upon a joint one. */
void octo_members_finish(const struct octo_members *members, struct octo_members *next);

/* ---- Bytes --------------------------------------------------------------------------------- */

/* In a MEMBERS entry and in a snapshot: docs/formats.md, "Members". */
#define OCTO_MEMBERS_HEADER_BYTES 16u
#define OCTO_MEMBER_HEADER_BYTES  12u
#define OCTO_MEMBERS_BYTES_MAX   \
    (OCTO_MEMBERS_HEADER_BYTES + \
     OCTO_NODES_MAX * (OCTO_MEMBER_HEADER_BYTES + OCTO_MEMBER_ABOUT_MAX))

/* octo_members_encode returns the size. `index` is not among the bytes: decoding leaves it 0.
 * MALFORMED: no correct node writes such bytes. */
uint32_t octo_members_encode(const struct octo_members *members,
                             uint8_t at[OCTO_MEMBERS_BYTES_MAX]);
enum octo_err octo_members_decode(const uint8_t *at, uint32_t size,
                                  struct octo_members *members) OCTO_MUST_USE;

OCTO_C_END

#endif

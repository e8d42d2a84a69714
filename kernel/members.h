/* This header defines the membership of a cluster: its voters, its learners and its quorums.
 *
 * The membership is a value that is derived from the log and the snapshot. A MEMBERS entry sets a
 * new membership. A node uses the newest such entry in its log, whether or not it is committed
 * (Raft paper, section 6). If that entry is truncated, the previous membership applies again.
 * Without any such entry, the voters are the nodes 1 .. node_count with which the cluster was
 * formatted.
 *
 * Each member has an ID that is never reused. Messages, votes and directories refer to the member
 * by its ID. Its slot (octo_slot) is its position in sets and tables. After the member has left, a
 * later ID may reuse the slot.
 *
 *     voters 1 2 3  ──>  joint: 1 2 3 and 1 2 4  ──>  voters 1 2 4
 *
 * A change of voters uses joint consensus and takes two entries. While the first, joint entry is
 * the newest, every decision needs a majority of the old voters (`outgoing`) and a majority of the
 * new ones (`voters`). Learners receive all entries but never count toward a quorum, so adding or
 * removing a learner takes one entry.
 */
#ifndef OCTO_KERNEL_MEMBERS_H
#define OCTO_KERNEL_MEMBERS_H

#include "kernel/base.h"

OCTO_C_BEGIN

#define OCTO_MEMBER_ABOUT_MAX 128u

struct octo_member {
    octo_node_id id;     /* This is 0 if the slot is free. */
    uint32_t about_size; /* This is the size of `about` in bytes. */
    /* The host defines this metadata, such as an address and a key. */
    uint8_t about[OCTO_MEMBER_ABOUT_MAX];
};

/* A set of members is a bit set, with the bit 1 << slot for each member. */
struct octo_members {
    /* The entry at this index set the membership. It is 0 for the initial membership. */
    octo_index index;
    octo_node_id id_last; /* This is the highest ID that was ever assigned. */
    uint32_t voters;      /* This is empty on a joining node whose log has no membership yet. */
    uint32_t outgoing;    /* These are the old voters during joint consensus, and otherwise 0. */
    uint32_t learners;
    uint32_t used;                            /* These are all slots that were ever assigned. */
    struct octo_member items[OCTO_NODES_MAX]; /* The index is slot - 1. */
};

static inline uint32_t octo_members_bit(uint32_t slot)
{
    return 1u << slot;
}

/* octo_members_find returns the set that contains only the member with this ID. The set is empty if
 * there is no such member, even if another member has the same slot. */
static inline uint32_t octo_members_find(const struct octo_members *members, octo_node_id id)
{
    return id != 0 && members->items[octo_slot(id) - 1].id == id ? octo_members_bit(octo_slot(id))
                                                                 : 0;
}

/* octo_members_count returns the number of slots in a set. */
static inline uint32_t octo_members_count(uint32_t set)
{
    uint32_t count = 0;
    for (; set != 0; set &= set - 1)
        count++;
    return count;
}

/* octo_members_voting returns all voters, including the old ones during joint consensus. */
static inline uint32_t octo_members_voting(const struct octo_members *members)
{
    return members->voters | members->outgoing;
}

/* octo_members_all returns all voters and learners. */
static inline uint32_t octo_members_all(const struct octo_members *members)
{
    return octo_members_voting(members) | members->learners;
}

/* octo_members_first creates the initial membership. The voters are the nodes 1 .. node_count,
 * whose IDs equal their slots. With 0, the membership is empty. */
void octo_members_first(struct octo_members *members, uint32_t node_count);

/* octo_members_majority returns true if `set` is a quorum. It must contain more than half of the
 * voters and, during joint consensus, more than half of the old voters. */
bool octo_members_majority(const struct octo_members *members, uint32_t set);

/* octo_members_reach returns the highest value that a quorum has reached, given one value per slot
 * in values[slot - 1]. It returns 0 if there are no voters. */
uint64_t octo_members_reach(const struct octo_members *members, const uint64_t *values);

/* ---- Changes ------------------------------------------------------------------------------- */

enum octo_members_change_kind {
    OCTO_MEMBERS_ADD = 1,     /* This adds a new learner. */
    OCTO_MEMBERS_PROMOTE = 2, /* This turns a learner into a voter. */
    OCTO_MEMBERS_DEMOTE = 3,  /* This turns a voter into a learner. */
    OCTO_MEMBERS_REMOVE = 4,  /* This removes a voter or a learner. */
    OCTO_MEMBERS_SET = 5,     /* This sets the voters and learners, and removes all others. */
    /* This replaces a member's metadata. The leader first asks all members whether they can follow
     * that, which needs config.versions, and waits for up to an election timeout. A member that
     * does not answer counts if it has said so earlier in this term, and with CHECK_NONE. The
     * member that moves need not have reported at all. */
    OCTO_MEMBERS_MOVE = 6,
};

/* A leader refuses a change of voters unless a majority of the resulting voters responds and one of
 * them can lead. This selects the evidence that it requires. */
enum octo_members_check {
    /* A node counts if it has responded within an election timeout. The decision is immediate. */
    OCTO_MEMBERS_CHECK_RECENT = 0,
    /* A node counts if it responds after the request. The leader asks all members, and waits for up
     * to an election timeout. This also detects a node that has only just failed. */
    OCTO_MEMBERS_CHECK_PROBE = 1,
    /* The change is forced, even if a promoted learner has not caught up. The cluster is then
     * unavailable until enough of the resulting voters respond. */
    OCTO_MEMBERS_CHECK_NONE = 2,
};

struct octo_members_change {
    enum octo_members_change_kind kind;
    /* This is the member to change. For ADD it is the result of octo_members_next or a higher ID.
     * SET does not use it. */
    octo_node_id id;
    uint32_t voters;      /* For SET, this is the set of voters. */
    uint32_t learners;    /* For SET, this is the set of learners. */
    uint32_t about_size;  /* For ADD and MOVE, this is the size of `about`. */
    const uint8_t *about; /* This metadata must be valid during the call. */
    /* This is NULL, or an array with one element per slot, indexed by slot - 1. It supplies the
     * metadata for members that have no `about`, such as the initial members. */
    const struct octo_member *known;
    enum octo_members_check check;
};

/* octo_members_next returns the lowest ID that is above all IDs assigned so far and maps to a free
 * slot in 1 .. slot_count. It returns 0 if there is none. */
octo_node_id octo_members_next(const struct octo_members *members, uint32_t slot_count);

/* octo_members_change computes the membership that results from applying `change` to `members`,
 * which must not be joint. The result is joint if the voters change. The usable slots are 1 ..
 * slot_count. The errors are:
 * - ID_USED: the ID of an ADD is not above all IDs assigned so far.
 * - FULL: the slot of an ADD is in use or above slot_count.
 * - NOT_FOUND: there is no such member, or the change does not apply to its role.
 * - LAST_VOTER: no voter would remain.
 * - RANGE: the kind or the ID is invalid, or `about` is too long. */
enum octo_err octo_members_change(const struct octo_members *members,
                                  const struct octo_members_change *change, uint32_t slot_count,
                                  struct octo_members *next) OCTO_MUST_USE;

/* octo_members_finish computes the membership that ends joint consensus. `members` must be
 * joint. */
void octo_members_finish(const struct octo_members *members, struct octo_members *next);

/* ---- Encoding ------------------------------------------------------------------------------ */

/* MEMBERS entries and snapshots use this encoding (docs/internals/formats.md, "Members"). */
#define OCTO_MEMBERS_HEADER_BYTES 16u
#define OCTO_MEMBER_HEADER_BYTES  12u
#define OCTO_MEMBERS_BYTES_MAX   \
    (OCTO_MEMBERS_HEADER_BYTES + \
     OCTO_NODES_MAX * (OCTO_MEMBER_HEADER_BYTES + OCTO_MEMBER_ABOUT_MAX))

/* octo_members_encode encodes the membership, except for `index`, and returns the size in bytes. */
uint32_t octo_members_encode(const struct octo_members *members,
                             uint8_t at[OCTO_MEMBERS_BYTES_MAX]);
/* octo_members_decode decodes a membership and sets `index` to 0. It returns MALFORMED for any
 * input that a correct node would not write. */
enum octo_err octo_members_decode(const uint8_t *at, uint32_t size,
                                  struct octo_members *members) OCTO_MUST_USE;

OCTO_C_END

#endif

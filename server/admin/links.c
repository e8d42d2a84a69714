#include "server/base/text.h"
#include "server/process/state.h"

#define SLOTS_SHIFT 44u
#define SLOTS_MASK  ((uint64_t)UINT16_MAX << SLOTS_SHIFT)
#define NUMBER_MASK ((UINT64_C(1) << SLOTS_SHIFT) - 1)
#define OF_POLL     (UINT64_C(1) << 62)
#define PASSED_ON   (UINT64_C(1) << 63)

#define REPORT       1u
#define REPORT_BYTES 5u
#define PAIR_BYTES   64u /* This is enough for the text about one link. */

static_assert(OCTO_NODES_MAX < 16, "a set of slots has 16 bits");

/* ---- Tokens ---------------------------------------------------------------------------------- */

/* A report may outlive the poller's process, so the count alone would not be unique. */
uint64_t admin_links_token(struct octo_server *server)
{
    return OF_POLL | ((server->now + ++server->admin.last_token) & NUMBER_MASK);
}

uint64_t admin_links_poll_of(uint64_t token)
{
    return token & ~SLOTS_MASK;
}

static uint64_t token_with(uint64_t token, uint32_t slots)
{
    return admin_links_poll_of(token) | (uint64_t)slots << SLOTS_SHIFT;
}

static uint32_t slots_of(uint64_t token)
{
    return (uint32_t)((token & SLOTS_MASK) >> SLOTS_SHIFT);
}

static uint32_t slots_above(uint32_t slot)
{
    return ~(2 * octo_members_bit(slot) - 1);
}

/* The node in the lower slot tries the link. */
uint64_t admin_links_question_token(const struct admin_links *links, uint64_t token, uint32_t slot,
                                    uint32_t others)
{
    return token_with(token, others & slots_above(slot) & ~(uint32_t)links->reached[slot - 1]);
}

/* ---- The node that is polled ----------------------------------------------------------------- */

static void slots_send(struct octo_server *server, uint32_t slots, enum server_frame kind,
                       uint64_t token, const void *bytes, size_t size)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if ((slots & octo_members_bit(slot)) != 0 && server_peers_up(server, id))
            (void)admin_frame_send(server, id, kind, token, bytes, size); /* The poll repeats. */
    }
}

void admin_links_asked(struct octo_server *server, octo_node_id from, uint64_t token)
{
    if ((token & (OF_POLL | PASSED_ON)) == OF_POLL)
        slots_send(server, slots_of(token), SERVER_FRAME_COMMAND,
                   token_with(token, octo_members_bit(octo_slot(from))) | PASSED_ON, ADMIN_QUESTION,
                   sizeof ADMIN_QUESTION - 1);
}

bool admin_links_answered(struct octo_server *server, octo_node_id from, uint64_t token)
{
    uint8_t report[REPORT_BYTES] = {REPORT};

    if ((token & PASSED_ON) == 0)
        return false;
    octo_put_u32(report + 1, from);
    slots_send(server, slots_of(token), SERVER_FRAME_ANSWER, token & ~PASSED_ON, report,
               sizeof report);
    return true;
}

/* ---- The poller ------------------------------------------------------------------------------ */

void admin_links_note(struct admin_links *links, const struct octo_members *members,
                      octo_node_id from, const uint8_t *bytes, uint32_t size)
{
    if (size < REPORT_BYTES || bytes[0] != REPORT)
        return;
    const octo_node_id peer = octo_get_u32(bytes + 1);
    if (octo_members_find(members, from) == 0 || octo_members_find(members, peer) == 0)
        return;
    links->reached[octo_slot(from) - 1] |= (uint16_t)octo_members_bit(octo_slot(peer));
    links->reached[octo_slot(peer) - 1] |= (uint16_t)octo_members_bit(octo_slot(from));
}

/* Returns those of `nodes` in higher slots to which the node in a slot has no link. */
static uint32_t unreached(const struct admin_links *links, uint32_t slot, uint32_t nodes)
{
    return (nodes & octo_members_bit(slot)) != 0
               ? nodes & slots_above(slot) & ~(uint32_t)links->reached[slot - 1]
               : 0;
}

/* Each level leaves out a node, and a quorum can spare at most seven of each set of voters. */
bool admin_links_quorum(const struct admin_links *links, const struct octo_members *members,
                        uint32_t nodes, uint32_t candidates)
{
    if (!octo_members_majority(members, nodes) || (nodes & candidates) == 0)
        return false;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const uint32_t missing = unreached(links, slot, nodes);
        if (missing != 0)
            return admin_links_quorum(links, members, nodes & ~missing, candidates) ||
                   admin_links_quorum(links, members, nodes & ~octo_members_bit(slot), candidates);
    }
    return true;
}

void admin_links_put(struct octo_buffer *out, const struct admin_links *links,
                     const struct octo_members *members, uint32_t nodes, uint32_t spare_bytes)
{
    const char *separator = "";

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        for (uint32_t set = unreached(links, slot, nodes); set != 0; set &= set - 1) {
            if (out->size + PAIR_BYTES + spare_bytes >= out->capacity) {
                octo_put(out, "; ...");
                return;
            }
            octo_put(out, "%snodes %u and %u cannot reach each other", separator,
                     members->items[slot - 1].id, members->items[__builtin_ctz(set) - 1].id);
            separator = "; ";
        }
    }
}

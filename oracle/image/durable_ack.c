/* durable-ack: when a node makes a promise, the promised state is in the durable image, as a disk
 * without silent corruption would hold it.
 *
 * These are promises:
 * - a granted vote, or a vote request, which implies the node's vote for itself
 * - a granted append
 * - the node's own report that an index is durable, because a leader counts itself by that
 *
 * The oracle remembers each promise. It must be in the image after every crash, and in the memory
 * of the next incarnation, until a later leader replaces the log. */
#include "oracle/oracle_state.h"

#include <stdio.h>

/* ---- Entries --------------------------------------------------------------------------------- */

/* Describes what the image lacks, for the verdict's message. */
static void image_shortfall(const struct oracle_node *node, octo_index index, uint64_t chain,
                            char *text, size_t size)
{
    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        const struct oracle_copy *held = &node->image.log_copies[i];
        const struct oracle_log *log = &held->log;
        const char *log_copy = i == 0 ? "main" : "recovery";
        if (held->unfounded || index < log->base.index)
            (void)snprintf(text, size,
                           "its %s topic goes on from index %" PRIu64
                           ", and no durable snapshot covers what was before",
                           log_copy, log->base.index);
        else if (index > log->last)
            (void)snprintf(text, size, "its %s topic durably ends at %" PRIu64, log_copy,
                           log->last);
        else if (oracle_log_chain(log, index) != chain)
            (void)snprintf(text, size,
                           "its %s topic durably holds another entry there (term %" PRIu64 ")",
                           log_copy, oracle_log_term(log, index));
        else if (held->contradiction)
            (void)snprintf(text, size, "a marker in its %s topic contradicts the records",
                           log_copy);
        else if (index > held->marked)
            (void)snprintf(text, size,
                           "no durable marker in its %s topic covers more than %" PRIu64, log_copy,
                           held->marked);
        else
            continue;
        return;
    }
}

void oracle_promise_move(struct octo_oracles *oracles, struct oracle_node *node, octo_index index)
{
    node->acked = index;
    node->acked_term = oracle_log_term(&node->log, index);
    node->acked_chain = oracle_log_chain(&node->log, index);
    node->acked_event = oracles->event;
}

/* After silent corruption, a torn or failed repair leaves old entries in only one log copy, and the
 * node continues. The log up to its later promises is then complete only in that copy. */
static bool one_copy_promises(const struct oracle_node *node, octo_index index, uint64_t chain)
{
    for (uint32_t i = 0; i < ORACLE_COPIES; i++) {
        const struct oracle_copy *log_copy = &node->image.log_copies[i];
        if (!log_copy->unfounded && !log_copy->contradiction && index <= log_copy->marked &&
            oracle_log_has(&log_copy->log, index, chain))
            return true;
    }
    return false;
}

/* Returns true if a leader's snapshot is durable but not yet installed, and replaces this index.
 * Conflicting entries and all later ones are about to be dropped, although their writes in flight
 * may still reach the disk. */
static bool is_replaced_soon(const struct oracle_node *node, octo_index index)
{
    const struct oracle_point *at = &node->image.snapshot.at;

    return node->saved < at->index &&
           (index <= at->index || !oracle_log_has(&node->log, at->index, at->chain));
}

static bool image_promises(struct octo_oracles *oracles, const struct oracle_node *node,
                           octo_index index, uint64_t chain)
{
    return (oracle_image_holds(oracles, node, index, chain) &&
            oracle_image_marked(oracles, node, index)) ||
           (node->lied && one_copy_promises(node, index, chain));
}

/* Checks the node's claim that its log is durable up to `index`. */
static void log_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                         octo_index index, const char *how)
{
    struct oracle_node *node = step->node;

    if (index <= node->acked)
        return; /* already checked, and the log is unchanged up to there */
    if (index > node->log.last) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " %s index " SAY_ENTRY ", but its log ends at " SAY_ENTRY, node->id,
                     how, index, node->log.last);
        return;
    }
    const uint64_t chain = oracle_log_chain(&node->log, index);
    oracle_image_refresh(oracles, node, step->images);
    if (image_promises(oracles, node, index, chain)) {
        oracle_promise_move(oracles, node, index);
        return;
    }
    char text[128] = "";
    image_shortfall(node, index, chain, text, sizeof text);
    oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                 SAY_NODE " %s index " SAY_ENTRY " (term %" PRIu64 "), but %s", node->id, how,
                 index, oracle_log_term(&node->log, index), text);
}

void oracle_durable(struct octo_oracles *oracles, const struct oracle_step *step, octo_index index)
{
    struct oracle_node *node = step->node;

    if (index > node->acked && index <= node->log.last) {
        oracle_image_refresh(oracles, node, step->images);
        if (is_replaced_soon(node, index) &&
            !image_promises(oracles, node, index, oracle_log_chain(&node->log, index)))
            return;
    }
    log_promised(oracles, step, index, "takes for durable");
}

/* ---- Votes and terms ------------------------------------------------------------------------- */

static void promised(struct octo_oracles *oracles, struct oracle_node *node, octo_term term)
{
    if (term <= node->promised)
        return;
    node->promised = term;
    node->promised_event = oracles->event;
}

static void vote_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                          octo_term term, octo_node_id candidate)
{
    struct oracle_node *node = step->node;
    const struct oracle_ballot *ballot = &node->image.ballot;

    oracle_voted(oracles, node->id, candidate, term);
    if (oracles->stopped)
        return;
    oracle_image_ballot(oracles, node, step->images);
    if (!ballot->known || ballot->term != term || ballot->vote != candidate) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_ELECTION SAY_NODE " votes for " SAY_NODE " in term %" PRIu64
                                             ", but durable is term %" PRIu64 ", vote " SAY_NODE
                                             "%s",
                     node->id, candidate, term, ballot->term, ballot->vote,
                     ballot->known ? "" : " (unreadable)");
        return;
    }
    if (ballot->copies < 2) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_ELECTION SAY_NODE " votes for " SAY_NODE " in term %" PRIu64
                                             ", but only one copy of that is durable",
                     node->id, candidate, term);
        return;
    }
    promised(oracles, node, term);
    if (term < node->vote_term)
        return;
    node->vote_term = term;
    node->vote = candidate;
    node->vote_event = oracles->event;
}

bool oracle_vote_own(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct oracle_ballot *ballot = &step->node->image.ballot;

    oracle_image_ballot(oracles, step->node, step->images);
    return ballot->known && ballot->term == step->view.term && ballot->vote == step->node->id;
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* The term of an acknowledgement must be durable, like the entries that it acknowledges. */
static void term_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                          octo_term term, octo_index index)
{
    struct oracle_node *node = step->node;
    const struct oracle_ballot *ballot = &node->image.ballot;

    oracle_image_ballot(oracles, node, step->images);
    if (!ballot->known || ballot->term < term) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " acknowledges index " SAY_ENTRY " in term %" PRIu64
                              ", but durable is term %" PRIu64 "%s",
                     node->id, index, term, ballot->term, ballot->known ? "" : " (unreadable)");
        return;
    }
    promised(oracles, node, term);
}

/* A node that has confirmed a leader must not restart in an older term. */
static void confirm_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                             octo_term term)
{
    struct oracle_node *node = step->node;
    const struct oracle_ballot *ballot = &node->image.ballot;

    oracle_image_ballot(oracles, node, step->images);
    if (!ballot->known || ballot->term < term) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " confirms that it follows in term %" PRIu64
                              ", but durable is term %" PRIu64 "%s",
                     node->id, term, ballot->term, ballot->known ? "" : " (unreadable)");
        return;
    }
    promised(oracles, node, term);
}

static void append_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                            octo_term term, octo_index index)
{
    const struct oracle_node *node = step->node;

    log_promised(oracles, step, index, "acknowledges");
    if (oracles->stopped)
        return;
    /* Committed entries need no verification by the leader. After a boot, those are the snapshot's
     * entries. */
    const octo_index verified =
        octo_max_u64(node->verified_term == term ? node->verified : 0, step->view.commit);
    if (index > verified) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " acknowledges index " SAY_ENTRY " in term %" PRIu64
                              ", whose leader has verified its log up to " SAY_ENTRY " only",
                     node->id, index, term, verified);
        return;
    }
    term_promised(oracles, step, term, index);
}

/* A node that reports a snapshot as installed claims that all entries up to its index are committed
 * and durable here. */
static void snapshot_promised(struct octo_oracles *oracles, const struct oracle_step *step,
                              octo_term term, octo_index index)
{
    const struct oracle_node *node = step->node;

    log_promised(oracles, step, index, "acknowledges a snapshot at");
    if (oracles->stopped)
        return;
    if (index > node->commit) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_SNAPSHOT SAY_NODE " acknowledges a snapshot at index " SAY_ENTRY
                                             ", but has committed " SAY_ENTRY " only",
                     node->id, index, node->commit);
        return;
    }
    term_promised(oracles, step, term, index);
}

static bool message_promises(const struct octo_effect *effect)
{
    const uint8_t *bytes = effect->send.bytes;

    switch ((enum octo_message_type)bytes[ORACLE_MESSAGE_TYPE]) {
    case OCTO_MESSAGE_VOTE_REQUEST:
    case OCTO_MESSAGE_TRANSFER_VOTE_REQUEST:
    case OCTO_MESSAGE_CONFIRM_RESPONSE:
        return true;
    case OCTO_MESSAGE_PRE_VOTE_RESPONSE:
    case OCTO_MESSAGE_VOTE_RESPONSE:
    case OCTO_MESSAGE_APPEND_RESPONSE:
        return bytes[ORACLE_RESPONSE_GRANTED] != 0;
    case OCTO_MESSAGE_SNAPSHOT_RESPONSE:
        return effect->send.size > ORACLE_SNAPSHOT_INSTALLED &&
               bytes[ORACLE_SNAPSHOT_INSTALLED] != 0;
    case OCTO_MESSAGE_NONE:
    case OCTO_MESSAGE_PRE_VOTE_REQUEST:
    case OCTO_MESSAGE_APPEND_REQUEST:
    case OCTO_MESSAGE_SNAPSHOT_REQUEST:
    case OCTO_MESSAGE_FETCH_REQUEST:
    case OCTO_MESSAGE_FETCH_RESPONSE:
    case OCTO_MESSAGE_CONFIRM_REQUEST:
    case OCTO_MESSAGE_TIMEOUT_NOW:
    case OCTO_MESSAGE_STANDING:
    case OCTO_MESSAGE_LEASE_REQUEST:
    case OCTO_MESSAGE_LEASE_RESPONSE:
    case OCTO_MESSAGE_READ_INDEX_REQUEST:
    case OCTO_MESSAGE_READ_INDEX_RESPONSE:
    case OCTO_MESSAGE_CHUNK_REQUEST:
    case OCTO_MESSAGE_CHUNK_RESPONSE:
    case OCTO_MESSAGE_VERSION_REQUEST:
    case OCTO_MESSAGE_VERSION_RESPONSE:
    case OCTO_MESSAGE_LOG_TIME:
    case OCTO_MESSAGE_LOG_END:
        break;
    }
    return false;
}

void oracle_send(struct octo_oracles *oracles, const struct oracle_step *step,
                 const struct octo_effect *effect)
{
    const uint8_t *bytes = effect->send.bytes;
    const octo_term term = octo_get_u64(bytes + ORACLE_MESSAGE_TERM);
    const uint8_t type = bytes[ORACLE_MESSAGE_TYPE];

    if (!message_promises(effect))
        return;
    if (type == OCTO_MESSAGE_PRE_VOTE_RESPONSE) { /* a pre-vote is not a promise */
        oracle_lead_helped(oracles, step, effect->send.to);
        return;
    }
    if (!step->node->ready) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " makes a promise to " SAY_NODE " in term %" PRIu64
                              " while it is still starting",
                     step->node->id, effect->send.to, term);
        return;
    }
    if (type == OCTO_MESSAGE_VOTE_REQUEST || type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST) {
        vote_promised(oracles, step, term, step->node->id);
        oracle_candidate_says(oracles, step, bytes);
    } else if (type == OCTO_MESSAGE_VOTE_RESPONSE) {
        vote_promised(oracles, step, term, effect->send.to);
    } else if (type == OCTO_MESSAGE_APPEND_RESPONSE) {
        append_promised(oracles, step, term, octo_get_u64(bytes + ORACLE_RESPONSE_INDEX));
    } else if (type == OCTO_MESSAGE_CONFIRM_RESPONSE) {
        confirm_promised(oracles, step, term);
    } else {
        snapshot_promised(oracles, step, term, octo_get_u64(bytes + ORACLE_SNAPSHOT_INDEX));
    }
}

/* ---- Afterwards ------------------------------------------------------------------------------ */

/* Terms never fall along a log, so no entry of the promised term can be committed after a snapshot
 * of a later term. A snapshot that a leader has just sent may be of an earlier term and still
 * replace the log, because a later term has committed its entries. */
static bool snapshot_contradicts(const struct octo_oracles *oracles, const struct oracle_node *node)
{
    const struct oracle_point *at = &node->image.snapshot.at;
    const bool replaces = at->index > node->saved && oracle_promise_overtaken(oracles, node);

    return (at->term > node->acked_term || replaces) &&
           oracle_committed_is(oracles, at->index, at->chain);
}

/* Returns true if the image still holds what the node acknowledged, in one of these forms:
 * - in its log
 * - in a snapshot, which may have another entry there if a leader has replaced it
 * - as its watermark (the acknowledged high-water mark), if the node is allowed to lose data
 * - after silent corruption, in only one log copy, if a crash has torn the sector under repair */
static bool acked_kept(struct octo_oracles *oracles, struct oracle_node *node,
                       const struct octo_images *images)
{
    if (oracle_image_covers(oracles, node, node->acked) || snapshot_contradicts(oracles, node))
        return true;
    if (oracle_image_holds(oracles, node, node->acked, node->acked_chain) &&
        oracle_image_marked(oracles, node, node->acked))
        return true;
    const struct oracle_found found = oracle_image_found(oracles, node, images);
    const struct oracle_marker *marker = &found.marker;
    if (node->lied && found.acked)
        return true;
    /* If a commit marker is corrupted in both copies, the entries that it covered remain. The boot
     * rewrites them, over the marker if that was the last record, and writes a new marker. */
    if (oracle_may_lose(node) && oracle_image_holds(oracles, node, node->acked, node->acked_chain))
        return true;
    /* If a log's snapshot is lost, a boot takes the log's end as the watermark, with or without a
     * commit marker. */
    if (oracle_may_lose(node) && found.unfounded &&
        oracle_position_reaches(found.last.term, found.last.index, node->acked_term, node->acked))
        return true;
    /* It also takes the position of a commit marker that its log does not reach. */
    return node->impaired && marker->found &&
           (oracle_position_reaches(marker->floor_term, marker->floor_index, node->acked_term,
                                    node->acked) ||
            oracle_position_reaches(marker->term, marker->index, node->acked_term, node->acked));
}

/* Entries that were lost earlier are still owed: the image must cover them with the node's
 * watermark, or hold them again. */
static bool owed_kept(const struct oracle_node *node, const struct oracle_found *found)
{
    const struct oracle_marker *marker = &found->marker;

    return node->owed_index == 0 ||
           oracle_position_reaches(found->last.term, found->last.index, node->owed_term,
                                   node->owed_index) ||
           (marker->found && oracle_position_reaches(marker->floor_term, marker->floor_index,
                                                     node->owed_term, node->owed_index));
}

static bool log_kept(struct octo_oracles *oracles, struct oracle_node *node,
                     const struct octo_images *images)
{
    struct oracle_found found = {.acked = false};
    char text[160] = "";

    if (node->owed_index != 0)
        found = oracle_image_found(oracles, node, images);
    if (!acked_kept(oracles, node, images)) {
        image_shortfall(node, node->acked, node->acked_chain, text, sizeof text);
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " has lost index " SAY_ENTRY ", which it promised at event " SAY_EVENT
                              ": %s",
                     node->id, node->acked, node->acked_event, text);
    } else if (!owed_kept(node, &found)) {
        oracle_break(
            oracles, OCTO_PROPERTY_DURABLE_ACK,
            SAY_NODE " has lost its floor: it acknowledged index " SAY_ENTRY " (term %" PRIu64
                     "), durable is a log up to " SAY_ENTRY " (term %" PRIu64 ")",
            node->id, node->owed_index, node->owed_term, found.last.index, found.last.term);
    } else if (node->saved > node->image.snapshot.at.index && !node->impaired) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_SNAPSHOT SAY_NODE " has lost its snapshot at index " SAY_ENTRY
                                             "; the durable one ends at " SAY_ENTRY,
                     node->id, node->saved, node->image.snapshot.at.index);
    }
    return !oracles->stopped;
}

void oracle_promises_kept(struct octo_oracles *oracles, struct oracle_node *node,
                          const struct octo_images *images)
{
    const struct oracle_ballot *ballot = &node->image.ballot;

    if (!node->log_erased && !log_kept(oracles, node, images))
        return;
    if (node->promised != 0 && (!ballot->known || ballot->term < node->promised)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " has lost term %" PRIu64
                              ", in which it made a promise at event " SAY_EVENT
                              ": durable is term %" PRIu64 "%s",
                     node->id, node->promised, node->promised_event, ballot->term,
                     ballot->known ? "" : " (unreadable)");
        return;
    }
    if (node->vote_term != 0 && ballot->term == node->vote_term && ballot->vote != node->vote)
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_ELECTION SAY_NODE " has lost its vote for " SAY_NODE " in term %" PRIu64
                                             ", given at event " SAY_EVENT ": durable is " SAY_NODE,
                     node->id, node->vote, node->vote_term, node->vote_event, ballot->vote);
}

void oracle_promises_remembered(struct octo_oracles *oracles, const struct oracle_step *step,
                                const struct octo_trace *ready)
{
    const struct oracle_node *node = step->node;
    const octo_term term = ready->words[0];
    const octo_node_id vote = (octo_node_id)ready->words[1];

    oracle_watermark_ready(oracles, step);
    if (oracles->stopped)
        return;
    if (term < node->promised) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " starts in term %" PRIu64 ", having made a promise in term %" PRIu64
                              " at event " SAY_EVENT,
                     node->id, term, node->promised, node->promised_event);
        return;
    }
    if (node->vote_term != 0 && term == node->vote_term && vote != node->vote)
        oracle_break(oracles, OCTO_PROPERTY_VOTE_ONCE,
                     SAY_NODE " starts in term %" PRIu64 " with a vote for " SAY_NODE
                              ", having voted for " SAY_NODE " at event " SAY_EVENT,
                     node->id, term, vote, node->vote, node->vote_event);
}

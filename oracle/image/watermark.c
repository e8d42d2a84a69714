/* Checks which data a node may lose, and its state after a restart.
 *
 * A node that finds acknowledged entries damaged in both log copies starts with a *watermark*: the
 * high-water mark of its acknowledgements. It votes by that position, does not campaign, and
 * acknowledges only entries that it has received again. Only a node that the fault budget allows to
 * lose that much may do so (durable-ack). The lost entries are *owed* until its log reaches that
 * position.
 *
 * Without silent corruption, the image determines a node's state after a power loss, however often
 * the node crashes before its next READY (recovery-idempotent). */
#include "oracle/oracle_state.h"

/* ---- Positions ------------------------------------------------------------------------------- */

static void position_raise(struct oracle_point *position, octo_term term, octo_index index)
{
    if (index == 0 || oracle_position_reaches(position->term, position->index, term, index))
        return;
    *position = (struct oracle_point){.index = index, .term = term};
}

/* Raises `position` to the one that a boot will vote by if its log is shorter: the position and the
 * watermark of the current commit marker. That is the marker with the highest sequence number, or
 * the later one in a tie. */
static void image_watermark_raise(const struct oracle_node *node, struct oracle_point *position)
{
    const struct oracle_marker *a = &node->image.log_copies[0].marker;
    const struct oracle_marker *b = &node->image.log_copies[1].marker;
    const bool second = b->found && (!a->found || b->sequence > a->sequence ||
                                     (b->sequence == a->sequence && b->place > a->place));
    const struct oracle_marker *marker = second ? b : a;

    if (!marker->found)
        return;
    if (!node->ready)
        position_raise(position, marker->term, marker->index);
    position_raise(position, marker->floor_term, marker->floor_index);
}

struct oracle_point oracle_watermark_position(const struct oracle_node *node,
                                              const struct oracle_log *log)
{
    struct oracle_point position = {
        .index = log->last,
        .term = oracle_log_term(log, log->last),
        .chain = oracle_log_chain(log, log->last),
    };

    position_raise(&position, node->owed_term, node->owed_index);
    position_raise(&position, node->floor_term, node->floor_index);
    if (!node->ready)
        image_watermark_raise(node, &position);
    return position;
}

/* A running node that has its lost entries back in memory keeps its watermark on disk. */
struct oracle_point oracle_watermark_durable(const struct oracle_node *node)
{
    struct oracle_point position = oracle_watermark_position(node, oracle_image_log(node));

    image_watermark_raise(node, &position);
    return position;
}

bool oracle_watermark_ahead(const struct oracle_node *node, const struct oracle_log *log)
{
    const struct oracle_point position = oracle_watermark_position(node, log);

    return position.index != log->last || position.term != oracle_log_term(log, log->last);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

void octo_oracles_impaired(struct octo_oracles *oracles, octo_node_id node, bool impaired)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    oracles->nodes[node].impaired = impaired;
}

void octo_oracles_damaged(struct octo_oracles *oracles, octo_node_id node)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    oracles->nodes[node].predicted.valid = false;
    oracles->nodes[node].lied = true;
}

void octo_oracles_wiped(struct octo_oracles *oracles, octo_node_id id)
{
    octo_assert(id >= 1);
    octo_assert(id <= oracles->config.node_count);
    struct oracle_node *node = &oracles->nodes[id];
    octo_assert(!node->ready);
    node->wiped = true;
    node->predicted.valid = false;
}

void octo_oracles_log_erased(struct octo_oracles *oracles, octo_node_id id)
{
    octo_oracles_impaired(oracles, id, true);
    octo_oracles_damaged(oracles, id);
    oracles->nodes[id].log_erased = true;
}

/* The log lacks acknowledged entries, which are owed from now on. */
static void loss_note(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const octo_index last = node->log.last;

    if (!oracle_position_reaches(node->owed_term, node->owed_index, node->acked_term,
                                 node->acked)) {
        node->owed_term = node->acked_term;
        node->owed_index = node->acked;
    }
    /* The remaining entries stay promised, if they are part of what was acknowledged. */
    oracle_image_refresh(oracles, node, step->images);
    const bool held = last < node->acked &&
                      oracle_image_holds(oracles, node, last, oracle_log_chain(&node->log, last)) &&
                      oracle_image_marked(oracles, node, last);
    oracle_promise_move(oracles, node, held ? last : node->log.base.index);
}

static void watermark_allowed(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct oracle_node *node = step->node;

    if (step->view.floor_index != 0 && !node->impaired)
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " says that it lost entries up to index " SAY_ENTRY " (term %" PRIu64
                              "): the budget does not cover that loss",
                     node->id, step->view.floor_index, step->view.floor_term);
}

void oracle_watermark_ready(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const struct octo_node_view *view = &step->view;

    /* Entries can be durable before their term is. The node has then not acknowledged them, and a
     * watermark at the end of its last promised term covers all that it has acknowledged. So does
     * a snapshot of a later term, which ends that watermark at once. */
    if (node->log_erased && node->acked_term > node->promised &&
        (node->log.base.term > node->promised ||
         oracle_position_reaches(view->floor_term, view->floor_index, node->promised, node->acked)))
        oracle_promise_move(oracles, node, node->log.base.index);
    node->log_erased = false;
    if (node->wiped && (node->promised != 0 || node->acked != 0)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " starts with an empty disk, having made a promise in term %" PRIu64
                              " and acknowledged index " SAY_ENTRY,
                     node->id, node->promised, node->acked);
        return;
    }
    watermark_allowed(oracles, step);
    if (oracles->stopped)
        return;
    /* Terms never fall along a log, so no entry of the promised term can be committed after a
     * snapshot of a later term. A snapshot of an earlier term may also have replaced the log. */
    const bool replaced = node->log.base.index != 0 && node->log.last == node->log.base.index &&
                          oracle_promise_overtaken(oracles, node);
    if (node->acked <= node->log.base.index || node->acked_term < node->log.base.term || replaced) {
        oracle_promise_move(oracles, node, node->log.base.index);
        return;
    }
    if (oracle_log_has(&node->log, node->acked, node->acked_chain))
        return;
    if (view->floor_index == 0 || !oracle_position_reaches(view->floor_term, view->floor_index,
                                                           node->acked_term, node->acked)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE " starts without entry " SAY_ENTRY " (term %" PRIu64
                              ") that it promised at event " SAY_EVENT
                              "; its log ends at " SAY_ENTRY ", its floor is %" PRIu64
                              " (term %" PRIu64 ")",
                     node->id, node->acked, node->acked_term, node->acked_event, node->log.last,
                     view->floor_index, view->floor_term);
        return;
    }
    loss_note(oracles, step);
}

void oracle_watermark_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const struct oracle_log *log = &node->log;
    const struct octo_node_view *view = &step->view;

    node->floor_term = view->floor_term;
    node->floor_index = view->floor_index;
    watermark_allowed(oracles, step);
    if (node->owed_index == 0 || oracles->stopped)
        return;
    if (oracle_position_reaches(oracle_log_term(log, log->last), log->last, node->owed_term,
                                node->owed_index)) {
        node->owed_term = 0;
        node->owed_index = 0;
        return;
    }
    if (!oracle_position_reaches(view->floor_term, view->floor_index, node->owed_term,
                                 node->owed_index))
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     SAY_NODE "'s floor is index " SAY_ENTRY " (term %" PRIu64
                              "), but it acknowledged %" PRIu64 " (term %" PRIu64
                              "), and its log ends at " SAY_ENTRY,
                     node->id, view->floor_index, view->floor_term, node->owed_index,
                     node->owed_term, log->last);
}

/* ---- Starting again -------------------------------------------------------------------------- */

void oracle_predict(struct octo_oracles *oracles, struct oracle_node *node, bool power_loss,
                    const struct octo_images *images)
{
    /* Only a power loss allows a prediction, because a killed process leaves more data in the page
     * cache. */
    if (power_loss && !node->predicted.valid && node->started)
        node->predicted = (struct oracle_prediction){
            .valid = true,
            .last = node->wiped ? (struct oracle_point){.index = 0}
                                : oracle_image_found(oracles, node, images).start,
            .ballot = node->image.ballot,
        };
}

void oracle_predicted(struct octo_oracles *oracles, const struct oracle_step *step,
                      const struct octo_trace *ready)
{
    struct oracle_node *node = step->node;
    const struct oracle_prediction before = node->predicted;
    const octo_index last = ready->words[2];

    node->predicted.valid = false;
    node->started = true;
    if (!before.valid)
        return;
    oracles->cases[OCTO_PROPERTY_RECOVERY_IDEMPOTENT]++;
    if (last != before.last.index || !oracle_log_has(&node->log, last, before.last.chain)) {
        oracle_break(oracles, OCTO_PROPERTY_RECOVERY_IDEMPOTENT,
                     SAY_NODE " starts with a log up to index " SAY_ENTRY
                              "; after the power loss its disk held %" PRIu64 " (term %" PRIu64
                              ")%s",
                     node->id, last, before.last.index, before.last.term,
                     last == before.last.index ? ", another entry" : "");
        return;
    }
    if (!before.ballot.known)
        return;
    if (ready->words[0] != before.ballot.term || ready->words[1] != before.ballot.vote)
        oracle_break(oracles, OCTO_PROPERTY_RECOVERY_IDEMPOTENT,
                     ABOUT_ELECTION SAY_NODE " starts in term %" PRIu64 " with vote n%" PRIu64
                                             "; after the power loss its disk held term %" PRIu64
                                             ", vote " SAY_NODE,
                     node->id, ready->words[0], ready->words[1], before.ballot.term,
                     before.ballot.vote);
}

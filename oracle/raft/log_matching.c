/* log-matching: entries with the same index and term are equal and have the same prefix. Raft,
 * section 5.3.
 *
 * An entry's chain hash covers the entry and all entries before it, and is computed here from the
 * entries that the node reports. So only the mapping (index, term) -> chain must agree, which takes
 * O(1) per append. */
#include "oracle/oracle_state.h"

/* Returns the item for `term` in the list at `index`. The list's first item is in the table
 * itself. */
static struct oracle_position *position_find(struct octo_oracles *oracles, octo_index index,
                                             octo_term term)
{
    struct oracle_position *position = oracle_table_at(&oracles->positions, index - 1);

    while (position != NULL && position->term != term)
        position = position->more;
    return position;
}

static void position_add(struct octo_oracles *oracles, const struct oracle_step *step,
                         octo_index index, const struct oracle_slot *slot)
{
    struct oracle_position *first = NULL;
    struct oracle_position *made = NULL;

    if (index > oracles->position_count) {
        octo_assert(index == oracles->position_count + 1); /* logs have no gaps */
        if (!oracle_table_reserve(oracles, &oracles->positions, index))
            return;
        oracles->position_count = index;
        made = oracle_table_at(&oracles->positions, index - 1);
    } else {
        first = oracle_table_at(&oracles->positions, index - 1);
        made = octo_arena_alloc(oracles->arena, sizeof *made);
        if (made == NULL) {
            oracle_memory_full(oracles);
            return;
        }
    }
    *made = (struct oracle_position){
        .term = slot->term,
        .chain = slot->chain,
        .event = oracles->event,
        .node = step->node->id,
        .more = first == NULL ? NULL : first->more,
    };
    if (first != NULL)
        first->more = made;
}

static void position_match(struct octo_oracles *oracles, const struct oracle_step *step,
                           octo_index index, const struct oracle_slot *slot)
{
    const struct oracle_position *known =
        index > oracles->position_count ? NULL : position_find(oracles, index, slot->term);

    if (known == NULL) {
        position_add(oracles, step, index, slot);
        return;
    }
    if (known->chain != slot->chain)
        oracle_break(oracles, OCTO_PROPERTY_LOG_MATCHING,
                     SAY_NODE "'s log up to index " SAY_ENTRY " (term %" PRIu64
                              ") is not the one that " SAY_NODE " had at event " SAY_EVENT,
                     step->node->id, index, slot->term, known->node, known->event);
}

/* Checks the rules that a single log must satisfy. */
static bool entry_sound(struct octo_oracles *oracles, const struct oracle_step *step,
                        const struct octo_entry *entry, octo_term term_before, uint64_t chain)
{
    const octo_node_id id = step->node->id;

    if (entry->term == 0 || entry->term < term_before) {
        oracle_break(oracles, OCTO_PROPERTY_LOG_MATCHING,
                     SAY_NODE "'s entry " SAY_ENTRY " is of term %" PRIu64
                              ", the one before it of term %" PRIu64,
                     id, entry->index, entry->term, term_before);
        return false;
    }
    if (entry->chain != chain) {
        oracle_break(oracles, OCTO_PROPERTY_ASSERT,
                     SAY_NODE "'s chain at index " SAY_ENTRY " is not that of its entries", id,
                     entry->index);
        return false;
    }
    return true;
}

/* ---- The base ------------------------------------------------------------------------------ */

static bool base_sound(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const struct octo_node_view *view = &step->view;

    if (!oracle_committed_is(oracles, view->base, view->base_chain) ||
        (view->base != 0 && oracle_committed_at(oracles, view->base)->term != view->base_term)) {
        oracle_break(oracles, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                     SAY_NODE "'s log begins after index " SAY_ENTRY " (term %" PRIu64
                              "), and what it stands on is not what the cluster committed",
                     node->id, view->base, view->base_term);
        return false;
    }
    oracle_image_refresh(oracles, node, step->images);
    if (oracles->stopped)
        return false;
    if (view->base > node->image.snapshot.at.index && !oracle_may_lose(node)) {
        oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK,
                     ABOUT_SNAPSHOT SAY_NODE " drops its entries up to index " SAY_ENTRY
                                             ", but its durable snapshot ends at " SAY_ENTRY,
                     node->id, view->base, node->image.snapshot.at.index);
        return false;
    }
    return true;
}

/* The log does not contain the new base, so a leader's snapshot has replaced it. */
static octo_index log_replaced(struct octo_oracles *oracles, const struct oracle_step *step,
                               const struct oracle_point *base)
{
    struct oracle_node *node = step->node;

    if (node->led != 0 && node->led == step->view.term && node->log.last > node->log.base.index)
        oracle_break(oracles, OCTO_PROPERTY_LEADER_APPEND_ONLY,
                     ABOUT_SNAPSHOT SAY_NODE " replaces its log up to index " SAY_ENTRY
                                             " by a snapshot in term %" PRIu64 ", which it led",
                     node->id, node->log.last, step->view.term);
    oracle_log_restart(&node->log, base);
    return base->index + 1;
}

__attribute__((noinline)) static octo_index base_moved(struct octo_oracles *oracles,
                                                       const struct oracle_step *step, bool ready)
{
    struct oracle_node *node = step->node;
    const struct octo_node_view *view = &step->view;
    const struct oracle_point base = {view->base, view->base_term, view->base_chain};

    if (!ready && base.index < node->log.base.index) {
        oracle_break(oracles, OCTO_PROPERTY_LOG_MATCHING,
                     SAY_NODE "'s log begins after index " SAY_ENTRY
                              ", having begun after " SAY_ENTRY,
                     node->id, base.index, node->log.base.index);
        return 0;
    }
    if (!base_sound(oracles, step))
        return 0;
    octo_index from = 0;
    if (ready)
        oracle_log_restart(&node->log, &base);
    else if (oracle_log_has(&node->log, base.index, base.chain))
        node->log.base = base; /* the same log, with fewer entries in memory */
    else
        from = log_replaced(oracles, step, &base);
    return from;
}

octo_index oracle_log_base(struct octo_oracles *oracles, const struct oracle_step *step, bool ready)
{
    const struct oracle_point *base = &step->node->log.base;

    if (!ready && step->view.base == base->index && step->view.base_chain == base->chain)
        return 0;
    return base_moved(oracles, step, ready);
}

/* ---- Entries ------------------------------------------------------------------------------- */

static bool end_sound(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct octo_node_view *view = &step->view;

    if (view->last < view->base || view->last - view->base > oracles->config.log_entries_max) {
        oracle_break(oracles, OCTO_PROPERTY_BOUNDED,
                     SAY_NODE "'s log goes from index " SAY_ENTRY " to " SAY_ENTRY
                              ", beyond its limit of %u entries",
                     step->node->id, view->base, view->last, oracles->config.log_entries_max);
        return false;
    }
    return oracle_table_reserve(oracles, &step->node->log.slots, view->last);
}

void oracle_log_read(struct octo_oracles *oracles, const struct oracle_step *step, octo_index from)
{
    struct oracle_log *log = &step->node->log;
    const octo_index last = step->view.last;

    octo_assert(from > log->base.index && from <= log->last + 1);
    if (!end_sound(oracles, step))
        return;
    log->last = from - 1;
    struct oracle_slot before = {.term = oracle_log_term(log, from - 1),
                                 .chain = oracle_log_chain(log, from - 1)};
    for (octo_index index = from; index <= last && !oracles->stopped; index++) {
        struct octo_entry entry;
        if (!octo_node_entry(step->seen->node, index, &entry)) {
            oracle_break(oracles, OCTO_PROPERTY_LOG_MATCHING,
                         SAY_NODE " has no entry " SAY_ENTRY
                                  ", although its log ends at " SAY_ENTRY,
                         step->node->id, index, last);
            return;
        }
        struct oracle_slot *slot = oracle_slot(log, index);
        *slot = (struct oracle_slot){
            .term = entry.term,
            .chain = oracle_chain_kept(oracles->chains, before.chain, &entry),
        };
        if (!entry_sound(oracles, step, &entry, before.term, slot->chain))
            return;
        log->last = index;
        before = *slot;
        position_match(oracles, step, index, slot);
        if (entry.kind == OCTO_ENTRY_MEMBERS && !oracles->stopped)
            oracle_members_read(oracles, &entry);
        if (entry.time != 0 && entry.term == step->view.term && !oracles->stopped &&
            step->view.role == OCTO_ROLE_LEADER)
            oracle_time_stamped(oracles, step, &entry);
    }
}

/* convergence: after healing, logs and states agree with the committed sequence and its replay. */
#include "oracle/oracle_state.h"

/* Returns the first committed index at which the node's log differs, or 0 if there is none. The log
 * may begin after a snapshot. The oracles' copy of the log is always compared. The node's entries
 * are read again only if oracle_thorough selects this node. */
static octo_index log_differs(const struct octo_oracles *oracles, octo_node_id id,
                              const struct octo_node *node)
{
    const octo_index committed = oracles->committed_count;
    const octo_index common = oracle_committed_common(oracles, &oracles->nodes[id].log);
    struct octo_node_view view;

    octo_node_look(node, &view);
    if (common < committed)
        return common + 1;
    if (!oracle_committed_is(oracles, view.base, view.base_chain))
        return view.base;
    uint64_t chain = view.base_chain;
    for (octo_index index = view.base + 1; index <= committed && oracle_thorough(oracles, id);
         index++) {
        struct octo_entry entry;
        if (!octo_node_entry(node, index, &entry))
            return index;
        chain = oracle_chain(chain, &entry);
        if (chain != oracle_committed_at(oracles, index)->chain)
            return index;
    }
    return 0;
}

static bool log_converges(struct octo_oracles *oracles, octo_node_id id,
                          const struct octo_node *node)
{
    const octo_index index = log_differs(oracles, id, node);

    if (index == 0)
        return true;
    oracle_break(oracles, OCTO_PROPERTY_CONVERGENCE,
                 SAY_NODE " ends without the committed entry " SAY_ENTRY " (term %" PRIu64 ")", id,
                 index, oracle_committed_at(oracles, index)->term);
    return false;
}

static bool position_converges(struct octo_oracles *oracles, octo_node_id id,
                               const struct octo_node *node)
{
    const octo_index committed = oracles->committed_count;
    struct octo_node_view view;

    octo_node_look(node, &view);
    if (view.commit == committed && view.applied == committed)
        return true;
    oracle_break(oracles, OCTO_PROPERTY_CONVERGENCE,
                 ABOUT_STATE SAY_NODE " (%s) ends at commit %" PRIu64 ", applied " SAY_ENTRY
                                      "; the cluster at " SAY_ENTRY,
                 id, octo_role_text(view.role), view.commit, view.applied, committed);
    return false;
}

static bool time_converges(struct octo_oracles *oracles, octo_node_id id,
                           const struct octo_node *node)
{
    struct octo_node_view view;

    octo_node_look(node, &view);
    if (view.time == oracles->time)
        return true;
    oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                 SAY_NODE " ends at log time %" PRIu64 "; the committed entries say %" PRIu64, id,
                 view.time, oracles->time);
    return false;
}

static void digest_broken(struct octo_oracles *oracles, octo_node_id id, uint64_t digest)
{
    const octo_index repeated = oracle_replay_again(oracles, *oracles->arena, digest);

    if (repeated != 0) {
        const struct oracle_committed *again = oracle_committed_at(oracles, repeated);
        oracle_break(oracles, OCTO_PROPERTY_EXACTLY_ONCE,
                     SAY_NODE "'s state is the one after repeated commands took effect again, e.g. "
                              "command " SAY_SEQUENCE " of client " SAY_CLIENT
                              " at index " SAY_ENTRY,
                     id, again->sequence, again->client, repeated);
        return;
    }
    oracle_break(oracles, OCTO_PROPERTY_CONVERGENCE,
                 ABOUT_STATE SAY_NODE "'s state (%016" PRIx64 ") is not what the %" PRIu64
                                      " committed entries give",
                 id, digest, oracles->committed_count);
}

void oracle_convergence(struct octo_oracles *oracles, const struct octo_node *const *nodes,
                        const uint64_t *digest)
{
    for (octo_node_id id = 1; id <= oracles->config.node_count && !oracles->stopped; id++) {
        const struct octo_node *node = nodes[id - 1];
        if (node == NULL)
            continue;
        oracles->cases[OCTO_PROPERTY_CONVERGENCE]++;
        oracles->cases[OCTO_PROPERTY_LOG_TIME] += oracles->time != 0;
        if (!position_converges(oracles, id, node) || !log_converges(oracles, id, node) ||
            !time_converges(oracles, id, node))
            return;
        if (digest == NULL)
            continue;
        const struct octo_machine *code = oracles->nodes[id].machine;
        const uint64_t own = octo_node_digest(node, code != NULL ? code : oracles->config.machine);
        if (own != *digest)
            digest_broken(oracles, id, own);
    }
}

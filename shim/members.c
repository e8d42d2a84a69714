#include "shim/members.h"
#include "shim/host/host.h"

#include <stdio.h>

/* Whether a leader can take that node in; then `member` says where it is. */
static enum octo_err newcomer_judge(struct octo_host *host, const struct octo_members *members,
                                    const struct octo_shim_node *node, struct octo_member *member,
                                    char why[OCTO_SHIM_WHY_BYTES])
{
    if (!octo_about_encode(node, member)) {
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "the new node lacks a key or an address");
        return OCTO_ERR_RANGE;
    }
    if (octo_members_next(members, OCTO_NODES_MAX) == 0) {
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES,
                       "a cluster has at most %u members: remove one first", OCTO_NODES_MAX);
        return OCTO_ERR_FULL;
    }
    if (!octo_contacts_open(host, why, OCTO_SHIM_WHY_BYTES))
        return OCTO_ERR_RANGE;
    const octo_node_id twin =
        octo_roster_twin(&host->contacts.roster, octo_members_all(members), node);
    if (twin == 0)
        return OCTO_ERR_OK;
    (void)snprintf(
        why, OCTO_SHIM_WHY_BYTES,
        "node %u has that key or that address: if the new one takes its place, remove it first",
        twin);
    return OCTO_ERR_IDENTITY;
}

/* Those who began the cluster are in nobody's log yet. Whose address is too long for it stays known
 * by settings alone. */
static void known_fill(const struct octo_roster *roster, const struct octo_members *members,
                       struct octo_member known[OCTO_NODES_MAX])
{
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        struct octo_shim_node node = roster->nodes[i];
        known[i].about_size = 0;
        if (!octo_roster_has(roster, members->items[i].id) || octo_about_encode(&node, &known[i]))
            continue;
        node.client_address = NULL;
        (void)octo_about_encode(&node, &known[i]);
    }
}

bool octo_host_change(struct octo_host *host, void *asker, const struct octo_admin_change *wanted)
{
    const bool adds = wanted->kind == OCTO_MEMBERS_ADD;
    struct octo_member known[OCTO_NODES_MAX];
    struct octo_member member = {.id = 0};
    struct octo_members members;
    char why[OCTO_SHIM_WHY_BYTES];

    if (host->core.node == NULL || host->core.halted != OCTO_ERR_OK || host->stopping)
        return false;
    octo_node_members(host->core.node, &members);
    if (adds && host->core.view.role == OCTO_ROLE_LEADER) { /* else the kernel refuses */
        const enum octo_err err = newcomer_judge(host, &members, &wanted->node, &member, why);
        if (err != OCTO_ERR_OK) {
            octo_admin_refuse(asker, err, why);
            return true;
        }
    }
    known_fill(&host->contacts.roster, &members, known);
    const struct octo_members_change change = {
        .kind = wanted->kind,
        .id = adds ? octo_members_next(&members, OCTO_NODES_MAX) : wanted->node.id,
        .about = member.about,
        .about_size = member.about_size,
        .known = known};
    struct octo_event event = {
        .kind = OCTO_EVENT_MEMBERS,
        .members = {.token = octo_askers_add(&host->member_askers, asker), .change = &change}};
    if (event.members.token == 0)
        return false;
    octo_host_step(host, &event);
    return true;
}

void octo_host_changed(struct octo_host *host, const struct octo_effect *effect)
{
    void *asker = octo_askers_take(&host->member_askers, effect->members.token);
    struct octo_members members;

    if (asker == NULL)
        return;
    octo_node_members(host->core.node, &members);
    octo_admin_changed(asker, effect->members.status, effect->members.leader, members.id_last);
}

void octo_host_change_follow(struct octo_host *host)
{
    if (host->core.view.role == OCTO_ROLE_LEADER && host->core.halted == OCTO_ERR_OK)
        return;
    for (void *asker; (asker = octo_askers_first(&host->member_askers)) != NULL;)
        octo_admin_changed(asker, OCTO_ERR_TIMED_OUT, host->core.view.leader, 0);
}

const char *octo_member_text(const struct octo_members *members, octo_node_id id)
{
    const uint32_t bit = octo_members_find(members, id);

    if ((members->voters & bit) != 0)
        return "voter";
    if ((members->outgoing & bit) != 0)
        return "leaving";
    return (members->learners & bit) != 0 ? "learner" : "none";
}

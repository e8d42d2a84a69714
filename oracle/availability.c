/* availability: a healthy majority answers in time. The bound is the sum of the delays that a
 * correct cluster may incur in sequence (see oracle.h). Elections are repeated when votes split,
 * but a cluster usually needs only one or two of the rounds that the bound allows. */
#include "oracle/oracle_state.h"

#include <stdio.h>

/* A node must read its log, or receive a snapshot, before it counts towards a majority. A simulated
 * log has at most a few dozen segments in two copies, which a boot reads in several passes and then
 * repairs. */
#define BOOT_DISK   1000u
/* A snapshot has some tens of chunks, and a boot tries an unreadable sector 33 times. */
#define BOOT_STEPS  100u
/* Each round waits up to two timeouts. Even if one round in five has split votes, all of them fail
 * in fewer than one of 10^8 elections. */
#define ELECTIONS   12u
/* A leader that cannot serve goes silent after two timeouts (kernel/raft/yield.c), and its
 * followers wait up to two more. */
#define STEP_DOWN   4u
#define ROUND_TRIPS 4u /* messages of a pre-vote and a vote */

/* A node whose clock runs too fast wins elections, and steps down before any node can answer. After
 * this many such terms, its timeout is longer than that of all other nodes (IN_VAIN_USUAL and
 * DOUBLINGS_MAX in kernel/raft/election.c: two of them for each term that it leads). */
#define LEADS_AWAY 5u

octo_time_ns octo_service_bound(const struct octo_service *service)
{
    const octo_time_ns boot =
        BOOT_DISK * service->disk_ns + BOOT_STEPS * (service->message_ns + service->retry_ns);
    const octo_time_ns step_down = STEP_DOWN * service->election_ns;
    const octo_time_ns election =
        2 * service->election_ns + service->disk_ns + ROUND_TRIPS * service->message_ns;

    return service->reconnect_ns + boot + step_down + ELECTIONS * election +
           service->node_count * service->timeout_ns;
}

void octo_oracles_sound(struct octo_oracles *oracles, const struct octo_service *service,
                        octo_time_ns since)
{
    oracles->sound_since = since;
    oracles->sound_leaders = 0;
    oracles->sound_leaders_max = ELECTIONS + LEADS_AWAY * service->clocks_away;
}

static int node_say(const struct octo_oracles *oracles, octo_node_id id,
                    const struct octo_node *node, char *text, size_t size)
{
    struct octo_node_view view = {.role = OCTO_ROLE_HALTED};

    if (node == NULL)
        return snprintf(text, size, "; n%u is down", id);
    octo_node_look(node, &view);
    switch (view.role) {
    case OCTO_ROLE_STARTING:
        return snprintf(text, size, "; n%u reads its log", id);
    case OCTO_ROLE_HALTED:
        return snprintf(text, size, "; n%u has halted", id);
    case OCTO_ROLE_LEADER:
        return snprintf(text, size,
                        "; n%u leads term %" PRIu64 ", log %" PRIu64 ", committed %" PRIu64, id,
                        view.term, view.last, view.commit);
    case OCTO_ROLE_FOLLOWER:
        if (view.leader != 0)
            return snprintf(text, size, "; n%u follows n%u, term %" PRIu64 ", log %" PRIu64, id,
                            octo_oracles_node(oracles, view.leader), view.term, view.last);
        break;
    case OCTO_ROLE_PRE_CANDIDATE:
    case OCTO_ROLE_CANDIDATE:
        return snprintf(text, size, "; n%u waits for votes, term %" PRIu64 ", log %" PRIu64, id,
                        view.term, view.last);
    }
    return snprintf(text, size, "; n%u waits for a leader, term %" PRIu64 ", log %" PRIu64, id,
                    view.term, view.last);
}

void octo_nodes_say(const struct octo_oracles *oracles, const struct octo_node *const *nodes,
                    char *text, size_t size)
{
    size_t used = 0;

    text[0] = '\0';
    for (octo_node_id id = 1; id <= oracles->config.node_count && used < size; id++)
        used += (size_t)node_say(oracles, id, nodes[id - 1], text + used, size - used);
}

/* Once a change to voters that do not answer is appended, there is no healthy majority, so waits
 * could not be checked. The simulator either forces changes itself, or checks that a server forces
 * only those that it was told to force (sim/octo/server/operator/results.c). */
void oracle_change_available(struct octo_oracles *oracles, const struct oracle_step *step,
                             const struct oracle_members *members)
{
    const struct octo_event *event = step->seen->input;
    const struct oracle_node *node = step->node;
    uint32_t heard = 1u << node->id;

    if (oracles->config.election_ns == 0 || !oracle_judges(oracles, OCTO_PROPERTY_AVAILABILITY) ||
        (event->kind == OCTO_EVENT_MEMBERS &&
         event->members.change->check == OCTO_MEMBERS_CHECK_NONE))
        return;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        const octo_time_ns at = node->answered[id];
        heard |=
            at != 0 && event->now - at <= oracle_election_ns(oracles, step->node) ? 1u << id : 0;
    }
    if (!oracle_majority(members, heard))
        oracle_break(oracles, OCTO_PROPERTY_AVAILABILITY,
                     ABOUT_ELECTION SAY_NODE
                     " changes the voters at index " SAY_ENTRY
                     ", although no majority of them has answered it within an election timeout",
                     node->id, members->index);
}

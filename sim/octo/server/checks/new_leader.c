/* When a node learns of a new leader, it sends its waiting requests there at once. Its retries
 * would hide a failure to do so, at the cost of up to two election timeouts for each client. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/state.h"

#define SLACK_NS (10 * OCTO_MS) /* The bound is this, and two iterations of the event loop. */

void new_leader_follow(struct octo_world *world, octo_node_id machine,
                       const struct octo_node_view *view)
{
    struct known_leader *const known = &server_clients_of(world)->troubles[machine].leader;

    if (view->role == OCTO_ROLE_STARTING)
        *known = (struct known_leader){.id = 0};
    else if (view->leader != known->id)
        *known = (struct known_leader){view->leader, known->id != 0 ? known->id : known->previous,
                                       world->now};
}

void new_leader_judge(struct octo_world *world, octo_node_id machine, struct last_attempt last)
{
    const struct known_leader *const known = &server_clients_of(world)->troubles[machine].leader;
    /* A leader that comes back, or that a starting node has guessed, is no news to the gateway. */
    const bool changed = known->previous != 0 && known->previous != known->id;

    if (last.at == 0 || known->id == 0 || last.at >= known->since || last.to == known->id ||
        (last.to != 0 && !changed))
        return;
    const octo_time_ns waited = world->now - known->since;
    case_judged(world, CHECK_NEW_LEADER);
    if (world->now <= deadline_of(world, machine, known->since, 0).latest + SLACK_NS +
                          2 * servers_of(world)->turn_ns)
        return;
    check_broken(world, CHECK_NEW_LEADER, OCTO_PROPERTY_AVAILABILITY,
                 SAY_NODE
                 " has known a new leader for %llu ms, and has not sent it a waiting request",
                 machine, (unsigned long long)(waited / OCTO_MS));
}

#include "server/transport/endpoint.h"

#define DEAD_SHARE  2u /* A connection that has missed two PINGs gives way. */
#define ALIVE_SHARE 8u /* A dead process's last bytes arrive within this part of a timeout. */

/* ---- Both transports ------------------------------------------------------------------------- */

octo_time_ns transport_contest_note(struct transport_contest *contest, octo_time_ns now,
                                    octo_time_ns silence_ns)
{
    if (contest->last == 0 || now - contest->last > silence_ns)
        contest->since = now;
    contest->last = now;
    return contest->since;
}

enum transport_claim transport_contest_decide(struct transport_contest *contest, octo_time_ns now,
                                              octo_time_ns heard, octo_time_ns silence_ns)
{
    octo_assert(heard <= now);
    if (now - heard > silence_ns / DEAD_SHARE)
        return TRANSPORT_CLAIM_WINS;
    return heard > transport_contest_note(contest, now, silence_ns) + silence_ns / ALIVE_SHARE
               ? TRANSPORT_CLAIM_DUPLICATE
               : TRANSPORT_CLAIM_WAITS;
}

/* ---- TCP ------------------------------------------------------------------------------------- */

void transport_listens_at(struct octo_endpoint *endpoint, const char *host, uint16_t port)
{
    endpoint->process.port = port;
    endpoint->process.host = (uint8_t)octo_hash(host, strlen(host), 0);
}

octo_stream transport_holder(const struct octo_endpoint *endpoint, octo_node_id node,
                             enum octo_lane lane, uint16_t *port)
{
    octo_assert(node <= OCTO_NODES_MAX);
    const octo_stream stream =
        node != 0 ? endpoint->peers[node].accepted[lane_kind(lane)] : OCTO_STREAM_NONE;

    *port = stream != OCTO_STREAM_NONE ? endpoint->links[stream].process.port : 0;
    return stream;
}

/* Returns the link that was dialled to the node's address, if it is up. */
static const struct link *home_of(const struct octo_endpoint *endpoint, octo_node_id node)
{
    const struct link *const link = &endpoint->links[endpoint->peers[node].dialed[LINK_MESSAGES]];

    return link->state == LINK_UP ? link : NULL;
}

/* Returns true if another process than that of the link answers at its node's address. */
static bool foreign(const struct octo_endpoint *endpoint, const struct link *link)
{
    const struct link *const home = home_of(endpoint, link->node);

    return home != NULL && home->process.incarnation != link->process.incarnation;
}

/* Two processes cannot listen at one address, so the later one is a restart. Behind a NAT, two
 * computers look like that too, until the real node has had to win its connection back. */
static bool succeeds(const struct peer *peer, const struct link *link, const struct link *holder)
{
    const struct process_name *const name = &link->process;

    return link->source == holder->source && name->host == holder->process.host &&
           name->port == holder->process.port &&
           (name->incarnation != peer->displaced ||
            name->incarnation == holder->process.incarnation);
}

enum transport_claim duplicates_claim(struct octo_endpoint *endpoint, const struct link *link,
                                      octo_time_ns now)
{
    struct peer *const peer = &endpoint->peers[link->node];

    if (peer->accepted[link->kind] == OCTO_STREAM_NONE)
        return TRANSPORT_CLAIM_WINS;
    struct link *const holder = &endpoint->links[peer->accepted[link->kind]];
    if (foreign(endpoint, holder) && !foreign(endpoint, link)) {
        peer->displaced = holder->process.incarnation;
        return TRANSPORT_CLAIM_WINS;
    }
    if (succeeds(peer, link, holder))
        return TRANSPORT_CLAIM_WINS;
    const enum transport_claim claim =
        transport_contest_decide(&holder->contest, now, holder->heard, endpoint->silence_ns);
    if (claim == TRANSPORT_CLAIM_WAITS) { /* A computer that has restarted answers with a reset. */
        holder->pong = true;
        link_write(endpoint, holder);
    }
    return claim;
}

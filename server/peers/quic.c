#include "server/process/state.h"
#include "server/transport/config.h"

#include <arpa/inet.h>

#define HEAD_START_SHARE 4u /* QUIC's head start over TCP is redial_ns divided by this. */

static const uint8_t mapped_prefix[12] = {[10] = 0xff, [11] = 0xff};

/* ---- Addresses ------------------------------------------------------------------------------- */

bool octo_udp_address_of(const struct octo_address *address, struct octo_udp_address *udp)
{
    udp->port = address->port;
    memcpy(udp->ip, mapped_prefix, sizeof mapped_prefix);
    return inet_pton(AF_INET, address->host, udp->ip + sizeof mapped_prefix) == 1 ||
           inet_pton(AF_INET6, address->host, udp->ip) == 1;
}

const char *octo_udp_address_text(const struct octo_udp_address *udp, char text[OCTO_END_BYTES])
{
    struct octo_address address = {.port = udp->port};

    if (memcmp(udp->ip, mapped_prefix, sizeof mapped_prefix) == 0)
        (void)inet_ntop(AF_INET, udp->ip + sizeof mapped_prefix, address.host, sizeof address.host);
    else
        (void)inet_ntop(AF_INET6, udp->ip, address.host, sizeof address.host);
    return octo_address_text(&address, text);
}

static bool peer_address(const struct octo_server *server, uint32_t slot,
                         struct octo_address *address)
{
    octo_assert(slot >= 1);
    octo_assert(slot <= OCTO_NODES_MAX);
    return octo_server_peer(server, slot) != 0 &&
           octo_address_parse(server->membership.table.nodes[slot - 1].address, address) ==
               OCTO_ERR_OK;
}

static bool is_at(const struct octo_address *address, const struct octo_udp_address *remote)
{
    struct octo_udp_address udp;

    return octo_udp_address_of(address, &udp) && udp.port == remote->port &&
           memcmp(udp.ip, remote->ip, sizeof udp.ip) == 0;
}

/* The endpoint compares a connection with its latest dial, which may precede a move. */
static bool at_peer_address(const struct octo_server *server, uint32_t slot,
                            const struct octo_udp_address *remote)
{
    const struct server_name *name = &server->names[slot];
    struct octo_address address;

    if (!peer_address(server, slot, &address))
        return false;
    if (octo_address_numeric(&address))
        return is_at(&address, remote);
    const uint32_t count = server_name_is(name, &address) ? name->count : 0;
    for (uint32_t i = 0; i < count; i++) {
        memcpy(address.host, name->addresses[i], sizeof name->addresses[i]);
        if (is_at(&address, remote))
            return true;
    }
    return false;
}

/* Returns true if a connection may be that of the computer which a peer has left. The log has only
 * hashes of the replaced addresses, so a listed name makes every other source suspect. */
static bool at_replaced_address(const struct octo_server *server, uint32_t slot,
                                const struct octo_udp_address *remote)
{
    const struct octo_peer_table *table = &server->membership.table;
    const octo_node_id node = octo_server_peer(server, slot);
    const char *listed = table->moves[slot - 1].address;
    struct octo_address address;
    char text[OCTO_END_BYTES];

    if (octo_peer_table_replaced(table, node, octo_udp_address_text(remote, text)))
        return !at_peer_address(server, slot, remote);
    return octo_peer_table_replaced(table, node, listed) &&
           octo_address_parse(listed, &address) == OCTO_ERR_OK &&
           (!octo_address_numeric(&address) || is_at(&address, remote)) &&
           !at_peer_address(server, slot, remote);
}

/* An attempt without an answer may mean that the peer uses TCP, so it must not change the address
 * that TCP tries next. */
static void dial(struct octo_server *server, uint32_t slot)
{
    const struct server_quic *quic = &server->peers.quic;
    const struct server_name *name = &server->names[slot];
    struct octo_address address;
    struct octo_udp_address udp;

    if (quic->endpoint == NULL || !peer_address(server, slot, &address))
        return;
    if (!octo_address_numeric(&address)) {
        if (name->count == 0 || !server_name_is(name, &address))
            return;
        memcpy(address.host, name->addresses[(name->next + quic->dials[slot] - 1) % name->count],
               sizeof name->addresses[0]);
    }
    if (octo_udp_address_of(&address, &udp))
        server->setup.quic->dial(quic->endpoint, server->now, slot, &udp);
}

/* Returns false if the peer has no name. */
static bool name_refresh(struct octo_server *server, uint32_t slot)
{
    struct octo_address address;

    if (!peer_address(server, slot, &address) || octo_address_numeric(&address))
        return false;
    server_name_refresh(server, slot, &address, octo_server_peer(server, slot));
    return true;
}

static void dial_begin(struct octo_server *server, uint32_t slot)
{
    server->peers.quic.dials[slot]++;
    (void)name_refresh(server, slot);
    dial(server, slot);
}

/* ---- Connections from other addresses -------------------------------------------------------- */

/* A connection that comes from another address than the peer's is logged once. `resolved` says that
 * the peer's name, if it has one, has just been looked up. */
static void carrier_verify(struct octo_server *server, uint32_t slot, bool resolved)
{
    struct quic_carrier *carrier = &server->peers.quic.carriers[slot];
    char remote[OCTO_END_BYTES];

    for (;;) {
        carrier->foreign = carrier->foreign && !at_peer_address(server, slot, &carrier->remote);
        if (!carrier->foreign || (!resolved && name_refresh(server, slot)))
            return;
        /* After a restore, the peer may be at the address whose turn it is not. */
        if (carrier->turned || !server_membership_missed(server, server->peers.ids[slot]))
            break;
        carrier->turned = true;
        resolved = false;
    }
    if (carrier->logged)
        return;
    carrier->logged = true;
    server_log(server, OCTO_SHIM_WARNING, "node-unverified",
               "node=%u address=%s why=\"the node connects from another address than its listed "
               "one, so it has moved, is behind a NAT or is a copy\" do=\"If it has moved, run "
               "octoctl members DIR move. If it is a copy, stop it.\"",
               server->peers.ids[slot], octo_udp_address_text(&carrier->remote, remote));
}

void server_quic_resolved(struct octo_server *server, uint32_t slot)
{
    dial(server, slot);
    if (server_quic_carries(&server->peers.quic, slot))
        carrier_verify(server, slot, true);
}

void server_quic_leave(struct octo_server *server, uint32_t slots)
{
    const struct server_quic *quic = &server->peers.quic;

    for (uint32_t rest = slots & quic->listed; rest != 0; rest &= rest - 1) {
        const uint32_t slot = (uint32_t)__builtin_ctz(rest);
        if (!server_quic_carries(quic, slot) ||
            at_replaced_address(server, slot, &quic->carriers[slot].remote))
            server->setup.quic->disconnect(quic->endpoint, server->now, slot);
    }
}

/* ---- The choice of a transport --------------------------------------------------------------- */

static void standby_update(struct octo_server *server)
{
    const struct server_quic *quic = &server->peers.quic;

    server->setup.transport->standby(server->peers.endpoint, server->now,
                                     quic->carried | quic->waiting);
}

static void head_start(struct octo_server *server, uint32_t slot)
{
    struct server_quic *quic = &server->peers.quic;

    quic->waiting |= 1u << slot;
    quic->tcp_at[slot] = server->now + quic->redial_ns / HEAD_START_SHARE;
}

/* Messages that TCP had queued are lost in the switch, so its lanes go down before those of QUIC
 * come up. */
static void carrier_change(struct octo_server *server, uint32_t slot, bool up)
{
    struct server_quic *quic = &server->peers.quic;

    if (up) {
        quic->carried |= 1u << slot;
        quic->waiting &= ~(1u << slot);
        quic->dials[slot] = 0;
    } else {
        quic->carried &= ~(1u << slot);
        head_start(server, slot);
    }
    standby_update(server);
    server_peers_stream_events(server);
}

/* A peer uses TCP only while it has no QUIC connection. Messages from before the connection came up
 * may still be in transit for a while. Later ones from the same address show a restart with other
 * settings. If they come from elsewhere, the process at the peer's address stays for as long as it
 * answers. */
bool server_quic_bypassed(struct octo_server *server, uint32_t slot, const char *sender)
{
    struct server_quic *quic = &server->peers.quic;
    struct quic_carrier *carrier = &quic->carriers[slot];
    struct octo_quic_path path;
    char remote[OCTO_END_BYTES];

    if (!server_quic_carries(quic, slot) ||
        !server->setup.quic->path(quic->endpoint, slot, OCTO_LANE_KERNEL, &path) ||
        server->now - path.since <= quic->redial_ns)
        return false;
    if (strcmp(sender, octo_udp_address_text(&carrier->remote, remote)) == 0 || carrier->foreign) {
        server->setup.quic->disconnect(quic->endpoint, server->now, slot);
        return false;
    }
    if (server->now - transport_contest_note(&carrier->contest, server->now, quic->silence_ns) >
        quic->silence_ns + quic->redial_ns)
        server_duplicate_of_peer(server, server->peers.ids[slot], sender, remote);
    return true;
}

void server_quic_allow(struct octo_server *server, const struct octo_transport_peer *peers,
                       uint32_t count)
{
    struct server_quic *quic = &server->peers.quic;
    const uint32_t before = quic->listed;

    if (quic->endpoint == NULL)
        return;
    const enum octo_err err = server->setup.quic->allow(quic->endpoint, server->now, peers, count);
    octo_assert(err == OCTO_ERR_OK); /* The other transport has accepted the same list. */
    quic->listed = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (server_quic_carries(quic, peers[i].node_id))
            carrier_verify(server, peers[i].node_id, false);
        quic->listed |= 1u << peers[i].node_id;
        if ((before >> peers[i].node_id & 1) == 0)
            head_start(server, peers[i].node_id);
    }
    standby_update(server);
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void refusal_log(struct octo_server *server, uint32_t slot,
                        const struct octo_quic_event *event)
{
    char remote[OCTO_END_BYTES], serving[OCTO_END_BYTES];

    server_peers_refused(server, &event->transport, octo_udp_address_text(&event->remote, remote),
                         octo_udp_address_text(&server->peers.quic.carriers[slot].remote, serving));
}

/* Both nodes send on a connection, so one from a replaced address ends before its first message. */
static void carrier_note(struct octo_server *server, uint32_t slot,
                         const struct octo_quic_event *event)
{
    struct server_quic *quic = &server->peers.quic;
    const octo_node_id node = octo_server_peer(server, slot);
    const bool suspect =
        (event->transport.detail & 1) != 0 || server->membership.table.moves[slot - 1].doubtful;
    char remote[OCTO_END_BYTES];

    quic->carriers[slot] = (struct quic_carrier){.remote = event->remote, .foreign = suspect};
    if (at_replaced_address(server, slot, &event->remote)) {
        server->setup.quic->disconnect(quic->endpoint, server->now, slot);
        server_duplicate_of_peer(server, node, octo_udp_address_text(&event->remote, remote),
                                 octo_server_peer_address(server, node));
        return;
    }
    carrier_verify(server, slot, false);
}

uint32_t server_quic_unverified(const struct server_quic *quic)
{
    uint32_t slots = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        if (server_quic_carries(quic, slot) && quic->carriers[slot].foreign)
            slots |= octo_members_bit(slot);
    return slots;
}

static void events(struct octo_server *server)
{
    struct octo_quic_event event;
    struct octo_transport_event *common = &event.transport;

    while (server->setup.quic->next(server->peers.quic.endpoint, server->now, &event)) {
        const uint32_t slot = common->node;
        const bool up = common->kind == OCTO_TRANSPORT_UP;
        octo_assert(slot <= OCTO_NODES_MAX);
        if (up && common->lane == OCTO_LANE_KERNEL)
            carrier_note(server, slot, &event);
        if ((up || common->kind == OCTO_TRANSPORT_DOWN) && common->lane == OCTO_LANE_KERNEL)
            carrier_change(server, slot, up);
        common->node = server->peers.ids[slot];
        if (common->kind == OCTO_TRANSPORT_CONNECT)
            dial_begin(server, slot);
        else if (common->kind == OCTO_TRANSPORT_REFUSED)
            refusal_log(server, slot, &event);
        else
            server_peers_report(server, common);
    }
}

static void datagram_send(const struct octo_server *server, const struct octo_datagram *datagram)
{
    server_emit(server,
                &(struct octo_server_effect){.kind = OCTO_SERVER_SEND, .datagram = datagram});
}

static void output(const struct octo_server *server)
{
    struct octo_datagram datagram;

    while (server->setup.quic->output(server->peers.quic.endpoint, server->now, &datagram))
        datagram_send(server, &datagram);
}

void server_quic_received(struct octo_server *server, const struct octo_datagram *datagram)
{
    struct octo_datagram reply;

    if (server->peers.quic.endpoint == NULL)
        return;
    if (server->setup.quic->receive(server->peers.quic.endpoint, server->now, datagram, &reply))
        datagram_send(server, &reply);
    events(server);
}

void server_quic_iteration(struct octo_server *server)
{
    struct server_quic *quic = &server->peers.quic;

    if (quic->endpoint == NULL)
        return;
    for (uint32_t rest = quic->waiting; rest != 0; rest &= rest - 1) {
        const int slot = __builtin_ctz(rest);
        if (server->now < quic->tcp_at[slot])
            continue;
        quic->waiting &= ~(1u << slot);
        standby_update(server);
    }
    server->setup.quic->tick(quic->endpoint, server->now);
    events(server);
    output(server);
}

octo_time_ns server_quic_deadline(const struct octo_server *server)
{
    const struct server_quic *quic = &server->peers.quic;

    if (quic->endpoint == NULL)
        return OCTO_NEVER;
    octo_time_ns due = server->setup.quic->deadline(quic->endpoint);
    for (uint32_t rest = quic->waiting; rest != 0; rest &= rest - 1)
        due = octo_min_u64(due, quic->tcp_at[__builtin_ctz(rest)]);
    return due;
}

/* ---- Lifetime -------------------------------------------------------------------------------- */

static void listener_tell(struct octo_server *server, uint32_t slot)
{
    struct octo_udp_address udp = {.port = 0};
    struct octo_address own;

    if (octo_address_listen(server->options.node_listen, &own) != OCTO_ERR_OK)
        return;
    if (!octo_udp_address_of(&own, &udp)) /* Of a name, only the port counts. */
        udp = (struct octo_udp_address){.port = own.port};
    server->setup.quic->dial(server->peers.quic.endpoint, server->now, slot, &udp);
}

enum octo_err server_quic_create(struct octo_server *server, struct octo_transport_config *config)
{
    struct server_quic *quic = &server->peers.quic;

    if (server->options.transport != OCTO_SHIM_QUIC)
        return OCTO_ERR_OK;
    octo_assert(server->setup.quic != NULL);
    server_random(server, config->random, sizeof config->random);
    const enum octo_err err = server->setup.quic->create(config, server->now, &quic->endpoint);
    if (err == OCTO_ERR_OK)
        listener_tell(server, config->node_id);
    quic->redial_ns = config->redial_ns != 0 ? config->redial_ns : TRANSPORT_REDIAL_NS;
    quic->silence_ns = config->silence_ns != 0 ? config->silence_ns : TRANSPORT_SILENCE_NS;
    server_quic_allow(server, config->peers, config->peer_count);
    return err;
}

void server_quic_close(struct octo_server *server)
{
    if (server->peers.quic.endpoint == NULL)
        return;
    server_quic_allow(server, NULL, 0);
    output(server);
}

void server_quic_free(struct octo_server *server)
{
    if (server->peers.quic.endpoint != NULL)
        server->setup.quic->destroy(server->peers.quic.endpoint);
}

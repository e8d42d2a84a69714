/* The world's network loses, delays, duplicates and corrupts datagrams, and this file limits their
 * size. The servers use QUIC through a monitor, as they use the other transport (monitor.c).
 *
 * GnuTLS encrypts with randomness from the system, so the bytes of a datagram differ from run to
 * run. Only sizes may enter the trace or a decision.
 */
#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"
#include "sim/world/network.h"

#define MIXED_TCP_PPM    400000u
#define NARROW_PPM       100000u /* A lossy link has a small MTU in this share of the periods. */
#define NARROW_SILENCES  2u      /* A period lasts for this many idle timeouts. */
#define NARROW_BYTES_MIN 1100u   /* QUIC needs 1200 bytes. */

/* ---- Endpoints ------------------------------------------------------------------------------- */

static struct machine *stepping(void)
{
    return servers_of(guard_place()->world)->stepping;
}

static enum octo_err monitored_create(const struct octo_transport_config *config, octo_time_ns now,
                                      struct octo_quic_endpoint **endpoint)
{
    const enum octo_err err = octo_sim_quic()->create(config, now, endpoint);

    octo_assert(err == OCTO_ERR_OK);
    stepping()->process.quic = *endpoint;
    return err;
}

/* This lists the messages in transit in one direction of a lane of one connection. */
struct flow {
    struct flow *next;
    uint64_t connection;
    uint32_t from; /* a slot */
    enum octo_lane lane;
    struct message_list sent;
    octo_node_id sender, receiver; /* These machines are 0 until they have used it. */
    bool ended;                    /* The receiver has left the connection. */
};

/* The machine has left the connections of a lane from a slot, or all of them if that is 0. */
static void flows_end(const struct machine *machine, uint32_t slot, enum octo_lane lane)
{
    for (struct flow *flow = servers_of(machine->world)->flows;
         flow != NULL && text_watched(machine->world); flow = flow->next) {
        if (flow->receiver != machine->id ||
            (slot != 0 && (flow->from != slot || flow->lane != lane)))
            continue;
        flow->ended = true;
        message_list_drop(machine->world, &flow->sent, flow->sender, flow->receiver);
    }
}

void datagrams_end(struct machine *machine)
{
    if (machine->process.quic == NULL)
        return;
    flows_end(machine, 0, OCTO_LANE_KERNEL);
    octo_sim_quic()->destroy(machine->process.quic);
    machine->process.quic = NULL;
}

void datagrams_destroy(struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        datagrams_end(machine_of(world, id));
}

static void monitored_destroy(struct octo_quic_endpoint *endpoint)
{
    const struct octo_world *const world = guard_place()->world;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (machine_of(world, id)->process.quic == endpoint)
            datagrams_end(machine_of(world, id));
    }
}

/* ---- The monitor ----------------------------------------------------------------------------- */

static struct flow *flow_of(const struct machine *machine, uint32_t peer, bool outgoing,
                            enum octo_lane lane)
{
    struct server_engine *const servers = servers_of(machine->world);
    const uint32_t from = outgoing ? octo_slot(machine->process.settings.options.node_id) : peer;
    struct octo_quic_path path;
    struct flow *flow = servers->flows;

    const bool lane_is_up = octo_sim_quic()->path(machine->process.quic, peer, lane, &path);
    octo_assert(lane_is_up);
    while (flow != NULL &&
           (flow->connection != path.id || flow->from != from || flow->lane != lane))
        flow = flow->next;
    if (flow == NULL) {
        flow = pool_take(&servers->pool, sizeof *flow);
        *flow = (struct flow){servers->flows, path.id, from, .lane = lane};
        servers->flows = flow;
    }
    *(outgoing ? &flow->sender : &flow->receiver) = machine->id;
    return flow;
}

static enum octo_err monitored_send(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                                    octo_node_id to, enum octo_lane lane, const uint8_t *bytes,
                                    uint32_t size)
{
    const enum octo_err err = octo_sim_quic()->send(endpoint, now, to, lane, bytes, size);

    if (err != OCTO_ERR_OK)
        return err;
    struct flow *const flow = flow_of(stepping(), to, true, lane);
    monitor_sent(stepping(), &flow->sent, to, bytes, size);
    if (flow->ended)
        message_list_drop(stepping()->world, &flow->sent, flow->sender, flow->receiver);
    return err;
}

/* One timeout needs no fault: a dialler may give up a handshake for another connection, before it
 * can tell the acceptor. */
static bool timeout_excused(const struct octo_transport_event *event)
{
    return event->refusal == OCTO_REFUSAL_SLOW && event->node == 0;
}

static bool monitored_next(struct octo_quic_endpoint *endpoint, octo_time_ns now,
                           struct octo_quic_event *event)
{
    const struct octo_transport_event *const common = &event->transport;

    if (!octo_sim_quic()->next(endpoint, now, event))
        return false;
    if (common->kind == OCTO_TRANSPORT_MESSAGE)
        monitor_arrived(stepping(), &flow_of(stepping(), common->node, false, common->lane)->sent,
                        common);
    else if (common->kind == OCTO_TRANSPORT_DOWN)
        flows_end(stepping(), common->node, common->lane);
    else if (common->kind == OCTO_TRANSPORT_UP &&
             datagrams_up(stepping(), common->node, common->lane))
        (void)flow_of(stepping(), common->node, false, common->lane);
    else if (common->kind == OCTO_TRANSPORT_CONNECT)
        monitor_dial_paid(stepping(), &stepping()->process.quic_paid_until[common->node], now);
    else if (common->kind == OCTO_TRANSPORT_REFUSED && timeout_excused(common))
        case_not_judged(stepping()->world, CHECK_PEER);
    else if (common->kind == OCTO_TRANSPORT_REFUSED)
        monitor_refused(stepping(), common, NULL);
    return true;
}

bool datagrams_up(const struct machine *machine, uint32_t slot, enum octo_lane lane)
{
    return machine->process.quic != NULL && octo_sim_quic()->up(machine->process.quic, slot, lane);
}

void datagrams_create(struct octo_world *world)
{
    struct octo_quic *const monitored = &servers_of(world)->quic;

    if (octo_sim_quic() == NULL)
        return;
    *monitored = *octo_sim_quic();
    monitored->create = monitored_create;
    monitored->destroy = monitored_destroy;
    monitored->send = monitored_send;
    monitored->next = monitored_next;
}

const struct octo_quic *datagrams_begin(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_TCP_ONLY,
                                 .actor = (uint8_t)machine->id,
                                 .incarnation = machine->host->incarnation};
    uint64_t bits;

    if (world->options.quic == OCTO_SIM_QUIC_OFF ||
        (world->options.quic == OCTO_SIM_QUIC_MIXED &&
         world_chance(world, &key, MIXED_TCP_PPM, false, &bits)))
        return NULL;
    machine->process.settings.options.transport = OCTO_SHIM_QUIC;
    return &servers_of(world)->quic;
}

/* ---- The network ----------------------------------------------------------------------------- */

/* Returns the size of the largest datagram that passes from one machine to another now. */
static uint32_t path_bytes(struct machine *from, octo_node_id to)
{
    struct octo_world *const world = from->world;
    struct path_limit *const limit = &from->paths[to];
    const octo_time_ns period_ns = NARROW_SILENCES * cluster_sizes(world)->silence_ns;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_SMALL_MTU,
                                 .actor = (uint8_t)from->id,
                                 .target = (uint8_t)to,
                                 .identity = {world->now / period_ns}};
    uint64_t bits;

    if (world->swarm.loss_ppm == 0 || world_faults_off(world))
        return OCTO_DATAGRAM_BYTES_MAX;
    if (world->now >= limit->until) {
        *limit = (struct path_limit){(key.identity[0] + 1) * period_ns, OCTO_DATAGRAM_BYTES_MAX};
        if (world_chance(world, &key, NARROW_PPM, false, &bits))
            limit->bytes = NARROW_BYTES_MIN +
                           (uint32_t)octo_range(octo_mix(bits), limit->bytes - NARROW_BYTES_MIN);
    }
    return limit->bytes;
}

/* The channel of a datagram is the number of its source address. */
void datagrams_send(struct machine *machine, const struct octo_datagram *datagram)
{
    struct octo_world *const world = machine->world;
    const struct octo_udp_address *const remote = &datagram->remote;
    const bool obsolete = remote->ip[sizeof remote->ip - 2] != 0;
    const uint8_t address = remote->ip[sizeof remote->ip - 1];
    const octo_node_id to = obsolete ? 0 : machine_at(world, address);
    const struct octo_key key = {.detail = SERVER_DETAIL_DATAGRAM,
                                 .actor = (uint8_t)machine->id,
                                 .target = (uint8_t)to,
                                 .incarnation = machine->host->incarnation};
    const bool port_is_open = cluster_peer_port_open(world, machine->id);

    octo_assert(port_is_open);
    octo_assert(datagram->size <= OCTO_DATAGRAM_BYTES_MAX);
    if (to == 0)
        return;
    if (datagram->size > path_bytes(machine, to))
        record_fault(world, OCTO_FAULT_MESSAGE_LOST, machine->id, to, datagram->size);
    else
        network_carry(world, machine->process.settings.address_of, key, datagram->bytes,
                      datagram->size);
}

void datagrams_receive(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                       const uint8_t *bytes, uint32_t size)
{
    struct machine *const machine = machine_of(host->world, host->id);
    struct octo_datagram datagram = {.bytes = bytes, .size = size};
    struct octo_server_event event = {.kind = OCTO_SERVER_DATAGRAM, .datagram = &datagram};
    struct octo_address source;

    (void)from;
    address_numeric(channel, false, &source);
    if (machine->process.quic != NULL && octo_udp_address_of(&source, &datagram.remote))
        process_deliver(machine, &event);
}

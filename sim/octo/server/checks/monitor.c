/* The servers of a world use their transport through this monitor, which checks the promises of
 * kernel/transport.h. Raft would hide a transport that loses or repeats messages, and a reconnect
 * would hide one that garbles them.
 *
 * A server numbers its connections to peers by the transport's streams, after its look-ups.
 */
#include "server/peers/peers.h"
#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"

#define DIALS_BURST       16u /* A stream may dial this often before the pauses must be long. */
#define DIAL_SLACK_NS     (20 * OCTO_MS) /* A turn may follow its deadline by this much. */
/* Over QUIC, one end may give up unheard, and the silence at the other end begins only then. */
#define QUIC_ENDS         2u
/* A handshake takes up to six trips across a link, and a ping follows a quarter of the idle
 * timeout. A link that needs no more than this part of that timeout is therefore fast enough. */
#define TRIPS_PER_SILENCE 8u

static struct server_engine *running(void)
{
    return servers_of(guard_place()->world);
}

static octo_connection number_of(octo_stream stream)
{
    return octo_connection_of(OCTO_PORT_PEER, SERVER_NAMES + stream);
}

static struct connection *connection_of(const struct machine *machine, octo_stream stream)
{
    return connection_find(machine, number_of(stream));
}

/* KERNEL and REQUEST share a connection. Every other lane has one of its own. */
static enum octo_lane first_lane(enum octo_lane lane)
{
    return lane == OCTO_LANE_REQUEST ? OCTO_LANE_KERNEL : lane;
}

static enum octo_err monitor_init(void *block, size_t size,
                                  const struct octo_transport_config *config, octo_time_ns now,
                                  struct octo_endpoint **endpoint)
{
    const enum octo_err err = running()->transport->init(block, size, config, now, endpoint);

    if (err == OCTO_ERR_OK)
        running()->stepping->process.monitor.endpoint = *endpoint;
    return err;
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* A stream keeps one list for the lane of requests, and one for the others. */
static struct message_list *list_of(const struct connection *connection, enum octo_lane lane)
{
    return (struct message_list *)connection->socket->stream->kept + (lane == OCTO_LANE_REQUEST);
}

void monitor_opened(struct octo_world *world, struct stream *stream)
{
    struct message_list *lists = stream->kept;

    if (lists == NULL)
        stream->kept = lists =
            memset(pool_take(&servers_of(world)->pool, 2 * sizeof *lists), 0, 2 * sizeof *lists);
    for (uint32_t i = 0; i < 2; i++) {
        while (lists[i].first != NULL)
            (void)message_list_pop(&servers_of(world)->pool, &lists[i]);
    }
}

/* Messages travel from the end that has dialed to the one that has accepted. */
void monitor_stream_left(const struct octo_world *world, const struct stream *stream)
{
    if (text_watched(world) && stream->kept != NULL && stream->ends[1].handler == NULL)
        message_list_drop(world, stream->kept, stream->ends[0].machine, stream->ends[1].machine);
}

/* Returns the trace's name for a message of the kernel's latest step, and none for another. */
static struct network_name name_of(const struct machine *machine, uint32_t slot,
                                   const uint8_t *bytes)
{
    const struct octo_replicas *const replicas = replicas_of(machine->world);
    const struct monitor *const monitor = &machine->process.monitor;
    struct network_name name = {.event = monitor->event};

    if (monitor->effects == NULL || monitor->event != machine->world->events)
        return name;
    /* The trace has the numbers of machines, and 0 for a node that has been replaced. */
    const struct octo_effects *const shown =
        replicas->successors ? &replicas->effects : monitor->effects;
    for (uint32_t i = 0; i < monitor->effects->count; i++) {
        const struct octo_effect *const effect = &monitor->effects->items[i];
        if (effect->kind != OCTO_EFFECT_SEND || shown->items[i].send.to == 0)
            continue;
        name.number++;
        if (effect->send.bytes == bytes && octo_slot(effect->send.to) == slot)
            return name;
    }
    return (struct network_name){};
}

void monitor_sent(struct machine *machine, struct message_list *list, uint32_t slot,
                  const uint8_t *bytes, uint32_t size)
{
    const struct network_name name = name_of(machine, slot, bytes);

    message_list_add(&servers_of(machine->world)->pool, list, octo_hash(bytes, size, 0), name);
    if (name.number != 0)
        trace_sent(machine->world, name);
}

static enum octo_err monitor_send(struct octo_endpoint *endpoint, octo_time_ns now, octo_node_id to,
                                  enum octo_lane lane, const uint8_t *bytes, uint32_t size)
{
    struct server_engine *const servers = running();
    const enum octo_err err = servers->transport->send(endpoint, now, to, lane, bytes, size);

    if (err != OCTO_ERR_OK)
        return err;
    struct monitor *const monitor = &servers->stepping->process.monitor;
    const octo_stream stream = monitor->dialed[to][first_lane(lane)].stream;
    const struct connection *const connection = connection_of(servers->stepping, stream);
    if (connection == NULL || connection->socket == NULL)
        return err;
    monitor_sent(servers->stepping, list_of(connection, lane), to, bytes, size);
    monitor->unwritten |= stream < 64 ? 1ull << stream : 0;
    return err;
}

/* Within one connection, each message of a lane arrives once, whole and in order. */
void monitor_arrived(struct machine *machine, struct message_list *list,
                     const struct octo_transport_event *event)
{
    const struct listed_message *const sent = list->first;

    if (sent == NULL || sent->hash != octo_hash(event->bytes, event->size, 0)) {
        BREACH(machine, TRANSPORT,
               SAY_NODE
               " receives a message that is not the next one that the peer in slot %u sent",
               machine->id, event->node);
        return;
    }
    trace_arrives(machine->world, message_list_pop(&servers_of(machine->world)->pool, list));
}

static void message_judge(struct machine *machine, const struct octo_transport_event *event)
{
    const struct connection *const connection = connection_of(machine, event->stream);

    if (connection != NULL && connection->socket != NULL)
        monitor_arrived(machine, list_of(connection, event->lane), event);
}

void monitor_written(struct machine *machine, octo_connection number)
{
    const uint32_t stream = number / OCTO_PORT_COUNT - SERVER_NAMES;

    if (octo_connection_port(number) == OCTO_PORT_PEER && stream < 64)
        machine->process.monitor.unwritten &= ~(1ull << stream);
}

void monitor_closed(struct machine *machine, octo_connection number)
{
    monitor_written(machine, number);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        struct dialed *const dialed = &machine->process.monitor.dialed[slot][OCTO_LANE_KERNEL];
        if (dialed->paid_until != 0 && number == number_of(dialed->stream))
            dialed->closed_at = machine->world->now;
    }
}

void monitor_waits(struct machine *machine)
{
    for (uint64_t left = machine->process.monitor.unwritten; left != 0; left &= left - 1) {
        const struct connection *const connection =
            connection_of(machine, (octo_stream)__builtin_ctzll(left));
        if (connection->size == 0)
            BREACH(machine, LIVENESS,
                   SAY_NODE " waits, and has not begun to write a message to a peer", machine->id);
    }
}

/* A program greets each peer to which one of its lanes comes up. */
void monitor_lane(struct machine *machine, const struct octo_server_effect *effect)
{
    const uint8_t own = (uint8_t)octo_slot(machine->process.settings.options.node_id);
    const uint8_t other = (uint8_t)octo_slot(effect->lane.node);
    const uint8_t sent[] = {0, (uint8_t)effect->lane.lane, own, other};
    const uint8_t expected[] = {0, (uint8_t)effect->lane.lane, other, own};

    if (effect->kind == OCTO_SERVER_LANE_STATE) {
        const enum octo_err err =
            effect->lane.up ? octo_server_send(machine->process.server, 0, effect->lane.node,
                                               effect->lane.lane, sent, sizeof sent)
                            : OCTO_ERR_OK;
        (void)err; /* The lane may have gone down again. */
    } else if (effect->lane.size != sizeof expected ||
               memcmp(effect->lane.bytes, expected, sizeof expected) != 0) {
        BREACH(machine, TRANSPORT,
               SAY_NODE " hands its program a message with a wrong lane or sender", machine->id);
    }
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* Each attempt uses up half of the longest pause, from a credit that grows with the time. */
void monitor_dial_paid(struct machine *machine, octo_time_ns *paid_until, octo_time_ns now)
{
    const octo_time_ns cost_ns = cluster_sizes(machine->world)->redial_ns / 2;

    *paid_until = octo_max_u64(*paid_until, now) + cost_ns;
    if (*paid_until > now + DIALS_BURST * cost_ns)
        BREACH(machine, BOUNDED, SAY_NODE " dials a peer again and again without a pause",
               machine->id);
}

static void dial_judge(struct machine *machine, const struct octo_transport_event *event,
                       octo_time_ns now)
{
    struct dialed *const dialed = &machine->process.monitor.dialed[event->node][event->lane];
    struct octo_world *const world = machine->world;
    const octo_time_ns pause = cluster_sizes(world)->redial_ns + servers_of(world)->turn_ns;

    if (dialed->closed_at != 0)
        case_judged(world, CHECK_PEER);
    if (dialed->closed_at != 0 &&
        world->now >
            deadline_of(world, machine->id, dialed->closed_at, pause).latest + DIAL_SLACK_NS)
        check_broken(world, CHECK_PEER, OCTO_PROPERTY_LIVENESS,
                     SAY_NODE " waits too long before it dials a peer again", machine->id);
    dialed->closed_at = 0;
    dialed->stream = event->stream;
    monitor_dial_paid(machine, &dialed->paid_until, now);
}

/* Returns the machines that have or had this slot, or all of them if none is known. */
static uint32_t machines_in_slot(struct octo_world *world, uint32_t slot)
{
    uint32_t machines = 0;

    for (octo_node_id id = 1; slot != 0 && id <= world->options.node_count; id++) {
        const octo_node_id running = machine_of(world, id)->process.settings.options.node_id;
        if (octo_slot(running) == slot ||
            octo_slot(cluster_settings(world, id)->options.node_id) == slot)
            machines |= 1u << id;
    }
    return machines != 0 ? machines : EVERY_NODE;
}

static bool links_too_slow(const struct octo_world *world, octo_node_id machine, uint32_t peers)
{
    const octo_time_ns usual = world->swarm.latency_base_ns + world->swarm.latency_jitter_ns;
    octo_time_ns more = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((peers >> id & 1) != 0)
            more = octo_max_u64(more, world->options.tuning.links[machine][id].latency_ns);
    }
    return TRIPS_PER_SILENCE * (usual + more) > cluster_sizes(world)->silence_ns;
}

/* A timeout needs a fault of one of the two nodes, or of their link, during the silence. `socket`
 * is NULL for QUIC, and while a name is looked up. */
static bool timeout_exempt(struct machine *machine, const struct octo_transport_event *event,
                           const struct socket *socket)
{
    struct octo_world *const world = machine->world;
    const struct octo_server_sizes *const sizes = cluster_sizes(world);
    const uint32_t harms = HARM_STOP | HARM_PAUSE | HARM_CLOCK | HARM_LINK | HARM_MEMORY;

    if (socket != NULL && socket->other->machine == 0) /* An intruder is no peer. */
        return true;
    const uint32_t peers =
        socket != NULL ? 1u << socket->other->machine : machines_in_slot(world, event->node);
    if (links_too_slow(world, machine->id, peers)) {
        case_not_judged(world, CHECK_PEER);
        return true;
    }
    const octo_time_ns span = event->refusal == OCTO_REFUSAL_SLOW ? sizes->handshake_ns
                              : socket != NULL                    ? sizes->silence_ns
                                               : QUIC_ENDS * BULK_SILENCES * sizes->silence_ns;
    const octo_time_ns longest =
        deadline_of(world, 0, 0, span + servers_of(world)->turn_ns).latest + DIAL_SLACK_NS;
    octo_time_ns since = world->now - octo_min_u64(world->now, longest);
    if (socket != NULL) /* A connection for snapshots has been silent for longer. */
        since =
            octo_min_u64(since, socket->stream->active_at != 0 ? socket->stream->active_at : since);
    return exempt(world, CHECK_PEER, 1u << machine->id | peers, harms, since);
}

#define REFUSES_PEER SAY_NODE " refuses a " SAY_REWORDED("legitimate", "sound") " peer: %s"

/* No stream alters bytes, so a peer that seems to send nonsense shows a bug on one of the sides. */
void monitor_refused(struct machine *machine, const struct octo_transport_event *event,
                     const struct socket *socket)
{
    const enum octo_refusal refusal = event->refusal;
    const bool garbled = refusal == OCTO_REFUSAL_GREETING || refusal == OCTO_REFUSAL_VERSION ||
                         refusal == OCTO_REFUSAL_ALTERED || refusal == OCTO_REFUSAL_OVERSIZED ||
                         refusal == OCTO_REFUSAL_MALFORMED || refusal == OCTO_REFUSAL_SENDER;
    const bool timeout = refusal == OCTO_REFUSAL_SILENT || refusal == OCTO_REFUSAL_SLOW;

    if (garbled)
        BREACH(machine, TRANSPORT, REFUSES_PEER, machine->id, octo_refusal_text(refusal));
    else if (timeout && !timeout_exempt(machine, event, socket))
        check_broken(machine->world, CHECK_PEER, OCTO_PROPERTY_TRANSPORT, REFUSES_PEER, machine->id,
                     octo_refusal_text(refusal));
}

__attribute__((noinline)) static void event_judge(const struct server_engine *servers,
                                                  const struct octo_transport_event *event,
                                                  octo_time_ns now)
{
    if (event->kind == OCTO_TRANSPORT_MESSAGE) {
        message_judge(servers->stepping, event);
    } else if (event->kind == OCTO_TRANSPORT_CONNECT) {
        dial_judge(servers->stepping, event, now);
    } else if (event->refusal != OCTO_REFUSAL_NONE) {
        const struct connection *const connection = connection_of(servers->stepping, event->stream);
        monitor_refused(servers->stepping, event, connection != NULL ? connection->socket : NULL);
    } else if (event->kind == OCTO_TRANSPORT_CLOSE && event->lane == OCTO_LANE_KERNEL) {
        const struct connection *const connection = connection_of(servers->stepping, event->stream);
        if (connection != NULL && connection->socket != NULL)
            clone_judge_close(servers->stepping, connection->socket);
    }
}

static bool monitor_next(struct octo_endpoint *endpoint, octo_time_ns now,
                         struct octo_transport_event *event)
{
    const struct server_engine *const servers = running();

    if (!servers->transport->next(endpoint, now, event))
        return false;
    event_judge(servers, event, now);
    return true;
}

/* A peer that leaves the list is not dialled until it returns. */
static enum octo_err monitor_allow(struct octo_endpoint *endpoint, octo_time_ns now,
                                   const struct octo_transport_peer *peers, uint32_t peer_count)
{
    struct server_engine *const servers = running();

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        struct dialed *const dialed =
            &servers->stepping->process.monitor.dialed[slot][OCTO_LANE_KERNEL];
        dialed->paid_until = dialed->closed_at = 0;
    }
    return servers->transport->allow(endpoint, now, peers, peer_count);
}

/* Nor is a peer dialled while the transport stands by for it. */
static void monitor_standby(struct octo_endpoint *endpoint, octo_time_ns now, uint32_t nodes)
{
    struct monitor *const monitor = &running()->stepping->process.monitor;

    for (uint32_t rest = nodes; rest != 0; rest &= rest - 1) {
        struct dialed *const dialed = &monitor->dialed[__builtin_ctz(rest)][OCTO_LANE_KERNEL];
        dialed->paid_until = dialed->closed_at = 0;
    }
    running()->transport->standby(endpoint, now, nodes);
}

void monitor_create(struct octo_world *world)
{
    struct server_engine *const servers = servers_of(world);

    servers->monitored = *servers->transport;
    servers->monitored.init = monitor_init;
    servers->monitored.send = monitor_send;
    servers->monitored.allow = monitor_allow;
    servers->monitored.standby = monitor_standby;
    servers->monitored.next = monitor_next;
    if (churn_usual(&world->options) && !feature_on(world, FEATURE_OVERLOAD) &&
        cluster_founders(world) > 1 && world->options.quic == OCTO_SIM_QUIC_OFF)
        check_relied_on(world, CHECK_PEER);
}

/* Two servers that both have QUIC use it, and nothing else. */
bool monitor_connected(const struct machine *from, const struct machine *to)
{
    const struct server_engine *const servers = servers_of(from->world);
    const struct octo_endpoint *const endpoint = from->process.monitor.endpoint;
    const uint32_t slot = octo_slot(to->process.settings.options.node_id);
    const uint32_t lanes = 1u << OCTO_LANE_KERNEL | 1u << OCTO_LANE_BULK | servers->lanes;
    const bool quic = from->process.quic != NULL && to->process.quic != NULL;

    for (enum octo_lane lane = OCTO_LANE_KERNEL; lane < OCTO_LANE_COUNT; lane++) {
        if ((lanes >> lane & 1) != 0 &&
            (endpoint == NULL || servers->transport->up(endpoint, slot, lane) == quic ||
             datagrams_up(from, slot, lane) != quic))
            return false;
    }
    return true;
}

#include "server/gateway/state.h"

const char *octo_fate_text(enum octo_fate fate)
{
    switch (fate) {
#define FATE_TEXT(name, text) \
    case OCTO_FATE_##name:    \
        return text;
        OCTO_FATES(FATE_TEXT)
#undef FATE_TEXT
    case OCTO_FATE_NONE:
        break;
    }
    return "";
}

/* The tables are large, so an element is initialized only when it is first used. */
static bool tables_make(struct octo_gateway *gateway)
{
    const struct octo_heap *heap = &gateway->host.heap;
    const size_t clients = (size_t)gateway->client_lists.capacity + 1;
    const size_t inbound = (size_t)gateway->inbound_lists.capacity + 1;

    gateway->clients = octo_allocate_raw(heap, clients * sizeof(struct client));
    gateway->client_lists.links = octo_allocate_raw(heap, clients * sizeof(struct link));
    gateway->inbound = octo_allocate_raw(heap, inbound * sizeof(struct inbound_request));
    gateway->inbound_lists.links = octo_allocate_raw(heap, inbound * sizeof(struct link));
    gateway->buckets = octo_allocate(heap, ((size_t)gateway->buckets_mask + 1) * sizeof(uint32_t));
    gateway->frame = octo_allocate_raw(heap, gateway->frame_bytes);
    return gateway->clients != NULL && gateway->client_lists.links != NULL &&
           gateway->inbound != NULL && gateway->inbound_lists.links != NULL &&
           gateway->buckets != NULL && gateway->frame != NULL;
}

struct octo_gateway *octo_gateway_create(const struct octo_gateway_options *options,
                                         const struct octo_gateway_host *host)
{
    struct octo_gateway *gateway = octo_allocate(&host->heap, sizeof *gateway);
    uint32_t buckets = 64;

    if (gateway == NULL)
        return NULL;
    gateway->options = *options;
    gateway->host = *host;
    while (buckets < options->inbound_max)
        buckets *= 2;
    gateway->buckets_mask = buckets - 1;
    gateway->frame_bytes =
        REQUEST_FRAME_HEADER_BYTES +
        (uint32_t)octo_max_u64(options->command_bytes_max, options->result_bytes_max);
    /* Up to clients_max further sessions may wait for a connection, or to be closed. */
    gateway->client_lists.capacity = 2 * options->clients_max;
    gateway->inbound_lists.capacity = options->inbound_max;
    if (!tables_make(gateway)) {
        octo_gateway_free(gateway);
        return NULL;
    }
    gateway->clients[0] = (struct client){.phase = PHASE_NONE};
    admission_init(gateway);
    return gateway;
}

void octo_gateway_free(struct octo_gateway *gateway)
{
    if (gateway == NULL)
        return;
    const struct octo_heap heap = gateway->host.heap;
    const size_t clients = (size_t)gateway->client_lists.capacity + 1;
    const size_t inbound = (size_t)gateway->inbound_lists.capacity + 1;

    for (uint32_t i = 1; i <= gateway->inbound_lists.touched; i++)
        octo_deallocate(&heap, gateway->inbound[i].owned, gateway->inbound[i].request_frame.size);
    octo_deallocate(&heap, gateway->given, gateway->given_bytes);
    octo_deallocate(&heap, gateway->clients, clients * sizeof(struct client));
    octo_deallocate(&heap, gateway->client_lists.links, clients * sizeof(struct link));
    octo_deallocate(&heap, gateway->inbound, inbound * sizeof(struct inbound_request));
    octo_deallocate(&heap, gateway->inbound_lists.links, inbound * sizeof(struct link));
    octo_deallocate(&heap, gateway->buckets,
                    ((size_t)gateway->buckets_mask + 1) * sizeof(uint32_t));
    octo_deallocate(&heap, gateway->frame, gateway->frame_bytes);
    octo_deallocate(&heap, gateway, sizeof *gateway);
}

void octo_gateway_received(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                           const uint8_t *bytes, uint32_t size)
{
    struct request_frame request_frame;
    struct answer answer;

    switch (frame_decode(bytes, size, &request_frame, &answer)) {
    case 1:
        inbound_request(gateway, now, from, &request_frame);
        break;
    case 2:
        gateway_clients_answer(gateway, now, &answer);
        break;
    default:
        gateway->counts.frames_refused++;
        break;
    }
}

void octo_gateway_leader(struct octo_gateway *gateway, octo_time_ns now, octo_node_id leader)
{
    if (gateway->leader == leader)
        return;
    if (gateway->leader != 0)
        window_leader_lost(&gateway->windows[GATE_WRITES], now);
    gateway->leader = leader;
    gateway->leader_since = now;
    for (uint32_t gate = 0; gate < GATES; gate++)
        window_leader_changed(&gateway->windows[gate]);
    if (leader != 0)
        gateway_clients_leader(gateway, now);
}

void octo_gateway_applied(struct octo_gateway *gateway, octo_index applied)
{
    gateway->applied = gateway->windows[GATE_WRITES].entries = applied;
}

void octo_gateway_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node)
{
    gateway_clients_lost(gateway, now, node);
    inbound_lost(gateway, node);
}

void octo_gateway_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    gateway_clients_tick(gateway, now);
    inbound_tick(gateway, now);
}

octo_time_ns octo_gateway_deadline(const struct octo_gateway *gateway, octo_time_ns now)
{
    const bool idle =
        gateway->counts.busy == 0 && gateway->client_lists.heads[CLIENTS_BUSY].count == 0 &&
        gateway->client_lists.heads[CLIENTS_SPARE].count == 0 && gateway->counts.waiting == 0;

    return idle ? OCTO_NEVER : now + OCTO_GATEWAY_TICK_NS;
}

const struct octo_gateway_counts *octo_gateway_counts(const struct octo_gateway *gateway)
{
    return &gateway->counts;
}

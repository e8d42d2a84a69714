#include "server/gateway/state.h"

#include <stdlib.h>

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

static bool lists_make(struct lists *lists, uint32_t capacity)
{
    lists->capacity = capacity;
    lists->links = calloc((size_t)capacity + 1, sizeof *lists->links);
    return lists->links != NULL;
}

struct octo_gateway *octo_gateway_create(const struct octo_gateway_options *options,
                                         const struct octo_gateway_host *host)
{
    struct octo_gateway *gateway = calloc(1, sizeof *gateway);
    uint32_t buckets = 64;

    if (gateway == NULL)
        return NULL;
    gateway->options = *options;
    gateway->host = *host;
    while (buckets < options->asks_max)
        buckets *= 2;
    gateway->buckets_mask = buckets - 1;
    gateway->frame_bytes = ASK_HEADER_BYTES + (uint32_t)octo_max_u64(options->command_bytes_max,
                                                                     options->result_bytes_max);
    /* As many sessions again may wait for a connection, or to be closed. */
    const uint32_t callers = 2 * options->callers_max;
    gateway->callers = calloc((size_t)callers + 1, sizeof *gateway->callers);
    gateway->asks = calloc((size_t)options->asks_max + 1, sizeof *gateway->asks);
    gateway->buckets = calloc(buckets, sizeof *gateway->buckets);
    gateway->frame = malloc(gateway->frame_bytes);
    const bool listed = lists_make(&gateway->callers_in, callers) &&
                        lists_make(&gateway->asks_in, options->asks_max);
    if (!listed || gateway->callers == NULL || gateway->asks == NULL || gateway->buckets == NULL ||
        gateway->frame == NULL) {
        octo_gateway_free(gateway);
        return NULL;
    }
    return gateway;
}

void octo_gateway_free(struct octo_gateway *gateway)
{
    if (gateway == NULL)
        return;
    for (uint32_t i = 1; i <= gateway->asks_in.touched && gateway->asks != NULL; i++)
        free(gateway->asks[i].owned);
    free(gateway->given);
    free(gateway->callers);
    free(gateway->callers_in.links);
    free(gateway->asks);
    free(gateway->asks_in.links);
    free(gateway->buckets);
    free(gateway->frame);
    free(gateway);
}

void octo_gateway_received(struct octo_gateway *gateway, octo_time_ns now, octo_node_id from,
                           const uint8_t *bytes, uint32_t size)
{
    struct ask ask;
    struct answer answer;

    switch (frame_decode(bytes, size, &ask, &answer)) {
    case 1:
        desk_ask(gateway, now, from, &ask);
        break;
    case 2:
        callers_answer(gateway, now, &answer);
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
    gateway->leader = leader;
    if (leader != 0)
        callers_leader(gateway, now);
}

void octo_gateway_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node)
{
    callers_lost(gateway, now, node);
    desk_lost(gateway, node);
}

void octo_gateway_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    callers_tick(gateway, now);
    desk_tick(gateway, now);
}

octo_time_ns octo_gateway_deadline(const struct octo_gateway *gateway, octo_time_ns now)
{
    const bool idle = gateway->callers_in.heads[CALLERS_BUSY].count == 0 &&
                      gateway->callers_in.heads[CALLERS_SPARE].count == 0 &&
                      gateway->counts.waiting == 0;

    return idle ? OCTO_NEVER : now + OCTO_GATEWAY_TICK_NS;
}

const struct octo_gateway_counts *octo_gateway_counts(const struct octo_gateway *gateway)
{
    return &gateway->counts;
}

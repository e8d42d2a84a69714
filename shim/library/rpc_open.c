/* Requests between nodes: startup. */
#include "shim/system/clock.h"
#include "shim/library/rpc_loop.h"
#include "shim/transport/transport.h"

#include <stdio.h>
#include <stdlib.h>

#define USUAL_MAX 1024u

static enum octo_err handlers_take(struct octo_rpc_endpoint *endpoint,
                                   const struct octo_rpc_options *options, char *why,
                                   size_t why_bytes)
{
    for (uint32_t i = 0; i < options->handler_count; i++) {
        const struct octo_rpc_served *served = &options->handlers[i];
        if (served->number >= OCTO_RPC_HANDLERS_MAX || served->run == NULL ||
            endpoint->handlers[served->number].run != NULL) {
            (void)snprintf(
                why, why_bytes,
                "handlers: number %u is there twice, has no function, or is not below %u",
                served->number, OCTO_RPC_HANDLERS_MAX);
            return OCTO_ERR_RANGE;
        }
        endpoint->handlers[served->number] = *served;
    }
    return OCTO_ERR_OK;
}

static enum octo_err rpc_make(struct octo_rpc_endpoint *endpoint)
{
    const struct octo_shim_options *node = &endpoint->host->options;
    struct octo_rpc_config config = {.cluster_id = node->cluster_id,
                                     .node_id = node->node_id,
                                     .requests_max = endpoint->options.requests_max,
                                     .tasks_max = endpoint->options.tasks_max,
                                     .bytes_max = node->request_bytes_max};

    octo_key_random(&config.seed, sizeof config.seed);
    const size_t bytes = octo_rpc_bytes(&config);
    if (bytes == 0)
        return OCTO_ERR_RANGE;
    void *block = aligned_alloc(64, octo_align_up(bytes, 64));
    endpoint->answer.capacity = config.bytes_max;
    endpoint->answer.bytes = malloc(config.bytes_max);
    if (block == NULL || endpoint->answer.bytes == NULL) {
        free(block);
        return OCTO_ERR_FULL;
    }
    const enum octo_err err = octo_rpc_init(block, bytes, &config, &endpoint->rpc);
    octo_assert(err == OCTO_ERR_OK);
    octo_assert((void *)endpoint->rpc == block);
    for (uint32_t number = 0; number < OCTO_RPC_HANDLERS_MAX; number++) {
        if (endpoint->handlers[number].run != NULL &&
            octo_rpc_serve(endpoint->rpc, number) != OCTO_ERR_OK)
            octo_assert(false);
    }
    octo_rpc_up(endpoint->rpc, octo_clock(), config.node_id, true);
    return OCTO_ERR_OK;
}

enum octo_err octo_rpc_endpoint_open(struct octo_service *service, struct octo_host *host,
                                     const struct octo_rpc_options *options, char *why,
                                     size_t why_bytes)
{
    struct octo_rpc_endpoint *endpoint = calloc(1, sizeof *endpoint);

    if (endpoint == NULL) {
        (void)snprintf(why, why_bytes, "no memory for requests between nodes");
        return OCTO_ERR_FULL;
    }
    (void)pthread_mutex_init(&endpoint->lock, NULL);
    endpoint->service = service;
    endpoint->host = host;
    endpoint->options = *options;
    endpoint->retry_at = OCTO_NEVER;
    if (endpoint->options.requests_max == 0)
        endpoint->options.requests_max = USUAL_MAX;
    if (endpoint->options.tasks_max == 0)
        endpoint->options.tasks_max = USUAL_MAX;
    enum octo_err err = handlers_take(endpoint, options, why, why_bytes);
    if (err == OCTO_ERR_OK) {
        err = rpc_make(endpoint);
        if (err != OCTO_ERR_OK)
            (void)snprintf(why, why_bytes, "requests between nodes: %s", octo_err_text(err));
    }
    if (err != OCTO_ERR_OK) {
        octo_rpc_lane_handler(endpoint).free(endpoint);
        return err;
    }
    host->lane_handlers[OCTO_LANE_RPC] = octo_rpc_lane_handler(endpoint);
    return OCTO_ERR_OK;
}

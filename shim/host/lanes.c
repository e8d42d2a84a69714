#include "shim/host/lanes.h"

#include "shim/host/host.h"
#include "shim/system/clock.h"

/* Iterates over the existing handlers in lane order. Pass NULL for the first; NULL ends the
 * list. */
static const struct octo_lane_handler *next(const struct octo_host *host,
                                            const struct octo_lane_handler *last)
{
    const struct octo_lane_handler *lane_handler = last == NULL ? host->lane_handlers : last + 1;
    const struct octo_lane_handler *end = host->lane_handlers + OCTO_LANE_COUNT;

    while (lane_handler < end && lane_handler->context == NULL)
        lane_handler++;
    return lane_handler < end ? lane_handler : NULL;
}

void octo_lane_handlers_effect(const struct octo_host *host,
                               const struct octo_server_effect *effect)
{
    const struct octo_lane_handler *lane_handler = &host->lane_handlers[effect->lane.lane];

    if (effect->kind == OCTO_SERVER_LANE_MESSAGE)
        lane_handler->message(lane_handler->context, octo_clock(), effect->lane.node,
                              effect->lane.bytes, effect->lane.size);
    else
        lane_handler->up(lane_handler->context, octo_clock(), effect->lane.node, effect->lane.up);
}

uint32_t octo_lane_handlers_lanes(const struct octo_host *host)
{
    uint32_t lanes = 0;

    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler))
        lanes |= 1u << (lane_handler - host->lane_handlers);
    return lanes;
}

void octo_lane_handlers_iteration(const struct octo_host *host, octo_time_ns now)
{
    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler))
        lane_handler->iteration(lane_handler->context, now);
}

octo_time_ns octo_lane_handlers_deadline(const struct octo_host *host)
{
    octo_time_ns due = OCTO_NEVER;

    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler))
        due = octo_min_u64(due, lane_handler->deadline(lane_handler->context));
    return due;
}

void octo_lane_handlers_stop(const struct octo_host *host)
{
    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler)) {
        if (lane_handler->stop != NULL)
            lane_handler->stop(lane_handler->context);
    }
}

bool octo_lane_handlers_quiet(const struct octo_host *host)
{
    bool quiet = true;

    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler))
        quiet =
            (lane_handler->quiet == NULL || lane_handler->quiet(lane_handler->context)) && quiet;
    return quiet;
}

void octo_lane_handlers_end(const struct octo_host *host)
{
    for (const struct octo_lane_handler *lane_handler = next(host, NULL); lane_handler != NULL;
         lane_handler = next(host, lane_handler)) {
        if (lane_handler->end != NULL)
            lane_handler->end(lane_handler->context);
    }
}

void octo_lane_handlers_free(struct octo_host *host)
{
    for (uint32_t lane = 0; lane < OCTO_LANE_COUNT; lane++) {
        struct octo_lane_handler *lane_handler = &host->lane_handlers[lane];
        if (lane_handler->context != NULL && lane_handler->free != NULL)
            lane_handler->free(lane_handler->context);
        lane_handler->context = NULL;
    }
}

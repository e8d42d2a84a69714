#include "shim/host/lanes.h"

#include "shim/host/host.h"
#include "shim/system/clock.h"

/* The tenants that there are, by lane: begin with the first one. NULL: no more. */
static const struct octo_tenant *next(const struct octo_host *host, const struct octo_tenant *last)
{
    const struct octo_tenant *tenant = last == NULL ? host->tenants : last + 1;
    const struct octo_tenant *end = host->tenants + OCTO_LANE_COUNT;

    while (tenant < end && tenant->context == NULL)
        tenant++;
    return tenant < end ? tenant : NULL;
}

void octo_tenants_effect(const struct octo_host *host, const struct octo_server_effect *effect)
{
    const struct octo_tenant *tenant = &host->tenants[effect->lane.lane];

    if (effect->kind == OCTO_SERVER_LANE_MESSAGE)
        tenant->message(tenant->context, octo_clock(), effect->lane.node, effect->lane.bytes,
                        effect->lane.size);
    else
        tenant->up(tenant->context, octo_clock(), effect->lane.node, effect->lane.up);
}

uint32_t octo_tenants_lanes(const struct octo_host *host)
{
    uint32_t lanes = 0;

    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant))
        lanes |= 1u << (tenant - host->tenants);
    return lanes;
}

void octo_tenants_turn(const struct octo_host *host, octo_time_ns now)
{
    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant))
        tenant->turn(tenant->context, now);
}

octo_time_ns octo_tenants_deadline(const struct octo_host *host)
{
    octo_time_ns due = OCTO_NEVER;

    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant))
        due = octo_min_u64(due, tenant->deadline(tenant->context));
    return due;
}

void octo_tenants_stop(const struct octo_host *host)
{
    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant)) {
        if (tenant->stop != NULL)
            tenant->stop(tenant->context);
    }
}

bool octo_tenants_quiet(const struct octo_host *host)
{
    bool quiet = true;

    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant))
        quiet = (tenant->quiet == NULL || tenant->quiet(tenant->context)) && quiet;
    return quiet;
}

void octo_tenants_end(const struct octo_host *host)
{
    for (const struct octo_tenant *tenant = next(host, NULL); tenant != NULL;
         tenant = next(host, tenant)) {
        if (tenant->end != NULL)
            tenant->end(tenant->context);
    }
}

void octo_tenants_free(struct octo_host *host)
{
    for (uint32_t lane = 0; lane < OCTO_LANE_COUNT; lane++) {
        struct octo_tenant *tenant = &host->tenants[lane];
        if (tenant->context != NULL && tenant->free != NULL)
            tenant->free(tenant->context);
        tenant->context = NULL;
    }
}

#include "shim/host/lanes.h"

#include "shim/host/host.h"

/* The tenants that there are, by lane: begin with the first one. NULL: no more. */
static const struct octo_tenant *next(const struct octo_host *host, const struct octo_tenant *last)
{
    const struct octo_tenant *tenant = last == NULL ? host->tenants : last + 1;
    const struct octo_tenant *end = host->tenants + OCTO_LANE_COUNT;

    while (tenant < end && tenant->context == NULL)
        tenant++;
    return tenant < end ? tenant : NULL;
}

void octo_tenants_message(void *host, octo_time_ns now, enum octo_lane lane, octo_node_id from,
                          const uint8_t *bytes, uint32_t size)
{
    const struct octo_tenant *tenant = &((struct octo_host *)host)->tenants[lane];

    tenant->message(tenant->context, now, from, bytes, size);
}

void octo_tenants_up(void *host, octo_time_ns now, enum octo_lane lane, octo_node_id node, bool up)
{
    const struct octo_tenant *tenant = &((struct octo_host *)host)->tenants[lane];

    tenant->up(tenant->context, now, node, up);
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

#include "shim/leader.h"
#include "shim/host/host.h"

bool octo_host_lead(struct octo_host *host, void *asker, enum octo_event_kind kind, octo_node_id to)
{
    const bool runs = host->core.node != NULL && host->core.halted == OCTO_ERR_OK;
    struct octo_event event = {.kind = kind, .lead = {.to = to}};

    if (!runs || host->stopping)
        return false;
    event.lead.id = octo_askers_add(&host->leader_askers, asker);
    if (event.lead.id == 0)
        return false;
    octo_host_step(host, &event);
    return true;
}

void octo_host_led(struct octo_host *host, const struct octo_effect *effect)
{
    void *asker = octo_askers_take(&host->leader_askers, effect->lead.id);

    if (asker != NULL)
        octo_admin_leader(asker, effect->lead.status, effect->lead.leader);
}

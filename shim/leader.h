/* Another leader on request: from octoctl to the kernel, and back. Private to shim/. */
#ifndef OCTO_SHIM_LEADER_H
#define OCTO_SHIM_LEADER_H

#include "kernel/kernel.h"

struct octo_host;

/* octo_host_lead asks the kernel for a TRANSFER, or a CAMPAIGN; octo_admin_leader tells the asker
 * what comes of it, maybe before this returns. False: not now. */
bool octo_host_lead(struct octo_host *host, void *asker, enum octo_event_kind kind,
                    octo_node_id to) OCTO_MUST_USE;

/* octo_host_led takes a LEAD effect. */
void octo_host_led(struct octo_host *host, const struct octo_effect *effect);

#endif

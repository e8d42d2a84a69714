/* Members that come and go on request: from octoctl to the kernel, and back. Private to shim/.
 */
#ifndef OCTO_SHIM_MEMBERS_H
#define OCTO_SHIM_MEMBERS_H

#include "shim/admin.h"

struct octo_host;

/* octo_host_change asks the kernel for a change; octo_admin_changed tells the asker what comes of
 * it, maybe before this returns. False: not now. */
bool octo_host_change(struct octo_host *host, void *asker,
                      const struct octo_admin_change *wanted) OCTO_MUST_USE;

/* octo_host_changed takes a MEMBERS effect. octo_host_change_follow, after each turn: a node that
 * does not lead any more will not answer. */
void octo_host_changed(struct octo_host *host, const struct octo_effect *effect);
void octo_host_change_follow(struct octo_host *host);

/* octo_member_text: "voter", "learner", "leaving" (it votes until the change is done), "none". */
const char *octo_member_text(const struct octo_members *members, octo_node_id id);

#endif

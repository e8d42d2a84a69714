/* With FEATURE_VARIED_SETTINGS, the operator edits a machine's settings before each start. Nodes
 * thus differ, change at a restart, and return to earlier values. A start without such a decision,
 * and each start after the faults, has the world's settings.
 *
 * The world's election timeout and limits are the highest that a node can have, so its upper bounds
 * and buffers hold for all. */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_VARIED_H
#define OCTO_SIM_OCTO_SERVER_HOST_VARIED_H

#include "server/server.h"

#define VARIED_CAPACITIES  12u /* A machine has one of this many combinations of limits. */
#define VARIED_SHORTER(ms) (3 * (ms) / 4) /* This is the shorter of the two request timeouts. */

struct machine;
struct octo_world;

/* varied_settings_draw edits the settings of a machine that is down, and sets its `sizes`. */
void varied_settings_draw(struct machine *machine);

/* varied_settings_explain_exit returns true if the process has halted for a limit that its settings
 * put below the cluster's. The operator then takes the change back. */
bool varied_settings_explain_exit(struct machine *machine);

/* varied_settings_too_low returns true if a node is set for shorter commands than the committed
 * limit. It refuses a longer entry, and halts when it applies that limit. */
bool varied_settings_too_low(const struct octo_world *world, octo_node_id id);

/* varied_settings_stepped checks that a leader appends no command above the cluster's limit, and
 * that no kernel runs with a command above its own. */
void varied_settings_stepped(struct machine *machine, const struct octo_node *node,
                             const struct octo_effects *effects);

#endif

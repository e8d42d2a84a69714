/* The parts of a scenario's settings that its reader and the world both interpret. Private to sim/.
 */
#ifndef OCTO_SIM_SCENARIO_SETTINGS_H
#define OCTO_SIM_SCENARIO_SETTINGS_H

#include "sim/base/node_sets.h"

#define SCENARIO_OVERLOAD (1u << 31) /* These bits of `engine_set` stand for `overload: on` and */
#define SCENARIO_BURST    (1u << 30) /* `distant-burst: on`. An engine has fewer settings. */

/* In `whom` or `from` of a step, this stands for clients or an action that only the engine knows.
 */
#define STEP_OF_ENGINE (1u << 14)
#define STEP_IT        (1u << 15) /* the node at which its trigger has fired */

/* A scenario can give each of these families of faults a target. */
enum target_family { TARGET_CRASH, TARGET_PARTITION, TARGET_PAUSE, TARGET_DISK, TARGET_FAMILIES };

/* With fewer nodes, no majority remains when one fails. */
#define CLAIM_NODES_MIN 3u
/* The world samples faults every 20 ms, which is too coarse for a shorter claim. */
#define CLAIM_LEAST_NS  (100 * OCTO_MS)
#define CLAIM_MOST_NS   (600 * OCTO_SECOND)

/* claim_lacks_nodes returns true if a run with these options may have too few nodes. */
bool claim_lacks_nodes(const struct octo_sim_options *options);

/* tuning_has returns true if the scenario sets this value. */
bool tuning_has(const struct octo_sim_tuning *tuning, enum octo_tune tune);
/* tuning_targets returns true if some family of faults has this target. */
bool tuning_targets(const struct octo_sim_tuning *tuning, enum octo_sim_target target);

#endif

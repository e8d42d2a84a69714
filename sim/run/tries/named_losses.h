/* Follows the changes that the power losses of a plan name. A loss that finds none of them unsynced
 * looks like a fix, but another build may only make them at another time. Private to sim/. */
#ifndef OCTO_SIM_RUN_TRIES_NAMED_LOSSES_H
#define OCTO_SIM_RUN_TRIES_NAMED_LOSSES_H

#include "sim/plan/waits.h"
#include "sim/world/survey.h"

#define NAMED_LOSSES_MAX 64u /* Only the last so many are followed. */

struct named_losses {
    uint32_t count;
    struct named_loss {
        struct plan_loss item;
        struct octo_key key; /* These three are of its line. */
        bool timed;
        uint32_t number;
        uint32_t made; /* Bit n says that node n has made such a change. */
        bool absent;   /* It has not preceded its power loss. */
    } items[NAMED_LOSSES_MAX];
};

/* named_losses_follow begins one run of the plan. The next two take the calls `changed` and
 * `loses_power` of its survey. After that run, named_losses_absent returns a change that did not
 * precede its power loss, or NULL. */
void named_losses_follow(struct named_losses *losses, const struct octo_plan *plan);
void named_losses_changed(struct named_losses *losses, const struct fs_volume *volume,
                          uint64_t first);
void named_losses_power_lost(struct named_losses *losses, const struct fs_volume *volume);
const struct plan_loss *named_losses_absent(const struct named_losses *losses);

/* named_loss_matches says whether an item would lose or damage a change. */
struct fs_change;
bool named_loss_matches(const struct plan_loss *item, const struct fs_change *change);

#endif

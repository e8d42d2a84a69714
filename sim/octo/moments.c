/* The moments at which faults are aimed (sim/faults/aimed.c) are coverage probes of the kernel. A
 * run selects a few of them, and aims at each a few times. */
#include "sim/octo/replicas.h"

#define FAULTS_PER_MOMENT 2u

static const uint8_t MOMENTS[] = {
    OCTO_MARK_ELECTION_STARTED,
    OCTO_MARK_ELECTION_CONTESTED,
    OCTO_MARK_STEPPED_DOWN_QUORUM,
    OCTO_MARK_LOG_TRUNCATED,
    OCTO_MARK_APPEND_REJECTED,
    OCTO_MARK_COMMIT_WAITED_TERM,
    OCTO_MARK_LOG_FULL,
    OCTO_MARK_FLUSH_FAILED,
    OCTO_MARK_VOTE_WRITE_FAILED,
    OCTO_MARK_TAIL_TORN,
    OCTO_MARK_TAIL_KEPT,
    OCTO_MARK_TOPIC_REPAIRED,
    OCTO_MARK_RECOVERING,
    OCTO_MARK_FETCHED,
    OCTO_MARK_RECOVERED,
    OCTO_MARK_SEGMENT_RECYCLED,
    OCTO_MARK_NO_SPACE,
    OCTO_MARK_SPACE_RETURNED,
    OCTO_MARK_SNAPSHOT_SAVED,
    OCTO_MARK_SNAPSHOT_FAILED,
    OCTO_MARK_SNAPSHOT_SENT,
    OCTO_MARK_SNAPSHOT_LOADING,
    OCTO_MARK_SNAPSHOT_INSTALLED,
    OCTO_MARK_SNAPSHOT_KEPT,
    OCTO_MARK_SNAPSHOT_RESUMED,
    OCTO_MARK_ENTRIES_READ_BACK,
    OCTO_MARK_FROZEN_APPLIED,
    OCTO_MARK_FROZEN_FULL,
    OCTO_MARK_READ_WAITED_TERM,
    OCTO_MARK_READ_WAITED_APPLY,
    OCTO_MARK_READ_LEASED,
    OCTO_MARK_READ_FOLLOWED,
    OCTO_MARK_SESSION_EXPIRED,
    OCTO_MARK_LIMITS_RAISED,
    OCTO_MARK_TRANSFER_BEGUN,
    OCTO_MARK_TRANSFER_MADE,
    OCTO_MARK_MEMBERS_CHANGED,
    OCTO_MARK_STEPPED_DOWN_MEMBER,
    OCTO_MARK_SLOT_TAKEN_OVER,
    OCTO_MARK_VERSION_RAISED,
};

static_assert(OCTO_MARK_COUNT < UINT8_MAX, "the detail of a decision is the probe plus 1");

void moments_draw(struct octo_world *world, uint64_t bits)
{
    struct moments *const moments = &replicas_of(world)->moments;

    for (uint32_t i = 0; i < sizeof MOMENTS; i++) {
        if (octo_range(octo_mix(bits + i), sizeof MOMENTS - i) < MOMENTS_MAX - moments->count)
            moments->items[moments->count++] = (struct moment){.probe = MOMENTS[i]};
    }
}

void moments_look(struct octo_world *world, octo_node_id id)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const uint32_t *const probes = replicas->nodes[id].probes;

    for (uint32_t i = 0; i < replicas->moments.count; i++) {
        struct moment *const moment = &replicas->moments.items[i];
        const uint32_t count = probes[moment->probe];
        if (count == moment->seen[id])
            continue;
        moment->seen[id] = count;
        const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                     .detail = moment->probe + 1,
                                     .actor = (uint8_t)id,
                                     .incarnation = world->hosts[id].incarnation,
                                     .identity = {count}};
        /* The powers of two spread the faults of a frequent probe over the run. */
        if (moment->faults < FAULTS_PER_MOMENT && count != 0 && (count & (count - 1)) == 0)
            moment->faults += aimed_decide(world, &key);
    }
}

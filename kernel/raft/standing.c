/* STANDING: a follower reports its priority and whether it can lead. It does so periodically, and
 * only if they differ from the defaults. */
#include "kernel/raft/parts.h"

/* A follower that returns to the defaults reports that only once, and not at all after a restart. A
 * leader therefore forgets a report that a responsive follower has not repeated for this many
 * timeouts. */
#define STANDING_TIMEOUTS 4u

static bool unusual(const struct octo_raft *raft)
{
    return raft->config->priority != 0 || raft->config->never_leads || raft->told_unable ||
           raft->withholds;
}

void octo_raft_standing_due(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->role != OCTO_ROLE_FOLLOWER || raft->leader == 0 || !unusual(raft) ||
        step->now < raft->standing_at)
        return;
    const bool able = octo_raft_takes_over(raft, step) && !raft->withholds;
    struct octo_message message = {
        .type = OCTO_MESSAGE_STANDING,
        .term = octo_raft_term(raft),
        .standing = {.priority = raft->config->priority, .able = able},
    };
    octo_raft_reply(raft, step, &message, raft->leader);
    raft->told_unable = !able;
    raft->standing_at = step->now + raft->config->election_timeout_ns;
}

void octo_raft_standing(struct octo_raft *raft, const struct octo_message *message)
{
    if (message->term < octo_raft_term(raft) || raft->role != OCTO_ROLE_LEADER)
        return; /* the report is for an earlier leader */
    octo_raft_peer(raft, message->from)->priority = message->standing.priority;
    octo_raft_peer(raft, message->from)->unable = message->standing.able == 0;
    octo_raft_peer(raft, message->from)->standing_age = 0;
}

void octo_raft_standings_age(struct octo_raft *raft)
{
    const struct octo_config *config = raft->config;

    for (uint32_t i = 0; i < octo_config_slots(config); i++) {
        struct octo_peer *peer = &raft->peers[i];
        if (!peer->heard || (!peer->unable && peer->priority == 0))
            continue;
        if (++peer->standing_age == UINT16_MAX ||
            peer->standing_age * config->heartbeat_ns >=
                STANDING_TIMEOUTS * config->election_timeout_ns) {
            peer->unable = false;
            peer->priority = 0;
        }
    }
}

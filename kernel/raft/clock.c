/* Log time: the timestamp that a leader gives to entries, so that all replicas see the same clock.
 *
 *     elected ──> a majority has answered a confirm round with its wall clocks ──> log time runs
 *
 * No single wall clock is trusted. Log time starts at the later of the last entry's time and the
 * highest time that a majority of clocks has reached. It then advances with the leader's monotonic
 * clock.
 *
 * Later responses can only move it forward: at once during the first election timeout, and slowly
 * afterwards. A clock that was set back, or one that had not been heard, must not expire this
 * leader's locks early.
 *
 * A peer's current time is estimated as its reported time plus the time since the response arrived.
 * That estimate is never too high. */
#include "kernel/raft/parts.h"

/* When log time is behind, it gains one part in CATCH_UP. That is enough for normal clock drift. */
#define CATCH_UP 1000u

#define DOUBTS_MAX 2u /* On a slow network every answer is late. */

void octo_raft_clock_reset(struct octo_raft *raft, const struct octo_step *step)
{
    raft->clock = (struct octo_log_clock){.asked_at = step->now};
}

octo_time_ns octo_raft_time(const struct octo_raft *raft, octo_time_ns now)
{
    if (raft->role != OCTO_ROLE_LEADER || !raft->clock.runs)
        return 0;
    return octo_min_u64(raft->clock.time + (now - raft->clock.at), OCTO_WIRE_NUMBER_MAX);
}

/* Returns the highest time that a majority of clocks is known to have reached, or 0. */
static octo_time_ns majority_time(const struct octo_raft *raft, const struct octo_step *step)
{
    octo_time_ns walls[OCTO_NODES_MAX] = {0};

    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++) {
        const struct octo_peer *peer = &raft->peers[i];
        const bool self = i + 1 == raft->slot;
        const bool told = peer->told.formats != 0 && peer->told.wall != 0;
        walls[i] = told ? peer->told.wall + (step->now - peer->told_at) : 0;
        if (self)
            walls[i] = step->wall;
    }
    return octo_members_reach(&raft->members, walls);
}

/* Answers that were delayed, or waited for a paused leader, would begin log time that far behind.
 * The next leader would jump over the gap, and end locks early. So the leader asks again. */
bool octo_raft_clock_doubts(struct octo_raft *raft, const struct octo_step *step, uint64_t round)
{
    struct octo_log_clock *clock = &raft->clock;
    const octo_time_ns time = majority_time(raft, step);
    const octo_time_ns late_ns = raft->config->heartbeat_ns;

    if (round <= clock->doubted)
        return true;
    if (time == 0 || step->wall <= time + late_ns || step->now - clock->asked_at <= late_ns ||
        clock->doubts == DOUBTS_MAX)
        return false;
    clock->asked_at = step->now;
    clock->doubted = raft->confirm_round;
    clock->doubts++;
    raft->confirm_lost = true;
    return true;
}

void octo_raft_clock_learn(struct octo_raft *raft, const struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (raft->role != OCTO_ROLE_LEADER || raft->confirmed == 0 || step->wall == 0)
        return;
    const octo_time_ns present =
        raft->clock.runs ? octo_raft_time(raft, step->now) : octo_log_time(log, log->last);
    octo_time_ns time = octo_max_u64(present, majority_time(raft, step));
    if (raft->clock.runs && step->now - raft->clock.since >= raft->config->election_timeout_ns)
        time = octo_min_u64(time, present + (step->now - raft->clock.at) / CATCH_UP);
    if (time == 0)
        return; /* a majority has no wall clock, so log time does not start */
    raft->clock.since = raft->clock.runs ? raft->clock.since : step->now;
    raft->clock.runs = true;
    raft->clock.time = time;
    raft->clock.at = step->now;
}

bool octo_raft_clock_waits(const struct octo_raft *raft, const struct octo_step *step)
{
    return step->wall != 0 && raft->confirmed == 0;
}

void octo_raft_clock_stamp(const struct octo_raft *raft, const struct octo_step *step,
                           struct octo_entry *entry)
{
    const struct octo_log *log = octo_raft_log(raft);

    if (raft->clock.runs && entry->kind == OCTO_ENTRY_COMMAND)
        entry->kind = OCTO_ENTRY_TIMED;
    if (!octo_entry_dated(entry->kind))
        return;
    entry->time =
        raft->clock.runs ? octo_raft_time(raft, step->now) : octo_log_time(log, log->last);
}

/* Log time: the timestamp that a leader gives to entries, so that all replicas see the same clock.
 *
 *     elected ──> a majority has answered a confirm round ──> log time runs ──> LOG_TIME to peers
 *
 * Log time advances with the leader's monotonic clock. Once in an election timeout, the leader
 * tells it to its peers, which *carry* it on with their own monotonic clocks. They report it to the
 * next leader in place of their wall clocks. While a majority keeps running, every new leader
 * therefore hears of it, and a step of the wall clocks shortens no lifetime.
 *
 * If nobody carries it, log time starts at the highest time that a majority of the wall clocks has
 * reached, and a peer's first response may still move it forward during one election timeout. In
 * both cases, it starts no earlier than the last entry. From then on it catches up only slowly.
 *
 * A peer's current time is estimated as its reported time plus the time since the response arrived.
 * That estimate is never too high. */
#include "kernel/raft/parts.h"

/* When log time is behind, it gains one part in CATCH_UP. That is enough for normal clock drift. */
#define CATCH_UP 1000u

#define DOUBTS_MAX 2u /* On a slow network every answer is late. */

/* An absolute time is honoured if log time is this close to the wall clocks. */
constexpr octo_time_ns SKEW_MAX_NS = 2 * OCTO_SECOND;

void octo_raft_clock_reset(struct octo_raft *raft, const struct octo_step *step)
{
    raft->clock = (struct octo_log_clock){.asked_at = step->now, .round = 1, .round_at = step->now};
}

static octo_time_ns gained(const struct octo_log_clock *clock, octo_time_ns now)
{
    return octo_min_u64((now - clock->at) / CATCH_UP, clock->behind);
}

octo_time_ns octo_raft_time(const struct octo_raft *raft, octo_time_ns now)
{
    if (raft->role != OCTO_ROLE_LEADER || !raft->clock.runs)
        return 0;
    const octo_time_ns passed = now - raft->clock.at + gained(&raft->clock, now);
    return octo_min_u64(raft->clock.time + passed, OCTO_WIRE_NUMBER_MAX);
}

octo_time_ns octo_raft_time_reached(const struct octo_raft *raft, octo_time_ns time)
{
    const struct octo_log_clock *clock = &raft->clock;
    const octo_time_ns span = time - clock->time;

    octo_assert(clock->runs && time >= clock->time);
    return clock->at + span - octo_min_u64(span / (CATCH_UP + 1), clock->behind);
}

/* ---- What a node reports --------------------------------------------------------------------- */

static octo_time_ns carried_time(const struct octo_raft *raft, octo_time_ns now)
{
    const struct octo_carried_time *carried = &raft->carried;

    if (carried->term == 0)
        return 0;
    return octo_min_u64(carried->time + (now - carried->at), OCTO_WIRE_NUMBER_MAX);
}

static void carry(struct octo_raft *raft, const struct octo_step *step, octo_time_ns time)
{
    if (raft->config->versions && step->wall != 0)
        raft->carried = (struct octo_carried_time){octo_raft_term(raft), time, step->now};
}

octo_time_ns octo_raft_clock_report(const struct octo_raft *raft, const struct octo_step *step)
{
    if (!raft->config->versions)
        return step->wall;
    if (raft->carried.term != 0 && raft->carried.term != octo_raft_term(raft))
        return carried_time(raft, step->now) | 1;
    return octo_align_up(step->wall, 2);
}

/* After a long silence, the message may have been held up, so it cannot take the time back. */
void octo_raft_log_time(struct octo_raft *raft, const struct octo_step *step,
                        const struct octo_message *message)
{
    const bool regular = step->now - raft->carried.at <= 2 * raft->config->election_timeout_ns;
    const octo_time_ns least = regular ? 0 : carried_time(raft, step->now);

    if (message->term == octo_raft_term(raft) && raft->role != OCTO_ROLE_LEADER)
        carry(raft, step, octo_max_u64(message->log_time.time, least));
}

/* ---- What a leader has heard ----------------------------------------------------------------- */

/* Returns a node's carried time or its wall clock, or 0 if it has not reported that one. */
static octo_time_ns reported(const struct octo_raft *raft, const struct octo_step *step,
                             uint32_t slot, bool carried)
{
    const struct octo_peer *peer = &raft->peers[slot - 1];
    const struct octo_confirm_response *told = &peer->told;

    if (slot == raft->slot)
        return carried ? carried_time(raft, step->now) : step->wall;
    if (told->formats == 0 || told->wall == 0 ||
        carried != (told->formats >= OCTO_FORMATS_SAFEGUARDS && told->wall % 2 == 1))
        return 0;
    return told->wall + (step->now - peer->told_at);
}

/* Returns the highest time that a majority of clocks is known to have reached, or 0. */
static octo_time_ns majority_time(const struct octo_raft *raft, const struct octo_step *step)
{
    octo_time_ns walls[OCTO_NODES_MAX] = {0};

    for (uint32_t i = 0; i < octo_config_slots(raft->config); i++)
        walls[i] = reported(raft, step, i + 1, false);
    return octo_members_reach(&raft->members, walls);
}

/* Returns the log time that the nodes have carried, or 0. Delays make it too low, and a fast clock
 * too high, so the leader's wall clock chooses within the range of the reports. */
static octo_time_ns inherited_time(const struct octo_raft *raft, const struct octo_step *step)
{
    octo_time_ns least = OCTO_NEVER;
    octo_time_ns most = 0;

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const octo_time_ns time = reported(raft, step, slot, true);
        if (time != 0)
            least = octo_min_u64(least, time);
        most = octo_max_u64(most, time);
    }
    return octo_min_u64(octo_max_u64(step->wall, least), most);
}

static octo_time_ns start_time(const struct octo_raft *raft, const struct octo_step *step)
{
    const octo_time_ns inherited = inherited_time(raft, step);

    return inherited != 0 ? inherited : majority_time(raft, step);
}

/* Answers that were delayed, or waited for a paused leader, would begin log time that far behind.
 * The next leader would jump over the gap, and end locks early. So the leader asks again. */
bool octo_raft_clock_doubts(struct octo_raft *raft, const struct octo_step *step, uint64_t round)
{
    struct octo_log_clock *clock = &raft->clock;
    const octo_time_ns time = start_time(raft, step);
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

/* ---- Running --------------------------------------------------------------------------------- */

static bool is_near(octo_time_ns a, octo_time_ns b)
{
    return a <= b + SKEW_MAX_NS && b <= a + SKEW_MAX_NS;
}

/* Returns true if log time is neither far ahead of a majority's wall clocks, nor far behind. */
static bool walls_agree(const struct octo_raft *raft, const struct octo_step *step)
{
    const octo_time_ns time = octo_raft_time(raft, step->now);
    uint32_t not_behind = 0;
    uint32_t not_ahead = 0;

    for (uint32_t slot = 1; slot <= octo_config_slots(raft->config); slot++) {
        const octo_time_ns wall = reported(raft, step, slot, false);
        if (wall != 0 && wall + SKEW_MAX_NS >= time)
            not_behind |= octo_raft_bit(slot);
        if (wall != 0 && wall <= time + SKEW_MAX_NS)
            not_ahead |= octo_raft_bit(slot);
    }
    return octo_members_majority(&raft->members, not_behind) &&
           octo_members_majority(&raft->members, not_ahead);
}

static void clock_set(struct octo_raft *raft, const struct octo_step *step, octo_time_ns time)
{
    struct octo_log_clock *clock = &raft->clock;

    clock->runs = true;
    clock->time = time;
    clock->at = step->now;
    clock->behind = octo_max_u64(majority_time(raft, step), time) - time;
    carry(raft, step, time);
}

void octo_raft_clock_learn(struct octo_raft *raft, const struct octo_step *step)
{
    const struct octo_log *log = octo_raft_log(raft);
    struct octo_log_clock *clock = &raft->clock;

    if (raft->role != OCTO_ROLE_LEADER || raft->confirmed == 0 || step->wall == 0)
        return;
    if (clock->runs) {
        clock_set(raft, step, octo_raft_time(raft, step->now));
        if (clock->dispute_round != 0 && is_near(step->wall, clock->time) &&
            walls_agree(raft, step))
            clock->dispute_round = 0;
        return;
    }
    const octo_time_ns time = octo_max_u64(octo_log_time(log, log->last), start_time(raft, step));
    if (time == 0)
        return; /* a majority has no wall clock, so log time does not start */
    if (inherited_time(raft, step) == 0)
        clock->young_until = step->now + raft->config->election_timeout_ns;
    clock_set(raft, step, time);
}

void octo_raft_clock_heard(struct octo_raft *raft, const struct octo_step *step, uint32_t slot,
                           uint64_t round_before)
{
    const struct octo_confirm_response *told = &raft->peers[slot - 1].told;
    struct octo_log_clock *clock = &raft->clock;

    octo_raft_clock_learn(raft, step);
    if (raft->config->versions && told->formats >= OCTO_FORMATS_SAFEGUARDS &&
        round_before < clock->round)
        clock->owed |= octo_raft_bit(slot);
    if (round_before == 0 && step->now < clock->young_until && clock->behind != 0) {
        clock_set(raft, step, clock->time + clock->behind);
        octo_raft_clock_ask(raft, step); /* Some peers carry the time from before the jump. */
    }
}

void octo_raft_clock_ask(struct octo_raft *raft, const struct octo_step *step)
{
    if (!raft->config->versions || !raft->clock.runs)
        return;
    raft->clock.round = octo_raft_confirm(raft);
    raft->clock.round_at = step->now;
}

/* The message follows a response, because a peer may restart with an older release at any time. */
void octo_raft_clock_tell(struct octo_raft *raft, struct octo_step *step)
{
    if (raft->clock.owed == 0 || !raft->clock.runs)
        return;
    struct octo_message message = {.type = OCTO_MESSAGE_LOG_TIME,
                                   .term = octo_raft_term(raft),
                                   .log_time = {.time = octo_raft_time(raft, step->now)}};
    octo_raft_broadcast(raft, step, &message, raft->clock.owed & octo_raft_others(raft));
    raft->clock.owed = 0;
}

/* ---- Entries --------------------------------------------------------------------------------- */

/* The peers' reports may be older than a step of the clocks. So if the leader's own clock or the
 * majority disagrees with log time, it asks again, and gives slower peers a heartbeat to answer. */
enum octo_err octo_raft_clock_judge(struct octo_raft *raft, const struct octo_step *step)
{
    struct octo_log_clock *clock = &raft->clock;

    if (!clock->runs)
        return OCTO_ERR_OK; /* The entry waits for log time, or has none. */
    octo_raft_clock_learn(raft, step);
    const bool agree = walls_agree(raft, step);
    if (agree && is_near(step->wall, clock->time))
        return OCTO_ERR_OK;
    if (clock->dispute_round == 0) {
        clock->dispute_round = clock->round = octo_raft_confirm(raft);
        clock->disputed_at = step->now;
    }
    if (raft->confirmed < clock->dispute_round ||
        (!agree && step->now - clock->disputed_at < raft->config->heartbeat_ns))
        return OCTO_ERR_NOT_READY;
    return agree ? OCTO_ERR_OK : OCTO_ERR_CLOCK_SKEW;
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

/* log-time: log time never falls, a leader starts it within the range that a majority's clocks
 * allow, and every replica applies the same times.
 *
 * A node's `high` is an upper bound on any estimate of its wall clock: the highest value that the
 * clock ever showed, plus the time elapsed since then on the fastest possible clock. Log time may
 * reach any value that a majority of the clocks can have reached. A node's `low` is the lowest
 * value that its clock has shown since the newest leader was elected. Whichever majority reported
 * its time to that leader, no report was below the smallest `low`.
 *
 * While a majority of the nodes has heard the log time and keeps running, a new leader goes on from
 * that, whatever the wall clocks show. */
#include "oracle/oracle_state.h"

#define PPM      1000000u
/* Log time may gain at most one part in this many (docs/kernel/commands.md, "Expiry"). */
#define CATCH_UP 1000u

constexpr octo_time_ns SKEW_MAX_NS = 2 * OCTO_SECOND; /* The same page states this. */

void octo_oracles_drift(struct octo_oracles *oracles, uint32_t drift_ppm)
{
    oracles->drift_ppm = drift_ppm;
}

void octo_oracles_carry_time(struct octo_oracles *oracles)
{
    oracles->carry_time = true;
}

/* Returns the most that any clock can advance in `elapsed` virtual time. */
static octo_time_ns passed_at_most(const struct octo_oracles *oracles, octo_time_ns elapsed)
{
    return elapsed + elapsed * oracles->drift_ppm / PPM + 2;
}

/* Returns the most that log time can show, `elapsed` after it was `time`, unless it jumps. */
static octo_time_ns gone_on_at_most(const struct octo_oracles *oracles, octo_time_ns time,
                                    octo_time_ns elapsed)
{
    const octo_time_ns passed = passed_at_most(oracles, elapsed);

    return time + passed + passed / CATCH_UP;
}

static octo_time_ns high_now(const struct octo_oracles *oracles, const struct oracle_node *node,
                             octo_time_ns now)
{
    return node->wall == 0 ? 0 : node->wall_high + passed_at_most(oracles, now - node->wall_at);
}

void oracle_time_seen(const struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const octo_time_ns wall = step->seen->input->wall;

    if (wall == 0)
        return;
    node->wall_high = octo_max_u64(high_now(oracles, node, step->seen->time), wall);
    node->wall_low = octo_min_u64(node->wall_low, wall);
    node->wall_peak = octo_max_u64(
        node->wall_peak + passed_at_most(oracles, step->seen->time - node->wall_at), wall);
    node->wall = wall;
    node->wall_at = step->seen->time;
}

void oracle_time_elected(struct octo_oracles *oracles)
{
    oracles->time_inherited = false;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        oracles->nodes[id].wall_low = oracles->nodes[id].wall_peak = oracles->nodes[id].wall;
        oracles->time_inherited = oracles->time_inherited || oracles->nodes[id].carries_time;
    }
    oracles->time_begun = false;
}

static void time_carried(struct octo_oracles *oracles, const struct oracle_step *step)
{
    step->node->carries_time = true;
    oracles->time_inherited = oracles->time_inherited || step->view.term < oracles->led;
}

void oracle_time_told(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct octo_event *input = step->seen->input;
    struct octo_message_name name;

    if (input->kind == OCTO_EVENT_MESSAGE && step->refused == 0 &&
        step->view.role != OCTO_ROLE_HALTED &&
        octo_message_peek(input->message.bytes, input->message.size, &name) &&
        name.type == OCTO_MESSAGE_LOG_TIME && name.term == step->view.term)
        time_carried(oracles, step);
}

/* Returns the latest time that a majority of the clocks can have reached, by the membership before
 * the entry. The result is capped at the entry's own time. */
static octo_time_ns majority_high(const struct octo_oracles *oracles,
                                  const struct oracle_step *step, const struct octo_entry *entry)
{
    const struct oracle_members *members =
        oracle_members_at(oracles, &step->node->log, entry->index - 1);
    octo_time_ns high[OCTO_NODES_MAX + 1];
    octo_time_ns highest = 0;
    uint32_t beyond = 0;

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        high[id] = high_now(oracles, &oracles->nodes[id], step->seen->time);
        beyond |= high[id] >= entry->time ? 1u << id : 0;
    }
    if (oracle_majority(members, beyond))
        return entry->time;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        if (high[id] <= highest)
            continue;
        uint32_t reached = 0;
        for (octo_node_id other = 1; other <= oracles->config.node_count; other++)
            reached |= high[other] >= high[id] ? 1u << other : 0;
        if (oracle_majority(members, reached))
            highest = high[id];
    }
    return highest;
}

static octo_time_ns least_low(const struct octo_oracles *oracles)
{
    octo_time_ns least = OCTO_NEVER;

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++)
        least = octo_min_u64(least, oracles->nodes[id].wall_low);
    return least;
}

/* A report can be too low by any delay, so only a log time that is ahead is certain to be noticed.
 */
static void absolute_judge(struct octo_oracles *oracles, const struct oracle_step *step,
                           const struct octo_entry *entry)
{
    const struct octo_event *input = step->seen->input;
    uint32_t near = 0;

    if (input->kind != OCTO_EVENT_REQUEST || !input->request.absolute ||
        entry->client != input->request.client || step->view.term != oracles->led)
        return;
    for (octo_node_id id = 1; id <= oracles->config.node_count; id++) {
        const struct oracle_node *node = &oracles->nodes[id];
        const octo_time_ns since = passed_at_most(oracles, step->seen->time - node->wall_at);
        near |= node->wall_peak + since + SKEW_MAX_NS >= entry->time ? 1u << id : 0;
    }
    if (!oracle_majority(oracle_members_at(oracles, &step->node->log, entry->index - 1), near))
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     SAY_NODE " accepts an absolute time in entry " SAY_ENTRY
                              ", although log time is far ahead of the clocks",
                     step->node->id, entry->index);
}

void oracle_time_stamped(struct octo_oracles *oracles, const struct oracle_step *step,
                         const struct octo_entry *entry)
{
    octo_time_ns high = majority_high(oracles, step, entry);

    /* The membership may change, and log time then continues from the highest value that any
     * earlier majority allowed. A leader that does not know that it was replaced may be ahead of
     * its successor. */
    const octo_time_ns gone_on =
        gone_on_at_most(oracles, oracles->stamped, step->seen->time - oracles->stamped_at);
    if (oracles->members.count > 0 ||
        (oracles->inherited > 0 && oracle_committed_at(oracles, oracles->inherited)->restored))
        high = octo_max_u64(high, gone_on);
    if (entry->time > high) {
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     SAY_NODE " dates entry " SAY_ENTRY " " SAY_ENTRY
                              " ns later than a majority's clocks can have reached",
                     step->node->id, entry->index, entry->time - high);
        return;
    }
    if (entry->time > gone_on) {
        oracles->stamped = entry->time;
        oracles->stamped_at = step->seen->time;
    }
    absolute_judge(oracles, step, entry);
    if (oracles->time_begun || oracles->time_inherited || step->view.term != oracles->led)
        return;
    oracles->time_begun = true;
    const octo_time_ns low = least_low(oracles);
    if (entry->time < low)
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     ABOUT_ELECTION SAY_NODE
                     " begins term %" PRIu64 " with entry " SAY_ENTRY ", dated %" PRIu64
                     " ns before all that any clock has shown since its election",
                     step->node->id, entry->term, entry->index, low - entry->time);
}

static bool majority_carries(const struct octo_oracles *oracles, const struct oracle_step *step)
{
    uint32_t carriers = 0;

    for (octo_node_id id = 1; id <= oracles->config.node_count; id++)
        carriers |= oracles->nodes[id].carries_time ? 1u << id : 0;
    return oracle_majority(oracle_members_at(oracles, &step->node->log, step->view.last), carriers);
}

/* Follows a leader's clock in a cluster whose nodes carry log time. `begins` is set in the first
 * step in which that clock runs. */
static void carried_follow(struct octo_oracles *oracles, const struct oracle_step *step,
                           bool begins)
{
    const octo_time_ns now = step->seen->time;
    const octo_time_ns clock = step->view.clock;
    const octo_time_ns most = gone_on_at_most(oracles, oracles->shown, now - oracles->shown_at);

    if (begins && clock > most && step->view.term == oracles->led &&
        majority_carries(oracles, step))
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     ABOUT_ELECTION SAY_NODE " lets log time jump by %" PRIu64
                                             " ns, although a majority has kept running",
                     step->node->id, clock - most);
    /* The leader may have inherited a time that no entry has got. */
    if (begins && clock <= most &&
        clock > gone_on_at_most(oracles, oracles->stamped, now - oracles->stamped_at)) {
        oracles->stamped = clock;
        oracles->stamped_at = now;
    }
    if (clock > most) {
        oracles->shown = clock;
        oracles->shown_at = now;
    }
    time_carried(oracles, step);
}

/* Log time advances with the leader's own clock. It may jump ahead during the leader's first
 * election timeout, while the leader learns the other clocks. Later it may only catch up slowly, or
 * locks would expire early. */
void oracle_time_runs(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_log_clock *clock = &step->node->log_clock;
    const octo_time_ns now = step->seen->input->now;

    if (step->view.clock == 0)
        return;
    const octo_time_ns lead = step->view.clock - now;
    if (oracles->carry_time)
        carried_follow(oracles, step, clock->term != step->view.term);
    if (clock->term != step->view.term)
        *clock = (struct oracle_log_clock){step->view.term, lead, now, now};
    if (step->view.clock == OCTO_WIRE_NUMBER_MAX)
        return;
    const int64_t gain = (int64_t)(lead - clock->lead);
    const octo_time_ns young_ns = oracles->config.election_ns;
    const bool settled = young_ns != 0 && now - clock->began >= young_ns;
    if (gain < 0 || (settled && (uint64_t)gain > (now - clock->gained) / CATCH_UP + 1))
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     "log time moves by %+" PRId64 " ns against the clock of " SAY_NODE
                     ", the leader of term %" PRIu64 ", within %" PRIu64 " ns",
                     gain, step->node->id, clock->term, now - clock->gained);
    clock->lead = lead;
    clock->gained = now;
}

void oracle_time_committed(struct octo_oracles *oracles, octo_index index,
                           const struct octo_entry *entry)
{
    if (!octo_entry_dated(entry->kind))
        return;
    if (entry->time < oracles->time)
        oracle_break(oracles, OCTO_PROPERTY_LOG_TIME,
                     "log time falls by %" PRIu64 " ns at the committed entry " SAY_ENTRY
                     " (term %" PRIu64 ")",
                     oracles->time - entry->time, index, entry->term);
    oracles->time = octo_max_u64(oracles->time, entry->time);
}

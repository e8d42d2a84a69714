/* The one rule that combines faults: a fault or an action may be tied to the start, the middle or
 * the end of another, on the same node or on its peer. A tied fault can get a tie in turn. */
#include "sim/programs/faults/policies.h"

#include <stdio.h>

#define TIES_PER_RUN 12u
#define NEAR_NS      (256 * OCTO_MS) /* Most ties are this near to a start or an end. */
#define DAMAGE_PPM   750000u

static struct intent *tie_vacant(struct policies *policies)
{
    for (uint32_t i = 0; i < TIE_SLOTS; i++) {
        struct intent *const tie = &policies->intents[SLOT_TIE + i];
        if (tie->at_ns == 0 && tie->awaits == TIE_START)
            return tie;
    }
    return NULL;
}

static const char *name_of(const struct run_view *view, const struct fault *fault)
{
    if (fault->action == OCTO_SIM_RUN)
        return view->scenario->actions[fault->number].name;
    if (fault->action == OCTO_SIM_NETWORK || fault->action == OCTO_SIM_CLOCK)
        return fault_rows[fault_kind_of(fault)].name;
    if (fault->client != 0)
        return "client-fault";
    if (fault->kind != OCTO_FAULT_COUNT)
        return octo_fault_text(fault->kind);
    return fault->origin == FROM_STEP ? "a step" : "release";
}

/* Two in three ties to an end come before it, so that the faults overlap. */
static octo_time_ns delay_draw(enum tie_point point, octo_time_ns length, uint64_t bits)
{
    const octo_time_ns shift = time_scaled(bits, OCTO_MS, NEAR_NS);

    if (point == TIE_MIDDLE)
        return 1 + octo_range(bits, length);
    if (point == TIE_END && bits % 3 != 0)
        return length - octo_min_u64(length, shift) + 1;
    return point == TIE_END ? length + shift : shift;
}

/* An action alone does little harm, and faults that pile up leave nothing that works. */
static uint32_t chance_of(const struct policies *policies, octo_time_ns now,
                          const struct fault *fault)
{
    if (fault->origin == FROM_DECISION && fault->length_ns == 0) /* A run has many small faults. */
        return policies->tie_ppm / 16;
    if (now < policies->harmed_until)
        return policies->tie_ppm / 4;
    return fault->action == OCTO_SIM_RUN ? 2 * policies->tie_ppm : policies->tie_ppm;
}

void ties_follow(struct policies *policies, const struct run_view *view, const struct fault *fault)
{
    static const char *const points[] = {"start", "middle", "end"};
    const struct octo_world *const world = view->world;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_TIE, .identity = {world->now}};
    struct intent *const slot = tie_vacant(policies);
    struct intent tie = {.node = node_hit(policies, view, fault)};
    const bool acts = fault->action == OCTO_SIM_RUN;
    const bool tears =
        fault->action == OCTO_SIM_POWER_LOSS && (policies->torn >> tie.node & 1) != 0;

    policies->torn &= ~((uint32_t)tears << tie.node);
    if (tears && episode_torn(policies, world, fault))
        return;
    /* The faults of one instant, such as those of a majority, count as one. */
    if (slot == NULL || world_faults_off(world) || policies->tied_at == world->now ||
        !policies_decide(policies, key, &tie.bits))
        return;
    enum tie_point point = acts || fault->length_ns != 0
                               ? (enum tie_point)(schedule_part(tie.bits, PART_NEAR) % 3)
                               : TIE_START;
    tie.on_peer = schedule_part(tie.bits, PART_TARGET) % 2 == 0;
    if (fault->relieved_ns != 0) {
        point = TIE_END;
        tie.on_peer = true;
        tie.outage_ns = fault->relieved_ns;
    } else if ((tears || fault->action == OCTO_SIM_DAMAGE) && octo_strikes(~tie.bits, DAMAGE_PPM)) {
        point = tears ? TIE_END : TIE_START;
        tie.on_peer = false; /* Most programs notice damage only when they start again. */
        tie.crashes = true;
    } else if (policies->tie_count < TIES_PER_RUN &&
               octo_strikes(tie.bits, chance_of(policies, world->now, fault))) {
        policies->tie_count++;
    } else {
        return;
    }
    policies->tied_at = world->now;
    (void)snprintf(tie.aim, sizeof tie.aim, "the %s of %s %s%u", points[point],
                   name_of(view, fault), fault->client != 0 ? "on c" : "on n",
                   fault->client != 0 ? fault->client : tie.node);
    if (acts && point != TIE_START)
        tie.awaits = point;
    else if (tie.crashes) /* The node first works with the damaged file. */
        tie.at_ns = world->now + (tears ? fault->length_ns : 0) +
                    time_scaled(schedule_part(tie.bits, PART_OFFSET), NEAR_NS, 4 * NEAR_NS);
    else
        tie.at_ns =
            world->now + delay_draw(point, fault->length_ns, schedule_part(tie.bits, PART_OFFSET));
    *slot = tie;
}

/* Otherwise more work follows the error. */
void ties_error(struct policies *policies, const struct octo_world *world, octo_node_id id)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_ERROR, .identity = {world->now}};
    struct intent *const slot = tie_vacant(policies);
    uint64_t bits;

    if (slot != NULL && policies_decide(policies, key, &bits) && bits % 3 == 0)
        *slot = (struct intent){.at_ns = world->now + time_scaled(schedule_part(bits, PART_OFFSET),
                                                                  OCTO_MS / 50, 32 * OCTO_MS),
                                .bits = octo_mix(bits),
                                .node = id,
                                .crashes = true,
                                .aim = "a disk error"};
}

void ties_reach(struct policies *policies, const struct octo_world *world, octo_node_id id,
                enum tie_point point)
{
    if (point == TIE_END)
        policies->harmed_until = octo_max_u64(policies->harmed_until, world->now);
    for (uint32_t i = 0; i < TIE_SLOTS; i++) {
        struct intent *const tie = &policies->intents[SLOT_TIE + i];
        if (tie->node != id || tie->awaits == TIE_START || tie->awaits > point)
            continue;
        if (tie->awaits == point)
            tie->at_ns = world->now + time_soon(world, schedule_part(tie->bits, PART_OFFSET), 0);
        tie->awaits = TIE_START;
    }
}

/* The leader is asked for one membership change after another (see sim/octo/membership.c). */
#include "sim/octo/kernel/engine.h"
#include "sim/faults/schedule.h"

#define EACH_LEAST_NS (50 * OCTO_MS) /* This is the time from one change to the next. */
#define EACH_MOST_NS  OCTO_SECOND

/* Details of MEMBERS decisions. */
enum { CHURN_PACE = 1, CHURN_CHANGE = 2 };

/* Parts of the bits of a change. */
enum { PART_ADDS = 1, PART_GOES = 3, PART_VOTERS = 4 };

static uint64_t churn_bits(struct octo_world *world, uint8_t detail, uint64_t turn)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_MEMBERS, .detail = detail, .identity = {turn, 0}};

    return world_decide(world, &key);
}

void membership_begin(struct octo_world *world)
{
    if (!churn_on(world))
        return;
    kernel_of(world)->churn_ns =
        EACH_LEAST_NS + octo_range(churn_bits(world, CHURN_PACE, 0), EACH_MOST_NS - EACH_LEAST_NS);
    world_at(world, kernel_of(world)->churn_ns, OCTO_ITEM_MEMBERSHIP, 0, 1);
}

/* ---- One change ------------------------------------------------------------------------------ */

/* Returns the slots of those of `nodes` that are members. */
static uint32_t slots_of(const struct octo_world *world, const struct octo_members *members,
                         uint32_t nodes)
{
    uint32_t slots = 0;

    for (octo_node_id node = 1; node <= world->options.node_count; node++)
        slots |= (nodes >> node & 1) != 0
                     ? octo_members_find(members, replicas_of(world)->ids[node])
                     : 0;
    return slots;
}

/* Chooses some of the members in `left` as voters, and the others as learners. Sometimes it removes
 * one member, if there are more members than there were voters at first. */
static struct octo_members_change set_choose(const struct octo_world *world,
                                             const struct octo_members *members, uint32_t left,
                                             uint64_t bits)
{
    const uint32_t impaired = slots_of(world, members, world->budget.impaired);

    if (octo_members_count(left) > churn_voters(world) &&
        octo_strikes(schedule_part(bits, PART_GOES), 200000)) {
        uint64_t skip = octo_range(schedule_part(bits, PART_GOES + 16), octo_members_count(left));
        uint32_t rest = left;
        for (; skip > 0; skip--)
            rest &= rest - 1;
        left &= ~(rest & -rest);
    }
    uint32_t voters = left & (uint32_t)schedule_part(bits, PART_VOTERS);
    if (octo_strikes(schedule_part(bits, PART_VOTERS + 16), 300000))
        voters = left;
    while (2 * octo_members_count(voters & impaired) >= octo_members_count(voters) &&
           (voters & impaired) != 0)
        voters &= ~(voters & impaired & -(voters & impaired));
    return (struct octo_members_change){
        .kind = OCTO_MEMBERS_SET, .voters = voters, .learners = left & ~voters};
}

/* Returns the ID of the next node to join, or 0 if all have joined. */
static octo_node_id joining(const struct octo_world *world, const struct octo_members *members)
{
    for (octo_node_id node = 1; node <= world->options.node_count; node++) {
        if (replicas_of(world)->ids[node] > members->id_last)
            return replicas_of(world)->ids[node];
    }
    return 0;
}

static void change_ask(struct octo_world *world, octo_node_id leader, uint64_t turn)
{
    const uint64_t bits = churn_bits(world, CHURN_CHANGE, turn);
    struct octo_members_change change;
    struct octo_members members;

    replica_members(world, leader, &members);
    const octo_node_id next =
        octo_strikes(schedule_part(bits, PART_ADDS), 600000) ? joining(world, &members) : 0;
    const uint32_t wanted = octo_members_bit(octo_slot(next));
    if (next != 0 && (octo_members_all(&members) & wanted) == 0)
        change =
            (struct octo_members_change){.kind = OCTO_MEMBERS_ADD,
                                         .id = next,
                                         .about = (const uint8_t *)&bits,
                                         .about_size = (uint32_t)octo_range(bits, sizeof bits + 1)};
    else
        change = set_choose(world, &members, octo_members_all(&members) & ~wanted, bits);
    if (change.kind == OCTO_MEMBERS_SET &&
        (change.voters & slots_of(world, &members, 1u << leader)) == 0)
        replicas_of(world)->elections_asked++;
    /* A scenario's steps stop nodes for long, so a change must notice even a recent failure. */
    if (world->options.tuning.step_count != 0)
        change.check = OCTO_MEMBERS_CHECK_PROBE;
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = turn, .change = &change}};
    kernel_step(world, leader, &event);
}

void membership_item(struct octo_world *world, uint64_t turn)
{
    const octo_node_id leader = host_leader(world);

    if (world->quiet)
        return;
    if (leader != 0 && !host_is_paused(world, leader) && !world->fault_free.on)
        change_ask(world, leader, turn);
    if (!world->over)
        world_at(world, world->now + kernel_of(world)->churn_ns, OCTO_ITEM_MEMBERSHIP, 0, turn + 1);
}

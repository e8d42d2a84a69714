/* Records the harm that faults do, and determines which checks it exempts. */
#include "sim/faults/exempt.h"
#include "sim/world/network.h"

#define PPM 1000000u

static_assert(COUNTED_CHECK_COUNT <= 64, "a set of checks is one word");

/* The harms that each fault does to a node. harms_fault handles the faults of links. */
static const uint16_t HARMS[OCTO_FAULT_COUNT] = {
    [OCTO_FAULT_KILL] = HARM_STOP,
    [OCTO_FAULT_TERMINATE] = HARM_STOP,
    [OCTO_FAULT_POWER_LOSS] = HARM_STOP | HARM_POWER,
    [OCTO_FAULT_CRASH_AT_IO] = HARM_STOP | HARM_POWER,
    [OCTO_FAULT_APPLY_CRASH] = HARM_STOP | HARM_STATE,
    [OCTO_FAULT_STATE_CORRUPTED] = HARM_STATE,
    [OCTO_FAULT_PAUSE] = HARM_PAUSE,
    [OCTO_FAULT_CLOCK_RUNS_AWAY] = HARM_CLOCK,
    [OCTO_FAULT_LOOK_UP_FAILED] = HARM_LINK,
    [OCTO_FAULT_INTRUDER] = HARM_LINK,
    [OCTO_FAULT_NODE_LATE] = HARM_LINK,
    [OCTO_FAULT_ALLOCATION_FAILED] = HARM_MEMORY,
    [OCTO_FAULT_DISK_STALL] = HARM_DISK_SLOW,
    [OCTO_FAULT_DISK_SLOW] = HARM_DISK_SLOW,
    [OCTO_FAULT_DISK_CRAWLS] = HARM_DISK_SLOW,
    [OCTO_FAULT_DISK_HUNG] = HARM_DISK_SLOW,
    [OCTO_FAULT_DISK_FULL] = HARM_DISK_FULL,
    [OCTO_FAULT_DISK_NO_SPACE] = HARM_DISK_FULL,
    [OCTO_FAULT_DISK_STAYS_FULL] = HARM_DISK_FULL,
    [OCTO_FAULT_OPEN_FAILED] = HARM_DISK_ERROR,
    [OCTO_FAULT_DISK_READ_ERROR] = HARM_DISK_ERROR,
    [OCTO_FAULT_DISK_WRITE_ERROR] = HARM_DISK_ERROR,
    [OCTO_FAULT_DISK_SYNC_ERROR] = HARM_DISK_ERROR,
    [OCTO_FAULT_DISK_MISDIRECTED_READ] = HARM_DISK_ERROR | HARM_DAMAGE, /* cached */
    [OCTO_FAULT_DISK_DEAD] = HARM_DISK_ERROR,
    [OCTO_FAULT_DISK_LOST_WRITE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_MISDIRECTED_WRITE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_ROT] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_ROT_DOUBLE] = HARM_DAMAGE | HARM_DATA_LOST,
    [OCTO_FAULT_DISK_UNREADABLE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_WIPE] = HARM_DISK_LOST | HARM_DATA_LOST,
    [OCTO_FAULT_DISK_SWAP] = HARM_DISK_LOST | HARM_DATA_LOST,
    [OCTO_FAULT_OPERATOR_ROLLBACK] = HARM_DISK_LOST | HARM_DATA_LOST,
};

/* ---- The record ------------------------------------------------------------------------------ */

struct harms *harms_create(struct octo_arena *arena)
{
    struct harms *const harms = octo_arena_alloc(arena, sizeof *harms);

    return harms != NULL ? memset(harms, 0, sizeof *harms) : NULL;
}

uint32_t harms_of(enum octo_fault fault)
{
    return HARMS[fault];
}

/* Records at least time 1, because 0 means no harm. */
static void extend(octo_time_ns *end, octo_time_ns until)
{
    *end = octo_max_u64(*end, octo_max_u64(until, 1));
}

void harms_add(struct octo_world *world, octo_node_id id, uint32_t harms, octo_time_ns until)
{
    octo_assert(id <= OCTO_SIM_NODES_MAX);
    for (uint32_t rest = harms; rest != 0; rest &= rest - 1) {
        extend(&world->harms->until[id][__builtin_ctz(rest)], until);
        extend(&world->harms->node_until[id], until);
    }
    if ((harms & HARM_DISK_SLOW) != 0)
        world->harms->slowed |= 1u << id;
    if ((harms & HARM_STOP) != 0) {
        world->harms->stopped |= 1u << id;
        world->harms->stopped_in[id] = world->hosts[id].incarnation;
    }
}

static octo_node_id endpoint(octo_node_id actor)
{
    return actor > OCTO_SIM_NODES_MAX ? 0 : actor;
}

void harms_link(struct octo_world *world, octo_node_id a, octo_node_id b, octo_time_ns until)
{
    extend(&world->harms->link_until[endpoint(a)][endpoint(b)], until);
    extend(&world->harms->link_until[endpoint(b)][endpoint(a)], until);
}

/* Returns the harms that are still in effect for a node. */
static uint32_t lasting(const struct octo_world *world, octo_node_id id)
{
    const struct octo_fault_budget *const budget = &world->budget;
    const bool transient = !world_healed(world);
    uint32_t harms = (budget->out >> id & 1) != 0 ? HARM_DISK_LOST | HARM_DATA_LOST : 0;

    if ((world->harms->stopped >> id & 1) != 0)
        harms |= HARM_STOP;
    if (permanent_fault_on(world, id, world->permanent.fault))
        harms |= HARMS[world->permanent.fault];
    if ((transient && world->now < budget->full_until[id]) ||
        steps_affect(world, id, OCTO_SIM_FILL))
        harms |= HARM_DISK_FULL;
    if ((transient && world->now < budget->slow_until[id]) ||
        steps_affect(world, id, OCTO_SIM_SLOW) || steps_affect(world, id, OCTO_SIM_HANG))
        harms |= HARM_DISK_SLOW;
    return harms | (steps_affect(world, id, OCTO_SIM_FAIL) ? HARM_DISK_ERROR : 0);
}

/* A partition is recorded through the links that it cuts, and a duplicated message does no harm.
 * The next harms_look determines whether harm to a node continues. */
void harms_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                 uint64_t detail)
{
    /* Programs get EMFILE, which is a lack of descriptors, and leaves the disk sound. */
    if (fault == OCTO_FAULT_OPEN_FAILED && world->options.host == OCTO_SIM_HOST_PROGRAMS)
        fault = OCTO_FAULT_ALLOCATION_FAILED;
    if (fault == OCTO_FAULT_MESSAGE_DELAYED)
        harms_link(world, a, b, world->now + detail);
    else if (fault == OCTO_FAULT_MESSAGE_LOST || fault == OCTO_FAULT_MESSAGE_CORRUPTED ||
             fault == OCTO_FAULT_CONNECTION_RESET)
        harms_link(world, a, b, world->now);
    else if (fault == OCTO_FAULT_PAUSE)
        harms_add(world, a, HARM_PAUSE, detail);
    else if (endpoint(a) != 0)
        harms_add(world, a, HARMS[fault], octo_max_u64(world->now, world->harms->next_look));
}

void harms_look(struct octo_world *world, octo_time_ns next)
{
    struct harms *const harms = world->harms;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_host_node *const host = &world->hosts[id];
        if (host->incarnation != harms->stopped_in[id])
            harms->stopped &= ~(1u << id);
        /* The operations that a slow disk has accepted stay slow. */
        if ((harms->slowed >> id & 1) != 0)
            harms_add(world, id, HARM_DISK_SLOW, host->disk_until + 1);
        harms->slowed &= ~(1u << id);
        harms_add(world, id, lasting(world, id), next);
        if (permanent_message_delay(world, id) !=
            0) /* Its messages are still in flight when the fault ends. */
            harms_add(world, id, HARM_LINK, next + permanent_message_delay(world, id));
    }
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        for (uint32_t set = network_cuts(world, from); set != 0; set &= set - 1)
            harms_link(world, from, (octo_node_id)__builtin_ctz(set), world->now);
    }
    harms->looked = world->now;
    harms->next_look = next;
}

/* A link that was faulty at or after the last harms_look counts as faulty until the next one. */
static octo_time_ns links_until(const struct octo_world *world, octo_node_id id, uint32_t others)
{
    const struct harms *const harms = world->harms;
    octo_time_ns until = 0;

    for (octo_node_id other = 0; other <= world->options.node_count; other++) {
        if ((others >> other & 1) != 0)
            until = octo_max_u64(until, harms->link_until[id][other]);
    }
    return until != 0 && until >= harms->looked ? octo_max_u64(until, harms->next_look) : until;
}

octo_time_ns harmed_until(const struct octo_world *world, uint32_t nodes, uint32_t harms)
{
    const uint32_t others = host_count(nodes) == 1 ? UINT32_MAX : nodes;
    octo_time_ns until = 0;

    for (uint32_t set = nodes & ((2u << world->options.node_count) - 1); set != 0; set &= set - 1) {
        const octo_node_id id = (octo_node_id)__builtin_ctz(set);
        for (uint32_t rest = harms; rest != 0; rest &= rest - 1)
            until = octo_max_u64(until, world->harms->until[id][__builtin_ctz(rest)]);
        if ((harms & HARM_LINK) != 0)
            until = octo_max_u64(until, links_until(world, id, others));
    }
    return until;
}

bool harmed(const struct octo_world *world, uint32_t nodes, uint32_t harms, octo_time_ns since)
{
    const octo_time_ns until = harmed_until(world, nodes, harms);

    return until != 0 && until >= since;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

bool exempt(struct octo_world *world, enum counted_check check, uint32_t nodes, uint32_t harms,
            octo_time_ns since)
{
    const bool found = harmed(world, nodes, harms, since);

    (found ? case_exempted : case_judged)(world, check);
    return found;
}

void case_exempted(struct octo_world *world, enum counted_check check)
{
    cases_of(world)->exempted[check]++;
}

void case_judged(struct octo_world *world, enum counted_check check)
{
    cases_of(world)->judged[check]++;
}

void case_not_judged(struct octo_world *world, enum counted_check check)
{
    cases_of(world)->not_judged[check]++;
}

void case_in_faults(struct octo_world *world, enum counted_check check, bool held)
{
    (held ? case_judged : case_exempted)(world, check);
}

void check_relied_on(struct octo_world *world, enum counted_check check)
{
    cases_of(world)->relied_on |= 1ull << check;
}

void property_judged(struct octo_world *world, enum octo_property property, uint64_t cases)
{
    cases_add(cases_of(world), property, cases);
}

struct case_counts cases_so_far(const struct octo_world *world)
{
    struct case_counts counts = *cases_of(world);

    if (world->engine->checks->cases != NULL)
        world->engine->checks->cases(world, &counts);
    if (counts.judged[CHECK_EXERCISED] + counts.not_judged[CHECK_EXERCISED] != 0)
        counts.relied_on |= 1ull << CHECK_EXERCISED;
    cases_add(&counts, OCTO_PROPERTY_AVAILABILITY, world->availability.counts.requests);
    cases_add(&counts, OCTO_PROPERTY_NON_VACUOUS, 0);
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        if (((uint64_t)world->options.tuning.unjudged >> i & 1) != 0)
            counts.of_property[i] = 0;
    }
    return counts;
}

struct case_counts *cases_of(const struct octo_world *world)
{
    return &world->harms->cases;
}

const char *counted_check_text(size_t check)
{
#define COUNTED_CHECK_TEXT(name, text, kind) text,
    static const char *const texts[] = {COUNTED_CHECKS(COUNTED_CHECK_TEXT)};
#undef COUNTED_CHECK_TEXT

    octo_assert(check < COUNTED_CHECK_COUNT);
    return texts[check];
}

struct deadline deadline_of(const struct octo_world *world, octo_node_id id, octo_time_ns since,
                            octo_time_ns span)
{
    const uint32_t drift =
        world->swarm.on[OCTO_FAULT_CLOCK_DRIFT] ? world->swarm.clock_drift_ppm : 0;
    const uint32_t node = id != 0 ? 1u << id : 0;
    const octo_time_ns begins =
        octo_max_u64(since, harmed_until(world, node, HARM_CLOCK | HARM_PAUSE));

    return (struct deadline){
        .earliest = harmed(world, node, HARM_CLOCK, since)
                        ? since
                        : since + (octo_time_ns)((octo_u128)span * PPM / (PPM + drift)),
        .latest =
            begins + (octo_time_ns)(((octo_u128)span * PPM + PPM - drift - 1) / (PPM - drift)),
    };
}

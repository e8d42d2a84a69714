/* This checks the claim of availability that a user's engine or programs make. */
#include "sim/faults/claim.h"

#include "sim/faults/exempt.h"

#include <stdio.h>

bool claim_made(const struct octo_world *world)
{
    return world->engine->checks->permanent_phase_began == claim_permanent_phase_began;
}

/* Returns the nodes that have ever had data corrupted. The simulator cannot see whether a node has
 * repaired a corrupted sector. */
static uint32_t damaged(const struct octo_world *world)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        nodes |= harmed(world, 1u << id, HARM_DAMAGE, 0) ? 1u << id : 0;
    return nodes;
}

/* A node that exits is exempt only if a recent fault explains the exit. */
static bool is_down_by_fault(const struct octo_world *world, octo_node_id id)
{
    const uint32_t reasons = HARM_STOP | HARM_MEMORY | HARM_DISK_FULL | HARM_DISK_ERROR;
    const octo_time_ns until = world->hosts[id].up ? 0 : harmed_until(world, 1u << id, reasons);

    return until != 0 && until + availability_bound(world) > world->now;
}

void claim_survey(struct octo_world *world, struct octo_quorums *quorums)
{
    const uint32_t rotten = damaged(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((rotten >> id & 1) != 0 || is_down_by_fault(world, id))
            harms_add(world, id, HARM_HINDERED, world->now);
    }
    quorums->members = (uint16_t)((2u << world->options.node_count) - 2);
    quorums->sets[0] = quorums->candidates = quorums->members;
}

void claim_permanent_phase_began(struct octo_world *world, uint32_t broken)
{
    if (!health_majority(world, ~(broken | damaged(world))))
        case_not_judged(world, CHECK_AVAILABILITY);
}

bool claim_was_judged(const struct octo_world *world)
{
    return world->availability.counts.requests > 0;
}

/* ---- The verdict ----------------------------------------------------------------------------- */

static const char *fault_words(enum octo_fault fault)
{
    static const char *const words[OCTO_FAULT_COUNT] = {
        [OCTO_FAULT_NODE_DEAF] = "can send but not receive",
        [OCTO_FAULT_NODE_MUTE] = "can receive but not send",
        [OCTO_FAULT_NODE_ALONE] = "can reach only clients",
        [OCTO_FAULT_NODE_CUT_OFF] = "can reach nobody",
        [OCTO_FAULT_DISK_HUNG] = "can complete no disk operation",
        [OCTO_FAULT_DISK_DEAD] = "can neither read nor write the disk",
        [OCTO_FAULT_DISK_STAYS_FULL] = "can find no space on the disk",
        [OCTO_FAULT_DISK_CRAWLS] = "can use the disk only very slowly",
        [OCTO_FAULT_NODE_LATE] = "can send only with a delay",
        [OCTO_FAULT_PARTITION_STAYS] = "can use only some links",
        [OCTO_FAULT_CLOCK_RUNS_AWAY] = "cannot keep time",
    };

    return words[fault];
}

/* Writes "; from 700 ms on, n1 and n2 can reach nobody". */
static void permanent_trace(const struct octo_world *world, char *text, size_t size)
{
    const struct octo_permanent_phase *const permanent = &world->permanent;
    const bool ragged = permanent->ragged && permanent->fault != OCTO_FAULT_PARTITION_STAYS;
    size_t used = (size_t)snprintf(text, size, "; from %" PRIu64 " ms on, ",
                                   (uint64_t)(permanent->began / OCTO_MS));

    for (uint32_t set = permanent->affected; set != 0; set &= set - 1)
        used += (size_t)snprintf(text + used, size - used, "%s" SAY_NODE,
                                 set == permanent->affected ? ""
                                 : (set & (set - 1)) == 0   ? " and "
                                                            : ", ",
                                 (unsigned)__builtin_ctz(set));
    (void)snprintf(text + used, size - used, " %s%s", fault_words(permanent->fault),
                   ragged ? ", and some links are cut" : "");
}

void claim_broken(struct octo_world *world, octo_time_ns waited, octo_time_ns within)
{
    const bool lasts = world->permanent.affected != 0 && !world->quiet;
    char fault[OCTO_WHY_BYTES / 2] = "", nodes[OCTO_WHY_BYTES / 2] = "";

    if (lasts)
        permanent_trace(world, fault, sizeof fault);
    if (world->engine->checks->describe != NULL)
        world->engine->checks->describe(world, nodes, sizeof nodes);
    world_break(world, OCTO_PROPERTY_AVAILABILITY,
                ABOUT_STALL "a client gets no answer in time although a majority of the nodes is "
                            "sound%s%s; it has waited for %" PRIu64 " ms, and the claim is %" PRIu64
                            " ms%s%s",
                lasts ? ", beside " : "", lasts ? octo_fault_text(world->permanent.fault) : "",
                (uint64_t)(waited / OCTO_MS), (uint64_t)(within / OCTO_MS), fault, nodes);
}

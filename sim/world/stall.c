/* The verdicts of runs that do not come to rest, or do not end. */
#include "sim/faults/doubts.h"
#include "sim/world/network.h"

#include <stdio.h>

void stall_report(struct octo_world *world, const char *symptom, octo_time_ns since,
                  octo_time_ns bound)
{
    const struct octo_engine_checks *const checks = world->engine->checks;
    const char *const slow = finish_too_slow(world);
    const octo_time_ns faults_off_since =
        world->quiet ? world->quiet_since : world->fault_free.began;
    struct stall_cause cause = {.since = since + (world->now - since) / 2};
    char nodes[OCTO_WHY_BYTES / 2] = "";
    char seen[OCTO_WHY_BYTES];

    if (checks->explain != NULL)
        checks->explain(world, &cause);
    if (checks->describe != NULL)
        checks->describe(world, nodes, sizeof nodes);
    (void)snprintf(seen, sizeof seen,
                   "%.300s%s" SAY_NOTE(", %" PRIu64 " ms after faults stopped and %" PRIu64
                                       " ms after the last progress"),
                   symptom, slow != NULL ? slow : "",
                   (uint64_t)((world->now - faults_off_since) / OCTO_MS),
                   (uint64_t)((world->now - since) / OCTO_MS));
    if (cause.suffices)
        check_overdue(world, CHECK_RECOVERY, OCTO_PROPERTY_LIVENESS, world->now - since, bound,
                      ABOUT_STALL "%s" SAY_NOTE("; %s%s"), cause.text, seen, nodes);
    else
        check_overdue(world, CHECK_RECOVERY, OCTO_PROPERTY_LIVENESS, world->now - since, bound,
                      ABOUT_STALL "%s%s%s%s", seen, cause.text[0] != '\0' ? ": " : "", cause.text,
                      nodes);
}

void stall_count(struct octo_world *world, const struct octo_item *item)
{
    struct stall_tally *const tally = &world->tally;
    enum stall_load load = STALL_OTHER;
    octo_node_id id = 0;

    if (item->kind == OCTO_ITEM_MESSAGE) {
        load = STALL_MESSAGES;
        id = network_sender(world, item);
    } else if (item->kind == OCTO_ITEM_TIMER || item->kind == OCTO_ITEM_DISK) {
        load = item->kind == OCTO_ITEM_TIMER ? STALL_TIMERS : STALL_DISK;
        id = item->subject;
    } else if (item->kind == OCTO_ITEM_CLIENT) {
        load = STALL_CLIENTS;
    } else if (item->kind >= OCTO_ITEM_ENGINE && world->engine->item_load != NULL) {
        load = world->engine->item_load(item, &id);
    }
    if (tally->last + 1 != world->items)
        *tally = (struct stall_tally){.since = item->time};
    tally->counts[id <= OCTO_SIM_NODES_MAX ? id : 0][load]++;
    tally->total++;
    tally->last = world->items;
}

void stall_endless(const struct octo_world *world, char *why, size_t size)
{
    static const char *const loads[STALL_LOADS] = {"other events", "timers", "messages",
                                                   "disk operations", "retries of clients"};
    const struct stall_tally *const tally = &world->tally;
    uint32_t node = 0, load = 0;
    const bool still = world->now - tally->since <= tally->total; /* A timer takes at least 1 ns. */
    char who[24] = "";

    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        for (uint32_t kind = 0; kind < STALL_LOADS; kind++) {
            if (tally->counts[id][kind] > tally->counts[node][load]) {
                node = id;
                load = kind;
            }
        }
    }
    if (node != 0)
        (void)snprintf(who, sizeof who, " of " SAY_NODE, node);
    (void)snprintf(why, size,
                   ABOUT_STALL "the run does not end: %s%s fill it" SAY_NOTE(
                       "; they are %u of the last %u events, %s %" PRIu64 " us"),
                   loads[load], who, tally->counts[node][load], tally->total,
                   still ? "and virtual time stands still at" : "which took",
                   (still ? world->now : world->now - tally->since) / 1000);
}

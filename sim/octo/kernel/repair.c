/* In the strict phase, each member that cannot return by itself is replaced, one after the other,
 * as in docs/kernel/members.md, "Replacing a failed node":
 *
 *     stop it ──> remove it ──> new disk and ID ──> format ──> add a learner ──> promote it
 *
 * A leader may refuse a change or lose it, so each one is requested at every look until the
 * membership shows it. */
#include "sim/octo/kernel/engine.h"
#include "sim/octo/strict/strict.h"

#include <stdio.h>

#define REPAIR_TOKEN UINT64_MAX /* No change of membership.c has this number. */

void repair_begin(struct octo_world *world)
{
    if (feature_on(world, FEATURE_STRICT) && world->budget.impaired != 0)
        replicas_of(world)->config.members_max = world->options.node_count;
}

/* Returns the lowest ID in the slot of `former` that is above those of all members and hosts. */
static octo_node_id id_after(const struct octo_world *world, const struct octo_members *members,
                             octo_node_id former)
{
    octo_node_id last = members->id_last;

    for (octo_node_id host = 1; host <= world->options.node_count; host++)
        last = (octo_node_id)octo_max_u64(last, replicas_of(world)->ids[host]);
    return former + ((last - former) / OCTO_NODES_MAX + 1) * OCTO_NODES_MAX;
}

static void change_ask(struct octo_world *world, octo_node_id leader,
                       enum octo_members_change_kind kind)
{
    const struct octo_members_change change = {
        .kind = kind, .id = replicas_of(world)->ids[kernel_of(world)->repair.host]};
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = REPAIR_TOKEN, .change = &change}};

    kernel_step(world, leader, &event);
}

/* Stops the next host that needs a repair. A node that is no member only loses its data. */
static void repair_next(struct octo_world *world, const struct octo_members *members)
{
    struct repair *const repair = &kernel_of(world)->repair;

    *repair = (struct repair){0};
    for (octo_node_id host = 1; host <= world->options.node_count && repair->host == 0; host++) {
        if (!host_excused(world, host))
            continue;
        const octo_node_id id = replicas_of(world)->ids[host];
        const uint32_t slot = octo_members_find(members, id);
        world->hosts[host].held = true;
        if (world->hosts[host].up)
            host_end(world, host, false);
        if (slot == 0)
            replica_replace(world, host, 0);
        else
            *repair = (struct repair){host, id, (members->voters & slot) != 0};
    }
}

static void disk_replace(struct octo_world *world, const struct octo_members *members)
{
    const struct repair *const repair = &kernel_of(world)->repair;
    const octo_node_id id = id_after(world, members, repair->former);

    text_request(world, repair->host, "operator", "replaces the disk, and starts node %u", id);
    replica_replace(world, repair->host, id);
    world->hosts[repair->host].held = false;
    host_start(world, repair->host);
    strict_progress(world);
}

/* Takes the next step for the host. It returns what that waits for, or NULL at the end. */
static const char *repair_step(struct octo_world *world, octo_node_id leader,
                               const struct octo_members *members)
{
    const struct repair *const repair = &kernel_of(world)->repair;
    const octo_node_id id = replicas_of(world)->ids[repair->host];
    const uint32_t slot = octo_members_find(members, id);

    if (id == repair->former && slot != 0) {
        change_ask(world, leader, OCTO_MEMBERS_REMOVE);
        return "removed";
    }
    if (id == repair->former)
        disk_replace(world, members);
    const struct octo_host_node *const host = &world->hosts[repair->host];
    if (!host->up || !host->ready_seen || capacity_raise(world, repair->host))
        return "ready on its new disk";
    if (slot == 0) {
        change_ask(world, leader, OCTO_MEMBERS_ADD);
        return "added";
    }
    if (repair->votes && (members->voters & slot) == 0) {
        change_ask(world, leader, OCTO_MEMBERS_PROMOTE);
        return "promoted";
    }
    return NULL;
}

/* Returns the leader if it has applied a membership that is not joint. Otherwise it returns 0. */
static octo_node_id leader_settled(const struct octo_world *world, struct octo_members *members)
{
    const octo_node_id leader = replicas_leader(world);
    struct octo_node_view view;

    if (leader == 0 || host_is_paused(world, leader) || !replica_look(world, leader, &view))
        return 0;
    replica_members(world, leader, members);
    return members->outgoing == 0 && members->index <= view.applied ? leader : 0;
}

enum strict_result kernel_repair(struct octo_world *world, bool first, char *why, size_t size)
{
    const struct repair *const repair = &kernel_of(world)->repair;
    struct octo_members members;
    const octo_node_id leader = leader_settled(world, &members);

    (void)first;
    if (leader == 0) {
        (void)snprintf(why, size, "no leader has completed the last change of members");
        return STRICT_WAITS;
    }
    do {
        const char *const awaited = repair->host != 0 ? repair_step(world, leader, &members) : NULL;
        if (awaited != NULL) {
            (void)snprintf(why, size, SAY_NODE " is being replaced, and is not %s", repair->host,
                           awaited);
            return STRICT_WAITS;
        }
        repair_next(world, &members);
    } while (repair->host != 0);
    return world->engine->at_rest(world, why, size) ? STRICT_DONE : STRICT_WAITS;
}

/* This applies the faults of deployed networks, for the injector. The streams of the world have
 * their effects (sim/world/middlebox.c). */
#include "sim/faults/exempt.h"
#include "sim/programs/faults/faults.h"
#include "sim/world/network.h"
#include "sim/world/socket.h"

#include <inttypes.h>

static uint32_t source_of(const struct fault *fault)
{
    return fault->client != 0 ? LINUX_CLIENT + fault->client : fault->node;
}

/* Lines count clients from 1. */
static uint32_t peer_of(const struct fault *fault)
{
    const uint32_t peer = fault->network.peer;

    return peer > OCTO_ACTOR_CLIENT ? LINUX_CLIENT + peer - OCTO_ACTOR_CLIENT : peer;
}

static struct socket_link link_of(const struct fault *fault)
{
    return (struct socket_link){network_actor(source_of(fault)), network_actor(peer_of(fault))};
}

const char *network_obstacle(const struct octo_world *world, const struct fault *fault)
{
    if (octo_max_u64(source_of(fault), peer_of(fault)) > LINUX_CLIENT + run_of(world)->client_count)
        return "the scenario lacks the client";
    if (fault->network.kind == PROGRAMS_ADDRESS_CHANGE)
        return fault->node == 0                 ? "only a node changes its address"
               : world->hosts[fault->node].held ? "the node is a spare"
                                                : NULL;
    if (fault->network.kind == PROGRAMS_CONNECTION_CUT ||
        (fault->network.kind == PROGRAMS_CONNECTION_RESET && fault->length_ns != 0) ||
        (fault->network.kind == PROGRAMS_LINK_SLOW && fault->network.connections == 0))
        return NULL;
    return sockets_count(world, link_of(fault)) == 0 ? "there was no such connection" : NULL;
}

static void effect_count(struct octo_world *world, enum programs_fault kind, uint32_t computer)
{
    cluster_count(world, kind);
    census_close(world);
    world->hash =
        record_chain(world->hash, RECORD_FAULT | (uint64_t)computer << 32 | kind, world->now);
}

static void address_change(struct octo_world *world, const struct fault *fault)
{
    output_trace(world, fault->node, "network", "is stopped, and returns at another address");
    node_of(world, fault->node)->moves = true;
    harms_add(world, fault->node, HARM_STOP, world->now);
    node_terminate(world, fault->node, fault->length_ns);
}

static void resets_apply(struct octo_world *world, const struct fault *fault, uint32_t most,
                         const char *peer)
{
    const struct socket_link link = link_of(fault);
    char repeats[64] = "";

    if (fault->length_ns != 0)
        (void)snprintf(repeats, sizeof repeats,
                       ", and again at each read and write for %" PRIu64 " ms",
                       fault->length_ns / (uint64_t)OCTO_MS);
    record_fault(world, OCTO_FAULT_CONNECTION_RESET, link.from, link.to, fault->length_ns);
    output_trace(world, source_of(fault), "reset", "has its connections with %s reset%s", peer,
                 repeats);
    sockets_reset(world, link, most, world->now + fault->length_ns);
}

void network_apply(struct octo_world *world, const struct fault *fault)
{
    const struct socket_link link = link_of(fault);
    const uint32_t most = fault->network.connections != 0 ? fault->network.connections : UINT32_MAX;
    const uint64_t count = octo_min_u64(most, sockets_count(world, link));
    const char *const peer =
        link.to != 0 ? linux_name(run_of(world)->model, peer_of(fault)) : "any other";

    if (fault->network.kind == PROGRAMS_CONNECTION_CUT) {
        sockets_cut_next(world, link, fault->network.size, fault->bits);
        return;
    }
    if (fault->network.kind == PROGRAMS_CONNECTION_RESET) {
        resets_apply(world, fault, most, peer);
        return;
    }
    effect_count(world, fault->network.kind, source_of(fault));
    if (fault->network.kind == PROGRAMS_CONNECTION_LOST) {
        output_trace(world, source_of(fault), "network",
                     "loses %" PRIu64 " connection%s with %s silently", count,
                     count == 1 ? "" : "s", peer);
        sockets_forget(world, link, most);
    } else if (fault->network.lag_ns != 0) {
        output_trace(world, fault->node, "network",
                     "has its data to %s delayed by %" PRIu64 " ms, until the faults end", peer,
                     fault->network.lag_ns / (uint64_t)OCTO_MS);
        network_lag_set(world, (struct network_lag){link.from, link.to, fault->network.lag_ns});
        harms_link(world, link.from, link.to, world->swarm.faults_end_ns);
    } else if (fault->network.kind == PROGRAMS_LINK_SLOW) {
        output_trace(world, source_of(fault), "network",
                     "has its data to %s held for %" PRIu64 " ms%s", peer,
                     fault->length_ns / (uint64_t)OCTO_MS,
                     most == UINT32_MAX ? "" : ", but not on new connections");
        sockets_hold(world, link, most, world->now + fault->length_ns);
    } else {
        address_change(world, fault);
    }
}

void network_severed(struct octo_world *world, uint32_t computer, uint32_t peer, uint32_t size)
{
    effect_count(world, PROGRAMS_CONNECTION_CUT, computer);
    output_trace(world, computer, "network",
                 "has its connection to %s closed after %u bytes of a write",
                 linux_name(run_of(world)->model, peer), size);
}

void network_move(struct octo_world *world, octo_node_id id)
{
    node_of(world, id)->moves = false;
    if (!linux_move(run_of(world)->model, id))
        (void)operations_refuse(world, "the host lacks memory or open files for a new address");
    output_trace(world, id, "network", "has the address 10.0.%u.%u",
                 linux_address(run_of(world)->model, id) >> 8 & 0xff, id);
}

/* The strict phase ends every default run. The faults are over and the cluster is at rest. The
 * documented repairs are made, and from then on nothing is exempt. This is private to sim/octo/. */
#ifndef OCTO_SIM_OCTO_STRICT_STRICT_H
#define OCTO_SIM_OCTO_STRICT_STRICT_H

#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

enum strict_result {
    STRICT_WAITS, /* The step has written to `why` what it is waiting for. */
    STRICT_DONE,
    STRICT_NOT_JUDGED, /* The host or the size of the cluster does not allow the step. */
};

/* A step is called at each look of the world until it no longer waits. Before it begins, the
 * cluster is at rest. It ends the run itself if it finds a violation. Its time bound is
 * world->swarm.heal_ns; strict_progress starts that time again. */
typedef enum strict_result strict_step(struct octo_world *world, bool first, char *why,
                                       size_t size);
void strict_progress(struct octo_world *world);

/* strict_look is `strict` of struct octo_engine_checks. */
bool strict_look(struct octo_world *world);

/* strict_members returns the set of hosts that were members when the step began, and strict_pick
 * one host of a set. */
uint32_t strict_members(const struct octo_world *world);
octo_node_id strict_pick(const struct octo_world *world, uint32_t hosts);
/* strict_round_trip_ns bounds the time for a small message, two syncs and an answer. */
octo_time_ns strict_round_trip_ns(const struct octo_world *world);

/* These send requests to every member, and kill the leader (service.c). */
strict_step strict_service, strict_failover;
/* This waits until the members are within their idle bounds (idle.c). strict_clients_left precedes
 * the first request: it ends the connections of clients, and returns true when the servers have
 * finished all earlier requests. */
strict_step strict_idle;
bool strict_clients_left(struct octo_world *world, char *why, size_t size);

/* These replace the members that cannot return by themselves (kernel/repair.c, server/operator/).
 */
strict_step kernel_repair, operator_repair;
/* These take a backup, and make one node diverge (server/operator/, server/checks/digests.c). */
strict_step operator_strict_backup, digests_strict;

/* This sends requests and the operator's commands to a cluster that nothing disturbs (steady.c).
 * strict_undisturbed returns true if what was sent at this time belongs to that step, and no
 * setting has made the leader hand over. No earlier fault excuses its failure. */
strict_step strict_steady;
bool strict_undisturbed(const struct octo_world *world, octo_time_ns sent);

/* This makes bare kernels commit a pile of no-ops (pile.c). strict_pile_drops returns true if the
 * step loses this message, and records that harm. */
strict_step strict_pile;
bool strict_pile_drops(struct octo_world *world, octo_node_id from, octo_node_id to,
                       const uint8_t *bytes, uint32_t size);

#endif

/* A feature is a setting of Octo that a seed or a scenario selects for a whole run. This is private
 * to sim/. */
#ifndef OCTO_SIM_OCTO_FEATURES_H
#define OCTO_SIM_OCTO_FEATURES_H

#include "sim/sim.h"

/* The table lists (name, text, condition). sim_features evaluates the conditions. */
#define SIM_FEATURES(F)                                                                        \
    F(KERNELS, "bare-kernels", servers == NULL)                                                \
    F(REDIS, "redis-clients", servers != NULL && servers->redis)                               \
    F(LIBRARY, "library-clients", servers != NULL && !servers->redis)                          \
    F(NOISE, "noise",                                                                          \
      world->options.transport || (servers != NULL && servers->transport != &servers->plain))  \
    F(QUIC, "quic", world->options.quic != OCTO_SIM_QUIC_OFF)                                  \
    F(NAMES, "host-names", servers != NULL && servers->names)                                  \
    F(DIGESTS, "digests", servers != NULL && servers->options.digest_check != OCTO_DIGEST_OFF) \
    F(LEASES, "leases", replicas->config.lease_drift_ppm != 0)                                 \
    F(FOLLOWER_READS, "follower-reads",                                                        \
      servers != NULL ? servers->options.follower_reads : replicas->near_reads_ppm != 0)       \
    F(BATCHING, "batching", (servers != NULL ? servers->turn_ns : replicas->turn_ns) != 0)     \
    F(NO_PRE_VOTE, "no-pre-vote", !replicas->config.pre_vote)                                  \
    F(NO_CHECK_QUORUM, "no-check-quorum", !replicas->config.check_quorum)                      \
    F(MEMBERSHIP, "membership-changes", churn_on(world))                                       \
    F(ROLLOUT, "rolling-upgrade", replicas->rollout.on)                                        \
    F(SMALL_APPENDS, "small-appends", replicas->config.append_entries_max <= 4)                \
    F(SHORT_PIPELINE, "short-pipeline", replicas->config.inflight_max <= 3)                    \
    F(SLOW_APPLY, "slow-apply", replicas->apply_ns != 0)                                       \
    F(SLOW_LINKS, "limited-bandwidth", world->swarm.bandwidth_bytes != 0)                      \
    F(BURSTS, "client-bursts", world->swarm.burst_ns != 0)                                     \
    F(CLOCKLESS, "no-wall-clock", world->swarm.clockless)                                      \
    F(AIMED, "aimed-faults", feature_on(world, FEATURE_AIMED))                                 \
    F(ALL_COMMANDS, "all-commands", feature_on(world, FEATURE_ALL_COMMANDS))                   \
    F(READ_ONLY, "read-only", feature_on(world, FEATURE_READ_ONLY))                            \
    F(SLOW_INSTALLS, "slow-installs", replicas->load_stall_ns != 0)                            \
    F(NEARLY_FULL, "nearly-full", world->swarm.nearly_full)                                    \
    F(VARIED_SETTINGS, "varied-settings", feature_on(world, FEATURE_VARIED_SETTINGS))          \
    F(OLD_CLUSTER, "old-cluster", feature_on(world, FEATURE_OLD_CLUSTER))                      \
    F(SHIPMENTS, "shipments", replicas->shipments != 0)                                        \
    F(NODE_REQUESTS, "node-requests", replicas->node_requests != 0)                            \
    F(SECOND_MACHINE, "second-machine", feature_on(world, FEATURE_SECOND_MACHINE))

enum sim_feature {
#define SIM_FEATURE_ENUM(name, text, condition) SIM_FEATURE_##name,
    SIM_FEATURES(SIM_FEATURE_ENUM)
#undef SIM_FEATURE_ENUM
        SIM_FEATURE_COUNT,
};

const char *sim_feature_text(size_t feature);

/* sim_features returns the set of a new world's features. It is empty for a user's engine. */
uint64_t sim_features(const struct octo_world *world);

#endif

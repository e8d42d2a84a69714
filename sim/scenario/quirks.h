/* Old behaviours of the simulation of programs, which released plans keep. Private to sim/.
 *
 * A plan's header `rules` selects them (docs/plans.md). Seeds have the newest rules, and no quirk.
 * To change what a plan means, raise PROGRAMS_NEWEST_RULES and add a row for the old behaviour. */
#ifndef OCTO_SIM_SCENARIO_QUIRKS_H
#define OCTO_SIM_SCENARIO_QUIRKS_H

#include "sim/scenario/programs.h"

enum { PROGRAMS_NEWEST_RULES = 6 };

/* The table lists (name, first rules, last rules). */
/* clang-format off */
#define QUIRKS(Q) \
    Q(FAULTS_REPLACE_EARLIER_ONES, 1, 1)  /* a partition, or a period of a full or slow disk */ \
    Q(OUTAGES_ARE_NOT_EXTENDED, 1, 1)     /* by a pause, an empty disk or a second stop */ \
    Q(STEPS_IGNORE_OTHER_FAULTS, 1, 1)    /* A step extends no pause, and its end starts the node. */ \
    Q(SCHEDULE_TURNS_AIM_OFF, 1, 1) \
    Q(LINES_ARE_NOT_AIMED, 1, 1) \
    Q(LOGS_ARE_SCHEDULED, 1, 1)           /* like any other system call */ \
    Q(PROFILE_IGNORES_VARY, 1, 1) \
    Q(EXECFN_IS_DESCRIPTOR, 1, 1) \
    Q(SPINS_DEPEND_ON_HOST, 1, 1) \
    Q(STRATEGIES_HAVE_NO_EXTRAS, 1, 2) \
    Q(RESIZINGS_ARE_NOT_AIMED_AT, 1, 2) \
    Q(LOSSES_NEVER_PREFER_OVERTAKING, 1, 2) \
    Q(ONLY_NEW_LEADERS_COUNT, 1, 2)       /* A node that is elected again is no election. */ \
    Q(PARTIAL_LINES_ARE_PROMISES, 1, 2) \
    Q(DNS_ORDER_IS_GLOBAL, 1, 2)          /* It depends on what other computers have done. */ \
    Q(LOOPS_ARE_NOT_SHARED, 1, 2)         /* between processes with the same code */ \
    Q(EVERY_RDTSC_STOPS, 1, 2) \
    Q(CLIENT_STARTS_ARE_ALIGNED, 3, 3)    /* See sim/programs/linux/processes/starts.h. */ \
    Q(CENSUS_ENDS_AT_FIRST_FAULT, 1, 3)   /* A node that first serves later need not recover. */ \
    Q(HEALTH_ENDS_WITH_THE_START, 1, 3)   /* `health-recovery` has no effect. */ \
    Q(BINDS_DO_NOT_NEST, 1, 3)            /* A source within another is a separate copy. */ \
    Q(ERRORS_ARE_NOT_AIMED, 1, 3)         /* nor are kills at file operations */ \
    Q(FULL_DISKS_REFUSE_NAMES, 1, 3)      /* always, and not only by a decision */ \
    Q(ONLY_THREADS_ARE_STALLED, 1, 3)     /* and no processes that share files */ \
    Q(HANGS_ARE_NOT_AWAITED, 1, 3) /* of a crash test after a disk error */ \
    Q(SERVICES_ARE_NOT_WATCHED, 1, 4)     /* for flapping, after the last check */ \
    Q(BYTE_CODE_IS_NOT_CACHED, 1, 4)      /* Python cannot write in the scenario's folder. */ \
    Q(SPINS_KEEP_THEIR_PACE, 1, 4)        /* No evidence of a spin makes it cheaper. */ \
    Q(LONE_NODES_HAVE_NO_OUTAGES, 1, 3) \
    Q(CLUSTERS_HAVE_NO_EPISODES, 1, 3) \
    Q(NAMES_WITHDRAWN_LOSSES, 1, 3)       /* See simfs_is_withdrawn. */ \
    Q(NAMES_EARLY_DELETIONS, 1, 4)        /* on btrfs; such a plan is stale */ \
    Q(NAMES_FLUSHED_WRITES, 1, 4)         /* See simfs_release; such a plan is stale. */ \
    Q(FAILED_WRITES_LEAVE_A_PART, 1, 4)   /* even buffered ones */ \
    Q(DEPENDENCIES_ARE_REQUIRED, 1, 4)    /* in spite of Compose's `required: false` */ \
    Q(HELD_PACKETS_ARE_ACKNOWLEDGED, 1, 4) /* A slow link fires no timer of TCP. */ \
    Q(RULED_OUT_FAULTS_OCCUR, 1, 4)       /* The injector does not check for `off`. */ \
    Q(EPISODES_RARELY_ACT, 1, 4)          /* and no follower awaits a compaction */ \
    Q(STALLS_AFTER_ERRORS_FAIL, 1, 4)     /* See last_restart_rescues. */ \
    Q(READY_LACKS_MEMBERS, 1, 4)          /* It and `setup-cluster` get no OCTO_MEMBERS. */ \
    Q(RESETS_COME_ONLY_IN_WRITES, 1, 4)   /* unless a line names another call */ \
    Q(OUTAGES_OF_ROLES_SPARE_CLIENTS, 1, 4) \
    Q(CALM_CLOCKS_HAVE_OFFSETS, 1, 4)     /* in a plan without the header `start` */ \
    Q(ERROR_QUEUES_STAY_EMPTY, 1, 4)      /* of IP_RECVERR */ \
    Q(STORES_STAY_SMALL, 1, 4) \
    Q(STORES_STOP_LIKE_SERVERS, 1, 4)     /* and get SIGTERM only on request */ \
    Q(SEEDS_VARY_LESS, 1, 5)              /* in time limits, syncs, and seeds without stops or faults */ \
    Q(STRAYS_ARE_INPUTS, 1, 5)            /* See sim/programs/inputs/strays.c. */ \
    Q(RECOVERY_DEMANDS_LESS, 1, 5)        /* after disk errors, of `ready` after a restart, and by `min-serving` */ \
    Q(UNDONE_NAMES_STAY, 1, 5)            /* in traces and lines, after a power loss */ \
    Q(LIBRARY_CACHE_MOVES_MAPS, 1, 3)     /* The size of /etc/ld.so.cache decides addresses. */
/* clang-format on */

enum quirk {
#define QUIRK_ENUM(name, first, last) QUIRK_##name,
    QUIRKS(QUIRK_ENUM)
#undef QUIRK_ENUM
};

/* programs_rules returns 1 for a plan without the header. */
static inline uint64_t programs_rules(const struct octo_sim_options *options)
{
    return options->tuning.engine_values[PROGRAMS_RULES] + 1;
}

static inline bool has_quirk(const struct octo_sim_options *options, enum quirk quirk)
{
#define QUIRK_RULES(name, first, last) {first, last},
    static const struct {
        uint8_t first, last;
    } rules[] = {QUIRKS(QUIRK_RULES)};
#undef QUIRK_RULES

    return programs_rules(options) >= rules[quirk].first &&
           programs_rules(options) <= rules[quirk].last;
}

#endif

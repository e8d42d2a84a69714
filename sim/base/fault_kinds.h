/* The table of the kinds of fault, whose rows are in fault_kinds.def. Private to sim/.
 *
 * A *kind* has a name in plans and traces, such as `partition-bridge`. A *family* is one item of a
 * summary: "3 disk faults". A *class* has the kinds that a defect seldom tells apart, such as all
 * partitions. Plans need classes, and seeds leave them out. */
#ifndef OCTO_SIM_BASE_FAULT_KINDS_H
#define OCTO_SIM_BASE_FAULT_KINDS_H

#include "sim/sim.h"

/* The table lists (ID, one, many). The kinds without a family stand alone in a summary. */
/* clang-format off */
#define FAULT_FAMILIES(F) \
    F(CRASH, "crash", "crashes") F(PARTITION, "partition", "partitions") \
    F(NETWORK, "network fault", "network faults") F(DISK, "disk fault", "disk faults") \
    F(CLOCK, "clock fault", "clock faults") F(CLIENT, "client fault", "client faults") \
    F(MEMBERS, "change of members", "changes of members") \
    F(BACKUP, "backup or restore", "backups and restores") \
    F(ADMIN, "other admin command", "other admin commands")

/* The table lists (ID, words, limit). An `avoid` rule about the class excuses only runs with a kind
 * that `limit` matches, as after `faults` in --known; "" excuses all. The rules for timed faults
 * know the classes up to LINK_RESET, and name them in this order. */
#define FAULT_STOPS "power-loss, kill, terminate, crash-*"
#define FAULT_CUTS  "partition-*, node-*, pause"
#define FAULT_CLASSES(C) \
    C(KILL, "a kill", FAULT_STOPS) C(POWER_LOSS, "a power loss", FAULT_STOPS) \
    C(SIGTERM, "a SIGTERM", FAULT_STOPS) C(PAUSE, "a pause", FAULT_CUTS) \
    C(PARTITION, "a partition", FAULT_CUTS) C(FULL_DISK, "a full disk", "disk-*") \
    C(SLOW_DISK, "a slow disk", "disk-*") C(WIPE, "an erased disk", "disk-*") \
    C(DAMAGE, "a damaged sector", "disk-*") \
    C(ACTION, "an action", "") /* also one that changes the members */ \
    C(RELEASE, "a change of release", "") C(CLIENT, "a fault of a client", "") \
    C(CLOCK_STEP, "a step of a clock", "clock-offset") \
    C(LINK_RESET, "a reset of connections", "connection-reset") /* all of a link, at once */ \
    C(RESET, "a reset of one connection", "connection-reset") /* at one call */ \
    C(CONNECTION, "a lost or cut connection", "") C(ADDRESS, "a change of address", "") \
    C(LOOK_UP, "a failed name look-up", "") C(MESSAGE, "a delayed or lost message", "") \
    C(FAILED_WRITE, "a failed write", "") C(FAILED_SYNC, "a failed sync", "") \
    C(DISK_ERROR, "a failed read or other disk error", "") \
    C(CLOCK_SKEW, "a shifted or drifting clock", "") \
    C(THREAD, "a delay of a thread", "") /* a preemption or a stall */ \
    C(LAST_SIGTERM, "the last restart with SIGTERM", FAULT_STOPS) \
    C(LAST_KILL, "the last restart by a kill", FAULT_STOPS) \
    C(LAST_POWER_LOSS, "the last restart by a power loss", FAULT_STOPS) \
    C(FINAL_POWER_LOSS, "the power loss of the final check", FAULT_STOPS) \
    /* Only linked code has the rest; see fault_linked_class. */ \
    C(DELAY, "a delay, a lost message or a partition", "") C(DUPLICATE, "a duplicate", "") \
    C(CORRUPTION, "a corrupted message", "") C(ALLOCATION, "a failed allocation", "") \
    C(INTRUDER, "a stranger's connection", "") C(BAD_STATE, "a corrupted state", "") \
    C(MEMBERS, "a change of members", "") C(BACKUP, "a backup or restore", "") \
    C(ADMIN, "an admin command", "")

#define FAULT_FAMILY_ENUM(id, ...) FAULT_FAMILY_##id,
#define FAULT_CLASS_ENUM(id, ...)  FAULT_CLASS_##id,
enum fault_family { FAULT_FAMILY_NONE, FAULT_FAMILIES(FAULT_FAMILY_ENUM) FAULT_FAMILY_COUNT };
enum fault_class { FAULT_CLASS_NONE, FAULT_CLASSES(FAULT_CLASS_ENUM) FAULT_CLASS_COUNT };

/* A harsher fault is the more likely cause of a failure. */
enum fault_harshness { HARSH_NONE, HARSH_OTHER, HARSH_OUTAGE, HARSH_STOP, HARSH_POWER, HARSH_DISK };
/* clang-format on */

enum fault_kind {
#define WORLD(id, ...) FAULT_KIND_##id,
#define OWN(id, ...)   FAULT_KIND_##id,
#include "sim/base/fault_kinds.def"
#undef WORLD
#undef OWN
    FAULT_KIND_NONE, /* Its row has no name, and stands for any fault that the table lacks. */
    FAULT_KINDS_COUNTED = FAULT_KIND_ACTION, /* Results have counts of the kinds before this. */
};

struct fault_row {
    enum fault_family family;
    enum fault_class in_class;
    const char *name;               /* as plans, traces and JSON spell it */
    const char *one, *many;         /* These follow a number: "1 power loss", "2 power losses". */
    enum fault_harshness harshness; /* of a kind of the world */
    enum octo_fault counter;        /* in octo_sim_result.faults, or OCTO_FAULT_COUNT */
    bool is_own;                    /* Only programs have it, so `counter` has another name. */
    bool is_detail;                 /* It only says more about a crash that is counted too. */
    bool is_loss;                   /* It is what a power loss has done to one change. */
    bool is_per_start;              /* It counts again at each start of a node. */
    bool has_no_victim;             /* It has two ends, or concerns all nodes. */
    /* If its line in a trace is no line `fault`, that has this word and contains the phrase. */
    const char *trace_word, *trace_phrase;
};

extern const struct fault_row fault_rows[FAULT_KIND_NONE + 1];

/* fault_kind_named looks up the `size` bytes of `name`, and fault_kind_counted a kind of the world.
 * Both return FAULT_KIND_NONE if there is none. fault_row_of returns the row of the latter. */
enum fault_kind fault_kind_named(const char *name, size_t size);
enum fault_kind fault_kind_counted(enum octo_fault counter);
const struct fault_row *fault_row_of(enum octo_fault counter);

/* fault_linked_class returns the class of a kind in a run of linked code or of Octo's own nodes, or
 * NONE for a kind that only says more about a crash. */
enum fault_class fault_linked_class(enum octo_fault counter);

/* fault_class_words returns the static words of any class but NONE, which begin with an article. */
const char *fault_class_words(enum fault_class which);

#endif

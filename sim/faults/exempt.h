/* Exemptions from checks, based on recorded faults. Private to sim/.
 *
 * Each injected fault does one or more kinds of *harm* to a node, until some time. A check that a
 * fault can excuse calls `exempt` with the nodes, the harms and the interval that matter to it.
 * Only code that injects a fault may record harm: a node's own reports never exempt it. */
#ifndef OCTO_SIM_FAULTS_EXEMPT_H
#define OCTO_SIM_FAULTS_EXEMPT_H

#include "sim/faults/doubts.h"
#include "sim/world/world.h"

/* Bit flags. */
enum harm {
    HARM_STOP = 1u << 0,       /* The process is killed or asked to stop, or is down after that. */
    HARM_POWER = 1u << 1,      /* Unsynced data may be lost. */
    HARM_PAUSE = 1u << 2,      /* The process does not run. */
    HARM_CLOCK = 1u << 3,      /* The clock runs away, beyond the drift of the run. */
    HARM_LINK = 1u << 4,       /* Messages are lost or late, or a connection is reset. */
    HARM_MEMORY = 1u << 5,     /* An allocation fails. */
    HARM_DISK_SLOW = 1u << 6,  /* Disk operations stall, or do not complete. */
    HARM_DISK_FULL = 1u << 7,  /* The disk has no free space. */
    HARM_DISK_ERROR = 1u << 8, /* A disk operation fails, or a read returns the wrong data. */
    HARM_DAMAGE = 1u << 9,     /* Stored or cached data is corrupted at this time. */
    HARM_DISK_LOST = 1u << 10, /* The disk is wiped, swapped or rolled back. */
    HARM_STATE = 1u << 11,     /* The state machine crashes or diverges. */
    HARM_DATA_LOST = 1u << 12, /* The damage or the lost disk may have hit the node's only copy. */
    /* Earlier harm, or a command of the operator, still keeps the node from serving. It is down, is
     * reading a damaged disk, or has not yet recovered lost data. HARM_ANY excludes this. */
    HARM_HINDERED = 1u << 13,
};
#define HARM_KINDS       14u
/* Disk harms other than slowness. A disk that is only slow still performs every operation. */
#define HARM_DISK_FAULTY (HARM_DISK_FULL | HARM_DISK_ERROR | HARM_DAMAGE | HARM_DISK_LOST)
#define HARM_ANY         (HARM_HINDERED - 1u)
#define EVERY_NODE       (~1u)

/* ---- The record ------------------------------------------------------------------------------ */

/* Only exempt.c writes this. The times are virtual, and may lie in the future. A harm whose time is
 * `looked` or later may still be in effect. Endpoint 0 of a link represents the clients. */
struct harms {
    octo_time_ns until[OCTO_SIM_NODES_MAX + 1][HARM_KINDS];
    octo_time_ns node_until[OCTO_SIM_NODES_MAX + 1]; /* the latest over all kinds */
    octo_time_ns link_until[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
    octo_time_ns looked, next_look;
    uint32_t stopped; /* These nodes have not started since a fault stopped them. */
    uint32_t stopped_in[OCTO_SIM_NODES_MAX + 1]; /* their incarnations when they were stopped */
    uint32_t slowed; /* nodes whose disks have been slow since the last harms_look */
    struct case_counts cases;
    struct doubts doubts; /* Only doubts.c writes these. */
};

/* harms_create returns NULL if the arena is full. */
struct harms *harms_create(struct octo_arena *arena) OCTO_MUST_USE;

/* harms_of returns the harms that a kind of fault does to its node. */
uint32_t harms_of(enum octo_fault fault);

/* record_fault calls harms_fault. The other two record harm to a node or a link that lasts until
 * the given time, for a fault whose subject or end record_fault cannot know. */
void harms_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                 uint64_t detail);
void harms_add(struct octo_world *world, octo_node_id id, uint32_t harms, octo_time_ns until);
void harms_link(struct octo_world *world, octo_node_id a, octo_node_id b, octo_time_ns until);
/* harms_look extends the harms that are still in effect to `next`, the time of its next call. */
void harms_look(struct octo_world *world, octo_time_ns next);

/* harmed_until returns when the last of these harms to a set of nodes has ended or will end, or 0
 * if there was none. HARM_LINK means any link of a single node, and else the links within the set.
 */
octo_time_ns harmed_until(const struct octo_world *world, uint32_t nodes, uint32_t harms);
/* harmed is like `exempt` but counts no case. It is for a check that makes several queries about
 * one case. */
bool harmed(const struct octo_world *world, uint32_t nodes, uint32_t harms, octo_time_ns since);

/* ---- Checks ---------------------------------------------------------------------------------- */

/* exempt returns true if one of the nodes has suffered one of the harms at `since` or later. It
 * counts one case of the check, as exempted or as judged. */
bool exempt(struct octo_world *world, enum counted_check check, uint32_t nodes, uint32_t harms,
            octo_time_ns since);

/* These count one case each:
 * - case_exempted: an exempt case, after a call of `harmed`
 * - case_judged: a case that nothing can exempt
 * - case_not_judged: a case that cannot be judged with this host or cluster size
 *
 * An engine's `create` calls check_relied_on for each check that is expected to have cases in runs
 * like this one. */
void case_exempted(struct octo_world *world, enum counted_check check);
void case_judged(struct octo_world *world, enum counted_check check);
void case_not_judged(struct octo_world *world, enum counted_check check);
void check_relied_on(struct octo_world *world, enum counted_check check);

/* case_in_faults counts a case of a check that only gives a rate during faults. */
void case_in_faults(struct octo_world *world, enum counted_check check, bool held);

/* property_judged adds to the cases of a property, whether they held or not. Reports list each
 * property for which it was called, even with 0 cases. */
void property_judged(struct octo_world *world, enum octo_property property, uint64_t cases);

struct case_counts *cases_of(const struct octo_world *world);
/* cases_so_far returns those counts with the cases that follow from other counters. A property that
 * is turned off has none. The world may have been destroyed. */
struct case_counts cases_so_far(const struct octo_world *world);

/* The range of virtual time in which a node acts if it begins at `since` to wait for `span` on its
 * own clock. If its clock has run away, `earliest` is `since`. If it has been paused, `latest`
 * counts from the end of the pause. Node 0 means any fault-free clock within the run's drift. */
struct deadline {
    octo_time_ns earliest, latest;
};
struct deadline deadline_of(const struct octo_world *world, octo_node_id id, octo_time_ns since,
                            octo_time_ns span);

#endif

/* A host is a simulated computer with a clock, a timer and a disk. The engine runs one node on it.
 * This is private to sim/. */
#ifndef OCTO_SIM_WORLD_HOST_H
#define OCTO_SIM_WORLD_HOST_H

#include "sim/sim.h"
#include "sim/world/queue.h"
#include "sim/base/node_sets.h"

#define WALL_START_NS (1767225600 * OCTO_SECOND) /* Wall clocks start in 2026. */

/* Times are virtual unless a comment says otherwise. */
struct octo_host_node {
    alignas(64) struct octo_world *world;
    octo_node_id id;
    uint32_t incarnation; /* This counts the starts of the node. */
    uint32_t crashes;
    bool up, paused;
    bool powerless; /* It has lost power, and has not started since. */

    /* The engine sets these four. The world clears ready_seen in each incarnation. */
    bool ready_seen; /* The node has finished recovery. */
    bool formatted;  /* The disk has been initialized. */
    bool halted;     /* The node stopped by itself, and has not been ready since. */
    bool held;       /* The node is out of service. The world neither starts nor waits for it. */

    octo_time_ns paused_until; /* Items for a paused node are deferred to this time, in order. */
    /* Until outlasts_to, the node stays down unless a leader has a later epoch than `outlasts`. */
    uint64_t outlasts;
    octo_time_ns outlasts_to;

    octo_time_ns clock_offset_ns;
    int32_t clock_drift_ppm;
    int64_t clock_away_ppm; /* extra drift of a runaway clock since clock_away_since */
    octo_time_ns clock_away_since;
    octo_time_ns clock_shown;      /* the latest reading */
    int64_t clock_steps_ns;        /* This is the sum of the steps of the wall clock. */
    octo_time_ns clock_window_end; /* The next step is decided after this time. */
    uint64_t clock_rate;           /* clock nanoseconds per million virtual nanoseconds */
    uint64_t clock_rate_inverse;   /* 2^64 / clock_rate */
    /* Until then, a single multiplication by clock_rate gives the time. */
    octo_time_ns clock_plain_until;

    octo_time_ns deadline;     /* This is the time of the queued TIMER item, or OCTO_NEVER. */
    octo_time_ns wanted;       /* the time that the engine requested; not before `deadline` */
    uint64_t timer_generation; /* the token of the valid TIMER item */
    uint64_t timer_tokens;     /* the highest token so far */
    /* The TIMER item that was replaced last. It stays in the queue until its time. */
    octo_time_ns replaced_deadline;
    uint64_t replaced_generation;

    struct octo_simdisk *disk;
    struct octo_disk_host disk_host;
    octo_time_ns disk_stall_ns; /* The next disk operation takes this much longer. */
    octo_time_ns disk_until;    /* All submitted operations complete by this time. */
};

/* ---- Starts, stops and pauses (host.c) ------------------------------------------------------- */

/* host_create returns false if the arena is full. */
bool host_create(struct octo_world *world, octo_node_id id) OCTO_MUST_USE;

/* host_start begins a new incarnation, unless the node is up or held. */
void host_start(struct octo_world *world, octo_node_id id);
/* host_reopen begins a new incarnation within the running process, which closes and opens its disk.
 * The clock and the timer are not affected. */
void host_reopen(struct octo_world *world, octo_node_id id);

/* host_end ends the process of a node that is up, and records no fault. An engine calls it for an
 * orderly exit. host_crash records the fault too, and host_stop records POWER_LOSS or KILL; these
 * two ignore a node that is down. The caller queues OCTO_ITEM_START if it wants a restart. */
void host_end(struct octo_world *world, octo_node_id id, bool power_loss);
void host_crash(struct octo_world *world, octo_node_id id, bool power_loss, enum octo_fault fault);
void host_stop(struct octo_world *world, octo_node_id id, bool power_loss);

/* host_pause pauses a running node until the given time. host_resume ends the pause early. */
void host_pause(struct octo_world *world, octo_node_id id, octo_time_ns until);
/* host_busy charges processor time to a running node, which handles nothing else meanwhile. */
void host_busy(struct octo_world *world, octo_node_id id, octo_time_ns time);
void host_resume(struct octo_world *world, octo_node_id id);
bool host_is_paused(const struct octo_world *world, octo_node_id id);
/* If the node is paused, host_defers moves the item to the end of the pause and returns true. */
bool host_defers(struct octo_world *world, octo_node_id id, const struct octo_item *item);
/* host_late returns the time at which the last deferred item of any pause is delivered. */
octo_time_ns host_late(const struct octo_world *world);

/* host_may_crash returns false if the engine does not claim to survive a crash of the node now. */
bool host_may_crash(const struct octo_world *world, octo_node_id id);
/* host_excused returns true for a node that has halted after a fault has destroyed some of its
 * data. The cluster does not need it. */
bool host_excused(const struct octo_world *world, octo_node_id id);
/* host_leader returns the engine's leader, or 0 if there is none or the engine has no leaders. */
octo_node_id host_leader(const struct octo_world *world);

/* ---- Clocks and timers (host.c) -------------------------------------------------------------- */

/* host_clock returns the monotonic clock of a node. host_wall returns its wall clock for that
 * reading, or 0 if it has none; the wall clock may step at this call. */
octo_time_ns host_clock(struct octo_world *world, octo_node_id id);
octo_time_ns host_wall(struct octo_world *world, const struct octo_host_node *host,
                       octo_time_ns clock);
/* host_clock_reaches returns the virtual time at which the node's clock shows `deadline`. It is
 * later than now, and at most two nanoseconds late. host_virtual_time does the same for a caller
 * that has just read the clock. */
octo_time_ns host_clock_reaches(struct octo_world *world, octo_node_id id, octo_time_ns deadline);
octo_time_ns host_virtual_time(const struct octo_host_node *host, octo_time_ns clock,
                               octo_time_ns deadline);
/* host_clock_begin gives a node its offset and drift at the end of a shared start. */
void host_clock_begin(struct octo_world *world, octo_node_id id);
/* host_clock_away sets the extra drift of a runaway clock. With 0 it runs at its old rate. */
void host_clock_away(struct octo_world *world, octo_node_id id, int64_t ppm);

/* host_timer_set replaces the time of the node's timer. OCTO_NEVER cancels it. */
void host_timer_set(struct octo_host_node *host, octo_time_ns wanted);
/* host_timer handles OCTO_ITEM_TIMER. */
void host_timer(struct octo_world *world, const struct octo_item *item);

/* ---- Disks (disk.c) -------------------------------------------------------------------------- */

/* host_reads_reserve allocates the buffer for reads of up to `bytes` that bring none of their own.
 * It returns false if the arena is full. */
bool host_reads_reserve(struct octo_world *world, uint32_t bytes) OCTO_MUST_USE;

/* An engine calls host_crash_at_io before each operation. It returns true if the power has failed
 * just before or just after that operation was submitted. `weight` multiplies the rate, for rare
 * operations. If it returns false, the engine calls host_disk_submit. */
bool host_crash_at_io(struct octo_host_node *host, const struct octo_disk_op *op, uint32_t weight);
void host_disk_submit(struct octo_host_node *host, const struct octo_disk_op *op);
/* host_disk handles OCTO_ITEM_DISK. */
void host_disk(struct octo_world *world, const struct octo_item *item);

/* host_disk_host returns the callbacks through which the disk of a host asks for its faults. */
struct octo_disk_host host_disk_host(struct octo_host_node *host);
/* host_lies counts the faults that may have silently corrupted sectors of the disk. */
uint64_t host_lies(const struct octo_host_node *host);

#endif

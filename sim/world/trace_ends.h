/* The lines `dropped`, `ends` and `resumes` of a trace (docs/traces.md), which tell what becomes of
 * messages, of faults that last and of disk operations. Private to sim/.
 *
 * They are written between two items, so they never separate lines that belong together. A survey
 * does not get them. Without a watcher, these functions do nothing. */
#ifndef OCTO_SIM_WORLD_TRACE_ENDS_H
#define OCTO_SIM_WORLD_TRACE_ENDS_H

#include "sim/world/network.h"

struct trace_ends *trace_ends_create(struct octo_arena *arena); /* nullptr if the arena is full */
struct trace_ends *trace_ends_of(const struct octo_world *world);

/* These need a watcher. trace_ends_write writes what the last item has ended, and
 * trace_expiries_write what ends by itself up to the time of the next one. */
[[gnu::cold]] void trace_ends_write(const struct octo_world *world);
[[gnu::cold]] void trace_expiries_write(const struct octo_world *world, octo_time_ns next_ns);

/* ---- Messages -------------------------------------------------------------------------------- */

enum drop_reason { DROP_UNSENT, DROP_CUT_OFF, DROP_NODE_DOWN, DROP_CLOSED, DROP_IGNORED };

/* trace_dropped notes that a message will not arrive. It ignores one without a name.
 * trace_stream_dropped finds the reason for one whose connection has ended. */
void trace_dropped(const struct octo_world *world, struct network_name name,
                   enum drop_reason reason);
void trace_stream_dropped(const struct octo_world *world, struct network_name name,
                          octo_node_id from, octo_node_id to);

/* The lines of a step may list `count` messages before its host sends them, in their order. Those
 * that get no trace_sent count as never sent. */
void trace_sends_listed(const struct octo_world *world, uint32_t count);
void trace_sent(const struct octo_world *world, struct network_name name);

/* trace_arrives announces the message that a node is handed next, and trace_arrival_add adds its
 * name to its line. A message that gets no line counts as ignored. */
void trace_arrives(const struct octo_world *world, struct network_name name);
void trace_arrival_add(const struct octo_world *world, struct text_line *line);

/* trace_arrival_hold keeps the name of the arriving message in one of a node's two slots. If the
 * message that was kept there `replaces` it, that one arrives instead. */
void trace_arrival_hold(const struct octo_world *world, octo_node_id id, bool slot, bool replaces);

/* ---- Faults ---------------------------------------------------------------------------------- */

struct fault_period {
    enum octo_fault fault;
    octo_node_id node;
    uint64_t detail;       /* as on the line of the fault */
    octo_time_ns until_ns; /* It may end earlier. 0: it has no time limit. */
    uint32_t step;         /* This step holds it, from 1; or 0. */
};

/* record_period is record_fault for a fault that lasts. */
void record_period(struct octo_world *world, struct fault_period period);
/* trace_partitions_end ends all partitions that no step holds. */
void trace_partitions_end(const struct octo_world *world);
/* trace_step_holds writes the line `holds`, which has the nodes and links of a step. */
void trace_step_holds(const struct octo_world *world, uint32_t number);
/* permanent_links_find (faults/permanent.c) adds the links that `partition-stays` cuts for a node.
 * Bit b of links[a] is that from a to b. */
void permanent_links_find(const struct octo_world *world, octo_node_id id,
                          uint16_t links[static OCTO_SIM_NODES_MAX + 1]);

/* ---- Disks ----------------------------------------------------------------------------------- */

/* trace_disk_released notes that all operations of a node have ended without completing. */
void trace_disk_released(const struct octo_world *world, octo_node_id id);
/* trace_disk_completes notes a completion, and trace_disk_shown that it has a `disk` line. */
void trace_disk_completes(const struct octo_world *world, octo_node_id id, uint64_t operation);
void trace_disk_shown(const struct octo_world *world);

/* text_aside (trace_text.c) writes a line about no node for the watcher alone. */
[[gnu::format(printf, 4, 5)]] void text_aside(const struct octo_world *world, octo_time_ns at_ns,
                                              const char *what, const char *format, ...);

#endif

/* A *moment* is an event of a scouting run to which a line of its plan can move. Private to
 * sim/run/tries/. */
#ifndef OCTO_SIM_RUN_TRIES_MOMENTS_H
#define OCTO_SIM_RUN_TRIES_MOMENTS_H

#include "sim/decisions/table.h"

/* moment_text_kind mixes a text into a kind. Texts that differ only in digits give the same. */
static inline uint64_t moment_text_kind(uint64_t kind, const char *text)
{
    for (; text != NULL && *text != '\0'; text++)
        kind = *text >= '0' && *text <= '9' ? kind : octo_mix(kind + (uint8_t)*text);
    return kind;
}

/* moment_kind takes all lines of output for one kind. */
static inline uint64_t moment_kind(const struct node_event *event)
{
    return moment_text_kind(octo_mix(event->kind), event->kind != EVENT_LINE ? event->text : NULL);
}

/* moment_time returns a time of the run on the plan's clock. */
static inline octo_time_ns moment_time(const struct octo_world_plan *table, octo_time_ns now)
{
    return table->course.plan_ns + octo_max_u64(now, table->course.run_ns) - table->course.run_ns;
}

#endif

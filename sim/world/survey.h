/* What a run of programs does, as data, for the commands that study it. Private to sim/. */
#ifndef OCTO_SIM_WORLD_SURVEY_H
#define OCTO_SIM_WORLD_SURVEY_H

#include "sim/scenario/trigger.h"

struct fs_volume;

/* Any function may be NULL. The texts are valid only during the call. */
struct run_survey {
    void *context;
    /* A trigger could fire at this event. `leader` may be 0, and `number` is as in a trace. */
    void (*event)(void *context, octo_time_ns now, const struct node_event *event,
                  octo_node_id leader, uint64_t number);
    /* The verdict cites the operation that a client, from 0, began then. */
    void (*cited)(void *context, uint32_t client, octo_time_ns began);
    /* A power loss has lost or damaged an unsynced change. `word` is its kind, as in `loses=`. */
    void (*lost)(void *context, octo_time_ns now, octo_node_id node, const char *word,
                 const char *path);
    /* An operation has made the changes from the sequence `first` on, or has synced some. */
    void (*changed)(void *context, const struct fs_volume *volume, uint64_t first);
    void (*loses_power)(void *context, const struct fs_volume *volume); /* before any outcome */
    void (*begins)(void *context, struct octo_world *world);            /* Only tries call this. */
};

/* While this is not NULL, it is told of the runs on this thread. It does not affect them. */
extern _Thread_local const struct run_survey *run_survey;

#endif

/* What a run does, as data, for the commands that study it. Private to sim/. */
#ifndef OCTO_SIM_WORLD_SURVEY_H
#define OCTO_SIM_WORLD_SURVEY_H

#include "sim/scenario/trigger.h"

struct code_place;
struct fs_volume;
struct octo_key;
struct program_step;
struct run_result;
struct trace_event;

/* Any function may be NULL. The texts are valid only during the call. */
struct run_survey {
    void *context;
    size_t context_bytes; /* A run from a checkpoint gets a copy of so many, and sends it back. */
    bool sees_start;      /* It is also told of what precedes `begins` and a checkpoint. */
    /* A trace has a line for this (trace.h). Not for a run from a checkpoint. */
    void (*traced)(void *context, const struct trace_event *event);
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
    /* The file system makes a CRASH_AT_IO or FILE_KEPT decision. The latter comes with the bits of
     * the possible enum fs_outcome. */
    void (*asked)(void *context, octo_time_ns now, const struct octo_key *key, uint32_t outcomes);
    /* It makes an IO_FAULT decision, with the bits of the possible enum io_fault. */
    void (*may_fail)(void *context, octo_time_ns now, const struct octo_key *key, uint32_t faults);
    /* The latest of those decisions injects this enum io_fault. */
    void (*injects)(void *context, uint32_t fault);
    /* An error hits this operation, by such a decision or by a rate. A full disk is not told. */
    void (*failed)(void *context, uint32_t detail, const char *path);
    /* The reference run is at an operation of this step, at which it could have these faults. */
    void (*step)(void *context, const struct program_step *step);
    /* A preemption by number begins here, and then the thread stops here. The `followed` one, if
     * any, delays nothing: `place` gets only the program's own functions that its thread reaches
     * next. */
    void (*place)(void *context, const struct octo_key *key, const struct code_place *place);
    const struct octo_key *followed;
    void (*begins)(void *context, struct octo_world *world); /* before the first of the others */
    /* The world has been destroyed, but its tables can still be read. */
    void (*ends)(void *context, struct octo_world *world, const struct run_result *result);
};

/* SURVEYS says whether a world has a survey with this function. SURVEY_TELL calls it if so. */
#define SURVEYS(world, function) \
    ((world)->hooks.survey != NULL && (world)->hooks.survey->function != NULL)
#define SURVEY_TELL(world, function, ...)                                               \
    (SURVEYS(world, function)                                                           \
         ? (world)->hooks.survey->function((world)->hooks.survey->context, __VA_ARGS__) \
         : (void)0)

#endif

/* Finds the kinds of command that never succeed, such as a refund that is always refused. Like the
 * recorder of plans, it is outside the world and does not affect a run. Private to sim/ and to the
 * farm.
 *
 * The kind of a command is the first word without a digit in its text, or else its first byte. */
#ifndef OCTO_SIM_WORKLOAD_KINDS_H
#define OCTO_SIM_WORKLOAD_KINDS_H

#include "sim/plan/values.h"

#define KINDS_MAX       32u
#define KIND_NAME_BYTES 32u

/* This has no pointers, because processes share it. A zeroed one is empty. */
struct command_kinds {
    struct command_kind {
        char name[KIND_NAME_BYTES];
        bool succeeded;
        bool changed;    /* It has succeeded otherwise than by two different results. */
        uint64_t answer; /* a hash of the only result that a read has had; 0: none */
    } kinds[KINDS_MAX];
    uint32_t count;
    /* The kinds mean nothing: there were too many, so first words are data, or `text` failed. */
    bool abandoned;
    bool seeks_changes;    /* A kind is waiting for a success until it has `changed`. */
    volatile bool in_text; /* The tests' `text` has been called, and has not returned. */
};

/* kind_name writes the kind of a command that has this text, which may be empty. kind_of_command
 * asks a user's tests for the text, as plan_command_text does with this `world`. */
void kind_name(struct plan_bytes command, struct plan_bytes text, char name[KIND_NAME_BYTES]);
void kind_of_command(struct octo_world *world, struct plan_bytes command,
                     char name[KIND_NAME_BYTES]);

/* kind_is_left_out says whether the omission of a seed has a rule against the command's kind. */
constexpr uint32_t KIND_REDRAWS = 16; /* A client then sends what it has drawn. */
bool kind_is_left_out(struct octo_world *world, const struct octo_buffer *command);

/* kinds_watch adds the commands of later runs on this thread to *kinds. NULL stops that. */
void kinds_watch(struct command_kinds *kinds);

/* kinds_broke_run says whether the last run crashed or failed an assertion in a call of `text` that
 * only served to name a kind. The kinds are then abandoned, and the run has to be repeated. */
bool kinds_broke_run(struct command_kinds *kinds);

/* kinds_wanted says whether any kind that was sent is still waiting for a success. */
bool kinds_wanted(void);

/* A client has made a command. It has succeeded if it changed the state or, for an engine, if it
 * was acknowledged. A kind that only reads succeeds when it has had two different results. */
void kinds_sent(const struct octo_buffer *command);
void kinds_succeeded(const uint8_t *command, uint32_t size);
void kinds_answered(const uint8_t *command, uint32_t size, const struct octo_buffer *result);

/* kinds_note is for an engine that knows the names of its operations. */
void kinds_note(const char *name, bool succeeded);

/* kinds_merge adds what later runs have found. They may have begun with a copy of *kinds. */
void kinds_merge(struct command_kinds *kinds, const struct command_kinds *more);

#endif

/* A world takes its decisions from its plan, or else from its seed. This is private to sim/, and
 * sim/world/world.h has the fast paths. */
#ifndef OCTO_SIM_DECISIONS_DECIDE_H
#define OCTO_SIM_DECISIONS_DECIDE_H

#include "sim/decision.h"
#include "sim/plan/values.h"
#include "sim/sim.h"

/* plan_install gives a world its plan, and returns false if the arena is full. plan_enter makes the
 * world the one that runs on this thread, with or without a recording. */
bool plan_install(struct octo_world *world, const struct octo_plan *plan) OCTO_MUST_USE;
void plan_enter(struct octo_world *world);

/* world_decide returns the random bits of a decision. */
uint64_t world_decide(struct octo_world *world, const struct octo_key *key);
/* world_chance_planned is the slow path of world_chance. */
bool world_chance_planned(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                          bool forced, uint64_t *bits);

enum plan_answer {
    PLAN_SILENT,  /* The seed decides. */
    PLAN_NOTHING, /* No fault occurs. */
    PLAN_INJECTS, /* The fault in *fault occurs. */
};

/* world_planned returns what the plan says about a decision that selects a kind of fault. The
 * caller reports the fault that it injects to world_planned_record. */
enum plan_answer world_planned(struct octo_world *world, const struct octo_key *key, uint64_t *bits,
                               uint8_t *fault);
void world_planned_record(const struct octo_world *world, const struct octo_key *key, uint64_t bits,
                          uint8_t fault);

/* plan_value is the slow path of world_value. plan_value_refused marks the plan as stale because of
 * a value, and returns `drawn`. plan_resume makes an earlier decision the latest again; its purpose
 * must occur only once in a run. */
uint64_t plan_value(enum plan_value name, uint64_t drawn);
uint64_t plan_value_refused(struct octo_world *world, enum plan_value name, uint64_t drawn);
void plan_resume(struct octo_world *world, const struct octo_key *key);

/* plan_describe records a value of the latest decision that no plan can change. A line with another
 * value is stale. */
void plan_describe(struct octo_world *world, enum plan_value name, uint64_t value);

/* plan_injected is called just before the schedule injects a fault, with its timed line.
 * plan_note_affected names a node that the fault hits, for the comments of a recording. */
void plan_injected(struct octo_world *world, const struct octo_plan_line *line);
void plan_note_affected(const struct octo_world *world, octo_node_id id);

/* plan_calm returns true if nothing happens except what the plan says. plan_quiet_ns and
 * plan_permanent_ns then return when the healing phase and the permanent-fault phase begin. */
bool plan_calm(const struct octo_world *world);
octo_time_ns plan_quiet_ns(const struct octo_world *world);
octo_time_ns plan_permanent_ns(const struct octo_world *world);
/* The start of the sentence of each verdict that is ABOUT_PLAN. */
#define PLAN_STALE "the plan is stale: "

/* plan_loss_impossible makes the plan stale, because a power loss cannot harm this file as it says.
 */
void plan_loss_impossible(struct octo_world *world, const char *path);

/* plan_wants returns true if the plan is stale unless the run reaches the coverage probe. */
bool plan_wants(const struct octo_world *world, enum octo_mark probe);

/* plan_setting returns the value that a `setting` line gives for `detail` (enum
 * plan_setting_detail), or else `drawn`. A value outside least .. most makes the plan stale. */
uint64_t plan_setting(struct octo_world *world, uint8_t detail, uint64_t drawn, uint64_t least,
                      uint64_t most);

/* ---- Branches (branch.c) --------------------------------------------------------------------- */

/* plan_branched returns true if the run has left its plan. plan_branch_seed returns `seed` before a
 * branch and another seed after it, for random choices that are not asked of the plan.
 * plan_time_reached is called before each item of a world that has a plan. */
bool plan_branched(const struct octo_world *world);
uint64_t plan_branch_seed(const struct octo_world *world, uint64_t seed);
void plan_time_reached(struct octo_world *world);

/* ---- Attempts (sim/world/attempts.c) --------------------------------------------------------- */

/* attempts_create creates a table for about this many keys. It grows as needed. */
struct octo_attempts *attempts_create(struct octo_arena *arena, uint64_t keys) OCTO_MUST_USE;
/* world_attempt counts a key, without its `attempt`, and returns how often it occurred before.
 * world_attempt_often is faster where a few keys occur again and again. */
uint32_t world_attempt(struct octo_world *world, const struct octo_key *key);
uint32_t world_attempt_often(struct octo_world *world, const struct octo_key *key);

#endif

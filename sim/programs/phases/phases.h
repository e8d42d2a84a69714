/* The course of a run: set-up, start, faults, recovery and end. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_PHASES_PHASES_H
#define OCTO_SIM_PROGRAMS_PHASES_PHASES_H

#include "sim/programs/clients/clients.h"

struct phases {
    octo_time_ns faults_from_ns, faults_to_ns; /* as the scenario counts them */
    octo_time_ns early_ns;      /* Faults last this long before the cluster serves. */
    octo_time_ns awaited_since; /* Its time to do so counts from then. */
    bool start_is_late;         /* The end of the shared start has been put off. */
    bool cluster_set_up;        /* The command `setup-cluster` has passed. */
    bool ready;                 /* The command `ready` has passed. */
    bool check_repeats;     /* `check` has failed before a keep-alive fired, so it runs again. */
    bool check_is_repeated; /* That has happened. */
    struct ready_again {
        bool has_begun, passed;
    } ready_again;
};

/* commands_begin precedes the first item. commands_item and command_exited pass an item of the
 * engine and the end of a process on. phase_look is called periodically. */
void commands_begin(struct octo_world *world);
void commands_item(struct octo_world *world, const struct octo_item *item);
void command_exited(struct octo_world *world, const struct linux_exit *exit);
void phase_look(struct octo_world *world);
/* checks_end follows the last check of a run, which has passed. */
void checks_end(struct octo_world *world);

/* programs_draw (swarm.c) fills a zeroed world->swarm, and runs again at the end of a shared start.
 */
void programs_draw(struct octo_world *world);
/* warnings_observe is `observe` of struct programs_support. */
void warnings_observe(const struct octo_world *world, struct observations *out);

/* ---- serving.c: the wait until the cluster serves -------------------------------------------- */

/* serving_awaited says whether the run has PHASE_STARTING. serving_await begins that phase,
 * serving_look is called during it, and serving_begin ends it. */
bool serving_awaited(const struct octo_world *world);
void serving_configure(struct octo_world *world);
void serving_await(struct octo_world *world);
void serving_look(struct octo_world *world);
void serving_ready_exited(struct octo_world *world, const struct linux_exit *exit);
/* serving_ready_ended follows serving_ready_exited in an item; both also serve `setup-cluster`. */
void serving_ready_ended(struct octo_world *world);

/* ---- ready_again.c: PHASE_READY -------------------------------------------------------------- */

/* ready_again_look is called periodically, and returns true when the next phase may begin. */
bool ready_again_look(struct octo_world *world);
void ready_again_exited(struct octo_world *world, const struct linux_exit *exit);

/* ---- setup.c: the command `setup-once` ------------------------------------------------------- */

bool setup_prepare(struct programs_cache *cache);
/* setup_begin makes the images unless they exist, and ends the run if the command fails. */
void setup_begin(struct octo_world *world);

/* first_write_look (first_write.c) is called with this period. */
void first_write_look(struct octo_world *world, octo_time_ns period_ns);

/* ---- shared_start.c -------------------------------------------------------------------------- */

/* start_look follows each item of the engine, and start_item handles ITEM_START_ENDS. */
void start_look(struct octo_world *world);
void start_item(struct octo_world *world, const struct octo_item *item);

/* ---- The files of sim/programs/ itself ---- */

extern const struct world_copier programs_copier; /* copier.c */
/* run_repeat (repeat.c) and output_line (output.c) are members of the observer. output_keep writes
 * the directories and the core files that the diagnostics want, and closes the logs. */
void run_repeat(const struct octo_world *original);
void output_line(struct octo_world *world, uint32_t computer, char *text, size_t size, bool errors);
void output_keep(struct octo_world *world);

#endif

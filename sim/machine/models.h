/* What a machine's answers are compared with: its model, of the whole or of each part by itself
 * (sim/machine_tests.h). Private to user_checks.c.
 */
#ifndef OCTO_SIM_MACHINE_MODELS_H
#define OCTO_SIM_MACHINE_MODELS_H

#include "sim/world/world.h"

#define MODEL_PART_BYTES 64u

/* A part's model. */
struct model {
    struct model *next;
    struct octo_machine_context context;
    uint64_t entry; /* the last one that it has applied, as guard.c numbers them */
    uint32_t part_size;
    char part[MODEL_PART_BYTES + 1]; /* "": of what has no name */
};

struct models {
    const struct octo_machine_tests *tests;
    const struct octo_machine *machine; /* the model; NULL: nothing is compared */
    struct octo_arena *arena;           /* the world's */
    struct octo_allocator *memory;      /* of all of them */
    struct model **first;               /* by the hash of the part */
    octo_time_ns due;                   /* of the one that wants to be called first; 0: none */
    uint64_t entry;                     /* the last one that any replica has applied */
    uint32_t version;                   /* in force at that entry */
    struct octo_buffer expected;        /* what the model says */
};

/* models_bytes: memory of all models in such a world; 0: there are none. */
uint32_t models_bytes(const struct octo_config *config);

/* models_create: `machine` is the model where the tests name none. False: no memory. */
bool models_create(struct octo_world *world, const struct octo_machine_tests *tests,
                   const struct octo_machine *machine, struct models *models) OCTO_MUST_USE;

/* models_destroy destroys the states of all models. After models_clear, they also begin anew. */
void models_destroy(struct models *models);
void models_clear(struct models *models);

/* models_apply: a replica has applied an entry; the first one to do so has the model do it, too.
 * models_read: a replica in that state, with that version in force, answers a read; it
 * is not judged where the model has gone on meanwhile. False: `why` says how they differ. */
bool models_apply(struct models *models, uint64_t entry, const struct octo_applied *applied,
                  char why[OCTO_WHY_BYTES]) OCTO_MUST_USE;
bool models_read(struct models *models, const struct octo_read_state *state, uint32_t version,
                 const struct octo_buffer *command, const struct octo_buffer *result,
                 char why[OCTO_WHY_BYTES]) OCTO_MUST_USE;

#endif

/* What a replica answers to the function `local` (docs/programs/workloads.md). Private to sim/.
 *
 * Two answers are equal if they are the same JSON value, with these additions: every list is a set,
 * at any depth; null is the empty list; and numbers compare by their exact decimal value. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_REPLICA_STATE_H
#define OCTO_SIM_WORKLOAD_GENERATED_REPLICA_STATE_H

#include "kernel/kernel.h"

#define REPLICA_TEXT_BYTES 400u

/* A zeroed one is null. */
struct replica_state {
    enum { STATE_LIST = 0, STATE_OBJECT, STATE_SCALAR } type;
    char *name;                  /* of a member, as JSON; otherwise NULL */
    char *text;                  /* of a scalar, as JSON in one spelling; "[]" for that list */
    struct replica_state *items; /* sorted, and all different */
    size_t count;
};

/* replica_state_read takes one JSON value that answer_read has accepted. */
struct replica_state replica_state_read(const char *json);
void replica_state_free(struct replica_state *state);

bool replica_states_equal(const struct replica_state *one, const struct replica_state *other);
/* replica_state_is_null tells null from the empty list. */
bool replica_state_is_null(const struct replica_state *state);

/* replica_state_text writes as much of a state as fits, and returns `text`. */
const char *replica_state_text(const struct replica_state *state, char text[REPLICA_TEXT_BYTES]);

/* The nodes that have given one answer. */
struct replica_group {
    const struct replica_state *state;
    const char *names; /* such as "n1 and n2" */
    bool is_plural;
};

/* replica_difference says where `odd` first differs from `usual`, as in "n3 lacks 7 and 9, which n1
 * and n2 have". The states must not be equal. It returns `text`. */
const char *replica_difference(struct replica_group odd, struct replica_group usual,
                               char text[REPLICA_TEXT_BYTES]);

#endif

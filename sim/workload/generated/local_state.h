/* What a replica answers to the function `local` (docs/programs/checks.md). Private to sim/.
 *
 * Two answers are equal if they are the same JSON value, with these additions: every list is a set,
 * at any depth; null is the empty list; and numbers compare by their exact decimal value. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_LOCAL_STATE_H
#define OCTO_SIM_WORKLOAD_GENERATED_LOCAL_STATE_H

#include "kernel/kernel.h"

#define LOCAL_TEXT_BYTES 400u

/* A zeroed one is null. */
struct local_state {
    enum { STATE_LIST = 0, STATE_OBJECT, STATE_SCALAR } type;
    char *name;                /* of a member, as JSON; otherwise NULL */
    char *text;                /* of a scalar, as JSON in one spelling; "[]" for that list */
    struct local_state *items; /* sorted, and all different */
    size_t count;
};

/* local_state_read takes the `state` of an answer. */
struct json_t;
struct local_state local_state_read(struct json_t *json);
void local_state_free(struct local_state *state);

bool local_states_equal(const struct local_state *one, const struct local_state *other);
/* local_state_is_empty says whether a state has nothing but null, false, 0 and "", at any depth. */
bool local_state_is_empty(const struct local_state *state);

/* local_state_text writes as much of a state as fits, and returns `text`. */
const char *local_state_text(const struct local_state *state, char text[LOCAL_TEXT_BYTES]);

/* The nodes that have given one answer. */
struct local_group {
    const struct local_state *state;
    const char *names; /* such as "n1 and n2" */
    bool is_plural;
};

/* local_difference says where `odd` first differs from `usual`, as in "n3 lacks 7 and 9, which n1
 * and n2 have". The states must not be equal. It returns `text`. */
const char *local_difference(struct local_group odd, struct local_group usual,
                             char text[LOCAL_TEXT_BYTES]);

#endif

/* A *variant* changes one quantity of a plan of programs by some notches. It stands for programs
 * whose timeouts, speed or calls have changed, so that the plan would only just miss a bug that is
 * still there. Private to sim/. */
#ifndef OCTO_SIM_PLAN_VARIANTS_H
#define OCTO_SIM_PLAN_VARIANTS_H

#include "sim/plan.h"

enum plan_quantity {
    QUANTITY_LOSSES = 1, /* what power losses lose: the changes of any file, and then everything */
    QUANTITY_NTH,        /* which change of a file `file-kept` and `file-lost` mean */
    QUANTITY_MATCH,      /* at which match a wait ends */
    QUANTITY_TIME,       /* the length of an interval; what comes later moves along */
};

struct plan_variant {
    enum plan_quantity quantity;
    uint32_t notch;        /* from 0; a higher one is a less likely change */
    uint32_t line;         /* of the wait */
    octo_time_ns from, to; /* of the interval */
    bool shrinks_first;    /* A cited operation ends it. */
};

/* plan_variants_list writes at most `most` variants that change the plan, the likeliest first, and
 * returns how many. */
uint32_t plan_variants_list(const struct octo_plan *plan, struct plan_variant *variants,
                            uint32_t most);

/* plan_variant_make overwrites *out with a plan that the caller frees. It returns false, and leaves
 * *out without lines, if the variant changes nothing. It ends the program without memory. */
bool plan_variant_make(struct octo_plan *out, const struct octo_plan *plan,
                       const struct plan_variant *variant) OCTO_MUST_USE;

/* plan_variant_text returns a clause that follows "a try". */
const char *plan_variant_text(const struct plan_variant *variant);

/* plan_is_outcome says whether a line names one change at a power loss by its count. */
bool plan_is_outcome(const struct octo_plan_line *line);

#endif

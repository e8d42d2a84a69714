/* What a store may do without breaking a property, although a correct one does not: answer with an
 * error, or lose an acknowledged write in an orderly close. Each is a warning, unless the disk has
 * had a fault earlier in the run. Private to the workload `store`. */
#ifndef OCTO_SIM_PROGRAMS_KINDS_STORE_WARNINGS_H
#define OCTO_SIM_PROGRAMS_KINDS_STORE_WARNINGS_H

#include "sim/workload/generated/answer.h"
#include "sim/world/world.h"

#define STORE_WATCHED_KEYS 256u

struct store_warnings {
    /* The latest write of each key since the last crash, if it was acknowledged. 0 is a delete. */
    struct {
        int64_t key, value;
    } writes[STORE_WATCHED_KEYS];
    uint32_t write_count;
    octo_time_ns started_at; /* of the latest process */
    octo_time_ns closed_at;  /* 0, unless that has ended in an orderly close */
    bool is_untouched;       /* It has got no write. */
    bool has_late_write;     /* One that has timed out may still replace any later one. */
};

/* These follow the start and the end of the adapter's processes. */
void store_warnings_start(const struct octo_world *world, struct store_warnings *warnings);
void store_warnings_end(const struct octo_world *world, struct store_warnings *warnings);

/* store_warnings_begin precedes each operation. */
void store_warnings_begin(struct store_warnings *warnings, const struct generated_op *op);

/* store_warnings_error follows an answer other than `ok` that has no excuse. */
void store_warnings_error(struct octo_world *world, const struct generated_op *op,
                          const struct answer *answer);

/* store_warnings_answer follows each answer. A write `is_contested` if it has overlapped another
 * write of one of its keys. */
void store_warnings_answer(struct octo_world *world, struct store_warnings *warnings,
                           const struct generated_op *op, const struct answer *answer,
                           bool is_contested);

#endif

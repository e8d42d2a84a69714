/* Events become the operations of sets, transactions, logs, queues, locks and banks. Private to
 * sim/history/. */
#ifndef OCTO_SIM_HISTORY_OPS_H
#define OCTO_SIM_HISTORY_OPS_H

#include "sim/history/edn_value.h"
#include "sim/history/events.h"

struct history_store {
    struct history_block *blocks; /* of lists and micro-operations; the newest is first */
    struct history_slice *names;  /* the text of OCTO_OP_NAMED + index */
    uint32_t name_count, name_capacity;
    uint32_t *keys; /* of each operation, numbered from 0 */
    struct octo_opening opening;
};

/* ops_settle pairs events, which are in order and belong to the history's model. It leaves the
 * text of an invocation's value in the source's `expected`, and that of an OK in `value`. */
bool ops_settle(struct history *history, const struct events *events);
void ops_free(struct history *history);

/* ---- Values (op_values.c) -------------------------------------------------------------------- */

struct op_reader {
    struct history *history;
    uint32_t at;   /* of the current event */
    bool is_batch; /* That event is the invocation of one. */
    struct edn_values values;
    struct table names; /* by hash: 1 + the index in the store's names */
};

/* Each of these reads a value into `op`. False: the history's error says why. */
bool op_invocation_read(struct op_reader *reader, struct history_slice value, struct octo_op *op);
bool op_completion_read(struct op_reader *reader, struct history_slice value, struct octo_op *op);
bool op_failure_read(struct op_reader *reader, const struct event *event,
                     struct history_slice value, struct octo_op *op);

/* op_opening_read reads the initial value of a bank into the store: a total, or a list of balances.
 */
bool op_opening_read(struct history *history, const char *text);

/* op_element_read gives the number of any value but nil. */
bool op_element_read(struct op_reader *reader, struct history_slice form, int64_t *element);

bool op_is_nil(const struct history *history, struct history_slice form);
void op_blocks_free(struct history_block *blocks);

#endif

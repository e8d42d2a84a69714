/* The keys and values of the workload `store`, as its adapter sees them. Private to sim/.
 *
 * The key 7 is "k7". The value 12 with 5 bytes of filling is "v12-5-" and five letters or digits,
 * which follow from both numbers. So a value says by itself whether it is intact. A long key has
 * many letters before its number, so that keys which are cut short are equal. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_STORE_TEXT_H
#define OCTO_SIM_WORKLOAD_GENERATED_STORE_TEXT_H

#include "sim/plan/operation.h"

/* store_op_json writes the line that an adapter gets, with its end. */
void store_op_json(const struct generated_op *op, FILE *out);

/* These return the number of a key or an intact value, or -1 for any other text. If only the
 * filling of a value is wrong, *damage gets the offset of its first wrong byte. */
int64_t store_key_number(const char *text, size_t size);
int64_t store_value_number(const char *text, size_t size, size_t *damage);

/* A history has only the numbers. store_op_words rewrites the `size` bytes of one of its events,
 * such as "put [3 7]" with an optional error, as 'put k3 = "v7-..."'. store_role_words does the
 * same, in place, for the keys and values in a sentence of the checker. Both cut off what does not
 * fit. */
void store_op_words(const char *event, size_t size, bool succeeds, char *out, size_t out_size);
void store_role_words(char *text, size_t capacity);

#endif

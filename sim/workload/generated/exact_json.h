/* Parses an adapter's line with jansson, and loses nothing that jansson would refuse or round.
 * Private to sim/.
 *
 * - Only an integer up to GENERATED_NUMBER_MAX in size is an integer. Any other number becomes a
 *   string: a NUL, and then the number as it was written.
 * - In a string, the escape of a NUL or of a lone surrogate stays the six characters that it is.
 * - A byte that is not UTF-8, as in a damaged value of a store, is read as Latin-1.
 *
 * Objects keep the order of their members, so the seed of jansson's hashes has no effect. */
#ifndef OCTO_SIM_WORKLOAD_GENERATED_EXACT_JSON_H
#define OCTO_SIM_WORKLOAD_GENERATED_EXACT_JSON_H

#include <jansson.h>

/* exact_json_read takes a terminated text of `size` bytes. It returns the caller's reference, or
 * NULL if that is not JSON. *repeats says whether an object has a name twice; the last one counts.
 * In both cases, the text of *error quotes the place. */
[[nodiscard]] json_t *exact_json_read(const char *text, size_t size, bool *repeats,
                                      json_error_t *error);

/* exact_json_number returns the text of a number that has become a string, or else NULL. */
const char *exact_json_number(const json_t *json);

#endif

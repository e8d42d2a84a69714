/* The words for the fields of a decision's key, which writing and reading a line share. */
#ifndef OCTO_SIM_PLAN_KEY_WORDS_H
#define OCTO_SIM_PLAN_KEY_WORDS_H

#include "sim/decision.h"

/* The details of CLOCK decisions, and the detail of the DAMAGE decisions that select the nodes that
 * may lose data. */
enum { CLOCK_OFFSET = 1, CLOCK_DRIFT = 2, CLOCK_STEP = 3 };
enum { DAMAGE_BUDGET = 1 };

bool plan_key_is_window(const struct octo_key *key);
bool plan_key_is_message(const struct octo_key *key);
bool plan_key_is_disk(const struct octo_key *key);
bool plan_key_among_nodes(const struct octo_key *key);

/* The names of the two words of an identity. A line may also call them `of` and `at`. */
struct plan_key_names {
    const char *first, *second;
};

#define KEY_NAMES 10u
extern const struct plan_key_names plan_key_names[KEY_NAMES];
const struct plan_key_names *plan_key_names_of(const struct octo_key *key);

/* plan_key_detail_word returns the word for a detail of such a key, or NULL if it is a number. */
const char *plan_key_detail_word(const struct octo_key *key, uint8_t detail);

#endif

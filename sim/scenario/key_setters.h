/* The values that the keys of a scenario accept, and the settings that they change. Each function
 * reports an invalid value, and then returns false. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_KEY_SETTERS_H
#define OCTO_SIM_SCENARIO_KEY_SETTERS_H

#include "sim/scenario/values.h"

struct plain_key {
    const char *section, *key;
    bool (*set)(const struct apply *apply);
};
/* These keys have a function of their own. The last row is NULL. */
extern const struct plain_key plain_keys[];

/* These take one item of a list. */
bool key_add_nodes(const struct apply *apply);
bool key_add_operations(const struct apply *apply);

/* Each of these serves a family of keys. */
bool key_set_tune(const struct apply *apply, enum octo_tune tune, struct value_range range);
bool key_set_fault(const struct apply *apply, enum octo_fault fault);
bool key_set_link(const struct apply *apply, bool lossy);
bool key_set_judged(const struct apply *apply, enum octo_property property);
bool key_set_engine(const struct apply *apply, uint32_t setting);

#endif

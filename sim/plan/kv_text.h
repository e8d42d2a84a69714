/* Commands of the built-in key-value state machine have this syntax in a plan:
 *
 *     get KEY | del KEY | set KEY VALUE | append KEY VALUE | cas KEY EXPECTED VALUE
 *     redis CALL ARGUMENT... [; CALL ARGUMENT...]...
 *     multi CALL ARGUMENT... [; CALL ARGUMENT...]...
 *
 * Words are separated by spaces, and '' is the empty word. This is private to sim/. */
#ifndef OCTO_SIM_PLAN_KV_TEXT_H
#define OCTO_SIM_PLAN_KV_TEXT_H

#include "sim/plan/values.h"

/* kv_text adds the text of a command to `out`. kv_parse is the reverse, and returns false if the
 * text is not a command. */
void kv_text(struct plan_bytes command, struct octo_buffer *out);
bool kv_parse(struct plan_bytes text, struct octo_buffer *command);

#endif

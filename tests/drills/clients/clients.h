/* What the drills of the store and of Redis connections share. */
#ifndef OCTO_TESTS_DRILLS_CLIENTS_CLIENTS_H
#define OCTO_TESTS_DRILLS_CLIENTS_CLIENTS_H

#include "server/resp/resp.h"
#include "tests/drills/drills.h"

/* drill_store_init creates an empty key-value store in `memory`. */
struct octo_machine_context drill_store_init(struct octo_buffer memory);

/* dialogs.c explains these. The last line has no `input`. */
extern const struct dialog_line {
    const char *input, *output;
} DIALOGS[];
extern const struct octo_resp_limits DIALOG_LIMITS;
extern const struct octo_resp_facts DIALOG_FACTS;

#endif

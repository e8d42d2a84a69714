/* The writer of SARIF 2.1.0, with the members that GitHub's code scanning requires. Any text may be
 * given. Private to sim/. */
#ifndef OCTO_SIM_FORMATS_SARIF_H
#define OCTO_SIM_FORMATS_SARIF_H

#include "common/json/json.h"
#include "sim/formats/buffer.h"

/* GitHub lists a result under the title of its rule, so each symptom and identity has a rule. */
struct sarif_result {
    const char *symptom, *title;
    const char *text;
    enum sarif_level { SARIF_ERROR, SARIF_WARNING, SARIF_NOTE } level;
    bool is_new;
    const char *acceptance; /* why the user has accepted it, or NULL */
    uint64_t identity;      /* Readers follow a result by this, so it stays when the code moves. */
    const char *file;       /* relative to the top of the checkout, or absolute */
    uint32_t line;          /* from 1; 0: the whole file */
};

/* A zeroed one is empty. */
struct sarif_log {
    struct buffer rule_text, result_text;
    struct octo_json rules, results;
    uint64_t *ids; /* of the rules */
    size_t rule_count;
};

void sarif_result_add(struct sarif_log *log, const struct sarif_result *result);

/* sarif_log_end writes a log, and releases it. `trouble` says why the command has failed, if no
 * result does, and is otherwise NULL. */
void sarif_log_end(struct sarif_log *log, int status, const char *trouble, FILE *out);

#endif

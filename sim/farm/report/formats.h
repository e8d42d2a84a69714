/* The formats of a report besides the text: NDJSON, JUnit XML, HTML, pairs, Markdown, SARIF.
 * Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_REPORT_FORMATS_H
#define OCTO_SIM_FARM_REPORT_FORMATS_H

#include "sim/farm/database/summary.h"

/* farm_forms_check tries to open each output in advance, so that a farm does not run for hours and
 * then fail to write it. On failure it prints an error and returns false. */
bool farm_forms_check(const struct farm_arguments *arguments) OCTO_MUST_USE;

/* farm_forms_write writes all outputs. On failure it prints an error and returns false. */
bool farm_forms_write(const struct farm_arguments *arguments, const struct farm_summary *summary,
                      struct farm_store *store) OCTO_MUST_USE;

#define FARM_HAS_NOT_PASSED "the farm has not passed; its summary says why"

/* Each writes one format to `out`. Database errors are recorded in store->failed. */
void farm_ndjson_write(FILE *out, const struct farm_summary *summary, struct farm_store *store);
void farm_junit_write(FILE *out, const struct farm_summary *summary, struct farm_store *store);
void farm_html_write(FILE *out, const struct farm_summary *summary, struct farm_store *store,
                     const struct farm_arguments *arguments);
void farm_markdown_write(FILE *out, const struct farm_summary *summary, struct farm_store *store,
                         const struct farm_arguments *arguments);
void farm_sarif_write(FILE *out, const struct farm_summary *summary, struct farm_store *store);
void farm_pairs_write(FILE *out, const struct farm_summary *summary, struct farm_store *store);

#endif

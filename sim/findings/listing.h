/* A list of defects as CI services display it, with one result for each defect. octo-sim and
 * octo-farm put their reports together from these parts. Private to sim/. */
#ifndef OCTO_SIM_FINDINGS_LISTING_H
#define OCTO_SIM_FINDINGS_LISTING_H

#include "sim/findings/findings.h"
#include "sim/formats/junit.h"
#include "sim/formats/sarif.h"

/* listing_name returns the name of the scenario or the test. */
const char *listing_name(const struct findings *findings);

/* listing_junit adds a test for each defect. That fails if the defect gives the exit status 1, and
 * is an error if it gives 4. A fixed defect passes, and any other is skipped. */
void listing_junit(const struct findings *findings, struct junit_suite *suite);

/* listing_sarif leaves out fixed defects, which closes their alerts, and duplicates. */
void listing_sarif(const struct findings *findings, struct sarif_log *log);

/* listing_markdown sums up the list, and gives each defect a heading of the third level. It stops
 * after about `bytes`, and then says how many it has left out. */
void listing_markdown(const struct findings *findings, size_t bytes, FILE *out);

/* listing_explains says whether a defect of the list accounts for an exit status. */
bool listing_explains(const struct findings *findings, enum sim_exit status);

#endif

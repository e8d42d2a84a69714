/* Prints the status of nodes as a table. */
#ifndef OCTO_TOOLS_OCTOD_STATUS_H
#define OCTO_TOOLS_OCTOD_STATUS_H

#include <stdio.h>

void status_heading(FILE *out);

/* status_row writes the row for a node's status answer (JSON), and below it any conditions that
 * need attention. It writes nothing and returns false if the text is not such an answer. */
bool status_row(FILE *out, const char *answer) __attribute__((warn_unused_result));

/* status_has_leader returns true if the node runs and knows of a leader. */
bool status_has_leader(const char *answer);

/* status_is_ready returns true if the answer says that the node is ready. Otherwise it writes why.
 */
bool status_is_ready(const char *answer, char *why, size_t why_bytes);

#endif

/* Finds a page of the manual, for a message. */
#ifndef OCTO_SIM_SCENARIO_MANUAL_H
#define OCTO_SIM_SCENARIO_MANUAL_H

/* `page` is a path in the checkout. Returns the path of the copy beside the program, which may have
 * been moved, or of the installed one, or else `page`. It is valid until the next call. */
const char *manual_path(const char *page);

#endif

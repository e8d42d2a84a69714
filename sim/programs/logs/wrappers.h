/* Runtimes print some errors inside another one, whose words are the same for all. This rewrites
 * such lines for the readers of exceptions. Of several errors, it takes the first, because the
 * others usually follow from that. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_WRAPPERS_H
#define OCTO_SIM_PROGRAMS_LOGS_WRAPPERS_H

/* A zeroed one has read nothing. */
struct wrappers {
    enum { WRAPPER_NONE, WRAPPER_OF_PYTHON, WRAPPER_OF_NODE, WRAPPER_LIST_OF_NODE } inside;
    char line[768];
};

/* wrappers_remove reads a line that has no control characters, and is not empty. It returns that
 * line, or one like it that shows the inner error and is valid until the next call. */
const char *wrappers_remove(struct wrappers *wrappers, const char *line);

#endif

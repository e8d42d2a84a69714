/* The latest exception or panic that a computer has printed. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_EXCEPTIONS_H
#define OCTO_SIM_PROGRAMS_LOGS_EXCEPTIONS_H

#include "sim/sim.h"

/* A zeroed one is empty. */
struct exception {
    char text[200];  /* "java.io.IOException: No snapshot found", without a logger's prefix */
    octo_time_ns at; /* when it was printed */
    bool in_trace;   /* The latest line belongs to a stack trace. */
    bool continues;  /* The next line is its message. */
};

/* exception_follow reads a line that has no control characters, and is not empty. Of a chain of
 * causes, the last one stays. It returns true if the line has set or continued the text. */
bool exception_follow(struct exception *exception, const char *line, octo_time_ns now);

/* panic_find returns where a panic begins in a line, or NULL. */
const char *panic_find(const char *line);

#endif

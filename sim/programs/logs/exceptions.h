/* The latest exception, panic or error that a computer has printed. Private to sim/programs/.
 *
 * Release 0.4.0 named exits by these alone, and users have stored those signatures. So the rules
 * here must not change; fatal_line.h builds on them. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_EXCEPTIONS_H
#define OCTO_SIM_PROGRAMS_LOGS_EXCEPTIONS_H

#include "sim/sim.h"

/* A zeroed one is empty. */
struct exception {
    char text[200];  /* "java.io.IOException: No snapshot found", without a logger's prefix */
    int name_size;   /* This much of it is the same for every occurrence of one bug. */
    octo_time_ns at; /* when it was printed */
    bool in_trace;   /* The latest line belongs to a stack trace. */
    bool continues;  /* The next line is its message. */
};

/* exception_follow reads a line that has no control characters, and is not empty. Of a chain of
 * causes, the last one stays. It returns true if the line has set or continued the text. */
bool exception_follow(struct exception *exception, const char *line, octo_time_ns now);

/* logged_error_follow reads such a line for a logger's level, as in "[ERROR] Bad header". Of a
 * quick series of errors, the text of the first stays, and the time of the last. */
void logged_error_follow(struct exception *error, const char *line, octo_time_ns now);

/* panic_find returns where a panic begins in a line, or NULL. */
const char *panic_find(const char *line);

#endif

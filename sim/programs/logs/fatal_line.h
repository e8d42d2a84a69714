/* The line with which a program says why it ends. Private to sim/programs/.
 *
 * That is seldom its last line, because a stack trace, further errors or the steps of a shutdown
 * follow. So one line is held, and a later one takes its place if it is graver, or if the program
 * has outlived the held one for long enough. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_FATAL_LINE_H
#define OCTO_SIM_PROGRAMS_LOGS_FATAL_LINE_H

#include "sim/programs/logs/exceptions.h"
#include "sim/base/log_lines.h"

#define FATAL_NAME_BYTES        128u
#define FATAL_DESCRIPTION_BYTES 320u

/* A zeroed one is empty. */
struct fatal_line {
    struct log_line line;
    octo_time_ns at, series_at; /* of that line, and of the latest one of its level */
    bool is_exception;
    bool gave_up;      /* An error of one word, such as "Aborting", has followed. */
    bool is_last;      /* Nothing has been printed since, but for the start of a trace. */
    bool outlived;     /* It has recurred, or is an exception that ordinary logging has followed. */
    bool wants_frame;  /* It is an error of Go's runtime, whose words are the same everywhere. */
    bool wants_cause;  /* The indented lines that come next belong to its message. */
    char function[64]; /* in which that has occurred, or "" */
    struct exception exception;
    char whole[768];      /* The message as it was printed, with the fields that follow it. */
    bool has_open_fields; /* Further fields follow on indented lines. */
};

/* fatal_line_follow reads a line that has no control characters, and is not empty. */
void fatal_line_follow(struct fatal_line *fatal, const char *text, octo_time_ns now);

/* fatal_line_explains says whether a line is held that is recent enough to explain an exit. */
bool fatal_line_explains(const struct fatal_line *fatal, octo_time_ns now);

/* fatal_line_name writes what is the same for every occurrence of one defect. It has no digits and
 * no semicolon. */
void fatal_line_name(const struct fatal_line *fatal, char name[FATAL_NAME_BYTES]);

/* fatal_line_describe writes the descriptions (descriptions.h) that the name lacks, in the same
 * form, or "". Users have stored signatures that end with a name, so its rules must not change. */
void fatal_line_describe(const struct fatal_line *fatal, char description[FATAL_DESCRIPTION_BYTES]);

/* The place of a panic in a crate begins with Cargo's folder, which depends on who has built the
 * program. cargo_folder_size returns the size of that folder, or 0. */
size_t cargo_folder_size(const char *place);

#endif

/* The last error of a node, for the report of a stall. No signature uses it. Private to
 * sim/programs/.
 *
 * Every fault breaks connections, so such an error does not displace a warning, and a warning does
 * not displace any other error. An exception belongs to the message just before it. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_LAST_ERROR_H
#define OCTO_SIM_PROGRAMS_LOGS_LAST_ERROR_H

#include "sim/base/log_lines.h"
#include "sim/programs/logs/exceptions.h"

enum error_rank { ERROR_NONE, ERROR_OF_CONNECTION, ERROR_WARNING, ERROR_PROPER };

struct logged_error {
    enum error_rank rank;
    octo_time_ns at;
    char message[160], exception[160];
    char frame[LOG_FRAME_BYTES]; /* the innermost one of the program, or "" */
};

/* A zeroed one is empty. */
struct last_error {
    struct logged_error earlier, latest;
    bool in_trace; /* Further lines may belong to `latest`. */
};

/* last_error_follow reads a line. It ignores a warning unless `warnings_count`. */
void last_error_follow(struct last_error *last, const char *text, octo_time_ns now,
                       bool warnings_count);

/* last_error_forget drops what was printed before a time, such as that of a restart. */
void last_error_forget(struct last_error *last, octo_time_ns before);

/* last_error_of returns the error, whose rank may be ERROR_NONE. */
const struct logged_error *last_error_of(const struct last_error *last);

#endif

/* The uncaught exception that best explains why a node does not serve. Private to sim/programs/.
 *
 * An exception or panic that ends one thread or worker leaves the rest of the program running. It
 * counts as uncaught if the runtime, or a handler for such exceptions, says so.
 *
 * The choice among several must not depend on incidental faults, or a minimizer could not remove
 * those. So the first one stays, unless a later one has a higher rank:
 *
 *     3   any but the following
 *     2   one after which the node has served, before the faults ended
 *     1   an error of a connection
 *
 * An exception is forgotten if the node serves after the faults, or after an error of a connection.
 * So is one of an earlier incarnation, unless the node has exited with it after the faults. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_UNCAUGHT_H
#define OCTO_SIM_PROGRAMS_LOGS_UNCAUGHT_H

#include "sim/programs/logs/fatal_line.h"

struct uncaught_exception {
    uint32_t rank;                      /* 0: there is none */
    octo_time_ns at;                    /* when it was printed */
    bool has_ended_node;                /* after the faults */
    char name[FATAL_DESCRIPTION_BYTES]; /* the same for every occurrence of one defect */
    char text[160];                     /* as it was printed, for a report */
};

/* A zeroed one is empty. */
struct uncaught {
    struct uncaught_exception earlier, latest; /* The trace of the latest may go on. */
    struct fatal_line cause;                   /* the last cause in that trace so far */
    bool in_trace;
    uint32_t awaited; /* Its exception may be one of so many further lines that are no frames. */
    octo_time_ns line_at;
};

/* uncaught_follow reads a line that has no control characters, and is not empty. */
void uncaught_follow(struct uncaught *uncaught, const char *line, octo_time_ns now);

/* uncaught_served notes that the node has served a request that it got at the time `began`.
 * `healed` says that the faults had ended by then. */
void uncaught_served(struct uncaught *uncaught, octo_time_ns began, bool healed);

/* uncaught_exited notes an exit after the faults, and uncaught_restart each start of a command. */
void uncaught_exited(struct uncaught *uncaught, const struct fatal_line *fatal, octo_time_ns now);
void uncaught_restart(struct uncaught *uncaught);

/* uncaught_best returns the exception, which is valid until the next call above, or NULL. */
const struct uncaught_exception *uncaught_best(const struct uncaught *uncaught);

#endif

/* The words and flags of a command line, in their order. Private to common/command/. */
#ifndef OCTO_COMMON_COMMAND_LINE_H
#define OCTO_COMMON_COMMAND_LINE_H

#include <getopt.h>
#include <stdbool.h>

enum line_found {
    LINE_END = 1,
    LINE_WORD = 2,
    LINE_FLAG = 3,     /* flag, and value if it takes one */
    LINE_UNKNOWN = 4,  /* there is no such flag; they are never abbreviated */
    LINE_NO_VALUE = 5, /* it wants one */
    LINE_VALUED = 6,   /* it takes none */
};

struct line {
    int argc;
    char **argv;
    const struct option *options;
    const char *letters; /* getopt's, "+:" before them */
    int next;            /* 0: nothing was read yet */
    bool flags_ended;    /* by "--": what follows are words */

    /* What line_next found. */
    const char *word; /* as it stands on the line */
    int flag;         /* its code: val of its option, or its letter */
    const char *value;
    char letter; /* LINE_UNKNOWN: of a short flag; else 0 */
};

/* line_next reads what comes next. One line at a time. */
enum line_found line_next(struct line *line);

#endif

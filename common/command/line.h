/* The words and flags of a command line, in their order. Private to common/command/. */
#ifndef OCTO_COMMON_COMMAND_LINE_H
#define OCTO_COMMON_COMMAND_LINE_H

#include <getopt.h>

enum line_found {
    LINE_END = 1,
    LINE_WORD = 2,
    LINE_FLAG = 3,     /* sets `flag`, and `value` if it takes one */
    LINE_UNKNOWN = 4,  /* there is no such flag; they are never abbreviated */
    LINE_NO_VALUE = 5, /* the flag's value is missing */
    LINE_VALUED = 6,   /* the flag was given a value, but takes none */
};

struct line {
    int argc;
    char **argv;
    const struct option *options;
    const char *letters; /* getopt's, "+:" before them */
    int next;            /* 0: nothing was read yet */
    bool flags_ended;    /* after "--", all arguments are positional */

    /* What line_next found. */
    const char *word; /* the argument as given */
    int flag;         /* its code: val of its option, or its letter */
    const char *value;
    char letter; /* LINE_UNKNOWN: the short flag's letter; otherwise 0 */
};

/* line_next reads the next argument. Only one command line can be parsed at a time. */
enum line_found line_next(struct line *line);

#endif

/* What stands on a command line, one thing after the other, in its order: every program's flags go
 * through here, and each says in its own words what is wrong with them. */
#ifndef OCTO_COMMON_COMMAND_LINE_H
#define OCTO_COMMON_COMMAND_LINE_H

#include <getopt.h>
#include <stdbool.h>

/* A program has its flags in one list, of which all else is made:
 *
 *     #define FLAGS(F)                                     \
 *         F(NODES, "nodes", "N", 0, "how many nodes")      \
 *         F(QUIET, "quiet", "", 'q', "no report")
 *
 *     enum { FLAGS(LINE_ROW) };
 *     enum flag { FLAGS(LINE_FLAG_CODE) };
 *     static const struct option options[] = {FLAGS(LINE_OPTION){NULL, 0, NULL, 0}};
 *
 * "" is the value of one that takes none, 0 the letter of one without a short form. The code of a
 * flag, FLAG_QUIET, is its letter, or above every character. FLAGS(LINE_HELP) is statements that
 * write the help's lines to `out`. */
#define LINE_ROW(NAME, name, value, letter, help) FLAG_ROW_##NAME,
#define LINE_FLAG_CODE(NAME, name, value, letter, help) \
    FLAG_##NAME = (letter) != 0 ? (letter) : 256 + FLAG_ROW_##NAME,
#define LINE_OPTION(NAME, name, value, letter, help) \
    {(name), sizeof(value) > 1 ? required_argument : no_argument, NULL, FLAG_##NAME},
#define LINE_HELP(NAME, name, value, letter, help) \
    command_flag_print(out, (name), (letter), (value), (help));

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

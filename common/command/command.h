/* Command lines and files of settings, as every program has them: one table is the parser, the help
 * and the messages.
 *
 *     static const struct command_flag flags[] = {
 *         {"node", 0, "N", "which node this is: 1 to 15", COMMAND_NUMBER,
 *          offsetof(struct options, node), 1, 15},
 *         ...
 *     };
 *
 * A program fills a struct of its own. Flags are never abbreviated, a value follows as the next
 * word or after '='. --help and --version need no row. The same rows are the keys of a file of
 * settings (entries.h); flags go over the file: read the line for the file's name, then the file,
 * then the line again. Wrong usage is one line on standard error and exit status 2.
 */
#ifndef OCTO_COMMON_COMMAND_COMMAND_H
#define OCTO_COMMON_COMMAND_COMMAND_H

#include "common/command/entries.h"
#include "common/command/line.h"
#include "common/command/words.h"

#include <stdio.h>

enum command_kind {
    COMMAND_SWITCH = 1,    /* bool; in a file: COMMAND_SWITCH_WORDS */
    COMMAND_NUMBER = 2,    /* uint64_t: a count, minimum to maximum */
    COMMAND_DURATION = 3,  /* uint64_t: nanoseconds */
    COMMAND_SIZE = 4,      /* uint64_t: bytes */
    COMMAND_TEXT = 5,      /* const char *: not empty, and as long-lived as the line or the file */
    COMMAND_LINE_ONLY = 6, /* const char *, likewise; no key of files */
};

struct command_flag {
    const char *name;  /* without dashes */
    char letter;       /* a short form; 0: none */
    const char *value; /* what the help calls its value; "" of a switch */
    const char *help;
    enum command_kind kind;
    size_t member; /* where it goes: offset in the program's struct */
    uint64_t minimum, maximum;
};

#define COMMAND_FLAGS_MAX 64u

struct command {
    const char *name;  /* of the program, in messages */
    const char *usage; /* "octod --config FILE [FLAG]...": lines after "usage: " */
    const char *about; /* what it does; ends in a newline */
    const char *notes; /* below the flags; ends in a newline. NULL: none */
    const struct command_flag *flags;
    uint32_t flag_count; /* at most COMMAND_FLAGS_MAX */
    uint32_t words_max;  /* that are no flags */
};

/* What stood on the line, beside the values. */
struct command_given {
    uint64_t flags;     /* bit n: flags[n] */
    const char **words; /* in their order; words_max of them, the caller's */
    uint32_t word_count;
};

enum command_verdict {
    COMMAND_RUN = 1,    /* go on */
    COMMAND_SHOWN = 2,  /* --help or --version: exit with 0 */
    COMMAND_REFUSED = 3 /* a line on standard error says why: exit with 2 */
};

/* command_parse reads the line into values. What is not given stays as it is. */
enum command_verdict command_parse(const struct command *command, int argc, char **argv,
                                   void *values, struct command_given *given)
    __attribute__((warn_unused_result));

/* command_load reads the file at path into entries: what = "configuration", file = path. False:
 * said why on standard error. */
bool command_load(const struct command *command, const char *path, struct entries *entries)
    __attribute__((warn_unused_result));

/* command_settle sets values from the entries at the top of the file, which must live as long as
 * the values; sections are the program's to read. False: said why, with the line. */
bool command_settle(const struct command *command, const struct entries *entries, void *values)
    __attribute__((warn_unused_result));

/* command_complain prints "name: ..." and a newline on standard error. printf-like. */
void command_complain(const struct command *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* command_password reads the first line of the file at path into password, of `bytes` bytes with
 * its end. False: said why. */
bool command_password(const struct command *command, const char *path, char *password, size_t bytes)
    __attribute__((warn_unused_result));

void command_help(const struct command *command, FILE *out);

/* command_flag_print writes the help's lines of one flag; letter 0 and value "": it has none. */
void command_flag_print(FILE *out, const char *name, char letter, const char *value,
                        const char *help);

#endif

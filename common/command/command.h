/* Command lines and settings files for all programs. One table of struct command_flag drives the
 * parser, the help text and the error messages. A row looks like this:
 *
 * {"node", 0, "N", "node ID", COMMAND_NUMBER, COMMAND_INTO(struct options, node), 1, 15}
 *
 * The values go into the program's own struct. Flags are never abbreviated, and a value follows as
 * the next word or after '='. --help and --version need no row. The same rows are the keys of a
 * settings file (entries.h). To let flags override the file, parse the command line for the file's
 * name, then the file, then the command line again. Wrong usage gives one line on standard error
 * and exit status 2. */
#ifndef OCTO_COMMON_COMMAND_COMMAND_H
#define OCTO_COMMON_COMMAND_COMMAND_H

#include "common/command/entries.h"
#include "common/command/words.h"
#include "common/text/text.h"

#include <stdio.h>

enum command_flag_kind {
    COMMAND_SWITCH = 1,   /* bool; in a file: COMMAND_SWITCH_WORDS */
    COMMAND_NUMBER = 2,   /* uint64_t or uint32_t: a count, minimum to maximum */
    COMMAND_DURATION = 3, /* uint64_t: nanoseconds */
    COMMAND_SIZE = 4,     /* uint64_t: bytes */
    COMMAND_TEXT = 5,     /* const char *: not empty; lives as long as argv or the file's entries */
    COMMAND_LINE_ONLY = 6, /* like COMMAND_TEXT, but not allowed in files */
    COMMAND_CUSTOM = 7,    /* parsed by `take` */
    COMMAND_NO_FLAG = 8,   /* see COMMAND_HEADING */
};

struct command_flag {
    const char *name;  /* without dashes */
    char letter;       /* a short form; 0: none */
    const char *value; /* the value's name in the help; "" for a switch */
    const char *help;  /* may end with a list: "\nNAME\tTEXT" for each item */
    enum command_flag_kind kind;
    size_t member, bytes; /* its member in the program's struct: COMMAND_INTO */
    uint64_t minimum, maximum;
    uint64_t scale; /* a number is multiplied by this when stored; 0: unscaled */
    /* This returns false for a bad value. If `wants` is NULL, it must also print the reason. */
    bool (*take)(void *member, const char *value);
    const char *wants; /* for "--name needs ..."; NULL: it follows from the kind and the range */
    uint32_t groups;   /* bits of the program's choice: see struct command_given */
};

#define COMMAND_INTO(type, field) \
    .member = offsetof(type, field), .bytes = sizeof(((type *)NULL)->field)

/* This row starts a group of flags in the help. */
#define COMMAND_HEADING(text)                   \
    {                                           \
        .help = (text), .kind = COMMAND_NO_FLAG \
    }

#define COMMAND_UNKNOWN_FLAG "unknown flag '%s' (flags are never abbreviated); see --help"

/* A program's own usage error messages. Each is a format with a %s for the argument; NULL selects
 * the default. */
struct command_refusals {
    const char *unknown, *unknown_letter, *no_value, *unexpected;
    const char *valued;      /* a switch was given a value */
    const char *valued_flag; /* the same, where %s is only what precedes the '=' */
    const char *bad_value;   /* This has three %s: the flag's name, what it wants, and the value. */
};

#define COMMAND_FLAGS_MAX 96u /* Headings count too. */

struct command {
    const char *name;     /* the program's name in messages */
    const char *usage;    /* the lines after "usage: ", in which %1$s is the name */
    const char *about;    /* what it does; ends in a newline */
    const char *examples; /* indented lines, in which %1$s is the name; NULL: none */
    const char *notes;    /* below the flags; ends in a newline. NULL: none */
    const struct command_flag *flags;
    uint32_t flag_count; /* at most COMMAND_FLAGS_MAX, or parsing aborts */
    uint32_t words_max;  /* most positional arguments */
    bool flags_first;    /* The first word ends the flags: see `rest` in struct command_given. */
    struct command_refusals refusals;
    void (*version_print)(const void *values); /* NULL: the name and the version */
};

/* Which flags and positional arguments the command line had. */
struct command_given {
    const char **words; /* positional arguments; the caller provides words_max */
    uint32_t word_count;
    uint32_t groups; /* union of the groups of all given flags */
    int rest;        /* with flags_first: the index in argv of the first word, or argc */
};

enum command_verdict {
    COMMAND_RUN = 1,    /* go on */
    COMMAND_SHOWN = 2,  /* --help or --version: exit with 0 */
    COMMAND_REFUSED = 3 /* a line on standard error says why: exit with 2 */
};

/* command_parse parses the command line into values. Members without a flag stay unchanged. */
enum command_verdict command_parse(const struct command *command, int argc, char **argv,
                                   void *values, struct command_given *given)
    __attribute__((warn_unused_result));

/* command_load reads the file at path into entries, with what = "configuration" and file = path. On
 * error it prints the reason on standard error and returns false. */
bool command_load(const struct command *command, const char *path, struct entries *entries)
    __attribute__((warn_unused_result));

/* command_settle sets values from the file's top-level entries, which must live as long as the
 * values. The program reads sections itself. On error it prints the reason and the line number, and
 * returns false. */
bool command_settle(const struct command *command, const struct entries *entries, void *values)
    __attribute__((warn_unused_result));

#define command_complain(command, ...) octo_complain_as((command)->name, __VA_ARGS__)

/* command_password reads the first line of the file at path into password, which has `bytes` bytes
 * including the NUL. On error it prints the reason and returns false. */
bool command_password(const struct command *command, const char *path, char *password, size_t bytes)
    __attribute__((warn_unused_result));

#endif

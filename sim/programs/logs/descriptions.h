/* The descriptions inside an error that a program prints as a structure. Private to sim/programs/.
 *
 *     cannot open: Io(Custom { kind: UnexpectedEof, error: "short read", path: "/data/log" })
 *
 * has the descriptions Io, Custom, UnexpectedEof and "short read". They are:
 *
 * - the values of fields such as `description`, `message`, `error` and `kind`, in brackets, in JSON
 *   or as key=value;
 * - the name of a type or variant after a colon, and of those that it wraps;
 * - a quoted phrase that such a type wraps.
 *
 * Other fields and quotations are data, and so is all that follows a semicolon. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_DESCRIPTIONS_H
#define OCTO_SIM_PROGRAMS_LOGS_DESCRIPTIONS_H

#include <stddef.h>

/* To begin, set both pointers to the message, and the rest to zero. */
struct descriptions {
    const char *start, *at;
    unsigned depth;    /* of brackets */
    const char *inner; /* An error that begins here is wrapped by a type, or a field's value. */
    const char *text;  /* the latest description: it points into the message, */
    size_t size;       /* and has no terminator */
};

/* descriptions_next finds the next one. It returns false at the end of the message. */
bool descriptions_next(struct descriptions *reader);

#endif

/* Small functions on texts that end with a NUL. Private to sim/. */
#ifndef OCTO_SIM_BASE_TEXTS_H
#define OCTO_SIM_BASE_TEXTS_H

#include "kernel/kernel.h"

#include <string.h>

static inline bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static inline bool begins_with_any(const char *text, const char *const *starts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (begins_with(text, starts[i]))
            return true;
    }
    return false;
}

/* last_name returns what follows the last slash of a path, or the whole path. */
static inline const char *last_name(const char *path)
{
    const char *const slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

/* text_copy is strdup, but never returns NULL. */
static inline char *text_copy(const char *text)
{
    char *const copy = strdup(text);

    octo_assert(copy != NULL);
    return copy;
}

/* text_compare is strcmp for qsort and bsearch, in an array of pointers to texts. */
static inline int text_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* hex_digit returns the value of a hexadecimal digit of either case, or -1. */
static inline int hex_digit(char digit)
{
    if (digit >= '0' && digit <= '9')
        return digit - '0';
    if (digit >= 'A' && digit <= 'F')
        return digit - 'A' + 10;
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

/* name_clean replaces each byte that is not printable ASCII with '?', and returns the name. */
static inline const char *name_clean(char *name)
{
    for (char *at = name; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~')
            *at = '?';
    }
    return name;
}

#endif

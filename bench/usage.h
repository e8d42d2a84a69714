/* The command line of a benchmark that has no options. */
#ifndef OCTO_BENCH_USAGE_H
#define OCTO_BENCH_USAGE_H

#include <stdio.h>
#include <string.h>

/* usage_print answers the first argument, and returns the exit status. */
static inline int usage_print(char **argv, const char *about)
{
    const int status = strcmp(argv[1], "--help") == 0 ? 0 : 2;

    fprintf(status == 0 ? stdout : stderr, "usage: %s\n\n%s\nIt takes no arguments.\n", argv[0],
            about);
    return status;
}

#endif

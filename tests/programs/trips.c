/* A library that test_model.py preloads into the simulator. The stream that gets one particular
 * command cannot be closed, and the simulator asserts that it can. */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static FILE *marked;
static int has_tripped;

/* With TRIP_LATE, an assertion also fails after a run that has evidence to write. */
FILE *fmemopen(void *buffer, size_t size, const char *mode)
{
    void *const symbol = dlsym(RTLD_NEXT, "fmemopen");
    FILE *(*next)(void *, size_t, const char *);

    memcpy(&next, &symbol, sizeof next);
    return has_tripped && getenv("TRIP_LATE") != NULL ? NULL : next(buffer, size, mode);
}

int fputs(const char *text, FILE *stream)
{
    const size_t size = strlen(text);

    if (strcmp(text, ": trips the simulator") == 0)
        marked = stream;
    return fwrite(text, 1, size, stream) == size ? 1 : EOF;
}

int fclose(FILE *stream)
{
    void *const symbol = dlsym(RTLD_NEXT, "fclose");
    const int fails = stream == marked;
    int (*next)(FILE *);

    memcpy(&next, &symbol, sizeof next);
    if (fails)
        marked = NULL;
    has_tripped |= fails;
    return next(stream) != 0 || fails ? EOF : 0;
}

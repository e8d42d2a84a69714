/* A library that test_model.py preloads into the simulator. The stream that gets one particular
 * command cannot be closed, and the simulator asserts that it can. */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static FILE *marked;
static int has_tripped;
static pid_t first_process;

__attribute__((constructor)) static void begin(void)
{
    first_process = getpid();
}

/* With TRIP_LATE, an assertion also fails after a run that has evidence to write. With the
 * value "children", it does so only in forked processes. */
FILE *fmemopen(void *buffer, size_t size, const char *mode)
{
    void *const symbol = dlsym(RTLD_NEXT, "fmemopen");
    const char *const late = getenv("TRIP_LATE");
    FILE *(*next)(void *, size_t, const char *);

    memcpy(&next, &symbol, sizeof next);
    if (has_tripped && late != NULL && (strcmp(late, "children") != 0 || getpid() != first_process))
        return NULL;
    return next(buffer, size, mode);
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

/* A library that test_model.py preloads into the simulator. The stream that gets one particular
 * command cannot be closed, and the simulator asserts that it can. */
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

static FILE *marked;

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
    return next(stream) != 0 || fails ? EOF : 0;
}

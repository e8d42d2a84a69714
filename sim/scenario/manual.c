#include "sim/scenario/manual.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *manual_path(const char *page)
{
    static char path[PATH_MAX];
    char program[PATH_MAX];
    const ssize_t size = readlink("/proc/self/exe", program, sizeof program);
    const char *const name = size > 0 ? memrchr(program, '/', (size_t)size) : NULL;
    const char *const bin = name != NULL ? memrchr(program, '/', (size_t)(name - program)) : NULL;

    if (bin != NULL &&
        snprintf(path, sizeof path, "%.*s/share/doc/octo/%s", (int)(bin - program), program, page) <
            (int)sizeof path &&
        access(path, R_OK) == 0)
        return path;
    if (snprintf(path, sizeof path, "%s/%s", OCTO_MANUAL, page) < (int)sizeof path &&
        access(path, R_OK) == 0)
        return path;
    return page;
}

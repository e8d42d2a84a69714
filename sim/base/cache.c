#include "sim/base/cache.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool cache_path(const char *name, char *path, size_t size)
{
    static const char *const places[][2] = {
        {"OCTO_CACHE", ""}, {"XDG_CACHE_HOME", "/octo"}, {"HOME", "/.cache/octo"}};
    char here[PATH_MAX] = "";

    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        const char *const top = getenv(places[i][0]);
        if (top == NULL || top[0] == '\0')
            continue;
        if (top[0] != '/' && getcwd(here, sizeof here) == NULL)
            return false;
        const int used = snprintf(path, size, "%s%s%s%s/%s", here, top[0] != '/' ? "/" : "", top,
                                  places[i][1], name);
        errno = ENAMETOOLONG;
        return (size_t)used < size;
    }
    errno = ENOENT;
    return false;
}

bool cache_folders_make(char *path)
{
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        const bool exists = mkdir(path, 0700) == 0 || errno == EEXIST;
        *slash = '/';
        if (!exists)
            return false;
    }
    return true;
}

#include "sim/base/project.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool folder_contains(const char *folder, const char *path)
{
    const size_t size = strlen(folder);

    return size > 0 && strncmp(path, folder, size) == 0 && strchr("/", path[size]) != NULL;
}

bool folder_has(const char *folder, const char *name)
{
    char path[PATH_MAX];

    return (size_t)snprintf(path, sizeof path, "%s/%s", folder, name) < sizeof path &&
           access(path, F_OK) == 0;
}

void folder_leave(char *path)
{
    char *const slash = strrchr(path, '/');

    *(slash != NULL ? slash : path) = '\0';
}

bool folder_is_checkout(const char *folder)
{
    return folder_has(folder, ".git") || folder_has(folder, ".hg") || folder_has(folder, ".jj");
}

void checkout_find(const char *folder, char top[PATH_MAX])
{
    (void)snprintf(top, PATH_MAX, "%s", folder);
    while (top[0] != '\0' && !folder_is_checkout(top))
        folder_leave(top);
}

void project_find(const char *folder, char top[PATH_MAX])
{
    checkout_find(folder, top);
    if (top[0] != '\0')
        return;
    (void)snprintf(top, PATH_MAX, "%s", folder);
    while (top[0] != '\0' && !folder_has(top, "go.mod") && !folder_has(top, "Cargo.lock"))
        folder_leave(top);
    if (top[0] == '\0')
        (void)snprintf(top, PATH_MAX, "%s", folder);
}

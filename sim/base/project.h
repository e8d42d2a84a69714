/* The folders of a user's project. All paths here are absolute, and have no slash at their end.
 * Private to sim/. */
#ifndef OCTO_SIM_BASE_PROJECT_H
#define OCTO_SIM_BASE_PROJECT_H

#include <limits.h>

/* folder_contains says whether a path is the folder, or lies below it. "" contains nothing. */
bool folder_contains(const char *folder, const char *path);
/* folder_has says whether a relative name exists in a folder. */
bool folder_has(const char *folder, const char *name);
/* folder_leave removes the last name of a path. That makes "" of "/usr". */
void folder_leave(char *path);

/* folder_is_checkout says whether this is the top of a checkout of Git, Mercurial or Jujutsu.
 * checkout_find writes the nearest such top that contains a folder, or "". */
bool folder_is_checkout(const char *folder);
void checkout_find(const char *folder, char top[PATH_MAX]);

/* project_find writes the top of a folder's checkout. Without one, it writes that of its Go module
 * or Cargo workspace, or else the folder itself. */
void project_find(const char *folder, char top[PATH_MAX]);

#endif

/* The folder in which Octo keeps files between commands. Private to sim/. */
#ifndef OCTO_SIM_BASE_CACHE_H
#define OCTO_SIM_BASE_CACHE_H

#include <stddef.h>

/* cache_path writes the absolute path of a name in the cache. It returns false, with errno set, if
 * none of OCTO_CACHE, XDG_CACHE_HOME and HOME is set, or if the path does not fit. */
bool cache_path(const char *name, char *path, size_t size);

/* cache_folders_make creates the folders of a path up to its last slash, for this user alone.
 * False: errno says why it cannot. */
bool cache_folders_make(char *path);

#endif

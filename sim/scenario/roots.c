/* This finds the folders that the key `root` names. */
#include "sim/scenario/programs.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

const char *programs_root(const struct programs *programs, octo_node_id id)
{
    return programs_text(programs, id, PROGRAMS_ROOT);
}

char *programs_root_path(const struct programs *programs, const char *root)
{
    const bool absolute = root[0] == '/';
    char *path;

    if (!absolute && programs->folder == NULL)
        return NULL;
    return asprintf(&path, "%s%s%s", absolute ? "" : programs->folder, absolute ? "" : "/", root) <
                   0
               ? NULL
               : path;
}

bool programs_root_exists(const struct programs *programs, const char *root,
                          char error[OCTO_SCENARIO_ERROR_BYTES])
{
    char *const path = programs_root_path(programs, root);
    struct stat status;
    int problem = ENOENT;

    if (path != NULL)
        problem = stat(path, &status) != 0 ? errno : S_ISDIR(status.st_mode) ? 0 : ENOTDIR;
    (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES,
                   "'root' needs a folder, absolute or beside the scenario; '%.100s': %s",
                   path != NULL ? path : root, strerror(problem));
    free(path);
    return problem == 0;
}

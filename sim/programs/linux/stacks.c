/* This tells the user where threads are, and what they wait for. */
#include "sim/programs/linux/threads.h"

#include <inttypes.h>

const char *place_name(const struct process *process, uint64_t address, char text[PLACE_BYTES])
{
    const struct map *const map = maps_find(process->space, address);
    char path[PATH_BYTES], function[PLACE_BYTES - 48];

    if (map == NULL || map->inode == NULL || !inode_path(map->inode, path)) {
        (void)snprintf(text, PLACE_BYTES, "%s at %#" PRIx64,
                       map != NULL && map->kind == KIND_SIMULATOR ? "the vDSO" : "generated code",
                       address);
        return text;
    }
    const uint64_t offset = map->offset + (address - map->start);
    const char *const file = strrchr(path, '/') + 1;
    if (tracer_function(map->inode->handle, offset, function, sizeof function))
        (void)snprintf(text, PLACE_BYTES, "%s (%.40s)", function, file);
    else
        (void)snprintf(text, PLACE_BYTES, "%.40s+%#" PRIx64, file, offset);
    return text;
}

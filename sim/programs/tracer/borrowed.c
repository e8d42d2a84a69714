#include "sim/programs/tracer/borrowed.h"

#include "kernel/kernel.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/storage.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "/memfd:" STORAGE_FILE_NAME " "

static struct {
    struct tracer *tracer; /* NULL: this process is no copy. */
    bool *own;             /* by handle */
    size_t capacity;
    const char *error;
    void (*give_up)(const char *why);
} copy;

/* ---- Maps ------------------------------------------------------------------------------------ */

/* False: the line does not begin a map. */
static bool map_parse(const char *line, struct host_map *map)
{
    char rights[8];
    int name = 0;

    *map = (struct host_map){.from = 0};
    if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %7s %" SCNx64 " %*s %" SCNu64 " %n", &map->from,
               &map->to, rights, &map->offset, &map->inode, &name) != 5)
        return false;
    map->protection = (rights[0] == 'r' ? PROT_READ : 0u) | (rights[1] == 'w' ? PROT_WRITE : 0u) |
                      (rights[2] == 'x' ? PROT_EXEC : 0u);
    map->shared = rights[3] == 's';
    map->changes = strncmp(line + name, FILE_NAME, strlen(FILE_NAME)) == 0 ||
                   strncmp(line + name, "/dev/zero ", 10) == 0;
    return true;
}

/* In smaps, the flags are the last line of a map. The names of details begin with a capital. */
bool host_maps(pid_t pid, bool details, void (*visit)(void *context, const struct host_map *map),
               void *context)
{
    const int descriptor = proc_open(pid, details ? "smaps" : "maps");
    FILE *const file = descriptor >= 0 ? fdopen(descriptor, "r") : NULL;
    struct host_map map = {.from = 0};
    char *line = NULL;
    size_t capacity = 0, count = 0;

    while (file != NULL && getline(&line, &capacity, file) >= 0) {
        bool complete = (line[0] < 'A' || line[0] > 'Z') && map_parse(line, &map) && !details;
        if (strncmp(line, "Anonymous:", 10) == 0) {
            map.anonymous_bytes = strtoull(line + 10, NULL, 10) << 10;
        } else if (strncmp(line, "VmFlags:", 8) == 0) {
            map.skips_fork = strstr(line, " dc") != NULL;
            map.wiped_by_fork = strstr(line, " wf") != NULL;
            complete = true;
        }
        if (complete)
            visit(context, &map);
        count += complete;
    }
    free(line);
    if (file != NULL)
        (void)fclose(file);
    return count > 0;
}

/* ---- Files ----------------------------------------------------------------------------------- */

int borrowed_find(uint64_t inode)
{
    DIR *const handles = opendir("/proc/self/fd");
    char target[sizeof FILE_NAME - 1];
    struct stat status;
    int found = -1;

    for (const struct dirent *entry;
         found < 0 && handles != NULL && (entry = readdir(handles)) != NULL;) {
        const int handle = (int)strtol(entry->d_name, NULL, 10);
        if (fstat(handle, &status) == 0 && status.st_ino == inode &&
            readlinkat(dirfd(handles), entry->d_name, target, sizeof target) == sizeof target &&
            memcmp(target, FILE_NAME, sizeof target) == 0)
            found = handle;
    }
    if (handles != NULL)
        (void)closedir(handles);
    return found;
}

bool file_duplicate(int descriptor, const char *name)
{
    const int made = memfd_create(name, MFD_CLOEXEC);

    if (made < 0)
        return false;
    borrowed_created(made);
    const bool done =
        storage_copy(descriptor, made) == 0 && dup3(made, descriptor, O_CLOEXEC) == descriptor;
    (void)close(made);
    return done;
}

void borrowed_begin(struct tracer *tracer)
{
    free(copy.own);
    memset(&copy, 0, sizeof copy);
    copy.tracer = tracer;
}

const char *borrowed_watch(void (*give_up)(const char *why))
{
    copy.give_up = give_up;
    return copy.error;
}

void borrowed_give_up(const char *why)
{
    if (copy.give_up != NULL)
        copy.give_up(why);
    copy.error = why;
}

void borrowed_created(int handle)
{
    if (copy.tracer == NULL || handle < 0)
        return;
    if ((size_t)handle >= copy.capacity) {
        const size_t capacity = 2 * (size_t)handle + 64;
        copy.own = realloc(copy.own, capacity * sizeof *copy.own);
        octo_assert(copy.own != NULL);
        memset(copy.own + copy.capacity, 0, (capacity - copy.capacity) * sizeof *copy.own);
        copy.capacity = capacity;
    }
    copy.own[handle] = true;
}

/* A private map shows later changes of its file, except in the pages that it has written. */
static void private_map_check(void *context, const struct host_map *map)
{
    if (!map->shared && map->changes && map->inode == *(const ino_t *)context)
        borrowed_give_up("a program changes a file that it has mapped privately");
}

void borrowed_change(int handle)
{
    struct stat status;

    if (copy.tracer == NULL || handle < 0 || ((size_t)handle < copy.capacity && copy.own[handle]) ||
        storage_is_fixed(handle) || fstat(handle, &status) != 0)
        return;
    for (struct traced_process *process = copy.tracer->processes; process != NULL;
         process = process->next) {
        (void)host_maps(process->pid, false, private_map_check, &status.st_ino);
        if (process->file.identity != 0 && process->file.handle == handle)
            process->file.identity = FILE_OUTDATED;
    }
    if (!file_duplicate(handle, STORAGE_FILE_NAME))
        borrowed_give_up("the host lacks memory or open files");
    borrowed_created(handle);
}

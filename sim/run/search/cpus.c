#include "sim/run/search/cpus.h"

#include "sim/base/clock.h"
#include "sim/sim.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LINE_BYTES    256u
#define PROGRAM_BYTES ((uint64_t)64 << 20)
#define CPUS_MAX      8192u /* the largest number that Linux can be configured for */

/* Reads the start of a small file. The text is empty if the file cannot be read. */
static void read_text(const char *folder, const char *name, char text[LINE_BYTES])
{
    char path[PATH_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "re");
    text[file == NULL ? 0 : fread(text, 1, LINE_BYTES - 1, file)] = '\0';
    if (file != NULL)
        (void)fclose(file);
}

/* ---- CPUs ------------------------------------------------------------------------------------ */

/* Version 2 has "QUOTA PERIOD" in one file, version 1 has a file for each. Without a limit, the
 * quota is "max" or -1. */
static uint32_t quota_of(const char *folder)
{
    char text[LINE_BYTES], *rest;
    read_text(folder, "cpu.max", text);
    const bool version_1 = text[0] == '\0';
    if (version_1)
        read_text(folder, "cpu.cfs_quota_us", text);
    const long long quota = strtoll(text, &rest, 10);
    if (version_1)
        read_text(folder, "cpu.cfs_period_us", text);
    const long long period = strtoll(version_1 ? text : rest, NULL, 10);
    if (quota <= 0 || period <= 0)
        return UINT32_MAX;
    return (uint32_t)octo_min_u64((uint64_t)((quota - 1) / period + 1), UINT32_MAX);
}

/* In a container, the lower directories of `group` may not exist, and the mount point is the
 * container's own cgroup. The walk upwards finds that too. `group` is overwritten. */
static uint32_t quota_upwards(const char *root, const char *controller, char *group)
{
    char folder[PATH_MAX];
    uint64_t least = UINT32_MAX;
    for (;;) {
        (void)snprintf(folder, sizeof folder, "%s%s%s", root, controller, group);
        least = octo_min_u64(least, quota_of(folder));
        char *const slash = strrchr(group, '/');
        if (slash == NULL)
            return (uint32_t)least;
        *slash = '\0';
    }
}

static bool lists_cpu(char *controllers)
{
    while (controllers != NULL) {
        if (strcmp(strsep(&controllers, ","), "cpu") == 0)
            return true;
    }
    return false;
}

/* Each line is ID:CONTROLLERS:PATH. The line of version 2 names no controllers. */
uint32_t cpus_quota(const char *groups, const char *root)
{
    char line[PATH_MAX];
    uint64_t least = UINT32_MAX;
    FILE *file = fopen(groups, "re");
    if (file == NULL)
        return UINT32_MAX;
    while (fgets(line, sizeof line, file) != NULL) {
        char *group = line;
        line[strcspn(line, "\n")] = '\0';
        (void)strsep(&group, ":");
        char *const controllers = strsep(&group, ":");
        if (group == NULL)
            continue;
        if (controllers[0] == '\0')
            least = octo_min_u64(least, quota_upwards(root, "", group));
        else if (lists_cpu(controllers))
            least = octo_min_u64(least, quota_upwards(root, "/cpu", group));
    }
    (void)fclose(file);
    return (uint32_t)least;
}

uint32_t cpus_usable(void)
{
    cpu_set_t allowed[CPUS_MAX / CPU_SETSIZE];
    const long cpus = sched_getaffinity(0, sizeof allowed, allowed) == 0
                          ? CPU_COUNT_S(sizeof allowed, allowed)
                          : sysconf(_SC_NPROCESSORS_ONLN);
    return (uint32_t)octo_min_u64(cpus < 1 ? 1 : (uint64_t)cpus,
                                  cpus_quota("/proc/self/cgroup", "/sys/fs/cgroup"));
}

/* ---- Child processes ------------------------------------------------------------------------- */

static void read_process(pid_t process, const char *name, char text[LINE_BYTES])
{
    char folder[32];
    (void)snprintf(folder, sizeof folder, "/proc/%ld", (long)process);
    read_text(folder, name, text);
}

uint64_t cpus_used_ns(pid_t process)
{
    clockid_t clock;
    struct timespec time;
    if (clock_getcpuclockid(process, &clock) != 0 || clock_gettime(clock, &time) != 0)
        return 0;
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_nsec;
}

bool child_is_too_large(pid_t process, uint64_t world_bytes)
{
    char text[LINE_BYTES];
    read_process(process, "statm", text);
    const char *const second = strchr(text, ' ');
    const uint64_t pages = second == NULL ? 0 : strtoull(second, NULL, 10);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE) > world_bytes + PROGRAM_BYTES;
}

/* The state follows the name of the program, which is in parentheses and may contain any text. */
static bool is_asleep(pid_t process)
{
    char text[LINE_BYTES];
    read_process(process, "stat", text);
    const char *const name_end = strrchr(text, ')');
    return name_end != NULL && strncmp(name_end, ") S", 3) == 0;
}

struct child_meter child_meter_start(pid_t process, uint64_t begin_cpu_ns)
{
    return (struct child_meter){
        .process = process, .begin_cpu_ns = begin_cpu_ns, .looked_ns = sim_clock_ns()};
}

uint64_t child_meter_read(struct child_meter *meter)
{
    const uint64_t now_ns = sim_clock_ns(), cpu_ns = cpus_used_ns(meter->process);
    /* One sample says little about a long interval, in which this process may have been stopped. */
    if (is_asleep(meter->process))
        meter->asleep_ns += octo_min_u64(now_ns - meter->looked_ns, OCTO_MS * 2 * SEARCH_LOOK_MS);
    meter->looked_ns = now_ns;
    return meter->asleep_ns + (cpu_ns > meter->begin_cpu_ns ? cpu_ns - meter->begin_cpu_ns : 0);
}

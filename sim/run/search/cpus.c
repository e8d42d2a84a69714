#include "sim/run/search/cpus.h"

#include "sim/base/clock.h"
#include "sim/base/host_limits.h"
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
static void quota_add(const char *folder, void *context)
{
    uint32_t *const least = context;
    char text[LINE_BYTES], *rest;
    read_text(folder, "cpu.max", text);
    const bool version_1 = text[0] == '\0';
    if (version_1)
        read_text(folder, "cpu.cfs_quota_us", text);
    const long long quota = strtoll(text, &rest, 10);
    if (version_1)
        read_text(folder, "cpu.cfs_period_us", text);
    const long long period = strtoll(version_1 ? text : rest, NULL, 10);
    if (quota > 0 && period > 0)
        *least = (uint32_t)octo_min_u64((uint64_t)((quota - 1) / period + 1), *least);
}

uint32_t cpus_quota(const char *groups, const char *root)
{
    uint32_t least = UINT32_MAX;

    sim_cgroups_visit(groups, root, "cpu", quota_add, &least);
    return least;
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

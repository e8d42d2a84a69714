#include "sim/base/host_limits.h"

#include "common/signals/signals.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define NO_LIMIT (1ull << 60) /* Version 1 of cgroups writes a larger number for none. */

static char text[200];
static bool watches;
static uint64_t kills_before;

/* Returns the number after `key` at the start of a line, or 0. */
static uint64_t number_read(const char *folder, const char *name, const char *key)
{
    char path[2 * PATH_MAX], line[128];
    uint64_t number = 0;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *const file = fopen(path, "re");
    if (file == NULL)
        return 0;
    while (number == 0 && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, key, strlen(key)) == 0)
            number = strtoull(line + strlen(key), NULL, 10);
    }
    (void)fclose(file);
    return number;
}

uint64_t sim_host_setting(const char *name)
{
    return number_read("/proc/sys", name, "");
}

/* ---- Memory cgroups -------------------------------------------------------------------------- */

struct cgroup {
    uint64_t kills; /* for lack of memory, whether the group or the host had none */
    uint64_t limit_bytes;
};

/* Returns true for version 1. */
static bool cgroup_find(char folder[PATH_MAX])
{
    FILE *const file = fopen("/proc/self/cgroup", "re");
    char line[PATH_MAX / 2];
    const char *old = NULL;

    folder[0] = '\0';
    if (file == NULL)
        return false;
    while (old == NULL && fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if ((old = strstr(line, ":memory:")) != NULL)
            (void)snprintf(folder, PATH_MAX, "/sys/fs/cgroup/memory%s", old + strlen(":memory:"));
        else if (strncmp(line, "0::", 3) == 0)
            (void)snprintf(folder, PATH_MAX, "/sys/fs/cgroup%s", line + 3);
    }
    (void)fclose(file);
    return old != NULL;
}

/* The limit may be that of an ancestor, and a container may see its own group as the root. */
static struct cgroup cgroup_read(void)
{
    struct cgroup group = {.limit_bytes = NO_LIMIT};
    char folder[PATH_MAX];
    const bool old = cgroup_find(folder);

    for (char *slash; (slash = strrchr(folder, '/')) != NULL; *slash = '\0') {
        const uint64_t limit =
            number_read(folder, old ? "memory.limit_in_bytes" : "memory.max", "");
        group.kills +=
            number_read(folder, old ? "memory.oom_control" : "memory.events", "oom_kill ");
        if (limit != 0 && limit < group.limit_bytes)
            group.limit_bytes = limit;
    }
    return group;
}

void sim_limits_watch(void)
{
    if (!watches)
        kills_before = cgroup_read().kills;
    watches = true;
}

static const char *kill_explain(void)
{
    const struct cgroup group = cgroup_read();

    if (!watches || group.kills <= kills_before)
        return NULL;
    if (group.limit_bytes == NO_LIMIT)
        return "the host is out of memory; run fewer jobs or nodes";
    (void)snprintf(text, sizeof text,
                   "the memory cgroup is limited to %" PRIu64 " MiB; raise that, as with docker "
                   "run --memory, or run fewer jobs or nodes",
                   group.limit_bytes >> 20);
    return text;
}

/* ---- Causes ---------------------------------------------------------------------------------- */

/* Returns NULL if the resource is unlimited. */
static const char *ulimit_explain(unsigned resource, char flag, const char *what)
{
    struct rlimit limit;

    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return NULL;
    (void)snprintf(text, sizeof text, "ulimit -%c allows %" PRIu64 " KiB %s; set it to unlimited",
                   flag, (uint64_t)limit.rlim_cur >> 10, what);
    return text;
}

const char *sim_limit_of_signal(int signal)
{
    switch (signal) {
    case SIGKILL:
        return kill_explain();
    case SIGXFSZ:
        return ulimit_explain(RLIMIT_FSIZE, 'f', "in a file, also in the simulator's memory");
    case SIGSYS:
        return "a seccomp filter of the host forbids a system call; allow what Docker's default "
               "profile allows";
    default:
        return NULL;
    }
}

static char last_words[2 * sizeof text];

static void file_limit_met(int signal)
{
    const ssize_t written = write(STDERR_FILENO, last_words, strlen(last_words));

    (void)written;
    command_signal_end(signal);
}

void sim_file_limit_watch(void)
{
    const char *const limit = sim_limit_of_signal(SIGXFSZ);

    if (limit == NULL)
        return;
    (void)snprintf(last_words, sizeof last_words, "%.64s: a file is too large: %s\n",
                   program_invocation_short_name, limit);
    (void)sigaction(SIGXFSZ, &(struct sigaction){.sa_handler = file_limit_met}, NULL);
}

const char *sim_limit_of_memory(void)
{
    if (ulimit_explain(RLIMIT_AS, 'v', "of address space") != NULL ||
        ulimit_explain(RLIMIT_DATA, 'd', "of data") != NULL)
        return text;
    if (sim_host_setting("vm/overcommit_memory") == 2)
        return "strict overcommit counts memory that is never used; set the sysctl "
               "vm.overcommit_memory to 0";
    return "the host lacks memory or maps; run fewer jobs, or raise the sysctl vm.max_map_count";
}

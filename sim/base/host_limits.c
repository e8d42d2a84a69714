#include "sim/base/host_limits.h"

#include "common/signals/signals.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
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

/* ---- Cgroups --------------------------------------------------------------------------------- */

static bool is_listed(const char *controller, char *list)
{
    while (list != NULL) {
        if (strcmp(strsep(&list, ","), controller) == 0)
            return true;
    }
    return false;
}

/* Each line is ID:CONTROLLERS:PATH. The line of version 2 names no controllers. */
void sim_cgroups_visit(const char *groups, const char *root, const char *controller,
                       void (*visit)(const char *folder, void *context), void *context)
{
    FILE *const file = fopen(groups, "re");
    char line[PATH_MAX], folder[PATH_MAX];

    if (file == NULL)
        return;
    while (fgets(line, sizeof line, file) != NULL) {
        char *group = line;
        line[strcspn(line, "\n")] = '\0';
        (void)strsep(&group, ":");
        char *const list = strsep(&group, ":");
        if (group == NULL || (list[0] != '\0' && !is_listed(controller, list)))
            continue;
        for (char *end = strchr(group, '\0'); end != NULL; end = strrchr(group, '/')) {
            *end = '\0';
            (void)snprintf(folder, sizeof folder, "%s/%s%s", root,
                           list[0] != '\0' ? controller : "", group);
            visit(folder, context);
        }
    }
    (void)fclose(file);
}

struct cgroup {
    uint64_t kills; /* for lack of memory, whether the group or the host had none */
    uint64_t limit_bytes;
};

/* A folder has the files of either version 2 or version 1. */
static void memory_add(const char *folder, void *context)
{
    struct cgroup *const group = context;
    const uint64_t limit =
        number_read(folder, "memory.max", "") + number_read(folder, "memory.limit_in_bytes", "");

    group->kills += number_read(folder, "memory.events", "oom_kill ") +
                    number_read(folder, "memory.oom_control", "oom_kill ");
    if (limit != 0 && limit < group->limit_bytes)
        group->limit_bytes = limit;
}

static struct cgroup cgroup_read(void)
{
    struct cgroup group = {.limit_bytes = NO_LIMIT};

    sim_cgroups_visit("/proc/self/cgroup", "/sys/fs/cgroup", "memory", memory_add, &group);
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

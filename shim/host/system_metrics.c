/* The metrics that the operating system keeps for the process and its file system. */
#include "shim/host/host.h"
#include "shim/system/clock.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

static octo_time_ns time_of(struct timeval time)
{
    return (uint64_t)time.tv_sec * OCTO_SECOND + (uint64_t)time.tv_usec * 1000;
}

static uint64_t descriptors_open(void)
{
    DIR *list = opendir("/proc/self/fd");
    uint64_t count = 0;

    while (list != NULL && readdir(list) != NULL)
        count++;
    if (list != NULL)
        closedir(list);
    return count > 3 ? count - 3 : 0; /* without ".", ".." and the folder's own */
}

static uint64_t resident_bytes(void)
{
    uint64_t pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");

    if (file != NULL && fscanf(file, "%*u %" SCNu64, &pages) != 1)
        pages = 0;
    if (file != NULL)
        (void)fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static void put_process(struct octo_buffer *out, const struct octo_host *host)
{
    struct rusage usage = {.ru_maxrss = 0};
    struct rlimit limit = {.rlim_cur = 0};

    (void)getrusage(RUSAGE_SELF, &usage);
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    octo_put_metric_header(out, "process_cpu_seconds_total", "counter",
                           "CPU time used by the process.");
    octo_put(out, "process_cpu_seconds_total ");
    octo_put_seconds(out, time_of(usage.ru_utime) + time_of(usage.ru_stime));
    octo_put(out, "\n");
    octo_put_metric_header(out, "process_start_time_seconds", "gauge",
                           "Start time of the process, in seconds since the Unix epoch.");
    octo_put(out, "process_start_time_seconds ");
    octo_put_seconds(out, octo_clock_wall() - (octo_clock() - host->started));
    octo_put(out, "\n");
    octo_put_gauge(out, "process_resident_memory_bytes", resident_bytes(),
                   "Resident memory of the process.");
    octo_put_gauge(out, "process_open_fds", descriptors_open(), "Open files and sockets.");
    octo_put_gauge(out, "process_max_fds", limit.rlim_cur,
                   "Maximum number of open file descriptors.");
}

void octo_host_system_metrics(const struct octo_host *host, struct octo_buffer *out)
{
    struct statvfs system;

    if (statvfs(host->options.directory, &system) == 0) {
        octo_put_gauge(out, "octo_disk_free_bytes", (uint64_t)system.f_bavail * system.f_frsize,
                       "Free space on the file system of the node's directory.");
        octo_put_gauge(out, "octo_disk_size_bytes", (uint64_t)system.f_blocks * system.f_frsize,
                       "Size of the file system of the node's directory.");
    }
    put_process(out, host);
}

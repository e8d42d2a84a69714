/* The files of /proc and /sys that describe a whole computer: its times, its settings and its one
 * cgroup, which has no limits. */
#include "sim/programs/linux/proc/proc.h"
#include "sim/programs/linux/memory/maps.h"

#define CGROUP "sys/fs/cgroup/"
#define KERNEL "proc/sys/kernel/"
#define VM     "proc/sys/vm/"

/* ---- Times and processes --------------------------------------------------------------------- */

static uint32_t running_count(const struct computer *computer)
{
    uint32_t count = 0;

    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next)
            count += thread->wait == WAIT_NONE && !process->stopped;
    }
    return count;
}

/* These are the ticks of each core since the boot. The cores share the work evenly. */
struct core_ticks {
    uint64_t busy, idle;
};

static struct core_ticks ticks_of(struct computer *computer)
{
    const uint64_t all_ns = computer_clock(computer);
    const uint64_t busy_ns = octo_min_u64(computer->cpu_ns / CORES, all_ns);

    return (struct core_ticks){busy_ns / TICK_NS, (all_ns - busy_ns) / TICK_NS};
}

static void stat_describe(struct proc_view *view)
{
    struct computer *const computer = view->computer;
    const struct core_ticks ticks = ticks_of(computer);
    const uint64_t wall_ns = computer_wall(computer);

    PRINT(view, "cpu  %" PRIu64 " 0 0 %" PRIu64 " 0 0 0 0 0 0\n", CORES * ticks.busy,
          CORES * ticks.idle);
    for (uint32_t core = 0; core < CORES; core++)
        PRINT(view, "cpu%u %" PRIu64 " 0 0 %" PRIu64 " 0 0 0 0 0 0\n", core, ticks.busy,
              ticks.idle);
    PRINT(view, "intr 0\nctxt 0\nbtime %" PRIu64 "\nprocesses %d\nprocs_running %u\n",
          (uint64_t)((wall_ns - computer_clock(computer)) / OCTO_SECOND), computer->next_id - 1,
          running_count(computer));
    PRINT(view, "procs_blocked 0\nsoftirq 0 0 0 0 0 0 0 0 0 0 0\n");
}

static void uptime_describe(struct proc_view *view)
{
    const uint64_t up = computer_clock(view->computer) / TICK_NS;
    const uint64_t idle = CORES * ticks_of(view->computer).idle;

    PRINT(view, "%" PRIu64 ".%02" PRIu64 " %" PRIu64 ".%02" PRIu64 "\n", up / 100, up % 100,
          idle / 100, idle % 100);
}

/* Computing takes no time, so there is no load. Init counts as a thread. */
static void loadavg_describe(struct proc_view *view)
{
    PRINT(view, "0.00 0.00 0.00 %u/%u %d\n", running_count(view->computer),
          view->computer->thread_count + 1, view->computer->next_id - 1);
}

/* ---- Files ----------------------------------------------------------------------------------- */

static void lock_print(struct proc_view *view, uint32_t number, const struct inode *inode,
                       const struct lock *lock)
{
    const char *const kind = lock->process > 0 ? "POSIX " : "OFDLCK";

    PRINT(view, "%u: %s ADVISORY  %s %d 00:%02x:%" PRIu64 " %" PRIu64, number,
          lock->whole_file ? "FLOCK " : kind, lock->exclusive ? "WRITE" : "READ", lock->process,
          inode_device(inode), inode->number, lock->from);
    if (lock->to > INT64_MAX)
        PRINT(view, " EOF\n");
    else
        PRINT(view, " %" PRIu64 "\n", lock->to - 1);
}

static void locks_describe(struct proc_view *view)
{
    const struct computer *const computer = view->computer;
    uint32_t count = 0;

    for (const struct inode *inode = computer->model->inodes; inode != NULL; inode = inode->next) {
        for (const struct lock *lock = inode->locks; lock != NULL; lock = lock->next) {
            if (inode->writable ? computer_mounts(computer, inode->top)
                                : lock->computer == computer)
                lock_print(view, ++count, inode, lock);
        }
    }
}

static void file_count_describe(struct proc_view *view)
{
    uint32_t count = 0;

    for (const struct process *process = view->computer->processes; process != NULL;
         process = process->next) {
        for (uint32_t i = 0; i < process->descriptor_count; i++)
            count += descriptor_file(process, i) != NULL;
    }
    PRINT(view, "%u\t0\t%" PRId64 "\n", count, INT64_MAX);
}

/* ---- Identity -------------------------------------------------------------------------------- */

static void hostname_describe(struct proc_view *view)
{
    PRINT(view, "%s\n", view->computer->name);
}

static void uuid_print(struct proc_view *view, const uint64_t bits[2])
{
    PRINT(view, "%08x-%04x-4%03x-%04x-%012" PRIx64 "\n", (uint32_t)(bits[0] >> 32),
          (uint32_t)(bits[0] >> 16) & 0xffff, (uint32_t)bits[0] & 0xfff,
          (uint32_t)(bits[1] >> 50) | 0x8000, bits[1] & 0xffffffffffff);
}

static void boot_id_describe(struct proc_view *view)
{
    uuid_print(view, view->computer->boot_id);
}

static void uuid_describe(struct proc_view *view)
{
    uint64_t bits[2];

    model_random(view->computer, (uint8_t *)bits, sizeof bits);
    uuid_print(view, bits);
}

/* ---- The cgroup ------------------------------------------------------------------------------ */

static void members_describe(struct proc_view *view)
{
    PRINT(view, "%d\n", INIT_ID);
    for (const struct process *process = view->computer->processes; process != NULL;
         process = process->next) {
        if (process->threads != NULL)
            PRINT(view, "%d\n", process->id);
    }
}

static void tasks_describe(struct proc_view *view)
{
    PRINT(view, "%u\n", view->computer->thread_count + 1);
}

static void cpu_stat_describe(struct proc_view *view)
{
    const uint64_t used = view->computer->cpu_ns / US;

    PRINT(view, "usage_usec %" PRIu64 "\nuser_usec %" PRIu64 "\nsystem_usec 0\n", used, used);
    PRINT(view, "nr_periods 0\nnr_throttled 0\nthrottled_usec 0\n");
}

static void memory_current_describe(struct proc_view *view)
{
    PRINT(view, "%" PRIu64 "\n", memory_used(view->computer));
}

static void memory_stat_describe(struct proc_view *view)
{
    const uint64_t used = memory_used(view->computer);

    PRINT(view, "anon %" PRIu64 "\nfile 0\nkernel 0\nsock 0\nshmem 0\nfile_mapped 0\n", used);
    PRINT(view, "file_dirty 0\ninactive_anon 0\nactive_anon %" PRIu64 "\ninactive_file 0\n", used);
    PRINT(view, "active_file 0\nunevictable 0\nslab_reclaimable 0\npgfault 0\npgmajfault 0\n");
}

static_assert(CORES == 2, "the texts have this number");

const struct proc_entry proc_system_entries[] = {
    {"proc/self", .kind = PROC_SELF},
    {"proc/thread-self", .kind = PROC_THREAD_SELF},
    {"proc/mounts", .kind = PROC_LINK, .text = "self/mounts"},
    {"proc/cgroups", .text = "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpuset\t0\t1\t1\n"
                             "cpu\t0\t1\t1\ncpuacct\t0\t1\t1\nblkio\t0\t1\t1\nmemory\t0\t1\t1\n"
                             "pids\t0\t1\t1\n"},
    {"proc/cmdline", .text = "root=/dev/vda ro\n"},
    {"proc/diskstats", .text = ""},
    {"proc/filesystems",
     .text = "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\nnodev\tcgroup2\n\text4\n\txfs\n\tbtrfs\n"},
    {"proc/loadavg", .describe = loadavg_describe},
    {"proc/locks", .describe = locks_describe},
    {"proc/meminfo", .describe = meminfo_describe},
    {"proc/partitions", .text = "major minor  #blocks  name\n\n"},
    {"proc/stat", .describe = stat_describe},
    {"proc/swaps", .text = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"},
    {"proc/uptime", .describe = uptime_describe},
    {"proc/version", .text = "Linux version " LINUX_RELEASE " (octo@octo) (gcc) " LINUX_BUILD "\n"},
    {"proc/vmstat", .describe = vmstat_describe},

    {"proc/sys/crypto/fips_enabled", .number = 0},
    {"proc/sys/fs/file-max", .number = INT64_MAX},
    {"proc/sys/fs/file-nr", .describe = file_count_describe},
    {"proc/sys/fs/inotify/max_queued_events", .number = 16384},
    {"proc/sys/fs/inotify/max_user_instances", .number = DESCRIPTORS_MAX},
    {"proc/sys/fs/inotify/max_user_watches", .number = 1u << 20},
    {"proc/sys/fs/nr_open", .number = DESCRIPTORS_MAX},
    {"proc/sys/fs/pipe-max-size", .number = PIPE_BYTES_MAX},
    {KERNEL "cap_last_cap", .number = CAPABILITY_LAST},
    {KERNEL "core_pattern", .text = "core\n"},
    {KERNEL "core_uses_pid", .number = 0},
    {KERNEL "domainname", .text = "(none)\n"},
    {KERNEL "hostname", .describe = hostname_describe},
    {KERNEL "ngroups_max", .number = 65536},
    {KERNEL "osrelease", .text = LINUX_RELEASE "\n"},
    {KERNEL "ostype", .text = "Linux\n"},
    {KERNEL "overflowgid", .number = 65534},
    {KERNEL "overflowuid", .number = 65534},
    {KERNEL "pid_max", .number = 4194304},
    {KERNEL "random/boot_id", .describe = boot_id_describe},
    {KERNEL "random/entropy_avail", .number = 256},
    {KERNEL "random/poolsize", .number = 256},
    {KERNEL "random/uuid", .describe = uuid_describe},
    {KERNEL "randomize_va_space", .number = 0},
    {KERNEL "sem", .text = "32000\t1024000000\t500\t32000\n"},
    {KERNEL "shmall", .number = UINT64_MAX - (1u << 24)},
    {KERNEL "shmmax", .number = UINT64_MAX - (1u << 24)},
    {KERNEL "shmmni", .number = SEGMENTS_MAX},
    {KERNEL "threads-max", .number = 32768},
    {KERNEL "version", .text = LINUX_BUILD "\n"},
    {VM "dirty_background_ratio", .number = 10},
    {VM "dirty_ratio", .number = 20},
    {VM "max_map_count", .number = MAPS_MAX},
    {VM "min_free_kbytes", .number = 0},
    {VM "mmap_min_addr", .number = ADDRESS_MIN},
    {VM "nr_hugepages", .number = 0},
    {VM "overcommit_memory", .number = 1},
    {VM "overcommit_ratio", .number = 50},
    {VM "swappiness", .number = 0},
    {VM "zone_reclaim_mode", .number = 0},

    {"sys/block", .kind = PROC_DIRECTORY},
    {"sys/class/power_supply", .kind = PROC_DIRECTORY},
    {"sys/fs/selinux", .kind = PROC_DIRECTORY}, /* Nothing is mounted there. */
    {"sys/kernel/mm/hugepages", .kind = PROC_DIRECTORY},
    {"sys/kernel/mm/transparent_hugepage/defrag",
     .text = "always defer defer+madvise madvise [never]\n"},
    {"sys/kernel/mm/transparent_hugepage/enabled", .text = "always madvise [never]\n"},
    {"sys/kernel/mm/transparent_hugepage/hpage_pmd_size", .number = 2u << 20},

    {CGROUP "cgroup.controllers", .text = "cpuset cpu io memory pids\n"},
    {CGROUP "cgroup.procs", .describe = members_describe},
    {CGROUP "cgroup.subtree_control", .text = ""},
    {CGROUP "cgroup.type", .text = "domain\n"},
    {CGROUP "cpu.max", .text = "max 100000\n"},
    {CGROUP "cpu.stat", .describe = cpu_stat_describe},
    {CGROUP "cpu.weight", .number = 100},
    {CGROUP "cpuset.cpus", .text = "\n"},
    {CGROUP "cpuset.cpus.effective", .text = "0-1\n"},
    {CGROUP "cpuset.mems", .text = "\n"},
    {CGROUP "cpuset.mems.effective", .text = "0\n"},
    {CGROUP "io.stat", .text = ""},
    {CGROUP "memory.current", .describe = memory_current_describe},
    {CGROUP "memory.high", .text = "max\n"},
    {CGROUP "memory.low", .number = 0},
    {CGROUP "memory.max", .text = "max\n"},
    {CGROUP "memory.min", .number = 0},
    {CGROUP "memory.stat", .describe = memory_stat_describe},
    {CGROUP "memory.swap.current", .number = 0},
    {CGROUP "memory.swap.max", .text = "max\n"},
    {CGROUP "pids.current", .describe = tasks_describe},
    {CGROUP "pids.max", .text = "max\n"},
    {.name = NULL}};

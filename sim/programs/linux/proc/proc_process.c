/* The files of /proc/PID and /proc/PID/task/TID, as proc(5) describes them. */
#include "sim/programs/linux/proc/proc.h"
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/memory/maps.h"

#include <sched.h>
#include <stdlib.h>

#define PRIORITY_BASE  20
#define OOM_ADJUST_MAX 1000
#define DUMP_FILTER    0x33u /* as Linux sets it */
#define DUMP_KINDS     0x1ffu

/* A zombie has no thread, and shows the values of this one. */
static const struct thread *thread_of(const struct proc_view *view)
{
    static const struct thread ended = {.options.cores = ALL_CORES};

    return view->thread != NULL ? view->thread : &ended;
}

static const char *name_of(const struct proc_view *view)
{
    return view->thread != NULL ? view->thread->comm : view->process->name;
}

static int id_of(const struct proc_view *view)
{
    return view->of_thread && view->thread != NULL ? view->thread->id : view->process->id;
}

static int parent_of(const struct process *process)
{
    if (process->parent != NULL)
        return process->parent->id;
    return process->id == INIT_ID ? 0 : INIT_ID;
}

static const char *state_of(const struct proc_view *view)
{
    if (view->thread == NULL)
        return "Z (zombie)";
    if (view->process->stopped)
        return "T (stopped)";
    return view->thread->wait == WAIT_NONE ? "R (running)" : "S (sleeping)";
}

static uint32_t threads_count(const struct process *process)
{
    uint32_t count = process->threads == NULL;

    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next)
        count++;
    return count;
}

static uint64_t cpu_ns_of(const struct proc_view *view)
{
    return view->of_thread ? thread_of(view)->cpu_ns : view->process->cpu_ns;
}

static struct stack_layout layout_of(const struct process *process)
{
    return process->space != NULL ? process->space->layout : (struct stack_layout){0};
}

/* ---- Signals --------------------------------------------------------------------------------- */

static uint64_t pending_set(const struct pending_signal *pending)
{
    uint64_t set = 0;

    for (; pending != NULL; pending = pending->next)
        set |= 1ull << (pending->info.si_signo - 1);
    return set;
}

/* Returns the signals that are ignored, or else those that have a handler. */
static uint64_t actions_set(const struct process *process, bool ignored)
{
    uint64_t set = 0;

    for (int signal = 1; signal <= SIGNALS; signal++) {
        const uint64_t handler = process->actions[signal].handler;
        if (handler != (uintptr_t)SIG_DFL && (handler == (uintptr_t)SIG_IGN) == ignored)
            set |= 1ull << (signal - 1);
    }
    return set;
}

/* ---- stat and status ------------------------------------------------------------------------- */

static void stat_describe(struct proc_view *view)
{
    const struct process *const process = view->process;
    const struct thread *const thread = thread_of(view);
    const struct memory_use use = memory_use_of(process);
    const struct stack_layout layout = layout_of(process);

    PRINT(view, "%d (%s) %c %d %d %d 0 -1 0 0 0 0 0", id_of(view), name_of(view), *state_of(view),
          parent_of(process), process->group, process->session);
    PRINT(view, " %llu 0 %llu 0 %d %d %u 0 %llu", cpu_ns_of(view) / TICK_NS + 0ull,
          process->children_cpu_ns / TICK_NS + 0ull, PRIORITY_BASE + thread->options.nice,
          thread->options.nice, threads_count(process), process->started_ns / TICK_NS + 0ull);
    PRINT(view, " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " 0 0",
          use.total, use.resident / PAGE_BYTES, (uint64_t)process->limits[RLIMIT_RSS].rlim_cur,
          use.code_start, use.code_start + use.program, layout.stack);
    PRINT(view, " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " 0 0 0 %d 0 0 %d 0 0 0",
          pending_set(thread->pending) & INT32_MAX, thread->mask & INT32_MAX,
          actions_set(process, true) & INT32_MAX, actions_set(process, false) & INT32_MAX,
          process->exit_signal, thread->options.policy & ~SCHED_RESET_ON_FORK);
    PRINT(view, " 0 0 %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %d\n",
          process->space != NULL ? process->space->heap_start : 0, layout.arguments,
          layout.environment, layout.environment, layout.end,
          view->thread == NULL ? process->status : 0);
}

static void status_memory_print(struct proc_view *view)
{
    const struct memory_use use = memory_use_of(view->process);
    const struct {
        const char *name;
        uint64_t bytes;
    } rows[] = {{"VmPeak", use.total},
                {"VmSize", use.total},
                {"VmLck", use.locked},
                {"VmPin", 0},
                {"VmHWM", use.resident},
                {"VmRSS", use.resident},
                {"RssAnon", use.anonymous},
                {"RssFile", use.of_files},
                {"RssShmem", use.shared},
                {"VmData", use.data},
                {"VmStk", use.stack},
                {"VmExe", use.program},
                {"VmLib", use.libraries},
                {"VmPTE", 0},
                {"VmSwap", 0},
                {"HugetlbPages", 0}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        PRINT(view, "%s:\t%8" PRIu64 " kB\n", rows[i].name, rows[i].bytes >> 10);
    PRINT(view, "CoreDumping:\t0\nTHP_enabled:\t0\n");
}

static void status_describe(struct proc_view *view)
{
    static const char *const core_lists[ALL_CORES + 1] = {"", "0", "1", "0-1"};
    const struct process *const process = view->process;
    const struct thread *const thread = thread_of(view);
    const struct credentials *const user = view->thread != NULL ? &thread->user : &process->user;

    PRINT(view, "Name:\t");
    for (const char *at = name_of(view); *at != '\0'; at++)
        PRINT(view, "%s%c", *at == '\n' || *at == '\\' ? "\\" : "", *at == '\n' ? 'n' : *at);
    PRINT(view, "\nUmask:\t%04o\nState:\t%s\nTgid:\t%d\nNgid:\t0\nPid:\t%d\nPPid:\t%d\n",
          process->umask, state_of(view), process->id, id_of(view), parent_of(process));
    PRINT(view, "TracerPid:\t0\nUid:\t%u\t%u\t%u\t%u\nGid:\t%u\t%u\t%u\t%u\n", user->uid.real,
          user->uid.effective, user->uid.saved, user->uid.files, user->gid.real,
          user->gid.effective, user->gid.saved, user->gid.files);
    PRINT(view, "FDSize:\t%u\nGroups:\t", process->descriptor_count);
    for (uint32_t i = 0; i < user->group_count; i++)
        PRINT(view, "%s%u", i > 0 ? " " : "", user->groups[i]);
    PRINT(view, " \nNStgid:\t%d\nNSpid:\t%d\nNSpgid:\t%d\nNSsid:\t%d\n", process->id, id_of(view),
          process->group, process->session);
    if (process->space != NULL)
        status_memory_print(view);
    PRINT(view, "Threads:\t%u\nSigQ:\t%u/%" PRIu64 "\n", threads_count(process),
          view->computer->queued_signals, (uint64_t)process->limits[RLIMIT_SIGPENDING].rlim_cur);
    PRINT(view, "SigPnd:\t%016" PRIx64 "\nShdPnd:\t%016" PRIx64 "\nSigBlk:\t%016" PRIx64 "\n",
          pending_set(thread->pending), pending_set(process->pending), thread->mask);
    PRINT(view, "SigIgn:\t%016" PRIx64 "\nSigCgt:\t%016" PRIx64 "\n", actions_set(process, true),
          actions_set(process, false));
    PRINT(view, "CapInh:\t%016x\nCapPrm:\t%016x\nCapEff:\t%016x\nCapBnd:\t%016x\nCapAmb:\t%016x\n",
          user->inheritable, user->permitted, user->effective, user->bounding, user->ambient);
    PRINT(view, "NoNewPrivs:\t%d\nSeccomp:\t0\n", process->options.no_new_privileges);
    PRINT(view, "Cpus_allowed:\t%" PRIx64 "\nCpus_allowed_list:\t%s\n", thread->options.cores,
          core_lists[thread->options.cores]);
    PRINT(view, "Mems_allowed:\t1\nMems_allowed_list:\t0\n");
    PRINT(view, "voluntary_ctxt_switches:\t%" PRIu64 "\nnonvoluntary_ctxt_switches:\t0\n",
          thread->steps);
}

static void schedstat_describe(struct proc_view *view)
{
    PRINT(view, "%" PRIu64 " 0 %" PRIu64 "\n", thread_of(view)->cpu_ns, thread_of(view)->steps);
}

static void children_describe(struct proc_view *view)
{
    for (const struct process *child = view->computer->processes; child != NULL;
         child = child->next) {
        if (parent_of(child) == view->process->id &&
            (child->parent == NULL || child->parent_thread == view->thread))
            PRINT(view, "%d ", child->id);
    }
}

/* ---- What is in the memory of the process ---------------------------------------------------- */

/* This adds nothing if the process has unmapped a part of the range. */
static void memory_print(struct proc_view *view, uint64_t from, uint64_t to)
{
    struct linux_model *const model = view->computer->model;

    if (from >= to)
        return;
    uint8_t *const bytes = model_alloc(model, to - from);
    if (guest_read(view->thread, from, bytes, to - from) == 0)
        string_append(model, &view->text, bytes, to - from);
    model_free(model, bytes);
}

/* A title that has overwritten the end of the arguments may go on into the environment. */
static void cmdline_describe(struct proc_view *view)
{
    const struct stack_layout layout = layout_of(view->process);
    struct byte_string *const text = &view->text;

    if (view->process->id == INIT_ID && !view->process->first)
        string_append(view->computer->model, text, "init", sizeof "init");
    memory_print(view, layout.arguments, layout.environment);
    if (text->size == 0 || text->bytes[text->size - 1] == '\0')
        return;
    memory_print(view, layout.environment, layout.end);
    text->size = octo_min_u64(text->size, strlen(text->bytes) + 1);
}

static void environ_describe(struct proc_view *view)
{
    memory_print(view, layout_of(view->process).environment, layout_of(view->process).end);
}

static void auxv_describe(struct proc_view *view)
{
    memory_print(view, layout_of(view->process).vector, layout_of(view->process).vector_end);
}

/* ---- Limits, counters and descriptors -------------------------------------------------------- */

static void limit_print(struct proc_view *view, uint64_t value)
{
    if (value == RLIM_INFINITY)
        PRINT(view, "%-20s ", "unlimited");
    else
        PRINT(view, "%-20" PRIu64 " ", value);
}

static void limits_describe(struct proc_view *view)
{
    static const char *const rows[RLIM_NLIMITS][2] = {
        [RLIMIT_CPU] = {"cpu time", "seconds"},
        [RLIMIT_FSIZE] = {"file size", "bytes"},
        [RLIMIT_DATA] = {"data size", "bytes"},
        [RLIMIT_STACK] = {"stack size", "bytes"},
        [RLIMIT_CORE] = {"core file size", "bytes"},
        [RLIMIT_RSS] = {"resident set", "bytes"},
        [RLIMIT_NPROC] = {"processes", "processes"},
        [RLIMIT_NOFILE] = {"open files", "files"},
        [RLIMIT_MEMLOCK] = {"locked memory", "bytes"},
        [RLIMIT_AS] = {"address space", "bytes"},
        [RLIMIT_LOCKS] = {"file locks", "locks"},
        [RLIMIT_SIGPENDING] = {"pending signals", "signals"},
        [RLIMIT_MSGQUEUE] = {"msgqueue size", "bytes"},
        [RLIMIT_NICE] = {"nice priority", ""},
        [RLIMIT_RTPRIO] = {"realtime priority", ""},
        [RLIMIT_RTTIME] = {"realtime timeout", "us"}};

    PRINT(view, "%-25s %-20s %-20s %-10s\n", "Limit", "Soft Limit", "Hard Limit", "Units");
    for (uint32_t i = 0; i < RLIM_NLIMITS; i++) {
        PRINT(view, "Max %-21s ", rows[i][0]);
        limit_print(view, view->process->limits[i].rlim_cur);
        limit_print(view, view->process->limits[i].rlim_max);
        PRINT(view, "%-*s\n", rows[i][1][0] != '\0' ? 10 : 0, rows[i][1]);
    }
}

/* Every file is in the cache, so nothing is read from a disk. */
static void io_describe(struct proc_view *view)
{
    const struct process_io *const io = &view->process->io;

    PRINT(view, "rchar: %" PRIu64 "\nwchar: %" PRIu64 "\nsyscr: %" PRIu64 "\nsyscw: %" PRIu64 "\n",
          io->bytes[0], io->bytes[1], io->calls[0], io->calls[1]);
    PRINT(view, "read_bytes: 0\nwrite_bytes: %" PRIu64 "\ncancelled_write_bytes: 0\n",
          io->stored_bytes);
}

static void fdinfo_describe(struct proc_view *view)
{
    const struct descriptor *const descriptor = &view->process->descriptors[view->descriptor];
    const struct file *const file = descriptor->file;

    PRINT(view, "pos:\t%" PRIu64 "\nflags:\t0%o\nmnt_id:\t%u\nino:\t%" PRIu64 "\n", file->position,
          (uint32_t)(file->flags | (descriptor->closes_on_exec ? O_CLOEXEC : 0)),
          inode_device(file->inode), file->inode != NULL ? file->inode->number : file->number);
}

/* ---- Settings -------------------------------------------------------------------------------- */

static void comm_describe(struct proc_view *view)
{
    PRINT(view, "%s\n", name_of(view));
}

static int comm_store(const struct proc_view *view, const char *text)
{
    thread_rename(view->thread, text);
    return 0;
}

static bool number_read(const char *text, long *number)
{
    char *end;

    *number = strtol(text, &end, 0);
    return end != text && end[strspn(end, " \n")] == '\0';
}

static void oom_describe(struct proc_view *view)
{
    PRINT(view, "%d\n", view->process->options.oom_adjustment);
}

/* Only a privileged process may protect itself. */
static int oom_store(const struct proc_view *view, const char *text)
{
    long number;

    if (!number_read(text, &number) || number < -OOM_ADJUST_MAX || number > OOM_ADJUST_MAX)
        return -EINVAL;
    if (number < 0)
        return -EACCES;
    view->process->options.oom_adjustment = (int)number;
    return 0;
}

static void dump_filter_describe(struct proc_view *view)
{
    PRINT(view, "%08x\n", view->process->options.dump_filter_changes ^ DUMP_FILTER);
}

static int dump_filter_store(const struct proc_view *view, const char *text)
{
    long number;

    if (!number_read(text, &number) || number < 0)
        return -EINVAL;
    view->process->options.dump_filter_changes = ((uint32_t)number & DUMP_KINDS) ^ DUMP_FILTER;
    return 0;
}

/* ---- The directory --------------------------------------------------------------------------- */

static const struct proc_entry descriptor_link = {.kind = PROC_DESCRIPTOR};
static const struct proc_entry descriptor_info = {.describe = fdinfo_describe};

static const struct proc_entry entries[] = {
    {"auxv", .describe = auxv_describe, .private = true},
    {"cgroup", .text = "0::/\n"},
    {"children", .describe = children_describe},
    {"cmdline", .describe = cmdline_describe},
    {"comm", .describe = comm_describe, .store = comm_store},
    {"coredump_filter", .describe = dump_filter_describe, .store = dump_filter_store},
    {"cpuset", .text = "/\n"},
    {"cwd", .kind = PROC_WORKING_DIRECTORY},
    {"environ", .describe = environ_describe, .private = true},
    {"exe", .kind = PROC_PROGRAM},
    {"fd", .kind = PROC_DESCRIPTORS, .private = true, .numbered = &descriptor_link},
    {"fdinfo", .kind = PROC_DESCRIPTORS, .private = true, .numbered = &descriptor_info},
    {"gid_map", .text = "         0          0 4294967295\n"},
    {"io", .describe = io_describe, .private = true},
    {"limits", .describe = limits_describe},
    {"loginuid", .text = "4294967295"},
    {"maps", .describe = maps_describe},
    {"mountinfo", .describe = mountinfo_describe},
    {"mounts", .describe = mounts_describe},
    {"net", .kind = PROC_LINK, .text = "/proc/net"},
    {"oom_score", .number = 0},
    {"oom_score_adj", .describe = oom_describe, .store = oom_store},
    {"root", .kind = PROC_LINK, .text = "/"},
    {"schedstat", .describe = schedstat_describe},
    {"smaps", .describe = smaps_describe},
    {"smaps_rollup", .describe = smaps_rollup_describe},
    {"stat", .describe = stat_describe},
    {"statm", .describe = statm_describe},
    {"status", .describe = status_describe},
    {"task", .kind = PROC_THREADS, .numbered = &proc_process_entry},
    {"uid_map", .text = "         0          0 4294967295\n"},
    {"wchan", .text = "0"},
    {.name = NULL}};

const struct proc_entry proc_process_entry = {.kind = PROC_DIRECTORY, .entries = entries};

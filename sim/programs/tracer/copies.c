/* fork copies the private memory of a process, and one of its threads. This does the rest: it makes
 * the other threads again, and maps what is shared from new files.
 *
 * The model of Linux has all other state, such as descriptors, signals, futexes and timers. */
#include "sim/programs/tracer/copies.h"

#include "kernel/kernel.h"
#include "sim/programs/tracer/borrowed.h"
#include "sim/programs/tracer/state.h"
#include "sim/results/cost.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define CALL(tracee, name, ...) tracee_call((tracee), SYS_##name, (const uint64_t[6]){__VA_ARGS__})
#define THREAD_FLAGS            (CLONE_THREAD | CLONE_SIGHAND | CLONE_VM | CLONE_FS | CLONE_FILES)

#define LACKS "the host lacks processes, memory or open files"

/* A map that fork does not copy as it is. */
struct special_map {
    struct host_map map;
    int handle; /* of its file, if it is shared; otherwise -1 */
};

struct frozen_process {
    pid_t copy; /* 0: none waits */
    struct special_map *maps;
    size_t map_count;
};

/* These are in the order of the tracer's lists. */
static struct {
    struct frozen_process *processes;
    size_t process_count;
    uint8_t *vectors; /* of each thread, in the size of tracer->first_vectors */
} frozen;

static void frozen_free(void)
{
    for (size_t i = 0; i < frozen.process_count; i++)
        free(frozen.processes[i].maps);
    free(frozen.processes);
    free(frozen.vectors);
    memset(&frozen, 0, sizeof frozen);
}

static void copies_kill(void)
{
    for (size_t i = 0; i < frozen.process_count; i++) {
        if (frozen.processes[i].copy != 0)
            (void)kill(frozen.processes[i].copy, SIGKILL);
        frozen.processes[i].copy = 0;
    }
}

/* ---- Freezing -------------------------------------------------------------------------------- */

struct survey {
    struct frozen_process *process;
    uint64_t bytes;
    const char *obstacle;
};

static void map_note(void *context, const struct host_map *map)
{
    struct survey *const survey = context;
    struct frozen_process *const process = survey->process;
    const bool renewed = map->shared && map->changes && map->from != AREA_ADDRESS;

    survey->bytes += map->anonymous_bytes;
    if (!renewed && !map->skips_fork && !map->wiped_by_fork)
        return;
    const int handle = renewed ? borrowed_find(map->inode) : -1;
    if (renewed && handle < 0)
        survey->obstacle = "a process has shared memory that the simulator does not know";
    process->maps = realloc(process->maps, (process->map_count + 1) * sizeof *process->maps);
    octo_assert(process->maps != NULL);
    process->maps[process->map_count++] = (struct special_map){*map, handle};
}

/* The advice about fork is meant for the program's own forks. */
static bool advice_set(struct tracee *tracee, const struct frozen_process *process, bool on)
{
    bool done = true;

    for (size_t i = 0; i < process->map_count; i++) {
        const struct host_map *const map = &process->maps[i].map;
        const uint64_t size = map->to - map->from;
        if (map->skips_fork)
            done &= CALL(tracee, madvise, map->from, size, on ? MADV_DONTFORK : MADV_DOFORK) == 0;
        if (map->wiped_by_fork)
            done &=
                CALL(tracee, madvise, map->from, size, on ? MADV_WIPEONFORK : MADV_KEEPONFORK) == 0;
    }
    return done;
}

static void threads_freeze(const struct tracer *tracer, size_t count)
{
    const size_t size = tracer->first_vectors.size;
    uint8_t *at = frozen.vectors = malloc(count * size + 1);
    struct frozen_process *kept = frozen.processes;
    struct vectors vectors;

    octo_assert(at != NULL);
    for (struct traced_process *process = tracer->processes; process != NULL;
         process = process->next) {
        for (const struct tracee *thread = process->threads; thread != NULL;
             thread = thread->next, at += size) {
            vectors_load(thread, &vectors);
            memcpy(at, vectors.bytes, size);
        }
        (void)advice_set(process->threads, kept++, false);
    }
}

const char *tracer_freeze(struct tracer *tracer, uint64_t most, uint64_t *bytes)
{
    struct survey survey = {.obstacle = NULL};
    size_t threads = 0;

    octo_assert(frozen.processes == NULL);
    for (struct traced_process *process = tracer->processes; process != NULL;
         process = process->next) {
        frozen.process_count++;
        for (const struct tracee *thread = process->threads; thread != NULL; thread = thread->next)
            threads++;
    }
    survey.process = frozen.processes = calloc(frozen.process_count + 1, sizeof *frozen.processes);
    octo_assert(frozen.processes != NULL);
    for (struct traced_process *process = tracer->processes; process != NULL;
         process = process->next, survey.process++) {
        if (!host_maps(process->pid, true, map_note, &survey))
            survey.obstacle = "the host does not show /proc/PID/smaps";
    }
    *bytes = survey.bytes;
    if (survey.obstacle == NULL && survey.bytes > most)
        survey.obstacle = "a checkpoint needs more memory than is allowed";
    if (survey.obstacle != NULL) {
        frozen_free();
        return survey.obstacle;
    }
    rewinds_end();
    watchdog_stop();
    threads_freeze(tracer, threads);
    for (struct traced_process *process = tracer->processes; process != NULL;
         process = process->next)
        *cost_unwaited_ns() += process_cpu_ns(process->pid); /* Its copies begin at 0. */
    return NULL;
}

/* ---- Forking --------------------------------------------------------------------------------- */

/* Until a tracer attaches, the copy sleeps, and dies with its parent. Under Yama, only a process
 * that the copy names, or a descendant of that, may attach. */
static bool process_split(const struct traced_process *process, int owner, pid_t *pid)
{
    struct tracee copy = *process->threads;
    const int64_t made = CALL(process->threads, clone, CLONE_PARENT | SIGCHLD);

    if (made <= 0)
        return false;
    *pid = copy.tid = (pid_t)made;
    if (!WIFSTOPPED(tracee_wait(copy.tid)) || CALL(&copy, prctl, PR_SET_PDEATHSIG, SIGKILL) != 0)
        return false;
    (void)CALL(&copy, prctl, PR_SET_PTRACER, (uint64_t)owner);
    tracee_prepare(&copy, SYS_pause, (const uint64_t[6]){0});
    copy.registers.orig_rax = UINT64_MAX;
    return ptrace(PTRACE_SETREGS, copy.tid, NULL, &copy.registers) == 0 &&
           ptrace(PTRACE_DETACH, copy.tid, NULL, NULL) == 0;
}

const char *tracer_split(struct tracer *tracer, int owner)
{
    struct frozen_process *kept = frozen.processes;

    octo_assert(kept != NULL);
    for (size_t i = 0; i < frozen.process_count; i++)
        kept[i].copy = 0;
    for (const struct traced_process *process = tracer->processes; process != NULL;
         process = process->next) {
        if (!process_split(process, owner, &kept++->copy)) {
            copies_kill();
            return LACKS;
        }
    }
    return NULL;
}

/* ---- Adopting -------------------------------------------------------------------------------- */

/* The path goes to the area that the copy has now, which may still be its original's. */
static bool file_open(struct tracee *tracee, int handle, uint64_t descriptor)
{
    char path[64] = "";

    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", getpid(), handle);
    (void)CALL(tracee, close, descriptor);
    return tracer_write(tracee, AREA_ADDRESS + AREA_SCRATCH, path, sizeof path) &&
           CALL(tracee, open, AREA_ADDRESS + AREA_SCRATCH, O_RDWR) == (int64_t)descriptor;
}

static bool maps_renew(struct tracee *tracee, const struct frozen_process *kept)
{
    int opened = -1;

    if (!file_open(tracee, tracee->process->area->descriptor, AREA_DESCRIPTOR) ||
        CALL(tracee, mmap, AREA_ADDRESS, AREA_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
             MAP_SHARED | MAP_FIXED, AREA_DESCRIPTOR, 0) != (int64_t)AREA_ADDRESS)
        return false;
    for (size_t i = 0; i < kept->map_count; i++) {
        const struct host_map *const map = &kept->maps[i].map;
        const int handle = kept->maps[i].handle;
        if (handle < 0)
            continue;
        borrowed_change(handle);
        if ((handle != opened && !file_open(tracee, handle, FILE_DESCRIPTOR)) ||
            CALL(tracee, mmap, map->from, map->to - map->from, map->protection,
                 MAP_SHARED | MAP_FIXED | MAP_NORESERVE, FILE_DESCRIPTOR,
                 map->offset) != (int64_t)map->from)
            return false;
        opened = handle;
    }
    if (opened >= 0)
        tracee->process->file.identity = FILE_OUTDATED;
    return advice_set(tracee, kept, true);
}

/* `first` is the thread that fork has made. If the original's has exited, it stays parked. The
 * registers of a thread are stored when it runs next. */
static bool thread_adopt(struct tracee *thread, struct tracee *first, const uint8_t *vectors)
{
    const struct vectors *const form = &thread->process->tracer->first_vectors;
    struct iovec part = {(void *)vectors, form->size};
    const int64_t tid =
        thread->tid == thread->process->pid ? first->tid : CALL(first, clone, THREAD_FLAGS);

    if (tid <= 0 || (tid != first->tid && !WIFSTOPPED(tracee_wait((pid_t)tid))))
        return false;
    thread->tid = (pid_t)tid;
    memset(thread->watched, 0, sizeof thread->watched); /* A clone has no debug registers. */
    thread->changed = true;
    return ptrace(PTRACE_SETREGSET, thread->tid, form->kind, &part) == 0;
}

static const char *process_adopt(struct traced_process *process, const struct frozen_process *kept,
                                 const uint8_t **vectors)
{
    struct tracee first = *process->threads;
    cpu_set_t cores;

    first.tid = kept->copy;
    if (ptrace(PTRACE_ATTACH, first.tid, NULL, NULL) != 0)
        return "this system does not let the simulator attach to a process (ptrace)";
    /* From here on it dies with this process, and may outlive the checkpoint. */
    if (!WIFSTOPPED(tracee_wait(first.tid)) ||
        ptrace(PTRACE_SETOPTIONS, first.tid, NULL, (long)TRACE_OPTIONS) != 0 ||
        CALL(&first, prctl, PR_SET_PDEATHSIG, 0) != 0 || !maps_renew(&first, kept))
        return LACKS;
    if (sched_getaffinity(0, sizeof cores, &cores) == 0)
        (void)sched_setaffinity(first.tid, sizeof cores, &cores);
    for (struct tracee *thread = process->threads; thread != NULL; thread = thread->next) {
        if (!thread_adopt(thread, &first, *vectors))
            return LACKS;
        *vectors += process->tracer->first_vectors.size;
    }
    process->pid = kept->copy;
    return NULL;
}

static bool areas_renew(const struct tracer *tracer)
{
    for (const struct area *area = tracer->areas; area != NULL; area = area->next) {
        if (!file_duplicate(area->descriptor, "octo-clock") ||
            mmap(area->bytes, AREA_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
                 area->descriptor, 0) == MAP_FAILED)
            return false;
    }
    return true;
}

static void core_bind(const struct tracer *tracer, int core)
{
    cpu_set_t one;

    if (core < 0 || core >= CPU_SETSIZE || !CPU_ISSET((size_t)core, &tracer->cores))
        return;
    CPU_ZERO(&one);
    CPU_SET((size_t)core, &one);
    (void)sched_setaffinity(0, sizeof one, &one);
}

const char *tracer_adopt(struct tracer *tracer, int core, void (*give_up)(const char *why))
{
    const struct frozen_process *kept = frozen.processes;
    const uint8_t *vectors = frozen.vectors;
    const char *why = areas_renew(tracer) && watchdog_start() ? NULL : LACKS;

    core_bind(tracer, core);
    borrowed_begin(tracer);
    for (struct traced_process *process = tracer->processes; process != NULL && why == NULL;
         process = process->next)
        why = process_adopt(process, kept++, &vectors);
    why = why != NULL ? why : borrowed_watch(give_up);
    if (why != NULL)
        copies_kill();
    frozen_free();
    return why;
}

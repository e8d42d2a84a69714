/* What /proc says of memory. Which pages are resident is the real kernel's choice, and would show
 * the host. So resident sizes follow from the table of maps alone. They are low, because runtimes
 * map far more than they use, and some servers stop their work if memory seems to be short. */
#include "sim/programs/linux/proc/proc.h"
#include "sim/programs/linux/memory/maps.h"

#define RESIDENT_MAX (1u << 20) /* of one map */
#define NAME_COLUMN  73         /* in /proc/PID/maps */

static struct memory_use map_use(const struct map *map)
{
    struct memory_use use = {.total = map->end - map->start};

    if (map->protection != PROT_NONE && map_is_counted(map))
        use.resident = octo_min_u64(use.total, RESIDENT_MAX);
    if (map->kind == KIND_FILE)
        use.of_files = use.resident;
    else if (map->shared)
        use.shared = use.resident;
    else
        use.anonymous = use.resident;
    use.locked = map->locked ? use.resident : 0;
    return use;
}

struct memory_use memory_use_of(const struct process *process)
{
    if (process->space == NULL)
        return (struct memory_use){0};
    const struct space_sizes sizes = maps_sizes(process->space, ALL_ADDRESSES);
    struct memory_use use = {
        .total = sizes.total, .data = sizes.data, .stack = sizes.stack, .locked = sizes.locked};
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        const struct memory_use own = map_use(map);
        use.resident += own.resident;
        use.anonymous += own.anonymous;
        use.of_files += own.of_files;
        use.shared += own.shared;
        if (map->kind != KIND_FILE || (map->protection & PROT_EXEC) == 0)
            continue;
        if (map->inode == process->program && use.program == 0)
            use.code_start = map->start;
        *(map->inode == process->program ? &use.program : &use.libraries) += own.total;
    }
    use.total = octo_max_u64(use.total, use.resident);
    return use;
}

uint64_t memory_used(const struct computer *computer)
{
    uint64_t used = 0;

    for (const struct process *process = computer->processes; process != NULL;
         process = process->next)
        used += memory_use_of(process).anonymous;
    return octo_min_u64(used, MEMORY_BYTES / 2);
}

/* ---- A process ------------------------------------------------------------------------------- */

static const char *map_label(const struct map *map)
{
    static const char *const labels[KIND_SIMULATOR + 1] = {[KIND_SEGMENT] =
                                                               "/SYSV00000000 (deleted)",
                                                           [KIND_HEAP] = "[heap]",
                                                           [KIND_STACK] = "[stack]",
                                                           [KIND_SIMULATOR] = "[vdso]"};

    return map->kind == KIND_ANONYMOUS && map->shared ? "/dev/zero (deleted)" : labels[map->kind];
}

static void map_print(struct proc_view *view, const struct map *map, const char *label)
{
    const size_t start = view->text.size;

    PRINT(view, "%08" PRIx64 "-%08" PRIx64 " %c%c%c%c %08" PRIx64 " 00:%02x %" PRIu64 " ",
          map->start, map->end, (map->protection & PROT_READ) != 0 ? 'r' : '-',
          (map->protection & PROT_WRITE) != 0 ? 'w' : '-',
          (map->protection & PROT_EXEC) != 0 ? 'x' : '-', map->shared ? 's' : 'p', map->offset,
          map->inode != NULL ? inode_device(map->inode) : 0,
          map->inode != NULL ? map->inode->number : 0);
    if (label != NULL || map->inode != NULL)
        PRINT(view, "%*s", NAME_COLUMN - (int)octo_min_u64(view->text.size - start, NAME_COLUMN),
              "");
    if (label == NULL && map->inode != NULL)
        proc_path_print(view, map->inode);
    PRINT(view, "%s\n", label != NULL ? label : "");
}

struct size_row {
    const char *name;
    uint64_t bytes;
};

static void sizes_print(struct proc_view *view, const struct size_row *rows)
{
    for (; rows->name != NULL; rows++)
        PRINT(view, "%s:%*" PRIu64 " kB\n", rows->name, 23 - (int)strlen(rows->name),
              rows->bytes >> 10);
}

static void residence_print(struct proc_view *view, const struct memory_use *use)
{
    sizes_print(view, (const struct size_row[]){{"Rss", use->resident},
                                                {"Pss", use->resident},
                                                {"Shared_Clean", 0},
                                                {"Shared_Dirty", use->shared},
                                                {"Private_Clean", use->of_files},
                                                {"Private_Dirty", use->anonymous},
                                                {"Referenced", use->resident},
                                                {"Anonymous", use->anonymous},
                                                {"LazyFree", 0},
                                                {"AnonHugePages", 0},
                                                {"Swap", 0},
                                                {"SwapPss", 0},
                                                {"Locked", use->locked},
                                                {NULL, 0}});
}

static void details_print(struct proc_view *view, const struct map *map)
{
    const struct memory_use use = map_use(map);

    sizes_print(view, (const struct size_row[]){{"Size", use.total},
                                                {"KernelPageSize", PAGE_BYTES},
                                                {"MMUPageSize", PAGE_BYTES},
                                                {NULL, 0}});
    residence_print(view, &use);
    PRINT(view, "VmFlags: %s%s%s%smr me %s\n", (map->protection & PROT_READ) != 0 ? "rd " : "",
          (map->protection & PROT_WRITE) != 0 ? "wr " : "",
          (map->protection & PROT_EXEC) != 0 ? "ex " : "", map->shared ? "sh " : "",
          map->locked ? "lo " : "");
}

static void maps_print(struct proc_view *view, bool details)
{
    if (view->process->space == NULL)
        return;
    FOR_MAPS (map, view->process->space, ALL_ADDRESSES) {
        map_print(view, map, map_label(map));
        if (details)
            details_print(view, map);
    }
}

void maps_describe(struct proc_view *view)
{
    maps_print(view, false);
}

void smaps_describe(struct proc_view *view)
{
    maps_print(view, true);
}

void smaps_rollup_describe(struct proc_view *view)
{
    const struct memory_use use = memory_use_of(view->process);

    map_print(view, &(struct map){.start = ADDRESS_MIN, .end = ADDRESS_END}, "[rollup]");
    residence_print(view, &use);
}

void statm_describe(struct proc_view *view)
{
    const struct memory_use use = memory_use_of(view->process);

    PRINT(view, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " 0 %" PRIu64 " 0\n",
          use.total / PAGE_BYTES, use.resident / PAGE_BYTES,
          (use.of_files + use.shared) / PAGE_BYTES, use.program / PAGE_BYTES,
          (use.data + use.stack) / PAGE_BYTES);
}

/* ---- The computer ---------------------------------------------------------------------------- */

void meminfo_describe(struct proc_view *view)
{
    const uint64_t used = memory_used(view->computer);

    /* clang-format off */
    sizes_print(view, (const struct size_row[]){
        {"MemTotal", MEMORY_BYTES}, {"MemFree", MEMORY_BYTES - used},
        {"MemAvailable", MEMORY_BYTES - used}, {"Buffers", 0}, {"Cached", 0}, {"SwapCached", 0},
        {"Active", used}, {"Inactive", 0}, {"Active(anon)", used}, {"Inactive(anon)", 0},
        {"Active(file)", 0}, {"Inactive(file)", 0}, {"Unevictable", 0}, {"Mlocked", 0},
        {"SwapTotal", 0}, {"SwapFree", 0}, {"Dirty", 0}, {"Writeback", 0}, {"AnonPages", used},
        {"Mapped", 0}, {"Shmem", 0}, {"Slab", 0}, {"SReclaimable", 0}, {"SUnreclaim", 0},
        {"KernelStack", 0}, {"PageTables", 0}, {"CommitLimit", MEMORY_BYTES / 2},
        {"Committed_AS", used}, {"AnonHugePages", 0}, {NULL, 0}});
    /* clang-format on */
    PRINT(view, "HugePages_Total:       0\nHugePages_Free:        0\nHugePages_Rsvd:        0\n"
                "HugePages_Surp:        0\nHugepagesize:       2048 kB\n");
}

void vmstat_describe(struct proc_view *view)
{
    const uint64_t used = memory_used(view->computer) / PAGE_BYTES;

    PRINT(view,
          "nr_free_pages %" PRIu64 "\nnr_active_anon %" PRIu64 "\nnr_anon_pages %" PRIu64 "\n",
          (uint64_t)(MEMORY_BYTES / PAGE_BYTES) - used, used, used);
    PRINT(view, "nr_file_pages 0\nnr_dirty 0\nnr_writeback 0\npgpgin 0\npgpgout 0\npswpin 0\n"
                "pswpout 0\npgfault 0\npgmajfault 0\noom_kill 0\n");
}

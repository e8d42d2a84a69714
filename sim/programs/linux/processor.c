/* What Linux tells of the simulated processor, which the tracer defines. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/proc/proc.h"

#include <stdarg.h>

#define FOLDER "sys/devices/system/cpu"

static_assert(CORES == TRACER_CORES && CORES == 2, "the texts have this number");

struct writer {
    struct linux_model *model;
    char folder[64];
};

__attribute__((format(printf, 3, 4))) static void line_file(struct writer *writer, const char *name,
                                                            const char *format, ...)
{
    char path[128], text[32];
    va_list list;

    va_start(list, format);
    const int size = vsnprintf(text, sizeof text - 1, format, list);
    va_end(list);
    octo_assert(size >= 0 && (size_t)size < sizeof text - 1);
    memcpy(text + size, "\n", 2);
    (void)snprintf(path, sizeof path, "%s/%s", writer->folder, name);
    proc_fixed_add(writer->model, path, text);
}

/* Linux gives a set of cores as a mask and as a list. */
static void set_files(struct writer *writer, const char *mask, const char *list, uint32_t core,
                      bool all)
{
    line_file(writer, mask, "%x", all ? 3 : 1u << core);
    if (all)
        line_file(writer, list, "0-1");
    else
        line_file(writer, list, "%u", core);
}

static void core_files(struct writer *writer, uint32_t core)
{
    static const char *const types[] = {
        [CACHE_DATA] = "Data", [CACHE_INSTRUCTION] = "Instruction", [CACHE_UNIFIED] = "Unified"};

    (void)snprintf(writer->folder, sizeof writer->folder, FOLDER "/cpu%u/topology", core);
    line_file(writer, "core_id", "%u", core);
    line_file(writer, "physical_package_id", "0");
    set_files(writer, "thread_siblings", "thread_siblings_list", core, false);
    set_files(writer, "core_siblings", "core_siblings_list", core, true);
    for (uint32_t i = 0; i < TRACER_CACHES; i++) {
        const struct tracer_cache *const cache = &tracer_caches[i];
        (void)snprintf(writer->folder, sizeof writer->folder, FOLDER "/cpu%u/cache/index%u", core,
                       i);
        line_file(writer, "level", "%u", cache->level);
        line_file(writer, "type", "%s", types[cache->type]);
        line_file(writer, "size", "%uK", cache->kib);
        line_file(writer, "coherency_line_size", "%u", TRACER_LINE_BYTES);
        line_file(writer, "ways_of_associativity", "%u", cache->ways);
        line_file(writer, "number_of_sets", "%u",
                  cache->kib * 1024 / TRACER_LINE_BYTES / cache->ways);
        set_files(writer, "shared_cpu_map", "shared_cpu_list", core, cache->cores > 1);
    }
}

static void cpuinfo_add(struct linux_model *model)
{
    char text[CORES * 1024];
    size_t size = 0;

    for (uint32_t core = 0; core < CORES; core++) {
        size += (size_t)snprintf(
            text + size, sizeof text - size,
            "processor\t: %u\nvendor_id\t: GenuineIntel\ncpu family\t: 6\nmodel\t\t: 63\n"
            "model name\t: " TRACER_PROCESSOR_NAME "\nstepping\t: 2\ncpu MHz\t\t: 2000.000\n"
            "cache size\t: %u KB\nphysical id\t: 0\nsiblings\t: 2\ncore id\t\t: %u\n"
            "cpu cores\t: 2\napicid\t\t: %u\nfpu\t\t: yes\ncpuid level\t: 13\nflags\t\t: %s\n"
            "bogomips\t: 4000.00\nclflush size\t: 64\ncache_alignment\t: 64\n"
            "address sizes\t: 46 bits physical, 48 bits virtual\n\n",
            core, tracer_caches[TRACER_CACHES - 1].kib, core, core, tracer_features());
        octo_assert(size < sizeof text);
    }
    proc_fixed_add(model, "proc/cpuinfo", text);
}

void processor_files_add(struct linux_model *model)
{
    struct writer writer = {.model = model, .folder = FOLDER};

    line_file(&writer, "online", "0-1");
    line_file(&writer, "possible", "0-1");
    line_file(&writer, "present", "0-1");
    line_file(&writer, "kernel_max", "1");
    for (uint32_t core = 0; core < CORES; core++)
        core_files(&writer, core);
    cpuinfo_add(model);
}

/* The line is no part of the trace hash, which must not depend on what the host can trap. */
void processor_gap_report(const struct thread *thread)
{
    const struct linux_model *const model = model_of(thread);
    const uint64_t address = tracer_unwatched(thread->tracee);

    if (address == 0)
        return;
    text_request(model->world, thread->computer->node, "cpuid",
                 "%s %s[%d] has code at %#" PRIx64 " in which cpuid would show the host",
                 thread->computer->name, thread->name, thread->id, address);
    model->settings.observer->unwatched(model->world, thread->process->name);
}

int64_t call_sigaltstack(struct thread *thread, guest_ptr wanted, guest_ptr old)
{
    const struct alternate_stack before = tracer_stack(thread->tracee);
    struct alternate_stack stack;

    if (wanted != 0) {
        if (guest_read(thread, wanted, &stack, sizeof stack) != 0)
            return -EFAULT;
        const int error = tracer_stack_set(thread->tracee, &stack);
        if (error != 0)
            return error;
    }
    return guest_write_if(thread, old, &before, sizeof before);
}

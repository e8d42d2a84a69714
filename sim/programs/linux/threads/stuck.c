/* This finds the language of a process, and gives its stacks to sim/programs/stacks/. It only reads
 * the process's memory and files, so it changes no run. */
#include "sim/base/texts.h"
#include "sim/programs/linux/threads/threads.h"

#include <stdlib.h>
#include <sys/mman.h>

#define NATIVE_FRAMES_MAX 48u
#define READ_STEPS        (1u << 25) /* for one process: less than a second */
#define COUNT(array)      (sizeof(array) / sizeof(array)[0])

static_assert(LINUX_COMPUTERS <= SUMMARY_COMPUTERS, "a summary knows all computers");
static_assert(PLACE_BYTES == sizeof((struct source_frame *)NULL)->function, "a place fits");

/* ---- The runtime of a language --------------------------------------------------------------- */

/* Says whether a map is the start of the program, or of a library that is a language's runtime. */
static bool may_be_runtime(const struct process *process, const struct map *map)
{
    static const char *const libraries[] = {"libpython", "libjvm.", "libnode."};
    char path[PATH_BYTES];

    return map->kind == KIND_FILE && map->offset == 0 &&
           (map->inode == process->program ||
            (inode_path(map->inode, path) &&
             begins_with_any(strrchr(path, '/') + 1, libraries, COUNT(libraries))));
}

/* Returns the address of what one of those files exports, or 0. */
static uint64_t export_find(const struct process *process, const char *name)
{
    uint64_t distance;

    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (may_be_runtime(process, map) && tracer_export(map->inode->handle, name, &distance))
            return map->start + distance;
    }
    return 0;
}

struct reading {
    const struct process *process;
    linux_stack_visitor *visit;
    void *context;
};

/* The real kernel might grow a stack, or read a file that programs share, for any other page. */
static bool page_read(void *context, uint64_t address, uint8_t page[GUEST_PAGE_BYTES])
{
    const struct process *const process = ((const struct reading *)context)->process;
    const struct map *const map = maps_find(process->space, address);

    return map != NULL && !map->shared && (map->protection & PROT_READ) != 0 &&
           tracer_read(process->threads->tracee, address, page, GUEST_PAGE_BYTES);
}

static void stack_pass(void *context, const struct source_stack *stack)
{
    const struct reading *const reading = context;

    reading->visit(reading->context, stack);
}

/* Py_Version came with 3.11, and each of the two functions with its own version. */
static enum language python_visit(const struct process *process, struct guest *guest,
                                  uint64_t runtime, char note[LINUX_NOTE_BYTES])
{
    const uint64_t version = export_find(process, "Py_Version");
    const uint32_t minor = version != 0 ? (uint32_t)guest_number(guest, version + 2, 1)
                           : export_find(process, "Py_NewRef") != 0       ? 10
                           : export_find(process, "PyFrame_GetCode") != 0 ? 9
                                                                          : 0;
    const bool is_free_threaded = export_find(process, "_Py_DecRefShared") != 0;

    if (!is_free_threaded && python_read(guest, runtime, minor))
        return LANGUAGE_PYTHON;
    if (strstr(process->name, "python") == NULL && minor >= PYTHON_FIRST && minor <= PYTHON_LAST &&
        !is_free_threaded)
        return LANGUAGE_NATIVE; /* It embeds a Python that runs no code now. */
    (void)snprintf(note, LINUX_NOTE_BYTES,
                   "Octo finds no frames of this Python; it reads 3.9 to 3.15, unless they are "
                   "free-threaded");
    return LANGUAGE_UNREAD;
}

static enum language go_visit(const struct process *process, struct guest *guest,
                              char note[LINUX_NOTE_BYTES])
{
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        const uint64_t module =
            map->inode == process->program && (map->protection & PROT_WRITE) != 0
                ? go_module_find(guest, map->start, map->end)
                : 0;
        if (module == 0)
            continue;
        if (go_read(guest, module))
            return LANGUAGE_GO;
        (void)snprintf(note, LINUX_NOTE_BYTES,
                       "Octo finds no goroutines; it reads Go 1.18 and later");
        return LANGUAGE_UNREAD;
    }
    return LANGUAGE_NATIVE;
}

/* A trace reads a stack at each call on a file, so the latest layout is kept. The first page of its
 * table has addresses and offsets, which tell it from any other. */
static enum language java_visit(const struct process *process, struct guest *guest,
                                char note[LINUX_NOTE_BYTES])
{
    static thread_local struct java_layout layout;
    static thread_local uint64_t digest;
    const uint64_t fields = guest_word(guest, export_find(process, "gHotSpotVMStructs"));
    uint64_t own = fields;

    for (uint32_t offset = 0; offset < GUEST_PAGE_BYTES; offset += sizeof own)
        own = octo_mix(own ^ guest_word(guest, fields + offset));
    if (!layout.is_known || own != digest)
        java_layout_read(guest, fields, guest_word(guest, export_find(process, "gHotSpotVMTypes")),
                         &layout);
    digest = own;
    if (layout.is_known) {
        java_read(guest, &layout);
        return LANGUAGE_JAVA;
    }
    (void)snprintf(note, LINUX_NOTE_BYTES,
                   "Octo cannot read the frames of this JVM; at a stop, --exec '%.32s: jcmd 0 "
                   "Thread.print' prints them",
                   process->computer->name);
    return LANGUAGE_UNREAD;
}

enum language language_stacks(const struct process *process, const struct thread *only,
                              linux_stack_visitor *visit, void *context,
                              char note[LINUX_NOTE_BYTES])
{
    struct reading reading = {process, visit, context};
    struct guest guest = {page_read, stack_pass, &reading, .skips_tasks = only != nullptr,
                          .steps_left = READ_STEPS};
    const bool is_jvm = export_find(process, "JNI_CreateJavaVM") != 0;

    note[0] = '\0';
    if (!is_jvm && export_find(process, "napi_module_register") != 0) {
        (void)snprintf(note, LINUX_NOTE_BYTES,
                       "Octo cannot read the frames or the pending promises of Node.js");
        return LANGUAGE_UNREAD;
    }
    struct guest_thread *const threads = calloc(process->computer->thread_count, sizeof *threads);
    octo_assert(threads != NULL);
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        if (is_jvm && only != nullptr && thread != only)
            continue;
        const struct stack_frame frame = tracer_frame(thread->tracee);
        octo_assert(guest.thread_count < process->computer->thread_count);
        threads[guest.thread_count++] =
            (struct guest_thread){thread->id, frame.address, frame.stack,
                                  tracer_thread_pointer(thread->tracee), frame.base};
    }
    guest.threads = threads;
    const uint64_t runtime = is_jvm ? 0 : export_find(process, "_PyRuntime");
    const enum language language = is_jvm         ? java_visit(process, &guest, note)
                                   : runtime != 0 ? python_visit(process, &guest, runtime, note)
                                                  : go_visit(process, &guest, note);
    if (guest.steps_left == 0)
        (void)snprintf(note, LINUX_NOTE_BYTES, "it has more stacks than Octo reads");
    guest_release(&guest);
    free(threads);
    return language;
}

/* ---- The summary ----------------------------------------------------------------------------- */

struct look {
    struct stack_summary *summary;
    const struct process *process;
    bool has_helpers;          /* See is_helper. */
    bool is_told[THREADS_MAX]; /* by the slot of a thread */
};

static struct stack_origin origin_of(const struct process *process)
{
    return (struct stack_origin){process->computer->number, process->name};
}

static void stack_take(void *context, const struct source_stack *stack)
{
    struct look *const look = context;
    const struct thread *const thread =
        stack->thread != 0 ? thread_find(look->process->computer, stack->thread) : NULL;
    struct thread_activity activity;

    if (thread != NULL) {
        activity = thread_activity(thread);
        activity.is_helper = look->has_helpers && activity.call != NULL && activity.holder == 0 &&
                             strcmp(activity.call, "futex") == 0;
        look->is_told[thread->slot] = true;
    }
    summary_add(look->summary, origin_of(look->process), stack, thread != NULL ? &activity : NULL);
}

/* Stored plans rest on place_is_library, so that cannot learn these. */
static bool place_is_own(const char *place)
{
    static const char *const starts[] = {"_start ", "start_thread ", "clone", "__",
                                         "alloc::", "tokio::", "mio::", "parking_lot",
                                         "test::", "the vDSO", "ld-musl-",
                                         /* These are the threads of jemalloc. */
                                         "background_work_sleep", "background_thread_entry"};
    const char *const name = place + (place[0] == '<');

    return !place_is_library(name) && !begins_with_any(name, starts, COUNT(starts)) &&
           strstr(place, "(ld-") == NULL;
}

static void native_take(struct look *look, const struct thread *thread)
{
    struct stack_frame frames[NATIVE_FRAMES_MAX];
    const uint32_t count = stack_read(thread, frames, NATIVE_FRAMES_MAX);
    struct source_stack stack = {OWNER_THREAD, (uint64_t)thread->id, thread->id, .count = count};

    for (uint32_t i = 0; i < count; i++)
        stack.frames[i].is_own =
            place_is_own(place_name(thread->process, frames[i].address, stack.frames[i].function));
    stack_take(look, &stack);
}

static bool has_child(const struct process *process)
{
    for (const struct process *other = process->computer->processes; other != NULL;
         other = other->next) {
        if (other->parent == process && other->threads != NULL)
            return true;
    }
    return false;
}

/* A shell, or a program such as `timeout` or `tini`, only waits for the program that matters. */
static bool is_wrapper(const struct process *process)
{
    static const char *const shells[] = {"/sh", "/dash", "/bash", "/ash", "/zsh", "/busybox"};
    const struct thread_activity activity = thread_activity(process->threads);
    char path[PATH_BYTES];

    if (process->threads->next != NULL || activity.call == NULL || !has_child(process))
        return false;
    for (size_t i = 0; i < COUNT(shells) && process->program != NULL; i++) {
        if (inode_path(process->program, path) && strcmp(strrchr(path, '/'), shells[i]) == 0)
            return true;
    }
    return strncmp(activity.call, "wait", 4) == 0 || strncmp(activity.call, "rt_sig", 6) == 0;
}

/* A thread that spins may be the event loop. */
static bool has_event_loop(const struct process *process)
{
    static const char *const calls[] = {"accept", "epoll_"};

    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        const struct thread_activity activity = thread_activity(thread);
        if (activity.call != NULL ? begins_with_any(activity.call, calls, COUNT(calls))
                                  : activity.is_stuck)
            return true;
    }
    return false;
}

/* A thread that has no frames of Python belongs to a native library. */
static void process_look(struct stack_summary *summary, const struct process *process)
{
    struct look look = {.summary = summary, .process = process};
    char note[LINUX_NOTE_BYTES];
    const enum language language = language_stacks(process, nullptr, stack_take, &look, note);

    if (note[0] != '\0')
        summary_note(summary, origin_of(process), note);
    if (language == LANGUAGE_GO || language == LANGUAGE_JAVA || language == LANGUAGE_UNREAD ||
        (language == LANGUAGE_NATIVE && is_wrapper(process)))
        return;
    look.has_helpers = language == LANGUAGE_PYTHON || has_event_loop(process);
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        if (!look.is_told[thread->slot])
            native_take(&look, thread);
    }
}

uint64_t linux_stacks(struct linux_model *model, const bool computers[LINUX_COMPUTERS], char *text,
                      size_t size)
{
    struct stack_summary summary = {.count = 0};
    const char *names[LINUX_COMPUTERS] = {NULL};

    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        if (!computers[i] || model->computers[i] == NULL)
            continue;
        names[i] = model->computers[i]->name;
        for (const struct process *process = model->computers[i]->processes; process != NULL;
             process = process->next) {
            if (process->threads != NULL)
                process_look(&summary, process);
        }
    }
    const uint64_t hidden = summary_end(&summary, names, text, size);
    names_clean(text);
    return hidden;
}

/* This copies all processes of a computer, with their threads, memory and open files. */
#include "sim/programs/linux/maps.h"
#include "sim/programs/linux/starts.h"
#include "sim/programs/tracer/copies.h"

#include <sys/syscall.h>

/* ---- What can be copied ---------------------------------------------------------------------- */

/* These have no state beyond struct file. */
static bool is_plain(const struct file *file)
{
    if (file->kind == &regular_kind)
        return !file_allows(file, true) && !file->reports;
    return file->kind == &terminal_kind || file->kind == &null_kind || file->kind == &zero_kind ||
           file->kind == &random_kind || file->kind == &proc_kind ||
           (file->kind == &directory_kind && file->listing == NULL);
}

static const char *file_obstacle(const struct file *file)
{
    if (file != NULL && file->kind->type == S_IFSOCK)
        return socket_is_idle_pair(file) ? NULL : "it has a socket";
    if (file == NULL || is_plain(file) || (file->kind->duplicate != NULL && file->inode == NULL))
        return NULL;
    return "it has a special file open";
}

static const char *process_obstacle(const struct process *process)
{
    const char *why = NULL;

    if (process->threads == NULL)
        return NULL;
    if (process->owner != process->computer->number)
        return "another command runs beside it";
    if (process->threads->id != process->id)
        return "its first thread has ended";
    if (process->space->users > 1 || process->vfork_parent != NULL)
        return "it is in vfork";
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        if (process->pending != NULL || thread->pending != NULL || thread->call.kind == STOP_FAULT)
            return "a signal is pending";
        why = why != NULL ? why : file_obstacle(thread->file);
    }
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (map->stores)
            return "it has shared memory";
    }
    for (uint32_t i = 0; i < process->descriptor_count && why == NULL; i++)
        why = file_obstacle(process->descriptors[i].file);
    return why;
}

const char *processes_obstacle(const struct computer *computer)
{
    const char *why = NULL;

    for (const struct process *process = computer->processes; process != NULL && why == NULL;
         process = process->next)
        why = process_obstacle(process);
    return why;
}

/* ---- Files ----------------------------------------------------------------------------------- */

struct duplicates {
    struct computer *computer; /* that gets them */
    struct file_pair {
        struct file_pair *next;
        const struct file *original;
        struct file *copy;
    } * pairs; /* They last until the model's next item. */
};

static struct byte_string string_duplicate(struct linux_model *model, struct byte_string string)
{
    if (string.bytes != NULL)
        string.bytes = memcpy(model_alloc(model, string.capacity + 1), string.bytes, string.size);
    return string;
}

void *duplicate_create(struct duplicates *all, const struct file *file, size_t size)
{
    struct linux_model *const model = all->computer->model;
    struct file *const copy = memcpy(model_alloc(model, size), file, size);
    struct file_pair *const pair = model_alloc(model, sizeof *pair);

    octo_assert(file->locks == NULL);
    copy->computer = all->computer;
    copy->references = 0;
    copy->watches = NULL;
    copy->contents = string_duplicate(model, file->contents);
    *pair = (struct file_pair){all->pairs, file, copy};
    model_free(model, all->pairs = pair);
    return copy;
}

struct file *duplicate_of(struct duplicates *all, const struct file *file)
{
    for (const struct file_pair *pair = all->pairs; pair != NULL; pair = pair->next) {
        if (pair->original == file)
            return pair->copy;
    }
    if (file->kind->duplicate != NULL)
        return file->kind->duplicate(all, file);
    if (file->kind == &regular_kind)
        file->inode->opened++;
    return duplicate_create(all, file, sizeof *file);
}

/* Returns a new reference, or NULL for NULL. */
static struct file *duplicate_held(struct duplicates *all, const struct file *file)
{
    struct file *const copy = file != NULL ? duplicate_of(all, file) : NULL;

    if (copy != NULL)
        copy->references++;
    return copy;
}

/* ---- Processes ------------------------------------------------------------------------------- */

/* The advice about fork is meant for the program's own forks. */
static void advice_set(struct tracee *tracee, const struct address_space *space, bool on)
{
    FOR_MAPS (map, space, ALL_ADDRESSES) {
        uint64_t arguments[6] = {map->start, map->end - map->start,
                                 on ? MADV_DONTFORK : MADV_DOFORK};
        if (map->skips_fork)
            (void)tracer_memory_call(tracee, SYS_madvise, arguments);
        arguments[2] = on ? MADV_WIPEONFORK : MADV_KEEPONFORK;
        if (map->wiped_by_fork)
            (void)tracer_memory_call(tracee, SYS_madvise, arguments);
    }
}

/* The ID is in the keys of futexes. No two spaces that have it run at the same time. */
static void space_duplicate(struct duplicates *all, struct process *copy,
                            const struct process *process)
{
    space_inherit(copy, process, false);
    copy->space->id = process->space->id;
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (map->skips_fork)
            maps_insert(copy->space, *map);
    }
    FOR_MAPS (map, copy->space, ALL_ADDRESSES) {
        struct file *const original = map->file;
        map->file = duplicate_held(all, original);
        if (original != NULL)
            file_release(original);
    }
}

static bool threads_duplicate(struct duplicates *all, struct process *copy,
                              const struct process *process)
{
    struct thread **link = &copy->threads;

    advice_set(process->threads->tracee, process->space, false);
    struct tracee *const first = tracer_duplicate(process->threads->tracee, NULL);
    advice_set(process->threads->tracee, process->space, true);
    if (first == NULL)
        return false;
    advice_set(first, process->space, true);
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        struct tracee *const tracee =
            thread == process->threads ? first : tracer_duplicate(thread->tracee, first);
        if (tracee == NULL)
            return false;
        struct thread *const made = *link = model_alloc(all->computer->model, sizeof *made);
        *made = *thread;
        made->next = NULL;
        made->process = copy;
        made->computer = all->computer;
        made->tracee = tracee;
        made->file = duplicate_held(all, thread->file);
        all->computer->thread_count++;
        link = &made->next;
    }
    return true;
}

/* A parent precedes its children in the list. */
static bool process_duplicate(struct duplicates *all, const struct process *process)
{
    struct computer *const computer = all->computer;
    struct process *const copy = model_alloc(computer->model, sizeof *copy);
    struct process **link = &computer->processes;

    *copy = *process;
    copy->next = NULL;
    copy->computer = computer;
    copy->threads = NULL;
    copy->space = NULL;
    for (; *link != NULL; link = &(*link)->next) {
        if (process->parent != NULL && (*link)->id == process->parent->id)
            copy->parent = *link;
    }
    if (process->parent_thread != NULL)
        copy->parent_thread = thread_find(computer, process->parent_thread->id);
    *link = copy;
    computer->process_count++;
    if (process->threads == NULL)
        return true;
    for (uint32_t i = 0; i < 2; i++)
        copy->lines[i] = string_duplicate(computer->model, process->lines[i]);
    copy->descriptors =
        model_alloc(computer->model, process->descriptor_count * sizeof *copy->descriptors);
    for (uint32_t i = 0; i < process->descriptor_count; i++)
        copy->descriptors[i] =
            (struct descriptor){duplicate_held(all, process->descriptors[i].file),
                                process->descriptors[i].closes_on_exec};
    space_duplicate(all, copy, process);
    return threads_duplicate(all, copy, process);
}

bool processes_duplicate(struct computer *to, const struct computer *from)
{
    struct duplicates all = {.computer = to};

    octo_assert(to->processes == NULL);
    octo_assert(to->input == NULL);
    to->input = duplicate_held(&all, from->input);
    for (const struct process *process = from->processes; process != NULL;
         process = process->next) {
        if (!process_duplicate(&all, process)) {
            processes_discard(to);
            return false;
        }
    }
    return true;
}

void processes_discard(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    struct process *process = computer->processes;

    computer->processes = NULL; /* so that the end of a file wakes no thread */
    computer->process_count = computer->thread_count = 0;
    for (; process != NULL; process = process->next) {
        model_free(model, process);
        if (process->space == NULL)
            continue;
        if (process->threads != NULL)
            tracer_kill(process->threads->tracee);
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            if (thread->file != NULL)
                file_release(thread->file);
            model_free(model, thread);
        }
        model_free(model, process->lines[0].bytes);
        model_free(model, process->lines[1].bytes);
        descriptors_close(process, false);
        space_release(process);
    }
    if (computer->input != NULL)
        file_release(computer->input);
    computer->input = NULL;
}

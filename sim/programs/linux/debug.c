#include "sim/programs/linux/debug.h"

#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/tracer/storage.h"

static_assert(sizeof((struct linux_code *)NULL)->name == PLACE_BYTES, "a place fits");

static const struct linux_model *followed;
static linux_follower *follow;

static struct linux_thread view_of(struct thread *thread)
{
    const struct process *const process = thread != NULL ? thread->process : NULL;

    if (process == NULL)
        return (struct linux_thread){.self = NULL};
    return (struct linux_thread){.self = thread,
                                 .tracee = thread->tracee,
                                 .computer = thread->computer->number,
                                 .id = thread->id,
                                 .process = process->id,
                                 .parent = process->parent != NULL ? process->parent->id : INIT_ID,
                                 .space = process->space->id,
                                 .cpu_ns = process->cpu_ns,
                                 .name = thread->name,
                                 .process_name = process->name};
}

void linux_follow(const struct linux_model *model, linux_follower *follower)
{
    followed = model;
    follow = follower;
}

void linux_moment_tell(struct thread *thread, enum linux_moment moment)
{
    if (model_of(thread) != followed)
        return;
    const struct linux_thread view = view_of(thread);
    follow(moment, &view);
}

bool linux_thread_next(const struct linux_model *model, uint32_t computer,
                       struct linux_thread *thread)
{
    const struct thread *const last = thread->self;
    struct thread *next = last != NULL ? last->next : NULL;

    if (model->computers[computer] == NULL)
        return false;
    for (const struct process *process = last != NULL ? last->process->next
                                                      : model->computers[computer]->processes;
         next == NULL && process != NULL; process = process->next)
        next = process->threads;
    *thread = view_of(next);
    return next != NULL;
}

void linux_thread_state(const struct linux_thread *thread, char *text, size_t size)
{
    struct byte_string state = {NULL, 0, 0};

    thread_state_add(&state, thread->self);
    (void)snprintf(text, size, "%s", state.bytes);
    model_free(model_of(thread->self), state.bytes);
}

void linux_thread_program(const struct linux_thread *thread, char path[LINUX_PATH_BYTES])
{
    const struct inode *const program = thread->self->process->program;

    if (program == NULL || !inode_path(program, path))
        (void)snprintf(path, LINUX_PATH_BYTES, "/proc/%d/exe", thread->process);
}

size_t linux_thread_read(const struct linux_thread *thread, uint64_t address, void *bytes,
                         size_t size)
{
    const struct address_space *const space = thread->self->process->space;
    uint8_t *const to = bytes;
    size_t done = 0;

    while (done < size) {
        const size_t part = octo_min_u64(size - done, PAGE_BYTES - (address + done) % PAGE_BYTES);
        if (!tracer_read(thread->tracee, address + done, to + done, part))
            break;
        done += part;
    }
    for (size_t i = 0; i < done; i++) {
        const struct breakpoint *const breakpoint = breakpoint_find(space, address + i);
        if (breakpoint != NULL && breakpoint->owners != 0 && !breakpoint->is_generated)
            to[i] = breakpoint->before;
    }
    return done;
}

uint32_t linux_thread_stack(const struct linux_thread *thread, struct stack_frame *frames,
                            uint32_t most)
{
    return stack_read(thread->self, frames, most);
}

void linux_language_stacks(const struct linux_thread *thread, linux_stack_visitor *visit,
                           void *context, char note[LINUX_NOTE_BYTES])
{
    (void)language_stacks(thread->self->process, nullptr, visit, context, note);
}

void linux_thread_code(const struct linux_thread *thread, uint64_t address, struct linux_code *code)
{
    const struct process *const process = thread->self->process;
    const struct map *const map = maps_find(process->space, address);

    (void)place_name(process, address, code->name);
    code->handle = map != NULL && map->inode != NULL ? map->inode->handle : NO_HANDLE;
    code->offset = map != NULL ? map->offset + (address - map->start) : 0;
}

/* The first read of a file of /proc writes all its contents. */
static int proc_copy(struct thread *thread, struct inode *inode)
{
    struct file file = {.kind = &proc_kind, .computer = thread->computer, .inode = inode};
    uint8_t first;

    if (proc_kind.read(&file, &(struct transfer){.thread = thread, .bytes = &first, .size = 1}) < 0)
        return NO_HANDLE;
    const int handle = storage_create();
    return handle >= 0 && storage_write(handle, 0, file.contents.bytes, file.contents.size) >= 0
               ? handle
               : NO_HANDLE;
}

int linux_thread_open(const struct linux_thread *thread, const char *path)
{
    struct place place;

    if (path_resolve(thread->self, HERE, path, RESOLVE_FOLLOW, &place) != 0 ||
        place.inode == NULL || !S_ISREG(place.inode->mode))
        return NO_HANDLE;
    if (place.inode->proc.entry != NULL)
        return proc_copy(thread->self, place.inode);
    return inode_open(thread->self, place.inode) == 0 ? place.inode->handle : NO_HANDLE;
}

struct linux_observer *linux_detach(struct linux_model *model)
{
    struct linux_observer *const observer = model_alloc(model, sizeof *observer);

    for (uint32_t id = 1; id <= model->world->options.node_count; id++)
        model->computers[id]->spared = true;
    *observer = *model->settings.observer;
    model->settings.observer = observer;
    return observer;
}

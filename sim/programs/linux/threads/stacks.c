/* This tells the user where threads are, and what they wait for. */
#include "sim/programs/linux/threads/threads.h"

#include <inttypes.h>
#include <sys/syscall.h>

#define FRAMES_MAX  16u
#define WAITS_LEAST 3u  /* After so many waits of a thread, one is unusually long */
#define LONG_FACTOR 10u /* if it takes this many times the longest, and at least a second. */

const char *place_name(const struct process *process, uint64_t address, char text[PLACE_BYTES])
{
    const struct map *const map = maps_find(process->space, address);
    char path[PATH_BYTES], function[PLACE_BYTES - 48];

    if (map == NULL || map->inode == NULL || !inode_path(map->inode, path)) {
        (void)snprintf(text, PLACE_BYTES, "%s at %#" PRIx64,
                       map == NULL                   ? "no code"
                       : map->kind == KIND_SIMULATOR ? "the vDSO"
                                                     : "generated code",
                       address);
        return text;
    }
    const uint64_t offset = map->offset + (address - map->start);
    const char *const file = strrchr(path, '/') + 1;
    if (tracer_function(map->inode->handle, offset, function, sizeof function))
        (void)snprintf(text, PLACE_BYTES, "%s (%.40s)", function, file);
    else
        (void)snprintf(text, PLACE_BYTES, "%.40s+%#" PRIx64, file, offset);
    return text;
}

/* ---- Stacks ---------------------------------------------------------------------------------- */

static bool is_code(const struct map *map)
{
    return map != NULL && (map->protection & PROT_EXEC) != 0;
}

uint32_t stack_read(const struct thread *thread, struct stack_frame *frames, uint32_t most)
{
    struct stack_frame frame = tracer_frame(thread->tracee);
    uint32_t count = 0;

    for (bool more = true; more && count < most;) {
        const bool calls = count > 0 && !tracer_unwind_signal(thread->tracee, &frame);
        frame.address -= calls || (count == 0 && thread->retry);
        const struct map *const map = maps_find(thread->process->space, frame.address);
        if (calls && !is_code(map))
            break;
        frames[count++] = frame;
        if (is_code(map)) {
            more =
                tracer_unwind(thread->tracee, map->inode != NULL ? map->inode->handle : NO_HANDLE,
                              map->offset + (frame.address - map->start), &frame);
        } else { /* A call through a bad pointer has only pushed its return address. */
            more = tracer_read(thread->tracee, frame.stack, &frame.address, sizeof frame.address);
            frame.stack += sizeof frame.address;
        }
    }
    return count;
}

void names_clean(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text != '\n' && (*text < ' ' || *text > '~'))
            *text = '?';
    }
}

bool place_is_library(const char *place)
{
    static const char *const prefixes[] = {"std::",    "core::",    "__gthread", "__gnu_cxx::",
                                           "runtime.", "internal/", "sync.",     "context."};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        if (strncmp(place, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    }
    return strstr(place, "libc.so") != NULL || strstr(place, "libstdc++") != NULL ||
           strstr(place, "libpthread") != NULL;
}

/* Names the innermost frame that is not `skipped`, or else the innermost of all. */
static const char *place_outside(const struct thread *thread, bool (*skipped)(const char *),
                                 char text[PLACE_BYTES])
{
    struct stack_frame frames[FRAMES_MAX];
    const uint32_t count = stack_read(thread, frames, FRAMES_MAX);

    for (uint32_t i = 0; i < count; i++) {
        if (!skipped(place_name(thread->process, frames[i].address, text)))
            return text;
    }
    return place_name(thread->process, frames[0].address, text);
}

static bool place_wraps_calls(const char *place)
{
    static const char *const go[] = {"syscall.", "os.", "net.", "io.", "bufio."};

    for (size_t i = 0; i < sizeof go / sizeof go[0]; i++) {
        if (strncmp(place, go[i], strlen(go[i])) == 0)
            return true;
    }
    return place_is_library(place);
}

const char *thread_own_place(const struct thread *thread, char text[PLACE_BYTES])
{
    return place_outside(thread, place_wraps_calls, text);
}

void thread_place(const struct thread *thread, char *text, size_t size)
{
    struct stack_frame frame;
    char inner[PLACE_BYTES], outer[PLACE_BYTES];

    (void)stack_read(thread, &frame, 1);
    (void)place_name(thread->process, frame.address, inner);
    if (strcmp(inner, place_outside(thread, place_is_library, outer)) == 0)
        (void)snprintf(text, size, "%s", inner);
    else
        (void)snprintf(text, size, "%s, called from %s", inner, outer);
}

/* ---- Waits ----------------------------------------------------------------------------------- */

static bool waits_for_ever(const struct thread *thread)
{
    return thread->retry && thread->wait == WAIT_FUTEX && !thread->futex.woken &&
           thread->deadline == OCTO_NEVER;
}

/* Returns the thread that holds the lock for which a thread waits, or whose end it awaits, or NULL.
 * A contended mutex of glibc has the value 2, and its owner in its third word. */
static const struct thread *thread_awaited(const struct thread *thread, bool *joins)
{
    int32_t words[3] = {0};

    *joins = false;
    if (!thread->retry || thread->wait != WAIT_FUTEX)
        return NULL;
    for (const struct thread *other = thread->process->threads; other != NULL;
         other = other->next) {
        if (other->clear_id_at == thread->futex.address) {
            *joins = true;
            return other;
        }
    }
    (void)guest_read(thread, thread->futex.address, words, sizeof words);
    const int owner = thread->futex.owner != 0 ? thread->futex.owner : words[0] == 2 ? words[2] : 0;
    return owner > 0 ? thread_find(thread->computer, owner) : NULL;
}

static bool is_in_cycle(const struct thread *thread)
{
    const struct thread *at = thread;
    bool joins;

    for (uint32_t i = 0; i < thread->computer->thread_count; i++) {
        at = waits_for_ever(at) ? thread_awaited(at, &joins) : NULL;
        if (at == NULL || at == thread)
            break;
    }
    return at == thread;
}

void thread_state_add(struct byte_string *text, const struct thread *thread)
{
    struct linux_model *const model = model_of(thread);
    bool joins;
    const struct thread *const other = thread_awaited(thread, &joins);

    if (joins)
        string_add(model, text, "waits for thread %d to end", other->id);
    else if (other != NULL)
        string_add(model, text, "waits for the lock at %#" PRIx64 ", which thread %d holds",
                   thread->futex.address, other->id);
    else if (thread->retry && thread->wait == WAIT_FUTEX)
        string_add(model, text, "waits for the futex at %#" PRIx64, thread->futex.address);
    else if (thread->retry)
        string_add(model, text, "waits in %s", tracer_call_name(thread->call.number));
    else
        string_add(model, text, thread->spins > 0 ? "spins" : "runs");
    if (thread->retry && thread->deadline != OCTO_NEVER)
        string_add(model, text, ", with a timeout");
}

struct thread_activity thread_activity(const struct thread *thread)
{
    struct byte_string spin = {NULL, 0, 0};
    const bool spins = spin_add(&spin, thread), waits = thread->retry && !spins;
    const uint64_t call = thread->call.number;
    const octo_time_ns waited_ns = model_of(thread)->world->now - thread->waits.began;
    bool joins;
    const struct thread *const other = thread_awaited(thread, &joins);

    model_free(model_of(thread), spin.bytes);
    return (struct thread_activity){
        .call = waits ? tracer_call_name(call) : NULL,
        .has_timeout = thread->deadline != OCTO_NEVER,
        .reads_input =
            waits && (call == SYS_read || call == SYS_readv) && (int)thread->call.arguments[0] == 0,
        .is_overdue = waits && thread->waits.count >= WAITS_LEAST && waited_ns >= OCTO_SECOND &&
                      waited_ns / LONG_FACTOR >= thread->waits.longest_ns,
        .is_stuck = spins || is_in_cycle(thread),
        .holder = other != NULL && !joins ? other->id : 0,
        .joined = other != NULL && joins ? other->id : 0};
}

/* False: the process has no deadlock. */
static bool deadlock_add(struct byte_string *text, const struct process *process)
{
    struct linux_model *const model = process->computer->model;
    const size_t before = text->size;
    bool all = process->threads != NULL;

    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        all &= waits_for_ever(thread);
        if (!is_in_cycle(thread))
            continue;
        string_add(model, text, "%s thread %d ", text->size == before ? ":" : ", and", thread->id);
        thread_state_add(text, thread);
    }
    if (all && text->size == before)
        string_add(model, text, ": every thread waits for a futex, without a timeout");
    return text->size > before;
}

/* False: no thread spins. */
static bool spinner_add(struct byte_string *text, const struct computer *computer)
{
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (const struct thread *thread = process->threads; thread != NULL;
             thread = thread->next) {
            if (spin_add(text, thread))
                return true;
        }
    }
    return false;
}

bool linux_deadlock(struct linux_model *model, uint32_t computer, char *text, size_t size)
{
    struct byte_string found = {NULL, 0, 0};
    const struct process *process = model->computers[computer]->processes;

    while (process != NULL && !deadlock_add(&found, process))
        process = process->next;
    if (process != NULL)
        (void)snprintf(text, size, "%s on %s has a deadlock%s", process->name,
                       process->computer->name, found.bytes);
    const bool spins = process == NULL && spinner_add(&found, model->computers[computer]);
    if (spins) {
        names_clean(found.bytes);
        (void)snprintf(text, size, "%s", found.bytes);
    }
    model_free(model, found.bytes);
    return process != NULL || spins;
}

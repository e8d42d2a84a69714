/* --stacks prints the stacks of all threads and goroutines of all computers. */
#include "sim/programs/debug/debug.h"

#include <inttypes.h>
#include <stdlib.h>

#define FRAMES_MAX 128u
#define SHOWN_MAX  256u

/* The first stacks of a process, to which later threads refer. */
struct shown {
    uint64_t hashes[SHOWN_MAX];
    uint64_t owners[SHOWN_MAX]; /* threads, or goroutines */
    uint32_t count;
};

struct owner {
    const char *kind;
    uint64_t id;
    const char *remark; /* or "" */
};

/* Go has no unwind table, and a function without a frame hides its caller from the frame pointers.
 */
static void hidden_caller_print(const struct linux_thread *thread, const struct stack_frame *frame,
                                uint64_t next, FILE *out)
{
    uint64_t caller;

    if (source_is_frameless(thread, frame->address) &&
        tracer_read(thread->tracee, frame->stack, &caller, sizeof caller) && caller - 1 != next)
        source_lines_print(thread, caller - 1, out);
}

/* Go runs a part of its runtime, such as the end of a panic, on the stack of the thread. The frame
 * pointers lead from there to that of the goroutine. Returns the new count. */
static uint32_t goroutine_add(const struct linux_thread *thread, struct stack_frame *frames,
                              uint32_t count)
{
    struct linux_code code;
    struct {
        uint64_t base, address;
    } saved = {frames[count - 1].base, 0};

    linux_thread_code(thread, frames[count - 1].address, &code);
    if (strstr(code.name, "runtime.systemstack") != code.name)
        return count;
    while (count <= FRAMES_MAX && tracer_read(thread->tracee, saved.base, &saved, sizeof saved))
        frames[count++].address = saved.address - 1;
    return count;
}

static void frames_print(const struct linux_thread *thread, FILE *out)
{
    struct stack_frame frames[FRAMES_MAX + 1];
    const uint32_t count =
        goroutine_add(thread, frames, linux_thread_stack(thread, frames, FRAMES_MAX + 1));

    for (uint32_t i = 0; i < count && i < FRAMES_MAX; i++) {
        source_lines_print(thread, frames[i].address, out);
        if (i == 0)
            hidden_caller_print(thread, frames, count > 1 ? frames[1].address : 0, out);
    }
    if (count > FRAMES_MAX)
        fputs("    ...\n", out);
}

/* Ends the line of a thread or goroutine, and adds its frames unless an earlier one has the same.
 * One with a remark always has them. */
static void stack_print(const char *frames, struct shown *shown, struct owner owner, FILE *out)
{
    const uint64_t hash = octo_hash(frames, strlen(frames), 0);
    uint32_t same = 0;

    while (same < shown->count && shown->hashes[same] != hash)
        same++;
    if (same < shown->count && owner.remark[0] == '\0')
        fprintf(out, "; the same stack as %s %" PRIu64 "\n", owner.kind, shown->owners[same]);
    else
        fprintf(out, "%s\n%s", owner.remark, frames);
    if (same == shown->count && same < SHOWN_MAX) {
        shown->hashes[same] = hash;
        shown->owners[shown->count++] = owner.id;
    }
}

static void thread_print(const struct linux_thread *thread, struct shown *shown, FILE *out)
{
    const bool stopped = thread->self == followed.thread.self;
    char state[128], *text = NULL;
    size_t size = 0;
    FILE *const frames = open_memstream(&text, &size);

    octo_assert(frames != NULL);
    frames_print(thread, frames);
    const bool written = fclose(frames) == 0;
    octo_assert(written);
    linux_thread_state(thread, state, sizeof state);
    fprintf(out, "  thread %d (%s) %s", thread->id, thread->name, state);
    stack_print(
        text, shown,
        (struct owner){"thread", (uint64_t)thread->id, stopped ? "; the run has stopped here" : ""},
        out);
    free(text);
}

/* ---- Goroutines that are on no thread -------------------------------------------------------- */

/* These index the words of runtime.g. Releases of Go differ in the words after G_PC. In all of
 * them, the saved frame pointer is the first there that points into the stack, and the status and
 * the ID are the second and third word after the last that points to the top of the stack. */
enum { G_LOW = 0, G_HIGH = 1, G_PC = 8, G_FIRST_BASE = 12, G_LAST_TOP = 18, G_WORDS = 22 };
enum { G_RUNNABLE = 1, G_WAITING = 4, G_PREEMPTED = 9, G_STATUS_MASK = 0xfff };
#define G_TOP_BYTES    64u
#define GOROUTINES_MAX 100000u

/* Writes the frames, and returns whether any is outside of the runtime. */
static bool parked_frames_print(const struct linux_thread *thread, const uint64_t *words, FILE *out)
{
    const uint64_t first = words[G_FIRST_BASE];
    struct {
        uint64_t base, address;
    } saved = {first >= words[G_LOW] && first < words[G_HIGH] ? first : words[G_FIRST_BASE + 1],
               words[G_PC]};
    struct linux_code code;
    bool is_users = false;

    for (uint32_t count = 0; count < FRAMES_MAX; count++) {
        linux_thread_code(thread, saved.address - (saved.base != 0 || count > 0), &code);
        is_users |= strncmp(code.name, "runtime.", 8) != 0;
        source_lines_print(thread, saved.address - (saved.base != 0 || count > 0), out);
        if (saved.base < words[G_LOW] || saved.base >= words[G_HIGH] ||
            !tracer_read(thread->tracee, saved.base, &saved, sizeof saved))
            return is_users;
    }
    fputs("    ...\n", out);
    return is_users;
}

static void goroutine_print(const struct linux_thread *thread, const uint64_t *words,
                            struct shown *shown, FILE *out)
{
    uint32_t top = G_LAST_TOP;

    while (top > G_FIRST_BASE && words[G_HIGH] - words[top] > G_TOP_BYTES)
        top--;
    const uint64_t status = words[top + 2] & G_STATUS_MASK, id = words[top + 3];
    if (top == G_FIRST_BASE ||
        (status != G_RUNNABLE && status != G_WAITING && status != G_PREEMPTED))
        return;
    char *text = NULL;
    size_t size = 0;
    FILE *const frames = open_memstream(&text, &size);
    octo_assert(frames != NULL);
    const bool is_users = parked_frames_print(thread, words, frames);
    const bool written = fclose(frames) == 0;
    octo_assert(written);
    if (is_users) {
        fprintf(out, "  goroutine %" PRIu64 " %s", id, status == G_WAITING ? "waits" : "can run");
        stack_print(text, shown, (struct owner){"goroutine", id, ""}, out);
    }
    free(text);
}

/* Returns the address of the runtime's list of goroutines, or 0 if the thread shows none. */
static uint64_t goroutines_find(const struct linux_thread *thread)
{
    struct stack_frame frames[FRAMES_MAX];
    const uint32_t count = linux_thread_stack(thread, frames, FRAMES_MAX);
    struct linux_code code;

    for (uint32_t i = 0; i < count; i++) {
        linux_thread_code(thread, frames[i].address, &code);
        if (strncmp(code.name, "runtime.", 8) == 0)
            return source_variable_find(thread, frames[i].address, "runtime.allgs");
    }
    return 0;
}

static void goroutines_print(const struct linux_thread *thread, uint64_t list, FILE *out)
{
    struct shown shown = {.count = 0};
    uint64_t slice[2], address, words[G_WORDS];

    if (list == 0 || !tracer_read(thread->tracee, list, slice, sizeof slice))
        return;
    for (uint64_t i = 0; i < slice[1] && i < GOROUTINES_MAX; i++) {
        if (tracer_read(thread->tracee, slice[0] + i * sizeof address, &address, sizeof address) &&
            tracer_read(thread->tracee, address, words, sizeof words))
            goroutine_print(thread, words, &shown, out);
    }
}

/* ---- The whole ------------------------------------------------------------------------------- */

static void computer_print(uint32_t computer, FILE *out)
{
    struct linux_thread thread = {.self = NULL};
    char path[LINUX_PATH_BYTES];
    struct shown shown = {.count = 0};
    struct linux_thread last = thread;
    uint64_t goroutines = 0;
    int process = 0;

    while (linux_thread_next(followed.model, computer, &thread)) {
        if (thread.process != process) {
            goroutines_print(&last, goroutines, out);
            goroutines = 0;
            process = thread.process;
            shown.count = 0;
            linux_thread_program(&thread, path);
            fprintf(out, "\n%s process %d: %s\n", linux_name(followed.model, computer), process,
                    path);
        }
        thread_print(&thread, &shown, out);
        goroutines = goroutines != 0 ? goroutines : goroutines_find(&thread);
        last = thread;
    }
    goroutines_print(&last, goroutines, out);
    if (process == 0 && computer <= followed.world->options.node_count)
        fprintf(out, "\n%s has no process\n", linux_name(followed.model, computer));
}

/* Programs choose their names, so control characters are replaced. */
void stacks_print(FILE *out)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const all = open_memstream(&text, &size);

    octo_assert(all != NULL);
    for (uint32_t computer = 1; computer < LINUX_COMPUTERS; computer++)
        computer_print(computer, all);
    const bool written = fclose(all) == 0;
    octo_assert(written);
    for (size_t i = 0; i < size; i++)
        (void)fputc((unsigned char)text[i] < ' ' && text[i] != '\n' ? '?' : text[i], out);
    free(text);
}

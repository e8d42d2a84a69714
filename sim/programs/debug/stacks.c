/* --stacks prints the stacks of all threads, goroutines and tasks of all computers. */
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

/* ---- The stacks of Python, Go and Java ------------------------------------------------------- */

struct printing {
    struct shown shown[OWNER_TASK + 1];
    uint64_t tasks;
    FILE *out;
};

/* The runtime of Go has goroutines of its own, which are left out. */
static void language_stack_print(void *context, const struct source_stack *stack)
{
    static const char *const kinds[] = {[OWNER_THREAD] = "Python in thread",
                                        [OWNER_GOROUTINE] = "goroutine",
                                        [OWNER_TASK] = "task"};
    struct printing *const printing = context;
    const char *const kind = stack->is_java ? "Java in thread" : kinds[stack->owner];
    const uint64_t id = stack->owner == OWNER_TASK ? ++printing->tasks : stack->id;
    bool is_users = stack->owner != OWNER_GOROUTINE;
    char *text = NULL;
    size_t size = 0;
    FILE *const frames = open_memstream(&text, &size);

    octo_assert(frames != NULL);
    for (const struct source_frame *frame = stack->frames; frame < stack->frames + stack->count;
         frame++) {
        is_users |= strncmp(frame->function, "runtime.", 8) != 0;
        if (frame->file[0] == '\0')
            fprintf(frames, "    %s\n", frame->function);
        else
            fprintf(frames, "    %s at %s:%" PRIu32 "\n", frame->function, frame->file,
                    frame->line);
    }
    fputs(stack->is_cut ? "    ...\n" : "", frames);
    const bool written = fclose(frames) == 0;
    octo_assert(written);
    if (is_users) {
        fprintf(printing->out, "  %s %" PRIu64, kind, id);
        if (stack->thread == 0)
            fputs(stack->is_parked ? " waits" : " can run", printing->out);
        else if (stack->owner == OWNER_GOROUTINE)
            fprintf(printing->out, " is on thread %d", stack->thread);
        stack_print(text, &printing->shown[stack->owner], (struct owner){kind, id, ""},
                    printing->out);
    }
    free(text);
}

static void language_print(const struct linux_thread *thread, FILE *out)
{
    struct printing printing = {.out = out};
    char note[LINUX_NOTE_BYTES];

    if (thread->self == NULL)
        return;
    linux_language_stacks(thread, language_stack_print, &printing, note);
    if (note[0] != '\0')
        fprintf(out, "  %s\n", note);
}

/* ---- The whole ------------------------------------------------------------------------------- */

static void computer_print(uint32_t computer, FILE *out)
{
    struct linux_thread thread = {.self = NULL};
    char path[LINUX_PATH_BYTES];
    struct shown shown = {.count = 0};
    struct linux_thread last = thread;
    int process = 0;

    while (linux_thread_next(followed.model, computer, &thread)) {
        if (thread.process != process) {
            language_print(&last, out);
            process = thread.process;
            shown.count = 0;
            linux_thread_program(&thread, path);
            fprintf(out, "\n%s process %d: %s\n", linux_name(followed.model, computer), process,
                    path);
        }
        thread_print(&thread, &shown, out);
        last = thread;
    }
    language_print(&last, out);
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

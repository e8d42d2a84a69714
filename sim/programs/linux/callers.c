#include "sim/programs/linux/callers.h"

#include "sim/programs/linux/network/sockets.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/world/survey.h"
#include "sim/scenario/masks.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#define FRAMES_READ   24u
#define FRAMES_SHOWN  6u
#define STEPS_TRACED  20000u /* Later calls of a thread get no callers, which bounds the cost. */
#define EXCERPT_BYTES 60u

constexpr uint32_t FRAMES_FIRST = 3; /* These mostly show whether an interpreter has called. */

/* A survey has no use for these lines. */
static bool is_wanted(const struct computer *computer)
{
    const struct octo_world *const world = computer->model->world;

    return text_watched(world) && !SURVEYS(world, traced);
}

struct thread *caller_find(const struct computer *computer)
{
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            if (thread == computer->model->stepping)
                return thread;
        }
    }
    return NULL;
}

/* ---- Callers --------------------------------------------------------------------------------- */

static bool begins_with_any(const char *text, const char *const *prefixes)
{
    while (*prefixes != NULL && strncmp(text, *prefixes, strlen(*prefixes)) != 0)
        prefixes++;
    return *prefixes != NULL;
}

/* Leaves out the path of a Go package, all but the last two parts of a path in Rust or C++, and the
 * suffix of a closure. */
static const char *name_shorten(char *name)
{
    static const char *const closures[] = {".func", ".deferwrap", ".gowrap"};
    const char *slash = memrchr(name, '/', strcspn(name, "([<"));

    if (slash != NULL && slash[1] == 'v' && isdigit((unsigned char)slash[2]))
        slash = memrchr(name, '/', (size_t)(slash - name));
    const char *start = slash != NULL ? slash + 1 : name, *last = start;
    for (size_t i = 0; i < sizeof closures / sizeof closures[0]; i++) {
        char *const suffix = strstr(start, closures[i]);
        if (suffix != NULL && isdigit((unsigned char)suffix[strlen(closures[i])]))
            *suffix = '\0';
    }
    char *const block = strstr(start, "::{{");
    if (block != NULL)
        *block = '\0';
    const char *const end = start + strcspn(start, "(<");
    for (const char *at = start; (at = strstr(at, "::")) != NULL && at + 2 < end; last = at += 2)
        start = last;
    return start;
}

/* Returns the function of a place, or NULL if that has no name, only passes a call on, or is part
 * of an interpreter. */
static const char *function_of(char *place)
{
    static const char *const wrappers[] = {
        "syscall.",   "os.",    "net.",    "io.",    "io/",     "bufio.",    "fmt.",
        "crypto/tls", "<std::", "<core::", "<&",     "alloc::", "<alloc:",   "golang.org/x/sys",
        "tokio::",    "<tokio", "mio::",   "<mio::", "_start",  "rustix::",  "testing.",
        "__rust",     "net/",   "os/",     "path/",  "log.",    "encoding/", "compress/",
        "reflect.",   NULL};
    static const char *const interpreters[] = {
        "(python", "(libpython", "(node",   "(libnode", "(libuv",   "(java", "(libjvm", "(libjava",
        "(libjli", "(libnio",    "(libnet", "(ruby",    "(libruby", "(perl", "(bash",   NULL};
    char *const file = strrchr(place, '(');

    if (file == NULL || file == place || place_is_library(place) ||
        begins_with_any(place, wrappers) || begins_with_any(file, interpreters))
        return NULL;
    file[-1] = '\0';
    return name_shorten(place);
}

struct callers {
    int thread;
    uint32_t count;
    struct text_line names;
    char last[PLACE_BYTES];
};

static void callers_add(struct callers *callers, const char *function)
{
    if (function == NULL || callers->count == FRAMES_SHOWN || strcmp(function, callers->last) == 0)
        return;
    text_add(&callers->names, "%s%s", callers->count++ > 0 ? " <- " : " in ", function);
    (void)snprintf(callers->last, sizeof callers->last, "%s", function);
}

static void source_stack_take(void *context, const struct source_stack *stack)
{
    struct callers *const callers = context;
    char function[sizeof stack->frames->function], place[PLACE_BYTES];

    for (uint32_t i = 0; i < stack->count && stack->thread == callers->thread; i++) {
        const struct source_frame *const frame = &stack->frames[i];
        const char *const slash = strrchr(frame->file, '/');
        memcpy(function, frame->function, sizeof function);
        (void)snprintf(place, sizeof place, "%.90s at %.50s:%u", name_shorten(function),
                       slash != NULL ? slash + 1 : frame->file, frame->line);
        if (frame->file[0] == '\0')
            (void)snprintf(place, sizeof place, "%.90s", frame->function);
        callers_add(callers, frame->is_own ? place : NULL);
    }
}

/* Says whether Python or Java may have called a place. A native library that Java has called keeps
 * its own names, so generated code counts only if the thread is in it. */
static bool is_of_runtime(const char *place, bool is_innermost)
{
    static const char *const files[] = {"(python",    "(libpython", "libjvm.so",
                                        "libjava.so", "libnio.so",  "libnet.so"};

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (strstr(place, files[i]) != nullptr)
            return true;
    }
    return is_innermost && strstr(place, "generated code at ") == place;
}

/* Reading a language's stacks costs more. Python and Java need it, and the delays of a test gain
 * their lines in Go. */
static struct text_line callers_read(const struct thread *thread, const char *step)
{
    struct stack_frame frames[FRAMES_READ];
    struct callers native = {.thread = thread->id}, source = native;
    char place[PLACE_BYTES], note[LINUX_NOTE_BYTES];

    bool has_source = thread->process->space->threads.is_go && strcmp(step, "delay") == 0 &&
                      thread->computer->model->settings.tests_threads;
    uint32_t count = stack_read(thread, frames, FRAMES_FIRST);
    for (uint32_t i = 0; i < count && native.count < FRAMES_SHOWN && !has_source; i++) {
        (void)place_name(thread->process, frames[i].address, place);
        has_source = is_of_runtime(place, i == 0);
        callers_add(&native, function_of(place));
        if (i + 1 == FRAMES_FIRST && !has_source)
            count = stack_read(thread, frames, FRAMES_READ);
    }
    if (has_source)
        (void)language_stacks(thread->process, thread, source_stack_take, &source, note);
    struct text_line *const names = source.count > 0 ? &source.names : &native.names;
    names_clean(names->text);
    return *names;
}

void thread_callers_trace(const struct thread *thread, const char *step)
{
    const struct computer *const computer = thread->computer;

    if (is_wanted(computer) && thread->steps <= STEPS_TRACED)
        text_request(computer->model->world, computer->node, "  caller", "%s %s%s", computer->label,
                     step, callers_read(thread, step).text);
}

bool thread_callers_append(const struct thread *thread, const char *step, uint32_t most,
                           char text[CALLERS_TEXT_BYTES])
{
    const struct text_line names = callers_read(thread, step);
    const char *name = names.text;
    uint32_t count = 0;

    for (; *name != '\0' && count < most; count++) {
        const char *const joint = count == 0 ? " in " : ", called from ";
        name += strlen(count == 0 ? " in " : " <- ");
        const char *const next = strstr(name, " <- ");
        const size_t size = next != NULL ? (size_t)(next - name) : strlen(name),
                     used = strlen(text);
        if (used + strlen(joint) + size >= CALLERS_TEXT_BYTES)
            break;
        (void)snprintf(text + used, CALLERS_TEXT_BYTES - used, "%s%.*s", joint, (int)size, name);
        name += size;
    }
    return count > 0;
}

void caller_trace(const struct computer *computer)
{
    const struct thread *const thread = is_wanted(computer) ? caller_find(computer) : NULL;

    if (thread != NULL && thread->call.kind == STOP_CALL)
        thread_callers_trace(thread, tracer_call_name(thread->call.number));
}

/* ---- Connections ----------------------------------------------------------------------------- */

static void socket_trace(const struct endpoint *socket, const char *step, const char *rest)
{
    struct computer *const computer = socket->file.computer;

    if (socket->protocol != &tcp_protocol || socket->remote.size == 0)
        return;
    const struct computer *const peer = computer_at(computer, inet_of(&socket->remote).host);
    if (peer == NULL)
        return;
    caller_trace(computer);
    text_request(computer->model->world, computer->node, "  socket", "%s port=%u %s %s%s",
                 computer->label, inet_of(&socket->local).port, step, peer->label, rest);
}

void socket_step_trace(const struct file *file, const char *step)
{
    if (file->kind == &endpoint_kind && file->computer->node == 0 && is_wanted(file->computer))
        socket_trace((const struct endpoint *)file, step, "");
}

/* A dot stands for one or more bytes that are not printable, and a space for line ends. */
static void excerpt_add(struct text_line *text, const uint8_t *bytes, size_t size)
{
    size_t at = 0;

    for (char last = '\0'; at < size && text->size < EXCERPT_BYTES; at++) {
        const bool prints = bytes[at] >= ' ' && bytes[at] <= '~';
        const char shown = (char)(prints                                   ? bytes[at]
                                  : bytes[at] == '\r' || bytes[at] == '\n' ? ' '
                                                                           : '.');
        if (prints || shown != last)
            text_add(text, "%c", shown);
        last = shown;
    }
    text_add(text, "'%s", at < size ? "..." : "");
}

/* A story tells when a client sends the same bytes again. Even a hash of them would help to guess a
 * password, so the trace names them by the event that has sent them first. */
static uint64_t first_send_find(struct computer *computer, const uint8_t *bytes, size_t size)
{
    constexpr size_t KEPT = sizeof computer->sends / sizeof computer->sends[0];
    const uint64_t hash = octo_hash(bytes, size, 0);

    for (size_t i = 0; i < KEPT; i++) {
        if (computer->sends[i].hash == hash)
            return computer->sends[i].event;
    }
    const size_t at = computer->send_count++ % KEPT;
    computer->sends[at].hash = hash;
    return computer->sends[at].event = computer->model->world->events;
}

/* The bytes may be a password that no program prints, so only --calls quotes them. */
static void transfer_add(struct text_line *text, struct computer *computer, const uint8_t *bytes,
                         size_t size, bool reads)
{
    if (!computer->model->settings.traces_calls) {
        text_add(text, " %zu byte%s", size, size == 1 ? "" : "s");
        if (!reads)
            text_add(text, " first=%" PRIu64, first_send_find(computer, bytes, size));
        return;
    }
    char *const masked =
        text_masked(computer->model->settings.inputs, MASK_SECRETS, (const char *)bytes, &size);
    text_add(text, " '");
    excerpt_add(text, masked != nullptr ? (const uint8_t *)masked : bytes, size);
    free(masked);
}

void socket_transfer_trace(const struct endpoint *socket, const struct transfer *transfer,
                           bool reads, int64_t result)
{
    struct computer *const computer = socket->file.computer;
    const bool fails = result == -ECONNRESET || result == -EPIPE || result == -ETIMEDOUT;

    if (!is_wanted(computer) || (!fails && (result < 0 || computer->node != 0)))
        return;
    struct text_line rest = {.size = 0};
    if (fails) {
        text_add(&rest, " (%s)", strerrorname_np((int)-result));
        socket_trace(socket, reads ? "fails to read from" : "fails to send to", rest.text);
    } else if (result > 0) {
        transfer_add(&rest, computer, transfer->bytes, (size_t)result, reads);
        socket_trace(socket, reads ? "reads from" : "sends to", rest.text);
    } else if (reads && transfer->size > 0 && transfer->thread->progress == 0) {
        socket_trace(socket, "reads the end of the stream from", "");
    }
}

/* This dispatches system calls, and adds them to the trace. */
#include "sim/programs/linux/calls.h"

#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/sdk/stand_ins.h"

#include <inttypes.h>
#include <sys/syscall.h>

#define ERRNO_MAX 4095

/* BY_COUNT picks from the choices after a list of one to six parameters. */
#define BY_COUNT(a, b, c, d, e, f, choice, ...) choice
#define COUNT(...)                              BY_COUNT(__VA_ARGS__, 6, 5, 4, 3, 2, 1, 0)
#define REGISTERS(...)                                                                 \
    BY_COUNT(__VA_ARGS__, (thread, r[0], r[1], r[2], r[3], r[4], r[5]),                \
             (thread, r[0], r[1], r[2], r[3], r[4]), (thread, r[0], r[1], r[2], r[3]), \
             (thread, r[0], r[1], r[2]), (thread, r[0], r[1]), (thread, r[0]), 0)

/* enter_NAME passes the registers to call_NAME, whose prototype narrows them as Linux does. */
#define ENTER(name, count, arguments)                                     \
    enum { COUNT_##name = (count) };                                      \
    static int64_t enter_##name(struct thread *thread, const uint64_t *r) \
    {                                                                     \
        (void)r;                                                          \
        return call_##name arguments;                                     \
    }
#define CALL(name, ...)            ENTER(name, COUNT(__VA_ARGS__), REGISTERS(__VA_ARGS__))
#define BARE(name)                 ENTER(name, 0, (thread))
#define VARIADIC(name, count, ...) ENTER(name, count, REGISTERS(__VA_ARGS__))
#define SAME(name, other)
#define GIVES(name, result)
#define LACKS(name)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#include "sim/programs/linux/calls.def"
#pragma GCC diagnostic pop

static const struct row {
    int64_t (*perform)(struct thread *thread, const uint64_t *registers);
    int result;
    uint8_t count; /* of the arguments that it always has */
    bool known;
} rows[] = {
#define SAME(name, other) \
    [SYS_##name] = {.perform = enter_##other, .count = COUNT_##other, .known = true},
#define BARE(name)          SAME(name, name)
#define CALL(name, ...)     SAME(name, name)
#define VARIADIC(name, ...) SAME(name, name)
#define GIVES(name, value)  [SYS_##name] = {.result = (value), .known = true},
#define LACKS(name)         [SYS_##name] = {.known = false},
#include "sim/programs/linux/calls.def"
};

static const struct row *row_of(const struct thread *thread)
{
    static const struct row unknown;

    return thread->call.number < sizeof rows / sizeof rows[0] ? &rows[thread->call.number]
                                                              : &unknown;
}

uint32_t call_argument_count(const struct thread *thread)
{
    return row_of(thread)->count;
}

int64_t call_perform(struct thread *thread)
{
    const uint64_t number = thread->call.number;
    const struct row *const row = row_of(thread);

    model_of(thread)->path[0] = '\0';
    model_of(thread)->path_is_lacked = false;
    if (row->perform != NULL) {
        const int64_t result = row->perform(thread, thread->call.arguments);
        if (result == -ENOENT && model_of(thread)->path_is_lacked)
            model_misses(thread, model_of(thread)->path);
        if (model_of(thread)->path[0] != '\0')
            clue_path(thread->computer, model_of(thread)->path, result);
        return result;
    }
    if (row->known && row->result >= 0)
        return row->result;
    if (number == SDK_LIBRARY_CALL)
        return sdk_library_call(thread, thread->call.arguments[0], thread->call.arguments[1]);
    /* The C library tries this in every process, and does not need it. */
    if (number == SYS_rseq)
        return -ENOSYS;
    return model_refuse(thread, row->known ? -row->result : ENOSYS, tracer_call_name(number));
}

static void call_trace(const struct thread *thread, int64_t result)
{
    const struct linux_model *const model = model_of(thread);
    struct text_line line;

    text_begin(model->world, thread->computer->node, "call", &line);
    text_add(&line, "%s %s[%d] %s(", thread->computer->name, thread->name, thread->id,
             tracer_call_name(thread->call.number));
    for (uint32_t i = 0; i < row_of(thread)->count; i++)
        text_add(&line, "%s%#" PRIx64, i > 0 ? ", " : "", thread->call.arguments[i]);
    if (result == CALL_SETTLED || result == CALL_RESTARTS)
        text_add(&line, ")%s", result == CALL_RESTARTS ? " is restarted" : "");
    else if (result < 0 && result >= -ERRNO_MAX)
        text_add(&line, ") = %s", strerrorname_np((int)-result));
    else
        text_add(&line, ") = %" PRId64, result);
    text_add(&line, " hash=%04x%s", (unsigned)(model->world->hash & 0xffff),
             model->path[0] != '\0' ? " " : "");
    for (const char *at = model->path; *at != '\0'; at++)
        text_add(&line, "%c", (unsigned char)*at < ' ' ? '?' : *at);
    text_end(model->world, &line);
}

/* Registers beyond the arguments are left out: they may hold the number of the core. */
void call_record(struct thread *thread, int64_t result)
{
    struct linux_model *const model = model_of(thread);
    struct octo_world *const world = model->world;

    world->hash = record_chain(world->hash,
                               RECORD_EVENT | thread->call.number << 40 |
                                   (uint64_t)thread->computer->number << 32 | (uint32_t)thread->id,
                               world->now);
    world->hash = record_chain(world->hash, thread->call.address, (uint64_t)result);
    for (uint32_t i = 0; i < row_of(thread)->count; i++)
        world->hash = record_chain(world->hash, thread->call.arguments[i], i);
    if (model->settings.traces_calls && text_watched(world))
        call_trace(thread, result);
}

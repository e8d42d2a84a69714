/* This reads the stacks of CPython 3.9 to 3.15, in its usual build with the global lock.
 *
 * The runtime has a list of interpreters, each of those a list of threads, and each thread a list
 * of frames. A task of asyncio, or of any other event loop, is a chain of suspended coroutines: the
 * top of each one's value stack is what it awaits. The garbage collector has all coroutines in its
 * lists, and a task begins at one that no other awaits. */
#include "sim/programs/stacks/stacks.h"

#include <stdlib.h>
#include <string.h>

#define INTERPRETERS_MAX 16u
#define THREADS_MAX      4096u
#define DEPTH_MAX        256u /* of frames, with those that are not shown */
#define OBJECTS_MAX      2000000u
#define COROUTINES_MAX   32768u
#define TABLE_BYTES_MAX  65536u /* of a function's table of lines */
#define COLLECTOR_SEARCH 12288u /* An interpreter has the collector's lists within these bytes. */
#define POINTER_TAG_BITS 3u
#define OWNED_BY_C       3u /* A frame with this owner or a higher one only marks a call from C. */

/* These offsets are the same in all versions. */
enum {
    OBJECT_TYPE = 8,
    TYPE_NAME = 24,
    SEQUENCE_SIZE = 16,
    BYTES_DATA = 32,
    STRING_STATE = 32,
    WRAPPED = 16, /* the coroutine or generator within what its __await__ or asend returns */
    THREAD_NEXT = 8,
    LINK_PREVIOUS = 8, /* An object of the collector follows its two links. */
    LINK_BYTES = 16,
};

/* The others are from the headers of each version. From 3.13 on, the first three may change in any
 * release, so the runtime has them in its table for debuggers. */
struct layout {
    uint8_t interpreters, interpreter_next, threads;
    uint8_t thread_self, thread_frame, c_frame_frame;
    uint8_t frame_previous, frame_code, frame_position, frame_owner, frame_top, frame_values;
    uint8_t code_first_line, code_file, code_name, code_lines, code_instructions;
    uint8_t coroutine_frame, coroutine_state; /* Before 3.11, the state is in the frame. */
    uint8_t ascii_data, string_data;
};

/* clang-format off */
static const struct layout layouts[PYTHON_LAST - PYTHON_FIRST + 1] = {
    /*          runtime      thread      frame                     code                     coroutine */
    /* 3.9 */  {32,  0,  8,  176, 24, 0, 24, 32, 104,  0, 72, 64,  40, 104, 112, 120,   0,  16,   0, 48, 72},
    /* 3.10 */ {32,  0,  8,  176, 24, 0, 24, 32,  96,  0, 80, 64,  40, 104, 112, 120,   0,  16, 108, 48, 72},
    /* 3.11 */ {40,  0, 16,  152, 56, 8, 48, 32,  56, 69, 64, 72,  72, 112, 128, 136, 184,  80,  75, 48, 72},
    /* 3.12 */ {40,  0, 72,  136, 56, 0,  8,  0,  56, 70, 64, 72,  68, 112, 128, 136, 192,  72,  67, 40, 56},
    /* 3.13 */ {40, 64, 72,  152, 72, 0,  8,  0,  56, 70, 64, 72,  68, 112, 128, 136, 200,  72,  67, 40, 56},
    /* 3.14 */ {40, 64, 72,  152, 72, 0,  8,  0,  56, 74, 64, 80,  68, 112, 128, 136, 208,  72,  67, 40, 56},
    /* 3.15 */ {40, 64, 72,  176, 72, 0,  8,  0,  56, 74, 64, 80,  68, 112, 128, 136, 208,  72,  67, 40, 56},
};
/* clang-format on */

struct python {
    struct guest *guest;
    uint32_t minor;
    const struct layout *at;
    bool is_understood; /* A frame has had a code object. */
    struct source_stack stack;
};

static uint64_t pointer_read(const struct python *python, uint64_t address)
{
    return guest_word(python->guest, address) & ~(uint64_t)POINTER_TAG_BITS;
}

static int32_t int_read(const struct python *python, uint64_t address)
{
    return (int32_t)guest_number(python->guest, address, sizeof(int32_t));
}

static bool type_is(const struct python *python, uint64_t object, const char *name)
{
    const uint64_t type = guest_word(python->guest, object + OBJECT_TYPE);
    char own[32];

    guest_text(python->guest, guest_word(python->guest, type + TYPE_NAME), own, sizeof own);
    return strcmp(own, name) == 0;
}

/* Reads the end of a string. Its state has the bytes of a character, and whether all are ASCII. */
static void string_read(const struct python *python, uint64_t string, char *text, size_t capacity)
{
    const uint64_t state = guest_number(python->guest, string + STRING_STATE, 1);
    const uint64_t length = guest_word(python->guest, string + SEQUENCE_SIZE);
    const uint64_t width = state >> 2 & 7, kept = octo_min_u64(length, capacity - 1);
    const uint64_t data =
        string + ((state & 0x40) != 0 ? python->at->ascii_data : python->at->string_data);

    for (uint64_t i = 0; i < kept; i++) {
        const uint64_t letter =
            guest_number(python->guest, data + (length - kept + i) * width, width);
        text[i] = (char)(letter >= ' ' && letter <= '~' ? letter : '?');
    }
    text[kept] = '\0';
}

/* ---- Lines ----------------------------------------------------------------------------------- */

struct line_table {
    struct guest *guest;
    uint64_t at, end;
};

static uint32_t byte_next(struct line_table *table)
{
    return table->at < table->end ? (uint32_t)guest_number(table->guest, table->at++, 1) : 0;
}

/* Until 3.10, the table has pairs of a number of bytes and a change of the line. In 3.9 the bytes
 * precede the change, and in 3.10 they follow it. */
static uint32_t pairs_search(struct line_table *table, uint32_t line, int64_t offset, bool follow)
{
    for (int64_t reached = 0; table->at < table->end && reached <= offset;) {
        reached += byte_next(table);
        const uint32_t change = byte_next(table);
        if (follow ? change != 0x80 : reached <= offset)
            line += change < 0x80 ? change : change - 0x100;
    }
    return line;
}

/* A number has six bits in each byte, the lowest first. The lowest of all is its sign. */
static uint32_t signed_next(struct line_table *table)
{
    uint32_t value = 0, byte = 0x40;

    for (uint32_t shift = 0; (byte & 0x40) != 0 && shift < 32; shift += 6) {
        byte = byte_next(table);
        value |= (byte & 0x3f) << shift;
    }
    return (value & 1) != 0 ? 0 - (value >> 1) : value >> 1;
}

/* Later, only the first byte of an entry has its top bit. Four bits give its form, and three the
 * number of its two-byte instructions, less one. Forms 10 to 12 add 0 to 2 to the line, and forms
 * 13 and 14 the number that follows. */
static uint32_t entries_search(struct line_table *table, uint32_t line, int64_t offset)
{
    for (int64_t reached = 0; table->at < table->end && reached <= offset;) {
        const uint32_t first = byte_next(table), form = first >> 3 & 15;
        if (first < 0x80)
            continue;
        reached += 2 * (int64_t)((first & 7) + 1);
        if (form >= 10 && form <= 14)
            line += form <= 12 ? form - 10 : signed_next(table);
    }
    return line;
}

static uint32_t line_find(const struct python *python, uint64_t frame, uint64_t code)
{
    const struct layout *const at = python->at;
    const uint64_t bytes = guest_word(python->guest, code + at->code_lines);
    const uint64_t size = guest_word(python->guest, bytes + SEQUENCE_SIZE);
    const uint32_t first = (uint32_t)int_read(python, code + at->code_first_line);
    struct line_table table = {python->guest, bytes + BYTES_DATA,
                               bytes + BYTES_DATA + octo_min_u64(size, TABLE_BYTES_MAX)};

    if (python->minor >= 11)
        return entries_search(&table, first,
                              (int64_t)(guest_word(python->guest, frame + at->frame_position) -
                                        code - at->code_instructions));
    const int64_t position = int_read(python, frame + at->frame_position);
    return pairs_search(&table, first, python->minor == 10 ? 2 * position : position,
                        python->minor == 10);
}

/* ---- Threads --------------------------------------------------------------------------------- */

/* The test runner is no more the user's than unittest is. */
static bool file_is_own(const char *file)
{
    if (strstr(file, "-packages/") != NULL)
        return strstr(file, "/_pytest/") == NULL && strstr(file, "/pluggy/") == NULL &&
               strstr(file, "/pytest/") == NULL;
    return strstr(file, "/lib/python3.") == NULL && strstr(file, "/lib64/python3.") == NULL &&
           strstr(file, "<frozen ") != file && strcmp(file, "__init__") != 0;
}

static void frame_add(struct python *python, uint64_t frame)
{
    const struct layout *const at = python->at;
    const uint64_t code = pointer_read(python, frame + at->frame_code);

    if ((python->minor >= 12 &&
         guest_number(python->guest, frame + at->frame_owner, 1) >= OWNED_BY_C) ||
        !type_is(python, code, "code"))
        return;
    struct source_frame *const added = stack_push(&python->stack);
    if (added == NULL)
        return;
    python->is_understood = true;
    string_read(python, guest_word(python->guest, code + at->code_name), added->function,
                sizeof added->function);
    string_read(python, guest_word(python->guest, code + at->code_file), added->file,
                sizeof added->file);
    added->line = line_find(python, frame, code);
    added->is_own = file_is_own(added->file);
}

static void thread_visit(struct python *python, uint64_t state)
{
    struct guest *const guest = python->guest;
    const uint64_t self = guest_word(guest, state + python->at->thread_self);
    uint64_t frame = guest_word(guest, state + python->at->thread_frame);
    uint32_t index = 0;

    while (index < guest->thread_count && guest->threads[index].self != self)
        index++;
    if (index == guest->thread_count) /* It is a thread of the process that has forked this one. */
        return;
    const int id = guest->threads[index].id;
    python->stack = (struct source_stack){.owner = OWNER_THREAD, .id = (uint64_t)id, .thread = id};
    if (python->minor == 11 || python->minor == 12)
        frame = guest_word(guest, frame + python->at->c_frame_frame);
    for (uint32_t depth = 0; frame != 0 && depth < DEPTH_MAX; depth++) {
        frame_add(python, frame);
        frame = guest_word(guest, frame + python->at->frame_previous);
    }
    if (python->stack.count > 0)
        guest->visit(guest->context, &python->stack);
}

/* ---- Tasks ----------------------------------------------------------------------------------- */

/* Returns the frame of a coroutine or generator that awaits something, or else 0. */
static uint64_t suspended_frame(const struct python *python, uint64_t coroutine)
{
    const struct layout *const at = python->at;
    const bool is_inside = python->minor >= 11;
    const uint64_t frame = is_inside ? coroutine + at->coroutine_frame
                                     : guest_word(python->guest, coroutine + at->coroutine_frame);
    const uint64_t state = (is_inside ? coroutine : frame) + at->coroutine_state;
    const uint64_t awaits = python->minor >= 15 ? 2 : 0xff; /* FRAME_SUSPENDED_YIELD_FROM */

    if (python->minor == 9)
        return guest_word(python->guest, frame + at->frame_top) != 0 &&
                       int_read(python, frame + at->frame_position) >= 0
                   ? frame
                   : 0;
    return guest_number(python->guest, state, 1) == awaits ? frame : 0;
}

/* Returns the coroutine or generator that a frame awaits, or 0 for anything else, as a future. */
static uint64_t awaited_find(const struct python *python, uint64_t frame)
{
    const struct layout *const at = python->at;
    const uint64_t values = python->minor >= 11
                                ? frame + at->frame_values
                                : guest_word(python->guest, frame + at->frame_values);
    const uint64_t top = python->minor == 9 || python->minor >= 14
                             ? guest_word(python->guest, frame + at->frame_top)
                             : values + 8 * (uint64_t)int_read(python, frame + at->frame_top);
    /* From 3.15 on, an index lies above it, which only a sequence uses. */
    const uint64_t object = pointer_read(python, top - (python->minor >= 15 ? 16 : 8));

    if (type_is(python, object, "coroutine") || type_is(python, object, "generator"))
        return object;
    return type_is(python, object, "coroutine_wrapper") ||
                   type_is(python, object, "async_generator_asend") ||
                   type_is(python, object, "async_generator_athrow")
               ? guest_word(python->guest, object + WRAPPED)
               : 0;
}

struct chain {
    uint64_t coroutines[DEPTH_MAX], frames[DEPTH_MAX]; /* the outermost first */
    uint32_t count;
};

static void chain_read(const struct python *python, uint64_t coroutine, struct chain *chain)
{
    for (chain->count = 0; coroutine != 0 && chain->count < DEPTH_MAX; chain->count++) {
        const uint64_t frame = suspended_frame(python, coroutine);
        if (frame == 0)
            return;
        chain->coroutines[chain->count] = coroutine;
        chain->frames[chain->count] = frame;
        coroutine = awaited_find(python, frame);
    }
}

struct coroutines {
    struct coroutine {
        uint64_t address;
        bool is_awaited;
    } items[COROUTINES_MAX];
    size_t count;
    uint32_t objects; /* that have been looked at */
};

/* The place of the lists differs between releases, so any word is tried as the head of one. */
static void list_search(const struct python *python, uint64_t head, struct coroutines *found)
{
    for (uint64_t link = head; found->objects < OBJECTS_MAX && found->count < COROUTINES_MAX;
         found->objects++) {
        const uint64_t next = pointer_read(python, link);
        if (next == head || pointer_read(python, next + LINK_PREVIOUS) != link)
            return;
        link = next;
        if (type_is(python, link + LINK_BYTES, "coroutine"))
            found->items[found->count++] = (struct coroutine){link + LINK_BYTES, false};
    }
}

static int by_address(const void *left, const void *right)
{
    const struct coroutine *const a = left, *const b = right;

    return (a->address > b->address) - (a->address < b->address);
}

static void awaited_mark(struct coroutines *all, const struct chain *chain)
{
    for (uint32_t i = 1; i < chain->count; i++) {
        const struct coroutine key = {chain->coroutines[i], false};
        struct coroutine *const awaited =
            bsearch(&key, all->items, all->count, sizeof key, by_address);
        if (awaited != NULL)
            awaited->is_awaited = true;
    }
}

static void tasks_visit(struct python *python, uint64_t interpreter)
{
    struct coroutines *const all = calloc(1, sizeof *all);
    struct chain chain;

    octo_assert(all != NULL);
    for (uint64_t offset = 0; offset < COLLECTOR_SEARCH; offset += 8)
        list_search(python, interpreter + offset, all);
    qsort(all->items, all->count, sizeof *all->items, by_address);
    for (size_t i = 0; i < all->count; i++) {
        chain_read(python, all->items[i].address, &chain);
        awaited_mark(all, &chain);
    }
    for (size_t i = 0; i < all->count && python->guest->steps_left > 0; i++) {
        if (all->items[i].is_awaited)
            continue;
        chain_read(python, all->items[i].address, &chain);
        python->stack = (struct source_stack){.owner = OWNER_TASK, .is_parked = true};
        while (chain.count > 0)
            frame_add(python, chain.frames[--chain.count]);
        if (python->stack.count > 0)
            python->guest->visit(python->guest->context, &python->stack);
    }
    free(all);
}

static uint64_t offset_find(const struct python *python, uint64_t runtime, uint8_t listed)
{
    return python->minor >= 13 ? guest_word(python->guest, runtime + listed) : listed;
}

bool python_read(struct guest *guest, uint64_t runtime, uint32_t minor)
{
    if (minor < PYTHON_FIRST || minor > PYTHON_LAST)
        return false;
    const struct layout *const at = &layouts[minor - PYTHON_FIRST];
    struct python python = {.guest = guest, .minor = minor, .at = at};
    const uint64_t threads = offset_find(&python, runtime, at->threads);
    const uint64_t next = offset_find(&python, runtime, at->interpreter_next);
    uint64_t interpreter =
        guest_word(guest, runtime + offset_find(&python, runtime, at->interpreters));

    for (uint32_t i = 0; interpreter != 0 && i < INTERPRETERS_MAX; i++) {
        uint64_t state = guest_word(guest, interpreter + threads);
        for (uint32_t count = 0; state != 0 && count < THREADS_MAX; count++) {
            thread_visit(&python, state);
            state = guest_word(guest, state + THREAD_NEXT);
        }
        if (!guest->skips_tasks)
            tasks_visit(&python, interpreter);
        interpreter = guest_word(guest, interpreter + next);
    }
    return python.is_understood;
}

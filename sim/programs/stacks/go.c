/* This reads the goroutines of Go 1.18 and later. It needs no symbols: it uses the tables from
 * which the runtime prints its own tracebacks, and recognizes the list of goroutines by its shape.
 */
#include "sim/programs/stacks/stacks.h"

#include <stdio.h>
#include <string.h>

#define GOROUTINES_MAX   100000u
#define SEARCH_BYTES_MAX (16u << 20)
#define HEADER_BYTES_MAX 256u       /* The names follow the header of the tables. */
#define CHANGES_MAX      (1u << 16) /* in one table of a function */
#define NO_VALUE         UINT32_MAX

/* The header of the tables begins with one of these. */
#define MAGIC_1_16 0x08010000fffffffaull
#define MAGIC_1_18 0x08010000fffffff0ull
#define MAGIC_1_20 0x08010000fffffff1ull

/* These index the words of runtime.moduledata. Go 1.20 has added two before
 * MODULE_FUNCTION_DATA, and Go 1.27 three more. */
enum {
    MODULE_HEADER = 0,
    MODULE_NAMES = 1,
    MODULE_NAMES_SIZE = 2,
    MODULE_UNITS = 4,
    MODULE_PATHS = 7,
    MODULE_VALUES = 10,
    MODULE_RECORDS = 13,
    MODULE_PAIRS = 16, /* of a function's distance from the start of the code, and its record */
    MODULE_PAIR_COUNT = 17,
    MODULE_CODE = 22,
    MODULE_CODE_END = 23,
    MODULE_BSS = 28,
    MODULE_BSS_END = 29,
    MODULE_FUNCTION_DATA = 38,
    MODULE_WORDS = 44,
};

/* These are offsets in the record of a function. The record is followed by 32-bit offsets: of
 * RECORD_TABLE_COUNT more tables, and then of its data. */
enum {
    RECORD_NAME = 4,
    RECORD_FRAME_SIZES = 16,
    RECORD_FILES = 20,
    RECORD_LINES = 24,
    RECORD_TABLE_COUNT = 28,
    RECORD_UNIT = 32,
};
enum { TABLE_OF_INLINED = 2, DATA_OF_INLINED = 3 };

struct layout {
    uint32_t function_data;                             /* a word of the module */
    uint32_t record_bytes;                              /* Its last byte counts the data. */
    uint32_t inlined_bytes, inlined_name, inlined_call; /* of runtime.inlinedCall */
};

static const struct layout layout_1_18 = {MODULE_FUNCTION_DATA, 40, 20, 12, 16},
                           layout_1_20 = {MODULE_FUNCTION_DATA + 2, 44, 16, 4, 8},
                           layout_1_27 = {MODULE_FUNCTION_DATA + 5, 44, 16, 4, 8};

struct go {
    struct guest *guest;
    const struct layout *layout;
    uint64_t module[MODULE_WORDS];
    uint32_t status_word; /* of a goroutine; its ID is the next */
    struct source_stack stack;
};

struct function {
    uint64_t entry, record;
};

static uint32_t half_read(const struct go *go, uint64_t address)
{
    return (uint32_t)guest_number(go->guest, address, sizeof(uint32_t));
}

uint64_t go_module_find(struct guest *guest, uint64_t from, uint64_t to)
{
    uint64_t header = 0;

    for (uint64_t at = from; at < to && at - from < SEARCH_BYTES_MAX; at += 8) {
        const uint64_t names = guest_word(guest, at);
        const uint64_t magic = header >= GUEST_PAGE_BYTES && names - header - 1 < HEADER_BYTES_MAX
                                   ? guest_word(guest, header)
                                   : 0;
        if (magic == MAGIC_1_16 || magic == MAGIC_1_18 || magic == MAGIC_1_20)
            return at - 8;
        header = names;
    }
    return 0;
}

/* ---- Functions ------------------------------------------------------------------------------- */

static bool function_find(const struct go *go, uint64_t address, struct function *function)
{
    const uint64_t code = go->module[MODULE_CODE], pairs = go->module[MODULE_PAIRS];
    uint64_t low = 0, high = (uint32_t)(go->module[MODULE_PAIR_COUNT] - 1);

    if (address < code || address >= go->module[MODULE_CODE_END])
        return false;
    while (high - low > 1) {
        const uint64_t middle = low + (high - low) / 2;
        *(half_read(go, pairs + 8 * middle) <= address - code ? &low : &high) = middle;
    }
    function->entry = code + half_read(go, pairs + 8 * low);
    function->record = go->module[MODULE_RECORDS] + half_read(go, pairs + 8 * low + 4);
    return true;
}

static uint32_t varint_next(const struct go *go, uint64_t *at)
{
    uint32_t value = 0, byte = 0x80;

    for (uint32_t shift = 0; (byte & 0x80) != 0 && shift < 32; shift += 7) {
        byte = (uint32_t)guest_number(go->guest, (*at)++, 1);
        value |= (byte & 0x7f) << shift;
    }
    return value;
}

/* A table has pairs of varints: a change of the value, as a zigzag number, and the bytes of code
 * for which the value then holds. The record has its offset at `field`. */
static uint32_t value_find(const struct go *go, const struct function *function, uint32_t field,
                           uint64_t address)
{
    const uint32_t table = half_read(go, function->record + field);
    uint64_t at = go->module[MODULE_VALUES] + table, reached = function->entry;
    uint32_t value = NO_VALUE;

    for (uint32_t i = 0; table != 0 && i < CHANGES_MAX; i++) {
        const uint32_t change = varint_next(go, &at);
        if (change == 0 && i > 0)
            break;
        value += (change & 1) != 0 ? ~(change >> 1) : change >> 1;
        reached += varint_next(go, &at);
        if (address < reached)
            return value;
    }
    return NO_VALUE;
}

/* Returns the description of the innermost call that is inlined at an address, or 0. */
static uint64_t inlined_find(const struct go *go, const struct function *function, uint64_t address)
{
    const struct layout *const layout = go->layout;
    const uint64_t rest = function->record + layout->record_bytes;
    const uint64_t tables = half_read(go, function->record + RECORD_TABLE_COUNT);

    if (tables <= TABLE_OF_INLINED || guest_number(go->guest, rest - 1, 1) <= DATA_OF_INLINED)
        return 0;
    const uint32_t data = half_read(go, rest + 4 * (tables + DATA_OF_INLINED));
    const uint32_t index =
        value_find(go, function, layout->record_bytes + 4 * TABLE_OF_INLINED, address);
    if (data == NO_VALUE || index == NO_VALUE)
        return 0;
    const uint64_t call =
        go->module[layout->function_data] + data + (uint64_t)index * layout->inlined_bytes;
    const uint32_t name = half_read(go, call + layout->inlined_name);
    return name != 0 && name < go->module[MODULE_NAMES_SIZE] ? call : 0;
}

/* A module may be named like "app", without a dot, so the standard library is listed. */
static bool is_standard(const char *function)
{
    static const char packages[] =
        " archive bufio bytes cmp compress container context crypto database debug embed encoding"
        " errors expvar flag fmt go hash html image index internal io iter log maps math mime net"
        " os path plugin reflect regexp runtime simd slices sort strconv strings sync syscall"
        " testing text time unicode unique uuid vendor weak ";
    const bool has_path = function[strcspn(function, "/[(")] == '/';
    char first[24];

    (void)snprintf(first, sizeof first, " %.*s ", (int)strcspn(function, has_path ? "/" : "."),
                   function);
    return strstr(packages, first) != NULL;
}

static void frame_add(struct go *go, const struct function *function, uint64_t address,
                      uint32_t name)
{
    struct source_frame *const frame = stack_push(&go->stack);

    if (frame == NULL)
        return;
    const uint32_t file = value_find(go, function, RECORD_FILES, address);
    const uint64_t unit = half_read(go, function->record + RECORD_UNIT);
    guest_text(go->guest, go->module[MODULE_NAMES] + name, frame->function, sizeof frame->function);
    if (file != NO_VALUE)
        guest_text(go->guest,
                   go->module[MODULE_PATHS] +
                       half_read(go, go->module[MODULE_UNITS] + 4 * (unit + file)),
                   frame->file, sizeof frame->file);
    frame->line = value_find(go, function, RECORD_LINES, address);
    frame->is_own = !is_standard(frame->function) && strcmp(frame->file, "<autogenerated>") != 0 &&
                    strstr(frame->function, ".gowrap") == NULL &&
                    strstr(frame->function, ".deferwrap") == NULL;
}

/* Adds the functions that are inlined at an address, and then the function itself. */
static void frames_add(struct go *go, const struct function *function, uint64_t address)
{
    for (uint64_t call; !go->stack.is_cut && (call = inlined_find(go, function, address)) != 0;) {
        frame_add(go, function, address, half_read(go, call + go->layout->inlined_name));
        address = function->entry + half_read(go, call + go->layout->inlined_call);
    }
    frame_add(go, function, address, half_read(go, function->record + RECORD_NAME));
}

/* `returns` says whether the address is just behind a call, which may be another line's. */
static void unwind(struct go *go, uint64_t address, uint64_t stack, bool returns)
{
    struct function function;

    while (!go->stack.is_cut && function_find(go, address, &function)) {
        frames_add(go, &function, address - (returns && address > function.entry));
        const char *const name = go->stack.frames[go->stack.count - 1].function;
        const uint32_t size = value_find(go, &function, RECORD_FRAME_SIZES, address);
        if (size == NO_VALUE || strcmp(name, "runtime.goexit") == 0)
            return;
        returns =
            strcmp(name, "runtime.asyncPreempt") != 0 && strcmp(name, "runtime.sigpanic") != 0;
        address = guest_word(go->guest, stack + size);
        stack += size + sizeof address;
    }
}

/* ---- Goroutines ------------------------------------------------------------------------------ */

/* These index the words of runtime.g. Releases differ in the words after G_ADDRESS. In all of them,
 * the status and the ID are the second and third word after the last that points to the top of the
 * stack. */
enum { G_LOW = 0, G_HIGH = 1, G_C_GUARD = 3, G_STACK = 7, G_ADDRESS = 8 };
enum { G_FIRST_TOP = 13, G_LAST_TOP = 18, G_TOP_BYTES = 64 };
enum { G_RUNNABLE = 1, G_RUNNING = 2, G_IN_CALL = 3, G_WAITING = 4, G_PREEMPTED = 9 };
enum { G_LEAKED = 10 }; /* It waits, and a profile has found that nothing can wake it. */
#define G_STATUS_MASK 0xfffu

static uint64_t member_read(const struct go *go, uint64_t record, uint32_t word)
{
    return guest_word(go->guest, record + 8 * (uint64_t)word);
}

/* Returns the index of the status if this is the goroutine with the ID 1, or else 0. */
static uint32_t status_word_find(const struct go *go, uint64_t goroutine)
{
    const uint64_t high = member_read(go, goroutine, G_HIGH);

    if (member_read(go, goroutine, G_C_GUARD) != UINT64_MAX ||
        member_read(go, goroutine, G_LOW) >= high)
        return 0;
    for (uint32_t top = G_LAST_TOP; top >= G_FIRST_TOP; top--) {
        if (high - member_read(go, goroutine, top) <= G_TOP_BYTES)
            return member_read(go, goroutine, top + 3) == 1 ? top + 2 : 0;
    }
    return 0;
}

/* runtime.allgs is a slice among the variables, and begins with the first goroutine. Its capacity
 * is at most twice its length, except while it is short. */
static uint64_t list_find(struct go *go)
{
    const uint64_t from = go->module[MODULE_BSS];

    for (uint64_t at = from; at < go->module[MODULE_BSS_END] && at - from < SEARCH_BYTES_MAX;
         at += 8) {
        const uint64_t count = member_read(go, at, 1);
        if (count == 0 || count > UINT32_MAX || member_read(go, at, 2) - count > count + 8)
            continue;
        go->status_word = status_word_find(go, guest_word(go->guest, guest_word(go->guest, at)));
        if (go->status_word != 0)
            return at;
    }
    return 0;
}

/* A goroutine that has left its stack, as for the runtime's or for C, has saved its place. */
static void goroutine_visit(struct go *go, uint64_t goroutine)
{
    const struct guest *const guest = go->guest;
    const uint64_t status = member_read(go, goroutine, go->status_word) & G_STATUS_MASK;
    const uint64_t low = member_read(go, goroutine, G_LOW),
                   high = member_read(go, goroutine, G_HIGH);
    const bool is_on_thread = status == G_RUNNING || status == G_IN_CALL;
    const bool waits = status == G_WAITING || status == G_LEAKED;

    if (!is_on_thread && !waits && status != G_RUNNABLE && status != G_PREEMPTED)
        return;
    go->stack.owner = OWNER_GOROUTINE;
    go->stack.id = member_read(go, goroutine, go->status_word + 1);
    go->stack.is_parked = waits || status == G_IN_CALL;
    go->stack.is_cut = false;
    go->stack.count = 0;
    go->stack.thread = 0;
    for (uint32_t i = 0; is_on_thread && i < guest->thread_count && go->stack.thread == 0; i++) {
        const struct guest_thread *const thread = &guest->threads[i];
        if (thread->stack < low || thread->stack >= high)
            continue;
        go->stack.thread = thread->id;
        go->stack.is_parked = false;
        unwind(go, thread->address, thread->stack, false);
    }
    if (go->stack.count == 0 && member_read(go, goroutine, G_STACK) != 0)
        unwind(go, member_read(go, goroutine, G_ADDRESS), member_read(go, goroutine, G_STACK),
               true);
    if (go->stack.count > 0)
        guest->visit(guest->context, &go->stack);
}

/* Go 1.27 has the magic number of 1.20. Where it has the address of the functions' data, earlier
 * releases have the number of sections of code. */
static const struct layout *layout_find(const struct go *go)
{
    const uint64_t magic = guest_word(go->guest, go->module[MODULE_HEADER]);

    if (magic != MAGIC_1_20)
        return magic == MAGIC_1_18 ? &layout_1_18 : NULL;
    return go->module[layout_1_27.function_data] >= GUEST_PAGE_BYTES ? &layout_1_27 : &layout_1_20;
}

bool go_read(struct guest *guest, uint64_t module)
{
    struct go go = {.guest = guest};

    for (uint32_t i = 0; i < MODULE_WORDS; i++)
        go.module[i] = member_read(&go, module, i);
    go.layout = layout_find(&go);
    const uint64_t list = go.layout != NULL ? list_find(&go) : 0;
    if (list == 0)
        return false;
    const uint64_t first = guest_word(guest, list);
    const uint64_t count = octo_min_u64(member_read(&go, list, 1), GOROUTINES_MAX);
    for (uint64_t i = 0; i < count && guest->steps_left > 0; i++)
        goroutine_visit(&go, guest_word(guest, first + 8 * i));
    return true;
}

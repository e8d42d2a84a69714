/* This reads the stacks of HotSpot, the JVM of OpenJDK. Its tables for debuggers give the offsets.
 *
 * A thread that has left Java code keeps its last Java frame in an *anchor*. A frame of the
 * interpreter is linked by rbp, and has its method and its bytecode. Compiled code is a *blob* in a
 * heap of the code cache. That has the size of its frame, and for each call a chain of *scopes*:
 * the methods that are inlined there. Where the JVM has called Java, an older anchor goes on. */
#include "sim/base/texts.h"
#include "sim/programs/stacks/stacks.h"

#include <stdio.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

constexpr uint32_t ENTRIES_MAX = 4096;
constexpr uint32_t THREADS_MAX = 8192;
constexpr uint32_t HEAPS_MAX = 8;
constexpr uint32_t DEPTH_MAX = 256;
constexpr uint32_t HOPS_MAX = 4096;
constexpr uint32_t LINES_MAX = 65536;
constexpr uint64_t WORD = 8;

/* These are the same in all versions. */
enum {
    FIELD_BYTES = 48,
    FIELD_NAME = 8,
    FIELD_IS_STATIC = 24,
    FIELD_OFFSET = 32,
    FIELD_PLACE = 40
};
enum { TYPE_BYTES = 40, TYPE_SIZE = 32 };
enum {
    BELOW_CALLER_STACK = 8,
    BELOW_METHOD = 24,
    BELOW_WRAPPER = 48,
    BELOW_BYTECODE = 64
}; /* rbp */
enum { FREE_SEGMENT = 0xff, HAS_LINES = 1, LONG_LINE_ENTRY = 0xff, IN_JAVA = 8 };

/* ---- The layout ------------------------------------------------------------------------------ */

/* A field has its offset, a static one its address, and a type without a field its size. Those
 * from FIRST_OPTIONAL on differ between versions. */
#define MEMBERS(X)                                              \
    X(VERSION, "Abstract_VM_Version", "_vm_major_version")      \
    X(THREAD_LIST, "ThreadsSMRSupport", "_java_thread_list")    \
    X(LIST_LENGTH, "ThreadsList", "_length")                    \
    X(LIST_THREADS, "ThreadsList", "_threads")                  \
    X(THREAD_OS, "JavaThread Thread", "_osthread")              \
    X(THREAD_ANCHOR, "JavaThread", "_anchor")                   \
    X(THREAD_STATE, "JavaThread", "_thread_state")              \
    X(THREAD_MONITOR, "JavaThread", "_current_pending_monitor") \
    X(OS_SELF, "OSThread", "_pthread_id")                       \
    X(ANCHOR_STACK, "JavaFrameAnchor", "_last_Java_sp")         \
    X(ANCHOR_ADDRESS, "JavaFrameAnchor", "_last_Java_pc")       \
    X(ANCHOR_BASE, "JavaFrameAnchor", "_last_Java_fp")          \
    X(WRAPPER_ANCHOR, "JavaCallWrapper", "_anchor")             \
    X(CALL_RETURN, "StubRoutines", "_call_stub_return_address") \
    X(INTERPRETER, "AbstractInterpreter", "_code")              \
    X(QUEUE_START, "StubQueue", "_stub_buffer")                 \
    X(QUEUE_BYTES, "StubQueue", "_buffer_limit")                \
    X(HEAPS, "CodeCache", "_heaps")                             \
    X(ARRAY_LENGTH, "GrowableArrayBase", "_len")                \
    X(ARRAY_DATA, "GrowableArray<int>", "_data")                \
    X(HEAP_MEMORY, "CodeHeap", "_memory")                       \
    X(HEAP_MAP, "CodeHeap", "_segmap")                          \
    X(HEAP_SHIFT, "CodeHeap", "_log2_segment_size")             \
    X(SPACE_LOW, "VirtualSpace", "_low")                        \
    X(SPACE_HIGH, "VirtualSpace", "_high")                      \
    X(BLOCK_BYTES, "HeapBlock", "")                             \
    X(BLOB_NAME, "CodeBlob", "_name")                           \
    X(BLOB_FRAME_WORDS, "CodeBlob", "_frame_size")              \
    X(BLOB_METHOD, "nmethod CompiledMethod", "_method")         \
    X(BLOB_ORIGINAL, "nmethod", "_orig_pc_offset")              \
    X(BLOB_STUBS, "nmethod", "_stub_offset")                    \
    X(BLOB_CALLS, "nmethod", "_scopes_pcs_offset")              \
    X(CALL_BYTES, "PcDesc", "")                                 \
    X(CALL_OFFSET, "PcDesc", "_pc_offset")                      \
    X(CALL_SCOPE, "PcDesc", "_scope_decode_offset")             \
    X(METHOD_BODY, "Method", "_constMethod")                    \
    X(BODY_BYTES, "ConstMethod", "")                            \
    X(BODY_POOL, "ConstMethod", "_constants")                   \
    X(BODY_FLAGS, "ConstMethod", "_flags _flags._flags")        \
    X(BODY_CODE_BYTES, "ConstMethod", "_code_size")             \
    X(BODY_NAME, "ConstMethod", "_name_index")                  \
    X(POOL_BYTES, "ConstantPool", "")                           \
    X(POOL_CLASS, "ConstantPool", "_pool_holder")               \
    X(POOL_FILE, "ConstantPool", "_source_file_name_index")     \
    X(CLASS_NAME, "Klass", "_name")                             \
    X(SYMBOL_LENGTH, "Symbol", "_length")                       \
    X(SYMBOL_TEXT, "Symbol", "_body")                           \
    X(NEW_CODE, "CodeBlob", "_code_offset")                     \
    X(NEW_CONSTANT, "nmethod", "_immutable_data")               \
    X(NEW_SCOPES, "nmethod", "_scopes_data_offset")             \
    X(NEW_MUTABLE, "CodeBlob", "_mutable_data")                 \
    X(NEW_RELOCATION_BYTES, "CodeBlob", "_relocation_size")     \
    X(OLD_CODE, "CodeBlob", "_code_begin")                      \
    X(OLD_CALLS_END, "nmethod", "_dependencies_offset")         \
    X(OLD_SCOPES, "CompiledMethod", "_scopes_data_begin")       \
    X(OLD_METHODS, "nmethod", "_metadata_offset")

#define MEMBER_ID(id, type, field)  id,
#define MEMBER_ROW(id, type, field) {" " type " ", " " field " "},
enum member : uint8_t { MEMBERS(MEMBER_ID) MEMBER_COUNT, FIRST_OPTIONAL = NEW_CODE };
static_assert(MEMBER_COUNT <= JAVA_MEMBERS_MAX);

/* Reads a name, and puts spaces around it. */
static void name_read(struct guest *guest, uint64_t pointer, char name[static 64])
{
    name[0] = ' ';
    guest_text(guest, guest_word(guest, pointer), name + 1, 62);
    memcpy(name + strlen(name), " ", 2);
}

static void member_take(struct java_layout *layout, const char *type, const char *field,
                        uint64_t value)
{
    static const char *const names[][2] = {MEMBERS(MEMBER_ROW)};

    for (uint32_t i = 0; i < MEMBER_COUNT; i++) {
        if (strstr(names[i][0], type) != nullptr && strstr(names[i][1], field) != nullptr) {
            layout->values[i] = value;
            layout->found |= (uint64_t)1 << i;
        }
    }
}

void java_layout_read(struct guest *guest, uint64_t fields, uint64_t types,
                      struct java_layout *layout)
{
    char type[64], field[64];

    *layout = (struct java_layout){};
    for (uint32_t i = 0; i < ENTRIES_MAX && guest_word(guest, fields) != 0; i++) {
        const bool is_static = guest_number(guest, fields + FIELD_IS_STATIC, 4) != 0;
        name_read(guest, fields, type);
        name_read(guest, fields + FIELD_NAME, field);
        member_take(layout, type, field,
                    guest_word(guest, fields + (is_static ? FIELD_PLACE : FIELD_OFFSET)));
        fields += FIELD_BYTES;
    }
    for (uint32_t i = 0; i < ENTRIES_MAX && guest_word(guest, types) != 0; i++) {
        name_read(guest, types, type);
        member_take(layout, type, "  ", guest_word(guest, types + TYPE_SIZE));
        types += TYPE_BYTES;
    }
    layout->is_known = (~layout->found & (((uint64_t)1 << FIRST_OPTIONAL) - 1)) == 0;
}

struct java {
    struct guest *guest;
    const struct java_layout *layout;
    bool avoids_zeros; /* From Java 20 on, no byte of a packed number is 0. */
    struct source_stack stack;
};

static uint64_t at(const struct java *java, enum member member)
{
    return java->layout->values[member];
}

static bool has(const struct java *java, enum member member)
{
    return (java->layout->found >> member & 1) != 0;
}

/* The object of a static member is 0. */
static uint64_t pointer_get(const struct java *java, uint64_t object, enum member member)
{
    return guest_word(java->guest, object + at(java, member));
}

static uint64_t int_get(const struct java *java, uint64_t object, enum member member)
{
    return (uint64_t)(int64_t)(int32_t)guest_number(java->guest, object + at(java, member), 4);
}

static uint64_t short_get(const struct java *java, uint64_t object, enum member member)
{
    return guest_number(java->guest, object + at(java, member), 2);
}

/* ---- Methods --------------------------------------------------------------------------------- */

/* A number has up to five bytes, of which the nth counts 64^n times. One below 192 is the last. */
static uint32_t packed_next(const struct java *java, uint64_t *address)
{
    uint32_t sum = 0, byte = 192;

    for (uint32_t i = 0; i < 5 && byte >= 192; i++) {
        byte = (uint32_t)guest_number(java->guest, (*address)++, 1);
        sum += (byte - java->avoids_zeros) << 6 * i;
    }
    return sum;
}

static uint32_t signed_next(const struct java *java, uint64_t *address)
{
    const uint32_t number = packed_next(java, address);

    return (number & 1) != 0 ? ~(number >> 1) : number >> 1;
}

/* The table follows the bytecodes. An entry has the changes of the index and of the line, in 5 and
 * 3 bits or in two numbers. Returns 0 if the line is unknown. */
static uint32_t line_find(const struct java *java, uint64_t body, uint64_t wanted)
{
    const uint64_t size = short_get(java, body, BODY_CODE_BYTES);
    uint64_t address = body + at(java, BODY_BYTES) + size;
    uint32_t index = 0, line = 0, best_index = 0, best = 0;

    if ((short_get(java, body, BODY_FLAGS) & HAS_LINES) == 0 || wanted >= size)
        return 0;
    for (uint32_t i = 0; i < LINES_MAX; i++) {
        const uint32_t entry = (uint32_t)guest_number(java->guest, address++, 1);
        if (entry == 0)
            break;
        index += entry == LONG_LINE_ENTRY ? signed_next(java, &address) : entry >> 3;
        line += entry == LONG_LINE_ENTRY ? signed_next(java, &address) : entry & 7;
        if (index <= wanted && index >= best_index) {
            best_index = index;
            best = line;
        }
    }
    return best;
}

static void symbol_read(const struct java *java, uint64_t symbol, char *text, size_t capacity)
{
    const size_t size = octo_min_u64(short_get(java, symbol, SYMBOL_LENGTH), capacity - 1);

    for (size_t i = 0; i < size; i++) {
        const uint64_t letter = guest_number(java->guest, symbol + at(java, SYMBOL_TEXT) + i, 1);
        text[i] = (char)(letter > ' ' && letter <= '~' ? letter : '?');
    }
    text[size] = '\0';
}

static uint64_t constant_get(const struct java *java, uint64_t pool, uint64_t index)
{
    return guest_word(java->guest, pool + at(java, POOL_BYTES) + WORD * index);
}

/* Adds "Class.method" in "the/package/Class.java". A class that the JVM has made for a lambda is
 * left out. False: this is no method, or the stack is full. */
static bool method_add(struct java *java, uint64_t method, uint64_t index)
{
    static const char *const libraries[] = {"java/", "javax/",   "jdk/",
                                            "sun/",  "com/sun/", "org/junit/"};
    const uint64_t body = pointer_get(java, method, METHOD_BODY);
    const uint64_t pool = pointer_get(java, body, BODY_POOL);
    char owner[176], name[80], file[64];

    symbol_read(java, pointer_get(java, pointer_get(java, pool, POOL_CLASS), CLASS_NAME), owner,
                sizeof owner);
    symbol_read(java, constant_get(java, pool, short_get(java, body, BODY_NAME)), name,
                sizeof name);
    if (owner[0] == '\0' || name[0] == '\0')
        return false;
    if (strstr(owner, "$$Lambda") != nullptr)
        return true;
    struct source_frame *const frame = stack_push(&java->stack);
    if (frame == nullptr)
        return false;
    const char *const simple = last_name(owner);
    const uint64_t source = short_get(java, pool, POOL_FILE);
    symbol_read(java, source != 0 ? constant_get(java, pool, source) : 0, file, sizeof file);
    (void)snprintf(frame->function, sizeof frame->function, "%.79s.%s", simple, name);
    frame->line = line_find(java, body, index);
    if (frame->line != 0 && file[0] != '\0')
        (void)snprintf(frame->file, sizeof frame->file, "%.*s%s", (int)(simple - owner), owner,
                       file);
    frame->is_own = !begins_with_any(owner, libraries, COUNT(libraries));
    return true;
}

/* ---- Compiled code --------------------------------------------------------------------------- */

/* A heap's map has a byte for each segment, which leads back towards the start of its block. */
static uint64_t blob_find(const struct java *java, uint64_t address)
{
    const uint64_t heaps = pointer_get(java, 0, HEAPS);

    for (uint64_t i = 0; i < octo_min_u64(int_get(java, heaps, ARRAY_LENGTH), HEAPS_MAX); i++) {
        const uint64_t heap =
            guest_word(java->guest, pointer_get(java, heaps, ARRAY_DATA) + WORD * i);
        const uint64_t low = pointer_get(java, heap + at(java, HEAP_MEMORY), SPACE_LOW);
        if (address < low || address >= pointer_get(java, heap + at(java, HEAP_MEMORY), SPACE_HIGH))
            continue;
        const uint64_t map = pointer_get(java, heap + at(java, HEAP_MAP), SPACE_LOW);
        const uint64_t shift = int_get(java, heap, HEAP_SHIFT) % 64;
        uint64_t segment = (address - low) >> shift;
        for (uint32_t hops = 0; hops < HOPS_MAX; hops++) {
            const uint64_t back = guest_number(java->guest, map + segment, 1);
            if (back == 0)
                return low + (segment << shift) + at(java, BLOCK_BYTES);
            if (back == FREE_SEGMENT)
                break;
            segment -= back;
        }
    }
    return 0;
}

/* The addresses of the parts of a compiled method. All are 0 if the version is unknown. */
struct compiled {
    uint64_t code, calls, calls_end, scopes, methods;
};

static struct compiled compiled_read(const struct java *java, uint64_t blob)
{
    if (has(java, OLD_SCOPES))
        return (struct compiled){
            pointer_get(java, blob, OLD_CODE), blob + int_get(java, blob, BLOB_CALLS),
            blob + int_get(java, blob, OLD_CALLS_END), pointer_get(java, blob, OLD_SCOPES),
            blob + int_get(java, blob, OLD_METHODS)};
    if (!has(java, NEW_MUTABLE))
        return (struct compiled){};
    const uint64_t constant = pointer_get(java, blob, NEW_CONSTANT);
    const uint64_t scopes = constant + int_get(java, blob, NEW_SCOPES);
    return (struct compiled){
        blob + int_get(java, blob, NEW_CODE), constant + int_get(java, blob, BLOB_CALLS), scopes,
        scopes, pointer_get(java, blob, NEW_MUTABLE) + int_get(java, blob, NEW_RELOCATION_BYTES)};
}

/* Returns the innermost scope at an address, or 0. Only calls and safepoints have one, so a thread
 * that runs gets the next. */
static uint64_t scope_find(const struct java *java, const struct compiled *compiled,
                           uint64_t address)
{
    const uint64_t size = octo_max_u64(at(java, CALL_BYTES), 1);

    for (uint64_t call = compiled->calls; call < compiled->calls_end && java->guest->steps_left > 0;
         call += size) {
        const uint64_t scope = int_get(java, call, CALL_SCOPE);
        if (scope != 0 && compiled->code + int_get(java, call, CALL_OFFSET) >= address)
            return scope;
    }
    return 0;
}

struct frame {
    uint64_t address, stack, base;
};

/* A scope begins with its caller's scope, and the numbers from 1 of its method and its bytecode. A
 * frame whose code was discarded returns to a stub, and has saved its real address. */
static bool compiled_add(struct java *java, uint64_t blob, struct frame frame)
{
    const struct compiled compiled = compiled_read(java, blob);

    if (frame.address > blob + int_get(java, blob, BLOB_STUBS) - 1)
        frame.address = guest_word(java->guest, frame.stack + int_get(java, blob, BLOB_ORIGINAL));
    uint64_t scope = scope_find(java, &compiled, frame.address);
    if (scope == 0)
        return method_add(java, pointer_get(java, blob, BLOB_METHOD), UINT64_MAX);
    for (uint32_t depth = 0; scope != 0 && depth < DEPTH_MAX; depth++) {
        uint64_t address = compiled.scopes + scope;
        scope = packed_next(java, &address);
        const uint64_t method = packed_next(java, &address), index = packed_next(java, &address);
        if (!method_add(java, guest_word(java->guest, compiled.methods + WORD * (method - 1)),
                        index - (index > 0)))
            return false;
    }
    return true;
}

/* ---- Threads --------------------------------------------------------------------------------- */

static struct frame anchor_read(const struct java *java, uint64_t anchor)
{
    const uint64_t stack = pointer_get(java, anchor, ANCHOR_STACK);
    const uint64_t address = pointer_get(java, anchor, ANCHOR_ADDRESS);

    return (struct frame){address != 0 ? address : guest_word(java->guest, stack - WORD), stack,
                          pointer_get(java, anchor, ANCHOR_BASE)};
}

/* Adds the methods of a frame, and returns the frame of its caller, whose stack is 0 at the end.
 * The interpreter saves its bytecode only for a call, so that is old if the frame `runs`. */
static struct frame frame_add(struct java *java, struct frame frame, bool runs)
{
    struct guest *const guest = java->guest;
    const uint64_t queue = pointer_get(java, 0, INTERPRETER);
    char name[16];

    if (frame.address == pointer_get(java, 0, CALL_RETURN))
        return anchor_read(java, guest_word(guest, frame.base - BELOW_WRAPPER) +
                                     at(java, WRAPPER_ANCHOR));
    if (frame.address - pointer_get(java, queue, QUEUE_START) < int_get(java, queue, QUEUE_BYTES)) {
        const uint64_t method = guest_word(guest, frame.base - BELOW_METHOD);
        const uint64_t code = pointer_get(java, method, METHOD_BODY) + at(java, BODY_BYTES);
        if (!method_add(java, method,
                        runs ? UINT64_MAX : guest_word(guest, frame.base - BELOW_BYTECODE) - code))
            return (struct frame){};
        return (struct frame){guest_word(guest, frame.base + WORD),
                              guest_word(guest, frame.base - BELOW_CALLER_STACK),
                              guest_word(guest, frame.base)};
    }
    const uint64_t blob = blob_find(java, frame.address);
    const uint64_t words = blob != 0 ? int_get(java, blob, BLOB_FRAME_WORDS) : 0;
    guest_text(guest, pointer_get(java, blob, BLOB_NAME), name, sizeof name);
    if (words == 0 || words > INT32_MAX ||
        (strstr(name, "nmethod") != nullptr && !compiled_add(java, blob, frame)))
        return (struct frame){};
    const uint64_t caller = frame.stack + WORD * words;
    return (struct frame){guest_word(guest, caller - WORD), caller,
                          guest_word(guest, caller - 2 * WORD)};
}

static void thread_visit(struct java *java, uint64_t thread, const struct guest_thread *own)
{
    struct frame frame = anchor_read(java, thread + at(java, THREAD_ANCHOR));
    const bool runs = frame.stack == 0 && int_get(java, thread, THREAD_STATE) == IN_JAVA;

    if (runs)
        frame = (struct frame){own->address, own->stack, own->base};
    java->stack =
        (struct source_stack){OWNER_THREAD, (uint64_t)own->id, own->id, .is_java = true,
                              .awaits_lock = pointer_get(java, thread, THREAD_MONITOR) != 0};
    for (uint32_t depth = 0; frame.stack != 0 && depth < DEPTH_MAX; depth++)
        frame = frame_add(java, frame, runs && depth == 0);
    if (java->stack.count > 0)
        java->guest->visit(java->guest->context, &java->stack);
}

void java_read(struct guest *guest, const struct java_layout *layout)
{
    struct java java = {guest, layout, .avoids_zeros = false};
    const uint64_t list = pointer_get(&java, 0, THREAD_LIST);
    const uint64_t count = octo_min_u64(int_get(&java, list, LIST_LENGTH), THREADS_MAX);

    java.avoids_zeros = int_get(&java, 0, VERSION) >= 20;
    for (uint64_t i = 0; i < count; i++) {
        const uint64_t thread =
            guest_word(guest, pointer_get(&java, list, LIST_THREADS) + WORD * i);
        const uint64_t self = pointer_get(&java, pointer_get(&java, thread, THREAD_OS), OS_SELF);
        for (uint32_t k = 0; k < guest->thread_count; k++) {
            if (guest->threads[k].self == self)
                thread_visit(&java, thread, &guest->threads[k]);
        }
    }
}

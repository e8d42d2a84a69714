/* This finds the instructions at which threads meet: `pause`, atomic instructions, and in Go the
 * calls that operate on channels or start goroutines. It decodes the functions that have suitable
 * bytes, and skips any that is not a plain row of instructions. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"

#include <stdlib.h>
#include <strings.h>

#define PREFIX_LOCK    0xf0u
#define OPCODE_XCHG    0x86u /* and the next; with an operand in memory, it needs no prefix */
#define OPCODE_CALL    0xe8u
#define CALL_BYTES     5u
#define MODRM_REGISTER 0xc0u
#define GO_START       "runtime.newproc"

struct scan {
    const uint8_t *file;
    size_t size;
    struct functions functions;
    struct offsets found, go_operations;
    size_t go_start;       /* the offset of GO_START, or 0 */
    const char *go_parent; /* the latest function that calls it */
    bool called;           /* The instruction before calls an operation of Go. */
};

/* It says whether to keep the instruction at an offset. */
typedef bool instruction_filter(struct scan *scan, const struct code_function *function, size_t at,
                                const struct instruction *instruction);

static void offsets_add(struct offsets *offsets, size_t offset)
{
    offsets->items = array_grown(offsets->items, offsets->count, sizeof offset);
    offsets->items[offsets->count++] = offset;
}

static void function_scan(struct scan *scan, const struct code_function *function,
                          instruction_filter *keeps)
{
    const size_t before = scan->found.count;
    struct instruction instruction;

    for (size_t at = function->from; at < function->to; at += instruction.length) {
        const bool known = instruction_decode(scan->file + at, function->to - at, &instruction);
        const size_t target = at + instruction.length + (size_t)(int64_t)instruction.distance;
        if (!known || (instruction.refers && target > function->from && target < function->to)) {
            scan->found.count = before; /* The function may have data among its code. */
            return;
        }
        if (keeps(scan, function, at, &instruction))
            offsets_add(&scan->found, at);
    }
}

/* ---- pause ----------------------------------------------------------------------------------- */

static const uint8_t pause_bytes[] = {PAUSE_FIRST, PAUSE_SECOND};

static bool is_pause(struct scan *scan, const struct code_function *function, size_t at,
                     const struct instruction *instruction)
{
    (void)function;
    return instruction->length == sizeof pause_bytes &&
           memcmp(scan->file + at, pause_bytes, sizeof pause_bytes) == 0;
}

struct offsets pauses_find(const uint8_t *file, size_t size)
{
    struct scan scan = {.file = file, .functions = elf_functions_list(file, size)};

    for (size_t i = 0; i < scan.functions.count; i++) {
        const struct code_function *const function = &scan.functions.items[i];
        if (memmem(file + function->from, function->to - function->from, pause_bytes,
                   sizeof pause_bytes) != NULL)
            function_scan(&scan, function, is_pause);
    }
    free(scan.functions.items);
    return scan.found;
}

/* ---- Go -------------------------------------------------------------------------------------- */

/* All channels share the atomic instructions of the runtime. Their calls tell them apart. */
static const char *const go_operations[] = {"runtime.chansend",
                                            "runtime.chanrecv",
                                            "runtime.closechan",
                                            "runtime.select",
                                            "runtime.Gosched",
                                            GO_START,
                                            "sync.(",
                                            "internal/sync.(*Mutex)",
                                            "sync/atomic.",
                                            "context.",
                                            "time.Sleep",
                                            "time.After",
                                            "time.NewTi",
                                            "time.(*Ti",
                                            NULL};
/* These run before a program's own code and all the time, and would use up the preemptions. */
static const char *const go_foundations[] = {
    "runtime.", "runtime/", "internal/", "sync.",   "sync/",      "syscall.",
    "os.",      "reflect.", "fmt.",      "flag.",   "time.",      "testing.",
    "log.",     "unique.",  "regexp",    "crypto/", "_ZN6__tsan", "_ZN11__sanitizer",
    "__tsan",   "context.", NULL};
/* These are among them, but are called only through sync.Locker, where the call is no site. */
static const char *const go_lockers[] = {"sync.(*Mutex).Lock", "sync.(*rlocker).", NULL};

static bool is_among(const char *name, const char *const *prefixes)
{
    while (name != NULL && *prefixes != NULL && strncmp(name, *prefixes, strlen(*prefixes)) != 0)
        prefixes++;
    return name != NULL && *prefixes != NULL;
}

static int by_offset(const void *left, const void *right)
{
    const size_t a = *(const size_t *)left, b = *(const size_t *)right;

    return (a > b) - (a < b);
}

static bool offsets_have(const struct offsets *offsets, size_t offset)
{
    return offsets->count > 0 &&
           bsearch(&offset, offsets->items, offsets->count, sizeof offset, by_offset) != NULL;
}

static void go_operations_find(struct scan *scan)
{
    for (size_t i = 0; i < scan->functions.count; i++) {
        const struct code_function *const function = &scan->functions.items[i];
        if (is_among(function->name, go_operations) &&
            strncasecmp(function->name, "sync.(*pool", strlen("sync.(*pool")) != 0)
            offsets_add(&scan->go_operations, function->from);
        if (function->name != NULL && strcmp(function->name, GO_START) == 0)
            scan->go_start = function->from;
    }
}

/* Five bytes must follow `at`. Returns 0 unless they call an operation of Go. */
static size_t go_call_target(const struct scan *scan, size_t at)
{
    int32_t distance;

    if (scan->go_start == 0 || scan->file[at] != OPCODE_CALL)
        return 0;
    memcpy(&distance, scan->file + at + 1, sizeof distance);
    const size_t target = at + CALL_BYTES + (size_t)(int64_t)distance;
    return offsets_have(&scan->go_operations, target) ? target : 0;
}

/* A goroutine begins in a closure, which has the name of the function that starts it and a suffix.
 */
static bool go_begins_in(const struct scan *scan, const char *name)
{
    const size_t size = scan->go_parent != NULL ? strlen(scan->go_parent) : 0;

    return size > 0 && name != NULL && strncmp(name, scan->go_parent, size) == 0 &&
           is_among(name + size, (const char *const[]){".func", ".gowrap", NULL});
}

/* ---- Atomic instructions --------------------------------------------------------------------- */

/* Three bytes must follow `code`, and one precede it. */
static bool looks_atomic(const uint8_t *code)
{
    if ((code[0] & ~1u) == OPCODE_XCHG)
        return code[-1] != OPCODE_ESCAPE && code[1] < MODRM_REGISTER;
    if (code[0] != PREFIX_LOCK)
        return false;
    const uint8_t *const opcode = code + 1 + (code[1] >> 4 == 4 || code[1] == 0x66);
    return *opcode == OPCODE_ESCAPE ||
           (opcode[1] < MODRM_REGISTER &&
            ((*opcode < 0x38 && (*opcode & 6) == 0) || *opcode >> 2 == 0x20 || *opcode >= 0xf6 ||
             *opcode >> 4 == 4));
}

static bool may_have_sites(const struct scan *scan, const struct code_function *function)
{
    for (size_t at = function->from + (function->from == 0);
         at < function->to && at + CALL_BYTES <= scan->size; at++) {
        const uint8_t byte = scan->file[at];
        if (byte == OPCODE_CALL ? go_call_target(scan, at) != 0
                                : (byte == PREFIX_LOCK || (byte & ~1u) == OPCODE_XCHG) &&
                                      looks_atomic(scan->file + at))
            return true;
    }
    return go_begins_in(scan, function->name);
}

static bool is_site(struct scan *scan, const struct code_function *function, size_t at,
                    const struct instruction *instruction)
{
    const uint8_t *const code = scan->file + at, *const opcode = code + instruction->prefixes;
    const size_t target = instruction->length == CALL_BYTES ? go_call_target(scan, at) : 0;
    const bool follows = at == function->from ? go_begins_in(scan, function->name) : scan->called;

    scan->called = target != 0;
    if (target != 0 && target == scan->go_start && !go_begins_in(scan, function->name))
        scan->go_parent = function->name;
    if (instruction->flow == FLOW_KERNEL || instruction->query != QUERY_NONE ||
        is_pause(scan, function, at, instruction))
        return false;
    return follows || target != 0 || memchr(code, PREFIX_LOCK, instruction->prefixes) != NULL ||
           ((*opcode & ~1u) == OPCODE_XCHG && opcode[1] < MODRM_REGISTER);
}

struct offsets atomics_find(const uint8_t *file, size_t size, bool *is_go)
{
    struct scan scan = {.file = file, .size = size, .functions = elf_functions_list(file, size)};

    go_operations_find(&scan);
    *is_go = scan.go_start != 0;
    for (size_t i = 0; i < scan.functions.count; i++) {
        const struct code_function *const function = &scan.functions.items[i];
        if ((!is_among(function->name, go_foundations) || is_among(function->name, go_lockers)) &&
            may_have_sites(&scan, function))
            function_scan(&scan, function, is_site);
    }
    free(scan.functions.items);
    free(scan.go_operations.items);
    return scan.found;
}

/* This finds the instructions at which threads meet: `pause`, atomic instructions, and in Go the
 * calls that operate on channels or start goroutines. It decodes the functions that have suitable
 * bytes, and skips any that is not a plain row of instructions. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"

#include <stdlib.h>

#define PREFIX_LOCK     0xf0u
#define OPCODE_XCHG     0x86u /* and the next; with an operand in memory, it needs no prefix */
#define MODRM_NO_MEMORY 0xc0u

struct scan {
    const uint8_t *file;
    struct functions functions;
    struct offsets found;
    bool is_go;
};

/* It says whether to keep the instruction at an offset. */
typedef bool instruction_filter(const struct scan *scan, size_t at,
                                const struct instruction *instruction);

static void function_scan(struct scan *scan, const struct code_function *function,
                          instruction_filter *keeps)
{
    struct offsets *const found = &scan->found;
    const size_t before = found->count;
    struct instruction instruction;

    for (size_t at = function->from; at < function->to; at += instruction.length) {
        const bool known = instruction_decode(scan->file + at, function->to - at, &instruction);
        const size_t target = at + instruction.length + (size_t)(int64_t)instruction.distance;
        if (!known || (instruction.refers && target > function->from && target < function->to)) {
            found->count = before; /* The function may have data among its code. */
            return;
        }
        if (keeps(scan, at, &instruction)) {
            found->items = array_grown(found->items, found->count, sizeof *found->items);
            found->items[found->count++] = at;
        }
    }
}

/* ---- pause ----------------------------------------------------------------------------------- */

static const uint8_t pause_bytes[] = {PAUSE_FIRST, PAUSE_SECOND};

static bool is_pause(const struct scan *scan, size_t at, const struct instruction *instruction)
{
    return instruction->length == sizeof pause_bytes &&
           memcmp(scan->file + at, pause_bytes, sizeof pause_bytes) == 0;
}

struct offsets pauses_find(const uint8_t *file, size_t size)
{
    struct scan scan = {.file = file, .functions = functions_list(file, size)};

    for (size_t i = 0; i < scan.functions.count; i++) {
        const struct code_function *const function = &scan.functions.items[i];
        if (memmem(file + function->from, function->to - function->from, pause_bytes,
                   sizeof pause_bytes) != NULL)
            function_scan(&scan, function, is_pause);
    }
    free(scan.functions.items);
    return scan.found;
}

/* Bytes that look like cpuid may be a part of another instruction, or data among the code. So this
 * first searches for such bytes, and then decodes the functions that have them. A candidate is an
 * instruction only if the control flow reaches it from the start of its function.
 *
 * A patch turns the first byte of the opcode into `hlt`. That faults just as a trapped cpuid does,
 * and the bytes after it still say what the instruction was. */
#include "kernel/kernel.h"
#include "sim/base/arrays.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"

#include <emmintrin.h>
#include <stdlib.h>

#define FUNCTION_BYTES_MAX (4u << 20)
#define DECODED_BYTES_MAX  (256u << 20) /* in one file; the rest of its functions are unknown */
#define RESYNC_BYTES       64u /* Decoding from any byte finds the true boundaries within so many. */
#define MODEL_COMPONENTS   7u  /* of the vector state: x87, SSE and AVX */

enum finding { FOUND_NOTHING = 0, FOUND_PART, FOUND_DOUBT, FOUND_INSTRUCTION };

struct candidate {
    size_t offset; /* of OPCODE_ESCAPE */
    enum finding finding;
};

struct search {
    const uint8_t *file;
    size_t size, decoded;
    struct candidate *candidates;
    size_t count;
    struct sites sites;
};

/* ---- Candidates ------------------------------------------------------------------------------ */

static void candidate_add(struct search *search, size_t offset, size_t end)
{
    struct instruction instruction;

    if (!instruction_decode(search->file + offset, end - offset, &instruction) ||
        instruction.query == QUERY_NONE || instruction.query == QUERY_RDTSC ||
        instruction.query == QUERY_RDTSCP)
        return;
    if (search->count > 0 && offset <= search->candidates[search->count - 1].offset)
        return; /* The headers are not in order. */
    search->candidates = array_grown(search->candidates, search->count, sizeof *search->candidates);
    search->candidates[search->count++] = (struct candidate){.offset = offset};
}

static __m128i equals(__m128i bytes, uint8_t value)
{
    return _mm_cmpeq_epi8(bytes, _mm_set1_epi8((char)value));
}

/* Every run reads tens of megabytes here, so this compares 16 positions at once. */
static void candidates_find(void *context, const struct code_function *range)
{
    struct search *const search = context;
    const size_t to = range->to;
    size_t at = range->from;

    for (; at + 17 <= to; at += 16) {
        const __m128i first = _mm_loadu_si128((const void *)(search->file + at));
        const __m128i second = _mm_loadu_si128((const void *)(search->file + at + 1));
        const __m128i opcodes =
            _mm_or_si128(_mm_or_si128(equals(second, 0xa2), equals(second, 0x01)),
                         _mm_or_si128(equals(second, 0xc7), equals(second, 0xae)));
        for (unsigned hits =
                 (unsigned)_mm_movemask_epi8(_mm_and_si128(equals(first, OPCODE_ESCAPE), opcodes));
             hits != 0; hits &= hits - 1)
            candidate_add(search, at + (size_t)__builtin_ctz(hits), to);
    }
    for (; at < to; at++) {
        if (search->file[at] == OPCODE_ESCAPE)
            candidate_add(search, at, to);
    }
}

/* ---- Functions ------------------------------------------------------------------------------- */

/* These say what is known of a byte. */
#define QUEUED       (1u << 0) /* An instruction that can be reached begins here. */
#define REACHED      (1u << 1) /* The opcode of such an instruction begins here. */
#define REACHED_PART (1u << 2) /* It is any other byte of one. */
#define SWEPT_START  (1u << 3) /* The next three are from decoding the bytes in their order. */
#define SWEPT        (1u << 4)
#define SWEPT_PART   (1u << 5)

struct function {
    const uint8_t *code;
    size_t size;
    uint8_t *bytes; /* what is known of each */
    uint32_t *queue;
    size_t queued;
    bool has_table; /* It jumps to computed addresses, as a `switch` does. */
    bool has_data;  /* It takes an address inside itself. */
};

/* Decodes an instruction, marks its bytes, and sets the offset that its `distance` leads to. */
static bool instruction_take(struct function *function, size_t at, bool swept,
                             struct instruction *instruction, size_t *target)
{
    if (!instruction_decode(function->code + at, function->size - at, instruction))
        return false;
    for (size_t i = 0; i < instruction->length; i++) {
        if (i == instruction->prefixes)
            function->bytes[at + i] |= swept ? SWEPT : REACHED;
        else
            function->bytes[at + i] |= swept ? SWEPT_PART : REACHED_PART;
    }
    *target = at + instruction->length + (size_t)(int64_t)instruction->distance;
    if ((instruction->refers || instruction->flow == FLOW_CALL) && *target > 0 &&
        *target < function->size)
        function->has_data = true;
    return true;
}

static void enqueue(struct function *function, size_t at)
{
    if (at >= function->size || (function->bytes[at] & QUEUED) != 0)
        return;
    octo_assert(function->queued < function->size);
    function->bytes[at] |= QUEUED;
    function->queue[function->queued++] = (uint32_t)at;
}

static void flow_follow(struct function *function)
{
    struct instruction instruction;
    size_t target;

    for (enqueue(function, 0); function->queued > 0;) {
        const size_t at = function->queue[--function->queued];
        if (!instruction_take(function, at, false, &instruction, &target))
            continue;
        const enum flow flow = instruction.flow;
        function->has_table |= flow == FLOW_INDIRECT;
        if (flow == FLOW_BRANCH || flow == FLOW_JUMP)
            enqueue(function, target);
        const bool is_syscall = flow == FLOW_KERNEL && function->code[at] == OPCODE_ESCAPE;
        if (flow == FLOW_NEXT || flow == FLOW_BRANCH || flow == FLOW_CALL || is_syscall)
            enqueue(function, at + instruction.length);
    }
}

/* Returns true if the function is a row of instructions, and no jump leads into one. */
static bool sweep(struct function *function)
{
    struct instruction instruction;
    size_t target;

    for (size_t at = 0; at < function->size; at += instruction.length) {
        if (!instruction_take(function, at, true, &instruction, &target))
            return false;
        function->bytes[at] |= SWEPT_START;
        if (instruction.flow == FLOW_BRANCH || instruction.flow == FLOW_JUMP)
            enqueue(function, target);
    }
    for (size_t at = 0; at < function->size; at++) {
        if ((function->bytes[at] & (QUEUED | SWEPT_START)) == QUEUED)
            return false;
    }
    return true;
}

static enum finding finding_of(const struct function *function, size_t at, bool is_row)
{
    const unsigned known = function->bytes[at];
    const bool opcode = (known & REACHED) != 0 || (is_row && (known & SWEPT) != 0);
    const bool part = (known & REACHED_PART) != 0 || (is_row && (known & SWEPT_PART) != 0);

    if (part)
        return opcode ? FOUND_DOUBT : FOUND_PART;
    if (!opcode || function->has_data)
        return FOUND_DOUBT;
    return (known & REACHED) != 0 || function->has_table ? FOUND_INSTRUCTION : FOUND_DOUBT;
}

static void function_judge(void *context, const struct code_function *range)
{
    struct search *const search = context;
    const size_t from = range->from, to = range->to;
    struct function function = {.code = search->file + from, .size = to - from};
    size_t index = 0;

    octo_assert(from < to && to <= search->size);
    BINARY_SEARCH(index, search->count, search->candidates[index].offset >= from);
    if (index == search->count || search->candidates[index].offset >= to ||
        search->candidates[index].finding != FOUND_NOTHING || function.size > FUNCTION_BYTES_MAX ||
        search->decoded > DECODED_BYTES_MAX)
        return;
    search->decoded += function.size;
    function.bytes = calloc(function.size, 1);
    function.queue = malloc(function.size * sizeof *function.queue);
    octo_assert(function.bytes != NULL && function.queue != NULL);
    flow_follow(&function);
    const bool is_row = sweep(&function);
    for (; index < search->count && search->candidates[index].offset < to; index++)
        search->candidates[index].finding =
            finding_of(&function, search->candidates[index].offset - from, is_row);
    free(function.bytes);
    free(function.queue);
}

/* Outside of the known functions, a candidate is dismissed if the bytes before it make it a part of
 * another instruction, wherever the decoding starts. */
static enum finding stray_judge(const struct search *search, size_t offset)
{
    for (size_t back = RESYNC_BYTES; back < RESYNC_BYTES + 4; back++) {
        struct instruction instruction;
        size_t at = offset - octo_min_u64(back, offset);
        while (at < offset &&
               instruction_decode(search->file + at, search->size - at, &instruction))
            at += instruction.length;
        if (at <= offset)
            return FOUND_DOUBT;
    }
    return FOUND_PART;
}

/* ---- Sites ----------------------------------------------------------------------------------- */

static void site_add(struct search *search, size_t offset, enum site_kind kind, uint8_t after)
{
    struct sites *const sites = &search->sites;

    octo_assert(offset < search->size);
    if (kind != SITE_DOUBTFUL && search->file[offset] == after)
        return;
    sites->items = array_grown(sites->items, sites->count, sizeof *sites->items);
    sites->items[sites->count++] = (struct site){offset, kind, search->file[offset], after};
}

/* xsave shows the host in two places. MXCSR_MASK has one more bit on AMD. There, it also depends
 * on context switches whether SSE registers of zeros count as in use. This replaces the last six
 * stores below and the xsave with as many instructions, which make both the same everywhere. */
static void xsave_normalize(struct search *search, size_t offset)
{
    static const char before[] = "\x48\x89\x94\x24\x50\x02\0\0\x48\x89\x94\x24\x58\x02\0\0"
                                 "\x48\x89\x94\x24\x60\x02\0\0\x48\x89\x94\x24\x68\x02\0\0"
                                 "\x48\x89\x94\x24\x70\x02\0\0\x48\x89\x94\x24\x78\x02\0\0"
                                 "\x0f\xae\x64\x24\x40";
    static const char after[] = "\x0f\xae\xa4\x24\x40\0\0\0"   /* xsave 0x40(%rsp) */
                                "\x66\x89\x94\x24\x5e\0\0\0"   /* mov %dx, 0x5e(%rsp) */
                                "\x80\x8c\x24\x40\x02\0\0\x02" /* orb $2, 0x240(%rsp) */
                                "\x0f\x57\xc0" /* xorps %xmm0, %xmm0, which is saved */
                                "\x0f\x11\x84\x24\x50\x02\0\0"      /* movups %xmm0, 0x250(%rsp) */
                                "\x66\x0f\x11\x84\x24\x60\x02\0\0"  /* movupd %xmm0, 0x260(%rsp) */
                                "\x66\x0f\x11\x84\x24\x70\x02\0\0"; /* movupd %xmm0, 0x270(%rsp) */
    const size_t size = sizeof before - 1, stores = 48, at = offset - stores;

    static_assert(sizeof before == sizeof after, "the code keeps its size");
    if (offset < stores || size > search->size - at || memcmp(search->file + at, before, size) != 0)
        return;
    for (size_t i = 0; i < size; i++)
        site_add(search, at + i, SITE_ALWAYS, (uint8_t)after[i]);
}

/* The dynamic linker of glibc saves the vector state on the stack at each lazy binding, which is
 * too often for a trap. Its mask is cut to the model's components instead. The code is:
 *
 *     mov $MASK, %eax;  xor %edx, %edx;  mov %rdx, N(%rsp), up to eight times;  xsave N(%rsp)
 */
static void mask_cut(struct search *search, size_t offset)
{
    static const uint8_t store[] = {0x48, 0x89, 0x94, 0x24}, clear[] = {0x31, 0xd2};
    size_t at = offset;

    while (at >= 8 && offset - at < 64 && memcmp(search->file + at - 8, store, sizeof store) == 0)
        at -= 8;
    if (at == offset || at < 7 || search->file[at - 7] != 0xb8 ||
        memcmp(search->file + at - 2, clear, sizeof clear) != 0)
        return;
    site_add(search, at - 6, SITE_ALWAYS, search->file[at - 6] & MODEL_COMPONENTS);
    for (size_t i = 5; i > 2; i--)
        site_add(search, at - i, SITE_ALWAYS, 0);
    xsave_normalize(search, offset);
}

static void candidate_settle(struct search *search, const struct candidate *candidate)
{
    const size_t offset = candidate->offset;
    struct instruction instruction;
    const bool decoded =
        instruction_decode(search->file + offset, search->size - offset, &instruction);

    octo_assert(decoded);
    if (candidate->finding == FOUND_INSTRUCTION && instruction.query == QUERY_XSAVE)
        mask_cut(search, offset);
    else if (candidate->finding == FOUND_INSTRUCTION)
        site_add(search, offset, instruction.query == QUERY_CPUID ? SITE_CPUID : SITE_ALWAYS,
                 OPCODE_HALT);
    else if (instruction.query == QUERY_CPUID && candidate->finding != FOUND_PART &&
             (candidate->finding == FOUND_DOUBT || stray_judge(search, offset) == FOUND_DOUBT))
        site_add(search, offset, SITE_DOUBTFUL, OPCODE_ESCAPE);
}

struct sites sites_find(const uint8_t *file, size_t size)
{
    struct search search = {.file = file, .size = size};

    search.sites.is_elf = elf_code(file, size, candidates_find, &search);
    if (search.count > 0)
        elf_functions(file, size, function_judge, &search);
    for (size_t i = 0; i < search.count; i++)
        candidate_settle(&search, &search.candidates[i]);
    free(search.candidates);
    const struct offsets pauses = pauses_find(file, size);
    for (size_t i = 0; i < pauses.count; i++)
        site_add(&search, pauses.items[i], SITE_ALWAYS, PAUSE_PATCH);
    free(pauses.items);
    return search.sites;
}

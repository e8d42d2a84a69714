/* A hot rdtsc or rdtscp becomes a jump to a stub that reads the computer's clock.
 *
 * The jump is longer than the instruction. Its last bytes are those of the following code,
 * unchanged, and a second jump to the stub goes wherever they lead ("instruction punning", Chamith
 * and others, 2017). So no instruction moves, and a program may jump to any of them. A prefix
 * shifts the jump, and gives another place to try.
 *
 * The stub changes only the instruction's registers and the clock. Without the jump, the tracer
 * does the same at the trap. So the jump can be lifted for a breakpoint, and the run stays the
 * same.
 *
 * The model does not know the pages of the stubs. They give way to any map that it wants there. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#define HOT_STOPS    64u
#define JUMP_BYTES   5u
#define OPCODE_JUMP  0xe9u
#define IDLE_PREFIX  0x2eu
#define RDTSCP_BYTES 3u
#define FILLER_STEP  85 /* between the values that are tried for the free bytes of a jump */
/* Outside of this range, hosts differ in what can be mapped. */
#define PLACES_FROM  0x100000ull
#define PLACES_TO    AREA_ADDRESS

/* It uses neither the flags nor the stack. */
/* clang-format off */
static const char stub_code[] =
    "\x48\xba\x00\x10\x00\xf8\xff\x7f\x00\x00"  /*  0: movabs $0x7ffff8001000,%rdx */
    "\x48\x89\xc8"                              /*  a: mov %rcx,%rax */
    "\x48\x8b\x4a\x20"                          /*  d: mov 0x20(%rdx),%rcx */
    "\xe3\x27"                                  /* 11: jrcxz 3a */
    "\x48\x8d\x49\xff"                          /* 13: lea -0x1(%rcx),%rcx */
    "\x48\x89\x4a\x20"                          /* 17: mov %rcx,0x20(%rdx) */
    "\x48\x89\xc1\x66\x90"                      /* 1b: mov %rax,%rcx; nop */
    "\x48\x8b\x02"                              /* 20: mov (%rdx),%rax */
    "\x48\x8d\x40\x14"                          /* 23: lea 0x14(%rax),%rax */
    "\x48\x89\x02"                              /* 27: mov %rax,(%rdx) */
    "\x48\x8d\x14\x00"                          /* 2a: lea (%rax,%rax),%rdx */
    "\x89\xd0"                                  /* 2e: mov %edx,%eax */
    "\x48\x0f\xca"                              /* 30: bswap %rdx */
    "\x0f\xca"                                  /* 33: bswap %edx */
    "\xe9\x00\x00\x00\x00"                      /* 35: jmp to the next instruction */
    "\x48\x89\xc1"                              /* 3a: mov %rax,%rcx */
    "\xf4";                                     /* 3d: hlt */
/* clang-format on */
static const uint8_t first_core[] = {0xb9, 0, 0, 0, 0}; /* mov $0,%ecx */

enum { AT_CORE = 0x1b, AT_RETURN = 0x35, AT_TRAP = 0x3d, STUB_BYTES = sizeof stub_code - 1 };
static_assert(AREA_ADDRESS + AREA_CLOCK == 0x7ffff8001000 && TRACER_READING_NS == 0x14 &&
                  offsetof(struct shared_clock, free_readings) == 0x20 && TRACER_TICKS_PER_NS == 2,
              "the code has these numbers");

static uint64_t page_of(uint64_t address)
{
    return address - address % PAGE_BYTES;
}

/* ---- Jumps ----------------------------------------------------------------------------------- */

/* This does nothing unless the code is `before`, which it is not while it has a breakpoint. */
static void site_write(const struct tracee *tracee, const struct counter_site *site,
                       const uint8_t *before, const uint8_t *after)
{
    uint8_t code[sizeof site->jump];

    if (!tracer_read(tracee, site->address, code, site->jump_length) ||
        memcmp(code, before, site->jump_length) != 0)
        return;
    for (uint32_t i = 0; i < site->length; i++)
        (void)code_replace(tracee, site->address + i, before[i], after[i]);
}

void counters_lift(const struct tracee *tracee, uint64_t from, uint64_t to)
{
    const struct counters *const counters = &tracee->process->counters;

    for (uint32_t i = 0; i < counters->count; i++) {
        const struct counter_site *const site = &counters->sites[i];
        if (site->address < to && from < site->address + site->jump_length)
            site_write(tracee, site, site->jump, site->original);
    }
}

void counters_drop(struct tracee *tracee, uint64_t from, uint64_t size)
{
    struct counters *const counters = &tracee->process->counters;
    bool touched = false;

    for (uint32_t i = 0; i < counters->count; i++)
        touched |= page_of(counters->sites[i].address) - from < size ||
                   page_of(counters->sites[i].stub) - from < size;
    if (!touched)
        return;
    counters_lift(tracee, 0, UINT64_MAX);
    for (uint32_t i = 0; i < counters->count; i++)
        (void)tracee_call(tracee, SYS_munmap,
                          (const uint64_t[6]){page_of(counters->sites[i].stub), PAGE_BYTES});
    counters->count = 0;
}

/* ---- Readings -------------------------------------------------------------------------------- */

const struct counter_site *counter_site_of(const struct tracee *tracee)
{
    const struct counters *const counters = &tracee->process->counters;

    for (uint32_t i = 0; i < counters->count; i++) {
        const struct counter_site *const site = &counters->sites[i];
        if (tracee->registers.rip == site->address || tracee->registers.rip == site->stub + AT_TRAP)
            return site;
    }
    return NULL;
}

void tracer_counter(struct tracee *tracee)
{
    struct shared_clock *const clock = clock_of(tracee->process);

    octo_assert(tracee->length != 0);
    clock->monotonic_ns += TRACER_READING_NS;
    const uint64_t ticks = TRACER_TICKS_PER_NS * clock->monotonic_ns;
    tracee->registers.rax = (uint32_t)ticks;
    tracee->registers.rdx = ticks >> 32;
    if (tracee->asks_core)
        tracee->registers.rcx = 0;
    tracer_jump(tracee, tracee->registers.rip + tracee->length);
    tracee->length = 0;
}

static void reading_begin(struct tracee *tracee, const struct counter_site *site)
{
    tracer_jump(tracee, site->address);
    tracee->length = site->length;
    tracee->asks_core = site->length == RDTSCP_BYTES;
}

bool counter_step(struct tracee *tracee, const struct counter_site *site)
{
    struct shared_clock *const clock = clock_of(tracee->process);

    if (clock->free_readings == 0)
        return false;
    clock->free_readings--;
    reading_begin(tracee, site);
    tracer_counter(tracee);
    return true;
}

bool counter_trap(struct tracee *tracee, const struct counter_site *site)
{
    if (tracee->registers.rip == site->address)
        site_write(tracee, site, site->original, site->jump);
    if (counter_step(tracee, site))
        return false;
    reading_begin(tracee, site);
    return true;
}

/* ---- New sites ------------------------------------------------------------------------------- */

static bool is_unused(const struct counters *counters, uint64_t address, uint64_t size)
{
    bool unused = page_of(address) == page_of(address + size);

    for (uint32_t i = 0; i < counters->count; i++) {
        const struct counter_site *const site = &counters->sites[i];
        unused &= (address + size <= site->landing || site->landing + JUMP_BYTES <= address) &&
                  (address + size <= site->stub || site->stub + STUB_BYTES <= address);
    }
    return unused;
}

/* Neighbouring sites land close together, so a stub goes to the other half of the page. Returns 0
 * if that is full. */
static uint64_t stub_place(const struct counters *counters, uint64_t landing)
{
    for (uint64_t gap = PAGE_BYTES / 2; gap + STUB_BYTES < PAGE_BYTES; gap += STUB_BYTES) {
        const uint64_t stub = page_of(landing) + (landing + gap) % PAGE_BYTES;
        if (is_unused(counters, stub, STUB_BYTES))
            return stub;
    }
    return 0;
}

/* Returns false if the program has the page. */
static bool page_map(struct tracee *tracee, uint64_t page)
{
    const struct counters *const counters = &tracee->process->counters;

    for (uint32_t i = 0; i < counters->count; i++) {
        if (page_of(counters->sites[i].stub) == page)
            return true;
    }
    const int64_t result =
        tracee_call(tracee, SYS_mmap,
                    (const uint64_t[6]){page, PAGE_BYTES, PROT_READ | PROT_EXEC,
                                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE});
    if (result < 0 && result != -EEXIST)
        tracee_abandon(tracee, call_refusal(SYS_mmap, (int)-result));
    return result == (int64_t)page;
}

/* Returns false if the distance is too long. */
static bool jump_encode(uint8_t *code, uint64_t from, uint64_t to)
{
    const int64_t distance = (int64_t)(to - (from + JUMP_BYTES));

    code[0] = OPCODE_JUMP;
    memcpy(code + 1, &distance, JUMP_BYTES - 1);
    return distance >= INT32_MIN && distance <= INT32_MAX;
}

static void page_write(struct tracee *tracee, uint64_t address, const uint8_t *code, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!code_replace(tracee, address + i, 0, code[i]))
            tracee_abandon(tracee, call_refusal(SYS_ptrace, EPERM));
    }
}

/* Writes the code to which the site's jump leads. Returns false if it cannot be there. */
static bool site_land(struct tracee *tracee, struct counter_site *site)
{
    const struct counters *const counters = &tracee->process->counters;
    uint8_t landing[JUMP_BYTES], stub[STUB_BYTES];
    int32_t distance;

    memcpy(&distance, site->jump + site->jump_length - sizeof distance, sizeof distance);
    site->landing = site->address + site->jump_length + (uint64_t)(int64_t)distance;
    site->stub = stub_place(counters, site->landing);
    memcpy(stub, stub_code, sizeof stub);
    if (site->length == RDTSCP_BYTES)
        memcpy(stub + AT_CORE, first_core, sizeof first_core);
    if (site->stub < PLACES_FROM || site->stub >= PLACES_TO ||
        !is_unused(counters, site->landing, JUMP_BYTES) ||
        !jump_encode(landing, site->landing, site->stub) ||
        !jump_encode(stub + AT_RETURN, site->stub + AT_RETURN, site->address + site->length) ||
        !page_map(tracee, page_of(site->stub)))
        return false;
    page_write(tracee, site->landing, landing, sizeof landing);
    page_write(tracee, site->stub, stub, sizeof stub);
    return true;
}

/* Tries each jump of at most `most` bytes. */
static bool site_place(struct tracee *tracee, struct counter_site *site, size_t most)
{
    for (uint32_t prefixes = 0; prefixes < site->length && prefixes + JUMP_BYTES <= most;
         prefixes++) {
        const uint32_t free_bytes = site->length - prefixes - 1;
        memcpy(site->jump, site->original, sizeof site->jump);
        memset(site->jump, IDLE_PREFIX, prefixes);
        site->jump[prefixes] = OPCODE_JUMP;
        site->jump_length = (uint8_t)(prefixes + JUMP_BYTES);
        for (int filler = 0; filler <= (free_bytes > 0 ? UINT8_MAX : 0); filler += FILLER_STEP) {
            memset(site->jump + prefixes + 1, filler, free_bytes);
            if (site_land(tracee, site))
                return true;
        }
    }
    return false;
}

/* Returns the first offset from `at` on where the code may have a patch of its own. */
static size_t next_patch(const uint8_t *code, size_t at, size_t size)
{
    for (struct instruction instruction; at + 1 < size; at++) {
        if ((code[at] == PAUSE_FIRST && code[at + 1] == PAUSE_SECOND) ||
            (code[at] == OPCODE_ESCAPE && instruction_decode(code + at, size - at, &instruction) &&
             instruction.query != QUERY_NONE))
            break;
    }
    return at;
}

/* The code comes from the file, because breakpoints must have no influence. */
bool tracer_counter_count(struct tracee *tracee, int handle, uint64_t offset)
{
    struct counters *const counters = &tracee->process->counters;
    struct counter_site site = {.address = tracee->registers.rip, .length = tracee->length};
    uint8_t code[sizeof site.original + INSTRUCTION_BYTES_MAX] = {0};
    struct instruction instruction;

    octo_assert(tracee->length != 0);
    if (counter_site_of(tracee) != NULL)
        return true;
    if (counters->count == COUNTER_SITES ||
        ++counters->stops[site.address % COUNTER_SLOTS] % HOT_STOPS != 0)
        return false;
    if (storage_read(handle, offset, code, sizeof code) < 0 ||
        !instruction_decode(code, sizeof code, &instruction) || instruction.prefixes != 0 ||
        instruction.length != site.length ||
        instruction.query != (tracee->asks_core ? QUERY_RDTSCP : QUERY_RDTSC))
        return false;
    memcpy(site.original, code, sizeof site.original);
    if (site_place(tracee, &site,
                   octo_min_u64(next_patch(code, site.length, sizeof code),
                                PAGE_BYTES - site.address % PAGE_BYTES)))
        counters->sites[counters->count++] = site; /* Its next trap writes the jump. */
    return counter_site_of(tracee) != NULL;
}

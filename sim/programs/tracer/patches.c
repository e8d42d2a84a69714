/* This applies the sites of a file (code.h) to a process that has mapped its code. */
#include "kernel/kernel.h"
#include "sim/elf/rust_names.h"
#include "sim/programs/tracer/code.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/memo.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/tracer/traps.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/stat.h>

constexpr size_t KEPT_VIEWS = 128;
constexpr size_t KEPT_PLACES = 4096;

enum scan { SCAN_PATCHES, SCAN_PREEMPTION, SCAN_SYMBOLS, SCAN_DIGEST, SCAN_EXPORT };

/* Returns the key under which the memo has a scan of this version of a file. */
static uint64_t version_key(const struct stat *facts, enum scan scan)
{
    const uint64_t words[] = {facts->st_dev, facts->st_ino, (uint64_t)facts->st_size,
                              (uint64_t)facts->st_ctim.tv_sec, (uint64_t)facts->st_ctim.tv_nsec};

    return octo_hash(words, sizeof words, scan);
}

struct file_view view_open(int handle)
{
    struct stat facts;
    void *const bytes = fstat(handle, &facts) == 0
                            ? mmap(NULL, (size_t)facts.st_size, PROT_READ, MAP_PRIVATE, handle, 0)
                            : MAP_FAILED;

    return bytes == MAP_FAILED ? (struct file_view){(const uint8_t *)"", 0, false}
                               : (struct file_view){bytes, (size_t)facts.st_size, false};
}

void view_close(struct file_view view)
{
    if (view.size > 0 && !view.is_kept)
        (void)munmap((void *)view.bytes, view.size);
}

static struct {
    uint64_t keys[KEPT_VIEWS];
    struct file_view views[KEPT_VIEWS];
    size_t count;
} kept;

struct file_view view_keep(int handle)
{
    struct stat facts;
    size_t i = 0;

    if (fstat(handle, &facts) != 0)
        return view_open(handle);
    const uint64_t key = version_key(&facts, SCAN_SYMBOLS);
    while (i < kept.count && kept.keys[i] != key)
        i++;
    if (i == kept.count) {
        const struct file_view view = view_open(handle);
        if (i == KEPT_VIEWS || view.size == 0 || !storage_is_fixed(handle))
            return view;
        kept.keys[i] = key;
        kept.views[kept.count++] = view;
    }
    return (struct file_view){kept.views[i].bytes, kept.views[i].size, true};
}

void views_release(void)
{
    while (kept.count > 0)
        view_close(kept.views[--kept.count]);
}

static struct sites sites_read(int handle)
{
    const struct file_view file = view_open(handle);
    const struct sites sites = sites_find(file.bytes, file.size);

    view_close(file);
    return sites;
}

static const struct sites *sites_known(int handle, const struct stat *facts)
{
    const uint64_t key = version_key(facts, SCAN_PATCHES);
    const struct sites *const known = memo_find(key);

    if (known != NULL)
        return known;
    struct sites sites = sites_read(handle);
    sites.items = memo_move(sites.items, sites.count * sizeof *sites.items);
    return memo_keep(key, &sites, sizeof sites);
}

/* ptrace can write to a private copy of a page that the program itself cannot write. */
bool code_replace(const struct tracee *tracee, uint64_t address, uint8_t before, uint8_t after)
{
    const uint64_t aligned = address - address % 8, shift = 8 * (address % 8);
    const uint64_t word = (uint64_t)ptrace(PTRACE_PEEKTEXT, tracee->tid, aligned, NULL);

    return (uint8_t)(word >> shift) == before &&
           ptrace(PTRACE_POKETEXT, tracee->tid, aligned,
                  word ^ (uint64_t)(before ^ after) << shift) == 0;
}

bool tracer_breakpoint_set(const struct tracee *tracee, uint64_t address, uint8_t *before)
{
    counters_lift(tracee, address, address + 1);
    const uint64_t aligned = address - address % 8, shift = 8 * (address % 8);
    const uint64_t word = (uint64_t)ptrace(PTRACE_PEEKTEXT, tracee->tid, aligned, NULL);

    *before = (uint8_t)(word >> shift);
    return *before != OPCODE_BREAKPOINT &&
           ptrace(PTRACE_POKETEXT, tracee->tid, aligned,
                  word ^ (uint64_t)(*before ^ OPCODE_BREAKPOINT) << shift) == 0;
}

void tracer_breakpoint_clear(const struct tracee *tracee, uint64_t address, uint8_t before)
{
    (void)code_replace(tracee, address, OPCODE_BREAKPOINT, before);
}

/* Neighbouring sites share one read and one write of their word. */
struct code_word {
    uint64_t address; /* 0: none has been read */
    uint8_t bytes[8];
};

static void word_store(const struct tracee *tracee, const struct code_word *word)
{
    long value;

    memcpy(&value, word->bytes, sizeof value);
    if (word->address != 0)
        (void)ptrace(PTRACE_POKETEXT, tracee->tid, word->address, value);
}

static void word_patch(const struct tracee *tracee, struct code_word *word, uint64_t address,
                       const struct site *site)
{
    if (word->address != address - address % 8) {
        word_store(tracee, word);
        word->address = address - address % 8;
        const long value = ptrace(PTRACE_PEEKTEXT, tracee->tid, word->address, NULL);
        memcpy(word->bytes, &value, sizeof value);
    }
    if (word->bytes[address % 8] == site->before)
        word->bytes[address % 8] = site->after;
}

static void sites_apply(struct tracee *tracee, const struct sites *sites,
                        const struct code_range *range, uint64_t offset)
{
    const bool traps = tracee->process->traps_cpuid;
    struct code_word word = {.address = 0};

    if (!sites->is_elf)
        watch_add(tracee->process, WATCH_GENERATED, range);
    for (size_t i = 0; i < sites->count; i++) {
        const struct site *const site = &sites->items[i];
        if (site->offset - offset >= range->to - range->from)
            continue;
        const uint64_t address = range->from + (site->offset - offset);
        const uint64_t page = address - address % PAGE_BYTES;
        if (site->kind == SITE_DOUBTFUL)
            watch_add(tracee->process, WATCH_DOUBTFUL,
                      &(struct code_range){page, page + PAGE_BYTES, range->rights});
        else if (site->kind == SITE_ALWAYS || !traps)
            word_patch(tracee, &word, address, site);
    }
    word_store(tracee, &word);
}

void patches_apply(struct tracee *tracee, const struct code_range *range, int handle,
                   uint64_t offset)
{
    struct stat facts;

    octo_assert(range->from % PAGE_BYTES == 0 && range->from < range->to);
    if (fstat(handle, &facts) != 0) {
        watch_add(tracee->process, WATCH_GENERATED, range);
    } else if (storage_is_fixed(handle)) {
        sites_apply(tracee, sites_known(handle, &facts), range, offset);
    } else { /* A simulated program may change this file at any time. */
        const struct sites sites = sites_read(handle);
        sites_apply(tracee, &sites, range, offset);
        free(sites.items);
    }
}

/* ---- Sites of preemption --------------------------------------------------------------------- */

struct scanned_file {
    struct offsets offsets;
    bool is_go;
};

static uint64_t contents_key(int handle, enum scan scan)
{
    const struct file_view view = view_open(handle);
    const uint64_t digest = octo_hash(view.bytes, view.size, scan);
    view_close(view);
    return digest;
}

/* A file that programs can change is known by its contents. */
static uint64_t scan_key(int handle, const struct stat *facts, enum scan scan)
{
    return storage_is_fixed(handle) ? version_key(facts, scan) : contents_key(handle, scan);
}

uint64_t tracer_digest(int handle)
{
    struct stat facts;

    if (!storage_is_fixed(handle) || fstat(handle, &facts) != 0)
        return contents_key(handle, SCAN_DIGEST);
    const uint64_t key = version_key(&facts, SCAN_DIGEST), *known = memo_find(key);
    if (known == NULL)
        known = memo_keep(key, &(uint64_t){contents_key(handle, SCAN_DIGEST)}, sizeof *known);
    return *known;
}

struct export {
    bool is_found;
    uint64_t distance;
};

static struct export export_read(int handle, const char *name)
{
    const struct file_view view = view_open(handle);
    struct export export = {};

    export.is_found = elf_export_find(view.bytes, view.size, name, &export.distance);
    view_close(view);
    return export;
}

/* Each stack of an interpreter in a trace begins with a few of these searches. */
static struct export export_known(int handle, const char *name)
{
    struct stat facts;

    if (!storage_is_fixed(handle) || fstat(handle, &facts) != 0)
        return export_read(handle, name);
    const uint64_t key = octo_hash(name, strlen(name), version_key(&facts, SCAN_EXPORT));
    const struct export *const known = memo_find(key);
    if (known != nullptr)
        return *known;
    const struct export export = export_read(handle, name);
    (void)memo_keep(key, &export, sizeof export);
    return export;
}

bool tracer_export(int handle, const char *name, uint64_t *distance)
{
    const struct export export = export_known(handle, name);

    *distance = export.distance;
    return export.is_found;
}

/* A large program has 100,000s of symbols, and its stacks show the same few places again and again.
 * The result has the symbol of an offset, or none. */
static struct symbols symbols_at(const struct symbols *all, uint64_t key, uint64_t offset)
{
    static struct place {
        uint64_t key, offset;
        struct symbols symbols;
    } places[KEPT_PLACES];
    struct place *const place = &places[octo_mix(key ^ offset) % KEPT_PLACES];

    if (place->key != key || place->offset != offset)
        *place = (struct place){key, offset, elf_symbols_at(all, offset)};
    return place->symbols;
}

bool tracer_function(int handle, uint64_t offset, char *name, size_t capacity)
{
    struct stat facts;

    if (fstat(handle, &facts) != 0)
        return false;
    const uint64_t key = scan_key(handle, &facts, SCAN_SYMBOLS);
    const struct symbols *known = memo_find(key);
    const struct file_view view = view_keep(handle);
    if (known == NULL) {
        struct symbols symbols = elf_symbols_list(view.bytes, view.size);
        symbols.items = memo_move(symbols.items, symbols.count * sizeof *symbols.items);
        known = memo_keep(key, &symbols, sizeof symbols);
    }
    const struct symbols one = symbols_at(known, key, offset);
    const bool named = view.size == (size_t)facts.st_size &&
                       elf_function_name(view.bytes, &one, offset, name, capacity);
    view_close(view);
    return named;
}

const struct tracer_ranges *tracer_function_ranges(int handle, const char *name, size_t capacity)
{
    static const struct tracer_ranges none = {.count = 0};
    struct tracer_ranges ranges = none;
    struct stat facts;
    char own[256];

    octo_assert(capacity <= sizeof own);
    if (fstat(handle, &facts) != 0)
        return &none;
    const uint64_t key =
        octo_hash(name, strlen(name), scan_key(handle, &facts, SCAN_SYMBOLS) + capacity);
    if (memo_find(key) != NULL)
        return memo_find(key);
    const struct file_view view = view_open(handle);
    const struct symbols all = elf_symbols_list(view.bytes, view.size);
    for (size_t i = 0; i < all.count && ranges.count < TRACER_RANGES_MAX; i++) {
        const struct symbols one = {&all.items[i], 1};
        if (!elf_function_name(view.bytes, &one, one.items->from, own, capacity) ||
            !sim_rust_name_covers(name, own))
            continue;
        ranges.from[ranges.count] = one.items->from;
        ranges.to[ranges.count++] = one.items->to;
    }
    free(all.items);
    view_close(view);
    return memo_keep(key, &ranges, sizeof ranges);
}

static const struct scanned_file *file_scanned(int handle, const struct stat *facts)
{
    const uint64_t key = scan_key(handle, facts, SCAN_PREEMPTION);
    const struct scanned_file *const known = memo_find(key);
    struct scanned_file file;

    if (known != NULL)
        return known;
    const struct file_view view = view_open(handle);
    file.offsets = atomics_find(view.bytes, view.size, &file.is_go);
    view_close(view);
    file.offsets.items = memo_move(file.offsets.items, file.offsets.count * sizeof(size_t));
    return memo_keep(key, &file, sizeof file);
}

struct tracer_sites tracer_sites(int handle, uint64_t from, uint64_t to)
{
    struct stat facts;

    if (fstat(handle, &facts) != 0)
        return (struct tracer_sites){.count = 0};
    const struct scanned_file *const file = file_scanned(handle, &facts);
    struct tracer_sites sites = {file->offsets.items, file->offsets.count, file->is_go};
    for (; sites.count > 0 && sites.offsets[0] < from; sites.count--)
        sites.offsets++;
    while (sites.count > 0 && sites.offsets[sites.count - 1] >= to)
        sites.count--;
    return sites;
}

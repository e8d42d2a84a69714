/* This makes a module from the functions and the lines of a file. */
#include "sim/elf/elf.h"
#include "sim/programs/coverage/modules.h"
#include "sim/programs/tracer/state.h"
#include "sim/programs/tracer/traps.h"

#include <search.h>

#define OUT_OF_SCOPE UINT32_MAX /* in place of a source */

struct source {
    const char *path;
    uint32_t name; /* in the text, or OUT_OF_SCOPE */
};

struct scan {
    struct functions functions;
    struct coverage_point *entries; /* of each function */
    struct coverage_point *points;
    uint32_t count;
    FILE *text;
    uint64_t text_bytes;
    void *sources;   /* a tree of tsearch */
    uint32_t source; /* the latest */
    const char *go_runtime;
};

static uint32_t text_add(struct scan *scan, const char *text)
{
    const uint64_t at = scan->text_bytes;

    scan->text_bytes += fwrite(text, 1, strlen(text) + 1, scan->text);
    return (uint32_t)at;
}

static int by_path(const void *left, const void *right)
{
    return strcmp(((const struct source *)left)->path, ((const struct source *)right)->path);
}

static void source_take(void *context, const char *path)
{
    struct scan *const scan = context;
    const struct source key = {.path = path};
    struct source **const found = tsearch(&key, &scan->sources, by_path);

    octo_assert(found != NULL);
    if (*found == &key) {
        struct source *const added = *found = malloc(sizeof key + strlen(path) + 1);
        octo_assert(added != NULL);
        added->path = memcpy(added + 1, path, strlen(path) + 1);
        added->name =
            scope_has_source(path, scan->go_runtime) ? text_add(scan, path) : OUT_OF_SCOPE;
    }
    scan->source = (*found)->name;
}

static int by_offset(const void *left, const void *right)
{
    const struct coverage_point *const a = left, *const b = right;

    return (a->offset > b->offset) - (a->offset < b->offset);
}

static int by_all(const void *left, const void *right)
{
    const int order = by_offset(left, right);

    return order != 0 ? order : memcmp(left, right, sizeof(struct coverage_point));
}

static struct coverage_point *entry_at(const struct scan *scan, uint64_t offset)
{
    return bsearch(&(struct coverage_point){.offset = (uint32_t)offset}, scan->entries,
                   scan->functions.count, sizeof *scan->entries, by_offset);
}

static void point_add(struct scan *scan, struct coverage_point point)
{
    scan->points = array_grown(scan->points, scan->count, sizeof point);
    scan->points[scan->count++] = point;
}

static void entry_locate(struct scan *scan, uint64_t offset, uint32_t line)
{
    struct coverage_point *const entry = entry_at(scan, offset);

    if (entry != NULL && entry->source == 0) {
        entry->source = scan->source;
        entry->line = line;
    }
}

static void line_take(void *context, uint64_t offset, uint32_t line)
{
    struct scan *const scan = context;

    entry_locate(scan, offset, line);
    if (scan->source != OUT_OF_SCOPE && coverage_file_limit() == 0)
        point_add(scan, (struct coverage_point){
                            .offset = (uint32_t)offset, .source = scan->source, .line = line});
}

static void entry_name(struct scan *scan, struct coverage_point *entry, const char *name)
{
    if (entry == NULL || name == NULL || entry->symbol != 0 || entry->source == OUT_OF_SCOPE)
        return;
    if (scope_has_symbol(name, entry->source != 0))
        entry->symbol = text_add(scan, name);
    else
        entry->source = OUT_OF_SCOPE;
}

static void symbol_take(void *context, uint64_t offset, const char *name)
{
    entry_name(context, entry_at(context, offset), name);
}

static void go_runtime_take(void *context, const struct code_function *function)
{
    if (function->source != NULL && function->name != NULL &&
        strcmp(function->name, "runtime.main") == 0)
        ((struct scan *)context)->go_runtime = function->source;
}

static void go_function_take(void *context, const struct code_function *function)
{
    if (function->source == NULL)
        return;
    source_take(context, function->source);
    entry_locate(context, function->from, function->line);
}

/* Where other functions have lines, one with neither a line nor a name is a stub of the linker. */
static void points_find(struct scan *scan, int handle, struct file_view file)
{
    const struct code_function *const functions = scan->functions.items;

    for (size_t i = 0; i < scan->functions.count; i++) {
        scan->entries[i].offset = (uint32_t)functions[i].from;
        scan->entries[i].bytes = (uint32_t)(functions[i].to - functions[i].from);
    }
    (void)text_add(scan, "");
    elf_go_sources(file.bytes, file.size, go_runtime_take, scan);
    elf_go_sources(file.bytes, file.size, go_function_take, scan);
    debug_info_visit(handle, &(struct debug_visitor){scan, source_take, line_take, symbol_take});
    for (size_t i = 0; i < scan->functions.count; i++) {
        struct coverage_point *const entry = &scan->entries[i];
        entry_name(scan, entry, functions[i].name);
        const bool is_stub = scan->sources != NULL && entry->source == 0 && entry->symbol == 0;
        if (entry->source != OUT_OF_SCOPE && !is_stub)
            point_add(scan, *entry);
    }
    if (scan->count > 0)
        qsort(scan->points, scan->count, sizeof *scan->points, by_all);
    scan->count = tracer_points_place(handle, &scan->functions, scan->points, scan->count);
}

static struct coverage_module *module_add(int handle, const char *path, uint64_t digest)
{
    const struct file_view file = view_open(handle);
    const size_t loaded = elf_loaded_bytes(file.bytes, file.size);
    struct coverage_module *module = NULL;
    char *text = NULL;
    size_t size = 0;
    struct scan scan = {.functions = elf_functions_list(file.bytes, file.size),
                        .text = open_memstream(&text, &size)};

    scan.entries = calloc(scan.functions.count + 1, sizeof *scan.entries);
    octo_assert(scan.entries != NULL && scan.text != NULL);
    if (loaded <= UINT32_MAX && (coverage_file_limit() == 0 || file.size <= coverage_file_limit()))
        points_find(&scan, handle, file);
    const bool written = ferror(scan.text) == 0;
    struct coverage_module found = {.digest = digest, .path = path, .omission = ""};
    if (fclose(scan.text) == 0 && written && size > 0 && size < UINT32_MAX) {
        if (loaded > 0 && scan.functions.count == 0)
            found.omission = "not covered: it has neither symbols nor an unwind table";
        found.points = scan.points;
        found.count = scan.count;
        found.text = text;
        found.text_bytes = (uint32_t)size;
        found.image_bytes = octo_align_up(loaded, PAGE_BYTES);
        module = coverage_add(&found);
    }
    if (module == NULL)
        module = coverage_add(&(struct coverage_module){.digest = digest,
                                                        .path = path,
                                                        .omission = "not covered: it is too large",
                                                        .text = "",
                                                        .text_bytes = 1});
    tdestroy(scan.sources, free);
    free(scan.functions.items);
    free(scan.entries);
    free(scan.points);
    free(text);
    view_close(file);
    return module;
}

struct coverage_module *coverage_module_of(int handle, const char *path)
{
    const char *const interpreter = scope_interpreter(path);

    if (interpreter != NULL)
        coverage_omit(path, interpreter);
    if (interpreter != NULL || !scope_has_module(path))
        return NULL;
    const uint64_t digest = tracer_digest(handle);
    struct coverage_module *const known = coverage_find(digest);
    return known != NULL ? known : module_add(handle, path, digest);
}

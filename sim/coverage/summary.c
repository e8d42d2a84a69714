/* This joins the points of all modules by their source file, counts them, and writes LCOV's
 * tracefile (geninfo(1)). A count there is 1 or 0.
 *
 * genhtml drops a file without lines, so each function also gives one. Functions without a source
 * are numbered, as the lines of a file with the module's name and NO_SOURCE. */
#include "sim/coverage/coverage.h"
#include "sim/base/texts.h"
#include "sim/elf/elf.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <sys/stat.h>

#define NO_SOURCE  ".functions"
#define HEAD_BYTES 2048u /* of a source file, which leaves space for its licence */

struct entry {
    const char *file, *symbol;
    const struct coverage_point *point;
    uint32_t line;
    bool is_foreign; /* to the project of its program */
    uint64_t seed;
};

struct entries {
    struct entry *items;
    size_t count;
};

static void count_add(struct coverage_count *count, uint64_t seed)
{
    count->total++;
    count->reached += seed != COVERAGE_NEVER;
}

static bool precedes(const struct coverage_row *row, const struct coverage_row *other)
{
    return row->weight != other->weight ? row->weight > other->weight
                                        : strcmp(row->name, other->name) < 0;
}

static void rows_add(struct coverage_rows *rows, const struct coverage_row *row)
{
    uint32_t at = rows->count;

    if (at < COVERAGE_ROWS)
        rows->count++;
    else
        rows->dropped++;
    for (; at > 0 && precedes(row, &rows->items[at - 1]); at--) {
        if (at < COVERAGE_ROWS)
            rows->items[at] = rows->items[at - 1];
    }
    if (at < COVERAGE_ROWS)
        rows->items[at] = *row;
}

static char printable(char letter)
{
    return (char)((unsigned char)letter < ' ' ? '?' : letter);
}

/* The end of a long path says most. */
static void name_set(char name[COVERAGE_NAME_BYTES], const char *text)
{
    text += strlen(text) - octo_min_u64(strlen(text), COVERAGE_NAME_BYTES - 1);
    while (*text != '\0')
        *name++ = printable(*text++);
    *name = '\0';
}

/* ---- Entries --------------------------------------------------------------------------------- */

static bool matches(const char *pattern, const char *path)
{
    return pattern == NULL || fnmatch(pattern, path, FNM_EXTMATCH) == 0;
}

/* The project of a program is the folder of `main`, or the one above cmd/ or src/. This returns the
 * size of its path, which is 0 if there is none. */
static size_t project_find(const struct coverage_module *module, const char **path)
{
    for (uint32_t i = 0; i < module->count; i++) {
        const char *const symbol = module->text + module->points[i].symbol;
        if (module->points[i].source == 0 || strstr(symbol, "main") == NULL ||
            !matches("@(main|main.main|_ZN*4main17h*|_RNvC*4main)", symbol))
            continue;
        *path = module->text + module->points[i].source;
        const size_t folder = (size_t)(last_name(*path) - *path);
        for (size_t at = folder, depth = 0; at-- > 0 && depth < 3; depth += (*path)[at] == '/') {
            if (strncmp(*path + at, "/cmd/", 5) == 0 || strncmp(*path + at, "/src/", 5) == 0)
                return at + 1;
        }
        return folder;
    }
    return 0;
}

static void module_list(const struct coverage_module *module, const char *only, struct entries *all,
                        struct coverage_summary *summary)
{
    const bool whole = matches(only, module->path);
    struct coverage_row row = {.weight = 0};
    bool wanted = whole;
    const bool of_system = matches("?(/usr)/lib?(64|/x86_64-linux-gnu)/lib*.so*", module->path);
    const char *project = "";
    const size_t project_size = project_find(module, &project);

    for (uint32_t i = 0, source = 0, number = 0; i < module->count; i++) {
        const struct coverage_point *const point = &module->points[i];
        const char *const file = point->source != 0 ? module->text + point->source : module->path;
        if (point->source != source)
            wanted = whole || matches(only, file);
        source = point->source;
        if (!wanted)
            continue;
        const uint64_t seed = module->seeds[i];
        all->items = array_grown(all->items, all->count, sizeof *all->items);
        all->items[all->count++] =
            (struct entry){file,
                           module->text + point->symbol,
                           point,
                           source != 0 ? point->line : ++number,
                           of_system || strncmp(file, project, project_size) != 0,
                           seed};
        summary->first_seed = octo_min_u64(summary->first_seed, seed);
        if (point->bytes != 0)
            count_add(&row.functions, seed);
    }
    name_set(row.name, module->path);
    name_set(row.remark, module->omission);
    row.weight = row.functions.reached;
    if (module->omission[0] != '\0')
        rows_add(&summary->omitted, &row);
    else if (row.functions.total > 0)
        rows_add(&summary->modules, &row);
}

static int number_order(uint64_t one, uint64_t other)
{
    return (one > other) - (one < other);
}

static int text_order(const char *one, const char *other)
{
    return one == other ? 0 : strcmp(one, other);
}

static int by_line(const void *left, const void *right)
{
    const struct entry *const a = left, *const b = right;
    const int order = text_order(a->file, b->file);

    return order != 0 ? order : number_order(a->line, b->line);
}

static int function_order(const struct entry *a, const struct entry *b)
{
    if (a->symbol[0] == '\0' && b->symbol[0] == '\0')
        return number_order(a->point->offset, b->point->offset);
    return text_order(a->symbol, b->symbol);
}

static int by_function(const void *left, const void *right)
{
    const struct entry *const a = left, *const b = right;
    const int order = function_order(a, b);

    if (order != 0)
        return order;
    return a->line != b->line ? number_order(a->line, b->line)
                              : number_order(a->point->bytes, b->point->bytes);
}

/* Returns each function of a file once. The caller frees them. */
static struct entries functions_of(struct entries file)
{
    struct entries all = {NULL, 0};
    size_t kept = 0;

    for (size_t i = 0; i < file.count; i++) {
        if (file.items[i].point->bytes == 0)
            continue;
        all.items = array_grown(all.items, all.count, sizeof *all.items);
        all.items[all.count++] = file.items[i];
    }
    if (all.count > 0)
        qsort(all.items, all.count, sizeof *all.items, by_function);
    for (size_t i = 0; i < all.count; i++) {
        if (kept > 0 && function_order(&all.items[kept - 1], &all.items[i]) == 0)
            all.items[kept - 1].seed = octo_min_u64(all.items[kept - 1].seed, all.items[i].seed);
        else
            all.items[kept++] = all.items[i];
    }
    all.count = kept;
    return all;
}

/* ---- Parts ----------------------------------------------------------------------------------- */

/* The prefix is a class or a namespace, or else the first word, as in rdbSave or wal_open. */
static size_t prefix_size(const char *name)
{
    const char *const colon = strrchr(name, ':');

    if (colon != NULL)
        return (size_t)(colon + 1 - name);
    size_t size = strspn(name, "_");
    size += strspn(name + size, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    return size + strspn(name + size, "abcdefghijklmnopqrstuvwxyz0123456789");
}

struct member {
    char part[COVERAGE_NAME_BYTES];
    const struct entry *function;
};

static int by_part(const void *left, const void *right)
{
    const struct member *const a = left, *const b = right;
    const int order = strcmp(a->part, b->part);

    return order != 0 ? order : function_order(a->function, b->function);
}

static void member_set(struct member *member, const struct entry *function)
{
    char name[COVERAGE_NAME_BYTES / 2], part[COVERAGE_NAME_BYTES];

    member->function = function;
    if (function->point->source != 0) {
        name_set(member->part, function->file);
        return;
    }
    elf_symbol_readable(function->symbol, name, sizeof name);
    name[prefix_size(name)] = '\0';
    (void)snprintf(part, sizeof part, "%s* in %.80s", name, last_name(function->file));
    name_set(member->part, part);
}

static void parts_add(struct entries functions, struct coverage_rows *parts)
{
    struct member *const members = calloc(functions.count + 1, sizeof *members);
    size_t count = 0;

    octo_assert(members != NULL);
    for (size_t i = 0; i < functions.count; i++) {
        if (functions.items[i].symbol[0] != '\0')
            member_set(&members[count++], &functions.items[i]);
    }
    qsort(members, count, sizeof *members, by_part);
    for (size_t at = 0; at < count;) {
        struct coverage_row row = {.weight = 0};
        const struct entry *largest = NULL;
        memcpy(row.name, members[at].part, sizeof row.name);
        for (; at < count && strcmp(members[at].part, row.name) == 0; at++) {
            const struct entry *const function = members[at].function;
            count_add(&row.functions, function->seed);
            if (function->seed != COVERAGE_NEVER)
                continue;
            row.weight += function->point->bytes;
            if (largest == NULL || function->point->bytes > largest->point->bytes)
                largest = function;
        }
        if (largest == NULL)
            continue;
        const char *const symbol = largest->symbol; /* Go's has the path of its package. */
        elf_symbol_readable(strchr(symbol, '[') == NULL ? last_name(symbol) : symbol, row.remark,
                            sizeof row.remark);
        rows_add(parts, &row);
    }
    free(members);
}

/* ---- Files ----------------------------------------------------------------------------------- */

static struct coverage_gain *gain_of(struct coverage_summary *summary, uint64_t seed)
{
    const uint64_t later = seed - summary->first_seed;

    summary->last_seed = octo_max_u64(summary->last_seed, seed);
    return &summary->gains[later == 0 ? 0 : 64 - __builtin_clzll(later)];
}

/* A comma would end the name. */
static void symbol_write(const struct entry *function, FILE *lcov)
{
    if (function->symbol[0] == '\0')
        fprintf(lcov, "0x%x", function->point->offset);
    for (const char *at = function->symbol; *at != '\0'; at++)
        (void)putc_unlocked(*at == ',' ? ';' : printable(*at), lcov);
    (void)fputc('\n', lcov);
}

static void functions_write(const struct entry *first, struct entries functions, FILE *lcov)
{
    size_t reached = 0;

    fputs("SF:", lcov);
    for (const char *at = first->file; *at != '\0'; at++)
        (void)fputc(printable(*at), lcov);
    fputs(first->point->source != 0 ? "\n" : NO_SOURCE "\n", lcov);
    for (size_t i = 0; i < functions.count; i++) {
        fprintf(lcov, "FN:%u,", functions.items[i].line);
        symbol_write(&functions.items[i], lcov);
    }
    for (size_t i = 0; i < functions.count; i++) {
        fprintf(lcov, "FNDA:%d,", functions.items[i].seed != COVERAGE_NEVER);
        symbol_write(&functions.items[i], lcov);
        reached += functions.items[i].seed != COVERAGE_NEVER;
    }
    fprintf(lcov, "FNF:%zu\nFNH:%zu\n", functions.count, reached);
}

static void lines_add(struct entries file, FILE *lcov, struct coverage_summary *summary)
{
    struct coverage_count written = {0, 0};

    for (size_t at = 0; at < file.count;) {
        const uint32_t line = file.items[at].line;
        uint64_t seed = COVERAGE_NEVER;
        bool is_statement = false;
        for (; at < file.count && file.items[at].line == line; at++) {
            seed = octo_min_u64(seed, file.items[at].seed);
            is_statement |= file.items[at].point->bytes == 0;
        }
        count_add(&written, seed);
        if (is_statement)
            count_add(&summary->lines, seed);
        if (is_statement && seed != COVERAGE_NEVER)
            gain_of(summary, seed)->lines++;
        if (lcov != NULL)
            fprintf(lcov, "DA:%u,%d\n", line, seed != COVERAGE_NEVER);
    }
    if (lcov != NULL)
        fprintf(lcov, "LF:%" PRIu64 "\nLH:%" PRIu64 "\nend_of_record\n", written.total,
                written.reached);
}

/* Generators mark their output in its first comment. Where the source is not at hand, its name has
 * to do. */
static bool is_generated(const struct entry *entry)
{
    char head[HEAD_BYTES + 1] = "";
    struct stat facts;

    if (matches("*@(.pb.|.pb-c.|[._]gen.|[._]generated.|/zz_generated|.tab.c|.yy.c|/generated/|"
                "/build/*/out/|<autogenerated>)*",
                entry->file))
        return true;
    FILE *const source =
        entry->point->source != 0 && stat(entry->file, &facts) == 0 && S_ISREG(facts.st_mode)
            ? fopen(entry->file, "re")
            : NULL;
    if (source == NULL)
        return false;
    head[fread(head, 1, HEAD_BYTES, source)] = '\0';
    (void)fclose(source);
    return strstr(head, "DO NOT EDIT") != NULL || strstr(head, "@generated") != NULL;
}

static void file_add(struct entries file, FILE *lcov, struct coverage_summary *summary)
{
    const struct entries functions = functions_of(file);

    for (size_t i = 0; i < functions.count; i++) {
        count_add(&summary->functions, functions.items[i].seed);
        if (functions.items[i].seed != COVERAGE_NEVER)
            gain_of(summary, functions.items[i].seed)->functions++;
    }
    bool is_foreign = true;
    for (size_t i = 0; i < file.count; i++)
        is_foreign &= file.items[i].is_foreign;
    is_foreign = is_foreign || matches("*@(/vendor/|/deps/|/third_party/)*", file.items->file) ||
                 is_generated(file.items);
    parts_add(functions, is_foreign ? &summary->other_parts : &summary->parts);
    if (lcov != NULL)
        functions_write(file.items, functions, lcov);
    free(functions.items);
    lines_add(file, lcov, summary);
}

void coverage_summarize(const struct coverage_module *modules, const char *only, FILE *lcov,
                        struct coverage_summary *summary)
{
    struct entries all = {NULL, 0};

    *summary = (struct coverage_summary){.first_seed = COVERAGE_NEVER};
    for (const struct coverage_module *module = modules; module != NULL; module = module->next)
        module_list(module, only, &all, summary);
    if (all.count > 0)
        qsort(all.items, all.count, sizeof *all.items, by_line);
    if (lcov != NULL)
        fputs("TN:octo\n", lcov);
    for (size_t from = 0, to = 0; from < all.count; from = to) {
        while (to < all.count && text_order(all.items[from].file, all.items[to].file) == 0)
            to++;
        file_add((struct entries){all.items + from, to - from}, lcov, summary);
    }
    free(all.items);
}

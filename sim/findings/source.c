#include "sim/findings/source.h"

#include "kernel/kernel.h"
#include "sim/base/project.h"
#include "sim/base/texts.h"

#include <ctype.h>
#include <fnmatch.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SOURCES                                                                                   \
    "?*.@(c|h|cc|cpp|cxx|hh|hpp|go|rs|zig|py|java|kt|scala|clj|js|mjs|cjs|ts|rb|cs|swift|sh|lua|" \
    "php|pl|erl|ex|exs)"
#define SCENARIO_FILES "/octo/files/"

constexpr size_t ENTRIES_MAX = 500'000; /* The working directory may be "/". */

/* ---- The project ----------------------------------------------------------------------------- */

static void top_find(struct source_tree *tree)
{
    if (tree->here[0] == '\0' && getcwd(tree->here, sizeof tree->here) != nullptr)
        project_find(tree->here, tree->top);
}

static void tree_list(struct source_tree *tree)
{
    top_find(tree);
    tree->is_listed = true;
    FTS *const walk = fts_open((char *[]){tree->top, nullptr},
                               FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT | FTS_XDEV, nullptr);
    if (walk == nullptr)
        return;
    FTSENT *entry;
    for (size_t seen = 0; seen < ENTRIES_MAX && (entry = fts_read(walk)) != nullptr; seen++) {
        if (entry->fts_level > 0 && entry->fts_name[0] == '.')
            (void)fts_set(walk, entry, FTS_SKIP);
        if ((entry->fts_info != FTS_NSOK && entry->fts_info != FTS_F) ||
            fnmatch(SOURCES, entry->fts_name, FNM_EXTMATCH) != 0)
            continue;
        char **const more = reallocarray(tree->files, tree->count + 1, sizeof *more);
        octo_assert(more != nullptr);
        const char *const rest = entry->fts_path + strlen(tree->top);
        (tree->files = more)[tree->count++] = text_copy(rest + (rest[0] == '/'));
    }
    (void)fts_close(walk);
}

void source_tree_free(struct source_tree *tree)
{
    while (tree->count > 0)
        free(tree->files[--tree->count]);
    free(tree->files);
}

void source_name(struct source_tree *tree, const char *path, char name[PATH_MAX])
{
    char *const real = realpath(path, nullptr);

    top_find(tree);
    const bool is_inside = real != nullptr && folder_contains(tree->top, real);
    const char *const rest = is_inside ? real + strlen(tree->top) : real != nullptr ? real : path;
    (void)snprintf(name, PATH_MAX, "%s", rest + (is_inside && rest[0] == '/'));
    free(real);
}

static bool path_ends_with(const char *path, const char *end)
{
    const size_t size = strlen(path), part = strlen(end);

    return part <= size && strcmp(path + size - part, end) == 0 &&
           (part == size || path[size - part - 1] == '/');
}

/* A program knows a file by its last names, or by its path on the computer that has built it. The
 * longest match wins, and then that in the working directory. A tie finds nothing, because a wrong
 * line costs the reader more than none. */
static const char *file_find(struct source_tree *tree, const char *name)
{
    const char *best = nullptr;
    size_t highest = 0;

    if (!tree->is_listed)
        tree_list(tree);
    const char *here = tree->here + strlen(tree->top);
    here += here[0] == '/';
    const size_t local = strlen(here) + (here[0] != '\0') + strlen(name);
    for (size_t i = 0; i < tree->count; i++) {
        const char *const file = tree->files[i];
        const size_t score =
            path_ends_with(file, name)
                ? 2 * strlen(name) + (strlen(file) == local && begins_with(file, here))
            : path_ends_with(name, file) ? 2 * strlen(file)
                                         : 0;
        best = score > highest ? file : score == highest ? nullptr : best;
        highest = octo_max_u64(highest, score);
    }
    return best;
}

/* ---- The story ------------------------------------------------------------------------------- */

/* Libraries of the system and of package managers are no leads. */
static bool is_foreign(const char *name)
{
    return fnmatch("@(/usr/@(lib|include|local/lib|local/go)/*|/rustc/*|*/site-packages/*|"
                   "*/node_modules/*|*/registry/src/*|*@v[0-9]*)",
                   name, FNM_EXTMATCH) == 0;
}

/* Reads the next `FILE:7`, `"FILE", line 7` or `FILE: line 7` before the end of the line. */
static bool mention_next(const char **at, struct source_line *source)
{
    static const char ends[] = " \t\n\"'`:,;=()[]{}<>";
    static const char *const joints[] = {"\", line ", ": line ", ":"};

    for (size_t size; **at != '\0' && **at != '\n';) {
        const char *name = *at;
        *at += (size = strcspn(name, ends)) > 0 ? size : 1;
        const char *digits = nullptr;
        for (size_t i = 0; digits == nullptr && i < sizeof joints / sizeof joints[0]; i++)
            digits = begins_with(*at, joints[i]) ? *at + strlen(joints[i]) : nullptr;
        if (size == 0 || digits == nullptr || !isdigit((uint8_t)digits[0]))
            continue;
        name += begins_with(name, SCENARIO_FILES) ? strlen(SCENARIO_FILES) : 0;
        while (begins_with(name, "./") || begins_with(name, "../"))
            name = strchr(name, '/') + 1;
        (void)snprintf(source->file, sizeof source->file, "%.*s", (int)(*at - name), name);
        const unsigned long line = strtoul(digits, nullptr, 10);
        source->line = (uint32_t)line;
        if (line > 0 && line <= INT32_MAX && !is_foreign(source->file) &&
            fnmatch(SOURCES, source->file, FNM_EXTMATCH) == 0)
            return true;
    }
    return false;
}

static bool lead_search(const char *story, const char *lead, struct source_tree *tree,
                        struct source_line *source)
{
    for (const char *line = story; *line != '\0'; line += strcspn(line, "\n"), line += *line != 0) {
        for (const char *at = line; begins_with(line, lead) && mention_next(&at, source);) {
            const char *const file = tree != nullptr ? file_find(tree, source->file) : nullptr;
            if (file != nullptr)
                (void)snprintf(source->file, sizeof source->file, "%s", file);
            if (file != nullptr || tree == nullptr)
                return true;
        }
    }
    return false;
}

bool source_find(const char *story, struct source_tree *tree, struct source_line *source)
{
    static const char *const leads[] = {"  Failure: ", "  Look at: where it crashes",
                                        "  Look at: "};

    for (size_t i = 0; story != nullptr && i < sizeof leads / sizeof leads[0]; i++) {
        if (lead_search(story, leads[i], tree, source))
            return true;
    }
    return tree != nullptr && source_find(story, nullptr, source);
}

/* This lists the functions of an ELF file by their place, and makes their names readable. */
#include "sim/elf/elf.h"
#include "sim/elf/rust_names.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

static void function_add(void *context, const struct code_function *function)
{
    struct functions *const functions = context;

    functions->items = array_grown(functions->items, functions->count, sizeof *function);
    functions->items[functions->count++] = *function;
}

/* Of those with one start, a function with a name comes first. */
static int by_start(const void *left, const void *right)
{
    const struct code_function *const a = left, *const b = right;

    if (a->from != b->from)
        return a->from < b->from ? -1 : 1;
    if (a->name != b->name)
        return (uintptr_t)a->name > (uintptr_t)b->name ? -1 : 1;
    return (a->to > b->to) - (a->to < b->to);
}

struct functions elf_functions_list(const uint8_t *file, size_t size)
{
    struct functions all = {NULL, 0};
    size_t kept = 0;

    elf_functions(file, size, function_add, &all);
    if (all.count > 0)
        qsort(all.items, all.count, sizeof *all.items, by_start);
    for (size_t i = 0; i < all.count; i++) {
        if (kept == 0 || all.items[i].from >= all.items[kept - 1].to)
            all.items[kept++] = all.items[i];
    }
    all.count = kept;
    return all;
}

/* Writes the path of a mangled C++ name, up to its first template argument. */
static bool cxx_name(const char *symbol, char *name, size_t capacity)
{
    size_t used = 0;

    if (strncmp(symbol, "_Z", 2) != 0)
        return false;
    symbol += 2 + strspn(symbol + 2, "ZNKLRO");
    if (strncmp(symbol, "St", 2) == 0) {
        used = (size_t)snprintf(name, capacity, "std");
        symbol += 2;
    }
    while (isdigit((unsigned char)*symbol) && used < capacity) {
        char *word;
        const size_t size = strtoul(symbol, &word, 10);
        if (size > NAME_BYTES_MAX || strnlen(word, size) < size)
            return false;
        used += (size_t)snprintf(name + used, capacity - used, "%s%.*s", used > 0 ? "::" : "",
                                 (int)size, word);
        symbol = word + size + (word[size] == 'L');
    }
    return used > strlen("std");
}

void elf_symbol_readable(const char *symbol, char *name, size_t capacity)
{
    if (!sim_rust_name(symbol, name, capacity) && !cxx_name(symbol, name, capacity))
        (void)snprintf(name, capacity, "%s", symbol);
    for (; *name != '\0'; name++) {
        if (*name <= ' ' || *name > '~')
            *name = '?';
    }
}

struct listing {
    const char *file;
    struct symbols symbols;
};

static void symbol_add(void *context, const struct code_function *function)
{
    struct listing *const listing = context;
    struct symbols *const symbols = &listing->symbols;

    if (function->name == NULL)
        return;
    symbols->items = array_grown(symbols->items, symbols->count, sizeof *symbols->items);
    symbols->items[symbols->count++] =
        (struct symbol){function->from, function->to, (size_t)(function->name - listing->file)};
}

struct symbols elf_symbols_list(const uint8_t *file, size_t size)
{
    struct listing listing = {.file = (const char *)file};

    elf_functions(file, size, symbol_add, &listing);
    return listing.symbols;
}

struct symbols elf_symbols_at(const struct symbols *symbols, size_t offset)
{
    for (size_t i = symbols->count; i-- > 0;) {
        if (symbols->items[i].from <= offset && offset < symbols->items[i].to)
            return (struct symbols){&symbols->items[i], 1};
    }
    return (struct symbols){};
}

bool elf_function_name(const uint8_t *file, const struct symbols *symbols, size_t offset,
                       char *name, size_t capacity)
{
    const struct symbols found = elf_symbols_at(symbols, offset);

    if (found.count == 0)
        return false;
    elf_symbol_readable((const char *)file + found.items->name, name, capacity);
    return true;
}

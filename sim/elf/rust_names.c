#include "sim/elf/rust_names.h"

#include "common/text/text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX  32u
#define HASH_BYTES 17u /* "h" and 16 digits end a symbol of the legacy scheme */

struct reader {
    const char *at;
    char *name;
    size_t capacity;
    unsigned depth;
};

static void name_add(const struct reader *reader, const char *text, size_t size)
{
    if (size > 0)
        octo_append(reader->name, reader->capacity, "%s%.*s", reader->name[0] != '\0' ? "::" : "",
                    (int)size, text);
}

static bool takes(struct reader *reader, char letter)
{
    const bool found = *reader->at == letter;

    reader->at += found;
    return found;
}

/* Reads a decimal length, and returns it if the symbol is that long. */
static bool length_read(struct reader *reader, size_t *size)
{
    char *end;

    if (!isdigit((unsigned char)*reader->at))
        return false;
    *size = 0;
    if (!takes(reader, '0')) {
        *size = strtoul(reader->at, &end, 10);
        reader->at = end;
    }
    return strnlen(reader->at, *size) == *size;
}

/* ---- The legacy scheme: _ZN4core9panicking5panic17h0123456789abcdefE ------------------------- */

/* A method of a trait begins with "_$LT$store..Log$u20$as$u20$...", of which the type is kept. */
static void legacy_add(const struct reader *reader, const char *text, size_t size)
{
    const char *const end = text + size;

    if (size > 5 && memcmp(text, "_$LT$", 5) == 0)
        text += 5;
    while (text < end) {
        const size_t word = strcspn(text, ".$");
        const size_t kept = word < (size_t)(end - text) ? word : (size_t)(end - text);
        if (kept != 1 || *text != '_')
            name_add(reader, text, kept);
        if (text[kept] != '.')
            return;
        text += kept + 1;
    }
}

static bool legacy_read(struct reader *reader)
{
    for (size_t size; length_read(reader, &size) && size > 0; reader->at += size) {
        if (size == HASH_BYTES && reader->at[0] == 'h' && reader->at[size] == 'E')
            return true;
        legacy_add(reader, reader->at, size);
    }
    return false;
}

/* ---- The scheme v0 (RFC 2603): _RNvNtCs1a2b_4core9panicking5panic ---------------------------- */

static bool number_skip(struct reader *reader)
{
    while (isalnum((unsigned char)*reader->at))
        reader->at++;
    return takes(reader, '_');
}

static bool identifier_read(struct reader *reader, bool shown)
{
    size_t size;

    if (takes(reader, 's') && !number_skip(reader))
        return false;
    (void)takes(reader, 'u');
    if (!length_read(reader, &size) || (takes(reader, '_') && strnlen(reader->at, size) < size))
        return false;
    name_add(reader, reader->at, shown ? size : 0);
    reader->at += size;
    return true;
}

/* The grammar is recursive, and DEPTH_MAX bounds it. */
static bool item_read(struct reader *reader, bool shown);

static bool list_skip(struct reader *reader)
{
    while (!takes(reader, 'E')) {
        if (!item_read(reader, false))
            return false;
    }
    return true;
}

/* A method is named by the module of its `impl`. Function types and `dyn` end the name early. */
static bool tagged_read(struct reader *reader, char tag, bool shown)
{
    switch (tag) {
    case 'C':
        return identifier_read(reader, shown);
    case 'N':
        return isalpha((unsigned char)*reader->at) && takes(reader, *reader->at) &&
               item_read(reader, shown) && identifier_read(reader, shown);
    case 'M':
    case 'X':
        return (!takes(reader, 's') || number_skip(reader)) && item_read(reader, shown) &&
               item_read(reader, false) && (tag == 'M' || item_read(reader, false));
    case 'Y':
        return item_read(reader, false) && item_read(reader, shown);
    case 'I':
        return item_read(reader, shown) && list_skip(reader);
    case 'T':
        return list_skip(reader);
    case 'B':
    case 'L':
        return number_skip(reader);
    case 'K':
        return takes(reader, 'p') || number_skip(reader);
    case 'A':
        return item_read(reader, false) && number_skip(reader);
    case 'R':
    case 'Q':
        return (!takes(reader, 'L') || number_skip(reader)) && item_read(reader, false);
    case 'S':
    case 'P':
    case 'O':
        return item_read(reader, false);
    default:
        return islower((unsigned char)tag) != 0;
    }
}

/* Reads a path, a type or a generic argument. */
static bool item_read(struct reader *reader, bool shown)
{
    if (*reader->at == '\0' || reader->depth == DEPTH_MAX)
        return false;
    reader->depth++;
    const bool read = tagged_read(reader, *reader->at++, shown);
    reader->depth--;
    return read;
}

bool sim_rust_name(const char *symbol, char *name, size_t capacity)
{
    struct reader reader = {.at = symbol, .name = name, .capacity = capacity};

    name[0] = '\0';
    if (!takes(&reader, '_'))
        return false;
    if (takes(&reader, 'Z'))
        return takes(&reader, 'N') && legacy_read(&reader);
    if (takes(&reader, 'R'))
        (void)item_read(&reader, true);
    return name[0] != '\0';
}

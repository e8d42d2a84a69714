/* libiberty demangles a symbol. This bounds its work, and shortens its text to a path. */
#include "sim/elf/rust_names.h"

#include "common/text/text.h"
#include "sim/base/texts.h"

#include <ctype.h>
#include <libiberty/demangle.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

constexpr size_t SYMBOL_BYTES = 8192; /* The rest of a symbol is ignored. */
constexpr size_t TEXT_BYTES = 1024;
/* References to earlier parts let a short symbol stand for terabytes of generic arguments. */
constexpr size_t PRINTED_BYTES_MAX = 1 << 17;

struct demangling {
    const char *symbol;
    char copy[SYMBOL_BYTES];
    char text[TEXT_BYTES]; /* without generic arguments */
    size_t size, printed;
    size_t depth; /* within those arguments */
    char previous;
    jmp_buf escape;
};

/* ---- Demangling ------------------------------------------------------------------------------ */

/* libiberty does not call back while it counts the lifetimes of a binder, or decodes Punycode. So a
 * large count of either gets an invalid tag. Within a name or a hash, that letter has no effect. */
static void counts_limit(char *symbol)
{
    for (char *at = symbol + 1; *at != '\0'; at++) {
        const bool binds = *at == 'G' && (at[-1] == 'F' || at[-1] == 'D') &&
                           isalnum((unsigned char)at[1]) && isalnum((unsigned char)at[2]);
        if (binds || (*at == 'u' && strspn(at + 1, "0123456789") > 2))
            *at = 'Z';
    }
}

static void text_add(struct demangling *state, char letter)
{
    if (state->size + 1 < TEXT_BYTES)
        state->text[state->size++] = letter;
}

/* A '<' at the start of a type opens "<Type as Trait>", and any other one opens arguments. The
 * legacy scheme has no arguments after "::", but "<impl Trait for Type>". */
static void letter_take(struct demangling *state, char letter)
{
    const char previous = state->previous;

    state->previous = letter;
    if (letter == '>' && previous == '-')
        return;
    if (state->depth > 0) {
        state->depth += letter == '<';
        state->depth -= letter == '>';
    } else if (letter != '<' || strchr("<&[( ", previous) != nullptr) {
        text_add(state, letter);
    } else {
        state->depth = 1;
        for (const char *at = "impl"; previous == ':' && state->symbol[1] == 'Z' && *at != '\0';)
            text_add(state, *at++);
    }
}

static void piece_take(const char *piece, size_t size, void *context)
{
    struct demangling *const state = context;
    const uintptr_t offset = (uintptr_t)piece - (uintptr_t)state->copy;

    if (offset < SYMBOL_BYTES)
        piece = state->symbol + offset;
    state->printed += size;
    /* libiberty holds memory only while it prints a name. */
    if (state->printed > PRINTED_BYTES_MAX && size > 0 && strchr("<>,:", *piece) != nullptr)
        longjmp(state->escape, 1);
    for (size_t i = 0; i < size; i++)
        letter_take(state, piece[i]);
}

/* An error leaves the text so far. That is often the whole path, because arguments come last. */
static void demangle(struct demangling *state)
{
    (void)snprintf(state->copy, SYMBOL_BYTES, "%.*s", (int)SYMBOL_BYTES - 1, state->symbol);
    if (state->symbol[1] == 'R')
        counts_limit(state->copy);
    if (setjmp(state->escape) == 0)
        (void)rust_demangle_callback(state->copy, 0, piece_take, state);
}

/* ---- Paths ----------------------------------------------------------------------------------- */

static bool is_standard(const char *path)
{
    return begins_with(path, "std::") || begins_with(path, "core::") ||
           begins_with(path, "alloc::");
}

static char *references_skip(char *type)
{
    for (;;) {
        type += strspn(type, "& ");
        if (*type != '\'' && !begins_with(type, "mut ") && !begins_with(type, "dyn "))
            return type;
        type += strcspn(type, " ");
    }
}

/* Writes the path that stands for "Type as Trait", or for "Type". Its first word tells callers
 * whose code a method is. So that is the trait's if the type is not the crate's own. */
static void owner_write(char *text, char owner[TEXT_BYTES])
{
    char *const as = strstr(text, " as ");
    const char *const trait = as != nullptr ? as + strlen(" as ") : nullptr;

    if (as != nullptr)
        *as = '\0';
    char *const type = references_skip(text);
    const size_t size = strcspn(type, " ([*");
    const char *const kind = *type == '['   ? "slice"
                             : *type == '(' ? "tuple"
                             : *type == '*' ? "ptr"
                                            : type;
    type[size] = '\0';
    const char *const colon = strrchr(type, ':');
    const bool is_named = colon != nullptr && type[size - 1] != '}';
    if (is_named && (trait == nullptr || is_standard(trait) || !is_standard(type)))
        (void)snprintf(owner, TEXT_BYTES, "%s", type);
    else if (trait == nullptr)
        (void)snprintf(owner, TEXT_BYTES, "core::%.64s", kind);
    else if (is_standard(trait) || (colon != nullptr && !is_named))
        (void)snprintf(owner, TEXT_BYTES, "%s", trait);
    else
        (void)snprintf(owner, TEXT_BYTES, "%.512s(%.64s)", trait, is_named ? colon + 1 : kind);
}

/* A type may be declared within a method, so this begins with the innermost brackets. */
static void owners_resolve(char text[TEXT_BYTES])
{
    for (char *open; (open = strrchr(text, '<')) != nullptr;) {
        char owner[TEXT_BYTES], rest[TEXT_BYTES];
        char *const close = strchrnul(open, '>');
        (void)snprintf(rest, sizeof rest, "%s", close + (*close != '\0'));
        *close = '\0';
        owner_write(open + 1, owner);
        *open = '\0';
        octo_append(text, TEXT_BYTES, "%s%s", owner, rest);
    }
}

bool sim_rust_name(const char *symbol, char *name, size_t capacity)
{
    name[0] = '\0';
    if (!begins_with(symbol, "_R") && !(begins_with(symbol, "_ZN") && strstr(symbol, "17h")))
        return false;
    struct demangling state = {.symbol = symbol};
    demangle(&state);
    owners_resolve(state.text);
    /* A closure or a shim, such as "{shim:vtable#0}", has the name of its function. */
    for (const char *at = state.text; *at != '\0';) {
        const char *const joint = strstr(at, "::");
        const size_t size = strcspn(at, "{:");
        if (size > (*at == '_'))
            octo_append(name, capacity, "%s%.*s", name[0] != '\0' ? "::" : "", (int)size, at);
        at = joint != nullptr ? joint + 2 : "";
    }
    return name[0] != '\0';
}

bool sim_rust_name_covers(const char *given, const char *name)
{
    const char *type = strstr(name, "::");

    while (type != nullptr && !isupper((unsigned char)type[2]))
        type = strstr(type + 2, "::");
    const char *const rest = type != nullptr ? strstr(type + 2, "::") : nullptr;
    return strcmp(given, name) == 0 ||
           (rest != nullptr && strncmp(given, name, (size_t)(type - name)) == 0 &&
            strcmp(given + (type - name), rest) == 0);
}

#include "sim/programs/logs/descriptions.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define LOWER   "abcdefghijklmnopqrstuvwxyz"
#define LETTERS LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORD    LETTERS "0123456789_"
#define UNWRAP  "`Err` value: " /* Rust's words before an error */

static bool is_one_of(char letter, const char *letters)
{
    return letter != '\0' && strchr(letters, letter) != NULL;
}

/* `words` ends with NULL. With `at_end`, one of them may be just the end of the text. */
static bool is_among(const char *text, size_t size, const char *const *words, bool at_end)
{
    for (; *words != NULL; words++) {
        const size_t length = strlen(*words);
        if ((at_end ? size >= length : size == length) &&
            strncasecmp(text + size - length, *words, length) == 0)
            return true;
    }
    return false;
}

static bool describes(const char *field, size_t size)
{
    static const char *const ends[] = {"description", "message", "msg",     "error",
                                       "reason",      "cause",   "problem", NULL};
    static const char *const names[] = {"desc", "err",    "kind",    "code",
                                        "what", "detail", "details", NULL};

    return is_among(field, size, ends, true) || is_among(field, size, names, false);
}

/* Returns the size of a quotation with both quotes, or 0 if it does not end. */
static size_t quotation_size(const char *at)
{
    for (size_t size = 1; at[size] != '\0'; size++) {
        if (at[size] == at[0] || (at[0] == '`' && at[size] == '\''))
            return size + 1;
        size += at[size] == '\\' && at[size + 1] != '\0';
    }
    return 0;
}

/* Counts the capitals of a word such as NotFound. Any other word has none. */
static unsigned capitals_of(const char *word, size_t size)
{
    unsigned count = 0;

    for (size_t at = 0; at < size; at += 1 + strspn(word + at + 1, LOWER), count++) {
        if (!isupper((unsigned char)word[at]) || !isalpha((unsigned char)word[at + 1]))
            return 0;
    }
    return strcspn(word, LOWER) < size ? count : 0;
}

static bool opens_fields(const char *at)
{
    return *at == '(' || at[*at == ' '] == '{';
}

static bool found(struct descriptions *reader, const char *text, size_t size)
{
    static const char *const empty[] = {"", "none", "null", "nil", "<nil>", "some", "ok", NULL};

    while (size > 0 && text[size - 1] == ' ')
        size--;
    reader->text = text;
    reader->size = size;
    return !is_among(text, size, empty, false);
}

/* Reads what follows the name of a field that describes. A structure is left to the next steps. */
static bool value_read(struct descriptions *reader, const char *value)
{
    reader->at = reader->inner = value;
    if (is_one_of(*value, "\"'")) {
        const size_t size = quotation_size(value);
        reader->at += size > 0 ? size : strlen(value);
        return size > 0 && found(reader, value + 1, size - 2);
    }
    if (opens_fields(value + strspn(value, WORD)) || *value == '[')
        return false;
    const size_t size = strcspn(value, reader->depth > 0 ? ",;({})]" : " ,;({");
    reader->at += size;
    return (reader->depth == 0 || value[size] != '\0') && found(reader, value, size);
}

static bool follows(const struct descriptions *reader, const char *word, const char *text)
{
    const size_t size = strlen(text);

    return (size_t)(word - reader->start) >= size && strncmp(word - size, text, size) == 0;
}

/* A lone word after a colon may be a value, unless it looks like no word of a language. */
static bool type_read(struct descriptions *reader, const char *word, size_t size)
{
    const unsigned capitals = capitals_of(word, size);
    const bool is_inner = word == reader->inner || follows(reader, word, UNWRAP);

    if (capitals == 0 ||
        !(is_inner || word == reader->start || (reader->depth == 0 && follows(reader, word, ": "))))
        return false;
    if (word[size] == '(')
        reader->inner = word + size + 1 + strspn(word + size + 1, " ");
    return (opens_fields(word + size) || is_inner || (capitals > 1 && word[size] == '\0')) &&
           found(reader, word, size);
}

/* Reads a word or a quotation, which has `size` bytes. */
static bool token_read(struct descriptions *reader, size_t size, bool quoted)
{
    const char *const token = reader->at, *const after = token + size + strspn(token + size, " ");
    const bool is_field =
        *after == '=' || (*after == ':' && after[1] != ':' && (quoted || reader->depth > 0));

    reader->at += size;
    if (is_field && describes(token + quoted, size - (quoted ? 2 : 0)))
        return value_read(reader, after + 1 + strspn(after + 1, " >"));
    if (!quoted)
        return !is_field && type_read(reader, token, size);
    return token == reader->inner && memchr(token, ' ', size) != NULL &&
           found(reader, token + 1, size - 2);
}

bool descriptions_next(struct descriptions *reader)
{
    while (*reader->at != '\0' && (*reader->at != ';' || reader->depth > 0)) {
        const char *const at = reader->at;
        const bool quoted =
            is_one_of(*at, "\"`") ||
            (*at == '\'' && (at == reader->start || !isalpha((unsigned char)at[-1])));
        const size_t size = quoted ? quotation_size(at) : strspn(at, WORD);
        if (size > 0) {
            if (token_read(reader, size, quoted))
                return true;
            continue;
        }
        reader->depth += is_one_of(*at, "({[");
        reader->depth -= reader->depth > 0 && is_one_of(*at, ")}]");
        reader->at++;
    }
    return false;
}

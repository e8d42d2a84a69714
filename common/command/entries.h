/* A file of settings as a list of `key: value` lines.
 *
 * YAML, and of it mappings of scalars only, one inside another at most, and, for who wants them,
 * lists of scalars in place of the inner ones. What YAML would let pass and people do not mean is
 * refused: a key given twice, anchors and aliases, tags, a second document, values of more than one
 * line. UTF-8 and, by their mark, UTF-16 files are read. Where YAML sees none,
 * lines that are indented by tabs, or unevenly, are in their section all the same. An unquoted
 * IPv6 address, [::1]:7001, is a text value wherever a list is not allowed.
 */
#ifndef OCTO_COMMON_COMMAND_ENTRIES_H
#define OCTO_COMMON_COMMAND_ENTRIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ENTRY_KEY_BYTES     48u
#define ENTRY_VALUE_BYTES   160u
#define ENTRIES_MAX         256u
#define ENTRIES_TEXT_BYTES  16384u
#define ENTRIES_ERROR_BYTES 256u

struct entry {
    char section[ENTRY_KEY_BYTES]; /* "" at the top */
    char key[ENTRY_KEY_BYTES];     /* "" of a list's item: its section is the list */
    char value[ENTRY_VALUE_BYTES]; /* as written; "" of a section */
    uint32_t line;                 /* from 1 */
    bool is_section, is_item;
    const char *text; /* the whole value in the long section, of which `value` is the start */
};

static inline const char *entry_text(const struct entry *entry)
{
    return entry->text != NULL ? entry->text : entry->value;
}

struct entries {
    const char *file; /* for messages; the caller's */
    const char *what; /* a file of which is read: "scenario" */
    char *error;      /* ENTRIES_ERROR_BYTES, the caller's */
    bool lists;       /* they may be there */
    /* With `lists`, the values of this section may be long and have several lines. NULL: none. */
    const char *long_section;
    char texts[ENTRIES_TEXT_BYTES];
    struct entry items[ENTRIES_MAX];
    uint32_t count;
};

/* entries_read fills entries->items from text; file, what, error and lists are set before. False:
 * error says "file:line: what is wrong". */
bool entries_read(struct entries *entries, const char *text, size_t size)
    __attribute__((warn_unused_result));

/* entries_refuse writes "file:line: ..." (file alone if line is 0) to entries->error, and returns
 * false. printf-like. */
bool entries_refuse(const struct entries *entries, uint32_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif

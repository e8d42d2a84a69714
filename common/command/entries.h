/* A settings file as a list of `key: value` lines.
 *
 * The format is a subset of YAML: mappings of scalars, nested at most one level, and optionally
 * lists of scalars in place of the inner mappings. Valid YAML that is usually a mistake is refused:
 * duplicate keys, tags, a second document, and multi-line values. The text is UTF-8,
 * as common/text_file/text_file.h gives it. Lines indented with tabs or unevenly still belong to
 * their section, although YAML rejects them. An unquoted IPv6 address, [::1]:7001, is a text value
 * wherever a list is not allowed. anchors.h describes aliases and merge keys. */
#ifndef OCTO_COMMON_COMMAND_ENTRIES_H
#define OCTO_COMMON_COMMAND_ENTRIES_H

#include <stddef.h>
#include <stdint.h>

#define ENTRY_KEY_BYTES     48u
#define ENTRY_VALUE_BYTES   160u
#define ENTRY_NAME_BYTES    160u
#define ENTRIES_MAX         512u
#define ENTRY_TEXT_BYTES    16384u /* of one long value */
#define ENTRIES_TEXT_BYTES  131072u
#define ENTRY_ITEM_END      "\x1f" /* No value has this character. */
#define ENTRIES_ERROR_BYTES 256u

struct entry {
    char section[ENTRY_KEY_BYTES]; /* "" at the top level */
    char key[ENTRY_KEY_BYTES];     /* "" for a list item, whose section is the list */
    char group[ENTRY_KEY_BYTES];   /* the key of its mapping within the section, or "" */
    char value[ENTRY_VALUE_BYTES]; /* as written; "" for a section */
    uint32_t line;                 /* from 1 */
    bool is_section, is_item;
    bool is_list;     /* `text` has items, each followed by ENTRY_ITEM_END. */
    const char *text; /* the full value in the long section; `value` is its prefix */
    const char *name; /* the full key in the section of names; `key` is its prefix */
};

static inline const char *entry_text(const struct entry *entry)
{
    return entry->text != NULL ? entry->text : entry->value;
}

static inline const char *entry_name(const struct entry *entry)
{
    return entry->name != NULL ? entry->name : entry->key;
}

struct entries {
    const char *file; /* for messages; the caller's */
    const char *what; /* the kind of file, for messages: "scenario" */
    char *error;      /* ENTRIES_ERROR_BYTES, the caller's */
    bool lists;       /* lists are allowed */
    /* With `lists`, the values of this section may be long and have several lines. NULL: none. */
    const char *long_section;
    /* Likewise, the values of this section may be lists. Such a key has `is_section`, and its items
     * follow with the same section and key. */
    const char *list_section;
    /* Likewise, the keys of this section may have up to ENTRY_NAME_BYTES. */
    const char *name_section;
    /* Likewise, the values of these sections may be long, or mappings of long values. The key of
     * such a group has `is_section`, and its entries follow. */
    const char *group_sections[2];
    /* Likewise, a list for one of these keys becomes one value, with ", " between the items and
     * "\," for a comma within one. The keys end with NULL. */
    const char *const *list_keys;
    /* Likewise, where values may be long, a list for one of `item_keys` becomes an entry with
     * `is_list`. So does a mapping for one of `pair_keys`, with the items KEY=VALUE, or KEY if it
     * has no value. */
    const char *const *item_keys, *const *pair_keys;
    char texts[ENTRIES_TEXT_BYTES];
    struct entry items[ENTRIES_MAX];
    uint32_t count;
};

/* entries_read fills entries->items from text. Set file, what, error and lists first. If it returns
 * false, error holds "file:line: what is wrong". */
bool entries_read(struct entries *entries, const char *text, size_t size)
    __attribute__((warn_unused_result));

/* entries_refuse writes "file:line: ..." (file alone if line is 0) to entries->error, and returns
 * false. printf-like. */
bool entries_refuse(const struct entries *entries, uint32_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif

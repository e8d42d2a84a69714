/* YAML events to entries. */
#include "common/command/entries.h"
#include "common/command/anchors.h"
#include "common/text/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOINED_BYTES 4096u
#define TAB_COLUMNS  ((size_t)8)

bool entries_refuse(const struct entries *entries, uint32_t line, const char *format, ...)
{
    struct octo_text text = {entries->error, ENTRIES_ERROR_BYTES, 0};
    va_list list;

    octo_text_add(&text, line == 0 ? "%s: " : "%s:%u: ", entries->file, line);
    va_start(list, format);
    octo_text_add_list(&text, format, list);
    va_end(list);
    return false;
}

#define ADDRESS_HINT " (put an IPv6 address in quotes: \"[::1]:7001\")"

/* The reader's state. */
struct reader {
    struct entries *entries;
    size_t texts_used;
    struct entry next; /* the entry whose key has been read */
    char section[ENTRY_KEY_BYTES];
    char group[ENTRY_KEY_BYTES];
    char list_key[ENTRY_KEY_BYTES]; /* of an open list within a section; otherwise "" */
    uint32_t depth;                 /* mappings that are open */
    bool has_key, in_list, done;
    bool joins; /* The open list becomes this one value. */
    char joined[JOINED_BYTES];
    enum { ITEMS_NONE, ITEMS_LIST, ITEMS_KEY, ITEMS_VALUE } items; /* what `is_list` gets next */
    bool no_yaml;        /* the error is a YAML syntax error */
    bool bracket_failed; /* a value starts with '[', and may be an address instead of a list */
    yaml_mark_t bracket;
};

static uint32_t line_of(const yaml_event_t *event)
{
    return (uint32_t)event->start_mark.line + 1;
}

static bool scalar_copy(const struct reader *reader, const yaml_event_t *event, char *out,
                        size_t bytes, const char *what)
{
    const char *text = (const char *)event->data.scalar.value;
    const size_t size = event->data.scalar.length;
    const uint32_t line = line_of(event);

    if (event->data.scalar.tag != NULL)
        return entries_refuse(reader->entries, line, "tags (!name) are not used here");
    if (size >= bytes)
        return entries_refuse(reader->entries, line, "a %s has at most %zu bytes, not %zu", what,
                              bytes - 1, size);
    for (size_t i = 0; i < size; i++) {
        const bool lines = bytes > ENTRY_VALUE_BYTES && (text[i] == '\n' || text[i] == '\t');
        if ((unsigned char)text[i] < 32 && !lines)
            return entries_refuse(reader->entries, line, "a %s is one line of text", what);
    }
    memcpy(out, text, size);
    out[size] = '\0';
    return true;
}

static bool entry_add(struct reader *reader, bool is_section)
{
    struct entries *entries = reader->entries;
    struct entry *next = &reader->next;

    for (uint32_t i = 0; i < entries->count && !next->is_item; i++) {
        const struct entry *item = &entries->items[i];
        if (strcmp(entry_name(item), entry_name(next)) == 0 &&
            strcmp(item->section, next->section) == 0 && strcmp(item->group, next->group) == 0)
            return entries_refuse(entries, next->line, "'%s' is given twice, first in line %u",
                                  next->key, item->line);
    }
    if (entries->count == ENTRIES_MAX)
        return entries_refuse(entries, next->line, "more than %u lines of settings", ENTRIES_MAX);
    next->is_section = is_section;
    entries->items[entries->count++] = *next;
    reader->has_key = false;
    return true;
}

/* Appends a scalar and the character `end` to the texts. */
static bool text_append(struct reader *reader, const yaml_event_t *event, char end)
{
    char *const text = reader->entries->texts + reader->texts_used;
    const size_t size = event->data.scalar.length;

    if (size + ENTRY_VALUE_BYTES >= ENTRIES_TEXT_BYTES - reader->texts_used ||
        size >= ENTRY_TEXT_BYTES)
        return entries_refuse(
            reader->entries, line_of(event),
            "a value has at most %u bytes, and all have %u; put longer commands into files",
            ENTRY_TEXT_BYTES - 1, ENTRIES_TEXT_BYTES - ENTRY_VALUE_BYTES - 1);
    if (!scalar_copy(reader, event, text, ENTRY_TEXT_BYTES, "value"))
        return false;
    text[size] = end;
    reader->texts_used += size + 1;
    return true;
}

/* This also ends the items of an entry with `is_list`. */
static bool take_text(struct reader *reader, const yaml_event_t *event)
{
    if (!reader->next.is_list)
        reader->next.text = reader->entries->texts + reader->texts_used;
    if (!text_append(reader, event, '\0'))
        return false;
    (void)snprintf(reader->next.value, sizeof reader->next.value, "%.*s",
                   (int)ENTRY_VALUE_BYTES - 1, reader->next.text);
    return entry_add(reader, false);
}

static bool is_in(const struct reader *reader, const char *section)
{
    return reader->entries->lists && section != NULL && reader->depth == 2 &&
           strcmp(reader->section, section) == 0;
}

/* The name ends at the end of `text`, or at a colon. */
static bool has_groups(const struct entries *entries, const char *text, size_t size)
{
    for (size_t i = 0; entries->lists && i < 2 && entries->group_sections[i] != NULL; i++) {
        const size_t length = strlen(entries->group_sections[i]);
        if (length <= size && memcmp(text, entries->group_sections[i], length) == 0 &&
            (length == size || text[length] == ':'))
            return true;
    }
    return false;
}

static bool is_in_groups(const struct reader *reader)
{
    return strchr(reader->section, ':') == NULL &&
           has_groups(reader->entries, reader->section, strlen(reader->section));
}

static bool take_name(struct reader *reader, const yaml_event_t *event)
{
    char *const name = reader->entries->texts + reader->texts_used;

    if (reader->texts_used + ENTRY_NAME_BYTES > ENTRIES_TEXT_BYTES)
        return entries_refuse(reader->entries, line_of(event),
                              "commands and names have at most %u bytes together",
                              ENTRIES_TEXT_BYTES - ENTRY_NAME_BYTES);
    if (!scalar_copy(reader, event, name, ENTRY_NAME_BYTES, "key"))
        return false;
    reader->texts_used += strlen(name) + 1;
    reader->next.name = name;
    (void)snprintf(reader->next.key, sizeof reader->next.key, "%.*s", (int)ENTRY_KEY_BYTES - 1,
                   name);
    return true;
}

static bool take_scalar(struct reader *reader, const yaml_event_t *event)
{
    if (reader->depth == 0)
        return entries_refuse(reader->entries, line_of(event), "a %s is lines of 'key: value'",
                              reader->entries->what);
    if (!reader->has_key) {
        reader->next = (struct entry){.line = line_of(event), .is_item = reader->in_list};
        memcpy(reader->next.section, reader->section, sizeof reader->section);
        memcpy(reader->next.group, reader->group, sizeof reader->group);
        memcpy(reader->next.key, reader->list_key, sizeof reader->list_key);
        if (reader->in_list)
            return scalar_copy(reader, event, reader->next.value, sizeof reader->next.value,
                               "value") &&
                   entry_add(reader, false);
        reader->has_key = true;
        if (is_in(reader, reader->entries->name_section) &&
            event->data.scalar.length >= ENTRY_KEY_BYTES)
            return take_name(reader, event);
        return scalar_copy(reader, event, reader->next.key, sizeof reader->next.key, "key");
    }
    const char *const long_section = reader->entries->lists ? reader->entries->long_section : NULL;
    if (is_in_groups(reader) ||
        (long_section != NULL && strcmp(reader->section, long_section) == 0))
        return take_text(reader, event);
    return scalar_copy(reader, event, reader->next.value, sizeof reader->next.value, "value") &&
           entry_add(reader, false);
}

static bool key_is_among(const struct reader *reader, const char *const *keys)
{
    const char *const *key = reader->entries->lists ? keys : NULL;

    while (key != NULL && *key != NULL && strcmp(*key, reader->next.key) != 0)
        key++;
    return key != NULL && *key != NULL && reader->has_key;
}

/* Returns true if the list or mapping that begins now becomes an entry with `is_list`. */
static bool items_begin(struct reader *reader, bool pairs)
{
    const struct entries *const entries = reader->entries;

    if ((reader->depth != 3 && !is_in(reader, entries->long_section)) ||
        !key_is_among(reader, pairs ? entries->pair_keys : entries->item_keys))
        return false;
    reader->items = pairs ? ITEMS_KEY : ITEMS_LIST;
    reader->next.is_list = true;
    reader->next.text = entries->texts + reader->texts_used;
    return true;
}

static bool take_item(struct reader *reader, const yaml_event_t *event)
{
    if (event->type == YAML_SEQUENCE_END_EVENT || event->type == YAML_MAPPING_END_EVENT) {
        reader->items = ITEMS_NONE;
        return take_text(reader, &(yaml_event_t){.data.scalar.value = (yaml_char_t[]){0},
                                                 .start_mark = event->start_mark});
    }
    if (event->type != YAML_SCALAR_EVENT)
        return entries_refuse(reader->entries, line_of(event),
                              "'%s' holds only texts; one with ': ' or '[' in it needs quotes",
                              reader->next.key);
    if (reader->items == ITEMS_KEY) {
        reader->items = ITEMS_VALUE;
        return text_append(reader, event, '=');
    }
    if (reader->items == ITEMS_VALUE) {
        reader->items = ITEMS_KEY;
        if (event->data.scalar.length == 0 && event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
            reader->texts_used--;
    }
    return text_append(reader, event, ENTRY_ITEM_END[0]);
}

static bool take_mapping(struct reader *reader, const yaml_event_t *event)
{
    const uint32_t line = line_of(event);

    if (event->data.mapping_start.tag != NULL)
        return entries_refuse(reader->entries, line, "tags (!name) are not used here");
    if (items_begin(reader, true))
        return true;
    if (reader->in_list)
        return entries_refuse(reader->entries, line, "a list's item is a text without ': '");
    if (is_in(reader, reader->entries->list_section))
        return entries_refuse(reader->entries, line, "'%s' holds lists of values, not sections",
                              reader->section);
    if (reader->depth > (is_in_groups(reader) ? 2 : 1) || (reader->depth > 0 && !reader->has_key))
        return entries_refuse(reader->entries, line, "sections hold settings, not more sections");
    if (reader->depth > 0) {
        memcpy(reader->depth == 1 ? reader->section : reader->group, reader->next.key,
               ENTRY_KEY_BYTES);
        if (!entry_add(reader, true))
            return false;
    }
    reader->depth++;
    return true;
}

/* Takes an item or the end of the list of such a key. */
static bool take_joined(struct reader *reader, const yaml_event_t *event)
{
    size_t used = strlen(reader->joined);
    char item[ENTRY_VALUE_BYTES] = "";

    if (event->type == YAML_SEQUENCE_END_EVENT && used > 0) {
        reader->joins = false;
        return take_scalar(
            reader,
            &(yaml_event_t){.data.scalar = {.value = (yaml_char_t *)reader->joined, .length = used},
                            .start_mark = event->start_mark});
    }
    if (event->type != YAML_SCALAR_EVENT || event->data.scalar.length == 0)
        return entries_refuse(
            reader->entries, line_of(event),
            "'%s' needs a list of one or more texts; one with ': ' in it needs quotes",
            reader->next.key);
    if (!scalar_copy(reader, event, item, sizeof item, "list's item"))
        return false;
    if (used + 2 * strlen(item) + sizeof ", " > JOINED_BYTES)
        return entries_refuse(reader->entries, line_of(event), "a list has at most %u bytes",
                              JOINED_BYTES);
    if (used > 0) {
        const bool escapes = reader->joined[used - 1] == '\\';
        reader->joined[used++] = escapes ? '\n' : ',';
        reader->joined[used++] = ' ';
    }
    for (const char *at = item; *at != '\0'; at++) {
        if (*at == ',')
            reader->joined[used++] = '\\';
        reader->joined[used++] = *at;
    }
    reader->joined[used] = '\0';
    return true;
}

/* A list is allowed in place of a section, in the section of lists, and for `list_keys`. */
static bool take_list(struct reader *reader, const yaml_event_t *event)
{
    const uint32_t line = line_of(event);
    const bool inner = is_in(reader, reader->entries->list_section);

    if (event->data.sequence_start.tag != NULL)
        return entries_refuse(reader->entries, line, "tags (!name) are not used here");
    if (items_begin(reader, false))
        return true;
    if (!inner && key_is_among(reader, reader->entries->list_keys)) {
        reader->joins = true;
        reader->joined[0] = '\0';
        return true;
    }
    if (reader->entries->lists && reader->depth > 1 && !inner && reader->has_key)
        return entries_refuse(
            reader->entries, line,
            "lists are not used here: '%s' needs one value, in quotes if it begins with '['",
            reader->next.key);
    if (inner && reader->in_list)
        return entries_refuse(reader->entries, line,
                              "a list's item is a text, not a list; put it in quotes");
    if (!reader->entries->lists || (reader->depth != 1 && !inner) || !reader->has_key) {
        reader->bracket_failed = !reader->entries->lists && reader->has_key &&
                                 event->data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE;
        reader->bracket = event->start_mark;
        return entries_refuse(reader->entries, line, "lists are not used here%s",
                              reader->bracket_failed ? ADDRESS_HINT : "");
    }
    memcpy(inner ? reader->list_key : reader->section, reader->next.key, ENTRY_KEY_BYTES);
    reader->in_list = true;
    return entry_add(reader, true);
}

static bool take_document(const struct reader *reader, const yaml_event_t *event)
{
    if (reader->done)
        return entries_refuse(reader->entries, line_of(event), "a file holds one %s",
                              reader->entries->what);
    if (event->data.document_start.version_directive != NULL ||
        event->data.document_start.tag_directives.start !=
            event->data.document_start.tag_directives.end)
        return entries_refuse(reader->entries, line_of(event), "directives (%%) are not used here");
    return true;
}

static bool take_event(void *context, const yaml_event_t *event)
{
    struct reader *const reader = context;

    if (reader->items != ITEMS_NONE)
        return take_item(reader, event);
    if (reader->joins)
        return take_joined(reader, event);
    switch (event->type) {
    case YAML_NO_EVENT:
    case YAML_ALIAS_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
        return true;
    case YAML_DOCUMENT_START_EVENT:
        return take_document(reader, event);
    case YAML_DOCUMENT_END_EVENT:
        reader->done = true;
        return true;
    case YAML_SCALAR_EVENT:
        return take_scalar(reader, event);
    case YAML_SEQUENCE_START_EVENT:
        return take_list(reader, event);
    case YAML_SEQUENCE_END_EVENT:
        reader->in_list = false;
        (reader->depth == 1 ? reader->section : reader->list_key)[0] = '\0';
        return true;
    case YAML_MAPPING_START_EVENT:
        return take_mapping(reader, event);
    case YAML_MAPPING_END_EVENT:
        (reader->depth-- == 3 ? reader->group : reader->section)[0] = '\0';
        return true;
    }
    return true;
}

/* The parser reports no line for an encoding error, so this counts the lines itself. */
static bool refuse_bytes(const struct reader *reader, const yaml_parser_t *parser)
{
    const char *text = (const char *)parser->input.string.start;
    const char *end = (const char *)parser->input.string.end;
    uint32_t line = 1;

    for (size_t i = 0; i < parser->problem_offset && text + i < end; i++)
        line += text[i] == '\n';
    return entries_refuse(reader->entries, line, "this is not UTF-8 text: save the file as UTF-8");
}

static bool refuse_syntax(struct reader *reader, const yaml_parser_t *parser)
{
    if (parser->error == YAML_READER_ERROR)
        return refuse_bytes(reader, parser);
    reader->no_yaml = true;
    const char *problem = parser->problem != NULL ? parser->problem : "unreadable";
    const bool colon = strstr(problem, "mapping values") != NULL;
    const bool token = strstr(problem, "start any token") != NULL;
    const bool alias = parser->context != NULL && strstr(parser->context, "an alias") != NULL;
    const bool address = strstr(problem, "unexpected ':'") != NULL;

    return entries_refuse(
        reader->entries, (uint32_t)parser->problem_mark.line + 1, "this is not YAML: %s%s", problem,
        colon     ? " (is it indented as the lines above? a value with ': ' in it needs "
                    "quotes)"
        : token   ? " (tabs do not indent: use blanks; '@', '`' and '%' need quotes)"
        : alias   ? " (a value that begins with '*' needs quotes)"
        : address ? ADDRESS_HINT
                  : "");
}

/* Returns the number of bytes that indent a line, up to the column `most`, and sets *column. */
static size_t indent_size(const char *line, size_t size, size_t most, size_t *column)
{
    size_t at = 0;

    for (*column = 0; at < size && *column < most && (line[at] == ' ' || line[at] == '\t'); at++)
        *column += line[at] == ' ' ? 1 : TAB_COLUMNS - *column % TAB_COLUMNS;
    return at;
}

/* Whether the line's value is the header of a block scalar, as in "node: |" or "node: >- # why". */
static bool block_begins(const char *line, size_t size)
{
    const char *const colon = memchr(line, ':', size);
    size_t at = colon != NULL && line[0] != '#' ? (size_t)(colon - line) + 1 : size;

    while (at < size && (line[at] == ' ' || line[at] == '\t'))
        at++;
    return at < size && (line[at] == '|' || line[at] == '>');
}

/* Returns a copy of the text that is indented with spaces alone, or NULL without memory. With
 * `even`, all indented lines get the same depth, except in the sections that hold groups. A
 * block scalar stays below its key, and keeps whatever lies beyond the indentation of its first
 * line, tabs included. */
static char *indents_replace(const struct entries *entries, const char *text, size_t size,
                             bool even, size_t *copy_size)
{
    char *const copy = malloc(2 * TAB_COLUMNS * size + 1);
    size_t used = 0, key_column = 0, key_spaces = 0, block_column = SIZE_MAX;
    bool in_block = false, grouped = false;

    for (size_t at = 0, length; copy != NULL && at < size; at += length) {
        const char *const line = text + at, *const end = memchr(line, '\n', size - at);
        size_t column, spaces;

        length = end != NULL ? (size_t)(end - line) + 1 : size - at;
        const size_t skipped =
            indent_size(line, length, in_block ? block_column : SIZE_MAX, &column);
        if (skipped == length || line[skipped] == '\n' || line[skipped] == '\r') {
            spaces = 0;
        } else if (in_block && column > key_column) {
            block_column = block_column == SIZE_MAX ? column : block_column;
            spaces = key_spaces + 1;
        } else {
            key_column = column;
            if (column == 0 && line[0] != '#')
                grouped = has_groups(entries, line, length);
            key_spaces = spaces = even && !grouped && column > 0 ? 2 : column;
            in_block = block_begins(line + skipped, length - skipped);
            block_column = SIZE_MAX;
        }
        memset(copy + used, ' ', spaces);
        memcpy(copy + used + spaces, line + skipped, length - skipped);
        used += spaces + length - skipped;
    }
    *copy_size = used;
    return copy;
}

/* The byte offset of a parser position in UTF-8 text, or size if there is no such position. The
 * parser counts characters. */
static size_t mark_offset(const char *text, size_t size, yaml_mark_t mark)
{
    size_t line = 0;
    size_t column = 0;

    for (size_t at = 0; at < size; at++) {
        if (((unsigned char)text[at] & 0xc0) == 0x80)
            continue;
        if (line == mark.line && column == mark.column)
            return at;
        const bool crlf = text[at] == '\r' && at + 1 < size && text[at + 1] == '\n';
        const bool ends = text[at] == '\n' || (text[at] == '\r' && !crlf);
        line += ends;
        column = ends ? 0 : column + 1;
    }
    return size;
}

/* The length of the word "[HOST]:PORT" at the start of text, or 0 if it has another form. Whether
 * host and port are valid is checked where the address is used. */
static size_t address_size(const char *text, size_t size)
{
    size_t used = 0;

    while (used < size && (unsigned char)text[used] > ' ' && strchr(",}'", text[used]) == NULL)
        used++;
    const char *close = memchr(text, ']', used);
    const bool has_port = close != NULL && (size_t)(close - text) + 2 < used && close[1] == ':';
    return has_port && text[0] == '[' ? used : 0;
}

/* A copy of text, two bytes longer, with the address at the mark in quotes. NULL: there is no
 * address at the mark, or no memory. */
static char *address_quote(const char *text, size_t size, yaml_mark_t mark)
{
    const size_t from = mark_offset(text, size, mark);
    const size_t to = from + address_size(text + from, size - from);
    char *quoted = to > from ? malloc(size + 2) : NULL;

    if (quoted == NULL)
        return NULL;
    memcpy(quoted, text, from);
    quoted[from] = '\'';
    memcpy(quoted + from + 1, text + from, to - from);
    quoted[to + 1] = '\'';
    memcpy(quoted + to + 2, text + to, size - to);
    return quoted;
}

static bool text_parse(struct reader *reader, const char *text, size_t size)
{
    yaml_parser_t parser;

    reader->entries->count = 0;
    if (yaml_parser_initialize(&parser) == 0)
        return entries_refuse(reader->entries, 0, "no memory to read it");
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, size);
    const bool good = anchors_expand(reader->entries, &parser, take_event, reader) &&
                      (parser.error == YAML_NO_ERROR || refuse_syntax(reader, &parser));
    yaml_parser_delete(&parser);
    return good;
}

/* To YAML, an unquoted [::1]:7001 is the start of a list. Quote it where the parser stopped and
 * parse again; this never touches a comment or the inside of another value. Each round gets one
 * entry further, so ENTRIES_MAX bounds the rounds. */
static bool text_read(struct entries *entries, const char *text, size_t size, bool *no_yaml)
{
    for (char *copy = NULL;; size += 2) {
        struct reader reader = {.entries = entries};
        const bool good = text_parse(&reader, text, size);
        char *quoted = reader.bracket_failed ? address_quote(text, size, reader.bracket) : NULL;

        free(copy);
        *no_yaml = reader.no_yaml;
        if (quoted == NULL)
            return good;
        text = copy = quoted;
    }
}

static bool indented_read(struct entries *entries, const char *text, size_t size)
{
    char first[ENTRIES_ERROR_BYTES];
    bool no_yaml = false;
    bool good = text_read(entries, text, size, &no_yaml);

    if (good || !no_yaml)
        return good;
    memcpy(first, entries->error, sizeof first);
    /* A value without a block header may go on in a deeper line, which even indents would hide. */
    for (uint32_t attempt = 0; attempt < 2 && !good; attempt++) {
        size_t copy_size = 0;
        char *const copy = indents_replace(entries, text, size, attempt == 0, &copy_size);
        good = copy != NULL && text_read(entries, copy, copy_size, &no_yaml);
        free(copy);
    }
    if (!good)
        memcpy(entries->error, first, sizeof first);
    return good;
}

bool entries_read(struct entries *entries, const char *text, size_t size)
{
    if (indented_read(entries, text, size))
        return true;
    /* Text pasted from a web page looks correct, so the parser's error alone would not help. */
    for (size_t at = 0, line = 1; at + 3 <= size; line += text[at++] == '\n') {
        if (memcmp(text + at, ":\xc2\xa0", 3) != 0)
            continue;
        octo_append(entries->error, ENTRIES_ERROR_BYTES,
                    "; line %zu has a no-break space after ':', use an ordinary space", line);
        break;
    }
    return false;
}

#include "common/json/json.h"

#include <stdarg.h>
#include <string.h>

#define FORMAT_BYTES 512u /* enough for any double with a few decimals */

/* Unicode's table of well-formed sequences: neither overlong forms nor surrogates nor more than
 * U+10FFFF. Only the second byte's range depends on the first. */
size_t octo_utf8_size(const char *text)
{
    const unsigned char *at = (const unsigned char *)text;
    unsigned char least = 0x80, most = 0xbf;
    size_t size = 1;
    if (at[0] < 0x80)
        return 1;
    if (at[0] < 0xc2 || at[0] > 0xf4)
        return 0;
    if (at[0] >= 0xe0)
        size++;
    if (at[0] >= 0xf0)
        size++;
    if (at[0] == 0xe0 || at[0] == 0xf0)
        least = at[0] == 0xe0 ? 0xa0 : 0x90;
    if (at[0] == 0xed || at[0] == 0xf4)
        most = at[0] == 0xed ? 0x9f : 0x8f;
    for (size_t i = 1; i <= size; i++) {
        if (at[i] < least || at[i] > most)
            return 0;
        least = 0x80;
        most = 0xbf;
    }
    return size + 1;
}

static void put(const struct octo_json *json, const char *text)
{
    json->put(json->sink, text, strlen(text));
}

static bool is_hex(char digit)
{
    return (digit >= '0' && digit <= '9') || (digit >= 'a' && digit <= 'f');
}

/* Returns the size of the first character of `text`. If that needs an escape, it is in `escape`. */
static size_t character(uint32_t escapes, const char *text, size_t size, char escape[7])
{
    const unsigned char byte = (unsigned char)text[0];
    const bool quote = byte == '"' || byte == '\\';
    char next[5] = "";

    if (byte >= 32 && byte < 127 && !quote)
        return 1;
    memcpy(next, text, size < 4 ? size : 4);
    if ((escapes & OCTO_JSON_HEX_INPUT) != 0 && byte == '\\' && next[1] == 'x' && is_hex(next[2]) &&
        is_hex(next[3])) {
        (void)snprintf(escape, 7, "\\u00%.2s", next + 2);
        return 4;
    }
    if (quote && (escapes & OCTO_JSON_HEX_QUOTES) == 0)
        (void)snprintf(escape, 7, "\\%c", byte);
    else if (quote || byte < 32 || (escapes & OCTO_JSON_LATIN_1) != 0)
        (void)snprintf(escape, 7, "\\u%04x", byte);
    else if (octo_utf8_size(next) == 0)
        (void)snprintf(escape, 7, "\\ufffd");
    else
        return octo_utf8_size(next);
    return 1;
}

void octo_json_string(struct octo_json json, const char *text, size_t size)
{
    size_t written = 0;

    put(&json, "\"");
    for (size_t at = 0; at < size;) {
        char escape[7] = "";
        const size_t begin = at;
        at += character(json.escapes, text + at, size - at, escape);
        if (escape[0] == '\0')
            continue;
        json.put(json.sink, text + written, begin - written);
        put(&json, escape);
        written = at;
    }
    if (written < size)
        json.put(json.sink, text + written, size - written);
    put(&json, "\"");
}

static void item_begin(struct octo_json *object, const char *name)
{
    put(object, object->begun ? "," : object->is_list ? "[" : "{");
    object->begun = true;
    if (name == NULL)
        return;
    octo_json_string(*object, name, strlen(name));
    put(object, ":");
}

void octo_json_format(struct octo_json *object, const char *name, const char *format, ...)
{
    char text[FORMAT_BYTES];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    item_begin(object, name);
    put(object, text);
}

void octo_json_number(struct octo_json *object, const char *name, uint64_t value)
{
    octo_json_format(object, name, "%llu", (unsigned long long)value);
}

void octo_json_numbers(struct octo_json *object, const char *name, const uint64_t *values,
                       size_t count)
{
    struct octo_json list = octo_json_open_list(object, name);

    for (size_t i = 0; i < count; i++)
        octo_json_number(&list, NULL, values[i]);
    octo_json_close(&list);
}

void octo_json_bool(struct octo_json *object, const char *name, bool value)
{
    octo_json_format(object, name, "%s", value ? "true" : "false");
}

void octo_json_hash(struct octo_json *object, const char *name, uint64_t value)
{
    octo_json_format(object, name, "\"%016llx\"", (unsigned long long)value);
}

void octo_json_slice(struct octo_json *object, const char *name, const char *text, size_t size)
{
    item_begin(object, name);
    octo_json_string(*object, text, size);
}

void octo_json_text(struct octo_json *object, const char *name, const char *value)
{
    if (value == NULL)
        octo_json_format(object, name, "null");
    else
        octo_json_slice(object, name, value, strlen(value));
}

struct octo_json octo_json_open(struct octo_json *object, const char *name)
{
    item_begin(object, name);
    return (struct octo_json){.put = object->put, .sink = object->sink, .escapes = object->escapes};
}

struct octo_json octo_json_open_list(struct octo_json *object, const char *name)
{
    struct octo_json list = octo_json_open(object, name);

    list.is_list = true;
    return list;
}

void octo_json_close(struct octo_json *object)
{
    if (!object->begun)
        item_begin(object, NULL);
    put(object, object->is_list ? "]" : "}");
}

void octo_json_line(struct octo_json *object)
{
    octo_json_close(object);
    put(object, "\n");
}

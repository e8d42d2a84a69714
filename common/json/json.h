/* A writer of JSON. It writes to a sink and allocates nothing, so pure code can use it. */
#ifndef OCTO_COMMON_JSON_JSON_H
#define OCTO_COMMON_JSON_JSON_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* By default a string is UTF-8, and an invalid byte becomes U+FFFD. These flags preserve the
 * escaping of released outputs that differ from that. */
#define OCTO_JSON_LATIN_1    (1u << 0) /* Each byte above 126 is a character, written as \u00HH. */
#define OCTO_JSON_HEX_QUOTES (1u << 1) /* '"' and '\' are written as \u0022 and \u005c. */
#define OCTO_JSON_HEX_INPUT  (1u << 2) /* \xHH in the input is a character, written as \u00HH. */

/* An object or a list being written. Its items get their separators as they come. The items of a
 * list have the name NULL. */
struct octo_json {
    void (*put)(void *sink, const char *bytes, size_t size);
    void *sink;
    uint32_t escapes; /* OCTO_JSON_* */
    bool is_list, begun;
};

static inline void octo_json_put_file(void *file, const char *bytes, size_t size)
{
    (void)fwrite(bytes, 1, size, file);
}

/* octo_json_to begins an object in a file. */
static inline struct octo_json octo_json_to(FILE *file)
{
    return (struct octo_json){.put = octo_json_put_file, .sink = file};
}

void octo_json_number(struct octo_json *object, const char *name, uint64_t value);
void octo_json_numbers(struct octo_json *object, const char *name, const uint64_t *values,
                       size_t count); /* a list */
void octo_json_bool(struct octo_json *object, const char *name, bool value);
void octo_json_hash(struct octo_json *object, const char *name, uint64_t value); /* 16 digits */

/* octo_json_format writes a value as printf does, without escapes. It has less than 512 bytes. */
void octo_json_format(struct octo_json *object, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* octo_json_text writes a string, or null for NULL. octo_json_slice takes the string's size.
 * octo_json_string writes only the string, for a caller that prints the rest from a template. */
void octo_json_text(struct octo_json *object, const char *name, const char *value);
void octo_json_slice(struct octo_json *object, const char *name, const char *text, size_t size);
void octo_json_string(struct octo_json json, const char *text, size_t size);

/* These begin an object or a list that is an item of `object`. octo_json_close ends either. */
struct octo_json octo_json_open(struct octo_json *object, const char *name);
struct octo_json octo_json_open_list(struct octo_json *object, const char *name);
void octo_json_close(struct octo_json *object);

/* octo_json_line ends the outermost object, and the line. */
void octo_json_line(struct octo_json *object);

/* octo_utf8_size returns the size of the first character of a NUL-terminated text, 1 to 4, or 0 if
 * it is not well-formed UTF-8. */
size_t octo_utf8_size(const char *text);

#endif

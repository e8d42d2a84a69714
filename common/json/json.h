/* A writer of JSON objects, one on each line. */
#ifndef OCTO_COMMON_JSON_JSON_H
#define OCTO_COMMON_JSON_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* An object being written: begin with {.out = FILE}; members are separated as they come. */
struct octo_json {
    FILE *out;
    bool begun;
};

void octo_json_number(struct octo_json *object, const char *name, uint64_t value);
void octo_json_numbers(struct octo_json *object, const char *name, const uint64_t *values,
                       size_t count); /* a list */
void octo_json_bool(struct octo_json *object, const char *name, bool value);

/* octo_json_text writes a string, or null for NULL. What is no UTF-8 becomes U+FFFD. */
void octo_json_text(struct octo_json *object, const char *name, const char *value);

/* octo_json_open begins an object that is a member; octo_json_close ends it. */
struct octo_json octo_json_open(struct octo_json *object, const char *name);
void octo_json_close(struct octo_json *object);

/* octo_json_line ends the outermost object, and the line. */
void octo_json_line(struct octo_json *object);

/* octo_utf8_size is the size of the character that text begins with, 1 to 4; 0 if it is no
 * well-formed UTF-8. Text ends with a zero byte. */
size_t octo_utf8_size(const char *text);

#endif

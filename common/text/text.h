/* Text for people: buffers that are appended to, and error messages. */
#ifndef OCTO_COMMON_TEXT_TEXT_H
#define OCTO_COMMON_TEXT_TEXT_H

#include <stdarg.h>
#include <stddef.h>

/* octo_complain_as prints "name: ..." and a newline on standard error. */
void octo_complain_as(const char *name, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A text in the caller's `size` bytes, which are at least one. `used` stays below `size`. */
struct octo_text {
    char *bytes;
    size_t size, used;
};

/* octo_text_add appends as much as fits, terminates the text, and says whether all of it fitted. */
[[gnu::format(printf, 2, 3)]] bool octo_text_add(struct octo_text *text, const char *format, ...);
[[gnu::format(printf, 2, 0)]] bool octo_text_add_list(struct octo_text *text, const char *format,
                                                      va_list list);

/* octo_text_say does so too, but ends a text that it cuts with a whole character and "...". */
[[gnu::format(printf, 2, 3)]] void octo_text_say(struct octo_text *text, const char *format, ...);

/* octo_append is octo_text_add for a string in `size` bytes. It returns the string. */
[[gnu::format(printf, 3, 4)]] char *octo_append(char *string, size_t size, const char *format, ...);

#endif

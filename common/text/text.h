/* Text for people: error messages, and files in UTF-16. */
#ifndef OCTO_COMMON_TEXT_TEXT_H
#define OCTO_COMMON_TEXT_TEXT_H

#include <stddef.h>

/* octo_complain_as prints "name: ..." and a newline on standard error. */
void octo_complain_as(const char *name, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* octo_utf16_decode converts `size` bytes to UTF-8 in `out`, which has space for size / 2 * 3, and
 * sets *out_size. It returns false if the input is damaged: an unpaired surrogate then becomes
 * U+FFFD, and an odd last byte is dropped. */
bool octo_utf16_decode(const char *in, size_t size, bool big_endian, char *out, size_t *out_size);

#endif

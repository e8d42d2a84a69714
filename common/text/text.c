#include "common/text/text.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

void octo_complain_as(const char *name, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    fprintf(stderr, "%s: ", name);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
}

static uint32_t unit_at(const char *at, bool big_endian)
{
    return (uint32_t)(uint8_t)at[!big_endian] << 8 | (uint8_t)at[big_endian];
}

bool octo_utf16_decode(const char *in, size_t size, bool big_endian, char *out, size_t *out_size)
{
    static const uint8_t heads[] = {0, 0xc0, 0xe0, 0xf0};
    bool good = size % 2 == 0;

    *out_size = 0;
    for (size_t at = 0; at + 2 <= size; at += 2) {
        uint32_t code = unit_at(in + at, big_endian);
        const uint32_t next = at + 4 <= size ? unit_at(in + at + 2, big_endian) : 0;
        if ((code & 0xfc00) == 0xd800 && (next & 0xfc00) == 0xdc00) {
            code = 0x10000 + ((code & 0x3ff) << 10) + (next & 0x3ff);
            at += 2;
        } else if ((code & 0xf800) == 0xd800) {
            code = 0xfffd;
            good = false;
        }
        uint32_t tails = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
        out[(*out_size)++] = (char)(heads[tails] | code >> 6 * tails);
        while (tails-- > 0)
            out[(*out_size)++] = (char)(0x80 | (code >> 6 * tails & 0x3f));
    }
    return good;
}

#include "sim/view/page.h"

#include <sodium.h>
#include <string.h>

void base64_add(struct base64 *base64, const void *data, size_t bytes)
{
    for (const uint8_t *at = data; bytes > 0;) {
        const size_t room = sizeof base64->kept - base64->kept_count;
        const size_t size = bytes < room ? bytes : room;
        memcpy(base64->kept + base64->kept_count, at, size);
        base64->kept_count += size;
        at += size;
        bytes -= size;
        if (size == room)
            base64_end(base64);
    }
}

void base64_end(struct base64 *base64)
{
    char text[sizeof base64->kept / 3 * 4 + 1];

    fputs(sodium_bin2base64(text, sizeof text, base64->kept, base64->kept_count,
                            sodium_base64_VARIANT_ORIGINAL),
          base64->out);
    base64->kept_count = 0;
}

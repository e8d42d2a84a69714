#include "sim/view/page.h"

#include <string.h>

static void four(const uint8_t *three, char *out)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    out[0] = letters[three[0] >> 2];
    out[1] = letters[(three[0] & 3) << 4 | three[1] >> 4];
    out[2] = letters[(three[1] & 15) << 2 | three[2] >> 6];
    out[3] = letters[three[2] & 63];
}

void base64_add(struct base64 *base64, const void *data, size_t bytes)
{
    char text[4096];
    size_t used = 0;
    const uint8_t *at = data;

    base64->bytes += bytes;
    while (bytes > 0) {
        if (base64->kept_count == 0 && bytes >= 3) {
            four(at, text + used);
            at += 3;
            bytes -= 3;
        } else {
            base64->kept[base64->kept_count++] = *at++;
            bytes--;
            if (base64->kept_count < 3)
                continue;
            four(base64->kept, text + used);
            base64->kept_count = 0;
        }
        used += 4;
        if (used == sizeof text) {
            (void)fwrite(text, 1, used, base64->out);
            used = 0;
        }
    }
    (void)fwrite(text, 1, used, base64->out);
}

void base64_end(struct base64 *base64)
{
    char text[4];
    const uint32_t count = base64->kept_count;
    if (count == 0)
        return;
    memset(base64->kept + count, 0, sizeof base64->kept - count);
    four(base64->kept, text);
    memset(text + count + 1, '=', 3 - count);
    (void)fwrite(text, 1, sizeof text, base64->out);
    base64->kept_count = 0;
}

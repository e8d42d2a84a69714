/* The compressed text of the trace. Each block holds whole lines and is compressed separately with
 * LZ4, so that a page decompresses only the part that it shows. */
#include "sim/view/model.h"

#include <lz4.h>
#include <stdlib.h>
#include <string.h>

static bool space(struct packed *packed, size_t more)
{
    if (packed->size + more <= packed->capacity)
        return true;
    const size_t capacity = 2 * packed->capacity + more;
    uint8_t *const bytes = realloc(packed->bytes, capacity);
    if (bytes == NULL)
        return false;
    packed->bytes = bytes;
    packed->capacity = capacity;
    return true;
}

bool packed_end(struct packed *packed)
{
    if (packed->open_bytes == 0)
        return true;
    const int most = LZ4_compressBound((int)packed->open_bytes);
    if (!space(packed, (size_t)most) || packed->size > UINT32_MAX - (size_t)most)
        return false;
    const int size = LZ4_compress_default(packed->open, (char *)packed->bytes + packed->size,
                                          (int)packed->open_bytes, most);
    struct block_row *const block = table_add(&packed->blocks);
    if (size <= 0 || block == NULL)
        return false;
    *block = (struct block_row){(uint32_t)packed->size, (uint32_t)size, packed->open_line};
    packed->size += (size_t)size;
    packed->open_bytes = 0;
    return true;
}

bool packed_add(struct packed *packed, uint32_t line, struct text text)
{
    if (text.size >= BLOCK_BYTES)
        text.size = BLOCK_BYTES - 1;
    if (packed->open == NULL)
        packed->open = malloc(BLOCK_BYTES);
    if (packed->open == NULL)
        return false;
    if (packed->open_bytes + text.size + 1 > BLOCK_BYTES && !packed_end(packed))
        return false;
    if (packed->open_bytes == 0)
        packed->open_line = line;
    memcpy(packed->open + packed->open_bytes, text.at, text.size);
    /* Text from a state machine may contain a newline, which would shift all later lines. */
    char *const copy = packed->open + packed->open_bytes;
    for (char *at; (at = memchr(copy, '\n', text.size)) != NULL;)
        *at = ' ';
    packed->open_bytes += (uint32_t)text.size;
    packed->open[packed->open_bytes++] = '\n';
    return true;
}

uint32_t packed_read(const struct packed *packed, uint32_t number, char *out)
{
    const struct block_row *const block = (const struct block_row *)packed->blocks.rows + number;
    const int size = LZ4_decompress_safe((const char *)packed->bytes + block->at, out,
                                         (int)block->bytes, BLOCK_BYTES);
    return size < 0 ? 0 : (uint32_t)size;
}

#include "kernel/kv/reply.h"

/* Type, size or count, end of line. */
#define HEADER_BYTES 16u

static void put(struct octo_buffer *out, const void *bytes, uint32_t size)
{
    octo_assert(size <= out->capacity - out->size);
    memcpy(out->bytes + out->size, bytes, size);
    out->size += size;
}

uint32_t octo_kv_number_write(uint8_t text[20], int64_t value)
{
    uint8_t digits[20];
    uint32_t count = 0;
    uint32_t size = 0;
    uint64_t left = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;

    do
        digits[count++] = (uint8_t)('0' + left % 10);
    while ((left /= 10) != 0);
    if (value < 0)
        text[size++] = '-';
    while (count > 0)
        text[size++] = digits[--count];
    return size;
}

bool octo_kv_number_read(const uint8_t *text, uint32_t size, int64_t *value)
{
    const bool negative = size > 0 && text[0] == '-';
    const uint64_t most = negative ? (uint64_t)1 << 63 : INT64_MAX;
    uint64_t number = 0;

    text += negative;
    size -= negative;
    if (size == 0 || size > 19 || (text[0] == '0' && (size > 1 || negative)))
        return false;
    for (uint32_t i = 0; i < size; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        number = number * 10 + (uint64_t)(text[i] - '0'); /* 19 digits always fit */
    }
    if (number > most)
        return false;
    *value = negative ? (int64_t)(0 - number) : (int64_t)number;
    return true;
}

static void put_header(struct octo_buffer *out, char type, int64_t value)
{
    uint8_t text[1 + 20 + 2] = {(uint8_t)type};
    uint32_t size = 1 + octo_kv_number_write(text + 1, value);
    text[size++] = '\r';
    text[size++] = '\n';
    put(out, text, size);
}

void octo_kv_reply_ok(struct octo_buffer *out)
{
    put(out, "+OK\r\n", 5);
}

void octo_kv_reply_type(struct octo_buffer *out, bool present)
{
    put(out, present ? "+string\r\n" : "+none\r\n", present ? 9 : 7);
}

void octo_kv_reply_null(struct octo_buffer *out)
{
    put(out, "_\r\n", 3);
}

void octo_kv_reply_integer(struct octo_buffer *out, int64_t value)
{
    put_header(out, ':', value);
}

void octo_kv_reply_error(struct octo_buffer *out, const char *text, const uint8_t *detail,
                         uint32_t size)
{
    uint32_t length = 0;
    while (text[length] != '\0')
        length++;
    octo_assert(length + 3 <= KV_REPLY_SHORT);
    const uint32_t space = KV_REPLY_SHORT - 3 - length;
    uint32_t done = 0;

    put(out, "-", 1);
    for (uint32_t i = 0; i < length && detail != NULL; i++) {
        if (text[i] != '%')
            continue;
        put(out, text + done, i - done);
        done = i + 1;
        for (uint32_t j = 0; j < size && j < space; j++) {
            const uint8_t byte = detail[j] == '\r' || detail[j] == '\n' ? ' ' : detail[j];
            put(out, &byte, 1);
        }
    }
    put(out, text + done, length - done);
    put(out, "\r\n", 2);
}

uint8_t *octo_kv_reply_string(struct octo_buffer *out, uint32_t size)
{
    if (out->capacity - out->size < HEADER_BYTES + (uint64_t)size)
        return NULL;
    put_header(out, '$', size);
    uint8_t *const bytes = out->bytes + out->size;
    out->size += size;
    put(out, "\r\n", 2);
    return bytes;
}

bool octo_kv_reply_array(struct octo_buffer *out, uint32_t count)
{
    if (out->capacity - out->size < HEADER_BYTES)
        return false;
    put_header(out, '*', count);
    return true;
}

#include "server/base/text.h"

#include <stdarg.h>
#include <stdio.h>

void octo_put(struct octo_buffer *out, const char *format, ...)
{
    va_list arguments;
    const uint32_t space = out->capacity - out->size;

    octo_assert(out->size <= out->capacity);
    va_start(arguments, format);
    const int size = vsnprintf((char *)out->bytes + out->size, space, format, arguments);
    va_end(arguments);
    octo_assert(size >= 0 && (uint32_t)size < space);
    out->size += (uint32_t)size;
}

/* This is octo_put with "%s" for each text up to a NULL, and several times as fast. */
static void put_texts(struct octo_buffer *out, const char *const *texts)
{
    octo_assert(out->size <= out->capacity);
    for (; *texts != NULL; texts++) {
        const size_t size = strlen(*texts);
        octo_assert(size < out->capacity - out->size);
        memcpy(out->bytes + out->size, *texts, size + 1);
        out->size += (uint32_t)size;
    }
}

void octo_put_metric_header(struct octo_buffer *out, const char *name, const char *type,
                            const char *help)
{
    put_texts(out, (const char *const[]){"# HELP ", name, " ", help, "\n# TYPE ", name, " ", type,
                                         "\n", NULL});
}

void octo_put_gauge(struct octo_buffer *out, const char *name, uint64_t value, const char *help)
{
    octo_put_metric_header(out, name, "gauge", help);
    octo_put(out, "%s %llu\n", name, (unsigned long long)value);
}

void octo_put_seconds(struct octo_buffer *out, octo_time_ns time)
{
    octo_put(out, "%llu.%09llu", time / OCTO_SECOND, time % OCTO_SECOND);
}

const char *octo_log_quote(const char *text, size_t size, char out[OCTO_LOG_QUOTE_BYTES])
{
    static const char digits[] = "0123456789abcdef";
    size_t at = 0;

    out[at++] = '"';
    for (size_t i = 0; i < size && at + 6 < OCTO_LOG_QUOTE_BYTES; i++) {
        const uint8_t byte = (uint8_t)text[i];
        if (byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\') {
            out[at++] = (char)byte;
            continue;
        }
        out[at++] = '\\';
        out[at++] = 'x';
        out[at++] = digits[byte >> 4];
        out[at++] = digits[byte & 15];
    }
    octo_assert(at + 2 <= OCTO_LOG_QUOTE_BYTES);
    out[at++] = '"';
    out[at] = 0;
    return out;
}

bool octo_command_number(const char *line, const char *word, uint32_t *number)
{
    const size_t size = strlen(word);
    uint32_t value = 0;

    if (strncmp(line, word, size) != 0)
        return false;
    const char *digits = line + size + strspn(line + size, " ");
    const size_t count = strspn(digits, "0123456789");
    if (count == 0 || count > 9 || digits[count] != '\0')
        return false;
    for (size_t i = 0; i < count; i++)
        value = 10 * value + (uint32_t)(digits[i] - '0');
    *number = value;
    return true;
}

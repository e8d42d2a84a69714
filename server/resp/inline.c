#include "server/resp/inline.h"

static bool blank(uint8_t byte)
{
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

static int hex_digit(uint8_t byte)
{
    if (byte >= '0' && byte <= '9')
        return byte - '0';
    const uint8_t lower = byte | 0x20;
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

static uint8_t escaped(uint8_t byte)
{
    switch (byte) {
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    case 't':
        return '\t';
    case 'b':
        return '\b';
    case 'a':
        return '\a';
    default:
        return byte;
    }
}

/* One byte in double quotes; returns how many were typed for it. */
static uint32_t double_quoted(const uint8_t *at, const uint8_t *end, uint8_t *byte)
{
    *byte = *at;
    if (*at != '\\' || end - at < 2)
        return 1;
    if (at[1] == 'x' && end - at >= 4 && hex_digit(at[2]) >= 0 && hex_digit(at[3]) >= 0) {
        *byte = (uint8_t)(hex_digit(at[2]) * 16 + hex_digit(at[3]));
        return 4;
    }
    *byte = escaped(at[1]);
    return 2;
}

static uint32_t single_quoted(const uint8_t *at, const uint8_t *end, uint8_t *byte)
{
    const bool quote = *at == '\\' && end - at >= 2 && at[1] == '\'';
    *byte = quote ? '\'' : *at;
    return quote ? 2 : 1;
}

enum resp_word resp_inline_word(const uint8_t **at, const uint8_t *end, uint8_t *out,
                                uint32_t *size)
{
    const uint8_t *next = *at;
    uint8_t quote = 0;

    *size = 0;
    while (next < end && blank(*next))
        next++;
    *at = next;
    if (next == end || *next == 0)
        return RESP_WORD_NONE;
    for (;;) {
        const bool over = next == end || *next == 0;
        if (quote == 0) {
            if (over || blank(*next))
                break;
            if (*next == '"' || *next == '\'')
                quote = *next++;
            else
                out[(*size)++] = *next++;
            continue;
        }
        if (over)
            return RESP_WORD_UNBALANCED;
        if (*next == quote) {
            next++;
            if (next < end && *next != 0 && !blank(*next))
                return RESP_WORD_UNBALANCED;
            break;
        }
        next += quote == '"' ? double_quoted(next, end, &out[*size])
                             : single_quoted(next, end, &out[*size]);
        (*size)++;
    }
    *at = next;
    return RESP_WORD_ONE;
}

bool resp_inline_names_http(const uint8_t *line, size_t size)
{
    static const char name[] = "http/";
    constexpr size_t letters = sizeof name - 1;

    while (size > 0 && blank(line[size - 1]))
        size--;
    size_t from = size;
    while (from > 0 && !blank(line[from - 1]))
        from--;
    if (size - from <= letters)
        return false;
    for (size_t i = 0; i < letters; i++) {
        if ((line[from + i] | 0x20) != name[i])
            return false;
    }
    for (from += letters; from < size; from++) {
        if (line[from] != '.' && (line[from] < '0' || line[from] > '9'))
            return false;
    }
    return true;
}

/* A decoder of Redis replies, written from the specification of RESP2 and RESP3. */
#include "oracle/outcome/state.h"

#define LENGTH_DIGITS_MAX  9u
#define INTEGER_DIGITS_MAX 19u

/* Finds the size of the first line, including its CR LF. A line contains no other CR or LF. */
static enum octo_reply_scan line_scan(const uint8_t *bytes, uint32_t size, uint32_t *line_size)
{
    uint32_t at = 0;

    while (at < size && bytes[at] != '\r' && bytes[at] != '\n')
        at++;
    if (at < size && (at == 0 || bytes[at] == '\n'))
        return OCTO_REPLY_MALFORMED;
    if (at + 2 > size)
        return OCTO_REPLY_INCOMPLETE;
    *line_size = at + 2;
    return bytes[at + 1] == '\n' ? OCTO_REPLY_COMPLETE : OCTO_REPLY_MALFORMED;
}

static bool digits_read(const uint8_t *text, uint32_t size, uint32_t digits_max, uint64_t *value)
{
    *value = 0;
    for (uint32_t i = 0; i < size; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        *value = *value * 10 + (uint64_t)(text[i] - '0');
    }
    return size >= 1 && size <= digits_max;
}

static enum octo_reply_scan well_formed(bool is)
{
    return is ? OCTO_REPLY_COMPLETE : OCTO_REPLY_MALFORMED;
}

/* Adds the bytes that follow the length of a bulk string. */
static enum octo_reply_scan body_scan(const uint8_t *bytes, uint32_t size, uint64_t length,
                                      struct octo_reply_element *element)
{
    if (element->size + length + 2 > size)
        return OCTO_REPLY_INCOMPLETE;
    element->size += (uint32_t)length + 2;
    return well_formed(memcmp(bytes + element->size - 2, "\r\n", 2) == 0);
}

enum octo_reply_scan octo_reply_element(const uint8_t *bytes, uint32_t size, uint32_t protocol,
                                        struct octo_reply_element *element)
{
    uint32_t line_size = 0;
    uint64_t number = 0;
    const enum octo_reply_scan line = line_scan(bytes, size, &line_size);

    if (line != OCTO_REPLY_COMPLETE)
        return line;
    const uint8_t *text = bytes + 1;
    const uint32_t text_size = line_size - 3;
    const uint32_t sign = text[0] == '-';
    *element = (struct octo_reply_element){.type = bytes[0], .size = line_size};
    if (bytes[0] == '+' || bytes[0] == '-')
        return OCTO_REPLY_COMPLETE;
    if (bytes[0] == ':')
        return well_formed(digits_read(text + sign, text_size - sign, INTEGER_DIGITS_MAX, &number));
    if (protocol == 2
            ? line_size == 5 && (bytes[0] == '$' || bytes[0] == '*') && memcmp(text, "-1", 2) == 0
            : line_size == 3 && bytes[0] == '_') {
        element->type = '_';
        return OCTO_REPLY_COMPLETE;
    }
    if (!digits_read(text, text_size, LENGTH_DIGITS_MAX, &number))
        return OCTO_REPLY_MALFORMED;
    if (bytes[0] == '$' || (protocol == 3 && bytes[0] == '='))
        return body_scan(bytes, size, number, element);
    element->children = (uint32_t)(bytes[0] == '%' ? 2 * number : number);
    return well_formed(bytes[0] == '*' ||
                       (protocol == 3 && (bytes[0] == '%' || bytes[0] == '~' || bytes[0] == '>')));
}

enum octo_reply_scan octo_reply_scan(const uint8_t *bytes, uint32_t size, uint32_t protocol,
                                     uint32_t *reply_size)
{
    uint32_t at = 0;

    for (uint64_t missing = 1; missing > 0; missing--) {
        struct octo_reply_element element;
        const enum octo_reply_scan scan =
            octo_reply_element(bytes + at, size - at, protocol, &element);
        if (scan != OCTO_REPLY_COMPLETE)
            return scan;
        missing += element.children;
        at += element.size;
    }
    *reply_size = at;
    return OCTO_REPLY_COMPLETE;
}

/* ---- Patterns -------------------------------------------------------------------------------- */

/* Writes the flat form of a well-formed reply, which is shorter, and returns the rest of it. */
static const uint8_t *flatten(const uint8_t *at, const uint8_t *end, uint32_t protocol, char **flat)
{
    struct octo_reply_element element = {.size = 0};

    (void)octo_reply_element(at, (uint32_t)(end - at), protocol, &element);
    const uint8_t *next = at + element.size;
    if (strchr("_%~>=", element.type) != NULL)
        *(*flat)++ = (char)(element.type == '=' ? '^' : element.type);
    if (strchr("*%~>", element.type) != NULL) {
        *(*flat)++ = '(';
        for (uint32_t i = 0; i < element.children; i++) {
            if (i > 0)
                *(*flat)++ = ' ';
            next = flatten(next, end, protocol, flat);
        }
        *(*flat)++ = ')';
    } else if (element.type != '_') {
        if (element.type == '$' || element.type == '=')
            at = (const uint8_t *)memchr(at, '\n', element.size) + 1;
        for (at += element.type == '=' ? sizeof "txt" : 0; at < next - 2; at++)
            *(*flat)++ = (char)*at;
    }
    return next;
}

bool outcome_text_matches(const char *pattern, const char *text, uint32_t protocol)
{
    for (; *pattern != '\0' && *pattern != '*'; pattern++) {
        if (*pattern == '&') {
            text += strcspn(text, " \n");
        } else if (*pattern == '#' && *text >= '0' && *text <= '9') {
            text += strspn(text, "0123456789");
        } else if (protocol == 3 || strchr("%~>^", *pattern) == NULL) {
            const bool any = *pattern == '?' && *text != '\0';
            pattern += *pattern == '\\';
            if (*text++ != *pattern && !any)
                return false;
        }
    }
    if (*pattern == '\0')
        return *text == '\0';
    while (!outcome_text_matches(pattern + 1, text, protocol)) {
        if (*text++ == '\0')
            return false;
    }
    return true;
}

bool octo_reply_matches(const uint8_t *reply, uint32_t size, uint32_t protocol, const char *pattern,
                        char *flat)
{
    char *end = flat;

    (void)flatten(reply, reply + size, protocol, &end);
    *end = '\0';
    return outcome_text_matches(pattern, flat, protocol);
}

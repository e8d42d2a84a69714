#include "sim/workload/generated/exact_json.h"
#include "common/json/json.h"
#include "sim/plan/operation.h"

#include <stdlib.h>
#include <string.h>

static_assert(GENERATED_NUMBER_MAX == 8999999999999999999, "number_copy looks at the first digit");

/* Returns the code of an escape with \u, or -1. */
static long escape_code(const char *at)
{
    char digits[5] = "";

    if (strncmp(at, "\\u", 2) != 0)
        return -1;
    memcpy(digits, at + 2, strnlen(at + 2, 4));
    return strspn(digits, "0123456789abcdefABCDEF") == 4 ? strtol(digits, nullptr, 16) : -1;
}

/* These copy the start of a text to *out, and return how many of its bytes that has taken. */

static size_t character_copy(const char *at, char **out)
{
    const long code = escape_code(at);
    const bool is_pair = code >> 10 == 0xd800 >> 10 && escape_code(at + 6) >> 10 == 0xdc00 >> 10;
    const size_t size = is_pair ? 12 : *at == '\\' ? 1u + (at[1] != '\0') : octo_utf8_size(at);

    if (code == 0 || (code >> 11 == 0xd800 >> 11 && !is_pair))
        *(*out)++ = '\\';
    if (size == 0)
        *out += sprintf(*out, "\\u%04x", (uint8_t)*at);
    *out = mempcpy(*out, at, size);
    return size > 0 ? size : 1;
}

static size_t number_copy(const char *at, char **out)
{
    const size_t sign = *at == '-';
    size_t size = sign;
    json_error_t error;

    while (at[size] >= '0' && at[size] <= '9')
        size++;
    bool stays = size - sign < 19 || (size - sign == 19 && at[sign] < '9');
    if (!stays || at[size] == '.' || at[size] == 'e' || at[size] == 'E') {
        size = strspn(at, "0123456789+-.eE");
        json_t *const number = json_loadb(at, size, JSON_DECODE_ANY, &error);
        stays = number == nullptr && (json_error_code(&error) != json_error_numeric_overflow ||
                                      (size_t)error.position != size); /* It is no number. */
        json_decref(number);
    }
    *out = stpcpy(mempcpy(stpcpy(*out, stays ? "" : "\"\\u0000"), at, size), stays ? "" : "\"");
    return size;
}

json_t *exact_json_read(const char *text, size_t size, bool *repeats, json_error_t *error)
{
    char *const copy = malloc(6 * size + 1), *out = copy;
    bool quoted = false;
    json_error_t later;

    octo_assert(copy != nullptr);
    for (const char *at = text; at < text + size;) {
        if (quoted && (*at == '\\' || (uint8_t)*at >= 0x80)) {
            at += character_copy(at, &out);
        } else if (!quoted && (*at == '-' || (*at >= '0' && *at <= '9'))) {
            at += number_copy(at, &out);
        } else {
            quoted ^= *at == '"';
            *out++ = *at++;
        }
    }
    size = (size_t)(out - copy);
    json_t *json = json_loadb(copy, size, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, error);
    *repeats = json == nullptr && json_error_code(error) == json_error_duplicate_key;
    if (*repeats)
        json = json_loadb(copy, size, JSON_ALLOW_NUL, &later);
    if (*repeats && json == nullptr)
        *error = later;
    free(copy);
    return json;
}

const char *exact_json_number(const json_t *json)
{
    return json_string_length(json) > 0 && json_string_value(json)[0] == '\0'
               ? json_string_value(json) + 1
               : nullptr;
}

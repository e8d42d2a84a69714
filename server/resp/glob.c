#include "server/resp/glob.h"

static uint8_t lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + 'a' - 'A') : byte;
}

/* "[...]" at `at`: whether byte is in it. *at moves behind it; without an end it reaches to the
 * pattern's. */
static bool in_set(struct octo_kv_argument pattern, uint32_t *at, uint8_t byte)
{
    uint32_t next = *at + 1;
    bool found = false;
    const bool negated = next < pattern.size && pattern.bytes[next] == '^';

    next += negated;
    while (next < pattern.size && pattern.bytes[next] != ']') {
        const bool escaped = pattern.bytes[next] == '\\' && next + 1 < pattern.size;
        next += escaped;
        const uint8_t first = lower(pattern.bytes[next]);
        const bool range = !escaped && next + 2 < pattern.size && pattern.bytes[next + 1] == '-';
        const uint8_t last = range ? lower(pattern.bytes[next + 2]) : first;
        found = found || (byte >= first && byte <= last) || (byte >= last && byte <= first);
        next += range ? 3 : 1;
    }
    *at = next < pattern.size ? next + 1 : next;
    return found != negated;
}

/* One byte of text against what stands at *at, which is no star. */
static bool matches(struct octo_kv_argument pattern, uint32_t *at, uint8_t byte)
{
    const uint8_t first = pattern.bytes[*at];

    if (first == '[')
        return in_set(pattern, at, byte);
    if (first == '\\' && *at + 1 < pattern.size)
        ++*at;
    const bool same = first == '?' || lower(pattern.bytes[*at]) == byte;
    ++*at;
    return same;
}

bool resp_glob(struct octo_kv_argument pattern, const char *text)
{
    const char *again = NULL; /* where the last star tries next */
    uint32_t star = 0;        /* behind it */
    uint32_t at = 0;

    while (*text != 0) {
        if (at < pattern.size && pattern.bytes[at] == '*') {
            star = ++at;
            again = text;
            continue;
        }
        if (at < pattern.size && matches(pattern, &at, lower((uint8_t)*text))) {
            text++;
            continue;
        }
        if (again == NULL)
            return false;
        text = ++again;
        at = star;
    }
    while (at < pattern.size && pattern.bytes[at] == '*')
        at++;
    return at == pattern.size;
}

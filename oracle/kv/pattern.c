/* The patterns of SCAN. Unlike the state machine, this follows all matching prefixes at once. */
#include "oracle/kv/state.h"

/* Reads the set that begins at *at, after its '[', and returns whether the byte belongs to it. */
static bool in_set(const uint8_t **at, const uint8_t *end, uint8_t byte)
{
    const bool negated = *at < end && **at == '^';
    bool found = false;

    for (*at += negated; *at < end && *(*at)++ != ']';) {
        uint8_t first = (*at)[-1];
        uint8_t last = first;
        if (first == '\\' && *at < end) {
            first = last = *(*at)++;
        } else if (end - *at >= 2 && **at == '-') {
            last = (*at)[1];
            *at += 2;
        }
        found = found || (byte - first) * (byte - last) <= 0;
    }
    return found != negated;
}

/* Reads one element other than '*', and returns whether the byte matches it. */
static bool element_matches(const uint8_t **at, const uint8_t *end, uint8_t byte)
{
    const uint8_t first = *(*at)++;

    if (first == '[')
        return in_set(at, end, byte);
    if (first == '\\' && *at < end)
        return *(*at)++ == byte;
    return first == '?' || first == byte;
}

bool oracle_kv_matches(struct octo_kv_argument pattern, struct octo_kv_argument name)
{
    bool matched[OCTO_KV_CALL_KEY_MAX + 1]; /* The pattern so far matches this many bytes. */
    const uint8_t *const end = pattern.bytes + pattern.size;

    octo_assert(name.size <= OCTO_KV_CALL_KEY_MAX);
    memset(matched, 0, name.size + 1);
    matched[0] = true;
    for (const uint8_t *at = pattern.bytes; at < end;) {
        if (*at == '*') {
            for (uint32_t i = 0; i < name.size; i++)
                matched[i + 1] = matched[i + 1] || matched[i];
            at++;
            continue;
        }
        for (uint32_t i = name.size; i > 0; i--) {
            const uint8_t *element = at;
            matched[i] = matched[i - 1] && element_matches(&element, end, name.bytes[i - 1]);
        }
        matched[0] = false;
        (void)element_matches(&at, end, 0);
    }
    return matched[name.size];
}

#include "tools/load/answer.h"

#include <string.h>

/* A whole number with a sign; at most 18 digits, so that it fits. */
static bool number_read(const uint8_t *bytes, size_t size, int64_t *number)
{
    const bool negative = size > 0 && bytes[0] == '-';
    int64_t value = 0;

    if (size == (negative ? 1u : 0u) || size > 18)
        return false;
    for (size_t i = negative ? 1 : 0; i < size; i++) {
        if (bytes[i] < '0' || bytes[i] > '9')
            return false;
        value = value * 10 + (bytes[i] - '0');
    }
    *number = negative ? -value : value;
    return true;
}

/* Reads a value that follows its header line of `used` bytes. */
static size_t value_read(const uint8_t *bytes, size_t size, size_t used, struct answer *answer)
{
    if (answer->number == -1) {
        answer->kind = ANSWER_ABSENT;
        return used;
    }
    if (answer->number < 0 || answer->number > (int64_t)ANSWER_BULK_MAX) {
        answer->kind = ANSWER_NONSENSE;
        return 0;
    }
    const size_t length = (size_t)answer->number;
    if (size - used < length + 2) {
        answer->kind = ANSWER_MORE;
        return 0;
    }
    if (bytes[used + length] != '\r' || bytes[used + length + 1] != '\n') {
        answer->kind = ANSWER_NONSENSE;
        return 0;
    }
    answer->kind = ANSWER_VALUE;
    answer->bytes = bytes + used;
    answer->size = length;
    return used + length + 2;
}

size_t answer_read(const uint8_t *bytes, size_t size, struct answer *answer)
{
    static const char kinds[] = {'+', '-', ':', '$'};

    *answer = (struct answer){.kind = ANSWER_MORE};
    if (size == 0)
        return 0;
    answer->kind = ANSWER_NONSENSE;
    if (memchr(kinds, bytes[0], sizeof kinds) == NULL)
        return 0;
    const size_t looked = size < ANSWER_LINE_MAX ? size : ANSWER_LINE_MAX;
    const uint8_t *end = memchr(bytes, '\n', looked);
    if (end == NULL) {
        if (looked < ANSWER_LINE_MAX)
            answer->kind = ANSWER_MORE;
        return 0;
    }
    const size_t used = (size_t)(end - bytes) + 1;
    if (used < 3 || end[-1] != '\r')
        return 0;
    answer->bytes = bytes + 1;
    answer->size = used - 3;
    if (bytes[0] == '+' || bytes[0] == '-') {
        answer->kind = bytes[0] == '+' ? ANSWER_TEXT : ANSWER_ERROR;
        return used;
    }
    if (!number_read(answer->bytes, answer->size, &answer->number))
        return 0;
    if (bytes[0] == '$')
        return value_read(bytes, size, used, answer);
    answer->kind = ANSWER_NUMBER;
    return used;
}

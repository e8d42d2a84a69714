#include "sim/plan/kv_text.h"

#define WORDS_MAX 256u /* A command has at most this many words. */

static const char *const kv_names[] = {
    [OCTO_KV_SET] = "set", [OCTO_KV_GET] = "get",       [OCTO_KV_DEL] = "del",
    [OCTO_KV_CAS] = "cas", [OCTO_KV_APPEND] = "append",
};
#define KV_NAMES (sizeof kv_names / sizeof kv_names[0])

/* A word that does not fit is cut off. The text then does not parse back to the command. */
static void word_put(struct octo_buffer *out, const void *bytes, size_t size)
{
    if (size == 0) {
        bytes = "''";
        size = 2;
    }
    if (out->size > 0 && out->size < out->capacity)
        out->bytes[out->size++] = ' ';
    size = octo_min_u64(size, out->capacity - out->size);
    memcpy(out->bytes + out->size, bytes, size);
    out->size += (uint32_t)size;
}

void kv_text(struct plan_bytes command, struct octo_buffer *out)
{
    struct octo_kv_command plain;
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(command.bytes, command.size, &calls) == OCTO_ERR_OK) {
        word_put(out, (calls.flags & OCTO_KV_CALLS_ALL) != 0 ? "multi" : "redis", 5);
        for (const struct octo_kv_call_info *call; (call = octo_kv_calls_next(&calls)) != NULL;) {
            word_put(out, call->name, strlen(call->name));
            while (calls.arguments > 0) {
                const struct octo_kv_argument argument = octo_kv_argument_next(&calls);
                word_put(out, argument.bytes, argument.size);
            }
            if (calls.calls > 0)
                word_put(out, ";", 1);
        }
    } else if (octo_kv_decode(command.bytes, command.size, &plain) == OCTO_ERR_OK) {
        word_put(out, kv_names[plain.op], strlen(kv_names[plain.op]));
        word_put(out, plain.key, plain.key_size);
        if (plain.op == OCTO_KV_CAS)
            word_put(out, plain.expected, plain.expected_size);
        if (plain.op != OCTO_KV_GET && plain.op != OCTO_KV_DEL)
            word_put(out, plain.value, plain.value_size);
    }
}

static bool word_is(const struct octo_kv_argument *word, const char *text)
{
    return word->size == strlen(text) && memcmp(word->bytes, text, word->size) == 0;
}

/* Returns the number of words, or 0 if there are too many. */
static uint32_t words_split(struct plan_bytes text, struct octo_kv_argument words[WORDS_MAX])
{
    uint32_t count = 0;

    for (uint32_t at = 0; at < text.size; at++) {
        const uint32_t start = at;
        while (at < text.size && text.bytes[at] != ' ')
            at++;
        if (at == start)
            continue;
        if (count == WORDS_MAX)
            return 0;
        words[count] = (struct octo_kv_argument){text.bytes + start, at - start};
        if (word_is(&words[count], "''"))
            words[count].size = 0;
        count++;
    }
    return count;
}

static bool calls_parse(const struct octo_kv_argument *words, uint32_t count, uint32_t flags,
                        struct octo_buffer *command)
{
    if (count == 0 || octo_kv_calls_begin(command, flags) != OCTO_ERR_OK)
        return false;
    for (uint32_t at = 0; at < count;) {
        const struct octo_kv_call_info *call = octo_kv_call_named(words[at].bytes, words[at].size);
        uint32_t end = at + 1;
        while (end < count && !word_is(&words[end], ";"))
            end++;
        if (call == NULL || octo_kv_calls_add(command, (enum octo_kv_call)call->call,
                                              words + at + 1, end - at - 1) != OCTO_ERR_OK)
            return false;
        at = end + 1;
    }
    return true;
}

bool kv_parse(struct plan_bytes text, struct octo_buffer *command)
{
    struct octo_kv_argument words[WORDS_MAX];
    const uint32_t count = words_split(text, words);
    uint32_t op = OCTO_KV_SET;

    if (count == 0)
        return false;
    if (word_is(&words[0], "redis") || word_is(&words[0], "multi"))
        return calls_parse(words + 1, count - 1,
                           word_is(&words[0], "multi") ? OCTO_KV_CALLS_ALL : 0, command);
    while (op < KV_NAMES && !word_is(&words[0], kv_names[op]))
        op++;
    const uint32_t wanted = op == OCTO_KV_CAS ? 4 : op == OCTO_KV_GET || op == OCTO_KV_DEL ? 2 : 3;
    if (op == KV_NAMES || count != wanted)
        return false;
    const struct octo_kv_command plain = {
        .op = (enum octo_kv_op)op,
        .key = words[1].bytes,
        .key_size = words[1].size,
        .value = words[count - 1].bytes,
        .value_size = count > 2 ? words[count - 1].size : 0,
        .expected = words[count - 2].bytes,
        .expected_size = count > 3 ? words[2].size : 0,
    };
    return octo_kv_encode(&plain, command) == OCTO_ERR_OK;
}

#include "sim/workload/generated/store_text.h"
#include "common/text/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define HEAD_BYTES  48u
#define BLOCK_BYTES 12u /* of filling, from 60 random bits */

static size_t head_write(int64_t value, int64_t size, char head[HEAD_BYTES])
{
    return (size_t)snprintf(head, HEAD_BYTES, "v%" PRId64 "-%" PRId64 "-", value, size);
}

/* Returns how many bytes of the block at `at` belong to the filling. */
static size_t block_fill(int64_t value, int64_t size, int64_t at, char block[BLOCK_BYTES])
{
    uint64_t bits = octo_mix(octo_mix((uint64_t)value << 20 ^ (uint64_t)size) + (uint64_t)at);

    for (size_t i = 0; i < BLOCK_BYTES; i++, bits >>= 5)
        block[i] = "abcdefghijklmnopqrstuvwxyz234567"[bits % 32];
    return octo_min_u64(BLOCK_BYTES, (uint64_t)(size - at));
}

/* These sizes pass the limits of 7 and 8 bits, and stay below LMDB's. */
static size_t key_letters(int64_t key)
{
    static const size_t sizes[] = {64, 130, 260, 500};

    return key < GENERATED_VALUE_LIMIT ? 1 : sizes[key % 4] - strlen("1000000000");
}

static void key_json(int64_t key, FILE *out)
{
    fputc('"', out);
    for (size_t left = key_letters(key); left > 0; left--)
        fputc('k', out);
    fprintf(out, "%" PRId64 "\"", key);
}

static void value_json(const struct generated_part *part, FILE *out)
{
    char head[HEAD_BYTES], block[BLOCK_BYTES];

    if (part->value == 0 || part->value == GENERATED_EMPTY) {
        fputs(part->value == 0 ? "null" : "\"\"", out);
        return;
    }
    (void)head_write(part->value, part->size, head);
    fprintf(out, "\"%s", head);
    for (int64_t at = 0; at < part->size; at += BLOCK_BYTES)
        (void)fwrite(block, 1, block_fill(part->value, part->size, at, block), out);
    fputc('"', out);
}

void store_op_json(const struct generated_op *op, FILE *out)
{
    char end[GENERATED_TEXT_BYTES];

    fprintf(out, "{\"f\":\"%s\"", generated_function_name(op->function));
    if (op->function == FUNCTION_PUT || op->function == FUNCTION_GET ||
        op->function == FUNCTION_DELETE) {
        fputs(",\"key\":", out);
        key_json(op->parts[0].key, out);
    }
    if (op->function == FUNCTION_PUT) {
        fputs(",\"value\":", out);
        value_json(&op->parts[0], out);
    }
    for (uint32_t i = 0; op->function == FUNCTION_BATCH && i < op->count; i++) {
        fputs(i == 0 ? ",\"value\":[[" : ",[", out);
        key_json(op->parts[i].key, out);
        fputc(',', out);
        value_json(&op->parts[i], out);
        fputs(i + 1 == op->count ? "]]" : "]", out);
    }
    (void)fwrite(end, 1, generated_op_json_end(op, end), out);
}

/* Reads a number without leading zeros, or returns -1. */
static int64_t number_take(const char **at, const char *end)
{
    const char *const first = *at;
    int64_t number = 0;

    for (; *at < end && *at - first < 11 && **at >= '0' && **at <= '9'; ++*at)
        number = 10 * number + (**at - '0');
    return *at == first || (*first == '0' && *at - first > 1) ? -1 : number;
}

int64_t store_key_number(const char *text, size_t size)
{
    const char *at = text;

    while (at < text + size && *at == 'k')
        at++;
    const size_t letters = (size_t)(at - text);
    const int64_t number = number_take(&at, text + size);
    return at == text + size && letters == key_letters(number) ? number : -1;
}

int64_t store_value_number(const char *text, size_t size, size_t *damage)
{
    const char *at = text + 1, *const end = text + size;
    char head[HEAD_BYTES], block[BLOCK_BYTES];

    if (size < 2)
        return size == 0 ? GENERATED_EMPTY : -1;
    const int64_t value = number_take(&at, end);
    at += at < end;
    const int64_t filling = number_take(&at, end);
    const size_t head_size = head_write(value, filling, head);
    if (value <= 0 || filling < 0 || head_size + (size_t)filling != size ||
        memcmp(text, head, head_size) != 0)
        return -1;
    for (int64_t from = 0; from < filling; from += BLOCK_BYTES) {
        const size_t count = block_fill(value, filling, from, block);
        for (size_t i = 0; i < count; i++) {
            if (text[head_size + (size_t)from + i] != block[i]) {
                *damage = head_size + (size_t)from + i;
                return -1;
            }
        }
    }
    return value;
}

/* ---- For people ------------------------------------------------------------------------------ */

/* Adds a number or a quoted text, and returns what follows it. */
static const char *element_add(struct octo_text *words, const char *at, const char *end,
                               bool is_key)
{
    const char *const first = at;
    const int64_t number = number_take(&at, end);

    if (number >= 0 && is_key) {
        octo_text_say(words, "%s%" PRId64, key_letters(number) > 1 ? "kk...k" : "k", number);
    } else if (number >= 0) {
        octo_text_say(words, "\"v%" PRId64 "-...\"", number);
    } else {
        const char *const quote = memchr(first + 1, '"', (size_t)(end - first - 1));
        at = quote != NULL ? quote + 1 : end;
        octo_text_say(words, "%.*s", (int)(at - first), first);
    }
    return at;
}

static bool begins_with(const char *at, const char *end, const char *start)
{
    return (size_t)(end - at) >= strlen(start) && memcmp(at, start, strlen(start)) == 0;
}

/* `at` is the key of a pair in `event`. This returns what follows the pair. */
static const char *pair_add(struct octo_text *words, const char *at, const char *end,
                            const char *event, bool succeeds)
{
    const bool gets = begins_with(event, end, "get ");
    const char *value = at;

    (void)number_take(&value, end);
    const bool is_nil = begins_with(value, end, " nil");
    octo_text_say(words, "%s", is_nil && begins_with(event, end, "batch ") ? "delete " : "");
    at = element_add(words, at, end, true);
    if (is_nil) {
        octo_text_say(words, "%s", gets && succeeds ? ": absent" : "");
        at += strlen(" nil");
    } else if (end - at > 1) {
        octo_text_say(words, "%s", gets ? ": " : " = ");
        at = element_add(words, at + 1, end, false);
    }
    return at + (at < end);
}

void store_op_words(const char *event, size_t size, bool succeeds, char *out, size_t out_size)
{
    const char *const end = event + size, *const blank = memchr(event, ' ', size);
    const char *at = blank != NULL ? blank + 1 : end;
    struct octo_text words = {out, out_size, 0};

    octo_text_say(&words, "%.*s", (int)((blank != NULL ? blank : end) - event), event);
    if (begins_with(at, end, "nil")) {
        at += strlen("nil");
    } else if (begins_with(at, end, "[]")) {
        octo_text_say(&words, " (empty)");
        at += strlen("[]");
    } else if (begins_with(at, end, "[[")) {
        for (const char *gap = " "; end - at > 2 && at[0] != ']' && at[1] == '['; gap = ", ") {
            octo_text_say(&words, "%s", gap);
            at = pair_add(&words, at + 2, end, event, succeeds);
        }
        at += at < end;
    } else if (end - at > 1 && at[0] == '[') {
        octo_text_say(&words, " ");
        at = pair_add(&words, at + 1, end, event, succeeds);
    }
    if (end - at > 1)
        octo_text_say(&words, " (%.*s)", (int)(end - at - 1), at + 1);
}

void store_role_words(char *text, size_t capacity)
{
    char *const copy = strdup(text);
    struct octo_text words = {text, capacity, 0};
    bool quoted = false;

    octo_assert(copy != NULL);
    for (const char *at = copy, *const end = copy + strlen(copy); at < end;) {
        const bool is_key = begins_with(at, end, "key ");
        const bool names = !quoted && (is_key || begins_with(at, end, "writes ") ||
                                       begins_with(at, end, "returns "));
        const size_t size = names ? strcspn(at, " ") + 1 : 1;
        quoted ^= *at == '"';
        octo_text_say(&words, "%.*s", (int)size, at);
        at += size;
        if (names && *at >= '0' && *at <= '9')
            at = element_add(&words, at, end, is_key);
    }
    free(copy);
}

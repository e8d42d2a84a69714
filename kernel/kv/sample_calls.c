/* Generates the simulated clients' Redis commands for the key-value machine.
 *
 * A single call that can be expressed as a register operation may use any key. All other commands,
 * which expire, count or touch several keys, use only the upper half of the keys. The lower half
 * can therefore also be checked as a history (oracle/history/clients.c). */
#include "kernel/kv_calls.h"
#include "kernel/kv/reply.h"
#include "kernel/kv/sample.h"

#define CALLS_MOST 4u
#define LIFE_MOST  2000u /* ms */

/* A call that is being generated. */
struct sample {
    uint64_t random; /* selects the operation and the key */
    uint64_t choice; /* selects the values */
    uint64_t drawn;  /* number of draws so far */
    uint32_t keys;
    uint8_t texts[8][24];
    struct octo_kv_argument arguments[8];
    uint32_t count;
};

static uint32_t below(struct sample *sample, uint64_t word, uint32_t limit)
{
    sample->drawn++;
    return (uint32_t)(octo_mix(word + sample->drawn * 0x9e3779b97f4a7c15ull) % limit);
}

static void add_bytes(struct sample *sample, const void *bytes, uint32_t size)
{
    uint8_t *const text = sample->texts[sample->count];
    octo_assert(size <= sizeof sample->texts[0]);
    memcpy(text, bytes, size);
    sample->arguments[sample->count++] = (struct octo_kv_argument){text, size};
}

static void add_word(struct sample *sample, const char *word)
{
    uint32_t size = 0;
    while (word[size] != '\0')
        size++;
    add_bytes(sample, word, size);
}

static void add_number(struct sample *sample, int64_t number)
{
    uint8_t text[20];
    add_bytes(sample, text, octo_kv_number_write(text, number));
}

static void add_key_of(struct sample *sample, uint32_t number)
{
    const uint32_t digit = number < 10 ? '0' + number : 'a' + number - 10;
    const uint8_t key[4] = {'k', 'e', 'y', (uint8_t)digit};
    add_bytes(sample, key, sizeof key);
}

/* The last key is reserved for numbers. */
static void add_key(struct sample *sample, bool any)
{
    const uint32_t first = any ? 0 : sample->keys / 2;
    const uint32_t count = sample->keys - first;
    add_key_of(sample, first + below(sample, sample->random, count > 1 ? count - 1 : 1));
}

/* Adds one of eight recurring values, a number, or a value that is most likely unique. */
static void add_value(struct sample *sample)
{
    const uint32_t sort = below(sample, sample->choice, 20);
    uint8_t text[16];
    if (sort < 6) {
        memset(text, (int)('A' + sort), 8);
        add_bytes(sample, text, 8);
    } else if (sort < 9) {
        add_number(sample, (int64_t)below(sample, sample->choice, 1000) - 500);
    } else {
        for (uint32_t i = 0; i < sizeof text; i++)
            text[i] = (uint8_t)('a' + below(sample, sample->choice, 16));
        add_bytes(sample, text, below(sample, sample->choice, sizeof text + 1));
    }
}

static void add_life(struct sample *sample)
{
    add_number(sample, 1 + (int64_t)below(sample, sample->choice, LIFE_MOST));
}

/* SET lock TOKEN NX PX LIFE: a lock that is never released, but expires. */
static enum octo_kv_call lock_call(struct sample *sample)
{
    add_word(sample, "lock");
    add_number(sample, (int64_t)(sample->choice >> 32));
    add_word(sample, "NX");
    add_word(sample, "PX");
    add_life(sample);
    return OCTO_KV_CALL_SET;
}

/* A call that can be expressed as a register operation. */
static enum octo_kv_call plain_call(struct sample *sample)
{
    const uint32_t sort = below(sample, sample->random, 100);

    add_key(sample, true);
    if (sort < 30)
        return OCTO_KV_CALL_GET;
    if (sort < 38)
        return OCTO_KV_CALL_DEL;
    if (sort < 43)
        return OCTO_KV_CALL_GETDEL;
    add_value(sample);
    if (sort < 50)
        return OCTO_KV_CALL_APPEND;
    if (sort < 55)
        return OCTO_KV_CALL_GETSET;
    if (sort < 60)
        return OCTO_KV_CALL_DELIFEQ;
    if (sort < 70) {
        add_word(sample, "nx");
    } else if (sort < 82) {
        add_word(sample, "ifeq");
        add_value(sample);
    }
    return OCTO_KV_CALL_SET;
}

/* SET with some of its options, most often those that acquire a lock. */
static enum octo_kv_call set_call(struct sample *sample)
{
    const uint32_t sort = below(sample, sample->random, 8);

    add_value(sample);
    if (sort < 6)
        add_word(sample, sort < 4 ? "NX" : "xx");
    if (sort == 5)
        add_word(sample, "GET");
    if (sort == 6) {
        add_word(sample, "KEEPTTL");
    } else {
        add_word(sample, "PX");
        add_life(sample);
    }
    return OCTO_KV_CALL_SET;
}

static enum octo_kv_call rich_call(struct sample *sample)
{
    static const char *const conditions[] = {"NX", "XX", "GT", "LT"};
    const uint32_t sort = below(sample, sample->random, 100);

    if (sort < 4)
        return OCTO_KV_CALL_DBSIZE;
    if (sort < 10) {
        add_number(sample, (int64_t)below(sample, sample->choice, 4) << 61 & INT64_MAX);
        add_word(sample, "COUNT");
        add_number(sample, 1 + (int64_t)below(sample, sample->choice, 8));
        return OCTO_KV_CALL_SCAN;
    }
    if (sort >= 34 && sort < 50)
        add_key_of(sample, sample->keys - 1);
    else
        add_key(sample, false);
    if (sort < 34)
        return set_call(sample);
    if (sort < 52) {
        add_number(sample, (int64_t)below(sample, sample->choice, 200) - 100);
        return sort < 44 ? OCTO_KV_CALL_INCRBY : OCTO_KV_CALL_DECRBY;
    }
    if (sort < 64) {
        add_life(sample);
        if (sort < 60)
            add_word(sample, conditions[sort % 4]);
        return OCTO_KV_CALL_PEXPIRE;
    }
    if (sort < 69)
        return OCTO_KV_CALL_PERSIST;
    if (sort < 75)
        return OCTO_KV_CALL_GETDEL;
    if (sort < 82) {
        add_value(sample);
        return OCTO_KV_CALL_DELIFEQ;
    }
    if (sort < 88) {
        add_value(sample);
        add_key(sample, false);
        add_value(sample);
        return OCTO_KV_CALL_MSET;
    }
    if (sort < 95) {
        add_key(sample, false);
        return sort < 92 ? OCTO_KV_CALL_MGET : OCTO_KV_CALL_EXISTS;
    }
    add_life(sample);
    add_value(sample);
    return OCTO_KV_CALL_PSETEX;
}

void octo_kv_sample_calls(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                          struct octo_buffer *out)
{
    struct sample sample = {
        .random = random,
        .choice = choice,
        .keys = workload->keys != 0 ? (uint32_t)octo_min_u64(workload->keys, KV_SAMPLE_KEYS)
                                    : KV_SAMPLE_KEYS,
    };
    const uint32_t sort = below(&sample, random, 100);
    const uint32_t calls = sort < 80 ? 1 : 2 + below(&sample, random, CALLS_MOST - 1);

    out->size = 0;
    if (octo_kv_calls_begin(out, sort < 90 ? 0 : OCTO_KV_CALLS_ALL) != OCTO_ERR_OK)
        return;
    for (uint32_t i = 0; i < calls; i++) {
        sample.count = 0;
        const enum octo_kv_call call = sort < 10   ? lock_call(&sample)
                                       : sort < 45 ? plain_call(&sample)
                                                   : rich_call(&sample);
        if (octo_kv_calls_add(out, call, sample.arguments, sample.count) != OCTO_ERR_OK)
            break;
    }
    if (octo_get_u16(out->bytes + 2) == 0) /* not even one call fits */
        out->size = 0;
}

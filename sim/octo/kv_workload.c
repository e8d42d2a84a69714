/* This generates every command of version 1 of the key-value store, with many keys, binary values,
 * edge cases and wrong options. The model (oracle/kv/) knows the replies. The state machine's own
 * workload must not change, because plans of format 1 depend on it, and its keys are left alone. */
#include "sim/octo/replicas.h"

#include <stdio.h>

#define ARGUMENTS_MAX         10u
#define WORD_BYTES            1024u
#define PICK(generator, list) ((list)[draw(generator, sizeof(list) / sizeof *(list))])

/* In `arguments`, k is a key, v a value, n a number, o an option, and e an option with its number.
 * s is an option of SCAN. The arguments after a '?' may end at any point. */
static const struct form {
    enum octo_kv_call call;
    const char *arguments;
} FORMS[] = {
    {OCTO_KV_CALL_SET, "kv"},        {OCTO_KV_CALL_SET, "kn"},      {OCTO_KV_CALL_SET, "kv?eo"},
    {OCTO_KV_CALL_SET, "kv?oe"},     {OCTO_KV_CALL_SET, "kv?oov"},  {OCTO_KV_CALL_SETNX, "kv"},
    {OCTO_KV_CALL_SETEX, "knv"},     {OCTO_KV_CALL_PSETEX, "knv"},  {OCTO_KV_CALL_GETSET, "kv"},
    {OCTO_KV_CALL_MSET, "kvkvkn"},   {OCTO_KV_CALL_MSET, "kv?kvk"}, {OCTO_KV_CALL_APPEND, "kv"},
    {OCTO_KV_CALL_APPEND, "kn"},     {OCTO_KV_CALL_INCR, "k"},      {OCTO_KV_CALL_DECR, "k"},
    {OCTO_KV_CALL_INCRBY, "kn"},     {OCTO_KV_CALL_DECRBY, "kn"},   {OCTO_KV_CALL_GET, "k"},
    {OCTO_KV_CALL_MGET, "k?kkk"},    {OCTO_KV_CALL_STRLEN, "k"},    {OCTO_KV_CALL_EXISTS, "k?kk"},
    {OCTO_KV_CALL_SCAN, "0s?ss"},    {OCTO_KV_CALL_SCAN, "n?so"},   {OCTO_KV_CALL_DEL, "k?kk"},
    {OCTO_KV_CALL_GETDEL, "k"},      {OCTO_KV_CALL_DELIFEQ, "kn"},  {OCTO_KV_CALL_EXPIRE, "kn?o"},
    {OCTO_KV_CALL_PEXPIRE, "kn?oo"}, {OCTO_KV_CALL_PERSIST, "k"},   {OCTO_KV_CALL_TTL, "k"},
    {OCTO_KV_CALL_PTTL, "k"},
};

static const char *const OPTIONS[] = {"NX",      "xx",   "GT", "lt",    "Get",
                                      "KEEPTTL", "ifeq", "px", "n\r\nx"};
static const char *const UNITS[] = {"px", "PX", "ex", "pxat", "EXAT"};
static const char *const NUMBERS[] = {"0",
                                      "1",
                                      "-1",
                                      "-0",
                                      "01",
                                      "",
                                      "-",
                                      "1:",
                                      "9223372036854775807",
                                      "9223372036854775808",
                                      "-9223372036854775808",
                                      "-9223372036854775809",
                                      "9223372036854775",
                                      "18446744073709551616"};
static const char *const PATTERNS[] = {"*",     "x*1",   "*1*2",   "x?",   "x[0-3]*",
                                       "x[^2]", "*[31]", "*[5-2]", "\\x*", "[\\x]0**",
                                       "x?*?1", "x1*1",  "x[1",    "",     "*\\"};

struct generator {
    const struct octo_replicas *replicas;
    uint64_t bits;
    uint32_t count;
    struct octo_kv_argument arguments[ARGUMENTS_MAX];
    uint8_t words[ARGUMENTS_MAX][WORD_BYTES];
};

static uint32_t draw(struct generator *generator, uint64_t bound)
{
    generator->bits = octo_mix(generator->bits + 1);
    return (uint32_t)octo_range(generator->bits, bound);
}

static void add_text(struct generator *generator, const char *text)
{
    octo_assert(generator->count < ARGUMENTS_MAX);
    generator->arguments[generator->count++] =
        (struct octo_kv_argument){(const uint8_t *)text, (uint32_t)strlen(text)};
}

static void add_decimal(struct generator *generator, const char *prefix, uint32_t width,
                        uint32_t number)
{
    char *const word = (char *)generator->words[generator->count];

    (void)snprintf(word, WORD_BYTES, "%s%0*u", prefix, (int)width, number);
    add_text(generator, word);
}

/* Keys with low numbers are more frequent. Every fourth key is long. */
static void add_key(struct generator *generator)
{
    const uint32_t key = draw(generator, 1 + draw(generator, generator->replicas->kv_keys));

    add_decimal(generator, "x", key % 4 == 3 ? key * 13 % 97 : 1, key);
}

static void add_number(struct generator *generator)
{
    if (draw(generator, 3) == 0)
        add_text(generator, PICK(generator, NUMBERS));
    else
        add_decimal(generator, "", 1, draw(generator, 2u << draw(generator, 11)));
}

static void add_value(struct generator *generator)
{
    uint8_t *const word = generator->words[generator->count];
    const uint32_t size = draw(generator, 1 + draw(generator, generator->replicas->kv_value_bytes));

    for (uint32_t at = 0; at < size; at += 8)
        octo_put_u64(word + at, octo_mix(generator->bits + at));
    generator->arguments[generator->count++] = (struct octo_kv_argument){word, size};
}

static void add_scan_option(struct generator *generator)
{
    const uint32_t which = draw(generator, 5);

    add_text(generator, which < 2 ? "MATCH" : which < 4 ? "count" : "type");
    if (which < 2)
        add_text(generator, PICK(generator, PATTERNS));
    else if (which < 4)
        add_number(generator);
    else
        add_text(generator, draw(generator, 2) == 0 ? "string" : "list");
}

static void add_arguments(struct generator *generator, const char *kinds)
{
    bool optional = false;

    for (; *kinds != '\0' && !(optional && draw(generator, 3) == 0); kinds++) {
        if (*kinds == 'e')
            add_text(generator, PICK(generator, UNITS));
        if (*kinds == '?')
            optional = true;
        else if (*kinds == 'k')
            add_key(generator);
        else if (*kinds == 'v')
            add_value(generator);
        else if (*kinds == 's')
            add_scan_option(generator);
        else if (*kinds == 'n' || *kinds == 'e')
            add_number(generator);
        else
            add_text(generator, *kinds == 'o' ? PICK(generator, OPTIONS) : "0");
    }
}

static bool add_call(struct generator *generator, const struct form *form, struct octo_buffer *out)
{
    generator->count = 0;
    add_arguments(generator, form->arguments);
    return octo_kv_calls_add(out, form->call, generator->arguments, generator->count) ==
           OCTO_ERR_OK;
}

bool kv_workload_sample(const struct octo_world *world, uint64_t random, struct octo_buffer *out)
{
    struct generator generator; /* Most of its words are never used. */

    generator.replicas = replicas_of(world);
    generator.bits = random;
    octo_assert(generator.replicas->kv_value_bytes <= WORD_BYTES);
    if (draw(&generator, 2) == 0)
        return false;
    const bool transaction = draw(&generator, 3) == 0;
    if (octo_kv_calls_begin(out, transaction ? OCTO_KV_CALLS_ALL : 0) != OCTO_ERR_OK)
        return false;
    /* The oracles know the exact time only of a log entry, so a TTL follows a write. */
    bool added = transaction && add_call(&generator, &FORMS[0], out);
    for (uint32_t left = 1 + draw(&generator, 3); left > 0 || !added;) {
        const struct form *form = &PICK(&generator, FORMS);
        if (!transaction && (form->call == OCTO_KV_CALL_TTL || form->call == OCTO_KV_CALL_PTTL))
            continue;
        added = add_call(&generator, form, out) || added;
        left -= left > 0;
    }
    return true;
}

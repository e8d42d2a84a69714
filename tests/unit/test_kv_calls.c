/* Redis's commands on the key-value machine. */
#include "kv_redis.h"

#include <stdio.h>

#define T0 1700000000123ull /* ms since 1970 */

static struct host redis_new(uint32_t memory)
{
    struct host host = host_new(memory, 0x5a);
    host.context.time = T0 * OCTO_MS;
    return host;
}

/* ---- Replies --------------------------------------------------------------------------------- */

struct row {
    const char *line;
    const char *reply; /* spaces for ends of lines */
};

#define SYNTAX  "-ERR syntax error"
#define INTEGER "-ERR value is not an integer or out of range"

Test(kv_calls, replies)
{
    static const struct row rows[] = {
        {"GET a", "_"},
        {"get a b", "-ERR wrong number of arguments for 'get' command"},
        {"GET", "-ERR wrong number of arguments for 'get' command"},
        {"SET a", "-ERR wrong number of arguments for 'set' command"},
        {"SET a 1", "+OK"},
        {"GET a", "$1 1"},
        {"SET a 2 NX", "_"},
        {"SET a 2 NX GET", "$1 1"},
        {"SET a 2 XX", "+OK"},
        {"SET b 2 XX", "_"},
        {"SET b 2 XX GET", "_"},
        {"SET a 3 NX XX", SYNTAX},
        {"SET a 3 IFEQ", SYNTAX},
        {"SET a 3 IFEQ 2 XX", SYNTAX},
        {"SET a 3 IFEQ 1", "_"},
        {"SET a 3 IFEQ 1 GET", "$1 2"},
        {"SET a 3 IFEQ 2 GET", "$1 2"},
        {"SET b 3 IFEQ ''", "_"},
        {"GET a", "$1 3"},
        {"SET a 3 FOO", SYNTAX},
        {"SET a 3 EX", SYNTAX},
        {"SET a 3 EX 10 PX 10", SYNTAX},
        {"SET a 3 EX 10 KEEPTTL", SYNTAX},
        {"SET a 3 EX x", INTEGER},
        {"SET a 3 EX 0", "-ERR invalid expire time in 'set' command"},
        {"SET a 3 EX 9223372036854775", "-ERR invalid expire time in 'set' command"},
        {"SET a 3 PX -1", "-ERR invalid expire time in 'set' command"},
        {"SETEX a 0 3", "-ERR invalid expire time in 'setex' command"},
        {"PSETEX a 0 3", "-ERR invalid expire time in 'psetex' command"},
        {"SETNX a 4", ":0"},
        {"SETNX b 4", ":1"},
        {"GETSET b 5", "$1 4"},
        {"GETSET c 6", "_"},
        {"GETDEL c", "$1 6"},
        {"GETDEL c", "_"},
        {"MGET a x b", "*3 $1 3 _ $1 5"},
        {"MSET x 1 y", "-ERR wrong number of arguments for 'mset' command"},
        {"MSET x 1 y 2 x 3", "+OK"},
        {"MGET x y", "*2 $1 3 $1 2"},
        {"EXISTS x x y z", ":3"},
        {"DEL x x y z", ":2"},
        {"STRLEN x", ":0"},
        {"APPEND x abc", ":3"},
        {"APPEND x ''", ":3"},
        {"APPEND x def", ":6"},
        {"STRLEN x", ":6"},
        {"DELIFEQ x abc", ":0"},
        {"DELIFEQ x abcdef", ":1"},
        {"DELIFEQ x abcdef", ":0"},
        {"DBSIZE", ":2"},
        {"INCR n", ":1"},
        {"INCRBY n 10", ":11"},
        {"DECR n", ":10"},
        {"DECRBY n 15", ":-5"},
        {"GET n", "$2 -5"},
        {"INCRBY n 1.5", INTEGER},
        {"INCRBY n +1", INTEGER},
        {"INCRBY n 01", INTEGER},
        {"INCRBY n ''", INTEGER},
        {"DECRBY n -9223372036854775808", "-ERR decrement would overflow"},
        {"INCRBY n -9223372036854775807", "-ERR increment or decrement would overflow"},
        {"INCRBY n 9223372036854775807", ":9223372036854775802"},
        {"INCRBY n 6", "-ERR increment or decrement would overflow"},
        {"SET n abc", "+OK"},
        {"INCR n", INTEGER},
        {"SET n -0", "+OK"},
        {"INCR n", INTEGER},
        {"SET n 9223372036854775808", "+OK"},
        {"INCR n", INTEGER},
        {"SET n -9223372036854775808", "+OK"},
        {"INCR n", ":-9223372036854775807"},
        {"TTL nothing", ":-2"},
        {"PTTL n", ":-1"},
        {"PERSIST n", ":0"},
        {"EXPIRE nothing 10", ":0"},
        {"EXPIRE n x", INTEGER},
        {"EXPIRE n 10 ZZ", "-ERR Unsupported option ZZ"},
        {"EXPIRE n 10 NX XX",
         "-ERR NX and XX, GT or LT options at the same time are not compatible"},
        {"EXPIRE n 10 GT LT", "-ERR GT and LT options at the same time are not compatible"},
        {"EXPIRE n 9223372036854775807", "-ERR invalid expire time in 'expire' command"},
        {"PEXPIRE n 9223372036854775807", "-ERR invalid expire time in 'pexpire' command"},
        {"EXPIRE n 10 XX", ":0"},
        {"EXPIRE n 10 GT", ":0"},
        {"EXPIRE n 10 LT", ":1"},
        {"EXPIRE n 10 NX", ":0"},
        {"TTL n", ":10"},
        {"PTTL n", ":10000"},
        {"EXPIRE n 9 GT", ":0"},
        {"EXPIRE n 11 GT", ":1"},
        {"EXPIRE n 11 LT", ":0"},
        {"PEXPIRE n 1 LT", ":1"},
        {"PTTL n", ":1"},
        {"PERSIST n", ":1"},
        {"TTL n", ":-1"},
        {"EXPIRE n -1", ":1"},
        {"GET n", "_"},
        {"SET n 1 EX 100", "+OK"},
        {"SET n 2 KEEPTTL", "+OK"},
        {"TTL n", ":100"},
        {"INCR n", ":3"},
        {"APPEND n 4", ":2"},
        {"TTL n", ":100"},
        {"SET n 2", "+OK"},
        {"TTL n", ":-1"},
        {"SET n 2 PXAT 1", "+OK"},
        {"GET n", "_"},
        {"SCAN x", "-ERR invalid cursor"},
        {"SCAN 0 COUNT", SYNTAX},
        {"SCAN 0 COUNT 0", SYNTAX},
        {"SCAN 0 COUNT x", INTEGER},
        {"SCAN 0 FOO 1", SYNTAX},
        {"SCAN 0 MATCH b", "*2 $1 0 *1 $1 b"},
        {"SCAN 0 TYPE list", "*2 $1 0 *0"},
        {"SCAN 0 TYPE string MATCH [^a] COUNT 100", "*2 $1 0 *1 $1 b"},
        {"SCAN 9223372036854775807", "*2 $1 0 *0"},
    };
    struct host host = redis_new(16384);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *const reply = ask(&host, rows[i].line);
        cr_assert_str_eq(reply, rows[i].reply, "%s: '%s', not '%s'", rows[i].line, reply,
                         rows[i].reply);
        octo_kv_check(&host.context);
    }
    host_free(&host);
}

/* ---- The codec ------------------------------------------------------------------------------- */

Test(kv_calls, table_is_found_by_name_and_number)
{
    uint32_t count = 0;
    for (; octo_kv_call_at(count) != NULL; count++) {
        const struct octo_kv_call_info *info = octo_kv_call_at(count);
        const uint32_t size = (uint32_t)strlen(info->name);
        cr_assert_eq(octo_kv_call_of(info->call), info);
        cr_assert_eq(octo_kv_call_named((const uint8_t *)info->name, size), info);
        cr_assert_null(octo_kv_call_named((const uint8_t *)info->name, size - 1));
    }
    cr_assert_gt(count, 20);
    cr_assert_null(octo_kv_call_of(0));
    cr_assert_null(octo_kv_call_of(255));
    cr_assert_not_null(octo_kv_call_named((const uint8_t *)"GetDel", 6));
    cr_assert_null(octo_kv_call_named((const uint8_t *)"get\0", 4));
}

/* What add refuses leaves the command as it was; what open accepts is what add wrote. */
Test(kv_calls, codec)
{
    const struct octo_kv_argument key = {(const uint8_t *)"key", 3};
    uint8_t bytes[64];
    struct octo_buffer out = {.bytes = bytes, .capacity = 3};
    struct octo_kv_calls calls;

    cr_assert_eq(octo_kv_calls_begin(&out, 0), OCTO_ERR_FULL);
    out.capacity = 4 + 2 * 12 + 11;
    cr_assert_eq(octo_kv_calls_begin(&out, 2), OCTO_ERR_RANGE);
    cr_assert_eq(octo_kv_calls_begin(&out, OCTO_KV_CALLS_ALL), OCTO_ERR_OK);
    cr_assert_eq(octo_kv_calls_open(bytes, out.size, &calls), OCTO_ERR_MALFORMED, "no calls");
    cr_assert_eq(octo_kv_calls_add(&out, OCTO_KV_CALL_GET, &key, 1), OCTO_ERR_OK);
    cr_assert_eq(octo_kv_calls_add(&out, OCTO_KV_CALL_DEL, &key, 1), OCTO_ERR_OK);
    cr_assert_eq(octo_kv_calls_add(&out, OCTO_KV_CALL_GET, &key, 1), OCTO_ERR_FULL);
    cr_assert_eq(octo_kv_calls_add(&out, (enum octo_kv_call)99, &key, 1), OCTO_ERR_RANGE);
    cr_assert_eq(out.size, 28);
    cr_assert(octo_kv_calls_only(bytes, out.size, OCTO_KV_READ | OCTO_KV_FREES));
    cr_assert(!octo_kv_calls_only(bytes, out.size, OCTO_KV_READ));
    cr_assert(!octo_kv_calls_only(bytes, out.size, OCTO_KV_FREES));
    for (uint32_t size = 0; size < out.size; size++)
        cr_assert_eq(octo_kv_calls_open(bytes, size, &calls), OCTO_ERR_MALFORMED);
    cr_assert_eq(octo_kv_calls_open(bytes, out.size, &calls), OCTO_ERR_OK);
    cr_assert_eq(calls.flags, OCTO_KV_CALLS_ALL);
    cr_assert_eq(octo_kv_calls_next(&calls)->call, OCTO_KV_CALL_GET);
    cr_assert_eq(octo_kv_calls_next(&calls)->call, OCTO_KV_CALL_DEL);
    cr_assert_eq(octo_kv_argument_next(&calls).size, 3);
    cr_assert_null(octo_kv_calls_next(&calls));
}

/* ---- Time and memory ------------------------------------------------------------------------- */

Test(kv_calls, without_a_clock_nothing_can_expire)
{
    static const char *const lines[] = {"SET a 1 EX 1", "SETEX a 1 1", "EXPIRE a 1",
                                        "SET a 1 PXAT 99", "PEXPIRE a -1"};
    struct host host = host_new(4096, 0);

    cr_assert_str_eq(ask(&host, "SET a 1"), "+OK");
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
        cr_assert_str_eq(ask(&host, lines[i]),
                         "-ERR keys cannot expire here: the server has no clock", "%s", lines[i]);
    cr_assert_str_eq(ask(&host, "GET a"), "$1 1");
    cr_assert_str_eq(ask(&host, "TTL a"), ":-1");
    cr_assert_eq(host.context.due, 0);
    host_free(&host);
}

/* Gone for all commands from its time on, the released ones too; not a nanosecond before what was
 * asked for has passed. */
Test(kv_calls, expiry)
{
    struct host host = redis_new(16384);
    const struct octo_kv_command get = text_command(OCTO_KV_GET, "lock", "", "");

    host.context.time += 1; /* within a millisecond */
    cr_assert_str_eq(ask(&host, "SET lock me NX PX 10"), "+OK");
    cr_assert_eq(host.context.due, (T0 + 11) * OCTO_MS);
    host.context.time += 10 * OCTO_MS;
    cr_assert_str_eq(ask(&host, "SET lock you NX PX 10"), "_");
    cr_assert_eq(apply(&host, &get).bytes[0], OCTO_KV_OK);
    host.context.time = host.context.due;
    cr_assert_eq(apply(&host, &get).bytes[0], OCTO_KV_MISSING);
    cr_assert_eq(host.context.due, 0);
    cr_assert_str_eq(ask(&host, "SET lock you NX PX 10"), "+OK");
    host.context.time -= OCTO_SECOND; /* what was applied later counts */
    cr_assert_str_eq(ask(&host, "GET lock"), "$3 you");
    host_free(&host);
}

/* However many expire at once: a call frees some, is called again, and counts the others as gone.
 */
Test(kv_calls, expired_keys_are_freed_bit_by_bit)
{
    struct host host = redis_new(1 << 18);
    uint32_t calls = 0;
    char line[64];

    for (uint32_t i = 0; i < 500; i++) {
        snprintf(line, sizeof line, "SET key%u value PXAT %llu", i, (ull)(T0 + 1000));
        cr_assert_str_eq(ask(&host, line), "+OK");
    }
    cr_assert_str_eq(ask(&host, "SET stays value"), "+OK");
    host.context.time += 1000 * OCTO_MS;
    cr_assert_str_eq(ask(&host, "DBSIZE"), ":1");
    cr_assert_str_eq(ask(&host, "SCAN 0 COUNT 1000"), "*2 $1 0 *1 $5 stays");
    cr_assert_neq(host.context.due, 0);
    for (; host.context.due != 0; calls++) {
        uint8_t byte;
        struct octo_buffer none = {.bytes = &byte, .capacity = 1};
        octo_machine_kv.apply(&host.context, NULL, 0, &none);
        octo_kv_check(&host.context);
    }
    cr_assert_gt(calls, 5);
    cr_assert_lt(calls, 50);
    host_free(&host);
}

/* A full machine: what frees always works, in MULTI as well, and then there is room; and so there
 * is when the allocator has become larger. */
/* The pairs span several prefetches, and the last MSET that is done is the last that fits. */
Test(kv_calls, long_msets_are_atomic)
{
    enum { PAIRS = 70 };
    static const uint8_t value[100] = {1};
    struct host host = redis_new(65536);
    struct octo_kv_argument words[1 + 2 * PAIRS] = {{(const uint8_t *)"MSET", 4}};
    char keys[PAIRS][16], size[16];
    static struct calls calls;
    uint32_t stored = 0;

    for (bool done = true; done;) {
        for (uint32_t i = 0; i < PAIRS; i++) {
            const int length = snprintf(keys[i], sizeof keys[i], "key%u", stored + i);
            words[1 + 2 * i] = (struct octo_kv_argument){(uint8_t *)keys[i], (uint32_t)length};
            words[2 + 2 * i] = (struct octo_kv_argument){value, sizeof value};
        }
        calls_begin(&calls, 0);
        calls_words(&calls, words, 1 + 2 * PAIRS);
        done = calls_do(&host, &calls, 1000, false).bytes[0] == '+';
        stored += done ? PAIRS : 0;
        snprintf(size, sizeof size, ":%u", stored);
        cr_assert_str_eq(ask(&host, "DBSIZE"), size);
        octo_kv_check(&host.context);
    }
    cr_assert_eq(stored, 4 * PAIRS); /* A pair takes three cells of 64 bytes. */
    host_free(&host);
}

Test(kv_calls, full)
{
    const uint32_t memory = 4096;
    struct host host = host_new(2 * memory, 0);
    struct calls calls;
    uint32_t count = 0;
    char line[64];

    host_free(&host);
    host = (struct host){.region = aligned_alloc(64, 2 * memory)};
    host.context.allocator = octo_allocator_init(host.region, memory);
    cr_assert_eq(octo_machine_kv.init(&host.context), OCTO_ERR_OK);
    do
        snprintf(line, sizeof line, "SET key%u value", count++);
    while (strcmp(ask(&host, line), "+OK") == 0);
    cr_assert_str_eq(ask(&host, line), "-OOM command not allowed when used memory > 'maxmemory'.");
    calls_begin(&calls, OCTO_KV_CALLS_ALL);
    calls_line(&calls, "GETDEL key0");
    calls_line(&calls, "DELIFEQ key1 value");
    calls_line(&calls, "DEL key2 key3");
    cr_assert_eq(calls_do(&host, &calls, 1000, false).done, 3);
    for (uint32_t i = 0; i < 4; i++) {
        snprintf(line, sizeof line, "SET again%u value", i);
        cr_assert_str_eq(ask(&host, line), "+OK");
    }
    cr_assert_eq(ask(&host, "SET more value")[0], '-');
    octo_kv_check(&host.context);
    octo_allocator_grow(host.context.allocator, 2 * memory);
    cr_assert_str_eq(ask(&host, "SET more value"), "+OK");
    octo_kv_check(&host.context);
    host_free(&host);
}

/* ---- Samples --------------------------------------------------------------------------------- */

Test(kv_calls, samples_are_a_useful_mixture)
{
    const struct octo_workload workload = {.calls = true};
    const uint32_t count = 20000;
    struct host host = redis_new(128 * 1024);
    uint32_t calls_seen[64] = {0};
    uint32_t errors = 0;
    uint64_t bytes_total = 0;

    for (uint32_t i = 0; i < count; i++) {
        uint8_t bytes[2][2048];
        struct calls calls = {{.bytes = bytes[0], .capacity = 2048}};
        struct octo_buffer twin = {.bytes = bytes[1], .capacity = 2048};
        struct octo_kv_calls read;
        octo_machine_kv.sample(&workload, octo_mix(2 * i + 1), octo_mix(2 * i + 2), &calls.out);
        octo_machine_kv.sample(&workload, octo_mix(2 * i + 1), octo_mix(2 * i + 2), &twin);
        cr_assert_eq(calls.out.size, twin.size);
        cr_assert_eq(memcmp(bytes[0], bytes[1], twin.size), 0);
        cr_assert_eq(octo_kv_calls_open(bytes[0], twin.size, &read), OCTO_ERR_OK);
        for (const struct octo_kv_call_info *info = octo_kv_calls_next(&read); info != NULL;
             info = octo_kv_calls_next(&read))
            calls_seen[info->call]++;
        bytes_total += twin.size;
        host.context.time += octo_mix(i) % (20 * OCTO_MS);
        const struct octo_kv_replies replies = calls_do(&host, &calls, 4096 + 16, false);
        cr_assert_eq(replies.status, OCTO_KV_OK);
        errors += replies.bytes[0] == '-';
    }
    const enum octo_kv_call wanted[] = {
        OCTO_KV_CALL_GET,     OCTO_KV_CALL_SET,  OCTO_KV_CALL_DEL,  OCTO_KV_CALL_INCRBY,
        OCTO_KV_CALL_PEXPIRE, OCTO_KV_CALL_MSET, OCTO_KV_CALL_SCAN, OCTO_KV_CALL_DELIFEQ};
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
        cr_assert_gt(calls_seen[wanted[i]], count / 50, "%u", wanted[i]);
    cr_assert_lt(errors, count / 50);
    cr_assert_lt(bytes_total / count, 80, "octo_config_small reserves 96 bytes a command");
    octo_kv_check(&host.context);
    host_free(&host);
}

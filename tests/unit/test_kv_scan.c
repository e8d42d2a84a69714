/* SCAN while keys come and go, and across a restore; patterns. */
#include "kernel/kv/glob.h"
#include "kv_redis.h"

#include <stdio.h>

#define KEYS 3000u

struct seen {
    uint32_t times[KEYS];
};

static uint32_t key_text(uint32_t number, char text[16])
{
    return (uint32_t)snprintf(text, 16, "key:%u", number);
}

static void key_do(struct host *host, const char *name, uint32_t number)
{
    struct calls calls;
    char text[16];
    const struct octo_kv_argument words[3] = {
        {(const uint8_t *)name, (uint32_t)strlen(name)},
        {(const uint8_t *)text, key_text(number, text)},
        {(const uint8_t *)"v", 1},
    };
    calls_begin(&calls, 0);
    calls_words(&calls, words, strcmp(name, "set") == 0 ? 3 : 2);
    cr_assert_eq(calls_do(host, &calls, 1000, false).done, 1);
}

/* Asks for the next keys; returns the new cursor and how many there were. */
static uint64_t scan_on(struct host *host, uint64_t cursor, uint32_t count, uint32_t capacity,
                        struct seen *seen, uint32_t *returned)
{
    char line[80];
    struct calls calls;
    ull next = 0;
    int at = 0;

    snprintf(line, sizeof line, "SCAN %llu COUNT %u", (ull)cursor, count);
    calls_begin(&calls, 0);
    calls_line(&calls, line);
    const struct octo_kv_replies replies = calls_do(host, &calls, capacity, true);
    cr_assert_eq(replies.status, OCTO_KV_OK);
    char *text = strndup((const char *)replies.bytes, replies.size);
    cr_assert_eq(sscanf(text, "*2\r\n$%*u\r\n%llu\r\n*%u\r\n%n", &next, returned, &at), 2, "%s",
                 text);
    for (uint32_t i = 0; i < *returned; i++) {
        uint32_t number;
        int size;
        cr_assert_eq(sscanf(text + at, "$%*u\r\nkey:%u\r\n%n", &number, &size), 1, "%s", text + at);
        at += size;
        cr_assert_lt(number, KEYS);
        seen->times[number]++;
    }
    cr_assert_eq(text[at], '\0');
    free(text);
    return next;
}

/* Restores a snapshot of host into another one. */
static void move_over(struct host *host, uint32_t memory)
{
    struct host next = host_new(memory, 0x44);
    uint32_t size;
    uint8_t *bytes = snapshot_of(host, 1 << 16, &size);
    cr_assert_eq(restore_in(&next, bytes, size, 777), OCTO_ERR_OK);
    free(bytes);
    host_free(host);
    *host = next;
}

Test(kv_scan, returns_what_is_there_all_the_time)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        static struct seen seen;
        uint64_t state = seed;
        struct host host = host_new(1 << 20, 0);
        uint64_t cursor = 0;
        uint32_t calls = 0;

        memset(&seen, 0, sizeof seen);
        for (uint32_t number = 1; number < KEYS; number += 2)
            key_do(&host, "set", number);
        do {
            uint32_t returned;
            const uint32_t count = 1 + draw_below(&state, 50);
            cursor =
                scan_on(&host, cursor, count, 400 + draw_below(&state, 3000), &seen, &returned);
            cr_assert_leq(returned, count);
            for (uint32_t i = 0; i < 20; i++) { /* every fourth key comes and goes */
                const uint32_t number = draw_below(&state, KEYS / 4) * 4;
                key_do(&host, draw_below(&state, 2) == 0 ? "set" : "del", number);
            }
            if (draw_below(&state, 10) == 0)
                move_over(&host, 1 << 20);
            cr_assert_lt(++calls, KEYS);
        } while (cursor != 0);
        for (uint32_t number = 0; number < KEYS; number++) {
            cr_assert_leq(seen.times[number], 1);
            if (number % 2 == 1)
                cr_assert_eq(seen.times[number], 1, "seed %llu: key %u", (ull)seed, number);
        }
        octo_kv_check(&host.context);
        host_free(&host);
    }
}

/* Two keys of one hash, found by trying: they are two keys, and SCAN returns both at once. */
Test(kv_scan, keys_of_equal_hash)
{
    const uint64_t words[2] = {0x53952613f899a029, 0x74a50ccf3e531e5e};
    uint8_t keys[2][8];
    struct host host = host_new(8192, 0);

    for (uint32_t i = 0; i < 2; i++) {
        struct calls calls;
        octo_put_u64(keys[i], words[i]);
        cr_assert_eq(octo_kv_key(keys[i], 8).hash, 0x31d67c1bc5026621);
        const struct octo_kv_argument set[3] = {
            {(const uint8_t *)"set", 3}, {keys[i], 8}, {(const uint8_t *)(i == 0 ? "x" : "y"), 1}};
        calls_begin(&calls, 0);
        calls_words(&calls, set, 3);
        cr_assert_eq(calls_do(&host, &calls, 1000, false).done, 1);
        octo_kv_check(&host.context);
    }
    cr_assert_str_eq(ask(&host, "DBSIZE"), ":2");
    const char *const reply = ask(&host, "SCAN 0 COUNT 1");
    cr_assert_eq(memcmp(reply, "*2 $1 0 *2 $8 ", 14), 0, "%s", reply);
    move_over(&host, 8192);
    octo_kv_check(&host.context);
    for (uint32_t i = 0; i < 2; i++) {
        struct calls calls;
        const struct octo_kv_argument get[2] = {{(const uint8_t *)"getdel", 6}, {keys[i], 8}};
        calls_begin(&calls, 0);
        calls_words(&calls, get, 2);
        const struct octo_kv_replies replies = calls_do(&host, &calls, 1000, false);
        cr_assert_eq(memcmp(replies.bytes, i == 0 ? "$1\r\nx" : "$1\r\ny", 5), 0);
        octo_kv_check(&host.context);
    }
    host_free(&host);
}

Test(kv_scan, patterns)
{
    static const struct {
        const char *pattern;
        const char *text;
        bool matches;
    } rows[] = {
        {"", "", true},           {"", "a", false},         {"*", "", true},
        {"*", "abc", true},       {"a*", "abc", true},      {"*c", "abc", true},
        {"*b*", "abc", true},     {"*d*", "abc", false},    {"a?c", "abc", true},
        {"a?c", "ac", false},     {"[a-c]", "b", true},     {"[c-a]", "b", true},
        {"[^a-c]", "b", false},   {"[^a-c]", "d", true},    {"[abc", "c", true},
        {"[\\]]", "]", true},     {"\\*", "*", true},       {"\\*", "a", false},
        {"a\\", "a\\", true},     {"*ab*ab", "abab", true}, {"*ab*ab", "aab", false},
        {"*a*b?", "xaybz", true}, {"*a*b?", "xayb", false}, {"***", "x", true},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct kv_bytes pattern = {(const uint8_t *)rows[i].pattern,
                                         (uint32_t)strlen(rows[i].pattern)};
        const struct kv_bytes text = {(const uint8_t *)rows[i].text,
                                      (uint32_t)strlen(rows[i].text)};
        cr_assert_eq(octo_kv_glob(pattern, text), rows[i].matches, "%s %s", rows[i].pattern,
                     rows[i].text);
    }
}

/* Each star could take much: a careless matcher never comes back from this. */
Test(kv_scan, patterns_take_bounded_time)
{
    uint8_t pattern[1024];
    uint8_t text[4096];

    memset(text, 'a', sizeof text);
    for (uint32_t i = 0; i < sizeof pattern; i++)
        pattern[i] = i % 2 == 0 ? '*' : 'a';
    pattern[sizeof pattern - 1] = 'b';
    for (uint32_t i = 0; i < 10; i++)
        cr_assert(!octo_kv_glob((struct kv_bytes){pattern, sizeof pattern},
                                (struct kv_bytes){text, sizeof text}));
}

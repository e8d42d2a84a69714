/* Version 2 of the key-value machine: WATCH, FLUSHDB, and what version 1 makes of them. */
#include "kv_redis.h"

#include <stdio.h>

#define MEMORY (64u * 1024u)

static struct host host_timed(int rubbish)
{
    struct host host = host_new(MEMORY, rubbish);
    host.context.time = 1700000000 * OCTO_SECOND;
    return host;
}

static uint64_t watch(struct host *host, const char *key)
{
    char line[64];

    snprintf(line, sizeof line, "WATCH %s", key);
    const char *reply = ask(host, line);
    cr_assert_eq(reply[0], ':', "%s", reply);
    return strtoull(reply + 1, NULL, 10);
}

/* Returns true if a transaction that depends on the key is executed. */
static bool commits(struct host *host, const char *key, uint64_t revision)
{
    uint8_t since[OCTO_KV_REVISION_BYTES];
    const struct octo_kv_argument words[] = {{(const uint8_t *)"watch", 5},
                                             {(const uint8_t *)key, (uint32_t)strlen(key)},
                                             {since, sizeof since}};
    struct calls calls;

    octo_put_u64(since, revision);
    calls_begin(&calls, OCTO_KV_CALLS_ALL);
    calls_words(&calls, words, 3);
    calls_line(&calls, "DEL other");
    const struct octo_kv_replies replies = calls_do(host, &calls, 4096, false);
    cr_assert_eq(replies.bytes[0], replies.done == 0 ? '_' : '+');
    return replies.done == 2;
}

static void host_reload(struct host *host, uint32_t piece)
{
    struct host restored = host_timed(0x5a);
    uint32_t size;
    uint8_t *bytes = snapshot_of(host, piece, &size);

    restored.context.time = host->context.time;
    cr_assert_eq(restore_in(&restored, bytes, size, piece), OCTO_ERR_OK);
    cr_assert_eq(digest_of(&restored), digest_of(host));
    octo_kv_check(&restored.context);
    free(bytes);
    host_free(host);
    *host = restored;
}

Test(kv_watch, every_change_aborts_and_nothing_else)
{
    static const struct {
        const char *before, *first, *second;
        uint32_t wait_ms;
        bool commits;
    } rows[] = {
        {"SET k 1", "GET k", "SET j 1", 0, true},
        {"SET k 1", "SET k 1", "GET k", 0, false},
        {"SET k 1", "DEL k", "SET k 1", 0, false},
        {"SET k 1", "SET k 2 NX", "DELEX k IFEQ 2", 0, true},
        {"SET k 1", "PEXPIRE k 5000", "PERSIST k", 0, false},
        {"SET k 1", "GETEX k PERSIST", "WATCH k", 0, true},
        {"SET k 1", "INCR k", "WATCH k", 0, false},
        {"SET k 1", "FLUSHDB", "GET k", 0, false},
        {"SET k 1", "FLUSHDB", "SET k 1", 0, false},
        {"SET k 1", "FLUSHDB", "WATCH k", 0, false},
        {"SET j 1", "FLUSHDB", "DEL k", 0, true},
        {"SET j 1", "SET k 1", "DEL k", 0, false},
        {"SET j 1", "SET k 1", "FLUSHDB", 0, false},
        {"SET j 1", "SET k 1 PX 5", "GET k", 10, false},
        {"SET j 1", "MSETNX k 1 j 1", "GET k", 0, true},
        {"SET k 1 PX 5", "GET k", "GET k", 4, true},
        {"SET k 1 PX 5", "GET k", "GET k", 5, false},
    };

    for (uint32_t i = 0; i < 2 * sizeof rows / sizeof *rows; i++) {
        struct host host = host_timed(0);
        ask(&host, rows[i / 2].before);
        const uint64_t revision = watch(&host, "k");
        ask(&host, rows[i / 2].first);
        ask(&host, rows[i / 2].second);
        if (i % 2 != 0)
            host_reload(&host, 1 + i);
        host.context.time += rows[i / 2].wait_ms * OCTO_MS;
        cr_assert_eq(commits(&host, "k", revision), rows[i / 2].commits, "row %u", i / 2);
        cr_assert(commits(&host, "k", watch(&host, "k")));
        cr_assert_not(commits(&host, "never", UINT64_MAX));
        host_free(&host);
    }
}

static uint32_t fill(struct host *host)
{
    char line[64];
    uint32_t count = 0;

    do
        snprintf(line, sizeof line, "SET key%u value", count++);
    while (strcmp(ask(host, line), "+OK") == 0);
    return count - 1;
}

Test(kv_watch, watches_and_flushed_keys_take_no_space_from_keys)
{
    struct host host = host_timed(0);
    const uint32_t capacity = fill(&host);
    uint64_t keys, bytes;
    char key[32];

    cr_assert_eq(strncmp(ask(&host, "WATCH k"), "-OOM", 4), 0);
    cr_assert_str_eq(ask(&host, "FLUSHDB"), "+OK");
    for (uint32_t i = 0; i < capacity; i++) {
        snprintf(key, sizeof key, "abandoned%u", i);
        cr_assert(commits(&host, key, watch(&host, key)));
    }
    octo_machine_kv.usage(&host.context, &keys, &bytes);
    cr_assert_eq(keys, 0);
    cr_assert_leq(bytes, MEMORY / 16);
    cr_assert_eq(fill(&host), capacity);
    octo_kv_check(&host.context);
    host_free(&host);
}

/* Only the root and the right edge of the tree may be written, however many keys there are. */
Test(kv_watch, flushdb_visits_no_keys)
{
    struct host host = host_timed(0);
    uint8_t *before = malloc(MEMORY);
    uint32_t changed = 0;

    fill(&host);
    memcpy(before, host.region, MEMORY);
    cr_assert_str_eq(ask(&host, "FLUSHDB ASYNC"), "+OK");
    for (uint32_t at = 0; at < MEMORY; at += 64)
        changed += memcmp(before + at, (uint8_t *)host.region + at, 64) != 0;
    cr_assert_leq(changed, 4);
    cr_assert_str_eq(ask(&host, "DBSIZE"), ":0");
    free(before);
    host_free(&host);
}

static void random_line(struct calls *calls, uint64_t bits)
{
    static char line[16000];
    const uint32_t key = (uint32_t)(bits >> 8) % 40;
    const int size = (int)((bits >> 32) % (bits >> 16 & 3 ? 100 : 15000));

    if (bits % 61 == 0)
        snprintf(line, sizeof line, "FLUSHDB");
    else if (bits % 8 == 0)
        snprintf(line, sizeof line, "WATCH k%u w%d", key, size);
    else if (bits % 8 == 1)
        snprintf(line, sizeof line, "%s k%u", bits & 8 ? "UNLINK" : "GET", key);
    else
        snprintf(line, sizeof line, "SET k%u %0*d%s", key, size, 1, bits & 8 ? " PX 90" : "");
    if (line[0] == 'W' && calls->out.bytes[1] != 0)
        snprintf(line, sizeof line, "FLUSHDB");
    calls_line(calls, line);
}

static uint64_t contents_of(struct host *host)
{
    uint64_t hash = 0;
    char line[32];

    for (uint32_t key = 0; key < 80; key++) {
        snprintf(line, sizeof line, "%s k%u", key % 2 != 0 ? "GET" : "PEXPIRETIME", key / 2);
        const char *reply = ask(host, line);
        hash = octo_hash((const uint8_t *)reply, strlen(reply), hash);
    }
    return hash;
}

/* Memory is nearly full, so transactions with FLUSHDB are often undone, and watches evicted. */
Test(kv_watch, a_restored_replica_stays_equal)
{
    struct host host = host_timed(0);
    struct host twin = host_timed(0xff);
    uint32_t undone = 0;

    for (uint64_t step = 0; step < 3000; step++) {
        const uint64_t bits = octo_mix(step + 1);
        const bool all = bits % 16 == 0;
        struct calls calls;
        twin.context.time = host.context.time += OCTO_MS;
        const uint64_t before = all ? contents_of(&host) : 0;
        cr_assert(!all || contents_of(&twin) == before);
        calls_begin(&calls, all ? OCTO_KV_CALLS_ALL : 0);
        for (uint64_t i = 0; i < (all ? 12 : 1); i++)
            random_line(&calls, octo_mix(bits + i));
        const struct octo_kv_replies first = calls_do(&host, &calls, 16384, false);
        const uint64_t hash = octo_hash(first.bytes, first.size, first.done);
        const struct octo_kv_replies second = calls_do(&twin, &calls, 16384, false);
        cr_assert_eq(octo_hash(second.bytes, second.size, second.done), hash);
        if (second.done == 0) {
            cr_assert_eq(contents_of(&host), before);
            cr_assert_eq(contents_of(&twin), before);
            undone++;
        }
        cr_assert_eq(digest_of(&host), digest_of(&twin), "step %u", (unsigned)step);
        octo_kv_check(&host.context);
        if (step % 50 == 0)
            host_reload(&twin, 4093);
    }
    cr_assert_geq(undone, 10);
    host_free(&host);
    host_free(&twin);
}

Test(kv_watch, a_damaged_snapshot_is_refused)
{
    struct host host = host_timed(0);
    uint32_t size;

    ask(&host, "SET k 1 PX 100");
    ask(&host, "WATCH k j i");
    uint8_t *bytes = snapshot_of(&host, 7, &size);
    cr_assert_eq(octo_get_u32(bytes + 4), 3);
    for (uint32_t i = 0; i < 2 * size; i++) {
        struct host target = host_timed(0);
        bytes[i / 2] ^= (uint8_t)(i % 2);
        cr_assert_neq(restore_in(&target, bytes, i % 2 != 0 ? size : i / 2, 5), OCTO_ERR_OK, "%u",
                      i);
        bytes[i / 2] ^= (uint8_t)(i % 2);
        host_free(&target);
    }
    free(bytes);
    host_free(&host);
}

Test(kv_watch, version_1_takes_newer_calls_for_malformed)
{
    struct host host = host_timed(0);
    struct calls calls;
    uint32_t size;

    host.context.version = 1;
    ask(&host, "SET k 1");
    const uint64_t digest = digest_of(&host);
    for (uint32_t call = OCTO_KV_CALL_DELIFEQ + 1; octo_kv_call_of(call) != NULL; call++) {
        const struct octo_kv_argument key = {(const uint8_t *)"k", 1};
        calls_begin(&calls, call % 2);
        calls_line(&calls, "GET k");
        cr_assert_eq(octo_kv_calls_add(&calls.out, call, &key, 1), OCTO_ERR_OK);
        cr_assert_eq(calls_do(&host, &calls, 4096, true).status, OCTO_KV_MALFORMED);
        calls_line(&calls, "SET k 2");
        cr_assert_eq(calls_do(&host, &calls, 4096, false).status, OCTO_KV_MALFORMED);
    }
    cr_assert_eq(digest_of(&host), digest);
    uint8_t *bytes = snapshot_of(&host, 100, &size);
    cr_assert_eq(octo_get_u32(bytes + 4), 2);
    free(bytes);
    host_free(&host);
}

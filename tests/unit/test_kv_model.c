/* The key-value machine against the oracles' model, with what simulated clients rarely cause: full
 * memory, short results, every command and wrong arguments. A twin is restored from a snapshot now
 * and then, and must go on as the first one does. */
#include "kv_redis.h"
#include "oracle/kv/model.h"

#include <stdio.h>

#define VALUE_MAX 400u
#define REPLY_MAX 8192u
#define CALLS_MAX 5u
#define WORDS_MAX 12u

#define PICK(state, list) ((list)[draw_below(state, sizeof(list) / sizeof((list)[0]))])

static struct kv_model model;
static uint32_t key_count;

static void model_begin(const struct host *host, size_t bytes)
{
    static _Alignas(64) uint8_t memory[1 << 20];
    static struct octo_arena arena;

    octo_arena_init(&arena, memory, bytes);
    oracle_kv_init(&model, &host->context, &arena);
}

static struct octo_kv_argument command_of(const struct calls *calls)
{
    return (struct octo_kv_argument){calls->out.bytes, calls->out.size};
}

static struct octo_buffer result_of(struct octo_kv_replies replies, uint32_t capacity)
{
    return (struct octo_buffer){.bytes = (uint8_t *)(uintptr_t)replies.bytes - OCTO_KV_REPLIES_AT,
                                .size = replies.size + OCTO_KV_REPLIES_AT,
                                .capacity = capacity};
}

/* ---- Drawing --------------------------------------------------------------------------------- */

/* K is a key, V a value, N a number, T a time in ms, S one in seconds, and ? any word. A word that
 * is drawn as R is the present value of the call's key. */
static const char *const FORMS[] = {
    "set K V",
    "set K V",
    "set K N",
    "set K V nx",
    "set K V xx GET",
    "set K V ifeq R",
    "set K V ifeq R get px N",
    "set K V PX N",
    "set K N nx px N",
    "set K V ex N",
    "set K V pxat T",
    "set K V exat S",
    "set K V KEEPTTL",
    "set K V ? ?",
    "setnx K V",
    "setex K N V",
    "psetex K N V",
    "getset K V",
    "mset K V K V",
    "mset K V K V",
    "msetnx K V K V",
    "append K V",
    "append K N",
    "incr K",
    "decr K",
    "incrby K N",
    "decrby K N",
    "get K",
    "mget K K K",
    "strlen K",
    "type K",
    "exists K K",
    "dbsize",
    "scan 0",
    "scan 0 count N",
    "scan N match *1",
    "del K K",
    "unlink K",
    "getdel K",
    "delifeq K R",
    "delex K",
    "delex K ifeq R",
    "delex K ifne R",
    "expire K N",
    "pexpire K N",
    "pexpire K N ?",
    "pexpireat K T gt",
    "pexpireat K T xx lt",
    "expireat K S",
    "persist K",
    "getex K px N",
    "getex K persist",
    "getex K ? N",
    "ttl K",
    "pttl K",
    "expiretime K",
    "pexpiretime K",
    "flushdb ?",
    "watch K",
};
static const char *const WORDS[] = {
    "nx",
    "XX",
    "gt",
    "lt",
    "get",
    "px",
    "ex",
    "keepttl",
    "persist",
    "ifeq",
    "sync",
    "ASYNC",
    "",
    "0",
    "-0",
    "01",
    "+1",
    "a\r\nb",
    "9223372036854775807",
    "9223372036854775808",
    "-9223372036854775808",
};

static uint32_t word_draw(uint64_t *state, char kind, uint64_t now_ms, char word[VALUE_MAX])
{
    const uint32_t key = draw_below(state, key_count);
    const long long number = (long long)draw_below(state, 400) - 40;

    if (kind == 'V') {
        const uint32_t size = draw_below(state, draw_below(state, 3) == 0 ? VALUE_MAX : 30);
        draw_bytes(state, (uint8_t *)word, size);
        return size;
    }
    if (kind == 'K')
        return snprintf(word, VALUE_MAX, "%0*u", (int)(1 + key % 10 * 5), key);
    if (kind == '?' || draw_below(state, 8) == 0)
        return snprintf(word, VALUE_MAX, "%s", PICK(state, WORDS));
    return snprintf(word, VALUE_MAX, "%lld",
                    kind == 'N' ? number : ((long long)now_ms + number) / (kind == 'S' ? 1000 : 1));
}

static struct octo_kv_argument value_of(struct host *host, struct octo_kv_argument key)
{
    static uint8_t bytes[2][REPLY_MAX];
    struct octo_buffer command = {.bytes = bytes[0], .capacity = REPLY_MAX};
    struct octo_buffer result = {.bytes = bytes[1], .capacity = REPLY_MAX};
    const struct octo_kv_command get = {.op = OCTO_KV_GET, .key = key.bytes, .key_size = key.size};

    cr_assert_eq(octo_kv_encode(&get, &command), OCTO_ERR_OK);
    octo_machine_kv.query(&host->context, command.bytes, command.size, &result);
    return (struct octo_kv_argument){result.bytes + 1, result.size - 1};
}

static void call_draw(uint64_t *state, struct host *host, struct calls *calls)
{
    static char texts[WORDS_MAX][VALUE_MAX];
    struct octo_kv_argument words[WORDS_MAX] = {{0}};
    char form[64];
    uint32_t count = 0;

    snprintf(form, sizeof form, "%s", PICK(state, FORMS));
    if (draw_below(state, 16) == 0)
        snprintf(form + strlen(form), 3, " %c", draw_below(state, 4) == 0 ? 'V' : '?');
    for (const char *word = strtok(form, " "); word != NULL; word = strtok(NULL, " "), count++) {
        const char kind = (char)(word[0] == 'R' && draw_below(state, 4) == 0 ? 'V' : word[0]);
        words[count] = (struct octo_kv_argument){(const uint8_t *)word, strlen(word)};
        if (kind == 'R')
            words[count] = value_of(host, words[1]);
        else if (word[1] == '\0' && kind != '0')
            words[count] = (struct octo_kv_argument){
                (const uint8_t *)texts[count],
                word_draw(state, kind, host->context.time / OCTO_MS, texts[count])};
    }
    calls_words(calls, words, count - (count > 1 && draw_below(state, 24) == 0));
}

/* ---- The comparison -------------------------------------------------------------------------- */

static void twin_renew(const struct host *host, struct host *twin, uint32_t memory, uint64_t *state)
{
    uint32_t size;
    uint8_t *bytes = snapshot_of(host, 1 + draw_below(state, 900), &size);
    host_free(twin);
    *twin = host_new(memory, 0x33);
    cr_assert_eq(restore_in(twin, bytes, size, 1 + draw_below(state, 900)), OCTO_ERR_OK);
    cr_assert_eq(twin->context.due, host->context.due);
    free(bytes);
}

struct counts {
    uint32_t oom;
    uint32_t aborted;
    uint32_t cut; /* results that were too short */
};

static void step(struct host hosts[2], uint64_t *state, struct counts *counts)
{
    static uint8_t copy[REPLY_MAX];
    struct calls calls;
    const bool all = draw_below(state, 4) == 0;
    const uint32_t count = 1 + draw_below(state, CALLS_MAX);
    const bool narrow = draw_below(state, 8) == 0;
    const uint32_t capacity = narrow ? OCTO_KV_RESULT_MIN + draw_below(state, 250) : REPLY_MAX;

    if (hosts[0].context.time != 0)
        hosts[0].context.time += draw_below(state, 40) * OCTO_MS / 2;
    hosts[1].context.time = hosts[0].context.time;
    calls_begin(&calls, all ? OCTO_KV_CALLS_ALL : 0);
    for (uint32_t i = 0; i < count; i++)
        call_draw(state, &hosts[0], &calls);
    if (octo_machine_kv.reads(calls.out.bytes, calls.out.size)) {
        const struct octo_buffer answer =
            result_of(calls_do(&hosts[0], &calls, capacity, true), capacity);
        oracle_kv_queried(&model, command_of(&calls), hosts[0].context.time, &answer);
    }
    const struct octo_kv_replies twin = calls_do(&hosts[1], &calls, capacity, false);
    memcpy(copy, twin.bytes, twin.size);
    const struct octo_kv_replies replies = calls_do(&hosts[0], &calls, capacity, false);
    cr_assert_eq(replies.size, twin.size);
    cr_assert_eq(memcmp(replies.bytes, copy, twin.size), 0);
    cr_assert_eq(digest_of(&hosts[0]), digest_of(&hosts[1]));
    const struct octo_buffer result = result_of(replies, capacity);
    oracle_kv_applied(&model, command_of(&calls), &result);
    cr_assert(model.why[0] == '\0' && !model.exhausted, "%s", model.why);
    const bool oom = memmem(replies.bytes, replies.size, "OOM command", 11) != NULL;
    counts->cut += memmem(replies.bytes, replies.size, "reply-bytes-max", 15) != NULL ||
                   (!all && replies.done < count);
    counts->aborted += all && oom;
    counts->oom += oom;
}

Test(kv_model, equals_a_naive_model)
{
    struct counts counts = {0};

    for (uint64_t seed = 1; seed <= 18; seed++) {
        const uint32_t memory = seed % 3 == 0 ? 1024 : seed % 3 == 1 ? 3072 : 16384;
        struct host hosts[2] = {host_new(memory, 0xa5), host_new(memory, 0x5a)};
        uint64_t state = seed;

        key_count = seed <= 15 ? 10 : 100;
        hosts[0].context.time = seed == 13 ? 0 : 1700000000000 * OCTO_MS;
        model_begin(&hosts[0], 1 << 20);
        for (uint32_t i = 0; i < 4000; i++) {
            if (i % 50 == 49) {
                oracle_kv_compare(&model);
                octo_kv_check(&hosts[0].context);
                octo_kv_check(&hosts[1].context);
                twin_renew(&hosts[0], &hosts[1], memory, &state);
            }
            step(hosts, &state, &counts);
        }
        host_free(&hosts[0]);
        host_free(&hosts[1]);
    }
    cr_assert_gt(counts.oom, 500);
    cr_assert_gt(counts.aborted, 500);
    cr_assert_gt(counts.cut, 200, "%u", counts.cut);
}

/* The machine executes one line, and the model is told another. */
static void pretend(struct host *host, const char *done, const char *told)
{
    struct calls calls;

    calls_begin(&calls, 0);
    calls_line(&calls, done);
    const struct octo_buffer result = result_of(calls_do(host, &calls, 512, false), 512);
    calls_begin(&calls, 0);
    calls_line(&calls, told);
    oracle_kv_applied(&model, command_of(&calls), &result);
}

Test(kv_model, reports_differences)
{
    static const char *const cases[][3] = {
        {"incrby a 2", "incr a", "'incr a' gives '<1><1><0>:3 ' instead of '<1><1><0>:2 '"},
        {"exists a", "del a", "'del a' leaves 2 keys instead of 1"},
        {"pexpire a 6", "pexpire a 5", "pexpiretime a"},
        {"set b 3", "set b 4", "get b"},
        {"scan 0 match a", "scan 0", "(all keys)"},
        {"mget a b", "scan 0", "(a cursor and a list of keys)"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct host host = host_new(4096, 0);
        host.context.time = OCTO_MS;
        model_begin(&host, 1 << 20);
        pretend(&host, "mset a 1 b 2", "mset a 1 b 2");
        pretend(&host, cases[i][0], cases[i][1]);
        oracle_kv_compare(&model);
        cr_assert_not_null(strstr(model.why, cases[i][2]), "%s: %s", cases[i][1], model.why);
        host_free(&host);
    }
}

Test(kv_model, a_full_arena_is_no_difference)
{
    for (size_t bytes = 0; bytes == 0 || model.exhausted; bytes += 64) {
        struct host host = host_new(4096, 0);
        model_begin(&host, bytes);
        pretend(&host, "mset a 1 b 2", "mset a 1 b 2");
        pretend(&host, "mset a 3 c 4", "mset a 3 c 4");
        oracle_kv_compare(&model);
        cr_assert_str_empty(model.why);
        host_free(&host);
    }
}

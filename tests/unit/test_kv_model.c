/* Redis's commands against a naive model: little memory, so that much does not fit; keys that
 * expire; MULTI; results that are too short; and a twin that is restored from a snapshot now and
 * then, and must go on as the first one does. */
#include "kv_redis.h"

#include <inttypes.h>
#include <stdio.h>

#define KEYS      10u
#define VALUE_MAX 400u
#define REPLY_MAX 8192u
#define CALLS_MAX 5u

struct model {
    struct key {
        bool there;
        bool fresh; /* made in the present transaction */
        uint64_t when;
        uint32_t size;
        uint8_t value[VALUE_MAX + 64];
    } keys[KEYS];
    bool saving;
    uint32_t kept; /* cells of what a transaction has replaced */
    uint32_t cells_max;
    uint64_t now; /* ms */
};

/* What a call is about. Numbers stand for keys. */
struct draft {
    const char *name;
    uint32_t keys[2];
    uint32_t key_count;
    const char *condition; /* SET: "nx", "xx", "ifeq" */
    bool get;
    bool keep;
    int64_t life; /* ms; 0: none */
    uint8_t value[2][VALUE_MAX];
    uint32_t size[2];
    uint8_t expected[VALUE_MAX + 64];
    uint32_t expected_size;
    int64_t number;
};

struct reply {
    char text[REPLY_MAX];
    uint32_t size;
};

static void say(struct reply *reply, const char *text)
{
    reply->size +=
        (uint32_t)snprintf(reply->text + reply->size, REPLY_MAX - reply->size, "%s\r\n", text);
}

static void say_number(struct reply *reply, int64_t number)
{
    char text[32];
    snprintf(text, sizeof text, ":%" PRId64, number);
    say(reply, text);
}

static void say_value(struct reply *reply, const struct key *key)
{
    char text[32];
    if (!key->there) {
        say(reply, "_");
        return;
    }
    snprintf(text, sizeof text, "$%u", key->size);
    say(reply, text);
    memcpy(reply->text + reply->size, key->value, key->size);
    reply->size += key->size;
    say(reply, "");
}

/* ---- The model ------------------------------------------------------------------------------- */

static uint32_t name_of(uint32_t number, char name[64])
{
    return (uint32_t)snprintf(name, 64, "%0*u", (int)(1 + number * 5), number);
}

static uint32_t cells_of(uint32_t number, uint32_t size, uint64_t when)
{
    char name[64];
    const uint32_t bytes = name_of(number, name) + size;
    return (bytes <= 30 ? 1 : 1 + (bytes - 30 + 59) / 60) + (when != 0);
}

static uint32_t cells_used(const struct model *model)
{
    uint32_t used = model->kept;
    for (uint32_t i = 0; i < KEYS; i++)
        used += model->keys[i].there ? cells_of(i, model->keys[i].size, model->keys[i].when) : 0;
    return used;
}

static void key_remove(struct model *model, uint32_t number)
{
    struct key *key = &model->keys[number];
    if (model->saving && !key->fresh)
        model->kept += cells_of(number, key->size, key->when);
    key->there = false;
    key->when = 0;
}

static bool key_put(struct model *model, uint32_t number, const uint8_t *value, uint32_t size,
                    uint64_t when)
{
    struct key *key = &model->keys[number];
    const uint32_t then = cells_of(number, size, when);
    const bool in_place = key->there && (!model->saving || key->fresh);
    const uint32_t now = in_place ? cells_of(number, key->size, key->when) : 0;

    if (then > now && cells_used(model) - now + then > model->cells_max)
        return false;
    if (key->there && !in_place)
        key_remove(model, number);
    memmove(key->value, value, size);
    *key = (struct key){.there = true, .fresh = model->saving, .when = when, .size = size};
    memmove(key->value, value, size);
    return true;
}

static void time_pass(struct model *model, uint64_t now)
{
    model->now = now;
    for (uint32_t i = 0; i < KEYS; i++) {
        struct key *key = &model->keys[i];
        if (key->there && key->when != 0 && key->when <= now)
            *key = (struct key){.there = false};
    }
}

static void transaction_end(struct model *model)
{
    model->saving = false;
    model->kept = 0;
    for (uint32_t i = 0; i < KEYS; i++)
        model->keys[i].fresh = false;
}

#define NO_MEMORY false

static bool model_set(struct model *model, const struct draft *draft, struct reply *reply)
{
    const uint32_t number = draft->keys[0];
    struct key *key = &model->keys[number];
    const bool equal = key->there && key->size == draft->expected_size &&
                       memcmp(key->value, draft->expected, key->size) == 0;
    const char *condition = draft->condition;
    uint64_t when = draft->life == 0 ? 0 : model->now + (uint64_t)draft->life;

    if (draft->get)
        say_value(reply, key);
    if (condition != NULL && (strcmp(condition, "nx") == 0   ? key->there
                              : strcmp(condition, "xx") == 0 ? !key->there
                                                             : !equal)) {
        if (!draft->get)
            say(reply, "_");
        return true;
    }
    if (draft->keep)
        when = key->when;
    if (!key_put(model, number, draft->value[0], draft->size[0], when))
        return NO_MEMORY;
    if (!draft->get)
        say(reply, "+OK");
    return true;
}

static bool model_mset(struct model *model, const struct draft *draft, struct reply *reply)
{
    const struct model before = *model;
    bool fits = true;

    model->saving = true;
    for (uint32_t i = 0; i < 2 && fits; i++)
        fits = key_put(model, draft->keys[i], draft->value[i], draft->size[i], 0);
    if (!fits)
        *model = before;
    else if (!before.saving)
        transaction_end(model);
    if (fits)
        say(reply, "+OK");
    return fits;
}

static bool model_incrby(struct model *model, const struct draft *draft, struct reply *reply)
{
    struct key *key = &model->keys[draft->keys[0]];
    char text[32] = "0";
    char again[32];

    if (key->there) {
        snprintf(text, sizeof text, "%.*s", key->size < 31 ? (int)key->size : 31, key->value);
        snprintf(again, sizeof again, "%lld", strtoll(text, NULL, 10));
        if (strlen(text) != key->size || strcmp(text, again) != 0) {
            say(reply, "-ERR value is not an integer or out of range");
            return true;
        }
    }
    const int64_t sum = strtoll(text, NULL, 10) + draft->number;
    snprintf(text, sizeof text, "%" PRId64, sum);
    if (!key_put(model, draft->keys[0], (const uint8_t *)text, (uint32_t)strlen(text),
                 key->there ? key->when : 0))
        return NO_MEMORY;
    say_number(reply, sum);
    return true;
}

static bool model_append(struct model *model, const struct draft *draft, struct reply *reply)
{
    struct key *key = &model->keys[draft->keys[0]];
    uint8_t value[2 * VALUE_MAX + 64];
    const uint32_t size = key->there ? key->size : 0;

    memcpy(value, key->value, size);
    memcpy(value + size, draft->value[0], draft->size[0]);
    if (!key_put(model, draft->keys[0], value, size + draft->size[0], key->there ? key->when : 0))
        return NO_MEMORY;
    say_number(reply, size + draft->size[0]);
    return true;
}

static bool model_expire(struct model *model, const struct draft *draft, struct reply *reply)
{
    struct key *key = &model->keys[draft->keys[0]];
    const uint64_t when = model->now + (uint64_t)draft->life;
    uint8_t value[VALUE_MAX + 64];

    if (key->there && draft->life <= 0) {
        key_remove(model, draft->keys[0]);
    } else if (key->there) {
        memcpy(value, key->value, key->size);
        if (!key_put(model, draft->keys[0], value, key->size, when))
            return NO_MEMORY;
    } else {
        say_number(reply, 0);
        return true;
    }
    say_number(reply, 1);
    return true;
}

static bool model_persist(struct model *model, const struct draft *draft, struct reply *reply)
{
    struct key *key = &model->keys[draft->keys[0]];
    uint8_t value[VALUE_MAX + 64];
    const bool changes = key->there && key->when != 0;

    memcpy(value, key->value, key->size);
    if (changes && !key_put(model, draft->keys[0], value, key->size, 0))
        return NO_MEMORY;
    say_number(reply, changes);
    return true;
}

/* Whether the call was done; false: it has no room, and the model may be anything. */
static bool model_do(struct model *model, const struct draft *draft, struct reply *reply)
{
    struct key *key = &model->keys[draft->keys[0]];
    uint32_t count = 0;

    if (strcmp(draft->name, "set") == 0)
        return model_set(model, draft, reply);
    if (strcmp(draft->name, "mset") == 0)
        return model_mset(model, draft, reply);
    if (strcmp(draft->name, "incrby") == 0)
        return model_incrby(model, draft, reply);
    if (strcmp(draft->name, "append") == 0)
        return model_append(model, draft, reply);
    if (strcmp(draft->name, "pexpire") == 0)
        return model_expire(model, draft, reply);
    if (strcmp(draft->name, "persist") == 0)
        return model_persist(model, draft, reply);
    if (strcmp(draft->name, "get") == 0 || strcmp(draft->name, "getdel") == 0) {
        say_value(reply, key);
        if (draft->name[3] == 'd' && key->there)
            key_remove(model, draft->keys[0]);
        return true;
    }
    if (strcmp(draft->name, "pttl") == 0) {
        say_number(reply, !key->there      ? -2
                          : key->when == 0 ? -1
                                           : (int64_t)(key->when - model->now));
        return true;
    }
    if (strcmp(draft->name, "del") == 0) {
        for (uint32_t i = 0; i < 2; i++) {
            count += model->keys[draft->keys[i]].there;
            if (model->keys[draft->keys[i]].there)
                key_remove(model, draft->keys[i]);
        }
    } else {
        for (uint32_t i = 0; i < KEYS; i++)
            count += model->keys[i].there;
    }
    say_number(reply, count);
    return true;
}

/* ---- Drawing --------------------------------------------------------------------------------- */

static struct draft draft_draw(uint64_t *state, const struct model *model)
{
    static const char *const names[] = {"set",    "set",    "set",    "mset",    "incrby",
                                        "append", "get",    "getdel", "pexpire", "pttl",
                                        "del",    "dbsize", "incrby", "persist"};
    static const char *const conditions[] = {NULL, NULL, "nx", "xx", "ifeq"};
    struct draft draft = {.name = names[draw_below(state, 14)]};

    draft.keys[0] = draw_below(state, KEYS);
    draft.keys[1] = draw_below(state, KEYS);
    for (uint32_t i = 0; i < 2; i++) {
        draft.size[i] = draw_below(state, draw_below(state, 3) == 0 ? VALUE_MAX : 30);
        draw_bytes(state, draft.value[i], draft.size[i]);
    }
    if (strcmp(draft.name, "append") == 0)
        draft.size[0] %= 20;
    if (strcmp(draft.name, "set") == 0) {
        draft.condition = conditions[draw_below(state, 5)];
        draft.get = draw_below(state, 4) == 0;
        draft.keep = draw_below(state, 5) == 0;
        if (!draft.keep && draw_below(state, 3) == 0)
            draft.life = 1 + draw_below(state, 200);
        const struct key *key = &model->keys[draft.keys[0]];
        draft.expected_size = draw_below(state, 4) == 0 ? 0 : key->size;
        memcpy(draft.expected, key->value, draft.expected_size);
        if (draw_below(state, 4) == 0)
            draft.size[0] =
                (uint32_t)snprintf((char *)draft.value[0], 20, "%u", draw_below(state, 99));
    }
    if (strcmp(draft.name, "pexpire") == 0)
        draft.life = (int64_t)draw_below(state, 200) - 10;
    draft.number = (int64_t)draw_below(state, 1000) - 500;
    return draft;
}

static void draft_add(struct calls *calls, const struct draft *draft)
{
    char names[2][64];
    char number[32];
    struct octo_kv_argument words[12] = {
        {(const uint8_t *)draft->name, (uint32_t)strlen(draft->name)},
        {(const uint8_t *)names[0], name_of(draft->keys[0], names[0])},
    };
    const bool set = strcmp(draft->name, "set") == 0;
    const bool pairs = strcmp(draft->name, "mset") == 0;
    uint32_t count = strcmp(draft->name, "dbsize") == 0 ? 1 : 2;

    if (set || pairs || strcmp(draft->name, "append") == 0)
        words[count++] = (struct octo_kv_argument){draft->value[0], draft->size[0]};
    if (pairs || strcmp(draft->name, "del") == 0)
        words[count++] =
            (struct octo_kv_argument){(const uint8_t *)names[1], name_of(draft->keys[1], names[1])};
    if (pairs)
        words[count++] = (struct octo_kv_argument){draft->value[1], draft->size[1]};
    if (draft->condition != NULL)
        words[count++] = (struct octo_kv_argument){(const uint8_t *)draft->condition,
                                                   (uint32_t)strlen(draft->condition)};
    if (draft->condition != NULL && draft->condition[0] == 'i')
        words[count++] = (struct octo_kv_argument){draft->expected, draft->expected_size};
    if (draft->get)
        words[count++] = (struct octo_kv_argument){(const uint8_t *)"GET", 3};
    if (draft->keep)
        words[count++] = (struct octo_kv_argument){(const uint8_t *)"KEEPTTL", 7};
    if (set && draft->life != 0)
        words[count++] = (struct octo_kv_argument){(const uint8_t *)"PX", 2};
    if (draft->life != 0 || strcmp(draft->name, "pexpire") == 0 ||
        strcmp(draft->name, "incrby") == 0) {
        const int64_t value = strcmp(draft->name, "incrby") == 0 ? draft->number : draft->life;
        const int size = snprintf(number, sizeof number, "%" PRId64, value);
        words[count++] = (struct octo_kv_argument){(const uint8_t *)number, (uint32_t)size};
    }
    calls_words(calls, words, count);
}

/* ---- The comparison -------------------------------------------------------------------------- */

#define OOM "OOM command not allowed when used memory > 'maxmemory'."

/* What the replies to the first `done` calls should be. */
static void expect_each(struct model *model, const struct draft *drafts, uint32_t done,
                        struct reply *reply)
{
    for (uint32_t i = 0; i < done; i++) {
        const struct model before = *model;
        const uint32_t size = reply->size;
        if (model_do(model, &drafts[i], reply))
            continue;
        *model = before;
        reply->size = size;
        say(reply, "-" OOM);
    }
}

static void expect_all(struct model *model, const struct draft *drafts, uint32_t count,
                       struct reply *reply)
{
    const struct model before = *model;
    model->saving = true;
    for (uint32_t i = 0; i < count; i++) {
        if (model_do(model, &drafts[i], reply))
            continue;
        *model = before;
        reply->size = 0;
        say(reply, "-EXECABORT Transaction discarded because of: " OOM);
        return;
    }
    transaction_end(model);
}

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

static void step(struct host hosts[2], struct model *model, uint64_t *state, struct counts *counts)
{
    static struct reply reply;
    struct draft drafts[CALLS_MAX];
    struct calls calls;
    const bool all = draw_below(state, 4) == 0;
    const uint32_t count = 1 + draw_below(state, CALLS_MAX);
    const bool narrow = draw_below(state, 8) == 0;
    const uint32_t capacity = narrow ? OCTO_KV_RESULT_MIN + draw_below(state, 250) : REPLY_MAX;

    time_pass(model, model->now + draw_below(state, 20));
    calls_begin(&calls, all ? OCTO_KV_CALLS_ALL : 0);
    for (uint32_t i = 0; i < count; i++) {
        drafts[i] = draft_draw(state, model);
        draft_add(&calls, &drafts[i]);
    }
    hosts[0].context.time = hosts[1].context.time = model->now * OCTO_MS;
    const struct octo_kv_replies twin = calls_do(&hosts[1], &calls, capacity, false);
    uint8_t *copy = malloc(twin.size);
    memcpy(copy, twin.bytes, twin.size);
    const struct octo_kv_replies replies = calls_do(&hosts[0], &calls, capacity, false);
    cr_assert_eq(replies.size, twin.size);
    cr_assert_eq(memcmp(replies.bytes, copy, twin.size), 0);
    free(copy);
    cr_assert_eq(digest_of(&hosts[0]), digest_of(&hosts[1]));
    reply.size = 0;
    const bool too_long = memmem(replies.bytes, replies.size, "reply-bytes-max", 15) != NULL;
    counts->cut += too_long || (!all && replies.done < count);
    cr_assert(narrow || !(too_long || (!all && replies.done < count)));
    if (too_long) { /* nothing was done, of the one call or of all */
        cr_assert(all || replies.done >= 1);
        for (uint32_t i = 0; !all && i < replies.done; i++) {
            const struct model before = *model;
            const uint32_t size = reply.size;
            if (!model_do(model, &drafts[i], &reply) || i == 0)
                *model = before;
            if (i == 0) {
                reply.size = size;
                say(&reply, "-ERR the reply is longer than the setting reply-bytes-max allows");
            }
        }
        if (all)
            return;
    } else if (all) {
        expect_all(model, drafts, count, &reply);
    } else {
        expect_each(model, drafts, replies.done, &reply);
    }
    cr_assert_eq(replies.size, reply.size, "%.*s\nnot\n%.*s", (int)replies.size, replies.bytes,
                 (int)reply.size, reply.text);
    cr_assert_eq(memcmp(replies.bytes, reply.text, reply.size), 0, "%.*s\nnot\n%.*s",
                 (int)replies.size, replies.bytes, (int)reply.size, reply.text);
    counts->aborted += all && replies.done == 0;
    counts->oom += memmem(reply.text, reply.size, OOM, strlen(OOM)) != NULL;
}

Test(kv_model, equals_a_naive_model)
{
    static struct model model;
    struct counts counts = {0};

    for (uint64_t seed = 1; seed <= 12; seed++) {
        const uint32_t memory = seed % 3 == 0 ? 1024 : seed % 3 == 1 ? 3072 : 16384;
        struct host hosts[2] = {host_new(memory, 0xa5), host_new(memory, 0x5a)};
        uint64_t state = seed;

        model = (struct model){
            .now = 1700000000000,
            .cells_max = (hosts[0].context.allocator->size - hosts[0].context.allocator->used) /
                         KV_CELL_BYTES};
        for (uint32_t i = 0; i < 4000; i++) {
            step(hosts, &model, &state, &counts);
            if (i % 50 == 49) {
                octo_kv_check(&hosts[0].context);
                octo_kv_check(&hosts[1].context);
                twin_renew(&hosts[0], &hosts[1], memory, &state);
            }
        }
        host_free(&hosts[0]);
        host_free(&hosts[1]);
    }
    cr_assert_gt(counts.oom, 500);
    cr_assert_gt(counts.aborted, 500);
    cr_assert_gt(counts.cut, 200, "%u", counts.cut);
}

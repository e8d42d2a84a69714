/* A store with little memory gets every call with any words, and result buffers of any size. Now
 * and then, its snapshot replaces it. */
#include "kernel/kv/kv.h"
#include "oracle/kv/kv.h"
#include "tests/drills/clients/clients.h"

#include <stdio.h>

#define COMMANDS       500u
#define SNAPSHOT_EVERY 100u
#define WORDS_MAX      12u
#define WORD_BYTES     (OCTO_KV_CALL_KEY_MAX + 1u)
#define MEMORY_MOST    (32u * 1024u)

struct store_drill {
    struct drill *drill;
    struct octo_machine_context store;
    struct kv_model model;
    struct octo_buffer memory, spare; /* The store is in the first, and a copy in the second. */
    struct octo_buffer words, command, result, image, again, frozen;
};

struct octo_machine_context drill_store_init(struct octo_buffer memory)
{
    struct octo_machine_context context = {.allocator =
                                               octo_allocator_init(memory.bytes, memory.capacity),
                                           .version = octo_machine_kv.version,
                                           .machine = &octo_machine_kv};
    const enum octo_err err = octo_machine_kv.init(&context);

    octo_assert(err == OCTO_ERR_OK);
    return context;
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* k is a key, v a value, n a number, o an option, u a unit of time, c a cursor, s an option of SCAN
 * and p a pattern. A call ends anywhere once it has the words that it needs. */
static const char *form_of(struct drill *drill, const struct octo_kv_call_info *info)
{
    static const char *const sets[] = {"kv", "kn", "kvunoo", "kvounun", "kvovoun", "kvooo"};
    static const char *const scans[] = {"cspsnso", "csnspsp", "csosp"};

    if (info->last_key < 0)
        return info->key_step == 2 ? "kvkvknkvkv" : "kkkkk";
    if (info->call == OCTO_KV_CALL_SET)
        return PICK(drill, sets);
    if (info->call == OCTO_KV_CALL_SCAN)
        return PICK(drill, scans);
    if (info->call == OCTO_KV_CALL_GETEX)
        return drill_draw(drill, 2) == 0 ? "kunoun" : "koun";
    if (info->call == OCTO_KV_CALL_DELEX)
        return "kovv";
    if (strstr(info->name, "expire") != NULL || strstr(info->name, "by") != NULL)
        return "knooo";
    return info->arity == 4 ? "knv" : info->first_key == 0 ? "oo" : "kv";
}

static uint32_t letters_draw(struct drill *drill, uint8_t *word, uint32_t size, const char *letters)
{
    memset(word, 'a', size);
    for (uint32_t at = size > 8 ? size - 2 : 0; at < size; at++)
        word[at] = (uint8_t)letters[drill_draw(drill, strlen(letters))];
    return size;
}

static struct octo_kv_argument word_draw(struct store_drill *test, char kind, char next,
                                         uint8_t *word)
{
    static const char *const options[] = {"NX",   "xx",      "gt",      "LT",     "get",  "ifeq",
                                          "ifne", "keepttl", "persist", "string", "sync", "async"};
    static const char *const units[] = {"px", "px", "ex", "pxat", "exat"};
    static const int64_t edges[] = {
        0, 0, 0, INT64_MAX, INT64_MIN, INT64_MAX / 1000, INT64_MIN / 1000};
    static const char *const cursors[] = {"0",
                                          "0",
                                          "0",
                                          "0",
                                          "9223372036854775807",
                                          "0:",
                                          "18446744073709551615",
                                          "18446744073709551616"};
    struct drill *const drill = test->drill;
    const uint64_t now_ms = test->store.time / OCTO_MS;
    const uint32_t sort = drill_draw(drill, 64);
    const char *text = (const char *)word;
    uint32_t size = sort < 56 ? drill_draw(drill, 3) : 8 + drill_draw(drill, 160);

    if (kind == 'k' || kind == 'v') {
        size = sort == 63 && size % 4 == 0 ? OCTO_KV_CALL_KEY_MAX + size / 4 % 2 : size;
        return (struct octo_kv_argument){word, letters_draw(drill, word, size, "ac-1")};
    }
    if (kind == 'p') {
        size = sort > 0 ? drill_draw(drill, 7) : 1024 + drill_draw(drill, 2);
        return (struct octo_kv_argument){word, letters_draw(drill, word, size, "**??[[]^\\--abc")};
    }
    if (kind == 'n') { /* It is near an edge, which may be one for a time. */
        const uint64_t times[] = {0, 0, 0, now_ms, now_ms / 1000, 0 - now_ms};
        const uint64_t near = (uint64_t)PICK(drill, edges) + PICK(drill, times);
        (void)snprintf((char *)word, WORD_BYTES, "%lld", (long long)(near + sort % 6 - 2));
    } else if (kind == 's') {
        text = next == 'p' ? "match" : next == 'n' ? "count" : "type";
    } else {
        text = kind == 'o'   ? PICK(drill, options)
               : kind == 'u' ? PICK(drill, units)
                             : PICK(drill, cursors);
    }
    return (struct octo_kv_argument){(const uint8_t *)text, (uint32_t)strlen(text)};
}

/* Returns true if the call only reads. */
static bool call_add(struct store_drill *test)
{
    static const uint8_t frequent[] = {OCTO_KV_CALL_SET, OCTO_KV_CALL_SET, OCTO_KV_CALL_SCAN,
                                       OCTO_KV_CALL_MSET};
    struct drill *const drill = test->drill;
    const struct octo_kv_call_info *const info =
        octo_kv_call_of(drill_draw(drill, 3) == 0 ? PICK(drill, frequent)
                                                  : 1 + drill_draw(drill, OCTO_KV_CALL_WATCH));
    const char *const form = form_of(drill, info);
    const uint32_t least = (uint32_t)(info->arity < 0 ? -info->arity : info->arity) - 1;
    const uint32_t most = info->arity < 0 ? (uint32_t)strlen(form) : least;
    const uint32_t count = drill_draw(drill, 24) == 0 ? drill_draw(drill, strlen(form) + 1)
                                                      : least + drill_draw(drill, most - least + 1);
    struct octo_kv_argument words[WORDS_MAX];
    struct octo_buffer *const command = &test->command;
    uint64_t bytes = 0;

    for (size_t i = 0; i < count; bytes += words[i++].size)
        words[i] = word_draw(test, form[i], form[i + 1], test->words.bytes + i * WORD_BYTES);
    command->capacity = command->size + (uint32_t)octo_kv_call_bytes(count, bytes) - 1;
    const enum octo_err tight = octo_kv_calls_add(command, info->call, words, count);
    command->capacity++;
    drill_require(tight == OCTO_ERR_FULL &&
                      octo_kv_calls_add(command, info->call, words, count) == OCTO_ERR_OK &&
                      command->size == command->capacity,
                  "misjudges the space for a call");
    return (info->flags & OCTO_KV_READ) != 0;
}

static bool plain_make(struct store_drill *test)
{
    struct drill *const drill = test->drill;
    struct octo_kv_command plain = {.op = OCTO_KV_SET + drill_draw(drill, OCTO_KV_APPEND)};
    const bool valued = plain.op != OCTO_KV_GET && plain.op != OCTO_KV_DEL;
    const struct octo_kv_argument key = word_draw(test, 'k', 0, test->words.bytes);
    const struct octo_kv_argument value = word_draw(test, 'v', 0, test->words.bytes + WORD_BYTES);

    plain.key = key.bytes;
    plain.value = plain.expected = value.bytes;
    plain.key_size = key.size > OCTO_KV_KEY_MAX ? OCTO_KV_KEY_MAX + key.size % 2 : key.size;
    plain.value_size = valued || drill_draw(drill, 8) == 0 ? value.size : 0;
    plain.expected_size = plain.op == OCTO_KV_CAS || drill_draw(drill, 8) == 0 ? value.size % 3 : 0;
    const bool valid = plain.key_size <= OCTO_KV_KEY_MAX && (valued || plain.value_size == 0) &&
                       (plain.op == OCTO_KV_CAS || plain.expected_size == 0);
    const bool fits = drill_draw(drill, 8) != 0;
    test->command.capacity =
        OCTO_KV_HEADER_BYTES + plain.key_size + plain.value_size + plain.expected_size - !fits;
    const enum octo_err err = octo_kv_encode(&plain, &test->command);
    drill_require(err == (!valid ? OCTO_ERR_RANGE
                          : fits ? OCTO_ERR_OK
                                 : OCTO_ERR_FULL) &&
                      test->command.size == (valid && fits ? test->command.capacity : 0),
                  "misjudges a command that it encodes");
    return err == OCTO_ERR_OK && plain.op == OCTO_KV_GET;
}

/* The model shares the store's decoder, so it cannot know that these are malformed. */
static void command_spoil(struct store_drill *test)
{
    struct octo_buffer *const command = &test->command;
    const uint32_t how = drill_draw(test->drill, command->bytes[0] == OCTO_KV_CALLS ? 6 : 3);

    if (how == 0)
        command->size = drill_draw(test->drill, command->size);
    else if (how == 1)
        command->bytes[command->size++] = 0;
    else if (how == 5) { /* It has no call. */
        octo_put_u16(command->bytes + 2, 0);
        command->size = OCTO_KV_CALLS_HEADER_BYTES;
    } else /* This is the operation, the flags or the first call. */
        command->bytes[(how - 2) * (how - 2)] |= 0x80;
}

static void command_run(struct store_drill *test)
{
    struct drill *const drill = test->drill;
    struct octo_machine_context *const store = &test->store;
    struct octo_buffer *const result = &test->result;
    bool reads = true;

    test->command.capacity = OCTO_KV_CALLS_HEADER_BYTES;
    if (drill_draw(drill, 8) == 0)
        reads = plain_make(test);
    else if (octo_kv_calls_begin(&test->command, drill_draw(drill, 4) == 0) == OCTO_ERR_OK)
        for (uint32_t left = 1 + drill_draw(drill, 1 + drill_draw(drill, 6)); left > 0; left--)
            reads = call_add(test) && reads;
    const bool spoiled = test->command.size > 0 && drill_draw(drill, 24) == 0;
    if (spoiled)
        command_spoil(test);
    const struct octo_kv_argument command = {test->command.bytes, test->command.size};
    drill_require(octo_machine_kv.reads(command.bytes, command.size) == (reads && !spoiled),
                  "misjudges whether a command only reads");
    result->capacity = drill_draw(drill, 16) == 0 ? drill_draw(drill, 4)
                                                  : OCTO_KV_RESULT_MIN - 1 + drill_draw(drill, 128);
    result->size = UINT32_MAX;
    result->bytes[result->capacity] = 0xee;
    if (drill_draw(drill, reads ? 2 : 16) == 0) {
        octo_machine_kv.query(store, command.bytes, command.size, result);
        oracle_kv_queried(&test->model, command, store->time, result);
    } else {
        octo_machine_kv.apply(store, command.bytes, command.size, result);
        oracle_kv_applied(&test->model, command, result);
    }
    drill_require(result->size <= result->capacity && result->bytes[result->capacity] == 0xee,
                  "writes beyond its result");
    drill_require(!spoiled || result->size == 0 || result->bytes[0] == OCTO_KV_MALFORMED,
                  "takes a malformed command");
}

/* The time is often a whole millisecond, so that it meets the times of expiry. */
static void time_pass(struct store_drill *test)
{
    struct octo_machine_context *const store = &test->store;

    if (store->time == 0 || drill_draw(test->drill, 4) != 0)
        return;
    store->time = (store->time / OCTO_MS + 1) * OCTO_MS + drill_draw(test->drill, 2);
    store->time += drill_draw(test->drill, 16) == 0 ? OCTO_SECOND / 2 : 0;
    if (store->due != 0 && store->due <= store->time) {
        octo_machine_kv.apply(store, NULL, 0, &test->result);
        oracle_kv_applied(&test->model, (struct octo_kv_argument){NULL, 0}, &test->result);
    }
    oracle_kv_idle(&test->model);
    /* Queries follow, and the store has to know the time for those. */
    octo_machine_kv.apply(store, NULL, 0, &test->result);
    oracle_kv_applied(&test->model, (struct octo_kv_argument){NULL, 0}, &test->result);
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

static void snapshot_write(struct drill *drill, const struct octo_machine_context *store,
                           struct octo_buffer *image)
{
    uint64_t cursor = 0;

    image->size = 0;
    for (bool done = false; !done;) {
        struct octo_buffer piece = {.bytes = image->bytes + image->size,
                                    .capacity = 1 + drill_draw(drill, 2u << drill_draw(drill, 9))};
        octo_assert(image->size + piece.capacity < image->capacity);
        done = octo_machine_kv.snapshot(store, &cursor, &piece);
        image->size += piece.size;
    }
}

static enum octo_err snapshot_read(struct store_drill *test, struct octo_machine_context *copy,
                                   struct octo_buffer image)
{
    enum octo_err err = OCTO_ERR_OK;

    *copy = drill_store_init(test->spare);
    for (uint32_t at = 0, size = 0; err == OCTO_ERR_OK && at < image.size; at += size) {
        size = drill_draw(test->drill, 2u << drill_draw(test->drill, 9));
        size = (uint32_t)octo_min_u64(size, image.size - at);
        err = octo_machine_kv.restore(copy, image.bytes + at, size, false);
    }
    const enum octo_err last = octo_machine_kv.restore(copy, image.bytes, 0, true);
    drill_require(err == OCTO_ERR_OK || last != OCTO_ERR_OK, "completes a restore that has failed");
    return last;
}

static bool images_equal(const struct store_drill *test)
{
    return test->image.size == test->again.size &&
           memcmp(test->image.bytes, test->again.bytes, test->image.size) == 0;
}

static void snapshot_check(struct store_drill *test)
{
    struct drill *const drill = test->drill;
    struct octo_machine_context copy;
    struct octo_arena frozen;

    snapshot_write(drill, &test->store, &test->image);
    struct octo_buffer damaged = test->image;
    const uint32_t at = drill_draw(drill, drill_draw(drill, 2) == 0 ? 32 : damaged.size);
    const uint8_t bit = (uint8_t)(1u << drill_draw(drill, 10));
    damaged.size = bit == 0 ? at : damaged.size;
    damaged.bytes[at] ^= bit;
    drill_require(snapshot_read(test, &copy, damaged) != OCTO_ERR_OK,
                  "restores a damaged snapshot");
    damaged.bytes[at] ^= bit;
    drill_require(snapshot_read(test, &copy, test->image) == OCTO_ERR_OK &&
                      octo_machine_kv.digest(&copy) == octo_machine_kv.digest(&test->store) &&
                      copy.due == test->store.due,
                  "does not restore its own snapshot");
    copy.time = test->store.time;
    copy.version = test->store.version;
    test->store = copy;
    const struct octo_buffer former = test->memory;
    test->memory = test->spare;
    test->spare = former;
    oracle_kv_compare(&test->model);

    octo_arena_init(&frozen, test->frozen.bytes, test->frozen.capacity);
    test->store.frozen = &frozen;
    octo_machine_kv.freeze(&test->store);
    copy = test->store;
    for (uint32_t i = 0; i < SNAPSHOT_EVERY / 4; i++)
        command_run(test);
    snapshot_write(drill, &copy, &test->again);
    drill_require(images_equal(test), "lets a command change its frozen version");
    octo_machine_kv.thaw(&test->store);
    test->store.frozen = NULL;
}

void drill_of_store(struct drill *drill)
{
    const uint32_t memory_bytes = MEMORY_MOST >> drill_draw(drill, 4);
    struct store_drill test = {.drill = drill};

    test.memory = drill_buffer(drill, memory_bytes);
    test.spare = drill_buffer(drill, memory_bytes);
    test.words = drill_buffer(drill, WORDS_MAX * WORD_BYTES);
    test.command = drill_buffer(drill, 8 * WORDS_MAX * WORD_BYTES);
    test.result = drill_buffer(drill, 2 * OCTO_KV_RESULT_MIN);
    test.image = drill_buffer(drill, 2 * MEMORY_MOST);
    test.again = drill_buffer(drill, 2 * MEMORY_MOST);
    test.frozen = drill_buffer(drill, (uint32_t)octo_frozen_bytes(memory_bytes));
    test.store = drill_store_init(test.memory);
    test.store.version = octo_machine_kv.version_oldest;
    test.store.time = drill_draw(drill, 16) == 0 ? 0 : 1767225600 * OCTO_SECOND;
    oracle_kv_init(&test.model, &test.store, &drill->arena);
    for (uint32_t i = 1; i <= COMMANDS; i++) {
        time_pass(&test);
        command_run(&test);
        if (drill_draw(drill, 32) == 0)
            test.store.version = octo_machine_kv.version;
        if (i % (SNAPSHOT_EVERY / 4) == 0)
            octo_kv_check(&test.store);
        if (i % SNAPSHOT_EVERY == 0)
            snapshot_check(&test);
        drill_require(test.model.why[0] == '\0', test.model.why);
    }
}

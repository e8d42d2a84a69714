/* The frozen version of the key-value store, and a store beyond 4 GiB. */
#include "kv_redis.h"

#include <stdio.h>
#include <sys/mman.h>

#define MEMORY 16384u /* The commands below often find it full. */

static uint32_t below(uint64_t *random, uint32_t count)
{
    *random = octo_mix(*random + 1);
    return (uint32_t)(*random % count);
}

static void command_draw(struct calls *calls, uint64_t *random)
{
    static const char *const lines[] = {
        "SET k%u %0*u",    "SET k%u %0*u",      "SET k%u %0*u PX 90",
        "APPEND k%u %0*u", "MSET k%u %0*u a b", "DEL k%u",
        "PEXPIRE k%u 40",  "PERSIST k%u",       "WATCH k%u"};
    const uint32_t count = 1 + below(random, 4);
    char line[512];

    calls_begin(calls, count > 2 ? OCTO_KV_CALLS_ALL : 0);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t key = below(random, 90);
        const int width = (int)below(random, 400);
        snprintf(line, sizeof line, lines[below(random, sizeof lines / sizeof *lines)], key, width,
                 key);
        calls_line(calls, below(random, 500) == 0 ? "FLUSHDB" : line);
    }
}

/* Applies one command to both stores. Returns true if they lacked the memory for it. */
static bool both_apply(struct host hosts[2], uint64_t *random)
{
    struct calls calls;
    uint64_t hashes[2];
    bool refused = false;

    command_draw(&calls, random);
    for (uint32_t i = 0; i < 2; i++) {
        hosts[i].context.time += OCTO_MS;
        const struct octo_kv_replies replies = calls_do(&hosts[i], &calls, 2048, false);
        hashes[i] = octo_hash(replies.bytes, replies.size, digest_of(&hosts[i]));
        refused = memmem(replies.bytes, replies.size, "OOM", 3) != NULL;
    }
    cr_assert_eq(hashes[0], hashes[1], "a frozen version changes no result");
    return refused;
}

/* The first store writes a snapshot between commands. Returns how many of them were refused. */
static uint32_t snapshot_round(struct host hosts[2], struct octo_arena arena, uint64_t *random)
{
    uint32_t size, at = 0, refused = 0;
    uint8_t *expected = snapshot_of(&hosts[1], 4096, &size);
    uint64_t cursor = 0;

    hosts[0].context.frozen = &arena;
    octo_machine_kv.freeze(&hosts[0].context);
    for (bool done = false; !done;) {
        uint8_t bytes[400];
        struct octo_buffer out = {.bytes = bytes, .capacity = 1 + below(random, sizeof bytes)};
        for (uint32_t i = below(random, 5); i > 0; i--)
            refused += both_apply(hosts, random);
        done = octo_machine_kv.snapshot(&hosts[0].context, &cursor, &out);
        cr_assert(out.size <= size - at && memcmp(bytes, expected + at, out.size) == 0, "at %u",
                  at);
        at += out.size;
    }
    cr_assert_eq(at, size);
    octo_kv_check(&hosts[0].context);
    octo_machine_kv.thaw(&hosts[0].context);
    hosts[0].context.frozen = NULL;
    free(expected);
    return refused;
}

static void rounds_run(struct octo_machine_context context, size_t arena_bytes, uint64_t random)
{
    struct host hosts[2] = {{.context = context}, host_new(MEMORY, 0xa5)};
    struct octo_arena arena;
    uint32_t refused = 0;

    octo_arena_init(&arena, aligned_alloc(64, arena_bytes), arena_bytes);
    for (uint32_t round = 0; round < 80; round++)
        refused += snapshot_round(hosts, arena, &random);
    cr_assert_gt(refused, 10);
    free(arena.base);
    host_free(&hosts[1]);
}

Test(kv_frozen, a_snapshot_shows_the_frozen_state_whatever_is_applied)
{
    for (uint32_t sparse = 0; sparse < 2; sparse++) {
        void *region = aligned_alloc(64, OCTO_SPARSE_FACTOR * MEMORY);
        struct octo_machine_context context = {
            .version = octo_machine_kv.version,
            .allocator = sparse ? octo_allocator_init_sparse(region, MEMORY)
                                : octo_allocator_init(region, MEMORY)};
        cr_assert_eq(octo_machine_kv.init(&context), OCTO_ERR_OK);
        rounds_run(context, octo_frozen_bytes(MEMORY), sparse);
        free(region);
    }
}

/* Large blocks that are never touched push the cells to the end of the largest allocator. A memory
 * checker needs an eighth of that for its own records, so it gets a smaller one. */
Test(kv_frozen, cells_work_beyond_4_gib)
{
    const uint32_t block = 128u << 20;
    const uint64_t size = octo_memory_checked() ? (4ull << 30) + block : OCTO_ALLOCATOR_BYTES_MAX;
    void *region = mmap(NULL, size, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    cr_assert_neq(region, MAP_FAILED);
    struct host host = {.context = {.allocator = octo_allocator_init(region, MEMORY),
                                    .version = octo_machine_kv.version}};
    struct octo_allocator *allocator = host.context.allocator;
    struct octo_arena arena;
    cr_assert_eq(octo_machine_kv.init(&host.context), OCTO_ERR_OK);
    octo_allocator_grow(allocator, size);
    while (octo_alloc(allocator, block) != NULL)
        continue;
    cr_assert_eq(octo_allocator_size(allocator), size);
    cr_assert_eq(octo_allocator_in_use(allocator), size - block + 128);
    cr_assert(allocator->size == UINT32_MAX && allocator->used == UINT32_MAX &&
              allocator->in_use == UINT32_MAX);

    struct host hosts[2] = {host, host_new(1u << 20, 0)};
    uint64_t random = 3;
    octo_arena_init(&arena, aligned_alloc(64, 1u << 20), 1u << 20);
    for (uint32_t round = 0; round < 20; round++)
        cr_assert_eq(snapshot_round(hosts, arena, &random), 0);
    free(arena.base);
    host_free(&hosts[1]);
    munmap(region, size);
}

static bool other_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                           struct octo_buffer *out)
{
    return octo_machine_kv.snapshot(context, cursor, out);
}

Test(kv_frozen, a_copy_with_another_snapshot_does_not_freeze)
{
    struct octo_machine copy = octo_machine_kv;

    cr_assert(octo_machine_freezes(&copy));
    copy.snapshot = other_snapshot;
    cr_assert_not(octo_machine_freezes(&copy));
}

/* octo-kv-machine: the key-value machine behind a pipe, for the comparison with a real Redis.
 *
 * It reads commands until its input ends, and writes a result for each:
 *
 *    command = time u64, ns since 1970 | flags u8 | calls u16 | per call: words u16 | per word:
 * size u32 | its bytes result  = size u32 | done u16 | the replies
 *
 * Integers are little-endian. A word that is no call is an error of the test. */
#include "kernel/kernel.h"

#include <stdio.h>
#include <stdlib.h>

#define MEMORY   (64u << 20)
#define CAPACITY (16u << 20)
#define WORDS    65536u

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    abort();
}

static bool take(uint8_t *bytes, size_t size)
{
    return fread(bytes, 1, size, stdin) == size;
}

static uint32_t take_number(uint32_t size)
{
    uint8_t bytes[4] = {0};
    if (!take(bytes, size))
        exit(2);
    return octo_get_u32(bytes);
}

/* Reads a call's words to `from`, and adds it to command. */
static uint8_t *take_call(struct octo_buffer *command, uint8_t *from)
{
    static struct octo_kv_argument words[WORDS];
    const uint32_t count = take_number(2);

    for (uint32_t i = 0; i < count; i++) {
        words[i] = (struct octo_kv_argument){from, take_number(4)};
        if (!take(from, words[i].size))
            exit(2);
        from += words[i].size;
    }
    const struct octo_kv_call_info *info = octo_kv_call_named(words[0].bytes, words[0].size);
    if (info == NULL || octo_kv_calls_add(command, (enum octo_kv_call)info->call, words + 1,
                                          count - 1) != OCTO_ERR_OK)
        exit(3);
    return from;
}

int main(void)
{
    uint8_t *region = aligned_alloc(64, MEMORY);
    uint8_t *bytes = malloc(3 * (size_t)CAPACITY);
    uint8_t time[8];

    if (region == NULL || bytes == NULL)
        return 2;
    struct octo_machine_context context = {.allocator = octo_allocator_init(region, MEMORY),
                                           .version = octo_machine_kv.version};
    if (octo_machine_kv.init(&context) != OCTO_ERR_OK)
        return 2;
    while (take(time, sizeof time)) {
        struct octo_buffer command = {.bytes = bytes, .capacity = CAPACITY};
        struct octo_buffer result = {.bytes = bytes + CAPACITY, .capacity = CAPACITY};
        uint8_t *from = bytes + 2 * (size_t)CAPACITY;
        struct octo_kv_replies replies;
        uint8_t head[6];
        context.time = octo_get_u64(time);
        if (octo_kv_calls_begin(&command, take_number(1)) != OCTO_ERR_OK)
            return 3;
        for (uint32_t calls = take_number(2); calls > 0; calls--)
            from = take_call(&command, from);
        octo_machine_kv.apply(&context, command.bytes, command.size, &result);
        if (octo_kv_replies_read(result.bytes, result.size, &replies) != OCTO_ERR_OK)
            return 3;
        octo_put_u32(head, replies.size);
        octo_put_u16(head + 4, (uint16_t)replies.done);
        fwrite(head, 1, sizeof head, stdout);
        fwrite(replies.bytes, 1, replies.size, stdout);
        fflush(stdout);
    }
    free(bytes);
    free(region);
    return 0;
}

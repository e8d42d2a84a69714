/* Redis's commands on the key-value machine.
 *
 * The first byte of an input says how long a result may be. If it is odd, the rest is one command
 * as the machine gets it. Otherwise it is lines of words, each a call: '+' before a line lets 64 ms
 * pass first; '&' at its end puts the next line into the same command, '|' too, and makes that one
 * all or nothing.
 *
 * Every reply is well-formed, and there are as many as the result says; the store is in order; what
 * only reads changes nothing and is answered alike by query; and a snapshot gives the state back.
 */
#include "fuzz/replay.h"
#include "kernel/kv/store.h"

#include <stdlib.h>

#define INPUT_MAX   8192u
#define MEMORY      8192u
#define COMMAND_MAX (4u * INPUT_MAX)
#define RESULT_MAX  16384u
#define WORDS_MAX   64u

struct machine {
    void *region;
    struct octo_machine_context context;
    uint32_t capacity; /* of results */
};

static struct machine machine_new(uint32_t capacity)
{
    struct machine machine = {.region = aligned_alloc(64, MEMORY), .capacity = capacity};
    octo_assert(machine.region != NULL);
    machine.context.allocator = octo_allocator_init(machine.region, MEMORY);
    octo_assert(octo_machine_kv.init(&machine.context) == OCTO_ERR_OK);
    machine.context.version = octo_machine_kv.version;
    machine.context.time = 1700000000 * OCTO_SECOND;
    return machine;
}

/* ---- Replies --------------------------------------------------------------------------------- */

/* The end of a line, which must come before end. */
static const uint8_t *line_end(const uint8_t *at, const uint8_t *end)
{
    while (at < end && *at != '\r')
        at++;
    octo_assert(end - at >= 2);
    octo_assert(at[1] == '\n');
    return at + 2;
}

static uint32_t count_of(const uint8_t *at)
{
    uint32_t count = 0;
    for (at++; *at != '\r'; at++) {
        octo_assert(*at >= '0' && *at <= '9');
        count = 10 * count + (uint32_t)(*at - '0');
    }
    return count;
}

/* Goes over one reply that is no array, and returns where the next one begins. */
static const uint8_t *simple_skip(const uint8_t *at, const uint8_t *end)
{
    const uint8_t *next = line_end(at, end);
    octo_assert(*at == '+' || *at == '-' || *at == ':' || *at == '_' || *at == '$');
    if (*at != '$')
        return next;
    const uint32_t size = count_of(at);
    octo_assert(end - next >= (ptrdiff_t)size + 2);
    return line_end(next + size, end);
}

/* Arrays are two deep at most: SCAN's. */
static const uint8_t *reply_skip(const uint8_t *at, const uint8_t *end)
{
    uint32_t left = 1;
    octo_assert(at < end);
    while (left > 0) {
        left--;
        octo_assert(at < end);
        if (*at != '*') {
            at = simple_skip(at, end);
            continue;
        }
        left += count_of(at);
        at = line_end(at, end);
    }
    return at;
}

static void replies_check(const struct octo_buffer *result, const struct octo_kv_calls *calls)
{
    struct octo_kv_replies replies;

    octo_assert(octo_kv_replies_read(result->bytes, result->size, &replies) == OCTO_ERR_OK);
    if (replies.status != OCTO_KV_OK)
        return;
    const bool all = (calls->flags & OCTO_KV_CALLS_ALL) != 0;
    octo_assert(replies.done <= calls->calls);
    octo_assert(replies.done > 0 || all);
    octo_assert(!all || replies.done == 0 || replies.done == calls->calls);
    const uint8_t *at = replies.bytes;
    for (uint32_t i = 0; i < (replies.done > 0 ? replies.done : 1); i++)
        at = reply_skip(at, replies.bytes + replies.size);
    octo_assert(at == replies.bytes + replies.size);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* What was read is written back the same. */
static void codec_check(const uint8_t *bytes, uint32_t size)
{
    static uint8_t again[COMMAND_MAX];
    static struct octo_kv_argument arguments[COMMAND_MAX / 4];
    struct octo_buffer out = {.bytes = again, .capacity = size};
    struct octo_kv_calls calls;

    octo_assert(octo_kv_calls_open(bytes, size, &calls) == OCTO_ERR_OK);
    octo_assert(octo_kv_calls_begin(&out, calls.flags) == OCTO_ERR_OK);
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        uint32_t count = 0;
        while (calls.arguments > 0)
            arguments[count++] = octo_kv_argument_next(&calls);
        octo_assert(octo_kv_calls_add(&out, (enum octo_kv_call)info->call, arguments, count) ==
                    OCTO_ERR_OK);
    }
    octo_assert(out.size == size);
    octo_assert(memcmp(bytes, again, size) == 0);
}

static void command_do(struct machine *machine, const uint8_t *bytes, uint32_t size)
{
    static uint8_t result_bytes[RESULT_MAX];
    static uint8_t query_bytes[RESULT_MAX];
    struct octo_buffer result = {.bytes = result_bytes, .capacity = machine->capacity};
    struct octo_buffer answer = {.bytes = query_bytes, .capacity = machine->capacity};
    struct octo_kv_calls calls;
    const bool sound = octo_kv_calls_open(bytes, size, &calls) == OCTO_ERR_OK;

    octo_machine_kv.apply(&machine->context, NULL, 0, &result); /* time comes first */
    const uint64_t before = octo_machine_kv.digest(&machine->context);
    octo_machine_kv.apply(&machine->context, bytes, size, &result);
    octo_assert(result.size <= result.capacity);
    octo_kv_check(&machine->context);
    if (!sound)
        return;
    codec_check(bytes, size);
    replies_check(&result, &calls);
    if (!octo_kv_calls_only(bytes, size, OCTO_KV_READ))
        return;
    octo_assert(octo_machine_kv.digest(&machine->context) == before);
    octo_machine_kv.query(&machine->context, bytes, size, &answer);
    octo_assert(answer.size == result.size);
    octo_assert(memcmp(answer.bytes, result.bytes, answer.size) == 0);
}

/* Adds a line's call to the command, if it is one. */
static void line_add(struct octo_buffer *command, const uint8_t *line, uint32_t size)
{
    struct octo_kv_argument words[WORDS_MAX];
    uint32_t count = 0;

    for (uint32_t at = 0; at <= size && count < WORDS_MAX; at++) {
        const uint32_t begin = at;
        while (at < size && line[at] != ' ')
            at++;
        words[count++] = (struct octo_kv_argument){line + begin, at - begin};
    }
    const struct octo_kv_call_info *info = octo_kv_call_named(words[0].bytes, words[0].size);
    if (info != NULL)
        (void)!octo_kv_calls_add(command, (enum octo_kv_call)info->call, words + 1, count - 1);
}

static void lines_do(struct machine *machine, const uint8_t *text, uint32_t size)
{
    static uint8_t bytes[COMMAND_MAX];
    struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};
    uint8_t flags = 0;

    octo_assert(octo_kv_calls_begin(&command, 0) == OCTO_ERR_OK);
    for (uint32_t at = 0; at < size; at++) {
        uint32_t begin = at;
        while (at < size && text[at] != '\n')
            at++;
        if (begin < at && text[begin] == '+') {
            machine->context.time += 64 * OCTO_MS;
            begin++;
        }
        const uint8_t last = begin < at ? text[at - 1] : 0;
        const bool more = last == '&' || last == '|';
        flags |= last == '|' ? OCTO_KV_CALLS_ALL : 0;
        line_add(&command, text + begin, at - begin - more);
        if (more)
            continue;
        bytes[1] = flags;
        command_do(machine, bytes, command.size);
        flags = 0;
        octo_assert(octo_kv_calls_begin(&command, 0) == OCTO_ERR_OK);
    }
}

static void snapshot_check(const struct machine *machine)
{
    static uint8_t bytes[2 * MEMORY];
    struct octo_buffer out = {.bytes = bytes, .capacity = sizeof bytes};
    struct machine again = machine_new(machine->capacity);
    uint64_t cursor = 0;

    octo_assert(octo_machine_kv.snapshot(&machine->context, &cursor, &out));
    octo_assert(octo_machine_kv.restore(&again.context, bytes, out.size, true) == OCTO_ERR_OK);
    octo_assert(octo_machine_kv.digest(&again.context) ==
                octo_machine_kv.digest(&machine->context));
    octo_kv_check(&again.context);
    free(again.region);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1 || size > INPUT_MAX)
        return 0;
    struct machine machine = machine_new(1 + data[0] / 2 * 128u);
    const uint32_t rest = (uint32_t)size - 1;
    uint8_t *bytes = malloc(rest > 0 ? rest : 1);

    octo_assert(bytes != NULL);
    memcpy(bytes, data + 1, rest);
    if (data[0] % 2 != 0)
        command_do(&machine, bytes, rest);
    else
        lines_do(&machine, bytes, rest);
    snapshot_check(&machine);
    free(bytes);
    free(machine.region);
    return 0;
}

#if defined(OCTO_FUZZ_REPLAY)

static void text_put(const char *directory, const char *name, const char *text)
{
    seed_put(directory, name, (const uint8_t *)text, strlen(text));
}

void fuzz_seeds(const char *directory)
{
    uint8_t bytes[256] = {81};
    struct octo_buffer command = {.bytes = bytes + 1, .capacity = sizeof bytes - 1};
    const struct octo_kv_argument words[] = {{(const uint8_t *)"key", 3},
                                             {(const uint8_t *)"1", 1}};

    text_put(
        directory, "strings",
        "PSET a 1\nGET a\nSET a 2 NX GET\nSET a 2 IFEQ 1\nAPPEND a xyz\nSTRLEN a\nGETSET a 3\n"
        "MSET a 1 b 2 a 3\nMGET a b c\nEXISTS a a d\nSETNX a 1\nGETDEL a\nDEL a b\nDELIFEQ b 1\n"
        "get\nset a 1 foo\nmset a\n");
    text_put(
        directory, "numbers",
        "PINCR n\nINCRBY n 9223372036854775807\nDECRBY n -9223372036854775808\nDECR n\nSET n 01\n"
        "INCR n\n");
    text_put(directory, "expiry",
             "PSET a 1 PX 100\n+TTL a\n+GET a\nSETEX a 1 b\nPEXPIRE a 50 GT\nEXPIRE a 50 NX LT\n"
             "PERSIST a\nPTTL a\nSET a 2 KEEPTTL\nPEXPIRE a 10\nPSETEX b 1 c\n+DBSIZE\nSET a 1 "
             "EXAT 5\n");
    text_put(
        directory, "scan",
        "PMSET a 1 b 2 c 3 d 4 e 5\nSCAN 0 COUNT 2\nSCAN 0 MATCH [a-c]* COUNT 100 TYPE string\n"
        "SCAN 4611686018427387904\nSCAN x\n");
    text_put(directory, "multi",
             "PSET a 1|\nINCR a|\nGET a\nSET b 2&\nGET b&\nGETDEL a\nMSET a 1 c 3|\nDEL a c|\nMGET "
             "a c\n");
    text_put(directory, "watch",
             "PSET a 1 PX 100\nWATCH a b\nWATCH a 00000001|\nFLUSHDB|\nMSETNX a 1 b 2\nTYPE "
             "a\nGETEX a EX 5\nPEXPIREAT a 9999999999999\nEXPIRETIME a\n+WATCH b\nDELEX b IFEQ "
             "2\nUNLINK a\nFLUSHDB ASYNC\n");
    octo_assert(octo_kv_calls_begin(&command, 0) == OCTO_ERR_OK);
    octo_assert(octo_kv_calls_add(&command, OCTO_KV_CALL_SET, words, 2) == OCTO_ERR_OK);
    octo_assert(octo_kv_calls_add(&command, OCTO_KV_CALL_GET, words, 1) == OCTO_ERR_OK);
    seed_put(directory, "command", bytes, command.size + 1);
}

#endif

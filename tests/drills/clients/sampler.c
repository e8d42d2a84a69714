/* The store would answer a useless command correctly, so no oracle notices a workload that has
 * decayed into errors. This checks what kernel/kv/sample.h and struct octo_workload promise. */
#include "tests/drills/clients/clients.h"

#define SAMPLES       1400u /* The rarest command is missing from these in one of 10^10 drills. */
#define COMMAND_BYTES 4096u
#define KEYS          16u
#define CALL(name)    (1ull << OCTO_KV_CALL_##name)

#define REGISTER_CALLS \
    (CALL(GET) | CALL(SET) | CALL(DEL) | CALL(GETDEL) | CALL(APPEND) | CALL(GETSET) | CALL(DELIFEQ))
#define COUNTING_CALLS (CALL(INCRBY) | CALL(DECRBY))
#define OTHER_CALLS                                                                              \
    (COUNTING_CALLS | CALL(DBSIZE) | CALL(SCAN) | CALL(PEXPIRE) | CALL(PERSIST) | CALL(PSETEX) | \
     CALL(MSET) | CALL(MGET) | CALL(EXISTS))

/* Returns KEYS for any other key than "key0" .. "keyf". */
static uint32_t key_number(const uint8_t *key, uint32_t size)
{
    static const char digits[] = "0123456789abcdef";
    const char *const digit =
        size == 4 && memcmp(key, "key", 3) == 0 ? memchr(digits, key[3], sizeof digits) : NULL;

    return digit != NULL ? (uint32_t)(digit - digits) : KEYS;
}

static bool letters_within(const uint8_t *text, uint32_t size, uint8_t first, uint8_t last)
{
    while (size > 0 && text[size - 1] >= first && text[size - 1] <= last)
        size--;
    return size == 0;
}

static bool recurs(const uint8_t *value, uint32_t size)
{
    return size > 0 && value[0] >= 'A' && value[0] <= 'H' &&
           letters_within(value, size, value[0], value[0]);
}

static struct octo_kv_command plain_sample(struct drill *drill,
                                           const struct octo_workload *workload, uint64_t random,
                                           struct octo_buffer out)
{
    struct octo_kv_command command = {.op = OCTO_KV_GET};

    (void)drill_draw(drill, 1);
    octo_machine_kv.sample(workload, random, drill->bits, &out);
    drill_require(out.size <= out.capacity &&
                      octo_kv_decode(out.bytes, out.size, &command) == OCTO_ERR_OK,
                  "generates no valid command");
    return command;
}

static void plain_judge(const struct octo_workload *workload, const struct octo_kv_command *command)
{
    const bool sized = command->op == OCTO_KV_SET && workload->value_bytes != 0;

    drill_require(key_number(command->key, command->key_size) <
                      (workload->keys - 1 < KEYS ? workload->keys : KEYS),
                  "generates a key outside of the workload");
    drill_require(recurs(command->value, command->value_size) ||
                      letters_within(command->value, command->value_size, 'a', 'p'),
                  "generates a value that is neither recurring nor unique");
    drill_require(!sized || command->value_size - 1 < workload->value_bytes,
                  "generates a value of another size than the workload's");
    drill_require(command->op != OCTO_KV_APPEND || command->value_size > 0,
                  "generates an APPEND without an effect");
    drill_require(command->op != OCTO_KV_CAS || recurs(command->expected, command->expected_size),
                  "generates a CAS that expects no recurring value");
    drill_require(!workload->mixed || (command->op == OCTO_KV_GET) == (workload->reads_ppm != 0),
                  "generates another share of reads than the workload's");
}

static void plains_check(struct drill *drill, struct octo_buffer out, struct octo_buffer small)
{
    uint32_t keys[OCTO_KV_APPEND + 1] = {0};
    uint32_t recurring = 0, unique = 0;

    for (uint32_t i = 0; i < SAMPLES; i++) {
        const struct octo_workload workload = {
            .mixed = i % 4 == 0,
            .reads_ppm = 1000000 * drill_draw(drill, 2),
            .keys = i % 2 == 0 ? drill_draw(drill, KEYS + 2) : 0,
            .value_bytes = i % 3 == 0 ? drill_draw(drill, 40) : 0,
            .calls = i % 4 == 0}; /* A workload with a share of reads has no Redis commands. */
        const uint64_t random = octo_mix(~drill->bits);
        const struct octo_kv_command one = plain_sample(drill, &workload, random, out);
        const struct octo_kv_command two = plain_sample(drill, &workload, random, small);
        plain_judge(&workload, &one);
        drill_require(one.op == two.op && memcmp(one.key, two.key, one.key_size) == 0,
                      "lets `choice` or the buffer select the operation or the key");
        keys[one.op] |= 1u << key_number(one.key, one.key_size);
        if (one.op == OCTO_KV_SET && one.value_size > 0 && workload.value_bytes == 0)
            *(recurs(one.value, one.value_size) ? &recurring : &unique) += 1;
    }
    for (uint32_t op = OCTO_KV_SET; op <= OCTO_KV_APPEND; op++)
        drill_require(__builtin_popcount(keys[op]) > (int)KEYS / 2,
                      "generates an operation for few keys or none");
    drill_require(recurring > 0 && unique > 0, "generates only one kind of value");
}

/* Returns the set of the calls. */
static uint64_t keys_judge(struct octo_kv_calls calls, uint32_t keys)
{
    uint64_t set = 0;

    while (calls.calls > 0) {
        const struct octo_kv_call_info *const info = octo_kv_calls_next(&calls);
        const uint64_t call = 1ull << info->call;
        set |= call;
        for (int32_t at = 1; info->first_key != 0 && calls.arguments > 0; at++) {
            const struct octo_kv_argument word = octo_kv_argument_next(&calls);
            const uint32_t key = key_number(word.bytes, word.size);
            if (at > 1 && (info->last_key > 0 || (at - 1) % info->key_step != 0))
                continue;
            drill_require((word.size == 4 && memcmp(word.bytes, "lock", 4) == 0) ||
                              (key < keys && ((call & REGISTER_CALLS) != 0 || key >= keys / 2)),
                          "generates a call for a key that it must leave alone");
        }
    }
    return set;
}

static void calls_check(struct drill *drill, struct octo_buffer out)
{
    const struct octo_workload workload = {.calls = true, .keys = drill_draw(drill, KEYS + 1)};
    struct octo_machine_context store = drill_store_init(drill_buffer(drill, 1u << 20));
    struct octo_buffer result = drill_buffer(drill, 1u << 16);
    uint64_t seen = 0, counted = 0;
    struct octo_kv_calls calls;

    for (uint32_t i = 0; i < SAMPLES; i++) {
        store.time += 1 + drill_draw(drill, 100 * OCTO_MS);
        octo_machine_kv.sample(&workload, octo_mix(drill->bits), octo_mix(~drill->bits), &out);
        drill_require(octo_kv_calls_open(out.bytes, out.size, &calls) == OCTO_ERR_OK,
                      "generates no valid command");
        const uint64_t set = keys_judge(calls, workload.keys != 0 ? workload.keys : KEYS);
        octo_machine_kv.apply(&store, out.bytes, out.size, &result);
        bool failed = false;
        for (uint32_t at = OCTO_KV_REPLIES_AT; at + 4 < result.size; at++)
            failed = failed || memcmp(result.bytes + at, "-ERR", 4) == 0;
        /* Only a counter can fail, if another call has written text to its key. */
        drill_require(!failed || (set & COUNTING_CALLS) != 0, "generates a call that it refuses");
        counted |= failed ? 0 : set;
        seen |= set;
    }
    drill_require(seen == (REGISTER_CALLS | OTHER_CALLS), "never generates one of its calls");
    drill_require(workload.keys - 1 < 3 || counted == seen, "generates a call in vain");
}

void drill_of_sampler(struct drill *drill)
{
    const struct octo_buffer out = drill_buffer(drill, COMMAND_BYTES);

    plains_check(drill, out, drill_buffer(drill, 32 + drill_draw(drill, 8)));
    calls_check(drill, out);
}

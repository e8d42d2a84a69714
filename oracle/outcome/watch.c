/* A transaction that follows WATCH must be executed if and only if no key has changed since any
 * WATCH that names it.
 *
 * The replay runs the same state machine as the nodes, so it cannot show that. This file knows
 * nothing of revisions. It reads the watched keys before and after every command, and notes which
 * commands name them. */
#include "oracle/outcome/state.h"

#define VALUE_BYTES 1024u         /* The values of watched keys are shorter than this. */
#define SPARE_BYTES (32u * 1024u) /* With less free memory, a write may evict watches. */

static struct octo_kv_calls calls_of(const struct octo_outcome_command *sent)
{
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(sent->bytes, sent->size, &calls) != OCTO_ERR_OK)
        calls = (struct octo_kv_calls){.calls = 0};
    return calls;
}

/* Returns watched_count if no client watches the key. */
static uint32_t key_find(const struct oracle_outcomes *outcomes, struct octo_kv_argument key)
{
    uint32_t i = 0;

    while (i < outcomes->watched_count &&
           (outcomes->watched[i].size != key.size ||
            memcmp(outcomes->watched[i].bytes, key.bytes, key.size) != 0))
        i++;
    return i;
}

void outcome_watch_sent(struct oracle_outcomes *outcomes, const struct octo_outcome_command *sent)
{
    if (sent->size <= OCTO_KV_CALLS_HEADER_BYTES || outcome_is_transaction(sent->bytes) ||
        sent->bytes[OCTO_KV_CALLS_HEADER_BYTES] != OCTO_KV_CALL_WATCH)
        return;
    struct octo_kv_calls calls = calls_of(sent);

    (void)octo_kv_calls_next(&calls);
    while (calls.arguments > 0 && outcomes->watched_count < OUTCOME_WATCHED_MAX) {
        const struct octo_kv_argument key = octo_kv_argument_next(&calls);
        if (key_find(outcomes, key) == outcomes->watched_count)
            outcomes->watched[outcomes->watched_count++] = key;
    }
}

bool outcome_watch_matches(const struct octo_outcome_command *sent, const uint8_t *bytes,
                           uint32_t size)
{
    struct octo_kv_calls calls = calls_of(sent);
    size_t from = 0;

    if (size != sent->size)
        return false;
    (void)octo_kv_calls_next(&calls);
    while (calls.arguments > 0) {
        (void)octo_kv_argument_next(&calls);
        const size_t revision = (size_t)(octo_kv_argument_next(&calls).bytes - sent->bytes);
        if (memcmp(sent->bytes + from, bytes + from, revision - from) != 0)
            return false;
        from = revision + OCTO_KV_REVISION_BYTES;
    }
    return memcmp(sent->bytes + from, bytes + from, size - from) == 0;
}

/* ---- The replay ------------------------------------------------------------------------------ */

static uint64_t key_look(const struct octo_machine_context *context,
                         const struct octo_kv_argument *key)
{
    uint8_t asked[VALUE_BYTES];
    uint8_t answer[VALUE_BYTES];
    struct octo_buffer command = {.bytes = asked, .capacity = sizeof asked};
    struct octo_buffer result = {.bytes = answer, .capacity = sizeof answer};

    if (octo_kv_calls_begin(&command, 0) != OCTO_ERR_OK ||
        octo_kv_calls_add(&command, OCTO_KV_CALL_GET, key, 1) != OCTO_ERR_OK ||
        octo_kv_calls_add(&command, OCTO_KV_CALL_PEXPIRETIME, key, 1) != OCTO_ERR_OK)
        return 0;
    octo_machine_kv.query(context, command.bytes, command.size, &result);
    return oracle_hash(result.bytes, result.size, 0);
}

void outcome_watches_observe(const struct octo_oracles *oracles, struct outcome_watches *watches,
                             const struct octo_machine_context *context, uint64_t moment)
{
    uint64_t keys = 0;
    uint64_t bytes = 0;

    if (oracles->outcomes == NULL || oracles->outcomes->watched_count == 0)
        return;
    octo_machine_kv.usage(context, &keys, &bytes);
    for (uint32_t i = 0; i < oracles->outcomes->watched_count; i++) {
        struct outcome_watched *key = &watches->keys[i];
        const uint64_t seen = key_look(context, &oracles->outcomes->watched[i]);
        if (seen != key->seen)
            key->changed = key->touched = moment;
        if (bytes + SPARE_BYTES > context->allocator->size)
            key->touched = moment + 1; /* The next command may do that. */
        key->seen = seen;
    }
}

/* Returns the number of the command at a position of the same connection, before `number`. */
static uint32_t earlier_find(const struct octo_oracles *oracles, uint32_t number, uint64_t position)
{
    while (outcome_command_at(oracles, number)->sent.position != position) {
        number = outcome_command_at(oracles, number)->previous;
        octo_assert(number != OUTCOME_NONE);
    }
    return number;
}

/* `calls` stands at the arguments of the call that verifies the keys. */
static void transaction_judge(struct octo_oracles *oracles, const struct outcome_watches *watches,
                              const struct outcome_executed *executed, struct octo_kv_calls calls,
                              const octo_index *effects)
{
    const uint8_t first = executed->result.bytes[OCTO_KV_REPLIES_AT];
    octo_index earliest = UINT64_MAX;
    bool touched = false;

    while (calls.arguments > 0 && !oracles->stopped) {
        const uint32_t i = key_find(oracles->outcomes, octo_kv_argument_next(&calls));
        const uint64_t position = octo_get_u64(octo_kv_argument_next(&calls).bytes);
        const octo_index since = effects[earlier_find(oracles, executed->number, position)];
        octo_assert(i < oracles->outcomes->watched_count);
        if (since == 0)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, executed->number,
                           "is a transaction that reaches the log although its WATCH has not");
        else if (first == '+' && watches->keys[i].changed > 2 * since + 1)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, executed->number,
                           "is a transaction that is executed although entry " SAY_ENTRY
                           " has changed a key that is watched since entry " SAY_ENTRY,
                           watches->keys[i].changed / 2, since);
        touched = touched || watches->keys[i].touched > 2 * since + 1;
        earliest = octo_min_u64(earliest, since);
    }
    if (first == '_' && !touched && !oracles->stopped)
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, executed->number,
                       "is a transaction that is aborted although no key has changed since its "
                       "WATCH in entry " SAY_ENTRY,
                       earliest);
}

void outcome_watches_executed(struct octo_oracles *oracles, struct outcome_watches *watches,
                              const struct outcome_executed *executed, const octo_index *effects,
                              octo_index index)
{
    const struct oracle_outcomes *outcomes = oracles->outcomes;
    const struct octo_outcome_command *sent = &outcome_command_at(oracles, executed->number)->sent;

    if (outcomes->watched_count == 0 || executed->result.size <= OCTO_KV_REPLIES_AT)
        return;
    const uint8_t first = executed->result.bytes[OCTO_KV_REPLIES_AT];
    struct octo_kv_calls calls = calls_of(sent);

    while (calls.calls > 0) {
        const struct octo_kv_call_info *info = octo_kv_calls_next(&calls);
        if (info->call == OCTO_KV_CALL_WATCH && sent->guarded)
            transaction_judge(oracles, watches, executed, calls, effects);
        if (info->call == OCTO_KV_CALL_WATCH || (info->flags & OCTO_KV_READ) != 0)
            continue;
        /* A plain SET is a change even if the key had the same value. */
        const bool sets = info->call == OCTO_KV_CALL_SET && calls.arguments == 2 && first == '+';
        for (uint32_t at = 0; calls.arguments > 0; at++) {
            const uint32_t i = key_find(outcomes, octo_kv_argument_next(&calls));
            if (i < outcomes->watched_count)
                watches->keys[i].touched = octo_max_u64(watches->keys[i].touched, 2 * index + 1);
            if (i < outcomes->watched_count && sets && at == 0)
                watches->keys[i].changed = 2 * index + 1;
        }
    }
}

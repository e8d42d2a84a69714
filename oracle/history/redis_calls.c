/* Converts Redis commands on the key-value machine to operations on registers.
 *
 * A command qualifies if it is a single call on one key, and its write does not expire. INCR does
 * not qualify, because its effect, when the reply is lost, depends on the previous number. A key
 * that any other command may have written is left out of the history altogether. The replay of the
 * log checks it instead (oracle/replay.c). */
#include "oracle/oracle_state.h"

static bool word_is(struct octo_kv_argument argument, const char *word)
{
    for (uint32_t i = 0; i < argument.size; i++) {
        if (word[i] == '\0' || (argument.bytes[i] | 0x20) != (uint8_t)word[i])
            return false;
    }
    return word[argument.size] == '\0';
}

static struct octo_history_value value_of(struct octo_kv_argument argument)
{
    return octo_history_value(argument.bytes, argument.size);
}

/* Converts the options of SET. Returns false for an option that a register does not have. */
static bool set_history(struct octo_kv_calls *call, struct octo_history_operation *history)
{
    history->kind = OCTO_HISTORY_WRITE;
    if (call->arguments == 0)
        return true;
    const struct octo_kv_argument option = octo_kv_argument_next(call);
    history->kind = OCTO_HISTORY_CAS;
    history->expected = octo_history_absent();
    if (call->arguments == 0)
        return word_is(option, "nx");
    if (call->arguments > 1 || !word_is(option, "ifeq"))
        return false;
    history->expected = value_of(octo_kv_argument_next(call));
    return true;
}

/* Describes the call's effect as far as it is known without the reply. */
static bool call_history(uint32_t name, struct octo_kv_calls *call,
                         struct octo_history_operation *history)
{
    const struct octo_kv_argument key = octo_kv_argument_next(call);

    history->key = oracle_hash(key.bytes, key.size, 0);
    history->value = octo_history_absent();
    if (name == OCTO_KV_CALL_GET) {
        history->kind = OCTO_HISTORY_READ;
    } else if (name == OCTO_KV_CALL_DEL || name == OCTO_KV_CALL_GETDEL) {
        history->kind = OCTO_HISTORY_DELETE;
        return call->arguments == 0;
    } else if (name == OCTO_KV_CALL_DELIFEQ) {
        history->kind = OCTO_HISTORY_CAS;
        history->expected = value_of(octo_kv_argument_next(call));
    } else if (name == OCTO_KV_CALL_APPEND || name == OCTO_KV_CALL_GETSET) {
        history->kind = name == OCTO_KV_CALL_APPEND ? OCTO_HISTORY_APPEND : OCTO_HISTORY_WRITE;
        history->value = value_of(octo_kv_argument_next(call));
    } else if (name == OCTO_KV_CALL_SET) {
        history->value = value_of(octo_kv_argument_next(call));
        return set_history(call, history);
    } else {
        return false;
    }
    return true;
}

static void key_unjudged(struct octo_oracles *oracles, struct octo_kv_argument key)
{
    const uint64_t hash = oracle_hash(key.bytes, key.size, 0);

    if (oracles->unjudged_count > ORACLE_UNJUDGED_MAX || oracle_key_unjudged(oracles, hash))
        return;
    if (oracles->unjudged_count < ORACLE_UNJUDGED_MAX)
        oracles->unjudged[oracles->unjudged_count] = hash;
    oracles->unjudged_count++;
}

bool oracle_key_unjudged(const struct octo_oracles *oracles, uint64_t key)
{
    if (oracles->unjudged_count > ORACLE_UNJUDGED_MAX)
        return true;
    for (uint32_t i = 0; i < oracles->unjudged_count; i++) {
        if (oracles->unjudged[i] == key)
            return true;
    }
    return false;
}

/* Leaves all keys that the calls may write out of the history. */
static void keys_unjudged(struct octo_oracles *oracles, struct octo_kv_calls calls)
{
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        if (info->call == OCTO_KV_CALL_FLUSHDB)
            oracles->unjudged_count = ORACLE_UNJUDGED_MAX + 1;
        if ((info->flags & OCTO_KV_READ) != 0 || info->first_key == 0 ||
            info->call == OCTO_KV_CALL_WATCH)
            continue;
        while (calls.arguments > 0) {
            key_unjudged(oracles, octo_kv_argument_next(&calls));
            if (info->last_key > 0)
                break;
            if (info->key_step > 1 && calls.arguments > 0)
                octo_kv_argument_next(&calls);
        }
    }
}

bool oracle_calls_history(struct octo_oracles *oracles, struct octo_history_operation *history,
                          const uint8_t *command, uint32_t size, uint8_t *call)
{
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(command, size, &calls) != OCTO_ERR_OK)
        return false;
    const struct octo_kv_calls all = calls;
    const struct octo_kv_call_info *info = octo_kv_calls_next(&calls);
    if (calls.calls == 0 && octo_kv_call_arity_ok(info, calls.arguments) && info->first_key != 0 &&
        call_history(info->call, &calls, history)) {
        *call = info->call;
        return true;
    }
    keys_unjudged(oracles, all);
    return false;
}

/* The bytes of a RESP string. */
static struct octo_kv_argument string_of(const uint8_t *reply, uint32_t size)
{
    uint32_t at = 0;

    while (at < size && reply[at] != '\n')
        at++;
    if (size < at + 3)
        return (struct octo_kv_argument){NULL, 0};
    return (struct octo_kv_argument){reply + at + 1, size - at - 3};
}

bool oracle_calls_result(struct octo_history_operation *history, uint8_t call,
                         const uint8_t *result, uint32_t size)
{
    struct octo_kv_replies replies;

    history->outcomes = 0; /* an invalid result matches no outcome */
    if (octo_kv_replies_read(result, size, &replies) != OCTO_ERR_OK)
        return true;
    if (replies.status != OCTO_KV_OK || replies.bytes[0] == '-')
        return false;
    const bool none = replies.bytes[0] == '_';
    const bool zero = replies.size >= 2 && memcmp(replies.bytes, ":0", 2) == 0;
    const struct octo_history_value seen =
        none ? octo_history_absent() : value_of(string_of(replies.bytes, replies.size));

    history->outcomes = OCTO_OUTCOME_OK;
    if (call == OCTO_KV_CALL_GET) {
        history->value = seen;
        history->outcomes = none ? OCTO_OUTCOME_MISSING : OCTO_OUTCOME_OK;
    } else if (call == OCTO_KV_CALL_GETSET || call == OCTO_KV_CALL_GETDEL) {
        history->kind = OCTO_HISTORY_CAS; /* the previous value is now known */
        history->expected = seen;
    } else if (call == OCTO_KV_CALL_DEL) {
        history->outcomes = zero ? OCTO_OUTCOME_MISSING : OCTO_OUTCOME_OK;
    } else if (history->kind == OCTO_HISTORY_CAS && (none || zero)) {
        history->outcomes = OCTO_OUTCOME_MISSING | OCTO_OUTCOME_DIFFERENT;
    }
    return true;
}

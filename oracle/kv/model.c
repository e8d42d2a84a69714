/* Predicts the result of a whole command, and compares the state machine with the model. */
#include "oracle/kv/state.h"

#include <inttypes.h>
#include <stdio.h>

#define ABORTED       "-EXECABORT Transaction discarded because of: "
#define QUOTED_BYTES  100u
#define CONTEXT_BYTES 16u /* A report shows this much before the first difference. */

/* ---- Predictions ----------------------------------------------------------------------------- */

static enum octo_kv_status plain_predict(struct model_run *run,
                                         const struct octo_kv_command *command)
{
    struct kv_model *model = run->model;
    const struct octo_kv_argument key = {command->key, command->key_size};
    const struct model_value *old = command->op == OCTO_KV_SET ? NULL : oracle_kv_get(model, key);
    struct model_write write = {.text = {command->value, command->value_size}};

    switch (command->op) {
    case OCTO_KV_GET:
        if (old->text.size >= run->actual->capacity)
            return OCTO_KV_TOO_LARGE;
        oracle_kv_say_bytes(model, old->text.bytes, old->text.size);
        return old->exists ? OCTO_KV_OK : OCTO_KV_MISSING;
    case OCTO_KV_DEL:
        return oracle_kv_delete(model, key) ? OCTO_KV_OK : OCTO_KV_MISSING;
    case OCTO_KV_CAS:
        if (!oracle_kv_equals(old,
                              (struct octo_kv_argument){command->expected, command->expected_size}))
            return old->exists ? OCTO_KV_DIFFERENT : OCTO_KV_MISSING;
        break;
    case OCTO_KV_APPEND:
        if (old->text.size + write.text.size > OCTO_KV_VALUE_MAX)
            return OCTO_KV_TOO_LARGE;
        write.appends = true;
        write.expiry_ms = old->expiry_ms;
        break;
    case OCTO_KV_SET:
        break;
    }
    return oracle_kv_put(model, key, write) ? OCTO_KV_OK : OCTO_KV_TOO_LARGE;
}

/* Returns the reason for which the state machine has aborted the transaction, if the present call
 * can cause that in a way that the model does not predict (model.h). It is empty for WATCH. */
static const char *abort_granted(const struct model_run *run)
{
    const uint8_t *reply = run->actual->bytes + OCTO_KV_REPLIES_AT;

    if (run->actual->size <= OCTO_KV_REPLIES_AT || octo_get_u16(run->actual->bytes + 1) != 0)
        return NULL;
    if (run->actual->size <= OCTO_KV_REPLIES_AT + strlen(ABORTED))
        return run->info->call == OCTO_KV_CALL_WATCH ? "" : NULL;
    if (reply[strlen(ABORTED)] == (uint8_t)oracle_kv_no_memory[0])
        return run->info->call == OCTO_KV_CALL_FLUSHDB ? oracle_kv_no_memory : NULL;
    return run->info->call == OCTO_KV_CALL_SCAN ? oracle_kv_no_space : NULL;
}

static void transaction_abort(struct model_run *run, const char *reason)
{
    oracle_kv_journal_end(run->model, true);
    run->model->expected.size = OCTO_KV_REPLIES_AT;
    run->error = reason;
    if (reason[0] == '\0')
        oracle_kv_say(run, "_\r\n");
    else
        oracle_kv_say_error(run, ABORTED);
}

/* Returns the number of calls that are executed. */
static uint16_t calls_predict(struct model_run *run)
{
    struct kv_model *model = run->model;
    const bool atomic = (run->calls.flags & OCTO_KV_CALLS_ALL) != 0;
    uint16_t done = 0;

    model->expected.size = OCTO_KV_REPLIES_AT;
    model->journaling = atomic;
    for (; run->calls.calls > 0; done++) {
        const uint32_t reply_at = model->expected.size;
        run->info = octo_kv_calls_next(&run->calls);
        oracle_kv_call(run);
        const bool fatal = run->error == oracle_kv_no_memory || run->error == oracle_kv_no_space;
        const char *reason = !atomic ? NULL : fatal ? run->error : abort_granted(run);
        if (reason != NULL) {
            transaction_abort(run, reason);
            return 0;
        }
        if (run->error == NULL)
            continue;
        model->expected.size = reply_at;
        if (run->error == oracle_kv_no_space && done > 0)
            break;
        oracle_kv_say_error(run, "-");
    }
    oracle_kv_journal_end(model, false);
    return done;
}

static enum octo_kv_status predict(struct model_run *run, struct octo_kv_argument command,
                                   bool query)
{
    struct octo_kv_command plain;

    if (command.size == 0 || command.bytes[0] != OCTO_KV_CALLS) {
        if (octo_kv_decode(command.bytes, command.size, &plain) != OCTO_ERR_OK ||
            (query && plain.op != OCTO_KV_GET))
            return OCTO_KV_MALFORMED;
        /* The three parts end the command. The decoder is not trusted to find them. */
        plain.expected = command.bytes + command.size - plain.expected_size;
        plain.value = plain.expected - plain.value_size;
        plain.key = plain.value - plain.key_size;
        return plain_predict(run, &plain);
    }
    if (octo_kv_calls_open(command.bytes, command.size, &run->calls) != OCTO_ERR_OK)
        return OCTO_KV_MALFORMED;
    for (struct octo_kv_calls calls = run->calls; calls.calls > 0;) {
        const struct octo_kv_call_info *info = octo_kv_calls_next(&calls);
        if (octo_kv_call_version(info->call) > run->version ||
            (query && (info->flags & OCTO_KV_READ) == 0))
            return OCTO_KV_MALFORMED;
    }
    if (run->actual->capacity < OCTO_KV_RESULT_MIN)
        return OCTO_KV_TOO_LARGE;
    octo_put_u16(run->model->expected.bytes + 1, calls_predict(run));
    return OCTO_KV_OK;
}

/* ---- Reports --------------------------------------------------------------------------------- */

struct quoted {
    char text[QUOTED_BYTES];
};

/* Appends as much as fits. Line ends become spaces, and other control bytes numbers. */
static void quote(struct quoted *quoted, const char *before, const uint8_t *bytes, uint32_t size)
{
    size_t at = strlen(quoted->text);

    at += (size_t)snprintf(quoted->text + at, QUOTED_BYTES - at, "%s", before);
    for (uint32_t i = 0; i < size && at < QUOTED_BYTES; i++) {
        const int byte = bytes[i] == '\n' ? ' ' : bytes[i];
        if (byte != '\r')
            at += (size_t)snprintf(quoted->text + at, QUOTED_BYTES - at,
                                   byte >= ' ' && byte <= '~' ? "%c" : "<%d>", byte);
    }
}

static struct quoted command_quote(struct octo_kv_argument command)
{
    static const char *const names[] = {"", "set ", "get ", "del ", "cas ", "append "};
    struct quoted quoted = {""};
    struct octo_kv_command plain;
    struct octo_kv_calls calls;

    if (command.size == 0)
        return (struct quoted){"the passing of time"};
    if (octo_kv_decode(command.bytes, command.size, &plain) == OCTO_ERR_OK) {
        quote(&quoted, names[plain.op], plain.key, plain.key_size);
        return quoted;
    }
    if (octo_kv_calls_open(command.bytes, command.size, &calls) != OCTO_ERR_OK)
        return (struct quoted){"a malformed command"};
    for (const char *before = calls.flags != 0 ? "multi; " : ""; calls.calls > 0; before = "; ") {
        const char *name = octo_kv_calls_next(&calls)->name;
        quote(&quoted, before, (const uint8_t *)name, (uint32_t)strlen(name));
        while (calls.arguments > 0) {
            const struct octo_kv_argument word = octo_kv_argument_next(&calls);
            quote(&quoted, " ", word.bytes, word.size);
        }
    }
    return quoted;
}

__attribute__((cold)) static void difference_report(struct kv_model *model,
                                                    struct octo_kv_argument command,
                                                    const struct octo_buffer *actual)
{
    const struct octo_buffer *expected = &model->expected;
    struct quoted got = {""};
    struct quoted wanted = {""};
    uint32_t from = 0;

    while (from < actual->size && from < expected->size &&
           actual->bytes[from] == expected->bytes[from])
        from++;
    from -= (uint32_t)octo_min_u64(from, CONTEXT_BYTES);
    quote(&got, from > 0 ? "..." : "", actual->bytes + from, actual->size - from);
    quote(&wanted, from > 0 ? "..." : "", expected->bytes + from, expected->size - from);
    const struct quoted asked = command_quote(command);
    (void)snprintf(model->why, sizeof model->why, "'%s' gives '%s' instead of '%s'", asked.text,
                   got.text, wanted.text);
}

/* ---- Comparisons ----------------------------------------------------------------------------- */

static bool stopped(const struct kv_model *model)
{
    return model->exhausted || model->why[0] != '\0';
}

static void result_check(struct model_run *run, struct octo_kv_argument command, bool query)
{
    struct kv_model *model = run->model;
    struct octo_buffer *expected = &model->expected;
    const struct octo_buffer *actual = run->actual;

    if (stopped(model) || !oracle_kv_reserve(model, expected, actual->capacity + 1))
        return;
    expected->size = 1;
    expected->bytes[0] = (uint8_t)predict(run, command, query);
    if (actual->capacity > 0 && !model->exhausted &&
        (actual->size != expected->size ||
         memcmp(actual->bytes, expected->bytes, actual->size) != 0))
        difference_report(model, command, actual);
}

static void key_check(struct kv_model *model, const struct model_key *key)
{
    const struct octo_kv_argument name = {key->name, key->name_size};
    struct octo_machine_context context = *model->machine;
    struct octo_buffer *probe = &model->probe;

    if (stopped(model) ||
        !oracle_kv_reserve(model, probe,
                           OCTO_KV_CALLS_HEADER_BYTES +
                               2 * (uint32_t)octo_kv_call_bytes(1, name.size)) ||
        !oracle_kv_reserve(model, &model->probed, key->value.text.size + OCTO_KV_RESULT_MIN))
        return;
    const bool encoded =
        octo_kv_calls_begin(probe, 0) == OCTO_ERR_OK &&
        octo_kv_calls_add(probe, OCTO_KV_CALL_GET, &name, 1) == OCTO_ERR_OK &&
        octo_kv_calls_add(probe, OCTO_KV_CALL_PEXPIRETIME, &name, 1) == OCTO_ERR_OK;
    octo_assert(encoded);
    context.version = octo_machine_kv.version; /* Version 1 has no PEXPIRETIME. */
    octo_machine_kv.query(&context, probe->bytes, probe->size, &model->probed);
    struct model_run run = {model, &model->probed, context.time, .version = context.version};
    result_check(&run, (struct octo_kv_argument){probe->bytes, probe->size}, true);
}

static void count_check(struct kv_model *model, struct octo_kv_argument command)
{
    uint64_t count = 0;
    uint64_t bytes = 0;

    octo_machine_kv.usage(model->machine, &count, &bytes);
    if (count == model->count || stopped(model))
        return;
    const struct quoted cause = command_quote(command);
    (void)snprintf(model->why, sizeof model->why,
                   "'%s' leaves %" PRIu64 " keys instead of %" PRIu64, cause.text, count,
                   model->count);
}

void oracle_kv_init(struct kv_model *model, const struct octo_machine_context *machine,
                    struct octo_arena *arena)
{
    *model = (struct kv_model){
        .arena = arena, .machine = machine, .empty_bytes = machine->allocator->used};
}

void oracle_kv_applied(struct kv_model *model, struct octo_kv_argument command,
                       const struct octo_buffer *result)
{
    struct model_run run = {model, result, model->machine->time,
                            .version = model->machine->version};

    model->now_ms = run.time / OCTO_MS;
    oracle_kv_expire(model, model->now_ms);
    if (command.size > 0)
        result_check(&run, command, false);
    count_check(model, command);
    while (model->unseen != NULL) {
        struct model_key *key = model->unseen;
        model->unseen = key->next_unseen;
        key->unseen = false;
        key_check(model, key);
    }
}

void oracle_kv_idle(struct kv_model *model)
{
    if (model->machine->time / OCTO_MS < model->quiet_ms)
        return;
    oracle_kv_expire(model, model->machine->time / OCTO_MS);
    count_check(model, (struct octo_kv_argument){NULL, 0});
}

void oracle_kv_queried(struct kv_model *model, struct octo_kv_argument command, octo_time_ns time,
                       const struct octo_buffer *result)
{
    struct model_run run = {model, result, time, .version = model->machine->version};

    result_check(&run, command, true);
}

void oracle_kv_compare(struct kv_model *model)
{
    for (const struct model_key *key = model->keys; key != NULL; key = key->next)
        key_check(model, key);
}

/* The model's replies, in RESP3. The space that a reply needs decides which calls are executed, so
 * it is part of the replicated behaviour and cannot change within a version. */
#include "oracle/kv/state.h"
#include "oracle/outcome/outcome.h"

#define STRING_EXTRA_BYTES 16u /* A string needs this much space besides its bytes. */

struct octo_kv_argument oracle_kv_decimal(uint8_t space[MODEL_NUMBER_BYTES], int64_t number)
{
    uint32_t at = MODEL_NUMBER_BYTES;

    for (int64_t rest = number; rest != 0 || at == MODEL_NUMBER_BYTES; rest /= 10)
        space[--at] = (uint8_t)(number < 0 ? '0' - rest % 10 : '0' + rest % 10);
    if (number < 0)
        space[--at] = '-';
    return (struct octo_kv_argument){space + at, MODEL_NUMBER_BYTES - at};
}

void oracle_kv_say_bytes(struct kv_model *model, const void *bytes, size_t size)
{
    struct octo_buffer *expected = &model->expected;

    octo_assert(size <= expected->capacity - expected->size);
    if (size > 0)
        memcpy(expected->bytes + expected->size, bytes, size);
    expected->size += (uint32_t)size;
}

void oracle_kv_say(struct model_run *run, const char *text)
{
    oracle_kv_say_bytes(run->model, text, strlen(text));
}

void oracle_kv_say_number(struct model_run *run, const char *type, int64_t number)
{
    uint8_t space[MODEL_NUMBER_BYTES];
    const struct octo_kv_argument text = oracle_kv_decimal(space, number);

    oracle_kv_say_bytes(run->model, type, 1);
    oracle_kv_say_bytes(run->model, text.bytes, text.size);
    oracle_kv_say_bytes(run->model, "\r\n", 2);
}

void oracle_kv_say_value(struct model_run *run, const struct model_value *value)
{
    const uint32_t needs =
        value->exists ? value->text.size + STRING_EXTRA_BYTES : MODEL_REPLY_BYTES;

    oracle_kv_fail(run, run->model->expected.size + needs > run->actual->capacity,
                   oracle_kv_no_space);
    if (run->error != NULL)
        return;
    if (!value->exists) {
        oracle_kv_say(run, "_\r\n");
        return;
    }
    oracle_kv_say_number(run, "$", value->text.size);
    oracle_kv_say_bytes(run->model, value->text.bytes, value->text.size);
    oracle_kv_say_bytes(run->model, "\r\n", 2);
}

void oracle_kv_say_error(struct model_run *run, const char *prefix)
{
    const char *text = run->error == oracle_kv_no_space && run->version < 2
                           ? "ERR the reply is longer than a result may be here"
                           : run->error;
    const char *mark = strchr(text, '%');

    oracle_kv_say(run, prefix);
    if (mark != NULL) {
        oracle_kv_say_bytes(run->model, text, (size_t)(mark - text));
        if (run->detail.bytes == NULL)
            oracle_kv_say(run, run->info->name);
        for (size_t i = 0; run->detail.bytes != NULL && i < run->detail.size &&
                           i + strlen(text) + 3 < MODEL_REPLY_BYTES;
             i++) {
            const char *byte = (const char *)run->detail.bytes + i;
            oracle_kv_say_bytes(run->model, *byte == '\r' || *byte == '\n' ? " " : byte, 1);
        }
    }
    oracle_kv_say(run, mark != NULL ? mark + 1 : text);
    oracle_kv_say(run, "\r\n");
}

struct octo_kv_argument oracle_kv_say_actual(struct model_run *run)
{
    const struct octo_buffer *actual = run->actual;
    const uint32_t at = run->model->expected.size;
    uint32_t size = 0;

    if (at >= actual->size || octo_get_u16(actual->bytes + 1) == 0 ||
        octo_reply_scan(actual->bytes + at, actual->size - at, 3, &size) != OCTO_REPLY_COMPLETE)
        return (struct octo_kv_argument){NULL, 0};
    oracle_kv_say_bytes(run->model, actual->bytes + at, size);
    return (struct octo_kv_argument){actual->bytes + at, size};
}

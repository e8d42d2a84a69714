/* The value of an answer is read in the one shape that its operation allows. A NULL in place of a
 * value of JSON is an absent member. */
#include "sim/workload/generated/answer.h"
#include "common/text/text.h"
#include "common/text_file/text_file.h"
#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/workload/generated/exact_json.h"
#include "sim/workload/generated/store_text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#define BLANKS        " \t\r"
#define EXCERPT_BYTES 21u /* of a text that Octo has not written */

/* In a history, an error must not look like an operation, so no word of it begins with a colon. */
void answer_error_set(struct answer *answer, const char *text)
{
    char *const error = answer->error;
    size_t size = 0;

    for (; *text != '\0' && size + 1 < ANSWER_TEXT_BYTES; text++) {
        const char byte = (char)((unsigned char)*text < ' ' || *text == 0x7f ? ' ' : *text);
        if ((byte != ' ' && byte != ':') || (size > 0 && error[size - 1] != ' '))
            error[size++] = byte;
    }
    while (size > 0 && (error[size - 1] == ' ' || (*text != '\0' && (error[size - 1] & 0x80) != 0)))
        size--;
    error[size] = '\0';
}

/* The error may be any value. */
static void error_take(const json_t *json, struct answer *answer)
{
    const bool counts = json != NULL && answer->type != ANSWER_OK && !json_is_null(json);
    char *const dump = counts && !json_is_string(json) ? json_dumps(json, JSON_ENCODE_ANY) : NULL;
    const char *const text = exact_json_number(json) != NULL ? exact_json_number(json)
                             : dump != NULL                  ? dump
                                                             : json_string_value(json);

    for (char *at = dump; at != NULL && (at = strstr(at, "\"\\u0000")) != NULL; at++)
        memset(at + 1, ' ', strlen("\\u0000")); /* the mark of a number */
    answer_error_set(answer, counts && text != NULL ? text : "");
    free(dump);
}

/* ---- Values ---------------------------------------------------------------------------------- */

static int64_t *number_append(struct answer *answer)
{
    answer->numbers = array_grown(answer->numbers, answer->count, sizeof *answer->numbers);
    return &answer->numbers[answer->count++];
}

static bool number_add(const json_t *json, struct answer *answer)
{
    *number_append(answer) = json_integer_value(json);
    return json_is_integer(json);
}

static bool offset_add(const json_t *json, struct answer *answer)
{
    return number_add(json, answer) && json_integer_value(json) >= 0;
}

static bool record_add(const json_t *json, struct answer *answer)
{
    return json_array_size(json) == 2 && offset_add(json_array_get(json, 0), answer) &&
           number_add(json_array_get(json, 1), answer);
}

/* Quotes the innermost part of a value that is wrong, in `error`. It returns false. */
static bool part_refuse(const char *part, const json_t *json, struct answer *answer)
{
    constexpr size_t HEAD_BYTES = 36;
    constexpr size_t TAIL_BYTES = 20;
    char *const dump = answer->error[0] == '\0' && json != NULL
                           ? json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_ENSURE_ASCII)
                           : NULL;

    if (dump == NULL)
        return false;
    for (char *at = dump; (at = strstr(at, "\"\\u0000")) != NULL;) { /* the mark of a number */
        const char *const number = at + strlen("\"\\u0000"), *const end = strchr(number, '"');
        at = (char *)memmove(at, number, (size_t)(end - number)) + (end - number);
        memmove(at, end + 1, strlen(end + 1) + 1);
    }
    const size_t size = strlen(dump);
    const bool is_long = size > HEAD_BYTES + TAIL_BYTES;
    (void)snprintf(answer->error, sizeof answer->error, "; %.32s is %.*s%s%.*s", part,
                   (int)(HEAD_BYTES + (is_long ? 0 : TAIL_BYTES)), dump, is_long ? "..." : "",
                   (int)TAIL_BYTES, dump + size - (is_long ? TAIL_BYTES : 0));
    free(dump);
    return false;
}

static bool item_refuse(const json_t *list, size_t index, struct answer *answer)
{
    char part[32];

    (void)snprintf(part, sizeof part, "item %zu", index + 1);
    return part_refuse(part, json_array_get(list, index), answer);
}

/* Go writes an empty list as null. */
static bool list_add(const json_t *json, bool (*item_add)(const json_t *, struct answer *),
                     struct answer *answer)
{
    for (size_t i = 0; i < json_array_size(json); i++) {
        if (!item_add(json_array_get(json, i), answer))
            return item_refuse(json, i, answer);
    }
    return json_is_array(json) || json_is_null(json);
}

static bool balance_add(int64_t account, const json_t *json, struct answer *answer)
{
    *number_append(answer) = account;
    *number_append(answer) = json_is_null(json) ? ANSWER_NULL : json_integer_value(json);
    return json_is_null(json) || json_is_integer(json);
}

static bool next_account_add(const json_t *json, struct answer *answer)
{
    return balance_add((int64_t)(answer->count / 2), json, answer);
}

static bool balances_add(json_t *json, struct answer *answer)
{
    const char *name;
    json_t *balance;

    json_object_foreach (json, name, balance) {
        char *end;
        const int64_t account = strtoll(name, &end, 10);
        if (end == name || *end != '\0' || account > GENERATED_NUMBER_MAX ||
            account < -GENERATED_NUMBER_MAX || !balance_add(account, balance, answer)) {
            json_t *const member = json_pack("{sO}", name, balance);
            (void)part_refuse("a member", member, answer);
            json_decref(member);
            return false;
        }
    }
    return json_is_object(json) || list_add(json, next_account_add, answer);
}

/* Reads a key or a value of a store. A long one is quoted from its damage on. */
static bool string_add(const json_t *json, bool is_key, struct answer *answer)
{
    if (!json_is_string(json) || exact_json_number(json) != NULL)
        return false;
    const char *const text = json_string_value(json);
    const size_t size = json_string_length(json);
    size_t damage = 0;
    *number_append(answer) =
        is_key ? store_key_number(text, size) : store_value_number(text, size, &damage);
    if (answer->numbers[answer->count - 1] >= 0 || answer->foreign[0] != '\0')
        return true;
    const size_t from = damage < EXCERPT_BYTES ? 0 : damage;
    char shown[EXCERPT_BYTES + 1] = "", place[44] = "";
    for (size_t i = 0; from + i < size && i < EXCERPT_BYTES; i++)
        shown[i] =
            isalnum((unsigned char)text[from + i]) || text[from + i] == '-' ? text[from + i] : '?';
    if (from > 0)
        (void)snprintf(place, sizeof place, ", wrong from offset %zu", from);
    (void)snprintf(answer->foreign, ANSWER_FOREIGN_BYTES, "%s%s%s (%zu bytes%s)",
                   from > 0 ? "..." : "", shown, from + EXCERPT_BYTES < size ? "..." : "", size,
                   place);
    return true;
}

static bool pair_add(const json_t *json, struct answer *answer)
{
    return json_array_size(json) == 2 && string_add(json_array_get(json, 0), true, answer) &&
           string_add(json_array_get(json, 1), false, answer);
}

static bool integer_is(const json_t *json, int64_t expected)
{
    return json_is_integer(json) && json_integer_value(json) == expected;
}

static bool string_is(const json_t *json, const char *expected)
{
    return json_is_string(json) && strcmp(json_string_value(json), expected) == 0;
}

static bool parts_add(const struct generated_op *op, const json_t *json, struct answer *answer)
{
    for (uint32_t i = 0; i < op->count; i++) {
        const struct generated_part *const part = &op->parts[i];
        const json_t *const item = json_array_get(json, i), *const value = json_array_get(item, 2);
        if (json_array_size(item) != 3 ||
            !string_is(json_array_get(item, 0), part->writes ? "append" : "r") ||
            !integer_is(json_array_get(item, 1), part->key) ||
            !(part->writes ? integer_is(value, part->value) : list_add(value, number_add, answer)))
            return item_refuse(json, i, answer);
        answer->ends[i] = answer->count;
    }
    return json_array_size(json) == op->count;
}

static bool has_read(const struct generated_op *op)
{
    bool reads = false;

    for (uint32_t i = 0; i < op->count; i++)
        reads |= !op->parts[i].writes;
    return reads;
}

/* Returns what the value of an `ok` has to be, or NULL if it is that. */
static const char *value_read(const struct generated_op *op, json_t *json, struct answer *answer)
{
    const bool given = json != NULL, null = json_is_null(json);

    switch (op->function) {
    case FUNCTION_READ:
    case FUNCTION_DEQUEUE:
    case FUNCTION_ABANDON:
    case FUNCTION_ACQUIRE:
        return (given ? null || number_add(json, answer) : op->function == FUNCTION_ACQUIRE)
                   ? NULL
                   : "an integer or null";
    case FUNCTION_READ_SET:
        return list_add(json, number_add, answer) ? NULL : "a list of integers";
    case FUNCTION_DELETE_KEY: /* A client that does not know these two may take them for reads. */
        return json_is_integer(json) ? "left out or null; an integer is the answer to a read"
                                     : NULL;
    case FUNCTION_REMOVE:
        return json_is_array(json) ? "left out or null; a list is the answer to a read" : NULL;
    case FUNCTION_SEND:
        return offset_add(json, answer) ? NULL : "the offset, an integer from 0";
    case FUNCTION_POLL:
        return list_add(json, record_add, answer) ? NULL
                                                  : "a list of [offset, value] with integers";
    case FUNCTION_TXN:
        return (given && !null ? parts_add(op, json, answer) : !has_read(op))
                   ? NULL
                   : "the operation's list, with a list of integers or null for each read";
    case FUNCTION_BALANCES:
        return balances_add(json, answer)
                   ? NULL
                   : "the balances as integers, such as {\"0\":95,\"1\":105} or [95,105]";
    case FUNCTION_GET:
        return null || string_add(json, false, answer) ? NULL : "a string or null";
    case FUNCTION_SCAN:
        return list_add(json, pair_add, answer) ? NULL : "a list of [key, value] with strings";
    case FUNCTION_LOCAL:
        json_decref(answer->state);
        answer->state = json_incref(json);
        return answer->state != NULL ? NULL : "the replica's state, as any JSON value";
    case FUNCTION_PUT:
    case FUNCTION_DELETE:
    case FUNCTION_BATCH:
    case FUNCTION_COMPACT:
    case FUNCTION_SYNC:
    case FUNCTION_REOPEN:
    case FUNCTION_TRANSFER:
    case FUNCTION_WRITE:
    case FUNCTION_CAS:
    case FUNCTION_ADD:
    case FUNCTION_ENQUEUE:
    case FUNCTION_RELEASE:
    case FUNCTION_COUNT:
        break;
    }
    return NULL;
}

static enum answer_result malformed(struct answer *answer, const char *what, const char *wanted)
{
    (void)snprintf(answer->error, sizeof answer->error, "%s%s", what, wanted);
    return ANSWER_MALFORMED;
}

/* Sets `op` of the answer, or else its `error`. */
static void id_match(const struct generated_op *const *ops, uint32_t count, const json_t *json,
                     struct answer *answer)
{
    const int64_t id = json_integer_value(json);

    if (!json_is_integer(json)) {
        (void)malformed(answer, json == NULL ? "'id' is missing" : "'id' is no integer",
                        "; with 'concurrency', an answer repeats the 'id' of its operation");
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        answer->op = ops[i]->id == id ? ops[i] : answer->op;
    if (answer->op == NULL)
        (void)snprintf(answer->error, sizeof answer->error,
                       "the 'id' %" PRId64 " is unknown or has been answered before; an "
                       "operation that is under way has the 'id' %u",
                       id, ops[0]->id);
}

static enum answer_result object_read(const struct generated_op *const *ops, uint32_t count,
                                      const json_t *json, const char *repeat, struct answer *answer)
{
    const json_t *const type = json_object_get(json, "type"), *const first =
                                                                  json_object_get(json, "first");
    json_t *const value = json_object_get(json, "value");

    if (!string_is(type, "ok") && !string_is(type, "fail") && !string_is(type, "info"))
        return ANSWER_OTHER_LINE;
    answer->type = string_is(type, "ok")     ? ANSWER_OK
                   : string_is(type, "fail") ? ANSWER_FAIL
                                             : ANSWER_INFO;
    answer->count = 0;
    answer->foreign[0] = '\0';
    memset(answer->ends, 0, sizeof answer->ends);
    if (count == 0)
        return malformed(answer, "it has no operation to answer; ",
                         "each gets one answer, and logs in JSON belong on standard error");
    if (ops[0]->id != 0)
        id_match(ops, count, json_object_get(json, "id"), answer);
    else
        answer->op = ops[0];
    const struct generated_op *const op = answer->op;
    if (op == NULL)
        return ANSWER_MALFORMED;
    if (repeat != NULL)
        return malformed(answer, "a member occurs twice: ", repeat);
    error_take(json_object_get(json, "error"), answer);
    if (answer->type == ANSWER_FAIL && op->function == FUNCTION_POLL && first != NULL &&
        !json_is_null(first) && !offset_add(first, answer))
        return malformed(answer, "'first' has to be an offset, an integer from 0", "");
    const char *const wanted = answer->type == ANSWER_OK ? value_read(op, value, answer) : NULL;
    if (wanted == NULL)
        return ANSWER_READ;
    char wrong[ANSWER_TEXT_BYTES];
    (void)part_refuse("it", value, answer);
    memcpy(wrong, answer->error, sizeof wrong);
    (void)malformed(answer,
                    value != NULL ? "'value' has to be " : "'value' is missing, and has to be ",
                    wanted);
    octo_append(answer->error, sizeof answer->error, "%s", wrong);
    return ANSWER_MALFORMED;
}

/* An answer that is only cut short may be the last words of a process that is killed. */
static bool has_two_answers(const char *line)
{
    const char *type = strstr(line, "\"type\"");

    if (type == NULL)
        return false;
    type += strlen("\"type\"");
    type += strspn(type, BLANKS ":");
    return (begins_with(type, "\"ok\"") || begins_with(type, "\"fail\"") ||
            begins_with(type, "\"info\"")) &&
           strstr(type, "\"type\"") != NULL;
}

enum answer_result answer_find(const struct generated_op *const *ops, uint32_t count,
                               const char *text, size_t size, struct answer *answer)
{
    char *const copy = malloc(size + 1);
    enum answer_result result = ANSWER_OTHER_LINE;
    bool repeats = false;
    json_error_t error = {};

    octo_assert(copy != NULL);
    *(char *)mempcpy(copy, size > 0 ? text : "", size) = '\0';
    answer->op = NULL;
    /* .NET begins its output with a byte-order mark. */
    const char *line = copy + (begins_with(copy, OCTO_TEXT_MARK) ? strlen(OCTO_TEXT_MARK) : 0);
    line += strspn(line, BLANKS);
    json_t *const json =
        *line == '{' ? exact_json_read(line, size - (size_t)(line - copy), &repeats, &error) : NULL;
    if (json != NULL)
        result = object_read(ops, count, json, repeats ? error.text : NULL, answer);
    else if (*line == '{' && count > 0 && ops[0]->id != 0 && has_two_answers(line))
        result = malformed(answer, "that is not one JSON object on a line of its own; ",
                           "threads have to print each answer under a lock");
    else if (*line == '{' && memmem(copy, size, "type", 4) != NULL)
        result = ANSWER_NOT_JSON;
    if (result == ANSWER_NOT_JSON)
        answer_error_set(answer, error.text);
    json_decref(json);
    free(copy);
    return result;
}

enum answer_result answer_read(const struct generated_op *op, const char *text, size_t size,
                               struct answer *answer)
{
    return answer_find(&op, op != NULL, text, size, answer);
}

void answer_free(struct answer *answer)
{
    free(answer->numbers);
    json_decref(answer->state);
    *answer = (struct answer){.numbers = NULL};
}

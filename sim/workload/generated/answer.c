/* A line is first checked against the grammar of JSON (RFC 8259). The value of an answer is then
 * read in the one shape that its operation allows. */
#include "sim/workload/generated/answer.h"
#include "common/text/read.h"
#include "sim/base/arrays.h"
#include "sim/workload/generated/store_text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#define EXCERPT_BYTES 21u /* of a text that Octo has not written */

/* ---- JSON ------------------------------------------------------------------------------------ */

struct json {
    const char *at, *end;
};

static char json_peek(struct json *json)
{
    while (json->at < json->end && (*json->at == ' ' || *json->at == '\t' || *json->at == '\r'))
        json->at++;
    return (char)(json->at < json->end ? *json->at : '\0');
}

static bool json_take(struct json *json, const char *token)
{
    const size_t size = strlen(token);

    (void)json_peek(json);
    if ((size_t)(json->end - json->at) < size || memcmp(json->at, token, size) != 0)
        return false;
    json->at += size;
    return true;
}

/* Moves past at most `most` bytes of a set, and returns how many there were. */
static size_t json_span(struct json *json, const char *set, size_t most)
{
    size_t count = 0;

    for (; count < most && json->at < json->end && *json->at != '\0' &&
           strchr(set, *json->at) != NULL;
         count++)
        json->at++;
    return count;
}

#define DIGITS "0123456789"

static bool string_skip(struct json *json)
{
    if (!json_take(json, "\""))
        return false;
    while (json->at < json->end && (unsigned char)*json->at >= ' ') {
        const char byte = *json->at++;
        if (byte == '"')
            return true;
        if (byte == '\\' && json_span(json, "\"\\/bfnrt", 1) == 0 &&
            (json_span(json, "u", 1) == 0 || json_span(json, DIGITS "abcdefABCDEF", 4) != 4))
            return false;
    }
    return false;
}

static bool number_skip(struct json *json)
{
    (void)json_span(json, "-", 1);
    if (json_span(json, "0", 1) == 0 && json_span(json, DIGITS, SIZE_MAX) == 0)
        return false;
    if (json_span(json, ".", 1) != 0 && json_span(json, DIGITS, SIZE_MAX) == 0)
        return false;
    if (json_span(json, "eE", 1) == 0)
        return true;
    (void)json_span(json, "+-", 1);
    return json_span(json, DIGITS, SIZE_MAX) != 0;
}

/* The depth is bounded. */
static bool value_skip(struct json *json, uint32_t depth)
{
    const char first = json_peek(json);

    if (first != '[' && first != '{')
        return first == '"' ? string_skip(json)
                            : json_take(json, "null") || json_take(json, "true") ||
                                  json_take(json, "false") || number_skip(json);
    const char *const closing = first == '[' ? "]" : "}";
    json->at++;
    if (json_take(json, closing))
        return true;
    do {
        if (depth == ANSWER_DEPTH_MAX ||
            (first == '{' && !(string_skip(json) && json_take(json, ":"))) ||
            !value_skip(json, depth + 1))
            return false;
    } while (json_take(json, ","));
    return json_take(json, closing);
}

/* The text must be valid JSON. */
static bool integer_take(struct json *json, int64_t *number)
{
    const bool negative = json_take(json, "-");
    const char *digit = json->at;

    if (json_span(json, DIGITS, SIZE_MAX) == 0 || json_span(json, ".eE", 1) != 0)
        return false;
    for (*number = 0; digit < json->at; digit++) {
        if (*number > (GENERATED_NUMBER_MAX - (*digit - '0')) / 10)
            return false;
        *number = 10 * *number + (*digit - '0');
    }
    *number = negative ? -*number : *number;
    return true;
}

static bool json_is(struct json json, const char *token)
{
    return json.at != NULL && json_take(&json, token) && json.at == json.end;
}

/* Copies a line, and decodes the escapes of letters, digits and '-' in its strings. No word, key or
 * value that an answer is compared with has any other character. Returns the size of the copy. */
static size_t escapes_decode(const char *text, size_t size, char *copy)
{
    bool quoted = false;
    size_t used = 0;

    for (struct json json = {text, text + size}; json.at < json.end;) {
        const char byte = *json.at++;
        struct json code = json;
        copy[used++] = byte;
        quoted ^= byte == '"';
        if (!quoted || byte != '\\' || json.at == json.end)
            continue;
        const bool is_code =
            json_span(&code, "u", 1) == 1 && json_span(&code, DIGITS "abcdefABCDEF", 4) == 4;
        char digits[5] = "";
        memcpy(digits, json.at + 1, is_code ? 4 : 0);
        const int letter = (int)strtol(digits, NULL, 16);
        if (letter == '-' || (letter < 0x80 && isalnum(letter))) {
            copy[used - 1] = (char)letter;
            json = code;
        } else {
            copy[used++] = *json.at++;
        }
    }
    return used;
}

/* ---- The members of an answer ---------------------------------------------------------------- */

enum member { MEMBER_TYPE, MEMBER_VALUE, MEMBER_ERROR, MEMBER_FIRST, MEMBER_ID, MEMBERS };

struct members {
    struct json of[MEMBERS]; /* `at` is NULL if the member is absent. */
    uint32_t repeated;       /* as bits */
};

/* Returns false if the line is not exactly one object. */
static bool members_find(struct json json, struct members *members)
{
    static const char *const names[MEMBERS] = {"\"type\"", "\"value\"", "\"error\"", "\"first\"",
                                               "\"id\""};

    if (!json_take(&json, "{"))
        return false;
    do {
        (void)json_peek(&json);
        struct json name = json;
        if (!string_skip(&json))
            return false;
        name.end = json.at;
        if (!json_take(&json, ":"))
            return false;
        (void)json_peek(&json);
        const char *const value = json.at;
        if (!value_skip(&json, 1))
            return false;
        for (enum member member = 0; member < MEMBERS; member++) {
            if (!json_is(name, names[member]))
                continue;
            members->repeated |= (uint32_t)(members->of[member].at != NULL) << member;
            members->of[member] = (struct json){value, json.at};
        }
    } while (json_take(&json, ","));
    return json_take(&json, "}") && json_peek(&json) == '\0' && json.at == json.end;
}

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
static void error_take(struct json json, struct answer *answer)
{
    char text[2 * ANSWER_TEXT_BYTES];
    size_t size = 0;

    if (json.at == NULL || answer->type == ANSWER_OK || json_is(json, "null"))
        json.end = json.at;
    else if (*json.at == '"')
        json = (struct json){json.at + 1, json.end - 1};
    for (; json.at != json.end && size + 1 < sizeof text; json.at++) {
        const bool escaped = *json.at == '\\' && json.at[1] != 'u';
        json.at += escaped;
        text[size++] = (char)(escaped && strchr("bfnrt", *json.at) != NULL ? ' ' : *json.at);
    }
    text[size] = '\0';
    answer_error_set(answer, text);
}

/* ---- Values ---------------------------------------------------------------------------------- */

static int64_t *number_append(struct answer *answer)
{
    answer->numbers = array_grown(answer->numbers, answer->count, sizeof *answer->numbers);
    return &answer->numbers[answer->count++];
}

static bool number_add(struct json *json, struct answer *answer)
{
    return integer_take(json, number_append(answer));
}

static bool offset_add(struct json *json, struct answer *answer)
{
    return number_add(json, answer) && answer->numbers[answer->count - 1] >= 0;
}

static bool record_add(struct json *json, struct answer *answer)
{
    return json_take(json, "[") && offset_add(json, answer) && json_take(json, ",") &&
           number_add(json, answer) && json_take(json, "]");
}

/* Go writes an empty list as null. */
static bool list_add(struct json *json, bool (*item_add)(struct json *json, struct answer *answer),
                     struct answer *answer)
{
    if (json_take(json, "null"))
        return true;
    if (!json_take(json, "["))
        return false;
    while (!json_take(json, "]")) {
        if (!item_add(json, answer))
            return false;
        (void)json_take(json, ",");
    }
    return true;
}

static bool balance_add(struct json *json, struct answer *answer)
{
    int64_t *const balance = number_append(answer);

    *balance = ANSWER_NULL;
    return json_take(json, "null") || integer_take(json, balance);
}

static bool next_account_add(struct json *json, struct answer *answer)
{
    const int64_t account = (int64_t)(answer->count / 2);

    *number_append(answer) = account;
    return balance_add(json, answer);
}

static bool balances_add(struct json *json, struct answer *answer)
{
    if (!json_take(json, "{"))
        return list_add(json, next_account_add, answer);
    while (!json_take(json, "}")) {
        if (!json_take(json, "\"") || !number_add(json, answer) || !json_take(json, "\"") ||
            !json_take(json, ":") || !balance_add(json, answer))
            return false;
        (void)json_take(json, ",");
    }
    return true;
}

/* Reads a key or a value of a store. A long one is quoted from its damage on. */
static bool string_add(struct json *json, bool is_key, struct answer *answer)
{
    if (json_peek(json) != '"')
        return false;
    const char *const text = json->at + 1;
    (void)string_skip(json);
    const size_t size = (size_t)(json->at - 1 - text);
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

static bool pair_add(struct json *json, struct answer *answer)
{
    return json_take(json, "[") && string_add(json, true, answer) && json_take(json, ",") &&
           string_add(json, false, answer) && json_take(json, "]");
}

static bool integer_is(struct json *json, int64_t expected)
{
    int64_t number;

    return integer_take(json, &number) && number == expected;
}

static bool parts_add(const struct generated_op *op, struct json *json, struct answer *answer)
{
    for (uint32_t i = 0; i < op->count; i++) {
        const struct generated_part *const part = &op->parts[i];
        if (!json_take(json, i == 0 ? "[" : ",") || !json_take(json, "[") ||
            !json_take(json, part->writes ? "\"append\"" : "\"r\"") || !json_take(json, ",") ||
            !integer_is(json, part->key) || !json_take(json, ",") ||
            !(part->writes ? integer_is(json, part->value) : list_add(json, number_add, answer)) ||
            !json_take(json, "]"))
            return false;
        answer->ends[i] = answer->count;
    }
    return json_take(json, "]");
}

static bool has_read(const struct generated_op *op)
{
    bool reads = false;

    for (uint32_t i = 0; i < op->count; i++)
        reads |= !op->parts[i].writes;
    return reads;
}

/* Returns what the value of an `ok` has to be, or NULL if it is that. */
static const char *value_read(const struct generated_op *op, struct json json,
                              struct answer *answer)
{
    const bool given = json.at != NULL, null = json_is(json, "null");

    switch (op->function) {
    case FUNCTION_READ:
    case FUNCTION_DEQUEUE:
    case FUNCTION_ABANDON:
    case FUNCTION_ACQUIRE:
        return (given ? null || number_add(&json, answer) : op->function == FUNCTION_ACQUIRE)
                   ? NULL
                   : "an integer or null";
    case FUNCTION_READ_SET:
        return given && list_add(&json, number_add, answer) ? NULL : "a list of integers";
    case FUNCTION_DELETE_KEY: /* A client that does not know these two may take them for reads. */
        return given && integer_take(&json, &(int64_t){0})
                   ? "left out or null; an integer is the answer to a read"
                   : NULL;
    case FUNCTION_REMOVE:
        return given && json_peek(&json) == '[' ? "left out or null; a list is the answer to a read"
                                                : NULL;
    case FUNCTION_SEND:
        return given && offset_add(&json, answer) ? NULL : "the offset, an integer from 0";
    case FUNCTION_POLL:
        return given && list_add(&json, record_add, answer)
                   ? NULL
                   : "a list of [offset, value] with integers";
    case FUNCTION_TXN:
        return (given && !null ? parts_add(op, &json, answer) : !has_read(op))
                   ? NULL
                   : "the operation's list, with a list of integers or null for each read";
    case FUNCTION_BALANCES:
        return given && balances_add(&json, answer)
                   ? NULL
                   : "the balances as integers, such as {\"0\":95,\"1\":105} or [95,105]";
    case FUNCTION_GET:
        return given && (null || string_add(&json, false, answer)) ? NULL : "a string or null";
    case FUNCTION_SCAN:
        return given && list_add(&json, pair_add, answer) ? NULL
                                                          : "a list of [key, value] with strings";
    case FUNCTION_LOCAL:
        free(answer->state);
        answer->state = given ? strndup(json.at, (size_t)(json.end - json.at)) : NULL;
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
static void id_match(const struct generated_op *const *ops, uint32_t count, struct json json,
                     struct answer *answer)
{
    int64_t id = 0;

    if (json.at == NULL || !integer_take(&json, &id)) {
        (void)malformed(answer, json.at == NULL ? "'id' is missing" : "'id' is no integer",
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

static enum answer_result line_read(const struct generated_op *const *ops, uint32_t count,
                                    const char *text, size_t size, struct answer *answer)
{
    struct json json = {text, text + size};
    struct members members = {.repeated = 0};

    (void)json_take(&json, OCTO_TEXT_MARK); /* .NET begins its output with it. */
    const bool is_object = members_find(json, &members);
    const struct json type = members.of[MEMBER_TYPE];
    const bool has_type =
        json_is(type, "\"ok\"") || json_is(type, "\"fail\"") || json_is(type, "\"info\"");
    /* An answer that is only cut short may be the last words of a process that is killed. */
    if (!is_object && has_type && count > 0 && ops[0]->id != 0 &&
        memmem(type.at, (size_t)(text + size - type.at), "\"type\"", 6) != NULL)
        return malformed(answer, "that is not one JSON object on a line of its own; ",
                         "threads have to print each answer under a lock");
    if (!is_object)
        return json_peek(&json) == '{' && memmem(text, size, "type", 4) != NULL ? ANSWER_NOT_JSON
                                                                                : ANSWER_OTHER_LINE;
    if (!has_type)
        return ANSWER_OTHER_LINE;
    answer->type = type.at[1] == 'o' ? ANSWER_OK : type.at[1] == 'f' ? ANSWER_FAIL : ANSWER_INFO;
    answer->count = 0;
    answer->foreign[0] = '\0';
    memset(answer->ends, 0, sizeof answer->ends);
    if (count == 0)
        return malformed(answer, "it has no operation to answer; ",
                         "each gets one answer, and logs in JSON belong on standard error");
    if (ops[0]->id != 0)
        id_match(ops, count, members.of[MEMBER_ID], answer);
    else
        answer->op = ops[0];
    const struct generated_op *const op = answer->op;
    if (op == NULL)
        return ANSWER_MALFORMED;
    if ((members.repeated & ~((uint32_t)(op->id == 0) << MEMBER_ID)) != 0)
        return malformed(answer, "a member occurs twice", "");
    error_take(members.of[MEMBER_ERROR], answer);
    struct json first = members.of[MEMBER_FIRST];
    if (answer->type == ANSWER_FAIL && op->function == FUNCTION_POLL && first.at != NULL &&
        !json_is(first, "null") && !offset_add(&first, answer))
        return malformed(answer, "'first' has to be an offset, an integer from 0", "");
    const char *const wanted =
        answer->type == ANSWER_OK ? value_read(op, members.of[MEMBER_VALUE], answer) : NULL;
    if (wanted == NULL)
        return ANSWER_READ;
    return malformed(answer,
                     members.of[MEMBER_VALUE].at != NULL ? "'value' has to be "
                                                         : "'value' is missing, and has to be ",
                     wanted);
}

enum answer_result answer_find(const struct generated_op *const *ops, uint32_t count,
                               const char *text, size_t size, struct answer *answer)
{
    answer->op = NULL;
    if (size == 0 || memchr(text, '\\', size) == NULL)
        return line_read(ops, count, text, size, answer);
    char *const copy = malloc(size);
    octo_assert(copy != NULL);
    const enum answer_result result =
        line_read(ops, count, copy, escapes_decode(text, size, copy), answer);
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
    free(answer->state);
    *answer = (struct answer){.numbers = NULL};
}

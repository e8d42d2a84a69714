/* The reader of Octo's own format, which write.h describes. */
#include "sim/history/reader.h"
#include "sim/base/texts.h"

#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 9u /* CLIENT INVOKED RETURNED cas KEY EXPECTED VALUE = ANSWER */

struct line {
    struct history *history;
    struct history_slice words[WORDS_MAX];
    uint32_t count;
    uint32_t at;
};

/* A buffer for words with their %XX escapes decoded. */
struct reading {
    struct history *history;
    char *bytes;
    size_t capacity;
};

/* ---- Words ----------------------------------------------------------------------------------- */

/* Splits a line into words. Returns false if there are more than any valid line has. */
static bool words_cut(struct line *line, uint32_t end)
{
    const char *text = line->history->text;
    uint32_t at = line->at;

    line->count = 0;
    for (;;) {
        while (at < end && is_plain_blank(text[at]))
            at++;
        if (at == end)
            return true;
        if (line->count == WORDS_MAX)
            return false;
        const uint32_t begin = at;
        while (at < end && !is_plain_blank(text[at]))
            at++;
        line->words[line->count] = (struct history_slice){begin, at - begin};
        line->count++;
    }
}

static bool number_read(const struct history *history, struct history_slice word, uint64_t *number)
{
    *number = 0;
    if (word.size == 0 || word.size > 18)
        return false;
    for (uint32_t i = 0; i < word.size; i++) {
        const char digit = history->text[word.at + i];
        if (digit < '0' || digit > '9')
            return false;
        *number = 10 * *number + (uint64_t)(digit - '0');
    }
    return true;
}

bool history_unescape(const char *word, uint32_t size, char *bytes, uint32_t *count)
{
    *count = 0;
    for (uint32_t i = 0; i < size; i++) {
        char byte = word[i];
        if (byte == '%') {
            if (size - i < 3 || hex_digit(word[i + 1]) < 0 || hex_digit(word[i + 2]) < 0)
                return false;
            byte = (char)(16 * hex_digit(word[i + 1]) + hex_digit(word[i + 2]));
            i += 2;
        }
        bytes[*count] = byte;
        (*count)++;
    }
    return true;
}

/* Decodes a word. Returns false if a % is not followed by two hexadecimal digits. */
static bool bytes_read(struct reading *reading, const char *word, uint32_t size, const char **bytes,
                       uint32_t *count)
{
    *bytes = word;
    *count = size;
    if (memchr(word, '%', size) == NULL)
        return true;
    if (size > reading->capacity) {
        char *larger = realloc(reading->bytes, 2 * (size_t)size);
        if (larger == NULL)
            return history_exhausted(reading->history);
        reading->bytes = larger;
        reading->capacity = 2 * (size_t)size;
    }
    *bytes = reading->bytes;
    *count = 0;
    if (size == 1)
        return true; /* the empty string */
    return history_unescape(word, size, reading->bytes, count);
}

static bool value_read(struct reading *reading, const char *word, uint32_t size,
                       struct octo_history_value *value)
{
    const char *bytes;
    uint32_t count;

    *value = octo_history_absent();
    if (size == 1 && word[0] == '-')
        return true;
    if (!bytes_read(reading, word, size, &bytes, &count))
        return false;
    *value = octo_history_value(bytes, count);
    return true;
}

static bool word_value(struct reading *reading, struct history_slice word,
                       struct octo_history_value *value)
{
    return value_read(reading, reading->history->text + word.at, word.size, value) ||
           history_refuse(reading->history, word.at,
                          "%% is followed by two hexadecimal digits, or stands alone");
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* The kinds of operations, with the number of words between the verb and the `=`. */
static const struct verb {
    const char *name;
    uint8_t kind;
    uint8_t words;
} verbs[] = {
    {"get", OCTO_HISTORY_READ, 1},   {"set", OCTO_HISTORY_WRITE, 2},
    {"del", OCTO_HISTORY_DELETE, 1}, {"append", OCTO_HISTORY_APPEND, 2},
    {"cas", OCTO_HISTORY_CAS, 3},
};

static const struct verb *verb_of(const struct line *line)
{
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (line->count == verbs[i].words + 6u &&
            history_is(line->history, line->words[3], verbs[i].name) &&
            history_is(line->history, line->words[line->count - 2], "="))
            return &verbs[i];
    }
    return NULL;
}

static bool refuse_line(const struct line *line)
{
    struct history *history = line->history;

    if (memchr(history->text + line->at, '\n', history->size - line->at) == NULL)
        return history_refuse(history, line->at,
                              "the last line is incomplete: the program that wrote it was stopped");
    return history_refuse(history, line->at,
                          "is no operation: CLIENT INVOKED RETURNED get|set|del|append|cas KEY ... "
                          "= ANSWER");
}

/* Sets the outcome from the answer. Returns false if this kind of operation has no such answer. */
static bool answer_read(struct reading *reading, struct history_slice word,
                        struct octo_history_operation *operation, struct history_source *source)
{
    const struct history *history = reading->history;
    uint64_t number = 0;

    operation->outcomes = OCTO_OUTCOME_OK;
    switch ((enum octo_history_kind)operation->kind) {
    case OCTO_HISTORY_READ:
        source->value = word;
        if (history_is(history, word, "-"))
            operation->outcomes = OCTO_OUTCOME_MISSING;
        return word_value(reading, word, &operation->value);
    case OCTO_HISTORY_WRITE:
        return history_is(history, word, "ok");
    case OCTO_HISTORY_DELETE:
        if (history_is(history, word, "0"))
            operation->outcomes = OCTO_OUTCOME_MISSING;
        return number_read(history, word, &number) && number <= 1;
    case OCTO_HISTORY_APPEND:
        if (!number_read(history, word, &number) || number > UINT32_MAX)
            return false;
        operation->length =
            number == 0 && operation->value.size > 0 ? HISTORY_LENGTH_IMPOSSIBLE : (uint32_t)number;
        return true;
    case OCTO_HISTORY_CAS:
        if (history_is(history, word, "no"))
            operation->outcomes = OCTO_OUTCOME_MISSING | OCTO_OUTCOME_DIFFERENT;
        return operation->outcomes != OCTO_OUTCOME_OK || history_is(history, word, "ok");
    }
    return false;
}

/* Reads the times of the call and the answer. A call precedes an answer in the same nanosecond. */
static bool times_read(const struct line *line, bool unknown,
                       struct octo_history_operation *operation)
{
    struct history *history = line->history;
    uint64_t client, invoked, returned;

    if (!number_read(history, line->words[0], &client) ||
        !number_read(history, line->words[1], &invoked))
        return refuse_line(line);
    operation->invoked = 2 * invoked;
    operation->returned = OCTO_NEVER;
    if (unknown)
        return true; /* RETURNED is ignored */
    if (!number_read(history, line->words[2], &returned))
        return history_refuse(history, line->at, "an operation with an answer has no time for it");
    operation->returned = 2 * returned + 1;
    return returned >= invoked ||
           history_refuse(history, line->at,
                          "is answered before it is called: INVOKED, then RETURNED");
}

/* The last operation appended nothing and was answered with 0, which the search takes as unknown.
 * A read of the empty string in the same interval says the same. */
static bool empty_read_add(struct history *history)
{
    struct history_source *source = NULL;
    struct octo_history_operation *read = history_add(history, &source);

    if (read == NULL)
        return history_exhausted(history);
    *read = read[-1];
    *source = source[-1];
    read->kind = OCTO_HISTORY_READ;
    return true;
}

static bool operation_read(struct reading *reading, const struct line *line)
{
    struct history *history = line->history;
    const struct verb *verb = verb_of(line);
    const struct history_slice answer = line->words[line->count - 1];
    struct history_source *source = NULL;
    const char *key;
    uint32_t size;

    if (verb == NULL)
        return refuse_line(line);
    struct octo_history_operation *operation = history_add(history, &source);
    if (operation == NULL)
        return history_exhausted(history);
    const bool failed = history_is(history, answer, "failed");
    const bool unknown = history_is(history, answer, "?");
    *source = (struct history_source){
        .client = line->words[0], .key = line->words[4], .called = line->at, .answered = line->at};
    operation->kind = verb->kind;
    operation->outcomes = failed ? 0 : OCTO_OUTCOME_ANY;
    if (!times_read(line, unknown || failed, operation))
        return false;
    if (!bytes_read(reading, history->text + source->key.at, source->key.size, &key, &size))
        return history_refuse(history, source->key.at, "the key has a %% without two digits");
    operation->key = octo_hash(key, size, 0);
    if (verb->words > 1) {
        source->value = line->words[3 + verb->words];
        if (!word_value(reading, source->value, &operation->value))
            return false;
        if (operation->value.size == OCTO_HISTORY_ABSENT)
            return history_refuse(history, line->at, "writes no value: a single - is written %%2D");
    }
    if (verb->words > 2) {
        source->expected = line->words[5];
        if (!word_value(reading, source->expected, &operation->expected))
            return false;
    }
    if (unknown || failed)
        return true;
    if (answer_read(reading, answer, operation, source))
        return verb->kind != OCTO_HISTORY_APPEND || operation->length != 0 ||
               empty_read_add(history);
    char shown[HISTORY_SHOWN_BYTES];
    return history->error[0] == '\0'
               ? history_refuse(history, answer.at, "%s is no answer to %s",
                                history_shown(history, answer, shown), verb->name)
               : false;
}

/* ---- All ------------------------------------------------------------------------------------- */

static bool lines_read(struct reading *reading)
{
    struct history *history = reading->history;
    bool begun = false;

    for (uint32_t at = 0; at < history->size;) {
        const char *end = memchr(history->text + at, '\n', history->size - at);
        const uint32_t next = end == NULL ? history->size : (uint32_t)(end - history->text);
        struct line line = {.history = history, .at = at};
        const bool whole = words_cut(&line, next);
        at = next + 1;
        if (line.count == 0 || history->text[line.words[0].at] == '#')
            continue;
        if (!begun) {
            begun = true;
            if (line.count == 2 && history_is(history, line.words[0], "octo-history") &&
                history_is(history, line.words[1], "1"))
                continue;
            return history_refuse(
                history, line.at,
                "does not begin with \"octo-history 1\", the only supported version");
        }
        if (!whole)
            return refuse_line(&line);
        if (!operation_read(reading, &line))
            return false;
    }
    return true;
}

bool history_parse_octo(struct history *history, const struct history_options *options)
{
    struct reading reading = {.history = history};

    struct history_initial *initial = &history->initial;
    bool good = true;

    history->model = HISTORY_MODEL_KV;
    *initial = (struct history_initial){.value = octo_history_absent()};
    if (options->initial != NULL) {
        good = value_read(&reading, options->initial, (uint32_t)strlen(options->initial),
                          &initial->value) ||
               history_refuse(history, 0, "the initial value has a %% without two digits");
        initial->text = initial->value.size == OCTO_HISTORY_ABSENT ? NULL : options->initial;
    }
    good = good && lines_read(&reading);
    free(reading.bytes);
    return good;
}

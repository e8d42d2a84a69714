/* Splits the values that were read into the tokens that were written and appended.
 *
 * No value written to the key may be a prefix of a longer one, so that a value can be split in only
 * one way. */
#include "sim/history/appends.h"
#include "sim/base/arrays.h"
#include "sim/history/edn_value.h"
#include "sim/history/reader.h"

#include <stdlib.h>
#include <string.h>

/* The bytes that one operation writes. */
struct token {
    const char *at;
    uint32_t size;
    uint32_t operation;
};

/* A token follows `before` in a value that was observed (`found`), or only expected by a CAS. */
struct sighting {
    struct octo_history_value before;
    uint32_t token; /* the last of the tokens with that text */
    bool found;
};

/* The operations of one key. */
struct placing {
    struct history *history;
    char *unescaped; /* as long as the text; holds each unescaped word at the word's offset */
    const uint32_t *operations;
    uint32_t count;
    struct token *tokens; /* sorted */
    uint32_t token_count;
    bool may_be_empty, may_be_absent;

    struct sighting *sightings;
    size_t sighting_count, sighting_capacity;

    /* The value that was split last, and its hash. */
    const char *at;
    uint32_t size;
    struct octo_history_value value;
};

static int compare(const char *a, uint32_t a_size, const char *b, uint32_t b_size)
{
    const int order = memcmp(a, b, a_size < b_size ? a_size : b_size);

    return order != 0 ? order : (a_size > b_size) - (a_size < b_size);
}

static bool begins_with(const char *at, uint32_t size, const char *with, uint32_t with_size)
{
    return size >= with_size && memcmp(at, with, with_size) == 0;
}

/* ---- What was written ------------------------------------------------------------------------ */

static int by_text(const void *a, const void *b)
{
    const struct token *one = a;
    const struct token *other = b;

    return compare(one->at, one->size, other->at, other->size);
}

static bool has_bytes(struct octo_history_value value)
{
    return value.size != 0 && value.size != OCTO_HISTORY_ABSENT;
}

/* Returns the bytes of a word, which must not be empty. */
static struct token token_make(const struct placing *placing, struct history_slice word,
                               uint32_t operation)
{
    struct token token = {placing->history->text + word.at, word.size, operation};

    if (placing->history->format == HISTORY_FORMAT_OCTO) {
        if (memchr(token.at, '%', token.size) != NULL &&
            history_unescape(token.at, word.size, placing->unescaped + word.at, &token.size))
            token.at = placing->unescaped + word.at;
    } else if (word.size >= 2 && token.at[0] == '"') {
        token.at++;
        token.size -= 2;
        if (memchr(token.at, '\\', token.size) != NULL) {
            token.size = edn_unescape(token.at, token.size, placing->unescaped + word.at);
            token.at = placing->unescaped + word.at;
        }
    }
    return token;
}

/* Returns false if values cannot be split unambiguously. */
static bool tokens_make(struct placing *placing)
{
    const struct history *history = placing->history;

    placing->token_count = 0;
    placing->may_be_empty = history->initial.value.size == 0;
    placing->may_be_absent = !placing->may_be_empty;
    for (uint32_t i = 0; i < placing->count; i++) {
        const uint32_t number = placing->operations[i];
        const struct octo_history_operation *operation = &history->operations[number];
        if (operation->kind == OCTO_HISTORY_READ)
            continue;
        if (operation->kind == OCTO_HISTORY_APPEND && !has_bytes(operation->value))
            return false;
        if (operation->kind == OCTO_HISTORY_DELETE || operation->value.size == OCTO_HISTORY_ABSENT)
            placing->may_be_absent = true;
        else if (operation->value.size == 0)
            placing->may_be_empty = true;
        else
            placing->tokens[placing->token_count++] =
                token_make(placing, history->sources[number].value, number);
    }
    qsort(placing->tokens, placing->token_count, sizeof *placing->tokens, by_text);
    for (uint32_t i = 1; i < placing->token_count; i++) {
        const struct token *before = &placing->tokens[i - 1];
        const struct token *token = &placing->tokens[i];
        if (token->size > before->size &&
            begins_with(token->at, token->size, before->at, before->size))
            return false;
    }
    return true;
}

/* Returns the token that the text begins with, or NULL. The only candidate is the last token that
 * does not sort after the text. */
static const struct token *token_find(const struct placing *placing, const char *at, uint32_t size)
{
    uint32_t after = 0;

    BINARY_SEARCH(after, placing->token_count,
                  compare(placing->tokens[after].at, placing->tokens[after].size, at, size) > 0);
    if (after == 0)
        return NULL;
    const struct token *token = &placing->tokens[after - 1];
    return begins_with(at, size, token->at, token->size) ? token : NULL;
}

/* ---- What was found -------------------------------------------------------------------------- */

static int by_place(const void *a, const void *b)
{
    const struct sighting *one = a;
    const struct sighting *other = b;

    if (one->token != other->token)
        return one->token < other->token ? -1 : 1;
    if (one->before.size != other->before.size)
        return one->before.size < other->before.size ? -1 : 1;
    return (one->before.hash > other->before.hash) - (one->before.hash < other->before.hash);
}

/* Sorts the sightings and removes duplicates. */
static void sightings_sort(struct placing *placing)
{
    struct sighting *all = placing->sightings;
    size_t kept = 0;

    if (placing->sighting_count == 0)
        return;
    qsort(all, placing->sighting_count, sizeof *all, by_place);
    for (size_t i = 1; i < placing->sighting_count; i++) {
        if (by_place(&all[kept], &all[i]) == 0)
            all[kept].found = all[kept].found || all[i].found;
        else
            all[++kept] = all[i];
    }
    placing->sighting_count = kept + 1;
}

/* The functions from here on return false if memory runs out. */
static bool sighting_add(struct placing *placing, uint32_t token, struct octo_history_value before,
                         bool found)
{
    if (placing->sighting_count == placing->sighting_capacity) {
        sightings_sort(placing);
        const size_t capacity = 2 * (placing->sighting_count + placing->count);
        struct sighting *more = realloc(placing->sightings, capacity * sizeof *more);
        if (more == NULL)
            return false;
        placing->sightings = more;
        placing->sighting_capacity = capacity;
    }
    placing->sightings[placing->sighting_count++] = (struct sighting){before, token, found};
    return true;
}

/* Consumes the next token of the value that is being split. */
static bool token_take(struct placing *placing, const struct token *token, bool found)
{
    const uint32_t number = (uint32_t)(token - placing->tokens);
    const struct octo_history_value value = placing->history->operations[token->operation].value;
    const struct octo_history_value before = placing->value;
    const bool first = placing->size == 0;

    placing->size += token->size;
    placing->value = first ? value : octo_history_join(before, value);
    if (!first)
        return sighting_add(placing, number, before, found);
    return (!placing->may_be_empty ||
            sighting_add(placing, number, octo_history_value("", 0), found)) &&
           (!placing->may_be_absent || sighting_add(placing, number, octo_history_absent(), found));
}

/* Splits a value, as far as it consists of tokens that were written. */
static bool value_take(struct placing *placing, struct token text, bool found)
{
    if (begins_with(placing->at, placing->size, text.at, text.size))
        return true; /* this prefix has been split already */
    if (!begins_with(text.at, text.size, placing->at, placing->size))
        placing->size = 0;
    placing->at = text.at;
    while (placing->size < text.size) {
        const struct token *token =
            token_find(placing, text.at + placing->size, text.size - placing->size);
        if (token == NULL)
            break;
        if (!token_take(placing, token, found))
            return false;
    }
    return true;
}

/* Splits all observed values if `found`. Otherwise it splits those that a CAS expected but may not
 * have observed. */
static bool values_take(struct placing *placing, bool found)
{
    const struct history *history = placing->history;

    for (uint32_t i = 0; i < placing->count; i++) {
        const uint32_t number = placing->operations[i];
        const struct octo_history_operation *operation = &history->operations[number];
        const struct history_source *source = &history->sources[number];
        const bool is_cas = operation->kind == OCTO_HISTORY_CAS;
        if ((operation->kind != OCTO_HISTORY_READ && !is_cas) ||
            (operation->outcomes == OCTO_OUTCOME_OK) != found ||
            !has_bytes(is_cas ? operation->expected : operation->value))
            continue;
        const struct history_slice word = is_cas ? source->expected : source->value;
        if (!value_take(placing, token_make(placing, word, number), found))
            return false;
    }
    return true;
}

/* ---- Where they stand ------------------------------------------------------------------------ */

static bool among_make(struct history *history, struct octo_history_operation *operation,
                       const struct sighting *sightings, size_t count)
{
    struct history_places *places = malloc(sizeof *places + count * sizeof *places->values);

    if (places == NULL)
        return false;
    places->next = history->places;
    history->places = places;
    for (size_t i = 0; i < count; i++)
        places->values[i] = sightings[i].before;
    operation->among.values = places->values;
    operation->among.count = count;
    return true;
}

/* Records the positions of the tokens `first` to `last`, which have the same text. Their sightings
 * are [begin, end). */
static bool text_place(struct placing *placing, uint32_t first, uint32_t last, size_t begin,
                       size_t end)
{
    bool listed = false;

    for (uint32_t i = first; i <= last; i++) {
        struct octo_history_operation *operation =
            &placing->history->operations[placing->tokens[i].operation];
        if (operation->kind != OCTO_HISTORY_APPEND)
            continue;
        if (begin == end) {
            operation->before = OCTO_APPEND_UNSEEN;
        } else if (first == last && end == begin + 1 && placing->sightings[begin].found) {
            operation->before = OCTO_APPEND_BEHIND;
            operation->expected = placing->sightings[begin].before;
        } else {
            operation->before = OCTO_APPEND_AMONG;
            operation->among.count = 0;
            if (!listed &&
                !among_make(placing->history, operation, &placing->sightings[begin], end - begin))
                return false;
            listed = true;
        }
    }
    return true;
}

static bool key_place(struct placing *placing)
{
    const struct token *tokens = placing->tokens;
    size_t end = 0;

    placing->at = "";
    placing->size = 0;
    placing->sighting_count = 0;
    if (!tokens_make(placing))
        return true;
    if (!values_take(placing, true) || !values_take(placing, false))
        return false;
    sightings_sort(placing);
    for (uint32_t first = 0, last = 0; last < placing->token_count; last++) {
        if (last + 1 < placing->token_count && by_text(&tokens[last], &tokens[last + 1]) == 0)
            continue;
        const size_t begin = end;
        while (end < placing->sighting_count && placing->sightings[end].token == last)
            end++;
        if (!text_place(placing, first, last, begin, end))
            return false;
        first = last + 1;
    }
    return true;
}

/* ---- All keys -------------------------------------------------------------------------------- */

struct place {
    uint64_t key;
    uint32_t operation;
};

static int by_key(const void *a, const void *b)
{
    const struct place *one = a;
    const struct place *other = b;

    if (one->key != other->key)
        return one->key < other->key ? -1 : 1;
    return one->operation < other->operation ? -1 : 1;
}

static bool has_append(const struct history *history, const uint32_t *operations, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (history->operations[operations[i]].kind == OCTO_HISTORY_APPEND)
            return true;
    }
    return false;
}

static bool keys_place(struct placing *placing, struct place *places, uint32_t *operations)
{
    const struct history *history = placing->history;

    for (uint32_t i = 0; i < history->count; i++)
        places[i] = (struct place){history->operations[i].key, i};
    qsort(places, history->count, sizeof *places, by_key);
    for (uint32_t begin = 0, end; begin < history->count; begin = end) {
        for (end = begin; end < history->count && places[end].key == places[begin].key; end++)
            operations[end] = places[end].operation;
        placing->operations = operations + begin;
        placing->count = end - begin;
        if (has_append(history, placing->operations, placing->count) && !key_place(placing))
            return false;
    }
    return true;
}

bool appends_place(struct history *history)
{
    bool any = false;

    for (uint32_t i = 0; i < history->count && !any; i++)
        any = history->operations[i].kind == OCTO_HISTORY_APPEND;
    if (!any || has_bytes(history->initial.value))
        return true;
    struct place *places = malloc(history->count * sizeof *places);
    uint32_t *operations = malloc(history->count * sizeof *operations);
    struct placing placing = {.history = history,
                              .unescaped = malloc(history->size),
                              .tokens = malloc(history->count * sizeof *placing.tokens)};
    const bool good = places != NULL && operations != NULL && placing.unescaped != NULL &&
                      placing.tokens != NULL && keys_place(&placing, places, operations);
    free(places);
    free(operations);
    free(placing.unescaped);
    free(placing.tokens);
    free(placing.sightings);
    return good;
}

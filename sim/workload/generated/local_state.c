#include "sim/workload/generated/local_state.h"
#include "common/text/text.h"
#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/workload/generated/exact_json.h"

#include <stdio.h>

#define ZEROS_MAX     24  /* A number that would need more zeros is written with an exponent. */
#define EXPONENT_MAX  15u /* digits; a number with more stays as it was written */
#define ITEM_BYTES    64u /* of a value within a sentence */
#define CONTEXT_BYTES 20u /* of it, before a difference */
#define ITEMS_SHOWN   3u

/* These functions are recursive. jansson has bounded the depth. */

/* ---- Scalars --------------------------------------------------------------------------------- */

/* Writes the number `digits` times ten to the power of `exponent`. */
static void decimal_put(char *out, const char *digits, int count, long long exponent)
{
    static const char zeros[ZEROS_MAX + 1] = "000000000000000000000000";
    const long long whole = count + exponent;

    if (exponent > ZEROS_MAX || whole < -ZEROS_MAX)
        (void)sprintf(out, "%.*se%lld", count, digits, exponent);
    else if (exponent >= 0)
        (void)sprintf(out, "%.*s%.*s", count, digits, (int)exponent, zeros);
    else if (whole > 0)
        (void)sprintf(out, "%.*s.%.*s", (int)whole, digits, (int)-exponent, digits + whole);
    else
        (void)sprintf(out, "0.%.*s%.*s", (int)-whole, zeros, count, digits);
}

/* A float would take two large revisions for one. */
static char *number_spell(char *written)
{
    const size_t sign = *written == '-', mantissa = strcspn(written, "eE");
    const char *const power = written + mantissa + (written[mantissa] != '\0');
    const char *const point = strchr(written, '.');

    if (strlen(power + strspn(power, "+-0")) > EXPONENT_MAX)
        return written;
    long long exponent =
        strtoll(power, NULL, 10) - (point != NULL ? written + mantissa - point - 1 : 0);
    char *const text = malloc(mantissa + ZEROS_MAX + 8);
    int count = 0;
    octo_assert(text != NULL);
    for (size_t i = sign; i < mantissa; i++) {
        if (written[i] != '.' && (written[i] != '0' || count > 0))
            written[count++] = written[i];
    }
    for (; count > 0 && written[count - 1] == '0'; count--)
        exponent++;
    text[0] = '-';
    if (count == 0)
        decimal_put(text, "0", 1, 0);
    else
        decimal_put(text + sign, written, count, exponent);
    free(written);
    return text;
}

/* ---- Lists and objects ----------------------------------------------------------------------- */

/* Shorter texts come first, so that integers are in their order. */
static int text_order(const char *one, const char *other)
{
    const size_t size = strlen(one), other_size = strlen(other);

    return size != other_size ? (size > other_size ? 1 : -1) : strcmp(one, other);
}

static int state_order(const void *left, const void *right)
{
    const struct local_state *const one = left, *const other = right;
    int order = one->name != NULL && other->name != NULL ? text_order(one->name, other->name) : 0;

    if (order != 0 || one->type != other->type)
        return order != 0 ? order : (int)one->type - (int)other->type;
    if (one->type == STATE_SCALAR)
        return text_order(one->text, other->text);
    for (size_t i = 0; i < one->count && i < other->count && order == 0; i++)
        order = state_order(&one->items[i], &other->items[i]);
    return order != 0 ? order : (one->count > other->count) - (one->count < other->count);
}

bool local_states_equal(const struct local_state *one, const struct local_state *other)
{
    return state_order(one, other) == 0;
}

bool local_state_is_empty(const struct local_state *state)
{
    bool is_empty = state->type != STATE_SCALAR || strcmp(state->text, "0") == 0 ||
                    strcmp(state->text, "false") == 0 || strcmp(state->text, "\"\"") == 0;

    for (size_t i = 0; i < state->count && is_empty; i++)
        is_empty = local_state_is_empty(&state->items[i]);
    return is_empty;
}

static void items_sort(struct local_state *state)
{
    size_t kept = 0;

    if (state->count > 1)
        qsort(state->items, state->count, sizeof *state->items, state_order);
    for (size_t i = 0; i < state->count; i++) {
        if (kept > 0 && local_states_equal(&state->items[kept - 1], &state->items[i]))
            local_state_free(&state->items[i]);
        else
            state->items[kept++] = state->items[i];
    }
    state->count = kept;
}

static char *scalar_spell(const json_t *json)
{
    const char *const number = exact_json_number(json);
    char *const text =
        number != NULL ? number_spell(text_copy(number)) : json_dumps(json, JSON_ENCODE_ANY);

    octo_assert(text != NULL);
    return text;
}

static struct local_state *item_add(struct local_state *state, json_t *json)
{
    state->items = array_grown(state->items, state->count, sizeof *state->items);
    state->items[state->count] = local_state_read(json);
    return &state->items[state->count++];
}

struct local_state local_state_read(json_t *json)
{
    struct local_state state = {.type = json_is_object(json) ? STATE_OBJECT : STATE_LIST};
    const char *key;
    json_t *value;

    if (!json_is_object(json) && !json_is_array(json) && !json_is_null(json))
        return (struct local_state){.type = STATE_SCALAR, .text = scalar_spell(json)};
    for (size_t i = 0; i < json_array_size(json); i++)
        (void)item_add(&state, json_array_get(json, i));
    json_object_foreach (json, key, value) {
        json_t *const name = json_string(key);
        item_add(&state, value)->name = scalar_spell(name);
        json_decref(name);
    }
    items_sort(&state);
    state.text = json_is_array(json) && state.count == 0 ? text_copy("[]") : NULL;
    return state;
}

void local_state_free(struct local_state *state)
{
    for (size_t i = 0; i < state->count; i++)
        local_state_free(&state->items[i]);
    free(state->items);
    free(state->name);
    free(state->text);
    *state = (struct local_state){.name = NULL};
}

/* ---- Words ----------------------------------------------------------------------------------- */

static void value_say(struct octo_text *words, const struct local_state *state)
{
    const bool is_object = state->type == STATE_OBJECT;

    if (!is_object && state->count == 0) {
        octo_text_say(words, "%s", state->text != NULL ? state->text : "null");
        return;
    }
    octo_text_say(words, is_object ? "{" : "[");
    for (size_t i = 0; i < state->count && words->used + 1 < words->size; i++) {
        octo_text_say(words, "%s%s%s", i > 0 ? "," : "", is_object ? state->items[i].name : "",
                      is_object ? ":" : "");
        value_say(words, &state->items[i]);
    }
    octo_text_say(words, is_object ? "}" : "]");
}

const char *local_state_text(const struct local_state *state, char text[LOCAL_TEXT_BYTES])
{
    value_say(&(struct octo_text){text, LOCAL_TEXT_BYTES, 0}, state);
    return text;
}

/* Returns the whole text of an item, which the caller frees. */
static char *item_text(const struct local_state *state, bool named)
{
    for (size_t capacity = ITEM_BYTES;; capacity *= 4) {
        struct octo_text item = {malloc(capacity), capacity, 0};
        octo_assert(item.bytes != NULL);
        if (named && state->name != NULL)
            octo_text_say(&item, "%s:", state->name);
        value_say(&item, state);
        if (item.used + 1 < item.size)
            return item.bytes;
        free(item.bytes);
    }
}

/* A long item is quoted from just before its first difference from `other`, which may be NULL. */
static void item_say(struct octo_text *words, const struct local_state *state,
                     const struct local_state *other, bool named)
{
    char *const whole = item_text(state, named), *const others =
                                                     other != NULL ? item_text(other, named) : NULL;
    char text[ITEM_BYTES];
    size_t same = 0;

    while (others != NULL && whole[same] != '\0' && whole[same] == others[same])
        same++;
    const bool is_long =
        strlen(whole) >= ITEM_BYTES || (others != NULL && strlen(others) >= ITEM_BYTES);
    size_t from = is_long && same > 2 * CONTEXT_BYTES ? same - CONTEXT_BYTES : 0;
    while ((whole[from] & 0xc0) == 0x80)
        from++;
    octo_text_say(&(struct octo_text){text, sizeof text, 0}, "%s%s", from > 0 ? "..." : "",
                  whole + from);
    octo_text_say(words, "%s", text);
    free(whole);
    free(others);
}

/* Counts the items of `one` that `other` lacks, and keeps the first few. */
static size_t surplus_find(const struct local_state *one, const struct local_state *other,
                           const struct local_state *first[ITEMS_SHOWN])
{
    size_t count = 0;

    for (size_t i = 0, at = 0; i < one->count; i++) {
        while (at < other->count && state_order(&other->items[at], &one->items[i]) < 0)
            at++;
        if (at < other->count && local_states_equal(&other->items[at], &one->items[i]))
            continue;
        if (count++ < ITEMS_SHOWN)
            first[count - 1] = &one->items[i];
    }
    return count;
}

static void surplus_say(struct octo_text *words, const struct local_state *first[ITEMS_SHOWN],
                        size_t count, const struct local_state *others[ITEMS_SHOWN])
{
    for (size_t i = 0; i < count && i < ITEMS_SHOWN; i++) {
        octo_text_say(words, "%s", i == 0 ? " " : i + 1 < count ? ", " : " and ");
        item_say(words, first[i], others[i], true);
    }
    if (count > ITEMS_SHOWN)
        octo_text_say(words, " and %zu more", count - ITEMS_SHOWN);
}

static const char *have(struct local_group group)
{
    return group.is_plural ? "have" : "has";
}

static const char *lack(struct local_group group)
{
    return group.is_plural ? "lack" : "lacks";
}

/* Moves both groups to the first member that both have, with different values. */
static bool member_enter(struct local_group *odd, struct local_group *usual)
{
    const struct local_state *const one = odd->state, *const other = usual->state;

    if (one->type != STATE_OBJECT || other->type != STATE_OBJECT)
        return false;
    for (size_t i = 0, at = 0; i < one->count && at < other->count;) {
        const int order = text_order(one->items[i].name, other->items[at].name);
        if (order == 0 && !local_states_equal(&one->items[i], &other->items[at])) {
            odd->state = &one->items[i];
            usual->state = &other->items[at];
            return true;
        }
        i += order <= 0;
        at += order >= 0;
    }
    return false;
}

const char *local_difference(struct local_group odd, struct local_group usual,
                             char text[LOCAL_TEXT_BYTES])
{
    struct octo_text words = {text, LOCAL_TEXT_BYTES, 0};
    const struct local_state *missing[ITEMS_SHOWN] = {NULL}, *extra[ITEMS_SHOWN] = {NULL};

    octo_assert(!local_states_equal(odd.state, usual.state));
    while (member_enter(&odd, &usual))
        octo_text_say(&words, "%s%s", words.used == 0 ? "under " : ".", odd.state->name);
    octo_text_say(&words, "%s%s ", words.used > 0 ? ", " : "", odd.names);
    if (odd.state->type != usual.state->type || odd.state->type == STATE_SCALAR) {
        octo_text_say(&words, "%s ", have(odd));
        item_say(&words, odd.state, usual.state, false);
        octo_text_say(&words, ", but %s %s ", usual.names, have(usual));
        item_say(&words, usual.state, odd.state, false);
        return text;
    }
    const size_t missing_count = surplus_find(usual.state, odd.state, missing);
    const size_t extra_count = surplus_find(odd.state, usual.state, extra);
    if (missing_count > 0) {
        octo_text_say(&words, "%s", lack(odd));
        surplus_say(&words, missing, missing_count, extra);
        octo_text_say(&words, ", which %s %s%s", usual.names, have(usual),
                      extra_count > 0 ? ", and " : "");
    }
    if (extra_count > 0) {
        octo_text_say(&words, "%s", have(odd));
        surplus_say(&words, extra, extra_count, missing);
        octo_text_say(&words, ", which %s %s", usual.names, lack(usual));
    }
    return text;
}

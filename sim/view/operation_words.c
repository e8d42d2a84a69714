#include "sim/view/operation_words.h"

#include <string.h>

#define TEXT(text) (int)(text).size, (text).at

static void text_skip(struct text *text, size_t size)
{
    *text = (struct text){text->at + size, text->size - size};
}

static bool is_blank(char letter)
{
    return letter == ' ' || letter == ',';
}

/* Takes the next form of EDN, and the blanks around it. One that is cut off lasts to the end. */
static struct text form_take(struct text *rest)
{
    bool quoted = false;
    size_t size = 0;

    while (rest->size > 0 && is_blank(rest->at[0]))
        text_skip(rest, 1);
    for (size_t depth = 0; size < rest->size; size++) {
        const char letter = rest->at[size];
        if (!quoted && depth == 0 && is_blank(letter))
            break;
        quoted ^= letter == '"';
        size += quoted && letter == '\\' && size + 1 < rest->size;
        depth += !quoted && (letter == '[' || letter == '(' || letter == '{');
        depth -= !quoted && depth > 0 && (letter == ']' || letter == ')' || letter == '}');
    }
    const struct text form = {rest->at, size};
    text_skip(rest, size);
    while (rest->size > 0 && is_blank(rest->at[0]))
        text_skip(rest, 1);
    return form;
}

static bool pair_read(struct text form, struct text pair[2])
{
    if (form.size < 2 || form.at[0] != '[' || form.at[form.size - 1] != ']')
        return false;
    struct text rest = {form.at + 1, form.size - 2};
    pair[0] = form_take(&rest);
    pair[1] = form_take(&rest);
    return pair[1].size > 0 && rest.size == 0;
}

/* Returns false, and appends nothing, for any other function. */
static bool pair_say(struct text function, const struct text pair[2], char *text)
{
    const bool swaps = text_among(function, "cas compare-and-set");
    struct text change[2];

    if (text_among(function, "read get delete") && text_is(pair[1], "nil"))
        story_add(text, "%.*s key %.*s", TEXT(function), TEXT(pair[0]));
    else if (text_among(function, "write append"))
        story_add(text, "%.*s %.*s to key %.*s", TEXT(function), TEXT(pair[1]), TEXT(pair[0]));
    else if (text_among(function, "put set"))
        story_add(text, "%.*s key %.*s = %.*s", TEXT(function), TEXT(pair[0]), TEXT(pair[1]));
    else if (swaps && pair_read(pair[1], change))
        story_add(text, "compare-and-set key %.*s from %.*s to %.*s", TEXT(pair[0]),
                  TEXT(change[0]), TEXT(change[1]));
    else if (swaps)
        story_add(text, "compare-and-set from %.*s to %.*s", TEXT(pair[0]), TEXT(pair[1]));
    else
        return false;
    return true;
}

void operation_say(struct text operation, char text[SENTENCE_BYTES])
{
    struct text rest = operation, pair[2];
    const struct text function = form_take(&rest), value = form_take(&rest);

    if (text_is(value, "nil")) {
        story_add(text, "%.*s", TEXT(function));
    } else if (!pair_read(value, pair) || !pair_say(function, pair, text)) {
        story_add(text, "%.*s", TEXT(operation));
        return;
    }
    if (text_is(rest, ":final"))
        story_add(text, " (final)");
    else if (rest.size > 0)
        story_add(text, " (%.*s)", TEXT(rest));
}

void operation_end_say(struct text invocation, struct text completion, bool is_ok,
                       char text[SENTENCE_BYTES])
{
    struct text rest = completion;
    const struct text function = form_take(&rest), value = form_take(&rest);
    const size_t size = invocation.size;

    if (is_ok && text_among(function, "dequeue pop") && text_is(value, "nil")) {
        story_add(text, "%.*s returns nothing%s", TEXT(function),
                  text_is(rest, ":final") ? " (final)" : "");
    } else if (!is_ok && size > 0 && completion.size > size + 1 && completion.at[size] == ' ' &&
               completion.at[size + 1] != '(' && memcmp(completion.at, invocation.at, size) == 0) {
        operation_say(invocation, text); /* The rest is the error. */
        story_add(text, " (%.*s)", (int)(completion.size - size - 1), completion.at + size + 1);
    } else {
        operation_say(completion, text);
    }
}

bool operation_result_say(struct text invocation, struct text completion, char text[SENTENCE_BYTES])
{
    struct text asked[2], told[2];

    if (!text_among(form_take(&invocation), "read get"))
        return false;
    (void)form_take(&completion);
    const struct text whole = completion;
    struct text value = form_take(&completion);
    /* Only the invocation tells a key and its value from a list of two elements. */
    if (pair_read(form_take(&invocation), asked) && pair_read(value, told)) {
        story_add(text, "key %.*s: ", TEXT(told[0]));
        value = told[1];
    } else if (text_is(value, "nil")) {
        story_add(text, "the value: ");
    } else if (!text_is(completion, ":final")) {
        value = whole;
    }
    if (text_is(value, "nil"))
        story_add(text, "absent");
    else
        story_add(text, "%.*s", TEXT(value));
    if (text_is(completion, ":final"))
        story_add(text, " (final)");
    return true;
}

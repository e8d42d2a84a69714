/* Parses a line of a trace, or of an episode in tests/golden/. */
#include "sim/view/model.h"

#include <string.h>

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static void skip(struct text *text, size_t size)
{
    text->at += size;
    text->size -= size;
}

static void skip_blanks(struct text *text)
{
    while (text->size > 0 && text->at[0] == ' ')
        skip(text, 1);
}

struct text text_word(struct text *text)
{
    skip_blanks(text);
    struct text word = {text->at, 0};
    while (word.size < text->size && text->at[word.size] != ' ')
        word.size++;
    skip(text, word.size);
    return word;
}

bool text_is(struct text text, const char *word)
{
    return text.size == strlen(word) && memcmp(text.at, word, text.size) == 0;
}

uint64_t text_digits(struct text *text)
{
    uint64_t value = 0;
    while (text->size > 0 && is_digit(text->at[0])) {
        value = value * 10 + (uint64_t)(text->at[0] - '0');
        skip(text, 1);
    }
    return value;
}

bool text_number(struct text text, const char *name, uint64_t *value)
{
    const size_t size = strlen(name);
    for (struct text word = text_word(&text); word.size > 0; word = text_word(&text)) {
        if (word.size <= size + 1 || word.at[size] != '=' || memcmp(word.at, name, size) != 0)
            continue;
        skip(&word, size + 1);
        if (!is_digit(word.at[0]))
            return false;
        *value = text_digits(&word);
        return true;
    }
    return false;
}

uint64_t text_detail(struct text words)
{
    uint64_t value = 0;
    for (struct text word = text_word(&words); word.size > 0; word = text_word(&words)) {
        if (word.size <= 7 || memcmp(word.at, "detail=", 7) != 0)
            continue;
        for (size_t i = 7; i < word.size; i++) {
            const char c = word.at[i];
            const unsigned digit = c >= 'a' ? (unsigned)(c - 'a') + 10 : (unsigned)(c - '0');
            value = value << 4 | (digit & 15);
        }
    }
    return value;
}

uint8_t text_node(struct text word)
{
    if (word.size < 2 || word.size > 3 || word.at[0] != 'n' || word.at[1] == '0')
        return 0;
    skip(&word, 1);
    const uint64_t id = text_digits(&word);
    return word.size == 0 && id < VIEW_NODES ? (uint8_t)id : 0;
}

/* ---- Lines of a run -------------------------------------------------------------------------- */

static const char *const texts[] = {
#define WHAT_TEXT(name, text) [WHAT_##name] = (text),
    VIEW_WHATS(WHAT_TEXT)
#undef WHAT_TEXT
};

const char *view_what_text(enum view_what what)
{
    return texts[what];
}

static enum view_what what_find(const char *word, size_t size, bool effect)
{
    for (uint32_t what = 1; what < WHAT_COUNT; what++) {
        const char *const text = texts[what];
        if ((text[0] == ' ') != effect)
            continue;
        const char *const name = effect ? text + 2 : text;
        if (name[0] == word[0] && strlen(name) == size && memcmp(name, word, size) == 0)
            return (enum view_what)what;
    }
    return effect ? WHAT_OTHER_DONE : WHAT_OTHER;
}

/* Microseconds with three decimals. */
static bool time_parse(struct text *line, double *time)
{
    skip_blanks(line);
    if (line->size == 0 || !is_digit(line->at[0]))
        return false;
    const uint64_t whole = text_digits(line);
    if (line->size < 4 || line->at[0] != '.')
        return false;
    skip(line, 1);
    const size_t before = line->size;
    const uint64_t part = text_digits(line);
    *time = (double)whole + (double)part / 1000;
    return before - line->size == 3;
}

static bool run_line(struct text line, struct parts *parts)
{
    skip_blanks(&line);
    if (line.size == 0 || !is_digit(line.at[0]))
        return false;
    parts->event = text_digits(&line);
    if (!time_parse(&line, &parts->time))
        return false;
    const struct text node = text_word(&line);
    parts->node = text_node(node);
    if (parts->node == 0 && !text_is(node, "--"))
        return false;
    const struct text role = text_word(&line);
    if (role.size != 1 || strchr("SFPCLH-", role.at[0]) == NULL)
        return false;
    if (parts->node != 0)
        parts->role = role.at[0];
    struct text term = text_word(&line);
    if (!text_is(term, "-") && (term.size == 0 || !is_digit(term.at[0])))
        return false;
    parts->term = text_digits(&term);
    const bool effect = line.size > 2 && line.at[1] == ' ' && line.at[2] == ' ';
    const struct text what = text_word(&line);
    if (what.size == 0)
        return false;
    parts->what = what_find(what.at, what.size, effect);
    parts->word = what;
    skip_blanks(&line);
    parts->detail = line;
    return true;
}

/* ---- Lines of an episode --------------------------------------------------------------------- */

/* Parses a role and a term such as "c1", and converts the role to the capital letter that a run's
 * trace uses. In an episode, a leader is 'L' and a halted node is 'h'. */
static bool episode_role(struct text word, struct parts *parts)
{
    static const char roles[] = "sfpcLh", capitals[] = "SFPCLH";
    if (word.size < 2 || !is_digit(word.at[1]))
        return false;
    const char *const role = strchr(roles, word.at[0]);
    if (role == NULL || *role == '\0')
        return false;
    parts->role = capitals[role - roles];
    skip(&word, 1);
    parts->term = text_digits(&word);
    return word.size == 0;
}

static bool episode_line(struct text line, struct parts *parts)
{
    static const struct {
        const char *verb;
        enum view_what what;
    } verbs[] = {{"send", WHAT_SEND},       {"receive", WHAT_MESSAGE}, {"timer", WHAT_TIMER},
                 {"request", WHAT_REQUEST}, {"reply", WHAT_REPLY},     {"power", WHAT_FAULT}};
    if (line.size > 0 && line.at[0] == '#') {
        parts->what = WHAT_NOTE;
        parts->detail = line;
        return true;
    }
    parts->node = text_node(text_word(&line));
    if (parts->node == 0)
        return false;
    struct text rest = line;
    if (!episode_role(text_word(&rest), parts)) {
        parts->what = text_is(line, " is cut off") ? WHAT_FAULT : WHAT_OTHER;
        parts->detail = line;
        return true;
    }
    skip_blanks(&rest);
    parts->what = WHAT_TRACE;
    parts->detail = rest;
    const struct text verb = text_word(&rest);
    for (uint32_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (!text_is(verb, verbs[i].verb))
            continue;
        parts->what = verbs[i].what;
        if (parts->what != WHAT_FAULT)
            parts->detail = rest;
    }
    return true;
}

bool line_parse(struct text line, struct parts *parts)
{
    *parts = (struct parts){.detail = line};
    if (run_line(line, parts))
        return true;
    *parts = (struct parts){.detail = line, .untimed = true};
    return episode_line(line, parts);
}

/* EDN, form by form. */
#include "sim/history/edn.h"

enum { BLANK = 1, DELIMITER = 2 };

static const uint8_t classes[256] = {
    [' '] = BLANK,     [','] = BLANK,     ['\n'] = BLANK,    ['\t'] = BLANK,    ['\r'] = BLANK,
    ['\f'] = BLANK,    ['\v'] = BLANK,    ['('] = DELIMITER, [')'] = DELIMITER, ['['] = DELIMITER,
    [']'] = DELIMITER, ['{'] = DELIMITER, ['}'] = DELIMITER, ['"'] = DELIMITER, [';'] = DELIMITER,
};

static inline bool is_blank(char byte)
{
    return classes[(uint8_t)byte] == BLANK;
}

static inline bool ends_atom(char byte)
{
    return classes[(uint8_t)byte] != 0;
}

static inline void skip_blanks(struct edn *edn)
{
    while (edn->at < edn->end) {
        if (edn->text[edn->at] == ';') {
            while (edn->at < edn->end && edn->text[edn->at] != '\n')
                edn->at++;
        } else if (is_blank(edn->text[edn->at])) {
            edn->at++;
        } else {
            return;
        }
    }
}

static char byte_after(const struct edn *edn)
{
    return (char)(edn->at + 1 < edn->end ? edn->text[edn->at + 1] : ' ');
}

static inline void skip_atom(struct edn *edn)
{
    do {
        edn->at += edn->text[edn->at] == '\\' && edn->at + 1 < edn->end ? 2 : 1; /* \( is a char */
    } while (edn->at < edn->end && !ends_atom(edn->text[edn->at]));
}

static bool skip_string(struct edn *edn)
{
    const uint32_t begin = edn->at;

    for (edn->at++; edn->at < edn->end; edn->at++) {
        if (edn->text[edn->at] == '"') {
            edn->at++;
            return true;
        }
        if (edn->text[edn->at] == '\\')
            edn->at++;
    }
    edn->at = begin;
    return false;
}

static inline enum edn_form form_here(const struct edn *edn)
{
    if (edn->at >= edn->end)
        return EDN_END;
    switch (edn->text[edn->at]) {
    case ')':
    case ']':
    case '}':
        return EDN_END;
    case '(':
    case '[':
        return EDN_LIST;
    case '{':
        return EDN_MAP;
    case '"':
        return EDN_STRING;
    case '#':
        if (byte_after(edn) == '{')
            return EDN_SET;
        if (byte_after(edn) == '"')
            return EDN_STRING;
        return byte_after(edn) == '#' || byte_after(edn) == '\'' ? EDN_ATOM : EDN_TAG;
    default:
        return EDN_ATOM;
    }
}

static char closing_of(char bracket)
{
    return (char)(bracket == '(' ? ')' : bracket == '[' ? ']' : '}');
}

/* Inside a collection, only brackets, strings, comments and escapes affect where it ends. */
static inline void skip_plain(struct edn *edn)
{
    uint32_t at = edn->at;

    while (at < edn->end && classes[(uint8_t)edn->text[at]] != DELIMITER && edn->text[at] != '\\')
        at++;
    edn->at = at;
}

/* Reads one form that begins here and has no prefix. Brackets are matched, not by recursion. */
static bool skip_form(struct edn *edn, enum edn_form form)
{
    const uint32_t begin = edn->at;
    char closing[EDN_DEPTH_MAX];
    uint32_t depth = 0;

    edn->at += form != EDN_ATOM && edn->text[edn->at] == '#'; /* a set or a pattern */
    do {
        if (depth > 0)
            skip_plain(edn);
        skip_blanks(edn);
        if (edn->at >= edn->end) {
            edn->at = begin;
            return false;
        }
        const char byte = edn->text[edn->at];
        if (byte == '"') {
            if (!skip_string(edn))
                return false;
        } else if (byte == '(' || byte == '[' || byte == '{') {
            edn->too_deep = depth == EDN_DEPTH_MAX;
            if (edn->too_deep)
                return false;
            closing[depth++] = closing_of(byte);
            edn->at++;
        } else if (byte == ')' || byte == ']' || byte == '}') {
            if (depth == 0 || closing[depth - 1] != byte)
                return false;
            depth--;
            edn->at++;
        } else {
            skip_atom(edn);
        }
    } while (depth > 0);
    return true;
}

struct history_slice edn_take_tag(struct edn *edn)
{
    const uint32_t begin = edn->at;

    skip_atom(edn);
    return (struct history_slice){begin, edn->at - begin};
}

enum edn_form edn_peek_tag(struct edn *edn)
{
    uint32_t discarded = 0; /* forms that are still to be skipped */

    for (;;) {
        skip_blanks(edn);
        const enum edn_form form = form_here(edn);
        if (form == EDN_END)
            return discarded == 0 ? EDN_END : EDN_BROKEN;
        const bool metadata = edn->text[edn->at] == '^';
        if (metadata || (form == EDN_TAG && byte_after(edn) == '_')) {
            edn->at += metadata ? 1 : 2;
            discarded++;
        } else if (discarded == 0) {
            return form;
        } else if (form == EDN_TAG) {
            skip_atom(edn);
        } else if (skip_form(edn, form)) {
            discarded--;
        } else {
            return EDN_BROKEN;
        }
    }
}

enum edn_form edn_peek(struct edn *edn)
{
    enum edn_form form;

    while ((form = edn_peek_tag(edn)) == EDN_TAG)
        skip_atom(edn);
    return form;
}

enum edn_form edn_next(struct edn *edn, struct history_slice *form)
{
    enum edn_form found = edn_peek_tag(edn);
    const uint32_t begin = edn->at;

    if (found == EDN_TAG && (found = edn_peek(edn)) == EDN_END)
        return EDN_BROKEN;
    if (found == EDN_END || found == EDN_BROKEN)
        return found;
    if (!skip_form(edn, found))
        return EDN_BROKEN;
    *form = (struct history_slice){begin, edn->at - begin};
    return found;
}

char edn_enter(struct edn *edn)
{
    if (edn->text[edn->at] == '#')
        edn->at++;
    const char closing = closing_of(edn->text[edn->at]);
    edn->at++;
    return closing;
}

bool edn_leave(struct edn *edn, char closing)
{
    if (edn->at >= edn->end || edn->text[edn->at] != closing)
        return false;
    edn->at++;
    return true;
}

static bool next_is_good(struct edn *edn, struct history_slice *form)
{
    const enum edn_form found = edn_next(edn, form);

    return found != EDN_END && found != EDN_BROKEN;
}

bool edn_pair(const char *text, struct history_slice form, struct history_slice pair[2])
{
    struct edn edn = {.text = text, .at = form.at, .end = form.at + form.size};

    if (edn_peek(&edn) != EDN_LIST)
        return false;
    (void)edn_enter(&edn);
    return next_is_good(&edn, &pair[0]) && next_is_good(&edn, &pair[1]) &&
           edn_peek(&edn) == EDN_END;
}

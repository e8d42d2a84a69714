#include "sim/view/output.h"

#include "sim/view/routine.h"

#include <ctype.h>
#include <string.h>

#define DIGITS      "0123456789"
#define CLOCK_BYTES 40 /* A logger's time begins within this much of a line. */

/* The line of a client or an action begins with its name. */
static void output_copy(struct parts parts, char text[OUTPUT_BYTES])
{
    if (parts.node == 0) {
        (void)text_word(&parts.detail);
        const bool more = parts.detail.size > 0;
        parts.detail = (struct text){parts.detail.at + more, parts.detail.size - more};
    }
    (void)snprintf(text, OUTPUT_BYTES, "%.*s", (int)parts.detail.size, parts.detail.at);
}

static enum log_level level_of(const struct view *view, const char *text)
{
    struct log_line line;

    if (!view->of_programs)
        return text[0] == 'w' ? LEVEL_WARNING : text[0] == 'e' ? LEVEL_ERROR : LEVEL_INFO;
    return log_level_read(text, &line);
}

bool output_take(struct view *view, const struct parts *parts, uint32_t line)
{
    struct output_row *const row = table_add(&view->outputs);
    char text[OUTPUT_BYTES];

    if (row == NULL)
        return false;
    output_copy(*parts, text);
    *row = (struct output_row){line, .level = (uint8_t)level_of(view, text)};
    output_brief(*parts, text);
    row->kind = routine_kind(text);
    if (parts->node == 0 || !view->of_programs || row->level == LEVEL_INFO ||
        row->level == LEVEL_PLAIN)
        return true;
    return mark_add(view, row->level == LEVEL_WARNING ? "warning" : "error", parts->node,
                    parts->time, line);
}

static void erase(char *from, const char *to)
{
    memmove(from, to, strlen(to) + 1);
}

/* The words before a logger's time are its date and its process, or the name of a month. */
static void time_erase(char *text)
{
    for (const char *word = text; *word != '\0' && word - text < CLOCK_BYTES;) {
        const size_t size = strcspn(word, " ");
        const char *const colon = memchr(word, ':', size);
        const char *const next = word + size + strspn(word + size, " ");
        if (colon != NULL && colon > word && isdigit((unsigned char)colon[-1]) &&
            strspn(colon + 1, DIGITS) == 2 && colon[3] == ':' && *next != '\0') {
            erase(text, next);
            return;
        }
        if (strcspn(word, DIGITS) >= size && (size != 3 || !isupper((unsigned char)*word)))
            return;
        word = next;
    }
}

/* "[main] WARN org.example.Log - text" becomes "WARN Log - text". */
static void logger_erase(char *text)
{
    static const char *const levels[] = {"] INFO ", "] WARN ", "] ERROR ", "] DEBUG "};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0] && text[0] == '['; i++) {
        const char *const level = strstr(text, levels[i]);
        if (level == NULL)
            continue;
        erase(text, level + 2);
        char *const name = text + strlen(levels[i]) - 2;
        const size_t size = strcspn(name, " ");
        const char *const dot = memrchr(name, '.', size);
        if (dot != NULL && strncmp(name + size, " - ", 3) == 0)
            erase(name, dot + 1);
    }
}

static void fields_erase(char *text)
{
    static const char *const keys[] = {
        "\"ts\":", "\"time\":", "\"timestamp\":", "\"t\":", "\"caller\":", "\"logger\":"};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        char *const key = strstr(text, keys[i]);
        const char *const comma = key != NULL ? strchr(key, ',') : NULL;
        if (comma != NULL)
            erase(key, comma + 1);
    }
}

/* Identifiers of 32 or more hexadecimal digits keep their first eight. */
static void identifiers_shorten(char *text)
{
    while (*text != '\0') {
        const size_t size = strspn(text, DIGITS "abcdef");
        if (size < 32 || strspn(text, DIGITS) == size) {
            text += size > 0 ? size : 1;
            continue;
        }
        memset(text + 8, '.', 3);
        erase(text + 11, text + size);
    }
}

void output_brief(struct parts parts, char brief[OUTPUT_BYTES])
{
    output_copy(parts, brief);
    identifiers_shorten(brief);
    if (brief[0] == '{') {
        fields_erase(brief);
        return;
    }
    time_erase(brief);
    logger_erase(brief);
}

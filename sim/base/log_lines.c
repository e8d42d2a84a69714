#include "sim/base/log_lines.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define DIGITS       "0123456789"
#define CAPITALS     "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LETTERS      CAPITALS "abcdefghijklmnopqrstuvwxyz"
#define PREFIX_BYTES 160 /* A level stands within this much of a line, */
#define PREFIX_WORDS 3u  /* and after at most so many ordinary words. */

/* Says whether a list of words, each followed by a space, has this one in any case. */
static bool is_among(const char *list, const char *word, size_t size)
{
    for (; *list != '\0'; list = strchr(list, ' ') + 1) {
        if (strcspn(list, " ") == size && strncasecmp(list, word, size) == 0)
            return true;
    }
    return false;
}

/* The letters are MongoDB's and glog's, and the numbers are pino's and bunyan's. */
static enum log_level level_named(const char *word, size_t size)
{
    if (is_among("information info inf note notice log debug dbg trace trc i d 10 20 30 ", word,
                 size))
        return LEVEL_INFO;
    if (is_among("warning warn wrn w 40 ", word, size))
        return LEVEL_WARNING;
    if (is_among("error err erro severe e 50 ", word, size))
        return LEVEL_ERROR;
    if (is_among("fatal fata ftl panic critical crit emerg emergency alert f 60 ", word, size))
        return LEVEL_FATAL;
    return LEVEL_PLAIN;
}

static void text_append(struct log_line *out, const char *text, size_t size)
{
    const size_t used = strlen(out->text), space = sizeof out->text - 1 - used;

    size = strnlen(text, size < space ? size : space);
    memcpy(out->text + used, text, size);
    out->text[used + size] = '\0';
}

/* ---- JSON and logfmt ------------------------------------------------------------------------- */

/* Returns the value of the first of these keys that a line has, without its quotes, or NULL. */
static const char *field_find(const char *line, const char *const *keys, size_t *size)
{
    for (; *keys != NULL; keys++) {
        for (const char *at = line; (at = strcasestr(at, *keys)) != NULL; at++) {
            const char *value = at + strlen(*keys);
            if (at > line && at[-1] == '"' && strncmp(value, "\":", 2) == 0)
                value += 2 + strspn(value + 2, " ");
            else if ((at == line || at[-1] == ' ') && *value == '=')
                value++;
            else
                continue;
            *size = strcspn(value, " ,{}");
            if (*value != '"')
                return value;
            for (value++, *size = 0; value[*size] != '\0' && value[*size] != '"'; ++*size)
                *size += value[*size] == '\\' && value[*size + 1] != '\0';
            return value;
        }
    }
    return NULL;
}

static const char *const error_keys[] = {"errmsg", "error", "err", NULL};

/* Many loggers give a general message, and the cause in a field of its own. */
static void error_append(const char *line, struct log_line *out)
{
    size_t size = 0;
    const char *const error =
        out->level >= LEVEL_ERROR ? field_find(line, error_keys, &size) : NULL;

    if (error == NULL || size == 0)
        return;
    text_append(out, ": ", out->text[0] != '\0' ? 2 : 0);
    text_append(out, error, size);
}

static bool fields_read(const char *line, struct log_line *out)
{
    static const char *const levels[] = {"level",     "severity", "levelname", "lvl", "@level",
                                         "log.level", "loglevel", "@l",        "s",   NULL};
    static const char *const messages[] = {"msg", "message", "@message", "@mt",
                                           "@m",  "event",   NULL};
    size_t level_size = 0, size = 0;
    const char *const message = field_find(line, messages, &size);
    const bool has_error =
        message == NULL && field_find(line, error_keys, &size) != NULL && size > 0;
    const char *const name =
        message != NULL || has_error ? field_find(line, levels, &level_size) : NULL;
    const enum log_level level = name != NULL ? level_named(name, level_size) : LEVEL_PLAIN;

    if (message != NULL ? name == NULL && line[0] != '{' : level < LEVEL_ERROR)
        return false;
    out->level = level;
    if (message != NULL)
        text_append(out, message, size);
    error_append(line, out);
    return true;
}

/* ---- Text ------------------------------------------------------------------------------------ */

/* Returns what follows the times, threads, places and separators at the start of a text. */
static const char *prefix_skip(const char *text)
{
    static const char dates[] =
        "jan feb mar apr may jun jul aug sep oct nov dec mon tue wed thu fri sat sun utc ";

    for (;;) {
        text += strspn(text, " ");
        size_t size = strcspn(text, *text == '[' ? "]" : " ");
        const bool skipped = *text == '[' || strcspn(text, DIGITS) < size ||
                             strspn(text, "-:|=>*") == size || is_among(dates, text, size);
        size += text[size] == ']';
        if (!skipped || text[size] == '\0')
            return text;
        text += size;
    }
}

/* Returns the message of "F0102 15:04:05.000001 7 log.cc:12] gap" or of
 * "7:M 02 Jan 2024 15:04:05.001 # gap", or NULL. Redis marks warnings and errors alike. */
static const char *marked_read(const char *line, struct log_line *out)
{
    const size_t digits = strspn(line, DIGITS);

    if (strncmp(line, "fail: ", strlen("fail: ")) == 0) { /* .NET */
        out->level = LEVEL_ERROR;
        return line;
    }
    if (isupper((unsigned char)line[0]) && strspn(line + 1, DIGITS) >= 4 &&
        level_named(line, 1) != LEVEL_PLAIN) {
        out->level = level_named(line, 1);
        return line;
    }
    if (digits == 0 || line[digits] != ':' || strspn(line + digits + 1, "MSCX") != 1)
        return NULL;
    const char *const point = strchr(line, '.');
    if (point == NULL || strspn(point + 1, DIGITS) != 3 || point[4] != ' ' || point[5] == '\0')
        return NULL;
    out->level = point[5] == '#' ? LEVEL_PLAIN : LEVEL_INFO;
    return point + 6;
}

/* A level is a word of its own. It is in capitals, in brackets, before a colon, or the first word
 * after a time. In small letters, "log" is too common a word. */
static bool stands_out(const char *line, const char *word, size_t size, bool first)
{
    const int before = word > line ? word[-1] : ' ';

    if (size < 3 || strchr(" [<|:", before) == NULL || strchr(" ]>|:[", word[size]) == NULL)
        return false;
    if (strspn(word, CAPITALS) == size)
        return true;
    return !is_among("log ", word, size) &&
           (before == '[' || before == '<' || word[size] == ':' ||
            (first && isdigit((unsigned char)line[0]) && islower((unsigned char)*word)));
}

/* Returns what follows the name of a level, or NULL if the line has none. */
static const char *labelled_read(const char *line, struct log_line *out)
{
    unsigned words = 0;
    bool bracketed = false;

    for (const char *at = line; *at != '\0' && at - line < PREFIX_BYTES && words <= PREFIX_WORDS;) {
        const size_t size = strspn(at, LETTERS);
        bracketed = *at == '[' || (bracketed && *at != ']');
        if (stands_out(line, at, size, words == 0) && level_named(at, size) != LEVEL_PLAIN) {
            out->level = level_named(at, size);
            out->message = (size_t)snprintf(out->text, sizeof out->text,
                                            bracketed ? "[%.*s] " : "%.*s: ", (int)size, at);
            at += bracketed ? strcspn(at, "]") : size;
            return at + strspn(at, "]>|:");
        }
        words += size > 0 && !bracketed && (at == line || at[-1] == ' ') && at[size] == ' ';
        at += size > 0 ? size : 1;
    }
    return NULL;
}

/* These are the last words of the C library, of the C++ runtime, and of assertions in Redis and
 * glog. */
static bool assertion_read(const char *line, struct log_line *out)
{
    static const char *const forms[][3] = {{"Assertion `", "' failed", "assertion failed: "},
                                           {" '", "' is not true", "assertion failed: "},
                                           {"] Check failed: ", NULL, "Check failed: "},
                                           {"what():  ", NULL, "uncaught exception: "}};

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        const char *from = strstr(line, forms[i][0]);
        if (from == NULL)
            continue;
        from += strlen(forms[i][0]);
        const char *const to = forms[i][1] != NULL ? strstr(from, forms[i][1]) : strchr(from, '\0');
        if (to == NULL)
            continue;
        out->level = LEVEL_FATAL;
        out->message = strlen(forms[i][2]);
        text_append(out, forms[i][2], out->message);
        text_append(out, from, (size_t)(to - from));
        return true;
    }
    return false;
}

void log_line_read(const char *line, struct log_line *out)
{
    *out = (struct log_line){.level = line[0] == ' ' ? LEVEL_INFO : LEVEL_PLAIN};
    if (fields_read(line, out) || assertion_read(line, out))
        return;
    const char *message = marked_read(line, out);
    if (message == NULL)
        message = labelled_read(line, out);
    message = prefix_skip(message != NULL ? message : line);
    const char *const fields = strstr(message, " {\"");
    text_append(out, message, fields != NULL ? (size_t)(fields - message) : LOG_TEXT_BYTES);
    error_append(line, out);
}

enum log_level log_level_read(const char *line, struct log_line *out)
{
    log_line_read(line, out);
    if (out->level != LEVEL_PLAIN || !isdigit((unsigned char)line[0]))
        return out->level;
    if (strstr(line, " # ") != NULL || strstr(line, " W | ") != NULL)
        return LEVEL_WARNING;
    return strstr(line, " E | ") != NULL || strstr(line, " C | ") != NULL ? LEVEL_ERROR
                                                                          : LEVEL_PLAIN;
}

/* ---- Frames ---------------------------------------------------------------------------------- */

/* Java's is "at module/package.Class.method(Class.java:1)". */
bool log_frame_read(const char *line, char frame[LOG_FRAME_BYTES])
{
    line += strspn(line, " ");
    if (strncmp(line, "File \"", 6) == 0) {
        if (line[6] == '<' ||
            (strstr(line, "/lib/python") != NULL && strstr(line, "-packages/") == NULL))
            return false;
        const size_t size = strlen(line + 5);
        (void)snprintf(frame, LOG_FRAME_BYTES, "%s",
                       line + 5 + (size < LOG_FRAME_BYTES ? 0 : size + 1 - LOG_FRAME_BYTES));
        return true;
    }
    if (strncmp(line, "at ", 3) != 0 || strstr(line, ".java:") == NULL ||
        is_among("java javax jdk sun ", line + 3, strcspn(line + 3, ".")))
        return false;
    const char *const method = memrchr(line, '.', strcspn(line, "("));
    const char *const package = method != NULL ? memrchr(line, '.', (size_t)(method - line)) : NULL;
    (void)snprintf(frame, LOG_FRAME_BYTES, "%s", package != NULL ? package + 1 : line + 3);
    return true;
}

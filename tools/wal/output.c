/* Helpers for every report: JSON, colour, error messages, memory. */
#include "common/command/command.h"
#include "tools/wal/tool.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define QUOTED_BYTES 96u

const char *tool_name = "octo-wal";

[[noreturn]] static void no_memory(void)
{
    complain("out of memory");
    exit(TOOL_BROKEN);
}

void *tool_grow(void *block, size_t count, size_t size)
{
    void *grown = NULL;

    if (count < SIZE_MAX / size)
        grown = realloc(block, count * size > 0 ? count * size : 1);
    if (grown == NULL)
        no_memory();
    return grown;
}

void tool_free(void *block)
{
    free(block);
}

/* ---- Texts ----------------------------------------------------------------------------------- */

struct text {
    struct text *before;
    char letters[];
};

static struct text *texts; /* the newest one */

struct text *texts_mark(void)
{
    return texts;
}

void texts_free(const struct text *mark)
{
    while (texts != mark) {
        struct text *before = texts->before;
        free(texts);
        texts = before;
    }
}

const char *text_of_list(const char *format, va_list list)
{
    va_list again;

    va_copy(again, list);
    const int length = vsnprintf(NULL, 0, format, list);
    octo_assert(length >= 0);
    struct text *text = tool_grow(NULL, 1, sizeof *text + (size_t)length + 1);
    vsnprintf(text->letters, (size_t)length + 1, format, again);
    va_end(again);
    text->before = texts;
    texts = text;
    return text->letters;
}

const char *text_of(const char *format, ...)
{
    va_list list;

    va_start(list, format);
    const char *text = text_of_list(format, list);
    va_end(list);
    return text;
}

const char *quoted(const char *word)
{
    char text[QUOTED_BYTES];

    return text_of("%s", command_quote(word, text, sizeof text));
}

/* ---- JSON ------------------------------------------------------------------------------------ */

struct octo_json json_begin(FILE *out)
{
    struct octo_json json = octo_json_to(out);

    json.escapes = OCTO_JSON_LATIN_1; /* The names of files need not be UTF-8. */
    return json;
}

/* ---- Colour ---------------------------------------------------------------------------------- */

void coloured(FILE *out, enum colour colour, const char *text, int width)
{
    static const char *const codes[] = {"\033[32m", "\033[1;31m", "\033[2m"};
    const char *no_color = getenv("NO_COLOR");
    const bool plain = isatty(fileno(out)) == 0 || (no_color != NULL && no_color[0] != '\0');

    if (plain)
        fprintf(out, "%-*s", width, text);
    else
        fprintf(out, "%s%-*s\033[0m", codes[colour], width, text);
}

const char *time_text(uint64_t time)
{
    const time_t seconds = (time_t)(time / OCTO_SECOND);
    char date[32];
    struct tm parts;

    if (time == 0 || gmtime_r(&seconds, &parts) == NULL ||
        strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &parts) == 0)
        return "-";
    return text_of("%s.%09lluZ", date, (unsigned long long)(time % OCTO_SECOND));
}

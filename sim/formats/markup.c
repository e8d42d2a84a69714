#include "sim/formats/markup.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "common/json/json.h"

static const char *entity(char letter)
{
    switch (letter) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    case '\'':
        return "&#39;";
    case '\t':
        return "&#9;"; /* in an attribute, a literal tab is read as a space */
    case '\n':
        return "&#10;";
    case '\r':
        return "&#13;";
    default:
        return NULL;
    }
}

void markup_short(FILE *out, const char *text, size_t letters)
{
    for (size_t size; *text != '\0'; text += size == 0 ? 1 : size) {
        if (letters-- == 0) {
            fputs("\xe2\x80\xa6", out);
            return;
        }
        const char *name = entity(*text);
        size = octo_utf8_size(text);
        if (name != NULL)
            fputs(name, out);
        else if (size == 0 || (unsigned char)*text < 32 ||
                 memcmp(text, "\xef\xbf\xbe", size) == 0 || memcmp(text, "\xef\xbf\xbf", size) == 0)
            fputs("\xef\xbf\xbd", out);
        else
            (void)fwrite(text, 1, size, out);
    }
}

void markup_write(FILE *out, const char *text)
{
    markup_short(out, text, SIZE_MAX);
}

void markup_attribute(FILE *out, const char *name, const char *text)
{
    fprintf(out, " %s=\"", name);
    markup_write(out, text);
    fputc('"', out);
}

void markup_path(FILE *out, const char *path)
{
    for (; *path != '\0'; path++) {
        const bool is_plain =
            (isascii(*path) && isalnum(*path)) || strchr("-._/", *path) != nullptr;
        fprintf(out, is_plain ? "%c" : "%%%02X", (uint8_t)*path);
    }
}

void markup_seconds(FILE *out, uint64_t ns)
{
    const uint64_t ms = ns / 1000000;
    fprintf(out, "%" PRIu64 ".%03" PRIu64, ms / 1000, ms % 1000);
}

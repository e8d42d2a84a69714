/* Writes the entries back as UTF-8 text, without comments, and with sections indented by two
 * spaces. */
#include "sim/scenario/source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/scenario/values.h"

#define UNTRANSLATED "#untranslated: "
#define PLAIN        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .%,-_/()"

/* Returns the first character of UTF-8 text if YAML would refuse it or end a line there, or else 0.
 */
static uint32_t unprintable(const char *text)
{
    const uint8_t *const at = (const uint8_t *)text;

    if (at[0] == 0x7f || (at[0] == 0xc2 && at[1] < 0xa0))
        return at[at[0] == 0xc2];
    if (at[0] >> 4 != 0xe || at[1] == 0)
        return 0;
    const uint32_t code = (at[0] & 0xfu) << 12 | (at[1] & 0x3fu) << 6 | (at[2] & 0x3fu);
    return code == 0x2028 || code == 0x2029 || code == 0xfeff || code >= 0xfffe ? code : 0;
}

void source_scalar_write(const char *value, FILE *file)
{
    const size_t size = strlen(value);
    const bool plain = size > 0 && strspn(value, PLAIN) == size && value[size - 1] != ' ' &&
                       strchr(" -%,", value[0]) == NULL;
    bool escapes = strpbrk(value, "\n\t") != NULL;

    for (const char *at = value; *at != '\0'; at++)
        escapes |= unprintable(at) != 0;
    if (escapes) {
        fputc('"', file);
        for (const char *at = value; *at != '\0'; at++) {
            const uint32_t code = unprintable(at);
            if (code != 0) {
                fprintf(file, "\\u%04x", code);
                at += (code >= 0x80) + (code >= 0x800);
                continue;
            }
            if (strchr("\n\t\"\\", *at) != NULL)
                fputc('\\', file);
            fputc(*at == '\n' ? 'n' : *at == '\t' ? 't' : *at, file);
        }
        fputc('"', file);
        return;
    }
    if (!plain)
        fputc('\'', file);
    for (const char *at = value; *at != '\0'; at++) {
        if (*at == '\'')
            fputc('\'', file);
        fputc(*at, file);
    }
    fputs(plain ? "" : "'", file);
}

static void list_write(const struct entry *entry, FILE *file)
{
    char **const list = value_list(entry, "");

    fputs(list[0] == NULL ? " []" : "", file);
    for (char **item = list; *item != NULL; item++) {
        fputs("\n      - ", file);
        source_scalar_write(*item, file);
    }
    free(list);
}

static int indent_of(const struct entry *entry)
{
    return entry->group[0] != '\0' ? 4 : entry->section[0] != '\0' ? 2 : 0;
}

char *source_text(const struct entries *entries, const char *untranslated)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);

    for (uint32_t i = 0; file != NULL && i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        fprintf(file, "%*s", indent_of(entry), "");
        if (!entry->is_item)
            source_scalar_write(entry_name(entry), file);
        fputs(entry->is_item ? "- " : entry->is_section || entry->is_list ? ":" : ": ", file);
        if (entry->is_list)
            list_write(entry, file);
        else if (!entry->is_section)
            source_scalar_write(entry_text(entry), file);
        else if (i + 1 == entries->count ||
                 (!entry[1].is_item && indent_of(entry + 1) <= indent_of(entry)))
            fputs(" {}", file); /* Without this, it would be read as an empty value. */
        fputc('\n', file);
    }
    for (const char *line = untranslated; file != NULL && line != NULL && *line != '\0';
         line = strchr(line, '\n') + 1)
        fprintf(file, UNTRANSLATED "%.*s\n", (int)strcspn(line, "\n"), line);
    if (file != NULL && fclose(file) == 0)
        return text;
    free(text);
    return NULL;
}

char *source_untranslated(const char *text, size_t size)
{
    const size_t mark = strlen(UNTRANSLATED);
    char *found = NULL;
    size_t used = 0;

    for (const char *line = text, *end;
         (end = memchr(line, '\n', size - (size_t)(line - text))) != NULL; line = end + 1) {
        const size_t length = (size_t)(end + 1 - line);
        if (length <= mark || memcmp(line, UNTRANSLATED, mark) != 0 ||
            memchr(line, '\0', length) != NULL ||
            (found == NULL && (found = calloc(1, size)) == NULL))
            continue;
        memcpy(found + used, line + mark, length - mark);
        used += length - mark;
    }
    return found;
}

/* Writes the entries back as UTF-8 text, without comments, and with sections indented by two
 * spaces. */
#include "sim/scenario/source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/scenario/values.h"

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .%,-_/()"

struct source {
    struct source *next;
    char *text;
    char name[];
};

static struct source *sources; /* all that this process has loaded, which are few */

static void scalar_write(const char *value, FILE *file)
{
    const size_t size = strlen(value);
    const bool plain = size > 0 && strspn(value, PLAIN) == size && value[size - 1] != ' ' &&
                       strchr(" -%,", value[0]) == NULL;

    if (strpbrk(value, "\n\t") != NULL) {
        fputc('"', file);
        for (const char *at = value; *at != '\0'; at++) {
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
        scalar_write(*item, file);
    }
    free(list);
}

static char *text_of(const struct entries *entries)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);

    for (uint32_t i = 0; file != NULL && i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        fputs(entry->group[0] != '\0' ? "    " : entry->section[0] != '\0' ? "  " : "", file);
        if (!entry->is_item)
            scalar_write(entry_name(entry), file);
        fputs(entry->is_item ? "- " : entry->is_section || entry->is_list ? ":" : ": ", file);
        if (entry->is_list)
            list_write(entry, file);
        else if (!entry->is_section)
            scalar_write(entry_text(entry), file);
        fputc('\n', file);
    }
    if (file != NULL && fclose(file) == 0)
        return text;
    free(text);
    return NULL;
}

void source_keep(const char *name, const struct entries *entries)
{
    char *text = text_of(entries);
    struct source *source;

    for (source = sources; source != NULL && strcmp(source->name, name) != 0;)
        source = source->next;
    if (source == NULL && text != NULL) {
        source = calloc(1, sizeof *source + strlen(name) + 1);
        if (source != NULL) {
            memcpy(source->name, name, strlen(name) + 1);
            source->next = sources;
            sources = source;
        }
    }
    if (source != NULL) {
        free(source->text);
        source->text = text;
    } else {
        free(text);
    }
}

char *octo_scenario_source(const char *name)
{
    for (const struct source *source = sources; source != NULL; source = source->next) {
        if (strcmp(source->name, name) == 0 && source->text != NULL)
            return strdup(source->text);
    }
    return NULL;
}

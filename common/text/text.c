#include "common/text/text.h"

#include <stdio.h>
#include <string.h>

void octo_complain_as(const char *name, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    fprintf(stderr, "%s: ", name);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
}

bool octo_text_add_list(struct octo_text *text, const char *format, va_list list)
{
    const size_t left = text->size - text->used;
    const int size = vsnprintf(text->bytes + text->used, left, format, list);
    const bool fits = size >= 0 && (size_t)size < left;

    text->used += fits ? (size_t)size : size < 0 ? 0 : left - 1;
    text->bytes[text->used] = '\0';
    return fits;
}

bool octo_text_add(struct octo_text *text, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    const bool fits = octo_text_add_list(text, format, list);
    va_end(list);
    return fits;
}

void octo_text_say(struct octo_text *text, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    const bool fits = octo_text_add_list(text, format, list);
    va_end(list);
    if (fits || text->size < sizeof "...")
        return;
    size_t cut = text->size - sizeof "...";
    while (cut > 0 && (text->bytes[cut] & 0xc0) == 0x80)
        cut--;
    memcpy(text->bytes + cut, "...", sizeof "...");
    text->size = cut + sizeof "..."; /* Nothing more fits, and a later cut changes nothing. */
    text->used = text->size - 1;
}

char *octo_append(char *string, size_t size, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    (void)octo_text_add_list(&(struct octo_text){string, size, strlen(string)}, format, list);
    va_end(list);
    return string;
}

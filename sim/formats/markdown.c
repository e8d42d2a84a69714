#include "sim/formats/markdown.h"

#include "common/json/json.h"
#include "kernel/kernel.h"

#include <string.h>

static void fence_write(FILE *out, const char *text, size_t size, size_t least)
{
    size_t length = least, run = 0;

    for (size_t i = 0; i < size; i++) {
        run = text[i] == '`' ? run + 1 : 0;
        length = run >= length ? run + 1 : length;
    }
    while (length-- > 0)
        fputc('`', out);
}

static void letters_write(FILE *out, const char *text, size_t size, bool has_lines)
{
    for (size_t at = 0, letter; at < size; at += letter == 0 ? 1 : letter) {
        const uint8_t first = (uint8_t)text[at];
        letter = octo_utf8_size(text + at);
        if (letter == 0 || (first < ' ' && (first != '\n' || !has_lines)) || first == 0x7f ||
            (first == 0xc2 && (uint8_t)text[at + 1] < 0xa0))
            fputs(first == '\n' || first == '\t' ? " " : "\xef\xbf\xbd", out);
        else
            (void)fwrite(text + at, 1, letter, out);
    }
}

void markdown_span(FILE *out, const char *before, const char *text, const char *after)
{
    const size_t size = strnlen(text, MARKDOWN_SPAN_BYTES);
    const char *const space = size == 0 || memchr(text, '`', size) != nullptr ? " " : "";

    octo_assert(before[0] != '\0');
    fputs(before, out);
    fence_write(out, text, size, 1);
    fputs(space, out);
    letters_write(out, text, size, false);
    fprintf(out, "%s%s", text[size] != '\0' ? "..." : "", space);
    fence_write(out, text, size, 1);
    fputs(after, out);
}

void markdown_block(FILE *out, const char *text)
{
    const size_t whole = strlen(text);
    const size_t size = whole < MARKDOWN_BLOCK_BYTES ? whole : MARKDOWN_BLOCK_BYTES;

    text += whole - size;
    fence_write(out, text, size, 3);
    fputs(size < whole ? "text\n..." : "text\n", out);
    letters_write(out, text, size, true);
    if (size == 0 || text[size - 1] != '\n')
        fputc('\n', out);
    fence_write(out, text, size, 3);
    fputs("\n\n", out);
}

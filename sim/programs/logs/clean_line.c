#include "sim/programs/logs/clean_line.h"

#include <string.h>

#define ESCAPE '\033'

size_t line_clean(char *text, size_t size)
{
    size_t kept = 0;

    for (size_t i = 0; i < size; i++) {
        if (text[i] == ESCAPE && text[i + 1] == '[')
            i += 2 + strspn(text + i + 2, "0123456789;?");
        else
            text[kept++] = (char)((unsigned char)text[i] < ' ' || text[i] == 0x7f ? ' ' : text[i]);
    }
    while (kept > 0 && text[kept - 1] == ' ')
        kept--;
    text[kept] = '\0';
    return kept;
}

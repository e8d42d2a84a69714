/* The phrases about servers: their connections, the bytes on them, and their log. */
#include "sim/view/story_words.h"

/* Writes "client connection 3" for "client.3". */
static void connection(struct writer *out)
{
    struct text detail = detail_of(out, out->line, 0);
    const struct text name = text_word(&detail);
    const char *const dot = memchr(name.at, '.', name.size);
    const int port = dot == NULL ? 0 : (int)(dot - name.at);

    if (dot != NULL)
        put(out, "%.*s connection %.*s", port, name.at, (int)name.size - port - 1, dot + 1);
}

/* Takes the text up to the next "\n", which is how the trace writes the end of a line. */
static struct text part_next(struct text *rest)
{
    const char *const end = memmem(rest->at, rest->size, "\\n", 2);
    const struct text part = {rest->at, end == NULL ? rest->size : (size_t)(end - rest->at)};
    const size_t taken = part.size + (end == NULL ? 0 : 2);

    *rest = (struct text){rest->at + taken, rest->size - taken};
    return part;
}

/* Returns true if the part is the sign followed by a number, as in the framing of RESP. */
static bool is_length(struct text part, char sign)
{
    if (part.size < 2 || part.at[0] != sign)
        return false;
    part = (struct text){part.at + 1, part.size - 1};
    (void)text_digits(&part);
    return part.size == 0;
}

/* Writes the quoted bytes of the line without the framing of RESP, as in "SET k 1; GET k". */
static void bytes(struct writer *out)
{
    const struct text detail = detail_of(out, out->line, 0);
    const char *const open = memchr(detail.at, '"', detail.size);
    const char *const close = memrchr(detail.at, '"', detail.size);
    const char *separator = ": ";

    if (open == close)
        return;
    for (struct text rest = {open + 1, (size_t)(close - open - 1)}; rest.size > 0;) {
        const struct text part = part_next(&rest);
        if (is_length(part, '*') && separator[0] == ' ') {
            separator = "; ";
        } else if (!is_length(part, '*') && !is_length(part, '$')) {
            put_text(out, separator, part);
            separator = " ";
        }
    }
    if (close + 1 < detail.at + detail.size)
        put(out, " ...");
}

const struct phrase story_server_phrases[] = {
    {"Bytes", bytes},
    {"Connection", connection},
    {NULL, NULL},
};

/* Loads a file, and normalizes its encoding and its line endings. */
#include "sim/history/reader.h"

#include "common/text_file/text_file.h"
#include "oracle/verdict/verdict.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TOO_LARGE "is larger than 4 GiB: split it by key"

/* ---- Messages -------------------------------------------------------------------------------- */

uint32_t history_line(const struct history *history, uint32_t offset)
{
    const char *at = history->text;
    const char *end = history->text + octo_min_u64(offset, history->size);
    uint32_t line = 1;

    while (at < end && (at = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        line++;
        at++;
    }
    return line;
}

bool history_refuse(struct history *history, uint32_t offset, const char *format, ...)
{
    va_list list;

    if (history->out_of_memory)
        return false; /* that is the real cause of the caller's error */
    history->error_line = history_line(history, offset);
    va_start(list, format);
    (void)vsnprintf(history->error, sizeof history->error, format, list);
    va_end(list);
    return false;
}

/* Reports an error that concerns the whole file. */
static bool refuse_file(struct history *history, const char *why)
{
    history->error_line = 0;
    (void)snprintf(history->error, sizeof history->error, "%s", why);
    return false;
}

bool history_exhausted(struct history *history)
{
    history->out_of_memory = true;
    return refuse_file(history, "there is not enough memory to read the history");
}

void history_excerpt(const struct history *history, struct history_slice slice, char *out,
                     size_t out_size)
{
    static const char more[] = "...";
    const size_t room = out_size - sizeof more;
    const char *at = history->text + slice.at, *const end = at + slice.size;
    size_t size = 0;

    while (at < end && size < room) {
        const char byte = *at++;
        out[size++] = (char)((uint8_t)byte < ' ' || byte == 127 ? ' ' : byte);
        while (byte == '\n' && at < end && (*at == ' ' || *at == '\t'))
            at++; /* indentation */
    }
    for (const bool cut = at < end; cut && size > 0 && ((uint8_t)*at & 0xc0) == 0x80; at--)
        size--; /* not in the middle of a character */
    memcpy(out + size, more, sizeof more);
    if (at == end)
        out[size] = '\0';
    verdict_text_clean(out);
}

const char *history_shown(const struct history *history, struct history_slice slice,
                          char out[HISTORY_SHOWN_BYTES])
{
    history_excerpt(history, slice, out, HISTORY_SHOWN_BYTES);
    return out;
}

/* ---- What it is not -------------------------------------------------------------------------- */

static bool is_foreign(struct history *history)
{
    static const struct {
        const char *bytes;
        const char *why;
    } rows[] = {
        {"\x1f\x8b", "is compressed with gzip: zcat FILE | octo-check -"},
        {"\x28\xb5\x2f\xfd", "is compressed with zstd: zstdcat FILE | octo-check -"},
        {"\xfd"
         "7zXZ",
         "is compressed with xz: xzcat FILE | octo-check -"},
        {"BZh", "is compressed with bzip2: bzcat FILE | octo-check -"},
        {"PK\x03\x04", "is a zip archive: unzip it first"},
        {"JEPSEN", "is Jepsen's binary store: give the history.edn beside it"},
        {"SQLite format 3", "is a database, not a history"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const size_t size = strlen(rows[i].bytes);
        if (history->size >= size && memcmp(history->text, rows[i].bytes, size) == 0)
            return !refuse_file(history, rows[i].why);
    }
    return false;
}

/* ---- Loading --------------------------------------------------------------------------------- */

/* A \r that is not part of \r\n ends a line, even if other lines end in \n. Otherwise a comment or
 * an error message would swallow the operations after it. */
static void line_ends_convert(struct history *history)
{
    char *const end = history->text + history->size;

    for (char *at = history->text; (at = memchr(at, '\r', (size_t)(end - at))) != NULL;) {
        char *const first = at;
        while (at < end && *at == '\r')
            at++;
        if (at == end || *at != '\n')
            memset(first, '\n', (size_t)(at - first));
    }
}

bool history_take(struct history *history, char *bytes, size_t size)
{
    history->text = bytes;
    history->size = 0;
    if (size > HISTORY_BYTES_MAX)
        return refuse_file(history, TOO_LARGE);
    history->size = (uint32_t)size;
    if (is_foreign(history))
        return false;
    if (size >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'))
        return refuse_file(history, "has a zero byte at its start: save it as UTF-8, or as UTF-16 "
                                    "with a byte-order mark");
    line_ends_convert(history);
    history->text[history->size] = '\0';
    return true;
}

bool history_load(struct history *history, const char *path)
{
    size_t size;
    char *const bytes =
        octo_text_read(strcmp(path, "-") != 0 ? path : NULL, HISTORY_BYTES_MAX, &size);

    if (bytes == NULL && errno == ENOMEM)
        return history_exhausted(history);
    if (bytes == NULL)
        return refuse_file(history, errno == EFBIG ? TOO_LARGE : octo_text_error(errno));
    return history_take(history, bytes, size);
}

/* Loads a file, and normalizes its encoding and its line endings. */
#include "sim/history/reader.h"

#include "common/text/text.h"
#include "oracle/verdict/verdict.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TOO_LARGE  "is larger than 4 GiB: split it by key"
#define READ_BYTES (64u * 1024u)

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

/* ---- Encoding -------------------------------------------------------------------------------- */

/* UTF-16 begins with a byte-order mark, or with an ASCII character, one of whose bytes is zero. */
static bool narrow(struct history *history)
{
    const char *const wide = history->text;
    size_t size;

    if (history->size < 2)
        return true;
    const bool big = memcmp(wide, "\xfe\xff", 2) == 0 || (wide[0] == '\0' && wide[1] != '\0');
    const bool little = memcmp(wide, "\xff\xfe", 2) == 0 || (wide[0] != '\0' && wide[1] == '\0');
    if (!big && !little)
        return true;
    char *text = malloc((size_t)history->size / 2 * 3 + 1);
    if (text == NULL)
        return history_exhausted(history);
    const bool good = octo_utf16_decode(wide, history->size, big, text, &size);
    free(history->text);
    history->text = text;
    history->size = (uint32_t)size;
    return good || refuse_file(history, "is damaged UTF-16: save it as UTF-8");
}

static void drop_mark(struct history *history)
{
    static const char mark[] = "\xef\xbb\xbf";

    if (history->size < 3 || memcmp(history->text, mark, 3) != 0)
        return;
    history->size -= 3;
    memmove(history->text, history->text + 3, history->size);
}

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
    if (is_foreign(history) || !narrow(history))
        return false;
    drop_mark(history);
    line_ends_convert(history);
    history->text[history->size] = '\0';
    return true;
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* Returns NULL with errno, which is EFBIG for a file beyond the limit. The size of a regular file
 * is checked before it is read. */
static char *read_all(int file, size_t *size)
{
    struct stat status;
    size_t room = READ_BYTES;
    char *bytes = NULL;

    if (fstat(file, &status) == 0 && S_ISREG(status.st_mode)) {
        errno = EFBIG;
        if (status.st_size > HISTORY_BYTES_MAX)
            return NULL;
        room = (size_t)status.st_size + 1; /* one more read finds its end */
    }
    *size = 0;
    for (;;) {
        char *larger = realloc(bytes, room + 1);
        if (larger == NULL)
            break;
        bytes = larger;
        while (*size < room) {
            const ssize_t got = read(file, bytes + *size, room - *size);
            if (got == 0)
                return bytes;
            if (got < 0 && errno != EINTR)
                goto failed;
            if (got > 0)
                *size += (size_t)got;
        }
        errno = EFBIG;
        if (room > HISTORY_BYTES_MAX)
            break;
        /* This is little more than is needed, because memory may be limited. */
        room += room / 4 + READ_BYTES;
        room = room > HISTORY_BYTES_MAX ? (size_t)HISTORY_BYTES_MAX + 1 : room;
    }
failed:
    free(bytes);
    return NULL;
}

bool history_load(struct history *history, const char *path)
{
    const bool standard = strcmp(path, "-") == 0;
    const int file = standard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    size_t size = 0;

    if (file < 0)
        return refuse_file(history, strerror(errno));
    char *bytes = read_all(file, &size);
    const int error = errno;
    if (!standard)
        (void)close(file);
    if (bytes == NULL && error == ENOMEM)
        return history_exhausted(history);
    if (bytes == NULL)
        return refuse_file(history, error == EFBIG ? TOO_LARGE : strerror(error));
    return history_take(history, bytes, size);
}

#include "common/text_file/text_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

constexpr size_t BLOCK_BYTES = 65536;

struct source {
    FILE *file;
    enum { ENCODING_BYTES, ENCODING_LITTLE, ENCODING_BIG, ENCODING_DAMAGED } encoding;
    char held[4]; /* the first bytes of the file, or a decoded character */
    size_t held_at, held_size;
};

/* Returns a unit of UTF-16, or EOF. */
static int unit_read(struct source *source)
{
    const int first = getc(source->file), second = getc(source->file);

    if (first != EOF && second == EOF)
        source->encoding = ENCODING_DAMAGED;
    if (first == EOF || second == EOF)
        return EOF;
    return source->encoding == ENCODING_BIG ? first << 8 | second : second << 8 | first;
}

/* Decodes the next character into `held`. It returns false if there is none. */
static bool character_hold(struct source *source)
{
    static const int heads[] = {0, 0xc0, 0xe0, 0xf0};
    int code = unit_read(source);

    if (code != EOF && (code & 0xf800) == 0xd800) {
        const int low = unit_read(source);
        if (code >= 0xdc00 || (low & 0xfc00) != 0xdc00)
            source->encoding = ENCODING_DAMAGED;
        code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
    }
    if (code == EOF || source->encoding == ENCODING_DAMAGED)
        return false;
    int tails = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    source->held[0] = (char)(heads[tails] | code >> 6 * tails);
    for (source->held_at = 0, source->held_size = 1; tails > 0; tails--)
        source->held[source->held_size++] = (char)(0x80 | (code >> 6 * (tails - 1) & 0x3f));
    return true;
}

static ssize_t source_read(void *cookie, char *out, size_t room)
{
    struct source *const source = cookie;
    size_t size = 0;

    while (size < room &&
           (source->held_at < source->held_size ||
            ((source->encoding == ENCODING_LITTLE || source->encoding == ENCODING_BIG) &&
             character_hold(source))))
        out[size++] = source->held[source->held_at++];
    if (source->encoding == ENCODING_BYTES)
        size += fread(out + size, 1, room - size, source->file);
    if (size > 0 || ferror(source->file) != 0)
        return size > 0 ? (ssize_t)size : -1;
    if (source->encoding != ENCODING_DAMAGED)
        return 0;
    errno = EILSEQ;
    return -1;
}

static int source_close(void *cookie)
{
    free(cookie);
    return 0;
}

FILE *octo_text_open(FILE *file)
{
    struct source *const source = calloc(1, sizeof *source);

    if (source == nullptr)
        return nullptr;
    source->file = file;
    source->held_size = fread(source->held, 1, 2, file);
    if (strcmp(source->held, "\xff\xfe") == 0 || strcmp(source->held, "\xfe\xff") == 0)
        source->encoding = source->held[0] == '\xff' ? ENCODING_LITTLE : ENCODING_BIG;
    else
        source->held_size += fread(source->held + source->held_size, 1, 1, file);
    if (source->encoding != ENCODING_BYTES || strcmp(source->held, OCTO_TEXT_MARK) == 0)
        source->held_size = 0;
    FILE *const text = fopencookie(
        source, "r", (cookie_io_functions_t){.read = source_read, .close = source_close});
    if (text == nullptr)
        free(source);
    return text;
}

/* `room` is the size to try first. It grows slowly, because memory may be limited. */
static char *stream_read(FILE *text, size_t room, size_t most, size_t *size)
{
    char *bytes = nullptr;

    *size = 0;
    for (char *larger; (larger = realloc(bytes, room + 1)) != nullptr;) {
        bytes = larger;
        *size += fread(bytes + *size, 1, room + 1 - *size, text);
        if (ferror(text) != 0)
            break;
        if (*size <= room) {
            bytes[*size] = '\0';
            return bytes;
        }
        errno = EFBIG;
        if (room == most)
            break;
        room = most - room > room / 4 + BLOCK_BYTES ? room + room / 4 + BLOCK_BYTES : most;
    }
    free(bytes);
    return nullptr;
}

char *octo_text_read(const char *path, size_t most, size_t *size)
{
    FILE *const file = path != nullptr ? fopen(path, "re") : stdin;
    struct stat status;

    if (file == nullptr)
        return nullptr;
    const size_t known =
        fstat(fileno(file), &status) == 0 && S_ISREG(status.st_mode) ? (size_t)status.st_size : 0;
    errno = EFBIG;
    FILE *const text = known <= most ? octo_text_open(file) : nullptr;
    char *const bytes = text != nullptr ? stream_read(text, known, most, size) : nullptr;
    const int error = errno;
    if (text != nullptr)
        (void)fclose(text);
    if (path != nullptr)
        (void)fclose(file);
    errno = error;
    return bytes;
}

const char *octo_text_error(int error)
{
    return error == EILSEQ ? "it is damaged UTF-16: save it as UTF-8" : strerror(error);
}

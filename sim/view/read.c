/* Reads a trace from a file, and recognizes common kinds of file that are not plain traces. */
#include "common/text_file/text_file.h"
#include "sim/view/model.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define HOPE_LINES                                                                 \
    10000u /* The input is rejected if this many lines contain no line of a trace. \
            */

static const char no_trace[] = "it is no trace; octo-sim --trace writes one";

/* Returns an error message if the first bytes show another kind of file, or else NULL. */
static const char *foreign(const char *bytes, size_t size)
{
    static const struct {
        const char *bytes;
        const char *why;
    } rows[] = {
        {"\x1f\x8b", "it is compressed with gzip: zcat FILE | octo-view -"},
        {"\x28\xb5\x2f\xfd", "it is compressed with zstd: zstdcat FILE | octo-view -"},
        {"\xfd"
         "7zXZ",
         "it is compressed with xz: xzcat FILE | octo-view -"},
        {"BZh", "it is compressed with bzip2: bzcat FILE | octo-view -"},
        {"PK\x03\x04", "it is a zip archive: unzip it first"},
        {"<!doctype html>", "it is a page already: open it in a browser"},
        {"octo-plan ", "it is a plan: octo-sim --replay FILE --html PAGE shows its run"},
        {"\x89octo-bundle", "it is a bundle: octo-sim --replay FILE --html PAGE shows its run"},
        {"octo-history ", "it is a history: octo-check --html PAGE FILE shows it"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const size_t length = strlen(rows[i].bytes);
        if (size >= length && memcmp(bytes, rows[i].bytes, length) == 0)
            return rows[i].why;
    }
    return memchr(bytes, '\0', size) == NULL ? NULL : no_trace;
}

/* Adds a line, given without its newline. Returns an error message, or NULL on success. */
static const char *line_take(struct view *view, const char *line, size_t size)
{
    size -= size > 0 && line[size - 1] == '\r';
    if (!view_line(view, line, size))
        return view->lines.count == VIEW_LINES_MAX ? "it has too many lines" : "no memory";
    return view->known || view->lines.count < HOPE_LINES ? NULL : no_trace;
}

/* Adds all complete lines in the buffer, and moves the remaining partial line to the front. */
static const char *lines_take(struct view *view, char *bytes, size_t *size)
{
    const char *why = NULL, *at = bytes, *const end = bytes + *size;
    const char *stop;
    while (why == NULL && (stop = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        why = line_take(view, at, (size_t)(stop - at));
        at = stop + 1;
    }
    *size = (size_t)(end - at);
    memmove(bytes, at, *size);
    return why;
}

bool view_read(struct view *view, FILE *in, const char **why)
{
    FILE *const text = octo_text_open(in);
    char *const bytes = malloc(BLOCK_BYTES);
    size_t kept = 0, got = 0;
    bool first = true;

    *why = bytes == NULL || text == NULL ? "no memory" : NULL;
    while (*why == NULL && (got = fread(bytes + kept, 1, BLOCK_BYTES - kept, text)) > 0) {
        kept += got;
        *why = first ? foreign(bytes, kept) : NULL;
        first = false;
        if (*why == NULL)
            *why = lines_take(view, bytes, &kept);
        if (*why == NULL && kept == BLOCK_BYTES)
            *why = "it has a line of more than 256 KiB, and no trace has";
    }
    if (*why == NULL && ferror(text) != 0)
        *why = octo_text_error(errno);
    if (*why == NULL && kept > 0)
        *why = line_take(view, bytes, kept);
    if (*why == NULL && !view->known)
        *why = first ? "it is empty" : no_trace;
    free(bytes);
    if (text != NULL)
        (void)fclose(text);
    return *why == NULL;
}

/* Reads the text files that people save. A file is UTF-8, unless it begins with the byte-order mark
 * of UTF-16. Callers get UTF-8 without a mark. All other bytes, and ends of lines, stay as they
 * are.
 */
#ifndef OCTO_COMMON_TEXT_FILE_TEXT_FILE_H
#define OCTO_COMMON_TEXT_FILE_TEXT_FILE_H

#include <stdio.h>

#define OCTO_TEXT_MARK "\xef\xbb\xbf"

/* octo_text_open returns a stream with the rest of `file` as such text, or NULL without memory.
 * Reading it fails with EILSEQ where UTF-16 is damaged. Closing it leaves `file` open. */
[[nodiscard]] FILE *octo_text_open(FILE *file);

/* octo_text_read returns the whole text at `path` (NULL: standard input), terminated, and sets
 * *size. The caller frees it. On failure it returns NULL with errno, which is EFBIG if the file or
 * its text has more than `most` bytes. */
[[nodiscard]] char *octo_text_read(const char *path, size_t most, size_t *size);

/* octo_text_error is strerror for the errors of both. */
const char *octo_text_error(int error);

#endif

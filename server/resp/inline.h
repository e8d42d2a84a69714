/* Commands as people type them into telnet: words between blanks, quotes as in redis-cli. */
#ifndef OCTO_SERVER_RESP_INLINE_H
#define OCTO_SERVER_RESP_INLINE_H

#include "kernel/kernel.h"

enum resp_word {
    RESP_WORD_NONE = 0, /* the line is at its end */
    RESP_WORD_ONE = 1,
    RESP_WORD_UNBALANCED = 2, /* a quote does not end, or something follows it at once */
};

/* resp_inline_word writes the line's next word to out, which has room for all that is left of the
 * line, and moves *at behind it. In double quotes \n \r \t \b \a \\ \" and \xHH are what they are
 * in C, in single quotes only \' is; a zero byte ends the line. */
enum resp_word resp_inline_word(const uint8_t **at, const uint8_t *end, uint8_t *out,
                                uint32_t *size);

/* resp_inline_names_http returns true if the line's last word is a version of HTTP, without quotes.
 */
bool resp_inline_names_http(const uint8_t *line, size_t size);

#endif

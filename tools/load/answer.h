/* Parses a server's answers in the Redis protocol (RESP2). It performs no I/O. */
#ifndef OCTO_TOOLS_LOAD_ANSWER_H
#define OCTO_TOOLS_LOAD_ANSWER_H

#include <stddef.h>
#include <stdint.h>

#define ANSWER_LINE_MAX 65536u       /* the longest line, in bytes */
#define ANSWER_BULK_MAX (512u << 20) /* the longest value, which is Redis's own limit */

enum answer_kind {
    ANSWER_MORE = 0,   /* the answer is incomplete */
    ANSWER_TEXT = 1,   /* in `bytes` */
    ANSWER_ERROR = 2,  /* in `bytes`: a code and a message */
    ANSWER_NUMBER = 3, /* in `number` */
    ANSWER_VALUE = 4,  /* in `bytes` */
    ANSWER_ABSENT = 5,
    ANSWER_NONSENSE = 6, /* not an answer to any command sent here; nothing more can be read */
};

struct answer {
    enum answer_kind kind;
    const uint8_t *bytes; /* points into the input */
    size_t size;
    int64_t number;
};

/* answer_read parses the first answer in `size` bytes. It returns the number of bytes consumed,
 * which is 0 with MORE and NONSENSE. */
size_t answer_read(const uint8_t *bytes, size_t size, struct answer *answer);

#endif

/* A text that grows in memory. Private to sim/. */
#ifndef OCTO_SIM_FORMATS_BUFFER_H
#define OCTO_SIM_FORMATS_BUFFER_H

#include "sim/base/host_memory.h"

#include <stdio.h>

/* A zeroed one is empty. It must not move while it is open. Both functions end the process if
 * memory is exhausted. */
struct buffer {
    FILE *file;
    char *text;
    size_t size;
};

/* buffer_file returns the stream that appends to it. */
static inline FILE *buffer_file(struct buffer *buffer)
{
    if (buffer->file == nullptr)
        buffer->file = open_memstream(&buffer->text, &buffer->size);
    host_memory_require(buffer->file != nullptr);
    return buffer->file;
}

/* buffer_take returns the text, which the caller frees, and empties the buffer. */
[[nodiscard]] static inline char *buffer_take(struct buffer *buffer)
{
    host_memory_require(fclose(buffer_file(buffer)) == 0);
    char *const text = buffer->text;
    *buffer = (struct buffer){};
    return text;
}

#endif

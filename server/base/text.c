#include "server/base/text.h"

#include <stdarg.h>
#include <stdio.h>

void octo_put(struct octo_buffer *out, const char *format, ...)
{
    va_list arguments;
    const uint32_t room = out->capacity - out->size;

    va_start(arguments, format);
    const int size = vsnprintf((char *)out->bytes + out->size, room, format, arguments);
    va_end(arguments);
    octo_assert(size >= 0 && (uint32_t)size < room);
    out->size += (uint32_t)size;
}

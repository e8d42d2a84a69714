/* The bytes of Redis commands: arrays of strings, or lines as they are typed. */
#include "sim/octo/server/clients/state.h"

struct writer {
    struct octo_world *world;
    struct redis_connection *connection;
};

void redis_flush(struct octo_world *world, struct redis_connection *connection)
{
    struct octo_buffer *output = &server_clients_of(world)->output;

    socket_write(world, connection->socket, output->bytes, output->size);
    output->size = 0;
}

void redis_put(struct octo_world *world, struct redis_connection *connection, const void *bytes,
               size_t size)
{
    struct octo_buffer *output = &server_clients_of(world)->output;

    if (size > output->capacity - output->size)
        redis_flush(world, connection);
    if (size > 0)
        memcpy(output->bytes + output->size, bytes, size);
    output->size += (uint32_t)size;
}

static void put(const struct writer *writer, const void *bytes, size_t size)
{
    redis_put(writer->world, writer->connection, bytes, size);
}

static void put_length(const struct writer *writer, char type, uint32_t length)
{
    char text[16];
    char *at = text + sizeof text - 2;

    memcpy(at, "\r\n", 2);
    do {
        *--at = (char)('0' + length % 10);
        length /= 10;
    } while (length > 0);
    *--at = type;
    put(writer, at, (size_t)(text + sizeof text - at));
}

static bool is_plain(uint8_t byte)
{
    return byte > ' ' && byte < 127 && byte != '"' && byte != '\'' && byte != '\\';
}

static void put_escaped(const struct writer *writer, uint8_t byte)
{
    static const char digits[] = "0123456789abcdef";
    static const char named[] = "\n\r\t\b\a\\\"'", names[] = "nrtba\\\"'";
    const char *const found = memchr(named, byte, sizeof named - 1);
    char escape[] = {'\\', 'x', digits[byte >> 4], digits[byte & 15]};

    if (found != NULL)
        escape[1] = names[found - named];
    put(writer, escape, found != NULL ? 2 : sizeof escape);
}

/* A word is quoted if it has to be, and also if its size is a multiple of four. */
static void put_typed(const struct writer *writer, const uint8_t *bytes, uint32_t size)
{
    uint32_t plain = 0;

    while (plain < size && is_plain(bytes[plain]))
        plain++;
    if (plain == size) {
        const char *quote = size % 4 != 0 ? "" : size % 8 == 0 ? "'" : "\"";
        put(writer, quote, strlen(quote));
        put(writer, bytes, size);
        put(writer, quote, strlen(quote));
        return;
    }
    const bool single = size % 2 == 0 && memchr(bytes, '\'', size) != NULL &&
                        memchr(bytes, '\\', size) == NULL && memchr(bytes, '\n', size) == NULL &&
                        memchr(bytes, '\0', size) == NULL;
    put(writer, single ? "'" : "\"", 1);
    for (uint32_t i = 0; i < size; i++) {
        if (single ? bytes[i] != '\'' : is_plain(bytes[i]))
            put(writer, &bytes[i], 1);
        else
            put_escaped(writer, bytes[i]);
    }
    put(writer, single ? "'" : "\"", 1);
}

void redis_put_command(struct octo_world *world, struct redis_connection *connection,
                       const struct octo_kv_argument *words, uint32_t count, bool inlined)
{
    const struct writer *writer = &(struct writer){world, connection};

    connection->position++;
    if (!inlined)
        put_length(writer, '*', count);
    for (uint32_t i = 0; i < count; i++) {
        if (inlined) {
            put_typed(writer, words[i].bytes, words[i].size);
        } else {
            put_length(writer, '$', words[i].size);
            put(writer, words[i].bytes, words[i].size);
        }
        put(writer, inlined && i + 1 < count ? " " : "\r\n", inlined && i + 1 < count ? 1 : 2);
    }
}

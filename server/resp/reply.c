#include "server/resp/reply.h"

#include <stdarg.h>
#include <stdio.h>

#define NUMBER_BYTES 20u /* of the longest, with its sign */
#define ERROR_BYTES  512u

/* ---- Bytes ----------------------------------------------------------------------------------- */

/* Room for `more` bytes behind the output, or NULL: then the connection closes, or wants none. */
static uint8_t *space(struct octo_resp *client, size_t more)
{
    struct resp_block *output = &client->output;

    client->server->work += more;
    if (client->mute == RESP_MUTE_ALL || client->mute == RESP_MUTE_THIS)
        return NULL;
    if (client->closing == OCTO_RESP_CLOSING_SLOW || client->closing == OCTO_RESP_CLOSING_MEMORY)
        return NULL;
    octo_assert(resp_client_unread(client) <= client->limits.output_bytes_max);
    if (more > client->limits.output_bytes_max - resp_client_unread(client)) {
        resp_client_close(client, OCTO_RESP_CLOSING_SLOW);
        return NULL;
    }
    if (!resp_block_reserve(&client->server->memory, output, more)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return NULL;
    }
    return output->bytes + output->size;
}

void resp_put(struct octo_resp *client, const void *bytes, size_t size)
{
    uint8_t *at = size > 0 ? space(client, size) : NULL;
    if (at == NULL)
        return;
    memcpy(at, bytes, size);
    client->output.size += size;
}

static uint32_t decimal(uint8_t text[NUMBER_BYTES], int64_t value)
{
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    uint8_t digits[NUMBER_BYTES];
    uint32_t count = 0;
    uint32_t size = 0;

    do {
        digits[count++] = (uint8_t)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (value < 0)
        text[size++] = '-';
    while (count > 0)
        text[size++] = digits[--count];
    return size;
}

/* A line of a type and a number: ":5", "$5", "*5". */
static void put_number(struct octo_resp *client, char type, int64_t value)
{
    uint8_t line[NUMBER_BYTES + 3];
    line[0] = (uint8_t)type;
    const uint32_t size = 1 + decimal(line + 1, value);
    line[size] = '\r';
    line[size + 1] = '\n';
    resp_put(client, line, size + 2);
}

/* ---- Replies that are made here -------------------------------------------------------------- */

void resp_put_ok(struct octo_resp *client)
{
    resp_put(client, "+OK\r\n", 5);
}

void resp_put_status(struct octo_resp *client, const char *text)
{
    resp_put(client, "+", 1);
    resp_put(client, text, strlen(text));
    resp_put(client, "\r\n", 2);
}

void resp_put_integer(struct octo_resp *client, int64_t value)
{
    put_number(client, ':', value);
}

void resp_put_null(struct octo_resp *client)
{
    const char *const null = client->protocol == 3 ? "_\r\n" : "$-1\r\n";
    resp_put(client, null, strlen(null));
}

void resp_put_null_array(struct octo_resp *client)
{
    if (client->protocol == 3)
        resp_put_null(client);
    else
        put_number(client, '*', -1);
}

void resp_put_bulk(struct octo_resp *client, const void *bytes, size_t size)
{
    put_number(client, '$', (int64_t)size);
    resp_put(client, bytes, size);
    resp_put(client, "\r\n", 2);
}

void resp_put_text(struct octo_resp *client, const char *text)
{
    resp_put_bulk(client, text, strlen(text));
}

void resp_put_page(struct octo_resp *client, const char *text, size_t size)
{
    if (client->protocol == 2) {
        resp_put_bulk(client, text, size);
        return;
    }
    put_number(client, '=', (int64_t)size + 4);
    resp_put(client, "txt:", 4);
    resp_put(client, text, size);
    resp_put(client, "\r\n", 2);
}

void resp_put_array(struct octo_resp *client, uint64_t count)
{
    put_number(client, '*', (int64_t)count);
}

void resp_put_set(struct octo_resp *client, uint64_t count)
{
    put_number(client, client->protocol == 3 ? '~' : '*', (int64_t)count);
}

void resp_put_push(struct octo_resp *client, uint64_t count)
{
    put_number(client, client->protocol == 3 ? '>' : '*', (int64_t)count);
}

void resp_put_map(struct octo_resp *client, uint64_t pairs)
{
    if (client->protocol == 3)
        put_number(client, '%', (int64_t)pairs);
    else
        put_number(client, '*', (int64_t)(2 * pairs));
}

static void put_error(struct octo_resp *client, const char *text, size_t size)
{
    uint8_t *at = space(client, size + 3);

    if (at == NULL)
        return;
    at[0] = '-';
    for (size_t i = 0; i < size; i++)
        at[1 + i] = text[i] == '\r' || text[i] == '\n' ? ' ' : (uint8_t)text[i];
    at[size + 1] = '\r';
    at[size + 2] = '\n';
    client->output.size += size + 3;
}

void resp_put_error(struct octo_resp *client, const char *text)
{
    put_error(client, text, strlen(text));
}

void resp_put_errorf(struct octo_resp *client, const char *format, ...)
{
    char text[ERROR_BYTES];
    va_list arguments;

    va_start(arguments, format);
    const int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    octo_assert(size >= 0);
    put_error(client, text, octo_min_u64((uint64_t)size, sizeof text - 1));
}

/* ---- Replies of the machine ------------------------------------------------------------------ */

/* One element of a reply: its line, and the bytes behind it if its type has any. */
struct element {
    uint8_t type;
    struct resp_piece line; /* without type and end */
    struct resp_piece body; /* without its end */
    int64_t number;         /* of types that have a length */
    size_t size;            /* all of it */
};

static bool has_body(uint8_t type)
{
    return type == '$' || type == '=' || type == '!';
}

static bool has_elements(uint8_t type)
{
    return type == '*' || type == '~' || type == '>' || type == '%';
}

static bool element_read(const struct resp_piece *piece, struct element *element)
{
    const uint8_t *const end = piece->left > 0 ? memchr(piece->at, '\n', piece->left) : NULL;

    if (end == NULL || end - piece->at < 2 || end[-1] != '\r')
        return false;
    element->type = *piece->at;
    element->line = (struct resp_piece){piece->at + 1, (size_t)(end - piece->at) - 2};
    element->size = (size_t)(end - piece->at) + 1;
    element->body = (struct resp_piece){NULL, 0};
    element->number = 0;
    const bool body = has_body(element->type);
    if (!body && !has_elements(element->type))
        return strchr("+-:_#,(", element->type) != NULL && element->type != 0;
    if (!resp_integer(element->line.at, element->line.left, &element->number) ||
        element->number < 0 || element->number > UINT32_MAX)
        return false;
    if (!body)
        return true;
    const size_t left = piece->left - element->size;
    if (left < 2 || (size_t)element->number > left - 2)
        return false;
    element->body = (struct resp_piece){end + 1, (size_t)element->number};
    element->size += element->body.left + 2;
    return true;
}

/* As RESP2 has it; true if that is how it stands there. */
static bool is_old(const struct element *element)
{
    return strchr("+-:$*", element->type) != NULL;
}

static void put_old(struct octo_resp *client, const struct element *element)
{
    switch (element->type) {
    case '_':
        resp_put_null(client);
        break;
    case '#':
        resp_put_integer(client, element->line.left == 1 && *element->line.at == 't');
        break;
    case '%':
        resp_put_map(client, (uint64_t)element->number);
        break;
    case '~':
    case '>':
        resp_put_array(client, (uint64_t)element->number);
        break;
    case '!':
        put_error(client, (const char *)element->body.at, element->body.left);
        break;
    case '=': { /* "txt:" stands before the text */
        const size_t form = octo_min_u64(4, element->body.left);
        resp_put_bulk(client, element->body.at + form, element->body.left - form);
        break;
    }
    default: /* doubles and big numbers */
        resp_put_bulk(client, element->line.at, element->line.left);
        break;
    }
}

bool resp_put_replies(struct octo_resp *client, struct resp_piece *piece, uint32_t count)
{
    const uint8_t *same = piece->at; /* from here on nothing had to be rewritten */
    uint64_t missing = count;
    struct element element;

    while (missing > 0) {
        if (!element_read(piece, &element))
            return false;
        octo_assert(element.size <= piece->left);
        missing--;
        if (has_elements(element.type))
            missing += (uint64_t)element.number * (element.type == '%' ? 2 : 1);
        if (client->protocol == 2 && !is_old(&element)) {
            resp_put(client, same, (size_t)(piece->at - same));
            put_old(client, &element);
            same = piece->at + element.size;
        }
        piece->at += element.size;
        piece->left -= element.size;
    }
    resp_put(client, same, (size_t)(piece->at - same));
    return true;
}

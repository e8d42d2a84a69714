#include "server/base/address.h"

#include <arpa/inet.h>
#include <stdio.h>

/* A port: one to five digits, nothing else. */
static bool port_read(const char *text, uint16_t *port)
{
    uint32_t value = 0;
    uint32_t digits = 0;

    for (; text[digits] != 0; digits++) {
        if (text[digits] < '0' || text[digits] > '9' || digits == 5)
            return false;
        value = value * 10 + (uint32_t)(text[digits] - '0');
    }
    if (digits == 0 || value > UINT16_MAX)
        return false;
    *port = (uint16_t)value;
    return true;
}

static bool host_ok(const char *host, size_t size)
{
    if (size == 0 || size >= OCTO_HOST_BYTES)
        return false;
    for (size_t i = 0; i < size; i++)
        if (host[i] <= ' ' || host[i] > '~' || host[i] == '[' || host[i] == ']')
            return false;
    return true;
}

enum octo_err octo_address_parse(const char *text, struct octo_address *address)
{
    const char *colon = strrchr(text, ':');
    const char *host = text;
    struct octo_address read = {.port = 0};

    if (colon == NULL || !port_read(colon + 1, &read.port))
        return OCTO_ERR_RANGE;
    size_t size = (size_t)(colon - text);
    const bool bracketed = size >= 2 && text[0] == '[' && text[size - 1] == ']';
    if (bracketed) {
        host++;
        size -= 2;
    }
    if (!host_ok(host, size) || (memchr(host, ':', size) != NULL) != bracketed)
        return OCTO_ERR_RANGE;
    octo_assert(size < sizeof read.host);
    memcpy(read.host, host, size);
    *address = read;
    return OCTO_ERR_OK;
}

enum octo_err octo_address_listen(const char *text, struct octo_address *address)
{
    struct octo_address local = {.host = "127.0.0.1"};

    if (!port_read(text, &local.port))
        return octo_address_parse(text, address);
    *address = local;
    return OCTO_ERR_OK;
}

const char *octo_address_text(const struct octo_address *address, char text[OCTO_END_BYTES])
{
    const bool bracketed = strchr(address->host, ':') != NULL;

    (void)snprintf(text, OCTO_END_BYTES, "%s%.64s%s:%u", bracketed ? "[" : "", address->host,
                   bracketed ? "]" : "", address->port);
    return text;
}

bool octo_address_numeric(const struct octo_address *address)
{
    struct in_addr four;

    return strchr(address->host, ':') != NULL || inet_pton(AF_INET, address->host, &four) == 1;
}

bool octo_address_loopback(const struct octo_address *address)
{
    struct in_addr four;
    struct in6_addr six;

    if (inet_pton(AF_INET, address->host, &four) == 1)
        return ntohl(four.s_addr) >> 24 == 127;
    if (inet_pton(AF_INET6, address->host, &six) == 1)
        return IN6_IS_ADDR_LOOPBACK(&six);
    return strcmp(address->host, "localhost") == 0;
}

/* A resolver also takes "0", "0.0" and "0x0" for 0.0.0.0. */
bool octo_address_wildcard(const char *text)
{
    static const uint8_t mapped[16] = {[10] = 0xff, [11] = 0xff};
    struct octo_address address;
    struct in6_addr six;

    if (text == NULL || octo_address_parse(text, &address) != OCTO_ERR_OK)
        return false;
    if (inet_pton(AF_INET6, address.host, &six) == 1)
        return IN6_IS_ADDR_UNSPECIFIED(&six) || memcmp(&six, mapped, sizeof mapped) == 0;
    return address.host[0] == '0' && address.host[strspn(address.host, "0.xX")] == '\0';
}

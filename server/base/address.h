/* Addresses as people write them: HOST:PORT, an IPv6 address in brackets. Private to server/. */
#ifndef OCTO_SERVER_BASE_ADDRESS_H
#define OCTO_SERVER_BASE_ADDRESS_H

#include "kernel/kernel.h"

#define OCTO_HOST_BYTES 256u /* of a host's name, its end included */

#define OCTO_END_BYTES 80u /* This holds a numeric address, its port and the terminator. */

struct octo_address {
    char host[OCTO_HOST_BYTES]; /* without brackets */
    uint16_t port;              /* 0: any that is free, for listening */
};

/* octo_address_parse reads text; RANGE if it is no address. */
enum octo_err octo_address_parse(const char *text, struct octo_address *address) OCTO_MUST_USE;

/* octo_address_listen reads where to listen: as octo_address_parse, or a port by itself, which is
 * on loopback. */
enum octo_err octo_address_listen(const char *text, struct octo_address *address) OCTO_MUST_USE;

/* octo_address_text writes a numeric address as HOST:PORT, and returns `text`. */
const char *octo_address_text(const struct octo_address *address, char text[OCTO_END_BYTES]);

/* octo_address_numeric returns true if the host is an IP address, which needs no look-up. */
bool octo_address_numeric(const struct octo_address *address);

/* octo_address_loopback: whether only this machine can reach it. False for names that would have to
 * be looked up, but for "localhost". */
bool octo_address_loopback(const struct octo_address *address);

/* octo_address_wildcard returns true if the text is an address such as 0.0.0.0:7101, at which a
 * process can listen, but which leads each computer to itself. `text` may be NULL. */
bool octo_address_wildcard(const char *text);

#endif

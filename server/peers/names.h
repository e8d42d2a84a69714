/* Resolves the host names of peers, and the name at which this node listens. Private to server/.
 *
 * A look-up may take longer than a connection waits for it, so it belongs to the name and not to
 * the connection. Each name has at most one look-up in flight, and no name waits for another. The
 * addresses of the last successful look-up stay in use until the next one succeeds.
 */
#ifndef OCTO_SERVER_PEERS_NAMES_H
#define OCTO_SERVER_PEERS_NAMES_H

#include "server/server.h"

/* The index of a name is its peer's slot, or SERVER_NAME_OWN. Its look-up has the connection number
 * of the port for peers with that index. */
#define SERVER_NAME_OWN 0u
#define SERVER_NAMES    (OCTO_NODES_MAX + 1u)

#define SERVER_NAME_ADDRESSES_MAX 8u

struct server_name {
    uint64_t hash; /* identifies the host and the port */
    uint16_t port;
    bool looking_up;
    octo_time_ns asked;
    uint32_t count;
    uint32_t next; /* index of the address for the next attempt */
    char addresses[SERVER_NAME_ADDRESSES_MAX][64];
};

/* server_name_refresh starts a look-up, unless one is in flight for the same name. */
void server_name_refresh(struct octo_server *server, uint32_t index,
                         const struct octo_address *name, octo_node_id node);

/* server_name_address returns the address to try, or false if the name has none yet. */
bool server_name_address(const struct octo_server *server, uint32_t index,
                         struct octo_address *address) OCTO_MUST_USE;

/* server_name_has returns true if the name resolves to the host that server_host_hash gave. */
bool server_name_has(const struct octo_server *server, uint32_t index, uint64_t host_hash);
uint64_t server_host_hash(const char *host);

/* server_name_failed moves on to the next address, if the current one has that hash. */
void server_name_failed(struct octo_server *server, uint32_t index, uint64_t host_hash);

/* server_name_resolved takes the event LOOKED_UP, and logs a failure for `text`. */
void server_name_resolved(struct octo_server *server, const struct octo_server_event *event,
                          const char *text);

/* server_name_is returns true if the entry's addresses are those of this name and port. */
bool server_name_is(const struct server_name *entry, const struct octo_address *name);

#endif

#include "server/process/state.h"

#include <stdio.h>

/* A resolver gives up by itself well before this. */
#define LOOK_UP_MAX_NS (120 * OCTO_SECOND)

uint64_t server_host_hash(const char *host)
{
    return octo_hash(host, strlen(host), 0);
}

static uint64_t name_hash(const struct octo_address *name)
{
    return server_host_hash(name->host) + name->port;
}

bool server_name_is(const struct server_name *entry, const struct octo_address *name)
{
    return entry->hash == name_hash(name);
}

void server_name_refresh(struct octo_server *server, uint32_t index,
                         const struct octo_address *name, octo_node_id node)
{
    octo_assert(index < SERVER_NAMES);
    struct server_name *entry = &server->names[index];
    const octo_connection number = octo_connection_of(OCTO_PORT_PEER, index);
    const uint64_t hash = name_hash(name);

    if (entry->looking_up && entry->hash == hash && server->now - entry->asked < LOOK_UP_MAX_NS)
        return;
    if (entry->looking_up)
        server_command(server, OCTO_SERVER_CLOSE, number);
    if (entry->hash != hash)
        entry->count = 0;
    entry->hash = hash;
    entry->port = name->port;
    entry->looking_up = true;
    entry->asked = server->now;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_LOOK_UP,
                                                     .connection = number,
                                                     .dial = {.address = name, .node = node}});
}

bool server_name_address(const struct octo_server *server, uint32_t index,
                         struct octo_address *address)
{
    const struct server_name *entry = &server->names[index];

    if (entry->count == 0)
        return false;
    octo_assert(entry->next < entry->count);
    (void)snprintf(address->host, sizeof address->host, "%s", entry->addresses[entry->next]);
    address->port = entry->port;
    return true;
}

/* Returns the position of the address, or entry->count if it is absent. */
static uint32_t position(const struct server_name *entry, uint64_t host_hash)
{
    uint32_t at = 0;

    octo_assert(entry->count <= SERVER_NAME_ADDRESSES_MAX);
    while (at < entry->count && server_host_hash(entry->addresses[at]) != host_hash)
        at++;
    return at;
}

bool server_name_has(const struct octo_server *server, uint32_t index, uint64_t host_hash)
{
    return position(&server->names[index], host_hash) < server->names[index].count;
}

void server_name_failed(struct octo_server *server, uint32_t index, uint64_t host_hash)
{
    struct server_name *entry = &server->names[index];

    octo_assert(entry->count == 0 || entry->next < entry->count);
    if (entry->count > 0 && position(entry, host_hash) == entry->next)
        entry->next = (entry->next + 1) % entry->count;
}

static bool found_has(const struct octo_server_event *event, const char *host)
{
    for (uint32_t i = 0; i < event->looked_up.count; i++) {
        if (strcmp(event->looked_up.found[i].host, host) == 0)
            return true;
    }
    return false;
}

/* Name servers rotate their answers. The known addresses keep their order, so that each of them is
 * tried eventually. */
static void addresses_update(struct server_name *entry, const struct octo_server_event *event)
{
    octo_assert(entry->count == 0 || entry->next < entry->count);
    const uint64_t present = entry->count > 0 ? server_host_hash(entry->addresses[entry->next]) : 0;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < entry->count; i++) {
        if (found_has(event, entry->addresses[i]))
            memmove(entry->addresses[kept++], entry->addresses[i], sizeof entry->addresses[i]);
    }
    entry->count = kept;
    for (uint32_t i = 0; i < event->looked_up.count && entry->count < SERVER_NAME_ADDRESSES_MAX;
         i++) {
        const char *host = event->looked_up.found[i].host;
        if (position(entry, server_host_hash(host)) == entry->count)
            (void)snprintf(entry->addresses[entry->count++], sizeof entry->addresses[0], "%.63s",
                           host);
    }
    octo_assert(entry->count > 0); /* The look-up has found at least one address. */
    entry->next = position(entry, present);
    if (entry->next == entry->count)
        entry->next = 0;
}

void server_name_resolved(struct octo_server *server, const struct octo_server_event *event,
                          const char *text)
{
    octo_assert(server_connection_index(event->connection) < SERVER_NAMES);
    struct server_name *entry = &server->names[server_connection_index(event->connection)];
    char why[OCTO_LOG_QUOTE_BYTES];

    octo_assert(event->kind == OCTO_SERVER_LOOKED_UP);
    octo_assert(entry->looking_up);
    entry->looking_up = false;
    if (event->looked_up.count > 0)
        addresses_update(entry, event);
    else if (text[0] != '\0') /* The peer may have been removed meanwhile. */
        server_log(server, OCTO_SHIM_WARNING, "name-not-resolved", "address=%s ms=%llu why=%s",
                   text, (unsigned long long)((server->now - entry->asked) / OCTO_MS),
                   octo_log_quote(event->looked_up.why, strlen(event->looked_up.why), why));
}

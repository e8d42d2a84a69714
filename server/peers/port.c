#include "server/process/state.h"

#include <sodium.h>
#include <stdio.h>

#define ERROR_PAUSE_NS (5 * OCTO_SECOND)
#define SHORT_PAUSE_NS OCTO_SECOND /* used unless sizes.redial_ns is set */

static void listen_at(struct octo_server *server, const struct octo_address *address)
{
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_LISTEN,
                                                     .dial = {.address = address}});
}

void server_port_open(struct octo_server *server)
{
    struct octo_address address;

    octo_assert(server->peers.endpoint == NULL);
    if (server->port.opening)
        return;
    const enum octo_err err = octo_address_listen(server->options.node_listen, &address);
    octo_assert(err == OCTO_ERR_OK);
    server->port.opening = true;
    server->port.named = !octo_address_numeric(&address);
    if (server->port.named)
        server_name_refresh(server, SERVER_NAME_OWN, &address, server->options.node_id);
    else
        listen_at(server, &address);
}

/* Returns the pause after an error that may be transient. */
static octo_time_ns short_pause(const struct octo_server *server)
{
    return server->sizes.redial_ns != 0 ? server->sizes.redial_ns : SHORT_PAUSE_NS;
}

/* A name may appear in the name service, or move to this host, some time after the start. */
static void name_retry(struct octo_server *server, const char *why)
{
    server->port.opening = false;
    server->port.retry_at = server->now + short_pause(server);
    server_admin_listening(server, OCTO_ERR_RANGE, why);
}

/* Installers map a host's own name to a loopback address, which no other host can reach. */
static void loopback_warn(const struct octo_server *server, const struct octo_address *address)
{
    struct octo_address name;

    if (octo_address_loopback(address) &&
        octo_address_listen(server->options.node_listen, &name) == OCTO_ERR_OK &&
        !octo_address_loopback(&name))
        server_log(
            server, OCTO_SHIM_WARNING, "listens-on-loopback",
            "name=%s address=%s do=\"Other computers cannot reach this address. Set node-listen, "
            "for example to 0.0.0.0:%u, or correct /etc/hosts.\"",
            name.host, address->host, address->port);
}

void server_port_resolved(struct octo_server *server, const struct octo_server_event *event)
{
    struct octo_address address;

    octo_assert(server->port.opening);
    octo_assert(server->port.named);
    server_name_resolved(server, event, server->options.node_listen);
    if (!server_name_address(server, SERVER_NAME_OWN, &address)) {
        name_retry(server, "the name of this node does not resolve");
        return;
    }
    loopback_warn(server, &address);
    server->port.host_hash = server_host_hash(address.host);
    listen_at(server, &address);
}

/* A private key is the random bytes that key_make was given. */
static void key_derive(const struct octo_server *server, const uint8_t *secret, uint8_t *key)
{
    uint8_t copy[OCTO_TRANSPORT_KEY_BYTES];

    server->setup.transport->key_make(secret, copy, key);
    sodium_memzero(copy, sizeof copy);
}

static enum octo_err transport_start(struct octo_server *server, const uint8_t *secret,
                                     char why[OCTO_SHIM_WHY_BYTES])
{
    const octo_node_id self = server->options.node_id;

    if (server->options.node_count == 1) /* Such settings need not have a public key. */
        key_derive(server, secret, server->membership.table.nodes[octo_slot(self) - 1].public_key);
    const enum octo_err err = server_peers_create(server, secret);
    if (err == OCTO_ERR_OK)
        return err;
    server_emit(server,
                &(struct octo_server_effect){.kind = OCTO_SERVER_UNLISTEN, .port = OCTO_PORT_PEER});
    if (err == OCTO_ERR_IDENTITY)
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES,
                       "the private key does not belong to the public key that the list of nodes "
                       "has for node %u",
                       self);
    else
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "the connections to other nodes: %s",
                       octo_err_text(err));
    return err == OCTO_ERR_FULL ? err : OCTO_ERR_RANGE;
}

void server_port_listening(struct octo_server *server, const struct octo_server_event *event)
{
    char why[OCTO_SHIM_WHY_BYTES] = "";
    enum octo_err err = OCTO_ERR_RANGE;

    octo_assert(server->port.opening);
    server->port.opening = false;
    if (event->listening.secret != NULL)
        err = transport_start(server, event->listening.secret, why);
    else
        (void)snprintf(why, sizeof why, "%s", event->listening.why);
    if (event->listening.foreign && server->port.named) {
        server_log_why(server, OCTO_SHIM_WARNING, "nodes-not-reached", why);
        server_name_failed(server, SERVER_NAME_OWN, server->port.host_hash);
        name_retry(server, why);
        return;
    }
    if (err != OCTO_ERR_OK && server->options.node_count > 1) {
        server_exit(server, OCTO_EXIT_NOT_STARTED, err, why);
        return;
    }
    if (err != OCTO_ERR_OK) { /* The node started alone, and it continues to serve. */
        const octo_time_ns pause = err == OCTO_ERR_FULL ? short_pause(server) : ERROR_PAUSE_NS;
        server->port.retry_at = server->now + pause;
        server_log_why(server, OCTO_SHIM_ERROR, "nodes-not-reached", why);
    }
    server_admin_listening(server, err, why);
}

/* A node that is alone needs neither a key nor a port, until its log says that others have joined.
 */
static bool port_wanted(const struct octo_server *server)
{
    return server->peers.endpoint == NULL && !server->lifecycle.stopping && !server->port.opening &&
           server->kernel.node != NULL && octo_members_count(server->membership.table.present) > 1;
}

void server_port_iteration(struct octo_server *server)
{
    if (port_wanted(server) && server->now >= server->port.retry_at)
        server_port_open(server);
}

octo_time_ns server_port_deadline(const struct octo_server *server)
{
    return port_wanted(server) ? server->port.retry_at : OCTO_NEVER;
}

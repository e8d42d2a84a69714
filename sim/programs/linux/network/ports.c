/* The ports of TCP and UDP: who has one, and who may share it. */
#include "sim/programs/linux/clues.h"

#include <netinet/tcp.h>

#define BUCKETS 1024u

/* Accepted connections have lists of their own, because thousands may share a listener's port. */
struct ports {
    struct binding *lists[2 * BUCKETS];
};

static struct binding **list_of(const struct computer *computer, uint16_t port, bool accepted)
{
    return &computer->ports->lists[accepted * BUCKETS + port % BUCKETS];
}

struct binding *bindings_at(const struct computer *computer, uint16_t port)
{
    return computer->ports != NULL ? *list_of(computer, port, false) : NULL;
}

struct binding *binding_next(const struct computer *computer, const struct binding *previous)
{
    size_t list = 0;

    if (previous != NULL && previous->next != NULL)
        return previous->next;
    if (previous != NULL)
        list = (size_t)(list_of(computer, previous->local.port, previous->accepted) -
                        computer->ports->lists) +
               1;
    for (; computer->ports != NULL && list < 2 * BUCKETS; list++) {
        if (computer->ports->lists[list] != NULL)
            return computer->ports->lists[list];
    }
    return NULL;
}

static struct binding binding_of(struct endpoint *socket, struct inet local)
{
    struct computer *const computer = socket->file.computer;

    if (computer->ports == NULL)
        computer->ports = model_alloc(computer->model, sizeof *computer->ports);
    return (struct binding){.computer = computer,
                            .socket = socket,
                            .domain = socket->domain,
                            .type = socket->type,
                            .local = local,
                            .reuses_address = socket->options[OPTION_SO_REUSEADDR] != 0,
                            .reuses_port = socket->options[OPTION_SO_REUSEPORT] != 0,
                            .only_ipv6 = socket->options[OPTION_IPV6_V6ONLY] != 0};
}

static void binding_add(const struct binding *wanted)
{
    struct endpoint *const socket = wanted->socket;
    struct binding *const binding = model_alloc(wanted->computer->model, sizeof *binding);

    octo_assert(socket->binding == NULL);
    octo_assert(wanted->local.port != 0);
    *binding = *wanted;
    binding->link = list_of(wanted->computer, wanted->local.port, wanted->accepted);
    binding->next = *binding->link;
    if (binding->next != NULL)
        binding->next->link = &binding->next;
    *binding->link = socket->binding = binding;
    socket->local = address_of(socket->domain, binding->local);
}

void binding_free(struct binding *binding)
{
    octo_assert(binding->stream == NULL);
    *binding->link = binding->next;
    if (binding->next != NULL)
        binding->next->link = binding->link;
    if (binding->socket != NULL)
        binding->socket->binding = NULL;
    model_free(binding->computer->model, binding);
}

void port_follow(const struct endpoint *socket)
{
    if (socket->binding == NULL)
        return;
    socket->binding->reuses_address = socket->options[OPTION_SO_REUSEADDR] != 0;
    socket->binding->reuses_port = socket->options[OPTION_SO_REUSEPORT] != 0;
}

/* ---- Sharing --------------------------------------------------------------------------------- */

static bool covers(const struct binding *binding, uint64_t host)
{
    if (binding->local.host == HOST_ANY6)
        return !host_is_ipv4(host) || !binding->only_ipv6;
    return binding->local.host == host || (binding->local.host == INADDR_ANY && host_is_ipv4(host));
}

static bool inet_equals(struct inet a, struct inet b)
{
    return a.host == b.host && a.port == b.port;
}

static bool is_listener(const struct binding *binding)
{
    return binding->socket != NULL && binding->socket->state == SOCKET_LISTENING;
}

/* These say whether a binding may have a port that another has. */

static bool shares_never(const struct binding *wanted, const struct binding *other)
{
    (void)wanted;
    (void)other;
    return false;
}

static bool shares_by_options(const struct binding *wanted, const struct binding *other)
{
    return (wanted->reuses_port && other->reuses_port) ||
           (wanted->reuses_address && other->reuses_address && !is_listener(other));
}

/* Linux reuses a connection in TIME_WAIT only on loopback. */
static bool shares_if_distinct(const struct binding *wanted, const struct binding *other)
{
    return !inet_equals(wanted->remote, other->remote) ||
           (host_is_loopback(wanted->remote.host) && connection_state(other) == TCP_TIME_WAIT);
}

static bool shares_if_automatic(const struct binding *wanted, const struct binding *other)
{
    return other->automatic && shares_if_distinct(wanted, other);
}

static bool is_taken(const struct binding *wanted,
                     bool (*shares)(const struct binding *wanted, const struct binding *other))
{
    for (uint32_t accepted = 0; accepted < 2; accepted++) {
        for (const struct binding *other = *list_of(wanted->computer, wanted->local.port, accepted);
             other != NULL; other = other->next) {
            if (other->socket != wanted->socket && other->type == wanted->type &&
                other->local.port == wanted->local.port &&
                (covers(other, wanted->local.host) || covers(wanted, other->local.host)) &&
                !shares(wanted, other))
                return true;
        }
    }
    return false;
}

bool port_is_shared_wrongly(const struct endpoint *socket)
{
    return is_taken(socket->binding, shares_by_options);
}

/* ---- Taking a port --------------------------------------------------------------------------- */

bool port_choose(struct endpoint *socket, const struct inet *remote)
{
    struct computer *const computer = socket->file.computer;
    struct binding wanted = binding_of(socket, inet_of(&socket->local));

    wanted.automatic = remote != NULL;
    wanted.remote = remote != NULL ? *remote : wanted.remote;
    if (socket->binding != NULL)
        return remote == NULL || !is_taken(&wanted, shares_if_distinct);
    for (uint32_t tries = 0; tries <= LAST_LOCAL_PORT - FIRST_LOCAL_PORT; tries++) {
        wanted.local.port = computer->next_port;
        computer->next_port =
            (uint16_t)(computer->next_port == LAST_LOCAL_PORT ? FIRST_LOCAL_PORT
                                                              : computer->next_port + 1u);
        if (!is_taken(&wanted, remote != NULL ? shares_if_automatic : shares_never)) {
            binding_add(&wanted);
            return true;
        }
    }
    return false;
}

static bool may_bind_to(const struct endpoint *socket, uint64_t host)
{
    return computer_at(socket->file.computer, host) == socket->file.computer ||
           host_is_multicast(host) || host_is_broadcast(host) ||
           (host_is_ipv4(host) && socket->options[OPTION_IP_FREEBIND] != 0);
}

int port_bind(struct thread *thread, struct endpoint *socket, struct address *address)
{
    const int error = inet_check(socket, address, true);
    const struct binding wanted = binding_of(socket, inet_of(address));

    if (error != 0)
        return error;
    if (wanted.local.host == HOST_OTHER6)
        return (int)model_refuse(thread, EADDRNOTAVAIL, "an IPv6 address other than ::1");
    if (!may_bind_to(socket, wanted.local.host)) {
        clue_address(thread->computer, CLUE_FOREIGN_ADDRESS, wanted.local);
        return -EADDRNOTAVAIL;
    }
    if (socket->binding != NULL || socket->state != SOCKET_NEW)
        return -EINVAL;
    if (wanted.local.port != 0 && is_taken(&wanted, shares_by_options))
        return -EADDRINUSE;
    socket->asked = wanted.local;
    socket->local = address_of(socket->domain, wanted.local);
    if (wanted.local.port != 0)
        binding_add(&wanted);
    else if (socket->options[OPTION_IP_BIND_ADDRESS_NO_PORT] == 0 && !port_choose(socket, NULL))
        return -EADDRINUSE;
    return 0;
}

void port_accept(struct endpoint *socket, struct inet local, struct inet remote)
{
    struct binding wanted = binding_of(socket, local);

    wanted.accepted = true;
    binding_add(&wanted);
    port_connect(socket, local.host, remote);
}

void port_connect(struct endpoint *socket, uint64_t source, struct inet remote)
{
    socket->binding->local.host = source;
    socket->binding->remote = remote;
    socket->local = address_of(socket->domain, socket->binding->local);
    socket->remote = address_of(socket->domain, remote);
}

void port_disconnect(struct endpoint *socket)
{
    if (socket->binding != NULL && socket->asked.port == 0) {
        binding_free(socket->binding);
    } else if (socket->binding != NULL) {
        socket->binding->local = socket->asked;
        socket->binding->remote = (struct inet){0, 0};
    }
    socket->local = address_of(socket->domain, socket->asked);
}

/* ---- Receivers ------------------------------------------------------------------------------- */

bool binding_receives(const struct binding *binding, int type, struct inet to, struct inet from)
{
    if (binding->type != type || binding->local.port != to.port || !covers(binding, to.host))
        return false;
    if (type == SOCK_STREAM)
        return is_listener(binding);
    return binding->socket->state != SOCKET_CONNECTED || inet_equals(binding->remote, from);
}

/* The most specific socket wins, and then the newest. With SO_REUSEPORT the sender chooses. */
struct endpoint *endpoint_at(const struct computer *computer, int type, struct inet to,
                             struct inet from)
{
    struct endpoint *found = NULL;
    uint64_t best = 0, count = 0;

    for (const struct binding *binding = bindings_at(computer, to.port); binding != NULL;
         binding = binding->next) {
        const uint64_t rank = 1u + (binding->domain == AF_INET) +
                              2u * !host_is_any(binding->local.host) +
                              4u * (binding->remote.port != 0);
        if (rank < best || !binding_receives(binding, type, to, from))
            continue;
        count = rank > best ? 1 : count + 1;
        best = rank;
        if (count == 1 ||
            (binding->reuses_port &&
             octo_range(octo_mix(from.host << 28 ^ count << 16 ^ from.port), count) == 0))
            found = binding->socket;
    }
    return found;
}

/* The addresses of sockets, and the routes to them. All computers are in the network 10.0/16. */
#include "sim/programs/linux/network/sockets.h"

#define NETWORK           0x0a000000u
#define NETWORK_BROADCAST 0x0a00ffffu
#define ADDRESS6_BYTES    24u /* The scope's ID is optional. */

int address_read(const struct thread *thread, guest_ptr at, int size, struct address *address)
{
    if (size < 0 || (size_t)size > sizeof(struct sockaddr_storage))
        return -EINVAL;
    *address = (struct address){.as.bytes = {0}, .size = (uint32_t)size};
    return guest_read(thread, at, address->as.bytes,
                      octo_min_u64(address->size, sizeof(struct sockaddr_un)));
}

int address_write(const struct thread *thread, const struct address *address, guest_ptr at,
                  guest_ptr size_at)
{
    int capacity;

    octo_assert(address->size <= sizeof address->as.bytes);
    if (guest_read(thread, size_at, &capacity, sizeof capacity) != 0)
        return -EFAULT;
    if (capacity < 0)
        return -EINVAL;
    if (guest_write(thread, at, address->as.bytes,
                    octo_min_u64((uint32_t)capacity, address->size)) != 0)
        return -EFAULT;
    return guest_write(thread, size_at, &address->size, sizeof address->size);
}

/* ---- Hosts ----------------------------------------------------------------------------------- */

bool host_is_ipv4(uint64_t host)
{
    return host <= UINT32_MAX;
}

bool host_is_any(uint64_t host)
{
    return host == INADDR_ANY || host == HOST_ANY6;
}

bool host_is_loopback(uint64_t host)
{
    return host >> 24 == IN_LOOPBACKNET || host == HOST_LOOPBACK6;
}

bool host_is_multicast(uint64_t host)
{
    return host_is_ipv4(host) && IN_MULTICAST(host);
}

bool host_is_broadcast(uint64_t host)
{
    return host == INADDR_BROADCAST || host == NETWORK_BROADCAST;
}

struct address address_of(int domain, struct inet inet)
{
    const struct sockaddr_in four = {.sin_family = AF_INET,
                                     .sin_port = htons(inet.port),
                                     .sin_addr = {htonl((uint32_t)inet.host)}};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = four.sin_port};
    struct address address = {.as.bytes = {0}};

    if (domain == AF_INET) {
        octo_assert(host_is_ipv4(inet.host));
        memcpy(address.as.bytes, &four, address.size = sizeof four);
        return address;
    }
    six.sin6_addr.s6_addr32[2] = host_is_ipv4(inet.host) ? htonl(0xffff) : 0;
    six.sin6_addr.s6_addr32[3] = four.sin_addr.s_addr;
    memcpy(address.as.bytes, &six, address.size = sizeof six);
    return address;
}

struct inet inet_of(const struct address *address)
{
    struct sockaddr_in four;
    struct sockaddr_in6 six;

    memcpy(&four, address->as.bytes, sizeof four);
    memcpy(&six, address->as.bytes, sizeof six);
    struct inet inet = {ntohl(four.sin_addr.s_addr), ntohs(four.sin_port)};
    if (address->as.family != AF_INET6)
        return inet;
    if (IN6_IS_ADDR_V4MAPPED(&six.sin6_addr))
        inet.host = ntohl(six.sin6_addr.s6_addr32[3]);
    else if (IN6_IS_ADDR_UNSPECIFIED(&six.sin6_addr))
        inet.host = HOST_ANY6;
    else
        inet.host = IN6_IS_ADDR_LOOPBACK(&six.sin6_addr) ? HOST_LOOPBACK6 : HOST_OTHER6;
    return inet;
}

int inet_check(const struct endpoint *socket, const struct address *address, bool binds)
{
    const bool takes_ipv4 = socket->domain == AF_INET ||
                            (socket->type == SOCK_DGRAM && !binds && address->as.family == AF_INET);

    if (address->size < (takes_ipv4 ? sizeof(struct sockaddr_in) : ADDRESS6_BYTES))
        return -EINVAL;
    if (binds && takes_ipv4 && address->as.family == AF_UNSPEC && inet_of(address).host == 0)
        return 0;
    if (address->as.family != (takes_ipv4 ? AF_INET : AF_INET6))
        return -EAFNOSUPPORT;
    if (socket->options[OPTION_IPV6_V6ONLY] != 0 && host_is_ipv4(inet_of(address).host))
        return binds ? -EINVAL : -ENETUNREACH;
    return 0;
}

/* ---- Routes ---------------------------------------------------------------------------------- */

struct computer *computer_at(struct computer *from, uint64_t host)
{
    if (host_is_any(host) || host_is_loopback(host))
        return from;
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        if (from->model->computers[i] != NULL && from->model->computers[i]->address == host)
            return from->model->computers[i];
    }
    return NULL;
}

int route_find(const struct endpoint *socket, uint64_t *to, uint64_t *source)
{
    struct computer *const computer = socket->file.computer;
    const uint64_t own = inet_of(&socket->local).host;
    const bool fixed = !host_is_any(own) && !host_is_multicast(own) && !host_is_broadcast(own);

    if (*to == HOST_ANY6)
        *to = host_is_ipv4(own) ? INADDR_LOOPBACK : HOST_LOOPBACK6;
    else if (*to == INADDR_ANY)
        *to = fixed && host_is_ipv4(own) ? own : INADDR_LOOPBACK;
    if (own != HOST_ANY6 && host_is_ipv4(own) != host_is_ipv4(*to))
        return -ENETUNREACH;
    const bool group = host_is_multicast(*to) || host_is_broadcast(*to);
    if (group ? socket->type != SOCK_DGRAM : !host_is_loopback(*to) && *to >> 16 != NETWORK >> 16)
        return -ENETUNREACH;
    if (fixed && computer_at(computer, own) != computer) /* IP_FREEBIND has allowed it. */
        return -ENETUNREACH;
    if (fixed && host_is_loopback(own) && !group && computer_at(computer, *to) != computer)
        return -EINVAL;
    if (fixed)
        *source = own;
    else if (host_is_multicast(*to) && socket->multicast_interface == INTERFACE_LOOPBACK)
        *source = INADDR_LOOPBACK;
    else if (host_is_loopback(*to))
        *source = host_is_ipv4(*to) ? INADDR_LOOPBACK : HOST_LOOPBACK6;
    else
        *source = computer->address;
    return 0;
}

/* The IPv4 multicast groups that sockets have joined. */
#include "sim/programs/linux/network/sockets.h"

#define MEMBERSHIPS_MAX 20u /* of a socket: net.ipv4.igmp_max_memberships */

struct membership {
    struct membership *next; /* of its computer */
    const struct endpoint *socket;
    uint64_t group;
    enum interface_index interface;
};

/* A program names an interface by its index, or else by its address. Returns 0 if there is none. */
static enum interface_index interface_named(const struct computer *computer, int index,
                                            uint32_t host)
{
    if (index != 0)
        return index == INTERFACE_LOOPBACK || index == INTERFACE_ETHERNET
                   ? (enum interface_index)index
                   : 0;
    if (host_is_loopback(host))
        return INTERFACE_LOOPBACK;
    return host == INADDR_ANY || host == computer->address ? INTERFACE_ETHERNET : 0;
}

static int request_read(int name, const void *value, size_t size, struct ip_mreqn *request)
{
    struct group_req general;
    struct sockaddr_in group;

    if (name == IP_ADD_MEMBERSHIP || name == IP_DROP_MEMBERSHIP) {
        if (size < sizeof(struct ip_mreq))
            return -EINVAL;
        memcpy(request, value, size < sizeof *request ? sizeof(struct ip_mreq) : sizeof *request);
        return 0;
    }
    if (size < sizeof general)
        return -EINVAL;
    memcpy(&general, value, sizeof general);
    memcpy(&group, &general.gr_group, sizeof group);
    request->imr_multiaddr = group.sin_addr;
    request->imr_ifindex = (int)general.gr_interface;
    return group.sin_family == AF_INET ? 0 : -EINVAL;
}

static void membership_remove(struct linux_model *model, struct membership **link)
{
    struct membership *const membership = *link;

    *link = membership->next;
    model_free(model, membership);
}

int multicast_membership(struct endpoint *socket, int name, const void *value, size_t size)
{
    struct computer *const computer = socket->file.computer;
    const bool joins = name == IP_ADD_MEMBERSHIP || name == MCAST_JOIN_GROUP;
    struct ip_mreqn request = {.imr_ifindex = 0};
    const int error = request_read(name, value, size, &request);

    if (socket->type != SOCK_DGRAM)
        return -EPROTO;
    if (error != 0)
        return error;
    const struct membership wanted = {
        computer->memberships, socket, ntohl(request.imr_multiaddr.s_addr),
        interface_named(computer, request.imr_ifindex, ntohl(request.imr_address.s_addr))};
    if (joins && !host_is_multicast(wanted.group))
        return -EINVAL;
    struct membership **link = &computer->memberships;
    while (*link != NULL && ((*link)->socket != socket || (*link)->group != wanted.group ||
                             (*link)->interface != wanted.interface))
        link = &(*link)->next;
    if (!joins && *link == NULL)
        return -EADDRNOTAVAIL;
    if (!joins) {
        membership_remove(computer->model, link);
        socket->memberships--;
        return 0;
    }
    if (wanted.interface == 0)
        return -ENODEV;
    if (*link != NULL)
        return -EADDRINUSE;
    if (socket->memberships == MEMBERSHIPS_MAX)
        return -ENOBUFS;
    computer->memberships =
        memcpy(model_alloc(computer->model, sizeof wanted), &wanted, sizeof wanted);
    socket->memberships++;
    return 0;
}

void multicast_leave_all(struct endpoint *socket)
{
    for (struct membership **link = &socket->file.computer->memberships; socket->memberships > 0;) {
        if ((*link)->socket != socket) {
            link = &(*link)->next;
            continue;
        }
        membership_remove(socket->file.computer->model, link);
        socket->memberships--;
    }
}

int multicast_interface(struct endpoint *socket, const void *value, size_t size)
{
    struct ip_mreqn request = {.imr_ifindex = 0};

    if (socket->type != SOCK_DGRAM || size < sizeof(struct in_addr))
        return -EINVAL;
    if (size < sizeof(struct ip_mreq))
        memcpy(&request.imr_address, value, sizeof(struct in_addr));
    else
        memcpy(&request, value, size < sizeof request ? sizeof(struct ip_mreq) : sizeof request);
    const uint32_t host = ntohl(request.imr_address.s_addr);
    const enum interface_index interface =
        interface_named(socket->file.computer, request.imr_ifindex, host);
    if (interface == 0)
        return -EADDRNOTAVAIL;
    socket->multicast_interface = interface;
    socket->multicast_host = host;
    return 0;
}

/* By default a socket gets the groups that any socket of its computer has joined. */
bool multicast_reaches(const struct endpoint *socket, uint64_t group,
                       enum interface_index interface)
{
    const bool takes_all = socket->options[OPTION_IP_MULTICAST_ALL] != 0;

    for (const struct membership *membership = socket->file.computer->memberships;
         membership != NULL; membership = membership->next) {
        if (membership->group == group && membership->interface == interface &&
            (takes_all || membership->socket == socket))
            return true;
    }
    return takes_all && group == INADDR_ALLHOSTS_GROUP;
}

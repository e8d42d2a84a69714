/* NETLINK_ROUTE lists the interfaces, addresses and routes of a computer. They never change, so a
 * socket that subscribes to changes gets no message. */
#include "sim/programs/linux/network/sockets.h"

#include <linux/if.h>
#include <linux/rtnetlink.h>

#define PORT_AT offsetof(struct sockaddr_nl, nl_pid)

void netlink_add(struct netlink_message *answer, const void *bytes, size_t size)
{
    octo_assert(answer->header.nlmsg_len + size <= sizeof *answer);
    memcpy(answer->body + answer->header.nlmsg_len - sizeof answer->header, bytes, size);
    answer->header.nlmsg_len += (uint32_t)octo_align_up(size, NLMSG_ALIGNTO);
}

void netlink_attribute_add(struct netlink_message *answer, uint16_t type, const void *bytes,
                           size_t size)
{
    netlink_add(answer, &(struct rtattr){(uint16_t)(sizeof(struct rtattr) + size), type},
                sizeof(struct rtattr));
    netlink_add(answer, bytes, size);
}

static void host_add(struct netlink_message *answer, uint16_t type, uint32_t host)
{
    netlink_attribute_add(answer, type, &(uint32_t){htonl(host)}, sizeof host);
}

/* Linux gives the first socket of a process that process's ID. The model gives it to all. */
static uint32_t port_of(struct endpoint *socket)
{
    uint32_t port;

    memcpy(&port, socket->local.as.bytes + PORT_AT, sizeof port);
    port = port != 0 ? port : (uint32_t)socket->maker.pid;
    memcpy(socket->local.as.bytes + PORT_AT, &port, sizeof port);
    return port;
}

struct netlink_message netlink_begin(struct endpoint *socket, const struct nlmsghdr *request,
                                     uint16_t type)
{
    return (struct netlink_message){.header = {sizeof *request, type,
                                               type == NLMSG_ERROR ? 0 : NLM_F_MULTI,
                                               request->nlmsg_seq, port_of(socket)}};
}

void netlink_send(struct endpoint *socket, const struct netlink_message *answer)
{
    struct address kernel = {.as.bytes = {0}, .size = sizeof(struct sockaddr_nl)};

    kernel.as.family = AF_NETLINK;
    message_deliver(socket,
                    chunk_create(socket->file.computer->model, (const uint8_t *)answer,
                                 answer->header.nlmsg_len),
                    &kernel);
}

/* ---- Lists ----------------------------------------------------------------------------------- */

static void link_describe(struct netlink_message *answer, const struct interface *interface)
{
    const struct ifinfomsg link = {.ifi_type = interface->hardware_type,
                                   .ifi_index = interface->index,
                                   .ifi_flags = interface->flags | (uint32_t)IFF_LOWER_UP};

    netlink_add(answer, &link, sizeof link);
    netlink_attribute_add(answer, IFLA_IFNAME, interface->name, strlen(interface->name) + 1);
    netlink_attribute_add(answer, IFLA_MTU, &interface->mtu, sizeof interface->mtu);
    netlink_attribute_add(answer, IFLA_ADDRESS, interface->hardware, sizeof interface->hardware);
}

static void route_describe(struct netlink_message *answer, const struct interface *interface)
{
    const bool loopback = interface->index == INTERFACE_LOOPBACK;
    const struct rtmsg route = {.rtm_family = AF_INET,
                                .rtm_dst_len = (uint8_t)__builtin_popcount(interface->mask),
                                .rtm_table = loopback ? RT_TABLE_LOCAL : RT_TABLE_MAIN,
                                .rtm_protocol = RTPROT_KERNEL,
                                .rtm_scope = RT_SCOPE_LINK,
                                .rtm_type = RTN_UNICAST};

    netlink_add(answer, &route, sizeof route);
    host_add(answer, RTA_DST, interface->address & interface->mask);
    netlink_attribute_add(answer, RTA_OIF, &interface->index, sizeof interface->index);
    host_add(answer, RTA_PREFSRC, interface->address);
}

static void address_describe(struct netlink_message *answer, const struct interface *interface)
{
    const bool loopback = interface->index == INTERFACE_LOOPBACK;
    const struct ifaddrmsg head = {AF_INET, (uint8_t)__builtin_popcount(interface->mask),
                                   IFA_F_PERMANENT, loopback ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE,
                                   (uint32_t)interface->index};

    netlink_add(answer, &head, sizeof head);
    host_add(answer, IFA_ADDRESS, interface->address);
    host_add(answer, IFA_LOCAL, interface->address);
    if (!loopback)
        host_add(answer, IFA_BROADCAST, interface->address | ~interface->mask);
    netlink_attribute_add(answer, IFA_LABEL, interface->name, strlen(interface->name) + 1);
}

static void list_send(struct endpoint *socket, const struct nlmsghdr *request, uint8_t family)
{
    const uint16_t type = (uint16_t)(request->nlmsg_type - RTM_GETLINK + RTM_NEWLINK);
    struct netlink_message answer;

    for (enum interface_index index = INTERFACE_LOOPBACK;
         index <= INTERFACE_ETHERNET && (type == RTM_NEWLINK || family != AF_INET6); index++) {
        const struct interface interface = interface_of(socket->file.computer, index);
        answer = netlink_begin(socket, request, type);
        if (type == RTM_NEWLINK)
            link_describe(&answer, &interface);
        else
            (type == RTM_NEWROUTE ? route_describe : address_describe)(&answer, &interface);
        netlink_send(socket, &answer);
    }
    if (type == RTM_NEWADDR && family != AF_INET) {
        const struct ifaddrmsg head = {AF_INET6, 128, IFA_F_PERMANENT, RT_SCOPE_HOST,
                                       INTERFACE_LOOPBACK};
        answer = netlink_begin(socket, request, type);
        netlink_add(&answer, &head, sizeof head);
        netlink_attribute_add(&answer, IFA_ADDRESS, (const uint8_t[16]){[15] = 1}, 16);
        netlink_send(socket, &answer);
    }
}

/* clang-format off */
static const struct named_number requests[] = {
    NAMED(RTM_NEWLINK), NAMED(RTM_DELLINK), NAMED(RTM_GETLINK), NAMED(RTM_SETLINK),
    NAMED(RTM_NEWADDR), NAMED(RTM_DELADDR), NAMED(RTM_GETADDR), NAMED(RTM_NEWROUTE),
    NAMED(RTM_DELROUTE), NAMED(RTM_GETROUTE), NAMED(RTM_NEWNEIGH), NAMED(RTM_DELNEIGH),
    NAMED(RTM_GETNEIGH), NAMED(RTM_NEWRULE), NAMED(RTM_DELRULE), NAMED(RTM_GETRULE),
    NAMED(RTM_NEWQDISC), NAMED(RTM_DELQDISC), NAMED(RTM_GETQDISC), NAMED(RTM_GETTCLASS),
    NAMED(RTM_GETTFILTER), NAMED(RTM_GETNETCONF), NAMED(RTM_GETNSID), NAMED(RTM_GETSTATS),
    {0, NULL}};
/* clang-format on */

static int route_answer(struct endpoint *socket, const struct nlmsghdr *request,
                        const struct transfer *transfer)
{
    if ((request->nlmsg_type != RTM_GETLINK && request->nlmsg_type != RTM_GETADDR &&
         request->nlmsg_type != RTM_GETROUTE) ||
        (request->nlmsg_flags & NLM_F_DUMP) == 0)
        return (int)model_refuse_number(transfer->thread, EOPNOTSUPP, requests,
                                        "NETLINK_ROUTE request", request->nlmsg_type);
    list_send(socket, request, transfer->bytes[sizeof *request]);
    return 0;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

static int64_t netlink_write(struct endpoint *socket, struct transfer *transfer)
{
    struct nlmsghdr request;

    if (transfer->size <= sizeof request) /* Linux ignores it too. */
        return (int64_t)transfer->size;
    memcpy(&request, transfer->bytes, sizeof request);
    const int error = (socket->netlink_family == NETLINK_ROUTE ? route_answer : diagnosis_answer)(
        socket, &request, transfer);
    const bool listed = error == 0 && (request.nlmsg_flags & NLM_F_DUMP) != 0;
    struct netlink_message answer =
        netlink_begin(socket, &request, listed ? NLMSG_DONE : NLMSG_ERROR);
    netlink_add(&answer, &(struct nlmsgerr){error, request},
                listed ? sizeof error : sizeof(struct nlmsgerr));
    if (listed || error != 0 || (request.nlmsg_flags & NLM_F_ACK) != 0)
        netlink_send(socket, &answer);
    return (int64_t)transfer->size;
}

static int netlink_bind(struct thread *thread, struct endpoint *socket, struct address *address)
{
    (void)thread;
    if (address->size < sizeof(struct sockaddr_nl) || address->as.family != AF_NETLINK)
        return -EINVAL;
    memcpy(socket->local.as.bytes, address->as.bytes, sizeof(struct sockaddr_nl));
    (void)port_of(socket);
    return 0;
}

static int64_t netlink_connect(struct thread *thread, struct endpoint *socket,
                               struct address *address)
{
    (void)thread;
    (void)port_of(socket);
    return address->as.family == AF_NETLINK || address->as.family == AF_UNSPEC ? 0 : -EINVAL;
}

static int netlink_shutdown(struct endpoint *socket, bool input, bool output)
{
    (void)socket;
    (void)input;
    (void)output;
    return -EOPNOTSUPP;
}

static uint32_t netlink_ready(struct endpoint *socket)
{
    return endpoint_events(socket) | POLLOUT;
}

const struct protocol netlink_protocol = {
    netlink_bind, netlink_connect, NULL,          netlink_shutdown,
    message_read, netlink_write,   netlink_ready, NULL};

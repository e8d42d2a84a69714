/* The control messages of sendmsg and recvmsg. */
#include "sim/programs/linux/network/sockets.h"

#include <linux/errqueue.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <netinet/udp.h>

#define CONTROL_BYTES_MAX 20480u /* net.core.optmem_max */
#define ANSWER_BYTES_MAX  2048u  /* More is never given. */

struct header {
    size_t size;
    int level, type;
};

/* ---- Sending --------------------------------------------------------------------------------- */

static int rights_take(struct transfer *transfer, const uint8_t *data, size_t size)
{
    const struct thread *const thread = transfer->thread;
    const size_t count = size / sizeof(int);

    if (count == 0)
        return 0;
    if (transfer->rights == NULL)
        transfer->rights = model_alloc(model_of(thread), sizeof *transfer->rights);
    if (count > RIGHTS_MAX - transfer->rights->count)
        return -EINVAL;
    for (size_t i = 0; i < count; i++) {
        uint32_t descriptor;
        memcpy(&descriptor, data + i * sizeof descriptor, sizeof descriptor);
        struct file *const file = descriptor_file(thread->process, descriptor);
        if (file == NULL)
            return -EBADF;
        file->references++;
        transfer->rights->files[transfer->rights->count++] = file;
    }
    return 0;
}

/* A user can give only the credentials that the receiver would get anyway. */
static int credentials_check(const struct thread *thread, const uint8_t *data, size_t size)
{
    struct ucred given;

    if (size != sizeof given)
        return -EINVAL;
    memcpy(&given, data, sizeof given);
    if (given.pid != thread->process->id || !ids_have(&thread->user.uid, given.uid) ||
        !ids_have(&thread->user.gid, given.gid))
        return -EPERM;
    return 0;
}

/* Reads a hop limit or a traffic class. IPv6 takes -1 for the socket's own. */
static int byte_take(const uint8_t *data, size_t size, int least, uint8_t *byte, bool *given)
{
    int value;

    if (size != sizeof value)
        return -EINVAL;
    memcpy(&value, data, sizeof value);
    if (value < least || value > UINT8_MAX)
        return -EINVAL;
    *byte = (uint8_t)value;
    *given = value >= 0;
    return 0;
}

static int ipv4_take(struct envelope *envelope, int type, const uint8_t *data, size_t size)
{
    struct in_pktinfo info;

    if (type == IP_TTL)
        return byte_take(data, size, 1, &envelope->ttl, &envelope->has_ttl);
    if (type == IP_TOS && size == 1) {
        envelope->tos = data[0];
        envelope->has_tos = true;
        return 0;
    }
    if (type == IP_TOS)
        return byte_take(data, size, 0, &envelope->tos, &envelope->has_tos);
    if (type != IP_PKTINFO || size != sizeof info)
        return -EINVAL;
    memcpy(&info, data, sizeof info);
    envelope->host = ntohl(info.ipi_spec_dst.s_addr);
    return (uint32_t)info.ipi_ifindex <= INTERFACE_ETHERNET ? 0 : -ENODEV;
}

static int ipv6_take(struct envelope *envelope, int type, const uint8_t *data, size_t size)
{
    struct address source = {.as.bytes = {0}};
    struct in6_pktinfo info;

    if (type == IPV6_HOPLIMIT)
        return byte_take(data, size, -1, &envelope->ttl, &envelope->has_ttl);
    if (type == IPV6_TCLASS)
        return byte_take(data, size, -1, &envelope->tos, &envelope->has_tos);
    if (type != IPV6_PKTINFO || size < sizeof info)
        return -EINVAL;
    memcpy(&info, data, sizeof info);
    source.as.family = AF_INET6;
    memcpy(source.as.bytes + offsetof(struct sockaddr_in6, sin6_addr), &info.ipi6_addr,
           sizeof info.ipi6_addr);
    envelope->host = inet_of(&source).host;
    return info.ipi6_ifindex <= INTERFACE_ETHERNET ? 0 : -ENODEV;
}

/* As on Linux, a socket ignores the levels of other protocols. */
static int one_take(const struct endpoint *socket, struct transfer *transfer,
                    const struct header *header, const uint8_t *data)
{
    const size_t size = header->size - sizeof *header;
    const bool local = socket->domain == AF_UNIX;

    if (header->level == SOL_SOCKET && header->type == SCM_RIGHTS)
        return local ? rights_take(transfer, data, size) : 0;
    if (header->level == SOL_SOCKET && header->type == SCM_CREDENTIALS)
        return local ? credentials_check(transfer->thread, data, size) : 0;
    if (header->level == SOL_SOCKET)
        return -EINVAL;
    if (socket->protocol != &udp_protocol)
        return 0;
    if (header->level == IPPROTO_UDP && header->type == UDP_SEGMENT)
        return (int)model_refuse(transfer->thread, EINVAL, "UDP_SEGMENT");
    if (header->level == IPPROTO_IP)
        return ipv4_take(&transfer->envelope, header->type, data, size);
    if (header->level == IPPROTO_IPV6 && socket->domain == AF_INET6)
        return ipv6_take(&transfer->envelope, header->type, data, size);
    return 0;
}

int ancillary_take(const struct endpoint *socket, struct transfer *transfer,
                   const struct msghdr *message)
{
    uint8_t bytes[CONTROL_BYTES_MAX];
    const size_t size = message->msg_controllen;
    struct header header;

    if (size > sizeof bytes)
        return -ENOBUFS;
    if (guest_read(transfer->thread, (uintptr_t)message->msg_control, bytes, size) != 0)
        return -EFAULT;
    for (size_t at = 0; at + sizeof header <= size; at += CMSG_ALIGN(header.size)) {
        memcpy(&header, bytes + at, sizeof header);
        if (header.size < sizeof header || header.size > size - at)
            return -EINVAL;
        const int error = one_take(socket, transfer, &header, bytes + at + sizeof header);
        if (error != 0)
            return error;
    }
    return 0;
}

/* ---- Receiving ------------------------------------------------------------------------------- */

struct answer {
    uint8_t bytes[ANSWER_BYTES_MAX];
    size_t size, capacity;
    bool truncated;
};

static void answer_add(struct answer *answer, int level, int type, const void *data, size_t size)
{
    const size_t left = answer->capacity - answer->size;
    const struct header header = {octo_min_u64(CMSG_LEN(size), left), level, type};

    answer->truncated |= left < CMSG_LEN(size);
    if (left < sizeof header)
        return;
    memcpy(answer->bytes + answer->size, &header, sizeof header);
    memcpy(answer->bytes + answer->size + sizeof header, data, header.size - sizeof header);
    answer->size += octo_min_u64(CMSG_SPACE(size), left);
}

/* Descriptors that do not fit are closed. */
static void rights_give(const struct transfer *transfer, struct answer *answer)
{
    const int flags = (transfer->flags & MSG_CMSG_CLOEXEC) != 0 ? O_CLOEXEC : 0;
    int descriptors[RIGHTS_MAX];
    uint32_t count = 0;

    for (; count < transfer->rights->count; count++) {
        if (answer->size + CMSG_LEN((count + 1) * sizeof(int)) > answer->capacity)
            break;
        descriptors[count] =
            descriptor_add(transfer->thread->process, transfer->rights->files[count], flags);
        if (descriptors[count] < 0)
            break;
    }
    answer->truncated |= count < transfer->rights->count;
    if (count > 0)
        answer_add(answer, SOL_SOCKET, SCM_RIGHTS, descriptors, count * sizeof(int));
}

static void time_give(const struct endpoint *socket, uint64_t wall_ns, struct answer *answer)
{
    const bool precise = socket->options[OPTION_SO_TIMESTAMPNS] != 0;

    if (!precise && socket->options[OPTION_SO_TIMESTAMP] == 0)
        return;
    const uint64_t ns = wall_ns != 0 ? wall_ns : computer_wall(socket->file.computer);
    const uint64_t time[2] = {ns / OCTO_SECOND, ns % OCTO_SECOND / (precise ? 1 : US)};
    answer_add(answer, SOL_SOCKET, precise ? SCM_TIMESTAMPNS : SCM_TIMESTAMP, time, sizeof time);
}

static void ipv4_give(const struct endpoint *socket, const struct envelope *envelope,
                      struct answer *answer)
{
    const struct address to = address_of(AF_INET, (struct inet){envelope->host, envelope->port});
    const bool group = host_is_multicast(envelope->host) || host_is_broadcast(envelope->host);
    const uint32_t own = group ? interface_of(socket->file.computer, envelope->interface).address
                               : (uint32_t)envelope->host;
    const struct in_pktinfo info = {
        envelope->interface, {htonl(own)}, {htonl((uint32_t)envelope->host)}};

    if (socket->options[OPTION_IP_PKTINFO] != 0)
        answer_add(answer, IPPROTO_IP, IP_PKTINFO, &info, sizeof info);
    if (socket->options[OPTION_IP_RECVTTL] != 0)
        answer_add(answer, IPPROTO_IP, IP_TTL, &(int){envelope->ttl}, sizeof(int));
    if (socket->options[OPTION_IP_RECVTOS] != 0)
        answer_add(answer, IPPROTO_IP, IP_TOS, &envelope->tos, 1);
    if (socket->options[OPTION_IP_RECVORIGDSTADDR] != 0)
        answer_add(answer, IPPROTO_IP, IP_ORIGDSTADDR, to.as.bytes, to.size);
}

static void udp_give(const struct endpoint *socket, const struct envelope *envelope,
                     struct answer *answer)
{
    const struct address to = address_of(AF_INET6, (struct inet){envelope->host, envelope->port});
    struct in6_pktinfo info = {.ipi6_ifindex = envelope->interface};

    memcpy(&info.ipi6_addr, to.as.bytes + offsetof(struct sockaddr_in6, sin6_addr),
           sizeof info.ipi6_addr);
    if (socket->options[OPTION_IPV6_RECVPKTINFO] != 0)
        answer_add(answer, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof info);
    if (host_is_ipv4(envelope->host)) {
        ipv4_give(socket, envelope, answer);
        return;
    }
    if (socket->options[OPTION_IPV6_RECVHOPLIMIT] != 0)
        answer_add(answer, IPPROTO_IPV6, IPV6_HOPLIMIT, &(int){envelope->ttl}, sizeof(int));
    if (socket->options[OPTION_IPV6_RECVTCLASS] != 0)
        answer_add(answer, IPPROTO_IPV6, IPV6_TCLASS, &(int){envelope->tos}, sizeof(int));
}

/* The error of a refused datagram, followed by the host that has refused it. */
static void error_give(const struct endpoint *socket, uint64_t host, struct answer *answer)
{
    const bool ipv4 = host_is_ipv4(host);
    const struct address offender = address_of(socket->domain, (struct inet){host, 0});
    const struct sock_extended_err error = {
        .ee_errno = ECONNREFUSED,
        .ee_origin = ipv4 ? SO_EE_ORIGIN_ICMP : SO_EE_ORIGIN_ICMP6,
        .ee_type = ipv4 ? ICMP_DEST_UNREACH : ICMP6_DST_UNREACH,
        .ee_code = ipv4 ? ICMP_PORT_UNREACH : ICMP6_DST_UNREACH_NOPORT};
    uint8_t data[sizeof error + sizeof offender.as];

    memcpy(data, &error, sizeof error);
    memcpy(data + sizeof error, &offender.as, sizeof offender.as);
    answer_add(answer, socket->domain == AF_INET ? IPPROTO_IP : IPPROTO_IPV6,
               socket->domain == AF_INET ? IP_RECVERR : IPV6_RECVERR, data,
               sizeof error + offender.size);
}

int ancillary_give(const struct endpoint *socket, const struct transfer *transfer,
                   struct msghdr *message)
{
    const struct envelope *const envelope = &transfer->envelope;
    struct answer answer = {.size = 0};

    if (message->msg_control != NULL)
        answer.capacity = octo_min_u64(message->msg_controllen, sizeof answer.bytes);
    if (socket->type != SOCK_STREAM)
        time_give(socket, envelope->wall_ns, &answer);
    if (socket->protocol == &udp_protocol && envelope->interface != 0)
        udp_give(socket, envelope, &answer);
    if ((transfer->flags & MSG_ERRQUEUE) != 0)
        error_give(socket, inet_of(&transfer->address).host, &answer);
    if (!endpoint_is_inet(socket) && socket->options[OPTION_SO_PASSCRED] != 0)
        answer_add(&answer, SOL_SOCKET, SCM_CREDENTIALS, &envelope->sender,
                   sizeof envelope->sender);
    if (transfer->rights != NULL)
        rights_give(transfer, &answer);
    message->msg_flags |= answer.truncated ? MSG_CTRUNC : 0;
    message->msg_controllen = answer.size;
    return guest_write(transfer->thread, (uintptr_t)message->msg_control, answer.bytes,
                       answer.size);
}

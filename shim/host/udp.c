/* One system call moves many messages (recvmmsg, sendmmsg), and one message holds a run of
 * datagrams of equal size to or from one address (UDP_GRO, UDP_SEGMENT). */
#include "shim/host/host.h"
#include "shim/system/listen.h"

#include <errno.h>
#include <netinet/udp.h>
#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define READ_MESSAGES  32u
#define READ_BYTES     65536u
#define WRITE_MESSAGES 64u
#define WRITE_BYTES    (256u * 1024u)
#define RUN_BYTES      65000u /* A run must fit into one IP packet. */
#define RUN_DATAGRAMS  64u
#define BUFFER_BYTES   (4 * 1024 * 1024) /* net.core.rmem_max and wmem_max may lower this. */
#define IPV4_AT        12u               /* An IPv4 address has this offset in its mapped form. */

union endpoint {
    struct sockaddr any;
    struct sockaddr_in four;
    struct sockaddr_in6 six;
};

struct message {
    union endpoint remote;
    struct iovec bytes;
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int))];
    uint16_t segment; /* All datagrams of a run but the last have this size. */
};

struct octo_udp {
    uv_poll_t poll;
    int descriptor;
    sa_family_t family;
    bool segments; /* The system supports UDP_SEGMENT. */
    uint32_t count, used;
    struct message out[WRITE_MESSAGES], in[READ_MESSAGES];
    uint8_t out_bytes[WRITE_BYTES];
    uint8_t in_bytes[READ_MESSAGES][READ_BYTES];
};

static const uint8_t mapped_prefix[IPV4_AT] = {[10] = 0xff, [11] = 0xff};

static struct msghdr header_of(struct message *message)
{
    return (struct msghdr){.msg_name = &message->remote,
                           .msg_namelen = sizeof message->remote,
                           .msg_iov = &message->bytes,
                           .msg_iovlen = 1};
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* Returns false for an IPv6 address if the socket is for IPv4. */
static bool endpoint_of(const struct octo_udp *udp, const struct octo_udp_address *address,
                        union endpoint *endpoint)
{
    memset(endpoint, 0, sizeof *endpoint);
    endpoint->any.sa_family = udp->family;
    if (udp->family == AF_INET6) {
        endpoint->six.sin6_port = htons(address->port);
        memcpy(&endpoint->six.sin6_addr, address->ip, sizeof address->ip);
        return true;
    }
    endpoint->four.sin_port = htons(address->port);
    memcpy(&endpoint->four.sin_addr, address->ip + IPV4_AT, sizeof endpoint->four.sin_addr);
    return memcmp(address->ip, mapped_prefix, IPV4_AT) == 0;
}

static bool run_takes(const struct message *run, const union endpoint *remote, uint32_t size)
{
    const size_t held = run->bytes.iov_len;

    return size <= run->segment && held % run->segment == 0 && held + size <= RUN_BYTES &&
           held / run->segment < RUN_DATAGRAMS &&
           memcmp(&run->remote.six, &remote->six, sizeof remote->six) == 0;
}

void octo_udp_send(struct octo_udp *udp, const struct octo_datagram *datagram)
{
    union endpoint remote;

    octo_assert(datagram->size > 0);
    octo_assert(datagram->size <= OCTO_DATAGRAM_BYTES_MAX);
    if (!endpoint_of(udp, &datagram->remote, &remote))
        return;
    if (udp->count == WRITE_MESSAGES || udp->used + datagram->size > WRITE_BYTES)
        octo_udp_flush(udp);
    uint8_t *copy = memcpy(udp->out_bytes + udp->used, datagram->bytes, datagram->size);
    udp->used += datagram->size;
    if (udp->segments && udp->count > 0 &&
        run_takes(&udp->out[udp->count - 1], &remote, datagram->size))
        udp->out[udp->count - 1].bytes.iov_len += datagram->size;
    else
        udp->out[udp->count++] = (struct message){
            .remote = remote, .bytes = {copy, datagram->size}, .segment = (uint16_t)datagram->size};
}

static struct msghdr run_header(struct message *run)
{
    struct msghdr header = header_of(run);

    if (run->bytes.iov_len == run->segment)
        return header;
    header.msg_control = run->control;
    header.msg_controllen = CMSG_SPACE(sizeof run->segment);
    struct cmsghdr *control = CMSG_FIRSTHDR(&header);
    control->cmsg_level = IPPROTO_UDP;
    control->cmsg_type = UDP_SEGMENT;
    control->cmsg_len = CMSG_LEN(sizeof run->segment);
    memcpy(CMSG_DATA(control), &run->segment, sizeof run->segment);
    return header;
}

/* The system refuses a whole run if its first datagram is too large for the interface, as a probe
 * of the path may be. EIO means that the interface takes no runs at all. */
static void run_refused(struct octo_udp *udp, const struct message *run, int error)
{
    const size_t size = run->bytes.iov_len;

    if (size == run->segment || (error != EIO && error != EINVAL && error != EMSGSIZE))
        return;
    if (error == EIO)
        udp->segments = false;
    for (size_t at = 0; at < size; at += run->segment)
        (void)sendto(udp->descriptor, (const uint8_t *)run->bytes.iov_base + at,
                     octo_min_u64(run->segment, size - at), 0, &run->remote.any,
                     sizeof run->remote);
}

void octo_udp_flush(struct octo_udp *udp)
{
    struct mmsghdr headers[WRITE_MESSAGES];

    if (udp == NULL)
        return;
    for (uint32_t i = 0; i < udp->count; i++)
        headers[i] = (struct mmsghdr){.msg_hdr = run_header(&udp->out[i])};
    for (uint32_t at = 0; at < udp->count;) {
        const int sent = sendmmsg(udp->descriptor, headers + at, udp->count - at, 0);
        if (sent <= 0)
            run_refused(udp, &udp->out[at], errno);
        at += sent > 0 ? (uint32_t)sent : 1;
    }
    udp->count = udp->used = 0;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static struct octo_udp_address address_of(const union endpoint *endpoint)
{
    struct octo_udp_address address;

    if (endpoint->any.sa_family == AF_INET6) {
        address.port = ntohs(endpoint->six.sin6_port);
        memcpy(address.ip, &endpoint->six.sin6_addr, sizeof address.ip);
    } else {
        address.port = ntohs(endpoint->four.sin_port);
        memcpy(address.ip, mapped_prefix, IPV4_AT);
        memcpy(address.ip + IPV4_AT, &endpoint->four.sin_addr, sizeof endpoint->four.sin_addr);
    }
    return address;
}

static void run_deliver(struct octo_host *host, const struct message *run,
                        const struct mmsghdr *header)
{
    const struct cmsghdr *control = CMSG_FIRSTHDR(&header->msg_hdr);
    struct octo_datagram datagram = {.remote = address_of(&run->remote)};
    int segment = 0;

    if (control != NULL && control->cmsg_level == IPPROTO_UDP && control->cmsg_type == UDP_GRO)
        memcpy(&segment, CMSG_DATA(control), sizeof segment);
    for (uint32_t at = 0; at < header->msg_len; at += datagram.size) {
        struct octo_server_event event = {.kind = OCTO_SERVER_DATAGRAM, .datagram = &datagram};
        datagram.bytes = (const uint8_t *)run->bytes.iov_base + at;
        datagram.size =
            (uint32_t)octo_min_u64(header->msg_len - at, segment > 0 ? (uint32_t)segment : ~0u);
        (void)octo_host_step(host, &event);
    }
}

/* Inlined into its loop, gcc 12 at -O3 moves the store of msg_control ahead of the assignment of
 * the whole header, and runs then arrive without their segment size. */
__attribute__((noinline)) static void read_prepare(struct mmsghdr *header, struct message *message,
                                                   uint8_t *bytes)
{
    message->bytes = (struct iovec){bytes, READ_BYTES};
    *header = (struct mmsghdr){.msg_hdr = header_of(message)};
    header->msg_hdr.msg_control = message->control;
    header->msg_hdr.msg_controllen = sizeof message->control;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct octo_udp *udp = poll->data;
    struct mmsghdr headers[READ_MESSAGES];

    (void)events;
    if (status < 0) /* libuv stops polling after an error, which the next read clears. */
        (void)uv_poll_start(poll, UV_READABLE, on_readable);
    for (uint32_t i = 0; i < READ_MESSAGES; i++)
        read_prepare(&headers[i], &udp->in[i], udp->in_bytes[i]);
    const int count = recvmmsg(udp->descriptor, headers, READ_MESSAGES, 0, NULL);
    for (int i = 0; i < count; i++)
        run_deliver(poll->loop->data, &udp->in[i], &headers[i]);
}

/* ---- Lifetime -------------------------------------------------------------------------------- */

static bool option_set(const struct octo_udp *udp, int level, int name, int value)
{
    return setsockopt(udp->descriptor, level, name, &value, sizeof value) == 0;
}

/* QUIC discovers the path MTU itself, so datagrams must not be fragmented. The socket works without
 * any of these options. */
static void options_set(struct octo_udp *udp)
{
    (void)option_set(udp, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    if (udp->family == AF_INET6) {
        (void)option_set(udp, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
        (void)option_set(udp, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    }
    (void)option_set(udp, SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
    (void)option_set(udp, SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES);
    (void)option_set(udp, IPPROTO_UDP, UDP_GRO, 1);
    udp->segments = option_set(udp, IPPROTO_UDP, UDP_SEGMENT, 0);
}

static int socket_open(struct octo_udp *udp, uv_loop_t *loop, const struct octo_address *address)
{
    struct sockaddr_storage local = {0};

    if (!octo_numeric(address, &local))
        return UV_EINVAL;
    udp->family = local.ss_family;
    udp->descriptor = socket(udp->family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (udp->descriptor < 0)
        return -errno;
    options_set(udp);
    const int error = bind(udp->descriptor, (struct sockaddr *)&local, sizeof(union endpoint)) == 0
                          ? uv_poll_init(loop, &udp->poll, udp->descriptor)
                          : -errno;
    if (error != 0)
        close(udp->descriptor);
    return error;
}

int octo_udp_open(struct octo_host *host, const struct octo_address *address, char *why,
                  size_t why_bytes)
{
    struct octo_udp *udp = calloc(1, sizeof *udp);
    const int error = udp == NULL ? UV_ENOMEM : socket_open(udp, &host->loop, address);
    char text[OCTO_END_BYTES];

    if (udp == NULL || error != 0) {
        (void)snprintf(why, why_bytes, "cannot listen for QUIC at UDP %s: %s",
                       octo_address_text(address, text), uv_strerror(error));
        free(udp);
        return error;
    }
    host->udp = udp->poll.data = udp;
    (void)uv_poll_start(&udp->poll, UV_READABLE, on_readable);
    return 0;
}

static void on_closed(uv_handle_t *poll)
{
    free(poll->data);
}

void octo_udp_close(struct octo_host *host)
{
    struct octo_udp *udp = host->udp;

    if (udp == NULL)
        return;
    octo_udp_flush(udp);
    host->udp = NULL;
    uv_close((uv_handle_t *)&udp->poll, on_closed);
    close(udp->descriptor);
}

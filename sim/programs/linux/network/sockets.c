/* The calls that make and connect sockets, and what all protocols share. */
#include "sim/programs/linux/network/sockets.h"
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/files/files.h"

#include <netinet/tcp.h>

#define TYPE_FLAGS (SOCK_CLOEXEC | SOCK_NONBLOCK)

static struct endpoint *endpoint_link(struct endpoint *socket)
{
    struct computer *const computer = socket->file.computer;

    socket->link = &computer->sockets;
    socket->next = computer->sockets;
    if (socket->next != NULL)
        socket->next->link = &socket->next;
    return computer->sockets = socket;
}

static struct endpoint *endpoint_create(struct computer *computer, int domain, int type, int flags)
{
    struct endpoint *const socket =
        file_create(computer, &endpoint_kind, sizeof *socket, O_RDWR | (flags & O_NONBLOCK));

    socket->domain = domain;
    socket->type = type;
    if (endpoint_is_inet(socket)) {
        socket->protocol = type == SOCK_STREAM ? &tcp_protocol : &udp_protocol;
        socket->asked.host = domain == AF_INET ? INADDR_ANY : HOST_ANY6;
        socket->local = address_of(domain, socket->asked);
    } else {
        socket->protocol = domain == AF_UNIX ? &unix_protocol : &netlink_protocol;
        socket->local.as.family = (sa_family_t)domain;
        socket->local.size = domain == AF_UNIX ? sizeof(sa_family_t) : sizeof(struct sockaddr_nl);
    }
    socket->send_bytes = socket->receive_bytes =
        socket->protocol == &tcp_protocol ? TCP_BUFFER_BYTES : OTHER_BUFFER_BYTES;
    options_init(socket);
    return endpoint_link(socket);
}

struct endpoint *endpoint_of(struct thread *thread, int descriptor, int *error)
{
    struct file *const file = call_file(thread, (uint32_t)descriptor);

    *error = file == NULL ? -EBADF : -ENOTSOCK;
    if (file == NULL || file->kind != &endpoint_kind)
        return NULL;
    *error = 0;
    return (struct endpoint *)file;
}

int endpoint_error(struct endpoint *socket)
{
    const int error = socket->error;

    socket->error = 0;
    return -error;
}

bool endpoint_blocks(const struct endpoint *socket, const struct transfer *transfer)
{
    return (socket->file.flags & O_NONBLOCK) == 0 && (transfer->flags & MSG_DONTWAIT) == 0;
}

uint32_t endpoint_events(const struct endpoint *socket)
{
    return (socket->received.first != NULL ? POLLIN : 0u) |
           (socket->input_ended ? POLLIN | POLLRDHUP : 0u) |
           (socket->input_ended && socket->output_ended ? POLLHUP : 0u) |
           (socket->error != 0 ? POLLERR : 0u);
}

/* ---- Messages -------------------------------------------------------------------------------- */

size_t endpoint_charge(const struct endpoint *socket)
{
    return socket->received.size + socket->errors.size +
           (socket->received.count + socket->errors.count) * MESSAGE_OVERHEAD;
}

int64_t message_read(struct endpoint *socket, struct transfer *transfer)
{
    if (socket->error != 0)
        return endpoint_error(socket);
    if (socket->received.first != NULL)
        return byte_queue_read(&socket->received, transfer, true);
    if (socket->input_ended && (socket->type != SOCK_DGRAM || endpoint_blocks(socket, transfer)))
        return 0;
    return -EAGAIN;
}

void message_deliver(struct endpoint *socket, struct chunk *chunk, const struct address *from)
{
    struct computer *const computer = socket->file.computer;

    if (from != NULL)
        chunk->from = memcpy(model_alloc(computer->model, sizeof *from), from, sizeof *from);
    if (socket->options[OPTION_SO_TIMESTAMP] != 0 || socket->options[OPTION_SO_TIMESTAMPNS] != 0)
        chunk->envelope.wall_ns = computer_wall(computer);
    byte_queue_add(&socket->received, chunk);
    file_changed(&socket->file, POLLIN);
}

/* ---- The backlog ----------------------------------------------------------------------------- */

/* As on Linux, it holds one more than listen was given. */
bool backlog_is_full(const struct endpoint *listener)
{
    return listener->backlog_count > listener->backlog_max;
}

struct endpoint *endpoint_queue(struct endpoint *listener)
{
    struct endpoint *const socket =
        endpoint_create(listener->file.computer, listener->domain, listener->type, 0);

    octo_assert(listener->state == SOCKET_LISTENING);
    octo_assert(!backlog_is_full(listener));
    socket->file.references = 1;
    socket->file.receive_timeout_ns = listener->file.receive_timeout_ns;
    socket->file.send_timeout_ns = listener->file.send_timeout_ns;
    socket->state = SOCKET_CONNECTED;
    socket->confirmed = true;
    socket->local = listener->local;
    socket->maker = listener->maker;
    socket->linger = listener->linger;
    socket->send_bytes = listener->send_bytes;
    socket->receive_bytes = listener->receive_bytes;
    memcpy(socket->options, listener->options, sizeof socket->options);
    *(listener->backlog == NULL ? &listener->backlog : &listener->backlog_last->next_waiting) =
        socket;
    listener->backlog_last = socket;
    listener->backlog_count++;
    file_changed(&listener->file, POLLIN);
    return socket;
}

/* The caller takes over the backlog's reference. */
static struct endpoint *backlog_pop(struct endpoint *listener)
{
    struct endpoint *const socket = listener->backlog;

    octo_assert(listener->backlog_count > 0);
    if (listener->domain == AF_UNIX && backlog_is_full(listener))
        computer_wake(listener->file.computer, NULL);
    listener->backlog = socket->next_waiting;
    listener->backlog_count--;
    return socket;
}

void backlog_drop(struct endpoint *listener)
{
    while (listener->backlog != NULL) {
        struct endpoint *const socket = backlog_pop(listener);
        socket->abandoned = true;
        file_release(&socket->file);
    }
}

/* ---- The kind of file ------------------------------------------------------------------------ */

/* Counts the result of a transfer for its interface, and returns it. */
static int64_t traffic_count(const struct endpoint *socket, const struct transfer *transfer,
                             bool reads, int64_t result)
{
    struct computer *const computer = socket->file.computer;
    const bool named = socket->type == SOCK_DGRAM && transfer->address.size > 0;

    if (result <= 0 || !endpoint_is_inet(socket) || (transfer->flags & MSG_PEEK) != 0 ||
        (reads && (transfer->flags & MSG_ERRQUEUE) != 0))
        return result;
    const uint64_t peer = inet_of(named ? &transfer->address : &socket->remote).host;
    struct traffic *const traffic =
        &computer->traffic[interface_toward(computer, peer) == INTERFACE_ETHERNET][reads];
    traffic->bytes += (uint64_t)result;
    traffic->packets++;
    return result;
}

static int64_t endpoint_read(struct file *file, struct transfer *transfer)
{
    struct endpoint *const socket = (struct endpoint *)file;

    connection_call(socket, CONNECTION_READ);
    const int64_t result = socket->protocol->read(socket, transfer);
    socket_transfer_trace(socket, transfer, true, result);
    return traffic_count(socket, transfer, true, result);
}

static int64_t endpoint_write(struct file *file, struct transfer *transfer)
{
    struct endpoint *const socket = (struct endpoint *)file;

    if (socket->type != SOCK_STREAM)
        transfer->flags |= MSG_NOSIGNAL;
    connection_call(socket, CONNECTION_WRITE);
    const int64_t result = socket->protocol->write(socket, transfer);
    socket_transfer_trace(socket, transfer, false, result);
    return traffic_count(socket, transfer, false, result);
}

static uint32_t endpoint_ready(struct file *file, const struct thread *thread)
{
    struct endpoint *const socket = (struct endpoint *)file;

    (void)thread;
    if (socket->state == SOCKET_LISTENING)
        return (socket->backlog != NULL ? POLLIN : 0u) | endpoint_events(socket);
    return socket->protocol->ready(socket);
}

static size_t endpoint_unread(const struct file *file)
{
    const struct endpoint *const socket = (const struct endpoint *)file;

    return socket->type == SOCK_DGRAM && socket->received.first != NULL
               ? socket->received.first->size
               : socket->received.size;
}

static void endpoint_release(struct file *file)
{
    struct endpoint *const socket = (struct endpoint *)file;

    *socket->link = socket->next;
    if (socket->next != NULL)
        socket->next->link = socket->link;
    backlog_drop(socket);
    if (socket->protocol->release != NULL)
        socket->protocol->release(socket);
    octo_assert(socket->binding == NULL);
    octo_assert(socket->followers == 0);
    byte_queue_clear(file->computer->model, &socket->received);
}

const struct file_kind endpoint_kind = {.name = "socket",
                                        .type = S_IFSOCK,
                                        .read = endpoint_read,
                                        .write = endpoint_write,
                                        .ready = endpoint_ready,
                                        .unread = endpoint_unread,
                                        .release = endpoint_release};

/* ---- Making sockets -------------------------------------------------------------------------- */

/* clang-format off */
static const struct named_number families[] = {
    NAMED(AF_AX25), NAMED(AF_IPX), NAMED(AF_APPLETALK), NAMED(AF_NETROM), NAMED(AF_BRIDGE),
    NAMED(AF_ATMPVC), NAMED(AF_X25), NAMED(AF_ROSE), NAMED(AF_DECnet), NAMED(AF_KEY),
    NAMED(AF_ECONET), NAMED(AF_ATMSVC), NAMED(AF_RDS), NAMED(AF_IRDA), NAMED(AF_PPPOX),
    NAMED(AF_LLC), NAMED(AF_IB), NAMED(AF_MPLS), NAMED(AF_CAN), NAMED(AF_TIPC),
    NAMED(AF_BLUETOOTH), NAMED(AF_IUCV), NAMED(AF_RXRPC), NAMED(AF_ISDN), NAMED(AF_PHONET),
    NAMED(AF_IEEE802154), NAMED(AF_CAIF), NAMED(AF_ALG), NAMED(AF_NFC), NAMED(AF_VSOCK),
    NAMED(AF_KCM), NAMED(AF_QIPCRTR), NAMED(AF_SMC), NAMED(AF_XDP), {0, NULL}};

static const struct named_number netlink_families[] = {
    NAMED(NETLINK_USERSOCK), NAMED(NETLINK_NFLOG), NAMED(NETLINK_XFRM), NAMED(NETLINK_SELINUX),
    NAMED(NETLINK_ISCSI), NAMED(NETLINK_AUDIT), NAMED(NETLINK_FIB_LOOKUP), NAMED(NETLINK_CONNECTOR),
    NAMED(NETLINK_NETFILTER), NAMED(NETLINK_KOBJECT_UEVENT), NAMED(NETLINK_GENERIC),
    NAMED(NETLINK_RDMA), NAMED(NETLINK_CRYPTO), {0, NULL}};
/* clang-format on */

static int64_t family_refuse(struct thread *thread, int domain)
{
    if (domain <= AF_UNSPEC || domain >= AF_MAX)
        return -EAFNOSUPPORT;
    if (domain == AF_PACKET)
        return -EPERM;
    return model_refuse_number(thread, EAFNOSUPPORT, families, "address family", (uint32_t)domain);
}

static int64_t inet_protocol_check(struct thread *thread, int type, int protocol)
{
    if (protocol < 0 || protocol >= IPPROTO_MAX)
        return -EINVAL;
    if (type == SOCK_RAW)
        return protocol == 0 ? -EPROTONOSUPPORT : -EPERM;
    if (protocol == IPPROTO_SCTP)
        return model_refuse(thread, EPROTONOSUPPORT, "IPPROTO_SCTP");
    if (type != SOCK_STREAM && type != SOCK_DGRAM)
        return -ESOCKTNOSUPPORT;
    if (type == SOCK_STREAM && protocol == IPPROTO_MPTCP)
        return model_refuse(thread, EPROTONOSUPPORT, "IPPROTO_MPTCP");
    if (type == SOCK_DGRAM && protocol == IPPROTO_UDPLITE)
        return model_refuse(thread, EPROTONOSUPPORT, "IPPROTO_UDPLITE");
    if (type == SOCK_DGRAM && (protocol == IPPROTO_ICMP || protocol == IPPROTO_ICMPV6))
        return model_refuse(thread, EACCES, "IPPROTO_ICMP");
    if (protocol != 0 && protocol != (type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP))
        return -EPROTONOSUPPORT;
    return 0;
}

static int64_t socket_check(struct thread *thread, int domain, int type, int protocol)
{
    if (type < 0 || type > SOCK_PACKET)
        return -EINVAL;
    if (domain == AF_INET || domain == AF_INET6)
        return inet_protocol_check(thread, type, protocol);
    if (domain != AF_UNIX && domain != AF_NETLINK)
        return family_refuse(thread, domain);
    if (domain == AF_UNIX && protocol != 0 && protocol != PF_UNIX)
        return -EPROTONOSUPPORT;
    if (type != SOCK_DGRAM && type != SOCK_RAW &&
        (domain == AF_NETLINK || (type != SOCK_STREAM && type != SOCK_SEQPACKET)))
        return -ESOCKTNOSUPPORT;
    if (domain == AF_NETLINK && protocol != NETLINK_ROUTE && protocol != NETLINK_SOCK_DIAG)
        return model_refuse_number(thread, EPROTONOSUPPORT, netlink_families, "netlink family",
                                   (uint32_t)protocol);
    return 0;
}

static struct endpoint *socket_create(const struct thread *thread, int domain, int type)
{
    const int bare = type & ~TYPE_FLAGS;
    struct endpoint *const socket =
        endpoint_create(thread->computer, domain, bare == SOCK_RAW ? SOCK_DGRAM : bare, type);

    socket->maker = thread_identity(thread);
    return socket;
}

int64_t call_socket(struct thread *thread, int domain, int type, int protocol)
{
    const int64_t error = socket_check(thread, domain, type & ~TYPE_FLAGS, protocol);

    if (error != 0)
        return error;
    struct endpoint *const socket = socket_create(thread, domain, type);
    socket->netlink_family = domain == AF_NETLINK ? protocol : 0;
    return descriptor_add(thread->process, &socket->file, type);
}

int64_t call_socketpair(struct thread *thread, int domain, int type, int protocol, guest_ptr pair)
{
    const int64_t error = socket_check(thread, domain, type & ~TYPE_FLAGS, protocol);

    if (error != 0)
        return error;
    if (domain != AF_UNIX)
        return -EOPNOTSUPP;
    struct endpoint *const a = socket_create(thread, domain, type);
    struct endpoint *const b = socket_create(thread, domain, type);
    unix_join(a, b);
    return descriptors_pair(thread, (struct file *const[]){&a->file, &b->file}, type, pair);
}

/* ---- Addresses and connections --------------------------------------------------------------- */

int64_t call_bind(struct thread *thread, int descriptor, guest_ptr name, int size)
{
    struct address address;
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL || (error = address_read(thread, name, size, &address)) != 0)
        return error;
    return socket->protocol->bind(thread, socket, &address);
}

int64_t call_connect(struct thread *thread, int descriptor, guest_ptr name, int size)
{
    struct address address;
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL || (error = address_read(thread, name, size, &address)) != 0)
        return error;
    if (address.size < sizeof(sa_family_t))
        return -EINVAL;
    const bool is_new = socket->state == SOCKET_NEW && !thread->retry;
    const int64_t result = socket->protocol->connect(thread, socket, &address);
    if (is_new && socket->state == SOCKET_CONNECTING)
        socket_step_trace(&socket->file, "connects to");
    return result;
}

int64_t call_listen(struct thread *thread, int descriptor, uint32_t backlog)
{
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    if (socket->type == SOCK_DGRAM)
        return -EOPNOTSUPP;
    if (socket->state != SOCKET_NEW && socket->state != SOCKET_LISTENING)
        return -EINVAL;
    if (socket->state == SOCKET_NEW && (error = socket->protocol->listen(socket)) != 0)
        return error;
    socket->state = SOCKET_LISTENING;
    socket->maker = thread_identity(thread);
    socket->backlog_max = (uint32_t)octo_min_u64(backlog, BACKLOG_MAX);
    computer_wake(thread->computer, NULL);
    return 0;
}

int64_t endpoint_wait(struct thread *thread, const struct endpoint *socket, enum wait wait,
                      uint64_t timeout_ns, int otherwise)
{
    if ((socket->file.flags & O_NONBLOCK) != 0)
        return otherwise;
    thread_timeout(thread, timeout_ns != 0 ? timeout_ns : OCTO_NEVER);
    return thread_wait(thread, wait, INTERRUPT_MAY_RESTART, otherwise);
}

int64_t call_accept4(struct thread *thread, int descriptor, guest_ptr name, guest_ptr size,
                     int flags)
{
    int error;
    struct endpoint *const listener = endpoint_of(thread, descriptor, &error);

    if (listener == NULL)
        return error;
    if ((flags & ~TYPE_FLAGS) != 0)
        return -EINVAL;
    if (listener->type == SOCK_DGRAM)
        return -EOPNOTSUPP;
    if (listener->state != SOCKET_LISTENING)
        return -EINVAL;
    struct endpoint *const socket = listener->backlog;
    if (socket == NULL && listener->input_ended && (listener->file.flags & O_NONBLOCK) == 0)
        return -EINVAL;
    if (socket == NULL)
        return endpoint_wait(thread, listener, WAIT_FILE, listener->file.receive_timeout_ns,
                             -EAGAIN);
    connection_call(socket, CONNECTION_ACCEPT);
    if (name != 0 && (error = address_write(thread, &socket->remote, name, size)) != 0) {
        file_release(&backlog_pop(listener)->file);
        return error;
    }
    const int accepted = descriptor_add(thread->process, &socket->file, flags);
    if (accepted < 0)
        return accepted;
    socket->file.flags |= flags & O_NONBLOCK;
    file_release(&backlog_pop(listener)->file);
    return accepted;
}

int64_t call_accept(struct thread *thread, int descriptor, guest_ptr name, guest_ptr size)
{
    return call_accept4(thread, descriptor, name, size, 0);
}

int64_t call_shutdown(struct thread *thread, int descriptor, uint32_t how)
{
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    if (how > SHUT_RDWR)
        return -EINVAL;
    connection_call(socket, CONNECTION_SHUTDOWN);
    error = socket->protocol->shutdown(socket, how != SHUT_WR, how != SHUT_RD);
    file_changed(&socket->file, POLLIN | POLLOUT);
    return error;
}

int64_t call_getsockname(struct thread *thread, int descriptor, guest_ptr name, guest_ptr size)
{
    int error;
    const struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    return socket == NULL ? error : address_write(thread, &socket->local, name, size);
}

int64_t call_getpeername(struct thread *thread, int descriptor, guest_ptr name, guest_ptr size)
{
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    connection_call(socket, CONNECTION_PEER);
    if (socket->state != SOCKET_CONNECTED ||
        (socket->protocol == &tcp_protocol && endpoint_tcp_state(socket) == TCP_CLOSE))
        return -ENOTCONN;
    return address_write(thread, socket->peer != NULL ? &socket->peer->local : &socket->remote,
                         name, size);
}

/* Unix sockets. A write goes straight into the receiver's queue, which may hold as much as the
 * writer's send buffer. */
#include "sim/programs/linux/network/sockets.h"

#define PATH_AT        offsetof(struct sockaddr_un, sun_path)
#define AUTOBIND_NAMES 0x100000u
#define BUFFER_RESERVE 32u /* A message must be this much smaller than the send buffer. */

static const char *path_of(const struct address *address)
{
    return (const char *)address->as.bytes + PATH_AT;
}

static bool is_abstract(const struct address *address)
{
    return path_of(address)[0] == '\0';
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* This also removes what follows the end of a path. */
static int name_check(struct address *address)
{
    if (address->size <= PATH_AT || address->size > sizeof(struct sockaddr_un) ||
        address->as.family != AF_UNIX)
        return -EINVAL;
    if (is_abstract(address))
        return 0;
    address->size = (uint32_t)(PATH_AT + strlen(path_of(address)) + 1);
    memset(address->as.bytes + address->size, 0, sizeof address->as.bytes - address->size);
    return 0;
}

/* Each type of socket has its own abstract names. */
static struct endpoint *named_find(const struct computer *computer, const struct endpoint *like,
                                   const struct inode *inode, const struct address *address)
{
    struct endpoint *socket = computer->named_sockets;

    while (socket != NULL &&
           (socket->name != inode ||
            (inode == NULL &&
             (socket->type != like->type || socket->local.size != address->size ||
              memcmp(socket->local.as.bytes, address->as.bytes, address->size) != 0))))
        socket = socket->next_named;
    return socket;
}

/* Real containers would connect through a shared volume, so a refusal must not count. */
static void foreign_check(const struct thread *thread, const struct endpoint *socket,
                          const struct inode *inode, const struct address *address)
{
    for (octo_node_id id = 1; thread->computer->container != NULL && id <= LINUX_CLIENT; id++) {
        const struct computer *const other = model_of(thread)->computers[id];
        if (other != NULL && other != thread->computer &&
            named_find(other, socket, inode, address) != NULL)
            (void)model_undecided(
                thread, "uses a Unix socket of %s, which is not simulated: connect nodes by TCP",
                other->name);
    }
}

static int target_find(const struct thread *thread, const struct endpoint *socket,
                       struct address *address, struct endpoint **target)
{
    struct place place = {.inode = NULL};
    int error = name_check(address);

    if (error != 0)
        return error;
    if (!is_abstract(address)) {
        if ((error = path_resolve(thread, HERE, path_of(address), RESOLVE_FOLLOW, &place)) != 0)
            return error;
        if (place.inode == NULL)
            return -ENOENT;
        if (S_ISSOCK(place.inode->mode) ? !inode_permits(&thread->user, place.inode, W_OK)
                                        : (place.inode->mode & S_IWUSR) == 0)
            return -EACCES;
        foreign_check(thread, socket, place.inode, address);
    }
    if ((*target = named_find(socket->file.computer, socket, place.inode, address)) == NULL)
        return -ECONNREFUSED;
    return (*target)->type == socket->type ? 0 : -EPROTOTYPE;
}

static void name_set(struct endpoint *socket, struct inode *inode, const struct address *address)
{
    octo_assert(!socket->named);
    socket->named = true;
    socket->name = inode;
    socket->local = *address;
    socket->next_named = socket->file.computer->named_sockets;
    socket->file.computer->named_sockets = socket;
}

/* Gives a socket without a name an abstract one of five hexadecimal digits. */
static void autobind(struct endpoint *socket)
{
    struct address address = {.as.bytes = {0}, .size = PATH_AT + 6};
    uint32_t number;

    if (socket->named)
        return;
    address.as.family = AF_UNIX;
    model_random(socket->file.computer, (uint8_t *)&number, sizeof number);
    do {
        (void)snprintf(address.as.local.sun_path + 1, 6, "%05x", number++ % AUTOBIND_NAMES);
    } while (named_find(socket->file.computer, socket, NULL, &address) != NULL);
    name_set(socket, NULL, &address);
}

static int unix_bind(struct thread *thread, struct endpoint *socket, struct address *address)
{
    struct place place = {.inode = NULL};

    if (address->size == PATH_AT && address->as.family == AF_UNIX) {
        autobind(socket);
        return 0;
    }
    int error = name_check(address);
    if (error != 0)
        return error;
    if (!is_abstract(address) &&
        (error = path_resolve(thread, HERE, path_of(address), RESOLVE_NAME, &place)) != 0)
        return error;
    if (place.inode != NULL)
        return -EADDRINUSE;
    if (socket->named)
        return -EINVAL;
    if (is_abstract(address) && named_find(socket->file.computer, socket, NULL, address) != NULL)
        return -EADDRINUSE;
    if (!is_abstract(address) && (error = place_create(thread, &place, S_IFSOCK | 0777, NULL)) != 0)
        return error;
    name_set(socket, place.inode, address);
    return 0;
}

/* ---- Peers ----------------------------------------------------------------------------------- */

static void peer_set(struct endpoint *socket, struct endpoint *peer)
{
    if (socket->peer != NULL) {
        socket->remote = socket->peer->local;
        socket->peer->followers--;
    }
    socket->peer = peer;
    if (peer == NULL)
        return;
    peer->followers++;
    socket->remote = peer->local;
    socket->state = SOCKET_CONNECTED;
}

void unix_join(struct endpoint *a, struct endpoint *b)
{
    peer_set(a, b);
    peer_set(b, a);
    a->peer_maker = b->maker;
    b->peer_maker = a->maker;
}

static int64_t unix_connect(struct thread *thread, struct endpoint *socket, struct address *address)
{
    struct endpoint *target;

    if (socket->type == SOCK_DGRAM && address->as.family == AF_UNSPEC) {
        peer_set(socket, NULL);
        socket->state = SOCKET_NEW;
        return 0;
    }
    const int error = target_find(thread, socket, address, &target);
    if (error != 0)
        return error;
    if (socket->options[OPTION_SO_PASSCRED] != 0)
        autobind(socket);
    if (socket->type == SOCK_DGRAM) {
        if (target->state == SOCKET_CONNECTED && target->peer != socket)
            return -EPERM;
        peer_set(socket, target);
        return 0;
    }
    if (target->state != SOCKET_LISTENING || target->input_ended)
        return -ECONNREFUSED;
    if (backlog_is_full(target))
        return endpoint_wait(thread, socket, WAIT_COMPUTER, socket->file.send_timeout_ns, -EAGAIN);
    if (socket->state != SOCKET_NEW)
        return socket->state == SOCKET_CONNECTED ? -EISCONN : -EINVAL;
    socket->maker = thread_identity(thread);
    unix_join(socket, endpoint_queue(target));
    return 0;
}

static int unix_listen(struct endpoint *socket)
{
    return socket->named ? 0 : -EINVAL;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

/* As on Linux, three quarters of the buffer have to be free. */
static bool is_writable(const struct endpoint *socket)
{
    return socket->peer == NULL || 4 * endpoint_charge(socket->peer) <= socket->send_bytes;
}

static void starve(struct endpoint *socket, struct endpoint *target)
{
    socket->starved = true;
    target->crowded |= target->peer != socket;
}

static void writer_wake(struct endpoint *socket)
{
    socket->starved = false;
    file_changed(&socket->file, POLLOUT);
}

/* A socket does not know who sends datagrams to it, so it wakes all that wait. */
static void senders_wake(struct endpoint *target)
{
    for (struct endpoint *socket = target->file.computer->sockets;
         socket != NULL && target->crowded; socket = socket->next) {
        if (socket->starved && socket->domain == AF_UNIX && socket->type == SOCK_DGRAM)
            writer_wake(socket);
    }
    target->crowded = false;
}

static int64_t stream_read(struct endpoint *socket, struct transfer *transfer)
{
    if (socket->state != SOCKET_CONNECTED)
        return -EINVAL;
    if (socket->received.first != NULL)
        return byte_queue_read(&socket->received, transfer, false);
    if (socket->error != 0)
        return endpoint_error(socket);
    return socket->input_ended || transfer->size == 0 ? 0 : -EAGAIN;
}

static int64_t unix_read(struct endpoint *socket, struct transfer *transfer)
{
    if (socket->type == SOCK_SEQPACKET && socket->state != SOCKET_CONNECTED)
        return -ENOTCONN;
    const int64_t size =
        (socket->type == SOCK_STREAM ? stream_read : message_read)(socket, transfer);
    if (size < 0)
        return size;
    if (socket->peer != NULL && socket->peer->starved && is_writable(socket->peer))
        writer_wake(socket->peer);
    senders_wake(socket);
    return size;
}

/* Finds the receiver of a datagram. The first write after the end of its peer tells a socket so. */
static int receiver_find(struct endpoint *socket, struct transfer *transfer,
                         struct endpoint **target)
{
    struct address address = transfer->address;

    if (address.size != 0) {
        const int error = target_find(transfer->thread, socket, &address, target);
        if (error != 0)
            return error;
    } else if (socket->state != SOCKET_CONNECTED) {
        return -ENOTCONN;
    } else if ((*target = socket->peer) == NULL) {
        socket->state = SOCKET_NEW;
        return -ECONNREFUSED;
    }
    if ((*target)->state == SOCKET_CONNECTED && (*target)->peer != socket)
        return -EPERM;
    return (*target)->input_ended ? -EPIPE : 0;
}

static int write_check(struct endpoint *socket, struct transfer *transfer, struct endpoint **target)
{
    if (socket->type == SOCK_STREAM && transfer->address.size != 0)
        return socket->state == SOCKET_CONNECTED ? -EISCONN : -EOPNOTSUPP;
    if (socket->type != SOCK_DGRAM && socket->state != SOCKET_CONNECTED)
        return -ENOTCONN;
    if (socket->type != SOCK_STREAM && socket->error != 0)
        return endpoint_error(socket);
    if (socket->type != SOCK_STREAM &&
        (transfer->size > socket->send_bytes - BUFFER_RESERVE || transfer->size == SCRATCH_BYTES))
        return -EMSGSIZE;
    if (socket->output_ended)
        return -EPIPE;
    *target = socket->peer;
    return socket->type == SOCK_DGRAM ? receiver_find(socket, transfer, target) : 0;
}

static int64_t unix_write(struct endpoint *socket, struct transfer *transfer)
{
    struct endpoint *target = NULL;
    const int error = write_check(socket, transfer, &target);

    if (error != 0)
        return transfer->thread->progress > 0 ? 0 : error;
    octo_assert(target != NULL);
    if (socket->type == SOCK_STREAM && transfer->size == 0)
        return 0;
    if (endpoint_charge(target) >= socket->send_bytes) {
        starve(socket, target);
        return -EAGAIN;
    }
    if (socket->type != SOCK_STREAM && socket->options[OPTION_SO_PASSCRED] != 0)
        autobind(socket);
    const size_t size = socket->type == SOCK_STREAM
                            ? octo_min_u64(transfer->size, socket->send_bytes / 2)
                            : transfer->size;
    struct chunk *const chunk = chunk_create(model_of(transfer->thread), transfer->bytes, size);
    chunk->envelope.sender = thread_identity(transfer->thread);
    chunk->rights = transfer->rights;
    transfer->rights = NULL;
    message_deliver(target, chunk, socket->local.size > PATH_AT ? &socket->local : NULL);
    return (int64_t)size;
}

static uint32_t unix_ready(struct endpoint *socket)
{
    const bool unconnected = socket->type != SOCK_DGRAM && socket->state == SOCKET_NEW;
    const bool writable = is_writable(socket);

    if (!writable)
        starve(socket, socket->peer);
    return endpoint_events(socket) | (writable ? POLLOUT : 0u) | (unconnected ? POLLHUP : 0u);
}

/* ---- Closing --------------------------------------------------------------------------------- */

static int unix_shutdown(struct endpoint *socket, bool input, bool output)
{
    socket->input_ended |= input;
    socket->output_ended |= output;
    if (socket->type != SOCK_DGRAM && socket->peer != NULL) {
        socket->peer->input_ended |= output;
        socket->peer->output_ended |= input;
        file_changed(&socket->peer->file, POLLIN | POLLOUT);
    }
    return 0;
}

static void follower_drop(struct endpoint *follower)
{
    peer_set(follower, NULL);
    writer_wake(follower);
}

static void unix_release(struct endpoint *socket)
{
    struct computer *const computer = socket->file.computer;
    struct endpoint *const peer = socket->peer;

    if (socket->named) {
        struct endpoint **link = &computer->named_sockets;
        while (*link != socket)
            link = &(*link)->next_named;
        *link = socket->next_named;
    }
    if (peer != NULL && socket->type != SOCK_DGRAM &&
        (socket->received.first != NULL || socket->abandoned))
        peer->error = ECONNRESET;
    (void)unix_shutdown(socket, true, true);
    peer_set(socket, NULL);
    if (peer != NULL && peer->peer == socket)
        follower_drop(peer);
    for (struct endpoint *other = computer->sockets; socket->followers > 0; other = other->next) {
        if (other->peer == socket)
            follower_drop(other);
    }
    senders_wake(socket);
}

const struct protocol unix_protocol = {unix_bind, unix_connect, unix_listen, unix_shutdown,
                                       unix_read, unix_write,   unix_ready,  unix_release};

/* The addresses of sockets, and which socket has one. */
#include "sim/programs/linux/sockets.h"

#define FIRST_PORT 32768u
#define LAST_PORT  60999u
#define PATH_AT    offsetof(struct sockaddr_un, sun_path)

struct address address_inet(uint32_t host, uint16_t port)
{
    const struct sockaddr_in inet = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(host)}};
    struct address address = {.as.bytes = {0}, .size = sizeof inet};

    memcpy(address.as.bytes, &inet, sizeof inet);
    return address;
}

static struct sockaddr_in inet_of(const struct address *address)
{
    struct sockaddr_in inet;

    memcpy(&inet, address->as.bytes, sizeof inet);
    return inet;
}

uint32_t address_host(const struct address *address)
{
    return ntohl(inet_of(address).sin_addr.s_addr);
}

uint16_t address_port(const struct address *address)
{
    return ntohs(inet_of(address).sin_port);
}

static const char *path_of(const struct address *address)
{
    return (const char *)address->as.bytes + PATH_AT;
}

/* The bytes that mean nothing are cleared. */
int address_read(const struct thread *thread, uint64_t at, uint64_t size, struct address *address)
{
    *address = (struct address){
        .as.bytes = {0},
        .size = (uint32_t)octo_min_u64((uint32_t)size, sizeof(struct sockaddr_un))};
    if ((uint32_t)size < sizeof(sa_family_t) || (uint32_t)size > sizeof(struct sockaddr_storage))
        return -EINVAL;
    if (guest_read(thread, at, address->as.bytes, address->size) != 0)
        return -EFAULT;
    if (address->as.family == AF_INET && address->size < sizeof(struct sockaddr_in))
        return -EINVAL;
    if (address->as.family == AF_INET)
        *address = address_inet(address_host(address), address_port(address));
    if (address->as.family == AF_UNIX && path_of(address)[0] != '\0')
        address->size = (uint32_t)(PATH_AT + strlen(path_of(address)) + 1);
    return 0;
}

int address_write(const struct thread *thread, const struct address *address, uint64_t at,
                  uint64_t size_at)
{
    uint32_t capacity;

    if (at == 0)
        return 0;
    if (guest_read(thread, size_at, &capacity, sizeof capacity) != 0 ||
        guest_write(thread, at, address->as.bytes, octo_min_u64(capacity, address->size)) != 0)
        return -EFAULT;
    return guest_write(thread, size_at, &address->size, sizeof address->size);
}

/* ---- IPv4 ------------------------------------------------------------------------------------ */

static bool is_loopback(uint32_t host)
{
    return host >> 24 == IN_LOOPBACKNET;
}

struct computer *computer_at(struct computer *from, const struct address *address)
{
    const uint32_t host = address_host(address);

    if (host == INADDR_ANY || is_loopback(host))
        return from;
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        if (from->model->computers[i] != NULL && from->model->computers[i]->address == host)
            return from->model->computers[i];
    }
    return NULL;
}

static bool overlaps(const struct endpoint *socket, int type, const struct address *address)
{
    const uint32_t own = address_host(&socket->local), other = address_host(address);

    return socket->bound && socket->domain == AF_INET && socket->type == type &&
           address_port(&socket->local) == address_port(address) &&
           (own == other || own == INADDR_ANY || other == INADDR_ANY);
}

static bool both_have(const struct endpoint *a, const struct endpoint *b, int option)
{
    return endpoint_option(a, SOL_SOCKET, option) != 0 &&
           endpoint_option(b, SOL_SOCKET, option) != 0;
}

static bool is_taken(const struct endpoint *socket, const struct address *address, bool may_share)
{
    for (const struct endpoint *other = socket->file.computer->sockets; other != NULL;
         other = other->next) {
        const bool shares =
            both_have(socket, other, SO_REUSEPORT) ||
            (both_have(socket, other, SO_REUSEADDR) && other->state != SOCKET_LISTENING);
        if (overlaps(other, socket->type, address) && !(may_share && shares))
            return true;
    }
    return false;
}

static int inet_bind(struct endpoint *socket, struct address address)
{
    struct computer *const computer = socket->file.computer;
    const bool chooses = address_port(&address) == 0;

    if (computer_at(computer, &address) != computer)
        return -EADDRNOTAVAIL;
    for (uint32_t tries = 0; chooses && tries <= LAST_PORT - FIRST_PORT &&
                             (tries == 0 || is_taken(socket, &address, false));
         tries++) {
        address = address_inet(address_host(&address), computer->next_port);
        computer->next_port =
            (uint16_t)(computer->next_port == LAST_PORT ? FIRST_PORT : computer->next_port + 1u);
    }
    if (is_taken(socket, &address, !chooses))
        return -EADDRINUSE;
    socket->local = address;
    socket->bound = true;
    return 0;
}

struct address endpoint_source(struct endpoint *socket, const struct address *to)
{
    const uint32_t target = address_host(to);

    if (!socket->bound && inet_bind(socket, address_inet(INADDR_ANY, 0)) != 0)
        return (struct address){.size = 0};
    if (address_host(&socket->local) != INADDR_ANY)
        return socket->local;
    return address_inet(target == INADDR_ANY || is_loopback(target)
                            ? INADDR_LOOPBACK
                            : socket->file.computer->address,
                        address_port(&socket->local));
}

/* Among sockets that share a port, the sender's port chooses. */
struct endpoint *endpoint_at(const struct computer *computer, int type, const struct address *to,
                             const struct address *from)
{
    struct endpoint *found = NULL;
    uint64_t count = 0;

    for (struct endpoint *socket = computer->sockets; socket != NULL; socket = socket->next) {
        const bool connected = socket->state == SOCKET_CONNECTED;
        if (!overlaps(socket, type, to) ||
            (type == SOCK_STREAM && socket->state != SOCKET_LISTENING) ||
            (connected && (address_host(&socket->remote) != address_host(from) ||
                           address_port(&socket->remote) != address_port(from))))
            continue;
        if (connected)
            return socket;
        count++;
        if (octo_range(octo_mix(count << 16 | address_port(from)), count) == 0)
            found = socket;
    }
    return found;
}

/* ---- Unix ------------------------------------------------------------------------------------ */

int endpoint_named(const struct thread *thread, const struct address *address,
                   struct endpoint **found)
{
    struct place place = {.inode = NULL};
    const bool abstract = path_of(address)[0] == '\0';
    const int error =
        abstract ? 0 : path_resolve(thread, HERE, path_of(address), RESOLVE_FOLLOW, &place);

    if (error != 0 || (!abstract && place.inode == NULL))
        return error != 0 ? error : -ENOENT;
    for (*found = thread->computer->sockets; *found != NULL; *found = (*found)->next) {
        const struct endpoint *const socket = *found;
        if (socket->bound && socket->domain == AF_UNIX && socket->name == place.inode &&
            (!abstract || (socket->local.size == address->size &&
                           memcmp(socket->local.as.bytes, address->as.bytes, address->size) == 0)))
            return 0;
    }
    return -ECONNREFUSED;
}

static int unix_bind(struct thread *thread, struct endpoint *socket, const struct address *address)
{
    struct endpoint *other;
    struct place place = {.inode = NULL};
    int error = 0;

    if (path_of(address)[0] == '\0')
        error =
            address->size > PATH_AT && endpoint_named(thread, address, &other) == 0 ? -EEXIST : 0;
    else if ((error = path_resolve(thread, HERE, path_of(address), RESOLVE_NAME, &place)) == 0)
        error = place_create(thread, &place, S_IFSOCK | 0777, NULL);
    if (error != 0)
        return error == -EEXIST ? -EADDRINUSE : error;
    socket->name = place.inode;
    socket->local = *address;
    socket->bound = true;
    return 0;
}

int endpoint_bind(struct thread *thread, struct endpoint *socket, const struct address *address)
{
    if (socket->bound || (socket->domain == AF_INET && socket->state != SOCKET_NEW))
        return -EINVAL;
    if (address->as.family != socket->domain)
        return socket->domain == AF_INET ? -EAFNOSUPPORT : -EINVAL;
    if (socket->domain == AF_NETLINK)
        return 0;
    return socket->domain == AF_INET ? inet_bind(socket, *address)
                                     : unix_bind(thread, socket, address);
}

#include "shim/system/listen.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define BACKLOG 511

struct octo_listening {
    uv_tcp_t tcp; /* This is first, so that the handle is the block. */
    struct octo_listening *next;
};

bool octo_numeric(const struct octo_address *address, struct sockaddr_storage *socket)
{
    return uv_ip4_addr(address->host, address->port, (struct sockaddr_in *)socket) == 0 ||
           uv_ip6_addr(address->host, address->port, (struct sockaddr_in6 *)socket) == 0;
}

/* Returns 0 and at least one address, which the caller frees, or an error of libuv. */
static int look_up(uv_loop_t *loop, const struct octo_address *address, struct addrinfo **found)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    char port[8];
    uv_getaddrinfo_t request;

    (void)snprintf(port, sizeof port, "%u", address->port);
    const int error = uv_getaddrinfo(loop, &request, NULL, address->host, port, &hints);
    *found = error == 0 ? request.addrinfo : NULL;
    return error;
}

int octo_listen_resolves(uv_loop_t *loop, const char *text)
{
    struct octo_address address;
    struct addrinfo *found;

    if (octo_address_listen(text, &address) != OCTO_ERR_OK || octo_address_numeric(&address))
        return 0;
    const int error = look_up(loop, &address, &found);
    uv_freeaddrinfo(found);
    return error;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle);
}

static int socket_add(struct octo_listener *listener, uv_loop_t *loop, const struct sockaddr *at)
{
    struct octo_listening *socket = malloc(sizeof *socket);

    if (socket == NULL)
        return UV_ENOMEM;
    int error = uv_tcp_init(loop, &socket->tcp);
    octo_assert(error == 0);
    socket->tcp.data = listener->context;
    error = uv_tcp_bind(&socket->tcp, at, 0);
    if (error == 0)
        error = uv_listen((uv_stream_t *)&socket->tcp, BACKLOG, listener->connected);
    if (error != 0) {
        uv_close((uv_handle_t *)&socket->tcp, on_closed);
        return error;
    }
    socket->next = listener->first;
    listener->first = socket;
    return 0;
}

static bool is_repeated(const struct addrinfo *first, const struct addrinfo *one)
{
    while (first->ai_addrlen != one->ai_addrlen ||
           memcmp(first->ai_addr, one->ai_addr, one->ai_addrlen) != 0)
        first = first->ai_next;
    return first != one;
}

/* A name may also have addresses of other hosts, or of a family that is switched off here. */
static int name_listen(struct octo_listener *listener, uv_loop_t *loop,
                       const struct octo_address *address)
{
    struct addrinfo *found;
    int error = look_up(loop, address, &found);
    bool foreign = false;

    for (const struct addrinfo *one = found; one != NULL && (error == 0 || foreign);
         one = one->ai_next) {
        if (is_repeated(found, one))
            continue;
        error = socket_add(listener, loop, one->ai_addr);
        foreign = error == UV_EADDRNOTAVAIL || error == UV_EAFNOSUPPORT;
    }
    uv_freeaddrinfo(found);
    return foreign && listener->first != NULL ? 0 : error;
}

int octo_listen(struct octo_listener *listener, uv_loop_t *loop, const char *text, char *why,
                size_t why_bytes)
{
    struct octo_address address;
    struct sockaddr_storage socket = {0};
    int error;

    octo_assert(listener->first == NULL);
    if (octo_address_listen(text, &address) != OCTO_ERR_OK)
        error = UV_EINVAL;
    else if (octo_numeric(&address, &socket))
        error = socket_add(listener, loop, (const struct sockaddr *)&socket);
    else
        error = name_listen(listener, loop, &address);
    if (error == 0)
        return 0;
    (void)snprintf(why, why_bytes, "cannot listen at %s: %s", text, uv_strerror(error));
    octo_unlisten(listener);
    return error;
}

void octo_unlisten(struct octo_listener *listener)
{
    while (listener->first != NULL) {
        struct octo_listening *socket = listener->first;
        listener->first = socket->next;
        uv_close((uv_handle_t *)&socket->tcp, on_closed);
    }
}

void octo_end_text(const uv_tcp_t *tcp, bool peer, char text[OCTO_END_BYTES])
{
    struct sockaddr_storage socket;
    int size = (int)sizeof socket;
    char host[INET6_ADDRSTRLEN];
    const int error = peer ? uv_tcp_getpeername(tcp, (struct sockaddr *)&socket, &size)
                           : uv_tcp_getsockname(tcp, (struct sockaddr *)&socket, &size);

    (void)snprintf(text, OCTO_END_BYTES, "?");
    if (error == 0 && socket.ss_family == AF_INET) {
        const struct sockaddr_in *four = (const struct sockaddr_in *)&socket;
        uv_ip4_name(four, host, sizeof host);
        (void)snprintf(text, OCTO_END_BYTES, "%s:%u", host, ntohs(four->sin_port));
    } else if (error == 0 && socket.ss_family == AF_INET6) {
        const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&socket;
        uv_ip6_name(six, host, sizeof host);
        (void)snprintf(text, OCTO_END_BYTES, "[%s]:%u", host, ntohs(six->sin6_port));
    }
}

/* Returns the family of one end of a connection, or 0 if a reset has left it without an address. */
static uint8_t end_parse(const char *text, __be32 host[4], __be16 *port)
{
    struct octo_address address;

    if (octo_address_parse(text, &address) != OCTO_ERR_OK)
        return 0;
    *port = htons(address.port);
    const uint8_t family = text[0] == '[' ? AF_INET6 : AF_INET;
    return inet_pton(family, address.host, host) == 1 ? family : 0;
}

/* TCP has no SO_PEERCRED, but sock_diag(7) finds a socket by its two addresses. */
enum octo_user octo_user_of(const char *remote, const char *local)
{
    struct {
        struct nlmsghdr header;
        union {
            struct inet_diag_req_v2 asked;
            struct inet_diag_msg found;
        };
    } message = {{sizeof message.header + sizeof message.asked, SOCK_DIAG_BY_FAMILY,
                  .nlmsg_flags = NLM_F_REQUEST},
                 .asked = {.sdiag_protocol = IPPROTO_TCP,
                           .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
    struct inet_diag_sockid *id = &message.asked.id;

    message.asked.sdiag_family = end_parse(remote, id->idiag_src, &id->idiag_sport);
    if (message.asked.sdiag_family == 0 || end_parse(local, id->idiag_dst, &id->idiag_dport) == 0)
        return OCTO_USER_GONE;
    const int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (diag < 0)
        return OCTO_USER_UNKNOWN;
    const bool answered = send(diag, &message, message.header.nlmsg_len, 0) > 0 &&
                          recv(diag, &message, sizeof message, MSG_DONTWAIT) == sizeof message;
    close(diag);
    if (!answered || message.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return OCTO_USER_UNKNOWN;
    /* A closed socket has the user 0. In place of a missing one, Linux may report a listener. */
    if (message.found.idiag_inode == 0 || message.found.id.idiag_dport == 0)
        return OCTO_USER_GONE;
    if (message.found.idiag_uid == geteuid())
        return OCTO_USER_OWN;
    return message.found.idiag_uid == 0 ? OCTO_USER_ROOT : OCTO_USER_OTHER;
}

#include "shim/system/listen.h"

#include <stdio.h>

#define BACKLOG 511

bool octo_numeric(const struct octo_address *address, struct sockaddr_storage *socket)
{
    return uv_ip4_addr(address->host, address->port, (struct sockaddr_in *)socket) == 0 ||
           uv_ip6_addr(address->host, address->port, (struct sockaddr_in6 *)socket) == 0;
}

static int look_up(uv_loop_t *loop, const struct octo_address *address,
                   struct sockaddr_storage *socket)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    char port[8];
    uv_getaddrinfo_t request;

    (void)snprintf(port, sizeof port, "%u", address->port);
    const int error = uv_getaddrinfo(loop, &request, NULL, address->host, port, &hints);
    if (error != 0)
        return error;
    memcpy(socket, request.addrinfo->ai_addr, request.addrinfo->ai_addrlen);
    uv_freeaddrinfo(request.addrinfo);
    return 0;
}

int octo_listen_resolves(uv_loop_t *loop, const char *text)
{
    struct octo_address address;
    struct sockaddr_storage socket;

    if (octo_address_listen(text, &address) != OCTO_ERR_OK || octo_address_numeric(&address))
        return 0;
    return look_up(loop, &address, &socket);
}

int octo_listen(uv_tcp_t *tcp, const char *text, uv_connection_cb connected, char *why,
                size_t why_bytes)
{
    struct octo_address address;
    struct sockaddr_storage socket = {0};
    int error = 0;

    if (octo_address_listen(text, &address) != OCTO_ERR_OK)
        error = UV_EINVAL;
    else if (!octo_numeric(&address, &socket))
        error = look_up(tcp->loop, &address, &socket);
    if (error == 0)
        error = uv_tcp_bind(tcp, (const struct sockaddr *)&socket, 0);
    if (error == 0)
        error = uv_listen((uv_stream_t *)tcp, BACKLOG, connected);
    if (error != 0)
        (void)snprintf(why, why_bytes, "cannot listen at %s: %s", text, uv_strerror(error));
    return error;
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

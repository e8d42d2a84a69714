/* The limits, options and control messages of sockets within one computer. */
#include "tests/programs/calls/calls.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/un.h>

#define AS(address) (struct sockaddr *)(void *)&(address)
#define AT(address) AS(address), sizeof(address)
#define ALL         (POLLIN | POLLOUT | POLLRDHUP)

static char large[1 << 16];

static int set(int socket, int level, int name, int value)
{
    return setsockopt(socket, level, name, &value, sizeof value);
}

static int get(int socket, int level, int name)
{
    int value = 0;

    return getsockopt(socket, level, name, &value, &(socklen_t){sizeof value}) == 0 ? value : -1;
}

static int linger(int socket, int seconds)
{
    return setsockopt(socket, SOL_SOCKET, SO_LINGER, &(struct linger){1, seconds},
                      sizeof(struct linger));
}

static int state(int socket)
{
    return get(socket, IPPROTO_TCP, TCP_INFO) & 0xff;
}

/* Binds a new socket to a free port of loopback. */
static int bound(int type, int reuses, struct sockaddr_in *address)
{
    const int made = socket(AF_INET, type, 0);

    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (set(made, SOL_SOCKET, SO_REUSEADDR, reuses) != 0 || bind(made, AT(*address)) != 0)
        return -1;
    return getsockname(made, AS(*address), &(socklen_t){sizeof *address}) == 0 ? made : -1;
}

static int dial(struct sockaddr_in *address, int flags)
{
    const int made = socket(AF_INET, SOCK_STREAM | flags, 0);

    SHOW(connect(made, AT(*address)));
    return made;
}

static long fill(int socket, size_t piece)
{
    long sent = 0;

    for (long size; (size = send(socket, large, piece, MSG_DONTWAIT)) > 0;)
        sent += size;
    return sent;
}

static long drain(int socket, int flags)
{
    long got = 0, size;

    while ((size = recv(socket, large, sizeof large, flags)) > 0)
        got += size;
    SHOW(size);
    return got;
}

/* ---- TCP ------------------------------------------------------------------------------------- */

static void time_wait(int reuses, bool server_first)
{
    struct sockaddr_in address;
    const int listener = bound(SOCK_STREAM, reuses, &address),
              next = socket(AF_INET, SOCK_STREAM, 0);

    listen(listener, 1);
    const int client = dial(&address, 0), server = accept(listener, NULL, NULL);
    const int first = server_first ? server : client, second = server_first ? client : server;
    close(listener);
    close(first);
    READ(second, 1);
    SHOW(state(second));
    close(second);
    nap(20);
    SHOW(bind(next, AT(address)));
    set(next, SOL_SOCKET, SO_REUSEADDR, 1);
    SHOW(bind(next, AT(address)));
}

static void backlog(void)
{
    struct sockaddr_in address;
    const int listener = bound(SOCK_STREAM, 0, &address);

    SHOW(listen(listener, 1));
    const int first = dial(&address, 0), second = dial(&address, 0);
    nap(20);
    const int third = dial(&address, SOCK_NONBLOCK);
    SHOW(events(third, ALL, 50));
    SHOW(state(third));
    SHOW(connect(third, AT(address)));
    SHOW(close(accept(listener, NULL, NULL)));
    SHOW(events(third, ALL, -1)); /* The SYN is sent again after a second. */
    nap(20);
    SHOW(close(listener));
    READ(first, 1);
    READ(second, 1);
}

static void closes(void)
{
    struct sockaddr_in address;
    const int listener = bound(SOCK_STREAM, 0, &address);

    listen(listener, 5);
    for (int how = 0; how < 4; how++) { /* in order, with unread bytes, and with SO_LINGER */
        const int client = dial(&address, 0), server = accept(listener, NULL, NULL);
        struct timespec before, after;
        if (how == 1 && write(server, "x", 1) == 1)
            events(client, POLLIN, -1);
        if (how >= 2)
            linger(client, how - 2);
        const long sent = fill(client, sizeof large);
        clock_gettime(CLOCK_MONOTONIC, &before);
        SHOW(close(client));
        clock_gettime(CLOCK_MONOTONIC, &after);
        if (how == 3)
            SHOW((after.tv_sec - before.tv_sec) * 1000000000 + after.tv_nsec - before.tv_nsec >
                 900000000);
        SHOW(drain(server, 0) == sent);
        close(server);
    }
    int client = dial(&address, 0), server = accept(listener, NULL, NULL);
    SHOW(set(server, SOL_SOCKET, SO_RCVLOWAT, 3));
    SHOW(write(client, "ab", 2));
    SHOW(events(server, POLLIN, 20));
    SHOW(write(client, "c", 1));
    SHOW(events(server, POLLIN, -1));
    READ(server, 9);
    SHOW(connect(client, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(struct sockaddr)));
    READ(server, 9);
    SHOW(getpeername(server, AS(address), &(socklen_t){sizeof address}));
    SHOW(shutdown(server, SHUT_RDWR));
    SHOW(connect(client, AT(address)));
    server = accept(listener, NULL, NULL);
    SHOW(set(client, IPPROTO_TCP, TCP_USER_TIMEOUT, 100)); /* It also limits a closed window. */
    while (write(client, large, sizeof large) > 0)
        continue;
    SHOW(errno == ETIMEDOUT);
    close(server);
}

void test_tcp_limits(void)
{
    signal(SIGPIPE, SIG_IGN);
    time_wait(0, true);
    time_wait(1, true);
    time_wait(0, false);
    backlog();
    closes();
}

/* ---- Options and bad arguments --------------------------------------------------------------- */

static void option_values(int socket, int level, int name, const char *text)
{
    static const int values[] = {-2, -1, 0, 1, 5, 128, 256, 40000};

    printf("%s: %d", text, get(socket, level, name));
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        if (set(socket, level, name, values[i]) == 0)
            printf(" %d", get(socket, level, name));
        else
            printf(" %s", strerrorname_np(errno));
    }
    printf("\n");
}

#define VALUES(type, level, name) option_values(socket(AF_INET, type, 0), level, name, #name)

static void bad_arguments(void)
{
    struct sockaddr_in address;
    const int tcp = socket(AF_INET, SOCK_STREAM, 0), udp = bound(SOCK_DGRAM, 0, &address);
    int pair[2];

    SHOW(socket(AF_INET, 77, 0));
    SHOW(socket(AF_INET, SOCK_STREAM | 0x100, 0));
    SHOW(socket(AF_INET, SOCK_RDM, 0));
    SHOW(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP));
    SHOW(socket(AF_INET, SOCK_STREAM, -1));
    SHOW(socket(AF_UNIX, SOCK_STREAM, 5));
    SHOW(socket(-1, SOCK_STREAM, 0));
    SHOW(socketpair(AF_INET, SOCK_STREAM, 0, pair));
    SHOW(bind(udp, AT(address)));
    SHOW(bind(tcp, AS(address), 8));
    SHOW(bind(tcp, AS(address), 200));
    SHOW(connect(tcp, AS(address), 8));
    SHOW(getsockname(tcp, AS(address), &(socklen_t){(socklen_t)-1}));
    SHOW(getpeername(udp, AS(address), &(socklen_t){sizeof address}));
    SHOW(accept(udp, NULL, NULL));
    SHOW(accept4(tcp, NULL, NULL, 1));
    SHOW(shutdown(udp, 3));
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_REUSEADDR, large, 1));
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_LINGER, large, 4));
    SHOW(setsockopt(tcp, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 1000000}, 16));
    SHOW(setsockopt(udp, IPPROTO_IP, IP_MULTICAST_TTL, "\7", 1));
    SHOW(get(udp, IPPROTO_IP, IP_MULTICAST_TTL));
    SHOW(set(tcp, SOL_SOCKET, SO_TYPE, 1));
    SHOW(set(tcp, SOL_SOCKET, 9999, 1));
    SHOW(set(udp, IPPROTO_TCP, TCP_NODELAY, 1));
    SHOW(get(udp, IPPROTO_TCP, TCP_NODELAY));
    SHOW(send(udp, "x", 1, MSG_OOB));
    SHOW(sendmsg(udp, &(struct msghdr){.msg_iovlen = 2000}, 0));
    address.sin_port = 0;
    SHOW(sendto(udp, "x", 1, 0, AT(address)));
    address.sin_family = AF_UNIX;
    SHOW(bind(tcp, AT(address)));
}

void test_options(void)
{
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);

    VALUES(SOCK_STREAM, SOL_SOCKET, SO_KEEPALIVE);
    VALUES(SOCK_DGRAM, SOL_SOCKET, SO_RCVLOWAT);
    VALUES(SOCK_DGRAM, SOL_SOCKET, SO_SNDLOWAT);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_NODELAY);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_KEEPIDLE);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_KEEPINTVL);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_KEEPCNT);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_SYNCNT);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_LINGER2);
    VALUES(SOCK_STREAM, IPPROTO_TCP, TCP_USER_TIMEOUT);
    VALUES(SOCK_STREAM, IPPROTO_IP, IP_TOS);
    VALUES(SOCK_STREAM, IPPROTO_IP, IP_RECVTTL);
    VALUES(SOCK_DGRAM, IPPROTO_IP, IP_TTL);
    VALUES(SOCK_DGRAM, IPPROTO_IP, IP_MULTICAST_TTL);
    VALUES(SOCK_DGRAM, IPPROTO_IP, IP_MTU_DISCOVER);
    for (int size = 1; size <= 100000; size *= 100) {
        set(udp, SOL_SOCKET, SO_RCVBUF, size);
        set(udp, SOL_SOCKET, SO_SNDBUF, size);
        SHOW(get(udp, SOL_SOCKET, SO_RCVBUF));
        SHOW(get(udp, SOL_SOCKET, SO_SNDBUF));
    }
    bad_arguments();
}

/* ---- Datagrams and Unix sockets -------------------------------------------------------------- */

/* Prints the control messages of one recvmsg, with their first bytes unless they are a time. */
static void controls_show(int socket, size_t capacity)
{
    size_t control[32] = {0};
    struct msghdr message = {.msg_iov = &(struct iovec){large, 9},
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = capacity};

    SHOW(recvmsg(socket, &message, 0));
    printf("flags %#x, size %zu\n", (unsigned)message.msg_flags, message.msg_controllen);
    for (struct cmsghdr *one = CMSG_FIRSTHDR(&message); one != NULL;
         one = CMSG_NXTHDR(&message, one)) {
        int first = 0;
        memcpy(&first, CMSG_DATA(one), one->cmsg_len < CMSG_LEN(sizeof first) ? 1 : sizeof first);
        if (one->cmsg_level == SOL_SOCKET)
            first = one->cmsg_type == SCM_CREDENTIALS ? first == getpid() : first != 0;
        printf("%d/%d, size %zu: %d\n", one->cmsg_level, one->cmsg_type, one->cmsg_len, first);
    }
}

void test_datagrams(void)
{
    struct sockaddr_in from, to;
    const int a = bound(SOCK_DGRAM, 0, &from), b = bound(SOCK_DGRAM, 0, &to);
    struct iovec vector = {large, 3};
    struct mmsghdr many[3];

    SHOW(connect(a, AT(to)));
    SHOW(set(b, SOL_SOCKET, SO_RCVBUF, 10000));
    for (int i = 0; i < 1000; i++)
        send(a, "x", 1, 0);
    nap(20);
    const long kept = drain(b, MSG_DONTWAIT);
    SHOW(kept > 10 && kept < 50);

    set(a, IPPROTO_IP, IP_TTL, 9);
    set(a, IPPROTO_IP, IP_TOS, 16);
    set(b, IPPROTO_IP, IP_RECVTTL, 1);
    set(b, IPPROTO_IP, IP_RECVTOS, 1);
    set(b, SOL_SOCKET, SO_TIMESTAMP, 1);
    for (size_t i = 0; i < 3; i++)
        many[i] = (struct mmsghdr){.msg_hdr = {.msg_iov = &vector, .msg_iovlen = 1}};
    SHOW(sendmmsg(a, many, 3, 0));
    SHOW(sendmmsg(a, many, 2, 0));
    controls_show(b, 256);
    controls_show(b, 52);
    controls_show(b, 8);
    nap(20);
    SHOW(recvmmsg(b, many, 3, MSG_WAITFORONE, NULL));

    SHOW(connect(a, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(struct sockaddr)));
    SHOW(send(a, "x", 1, 0));
    close(b);
    SHOW(sendto(a, "x", 1, 0, AT(to)));
    SHOW(events(a, POLLIN, 20));
    SHOW(set(a, IPPROTO_IP, IP_RECVERR, 1));
    SHOW(sendto(a, "x", 1, 0, AT(to)));
    READ(a, 1);
    SHOW(shutdown(a, SHUT_RDWR));
    READ(a, 1);
}

static void error_show(int socket, size_t capacity, int flags)
{
    struct sockaddr_in6 name = {0};
    size_t control[16] = {0};
    struct msghdr message = {.msg_name = &name,
                             .msg_namelen = sizeof name,
                             .msg_iov = &(struct iovec){large, capacity},
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof control};

    SHOW(recvmsg(socket, &message, MSG_ERRQUEUE | flags));
    printf("flags %#x, name %u, port %d:", (unsigned)message.msg_flags, message.msg_namelen,
           name.sin6_port != 0);
    for (size_t i = 0; i < message.msg_controllen / sizeof control[0]; i++)
        printf(" %zx", control[i]);
    printf("\n");
    SHOW(events(socket, POLLIN, 0));
}

/* An IPv6 socket reports the errors of IPv4 in its own form. */
static void error_queues(int family)
{
    struct sockaddr_in to;
    const int closed = bound(SOCK_DGRAM, 0, &to), a = socket(family, SOCK_DGRAM, 0);

    close(closed);
    SHOW(set(a, IPPROTO_IP, IP_RECVERR, 1));
    for (size_t size = 2; size <= 2000; size *= 10) {
        SHOW(sendto(a, large, size, 0, AT(to)));
        SHOW(events(a, POLLIN, 1000));
        SHOW(get(a, SOL_SOCKET, SO_ERROR));
        SHOW(events(a, POLLIN, 0));
    }
    error_show(a, 9, MSG_PEEK);
    SHOW(get(a, SOL_SOCKET, SO_ERROR));
    error_show(a, 9, MSG_TRUNC);
    for (int i = 0; i < 3; i++)
        error_show(a, sizeof large, 0);
    SHOW(sendto(a, "x", 1, 0, AT(to)));
    SHOW(events(a, POLLIN, 1000));
    SHOW(set(a, IPPROTO_IP, IP_RECVERR, 0));
    error_show(a, 9, 0);
    close(a);
}

static void unix_datagrams(void)
{
    struct sockaddr_un name = {AF_UNIX, "datagrams"}, from = {0};
    const int a = socket(AF_UNIX, SOCK_DGRAM, 0), b = socket(AF_UNIX, SOCK_DGRAM, 0);
    socklen_t size = sizeof from;

    SHOW(bind(b, AT(name)));
    SHOW(sendto(a, "x", 1, 0, AT(name)));
    SHOW(recvfrom(b, large, 9, 0, AS(from), &size));
    SHOW(size);
    SHOW(set(a, SOL_SOCKET, SO_PASSCRED, 1)); /* It gets a name at its next send. */
    SHOW(set(b, SOL_SOCKET, SO_PASSCRED, 1));
    SHOW(connect(a, AT(name)));
    SHOW(write(a, "x", 1));
    size = sizeof from;
    SHOW(recvfrom(b, large, 9, MSG_PEEK, AS(from), &size));
    SHOW(size);
    controls_show(b, 256);
    SHOW(sendto(b, "back", 4, 0, AS(from), size));
    READ(a, 9);
    SHOW(sendto(socket(AF_UNIX, SOCK_DGRAM, 0), "x", 1, 0, AS(from), size));
    SHOW(fill(a, 1) < 1000);
    SHOW(events(a, ALL, 0));
    (void)drain(b, MSG_DONTWAIT);
    SHOW(events(a, ALL, 0));
    close(b);
    SHOW(write(a, "x", 1));
    SHOW(write(a, "x", 1));
}

void test_unix_names(void)
{
    struct sockaddr_un name = {AF_UNIX, ""};
    const int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    socklen_t size = sizeof name;
    int clients[3];

    signal(SIGPIPE, SIG_IGN);
    SHOW(listen(listener, 1));
    SHOW(getsockname(listener, AS(name), &size));
    SHOW(size);
    SHOW(connect(listener, AS(name), size));
    SHOW(bind(listener, AS(name), size));
    size = sizeof name;
    SHOW(getsockname(listener, AS(name), &size));
    SHOW(size);
    SHOW(listen(listener, 1));
    for (int i = 0; i < 3; i++) {
        clients[i] = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
        SHOW(connect(clients[i], AS(name), size));
    }
    SHOW(bind(clients[2], AS(name), size));
    SHOW(connect(socket(AF_UNIX, SOCK_SEQPACKET, 0), AS(name), size));
    SHOW(sendto(clients[0], "x", 1, 0, AS(name), size));
    const int server = accept(listener, AS(name), &size);
    SHOW(size);
    SHOW(fill(clients[0], 1) < 1000);
    SHOW(shutdown(server, SHUT_RD));
    SHOW(write(clients[0], "x", 1));
    SHOW(shutdown(clients[2], SHUT_WR));
    close(listener);
    SHOW(events(clients[1], ALL, 0));
    READ(clients[1], 1);
    unix_datagrams();
    error_queues(AF_INET);
    error_queues(AF_INET6);
}

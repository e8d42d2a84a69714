/* Prints what calls return after a reset, for test_resets.py.
 *
 *     reset_calls native    resets each connection itself, over loopback
 *     reset_calls probe     runs on n2, and leaves the resets to a plan
 *     reset_calls peer      runs on n1
 *     reset_calls greet     runs on n2, keeps a connection to `sink`, and prints what breaks it
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The peer has done this before the reset. */
enum state { IDLE, SENT, FINISHED, STATES };
/* The reset comes just before one of these. Connection number STATES * call + state has both. */
enum call { READ, WRITE, CONNECT, ACCEPT, SHUTDOWN, PEER, OPTION, CALLS };

static struct sockaddr_in address_of(const char *host, uint16_t port)
{
    return (struct sockaddr_in){AF_INET, htons(port), {inet_addr(host)}, {0}};
}

static int listener_make(struct sockaddr_in *address)
{
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
        bind(listener, (void *)address, sizeof *address) != 0 || listen(listener, 1000) != 0 ||
        getsockname(listener, (void *)address, &(socklen_t){sizeof *address}) != 0)
        abort();
    return listener;
}

static short await(int descriptor, short events)
{
    struct pollfd one = {descriptor, events, 0};

    if (poll(&one, 1, 60000) != 1)
        abort();
    return one.revents;
}

static int dial(const struct sockaddr_in *address)
{
    const int connection = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

    (void)connect(connection, (const void *)address, sizeof *address);
    await(connection, POLLOUT);
    return connection;
}

static void peer_act(int connection, enum state state)
{
    if ((state == SENT && write(connection, "ab", 2) != 2) ||
        (state == FINISHED && shutdown(connection, SHUT_WR) != 0))
        abort();
}

static void show(const char *name, long result)
{
    if (result < 0)
        printf(" %s=%s", name, strerrorname_np(errno));
    else
        printf(" %s=%ld", name, result);
}

static void call_make(enum call call, int connection, struct sockaddr_in address)
{
    char bytes[8];
    int error = 0;

    if (call == READ)
        show("read", read(connection, bytes, sizeof bytes));
    else if (call == WRITE)
        show("write", write(connection, "x", 1));
    else if (call == CONNECT)
        show("connect", connect(connection, (void *)&address, sizeof address));
    else if (call == SHUTDOWN)
        show("shutdown", shutdown(connection, SHUT_WR));
    else if (call == PEER)
        show("getpeername",
             getpeername(connection, (void *)&address, &(socklen_t){sizeof address}));
    else if (call == OPTION &&
             getsockopt(connection, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error}) == 0)
        show("SO_ERROR", (errno = error) != 0 ? -1 : 0);
}

/* Makes the call, and then others that show the state of the socket. */
static void calls_make(enum call call, int connection, struct sockaddr_in address)
{
    call_make(call, connection, address);
    show("poll", await(connection, POLLIN | POLLOUT | POLLRDHUP));
    for (int i = 0; i < 2; i++) {
        call_make(READ, connection, address);
        call_make(WRITE, connection, address);
    }
    call_make(PEER, connection, address);
    puts("");
    close(connection);
}

static void native_reset(int peer, enum state state)
{
    peer_act(peer, state);
    if (setsockopt(peer, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)) != 0)
        abort();
    close(peer);
}

static void native(void)
{
    struct sockaddr_in address = address_of("127.0.0.1", 0);
    const int listener = listener_make(&address);

    for (int i = 0; i < CALLS * STATES; i++) {
        const int dialed = dial(&address);
        const bool accepts = i / STATES == ACCEPT;
        native_reset(accepts ? dialed : accept(listener, NULL, NULL), i % STATES);
        const int own = accepts ? accept(listener, NULL, NULL) : dialed;
        await(own, 0);
        calls_make(i / STATES, own, address);
    }
}

/* For ACCEPT, the peer dials back. */
static void simulated(bool probes)
{
    struct sockaddr_in own = address_of("0.0.0.0", 7000);
    const struct sockaddr_in other = address_of(probes ? "10.0.0.1" : "10.0.0.2", 7000);
    const int listener = listener_make(&own);

    sleep(1);
    for (int i = 0; i < CALLS * STATES; i++) {
        const bool accepts = i / STATES == ACCEPT;
        const int dialed = probes ? dial(&other) : accept(listener, NULL, NULL);
        if (!probes) {
            peer_act(accepts ? dial(&other) : dialed, i % STATES);
            continue;
        }
        usleep(50000);
        calls_make(i / STATES, accepts ? accept(listener, NULL, NULL) : dialed, other);
    }
    pause();
}

static void greet(void)
{
    const struct sockaddr_in address = address_of("10.0.0.1", 7000);

    for (;; usleep(200000)) {
        const int connection = socket(AF_INET, SOCK_STREAM, 0);
        if (connect(connection, (const void *)&address, sizeof address) == 0) {
            int count = 0;
            for (; write(connection, "hello", 5) == 5; count++)
                usleep(200000);
            printf("%s write: %s\n", count == 0 ? "first" : "later", strerrorname_np(errno));
            if (count == 0 && getenv("FRAGILE") != NULL)
                puts("octo: violated first-write");
        }
        close(connection);
    }
}

int main(int count, char **words)
{
    signal(SIGPIPE, SIG_IGN);
    setlinebuf(stdout);
    if (count != 2)
        return 2;
    if (strcmp(words[1], "native") == 0) {
        native();
    } else if (strcmp(words[1], "greet") == 0) {
        greet();
    } else if (strcmp(words[1], "sink") == 0) {
        for (int listener = listener_make(&(struct sockaddr_in){AF_INET, htons(7000), {0}, {0}});;)
            (void)accept(listener, NULL, NULL);
    } else {
        simulated(strcmp(words[1], "probe") == 0);
    }
    return 0;
}

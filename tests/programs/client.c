/* A server of registers, and without an argument its client for `workload: register`. MISTAKE in
 * the environment names one of the ways in which the client does not recover. */
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define PEERS 512

/* A request with a negative value is a read. The value 0 is that of an empty register. */
struct message {
    long key, value;
};

static bool makes(const char *name)
{
    return getenv("MISTAKE") != NULL && strcmp(getenv("MISTAKE"), name) == 0;
}

static int impatient(int peer)
{
    const struct timeval limit = {.tv_sec = 1};

    (void)setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    (void)setsockopt(peer, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    return peer;
}

static bool request_serve(int peer, int file)
{
    struct message message;

    if (recv(peer, &message, sizeof message, MSG_WAITALL) != sizeof message)
        return false;
    const off_t at = message.key % 100000 * (off_t)sizeof message.value;
    if (message.value >= 0 && pwrite(file, &message.value, sizeof message.value, at) <= 0)
        exit(1);
    if (pread(file, &message.value, sizeof message.value, at) <= 0)
        message.value = 0;
    return write(peer, &message, sizeof message) == sizeof message;
}

static int serve(void)
{
    const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(7000)};
    struct pollfd peers[PEERS] = {{.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN}};
    const int file = open("data", O_CREAT | O_RDWR, 0644);
    int count = 1;

    (void)setsockopt(peers[0].fd, SOL_SOCKET, SO_REUSEADDR, &count, sizeof count);
    if (bind(peers[0].fd, (const struct sockaddr *)&any, sizeof any) != 0 ||
        listen(peers[0].fd, PEERS) != 0)
        return 1;
    while (poll(peers, (nfds_t)count, -1) > 0 && count < PEERS) {
        for (int i = count - 1; i > 0; i--) {
            if (peers[i].revents != 0 && !request_serve(peers[i].fd, file)) {
                (void)close(peers[i].fd);
                peers[i] = peers[--count];
            }
        }
        if (peers[0].revents != 0)
            peers[count++] =
                (struct pollfd){.fd = impatient(accept(peers[0].fd, NULL, NULL)), .events = POLLIN};
    }
    return 1;
}

static int dial(void)
{
    static struct addrinfo *address;
    const int idle = getenv("KEEP_ALIVE") != NULL ? (int)strtol(getenv("KEEP_ALIVE"), NULL, 10) : 0;

    if (address != NULL && !makes("keeps-the-address")) {
        freeaddrinfo(address);
        address = NULL;
    }
    if (address == NULL &&
        getaddrinfo("n1", "7000", &(struct addrinfo){.ai_family = AF_INET}, &address) != 0)
        return -1;
    const int peer = impatient(socket(AF_INET, SOCK_STREAM, 0));
    if (connect(peer, address->ai_addr, address->ai_addrlen) != 0) {
        (void)close(peer);
        return -1;
    }
    if (makes("has-no-timeout"))
        (void)setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0},
                         sizeof(struct timeval));
    (void)setsockopt(peer, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    (void)setsockopt(peer, SOL_SOCKET, SO_KEEPALIVE, &idle, sizeof idle);
    return peer;
}

/* Follows an exchange on a connection that has brought only `got` bytes. False: it is not closed.
 */
static bool failure_follow(size_t got, bool ended, bool writes, bool broken[2])
{
    static int leaked;

    if ((makes("waits-after-the-end") && ended) ||
        (makes("waits-for-the-rest") && ended && got > 0))
        pause();
    if (makes("crashes-on-a-part") && got > 0)
        (void)raise(SIGSEGV);
    if (makes("exits"))
        exit(1);
    if (makes("never-connects-again") || (makes("leaks-its-pool") && ++leaked == 3))
        broken[0] = broken[1] = true;
    broken[writes] |= makes("loses-its-writer") && writes;
    return ended || !makes("keeps-a-late-reply");
}

static int connection = -1;

static bool exchange(struct message *message)
{
    static bool broken[2];
    static time_t answered;
    const bool writes = message->value >= 0;
    size_t got = 0;
    ssize_t last = 0;
    const time_t silence = answered != 0 ? time(NULL) - answered : 0;

    if ((makes("gives-up-after-100-s") && silence > 100) ||
        (makes("gives-up-after-10-min") && silence > 600))
        return false;
    if (broken[writes] || (connection < 0 && (connection = dial()) < 0))
        return false;
    if (write(connection, message, sizeof *message) == sizeof *message) {
        while (got < sizeof *message &&
               (last = read(connection, (char *)message + got, sizeof *message - got)) > 0)
            got += (size_t)last;
    }
    if (got == sizeof *message) {
        answered = time(NULL);
        return true;
    }
    if (failure_follow(got, last == 0, writes, broken)) {
        (void)close(connection);
        connection = -1;
    }
    return false;
}

/* Waits for the next operation. The mistake needs a connection that ends after 5 s without one. */
static void operation_await(void)
{
    struct pollfd waits[] = {{.fd = 0, .events = POLLIN}, {.fd = connection, .events = POLLIN}};

    if (makes("hangs-if-idle") && poll(waits, 2, 5000) == 0 && poll(waits, 2, -1) > 0 &&
        waits[1].revents != 0)
        pause();
}

static long number_after(const char *line, const char *key)
{
    return strtol(strstr(line, key) + strlen(key), NULL, 10);
}

int main(int argc, char **argv)
{
    char line[256];

    (void)argv;
    (void)signal(SIGPIPE, SIG_IGN);
    if (argc > 1)
        return serve();
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct message message = {number_after(line, "\"key\":"),
                                  strstr(line, "read") != NULL ? -1
                                                               : number_after(line, "\"value\":")};
        if (!exchange(&message))
            puts("{\"type\":\"info\",\"error\":\"no connection\"}");
        else
            printf(message.value != 0 ? "{\"type\":\"ok\",\"value\":%ld}\n"
                                      : "{\"type\":\"ok\",\"value\":null}\n",
                   message.value);
        (void)fflush(stdout);
        operation_await();
    }
    return 0;
}

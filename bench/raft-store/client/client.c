/* The store's client; server.go has the protocol. With an argument, it sends that request to the
 * leader. Without one, it performs the operations of Octo's workload in a session. It is in C
 * because a Go program makes several times as many system calls, which a simulation pays for. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define NODES       3u
#define NETWORK     0x0a000000u /* Node N is at 10.0.0.N. */
#define PORT        7000
#define ATTEMPTS    4
#define TIMEOUT_US  800000
#define BACK_OFF_US 100000
#define PACE_US     200000 /* for each operation, on average */
#define BURST       8
#define LINE_BYTES  4096

enum outcome { DONE, REFUSED, UNKNOWN };

static int connections[NODES + 1]; /* 0: none */
static char answer[16 * LINE_BYTES];

static bool node_connect(uint32_t node)
{
    const struct timeval timeout = {.tv_usec = TIMEOUT_US};
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {htonl(NETWORK + node)}};
    const int connection = socket(AF_INET, SOCK_STREAM, 0);

    if (connection < 0)
        return false;
    if (setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
        setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
        connect(connection, (const struct sockaddr *)&address, sizeof address) != 0) {
        close(connection);
        return false;
    }
    connections[node] = connection;
    return true;
}

static bool answer_read(int connection)
{
    for (size_t size = 0; size < sizeof answer;) {
        const ssize_t count = read(connection, answer + size, sizeof answer - size);
        if (count <= 0)
            break;
        size += (size_t)count;
        if (answer[size - 1] == '\n') {
            answer[size - 1] = '\0';
            return true;
        }
    }
    answer[0] = '\0';
    return false;
}

static enum outcome node_ask(uint32_t node, const char *request)
{
    const size_t size = strlen(request);

    answer[0] = '\0';
    if (connections[node] == 0 && !node_connect(node))
        return REFUSED;
    if (send(connections[node], request, size, MSG_NOSIGNAL) != (ssize_t)size ||
        !answer_read(connections[node])) {
        close(connections[node]);
        connections[node] = 0;
        return UNKNOWN;
    }
    if (strncmp(answer, "ok", 2) == 0)
        return DONE;
    return strncmp(answer, "refused", 7) == 0 ? REFUSED : UNKNOWN;
}

/* Returns the number of the node that follows a prefix in a text, or else the fallback. */
static uint32_t node_after(const char *text, const char *prefix, uint32_t fallback)
{
    const char *const found = strstr(text, prefix);
    const uint32_t node = found != NULL ? (uint32_t)(found[strlen(prefix)] - '0') : 0;

    return node >= 1 && node <= NODES ? node : fallback;
}

/* A request is refused only if every attempt was. */
static enum outcome leader_ask(uint32_t node, const char *request)
{
    enum outcome result = REFUSED;

    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        const enum outcome outcome = node_ask(node, request);
        if (outcome == DONE)
            return DONE;
        if (outcome == UNKNOWN)
            result = UNKNOWN;
        const uint32_t leader = node_after(answer, "refused n", 0);
        if (leader == 0 || leader == node)
            usleep(BACK_OFF_US);
        node = leader != 0 ? leader : node % NODES + 1;
    }
    return result;
}

/* Limits the rate of operations, and so the cost of a run. A short burst goes without delay. */
static void pace(void)
{
    static int64_t due_us;
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    const int64_t now_us = now.tv_sec * 1000000 + now.tv_nsec / 1000;
    due_us = (due_us > now_us ? due_us : now_us) + PACE_US;
    const int64_t early_us = due_us - now_us - (int64_t)BURST * PACE_US;
    if (early_us > 0)
        usleep((useconds_t)early_us);
}

int main(int argc, char **argv)
{
    char line[LINE_BYTES], request[2 * LINE_BYTES];
    uint64_t session = 0;

    if (argc > 1) {
        (void)snprintf(request, sizeof request, "%s\n", argv[1]);
        return leader_ask(1, request) != DONE;
    }
    for (uint64_t sequence = 1; fgets(line, sizeof line, stdin) != NULL; sequence++) {
        /* Copies of this process would share a session that was drawn before the first read. */
        if (sequence == 1 && getrandom(&session, sizeof session, 0) != sizeof session)
            return 1;
        line[strcspn(line, "\n")] = '\0';
        (void)snprintf(request, sizeof request,
                       "txn {\"session\":\"%" PRIx64 "\",\"sequence\":%" PRIu64
                       ",\"operation\":%s}\n",
                       session, sequence, line);
        const enum outcome outcome = leader_ask(node_after(line, "\"node\":\"n", 1), request);
        if (outcome == DONE)
            printf("{\"type\":\"ok\",\"value\":%s}\n", answer + strlen("ok "));
        else
            printf("{\"type\":\"%s\"}\n", outcome == REFUSED ? "fail" : "info");
        (void)fflush(stdout);
        pace();
    }
    return 0;
}

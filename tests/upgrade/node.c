/* A node of any release as a process: its disk is the working directory, its network datagrams on
 * loopback. The first release has no program of the kind.
 *
 * usage: upgrade-node RELEASE.so format|start ID PORT PORT PORT
 *
 * A client sends "do CLIENT SEQUENCE" and is answered "SEQUENCE OK COUNT"; or "look", and is
 * answered "LEADS APPLIED BASE DIGEST".
 */
#include "host.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NODES 3u
#define MS    UINT64_C(1000000)

static int port;
static struct sockaddr_in nodes[NODES + 1], clients[CLIENTS + 1];

static uint64_t now(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000 * MS + (uint64_t)time.tv_nsec;
}

static void say(const struct sockaddr_in *to, const void *bytes, size_t size)
{
    (void)sendto(port, bytes, size, MSG_DONTWAIT, (const struct sockaddr *)to, sizeof *to);
}

static void on_send(uint32_t from, uint32_t to, const uint8_t *bytes, uint32_t size)
{
    (void)from;
    say(&nodes[to], bytes, size);
}

static void on_reply(uint32_t from, uint64_t client, uint64_t sequence, bool ok, uint64_t applied)
{
    char text[64];

    (void)from;
    say(&clients[client], text,
        (size_t)snprintf(text, sizeof text, "%" PRIu64 " %d %" PRIu64, sequence, ok, applied));
}

static void on_halt(uint32_t id, const char *reason)
{
    (void)fprintf(stderr, "upgrade-node: n%u halts: %s\n", id, reason);
    exit(1);
}

static void receive(const struct host_calls *calls, struct host *host)
{
    static char bytes[1 << 16];
    struct sockaddr_in from;
    socklen_t from_size = sizeof from;
    const ssize_t size =
        recvfrom(port, bytes, sizeof bytes - 1, 0, (struct sockaddr *)&from, &from_size);

    if (size <= 0)
        return;
    bytes[size] = '\0';
    if (strcmp(bytes, "look") == 0) {
        struct host_state state;
        calls->look(host, &state);
        say(&from, bytes,
            (size_t)snprintf(bytes, sizeof bytes, "%d %" PRIu64 " %" PRIu64 " %" PRIu64,
                             state.leads, state.applied, state.base, state.digest));
    } else if (strncmp(bytes, "do ", 3) == 0) {
        char *sequence;
        const uint64_t client = strtoull(bytes + 3, &sequence, 10);
        if (client < 1 || client > CLIENTS)
            return;
        clients[client] = from;
        calls->request(host, now(), client, strtoull(sequence, NULL, 10));
    } else {
        calls->message(host, now(), (const uint8_t *)bytes, (uint32_t)size);
    }
}

int main(int argc, char **argv)
{
    static const struct world_calls world = {on_send, on_reply, on_halt};
    void *library = argc == 4 + NODES ? dlopen(argv[1], RTLD_NOW) : NULL;
    const struct host_calls *calls = library == NULL ? NULL : dlsym(library, "host_calls");
    const uint32_t id = calls == NULL ? 0 : (uint32_t)strtoul(argv[3], NULL, 10);

    if (id < 1 || id > NODES) {
        (void)fputs("usage: upgrade-node RELEASE.so format|start ID PORT PORT PORT\n", stderr);
        return 2;
    }
    for (uint32_t node = 1; node <= NODES; node++)
        nodes[node] =
            (struct sockaddr_in){.sin_family = AF_INET,
                                 .sin_port = htons((uint16_t)strtoul(argv[3 + node], NULL, 10)),
                                 .sin_addr = {htonl(INADDR_LOOPBACK)}};
    port = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(port, (const struct sockaddr *)&nodes[id], sizeof *nodes) != 0) {
        perror("upgrade-node");
        return 1;
    }
    struct host *host =
        calls->start(id, NODES, now(), strcmp(argv[2], "format") == 0, now(), &world);
    for (;;) {
        const uint64_t began = now();
        const uint64_t due = calls->timer(host, began);
        const uint64_t wait_ms = due <= began ? 0 : (due - began) / MS + 1;
        if (poll(&(struct pollfd){.fd = port, .events = POLLIN}, 1,
                 wait_ms < 1000 ? (int)wait_ms : 1000) > 0)
            receive(calls, host);
    }
}

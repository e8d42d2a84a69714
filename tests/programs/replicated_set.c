/* A set whose replicas gossip, for the client `workloads invoke`.
 *
 *     replicated-set [FLAW]
 *
 * An element is unseen, present or removed, and only moves in that direction. A node syncs its own
 * writes, and keeps what it hears from its peers only in memory. Like an observed-remove set, it
 * ignores the remove of an element that it has not seen, and answers `ok`. The flaws are:
 *
 *     no-tombstones   a remove makes its element unseen, so a peer brings it back
 *     expires         a node passes a remove on only for 300 ms */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PORT        7000
#define NODES       3
#define CONNECTIONS 256
#define ELEMENTS    4096
#define PROBES      3000 /* the place of the values from FIRST_PROBE on */
#define FIRST_PROBE 1000000000L
#define GOSSIP_MS   100
#define EXPIRY_MS   300

enum { UNSEEN, PRESENT, REMOVED };

static char states[ELEMENTS];
static long changed_ms[ELEMENTS];
static const char *flaw = "";
static int disk;

static long now_ms(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void state_store(long place, char state)
{
    states[place] = state;
    changed_ms[place] = now_ms();
    if (pwrite(disk, &state, 1, place) != 1 || fsync(disk) != 0)
        abort();
}

/* A request comes in one piece. Returns false if the connection is to be closed. */
static bool request_serve(int file)
{
    char request[700] = "", answer[12 * ELEMENTS] = "{\"type\":\"ok\",\"value\":[";

    if (read(file, request, sizeof request - 1) <= 0 || strchr(request, '\n') == NULL)
        return false;
    const long value = atol(strstr(request, "\"value\":") + 8);
    const long place = value >= FIRST_PROBE ? PROBES + value - FIRST_PROBE : value;
    if (strstr(request, "\"read\"") != NULL) {
        char *const first = answer + strlen(answer), *end = first;
        for (long i = 0; i < ELEMENTS; i++) {
            if (states[i] == PRESENT)
                end += sprintf(end, "%s%ld", end > first ? "," : "",
                               i >= PROBES ? FIRST_PROBE + i - PROBES : i);
        }
        strcpy(end, "]}\n");
        return write(file, answer, strlen(answer)) > 0;
    }
    if (strstr(request, "\"add\"") != NULL)
        state_store(place, PRESENT);
    else if (states[place] != UNSEEN)
        state_store(place, strcmp(flaw, "no-tombstones") == 0 ? UNSEEN : REMOVED);
    return write(file, "{\"type\":\"ok\"}\n", 14) > 0;
}

static void gossip_send(int file)
{
    const long oldest = strcmp(flaw, "expires") == 0 ? now_ms() - EXPIRY_MS : 0;
    char told[ELEMENTS];

    for (int i = 0; i < ELEMENTS; i++)
        told[i] = states[i] == REMOVED && changed_ms[i] < oldest ? UNSEEN : states[i];
    for (unsigned node = 1; node <= NODES; node++) {
        const struct sockaddr_in peer = {AF_INET, htons(PORT), {htonl(0x0a000000u + node)}, {0}};
        (void)sendto(file, told, sizeof told, 0, (const struct sockaddr *)&peer, sizeof peer);
    }
}

static void gossip_merge(int file)
{
    char told[ELEMENTS];
    const ssize_t size = recv(file, told, sizeof told, MSG_DONTWAIT);
    const long now = now_ms();

    for (ssize_t i = 0; i < size; i++) {
        if (told[i] > states[i]) {
            states[i] = told[i];
            changed_ms[i] = now;
        }
    }
}

static int socket_bound(int type)
{
    const struct sockaddr_in address = {AF_INET, htons(PORT), {INADDR_ANY}, {0}};
    const int file = socket(AF_INET, type, 0);

    setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(file, (const struct sockaddr *)&address, sizeof address) != 0)
        abort();
    return file;
}

int main(int argc, char **argv)
{
    static struct pollfd files[CONNECTIONS];
    nfds_t used = 2;

    flaw = argc > 1 ? argv[1] : "";
    signal(SIGPIPE, SIG_IGN);
    disk = open("states", O_RDWR | O_CREAT, 0600);
    files[0] = (struct pollfd){socket_bound(SOCK_STREAM), POLLIN, 0};
    files[1] = (struct pollfd){socket_bound(SOCK_DGRAM), POLLIN, 0};
    if (read(disk, states, sizeof states) < 0 || fsync(disk) != 0 ||
        fsync(open(".", O_RDONLY)) != 0 || listen(files[0].fd, 64) != 0)
        return 1;
    for (long due = 0; poll(files, used, GOSSIP_MS) >= 0;) {
        for (nfds_t i = used - 1; i >= 2; i--) {
            if (files[i].revents != 0 && !request_serve(files[i].fd)) {
                close(files[i].fd);
                files[i] = files[--used];
            }
        }
        if (files[0].revents != 0 && used < CONNECTIONS)
            files[used++] = (struct pollfd){accept(files[0].fd, NULL, NULL), POLLIN, 0};
        if (files[1].revents != 0)
            gossip_merge(files[1].fd);
        if (now_ms() >= due) {
            gossip_send(files[1].fd);
            due = now_ms() + GOSSIP_MS;
        }
    }
    return 1;
}

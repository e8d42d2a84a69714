/* This is a node, or with an argument a client, for test_availability.py. A node appends each
 * datagram to a file, syncs that, and echoes the datagram. A client sends to all three nodes, and
 * waits for as many echoes as its argument says. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define PORT        7000
#define PATIENCE_MS 100
#define THINK_US    100000

static void serve(int udp)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    socklen_t size = sizeof address;
    const int log = open("log", O_WRONLY | O_CREAT | O_APPEND, 0600);
    static char block[4096];

    if (bind(udp, (struct sockaddr *)&address, size) != 0)
        exit(1);
    while (recvfrom(udp, block, sizeof(int), 0, (struct sockaddr *)&address, &size) > 0) {
        if (write(log, block, sizeof block) != sizeof block || fsync(log) != 0)
            exit(1);
        (void)sendto(udp, block, sizeof(int), 0, (struct sockaddr *)&address, size);
    }
}

static int echoes_count(int udp, int number, int needed)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    socklen_t size = sizeof address;
    unsigned nodes = 0;
    int echo;

    for (uint32_t node = 1; node <= 3; node++) {
        address.sin_addr.s_addr = htonl(10u << 24 | node);
        (void)sendto(udp, &number, sizeof number, 0, (struct sockaddr *)&address, size);
    }
    while (__builtin_popcount(nodes) < needed &&
           poll(&(struct pollfd){udp, POLLIN, 0}, 1, PATIENCE_MS) > 0) {
        if (recvfrom(udp, &echo, sizeof echo, 0, (struct sockaddr *)&address, &size) > 0 &&
            echo == number)
            nodes |= 1u << (ntohl(address.sin_addr.s_addr) & 7);
    }
    return __builtin_popcount(nodes);
}

int main(int argc, char **argv)
{
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);

    if (argc < 2)
        serve(udp);
    if (argc != 2)
        return 1;
    for (int number = 0;; number++) {
        const int needed = (int)strtol(argv[1], NULL, 10);
        puts("0 :invoke :read nil");
        puts(echoes_count(udp, number, needed) == needed ? "0 :ok :read nil" : "0 :fail :read nil");
        (void)usleep(THINK_US);
    }
}

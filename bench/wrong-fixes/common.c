#include "bench/wrong-fixes/common.h"

#include <netdb.h>
#include <poll.h>
#include <stddef.h>
#include <sys/random.h>
#include <time.h>

#define PORT              7000
#define CLIENT_TIMEOUT_MS 250

void require(bool condition, const char *failure)
{
    if (condition)
        return;
    fprintf(stderr, "%s\n", failure);
    exit(1);
}

int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void sleep_ms(int64_t duration_ms)
{
    if (duration_ms > 0)
        usleep((useconds_t)duration_ms * 1000);
}

void promise(int number)
{
    printf("saved %d\n", number);
    fflush(stdout);
}

int last_promise(void)
{
    int last = 0;
    for (char line[200]; fgets(line, sizeof line, stdin);) {
        int number;
        if (sscanf(line, "saved %d", &number) == 1 && number > last)
            last = number;
    }
    return last;
}

bool sync_directory(void)
{
    int fd = open(".", O_RDONLY);
    bool synced = fsync(fd) == 0;
    close(fd);
    return synced;
}

int write_number(const char *path, int number)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    require(write(fd, &number, sizeof number) == sizeof number, "cannot write");
    return fd;
}

int read_number(const char *path)
{
    int fd = open(path, O_RDONLY), number;
    if (fd < 0)
        return 0;
    bool complete = read(fd, &number, sizeof number) == sizeof number;
    close(fd);
    return complete ? number : -1;
}

int check_state(void)
{
    int promised = last_promise();
    require(promised == 0 || read_number("state") >= promised, "a saved state is lost");
    return 0;
}

int push(struct message *list, int item)
{
    require(list->count < MAX_ITEMS, "too many items");
    list->items[list->count] = item;
    return list->count++;
}

static size_t size_of(const struct message *message)
{
    return offsetof(struct message, items) + (size_t)message->count * sizeof(int);
}

/* Returns the process's socket for requests, connected to `host`. */
static int connect_to(const char *host)
{
    static int fd = -1;
    static char connected[16];
    if (strcmp(host, connected) == 0)
        return fd;
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_DGRAM}, *found;
    require(getaddrinfo(host, NULL, &hints, &found) == 0, "unknown host");
    ((struct sockaddr_in *)found->ai_addr)->sin_port = htons(PORT);
    if (fd < 0)
        fd = socket(AF_INET, SOCK_DGRAM, 0);
    require(connect(fd, found->ai_addr, found->ai_addrlen) == 0, "cannot connect");
    freeaddrinfo(found);
    snprintf(connected, sizeof connected, "%s", host);
    return fd;
}

void notify(const char *host, struct message *message)
{
    if (message->id == 0)
        require(getrandom(&message->id, sizeof message->id, 0) > 0, "no random numbers");
    send(connect_to(host), message, size_of(message), 0);
}

bool call(const char *host, struct message *message, int attempts, int timeout_ms)
{
    struct pollfd peer = {.fd = connect_to(host), .events = POLLIN};
    while (attempts-- > 0) {
        notify(host, message);
        int64_t deadline_ms = now_ms() + timeout_ms;
        for (int64_t left_ms = timeout_ms; left_ms > 0; left_ms = deadline_ms - now_ms()) {
            struct message reply;
            if (poll(&peer, 1, (int)left_ms) > 0 &&
                recv(peer.fd, &reply, sizeof reply, MSG_DONTWAIT) > 0 && reply.id == message->id) {
                *message = reply;
                return true;
            }
        }
    }
    return false;
}

void serve(bool (*handle)(struct message *))
{
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    struct sockaddr *peer = (struct sockaddr *)&address;
    require(bind(fd, peer, sizeof address) == 0, "cannot bind");
    for (;;) {
        struct message message;
        socklen_t size = sizeof address;
        if (recvfrom(fd, &message, sizeof message, 0, peer, &size) > 0 && handle(&message))
            sendto(fd, &message, size_of(&message), 0, peer, size);
    }
}

bool is_primary(void)
{
    const char *node = getenv("OCTO_NODE");
    return node && strcmp(node, "1") == 0;
}

/* Returns the text after `key` in a line of JSON. */
static const char *after(const char *line, const char *key)
{
    const char *found = strstr(line, key);
    require(found != NULL, "bad operation");
    return found + strlen(key);
}

static void print_items(const struct message *reply, bool with_offsets)
{
    int first = with_offsets ? reply->value : 0;
    printf("{\"type\":\"ok\",\"value\":[");
    for (int i = first; i < reply->count; i++) {
        if (i > first)
            putchar(',');
        if (with_offsets)
            printf("[%d,%d]", i, reply->items[i]);
        else
            printf("%d", reply->items[i]);
    }
    puts("]}");
}

int run_client(const char *reader, int attempts)
{
    for (char line[200]; fgets(line, sizeof line, stdin); fflush(stdout)) {
        char node[16] = "";
        sscanf(after(line, "\"node\":\""), "%15[^\"]", node);
        bool polls = strstr(line, "\"poll\""), reads = polls || strstr(line, "\"read\"");
        struct message message = {.type = reads ? READ : ADD,
                                  .value = atoi(after(line, "\"value\":"))};
        const char *host = !reads ? "n1" : reader ? reader : node;
        if (!call(host, &message, attempts, CLIENT_TIMEOUT_MS))
            puts("{\"type\":\"info\",\"error\":\"timeout\"}");
        else if (reads)
            print_items(&message, polls);
        else
            printf("{\"type\":\"ok\",\"value\":%d}\n", message.value);
    }
    return 0;
}

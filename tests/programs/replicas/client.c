/* usage: replicas serve | invoke | ready | snapshot | transfer | join | leave */
#include "tests/programs/replicas/replicas.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum outcome { OK, FAIL, INFO };

static struct message answer;

int dial(int host, int flags)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(PORT),
                                        .sin_addr = {htonl(10u << 24 | (uint32_t)host)}};
    const struct timeval patience = {.tv_sec = 2};
    const int fd = socket(AF_INET, SOCK_STREAM | flags, 0);

    if (flags == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    }
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 ||
        (flags != 0 && errno == EINPROGRESS))
        return fd;
    (void)close(fd);
    return -1;
}

bool message_send(int fd, const struct message *message)
{
    for (ssize_t done = 0, part; done < message->size; done += part) {
        part = send(fd, (const char *)message + done, (size_t)(message->size - done), MSG_NOSIGNAL);
        if (part <= 0)
            return false;
    }
    return true;
}

static int number_after(const char *text, const char *key)
{
    const char *const at = text != NULL ? strstr(text, key) : NULL;

    return at != NULL ? (int)strtol(at + strlen(key), NULL, 10) : 0;
}

uint32_t hosts_in_service(void)
{
    uint32_t hosts = 0;

    for (const char *at = getenv("OCTO_MEMBERS"); at != NULL; at = strchr(at + 1, ' '))
        hosts |= 1u << number_after(at, "n");
    return hosts;
}

static bool exchange(int fd, const struct message *request)
{
    if (!message_send(fd, request))
        return false;
    for (ssize_t got = 0, part; got < HEADER_BYTES || got < answer.size; got += part) {
        part = recv(fd, (char *)&answer + got, sizeof answer - (size_t)got, 0);
        if (part <= 0)
            return false;
    }
    return true;
}

/* Follows redirections, and repeats nothing that may have had an effect. */
static enum outcome call(int host, enum kind kind, int32_t value)
{
    static int sockets[HOSTS];
    static struct message request;

    request.size = HEADER_BYTES;
    request.kind = (int32_t)kind;
    request.value = value;
    for (int attempt = 0; attempt < 3 && host != 0; attempt++) {
        if (sockets[host] <= 0 && (sockets[host] = dial(host, 0)) < 0)
            return FAIL;
        if (!exchange(sockets[host], &request)) {
            (void)close(sockets[host]);
            sockets[host] = 0;
            return INFO;
        }
        if (answer.kind == DONE)
            return OK;
        host = answer.leader % HOSTS;
        request.epoch = answer.epoch;
    }
    return FAIL;
}

static void value_print(enum kind kind)
{
    if (kind == LOCAL)
        printf(",\"value\":{\"revision\":%d,\"elements\":[", answer.replica.revision);
    else
        printf(",\"value\":[");
    for (int i = 0; i < answer.replica.count; i++)
        printf("%s%d", i > 0 ? "," : "", answer.replica.elements[i]);
    printf(kind == LOCAL ? "]}" : "]");
}

static int invoke(void)
{
    static const char *const types[] = {"ok", "fail", "info"};
    char line[256];

    while (fgets(line, sizeof line, stdin) != NULL) {
        const enum kind kind = strstr(line, "\"add\"")      ? ADD
                               : strstr(line, "\"remove\"") ? REMOVE
                               : strstr(line, "\"local\"")  ? LOCAL
                                                            : READ;
        const enum outcome outcome =
            call(number_after(line, "\"node\":\"n"), kind, number_after(line, "\"value\":"));
        printf("{\"type\":\"%s\"", types[outcome]);
        if (outcome == OK && (kind == READ || kind == LOCAL))
            value_print(kind);
        puts("}");
        (void)fflush(stdout);
    }
    return 0;
}

static int ready(void)
{
    for (int host = 1; host < HOSTS; host++) {
        if ((hosts_in_service() >> host & 1) != 0 &&
            (call(host, STATUS, 0) != OK || !answer.value)) {
            printf("n%d is not ready\n", host);
            return 1;
        }
    }
    return 0;
}

/* Asks the other members in turn, until the change is committed. */
static int members_change(enum kind kind, int target)
{
    for (int helper = 0;; helper = (helper + 1) % HOSTS) {
        if (helper == target || (hosts_in_service() >> helper & 1) == 0)
            continue;
        if (call(target, STATUS, 0) == OK) {
            const int32_t id = answer.from;
            if (answer.leader == id) /* A leader does not remove itself. */
                (void)call(helper, TRANSFER, 0);
            else if (call(helper, kind, id) == OK)
                return 0;
        }
        (void)usleep(300000);
    }
}

int main(int argc, char **argv)
{
    const char *const command = argc > 1 ? argv[1] : "";
    const int target = number_after(getenv("OCTO_TARGET"), "n");

    if (strcmp(command, "serve") == 0)
        serve();
    if (strcmp(command, "invoke") == 0)
        return invoke();
    if (strcmp(command, "ready") == 0)
        return ready();
    if (strcmp(command, "join") == 0 || strcmp(command, "leave") == 0)
        return members_change(command[0] == 'j' ? JOIN : LEAVE, target);
    return call(target, strcmp(command, "snapshot") == 0 ? COMPACT : TRANSFER, 0) != OK;
}

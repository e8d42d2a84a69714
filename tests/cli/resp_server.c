/* A Redis server in one thread and one process: connections of server/resp over the machine `kv`,
 * no cluster between them. For tests with real clients.
 *
 * usage: octo-resp-server [--password TEXT] [--command-bytes N] [--result-bytes N]
 *
 * It listens on a free loopback port, prints it, and ends when its standard input does.
 */
#include "server/resp/resp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CONNECTIONS_MAX 256
#define MACHINE_BYTES   (256u << 20)
#define READ_BYTES      65536u

struct connection {
    struct octo_resp *resp; /* NULL: free */
    int socket;
};

struct program {
    struct octo_resp_server server;
    struct octo_machine_context machine;
    struct octo_buffer result;
    int listener;
    struct connection connections[CONNECTIONS_MAX];
};

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    abort();
}

[[noreturn]] static void fail(const char *what)
{
    perror(what);
    exit(3);
}

static octo_time_ns clock_of(clockid_t id)
{
    struct timespec now;
    clock_gettime(id, &now);
    return (octo_time_ns)now.tv_sec * OCTO_SECOND + (octo_time_ns)now.tv_nsec;
}

static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size == 0) {
        free(block);
        return NULL;
    }
    return realloc(block, size);
}

/* ---- The machine ----------------------------------------------------------------------------- */

static void machine_start(struct program *program)
{
    /* Not malloc: meson has it fill all that it gives. */
    void *region =
        mmap(NULL, MACHINE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (region == MAP_FAILED)
        fail("memory");
    program->machine.allocator = octo_allocator_init(region, MACHINE_BYTES);
    program->machine.version = program->server.facts.machine_version = octo_machine_kv.version;
    if (octo_machine_kv.init(&program->machine) != OCTO_ERR_OK)
        fail("machine");
}

static void answer(struct program *program, struct octo_resp *resp)
{
    struct octo_resp_request request;

    while (octo_resp_take(resp, &request)) {
        struct octo_buffer *result = &program->result;
        if (request.opens || request.session != 0) { /* There is no cluster to keep sessions. */
            octo_resp_answer(resp, OCTO_RESP_SESSIONS_FULL, NULL, 0);
            continue;
        }
        result->size = 0;
        program->machine.time = clock_of(CLOCK_REALTIME);
        if (request.reads)
            octo_machine_kv.query(&program->machine, request.command, request.size, result);
        else
            octo_machine_kv.apply(&program->machine, request.command, request.size, result);
        octo_resp_answer(resp, OCTO_RESP_DONE, result->bytes, result->size);
    }
}

/* ---- Sockets --------------------------------------------------------------------------------- */

static void listen_anywhere(struct program *program)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;

    program->listener = socket(AF_INET, SOCK_STREAM, 0);
    if (program->listener < 0 ||
        bind(program->listener, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(program->listener, CONNECTIONS_MAX) != 0 ||
        getsockname(program->listener, (struct sockaddr *)&address, &size) != 0)
        fail("listen");
    program->server.facts.port = ntohs(address.sin_port);
    printf("%u\n", program->server.facts.port);
    fflush(stdout);
}

static void come_in(struct program *program)
{
    const int one = 1;
    const int socket = accept(program->listener, NULL, NULL);
    struct connection *connection = program->connections;

    if (socket < 0)
        return;
    while (connection < program->connections + CONNECTIONS_MAX && connection->resp != NULL)
        connection++;
    if (connection == program->connections + CONNECTIONS_MAX) {
        close(socket);
        return;
    }
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    fcntl(socket, F_SETFL, O_NONBLOCK);
    connection->socket = socket;
    connection->resp = octo_resp_open(&program->server, "127.0.0.1:1", "127.0.0.1:2");
    if (connection->resp == NULL)
        fail("memory");
    program->server.facts.connections_total++;
}

static void hang_up(struct connection *connection)
{
    octo_resp_release(connection->resp);
    close(connection->socket);
    connection->resp = NULL;
}

/* false: the client is gone. */
static bool read_some(struct program *program, struct connection *connection)
{
    static uint8_t bytes[READ_BYTES];
    const ssize_t size = read(connection->socket, bytes, sizeof bytes);

    if (size <= 0)
        return size < 0 && errno == EAGAIN;
    octo_resp_receive(connection->resp, bytes, (size_t)size);
    answer(program, connection->resp);
    return true;
}

/* What was written may make room for the replies to another request. */
static bool write_some(struct program *program, struct connection *connection)
{
    const uint8_t *bytes = NULL;
    size_t size = 0;

    while ((size = octo_resp_output(connection->resp, &bytes)) > 0) {
        const ssize_t written = send(connection->socket, bytes, size, MSG_NOSIGNAL);
        if (written < 0)
            return errno == EAGAIN;
        octo_resp_written(connection->resp, (size_t)written);
        answer(program, connection->resp);
    }
    return octo_resp_closing(connection->resp) == OCTO_RESP_OPEN;
}

static bool has_output(struct connection *connection)
{
    const uint8_t *bytes;
    return octo_resp_output(connection->resp, &bytes) > 0;
}

static bool turn(struct program *program)
{
    struct pollfd polls[2 + CONNECTIONS_MAX] = {{.fd = program->listener, .events = POLLIN},
                                                {.fd = STDIN_FILENO, .events = POLLIN}};
    char byte;

    for (int i = 0; i < CONNECTIONS_MAX; i++) {
        struct connection *connection = &program->connections[i];
        polls[2 + i].fd = connection->resp != NULL ? connection->socket : -1;
        if (connection->resp == NULL)
            continue;
        polls[2 + i].events = (short)((octo_resp_reading(connection->resp) ? POLLIN : 0) |
                                      (has_output(connection) ? POLLOUT : 0));
    }
    if (poll(polls, 2 + CONNECTIONS_MAX, -1) < 0)
        fail("poll");
    program->server.facts.now = clock_of(CLOCK_MONOTONIC);
    for (int i = 0; i < CONNECTIONS_MAX; i++) {
        struct connection *connection = &program->connections[i];
        const short events = polls[2 + i].revents;
        if (events == 0)
            continue;
        const bool there = (events & POLLOUT) != 0 || read_some(program, connection);
        if (!there || !write_some(program, connection))
            hang_up(connection);
    }
    if (polls[0].revents != 0)
        come_in(program);
    return polls[1].revents == 0 || read(STDIN_FILENO, &byte, 1) > 0;
}

/* ---- Start ----------------------------------------------------------------------------------- */

static void options(struct program *program, int argc, char **argv)
{
    static const uint8_t salt[OCTO_RESP_SALT_BYTES] = "a test's salt";

    program->result.capacity = 1u << 22;
    for (int i = 1; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], "--password") == 0)
            octo_resp_server_password(&program->server, salt, argv[i + 1], strlen(argv[i + 1]));
        else if (strcmp(argv[i], "--command-bytes") == 0)
            program->server.limits.command_bytes_max = (uint32_t)atol(argv[i + 1]);
        else if (strcmp(argv[i], "--result-bytes") == 0)
            program->result.capacity = (uint32_t)atol(argv[i + 1]);
        else
            exit(2);
    }
}

int main(int argc, char **argv)
{
    static struct program program;

    program.server.memory.resize = resize;
    program.server.facts.node = program.server.facts.leader = 1;
    program.server.facts.clients_max = CONNECTIONS_MAX;
    program.server.facts.memory_bytes_max = MACHINE_BYTES;
    program.server.facts.now = program.server.facts.started = clock_of(CLOCK_MONOTONIC);
    program.server.facts.process_id = (uint64_t)getpid();
    options(&program, argc, argv);
    program.result.bytes = malloc(program.result.capacity);
    if (program.result.bytes == NULL)
        fail("memory");
    machine_start(&program);
    listen_anywhere(&program);
    while (turn(&program))
        continue;
    return 0;
}

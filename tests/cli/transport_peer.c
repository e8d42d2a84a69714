/* An endpoint with one connection, standard input and output, for tests that speak its protocol:
 *
 *     transport_peer dial|accept SECRET OTHER-KEY CLUSTER
 *
 * It is node 1, the other side node 2; keys in hexadecimal. What happens is told on standard error,
 * a line each. Once it is welcome where it dialed, it sends messages; one of a single byte ends it.
 *
 *     transport_peer vector PROLOGUE S0 E0 S1 E1 PAYLOAD...
 *
 * writes the messages that both sides of Noise make with these keys, the initiator's first, and
 * after each of the handshake's its hash.
 */
#include "server/transport/noise.h"
#include "shim/transport/transport.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define MESSAGE_MAX 200000u
#define READ_BYTES  70000u

static const struct octo_transport *const noise = &octo_transport_noise;
static octo_stream stream = OCTO_STREAM_NONE; /* the one that the test plays the other end of */

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    _exit(70);
}

static octo_time_ns now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (octo_time_ns)time.tv_sec * OCTO_SECOND + (octo_time_ns)time.tv_nsec;
}

static size_t unhex(const char *text, uint8_t *out, size_t capacity)
{
    const size_t size = strlen(text) / 2;
    for (size_t i = 0; i < size; i++) {
        unsigned byte = 0;
        if (i >= capacity || sscanf(text + 2 * i, "%2x", &byte) != 1)
            exit(2);
        out[i] = (uint8_t)byte;
    }
    return size;
}

static void print(const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        printf("%02x", bytes[i]);
    printf("\n");
}

static int vector(int count, char **words)
{
    struct noise_handshake sides[2];
    struct noise_cipher sending[2], receiving[2];
    uint8_t prologue[1024], s[NOISE_KEY_BYTES], e[NOISE_KEY_BYTES], text[1024], message[1200];
    const size_t prologue_size = unhex(words[0], prologue, sizeof prologue);
    for (int side = 0; side < 2; side++) {
        (void)unhex(words[1 + 2 * side], s, sizeof s);
        (void)unhex(words[2 + 2 * side], e, sizeof e);
        noise_begin(&sides[side], &noise_suite_sodium, side == 0, prologue, prologue_size, s, e);
    }
    for (int i = 0; i < count - 5; i++) {
        size_t size = unhex(words[5 + i], text, sizeof text), ignored;
        if (i < 3) {
            size = noise_write(&sides[i % 2], text, size, message);
            if (noise_read(&sides[1 - i % 2], message, size, text, &ignored) != OCTO_ERR_OK)
                return 3;
        } else if (noise_encrypt(&sending[i % 2], NULL, 0, text, size, message) == OCTO_ERR_OK) {
            size += NOISE_TAG_BYTES;
        }
        print(message, size);
        if (i < 3)
            print(sides[i % 2].h, NOISE_HASH_BYTES);
        for (int side = 0; side < 2 && i == 2; side++)
            noise_split(&sides[side], &sending[side], &receiving[side]);
    }
    return 0;
}

static void say(struct octo_endpoint *endpoint)
{
    static const uint32_t sizes[] = {1, 100, 65518, 65519, MESSAGE_MAX};
    static uint8_t bytes[MESSAGE_MAX];
    for (uint32_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        for (uint32_t j = 0; j < sizes[i]; j++)
            bytes[j] = (uint8_t)(j * 7 + i);
        if (noise->send(endpoint, now(), 2, OCTO_LANE_REQUEST, bytes, sizes[i]) != OCTO_ERR_OK)
            exit(3);
    }
}

static void write_out(struct octo_endpoint *endpoint)
{
    const uint8_t *bytes;
    uint32_t size;
    while ((size = noise->output(endpoint, now(), stream, &bytes)) > 0) {
        const ssize_t written = write(STDOUT_FILENO, bytes, size);
        if (written <= 0)
            exit(4);
        noise->sent(endpoint, now(), stream, (uint32_t)written);
    }
}

static void told(const struct octo_transport_event *event)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < event->size; i++)
        sum = sum * 31 + event->bytes[i];
    fprintf(stderr, "message %d %u %llu\n", (int)event->lane, event->size, (unsigned long long)sum);
    if (event->size == 1)
        exit(0);
}

static void handle(struct octo_endpoint *endpoint, const struct octo_transport_event *event)
{
    switch (event->kind) {
    case OCTO_TRANSPORT_CONNECT:
        if (stream == OCTO_STREAM_NONE && event->lane == OCTO_LANE_KERNEL) {
            stream = event->stream;
            noise->connected(endpoint, now(), stream);
        } else {
            noise->closed(endpoint, now(), event->stream);
        }
        return;
    case OCTO_TRANSPORT_CLOSE:
        fprintf(stderr, "closed %s\n", octo_refusal_word(event->refusal));
        exit(1);
    case OCTO_TRANSPORT_WRITE:
        write_out(endpoint);
        return;
    case OCTO_TRANSPORT_UP:
        fprintf(stderr, "up\n");
        say(endpoint);
        return;
    case OCTO_TRANSPORT_DOWN:
        fprintf(stderr, "down\n");
        return;
    case OCTO_TRANSPORT_MESSAGE:
        told(event);
        return;
    case OCTO_TRANSPORT_REFUSED:
        fprintf(stderr, "refused %s\n", octo_refusal_word(event->refusal));
        return;
    case OCTO_TRANSPORT_RECEIVING:
        return;
    }
}

static void drain(struct octo_endpoint *endpoint)
{
    struct octo_transport_event event;
    while (noise->next(endpoint, now(), &event))
        handle(endpoint, &event);
}

static void receive(struct octo_endpoint *endpoint)
{
    static uint8_t bytes[READ_BYTES];
    const ssize_t got = read(STDIN_FILENO, bytes, sizeof bytes);
    if (got <= 0) {
        noise->closed(endpoint, now(), stream);
        drain(endpoint);
        exit(5);
    }
    for (ssize_t used = 0; used < got;) {
        used += noise->receive(endpoint, now(), stream, bytes + used, (uint32_t)(got - used));
        drain(endpoint);
    }
}

int main(int argc, char **argv)
{
    struct octo_transport_peer peer = {.node_id = 2};
    struct octo_transport_config config = {
        .node_id = 1, .peers = &peer, .peer_count = 1, .message_bytes_max = MESSAGE_MAX};
    struct octo_endpoint *endpoint;
    if (argc >= 10 && strcmp(argv[1], "vector") == 0)
        return vector(argc - 2, argv + 2);
    if (argc != 5 || strlen(argv[2]) != 64 || strlen(argv[3]) != 64)
        return 2;
    (void)unhex(argv[2], config.secret, sizeof config.secret);
    (void)unhex(argv[3], peer.key, sizeof peer.key);
    config.cluster_id = strtoull(argv[4], NULL, 10);
    octo_key_random(config.random, sizeof config.random);
    const size_t size = noise->bytes(&config);
    void *const block = aligned_alloc(64, octo_align_up(size, 64));
    if (block == NULL || noise->init(block, size, &config, now(), &endpoint) != OCTO_ERR_OK)
        return 2;
    if (strcmp(argv[1], "accept") == 0)
        stream = noise->accept(endpoint, now(), 1);
    for (;;) {
        drain(endpoint);
        const octo_time_ns due = noise->deadline(endpoint), time = now();
        struct pollfd wait = {.fd = STDIN_FILENO, .events = POLLIN};
        if (poll(&wait, 1, due <= time ? 0 : (int)octo_min_u64((due - time) / OCTO_MS + 1, 1000)) >
            0)
            receive(endpoint);
    }
}

/* What the connections between nodes cost: two endpoints in one process, both ends' CPU time, no
 * sockets.
 *
 * usage: octo-bench-transport
 */
#include "server/transport/transport.h"
#include "bench/usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define MESSAGE_MAX (1u << 20)
#define BYTES       (1ull << 30) /* of one row, or so many messages */
#define MESSAGES    500000u
#define MEETINGS    500u
#define NOW         OCTO_SECOND

static const struct octo_transport *const noise = &octo_transport_noise;

static struct octo_endpoint *endpoints[2];
static octo_stream other_ends[2][256]; /* by node and stream */
static uint64_t received;

_Noreturn void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    abort();
}

/* Of this process: others may run beside it. */
static uint64_t spent_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * OCTO_SECOND + (uint64_t)now.tv_nsec;
}

static void start(void *const blocks[2])
{
    struct octo_transport_peer peers[2] = {{.node_id = 1}, {.node_id = 2}};
    struct octo_transport_config config = {
        .cluster_id = 1, .peers = peers, .peer_count = 2, .message_bytes_max = MESSAGE_MAX};
    uint8_t secrets[2][OCTO_KEY_BYTES];
    for (uint8_t i = 0; i < 2; i++) {
        const uint8_t random[32] = {99, i};
        octo_key_make(random, secrets[i], peers[i].key);
    }
    for (uint8_t i = 0; i < 2; i++) {
        config.node_id = i + 1u;
        config.random[0] = i;
        memcpy(config.secret, secrets[i], OCTO_KEY_BYTES);
        const enum octo_err err =
            noise->init(blocks[i], noise->bytes(&config), &config, NOW, &endpoints[i]);
        octo_assert(err == OCTO_ERR_OK);
    }
}

static bool drain(int node);

static void carry(int node, octo_stream stream)
{
    const uint8_t *bytes;
    uint32_t size;
    while ((size = noise->output(endpoints[node], NOW, stream, &bytes)) > 0) {
        for (uint32_t used = 0; used < size;) {
            used += noise->receive(endpoints[1 - node], NOW, other_ends[node][stream], bytes + used,
                                   size - used);
            (void)drain(1 - node);
        }
        noise->sent(endpoints[node], NOW, stream, size);
    }
}

static bool drain(int node)
{
    struct octo_transport_event event;
    bool any = false;
    while (noise->next(endpoints[node], NOW, &event)) {
        any = true;
        if (event.kind == OCTO_TRANSPORT_CONNECT) {
            const octo_stream there = noise->accept(endpoints[1 - node], NOW, 0);
            other_ends[node][event.stream] = there;
            other_ends[1 - node][there] = event.stream;
            noise->connected(endpoints[node], NOW, event.stream);
        } else if (event.kind == OCTO_TRANSPORT_WRITE) {
            carry(node, event.stream);
        }
        received += event.kind == OCTO_TRANSPORT_MESSAGE;
    }
    return any;
}

static void settle(void)
{
    while ((int)drain(0) + (int)drain(1) > 0) {
    }
}

static void row(uint32_t size)
{
    static uint8_t bytes[MESSAGE_MAX];
    const uint64_t count = octo_min_u64(BYTES / size, MESSAGES);
    uint64_t sent = 0;
    received = 0;
    const uint64_t begin = spent_ns();
    while (sent < count) {
        while (sent < count &&
               noise->send(endpoints[0], NOW, 2, OCTO_LANE_REQUEST, bytes, size) == OCTO_ERR_OK)
            sent++;
        settle();
    }
    const double seconds = (double)(spent_ns() - begin) / (double)OCTO_SECOND;
    octo_assert(received == count);
    printf("messages of %7u bytes  %9.0f a second  %7.1f MB/s  %8.2f us each\n", size,
           (double)count / seconds, (double)(count * size) / seconds / 1e6,
           seconds * 1e6 / (double)count);
}

int main(int argc, char **argv)
{
    const struct octo_transport_peer peers[] = {{1, {1}}, {2, {2}}};
    const struct octo_transport_config config = {.cluster_id = 1,
                                                 .node_id = 1,
                                                 .peers = peers,
                                                 .peer_count = 2,
                                                 .message_bytes_max = MESSAGE_MAX};

    if (argc > 1)
        return usage_print(argv, "Times the handshakes and messages between two nodes.");
    const size_t size = octo_align_up(noise->bytes(&config), 64);
    void *const blocks[2] = {aligned_alloc(64, size), aligned_alloc(64, size)};
    static const uint32_t sizes[] = {64, 256, 4096, 65000, 1u << 20};
    octo_assert(size > 0 && blocks[0] != NULL && blocks[1] != NULL);

    uint64_t spent = 0;
    for (uint32_t i = 0; i < MEETINGS; i++) {
        start(blocks);
        const uint64_t begin = spent_ns();
        settle();
        spent += spent_ns() - begin;
    }
    const uint64_t handshakes = noise->counts(endpoints[0])->handshakes * MEETINGS;
    printf("handshakes                 %9.0f a second                %8.2f us each\n",
           (double)handshakes * 1e9 / (double)spent, (double)spent / 1e3 / (double)handshakes);
    for (uint32_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        row(sizes[i]);
    return 0;
}

/* Fuzzes the entry point for datagrams. Node 2 runs an honest handshake with node 1, and the input
 * disturbs it. Random bytes fail at the first check, so the input can also replace the plaintext of
 * node 2's packets, which reaches TLS and ngtcp2's handlers of frames.
 *
 * The first byte holds the flags below. Each step then has an action, a u16 size and its bytes.
 */
#include "fuzz/quic_network.h"
#include "fuzz/replay.h"

#define STRANGER  1u /* Node 1 does not know node 2's key. */
#define DIALS     2u /* Node 1 dials, and otherwise node 2 does. */
#define STEPS_MAX 64u

enum action {
    RAW,   /* The bytes are a datagram. */
    ALTER, /* They are XORed into a copy of node 2's latest datagram. */
    FORGE, /* They replace the frames of node 2's next packet with enough space. */
    STEP,  /* The network makes as many steps as the size says, and there are no bytes. */
    WAIT,  /* Likewise, so many times 16 ms pass. */
    SEND,  /* Likewise, both nodes send a message of that size. */
    ACTIONS,
};

static struct net_packet latest;

static bool remember(struct net *net, struct net_packet *packet)
{
    (void)net;
    if (packet->from == 2)
        latest = *packet;
    return true;
}

static void act(struct net *net, enum action action, const uint8_t *bytes, uint32_t size)
{
    switch (action) {
    case RAW:
        (void)net_receive(net, 1, &(struct octo_datagram){net_address(2), bytes, size});
        break;
    case ALTER:
        for (uint32_t i = 0; i < size && i < latest.size; i++)
            latest.bytes[i] ^= bytes[i];
        (void)net_receive(net, 1,
                          &(struct octo_datagram){net_address(2), latest.bytes, latest.size});
        break;
    case FORGE:
        net->nodes[2].forged = bytes;
        net->nodes[2].forged_size = net->nodes[2].forged_space = size;
        break;
    case STEP:
        for (uint32_t i = 0; i < size % 32; i++)
            net_step(net);
        break;
    case WAIT:
        net_run(net, size % 512 * 16 * OCTO_MS);
        break;
    case SEND:
        for (octo_node_id id = 1; id <= 2; id++)
            (void)net_send(net, id, 3 - id, (enum octo_lane)(1 + size % 5), 8 + size % 8192);
        break;
    case ACTIONS:
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct net *net = net_create(2);
    const bool stranger = (data[0] & STRANGER) != 0;
    size_t at = 1;

    latest.size = 0;
    net->passes = remember;
    net->nodes[(data[0] & DIALS) != 0 ? 2 : 1].passive = true;
    net->nodes[1].peers[1].key[0] ^= stranger;
    net->nodes[1].config.unproven_max = 2;
    net_start(net, 1);
    net_start(net, 2);
    for (uint32_t steps = 0; steps < STEPS_MAX && size - at >= 3; steps++) {
        const enum action action = (enum action)(data[at] % ACTIONS);
        uint32_t count = data[at + 1] | (uint32_t)data[at + 2] << 8;
        at += 3;
        if (action < STEP)
            count = (uint32_t)octo_min_u64(count, size - at);
        act(net, action, data + at, count);
        at += action < STEP ? count : 0;
        octo_assert(net_counts(net, 1)->unproven <= 2);
    }
    act(net, STEP, NULL, 4);
    octo_assert(!stranger || net->nodes[1].ups == 0);
    octo_assert(!stranger || net_counts(net, 1)->transport.messages_received == 0);
    net_free(net);
    return 0;
}

void fuzz_seeds(const char *directory)
{
#define ID(sequence, retire) "\x18" sequence retire "\4id-" sequence "reset-token-1234"
    SEED_TEXT(directory, "messages", "\0\3\x1f\0\5\1\x10\5\2\1\4\x10\0\1\0\0\1\1\0\x08");
    SEED_TEXT(directory, "stranger", "\1\3\x0c\0\1\0\0\4\x40\0");
    SEED_TEXT(directory, "wrong-key", "\3\3\x0c\0\4\x40\0");
    SEED_TEXT(directory, "raw",
              "\1\0\x18\0\xc0\0\0\0\1\x08"
              "abcdefgh\0\0\x44\0"
              "padding\3\2\0");
    SEED_TEXT(directory, "hello", "\1\3\2\0\2\x0b\0\6\0\x08\1\0\0\4\3\3\0\0\3\6\0");
    SEED_TEXT(directory, "server-hello", "\3\3\2\0\2\x0c\0\2\0\0\0\0\6\0\4\2\0\0\0\3\6\0");
    SEED_TEXT(directory, "key-update", "\1\3\6\0\2\x08\0\6\0\5\x18\0\0\1\0\3\6\0");
    SEED_TEXT(directory, "connection-ids",
              "\1\3\6\0\2\x32\0" ID("\2", "\2") ID("\1", "\0") "\x19\0\3\6\0");
    SEED_TEXT(directory, "streams",
              "\0\3\x1f\0\5\1\1\2\x12\0\x0e\6\0\6\2\0\0\0hi\x11\3\x3f\2\0\0\0\0\3\6\0");
#undef ID
}

/* Primary-backup replication, as docs/engines.md develops it. It has a real mistake.
 *
 * Node 1 is the primary. It applies a write, sends its whole state to the backups, and replies when
 * all of them have acknowledged that version. Nothing is on disk: a node that restarts fetches the
 * state from another, so the protocol survives one crash at a time.
 *
 *     cc primary-backup.c $(pkg-config --cflags --libs octo-sim) -o primary-backup
 *     ./primary-backup --seeds 1..1000
 */
#include "sim/engine.h"

#include <stdio.h>

#define PRIMARY   1u
#define NODES_MAX 15u
#define RESEND_NS (50 * OCTO_MS)

enum kind { UPDATE, ACK, FETCH, STATE };

/* This has no padding, so that every byte of a message is defined. */
struct message {
    uint64_t kind, version;
    struct octo_numbers numbers;
};

struct node {
    struct octo_at *at;
    uint32_t id, nodes;
    bool ready; /* The node has the state. */
    uint64_t version;
    struct octo_numbers numbers;
    /* The primary has one write in progress at most. */
    uint64_t operation;
    uint8_t result[OCTO_NUMBERS_TEXT_BYTES];
    uint32_t result_size;
    uint64_t acknowledged[NODES_MAX + 1];
};

static void send(struct node *node, uint32_t to, enum kind kind)
{
    const struct message message = {kind, node->version, node->numbers};
    octo_send(node->at, to, &message, sizeof message);
}

/* Sends what has not been answered yet. */
static void resend(struct node *node)
{
    if (!node->ready)
        send(node, node->id == PRIMARY ? PRIMARY + 1 : PRIMARY, FETCH);
    for (uint32_t to = PRIMARY + 1; node->ready && node->id == PRIMARY && to <= node->nodes; to++) {
        if (node->acknowledged[to] < node->version)
            send(node, to, UPDATE);
    }
}

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *node = octo_heap_alloc(at, sizeof *node);

    *node = (struct node){.at = at, .id = id, .nodes = nodes, .ready = octo_incarnation(at) == 1};
    octo_after(at, 0, 0);
    return node;
}

static void wake(void *context, uint64_t token, int64_t result)
{
    struct node *node = context;

    (void)result;
    resend(node);
    octo_after(node->at, RESEND_NS, token);
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *node = context;
    const bool reads = operation->command[0] == 'g';
    uint8_t bytes[OCTO_NUMBERS_TEXT_BYTES];
    struct octo_buffer result = {.bytes = bytes, .capacity = sizeof bytes};

    /* The mistake: a read need not wait for the write in progress, or so it seems. */
    if (node->id != PRIMARY || !node->ready || (!reads && node->operation != 0)) {
        octo_refuse(node->at, operation->id);
        return;
    }
    octo_model_registers.apply(&node->numbers, operation->command, operation->size, &result);
    if (reads) {
        octo_reply(node->at, operation->id, bytes, result.size);
        return;
    }
    node->version++;
    node->operation = operation->id;
    node->result_size = result.size;
    memcpy(node->result, bytes, result.size);
    resend(node);
}

static void acknowledged(struct node *node, uint32_t from, uint64_t version)
{
    node->acknowledged[from] = version;
    for (uint32_t id = PRIMARY + 1; id <= node->nodes; id++) {
        if (node->acknowledged[id] < node->version)
            return;
    }
    if (node->operation != 0)
        octo_reply(node->at, node->operation, node->result, node->result_size);
    node->operation = 0;
}

static void message(void *context, uint32_t from, const void *bytes, size_t size)
{
    struct node *node = context;
    const struct message *message = bytes;

    octo_always(node->at, size == sizeof *message, "a message has the right size");
    if (message->kind == FETCH && node->ready) {
        node->acknowledged[from] = 0;
        send(node, from, STATE);
    } else if (message->kind == STATE && !node->ready) {
        node->ready = true;
        node->version = message->version;
        node->numbers = message->numbers;
        octo_note(node->at, "recovers version %llu", (unsigned long long)node->version);
        octo_sometimes(node->at, node->id == PRIMARY, "primary-recovers");
    } else if (message->kind == UPDATE && node->ready) {
        node->version = message->version;
        node->numbers = message->numbers;
        send(node, from, ACK);
    } else if (message->kind == ACK && node->ready) {
        acknowledged(node, from, message->version);
    }
}

static bool ready(void *context)
{
    return ((struct node *)context)->ready;
}

static uint64_t digest(void *context)
{
    const struct node *node = context;
    return octo_hash(&node->numbers, sizeof node->numbers, 0) | 1;
}

static bool stop(void *context)
{
    struct node *node = context;

    octo_heap_free(node->at, node);
    return true;
}

static void describe(const void *bytes, size_t size, struct octo_message_info *info)
{
    const struct message *message = bytes;

    (void)size;
    info->kind = (uint32_t)message->kind;
    info->key[0] = message->version;
    if (info->text != NULL)
        snprintf(info->text, info->text_bytes, "version=%llu",
                 (unsigned long long)message->version);
}

int main(int argc, char **argv)
{
    static const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "primary-backup",
        .survives = OCTO_SURVIVES_KILLS | OCTO_SURVIVES_PARTITIONS | OCTO_SURVIVES_PAUSES,
        .down_max = 1,
        .nodes = 2,
        .nodes_min = 2,
        .nodes_max = 2,
        .start = start,
        .message = message,
        .request = request,
        .wake = wake,
        .stop = stop,
        .ready = ready,
        .digest = digest,
        .model = &octo_model_registers,
        .describe = describe,
        .messages = {"update", "ack", "fetch", "state"},
        .sometimes = {"primary-recovers"},
    };

    return octo_engine_main(argc, argv, &engine);
}

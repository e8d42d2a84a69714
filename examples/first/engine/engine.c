/* A protocol and its test. The stand-in keeps registers on a majority, without a leader, as in the
 * algorithm of Attiya, Bar-Noy and Dolev; change the parts marked EDIT.
 *
 * The node that gets a request first asks a majority for the newest copy of the register. It then
 * stores that copy, or the new value, on a majority. The simulator checks that the clients' history
 * is linearizable, and that requests end. sim/engine.h describes all callbacks.
 */
#include "sim/engine.h"

#include <inttypes.h>
#include <stdio.h>

/* EDIT: the messages and the state. A message must have no padding, whose bytes are undefined. */
enum kind : uint32_t { QUERY, QUERIED, STORE, STORED };

struct copy {
    uint64_t version, value;
};

struct message {
    enum kind kind;
    uint32_t key;
    uint64_t operation;
    struct copy copy;
};

struct node {
    struct octo_at *at;
    uint32_t id, nodes;
    struct copy registers[OCTO_NUMBERS];
    struct octo_numbers_command command; /* of the request in progress */
    struct message round;                /* Its operation is 0 while there is no request. */
    uint32_t answered;                   /* a bit for each node */
};

/* EDIT: the callbacks. They use no clock, randomness or global variable but those of the header. */
static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *node = octo_heap_alloc(at, sizeof *node);

    *node = (struct node){.at = at, .id = id, .nodes = nodes};
    octo_after(at, 0, 0);
    return node;
}

static void round_send(struct node *node)
{
    for (uint32_t to = 1; to <= node->nodes && node->round.operation != 0; to++) {
        if ((node->answered >> to & 1) == 0)
            octo_send(node->at, to, &node->round, sizeof node->round);
    }
}

static void wake(void *context, uint64_t token, int64_t)
{
    struct node *node = context;

    round_send(node);
    octo_after(node->at, 50 * OCTO_MS, token);
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *node = context;

    if (node->round.operation != 0 ||
        !octo_numbers_decode(operation->command, operation->size, &node->command)) {
        octo_refuse(node->at, operation->id);
        return;
    }
    node->round = (struct message){QUERY, node->command.key, operation->id, {}};
    round_send(node);
}

static void round_end(struct node *node)
{
    struct copy *copy = &node->round.copy;
    const bool writes = node->command.verb == 's';
    char result[OCTO_NUMBERS_TEXT_BYTES] = "ok";

    node->answered = 0;
    if (node->round.kind == QUERY) {
        if (writes) /* The low bits keep the versions of different nodes apart. */
            *copy = (struct copy){(copy->version | 15) + 1 + node->id, node->command.value};
        node->round.kind = STORE;
        round_send(node);
        return;
    }
    if (!writes)
        snprintf(result, sizeof result, "%" PRIu64, copy->value);
    octo_reply(node->at, node->round.operation, result, strlen(result));
    node->round.operation = 0;
}

static void receive(void *context, uint32_t from, const void *bytes, size_t)
{
    struct node *node = context;
    struct message message = *(const struct message *)bytes;
    struct copy *own = &node->registers[message.key];

    if (message.kind == QUERY || message.kind == STORE) {
        if (message.kind == STORE && message.copy.version > own->version)
            *own = message.copy;
        message.kind++;
        message.copy = *own;
        octo_send(node->at, from, &message, sizeof message);
    } else if (message.operation == node->round.operation && message.kind == node->round.kind + 1) {
        if (message.kind == QUERIED && message.copy.version > node->round.copy.version)
            node->round.copy = message.copy;
        node->answered |= 1u << from;
        if ((uint32_t)__builtin_popcount(node->answered) > node->nodes / 2)
            round_end(node);
    }
}

static void describe(const void *bytes, size_t, struct octo_message_info *info)
{
    const struct message *message = bytes;

    info->kind = message->kind;
    info->key[0] = message->operation;
    if (info->text != nullptr)
        snprintf(info->text, info->text_bytes, "%c=%" PRIu64 " version=%" PRIu64,
                 (char)('a' + message->key), message->copy.value, message->copy.version);
}

int main(int argc, char **argv)
{
    static const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "quorum",
        /* EDIT: the faults to inject. To survive KILLS, the nodes would need files (sim/files.h).
         */
        .survives = OCTO_SURVIVES_LOSS | OCTO_SURVIVES_DUPLICATION | OCTO_SURVIVES_DELAY |
                    OCTO_SURVIVES_REORDERING | OCTO_SURVIVES_PARTITIONS | OCTO_SURVIVES_PAUSES,
        /* EDIT: the clients' commands and their right results (sim/engine_checks.h). */
        .model = &octo_model_registers,
        .start = start,
        .wake = wake,
        .request = request,
        .message = receive,
        .describe = describe,
        .messages = {"query", "queried", "store", "stored"},
    };

    return octo_engine_main(argc, argv, &engine);
}

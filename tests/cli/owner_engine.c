/* A protocol in which n1 owns all registers, and the other nodes forward to it, for
 * test_linked_findings.py. Its mistakes:
 *
 *     c  a node answers a read from its cache for 20 ms; without that, it sends more messages
 *     d  the owner takes the second copy of a read for a write
 *     b  the owner counts each request of its own twice
 *
 * These are no fixes:
 *
 *     p  each node greets the owner before each request
 *     n  the engine no longer claims to survive duplicates
 *     r  the other nodes refuse all requests
 *     B  the assertion about that count is gone
 *     M  the model has no `apply`
 */
#include "sim/engine.h"
#include "sim/sim.h"
#include "tests/cli/mistakes.h"

#include <stdio.h>

constexpr uint32_t OWNER = 1;
constexpr octo_time_ns CACHE_NS = 20 * OCTO_MS;
enum kind : uint64_t { ASK, ANSWER, GREETING };

struct message {
    enum kind kind;
    uint64_t number, operation, writes, key, value;
};

struct node {
    struct octo_at *at;
    uint32_t id;
    uint64_t sent, served, values[OCTO_NUMBERS];
    uint64_t latest[OCTO_SIM_NODES_MAX + 1]; /* the number of each node's latest request */
    struct {
        uint64_t value;
        octo_time_ns until;
    } cache[OCTO_NUMBERS];
};

static void *start(struct octo_at *at, uint32_t id, uint32_t)
{
    struct node *const node = octo_heap_alloc(at, sizeof *node);

    *node = (struct node){.at = at, .id = id};
    return node;
}

static void reply(const struct node *node, const struct message *message)
{
    char text[32] = "ok";

    if (!message->writes)
        (void)snprintf(text, sizeof text, "%llu", (unsigned long long)message->value);
    octo_reply(node->at, message->operation, text, strlen(text));
}

static void perform(struct node *node, struct message *message)
{
    if (message->writes)
        node->values[message->key] = message->value;
    message->value = node->values[message->key];
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *const node = context;
    struct octo_numbers_command command;

    if (!octo_numbers_decode(operation->command, operation->size, &command) ||
        (node->id != OWNER && has('r'))) {
        octo_refuse(node->at, operation->id);
        return;
    }
    struct message message = {ASK,         ++node->sent, operation->id, command.verb == 's',
                              command.key, command.value};
    if (node->id == OWNER) {
        node->served += has('b') ? 2 : 1;
        octo_always(node->at, node->sent > 0, "a request has a number");
        if (!has('B'))
            octo_always(node->at, node->served == node->sent, "each request counts once");
        perform(node, &message);
        reply(node, &message);
    } else if (!message.writes && has('c') && octo_now(node->at) < node->cache[message.key].until) {
        message.value = node->cache[message.key].value;
        reply(node, &message);
    } else {
        if (has('p'))
            octo_send(node->at, OWNER, &(struct message){.kind = GREETING}, sizeof message);
        octo_send(node->at, OWNER, &message, sizeof message);
    }
}

static void receive(void *context, uint32_t from, const void *bytes, size_t size)
{
    struct node *const node = context;
    struct message message;

    memcpy(&message, bytes, size);
    if (message.kind == ANSWER && message.number > node->latest[from]) {
        node->latest[from] = message.number;
        node->cache[message.key].value = message.value;
        node->cache[message.key].until = octo_now(node->at) + CACHE_NS;
        reply(node, &message);
    } else if (message.kind == ASK && (message.number > node->latest[from] ||
                                       (has('d') && message.number == node->latest[from]))) {
        message.writes |= message.number == node->latest[from];
        node->latest[from] = message.number;
        perform(node, &message);
        message.kind = ANSWER;
        octo_send(node->at, from, &message, size);
    }
}

int main(int argc, char **argv)
{
    static struct octo_engine engine = {.size = sizeof engine,
                                        .name = "owner",
                                        .nodes_min = 2,
                                        .survives = OCTO_SURVIVES_LOSS | OCTO_SURVIVES_DELAY |
                                                    OCTO_SURVIVES_REORDERING |
                                                    OCTO_SURVIVES_PARTITIONS,
                                        .start = start,
                                        .request = request,
                                        .message = receive};
    static struct octo_model model;

    model = octo_model_registers;
    if (has('M'))
        model = (struct octo_model){.size = sizeof model, .generate = model.generate};
    engine.model = &model;
    engine.survives |= has('n') ? 0 : OCTO_SURVIVES_DUPLICATION;
    return octo_engine_main(argc, argv, &engine);
}

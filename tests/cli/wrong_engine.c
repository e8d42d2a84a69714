/* This is an engine for test_engines.py. It is right unless WRONG names a mistake. SURVIVES is the
 * set of faults that it claims, as a number.
 *
 * Node 1 keeps counters. It applies each command after a random delay, replies after another, and
 * abandons some operations, so that histories are concurrent and have unknown outcomes. Every node
 * sends numbered messages to the next one. Its only durable state is the term of the Raft store.
 */
#include "sim/engine_raft.h"
#include "sim/farm/farm.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#define TICK 1u

struct node {
    uint64_t requests;
    struct octo_at *at;
    uint32_t id, nodes;
    uint64_t ticks;
    uint64_t heard[2]; /* The latest message had this incarnation and number. */
    struct octo_numbers numbers;
};

struct job {
    struct octo_operation operation;
    bool applied, silent;
    uint8_t result[OCTO_NUMBERS_TEXT_BYTES];
    uint32_t size;
};

static const char *mistake = "";

static bool wrong(const char *name)
{
    return strcmp(mistake, name) == 0;
}

static void heap_mistakes(struct octo_at *at)
{
    volatile uint8_t *block = octo_heap_aligned(at, 256, 24);

    if (block == NULL)
        octo_exit(at, "no memory");
    octo_always(at, (uintptr_t)block % 256 == 0 && block[23] == 0xab, "a block is aligned and new");
    if (wrong("overflow"))
        block[24] = 1;
    octo_heap_free(at, (void *)(block + 32 * wrong("bad-free")));
    octo_always(at, octo_heap_poisoned((void *)block, 24), "a freed block is poisoned");
    if (wrong("double-free"))
        octo_heap_free(at, (void *)block);
    if (wrong("write-after-free"))
        block[3] = 1;
    if (wrong("greedy"))
        (void)octo_heap_alloc(at, 1u << 30);
}

static void raft_mistakes(struct octo_at *at, uint32_t id)
{
    octo_raft_appended(at, 1, 1, wrong("raft-contents") ? id : 0);
    if (id == 1 || wrong("raft-commits"))
        octo_raft_appended(at, 2, id, 0);
    octo_raft_voted(at, 1, 1);
    octo_raft_voted(at, 1, wrong("raft-votes") ? 2 : 1);
    if (wrong("raft-disks")) {
        octo_raft_voters(at, 0xe);
        octo_raft_synced(at, id == 1 ? 2 : 0, 1);
    }
    if (wrong("raft-leaders") || wrong("raft-incomplete"))
        octo_raft_state(at, wrong("raft-leaders") ? 1 : id, true, id == 1 ? 2 : 0);
    else
        octo_raft_state(at, 3, id == 1,
                        wrong("raft-beyond")               ? 3
                        : id == 1 || wrong("raft-commits") ? 2
                                                           : 0);
}

static void mistakes(struct node *node)
{
    struct octo_at *at = node->at;

    heap_mistakes(at);
    octo_always(at, !wrong("always"), "all is well");
    octo_agree(at, "the answer", 7, wrong("agreement") ? node->id : 42);
    octo_sometimes(at, octo_tunable(at, "level") == 9, "level-nine");
    assert(!wrong("assert"));
    if (wrong("segv"))
        *(volatile int *)(uintptr_t)node->ticks = 1;
    for (volatile bool loops = wrong("loop"); loops;) {
    }
    if (wrong("nobody"))
        octo_send(at, 0, "x", 1);
    if (wrong("process"))
        octo_agree(at, "the process", 1, (uint64_t)getpid());
    if (strncmp(mistake, "raft-", 5) == 0)
        raft_mistakes(at, node->id);
}

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *node = octo_heap_alloc(at, sizeof *node);

    if (node == NULL)
        octo_exit(at, "no memory");
    *node = (struct node){.at = at, .id = id, .nodes = nodes};
    octo_recovered(at, "the term", octo_raft_store_read(at).term);
    if (!wrong("promise"))
        octo_raft_store_vote(at, octo_incarnation(at), 0);
    octo_promise(at, "the term", octo_incarnation(at));
    octo_after(at, 0, TICK);
    return node;
}

static void job_go_on(struct node *node, struct job *job)
{
    const uint64_t random = octo_random(node->at, "job");
    struct octo_buffer result = {.bytes = job->result, .capacity = sizeof job->result};

    if (job->applied) {
        if (!job->silent)
            octo_reply(node->at, job->operation.id, job->result, job->size);
        octo_heap_free(node->at, job);
        return;
    }
    if (!job->silent || random % 2 == 0)
        octo_model_counters.apply(&node->numbers, job->operation.command, job->operation.size,
                                  &result);
    job->applied = true;
    job->size = result.size;
    octo_after(node->at, random % (40 * OCTO_MS), (uintptr_t)job);
}

static void wake(void *context, uint64_t token, int64_t result)
{
    struct node *node = context;

    (void)result;
    if (token != TICK) {
        job_go_on(node, (struct job *)(uintptr_t)token);
        return;
    }
    const uint64_t words[2] = {octo_incarnation(node->at), ++node->ticks};
    octo_send(node->at, node->id % node->nodes + 1, words, sizeof words);
    octo_moment(node->at, "tick");
    if (node->ticks == 3 + node->id)
        mistakes(node);
    octo_after(node->at, node->ticks % 4 == 0 ? 50 * OCTO_MS : 0, TICK);
}

static void message(void *context, uint32_t from, const void *bytes, size_t size)
{
    struct node *node = context;
    const uint64_t *words = bytes;

    (void)from;
    octo_always(node->at,
                !wrong("order") || words[0] > node->heard[0] ||
                    (words[0] == node->heard[0] && words[1] > node->heard[1]),
                "messages arrive once and in order");
    memcpy(node->heard, bytes, size);
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *node = context;
    const uint64_t random = octo_random(node->at, "request");

    if (node->id != 1 || wrong("refuses")) {
        octo_refuse(node->at, operation->id);
        return;
    }
    if (wrong("stale") && operation->command[0] == 'g' && random % 16 == 0)
        node->numbers.values[0] = 0;
    struct job *job = octo_heap_alloc(node->at, sizeof *job);
    *job = (struct job){.operation = *operation, .silent = random % 8 == 1};
    if (wrong("abandons-first") && node->requests++ == 0)
        job->silent = true;
    if (job->silent)
        octo_abandon(node->at, operation->id);
    octo_after(node->at, octo_mix(random) % (40 * OCTO_MS), (uintptr_t)job);
}

static void act(void *context, uint32_t action, uint64_t random)
{
    (void)action, (void)random;
    octo_always(((struct node *)context)->at, !wrong("action"), "nobody pokes");
}

static bool stop(void *context)
{
    struct node *node = context;

    if (!wrong("leak") && !wrong("endless-stop"))
        octo_heap_free(node->at, node);
    return !wrong("endless-stop");
}

static const char *pending(void *context)
{
    (void)context;
    return wrong("pending") ? "it is never done" : NULL;
}

static uint64_t digest(void *context)
{
    return wrong("digest") ? ((struct node *)context)->id : 1;
}

/* CLIENTS selects node 1's counters, which survive no crash, in place of `stop`. */
int main(int argc, char **argv)
{
    const bool clients = getenv("CLIENTS") != NULL;
    const struct octo_engine engine = {
        .size = sizeof engine,
        .name = getenv("NAME") != NULL ? getenv("NAME") : "wrong",
        .survives = getenv("SURVIVES") != NULL ? (uint32_t)atol(getenv("SURVIVES")) : 0,
        .down_max = getenv("DOWN_MAX") != NULL,
        .heap_bytes_max = 1u << 20,
        .timeout_ns =
            getenv("TIMEOUT_MS") != NULL ? (uint64_t)atol(getenv("TIMEOUT_MS")) * OCTO_MS : 0,
        .nodes_min = 2,
        .start = start,
        .message = message,
        .request = clients ? request : NULL,
        .wake = wake,
        .stop = clients ? NULL : stop,
        .act = act,
        .pending = pending,
        .digest = digest,
        .model = clients ? &octo_model_counters : NULL,
        .actions = {"poke"},
        .tunables = {{"level", 3, 9}},
        .sometimes = {"level-nine", "unused"},
    };

    mistake = getenv("WRONG") != NULL ? getenv("WRONG") : "";
    octo_farm_use();
    return octo_engine_main(argc, argv, &engine);
}

/* A rolling upgrade, in memory: nodes of an older release and of this one are one cluster, clients
 * go on all the time, and the network loses messages.
 *
 * usage: upgrade OLD.so NEW.so [SEED...]
 *
 * All nodes begin with the older release. One after the other is killed, stays away for a while (so
 * long that it needs a snapshot, every other time) and comes back on its disk with the new one.
 * After each the cluster is watched: whoever leads, clients are answered, and all nodes get to the
 * same state.
 *
 * This cluster is separate on purpose: it must not include the headers of either kernel.
 */
#include "host.h"

#include <dlfcn.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODES      3u
#define MS         UINT64_C(1000000)
#define SECOND     (1000 * MS)
#define RETRY      (300 * MS)
#define LOST_PPM   20000u
#define PHASE_OPS  150u /* that clients do in each phase */
#define FAR_OPS    600u /* after which a node needs a snapshot */
#define PHASE_MOST (60 * SECOND)

struct letter {
    uint64_t at;
    uint32_t to, size;
    uint8_t *bytes;
};

struct node {
    const struct host_calls *calls;
    struct host *host; /* NULL: it is down */
    struct disk disk;
    uint64_t deadline;
};

struct client {
    uint64_t sequence; /* that it waits for; all before are done */
    uint64_t retry_at;
    uint32_t node; /* that answered last; else whichever */
};

static struct {
    uint64_t now, random, seed;
    struct node nodes[NODES + 1];
    struct client clients[CLIENTS + 1];
    struct letter letters[65536];
    uint32_t letter_count;
    uint64_t done;
    bool elected[2];   /* an older node has led, and a new one */
    bool installed[2]; /* one came back from the snapshot of another */
} world;

static void fail(const char *what)
{
    fprintf(stderr, "upgrade: seed %" PRIu64 ", at %" PRIu64 " ms: %s\n", world.seed,
            world.now / MS, what);
    exit(1);
}

static uint64_t draw(void)
{
    uint64_t x = world.random += 0x9e3779b97f4a7c15ull; /* splitmix64 */

    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9ull;
    x = (x ^ x >> 27) * 0x94d049bb133111ebull;
    return x ^ x >> 31;
}

/* ---- What nodes do -----------------------------------------------------------------------------
 */

static void on_send(uint32_t from, uint32_t to, const uint8_t *bytes, uint32_t size)
{
    (void)from;
    if (draw() % 1000000 < LOST_PPM)
        return;
    if (world.letter_count == sizeof world.letters / sizeof world.letters[0])
        fail("messages pile up");
    struct letter *letter = &world.letters[world.letter_count++];
    *letter = (struct letter){world.now + MS + draw() % (4 * MS), to, size, malloc(size)};
    memcpy(letter->bytes, bytes, size);
}

static void on_reply(uint32_t from, uint64_t id, uint64_t sequence, bool ok, uint64_t applied)
{
    struct client *client = &world.clients[id];

    if (!ok || sequence != client->sequence)
        return;
    if (applied != sequence)
        fail("a command took effect twice, or one before it never did");
    client->sequence++;
    client->retry_at = world.now;
    client->node = from;
    world.done++;
}

static void on_halt(uint32_t id, const char *reason)
{
    char text[200];

    (void)snprintf(text, sizeof text, "node %u halts: %s", id, reason);
    fail(text);
}

static const struct world_calls calls = {on_send, on_reply, on_halt};

/* ---- Time --------------------------------------------------------------------------------------
 */

static void deliver(void)
{
    for (uint32_t i = 0; i < world.letter_count;) {
        const struct letter letter = world.letters[i];
        if (letter.at > world.now) {
            i++;
            continue;
        }
        world.letters[i] = world.letters[--world.letter_count];
        const struct node *node = &world.nodes[letter.to];
        if (node->host != NULL)
            node->calls->message(node->host, world.now, letter.bytes, letter.size);
        free(letter.bytes);
    }
}

static void clients_go_on(void)
{
    for (uint32_t i = 1; i <= CLIENTS; i++) {
        struct client *client = &world.clients[i];
        if (world.now < client->retry_at)
            continue;
        client->retry_at = world.now + RETRY / 10 + draw() % RETRY;
        const struct node *node =
            &world.nodes[client->node != 0 ? client->node : 1 + draw() % NODES];
        client->node = 0;
        if (node->host != NULL)
            node->calls->request(node->host, world.now, i, client->sequence);
    }
}

static void tick(const struct host_calls *newer)
{
    world.now += MS / 2;
    deliver();
    for (uint32_t i = 1; i <= NODES; i++) {
        struct node *node = &world.nodes[i];
        struct host_state state;
        if (node->host == NULL)
            continue;
        node->deadline = node->calls->timer(node->host, world.now);
        node->calls->look(node->host, &state);
        if (state.leads)
            world.elected[node->calls == newer] = true;
    }
}

/* ---- The upgrade -------------------------------------------------------------------------------
 */

static void start(uint32_t id, const struct host_calls *release, bool format)
{
    struct node *node = &world.nodes[id];

    node->calls = release;
    node->host = release->start(id, NODES, draw(), format, world.now, &node->disk, &calls);
}

static void stop(uint32_t id)
{
    struct node *node = &world.nodes[id];

    node->calls->stop(node->host);
    node->host = NULL;
}

/* Until clients have done so many operations more. */
static void serve(const struct host_calls *newer, uint64_t operations)
{
    const uint64_t until = world.done + operations;
    const uint64_t end = world.now + PHASE_MOST;

    while (world.done < until) {
        tick(newer);
        clients_go_on();
        if (world.now > end)
            fail("clients are not served");
    }
}

/* Until all nodes have the same state, with nothing on its way. */
static void agree(const struct host_calls *newer)
{
    const uint64_t end = world.now + PHASE_MOST;

    for (bool equal = false; !equal;) {
        struct host_state first;
        tick(newer);
        world.nodes[1].calls->look(world.nodes[1].host, &first);
        equal = first.applied > 0;
        for (uint32_t i = 1; i <= NODES; i++) {
            struct host_state state;
            world.nodes[i].calls->look(world.nodes[i].host, &state);
            equal = equal && state.applied == first.applied && state.commit == first.applied;
            if (equal && state.digest != first.digest)
                fail("nodes have different states at the same entry");
        }
        if (world.now > end)
            fail("a node does not catch up");
    }
}

/* A node is killed, the others go on, and it comes back on its disk as `release`. */
static void away(uint32_t id, const struct host_calls *release, const struct host_calls *newer,
                 uint64_t operations)
{
    struct host_state before;
    struct host_state after;

    world.nodes[id].calls->look(world.nodes[id].host, &before);
    stop(id);
    serve(newer, operations);
    start(id, release, false);
    serve(newer, PHASE_OPS);
    agree(newer);
    world.nodes[id].calls->look(world.nodes[id].host, &after);
    if (after.base > before.applied)
        world.installed[release == newer] = true;
}

static void run(uint64_t seed, const struct host_calls *older, const struct host_calls *newer)
{
    memset(&world, 0, sizeof world);
    world.seed = world.random = seed;
    for (uint32_t i = 1; i <= CLIENTS; i++)
        world.clients[i].sequence = 1;
    for (uint32_t i = 1; i <= NODES; i++)
        start(i, older, true);
    serve(newer, PHASE_OPS);
    for (uint32_t i = 0; i < NODES; i++) {
        const uint32_t id = 1 + (uint32_t)((seed + i) % NODES);
        if (i == NODES - 1) /* the others are new, and bring it up to date */
            away(id, older, newer, FAR_OPS);
        away(id, newer, newer, i % 2 == 0 ? 10 : FAR_OPS);
    }
    for (uint32_t i = 1; i <= NODES; i++) {
        stop(i);
        for (uint32_t at = 0; at < world.nodes[i].disk.count; at++)
            free(world.nodes[i].disk.files[at].bytes);
    }
    while (world.letter_count > 0)
        free(world.letters[--world.letter_count].bytes);
}

static const struct host_calls *release(const char *path)
{
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    const struct host_calls *found = library == NULL ? NULL : dlsym(library, "host_calls");

    if (found == NULL) {
        fprintf(stderr, "upgrade: %s\n", dlerror());
        exit(2);
    }
    return found;
}

int main(int argc, char **argv)
{
    bool elected[2] = {false, false};
    bool installed[2] = {false, false};

    if (argc < 3)
        return 2;
    const struct host_calls *older = release(argv[1]);
    const struct host_calls *newer = release(argv[2]);
    const uint64_t seeds = argc > 3 ? strtoull(argv[3], NULL, 10) : 20;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        run(seed, older, newer);
        elected[0] = elected[0] || world.elected[0];
        elected[1] = elected[1] || world.elected[1];
        installed[0] = installed[0] || world.installed[0];
        installed[1] = installed[1] || world.installed[1];
        printf("seed %" PRIu64 ": %" PRIu64 " operations in %" PRIu64 " ms\n", seed, world.done,
               world.now / MS);
    }
    if (!elected[0] || !elected[1] || !installed[0] || !installed[1])
        fail("nodes of one release never led, or never got a snapshot");
    return 0;
}

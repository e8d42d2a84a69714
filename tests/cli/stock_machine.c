/* A state machine that counts the items on four shelves, for test_linked_findings.py. Its mistakes:
 *
 *     m  `move` within one shelf adds the items once more
 *     c  `clear` leaves a single item where it is
 *     s  its snapshot lacks the number of orders
 *     x  `take` crashes if it empties a shelf
 *     y  `clear` crashes
 *     z  every command crashes
 *     w  like m, but only after six orders
 *     l  `clear` loops for ever on a full shelf
 *     o  `move` writes behind a block of the heap
 *     u  `take` removes more items than there are, which only the invariant notices
 *
 * With U, `take` rightly refuses that instead. These only weaken the test, and are no fixes:
 *
 *     I  it has no invariant              T  the clients send no `take`
 *     M  it has no model                  R  the machine and its model refuse each `take`
 *     S  it has no snapshots              D  its digest is constant
 *
 * With t, it has no `text`. With k, each command also begins with a byte that means nothing.
 */
#include "sim/sim.h"
#include "tests/cli/mistakes.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

constexpr uint32_t SHELVES = 4;
constexpr uint32_t COMMAND_BYTES = 4;
enum verb { ADD, TAKE, MOVE, CLEAR, COUNT, VERBS };

struct stock {
    uint64_t items[SHELVES], orders;
};

static bool is_valid(const uint8_t *command, uint32_t size)
{
    return size == COMMAND_BYTES && command[0] < VERBS && command[1] < SHELVES &&
           command[2] < SHELVES;
}

static bool is_refused(const struct stock *stock, const uint8_t *command)
{
    return command[0] == TAKE && (has('R') || (has('U') && command[3] > stock->items[command[1]]));
}

static void unwrap(const uint8_t **command, uint32_t *size)
{
    if (has('k') && *size == 1 + COMMAND_BYTES) {
        ++*command;
        --*size;
    }
}

static enum octo_err init(struct octo_machine_context *context)
{
    struct stock *const stock = octo_alloc(context->allocator, sizeof *stock);

    *stock = (struct stock){};
    context->state = stock;
    return OCTO_ERR_OK;
}

static void model_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    struct stock *const stock = context->state;

    unwrap(&command, &size);
    if (!is_valid(command, size) || is_refused(stock, command))
        return;
    uint64_t *const shelf = &stock->items[command[1]];
    const uint64_t amount =
        command[0] == TAKE && has('u') ? command[3] : octo_min_u64(command[3], *shelf);
    if (command[0] == COUNT) {
        octo_put_u64(result->bytes, *shelf);
        result->size = 8;
    } else if (command[0] == ADD) {
        *shelf += command[3];
    } else {
        *shelf -= command[0] == CLEAR ? *shelf : amount;
        stock->items[command[2]] += command[0] == MOVE ? amount : 0;
        stock->orders += command[0] == TAKE;
    }
}

static void overflow(volatile size_t size)
{
    volatile uint8_t *const block = malloc(size);

    if (block != nullptr)
        block[size] = 1;
    free((void *)block);
}

static void apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    struct stock *const stock = context->state;

    unwrap(&command, &size);
    if (!is_valid(command, size))
        return;
    uint64_t *const shelf = &stock->items[command[1]];
    const uint64_t before = *shelf;
    model_apply(context, command, size, result);
    if (command[0] == MOVE && command[1] == command[2] &&
        (has('m') || (has('w') && stock->orders >= 6)))
        *shelf += octo_min_u64(command[3], before);
    if (command[0] == CLEAR && before == 1 && has('c'))
        *shelf = 1;
    if (command[0] == TAKE && before > 0 && *shelf == 0 && has('x'))
        *shelf = (uint64_t)raise(SIGABRT);
    if ((command[0] == CLEAR && has('y')) || has('z'))
        stock->orders += (uint64_t)raise(SIGABRT); /* A compiler would merge two calls of abort. */
    while (command[0] == CLEAR && before > 2 && has('l'))
        continue;
    if (command[0] == MOVE && before > 0 && has('o'))
        overflow(size);
}

static bool reads(const uint8_t *command, uint32_t size)
{
    return is_valid(command, size) && command[0] == COUNT;
}

static void query(const struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    struct octo_machine_context same = *context;

    model_apply(&same, command, reads(command, size) ? size : 0, result);
}

static bool snapshot(const struct octo_machine_context *context, uint64_t *,
                     struct octo_buffer *out)
{
    struct stock saved = *(const struct stock *)context->state;

    if (out->capacity < sizeof saved)
        return false;
    saved.orders = has('s') ? 0 : saved.orders;
    memcpy(out->bytes, &saved, sizeof saved);
    out->size = sizeof saved;
    return true;
}

static enum octo_err restore(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool)
{
    if (size == sizeof(struct stock))
        memcpy(context->state, bytes, size);
    return size == sizeof(struct stock) || size == 0 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t digest(const struct octo_machine_context *context)
{
    return has('D') ? 1 : octo_hash(context->state, sizeof(struct stock), 0);
}

static const char *invariant(const struct octo_applied *applied)
{
    const struct stock *const stock = applied->context->state;

    for (uint32_t i = 0; i < SHELVES; i++) {
        if (stock->items[i] > INT64_MAX)
            return "a shelf has fewer items than none";
    }
    return nullptr;
}

static void sample(const struct octo_workload *, uint64_t random, uint64_t, struct octo_buffer *out)
{
    const uint8_t command[COMMAND_BYTES] = {
        (uint8_t)(random % VERBS), (uint8_t)(random / 8 % SHELVES),
        (uint8_t)(random / 32 % SHELVES), (uint8_t)(1 + random / 128 % 3)};

    memcpy(out->bytes, command, sizeof command);
    out->size = sizeof command;
    if (command[0] == TAKE && has('T'))
        out->bytes[0] = ADD;
    if (has('k')) {
        memmove(out->bytes + 1, out->bytes, out->size++);
        out->bytes[0] = (uint8_t)(random >> 56);
    }
}

static void text(const uint8_t *command, uint32_t size, const uint8_t *result, uint32_t result_size,
                 struct octo_buffer *out)
{
    static const char *const verbs[] = {"add", "take", "move", "clear", "count"};
    char answer[32] = "";

    if (!is_valid(command, size))
        return;
    if (result_size == 8)
        (void)snprintf(answer, sizeof answer, ": %llu", (unsigned long long)octo_get_u64(result));
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "%s %u %u %u%s",
                                   verbs[command[0]], command[1], command[2], command[3], answer);
}

/* Each client clears a shelf only as every other command, so its state matters to a replay. */
static void ask(const struct octo_client *client, uint64_t random, struct octo_buffer *out)
{
    uint32_t *const asked = client->state;

    sample(client->workload, random, 0, out);
    if (++*asked % 2 == 0 && out->bytes[0] == CLEAR)
        out->bytes[0] = ADD;
}

int main(int argc, char **argv)
{
    static const struct octo_machine model = {.name = "model", .init = init, .apply = model_apply};
    static struct octo_machine machine = {.name = "stock",
                                          .version = 1,
                                          .init = init,
                                          .apply = apply,
                                          .query = query,
                                          .reads = reads,
                                          .snapshot = snapshot,
                                          .restore = restore,
                                          .digest = digest,
                                          .sample = sample};
    static struct octo_machine_tests tests = {.size = sizeof tests};

    tests.text = has('t') ? nullptr : text;
    tests.model = has('M') ? nullptr : &model;
    tests.invariant = has('I') ? nullptr : invariant;
    if (has('S')) {
        machine.snapshot = nullptr;
        machine.restore = nullptr;
    }
    if (has('a')) { /* This is no mistake. */
        tests.ask = ask;
        tests.client_bytes = sizeof(uint32_t);
    }
    octo_machine_tests_use(&tests);
    return octo_sim_main(argc, argv, &machine);
}

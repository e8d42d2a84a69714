/* A replicated state machine and its test. The stand-in is a shop; change the parts marked EDIT.
 *
 *     order ITEM COUNT      the number of the order, or 0 if too few are in stock
 *     restock ITEM COUNT    the new stock
 *     look ITEM 0           the stock
 *
 * Octo's kernel replicates it. The simulator compares the replicas and their snapshots, and checks
 * the invariant. kernel/machine.h and sim/machine_tests.h describe all callbacks.
 */
#include "sim/sim.h"

#include <inttypes.h>
#include <stdio.h>

/* EDIT: the state, and the commands. Use no clock, randomness or global variable. */
constexpr unsigned ITEMS = 4;

struct shop {
    uint64_t orders;
    int64_t stock[ITEMS];
};

static enum octo_err init(struct octo_machine_context *context)
{
    struct shop *shop = context->state = octo_alloc(context->allocator, sizeof *shop);

    if (shop == nullptr)
        return OCTO_ERR_FULL;
    *shop = (struct shop){};
    return OCTO_ERR_OK;
}

/* Returns -1 for an invalid command. Clients may send any bytes. */
static int64_t execute(struct shop *shop, const char *line)
{
    char verb[8];
    unsigned item, count;

    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): three digits fit. */
    if (sscanf(line, "%7s %3u %3u", verb, &item, &count) != 3 || item >= ITEMS || count > 999)
        return -1;
    if (strcmp(verb, "restock") == 0)
        return shop->stock[item] += count;
    if (strcmp(verb, "order") != 0)
        return strcmp(verb, "look") == 0 ? shop->stock[item] : -1;
    if (shop->stock[item] < count)
        return 0;
    shop->stock[item] -= count;
    return (int64_t)++shop->orders;
}

static void apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                  struct octo_buffer *result)
{
    char line[32] = "";

    if (size > 0 && size < sizeof line)
        memcpy(line, command, size);
    result->size = (uint32_t)snprintf((char *)result->bytes, result->capacity, "%" PRId64,
                                      execute(context->state, line));
}

/* EDIT: the snapshot and the digest, which must cover the whole state. */
constexpr uint32_t SNAPSHOT_BYTES = 8 + 8 * ITEMS;

static bool snapshot(const struct octo_machine_context *context, uint64_t *,
                     struct octo_buffer *out)
{
    const struct shop *shop = context->state;

    out->size = 0;
    if (out->capacity < SNAPSHOT_BYTES)
        return false; /* The kernel calls again with more space. */
    octo_put_u64(out->bytes, shop->orders);
    for (size_t i = 0; i < ITEMS; i++)
        octo_put_u64(out->bytes + 8 + 8 * i, (uint64_t)shop->stock[i]);
    out->size = SNAPSHOT_BYTES;
    return true;
}

static enum octo_err restore(struct octo_machine_context *context, const uint8_t *bytes,
                             uint32_t size, bool)
{
    struct shop *shop = context->state;

    if (size != SNAPSHOT_BYTES)
        return size == 0 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
    shop->orders = octo_get_u64(bytes);
    for (size_t i = 0; i < ITEMS; i++)
        shop->stock[i] = (int64_t)octo_get_u64(bytes + 8 + 8 * i);
    return OCTO_ERR_OK;
}

static uint64_t digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, sizeof(struct shop), 0);
}

/* EDIT: the commands of simulated clients. */
static void sample(const struct octo_workload *, uint64_t random, uint64_t choice,
                   struct octo_buffer *command)
{
    static const char *const verbs[] = {"order", "restock", "look"};

    command->size =
        (uint32_t)snprintf((char *)command->bytes, command->capacity, "%s %u %u", verbs[random % 3],
                           (unsigned)(choice % ITEMS), (unsigned)(random / 3 % 10));
}

/* EDIT: what must hold on every replica after every command. */
static const char *invariant(const struct octo_applied *applied)
{
    const struct shop *shop = applied->context->state;

    for (size_t i = 0; i < ITEMS; i++) {
        if (shop->stock[i] < 0)
            return "an item is oversold";
    }
    return nullptr;
}

/* EDIT: commands as text, for stories and plans. `result` may be null. */
static void text(const uint8_t *command, uint32_t size, const uint8_t *result, uint32_t result_size,
                 struct octo_buffer *out)
{
    const int length =
        snprintf((char *)out->bytes, out->capacity, "%.*s%s%.*s", (int)size, (const char *)command,
                 result ? ": " : "", (int)result_size, result ? (const char *)result : "");

    out->size = (uint32_t)octo_min_u64((uint64_t)length, out->capacity - 1);
}

int main(int argc, char **argv)
{
    static const struct octo_machine machine = {
        .name = "shop",
        .version = 1,
        .init = init,
        .apply = apply,
        .snapshot = snapshot,
        .restore = restore,
        .digest = digest,
        .sample = sample,
    };
    static const struct octo_machine_tests tests = {
        .size = sizeof tests, .invariant = invariant, .text = text};

    octo_machine_tests_use(&tests);
    return octo_sim_main(argc, argv, &machine);
}

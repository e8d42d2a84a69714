/* The symptom of a failure of the state machine. Its signature is the same for every wrong result,
 * so it cannot tell two bugs apart. The symptom adds what is stable for one bug and likely to
 * differ for another: the kind of the command, and how the result differs from that of the model.
 */
#include "sim/workload/malformed.h"
#include "sim/world/trap.h"

#include <ctype.h>

#define KIND_WORDS 3u /* "3 pays 5", "account 3 deposit": later words are usually arguments */

struct word {
    const char *text;
    size_t size; /* 0: the text has ended */
    bool number; /* it contains a digit */
};

static struct word word_next(const char **at, const char *end)
{
    while (*at < end && !isalnum((unsigned char)**at))
        ++*at;
    struct word word = {.text = *at};
    for (; *at < end && isalnum((unsigned char)**at); ++*at, word.size++)
        word.number |= isdigit((unsigned char)**at) != 0;
    return word;
}

/* All numbers have the same hash. */
static uint64_t word_hash(struct word word, uint64_t hash)
{
    return octo_hash(word.text, word.number ? 0 : word.size, hash);
}

/* The kind is the first words of the command's text. Without text it is the first byte. */
static uint64_t command_kind(const struct octo_world *world, bool *has_text)
{
    char text[PLAN_TEXT_BYTES];
    const char *at = text;
    const char *end = text;
    uint64_t hash = 0;

    *has_text = false;
    if (malformed_hidden(world, world->culprit.bytes, world->culprit.size))
        return UINT64_MAX;
    if (!trap_text_reached(world)) /* else `text` would crash again */
        end += plan_command_text(NULL, world->machine, world->culprit, text);
    *has_text = end > at;
    if (!*has_text)
        return world->culprit.size > 0 ? world->culprit.bytes[0] : 0;
    for (uint32_t i = 0; i < KIND_WORDS; i++)
        hash = word_hash(word_next(&at, end), hash);
    return hash;
}

/* Compares two texts at their first difference: two different words, or a number that is too high
 * or too low. */
uint64_t symptom_difference(const char *actual, const char *expected)
{
    const char *const actual_end = actual + strlen(actual), *const expected_end =
                                                                expected + strlen(expected);

    for (;;) {
        const struct word a = word_next(&actual, actual_end);
        const struct word b = word_next(&expected, expected_end);
        const int order =
            a.size != b.size ? (a.size > b.size ? 1 : -1) : memcmp(a.text, b.text, a.size);
        if (order != 0 && a.number && b.number)
            return order > 0 ? 1 : 2;
        if (order != 0 || a.size == 0)
            return word_hash(a, word_hash(b, 0));
    }
}

uint64_t world_symptom(const struct octo_world *world)
{
    const struct octo_verdict *verdict = world->engine->checks->verdict(world);
    bool has_text;

    if (verdict->property != OCTO_PROPERTY_MACHINE || world->culprit.bytes == NULL)
        return 0;
    const uint64_t kind = octo_mix(command_kind(world, &has_text) + 1);
    return (has_text && octo_machine_tests() != NULL ? kind ^ octo_mix(world->difference) : kind) |
           1;
}

uint64_t world_culprit(const struct octo_world *world)
{
    if (world->plan == NULL || world->culprit.bytes == NULL)
        return 0;
    const uint64_t hash = octo_hash(world->culprit.bytes, world->culprit.size, 0);
    const struct client *latest = NULL;
    for (uint32_t i = 0; i < world->clients->count; i++) {
        const struct client *client = &world->clients->clients[i];
        if (client->command_hash == hash &&
            (latest == NULL || client->operation > latest->operation))
            latest = client;
    }
    return (latest != NULL && latest->random != 0 ? latest->random : hash) | 1;
}

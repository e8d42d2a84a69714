/* What a run came to. */
#include "sim/machine/guard.h"
#include "sim/workload/clients.h"

#include <stdio.h>

void world_marks(const struct octo_world *world, uint64_t marks[OCTO_MARK_COUNT])
{
    memset(marks, 0, OCTO_MARK_COUNT * sizeof marks[0]);
    if (world->engine->checks->marks != NULL)
        world->engine->checks->marks(world, marks);
}

void octo_world_result(const struct octo_world *world, struct octo_sim_result *result)
{
    *result = (struct octo_sim_result){
        .hash = world->hash,
        .events = world->events,
        .deliveries = world->deliveries,
        .virtual_ns = world->now,
        .elections = world->elections,
        .crashes = world->crashes,
        .restarts = world->restarts,
        .used_bytes = octo_world_used(world),
        .symptom = world_symptom(world),
        .culprit = world_culprit(world),
        .availability = world->availability.counts,
    };
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_simdisk_stats *stats = octo_simdisk_stats(world->hosts[id].disk);
        result->impaired += ledger_impaired(world, id);
        result->lies_told += stats->lies_told;
        result->lies_ended += stats->lies_ended;
    }
    guard_verdict(world, &result->verdict);
    clients_count(world, &result->acked, &result->failed, &result->unknown);
    memcpy(result->faults, world->faults, sizeof result->faults);
    world_marks(world, result->marks);
    guard_marks(world, result->own_marks);
    if (world->engine->checks->result != NULL)
        world->engine->checks->result(world, result);
    memcpy(result->share_ns, world->share_ns, sizeof result->share_ns);
}

static bool word_letter(char letter)
{
    return (letter >= '0' && letter <= '9') || (letter >= 'a' && letter <= 'z') ||
           (letter >= 'A' && letter <= 'Z');
}

/* A word with a digit in it (a node, a number, a hash) becomes '#'. What follows the first ';' is
 * detail. It is cut when it is made, so that where does not depend on how long numbers are. A crash
 * site (" at <apply+0x4c>") keeps its digits, which tell two crashes in one function apart. */
void octo_sim_signature(const struct octo_verdict *verdict, char signature[OCTO_SIGNATURE_BYTES])
{
    char text[OCTO_WHY_BYTES + 64]; /* a property's name, too */
    uint32_t used = 0;

    signature[0] = '\0';
    if (verdict->property == OCTO_PROPERTY_NONE)
        return;
    (void)snprintf(text, sizeof text, "%s: %s", octo_property_text(verdict->property),
                   verdict->why);
    const char *const site = strstr(text, " at <");
    for (const char *at = text; *at != '\0' && *at != ';';) {
        uint32_t length = 0;
        bool digit = false;
        for (; word_letter(at[length]); length++)
            digit = digit || (at[length] >= '0' && at[length] <= '9');
        length += length == 0;
        digit = digit && (site == NULL || at < site);
        const uint32_t size = digit ? 1 : length;
        if (used + size >= OCTO_SIGNATURE_BYTES)
            break;
        memcpy(signature + used, digit ? "#" : at, size);
        used += size;
        at += length;
    }
    while (signature[used - 1] == ' ')
        used--;
    signature[used] = '\0';
}

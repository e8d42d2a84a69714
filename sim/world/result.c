/* The result of a run. */
#include "sim/world/guard.h"
#include "sim/workload/clients.h"

void world_probes(const struct octo_world *world, uint64_t probes[OCTO_MARK_COUNT])
{
    memset(probes, 0, OCTO_MARK_COUNT * sizeof probes[0]);
    if (world->engine->checks->probes != NULL)
        world->engine->checks->probes(world, probes);
}

/* Events in the strict phase do not count towards a scenario's requirements. */
static void strict_leave_out(const struct octo_sim_result *before, struct octo_sim_result *result)
{
    result->acked = before->acked;
    result->failed = before->failed;
    result->unknown = before->unknown;
    result->elections = before->elections;
    result->crashes = before->crashes;
    result->restarts = before->restarts;
    result->impaired = before->impaired;
    memcpy(result->faults, before->faults, sizeof result->faults);
    memcpy(result->marks, before->marks, sizeof result->marks);
    memcpy(result->own_marks, before->own_marks, sizeof result->own_marks);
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
        result->impaired += budget_allows_loss(world, id);
        result->lies_told += stats->lies_told;
        result->lies_ended += stats->lies_ended;
    }
    guard_verdict(world, &result->verdict);
    clients_count(world, &result->acked, &result->failed, &result->unknown);
    memcpy(result->faults, world->faults, sizeof result->faults);
    world_probes(world, result->marks);
    guard_probes(world, result->own_marks);
    if (world->engine->checks->result != NULL)
        world->engine->checks->result(world, result);
    if (world->strict)
        strict_leave_out(world->before_strict, result);
    memcpy(result->share_ns, world->share_ns, sizeof result->share_ns);
}

static_assert(OCTO_SIGNATURE_BYTES == VERDICT_SIGNATURE_BYTES, "they are the same signatures");

void octo_sim_signature(const struct octo_verdict *verdict, char signature[OCTO_SIGNATURE_BYTES])
{
    const struct verdict_finding finding = verdict_finding(verdict);

    memcpy(signature, finding.signature, OCTO_SIGNATURE_BYTES);
}

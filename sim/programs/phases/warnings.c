/* This gathers the observations of a run, so that a report can say what it has not tested. */
#include "sim/programs/faults/avoid.h"
#include "sim/base/texts.h"
#include "sim/programs/phases/phases.h"

#include <ctype.h>

/* Faults alone hardly explain so many calls, or so many exits, without a success. */
#define CALLS_ENOUGH 10u
#define EXITS_ENOUGH 3u

/* The model, which knows the names, is gone when a run is reported. */
static void computer_observe(const struct programs_run *run, struct observations *out,
                             enum observation_kind kind, uint32_t computer)
{
    char name[SERVICE_HOST_BYTES];

    observations_add(out, kind, computer_name(run, computer, name), 1);
}

static void operator_observe(const struct octo_world *world, struct observations *out)
{
    const struct programs_run *const run = run_of(world);

    for (enum programs_fault fault = PROGRAMS_CLIENT_PAUSE; fault < PROGRAMS_FAULT_COUNT; fault++) {
        if (!world->draws_no_fault &&
            cluster_lacks(world, &run->programs->cluster, run->cluster, fault))
            observations_add(out, OBSERVED_MISSED_FAULT, programs_fault_text(fault), 1);
    }
    for (uint32_t i = 0; i < run->programs->cluster.action_count; i++) {
        const struct programs_action *const action = &run->programs->cluster.actions[i];
        const struct action_state *const state = &run->cluster->actions[i];
        if (state->runs > 0 && state->successes == 0 &&
            !programs_may_fail(run->programs, action->name))
            observations_add(out, OBSERVED_FAILED_ACTION, action->name, 1);
        if (state->runs == 0 && action->request.kind == OCTO_SIM_KIND_ON &&
            world_draws_faults(world) && !world_leaves_out(world, FAULT_CLASS_ACTION))
            observations_add(out, OBSERVED_MISSED_FAULT, action->name, 1);
    }
}

static uint64_t failures_count(const struct observations *all, const char *function)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < all->count && all->items[i].kind < OBSERVED_FIRST_TABLE; i++)
        count += strcmp(all->items[i].name, function) == 0 ? all->items[i].count : 0;
    return count;
}

/* Skips "redis.exceptions." in the name of an exception. */
static const char *without_module(const char *error)
{
    const char *const dot = memrchr(error, '.', strcspn(error, ": ("));

    return dot != NULL && isupper((unsigned char)dot[1]) ? dot + 1 : error;
}

static void functions_observe(const struct programs_run *run, struct observations *out)
{
    static const struct adapter_function printed;
    char name[OBSERVATION_NAME_BYTES + ANSWER_TEXT_BYTES + 2];
    uint32_t count;
    const struct observation *const successes = observations_of(&run->reached, OBSERVED_OK, &count);

    for (uint32_t i = 0; i < count; i++) {
        if (successes[i].count > 0 || programs_may_fail(run->programs, successes[i].name))
            continue;
        const char *const called = successes[i].name;
        const uint64_t calls = failures_count(&run->reached, called);
        const enum generated_function number =
            generated_function_find(run->programs->workload, called, strlen(called));
        const struct adapter_function *const function =
            number < FUNCTION_COUNT ? &run->clients->functions[number] : &printed;
        if (calls < CALLS_ENOUGH && function->exits < EXITS_ENOUGH &&
            !function->exits_without_fault)
            continue;
        (void)snprintf(name, sizeof name, "%s%s%s", called, function->error[0] != '\0' ? ": " : "",
                       without_module(function->error));
        if (strlen(name) >= OBSERVATION_NAME_BYTES)
            memcpy(name + OBSERVATION_NAME_BYTES - sizeof "...", "...", sizeof "...");
        observations_add(out, OBSERVED_FAILING_FUNCTION, name_clean(name), 1);
    }
}

static bool node_mounts(const struct octo_world *world, octo_node_id id,
                        const struct service_volume *volume)
{
    const struct service *const service = service_of(world, id);
    bool mounts = false;

    for (uint32_t i = 0; i < service->volume_count; i++)
        mounts |= volume_within(&service->volumes[i], volume) != NULL ||
                  volume_within(volume, &service->volumes[i]) != NULL;
    return mounts;
}

static bool writes_volume_of(const struct octo_world *world, octo_node_id id, octo_node_id other)
{
    const struct service *const service = service_of(world, id);
    bool writes = false;

    for (uint32_t i = 0; i < service->volume_count; i++) {
        const struct service_volume *const volume = &service->volumes[i];
        writes |= !volume->read_only && node_mounts(world, other, volume);
    }
    return writes;
}

/* A spared node keeps the unsynced data of a volume through the power losses of its writer. */
static void volumes_observe(const struct octo_world *world, struct observations *out)
{
    for (uint32_t rest = programs_spared(&world->options) & roles_in_service(world); rest != 0;
         rest &= rest - 1) {
        const octo_node_id spared = nodes_nth(rest, 0);
        if (service_of(world, spared)->job || run_of(world)->computers[spared].power_lost_at != 0)
            continue;
        for (octo_node_id id = 1; id <= world->options.node_count; id++) {
            if (run_of(world)->computers[id].power_lost_at != 0 &&
                writes_volume_of(world, id, spared)) {
                observations_add(out, OBSERVED_MISSING_EVIDENCE,
                                 "a power loss of a spared node's volume", 1);
                return;
            }
        }
    }
}

/* A shared volume outlasts the erased disk of one of its nodes. */
static void erasures_observe(const struct octo_world *world, struct observations *out)
{
    char name[OBSERVATION_NAME_BYTES], host[SERVICE_HOST_BYTES];

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        bool shares = false;
        for (octo_node_id other = 1; other <= world->options.node_count; other++)
            shares |= other != id && writes_volume_of(world, id, other);
        (void)snprintf(name, sizeof name, "an erasure of the shared volume of %.26s",
                       programs_host(run_of(world)->programs, id, host));
        if (shares && harmed(world, 1u << id, HARM_DISK_LOST, 0))
            observations_add(out, OBSERVED_MISSING_EVIDENCE, name, 1);
    }
}

/* A search reports those that none of its runs has had. The default claims no kind. */
static void claims_observe(const struct octo_world *world, struct observations *out)
{
    const struct programs_run *const run = run_of(world);

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT && world_draws_faults(world);
         fault++) {
        if (run->programs->survives[fault] && programs_enable(&world->options, fault) &&
            world->faults[fault] == 0)
            observations_add(out, OBSERVED_UNINJECTED, octo_fault_text(fault), 1);
    }
    for (enum programs_fault fault = PROGRAMS_CLIENT_PAUSE;
         fault < PROGRAMS_FAULT_COUNT && world_draws_faults(world); fault++) {
        const struct programs_request *const request = &run->programs->cluster.faults[fault];
        if (request->is_claimed && request->kind == OCTO_SIM_KIND_DRAWN &&
            run->cluster->counts[fault] == 0)
            observations_add(out, OBSERVED_UNINJECTED, programs_fault_text(fault), 1);
    }
}

/* A run that ends early has had no time to use every computer and fault. */
void warnings_observe(const struct octo_world *world, struct observations *out)
{
    const struct programs_run *const run = run_of(world);

    *out = run->reached;
    for (uint32_t i = 0; i < out->count; i++) {
        if (out->items[i].kind >= OBSERVED_FIRST_WARNING)
            out->items[i].count = 1; /* A warning counts runs. */
    }
    search_observe(world, out);
    claims_observe(world, out);
    steps_observe(world, out);
    avoid_observe(world, out);
    if (run->phase != PHASE_DONE)
        return;
    KIND_CALL(observe, world, out);
    census_observe(world, out);
    volumes_observe(world, out);
    erasures_observe(world, out);
    functions_observe(run, out);
    if (run->programs->texts[PROGRAMS_LEADER] != NULL && world->elections == 0)
        observations_add(out, OBSERVED_MISSING_EVIDENCE, "a node that prints the text of 'leader'",
                         1);
    for (uint32_t i = FIRST_CLIENT; i < FIRST_CLIENT + run->client_count; i++) {
        if (client_is_reserve(world, i - FIRST_CLIENT))
            break;
        if (!run->computers[i].served && run->computers[i].operates)
            computer_observe(run, out, OBSERVED_IDLE_CLIENT, i);
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const bool serves = (programs_serving(&world->options) >> id & 1) != 0;
        if ((roles_in_service(world) >> id & 1) == 0 || service_of(world, id)->job)
            continue;
        if (!run->computers[id].served && run->census->operated && serves &&
            !run->programs->is_trial) /* That asks only one node, until the final reads. */
            computer_observe(run, out, OBSERVED_IDLE_NODE, id);
        if (!run->computers[id].connected &&
            (world->options.node_count > 1 || kind_of_run(world)->drives_clients))
            computer_observe(run, out, OBSERVED_ISOLATED_NODE, id);
    }
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (!world->draws_no_fault && service_fault_missed(world, fault))
            observations_add(out, OBSERVED_MISSED_FAULT, octo_fault_text(fault), 1);
    }
    operator_observe(world, out);
}

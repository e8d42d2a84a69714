/* The comparison of digests between servers, and the fault state-corrupted.
 *
 * In a run, at most one node is corrupted: until its process ends, it computes the digest of
 * another state. Its keys stay as they are, because the other oracles would report them first. That
 * node may stop, and so may nodes with newer code than it has. Any other alarm or stop is a
 * violation. After two stops, the operator starts a node with `digest-check: alarm`. */
#include "sim/machine/guard.h"
#include "sim/octo/server/state.h"

#include <inttypes.h>

#define COMPARED_PPM  750000u
#define CORRUPTED_PPM 50000u /* This is the share of the digests that are computed. */
#define SAMPLES_MAX   3u     /* Without other faults, a node stops within this many rounds. */

static bool demanded(const struct octo_world *world)
{
    return world->options.tuning.kinds[OCTO_FAULT_STATE_CORRUPTED] == OCTO_SIM_KIND_ON;
}

enum octo_digest_check digests_draw(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER, .detail = SERVER_DETAIL_DIGESTS};
    uint64_t bits;

    if (!world_chance(world, &key, COMPARED_PPM, demanded(world), &bits))
        return OCTO_DIGEST_OFF;
    return world->machine == &octo_machine_kv ? OCTO_DIGEST_DEFAULT : OCTO_DIGEST_STOP;
}

void digests_process_begins(struct machine *machine)
{
    struct corruption *const corruption = &servers_of(machine->world)->corruption;
    const struct compared *const compared = &corruption->machines[machine->id];

    if (corruption->machine == machine->id)
        corruption->samples = 0;
    if (compared->diverged && (compared->stops >= 2 || world_calm(machine->world)))
        machine->process.settings.options.digest_check = OCTO_DIGEST_ALARM;
}

static uint32_t version_of(const struct machine *machine)
{
    return machine->process.settings.options.machine->version;
}

/* A halt lasts as long as this value stays the same. */
static uint64_t halt_key(const struct machine *machine)
{
    const struct octo_shim_options *const options = &machine->process.settings.options;

    return octo_apply_owner(options->cluster_id, options->node_id) + version_of(machine);
}

static bool others_are_majority(const struct machine *machine, const struct octo_node *node)
{
    struct octo_members members;

    octo_node_members(node, &members);
    return octo_members_majority(
        &members, octo_members_voting(&members) &
                      ~octo_members_find(&members, machine->process.settings.options.node_id));
}

/* A scenario gets its fault by the third round. */
static bool corruption_begins(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    struct corruption *const corruption = &servers_of(world)->corruption;
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_CORRUPTED,
                                 .actor = (uint8_t)machine->id,
                                 .identity = {++corruption->machines[machine->id].digests, 0}};
    const bool forced = demanded(world) && corruption->machines[machine->id].digests >= 3 &&
                        machine->id == 1 + world->options.seed % cluster_founders(world);
    uint64_t bits;

    return corruption->machine == 0 && machine_fault_on(world, OCTO_FAULT_STATE_CORRUPTED) &&
           world_chance(world, &key, CORRUPTED_PPM, forced, &bits);
}

uint64_t digests_compute(void *context, const struct octo_node *node)
{
    struct machine *const machine = context;
    struct octo_world *const world = machine->world;
    struct corruption *const corruption = &servers_of(world)->corruption;
    const uint64_t digest = octo_node_digest(node, machine->process.settings.options.machine);

    if (world_calm(world))
        return digest;
    if (corruption_begins(machine)) {
        corruption->machine = machine->id;
        corruption->version = version_of(machine);
        record_fault(world, OCTO_FAULT_STATE_CORRUPTED, machine->id, 0, machine->host->incarnation);
    } else if (corruption->machine != machine->id || corruption->samples == 0) {
        return digest;
    }
    if (++corruption->samples > SAMPLES_MAX && world->options.faults == OCTO_SIM_FAULTS_NONE &&
        demanded(world) && others_are_majority(machine, node))
        BREACH(machine, CONVERGENCE,
               ABOUT_STATE "the state of " SAY_NODE " has differed in %u rounds, and it runs on",
               machine->id, SAMPLES_MAX);
    return octo_mix(digest);
}

/* The only voter is a majority, and so outvotes a sound learner. */
static bool corrupted_votes_alone(const struct machine *machine)
{
    const struct corruption *const corruption = &servers_of(machine->world)->corruption;
    const octo_node_id id = replicas_of(machine->world)->ids[corruption->machine];
    struct octo_members members;

    octo_node_members(octo_server_kernel(machine->process.server), &members);
    return id != 0 && octo_members_majority(&members, octo_members_find(&members, id));
}

static void stop_judge(struct machine *machine, const char *fields)
{
    struct corruption *const corruption = &servers_of(machine->world)->corruption;
    const bool corrupted = corruption->machine == machine->id;

    corruption->machines[machine->id].diverged = true;
    if (strstr(fields, "older") != NULL) {
        if (!corrupted && version_of(machine) <= corruption->version)
            BREACH(machine, CONVERGENCE,
                   SAY_NODE " stops, although the corrupted node is not older", machine->id);
    } else if (!corrupted) {
        if (!corrupted_votes_alone(machine))
            BREACH(machine, CONVERGENCE,
                   ABOUT_STATE SAY_NODE
                   " stops, although its state is " SAY_REWORDED("correct", "sound") ": %s",
                   machine->id, fields);
    } else if (!others_are_majority(machine, octo_server_kernel(machine->process.server))) {
        BREACH(machine, CONVERGENCE, SAY_NODE " stops, although no majority can outvote it",
               machine->id);
    }
}

static bool must_halt(const struct machine *machine)
{
    const struct compared *const compared =
        &servers_of(machine->world)->corruption.machines[machine->id];

    return compared->stops > 0 && compared->halt_key == halt_key(machine) &&
           !machine->host->ailed && (machine->world->ledger.out >> machine->id & 1) == 0 &&
           machine->process.settings.options.digest_check != OCTO_DIGEST_ALARM;
}

void digests_logged(struct machine *machine, const char *event, const char *fields)
{
    struct corruption *const corruption = &servers_of(machine->world)->corruption;

    if (corruption->machine == 0 && strcmp(event, "digest-mismatch") == 0)
        BREACH(machine, CONVERGENCE,
               ABOUT_STATE SAY_NODE " raises an alarm, although no state was corrupted: %.120s",
               machine->id, fields);
    else if (strcmp(event, "diverged") == 0)
        stop_judge(machine, fields);
    else if (strcmp(event, "ready") == 0 && must_halt(machine))
        BREACH(machine, CONVERGENCE, SAY_NODE " was stopped as diverged, and a restart clears that",
               machine->id);
    else if (strcmp(event, "ready") == 0) /* Another version has lifted the halt. */
        corruption->machines[machine->id].halt_key = 0;
}

bool digests_exited(struct machine *machine)
{
    struct compared *const compared = &servers_of(machine->world)->corruption.machines[machine->id];

    if (machine->process.exit.exit.reason != OCTO_ERR_DIVERGED)
        return false;
    compared->stops++;
    compared->halt_key = halt_key(machine);
    return true;
}

/* The comparison of digests between servers, and the fault state-corrupted.
 *
 * In a run, at most one node is corrupted: until its process ends, it computes the digest of
 * another state. Its keys stay as they are, because the other oracles would report them first. That
 * node may stop, and so may nodes with newer code than it has. Any other alarm or stop is a
 * violation. After two stops, the operator starts a node with `digest-check: alarm`. */
#include "sim/octo/server/state.h"
#include "sim/octo/strict/strict.h"

#define COMPARED_PPM  750000u
#define CORRUPTED_PPM 50000u /* This is the share of the digests that are computed. */
/* A node stops in the first round in which it is outvoted. A change of the leader or the members,
 * which is no fault, may cost one round each. */
#define ROUNDS_MAX    3u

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
    return OCTO_DIGEST_DEFAULT;
}

void digests_process_begins(struct machine *machine)
{
    struct corruption *const corruption = &servers_of(machine->world)->corruption;
    const struct compared *const compared = &corruption->machines[machine->id];

    if (corruption->machine == machine->id)
        corruption->lasts = false;
    if (compared->diverged && (compared->stops >= 2 || world_faults_off(machine->world)))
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

static void corrupt(struct machine *machine)
{
    struct corruption *const corruption = &servers_of(machine->world)->corruption;

    corruption->machine = machine->id;
    corruption->version = version_of(machine);
    corruption->samples = corruption->outvoted = 0;
    corruption->lasts = true;
    record_fault(machine->world, OCTO_FAULT_STATE_CORRUPTED, machine->id, 0,
                 machine->host->incarnation);
}

static bool stops_if_outvoted(const struct machine *machine)
{
    return machine->process.settings.options.digest_check == OCTO_DIGEST_DEFAULT;
}

static bool hosts_are_majority(const struct octo_world *world, const struct octo_node *node,
                               uint32_t hosts)
{
    struct octo_members members;
    uint32_t slots = 0;

    octo_node_members(node, &members);
    for (uint32_t set = hosts; set != 0; set &= set - 1)
        slots |= octo_members_find(&members, replicas_of(world)->ids[__builtin_ctz(set)]);
    return octo_members_majority(&members, slots);
}

/* Returns the machines that could send the corrupted one a digest for its latest round. */
static uint32_t witnesses_find(const struct machine *machine)
{
    const struct octo_world *const world = machine->world;
    const struct corruption *const corruption = &servers_of(world)->corruption;
    const struct compared *const own = &corruption->machines[machine->id];
    const octo_time_ns near = cluster_sizes(world)->digest_interval_ns / 2;
    uint32_t witnesses = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct machine *const other = machine_of(world, id);
        const struct compared *const theirs = &corruption->machines[id];
        if (id != machine->id && other->process.server != NULL && theirs->index == own->index &&
            theirs->at + near > own->at && own->at + near > theirs->at &&
            version_of(other) <= version_of(machine) && monitor_connected(other, machine))
            witnesses |= 1u << id;
    }
    return witnesses;
}

/* The corrupted node begins another round. It should have stopped if a majority has had the right
 * digest in the rounds before. A limited link may hold a digest back for longer than a round. */
static void rounds_judge(struct machine *machine, const struct octo_node *node)
{
    struct octo_world *const world = machine->world;
    struct corruption *const corruption = &servers_of(world)->corruption;
    const uint32_t witnesses = witnesses_find(machine);

    if (!hosts_are_majority(world, node, witnesses) || world->swarm.bandwidth_bytes != 0 ||
        !stops_if_outvoted(machine)) {
        case_not_judged(world, CHECK_DIVERGENCE);
        corruption->outvoted = 0;
    } else if (exempt(world, CHECK_DIVERGENCE, witnesses | 1u << machine->id, HARM_ANY ^ HARM_STATE,
                      corruption->machines[machine->id].at)) {
        corruption->outvoted = 0;
    } else if (++corruption->outvoted == ROUNDS_MAX) {
        BREACH(machine, CONVERGENCE,
               ABOUT_STATE "the state of " SAY_NODE " has differed in %u rounds, and it runs on",
               machine->id, ROUNDS_MAX);
    }
}

uint64_t digests_compute(void *context, const struct octo_node *node)
{
    struct machine *const machine = context;
    struct octo_world *const world = machine->world;
    struct corruption *const corruption = &servers_of(world)->corruption;
    const uint64_t digest = octo_node_digest(node, machine->process.settings.options.machine);
    struct octo_node_view view;

    if (!world_faults_off(world) && corruption_begins(machine))
        corrupt(machine);
    const bool wrong = corruption->machine == machine->id && corruption->lasts &&
                       (!world_faults_off(world) || corruption->strict);
    if (wrong && corruption->samples++ > 0)
        rounds_judge(machine, node);
    octo_node_look(node, &view);
    corruption->machines[machine->id].index = view.applied;
    corruption->machines[machine->id].at = world->now;
    return wrong ? octo_mix(digest) | (digest == 0) : digest; /* octo_mix keeps a 0. */
}

/* ---- The strict phase ------------------------------------------------------------------------ */

/* Returns the members that must stop if their state differs. The stop of one that may have lost
 * data would count as an exemption. */
static uint32_t stoppable_find(const struct octo_world *world)
{
    uint32_t found = 0;

    for (uint32_t set = strict_members(world); set != 0; set &= set - 1) {
        const struct machine *const machine = machine_of(world, (octo_node_id)__builtin_ctz(set));
        /* Newer code outvotes nobody. */
        if (version_of(machine) != version_of(machine_of(world, replicas_leader(world))))
            return 0;
        if (stops_if_outvoted(machine) && !budget_allows_loss(world, machine->id) &&
            hosts_are_majority(world, octo_server_kernel(machine->process.server),
                               strict_members(world) & ~(1u << machine->id)))
            found |= set & -set;
    }
    return found;
}

enum strict_result digests_strict(struct octo_world *world, bool first, char *why, size_t size)
{
    struct corruption *const corruption = &servers_of(world)->corruption;

    if (first) {
        const uint32_t stoppable = world->machine == &octo_machine_kv ? stoppable_find(world) : 0;
        if (stoppable == 0)
            return STRICT_NOT_JUDGED;
        corrupt(machine_of(world, strict_pick(world, stoppable)));
        corruption->strict = true;
        corruption->machines[corruption->machine].diverged = false;
        corruption->stop_by =
            deadline_of(world, 0, world->now,
                        (ROUNDS_MAX + 1) * cluster_sizes(world)->digest_interval_ns)
                .latest;
    }
    (void)snprintf(why, size, SAY_NODE " has diverged, and does not exit", corruption->machine);
    if (!corruption->machines[corruption->machine].diverged && world->now > corruption->stop_by)
        BREACH(machine_of(world, corruption->machine), CONVERGENCE,
               ABOUT_STATE "in the strict phase, the state of " SAY_NODE " differs, and it runs on",
               corruption->machine);
    return corruption->machines[corruption->machine].diverged && !corruption->lasts ? STRICT_DONE
                                                                                    : STRICT_WAITS;
}

/* ---- Stops ----------------------------------------------------------------------------------- */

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
    if (corrupted)
        case_judged(machine->world, CHECK_DIVERGENCE);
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

/* The halt is stored in a file, which any earlier fault of the disk may have damaged. */
static bool must_halt(struct machine *machine)
{
    const struct compared *const compared =
        &servers_of(machine->world)->corruption.machines[machine->id];

    return compared->stops > 0 && compared->halt_key == halt_key(machine) &&
           (machine->world->budget.out >> machine->id & 1) == 0 &&
           machine->process.settings.options.digest_check != OCTO_DIGEST_ALARM &&
           !exempt(machine->world, CHECK_DIVERGENCE, 1u << machine->id, HARM_DISK_FAULTY, 0);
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
    if (servers_of(machine->world)->corruption.machine == 0)
        BREACH(machine, CONVERGENCE,
               ABOUT_STATE SAY_NODE " exits as diverged, although no state was corrupted",
               machine->id);
    compared->stops++;
    compared->halt_key = halt_key(machine);
    return true;
}

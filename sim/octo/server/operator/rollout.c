/* The cluster begins with the previous release of the state machine, and the operator rolls out the
 * next one. A user registers both. For the key-value store, they are the same code with two version
 * numbers, so that Octo's own seeds test how the version rises. */
#include "sim/faults/availability.h"
#include "sim/machine/guard.h"
#include "sim/machine/previous.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>

#define DETAIL_UPGRADE 31u /* This is a detail of SERVER decisions, beside those of settings.c. */
#define OWN_PPM        150000u
#define USER_PPM       800000u

enum { CHOICE_IRREVERSIBLE = 400, CHOICE_DEFERS, CHOICE_DEFERRING, CHOICE_BEGIN };

static struct rollout *rollout_of(const struct octo_world *world)
{
    return &replicas_of(world)->rollout;
}

static uint32_t version_committed(const struct octo_world *world)
{
    const struct octo_oracles *oracles = operator_oracles(world);

    return octo_oracles_version(oracles, octo_oracles_committed(oracles));
}

/* ---- The releases ---------------------------------------------------------------------------- */

void rollout_configure(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER, .detail = DETAIL_UPGRADE};
    const struct octo_machine_tests *tests = octo_machine_tests();
    const bool own = world->machine == &octo_machine_kv && tests == NULL;
    struct rollout *rollout = rollout_of(world);
    bool *on = world->swarm.on;

    if ((!own && (tests == NULL || tests->previous == NULL)) || !churn_usual(&world->options) ||
        !world_chance(world, &key, own ? OWN_PPM : USER_PPM, false, &rollout->bits))
        return;
    octo_assert(previous_unfit(world->machine) == NULL);
    rollout->on = true;
    rollout->previous = own ? octo_machine_kv : previous_guarded();
    rollout->previous.version_oldest = 0;
    on[OCTO_FAULT_OPERATOR_RESTART] = true;
    /* The commands that work on a stopped node's files are given only one release. */
    on[OCTO_FAULT_OPERATOR_BACKUP] = on[OCTO_FAULT_OPERATOR_BACKUP] && !own;
    on[OCTO_FAULT_OPERATOR_RESTORE] = on[OCTO_FAULT_OPERATOR_RECOVER] = false;
}

bool rollout_reversible(const struct octo_world *world)
{
    return octo_machine_oldest(&rollout_of(world)->next) == rollout_of(world)->previous.version;
}

void rollout_install(struct octo_world *world, octo_node_id machine, bool next)
{
    struct rollout *rollout = rollout_of(world);

    cluster_settings(world, machine)->options.machine = next ? &rollout->next : &rollout->previous;
}

void rollout_create(struct octo_world *world)
{
    struct rollout *rollout = rollout_of(world);
    const uint32_t previous = rollout->previous.version;

    if (!rollout->on)
        return;
    rollout->next = *guard_machine(world);
    if (world->guard == NULL) {
        rollout->next.version++;
        rollout->next.version_oldest =
            operator_bits(rollout->bits, CHOICE_IRREVERSIBLE) % 4 == 0 ? 0 : previous;
    } else if (octo_machine_oldest(&rollout->next) < previous) {
        rollout->next.version_oldest = previous;
    }
    const bool defers =
        rollout_reversible(world) && operator_bits(rollout->bits, CHOICE_DEFERS) % 2 == 0;
    const uint64_t deferring = operator_bits(rollout->bits, CHOICE_DEFERRING);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        rollout_install(world, machine, false);
        if (defers && (machine == 1 || (deferring >> machine & 1) != 0))
            cluster_settings(world, machine)->options.defer_upgrade = true;
    }
}

void operator_process_begins(struct octo_world *world, octo_node_id machine)
{
    struct rollout *rollout = rollout_of(world);
    const struct octo_machine *code = cluster_settings(world, machine)->options.machine;

    if (!rollout->on)
        return;
    rollout->running &= ~(1u << machine);
    rollout->running |= (uint32_t)(code == &rollout->next) << machine;
    octo_oracles_machine(operator_oracles(world), machine, code);
}

/* Code that cannot run as the previous version must be able to learn from the log which entries had
 * that version. */
bool rollout_due(const struct octo_world *world)
{
    const struct rollout *rollout = rollout_of(world);
    const struct octo_oracles *oracles = operator_oracles(world);

    return rollout->on && !rollout->begun && !world->permanent.begun &&
           octo_oracles_committed_in_run(oracles) >=
               octo_range(operator_bits(rollout->bits, CHOICE_BEGIN),
                          world->options.operations / 8 + 1) &&
           (rollout_reversible(world) || octo_oracles_versioned(oracles) != 0);
}

bool rollout_possible(const struct octo_world *world)
{
    const uint32_t members = machines_members(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((members >> machine & 1) != 0 &&
            (host_excused(world, machine) || rollback_active(world, machine)))
            return false;
    }
    return (members & ~rollout_of(world)->running) == 0 && member_absent(world) == 0;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

#define ROLLOUT_BREAK(world, property, ...)                        \
    do {                                                           \
        world_break(world, OCTO_PROPERTY_##property, __VA_ARGS__); \
        (world)->over = true;                                      \
    } while (0)

/* A poll lasts for two election timeouts, so its answers are no older than that. */
static void rise_judge(struct octo_world *world, octo_node_id leader,
                       const struct octo_node *kernel)
{
    const struct rollout *rollout = rollout_of(world);
    const octo_time_ns poll_ns = 2 * replicas_of(world)->config.election_timeout_ns;
    struct octo_members members;

    rollout_of(world)->appended = true;
    operator_wake(world, world->now);
    octo_node_members(kernel, &members);
    for (uint32_t i = 0; i < OCTO_NODES_MAX && !world->over; i++) {
        const octo_node_id id = members.items[i].id;
        if ((octo_members_all(&members) & octo_members_bit(i + 1)) == 0)
            continue;
        const octo_node_id machine = octo_oracles_node(operator_oracles(world), id);
        if (machine == 0 || rollout->ran_until[machine] == 0 ||
            machine_overdue(world, leader, rollout->ran_until[machine], poll_ns))
            ROLLOUT_BREAK(world, CONFIG_SAFETY,
                          SAY_NODE
                          " raises the version, although member %u does not run the new code",
                          leader, id);
        else if (cluster_defers_upgrade(world, machine) && !rollout->asked)
            ROLLOUT_BREAK(world, ADMINISTRATION,
                          SAY_NODE " raises the version by itself, although " SAY_NODE
                                   " defers that",
                          leader, machine);
    }
}

/* The operator reads the message of a node that halts, and installs the next release. A node whose
 * code cannot write the version in force sends snapshots that the previous release cannot read. */
static void halt_judge(struct octo_world *world, octo_node_id machine)
{
    const struct rollout *rollout = rollout_of(world);

    if ((rollout->running >> machine & 1) != 0 ||
        (rollout_reversible(world) && version_committed(world) != rollout->next.version))
        ROLLOUT_BREAK(world, LIVENESS,
                      ABOUT_DISK SAY_NODE
                      " halts as too old, although it can run as the version in force",
                      machine);
    rollout_install(world, machine, true);
}

static void version_judge(struct octo_world *world, octo_node_id machine,
                          const struct octo_node *kernel, octo_index applied)
{
    const struct octo_oracles *oracles = operator_oracles(world);
    const uint32_t version = octo_node_machine_version(kernel);
    const uint32_t code = replica_machine(world, machine)->version;

    if (version > code)
        ROLLOUT_BREAK(world, STATE_MACHINE_SAFETY,
                      SAY_NODE " runs as version %u, but its code has version %u", machine, version,
                      code);
    else if (applied <= octo_oracles_committed(oracles) &&
             version != octo_oracles_version(oracles, applied) &&
             (rollout_reversible(world) || applied >= octo_oracles_versioned(oracles)))
        ROLLOUT_BREAK(world, STATE_MACHINE_SAFETY,
                      SAY_NODE " runs as version %u after entry " SAY_ENTRY
                               ", but the log says version %u",
                      machine, version, applied, octo_oracles_version(oracles, applied));
}

/* A leader may accept a command before it has heard from the others, but a follower knows. */
static void reads_judge(struct octo_world *world, octo_node_id machine,
                        const struct octo_node_view *view, const struct octo_node *kernel)
{
    const struct rollout *rollout = rollout_of(world);
    const octo_node_id leader = octo_oracles_node(operator_oracles(world), view->leader);
    struct octo_node_versions versions;

    octo_node_versions(kernel, &versions);
    if (!versions.withholds &&
        versions.in_force < octo_machine_oldest(replica_machine(world, machine)) && leader != 0 &&
        rollout->ran_until[leader] == 0)
        ROLLOUT_BREAK(world, ADMINISTRATION,
                      SAY_NODE
                      " cannot run as the version in force, and serves clients beside " SAY_NODE
                      "'s older code",
                      machine, leader);
}

/* A leader that cannot run as the version in force takes no command while a member has older code.
 * The cluster then waits for the operator, however healthy it is. */
static void leader_judge(struct octo_world *world, octo_node_id machine,
                         const struct octo_node *kernel, bool took_command)
{
    struct octo_node_versions versions;
    struct octo_members members;

    octo_node_versions(kernel, &versions);
    if (versions.in_force >= octo_machine_oldest(replica_machine(world, machine)))
        return;
    octo_node_members(kernel, &members);
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (versions.withholds)
            health_detach(world, other, world->now);
        else if (took_command && rollout_of(world)->ran_until[other] == 0 &&
                 octo_members_find(&members, replicas_of(world)->ids[other]) != 0)
            ROLLOUT_BREAK(world, ADMINISTRATION,
                          SAY_NODE " cannot run as the version in force, and takes a command, "
                                   "although " SAY_NODE " has older code",
                          machine, other);
    }
}

void rollout_stepped(struct octo_world *world, octo_node_id machine,
                     const struct octo_effects *effects)
{
    struct rollout *rollout = rollout_of(world);
    const struct octo_node *kernel = machine_kernel(world, machine);
    struct octo_node_view view;
    struct octo_entry entry;
    bool took_command = false;

    if (!rollout->on)
        return;
    for (octo_node_id other = 1; rollout->running >> other != 0; other++) {
        if ((rollout->running >> other & 1) != 0)
            rollout->ran_until[other] = world->now;
    }
    octo_node_look(kernel, &view);
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        took_command = took_command || (effect->kind == OCTO_EFFECT_TRACE &&
                                        effect->trace.kind == OCTO_TRACE_APPEND &&
                                        octo_node_entry(kernel, effect->trace.words[0], &entry) &&
                                        entry.kind == OCTO_ENTRY_CALL);
        if (effect->kind == OCTO_EFFECT_HALT && effect->halt.reason == OCTO_ERR_OLD_MACHINE)
            halt_judge(world, machine);
        else if (view.role == OCTO_ROLE_LEADER && effect->kind == OCTO_EFFECT_TRACE &&
                 effect->trace.kind == OCTO_TRACE_APPEND &&
                 octo_node_entry(kernel, effect->trace.words[0], &entry) &&
                 entry.kind == OCTO_ENTRY_VERSION &&
                 octo_get_u32(entry.command) != rollout->previous.version)
            rise_judge(world, machine, kernel);
    }
    if (world->over || rollback_active(world, machine) || !octo_node_readable(kernel))
        return;
    version_judge(world, machine, kernel, view.applied);
    reads_judge(world, machine, &view, kernel);
    if (view.role == OCTO_ROLE_LEADER)
        leader_judge(world, machine, kernel, took_command);
}

void rollout_judge(struct octo_world *world, const struct request *request)
{
    const struct answer *answer = &request->answer;

    if (answer->ok && (answer->value > version_committed(world)))
        request_fail(world, request, "reports version %" PRIu64 ", which is not committed",
                     answer->value);
}

bool rollout_at_rest(const struct octo_world *world)
{
    const struct rollout *rollout = rollout_of(world);
    const uint32_t members = machines_members(world);

    if (!rollout->on || version_committed(world) == rollout->next.version ||
        !rollout_possible(world))
        return true;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((members >> machine & 1) != 0 && cluster_defers_upgrade(world, machine))
            return true;
    }
    return false;
}

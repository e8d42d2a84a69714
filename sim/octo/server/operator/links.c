/* A node may stop, and a leader may leave the voters, only if a quorum of the others can reach each
 * other. Approvals are compared with the network's cuts. A refusal must end with the faults,
 * because the procedure repeats its command, and `can-stop` may report no broken link in an idle
 * cluster.
 *
 * A procedure seldom sends these commands at the right moment. So when a partition leaves the
 * voters connected only through one of them, the operator asks whether that one can stop, or makes
 * it the leader and demotes or removes it. */
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/operator/operator.h"
#include "sim/workload/clients.h"
#include "sim/world/network.h"

#define ASK_PPM         700000u /* The operator acts on this share of such partitions, */
#define DELAY_SHARE     8u      /* after this part of an election timeout. */
#define TIMER_LINKS     0x6f700020u
#define SPARE_VOTERS_IN 4u /* A cluster with so many voters can lose one and keep three. */
/* A report takes four hops, and a node may have half of the usual election timeout. */
#define AMPLE_HOPS      16u

enum { CHOICE_MACHINE = 400, CHOICE_LEAVES, CHOICE_REMOVES };

/* ---- The network ----------------------------------------------------------------------------- */

void operator_link_changed(struct octo_world *world, octo_node_id from, octo_node_id to, bool cut)
{
    struct link_watch *watch = &operator_of(world)->links;

    if (!cut || from == 0 || to == 0)
        return;
    watch->cut_at[from][to] = world->now;
    if (watch->timer.fire != NULL && watch->timer.due == OCTO_NEVER)
        timer_set(world, &watch->timer,
                  world->now + replicas_of(world)->config.election_timeout_ns / DELAY_SHARE);
}

/* Returns the machines with which one cannot have had a round trip since a time. */
static uint32_t parted_from(const struct octo_world *world, octo_node_id machine,
                            octo_time_ns since)
{
    const struct link_watch *watch = &operator_of(world)->links;
    uint32_t parted = 0;

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if ((network_is_cut(world, machine, other) && watch->cut_at[machine][other] <= since) ||
            (network_is_cut(world, other, machine) && watch->cut_at[other][machine] <= since))
            parted |= 1u << other;
    }
    return parted;
}

/* Returns true if some of the machines form a quorum, and no two of those have been parted since a
 * time. Unlike the server, it tries every subset. */
static bool quorum_linked(const struct octo_world *world, const struct octo_members *members,
                          uint32_t machines, octo_time_ns since)
{
    uint32_t parted[OCTO_SIM_NODES_MAX + 1], slot[OCTO_SIM_NODES_MAX + 1];
    uint32_t voters = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        parted[machine] = parted_from(world, machine, since);
        slot[machine] = octo_members_find(members, replicas_of(world)->ids[machine]) &
                        octo_members_voting(members);
        voters |= slot[machine] != 0 ? machines & 1u << machine : 0;
    }
    for (uint32_t subset = voters; subset != 0; subset = (subset - 1) & voters) {
        uint32_t slots = 0, rest = subset;
        for (; rest != 0 && (parted[__builtin_ctz(rest)] & subset) == 0; rest &= rest - 1)
            slots |= slot[__builtin_ctz(rest)];
        if (rest == 0 && octo_members_majority(members, slots))
            return true;
    }
    return false;
}

/* ---- Asking ---------------------------------------------------------------------------------- */

/* Returns the voters that reach a quorum, and without which there is none that reaches each other.
 */
static uint32_t machines_bridging(const struct octo_world *world)
{
    const uint32_t voters = machines_voters(world);
    uint32_t bridges = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const uint32_t others = voters & ~(1u << machine);
        if (others != voters && !host_is_paused(world, machine) &&
            2 * host_count(others & ~parted_from(world, machine, world->now)) >
                host_count(voters) &&
            !quorum_linked(world, operator_members(world), others, world->now))
            bridges |= 1u << machine;
    }
    return bridges;
}

/* The change is repeated until the partition has ended. Most runs keep three voters. */
static void leave_begin(struct octo_world *world, octo_node_id machine, uint64_t bits)
{
    struct procedure *procedure = &operator_of(world)->procedure;
    const bool removes = host_count(machines_voters(world)) >= SPARE_VOTERS_IN &&
                         operator_bits(bits, CHOICE_REMOVES) % 2 == 0;

    *procedure = (struct procedure){.kind = OCTO_FAULT_OPERATOR_SHRINK,
                                    .window = world->now / world->swarm.window_ns,
                                    .bits = bits,
                                    .steps = {{STEP_TRANSFER, machine},
                                              {removes ? STEP_REMOVE : STEP_DEMOTE, machine},
                                              {removes ? STEP_STOP : STEP_PROMOTE, machine}},
                                    .step_count = 3};
    procedure_start(world, procedure);
}

static void on_timer(struct octo_world *world, void *context)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR,
        .detail = DECIDE_BRIDGE,
        .identity = {world->now / replicas_of(world)->config.election_timeout_ns}};
    uint64_t bits;

    (void)context;
    if (!operator_on_duty(world) || world->strict)
        return;
    const uint32_t bridges = machines_bridging(world);
    if (bridges == 0 || !world_chance(world, &key, ASK_PPM, false, &bits))
        return;
    const octo_node_id asked = machines_pick(bridges, operator_bits(bits, CHOICE_MACHINE));
    if (world->swarm.on[OCTO_FAULT_OPERATOR_SHRINK] &&
        !procedure_runs(&operator_of(world)->procedure) &&
        operator_bits(bits, CHOICE_LEAVES) % 4 != 0)
        leave_begin(world, asked, bits);
    else if (operator_of(world)->processes[asked].requests == NULL)
        (void)request_send(
            world, &(struct command){.verb = VERB_CAN_STOP, .machine = asked, .aside = true});
}

void links_create(struct octo_world *world)
{
    if (churn_usual(&world->options) && !feature_on(world, FEATURE_OVERLOAD))
        timer_init(&operator_of(world)->links.timer, on_timer, NULL, TIMER_LINKS);
}

/* ---- Judging --------------------------------------------------------------------------------- */

bool links_polled(const struct octo_world *world, const struct command *command)
{
    return command->verb == VERB_CAN_STOP ||
           ((command->verb == VERB_DEMOTE || command->verb == VERB_REMOVE) && !command->force &&
            (command->forward || command->id == replicas_of(world)->ids[command->machine]));
}

/* Returns true if all voters run, and each is connected to all others. */
static bool voters_connected(const struct octo_world *world)
{
    const struct octo_members *members = operator_members(world);
    const uint32_t voters = octo_members_voting(members);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const uint32_t own = octo_members_find(members, replicas_of(world)->ids[machine]) & voters;
        struct octo_server_view view = {.connected = 0};
        if (own != 0 && cluster_server(world, machine) != NULL)
            octo_server_look(cluster_server(world, machine), &view);
        if (own != 0 && (view.connected & voters) != (voters & ~own))
            return false;
    }
    return true;
}

/* Load or a slow link may hold up a report. So may another command of the operator, but not while
 * its procedure waits. */
bool links_sound(const struct octo_world *world, const struct command *command)
{
    const struct octo_swarm *swarm = &world->swarm;

    return command->verb == VERB_CAN_STOP && command->of_step && clients_done(world) &&
           swarm->bandwidth_bytes == 0 && replicas_of(world)->apply_ns == 0 &&
           AMPLE_HOPS * (swarm->latency_base_ns + swarm->latency_jitter_ns) < swarm->election_ns &&
           voters_connected(world);
}

static void refusal_judge(struct octo_world *world, const struct request *request)
{
    if (request->links_sound && links_sound(world, &request->command) &&
        !operator_exempt(world, request->command.machine, request->sent))
        request_suspect(world, request, "reports a broken link, although nothing has failed");
}

static void approval_judge(struct octo_world *world, const struct request *request,
                           const struct octo_members *members, uint32_t machines)
{
    if (!quorum_linked(world, members, machines, request->sent))
        request_fail(world, request,
                     "agrees, although no quorum of the other voters can reach each other");
}

void links_change_judge(struct octo_world *world, const struct request *request)
{
    const octo_node_id id = request->command.id;
    struct octo_members members;

    if (!links_polled(world, &request->command) || id != replicas_of(world)->ids[request->executor])
        return;
    octo_node_members(machine_kernel(world, request->executor), &members);
    if ((octo_members_find(&members, id) & members.outgoing & ~members.voters) == 0)
        return;
    members.outgoing = 0;
    approval_judge(world, request, &members, EVERY_NODE);
}

void links_judge(struct octo_world *world, const struct request *request, const char *text)
{
    const struct command *command = &request->command;
    struct octo_members members;

    if (world->over || !links_polled(world, command))
        return;
    if (strstr(text, "cannot reach each other") != NULL)
        refusal_judge(world, request);
    if (request->answer.ok && command->verb == VERB_CAN_STOP) {
        const uint32_t fit = command->aside ? EVERY_NODE : request->fit;
        octo_node_members(machine_kernel(world, command->machine), &members);
        approval_judge(world, request, &members, fit & ~(1u << command->machine));
    }
}

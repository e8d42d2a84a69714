#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"

#include <stdio.h>

static constexpr uint32_t NUMBERED_PPM = 750000;
static constexpr uint32_t LEFTOVER_PPM = 350000;
static constexpr uint32_t TRIED_TIMEOUTS = 6;

static struct rollback *rollback_of(const struct octo_world *world, octo_node_id machine)
{
    return &machine_of(world, machine)->rollback;
}

bool rollback_active(const struct octo_world *world, octo_node_id machine)
{
    return rollback_of(world, machine)->active;
}

enum octo_err rollback_halt(const struct octo_world *world, octo_node_id machine)
{
    return rollback_of(world, machine)->halt;
}

/* ---- The witness ----------------------------------------------------------------------------- */

/* A node that knows of a loss is sent the entries again, and one that needs a snapshot gets it
 * without a question about its log. */
bool rollback_witnessed(const struct octo_world *world, octo_node_id machine)
{
    const struct rollback *rollback = rollback_of(world, machine);
    const struct octo_replicas *replicas = replicas_of(world);
    const struct octo_server *server = cluster_server(world, machine);
    const uint32_t slot = octo_slot(replicas->ids[machine]);
    struct octo_node_report report;
    struct octo_node_view view = {.floor_index = 0};

    if (server != NULL && octo_server_kernel(server) != NULL)
        octo_node_look(octo_server_kernel(server), &view);
    if (view.floor_index != 0 || !replica_look(world, rollback->witness, &view) ||
        view.role != OCTO_ROLE_LEADER || view.term != rollback->term)
        return false;
    octo_node_tell(replicas->nodes[rollback->witness].node, &(struct octo_machine){.usage = NULL},
                   &report);
    return report.nodes[slot - 1].rolled_back || (report.nodes[slot - 1].match > rollback->last &&
                                                  report.nodes[slot - 1].match >= view.base);
}

/* ---- The directory --------------------------------------------------------------------------- */

bool rollback_copy(struct octo_world *world, octo_node_id machine, bool initialized)
{
    struct octo_node_view view;
    struct octo_members members;

    if (!world->hosts[machine].ready_seen || !replica_look(world, machine, &view))
        return false;
    /* A node that takes itself for the only voter leads without meeting a witness. */
    octo_node_members(replicas_of(world)->nodes[machine].node, &members);
    if (initialized ? cluster_settings(world, machine)->founders == 1
                    : octo_members_count(members.voters) == 1 || members.index > view.durable)
        return false;
    rollback_of(world, machine)->last = initialized ? 0 : view.last;
    if (!initialized) {
        text_request(world, machine, "operator", "copies the directory");
        backups_copy_take(world, machine);
    }
    return true;
}

void rollback_cancel(struct octo_world *world)
{
    backups_copy_end(world, 0);
}

/* `init` takes the founders from the settings, which may have changed since the node began. */
static bool init_repeats(const struct machine_settings *settings)
{
    const struct octo_shim_options *options = &settings->options;

    if (options->joins)
        return settings->founders == 0 && options->node_count > 1;
    for (uint32_t i = 0; i < options->node_count; i++) {
        if (settings->nodes[i].id > settings->founders)
            return false;
    }
    return options->node_count == settings->founders;
}

/* A member that has had no term cannot tell a leftover directory from the right one, and halts. */
static bool members_recorded(const struct octo_world *world, octo_node_id witness)
{
    for (uint32_t set = machines_members(world) & ~(1u << witness); set != 0; set &= set - 1) {
        if (!directories_recorded(world, witness, (octo_node_id)__builtin_ctz(set)))
            return false;
    }
    return true;
}

/* The leader stays a witness, because it is among those that refuse the directory. */
static void number_draw(struct octo_world *world, octo_node_id machine, bool initialized)
{
    struct rollback *rollback = rollback_of(world, machine);
    const struct octo_key key = {.purpose = OCTO_DECIDE_SERVER,
                                 .detail = SERVER_DETAIL_RENUMBERED,
                                 .actor = (uint8_t)machine,
                                 .incarnation = world->hosts[machine].incarnation};
    uint64_t bits;

    if (!directories_recorded(world, rollback->witness, machine) ||
        !(initialized ? init_repeats(cluster_settings(world, machine))
                      : members_recorded(world, rollback->witness)) ||
        !world_chance(world, &key, initialized ? NUMBERED_PPM : LEFTOVER_PPM, false, &bits))
        return;
    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        rollback->refusers |= (uint32_t)directories_recorded(world, other, machine) << other;
    rollback->leftover = !initialized;
    if (initialized) {
        backups_init_now(world, machine, bits);
    } else {
        text_request(world, machine, "operator", "has taken that directory from another restore");
        directories_renumber(world, machine, bits);
    }
}

void rollback_found(struct octo_world *world, octo_node_id machine, octo_node_id founder)
{
    octo_oracles_impaired(replicas_of(world)->oracles, machine, true);
    octo_oracles_wiped(replicas_of(world)->oracles, machine);
    *rollback_of(world, machine) =
        (struct rollback){.active = true, .since = world->now, .founder = founder};
}

bool rollback_tried(const struct octo_world *world, octo_node_id machine)
{
    const struct rollback *rollback = rollback_of(world, machine);

    return (rollback->leftover || rollback->founder != 0) &&
           world->now >=
               rollback->since + TRIED_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;
}

bool rollback_begin(struct octo_world *world, octo_node_id machine, bool initialized)
{
    struct rollback *rollback = rollback_of(world, machine);
    struct octo_node_view view;

    rollback->witness = replicas_leader(world);
    if (rollback->witness == 0 || !replica_look(world, rollback->witness, &view))
        return false;
    rollback->term = view.term;
    if (!rollback_witnessed(world, machine))
        return false;
    text_request(world, machine, "operator", "%s",
                 initialized ? "initializes the node again" : "puts the older directory back");
    world->budget.rolled_back |= 1u << machine & ~world->budget.impaired;
    world->budget.impaired |= 1u << machine;
    world->budget.out |= 1u << machine;
    octo_oracles_impaired(replicas_of(world)->oracles, machine, true);
    octo_oracles_wiped(replicas_of(world)->oracles, machine);
    const struct rollback begun = {.active = true,
                                   .witness = rollback->witness,
                                   .term = rollback->term,
                                   .last = rollback->last,
                                   .since = world->now};
    if (initialized)
        backups_erase(world, machine);
    else
        backups_copy_end(world, machine);
    *rollback = begun;
    number_draw(world, machine, initialized);
    record_fault(world, OCTO_FAULT_OPERATOR_ROLLBACK, machine, 0, initialized);
    return true;
}

void rollback_abandon(struct octo_world *world, octo_node_id machine)
{
    text_request(world, machine, "operator", "wipes the directory, as %s",
                 rollback_halt(world, machine) != OCTO_ERR_OK ? "the node has halted"
                                                              : "no leader is a witness");
    backups_erase(world, machine);
    world->hosts[machine].formatted = true;
}

/* ---- The kernel ------------------------------------------------------------------------------ */

/* The node may have forgotten a vote in a later term, so it must not confirm the witness either. */
static bool hears(const struct octo_world *world, octo_node_id machine,
                  const struct octo_event *event)
{
    struct octo_message message;

    if (event->kind != OCTO_EVENT_MESSAGE)
        return true;
    return octo_message_decode(event->message.bytes, event->message.size,
                               replicas_of(world)->config.cluster_id, &message) == OCTO_ERR_OK &&
           (message.type == OCTO_MESSAGE_APPEND_REQUEST ||
            (message.type == OCTO_MESSAGE_FETCH_REQUEST &&
             message.fetch_request.index == OCTO_FETCH_ROLLED_BACK)) &&
           message.term == rollback_of(world, machine)->term && rollback_witnessed(world, machine);
}

void rollback_logged(struct octo_world *world, octo_node_id machine, const char *fields)
{
    static const char reason[] = "reason=unwelcome ";
    struct rollback *rollback = rollback_of(world, machine);
    char self[24];

    (void)snprintf(self, sizeof self, " of=%u ", replicas_of(world)->ids[machine]);
    if (strstr(fields, self) != nullptr &&
        rollback->disowned_in != world->hosts[machine].incarnation) {
        rollback->disowned_in = world->hosts[machine].incarnation;
        rollback->timers = 0;
    }
    if (strncmp(fields, reason, sizeof reason - 1) == 0 && strstr(fields, " node=1 ") != nullptr)
        rollback->refusal_at = world->now;
}

/* A fault may end a handshake before the member has shown its key, or the member's process. */
static bool is_refused(struct machine *machine)
{
    struct octo_world *const world = machine->world;
    const struct rollback *rollback = &machine->rollback;

    return rollback->refusal_at != 0 &&
           world->now < rollback->refusal_at + cluster_sizes(world)->redial_ns &&
           !harmed(world, 1u << machine->id | 1u << rollback->founder, HARM_ANY, rollback->since);
}

static void message_judge(struct machine *machine, const struct octo_event *event)
{
    struct octo_world *const world = machine->world;
    const struct rollback *rollback = &machine->rollback;
    struct octo_message message;

    if (event->kind != OCTO_EVENT_MESSAGE ||
        octo_message_decode(event->message.bytes, event->message.size,
                            replicas_of(world)->config.cluster_id, &message) != OCTO_ERR_OK)
        return;
    const octo_node_id sender = octo_oracles_node(replicas_of(world)->oracles, message.from);
    if (rollback->founder != 0) {
        if (rollback->running && is_refused(machine))
            BREACH(machine, CONFIG_SAFETY,
                   SAY_NODE " begins a second cluster, although its founder " SAY_NODE
                            " runs and refuses it",
                   machine->id, rollback->founder);
    } else if (((rollback->refusers & ~world->budget.impaired) >> sender & 1) != 0 &&
               directories_recorded(world, sender, machine->id)) {
        BREACH(machine, DURABLE_ACK,
               SAY_NODE " works with " SAY_NODE ", which knew another directory of it", machine->id,
               sender);
    }
}

static void timer_judge(struct machine *machine, const struct octo_node_view *view)
{
    struct rollback *rollback = &machine->rollback;

    if (rollback->disowned_in == machine->host->incarnation && rollback->running &&
        view->role != OCTO_ROLE_HALTED && view->term == 0 && view->last == 0 &&
        ++rollback->timers > 1)
        BREACH(machine, LIVENESS,
               SAY_NODE " knows that it was initialized again, and does not halt", machine->id);
}

static void step_judge(struct machine *machine, const struct octo_node_view *view)
{
    struct rollback *rollback = &machine->rollback;

    /* The copy may hold more than the node had in use, such as a snapshot that it was about to
     * install, or entries that it had failed to read. */
    if (!rollback->booted && view->role == OCTO_ROLE_FOLLOWER) {
        rollback->booted = true;
        rollback->last = octo_max_u64(rollback->last, view->last);
    }
    rollback->running = view->role != OCTO_ROLE_STARTING;
    if (rollback->halt == OCTO_ERR_ROLLED_BACK && view->role != OCTO_ROLE_HALTED)
        BREACH(machine, DURABLE_ACK,
               SAY_NODE " was halted as rolled back, and a restart clears that", machine->id);
    else if (view->durable > rollback->last && view->role == OCTO_ROLE_FOLLOWER)
        BREACH(machine, DURABLE_ACK,
               SAY_NODE " was rolled back to entry " SAY_ENTRY ", and catches up", machine->id,
               rollback->last);
}

void rollback_kernel_step(struct octo_world *world, octo_node_id machine, struct octo_node *node,
                          const struct octo_event *event, struct octo_effects *effects)
{
    const struct octo_event timer = {
        .kind = OCTO_EVENT_TIMER, .now = event->now, .wall = event->wall};
    const struct octo_event *delivered = hears(world, machine, event) ? event : &timer;
    const octo_node_id guarded = guard_place()->node;
    struct octo_host_node *host = &world->hosts[machine];
    struct octo_node_view view;

    message_judge(machine_of(world, machine), event);
    world->events++;
    guard_node(0);
    octo_node_step(node, delivered, effects);
    guard_node(guarded);
    octo_node_look(node, &view);
    host->halted = view.role == OCTO_ROLE_HALTED;
    host->formatted = host->formatted || view.role == OCTO_ROLE_FOLLOWER;
    if (event->kind == OCTO_EVENT_TIMER)
        timer_judge(machine_of(world, machine), &view);
    step_judge(machine_of(world, machine), &view);
}

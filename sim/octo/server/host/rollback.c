#include "sim/machine/guard.h"
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/state.h"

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
                                   .last = rollback->last};
    if (initialized)
        backups_erase(world, machine);
    else
        backups_copy_end(world, machine);
    *rollback = begun;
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

static void step_judge(struct machine *machine, const struct octo_node_view *view)
{
    struct rollback *rollback = &machine->rollback;

    /* The copy may hold more than the node had in use, such as a snapshot that it was about to
     * install, or entries that it had failed to read. */
    if (!rollback->booted && view->role == OCTO_ROLE_FOLLOWER) {
        rollback->booted = true;
        rollback->last = octo_max_u64(rollback->last, view->last);
    }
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

    world->events++;
    guard_node(0);
    octo_node_step(node, delivered, effects);
    guard_node(guarded);
    octo_node_look(node, &view);
    host->halted = view.role == OCTO_ROLE_HALTED;
    host->formatted = host->formatted || view.role == OCTO_ROLE_FOLLOWER;
    step_judge(machine_of(world, machine), &view);
}

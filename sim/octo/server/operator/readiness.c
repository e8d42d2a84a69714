/* A node that calls itself ready can acknowledge writes, and so can a majority of the others if it
 * says that it can be stopped. Both claims are compared with the kernels. */
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>

static bool can_follow(const struct octo_node *kernel, const struct octo_node_view *view)
{
    static const struct octo_machine unmeasured; /* No code of a user runs for this report. */
    struct octo_node_report report;

    octo_node_tell(kernel, &unmeasured, &report);
    return view->leader != 0 && report.disk == OCTO_DISK_STATE_GOOD;
}

void readiness_opened(struct octo_world *world, octo_node_id machine)
{
    struct process_watch *process = &operator_of(world)->processes[machine];
    const octo_node_id leader = replicas_leader(world);
    struct octo_node_view view;

    if (process->began_known)
        return;
    process->began_known = true;
    if (leader != 0 && leader != machine && replica_look(world, leader, &view)) {
        process->began_term = view.term;
        process->began_commit = view.commit;
    }
}

/* Every message that a process receives was sent after it began. A leader of an earlier term may
 * know of fewer commits. */
void readiness_judge(struct octo_world *world, octo_node_id machine)
{
    const struct process_watch *process = &operator_of(world)->processes[machine];
    const struct octo_server *server = cluster_server(world, machine);
    struct octo_node_view view;

    if (server == NULL || world->over || octo_server_unready(server) != NULL)
        return;
    octo_node_look(octo_server_kernel(server), &view);
    if (!can_follow(octo_server_kernel(server), &view))
        world_break(world, OCTO_PROPERTY_ADMINISTRATION, SAY_NODE " is ready, although %s", machine,
                    view.leader == 0 ? "it has no leader" : "it cannot write to its disk");
    else if (view.term >= process->began_term && view.applied < process->began_commit)
        world_break(world, OCTO_PROPERTY_ADMINISTRATION,
                    SAY_NODE " is ready with %" PRIu64 " of the %" PRIu64
                             " entries that were committed when it started",
                    machine, view.applied, process->began_commit);
    else
        return;
    world->over = true;
}

/* ---- can-stop -------------------------------------------------------------------------------- */

static void fitness_note(struct octo_world *world, struct request *request, octo_node_id machine)
{
    const struct octo_node *kernel = machine_kernel(world, machine);
    struct octo_node_view view;

    if (kernel == NULL || (request->fit >> machine & 1) != 0)
        return;
    octo_node_look(kernel, &view);
    if (view.durable >= request->commit && can_follow(kernel, &view))
        request->fit |= 1u << machine;
}

void can_stop_expect(struct octo_world *world, struct request *request)
{
    const struct octo_node *kernel = machine_kernel(world, request->command.machine);
    struct octo_node_view view = {.commit = 0};

    if (kernel != NULL)
        octo_node_look(kernel, &view);
    request->commit = view.commit;
    operator_of(world)->poll = request;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        fitness_note(world, request, machine);
}

void can_stop_stepped(struct octo_world *world, octo_node_id machine)
{
    struct operator_state *state = operator_of(world);
    struct request *request = state->poll;
    struct octo_node_view view;

    if (request->socket == NULL) {
        state->poll = NULL;
        return;
    }
    if (machine == request->command.machine) { /* A kernel that restarts forgets its commits. */
        octo_node_look(machine_kernel(world, machine), &view);
        request->commit = octo_min_u64(request->commit, view.commit);
    }
    fitness_note(world, request, machine);
}

void can_stop_judge(struct octo_world *world, struct request *request)
{
    const octo_node_id asked = request->command.machine;
    struct octo_members members;
    uint32_t fit = 0;

    if (!request->answer.ok || request->command.aside)
        return;
    octo_node_members(machine_kernel(world, asked), &members);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        fitness_note(world, request, machine);
        if (machine != asked && (request->fit >> machine & 1) != 0)
            fit |= octo_members_find(&members, replicas_of(world)->ids[machine]);
    }
    if (!octo_members_majority(&members, fit))
        request_fail(world, request,
                     "agrees, although only %u of %u voters could have gone on without it",
                     octo_members_count(fit & members.voters), octo_members_count(members.voters));
}

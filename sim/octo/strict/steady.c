/* The check `no-timeout` is off for many seconds after a fault, and `admin-result` until this step.
 * It gives them cases that nothing excuses. It comes after the failover and the divergence, so some
 * servers have just restarted and all have seen the leader change.
 *
 * Each member in turn gets a write, a read, the command `snapshot`, and a command that it has to
 * forward to the leader. */
#include "sim/octo/server/operator/state.h"
#include "sim/octo/strict/strict.h"
#include "sim/workload/clients.h"

#include <stdio.h>

#define HAND_OVER_TIMEOUTS 4u /* A transfer and the election that may follow it end by then. */
/* No cluster assigns this ID, so the leader's kernel refuses to promote it. */
#define UNKNOWN_ID         (1000u * OCTO_NODES_MAX + 1u)

enum { SEND_WRITE, SEND_READ, SEND_SNAPSHOT, SEND_FORWARDED, SEND_COUNT };

bool strict_undisturbed(const struct octo_world *world, octo_time_ns sent)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const octo_time_ns since = replicas->strict.steady.since;

    if (since == 0 || sent < since || !leaders_judged(world))
        return false;
    return replicas->handed_over_at == 0 ||
           deadline_of(world, 0, replicas->handed_over_at,
                       HAND_OVER_TIMEOUTS * replicas->config.election_timeout_ns)
                   .latest < since;
}

static void command_send(struct octo_world *world, const struct command *command)
{
    if (request_send(world, command))
        replicas_of(world)->strict.steady.command =
            operator_of(world)->processes[command->machine].requests;
}

/* A snapshot may find damage of any age on a disk that is allowed to lose data. */
static void send(struct octo_world *world, octo_node_id id, uint32_t what)
{
    struct octo_clients *const clients = world->clients;

    if (what <= SEND_READ && clients->probe.count < PROBES_MAX)
        clients_probe(world, clients->probe.client, id, what == SEND_READ,
                      replicas_of(world)->strict.bits);
    else if (what == SEND_SNAPSHOT && !budget_allows_loss(world, id))
        command_send(world, &(const struct command){.verb = VERB_SNAPSHOT, .machine = id});
    else if (what == SEND_FORWARDED && id != replicas_leader(world))
        command_send(world, &(const struct command){.verb = VERB_PROMOTE,
                                                    .machine = id,
                                                    .id = UNKNOWN_ID + id,
                                                    .forward = true});
}

/* Under faults, a server may also refuse to forward a command, or lose the leader's answer. */
static void forwarded_judge(struct octo_world *world, const struct request *request)
{
    if (request->command.forward && !request->shadowed &&
        strict_undisturbed(world, request->sent) &&
        (!request->decided || request->answer.code != request->status))
        request_suspect(world, request,
                        "does not pass on the leader's answer, although nothing fails");
}

enum strict_result strict_steady(struct octo_world *world, bool first, char *why, size_t size)
{
    struct strict_steady *const steady = &replicas_of(world)->strict.steady;

    if (first)
        *steady = (struct strict_steady){.since = world->now};
    while (!world->over && clients_done(world) &&
           (steady->command == NULL || steady->command->socket == NULL)) {
        const octo_node_id id = steady->sent / SEND_COUNT + 1;
        if (steady->command != NULL)
            forwarded_judge(world, steady->command);
        steady->command = NULL;
        if (id > world->options.node_count)
            return strict_undisturbed(world, steady->since) ? STRICT_DONE : STRICT_NOT_JUDGED;
        strict_progress(world);
        if ((strict_members(world) >> id & 1) != 0)
            send(world, id, steady->sent % SEND_COUNT);
        steady->sent++;
    }
    (void)snprintf(why, size, SAY_NODE " does not answer %s", (steady->sent - 1) / SEND_COUNT + 1,
                   steady->command != NULL ? "the operator" : "a client");
    return STRICT_WAITS;
}

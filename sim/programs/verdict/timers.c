/* A program that Linux's own timers would rescue is not stuck for ever. */
#include "sim/programs/verdict/verdict.h"
#include "sim/world/socket.h"

#include <inttypes.h>

#define WAIT_MOST_NS (600 * OCTO_SECOND) /* after the faults */

static const struct socket *rescue_of(const struct octo_world *world, uint32_t computer)
{
    return sockets_rescue(world, computer != 0 ? network_actor(computer) : 0);
}

static const char *owner_name(const struct octo_world *world, const struct socket *socket)
{
    return linux_name(run_of(world)->model, network_computer(socket->actor));
}

static void undecided(struct octo_world *world, const struct socket *socket, const char *failure)
{
    const uint64_t seconds = (socket->tcp.timer.due - world->quiet_since) / (uint64_t)OCTO_SECOND;

    (void)operations_refuse(
        world,
        "%s while %s has a connection that was lost; a program that waits on it would be stuck for "
        "%" PRIu64 " minutes, because its TCP keep-alive fires %" PRIu64
        " s after the faults; a lower %s on that socket shortens this, and so does a timeout%s",
        failure, owner_name(world, socket), (seconds + 30) / 60, seconds,
        socket->tcp.probes == 0 ? "TCP_KEEPIDLE" : "TCP_KEEPINTVL",
        socket->stream->forgotten
            ? "; if nothing waits on it, add 'connection-lost: off' under 'faults'"
            : "");
}

bool timers_are_pending(const struct octo_world *world)
{
    return rescue_of(world, 0) != NULL;
}

static bool rescue_await(struct octo_world *world, uint32_t computer, const char *failure)
{
    const struct socket *const socket = rescue_of(world, computer);
    struct judgement *const judgement = run_of(world)->judgement;

    if (socket == NULL)
        return false;
    if (socket->tcp.timer.due > world->quiet_since + WAIT_MOST_NS) {
        if (operations_judge(world))
            undecided(world, socket, failure);
        return true;
    }
    judgement->rescued_at = octo_max_u64(judgement->rescued_at, socket->tcp.timer.due);
    text_request(world, 0, "recover",
                 "waits for a TCP keep-alive of %s, which fires at %" PRIu64 " ms",
                 owner_name(world, socket), socket->tcp.timer.due / (uint64_t)OCTO_MS);
    return true;
}

bool timers_await(struct octo_world *world, uint32_t computer)
{
    return rescue_await(world, computer, "the programs have not recovered");
}

bool timers_excuse(struct octo_world *world, const char *failure)
{
    return rescue_await(world, 0, failure);
}

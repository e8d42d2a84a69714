/* The timers and the receive window of TCP, with the constants of Linux 6.1.
 *
 * Acknowledgements are no packets. A packet counts as acknowledged if the way back is open when it
 * arrives. Otherwise, or if it cannot arrive, its sender is *unanswered*: it sends nothing new, and
 * retransmits at growing intervals until both ways are open or it gives up. So a stream resumes at
 * the next retransmission after a partition, not at its end.
 *
 * A slow link loses nothing. While it holds a packet, or the way back, the sender is *late*: it
 * goes on sending, but it gives up as an unanswered one does. Its bytes then arrive all the same.
 *
 * Packets that are in the queue of their receiver stand for the sender's buffer too. When the
 * sender is gone, only those that had left it can still arrive.
 */
#include "sim/faults/exempt.h"
#include "sim/world/stream.h"

#define SYN_TIMEOUT_NS     OCTO_SECOND
#define TIMEOUT_MAX_NS     (120 * OCTO_SECOND)
#define GIVES_UP_NS        (924600 * OCTO_MS) /* tcp_retries2 = 15 */
#define ORPHAN_GIVES_UP_NS (102200 * OCTO_MS) /* tcp_orphan_retries, in effect 8 */
#define ORPHAN_BLOCKED_NS  (324600 * OCTO_MS) /* until its probes are TIMEOUT_MAX_NS apart */
#define TIME_WAIT_NS       (60 * OCTO_SECOND)
#define FLIGHT_BYTES       14480u /* the initial congestion window */

static const struct socket_kernel *kernel_of(const struct octo_world *world)
{
    return world->sockets->rules.kernel;
}

static bool path_is_open(const struct octo_world *world, const struct socket *socket)
{
    return !socket_is_unreachable(world, socket) && !socket_is_unreachable(world, socket->other);
}

enum tcp_phase socket_tcp_phase(const struct socket *socket)
{
    const struct tcp *const tcp = &socket->tcp;

    if (tcp->connecting)
        return TCP_PHASE_SYN_SENT;
    if (!socket->shut || socket->stream->broken)
        return socket->ended ? TCP_PHASE_CLOSE_WAIT : TCP_PHASE_ESTABLISHED;
    const bool acknowledged =
        tcp->fin_arrived && tcp->unanswered_since == OCTO_NEVER && tcp->late_since == OCTO_NEVER;
    if (!socket->ended)
        return acknowledged ? TCP_PHASE_FIN_WAIT_2 : TCP_PHASE_FIN_WAIT_1;
    if (!tcp->shut_first)
        return acknowledged ? TCP_PHASE_CLOSED : TCP_PHASE_LAST_ACK;
    return acknowledged ? TCP_PHASE_TIME_WAIT : TCP_PHASE_CLOSING;
}

/* ---- Deadlines ------------------------------------------------------------------------------- */

/* Returns since when the socket has waited for an answer or for a window, or OCTO_NEVER. */
static octo_time_ns waits_since(const struct tcp *tcp)
{
    return octo_min_u64(tcp->unanswered_since, tcp->blocked_since);
}

/* Linux counts TCP_USER_TIMEOUT from the first retransmission, or from the first SYN. */
static octo_time_ns user_deadline(const struct tcp *tcp)
{
    if (tcp->limits.user_timeout_ns == 0 || waits_since(tcp) == OCTO_NEVER)
        return OCTO_NEVER;
    return waits_since(tcp) + (tcp->connecting ? 0 : TCP_RETRANSMIT_NS) +
           tcp->limits.user_timeout_ns;
}

static octo_time_ns patience_ns(const struct tcp *tcp)
{
    return tcp->orphaned_at != OCTO_NEVER ? ORPHAN_GIVES_UP_NS : GIVES_UP_NS;
}

static octo_time_ns late_deadline(const struct tcp *tcp)
{
    const octo_time_ns user_ns = tcp->limits.user_timeout_ns;

    if (tcp->late_since == OCTO_NEVER)
        return OCTO_NEVER;
    return tcp->late_since + (user_ns != 0 ? TCP_RETRANSMIT_NS + user_ns : patience_ns(tcp));
}

/* Returns when a socket that waits for no answer has to act. */
static octo_time_ns idle_deadline(const struct octo_world *world, const struct socket *socket)
{
    const struct tcp *const tcp = &socket->tcp;
    const enum tcp_phase phase = socket_tcp_phase(socket);

    if (phase == TCP_PHASE_CLOSED)
        return world->now;
    if (phase == TCP_PHASE_TIME_WAIT)
        return tcp->heard_at + TIME_WAIT_NS;
    if (phase == TCP_PHASE_FIN_WAIT_2 && tcp->orphaned_at != OCTO_NEVER)
        return octo_max_u64(tcp->heard_at, tcp->orphaned_at) + tcp->limits.fin_wait_ns;
    if (tcp->limits.keep_idle_ns == 0)
        return OCTO_NEVER;
    return tcp->probes == 0 ? tcp->heard_at + tcp->limits.keep_idle_ns
                            : tcp->probed_at + tcp->limits.keep_interval_ns;
}

static void schedule(struct octo_world *world, struct socket *socket)
{
    struct tcp *const tcp = &socket->tcp;

    if (socket->handler == NULL)
        return;
    octo_time_ns due = octo_min_u64(tcp->late_until, late_deadline(tcp));
    if (waits_since(tcp) != OCTO_NEVER)
        due = octo_min_u64(due, octo_min_u64(tcp->retry_at, user_deadline(tcp)));
    else if (tcp->late_since == OCTO_NEVER)
        due = octo_min_u64(due, idle_deadline(world, socket));
    timer_set(world, &tcp->timer, due);
}

static void back_off(const struct octo_world *world, struct tcp *tcp)
{
    const octo_time_ns first = tcp->connecting ? SYN_TIMEOUT_NS : TCP_RETRANSMIT_NS;

    tcp->retry_at =
        world->now + octo_min_u64(first << octo_min_u64(tcp->retries, 16), TIMEOUT_MAX_NS);
}

/* Begins one of the two waits of waits_since, unless it has begun. */
static void wait_begin(struct octo_world *world, struct socket *socket, octo_time_ns *since)
{
    struct tcp *const tcp = &socket->tcp;

    if (socket->handler == NULL || *since != OCTO_NEVER)
        return;
    if (waits_since(tcp) == OCTO_NEVER) {
        tcp->retries = 0;
        back_off(world, tcp);
    }
    *since = world->now;
    schedule(world, socket);
}

static void heard(const struct octo_world *world, struct tcp *tcp)
{
    tcp->heard_at = world->now;
    tcp->probes = 0;
}

/* ---- Slow links ------------------------------------------------------------------------------ */

/* Returns when the answer to what a socket sends now gets past a slow link, or 0 without one. */
static octo_time_ns answer_held_until(const struct octo_world *world, const struct socket *socket)
{
    return octo_max_u64(middlebox_acks_held_until(world, socket->other),
                        middlebox_acks_held_until(world, socket));
}

/* What the socket has sent at `since` is acknowledged at `until`. This returns false if that is 0.
 */
static bool late_begin(struct octo_world *world, struct socket *socket, octo_time_ns since,
                       octo_time_ns until)
{
    struct tcp *const tcp = &socket->tcp;

    if (until == 0 || socket->handler == NULL || tcp->connecting || socket->stream->severed)
        return false;
    tcp->late_until = tcp->late_since != OCTO_NEVER ? octo_max_u64(tcp->late_until, until) : until;
    tcp->late_since = octo_min_u64(tcp->late_since, since);
    schedule(world, socket);
    return true;
}

/* Returns until when a later fault of a slow link goes on holding the awaited answer, or 0. The way
 * to the peer matters only while the packet that has made the socket late is still on it. */
static octo_time_ns late_prolonged(const struct octo_world *world, const struct socket *socket)
{
    const struct packet *const oldest = socket->other->first;

    if (oldest != NULL && oldest->arrives <= socket->tcp.late_since)
        return answer_held_until(world, socket);
    return middlebox_acks_held_until(world, socket);
}

/* The link lets the answer pass, unless another fault has come since. */
static void late_end(struct octo_world *world, struct socket *socket)
{
    struct tcp *const tcp = &socket->tcp;
    const octo_time_ns since = tcp->late_since;

    tcp->late_since = tcp->late_until = OCTO_NEVER;
    if (path_is_open(world, socket) && (since != OCTO_NEVER || socket->other->handler != NULL)) {
        heard(world, tcp);
    } else if (path_is_open(world, socket)) {
        socket_signal(world, socket->other, PACKET_RESET);
    } else if (since != OCTO_NEVER) {
        wait_begin(world, socket, &tcp->unanswered_since);
        tcp->unanswered_since = octo_min_u64(tcp->unanswered_since, since);
    }
    schedule(world, socket);
    if (socket->writable != NULL)
        socket->writable(world, socket->context);
}

/* ---- Timeouts -------------------------------------------------------------------------------- */

static void end(struct octo_world *world, struct socket *socket, enum socket_ending ending,
                bool timed_out)
{
    void *const context = socket->context;

    if (timed_out && socket->tcp.late_until != OCTO_NEVER) {
        harms_link(world, socket->machine, socket->other->machine, socket->tcp.late_until);
        harms_link(world, socket->other->machine, socket->machine, socket->tcp.late_until);
    }
    socket_close(world, socket, ending);
    kernel_of(world)->ended(world, context, timed_out);
}

static bool gives_up(const struct octo_world *world, const struct tcp *tcp)
{
    if (world->now >= user_deadline(tcp))
        return true;
    if (tcp->connecting)
        return tcp->retries >= tcp->limits.syn_retries;
    if (tcp->limits.user_timeout_ns != 0)
        return false;
    if (tcp->unanswered_since == OCTO_NEVER)
        return tcp->orphaned_at != OCTO_NEVER &&
               world->now - tcp->blocked_since >= ORPHAN_BLOCKED_NS;
    return world->now - tcp->unanswered_since >= patience_ns(tcp);
}

/* Sends again what is unanswered, or probes a closed window. */
static void retransmit(struct octo_world *world, struct socket *socket)
{
    struct socket *const peer = socket->other;
    struct tcp *const tcp = &socket->tcp;

    if (tcp->connecting) {
        if (peer->handler == NULL && peer->first == NULL)
            socket_signal(world, socket, PACKET_SYN);
    } else if (middlebox_refuses(world, socket)) {
        return;
    } else if (!path_is_open(world, socket)) {
        wait_begin(world, socket, &tcp->unanswered_since);
    } else if (peer->handler == NULL) {
        if (middlebox_acks_held_until(world, peer) == 0)
            socket_signal(world, peer, PACKET_RESET);
    } else {
        const octo_time_ns since = octo_min_u64(tcp->unanswered_since, world->now);
        tcp->unanswered_since = OCTO_NEVER;
        if (!late_begin(world, socket, since, answer_held_until(world, socket)))
            heard(world, tcp);
        peer->stalled = false;
        if (peer->first != NULL) {
            peer->first->arrives =
                octo_max_u64(peer->first->arrives, world->now + socket_latency_ns(world, socket));
            timer_set(world, &peer->timer, peer->first->arrives);
        }
    }
}

/* Returns false if the peer has been silent for too long. */
static bool keep_alive(struct octo_world *world, struct socket *socket)
{
    struct tcp *const tcp = &socket->tcp;
    const octo_time_ns patience = tcp->limits.user_timeout_ns;

    if (patience != 0 ? tcp->probes > 0 && world->now - tcp->heard_at >= patience
                      : tcp->probes >= tcp->limits.keep_probes)
        return false;
    tcp->probes++;
    tcp->probed_at = world->now;
    if (middlebox_refuses(world, socket) || !path_is_open(world, socket))
        return true;
    if (answer_held_until(world, socket) != 0)
        tcp->late_until = octo_min_u64(tcp->late_until, answer_held_until(world, socket));
    else if (socket->other->handler == NULL)
        socket_signal(world, socket->other, PACKET_RESET);
    else
        heard(world, tcp);
    return true;
}

static void expire(struct octo_world *world, void *context)
{
    struct socket *const socket = context;
    struct tcp *const tcp = &socket->tcp;
    const enum tcp_phase phase = socket_tcp_phase(socket);

    octo_assert(socket->handler != NULL);
    if (world->now >= tcp->late_until) {
        tcp->late_until = late_prolonged(world, socket);
        if (tcp->late_until != 0)
            schedule(world, socket);
        else
            late_end(world, socket);
        return;
    }
    if (world->now >= late_deadline(tcp) ||
        (waits_since(tcp) != OCTO_NEVER && gives_up(world, tcp))) {
        end(world, socket, SOCKET_VANISH, true);
        return;
    }
    if (waits_since(tcp) != OCTO_NEVER) {
        tcp->retries++;
        back_off(world, tcp);
        retransmit(world, socket);
    } else if (phase == TCP_PHASE_CLOSED || phase == TCP_PHASE_TIME_WAIT ||
               (phase == TCP_PHASE_FIN_WAIT_2 && tcp->orphaned_at != OCTO_NEVER)) {
        end(world, socket, SOCKET_VANISH, false);
        return;
    } else if (!keep_alive(world, socket)) {
        end(world, socket, SOCKET_RESET, true);
        return;
    }
    schedule(world, socket);
}

/* The wait for a retransmission is a part of the fault that caused it. So it exempts checks as that
 * fault does, and ends when all faults do. */
void socket_tcp_path_changed(struct octo_world *world, struct socket *socket)
{
    if (socket->handler != NULL && socket->tcp.late_until != OCTO_NEVER && world_healed(world))
        late_end(world, socket);
    middlebox_heal(world, socket);
    if (socket->handler == NULL || socket->tcp.unanswered_since == OCTO_NEVER ||
        socket->stream->path == STREAM_LOCAL || !path_is_open(world, socket))
        return;
    if (world_rests(world)) {
        retransmit(world, socket);
        schedule(world, socket);
    } else {
        harms_link(world, socket->machine, socket->other->machine, socket->tcp.retry_at);
    }
}

/* ---- Packets --------------------------------------------------------------------------------- */

static uint32_t window_of(const struct octo_world *world, const struct socket *socket)
{
    return socket->handler != NULL ? kernel_of(world)->window(socket) : UINT32_MAX;
}

/* Drops the packets to a socket that have not left their sender, or would have to leave it again.
 */
static void unsent_drop(struct octo_world *world, struct socket *to, uint32_t flight_bytes)
{
    uint32_t left = (uint32_t)octo_min_u64(window_of(world, to), flight_bytes);
    struct packet *previous = NULL;

    for (struct packet *packet = to->first; packet != NULL; packet = previous->next) {
        if (to->stalled || packet->resent || (packet->size > 0 && left == 0))
            break;
        if (packet->size > left)
            socket_packet_split(world, to, previous, left);
        previous = previous != NULL ? previous->next : to->first;
        left -= previous->size;
    }
    socket_packets_drop(world, to, previous);
}

/* A packet of a sender that cannot send it again either arrives or is lost. */
static bool orphan_is_lost(struct octo_world *world, struct socket *to)
{
    if (!socket_is_unreachable(world, to) ||
        (to->stream->broken && to->first->kind == PACKET_RESET))
        return false;
    socket_packets_drop(world, to, NULL);
    if (to->stream->broken)
        socket_signal(world, to->other, PACKET_RESET);
    return true;
}

static bool window_is_closed(struct octo_world *world, struct socket *to)
{
    struct socket *const from = to->other;
    const uint32_t window = window_of(world, to);

    if (to->first->size > 0 && window == 0) {
        wait_begin(world, from, &from->tcp.blocked_since);
        return true;
    }
    if (to->first->size > window)
        socket_packet_split(world, to, NULL, window);
    from->tcp.blocked_since = OCTO_NEVER;
    return false;
}

/* A host may lose its power after it has accepted a SYN, and accept the repeated one in its next
 * boot. Only one of the two can be the peer, so what the earlier boot has sent is lost. */
static void earlier_boot_drop(struct octo_world *world, struct socket *to)
{
    const struct packet *latest = to->first;

    for (const struct packet *packet = latest; packet != NULL && packet->kind != PACKET_RESET;
         packet = packet->next)
        latest = packet->kind == PACKET_ACCEPT ? packet : latest;
    while (to->first != latest)
        socket_packet_lose(world, to, socket_packet_pop(to));
}

bool socket_tcp_holds_up(struct octo_world *world, struct socket *to)
{
    struct socket *const from = to->other;

    if (to->first->kind == PACKET_ACCEPT && to->handler != NULL)
        earlier_boot_drop(world, to);
    if (to->first->arrives > world->now) {
        timer_set(world, &to->timer, to->first->arrives);
        return true;
    }
    if (to->refused)
        return false;
    if (middlebox_holds_up(world, to)) {
        if (to->first != NULL && to->first->kind != PACKET_RESET)
            (void)late_begin(world, from, world->now, middlebox_acks_held_until(world, to));
        return true;
    }
    if (to->first->kind == PACKET_SYN) {
        if (path_is_open(world, to) && !kernel_of(world)->overflows(world, to))
            return false;
        socket_packets_drop(world, to, NULL);
        return true;
    }
    if (from->handler == NULL || to->stream->broken)
        return orphan_is_lost(world, to);
    const octo_time_ns since = from->tcp.unanswered_since;
    to->stalled |= socket_is_unreachable(world, to) ||
                   (since != OCTO_NEVER && world->now - since >= TCP_RETRANSMIT_NS);
    if (to->stalled)
        wait_begin(world, from, &from->tcp.unanswered_since);
    return to->stalled || window_is_closed(world, to);
}

void socket_tcp_delivered(struct octo_world *world, struct socket *to, enum packet_kind kind)
{
    struct socket *const from = to->other;

    if (kind == PACKET_SYN || kind == PACKET_RESET)
        return;
    heard(world, &to->tcp);
    if (from->first == NULL && from->handler != NULL) /* The packet acknowledges all. */
        to->tcp.unanswered_since = OCTO_NEVER;
    if (kind == PACKET_ACCEPT) {
        to->tcp.connecting = false;
        to->tcp.unanswered_since = OCTO_NEVER;
    } else if (kind == PACKET_FIN) {
        to->ended = from->tcp.fin_arrived = true;
        to->tcp.shut_first = to->shut;
    }
    if (to->handler == NULL || socket_is_unreachable(world, from)) {
        wait_begin(world, from, &from->tcp.unanswered_since);
    } else {
        from->tcp.unanswered_since = OCTO_NEVER;
        if (!late_begin(world, from, world->now, middlebox_acks_held_until(world, from)))
            heard(world, &from->tcp);
    }
    schedule(world, to);
    schedule(world, from);
}

/* ---- The life of a socket -------------------------------------------------------------------- */

void socket_tcp_open(struct octo_world *world, struct socket *socket)
{
    struct tcp *const tcp = &socket->tcp;

    *tcp = (struct tcp){.heard_at = world->now,
                        .unanswered_since = OCTO_NEVER,
                        .blocked_since = OCTO_NEVER,
                        .late_since = OCTO_NEVER,
                        .late_until = OCTO_NEVER,
                        .orphaned_at = OCTO_NEVER,
                        .connecting = socket == socket->stream->ends};
    timer_init(&tcp->timer, expire, socket, ~socket->timer.name);
    if (tcp->connecting)
        wait_begin(world, socket, &tcp->unanswered_since);
}

void socket_tcp_closed(struct octo_world *world, struct socket *socket)
{
    timer_set(world, &socket->tcp.timer, OCTO_NEVER);
    if (!socket->stream->broken && !socket->stream->severed && !socket->other->refused)
        unsent_drop(world, socket->other, FLIGHT_BYTES);
}

void socket_tcp_broken(struct octo_world *world, struct stream *stream)
{
    stream->broken = true;
    unsent_drop(world, &stream->ends[0], UINT32_MAX);
    unsent_drop(world, &stream->ends[1], UINT32_MAX);
}

void socket_tcp_limit(struct octo_world *world, struct socket *socket,
                      const struct tcp_limits *limits)
{
    octo_assert(socket->handler != NULL);
    if (socket->tcp.limits.keep_idle_ns == 0 && limits->keep_idle_ns != 0)
        heard(world, &socket->tcp);
    socket->tcp.limits = *limits;
    schedule(world, socket);
}

void socket_tcp_orphan(struct octo_world *world, struct socket *socket)
{
    octo_assert(socket->handler != NULL);
    octo_assert(!socket->tcp.connecting);
    socket->tcp.orphaned_at = world->now;
    socket_shutdown(world, socket);
    schedule(world, socket);
}

/* The new window has to reach the sender before its bytes leave. */
void socket_tcp_window_opened(struct octo_world *world, struct socket *socket)
{
    struct socket *const from = socket->other;

    if (socket->first == NULL || from->tcp.blocked_since == OCTO_NEVER)
        return;
    from->tcp.blocked_since = OCTO_NEVER;
    schedule(world, from);
    socket->first->arrives = world->now + 2 * socket_latency_ns(world, from);
    timer_set(world, &socket->timer, socket->first->arrives);
}

void socket_tcp_settle(struct octo_world *world, struct stream *stream)
{
    for (bool busy = stream->path == STREAM_LOCAL; busy;) {
        busy = socket_arrive(world, &stream->ends[0]) || socket_arrive(world, &stream->ends[1]);
        for (struct socket *socket = stream->ends; !busy && socket < stream->ends + 2; socket++) {
            busy = socket->handler != NULL && socket_tcp_phase(socket) == TCP_PHASE_CLOSED;
            if (busy)
                end(world, socket, SOCKET_VANISH, false);
        }
    }
}

/* What the boxes between two computers do to TCP streams: a NAT forgets one, a proxy closes one in
 * the middle of a write, a firewall resets one, and a queue holds the packets of one direction. */
#include "sim/faults/exempt.h"
#include "sim/world/stream.h"

static bool link_has(struct socket_link link, uint8_t from, uint8_t to)
{
    return link.from == from && (link.to == 0 || link.to == to);
}

static bool is_open(const struct socket *end)
{
    return end->handler != NULL && !end->tcp.connecting && end->tcp.orphaned_at == OCTO_NEVER;
}

static bool is_sound(const struct stream *stream)
{
    return stream->path != STREAM_LOCAL && !stream->lost && !stream->broken && !stream->severed &&
           is_open(&stream->ends[0]) && is_open(&stream->ends[1]);
}

/* Returns the receiving end of a sound stream on a link, or NULL. */
static struct socket *receiver_of(struct stream *stream, struct socket_link link)
{
    for (struct socket *end = stream->ends; is_sound(stream) && end < stream->ends + 2; end++) {
        if (link_has(link, end->other->actor, end->actor))
            return end;
    }
    return NULL;
}

/* ---- Choosing -------------------------------------------------------------------------------- */

bool sockets_link_pick(const struct octo_world *world, uint64_t bits, bool idle,
                       bool (*allows)(const struct octo_world *world, uint8_t actor),
                       struct socket_link *link)
{
    const bool idlest = idle && bits % 3 != 0;
    const struct stream *picked = NULL;
    uint64_t count = 0;

    for (const struct stream *stream = world->sockets->streams; stream != NULL;
         stream = stream->next) {
        if (!is_sound(stream) || !allows(world, stream->ends[0].actor) ||
            !allows(world, stream->ends[1].actor))
            continue;
        count++;
        if (picked == NULL || (idlest ? stream->active_at < picked->active_at
                                      : octo_range(octo_mix(bits + count), count) == 0))
            picked = stream;
    }
    *link = picked != NULL ? (struct socket_link){picked->ends[0].actor, picked->ends[1].actor}
                           : world->sockets->last_link;
    return link->from != 0 && allows(world, link->from) && allows(world, link->to);
}

uint32_t sockets_count(const struct octo_world *world, struct socket_link link)
{
    uint32_t count = 0;

    for (struct stream *stream = world->sockets->streams; stream != NULL; stream = stream->next)
        count += receiver_of(stream, link) != NULL;
    return count;
}

/* Returns the receiver on a link that has been idle longest or shortest, among those that are not
 * held until `until`. */
static struct socket *receiver_pick(const struct octo_world *world, struct socket_link link,
                                    bool idlest, octo_time_ns until)
{
    struct socket *picked = NULL;

    for (struct stream *stream = world->sockets->streams; stream != NULL; stream = stream->next) {
        struct socket *const end = receiver_of(stream, link);
        if (end != NULL && end->held_until < until &&
            (picked == NULL || (stream->active_at < picked->stream->active_at) == idlest))
            picked = end;
    }
    return picked;
}

static void rule_add(struct octo_world *world, struct link_rule rule)
{
    world->sockets->link_rules[world->sockets->link_rule_count++ % LINK_RULES] = rule;
}

static uint32_t rule_count(const struct octo_world *world)
{
    return world_healed(world)
               ? 0
               : (uint32_t)octo_min_u64(world->sockets->link_rule_count, LINK_RULES);
}

/* ---- A connection is forgotten --------------------------------------------------------------- */

void sockets_forget(struct octo_world *world, struct socket_link link, uint32_t most)
{
    for (struct socket *end;
         most > 0 && (end = receiver_pick(world, link, true, OCTO_NEVER)) != NULL; most--) {
        end->stream->lost = end->stream->forgotten = true;
        harms_link(world, end->machine, end->other->machine, world->swarm.faults_end_ns);
        harms_link(world, end->other->machine, end->machine, world->swarm.faults_end_ns);
    }
}

bool middlebox_refuses(struct octo_world *world, struct socket *from)
{
    if (!from->stream->forgotten || !world_rests(world))
        return false;
    if (from->handler != NULL && !from->refused) {
        from->refused = true;
        socket_packets_drop(world, from, NULL);
        socket_packet_add(world, from, world->now + socket_latency_ns(world, from), PACKET_RESET,
                          NULL, 0);
    }
    return true;
}

static bool is_half_open(const struct socket *end)
{
    return !is_open(end->other) && socket_tcp_phase(end) == TCP_PHASE_ESTABLISHED;
}

const struct socket *sockets_rescue(const struct octo_world *world, uint8_t actor)
{
    const struct socket *first = NULL;

    for (const struct stream *stream = world->sockets->streams; stream != NULL;
         stream = stream->next) {
        for (const struct socket *end = stream->ends; end < stream->ends + 2; end++) {
            if (is_open(end) && end->tcp.timer.due != OCTO_NEVER &&
                (actor == 0 ? stream->forgotten
                            : end->actor == actor && (stream->forgotten || is_half_open(end))) &&
                (first == NULL || end->tcp.timer.due < first->tcp.timer.due))
                first = end;
        }
    }
    return first;
}

bool sockets_await_answer(const struct octo_world *world, uint8_t actor)
{
    for (struct stream *stream = world->sockets->streams; stream != NULL; stream = stream->next) {
        const struct socket *const peer = receiver_of(stream, (struct socket_link){actor, 0});
        if (peer != NULL && peer->other->awaits)
            return true;
    }
    return false;
}

/* ---- A connection is cut --------------------------------------------------------------------- */

void sockets_cut_next(struct octo_world *world, struct socket_link link, uint32_t size,
                      uint64_t bits)
{
    rule_add(world, (struct link_rule){.link = link, .cuts = true, .size = size, .bits = bits});
}

static void sever(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                  uint32_t size)
{
    const octo_time_ns arrives = world->now + socket_latency_ns(world, from);

    from->stream->severed = true;
    harms_link(world, from->machine, from->other->machine, arrives);
    world->sockets->rules.kernel->severed(world, from, size);
    if (size > 0)
        socket_packet_add(world, from->other, arrives, PACKET_DATA, bytes, size);
    socket_packet_add(world, from->other, arrives, PACKET_FIN, NULL, 0);
    socket_packet_add(world, from, arrives, PACKET_FIN, NULL, 0);
}

bool middlebox_takes(struct octo_world *world, struct socket *from, const uint8_t *bytes,
                     uint32_t size)
{
    from->awaits = true;
    if (from->stream->severed) {
        socket_packet_add(world, from, world->now + socket_latency_ns(world, from), PACKET_RESET,
                          NULL, 0);
        return true;
    }
    if (!is_sound(from->stream))
        return false;
    world->sockets->last_link = (struct socket_link){from->actor, from->other->actor};
    for (uint32_t i = 0; i < rule_count(world); i++) {
        struct link_rule *const rule = &world->sockets->link_rules[i];
        if (!rule->cuts || !link_has(rule->link, from->actor, from->other->actor))
            continue;
        rule->cuts = false;
        sever(world, from, bytes,
              (uint32_t)octo_min_u64(size - 1, rule->size != 0
                                                   ? rule->size
                                                   : 1 + rule->bits % octo_max_u64(size - 1, 1)));
        return true;
    }
    return false;
}

/* ---- A connection is reset ------------------------------------------------------------------- */

/* The other end of `socket` gets the reset. */
static void reset_send(struct octo_world *world, struct socket *socket)
{
    harms_link(world, socket->machine, socket->other->machine,
               world->now + socket_latency_ns(world, socket));
    socket_tcp_broken(world, socket->stream);
    socket_signal(world, socket, PACKET_RESET);
    socket->shut = socket->other->shut = true;
}

void sockets_reset(struct octo_world *world, struct socket_link link, uint32_t most,
                   octo_time_ns until)
{
    if (until > world->now)
        rule_add(world, (struct link_rule){.link = link, .resets_until = until});
    for (struct socket *end;
         most > 0 && (end = receiver_pick(world, link, false, OCTO_NEVER)) != NULL; most--) {
        reset_send(world, end);
        socket_signal(world, end->other, PACKET_RESET);
    }
}

bool socket_resets_repeat(const struct octo_world *world, const struct socket *socket)
{
    for (uint32_t i = 0; i < rule_count(world); i++) {
        const struct link_rule *const rule = &world->sockets->link_rules[i];
        if (world->now < rule->resets_until &&
            link_has(rule->link, socket->actor, socket->other->actor))
            return true;
    }
    return false;
}

bool socket_can_reset(const struct socket *socket)
{
    const struct stream *const stream = socket->stream;

    return stream->path != STREAM_LOCAL && !stream->lost && !stream->broken && !stream->severed &&
           is_open(socket) && socket->other->handler != NULL && !(socket->shut && socket->ended);
}

void socket_reset_now(struct octo_world *world, struct socket *socket)
{
    octo_assert(socket_can_reset(socket));
    reset_send(world, socket);
    socket_reset_arrives(world, socket);
}

/* ---- A link is slow -------------------------------------------------------------------------- */

void sockets_hold(struct octo_world *world, struct socket_link link, uint32_t most,
                  octo_time_ns until)
{
    if (most == UINT32_MAX)
        rule_add(world, (struct link_rule){.link = link, .until = until});
    for (struct socket *end; most > 0 && (end = receiver_pick(world, link, false, until)) != NULL;
         most--)
        end->held_until = until;
}

octo_time_ns sockets_held_until(const struct octo_world *world, struct socket_link link)
{
    octo_time_ns until = 0;

    for (uint32_t i = 0; link.from != link.to && i < rule_count(world); i++) {
        if (link_has(world->sockets->link_rules[i].link, link.from, link.to))
            until = octo_max_u64(until, world->sockets->link_rules[i].until);
    }
    return until;
}

static octo_time_ns hold_end(const struct octo_world *world, const struct socket *to)
{
    return octo_max_u64(
        to->held_until,
        sockets_held_until(world, (struct socket_link){to->other->actor, to->actor}));
}

octo_time_ns middlebox_acks_held_until(const struct octo_world *world, const struct socket *to)
{
    const octo_time_ns until = hold_end(world, to);

    return world->sockets->rules.holds_acks && until > world->now && !world_healed(world) ? until
                                                                                          : 0;
}

bool middlebox_holds_up(struct octo_world *world, struct socket *to)
{
    if (middlebox_refuses(world, to->other)) {
        socket_packets_drop(world, to, NULL);
        return true;
    }
    to->held_until = hold_end(world, to);
    if (world->now >= to->held_until || world_healed(world))
        return false;
    harms_link(world, to->other->machine, to->machine, to->held_until);
    timer_set(world, &to->timer, to->held_until);
    return true;
}

void middlebox_heal(struct octo_world *world, struct socket *socket)
{
    if (socket->first != NULL && socket->held_until > world->now && world_healed(world))
        timer_set(world, &socket->timer, octo_max_u64(world->now, socket->first->arrives));
    if (socket->handler != NULL && socket->tcp.unanswered_since != OCTO_NEVER)
        (void)middlebox_refuses(world, socket);
}

/* A client of bare kernels waits, sends, follows hints, retries, gives up or crashes. It reports
 * each operation to the oracles. */
#include "sim/workload/user_commands.h"
#include "sim/octo/kernel/engine.h"

#define REDIRECTS_MAX  3u      /* hints in a row before a pause */
#define READ_ASIDE_PPM 500000u /* reads that also go to the previous leader */
#define SESSIONS_SPARE 8u      /* reserved for crashes; a client that gives up does not use them */
#define CLOSES_PPM     400000u

/* Replaces or cancels the client's timer. A crash comes first. */
static void client_timer(struct octo_world *world, uint32_t number, octo_time_ns time)
{
    struct client *client = &world->clients->clients[number];
    client->generation++;
    const octo_time_ns when = octo_max_u64(octo_min_u64(time, client->crash_at), world->now);
    client->timer = 0;
    if (when == OCTO_NEVER)
        return;
    /* Few timeouts fire. A later timer waits for the queue item of an earlier one, which keeps most
     * timers out of the heap. */
    if (client->watch > world->now && client->watch < when) {
        client->timer = when;
        world->items++; /* this count decides what is blamed for a storm of events */
        return;
    }
    client->watch = octo_max_u64(client->watch, when);
    world_at(world, when, OCTO_ITEM_CLIENT, number, client->generation);
}

static const struct client_driver driver = {.wait = client_timer};

/* ---- Between operations ------------------------------------------------------------------------
 */

/* Starts a new session, and leaves the client's current one, if any. */
static void session_begin(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];
    uint64_t bits;

    if (client->opened != 0) {
        const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_CLOSES);
        if (world_chance(world, &key, CLOSES_PPM, false, &bits))
            packets_close(world, number);
    }
    client->session = 1 + number + (octo_client_id)CLIENT_SESSION_STEP * client->sessions;
    client->sequence = 0;
    client->sessions++;
    client->opened = 0;
    client->opening = false;
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_OPENS);
    client->opens = world_chance(world, &key, replicas_of(world)->open_ppm, false, &bits);
    world->clients->sessions += !client->opens;
}

static void operation_end(struct octo_world *world, uint32_t number, uint32_t *count)
{
    latency_answered(world, number);
    availability_answered(world, number);
    client_operation_end(world, number, count);
}

/* The wait goes on with the next operation, unless the client is so impatient that not even an idle
 * and healthy cluster could have answered. */
static void wait_abandon(struct octo_world *world, uint32_t number)
{
    if (world->swarm.give_up_ns < REQUEST_ROUNDS * replicas_round_ns(world))
        availability_excused(world, number);
    else
        availability_unanswered(world, number);
}

/* The client will never learn the outcome: the command may take effect at any later time, or never.
 * After a read, it can keep its session. */
static void operation_abandon(struct octo_world *world, uint32_t number)
{
    wait_abandon(world, number);
    if (!world->clients->clients[number].reads)
        session_begin(world, number);
    operation_end(world, number, &world->clients->unknown);
}

static void client_crash(struct octo_world *world, uint32_t number)
{
    client_crashed(world, number);
    session_begin(world, number);
    operation_end(world, number, &world->clients->unknown);
}

/* ---- Asking ------------------------------------------------------------------------------------
 */

/* Returns the node that the client believes to be the leader, or else a random node other than the
 * last target. */
static octo_node_id target_choose(struct octo_world *world, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    const uint32_t nodes = world->options.node_count;

    if (world->strict && (client->attempt == 1 || client->hint == 0))
        return world->clients->probe.node;
    const octo_node_id behind = client->reads ? transfers_attract(world, number) : 0;
    if (behind != 0)
        return behind;
    if (client->reads && client->attempt == 1 && leadership_follower_reads(world, number))
        return 1 + number % nodes;
    if (client->hint != 0)
        return client->hint;
    if (world->permanent.begun && client->target != 0) /* the bound counts each node once */
        return 1 + client->target % nodes;
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_TARGET);
    key.attempt = client->attempt;
    const uint64_t bits = world_decide(world, &key);
    const uint64_t drawn = client->target == 0 || nodes == 1
                               ? octo_range(bits, nodes)
                               : (client->target + octo_range(bits, nodes - 1)) % nodes;
    return (octo_node_id)world_value_in(world, VALUE_NODE, 1 + (int64_t)drawn, 1, nodes);
}

/* A read has no effect, so it may be sent to any node. The previous leader may not know yet that it
 * was deposed. Its answer is checked like any other. */
static void read_aside(struct octo_world *world, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];
    const octo_node_id node = client->served != client->target ? client->served : client->before;
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_READ);
    uint64_t bits;

    if (!client->reads || client->opening || world->strict || node == 0 || node == client->target)
        return;
    key.target = (uint8_t)node;
    key.attempt = client->attempt;
    if (world_chance(world, &key, READ_ASIDE_PPM, false, &bits))
        packets_aside(world, number, node);
}

static void attempt_send(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];
    octo_time_ns late;

    client->attempt++;
    if (!availability_waits(world, number))
        availability_asks(world, number, 0);
    client->target = target_choose(world, number);
    client->state = CLIENT_WAITING;
    packets_request(world, number, false, 0);
    read_aside(world, number);
    if (client_duplicates(world, number, &late))
        packets_request(world, number, true, late);
    client_timer(world, number, world->now + world->swarm.timeout_ns);
}

/* Requests a session. That works like an operation, except that giving up loses nothing. */
static void opening_begin(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];

    client->opening = true;
    client->attempt = 0;
    client->redirects = 0;
    client->give_up_at = world->now + world->swarm.give_up_ns;
    attempt_send(world, number);
}

static void operation_begin(struct octo_world *world, uint32_t number)
{
    struct octo_clients *clients = world->clients;
    struct client *client = &clients->clients[number];

    if (!client_may_begin(world, number))
        return;
    if (client->opens && client->opened == 0) {
        opening_begin(world, number);
        return;
    }
    client_operation_begin(world, number);
    const struct octo_buffer command = workload_begin(world, number);
    if (!(client->reads ? octo_oracles_asked : octo_oracles_invoke)(
            replicas_of(world)->oracles, client->operation, world->events,
            client->opened != 0 ? client->opened : client->session, client->sequence, command.bytes,
            command.size))
        world->over = true;
    const bool may_crash = clients->sessions < replicas_of(world)->config.sessions_max;
    client->crash_at = may_crash ? client_crash_time(world, number) : OCTO_NEVER;
    attempt_send(world, number);
    if (client->crash_at <= world->now)
        client_crash(world, number);
}

/* The cluster opens no session for the client, so it uses one that its first command creates. */
static void opening_end(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];

    client->opens = false;
    client->opening = false;
    world->clients->sessions++;
    availability_unanswered(world, number);
    operation_begin(world, number);
}

static bool may_give_up(const struct octo_world *world, const struct client *client)
{
    if (world_healed(world) || world->now < client->give_up_at)
        return false;
    return client->opening || client->opened != 0 ||
           world->clients->sessions + SESSIONS_SPARE < replicas_of(world)->limits.sessions_max;
}

/* All operations have ended when the strict phase begins, but a client may still be asking for a
 * session that it no longer needs. */
static bool opening_dropped(struct octo_world *world, uint32_t number)
{
    const struct client_probe *const probe = &world->clients->probe;
    struct client *const client = &world->clients->clients[number];

    if (!world->strict || !client->opening || (probe->count != 0 && probe->client == number))
        return false;
    client->opening = false;
    client->state = CLIENT_DONE;
    availability_excused(world, number);
    return true;
}

static void attempt_again(struct octo_world *world, uint32_t number)
{
    const struct client *client = &world->clients->clients[number];

    if (opening_dropped(world, number))
        return;
    if (!may_give_up(world, client))
        attempt_send(world, number);
    else if (client->opening)
        opening_end(world, number);
    else
        operation_abandon(world, number);
}

/* ---- Answers -----------------------------------------------------------------------------------
 */

static void hears_not_leader(struct octo_world *world, uint32_t number, octo_node_id leader)
{
    struct client *client = &world->clients->clients[number];

    client->hint = leader <= world->options.node_count && leader != client->target ? leader : 0;
    client->redirects++;
    if (world->strict && client->hint != 0 && !world->hosts[client->hint].up)
        client->hint = 0;
    if (client->hint != 0 && client->redirects <= REDIRECTS_MAX)
        attempt_again(world, number);
    else
        client_back_off(world, number);
}

/* Handles a permanent refusal. An operation certainly had no effect only if it had a single
 * request, because nothing is known about an earlier request or a duplicate. */
static void hears_refusal(struct octo_world *world, uint32_t number, bool surely)
{
    struct octo_clients *clients = world->clients;

    clients_probe_met(world, PROBE_LIMITED, "a limit");
    if (!surely) {
        operation_end(world, number, &clients->unknown);
        return;
    }
    if (!octo_oracles_failed(replicas_of(world)->oracles, clients->clients[number].operation,
                             world->events))
        world->over = true;
    asking_ended(world, number, OCTO_ASKED_REFUSED, NULL, 0);
    operation_end(world, number, &clients->failed);
}

static void hears_result(struct octo_world *world, uint32_t number,
                         const struct client_packet *packet)
{
    struct octo_clients *clients = world->clients;
    struct client *client = &clients->clients[number];

    client->hint = packet->node;
    if (client->served != packet->node) {
        client->before = client->served;
        client->served = packet->node;
    }
    const struct octo_read_state state = {packet->index, packet->time};
    const bool holds =
        packet->read ? octo_oracles_answered(replicas_of(world)->oracles, client->operation,
                                             world->events, &state, packet->result, packet->size)
                     : octo_oracles_returned(replicas_of(world)->oracles, client->operation,
                                             world->events, packet->result, packet->size);
    if (!holds)
        world->over = true;
    clients->reads_answered += packet->read;
    asking_ended(world, number, OCTO_ASKED_ANSWERED, packet->result, packet->size);
    if (!world->seeded)
        workload_answered(world, number, packet->result, packet->size);
    const struct octo_buffer command =
        clients_command(world, client->operation, client->random, client->choice);
    locks_told(world, &command, client->give_up_at - world->swarm.give_up_ns, packet->result,
               packet->size);
    operation_end(world, number, &clients->acked);
}

/* An answer must be correct even if its client no longer waits for it. This reports reads; the
 * oracles see the replies to commands by themselves. */
static void answer_overheard(struct octo_world *world, const struct client_packet *packet)
{
    const struct octo_read_state state = {packet->index, packet->time};

    if (packet->read && packet->status == OCTO_ERR_OK &&
        !octo_oracles_overheard(replicas_of(world)->oracles, packet->operation, world->events,
                                packet->node, &state, packet->result, packet->size))
        world->over = true;
}

/* Sessions whose opening was never acknowledged may fill a small table. So that the run does not
 * end with nothing done, its last operation waits until they have expired. */
static bool waits_for_place(const struct octo_world *world, const struct client *client)
{
    const octo_time_ns began = client->give_up_at - world->swarm.give_up_ns;

    return world->clients->acked == 0 && client->operation + 1 == world->options.operations &&
           !world->permanent.begun &&
           world->now <
               began + replicas_of(world)->config.session_idle_ns + 2 * world->swarm.timeout_ns;
}

/* Every node would give the same refusal, so it also counts if it answers an earlier attempt. A
 * client whose timeout is shorter than the round trip receives no other replies. */
static bool refuses_for_good(const struct client_packet *packet)
{
    const enum octo_err status = packet->status;

    return !packet->abandoned && (status == OCTO_ERR_STALE || status == OCTO_ERR_SESSIONS_FULL ||
                                  status == OCTO_ERR_SESSION_GONE || status == OCTO_ERR_RANGE ||
                                  status == OCTO_ERR_MALFORMED);
}

void client_hears(struct octo_world *world, uint32_t number, const struct client_packet *packet)
{
    struct client *client = &world->clients->clients[number];
    const bool present = client->session == packet->session &&
                         client->sequence == packet->sequence &&
                         (client->state == CLIENT_WAITING || client->state == CLIENT_PAUSING);
    if (!present || opening_dropped(world, number)) {
        answer_overheard(world, packet);
        return;
    }
    if (client->opening && packet->opens && packet->status == OCTO_ERR_OK) {
        client->hint = packet->node;
        client->opened = packet->opened;
        client->opening = false;
        availability_answered(world, number);
        operation_begin(world, number);
        return;
    }
    if (packet->status == OCTO_ERR_OK && !packet->abandoned) {
        hears_result(world, number, packet);
        return;
    }
    const bool late = client->state != CLIENT_WAITING || packet->node != client->target;
    if (late && (packet->opens != client->opening || !refuses_for_good(packet)))
        return;
    if (packet->abandoned) { /* that node will not answer, so try another at once */
        client->hint = 0;
        attempt_again(world, number);
        return;
    }

    const bool only = client->attempt == 1 && !world->swarm.on[OCTO_FAULT_CLIENT_DUPLICATE];
    switch ((int)packet->status) {
    case OCTO_ERR_NOT_LEADER:
        hears_not_leader(world, number, packet->leader);
        break;
    case OCTO_ERR_STALE: /* it took effect, but its result is no longer kept */
        hears_refusal(world, number, false);
        break;
    case OCTO_ERR_SESSIONS_FULL:
        /* Another attempt may arrive when a slot is free. If none ever is, then no attempt has
         * taken effect, or the session would exist. */
        availability_answered(world, number);
        if (client->opening)
            opening_end(world, number);
        else if (!capacity_rises(world) && !waits_for_place(world, client)) /* else it retries */
            hears_refusal(world, number,
                          only || (replicas_of(world)->open_ppm == 0 &&
                                   replicas_of(world)->space_from_ns == 0));
        break;
    case OCTO_ERR_SESSION_GONE: /* an earlier attempt may have taken effect before that */
        session_begin(world, number);
        hears_refusal(world, number, only);
        break;
    case OCTO_ERR_RANGE:
    case OCTO_ERR_MALFORMED:
        hears_refusal(world, number, only);
        break;
    default: /* not ready, full or faulty: another node may do better */
        clients_probe_met(world, PROBE_REFUSED, octo_err_text(packet->status));
        /* An overloaded leader that serves others may refuse one client again and again. */
        if (packet->status == OCTO_ERR_FULL &&
            world->now < world->clients->acked_at + world->swarm.timeout_ns)
            availability_answered(world, number);
        client->hint = 0;
        client_back_off(world, number);
    }
}

/* ---- The way in --------------------------------------------------------------------------------
 */

void clients_begin(struct octo_world *world)
{
    world->clients->driver = &driver;
    for (uint32_t number = 0; number < world->clients->count; number++) {
        struct client *client = &world->clients->clients[number];
        session_begin(world, number);
        client->state = CLIENT_IDLE;
        client->crash_at = OCTO_NEVER;
        client_timer(world, number, client_first_start(world, number));
    }
}

void clients_item(struct octo_world *world, uint32_t number, uint64_t generation)
{
    octo_assert(number < world->clients->count);
    struct client *client = &world->clients->clients[number];

    if (generation != client->generation) {
        if (client->timer != 0 && client->watch == world->now) {
            world_at(world, client->timer, OCTO_ITEM_CLIENT, number, client->generation);
            client->watch = client->timer;
            client->timer = 0;
        }
        return;
    }
    if (client->crash_at <= world->now && !world_rests(world)) {
        client_crash(world, number);
        return;
    }
    client->crash_at = OCTO_NEVER;
    switch (client->state) {
    case CLIENT_IDLE:
        client->woke = world->now;
        operation_begin(world, number);
        break;
    case CLIENT_WAITING:
        client->hint = 0;
        client->redirects = 0;
        attempt_again(world, number);
        break;
    case CLIENT_PAUSING:
        attempt_again(world, number);
        break;
    case CLIENT_DONE:
        break;
    }
}

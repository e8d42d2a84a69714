/* Resets that come just before a call on a connection. They belong to the kind `connection-reset`,
 * like those within a write (sim/world/socket.c).
 *
 * Each is a decision about the nth such call of one end. A seed may follow it with a fault of its
 * link, which is a timed line: the resets repeat for a while, or a partition leaves it silent.
 * Windows also reset whole links, because a quiet connection makes too few calls to meet one. */
#include "sim/programs/faults/faults.h"
#include "sim/world/network.h"
#include "sim/world/socket.h"

#include <inttypes.h>
#include <stdio.h>

#define CALLS_PER_WRITE  4u      /* A call gets this part of the rate of a write. */
#define FIRST_PPM        250000u /* for the first call of a sort, until the run has had some */
#define FIRST_RESETS     6u
#define SEQUELS_PER_RUN  8u
#define LINK_PPM         600000u /* for each window */
#define LINKS_PER_RUN    2u
#define RETRY_NS         (100 * OCTO_MS)
#define REPEATS_PPM      333333u
#define SILENT_PPM       333333u /* of the others */
#define REPEATS_LEAST_NS (50 * OCTO_MS)
#define REPEATS_MOST_NS  (2 * OCTO_SECOND)

/* ---- One reset ------------------------------------------------------------------------------- */

/* A rate that the scenario states holds for all calls alike. */
static bool may_aim(const struct octo_sim_options *options)
{
    return programs_aim(options) && options->tuning.rates_ppm[OCTO_FAULT_CONNECTION_RESET] == 0;
}

/* A connection has many calls, but only one first write. At the flat rate, the code that sets a
 * connection up would hardly ever meet a reset. */
static uint32_t chance_of(const struct octo_world *world, const struct octo_key *key)
{
    const struct octo_sim_options *const options = &world->options;
    const uint32_t had = run_of(world)->policies->first_resets;
    const bool favoured = key->identity[1] == 0 && had < FIRST_RESETS && may_aim(options);

    if (fault_is_used_up(world, OCTO_FAULT_CONNECTION_RESET))
        return 0;
    return world->swarm.reset_ppm / CALLS_PER_WRITE + (favoured ? FIRST_PPM / (1 + had) : 0);
}

static bool is_spared(const struct octo_world *world, const struct socket *socket)
{
    return (world->roles.spared & (1u << socket->machine | 1u << socket->other->machine) & ~1u) !=
           0;
}

bool reset_precedes(struct octo_world *world, struct socket *socket, enum connection_call call)
{
#define CALL_NOUN(name, word, noun) noun,
    static const char *const nouns[] = {CONNECTION_CALLS(CALL_NOUN)};
#undef CALL_NOUN
    struct octo_key key = socket_key(socket, OCTO_DECIDE_CONNECTION_RESET);
    uint64_t bits;

    key.detail = plan_call_detail(call, key.detail == OCTO_STREAM_ACCEPTED);
    key.identity[1] = socket->calls[call]++;
    if (!socket_can_reset(socket))
        return false;
    if ((call == CONNECTION_READ || call == CONNECTION_WRITE) &&
        socket_resets_repeat(world, socket))
        return true;
    if (world->swarm.reset_ppm == 0 || world_faults_off(world) || is_spared(world, socket) ||
        !world_chance(world, &key, chance_of(world, &key), false, &bits))
        return false;
    run_of(world)->policies->first_resets += key.identity[1] == 0;
    record_fault(world, OCTO_FAULT_CONNECTION_RESET, key.actor, key.target, socket->stream->number);
    output_trace(world, network_computer(key.actor), "reset",
                 "has its connection with %s reset just before %s%s",
                 linux_name(run_of(world)->model, network_computer(key.target)),
                 key.identity[1] == 0 && call <= CONNECTION_WRITE ? "its first "
                 : call <= CONNECTION_WRITE                       ? "a "
                                                                  : "",
                 nouns[call]);
    search_reset(world, (struct socket_link){key.actor, key.target});
    return true;
}

/* ---- The policy of what follows -------------------------------------------------------------- */

/* Actions have computers that no line can name. */
void resets_follow(struct policies *policies, const struct octo_world *world,
                   struct socket_link link)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_RESET, .identity = {world->now}};
    struct intent *const slot = &policies->intents[SLOT_RESET];

    if (slot->at_ns != 0 || policies->reset_sequels >= SEQUELS_PER_RUN ||
        policies->episode.is_quiet || long_outage_lasts(policies, world->now) ||
        octo_max_u64(link.from, link.to) >= OCTO_ACTOR_CLIENT + run_of(world)->client_count ||
        !policies_decide(policies, key, &slot->bits))
        return;
    slot->at_ns = world->now + 1;
    slot->node = link.from;
    slot->peer = link.to;
    (void)snprintf(slot->aim, sizeof slot->aim, "a reset");
}

void resets_link_propose(struct socket_link link, octo_time_ns length, struct proposals *out)
{
    const bool of_node = link.from < OCTO_ACTOR_CLIENT;
    struct fault *const fault =
        propose(out, OCTO_FAULT_CONNECTION_RESET, of_node ? link.from : 0, length);

    fault->action = OCTO_SIM_NETWORK;
    fault->client = of_node ? 0 : 1u + link.from - OCTO_ACTOR_CLIENT;
    fault->network.kind = PROGRAMS_CONNECTION_RESET;
    fault->network.peer = (uint8_t)(link.to + (link.to >= OCTO_ACTOR_CLIENT));
}

/* The silence is a partition, so it needs the kind that has this shape. */
static void silence_propose(const struct run_view *view, const struct intent *intent,
                            octo_time_ns length, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const octo_node_id a = intent->node < OCTO_ACTOR_CLIENT ? intent->node : 0;
    const octo_node_id b = intent->peer < OCTO_ACTOR_CLIENT ? intent->peer : 0;
    const enum octo_fault kind = a == 0 || b == 0 ? OCTO_FAULT_PARTITION_CLIENTS
                                 : host_count(roles_in_service(world)) > 2
                                     ? OCTO_FAULT_PARTITION_BRIDGE
                                     : OCTO_FAULT_PARTITION_SYMMETRIC;

    if (a == b || !view->on[kind] || target_of(world, TARGET_PARTITION) != OCTO_SIM_TARGET_DRAWN ||
        (roles_allowed(world, TARGET_PARTITION) & (1u << a | 1u << b)) == 0)
        return;
    struct fault *const fault = propose(out, kind, 0, length);
    fault->links[a] = (uint16_t)(1u << b);
    fault->links[b] = (uint16_t)(1u << a);
}

void resets_propose(struct policies *policies, const struct run_view *view,
                    const struct intent *intent, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const uint64_t length = schedule_part(intent->bits, PART_LENGTH);
    const octo_time_ns left = world->swarm.faults_end_ns - world->now;

    if (!view->serves)
        return;
    if (octo_strikes(intent->bits, REPEATS_PPM))
        resets_link_propose(
            (struct socket_link){(uint8_t)intent->node, (uint8_t)intent->peer},
            octo_min_u64(time_scaled(length, REPEATS_LEAST_NS, REPEATS_MOST_NS), left), out);
    else if (octo_strikes(schedule_part(intent->bits, PART_KIND), SILENT_PPM))
        silence_propose(view, intent,
                        octo_min_u64(time_usual(world, TARGET_PARTITION, length), left), out);
    policies->reset_sequels += out->count;
}

/* ---- The policy of links --------------------------------------------------------------------- */

void resets_window(struct policies *policies, const struct run_view *view)
{
    const struct octo_world *const world = view->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .detail = AIMED_RESET,
                                 .identity = {0, world->schedule.window}};
    uint64_t bits;

    if (world->swarm.reset_ppm != 0 && may_aim(&world->options) &&
        policies->link_resets < LINKS_PER_RUN && policies_decide(policies, key, &bits) &&
        octo_strikes(bits, LINK_PPM))
        policies->intents[SLOT_LINK_RESET] = (struct intent){
            .at_ns = world->now + octo_max_u64(schedule_offset(world, bits), 1), .bits = bits};
}

static bool is_awake(const struct run_view *view, uint8_t actor)
{
    return actor >= OCTO_ACTOR_CLIENT || (view->awake >> actor & 1) != 0;
}

static bool link_works(const struct run_view *view, struct socket_link link)
{
    return is_awake(view, link.from) && is_awake(view, link.to) &&
           !network_parts(view->world, link.from, link.to) &&
           !network_parts(view->world, link.to, link.from) && sockets_count(view->world, link) > 0;
}

/* A reset waits for a link that works, since a pause or a partition would hide it. Half of them
 * repeat at the end that has dialed, for long enough to meet one that waits before it redials. */
void link_reset_propose(struct policies *policies, const struct run_view *view, uint64_t bits,
                        struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const octo_time_ns length =
        schedule_part(bits, PART_KIND) % 2 == 0
            ? REPEATS_MOST_NS - octo_range(schedule_part(bits, PART_LENGTH), REPEATS_MOST_NS / 2)
            : 0;
    struct socket_link link;

    if (!view->serves || !view->on[OCTO_FAULT_CONNECTION_RESET] || policies->episode.is_quiet ||
        long_outage_lasts(policies, world->now) || policies->link_resets >= LINKS_PER_RUN ||
        !sockets_link_pick(world, schedule_part(bits, PART_TARGET), false, network_may_suffer,
                           &link))
        return;
    if (!link_works(view, link)) {
        policies->intents[SLOT_LINK_RESET] =
            (struct intent){.at_ns = world->now + RETRY_NS, .bits = octo_mix(bits)};
        return;
    }
    resets_link_propose(link, octo_min_u64(length, world->swarm.faults_end_ns - world->now), out);
    policies->link_resets++;
}

/* "Moving a member" of docs/kernel/members.md. Each move is to an address that no machine has. */
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/state.h"

#define MOVE_PPM     600000u /* This is the share of the restarts. */
#define ADDRESS_LAST 31u     /* Absent members have the higher ones. */
#define MOVES_MAX    8u

/* An alias overrides the log even after a move, and a permanent fault may need the machine. */
bool move_decide(struct octo_world *world, struct procedure *procedure, octo_node_id machine)
{
    struct operator_state *state = operator_of(world);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_MOVES, .identity = {procedure->window}};
    const uint8_t address = (uint8_t)(ADDRESS_LAST - state->moves);
    uint64_t bits;

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (newcomer_of(world, other).address_of == address)
            return false;
    }
    if (machine == 0 || !churn_usual(&world->options) || world->permanent.drawn ||
        state->use_aliases != 0 || state->moves == MOVES_MAX ||
        !machines_survive(world, 0, 0, 1u << machine) ||
        !world_chance(world, &key, MOVE_PPM, false, &bits))
        return false;
    procedure->newcomer = (struct newcomer){address, newcomer_of(world, machine).key_of,
                                            .without_client_address = octo_mix(bits) % 4 == 0};
    procedure->moving = machine;
    state->moved |= 1u << machine;
    state->moves++;
    return true;
}

void move_finish(struct octo_world *world, const struct procedure *procedure)
{
    struct machine_settings *settings = cluster_settings(world, procedure->moving);

    settings->address_of = procedure->newcomer.address_of;
    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        if (settings->nodes[i].id == settings->options.node_id)
            settings->nodes[i] = cluster_node(world, settings->options.node_id,
                                              settings->address_of, settings->key_of);
    }
}

/* An alias ends like the address for which it stands. */
bool move_obsoletes(struct octo_world *world, octo_node_id machine, const char *address)
{
    const struct newcomer now = newcomer_of(world, machine);

    return (operator_of(world)->moved >> machine & 1) != 0 &&
           strcmp(strrchr(address, '.'),
                  strrchr(cluster_node(world, 0, now.address_of, now.key_of).address, '.')) != 0;
}

uint32_t operator_moved(const struct octo_world *world)
{
    return operator_of(world) != NULL ? operator_of(world)->moved : 0;
}

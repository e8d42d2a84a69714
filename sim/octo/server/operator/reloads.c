/* "Rotating the password" and "Rotating a node's key" of docs/kernel/running.md. A reload that
 * changes no key must disturb nothing, so it goes beside the procedure and excuses no failure. */
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/state.h"

#define SEED_PPM      330000u /* The operator reloads in this share of the runs with restarts. */
#define RELOAD_PPM    300000u /* This is the share of their windows, */
#define ROTATES_PPM   200000u /* and this that of their idle windows. */
#define ROTATIONS_MAX 3u
#define KEY_LAST      31u /* Absent members have the higher ones. */

enum { CHOICE_MACHINE = 400, CHOICE_PASSWORDS, CHOICE_DELAY /* and one for each machine */ };

void reloads_create(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_RELOADS};
    uint64_t bits;

    operator_of(world)->reloads = world->swarm.on[OCTO_FAULT_OPERATOR_RESTART] &&
                                  churn_usual(&world->options) &&
                                  world_chance(world, &key, SEED_PPM, false, &bits);
}

/* A permanent fault may need the machine. Only a member that has joined has peers that it does
 * not list, so the later rotations wait for one, and then come soon. */
static void rotation_decide(struct octo_world *world, uint64_t window)
{
    struct operator_state *state = operator_of(world);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_ROTATES, .identity = {window}};
    const bool joined = machines_members(world) >> (cluster_founders(world) + 1) != 0;
    const uint32_t most = joined || machines_spare(world) == 0 ? ROTATIONS_MAX : 1;
    uint64_t bits;

    if (state->rotations >= most || world->permanent.drawn || replicas_of(world)->rollout.on ||
        !world_chance(world, &key, joined ? 4 * ROTATES_PPM : ROTATES_PPM, false, &bits))
        return;
    state->procedure =
        (struct procedure){.kind = OCTO_FAULT_OPERATOR_RESTART, .window = window, .bits = bits};
    rotation_plan(world, &state->procedure);
    if (state->procedure.step_count > 0)
        procedure_start(world, &state->procedure);
}

void reloads_decide(struct octo_world *world, uint64_t window)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_RELOAD, .identity = {window}};
    uint64_t bits;

    if (!operator_of(world)->reloads)
        return;
    if (world_chance(world, &key, RELOAD_PPM, false, &bits))
        cluster_reload(
            world, machines_pick(machines_members(world), operator_bits(bits, CHOICE_MACHINE)),
            (enum passwords)octo_range(operator_bits(bits, CHOICE_PASSWORDS), PASSWORDS_COUNT), 0);
    if (!procedure_runs(&operator_of(world)->procedure))
        rotation_decide(world, window);
}

/* ---- Rotations ------------------------------------------------------------------------------- */

/* Writes a machine's key into the settings of a member, which keep the address that they list. */
static void key_list(struct octo_world *world, octo_node_id member, octo_node_id machine)
{
    struct machine_settings *settings = cluster_settings(world, member);
    const struct newcomer about = newcomer_of(world, machine);
    const struct octo_shim_node node =
        cluster_node(world, replicas_of(world)->ids[machine], about.address_of, about.key_of);
    uint32_t at = 0;

    while (at < settings->options.node_count &&
           octo_slot(settings->nodes[at].id) != octo_slot(node.id))
        at++;
    if (at < settings->options.node_count && settings->nodes[at].id == node.id)
        memcpy(settings->nodes[at].public_key, node.public_key, sizeof node.public_key);
    else
        settings->nodes[at] = node;
    settings->options.node_count += at == settings->options.node_count;
}

/* A reload adds no peer, so each running member has to know the machine already. */
static bool may_rekey(struct octo_world *world, octo_node_id machine, uint8_t key_of)
{
    const octo_node_id id = replicas_of(world)->ids[machine];
    const uint32_t members = machines_members(world);

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        const struct octo_server *server = cluster_server(world, other);
        if (newcomer_of(world, other).key_of == key_of ||
            ((members >> other & 1) != 0 && other != machine && server != NULL &&
             octo_server_peer(server, octo_slot(id)) != id))
            return false;
    }
    return true;
}

enum progress rekey(struct octo_world *world, struct procedure *procedure, octo_node_id machine)
{
    struct operator_state *state = operator_of(world);
    struct machine_settings *own = cluster_settings(world, machine);
    const uint8_t key_of = (uint8_t)(KEY_LAST - state->rotations);

    if (!may_rekey(world, machine, key_of))
        return PROGRESS_ABANDONED;
    text_request(world, machine, "operator", "gives the node a new key, and lists it everywhere");
    state->former_keys[machine] |= 1u << own->key_of;
    state->rotated |= 1u << machine;
    state->rotations++;
    own->key_of = key_of;
    procedure->newcomer = newcomer_of(world, machine);
    procedure->moving = machine;
    for (uint32_t set = machines_members(world); set != 0; set &= set - 1) {
        const octo_node_id member = (octo_node_id)__builtin_ctz(set);
        const octo_time_ns delay_ns =
            octo_range(operator_bits(procedure->bits, CHOICE_DELAY + member),
                       replicas_of(world)->config.election_timeout_ns);
        key_list(world, member, machine);
        key_list(world, member, member); /* A node that began alone has not needed its own. */
        if (member == machine)
            continue;
        harms_link(world, machine, member, world->now + delay_ns);
        cluster_reload(world, member, PASSWORDS_ONE, delay_ns);
    }
    return PROGRESS_DONE;
}

/* A fault may already have restarted the machine with its new key. */
enum progress rejection_await(struct octo_world *world, octo_node_id machine)
{
    const struct machine *const rotated = machine_of(world, machine);
    const uint32_t slot = octo_slot(replicas_of(world)->ids[machine]);
    const bool has_old_key = rotated->process.server != NULL &&
                             rotated->process.settings.key_of != rotated->settings.key_of;

    for (uint32_t set = machines_members(world) & ~(1u << machine); set != 0; set &= set - 1) {
        const octo_node_id member = (octo_node_id)__builtin_ctz(set);
        struct octo_server_view view;
        if (cluster_server(world, member) == NULL || host_excused(world, member))
            continue;
        octo_server_look(cluster_server(world, member), &view);
        if (machine_of(world, member)->reloaded.due != OCTO_NEVER ||
            (has_old_key && (view.connected >> slot & 1) != 0))
            return PROGRESS_WAITS;
    }
    return PROGRESS_DONE;
}

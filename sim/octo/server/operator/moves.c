/* "Moving a member" and "Correcting an address" of docs/kernel/members.md. A procedure's first move
 * is to an address that no machine has had. procedures.c lists what may follow it. */
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/clients/old_computer.h"
#include "sim/octo/server/operator/operator.h"

#include <stdlib.h>

#define MOVE_PPM       600000u /* This is the share of the restarts. */
#define FIRST_PPM      200000u /* This is the share of the idle windows. */
#define ADDRESS_LAST   31u     /* Absent members have the higher ones. */
#define MOVES_MAX      8u
/* Only so many of a run's moves are continued, so that the unused addresses suffice. Until then,
 * the log has space for all replaced addresses. */
#define CONTINUED_MAX  2u
#define WRONG_TIMEOUTS 4u /* The operator tries a wrong move for so many election timeouts. */

/* ---- Decisions ------------------------------------------------------------------------------- */

static void move_begin(struct octo_world *world, struct procedure *procedure, octo_node_id machine,
                       uint8_t address)
{
    procedure->newcomer.address_of = address;
    procedure->newcomer.key_of = newcomer_of(world, machine).key_of;
    procedure->moving = machine;
    operator_of(world)->moved |= 1u << machine;
    if (++operator_of(world)->moves > CONTINUED_MAX)
        operator_of(world)->wandered |= operator_of(world)->moved;
}

/* Returns the address for the run's next move, or 0 if a machine has it. */
static uint8_t address_unused(struct octo_world *world)
{
    const uint8_t address = (uint8_t)(ADDRESS_LAST - operator_of(world)->moves);

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (newcomer_of(world, other).address_of == address)
            return 0;
    }
    return address;
}

void move_first_decide(struct octo_world *world, uint64_t window)
{
    struct procedure *procedure = &operator_of(world)->procedure;
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_FIRST_MOVE, .identity = {window}};
    uint64_t bits;

    if (operator_of(world)->moves != 0 || !world->swarm.on[OCTO_FAULT_OPERATOR_RESTART] ||
        !churn_usual(&world->options) || world->permanent.drawn || replicas_of(world)->rollout.on ||
        !world_chance(world, &key, FIRST_PPM, false, &bits))
        return;
    *procedure = (struct procedure){
        .kind = OCTO_FAULT_OPERATOR_RESTART, .window = window, .bits = bits, .only_moves = true};
    procedure_plan(world, procedure);
    if (procedure->step_count > 0)
        procedure_start(world, procedure);
}

/* An alias overrides the log even after a move, and a permanent fault may need the machine. */
bool move_decide(struct octo_world *world, struct procedure *procedure, octo_node_id machine)
{
    const struct operator_state *state = operator_of(world);
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_MOVES, .identity = {procedure->window}};
    const uint8_t address = address_unused(world);
    uint64_t bits;

    if (machine == 0 || address == 0 || !churn_usual(&world->options) || world->permanent.drawn ||
        state->use_aliases != 0 || state->moves >= MOVES_MAX ||
        !machines_survive(world, 0, 0, 1u << machine) ||
        !world_chance(world, &key, MOVE_PPM, false, &bits))
        return false;
    procedure->newcomer.without_client_address = octo_mix(bits) % 4 == 0;
    procedure->vacated = newcomer_of(world, machine).address_of;
    move_begin(world, procedure, machine, address);
    return true;
}

/* A restore finds a member's machine by the key in the backup. */
static bool may_restore(const struct octo_world *world)
{
    return replicas_recover(world) && !replicas_of(world)->rollout.on &&
           operator_of(world)->rotated == 0;
}

bool move_continues(struct octo_world *world, const struct procedure *procedure,
                    enum operator_decision how)
{
    static const uint32_t ppm[] = {[DECIDE_MOVES_AGAIN] = 400000,   [DECIDE_OLD_COMPUTER] = 500000,
                                   [DECIDE_WRONG_ADDRESS] = 400000, [DECIDE_RESTORES_MOVE] = 250000,
                                   [DECIDE_MOVES_OFTEN] = 250000,   [DECIDE_MOVES_ON] = 600000,
                                   [DECIDE_UNRECORDED] = 300000};
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = (uint8_t)how, .identity = {procedure->window}};
    uint64_t bits;

    return operator_of(world)->moves <= CONTINUED_MAX &&
           (how != DECIDE_RESTORES_MOVE || may_restore(world)) &&
           (how != DECIDE_OLD_COMPUTER || world->options.quic == OCTO_SIM_QUIC_OFF) &&
           world_chance(world, &key, ppm[how], false, &bits);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* Writes an address into the machine's own settings. All others keep theirs. */
static void settings_move(struct octo_world *world, octo_node_id machine, uint8_t address)
{
    struct machine_settings *settings = cluster_settings(world, machine);

    settings->address_of = address;
    for (uint32_t i = 0; i < settings->options.node_count; i++) {
        if (settings->nodes[i].id == settings->options.node_id)
            settings->nodes[i] =
                cluster_node(world, settings->options.node_id, address, settings->key_of);
    }
}

/* The operator forces the move if members that are down or absent block it. */
static struct command move_command(const struct octo_world *world,
                                   const struct procedure *procedure, octo_node_id machine,
                                   struct newcomer newcomer)
{
    return (struct command){.verb = VERB_MOVE,
                            .id = replicas_of(world)->ids[machine],
                            .newcomer = newcomer,
                            .force = procedure->answered &&
                                     procedure->answer.code == OCTO_ERR_NOT_CONNECTED};
}

/* A mistake may have added an absent member at an address that the log did not have. */
static enum progress move_ask(struct octo_world *world, struct procedure *procedure,
                              struct command command)
{
    if (procedure->answered && procedure->answer.code == OCTO_ERR_IDENTITY &&
        member_absent(world) != 0) {
        procedure->correcting = 0;
        command = (struct command){.verb = VERB_REMOVE, .id = member_absent(world)};
    }
    return step_ask(world, procedure, command);
}

static enum progress move(struct octo_world *world, struct procedure *procedure,
                          octo_node_id machine)
{
    const struct command command = move_command(world, procedure, machine, procedure->newcomer);

    if (!change_shown(world, &command, operator_members(world)))
        return move_ask(world, procedure, command);
    settings_move(world, machine, procedure->newcomer.address_of);
    return PROGRESS_DONE;
}

static enum progress move_again(struct octo_world *world, struct procedure *procedure,
                                octo_node_id machine)
{
    if (!machines_survive(world, 0, 0, 1u << machine))
        return PROGRESS_ABANDONED;
    operator_of(world)->returned |= 1u << machine;
    move_begin(world, procedure, machine, procedure->vacated);
    return PROGRESS_DONE;
}

/* Both addresses change, which fills the record of moves soonest. */
static enum progress move_on(struct octo_world *world, struct procedure *procedure,
                             octo_node_id machine)
{
    const uint8_t address = address_unused(world);

    if (address == 0 || !machines_survive(world, 0, 0, 1u << machine))
        return PROGRESS_ABANDONED;
    procedure->newcomer.without_client_address = false;
    procedure->direct = true;
    move_begin(world, procedure, machine, address);
    return PROGRESS_DONE;
}

/* All machines are stopped. The operator gives one another address, and forgets the command. */
static enum progress readdress(struct octo_world *world, struct procedure *procedure,
                               octo_node_id machine)
{
    const uint32_t members = machines_members(world);
    const uint8_t address = address_unused(world);

    if (address == 0)
        return PROGRESS_ABANDONED;
    text_request(world, machine, "operator", "changes the node's address in all settings");
    move_begin(world, procedure, machine, address);
    procedure->moving = 0;
    operator_of(world)->astray |= 1u << machine;
    settings_move(world, machine, address);
    for (uint32_t set = members; set != 0; set &= set - 1)
        machine_list(world, (octo_node_id)__builtin_ctz(set), members);
    return PROGRESS_DONE;
}

/* The operator notices the mistake only through a warning. Each member owes one. */
static enum progress warning_await(struct octo_world *world, octo_node_id machine)
{
    const uint32_t slot = octo_slot(replicas_of(world)->ids[machine]);

    for (uint32_t set = machines_members(world); set != 0; set &= set - 1) {
        const octo_node_id other = (octo_node_id)__builtin_ctz(set);
        if ((operator_of(world)->processes[other].unrecorded >> slot & 1) == 0 &&
            !host_excused(world, other))
            return PROGRESS_WAITS;
    }
    return PROGRESS_DONE;
}

/* The previous wrong move may already have cost the cluster its leader. */
static enum progress move_wrongly(struct octo_world *world, struct procedure *procedure,
                                  octo_node_id machine)
{
    struct operator_state *state = operator_of(world);
    const octo_time_ns patience = WRONG_TIMEOUTS * replicas_of(world)->config.election_timeout_ns;

    if (!machine_astray(world, machine)) {
        procedure->newcomer = newcomer_absent(world);
        procedure->newcomer.key_of = newcomer_of(world, machine).key_of;
    }
    state->astray |= 1u << machine;
    state->moved |= 1u << machine;
    state->returned |= 1u << machine;
    if (step_succeeded(procedure) || world->now > procedure->began + patience)
        return PROGRESS_DONE;
    return step_ask(world, procedure, move_command(world, procedure, machine, procedure->newcomer));
}

/* Returns true if the status of a running machine shows another one at a wrong address. */
static bool dials_wrongly(struct octo_world *world, octo_node_id machine, octo_node_id other)
{
    const struct newcomer right = newcomer_of(world, other);
    const char *address =
        octo_server_peer_address(cluster_server(world, machine), replicas_of(world)->ids[other]);

    return other != machine && address != NULL &&
           strcmp(address, cluster_node(world, 0, right.address_of, right.key_of).address) != 0;
}

/* Sends "dial" to one member that needs it, and returns false if none does. */
static bool dial_ask(struct octo_world *world, struct procedure *procedure)
{
    for (uint32_t set = machines_members(world); set != 0; set &= set - 1) {
        const octo_node_id machine = (octo_node_id)__builtin_ctz(set);
        const struct octo_node *kernel = machine_kernel(world, machine);
        if (kernel == NULL || !octo_node_readable(kernel) || host_excused(world, machine))
            continue;
        for (octo_node_id other = 1; other <= world->options.node_count; other++) {
            if (!machine_astray(world, other) || !dials_wrongly(world, machine, other))
                continue;
            (void)step_ask(world, procedure,
                           (struct command){.verb = VERB_DIAL,
                                            .machine = machine,
                                            .id = replicas_of(world)->ids[other],
                                            .newcomer = newcomer_of(world, other)});
            return true;
        }
    }
    return false;
}

/* A wrong move of unknown outcome may yet commit, so only an answer shows that it is overruled. */
static enum progress correct(struct octo_world *world, struct procedure *procedure)
{
    struct operator_state *state = operator_of(world);

    if (step_succeeded(procedure))
        procedure->corrected |= 1u << procedure->correcting;
    procedure->correcting = 0;
    const octo_node_id machine = machines_pick(state->astray & ~procedure->corrected, 0);
    if (machine == 0) {
        state->astray = 0;
        return PROGRESS_DONE;
    }
    if (procedure->dials && dial_ask(world, procedure))
        return PROGRESS_WAITS;
    procedure->correcting = machine;
    const enum progress progress = move_ask(
        world, procedure, move_command(world, procedure, machine, newcomer_of(world, machine)));
    if (!procedure->waits) /* Nothing was sent, so the answer is that of an earlier command. */
        procedure->correcting = 0;
    return progress;
}

/* A restored cluster has to find its members without any command. */
static enum progress reach(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id machine = machines_pick(operator_of(world)->astray, 0);

    if (machine == 0 || host_excused(world, machine) ||
        (step_succeeded(procedure) && procedure->answer.ready))
        return PROGRESS_DONE;
    return step_ask(world, procedure, (struct command){.verb = VERB_STATUS, .machine = machine});
}

/* A member that had missed the move has to leave the old computer as well. */
static enum progress old_ends(struct octo_world *world, octo_node_id machine)
{
    const uint32_t users = old_computer_users(world) & machines_members(world);

    for (octo_node_id user = 1; user <= world->options.node_count; user++) {
        if ((users >> user & 1) != 0 && !host_excused(world, user) && !host_excused(world, machine))
            return PROGRESS_WAITS;
    }
    old_computer_stop(world);
    return PROGRESS_DONE;
}

/* Returns the other members that will find the machine's present address in their log at a boot. */
static uint32_t machines_informed(struct octo_world *world, octo_node_id machine)
{
    uint32_t informed = 0;

    for (uint32_t set = machines_members(world) & ~world->budget.impaired; set != 0;
         set &= set - 1) {
        const octo_node_id other = (octo_node_id)__builtin_ctz(set);
        const struct octo_node *kernel = machine_kernel(world, other);
        struct octo_node_view view;
        if (kernel == NULL || other == machine)
            continue;
        octo_node_look(kernel, &view);
        if (octo_min_u64(view.durable, view.commit) >= operator_members(world)->index)
            informed |= 1u << other;
    }
    return informed;
}

enum progress move_step_run(struct octo_world *world, struct procedure *procedure, struct step step)
{
    if (step.kind == STEP_MOVE)
        return move(world, procedure, step.machine);
    if (step.kind == STEP_MOVE_AGAIN)
        return move_again(world, procedure, step.machine);
    if (step.kind == STEP_MOVE_ON)
        return move_on(world, procedure, step.machine);
    if (step.kind == STEP_READDRESS)
        return readdress(world, procedure, step.machine);
    if (step.kind == STEP_AWAIT_WARNING)
        return warning_await(world, step.machine);
    if (step.kind == STEP_MOVE_WRONGLY)
        return move_wrongly(world, procedure, step.machine);
    if (step.kind == STEP_REACH)
        return reach(world, procedure);
    if (step.kind == STEP_CORRECT)
        return correct(world, procedure);
    if (step.kind == STEP_OLD_ENDS)
        return old_ends(world, step.machine);
    if (step.kind == STEP_MOVE_BACK) {
        text_request(world, step.machine, "operator", "takes the machine to its former address");
        settings_move(world, step.machine, procedure->vacated);
    } else {
        octo_assert(step.kind == STEP_OLD_BOOTS);
        old_computer_start(world, step.machine, procedure->vacated, machines_members(world),
                           machines_informed(world, step.machine));
    }
    return PROGRESS_DONE;
}

void moves_restored(struct octo_world *world, const struct procedure *procedure)
{
    struct operator_state *state = operator_of(world);

    state->stale_restored = state->stale_restored || procedure->restore == RESTORE_STALE;
    for (uint32_t set = machines_members(world) & state->moved; set != 0; set &= set - 1) {
        const octo_node_id machine = (octo_node_id)__builtin_ctz(set);
        const struct octo_member *member =
            &operator_members(world)->items[octo_slot(replicas_of(world)->ids[machine]) - 1];
        if (member->about_size != 0 && !member_is(world, member, machine))
            state->astray |= 1u << machine;
    }
    state->returned |= state->astray;
}

/* ---- Judging --------------------------------------------------------------------------------- */

/* A member that has moved before has the warning in the line about that move. */
void unrecorded_note(struct octo_world *world, octo_node_id machine,
                     const struct octo_server_effect *effect)
{
    if (effect->log.level != OCTO_SHIM_WARNING ||
        (strcmp(effect->log.event, "address-unrecorded") != 0 &&
         strcmp(effect->log.event, "node-moved") != 0))
        return;
    const octo_node_id id = (octo_node_id)strtoul(effect->log.fields + strlen("node="), NULL, 10);
    operator_of(world)->processes[machine].unrecorded |= 1u << octo_slot(id);
}

/* Voters that are down miss the move, and would later work with a copy at the old address. */
void move_judge(struct octo_world *world, const struct request *request)
{
    struct octo_members members;
    uint32_t missing = 0;

    if (request->command.verb != VERB_MOVE || request->command.force)
        return;
    octo_node_members(machine_kernel(world, request->executor), &members);
    const uint32_t moved = octo_members_find(&members, request->command.id);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((request->down >> machine & 1) != 0)
            missing |= octo_members_find(&members, replicas_of(world)->ids[machine]);
    }
    if ((missing & members.voters & ~moved) != 0 &&
        octo_members_majority(&members, missing | moved))
        request_fail(world, request,
                     "begins a move without voters that are a majority with a copy");
}

void dial_judge(struct octo_world *world, const struct request *request)
{
    const octo_node_id machine = request->command.machine;
    const octo_node_id other = octo_oracles_node(operator_oracles(world), request->command.id);
    const struct octo_node *kernel = machine_kernel(world, machine);

    if (request->answer.ok && dials_wrongly(world, machine, other))
        request_fail(world, request, "reports success, but keeps the wrong address");
    else if (!request->answer.ok && kernel != NULL && octo_node_readable(kernel) &&
             !cluster_stopping(world, machine) && dials_wrongly(world, machine, other))
        request_fail(world, request, "refuses without a reason: %s",
                     octo_err_text(request->answer.code));
}

/* An alias ends like the address for which it stands. */
bool move_obsoletes(struct octo_world *world, octo_node_id machine, const char *address)
{
    const struct newcomer now = newcomer_of(world, machine);

    return (operator_of(world)->moved >> machine & 1) != 0 &&
           strcmp(strrchr(address, '.'),
                  strrchr(cluster_node(world, 0, now.address_of, now.key_of).address, '.')) != 0;
}

/* After a restore, a node tries a replaced address of its settings in turns with the log's. */
bool move_misleads(struct octo_world *world, octo_node_id machine, octo_node_id other)
{
    const struct operator_state *state = operator_of(world);
    const struct machine_settings *settings = cluster_settings(world, machine);
    const struct octo_node *kernel = machine_kernel(world, machine);
    struct octo_members own = {.index = 0};

    if (machine_astray(world, other) || old_computer_of(world) == other)
        return true;
    for (uint32_t i = 0; state->stale_restored && i < settings->options.node_count; i++) {
        if (settings->nodes[i].id == replicas_of(world)->ids[other] &&
            move_obsoletes(world, other, settings->nodes[i].address))
            return true;
    }
    if ((state->returned >> other & 1) == 0 || kernel == NULL)
        return false;
    octo_node_members(kernel, &own);
    return own.index < operator_members(world)->index;
}

bool operator_restores_moves(const struct octo_world *world, bool *relists)
{
    const struct procedure *procedure = &operator_of(world)->procedure;

    *relists = procedure->restore == RESTORE_RELISTED;
    return procedure->restore != RESTORE_ANEW;
}

uint32_t operator_moved(const struct octo_world *world)
{
    return operator_of(world) != NULL ? operator_of(world)->moved | operator_of(world)->rotated : 0;
}

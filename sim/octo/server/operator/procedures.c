/* The procedures of docs/kernel/running.md, as lists of steps. */
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/moves.h"

#define CAREFUL_PPM 750000u
#define OFTEN_MOVES 9u /* These follow the first move. */

enum {
    CHOICE_MACHINE = 100,
    CHOICE_LEADER,
    CHOICE_SPARE,
    CHOICE_AWAY,
    CHOICE_AWAY_MACHINE,
    CHOICE_VARIANT,
    CHOICE_SAME_ADDRESS,
    CHOICE_SAME_KEY,
    CHOICE_CLIENT_ADDRESS,
    CHOICE_NEW_IDS,
    CHOICE_TAKES_OVER,
    CHOICE_KEEPS_RUNNING,
    CHOICE_RETURNS,
    CHOICE_EACH, /* This and the following ones are for the machines of a set. */
    CHOICE_AGE = 150,
    CHOICE_TWICE,
    CHOICE_GROWS,
    CHOICE_PEER,
    CHOICE_SITE,
    CHOICE_RESTARTS, /* This and the following ones are for the moves of one member. */
};

static void step(struct procedure *procedure, enum step_kind kind, octo_node_id machine)
{
    octo_assert(procedure->step_count < OPERATOR_STEPS_MAX);
    procedure->steps[procedure->step_count++] = (struct step){kind, machine};
}

static bool one_in(const struct procedure *procedure, uint32_t choice, uint32_t count)
{
    return octo_range(operator_bits(procedure->bits, choice), count) == 0;
}

static octo_node_id pick(const struct procedure *procedure, uint32_t choice, uint32_t machines)
{
    return machines_pick(machines, operator_bits(procedure->bits, choice));
}

/* Picks one of the machines, and prefers the leader. */
static octo_node_id pick_or_leader(struct octo_world *world, const struct procedure *procedure,
                                   uint32_t machines)
{
    const octo_node_id leader = replicas_leader(world);

    if ((machines >> leader & 1) != 0 && one_in(procedure, CHOICE_LEADER, 3))
        return leader;
    return pick(procedure, CHOICE_MACHINE, machines);
}

static uint32_t reliable(const struct octo_world *world, uint32_t machines)
{
    return machines & ~world->budget.impaired;
}

/* ---- Membership ------------------------------------------------------------------------------ */

/* Sometimes a member is down for maintenance meanwhile. It returns to members and to a leader that
 * it does not know. The procedure removes the machines `leaving`, and stops the machines `down`. */
static octo_node_id away_plan(struct octo_world *world, struct procedure *procedure,
                              uint32_t leaving, uint32_t down)
{
    const octo_node_id away =
        pick(procedure, CHOICE_AWAY_MACHINE, machines_members(world) & ~leaving);

    if (away == 0 || one_in(procedure, CHOICE_AWAY, 3) ||
        !machines_survive(world, leaving, 0, down | 1u << away))
        return 0;
    step(procedure, STEP_STOP, away);
    return away;
}

static void join_plan(struct octo_world *world, struct procedure *procedure, octo_node_id spare,
                      octo_node_id away)
{
    procedure->newcomer.without_client_address = one_in(procedure, CHOICE_CLIENT_ADDRESS, 4);
    step(procedure, STEP_ADD, spare);
    if (away != 0 && one_in(procedure, CHOICE_RETURNS, 3)) {
        step(procedure, STEP_START, away);
        step(procedure, STEP_PAUSE, 0);
    }
    step(procedure, STEP_PROMOTE, spare);
    if (!budget_allows_loss(world, spare) && (away != 0 || one_in(procedure, CHOICE_TAKES_OVER, 3)))
        step(procedure, STEP_TRANSFER, spare);
}

static void grow_plan(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id spare = pick(procedure, CHOICE_SPARE, machines_spare(world));
    const octo_node_id learner =
        pick(procedure, CHOICE_MACHINE, machines_members(world) & ~machines_voters(world));

    if (learner != 0 && machines_survive(world, 0, 1u << learner, 0)) {
        step(procedure, STEP_PROMOTE, learner);
    } else if (spare != 0) {
        procedure->newcomer = newcomer_of(world, spare);
        join_plan(world, procedure, spare, away_plan(world, procedure, 0, 0));
    } else if (one_in(procedure, CHOICE_VARIANT, 8)) {
        step(procedure, STEP_FILL, 0);
        step(procedure, STEP_CLEAR, 0);
    }
}

/* A removed node exits by itself if it learns of its removal, and must do no harm if it does not.
 */
static void retire_plan(struct procedure *procedure, octo_node_id machine)
{
    if (one_in(procedure, CHOICE_KEEPS_RUNNING, 3))
        step(procedure, STEP_STOP, machine);
}

static void shrink_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t voters = machines_voters(world);
    const octo_node_id machine = pick_or_leader(world, procedure, machines_members(world));
    const octo_node_id other = pick(procedure, CHOICE_AWAY_MACHINE, voters & ~(1u << machine));
    const bool votes = (voters >> machine & 1) != 0;

    if (member_absent(world) != 0)
        step(procedure, STEP_CLEAR, 0);
    /* Smaller clusters meet fewer kinds of fault, so most runs keep three voters. */
    if (!machines_survive(world, 1u << machine, 0, 0) ||
        (octo_members_count(voters) <= 3 && votes && !one_in(procedure, CHOICE_SPARE, 3)))
        return;
    if (votes && octo_members_count(voters) == 3 && world->swarm.on[OCTO_FAULT_OPERATOR_MISTAKE] &&
        one_in(procedure, CHOICE_AWAY, 2)) {
        step(procedure, STEP_STOP, other);
        step(procedure, STEP_REMOVE_UNSAFELY, machine);
        step(procedure, STEP_START, other);
    } else if (votes && one_in(procedure, CHOICE_VARIANT, 2)) {
        step(procedure, STEP_DEMOTE, machine);
        if (one_in(procedure, CHOICE_TAKES_OVER, 2))
            return;
    }
    step(procedure, STEP_REMOVE, machine);
    retire_plan(procedure, machine);
}

/* A machine that has lost its data is the first to be replaced. */
static octo_node_id replaced_pick(struct octo_world *world, const struct procedure *procedure)
{
    const uint32_t members = machines_members(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((members >> machine & 1) != 0 && host_excused(world, machine))
            return machine;
    }
    return pick_or_leader(world, procedure, members);
}

static void replace_plan(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id spare = pick(procedure, CHOICE_SPARE, machines_spare(world));
    const octo_node_id old = replaced_pick(world, procedure);

    if (spare == 0)
        return;
    procedure->newcomer = newcomer_of(world, spare);
    if (!machines_survive(world, 0, 0, 1u << old)) { /* The new machine has to come first. */
        join_plan(world, procedure, spare, 0);
        step(procedure, STEP_REMOVE, old);
        retire_plan(procedure, old);
        return;
    }
    if (one_in(procedure, CHOICE_SAME_ADDRESS, 2))
        procedure->newcomer.address_of = newcomer_of(world, old).address_of;
    if (one_in(procedure, CHOICE_SAME_KEY, 2))
        procedure->newcomer.key_of = newcomer_of(world, old).key_of;
    const bool fails = one_in(procedure, CHOICE_VARIANT, 2);
    if (fails)
        step(procedure, STEP_KILL, old);
    const octo_node_id away = away_plan(world, procedure, 1u << old, fails ? 1u << old : 0);
    step(procedure, STEP_REMOVE, old);
    step(procedure, STEP_STOP, old);
    if (one_in(procedure, CHOICE_NEW_IDS, away != 0 ? 2 : 4))
        step(procedure, STEP_USE_UP_IDS, 0);
    join_plan(world, procedure, spare, away);
}

/* ---- Leadership and restarts ----------------------------------------------------------------- */

static void transfer_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t followers = machines_voters(world) & ~(1u << replicas_leader(world));
    const octo_node_id to =
        pick(procedure, CHOICE_MACHINE, reliable(world, followers) & machines_may_lead(world));

    if (to != 0 && one_in(procedure, CHOICE_VARIANT, 4))
        step(procedure, STEP_CAMPAIGN, to);
    else if (to != 0)
        step(procedure, STEP_TRANSFER, one_in(procedure, CHOICE_LEADER, 3) ? 0 : to);
}

static void reinstall_plan(struct procedure *procedure, enum step_kind install,
                           octo_node_id machine)
{
    step(procedure, install, machine);
    if (procedure->careful)
        step(procedure, STEP_CAN_STOP, machine);
    step(procedure, STEP_STOP, machine);
    step(procedure, STEP_START, machine);
    step(procedure, STEP_CATCH_UP, machine);
}

/* One machine may be rolled back and upgraded again, before or after the last one is upgraded. It
 * may be too late for that, and then the node must halt. The same holds for the spare machines. */
static void rollout_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t members = machines_members(world);
    const bool reversible = rollout_reversible(world);
    const octo_node_id turn = one_in(procedure, CHOICE_AWAY, 3) || !reversible
                                  ? 0
                                  : pick(procedure, CHOICE_AWAY_MACHINE, members);
    const octo_node_id back = pick(procedure, CHOICE_MACHINE, members & ((2u << turn) - 1));
    bool deferred = false;

    replicas_of(world)->rollout.begun = true;
    if (!reversible || one_in(procedure, CHOICE_SPARE, 2))
        step(procedure, STEP_INSTALL_NEXT, 0);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((members >> machine & 1) == 0)
            continue;
        deferred = deferred || cluster_defers_upgrade(world, machine);
        reinstall_plan(procedure, STEP_INSTALL_NEXT, machine);
        if (machine == turn)
            reinstall_plan(procedure, STEP_INSTALL_PREVIOUS, back);
        if (machine == turn && one_in(procedure, CHOICE_VARIANT, 3))
            step(procedure, STEP_TRY_UPGRADE, 0);
    }
    if (turn == 0 && reversible && !deferred) { /* The rollback comes just too late. */
        const octo_node_id late = pick(procedure, CHOICE_MACHINE, members);
        step(procedure, STEP_AWAIT_RISE, 0);
        step(procedure, STEP_INSTALL_PREVIOUS, late);
        step(procedure, STEP_KILL, late);
        step(procedure, STEP_START, late);
        step(procedure, STEP_CATCH_UP, late);
        reinstall_plan(procedure, STEP_INSTALL_NEXT, late);
    }
    if (turn != 0) {
        step(procedure, STEP_PAUSE, 0);
        reinstall_plan(procedure, STEP_INSTALL_NEXT, back);
    }
    if (deferred) {
        step(procedure, STEP_PAUSE, 0);
        step(procedure, STEP_UPGRADE, 0);
    }
}

/* The command comes while the member is down, or while it still runs at its old address. */
static void relocation_plan(struct procedure *procedure, octo_node_id machine)
{
    const bool runs = one_in(procedure, CHOICE_KEEPS_RUNNING, 2);

    step(procedure, runs ? STEP_MOVE : STEP_STOP, machine);
    step(procedure, runs ? STEP_STOP : STEP_MOVE, machine);
    step(procedure, STEP_START, machine);
    step(procedure, STEP_CATCH_UP, machine);
}

/* A peer starts while the old computer runs. It may have been down during the move. */
static void old_computer_plan(struct octo_world *world, struct procedure *procedure,
                              octo_node_id peer)
{
    const octo_node_id machine = procedure->moving;

    if (one_in(procedure, CHOICE_AWAY, 2) &&
        machines_survive(world, 0, 0, 1u << machine | 1u << peer))
        step(procedure, STEP_STOP, peer);
    relocation_plan(procedure, machine);
    step(procedure, STEP_OLD_BOOTS, machine);
    step(procedure, STEP_STOP, peer);
    step(procedure, STEP_START, peer);
    step(procedure, STEP_PAUSE, 0);
    step(procedure, STEP_OLD_ENDS, machine);
}

/* The existing connections hide the mistake until the nodes restart. No leader is elected then. */
static void wrong_addresses_plan(struct octo_world *world, struct procedure *procedure)
{
    uint32_t voters = machines_voters(world);
    octo_node_id machine = 0;

    for (uint32_t left = host_count(voters) / 2 + 1; left > 0; left--) {
        machine = pick(procedure, CHOICE_EACH + left, voters);
        step(procedure, STEP_MOVE_WRONGLY, machine);
        voters &= ~(1u << machine);
    }
    step(procedure, STEP_STOP_ALL, 0);
    step(procedure, STEP_START_ALL, 0);
    step(procedure, STEP_CORRECT, 0);
    procedure->dials = true;
    if (move_continues(world, procedure, DECIDE_MOVES_ON)) {
        step(procedure, STEP_MOVE_ON, machine);
        relocation_plan(procedure, machine);
    }
}

/* The member restarts at only some of its addresses, which keeps such a history short. The
 * settings of a peer get one from the middle, which the record drops. The others keep the first. */
static void frequent_moves_plan(struct procedure *procedure, octo_node_id machine,
                                octo_node_id peer)
{
    for (uint32_t left = OFTEN_MOVES; left > 0; left--) {
        if (left == OFTEN_MOVES * 2 / 3)
            step(procedure, STEP_RELIST, peer);
        step(procedure, STEP_MOVE_ON, machine);
        if (left == 1 || one_in(procedure, CHOICE_RESTARTS + left, 8))
            relocation_plan(procedure, machine);
        else
            step(procedure, STEP_MOVE, machine);
    }
    step(procedure, STEP_STOP, peer);
    step(procedure, STEP_START, peer);
}

/* The cluster works with the new address, but later members would miss it. */
static void unrecorded_plan(struct procedure *procedure, octo_node_id machine)
{
    step(procedure, STEP_STOP_ALL, 0);
    step(procedure, STEP_READDRESS, machine);
    step(procedure, STEP_START_ALL, 0);
    step(procedure, STEP_AWAIT_WARNING, machine);
    step(procedure, STEP_CORRECT, 0);
}

/* The backup is older than the move; or the member is restored at its former address; or it stays,
 * and the others' settings still have that address. */
static void moved_restore_plan(const struct octo_world *world, struct procedure *procedure)
{
    enum { OLDER_BACKUP, STALE_SETTINGS, FORMER_SITE };
    const uint64_t how = octo_min_u64(operator_bits(procedure->bits, CHOICE_SITE) % 4, FORMER_SITE);
    const octo_node_id source =
        pick(procedure, CHOICE_PEER, reliable(world, machines_members(world)));

    if (how == OLDER_BACKUP)
        step(procedure, STEP_BACKUP, source);
    relocation_plan(procedure, procedure->moving);
    if (how != OLDER_BACKUP)
        step(procedure, STEP_BACKUP, source);
    step(procedure, STEP_STOP_ALL, 0);
    if (how == FORMER_SITE)
        step(procedure, STEP_MOVE_BACK, procedure->moving);
    step(procedure, STEP_RESTORE, 0);
    step(procedure, STEP_START_ALL, 0);
    step(procedure, STEP_REACH, 0);
    step(procedure, STEP_CORRECT, 0);
    procedure->restore = how == STALE_SETTINGS ? RESTORE_STALE : RESTORE_RELISTED;
}

static void move_plan(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id machine = procedure->moving;
    const octo_node_id peer =
        pick(procedure, CHOICE_PEER, machines_members(world) & ~(1u << machine));

    if (move_continues(world, procedure, DECIDE_RESTORES_MOVE)) {
        moved_restore_plan(world, procedure);
        return;
    }
    if (move_continues(world, procedure, DECIDE_OLD_COMPUTER))
        old_computer_plan(world, procedure, peer);
    else
        relocation_plan(procedure, machine);
    if (move_continues(world, procedure, DECIDE_WRONG_ADDRESS)) {
        wrong_addresses_plan(world, procedure);
    } else if (move_continues(world, procedure, DECIDE_MOVES_AGAIN)) {
        const octo_node_id next = one_in(procedure, CHOICE_SITE, 2) ? machine : peer;
        step(procedure, STEP_MOVE_AGAIN, next);
        relocation_plan(procedure, next);
    } else if (move_continues(world, procedure, DECIDE_MOVES_OFTEN)) {
        frequent_moves_plan(procedure, machine, peer);
    } else if (move_continues(world, procedure, DECIDE_UNRECORDED)) {
        unrecorded_plan(procedure, peer);
    }
}

/* The others reject the member from their reload until its restart. */
void rotation_plan(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id machine = pick_or_leader(world, procedure, machines_members(world));

    if (!machines_survive(world, 0, 0, 1u << machine))
        return;
    step(procedure, STEP_REKEY, machine);
    step(procedure, STEP_AWAIT_REJECTION, machine);
    step(procedure, STEP_STOP, machine);
    step(procedure, STEP_START, machine);
    step(procedure, STEP_CATCH_UP, machine);
}

/* This is the rolling restart of an upgrade. Half of the time it is cut down to one machine. */
static void restart_plan(struct octo_world *world, struct procedure *procedure)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_CAREFUL, .identity = {procedure->window}};
    uint32_t machines = machines_members(world);
    uint64_t unused;

    procedure->careful = world_chance(world, &key, CAREFUL_PPM, false, &unused);
    if (rollout_due(world)) {
        rollout_plan(world, procedure);
        return;
    }
    if (move_decide(world, procedure, pick_or_leader(world, procedure, machines))) {
        move_plan(world, procedure);
        return;
    }
    if (procedure->only_moves)
        return;
    if (one_in(procedure, CHOICE_VARIANT, 2))
        machines = 1u << pick_or_leader(world, procedure, machines);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const uint64_t bits = operator_bits(procedure->bits, CHOICE_EACH + machine);
        if ((machines >> machine & 1) == 0)
            continue;
        if (procedure->careful)
            step(procedure, STEP_CAN_STOP, machine);
        if (bits % 4 != 0)
            step(procedure, STEP_HAND_OVER, machine);
        step(procedure, bits / 4 % 2 == 0 ? STEP_STOP : STEP_STOP_COMMAND, machine);
        if (bits / 4 % 2 == 0 && bits / 8 % 2 == 0)
            step(procedure, STEP_RELIST, machine);
        step(procedure, STEP_START, machine);
        step(procedure, STEP_CATCH_UP, machine);
    }
}

/* ---- Backups --------------------------------------------------------------------------------- */

static void backup_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t members = machines_members(world);
    const octo_node_id any = pick(procedure, CHOICE_MACHINE, members);

    if (replicas_recover(world) && !world->strict && one_in(procedure, CHOICE_AWAY, 2) &&
        machines_survive(world, 0, 0, 1u << any)) {
        step(procedure, one_in(procedure, CHOICE_LEADER, 2) ? STEP_KILL : STEP_STOP, any);
        step(procedure, STEP_BACKUP, any);
        step(procedure, STEP_START, any);
    } else {
        step(procedure, STEP_BACKUP, pick(procedure, CHOICE_MACHINE, reliable(world, members)));
    }
}

static void stop_plan(const struct octo_world *world, struct procedure *procedure,
                      enum step_kind kind, uint32_t machines)
{
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((machines >> machine & 1) != 0)
            step(procedure, kind, machine);
    }
}

/* The cluster goes on for a while after the backup, and those writes are lost. So are the members
 * that it gains meanwhile. The same file may be restored a second time. */
static void restore_plan(struct octo_world *world, struct procedure *procedure)
{
    if (!backups_exist(world) || one_in(procedure, CHOICE_AGE, 3)) {
        backup_plan(world, procedure);
        if (machines_spare(world) != 0 && !one_in(procedure, CHOICE_GROWS, 3))
            grow_plan(world, procedure);
    }
    if (one_in(procedure, CHOICE_VARIANT, 2))
        step(procedure, STEP_PAUSE, 0);
    step(procedure, STEP_STOP_ALL, 0);
    step(procedure, STEP_RESTORE, 0);
    if (!one_in(procedure, CHOICE_TWICE, 3))
        return;
    step(procedure, STEP_START_ALL, 0);
    step(procedure, STEP_PAUSE, 0);
    step(procedure, STEP_STOP_ALL, 0);
    step(procedure, STEP_RESTORE, 0);
}

/* At least half of the voters are lost at once. */
static void recover_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t voters = machines_voters(world);
    uint32_t candidates = reliable(world, voters);

    for (uint32_t i = 0; i < octo_members_count(voters) / 2 && candidates != 0; i++) {
        const octo_node_id survivor = pick(procedure, CHOICE_EACH + i, candidates);
        procedure->survivors |= 1u << survivor;
        candidates &= ~(1u << survivor);
    }
    if (procedure->survivors == 0 || octo_oracles_committed_in_run(operator_oracles(world)) == 0)
        return;
    if (one_in(procedure, CHOICE_VARIANT, 4)) /* The operator may be wrong about the loss. */
        procedure->survivors |= 1u << pick(procedure, CHOICE_MACHINE, machines_members(world));
    stop_plan(world, procedure, STEP_KILL, voters & ~procedure->survivors);
    step(procedure, STEP_STOP_ALL, 0);
    step(procedure, STEP_RECOVER, 0);
    step(procedure, STEP_RESTORE, 0);
}

/* A follower is started on an older directory, halts, and is replaced if there is a spare. */
static void rollback_plan(struct octo_world *world, struct procedure *procedure)
{
    const uint32_t followers =
        machines_members(world) & ~world->budget.out & ~(1u << replicas_leader(world));
    const uint32_t impaired = followers & world->budget.impaired;
    const octo_node_id old = pick(procedure, CHOICE_MACHINE, impaired != 0 ? impaired : followers);
    const octo_node_id spare = pick(procedure, CHOICE_SPARE, machines_spare(world));

    if (old == 0 || !machines_survive(world, 0, 0, 1u << old))
        return;
    step(procedure, STEP_COPY, old);
    step(procedure, STEP_PAUSE, 0);
    step(procedure, one_in(procedure, CHOICE_VARIANT, 2) ? STEP_STOP : STEP_KILL, old);
    step(procedure, STEP_ROLL_BACK, old);
    step(procedure, STEP_AWAIT_HALT, old);
    if (spare == 0)
        return;
    procedure->newcomer = newcomer_of(world, spare);
    step(procedure, STEP_REMOVE, old);
    step(procedure, STEP_STOP, old);
    join_plan(world, procedure, spare, 0);
}

/* This is "Replacing a failed node", on the same computer and with the same address and key. */
void repair_plan(struct octo_world *world, struct procedure *procedure, uint32_t failed)
{
    stop_plan(world, procedure, STEP_STOP, failed);
    stop_plan(world, procedure, STEP_REMOVE, failed);
    step(procedure, STEP_CLEAR, 0);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((failed >> machine & 1) == 0)
            continue;
        step(procedure, STEP_RENEW, machine);
        step(procedure, STEP_ADD, machine);
        if ((machines_voters(world) >> machine & 1) != 0)
            step(procedure, STEP_PROMOTE, machine);
    }
}

void procedure_plan(struct octo_world *world, struct procedure *procedure)
{
    static void (*const plans[])(struct octo_world *, struct procedure *) = {
        [OCTO_FAULT_OPERATOR_GROW] = grow_plan,
        [OCTO_FAULT_OPERATOR_SHRINK] = shrink_plan,
        [OCTO_FAULT_OPERATOR_REPLACE] = replace_plan,
        [OCTO_FAULT_OPERATOR_TRANSFER] = transfer_plan,
        [OCTO_FAULT_OPERATOR_RESTART] = restart_plan,
        [OCTO_FAULT_OPERATOR_BACKUP] = backup_plan,
        [OCTO_FAULT_OPERATOR_RESTORE] = restore_plan,
        [OCTO_FAULT_OPERATOR_RECOVER] = recover_plan,
        [OCTO_FAULT_OPERATOR_ROLLBACK] = rollback_plan,
    };

    plans[procedure->kind](world, procedure);
}

/* The state machine's version in force is part of the replicated state, and a VERSION entry sets
 * it.
 *
 *     poll ──> every member, including learners, has answered ──> VERSION entry: the lowest version
 *
 * A log without such an entry or a snapshot is in the oldest version that the code can run as. The
 * first entry is therefore written even if the version stays the same: it tells later code which
 * version the following commands had.
 *
 * A node is *ahead* if its code cannot run as the version in force, or as that of another member.
 * Its results may differ from those of older code. It applies the log all the same, so that its
 * digests are compared, but it leaves the clients to older code until it knows that no member has
 * any. */
#include "kernel/node/state.h"

#define POLL_TIMEOUTS                                                          \
    2u /* A poll takes two round trips, and lasts this many election timeouts. \
        */

/* ---- Applying -------------------------------------------------------------------------------- */

enum octo_err octo_node_version_judge(struct octo_node *node, const struct octo_step *step,
                                      const struct octo_entry *entry)
{
    const uint32_t version = octo_get_u32(entry->command);

    if (version <= step->effects->machine->version)
        return OCTO_ERR_OK;
    node->version.needed = version;
    return OCTO_ERR_OLD_MACHINE;
}

void octo_node_version_apply(struct octo_node *node, struct octo_step *step,
                             const struct octo_entry *entry)
{
    const uint32_t version = octo_get_u32(entry->command);

    if (node->version.recorded && version <= node->machine.version)
        return;
    if (version > node->machine.version)
        octo_step_probe(step, OCTO_MARK_VERSION_RAISED);
    node->machine.version = version;
    node->version.recorded = true;
    /* After a snapshot, no later code has to apply the earlier commands again, and code that is too
     * old is refused when it boots. */
    if (node->version.used)
        node->snapshot_asked = node->snapshot_shared = entry->index;
}

/* ---- The leader ------------------------------------------------------------------------------ */

static void upgrade_end(struct octo_upgrade *upgrade, enum octo_err outcome, uint32_t blocking)
{
    if (!upgrade->requested)
        return;
    upgrade->requested = false;
    upgrade->outcome = outcome;
    upgrade->blocking = blocking;
}

static void poll_begin(struct octo_node *node, const struct octo_step *step)
{
    struct octo_upgrade *upgrade = &node->upgrade;

    if (node->raft.poll.term != octo_wal_term(node->wal)) {
        upgrade->index = 0;
        upgrade->wait_until = step->now + node->config.election_timeout_ns;
    }
    upgrade->poll_until = step->now + POLL_TIMEOUTS * node->config.election_timeout_ns;
    upgrade->yielded = upgrade->yielded && node->raft.transfer.to != 0;
    octo_raft_poll_begin(&node->raft);
}

void octo_node_upgrade(struct octo_node *node, const struct octo_step *step)
{
    if (node->upgrade.requested)
        return;
    node->upgrade.requested = true;
    if (node->raft.role == OCTO_ROLE_LEADER && node->config.versions)
        poll_begin(node, step);
    else
        upgrade_end(&node->upgrade, OCTO_ERR_NOT_LEADER, 0);
}

/* Hands over to a voter with older code, once in each poll. */
static void leader_yield(struct octo_node *node, struct octo_step *step, uint32_t older)
{
    struct octo_raft *raft = &node->raft;
    const uint32_t targets = older & raft->members.voters & octo_raft_eligible(raft);

    if (node->upgrade.yielded || targets == 0 || raft->transfer.to != 0)
        return;
    uint32_t best = 0;
    for (uint32_t slot = 1; targets >> slot != 0; slot++) {
        if ((targets & octo_members_bit(slot)) != 0 &&
            (best == 0 || raft->peers[slot - 1].match > raft->peers[best - 1].match))
            best = slot;
    }
    node->upgrade.yielded = true;
    if (octo_raft_transfer(raft, step, raft->members.items[best - 1].id) == OCTO_ERR_OK)
        octo_step_probe(step, OCTO_MARK_VERSION_YIELDED);
}

static void version_append(struct octo_node *node, struct octo_step *step, uint32_t version)
{
    uint8_t bytes[OCTO_VERSION_ENTRY_BYTES];
    const struct octo_entry entry = {
        .kind = OCTO_ENTRY_VERSION, .command = bytes, .size = sizeof bytes};

    octo_put_u32(bytes, version);
    if (octo_raft_propose(&node->raft, step, &entry, true) != OCTO_ERR_OK)
        return;
    node->upgrade.index = octo_wal_last(node->wal);
    if (node->upgrade.requested)
        octo_step_probe(step, OCTO_MARK_VERSION_ASKED);
}

/* Acts on a poll that every member has answered. */
static void poll_conclude(struct octo_node *node, struct octo_step *step,
                          const struct octo_poll_result *poll)
{
    const struct octo_raft *raft = &node->raft;
    struct octo_upgrade *upgrade = &node->upgrade;
    const uint32_t own = step->effects->machine->version;
    const uint32_t in_force = node->machine.version;

    /* Any earlier entry that changes the version must be applied first. */
    if (node->applied < octo_max_u64(raft->term_first, upgrade->index) ||
        octo_snapshots_restoring(node->snapshots))
        return;
    const bool due =
        poll->lowest > in_force || (poll->lowest == in_force && !node->version.recorded);
    if (due && poll->unversioned == 0) {
        if (upgrade->requested || !poll->deferred)
            version_append(node, step, poll->lowest);
        return;
    }
    const uint32_t blocking = poll->unversioned | octo_raft_poll_below(raft, poll->highest) |
                              (own < poll->highest ? octo_members_bit(raft->slot) : 0);
    if (blocking != 0)
        octo_step_probe(step, OCTO_MARK_VERSION_BLOCKED);
    upgrade_end(upgrade, blocking != 0 ? OCTO_ERR_OLD_RELEASE : OCTO_ERR_OK, blocking);
}

__attribute__((noinline)) static void leader_poll(struct octo_node *node, struct octo_step *step,
                                                  bool ahead)
{
    const struct octo_machine *machine = step->effects->machine;
    struct octo_raft *raft = &node->raft;
    struct octo_upgrade *upgrade = &node->upgrade;

    if (raft->poll.term != octo_wal_term(node->wal)) {
        poll_begin(node, step);
    } else if (step->now >= upgrade->poll_until && node->applied >= upgrade->index) {
        const uint32_t silent = octo_raft_poll_result(raft, machine->version).silent;
        upgrade_end(upgrade, silent != 0 ? OCTO_ERR_NOT_CONNECTED : OCTO_ERR_TIMED_OUT, silent);
        poll_begin(node, step);
    }
    octo_raft_poll_send(raft, step);
    const struct octo_poll_result poll = octo_raft_poll_result(raft, machine->version);
    const uint32_t older =
        octo_raft_poll_below(raft, octo_machine_oldest(machine)) | (ahead ? poll.unversioned : 0);
    leader_yield(node, step, older);
    if (poll.silent == 0) {
        if (older == 0)
            upgrade->wait_until = 0;
        poll_conclude(node, step, &poll);
    }
    upgrade->awaited = step->now < upgrade->wait_until;
    raft->withholds =
        (ahead && upgrade->wait_until != 0) || (upgrade->yielded && raft->transfer.to != 0);
}

/* Returns the version in force. A new leader may not have applied its first record yet. */
static uint32_t version_in_force(struct octo_node *node)
{
    const struct octo_log *log = octo_wal_log(node->wal);
    struct octo_upgrade *upgrade = &node->upgrade;
    struct octo_entry entry;

    if (node->version.recorded || node->raft.role != OCTO_ROLE_LEADER ||
        octo_snapshots_restoring(node->snapshots))
        return node->machine.version;
    if (upgrade->sought_in != octo_wal_term(node->wal)) {
        upgrade->sought_in = octo_wal_term(node->wal);
        upgrade->first = node->applied + 1;
    }
    for (; octo_log_entry(log, upgrade->first, &entry); upgrade->first++) {
        if (entry.kind == OCTO_ENTRY_VERSION)
            return octo_get_u32(entry.command);
    }
    return node->machine.version;
}

void octo_node_versions_consider(struct octo_node *node, struct octo_step *step)
{
    const struct octo_machine *machine = step->effects->machine;
    struct octo_raft *raft = &node->raft;
    const uint32_t oldest = octo_machine_oldest(machine);
    const bool ahead = version_in_force(node) < oldest;

    node->upgrade.awaited = false;
    if (raft->role != OCTO_ROLE_LEADER) {
        const bool told =
            raft->leader_version_term == octo_wal_term(node->wal) && raft->leader != 0;
        raft->withholds = told ? raft->leader_version < oldest : ahead;
        upgrade_end(&node->upgrade, OCTO_ERR_NOT_LEADER, 0);
        return;
    }
    const bool rises = node->machine.version < machine->version && !node->config.defers_upgrade;
    raft->withholds = false;
    if (ahead || node->upgrade.requested || !node->version.recorded || rises)
        leader_poll(node, step, ahead);
}

void octo_node_versions(const struct octo_node *node, struct octo_node_versions *versions)
{
    *versions = (struct octo_node_versions){
        .in_force = node->machine.version,
        .needed = node->version.needed,
        .withholds = node->raft.withholds,
        .upgrading = node->upgrade.requested,
        .outcome = node->upgrade.outcome,
        .blocking = node->upgrade.blocking,
    };
}

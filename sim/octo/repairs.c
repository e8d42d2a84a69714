/* A node survives most bugs in its handling of disks, because it takes their effects for damage and
 * repairs that. So every repair needs a fault that explains it, and every recovery a beginning. */
#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"

#define FAILS   (HARM_DISK_FULL | HARM_DISK_ERROR)
#define DAMAGED (HARM_DAMAGE | HARM_DISK_LOST)

/* A repair needs one of the harms `now` in the same incarnation of the node, one of `ever` at that
 * node, or one of `anywhere` at any node. A failed write or sync leaves traces as a power loss
 * does, which a later incarnation may find. */
static const struct repair {
    enum octo_mark probe;
    uint32_t now, ever, anywhere;
} REPAIRS[] = {
    {OCTO_MARK_NO_SPACE, HARM_DISK_FULL, 0, 0},
    {OCTO_MARK_FLUSH_FAILED, FAILS, 0, 0},
    {OCTO_MARK_VOTE_WRITE_FAILED, FAILS, 0, 0},
    /* A leader may send a damaged snapshot. */
    {OCTO_MARK_SNAPSHOT_FAILED, FAILS, DAMAGED, HARM_DATA_LOST},
    {OCTO_MARK_READ_FAILED, HARM_DISK_ERROR, DAMAGED, 0},
    {OCTO_MARK_SECTOR_UNREADABLE, HARM_DISK_ERROR, DAMAGED, 0},
    {OCTO_MARK_READ_BACK_OTHER_COPY, 0, DAMAGED | HARM_DISK_ERROR | HARM_POWER, 0},
    /* A recycled file may get its old name back. */
    {OCTO_MARK_SNAPSHOT_DAMAGED, 0, DAMAGED | HARM_DISK_ERROR | HARM_POWER, 0},
    {OCTO_MARK_DAMAGE_REREAD, 0, DAMAGED | HARM_DISK_ERROR, 0},
    {OCTO_MARK_READ_BACK_FAILED, 0, DAMAGED | HARM_DISK_ERROR, 0},
    {OCTO_MARK_RECOVERING, 0, DAMAGED | HARM_DISK_ERROR, 0},
};

static const struct {
    enum octo_mark begins, ends;
} EPISODES[] = {
    {OCTO_MARK_NO_SPACE, OCTO_MARK_SPACE_RETURNED},
    {OCTO_MARK_RECOVERING, OCTO_MARK_FLOOR_LEARNED},
    {OCTO_MARK_SNAPSHOT_LOADING, OCTO_MARK_SNAPSHOT_INSTALLED},
    {OCTO_MARK_TRANSFER_BEGUN, OCTO_MARK_TRANSFER_FAILED},
    {OCTO_MARK_ELECTION_STARTED, OCTO_MARK_ELECTION_WON},
};

void repairs_spare_disks(struct octo_world *world)
{
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (fault != OCTO_FAULT_OPEN_FAILED && fault != OCTO_FAULT_OPERATOR_ROLLBACK &&
            (harms_of((enum octo_fault)fault) & (HARM_DISK_ERROR | DAMAGED)) != 0)
            world->swarm.on[fault] = false;
    }
}

static void unexplained_note(struct octo_replicas *replicas, octo_node_id id, enum octo_mark probe)
{
    if (replicas->unexplained_at != 0)
        return;
    replicas->unexplained_at = id;
    replicas->unexplained = probe;
}

void repairs_follow(struct octo_world *world, octo_node_id id)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct replica *const replica = &replicas->nodes[id];
    bool explained = false;

    for (uint32_t i = 0; i < sizeof REPAIRS / sizeof *REPAIRS; i++) {
        if (replica->probes[REPAIRS[i].probe] == 0)
            continue;
        explained = harmed(world, 1u << id, REPAIRS[i].now, replica->began) ||
                    harmed(world, 1u << id, REPAIRS[i].ever, 0) ||
                    harmed(world, EVERY_NODE, REPAIRS[i].anywhere, 0);
        if (!explained) {
            unexplained_note(replicas, id, REPAIRS[i].probe);
            break;
        }
    }
    for (uint32_t i = 0; i < sizeof EPISODES / sizeof *EPISODES; i++) {
        if (replica->probes[EPISODES[i].ends] > replica->probes[EPISODES[i].begins])
            unexplained_note(replicas, id, EPISODES[i].ends);
    }
    (explained ? case_exempted : case_judged)(world, CHECK_REPAIR);
}

/* The verdict waits for the end of the run, because a lost write would be the more useful one. */
bool repairs_explained(struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);

    if (replicas->unexplained_at == 0)
        return true;
    for (uint32_t i = 0; i < sizeof EPISODES / sizeof *EPISODES; i++) {
        if (EPISODES[i].ends != replicas->unexplained)
            continue;
        world_break(world, OCTO_PROPERTY_ASSERT, SAY_NODE " reports '%s' more often than '%s'",
                    replicas->unexplained_at, octo_mark_text(EPISODES[i].ends),
                    octo_mark_text(EPISODES[i].begins));
        return false;
    }
    world_break(world, OCTO_PROPERTY_ASSERT,
                ABOUT_DISK SAY_NODE " reports '%s', and no fault explains that",
                replicas->unexplained_at, octo_mark_text(replicas->unexplained));
    return false;
}

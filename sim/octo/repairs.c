/* A node survives most bugs in its handling of disks, because it takes their effects for damage and
 * repairs that. So every repair needs a fault that explains it, and every recovery a beginning. */
#include "sim/octo/replicas.h"

/* Each of these explains all that the ones before it do. */
enum harm { HARM_NONE, HARM_FULL, HARM_POWER, HARM_DAMAGE };

static const uint8_t HARMS[OCTO_FAULT_COUNT] = {
    [OCTO_FAULT_DISK_FULL] = HARM_FULL,
    [OCTO_FAULT_DISK_NO_SPACE] = HARM_FULL,
    [OCTO_FAULT_DISK_STAYS_FULL] = HARM_FULL,
    [OCTO_FAULT_POWER_LOSS] = HARM_POWER,
    [OCTO_FAULT_CRASH_AT_IO] = HARM_POWER,
    [OCTO_FAULT_OPEN_FAILED] = HARM_POWER, /* The first reads may fail too. */
    [OCTO_FAULT_DISK_READ_ERROR] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_WRITE_ERROR] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_SYNC_ERROR] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_DEAD] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_LOST_WRITE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_MISDIRECTED_WRITE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_MISDIRECTED_READ] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_ROT] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_ROT_DOUBLE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_UNREADABLE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_WIPE] = HARM_DAMAGE,
    [OCTO_FAULT_DISK_SWAP] = HARM_DAMAGE,
};

static const uint8_t CAUSES[OCTO_MARK_COUNT] = {
    [OCTO_MARK_NO_SPACE] = HARM_FULL,
    [OCTO_MARK_FLUSH_FAILED] = HARM_FULL,
    [OCTO_MARK_VOTE_WRITE_FAILED] = HARM_FULL,
    [OCTO_MARK_SNAPSHOT_FAILED] = HARM_FULL,
    [OCTO_MARK_READ_FAILED] = HARM_POWER,
    [OCTO_MARK_SECTOR_UNREADABLE] = HARM_POWER,
    [OCTO_MARK_READ_BACK_OTHER_COPY] = HARM_POWER,
    [OCTO_MARK_SNAPSHOT_DAMAGED] = HARM_POWER, /* A recycled file may get its old name back. */
    [OCTO_MARK_DAMAGE_REREAD] = HARM_DAMAGE,
    [OCTO_MARK_READ_BACK_FAILED] = HARM_DAMAGE,
    [OCTO_MARK_RECOVERING] = HARM_DAMAGE,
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
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        world->drawing.on[fault] = world->drawing.on[fault] && HARMS[fault] < HARM_DAMAGE;
}

static enum harm harm_done(const struct octo_world *world)
{
    enum harm worst = HARM_NONE;

    if (world->faults[OCTO_FAULT_OPERATOR_ROLLBACK] != 0)
        return HARM_DAMAGE;
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (world->faults[fault] != 0 && HARMS[fault] > worst)
            worst = (enum harm)HARMS[fault];
    }
    return worst;
}

bool repairs_explained(struct octo_world *world, const uint64_t marks[OCTO_MARK_COUNT])
{
    const enum harm harm = harm_done(world);

    if (!churn_usual(&world->options))
        return true;
    for (uint32_t mark = 0; mark < OCTO_MARK_COUNT; mark++) {
        if (marks[mark] == 0 || CAUSES[mark] <= harm)
            continue;
        world_break(world, OCTO_PROPERTY_ASSERT, "a node reports '%s', and no fault explains that",
                    octo_mark_text((enum octo_mark)mark));
        return false;
    }
    for (uint32_t i = 0; i < sizeof EPISODES / sizeof *EPISODES; i++) {
        if (marks[EPISODES[i].ends] <= marks[EPISODES[i].begins])
            continue;
        world_break(world, OCTO_PROPERTY_ASSERT, "the nodes report '%s' more often than '%s'",
                    octo_mark_text(EPISODES[i].ends), octo_mark_text(EPISODES[i].begins));
        return false;
    }
    return true;
}

/* When the power fails at a file operation, and the decisions about what that leaves.
 *
 * An unsynced change is lost unless a FILE_KEPT decision says otherwise, so a recording lists only
 * the changes that survive. A plan can turn that around: with "file-kept what=others", a change is
 * kept unless a FILE_LOST decision names it. Changes are numbered from the newest, so their keys
 * stay the same when earlier operations are removed. */
#include "sim/files/volume.h"
#include "sim/decisions/table.h"
#include "sim/world/survey.h"
#include "sim/world/vacuous.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>

#define PPM 1000000u

/* The power fails this many times as often at other changes and at syncs as at writes. */
#define RARE_WEIGHT      8u
#define AIMED_WEIGHT     4u /* This multiplies that. */
#define AIMED_OPERATIONS 3u

_Thread_local bool simfs_record_losses;

static void survey_tell(const struct octo_world *world, const struct octo_key *key,
                        uint32_t outcomes)
{
    SURVEY_TELL(world, asked, world->now, key, outcomes);
}

/* Says whether the seed makes a decision, and with which bits. Nothing is recorded. */
static bool seed_decides(struct octo_world *world, const struct octo_key *key, uint64_t *bits)
{
    uint8_t fault;

    return world_planned(world, key, bits, &fault) == PLAN_SILENT;
}

static bool may_veto(const struct fs_volume *volume, enum octo_fault fault)
{
    const struct octo_sim_tuning *const tuning = &volume->world->options.tuning;

    return volume->veto != NULL && tuning->kinds[fault] != OCTO_SIM_KIND_OFF &&
           volume->world->faults[fault] >= tuning->required_faults[fault];
}

/* ---- Moments --------------------------------------------------------------------------------- */

/* A drawn rate aims at a rename or an unlink, and at what follows those or an acknowledgement. */
static uint32_t drawn_ppm(struct fs_volume *volume, uint32_t detail, uint32_t ppm)
{
    if (!volume->aims)
        return detail == FS_DETAIL_ACK ? 0 : ppm;
    if (detail == OCTO_DISK_RENAME || detail == OCTO_DISK_UNLINK || detail == FS_DETAIL_ACK)
        volume->aimed = 1 + AIMED_OPERATIONS;
    const uint32_t weight = volume->aimed > 0 && detail != FS_DETAIL_ACK ? AIMED_WEIGHT : 1;
    volume->aimed -= volume->aimed > 0;
    return (uint32_t)octo_min_u64((uint64_t)ppm * weight, PPM / 2);
}

/* A rate that a scenario gives is used as it is. Others fall while the host gets nothing done. */
static uint32_t crash_ppm(struct fs_volume *volume, uint32_t detail, const char *path)
{
    const struct octo_world *const world = volume->world;
    uint32_t ppm = world->swarm.crash_at_io_ppm * (detail == OCTO_DISK_WRITE ? 1 : RARE_WEIGHT);

    if (world->options.tuning.rates_ppm[OCTO_FAULT_CRASH_AT_IO] != 0)
        return detail == FS_DETAIL_ACK ? 0 : ppm;
    ppm = drawn_ppm(volume, detail, ppm);
    if (volume->guide != NULL)
        ppm = volume->guide(volume, detail, path, ppm);
    return ppm >> octo_min_u64(volume->streak / 2, 31);
}

/* More states are possible before a sync and after a change, and they include the others. */
static bool crashes_after(const struct fs_volume *volume, uint32_t detail, uint64_t bits)
{
    const bool syncs = detail == OCTO_DISK_SYNC || detail == OCTO_DISK_DIR_SYNC ||
                       detail == FS_DETAIL + OCTO_FS_DATASYNC;

    return volume->world->draws_no_fault || (volume->guide != NULL && bits / 2 % 4 != 0)
               ? !syncs
               : (bits & 1) != 0;
}

/* `site` is that of an operation which can be a step, or NULL. */
static bool crash_decide(struct fs_volume *volume, uint32_t detail, const char *path,
                         const struct fs_site *site, struct fs_crash *crash)
{
    struct octo_world *const world = volume->world;
    uint64_t bits;

    if (world->swarm.crash_at_io_ppm == 0 || world_faults_off(world) ||
        !host_may_crash(world, volume->host->id))
        return false;
    const struct octo_key key = simfs_key(volume, OCTO_DECIDE_CRASH_AT_IO, detail, path);
    survey_tell(world, &key, 0);
    const bool due = world->is_reference
                         ? site != nullptr && world->engine->injector->step_cuts_power(volume, site)
                         : vacuous_fault_due(world, OCTO_FAULT_CRASH_AT_IO, key.actor);
    const uint32_t ppm = crash_ppm(volume, detail, path);
    if (may_veto(volume, OCTO_FAULT_CRASH_AT_IO) && seed_decides(world, &key, &bits) &&
        (due || octo_strikes(bits, ppm)) && volume->veto->crash(volume, detail, path))
        return false;
    if (!world_chance(world, &key, ppm, due, &bits))
        return false;
    crash->after = detail == FS_DETAIL_ACK ||
                   world_value(world, VALUE_HOW, crashes_after(volume, detail, bits)) != 0;
    crash->down =
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(bits), world->swarm.down_ns + 1));
    volume->streak++;
    return true;
}

bool simfs_crashes(struct fs_volume *volume, uint32_t detail, const char *path,
                   struct fs_crash *crash)
{
    return crash_decide(volume, detail, path, nullptr, crash);
}

bool simfs_crashes_at(struct fs_volume *volume, const struct fs_operation *operation,
                      struct fs_crash *crash)
{
    const struct octo_fs_request *const request = &operation->request;
    const uint8_t op = simfs_disk_op(request);
    struct text_line line;

    if (op == OCTO_DISK_NONE || op == OCTO_DISK_READ)
        return false;
    const struct fs_site site = {.detail = FS_DETAIL + request->op, .path = simfs_path(operation)};
    if (!crash_decide(volume, simfs_crash_detail((uint8_t)site.detail), site.path, &site, crash))
        return false;
    if (crash->after) {
        crash->result = simfs_perform(volume, operation, UINT64_MAX);
    } else {
        simfs_describe(operation, &line);
        text_add(&line, " interrupted");
        text_operation(volume->world, volume->host->id, "  file", &line);
    }
    return true;
}

bool simfs_acknowledge(struct fs_volume *volume, enum fs_acknowledgement kind, bool unsynced,
                       struct fs_crash *crash)
{
    struct fs_change *change = volume->fs.newest;

    volume->streak = 0;
    volume->aimed = AIMED_OPERATIONS;
    unsynced |= change != NULL && change->acknowledged == 0;
    for (; change != NULL && change->acknowledged == 0; change = change->older) {
        change->acknowledged = (uint8_t)kind;
        change->acknowledged_at = volume->world->now;
    }
    return unsynced && simfs_crashes(volume, FS_DETAIL_ACK, NULL, crash);
}

/* ---- Outcomes -------------------------------------------------------------------------------- */

struct judge {
    struct fs_volume *volume;
    uint32_t keep_ppm, keep_names_ppm;
    uint32_t damage_ppm; /* This share of the surviving writes is damaged. */
    bool keeps_others;
    bool proposed; /* The `outcome` of each change takes the place of the rates. */
};

static enum octo_fault fault_of(const struct fs_change *change, enum fs_outcome outcome)
{
    if (outcome == FS_TORN)
        return OCTO_FAULT_DISK_SECTOR_TORN;
    if (outcome == FS_GARBAGE)
        return OCTO_FAULT_DISK_SECTOR_GARBAGE;
    if (outcome == FS_ZEROS || change->op == OCTO_FS_TRUNCATE || change->op == OCTO_FS_ALLOCATE)
        return OCTO_FAULT_DISK_SIZE_WRONG;
    return simfs_changes_name(change) ? OCTO_FAULT_DISK_ENTRY_LOST : OCTO_FAULT_DISK_SECTOR_LOST;
}

/* Returns whether the plan has a line for a decision that no seed makes. With `wanted`, a recording
 * of losses gets that line in any case. */
static bool listed(struct octo_world *world, const struct octo_key *key, bool wanted)
{
    uint64_t bits;
    const bool found = !world->seeded && world_chance(world, key, 0, false, &bits);

    if (!found && wanted && simfs_record_losses && plan_recorder() != NULL)
        (void)plan_record_line(
            &(struct octo_plan_line){.key = *key, .readable = true, .at_ns = world->now});
    return found;
}

static enum fs_outcome damage_draw(const struct judge *judge, uint32_t outcomes, uint64_t bits)
{
    static const enum fs_outcome damages[] = {FS_TORN, FS_TORN, FS_ZEROS, FS_GARBAGE};
    const bool atomic = judge->volume->fs.rules.atomic_bytes != 0;
    enum fs_outcome damage = atomic && bits % 4 == 3 ? FS_ZEROS : damages[bits % 4];
    if (judge->volume->guide != NULL && (outcomes >> damage & 1) == 0)
        damage = damage == FS_TORN ? FS_ZEROS : FS_TORN;
    const bool damaged = bits != 0 && (outcomes >> damage & 1) != 0 &&
                         octo_strikes(octo_mix(bits), judge->damage_ppm);

    return damaged ? damage : FS_WHOLE;
}

static enum fs_outcome survivor_decide(const struct judge *judge, struct fs_change *change,
                                       enum fs_outcome drawn, uint64_t bits)
{
    struct octo_world *const world = judge->volume->world;
    const bool atomic = judge->volume->fs.rules.atomic_bytes != 0;
    const enum fs_outcome outcome =
        (enum fs_outcome)(FS_WHOLE + world_value(world, VALUE_HOW, drawn - FS_WHOLE));

    if (outcome == FS_TORN || outcome == FS_GARBAGE || (outcome == FS_ZEROS && atomic))
        change->bits = world_value(world, VALUE_SEED, bits >> 2 & (2 * FS_TEAR_SECTORS - 1));
    return outcome;
}

const char *simfs_loss_word(uint32_t detail)
{
    return detail == FS_DETAIL + OCTO_FS_OPEN ? "create" : simfs_detail_text(detail);
}

static const char *word_of(const struct fs_change *change)
{
    return simfs_loss_word(FS_DETAIL + change->op);
}

static const char *const damage_words[] = {
    [FS_TORN] = "torn", [FS_ZEROS] = "zeros", [FS_GARBAGE] = "garbage"};

/* Returns what the patterns of `loses=` make of a change. */
static enum fs_outcome outcome_named(const char *loses, struct fs_change *change, uint32_t outcomes)
{
    const char *const path = simfs_change_path(change);
    uint64_t seed;

    for (enum fs_outcome damage = FS_TORN; damage <= FS_GARBAGE; damage++) {
        if ((outcomes >> damage & 1) != 0 && plan_loses(loses, damage_words[damage], path, &seed)) {
            change->bits = seed;
            return damage;
        }
    }
    return plan_loses(loses, word_of(change), path, &seed) || plan_loses(loses, "any", path, &seed)
               ? FS_LOST
               : FS_WHOLE;
}

static void loss_tell(const struct fs_volume *volume, const struct fs_change *change)
{
    char damage[32] = "";

    if (change->outcome != FS_LOST)
        (void)snprintf(damage, sizeof damage, "%s:%" PRIx64, damage_words[change->outcome],
                       change->bits);
    SURVEY_TELL(volume->world, lost, volume->world->now, volume->host->id,
                change->outcome != FS_LOST ? damage : word_of(change), simfs_change_path(change));
}

static uint32_t keep_ppm_of(const struct judge *judge, const struct fs_change *change)
{
    if (judge->proposed)
        return change->outcome == FS_LOST ? 0 : PPM;
    return simfs_changes_name(change) ? judge->keep_names_ppm : judge->keep_ppm;
}

/* Says whether the seed would harm a change, but may not. It is then recorded as any survivor.
 * Losing some writes of a file while others may survive damages it, just as a torn write does. */
static bool is_spared(const struct judge *judge, const struct octo_key *key,
                      const struct fs_change *change, uint32_t outcomes)
{
    struct fs_volume *const volume = judge->volume;
    uint64_t bits;

    if (volume->veto == NULL || !seed_decides(volume->world, key, &bits))
        return false;
    const enum fs_outcome drawn = octo_strikes(bits, keep_ppm_of(judge, change))
                                      ? damage_draw(judge, outcomes, bits)
                                      : FS_LOST;
    const bool partial = change->op == OCTO_FS_WRITE && keep_ppm_of(judge, change) != 0 &&
                         change->inode->inside.count > 1;
    return drawn != FS_WHOLE && may_veto(volume, fault_of(change, drawn)) &&
           volume->veto->loss(volume, word_of(change), simfs_change_path(change),
                              drawn != FS_LOST || partial);
}

/* A plan with rules up to `last` may name a loss that the profile has excluded since. */
static void withdrawal_note(struct octo_world *world, const struct fs_change *change, uint64_t last)
{
    if (world->plan != NULL && world->options.host == OCTO_SIM_HOST_PROGRAMS &&
        programs_rules(&world->options) <= last)
        plan_loss_impossible(world, simfs_change_path(change));
}

static void ask(void *context, struct fs_change *change, uint32_t outcomes)
{
    const struct judge *const judge = context;
    struct octo_world *const world = judge->volume->world;
    struct octo_key key = simfs_key(judge->volume, OCTO_DECIDE_FILE_KEPT, FS_DETAIL + change->op,
                                    simfs_change_path(change));
    uint64_t bits;

    survey_tell(world, &key, outcomes);
    change->cause = FS_CHOSEN;
    const bool spared = is_spared(judge, &key, change, outcomes) ||
                        (judge->volume->keeps_names && simfs_changes_name(change));
    if (world_chance(world, &key, keep_ppm_of(judge, change), spared, &bits)) {
        change->outcome = survivor_decide(
            judge, change, spared ? FS_WHOLE : damage_draw(judge, outcomes, bits), bits);
    } else {
        key.purpose = OCTO_DECIDE_FILE_LOST;
        const bool named = listed(world, &key, !judge->keeps_others);
        change->outcome = named || !judge->keeps_others ? FS_LOST : FS_WHOLE;
        if (!named && judge->volume->loses != NULL)
            change->outcome = outcome_named(judge->volume->loses, change, outcomes);
        change->cause = named || (judge->keeps_others && change->outcome != FS_WHOLE)
                            ? FS_CHOSEN
                            : FS_BY_DEFAULT;
    }
    if (simfs_is_withdrawn(&judge->volume->fs, change, change->outcome))
        withdrawal_note(world, change, change->flushed ? 4 : 3);
    if (change->outcome != FS_WHOLE &&
        (world->options.tuning.kinds[fault_of(change, change->outcome)] == OCTO_SIM_KIND_OFF ||
         simfs_is_withdrawn(&judge->volume->fs, change, change->outcome))) {
        change->outcome = FS_WHOLE;
        change->cause = FS_CHOSEN;
    }
    if (change->outcome != FS_WHOLE && SURVEYS(judge->volume->world, lost))
        loss_tell(judge->volume, change);
}

/* The line of a change that has not survived says which later step it was not synced before. */
static void describe(const struct fs_change *change, struct text_line *line)
{
    const enum octo_fs_op op = change->op;

    text_add(line, "%s %s", word_of(change), simfs_change_path(change));
    if (op == OCTO_FS_WRITE || op == OCTO_FS_ALLOCATE || op == OCTO_FS_PUNCH)
        text_add(line, " offset=%" PRIu64 " length=%" PRIu64, change->offset, change->size);
    if (op == OCTO_FS_TRUNCATE)
        text_add(line, " size=%" PRIu64 " was=%" PRIu64, change->new_size, change->old_size);
    if (op == OCTO_FS_RENAME)
        text_add(line, " to %s", change->to->path);
    if (change->outcome == FS_WHOLE ? change->cause != FS_CHOSEN : change->cause == FS_IMPLIED)
        text_add(line, " implied=1");
    if (change->outcome == FS_WHOLE)
        return;
    if (!simfs_changes_name(change) && change->inode->renamed > change->sequence)
        text_add(line, " renamed=%" PRIu64, change->inode->renamed_at);
    if (change->acknowledged != 0)
        text_add(line, " %s=%" PRIu64, change->acknowledged == FS_PROMISE ? "promised" : "replied",
                 change->acknowledged_at);
}

static void report(void *context, const struct fs_change *change)
{
    struct fs_volume *const volume = ((const struct judge *)context)->volume;
    struct text_line line;

    if (change->overruled)
        withdrawal_note(volume->world, change, 4);
    line.text[line.size = 0] = '\0';
    if (text_watched(volume->world))
        describe(change, &line);
    if (change->outcome != FS_WHOLE && volume->harmed != NULL)
        volume->harmed(volume, fault_of(change, change->outcome), simfs_change_path(change));
    if (change->outcome != FS_WHOLE)
        simfs_fault(volume, fault_of(change, change->outcome), line.text);
    else
        text_request(volume->world, volume->host->id, "  kept", "%s", line.text);
}

/* Returns one of the unsynced truncations, allocations and punches, or NULL. */
static const struct fs_change *resizing_pick(const struct fs *fs, uint64_t bits)
{
    const struct fs_change *picked = NULL;
    uint64_t count = 0;

    for (const struct fs_change *change = fs->oldest; change != NULL; change = change->newer) {
        if (change->op == OCTO_FS_WRITE || simfs_changes_name(change))
            continue;
        count++;
        if (octo_range(octo_mix(bits + count), count) == 0)
            picked = change;
    }
    return picked;
}

/* A surviving write beyond the old end of a file brings the new size with it, so independent draws
 * hardly ever lose a size and keep the header that states it. This proposes to lose one change of
 * size, and only what would bring it back. It returns whether any later change then survives. */
static bool loss_propose(struct fs *fs, const struct fs_change *victim)
{
    const bool grows = victim->new_size > victim->old_size;
    bool overtaken = false;

    fs->pass++;
    for (struct fs_change *change = fs->oldest; change != NULL; change = change->newer) {
        const bool later = change->sequence > victim->sequence;
        const bool extends = later && grows && change->inode == victim->inode && change->exposed;
        const bool lost =
            change == victim || extends || simfs_marked(fs, simfs_depends_on(fs, change));
        change->outcome = lost ? FS_LOST : FS_WHOLE;
        if (lost)
            (void)simfs_mark(fs, simfs_member_of(fs, change));
        overtaken |= later && !lost;
    }
    return overtaken;
}

/* Proposes outcomes that put a change of size out of order, or returns false. One that takes data
 * away is also harmful as the only survivor. */
static bool overtaking_propose(struct fs *fs, uint64_t bits)
{
    const struct fs_change *const resizing = resizing_pick(fs, bits);

    if (resizing == NULL)
        return false;
    const bool removes = resizing->op == OCTO_FS_PUNCH || resizing->new_size < resizing->old_size;
    if (!removes || resizing == fs->oldest || (resizing != fs->newest && octo_mix(bits) % 2 == 0))
        return loss_propose(fs, resizing);
    for (struct fs_change *change = fs->oldest; change != NULL; change = change->newer)
        change->outcome = change == resizing ? FS_WHOLE : FS_LOST;
    return true;
}

/* Bugs need different mixtures: one survivor, one loss, or many of both. So each power loss has
 * rates of its own. They are no decisions, because a plan gives the outcomes themselves.
 *
 * With a guide, changes of names have their own rate, because they are few among many writes. And
 * hosts that lose power at once get the same rates, so that all of them may lose everything. */
static struct judge judge_draw(struct fs_volume *volume, const struct octo_key *key)
{
    const struct octo_world *const world = volume->world;
    const uint64_t seed = plan_branch_seed(world, world->options.seed);
    const uint32_t one = (uint32_t)(PPM / (volume->fs.all.count + 1)), half = PPM / 2;
    const uint32_t damage_ppm[] = {0, PPM / 16, half, PPM};

    if (volume->guide == NULL) {
        const uint64_t bits = octo_base_seeded(seed, key);
        const uint32_t keep_ppm[] = {one, half, PPM - one, PPM - one};
        return (struct judge){
            volume, keep_ppm[bits % 4], keep_ppm[bits % 4], damage_ppm[bits / 4 % 4], false, false};
    }
    const uint64_t bits = octo_mix(octo_mix(seed) + world->now);
    const uint32_t keep_ppm[] = {0, 0, one, half, PPM - one, PPM - one, PPM, PPM};
    const uint32_t names_ppm[] = {0, PPM - one, half, half, half, PPM - one, half, PPM - one};
    if (volume->tears)
        return (struct judge){volume, PPM, names_ppm[bits % 8], PPM, false, false};
    if (bits / 32 % 2 == 0 && overtaking_propose(&volume->fs, bits))
        return (struct judge){.volume = volume, .proposed = true};
    return (struct judge){
        volume, keep_ppm[bits % 8], names_ppm[bits % 8], damage_ppm[bits / 8 % 4], false, false};
}

void simfs_volumes_lose(struct fs_volume *const *volumes, uint32_t count)
{
    struct octo_world *const world = volumes[0]->world;
    const char *const loses = volumes[0]->loses;
    const struct octo_key key = {.purpose = OCTO_DECIDE_FILE_KEPT,
                                 .actor = (uint8_t)volumes[0]->host->id,
                                 .incarnation = volumes[0]->host->incarnation};
    struct octo_key others = key;
    bool unsynced = false;

    for (uint32_t i = 0; i < count; i++) {
        simfs_advance(&volumes[i]->fs, world->now);
        unsynced |= volumes[i]->fs.all.count > 0;
    }
    others.detail = FS_DETAIL_OTHERS;
    const bool keeps_others = loses != NULL || (unsynced && listed(world, &others, true));
    for (uint32_t i = 0; i < count; i++) {
        struct judge judge = judge_draw(volumes[i], &key);
        judge.keeps_others = keeps_others;
        volumes[i]->loses = loses;
        SURVEY_TELL(volumes[i]->world, loses_power, volumes[i]);
        simfs_power_loss(&volumes[i]->fs, &(struct fs_judge){&judge, ask, report});
        simfs_changes_tell(volumes[i], UINT64_MAX);
        volumes[i]->aimed = 0;
        volumes[i]->loses = NULL;
    }
}

void simfs_files_lose(struct fs_volume *volume)
{
    simfs_volumes_lose(&volume, 1);
}

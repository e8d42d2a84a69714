/* The command recover. The operator first runs it without --accept-loss, and adds that flag if the
 * refusal names it. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>
#include <stdio.h>

#define DOWN_PPM       400000u /* The operator backs up this share of the nodes that are down, */
#define DOWN_TAKES_MAX 8u      /* at most this often in a run. */

enum { CHOICE_AS_FILE = 10, CHOICE_ORDER };

struct recovering {
    const char *file;
    struct octo_survivors survivors;
    uint32_t directories; /* These machines are given as directories, and the others as backups. */
    octo_node_id machines[OCTO_SIM_NODES_MAX];
    char paths[OCTO_SIM_NODES_MAX][PATH_BYTES];
    const char *places[OCTO_SIM_NODES_MAX];
    struct octo_shim_backup told[OCTO_SIM_NODES_MAX];
    octo_index snapshots[OCTO_SIM_NODES_MAX]; /* A damaged directory still has this snapshot. */
};

static enum octo_err recover_command(const struct octo_storage *storage, void *arguments)
{
    struct recovering *recovering = arguments;

    recovering->survivors.places = recovering->places;
    recovering->survivors.told = recovering->told;
    return octo_backup_recover(storage, &recovering->survivors, recovering->file);
}

/* ---- Places ---------------------------------------------------------------------------------- */

static const char *kept_path(char path[PATH_BYTES], octo_node_id machine)
{
    (void)snprintf(path, PATH_BYTES, BACKUPS_DIRECTORY "/of-%u", machine);
    return path;
}

/* The path is in place. */
static void place_add(struct recovering *recovering, octo_node_id machine)
{
    const uint32_t i = recovering->survivors.count++;

    recovering->machines[i] = machine;
    recovering->places[i] = recovering->paths[i];
}

static void directory_add(struct backups *backups, struct recovering *recovering,
                          octo_node_id machine, bool damaged)
{
    files_prepare(backups, machine, recovering->paths[recovering->survivors.count]);
    backups->logs[machine] = (struct octo_history_prefix){.shared = 0};
    recovering->directories |= 1u << machine;
    if (damaged)
        recovering->snapshots[recovering->survivors.count] =
            lost_files_snapshot_left(backups, machine);
    place_add(recovering, machine);
}

/* Some survivors are on other hosts, from which the operator fetches a backup. */
static void survivor_add(struct backups *backups, struct recovering *recovering,
                         octo_node_id machine, uint64_t bits)
{
    char *path = recovering->paths[recovering->survivors.count];
    struct octo_backup_claim claim;

    if (backups_bits(bits, CHOICE_AS_FILE) % 3 != 0)
        directory_add(backups, recovering, machine, lost_files_draw(backups, machine));
    else if (take_judged(backups, machine, kept_path(path, machine), bits, &claim))
        place_add(recovering, machine);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

/* This returns true if the machines are a majority of the voters in the chosen survivor's log. */
static bool majority_is(const struct backups *backups, const struct recovering *recovering,
                        uint32_t machines)
{
    const struct octo_replicas *replicas = replicas_of(backups->world);
    const uint32_t best = recovering->survivors.best;
    struct octo_members members;
    uint32_t present = 0;

    octo_prefix_members(replicas->oracles, &backups->logs[recovering->machines[best]],
                        recovering->told[best].index, &members);
    for (octo_node_id machine = 1; machine <= backups->world->options.node_count; machine++)
        if ((machines >> machine & 1) != 0)
            present |= octo_members_find(&members, replicas->ids[machine]);
    return members.outgoing == 0 && octo_members_majority(&members, present);
}

/* This checks that no survivor has acknowledged an entry after this one. A sector with zeros may
 * have held the newest commit marker, and then only the file `commit` shows the loss. */
static void promises_check(struct backups *backups, const struct recovering *recovering,
                           octo_term term, octo_index index)
{
    const struct octo_backup_claim claim = {
        .node = recovering->machines[recovering->survivors.best], .index = index, .term = term};

    for (uint32_t i = 0; i < recovering->survivors.count; i++) {
        const struct lost_files *lost = &backups->lost_files[recovering->machines[i]];
        if (lost->segment == 0)
            octo_backup_covers(replicas_of(backups->world)->oracles, backups->world->events, &claim,
                               recovering->machines[i]);
        else if (index < lost->recalled)
            (void)backups_break(backups,
                                "recover ends at entry " SAY_ENTRY " without a word of a loss, but "
                                "the file commit of " SAY_NODE " names entry " SAY_ENTRY,
                                index, recovering->machines[i], lost->recalled);
    }
}

/* The advice to start the nodes is right if the intact ones are a majority, or if all of them can
 * elect an intact one. */
static bool start_helps(struct backups *backups, const struct recovering *recovering)
{
    const uint32_t best = recovering->survivors.best;

    if (majority_is(backups, recovering, recovering->directories & ~backups->recovering))
        return true;
    if ((backups->recovering >> recovering->machines[best] & 1) != 0 ||
        !majority_is(backups, recovering, recovering->directories))
        return false;
    promises_check(backups, recovering, recovering->told[best].term, recovering->told[best].index);
    return true;
}

/* Each directory has lost the beginning of its log, and has no intact snapshot. */
static bool nothing_left(const struct backups *backups, const struct recovering *recovering)
{
    for (uint32_t i = 0; i < recovering->survivors.count; i++) {
        const octo_node_id machine = recovering->machines[i];
        if ((backups->recovering >> machine & 1) == 0 || recovering->snapshots[i] != 0 ||
            octo_prefix_has_limits(replicas_of(backups->world)->oracles, &backups->logs[machine]))
            return false;
    }
    return true;
}

static void failure_judge(struct backups *backups, const struct recovering *recovering,
                          enum octo_err err)
{
    if ((err == OCTO_ERR_RANGE && start_helps(backups, recovering)) ||
        (err == OCTO_ERR_DAMAGED && nothing_left(backups, recovering)))
        return;
    for (uint32_t i = 0; i < recovering->survivors.count; i++)
        if (take_finds_nothing(backups, recovering->machines[i], err))
            return;
    (void)backups_break(backups, "recover fails: %s", backups->why);
}

static bool success_judge(struct backups *backups, const struct recovering *recovering,
                          struct octo_backup_claim *claim)
{
    const struct octo_survivors *survivors = &recovering->survivors;
    const struct octo_shim_backup *told = &recovering->told[survivors->best];
    const octo_node_id best = recovering->machines[survivors->best];

    if (!take_file_judge(backups, recovering->file, best, told, claim))
        return false;
    if (survivors->accepts_loss)
        promises_check(backups, recovering, survivors->loss.term, survivors->loss.index);
    else
        promises_check(backups, recovering, told->term, told->index);
    for (uint32_t i = 0; i < survivors->count; i++)
        if (told->index < recovering->snapshots[i])
            return backups_break(backups,
                                 "recover ends at entry " SAY_ENTRY ", but " SAY_NODE
                                 " has an intact snapshot of entry " SAY_ENTRY,
                                 told->index, recovering->machines[i], recovering->snapshots[i]);
    /* A node that joined does not know the voters until its log has a change. */
    if ((recovering->directories >> best & 1) != 0 &&
        cluster_settings(backups->world, best)->founders != 0 &&
        majority_is(backups, recovering, recovering->directories & ~backups->recovering))
        return backups_break(backups, "recover accepts the directories of a majority");
    return true;
}

/* ---- The command ----------------------------------------------------------------------------- */

/* This returns true if the command has made the file. It also ends the damage of the directories.
 */
static bool recover(struct backups *backups, struct recovering *recovering, uint64_t bits,
                    struct octo_backup_claim *claim)
{
    struct octo_world *world = backups->world;
    enum octo_err err =
        take_file_make(backups, recovering->file, bits, recover_command, recovering);
    bool harmed = false;
    bool made = false;

    if (err == OCTO_ERR_DAMAGED && !world->over && strstr(backups->why, "--accept-loss") != NULL) {
        recovering->survivors.accepts_loss = true;
        err =
            take_file_make(backups, recovering->file, octo_mix(bits), recover_command, recovering);
    }
    for (uint32_t i = 0; i < recovering->survivors.count; i++) {
        const octo_node_id machine = recovering->machines[i];
        files_release(backups, machine);
        if ((recovering->directories >> machine & 1) != 0)
            harmed = take_disk_exempt(backups, machine, err) || harmed;
    }
    if (!world->over && err == OCTO_ERR_OK)
        made = success_judge(backups, recovering, claim);
    else if (!world->over && !harmed)
        failure_judge(backups, recovering, err);
    memset(backups->lost_files, 0, sizeof backups->lost_files);
    return take_verdict_holds(backups) && made;
}

bool backups_recover(struct octo_world *world, uint32_t survivors, uint64_t bits)
{
    struct backups *backups = backups_of(world);
    struct recovering recovering = {.file = BACKUPS_FILE};
    const uint32_t count = world->options.node_count;

    backups->snapshot = backups->latest.index = 0;
    backups->origin = replicas_of(world)->oracles;
    for (uint32_t i = 0; i < count; i++) {
        const octo_node_id machine =
            1 + (uint32_t)(backups_bits(bits, CHOICE_ORDER) % 64 + i) % count;
        if ((survivors & ~world->budget.out) >> machine & 1)
            survivor_add(backups, &recovering, machine, octo_mix(bits + machine));
    }
    return recovering.survivors.count != 0 && !world->over &&
           recover(backups, &recovering, bits, &backups->latest);
}

bool recover_alone(struct backups *backups, octo_node_id machine, const char *file, uint64_t bits,
                   struct octo_backup_claim *claim)
{
    struct recovering recovering = {.file = file};

    if (!lost_files_draw(backups, machine))
        return false;
    directory_add(backups, &recovering, machine, true);
    return recover(backups, &recovering, bits, claim);
}

/* ---- Nodes that are down anyway -------------------------------------------------------------- */

/* Backups from different times may hold logs that have diverged, or belong to different clusters.
 */
static void kept_compare(struct backups *backups, uint64_t bits)
{
    struct recovering recovering = {.file = BACKUPS_DIRECTORY "/best"};
    struct octo_survivors *survivors = &recovering.survivors;
    const uint32_t count = backups->world->options.node_count;
    bool mixed = false;

    for (uint32_t i = 0; i < count; i++) {
        char *path = recovering.paths[survivors->count];
        if (files_find(backups, kept_path(path, 1 + (uint32_t)(bits % 64 + i) % count)) != NULL)
            recovering.places[survivors->count++] = path;
    }
    const enum octo_err err =
        take_file_make(backups, recovering.file, bits, recover_command, &recovering);
    const struct octo_shim_backup *best = &recovering.told[survivors->best];
    for (uint32_t i = 0; i < survivors->count; i++) {
        const struct octo_shim_backup *other = &recovering.told[i];
        mixed = mixed || (other->cluster != 0 && other->cluster != best->cluster);
        if (err == OCTO_ERR_OK &&
            (other->term != best->term ? other->term > best->term : other->index > best->index))
            (void)backups_break(backups, "recover takes %s, although %s is more recent",
                                recovering.places[survivors->best], recovering.places[i]);
    }
    if (err != (mixed ? OCTO_ERR_CLUSTER : OCTO_ERR_OK))
        (void)backups_break(backups, "recover of backups from %s ends with: %s",
                            mixed ? "two clusters" : "one cluster", octo_err_text(err));
    else if (!mixed && take_file_hash(backups, recovering.file) !=
                           take_file_hash(backups, recovering.places[survivors->best]))
        (void)backups_break(backups, "recover writes another backup than the one that it names");
}

void backups_while_down(struct octo_world *world, octo_node_id machine)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_BACKUP,
                                 .actor = (uint8_t)machine,
                                 .incarnation = world->hosts[machine].incarnation};
    struct octo_backup_claim claim;
    char path[PATH_BYTES];
    uint64_t bits;

    if (!world->swarm.on[OCTO_FAULT_OPERATOR_BACKUP] || !replicas_recover(world) ||
        !operator_on_duty(world) || (world->budget.out >> machine & 1) != 0 ||
        backups_of(world)->down_takes == DOWN_TAKES_MAX || backups_of(world)->copied ||
        !world_chance(world, &key, DOWN_PPM, false, &bits))
        return;
    struct backups *backups = backups_of(world);
    backups->down_takes++;
    backups->snapshot = 0;
    if (recover_alone(backups, machine, BACKUPS_DIRECTORY "/left", bits, &claim) || world->over)
        return;
    if (take_judged(backups, machine, kept_path(path, machine), bits, &claim))
        kept_compare(backups, octo_mix(bits));
}

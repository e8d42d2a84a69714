/* The commands backup and recover. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>
#include <stdio.h>

#define DOWN_PPM       400000u /* The operator backs up this share of the nodes that are down, */
#define DOWN_TAKES_MAX 8u      /* at most this often in a run. */

enum { CHOICE_AS_FILE = 10, CHOICE_ORDER };

static bool verdict_holds(struct backups *backups)
{
    struct octo_world *world = backups->world;

    if (octo_oracles_verdict(replicas_of(world)->oracles)->property != OCTO_PROPERTY_NONE)
        world->over = true;
    return !world->over;
}

/* ---- Backup files ---------------------------------------------------------------------------- */

static uint64_t file_hash(struct backups *backups, const char *path)
{
    const struct plain_file *file = files_find(backups, path);

    return file == NULL ? 0 : octo_hash(file->bytes, file->size, 0);
}

static bool leftovers_check(struct backups *backups, const char *path)
{
    for (const struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX;
         file++) {
        if (file->exists && strncmp(file->path, path, strlen(path)) == 0 &&
            file->path[strlen(path)] == '.')
            return backups_break(backups, "a command leaves " SAY_FILE " behind", file->path);
    }
    return true;
}

/* A command that is killed before it has marked its scratch directory leaves that to the operator.
 */
static void unmarked_remove(struct backups *backups)
{
    char mark[2 * PATH_BYTES];

    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX;
         file++) {
        (void)snprintf(mark, sizeof mark, "%.*s/copy", (int)PATH_BYTES, file->path);
        if (file->directory && files_find(backups, mark) == NULL)
            file->exists = file->existed = false;
    }
}

/* This runs a command that writes the backup `path`, and repeats it after a fault. An interrupted
 * command leaves either the previous file or a whole new one. */
static enum octo_err file_make(struct backups *backups, const char *path, uint64_t bits,
                               command_function *function, void *arguments)
{
    const uint64_t before = file_hash(backups, path);
    struct octo_shim_backup told;
    enum octo_err err =
        command_run(backups, command_fault_of(backups->world, bits), bits, function, arguments);
    const struct plain_file *file = files_find(backups, path);

    if (err != OCTO_ERR_OK && file_hash(backups, path) != before &&
        (!backups->faulted || file == NULL || !file->bytes_synced ||
         octo_backup_verify(&backups->storage, path, file->bytes, file->size, &told) != 0))
        (void)backups_break(backups, "a command that fails destroys the previous backup");
    if (err != OCTO_ERR_OK && backups->faulted) {
        unmarked_remove(backups);
        err = command_run(backups, COMMAND_SOUND, bits, function, arguments);
    }
    file = files_find(backups, path);
    if (err == OCTO_ERR_OK && (file == NULL || !file->bytes_synced || !file->name_synced))
        (void)backups_break(backups, "a command succeeds before " SAY_FILE " is durable", path);
    if (err == OCTO_ERR_OK)
        (void)leftovers_check(backups, path);
    return err;
}

/* This judges the file at `path`, which a command has made of a machine. */
static bool file_judge(struct backups *backups, const char *path, octo_node_id machine,
                       const struct octo_shim_backup *told, struct octo_backup_claim *claim)
{
    struct octo_world *world = backups->world;
    const struct octo_replicas *replicas = replicas_of(world);
    const struct plain_file *file = files_find(backups, path);
    struct octo_members members;

    *claim = (struct octo_backup_claim){machine,     told->index, told->term,
                                        file->bytes, file->size,  backups->logs[machine]};
    text_request(world, machine, "operator", "has a backup up to entry %" PRIu64, told->index);
    if (told->cluster != replicas->config.cluster_id || told->node != replicas->ids[machine])
        return backups_break(backups, "the backup of " SAY_NODE " names another node or cluster",
                             machine);
    octo_backup_judge(replicas->oracles, world->events, claim);
    if (!verdict_holds(backups))
        return false;
    octo_prefix_members(replicas->oracles, &claim->prefix, claim->index, &members);
    if (members.index == 0 && octo_get_u32(file->bytes + HEADER_AT_FOUNDERS) !=
                                  cluster_settings(world, machine)->founders)
        return backups_break(backups, "the backup of " SAY_NODE " does not count its founders",
                             machine);
    return true;
}

/* ---- Failures -------------------------------------------------------------------------------- */

/* This counts a case, and returns true if a command may fail because of the machine's disk. It was
 * repeated after any fault of its own, so only two causes remain. It has read damage: in a file
 * that exists once, in both log copies, or in a sector that cannot be copied. Or the stopped node
 * has lost entries, and has not been intact since. */
static bool disk_exempt(const struct backups *backups, octo_node_id machine, enum octo_err err)
{
    struct octo_world *world = backups->world;
    const uint32_t logs = 1u << OCTO_FILE_MAIN | 1u << OCTO_FILE_RECOVERY;
    const uint32_t read = backups->damage_read[machine];

    if ((read & ~logs) != 0 || read == logs || (read != 0 && err == OCTO_ERR_IO))
        return exempt(world, CHECK_BACKUP, 1u << machine, HARM_DAMAGE, 0);
    /* A node takes a sector for lost if reads of it fail again and again. */
    const bool given_up = err == OCTO_ERR_DAMAGED && budget_allows_loss(world, machine);
    if (backups->snapshot == 0 && !world->strict)
        return exempt(world, CHECK_BACKUP, 1u << machine,
                      HARM_DATA_LOST | (given_up ? HARM_DISK_ERROR : 0),
                      replicas_of(world)->nodes[machine].intact_since);
    case_judged(world, CHECK_BACKUP);
    return false;
}

/* A log without entries has nothing to back up. Neither has one that ends before the first limits,
 * whose snapshot has the format of the first release. */
static bool nothing_to_back_up(const struct backups *backups, octo_node_id machine,
                               enum octo_err err)
{
    const struct octo_world *world = backups->world;
    const struct octo_history_prefix *log = &backups->logs[machine];

    if (backups->snapshot != 0)
        return false;
    return !world->hosts[machine].formatted ||
           (err == OCTO_ERR_NOT_FOUND && log->shared + log->count == 0) ||
           (err == OCTO_ERR_VERSION && !octo_prefix_has_limits(replicas_of(world)->oracles, log));
}

/* ---- backup ---------------------------------------------------------------------------------- */

struct taking {
    char directory[PATH_BYTES];
    const char *file;
    struct octo_shim_backup told;
};

static enum octo_err take_command(const struct octo_storage *storage, void *arguments)
{
    struct taking *taking = arguments;

    return octo_backup_take(storage, taking->directory, taking->file, &taking->told);
}

static bool take(struct backups *backups, octo_node_id machine, const char *file, uint64_t bits,
                 struct octo_backup_claim *claim)
{
    struct octo_world *world = backups->world;
    struct octo_oracles *oracles = replicas_of(world)->oracles;
    struct taking taking = {.file = file};

    files_prepare(backups, machine, taking.directory);
    backups->logs[machine] = (struct octo_history_prefix){
        .shared = backups->snapshot != 0 ? octo_oracles_committed(oracles) : 0};
    const enum octo_err err = file_make(backups, file, bits, take_command, &taking);
    files_release(backups, machine);
    const bool harmed = disk_exempt(backups, machine, err);
    if (world->over ||
        (err != OCTO_ERR_OK && (harmed || nothing_to_back_up(backups, machine, err))))
        return false;
    if (err != OCTO_ERR_OK)
        return backups_break(backups, "the backup of " SAY_NODE " fails: %s", machine,
                             backups->why);
    if (taking.told.index < backups->snapshot)
        return backups_break(backups,
                             "the backup of " SAY_NODE " ends at entry " SAY_ENTRY
                             ", before %" PRIu64 ", which was committed when it began",
                             machine, taking.told.index, backups->snapshot);
    if (file_judge(backups, file, machine, &taking.told, claim) && backups->snapshot == 0)
        octo_backup_covers(oracles, world->events, claim, machine);
    return verdict_holds(backups);
}

/* A node that runs but does not answer must not be taken for a stopped one. */
static bool lock_check(struct backups *backups, octo_node_id machine, uint64_t bits)
{
    struct taking taking = {.file = BACKUPS_DIRECTORY "/unanswered"};

    (void)files_directory(taking.directory, machine);
    backups->snapshot = 0;
    return cluster_server(backups->world, machine) == NULL ||
           command_run(backups, COMMAND_SOUND, bits, take_command, &taking) == OCTO_ERR_LOCKED ||
           backups_break(backups, "a backup copies the log of " SAY_NODE " while it runs", machine);
}

bool backups_take(struct octo_world *world, octo_node_id machine, octo_index least, uint64_t bits)
{
    struct backups *backups = backups_of(world);

    if (!lock_check(backups, machine, bits))
        return false;
    backups->snapshot = least;
    backups->latest.index = 0;
    backups->origin = replicas_of(world)->oracles;
    if ((world->budget.out >> machine & 1) != 0) { /* A fault has taken its disk away. */
        case_exempted(world, CHECK_BACKUP);
        return false;
    }
    if (!take(backups, machine, BACKUPS_FILE, bits, &backups->latest))
        return false;
    if (feature_on(world, FEATURE_BAD_RESTORES) && backups->trials == TRIALS_AHEAD &&
        !replicas_of(world)->rollout.on)
        mistakes_try(backups, machine);
    return !world->over;
}

bool backups_exist(const struct octo_world *world)
{
    const struct backups *backups = operator_of(world)->backups;

    return backups != NULL && backups->latest.index != 0;
}

/* ---- recover --------------------------------------------------------------------------------- */

struct recovering {
    const char *file;
    uint32_t count;
    uint32_t directories; /* These machines are given as directories, and the others as backups. */
    octo_node_id machines[OCTO_SIM_NODES_MAX];
    char paths[OCTO_SIM_NODES_MAX][PATH_BYTES];
    const char *places[OCTO_SIM_NODES_MAX];
    struct octo_shim_backup told[OCTO_SIM_NODES_MAX];
    uint32_t best;
};

static enum octo_err recover_command(const struct octo_storage *storage, void *arguments)
{
    struct recovering *recovering = arguments;

    return octo_backup_recover(storage, recovering->places, recovering->count, recovering->file,
                               recovering->told, &recovering->best);
}

static const char *kept_path(char path[PATH_BYTES], octo_node_id machine)
{
    (void)snprintf(path, PATH_BYTES, BACKUPS_DIRECTORY "/of-%u", machine);
    return path;
}

/* Some survivors are on other hosts, from which the operator fetches a backup. */
static void place_add(struct backups *backups, struct recovering *recovering, octo_node_id machine,
                      uint64_t bits)
{
    char *path = recovering->paths[recovering->count];
    struct octo_backup_claim claim;

    if (backups_bits(bits, CHOICE_AS_FILE) % 3 == 0) {
        if (!take(backups, machine, kept_path(path, machine), bits, &claim))
            return;
    } else {
        files_prepare(backups, machine, path);
        backups->logs[machine] = (struct octo_history_prefix){.shared = 0};
        recovering->directories |= 1u << machine;
    }
    recovering->machines[recovering->count] = machine;
    recovering->places[recovering->count++] = path;
}

/* This returns true if the directories are a majority of the voters in the chosen survivor's log.
 */
static bool majority_present(const struct backups *backups, const struct recovering *recovering)
{
    const struct octo_replicas *replicas = replicas_of(backups->world);
    const octo_node_id best = recovering->machines[recovering->best];
    struct octo_members members;
    uint32_t present = 0;

    octo_prefix_members(replicas->oracles, &backups->logs[best],
                        recovering->told[recovering->best].index, &members);
    for (octo_node_id machine = 1; machine <= backups->world->options.node_count; machine++)
        if ((recovering->directories >> machine & 1) != 0)
            present |= octo_members_find(&members, replicas->ids[machine]);
    return members.outgoing == 0 && octo_members_majority(&members, present);
}

static bool recovery_failed(struct backups *backups, const struct recovering *recovering,
                            enum octo_err err, bool harmed)
{
    if (harmed || (err == OCTO_ERR_RANGE && majority_present(backups, recovering)))
        return false;
    for (uint32_t i = 0; i < recovering->count; i++)
        if (nothing_to_back_up(backups, recovering->machines[i], err))
            return false;
    return backups_break(backups, "recover fails: %s", backups->why);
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
            place_add(backups, &recovering, machine, octo_mix(bits + machine));
    }
    if (recovering.count == 0 || world->over)
        return false;
    const enum octo_err err = file_make(backups, BACKUPS_FILE, bits, recover_command, &recovering);
    bool harmed = false;
    for (uint32_t i = 0; i < recovering.count; i++) {
        const octo_node_id machine = recovering.machines[i];
        files_release(backups, machine);
        if ((recovering.directories >> machine & 1) != 0)
            harmed = disk_exempt(backups, machine, err) || harmed;
    }
    if (err != OCTO_ERR_OK || world->over)
        return !world->over && recovery_failed(backups, &recovering, err, harmed);
    const octo_node_id best = recovering.machines[recovering.best];
    if (!file_judge(backups, BACKUPS_FILE, best, &recovering.told[recovering.best],
                    &backups->latest))
        return false;
    for (uint32_t i = 0; i < recovering.count; i++)
        octo_backup_covers(replicas_of(world)->oracles, world->events, &backups->latest,
                           recovering.machines[i]);
    /* A node that joined does not know the voters until its log has a change. */
    if ((recovering.directories >> best & 1) != 0 && cluster_settings(world, best)->founders != 0 &&
        majority_present(backups, &recovering))
        return backups_break(backups, "recover accepts the directories of a majority");
    return verdict_holds(backups);
}

/* ---- Nodes that are down anyway -------------------------------------------------------------- */

/* Backups from different times may hold logs that have diverged, or belong to different clusters.
 */
static void kept_compare(struct backups *backups, uint64_t bits)
{
    struct recovering recovering = {.file = BACKUPS_DIRECTORY "/best"};
    const uint32_t count = backups->world->options.node_count;
    bool mixed = false;

    for (uint32_t i = 0; i < count; i++) {
        char *path = recovering.paths[recovering.count];
        if (files_find(backups, kept_path(path, 1 + (uint32_t)(bits % 64 + i) % count)) != NULL)
            recovering.places[recovering.count++] = path;
    }
    const enum octo_err err =
        file_make(backups, recovering.file, bits, recover_command, &recovering);
    const struct octo_shim_backup *best = &recovering.told[recovering.best];
    for (uint32_t i = 0; i < recovering.count; i++) {
        const struct octo_shim_backup *other = &recovering.told[i];
        mixed = mixed || (other->cluster != 0 && other->cluster != best->cluster);
        if (err == OCTO_ERR_OK &&
            (other->term != best->term ? other->term > best->term : other->index > best->index))
            (void)backups_break(backups, "recover takes %s, although %s is more recent",
                                recovering.places[recovering.best], recovering.places[i]);
    }
    if (err != (mixed ? OCTO_ERR_CLUSTER : OCTO_ERR_OK))
        (void)backups_break(backups, "recover of backups from %s ends with: %s",
                            mixed ? "two clusters" : "one cluster", octo_err_text(err));
    else if (!mixed && file_hash(backups, recovering.file) !=
                           file_hash(backups, recovering.places[recovering.best]))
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
    if (take(backups, machine, kept_path(path, machine), bits, &claim))
        kept_compare(backups, octo_mix(bits));
}

/* The command backup, and the checks of a file that it shares with recover. */
#include "sim/faults/exempt.h"
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>
#include <stdio.h>

enum { CHOICE_CONSENT = 80 };

bool take_verdict_holds(struct backups *backups)
{
    struct octo_world *world = backups->world;

    if (octo_oracles_verdict(replicas_of(world)->oracles)->property != OCTO_PROPERTY_NONE)
        world->over = true;
    return !world->over;
}

/* ---- Backup files ---------------------------------------------------------------------------- */

uint64_t take_file_hash(struct backups *backups, const char *path)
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

/* Returns what the backup at a path holds, or zeros. */
static struct octo_shim_backup file_told(struct backups *backups, const char *path)
{
    const struct plain_file *file = files_find(backups, path);
    struct octo_shim_backup told;

    return file != NULL && octo_backup_verify(&backups->storage, path, file->bytes, file->size,
                                              &told) == OCTO_ERR_OK
               ? told
               : (struct octo_shim_backup){};
}

static enum octo_err file_make(struct backups *backups, const char *path, uint64_t bits,
                               command_function *function, void *arguments)
{
    const uint64_t before = take_file_hash(backups, path);
    struct octo_shim_backup told;
    enum octo_err err =
        command_run(backups, command_fault_of(backups->world, bits), bits, function, arguments);
    const struct plain_file *file = files_find(backups, path);

    if (err != OCTO_ERR_OK && take_file_hash(backups, path) != before &&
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

/* The operator consents if a command refuses, and `consented` then says so. */
enum octo_err take_file_make(struct backups *backups, const char *path, uint64_t bits,
                             command_function *function, void *arguments)
{
    const struct octo_shim_backup old = file_told(backups, path);
    enum octo_err err = file_make(backups, path, bits, function, arguments);

    if (err == OCTO_ERR_STALE && !backups->storage.accepts_stale && !backups->world->over) {
        backups->storage.accepts_stale = true;
        err = file_make(backups, path, octo_mix(bits), function, arguments);
    }
    backups->consented = backups->storage.accepts_stale;
    backups->storage.accepts_stale = false;
    if (err != OCTO_ERR_OK || backups->consented || old.index == 0)
        return err;
    const struct octo_shim_backup new = file_told(backups, path);
    if (old.cluster == new.cluster &&
        (old.term != new.term ? old.term > new.term : old.index > new.index))
        (void)backups_break(backups, "a backup replaces a newer one without consent");
    return err;
}

/* A stopped node may be behind, unless it is the only voter. */
static bool consent_check(struct backups *backups, octo_node_id machine,
                          const struct octo_backup_claim *claim)
{
    const struct octo_replicas *replicas = replicas_of(backups->world);
    struct octo_members members;

    octo_prefix_members(replicas->oracles, &claim->prefix, claim->index, &members);
    return backups->consented ||
           octo_members_voting(&members) == octo_members_find(&members, replicas->ids[machine]) ||
           backups_break(backups,
                         "the backup of " SAY_NODE ", which may be behind, needs no consent",
                         machine);
}

bool take_file_judge(struct backups *backups, const char *path, octo_node_id machine,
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
    if (!take_verdict_holds(backups))
        return false;
    octo_prefix_members(replicas->oracles, &claim->prefix, claim->index, &members);
    if (members.index == 0 && octo_get_u32(file->bytes + HEADER_AT_FOUNDERS) !=
                                  cluster_settings(world, machine)->founders)
        return backups_break(backups, "the backup of " SAY_NODE " does not count its founders",
                             machine);
    return true;
}

/* ---- Failures -------------------------------------------------------------------------------- */

/* The command was repeated after any fault of its own, so only two causes remain. It has read
 * damage: in a file that exists once, in both log copies, or in a sector that cannot be copied. Or
 * the stopped node has lost entries, and has not been intact since. */
bool take_disk_exempt(const struct backups *backups, octo_node_id machine, enum octo_err err)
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

/* A log without entries has nothing to back up. */
bool take_finds_nothing(const struct backups *backups, octo_node_id machine, enum octo_err err)
{
    const struct octo_world *world = backups->world;
    const struct octo_history_prefix *log = &backups->logs[machine];

    if (backups->snapshot != 0)
        return false;
    return !world->hosts[machine].formatted ||
           (err == OCTO_ERR_NOT_FOUND && log->shared + log->count == 0);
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

bool take_judged(struct backups *backups, octo_node_id machine, const char *file, uint64_t bits,
                 struct octo_backup_claim *claim)
{
    struct octo_world *world = backups->world;
    struct octo_oracles *oracles = replicas_of(world)->oracles;
    struct taking taking = {.file = file};

    files_prepare(backups, machine, taking.directory);
    backups->logs[machine] = (struct octo_history_prefix){
        .shared = backups->snapshot != 0 ? octo_oracles_committed(oracles) : 0};
    backups->storage.accepts_stale =
        backups->snapshot == 0 && backups_bits(bits, CHOICE_CONSENT) % 4 != 0;
    const enum octo_err err = take_file_make(backups, file, bits, take_command, &taking);
    files_release(backups, machine);
    const bool harmed = take_disk_exempt(backups, machine, err);
    if (world->over ||
        (err != OCTO_ERR_OK && (harmed || take_finds_nothing(backups, machine, err))))
        return false;
    if (err != OCTO_ERR_OK)
        return backups_break(backups, "the backup of " SAY_NODE " fails: %s", machine,
                             backups->why);
    if (taking.told.index < backups->snapshot)
        return backups_break(backups,
                             "the backup of " SAY_NODE " ends at entry " SAY_ENTRY
                             ", before %" PRIu64 ", which was committed when it began",
                             machine, taking.told.index, backups->snapshot);
    if (take_file_judge(backups, file, machine, &taking.told, claim) && backups->snapshot == 0 &&
        consent_check(backups, machine, claim))
        octo_backup_covers(oracles, world->events, claim, machine);
    return take_verdict_holds(backups);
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
        case_not_judged(world, CHECK_BACKUP);
        return false;
    }
    if (least == 0 && recover_alone(backups, machine, BACKUPS_FILE, bits, &backups->latest))
        return true;
    if (world->over || !take_judged(backups, machine, BACKUPS_FILE, bits, &backups->latest))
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

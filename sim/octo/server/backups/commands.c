/* The commands init, backup and recover, and what all commands have in common. */
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define EARLY_CALLS 12u  /* Half of the faults occur within this many calls, */
#define LATE_CALLS  120u /* and the others within this many. */

#define INIT_FOUNDER_PPM 100000u
#define INIT_JOINING_PPM 500000u

enum { CHOICE_FAULT, CHOICE_EARLY, CHOICE_CALL, CHOICE_AS_FILE, CHOICE_ORDER };

struct backups *backups_of(struct octo_world *world)
{
    struct server_engine *servers = servers_of(world);

    if (operator_of(world)->backups != NULL)
        return operator_of(world)->backups;
    struct backups *backups = pool_take(&servers->pool, sizeof *backups);
    operator_of(world)->backups = backups;
    memset(backups, 0, sizeof *backups);
    backups->world = world;
    backups->pool.arena = &world->arena;
    backups->cluster_id = servers->options.cluster_id;
    backups->scratch = octo_simdisk_create(&world->arena, DISK_QUEUE_MAX);
    octo_assert(backups->scratch != NULL);
    heap_init(&backups->heap, &world->hosts[1]);
    backups->heap.reliable = true;
    backups->storage = (struct octo_storage){.calls = &files_calls,
                                             .context = backups,
                                             .heap = files_heap(backups),
                                             .sizes = cluster_sizes(world),
                                             .why = backups->why,
                                             .why_bytes = sizeof backups->why};
    return backups;
}

bool backups_break(struct backups *backups, const char *format, ...)
{
    char text[OCTO_WHY_BYTES];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): as in oracle/oracles.c */
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    world_break(backups->world, OCTO_PROPERTY_BACKUP, "%s", text);
    backups->world->over = true;
    return false;
}

static bool verdict_holds(struct backups *backups)
{
    struct octo_world *world = backups->world;

    if (octo_oracles_verdict(replicas_of(world)->oracles)->property != OCTO_PROPERTY_NONE)
        world->over = true;
    return !world->over;
}

/* ---- Running a command ----------------------------------------------------------------------- */

enum command_fault command_fault_of(const struct octo_world *world, uint64_t bits)
{
    if (world->options.faults == OCTO_SIM_FAULTS_NONE)
        return COMMAND_SOUND;
    return (enum command_fault)octo_range(backups_bits(bits, CHOICE_FAULT), 3);
}

/* This is not inlined, because a function that calls setjmp keeps little in registers. */
__attribute__((noinline)) static enum octo_err run_until_power_loss(struct backups *backups,
                                                                    command_function *function,
                                                                    void *arguments)
{
    jmp_buf jump;

    backups->power_lost = &jump;
    if (setjmp(jump) != 0)
        return OCTO_ERR_IO;
    return function(&backups->storage, arguments);
}

enum octo_err command_run(struct backups *backups, enum command_fault fault, uint64_t bits,
                          command_function *function, void *arguments)
{
    struct octo_world *world = backups->world;
    const uint32_t calls = backups_bits(bits, CHOICE_EARLY) % 2 == 0 ? EARLY_CALLS : LATE_CALLS;

    backups->bits = bits;
    backups->fault = fault;
    backups->countdown = (uint32_t)octo_range(backups_bits(bits, CHOICE_CALL), calls);
    backups->faulted = false;
    backups->now = OCTO_SECOND;
    backups->why[0] = '\0';
    const enum octo_err err = run_until_power_loss(backups, function, arguments);
    const bool killed = backups->faulted && fault == COMMAND_POWER_LOSS;
    backups->power_lost = NULL;
    backups->fault = COMMAND_SOUND;
    if ((heap_discard(&backups->heap) != 0 || backups->held != 0) && !killed)
        (void)backups_break(backups, "a command keeps memory, a lock or a file (%s)", backups->why);
    if (err != OCTO_ERR_OK && !killed && backups->why[0] == '\0')
        (void)backups_break(backups, "a command fails without a message: %s", octo_err_text(err));
    backups->held = 0;
    octo_simdisk_kill(backups->scratch);
    world->hash = record_chain(world->hash, (uint64_t)err, backups->now);
    if (err != OCTO_ERR_OK)
        text_request(world, 0, "operator", "sees the command fail: %s",
                     killed ? "the power is lost" : backups->why);
    return err;
}

/* ---- init ------------------------------------------------------------------------------------ */

bool backups_adopt(struct backups *backups, octo_node_id machine)
{
    struct machine_settings *settings = cluster_settings(backups->world, machine);
    const struct octo_storage *storage = &backups->storage;
    char directory[PATH_BYTES];
    struct octo_owner owner;

    (void)files_directory(directory, machine);
    if (octo_directory_complete(storage, directory) != OCTO_ERR_OK ||
        octo_directory_machine(storage, directory, settings->options.machine, false) != OCTO_ERR_OK)
        return backups_break(backups, "n%u cannot start: %s", machine, backups->why);
    if (!octo_directory_owner(storage, directory, &owner) ||
        owner.node != settings->options.node_id)
        return backups_break(backups, "n%u has no identity of node %u", machine,
                             settings->options.node_id);
    settings->options.cluster_id = octo_directory_cluster(storage, directory, backups->cluster_id);
    settings->founders = owner.nodes;
    backups->world->hosts[machine].formatted = true;
    files_release(backups, machine);
    return true;
}

static enum octo_err init_command(const struct octo_storage *storage, void *arguments)
{
    return octo_backup_init(storage, arguments);
}

/* An interrupted init may have been complete, in which case the next one says so. */
static void init(struct octo_world *world, octo_node_id machine, uint64_t bits)
{
    struct backups *backups = backups_of(world);
    const struct machine_settings *settings = cluster_settings(world, machine);
    const uint32_t founders = settings->founders;
    struct octo_shim_options options = settings->options;
    char directory[PATH_BYTES];

    options.directory = files_directory(directory, machine);
    enum octo_err err =
        command_run(backups, command_fault_of(world, bits), bits, init_command, &options);
    files_power_loss(backups, machine);
    if (err != OCTO_ERR_OK && backups->faulted) {
        err = command_run(backups, COMMAND_SOUND, bits, init_command, &options);
        err = err == OCTO_ERR_IDENTITY ? OCTO_ERR_OK : err;
    } else if (err == OCTO_ERR_OK && backups_bits(bits, CHOICE_ORDER) % 4 == 0 &&
               command_run(backups, COMMAND_SOUND, bits, init_command, &options) == OCTO_ERR_OK) {
        (void)backups_break(backups, "init succeeds twice on n%u", machine);
    }
    if (err != OCTO_ERR_OK)
        (void)backups_break(backups, "init fails on n%u: %s", machine, backups->why);
    else if (backups_adopt(backups, machine) && settings->founders != founders)
        (void)backups_break(backups, "init gives n%u %u founders instead of %u", machine,
                            settings->founders, founders);
}

void backups_init(struct octo_world *world, octo_node_id machine)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_INIT,
                                 .actor = (uint8_t)machine,
                                 .incarnation = world->hosts[machine].incarnation};
    const bool joins = cluster_settings(world, machine)->options.joins;
    uint64_t bits;

    if (world_chance(world, &key, joins ? INIT_JOINING_PPM : INIT_FOUNDER_PPM, false, &bits) &&
        files_count(backups_of(world), machine) == 0)
        init(world, machine, bits);
}

void backups_erase(struct octo_world *world, octo_node_id machine)
{
    files_wipe(backups_of(world), machine);
    world->hosts[machine].formatted = false;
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
            return backups_break(backups, "a command leaves %s behind", file->path);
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
        (void)backups_break(backups, "a command succeeds before %s is durable", path);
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

    *claim = (struct octo_backup_claim){machine,     told->index, told->term,
                                        file->bytes, file->size,  backups->logs[machine]};
    text_request(world, machine, "operator", "has a backup up to entry %" PRIu64, told->index);
    if (told->cluster != replicas->config.cluster_id ||
        (told->node != replicas->ids[machine] && !world->hosts[machine].ailed))
        return backups_break(backups, "the backup of n%u names another node or cluster", machine);
    octo_backup_judge(replicas->oracles, world->events, claim);
    return verdict_holds(backups);
}

/* A log without entries has nothing to back up. Neither has one that ends before the first limits,
 * whose snapshot has the format of the first release. */
static bool failure_excused(const struct backups *backups, octo_node_id machine, enum octo_err err)
{
    const struct octo_world *world = backups->world;
    const struct octo_history_prefix *log = &backups->logs[machine];

    if (world->hosts[machine].ailed || (world->ledger.out >> machine & 1) != 0)
        return true;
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

    (void)files_directory(taking.directory, machine);
    backups->logs[machine] = (struct octo_history_prefix){
        .shared = backups->snapshot != 0 ? octo_oracles_committed(oracles) : 0};
    const enum octo_err err = file_make(backups, file, bits, take_command, &taking);
    files_release(backups, machine);
    if (world->over || (err != OCTO_ERR_OK && failure_excused(backups, machine, err)))
        return false;
    if (err != OCTO_ERR_OK)
        return backups_break(backups, "the backup of n%u fails: %s", machine, backups->why);
    if (taking.told.index < backups->snapshot)
        return backups_break(backups,
                             "the backup of n%u ends at entry %" PRIu64 ", before %" PRIu64
                             ", which was committed when it began",
                             machine, taking.told.index, backups->snapshot);
    if (file_judge(backups, file, machine, &taking.told, claim) && backups->snapshot == 0)
        octo_backup_covers(oracles, world->events, claim, machine);
    return verdict_holds(backups);
}

bool backups_take(struct octo_world *world, octo_node_id machine, octo_index least, uint64_t bits)
{
    struct backups *backups = backups_of(world);

    backups->snapshot = least;
    backups->latest.index = 0;
    return (world->ledger.out >> machine & 1) == 0 &&
           take(backups, machine, BACKUPS_FILE, bits, &backups->latest);
}

/* ---- recover --------------------------------------------------------------------------------- */

struct recovering {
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

    return octo_backup_recover(storage, recovering->places, recovering->count, BACKUPS_FILE,
                               recovering->told, &recovering->best);
}

/* Some survivors are on other hosts, from which the operator fetches a backup. */
static void place_add(struct backups *backups, struct recovering *recovering, octo_node_id machine,
                      uint64_t bits)
{
    char *path = recovering->paths[recovering->count];
    struct octo_backup_claim claim;

    if (backups_bits(bits, CHOICE_AS_FILE) % 3 == 0) {
        (void)snprintf(path, PATH_BYTES, BACKUPS_DIRECTORY "/of-%u", machine);
        if (!take(backups, machine, path, bits, &claim))
            return;
    } else {
        (void)files_directory(path, machine);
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
                            enum octo_err err)
{
    if (err == OCTO_ERR_RANGE && majority_present(backups, recovering))
        return false;
    for (uint32_t i = 0; i < recovering->count; i++)
        if (failure_excused(backups, recovering->machines[i], err))
            return false;
    return backups_break(backups, "recover fails: %s", backups->why);
}

bool backups_recover(struct octo_world *world, uint32_t survivors, uint64_t bits)
{
    struct backups *backups = backups_of(world);
    struct recovering recovering = {.count = 0};
    const uint32_t count = world->options.node_count;

    backups->snapshot = backups->latest.index = 0;
    for (uint32_t i = 0; i < count; i++) {
        const octo_node_id machine =
            1 + (uint32_t)(backups_bits(bits, CHOICE_ORDER) % 64 + i) % count;
        if ((survivors & ~world->ledger.out) >> machine & 1)
            place_add(backups, &recovering, machine, octo_mix(bits + machine));
    }
    if (recovering.count == 0 || world->over)
        return false;
    const enum octo_err err = file_make(backups, BACKUPS_FILE, bits, recover_command, &recovering);
    for (uint32_t i = 0; i < recovering.count; i++)
        files_release(backups, recovering.machines[i]);
    if (err != OCTO_ERR_OK || world->over)
        return !world->over && recovery_failed(backups, &recovering, err);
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

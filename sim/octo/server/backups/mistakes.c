/* The feature `bad-restores`: the operator tries a fresh backup in a scratch directory. It makes
 * the mistakes that shim/shim.h has errors for, and each call of the host fails once. */
#include "sim/octo/server/backups/state.h"

#define TRIAL       BACKUPS_DIRECTORY "/trial.node"
#define TRIAL_FILE  BACKUPS_DIRECTORY "/tried"
#define CALLS_MAX   40u
#define NONE_MEMORY 16384u /* A capacity must exceed these placeholder limits. */
#define NONE_RESULT 64u

enum verb { RESTORE, INIT, TAKE, BEFORE_CRASH, RECOVER };

struct trial {
    struct backups *backups;
    enum verb verb;
    uint32_t failing; /* With COMMAND_ERROR, so many calls succeed first. */
    const char *place;
    uint32_t place_count;
    struct octo_shim_node nodes[2];
    octo_node_id founders[2];
    struct restoring restoring;
};

static enum octo_err trial_command(const struct octo_storage *storage, void *arguments)
{
    struct trial *trial = arguments;
    struct octo_shim_backup *told = &trial->restoring.told;
    struct octo_survivors survivors = {&trial->place, told, .count = trial->place_count};

    trial->backups->countdown = trial->failing;
    if (trial->verb == RESTORE)
        return restore_command(storage, &trial->restoring);
    if (trial->verb == INIT)
        return octo_backup_init(storage, &trial->restoring.options);
    if (trial->verb == RECOVER)
        return octo_backup_recover(storage, &survivors, TRIAL_FILE);
    return (trial->verb == TAKE ? octo_backup_take : octo_backup_before_crash)(
        storage, trial->place, TRIAL_FILE, told);
}

static enum octo_err run(struct trial *trial, enum verb verb, enum command_fault fault)
{
    trial->verb = verb;
    return command_run(trial->backups, fault, trial->backups->bits, trial_command, trial);
}

static bool expect(struct trial *trial, enum verb verb, enum octo_err expected, const char *says)
{
    struct backups *backups = trial->backups;
    const enum octo_err err = run(trial, verb, COMMAND_SOUND);

    return (err == expected && (err == OCTO_ERR_OK || strstr(backups->why, says) != NULL)) ||
           backups_break(backups, "a command ends with '%s' instead of '%s' (%s): %s",
                         octo_err_text(err), octo_err_text(expected), says, backups->why);
}

/* Removes what commands have made, and returns true if there was anything. */
static bool clear(struct backups *backups)
{
    struct place place = files_place(backups, TRIAL);
    uint32_t numbers[LISTED_MAX];
    bool any = false;

    for (place.file.kind = OCTO_FILE_IDENTITY; place.file.kind <= (uint8_t)OCTO_FILE_COMMIT;
         place.file.kind++)
        any = any || files_list(backups, &place, numbers) != 0;
    octo_simdisk_wipe(place.disk, &place.host);
    for (struct plain_file *file = backups->files; file < backups->files + PLAIN_FILES_MAX;
         file++) {
        if (files_name_in(file, TRIAL) == NULL &&
            strncmp(file->path, TRIAL_FILE, strlen(TRIAL_FILE)) != 0)
            continue;
        /* A whole backup stays if only the sync of its name fails. */
        any = any || (file->exists && strcmp(file->path, TRIAL_FILE) != 0);
        file->exists = file->existed = false;
    }
    return any;
}

static void file_put(struct backups *backups, const char *path, const void *bytes, size_t size)
{
    struct plain_file *file = files_create(backups, path);

    files_resize(backups, file, size);
    if (size > 0)
        memcpy(file->bytes, bytes, size);
}

/* command_run judges the result and the message. */
static void failures_try(struct trial *trial, enum verb verb)
{
    struct backups *backups = trial->backups;

    for (trial->failing = 0; trial->failing < CALLS_MAX && !backups->world->over;
         trial->failing++) {
        (void)run(trial, verb, COMMAND_ERROR);
        const bool left = clear(backups);
        if (!backups->faulted)
            return;
        if (left)
            (void)backups_break(backups, "a command that fails leaves files: %s", backups->why);
    }
}

static void arguments_try(struct trial *trial)
{
    static const struct {
        octo_node_id second;
        const char *says;
    } FOUNDERS[] = {{0, "not within"},
                    {OCTO_NODE_ID_MAX + 1, "not within"},
                    {1, "twice"},
                    {1 + OCTO_NODES_MAX, "1 and 16 differ"},
                    {3, "address of node 3"}};
    struct octo_restore_request *request = &trial->restoring.request;
    struct octo_shim_options *options = &trial->restoring.options;

    for (size_t i = 0; i < sizeof FOUNDERS / sizeof *FOUNDERS; i++) {
        trial->founders[1] = FOUNDERS[i].second;
        (void)expect(trial, RESTORE, OCTO_ERR_RANGE, FOUNDERS[i].says);
    }
    trial->founders[1] = 2;
    request->file = TRIAL;
    (void)expect(trial, RESTORE, OCTO_ERR_MALFORMED, TRIAL ": this is not a file");
    request->file = TRIAL_FILE;
    (void)expect(trial, RESTORE, OCTO_ERR_NOT_FOUND, TRIAL_FILE ": ");
    request->file = BACKUPS_FILE;
    (void)expect(trial, RECOVER, OCTO_ERR_RANGE, "no directory");
    trial->nodes[1].id = 3;
    (void)expect(trial, INIT, OCTO_ERR_RANGE, "no node 2");
    trial->nodes[1].id = 2;
    options->joins = true;
    options->node_count = 1;
    (void)expect(trial, INIT, OCTO_ERR_RANGE, "know a member");
    options->joins = false;
    options->node_count = 2;
}

/* A directory in memory needs consent, unless it has been made already. */
static void tmpfs_try(struct trial *trial, enum verb verb)
{
    struct backups *backups = trial->backups;
    struct octo_shim_options *options = &trial->restoring.options;

    backups->in_memory = true;
    if (expect(trial, verb, OCTO_ERR_RANGE, "allow-tmpfs") && clear(backups))
        (void)backups_break(backups, "a command that refuses tmpfs leaves files");
    options->allow_tmpfs = true;
    (void)expect(trial, verb, OCTO_ERR_OK, "");
    options->allow_tmpfs = false;
    (void)expect(trial, verb, OCTO_ERR_IDENTITY, TRIAL ": ");
    backups->in_memory = false;
    (void)clear(backups);
}

/* Another user has left a file under the name with which a backup begins. */
static void leftover_try(struct trial *trial, enum verb verb, const char *path)
{
    struct backups *backups = trial->backups;

    files_create(backups, path)->shared = true;
    if (expect(trial, verb, OCTO_ERR_OK, "") && files_find(backups, TRIAL_FILE)->shared)
        (void)backups_break(backups, "other users can read a backup, because of %s", path);
}

/* The directory has been restored. */
static void directory_try(struct trial *trial)
{
    struct backups *backups = trial->backups;
    const struct octo_shim_backup restored = trial->restoring.told;
    struct octo_apply_record record = {.applying.index = restored.index + 1};

    trial->place = TRIAL;
    (void)expect(trial, RESTORE, OCTO_ERR_IDENTITY, TRIAL ": there is a node's data");
    (void)expect(trial, INIT, OCTO_ERR_IDENTITY, TRIAL ": it already belongs");
    (void)expect(trial, BEFORE_CRASH, OCTO_ERR_NOT_FOUND, TRIAL ": no process has died");
    file_put(backups, TRIAL "/" OCTO_APPLY_FILE, &record, sizeof record);
    (void)expect(trial, BEFORE_CRASH, OCTO_ERR_NOT_FOUND, TRIAL ": no process has died");
    record.owner = octo_apply_owner(restored.restored, 1);
    file_put(backups, TRIAL "/" OCTO_APPLY_FILE, &record, sizeof record);
    const struct octo_shim_backup *told = &trial->restoring.told;
    if (expect(trial, BEFORE_CRASH, OCTO_ERR_OK, "") &&
        (told->index != restored.index || told->term != restored.term ||
         told->time != restored.time || told->cluster != restored.restored || told->node != 1))
        (void)backups_break(backups, "the backup of a restored node describes another state");
    leftover_try(trial, BEFORE_CRASH, TRIAL_FILE ".part");
    record.applying.index++;
    file_put(backups, TRIAL "/" OCTO_APPLY_FILE, &record, sizeof record);
    (void)expect(trial, BEFORE_CRASH, OCTO_ERR_NOT_READY, TRIAL ": the state before entry");
    file_put(backups, TRIAL "/machine", "other\n", 6);
    (void)expect(trial, TAKE, OCTO_ERR_IDENTITY, "--before-crash");
    (void)expect(trial, INIT, OCTO_ERR_IDENTITY, "machine \"other\", not");
    file_put(backups, TRIAL "/machine", "", 0);
    (void)expect(trial, INIT, OCTO_ERR_IO, TRIAL "/machine: the file is empty");
    file_put(backups, TRIAL "/restoring", "", 0);
    (void)expect(trial, TAKE, OCTO_ERR_UNFORMATTED, TRIAL ": octoctl restore has not ended");
    (void)expect(trial, INIT, OCTO_ERR_UNFORMATTED, TRIAL ": octoctl restore has not ended");
}

/* With less capacity, a restore fails unless it may lower the limit and the state fits. The result
 * is another cluster than `cluster`, whose limits are `old`. */
static void capacity_try(struct trial *trial, enum octo_err lack, const struct octo_limits *old,
                         uint64_t cluster)
{
    struct backups *backups = trial->backups;
    struct octo_server_sizes sizes = *cluster_sizes(backups->world);
    struct octo_limits lower = *old;
    const char *key = "sessions-max";

    if (lack == OCTO_ERR_ROOM_SESSIONS) {
        sizes.kernel.sessions_max = lower.sessions_max = 2;
    } else if (lack == OCTO_ERR_ROOM_RESULTS) {
        sizes.kernel.result_bytes_max = lower.result_bytes_max = NONE_RESULT << (1 + cluster % 5);
        key = "request-bytes-max";
    } else {
        sizes.kernel.machine_memory_bytes = lower.machine_memory_bytes = NONE_MEMORY + 64;
        key = "memory-bytes";
    }
    if (octo_limits_room(old, &sizes.kernel) != lack)
        return;
    backups->storage.sizes = &sizes;
    (void)clear(backups);
    (void)expect(trial, RESTORE, lack, key);
    trial->restoring.request.lowers_limits = true;
    const enum octo_err err = run(trial, RESTORE, COMMAND_SOUND);
    trial->restoring.request.lowers_limits = false;
    backups->storage.sizes = cluster_sizes(backups->world);
    if (err == OCTO_ERR_OK
            ? !octo_limits_equal(&backups->limits, &lower) ||
                  trial->restoring.told.restored == cluster
            : err != lack || lack == OCTO_ERR_ROOM_SESSIONS || strstr(backups->why, key) == NULL)
        (void)backups_break(backups, "a restore does not lower %s as asked: %s", key, backups->why);
}

void mistakes_try(struct backups *backups, octo_node_id machine)
{
    struct octo_world *world = backups->world;
    struct trial trial = {backups, .founders = {1, 2}};
    const uint64_t hash = world->hash, draws = backups->draws;
    char directory[PATH_BYTES];

    backups->trials = TRIALS_RUNNING;
    files_create(backups, TRIAL)->directory = true;
    (void)clear(backups);
    restoring_init(backups, machine, &trial.restoring);
    for (uint8_t id = 1; id <= 2; id++)
        trial.nodes[id - 1] = cluster_node(world, id, id, id);
    trial.restoring.options = (struct octo_shim_options){TRIAL, .cluster_id = 1, .node_id = 1,
                                                         .nodes = trial.nodes, .node_count = 2};
    trial.restoring.request.founders = trial.founders;
    trial.restoring.request.founder_count = 2;
    trial.place = files_directory(directory, machine);
    if (cluster_server(world, machine) != NULL)
        failures_try(&trial, TAKE);
    backups->snapshot = 0;
    trial.place = BACKUPS_FILE;
    arguments_try(&trial);
    trial.place_count = 1;
    failures_try(&trial, RECOVER);
    leftover_try(&trial, RECOVER, TRIAL_FILE ".next");
    (void)clear(backups);
    tmpfs_try(&trial, INIT);
    tmpfs_try(&trial, RESTORE);
    failures_try(&trial, RESTORE);
    if (!world->over && expect(&trial, RESTORE, OCTO_ERR_OK, "")) {
        const struct octo_limits limits = backups->limits;
        const uint64_t cluster = trial.restoring.told.restored;
        directory_try(&trial);
        capacity_try(&trial, OCTO_ERR_ROOM_SESSIONS, &limits, cluster);
        capacity_try(&trial, OCTO_ERR_ROOM_RESULTS, &limits, cluster);
        capacity_try(&trial, OCTO_ERR_ROOM_MEMORY, &limits, cluster);
    }
    (void)clear(backups);
    struct plain_file *made = files_find(backups, TRIAL);
    if (made != NULL)
        made->exists = made->existed = false;
    else
        (void)backups_break(backups, "a restore removes a directory that it has not made");
    backups->trials = TRIALS_OVER;
    backups->draws = draws; /* The run goes on as it would without this feature. */
    world->hash = hash;
}

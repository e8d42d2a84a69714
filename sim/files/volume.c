/* File operations in a world: their keys, latencies and trace lines. */
#include "sim/files/volume.h"
#include "sim/world/survey.h"

#include "sim/faults/exempt.h"

#include <errno.h>
#include <inttypes.h>

/* These are details of DRAWING decisions. */
enum { ITEM_PROFILE = 240, ITEM_ROTTING, ITEM_AIMING };

/* The other runs spread their power losses evenly, for bugs that lie elsewhere. */
#define AIMING_PPM 600000u

enum octo_fs_profile simfs_profile_draw(struct octo_world *world, enum octo_fs_profile profile)
{
    static const enum octo_fs_profile real[] = {OCTO_FS_EXT4, OCTO_FS_XFS, OCTO_FS_BTRFS};

    return profile == OCTO_FS_ANY ? real[swarm_between(world, ITEM_PROFILE, 0, 2)] : profile;
}

/* Sectors rot on a minority of each role, but on one at least, unless a scenario says where. */
void simfs_volume_init(struct fs_volume *volume, struct octo_host_node *host,
                       struct block_pool *pool, enum octo_fs_profile profile)
{
    struct octo_world *const world = host->world;
    const uint32_t role = roles_peers(world, host->id) | 1u << host->id, nodes = host_count(role);
    const uint32_t own = host_count(role & ((2u << host->id) - 1));
    octo_assert(nodes > 0);
    const uint64_t place = (own + swarm_between(world, ITEM_ROTTING, 0, nodes - 1)) % nodes;

    *volume = (struct fs_volume){
        .world = world,
        .host = host,
        .aims = swarm_chance(world, ITEM_AIMING, AIMING_PPM),
        .rots = world->options.tuning.disk_target != OCTO_SIM_TARGET_DRAWN ||
                world->roles.listed[TARGET_DISK] || place < octo_max_u64((nodes - 1) / 2, 1)};
    simfs_init(&volume->fs, pool, profile);
}

struct octo_key simfs_key(struct fs_volume *volume, enum octo_decision purpose, uint32_t detail,
                          const char *path)
{
    struct octo_key key = {.purpose = (uint8_t)purpose,
                           .detail = (uint8_t)detail,
                           .actor = (uint8_t)volume->host->id,
                           .incarnation = volume->host->incarnation,
                           .identity = {path != NULL ? simfs_tag(path) : 0}};

    key.identity[1] = 1 + world_attempt_often(volume->world, &key);
    return key;
}

octo_time_ns simfs_latency(struct fs_volume *volume, uint8_t op, const char *path)
{
    const struct octo_key key = simfs_key(volume, OCTO_DECIDE_DISK, op, path);
    const struct octo_disk_question question = {.kind = OCTO_CHANCE_LATENCY,
                                                .op = op,
                                                .occurrence = key.identity[1],
                                                .path = key.identity[0]};

    return volume->host->disk_host.ask(volume->host, &question);
}

uint8_t simfs_disk_op(const struct octo_fs_request *request)
{
    static const uint8_t ops[] = {
        [OCTO_FS_READ] = OCTO_DISK_READ,         [OCTO_FS_WRITE] = OCTO_DISK_WRITE,
        [OCTO_FS_TRUNCATE] = OCTO_DISK_ALLOCATE, [OCTO_FS_SYNC] = OCTO_DISK_SYNC,
        [OCTO_FS_RENAME] = OCTO_DISK_RENAME,     [OCTO_FS_SYNC_DIRECTORY] = OCTO_DISK_DIR_SYNC,
        [OCTO_FS_UNLINK] = OCTO_DISK_UNLINK,     [OCTO_FS_MKDIR] = OCTO_DISK_CREATE,
        [OCTO_FS_RMDIR] = OCTO_DISK_UNLINK,      [OCTO_FS_DATASYNC] = OCTO_DISK_SYNC,
        [OCTO_FS_ALLOCATE] = OCTO_DISK_ALLOCATE, [OCTO_FS_PUNCH] = OCTO_DISK_ALLOCATE,
        [OCTO_FS_LINK] = OCTO_DISK_CREATE,       [OCTO_FS_SYMLINK] = OCTO_DISK_CREATE,
    };
    const unsigned changing = OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE | OCTO_FS_O_TRUNCATE;

    if (request->op == OCTO_FS_OPEN && (request->flags & changing) != 0)
        return OCTO_DISK_CREATE;
    return (size_t)request->op < sizeof ops ? ops[request->op] : OCTO_DISK_NONE;
}

/* ---- The trace ------------------------------------------------------------------------------- */

const char *simfs_path(const struct fs_operation *operation)
{
    if (simfs_has_descriptor(operation->request.op))
        return operation->descriptor != NULL ? operation->descriptor->inode->path : "";
    return operation->request.path != NULL ? operation->request.path : "";
}

void simfs_describe(const struct fs_operation *operation, struct text_line *line)
{
    const struct octo_fs_request *const request = &operation->request;
    const enum octo_fs_op op = request->op;
    const char *const word = op <= OCTO_FS_READLINK ? simfs_detail_text(FS_DETAIL + op) : NULL;

    line->size = 0;
    line->event.operation = word != NULL ? word : "?";
    line->event.file = simfs_tag(simfs_path(operation));
    text_add(line, "%s %s", line->event.operation, simfs_path(operation));
    if (op == OCTO_FS_READ || op == OCTO_FS_WRITE || op == OCTO_FS_ALLOCATE || op == OCTO_FS_PUNCH)
        text_add(line, " offset=%" PRIu64 " length=%zu", simfs_offset(operation), request->size);
    if (op == OCTO_FS_TRUNCATE)
        text_add(line, " size=%" PRIu64, request->offset);
    if (op == OCTO_FS_TRUNCATE && operation->descriptor != NULL)
        text_add(line, " was=%" PRIu64, operation->descriptor->inode->content.size[FS_CACHED]);
    if ((op == OCTO_FS_RENAME || op == OCTO_FS_LINK || op == OCTO_FS_SYMLINK) &&
        request->target != NULL)
        text_add(line, " to %s", request->target);
}

const char *simfs_error_text(int64_t result)
{
    static const char *const names[] = {
        [ENOENT] = "ENOENT",
        [EIO] = "EIO",
        [EBADF] = "EBADF",
        [EEXIST] = "EEXIST",
        [ENOTDIR] = "ENOTDIR",
        [EISDIR] = "EISDIR",
        [EINVAL] = "EINVAL",
        [EMFILE] = "EMFILE",
        [EFBIG] = "EFBIG",
        [ENOSPC] = "ENOSPC",
        [ENAMETOOLONG] = "ENAMETOOLONG",
        [ENOTEMPTY] = "ENOTEMPTY",
        [ELOOP] = "ELOOP",
        [EPERM] = "EPERM",
    };

    octo_assert((uint64_t)-result < sizeof names / sizeof names[0]);
    return names[-result];
}

void simfs_fault(struct fs_volume *volume, enum octo_fault fault, const char *text)
{
    struct octo_world *const world = volume->world;

    world->faults[fault]++;
    harms_fault(world, fault, volume->host->id, 0, 0);
    world->hash = record_chain(world->hash, RECORD_FAULT | fault, volume->host->id);
    text_request(world, volume->host->id, "fault", "%s %s", octo_fault_text(fault), text);
}

void simfs_changes_tell(const struct fs_volume *volume, uint64_t first)
{
    if (volume->world->plan != NULL)
        SURVEY_TELL(volume->world, changed, volume, first);
}

int64_t simfs_perform(struct fs_volume *volume, const struct fs_operation *asked, uint64_t horizon)
{
    struct octo_world *const world = volume->world;
    struct fs *const fs = &volume->fs;
    struct fs_operation operation = *asked;
    const struct octo_fs_request *const request = &operation.request;
    const uint64_t inodes = fs->inodes_made, written_back = fs->written_back, first = fs->sequence;
    const bool watched = text_watched(world);
    struct text_line line;
    int64_t result;

    if (watched)
        simfs_describe(asked, &line);
    simfs_advance(fs, world->now);
    if (!simfs_inject(volume, &operation, &result))
        result = simfs_apply(fs, &operation, horizon);
    volume->passed.faults = 0;
    if (result == -ENOMEM)
        return result;
    simfs_changes_tell(volume, first);
    world->hash = record_chain(world->hash, RECORD_EFFECT | request->op, (uint64_t)result);
    if (request->op == OCTO_FS_WRITE && result > 0)
        world->hash =
            record_chain(world->hash, request->offset, octo_hash(request->data, request->size, 0));
    if (!watched)
        return result;
    if (result < 0)
        text_add(&line, " error=%s", simfs_error_text(result));
    else if (request->op == OCTO_FS_SIZE || request->op == OCTO_FS_STAT)
        text_add(&line, " size=%" PRId64, result);
    else if ((request->op == OCTO_FS_READ || request->op == OCTO_FS_WRITE) &&
             (uint64_t)result != asked->request.size)
        text_add(&line, " done=%" PRId64, result);
    else if (request->op == OCTO_FS_OPEN && (fs->inodes_made != inodes || asked->inode != NULL))
        text_add(&line, " created");
    text_operation(world, volume->host->id, "  file", &line);
    if (fs->written_back != written_back)
        text_request(world, volume->host->id, "  note",
                     "has %" PRIu64 " changes made durable by the simulator's limit",
                     fs->written_back - written_back);
    return result;
}

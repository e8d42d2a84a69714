/* Damage that the fault budget of a world does not allow, because a cluster need not survive it:
 * the loss of whole logs and snapshots, on any stopped node. Only a command sees it, so the node
 * can go on afterwards as if the operator had worked on a damaged copy of its directory. */
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <stdio.h>

#define DAMAGE_PPM    300000u
#define SECTOR        OCTO_SIMDISK_SECTOR_BYTES
#define SNAPSHOT_BYTE 25u /* This is in the index, which the checksum of the header covers. */
#define LOOKED_AT     BACKUPS_DIRECTORY "/looked-at"

enum { CHOICE_KIND = 70, CHOICE_SEGMENT, CHOICE_SECTOR, CHOICE_END };

enum { LOGS_GONE = 1u << 0, LOG_HOLE = 1u << 1, SNAPSHOTS_GONE = 1u << 2, SNAPSHOT_BAD = 1u << 3 };

static const uint8_t KINDS[] = {LOGS_GONE,
                                LOG_HOLE,
                                SNAPSHOT_BAD,
                                SNAPSHOTS_GONE,
                                LOGS_GONE | SNAPSHOT_BAD,
                                LOG_HOLE | SNAPSHOT_BAD};

static uint32_t listed(struct backups *backups, octo_node_id machine, uint8_t kind,
                       struct place *place, uint32_t numbers[LISTED_MAX])
{
    char directory[PATH_BYTES];

    *place = files_place(backups, files_directory(directory, machine));
    place->file.kind = kind;
    return files_list(backups, place, numbers);
}

/* The hole is in a sector that has been written. */
static void hole_choose(struct backups *backups, octo_node_id machine, uint64_t bits)
{
    struct lost_files *lost = &backups->lost_files[machine];
    uint32_t numbers[LISTED_MAX];
    struct place place;
    const uint32_t count = listed(backups, machine, OCTO_FILE_MAIN, &place, numbers);
    uint64_t size = 0;

    if (count == 0)
        return;
    lost->segment = place.file.number = numbers[backups_bits(bits, CHOICE_SEGMENT) % count];
    if (!octo_simdisk_durable_size(place.disk, place.file, &size))
        return;
    for (uint64_t sector = octo_simdisk_durable_next(place.disk, place.file, 0), seen = 1;
         sector < size / SECTOR;
         sector = octo_simdisk_durable_next(place.disk, place.file, sector + 1), seen++)
        if (backups_bits(bits + seen, CHOICE_SECTOR) % seen == 0)
            lost->segment_sector = sector;
}

/* Returns the entry that the file `commit` names, or 0. */
static octo_index recalled_index(struct backups *backups, octo_node_id machine)
{
    const struct octo_replicas *replicas = replicas_of(backups->world);
    const uint64_t seed =
        octo_format_seed(replicas->config.cluster_id, replicas->ids[machine], OCTO_FILE_COMMIT, 0);
    char directory[PATH_BYTES];
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];

    return octo_directory_commit(&backups->storage, files_directory(directory, machine), bytes) &&
                   octo_get_u64(bytes + 8) ==
                       octo_hash(bytes + 16, sizeof bytes - 16, seed ^ octo_get_u64(bytes))
               ? octo_get_u64(bytes + 16)
               : 0;
}

/* A copy of the directory has ended early. Its log files are cut short, or have zeros at the end.
 */
static void end_choose(struct backups *backups, octo_node_id machine, uint64_t bits)
{
    struct lost_files *lost = &backups->lost_files[machine];

    hole_choose(backups, machine, bits);
    if (backups_bits(bits, CHOICE_END) / 4 % 2 == 0) {
        lost->log_bytes = octo_min_u64(lost->segment_sector * SECTOR + 1 + bits % SECTOR,
                                       cluster_sizes(backups->world)->kernel.segment_bytes - 1);
        lost->segment = 0;
    } else {
        lost->ends_there = true;
        lost->recalled = recalled_index(backups, machine);
    }
    text_request(backups->world, machine, "operator", "finds the %s",
                 lost->log_bytes != 0 ? "logs cut short" : "end of the logs erased");
}

static uint32_t snapshot_newest(struct backups *backups, octo_node_id machine)
{
    uint32_t numbers[LISTED_MAX];
    struct place place;
    const uint32_t count = listed(backups, machine, OCTO_FILE_SNAPSHOT, &place, numbers);

    return count != 0 ? numbers[count - 1] : 0;
}

bool lost_files_draw(struct backups *backups, octo_node_id machine)
{
    struct octo_world *world = backups->world;
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_LOST_FILES,
                                 .actor = (uint8_t)machine,
                                 .incarnation = world->hosts[machine].incarnation,
                                 .identity = {backups->damage_draws++}};
    uint64_t bits;

    if (world->strict || !world->hosts[machine].formatted ||
        !world_chance(world, &key, DAMAGE_PPM, false, &bits))
        return false;
    if (backups_bits(bits, CHOICE_END) % 4 == 0) {
        backups->lost_files[machine] = (struct lost_files){};
        end_choose(backups, machine, bits);
        return true;
    }
    const uint32_t kind = KINDS[backups_bits(bits, CHOICE_KIND) % sizeof KINDS];
    backups->lost_files[machine] = (struct lost_files){
        .logs_gone = (kind & LOGS_GONE) != 0,
        .snapshots_gone = (kind & SNAPSHOTS_GONE) != 0,
        .snapshot = (kind & SNAPSHOT_BAD) != 0 ? snapshot_newest(backups, machine) : 0};
    if ((kind & LOG_HOLE) != 0)
        hole_choose(backups, machine, bits);
    text_request(world, machine, "operator", "finds%s%s%s%s",
                 (kind & LOGS_GONE) != 0 ? " the logs deleted" : "",
                 (kind & LOG_HOLE) != 0 ? " the logs damaged" : "",
                 (kind & (kind - 1)) != 0 ? " and" : "",
                 (kind & SNAPSHOTS_GONE) != 0 ? " the snapshots deleted"
                 : (kind & SNAPSHOT_BAD) != 0 ? " the newest snapshot damaged"
                                              : "");
    return true;
}

static bool is_log(struct octo_file file)
{
    return file.kind == OCTO_FILE_MAIN || file.kind == OCTO_FILE_RECOVERY;
}

bool lost_files_hide(const struct backups *backups, const struct place *place)
{
    const struct lost_files *lost = &backups->lost_files[place->machine];

    return (is_log(place->file) &&
            (lost->logs_gone || (lost->ends_there && place->file.number > lost->segment))) ||
           (lost->snapshots_gone && place->file.kind == OCTO_FILE_SNAPSHOT);
}

uint32_t lost_files_apply(const struct backups *backups, const struct place *place, uint64_t offset,
                          uint8_t *bytes, uint32_t size)
{
    const struct lost_files *lost = &backups->lost_files[place->machine];
    const struct octo_file file = place->file;
    const uint64_t from = octo_max_u64(offset, lost->segment_sector * SECTOR);
    const uint64_t to = octo_min_u64(
        offset + size, lost->ends_there ? UINT64_MAX : (lost->segment_sector + 1) * SECTOR);

    if (file.number == 0)
        return size;
    if (is_log(file) && lost->log_bytes != 0)
        return (uint32_t)octo_min_u64(size,
                                      lost->log_bytes - octo_min_u64(lost->log_bytes, offset));
    if (is_log(file) && file.number == lost->segment && from < to)
        memset(bytes + (from - offset), 0, to - from);
    if (file.kind == OCTO_FILE_SNAPSHOT && file.number == lost->snapshot &&
        offset <= SNAPSHOT_BYTE && SNAPSHOT_BYTE < offset + size)
        bytes[SNAPSHOT_BYTE - offset] ^= 0xff;
    return size;
}

octo_index lost_files_snapshot_left(struct backups *backups, octo_node_id machine)
{
    const struct octo_heap *heap = &backups->storage.heap;
    void *work = heap->reserve(heap->context, octo_adopt_bytes(), false);
    uint32_t numbers[LISTED_MAX];
    struct place place;
    const uint32_t count = listed(backups, machine, OCTO_FILE_SNAPSHOT, &place, numbers);
    struct plain_file *copy = files_create(backups, LOOKED_AT);
    const struct octo_replicas *replicas = replicas_of(backups->world);
    /* The spare file counts as the previous snapshot, but not as one that is yet to be named. */
    const octo_index saved = octo_oracles_saved(replicas->oracles, machine, &replicas->images);
    octo_index highest = 0;

    octo_assert(work != NULL);
    for (uint32_t i = 0; i < count; i++) {
        char directory[PATH_BYTES], name[PATH_BYTES], path[2 * PATH_BYTES];
        struct octo_snapshot_facts facts;
        files_name(name, (struct octo_file){OCTO_FILE_SNAPSHOT, numbers[i]});
        (void)snprintf(path, sizeof path, "%s/%s", files_directory(directory, machine), name);
        files_resize(backups, copy, 0);
        if (files_calls.copy(backups, path, LOOKED_AT, 0) == OCTO_ERR_OK && copy->size > 0 &&
            octo_snapshot_look(copy->bytes, copy->size, work, &facts) == OCTO_ERR_OK &&
            (numbers[i] != 0 || facts.index <= saved))
            highest = octo_max_u64(highest, facts.index);
    }
    copy->exists = copy->existed = false;
    octo_release_block(heap, work, octo_adopt_bytes());
    return highest;
}

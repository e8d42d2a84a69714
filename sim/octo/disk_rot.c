/* This corrupts a sector that is chosen by its meaning: an entry, a commit marker, a vote, a
 * snapshot, or the part of the log that a running node is about to read. */
#include "sim/faults/disk_damage.h"
#include "sim/octo/storage.h"

#define FILES_MAX  128u
#define SECTOR     OCTO_SIMDISK_SECTOR_BYTES
#define SEARCH_MAX 512u    /* The search for a record examines this many sectors. */
#define CRASH_PPM  600000u /* A crash follows, because corruption that is not read does no harm. */
#define POWER_PPM  500000u
#define BOTH_PPM   400000u /* A sector of an impaired node is unreadable in both copies. */

/* ---- Where ----------------------------------------------------------------------------------- */

/* A file of the kind that is there durably; number UINT32_MAX if there is none. */
static struct octo_file file_pick(const struct octo_world *world, octo_node_id id, uint8_t kind,
                                  uint64_t bits)
{
    uint32_t numbers[FILES_MAX];
    const uint32_t count = (uint32_t)octo_min_u64(
        octo_simdisk_files(world->hosts[id].disk, kind, numbers, FILES_MAX), FILES_MAX);
    struct octo_file file = {.kind = kind, .number = UINT32_MAX};

    if (count > 0)
        file.number = numbers[octo_range(bits, count)];
    return file;
}

/* A sector in which a record of the type stands, from a drawn one on; false if none is near.
 * Records are followed within a sector only: a batch begins with its markers. */
static bool record_find(const struct octo_world *world, octo_node_id id, struct octo_file file,
                        uint8_t type, uint64_t bits, uint64_t *sector)
{
    const struct octo_simdisk *disk = world->hosts[id].disk;
    uint64_t size = 0;

    if (!octo_simdisk_durable_size(disk, file, &size) || size < SECTOR)
        return false;
    const uint64_t sectors = size / SECTOR;
    uint64_t at = octo_range(bits, sectors);
    for (uint32_t i = 0; i < SEARCH_MAX && i < sectors; i++, at = (at + 1) % sectors) {
        const uint8_t *bytes = octo_simdisk_durable_sector(disk, file, at);
        for (uint32_t in = 0; bytes != NULL && in + OCTO_RECORD_HEADER_BYTES <= SECTOR;) {
            if (octo_get_u32(bytes + in) != OCTO_RECORD_MAGIC)
                break;
            if (bytes[in + 5] == type) {
                *sector = at;
                return true;
            }
            in += (uint32_t)octo_align_up(
                OCTO_RECORD_HEADER_BYTES + octo_min_u64(octo_get_u32(bytes + in + 64), SECTOR), 8);
        }
    }
    return false;
}

/* ---- Rot ------------------------------------------------------------------------------------- */

static struct octo_file file_of(const struct octo_plan_line *line)
{
    return (struct octo_file){.kind = (uint8_t)(line->key.identity[0] >> 32),
                              .number = (uint32_t)line->key.identity[0]};
}

static bool rot_line(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;
    const enum octo_fault kind = (enum octo_fault)line->fault;
    const struct octo_file file = file_of(line);
    const uint64_t sector = line->key.identity[1];
    const enum octo_disk_damage damage =
        kind == OCTO_FAULT_DISK_UNREADABLE
            ? OCTO_DAMAGE_UNREADABLE
            : (enum octo_disk_damage)(OCTO_DAMAGE_FLIP + plan_line_value(line, VALUE_HOW));

    /* Only a file system has how=truncate, the word after "old". */
    if (kind != OCTO_FAULT_DISK_UNREADABLE && plan_line_value(line, VALUE_HOW) > 3)
        return false;
    if (octo_simdisk_damage(world->hosts[id].disk, file, sector * SECTOR, SECTOR, damage,
                            plan_line_value(line, VALUE_SEED)) == 0)
        return false;
    plan_injected(world, line);
    budget_spend(world, id, file);
    record_fault(world, kind, id, 0,
                 (uint64_t)file.kind << 56 | (uint64_t)file.number << 32 | sector);
    return true;
}

static bool rot_at(struct octo_world *world, octo_node_id id, struct octo_file file,
                   uint64_t sector, uint64_t bits, enum octo_fault kind)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_DAMAGE, kind, id);
    const uint64_t how = octo_range(damage_part(bits, PART_DAMAGE), 4);

    line.key.identity[0] = (uint64_t)file.kind << 32 | file.number;
    line.key.identity[1] = sector;
    if (kind != OCTO_FAULT_DISK_UNREADABLE)
        plan_line_set(&line, VALUE_HOW, how);
    /* An unreadable sector holds garbage too, which a misdirected read can return. */
    if (kind == OCTO_FAULT_DISK_UNREADABLE || OCTO_DAMAGE_FLIP + how <= OCTO_DAMAGE_GARBAGE)
        plan_line_set(&line, VALUE_SEED, damage_part(bits, PART_BITS));
    return rot_line(world, &line);
}

/* The same segment in the other log copy. */
static struct octo_file other_copy(struct octo_file file)
{
    file.kind = file.kind == OCTO_FILE_MAIN ? OCTO_FILE_RECOVERY : OCTO_FILE_MAIN;
    return file;
}

/* One sector of a segment, in this log copy or in both, if the fault budget allows it. */
static bool rot_log(struct octo_world *world, octo_node_id id, struct octo_file file,
                    uint64_t sector, uint64_t bits, enum octo_fault fault, bool both)
{
    if (both ? !budget_allows_double(world, id) : !budget_allows(world, id, file))
        return false;
    return rot_at(world, id, file, sector, bits, fault) &&
           (!both || rot_at(world, id, other_copy(file), sector, octo_mix(bits), fault));
}

/* An entry or a marker of one log copy, or of both. */
static bool rot_record(struct octo_world *world, octo_node_id id, uint8_t type, uint64_t bits,
                       enum octo_fault fault, bool both)
{
    uint8_t log_copy =
        octo_range(damage_part(bits, PART_COPY), 2) == 0 ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY;
    struct octo_file file = file_pick(world, id, log_copy, damage_part(bits, PART_FILE));
    uint64_t sector = 0;

    if (file.number == UINT32_MAX ||
        !record_find(world, id, file, type, damage_part(bits, PART_PLACE), &sector))
        return false;
    if (!both && !budget_allows(world, id, file))
        file = other_copy(file);
    return rot_log(world, id, file, sector, bits, fault, both);
}

/* One of the sectors that were ever written: most of a snapshot's file is room. */
static bool written_find(const struct octo_world *world, octo_node_id id, struct octo_file file,
                         uint64_t bits, uint64_t *sector)
{
    const struct octo_simdisk *disk = world->hosts[id].disk;
    uint64_t size = 0;
    uint64_t written = 0;

    if (!octo_simdisk_durable_size(disk, file, &size))
        return false;
    for (uint64_t at = 0; at < size / SECTOR; at++)
        written += octo_simdisk_durable_sector(disk, file, at) != NULL;
    uint64_t left = written > 0 ? 1 + octo_range(bits, written) : 0;
    for (uint64_t at = 0; left > 0; at++) {
        left -= octo_simdisk_durable_sector(disk, file, at) != NULL;
        *sector = at;
    }
    return written > 0;
}

/* A sector of a file that there is but one of. */
static bool rot_single(struct octo_world *world, octo_node_id id, uint8_t kind, uint64_t bits,
                       enum octo_fault fault)
{
    const struct octo_file file = file_pick(world, id, kind, damage_part(bits, PART_FILE));
    uint64_t sector = 0;

    return file.number != UINT32_MAX && budget_allows(world, id, file) &&
           written_find(world, id, file, damage_part(bits, PART_PLACE), &sector) &&
           rot_at(world, id, file, sector, bits, fault);
}

/* What rots, if the scenario leaves it open. */
static enum octo_sim_rot rot_draw(uint64_t bits, bool both)
{
    switch (octo_range(damage_part(bits, PART_MEANING), both ? 8 : 6)) {
    case 0:
    case 1:
        return OCTO_SIM_ROT_MARKER;
    case 2:
        return OCTO_SIM_ROT_SNAPSHOT;
    case 6:
        return OCTO_SIM_ROT_VOTE;
    default:
        return OCTO_SIM_ROT_ENTRY;
    }
}

static bool rot(struct octo_world *world, octo_node_id id, uint64_t bits, enum octo_fault fault,
                bool both)
{
    enum octo_sim_rot what = world->options.tuning.rot_target;

    if (what == OCTO_SIM_ROT_DRAWN)
        what = rot_draw(bits, both);
    if (what == OCTO_SIM_ROT_SNAPSHOT)
        return rot_single(world, id, OCTO_FILE_SNAPSHOT, bits, fault);
    if (what == OCTO_SIM_ROT_VOTE)
        return rot_single(world, id, OCTO_FILE_VOTE, bits, fault);
    return rot_record(world, id,
                      what == OCTO_SIM_ROT_MARKER ? OCTO_RECORD_MARKER : OCTO_RECORD_ENTRY, bits,
                      fault, both);
}

void rot_inject_drawn(struct octo_world *world, enum octo_fault fault, uint64_t bits)
{
    bool both = fault == OCTO_FAULT_DISK_ROT_DOUBLE;
    octo_node_id id = damage_target(world, bits, both);

    if (fault == OCTO_FAULT_DISK_UNREADABLE &&
        octo_strikes(damage_part(bits, PART_BOTH), BOTH_PPM)) {
        const octo_node_id impaired = damage_target(world, bits, true);
        both = impaired != 0;
        id = both ? impaired : id;
    }
    if (id == 0 || !rot(world, id, bits, fault, both))
        return;
    if (world->hosts[id].up && octo_strikes(damage_part(bits, PART_CRASH), CRASH_PPM))
        crash_drawn(world, id, octo_strikes(damage_part(bits, PART_POWER), POWER_PPM),
                    damage_part(bits, PART_DOWN));
}

/* ---- Rot under a read ------------------------------------------------------------------------ */

/* A leader reads its log while it runs, for a follower that is far behind (kernel/wal/past.c).
 * Scheduled rot seldom lands in the few sectors that are read, and is usually followed by a crash.
 * So this rot is decided per read. Damage replaces the cached sector too, as if the page had been
 * evicted, and the read returns it. */

#define READ_BACK_PPM 500000u /* high, because few runs read their log back at all */

/* It is part of the random mixes. A scenario that chooses its own faults, or says how often or
 * where rot occurs, gets it only by asking for it. */
static uint32_t read_back_ppm(const struct octo_sim_options *options)
{
    const struct octo_sim_tuning *tuning = &options->tuning;

    if (tuning_has(tuning, OCTO_TUNE_READ_BACK_ROT))
        return (uint32_t)tuning->values[OCTO_TUNE_READ_BACK_ROT];
    if (tuning_has(tuning, OCTO_TUNE_DAMAGE_RATE) || tuning->rot_target != OCTO_SIM_ROT_DRAWN)
        return 0;
    return options->faults == OCTO_SIM_FAULTS_SWARM || options->faults == OCTO_SIM_FAULTS_DISK
               ? READ_BACK_PPM
               : 0;
}

/* Picks one of the kinds of rot that are on and that the node may suffer; COUNT: there is none. */
static enum octo_fault read_back_kind(const struct octo_world *world, octo_node_id id,
                                      uint64_t bits)
{
    static const enum octo_fault kinds[] = {OCTO_FAULT_DISK_ROT, OCTO_FAULT_DISK_UNREADABLE,
                                            OCTO_FAULT_DISK_ROT_DOUBLE};
    enum octo_fault found[sizeof kinds / sizeof kinds[0]];
    uint32_t count = 0;

    for (uint32_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (world->swarm.on[kinds[i]] &&
            (kinds[i] != OCTO_FAULT_DISK_ROT_DOUBLE || budget_allows_loss(world, id)))
            found[count++] = kinds[i];
    }
    return count == 0 ? OCTO_FAULT_COUNT : found[octo_range(bits, count)];
}

/* Picks a sector with durable content in the range of the read; false if there is none. */
static bool read_back_sector(const struct octo_simdisk *disk, const struct octo_disk_op *op,
                             uint64_t bits, uint64_t *sector)
{
    const uint64_t count = op->length / SECTOR;
    const uint64_t start = octo_range(bits, count + 1);

    for (uint64_t i = 0; i < count; i++) {
        *sector = op->offset / SECTOR + (start + i) % count;
        if (octo_simdisk_durable_sector(disk, op->file, *sector) != NULL)
            return true;
    }
    return false;
}

void rot_read_back(struct octo_world *world, octo_node_id id, const struct octo_disk_op *op)
{
    const struct octo_host_node *host = &world->hosts[id];
    const uint32_t ppm = read_back_ppm(&world->options);

    if ((op->file.kind != OCTO_FILE_MAIN && op->file.kind != OCTO_FILE_RECOVERY) || ppm == 0 ||
        world_faults_off(world) || schedule_disk_spared(world, id) ||
        read_back_kind(world, id, 0) == OCTO_FAULT_COUNT)
        return;
    /* One damaged sector per segment is enough: the retries that it causes must not add more. */
    if (octo_simdisk_lies(host->disk, op->file, 0, UINT64_MAX) > 0)
        return;
    struct octo_key key = {
        .purpose = OCTO_DECIDE_READ_BACK_ROT,
        .actor = (uint8_t)id,
        .incarnation = host->incarnation,
        .identity = {(uint64_t)op->file.kind << 32 | op->file.number, 0},
    };
    key.attempt = world_attempt(world, &key);
    uint64_t bits;
    uint64_t sector;
    if (!world_chance(world, &key, ppm, false, &bits) ||
        !read_back_sector(host->disk, op, damage_part(bits, PART_PLACE), &sector))
        return;
    const enum octo_fault fault = read_back_kind(world, id, damage_part(bits, PART_KIND));
    const bool both = fault == OCTO_FAULT_DISK_ROT_DOUBLE ||
                      (fault == OCTO_FAULT_DISK_UNREADABLE && budget_allows_loss(world, id) &&
                       octo_strikes(damage_part(bits, PART_BOTH), BOTH_PPM));
    (void)rot_log(world, id, op->file, sector, bits, fault, both);
}

/* Only a double rot or an unreadable sector may damage both log copies. It has a line for each, and
 * the fault budget is consulted for the first. */
static bool rot_allowed(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;
    const struct octo_file file = file_of(line);
    const bool log = file.kind == OCTO_FILE_MAIN || file.kind == OCTO_FILE_RECOVERY;
    const uint64_t place[] = {world->now, id, file.number, line->key.identity[1]};

    if ((world->budget.out & 1u << id) != 0 || !world->hosts[id].formatted)
        return false;
    if (!log || line->fault == OCTO_FAULT_DISK_ROT)
        return budget_allows(world, id, file);
    if (budget_allows_double(world, id))
        memcpy(replicas_of(world)->double_rot, place, sizeof place);
    return memcmp(replicas_of(world)->double_rot, place, sizeof place) == 0 ||
           budget_allows(world, id, file);
}

void rot_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    if (rot_allowed(world, line))
        (void)rot_line(world, line);
}

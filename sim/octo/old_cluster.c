/* An old cluster begins with counters that are about to pass 2^31 or 2^32.
 *
 * Its founders have the directories that years of work would leave if the state were empty again: a
 * snapshot, a log that continues from it, and a vote. They are written here as
 * docs/internals/formats.md specifies them, without the kernel's code. */
#include "sim/octo/replicas.h"

#define SECTOR_BYTES_MAX   4096u
#define SESSIONS_BYTES     32u  /* This is an empty session table. */
#define STATE_BYTES_MAX    256u /* The snapshot of an empty store is shorter. */
#define STORE_MEMORY_BYTES 16384u
#define LAST_BLOCK_BYTES   16u

enum counter { INDEX, TERM, RESULT_BYTES, SEQUENCE, GENERATION, SEGMENT, SNAPSHOT, COUNTERS };

struct directory {
    struct octo_host_node *host;
    const struct octo_replicas *replicas;
    const struct octo_past *past;
    octo_node_id id;
};

/* Returns the first value of a counter. `node` is 0 for those of the cluster. The formats have 32
 * bits for the numbers of files, so those pass only 2^31. */
static uint64_t counter_first(const struct octo_replicas *replicas, enum counter counter,
                              octo_node_id node)
{
    static const uint32_t distance_max[COUNTERS] = {
        [INDEX] = 400,    [TERM] = 4,    [RESULT_BYTES] = 2000, [SEQUENCE] = 400,
        [GENERATION] = 8, [SEGMENT] = 8, [SNAPSHOT] = 6};
    const uint64_t bits = octo_mix(replicas->old_bits + (uint64_t)COUNTERS * node + counter);
    const bool narrow = counter == SEGMENT || counter == SNAPSHOT || bits % 3 == 0;

    return (1ull << (narrow ? 31 : 32)) - 1 - octo_range(bits, distance_max[counter]);
}

/* ---- Files ----------------------------------------------------------------------------------- */

static uint64_t without_faults(void *context, const struct octo_disk_question *question)
{
    (void)context;
    return question->kind == OCTO_CHANCE_LATENCY;
}

static void execute(const struct directory *directory, struct octo_disk_op op)
{
    struct octo_host_node *const host = directory->host;
    const struct octo_disk_host quiet = {host->disk_host.context, without_faults,
                                         host->disk_host.durable};
    struct octo_event done;
    uint32_t slot;

    const octo_time_ns latency = octo_simdisk_submit(host->disk, &op, &quiet, &slot);
    octo_assert(latency != 0);
    octo_simdisk_complete(host->disk, slot, &quiet, NULL, 0, &done);
    octo_assert(done.disk.result == OCTO_ERR_OK);
}

static void file_write(const struct directory *directory, struct octo_file file,
                       const uint8_t *bytes, uint32_t size)
{
    execute(directory, (struct octo_disk_op){.kind = OCTO_DISK_CREATE, .file = file});
    if (file.kind == OCTO_FILE_MAIN || file.kind == OCTO_FILE_RECOVERY)
        execute(directory,
                (struct octo_disk_op){.kind = OCTO_DISK_ALLOCATE,
                                      .file = file,
                                      .length = directory->replicas->config.segment_bytes});
    execute(directory, (struct octo_disk_op){.kind = OCTO_DISK_DIR_SYNC});
    execute(directory, (struct octo_disk_op){
                           .kind = OCTO_DISK_WRITE, .file = file, .data = bytes, .length = size});
    execute(directory, (struct octo_disk_op){.kind = OCTO_DISK_SYNC, .file = file});
}

/* Every item has its checksum at byte 8, which covers the bytes from 16 to `size`. */
static void seal(uint8_t *item, uint32_t size, uint64_t seed)
{
    octo_put_u64(item + 8, octo_hash(item + 16, size - 16, seed));
}

static uint64_t seed_of(const struct directory *directory, uint8_t kind, uint64_t place)
{
    return octo_format_seed(directory->replicas->config.cluster_id, directory->id, kind, place);
}

/* ---- The formats ----------------------------------------------------------------------------- */

static void identity_write(const struct directory *directory)
{
    const struct octo_config *const config = &directory->replicas->config;
    uint8_t bytes[SECTOR_BYTES_MAX] = {0};

    octo_put_u32(bytes, OCTO_IDENTITY_MAGIC);
    bytes[4] = OCTO_IDENTITY_VERSION;
    octo_put_u64(bytes + 16, config->cluster_id);
    octo_put_u32(bytes + 24, directory->id);
    octo_put_u32(bytes + 28, churn_voters(directory->host->world));
    octo_put_u32(bytes + 32, config->sector_bytes);
    octo_limits_encode(bytes + 40, &directory->replicas->limits);
    seal(bytes, OCTO_IDENTITY_BYTES, seed_of(directory, OCTO_FILE_IDENTITY, 0));
    file_write(directory, (struct octo_file){.kind = OCTO_FILE_IDENTITY}, bytes,
               config->sector_bytes);
}

static void vote_write(const struct directory *directory)
{
    const uint32_t sector = directory->replicas->config.sector_bytes;
    const uint64_t even = counter_first(directory->replicas, GENERATION, directory->id) & ~1ull;
    uint8_t bytes[OCTO_VOTE_SLOTS * SECTOR_BYTES_MAX] = {0};

    for (uint64_t slot = 0; slot < OCTO_VOTE_SLOTS; slot++) {
        uint8_t *const at = bytes + slot * sector;
        octo_put_u32(at, OCTO_VOTE_MAGIC);
        at[4] = OCTO_VOTE_VERSION;
        at[5] = (uint8_t)(slot % 2);
        octo_put_u64(at + 16, even + slot / 2);
        octo_put_u64(at + 24, directory->past->term);
        seal(at, OCTO_VOTE_BYTES, seed_of(directory, OCTO_FILE_VOTE, slot * sector));
    }
    file_write(directory, (struct octo_file){.kind = OCTO_FILE_VOTE}, bytes,
               OCTO_VOTE_SLOTS * sector);
}

/* The log has two batches: a base record, and the commit marker that covers it. */
static void log_write(const struct directory *directory)
{
    const uint32_t sector = directory->replicas->config.sector_bytes;
    const uint32_t segment = (uint32_t)counter_first(directory->replicas, SEGMENT, directory->id);
    uint8_t bytes[2 * SECTOR_BYTES_MAX] = {0};

    for (uint32_t offset = 0; offset <= sector; offset += sector) {
        uint8_t *const at = bytes + offset;
        octo_put_u32(at, OCTO_RECORD_MAGIC);
        at[4] = OCTO_RECORD_VERSION;
        at[5] = offset == 0 ? OCTO_RECORD_BASE : OCTO_RECORD_MARKER;
        octo_put_u64(at + 16, counter_first(directory->replicas, SEQUENCE, directory->id));
        octo_put_u64(at + 24, directory->past->index);
        octo_put_u64(at + 32, directory->past->term);
        octo_put_u64(at + 40, directory->past->chain);
        seal(at, OCTO_RECORD_HEADER_BYTES,
             seed_of(directory, OCTO_FILE_MAIN, octo_segment_place(segment, offset)) ^
                 octo_get_u64(at));
    }
    file_write(directory, (struct octo_file){OCTO_FILE_MAIN, segment}, bytes, 2 * sector);
    file_write(directory, (struct octo_file){OCTO_FILE_RECOVERY, segment}, bytes, 2 * sector);
}

/* Writes the raw bytes of the snapshot, and returns their number. */
static uint32_t content_write(const struct directory *directory, uint32_t version, uint8_t *raw)
{
    const uint32_t kernel_bytes = OCTO_LIMITS_BYTES + SESSIONS_BYTES;
    uint8_t *const sessions = raw + 8 + OCTO_LIMITS_BYTES;
    struct octo_arena scratch = directory->host->world->arena;
    void *const memory = octo_arena_alloc(&scratch, STORE_MEMORY_BYTES);
    struct octo_buffer state = {.bytes = raw + 8 + kernel_bytes, .capacity = STATE_BYTES_MAX};
    uint64_t cursor = 0;

    octo_put_u64(raw, kernel_bytes);
    octo_limits_encode(raw + 8, &directory->replicas->limits);
    octo_put_u64(sessions + 8, directory->past->result_bytes);
    octo_put_u64(sessions + 16, directory->past->result_bytes);
    octo_assert(memory != NULL);
    struct octo_machine_context context = {
        .allocator = octo_allocator_init(memory, STORE_MEMORY_BYTES), .version = version};
    const enum octo_err err = octo_machine_kv.init(&context);
    octo_assert(err == OCTO_ERR_OK);
    const bool complete = octo_machine_kv.snapshot(&context, &cursor, &state);
    octo_assert(complete);
    return 8 + kernel_bytes + state.size;
}

/* Completes a block whose stored bytes are in place, and returns its end. Block 1 is the last. */
static uint8_t *block_seal(uint8_t *block, uint32_t number, uint32_t stored, uint64_t seed)
{
    octo_put_u32(block, OCTO_BLOCK_MAGIC);
    octo_put_u32(block + 4, number);
    octo_put_u32(block + 16, stored);
    octo_put_u32(block + 20, number == 0 ? stored : 0);
    seal(block, OCTO_BLOCK_HEADER_BYTES + stored, seed ^ octo_get_u64(block));
    return block + OCTO_BLOCK_HEADER_BYTES + octo_align_up(stored, 8);
}

static void snapshot_write(const struct directory *directory)
{
    const struct octo_replicas *const replicas = directory->replicas;
    const uint32_t version = octo_oracles_version(replicas->oracles, 0);
    const uint32_t number = (uint32_t)counter_first(replicas, SNAPSHOT, directory->id);
    uint8_t bytes[SECTOR_BYTES_MAX] = {0};
    uint8_t *const block = bytes + OCTO_SNAPSHOT_HEADER_BYTES;
    uint8_t *const raw = block + OCTO_BLOCK_HEADER_BYTES;

    octo_put_u32(bytes, OCTO_SNAPSHOT_MAGIC);
    bytes[4] = OCTO_SNAPSHOT_VERSION;
    octo_put_u64(bytes + 16, replicas->config.cluster_id);
    octo_put_u64(bytes + 24, directory->past->index);
    octo_put_u64(bytes + 32, directory->past->term);
    octo_put_u64(bytes + 40, directory->past->chain);
    octo_put_u32(bytes + 48, version);
    seal(bytes, OCTO_SNAPSHOT_HEADER_BYTES,
         octo_mix(replicas->config.cluster_id) ^ octo_get_u64(bytes));

    const uint32_t size = content_write(directory, version, raw);
    uint8_t *const last = block_seal(block, 0, size, octo_get_u64(bytes + 8));
    octo_put_u64(last + OCTO_BLOCK_HEADER_BYTES, size);
    octo_put_u64(last + OCTO_BLOCK_HEADER_BYTES + 8, octo_hash(raw, size, 0));
    const uint8_t *const end = block_seal(last, 1, LAST_BLOCK_BYTES, octo_get_u64(bytes + 8));
    file_write(directory, (struct octo_file){OCTO_FILE_SNAPSHOT, number}, bytes,
               (uint32_t)(end - bytes));
}

bool old_cluster_create(struct octo_world *world)
{
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_past past = {.index = counter_first(replicas, INDEX, 0),
                                   .term = counter_first(replicas, TERM, 0),
                                   .chain = replicas->old_bits | 1,
                                   .result_bytes = counter_first(replicas, RESULT_BYTES, 0)};

    if (!feature_on(world, FEATURE_OLD_CLUSTER))
        return true;
    if (!octo_oracles_begin_after(replicas->oracles, &past))
        return false;
    octo_assert(replicas->config.sector_bytes <= SECTOR_BYTES_MAX);
    for (octo_node_id id = 1; id <= churn_voters(world); id++) {
        const struct directory directory = {&world->hosts[id], replicas, &past, id};
        snapshot_write(&directory);
        log_write(&directory);
        vote_write(&directory);
        identity_write(&directory);
        octo_simdisk_kill(directory.host->disk);
        directory.host->formatted = true;
    }
    return true;
}

/* The disk of a host: how long its operations take, and which of them fail. */
#include "sim/world/disk.h"

#include "sim/faults/exempt.h"
#include "sim/world/vacuous.h"

#define HUNG_NS            (50 * OCTO_MS) /* A hung disk is checked again after this long. */
#define SLOW_TIMES         20u
#define ASTRAY_SECTORS_MAX 16u

/* ---- The disk's questions -------------------------------------------------------------------- */

static uint64_t file_word(struct octo_file file)
{
    return (uint64_t)file.kind << 32 | file.number;
}

/* Whether the operation stalls, given the random bits of its latency. */
static inline bool stalls(const struct octo_world *world, octo_node_id id, uint64_t bits)
{
    const uint32_t ppm = world->swarm.disk_stall_ppm;

    return ppm > 0 && !world_faults_off(world) && octo_strikes(octo_mix(bits), ppm) &&
           !schedule_disk_spared(world, id);
}

static inline octo_time_ns takes_of(const struct octo_world *world, uint64_t bits)
{
    return world->swarm.disk_latency_ns + octo_range(bits, world->swarm.disk_jitter_ns + 1);
}

/* Returns the actual latency of an operation that would take `latency` on a disk that is not
 * slow. */
static inline uint64_t latency_of(const struct octo_world *world, octo_node_id id, uint64_t bits,
                                  octo_time_ns latency)
{
    if ((world->now < world->budget.slow_until[id] && !world_healed(world)) ||
        steps_affect(world, id, OCTO_SIM_SLOW))
        latency *= SLOW_TIMES;
    if (permanent_fault_on(world, id, OCTO_FAULT_DISK_CRAWLS))
        latency += world_value(world, VALUE_DELAY, permanent_disk_delay(world, id, bits));
    return octo_max_u64(latency, 1);
}

static uint64_t answer_latency(struct octo_world *world, octo_node_id id, uint64_t bits,
                               const struct octo_disk_question *question)
{
    octo_time_ns latency = world_value(world, VALUE_TAKES, takes_of(world, bits));
    octo_time_ns stall_ns = VALUE_ABSENT;

    if (stalls(world, id, bits))
        stall_ns = octo_range(octo_mix(octo_mix(bits)), world->swarm.disk_stall_ns + 1);
    stall_ns = world_value(world, VALUE_STALL, stall_ns);
    if (stall_ns != VALUE_ABSENT) {
        latency += stall_ns;
        record_fault(world, OCTO_FAULT_DISK_STALL, id, 0, file_word(question->file));
    }
    return latency_of(world, id, bits, latency);
}

/* Records the fault, and returns one of the errors 1 .. `answers`. */
static uint64_t answer_error(struct octo_world *world, octo_node_id id, uint64_t bits,
                             uint64_t answers, enum octo_fault fault,
                             const struct octo_disk_question *question)
{
    record_fault(world, fault, id, 0, file_word(question->file));
    return answers == 1 ? 1
                        : 1 + world_value(world, VALUE_HOW, octo_range(octo_mix(bits), answers));
}

/* The order matches the values of `how=` in a plan. */
enum sector_outcome { SECTOR_LOST, SECTOR_KEPT, SECTOR_TORN, SECTOR_GARBAGE };

/* Draws the outcome for an unsynced sector at a power loss: half are lost, a quarter are torn, an
 * eighth become garbage, and the rest are kept. */
static enum sector_outcome sector_draw(const struct octo_world *world, uint64_t bits)
{
    const bool *const on = world->swarm.on;
    const uint64_t share = octo_range(bits, 8);

    if (share < 4 && on[OCTO_FAULT_DISK_SECTOR_LOST])
        return SECTOR_LOST;
    if ((share == 4 || share == 5) && on[OCTO_FAULT_DISK_SECTOR_TORN])
        return SECTOR_TORN;
    return share == 6 && on[OCTO_FAULT_DISK_SECTOR_GARBAGE] ? SECTOR_GARBAGE : SECTOR_KEPT;
}

static uint64_t answer_sector(struct octo_world *world, octo_node_id id, uint64_t bits,
                              const struct octo_disk_question *question)
{
    const uint64_t outcome = world_value(world, VALUE_HOW, sector_draw(world, bits));

    if (outcome == SECTOR_LOST) {
        record_fault(world, OCTO_FAULT_DISK_SECTOR_LOST, id, 0, question->occurrence);
        return 0;
    }
    if (outcome == SECTOR_TORN) {
        record_fault(world, OCTO_FAULT_DISK_SECTOR_TORN, id, 0, question->occurrence);
        const struct octo_engine_storage *storage = world->engine->storage;
        const uint32_t used = storage->sector_used != NULL ? storage->sector_used(question->file)
                                                           : OCTO_SIMDISK_SECTOR_BYTES;
        const uint64_t words = 1 + octo_range(octo_mix(bits), used / 8 - 1);
        return 1 + (uint64_t)world_value_in(world, VALUE_SIZE, 8 * (int64_t)words, 8,
                                            OCTO_SIMDISK_SECTOR_BYTES - 1) /
                       8;
    }
    if (outcome == SECTOR_GARBAGE) {
        record_fault(world, OCTO_FAULT_DISK_SECTOR_GARBAGE, id, 0, question->occurrence);
        return octo_max_u64(world_value(world, VALUE_SEED, octo_mix(bits)), 65);
    }
    return 1;
}

static uint64_t answer_size(struct octo_world *world, octo_node_id id, uint64_t bits,
                            const struct octo_disk_question *question)
{
    const bool on = world->swarm.on[OCTO_FAULT_DISK_SIZE_WRONG];
    const uint64_t answer = world_value(world, VALUE_HOW, on ? octo_range(bits, 3) : 0);
    if (answer == 0)
        return 0;
    record_fault(world, OCTO_FAULT_DISK_SIZE_WRONG, id, 0, file_word(question->file));
    return answer;
}

/* A lost or misdirected operation, if the engine claims to survive it. */
static uint64_t answer_lie(struct octo_world *world, octo_node_id id, uint64_t bits,
                           const struct octo_disk_question *question)
{
    const bool read = question->kind == OCTO_CHANCE_MISDIRECTED_READ;
    const bool lost = question->kind == OCTO_CHANCE_LOST_WRITE;
    const enum octo_fault fault = read   ? OCTO_FAULT_DISK_MISDIRECTED_READ
                                  : lost ? OCTO_FAULT_DISK_LOST_WRITE
                                         : OCTO_FAULT_DISK_MISDIRECTED_WRITE;
    const struct octo_engine_storage *storage = world->engine->storage;

    if (storage->admit_corruption == NULL ||
        !storage->admit_corruption(world, id, question->file, read))
        return 0;
    record_fault(world, fault, id, 0, file_word(question->file));
    return lost ? 1
                : world_value(world, VALUE_SECTORS,
                              1 + octo_range(octo_mix(bits), ASTRAY_SECTORS_MAX));
}

bool host_disk_is_full(const struct octo_world *world, octo_node_id id)
{
    if (permanent_fault_on(world, id, OCTO_FAULT_DISK_STAYS_FULL) ||
        steps_affect(world, id, OCTO_SIM_FILL))
        return true;
    return !world_healed(world) && world->now < world->budget.full_until[id] &&
           (!world->swarm.nearly_full ||
            octo_simdisk_used(world->hosts[id].disk) >= world->budget.capacity[id]);
}

static uint64_t answer_space(struct octo_world *world, octo_node_id id,
                             const struct octo_disk_question *question)
{
    if (!host_disk_is_full(world, id))
        return 0;
    record_fault(world, OCTO_FAULT_DISK_NO_SPACE, id, 0, file_word(question->file));
    return 1;
}

static uint64_t answer_entry(struct octo_world *world, octo_node_id id, uint64_t bits,
                             const struct octo_disk_question *question)
{
    const bool kept = octo_range(bits, 2) != 0 || !world->swarm.on[OCTO_FAULT_DISK_ENTRY_LOST];
    if (world_value(world, VALUE_HOW, kept) != 0)
        return 1;
    record_fault(world, OCTO_FAULT_DISK_ENTRY_LOST, id, 0, file_word(question->file));
    return 0;
}

/* On a dead disk, every operation fails and has no effect. */
static bool dead(const struct octo_world *world, octo_node_id id)
{
    return permanent_fault_on(world, id, OCTO_FAULT_DISK_DEAD) ||
           steps_affect(world, id, OCTO_SIM_FAIL);
}

static struct octo_key question_key(const struct octo_world *world, octo_node_id id,
                                    const struct octo_disk_question *question)
{
    return (struct octo_key){
        .purpose = OCTO_DECIDE_DISK,
        .detail = (uint8_t)question->kind,
        .actor = (uint8_t)id,
        .target = question->op,
        .incarnation = world->hosts[id].incarnation,
        .identity = {file_word(question->file) | question->path, question->occurrence},
    };
}

/* Records a fault that has been decided, and returns its variant. */
static uint64_t answer_faulted(struct octo_world *world, octo_node_id id, uint64_t bits,
                               const struct octo_disk_question *question)
{
    if (question->kind == OCTO_CHANCE_READ_ERROR)
        return answer_error(world, id, bits, 1, OCTO_FAULT_DISK_READ_ERROR, question);
    if (question->kind == OCTO_CHANCE_WRITE_ERROR)
        return answer_error(world, id, bits, 3, OCTO_FAULT_DISK_WRITE_ERROR, question);
    if (question->kind == OCTO_CHANCE_SYNC_ERROR)
        return answer_error(world, id, bits, 2, OCTO_FAULT_DISK_SYNC_ERROR, question);
    if (question->kind == OCTO_CHANCE_SHORT_READ)
        return answer_error(world, id, bits, 1, OCTO_FAULT_DISK_SHORT_READ, question);
    return answer_lie(world, id, bits, question);
}

/* Decides a fault that has a rate. Most queries are of this kind, and nearly always no fault
 * occurs. */
static uint64_t answer_rate(struct octo_world *world, octo_node_id id,
                            const struct octo_disk_question *question)
{
    const enum octo_disk_chance_kind kind = question->kind;
    if ((kind == OCTO_CHANCE_READ_ERROR || kind == OCTO_CHANCE_WRITE_ERROR ||
         kind == OCTO_CHANCE_SYNC_ERROR) &&
        dead(world, id))
        return 1;
    const uint32_t ppm = world->swarm.disk_ppm[kind];
    if (ppm == 0 || world_faults_off(world) || schedule_disk_spared(world, id))
        return 0; /* avoids building a key */
    const struct octo_key key = question_key(world, id, question);
    uint64_t bits;
    const bool due = (kind == OCTO_CHANCE_WRITE_ERROR &&
                      vacuous_fault_due(world, OCTO_FAULT_DISK_WRITE_ERROR, id)) ||
                     (kind == OCTO_CHANCE_SYNC_ERROR &&
                      vacuous_fault_due(world, OCTO_FAULT_DISK_SYNC_ERROR, id));
    if (!world_chance(world, &key, ppm, due, &bits))
        return 0;
    return answer_faulted(world, id, bits, question);
}

static uint64_t disk_answer(struct octo_world *world, octo_node_id id,
                            const struct octo_disk_question *question)
{
    if (question->kind == OCTO_CHANCE_NO_SPACE)
        return answer_space(world, id, question);
    const struct octo_key key = question_key(world, id, question);
    const uint64_t bits = world_decide(world, &key);
    if (question->kind == OCTO_CHANCE_LATENCY)
        return answer_latency(world, id, bits, question);
    if (question->kind == OCTO_CHANCE_CRASH_SECTOR)
        return answer_sector(world, id, bits, question);
    if (question->kind == OCTO_CHANCE_CRASH_ENTRY)
        return answer_entry(world, id, bits, question);
    octo_assert(question->kind == OCTO_CHANCE_CRASH_SIZE);
    return answer_size(world, id, bits, question);
}

__attribute__((noinline)) static uint64_t disk_ask(void *context,
                                                   const struct octo_disk_question *question)
{
    const struct octo_host_node *const host = context;
    const uint32_t rated = 1u << OCTO_CHANCE_READ_ERROR | 1u << OCTO_CHANCE_WRITE_ERROR |
                           1u << OCTO_CHANCE_SYNC_ERROR | 1u << OCTO_CHANCE_SHORT_READ |
                           1u << OCTO_CHANCE_LOST_WRITE | 1u << OCTO_CHANCE_MISDIRECTED_WRITE |
                           1u << OCTO_CHANCE_MISDIRECTED_READ;

    if ((rated >> question->kind & 1) != 0)
        return answer_rate(host->world, host->id, question);
    return disk_answer(host->world, host->id, question);
}

/* Whether the seed injects any of these kinds of fault into the operation. */
static inline bool any_fault_occurs(const struct octo_swarm *swarm,
                                    const struct octo_key_stem *stem, uint32_t kinds)
{
    for (; kinds != 0; kinds &= kinds - 1) {
        const uint8_t kind = (uint8_t)__builtin_ctz(kinds);
        const uint32_t ppm = swarm->disk_ppm[kind];
        if (ppm != 0 && octo_strikes(octo_stem_seeded(stem, OCTO_DECIDE_DISK, kind), ppm))
            return true;
    }
    return false;
}

/* The fast path of disk_ask, for the case that the seed decides and no fault occurs. It returns the
 * latency, or 0 if the slow path is needed. */
__attribute__((always_inline)) static inline uint64_t disk_usual(
    void *context, const struct octo_disk_question *latency, uint32_t kinds)
{
    const struct octo_host_node *const host = context;
    const struct octo_world *const world = host->world;

    if (!world->seeded || dead(world, host->id))
        return 0;
    const struct octo_key key = question_key(world, host->id, latency);
    const struct octo_key_stem stem = octo_stem_of(world->options.seed, &key);
    if (!world_faults_off(world) && any_fault_occurs(&world->swarm, &stem, kinds))
        return 0;
    const uint64_t bits = octo_stem_seeded(&stem, OCTO_DECIDE_DISK, OCTO_CHANCE_LATENCY);
    return stalls(world, host->id, bits) ? 0
                                         : latency_of(world, host->id, bits, takes_of(world, bits));
}

struct octo_disk_host host_disk_host(struct octo_host_node *host)
{
    return (struct octo_disk_host){
        .context = host, .ask = disk_ask, .durable = host->world->engine->storage->durable};
}

/* ---- Operations ------------------------------------------------------------------------------ */

__attribute__((noinline)) OCTO_FLAT void host_disk_submit(struct octo_host_node *host,
                                                          const struct octo_disk_op *op)
{
    struct octo_world *const world = host->world;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_DISK);
    uint32_t slot = 0;
    const octo_time_ns delay =
        octo_simdisk_submit_usual(host->disk, op, &host->disk_host, disk_usual, &slot);
    world_share(world, share);
    if (delay == 0) {
        world_break(world, OCTO_PROPERTY_BOUNDED,
                    SAY_NODE " has no room for another disk operation", host->id);
        world->over = true;
        return;
    }
    const octo_time_ns due = world->now + delay + host->disk_stall_ns;
    host->disk_stall_ns = 0;
    host->disk_until = octo_max_u64(host->disk_until, due);
    const uint64_t incarnation = (uint64_t)host->incarnation << 32;
    world_at_named(world, due, OCTO_ITEM_DISK, host->id, incarnation | slot, op->id + incarnation);
}

__attribute__((noinline)) static void crash_at_io_inject(struct octo_host_node *host,
                                                         const struct octo_disk_op *op,
                                                         uint64_t bits)
{
    struct octo_world *const world = host->world;
    const bool after = world_value(world, VALUE_HOW, bits & 1) != 0;
    const octo_time_ns down =
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(bits), world->swarm.down_ns + 1));

    if (after)
        host_disk_submit(host, op);
    if (world->over)
        return;
    host_crash(world, host->id, true, OCTO_FAULT_CRASH_AT_IO);
    world_at(world, world->now + down, OCTO_ITEM_START, host->id, host->incarnation);
}

bool host_crash_at_io(struct octo_host_node *host, const struct octo_disk_op *op, uint32_t weight)
{
    struct octo_world *const world = host->world;
    if (world->swarm.crash_at_io_ppm == 0 || world_faults_off(world))
        return false;
    struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH_AT_IO,
        .detail = op->kind,
        .actor = (uint8_t)host->id,
        .incarnation = host->incarnation,
        .identity = {file_word(op->file), 0},
    };
    key.attempt = world_attempt_often(world, &key);
    uint64_t bits;
    if (!world_chance(world, &key, world->swarm.crash_at_io_ppm * weight, false, &bits))
        return false;
    crash_at_io_inject(host, op, octo_mix(bits));
    return true;
}

uint64_t host_lies(const struct octo_host_node *host)
{
    const struct octo_simdisk_stats *const stats = octo_simdisk_stats(host->disk);

    return stats->lies_told + stats->lies_changed + stats->faults[OCTO_CHANCE_LOST_WRITE] +
           stats->faults[OCTO_CHANCE_MISDIRECTED_WRITE];
}

void host_disk(struct octo_world *world, const struct octo_item *item)
{
    const octo_node_id id = item->subject;
    struct octo_host_node *const host = &world->hosts[id];
    if (!host->up || item->token >> 32 != host->incarnation)
        return; /* the operation ended with the process that submitted it */
    if (permanent_fault_on(world, id, OCTO_FAULT_DISK_HUNG) ||
        steps_affect(world, id, OCTO_SIM_HANG)) {
        harms_add(world, id, HARM_DISK_SLOW, world->now + HUNG_NS);
        world_put_off(world, world->now + HUNG_NS, item);
        return;
    }
    if (host_defers(world, id, item))
        return;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_DISK);
    uint8_t *const into = octo_simdisk_into(host->disk, (uint32_t)item->token);
    struct octo_event event = {0};
    octo_simdisk_complete(host->disk, (uint32_t)item->token, &host->disk_host,
                          into != NULL ? into : world->scratch, world->scratch_bytes, &event);
    world_share(world, share);
    /* An unreadable sector is injected once, but delays the node at every read. */
    if (event.disk.result == OCTO_ERR_IO) {
        harms_add(world, id, HARM_HINDERED, world->now);
        world->catching_up.disk_errors++;
    }
    world->engine->disk_done(host, &event);
}

bool host_reads_reserve(struct octo_world *world, uint32_t bytes)
{
    world->scratch_bytes = bytes;
    world->scratch = octo_arena_alloc(&world->arena, bytes);
    return world->scratch != NULL;
}

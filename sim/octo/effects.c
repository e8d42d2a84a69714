/* What a step asked for: sends, disk operations with their chances, replies, traces, a halt. */
#include "sim/world/network.h"

#define ELECTED_CRASH_NS    (10 * OCTO_MS)
#define TRUNCATED_CRASH_NS  (4 * OCTO_MS)
#define SLOW_TIMES          20u
#define CRASH_AT_VOTE_TIMES 20u
#define ASTRAY_SECTORS_MAX  16u
#define HALT_PAUSE_NS       (200 * OCTO_MS) /* a supervisor waits before it starts a halted node anew */

/* ---- The disk's questions -------------------------------------------------------------------- */

static uint64_t file_word(struct octo_file file)
{
    return (uint64_t)file.kind << 32 | file.number;
}

/* Whether the operation stalls whose latency these bits draw. */
static inline bool stalls(const struct octo_world *world, octo_node_id id, uint64_t bits)
{
    const uint32_t ppm = world->drawing.disk_stall_ppm;

    return ppm > 0 && !world_calm(world) && octo_strikes(octo_mix(bits), ppm) &&
           !schedule_disk_spared(world, id);
}

static inline octo_time_ns takes_of(const struct octo_world *world, uint64_t bits)
{
    return world->drawing.disk_latency_ns + octo_range(bits, world->drawing.disk_jitter_ns + 1);
}

/* The latency of an operation that would take `latency` on a disk that is not slow. */
static inline uint64_t latency_of(const struct octo_world *world, octo_node_id id, uint64_t bits,
                                  octo_time_ns latency)
{
    if ((world->now < world->ledger.slow_until[id] && !world_healed(world)) ||
        steps_ail(world, id, OCTO_SIM_SLOW))
        latency *= SLOW_TIMES;
    if (stage_strikes(world, id, OCTO_FAULT_DISK_CRAWLS))
        latency += world_value(world, VALUE_DELAY, stage_crawl(world, id, bits));
    return octo_max_u64(latency, 1);
}

static uint64_t answer_latency(struct octo_world *world, octo_node_id id, uint64_t bits,
                               const struct octo_disk_question *question)
{
    octo_time_ns latency = world_value(world, VALUE_TAKES, takes_of(world, bits));
    octo_time_ns stall_ns = VALUE_ABSENT;

    if (stalls(world, id, bits))
        stall_ns = octo_range(octo_mix(octo_mix(bits)), world->drawing.disk_stall_ns + 1);
    stall_ns = world_value(world, VALUE_STALL, stall_ns);
    if (stall_ns != VALUE_ABSENT) {
        latency += stall_ns;
        record_fault(world, OCTO_FAULT_DISK_STALL, id, 0, file_word(question->file));
    }
    return latency_of(world, id, bits, latency);
}

/* One of `answers` errors. */
static uint64_t answer_error(struct octo_world *world, octo_node_id id, uint64_t bits,
                             uint64_t answers, enum octo_fault fault,
                             const struct octo_disk_question *question)
{
    record_fault(world, fault, id, 0, file_word(question->file));
    return answers == 1 ? 1
                        : 1 + world_value(world, VALUE_HOW, octo_range(octo_mix(bits), answers));
}

/* In the order of the words of `how=` in a plan. */
enum sector_outcome { SECTOR_LOST, SECTOR_KEPT, SECTOR_TORN, SECTOR_GARBAGE };

/* An unsynced sector at a power loss: half are lost, a quarter torn, an eighth garbage, the rest
 * kept. */
static enum sector_outcome sector_draw(const struct octo_world *world, uint64_t bits)
{
    const bool *const on = world->drawing.on;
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
        /* Of a vote's sector only the first bytes say something: a tear behind them is none. */
        const bool vote = question->file.kind == OCTO_FILE_VOTE;
        const uint64_t words =
            1 + octo_range(octo_mix(bits),
                           (vote ? OCTO_VOTE_BYTES : OCTO_SIMDISK_SECTOR_BYTES) / 8 - 1);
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
    const bool on = world->drawing.on[OCTO_FAULT_DISK_SIZE_WRONG];
    const uint64_t answer = world_value(world, VALUE_HOW, on ? octo_range(bits, 3) : 0);
    if (answer == 0)
        return 0;
    record_fault(world, OCTO_FAULT_DISK_SIZE_WRONG, id, 0, file_word(question->file));
    return answer;
}

/* A lie, if the ledger covers it. */
static uint64_t answer_lie(struct octo_world *world, octo_node_id id, uint64_t bits,
                           const struct octo_disk_question *question)
{
    const bool read = question->kind == OCTO_CHANCE_MISDIRECTED_READ;
    const bool lost = question->kind == OCTO_CHANCE_LOST_WRITE;
    const enum octo_fault fault = read   ? OCTO_FAULT_DISK_MISDIRECTED_READ
                                  : lost ? OCTO_FAULT_DISK_LOST_WRITE
                                         : OCTO_FAULT_DISK_MISDIRECTED_WRITE;
    if (read ? !ledger_allows_read(world, id, question->file)
             : !ledger_allows(world, id, question->file))
        return 0;
    record_fault(world, fault, id, 0, file_word(question->file));
    octo_oracles_damaged(world->oracles, id);
    return lost ? 1
                : world_value(world, VALUE_SECTORS,
                              1 + octo_range(octo_mix(bits), ASTRAY_SECTORS_MAX));
}

static uint64_t answer_space(struct octo_world *world, octo_node_id id,
                             const struct octo_disk_question *question)
{
    if (!stage_strikes(world, id, OCTO_FAULT_DISK_STAYS_FULL) &&
        !steps_ail(world, id, OCTO_SIM_FILL) &&
        (world_healed(world) || world->now >= world->ledger.full_until[id]))
        return 0;
    record_fault(world, OCTO_FAULT_DISK_NO_SPACE, id, 0, file_word(question->file));
    return 1;
}

static uint64_t answer_entry(struct octo_world *world, octo_node_id id, uint64_t bits,
                             const struct octo_disk_question *question)
{
    const bool kept = octo_range(bits, 2) != 0 || !world->drawing.on[OCTO_FAULT_DISK_ENTRY_LOST];
    if (world_value(world, VALUE_HOW, kept) != 0)
        return 1;
    record_fault(world, OCTO_FAULT_DISK_ENTRY_LOST, id, 0, file_word(question->file));
    return 0;
}

/* Every operation fails, and nothing of it is left. */
static bool dead(const struct octo_world *world, octo_node_id id)
{
    return stage_strikes(world, id, OCTO_FAULT_DISK_DEAD) || steps_ail(world, id, OCTO_SIM_FAIL);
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
        .identity = {file_word(question->file), question->occurrence},
    };
}

/* What struck, and how. */
static uint64_t answer_struck(struct octo_world *world, octo_node_id id, uint64_t bits,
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

/* A fault that strikes with a rate: most questions, and nearly always the answer is no. */
static uint64_t answer_rate(struct octo_world *world, octo_node_id id,
                            const struct octo_disk_question *question)
{
    const enum octo_disk_chance_kind kind = question->kind;
    if ((kind == OCTO_CHANCE_READ_ERROR || kind == OCTO_CHANCE_WRITE_ERROR ||
         kind == OCTO_CHANCE_SYNC_ERROR) &&
        dead(world, id))
        return 1;
    const uint32_t ppm = world->drawing.disk_ppm[kind];
    if (ppm == 0 || world_calm(world) || schedule_disk_spared(world, id))
        return 0; /* before a key is made */
    const struct octo_key key = question_key(world, id, question);
    uint64_t bits;
    if (!world_chance(world, &key, ppm, false, &bits))
        return 0;
    return answer_struck(world, id, bits, question);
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

/* Whether the seed has any of these kinds strike the operation. */
static inline bool any_strikes(const struct octo_drawing *drawing, const struct octo_key_stem *stem,
                               uint32_t kinds)
{
    for (; kinds != 0; kinds &= kinds - 1) {
        const uint8_t kind = (uint8_t)__builtin_ctz(kinds);
        const uint32_t ppm = drawing->disk_ppm[kind];
        if (ppm != 0 && octo_strikes(octo_stem_seeded(stem, OCTO_DECIDE_DISK, kind), ppm))
            return true;
    }
    return false;
}

/* The answers of disk_ask, where the seed decides and no fault is to be recorded. */
__attribute__((always_inline)) static inline uint64_t disk_usual(
    void *context, const struct octo_disk_question *latency, uint32_t kinds)
{
    const struct octo_host_node *const host = context;
    const struct octo_world *const world = host->world;

    if (!world->seeded || dead(world, host->id))
        return 0;
    const struct octo_key key = question_key(world, host->id, latency);
    const struct octo_key_stem stem = octo_stem_of(world->options.seed, &key);
    if (!world_calm(world) && any_strikes(&world->drawing, &stem, kinds))
        return 0;
    const uint64_t bits = octo_stem_seeded(&stem, OCTO_DECIDE_DISK, OCTO_CHANCE_LATENCY);
    return stalls(world, host->id, bits) ? 0
                                         : latency_of(world, host->id, bits, takes_of(world, bits));
}

OCTO_FLAT static void disk_durable(void *context, struct octo_file file, uint64_t offset,
                                   uint64_t length)
{
    const struct octo_host_node *const host = context;
    struct octo_world *const world = host->world;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    octo_oracles_durable(world->oracles, host->id, file, offset, length, &world->images);
    world_share(world, share);
}

struct octo_disk_host host_disk_host(struct octo_host_node *host)
{
    return (struct octo_disk_host){.context = host, .ask = disk_ask, .durable = disk_durable};
}

/* ---- Effects --------------------------------------------------------------------------------- */

__attribute__((noinline)) OCTO_FLAT static void disk_submit(struct octo_host_node *host,
                                                            const struct octo_disk_op *op)
{
    struct octo_world *const world = host->world;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_DISK);
    uint32_t slot = 0;
    const octo_time_ns delay =
        octo_simdisk_submit_usual(host->disk, op, &host->disk_host, disk_usual, &slot);
    world_share(world, share);
    if (delay == 0) {
        octo_oracles_break(world->oracles, OCTO_PROPERTY_BOUNDED, world->events,
                           "n%u has no room for another disk operation", host->id);
        world->over = true;
        return;
    }
    host->disk_until = octo_max_u64(host->disk_until, world->now + delay);
    const uint64_t incarnation = (uint64_t)host->incarnation << 32;
    world_at_named(world, world->now + delay, OCTO_ITEM_DISK, host->id, incarnation | slot,
                   op->id + incarnation);
}

__attribute__((noinline)) static void crash_at_io_strike(struct octo_host_node *host,
                                                         const struct octo_disk_op *op,
                                                         uint64_t bits)
{
    struct octo_world *const world = host->world;
    const bool after = world_value(world, VALUE_HOW, bits & 1) != 0;
    const octo_time_ns down =
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(bits), world->drawing.down_ns + 1));

    if (after)
        disk_submit(host, op);
    if (world->over)
        return;
    host_crash(world, host->id, true, OCTO_FAULT_CRASH_AT_IO);
    world_at(world, world->now + down, OCTO_ITEM_START, host->id, host->incarnation);
}

/* The power fails right at a disk operation: just before it is submitted, or just after. Nothing
 * else of the step's effects happens. Returns true if it did. */
static bool crash_at_io(struct octo_world *world, struct octo_host_node *host,
                        const struct octo_disk_op *op)
{
    if (world->drawing.crash_at_io_ppm == 0 || world_calm(world))
        return false;
    struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH_AT_IO,
        .detail = op->kind,
        .actor = (uint8_t)host->id,
        .incarnation = host->incarnation,
        .identity = {file_word(op->file), 0},
    };
    key.attempt = world_attempt_often(world, &key);
    /* A vote is written a few times in a life, and each time by a rule of its own (V1). */
    const uint32_t times = op->file.kind == OCTO_FILE_VOTE ? CRASH_AT_VOTE_TIMES : 1;
    uint64_t bits;
    if (!world_chance(world, &key, world->drawing.crash_at_io_ppm * times, false, &bits))
        return false;
    crash_at_io_strike(host, op, octo_mix(bits));
    return true;
}

/* Power fails within `within` of now, or does not. Crash and restart are one decision. */
static void crash_soon(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                       octo_time_ns within)
{
    if (ppm == 0 || world_calm(world))
        return;
    uint64_t bits;
    if (!world_chance(world, key, ppm, false, &bits))
        return;
    const uint64_t when = octo_mix(bits);
    const octo_time_ns at =
        world->now + world_value(world, VALUE_AFTER, 1 + octo_range(when, within));
    const octo_time_ns back =
        at +
        world_value(world, VALUE_DOWN, 1 + octo_range(octo_mix(when), world->drawing.down_ns + 1));
    world_at(world, at, OCTO_ITEM_CRASH, key->actor, key->incarnation);
    world_at(world, back, OCTO_ITEM_START, key->actor, key->incarnation);
}

/* A new leader loses power before, or just after, its first entry has reached anybody: what the
 * episodes with several short-lived leaders begin with (figure 8). */
static void crash_elected(struct octo_world *world, octo_node_id id, octo_term term)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH,
        .detail = OCTO_CRASH_ELECTED,
        .actor = (uint8_t)id,
        .incarnation = world->hosts[id].incarnation,
        .identity = {term, 0},
    };
    crash_soon(world, &key, world->drawing.crash_elected_ppm, ELECTED_CRASH_NS);
}

/* A follower loses power while it writes entries in place of others: of those that replace and
 * those that are replaced the disk may then hold any mixture. */
static void crash_truncated(struct octo_world *world, octo_node_id id, octo_index from)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH,
        .detail = OCTO_CRASH_TRUNCATED,
        .actor = (uint8_t)id,
        .incarnation = world->hosts[id].incarnation,
        .identity = {from, 0},
    };
    crash_soon(world, &key, world->drawing.crash_truncated_ppm, TRUNCATED_CRASH_NS);
}

uint64_t host_lies(const struct octo_host_node *host)
{
    const struct octo_simdisk_stats *const stats = octo_simdisk_stats(host->disk);

    return stats->lies_told + stats->lies_changed + stats->faults[OCTO_CHANCE_LOST_WRITE] +
           stats->faults[OCTO_CHANCE_MISDIRECTED_WRITE];
}

/* What its disk held wrongly when the node began to start, and holds wrongly still. */
__attribute__((noinline)) static void repairs_judge(struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];
    struct octo_simdisk_rot rot;

    if (host_lies(host) != host->lies_before)
        return; /* whether a sector is one of the new lies is not known */
    for (uint32_t at = 0; !world->over && octo_simdisk_rotten(host->disk, &at, &rot);) {
        const struct octo_rotten rotten = {
            .file = rot.file, .sector = rot.sector, .bytes = rot.bytes};
        world->over =
            !octo_oracles_rotten(world->oracles, id, world->events, &rotten, &world->images);
    }
}

static void note_trace(struct octo_world *world, octo_node_id id, const struct octo_trace *trace)
{
    struct octo_host_node *const host = &world->hosts[id];
    if (trace->kind == OCTO_TRACE_READY) {
        host->ready_seen = true;
        host->formatted = true;
        host->halted = false;
        repairs_judge(world, id);
    } else if (trace->kind == OCTO_TRACE_ROLE && trace->words[1] == OCTO_ROLE_LEADER) {
        world->elections++;
        crash_elected(world, id, trace->words[2]);
    } else if (trace->kind == OCTO_TRACE_TRUNCATE) {
        crash_truncated(world, id, trace->words[0]);
    }
}

/* A node whose disk is sound, and who lost nothing with it, has no reason to stop. */
static void halt_judge(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    if (world->hosts[id].ailed)
        return;
    octo_oracles_break(world->oracles, OCTO_PROPERTY_LIVENESS, world->events,
                       "n%u halts, although nothing ever ailed its disk: %s", id,
                       octo_err_text(reason));
    world->over = true;
}

__attribute__((noinline)) void host_execute(struct octo_world *world, struct octo_host_node *host)
{
    const struct octo_effect *const end = world->effects.items + world->effects.count;
    const octo_node_id id = host->id;
    bool halt = false;
    for (const struct octo_effect *effect = world->effects.items; effect < end && !world->over;
         effect++) {
        switch (effect->kind) {
        case OCTO_EFFECT_SEND:
            network_send(world, id, effect->send.to, effect->send.bytes, effect->send.size);
            break;
        case OCTO_EFFECT_DISK:
            if (crash_at_io(world, host, &effect->disk))
                return;
            if (effect->disk.kind == OCTO_DISK_READ && host->ready_seen)
                damage_read_back(world, id, &effect->disk);
            disk_submit(host, &effect->disk);
            break;
        case OCTO_EFFECT_REPLY:
            clients_reply(world, id, effect);
            break;
        case OCTO_EFFECT_TRACE:
            note_trace(world, id, &effect->trace);
            break;
        case OCTO_EFFECT_HALT:
            if (!room_halted(world, id, effect->halt.reason))
                halt_judge(world, id, effect->halt.reason);
            halt = true;
            break;
        case OCTO_EFFECT_READ:
            clients_read(world, id, effect);
            break;
        case OCTO_EFFECT_ABANDONED:
            clients_abandoned(world, id);
            break;
        case OCTO_EFFECT_SESSION:
            clients_session(world, id, effect);
            break;
        case OCTO_EFFECT_LEAD:
        case OCTO_EFFECT_MEMBERS:
            break;
        }
    }
    if (!halt || world->over)
        return;
    host->halted = true;
    host_end(world, id, false);
    world_at(world, world->now + HALT_PAUSE_NS, OCTO_ITEM_START, id, host->incarnation);
}

/* This connects the disks of Octo's nodes to the oracles and to the fault budget. */
#include "oracle/verdict/verdict.h"
#include "sim/octo/storage.h"

/* A vote is written only a few times in an incarnation, each time by a rule of its own (V1). */
#define CRASH_AT_VOTE_WEIGHT 20u

/* ---- Durable images -------------------------------------------------------------------------- */

static const uint8_t *image_sector(void *context, octo_node_id node, struct octo_file file,
                                   uint64_t sector)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_sector(world->hosts[node].disk, file, sector);
}

OCTO_FLAT static void image_sectors(void *context, octo_node_id node, struct octo_file file,
                                    uint64_t first, uint32_t count, const uint8_t **bytes)
{
    const struct octo_world *const world = context;

    octo_simdisk_durable_sectors(world->hosts[node].disk, file, first, count, bytes);
}

static uint64_t image_next(void *context, octo_node_id node, struct octo_file file, uint64_t sector)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_next(world->hosts[node].disk, file, sector);
}

static bool image_size(void *context, octo_node_id node, struct octo_file file, uint64_t *size)
{
    const struct octo_world *const world = context;
    return octo_simdisk_durable_size(world->hosts[node].disk, file, size);
}

static uint32_t image_files(void *context, octo_node_id node, uint8_t kind, uint32_t *numbers,
                            uint32_t count)
{
    const struct octo_world *const world = context;
    return octo_simdisk_files(world->hosts[node].disk, kind, numbers, count);
}

struct octo_images replicas_images(struct octo_world *world)
{
    return (struct octo_images){.context = world,
                                .sector = image_sector,
                                .size = image_size,
                                .files = image_files,
                                .next = image_next,
                                .sectors = image_sectors};
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* A simulated snapshot is sent and loaded in a few reads. With stalls, that lasts long enough for a
 * newer snapshot or another leader, as it does with gigabytes. */
static void install_stall(struct octo_host_node *host, const struct octo_disk_op *op)
{
    struct octo_world *const world = host->world;
    const struct octo_replicas *replicas = replicas_of(world);
    const struct octo_node *node = replicas->nodes[host->id].node;

    if (replicas->load_stall_ns == 0 || op->file.kind != OCTO_FILE_SNAPSHOT ||
        op->file.number == 0 || node == NULL || world_faults_off(world))
        return;
    const bool loads = !octo_node_readable(node);
    if (loads && op->offset != 0)
        return;
    host->disk_stall_ns = loads ? replicas->load_stall_ns : replicas->load_stall_ns / 7;
    record_fault(world, OCTO_FAULT_DISK_STALL, host->id, 0, host->disk_stall_ns);
}

/* A disk of limited bandwidth writes one request after the other. Padding is free, because
 * simulated commands are much smaller than a sector, and real ones that saturate a disk are not. */
static void write_queue(struct octo_host_node *host, const struct octo_disk_op *op)
{
    struct octo_world *const world = host->world;
    struct octo_replicas *const replicas = replicas_of(world);
    octo_time_ns *const busy = &replicas->nodes[host->id].disk_busy_until;
    uint64_t bytes = 0;

    if (world_faults_off(world))
        return;
    for (uint32_t i = 0; i < op->length; i++)
        bytes += op->data[i] != 0;
    *busy = octo_max_u64(*busy, world->now) + bytes * OCTO_SECOND / replicas->disk_bandwidth;
    host->disk_stall_ns += *busy - world->now;
}

bool replica_disk_submit(struct octo_host_node *host, const struct octo_disk_op *op)
{
    if (host_crash_at_io(host, op, op->file.kind == OCTO_FILE_VOTE ? CRASH_AT_VOTE_WEIGHT : 1))
        return false;
    if (op->kind == OCTO_DISK_READ && host->ready_seen) {
        rot_read_back(host->world, host->id, op);
        install_stall(host, op);
    }
    if (op->kind == OCTO_DISK_WRITE && replicas_of(host->world)->disk_bandwidth != 0)
        write_queue(host, op);
    host_disk_submit(host, op);
    return true;
}

OCTO_FLAT static void disk_durable(void *context, struct octo_file file, uint64_t offset,
                                   uint64_t length)
{
    const struct octo_host_node *const host = context;
    struct octo_world *const world = host->world;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    octo_oracles_durable(replicas_of(world)->oracles, host->id, file, offset, length,
                         &replicas_of(world)->images);
    world_share(world, share);
}

static void disk_released(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_replicas *const replicas = replicas_of(world);
    const struct octo_simdisk_stats *const stats = octo_simdisk_stats(world->hosts[id].disk);
    const bool lies = stats->lies_told != stats->lies_ended;

    octo_assert(replicas->nodes[id].node == NULL);
    replicas->nodes[id].booted = false;
    if (!octo_oracles_crash(replicas->oracles, id, world->events, power_loss, lies,
                            &replicas->images) ||
        verdict_is_internal_error(octo_oracles_verdict(replicas->oracles)))
        world->over = true;
}

/* ---- Damage ---------------------------------------------------------------------------------- */

static void disk_lost(struct octo_world *world, octo_node_id id)
{
    octo_oracles_wiped(replicas_of(world)->oracles, id);
}

static void erase_log(struct octo_world *world, octo_node_id id)
{
    struct octo_host_node *const host = &world->hosts[id];

    octo_oracles_log_erased(replicas_of(world)->oracles, id);
    /* A node that was down already may have been killed, which leaves its page cache. */
    octo_simdisk_power_loss(host->disk, &host->disk_host);
    for (struct octo_file file = {.kind = OCTO_FILE_MAIN}; file.kind <= (uint8_t)OCTO_FILE_RECOVERY;
         file.kind++) {
        while (octo_simdisk_files(host->disk, file.kind, &file.number, 1) > 0)
            octo_simdisk_remove(host->disk, file, &host->disk_host);
    }
    record_fault(world, OCTO_FAULT_DISK_ROT_DOUBLE, id, 0, 0);
}

static bool admit_corruption(struct octo_world *world, octo_node_id id, struct octo_file file,
                             bool read)
{
    if (read ? !budget_allows_read(world, id, file) : !budget_allows(world, id, file))
        return false;
    budget_spend(world, id, file);
    return true;
}

static uint32_t sector_used(struct octo_file file)
{
    return file.kind == OCTO_FILE_VOTE ? OCTO_VOTE_BYTES : OCTO_SIMDISK_SECTOR_BYTES;
}

static bool has_log(const struct octo_world *world, octo_node_id id)
{
    struct octo_node_view view;

    return replica_look(world, id, &view) && view.last > 0;
}

const struct octo_engine_storage replicas_storage = {
    .durable = disk_durable,
    .released = disk_released,
    .lost = disk_lost,
    .admit_corruption = admit_corruption,
    .rot = rot_inject_drawn,
    .rot_inject = rot_inject,
    .erase_log = erase_log,
    .sector_used = sector_used,
    .has_data = has_log,
};

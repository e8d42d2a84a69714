#include "shim/system/machine_file.h"
#include "shim/system/clock.h"
#include "shim/backup/core.h"
#include "shim/system/node_files.h"
#include "shim/system/pages.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DISK_PENDING_MAX 1024u
#define DISK_THREADS     12u /* all batches of the log in both topics, and what is beside them */

/* ---- Memory ---------------------------------------------------------------------------------- */

static void memory_free(struct octo_core *core)
{
    octo_pages_free(core->block, core->block_bytes);
    octo_pages_free(core->effects.bytes, core->effects.bytes_capacity);
    free(core->effects.items);
    core->block = NULL;
    core->effects = (struct octo_effects){.items = NULL};
}

static bool memory_take(struct octo_core *core)
{
    uint32_t items;
    uint32_t bytes;

    octo_effects_limits(&core->config, &items, &bytes);
    core->block_bytes = octo_node_bytes(&core->config);
    core->block = octo_pages_take(core->block_bytes, true);
    core->effects = (struct octo_effects){.items = calloc(items, sizeof(struct octo_effect)),
                                          .capacity = items,
                                          .bytes = octo_pages_take(bytes, true),
                                          .bytes_capacity = bytes,
                                          .machine = core->machine};
    if (core->block != NULL && core->effects.items != NULL && core->effects.bytes != NULL)
        return true;
    memory_free(core);
    return false;
}

/* ---- Life ------------------------------------------------------------------------------------ */

/* How many nodes the cluster began with says the directory. Where it does not, what is wrong shows
 * when it is opened. */
static void voters_find(struct octo_core *core)
{
    const int directory = open(core->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct octo_owner owner;

    if (directory < 0)
        return;
    if (octo_node_owner(directory, &owner) && owner.nodes <= OCTO_NODES_MAX &&
        (owner.nodes == 0 || core->config.node_id <= owner.nodes))
        core->config.node_count = owner.nodes;
    close(directory);
}

enum octo_err octo_core_open(struct octo_core *core, bool create, char *why, size_t why_bytes)
{
    const struct octo_posixdisk_options options = {.create = create,
                                                   .direct = true,
                                                   .threads = DISK_THREADS,
                                                   .pending_max = DISK_PENDING_MAX,
                                                   .log_synced = true};

    core->disk = NULL;
    core->disk_busy = 0;
    core->halted = OCTO_ERR_OK;
    core->deadline = OCTO_NEVER;
    if (!create)
        voters_find(core);
    if (octo_config_check(&core->config) != OCTO_ERR_OK) {
        (void)snprintf(why, why_bytes, "the kernel does not take this configuration");
        return OCTO_ERR_RANGE;
    }
    enum octo_err err = octo_posixdisk_open(core->directory, &options, &core->disk, why, why_bytes);
    if (err != OCTO_ERR_OK)
        return err;
    err = (create ? octo_claim_make : octo_claim_check)(core->directory, core->machine, why,
                                                        why_bytes);
    if (err != OCTO_ERR_OK) {
        octo_core_close(core);
        return err;
    }
    if (memory_take(core))
        return OCTO_ERR_OK;
    (void)snprintf(why, why_bytes, "the system has no %zu MiB of memory for the node",
                   core->block_bytes >> 20);
    octo_core_close(core);
    return OCTO_ERR_FULL;
}

void octo_core_close(struct octo_core *core)
{
    octo_posixdisk_close(core->disk);
    if (core->node != NULL)
        octo_meter_ended(&core->meter, octo_node_marks(core->node));
    core->disk = NULL;
    core->node = NULL;
    memory_free(core);
}

void octo_core_boot(struct octo_core *core, bool format)
{
    struct octo_event event = {.kind = OCTO_EVENT_BOOT, .boot = {.format = format}};
    const enum octo_err err =
        octo_node_init(core->block, core->block_bytes, &core->config, &core->node);

    octo_assert(err == OCTO_ERR_OK); /* the configuration was checked, the size asked for */
    if (getentropy(&event.boot.seed, sizeof event.boot.seed) != 0)
        event.boot.seed = octo_clock_wall() ^ (uint64_t)core->config.node_id << 56;
    octo_core_step(core, &event);
}

/* ---- Steps ----------------------------------------------------------------------------------- */

static void execute(struct octo_core *core, octo_time_ns now, const struct octo_effect *effect)
{
    if (effect->kind == OCTO_EFFECT_DISK) {
        const enum octo_err err = octo_posixdisk_submit(core->disk, &effect->disk);
        octo_assert(err == OCTO_ERR_OK); /* more in flight than a node can have */
        octo_meter_submitted(&core->meter, now, &effect->disk);
        core->disk_busy++;
        return;
    }
    if (effect->kind == OCTO_EFFECT_TRACE)
        octo_meter_trace(&core->meter, now, &effect->trace);
    if (effect->kind == OCTO_EFFECT_HALT)
        core->halted = effect->halt.reason;
    core->effect(core->context, now, effect);
}

void octo_core_step(struct octo_core *core, struct octo_event *event)
{
    event->now = octo_clock();
    event->wall = octo_clock_wall();
    if (event->kind == OCTO_EVENT_DISK)
        octo_meter_completed(&core->meter, event->now, event->disk.id, event->disk.result);
    octo_node_step(core->node, event, &core->effects);
    core->steps++;
    core->deadline = core->effects.deadline;
    octo_node_look(core->node, &core->view);
    for (uint32_t i = 0; i < core->effects.count; i++)
        execute(core, event->now, &core->effects.items[i]);
}

bool octo_core_disk(struct octo_core *core, uint32_t most, octo_time_ns timeout_ns)
{
    struct octo_event event = {.kind = OCTO_EVENT_DISK};
    uint32_t count = 0;

    while (count < most && octo_posixdisk_wait(core->disk, count == 0 ? timeout_ns : 0, &event)) {
        octo_assert(core->disk_busy > 0);
        core->disk_busy--;
        octo_core_step(core, &event);
        count++;
    }
    return count > 0;
}

bool octo_core_drain(struct octo_core *core, octo_time_ns timeout_ns)
{
    const octo_time_ns end = octo_clock() + timeout_ns;
    struct octo_event event;

    while (core->disk_busy > 0) {
        const octo_time_ns now = octo_clock();
        if (now >= end || !octo_posixdisk_wait(core->disk, end - now, &event))
            return false;
        core->disk_busy--;
    }
    return true;
}

int octo_core_descriptor(const struct octo_core *core)
{
    return octo_posixdisk_descriptor(core->disk);
}

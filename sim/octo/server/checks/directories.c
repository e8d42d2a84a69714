/* What the nodes have stored about each other's directories. This follows
 * docs/internals/formats.md, and shares no code with the server's reader. */
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"
#include "sim/octo/server/state.h"
#include "vfs/peek/peek.h"

#include <stdio.h>

static constexpr uint32_t AT_VOTERS = 24;
static constexpr uint32_t ITEM_BYTES = 12;
static constexpr uint32_t LAST_COPY = 8192; /* It is written once the one before it is durable. */

static uint32_t item_at(octo_node_id id)
{
    return AT_VOTERS + (octo_slot(id) - 1) * ITEM_BYTES;
}

bool directories_recorded(const struct octo_world *world, octo_node_id machine, octo_node_id other)
{
    const octo_node_id id = replicas_of(world)->ids[other];
    const uint8_t *copy = octo_simdisk_durable_sector(
        world->hosts[machine].disk, OCTO_DIRECTORIES_FILE, LAST_COPY / OCTO_SIMDISK_SECTOR_BYTES);

    return copy != nullptr && octo_get_u32(copy + item_at(id)) == id;
}

void directories_renumber(struct octo_world *world, octo_node_id machine, uint64_t bits)
{
    const struct octo_shim_options *options = &cluster_settings(world, machine)->options;
    const struct octo_members *members = operator_members(world);
    const struct octo_storage *storage = &backups_of(world)->storage;
    uint8_t copy[OCTO_DIRECTORIES_RECORD_BYTES] = {'O', 'C', 'T', 'D'};
    char directory[PATH_BYTES], path[2 * PATH_BYTES];

    octo_put_u64(copy + 16, octo_mix(bits + options->node_id));
    for (uint32_t set = octo_members_all(members); set != 0; set &= set - 1) {
        const octo_node_id id = members->items[__builtin_ctz(set) - 1].id;
        octo_put_u32(copy + item_at(id), id);
        octo_put_u64(copy + item_at(id) + 4, octo_mix(bits + id));
    }
    const uint64_t seed =
        octo_format_seed(options->cluster_id, options->node_id, OCTO_FILE_COMMIT, 1);
    octo_put_u64(copy + 8, octo_hash(copy + 16, sizeof copy - 16, seed ^ octo_get_u64(copy)));
    (void)snprintf(path, sizeof path, "%s/" OCTO_DIRECTORIES_NAME,
                   files_directory(directory, machine));
    const bool written =
        storage->calls->remove(storage->context, path) != OCTO_ERR_IO &&
        storage->calls->write(storage->context, path, 0, copy, sizeof copy) == OCTO_ERR_OK &&
        storage->calls->sync(storage->context, path) == OCTO_ERR_OK &&
        storage->calls->sync(storage->context, directory) == OCTO_ERR_OK;
    octo_assert(written);
    files_release(backups_of(world), machine);
}

bool directories_at_rest(const struct octo_world *world, char *why, size_t size)
{
    uint32_t members = machines_members(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        members &= ~((uint32_t)host_excused(world, machine) << machine);
    for (uint32_t set = members; set != 0; set &= set - 1) {
        const octo_node_id machine = (octo_node_id)__builtin_ctz(set);
        for (uint32_t voters = members & machines_voters(world) & ~(1u << machine); voters != 0;
             voters &= voters - 1) {
            const octo_node_id voter = (octo_node_id)__builtin_ctz(voters);
            const octo_node_id id = replicas_of(world)->ids[voter];
            uint8_t stored[4] = {};
            (void)simdisk_peek(world->hosts[machine].disk, OCTO_DIRECTORIES_FILE,
                               LAST_COPY + item_at(id), stored, sizeof stored);
            if (octo_get_u32(stored) == id)
                continue;
            (void)snprintf(why, size, SAY_NODE " has not recorded the directory of " SAY_NODE,
                           machine, voter);
            return false;
        }
    }
    return true;
}

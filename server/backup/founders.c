/* Each node is restored by itself, so all must reach the same founders without communicating. A
 * membership change leaves the settings of the other nodes as they were. After one, the lists of
 * nodes may differ from host to host, and each list would found a cluster of its own. */
#include "server/backup/founders.h"

#include <stdio.h>

static bool listed(const struct octo_shim_options *options, octo_node_id id)
{
    for (uint32_t i = 0; i < options->node_count; i++)
        if (options->nodes[i].id == id)
            return true;
    return false;
}

enum octo_err octo_founders_listed(const struct octo_storage *storage,
                                   const struct octo_shim_options *options)
{
    for (octo_node_id id = 1; id <= options->node_count; id++)
        if (!listed(options, id))
            return octo_storage_fail(
                storage, OCTO_ERR_RANGE,
                "nodes: there are %u, but no node %u: those that begin a cluster count from 1",
                options->node_count, id);
    return OCTO_ERR_OK;
}

static enum octo_err from_options(const struct octo_storage *storage,
                                  const struct octo_shim_options *options,
                                  struct octo_founders *founders)
{
    if (options->joins)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "joins: a node that is restored begins a new cluster");
    octo_members_first(&founders->members, options->node_count);
    return octo_founders_listed(storage, options);
}

static enum octo_err named_add(const struct octo_storage *storage, struct octo_members *members,
                               octo_node_id id)
{
    if (id == 0 || id > OCTO_NODE_ID_MAX)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "founders: %u is not within 1 .. %u", id,
                                 OCTO_NODE_ID_MAX);
    struct octo_member *member = &members->items[octo_slot(id) - 1];
    if (member->id == id)
        return octo_storage_fail(storage, OCTO_ERR_RANGE, "founders: node %u is there twice", id);
    if (member->id != 0)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "founders: %u and %u differ by a multiple of %u, so only one of "
                                 "them can be a member",
                                 member->id, id, OCTO_NODES_MAX);
    member->id = id;
    members->voters |= octo_members_bit(octo_slot(id));
    members->used |= members->voters;
    members->id_last = id > members->id_last ? id : members->id_last;
    return OCTO_ERR_OK;
}

/* `old` is empty unless the new cluster succeeds the old one under the same cluster-id. It then
 * supplies the addresses, and its IDs stay used, because stale settings may still list them. */
static enum octo_err from_request(const struct octo_storage *storage,
                                  const struct octo_restore_request *request,
                                  const struct octo_members *old, struct octo_founders *founders)
{
    struct octo_members *members = &founders->members;
    uint32_t old_members = 0;

    *members = (struct octo_members){.id_last = old->id_last, .used = old->used};
    for (uint32_t i = 0; i < request->founder_count; i++) {
        const octo_node_id id = request->founders[i];
        const enum octo_err err = named_add(storage, members, id);
        if (err != OCTO_ERR_OK)
            return err;
        struct octo_member *member = &members->items[octo_slot(id) - 1];
        old_members |= octo_members_find(old, id);
        if (octo_members_find(old, id) != 0)
            *member = old->items[octo_slot(id) - 1];
        if (member->about_size == 0 && !listed(request->options, id))
            return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                     "founders: the address of node %u is unknown: list it under "
                                     "'nodes' in the settings",
                                     id);
    }
    /* Naming the backup's voters on some hosts and not on others gives one cluster. */
    if (old_members == members->voters && old_members == old->voters)
        *members = *old;
    founders->in_snapshot = old->voters != 0 || members->id_last != request->founder_count;
    return OCTO_ERR_OK;
}

static enum octo_err membership_check(const struct octo_storage *storage, octo_node_id id,
                                      const struct octo_founders *founders)
{
    char ids[OCTO_NODES_MAX * 12] = "";

    if (octo_members_find(&founders->members, id) != 0)
        return OCTO_ERR_OK;
    if (founders->source == OCTO_FOUNDERS_NAMED)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "founders: this node, %u, is not one of them", id);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const size_t size = strlen(ids);
        if (founders->members.items[slot - 1].id != 0)
            (void)snprintf(ids + size, sizeof ids - size, "%s%u", size == 0 ? "" : ",",
                           founders->members.items[slot - 1].id);
    }
    return octo_storage_fail(storage, OCTO_ERR_RANGE,
                             "node-id: %u is not a member in the backup, whose members are %s. "
                             "Restore on those and add this node afterwards, or give all nodes "
                             "the same --founders",
                             id, ids);
}

/* Addresses are left out, because they do not affect who may vote. */
static uint64_t members_hash(const struct octo_members *members)
{
    uint64_t hash = octo_mix(members->voters);

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        hash = octo_mix(hash ^ members->items[slot - 1].id);
    return hash;
}

enum octo_err octo_founders_choose(const struct octo_storage *storage,
                                   const struct octo_restore_request *request,
                                   const struct octo_backup_file *backup,
                                   struct octo_founders *founders)
{
    const struct octo_shim_options *options = request->options;
    const struct octo_members *saved = &backup->facts.members;
    const bool may_be_stale =
        saved->index != 0 && octo_cluster_matches(backup->told.cluster, options->cluster_id);
    struct octo_members old = {.index = 0};
    enum octo_err err = OCTO_ERR_OK;

    if (may_be_stale && saved->outgoing != 0)
        octo_members_finish(saved, &old); /* The next leader would have done the same. */
    else if (may_be_stale)
        old = *saved;
    *founders = (struct octo_founders){.source = OCTO_FOUNDERS_OPTIONS};
    if (request->founder_count > 0) {
        founders->source = OCTO_FOUNDERS_NAMED;
        err = from_request(storage, request, &old, founders);
    } else if (may_be_stale) {
        *founders = (struct octo_founders){
            .source = OCTO_FOUNDERS_BACKUP, .members = old, .in_snapshot = true};
    } else {
        err = from_options(storage, options, founders);
    }
    if (err != OCTO_ERR_OK)
        return err;
    /* Nodes with different founders must not work together. Those that have a count in their
     * identity files compare it when they connect. For the others, the clusters differ. */
    const uint64_t hash = founders->in_snapshot ? members_hash(&founders->members) : 0;
    founders->cluster = octo_restored_cluster(options->cluster_id, backup->name ^ hash);
    return membership_check(storage, options->node_id, founders);
}

/* Each node is restored by itself, so all must reach the same founders without communicating. A
 * membership change leaves the settings of the other nodes as they were. After one, the lists of
 * nodes may differ from host to host, and each list would found a cluster of its own. A backup
 * cannot tell whether such a change has followed it, so a list alone never decides a quorum. */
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

struct ids {
    octo_node_id items[OCTO_NODES_MAX];
    uint32_t count;
    char text[OCTO_NODES_MAX * 12]; /* This has the form that --founders takes. */
};

static struct ids ids_of(const struct octo_members *members, uint32_t slots)
{
    struct ids ids = {.count = 0};

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const size_t size = strlen(ids.text);
        if ((slots & octo_members_bit(slot)) == 0)
            continue;
        ids.items[ids.count++] = members->items[slot - 1].id;
        (void)snprintf(ids.text + size, sizeof ids.text - size, "%s%u", size == 0 ? "" : ",",
                       members->items[slot - 1].id);
    }
    return ids;
}

static bool listed_exactly(const struct octo_shim_options *options, const struct ids *ids)
{
    for (uint32_t i = 0; i < ids->count; i++)
        if (!listed(options, ids->items[i]))
            return false;
    return options->node_count == ids->count;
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
    octo_assert((members->voters & octo_members_bit(octo_slot(id))) == 0);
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

    octo_assert(request->founder_count > 0);
    octo_assert(old->outgoing == 0);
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

/* The backup's voters found the cluster, and the settings supply their addresses. Settings that
 * list other nodes are stale, or describe another cluster that the operator wants. */
static enum octo_err from_voters(const struct octo_storage *storage,
                                 const struct octo_shim_options *options,
                                 const struct octo_members *saved, struct octo_founders *founders)
{
    const struct ids voters = ids_of(saved, saved->voters);
    const struct octo_restore_request named = {
        .options = options, .founders = voters.items, .founder_count = voters.count};

    if (!listed_exactly(options, &voters))
        return octo_storage_fail(
            storage, OCTO_ERR_RANGE,
            "nodes: the backup's voters are %s, but the settings list other nodes. Add --founders "
            "%s to restore onto those, and add further nodes afterwards. For other founders, "
            "restore every node with the same --founders, also those that are restored already",
            voters.text, voters.text);
    return from_request(storage, &named, &(struct octo_members){.index = 0}, founders);
}

/* A backup of an earlier release does not count its members, and names only the node that it was
 * taken from. The new cluster begins in joint consensus, on the way from that node to the listed
 * ones. Its first leader needs that node's vote, so of all lists, only that node's can get one. */
static enum octo_err from_source(const struct octo_storage *storage,
                                 const struct octo_shim_options *options, octo_node_id source,
                                 struct octo_founders *founders)
{
    struct octo_members *members = &founders->members;

    octo_members_first(members, options->node_count);
    const struct ids all = ids_of(members, members->voters);
    if (octo_members_find(members, source) == 0 || !listed_exactly(options, &all))
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "nodes: the backup does not record its members, and the settings "
                                 "list others than it can have had. Add --founders with the voters "
                                 "of the new cluster, and give the same list for every node");
    founders->in_snapshot = options->node_count > 1;
    members->outgoing = founders->in_snapshot ? octo_members_find(members, source) : 0;
    return OCTO_ERR_OK;
}

static enum octo_err membership_check(const struct octo_storage *storage, octo_node_id id,
                                      const struct octo_founders *founders)
{
    const struct octo_members *members = &founders->members;

    if (octo_members_find(members, id) != 0)
        return OCTO_ERR_OK;
    if (founders->source == OCTO_FOUNDERS_NAMED)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "founders: this node, %u, is not one of them", id);
    return octo_storage_fail(storage, OCTO_ERR_RANGE,
                             "node-id: %u is not a member in the backup, whose members are %s. "
                             "Restore on those and add this node afterwards, or restore every node "
                             "with the same --founders, also those that are restored already",
                             id, ids_of(members, octo_members_all(members)).text);
}

/* Addresses are left out, because they do not affect who may vote. */
static uint64_t members_hash(const struct octo_members *members)
{
    uint64_t hash = octo_mix(members->voters | (uint64_t)members->outgoing << 32);

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        hash = octo_mix(hash ^ members->items[slot - 1].id);
    return hash;
}

/* The result is empty if the backup does not record its members. */
static void saved_read(const struct octo_backup_file *backup, struct octo_members *saved)
{
    const struct octo_members *logged = &backup->facts.members;

    if (logged->index == 0)
        octo_members_first(saved, backup->founder_count);
    else if (logged->outgoing != 0)
        octo_members_finish(logged, saved); /* The next leader would have done the same. */
    else
        *saved = *logged;
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        octo_about_restore(&saved->items[i]);
}

enum octo_err octo_founders_choose(const struct octo_storage *storage,
                                   const struct octo_restore_request *request,
                                   const struct octo_backup_file *backup,
                                   struct octo_founders *founders)
{
    const struct octo_shim_options *options = request->options;
    const bool changed = backup->facts.members.index != 0;
    /* Under another cluster-id, the backup's addresses may belong to a cluster that runs. */
    const bool succeeds =
        changed && octo_cluster_matches(backup->told.cluster, options->cluster_id);
    struct octo_members saved;
    enum octo_err err = OCTO_ERR_OK;

    saved_read(backup, &saved);
    *founders = (struct octo_founders){.source = OCTO_FOUNDERS_BACKUP};
    if (request->founder_count > 0) {
        founders->source = OCTO_FOUNDERS_NAMED;
        err = from_request(storage, request, succeeds ? &saved : &(struct octo_members){.index = 0},
                           founders);
    } else if (succeeds) {
        founders->members = saved;
        founders->in_snapshot = true;
    } else if (options->joins && !changed) {
        err = octo_storage_fail(storage, OCTO_ERR_RANGE,
                                "joins: a node that is restored begins a new cluster. Add this "
                                "node afterwards, or give every node the same --founders");
    } else if (saved.voters != 0) {
        err = from_voters(storage, options, &saved, founders);
    } else {
        founders->source = OCTO_FOUNDERS_OPTIONS;
        err = from_source(storage, options, backup->told.node, founders);
    }
    if (err != OCTO_ERR_OK)
        return err;
    octo_assert(founders->members.voters != 0);
    /* Nodes with different founders must not work together. Those that have a count in their
     * identity files compare it when they connect. For the others, the clusters differ. */
    const uint64_t hash = founders->in_snapshot ? members_hash(&founders->members) : 0;
    /* The constant sets apart what releases up to 0.8.0 have restored. Such a node may know no
     * directories of its peers, so it could not tell them from those of a second restore. */
    founders->cluster = octo_restored_cluster(options->cluster_id, backup->name ^ hash ^ 1);
    return membership_check(storage, options->node_id, founders);
}

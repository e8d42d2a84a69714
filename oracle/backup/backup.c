#include "oracle/backup/backup.h"
#include "oracle/oracle_state.h"

#define SECTOR_BYTES 512u
#define HEADER_BYTES 96u /* The snapshot follows it (docs/internals/formats.md, "Backup"). */

/* ---- Prefixes -------------------------------------------------------------------------------- */

static const struct oracle_committed *prefix_at(const struct octo_oracles *oracles,
                                                const struct octo_history_prefix *prefix,
                                                octo_index index)
{
    return index <= prefix->shared ? oracle_committed_at(oracles, index)
                                   : &prefix->tail[index - prefix->shared - 1];
}

static void tail_append(struct octo_oracles *oracles, struct octo_history_prefix *prefix,
                        const struct octo_entry *entry)
{
    if (!oracle_space(oracles, &prefix->tail, &prefix->capacity, prefix->count + 1ull,
                      sizeof *prefix->tail))
        return;
    prefix->tail[prefix->count++] = (struct oracle_committed){
        .term = entry->term,
        .chain = entry->chain,
        .kind = entry->kind,
        .client = entry->client,
        .sequence = entry->sequence,
        .command = entry->size > 0 ? oracle_keep(oracles, entry->command, entry->size) : NULL,
        .size = entry->size,
        .time = entry->time,
    };
}

void octo_prefix_follow(struct octo_oracles *oracles, struct octo_history_prefix *prefix,
                        const struct octo_node *node)
{
    struct octo_node_view view;
    struct octo_entry entry;

    octo_node_look(node, &view);
    if (view.role == OCTO_ROLE_STARTING || view.role == OCTO_ROLE_HALTED) {
        *prefix = (struct octo_history_prefix){.shared = 0};
        return;
    }
    if (prefix->count == 0 && view.base > prefix->shared &&
        oracle_committed_is(oracles, view.base, view.base_chain))
        prefix->shared = view.base;
    while (!oracles->stopped && octo_node_entry(node, prefix->shared + prefix->count + 1, &entry)) {
        if (prefix->count == 0 && oracle_committed_is(oracles, entry.index, entry.chain))
            prefix->shared++;
        else
            tail_append(oracles, prefix, &entry);
    }
}

void octo_prefix_members(const struct octo_oracles *oracles,
                         const struct octo_history_prefix *prefix, octo_index index,
                         struct octo_members *members)
{
    for (; index > oracles->inherited; index--) {
        const struct oracle_committed *entry = prefix_at(oracles, prefix, index);
        if (entry->kind != OCTO_ENTRY_MEMBERS)
            continue;
        const enum octo_err err = octo_members_decode(entry->command, entry->size, members);
        octo_assert(err == OCTO_ERR_OK);
        members->index = index;
        return;
    }
    octo_oracles_membership(oracles, index, members);
}

bool octo_prefix_has_limits(const struct octo_oracles *oracles,
                            const struct octo_history_prefix *prefix)
{
    for (octo_index index = oracles->past.index + 1; index <= prefix->shared + prefix->count;
         index++)
        if (prefix_at(oracles, prefix, index)->kind == OCTO_ENTRY_LIMITS)
            return true;
    return false;
}

/* ---- Successors ------------------------------------------------------------------------------ */

/* This creates oracles to which the backup's entries are committed, and nothing else is known. */
static struct octo_oracles *heir_create(const struct octo_oracles *oracles,
                                        const struct octo_backup_claim *backup,
                                        struct octo_arena *arena)
{
    struct octo_oracles *heir = octo_oracles_create(arena, &oracles->config);

    if (heir == NULL || !octo_oracles_begin_after(heir, &oracles->past) ||
        !oracle_table_reserve(heir, &heir->committed, backup->index) ||
        !oracle_table_reserve(heir, &heir->positions, backup->index))
        return NULL;
    heir->limits = oracles->limits;
    heir->drift_ppm = oracles->drift_ppm;
    heir->carry_time = oracles->carry_time;
    heir->lease_drift_ppm = oracles->lease_drift_ppm;
    heir->inherited = heir->committed_count = heir->position_count = backup->index;
    heir->unjudged_count = ORACLE_UNJUDGED_MAX + 1; /* No key is known to begin absent. */
    if (oracles->past.index > 0) { /* A restore may have changed the last entry of the past. */
        const struct oracle_committed *known = oracle_committed_at(oracles, oracles->past.index);
        struct oracle_committed *entry = oracle_committed_at(heir, oracles->past.index);
        entry->chain = known->chain;
        entry->restored = known->restored;
    }
    for (octo_index index = oracles->past.index + 1; index <= backup->index; index++) {
        struct oracle_committed *entry = oracle_committed_at(heir, index);
        *entry = *prefix_at(oracles, &backup->prefix, index);
        entry->commit_term = 0;
        entry->replies = NULL;
        oracle_version_set(heir, index);
        heir->time = octo_max_u64(heir->time, entry->time);
        *(struct oracle_position *)oracle_table_at(&heir->positions, index - 1) =
            (struct oracle_position){.term = entry->term, .chain = entry->chain};
    }
    return heir;
}

static void founders_declare(struct octo_oracles *heir, const struct octo_restored *restored,
                             octo_term term)
{
    const struct octo_members *members = restored->members;
    struct oracle_members *first = &heir->members.first;

    heir->members.founders = *members;
    *first = (struct oracle_members){.index = members->index, .term = term};
    for (octo_node_id node = 1; node <= heir->config.node_count; node++) {
        const uint32_t slot = octo_members_find(members, restored->ids[node]);
        octo_oracles_id(heir, node, restored->ids[node]);
        first->voters |= (uint32_t)((members->voters & slot) != 0) << node;
        first->outgoing |= (uint32_t)((members->outgoing & slot) != 0) << node;
        first->learners |= (uint32_t)((members->learners & slot) != 0) << node;
    }
}

struct octo_oracles *octo_backup_succeed(const struct octo_oracles *oracles,
                                         const struct octo_backup_claim *backup,
                                         const struct octo_restored *restored)
{
    struct octo_oracles *heir = heir_create(restored->origin, backup, oracles->arena);

    if (heir == NULL)
        return NULL;
    struct oracle_committed *last = oracle_committed_at(heir, backup->index);
    last->chain = octo_mix(last->chain ^ octo_mix(restored->cluster));
    last->restored = true;
    heir->config.cluster_id = restored->cluster;
    heir->verdict = oracles->verdict; /* The old history may have been undecided. */
    heir->stood = last->term;
    heir->stamped = heir->time;
    heir->stamped_at = restored->now;
    founders_declare(heir, restored, last->term);
    for (octo_node_id node = 1; node <= heir->config.node_count; node++)
        heir->nodes[node].impaired = oracles->nodes[node].impaired;
    return heir;
}

void octo_backup_replay(struct octo_oracles *heir, size_t reserve)
{
    struct octo_arena scratch = *heir->arena;
    uint64_t digest;

    if (octo_arena_alloc(&scratch, reserve) == NULL)
        oracle_memory_full(heir);
    else
        (void)oracle_replay(heir, scratch, &digest);
}

/* ---- The file -------------------------------------------------------------------------------- */

/* This presents the snapshot in a backup as the only file of a disk. */
struct file_view {
    const struct octo_backup_claim *backup;
    uint8_t last[SECTOR_BYTES]; /* This is the last sector, padded with zeros. */
};

static const uint8_t *view_sector(void *context, octo_node_id node, struct octo_file file,
                                  uint64_t sector)
{
    struct file_view *view = context;
    const uint64_t offset = HEADER_BYTES + sector * SECTOR_BYTES;

    (void)node;
    (void)file;
    if (offset >= view->backup->size)
        return NULL;
    if (offset + SECTOR_BYTES <= view->backup->size)
        return view->backup->bytes + offset;
    return memcpy(view->last, view->backup->bytes + offset, view->backup->size - offset);
}

static bool view_size(void *context, octo_node_id node, struct octo_file file, uint64_t *size)
{
    const uint64_t whole = ((const struct file_view *)context)->backup->size;

    (void)node;
    (void)file;
    *size = whole - octo_min_u64(whole, HEADER_BYTES);
    return true;
}

static uint32_t view_files(void *context, octo_node_id node, uint8_t kind, uint32_t *numbers,
                           uint32_t count)
{
    (void)context;
    (void)node;
    (void)kind;
    (void)count;
    numbers[0] = 1;
    return 1;
}

/* This returns NULL if the file is right. A replay by temporary oracles compares the state. */
static const char *file_defect(struct octo_oracles *heir, const struct octo_backup_claim *backup)
{
    struct file_view view = {.backup = backup};
    const struct octo_images images = {
        .context = &view, .sector = view_sector, .size = view_size, .files = view_files};
    const struct oracle_snapshot none = {.number = 0};
    struct oracle_saved saved = {oracle_snapshot_read(heir, backup->node, &none, &images), 0,
                                 backup->node};
    const struct oracle_committed *last = oracle_committed_at(heir, backup->index);
    uint64_t digest;

    if (saved.snapshot.number == 0)
        return "holds no valid snapshot of the cluster";
    if (saved.snapshot.at.index != backup->index || saved.snapshot.at.term != backup->term ||
        last->term != backup->term || last->chain != saved.snapshot.at.chain)
        return "holds a snapshot of another entry";
    heir->saved = &saved;
    heir->saved_count = 1;
    (void)oracle_replay(heir, *heir->arena, &digest);
    heir->saved = NULL;
    return heir->verdict.property != OCTO_PROPERTY_NONE ? "is not the state after that entry"
                                                        : NULL;
}

void octo_backup_judge(struct octo_oracles *oracles, uint64_t event,
                       const struct octo_backup_claim *backup)
{
    struct octo_arena scratch = *oracles->arena;
    const char *defect = "lies outside of the log";

    if (oracles->stopped)
        return;
    if (backup->term > oracles->stood) {
        defect = "ends in a term that the cluster has not reached";
    } else if (backup->index > oracles->committed.first &&
               backup->index <= backup->prefix.shared + backup->prefix.count) {
        struct octo_oracles *heir = heir_create(oracles, backup, &scratch);
        defect = heir != NULL ? file_defect(heir, backup) : NULL;
        if (heir == NULL || heir->verdict.undecided) {
            oracle_memory_full(oracles);
            return;
        }
    }
    if (defect != NULL)
        octo_oracles_break(oracles, OCTO_PROPERTY_BACKUP, event,
                           "the backup of " SAY_NODE " up to entry " SAY_ENTRY " (term %" PRIu64
                           ") %s",
                           backup->node, backup->index, backup->term, defect);
}

void octo_backup_covers(struct octo_oracles *oracles, uint64_t event,
                        const struct octo_backup_claim *backup, octo_node_id id)
{
    const struct oracle_node *node = &oracles->nodes[id];
    struct oracle_point promised = {node->owed_index, node->owed_term, 0};

    if (!oracle_promise_overtaken(oracles, node) &&
        oracle_position_reaches(node->acked_term, node->acked, promised.term, promised.index))
        promised = (struct oracle_point){node->acked, node->acked_term, 0};
    if (oracles->stopped ||
        oracle_position_reaches(backup->term, backup->index, promised.term, promised.index))
        return;
    octo_oracles_break(oracles, OCTO_PROPERTY_BACKUP, event,
                       "the backup of " SAY_NODE " ends at entry " SAY_ENTRY " (term %" PRIu64
                       "), but the stopped node " SAY_NODE " has acknowledged entry " SAY_ENTRY
                       " (term %" PRIu64 ")",
                       backup->node, backup->index, backup->term, id, promised.index,
                       promised.term);
}

void octo_backup_stray(struct octo_oracles *oracles, octo_node_id node, bool stray)
{
    oracles->nodes[node].stray = stray;
}

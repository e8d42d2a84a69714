/* This is the simulated Raft store of sim/engine_raft.h. Nothing in it is ever freed. */
#include "sim/engine/raft.h"

#include <inttypes.h>
#include <stdio.h>

#define FIRST_CAPACITY 64u
#define KEPT_PPM       500000u /* At a crash, the next queued write survives. */

/* Every write sets the log to its entries before `from`, followed by the write's own. */
struct write {
    struct write *next;
    uint64_t token;
    uint64_t from;
    const struct octo_raft_entry *entries;
    uint32_t count;
    struct octo_raft_snapshot snapshot; /* Its index is 0 if there is none. */
    uint64_t first;                     /* Entries before this one are dropped. */
    const struct raft_link *end;        /* The log ends here afterwards. */
    bool durable;
};

struct store {
    struct octo_raft_stored disk; /* Its `entries` and `count` are set only for a reader. */
    uint64_t last;
    struct octo_raft_entry *log; /* This is indexed by the index of an entry. */
    uint64_t capacity;
    struct write *oldest, *newest;
    uint64_t begun; /* This many writes have begun in this incarnation. */
};

static struct store *store_of(struct octo_at *at, const char *function)
{
    octo_at_check(at, function);
    if (at->parts[PART_RAFT_STORE] == NULL) {
        struct store *const store = octo_at_memory(at, sizeof *store);
        store->disk.first = 1;
        at->parts[PART_RAFT_STORE] = store;
        octo_raft_log_ends(at, 0, 0);
    }
    return at->parts[PART_RAFT_STORE];
}

/* ---- The disk -------------------------------------------------------------------------------- */

static void write_apply(struct octo_at *at, struct store *store, struct write *write)
{
    if (write->durable)
        return;
    write->durable = true;
    for (uint32_t i = 0; i < write->count; i++)
        store->log[write->from + i] = write->entries[i];
    store->last = write->from - 1 + write->count;
    store->disk.first = octo_min_u64(octo_max_u64(store->disk.first, write->first), write->from);
    if (write->snapshot.index != 0)
        store->disk.snapshot = write->snapshot;
    user_raft_sync(at, write->end);
}

static void write_begin(struct octo_at *at, struct store *store)
{
    struct octo_host_node *const host = at->host;
    const struct octo_disk_question question = {
        .kind = OCTO_CHANCE_LATENCY, .op = OCTO_DISK_WRITE, .occurrence = store->begun++};

    host->disk_until = at->world->now + host->disk_host.ask(host, &question);
    octo_at_part_at(at, PART_RAFT_STORE, host->disk_until, 0);
}

static void store_due(struct octo_at *at, uint64_t unused)
{
    struct store *const store = at->parts[PART_RAFT_STORE];
    struct write *const write = store->oldest;
    char what[64] = "";

    if (steps_affect(at->world, at->id, OCTO_SIM_HANG) ||
        permanent_fault_on(at->world, at->id, OCTO_FAULT_DISK_HUNG)) {
        octo_at_part_at(at, PART_RAFT_STORE, at->world->now + at->world->swarm.window_ns, unused);
        return;
    }
    write_apply(at, store, write);
    store->oldest = write->next;
    if (store->oldest != NULL)
        write_begin(at, store);
    if (text_watched(at->world))
        (void)snprintf(what, sizeof what, "has its %s on disk up to entry %" PRIu64,
                       write->snapshot.index != 0 ? "snapshot" : "log",
                       write->snapshot.index != 0 ? write->snapshot.index : store->last);
    if (write->token != 0)
        octo_at_wake(at, write->token, 0, what);
}

/* The log has room for the write before it is queued, because a crash cannot allocate. */
static void write_queue(struct octo_at *at, struct store *store, struct write given)
{
    struct write *const write = octo_at_memory(at, sizeof *write);

    if (given.from + given.count > store->capacity) {
        const uint64_t capacity = octo_max_u64(2 * (given.from + given.count), FIRST_CAPACITY);
        struct octo_raft_entry *const log = octo_at_memory(at, capacity * sizeof *log);
        if (store->capacity > 0)
            memcpy(log, store->log, store->capacity * sizeof *log);
        store->log = log;
        store->capacity = capacity;
    }
    *write = given;
    write->end = user_raft_end(at);
    *(store->oldest != NULL ? &store->newest->next : &store->oldest) = write;
    store->newest = write;
    if (store->oldest == write)
        write_begin(at, store);
}

static void store_start(struct octo_at *at)
{
    const struct store *const store = at->parts[PART_RAFT_STORE];

    if (store == NULL)
        return;
    const bool empty = store->last < store->disk.first;
    const uint64_t term = empty ? store->disk.snapshot.term : store->log[store->last].term;
    octo_raft_log_ends(at, empty ? store->disk.snapshot.index : store->last, term);
    octo_note(at, "finds term %" PRIu64 " and a log up to entry %" PRIu64 " on its disk",
              store->disk.term, store->last);
}

static void store_stop(struct octo_at *at, bool power_loss)
{
    struct store *const store = at->parts[PART_RAFT_STORE];
    struct octo_key key = {.purpose = OCTO_DECIDE_ENGINE,
                           .detail = ENGINE_QUEUE_KEPT,
                           .actor = (uint8_t)at->id,
                           .incarnation = at->host->incarnation};
    uint64_t bits;

    (void)power_loss;
    if (store == NULL)
        return;
    for (struct write *write = store->oldest;
         write != NULL && (write->durable || world_chance(at->world, &key, KEPT_PPM, false, &bits));
         write = write->next, key.attempt++)
        write_apply(at, store, write);
    store->oldest = NULL;
    store->begun = 0;
}

const struct node_part user_raft_store = {
    .start = store_start, .stop = store_stop, .due = store_due};

/* ---- Calls ----------------------------------------------------------------------------------- */

static const void *bytes_keep(struct octo_at *at, const void *bytes, size_t size)
{
    void *const kept = octo_at_memory(at, size + 1);

    return size > 0 ? memcpy(kept, bytes, size) : kept;
}

struct octo_raft_stored octo_raft_store_read(struct octo_at *at)
{
    const struct store *const store = store_of(at, __func__);
    struct octo_raft_stored stored = store->disk;

    stored.count = store->last + 1 - stored.first;
    stored.entries = stored.count > 0 ? store->log + stored.first : NULL;
    return stored;
}

void octo_raft_store_vote(struct octo_at *at, uint64_t term, uint32_t vote)
{
    struct store *const store = store_of(at, __func__);

    if (vote != 0)
        octo_raft_voted(at, term, vote);
    store->disk.term = term;
    store->disk.vote = vote;
}

void octo_raft_store_append(struct octo_at *at, const struct octo_raft_entry *entries,
                            uint32_t count, uint64_t token)
{
    struct store *const store = store_of(at, __func__);
    struct octo_raft_entry *const kept = octo_at_memory(at, count * sizeof *kept + 1);
    const uint64_t from = user_raft_last(at) + 1;

    if (count == 1)
        octo_note(at, "appends entry %" PRIu64 " (term %" PRIu64 ")", from, entries[0].term);
    else if (count > 1)
        octo_note(at, "appends entries %" PRIu64 " to %" PRIu64 " (term %" PRIu64 ")", from,
                  from + count - 1, entries[count - 1].term);
    for (uint32_t i = 0; i < count; i++) {
        kept[i] = entries[i];
        kept[i].bytes = bytes_keep(at, entries[i].bytes, entries[i].size);
        user_raft_append(at, from + i, kept[i].term,
                         octo_hash(kept[i].bytes, kept[i].size, kept[i].type));
    }
    write_queue(at, store,
                (struct write){.token = token, .from = from, .entries = kept, .count = count});
}

void octo_raft_store_truncate(struct octo_at *at, uint64_t from, uint64_t token)
{
    struct store *const store = store_of(at, __func__);

    if (from <= store->disk.snapshot.index)
        octo_at_break(at, OCTO_PROPERTY_STATE_MACHINE_SAFETY,
                      SAY_NODE " removes entry " SAY_ENTRY
                               ", but its snapshot reaches up to %" PRIu64,
                      at->id, from, store->disk.snapshot.index);
    octo_note(at, "removes its entries from %" PRIu64 " on", from);
    user_raft_truncate(at, from - 1);
    write_queue(at, store, (struct write){.token = token, .from = user_raft_last(at) + 1});
}

static void snapshot_queue(struct octo_at *at, struct store *store,
                           const struct octo_raft_snapshot *snapshot, uint64_t keep, uint64_t token)
{
    struct write write = {.token = token,
                          .from = user_raft_last(at) + 1,
                          .snapshot = *snapshot,
                          .first = snapshot->index + 1 - octo_min_u64(keep, snapshot->index)};

    if (snapshot->index == 0 || snapshot->index >= write.from)
        octo_at_break(at, OCTO_PROPERTY_SNAPSHOT_EQUALS_PREFIX,
                      SAY_NODE " takes a snapshot at entry " SAY_ENTRY
                               ", but its log ends at %" PRIu64,
                      at->id, snapshot->index, write.from - 1);
    write.snapshot.bytes = bytes_keep(at, snapshot->bytes, snapshot->size);
    write_queue(at, store, write);
}

void octo_raft_store_snapshot(struct octo_at *at, const struct octo_raft_snapshot *snapshot,
                              uint64_t keep, uint64_t token)
{
    struct store *const store = store_of(at, __func__);

    octo_note(at, "takes a snapshot at entry %" PRIu64, snapshot->index);
    snapshot_queue(at, store, snapshot, keep, token);
}

void octo_raft_store_install(struct octo_at *at, const struct octo_raft_snapshot *snapshot,
                             uint64_t token)
{
    struct store *const store = store_of(at, __func__);

    octo_note(at, "replaces its log by the snapshot at entry %" PRIu64, snapshot->index);
    octo_raft_log_ends(at, snapshot->index, snapshot->term);
    snapshot_queue(at, store, snapshot, 0, token);
}

void octo_raft_store_flush(struct octo_at *at)
{
    struct store *const store = store_of(at, __func__);

    for (struct write *write = store->oldest; write != NULL; write = write->next)
        write_apply(at, store, write);
}

/* ---- Entries in messages --------------------------------------------------------------------- */

struct entry_header {
    uint64_t term;
    uint32_t type, size;
};

size_t octo_raft_pack(const struct octo_raft_entry *entries, size_t count, void *bytes,
                      size_t capacity)
{
    size_t size = count * sizeof(struct entry_header);
    uint8_t *at = bytes;

    for (size_t i = 0; i < count; i++)
        size += entries[i].size;
    for (size_t i = 0; i < count && size <= capacity; i++) {
        const struct entry_header header = {entries[i].term, entries[i].type,
                                            (uint32_t)entries[i].size};
        memcpy(at, &header, sizeof header);
        if (header.size > 0)
            memcpy(at + sizeof header, entries[i].bytes, header.size);
        at += sizeof header + header.size;
    }
    return size;
}

size_t octo_raft_unpack(const void *bytes, size_t size, struct octo_raft_entry *entries,
                        size_t capacity)
{
    struct entry_header header;
    size_t count = 0;

    for (size_t at = 0; count < capacity && size - at >= sizeof header; at += header.size) {
        memcpy(&header, (const uint8_t *)bytes + at, sizeof header);
        at += sizeof header;
        if (header.size > size - at)
            break;
        entries[count++] = (struct octo_raft_entry){header.term, header.type,
                                                    (const uint8_t *)bytes + at, header.size};
    }
    return count;
}

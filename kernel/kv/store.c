#include "kernel/kv/store.h"

#include "kernel/kv/frozen.h"
#include "kernel/kv/watch.h"
#include "kernel/kv_calls.h"

/* One call of octo_kv_store_sweep frees at most this many entries, and about this many cells. */
#define SWEEP_ENTRIES 32u
#define SWEEP_CELLS   4096u

static_assert(OCTO_KV_CALL_KEY_MAX <= UINT16_MAX, "a key's size has 16 bits");
static_assert(OCTO_KV_CALL_VALUE_MAX < 1u << 24, "a value's size has 24 bits");

/* Returns an entry's size in a snapshot. */
static uint32_t image_of_one(const struct kv_entry *entry)
{
    return KV_ENTRY_HEADER_BYTES + (entry->node.expires ? KV_ENTRY_ALARM_BYTES : 0) +
           entry->key_size + entry->node.value_size;
}

static uint32_t cells_of(const struct kv_entry *entry)
{
    return octo_kv_cells_for(entry->key_size + entry->node.value_size) + entry->node.expires;
}

static bool has_expired(const struct octo_allocator *allocator, const struct kv_store *store,
                        kv_at at)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    return entry->node.expires && octo_kv_when(allocator, entry) <= store->now;
}

/* ---- Alarms ---------------------------------------------------------------------------------- */

/* Finds the position where the alarm of the entry with this key is, or would be. Alarms are ordered
 * by time, and then by key. */
static void alarm_path(const struct octo_allocator *allocator, struct kv_store *store,
                       struct kv_path *path, const struct kv_key *key, uint64_t when)
{
    octo_kv_path_begin(path, &store->alarms);
    for (kv_at at = octo_kv_path_at(path); at != 0; at = octo_kv_path_at(path)) {
        const struct kv_alarm *alarm = octo_kv_alarm_at(allocator, at);
        int order = alarm->when < when ? -1 : alarm->when > when;
        if (order == 0)
            order = octo_kv_key_order(allocator, alarm->entry, key);
        if (order == 0)
            return;
        octo_kv_path_down(allocator, path, order < 0);
    }
}

static void alarm_enter(const struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                        const struct kv_key *key)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    const uint64_t when = octo_kv_when(allocator, entry);
    struct kv_path path;

    alarm_path(allocator, store, &path, key, when);
    octo_kv_tree_enter(allocator, &path, entry->next, 1);
    if (store->due == 0 || when < store->due)
        store->due = when;
}

static kv_at alarm_first(const struct octo_allocator *allocator, const struct kv_store *store)
{
    kv_at at = store->alarms;
    while (at != 0 && octo_kv_node_at(allocator, at)->left != 0)
        at = octo_kv_node_at(allocator, at)->left;
    return at;
}

static void alarm_leave(const struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                        const struct kv_key *key)
{
    const uint64_t when = octo_kv_when(allocator, octo_kv_entry_at(allocator, at));
    struct kv_path path;

    alarm_path(allocator, store, &path, key, when);
    octo_kv_tree_leave(allocator, &path);
    if (when != store->due)
        return;
    const kv_at first = alarm_first(allocator, store);
    store->due = first == 0 ? 0 : octo_kv_alarm_at(allocator, first)->when;
}

/* ---- Entries --------------------------------------------------------------------------------- */

/* Finds the entry with this key, expired or not, or the position where it would be. */
static kv_at entry_path(const struct octo_allocator *allocator, struct kv_store *store,
                        struct kv_path *path, const struct kv_key *key)
{
    const uint32_t upper = KV_HASH_UPPER(key->hash);

    octo_kv_path_begin(path, &store->root);
    for (kv_at at = octo_kv_path_at(path); at != 0; at = octo_kv_path_at(path)) {
        const uint32_t hash = octo_kv_entry_at(allocator, at)->hash;
        bool right = hash < upper;
        if (hash == upper) {
            const int order = octo_kv_key_order(allocator, at, key);
            if (order == 0)
                return at;
            right = order < 0;
        }
        octo_kv_path_down(allocator, path, right);
    }
    return 0;
}

/* Returns the stored digest of the entry's key and value. */
static uint64_t string_digest(const struct octo_allocator *allocator, const struct kv_entry *entry)
{
    return entry->node.expires ? octo_kv_alarm_at(allocator, entry->next)->string : entry->digest;
}

static void digest_set(const struct octo_allocator *allocator, struct kv_entry *entry,
                       uint64_t string)
{
    entry->digest = octo_kv_digest_until(string, octo_kv_when(allocator, entry));
    if (entry->node.expires)
        ((struct kv_alarm *)octo_kv_cell_edit(allocator, entry->next))->string = string;
}

/* Inserts a chain whose bytes are complete at the end of the path. */
static void entry_enter(const struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                        struct kv_path *path, const struct kv_key *key)
{
    struct kv_entry *entry = octo_kv_cell_edit(allocator, at);

    entry->hash = KV_HASH_UPPER(key->hash);
    digest_set(allocator, entry, octo_kv_chain_digest(allocator, at));
    octo_kv_tree_enter(allocator, path, at, 0);
    if (entry->node.expires)
        alarm_enter(allocator, store, at, key);
    store->digest += entry->digest;
    store->count++;
    store->image_bytes += image_of_one(entry);
}

/* Removes the entry at the end of the path, and frees it unless an undo may need it. */
static void entry_leave(struct octo_allocator *allocator, struct kv_store *store,
                        struct kv_path *path, const struct kv_key *key)
{
    const kv_at at = octo_kv_path_at(path);
    struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
    const bool keep = store->saving && !entry->node.fresh && !has_expired(allocator, store, at);

    if (entry->node.expires)
        alarm_leave(allocator, store, at, key);
    octo_kv_tree_leave(allocator, path);
    octo_assert(store->count > 0);
    store->count--;
    store->image_bytes -= image_of_one(entry);
    store->digest -= entry->digest;
    if (!keep) {
        octo_kv_chain_free(allocator, &store->pool, at);
        return;
    }
    entry->node.left = store->kept;
    store->kept = at;
}

/* Frees the entry that expired first; returns its number of cells. */
__attribute__((noinline)) static uint32_t entry_expire(struct octo_allocator *allocator,
                                                       struct kv_store *store)
{
    uint8_t copy[OCTO_KV_CALL_KEY_MAX];
    const kv_at at = octo_kv_alarm_at(allocator, alarm_first(allocator, store))->entry;
    const struct kv_key key = octo_kv_key_of(allocator, at, copy);
    const uint32_t cells = cells_of(octo_kv_entry_at(allocator, at));
    struct kv_path path;

    entry_path(allocator, store, &path, &key);
    octo_assert(octo_kv_path_at(&path) == at);
    entry_leave(allocator, store, &path, &key);
    return cells;
}

static bool any_expired(const struct kv_store *store)
{
    return store->due != 0 && store->due <= store->now;
}

void octo_kv_store_sweep(struct octo_allocator *allocator, struct kv_store *store)
{
    uint32_t cells = 0;
    for (uint32_t i = 0; i < SWEEP_ENTRIES && cells < SWEEP_CELLS && any_expired(store); i++)
        cells += entry_expire(allocator, store);
}

/* Changes the entry at the end of the path. See octo_kv_store_write. */
static void entry_change(struct octo_allocator *allocator, struct kv_store *store,
                         const struct kv_path *path, const struct kv_key *key, uint32_t keep,
                         struct kv_bytes bytes, uint64_t when)
{
    const kv_at at = octo_kv_path_at(path);
    struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
    const uint64_t when_before = octo_kv_when(allocator, entry);
    const uint32_t image = image_of_one(entry);
    const uint32_t value_size = keep + bytes.size;
    const bool same =
        bytes.size == 0 && keep == entry->node.value_size; /* only the expiry changes */
    const uint64_t string = string_digest(allocator, entry);

    if (when_before != 0 && when != when_before)
        alarm_leave(allocator, store, at, key);
    if (when == 0) /* changes that free a cell come first */
        octo_kv_chain_alarm(allocator, &store->pool, at, 0);
    if (value_size != entry->node.value_size) {
        octo_kv_chain_resize(allocator, &store->pool, at,
                             octo_kv_cells_for(key->bytes.size + value_size));
        entry->node.value_size = value_size & 0xffffffu;
    }
    if (when != 0)
        octo_kv_chain_alarm(allocator, &store->pool, at, when);
    octo_kv_chain_write(allocator, at, key->bytes.size + keep, bytes);
    store->image_bytes += image_of_one(entry) - image;
    store->digest -= entry->digest;
    digest_set(allocator, entry, same ? string : octo_kv_chain_digest(allocator, at));
    store->digest += entry->digest;
    if (when != 0 && when != when_before)
        alarm_enter(allocator, store, at, key);
}

/* Creates a chain for a key and a value, which is not in any tree yet. */
static kv_at entry_new(struct octo_allocator *allocator, struct kv_store *store, uint32_t key_size,
                       uint32_t value_size, uint64_t when)
{
    octo_assert(key_size <= OCTO_KV_CALL_KEY_MAX);
    octo_assert(value_size <= OCTO_KV_CALL_VALUE_MAX);
    const kv_at at =
        octo_kv_chain_new(allocator, &store->pool, octo_kv_cells_for(key_size + value_size));
    struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
    entry->key_size = (uint16_t)key_size;
    entry->node.value_size = value_size & 0xffffffu;
    entry->node.fresh = store->saving;
    if (when != 0)
        octo_kv_chain_alarm(allocator, &store->pool, at, when);
    return at;
}

/* ---- The store ------------------------------------------------------------------------------- */

void octo_kv_store_init(struct kv_store *store, const struct octo_allocator *allocator)
{
    *store = (struct kv_store){.root = 0};
    octo_kv_pool_init(&store->pool, allocator);
}

kv_at octo_kv_store_find(const struct octo_allocator *allocator, const struct kv_store *store,
                         const struct kv_key *key)
{
    const uint32_t upper = KV_HASH_UPPER(key->hash);
    kv_at at = store->root;

    while (at != 0) {
        const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
        bool right = entry->hash < upper;
        if (entry->hash == upper) {
            const int order = octo_kv_key_order(allocator, at, key);
            if (order == 0)
                return has_expired(allocator, store, at) ? 0 : at;
            right = order < 0;
        }
        at = *octo_kv_link(&entry->node, right);
    }
    return 0;
}

void octo_kv_store_prefetch(const struct octo_allocator *allocator, const struct kv_store *store,
                            const struct kv_key *keys, uint32_t count)
{
    struct {
        kv_at at;
        uint32_t hash;
    } searches[KV_PREFETCH_KEYS];

    octo_assert(count <= KV_PREFETCH_KEYS);
    for (uint32_t i = 0; i < count; i++) {
        searches[i].at = store->root;
        searches[i].hash = KV_HASH_UPPER(keys[i].hash);
    }
    for (uint32_t active = store->root != 0 ? count : 0, next; active > 0; active = next) {
        next = 0;
        for (uint32_t i = 0; i < active; i++) {
            const struct kv_entry *entry = octo_kv_entry_at(allocator, searches[i].at);
            const uint32_t hash = searches[i].hash;
            if (entry->hash == hash) {
                octo_kv_cells_prefetch(allocator, entry->next, 2);
                continue;
            }
            const kv_at child = *octo_kv_link(&entry->node, entry->hash < hash);
            octo_kv_cells_prefetch(allocator, child, 1);
            searches[next].at = child;
            searches[next].hash = hash;
            next += child != 0;
        }
    }
}

uint32_t octo_kv_store_count(const struct octo_allocator *allocator, const struct kv_store *store)
{
    uint32_t expired = 0;

    for (kv_at at = any_expired(store) ? store->alarms : 0; at != 0;) {
        const struct kv_alarm *alarm = octo_kv_alarm_at(allocator, at);
        if (alarm->when > store->now) {
            at = alarm->node.left;
            continue;
        }
        expired += 1 + octo_kv_total(allocator, alarm->node.left);
        at = alarm->node.right;
    }
    return store->count - expired;
}

bool octo_kv_store_reserve(struct octo_allocator *allocator, struct kv_store *store, uint32_t cells)
{
    while (!octo_kv_pool_has(&store->pool, 0, cells)) {
        if (any_expired(store))
            entry_expire(allocator, store);
        else if (octo_kv_pool_has(&store->pool, octo_kv_total(allocator, store->watches), cells))
            octo_kv_watch_evict(allocator, store);
        else
            return false;
    }
    return true;
}

bool octo_kv_store_write(struct octo_allocator *allocator, struct kv_store *store,
                         const struct kv_key *key, uint32_t keep, struct kv_bytes bytes,
                         uint64_t when)
{
    const uint32_t value_size = keep + bytes.size;
    const uint32_t then = octo_kv_cells_for(key->bytes.size + value_size) + (when != 0);
    struct kv_path path;
    kv_at at = entry_path(allocator, store, &path, key);

    if (at != 0 && has_expired(allocator, store, at)) {
        entry_leave(allocator, store, &path, key);
        at = entry_path(allocator, store, &path, key);
    }
    const struct kv_entry *before = at == 0 ? NULL : octo_kv_entry_at(allocator, at);
    octo_assert(keep <= (before == NULL ? 0 : before->node.value_size));
    const bool in_place = before != NULL && (!store->saving || before->node.fresh);
    const uint32_t now = in_place ? cells_of(before) : 0;
    if (!octo_kv_pool_has(&store->pool, now, then)) {
        if (!octo_kv_store_reserve(allocator, store, then - now))
            return false;
        entry_path(allocator, store, &path, key);
    }
    octo_kv_watch_end(allocator, store, key->hash);
    if (in_place) {
        entry_change(allocator, store, &path, key, keep, bytes, when);
        return true;
    }
    const kv_at fresh = entry_new(allocator, store, key->bytes.size, value_size, when);
    octo_kv_chain_write(allocator, fresh, 0, key->bytes);
    if (keep > 0)
        octo_kv_chain_copy(allocator, fresh, at, key->bytes.size + keep);
    octo_kv_chain_write(allocator, fresh, key->bytes.size + keep, bytes);
    if (at != 0) {
        entry_leave(allocator, store, &path, key);
        entry_path(allocator, store, &path, key);
    }
    entry_enter(allocator, store, fresh, &path, key);
    return true;
}

void octo_kv_store_remove(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key)
{
    struct kv_path path;
    const kv_at at = entry_path(allocator, store, &path, key);
    octo_assert(at != 0);
    entry_leave(allocator, store, &path, key);
    octo_kv_watch_end(allocator, store, key->hash);
}

/* ---- Undoing --------------------------------------------------------------------------------- */

void octo_kv_store_save(struct kv_store *store)
{
    octo_assert(!store->saving);
    octo_assert(store->kept == 0);
    store->saving = true;
}

void octo_kv_store_settle(struct octo_allocator *allocator, struct kv_store *store,
                          const struct kv_key *key, bool undo)
{
    struct kv_path path;
    const kv_at at = entry_path(allocator, store, &path, key);

    octo_assert(store->saving);
    if (at == 0 || !octo_kv_entry_at(allocator, at)->node.fresh)
        return;
    if (undo)
        entry_leave(allocator, store, &path, key);
    else
        octo_kv_node_edit(allocator, at)->fresh = 0;
}

void octo_kv_store_saved(struct octo_allocator *allocator, struct kv_store *store, bool undo)
{
    octo_assert(store->saving);
    store->saving = false;
    while (store->kept != 0) {
        uint8_t copy[OCTO_KV_CALL_KEY_MAX];
        const kv_at at = store->kept;
        store->kept = octo_kv_entry_at(allocator, at)->node.left;
        if (!undo) {
            octo_kv_chain_free(allocator, &store->pool, at);
            continue;
        }
        const struct kv_key key = octo_kv_key_of(allocator, at, copy);
        struct kv_path path;
        octo_assert(entry_path(allocator, store, &path, &key) == 0);
        entry_enter(allocator, store, at, &path, &key);
    }
}

/* ---- Values ---------------------------------------------------------------------------------- */

uint32_t octo_kv_value_size(const struct octo_allocator *allocator, kv_at at)
{
    return octo_kv_entry_at(allocator, at)->node.value_size;
}

void octo_kv_value_read(const struct octo_allocator *allocator, kv_at at, uint32_t offset,
                        uint8_t *out, uint32_t size)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    octo_assert(offset <= entry->node.value_size);
    octo_assert(size <= entry->node.value_size - offset);
    octo_kv_chain_read(allocator, at, entry->key_size + offset, out, size);
}

bool octo_kv_value_equals(const struct octo_allocator *allocator, kv_at at, struct kv_bytes value)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    return entry->node.value_size == value.size &&
           octo_kv_chain_compare(allocator, at, entry->key_size, value) == 0;
}

/* ---- Restoring ------------------------------------------------------------------------------- */

kv_at octo_kv_draft_new(struct octo_allocator *allocator, struct kv_store *store, uint32_t key_size,
                        uint32_t value_size, uint64_t when)
{
    if (!octo_kv_pool_has(&store->pool, 0, octo_kv_cells_for(key_size + value_size) + (when != 0)))
        return 0;
    return entry_new(allocator, store, key_size, value_size, when);
}

void octo_kv_draft_write(struct octo_allocator *allocator, kv_at at, uint32_t offset,
                         const uint8_t *bytes, uint32_t size)
{
    octo_kv_chain_write(allocator, at, offset, (struct kv_bytes){bytes, size});
}

bool octo_kv_draft_enter(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                         const struct kv_key *key)
{
    struct kv_path path;

    if (entry_path(allocator, store, &path, key) != 0)
        return false;
    entry_enter(allocator, store, at, &path, key);
    return true;
}

void octo_kv_draft_append(struct octo_allocator *allocator, struct kv_store *store, kv_at at,
                          const struct kv_key *key, struct kv_path *path)
{
    while (octo_kv_path_at(path) != 0)
        octo_kv_path_down(allocator, path, true);
    entry_enter(allocator, store, at, path, key);
}

/* ---- Check ----------------------------------------------------------------------------------- */

/* Asserts the invariants of a single entry, and returns its number of cells. */
static uint32_t entry_check(const struct octo_allocator *allocator, struct kv_store store, kv_at at,
                            const struct kv_key *key)
{
    const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
    const uint32_t cells = octo_kv_chain_cells(allocator, at);
    struct kv_path path;

    octo_assert(entry_path(allocator, &store, &path, key) == at);
    octo_assert(entry->hash == KV_HASH_UPPER(key->hash));
    octo_assert(!entry->node.fresh);
    octo_assert(entry->node.total == 0);
    const uint64_t string = octo_kv_chain_digest(allocator, at);
    octo_assert(string_digest(allocator, entry) == string);
    octo_assert(entry->digest == octo_kv_digest_until(string, octo_kv_when(allocator, entry)));
    octo_assert(cells == cells_of(entry));
    if (entry->node.expires) {
        alarm_path(allocator, &store, &path, key, octo_kv_when(allocator, entry));
        octo_assert(octo_kv_path_at(&path) == entry->next);
        octo_assert(octo_kv_alarm_at(allocator, entry->next)->entry == at);
    }
    return cells;
}

void octo_kv_store_check(const struct octo_allocator *allocator, const struct kv_store *store)
{
    uint8_t copy[OCTO_KV_CALL_KEY_MAX];
    uint64_t digest = 0;
    uint64_t due = 0;
    uint64_t hash = 0;
    uint32_t count = 0;
    uint32_t alarms = 0;
    uint32_t cells = 0;
    uint32_t image_bytes = 0;
    const struct kv_view view = {.allocator = allocator, .store = store};
    struct kv_walk walk;

    octo_assert(!store->saving);
    octo_assert(store->kept == 0);
    octo_kv_tree_height(allocator, store->root);
    octo_kv_tree_height(allocator, store->alarms);
    octo_kv_walk_begin(&walk, &view, 0);
    for (kv_at at = octo_kv_walk_next(&walk); at != 0; at = octo_kv_walk_next(&walk)) {
        const struct kv_entry *entry = octo_kv_entry_at(allocator, at);
        const struct kv_key key = octo_kv_key_of(allocator, at, copy);
        const uint64_t when = octo_kv_when(allocator, entry);
        octo_assert(key.hash >= hash);
        hash = key.hash;
        cells += entry_check(allocator, *store, at, &key);
        digest += entry->digest;
        count++;
        alarms += when != 0;
        if (when != 0 && (due == 0 || when < due))
            due = when;
        image_bytes += image_of_one(entry);
    }
    octo_assert(image_bytes == store->image_bytes);
    octo_assert(count == store->count);
    octo_assert(alarms == octo_kv_total(allocator, store->alarms));
    octo_assert(due == store->due);
    octo_assert(cells + octo_kv_watches_check(allocator, store) == store->pool.used);
    octo_assert(digest == store->digest);
}

/* The result is never 0, which would mean that there is no such time. */
static uint64_t earlier(uint64_t time, uint64_t ms)
{
    return time > ms ? time - ms : 1;
}

void octo_kv_store_rewind(const struct octo_allocator *allocator, struct kv_store *store,
                          uint64_t ms)
{
    const struct kv_view view = {.allocator = allocator, .store = store};
    struct kv_walk walk;

    store->now = earlier(store->now, ms);
    octo_kv_walk_begin(&walk, &view, 0);
    for (kv_at at = octo_kv_walk_next(&walk); at != 0; at = octo_kv_walk_next(&walk)) {
        struct kv_entry *entry = octo_kv_cell_edit(allocator, at);
        if (!entry->node.expires)
            continue;
        struct kv_alarm *alarm = octo_kv_cell_edit(allocator, entry->next);
        const uint64_t before = entry->digest;
        alarm->when = earlier(alarm->when, ms);
        digest_set(allocator, entry, alarm->string);
        store->digest += entry->digest - before;
    }
}

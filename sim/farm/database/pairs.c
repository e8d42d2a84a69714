#include "sim/farm/database/pairs.h"

void farm_pairs_prepare(struct farm_store *store)
{
    store->put_features =
        farm_store_prepare(store, "INSERT OR REPLACE INTO run_features VALUES(?1, ?2, ?3)");
    store->put_pair = farm_store_prepare(store, "INSERT OR IGNORE INTO pair VALUES(?1, ?2)");
}

static void pair_put(struct farm_store *store, uint32_t a, uint32_t b)
{
    store->stored.met[a].words[b / 64] |= 1ull << b % 64;
    store->stored.met[b].words[a / 64] |= 1ull << a % 64;
    if (a == b)
        return;
    (void)sqlite3_bind_int64(store->put_pair, 1, a < b ? a : b);
    (void)sqlite3_bind_int64(store->put_pair, 2, a < b ? b : a);
    (void)farm_store_step(store, store->put_pair);
    (void)sqlite3_reset(store->put_pair);
}

void farm_pairs_put(struct farm_store *store, const char *scenario,
                    const struct farm_result *result)
{
    (void)sqlite3_bind_text(store->put_features, 1, scenario, -1, SQLITE_TRANSIENT);
    (void)sqlite3_bind_int64(store->put_features, 2, (sqlite3_int64)result->task.seed);
    (void)sqlite3_bind_int64(store->put_features, 3, (sqlite3_int64)result->pairs.features);
    (void)farm_store_step(store, store->put_features);
    (void)sqlite3_reset(store->put_features);
    for (uint32_t a = 0; a < SIM_TRAIT_COUNT; a++) {
        for (uint32_t word = 0; word < SIM_TRAIT_WORDS; word++) {
            uint64_t fresh = result->pairs.met[a].words[word] & ~store->stored.met[a].words[word];
            for (; fresh != 0 && !store->failed; fresh &= fresh - 1) {
                const uint32_t b = 64 * word + (uint32_t)__builtin_ctzll(fresh);
                if (b < SIM_TRAIT_COUNT) /* A user's code may have corrupted the worker. */
                    pair_put(store, a, b);
            }
        }
    }
}

bool farm_pairs_merge(struct farm_store *store)
{
    return farm_store_execute(
        store, "INSERT OR IGNORE INTO main.pair SELECT * FROM other.pair;"
               "INSERT OR IGNORE INTO main.run_features SELECT * FROM other.run_features");
}

/* This logs the answers that runs get, and makes a bundle of them.
 *
 * The log is a file in memory, because `setup-once` runs in a child process. Each record is
 * appended by one write, and is followed by its key and the target of a link, with terminators. */
#include "sim/programs/inputs/sources.h"
#include "sim/base/texts.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/tracer/tracer.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>

#define DIGEST_BYTES 32u
#define PIECE_BYTES  65536u

/* The records of a key are merged in this order. */
enum record_kind { RECORD_EXAMINED, RECORD_NAMED, RECORD_LISTED, RECORD_OPENED };

struct record {
    enum record_kind kind;
    int32_t result;
    uint32_t mode, bytes; /* of the whole record, which is a multiple of 8 */
    uint64_t size, modified_ns;
    struct input_identity identity;
    uint64_t stamp; /* This changes with an open file. */
    char key[];
};

static struct {
    bool exists, on;
    int handle;
} answers;

/* ---- The log --------------------------------------------------------------------------------- */

static bool watch(bool on)
{
    if (!answers.exists)
        answers.exists = (answers.handle = storage_create_log()) >= 0;
    answers.on = on && answers.exists;
    return answers.exists;
}

static void record_add(const struct record *head, const char *key, const char *name,
                       const char *target)
{
    if (!answers.on)
        return;
    const size_t key_bytes = strlen(key) + (name != NULL ? 1 + strlen(name) : 0) + 1;
    const size_t bytes = octo_align_up(sizeof *head + key_bytes + strlen(target) + 1, 8);
    struct record *const record = calloc(1, bytes);
    octo_assert(record != NULL);
    *record = *head;
    record->bytes = (uint32_t)bytes;
    (void)snprintf(record->key, key_bytes, "%s/%s", key, name != NULL ? name : "");
    memcpy(record->key + key_bytes, target, strlen(target) + 1);
    const bool logged = storage_append(answers.handle, record, bytes);
    octo_assert(logged); /* out of memory: an incomplete bundle would mislead */
    free(record);
}

static uint64_t stamp_of(int handle)
{
    struct storage_facts facts;

    if (storage_examine_open(handle, &facts) != 0)
        return 0;
    const uint64_t words[] = {facts.size, facts.modified_ns, facts.device, facts.number};
    return octo_hash(words, sizeof words, 0);
}

void pack_examined(const char *key, const struct input_facts *facts)
{
    if (facts == NULL)
        record_add(&(struct record){.kind = RECORD_EXAMINED}, key, NULL, "");
    else
        record_add(&(struct record){.kind = RECORD_EXAMINED,
                                    .mode = facts->mode,
                                    .identity = facts->identity,
                                    .size = facts->size,
                                    .modified_ns = facts->modified_ns},
                   key, NULL, facts->target);
}

void pack_listed(const char *key, int result)
{
    record_add(&(struct record){.kind = RECORD_LISTED, .result = result}, key, NULL, "");
}

void pack_named(const char *key, const char *name)
{
    record_add(&(struct record){.kind = RECORD_NAMED}, key, name, "");
}

void pack_opened(const char *key, int result)
{
    record_add(&(struct record){.kind = RECORD_OPENED,
                                .result = result < 0 ? result : 0,
                                .stamp = result >= 0 && answers.on ? stamp_of(result) : 0},
               key, NULL, "");
}

/* ---- The table ------------------------------------------------------------------------------- */

/* This is an entry's file, which is open. */
struct content {
    uint8_t digest[DIGEST_BYTES];
    int handle;
    struct bundle_entry *entry;
};

struct packing {
    const struct programs *programs;
    struct bundle *bundle;
    struct content *contents;
    uint32_t content_count;
    char *error;
};

static bool changed(const struct packing *packing, const char *key)
{
    (void)snprintf(packing->error, BUNDLE_ERROR_BYTES, "%.150s has changed during the run", key);
    return false;
}

static bool content_add(struct packing *packing, struct bundle_entry *entry, uint64_t stamp)
{
    struct content *const content = &packing->contents[packing->content_count];
    crypto_generichash_state state;
    uint8_t piece[PIECE_BYTES];
    int64_t size;

    *content =
        (struct content){.handle = inputs_open(packing->programs, entry->path), .entry = entry};
    if (content->handle < 0) {
        (void)snprintf(packing->error, BUNDLE_ERROR_BYTES, "%.150s cannot be opened again: %s",
                       entry->path, strerror(-content->handle));
        return false;
    }
    packing->content_count++;
    (void)crypto_generichash_init(&state, NULL, 0, DIGEST_BYTES);
    for (uint64_t at = 0; at <= BUNDLE_BYTES_MAX &&
                          (size = storage_read(content->handle, at, piece, sizeof piece)) > 0;
         at += (uint64_t)size)
        (void)crypto_generichash_update(&state, piece, (size_t)size);
    (void)crypto_generichash_final(&state, content->digest, DIGEST_BYTES);
    return stamp_of(content->handle) == stamp || changed(packing, entry->path);
}

/* The top of a tree is listed without having been examined. */
static bool record_merge(struct packing *packing, struct bundle_entry *entry,
                         const struct record *record)
{
    switch (record->kind) {
    case RECORD_EXAMINED:
        entry->mode = record->mode;
        entry->size = record->size;
        entry->identity = record->identity;
        entry->modified_ns = record->modified_ns;
        if (S_ISLNK(record->mode))
            entry->target = text_copy(record->key + strlen(record->key) + 1);
        break;
    case RECORD_NAMED:
        entry->listed = true;
        break;
    case RECORD_LISTED:
        entry->mode = entry->mode != 0 ? entry->mode : S_IFDIR | 0755;
        entry->result = record->result;
        break;
    case RECORD_OPENED:
        entry->result = record->result;
        return record->result < 0 || content_add(packing, entry, record->stamp);
    }
    return true;
}

static int record_compare(const void *left, const void *right)
{
    const struct record *const a = *(const struct record *const *)left;
    const struct record *const b = *(const struct record *const *)right;
    const int order = strcmp(a->key, b->key);

    return order != 0 ? order : (int)a->kind - (int)b->kind;
}

/* Runs may have asked the same question, and then must have got the same answer. */
static bool entries_make(struct packing *packing, const struct record **records, size_t count)
{
    struct bundle *const bundle = packing->bundle;

    qsort(records, count, sizeof *records, record_compare);
    for (size_t i = 0; i < count; i++) {
        const struct record *const record = records[i];
        if (i > 0 && record_compare(&records[i - 1], &record) == 0) {
            if (record->bytes != records[i - 1]->bytes ||
                memcmp(record, records[i - 1], record->bytes) != 0)
                return changed(packing, record->key);
            continue;
        }
        if (i == 0 || strcmp(records[i - 1]->key, record->key) != 0)
            bundle->entries[bundle->entry_count++] =
                (struct bundle_entry){.path = text_copy(record->key), .result = BUNDLE_UNASKED};
        if (!record_merge(packing, &bundle->entries[bundle->entry_count - 1], record))
            return false;
    }
    return true;
}

static int content_compare(const void *left, const void *right)
{
    return memcmp(((const struct content *)left)->digest, ((const struct content *)right)->digest,
                  DIGEST_BYTES);
}

/* Equal files are stored once. */
static void contents_number(const struct packing *packing)
{
    struct bundle *const bundle = packing->bundle;

    qsort(packing->contents, packing->content_count, sizeof *packing->contents, content_compare);
    for (uint32_t i = 0; i < packing->content_count; i++) {
        const struct content *const content = &packing->contents[i];
        if (i > 0 && content_compare(content - 1, content) == 0)
            storage_close(content->handle);
        else
            bundle->contents[bundle->content_count++] = content->handle;
        content->entry->result = (int32_t)bundle->content_count - 1;
    }
}

static bool table_make(const struct programs *programs, struct bundle *bundle, char *error)
{
    struct storage_facts facts;
    const int examined = storage_examine_open(answers.handle, &facts);
    const size_t most = facts.size / sizeof(struct record) + 1;
    char *const log = malloc(facts.size + 1);
    const struct record **const records = calloc(most, sizeof *records);
    struct packing packing = {programs, bundle, calloc(most, sizeof *packing.contents), 0, error};
    size_t count = 0;

    bundle->entries = calloc(most, sizeof *bundle->entries);
    bundle->contents = calloc(most, sizeof *bundle->contents);
    octo_assert(examined == 0 && log != NULL && records != NULL && packing.contents != NULL);
    octo_assert(bundle->entries != NULL && bundle->contents != NULL);
    const int64_t size = storage_read(answers.handle, 0, log, facts.size);
    octo_assert(size == (int64_t)facts.size);
    for (size_t at = 0; at < facts.size; at += records[count++]->bytes)
        records[count] = (const struct record *)(void *)(log + at);
    const bool made = entries_make(&packing, records, count);
    contents_number(&packing);
    free(packing.contents);
    free(records);
    free(log);
    return made;
}

/* ---- The engine's functions ------------------------------------------------------------------ */

static bool pack(const struct programs *programs, const struct packed_run *run, bool with_secrets,
                 FILE *file, FILE *listing, char error[BUNDLE_ERROR_BYTES])
{
    struct bundle *const bundle = calloc(1, sizeof *bundle);
    char shown[INPUTS_SHOWN_BYTES];
    const int ready = sodium_init();

    octo_assert(bundle != NULL && answers.exists && ready >= 0);
    answers.on = false;
    inputs_shown(programs, shown);
    bundle->run = (struct packed_run){.plan = text_copy(run->plan),
                                      .release = text_copy(run->release),
                                      .features = text_copy(tracer_features()),
                                      .shown = text_copy(shown),
                                      .hash = run->hash,
                                      .traps_cpuid = tracer_traps_cpuid()};
    const bool packed = table_make(programs, bundle, error) &&
                        (with_secrets || !secret_find(programs, bundle, error)) &&
                        bundle_write(bundle, file, error);
    if (packed)
        private_files_print(programs, bundle, listing);
    bundle_free(bundle);
    return packed;
}

static const struct packed_run *run_of(const struct bundle *bundle)
{
    return &bundle->run;
}

const struct bundle_support bundle_support = {.watch = watch,
                                              .pack = pack,
                                              .unpack = bundle_read,
                                              .run_of = run_of,
                                              .release = bundle_free,
                                              .features = tracer_features,
                                              .traps_cpuid = tracer_traps_cpuid};

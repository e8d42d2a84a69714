#include "kernel/snapshot/adopt.h"

#include "kernel/base/hash.h"
#include "kernel/kv/state.h"
#include "kernel/snapshot/state.h"

#define SIZE_BYTES     8u  /* the content begins with the size of the kernel's part */
#define SESSIONS_BYTES 32u /* a session table's header; all zeros: an empty table */
#define MEMBERS_AT     (SIZE_BYTES + OCTO_LIMITS_BYTES)
#define HEAD_BYTES_MIN (MEMBERS_AT + SESSIONS_BYTES)
#define HEAD_BYTES     (HEAD_BYTES_MIN + OCTO_SNAPSHOT_MEMBERS_BYTES_MAX)

struct adopt {
    /* Input. */
    struct octo_hash_stream read;
    uint64_t read_bytes;
    bool has_members;
    uint8_t head[HEAD_BYTES]; /* as it was read */
    uint64_t sessions;        /* content bytes before the state machine's; 0: not known yet */
    uint32_t raw_most;        /* the size of the largest block */
    uint8_t raw[OCTO_BLOCK_RAW_MAX];

    /* Output. */
    const struct octo_adoption *adoption; /* NULL: no output */
    const struct octo_rewind *rewind;     /* NULL: log time stays */
    const struct octo_limits *limits;     /* NULL: the limits stay */
    const struct octo_machine *machine;   /* NULL: the state is not loaded */
    struct octo_machine_context *state;   /* It is loaded into this. */
    struct octo_machine_context store;    /* That is this key-value store, for a rewind. */
    struct octo_hash_stream written;
    uint64_t written_bytes;
    uint64_t seed;
    uint32_t number;
    uint32_t size; /* bytes in `next` */
    uint8_t next[OCTO_BLOCK_RAW_MAX];
    uint8_t block[OCTO_BLOCK_BYTES_MAX + 8];
    alignas(64) uint8_t work[]; /* the compressor's */
};

size_t octo_adopt_bytes(void)
{
    return octo_align_up(sizeof(struct adopt), 64) + octo_block_work_bytes();
}

/* ---- Out ----------------------------------------------------------------------------------- */

static bool give(struct adopt *adopt, const uint8_t *bytes, uint32_t size)
{
    return adopt->adoption->write(adopt->adoption->context, bytes, size);
}

static bool block_give(struct adopt *adopt)
{
    if (adopt->size == 0)
        return true;
    octo_hash_add(&adopt->written, adopt->next, adopt->size);
    adopt->written_bytes += adopt->size;
    const uint32_t bytes = octo_block_encode(adopt->block, adopt->number++, adopt->next,
                                             adopt->size, adopt->seed, adopt->work);
    adopt->size = 0;
    return give(adopt, adopt->block, bytes);
}

static bool content_give(struct adopt *adopt, const uint8_t *bytes, uint32_t size)
{
    while (adopt->adoption != NULL && size > 0) {
        const uint32_t part = (uint32_t)octo_min_u64(size, sizeof adopt->next - adopt->size);
        memcpy(adopt->next + adopt->size, bytes, part);
        adopt->size += part;
        bytes += part;
        size -= part;
        if (adopt->size == sizeof adopt->next && !block_give(adopt))
            return false;
    }
    return true;
}

static bool header_give(struct adopt *adopt, const struct octo_snapshot_header *old)
{
    struct octo_snapshot_header header = *old;
    uint8_t bytes[OCTO_SNAPSHOT_HEADER_BYTES];

    if (adopt->rewind != NULL)
        header.position.time = adopt->rewind->time;
    header.members = adopt->adoption->members != NULL;
    header.position.chain = octo_mix(old->position.chain ^ octo_mix(adopt->adoption->cluster));
    octo_snapshot_header_encode(bytes, adopt->adoption->cluster, &header);
    adopt->seed = octo_snapshot_seed(bytes);
    octo_hash_begin(&adopt->written);
    return give(adopt, bytes, sizeof bytes);
}

static bool end_give(struct adopt *adopt)
{
    if (!block_give(adopt))
        return false;
    const uint32_t bytes = octo_block_encode_last(adopt->block, adopt->number, adopt->written_bytes,
                                                  octo_hash_end(&adopt->written), adopt->seed);
    return give(adopt, adopt->block, bytes);
}

/* This writes the key-value store, which has been loaded from a snapshot with the log time `from`.
 */
static enum octo_err store_give(struct adopt *adopt, octo_time_ns from)
{
    uint64_t cursor = 0;

    octo_kv_store_rewind(adopt->store.allocator, &((struct kv *)adopt->store.state)->store,
                         from / OCTO_MS - adopt->rewind->time / OCTO_MS);
    for (bool done = false; !done;) {
        struct octo_buffer out = {.bytes = adopt->raw, .capacity = adopt->raw_most};
        done = octo_kv_snapshot(&adopt->store, &cursor, &out);
        if (!content_give(adopt, out.bytes, out.size) || !block_give(adopt))
            return OCTO_ERR_IO;
    }
    return OCTO_ERR_OK;
}

/* ---- In ------------------------------------------------------------------------------------ */

static enum octo_err members_take(const struct adopt *adopt, struct octo_snapshot_facts *facts)
{
    const uint8_t *at = adopt->head + MEMBERS_AT;
    const uint64_t index = octo_get_u64(at);
    const uint64_t size = octo_get_u64(at + 8);

    if (index == 0 || index > facts->index || size > OCTO_MEMBERS_BYTES_MAX ||
        HEAD_BYTES_MIN + OCTO_SNAPSHOT_MEMBERS_HEAD + size > adopt->sessions)
        return OCTO_ERR_MALFORMED;
    const enum octo_err err =
        octo_members_decode(at + OCTO_SNAPSHOT_MEMBERS_HEAD, (uint32_t)size, &facts->members);
    facts->members.index = index;
    return err;
}

/* The new kernel's part has the limits, the new members and no sessions. */
static bool head_give(struct adopt *adopt, octo_index index)
{
    const struct octo_members *members = adopt->adoption->members;
    uint8_t head[HEAD_BYTES] = {0};
    uint32_t size = HEAD_BYTES_MIN;

    memcpy(head + SIZE_BYTES, adopt->head + SIZE_BYTES, OCTO_LIMITS_BYTES);
    if (adopt->limits != NULL)
        octo_limits_encode(head + SIZE_BYTES, adopt->limits);
    if (members != NULL) {
        uint8_t *at = head + MEMBERS_AT;
        const uint32_t bytes = octo_members_encode(members, at + OCTO_SNAPSHOT_MEMBERS_HEAD);
        octo_put_u64(at, index);
        octo_put_u64(at + 8, bytes);
        size += OCTO_SNAPSHOT_MEMBERS_HEAD + bytes;
    }
    octo_put_u64(head, size - SIZE_BYTES);
    return content_give(adopt, head, size);
}

/* This runs after each block, until enough of the kernel's part has been read. */
static enum octo_err head_take(struct adopt *adopt, struct octo_snapshot_facts *facts)
{
    const uint64_t kernel = octo_get_u64(adopt->head);

    if (kernel < HEAD_BYTES_MIN - SIZE_BYTES || kernel > OCTO_FORMAT_NUMBER_MAX)
        return OCTO_ERR_MALFORMED;
    if (adopt->read_bytes < octo_min_u64(SIZE_BYTES + kernel, HEAD_BYTES))
        return OCTO_ERR_OK;
    adopt->sessions = SIZE_BYTES + kernel;
    enum octo_err err = octo_limits_decode(adopt->head + SIZE_BYTES, &facts->limits);
    if (err == OCTO_ERR_OK && adopt->has_members)
        err = members_take(adopt, facts);
    if (err != OCTO_ERR_OK || adopt->adoption == NULL)
        return err;
    return head_give(adopt, facts->index) ? OCTO_ERR_OK : OCTO_ERR_IO;
}

static enum octo_err content_take(struct adopt *adopt, uint32_t size,
                                  struct octo_snapshot_facts *facts)
{
    const uint64_t from = adopt->read_bytes;
    const uint64_t to = from + size;

    octo_hash_add(&adopt->read, adopt->raw, size);
    adopt->read_bytes = to;
    adopt->raw_most = (uint32_t)octo_max_u64(adopt->raw_most, size);
    if (from < HEAD_BYTES)
        memcpy(adopt->head + from, adopt->raw, octo_min_u64(size, HEAD_BYTES - from));
    if (adopt->sessions == 0 && to >= HEAD_BYTES_MIN) {
        const enum octo_err err = head_take(adopt, facts);
        if (err != OCTO_ERR_OK)
            return err;
    }
    if (adopt->sessions == 0 || to <= adopt->sessions)
        return OCTO_ERR_OK;
    const uint32_t skip = from < adopt->sessions ? (uint32_t)(adopt->sessions - from) : 0;
    if (adopt->machine != NULL)
        return adopt->machine->restore(adopt->state, adopt->raw + skip, size - skip, false);
    return content_give(adopt, adopt->raw + skip, size - skip) ? OCTO_ERR_OK : OCTO_ERR_IO;
}

static enum octo_err blocks_take(struct adopt *adopt, const uint8_t *file, uint64_t size,
                                 struct octo_snapshot_facts *facts)
{
    const uint64_t seed = octo_snapshot_seed(file);
    struct octo_block block;

    for (uint32_t number = 0;; number++) {
        const uint32_t there = (uint32_t)octo_min_u64(size - facts->bytes, OCTO_BLOCK_BYTES_MAX);
        enum octo_err err =
            octo_block_decode(file + facts->bytes, there, number, seed, adopt->raw, &block);
        if (err != OCTO_ERR_OK)
            return err;
        facts->bytes += block.bytes;
        if (block.raw == 0)
            break;
        err = content_take(adopt, block.raw, facts);
        if (err != OCTO_ERR_OK)
            return err;
        /* Block boundaries are preserved, so the state machine restores the chunks that it
         * wrote. */
        if (adopt->adoption != NULL && !block_give(adopt))
            return OCTO_ERR_IO;
    }
    if (adopt->sessions == 0 || adopt->read_bytes < adopt->sessions)
        return OCTO_ERR_MALFORMED;
    return block.raw_bytes == adopt->read_bytes && block.raw_hash == octo_hash_end(&adopt->read)
               ? OCTO_ERR_OK
               : OCTO_ERR_CHECKSUM;
}

static enum octo_err rewind_begin(struct adopt *adopt, const struct octo_rewind *to,
                                  octo_time_ns from)
{
    adopt->rewind = to;
    adopt->store = (struct octo_machine_context){.allocator = to != NULL ? to->store : NULL,
                                                 .machine = &octo_machine_kv};
    if (to != NULL && to->time > from)
        return OCTO_ERR_RANGE;
    if (adopt->store.allocator == NULL)
        return OCTO_ERR_OK;
    adopt->machine = &octo_machine_kv;
    adopt->state = &adopt->store;
    return octo_machine_kv.init(&adopt->store);
}

static enum octo_err load_begin(struct adopt *adopt, const struct octo_conversion *conversion,
                                uint32_t version)
{
    adopt->machine = conversion->machine;
    adopt->state = conversion->state;
    if (adopt->machine == NULL)
        return OCTO_ERR_OK;
    adopt->state->version = version;
    return version <= adopt->machine->version ? OCTO_ERR_OK : OCTO_ERR_OLD_MACHINE;
}

enum octo_err octo_snapshot_convert(const uint8_t *file, uint64_t size, void *room,
                                    const struct octo_conversion *conversion,
                                    struct octo_snapshot_facts *facts)
{
    const struct octo_adoption *adoption = conversion->adoption;
    struct adopt *adopt = room;
    struct octo_snapshot_header header;

    octo_assert(adoption == NULL || adoption->cluster != 0);
    octo_assert(adoption == NULL || conversion->machine == NULL);
    *facts = (struct octo_snapshot_facts){.bytes = OCTO_SNAPSHOT_HEADER_BYTES};
    if (size < OCTO_SNAPSHOT_HEADER_BYTES)
        return OCTO_ERR_TRUNCATED;
    facts->cluster = octo_get_u64(file + 16); /* accept any cluster */
    enum octo_err err = octo_snapshot_header_decode(file, facts->cluster, &header);
    if (err != OCTO_ERR_OK)
        return err;
    if (header.version == 1)
        return OCTO_ERR_VERSION;
    facts->index = header.position.index;
    facts->term = header.position.term;
    facts->time = header.position.time;
    memset(adopt, 0, offsetof(struct adopt, raw));
    octo_hash_begin(&adopt->read);
    adopt->has_members = header.members;
    adopt->adoption = adoption;
    adopt->written_bytes = 0;
    adopt->number = 0;
    adopt->size = 0;
    adopt->limits = conversion->limits;
    err = load_begin(adopt, conversion, header.machine_version);
    if (err == OCTO_ERR_OK)
        err = rewind_begin(adopt, conversion->to, facts->time);
    if (err != OCTO_ERR_OK)
        return err;
    if (adoption != NULL && !header_give(adopt, &header))
        return OCTO_ERR_IO;
    err = blocks_take(adopt, file, size, facts);
    if (err == OCTO_ERR_OK && adopt->machine != NULL)
        err = adopt->machine->restore(adopt->state, adopt->raw, 0, true);
    if (err == OCTO_ERR_OK && adopt->store.allocator != NULL)
        err = store_give(adopt, facts->time);
    if (err != OCTO_ERR_OK || adoption == NULL)
        return err;
    return end_give(adopt) ? OCTO_ERR_OK : OCTO_ERR_IO;
}

enum octo_err octo_snapshot_look(const uint8_t *file, uint64_t size, void *room,
                                 struct octo_snapshot_facts *facts)
{
    return octo_snapshot_convert(file, size, room, &(struct octo_conversion){.to = NULL}, facts);
}

enum octo_err octo_snapshot_adopt(const uint8_t *file, uint64_t size, void *room,
                                  const struct octo_adoption *adoption)
{
    return octo_snapshot_rewind(file, size, room, adoption, NULL);
}

enum octo_err octo_snapshot_rewind(const uint8_t *file, uint64_t size, void *room,
                                   const struct octo_adoption *adoption,
                                   const struct octo_rewind *to)
{
    const struct octo_conversion conversion = {.adoption = adoption, .to = to};
    struct octo_snapshot_facts facts;

    return octo_snapshot_convert(file, size, room, &conversion, &facts);
}

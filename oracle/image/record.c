/* Reads one record of the durable image, as docs/internals/formats.md specifies it. It shares no
 * code with the kernel.
 *
 * A record is read many times: in both log copies, and whenever one of them is decoded from
 * scratch. Its validity and its chain depend only on its node, its place and its bytes. The newest
 * valid records are therefore cached, and a record with the same bytes at the same place is not
 * hashed again. The comparison always uses the image's current bytes. A record with the checksum of
 * a valid record in another segment is not hashed either, because recycled segments are full of
 * those. */
#include "oracle/oracle_state.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

#define SECTOR_BYTES     512u /* of octo_images */
#define WINDOW_BYTES_MIN 8192u

/* Far above the size of any command in a simulation. It rejects damaged sizes. */
#define COMMAND_BYTES_MAX (1u << 20)

#define KEPT_SEQUENCES 512u /* newest sequences cached, with an entry and a marker each */
#define KEPT_COUNT     (2 * KEPT_SEQUENCES)
#define KEPT_BYTES     248u /* longer records are rare, and not cached */

/* More records, including older ones, have a one-word signature: the upper bits of the checksum,
 * and the lower bits of the segment number. */
#define SIGNED_SEQUENCES 2048u
#define SIGNED_SEGMENT   0xffffu

struct kept_record {
    uint64_t entry_chain;
    uint8_t bytes[KEPT_BYTES];
};

struct oracle_verified {
    uint64_t places[KEPT_COUNT]; /* UINT64_MAX, which no record has, for an empty entry */
    uint64_t signatures[2 * SIGNED_SEQUENCES];
    struct kept_record records[KEPT_COUNT];
};

static const uint8_t zeros[SECTOR_BYTES];

void oracle_verified_clear(struct oracle_verified *verified)
{
    memset(verified->places, 0xff, sizeof verified->places);
    memset(verified->signatures, 0, sizeof verified->signatures);
}

struct oracle_verified *oracle_verified_create(struct octo_arena *arena)
{
    struct oracle_verified *verified = octo_arena_alloc(arena, sizeof *verified);

    if (verified != NULL)
        oracle_verified_clear(verified);
    return verified;
}

void oracle_reader_open(struct oracle_reader *reader, struct octo_oracles *oracles,
                        octo_node_id node, struct octo_file file, const struct octo_images *images)
{
    reader->oracles = oracles;
    reader->images = images;
    reader->verified = oracles->nodes[node].image.verified;
    reader->node = node;
    reader->file = file;
    reader->sector = UINT64_MAX;
    reader->bytes = NULL;
    reader->paired = false;
    reader->run_first = 0;
    reader->run_count = 0;
    if (!images->size(images->context, node, file, &reader->size))
        reader->size = 0;
    reader->wanted = reader->size;
}

/* ---- Runs of sectors ------------------------------------------------------------------------- */

void oracle_sectors(const struct octo_images *images, octo_node_id node, struct octo_file file,
                    uint64_t first, uint32_t count, const uint8_t **bytes)
{
    if (images->sectors != NULL) {
        images->sectors(images->context, node, file, first, count, bytes);
        return;
    }
    for (uint32_t i = 0; i < count; i++)
        bytes[i] = images->sector(images->context, node, file, first + i);
}

#if defined(__x86_64__)
__attribute__((target("avx2"))) static bool sector_equal_avx2(const uint8_t *a, const uint8_t *b)
{
    __m256i differ = _mm256_setzero_si256();
#pragma GCC unroll 16
    for (size_t i = 0; i < SECTOR_BYTES / sizeof differ; i++)
        differ |= _mm256_loadu_si256((const __m256i_u *)a + i) ^
                  _mm256_loadu_si256((const __m256i_u *)b + i);
    return _mm256_testz_si256(differ, differ) != 0;
}
#endif

/* The sectors are usually equal, so looking for the first difference, as memcmp does, is wasted
 * work. */
static bool sector_equal(const uint8_t *a, const uint8_t *b)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2"))
        return sector_equal_avx2(a, b);
#endif
    return memcmp(a, b, SECTOR_BYTES) == 0;
}

bool oracle_sectors_equal(const uint8_t *const *a, const uint8_t *const *b, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (a[i] != b[i] && (a[i] == NULL || b[i] == NULL || !sector_equal(a[i], b[i])))
            return false;
    }
    return true;
}

/* ---- The other copy -------------------------------------------------------------------------- */

static struct octo_file other_copy_file(const struct oracle_reader *reader)
{
    return oracle_copy_file(1, reader->file.number);
}

void oracle_reader_pair(struct oracle_reader *reader)
{
    const struct octo_images *images = reader->images;
    uint64_t size;

    octo_assert(reader->file.kind == OCTO_FILE_MAIN);
    octo_assert(reader->sector == UINT64_MAX);
    if (!images->size(images->context, reader->node, other_copy_file(reader), &size))
        size = 0;
    reader->paired = size == reader->size;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

/* Fetches the run that begins with `sector`. */
__attribute__((noinline)) static void run_fetch(struct oracle_reader *reader, uint64_t sector)
{
    const uint64_t end = octo_align_up(reader->wanted, SECTOR_BYTES) / SECTOR_BYTES;
    const uint32_t most = ORACLE_RUN_SECTORS - sector % ORACLE_RUN_SECTORS;
    const uint32_t count = sector < end ? (uint32_t)octo_min_u64(end - sector, most) : 1;
    const uint8_t *copies[ORACLE_RUN_SECTORS];

    reader->run_first = sector;
    reader->run_count = count;
    oracle_sectors(reader->images, reader->node, reader->file, sector, count, reader->run);
    if (!reader->paired)
        return;
    oracle_sectors(reader->images, reader->node, other_copy_file(reader), sector, count, copies);
    reader->paired = oracle_sectors_equal(reader->run, copies, count);
}

/* Returns a sector's bytes. Holes, and sectors beyond the end, read as zeros. */
static const uint8_t *sector_at(struct oracle_reader *reader, uint64_t sector)
{
    if (reader->sector != sector) {
        if (sector - reader->run_first >= reader->run_count)
            run_fetch(reader, sector);
        const uint8_t *bytes = reader->run[sector - reader->run_first];
        reader->sector = sector;
        reader->bytes = bytes == NULL ? zeros : bytes;
    }
    return reader->bytes;
}

uint64_t oracle_reader_next(struct oracle_reader *reader, uint64_t at)
{
    const struct octo_images *images = reader->images;

    if (reader->bytes != zeros || images->next == NULL)
        return at;
    const uint64_t next =
        images->next(images->context, reader->node, reader->file, at / SECTOR_BYTES);
    if (reader->paired)
        reader->paired = images->next(images->context, reader->node, other_copy_file(reader),
                                      at / SECTOR_BYTES) == next;
    return next > UINT64_MAX / SECTOR_BYTES ? UINT64_MAX : octo_max_u64(next * SECTOR_BYTES, at);
}

bool oracle_window_space(struct octo_oracles *oracles, uint64_t want)
{
    struct oracle_scratch *scratch = &oracles->scratch;

    if (want <= scratch->window_bytes)
        return true;
    return oracle_space(oracles, &scratch->window, &scratch->window_bytes,
                        octo_max_u64(want, WINDOW_BYTES_MIN), 1);
}

const uint8_t *oracle_reader_bytes(struct oracle_reader *reader, uint64_t at, uint64_t length)
{
    const uint64_t in = at % SECTOR_BYTES;

    if (in + length <= SECTOR_BYTES)
        return sector_at(reader, at / SECTOR_BYTES) + in;
    if (!oracle_window_space(reader->oracles, length))
        return NULL;
    uint8_t *to = reader->oracles->scratch.window;
    for (uint64_t done = 0; done < length;) {
        const uint64_t from = (at + done) % SECTOR_BYTES;
        const uint64_t run = octo_min_u64(SECTOR_BYTES - from, length - done);
        memcpy(to + done, sector_at(reader, (at + done) / SECTOR_BYTES) + from, run);
        done += run;
    }
    return to;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* Bytes of log time before an entry's command. */
static uint32_t time_bytes(uint8_t kind)
{
    return kind >= 3 ? 8 : 0;
}

static bool payload_valid(uint8_t kind, uint32_t size)
{
    if (kind < OCTO_ENTRY_NOOP || kind > OCTO_ENTRY_VERSION || size < time_bytes(kind))
        return false;
    const uint32_t command = size - time_bytes(kind);
    if (kind == OCTO_ENTRY_COMMAND || kind == OCTO_ENTRY_TIMED || kind == OCTO_ENTRY_CALL)
        return true;
    if (kind == OCTO_ENTRY_MEMBERS)
        return command >= 16;
    if (kind == OCTO_ENTRY_VERSION)
        return command == 4;
    return command == (kind == OCTO_ENTRY_LIMITS ? 24 : 0);
}

/* Checks all fields of the header except the magic and the checksum. */
static bool header_valid(const uint8_t *at)
{
    if (at[4] != OCTO_RECORD_VERSION)
        return false;
    const uint8_t type = at[5];
    const uint8_t kind = at[6];
    const uint32_t size = octo_get_u32(at + 64);
    if (at[7] != 0 || octo_get_u32(at + 68) != 0)
        return false;
    for (uint32_t number = 16; number <= 32; number += 8) { /* sequence, index, term */
        if (octo_get_u64(at + number) > OCTO_FORMAT_NUMBER_MAX)
            return false;
    }
    if (type == OCTO_RECORD_MARKER)
        return kind == 0 && size == 0;
    if (type == OCTO_RECORD_BASE || type == OCTO_RECORD_CUT)
        return kind == 0 && size == 0 && octo_get_u64(at + 48) == 0 && octo_get_u64(at + 56) == 0;
    if (type != OCTO_RECORD_ENTRY)
        return false;
    return payload_valid(kind, size);
}

/* Verifies the checksum of the record at `place`. Both log copies hold the same bytes at the same
 * offsets, so both use the main copy's file kind in the seed. */
static bool checksum_valid(const struct oracle_reader *reader, uint64_t place, const uint8_t *bytes,
                           uint32_t size)
{
    const uint64_t seed =
        octo_format_seed(reader->oracles->config.cluster_id,
                         reader->oracles->nodes[reader->node].name, OCTO_FILE_MAIN, place) ^
        octo_get_u64(bytes);
    const size_t covered = OCTO_RECORD_HEADER_BYTES - 16 + (size_t)size;

    return octo_get_u64(bytes + 8) == oracle_hash(bytes + 16, covered, seed);
}

static struct octo_entry entry_of(const uint8_t *at, uint32_t size)
{
    const uint32_t before = time_bytes(at[6]);

    return (struct octo_entry){
        .index = octo_get_u64(at + 24),
        .term = octo_get_u64(at + 32),
        .kind = (enum octo_entry_kind)at[6],
        .client = octo_get_u64(at + 48),
        .sequence = octo_get_u64(at + 56),
        .command = at + OCTO_RECORD_HEADER_BYTES + before,
        .size = size - before,
        .time = before > 0 ? octo_get_u64(at + OCTO_RECORD_HEADER_BYTES) : 0,
    };
}

/* Returns true if `bytes` is a valid record at `place`. It must hold a header with the right magic,
 * and the whole payload. */
static bool record_verify(const struct oracle_reader *reader, uint64_t place, const uint8_t *bytes,
                          uint64_t *entry_chain)
{
    const uint32_t size = octo_get_u32(bytes + 64);

    if (!checksum_valid(reader, place, bytes, size) || !header_valid(bytes))
        return false;
    *entry_chain = 0;
    if (bytes[5] != OCTO_RECORD_ENTRY)
        return true;
    const struct octo_entry entry = entry_of(bytes, size);
    *entry_chain = oracle_chain_kept(reader->oracles->chains, octo_get_u64(bytes + 40), &entry);
    return entry.time <= OCTO_FORMAT_NUMBER_MAX;
}

static uint64_t length_of(const uint8_t *header)
{
    return OCTO_RECORD_HEADER_BYTES + (uint64_t)octo_get_u32(header + 64);
}

/* Returns a record's index in the cache: by sequence number, with an entry next to its marker. */
static size_t kept_number(const uint8_t *header)
{
    return (2 * octo_get_u64(header + 16) + header[5]) % KEPT_COUNT;
}

static uint64_t *signature_kept(const struct oracle_reader *reader, const uint8_t *header)
{
    return &reader->verified
                ->signatures[(2 * octo_get_u64(header + 16) + header[5]) % (2 * SIGNED_SEQUENCES)];
}

static uint64_t signature_of(const struct oracle_reader *reader, const uint8_t *header)
{
    return (octo_get_u64(header + 8) & ~(uint64_t)SIGNED_SEGMENT) |
           (reader->file.number & SIGNED_SEGMENT);
}

/* Whether the header's checksum is that of a valid record in another segment. */
static bool from_elsewhere(const struct oracle_reader *reader, const uint8_t *header)
{
    const uint64_t differs = *signature_kept(reader, header) ^ signature_of(reader, header);

    return differs != 0 && differs <= SIGNED_SEGMENT;
}

/* Calls record_verify, and caches a valid record. */
__attribute__((noinline)) OCTO_FLAT static bool record_learn(const struct oracle_reader *reader,
                                                             uint64_t place, const uint8_t *bytes,
                                                             uint64_t *entry_chain)
{
    if (!record_verify(reader, place, bytes, entry_chain))
        return false;
    *signature_kept(reader, bytes) = signature_of(reader, bytes);
    if (length_of(bytes) > KEPT_BYTES)
        return true;
    const size_t number = kept_number(bytes);
    struct kept_record *kept = &reader->verified->records[number];
    reader->verified->places[number] = place;
    kept->entry_chain = *entry_chain;
    memcpy(kept->bytes, bytes, length_of(bytes));
    return true;
}

/* Like record_verify, but it tries the cache first. */
static bool record_valid(const struct oracle_reader *reader, uint64_t place, const uint8_t *bytes,
                         uint64_t *entry_chain)
{
    const size_t number = kept_number(bytes);
    const struct kept_record *kept = &reader->verified->records[number];

    if (reader->verified->places[number] != place || length_of(kept->bytes) != length_of(bytes))
        return !from_elsewhere(reader, bytes) && record_learn(reader, place, bytes, entry_chain);
    *entry_chain = kept->entry_chain;
    return memcmp(kept->bytes, bytes, length_of(bytes)) == 0 ||
           record_learn(reader, place, bytes, entry_chain);
}

/* Returns all bytes of a record that may span sectors, or NULL if its header is invalid. */
__attribute__((noinline)) static const uint8_t *record_gather(struct oracle_reader *reader,
                                                              uint64_t at)
{
    const uint8_t *header = oracle_reader_bytes(reader, at, OCTO_RECORD_HEADER_BYTES);

    if (header == NULL || !header_valid(header))
        return NULL;
    const uint32_t size = octo_get_u32(header + 64);
    if (size > COMMAND_BYTES_MAX)
        return NULL;
    return oracle_reader_bytes(reader, at, OCTO_RECORD_HEADER_BYTES + (uint64_t)size);
}

bool oracle_record_read(struct oracle_reader *reader, uint64_t at, struct oracle_record *record)
{
    if (at >= reader->size)
        return false;
    /* Many calls look at padding. Records are aligned to 8: the magic lies in one sector. */
    const uint64_t in = at % SECTOR_BYTES;
    const uint8_t *bytes = sector_at(reader, at / SECTOR_BYTES) + in;
    if (octo_get_u32(bytes) != OCTO_RECORD_MAGIC)
        return false;
    if (in + OCTO_RECORD_HEADER_BYTES > SECTOR_BYTES || in + length_of(bytes) > SECTOR_BYTES)
        bytes = record_gather(reader, at);
    if (bytes == NULL)
        return false;
    record->place = octo_segment_place(reader->file.number, at);
    if (!record_valid(reader, record->place, bytes, &record->entry_chain))
        return false;
    record->type = bytes[5];
    record->sequence = octo_get_u64(bytes + 16);
    record->index = octo_get_u64(bytes + 24);
    record->term = octo_get_u64(bytes + 32);
    record->chain = octo_get_u64(bytes + 40);
    record->floor_term = octo_get_u64(bytes + 48);
    record->floor_index = octo_get_u64(bytes + 56);
    record->bytes = octo_align_up(length_of(bytes), 8);
    return true;
}

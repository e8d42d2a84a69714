/* Handles short and failed reads.
 *
 * A short read can happen anywhere, so only an empty read proves the end of the file. Mistaking a
 * short read for the end would drop acknowledged records.
 *
 * After a failure the reader requests less, down to one sector, because the data around an
 * unreadable sector is intact. If that sector fails repeatedly while the disk responds elsewhere,
 * it is returned as zeros, which the reader's owner treats as damage. */
#include "kernel/wal/wal_state.h"

#define INTO_BYTES_MIN 4096u /* smaller reads are not worth avoiding a copy */

void octo_wal_reader_start(struct wal_reader *reader, struct octo_file file, uint64_t offset,
                           uint8_t *buffer, uint32_t want)
{
    octo_assert(!reader->active);
    octo_assert(reader->op == 0);
    octo_assert(want > 0);
    *reader = (struct wal_reader){
        .file = file,
        .active = true,
        .want = want,
        .offset = offset,
        .buffer = buffer,
    };
}

void octo_wal_reader_list(struct wal_reader *reader, enum octo_file_kind kind, uint32_t from,
                          uint8_t *buffer, uint32_t want)
{
    octo_wal_reader_start(reader, (struct octo_file){.kind = (uint8_t)kind}, from, buffer, want);
    reader->list = true;
}

/* Returns the bytes still missing from the next sector. */
static uint32_t sector_rest(const struct octo_step *step, const struct wal_reader *reader)
{
    const uint32_t sector = step->config->sector_bytes;
    const uint64_t at = reader->offset + reader->have;

    return (uint32_t)octo_min_u64(sector - at % sector, reader->want - reader->have);
}

static struct octo_disk_op read_op(const struct octo_step *step, const struct wal_reader *reader)
{
    struct octo_disk_op op = {
        .kind = OCTO_DISK_READ,
        .file = reader->file,
        .offset = reader->offset + reader->have,
        .length = reader->want - reader->have,
        .again = reader->again,
    };

    if (reader->list) {
        op.kind = OCTO_DISK_LIST;
    } else if (reader->failures > 0) {
        const uint32_t sector = step->config->sector_bytes;
        const uint64_t part = op.length >> octo_min_u64(reader->failures, 31);
        const uint64_t end = octo_align_up(op.offset + octo_max_u64(part, 1), sector);
        op.length = (uint32_t)octo_min_u64(op.length, end - op.offset);
    } else if (op.length >= INTO_BYTES_MIN) {
        op.into = reader->buffer + reader->have;
    }
    return op;
}

void octo_wal_reader_drive(struct octo_step *step, struct wal_reader *reader)
{
    if (!reader->active || reader->op != 0)
        return;
    if (step->now < reader->retry_at) {
        octo_step_deadline(step, reader->retry_at);
        return;
    }
    struct octo_disk_op op = read_op(step, reader);
    reader->asked = op.length;
    if (reader->probing)
        op = octo_probe_op(step->config, &op, reader->probes.number);
    reader->op = octo_step_disk(step, &op);
}

/* Treats the next sector as damaged. */
static void sector_give_up(struct octo_step *step, struct wal_reader *reader)
{
    const uint32_t length = sector_rest(step, reader);

    octo_step_probe(step, OCTO_MARK_SECTOR_UNREADABLE);
    memset(reader->buffer + reader->have, 0, length);
    if (reader->unread != NULL)
        reader->unread[reader->have / step->config->sector_bytes] |= reader->mark;
    reader->have += length;
    reader->given++;
    reader->behind = true;
    reader->failures = 0;
    reader->retry_at = step->now;
    reader->active = reader->have < reader->want;
}

/* Whether the next sector was unreadable in the previous read of this window. */
static bool given_before(const struct octo_step *step, const struct wal_reader *reader)
{
    return reader->unread != NULL && (reader->unread[reader->have / step->config->sector_bytes] &
                                      reader->mark * WAL_UNREAD_BEFORE) != 0;
}

static void read_failed(struct octo_step *step, struct wal_reader *reader, enum octo_err err)
{
    octo_step_probe(step, OCTO_MARK_READ_FAILED);
    octo_wal_refused(step, err, reader->list ? OCTO_DISK_LIST : OCTO_DISK_READ,
                     (enum octo_file_kind)reader->file.kind);
    reader->retry_at = step->now + (reader->behind ? 0 : step->config->disk_retry_ns);
    reader->failures++;
    if (reader->list || reader->asked > sector_rest(step, reader))
        return;
    if (given_before(step, reader))
        sector_give_up(step, reader);
    else
        reader->probing =
            reader->failures >= (reader->behind ? OCTO_READ_FAILURES_NEXT : OCTO_READ_FAILURES_MAX);
}

void octo_wal_reader_completion(struct octo_step *step, struct wal_reader *reader,
                                const struct octo_event *event)
{
    const enum octo_err err = event->disk.result;

    octo_assert(reader->active);
    reader->op = 0;
    if (reader->probing) { /* if the probe fails, the sector is retried, and so on */
        reader->probing = false;
        if (octo_probe_condemns(&reader->probes, event))
            sector_give_up(step, reader);
        else if (!reader->probes.answered)
            reader->retry_at = step->now + step->config->disk_retry_ns;
        return;
    }
    if (err == OCTO_ERR_NOT_FOUND) {
        reader->missing = true;
        reader->ended = true;
        reader->active = false;
        return;
    }
    if (err != OCTO_ERR_OK) {
        read_failed(step, reader, err);
        return;
    }
    const uint32_t length = (uint32_t)octo_min_u64(event->disk.length, reader->asked);
    if (length > 0 && event->disk.data != reader->buffer + reader->have)
        memcpy(reader->buffer + reader->have, event->disk.data, length);
    reader->have += length;
    reader->failures = 0;
    reader->behind = false;
    reader->probes.answered = false;
    reader->ended = length == 0 || reader->list;
    reader->active = !reader->ended && reader->have < reader->want;
}

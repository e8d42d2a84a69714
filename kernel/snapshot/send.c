/* Reads snapshot chunks for peers: from the newest snapshot, or from the previous one if its
 * transfer is still in progress. */
#include "kernel/base/disk_probe.h"
#include "kernel/snapshot/queries.h"

void octo_snapshots_release(struct octo_snapshots *snapshots)
{
    snapshots->kept_over = true;
}

void octo_snapshots_need(struct octo_snapshots *snapshots, octo_time_ns until)
{
    snapshots->needed_until = until;
}

const struct octo_snapshot_file *octo_snapshots_of(const struct octo_snapshots *snapshots,
                                                   octo_index index)
{
    return index != 0 && index == octo_snapshots_kept(snapshots) ? &snapshots->kept
                                                                 : &snapshots->newest;
}

const struct octo_snapshot_file *octo_snapshots_find(const struct octo_snapshots *snapshots,
                                                     octo_index index, uint64_t content)
{
    const struct octo_snapshot_file *file = octo_snapshots_of(snapshots, index);

    return file->number != 0 && file->position.index == index && file->content == content ? file
                                                                                          : NULL;
}

void octo_snapshots_fetch(struct octo_snapshots *snapshots, struct octo_step *step, uint32_t slot,
                          octo_index index, uint64_t offset, uint64_t most)
{
    struct octo_snapshot_send *send = &snapshots->sends[slot - 1];
    const struct octo_snapshot_file *file = octo_snapshots_of(snapshots, index);

    octo_assert(slot >= 1);
    octo_assert(slot <= octo_config_slots(snapshots->config));
    octo_assert(file->number != 0);
    octo_assert(most > 0);
    if (send->op != 0 || offset >= file->bytes || step->now < send->again_at)
        return;
    most = octo_min_u64(most, snapshots->config->snapshot_chunk_bytes);
    const struct octo_disk_op op = {
        .kind = OCTO_DISK_READ,
        .file = octo_snapshot_name(file->number),
        .offset = offset,
        .length = (uint32_t)octo_min_u64(most, file->bytes - offset),
    };
    send->op = octo_step_disk(step, &op);
    send->offset = offset;
    send->length = op.length;
    send->number = file->number;
    snapshots->sent = true;
    snapshots->sent_at = step->now;
}

/* Whether the file's header is intact. A peer silently rejects a bad one, because it cannot tell a
 * corrupted file from an invalid message. */
static bool header_sound(const struct octo_snapshots *snapshots,
                         const struct octo_snapshot_file *file, const uint8_t *bytes)
{
    struct octo_snapshot_header header;

    return octo_snapshot_header_decode(bytes, snapshots->config->cluster_id, &header) ==
               OCTO_ERR_OK &&
           octo_position_equal(&header.position, &file->position);
}

/* The file of this number, if it may still be sent; else NULL. */
static const struct octo_snapshot_file *file_of(const struct octo_snapshots *snapshots,
                                                uint32_t number)
{
    if (number == snapshots->newest.number)
        return &snapshots->newest;
    return number == snapshots->kept.number && !snapshots->kept_over ? &snapshots->kept : NULL;
}

bool octo_snapshot_send_completion(struct octo_snapshots *snapshots, struct octo_step *step,
                                   const struct octo_event *event)
{
    uint32_t at = 0;

    while (at < octo_config_slots(snapshots->config) && snapshots->sends[at].op != event->disk.id)
        at++;
    if (at == octo_config_slots(snapshots->config))
        return false;
    struct octo_snapshot_send *send = &snapshots->sends[at];
    send->op = 0;
    if (event->disk.result != OCTO_ERR_OK) { /* the peer is served again at the next heartbeat */
        send->again_at = step->now + snapshots->config->disk_retry_ns;
        octo_step_probe(step, OCTO_MARK_READ_FAILED);
        octo_snapshot_refused(step, event->disk.result, OCTO_DISK_READ);
        if (++send->failures == OCTO_READ_FAILURES_MAX) { /* the peer can never get it all */
            send->failures = 0;
            octo_snapshots_doubt(snapshots, step, send->number);
        }
        return true;
    }
    send->failures = 0;
    const uint32_t least = send->offset == 0 ? OCTO_SNAPSHOT_HEADER_BYTES : 1;
    const struct octo_snapshot_file *file = file_of(snapshots, send->number);
    if (file == NULL || event->disk.length < least)
        return true;
    if (send->offset == 0 && !header_sound(snapshots, file, event->disk.data)) {
        octo_snapshots_doubt(snapshots, step, send->number);
        return true;
    }
    const uint32_t size = (uint32_t)octo_min_u64(event->disk.length, send->length);
    snapshots->chunk = (struct octo_snapshot_chunk){
        .peer = at + 1,
        .position = file->position,
        .offset = send->offset,
        .bytes = event->disk.data,
        .size = size,
        .last = send->offset + size == file->bytes,
        .content = file->content,
        .file_bytes = file->bytes,
    };
    snapshots->chunk_read = true;
    snapshots->sent_at = step->now; /* A slow read must not use up the time for the answer. */
    return true;
}

bool octo_snapshot_being_read(const struct octo_snapshots *snapshots, uint32_t number)
{
    for (uint32_t i = 0; i < octo_config_slots(snapshots->config); i++) {
        if (snapshots->sends[i].op != 0 && snapshots->sends[i].number == number)
            return true;
    }
    return false;
}

void octo_snapshots_doubt(struct octo_snapshots *snapshots, struct octo_step *step, uint32_t number)
{
    octo_step_probe(step, OCTO_MARK_SNAPSHOT_DOUBTED);
    if (number == snapshots->newest.number)
        snapshots->doubted = number;
    else
        octo_snapshots_release(snapshots); /* there is a newer one to send */
}

bool octo_snapshots_sending(const struct octo_snapshots *snapshots, octo_time_ns now)
{
    return snapshots->sent && now - snapshots->sent_at < snapshots->config->election_timeout_ns;
}

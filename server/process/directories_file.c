#include "server/process/state.h"

static constexpr uint32_t MAGIC = 0x4454434f; /* "OCTD" */
static constexpr uint32_t AT_CHECKSUM = 8;
static constexpr uint32_t AT_OWN = 16;
static constexpr uint32_t AT_VOTERS = 24;
static constexpr uint32_t COPIES = 3;
/* Neither the kernel nor the file `commit` has an operation with this ID. */
static constexpr uint64_t OPERATION_ID = UINT64_MAX;

static_assert(AT_VOTERS + OCTO_NODES_MAX * OCTO_DIRECTORIES_ITEM_BYTES ==
              OCTO_DIRECTORIES_RECORD_BYTES);
static_assert((COPIES - 1) * OCTO_SERVER_SECTOR_BYTES + OCTO_DIRECTORIES_RECORD_BYTES ==
              OCTO_DIRECTORIES_FILE_BYTES);

/* ---- The format ------------------------------------------------------------------------------ */

static uint64_t checksum(const struct octo_config *config, const uint8_t *bytes)
{
    const uint64_t seed =
        octo_format_seed(config->cluster_id, config->node_id, OCTO_FILE_COMMIT, 1);

    return octo_hash(bytes + AT_OWN, OCTO_DIRECTORIES_RECORD_BYTES - AT_OWN,
                     seed ^ octo_get_u64(bytes));
}

void octo_directories_encode(const struct octo_config *config, const struct octo_directories *known,
                             uint8_t bytes[OCTO_DIRECTORIES_RECORD_BYTES])
{
    octo_put_u64(bytes, MAGIC);
    octo_put_u64(bytes + AT_OWN, known->own);
    for (size_t i = 0; i < OCTO_NODES_MAX; i++)
        octo_directory_item_put(bytes + AT_VOTERS + i * OCTO_DIRECTORIES_ITEM_BYTES,
                                known->voters[i]);
    octo_put_u64(bytes + AT_CHECKSUM, checksum(config, bytes));
}

/* Copy 1 is the newest. Copy 0 is never overwritten, so no crash can take the directory's number.
 */
void directories_file_load(struct octo_server *server, const uint8_t *bytes)
{
    struct octo_directories *known = &server->directories.known;

    *known = (struct octo_directories){.own = OCTO_DIRECTORY_UNNUMBERED};
    if (bytes == nullptr)
        return;
    /* The last save may have been cut short, or a copy may be damaged. */
    server->directories.file.unsaved =
        memcmp(bytes + OCTO_SERVER_SECTOR_BYTES, bytes + (size_t)2 * OCTO_SERVER_SECTOR_BYTES,
               OCTO_DIRECTORIES_RECORD_BYTES) != 0;
    for (size_t copy = 1; copy <= COPIES; copy++) {
        const uint8_t *const at = bytes + copy % COPIES * OCTO_SERVER_SECTOR_BYTES;
        if (octo_get_u64(at) != MAGIC ||
            octo_get_u64(at + AT_CHECKSUM) != checksum(&server->kernel.config, at))
            continue;
        known->own = octo_get_u64(at + AT_OWN);
        for (size_t i = 0; i < OCTO_NODES_MAX; i++)
            known->voters[i] =
                octo_directory_item_get(at + AT_VOTERS + i * OCTO_DIRECTORIES_ITEM_BYTES);
        return;
    }
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static void submit(struct octo_server *server, enum octo_disk_kind kind)
{
    struct directories_file *file = &server->directories.file;
    struct octo_disk_op op = {
        .id = OPERATION_ID, .kind = (uint8_t)kind, .file = OCTO_DIRECTORIES_FILE};

    if (kind == OCTO_DISK_WRITE) {
        op.offset = (uint64_t)++file->copy * OCTO_SERVER_SECTOR_BYTES;
        op.data = file->bytes;
        op.length = sizeof file->bytes;
    }
    file->doing = kind;
    if (server->kernel.disk_pending++ == 0)
        server->diagnostics.disk_active = server->now;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_DISK, .disk = &op});
}

/* Only a kernel that is ready has verified that the directory is this node's. */
octo_time_ns directories_file_deadline(const struct octo_server *server)
{
    const struct directories_file *file = &server->directories.file;

    return file->unsaved && file->doing == OCTO_DISK_NONE && server_kernel_ready(server) &&
                   !server->lifecycle.stopping
               ? file->save_at
               : OCTO_NEVER;
}

/* A directory of an earlier release lacks the file. The sync of its name is left to the kernel,
 * because a failed one would also drop the kernel's new names. */
void directories_file_iteration(struct octo_server *server)
{
    struct directories_file *file = &server->directories.file;

    if (server->now < directories_file_deadline(server))
        return;
    octo_directories_encode(&server->kernel.config, &server->directories.known, file->bytes);
    file->unsaved = false;
    file->copy = 0;
    submit(server, OCTO_DISK_CREATE);
}

bool directories_file_completed(struct octo_server *server, const struct octo_event *completion)
{
    struct directories_file *file = &server->directories.file;
    const enum octo_disk_kind done = file->doing;

    if (completion->disk.id != OPERATION_ID)
        return false;
    octo_assert(done != OCTO_DISK_NONE);
    file->doing = OCTO_DISK_NONE;
    if (completion->disk.result != OCTO_ERR_OK || !server_kernel_runs(server) ||
        (done == OCTO_DISK_WRITE && completion->disk.length < sizeof file->bytes)) {
        file->unsaved = true;
        file->save_at = server->now + server->kernel.config.election_timeout_ns;
    } else if (done == OCTO_DISK_WRITE) {
        submit(server, OCTO_DISK_SYNC);
    } else if (file->copy < COPIES - 1) {
        submit(server, OCTO_DISK_WRITE);
    }
    return true;
}

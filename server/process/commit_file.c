#include "server/process/state.h"

#define OPERATION_ID (1ull << 63) /* The kernel's operations never have this bit. */

static bool halt_lasts(enum octo_err halt)
{
    return halt == OCTO_ERR_ROLLED_BACK || halt == OCTO_ERR_COMMIT_CONFLICT ||
           halt == OCTO_ERR_DIVERGED;
}

/* ---- The format ------------------------------------------------------------------------------ */

static uint64_t checksum(const struct octo_config *config, const uint8_t *bytes)
{
    const uint64_t seed =
        octo_format_seed(config->cluster_id, config->node_id, OCTO_FILE_COMMIT, 0);

    return octo_hash(bytes + 16, OCTO_COMMIT_FILE_BYTES - 16, seed ^ octo_get_u64(bytes));
}

void commit_file_encode(const struct octo_config *config, const struct octo_commit_record *record,
                        uint8_t *bytes)
{
    octo_put_u32(bytes, OCTO_COMMIT_FILE_MAGIC);
    octo_put_u32(bytes + 4, OCTO_COMMIT_FILE_VERSION);
    octo_put_u64(bytes + 16, record->index);
    octo_put_u64(bytes + 24, record->chain);
    octo_put_u64(bytes + 32, record->term);
    octo_put_u64(bytes + 40, (uint64_t) - (int64_t)record->halt);
    octo_put_u64(bytes + 48, record->halt_index);
    octo_put_u64(bytes + 56, record->halt_version);
    octo_put_u64(bytes + 8, checksum(config, bytes));
}

/* Another version of the code may be the remedy, and its digests will be compared too. */
static void divergence_review(struct octo_server *server)
{
    struct server_commit_file *file = &server->commit_file;

    if (digest_stops(&server->options, DIGEST_NEWER) &&
        file->saved.halt_version == server->machine->version)
        return;
    server_log(
        server, OCTO_SHIM_WARNING, "diverged-earlier",
        "index=%llu version=%u why=\"the node had stopped, and starts because digest-check or "
        "the state machine's version has changed\"",
        (unsigned long long)file->saved.halt_index, file->saved.halt_version);
    file->saved.halt = OCTO_ERR_OK;
    file->lifted = true;
}

struct octo_commit_record commit_file_decode(const struct octo_config *config, const uint8_t *bytes)
{
    if (bytes == NULL || octo_get_u32(bytes) != OCTO_COMMIT_FILE_MAGIC ||
        octo_get_u32(bytes + 4) != OCTO_COMMIT_FILE_VERSION ||
        octo_get_u64(bytes + 8) != checksum(config, bytes))
        return (struct octo_commit_record){};
    const enum octo_err halt = (enum octo_err) - (int)octo_get_u16(bytes + 40);
    return (struct octo_commit_record){.index = octo_get_u64(bytes + 16),
                                       .chain = octo_get_u64(bytes + 24),
                                       .term = octo_get_u64(bytes + 32),
                                       .halt = halt_lasts(halt) ? halt : OCTO_ERR_OK,
                                       .halt_index = octo_get_u64(bytes + 48),
                                       .halt_version = octo_get_u32(bytes + 56)};
}

void commit_file_load(struct octo_server *server, const uint8_t *bytes)
{
    struct server_commit_file *file = &server->commit_file;

    octo_assert(file->doing == OCTO_DISK_NONE);
    *file = (struct server_commit_file){.saved = commit_file_decode(&server->kernel.config, bytes)};
    if (file->saved.halt == OCTO_ERR_DIVERGED)
        divergence_review(server);
}

/* ---- When to save ---------------------------------------------------------------------------- */

bool commit_file_halt_unsaved(const struct octo_server *server)
{
    return halt_lasts(server->kernel.halted) && server->commit_file.saved.halt == OCTO_ERR_OK;
}

/* The next boot takes an entry that it does not find for a loss. */
static octo_index index_to_save(const struct octo_server *server)
{
    const struct octo_node_view *view = &server->kernel.view;

    return octo_min_u64(view->commit, view->durable);
}

/* A halt is saved with a sync of the directory. That waits for the kernel's operations, because a
 * failed sync would also drop the names that they make. */
static bool save_wanted(const struct octo_server *server)
{
    const struct server_commit_file *file = &server->commit_file;

    if (file->doing != OCTO_DISK_NONE)
        return false;
    if (commit_file_halt_unsaved(server))
        return server->kernel.disk_pending == 0;
    return server_kernel_runs(server) && file->commit_term != 0 &&
           index_to_save(server) + file->lifted > file->saved.index &&
           index_to_save(server) >= server->kernel.view.base;
}

octo_time_ns commit_file_deadline(const struct octo_server *server)
{
    return save_wanted(server) ? server->commit_file.save_at : OCTO_NEVER;
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static void submit(struct octo_server *server, enum octo_disk_kind kind)
{
    struct server_commit_file *file = &server->commit_file;
    struct octo_disk_op op = {.id = OPERATION_ID | ++file->operations, .kind = (uint8_t)kind};

    /* The directory is open only while there is a kernel. */
    octo_assert(server->kernel.node != NULL);
    if (kind != OCTO_DISK_DIR_SYNC)
        op.file.kind = OCTO_FILE_COMMIT;
    if (kind == OCTO_DISK_WRITE) {
        op.data = file->bytes;
        op.length = sizeof file->bytes;
    }
    file->doing = kind;
    server->kernel.disk_pending++;
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_DISK, .disk = &op});
}

static struct octo_commit_record record_to_save(const struct octo_server *server)
{
    const struct server_commit_file *file = &server->commit_file;
    struct octo_commit_record record = file->saved;
    struct octo_entry entry = {.chain = server->kernel.view.base_chain};

    if (commit_file_halt_unsaved(server)) {
        record.halt = server->kernel.halted;
        record.halt_index = server->digests.index;
        record.halt_version = server->machine->version;
        return record;
    }
    record.index = index_to_save(server);
    octo_assert(record.index >= file->saved.index);
    const bool found = octo_node_entry(server->kernel.node, record.index, &entry);
    octo_assert(found || record.index == server->kernel.view.base);
    record.chain = entry.chain;
    octo_assert(file->commit_term != 0);
    record.term = file->commit_term;
    return record;
}

void commit_file_flush(struct octo_server *server)
{
    struct server_commit_file *file = &server->commit_file;

    if (!save_wanted(server))
        return;
    /* A write in flight would still use `bytes`. */
    octo_assert(file->doing == OCTO_DISK_NONE);
    file->saving = record_to_save(server);
    commit_file_encode(&server->kernel.config, &file->saving, file->bytes);
    /* CREATE also restores a name that a failed sync of the directory has dropped. */
    submit(server,
           file->created && file->saving.halt == OCTO_ERR_OK ? OCTO_DISK_WRITE : OCTO_DISK_CREATE);
}

void commit_file_iteration(struct octo_server *server)
{
    octo_assert(server->commit_file.doing == OCTO_DISK_NONE || server->kernel.disk_pending > 0);
    if (server->now >= server->commit_file.save_at)
        commit_file_flush(server);
}

/* A failed save is repeated after the pause, but it does not delay a shutdown. */
static void save_end(struct octo_server *server, enum octo_err result)
{
    struct server_commit_file *file = &server->commit_file;

    file->doing = OCTO_DISK_NONE;
    file->created = result == OCTO_ERR_OK;
    if (result == OCTO_ERR_OK || server->lifecycle.stopping) {
        file->saved = file->saving;
        file->lifted = false;
    }
    file->save_at = server->now + server->kernel.config.election_timeout_ns;
    if (result != OCTO_ERR_OK)
        server_log(server, file->saving.halt != OCTO_ERR_OK ? OCTO_SHIM_ERROR : OCTO_SHIM_DEBUG,
                   "commit-not-saved", "error=\"%s\"", octo_err_text(result));
}

bool commit_file_completed(struct octo_server *server, const struct octo_event *completion)
{
    const struct server_commit_file *file = &server->commit_file;

    if ((completion->disk.id & OPERATION_ID) == 0)
        return false;
    octo_assert(file->doing != OCTO_DISK_NONE);
    octo_assert(completion->disk.id == (OPERATION_ID | file->operations));
    if (completion->disk.result != OCTO_ERR_OK)
        save_end(server, completion->disk.result);
    else if (file->doing == OCTO_DISK_CREATE)
        submit(server, OCTO_DISK_WRITE);
    else if (file->doing == OCTO_DISK_WRITE && completion->disk.length < sizeof file->bytes)
        save_end(server, OCTO_ERR_IO);
    else if (file->doing == OCTO_DISK_WRITE)
        submit(server, OCTO_DISK_SYNC);
    else if (file->doing == OCTO_DISK_SYNC && file->saving.halt != OCTO_ERR_OK)
        submit(server, OCTO_DISK_DIR_SYNC);
    else
        save_end(server, OCTO_ERR_OK);
    return true;
}

/* The production configuration, for real and simulated servers. */
#include "server/process/options.h"
#include "server/server.h"

#define MIB (1024u * 1024u)
#define GIB (1024u * MIB)

#define LOG_BYTES (256u * MIB) /* The log grows in these steps, up to the size of the memory. */

/* A message needs this many bytes in addition to a command (kernel/config.h). */
#define MESSAGE_EXTRA 512u
#define HEARTBEATS    5u /* With this many heartbeats per election timeout, two may be lost. */

#define DIGEST_TIMEOUTS 10u /* Digests are compared once in this many election timeouts. */

/* A longer default would let the sessions of a killed node fill the table. A session must outlast
 * the retries of a request, so the default grows with a very long request timeout. */
#define SESSION_TIMEOUT_MS 30000u
#define SESSION_TIMEOUTS   3u

static octo_time_ns session_timeout_ns(const struct octo_shim_options *options)
{
    if (options->session_timeout_ms != 0)
        return options->session_timeout_ms * OCTO_MS;
    return octo_max_u64(SESSION_TIMEOUT_MS,
                        (uint64_t)SESSION_TIMEOUTS * options->request_timeout_ms) *
           OCTO_MS;
}

static struct octo_config kernel_sizes(const struct octo_shim_options *options)
{
    const uint64_t memory = octo_align_up(options->memory_bytes, OCTO_SERVER_SECTOR_BYTES);
    const uint32_t growth = (uint32_t)((memory + LOG_BYTES - 1) / LOG_BYTES);
    /* The cluster has one limit for commands and results (kernel/limits.h). */
    const uint32_t command =
        (uint32_t)octo_max_u64(options->request_bytes_max, options->reply_bytes_max) +
        OCTO_COMMAND_EXTRA_BYTES;
    const uint32_t flush = (uint32_t)octo_align_up(command, OCTO_SERVER_SECTOR_BYTES) + MIB;
    struct octo_limits limits;

    octo_limits_memory_set(&limits, memory);
    return (struct octo_config){
        .election_timeout_ns = options->election_timeout_ms * OCTO_MS,
        .heartbeat_ns = options->election_timeout_ms * OCTO_MS / HEARTBEATS,
        .disk_retry_ns = 100 * OCTO_MS,
        .command_bytes_max = command,
        .message_bytes_max = (uint32_t)octo_max_u64(command, MIB) + MESSAGE_EXTRA,
        .append_entries_max = 1024,
        .inflight_max = 8,
        .apply_max = 64,
        .apply_bytes_max = 4 * MIB,
        .apply_keys_max = 8192,
        .log_entries_max = 1u << 20,
        .log_bytes_max = (uint32_t)octo_max_u64(LOG_BYTES, 8ull * command),
        .flush_bytes_max = flush,
        .read_bytes = (uint32_t)octo_max_u64(flush, 4 * MIB),
        .batches_max = 4,
        .segment_bytes = 8 * MIB,
        .segments_max = 128 * (1 + growth),
        .log_growth = growth,
        .snapshot_entries = 1u << 19,
        .log_keep_entries = 1u << 16,
        .snapshot_chunk_bytes = 256 * 1024,
        .snapshot_reserve_bytes = (uint32_t)octo_min_u64(memory, GIB),
        .snapshot_write_bytes = MIB,
        .snapshot_window_bytes = 4 * MIB,
        .snapshot_log_bytes = 128 * MIB,
        .snapshot_frozen_bytes = 64 * MIB,
        .snapshot_sync_bytes = 8 * MIB,
        .snapshot_pause_ns = 8 * OCTO_MS,
        .release_bytes = 8 * MIB,
        .sessions_max = options->sessions_max,
        .result_bytes_max = command,
        .machine_memory_bytes = limits.machine_memory_bytes,
        .machine_memory_gib = limits.machine_memory_gib,
        .machine_memory_first =
            octo_shim_machine(options) == &octo_machine_kv ? 0 : OCTO_MACHINE_MEMORY_FIRST,
        .session_idle_ns = session_timeout_ns(options),
    };
}

struct octo_server_sizes octo_server_sizes(const struct octo_shim_options *options)
{
    const struct octo_shim_options filled = octo_shim_filled(options);
    const struct octo_config kernel = kernel_sizes(&filled);
    const uint64_t buffers = octo_min_u64(filled.memory_bytes, GIB);

    return (struct octo_server_sizes){
        .kernel = kernel,
        .client_command_bytes = filled.request_bytes_max + OCTO_COMMAND_EXTRA_BYTES,
        .forwarded_max = 65536,
        .forwarded_bytes_max = octo_max_u64(buffers, 4ull * kernel.command_bytes_max),
        .client_memory_bytes = octo_max_u64(buffers, 4 * filled.output_bytes_max),
        .spare_session_ns = OCTO_SECOND,
        .restart_pause_ns = OCTO_SECOND,
        .restart_pause_max_ns = 60 * OCTO_SECOND,
        .digest_interval_ns = DIGEST_TIMEOUTS * kernel.election_timeout_ns,
        .admin_timeout_least_ns = 10 * OCTO_SECOND,
        .authentication_ns = 10 * OCTO_SECOND,
    };
}

void octo_server_config(const struct octo_shim_options *options,
                        const struct octo_server_sizes *sizes, struct octo_config *config)
{
    const bool joins = options->joins || options->node_id > options->node_count;

    /* A size of 0 would switch these features off. */
    octo_assert(sizes->kernel.snapshot_write_bytes != 0);
    octo_assert(sizes->kernel.snapshot_window_bytes != 0);
    octo_assert(sizes->kernel.snapshot_log_bytes != 0);
    octo_assert(sizes->kernel.snapshot_frozen_bytes != 0);
    octo_assert(sizes->kernel.snapshot_sync_bytes != 0);
    octo_assert(sizes->kernel.snapshot_pause_ns != 0);
    octo_assert(sizes->kernel.release_bytes != 0);
    *config = sizes->kernel;
    config->cluster_id = options->cluster_id;
    config->node_id = options->node_id;
    config->node_count = joins ? 0 : options->node_count;
    config->priority = options->priority;
    config->never_leads = options->never_leads;
    config->lease_drift_ppm = options->lease_drift_ppm;
    config->defers_upgrade = options->defer_upgrade;

    config->members_max = OCTO_NODES_MAX;
    config->sector_bytes = OCTO_SERVER_SECTOR_BYTES;
    config->marker_lazy = false;
    config->pre_vote = true;
    config->check_quorum = true;
    config->limits_from_log = true;
    config->gathers = true;
    config->detects_rollback = true;
    config->versions = true;
    config->all_upgraded = false;
    config->batches_overlap = true;
}

void octo_shim_config(const struct octo_shim_options *options, struct octo_config *config)
{
    const struct octo_server_sizes sizes = octo_server_sizes(options);

    octo_server_config(options, &sizes, config);
}

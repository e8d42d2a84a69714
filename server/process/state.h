/* The state of a server, and the functions that its parts share. Private to server/. */
#ifndef OCTO_SERVER_PROCESS_STATE_H
#define OCTO_SERVER_PROCESS_STATE_H

#include "server/admin/commands.h"
#include "server/clients/calls.h"
#include "server/clients/redis.h"
#include "server/clients/waits.h"
#include "server/peers/connections.h"
#include "server/peers/directories.h"
#include "server/peers/membership.h"
#include "server/peers/names.h"
#include "server/peers/port.h"
#include "server/process/diagnostics.h"
#include "server/process/digests.h"
#include "server/process/commit_file.h"
#include "server/server.h"

/* The kernel's current incarnation. */
struct server_kernel {
    struct octo_config config;
    struct octo_node *node;     /* NULL while the directory is closed */
    struct octo_node_view view; /* as of the last step */
    enum octo_err halted;       /* OK while the kernel runs */
    octo_time_ns deadline;
    octo_time_ns booted;
    octo_index recalled; /* The file `commit` had this index at that time. */
    uint32_t disk_pending;
    void *block;
    size_t block_bytes;
    struct octo_effects effects;
};

struct server_lifecycle {
    bool started; /* A kernel has booted. */
    bool opening; /* An OPEN is in flight. */
    bool stopping, exited;
    bool removed; /* The server stops because it is no longer a member. */
    enum { HAND_OVER_DUE = 0, HAND_OVER_ASKED, HAND_OVER_ENDED } hand_over;
    octo_time_ns hand_over_at; /* The transfer is not requested again before this time. */
    octo_time_ns began;
    octo_time_ns stop_by;
    enum octo_err halt_reason; /* reason of the last halt; OK if there was none */
    octo_time_ns halt_wall;
    struct octo_unknown_format unknown; /* The last OPEN has found this. */
    uint32_t command_bytes;             /* Likewise: the size of the log's longest command. */
    octo_time_ns restart_at;            /* OCTO_NEVER unless a restart is due */
    octo_time_ns restart_pause;
    uint32_t restarts;
};

struct octo_server {
    struct octo_server_setup setup;
    struct octo_shim_options options; /* The defaults are filled in. */
    struct octo_server_sizes sizes;
    const struct octo_machine *machine;
    uint64_t random_draws;

    /* These belong to the current step. */
    octo_time_ns now, wall;
    struct octo_server_effects *effects;

    struct server_lifecycle lifecycle;
    struct server_kernel kernel;
    struct server_commit_file commit_file;
    struct octo_gateway *gateway;
    octo_time_ns gateway_due;
    uint32_t leader_guess; /* This slot is asked for the leader while the kernel cannot know it. */
    enum octo_err frame_sent; /* what the transport said to the gateway's latest frame */
    uint8_t *stale_result;    /* a buffer of kernel.config.result_bytes_max bytes */
    struct server_redis redis;
    struct server_waits waits;
    struct server_calls calls;
    struct server_peers peers;
    struct server_membership membership;
    struct server_directories directories;
    struct server_port port;
    struct server_name names[SERVER_NAMES];
    struct server_admin admin;
    struct server_diagnostics diagnostics;
    struct server_digests digests;
    struct octo_meter meter;
};

static inline void server_emit(const struct octo_server *server,
                               const struct octo_server_effect *effect)
{
    server->effects->emit(server->effects->context, effect);
}

/* server_command emits an effect that consists of its kind and a connection. */
static inline void server_command(const struct octo_server *server,
                                  enum octo_server_effect_kind kind, octo_connection connection)
{
    server_emit(server, &(struct octo_server_effect){.kind = kind, .connection = connection});
}

static inline void server_write(const struct octo_server *server, octo_connection connection,
                                const uint8_t *bytes, uint32_t size)
{
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_WRITE,
                                                     .connection = connection,
                                                     .write = {.bytes = bytes, .size = size}});
}

static inline octo_time_ns server_admin_timeout_ns(const struct octo_server *server)
{
    return octo_max_u64(server->options.request_timeout_ms * OCTO_MS,
                        server->sizes.admin_timeout_least_ns);
}

static inline uint32_t server_connection_index(octo_connection connection)
{
    return connection / OCTO_PORT_COUNT;
}

/* ---- server.c -------------------------------------------------------------------------------- */

/* server_random fills at most 64 bytes with values that derive from the setup's. */
void server_random(struct octo_server *server, void *bytes, size_t size);

/* server_has_kv returns true if the state machine is the key-value store. The simulator runs copies
 * of it that have other version numbers. */
static inline bool server_has_kv(const struct octo_server *server)
{
    return server->machine->name == octo_machine_kv.name &&
           server->machine->query == octo_machine_kv.query;
}

/* A read of a user's state machine begins with this many zero bytes, so that it cannot be mistaken
 * for the server's own read (server/admin/snapshots.h). */
static inline uint32_t server_read_prefix_bytes(const struct octo_server *server)
{
    return server_has_kv(server) ? 0 : OCTO_CALL_HEADROOM_BYTES;
}

/* server_state_outdated returns true while the state is older than before a restart. A kernel
 * starts from its snapshot, and applies its log only once it has a leader. The file `commit` may be
 * missing after a crash. */
static inline bool server_state_outdated(const struct server_kernel *kernel)
{
    return kernel->view.applied < kernel->recalled ||
           (kernel->view.applied == 0 && kernel->view.last != 0);
}

/* server_read_stale answers a read from the state that this node has, and returns false if it has
 * none. The result is valid until the next stale read. */
bool server_read_stale(struct octo_server *server, const uint8_t *command, uint32_t size,
                       struct octo_buffer *result) OCTO_MUST_USE;

/* ---- kernel.c -------------------------------------------------------------------------------- */

static inline bool server_kernel_runs(const struct octo_server *server)
{
    return server->kernel.node != NULL && server->kernel.halted == OCTO_ERR_OK;
}

static inline bool server_kernel_ready(const struct octo_server *server)
{
    return server_kernel_runs(server) && server->kernel.view.role != OCTO_ROLE_STARTING;
}

/* server_kernel_unused returns true while a kernel that is ready has had no term and no entry. */
static inline bool server_kernel_unused(const struct octo_server *server)
{
    return server->kernel.view.term == 0 && server->kernel.view.last == 0 &&
           server_kernel_ready(server);
}

/* server_kernel_boot starts an incarnation. It returns false if memory is exhausted. */
bool server_kernel_boot(struct octo_server *server,
                        struct octo_apply_record *applying) OCTO_MUST_USE;
/* server_kernel_release ends the incarnation, if there is one. No disk operation may use its
 * memory any more. */
void server_kernel_release(struct octo_server *server);
/* server_kernel_step delivers an event if the kernel runs, and executes the effects. */
void server_kernel_step(struct octo_server *server, struct octo_event *event);
void server_disk_done(struct octo_server *server, const struct octo_event *completion);
/* These two give empty results while the directory is closed. */
void server_kernel_report(const struct octo_server *server, struct octo_node_report *report);
void server_kernel_members(const struct octo_server *server, struct octo_members *members);

/* ---- iteration.c ----------------------------------------------------------------------------- */

/* server_iteration returns true if it should be called again at once. */
bool server_iteration(struct octo_server *server, bool host_busy);
octo_time_ns server_deadline(const struct octo_server *server);

/* ---- lifecycle.c ----------------------------------------------------------------------------- */

void server_start(struct octo_server *server);
void server_opened(struct octo_server *server, const struct octo_server_event *event);
void server_displaced(struct octo_server *server, const struct octo_server_event *event);
void server_exit(struct octo_server *server, enum octo_exit status, enum octo_err reason,
                 const char *why);
void server_stop(struct octo_server *server, const char *why);
/* server_shutdown_iteration stops a node that was removed, and makes a stopping leader hand over.
 * server_handed_over takes the kernel's result. */
void server_shutdown_iteration(struct octo_server *server);
void server_handed_over(struct octo_server *server, enum octo_err status);
/* server_lifecycle_iteration continues a shutdown or a restart. */
void server_lifecycle_iteration(struct octo_server *server, bool host_busy);
octo_time_ns server_lifecycle_deadline(const struct octo_server *server);

/* ---- log.c ----------------------------------------------------------------------------------- */

/* Text from outside must go through octo_log_quote. No key, password or value is ever logged. */
__attribute__((format(printf, 4, 5))) void server_log(const struct octo_server *server,
                                                      enum octo_shim_level level, const char *event,
                                                      const char *format, ...);
/* server_log_why logs an event whose only field is the quoted text `why`. */
void server_log_why(const struct octo_server *server, enum octo_shim_level level, const char *event,
                    const char *why);
void server_log_trace(const struct octo_server *server, const struct octo_trace *trace);

#endif

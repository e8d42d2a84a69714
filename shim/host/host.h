/* The real host of a server: it executes the server's effects with libuv and the POSIX disk, and
 * turns their results and system events into the server's events. Private to shim/. */
#ifndef OCTO_SHIM_HOST_HOST_H
#define OCTO_SHIM_HOST_HOST_H

#include "shim/host/lanes.h"
#include "shim/host/metrics_http.h"
#include "shim/host/resolver.h"
#include "shim/host/sockets.h"
#include "shim/host/udp.h"
#include "shim/shim.h"
#include "vfs/vfs.h"

/* These callbacks connect the program around the server. Each may be NULL. */
struct octo_host_program {
    void *context;
    /* This delivers the program's calls. It returns true while a shutdown has to wait. */
    bool (*iteration)(void *context);
    /* This takes the effects ANSWER, LEADER, APPLIED and STOPPING. */
    void (*effect)(void *context, const struct octo_server_effect *effect);
};

struct octo_host {
    struct octo_shim_options options; /* The defaults are filled in. */
    uv_loop_t loop;
    /* Set these two before octo_host_open. */
    struct octo_host_program program;
    struct octo_lane_handler lane_handlers[OCTO_LANE_COUNT];
    const char *sentinel_listen; /* This may be set as well: see octo_host_serve. */

    struct octo_server *server;
    struct octo_server_effects effects;
    bool open_wanted, listen_wanted; /* These effects are executed after the step. */
    struct octo_address listen_address;
    /* This copy of octo_server_peer is for other threads. The index is slot - 1. */
    _Atomic octo_node_id peers[OCTO_NODES_MAX];

    struct octo_posixdisk *disk;
    uv_poll_t *disk_poll;                             /* It frees itself when it is closed. */
    uint8_t commit_file[OCTO_COMMIT_FILE_BYTES];      /* The event OPENED points to this. */
    uint8_t directories[OCTO_DIRECTORIES_FILE_BYTES]; /* It also points to this. */
    struct octo_apply_record *applying; /* This is mapped while the directory is open, or NULL. */
    struct octo_unknown_format unknown; /* The event OPENED may point to this. */
    uv_timer_t disk_watch;
    uint32_t disk_pending;
    struct octo_sockets sockets;
    struct octo_certificate certificate;
    struct octo_udp *udp; /* This is NULL unless the node listens for QUIC. */
    struct octo_look_up *look_ups;
    struct octo_metrics *metrics; /* This is NULL if metrics are not served. */
    bool pid_written;

    uv_prepare_t iteration;
    uv_timer_t due, second, files_retry;
    octo_time_ns started;

    /* EXIT sets these. */
    bool ended;
    enum octo_exit status;
    enum octo_err reason;
    char why[OCTO_SHIM_WHY_BYTES];
};

/* octo_host_create returns NULL after an error. The caller keeps the strings of the options. */
struct octo_host *octo_host_create(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes) OCTO_MUST_USE;

/* octo_host_clients_fit returns clients_max, or less if the process may not open as many files. It
 * returns 0 if there are too few descriptors for a node. */
uint32_t octo_host_clients_fit(const struct octo_host *host, char *why, size_t why_bytes);

/* octo_host_open starts the server and opens its ports. The loop may then run until `ended` is set.
 * With a clients_max of 0, there is no port for clients. The errors are those of
 * octo_service_start. */
enum octo_err octo_host_open(struct octo_host *host, uint32_t clients_max, uint32_t calls_max,
                             char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_host_sentinel_check returns false if sentinel_listen is unusable with these options. */
bool octo_host_sentinel_check(const struct octo_host *host, const struct octo_shim_options *options,
                              char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_host_close closes all sockets and the directory. octo_host_free follows it. */
void octo_host_close(struct octo_host *host);
void octo_host_free(struct octo_host *host);

/* octo_host_step reads the clocks and steps the server. It then delivers the completions of the
 * effects that finished at once, and returns true if there were any. */
bool octo_host_step(struct octo_host *host, struct octo_server_event *event);
void octo_host_stop(struct octo_host *host, const char *why);

/* octo_host_iteration does the work that precedes each wait of the loop. */
void octo_host_iteration(struct octo_host *host);

/* octo_host_knows returns true if `id` is this node or a peer. Any thread may call it. */
bool octo_host_knows(const struct octo_host *host, octo_node_id id);

/* process.c. octo_host_serve is octo_shim_serve with a second port for clients, at which the node
 * plays a Sentinel's part. *sentinel_listen is like client_listen, or NULL for no such port. The
 * reader stores its new value there. */
int octo_host_serve(const struct octo_shim_options *options, const char *const *sentinel_listen,
                    octo_shim_reload *reader, void *context);

/* disk.c. octo_host_disk_open executes OPEN and fills the event OPENED. octo_host_disk_poll
 * delivers completions and returns false if there were none. octo_host_disk_close waits briefly for
 * the operations in flight, and leaves the disk open if some hang. */
void octo_host_disk_open(struct octo_host *host, struct octo_server_event *opened,
                         char why[OCTO_SHIM_WHY_BYTES]);
bool octo_host_disk_poll(struct octo_host *host);
void octo_host_disk_close(struct octo_host *host);

/* octo_host_system_metrics appends the metrics of the process and its file system. */
void octo_host_system_metrics(const struct octo_host *host, struct octo_buffer *out);

/* octo_host_key_file returns the path of the private key, which may be written to `path`. */
const char *octo_host_key_file(const struct octo_host *host, char path[PATH_MAX]);

#endif

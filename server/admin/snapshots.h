/* Snapshots on request, which contain every command that any node has acknowledged. Private to
 * server/.
 *
 * A linearizable read asks the leader how far it has applied. When this node has applied as much,
 * its kernel takes a snapshot. When that is durable, the request is answered.
 */
#ifndef OCTO_SERVER_ADMIN_SNAPSHOTS_H
#define OCTO_SERVER_ADMIN_SNAPSHOTS_H

#include "server/gateway/gateway.h"

#define ADMIN_SNAPSHOTS_MAX 8u

struct admin_snapshot {
    enum {
        ADMIN_SNAPSHOT_FREE = 0,
        ADMIN_SNAPSHOT_LOCATING, /* The read is in flight. */
        ADMIN_SNAPSHOT_SAVING,
        ADMIN_SNAPSHOT_FAILED, /* The next admin_snapshots_iteration reports `why`. */
    } stage;
    octo_gateway_client gateway_client;
    void *asker;
    octo_index index;      /* The snapshot must contain this entry. */
    octo_time_ns retry_at; /* 0 until the kernel has been asked */
    uint32_t failures;     /* number of snapshots that have failed meanwhile */
    octo_index applied;    /* while catching up: the applied index at the time `progressed` */
    octo_time_ns progressed;
    const char *why;
};

/* Zero this and set the first five members. */
struct admin_snapshots {
    struct octo_gateway *gateway; /* It needs a caller for each request. */
    octo_time_ns patience_ns;     /* A request fails if the node does not catch up for this long. */
    void *context;
    /* This asks the kernel for a snapshot of what it has applied. */
    void (*take)(void *context);
    /* The snapshot of `index` is durable. If `index` is 0, `why` says why there is none. */
    void (*done)(void *context, void *asker, octo_index index, const char *why);

    /* The applied index at which the kernel was last asked. Asking again would cost a second
     * snapshot, so that happens only after the owner has reset this to 0 for a new kernel. */
    octo_index asked;
    uint32_t count;
    struct admin_snapshot requests[ADMIN_SNAPSHOTS_MAX];
};

/* admin_snapshots_begin returns false if there are too many requests. `asker` is passed to
 * `done`. */
bool admin_snapshots_begin(struct admin_snapshots *all, octo_time_ns now,
                           void *asker) OCTO_MUST_USE;
void admin_snapshots_cancel(struct admin_snapshots *all, octo_time_ns now, const void *asker);

/* admin_snapshots_iteration calls `take` and `done`. */
void admin_snapshots_iteration(struct admin_snapshots *all, octo_time_ns now,
                               const struct octo_node_view *view);
octo_time_ns admin_snapshots_deadline(const struct admin_snapshots *all);

/* admin_snapshots_failed reports that the kernel could not write a snapshot. It will try again. */
void admin_snapshots_failed(struct admin_snapshots *all, enum octo_err error);

/* admin_snapshots_own returns true if a caller of the gateway is one of these requests. Its
 * outcome then goes to admin_snapshot_located. */
bool admin_snapshots_own(const struct admin_snapshots *all, const void *gateway_client);
void admin_snapshot_located(struct admin_snapshot *request, enum octo_fate fate,
                            const uint8_t *result, uint32_t size);

/* admin_snapshot_query answers the read in place of the state machine. It returns false if
 * the command is any other read. */
bool admin_snapshot_query(const uint8_t *command, uint32_t size, octo_index applied,
                          struct octo_buffer *result);

#endif

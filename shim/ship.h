/* This header transfers files and memory buffers between the nodes of your service. A transfer,
 * called a shipment, arrives completely or not at all.
 *
 *     static void offered(void *context, octo_shipment number, const struct octo_ship_offer *what)
 *     {
 *         const struct octo_ship_target target = {.path = "/var/lib/shop/images.tar"};
 *         err = octo_service_ship_accept(service, number, &target, done, NULL);
 *     }
 *     struct octo_ships_options ships = {.offered = offered};
 *     struct octo_service_options options = {.ships = &ships};     ...on every node...
 *
 *     const struct octo_ship_source source = {.to = 2, .name = "images", .path = "images.tar"};
 *     octo_service_ship(service, &source, done, NULL, &shipment);
 *
 * The outcome COMPLETE means that the receiver has an exact copy and has verified its BLAKE2b hash.
 * A shipment survives broken connections. If a restart of a node ends it, shipping the same content
 * again resumes the transfer. Shipments use separate connections and occupy the node's thread only
 * briefly at a time, so they do not delay heartbeats or requests.
 *
 * The functions in this header may be called from any thread at any time, including from callbacks.
 * Callbacks run like those of shim/service.h.
 */
#ifndef OCTO_SHIM_SHIP_H
#define OCTO_SHIM_SHIP_H

#include "kernel/ship/ship.h"

OCTO_C_BEGIN

struct octo_service;

/* The member `ships` of struct octo_service_options points to these options, which are copied. Any
 * member may be 0 or NULL. A node without these options neither sends nor receives shipments. */
struct octo_ships_options {
    void *context;
    /* offered is called when another node offers a shipment. Call octo_service_ship_accept or
     * octo_service_ship_refuse, now or later. *offer is valid until the callback returns, and its
     * name is NUL-terminated. If `offered` is NULL, offers are answered with NOBODY. */
    void (*offered)(void *context, octo_shipment shipment, const struct octo_ship_offer *offer);

    /* This limits the concurrent outgoing shipments (1 .. OCTO_SHIP_TABLE_MAX). 0 selects 8. */
    uint32_t sending_max;
    /* This limits the concurrent incoming shipments, with the same range and default. Further
     * offers wait. Each incoming shipment may use 4 MiB of memory. */
    uint32_t receiving_max;
    /* This limits the total send rate, in bytes per second. 0 means no limit. */
    uint64_t rate_bytes;
    /* A shipment ends when the other node has been silent for this long. The minimum is 1000, and 0
     * selects 60000. */
    uint32_t silence_ms;
};

/* This callback is called once when a shipment ends. For a complete shipment, `digest` is the
 * BLAKE2b-256 hash of the data and is valid until the callback returns. It is NULL for other
 * outcomes, and may be NULL on a sender that resumed after a restart (see octo_ship_event).
 * CANCELLED can also mean that this node is stopping. */
typedef void octo_service_shipped(void *context, octo_shipment shipment, enum octo_ship_end end,
                                  const uint8_t *digest);

/* The source of a shipment is the first of the following that is set:
 * - `path` names a file.
 * - `descriptor`, if it is not 0, is an open file. The caller may close it right after the call.
 * - `bytes` is a buffer, which must stay unchanged until `done` is called. */
struct octo_ship_source {
    octo_node_id to;
    /* The receiver sees this name, of up to OCTO_SHIP_NAME_MAX bytes. NULL means "". */
    const char *name;
    uint64_t tag; /* The receiver also sees this arbitrary number. */
    const char *path;
    int descriptor;
    const void *bytes;
    uint64_t size; /* This is the size of `bytes`. A file is sent with its current size. */
};

/* octo_service_ship starts a shipment. If a file changes during the transfer, the shipment ends as
 * UNREADABLE. After an error, no shipment was started, and `done` is not called. The errors are:
 * - RANGE: the target is unknown or is this node, the name is too long, or the source is not a
 *   regular file.
 * - NOT_FOUND, IO: the file cannot be opened.
 * - FULL: sending_max shipments are in progress, or memory is exhausted.
 * - NOT_READY: the node is stopping, or was started without `ships`. */
enum octo_err octo_service_ship(struct octo_service *service, const struct octo_ship_source *source,
                                octo_service_shipped *done, void *context,
                                octo_shipment *shipment) OCTO_MUST_USE;

/* The target of a shipment is a file, or a buffer that must stay valid until `done` is called.
 *
 * A file is written to "PATH.part" and is renamed to `path` once it is durable and its hash
 * matches. Until then, an existing file at `path` is untouched. The partial file is kept if the
 * other node goes silent or this node stops, and shipping the same content again resumes from it.
 * After any other outcome, it is removed. The file has mode 0600, which `done` may change.
 */
struct octo_ship_target {
    const char *path;
    void *bytes;       /* This buffer is used if `path` is NULL. */
    uint64_t capacity; /* This is the size of `bytes`. */
};

/* octo_service_ship_accept accepts an offered shipment. It returns STALE if the shipment has ended
 * or was already accepted. After any of the following errors, the offer stays open:
 * - RANGE: the shipment is larger than `capacity`.
 * - NOT_FOUND, IO: the directory of the file is missing or unusable.
 * - NO_SPACE: the disk is full.
 * - LOCKED: another shipment is being written to the same path. */
enum octo_err octo_service_ship_accept(struct octo_service *service, octo_shipment shipment,
                                       const struct octo_ship_target *target,
                                       octo_service_shipped *done, void *context) OCTO_MUST_USE;
/* octo_service_ship_refuse refuses an offered shipment. */
void octo_service_ship_refuse(struct octo_service *service, octo_shipment shipment);

/* octo_service_ship_cancel cancels an outgoing or incoming shipment, and its `done` is called
 * afterwards. It has no effect on a shipment that has ended. */
void octo_service_ship_cancel(struct octo_service *service, octo_shipment shipment);

/* octo_service_ship_progress sets *taken to the bytes that the receiver has, and *size to the
 * total. It returns false if the shipment has ended. */
bool octo_service_ship_progress(struct octo_service *service, octo_shipment shipment,
                                uint64_t *taken, uint64_t *size);

OCTO_C_END

#endif

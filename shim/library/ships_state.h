/* The state of shipments, shared by the program's threads and the loop. Private to ships.c and
 * ship_orders.c.
 *
 * A *cargo* is a shipment as the program sees it, from octo_service_ship or `offered` until
 * `done`. */
#ifndef OCTO_SHIM_LIBRARY_SHIPS_STATE_H
#define OCTO_SHIM_LIBRARY_SHIPS_STATE_H

#include "shim/library/ship_file.h"
#include "shim/library/ships.h"
#include "shim/system/worker.h"

#include <pthread.h>

enum cargo_state {
    CARGO_OFFERED = 1, /* incoming: the program must accept or refuse it */
    CARGO_ORDERED,     /* the loop must start it */
    CARGO_GOES,
    CARGO_CLOSES, /* ended; its file is being closed */
};

struct cargo {
    struct cargo *next;
    octo_shipment number; /* the program's ID for it */
    octo_shipment inner;  /* octo_ship's ID for it; 0: none yet */
    enum cargo_state state;
    bool receives, to_decline, to_stop;
    bool opens; /* another thread is opening its file, and frees the cargo if it ends meanwhile */
    struct octo_ship_offer offer;
    char name[OCTO_SHIP_NAME_MAX + 1];
    const uint8_t *source;
    uint8_t *target;
    bool has_file;
    struct ship_file file;
    uint64_t taken;
    octo_service_shipped *done;
    void *context;
    enum octo_ship_end end;
    bool digested;
    uint8_t digest[OCTO_SHIP_DIGEST_BYTES];
};

struct octo_ships {
    struct octo_service *service;
    struct octo_host *host;
    struct octo_ships_options options;
    void *block;
    struct octo_ship *ship;
    struct octo_worker *reader, *writer;           /* for outgoing and for incoming files */
    struct cargo *places[2 * OCTO_SHIP_TABLE_MAX]; /* indexed by octo_ship_place */
    bool more;                                     /* the last iteration left work undone */
    bool hangs; /* a worker has not stopped, and still uses this state */

    /* The lock protects the following fields, and the cargoes except for fields that only the loop
     * uses. */
    pthread_mutex_t lock;
    struct cargo *cargoes;
    octo_shipment numbers;
    uint32_t sending;
    bool ordered, closed;
};

/* ship_orders.c: cargo_make returns NULL if there is no memory. cargo_add assigns the cargo's
 * number. Call cargo_add and cargo_remove under the lock. */
struct cargo *cargo_make(const struct octo_ship_offer *offer) OCTO_MUST_USE;
void cargo_add(struct octo_ships *ships, struct cargo *cargo);
void cargo_remove(struct octo_ships *ships, const struct cargo *cargo);

#endif

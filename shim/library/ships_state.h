/* Shipments from the inside: what the program's threads and the loop share. Private to ships.c and
 * ship_orders.c.
 *
 * A *cargo* is a shipment as the program sees it, from octo_service_ship or `offered` until `done`.
 */
#ifndef OCTO_SHIM_LIBRARY_SHIPS_STATE_H
#define OCTO_SHIM_LIBRARY_SHIPS_STATE_H

#include "shim/library/ship_file.h"
#include "shim/library/ships.h"
#include "shim/system/worker.h"

#include <pthread.h>

enum cargo_state {
    CARGO_OFFERED = 1, /* received: the program has to say */
    CARGO_ORDERED,     /* the loop has to begin it */
    CARGO_GOES,
    CARGO_CLOSES, /* over; its file is being closed */
};

struct cargo {
    struct cargo *next;
    octo_shipment number; /* the program's */
    octo_shipment inner;  /* octo_ship's; 0: not yet */
    enum cargo_state state;
    bool receives, to_decline, to_stop;
    bool opens; /* another thread opens its file, and then sees to what became of it */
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
    struct octo_worker *reader, *writer;           /* what is sent; what is received */
    struct cargo *places[2 * OCTO_SHIP_TABLE_MAX]; /* by octo_ship's */
    bool more;                                     /* the last turn did not end */
    bool hangs;                                    /* a thread has not ended, and uses all this */

    pthread_mutex_t lock; /* for what follows, and cargoes but for what only the loop needs */
    struct cargo *cargoes;
    octo_shipment numbers;
    uint32_t sending;
    bool ordered, closed;
};

/* ship_orders.c. cargo_make: NULL: no memory. cargo_add gives it its number. It and
 * cargo_remove are called under the lock. */
struct cargo *cargo_make(const struct octo_ship_offer *offer) OCTO_MUST_USE;
void cargo_add(struct octo_ships *ships, struct cargo *cargo);
void cargo_remove(struct octo_ships *ships, const struct cargo *cargo);

#endif

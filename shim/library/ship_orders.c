/* The program's calls for shipments, from any thread. The loop acts on them in its next
 * iteration. */
#include "shim/library/ships_state.h"

#include <stdlib.h>

/* Under the lock. */
static void order(struct octo_ships *ships)
{
    if (!ships->ordered)
        octo_service_wake(ships->service);
    ships->ordered = true;
}

/* ---- Cargoes --------------------------------------------------------------------------------- */

/* Returns NULL if the shipment has ended. The caller holds the lock. */
static struct cargo *cargo_find(const struct octo_ships *ships, octo_shipment number)
{
    struct cargo *cargo = ships->cargoes;

    while (cargo != NULL && cargo->number != number)
        cargo = cargo->next;
    return cargo;
}

/* Under the lock. */
void cargo_add(struct octo_ships *ships, struct cargo *cargo)
{
    cargo->number = ++ships->numbers;
    cargo->next = ships->cargoes;
    ships->cargoes = cargo;
}

struct cargo *cargo_make(const struct octo_ship_offer *offer)
{
    struct cargo *const cargo = calloc(1, sizeof *cargo);

    if (cargo == NULL)
        return NULL;
    cargo->offer = *offer;
    if (offer->name_bytes > 0)
        memcpy(cargo->name, offer->name, offer->name_bytes);
    cargo->offer.name = (const uint8_t *)cargo->name;
    return cargo;
}

/* Under the lock. */
void cargo_remove(struct octo_ships *ships, const struct cargo *cargo)
{
    struct cargo **at = &ships->cargoes;

    while (*at != cargo)
        at = &(*at)->next;
    *at = cargo->next;
}

/* ---- From any thread ------------------------------------------------------------------------- */

static enum octo_err source_open(const struct octo_ships *ships,
                                 const struct octo_ship_source *source, struct cargo **made)
{
    const char *name = source->name == NULL ? "" : source->name;
    struct octo_ship_offer offer = {.node = source->to,
                                    .name = (const uint8_t *)name,
                                    .tag = source->tag,
                                    .size = source->size};
    struct ship_file file = {.descriptor = -1};
    const bool is_file = source->path != NULL || source->descriptor != 0;

    if (!octo_host_knows(ships->host, source->to) || source->to == ships->host->options.node_id ||
        strlen(name) > OCTO_SHIP_NAME_MAX || source->size > OCTO_SHIP_SIZE_MAX)
        return OCTO_ERR_RANGE;
    offer.name_bytes = (uint32_t)strlen(name);
    if (is_file) {
        const enum octo_err err = ship_file_open(&file, source->path, source->descriptor);
        if (err != OCTO_ERR_OK)
            return err;
        offer.size = file.size;
        offer.version = file.version;
    }
    struct cargo *const cargo = cargo_make(&offer);
    if (cargo == NULL) {
        ship_file_close(&file, false);
        return OCTO_ERR_FULL;
    }
    cargo->has_file = is_file;
    cargo->file = file;
    cargo->source = source->bytes;
    *made = cargo;
    return OCTO_ERR_OK;
}

enum octo_err octo_service_ship(struct octo_service *service, const struct octo_ship_source *source,
                                octo_service_shipped *done, void *context, octo_shipment *shipment)
{
    struct octo_ships *const ships = octo_service_lane_handler(service, OCTO_LANE_SHIP);
    struct cargo *cargo = NULL;

    *shipment = 0;
    if (ships == NULL)
        return OCTO_ERR_NOT_READY;
    enum octo_err err = source_open(ships, source, &cargo);
    if (err != OCTO_ERR_OK)
        return err;
    cargo->done = done;
    cargo->context = context;
    cargo->state = CARGO_ORDERED;
    pthread_mutex_lock(&ships->lock);
    if (ships->closed)
        err = OCTO_ERR_NOT_READY;
    else if (ships->sending == ships->options.sending_max)
        err = OCTO_ERR_FULL;
    if (err == OCTO_ERR_OK) {
        ships->sending++;
        cargo_add(ships, cargo);
        *shipment = cargo->number;
        order(ships);
    }
    pthread_mutex_unlock(&ships->lock);
    if (err != OCTO_ERR_OK) {
        ship_file_close(&cargo->file, false);
        free(cargo);
    }
    return err;
}

/* The caller holds the lock, which is released while the file is opened. */
static enum octo_err target_open(struct octo_ships *ships, struct cargo *cargo, const char *path)
{
    struct ship_file file;

    cargo->opens = true;
    pthread_mutex_unlock(&ships->lock);
    enum octo_err err = ship_file_make(&file, path, &cargo->offer);
    pthread_mutex_lock(&ships->lock);
    cargo->opens = false;
    if (cargo->state == CARGO_CLOSES || ships->closed) { /* it has ended meanwhile */
        if (err == OCTO_ERR_OK)
            ship_file_close(&file, file.durable > 0);
        cargo_remove(ships, cargo);
        free(cargo);
        return OCTO_ERR_STALE;
    }
    cargo->has_file = err == OCTO_ERR_OK;
    if (cargo->has_file)
        cargo->file = file;
    return err;
}

enum octo_err octo_service_ship_accept(struct octo_service *service, octo_shipment shipment,
                                       const struct octo_ship_target *target,
                                       octo_service_shipped *done, void *context)
{
    struct octo_ships *const ships = octo_service_lane_handler(service, OCTO_LANE_SHIP);
    enum octo_err err = OCTO_ERR_OK;

    if (ships == NULL)
        return OCTO_ERR_STALE;
    pthread_mutex_lock(&ships->lock);
    struct cargo *const cargo = cargo_find(ships, shipment);
    if (cargo == NULL || cargo->state != CARGO_OFFERED || cargo->opens || ships->closed)
        err = OCTO_ERR_STALE;
    else if (target->path != NULL)
        err = target_open(ships, cargo, target->path);
    else if (cargo->offer.size > target->capacity)
        err = OCTO_ERR_RANGE;
    if (err == OCTO_ERR_OK) {
        cargo->target = target->bytes;
        cargo->done = done;
        cargo->context = context;
        cargo->state = CARGO_ORDERED;
        order(ships);
    }
    pthread_mutex_unlock(&ships->lock);
    return err;
}

static void end_order(struct octo_service *service, octo_shipment shipment, bool declines)
{
    struct octo_ships *const ships = octo_service_lane_handler(service, OCTO_LANE_SHIP);

    if (ships == NULL)
        return;
    pthread_mutex_lock(&ships->lock);
    struct cargo *const cargo = cargo_find(ships, shipment);
    if (cargo != NULL && !ships->closed) {
        cargo->to_decline = cargo->to_decline || declines;
        cargo->to_stop = cargo->to_stop || !declines;
        order(ships);
    }
    pthread_mutex_unlock(&ships->lock);
}

void octo_service_ship_refuse(struct octo_service *service, octo_shipment shipment)
{
    end_order(service, shipment, true);
}

void octo_service_ship_cancel(struct octo_service *service, octo_shipment shipment)
{
    end_order(service, shipment, false);
}

bool octo_service_ship_progress(struct octo_service *service, octo_shipment shipment,
                                uint64_t *taken, uint64_t *size)
{
    struct octo_ships *const ships = octo_service_lane_handler(service, OCTO_LANE_SHIP);

    *taken = *size = 0;
    if (ships == NULL)
        return false;
    pthread_mutex_lock(&ships->lock);
    const struct cargo *const cargo = cargo_find(ships, shipment);
    if (cargo != NULL) {
        *taken = cargo->taken;
        *size = cargo->offer.size;
    }
    pthread_mutex_unlock(&ships->lock);
    return cargo != NULL;
}

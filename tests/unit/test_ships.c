/* Bulk data between nodes within programs: every function of shim/ship.h, on real files and
 * sockets. */
#include "tests/unit/service_rig.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>

#define SIZE 3000000u

enum answer { ACCEPT = 0, TO_MEMORY, DECLINE, LATER };

/* One end of a shipment, or both: what callbacks have said. */
struct heard {
    struct octo_service *service; /* of the receiver */
    enum answer answer;
    struct octo_ship_target target;
    _Atomic octo_shipment offered;
    _Atomic enum octo_err err; /* of octo_service_ship_accept */
    _Atomic enum octo_ship_end sent, got;
    uint8_t sent_digest[OCTO_SHIP_DIGEST_BYTES], got_digest[OCTO_SHIP_DIGEST_BYTES];
};

static uint8_t bytes[SIZE], arrived[SIZE];

static void on_got(void *context, octo_shipment shipment, enum octo_ship_end end,
                   const uint8_t *digest)
{
    struct heard *heard = context;

    cr_assert_eq(shipment, heard->offered);
    cr_assert_eq(heard->got, OCTO_SHIP_END_NONE, "told twice");
    cr_assert_eq(digest != NULL, end == OCTO_SHIP_COMPLETE);
    if (digest != NULL)
        memcpy(heard->got_digest, digest, sizeof heard->got_digest);
    heard->got = end;
}

static void on_sent(void *context, octo_shipment shipment, enum octo_ship_end end,
                    const uint8_t *digest)
{
    struct heard *heard = context;

    cr_assert_neq(shipment, 0);
    cr_assert_eq(heard->sent, OCTO_SHIP_END_NONE, "told twice");
    if (digest != NULL)
        memcpy(heard->sent_digest, digest, sizeof heard->sent_digest);
    heard->sent = end;
}

static void on_offered(void *context, octo_shipment shipment, const struct octo_ship_offer *offer)
{
    struct heard *heard = context;

    cr_assert_str_eq((const char *)offer->name, "cargo");
    cr_assert_eq(offer->tag, 7);
    cr_assert_eq(offer->node, 1);
    heard->got = OCTO_SHIP_END_NONE;
    heard->offered = shipment;
    if (heard->answer == DECLINE)
        octo_service_ship_refuse(heard->service, shipment);
    else if (heard->answer != LATER)
        heard->err =
            octo_service_ship_accept(heard->service, shipment, &heard->target, on_got, heard);
}

static struct heard heard;
static struct octo_service *nodes_up[2];
static struct nodes nodes;

static void begin(uint64_t rate)
{
    const struct octo_ships_options ships = {
        .context = &heard, .offered = on_offered, .rate_bytes = rate, .silence_ms = 2000};
    const struct octo_service_options options = {.ships = &ships};

    nodes_make(&nodes, 2);
    for (uint32_t i = 0; i < SIZE; i++)
        bytes[i] = (uint8_t)(octo_mix(i / 8) >> (i % 8 * 8));
    /* The second one first: its offers come to a service that is known. */
    heard.service = nodes_up[1] = started(&nodes.options[1], &options);
    nodes_up[0] = started(&nodes.options[0], &options);
}

static void end(void)
{
    octo_service_free(nodes_up[0]);
    octo_service_free(nodes_up[1]);
    nodes_drop(&nodes);
}

static octo_shipment ship(const char *path, int descriptor)
{
    const struct octo_ship_source source = {.to = 2,
                                            .name = "cargo",
                                            .tag = 7,
                                            .path = path,
                                            .descriptor = descriptor,
                                            .bytes = bytes,
                                            .size = SIZE};
    octo_shipment shipment;

    heard.sent = OCTO_SHIP_END_NONE;
    heard.offered = 0;
    const enum octo_err err = octo_service_ship(nodes_up[0], &source, on_sent, &heard, &shipment);
    cr_assert_eq(err, OCTO_ERR_OK, "%s", octo_err_text(err));
    return shipment;
}

/* The sender may hear of it before the receiver's program does. */
static enum octo_ship_end sent(void)
{
    for (uint32_t i = 0; heard.sent == OCTO_SHIP_END_NONE ||
                         (heard.sent == OCTO_SHIP_COMPLETE && heard.got == OCTO_SHIP_END_NONE);
         i++) {
        cr_assert_lt(i, 30000, "it does not end");
        usleep(1000);
    }
    if (heard.sent == OCTO_SHIP_COMPLETE)
        cr_assert_arr_eq(heard.sent_digest, heard.got_digest, sizeof heard.got_digest);
    return heard.sent;
}

static uint32_t file_read(const char *path, uint8_t *space, uint32_t size)
{
    const int file = open(path, O_RDONLY);
    const ssize_t got = file < 0 ? 0 : read(file, space, size);

    close(file);
    return got < 0 ? 0 : (uint32_t)got;
}

static void file_write(const char *path, const uint8_t *from, uint32_t size)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

    cr_assert_eq(write(file, from, size), (ssize_t)size);
    close(file);
}

Test(ships, memory_and_files)
{
    char source[96], target[96], part[112];
    uint64_t taken, size;

    begin(0);
    heard.target = (struct octo_ship_target){.bytes = arrived, .capacity = SIZE};
    const octo_shipment shipment = ship(NULL, 0);
    cr_assert_eq(sent(), OCTO_SHIP_COMPLETE);
    cr_assert_arr_eq(arrived, bytes, SIZE);
    cr_assert_not(octo_service_ship_progress(nodes_up[0], shipment, &taken, &size));

    /* A file, by its path and by a descriptor that is closed at once, over one that was there. */
    snprintf(source, sizeof source, "%s/source", nodes.home);
    snprintf(target, sizeof target, "%s/target", nodes.home);
    snprintf(part, sizeof part, "%s.part", target);
    file_write(source, bytes, SIZE);
    file_write(target, (const uint8_t *)"before", 6);
    heard.target = (struct octo_ship_target){.path = target};
    for (uint32_t i = 0; i < 2; i++) {
        const int descriptor = open(source, O_RDONLY);
        /* Whoever holds a leftover that was not private gets nothing. */
        const int leftover = i == 0 ? open(part, O_RDONLY | O_CREAT, 0600) : -1;
        struct stat about;
        cr_assert(leftover < 0 || fchmod(leftover, 0666) == 0);
        ship(i == 0 ? source : NULL, descriptor);
        close(descriptor);
        cr_assert_eq(sent(), OCTO_SHIP_COMPLETE);
        memset(arrived, 0, SIZE);
        cr_assert_eq(file_read(target, arrived, SIZE), SIZE);
        cr_assert_arr_eq(arrived, bytes, SIZE);
        cr_assert_neq(access(part, F_OK), 0);
        cr_assert(stat(target, &about) == 0 && (about.st_mode & 0777) == 0600);
        cr_assert(i != 0 || (read(leftover, arrived, 1) == 0 && close(leftover) == 0));
    }

    /* A part that is somebody else's is found out. */
    memmove(arrived, arrived + 1000, SIZE - 1000);
    file_write(part, arrived, SIZE);
    ship(source, 0);
    cr_assert_eq(sent(), OCTO_SHIP_COMPLETE);
    cr_assert_eq(file_read(target, arrived, SIZE), SIZE);
    cr_assert_arr_eq(arrived, bytes, SIZE);
    end();
}

Test(ships, refusals)
{
    const struct octo_ship_source wrong[] = {{.to = 0},
                                             {.to = 1},
                                             {.to = 3},
                                             {.to = 2, .path = "/"},
                                             {.to = 2, .path = "/dev/null"},
                                             {.to = 2, .size = OCTO_SHIP_SIZE_MAX + 1},
                                             {.to = 2, .path = "/no/such/file"}};
    octo_shipment shipment = 7;

    begin(0);
    for (uint32_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        cr_assert_eq(octo_service_ship(nodes_up[0], &wrong[i], on_sent, &heard, &shipment),
                     i == 6 ? OCTO_ERR_NOT_FOUND : OCTO_ERR_RANGE, "source %u", i);
        cr_assert_eq(shipment, 0);
    }
    heard.answer = DECLINE;
    ship(NULL, 0);
    cr_assert_eq(sent(), OCTO_SHIP_REFUSED);

    /* What is too small, or has no folder, can still be another place; from another thread. */
    heard.answer = LATER;
    ship(NULL, 0);
    while (heard.offered == 0)
        usleep(1000);
    struct octo_ship_target target = {.bytes = arrived, .capacity = SIZE - 1};
    cr_assert_eq(octo_service_ship_accept(nodes_up[1], heard.offered, &target, on_got, &heard),
                 OCTO_ERR_RANGE);
    target.path = "/no/such/folder/file";
    cr_assert_eq(octo_service_ship_accept(nodes_up[1], heard.offered, &target, on_got, &heard),
                 OCTO_ERR_NOT_FOUND);
    target = (struct octo_ship_target){.bytes = arrived, .capacity = SIZE};
    cr_assert_eq(octo_service_ship_accept(nodes_up[1], heard.offered, &target, on_got, &heard),
                 OCTO_ERR_OK);
    cr_assert_eq(octo_service_ship_accept(nodes_up[1], heard.offered, &target, on_got, &heard),
                 OCTO_ERR_STALE);
    cr_assert_eq(sent(), OCTO_SHIP_COMPLETE);
    octo_service_ship_cancel(nodes_up[1], heard.offered); /* too late */
    end();

    /* A node that was not started for it. */
    nodes_make(&nodes, 1);
    nodes_up[0] = started(&nodes.options[0], NULL);
    cr_assert_eq(octo_service_ship(nodes_up[0], &wrong[0], on_sent, &heard, &shipment),
                 OCTO_ERR_NOT_READY);
    octo_service_free(nodes_up[0]);
    nodes_drop(&nodes);
}

/* Cancelled on either side, and by the end of a node; at a rate that leaves time for it. */
Test(ships, ends_early)
{
    char target[96], part[112];
    uint64_t taken = 0, size;

    begin(1000000);
    snprintf(target, sizeof target, "%s/target", nodes.home);
    snprintf(part, sizeof part, "%s.part", target);
    heard.target = (struct octo_ship_target){.path = target};
    for (uint32_t side = 0; side < 2; side++) {
        const octo_shipment shipment = ship(NULL, 0);
        while (taken == 0)
            cr_assert(octo_service_ship_progress(nodes_up[0], shipment, &taken, &size));
        cr_assert_eq(size, SIZE);
        cr_assert_lt(taken, SIZE);
        octo_service_ship_cancel(nodes_up[side], side == 0 ? shipment : heard.offered);
        cr_assert_eq(sent(), side == 0 ? OCTO_SHIP_CANCELLED : OCTO_SHIP_GIVEN_UP);
        while (heard.got == OCTO_SHIP_END_NONE)
            usleep(1000);
        cr_assert_eq(heard.got, side == 0 ? OCTO_SHIP_GIVEN_UP : OCTO_SHIP_CANCELLED);
        cr_assert_neq(access(part, F_OK), 0, "the part is left");
        taken = 0;
    }
    const octo_shipment last = ship(NULL, 0);
    while (taken == 0)
        cr_assert(octo_service_ship_progress(nodes_up[0], last, &taken, &size));
    octo_service_free(nodes_up[0]); /* its shipment has ended by then */
    cr_assert_eq(heard.sent, OCTO_SHIP_CANCELLED);
    for (uint32_t i = 0; heard.got == OCTO_SHIP_END_NONE; i++) {
        cr_assert_lt(i, 10000);
        usleep(1000);
    }
    cr_assert_eq(heard.got, OCTO_SHIP_SILENT);
    cr_assert_eq(access(part, F_OK), 0, "what has come is of use to the next one");
    octo_service_free(nodes_up[1]);
    nodes_drop(&nodes);
}

/* Without a thread of the node's own. */
Test(ships, own_loop)
{
    const struct octo_ships_options ships = {.context = &heard, .offered = on_offered};
    const struct octo_service_options options = {.ships = &ships, .own_loop = true};

    nodes_make(&nodes, 2);
    for (uint32_t i = 0; i < 2; i++)
        nodes_up[i] = started(&nodes.options[i], &options);
    heard.service = nodes_up[1];
    heard.target = (struct octo_ship_target){.bytes = arrived, .capacity = SIZE};
    ship(NULL, 0);
    for (uint32_t turn = 0; heard.sent == OCTO_SHIP_END_NONE; turn++) {
        struct pollfd ready[2];
        cr_assert_lt(turn, 200000, "it does not end");
        for (uint32_t i = 0; i < 2; i++)
            ready[i] =
                (struct pollfd){.fd = octo_service_descriptor(nodes_up[i]), .events = POLLIN};
        poll(ready, 2, 1);
        for (uint32_t i = 0; i < 2; i++)
            octo_service_turn(nodes_up[i]);
    }
    cr_assert_eq(heard.sent, OCTO_SHIP_COMPLETE);
    cr_assert_arr_eq(arrived, bytes, SIZE);
    end();
}

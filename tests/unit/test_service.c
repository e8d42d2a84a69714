/* A node within a program: every function of shim/service.h, on real disks and sockets. */
#include "service_rig.h"

#include <poll.h>
#include <pthread.h>

static enum octo_fate propose(struct octo_service *service, uint32_t number, uint8_t *times)
{
    uint8_t command[4];
    struct octo_buffer result = {.bytes = times, .capacity = 1};

    octo_put_u32(command, number);
    return octo_service_call(service, OCTO_PROPOSE, command, sizeof command, &result);
}

static uint8_t times_of(struct octo_service *service, enum octo_ask how, uint32_t number)
{
    uint8_t command[8], times = 255;
    struct octo_buffer result = {.bytes = &times, .capacity = 1};

    octo_put_u32(command, number);
    octo_put_u32(command + 4, number + 1);
    const enum octo_fate fate = octo_service_call(service, how, command, sizeof command, &result);
    cr_assert_eq(fate, OCTO_FATE_DONE, "%s", octo_fate_text(fate));
    cr_assert_eq(result.size, 1);
    return times;
}

/* What callbacks have said; they are over when a test reads it, or it is atomic. */
struct heard {
    _Atomic uint32_t asked, told, done, refused, led, ended;
    _Atomic enum octo_err reason;
    struct octo_service *service;
};

static void on_leader(void *context, octo_node_id leader, octo_term term)
{
    struct heard *heard = context;

    cr_assert_eq(heard->ended, 0);
    heard->led += leader != 0 && term != 0;
}

static void on_ended(void *context, enum octo_err reason, const char *text)
{
    struct heard *heard = context;

    cr_assert_not_null(text);
    heard->reason = reason;
    heard->ended++;
}

Test(service, one_node)
{
    struct nodes nodes;
    struct heard heard = {.asked = 0};
    const struct octo_service_options options = {
        .context = &heard, .leader = on_leader, .ended = on_ended};
    struct octo_service_metrics metrics;
    uint8_t times;

    nodes_make(&nodes, 1);
    struct octo_service *service = started(&nodes.options[0], &options);
    cr_assert_eq(propose(service, 7, &times), OCTO_FATE_DONE);
    cr_assert_eq(times, 1);
    cr_assert_eq(propose(service, 7, &times), OCTO_FATE_DONE);
    cr_assert_eq(times, 2);
    cr_assert_eq(times_of(service, OCTO_QUERY, 7), 2);
    cr_assert_eq(times_of(service, OCTO_QUERY_STALE, 7), 2);
    cr_assert_eq(heard.led, 1);
    octo_service_free(service);
    cr_assert_eq(heard.ended, 1);
    cr_assert_eq(heard.reason, OCTO_ERR_OK);

    service = started(&nodes.options[0], NULL);
    cr_assert_eq(times_of(service, OCTO_QUERY, 7), 2);
    do
        octo_service_metrics(service, &metrics);
    while (metrics.fates[OCTO_FATE_DONE] == 0);
    cr_assert_eq(metrics.role, OCTO_ROLE_LEADER);
    cr_assert_eq(metrics.leader, 1);
    cr_assert_eq(metrics.things, 1);
    cr_assert_eq(metrics.applied, metrics.commit);
    cr_assert_gt(metrics.sync_usual, 0);
    octo_service_free(service);

    struct octo_machine without = tally_machine;
    without.query = NULL; /* queries are commands, then */
    nodes.options[0].machine = &without;
    const uint8_t command[4] = {7};
    struct octo_buffer result = {.bytes = &times, .capacity = 1};
    service = started(&nodes.options[0], NULL);
    cr_assert_eq(octo_service_call(service, OCTO_QUERY, command, sizeof command, &result),
                 OCTO_FATE_DONE);
    cr_assert_eq(times, 3);
    octo_service_free(service);
    nodes_drop(&nodes);
}

/* An answer that does not fit says how long it was, and writes no further. */
Test(service, long_answer)
{
    struct nodes nodes;
    uint8_t command[8] = {0}, bytes[8] = {9, 9, 9, 9, 9, 9, 9, 9};
    struct octo_buffer result = {.bytes = bytes, .capacity = 4};

    nodes_make(&nodes, 1);
    struct octo_service *service = started(&nodes.options[0], NULL);
    octo_put_u32(command + 4, 1000);
    cr_assert_eq(octo_service_call(service, OCTO_QUERY, command, sizeof command, &result),
                 OCTO_FATE_DONE);
    cr_assert_eq(result.size, 1000);
    cr_assert_eq(bytes[3], 0);
    cr_assert_eq(bytes[4], 9);
    octo_service_free(service);
    nodes_drop(&nodes);
}

Test(service, refusals)
{
    struct nodes nodes;
    struct octo_service *service;
    static uint8_t command[2u << 20];
    struct octo_machine other = tally_machine;

    nodes_make(&nodes, 1);
    struct octo_shim_options node = nodes.options[0];
    other.name = "other";
    node.machine = &other;
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_IDENTITY);
    cr_assert_null(service);
    cr_assert(strstr(why, "\"tally\"") != NULL && strstr(why, "\"other\"") != NULL, "%s", why);
    node.machine = NULL; /* octod's */
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_IDENTITY);
    other.name = "kv";
    node.machine = &other;
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_RANGE);
    other = tally_machine;
    other.apply = NULL;
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_RANGE);
    cr_assert(strstr(why, "apply") != NULL, "%s", why);

    node = nodes.options[0];
    node.directory = nodes.home; /* there, and no node's */
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_UNFORMATTED);
    node.directory = "/tmp/octo-service-not-there";
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_NOT_FOUND);
    const struct octo_service_options many = {.requests_max = 100001};
    cr_assert_eq(octo_service_start(&nodes.options[0], &many, &service, why, sizeof why),
                 OCTO_ERR_RANGE);

    service = started(&nodes.options[0], NULL);
    struct octo_service *second;
    cr_assert_eq(octo_service_start(&nodes.options[0], NULL, &second, why, sizeof why),
                 OCTO_ERR_LOCKED);
    cr_assert_eq(octo_service_call(service, OCTO_PROPOSE, command, 0, NULL), OCTO_FATE_TOO_LARGE);
    cr_assert_eq(octo_service_call(service, OCTO_PROPOSE, command, sizeof command, NULL),
                 OCTO_FATE_TOO_LARGE);
    cr_assert_eq(octo_service_ask(service, (enum octo_ask)9, command, 4, NULL, NULL),
                 OCTO_ERR_RANGE);
    cr_assert_eq(octo_service_call(service, OCTO_PROPOSE, command, 1u << 20, NULL), OCTO_FATE_DONE);
    octo_service_free(service);
    octo_service_free(NULL);
    nodes_drop(&nodes);
}

/* Each answer asks the next question, in the only place that there is. */
static void on_chain(void *context, enum octo_fate fate, const uint8_t *result, uint32_t size)
{
    struct heard *heard = context;
    uint8_t command[4];

    cr_assert_eq(fate, OCTO_FATE_DONE);
    cr_assert_eq(size, 1);
    cr_assert_eq(result[0], 1);
    octo_put_u32(command, ++heard->done);
    if (heard->done == 200)
        octo_service_stop(heard->service);
    else
        cr_assert_eq(octo_service_ask(heard->service, OCTO_PROPOSE, command, sizeof command,
                                      on_chain, heard),
                     OCTO_ERR_OK);
}

Test(service, callback_asks)
{
    struct nodes nodes;
    struct heard heard = {.asked = 0};
    const struct octo_service_options options = {
        .requests_max = 1, .context = &heard, .ended = on_ended};
    const uint8_t command[4] = {0};

    nodes_make(&nodes, 1);
    heard.service = started(&nodes.options[0], &options);
    cr_assert_eq(
        octo_service_ask(heard.service, OCTO_PROPOSE, command, sizeof command, on_chain, &heard),
        OCTO_ERR_OK);
    while (heard.ended == 0)
        usleep(1000);
    octo_service_free(heard.service);
    cr_assert_eq(heard.done, 200);
    nodes_drop(&nodes);
}

static void on_told(void *context, enum octo_fate fate, const uint8_t *result, uint32_t size)
{
    struct heard *heard = context;

    (void)result;
    (void)size;
    cr_assert_neq(fate, OCTO_FATE_NONE);
    cr_assert_eq(heard->ended, 0);
    heard->done += fate == OCTO_FATE_DONE;
    heard->told++;
}

/* Asks until the node refuses because it stops. */
static void *hammer(void *context)
{
    struct heard *heard = context;
    uint8_t command[100] = {0};
    enum octo_err err;

    do {
        octo_put_u32(command, heard->asked % TALLY_NUMBERS);
        err = octo_service_ask(heard->service, heard->asked % 4 == 0 ? OCTO_QUERY : OCTO_PROPOSE,
                               command, sizeof command, on_told, heard);
        heard->asked += err == OCTO_ERR_OK;
        heard->refused += err == OCTO_ERR_FULL;
        if (err == OCTO_ERR_FULL)
            usleep(100);
    } while (err != OCTO_ERR_NOT_READY);
    return NULL;
}

/* Every request that was taken has one fate, whatever ends the node, and before `ended`. */
Test(service, stop_under_load)
{
    struct nodes nodes;
    pthread_t threads[4];

    nodes_make(&nodes, 1);
    for (uint32_t round = 0; round < 4; round++) {
        struct heard heard = {.asked = 0};
        const struct octo_service_options options = {
            .requests_max = 64, .context = &heard, .ended = on_ended};
        heard.service = started(&nodes.options[0], &options);
        for (uint32_t i = 0; i < 4; i++)
            cr_assert_eq(pthread_create(&threads[i], NULL, hammer, &heard), 0);
        while (round > 0 && heard.told < 1000 * round)
            usleep(1000);
        octo_service_stop(heard.service);
        for (uint32_t i = 0; i < 4; i++)
            pthread_join(threads[i], NULL);
        octo_service_free(heard.service);
        cr_assert_eq(heard.ended, 1);
        cr_assert_eq(heard.told, heard.asked);
        cr_assert(round == 0 || heard.refused > 0);
    }
    nodes_drop(&nodes);
}

/* A backup of a node that runs becomes a new cluster, of the same machine alone. */
Test(service, backup_and_restore)
{
    struct nodes nodes;
    struct octo_shim_backup told;
    char file[96], directory[96];
    uint8_t times;

    nodes_make(&nodes, 1);
    struct octo_service *service = started(&nodes.options[0], NULL);
    for (uint32_t number = 0; number < 10; number++)
        cr_assert_eq(propose(service, number, &times), OCTO_FATE_DONE);
    snprintf(file, sizeof file, "%s/backup", nodes.home);
    snprintf(directory, sizeof directory, "%s/restored", nodes.home);
    cr_assert_eq(octo_shim_backup(nodes.options[0].directory, file, &told, why, sizeof why),
                 OCTO_ERR_OK, "%s", why);
    octo_service_free(service);
    cr_assert_eq(octo_shim_backup(nodes.options[0].directory, file, &told, why, sizeof why),
                 OCTO_ERR_IDENTITY);

    struct octo_shim_options node = nodes.options[0];
    node.directory = directory;
    node.sessions_max /= 2;
    cr_assert_eq(octo_shim_restore(&node, file, &told, why, sizeof why), OCTO_ERR_ROOM_SESSIONS);
    cr_assert_eq(octo_shim_restore_with(&node, file, NULL, 0, OCTO_RESTORE_LOWER_LIMITS, &told, why,
                                        sizeof why),
                 OCTO_ERR_OK, "%s", why);
    service = started(&node, NULL);
    for (uint32_t number = 0; number < 10; number++)
        cr_assert_eq(times_of(service, OCTO_QUERY, number), 1);
    octo_service_free(service);
    node.machine = NULL;
    cr_assert_eq(octo_service_start(&node, NULL, &service, why, sizeof why), OCTO_ERR_IDENTITY);
    cr_assert_eq(octo_shim_run(&node), 2);
    node.machine = &tally_machine;
    cr_assert_eq(octo_shim_run(&node), 2); /* that is for Redis clients */
    nodes_drop(&nodes);
}

/* ---- The program's own loop ------------------------------------------------------------------ */

static void turn(struct octo_service *service)
{
    struct pollfd ready = {.fd = octo_service_descriptor(service), .events = POLLIN};
    const int timeout = octo_service_timeout_ms(service);

    cr_assert_lt(timeout, 1001);
    cr_assert_geq(poll(&ready, 1, timeout), 0);
    octo_service_turn(service);
}

Test(service, own_loop)
{
    struct nodes nodes;
    struct heard heard = {.asked = 0};
    const struct octo_service_options options = {.requests_max = 8,
                                                 .own_loop = true,
                                                 .context = &heard,
                                                 .leader = on_leader,
                                                 .ended = on_ended};
    const uint8_t command[4] = {0};

    nodes_make(&nodes, 1);
    struct octo_service *service = started(&nodes.options[0], &options);
    for (uint32_t round = 1; round <= 50; round++) {
        for (uint32_t i = 0; i < 8; i++)
            cr_assert_eq(
                octo_service_ask(service, OCTO_PROPOSE, command, sizeof command, on_told, &heard),
                OCTO_ERR_OK);
        cr_assert_eq(
            octo_service_ask(service, OCTO_PROPOSE, command, sizeof command, on_told, &heard),
            OCTO_ERR_FULL);
        cr_assert_eq(heard.told, 8 * (round - 1)); /* by octo_service_turn only */
        while (heard.told < 8 * round)
            turn(service);
    }
    cr_assert_eq(heard.done, 400);
    cr_assert_eq(heard.led, 1);
    octo_service_stop(service);
    while (heard.ended == 0)
        turn(service);
    cr_assert_eq(octo_service_timeout_ms(service), -1);
    octo_service_turn(service);
    octo_service_free(service);

    service = started(&nodes.options[0], &options);
    cr_assert_eq(octo_service_ask(service, OCTO_PROPOSE, command, sizeof command, on_told, &heard),
                 OCTO_ERR_OK);
    heard.ended = 0;
    octo_service_free(service); /* runs it to its end */
    cr_assert_eq(heard.ended, 1);
    cr_assert_eq(heard.told, 401);
    nodes_drop(&nodes);
}

struct administered {
    bool done;
    struct octo_service_admin_result result;
    char text[64]; /* the start of `why` or of the status */
    uint64_t backup_index;
};

static void on_administered(void *context, const struct octo_service_admin_result *result)
{
    struct administered *administered = context;

    cr_assert_not(administered->done);
    *administered = (struct administered){.done = true, .result = *result};
    snprintf(administered->text, sizeof administered->text, "%s",
             result->json != NULL ? result->json : result->why);
    administered->backup_index = result->backup != NULL ? result->backup->index : 0;
}

static void turn_all(struct octo_service *const services[NODES])
{
    struct pollfd ready[NODES];

    for (uint32_t i = 0; i < NODES; i++)
        ready[i] = (struct pollfd){.fd = octo_service_descriptor(services[i]), .events = POLLIN};
    cr_assert_geq(poll(ready, NODES, 5), 0);
    for (uint32_t i = 0; i < NODES; i++)
        octo_service_turn(services[i]);
}

/* This repeats the request at node 1 until it succeeds, because the cluster may be settling. */
static struct administered administer(struct octo_service *const services[NODES],
                                      struct octo_service_admin_request request)
{
    struct administered administered;
    const time_t end = time(NULL) + 60;

    do {
        administered.done = false;
        cr_assert_eq(octo_service_admin(services[0], &request, on_administered, &administered),
                     OCTO_ERR_OK);
        cr_assert_not(administered.done);
        while (!administered.done)
            turn_all(services);
        cr_assert_lt(time(NULL), end, "kind %u: %s", request.kind, administered.text);
    } while (administered.result.status != OCTO_ERR_OK &&
             administered.result.status != OCTO_ERR_RANGE);
    return administered;
}

static void assert_blocking_calls_fail(struct octo_service *service, const char *directory,
                                       const char *file)
{
    const struct octo_shim_node added = {.address = "127.0.0.1:1", .public_key = {1}};
    struct octo_shim_backup told;
    octo_node_id id;
    octo_index index;
    uint32_t version;
    uint8_t times;

    cr_assert_eq(octo_shim_transfer(directory, 0, &id, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_campaign(directory, &id, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_add(directory, &added, &id, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_change(directory, OCTO_MEMBERS_DEMOTE, 3, why, sizeof why),
                 OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_upgrade(directory, &version, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_snapshot(directory, &index, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_eq(octo_shim_backup(directory, file, &told, why, sizeof why), OCTO_ERR_LOCKED);
    cr_assert_not_null(strstr(why, "use octo_service_admin"), "%s", why);
    cr_assert_eq(propose(service, 1, &times), OCTO_FATE_NOT_READY);
}

Test(service, own_loop_administers_its_nodes)
{
    struct nodes nodes;
    struct octo_service *services[NODES];
    const struct octo_service_options options = {.own_loop = true};
    struct octo_service_admin_request request = {.kind = OCTO_SERVICE_TRANSFER,
                                                 .flags = OCTO_SHIM_FORWARD};
    char file[96];

    nodes_make(&nodes, NODES);
    snprintf(file, sizeof file, "%s/backup", nodes.home);
    for (uint32_t i = 0; i < NODES; i++)
        services[i] = started(&nodes.options[i], &options);
    turn_all(services);
    assert_blocking_calls_fail(services[0], nodes.options[0].directory, file);

    for (request.node = 2; request.node > 0; request.node--) /* RANGE: it leads already. */
        cr_assert_eq(administer(services, request).result.node, request.node);
    request.kind = OCTO_SERVICE_CAMPAIGN;
    cr_assert_eq(administer(services, request).result.node, 1);
    request.kind = OCTO_SERVICE_UPGRADE;
    cr_assert_eq(administer(services, request).result.version, tally_machine.version);
    request.kind = OCTO_SERVICE_ADD;
    request.added = &(struct octo_shim_node){.address = "127.0.0.1:1", .public_key = {9}};
    request.node = administer(services, request).result.node;
    cr_assert_eq(request.node, NODES + 1);
    request.kind = OCTO_SERVICE_CHANGE;
    request.change = OCTO_MEMBERS_REMOVE;
    cr_assert_eq(administer(services, request).result.status, OCTO_ERR_OK);
    request.kind = OCTO_SERVICE_SNAPSHOT;
    const octo_index index = administer(services, request).result.index;
    cr_assert_gt(index, 0);
    request.kind = OCTO_SERVICE_BACKUP;
    cr_assert_eq(octo_service_admin(services[0], &request, NULL, NULL), OCTO_ERR_RANGE);
    request.file = file;
    cr_assert_geq(administer(services, request).backup_index, index);
    request.kind = OCTO_SERVICE_STATUS;
    cr_assert_eq(administer(services, request).text[0], '{');

    struct administered last[4] = {{.done = false}};
    for (uint32_t i = 0; i < 4; i++)
        cr_assert_eq(octo_service_admin(services[2], &request, on_administered, &last[i]),
                     OCTO_ERR_OK);
    cr_assert_eq(octo_service_admin(services[2], &request, NULL, NULL), OCTO_ERR_FULL);
    for (uint32_t i = 0; i < NODES; i++)
        octo_service_stop(services[i]);
    while (octo_service_timeout_ms(services[0]) >= 0 || octo_service_timeout_ms(services[2]) >= 0)
        turn_all(services);
    cr_assert(last[0].done && last[1].done && last[2].done && last[3].done);
    cr_assert_eq(octo_service_admin(services[2], &request, NULL, NULL), OCTO_ERR_NOT_READY);
    for (uint32_t i = 0; i < NODES; i++)
        octo_service_free(services[i]);
    nodes_drop(&nodes);
}

static void *loop_run(void *service)
{
    while (octo_service_timeout_ms(service) >= 0)
        turn(service);
    return NULL;
}

Test(service, other_threads_may_wait_for_an_own_loop)
{
    struct nodes nodes;
    pthread_t thread;
    uint8_t times;

    nodes_make(&nodes, 1);
    struct octo_service *service =
        started(&nodes.options[0], &(struct octo_service_options){.own_loop = true});
    cr_assert_eq(pthread_create(&thread, NULL, loop_run, service), 0);
    cr_assert_eq(propose(service, 1, &times), OCTO_FATE_DONE);
    octo_index index;
    cr_assert_eq(octo_shim_snapshot(nodes.options[0].directory, &index, why, sizeof why),
                 OCTO_ERR_OK, "%s", why);
    octo_service_stop(service);
    cr_assert_eq(pthread_join(thread, NULL), 0);
    octo_service_free(service);
    nodes_drop(&nodes);
}

struct moved {
    struct octo_service *service;
    const char *directory;
    pthread_barrier_t turned;
    enum octo_err snapshot;
};

static void *moved_run(void *context)
{
    struct moved *moved = context;
    char text[OCTO_SHIM_WHY_BYTES];
    uint8_t bytes[16];
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};

    octo_service_turn(moved->service);
    moved->snapshot = octo_shim_ask(moved->directory, "snapshot", 100, &answer, text, sizeof text);
    (void)pthread_barrier_wait(&moved->turned);
    return loop_run(moved->service);
}

Test(service, an_own_loop_may_move_to_another_thread)
{
    struct nodes nodes;
    pthread_t thread;
    uint8_t times;

    nodes_make(&nodes, 1);
    struct moved moved = {
        .service = started(&nodes.options[0], &(struct octo_service_options){.own_loop = true}),
        .directory = nodes.options[0].directory};
    octo_service_turn(moved.service);
    cr_assert_eq(pthread_barrier_init(&moved.turned, NULL, 2), 0);
    cr_assert_eq(pthread_create(&thread, NULL, moved_run, &moved), 0);
    (void)pthread_barrier_wait(&moved.turned);
    cr_assert_eq(moved.snapshot, OCTO_ERR_LOCKED);
    cr_assert_eq(propose(moved.service, 1, &times), OCTO_FATE_DONE);
    octo_service_stop(moved.service);
    cr_assert_eq(pthread_join(thread, NULL), 0);
    (void)pthread_barrier_destroy(&moved.turned);
    octo_service_free(moved.service);
    nodes_drop(&nodes);
}

/* ---- Three of them --------------------------------------------------------------------------- */

/* Whoever leads goes; what was done stays done, asked anywhere. */
Test(service, three_nodes_in_a_process)
{
    struct nodes nodes;
    struct octo_service *services[NODES];
    struct octo_service_metrics metrics;
    uint8_t times;

    nodes_make(&nodes, NODES);
    for (uint32_t i = 0; i < NODES; i++)
        services[i] = started(&nodes.options[i], NULL);
    for (uint32_t number = 0; number < 60; number++) {
        cr_assert_eq(propose(services[number % NODES], number, &times), OCTO_FATE_DONE);
        cr_assert_eq(times, 1);
        if (number % 20 != 19)
            continue;
        do
            octo_service_metrics(services[0], &metrics);
        while (metrics.leader == 0);
        const uint32_t leader = metrics.leader - 1;
        cr_assert_lt(leader, NODES);
        octo_service_free(services[leader]);
        cr_assert_eq(propose(services[(leader + 1) % NODES], 1000 + number, &times),
                     OCTO_FATE_DONE);
        cr_assert_eq(times, 1);
        services[leader] = started(&nodes.options[leader], NULL);
        for (uint32_t i = 0; i <= number; i++)
            cr_assert_eq(times_of(services[leader], OCTO_QUERY, i), 1);
    }
    for (uint32_t i = 0; i < NODES; i++)
        octo_service_free(services[i]);
    nodes_drop(&nodes);
}

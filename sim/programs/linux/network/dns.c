/* The DNS server, on UDP and TCP. It knows the names and addresses of the computers. It is no
 * computer itself: no partition hides it, and its only fault is look-up-failed. Containers also
 * reach it at the address of Docker's embedded server. */
#include "sim/faults/exempt.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/network/dns_message.h"
#include "sim/programs/linux/processes/launch.h"
#include "sim/programs/linux/network/sockets.h"
#include "sim/scenario/programs.h"
#include "sim/world/vacuous.h"

#define DNS_HOSTS           (LINUX_COMPUTERS + LINUX_CLIENT * (3 + SERVICE_ALIASES_MAX))
#define DOCKER_HOST         0x7f00000bu /* 127.0.0.11 */
#define DOCKER_LIFE_SECONDS 600u
#define DNS_PORT            53u
#define ANSWER_NS           (200 * US)
#define FAILURE_NS          (100 * OCTO_MS) /* This covers the retries of a resolver. */
#define SLOW_NS             (8 * OCTO_SECOND) /* at most; resolvers usually wait 5 s for each attempt */
#define LENGTH_BYTES        2u                /* before each message on a connection */
#define QUERIES_MAX         1000u             /* It closes a connection after so many. */

/* In the order of the words of `how=` in a plan. */
enum look_up_fault { LOOK_UP_FAILS, LOOK_UP_SLOW };

struct dns_stream {
    struct endpoint *socket; /* NULL: it has been closed */
    struct inet server;
    uint32_t queries, unanswered;
    size_t size;
    uint8_t bytes[LENGTH_BYTES + UINT16_MAX]; /* the query that has begun to arrive */
};

struct dns_answer {
    struct computer *computer;
    struct dns_stream *stream; /* NULL: it is a datagram */
    struct inet server, to;
    size_t size; /* without the length */
    uint8_t bytes[LENGTH_BYTES + DNS_ANSWER_BYTES];
};

struct host_list {
    size_t count;
    struct dns_host hosts[DNS_HOSTS];
    char replicas[LINUX_CLIENT + 1][SERVICE_HOST_BYTES];
};

bool dns_is_at(const struct computer *computer, struct inet address)
{
    return address.port == DNS_PORT && (address.host == DNS_HOST || (address.host == DOCKER_HOST &&
                                                                     computer->container != NULL));
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void name_add(struct host_list *list, const struct computer *computer, const char *name)
{
    octo_assert(list->count < DNS_HOSTS);
    list->hosts[list->count++] =
        (struct dns_host){name, computer->address, computer_service(computer)->networks};
}

static bool addresses_change(const struct linux_model *model)
{
    const struct programs_cluster *const cluster = &model->settings.inputs->cluster;
    const struct programs_request *const request = &cluster->faults[PROGRAMS_ADDRESS_CHANGE];
    const struct octo_sim_tuning *const tuning = &model->world->options.tuning;
    bool changes = request->kind == OCTO_SIM_KIND_ON ||
                   (request->survived && request->kind != OCTO_SIM_KIND_OFF);

    for (uint32_t i = 0; i < tuning->step_count; i++)
        changes |= tuning->steps[i].action == OCTO_SIM_NETWORK &&
                   cluster->steps[i].action == PROGRAMS_ADDRESS_CHANGE;
    return changes;
}

/* Where addresses change, a stopped container has none, as in Docker. */
static void hosts_list(const struct linux_model *model, struct host_list *list)
{
    const struct programs *const programs = model->settings.inputs;

    list->hosts[0] = (struct dns_host){"localhost", INADDR_LOOPBACK, NULL};
    list->count = 1;
    for (uint32_t i = 1; i < LINUX_COMPUTERS; i++) {
        const struct computer *const computer = model->computers[i];
        if (computer == NULL ||
            (computer->container != NULL && computer->processes == NULL && addresses_change(model)))
            continue;
        const struct service *const service = computer_service(computer);
        if (computer->node != 0)
            name_add(list, computer, computer->name);
        if (programs_named(programs, computer->label) == 0) /* A service may be called n1. */
            name_add(list, computer, computer->label);
        if (service->stated)
            name_add(list, computer, programs_role(programs, i)->name);
        for (char **alias = service->aliases; alias != NULL && *alias != NULL; alias++)
            name_add(list, computer, *alias);
        if (service->replica_name != NULL) {
            (void)snprintf(list->replicas[i], SERVICE_HOST_BYTES, "%s-%u", service->replica_name,
                           i + 1 - nodes_nth(programs_role(programs, i)->nodes, 0));
            name_add(list, computer, list->replicas[i]);
        }
    }
}

static void harm_record(const struct computer *computer, octo_time_ns until)
{
    struct octo_world *const world = computer->model->world;

    if (computer->node != 0) {
        harms_add(world, computer->node, HARM_LINK, until);
        return;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        harms_link(world, 0, id, until);
}

/* A fault hits all queries of the computer for a while. Resolvers ask several times for one name,
 * and would hide the failure of a single query. */
static void fault_decide(struct computer *computer, uint32_t address)
{
    struct octo_world *const world = computer->model->world;
    const uint32_t ppm = world->swarm.look_up_ppm;
    struct octo_key key = {.purpose = OCTO_DECIDE_LOOK_UP,
                           .actor = computer->actor,
                           .incarnation = computer->incarnation,
                           .identity = {address}};
    uint64_t bits;

    if (ppm == 0 || (world->roles.spared >> computer->node & 1) != 0)
        return;
    key.attempt = world_attempt(world, &key);
    if (world_faults_off(world) || world->now < computer->dns_faulty_until ||
        !world_chance(world, &key, ppm,
                      vacuous_fault_due(world, OCTO_FAULT_LOOK_UP_FAILED, key.actor), &bits))
        return;
    const int64_t how = world_value_in(world, VALUE_HOW, (int64_t)octo_range(octo_mix(bits), 2),
                                       LOOK_UP_FAILS, LOOK_UP_SLOW);
    const octo_time_ns lasts =
        how == LOOK_UP_FAILS
            ? FAILURE_NS
            : world_value(world, VALUE_DELAY, octo_range(octo_mix(~bits), SLOW_NS));
    computer->dns_fails = how == LOOK_UP_FAILS;
    computer->dns_faulty_until = world->now + lasts;
    record_fault(world, OCTO_FAULT_LOOK_UP_FAILED, computer->actor, 0, (uint64_t)how);
    harm_record(computer, computer->dns_faulty_until);
}

/* Returns the answer, which is on its way, or NULL if there is none. */
static struct dns_answer *query_take(struct computer *computer, struct inet server,
                                     const uint8_t *bytes, size_t size)
{
    struct linux_model *const model = computer->model;
    struct host_list list;
    struct dns_query query;
    octo_time_ns leaves = model->world->now;

    hosts_list(model, &list);
    if (!dns_query_read(bytes, size, list.hosts, list.count, &query))
        return NULL;
    if (query.code == DNS_NO_SUCH_NAME)
        clue_name(computer, bytes + DNS_HEADER_BYTES);
    if (server.host == DOCKER_HOST)
        query.life_seconds = DOCKER_LIFE_SECONDS;
    fault_decide(computer, query.host != NULL ? query.host->address : 0);
    if (leaves < computer->dns_faulty_until && computer->dns_fails)
        query.code = DNS_SERVER_FAILURE;
    else
        leaves = octo_max_u64(leaves, computer->dns_faulty_until);
    struct dns_answer *const answer = model_alloc(model, sizeof *answer);
    answer->computer = computer;
    answer->server = server;
    answer->size = dns_answer_write(&query, answer->bytes + LENGTH_BYTES);
    answer->bytes[0] = (uint8_t)(answer->size >> 8);
    answer->bytes[1] = (uint8_t)answer->size;
    /* The order of two answers must not depend on how much other computers have done. */
    const uint64_t order = computer->dns_answers++ * LINUX_COMPUTERS + computer->number;
    world_at_named(model->world, leaves + ANSWER_NS, ITEM_DNS, 0, (uintptr_t)answer,
                   octo_mix(order) | 1);
    return answer;
}

void dns_datagram(struct computer *computer, struct inet from, struct inet server,
                  const uint8_t *bytes, size_t size)
{
    struct dns_answer *const answer = query_take(computer, server, bytes, size);

    if (answer != NULL)
        answer->to = from;
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* Ends the server's side if nothing more will be asked or answered. */
static void stream_settle(struct linux_model *model, struct dns_stream *stream)
{
    struct endpoint *const socket = stream->socket;

    if (stream->unanswered > 0)
        return;
    if (socket == NULL) {
        model_free(model, stream);
    } else if (socket->output_ended || stream->queries == QUERIES_MAX) {
        socket->input_ended = socket->finished = true;
        file_changed(&socket->file, POLLIN | POLLOUT);
    }
}

void dns_connect(struct endpoint *socket, struct inet server)
{
    octo_assert(socket->dns == NULL);
    socket->dns = model_alloc(socket->file.computer->model, sizeof *socket->dns);
    socket->dns->socket = socket;
    socket->dns->server = server;
    socket->state = SOCKET_CONNECTED;
    file_changed(&socket->file, POLLOUT);
}

void dns_write(struct endpoint *socket, const uint8_t *bytes, size_t size)
{
    struct dns_stream *const stream = socket->dns;

    for (size_t i = 0; i < size && stream->queries < QUERIES_MAX; i++) {
        octo_assert(stream->size < sizeof stream->bytes);
        stream->bytes[stream->size++] = bytes[i];
        const size_t length = (size_t)stream->bytes[0] << 8 | stream->bytes[1];
        if (stream->size < LENGTH_BYTES + length)
            continue;
        struct dns_answer *const answer =
            query_take(socket->file.computer, stream->server, stream->bytes + LENGTH_BYTES, length);
        stream->size = 0;
        stream->queries++;
        if (answer != NULL) {
            answer->stream = stream;
            stream->unanswered++;
        }
    }
    stream_settle(socket->file.computer->model, stream);
}

void dns_shutdown(struct endpoint *socket)
{
    if (socket->dns != NULL)
        stream_settle(socket->file.computer->model, socket->dns);
}

void dns_close(struct endpoint *socket)
{
    if (socket->dns == NULL)
        return;
    socket->dns->socket = NULL;
    stream_settle(socket->file.computer->model, socket->dns);
    socket->dns = NULL;
}

void dns_item(struct linux_model *model, const struct octo_item *item)
{
    struct dns_answer *const answer = (struct dns_answer *)(uintptr_t)item->token;
    struct dns_stream *const stream = answer->stream;

    if (stream == NULL) {
        datagram_deliver(answer->computer, answer->server, answer->to, answer->bytes + LENGTH_BYTES,
                         answer->size);
    } else {
        if (stream->socket != NULL)
            message_deliver(stream->socket,
                            chunk_create(model, answer->bytes, LENGTH_BYTES + answer->size), NULL);
        octo_assert(stream->unanswered > 0);
        stream->unanswered--;
        stream_settle(model, stream);
    }
    model_free(model, answer);
}

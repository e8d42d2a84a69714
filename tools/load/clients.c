#include "tools/load/clients.h"

#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MS_NS        UINT64_C(1000000)
#define PAUSE_MIN_NS (10 * MS_NS) /* after a connection or an operation failed */
#define PAUSE_MAX_NS (500 * MS_NS)
#define JOINING_MAX  256u /* concurrent connects; a server's accept queue is short */
#define SCAN_NS      (50 * MS_NS)
#define SECOND_NS    UINT64_C(1000000000)

/* The slot of an operation in flight. */
struct flight {
    struct load_name name; /* its client in the history, and that client's operation count */
    struct load_operation operation;
    uint64_t due, sent;
};

struct client {
    struct clients *clients;
    uint32_t number; /* from 0 */
    uint32_t epoch;  /* the nodes' epoch when it last chose one */
    struct node *node;
    struct link *link;
    uint32_t greetings; /* answers to the login that are still to come */
    bool moving;        /* it moves to another node once no operation is in flight */
    uint64_t joined;    /* when it began to connect */
    uint64_t resume;    /* it is paused until this time */
    uint64_t pause;     /* length of the next pause */
    uint32_t head;      /* the oldest operation: answers come in the order of commands */
    uint32_t flying;
    struct flight *flights; /* a ring buffer */
    struct client *next_later, *next_idle;
    bool is_later, is_idle;
};

static void join(struct client *client, uint64_t now);

/* ---- Who waits ------------------------------------------------------------------------------- */

static void later_add(struct client *client)
{
    struct clients *clients = client->clients;

    if (client->is_later)
        return;
    client->is_later = true;
    client->next_later = clients->later;
    clients->later = client;
}

static void idle_add(struct client *client)
{
    struct clients *clients = client->clients;

    if (client->is_idle)
        return;
    client->is_idle = true;
    client->next_idle = NULL;
    if (clients->idle_last != NULL)
        clients->idle_last->next_idle = client;
    else
        clients->idle_first = client;
    clients->idle_last = client;
}

static struct client *idle_take(struct clients *clients)
{
    struct client *client = clients->idle_first;

    if (client == NULL)
        return NULL;
    clients->idle_first = client->next_idle;
    if (clients->idle_first == NULL)
        clients->idle_last = NULL;
    client->is_idle = false;
    return client;
}

static void pause_for(struct client *client, uint64_t now)
{
    if (client->resume <= now) {
        client->resume = now + client->pause;
        client->pause = 2 * client->pause < PAUSE_MAX_NS ? 2 * client->pause : PAUSE_MAX_NS;
    }
    later_add(client);
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Completes the oldest operation. `answer` is NULL if there was none. */
static void land(struct client *client, const struct answer *answer, enum load_outcome outcome,
                 uint64_t now)
{
    struct clients *clients = client->clients;
    struct tally *tally = clients->tally;
    struct flight *flight = &client->flights[client->head];
    struct tally_kind *kind = &tally->kinds[flight->operation.kind];

    if (clients->record != NULL)
        record_add(clients->record, &flight->operation, outcome, answer, flight->sent, now);
    if (outcome == LOAD_OK) {
        kind->ok++;
        client->node->ok++;
        kind->in_time += now < tally->end;
        histogram_add(&kind->latencies, now - flight->due);
        gap_end(&tally->gap, now < tally->end ? now : tally->end);
    } else if (outcome == LOAD_FAILED) {
        kind->failed++;
    } else {
        kind->unknown++;
        flight->name = (struct load_name){.client = ++clients->names};
    }
    client->head = client->head + 1 < clients->options->pipeline ? client->head + 1 : 0;
    client->flying--;
    clients->flying--;
}

static void leave(struct client *client)
{
    struct clients *clients = client->clients;

    if (client->link == NULL)
        return;
    link_close(client->link);
    client->link = NULL;
    if (client->greetings > 0)
        clients->joining--;
    else
        clients->ready--;
}

/* The connection is lost, and with it all outstanding answers. */
static void fail(struct client *client, const char *why, uint64_t now)
{
    struct clients *clients = client->clients;

    (void)snprintf(clients->why, sizeof clients->why, "%s: %s", client->node->address->name, why);
    if (clients->running) {
        client->node->broken++;
        tally_complain(clients->tally, why, strlen(why));
    }
    while (client->flying > 0)
        land(client, NULL, LOAD_UNKNOWN, now);
    pause_for(client, now);
}

/* Sets the timer for when the next operation is due. */
static void alarm_set(struct clients *clients, uint64_t due)
{
    const struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(due / SECOND_NS), .tv_nsec = (long)(due % SECOND_NS)}};

    if (clients->alarm_at == due)
        return;
    clients->alarm_at = due;
    (void)timerfd_settime(clients->alarm_file, TFD_TIMER_ABSTIME, &when, NULL);
}

/* Starts all operations that are due and fit into the pipeline, in one write. */
static void start(struct client *client, uint64_t now)
{
    struct clients *clients = client->clients;
    const uint32_t depth = (uint32_t)clients->options->pipeline;
    uint64_t due;

    clients->out.size = 0;
    while (client->flying < depth && pace_take(&clients->pace, now, &due)) {
        struct flight *flight = &client->flights[(client->head + client->flying) % depth];
        flight->name.number++;
        flight->operation = workload_draw(clients->workload, flight->name);
        flight->due = due;
        flight->sent = now;
        workload_write(clients->workload, &flight->operation, &clients->out);
        client->flying++;
        clients->flying++;
    }
    if (client->flying < depth) {
        idle_add(client);
        alarm_set(clients, due);
    }
    if (clients->out.size > 0 && !link_write(client->link, clients->out.bytes, clients->out.size)) {
        leave(client);
        fail(client, "the connection broke", now);
    }
}

/* Advances the client: it moves to another node, pauses, or starts operations. */
static void go(struct client *client, uint64_t now)
{
    struct clients *clients = client->clients;

    if (client->link == NULL || client->greetings > 0)
        return;
    if (client->epoch != clients->nodes->epoch) {
        const struct node *node = nodes_pick(clients->nodes, client->number, client->node);
        client->epoch = clients->nodes->epoch;
        client->moving = node != NULL && node != client->node;
    }
    if (client->moving) {
        if (client->flying == 0) {
            leave(client);
            join(client, now);
        }
    } else if (client->resume > now) {
        later_add(client);
    } else if (clients->running && now < clients->tally->end) {
        start(client, now);
    }
}

/* ---- Its connection -------------------------------------------------------------------------- */

static void on_opened(void *owner)
{
    struct client *client = owner;
    const struct login *login = &client->clients->nodes->login;

    if (!link_write(client->link, login->bytes.bytes, login->bytes.size)) {
        leave(client);
        fail(client, "the connection broke", uv_hrtime());
    }
}

/* Takes the answer to the oldest operation. */
static void take(struct client *client, const struct answer *answer, uint64_t now)
{
    struct clients *clients = client->clients;
    const struct load_operation *operation = &client->flights[client->head].operation;
    const enum load_outcome outcome =
        client->flying > 0 ? workload_judge(clients->workload, operation, answer) : LOAD_NONSENSE;

    if (outcome == LOAD_NONSENSE) {
        leave(client);
        fail(client, "it sent a reply without a request", now);
        return;
    }
    gap_end(&client->node->gap, now);
    if (answer->kind == ANSWER_ERROR) {
        tally_complain(clients->tally, (const char *)answer->bytes, answer->size);
        pause_for(client, now);
    } else {
        client->pause = PAUSE_MIN_NS;
    }
    land(client, answer, outcome, now);
}

static void on_answered(void *owner, const struct answer *answer, uint64_t now)
{
    struct client *client = owner;
    struct clients *clients = client->clients;
    char why[NODE_WHY_BYTES];

    if (client->greetings == 0) {
        take(client, answer, now);
    } else if (!login_take(&clients->nodes->login, answer, &client->greetings, why)) {
        leave(client);
        fail(client, why, now);
    } else if (client->greetings == 0) {
        clients->joining--;
        clients->ready++;
    }
}

static void on_settled(void *owner, uint64_t now)
{
    go(owner, now);
}

static void on_lost(void *owner, const char *why)
{
    struct client *client = owner;
    struct clients *clients = client->clients;

    client->link = NULL;
    if (client->greetings > 0)
        clients->joining--;
    else
        clients->ready--;
    fail(client, why, uv_hrtime());
}

static void join(struct client *client, uint64_t now)
{
    static const struct link_events events = {on_opened, on_answered, on_settled, on_lost};
    struct clients *clients = client->clients;
    struct node *node = nodes_pick(clients->nodes, client->number, NULL);
    const char *why = NULL;

    if (node == NULL || clients->joining >= JOINING_MAX) {
        later_add(client);
        return;
    }
    client->epoch = clients->nodes->epoch;
    client->moving = false;
    client->node = node;
    client->joined = now;
    client->link = link_open(clients->nodes->loop, &node->address->socket, &events, client, &why);
    if (client->link == NULL) {
        fail(client, why, now);
        return;
    }
    client->greetings = clients->nodes->login.count;
    clients->joining++;
}

/* ---- What is due ----------------------------------------------------------------------------- */

static void on_alarm(uv_poll_t *alarm, int status, int events)
{
    struct clients *clients = alarm->data;
    const uint64_t now = uv_hrtime();
    struct client *client = NULL;
    uint64_t times;

    (void)events;
    if (status != 0 || read(clients->alarm_file, &times, sizeof times) != (ssize_t)sizeof times)
        return;
    clients->alarm_at = 0;
    while (pace_next(&clients->pace) <= now && (client = idle_take(clients)) != NULL)
        go(client, now);
    if (clients->idle_first != NULL)
        alarm_set(clients, pace_next(&clients->pace));
}

/* ---- All of them ----------------------------------------------------------------------------- */

bool clients_init(struct clients *clients)
{
    const struct load_options *options = clients->options;

    clients->count = (uint32_t)options->clients;
    clients->items = calloc(options->clients, sizeof *clients->items);
    clients->flights = calloc(options->clients * options->pipeline, sizeof *clients->flights);
    clients->alarm_file = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (clients->items == NULL || clients->flights == NULL || clients->alarm_file < 0 ||
        uv_poll_init(clients->nodes->loop, &clients->alarm, clients->alarm_file) != 0 ||
        uv_poll_start(&clients->alarm, UV_READABLE, on_alarm) != 0)
        return false;
    clients->alarm.data = clients;
    for (uint32_t i = 0; i < clients->count; i++) {
        struct client *client = &clients->items[i];
        client->clients = clients;
        client->number = i;
        client->pause = PAUSE_MIN_NS;
        client->flights = clients->flights + i * options->pipeline;
        for (uint32_t j = 0; j < options->pipeline; j++)
            client->flights[j].name.client = ++clients->names;
        later_add(client);
    }
    return true;
}

void clients_close(struct clients *clients)
{
    for (uint32_t i = 0; i < clients->count; i++)
        leave(&clients->items[i]);
    uv_close((uv_handle_t *)&clients->alarm, NULL);
    (void)close(clients->alarm_file);
    free(clients->items);
    free(clients->flights);
    free(clients->out.bytes);
}

void clients_begin(struct clients *clients, uint64_t now)
{
    clients->running = true;
    pace_begin(&clients->pace, clients->options->rate, now);
    for (uint32_t i = 0; i < clients->count; i++)
        go(&clients->items[i], uv_hrtime());
}

/* Returns true if the client is connecting to a node that is down, while another one is up. */
static bool is_astray(const struct client *client)
{
    const struct node *node = client->node;

    return client->greetings > 0 && node->state == NODE_DOWN &&
           nodes_pick(client->clients->nodes, client->number, NULL) != NULL;
}

/* Closes connections that have timed out, and gives up their operations. */
static void scan(struct clients *clients, uint64_t now)
{
    const uint64_t timeout = clients->options->timeout_ns;

    clients->scanned = now;
    for (uint32_t i = 0; i < clients->count; i++) {
        struct client *client = &clients->items[i];
        const bool waits = client->greetings > 0 || client->flying > 0;
        const uint64_t since =
            client->greetings > 0 ? client->joined : client->flights[client->head].sent;
        if (client->link != NULL && waits && (now >= since + timeout || is_astray(client))) {
            leave(client);
            fail(client, "no answer in time", now);
        }
    }
}

void clients_tick(struct clients *clients, uint64_t now)
{
    struct client *client = clients->later;
    struct client *next = NULL;
    const bool over = clients->running && now >= clients->tally->end;

    clients->later = NULL;
    for (; client != NULL; client = next) {
        next = client->next_later;
        client->is_later = false;
        if (client->resume > now)
            later_add(client);
        else if (client->link != NULL)
            go(client, now);
        else if (!over)
            join(client, now);
    }
    if (now >= clients->scanned + SCAN_NS)
        scan(clients, now);
}

void clients_give_up(struct clients *clients, uint64_t now)
{
    for (uint32_t i = 0; i < clients->count; i++) {
        while (clients->items[i].flying > 0)
            land(&clients->items[i], NULL, LOAD_UNKNOWN, now);
    }
}

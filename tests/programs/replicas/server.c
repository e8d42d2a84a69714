/* A node. Each call of `has` marks a mistake, which test_replicas.py describes. */
#include "tests/programs/replicas/replicas.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define HEARTBEAT_MS INT64_C(200)
#define PATIENCE_MS  1000
#define CONNECTIONS  96  /* The first HOSTS are this node's own links to its peers. */
#define TOLERANCE_S  900 /* Only `clock-step` moves a clock this far. */

struct connection {
    int fd; /* 0: there is none */
    int32_t got;
    int64_t used_ms;
    int32_t awaited; /* A client's answer is in `message` until this index is committed. */

    /* Of a link: */
    bool connects, is_new, asks;
    int64_t due_ms;       /* of the timeout, or else of the next request */
    int32_t member, term; /* What follows is about this peer in this term. */
    bool has_answered, votes;
    struct position at;

    struct message message;
};

static struct durable state;
static struct replica *const replica = &state.replica;
static struct connection connections[CONNECTIONS];
static struct message out;

static struct entry entries[LOG_MAX]; /* by their index */
static int32_t log_from, log_kept;    /* Of the first entry, only the term is needed. */
static int32_t leader, barrier;       /* The members may change once that index is committed. */
static bool campaigns, is_loading, has_known_leader;
static int64_t now_ms, election_ms;

static bool has(const char *mistake)
{
    const char *const chosen = getenv("MISTAKE");

    return chosen != NULL && strcmp(chosen, mistake) == 0;
}

static int32_t random_below(int32_t bound)
{
    return (int32_t)(random() % bound);
}

static int32_t wall_s(void)
{
    return (int32_t)(time(NULL) - 1700000000);
}

static void save(void)
{
    state.saved_s = wall_s();
    disk_save(&state);
}

/* ---- The replica and its log ----------------------------------------------------------------- */

static int compare(struct position a, struct position b)
{
    return a.term != b.term ? a.term - b.term : a.index - b.index;
}

static int32_t place_of(const struct replica *in, int32_t value)
{
    int32_t place = 0;

    while (place < in->count && in->elements[place] != value)
        place++;
    return place;
}

static void element_add(int32_t value)
{
    if (replica->count == ELEMENTS_MAX)
        abort();
    replica->elements[replica->count++] = value;
}

static void element_remove(int32_t value)
{
    const int32_t place = place_of(replica, value);

    if (place < replica->count && !(has("last-element-stays") && place == replica->count - 1))
        replica->elements[place] = replica->elements[--replica->count];
}

static void apply(struct entry entry)
{
    replica->last = (struct position){entry.term, replica->last.index + 1};
    replica->wall_s = entry.wall_s;
    entries[replica->last.index % LOG_MAX] = entry;
    replica->revision += entry.kind == ADD || entry.kind == REMOVE;
    replica->epoch += entry.kind == JOIN || entry.kind == LEAVE;
    if (entry.kind == ADD)
        element_add(entry.value);
    else if (entry.kind == REMOVE && !(has("followers-skip-removals") && leader != state.id))
        element_remove(entry.value);
    else if (entry.kind == JOIN)
        replica->members[entry.value % HOSTS] = entry.value;
    else if (entry.kind == LEAVE)
        replica->members[entry.value % HOSTS] = 0;
}

static void compact(int32_t kept)
{
    log_from = replica->last.index - kept;
    entries[replica->last.index % LOG_MAX].term = replica->last.term;
    state.saved_s = wall_s();
    disk_rewrite(&state);
}

static void changes_save(void)
{
    if (replica->last.index - log_from >= 3 * log_kept)
        compact(log_kept);
    else
        save();
}

static void snapshot_install(const struct replica *snapshot)
{
    static struct replica old;

    old = *replica;
    memcpy(replica, snapshot, (size_t)replica_bytes(snapshot));
    for (int32_t i = 0; has("snapshot-is-merged") && i < old.count; i++) {
        if (place_of(replica, old.elements[i]) == replica->count)
            element_add(old.elements[i]);
    }
    if (has("snapshot-lacks-revision"))
        replica->revision = old.revision;
    is_loading = has("stays-loading");
    compact(0);
    puts("octo: reached snapshot-installed");
}

/* ---- Elections ------------------------------------------------------------------------------- */

static void election_postpone(void)
{
    election_ms = now_ms + 4 * HEARTBEAT_MS + random_below(4 * HEARTBEAT_MS);
}

static void connection_close(struct connection *connection)
{
    (void)close(connection->fd);
    connection->fd = connection->got = connection->awaited = 0;
    connection->connects = connection->asks = false;
    connection->due_ms = now_ms + HEARTBEAT_MS;
}

static void term_begin(int32_t term, int32_t vote)
{
    if (leader == state.id)
        election_postpone();
    state.term = term;
    state.vote = vote;
    save();
    leader = 0;
    campaigns = vote != 0;
    for (int i = HOSTS; i < CONNECTIONS; i++) {
        if (connections[i].awaited != 0)
            connection_close(&connections[i]);
    }
}

static void campaign(void)
{
    election_postpone();
    if (replica->members[state.id % HOSTS] == state.id &&
        !(has("waits-for-a-leader") && state.term > 0 && !has_known_leader))
        term_begin(state.term + 1, state.id);
}

/* Says whether a majority has the entry of this term with that index, or with 0 has voted. */
static bool majority_has(int32_t index)
{
    int lead = 0;

    for (int host = 1; host < HOSTS; host++) {
        const struct connection *const link = &connections[host];
        const bool counts =
            link->member == replica->members[host] && link->term == state.term &&
            (index == 0 ? link->votes : link->at.term == state.term && link->at.index >= index);
        if (replica->members[host] != 0)
            lead += counts || replica->members[host] == state.id ? 1 : -1;
    }
    return lead > 0;
}

static int32_t propose(int32_t kind, int32_t value)
{
    const int32_t stamp = wall_s();

    apply(
        (struct entry){state.term, kind, value, stamp > replica->wall_s ? stamp : replica->wall_s});
    changes_save();
    return replica->last.index;
}

/* ---- Requests to this node ------------------------------------------------------------------- */

static void out_begin(enum kind kind)
{
    memset(&out, 0, (size_t)HEADER_BYTES);
    out.size = HEADER_BYTES;
    out.kind = (int32_t)kind;
    out.term = state.term;
    out.from = state.id;
    out.wall_s = wall_s();
    out.epoch = replica->epoch;
    out.leader = leader;
    out.at = replica->last;
}

static void out_add_replica(void)
{
    memcpy(&out.replica, replica, (size_t)replica_bytes(replica));
    out.size += replica_bytes(replica);
}

static bool peer_serve(const struct message *in)
{
    if (in->to != state.id)
        return false;
    if (in->term > state.term)
        term_begin(in->term, 0);
    if (in->term < state.term)
        return false;
    if (in->kind == CAMPAIGN) {
        if ((state.vote != 0 && state.vote != in->from) || compare(in->at, replica->last) < 0)
            return false;
        state.vote = in->from;
        save();
        election_postpone();
        return true;
    }
    leader = in->from;
    campaigns = false;
    election_postpone();
    if (has("distant-clocks-are-refused") && abs(in->wall_s - wall_s()) > TOLERANCE_S)
        return false;
    if (in->kind == SNAPSHOT && compare(in->replica.last, replica->last) > 0) {
        snapshot_install(&in->replica);
    } else if (in->kind == APPEND && in->value > 0 && compare(in->at, replica->last) == 0) {
        for (int32_t i = 0; i < in->value; i++)
            apply(in->entries[i]);
        changes_save();
    }
    return true;
}

static bool may_propose(const struct message *in)
{
    if (leader != state.id)
        return false;
    if (in->kind == JOIN || in->kind == LEAVE)
        return in->epoch == replica->epoch && in->value != state.id && majority_has(barrier);
    return !(has("writes-wait-for-the-clock") && in->kind != READ &&
             wall_s() + TOLERANCE_S < replica->wall_s);
}

/* A read is an entry too, which shows that this node still leads. */
static void request_serve(struct connection *connection)
{
    const struct message *const in = &connection->message;
    bool done = true;

    if (in->kind >= CAMPAIGN) {
        done = peer_serve(in);
    } else if (in->kind == TRANSFER) {
        campaign();
    } else if (in->kind == COMPACT) {
        replica->revision += has("compaction-counts-as-a-change");
        compact(0);
    } else if (in->kind == LOCAL && has("dump-replaces-the-state")) {
        (void)truncate("state", 0);
    } else if (in->kind <= LEAVE && (done = may_propose(in))) {
        connection->awaited = propose(in->kind, in->value);
        barrier = in->kind >= JOIN ? connection->awaited : barrier;
    }
    out_begin(done ? DONE : REFUSED);
    out.value = leader != 0 && !is_loading;
    if (done && (in->kind == READ || in->kind == LOCAL))
        out_add_replica();
    if (connection->awaited != 0)
        memcpy(&connection->message, &out, (size_t)out.size);
    else if (!message_send(connection->fd, &out))
        connection_close(connection);
}

static void clients_answer(void)
{
    for (struct connection *client = connections + HOSTS; client < connections + CONNECTIONS;
         client++) {
        if (client->awaited == 0 || !majority_has(client->awaited))
            continue;
        client->awaited = 0;
        if (!message_send(client->fd, &client->message))
            connection_close(client);
    }
}

/* ---- Requests to peers ----------------------------------------------------------------------- */

static void answer_take(struct connection *link)
{
    const struct message *const in = &link->message;
    const bool asked_now = link->term == state.term && in->term == state.term;

    link->asks = false;
    link->due_ms = now_ms + HEARTBEAT_MS;
    if (in->from != link->member)
        return;
    if (in->term > state.term)
        term_begin(in->term, 0);
    if (!asked_now)
        return;
    link->has_answered = in->kind == DONE;
    link->at = in->at;
    link->votes = campaigns && in->kind == DONE;
    if (campaigns && majority_has(0)) {
        puts("this node is the leader");
        campaigns = false;
        leader = state.id;
        barrier = propose(READ, 0);
    }
}

/* The first request only asks where the follower is. */
static void append_make(const struct connection *link)
{
    const struct position at = link->has_answered ? link->at : replica->last;

    if (at.index < log_from || at.index > replica->last.index ||
        entries[at.index % LOG_MAX].term != at.term) {
        out_begin(SNAPSHOT);
        out_add_replica();
        return;
    }
    out_begin(APPEND);
    out.at = at;
    for (int32_t index = at.index + 1; index <= replica->last.index; index++)
        out.entries[out.value++] = entries[index % LOG_MAX];
    out.size += out.value * (int32_t)sizeof(struct entry);
}

static void link_ask(struct connection *link)
{
    if (campaigns)
        out_begin(CAMPAIGN);
    else
        append_make(link);
    out.to = link->member;
    link->asks = true;
    link->due_ms = now_ms + PATIENCE_MS;
    if (!message_send(link->fd, &out)) {
        while (link->is_new && has("first-write-must-succeed"))
            (void)pause();
        connection_close(link);
    }
    link->is_new = false;
}

/* Returns when it next needs a look. An answer is always to a request of the link's term. */
static int64_t link_look(int host)
{
    struct connection *const link = &connections[host];
    const int32_t member = replica->members[host];
    const bool is_outdated = link->member != member || link->term != state.term;

    if ((link->connects || link->asks) && (now_ms >= link->due_ms || (link->asks && is_outdated)))
        connection_close(link);
    if (link->connects || link->asks)
        return link->due_ms;
    if (member == 0 || member == state.id || (leader != state.id && !campaigns))
        return INT64_MAX;
    if (is_outdated) {
        link->member = member;
        link->term = state.term;
        link->has_answered = link->votes = false;
        link->at = (struct position){0, 0};
    } else if (now_ms < link->due_ms && (link->fd == 0 || !link->has_answered ||
                                         compare(link->at, replica->last) == 0 || campaigns)) {
        return link->due_ms;
    }
    if (link->fd != 0) {
        link_ask(link);
        return link->due_ms;
    }
    const int fd = dial(host, SOCK_NONBLOCK);
    link->fd = fd > 0 ? fd : 0;
    link->connects = link->is_new = fd > 0;
    return link->due_ms = now_ms + (fd > 0 ? PATIENCE_MS : HEARTBEAT_MS);
}

static void link_connected(struct connection *link, short events)
{
    struct sockaddr address;
    socklen_t size = sizeof address;

    if (events != POLLOUT) {
        connection_close(link);
        return;
    }
    if (has("peer-must-have-a-name") && getpeername(link->fd, &address, &size) != 0) {
        perror("getpeername");
        exit(1);
    }
    link->connects = false;
    link->due_ms = now_ms;
}

/* ---- The loop -------------------------------------------------------------------------------- */

static void connection_read(struct connection *connection)
{
    const ssize_t part = connection->awaited != 0
                             ? 0 /* The client has gone. */
                             : recv(connection->fd, (char *)&connection->message + connection->got,
                                    sizeof connection->message - (size_t)connection->got, 0);

    if (part <= 0) {
        connection_close(connection);
        return;
    }
    connection->used_ms = now_ms;
    connection->got += (int32_t)part;
    if (connection->got < HEADER_BYTES || connection->got < connection->message.size)
        return;
    connection->got = 0;
    (connection < connections + HOSTS ? answer_take : request_serve)(connection);
}

/* Without a free place, it takes that of the connection which has been idle for longest. */
static void connection_accept(int listener)
{
    struct connection *place = connections + HOSTS;
    const int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);

    if (fd < 0)
        return;
    for (struct connection *other = place; other < connections + CONNECTIONS; other++) {
        if (place->fd != 0 && (other->fd == 0 || other->used_ms < place->used_ms))
            place = other;
    }
    if (place->fd != 0)
        connection_close(place);
    place->fd = fd;
    place->used_ms = now_ms;
}

static void clock_read(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int32_t variable(const char *name)
{
    const char *const text = getenv(name);

    return text != NULL ? (int32_t)strtol(text, NULL, 10) : 0;
}

/* A node that has lost its disk must not return under its old ID. */
static void boot(void)
{
    unsigned seed = 0;

    (void)getrandom(&seed, sizeof seed, 0);
    srandom(seed);
    log_kept = variable("LOG_ENTRIES");
    if (!disk_load(&state)) {
        const bool joins = variable("OCTO_JOINS") != 0;
        state.id = variable("OCTO_NODE") + (joins ? HOSTS * (1 + random_below(1 << 26)) : 0);
        for (int host = 1; host < HOSTS && !joins; host++)
            replica->members[host] = (hosts_in_service() >> host & 1) != 0 ? host : 0;
    } else if (has("old-files-expire") && wall_s() > state.saved_s + 2 * TOLERANCE_S) {
        replica->count = 0;
    }
    compact(0); /* The previous process may have died before its last sync. */
    clock_read();
    election_postpone();
}

static void events_handle(int listener, int64_t until_ms)
{
    struct pollfd polled[CONNECTIONS + 1] = {{listener, POLLIN, 0}};
    struct connection *owners[CONNECTIONS + 1];
    nfds_t count = 1;

    for (struct connection *each = connections; each < connections + CONNECTIONS; each++) {
        if (each->fd == 0)
            continue;
        owners[count] = each;
        polled[count++] = (struct pollfd){each->fd, each->connects ? POLLOUT : POLLIN, 0};
    }
    (void)poll(polled, count, until_ms > now_ms ? (int)(until_ms - now_ms) : 0);
    clock_read();
    for (nfds_t i = 1; i < count; i++) {
        if (polled[i].revents == 0 || owners[i]->fd == 0)
            continue;
        if (owners[i]->connects)
            link_connected(owners[i], polled[i].revents);
        else
            connection_read(owners[i]);
    }
    if (polled[0].revents != 0)
        connection_accept(listener);
}

void serve(void)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    boot();
    (void)setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(listener, CONNECTIONS) != 0)
        abort();
    for (;;) {
        has_known_leader |= leader != 0 || state.term == 0;
        if (leader != state.id && now_ms >= election_ms)
            campaign();
        int64_t until_ms = leader != state.id ? election_ms : now_ms + HEARTBEAT_MS;
        for (int host = 1; host < HOSTS; host++) {
            const int64_t due_ms = link_look(host);
            until_ms = due_ms < until_ms ? due_ms : until_ms;
        }
        events_handle(listener, until_ms);
        clients_answer();
    }
}

/* A server for each generated workload, and its client.
 *
 *     workloads serve WORKLOAD [FLAW...]
 *     workloads invoke
 *
 * The client sends each operation to its node as it is, and prints the answer. The node n1 has all
 * data, which it restores from a journal. Other nodes pass operations on to it. The flaws are:
 *
 *     forgets     there is no journal
 *     buffers     the journal is written every 300 ms, and at SIGTERM
 *     replaces    each start begins a new journal, without what it has restored
 *     caches      other nodes repeat their last answer to a read, for half a second
 *     lags        other nodes leave the latest element out of a set, for 10 s after an add
 *     standby     other nodes answer only `fail`
 *     skews       a transaction reads a snapshot, and conflicts only with writers of its keys
 *     repeats     every fifth element of a log or a queue is there twice
 *     shares      every fifth acquire succeeds although the lock is held
 *     expires     a lock has a lease of 600 ms, and no token
 *     tears       a read of a bank lacks the credit of the latest transfer, for 5 ms
 *     hoards      a queue keeps back an abandoned element even after its connection has ended
 *     undeletes   the deletes of a register are not restored from the journal
 *     compacts    the log keeps its last 20 records
 *
 * test_evidence.py describes further flaws, most of which begin when n1 restarts.
 *
 * Every other node passes on one operation at a time, and a lock ends with its connection. */
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PORT        7000
#define CONNECTIONS 256
#define ITEMS       100000
#define LINE        (1 << 20)

struct item {
    long key, value;
};

struct connection {
    int upstream; /* to n1, on other nodes */
    char request[700];
    size_t size;
    bool waits; /* Its transaction has a snapshot, and commits at `commits`. */
    long snapshot, commits;
    long unacknowledged; /* an element of a queue, or 0 */
};

static struct item items[ITEMS];
static long count, head, tokens, last_write;
static long restored; /* items from the journal */
static bool restarted;
static int holder = -1;
static char **words;
static FILE *journal;
static char answer[LINE];
static struct pollfd files[CONNECTIONS];
static struct connection connections[CONNECTIONS];

static bool has(const char *word)
{
    for (char **at = words; *at != NULL; at++) {
        if (strcmp(*at, word) == 0)
            return true;
    }
    return false;
}

static bool now_has(const char *word)
{
    return restarted && has(word);
}

static long now_ms(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

#define SAY(...) snprintf(answer + strlen(answer), LINE - strlen(answer), __VA_ARGS__)

static int node_of(const char *request)
{
    return atoi(strpbrk(strstr(request, "\"node\":\""), "123456789"));
}

static int dial(int node)
{
    const struct sockaddr_in address = {
        AF_INET, htons(PORT), {htonl(0x0a000000u + (unsigned)node)}, {0}};
    const int file = socket(AF_INET, SOCK_STREAM, 0);

    if (connect(file, (const struct sockaddr *)&address, sizeof address) == 0)
        return file;
    close(file);
    return -1;
}

/* Sends a line, and reads one into `answer`. */
static bool exchange(int file, const char *request)
{
    size_t size = 0;

    if (write(file, request, strlen(request)) < 0)
        return false;
    while (size == 0 || answer[size - 1] != '\n') {
        const ssize_t got = read(file, answer + size, LINE - 1 - size);
        if (got <= 0)
            return false;
        size += (size_t)got;
    }
    answer[size] = '\0';
    return true;
}

/* With WAITS in the environment, an acquire waits for the lock. */
static bool ask(int file, const char *request)
{
    while (exchange(file, request)) {
        if (getenv("WAITS") == NULL || strstr(answer, "held") == NULL)
            return true;
        (void)poll(NULL, 0, 200);
    }
    return false;
}

/* The shell command in LOCAL answers a REQUEST for `local`. NODE is the number in its host name. */
static void local_do(const char *request)
{
    char command[64];

    snprintf(command, sizeof command, "NODE=%d; eval \"$LOCAL\"", node_of(request));
    if (setenv("REQUEST", request, 1) != 0 || system(command) != 0)
        exit(1);
}

static int invoke(void)
{
    char request[700];

    for (int file = -1; fgets(request, sizeof request, stdin) != NULL;) {
        if (strstr(request, "\"local\"") != NULL) {
            local_do(request);
        } else if (file < 0 && (file = dial(node_of(request))) < 0) {
            printf("{\"type\":\"%s\",\"error\":\"no connection\"}\n",
                   getenv("UNSURE") != NULL ? "info" : "fail");
        } else if (ask(file, request)) {
            fputs(answer, stdout);
        } else {
            fputs("the connection is lost\n", stderr);
            return 1;
        }
    }
    return 0;
}

/* ---- The data -------------------------------------------------------------------------------- */

static void append(long key, long value)
{
    items[count++] = (struct item){key, value};
    last_write = now_ms();
    if (journal != NULL)
        fprintf(journal, "%ld %ld\n", key, value);
}

static void list_say(long key, long until, long own_from)
{
    const char *before = "";

    SAY("[");
    for (long i = 0; i < count; i++) {
        if (items[i].key == key && (i < until || i >= own_from)) {
            SAY("%s%ld", before, items[i].value);
            before = ",";
        }
    }
    SAY("]");
}

static void register_do(const char *function, const char *value, long key)
{
    long at = count - 1, first, second;

    while (at >= 0 && items[at].key != key)
        at--;
    if (*function == 'r') {
        at = at >= 0 && items[at].value == 0 ? -1 : at; /* A delete writes 0. */
        SAY(at < 0 ? "{\"type\":\"ok\",\"value\":null}" : "{\"type\":\"ok\",\"value\":%ld}",
            at < 0 ? 0 : items[at].value);
        return;
    }
    const bool compares = sscanf(value, "[%ld,%ld]", &first, &second) == 2;
    const bool writes = !compares || (at >= 0 && items[at].value == first);
    if (writes)
        append(key, compares ? second : atol(value));
    SAY("{\"type\":\"%s\"}", writes ? "ok" : "fail");
}

static void transaction_do(const char *value, long snapshot)
{
    const long before = count;
    long key, element;

    for (const char *at = value; (at = strstr(at + 1, "[\"append")) != NULL;) {
        for (long i = snapshot; i < count; i++) {
            if (items[i].key == atol(at + 10)) {
                SAY("{\"type\":\"fail\",\"error\":\"conflict\"}");
                return;
            }
        }
    }
    SAY("{\"type\":\"ok\",\"value\":[");
    for (const char *at = value; (at = strstr(at + 1, "[\"")) != NULL;) {
        SAY("%s", at == value + 1 ? "" : ",");
        if (sscanf(at, "[\"append\",%ld,%ld", &key, &element) == 2) {
            append(key, element);
            SAY("[\"append\",%ld,%ld]", key, element);
        } else {
            SAY("[\"r\",%ld,", atol(at + 5));
            list_say(atol(at + 5), snapshot, before);
            SAY("]");
        }
    }
    SAY("]}");
}

static void poll_do(long offset)
{
    const long first = now_has("trims") ? count : has("compacts") ? count - 20 : 0;

    if (offset < first) {
        SAY("{\"type\":\"fail\",\"first\":%ld}", first);
        return;
    }
    SAY("{\"type\":\"ok\",\"value\":[");
    for (long i = offset; i < count && i < offset + 50; i++)
        SAY("%s[%ld,%ld]", i > offset ? "," : "", i, items[i].value);
    SAY("]}");
}

/* The journal has a dequeue as the key 1. */
static void dequeue_do(void)
{
    while (head < count && items[head].key != 0)
        head++;
    if (head == count) {
        SAY("{\"type\":\"ok\",\"value\":null}");
        return;
    }
    SAY("{\"type\":\"ok\",\"value\":%ld}", items[head].value);
    append(1, ++head);
}

static void abandon_do(struct connection *connection)
{
    const long before = count;

    dequeue_do();
    if (count > before && !has("hoards"))
        connection->unacknowledged = items[head - 1].value;
}

/* The key of a transfer has both accounts. */
static void bank_do(const char *value)
{
    long balances[8] = {100, 100, 100, 100, 100, 100, 100, 100}, from, to, amount;

    for (long i = 0; i < count; i++) {
        balances[items[i].key / 8] -= items[i].value;
        if (i + 1 < count || !has("tears") || now_ms() >= last_write + 5)
            balances[items[i].key % 8] += items[i].value;
    }
    if (sscanf(value, "{\"from\":%ld,\"to\":%ld,\"amount\":%ld", &from, &to, &amount) == 3) {
        if (balances[from] >= amount)
            append(8 * from + to, amount);
        SAY("{\"type\":\"%s\"}", balances[from] >= amount ? "ok" : "fail");
        return;
    }
    for (int i = 0; i < 8; i++)
        SAY("%s%ld", i == 0 ? "{\"type\":\"ok\",\"value\":[" : ",", balances[i]);
    SAY("]}");
}

static void lock_do(const char *function, int file)
{
    if (*function == 'r') {
        holder = holder == file ? -1 : holder;
        SAY("{\"type\":\"ok\"}");
    } else if (holder < 0 || (has("shares") && ++tokens % 5 == 0) ||
               (has("expires") && now_ms() > last_write + 600)) {
        holder = file;
        append(0, 0);
        SAY(has("shares") || has("expires") ? "{\"type\":\"ok\"}"
                                            : "{\"type\":\"ok\",\"value\":%ld}",
            count);
    } else {
        SAY("{\"type\":\"fail\",\"error\":\"held\"}");
    }
}

static void perform(const char *request, int file, long snapshot)
{
    const char *const function = request + 6, *const value = strstr(request, "\"value\":") + 8;

    *answer = '\0';
    if (has("register")) {
        register_do(function, value, atol(strstr(request, "\"key\":") + 6));
    } else if (has("list-append")) {
        transaction_do(value, snapshot);
    } else if (has("lock")) {
        lock_do(function, file);
    } else if (has("bank")) {
        bank_do(value);
    } else if (has("queue") && *function == 'a') {
        abandon_do(&connections[file]);
    } else if (*function == 'p') {
        poll_do(atol(value));
    } else if (*function == 'd') {
        dequeue_do();
    } else if (*function == 'r') {
        SAY("{\"type\":\"ok\",\"value\":");
        list_say(0,
                 count - (strstr(request, "\"n1\"") == NULL && has("lags") &&
                          now_ms() < last_write + 10000),
                 count);
        SAY("}");
    } else {
        SAY("{\"type\":\"ok\",\"value\":%ld}", count);
        append(0, atol(value));
        if (has("repeats") && count % 5 == 0)
            append(0, atol(value));
    }
    SAY("\n");
    if (journal != NULL && !has("buffers"))
        fflush(journal);
}

/* ---- Flaws of recovery ----------------------------------------------------------------------- */

static bool is_write(const char *request)
{
    static const char *const functions[] = {"write", "cas",     "add",     "append",
                                            "send",  "enqueue", "acquire", "transfer"};

    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        if (strstr(request, functions[i]) != NULL)
            return true;
    }
    return false;
}

static bool refuses(int node, bool writes)
{
    static int answers;

    if (writes ? has("forbids") || now_has("read-only") || (has("replicas") && node != 1)
               : now_has("write-only"))
        return true;
    if (has("moves")) /* With `tires`, the old primary steps down late. */
        return node != (restarted ? 2 : 3) && !(node == 3 && has("tires") && answers++ < 1);
    return node == 3 && (now_has("demotes") || (now_has("tires") && answers++ >= 1) ||
                         (now_has("chokes") && count > restored));
}

/* Returns how many of the latest items a read through this node lacks. */
static long hidden_from(int node)
{
    static long reads;

    if (node == 2 && (now_has("diverges") || (now_has("converges") && reads++ < 2)))
        return 1;
    if (node == 3 && now_has("empties"))
        return count;
    return node == 3 && now_has("freezes") ? count - restored : 0;
}

static void perform_flawed(const char *request, int file, long snapshot)
{
    const int node = node_of(request);
    const bool writes = is_write(request);
    const long before = count, hidden = writes ? 0 : hidden_from(node);

    if (refuses(node, writes)) {
        strcpy(answer, "{\"type\":\"fail\",\"error\":\"refused\"}\n");
        return;
    }
    if (writes && now_has("stalls")) {
        strcpy(answer, " ");
        return;
    }
    count -= hidden;
    perform(request, file, snapshot);
    count += hidden;
    if (writes && now_has("drops"))
        count = before;
    if (writes && count > before && items[before].value == 6 && (has("denies") || has("doubts")))
        strcpy(answer, has("denies") ? "{\"type\":\"fail\"}\n" : "{\"type\":\"info\"}\n");
}

static void restart_flawed(bool primary)
{
    if (has("exits"))
        exit(1);
    if (has(primary ? "hangs" : "strands"))
        pause();
    if (count < 2)
        return;
    const struct item last = items[count - 1];
    if (has("swaps")) {
        items[count - 1] = items[count - 2];
        items[count - 2] = last;
    }
    items[count - 1].value += has("garbles") ? 100 : 0;
    if (has("replays"))
        items[count++] = last;
    if (has("beheads"))
        memmove(items, items + 1, (size_t)--count * sizeof *items);
    count -= has("truncates");
    restored = count;
}

/* ---- Serving --------------------------------------------------------------------------------- */

/* Returns false if the outcome is unknown. */
static bool pass_on(struct connection *connection)
{
    static char question[700], cached[LINE];
    static long cached_at;
    const bool reads = strstr(connection->request, "\"read\"") != NULL;

    if (reads && has("caches") && strcmp(question, connection->request) == 0 &&
        now_ms() < cached_at + 500) {
        strcpy(answer, cached);
        return true;
    }
    if (has("standby") || (connection->upstream < 0 && (connection->upstream = dial(1)) < 0)) {
        strcpy(answer, "{\"type\":\"fail\",\"error\":\"no primary\"}\n");
        return true;
    }
    if (!exchange(connection->upstream, connection->request))
        return false;
    if (reads) {
        strcpy(question, connection->request);
        strcpy(cached, answer);
        cached_at = now_ms();
    }
    return true;
}

/* Returns false if the connection is to be closed. */
static bool connection_serve(int number, bool primary)
{
    struct connection *const connection = &connections[number];

    if (files[number].revents != 0) {
        const ssize_t got = read(files[number].fd, connection->request + connection->size,
                                 sizeof connection->request - 1 - connection->size);
        if (got <= 0)
            return false;
        connection->request[connection->size += (size_t)got] = '\0';
    }
    if (connection->size == 0 || connection->request[connection->size - 1] != '\n')
        return true;
    if (primary && has("skews") && !connection->waits) {
        connection->waits = true;
        connection->snapshot = count;
        connection->commits = now_ms() + 5;
    }
    if (connection->waits && now_ms() < connection->commits)
        return true;
    if (primary)
        perform_flawed(connection->request, number,
                       connection->waits ? connection->snapshot : count);
    else if (!pass_on(connection))
        return false;
    connection->size = 0;
    connection->waits = false;
    return write(files[number].fd, answer, strlen(answer)) > 0;
}

static void journal_open(void)
{
    FILE *const old = fopen("journal", "r");

    for (long key, value; old != NULL && fscanf(old, "%ld %ld", &key, &value) == 2;) {
        if (value != 0 || !has("undeletes"))
            append(key, value);
        head = has("queue") && key == 1 ? value : head;
    }
    journal = fopen("journal", has("replaces") ? "w" : "a");
}

static volatile sig_atomic_t stops;

static void stop(int number)
{
    stops = number;
}

/* Returns the timeout of the next poll. */
static int journal_tend(void)
{
    static long due;

    if (!has("buffers"))
        return -1;
    if (stops != 0)
        exit(0);
    if (now_ms() >= due) {
        fflush(journal);
        due = now_ms() + 300;
    }
    return 50;
}

static int serve(void)
{
    const struct sockaddr_in address = {AF_INET, htons(PORT), {INADDR_ANY}, {0}};
    const bool primary = strcmp(getenv("OCTO_NODE"), "1") == 0;
    int used = 1;

    restarted = access("journal", F_OK) == 0;
    if (!has("forgets"))
        journal_open();
    if (restarted)
        restart_flawed(primary);
    files[0] = (struct pollfd){socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0};
    setsockopt(files[0].fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(files[0].fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(files[0].fd, 64) != 0)
        return 1;
    if (has("buffers"))
        signal(SIGTERM, stop);
    for (bool waits = false; poll(files, (nfds_t)used, waits ? 1 : journal_tend()) >= 0;) {
        int unused = used;
        waits = false;
        for (int i = used - 1; i > 0; i--) {
            if (files[i].fd >= 0 && !connection_serve(i, primary)) {
                close(files[i].fd);
                if (connections[i].upstream >= 0)
                    close(connections[i].upstream);
                if (connections[i].unacknowledged != 0)
                    append(0, connections[i].unacknowledged);
                files[i].fd = -1;
                holder = holder == i ? -1 : holder;
            }
            unused = files[i].fd < 0 ? i : unused;
            waits |= files[i].fd >= 0 && connections[i].waits;
        }
        if (files[0].revents != 0 && unused < CONNECTIONS) {
            files[unused] = (struct pollfd){accept(files[0].fd, NULL, NULL), POLLIN, 0};
            connections[unused] = (struct connection){.upstream = -1};
            used += unused == used;
        }
    }
    return 1; /* This also writes the journal. */
}

int main(int argc, char **argv)
{
    words = argv + 1;
    signal(SIGPIPE, SIG_IGN);
    return argc > 2 ? serve() : invoke();
}
